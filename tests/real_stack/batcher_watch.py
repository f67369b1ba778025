"""Watches the managed op-batchers and the safe head, without asking a conductor, and frames the plays about them."""
import math
import os
import time

import console
import failures
from beacon import in_background
from network import SEQUENCERS, sync_status, until
from node_log import NodeLog
from processes import is_running, proc
from watch import longest, pauses

SAFE_STANDS_MAX_S = 90
FIRST_START_MAX_S = 30


def processes(stack):
    """The pid of each member's op-batcher, even if its conductor is gone."""
    paths = {str(stack.commands.held_batcher_path(n)): n for n in SEQUENCERS}
    found = ((paths.get(proc(pid, "cmdline").partition("\0")[0]), int(pid))
             for pid in filter(str.isdigit, os.listdir("/proc")) if proc(pid, "comm") == "op-batcher\n")
    return {n: pid for n, pid in found if n is not None and is_running(pid)}


class Starts:
    """The op-batchers that have begun to work since this object was made."""

    def __init__(self, stack):
        self.logs = {n: NodeLog(stack.processes.log_path("con", n)) for n in SEQUENCERS}

    def count(self, nodes=SEQUENCERS):
        return sum(self.logs[n].count("batcher_started") for n in nodes)

    def first_time(self, nodes=SEQUENCERS):
        return min((t for n in nodes for t in self.logs[n].times("batcher_started")), default=None)


class SafeHead:
    """The highest safe head of any op-node."""

    def __init__(self):
        self.is_watched = True
        self.seen = []  # (when, number, timestamp)
        for n in SEQUENCERS:
            in_background(self.watch, n)

    def watch(self, n):
        while self.is_watched:
            if (status := sync_status(n)) and status["safe_l2"]["number"] > self.number():
                self.seen.append((time.time(), status["safe_l2"]["number"], status["safe_l2"]["timestamp"]))
            time.sleep(0.5)

    def number(self):
        return max((number for _, number, _ in self.seen), default=0)

    def passed_at(self, moment):
        """When a block that was built after that moment became safe, or None."""
        return next((when for when, _, timestamp in self.seen if timestamp > moment), None)

    def stood_s(self, begin, end):
        return longest(pauses((when for when, _, _ in self.seen), begin, end))


class Operator(console.Operator):
    def __init__(self, stack, outcome):
        super().__init__(stack, outcome)
        self.safe = SafeHead()
        self.starts = Starts(stack)
        self.may_stand = False  # The play keeps op-batcher from posting.

    def holder(self):
        """Waits until exactly one op-batcher runs."""
        found = until(lambda: len(now := processes(self.stack)) == 1 and now, FIRST_START_MAX_S)
        if not found:
            raise TimeoutError(f"op-batcher runs on {sorted(processes(self.stack))}, and not on one member")
        return next(iter(found))

    def within(self, figure, limit_s, since, look):
        """look() returns the time at which something has happened, or a false value. The figure is the worst so far."""
        moment = until(look, since + limit_s + 30 - time.time())
        took_s = moment - since if moment else math.inf
        self.outcome.figures[figure] = max(took_s, self.outcome.figures.get(figure, 0))
        self.require(took_s <= limit_s, f"{figure} exceeds {limit_s} s")

    def safe_passes(self, moment, figure="safe_passed"):
        self.within(figure, SAFE_STANDS_MAX_S, moment, lambda: self.safe.passed_at(moment))

    def lead_from(self, n):
        if self.stack.leader() != n:
            self.ctl("transfer", console.name(n))
        self.expect(f"{console.name(n)} to sequence", lambda: self.stack.active() == [n])
        self.cast()


def play(stack, outcome, title, function):
    """Whatever `function` does, one op-batcher must post afterwards, and no block may be replaced."""
    failures.begin(stack, outcome)
    op = Operator(stack, outcome)
    try:
        op.note(f"==== {title}")
        op.settle()
        function(op)
        op.bring_back()
        if stack.settings.channel:
            op.safe_passes(time.time(), "safe_afterwards")
        stood_s = outcome.figures["safe_stood"] = op.safe.stood_s(outcome.begin, time.time())
        op.require(op.may_stand or stood_s <= SAFE_STANDS_MAX_S, f"the safe head stood for over {SAFE_STANDS_MAX_S} s")
        outcome.figures["batcher_starts"] = op.starts.count()
        op.require(len(processes(stack)) == 1, f"op-batcher runs on {sorted(processes(stack))}")
        failures.judge(stack, outcome, math.inf)
    finally:
        op.safe.is_watched = stack.beacon.is_congested = False
