"""Transactions with random data, so that no two blocks of one height are the same."""
import os
import time

import keys
from network import L2_ID, SEQUENCERS, ask, call, head


def send(per_second, size_bytes, seconds):
    sender, end = keys.address(keys.USER), time.monotonic() + seconds
    while time.monotonic() < end:
        if nonce := ask("el", max(SEQUENCERS, key=head), "eth_getTransactionCount", sender, "pending"):
            transaction = keys.transaction(keys.USER, L2_ID, int(nonce, 16), os.urandom(size_bytes))
            for n in SEQUENCERS:
                ask("el", n, "eth_sendRawTransaction", transaction)
        time.sleep(1 / per_second)


def keccak_by_l1(data):
    """Ours would take a second for each large transaction."""
    return bytes.fromhex(call("l1", 0, "web3_sha3", "0x" + data.hex(), timeout=10)[2:])


def large_transactions(n, count, size_bytes):
    """Of zeros: they cost little gas, and compress so well that Jovian's DA footprint lets many into one block."""
    nonce = int(call("el", n, "eth_getTransactionCount", keys.address(keys.LARGE_USER), "latest"), 16)
    return [keys.transaction(keys.LARGE_USER, L2_ID, nonce + i, bytes(size_bytes), keccak_by_l1) for i in range(count)]
