"""Plays one fault on a running stack and returns its record. A record's times are seconds since the injection."""
import os
import time

from beacon import in_background
from comparison.kinds import KINDS
from comparison.observers import Leaders, ReplicaChain, Transactions
from network import REPLICA, block, head, need, until
from node_log import NodeLog
from replica_nodes import NODES

STABLE_S = 2
SLOW_COMMIT_S = 1  # beyond the block time


def follow(n):
    replica = ReplicaChain(need("the replica", lambda: block("el", n, 0)), n)
    in_background(replica.follow)
    return replica


def relative(times, begin, end):
    return [round(t - begin, 2) for t in times if begin <= t <= end]


class Measurement:
    def __init__(self, stack):
        self.stack = stack
        self.replica = follow(REPLICA)
        self.role = follow(NODES["role_alone"]) if NODES["role_alone"] in stack.nodes else None
        self.transactions = Transactions()
        self.leaders = Leaders(stack)

    def replica_follows(self):
        return all(replica.is_current(self.stack.settings.block_time) for replica in (self.replica, self.role)
                   if replica)

    def is_stable(self):
        """Whether all nodes are healthy and up to date, and remain so for STABLE_S."""
        return not until(lambda: not (self.replica_follows() and self.stack.in_step()), STABLE_S, 1)

    def consensus_head(self):
        _, leader = self.leaders.changes[-1]
        return (self.stack.committed(leader) or {}).get("number", 0)

    def count_commits(self, seconds):
        """Counts from the first slow block's commit, or from now if none is committed within that many seconds.

        The replica cannot count these blocks, because gossip drops them once the chain is 60 s behind.
        """
        first = top = need("the consensus head", self.consensus_head, 10)
        begin = last_commit = time.monotonic()
        was_slow = False
        while time.monotonic() < begin + seconds:
            time.sleep(0.2)
            number, now = self.consensus_head(), time.monotonic()
            if number > top:
                if not was_slow and now - last_commit > self.stack.settings.block_time + SLOW_COMMIT_S:
                    was_slow, begin, first = True, now, top + 1
                top, last_commit = number, now
        # Catching up after the first slow block would otherwise reward the side on which that block took longer.
        return min(top - first, seconds // self.stack.settings.block_time)

    def play(self, step, patience_s):
        stack, block_time = self.stack, self.stack.settings.block_time
        need("a backlog of unsafe blocks", lambda: head(REPLICA) >= step.backlog, 2 * step.backlog * block_time + 10, 1)
        leader = stack.leader()
        gossip = NodeLog(stack.processes.log_path("node", REPLICA))
        time.sleep((step.phase * block_time - self.replica.head_age_s()) % block_time)
        begin = time.time()
        with KINDS[step.kind].inject(stack, leader, step) as record:
            if step.counts_commits:
                record["commits"] = self.count_commits(step.seconds)
            else:
                time.sleep(step.seconds)
            if step.diagnoses:
                record["replica_follows"] = until(self.replica_follows, 2 * block_time)
                record["findings"] = [finding["code"] for finding in stack.problems(stack.leader())]
            record["repair"] = round(time.time() - begin, 2)
        record.update(kind=step.kind, leader=leader, recovered=until(self.is_stable, patience_s, 0.5),
                      load=round(os.getloadavg()[0], 1))
        return record | self.observations(begin, time.time(), gossip)

    def observations(self, begin, end, gossip):
        return {"end": round(end - begin, 2),
                "published": relative(gossip.times("received"), begin, end),
                "leader_changes": [[round(t - begin, 2), n] for t, n in self.leaders.changes if t >= begin],
                **self.seen_at(self.replica, begin, end),
                **({"role": self.seen_at(self.role, begin, end)} if self.role else {})}

    def seen_at(self, replica, begin, end):
        with replica.lock:
            return {
                "previous_block": round(max(t for t in replica.arrivals if t < begin) - begin, 2),
                "blocks": relative(replica.arrivals, begin, end),
                "reorged": len(relative(replica.reorgs, begin, end)),
                # A transaction that is still pending counts with its wait so far.
                "inclusion": [round(replica.included.get(hash_, end) - t, 2)
                              for t, hash_, _ in self.transactions.sent if begin <= t <= end],
            }
