"""Large payloads, and blocks every 200 ms without a missed one."""
import time

import pytest

from support import wall_ms

# The test of large payloads is about size, not speed. On a busy machine, a commit can take over a second. The block
# would then reach the log but no op-node, and without --engine.rpc it is too large to replay.
PATIENT = {"flags": ["--rpc.commit-timeout=10s"], "sim_extra": ["--conductor.rpc-timeout-ms=10000"]}


def test_big_payloads(clusters):
    for size in (2_000_000, 5_000_000):
        with clusters.running(payload_bytes=size, **PATIENT) as c:
            lead = c.wait_sequencer()
            c.wait_blocks(5, 30)
            print(f"payload of {size} bytes: last commit took {lead.status()['last_commit_us'] / 1000:.1f} ms")


@pytest.mark.alone
@pytest.mark.production_timing
def test_fast_blocks(clusters):
    seconds = 15
    with clusters.running(block_time_ms=200, payload_bytes=50_000) as c:
        lead = c.wait_sequencer()
        time.sleep(2)  # formation is over
        start = wall_ms()
        time.sleep(seconds)
        verdict = c.check_journals("--between", start, wall_ms())
        print(f"200 ms blocks for {seconds} s: {verdict['acknowledged']} acknowledged, {verdict['missed_slots']} missed "
              f"slots, longest gap {verdict['longest_gap_ms']} ms")
        assert verdict["acknowledged"] >= seconds * 5 - 2, verdict
        assert verdict["commits_failed"] == 0, verdict
        assert c.leader() is lead, "leadership changed on an idle machine"
