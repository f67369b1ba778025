"""The change from a running Go op-conductor without shadow mode."""
import pytest

from scene import OutsideNode, cl, scenario, wall_ms
from shadow import under_go

pytestmark = pytest.mark.production_timing


def start_beside(s, node, port, bootstrap=False):
    """The new conductor, paused, with its RPC on that port."""
    node.rpc_port = port
    node.start(bootstrap, ["--paused"])
    node.wait_rpc()


@scenario(form=False, kinds={i: OutsideNode for i in range(3)})
def cut_over_from_the_go_op_conductor(s):
    """A running cluster of Go op-conductors is replaced, one node after the other. No block is lost, and the sequencer
    is never stopped."""
    first, second, third = s.c.nodes
    port = {n: n.rpc_port for n in s.c.nodes}
    with under_go(s) as go:
        before = wall_ms()

        # The conductors start beside Go's, on other ports.
        for n, other in zip(s.c.nodes, cl.free_ports(3)):
            start_beside(s, n, other, bootstrap=n is first)
        first.wait_leading()
        for n in (second, third):
            first.call("conductor_addServerAsVoter", n.name, n.consensus_addr, 0)
        assert first.sequencing() and all(n.status()["paused"] for n in s.c.nodes) and first.status()["unsafe_head"] is None
        for n in s.c.nodes:
            cl.rpc(port[n], "conductor_pause")

        def switch(node):
            go[node].stop()
            node.stop()
            start_beside(s, node, port[node])

        def cut_over():
            # A follower comes first, because two Go conductors are still a quorum.
            switch(third)
            assert s.c.wait_leader(10)
            s.wait_moving()
            switch(first)
            lead = s.c.wait_leader(10)
            if lead is not first:
                assert s.transfer(lead, first) is None
            first.wait_leading(10)
            first.call("conductor_resume")

        s.cost("follower, then sequencer are switched over", cut_over,
               lambda: cl.wait_for(lambda: first.status()["unsafe_head"], 10, "the first committed block"), 15)
        assert s.costs[-1]["gap_ms"] < 4000
        switch(second)
        for n in (second, third):
            n.call("conductor_resume")
        s.wait_ready(*s.c.nodes)
        assert s.count(first, "sequencer_stopped", before) == 0, "the sequencer was stopped"
        assert s.c.leader() is first
        s.cost("leadership moves in the new cluster", lambda: s.transfer(first, second),
               lambda: s.c.wait_sequencer(20, not_this=first), 10)
