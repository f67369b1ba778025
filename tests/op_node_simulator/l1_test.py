#!/usr/bin/env python3
"""Tests what op-node-sim makes of L1 and of a broken execution client: l1_test.py PATH_TO_OP_NODE_SIM [unittest arguments]"""
import http.server
import time
import urllib.request

import sim_nodes
from sim_nodes import SimCase, rpc, wait_for
from true_l1 import l1_hash

NEVER_MS = 4_000_000_000  # about the most that a flag takes: 46 days


class L1Test(SimCase):
    def epochs(self, *names, l1_block_ms=600):
        """Nodes on a quick L1; the first one sequences, and the chain is some epochs long."""
        conductor, nodes = self.with_conductor(*names, args=[f"--l1-block-time-ms={l1_block_ms}", "--sim=reset_ms=100"])
        nodes[0].call("admin_startSequencer", nodes[0].head_hash())
        for n in nodes:
            n.wait_head(12)
        return conductor, nodes

    def origins(self, conductor):
        """Block number: (L1 number, L1 hash, sequence number), as the payloads say."""
        found = {}
        for number, envelope in list(conductor.payloads.items()):
            data = bytes.fromhex(envelope["executionPayload"]["transactions"][0][2:])[88:]
            found[number] = int.from_bytes(data[28:36]), "0x" + data[100:132].hex(), int.from_bytes(data[12:20])
        return found

    def reorg_l1(self, nodes, depth):
        """Replaces that many epochs of the shortest chain, and returns the first replaced L1 block.

        L1's head would be the wrong place to count from: it moves with the clock, and no block may build on it yet."""
        first = min(n.sync_status()["unsafe_l2"]["l1origin"]["number"] for n in nodes) - depth + 1
        for n in nodes:
            n.set(l1_reorg=-first)
        return first

    def wait_l1_block(self, node):
        head = node.l1("eth_blockNumber")
        wait_for("an L1 block", lambda: node.l1("eth_blockNumber") != head)

    def test_l1_endpoint(self):
        a = self.node("a", "--sequencer.stopped", "--l1-block-time-ms=200")

        def block(number):
            return a.l1("eth_getBlockByNumber", hex(number), False)

        self.assertEqual(a.l1("eth_chainId"), hex(a.call("optimism_rollupConfig")["l1_chain_id"]))
        head = a.sync_status()["head_l1"]
        number, old = head["number"], block(head["number"])
        self.assertEqual(old, {**head, "number": hex(number), "timestamp": hex(head["timestamp"])})
        self.assertEqual(block(number - 1)["hash"], old["parentHash"])
        self.assertIsNone(block(number + 1000))
        a.set(l1_rpc_stuck=True)
        latest = a.l1("eth_getBlockByNumber", "latest", False)
        a.set(l1_reorg=-number)
        wait_for("op-node's L1 to go on", lambda: a.sync_status()["head_l1"]["number"] > int(latest["number"], 16))
        self.assertEqual((a.l1("eth_blockNumber"), block(number)), (latest["number"], old))
        self.assertIsNone(block(int(latest["number"], 16) + 1))
        a.set(l1_rpc_stuck=False, l1_rpc_chain_id=1)
        self.assertEqual((a.l1("eth_chainId"), block(number)["hash"]), ("0x1", l1_hash([number], number)))
        self.assertNotEqual(block(number), old)
        a.set(l1_return=True)
        self.assertEqual(block(number), old)
        a.end()
        a.start()
        self.assertEqual(block(number), old)
        self.assertRaises(sim_nodes.RpcError, a.set, l1_return=True)

    def test_the_genesis_stays(self):
        """Also when L1 has replaced its origin, and when the node has dropped block 0."""
        args = ["--sequencer.stopped", f"--genesis-time={int(time.time())}"]
        a, b = self.node("a", *args), self.node("b", *args)
        config = b.call("optimism_rollupConfig")
        self.assertEqual(config["genesis"]["l2"]["hash"], b.head_hash())
        a.set(l1_reorg=-config["genesis"]["l1"]["number"])
        a.end()
        b.call("admin_startSequencer", b.head_hash())
        b.wait_head(3)

        class PeerWithoutOldBlocks(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                self.rfile.read(int(self.headers["Content-Length"]))
                self.send_response(200)
                self.end_headers()
                with urllib.request.urlopen(f"{b.url}/blocks", b"3", timeout=10) as blocks:
                    self.wfile.write(blocks.read())

            def log_message(self, *_):
                pass

        with http.server.HTTPServer(("127.0.0.1", 0), PeerWithoutOldBlocks) as peer:
            peer.timeout = sim_nodes.PATIENCE_S
            a.start(f"--peer=http://127.0.0.1:{peer.server_port}")
            peer.handle_request()
        wait_for("block 0 to be dropped", lambda: a.status()["oldest"] > 0)
        self.assertEqual(a.call("optimism_rollupConfig"), config)

    def test_in_follow_mode_only_a_sequencer_notices(self):
        conductor, (a, b) = self.epochs("a", "b")
        for n in (a, b):
            n.set(follow=True, safe_after_blocks=10_000, no_sync=True)
        conductor.refuse = 10_000
        wait_for("a refused commit", lambda: a.events("commit_failed"))
        first, height = self.reorg_l1([a, b], 2), a.head()
        for n in (a, b):
            self.assertIsNone(n.call("admin_resetDerivationPipeline"))
        wait_for("more refusals", lambda: len(a.events("commit_failed")) >= 3)
        self.assertEqual(len({e["hash"] for e in a.events("commit_failed")}), 1)
        self.assertEqual((a.head(), a.events("reset")), (height, []))
        a.call("admin_stopSequencer")
        conductor.refuse = 0
        a.call("admin_startSequencer", a.head_hash())
        landed = wait_for("the sequencer's reset", lambda: a.events("l1_rewind"))[0]["number"]
        self.assertEqual(self.origins(conductor)[landed][0], first - 1)
        a.wait_head(height + 2)
        self.assertEqual((b.head(), b.events("reset")), (height, []))
        b.set(safe_after_blocks=10, no_sync=False)
        b.wait_head(height + 2)
        self.assertEqual(b.events("reset"), [])
        self.check_journals()

    def test_epochs(self):
        conductor, (a,) = self.epochs("a")
        a.call("admin_stopSequencer")
        last = None
        for number, (l1, hash_, sequence) in sorted(self.origins(conductor).items()):
            if last:
                self.assertIn((l1, sequence), ((last[0], last[2] + 1), (last[0] + 1, 0)), number)
                self.assertEqual(hash_ == last[1], l1 == last[0])
            last = (l1, hash_, sequence)
        status = a.call("optimism_syncStatus")
        head = status["unsafe_l2"]
        self.assertEqual((head["l1origin"]["number"], head["l1origin"]["hash"], head["sequenceNumber"]), last)
        self.assertGreaterEqual(status["head_l1"]["number"], last[0])
        wait_for("safe blocks", lambda: a.call("optimism_syncStatus")["safe_l2"]["number"] == head["number"])

    def test_l1_reorg_resets_op_node(self):
        conductor, (a, b) = self.epochs("a", "b")
        first = self.reorg_l1([a, b], 3)
        for n in (a, b):
            wait_for("a reset", lambda n=n: n.events("l1_rewind"))
            landed = n.events("l1_rewind")[-1]["number"]
            self.assertEqual(self.origins(conductor)[landed][0], first - 1)
        a.wait_head(landed + 20)
        b.wait_head(landed + 18)
        self.assertTrue(a.call("admin_sequencerActive"))
        wait_for("the safe head on the new branch",
                 lambda: b.call("optimism_syncStatus")["safe_l2"]["number"] > landed)
        self.reorg_l1([b, a], 2)
        wait_for("another reset", lambda: len(a.events("reset")) == 2 and len(b.events("reset")) == 2)
        a.end()  # L1 keeps its branch
        a.start()

        def same_l1_height():
            """L1 may get a block between the two questions."""
            of_a, of_b = (n.sync_status()["head_l1"] for n in (a, b))
            return of_a["number"] == of_b["number"] and (of_a, of_b)

        self.assertEqual(*wait_for("both at one height of L1", same_l1_height))
        self.check_journals()

    def test_unnoticed_l1_reorg_and_reset_on_request(self):
        conductor, (a,) = self.epochs("a", l1_block_ms=1500)
        a.set(l1_notice_ms=-1)
        a.call("admin_stopSequencer")  # a sequencer would notice
        self.reorg_l1([a], 1)
        self.wait_l1_block(a)
        self.assertEqual(a.events("reset"), [])
        dead = self.origins(conductor)
        status = a.call("optimism_syncStatus")
        self.assertNotEqual(status["current_l1"]["hash"], status["head_l1"]["hash"])
        height = a.head()
        a.set(reset_ms=NEVER_MS)
        self.assertIsNone(a.call("admin_resetDerivationPipeline"))
        a.call("admin_postUnsafePayload", conductor.payloads[1])  # an old one, to wake op-node
        wait_for("zeros", lambda: a.call("optimism_syncStatus")["unsafe_l2"]["hash"] == "0x" + "0" * 64)
        a.set(reset_ms=0)
        wait_for("the reset to end", lambda: a.events("reset"))
        landed = a.head()
        self.assertLess(landed, height)
        self.assertEqual(dead[landed + 1][2], 0)  # it landed on the end of an epoch
        # Payloads are taken whatever their origin, and that causes no reset.
        for number in range(landed + 1, height + 1):
            a.call("admin_postUnsafePayload", conductor.payloads[number])
        self.assertEqual(a.head(), height)
        wait_for("the safe head", lambda: a.sync_status()["safe_l2"]["number"] >= landed)
        time.sleep(2)  # for a reset, or a safe head, that must not come
        self.assertEqual((a.head(), len(a.events("reset"))), (height, 1))
        self.assertEqual(a.call("optimism_syncStatus")["safe_l2"]["number"], landed)
        self.check_journals()

    def test_batches_of_the_other_branch_replace_a_dead_one(self):
        conductor, (a, b) = self.epochs("a", "b")
        # No batches yet: they would replace the dead blocks while those are still being posted.
        b.set(gossip_drop_in=100, no_sync=True, safe_after_blocks=10_000)
        dead = dict(conductor.payloads)
        self.reorg_l1([a, b], 3)
        wait_for("both resets", lambda: a.events("reset") and b.events("reset"))
        landed = b.head()
        for number in range(landed + 1, max(dead) + 1):
            b.call("admin_postUnsafePayload", dead[number])
        self.assertEqual(b.head_hash(), dead[max(dead)]["executionPayload"]["blockHash"])
        b.set(safe_after_blocks=10)
        wait_for("the other branch", lambda: len(b.events("l1_rewind")) == 2 and b.head() > landed)
        head = b.sync_status()["unsafe_l2"]
        self.assertEqual(head["hash"], conductor.payloads[head["number"]]["executionPayload"]["blockHash"])
        self.check_journals()

    def test_l1_replaces_a_block(self):
        conductor, (a, b) = self.epochs("a", "b")
        a.call("admin_stopSequencer")
        number = a.head() - 5
        b.wait_head(a.head())
        for n in (a, b):
            n.set(l1_replace=number)
        self.assertEqual((a.head(), a.head_hash()), (number, b.head_hash()))
        self.assertNotEqual(a.head_hash(), conductor.payloads[number]["executionPayload"]["blockHash"])
        wait_for("the safe head", lambda: b.call("optimism_syncStatus")["safe_l2"]["hash"] == a.head_hash())

    def test_reset_waits_for_an_event(self):
        _, (a,) = self.epochs("a", l1_block_ms=NEVER_MS)  # a new L1 block would be an event
        a.call("admin_stopSequencer")
        a.call("admin_resetDerivationPipeline")
        time.sleep(0.5)
        self.assertEqual(a.events("reset"), [])

    # ---- the execution client ----

    def test_client_that_lost_blocks(self):
        _, (a,) = self.epochs("a")
        before = a.call("optimism_syncStatus")["unsafe_l2"]["number"]
        a.set(el_lost=4)
        told = a.call("optimism_syncStatus")["unsafe_l2"]["number"]
        self.assertGreaterEqual(told, before)
        self.assertEqual(int(rpc(a.el_port, "eth_blockNumber"), 16), told - 4)
        time.sleep(1)
        self.assertEqual(a.call("optimism_syncStatus")["unsafe_l2"]["number"], told)
        a.call("admin_resetDerivationPipeline")
        a.wait_head(told + 1)
        self.assertEqual(len(a.events("lost")), 1)
        a.set(el_lost=2)
        wait_for("a reset by itself", lambda: len(a.events("reset")) == 2)

    def test_client_that_hangs(self):
        _, (a,) = self.epochs("a")
        a.set(el_hang=True)
        head = a.head()
        with self.assertRaises(OSError):
            rpc(a.el_port, "eth_blockNumber", timeout=1)
        self.assertTrue(a.call("admin_sequencerActive"))
        self.assertLessEqual(a.head(), head + 1)
        a.set(el_hang=False)
        a.wait_head(head + 2)
        rpc(a.el_port, "eth_blockNumber")

    def test_invalid_block(self):
        conductor, (a, b) = self.epochs("a", "b")
        a.set(build_invalid=True)
        a.wait_head(a.head() + 3)
        a.call("admin_stopSequencer")
        # Until then, valid blocks may still be on their way to it.
        wait_for("b before the first invalid block", lambda: b.head() + 1 in {e["number"] for e in b.events("refused")})
        head = b.head()
        self.assertLess(head, a.head())
        self.assertIsNone(b.call("admin_postUnsafePayload", conductor.payloads[head + 1]))
        self.assertEqual(b.head(), head)
        b.set(refuse_invalid=False)
        wait_for("equal heads", lambda: b.head() == a.head())


if __name__ == "__main__":
    sim_nodes.run()
