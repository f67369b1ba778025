"""The procedures for a quorum that will return: sequencing without it, and halting without it (docs/emergencies.md)."""
import json

from procedures.page import Page
from procedures.procedure import UNMANAGED, Procedure, step
from scene import cl, wall_ms


class WithoutQuorum(Procedure):
    has_lost_machines = True

    def stage(self):
        self.form(self.hosts)
        self.lead_on(self.hosts[1])
        self.lose(self.hosts[1:], [self.main])
        cl.wait_for(lambda: not self.main.status()["leader"]["id"], 20, "the loss of the quorum")

    def find_other(self):
        """One lost machine boots, which restores the quorum."""
        if self.hosts[1] in self.lost:
            self.lost.remove(self.hosts[1])
            self.hosts[1].boot_without_peers()
        return self.hosts[1]


class TemporaryLoss(WithoutQuorum):
    page = Page("emergencies.md", "temporary-quorum-loss")

    @step
    def choose(self):
        self.page.run(1, [self.main], "status")

    @step
    def bypass(self):
        self.head = json.loads(self.page.run(2, [self.main], "admin_overrideLeader"))["unsafe_l2"]

    @step
    def start(self):
        self.page.run(3, [self.main], "admin_startSequencer", HASH=self.head["hash"])
        cl.wait_for(lambda: self.main.head() > self.head["number"] + 3, 20, "blocks under the override")

    @step
    def override(self):
        self.page.run(4, [self.main], "override")

    @step
    def pause_others(self):
        self.return_lost_machines()
        self.page.run(5, self.hosts[1:], "pause")

    @step
    def end(self):
        self.page.require(6, "When all op-nodes have caught up")
        for host in self.hosts:
            host.find_peers()
        cl.wait_for(lambda: self.main.head() < 0 or min(host.head() for host in self.hosts) >= self.main.head(), 40,
                    "the op-nodes to catch up")
        if self.main.has_own_op_node:
            self.main.restart_op_node()  # As "Before you begin" says.
        self.page.run(6, [self.main], "unpause", without="node restart" if self.main.has_own_op_node else None)

    def recover(self, failed):
        cl.wait_for(lambda: self.main.head() >= 0, 30, "op-node")
        if failed is not TemporaryLoss.start:
            return super().recover(failed)
        self.page.require(3, "If there is a leader again, skip to step 6. If there is none, repeat steps 2 and 3")
        if not self.main.status()["leader"]["id"]:
            return super().recover(TemporaryLoss.bypass)
        self.return_lost_machines()
        return [TemporaryLoss.end]


class UnmanagedTemporaryLoss(TemporaryLoss):
    """The sequencer outlasts its conductor."""

    options = UNMANAGED

    @classmethod
    def list_steps(cls):
        return TemporaryLoss.list_steps()


class HaltWithoutQuorum(WithoutQuorum):
    page = Page("emergencies.md", "halt-without-a-quorum")

    @step
    def pause(self):
        self.page.run(1, [self.main], "pause")

    @step
    def start_paused(self):
        self.lost = []
        self.page.run(2, self.hosts[1:], "PAUSED")

    @step
    def halt(self):
        self.s.c.wait_leader(30)
        self.page.run(3, [self.main], "halt")
        self.halted_ms = wall_ms()

    @step
    def remove_setting(self):
        self.page.run(4, self.hosts[1:], "sed")

    @step
    def resume(self):
        if self.halted_ms:
            assert not self.s.c.journal_events("acknowledged", self.halted_ms), "the chain has grown during the halt"
        self.halted_ms = None
        self.page.run(5, [self.main], "resume")
