"""The columns of the table. A state knows how to cause its fault and how to repair it, and nothing about commands."""
import importlib
import signal
import sys
import time

from scene import ROOT, cl, wall_ms
from self_repair import listed, use_tls

sys.path.insert(0, str(ROOT / "tests/chaos"))
links, slow_disk = map(importlib.import_module, ("links", "slow_disk"))


class State:
    """All members are healthy."""

    order = None  # The operator's order that is in force: "halt", "drain", "pause" or "stop".
    can_occur_under_go = True
    has_blocks = True  # Whether the chain continues in this state.
    is_cut_off = False  # Whether the faulty member runs, but misses what the cluster does.

    def __init__(self, stage):
        """Runs before the nodes start."""
        self.stage, self.s, self.node = stage, stage.s, stage.faulty

    def broken_nodes(self):
        return [self.node]

    def cause(self):
        """Returns when the fault has taken effect."""

    def repair(self):
        """Stage.restore follows this."""


class Down(State):
    """A follower is down."""

    def cause(self):
        self.node.kill_tree()


class Frozen(State):
    """A follower is frozen."""

    def cause(self):
        self.node.kill_tree(signal.SIGSTOP)

    def repair(self):
        self.node.kill_tree(signal.SIGCONT)


class Unheard(State):
    """A follower's messages are lost, but those to it are not."""

    is_cut_off = True

    def __init__(self, stage):
        super().__init__(stage)
        self.links = links.ProxyLinks(self.s.c, cl.free_ports(3))
        stage.cleanup.callback(self.links.close)

    def cause(self):
        self.links.set_outgoing(self.node.name, blocked=True)
        time.sleep(8)

    def repair(self):
        self.links.heal()


class Moved(State):
    """A follower has a new address, so it can dial the others, but they cannot dial it."""

    is_cut_off = True

    def __init__(self, stage):
        super().__init__(stage)
        use_tls(self.s)

    def cause(self):
        self.node.stop()
        self.s.flags.append(listed(self.s.c.nodes))
        self.node.advertised_port, [self.node.consensus_port] = self.node.consensus_port, cl.free_ports(1)
        self.s.start(self.node)
        self.node.wait_consensus()

    def repair(self):
        self.node.stop()
        self.node.consensus_port = self.node.advertised_port


class HungDisk(State):
    """A follower's disk completes no write."""

    is_cut_off = True

    def __init__(self, stage):
        super().__init__(stage)
        self.disk = slow_disk.SlowDisk(self.node)

    def cause(self):
        self.disk.set(600_000)
        time.sleep(10)

    def repair(self):
        self.node.kill_tree()
        self.disk.set(0)


class LaggingLog(Unheard):
    """The link to a follower carries less than the blocks, so its Raft log falls behind while gossip continues."""

    can_occur_under_go = False  # The log has no blocks then.

    def cause(self):
        self.stage.switch(self.s.c.nodes, payload_bytes=100_000)
        self.links.set_incoming(self.node.name, bytes_per_s=40_000, queue_bytes=64 << 20)  # As in log_lag.py.
        time.sleep(18)

    def repair(self):
        self.stage.switch(self.s.c.nodes, payload_bytes=1000)
        super().repair()


class FollowersLackBlocks(State):
    """The followers' execution clients accept no blocks, so only the leader's has the newest."""

    def broken_nodes(self):
        return self.s.others(self.stage.leader)

    def cause(self):
        self.stage.switch(self.broken_nodes(), el_syncing=1, ignore_posted=1, gossip_drop_in=100)
        self.s.wait_moving(10)

    def repair(self):
        self.stage.switch(self.s.c.nodes, el_syncing=0, ignore_posted=0, gossip_drop_in=0, freeze_head=0)


class ClientsLackBlocks(FollowersLackBlocks):
    """All execution clients have lost the newest blocks, and accept none yet."""

    can_occur_under_go = False  # Go has no copy of the blocks, so they would be lost without any command.
    has_blocks = False

    def broken_nodes(self):
        return self.s.c.nodes

    def cause(self):
        self.s.wait_moving(8)
        self.stage.switch(self.s.c.nodes, freeze_head=1, el_syncing=1, ignore_posted=1)
        self.stage.switch(self.s.c.nodes, rewind=8)
        time.sleep(6)
        if trial := self.stage.trial:  # Go leads beside our leader, as it does after a takeover.
            trial.go.leader = trial.go[self.s.c.wait_leader()]


class BrokenSigner(State):
    """A follower's signer is broken, which its last turn as the leader has shown."""

    def cause(self):
        self.s.switch(self.node, gossip_drop_out=100)
        if self.stage.is_under_go():  # Go would never replace that leader.
            return
        since_ms = wall_ms()
        self.stage.order("transfer", self.node.name)
        cl.wait_for(lambda: len(self.s.starts(since_ms)) > 1, 45, "a failover")
        self.s.wait_moving(10)
        self.stage.lead_on(self.stage.leader)

    def repair(self):
        self.stage.switch([self.node], gossip_drop_out=0)


class Paused(State):
    """An operator has paused a follower."""

    order = "pause"

    def cause(self):
        if self.stage.is_under_go():
            self.stage.trial.go[self.node].serve("pause")
        else:
            self.stage.order("pause", "--node", self.node.name)

    def repair(self):
        for conductor in self.stage.trial.go.running() if self.stage.is_under_go() else ():
            conductor.serve("resume")


class Halted(Paused):
    """An operator has halted the chain."""

    order = "halt"
    has_blocks = False

    def cause(self):
        if self.stage.is_under_go():
            for conductor in self.stage.trial.go.running():
                conductor.serve("pause")
            self.stage.leader.node_call("admin_stopSequencer")
        else:
            self.stage.order("halt", "--yes")


class Drained(State):
    """An operator has drained a follower."""

    order = "drain"

    def cause(self):
        self.stage.order("drain", self.node.name)


class Stopped(State):
    """An operator has stopped a follower's conductor with conductorctl stop."""

    order = "stop"
    can_occur_under_go = False  # A stopped Go conductor is simply down.

    def cause(self):
        self.stage.order("stop", "--yes", "--node", self.node.name)


STATES = {"healthy": State, "down": Down, "frozen": Frozen, "unheard": Unheard, "moved": Moved, "hung_disk": HungDisk,
          "lagging_log": LaggingLog, "followers_lack_blocks": FollowersLackBlocks,
          "clients_lack_blocks": ClientsLackBlocks,
          "broken_signer": BrokenSigner, "paused": Paused, "halted": Halted, "drained": Drained, "stopped": Stopped}
