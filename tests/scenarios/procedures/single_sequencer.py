"""The switch from a single sequencer, and the way back (docs/migrate.md)."""
import re

from procedures.page import Page
from procedures.procedure import UNMANAGED, Procedure, step
from scene import cl

NO_CONDUCTOR = "--conductor.enabled=false"


class Switch(Procedure):
    options = UNMANAGED
    page = Page("migrate.md", "from-a-single-sequencer-without-deploy")

    def stage(self):
        self.main.unit = [NO_CONDUCTOR]
        for host in self.hosts:
            host.boot()
        cl.wait_for(lambda: min(host.head() for host in self.hosts) >= 3, 30, "a live chain")

    @step
    def install_first(self):
        self.page.require(2, "./install --bootstrap")
        self.main.bootstraps = True
        self.main.start_conductor()
        self.main.node.wait_leading()

    @step
    def install_others(self):
        """The installer asks the first host to add the new one. A new conductor watches for foreign blocks for 4 s
        before it starts a sequencer. That would hide a defect here, but is long over when an operator is done."""
        self.page.require(2, "Install the other hosts")
        for host in self.hosts[1:]:
            host.start_conductor()
            self.main.run("conductorctl add-voter NAME ADDRESS", NAME=host.name, ADDRESS=host.node.consensus_addr)
        self.s.wait_ready(*(host.node for host in self.hosts[1:]), timeout=60)
        top = self.main.head()
        cl.wait_for(lambda: self.main.head() >= top + 6, 30, "the chain to continue")

    @step
    def edit_unit(self):
        self.page.require(3, "add `--sequencer.stopped` to the unit of the old op-node, **without restarting it**")
        self.main.unit = [NO_CONDUCTOR, "--sequencer.stopped"]

    @step
    def migrate(self):
        self.page.run(4, [self.main], "migrate")

    @step
    def join(self):
        self.page.require(5, "restart op-node with the installer's flags")
        self.main.unit = ["--sequencer.stopped"]
        self.main.restart_op_node()
        self.page.run(5, [self.main], "unpause")


class WayBack(Procedure):
    options = UNMANAGED
    page = Page("migrate.md", "back-to-a-single-sequencer")

    def stage(self):
        self.form(self.hosts)
        self.lead_on(self.main)

    def take_down(self, host, how):
        """The main host has no conductor after the first step."""
        super().take_down(self.hosts[1], how)

    @step
    def leave(self):
        self.page.run(1, [self.main], "disable")
        self.page.require(1, "with `--sequencer.stopped` and without the `--conductor.*` flags")
        self.main.unit = [NO_CONDUCTOR, "--sequencer.stopped"]
        self.main.restart_op_node()
        top = self.main.head()
        cl.wait_for(lambda: self.main.head() > top + 1, 40, "op-node to follow the chain")

    @step
    def halt(self):
        self.last_hash = re.search(r"last block is \d+ (\w+)", self.page.run(2, [self.hosts[1]], "halt"))[1]

    @step
    def start(self):
        self.page.run(3, [self.main], "admin_startSequencer", HASH=self.last_hash)

    @step
    def clean_up(self):
        self.page.require(4, "Remove `--sequencer.stopped` from the unit, and restart op-node if its sequencer has")
        self.main.unit = [NO_CONDUCTOR]
        if not self.main.node.sequencing():
            self.main.restart_op_node()
        self.page.run(4, self.hosts[1:], "disable")

    def finish(self):
        assert self.s.sequencing_nodes() == [self.main.node] and not any(n.running() for n in self.s.c.nodes)
