"""What an operator reads after an incident, and the timer for a preferred leader (docs/everyday.md)."""
import json
import re
import shlex
import signal
import time
import urllib.request

import pytest

from scene import ROOT, cl, scenario, wall_ms

OPTIONS = {"block_time_ms": 500}
# The measured length may differ from the gap between two acknowledgements by the time between two looks at the head.
TOLERANCE_MS = 700


def timeline(node, kind, since_ms):
    lines = node.ctl("timeline", "--json", "--limit", "1000", code=None).splitlines()
    return [e for e in map(json.loads, lines) if e["kind"] == kind and e["time_ms"] >= since_ms]


def start_with_metrics(s):
    for n, port in zip(s.c.nodes, cl.free_ports(len(s.c.nodes))):
        n.metrics_port = port
        s.node_flags[n.index] = ["--metrics.enabled", "--metrics.addr=127.0.0.1", f"--metrics.port={port}"]
    s.begin()


def metric(node, name):
    with urllib.request.urlopen(f"http://127.0.0.1:{node.metrics_port}/metrics", timeout=5) as response:
        return float(re.search(rf"^op_conductor_{name} (\S+)$", response.read().decode(), re.M)[1])


def expect_election(s, since_ms, name, text):
    """The newest election since then has this cause, in the timeline and in the winner's log."""
    winner = s.c.wait_sequencer()
    won = [e for e in timeline(winner, "leadership", since_ms) if e["code"] == 1][-1]
    print(f"  {won['node']}: {won['what']}")
    assert won["detail"] == name and text in won["what"], won
    assert re.search(f"Elected as leader.*{re.escape(text)}", winner.log_path.read_text())


def expect_stall(s, since_ms, name, text, tolerance_ms=TOLERANCE_MS):
    """The timeline has the longest gap since then once, with its length and cause."""
    s.c.wait_sequencer()
    s.wait_moving(3)
    gap_ms = s.c.check_journals("--between", since_ms, wall_ms())["longest_gap_ms"]
    # The blocks after a stall come within milliseconds, possibly before the supervisor has looked at the head.
    cl.wait_for(lambda: any(e["subject"] == "ended" for e in timeline(s.c.wait_sequencer(), "stall", since_ms)), 5,
                "the end of the stall in the timeline")
    stalls = timeline(s.c.wait_sequencer(), "stall", since_ms)
    print(*(f"  {e['node']}: {e['what']}" for e in stalls), f"  measured: {gap_ms:.0f} ms", sep="\n")
    stall = max(stalls, key=lambda e: e["duration_us"])
    assert [e for e in stalls if e["head"] == stall["head"] or e["subject"] != "ended"] == [stall], stalls
    assert abs(stall["duration_us"] / 1000 - gap_ms) < tolerance_ms, (stall, gap_ms)
    assert re.fullmatch(name, stall["detail"]) and text in stall["what"], stall
    return stall


def wait_ongoing(node, since_ms):
    [stall] = cl.wait_for(lambda: timeline(node, "stall", since_ms), 20, "an ongoing stall in the timeline")
    print(f"  {stall['node']}: {stall['what']}")
    assert stall["subject"] == "ongoing" and metric(node, "current_stall_seconds") > 2, stall


@pytest.mark.production_timing
@scenario(**OPTIONS, form=False, flags=["--rpc.http-body-limit-mb=5"])
def refused_commits_explain_a_stall(s):
    """The conductors turn commits away, for their size and then for their token."""
    def expect_cause(since_ms, text):
        cl.wait_for(lambda: any(e["subject"] != "ongoing" and text in e["what"]
                                for e in timeline(s.c.nodes[0], "stall", since_ms)), 30, f"a stall with: {text}")

    s.c.use_tokens()
    s.begin()
    s.wait_moving(3)
    since_ms = wall_ms()
    s.switch_all(payload_bytes=2_700_000)
    cl.wait_for(lambda: (s.c.nodes[0].status()["stall_ms"] or 0) > 1500, 30, "the stall")
    s.switch_all(payload_bytes=2000)
    expect_cause(since_ms, "refused the commits as too large")

    def is_stalled_after_a_refusal():
        with pytest.raises((OSError, cl.RpcError)):
            cl.rpc(lead.rpc_port, "conductor_commitUnsafePayload", {})
        return (lead.status()["stall_ms"] or 0) > 1500

    s.wait_moving(16)  # The chain first catches up in a burst, which must not be where the second stall begins.
    lead, since_ms = s.c.wait_sequencer(), wall_ms()
    s.switch_all(freeze_head=1)
    cl.wait_for(is_stalled_after_a_refusal, 30, "the stall")
    s.switch_all(freeze_head=0)
    expect_cause(since_ms, "missing or wrong token")


@pytest.mark.production_timing
@scenario(**OPTIONS)
def elections_state_their_cause(s):
    """A transfer, a crash of op-node, a shutdown, a kill and a freeze each give the election its cause."""
    def play(fault, name, text, repair=lambda node: None):
        lead, since_ms = s.c.wait_sequencer(), wall_ms()
        fault(lead)
        s.c.wait_sequencer(30, not_this=lead)
        repair(lead)
        s.wait_ready(*s.c.nodes)
        expect_election(s, since_ms, name, text.format(lead.name))

    assert [e for e in timeline(s.c.leader(), "leadership", 0) if e["code"] == 1][0]["detail"] == "first_election"
    play(lambda n: n.ctl("transfer"), "transfer", "{} transferred leadership: an operator requested it")
    play(lambda n: n.kill_child("op-node"), "transfer", "{} transferred leadership: op-node is down")
    play(lambda n: n.stop(), "transfer", "{} transferred leadership: its conductor was stopping", s.start)
    # The whole member is killed, because a consensus worker alone restarts fast enough to win the election itself.
    play(lambda n: n.kill_tree(), "connection_closed", "the connection to {} closed", s.start)
    play(lambda n: n.kill_tree(signal.SIGSTOP), "leader_silent", "{} went silent",
         lambda n: n.kill_tree(signal.SIGCONT))


@pytest.mark.production_timing
@scenario(form=False, **OPTIONS)
def stalls_are_recorded_once(s):
    """No op-node builds blocks, although all are healthy. Then the chain is halted, which is no stall."""
    start_with_metrics(s)
    lead, since_ms = s.c.wait_sequencer(), wall_ms()
    counted = sum(metric(n, "stall_duration_seconds_sum") for n in s.c.nodes)
    s.switch_all(freeze_head=1)
    wait_ongoing(lead, since_ms)
    s.switch_all(freeze_head=0)
    expect_stall(s, since_ms, "leader_late", f"{lead.name} was late")
    recorded = sum(e["duration_us"] for e in timeline(lead, "stall", since_ms)) / 1e6
    assert abs(sum(metric(n, "stall_duration_seconds_sum") for n in s.c.nodes) - counted - recorded) < 0.01

    since_ms = wall_ms()
    lead.ctl("--yes", "halt")
    time.sleep(3.5)
    assert not any(metric(n, "current_stall_seconds") for n in s.c.nodes)
    lead.ctl("--yes", "resume")
    s.wait_moving(2)
    assert not timeline(lead, "stall", since_ms)


@pytest.mark.production_timing
@scenario(**OPTIONS)
def a_pause_hides_no_stall(s):
    """All members are paused. A gap counts as a stall while the sequencer runs, and not once it has been stopped."""
    lead, since_ms = s.c.wait_sequencer(), wall_ms()
    lead.ctl("--yes", "pause", "--all")
    s.switch(lead, freeze_head=1)
    cl.wait_for(lambda: lead.status()["stall_ms"], 10, "the stall in the status")
    s.switch(lead, freeze_head=0)
    expect_stall(s, since_ms, "leader_late", f"{lead.name} was late")

    since_ms = wall_ms()
    lead.node_call("admin_stopSequencer")
    cl.wait_for(lambda: lead.status()["halt"], 10, "the halt")
    assert not timeline(lead, "stall", since_ms)


@pytest.mark.production_timing
@scenario(form=False, **OPTIONS)
def stalls_outlast_restarts(s):
    """A node that was down during a quorum loss ends the stall, and knows its length. Then all nodes are killed."""
    start_with_metrics(s)
    lead, since_ms = s.c.wait_sequencer(), wall_ms()
    other, survivor = s.others(lead)
    other.kill_tree()
    lead.kill_tree()
    wait_ongoing(survivor, since_ms)
    survivor.call("conductor_pause")
    s.start(lead)
    expect_stall(s, since_ms, "quorum_lost", f"the connection to {lead.name} closed, and no quorum was reachable")
    assert metric(lead, "stall_duration_seconds_count") >= 1

    since_ms = wall_ms()
    for n in (lead, survivor):
        n.kill_tree()
    time.sleep(4)
    for n in s.c.nodes:
        s.start(n)
    expect_stall(s, since_ms, "unknown", "stalled for about", tolerance_ms=2500)


def timer_command(name):
    """The words after conductorctl in the manual's systemd service. The CronJob must have the same."""
    page = (ROOT / "docs/everyday.md").read_text()
    words = shlex.split(re.search(r"^ExecStart=/usr/bin/conductorctl (.+)$", page, re.M)[1])
    cron_job = (ROOT / "docs/reference/chart.md").read_text()
    assert "conductorctl " + shlex.join(words).replace("seq-1", "op-conductor-0") in cron_job
    return [name if word == "seq-1" else word for word in words]


@scenario(sim=["--sim=no_sync=1"], **OPTIONS)
def timer_for_a_preferred_leader(s):
    """The manual's command returns leadership to the preferred node, and does nothing while that would do harm."""
    lead = s.c.wait_sequencer()
    preferred, third = s.others(lead)
    command = timer_command(preferred.name)

    def does_nothing(why):
        term = third.status()["term"]
        cl.wait_for(lambda: re.search(f"nothing to do: .*{why}", third.ctl(*command)), 5, f"the reason '{why}'")
        assert third.status()["term"] == term, f"leadership moved although {why}"

    def takes_over():
        cl.wait_for(lambda: "nothing to do" not in third.ctl(*command), 20, "the transfer")
        assert s.c.wait_sequencer() is preferred

    s.switch(preferred, el_syncing=1)
    s.wait_seen(preferred, "el_syncing")
    does_nothing("not ready")
    lead.ctl("--yes", "drain", preferred.name)
    s.switch(preferred, el_syncing=0)
    does_nothing("drained")
    lead.ctl("--yes", "halt")
    lead.ctl("--yes", "undrain", preferred.name)
    does_nothing("halted")
    lead.ctl("--yes", "resume")
    s.wait_moving(2)
    takes_over()
    does_nothing("leads already")

    # The node is ready, but is known to be worse.
    s.switch(preferred, gossip_drop_out=100)
    s.c.wait_sequencer(30, not_this=preferred)
    s.wait_moving(2)
    does_nothing("did not publish|held_down|could not build")
