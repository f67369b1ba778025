"""Clusters that are formed, joined and repaired."""
import shutil
import time

import pytest

from scene import BY_HAND, OutsideNode, cl, scenario, wall_ms

OUTSIDE = {i: OutsideNode for i in range(3)}


def own_dir(node):
    return node.raft_dir / node.name


def empty_disk(node):
    shutil.rmtree(node.raft_dir)


def members(node):
    return {m["id"] for m in node.call("conductor_clusterMembership")["servers"]}


def replace_member(s, node, lead=None):
    """What an operator does for a machine that comes back empty: remove the old member, add the new one."""
    node.wait_rpc()
    lead = lead or s.c.wait_sequencer()
    lead.call("conductor_removeServer", node.name, 0)
    lead.call("conductor_addServerAsVoter", node.name, node.consensus_addr, 0)
    s.wait_caught_up(node)
    s.wait_ready(node)


@scenario(form=False, flags=["--raft.snapshot-threshold=1", "--raft.trailing-logs=1", "--raft.snapshot-interval=100ms"])
def snapshot_before_the_first_block(s):
    """The conductors take a snapshot before the first block, and are restarted. The first blocks follow, and a new node
    can join."""
    s.start_all()
    first = s.c.nodes[0]
    first.wait_leading()
    for n in s.c.nodes[1:]:
        n.wait_rpc()
        first.call("conductor_addServerAsVoter", n.name, n.consensus_addr, 0)
    for n in s.c.nodes:
        cl.wait_for(lambda n=n: list(own_dir(n).glob("*.snap")), 20, f"a snapshot on {n.name}")
        assert n.status()["unsafe_head"] is None
    for n in s.c.nodes:
        n.kill_tree()
    for n in s.c.nodes:
        s.start(n)
    s.c.wait_leader(20)

    def resume():
        for n in s.c.nodes:
            cl.wait_for(lambda n=n: cl.try_resume(n), 20, f"{n.name} to resume")

    s.cost("first blocks after a snapshot without a head and a restart", resume, lambda: s.c.wait_sequencer(20), 15)
    late = s.c.nodes[2]
    late.stop()
    empty_disk(late)
    s.start(late)
    replace_member(s, late)


@pytest.mark.production_timing
@scenario(form=False)
def bootstrap_without_a_head(s):
    """A new cluster knows no block yet. The first one comes from the leader's op-node, and leadership stays where it
    is."""
    s.start_all()
    start = time.monotonic()
    s.c.form()
    lead = s.c.wait_sequencer(20)
    s.wait_moving(3)
    print(f"  formed, and three blocks after {time.monotonic() - start:.1f} s")
    assert lead is s.c.nodes[0], "leadership moved before the first block"
    s.quiet("a new cluster", 2, 2000)


@pytest.mark.production_timing
@scenario()
def cluster_without_a_head_beside_a_live_chain(s):
    """All conductors of a running chain get empty disks, and the first leader's op-node is behind. No block is built on
    its old head."""
    s.wait_moving(12)
    lagging = s.c.nodes[0]
    s.stop_on_one_head()
    for n in s.c.nodes:
        empty_disk(n)
    s.node_sim[0] = ["--lose-blocks=5", "--sim=no_sync=1", "--sim=gossip_drop_in=100"]

    def form():
        s.start_all()
        s.c.form()

    s.cost("a cluster is formed anew, its first leader is 5 blocks behind", form,
           lambda: (s.wait_moving(3, 40), s.c.wait_sequencer(20))[1], 40)
    assert s.c.leader() is not lagging
    assert s.count(lagging, "acknowledged", s.events(lagging, "lost")[0]["t"]) == 0


def live_op_nodes(s):
    """Starts the op-nodes without conductors. The first one sequences."""
    for n in s.c.nodes:
        n.start_op_node("--sequencer.stopped")
    first = s.c.nodes[0]
    first.node_call("admin_overrideLeader")
    first.node_call("admin_startSequencer", s.sim(first)["head_hash"])
    cl.wait_for(lambda: s.el_head(first) >= 5, 10, "a live chain")
    return first


@scenario(form=False, kinds=OUTSIDE)
def conductor_started_beside_a_live_sequencer(s):
    """Conductors are started beside an op-node that already sequences. Its sequencer keeps running."""
    first = live_op_nodes(s)
    before = wall_ms()

    def fault():
        s.start_all()
        s.c.form()

    s.cost("three conductors are started and formed beside it", fault,
           lambda: cl.wait_for(lambda: first.status()["sequencer_active"], 10, "its sequencer to be seen"), 20)
    assert s.c.leader() is first and s.count(first, "sequencer_stopped", before) == 0, "the live sequencer was stopped"
    assert s.costs[-1]["gap_ms"] < 2000

    # The override ends with a restart of op-node; from now on its blocks are committed.
    def restart():
        first.stop_op_node()
        first.start_op_node("--sequencer.stopped")

    s.cost("op-node is restarted without the override", restart, lambda: (s.wait_moving(3, 40), s.c.wait_sequencer(20))[1],
           30)


@pytest.mark.other_clients("follow", "elsync")  # The sequencer of a Rust client does not outlive refused commits.
@pytest.mark.production_timing
@scenario(form=False, kinds=OUTSIDE)
def conductors_restarted_beside_a_live_sequencer(s):
    """All conductors die and start again while op-node sequences. Its sequencer is stopped only if another node
    leads."""
    for n in s.c.nodes:
        n.start_op_node("--sequencer.stopped")
    s.begin()
    first = s.c.wait_sequencer()
    others = s.others(first)
    before = wall_ms()

    def restart_all():
        for n in s.c.nodes:
            n.freeze()  # nobody takes over from those that die first
        for n in s.c.nodes:
            n.kill_tree()
        for n in s.c.nodes:
            s.start(n)

    logged = {n: len(n.log_text()) for n in others}
    for n in others:  # so they campaign last, and hand over if they win all the same
        s.switch(n, peers_connected=0)
    s.cost("all conductors are killed and started again", restart_all,
           lambda: (s.wait_moving(2), s.c.wait_sequencer(20))[1], 12)
    if not any("leader=true" in n.log_text()[logged[n]:] for n in others):
        assert s.count(first, "sequencer_stopped", before) == 0, "the live sequencer was stopped for nothing"
    for n in others:
        s.switch(n, peers_connected=5)
    s.wait_ready(*s.c.nodes)
    lead = s.c.wait_sequencer()
    before = wall_ms()

    def kill_and_wait():
        lead.kill_tree()
        s.c.wait_sequencer(20, not_this=lead)
        s.start(lead)

    s.cost("only the leader's conductor is killed, others lead when it is back", kill_and_wait,
           lambda: cl.wait_for(lambda: s.count(lead, "sequencer_stopped", before), 15, "the stale sequencer to be stopped"),
           15)
    assert s.sequencing_nodes() == [s.c.leader()] and s.c.leader() is not lead


@pytest.mark.production_timing
@scenario(flags=BY_HAND)
def bootstrap_flag_left_on_an_empty_disk(s):
    """The first node comes back with an empty disk and --raft.bootstrap still set. It forms a paused cluster of its
    own, which disturbs nobody. Removed and added again, it is a member as before."""
    first = s.c.nodes[0]
    first.stop()
    empty_disk(first)
    lead = s.c.wait_sequencer(20)
    term = lead.status()["term"]
    s.cost("it is back, empty and with the flag", lambda: s.start(first, bootstrap=True),
           lambda: (first.wait_leading(15),
                    s.leads_for(lead, 4)), 15)
    assert s.costs[-1]["gap_ms"] < 2000
    assert first.call("conductor_paused") and not first.sequencing(), "it is not paused"
    assert lead.status()["term"] == term and members(first) == {first.name}
    assert first.status()["cluster_id"] != lead.status()["cluster_id"]
    s.cost("it is removed, added and catches up", lambda: replace_member(s, first, lead), s.c.wait_sequencer, 30)
    assert s.costs[-1]["gap_ms"] < 2000


@scenario()
def bootstrap_flag_left_on_a_member(s):
    """A member restarts with --raft.bootstrap still set. The flag does no harm."""
    first = s.c.nodes[0]
    first.stop()
    s.c.wait_sequencer(20)
    s.cost("a member restarts with --raft.bootstrap", lambda: s.start(first, bootstrap=True),
           lambda: s.wait_ready(first), 15)
    assert not first.call("conductor_paused") and len(members(first)) == 3
    s.wait_caught_up(first)


@pytest.mark.production_timing
@scenario(block_time_ms=100,
          flags=["--raft.snapshot-threshold=8", "--raft.trailing-logs=4", "--raft.snapshot-interval=200ms"])
def joining_with_an_old_disk(s):
    """A node comes back after the log entries that it needs were deleted. It catches up by a snapshot and can lead. A
    node that was removed meanwhile disturbs nobody."""
    lead = s.c.wait_sequencer()
    old = s.others(lead)[0]
    old.stop()
    s.wait_moving(40)
    s.cost("a node is back after 40 blocks", lambda: s.start(old), lambda: (s.wait_caught_up(old), s.wait_ready(old)), 20)
    lead = s.c.wait_sequencer()
    s.cost("it takes leadership", lambda: s.transfer(lead, old), lambda: s.c.wait_sequencer(20, not_this=lead), 8)
    assert s.c.leader() is old
    gone = s.others(old)[0]
    gone.stop()
    old.call("conductor_removeServer", gone.name, 0)
    term = old.status()["term"]
    s.cost("a removed node is back with its old disk", lambda: s.start(gone), lambda: s.leads_for(old, 4), 10)
    assert old.status()["term"] == term, "a removed node caused an election"
    s.cost("it is added again", lambda: old.call("conductor_addServerAsVoter", gone.name, gone.consensus_addr, 0),
           lambda: (s.wait_caught_up(gone), s.wait_ready(gone)), 20)


@pytest.mark.production_timing
@scenario(flags=BY_HAND)
def joining_with_an_empty_disk(s):
    """A node comes back with an empty disk. It has no vote until it was removed, added and has caught up."""
    lead = s.c.wait_sequencer()
    empty, third = s.others(lead)
    empty.stop()
    empty_disk(empty)
    s.cost("a node is back with an empty disk", lambda: s.start(empty), lambda: s.leads_for(lead, 2), 10)
    third.kill_tree()
    time.sleep(1.5)
    stuck = s.c.head()
    time.sleep(2)
    assert s.c.head() == stuck, "blocks were acknowledged on the word of an empty disk"
    s.cost("one real voter is back", lambda: s.start(third), lambda: s.c.wait_sequencer(20), 12)
    s.wait_caught_up(third)
    replace_member(s, empty)
    lead = s.c.wait_sequencer()
    s.cost("another voter dies after it was replaced", s.others(lead, empty)[0].kill_tree,
           lambda: s.c.wait_sequencer(20), 8)


@pytest.mark.production_timing
@scenario()
def formation_repeated(s):
    """All steps that form a cluster are run again on a formed one, while one node lags. Nothing changes."""
    lead = s.c.wait_sequencer()
    lagging = s.others(lead)[0]
    s.cut_gossip(lagging)
    s.switch(lagging, peers_connected=0)
    s.wait_reason(lagging, "unhealthy")
    version = lead.call("conductor_clusterMembership")["version"]

    def again():
        for n in s.others(lead):
            lead.call("conductor_addServerAsVoter", n.name, n.consensus_addr, 0)
        for n in s.c.nodes:
            n.call("conductor_resume")

    s.cost("all steps again, one follower lags and is unhealthy", again, lambda: s.leads_for(lead, 1), 10)
    assert lead.call("conductor_clusterMembership")["version"] == version and len(members(lead)) == 3
