"""What public set-up scripts do. They make each call once, and do not wait for the cluster."""
import contextlib
import time

import pytest

from blocks import wait_acknowledged
from scene import OutsideNode, cl, scenario

pytestmark = pytest.mark.production_timing


def start_conductors(s, members):
    for n in members:
        s.start(n, bootstrap=n is members[0])
    for n in members:
        n.wait_rpc()
    members[0].wait_leading()


@scenario(nodes=4, form=False, block_time_ms=2000, flags=["--paused"], kinds=dict.fromkeys(range(4), OutsideNode))
def resume_after_taking_over(s):
    """A paused cluster follows a lone sequencer. A script stops that one, starts the cluster's leader on its last
    block, and resumes each conductor once. All are resumed, so the chain survives the leader."""
    lone, members = s.c.nodes[3], s.c.nodes[:3]
    first = members[0]
    lone.start_op_node("--conductor.enabled=false")
    for n in members:
        n.start_op_node("--sequencer.stopped")
    start_conductors(s, members)
    for n in members[1:]:
        first.call("conductor_addServerAsVoter", n.name, n.consensus_addr, 0)
    wait_acknowledged(s, 4)

    def take_over():
        last = lone.node_call("admin_stopSequencer")
        cl.wait_for(lambda: s.sim(first)["head_hash"] == last, 5, "the last block of the lone sequencer")
        first.node_call("admin_startSequencer", last)
        time.sleep(1)
        for n in members:
            n.call("conductor_resume")

    s.cost("the cluster takes over", take_over, lambda: wait_acknowledged(s, 2), 20)
    assert s.c.leader() is first and not any(n.call("conductor_paused") for n in members)
    s.failover("the leader's op-node dies", lambda n: n.stop_op_node())


@scenario(form=False, block_time_ms=1000, flags=["--healthcheck.unsafe-interval=3"],
          kinds=dict.fromkeys(range(3), OutsideNode))
def set_up_script_adds_two_voters(s):
    """A script resumes the first conductor, starts its sequencer by hand, and adds two voters there. The head is still
    old, as in every new chain. The first node keeps leading, so both calls succeed."""
    first, *others = s.c.nodes
    for n in others:
        n.start_op_node("--sequencer.stopped")
    first.start_op_node("--conductor.enabled=false")
    wait_acknowledged(s, 1)  # the simulator's genesis block never looks old
    first.node_call("admin_stopSequencer")
    first.stop_op_node()
    first.start_op_node("--sequencer.stopped", "--sim=slow_commit_ms=500")  # so the head stays old for a while
    start_conductors(s, s.c.nodes)
    time.sleep(10)
    first.call("conductor_resume")
    with contextlib.suppress(cl.RpcError):  # the conductor may have been faster
        first.node_call("admin_startSequencer", s.sim(first)["head_hash"])
    # After a start by hand, op-node idles for two block times. Its slow first block is therefore overdue, and a voter
    # that had been added by then would rightly take over.
    wait_acknowledged(s, 1)
    assert time.time() - first.node_call("optimism_syncStatus")["unsafe_l2"]["timestamp"] > 6, "the head is not old"
    with s.no_handover():
        for n in others:
            time.sleep(1)
            first.call("conductor_addServerAsVoter", n.name, n.consensus_addr, 0)
            n.call("conductor_resume")
        s.wait_moving(5)
    assert len(first.call("conductor_clusterMembership")["servers"]) == 3
    s.wait_ready(*s.c.nodes)
