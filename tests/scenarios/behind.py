"""The new leader's op-node misses blocks."""
import time

import pytest

from scene import cl, scenario, wall_ms

pytestmark = pytest.mark.production_timing


def take_over_behind(s, blocks, within_s):
    lead = s.c.wait_sequencer()
    target = s.others(lead)[0]
    s.fall_behind(target, blocks)
    before = wall_ms()
    s.cost(f"handover to a node {blocks} blocks behind", lambda: s.transfer(lead, target),
           lambda: s.c.wait_sequencer(within_s + 10, not_this=lead), within_s)
    assert s.c.leader() is target, f"not the one behind leads: {s.leaders_text()}"
    posted = {e["number"] for e in s.events(target, "posted") if e["t"] >= before}
    assert len(posted) >= blocks - 1, f"only {len(posted)} of {blocks} missing blocks were posted"
    assert s.count(target, "rewind") == 0 and s.sequencing_nodes() == [target]
    s.join_gossip(target)


@pytest.mark.other_clients("follow", "elsync", "kona", "base")
@scenario(block_time_ms=500, flags=["--healthcheck.unsafe-interval=3"])
def followers_without_gossip(s):
    """Gossip fails. The conductors give each block to the followers, so one of them takes over without catching up.
    They post nothing while gossip works, or while they are paused."""
    lead = s.c.wait_sequencer()
    fed, paused = s.others(lead)
    before = wall_ms()
    s.wait_moving(4)
    assert s.count(fed, "posted", before) == 0, "blocks were posted although gossip works"
    paused.call("conductor_pause")
    for n in (fed, paused):
        s.cut_gossip(n)
    cl.wait_for(lambda: s.count(fed, "posted", before), 10, "the first posted block")
    for _ in range(6):
        s.wait_moving(1)
        # Until gossip counts as missing, a replay waits for it: up to 0.7 s, a health check and two reports.
        assert s.el_head(lead) - s.el_head(fed) <= 5, f"{fed.name} lags"
    assert s.count(paused, "posted", before) == 0, "a paused conductor posted blocks"
    paused.call("conductor_resume")
    s.wait_caught_up(paused, 5)
    s.cost("the leader dies", lead.kill_tree, lambda: s.c.wait_sequencer(20, not_this=lead), 5)


@scenario(flags=["--healthcheck.unsafe-interval=2", "--raft.heartbeat-timeout=1s"])
def all_followers_too_old(s):
    """The leader dies while the heads of all followers are too old. They do not wait two election timeouts for a
    better candidate."""
    lead = s.c.wait_sequencer()
    for n in s.others(lead):
        n.call("conductor_pause")
        s.cut_gossip(n)
    s.wait_moving(15)
    cl.wait_for(lambda: not any(n.call("conductor_sequencerHealthy") for n in s.others(lead)), 10, "old heads")
    for n in s.others(lead):
        n.call("conductor_resume")
    s.cost("the leader dies", lead.kill_tree, lambda: s.c.wait_sequencer(20, not_this=lead), 1.5)


@scenario(block_time_ms=250)
def new_leader_2_blocks_behind(s):
    """The new leader's op-node is two blocks behind. It gets both and starts to sequence. (With the Go op-conductor it
    never starts: "unsafe head mismatch".)"""
    take_over_behind(s, 2, 5)


@pytest.mark.other_clients("follow", "elsync", "kona", "base")
@pytest.mark.smoke
@scenario()
def new_leader_10_blocks_behind(s):
    """The new leader's op-node is ten blocks behind. It adopts all of them before its sequencer starts."""
    take_over_behind(s, 10, 5)


@scenario(block_time_ms=100, flags=["--healthcheck.unsafe-interval=60"])
def new_leader_60_blocks_behind(s):
    """The new leader's op-node is 60 blocks behind, nearly as many as the conductors keep. It still gets all of
    them."""
    take_over_behind(s, 60, 10)


@scenario(block_time_ms=100, flags=["--healthcheck.unsafe-interval=60", "--raft.max-level=2"])
def behind_by_more_than_the_window(s):
    """The new leader's op-node lacks blocks that the conductors no longer keep: at level 2, they have only the window.
    Its node cannot sequence, says so, and gives leadership back at once."""
    lead, since_ms = s.c.wait_sequencer(), wall_ms()
    target, third = s.others(lead)
    s.fall_behind(target, 70)
    s.wait_reason(target, "lagging")
    s.cost("an operator transfers to it all the same", lambda: s.transfer(lead, target),
           lambda: s.c.wait_sequencer(20, not_this=target), 8)
    assert s.c.leader() in (lead, third)
    assert not target.sequencing() and s.count(target, "sequencer_started", since_ms) == 0
    # A leader that dies leaves the choice to the election: the one behind must not keep what it cannot use.
    lead = s.c.wait_sequencer()
    s.cost("the leader dies, one of the two left is far behind", lead.kill_tree,
           lambda: s.c.wait_sequencer(20, not_this=target), 10)
    s.start(lead)
    s.join_gossip(target)
    s.wait_caught_up(target)
    s.wait_ready(target)
    lead = s.c.wait_sequencer()
    s.cost("handover to it once it has caught up", lambda: s.transfer(lead, target),
           lambda: s.c.wait_sequencer(20, not_this=lead), 5)
    assert s.c.leader() is target


@scenario()
def duplicate_payload_trap(s):
    """op-node confirms the payloads it is given but never adopts them ("cannot add duplicate payload"), which once
    stopped a testnet for an hour. Here the conductor notices, and a node that can sequence leads."""
    lead, since_ms = s.c.wait_sequencer(), wall_ms()
    target = s.others(lead)[0]
    s.switch(target, ignore_posted=1)
    s.fall_behind(target, 3)
    s.cost("handover to a node that drops what it is posted", lambda: s.transfer(lead, target),
           lambda: s.c.wait_sequencer(25, not_this=target), 12)
    assert s.count(target, "sequencer_started", since_ms) == 0, "it started without the consensus head"
    s.leads_for(s.c.leader(), 2)


@scenario()
def duplicate_payload_trap_that_clears(s):
    """The same, but op-node adopts the payloads when it gets them a second time. The conductor posts them again, and
    the node sequences."""
    lead = s.c.wait_sequencer()
    target = s.others(lead)[0]
    s.switch(target, ignore_posted=1)
    s.fall_behind(target, 3)

    def fault():
        s.transfer(lead, target)
        time.sleep(0.3)
        s.switch(target, ignore_posted=0)

    s.cost("handover to a node that drops the first posts", fault, lambda: s.c.wait_sequencer(15, not_this=lead), 6)
    assert s.c.leader() is target


@scenario()
def execution_client_adopts_late(s):
    """The new leader's execution client adopts blocks late. The sequencer starts only when op-node has the right
    head."""
    lead = s.c.wait_sequencer()
    target = s.others(lead)[0]
    s.switch(target, adopt_delay_ms=400)
    s.fall_behind(target, 3)
    s.cost("handover to a node that adopts 400 ms late", lambda: s.transfer(lead, target),
           lambda: s.c.wait_sequencer(15, not_this=lead), 6)
    assert s.c.leader() is target


@scenario()
def new_leader_answers_nothing(s):
    """The new leader's op-node and execution client accept calls but never answer. Every call has a deadline, so
    another node soon leads."""
    lead = s.c.wait_sequencer()
    target = s.others(lead)[0]
    s.switch(target, mute=1)
    s.cost("handover to a node that answers nothing", lambda: s.transfer(lead, target),
           lambda: s.c.wait_sequencer(25, not_this=target), 12)
    s.switch(target, mute=0)
    s.wait_ready(target)


@pytest.mark.other_clients("follow", "elsync", "kona", "base")
@scenario(flags=["--healthcheck.unsafe-interval=20"], node_sim={0: ["--lose-blocks=30", "--sim=no_sync=1"]})
def client_back_30_blocks_behind(s):
    """The leader's op-node dies, and its execution client comes back 30 blocks behind. Another node takes over. The
    conductor gives the missing blocks to the client, and the first node can lead again."""
    first = s.c.nodes[0]
    if s.c.wait_sequencer() is not first:
        s.transfer(s.c.leader(), first)
    cl.wait_for(lambda: s.c.head() >= 36, 30, "36 blocks")
    lead = s.c.wait_sequencer()
    old = first.child_pid("op-node")
    s.cost("the leader's op-node dies", lambda: first.kill_child("op-node"),
           lambda: s.c.wait_sequencer(20, not_this=lead), 10)
    s.wait_restarted(first, old)
    s.wait_ready(first)
    s.wait_caught_up(first, 5)  # a node within the window is ready before the replay
    behind = s.c.head() - s.el_head(first)
    assert behind <= 3, f"its client is still {behind} blocks behind"
    assert s.count(first, "posted") >= 25
    lead = s.c.wait_sequencer()
    s.cost("handover back to it", lambda: s.transfer(lead, first),
           lambda: s.c.wait_sequencer(20, not_this=lead), 8)
    assert s.c.leader() is first


@pytest.mark.other_clients("follow", "elsync", "kona", "base")
@scenario(nodes=1, node_sim={0: ["--lose-blocks=30", "--sim=no_sync=1"]})
def only_client_back_30_blocks_behind(s):
    """The same with a single node. The conductor gives the missing blocks back to the execution client."""
    only = s.c.nodes[0]
    cl.wait_for(lambda: s.c.head() >= 36, 30, "36 blocks")
    old = only.child_pid("op-node")

    def recovered():
        s.wait_restarted(only, old)
        return s.c.wait_sequencer(20)

    s.cost("the only op-node dies and is back 30 blocks behind", lambda: only.kill_child("op-node"), recovered, 12)
    assert s.count(only, "posted") >= 25
