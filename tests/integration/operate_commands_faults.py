#!/usr/bin/env python3
"""conductorctl's commands for the whole cluster, while members hang or are down."""
import json
import signal
import sys
import time

from operate_commands import roles, run_steps, timeline
from support import cl, freeze, run_cases


def halting_while_the_leader_hangs(c):
    lead, asked, _ = roles(c)
    pids = [lead.process.pid, *cl.descendants(lead.process.pid)]
    for pid in pids:
        freeze(pid)
    try:
        assert "the chain is halted" in asked.ctl("halt", "--yes")
    finally:
        for pid in pids:
            cl.send_signal(pid, signal.SIGCONT)
    asked.ctl("resume")
    c.wait_blocks(2, 20)


def one_hangs_then_two_are_down(c):
    lead, asked, third = roles(c)
    for pid in (third.process.pid, *cl.descendants(third.process.pid)):
        freeze(pid)
    begin = time.monotonic()
    text = asked.ctl("pause", "--all", code=1)
    assert text.count(": paused") == 2 and f"{third.name}: not reached" in text and "2 of 3" in text, text
    assert time.monotonic() - begin < 8
    third.kill_tree()
    assert asked.ctl("resume", "--all", code=1).count(": resumed") == 2
    assert {e["node"] for e in timeline(asked, code=1)} == {lead.name, asked.name}
    found = json.loads(asked.ctl("report", "-", "--json", code=1))["members"]
    assert [m["node"] for m in found if "error" in m] == [third.name] and sum("events" in m for m in found) == 2
    asked.ctl("status", "--node", third.name, code=3)
    cl.wait_for(lambda: any((s["contact_age_ms"] or 0) >= 3000 for s in lead.status()["servers"]), 10, "its silence")
    assert "silent for" in asked.ctl("transfer", third.name, third.consensus_addr, code=1)
    lead.kill_tree()
    cl.wait_for(lambda: not asked.status()["leader"]["id"], 10, "the leader to be missed")
    text = asked.ctl("halt", "--yes", code=1)
    assert "NOT HALTED" in text and "Nothing was recorded" in text and "run halt again" in text, text
    for n in (lead, third):
        n.start()
    c.wait_sequencer(30)
    c.wait_blocks(2, 30)


def faults(bin_dir):
    run_steps(bin_dir, halting_while_the_leader_hangs, one_hangs_then_two_are_down)


if __name__ == "__main__":
    sys.exit(run_cases({"faults": faults}, sys.argv))
