"""Fills every block with transfers and calldata."""
import contextlib
import os
import statistics
import threading
import time

import keys
from beacon import in_background
from network import L2_ID, NO_ANSWER, SEQUENCERS, ask, call_each, head

CALLDATA_BYTES = (50_000,) * 2  # of each large transaction in a block
TIP, FEE_CAP = 10**9, 4 * 10**11  # op-geth refuses a transaction that may cost more than 1 ETH
SIGNATURE_K = 12345
BACKLOG_MAX_BLOCKS = 4  # The first block after a stall takes the whole pool, and must not cause another stall.


def gas_of(calldata_bytes):
    return 21000 + 40 * calldata_bytes


def pending(n):
    status = ask("el", n, "txpool_status")
    return int(status["pending"], 16) if status else 0


def submit(n, transactions):
    """A client that is down loses these. The other clients include them, so its pool has no lasting nonce gap."""
    with contextlib.suppress(*NO_ANSWER):
        call_each("el", n, "eth_sendRawTransaction", transactions)


class Load:
    """Sends a block's worth of transactions to every sequencer in each block time, while the context lasts."""

    def __init__(self, block_time, transfers, calldata_bytes=CALLDATA_BYTES, random_share=1):
        self.block_time = block_time
        self.transfers = transfers  # in each block
        self.calldata_bytes = calldata_bytes
        self.random_share = random_share  # of the calldata. The rest compresses well, but costs the same gas.
        self.ended = threading.Event()
        self.sender = threading.Thread(target=self.keep_sending, daemon=True)
        self.sent = 0
        n = max(SEQUENCERS, key=head)
        self.nonces = {key: int(ask("el", n, "eth_getTransactionCount", keys.address(key), "pending"), 16)
                       for key in keys.SENDERS}

    def __enter__(self):
        self.sender.start()

    def __exit__(self, *_):
        self.ended.set()
        self.sender.join(60)

    def next_fields(self, size_bytes):
        key = keys.SENDERS[self.sent % len(keys.SENDERS)]
        self.sent += 1
        self.nonces[key] += 1
        # A new recipient each time makes the state grow, as it does on a real chain.
        return key, [L2_ID, self.nonces[key] - 1, TIP, FEE_CAP, gas_of(size_bytes), os.urandom(20), 1,
                     os.urandom(round(size_bytes * self.random_share)).ljust(size_bytes, b"\1"), []]

    def next_block(self):
        """L1's client computes the hashes, because Keccak in Python would take several block times."""
        unsigned = [self.next_fields(size_bytes) for size_bytes in (*self.calldata_bytes, *[0] * self.transfers)]
        digests = call_each("l1", 0, "web3_sha3", ["0x02" + keys.rlp(fields).hex() for _, fields in unsigned])
        return ["0x02" + keys.rlp([*fields, *keys.sign(key, bytes.fromhex(digest[2:]), SIGNATURE_K)]).hex()
                for (key, fields), digest in zip(unsigned, digests)]

    def keep_sending(self):
        due = time.monotonic()
        backlog_max = BACKLOG_MAX_BLOCKS * (self.transfers + len(self.calldata_bytes))
        while not self.ended.is_set():
            due += self.block_time
            if statistics.median(map(pending, SEQUENCERS)) < backlog_max:
                transactions = self.next_block()
                for n in SEQUENCERS:
                    in_background(submit, n, transactions)
            self.ended.wait(max(0, due - time.monotonic()))
