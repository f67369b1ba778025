"""Plays one cell of the table, and compares the cluster after the command with the settled state before it.

The verdict rests on the op-nodes' journals and on the command's output. The row "nothing" shows that each state passes
without a command, so any failure in another row is that command's.
"""
import contextlib
import json
import re
import time

from degraded import consistency
from degraded.stage import Stage
from degraded.states import State
from scene import cl, wall_ms

SETTLE_S = 3
WATCH_S = 6
ALL_TRIED_S = 15  # By then, the failover of either cluster has reached the third node.
# A command may cost one election and one start of a sequencer without saying so.
ALLOWED_DELAY_MS = 3000
ANNOUNCES_STALL = re.compile(r"STOPS THE CHAIN|SEQUENCING STOPS|no block (is|can be) committed|chain stops if you",
                             re.I)
ADVISES_STOP = re.compile(r"(?<!\ba )(?<!\bno )\b(restart|stop|kill|demote|remove)\b", re.I)


def acknowledged(s, since_ms):
    return s.c.journal_events("acknowledged", since_ms)


def longest_gap_ms(s, since_ms):
    times = [since_ms, *(block["t"] for block in acknowledged(s, since_ms)), wall_ms()]
    return max(later - earlier for earlier, later in zip(times, times[1:]))


def find_receivers(s, since_ms):
    """Returns the nodes that have received a block by gossip."""
    return {s.c.node(block["node"]) for block in s.c.journal_events("adopted", since_ms) if block["via"] == "gossip"}


def runs_op_node(node):
    with contextlib.suppress(OSError):
        return node.node_call("sim_status")
    return None


def read_settings(stage):
    """Returns everything that a command can change on purpose, except for who leads."""
    keys = ("membership_version", "halt", "drained", "paused", "stopped", "overridden")
    statuses = [node.status() for node in (stage.leader, stage.follower)]
    return [({key: status[key] for key in keys}, (status["shadow"] or {}).get("mode"),
             [child["pid"] for child in status["children"]]) for status in statuses]


def check_advice(stage, state):
    """A finding is about the members that it names, or else about the node that reports it."""
    nodes = stage.s.c.nodes
    for node in (n for n in nodes if n.try_status()):
        findings = json.loads(node.ctl("doctor", "--json", code=None))
        for finding in (f for f in findings if ADVISES_STOP.search(f["fix"])):
            named = [n for n in nodes if n.name in finding["text"] + finding["fix"]] or [node]
            assert set(named) <= set(state.broken_nodes()), f"doctor on {node.name} endangers the chain: {finding}"
        is_doubtful = any(f["next_step"] and "doctor on another member" in f["fix"] for f in findings)
        assert is_doubtful == (state.is_cut_off and node is stage.faulty), f"doctor on {node.name} says {findings}"
        if not stage.is_under_go():
            consistency.check([node])


def check_order(stage, order, since_ms):
    """An order holds if its nodes build no block, even when no other node can."""
    s = stage.s
    barred = s.c.nodes if order == "halt" else [stage.faulty]
    if others := s.others(*barred):
        stage.switch(others, freeze_head=1)
        time.sleep(ALL_TRIED_S)
        stage.switch(others, freeze_head=0)
    builders = {block["node"] for block in acknowledged(s, since_ms)} & {n.name for n in barred}
    assert not builders, f"the {order} is void: {builders} built blocks"


def check_command(stage, state, command):
    s, since_ms = stage.s, wall_ms()
    time.sleep(SETTLE_S)
    assert bool(acknowledged(s, since_ms)) == state.has_blocks, "the state is not the one that was to be staged"
    peers = find_receivers(s, since_ms) | {stage.leader}
    usual_gap_ms, settings, since_ms = longest_gap_ms(s, since_ms), read_settings(stage), wall_ms()
    if not command.line:
        check_advice(stage, state)

    code, said = command.run(stage, command.line)
    print(f"  exit code {code}: {' '.join(said.split())}", flush=True)
    assert code != 2 and (code == 0 or type(state) is not State or command.needs_fault), "the command does not work"
    time.sleep(WATCH_S)

    is_refused = code != 0 and "refused" in said
    if is_refused:
        assert read_settings(stage) == settings, f"it refused, but changed {settings} to {read_settings(stage)}"
    if state.has_blocks and (is_refused or not ANNOUNCES_STALL.search(said)):
        gap_ms = longest_gap_ms(s, since_ms)
        assert gap_ms <= usual_gap_ms + ALLOWED_DELAY_MS, f"the longest gap grew from {usual_gap_ms} to {gap_ms} ms"
        if len(list(filter(runs_op_node, peers))) > 1:
            cl.wait_for(lambda: find_receivers(s, wall_ms() - 1000), 15, "gossip to work again")
    may_end_order = state.order in command.ends or f"ends that {state.order}" in said
    if state.order and (is_refused or not may_end_order):
        check_order(stage, state.order, since_ms)


def play(state_class, command, s):
    with contextlib.ExitStack() as cleanup:
        stage = Stage(s, cleanup)
        state = state_class(stage)
        stage.begin(command.in_charge)
        state.cause()
        time.sleep(SETTLE_S)
        check_command(stage, state, command)
        highest = max(block["number"] for block in acknowledged(s, 0))
        state.repair()
        stage.restore()
        # Scene.finish then checks that the chain contains every acknowledged block.
        cl.wait_for(lambda: acknowledged(s, 0)[-1]["number"] > highest + 3, 60,
                    f"the chain to continue above the acknowledged block {highest}", 0.2)
