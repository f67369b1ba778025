"""Accidents that look like a reorg of L1, and are none. No acknowledged block may go."""
import shutil
import socket
import subprocess
import time

import pytest

from blocks import block, end_of_epoch, gave_up, journal, replaced, resets_asked, wait_acknowledged
from scene import cl, scenario, wall_ms, with_and_without_l1

UNBATCHED = ["--l1-block-time-ms=1000", "--sim=safe_after_blocks=4000", "--sim=no_sync=1"]


def nothing_went(s):
    assert not replaced(s) and not gave_up(s), f"blocks were given up: {replaced(s)}"
    assert resets_asked(s) == 0, "an op-node was reset"


def point_at(s, node, node_port, el_port):
    """Restarts a conductor with the addresses of another op-node."""
    assert node.stop() == 0
    s.node_flags[node.index] = [f"--node.rpc=http://127.0.0.1:{node_port}",
                                f"--execution.rpc=http://127.0.0.1:{el_port}"]
    s.start(node)


@pytest.mark.production_timing
@with_and_without_l1(sim=[*UNBATCHED, "--sim=reset_ms=2000"])
def leader_on_a_minority_fork(s):
    """Only the leader's L1 moves to another branch. Another node goes on from the newest block."""
    s.wait_moving(25)
    lead = s.c.wait_sequencer()

    def recovered():
        s.c.wait_sequencer(20, not_this=lead)
        s.wait_moving(25)

    s.cost("the leader's L1 forks", lambda: s.switch(lead, l1_reorg=3), recovered, 25)
    nothing_went(s)


def crash(s, nodes, blocks):
    """These clients come back at the end of an epoch, where a reorg would leave them, too."""
    lead = s.c.wait_sequencer()
    head = s.el_head(lead)
    saved, told = end_of_epoch(lead, head - blocks), block(lead, head)["hash"]
    for n in nodes:
        s.switch(n, el_lost=s.el_head(n) - saved)
    cl.wait_for(lambda: all(s.el_head(n) > head + 5 for n in s.c.nodes), 90, "all clients to have the blocks again")
    assert all(block(n, head)["hash"] == told for n in s.c.nodes)


@pytest.mark.smoke
@with_and_without_l1(sim=[*UNBATCHED, "--sequencer.l1-confs=4"])
def two_clients_crash_beside_a_harmless_reorg(s):
    """Both followers' clients lose the same blocks, just after all op-nodes saw L1 replace its newest block."""
    s.wait_moving(30)
    lead = s.c.wait_sequencer()
    s.c.reorg_l1(1)
    crash(s, s.others(lead), 8)
    nothing_went(s)


@with_and_without_l1(sim=UNBATCHED, block_time_ms=50)
def all_clients_lose_300_blocks(s):
    """All clients lose far more blocks than the window has. L1 has none of them, and every one comes back."""
    s.wait_moving(330, 90)
    crash(s, s.c.nodes, 300)
    nothing_went(s)


@scenario(sim=UNBATCHED, block_time_ms=50, flags=["--raft.snapshot-threshold=32", "--raft.trailing-logs=8"])
def an_emptied_member_gives_old_blocks(s):
    """A member that has lost its disk gets the old blocks from the others, and gives them to its client."""
    s.wait_moving(250, 90)
    node = s.others(s.c.wait_sequencer())[0]
    node.kill_tree()
    shutil.rmtree(node.raft_dir)
    shutil.rmtree(node.dir / "node")
    s.start(node)
    s.wait_caught_up(node, 90)
    assert s.count(node, "posted") >= 250
    nothing_went(s)


@scenario(sim=UNBATCHED, l1_rpc=True)
def two_endpoints_hang_on_an_orphan(s):
    """Two members share a provider that stays on a branch that L1 has left."""
    s.wait_moving(20)
    lead = s.c.wait_sequencer()
    for n in s.others(lead):
        s.switch(n, l1_rpc_stuck=1)
    s.c.reorg_l1(2)
    cl.wait_for(lambda: gave_up(s), 30, "the rewind")
    wait_acknowledged(s, 10)
    # Overdue blocks come within milliseconds, while a follower may still be resetting from the orphaned ones.
    head = s.c.head()
    cl.wait_for(lambda: all(n.node_call("optimism_syncStatus")["unsafe_l2"]["number"] > head + 10 for n in s.c.nodes),
                30, "all op-nodes on the new blocks")
    since_ms, rewinds, resets = wall_ms(), lead.log_text().count("Gave up blocks"), resets_asked(s)
    s.wait_moving(50)
    assert lead.log_text().count("Gave up blocks") == rewinds and resets_asked(s) == resets
    assert not journal(s, "l1_rewind", since_ms)


@scenario(sim=[*UNBATCHED, "--sim=l1_rpc_chain_id=5"], l1_rpc=True)
def all_endpoints_are_of_another_network(s):
    """Every member's --l1.rpc has the wrong chain id. `doctor` says so, and the op-nodes still prove a reorg."""
    s.wait_moving(20)
    assert "serves another network" in s.c.leader().ctl("doctor", code=5)
    s.c.reorg_l1(3)
    cl.wait_for(lambda: replaced(s), 30, "the rewind")


@pytest.mark.production_timing
@scenario(block_time_ms=500)
def op_node_of_another_chain(s):
    """A follower's --node.rpc leads to the sequencer of another, longer chain. It is not ready, and is left alone."""
    node_port, el_port = cl.free_ports(2)
    lead = s.c.wait_sequencer()
    wrong = s.others(lead)[0]
    other = subprocess.Popen([s.c.bin_dir / "op-node-sim", f"--rpc.port={node_port}", f"--el.port={el_port}",
                              "--block-time-ms=100", f"--data-dir={s.c.dir / 'other'}",
                              f"--genesis-time={s.c.genesis_time - 1000}"],
                             stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        point_at(s, wrong, node_port, el_port)
        s.wait_reason(wrong, "other_chain")
        s.wait_seen(wrong, "other_chain")
        assert "another chain" in lead.ctl("doctor", code=4)
        s.cost("an operator makes it leader", lambda: s.transfer(lead, wrong),
               lambda: (time.sleep(1), s.c.wait_sequencer(20, not_this=wrong)), 10)
        assert cl.rpc(node_port, "admin_sequencerActive"), "the other chain's sequencer was stopped"
        wrong.stop()
        with socket.create_server(("127.0.0.1", wrong.consensus_port)):
            s.start(wrong)
            assert wrong.process.wait(60) != 0
        assert cl.rpc(node_port, "admin_sequencerActive"), "a conductor that could not start stopped that sequencer"
        s.start(wrong)
        s.wait_reason(wrong, "other_chain")
    finally:
        other.kill()
        other.wait()
    nothing_went(s)


@pytest.mark.production_timing
@scenario(sim=UNBATCHED, block_time_ms=500)
def two_conductors_share_an_op_node(s):
    """A follower's --node.rpc leads to the leader's op-node. It does not stop it, and that op-node has one vote."""
    s.wait_moving(10)
    lead = s.c.wait_sequencer()
    wrong, third = s.others(lead)
    since_ms = wall_ms()
    point_at(s, wrong, lead.node_port, lead.el_port)
    s.wait_reason(wrong, "shared_node")
    s.wait_moving(4)
    assert s.count(lead, "sequencer_stopped", since_ms) == 0
    s.switch(lead, l1_reorg=3)
    assert s.c.wait_sequencer(20, not_this=lead) is third
    wait_acknowledged(s, 6)
    nothing_went(s)
