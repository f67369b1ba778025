"""Transactions with random data, so that no two blocks of one height are the same."""
import os
import time

import keys
from network import L2_ID, SEQUENCERS, ask, head


def send(per_second, size_bytes, seconds):
    sender, end = keys.address(keys.USER), time.monotonic() + seconds
    while time.monotonic() < end:
        if nonce := ask("el", max(SEQUENCERS, key=head), "eth_getTransactionCount", sender, "pending"):
            transaction = keys.transaction(keys.USER, L2_ID, int(nonce, 16), os.urandom(size_bytes))
            for n in SEQUENCERS:
                ask("el", n, "eth_sendRawTransaction", transaction)
        time.sleep(1 / per_second)
