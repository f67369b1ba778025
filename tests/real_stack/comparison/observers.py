"""Background threads that record blocks, transactions and leader changes, in the same way for both conductors."""
import threading
import time

import keys
from beacon import in_background
from network import L2_ID, REPLICA, SEQUENCERS, ask, block, hash_at

REPLICA_POLL_S = 0.1
LEADER_POLL_S = 0.25
TRANSACTION_INTERVAL_S = 0.9  # not a divisor of the block time, so that transactions arrive at all phases of a block


class ReplicaChain:
    """The canonical chain of the replica's execution client."""

    def __init__(self, genesis, n=REPLICA):
        self.n = n
        self.lock = threading.Lock()
        self.chain = [genesis]
        self.arrivals = []  # for each height from 1: when the replica first reached it
        self.reorgs = []  # for each block that left the chain: when it did
        self.replaced = []  # the hashes of those blocks
        self.included = {}  # by transaction hash: when it entered the current chain

    def follow(self):
        while True:
            self.update(block("el", self.n), lambda hash_: ask("el", self.n, "eth_getBlockByHash", hash_, False),
                        time.time())
            time.sleep(REPLICA_POLL_S)

    def contains(self, candidate):
        number = int(candidate["number"], 16)
        return number < len(self.chain) and self.chain[number]["hash"] == candidate["hash"]

    def update(self, head, fetch, now):
        """A head that only moves back is not yet a reorg, because the same blocks may return."""
        branch = []
        while head and not self.contains(head):
            branch.append(head)
            head = fetch(head["parentHash"])
        if not head or not branch:
            return
        fork = int(head["number"], 16) + 1
        with self.lock:
            for old in self.chain[fork:]:
                self.reorgs.append(now)
                self.replaced.append(old["hash"])
                for hash_ in old["transactions"]:
                    self.included.pop(hash_, None)
            self.chain[fork:] = reversed(branch)
            self.included.update({hash_: now for new in branch for hash_ in new["transactions"]})
            self.arrivals += [now] * (len(self.chain) - 1 - len(self.arrivals))

    def head_age_s(self):
        return time.time() - int(self.chain[-1]["timestamp"], 16)

    def is_current(self, block_time):
        """Whether the head is a recent block of the sequencers' chain."""
        top = self.chain[-1]
        return self.head_age_s() < block_time + 1 and \
            any(hash_at("el", n, top["number"]) == top["hash"] for n in SEQUENCERS)


class Transactions:
    """Submits each transaction to every sequencer, so that inclusion times do not depend on a load balancer."""

    def __init__(self):
        self.sent = []  # by nonce: (time, hash, encoding)
        self.created = threading.Condition()
        for n in SEQUENCERS:
            in_background(self.submit, n)
        in_background(self.create)

    def create(self):
        while True:
            raw = keys.transaction(keys.USER, L2_ID, len(self.sent), b"")
            self.sent.append((time.time(), "0x" + keys.keccak(bytes.fromhex(raw[2:])).hex(), raw))
            with self.created:
                self.created.notify_all()
            time.sleep(TRANSACTION_INTERVAL_S)

    def submit(self, n):
        """Resubmits what a client lost in a crash, because a nonce gap would block all later transactions."""
        sender = keys.address(keys.USER)
        while True:
            with self.created:
                self.created.wait(2 * TRANSACTION_INTERVAL_S)
            if nonce := ask("el", n, "eth_getTransactionCount", sender, "pending"):
                for _, _, raw in self.sent[int(nonce, 16):]:
                    ask("el", n, "eth_sendRawTransaction", raw)


class Leaders:
    def __init__(self, stack):
        self.changes = []  # (time, new leader)
        for n in SEQUENCERS:
            in_background(self.poll, stack, n)

    def poll(self, stack, n):
        was_leader = False
        while True:
            # A hung leader may still claim leadership when it resumes, so a missing answer changes nothing.
            if (is_leader := stack.ask(n, "conductor_leader")) is not None:
                if is_leader and not was_leader:
                    self.changes.append((time.time(), n))
                was_leader = is_leader
            time.sleep(LEADER_POLL_S)
