"""A running cluster of three, whose members have the roles that the table's states and commands refer to."""
import contextlib

import shadow
from local_deploy import conductorctl
from scene import cl


class Stage:
    """`leader` sequences, a state's fault hits `faulty`, and the operator works on `follower`."""

    def __init__(self, s, cleanup):
        self.s, self.cleanup = s, cleanup
        self.trial = None
        self.follower, self.leader, self.faulty = s.c.nodes

    def begin(self, in_charge):
        s = self.s
        if in_charge:
            flags = dict(s.node_flags)
            self.trial = shadow.Trial(s, self.cleanup.enter_context(shadow.under_go(s)))
            for index, own in flags.items():
                s.node_flags[index] += own
            self.trial.enter()
        else:
            s.begin()
        self.lead_on(self.leader)
        if in_charge == "us":
            self.trial.wait_switchable("on")
            self.trial.switch("take-over")
        s.wait_moving(4)

    def is_under_go(self):
        return self.trial is not None and self.trial.shadow(self.follower).get("mode") != "off"

    def lead_on(self, node):
        """Moves the leadership of both clusters."""
        if self.trial:
            while self.trial.active() is not node:
                self.trial.go.elect()
        cl.wait_for(lambda: self.ctl("transfer", node.name)[0] == 0, 30, f"a transfer to {node.name}")
        cl.wait_for(node.sequencing, 30, f"{node.name} to sequence")

    def ctl(self, *words, on=None):
        node = on or self.follower
        return conductorctl(node, *words, rpc=self.trial and self.trial.socket(node))

    def order(self, *words):
        code, said = self.ctl(*words)
        assert code == 0, said

    def switch(self, nodes, **switches):
        """Skips the op-nodes that a command has stopped."""
        for node in nodes:
            with contextlib.suppress(OSError):
                self.s.switch(node, **switches)

    def restore(self):
        """Ends every order, and starts everything that is stopped, as an operator does after an incident."""
        for node in self.s.c.nodes:
            if node.running() and (node.try_status() or {}).get("stopped"):
                node.stop()
            if not node.running():
                self.s.start(node)
        for node in self.s.c.nodes:
            node.wait_consensus()
            for words in (["node", "start"], ["undrain", node.name], ["resume"]):
                self.ctl(*words, on=node)
