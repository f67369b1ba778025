"""Elections and transfers on slow disks and long links, and leaders that no longer reach the others."""
import contextlib
import signal
import sys
import time

import pytest

from scene import ROOT, cl, scenario

sys.path.insert(0, str(ROOT / "tests/chaos"))
import links  # noqa: E402
import slow_disk  # noqa: E402

pytestmark = pytest.mark.production_timing


def begin_with_disks(s):
    disks = {n: slow_disk.SlowDisk(n) for n in s.c.nodes}
    s.begin()
    return disks


def slow_down(s, disks, nodes, write_ms):
    """Returns when each of these nodes has measured it."""
    for n in nodes:
        disks[n].set(write_ms)
    for n in nodes:
        cl.wait_for(lambda n=n: n.try_status()["disk_ms"] >= write_ms, 20, f"{n.name} to notice its slow disk")
    s.wait_moving(3)


def term(node):
    return node.call("conductor_status")["term"]


def kill_leader_on_slow_disks(s, slow_count, write_ms, within_s):
    disks = begin_with_disks(s)
    lead = s.c.wait_sequencer()
    slow_down(s, disks, [*s.others(lead), lead][:slow_count], write_ms)
    s.cost("the leader dies", lead.kill_tree, lambda: s.c.wait_sequencer(30, not_this=lead), within_s)
    for disk in disks.values():
        disk.set(0)


@scenario(form=False, block_time_ms=1000)
def election_on_slow_disks(s):
    """Each write takes 400 ms on every node, and the leader dies. Another one is elected."""
    kill_leader_on_slow_disks(s, 3, 400, 6)


@scenario(form=False, block_time_ms=1000)
def election_needs_a_slow_voter(s):
    """One follower takes 700 ms for a write, and the leader dies. The election waits for that follower's vote."""
    kill_leader_on_slow_disks(s, 1, 700, 8)


@scenario(form=False, block_time_ms=1000, nodes=5)
def election_of_five_on_slow_disks(s):
    """Five voters take 300 ms for a write, and the leader dies. The other four do not split their votes for ever."""
    kill_leader_on_slow_disks(s, 5, 300, 6)


@scenario(form=False, block_time_ms=1000)
def transfer_on_slow_disks(s):
    """Each write takes 300 ms. The leader goes on leading and says so, and doctor warns. An operator's transfer takes
    one election. When the disks recover, the nodes notice."""
    disks = begin_with_disks(s)
    lead = s.c.wait_sequencer()
    heir, before = s.others(lead)[0], term(lead)
    slow_down(s, disks, s.c.nodes, 300)
    s.leads_for(lead, 3)
    assert f"{lead.name} takes" in lead.ctl("doctor", code=5)
    refusal = s.cost("an operator's transfer", lambda: None, lambda: s.transfer(lead, heir), 5)
    assert refusal is None, refusal
    assert s.c.wait_sequencer() is heir and term(heir) == before + 1, s.leaders_text()
    for disk in disks.values():
        disk.set(0)
    cl.wait_for(lambda: all(n.try_status()["disk_ms"] < 150 for n in s.c.nodes), 10, "the disks to count as fast")


@scenario(form=False, block_time_ms=1000)
def blocks_keep_up_on_slow_disks(s):
    """Each write takes 600 ms. A second write in front of a block's would make its commit too late, so the disks leave
    out their housekeeping. The leader stays."""
    disks = begin_with_disks(s)
    lead = s.c.wait_sequencer()
    slow_down(s, disks, s.c.nodes, 600)
    before, head = term(lead), s.chain_head()
    s.leads_for(lead, 12)
    blocks = s.chain_head() - head
    print(f"  {blocks} blocks in 12 s", flush=True)
    assert blocks >= 10 and term(lead) == before
    for disk in disks.values():
        disk.set(0)


@scenario(form=False, payload_bytes=20_000)
def leader_loses_large_packets(s):
    """The leader's heartbeats pass, its blocks do not. No transfer can succeed, so it steps down."""
    with contextlib.closing(links.ProxyLinks(s.c, cl.free_ports(3))) as net:
        s.begin()
        s.wait_moving(25)  # the leader has measured the block time by then
        lead = s.c.wait_sequencer()
        s.cost("the leader's link loses large packets", lambda: net.set_outgoing(lead.name, loses_large=True),
               lambda: s.c.wait_sequencer(10, not_this=lead), 3)
        s.leads_for(s.c.leader(), 3)
        net.heal()
        s.wait_caught_up(lead)
        s.c.stop()


@scenario(form=False)
def leader_answer_after_a_freeze(s):
    """The leader's machine stands still, and its links return later than it does. Another node leads by then, so the
    old one never says that it leads."""
    with contextlib.closing(links.ProxyLinks(s.c, cl.free_ports(3))) as net:
        s.begin()
        for _ in range(3):  # it depends on where in its beat the leader stops
            old = s.c.wait_sequencer()
            old.kill_tree(signal.SIGSTOP)
            net.set_around(old.name, blocked=True)
            cl.wait_for(lambda: any(cl.answers(n, "conductor_leader") for n in s.others(old)), 10, "a new leader")
            old.kill_tree(signal.SIGCONT)
            end = time.monotonic() + 1
            while time.monotonic() < end:
                assert old.call("conductor_leader") is False
                assert old.call("conductor_status")["leader_ready"] is False
            net.heal()
            s.wait_caught_up(old)
            s.wait_ready(*s.c.nodes)
        s.c.stop()


@scenario(form=False, flags=["--raft.heartbeat-timeout=1s", "--rpc.commit-timeout=30s"],
          sim=["--conductor.rpc-timeout-ms=30000"])
def commit_outlives_an_election(s):
    """The followers store a block, but their replies do not reach the leader, and they elect another one. When the link
    returns, the former leader acknowledges the block, so its op-node gossips it and the chain has no hole.

    The election timeout spans several blocks, so that a commit begins before the leader steps down. The commit's
    timeouts are long, so that the result does not depend on how fast the election is."""
    with contextlib.closing(links.ProxyLinks(s.c, cl.free_ports(3))) as net:
        s.begin()
        old = s.c.wait_sequencer()
        first = s.chain_head()
        net.set_incoming(old.name, blocked=True)
        cl.wait_for(lambda: any(cl.answers(n, "conductor_leader") for n in s.others(old)), 20, "a new leader")
        acknowledged_before = s.count(old, "acknowledged")
        net.heal()
        cl.wait_for(lambda: not old.sequencing(), 20, "the former leader's sequencer to stop")
        s.wait_moving(3)
        numbers = {e["number"] for n in s.c.nodes for e in s.events(n, "acknowledged")}
        assert set(range(first, max(numbers))) - numbers == set()
        assert s.count(old, "acknowledged") == acknowledged_before + 1
        s.c.stop()


@scenario(form=False)
def reset_connections_on_a_long_link(s):
    """A firewall resets the connections to the leader, at a round trip of 30 ms. Nobody stands for election."""
    with contextlib.closing(links.ProxyLinks(s.c, cl.free_ports(3))) as net:
        s.begin()
        lead = s.c.wait_sequencer()
        before = term(lead)
        for n in s.c.nodes:
            net.set_outgoing(n.name, delay_ms=15)
        for _ in range(3):
            net.reset(lead.name)
            s.leads_for(lead, 1)
        assert term(lead) == before
        s.c.stop()


def ramp_up(set_delay, delay_ms, step_ms=50):
    """A sudden delay would look like silence and cause an election."""
    for ms in range(0, delay_ms + 1, step_ms):
        set_delay(ms)
        time.sleep(0.1)


@scenario(form=False, block_time_ms=2000)
def delayed_replies_do_not_extend_the_lease(s):
    """Replies reach the leader 1.5 s late, and then its own packets stop getting out. Once another node answers
    conductor_leader with true, the old leader does not, although it still receives replies."""
    with contextlib.closing(links.ProxyLinks(s.c, cl.free_ports(3))) as net:
        s.begin()
        old = s.c.wait_sequencer()
        ramp_up(lambda ms: net.set_incoming(old.name, delay_ms=ms), 1500)
        net.set_outgoing(old.name, blocked=True)
        cl.wait_for(lambda: any(cl.answers(n, "conductor_leader") for n in s.others(old)), 10, "a new leader")

        def has_stepped_down():
            assert old.call("conductor_leader") is False, "two nodes claim leadership"
            return old.call("conductor_status")["role"] != "leader"

        cl.wait_for(has_stepped_down, 10, "the old leader to step down")
        net.heal()
        s.wait_caught_up(old)
        s.c.stop()


@scenario(form=False, block_time_ms=2000)
def lease_holds_on_a_long_link(s):
    """The round trip grows to 500 ms, which is longer than the usual lease. The leader keeps its lease."""
    with contextlib.closing(links.ProxyLinks(s.c, cl.free_ports(3))) as net:
        s.begin()
        with s.no_handover() as lead:
            # Each step delays both directions. Larger ones can stretch the gap between replies to an election timeout.
            ramp_up(lambda ms: net.set_around(lead.name, delay_ms=ms), 250, step_ms=10)
            s.wait_moving(2)
            s.leads_for(lead, 4)
        net.heal()
        s.c.stop()
