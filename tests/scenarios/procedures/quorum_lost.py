"""Permanent quorum loss from a voter and from a replica, and the restore of a backup (docs/emergencies.md)."""
import re
import shutil

from procedures.hosts import CommandFailed
from procedures.page import Page
from procedures.procedure import Procedure, step
from replicas import ReplicaNode
from scene import cl, wall_ms

RETURN = Page("emergencies.md", "when-lost-machines-return")


class PermanentLoss(Procedure):
    """Two of three voters are lost. A replica is the second survivor, so that no step is skipped."""

    options = {"nodes": 7, "kinds": {3: ReplicaNode}}
    has_lost_machines = True
    page = Page("emergencies.md", "permanent-quorum-loss")

    def __init__(self, s):
        super().__init__(s)
        self.voters, self.replica, self.spares = self.hosts[:3], self.hosts[3], self.hosts[4:]
        self.returned = []  # The lost machines that are back, and that the operator has not dealt with yet.

    def form_with_replica(self):
        self.form(self.voters)
        self.replica.start_conductor()
        self.voters[0].node.ctl("add-nonvoter", self.replica.name, self.replica.node.consensus_addr)
        self.s.wait_caught_up(self.replica.node)
        self.lead_on(self.voters[1])

    def stage(self):
        self.form_with_replica()
        self.lose_for_good(self.voters[1:], other_survivors=[self.replica])

    def lose_for_good(self, lost, other_survivors=()):
        """Each lost machine has a replacement with a new name and address, so that the lost one can still return."""
        self.survivors, replacements = [self.main, *other_survivors], self.spares[:len(lost)]
        self.others = [*replacements, *other_survivors]
        self.list_as_initial_members([*(host for host in self.voters if host not in lost), *replacements], replacements)
        self.lose(lost, self.survivors)
        self.page.require(0, "Blocks stored only on the lost nodes are lost")
        kept = max(host.head() for host in self.survivors)
        self.warned_heights = {e["number"] for e in self.s.c.journal_events("gossiped") if e["number"] > kept}

    def find_other(self):
        return next((host for host in self.others if host.is_installed), self.main)

    def return_lost_machines(self):
        self.returned = list(self.lost)
        super().return_lost_machines()

    # ---- the steps ----

    @step
    def stop(self):
        self.page.run(1, self.survivors, "stop")

    @step
    def compare(self):
        """Both survivors have the newest block, so the choice cannot lose any."""
        for host in self.survivors:
            assert re.search(r"entry \d+ of term \d+", self.page.run(2, [host], "--dry-run"))

    @step
    def force(self):
        self.page.run(3, [self.main], "force-new-cluster")

    @step
    def start(self):
        def has_newest_block():
            status = self.main.status()
            top = max(host.head() for host in self.survivors)
            return status["leader_ready"] and status["node_head"] and status["node_head"]["number"] >= top

        self.page.run(4, self.survivors, "start")
        cl.wait_for(has_newest_block, 40, "the chosen op-node to have the newest block")

    @step
    def adopt(self):
        self.main.run("conductorctl status")
        status = cl.wait_for(lambda: (now := self.main.status())["node_head"] and now["unsafe_head"] and now, 30,
                             "both heads")
        if status["node_head"]["number"] > status["unsafe_head"]["number"]:
            self.page.run(5, [self.main], "adopt-head", NUMBER=status["node_head"]["number"],
                          HASH=status["node_head"]["hash"])

    @step
    def move_aside(self):
        self.page.run(6, self.survivors[1:], "mv")

    @step
    def unpause(self):
        self.page.require(7, "If the chosen node is a replica, omit the last command")
        self.page.run(7, [self.main], "unpause", without="wait-ready" if self.main is self.replica else None)

    @step
    def start_first(self):
        self.page.require(8, "finish steps 8 and 9 for one sequencer before you start the next")
        self.page.run(8, self.others[:1], "start")

    @step
    def add_first(self):
        self.add(self.others[:1], self.main, self.page, 9)

    @step
    def start_rest(self):
        self.page.run(8, self.others[1:], "start")

    @step
    def add_rest(self):
        self.add(self.others[1:], self.main, self.page, 9)
        if self.main is self.replica:
            self.page.require(9, "once a sequencer leads")
            try:
                cl.wait_for(lambda: any(host.node.sequencing() for host in self.others[:3]), 30, "a sequencer to lead")
            except TimeoutError as error:
                raise CommandFailed from error
            self.page.run_inline(9, self.main, "conductorctl demote NAME", NAME=self.main.name)

    def add(self, hosts, through, page, number):
        for host in hosts:
            values = {"NAME": host.name, "ADDRESS": host.node.consensus_addr}
            if host is self.replica:
                page.require(number, "For a standby or replica, use `add-nonvoter`")
                through.run("conductorctl add-nonvoter NAME ADDRESS", **values)
            else:
                page.run(number, [through], "add-voter", **values)

    # ---- when something has gone wrong ----

    def settle_return(self):
        """Follows the page's section on returning machines. Returns whether the old cluster is the one that remains."""
        returned, self.returned = self.returned, []
        RETURN.run(1, [host for host in (self.main, returned[0]) if host.node.running()], "doctor")
        RETURN.require(1, "Keep the one that sequences. If neither does, keep the new one")
        builders = {block["node"] for block in self.s.c.journal_events("acknowledged", wall_ms() - 5000)}
        old_id = returned[0].status()["cluster_id"]
        old = [host for host in self.hosts if host.status().get("cluster_id") == old_id]
        keeps_old = any(host.name in builders for host in old)
        leaving = [host for host in self.hosts if host.is_installed and host not in old] if keeps_old else old
        RETURN.run(2, [host for host in leaving if host.storage.exists()], "mv")
        if keeps_old:  # Without gossip, its leader would hand over to the first new member, in the middle of add-voter.
            for host in returned:
                host.find_peers()
            self.s.wait_moving(3)
        RETURN.run(3, leaving, "start")
        self.add(leaving, returned[0] if keeps_old else self.main, RETURN, 4)
        self.others += returned
        return keeps_old

    def recover(self, failed):
        steps = self.list_steps()
        if self.returned:
            return [] if self.settle_return() else super().recover(failed)
        if failed in (PermanentLoss.compare, PermanentLoss.force):  # A reboot has started a conductor again.
            return steps[steps.index(PermanentLoss.stop):]
        return super().recover(failed)

    def finish(self):
        if self.returned:
            self.settle_return()
        self.wait_all_ready([host for host in (self.main, *self.others) if host.is_installed])


class LossFromReplica(PermanentLoss):
    """All three sequencers are lost."""

    @classmethod
    def list_steps(cls):
        skipped = (PermanentLoss.compare, PermanentLoss.move_aside)  # As the page says for a single survivor.
        return [method for method in PermanentLoss.list_steps() if method not in skipped]

    def stage(self):
        self.form_with_replica()
        self.main = self.replica
        self.lose_for_good(self.voters)


class Restore(LossFromReplica):
    """Two machines are lost, and the third has only its op-node's blocks and an older backup."""

    backups = Page("everyday.md", "backups")

    @classmethod
    def list_steps(cls):
        return [cls.restore, *super().list_steps()]

    def stage(self):
        self.form(self.voters)
        self.lead_on(self.voters[1])
        self.main.run(self.backups.commands(0)[0])
        self.s.wait_moving(8)
        self.wait_all_ready(self.voters)
        self.lose_for_good(self.voters[1:])
        self.main.control_service("stop")
        shutil.rmtree(self.main.storage)

    def restore(self):
        self.main.run(self.backups.commands(0)[1])
