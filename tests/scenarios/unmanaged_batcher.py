"""What the conductors learn about an operator's own op-batcher from its calls, and about its funds from L1."""
import json
import time

import pytest

from managed_batcher import FAST_L1, wait_working
from scene import cl, scenario

NO_CANDIDATES = {"batchers": {"candidates": ()}, "sim": FAST_L1}


def batcher_findings(node):
    findings = json.loads(node.ctl("doctor", "--json", code=None))
    return {f["code"] for f in findings if "batcher" in f["code"] and f["severity"] in ("warning", "error")}


def wait_findings(node, codes, timeout):
    began = time.monotonic()
    cl.wait_for(lambda: batcher_findings(node) == codes, timeout, f"the findings {codes} about op-batcher", 0.5)
    print(f"  doctor had the findings {codes or '{}'} after {time.monotonic() - began:.0f} s")


def start_unmanaged(s, name="unmanaged"):
    s.c.batchers.start_unmanaged(name)
    s.c.batchers.wait_safe(s.c.wait_sequencer())


@pytest.mark.nightly
@scenario(**NO_CANDIDATES)
def an_unmanaged_op_batcher_dies_with_the_leader(s):
    """Only the leader has seen its calls, but the others name it within two minutes, and until it calls again."""
    start_unmanaged(s)
    lead = s.c.wait_sequencer()
    s.wait_moving(25)
    assert not batcher_findings(lead)
    s.c.batchers.stop_unmanaged()
    lead.kill_tree()
    heir = s.c.wait_sequencer(30, not_this=lead)
    wait_findings(heir, {"batcher_not_running"}, 120)
    start_unmanaged(s)
    wait_findings(heir, set(), 20)


@scenario(l1_rpc=True, **NO_CANDIDATES)
def an_unmanaged_op_batcher_is_doubled_and_runs_dry(s):
    """The two faults get findings of their own."""
    start_unmanaged(s)
    lead = s.c.wait_sequencer()
    assert not batcher_findings(lead)
    start_unmanaged(s, "twin")
    wait_findings(lead, {"batcher_duplicated"}, 30)
    s.c.batchers.stop_unmanaged("twin")
    for gwei, is_named in ((150_000, True), (10**9, False)):
        s.switch_all(batcher_gwei=gwei)
        for n in s.c.nodes:
            n.ctl("restart", "healthd")  # This spares the wait for the next reading.
        cl.wait_for(lambda: ("batcher_funds_empty" in batcher_findings(lead)) == is_named, 30, "the balance", 0.5)


@pytest.mark.nightly
@scenario(**NO_CANDIDATES)
def an_unmanaged_op_batcher_is_taken_over(s):
    """The members become candidates one by one, but start no op-batcher until the operator's own has stopped."""
    b = s.c.batchers
    start_unmanaged(s)
    b.candidates = None
    s.restart_in_turn()
    s.wait_moving(200, 60)
    assert {e["node"] for e in b.events("started")} == {"unmanaged"}
    b.stop_unmanaged()
    began = time.monotonic()
    wait_working(s, 120)
    print(f"  the safe head advanced again after {time.monotonic() - began:.0f} s")
    wait_findings(s.c.wait_sequencer(), set(), 20)
