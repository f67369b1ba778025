"""L1 has a reorg: blocks whose L1 origin is gone can never become safe. The chain has to go on from the last block whose
origin is still there, without an operator, whoever notices the reorg first."""
import pytest

from scene import cl, scenario

L1_BLOCKS = 3  # that are replaced
FAST_L1 = {"node_sim": {i: ["--l1-block-time-ms=1000"] for i in range(3)}}


def safe_origin(node):
    return node.node_call("optimism_syncStatus")["safe_l2"]["l1origin"]["number"]


def play_reorg(s, what, leader_ms=0, others_ms=0):
    """L1 has a reorg, and the op-nodes notice it that much later; below 0, they never do by themselves."""
    lead = s.c.wait_sequencer()
    s.wait_moving(25)
    first = 0

    def reorg():
        nonlocal first
        first = s.c.reorg_l1(L1_BLOCKS, {n: leader_ms if n is lead else others_ms for n in s.c.nodes})

    def recovered():
        for n in s.c.nodes:
            cl.wait_for(lambda n=n: safe_origin(n) > first + L1_BLOCKS, 40, f"the safe head of {n.name} on L1's new branch")
        return s.c.wait_sequencer()

    s.cost(what, reorg, recovered, 30)


@pytest.mark.smoke
@scenario(**FAST_L1)
def l1_reorg_noticed_by_all(s):
    """L1 replaces three blocks, and all op-nodes notice it at once. The chain goes on from the last block that L1 does not
    contradict."""
    play_reorg(s, "all op-nodes notice an L1 reorg")


@pytest.mark.production_timing
@scenario(**FAST_L1)
def l1_reorg_noticed_first_by_the_leader(s):
    """L1 replaces three blocks, and the leader's op-node notices it 3 s before the others."""
    play_reorg(s, "the leader notices an L1 reorg first", others_ms=3000)


@pytest.mark.production_timing
@scenario(**FAST_L1)
def l1_reorg_noticed_last_by_the_leader(s):
    """L1 replaces three blocks, and the leader's op-node notices it 3 s after the others."""
    play_reorg(s, "the leader notices an L1 reorg last", leader_ms=3000)


@pytest.mark.production_timing
@scenario(**FAST_L1)
def l1_reorg_never_noticed_by_the_leader(s):
    """L1 replaces three blocks, and the leader's op-node does not notice it. The other op-nodes do."""
    play_reorg(s, "the leader does not notice an L1 reorg", leader_ms=-1)


@pytest.mark.production_timing
@scenario(**FAST_L1)
def l1_reorg_with_a_paused_leader(s):
    """L1 replaces three blocks while the leader's conductor is paused. It still gives up what L1 has lost, and stays
    leader."""
    lead = s.c.wait_sequencer()
    lead.ctl("pause")
    play_reorg(s, "all op-nodes notice an L1 reorg, and the leader is paused")
    assert s.c.leader() is lead


@scenario(**FAST_L1)
def l1_replaces_a_block(s):
    """L1 has no reorg, but all op-nodes derive another block from it than the one that was built 20 blocks ago. The chain
    goes on from that one."""
    lead = s.c.wait_sequencer()
    s.wait_moving(25)
    number = s.c.head() - 20

    def replace():
        for n in sorted(s.c.nodes, key=lambda n: n is not lead):
            s.switch(n, l1_replace=number)

    def recovered():
        for n in s.c.nodes:
            cl.wait_for(lambda n=n: n.node_call("optimism_syncStatus")["safe_l2"]["number"] > number + 20, 40,
                        f"the safe head of {n.name} behind the other block")
        return s.c.wait_sequencer()

    s.cost("L1 replaces a block", replace, recovered, 30)
