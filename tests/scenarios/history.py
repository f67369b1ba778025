"""`conductorctl history` against what the simulated op-nodes have written to their journals (docs/history.md)."""
import itertools
import json
import os
import random
import shutil
import signal
import time

import pytest

from blocks import replaced, wait_acknowledged
from scene import cl, scenario, variants, wall_ms

BLOCK_MS = 500
# The successor of a failed leader cannot tell whether the last block was acknowledged, so it may count from
# the one before.
TOLERANCE_MS = BLOCK_MS + 200
UNBATCHED = ["--l1-block-time-ms=1000", "--sim=safe_after_blocks=2000"]


def history(node, *words):
    return json.loads(node.ctl("history", "--json", *words))


def lines_of(answer, *kinds):
    return [line for line in answer["lines"] if line["kind"] in kinds]


def transfer(s, lead):
    lead.ctl("transfer")


def crash_op_node(s, lead):
    lead.kill_child("op-node")
    wait_acknowledged(s)


def crash_leader(s, lead):
    lead.kill_tree()
    s.c.wait_sequencer(30, not_this=lead)
    s.start(lead)


def freeze(*nodes, seconds):
    for node in nodes:
        node.kill_tree(signal.SIGSTOP)
    time.sleep(seconds)
    for node in nodes:
        node.kill_tree(signal.SIGCONT)


def freeze_leader(s, lead):
    freeze(lead, seconds=3)


def lose_quorum(s, lead):
    freeze(lead, s.others(lead)[0], seconds=6)


def stop_building(s, lead):
    s.switch_all(freeze_head=1)
    time.sleep(2)
    s.switch_all(freeze_head=0)


def halt_without_a_follower(s, lead):
    """The follower records the halt and its end much later, when it catches up."""
    follower = s.others(lead)[0]
    follower.stop()
    lead.ctl("halt", "--yes", "--reason", "a drill")
    time.sleep(2)
    lead.ctl("resume")
    s.start(follower)


def restart_all_paused(s, lead):
    """Neither the outage nor the pause after it is a stall for the conductors, but users wait for both."""
    for node in s.c.nodes:
        node.kill_tree()
    time.sleep(2)
    for node in s.c.nodes:
        node.start(False, [*s.flags, "--paused"])
    s.c.wait_leader(30)
    cl.wait_for(lambda: any(line["end_ms"] is None for line in history(lead)["lines"]), 20, "the outage in the history")
    lead.ctl("resume", "--all")


def reorg_l1(s, lead):
    """rewinds() sees only the last 100 events, so their number need not grow."""
    before = {e["sequence"] for e in lead.rewinds()}
    s.c.reorg_l1(2)
    cl.wait_for(lambda: {e["sequence"] for e in lead.rewinds()} - before, 30, "the rewind")


FAULTS = [transfer, crash_op_node, crash_leader, freeze_leader, lose_quorum, stop_building, halt_without_a_follower,
          restart_all_paused, reorg_l1]


def compare_gaps(answer, blocks):
    gaps = [line for line in lines_of(answer, "change", "stall", "halt") if line["gap_ms"]]
    real = [(a["t"], b["t"]) for a, b in itertools.pairwise(blocks)]
    for begin, end in real:
        inside = [line for line in gaps if begin < line["begin_ms"] + line["gap_ms"] / 2 < end]
        # A block's timestamp has whole seconds.
        tolerance_ms = TOLERANCE_MS + (1000 if any(line["gap_estimated"] for line in inside) else 0)
        if end - begin > 2 * BLOCK_MS + TOLERANCE_MS or any(line["kind"] == "change" for line in inside):
            print(f"  gap of {end - begin:.0f} ms, recorded as {[line['gap_ms'] for line in inside]}")
            assert abs(sum(line["gap_ms"] for line in inside) - (end - begin)) < tolerance_ms, (end - begin, inside)
    for line in gaps:
        least_ms = line["gap_ms"] - TOLERANCE_MS - (1000 if line["gap_estimated"] else 0)
        assert any(end - begin > least_ms and begin < line["end_ms"] and end > line["begin_ms"]
                   for begin, end in real), f"the journals have no such gap: {line}"


def compare_with_journals(s):
    answer = history(s.c.nodes[0])
    blocks = s.c.journal_events("acknowledged")
    print(s.c.nodes[0].ctl("history"))
    assert answer["complete"] and not answer["missing"], answer["missing"]
    compare_gaps(answer, blocks)

    changes = lines_of(answer, "change")
    builders = [next(group) for _, group in itertools.groupby(blocks, lambda block: block["node"])]
    assert [(line["to"], line["first_block"]) for line in changes] == [(b["node"], b["number"]) for b in builders]
    assert all(after["from"] == before["to"] for before, after in itertools.pairwise(changes))

    lost = {number for line in answer["lines"] if line["blocks_lost"]
            for number in range(line["first_block"], line["last_block"] + 1)}
    assert sorted(lost) == replaced(s)
    assert answer["verdict"] == "blocks_lost"
    return answer


def play_faults(s, faults):
    s.wait_moving(8)
    for fault in faults:
        print(f"  {fault.__name__}")
        fault(s, s.c.wait_sequencer(30))
        wait_acknowledged(s)
        s.wait_ready(*s.c.nodes, timeout=60)
        time.sleep(1)  # A member that is killed loses the records of its last moment.
    cl.wait_for(lambda: s.c.head() > replaced(s)[-1] + 2, 30, "the chain to pass the lost blocks")
    answer = compare_with_journals(s)
    assert sum(not line["from"] for line in lines_of(answer, "change")) == 1
    assert len(lines_of(answer, "halt")) == faults.count(halt_without_a_follower)
    assert sum(line["cause"] == "quorum_lost" for line in answer["lines"]) >= faults.count(lose_quorum)


@pytest.mark.production_timing
@scenario(block_time_ms=BLOCK_MS, sim=UNBATCHED)
def history_agrees_with_the_journals(s):
    play_faults(s, [transfer, crash_leader, lose_quorum, halt_without_a_follower, restart_all_paused, reorg_l1])


@pytest.mark.nightly
@pytest.mark.production_timing
@scenario(block_time_ms=BLOCK_MS, sim=UNBATCHED)
def history_agrees_after_twenty_faults(s):
    seed = int(os.environ.get("SEED", random.randrange(10**6)))
    print(f"  SEED={seed}")
    chance = random.Random(seed)
    faults = FAULTS + chance.choices(FAULTS, k=20 - len(FAULTS))
    chance.shuffle(faults)
    play_faults(s, faults)


@variants(removed={}, wiped={})
def history_outlives_a_member(s):
    first = s.c.wait_sequencer()
    asked = s.others(first)[0]
    first.ctl("transfer", asked.name, "--reason", "a test")
    s.wait_moving(2)
    answer = cl.wait_for(lambda: (a := history(asked, "--since", "12h"))["complete"] and a, 20, "all records")
    assert answer["records_since_ms"] > answer["since_ms"]
    assert "The records do not reach back to" in asked.ctl("history")

    first.stop()
    answer = history(asked)
    assert [m["node"] for m in answer["missing"]] == [first.name] and answer["verdict"] != "harmless"
    if s.name.endswith("removed"):
        asked.ctl("remove", "--yes", first.name)
    else:
        shutil.rmtree(first.raft_dir)
        s.start(first)
        s.wait_ready(first, timeout=60)
    # The copies are on disk.
    asked.stop()
    s.start(asked)
    s.wait_ready(asked)
    for node in s.c.nodes if s.name.endswith("wiped") else s.others(first):
        cl.wait_for(lambda: history(node)["complete"], 20, f"all records on {node.name}")
        changes = lines_of(history(node), "change")
        assert [(line["to"], line["reason"]) for line in changes[:2]] == [(first.name, None), (asked.name, "a test")]
    earlier = history(asked, "--until", time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(answer["since_ms"] / 1000)))
    assert not earlier["lines"]
    assert "ends before it begins" in asked.ctl("history", "--since", "1h", "--until", "2h", code=1)


@scenario()
def history_has_what_has_just_happened(s):
    """No status report has named the record yet when another member is asked. If its author then hangs, the answer
    says so."""
    for number, (author, asked) in enumerate(itertools.permutations(s.c.nodes, 2)):
        pid = author.child_pid("consensus")
        author.ctl("note-deploy", note := f"note {number}")
        if number == 5:
            os.kill(pid, signal.SIGSTOP)
        answer = asked.call("conductor_clusterHistory")
        os.kill(pid, signal.SIGCONT)
        is_missing = author.name in [m["node"] for m in answer["missing"]] and not answer["complete"]
        assert note in [line["why"] for line in lines_of(answer, "deploy")] or is_missing, note


@scenario(nodes=6, block_time_ms=1000)
def history_asks_all_members_at_once(s):
    """Members that hang, or are far away, do not use up the time of the others."""
    asked, *hung, _ = s.c.nodes
    # A running supervisor would soon replace its rpcd.
    pids = [pid for node in hung for pid in (node.process.pid, node.child_pid("rpcd"))]
    for pid in pids:
        os.kill(pid, signal.SIGSTOP)
    try:
        history(asked)  # Its fetches from those members stay open.
        cl.wait_for(lambda: {m["node"] for m in history(asked)["missing"]} == {node.name for node in hung}, 10,
                    "an answer that lacks only the members that hang")
    finally:
        for pid in reversed(pids):
            cl.send_signal(pid, signal.SIGCONT)


@scenario(block_time_ms=1000)
def routine_events_leave_the_history_alone(s):
    lead = s.c.wait_sequencer()
    lead.ctl("halt", "--yes", "--reason", "the first incident")
    assert "THE CHAIN IS HALTED NOW" in lead.ctl("history")
    lead.ctl("resume")
    s.others(lead)[0].ctl("unpause", "--node", lead.name)
    assert f"(typed: conductorctl unpause {lead.name})" in lead.ctl("timeline", "--since", "1m")

    # Each refusal has another text, so none is left out as a repetition.
    for number in range(1100):
        with pytest.raises(cl.RpcError):
            lead.call("conductor_transferLeaderToServer", f"nobody-{number}", "127.0.0.1:1")
    for command in ("events", "timeline"):
        assert "only the last 100 events are shown" in lead.ctl(command)
        output = lead.ctl(command, "--since", "1h")
        assert f"{lead.name} no longer has its events from before" in output and "nobody-1099" in output
        assert "nobody" not in lead.ctl(command, "--since", "0s")
        assert "needs an age such as" in lead.ctl(command, "--since", "yesterday", code=2)
    assert "the first incident" not in lead.ctl("events", "--since", "1h")

    since_ms = wall_ms()
    for node in s.c.nodes:
        node.stop()
    for node in s.c.nodes:
        s.start(node)
    s.wait_ready(*s.c.nodes)
    [halt] = lines_of(history(lead), "halt")
    assert halt["why"] == "the first incident" and halt["end_ms"] < since_ms


@scenario(block_time_ms=BLOCK_MS, clock_shift_s={1: 0})
def a_wrong_clock_moves_no_line(s):
    """The member that is asked starts with a wrong clock, and only one other member is up."""
    right, wrong, down = s.c.nodes
    s.wait_moving(4)
    s.c.wait_sequencer().ctl("halt", "--yes")
    [halt] = cl.wait_for(lambda: lines_of(history(wrong), "halt"), 10, "the halt's line")
    down.stop()
    for shift_s in (7200, -7200):
        wrong.stop()
        wrong.preloaded.set(shift_s)
        wrong.start(False, s.flags)
        cl.wait_for(lambda: [m["node"] for m in history(wrong)["missing"]] == [down.name], 20, "the other's report")
        cl.wait_for(lambda: abs(history(wrong)["until_ms"] - wall_ms()) < 60000, 20, "the right time")
        # The earliest member's record dates the line, and may have arrived since.
        assert 0 <= halt["begin_ms"] - lines_of(history(wrong, "--since", "10m"), "halt")[0]["begin_ms"] < 2000
        note, asked_ms = f"shifted by {shift_s}", wall_ms()
        wrong.ctl("note-deploy", note + " \udcff")
        [line] = cl.wait_for(lambda: [line for line in lines_of(history(right), "deploy")
                                      if line["why"] == note + " \ufffd"], 10, "the note")
        assert line["begin_ms"] == lines_of(history(right), "deploy")[-1]["begin_ms"] > asked_ms - 2000


def stall_and_return(s, lead):
    """Stalls the chain for 2 s, and returns the time in the middle of that stall as soon as blocks come again."""
    s.switch_all(freeze_head=1)
    time.sleep(1.5)
    during_ms = wall_ms()
    time.sleep(0.5)
    head = s.el_head(lead)
    s.switch_all(freeze_head=0)
    cl.wait_for(lambda: s.el_head(lead) >= head + 2, 20, "blocks", 0.005)
    return int(during_ms)


def verdict_at(node, time_ms):
    return node.call("conductor_clusterHistory", time_ms, time_ms + 1)["verdict"]


@pytest.mark.nightly
@variants(frozen={"block_time_ms": BLOCK_MS}, lost={"block_time_ms": BLOCK_MS})
def an_unrecorded_stall_is_not_harmless(s):
    """The leader's supervisor hangs, or the leader and its disk are lost before it can pass on its record."""
    s.wait_moving(6)
    lead = s.c.wait_sequencer()
    if s.name.endswith("frozen"):
        os.kill(lead.process.pid, signal.SIGSTOP)
        during_ms = stall_and_return(s, lead)
        try:
            verdicts = [verdict_at(node, during_ms) for node in s.c.nodes]
            passed = [f["text"] for f in json.loads(lead.ctl("doctor", "--json", code=None)) if f["severity"] == "ok"]
        finally:
            os.kill(lead.process.pid, signal.SIGCONT)
        assert "all processes are running" not in passed
    else:
        during_ms = stall_and_return(s, lead)
        lead.kill_tree()
        shutil.rmtree(lead.raft_dir)
        s.c.wait_sequencer(30, not_this=lead)
        verdicts = [verdict_at(node, during_ms) for node in s.others(lead)]
        s.start(lead)
        s.wait_ready(lead, timeout=60)
        verdicts += [verdict_at(node, during_ms) for node in s.c.nodes]
    assert "harmless" not in verdicts, verdicts


@pytest.mark.nightly
@scenario(block_time_ms=BLOCK_MS, clock_shift_s={0: 0})
def a_wrong_clock_lengthens_no_outage(s):
    """Two members return after an outage of all, and the clock of one is two hours ahead."""
    wrong, right, _ = s.c.nodes
    s.wait_moving(6)
    since_ms = wall_ms()
    for node in s.c.nodes:
        node.kill_tree()
    time.sleep(3)
    wrong.preloaded.set(7200)
    for node in wrong, right:
        node.start(False, s.flags)
    s.c.wait_sequencer(60)
    wait_acknowledged(s)
    cl.wait_for(lambda: abs(history(wrong)["until_ms"] - wall_ms()) < 60000, 20, "the right time")
    for node in wrong, right:
        longest_ms = max(line["gap_ms"] for line in history(node, "--since", "10m")["lines"] if line["stalls"])
        assert 3000 < longest_ms < wall_ms() - since_ms + 2000
    assert "l1_stale" not in {f["code"] for f in json.loads(wrong.ctl("doctor", "--json", code=None))}
