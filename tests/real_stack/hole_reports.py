"""Compares the holes that the conductors report, as events and in their counter, with what was really not gossiped."""
import json
import time

from network import SEQUENCERS, metrics, until

REPORT_MAX_S = 10


def starts(heights):
    """The first block of each hole. Consecutive blocks are one hole."""
    return sorted(height for height in heights if height - 1 not in heights)


def describe(heights):
    ends = sorted(height for height in heights if height + 1 not in heights)
    return ",".join(f"{a}..{b}" if a < b else str(a) for a, b in zip(starts(heights), ends)) or "none"


def read_counter(n):
    """None if the conductor is down."""
    page = metrics(n)
    return None if page is None else round(page["op_conductor_holes_total"])


class HoleReports:
    """What the conductors have reported since this object was made. No conductor may restart meanwhile."""

    def __init__(self, stack):
        self.stack = stack
        self.begin_ms = time.time() * 1000
        self.counters = {n: read_counter(n) for n in SEQUENCERS}

    def events(self):
        """The first block of each reported hole."""
        output = self.stack.conductorctl(self.stack.leader(), "--json", "timeline", "--limit", "1000")
        events = [json.loads(line) for line in output.splitlines() if line.startswith("{")]
        return sorted(e["count"] for e in events if e["kind"] == "hole" and e["time_ms"] >= self.begin_ms)

    def counted(self):
        """Only the leader counts a hole, and any voter may have led."""
        return sum(now - before for n, before in self.counters.items() if (now := read_counter(n)) is not None)

    def judge(self, outcome, never_gossiped):
        real = starts(never_gossiped)
        until(lambda: set(real) <= set(self.events()), REPORT_MAX_S, 1)
        reported, counted = self.events(), self.counted()
        outcome.require(reported == real, f"holes began at {real}, but the events name {reported}")
        outcome.require(counted == len(reported), f"the counter rose by {counted} for {len(reported)} events")
