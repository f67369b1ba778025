"""The events that a node records: they tell what was killed, why, and what followed, also after the whole node has
crashed."""
import json
import os
import pathlib
import signal
import sys
import time

import pytest

from support import cl, freeze, wait_logged

pytestmark = pytest.mark.sanitizers


def events(node, *params):
    return node.call("conductor_events", *params)["events"]


def wait_event(node, what, timeout=15, **fields):
    """The newest event whose fields have these values. A function as value must return True for the field."""

    def matches(event):
        return all(want(event[key]) if callable(want) else event[key] == want for key, want in fields.items())

    def look():
        try:
            found = [e for e in events(node, None, 1000) if matches(e)]
        except (OSError, cl.RpcError):
            return None
        return found and found[-1]

    return cl.wait_for(look, timeout, what)


def check_order(found):
    numbers = [e["sequence"] for e in found]
    assert numbers == list(range(numbers[0], numbers[0] + len(numbers))), f"gaps or disorder: {numbers}"


def the_story_of_kills(c, node):
    old = {name: node.kill_child(name, number) for name, number in
           (("op-node", signal.SIGKILL), ("healthd", signal.SIGABRT))}
    dead = wait_event(node, "op-node's death", kind="process_down", subject="op-node")
    assert dead["code"] == -signal.SIGKILL and dead["count"] == old["op-node"], dead
    assert "Inserted new L2 unsafe block" in dead["detail"], f"op-node's last words are missing: {dead}"
    assert dead["duration_us"] > 0 and str(old["op-node"]) in dead["what"], dead
    down = wait_event(node, "healthd's death", kind="process_down", subject="healthd")
    assert down["code"] == -signal.SIGABRT, down
    assert "crashed: signal 6, build " in down["detail"], f"no crash report: {down}"
    up = wait_event(node, "healthd's return", kind="process_up", subject="healthd",
                    sequence=lambda s: s > down["sequence"])
    # Perhaps before healthd died.
    start = wait_event(node, "a new start", kind="sequencer_start", code=0, sequence=lambda s: s > dead["sequence"])
    assert start["head"]["number"] > 0 and start["duration_us"] > 0 and start["term"] > 0, start
    decision = wait_event(node, "its decision", kind="decision", subject="start",
                          sequence=lambda s: dead["sequence"] < s < start["sequence"])
    assert decision["why"] and "leader" in decision["detail"] and "sequencer=" in decision["detail"], decision
    # rpcd's own death is told by the next rpcd.
    old_rpcd = node.kill_child("rpcd")
    down = wait_event(node, "rpcd's death", kind="process_down", subject="rpcd")
    assert down["code"] == -signal.SIGKILL and down["count"] == old_rpcd, down
    assert up["run"] == down["run"] == 1


def the_story_of_operators(c, node):
    node.call("conductor_pause")
    node.call("conductor_resume")
    try:
        node.call("conductor_restartWorker", "nonsense")
        raise AssertionError("a worker that does not exist was restarted")
    except cl.RpcError:
        pass
    try:
        node.call("conductor_adoptHead", 1, "0x" + 64 * "7")
        raise AssertionError("a head that nobody has was adopted")
    except cl.RpcError:
        pass
    refusal = wait_event(node, "the refused head", kind="operator", subject="conductor_adoptHead")
    assert refusal["code"] != 0 and "0x777" in refusal["detail"] and refusal["why"], refusal
    node.call("conductor_removeServer", "spare", 0)
    asked = wait_event(node, "the request to remove", kind="operator", subject="conductor_removeServer")
    assert asked["code"] == 0 and asked["why"] == '["spare", 0]', asked
    wait_event(node, "the members", kind="membership", detail=f"{node.name} voter")
    wait_event(node, "the pause", kind="operator", subject="pause")
    wait_event(node, "what it did", kind="ready", why="paused")
    refusal = wait_event(node, "the refusal", kind="operator", subject="", code=lambda code: code != 0)
    assert "no such worker" in refusal["why"], refusal


def the_supervisor_has_no_part_in_the_file(node):
    """It must not wait for that disk: no descriptor, no mapping."""
    if os.geteuid() != 0:
        print("skipped: only root can see which files the supervisor has open")
        return
    proc = pathlib.Path(f"/proc/{node.process.pid}")
    assert "op-conductor-events" in (proc / "maps").read_text(), "the ring is not mapped"
    assert f"{node.name}.events" not in (proc / "maps").read_text()
    for fd in (proc / "fd").iterdir():
        assert not os.readlink(fd).endswith(f"{node.name}.events"), f"{fd} is the file"


def nobody_waits_for_the_copy(node):
    """While consensus stands still (as on a disk that hangs), events are recorded and read; it catches up."""
    pid = node.child_pid("consensus")
    file = node.raft_dir / f"{node.name}.events"
    try:
        freeze(pid)
        node.call("conductor_overrideLeader", True)
        told = wait_event(node, "the override", kind="operator", subject="override leader", why="on")
        assert b"override leader" not in file.read_bytes(), "who wrote the file?"
    finally:
        cl.send_signal(pid, signal.SIGCONT)
    cl.wait_for(lambda: b"override leader" in file.read_bytes(), 10, "the copy")
    node.call("conductor_overrideLeader", False)
    assert told["run"] == 1


def readers_agree(c, node):
    story = events(node, None, 1000)
    check_order(story)
    last = story[-3]["sequence"]
    assert [e["sequence"] for e in events(node, last)][:2] == [last + 1, last + 2]
    assert len(events(node, None, 5)) == 5 and events(node, 0, 1)[0]["sequence"] == story[0]["sequence"]
    for wrong in ([0, 0], [0, 1001], ["x"], [0, 1, 2]):
        try:
            events(node, *wrong)
            raise AssertionError(f"{wrong} was accepted")
        except cl.RpcError as e:
            assert e.code == -32602, e
    lines = node.ctl("events", "--limit", "1000").splitlines()
    shown = [e for e in story if "permit" not in (e["kind"], e["subject"])]
    assert len([line for line in lines if not line.startswith("    ")]) >= len(shown), "conductorctl lost events"
    assert any("op-node (process" in line and "signal 9" in line for line in lines), lines
    assert any(line.startswith("    | ") for line in lines), "no last words"
    told = [json.loads(line) for line in node.ctl("events", "--json", "--limit", "4").splitlines()]
    assert len(told) == 4 and told[-1]["what"]


def copied(node, sequence):
    """Whether the file has that record: it begins with its number."""
    with open(node.raft_dir / f"{node.name}.events", "rb") as file:
        file.seek(((sequence - 1) % 1024 + 1) * 1024)
        return int.from_bytes(file.read(8), sys.byteorder) == sequence


def a_crash_of_the_whole_node(c, node):
    node.call("conductor_pause")
    newest = wait_event(node, "the pause", kind="operator", subject="pause")
    cl.wait_for(lambda: copied(node, newest["sequence"]), 10, "the copy of the newest event")
    node.kill_tree()
    node.start()
    started = wait_event(node, "the new start", kind="started", run=2)
    assert "did not shut down cleanly" in started["why"], started
    kept = wait_event(node, "what was before the crash", kind="operator", subject="pause", run=1)
    # Nobody had time to say goodbye.
    assert kept["sequence"] == newest["sequence"] and kept["time_ms"] == newest["time_ms"], (kept, newest)
    check_order(events(node, 0, 1000))


def no_place_for_the_file(c, node):
    assert node.stop() == 0
    path = node.raft_dir / f"{node.name}.events"
    assert path.stat().st_size == 1024 * 1025
    before = node.log_text()
    path.unlink()
    path.mkdir()
    node.start()
    wait_event(node, "events without a file", kind="process_up", subject="consensus", run=1)
    c.wait_sequencer(20)
    c.wait_blocks(2, 20)
    text = node.log_text()[len(before):]
    assert text.count("Events are kept in memory only") == 1, "not said once"


@pytest.mark.smoke
def test_story(clusters):
    with clusters.running(nodes=1, block_time_ms=500) as c:
        node = c.nodes[0]
        the_story_of_kills(c, node)
        the_story_of_operators(c, node)
        the_supervisor_has_no_part_in_the_file(node)
        nobody_waits_for_the_copy(node)
        readers_agree(c, node)
        a_crash_of_the_whole_node(c, node)
        no_place_for_the_file(c, node)


def stand_still(node, seconds):
    """The whole machine, as far as the others can see."""
    node.note_pids()
    pids = [node.process.pid, *cl.descendants(node.process.pid)]
    for number in (signal.SIGSTOP, signal.SIGCONT):
        for pid in pids:
            cl.send_signal(pid, number)
        if number == signal.SIGSTOP:
            time.sleep(seconds)


def a_silent_machine(c, lead, follower):
    """Those who hear nothing of it say so; it does not say that of them, nor that its clock is wrong."""
    before = len(follower.log_text())
    stand_still(follower, 3.5)
    lost = wait_event(lead, "the silence", kind="contact", subject=follower.name, code=0)
    back = wait_event(lead, "its end", kind="contact", subject=follower.name, code=1)
    assert lost["sequence"] < back["sequence"] and 2_500_000 < back["duration_us"] < 20_000_000, (lost, back)
    for message in ("Another conductor is unreachable", "Another conductor is reachable again"):
        wait_logged(lead, f'msg="{message}" peer={follower.name}')
    cl.wait_for(lambda: follower.try_status() and c.leader(), 10, "all to be well again")
    wait_logged(follower, "blocked or suspended", before)
    time.sleep(2)  # for lines that must not come
    told = follower.log_text()[before:]
    assert "conductor is unreachable" not in told and "clock disagrees" not in told, told


def an_operators_transfer(c, lead, target, other):
    """The log names the cause, and nobody ever tells of two leaders in one term."""
    lead.call("conductor_transferLeaderToServer", target.name, target.consensus_addr)
    c.wait_sequencer(20, not_this=lead)
    wait_logged(lead, f'msg="Operator request" request="transfer leadership" params={target.name}')
    wait_event(other, "the new leader", kind="leadership", subject=target.name)
    leaders = {}
    for node in c.nodes:
        for e in events(node, None, 1000):
            if e["kind"] == "leadership" and e["subject"]:
                leaders.setdefault(e["term"], set()).add(e["subject"])
    assert all(len(names) == 1 for names in leaders.values()), leaders


@pytest.mark.production_timing
def test_others(clusters):
    with clusters.running(nodes=3, block_time_ms=500) as c:
        lead = c.wait_sequencer(20)
        first, second = (n for n in c.nodes if n is not lead)
        a_silent_machine(c, lead, first)
        an_operators_transfer(c, lead, first, second)
