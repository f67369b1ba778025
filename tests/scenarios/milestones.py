"""What the history says besides blocks: orders, members, forks, versions and op-batcher (docs/history.md)."""
import os
import signal
import time
from unittest import mock

import pytest

from managed_batcher import FAST_L1, wait_working
from scene import cl, scenario


def records(node, kind, subject=None):
    events = node.call("conductor_history", 0, 1000)["events"]
    return [e for e in events if e["kind"] == kind and subject in (None, e["subject"])]


def milestones(node, subject):
    """Returns the text and the name that the caller has claimed."""
    return [(e["why"], (e["by"] or "").split(" ")[0]) for e in records(node, "milestone", subject)]


def wait_milestone(node, subject, text, by=""):
    cl.wait_for(lambda: (text, by) in milestones(node, subject), 20, f"the milestone '{text}' on {node.name}")


def type_as(user, node, *words, **options):
    with mock.patch.dict(os.environ, SUDO_USER=user):
        return node.ctl(*words, **options)


@scenario()
def orders_name_their_callers(s):
    """Also through another member. An order that is refused or changes nothing is not in the history."""
    old = s.c.wait_sequencer()
    heir, third = s.others(old)
    s.wait_seen(heir, "ready")
    type_as("alice", third, "transfer", heir.name, "--reason", "kernel\nupdate")
    assert milestones(old, "transfer") == [("kernel update", "alice")]
    assert s.c.wait_sequencer() is heir

    type_as("bob", old, "drain", third.name)
    type_as("bob", old, "transfer", third.name, third.consensus_addr, "--force", code=1)
    type_as("bob", old, "drain", heir.name, "--force")
    assert s.c.wait_sequencer(not_this=heir) is old
    assert milestones(heir, "transfer") == [("", "bob")]
    type_as("bob", old, "undrain", heir.name)
    wait_milestone(third, "order", f"{heir.name} was undrained", "bob")

    type_as("carol", old, "demote", third.name, "--yes")
    wait_milestone(old, "members", f"{third.name} lost its vote", "carol")
    type_as("dave", third, "add-voter", third.name, third.consensus_addr)
    wait_milestone(old, "members", f"{third.name} became a voter", "dave")

    before = len(records(heir, "milestone"))
    for _ in range(3):
        heir.call("conductor_resume")
        heir.call("conductor_overrideLeader", False)
    assert len(records(heir, "milestone")) == before and not records(heir, "operator")
    for _ in range(12):
        type_as("script", heir, "note-deploy", "again")
    type_as("erin", heir, "note-deploy", "again")
    assert milestones(heir, "deploy") == [("again", "script")] * 8 + [("again", "erin")]
    type_as("erin", heir, "pause", "--yes")
    type_as("frank", heir, "unpause")
    assert milestones(heir, "order")[-2:] == [(f"{heir.name} was paused", "erin"),
                                              (f"{heir.name} was unpaused", "frank")]


@scenario()
def forks_and_versions_are_recorded_once(s):
    """A restart alone records nothing, and does not give a script a new allowance."""
    fork_s = int(time.time()) + 4
    node = s.others(s.c.wait_sequencer())[0]
    s.switch(node, future_time=fork_s)
    node.ctl("restart", "healthd", "--yes")  # so that it reads the rollup config now
    wait_milestone(node, "fork", "the hard fork future activated")
    for _ in range(8):
        node.ctl("note-deploy", "again")
    cl.wait_for(lambda: len(milestones(node, "first_version")) == 3, 20, "the first versions")
    before = records(node, "milestone")
    node.stop()
    s.start(node)
    s.wait_ready(node)
    node.ctl("note-deploy", "again")
    assert records(node, "milestone") == before and not milestones(node, "version")
    fork, = records(node, "milestone", "fork")
    assert fork["count"] == fork_s and abs(fork["time_ms"] - 1000 * fork_s) < 500
    s.switch(node, release=2)
    wait_milestone(node, "version", f"{node.name} now runs the execution client op-node-sim.2")


def wait_stall(s, subject, timeout):
    """Returns the newest such record of each member."""
    found = cl.wait_for(lambda: all(each := [records(n, "safe_head_stall", subject) for n in s.c.nodes]) and each,
                        timeout, f"the record '{subject}' of the safe head on every member", 0.5)
    return [each[-1] for each in found]


@scenario(flags=["--healthcheck.safe-interval=6"], batchers={"candidates": ()}, sim=FAST_L1)
def a_safe_head_stall_outlasts_restarts(s):
    """An unmanaged op-batcher lands nothing, while leadership moves and all members restart."""
    b = s.c.batchers
    b.start_unmanaged()
    b.wait_safe(s.c.wait_sequencer())
    began_ms = 1000 * time.time()
    b.switch("unmanaged", not_landing=1)
    ongoing = wait_stall(s, "ongoing", 30)
    s.restart_in_turn()
    b.switch("unmanaged")
    for first, end in zip(ongoing, wait_stall(s, "ended", 30)):
        assert first["head"] == end["head"] == ongoing[0]["head"] and end["detail"] == "no_batches"
        assert abs(end["time_ms"] - end["duration_us"] / 1000 - began_ms) < 4000
    assert all(len(records(n, "safe_head_stall")) == 2 for n in s.c.nodes)


@pytest.mark.nightly
@scenario(batchers={}, sim=FAST_L1)
def a_managed_op_batcher_moves_and_fails(s):
    """A planned move is only a milestone. A failure everywhere is a stall within two minutes."""
    holder, lead = wait_working(s), s.c.wait_sequencer()
    type_as("alice", lead, "batcher", "move")
    heir = wait_working(s, not_this=holder)
    assert milestones(lead, "batcher")[-1] == (
        f"op-batcher moved from {holder.name} to {heir.name}: an operator has moved or restarted it", "alice")
    assert not records(lead, "safe_head_stall")
    for node in s.c.nodes:
        s.c.batchers.switch(node, fail_start=1)
    os.kill(s.c.batchers.running()[heir.name], signal.SIGKILL)
    assert {e["detail"] for e in wait_stall(s, "ongoing", 100)} == {"batcher_not_running"}
    for node in s.c.nodes:
        s.c.batchers.switch(node)
    wait_stall(s, "ended", 60)
