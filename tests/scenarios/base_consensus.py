"""The quirks of base-consensus that docs/reference/client-details.md lists."""
import json
import time
import urllib.request

import pytest

from blocks import first_on_origin, journal, wait_acknowledged
from consensus_clients import (OUTSIDE, assert_one_history, begin_outside, can_lead, frozen_conductor, is_outside,
                               is_ready)
from scene import cl, scenario, variants, wall_ms

RESET_MS = 2500  # longer than the time between two health checks


def findings(node):
    return {finding["code"]: finding for finding in json.loads(node.ctl("--json", "doctor", code=None))
            if finding["severity"] != "ok"}


@variants(managed={"like": "base"}, outside={"like": "base", **OUTSIDE})
def base_restarts_with_a_slow_reset(s):
    """All clients restart, and each admin call during their first resets would add another."""
    begin_outside(s)
    flag = f"--sim=first_reset_ms={RESET_MS}"
    s.node_sim = {n.index: [flag] for n in s.c.nodes}

    def restart():
        for n in s.c.nodes:
            if is_outside(s):
                n.stop_op_node()
            else:
                n.kill_tree()
        for n in s.c.nodes:
            if is_outside(s):
                n.start_op_node("--sequencer.stopped", flag)
            else:
                s.start(n)
        last = s.c.nodes[-1]
        last.wait_rpc()
        cl.wait_for(lambda: "client_starting" in findings(last), 10, "doctor to name the reset")
        assert not is_ready(last), f"{last.name} is ready although its client cannot sequence"

    def poll_like_op_batcher():
        cl.wait_for(lambda: any(cl.answers(n, "admin_sequencerActive") for n in s.c.nodes), 30, "an active sequencer")
        wait_acknowledged(s)

    s.cost("all clients restart", restart, poll_like_op_batcher, 30)
    s.wait_ready(*s.c.nodes)
    added = [s.count(n, "reset_queued") for n in s.c.nodes]
    assert max(added) <= 3, f"the conductors' calls have added {added} resets"
    assert_one_history(s)


@scenario(like="base", **OUTSIDE)
def base_is_stopped_before_its_first_status(s):
    """The leader's client restarts, and gets a stop before a status shows its reset. No health check adds another."""
    begin_outside(s)
    old = s.c.wait_sequencer()
    old.stop_op_node()
    cl.wait_for(lambda: "command=stop result=unreachable" in old.log_text(), 10, "a stop to fail")
    old.start_op_node("--sequencer.stopped", f"--sim=first_reset_ms={RESET_MS}", "--sim=l1_delay_ms=600")
    cl.wait_for(lambda: old.status()["client"]["first_reset"], 10, "the reset")
    s.wait_ready(old)
    assert s.count(old, "reset_queued") == 1, f"the conductor's calls have added {s.count(old, 'reset_queued')} resets"


@scenario(like="base", **OUTSIDE)
def base_dies_in_its_first_reset(s):
    """The health checks keep their pace while the client is gone, although its reset never ended."""
    def checks():
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=5) as page:
            return sum(int(line.split()[-1]) for line in page if line.startswith(b"op_conductor_healthchecks_count"))

    n, [port] = s.c.nodes[2], cl.free_ports(1)
    s.node_flags[n.index] = ["--metrics.enabled", "--metrics.addr=127.0.0.1", f"--metrics.port={port}"]
    begin_outside(s)
    n.stop_op_node()
    n.start_op_node("--sequencer.stopped", "--sim=first_reset_ms=60000")
    cl.wait_for(lambda: n.status()["client"]["first_reset"], 10, "the reset")
    n.stop_op_node()
    before = checks()
    time.sleep(3)
    assert 0 < checks() - before < 50, f"{checks() - before} health checks in 3 s"
    n.start_op_node("--sequencer.stopped")
    s.wait_ready(n)


@pytest.mark.production_timing
@scenario(like="base", l1_rpc=True, sim=["--l1-block-time-ms=1000"])
def base_builds_on_a_lost_origin(s):
    """After an L1 reorg, no client leaves the orphaned blocks. The chain stops until an operator rewinds them."""
    lead = s.c.wait_sequencer()
    s.wait_moving(25)
    first = s.c.reorg_l1(3)
    last_good = first_on_origin(lead, first, s.el_head(lead)) - 1
    cl.wait_for(lambda: all("client_on_orphaned_blocks" in findings(n) for n in s.c.nodes), 20, "doctor to report it")
    assert f"to block {last_good} " in findings(lead)["client_on_orphaned_blocks"]["fix"]
    cl.wait_for(lambda: not s.sequencing_nodes(), 5, "the sequencer to stop")
    stopped_ms = wall_ms()
    time.sleep(5)
    assert not journal(s, "acknowledged", stopped_ms), "orphaned blocks were acknowledged after the stop"
    for n in s.c.nodes:
        s.switch(n, no_sync=1)
    for n in s.c.nodes:
        s.switch(n, rewind=s.el_head(n) - last_good)
    wait_acknowledged(s, 3, 40)
    assert min(e["number"] for e in journal(s, "acknowledged", stopped_ms)) == last_good + 1
    s.wait_ready(*s.c.nodes)


@pytest.mark.production_timing
@scenario(like="base", flags=["--raft.heartbeat-timeout=1s"])
def base_retries_an_invalid_block(s):
    """A follower's client gets a block with a wrong hash, and imports nothing else until it is restarted. That takes
    over 30 s. With the default election timeout, a busy machine that delays both followers by 0.3 s in that time would
    cause an election."""
    lead = s.c.wait_sequencer()
    n = s.others(lead)[0]
    pid, envelope = s.sim(n)["pid"], lead.call("conductor_latestUnsafePayload")
    envelope["executionPayload"] |= {"blockHash": "0x" + "11" * 32, "blockNumber": hex(s.el_head(lead) + 20)}
    with s.no_handover():
        n.node_call("admin_postUnsafePayload", envelope)
        s.wait_restarted(n, pid, 60)
        s.wait_caught_up(n)


@pytest.mark.production_timing
@scenario(like="base", **OUTSIDE)
def base_is_wedged_before_its_conductor_starts(s):
    """A stopped sequencer that retries its commit says that it is inactive. A new conductor must not believe it."""
    begin_outside(s)
    old = s.c.wait_sequencer()
    with frozen_conductor(old):
        s.c.wait_sequencer(10, not_this=old)
    cl.wait_for(lambda: "client_stuck" in findings(old), 20, "doctor to report the client")
    old.stop()
    s.switch(old, lose_commits=50)  # For half a second, so the first health check ends before a commit arrives.
    s.start(old)
    old.wait_rpc()

    def is_reported():
        assert not is_ready(old), f"{old.name} is ready although its client repeats a refused commit"
        return old.status()["client"] and old.status()["client"]["trouble"] == "wedged"

    cl.wait_for(is_reported, 20, "the new conductor to report the client")
    old.stop_op_node()
    old.start_op_node("--sequencer.stopped")
    s.wait_ready(old)
    can_lead(s, old)
    assert_one_history(s)
