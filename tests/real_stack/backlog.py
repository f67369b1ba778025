"""Plays the return of op-batcher after a long outage."""
import time

import failures
from network import SEQUENCERS, head, need

BLOCKS = 3000
# The first sequencer builds the backlog while it catches up with the clock.
SETTINGS = {"genesis_age": BLOCKS, "batcher": 0, "l1_period": 6, "channel": 2}
BUILD_MAX_S = 900
SURELY_RECORDED_S = 5  # A fast machine derives the backlog without a stall.


def terms(stack):
    return max(stack.call(n, "conductor_status")["term"] for n in SEQUENCERS)


def play(stack, outcome):
    """op-batcher posts a backlog of 3,000 blocks, and leadership stays where it is"""
    need("the backlog", stack.in_step, BUILD_MAX_S, 2)
    leader, _ = failures.begin(stack, outcome)
    term, outcome.figures["backlog"] = terms(stack), head(leader)
    stack.start_batcher()
    outcome.wait_safe(time.time())
    outcome.require(terms(stack) == term, "leadership has moved")
    if stack.watch.stall_s(outcome.begin, time.time()) > SURELY_RECORDED_S:
        outcome.require("deriving a large batch" in stack.conductorctl(leader, "history"), "history lacks the cause")
    outcome.require(not outcome.replaced(), "acknowledged blocks were replaced")
