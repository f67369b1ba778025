"""conductorctl's commands for the whole cluster, while members hang or are down."""
import concurrent.futures
import json
import signal
import time

import pytest

from operate_commands import roles, run_steps, timeline
from support import cl, freeze

pytestmark = [pytest.mark.sanitizers, pytest.mark.production_timing]


def halting_while_the_leader_hangs(c):
    lead, asked, _ = roles(c)
    pids = [lead.process.pid, *cl.descendants(lead.process.pid)]
    for pid in pids:
        freeze(pid)
    try:
        text = asked.ctl("halt", "--yes", code=1)
        assert "the chain is halted" in text and f"{lead.name} was sequencing when it last reported" in text, text
        assert "has stopped\n" not in text, text
    finally:
        for pid in pids:
            cl.send_signal(pid, signal.SIGCONT)
    asked.ctl("resume")
    c.wait_blocks(2, 20)


def halting_while_the_sequencer_hangs(c):
    lead, asked, _ = roles(c)
    pid = lead.child_pid("op-node")
    freeze(pid)
    try:
        text = asked.ctl("halt", "--yes", "--timeout=5", code=1)  # longer than the conductor waits for op-node
        assert "the chain is halted" in text and f"of {lead.name}" in text and "has stopped\n" not in text, text
    finally:
        cl.send_signal(pid, signal.SIGCONT)
    asked.ctl("resume")
    c.wait_blocks(2, 20)


def resuming_while_a_supervisor_hangs(c):
    """That member's rpcd still answers, but waits 20 s for its supervisor. The halt must end long before that."""
    lead, asked, third = roles(c)
    asked.ctl("halt", "--yes")
    freeze(third.process.pid)
    try:
        begin = time.monotonic()
        text = asked.ctl("resume", "--all", code=1)
        assert "the halt has ended" in text and "2 of 3" in text, text
        assert time.monotonic() - begin < 15
    finally:
        cl.send_signal(third.process.pid, signal.SIGCONT)
    c.wait_blocks(2, 20)


def pausing_while_a_supervisor_hangs(c):
    """The request waits in the supervisor's socket, so a timeout does not mean that it was refused."""
    lead, asked, third = roles(c)
    freeze(third.process.pid)
    try:
        text = asked.ctl("pause", "--all", code=1)
        assert f"{third.name} may still pause later" in text and text.count("may still") == 1, text
        assert "may still carry this out" in third.ctl("pause", code=1)
    finally:
        cl.send_signal(third.process.pid, signal.SIGCONT)
    cl.wait_for(lambda: third.ctl("call", "conductor_paused").strip() == "true", 20, "the late pause")
    asked.ctl("resume", "--all")
    c.wait_blocks(2, 20)


def resuming_right_after_a_restart(c):
    """The member that is asked has missed the halt, so only a leader can tell it."""
    lead, asked, third = roles(c)
    asked.kill_tree()
    cl.wait_for(lambda: not all(s["connected"] for s in lead.status()["servers"] if s["id"] == asked.name),
                10, "its end")
    assert f"not seen: {asked.name}" in lead.ctl("halt", "--yes")
    for n in (lead, third):
        n.kill_tree()
    asked.start()
    asked.wait_rpc()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        resumed = pool.submit(asked.ctl, "resume")
        time.sleep(0.3)  # so that it begins without a leader
        for n in (lead, third):
            n.start()
        assert "the halt has ended" in resumed.result()
    for n in (lead, third):
        n.wait_rpc()
    c.wait_blocks(2, 30)


def resuming_in_vain(c):
    lead, asked, third = roles(c)
    asked.ctl("halt", "--yes")
    third.ctl("stop", "--yes")
    assert "the halt was not ended" in third.ctl("resume", code=1) and lead.status()["halt"]
    lead.ctl("pause")
    asked.ctl("drain", asked.name, "--force")
    text = asked.ctl("resume", code=1)
    assert "STILL STALLED" in text and f"{lead.name} stays paused" in text, text
    asked.ctl("undrain", asked.name)
    lead.ctl("resume")
    third.kill_tree()
    third.start()
    third.wait_rpc()


def one_hangs_then_two_are_down(c):
    lead, asked, third = roles(c)
    for pid in (third.process.pid, *cl.descendants(third.process.pid)):
        freeze(pid)
    begin = time.monotonic()
    text = asked.ctl("pause", "--all", code=1)
    assert text.count(": paused") == 2 and f"{third.name}: not reached" in text and "2 of 3" in text, text
    assert time.monotonic() - begin < 8
    third.kill_tree()
    assert asked.ctl("resume", "--all", code=1).count(": not paused") == 2
    assert {e["node"] for e in timeline(asked, code=1)} == {lead.name, asked.name}
    found = json.loads(asked.ctl("report", "-", "--json", code=1))["members"]
    assert [m["node"] for m in found if "error" in m] == [third.name] and sum("events" in m for m in found) == 2
    asked.ctl("status", "--node", third.name, code=3)
    cl.wait_for(lambda: any((s["contact_age_ms"] or 0) >= 3000 for s in lead.status()["servers"]), 10, "its silence")
    assert "is unreachable" in asked.ctl("transfer", third.name, third.consensus_addr, code=1)
    lead.kill_tree()
    cl.wait_for(lambda: not asked.status()["leader"]["id"], 10, "the leader to be missed")
    text = asked.ctl("halt", "--yes", code=1)
    assert "NOT HALTED" in text and "Nothing was recorded" in text and "run halt again" in text, text
    assert "--paused" in text and "needs a quorum" in asked.ctl("undrain", asked.name, code=1)
    for n in (lead, third):
        n.start()
    c.wait_sequencer(30)
    c.wait_blocks(2, 30)


def test_faults(clusters):
    run_steps(clusters, halting_while_the_leader_hangs, halting_while_the_sequencer_hangs,
              resuming_while_a_supervisor_hangs, pausing_while_a_supervisor_hangs, resuming_right_after_a_restart,
              resuming_in_vain, one_hangs_then_two_are_down)
