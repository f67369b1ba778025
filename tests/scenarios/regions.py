"""Members in different regions, on the packet network (tests/chaos/wan.py).

A busy machine can slow down any commit. These scenarios therefore count bytes, or wait for commits that the links would
not allow without the feature under test. tests/bench/distances measures the speed.
"""
import shutil

import pytest

import replicas
import wan
from scene import cl, scenario, wall_ms

needs_bbr = pytest.mark.skipif(not wan.kernel_has_bbr(), reason="the kernel has not loaded BBR")

ROUND_TRIP_MS = 100
# A slow start from 10 packets needs four round trips for a block of this size.
SLOW_START = {"links": {"rtt_ms": ROUND_TRIP_MS}, "block_time_ms": 1000, "payload_bytes": 150_000}
# Linux shrinks the window after 200 ms plus a round trip, and halves it for each such period.
IDLE_MS = 700
REPLICA = replicas.with_replica(links={"rtt_ms": 20}, block_time_ms=500, payload_bytes=1000)


def algorithms(s, source, target):
    return sorted(connection.congestion_control for connection in s.network.connections(source, target))


def count_fast_commits(lead):
    """Counts the commits that followed idle time, and took less than two round trips."""
    count, sealed_ms, acknowledged_ms = 0, None, None
    for event in lead.journal_events("sealed", "acknowledged"):
        if event["event"] == "sealed":
            sealed_ms = event["t"]
            continue
        if acknowledged_ms and sealed_ms - acknowledged_ms >= IDLE_MS and event["t"] - sealed_ms < 2 * ROUND_TRIP_MS:
            count += 1
        acknowledged_ms = event["t"]
    return count


def wait_fast_commits(lead):
    cl.wait_for(lambda: count_fast_commits(lead) >= 3, 60, "three commits of less than two round trips", 0.25)


@needs_bbr
@scenario(**SLOW_START)
def a_commit_after_idle_time_needs_no_slow_start(s):
    """Relaxed timing has the longest election timeout that the manual recommends, so heartbeats are rarest here."""
    wait_fast_commits(s.c.wait_sequencer())


@scenario(**SLOW_START, has_bbr=False)
def a_host_without_bbr_needs_no_slow_start(s):
    """The kernel refuses BBR. The connections stay on CUBIC, and still keep their windows."""
    with s.no_handover() as lead:
        wait_fast_commits(lead)
    for follower in s.others(lead):
        assert set(algorithms(s, lead, follower)) == {"cubic"}


@needs_bbr
@scenario(links={}, form=False, block_time_ms=500)
def only_distant_members_get_bbr(s):
    """Only the log connection changes, also after the member has reconnected."""
    lead, near, far = s.c.nodes
    for node in lead, near:
        s.network.set_link(node, far, rtt_ms=80)
    s.begin()

    def has_chosen():
        return algorithms(s, lead, far).count("bbr") == 1 and set(algorithms(s, lead, near)) == {"cubic"}

    cl.wait_for(has_chosen, 30, f"BBR on one connection to {far.name}, and on none to {near.name}", 0.25)
    far.stop()
    cl.wait_for(lambda: not algorithms(s, lead, far), 30, "the connections to close", 0.25)
    s.start(far)
    cl.wait_for(has_chosen, 30, "the same choice for the new connections", 0.25)
    s.wait_ready(far)


@needs_bbr
@scenario(links={"rtt_ms": 80, "jitter_ms": 2, "loss": 0.005}, block_time_ms=1000, payload_bytes=1000)
def a_lossy_link_does_not_starve_the_chain(s):
    """With this loss, CUBIC's window carries about 400 KB a second, so most commits of 600 KB would time out."""
    lead = s.c.wait_sequencer()
    s.switch_all(payload_bytes=600_000)
    since_ms = wall_ms()

    def has_kept_pace():
        failures = [event["t"] for event in s.c.journal_events("commit_failed", since_ms)]
        return s.count(lead, "acknowledged", max([since_ms, *failures])) >= 15

    cl.wait_for(has_kept_pace, 90, "15 blocks in a row without a failed commit", 0.5)
    assert all(s.network.counts(lead, follower).lost for follower in s.others(lead))


@scenario(links={"rtt_ms": 20}, payload_bytes=100_000,
          sim=["--sim=last_batched=1", "--conductor.rpc-timeout-ms=3000"],
          flags=["--rpc.commit-timeout=3s", "--raft.snapshot-threshold=8", "--raft.trailing-logs=4"])
def a_fetch_of_old_payloads_does_not_hold_up_commits(s):
    """A follower with a new disk fetches from the leader, while every commit needs that follower.

    The link carries one old payload in 0.4 s. A commit that had to wait for 1 MiB of them would time out.
    """
    s.c.wait_blocks(50, 60)
    s.switch_all(payload_bytes=1000)
    s.c.wait_blocks(15, 60)  # The log no longer has a large block, so only a fetch can fill the link.
    lead = s.c.wait_sequencer()
    new, other = s.others(lead)
    s.network.set_link(lead, new, rtt_ms=20, mbit=2)
    s.network.set_link(other, new, rtt_ms=20, mbit=1)
    new.stop()
    shutil.rmtree(new.raft_dir)
    s.start(new)
    s.wait_ready(new, timeout=60)
    s.wait_seen(new, "ready")
    since_ms, enough_bytes = wall_ms(), s.network.counts(lead, new).bytes + 1_500_000
    with s.no_handover():
        other.stop()
        cl.wait_for(lambda: s.network.counts(lead, new).bytes > enough_bytes, 90, f"{new.name} to fetch payloads", 0.25)
        s.wait_moving(2)
    assert not s.c.journal_events("commit_failed", since_ms)


@scenario(**REPLICA)
def a_replica_takes_no_bandwidth_from_a_commit(s):
    """While a block crawls to the voters, the leader sends none of it to the replica, whose link has no limit."""
    block_bytes = 600_000
    lead, replica = replicas.begin(s)
    voters = s.others(lead, replica)
    before = {node: s.network.counts(lead, node).bytes for node in s.others(lead)}

    def received(node):
        return s.network.counts(lead, node).bytes - before[node]

    for voter in voters:
        s.network.set_link(lead, voter, rtt_ms=20, mbit=1)
    s.switch(lead, payload_bytes=block_bytes)
    cl.wait_for(lambda: max(map(received, voters)) > block_bytes / 4, 30, "the voters to receive a part of the block")
    assert received(replica) < block_bytes / 4
    s.network.set_all_links(rtt_ms=20)
    s.switch(lead, payload_bytes=1000)
    cl.wait_for(lambda: received(replica) > block_bytes, 30, "the replica to receive the committed block")
    s.wait_caught_up(replica)


@scenario(**REPLICA)
def a_replica_gets_the_last_entry(s):
    """The chain stops, so no later entry can carry the last one along."""
    lead, replica = replicas.begin(s)
    for node in [*s.others(lead, replica), lead]:
        node.call("conductor_pause")
        s.wait_seen(node, "paused")
    last_hash = lead.node_call("admin_stopSequencer")
    cl.wait_for(lambda: replica.status()["unsafe_head"]["hash"] == last_hash, 20, "the replica to have the last block")
