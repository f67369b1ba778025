#!/usr/bin/env python3
"""Commits that do not come from the node's own consensus client, and that the conductor must reject."""
import os
import sys
import time

from support import LONG_ELECTION_TIMEOUT, cl, run_cases, running_cluster


def rejection(node, envelope, **changes):
    payload = {**envelope["executionPayload"], "blockHash": "0x" + os.urandom(32).hex(), **changes}
    try:
        node.call("conductor_commitUnsafePayload", {**envelope, "executionPayload": payload})
    except cl.RpcError as error:
        return str(error)
    raise AssertionError(f"{node.name} accepted the block")


def future_block(bin_dir):
    with running_cluster(bin_dir, block_time_ms=1000, flags=[LONG_ELECTION_TIMEOUT]) as c:
        def is_rejected_as_future():
            """If the sequencer commits first, the block is rejected as a conflict instead."""
            lead = c.wait_sequencer()
            envelope = lead.call("conductor_latestUnsafePayload")
            head = envelope["executionPayload"]
            return "ahead of the clocks of a quorum" in rejection(
                lead, envelope, parentHash=head["blockHash"], blockNumber=hex(int(head["blockNumber"], 16) + 1),
                timestamp=hex(int(time.time()) + 60))

        cl.wait_for(is_rejected_as_future, 20, "the rejection of the timestamp")
        c.wait_blocks(2, 20)


def kona_is_spared(bin_dir):
    with running_cluster(bin_dir, like="kona", block_time_ms=1000, flags=[LONG_ELECTION_TIMEOUT]) as c:
        envelope = c.wait_sequencer().call("conductor_latestUnsafePayload")
        pids = [n.child_pid("op-node") for n in c.nodes]
        assert all(pids)
        for n in c.nodes:
            rejection(n, envelope)
        c.wait_blocks(2, 20)
        assert [n.child_pid("op-node") for n in c.nodes] == pids, "a kona-node was restarted"


CASES = {"future_block": future_block, "kona_is_spared": kona_is_spared}

if __name__ == "__main__":
    sys.exit(run_cases(CASES, sys.argv))
