"""A failover must never make things worse, and nothing may keep a faulty leader in place
(docs/reference/failover.md)."""
import contextlib
import time

import pytest

from blocks import wait_acknowledged
from elections import links
from publishing import findings
from ranking import BOOST
from scene import WitnessNode, cl, preload, scenario, wall_ms

pytestmark = pytest.mark.production_timing

# The simulator counts slow_commit_ms against this timeout.
SLOW_BUILDS = ["--conductor.rpc-timeout-ms=10000"]
# The progress deadline includes the election timeout. The scenarios with this flag have durations that are chosen to be
# clearly above or below the resulting deadline.
LONGER_DEADLINE = ["--raft.heartbeat-timeout=1s"]


@scenario(block_time_ms=1000, sim=SLOW_BUILDS)
def one_heavy_block(s):
    """One block takes 3.5 s longer on any node. The first leader may be replaced, but not its successor."""
    s.wait_moving(5)
    heavy, since_ms = s.c.head() + 3, wall_ms()
    s.cost("a heavy block", lambda: s.switch_all(slow_every=heavy, slow_commit_ms=3500),
           lambda: cl.wait_for(lambda: s.c.head() >= heavy, 40, "the heavy block", cl.HEIGHT_POLL_S), 12)
    assert 3500 < s.costs[-1]["gap_ms"] <= 7000
    assert len(s.starts(since_ms)) <= 1, f"these were started: {s.starts(since_ms)}"


@pytest.mark.nightly
@scenario(block_time_ms=1000, sim=SLOW_BUILDS)
def repeated_heavy_blocks(s):
    """Every tenth block takes 3 s longer on any node. Only the first may cost a transfer, because all members then
    allow for such blocks."""
    s.wait_moving(5)
    since_ms = wall_ms()
    s.switch_all(slow_every=10, slow_commit_ms=3000)
    s.wait_moving(12, 60)
    assert len(s.starts(since_ms)) <= 1, f"these were started: {s.starts(since_ms)}"
    with s.no_handover():
        s.quiet("every tenth block is heavy", 45, 5000)
    assert s.costs[-1]["gap_ms"] > 3000, "no block was heavy"
    assert all(n.status()["progress_deadline_ms"] > 4000 for n in s.c.nodes)


@scenario()
def repaired_voter_does_not_wait_for_the_backoff(s):
    """No op-node builds, and all have tried. A follower's op-node is restarted, which repairs it. Blocks follow before
    the backoff of 10 s has ended."""
    s.wait_moving(15)
    since_ms = wall_ms()
    s.switch_all(freeze_head=1)

    def have_all_failed():
        results = [m["record"]["failover"]["attempt"] for m in s.c.nodes[0].status()["servers"]]
        return len(s.starts(since_ms)) >= 2 and set(results) == {"stalled"}

    cl.wait_for(have_all_failed, 20, "every attempt to fail", 0.2)
    repaired = s.others(s.c.wait_leader())[0]
    repaired.kill_child("op-node")
    wait_acknowledged(s, 1, 6)
    assert s.c.wait_sequencer() is repaired
    s.switch_all(freeze_head=0)


@scenario(block_time_ms=1000, flags=[*LONGER_DEADLINE, "--healthcheck.unsafe-interval=3"], sim=SLOW_BUILDS,
          node_flags={1: ["--raft.priority=10"]})
def slow_successor_after_a_hang(s):
    """The leader's op-node hangs, and its successor is slow. The third voter takes over."""
    s.wait_moving(5)
    lead, slow, _ = s.c.nodes
    assert s.c.wait_sequencer() is lead
    s.switch(slow, slow_commit_ms=2200)
    s.switch(lead, hang=1)
    cl.wait_for(lambda: s.c.leader() is slow, 15, "the slow node to lead")
    s.switch(lead, hang=0)
    s.leads_for(s.c.wait_sequencer(30, not_this=slow), 3)


@scenario(block_time_ms=500)
def failover_after_a_shared_outage(s):
    """No sequencer can start for 40 s, so every voter fails repeatedly. Soon afterwards the leader loses its peers, and
    it is replaced after the usual failover delay."""
    lead = s.c.wait_sequencer()
    s.switch_all(refuse_start=1)
    lead.node_call("admin_stopSequencer")
    time.sleep(40)
    s.switch_all(refuse_start=0)
    wait_acknowledged(s, 8, 20)
    s.wait_ready(*s.c.nodes, timeout=5)
    lead = s.c.wait_sequencer()
    s.cost("the leader loses its peers", lambda: s.switch(lead, peers_connected=0),
           lambda: s.c.wait_sequencer(20, not_this=lead), 6)


@scenario(form=False, block_time_ms=1000, kinds={2: WitnessNode})
def failed_leader_reaches_only_a_witness(s):
    """The link between the two sequencers is down, and then the leader's execution client hangs. The other sequencer
    takes over through the third voter."""
    with contextlib.closing(links.ProxyLinks(s.c, cl.free_ports(3))) as net:
        s.begin()
        first, second, third = s.c.nodes
        if not isinstance(third, WitnessNode):
            first.ctl("--yes", "drain", third.name)
        net.set(first.name, second.name, blocked=True)
        net.set(second.name, first.name, blocked=True)
        s.wait_moving(5)
        lead, since_ms = s.c.wait_sequencer(), wall_ms()
        successor = s.cost("the leader's execution client hangs", lambda: s.switch(lead, el_hang=1),
                           lambda: s.c.wait_sequencer(30, not_this=lead), 13)
        s.leads_for(successor, 5)
        assert third.name not in s.starts(since_ms)
        s.switch(lead, el_hang=0)
        net.heal()
        s.wait_caught_up(lead)
        s.c.stop()


@scenario(form=False, block_time_ms=1000)
def failed_leader_reaches_only_a_drained_voter(s):
    """The same with three sequencers, of which one is drained."""
    failed_leader_reaches_only_a_witness(s)


# Each simulator derives L1 from its own clock, so L1 must not advance here.
@scenario(block_time_ms=1000, form=False,
          sim=["--l1-block-time-ms=2000000000", "--sim=safe_after_blocks=2000"])
def leader_clock_jumps_ahead(s):
    """The clock of the leader's machine jumps five minutes ahead. Its blocks from the future are rejected, another node
    takes over, and doctor reports the skew."""
    lead = s.c.nodes[0]
    clock = lead.preloaded = preload.Clock(s.c.bin_dir, lead.dir / "clock")
    clock.env["OC_CLOCK_OP_NODE"] = "1"
    s.begin()
    assert s.c.wait_sequencer() is lead
    clock.set(300)
    successor = s.c.wait_sequencer(15, not_this=lead)
    ahead_ms = max(e["slot"] for e in s.c.journal_events("acknowledged")) - wall_ms()
    assert ahead_ms < 7000, f"a committed block is {ahead_ms} ms in the future"
    assert "clock_skew" in findings(successor)
    s.c.wait_blocks(3, 15)
    clock.set(0)
    s.leads_for(successor, 3)


@pytest.mark.nightly
@scenario(block_time_ms=1000, flags=BOOST)
def builders_fail_only_while_leading(s):
    """Each builder fails only while its node leads, so the followers always look healthier. After one round, a leader
    stays for five minutes."""
    s.wait_moving(5)
    since_ms = wall_ms()
    s.switch_all(leader_boost_status=503)
    s.quiet("every leader's builder fails", 60, 3000)
    starts = len(s.starts(since_ms)) - len(s.starts(since_ms + 60_000))
    assert 1 <= starts <= 4, f"these were started: {s.starts(since_ms)}"


@scenario()
def pause_then_transfer(s):
    """An operator pauses the leader and then transfers leadership. Only the new leader sequences."""
    lead = s.c.wait_sequencer()
    target = s.others(lead)[0]
    lead.call("conductor_pause")
    assert s.transfer(lead, target) is None
    cl.wait_for(lambda: s.sequencing_nodes() == [target], 10, f"only {target.name} to sequence")
    wait_acknowledged(s)
    assert lead.call("conductor_paused")
