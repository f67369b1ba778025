"""Leadership goes only to a better node. A fault that all nodes share moves nothing, and slows no failover."""
import time

import pytest

from scene import cl, scenario, wall_ms

pytestmark = [pytest.mark.production_timing, pytest.mark.block_times(200, 12_000)]

BOOST = ["--rollup-boost.enabled"]
L1_BEHIND_S = 30  # from then on, a node's L1 counts as old
SLOW_SETTLE_S = 30  # so long a difference in L1 or in the safe head must last before a working leader hands over
L1_BLOCK_S = 3


def lose_l1(s, node):
    """Returns when its L1 head counts as old."""
    s.switch(node, no_l1=1)
    time.sleep(L1_BEHIND_S + L1_BLOCK_S + 2)


@scenario(block_time_ms=1000, node_flags={2: ["--raft.priority=9"]})
def follower_without_l1(s):
    """A follower's op-node has lost L1. It would accept a start and build nothing. So the other follower takes over
    from a leader that fails, although its priority is lower."""
    first, good, blind = s.c.nodes
    assert s.c.wait_sequencer() is first
    with s.no_handover():
        lose_l1(s, blind)
    since_ms = wall_ms()
    assert s.failover("the leader's op-node dies", lambda n: n.kill_child("op-node")) is good
    s.wait_ready(first)
    s.wait_moving(5)
    assert s.failover("the next leader's machine dies", lambda n: n.kill_tree()) is first
    assert blind.name not in s.starts(since_ms)


@pytest.mark.nightly
@scenario(block_time_ms=1000)
def leader_without_l1(s):
    """The leader's op-node has lost L1, and goes on building on its last origin. After a minute it hands over, without
    missing a block."""
    with s.no_handover() as blind:
        lose_l1(s, blind)
    s.cost("the leader has no L1", lambda: None, lambda: s.c.wait_sequencer(60, not_this=blind), SLOW_SETTLE_S + 5)
    assert s.costs[-1]["missed_slots"] == 0
    with s.no_handover():
        s.switch(blind, no_l1=0)
        time.sleep(5)


@scenario(block_time_ms=1000, flags=BOOST)
def failover_to_a_stale_503(s):
    """After a standstill, the followers' rollup-boost still answers 503, although they are current. The leader's
    execution client hangs. A follower takes over as fast as ever."""
    s.wait_moving(5)
    with s.no_handover() as lead:
        for n in s.others(lead):
            s.switch(n, boost_status=503)
            s.wait_seen(n, "unhealthy")
    heir = s.failover("the leader's execution client hangs", lambda n: s.switch(n, el_hang=1))
    with s.no_handover():
        s.switch(heir, boost_status=200)  # on a leader, each block renews the answer
        s.switch(lead, el_hang=0)
        time.sleep(8)


def share_fault(s, what, switches, seconds):
    """The leader gets it first, and the last follower almost a check interval later."""
    s.wait_moving(5)
    with s.no_handover() as lead:
        for n in [lead, *s.others(lead)]:
            s.switch(n, **switches)
            time.sleep(0.4)
        for n in s.c.nodes:
            cl.wait_for(lambda: not n.call("conductor_sequencerHealthy"), 20, f"{n.name} to be unhealthy")
        s.quiet(what, seconds, 2 * s.c.block_time_ms)
    s.failover("then the leader's op-node hangs", lambda n: s.switch(n, hang=1))
    with s.no_handover():
        s.switch(lead, hang=0)
        time.sleep(8)


@pytest.mark.nightly
@scenario(block_time_ms=1000, flags=["--healthcheck.safe-enabled", "--healthcheck.safe-interval=15"])
def batcher_is_down(s):
    """The batcher is down, so the safe head gets too old on all nodes. The leader stays, and a failover is as fast as
    ever."""
    s.wait_moving(12)  # the first blocks are safe by then
    share_fault(s, "the batcher is down", {"safe_after_blocks": 10**9}, SLOW_SETTLE_S + 5)


@scenario(block_time_ms=1000)
def all_lose_their_peers(s):
    """All op-nodes lose their peers within one check interval, the leader's first. The leader stays, and a failover is
    as fast as ever."""
    share_fault(s, "no op-node has peers", {"peers_connected": 0}, 10)


@scenario(block_time_ms=1000, flags=BOOST)
def all_builders_are_down(s):
    """The same when all builders are down."""
    share_fault(s, "all builders are down", {"boost_status": 503}, 10)


@scenario(block_time_ms=1000, flags=BOOST)
def partial_builder_is_better_than_none(s):
    """The leader's builder is down, as is one follower's. The other follower's is partly healthy, and it takes over."""
    lead = s.c.wait_sequencer()
    down, partial = s.others(lead)
    since_ms = wall_ms()
    for n, status in ((down, 503), (partial, 206)):
        s.switch(n, boost_status=status)
        s.wait_seen(n, "unhealthy")
    s.failover("the leader's builder is down", lambda n: s.switch(n, boost_status=503))
    time.sleep(8)
    assert s.starts(since_ms) == [partial.name]
