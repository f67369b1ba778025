"""Records when each height was committed and when each replica reached it, and which blocks were gossiped."""
import re
import threading
import time

import replica_nodes
from beacon import in_background
from comparison import figures
from comparison.observers import REPLICA_POLL_S, ReplicaChain
from network import REPLICA, SEQUENCERS, block, need
from node_log import NodeLog

PEERED = "peered"  # the default replica whose execution client has the sequencers' clients as peers


class ReplicaWatch:
    def __init__(self, stack):
        self.stack = stack
        nodes = {name: replica_nodes.NODES[name] for name in replica_nodes.names(stack.settings.more_replicas)}
        self.chains = {name: ReplicaChain(need(name, lambda n=n: block("el", n, 0)), n)
                       for name, n in (nodes | {PEERED: REPLICA}).items()}
        self.lock = threading.Lock()
        self.commits = []  # for each height from 1: when a voter first reported it as committed
        self.gossip = NodeLog(stack.processes.log_path("node", REPLICA))
        for chain in self.chains.values():
            in_background(chain.follow)
        for n in SEQUENCERS:
            in_background(self.follow_commits, n)

    def follow_commits(self, n):
        while True:
            if top := self.stack.committed(n):
                with self.lock:
                    self.commits += [time.time()] * (top["number"] - len(self.commits))
            time.sleep(REPLICA_POLL_S)

    def lagging(self):
        return [name for name, chain in self.chains.items() if not chain.is_current(self.stack.settings.block_time)]

    def stalls(self, begin, end):
        """The seconds of stall, by replica and for "commits"."""
        arrivals = {"commits": self.commits} | {name: chain.arrivals for name, chain in self.chains.items()}
        return {name: figures.stall([{"blocks": times[:], "previous_block": max(t for t in times if t <= begin),
                                      "end": end}], self.stack.settings.block_time)
                for name, times in arrivals.items()}

    def never_gossiped(self, heights):
        """Those of the heights whose canonical block the replica outside the cluster did not receive by gossip."""
        received = set(re.findall(r"\bid=(0x[0-9a-f]{64})", "\n".join(self.gossip.lines("gossiped"))))
        return {height for height in heights if self.chains[PEERED].chain[height]["hash"] not in received}
