#!/usr/bin/env python3
"""Tests op-node-sim with a fake conductor: sim_test.py PATH_TO_OP_NODE_SIM [unittest arguments]"""
import http.client
import json
import os
import pathlib
import re
import signal
import subprocess
import time

import sim_nodes
from sim_nodes import BLOCK_MS, PATIENCE_S, FakeConductor, RpcError, SimCase, rpc, wait_for


def ignores(pid, number):
    mask = re.search(r"^SigIgn:\s*(\w+)", pathlib.Path(f"/proc/{pid}/status").read_text(), re.M)[1]
    return int(mask, 16) >> (number - 1) & 1


class SimTest(SimCase):
    # ---- without a conductor ----

    def test_chain_without_conductor_survives_a_kill(self):
        a = self.node("a")
        a.wait_head(5)
        a.end(signal.SIGKILL)
        before = a.events("adopted")[-1]
        a.start()
        a.wait_head(before["number"] + 3)
        self.assertEqual(a.end(), 0)
        self.assertGreater(self.check_journals()["acknowledged"], 7)

    def test_loses_blocks_on_request(self):
        a = self.node("a")
        a.wait_head(6)
        a.call("admin_stopSequencer")  # or the kill may fall between a block's file and its line in the journal
        a.end(signal.SIGKILL)
        head = a.events("adopted")[-1]["number"]
        a.start("--lose-blocks=3", "--sequencer.stopped")
        self.assertEqual(a.head(), head - 3)
        self.assertEqual(len(a.events("lost")[0]["abandoned"]), 3)
        a.end()
        a.start("--sequencer.stopped")
        self.assertEqual(a.head(), head - 3)

    def test_damaged_block_file_is_cut(self):
        a = self.node("a")
        a.wait_head(4)
        a.call("admin_stopSequencer")
        a.end(signal.SIGKILL)
        head = a.events("adopted")[-1]["number"]
        path = next((a.dir / "blocks").iterdir())
        data = bytearray(path.read_bytes())
        data[-10] ^= 1
        path.write_bytes(data)
        a.start("--sequencer.stopped")
        self.assertEqual(a.head(), head - 1)

    def assert_stands_still(self, node, head):
        time.sleep(3 * BLOCK_MS / 1000)
        self.assertEqual((node.head(), node.call("admin_sequencerActive")), (head, True))

    def test_limit_of_the_safe_lag(self):
        a = self.node("a", "--sim=safe_after_blocks=1000000", env={"OP_NODE_SEQUENCER_MAX_SAFE_LAG": "3"})
        a.wait_head(3)
        self.assert_stands_still(a, 3)
        a.call("admin_startSequencer", a.call("admin_stopSequencer"))
        a.wait_head(4)
        self.assert_stands_still(a, 4)
        a.set(safe_after_blocks=1)
        a.wait_head(8)

    def test_last_batched_block(self):
        a = self.node("a", "--sim=safe_after_blocks=1", "--sim=last_batched=2")
        a.wait_head(6)
        self.assertEqual(a.sync_status()["safe_l2"]["number"], 2)
        a.set(last_batched=0)
        a.wait_head(a.head() + 3)
        self.assertGreater(a.sync_status()["safe_l2"]["number"], 2)

    def test_without_l1(self):
        a = self.node("a", "--l1-block-time-ms=100")
        a.wait_head(1)
        a.set(no_l1=1)
        before = a.sync_status()
        a.wait_head(before["unsafe_l2"]["number"] + 3)
        for name in ("head_l1", "current_l1", "safe_l2"):
            self.assertEqual(a.sync_status()[name]["hash"], before[name]["hash"])
        a.call("admin_startSequencer", a.call("admin_stopSequencer"))
        head = a.head()
        self.assert_stands_still(a, head)
        a.set(no_l1=0)
        a.wait_head(head + 1)

    def test_all_derive_the_same_blocks_after_the_sequencing_window(self):
        args = ("--l1-block-time-ms=200", f"--genesis-time={int(time.time()) - 2}", "--sequencer.stopped", "--sim=seq_window=5")
        a, b = self.node("a", *args), self.node("b", *args)
        for n in (a, b):
            n.wait_head(8)
            status = n.sync_status()
            self.assertEqual(status["safe_l2"], status["unsafe_l2"])
            self.assertLessEqual(status["safe_l2"]["l1origin"]["number"] + 5, status["head_l1"]["number"])
        self.assertEqual(a.events("adopted")[7]["hash"], b.events("adopted")[7]["hash"])

    def test_gossip_and_catching_up(self):
        a = self.node("a")
        b = self.node("b", "--sequencer.stopped=true", "--peer", a.url)
        b.wait_head(3)
        self.assertTrue(any(e["via"] == "sync" for e in b.events("adopted")))
        a.set(peers=[b.url])
        wait_for("gossiped blocks", lambda: any(e["via"] == "gossip" for e in b.events("adopted")))
        b.end(signal.SIGKILL)
        a.wait_head(a.head() + 3)
        b.start()
        wait_for("b to catch up", lambda: b.head() >= a.head() - 1)
        self.check_journals()

    def test_dropped_gossip_is_fetched(self):
        a = self.node("a")
        b = self.node("b", "--sequencer.stopped", "--peer", a.url)
        a.set(peers=[b.url], gossip_drop_out=50)
        # By chance, ten blocks in a row may all get through.
        wait_for("a fetched block", lambda: any(e["via"] == "sync" for e in b.events("adopted")))
        b.wait_head(10)

    def test_equal_genesis_and_real_looking_blocks(self):
        a = self.node("a", "--genesis-time=1700000000", "--sequencer.stopped")
        b = self.node("b", "--genesis-time=1700000000", "--sequencer.stopped")
        self.assertEqual(a.head_hash(), b.head_hash())
        a.call("admin_startSequencer", a.head_hash())
        a.wait_head(2)
        block = rpc(a.el_port, "eth_getBlockByNumber", "0x2", False)
        self.assertEqual(block["hash"], rpc(a.el_port, "eth_getBlockByHash", block["hash"], False)["hash"])
        self.assertEqual((block["number"], block["difficulty"], block["nonce"]), ("0x2", "0x0", "0x0000000000000000"))
        self.assertLess(abs(int(block["timestamp"], 16) - time.time()), PATIENCE_S)
        self.assertIsNone(rpc(a.el_port, "eth_getBlockByNumber", "0xffffff", False))
        self.assertEqual(rpc(a.el_port, "eth_syncing"), False)

    def test_a_start_is_noticed_late_or_with_a_question(self):
        def start_to_seal_ms(node, ask):
            node.call("admin_startSequencer", node.head_hash())
            if ask:
                node.call("optimism_outputAtBlock", "0x0")
            wait_for("a sealed block", lambda: node.events("sealed"))
            return node.events("sealed")[0]["t"] - node.events("sequencer_started")[0]["t"]

        late = self.node("a", "--sequencer.stopped", "--block-time-ms=500")
        self.assertGreaterEqual(start_to_seal_ms(late, False), 990)
        asked = self.node("b", "--sequencer.stopped", "--block-time-ms=5000", f"--genesis-time={int(time.time()) - 3}")
        self.assertLess(start_to_seal_ms(asked, True), 9000)

    # ---- with a conductor ----

    def test_commits_then_gossips(self):
        conductor, (a, b) = self.with_conductor("a", "b")
        self.assertFalse(a.call("admin_sequencerActive"))
        a.call("admin_startSequencer", a.head_hash())
        self.assertTrue(a.call("admin_sequencerActive"))
        b.wait_head(5)
        head = a.call("admin_stopSequencer")
        self.assertEqual(head, a.head_hash())
        wait_for("b at a's head", lambda: b.head_hash() == head)
        self.assertEqual(sorted(conductor.payloads), list(range(1, a.head() + 1)))
        b.call("admin_startSequencer", head)
        b.wait_head(a.head() + 3)
        verdict = self.check_journals()
        self.assertEqual(set(verdict["blocks_per_node"]), {"a", "b"})

    def test_refused_commit_is_tried_twice_and_not_gossiped(self):
        conductor, (a, b) = self.with_conductor("a", "b")
        conductor.refuse = 2
        a.call("admin_startSequencer", a.head_hash())
        b.wait_head(2)
        failed = a.events("commit_failed")
        self.assertEqual(len(failed), 1)
        self.assertIn("node is not the leader", failed[0]["text"])
        first = [(t, p["blockHash"]) for t, p in conductor.commits if p["blockNumber"] == "0x1"]
        self.assertEqual(len(first), 3)
        self.assertEqual(len({hash_ for _, hash_ in first}), 1)  # the same block again
        self.assertGreaterEqual(first[1][0] - first[0][0], 0.04)
        self.assertGreaterEqual(first[2][0] - first[1][0], 0.9)
        self.check_journals()

    def test_rebuilds_on_request(self):
        conductor, (a,) = self.with_conductor("a")
        a.set(rebuild=True)
        conductor.refuse = 2
        a.call("admin_startSequencer", a.head_hash())
        a.wait_head(1)
        self.assertEqual(len({p["blockHash"] for _, p in conductor.commits if p["blockNumber"] == "0x1"}), 2)

    def test_slow_conductor_fails_the_commit(self):
        conductor, (a,) = self.with_conductor("a", commit_timeout_ms=1000)
        conductor.delay_s = 3
        a.call("admin_startSequencer", a.head_hash())
        wait_for("a failed commit", lambda: a.events("commit_failed"))
        self.assertEqual(a.head(), 0)
        self.assertEqual(a.events("gossiped"), [])
        conductor.delay_s = 0
        a.wait_head(1)

    def test_start_is_checked(self):
        conductor, (a,) = self.with_conductor("a")
        with self.assertRaisesRegex(RpcError, "block hash does not match: head 0x.*:0, received 0x11"):
            a.call("admin_startSequencer", "0x" + "11" * 32)
        conductor.leader = False
        with self.assertRaisesRegex(RpcError, "sequencer is not the leader, aborting"):
            a.call("admin_startSequencer", a.head_hash())
        with self.assertRaisesRegex(RpcError, "sequencer not running"):
            a.call("admin_stopSequencer")
        with self.assertRaisesRegex(RpcError, "-32602"):
            a.call("admin_startSequencer", "0x12")
        with self.assertRaisesRegex(RpcError, "-32602 missing value"):
            a.call("admin_startSequencer")
        conductor.leader = True
        a.call("admin_startSequencer", a.head_hash())
        with self.assertRaisesRegex(RpcError, "sequencer already running"):
            a.call("admin_startSequencer", a.head_hash())
        conductor.close()
        a.call("admin_stopSequencer", timeout=PATIENCE_S)
        with self.assertRaisesRegex(RpcError, "sequencer leader check failed"):
            a.call("admin_startSequencer", a.head_hash(), timeout=PATIENCE_S)

    def test_override_goes_on_without_the_conductor(self):
        conductor, (a,) = self.with_conductor("a")
        conductor.leader = False
        a.call("admin_overrideLeader")
        a.call("admin_startSequencer", a.head_hash())
        a.wait_head(2)
        self.assertEqual(conductor.commits, [])

    def test_posted_payloads(self):
        conductor, (a, b) = self.with_conductor("a", "b")
        a.set(peers=[])
        b.set(peers=[])
        a.call("admin_startSequencer", a.head_hash())
        a.wait_head(3)
        a.call("admin_stopSequencer")
        one, two, three = (conductor.payloads[n] for n in (1, 2, 3))
        bad = json.loads(json.dumps(one))
        bad["executionPayload"]["gasUsed"] = "0x1"
        with self.assertRaisesRegex(RpcError, "payload has bad block hash: 0x.*, actual block hash is: 0x"):
            b.call("admin_postUnsafePayload", bad)
        b.set(refuse_posted=True)
        with self.assertRaises(RpcError):
            b.call("admin_postUnsafePayload", one)
        b.set(refuse_posted=False, ignore_posted=True)
        self.assertIsNone(b.call("admin_postUnsafePayload", one))
        self.assertEqual(b.head(), 0)
        b.set(ignore_posted=False)
        b.call("admin_postUnsafePayload", two)  # a gap: waits
        self.assertEqual(b.head(), 0)
        b.call("admin_postUnsafePayload", one)
        self.assertEqual(b.head(), 2)
        b.set(adopt_delay_ms=300)
        b.call("admin_postUnsafePayload", three)
        b.wait_head(3)
        # By the simulator's clock, since our own question may come late. Its two clocks round differently.
        self.assertGreaterEqual(b.events("adopted")[-1]["t"] - b.events("posted")[-1]["t"], 290)
        b.set(adopt_delay_ms=0)
        # Another block in the place of one that is there is ignored.
        forced_ms = time.time() * 1000
        a.set(rewind=a.head() - 2)  # it may have built more than three before it stopped
        a.call("admin_startSequencer", a.head_hash())
        a.wait_head(3)
        a.call("admin_stopSequencer")
        other = conductor.payloads[3]
        self.assertNotEqual(other["executionPayload"]["blockHash"], three["executionPayload"]["blockHash"])
        b.call("admin_postUnsafePayload", other)
        self.assertEqual(b.head_hash(), three["executionPayload"]["blockHash"])
        self.check_journals(f"--forced-at={forced_ms}")

    def test_boost_health(self):
        _, (a,) = self.with_conductor("a")
        for status in (200, 206, 503):
            a.set(boost_status=status)
            conn = http.client.HTTPConnection("127.0.0.1", a.el_port, timeout=10)
            self.addCleanup(conn.close)
            conn.request("GET", "/healthz")
            self.assertEqual(conn.getresponse().status, status)

    def test_fork(self):
        conductor, (a, b) = self.with_conductor("a", "b")
        a.call("admin_startSequencer", a.head_hash())
        b.wait_head(5)
        a.call("admin_stopSequencer")
        wait_for("equal heads", lambda: a.head_hash() == b.head_hash())
        height, before = a.head(), b.head_hash()
        b.set(fork=2)
        self.assertEqual(b.head(), height)
        self.assertNotEqual(b.head_hash(), before)
        self.assertEqual(len(b.events("rewind")), 0)  # nobody gave anything up
        self.assertEqual(len(b.events("lost")), 1)
        self.check_journals()

    def test_large_payload(self):
        conductor = FakeConductor()
        self.addCleanup(conductor.close)
        # Time enough also for a slow Python to read it.
        a = self.node("a", "--conductor.enabled", "--conductor.rpc", conductor.url, "--sequencer.stopped",
                      "--payload-bytes=5000000", "--conductor.rpc-timeout-ms=20000")
        b = self.node("b", "--sequencer.stopped", "--peer", a.url)
        a.set(peers=[b.url])
        a.call("admin_startSequencer", a.head_hash())
        b.wait_head(2)
        size = sum(len(t) // 2 - 1 for t in conductor.payloads[1]["executionPayload"]["transactions"])
        self.assertEqual(size, 5000000 + 264)

    # ---- misbehaviour ----

    def test_hang_and_wake(self):
        a = self.node("a")
        a.wait_head(1)
        a.set(hang=True)
        head = a.head()
        with self.assertRaises(OSError):
            a.call("optimism_syncStatus", timeout=1)
        with self.assertRaises(OSError):
            rpc(a.el_port, "eth_blockNumber", timeout=1)
        self.assertLessEqual(a.head(), head + 1)
        a.set(hang=False)
        a.wait_head(head + 2)
        a.call("optimism_syncStatus")

    def test_frozen_head(self):
        a = self.node("a")
        a.wait_head(1)
        a.set(freeze_head=True)
        head = a.head()
        time.sleep(3 * BLOCK_MS / 1000)
        self.assertEqual(a.head(), head)
        self.assertTrue(a.call("admin_sequencerActive"))
        a.set(freeze_head=False)
        a.wait_head(head + 1)

    def test_crash_and_exit(self):
        a = self.node("a", "--sim", "exit=3@300")
        self.assertEqual(a.process.wait(timeout=PATIENCE_S), 3)
        a.args = ()
        a.start()
        with self.assertRaises(OSError):
            a.set(crash=True)
        self.assertNotEqual(a.process.wait(timeout=PATIENCE_S), 0)

    def test_ignores_sigterm(self):
        a = self.node("a", "--sim=ignore_sigterm=1")
        a.wait_head(1)
        a.process.send_signal(signal.SIGTERM)
        a.wait_head(a.head() + 2)
        self.assertEqual(a.end(signal.SIGQUIT), 2)
        self.assertIn("goroutine 1", (a.dir / "log").read_text())
        a.args = ("--sim=ignore_sigterm=2",)
        a.start()
        head = a.head()
        a.process.send_signal(signal.SIGTERM)
        a.process.send_signal(signal.SIGQUIT)
        a.wait_head(head + 2)

    def test_flood_and_grandchildren(self):
        a = self.node("a", "--sequencer.stopped")
        a.set(flood=20000, grandchildren=2)
        wait_for("much output", lambda: (a.dir / "log").stat().st_size > 1000000)
        children = [int(p) for p in
                    pathlib.Path(f"/proc/{a.process.pid}/task/{a.process.pid}/children").read_text().split()]
        self.assertEqual(len(children), 2)
        self.assertEqual(a.end(), 0)
        for pid in children:
            wait_for("a grandchild to ignore SIGTERM", lambda pid=pid: ignores(pid, signal.SIGTERM))
            os.kill(pid, signal.SIGTERM)  # they are still there, and stay
            os.kill(pid, 0)
            os.kill(pid, signal.SIGKILL)

    def test_stop_that_never_answers(self):
        a = self.node("a")
        a.wait_head(1)
        a.set(hang_stop=True)
        with self.assertRaises(OSError):
            a.call("admin_stopSequencer", timeout=1)
        wait_for("the sequencer to stop", lambda: not a.call("admin_sequencerActive"))

    def test_unknown_switch_and_bad_flags(self):
        a = self.node("a", "--sequencer.stopped")
        with self.assertRaisesRegex(RpcError, "no switch 'nonsense'"):
            a.set(nonsense=1)
        for args, text in ((["--nonsense"], "unknown flag"), ([], "--data-dir is required"),
                           (["--data-dir", self.dir, "--block-time-ms=x"], "bad value 'x'"),
                           (["--data-dir", self.dir, "--sim=nonsense=1"], "bad value 'nonsense=1'"),
                           (["--data-dir", self.dir, f"--rpc.port={a.rpc_port}"], "cannot listen on"),
                           (["--data-dir", "/proc/nothing"], "cannot create the data directory")):
            out = subprocess.run([sim_nodes.SIM, *args], capture_output=True, text=True, check=False, timeout=PATIENCE_S)
            self.assertEqual(out.returncode, 2, args)
            self.assertIn(text, out.stderr)

    def test_environment_like_op_node(self):
        a = self.node("a", env={"OP_NODE_SEQUENCER_STOPPED": "true", "OP_NODE_CONDUCTOR_ENABLED": "true",
                                "OP_NODE_CONDUCTOR_RPC": "http://127.0.0.1:1"})
        self.assertFalse(a.call("admin_sequencerActive"))
        self.assertTrue(a.call("admin_conductorEnabled"))


if __name__ == "__main__":
    sim_nodes.run()
