#!/usr/bin/env python3
"""Tests that tests/bench/run --peer needs no more than the Go op-conductor has: peer_test.py BUILD_DIR

Our own conductor stands in for it. The benchmark's calls pass a filter that takes away what only ours can do.
"""
import pathlib
import sys
import tempfile
import unittest
from unittest import mock

import peer
from tools import Figures, cl

GO_METHODS = {f"conductor_{name}" for name in """
    active addServerAsNonvoter addServerAsVoter clusterMembership commitUnsafePayload leader leaderOverridden
    leaderWithID overrideLeader pause paused removeServer resume sequencerHealthy stop stopped transferLeader
    transferLeaderToServer""".split()}


def call_as_go(node, method, *params, **options):
    # No RpcError: the benchmark would take it for a node that is not ready, and wait.
    assert method in GO_METHODS or not method.startswith("conductor_"), f"the Go op-conductor has no {method}"
    if method == "conductor_resume":
        assert any(n.op_node_answers()["head"] for n in node.cluster.nodes), \
            "the Go op-conductor starts no sequencer before it has seen a block"
    return cl.Node.call(node, method, *params, **options)


def ask_once(port, methods, seconds):
    """In place of wrk, which the tests do not install."""
    for method in methods:
        assert method in GO_METHODS or not method.startswith("conductor_"), f"the Go op-conductor has no {method}"
        cl.rpc(port, method)
    return 1, 1


class PeerTest(unittest.TestCase):
    build = None

    def setUp(self):
        self.dir = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="op-conductor-test-")))
        self.enterContext(mock.patch.object(peer.EitherNode, "call", call_as_go))
        self.figures = Figures()
        self.bin_dir = self.build / "bin"
        self.executable = self.bin_dir / "op-conductor"

    def test_commits(self):
        """With both sides, so that one gets its commits long after its sequencer has stopped."""
        executables = dict.fromkeys(peer.SIDES, self.executable)
        with mock.patch.object(peer, "counts", lambda quick: {"10 KB": 3}), \
                mock.patch.object(peer.traffic, "wrk", ask_once):
            peer.commit_rounds(self.figures, self.build / "bench", self.dir, executables, quick=True,
                               only_commits=False)
        for side in peer.SIDES:
            self.assertGreater(self.figures.get(f"{side}: commit json 10 KB p50"), 0)
        self.assertGreater(self.figures.get("floor commit 10 KB p50"), 0)

    def test_cost(self):
        with mock.patch.object(peer, "LOADS", [("idle", 200, 1000)]):
            peer.costs(self.figures, "peer", self.executable, self.bin_dir, self.dir, seconds=0.1)
        self.assertGreater(self.figures.get("peer: idle: leader PSS"), 0)

    def test_failovers(self):
        peer.failovers(self.figures, "peer", self.executable, self.bin_dir, self.dir, trials=1)
        for fault in peer.FAULTS:
            self.assertEqual(self.figures.get(f"peer: {fault} trials"), 1, fault)


if __name__ == "__main__":
    PeerTest.build = pathlib.Path(sys.argv.pop(1)).resolve()
    unittest.main()
