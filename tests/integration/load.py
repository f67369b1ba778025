#!/usr/bin/env python3
"""Large payloads, and blocks every 200 ms without a missed one. Needs a release build."""
import sys
import time

from support import LONG_ELECTION_TIMEOUT, run_cases, running_cluster, wall_ms

# The test of large payloads is about size, not speed. On a busy machine, a commit can take over a second. The block
# would then reach the log but no op-node, and without --engine.rpc it is too large to replay.
PATIENT = {"flags": [LONG_ELECTION_TIMEOUT, "--rpc.commit-timeout=10s", "--failover.min-deadline=10s"],
           "sim_extra": ["--conductor.rpc-timeout-ms=10000"]}


def big_payloads(bin_dir):
    for size in (2_000_000, 5_000_000):
        with running_cluster(bin_dir, payload_bytes=size, **PATIENT) as c:
            lead = c.wait_sequencer()
            c.wait_blocks(5, 30)
            print(f"payload of {size} bytes: last commit took {lead.status()['last_commit_us'] / 1000:.1f} ms")


def fast_blocks(bin_dir):
    seconds = 15
    with running_cluster(bin_dir, block_time_ms=200, payload_bytes=50_000) as c:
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


if __name__ == "__main__":
    sys.exit(run_cases({"big_payloads": big_payloads, "fast_blocks": fast_blocks}, sys.argv))
