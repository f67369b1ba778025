"""Stages the runbooks that halt the chain."""
import time

from failures import begin
from faults import ABOVE_CLIENTS
from network import SEQUENCERS, head, need, sync_status


def check_halt(stack, outcome, kind, top):
    def knows_halt(n):
        return ((stack.ask(n, "conductor_status") or {}).get("halt") or {}).get("kind") == kind

    need("all nodes to report the halt", lambda: all(knows_halt(n) and sync_status(n) for n in SEQUENCERS), 60)
    # A stale head makes the leader unhealthy, which would normally start another sequencer.
    time.sleep(stack.settings.unsafe_interval + 2)
    outcome.require(not stack.active() and max(map(head, SEQUENCERS)) <= top, "the chain grew during the halt")


def halt(stack, outcome, procedure):
    """halt on one follower, and resume on the other"""
    leader, followers = begin(stack, outcome)
    procedure.step("halt", followers[:1])
    check_halt(stack, outcome, "ordered", stack.committed(leader)["number"])
    procedure.step("resume", followers[1:])


def halt_no_quorum(stack, outcome, procedure):
    """halt while two conductors are down; no sequencer may start when they return"""
    leader, followers = begin(stack, outcome)
    stack.power_off(followers, ABOVE_CLIENTS)
    need("the chain to stall", lambda: not stack.leaders() and not stack.active())
    starts = outcome.count("started")
    procedure.step("pause", [leader])
    procedure.step("systemctl start", followers)
    need("a leader and all op-nodes", lambda: stack.leaders() and all(map(sync_status, SEQUENCERS)))
    outcome.require(all(stack.call(n, "conductor_paused") for n in SEQUENCERS), "a voter is not paused")
    procedure.step("halt", [leader])
    procedure.step("sed", followers)
    outcome.require(not any(b"PAUSED" in (stack.dir / f"config-{n}").read_bytes() for n in followers),
                    "the next restart would pause a voter again")
    check_halt(stack, outcome, "ordered", stack.committed(stack.leader())["number"])
    outcome.require(outcome.count("started") == starts, "a sequencer started when the quorum returned")
    procedure.step("resume", [leader])


def halt_by_pausing(stack, outcome, procedure):
    """pause all conductors and stop the sequencer, then resume"""
    leader, followers = begin(stack, outcome)
    procedure.step("admin_stopSequencer", [leader])
    check_halt(stack, outcome, "paused", stack.committed(leader)["number"])
    procedure.step("unpause", followers[:1])
