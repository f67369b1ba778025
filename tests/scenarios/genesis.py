"""A new chain is deployed ahead of its genesis time. No block is due until then, so nothing is a fault."""
import json
import time

import pytest

from blocks import journal, wait_acknowledged
from scene import cl, variants

pytestmark = pytest.mark.production_timing

OPTIONS = {"form": False, "block_time_ms": 1000, "flags": ["--healthcheck.unsafe-interval=3"]}


def begin_before_genesis(s, wait_s):
    """The cluster either has no consensus head, or an operator has made the genesis block the consensus head."""
    s.c.genesis_time = int(time.time()) + wait_s
    s.start_all()
    s.c.form()
    lead = s.c.wait_sequencer()
    if s.name.endswith("adopted"):
        lead.ctl("adopt-head", "0", s.sim(lead)["head_hash"], "--yes")
        assert lead.status()["unsafe_head"]["number"] == 0
    s.wait_ready(*s.c.nodes)


def assert_all_is_well(s):
    for n in s.c.nodes:
        status = n.status()
        assert n.call("conductor_sequencerHealthy") and status["ready_reason"] == "ready", f"{n.name}: {status}"
        assert not status["stall_ms"], f"{n.name} measures a stall"


def assert_doctor_is_content(s):
    for n in s.c.nodes:
        findings = json.loads(n.ctl("doctor", "--json", code=None))
        faults = [f for f in findings if f["severity"] != "ok"]
        assert findings and not faults, f"{n.name}: {faults}"


@variants(headless=OPTIONS, adopted=OPTIONS)
def waiting_for_a_future_genesis(s):
    """The wait outlasts the unsafe interval and every deadline. The nodes stay ready, and the same leader builds the
    first block without a stall."""
    begin_before_genesis(s, 26)
    with s.no_handover():
        while time.time() < s.c.genesis_time - 3:
            assert_all_is_well(s)
            time.sleep(0.2)
        assert_doctor_is_content(s)
        while not journal(s, "acknowledged"):
            assert time.time() < s.c.genesis_time + 5, "the first block is late"
            assert_all_is_well(s)
            time.sleep(0.2)
        wait_acknowledged(s)
    for n in s.c.nodes:
        assert not [e for e in map(json.loads, n.ctl("events", "--json").splitlines()) if "stall" in e["subject"]]


@variants(headless=OPTIONS, adopted=OPTIONS)
def leadership_moves_before_genesis(s):
    """A transfer waits for no block, and a leader whose op-node dies is replaced. A leader that then misses the first
    block is replaced too."""
    begin_before_genesis(s, 20)
    first = s.c.wait_sequencer()
    second = s.others(first)[0]
    s.wait_seen(second, "ready")
    began = time.monotonic()
    assert s.transfer(first, second) is None
    assert time.monotonic() - began < 2, "the transfer has waited for a block"
    assert s.c.wait_sequencer() is second
    second.kill_child("op-node")
    third = s.c.wait_sequencer(not_this=second)
    s.switch(third, slow_commit_ms=60_000)
    assert time.time() < s.c.genesis_time, "the genesis time has passed"
    cl.wait_for(lambda: journal(s, "acknowledged"), s.c.genesis_time + 10 - time.time(), "the first block")
    assert s.c.leader() is not third
    s.switch(third, slow_commit_ms=0)
