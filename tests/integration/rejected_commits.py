"""Commits that do not come from the node's own consensus client, and that the conductor must reject."""
import os
import time

import pytest

from support import cl

pytestmark = pytest.mark.sanitizers


def rejection(node, envelope, **changes):
    payload = {**envelope["executionPayload"], "blockHash": "0x" + os.urandom(32).hex(), **changes}
    try:
        node.call("conductor_commitUnsafePayload", {**envelope, "executionPayload": payload})
    except cl.RpcError as error:
        return str(error)
    raise AssertionError(f"{node.name} accepted the block")


def test_future_block(clusters):
    with clusters.running(block_time_ms=1000) as c:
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


def test_kona_is_spared(clusters):
    with clusters.running(like="kona", block_time_ms=1000) as c:
        envelope = c.wait_sequencer().call("conductor_latestUnsafePayload")
        pids = [n.child_pid("op-node") for n in c.nodes]
        assert all(pids)
        for n in c.nodes:
            rejection(n, envelope)
        c.wait_blocks(2, 20)
        assert [n.child_pid("op-node") for n in c.nodes] == pids, "a kona-node was restarted"
