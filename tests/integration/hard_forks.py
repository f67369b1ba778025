"""Blocks of a fork that this release does not know."""
import contextlib
import http.server
import json
import os
import shutil
import threading
import types

import pytest

import check_payloads as payloads
import fixtures
import wire
from support import cl, wait_logged

pytestmark = pytest.mark.sanitizers

COMMIT = "conductor_commitUnsafePayload"
SNAPSHOTS = ("--raft.snapshot-interval=1s", "--raft.snapshot-threshold=4", "--raft.trailing-logs=1")


def forked(envelope, list_bytes):
    """Adds the payload fields of Ethereum's Amsterdam, and a field of the envelope."""
    payload = envelope["executionPayload"]
    return {"executionRequests": [{"executionPayload": 1}], **envelope, "executionPayload": {
        **payload, "blockAccessList": "0x" + "c0" * list_bytes, "slotNumber": payload["blockNumber"]}}


def child_of(parent, list_bytes):
    """The next block after the fork. Without a parent, it builds on the genesis block of the fake op-node."""
    before = parent["executionPayload"] if parent else {"blockNumber": "0x0", "blockHash": "0x" + "11" * 32}
    envelope = parent or payloads.VECTORS["jovian"]["envelope"]
    payload = {**envelope["executionPayload"], "blockNumber": hex(int(before["blockNumber"], 16) + 1),
               "parentHash": before["blockHash"], "blockHash": "0x" + os.urandom(32).hex()}
    return forked({**envelope, "executionPayload": payload}, list_bytes)


class ForkProxy(http.server.BaseHTTPRequestHandler):
    """Sits between a simulated op-node and its conductor, and adds the fork's fields to each commit."""
    protocol_version, wbufsize = "HTTP/1.1", -1

    def do_POST(self):
        node, request = self.server.node, json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if request["method"] == COMMIT:
            request["params"] = [forked(request["params"][0], node.cluster.list_bytes)]
        answer = wire.post(node.rpc_port, json.dumps(request)).body
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(answer), answer))


@contextlib.contextmanager
def forked_chain(clusters, list_bytes, prepare=lambda c: None):
    """A running chain whose blocks have access lists of `c.list_bytes`."""
    with contextlib.ExitStack() as stack, clusters.unstarted(block_time_ms=500, payload_bytes=2000) as c:
        c.list_bytes = list_bytes
        prepare(c)
        for n in c.nodes:
            proxy = stack.enter_context(http.server.ThreadingHTTPServer(("127.0.0.1", 0), ForkProxy))
            proxy.node, proxy.handle_error = n, lambda *_: None  # conductors stop during calls
            threading.Thread(target=proxy.serve_forever, daemon=True).start()
            stack.callback(proxy.shutdown)
            n.proxy_flags = [f"--conductor.rpc=http://127.0.0.1:{proxy.server_port}"]
            n.start(bootstrap=n.index == 0, sim_extra=n.proxy_flags)
        c.form()
        c.wait_sequencer(30)
        c.wait_blocks(3, 30)
        yield c
        assert c.stop() == [0, 0, 0]
        c.check_journals()


def wait_all_fields(c):
    for n in c.nodes:
        n.wait_rpc()
        cl.wait_for(lambda: (e := wire.call(n.rpc_port, "conductor_latestUnsafePayload").get("result"))
                    and e == forked(e, c.list_bytes), 60, f"a block with all fields on {n.name}")


def finding(node):
    report = json.loads(node.ctl("doctor", "--json", code=None))
    return next((f for f in report if f["code"] == "commit_unreadable"), None)


def test_access_list(clusters):
    """The fork is active from the cluster's first block, which precedes the entry that makes level 5 permanent."""
    with forked_chain(clusters, 70_000) as c:
        leader = c.wait_sequencer()
        assert leader.stop() == 0
        c.wait_sequencer(30, not_this=leader)
        leader.start(extra=["--raft.max-level=4"], sim_extra=leader.proxy_flags)  # too late to lower the level
        c.list_bytes = 600_000
        wait_all_fields(c)


def test_held_level(clusters):
    """One member keeps the cluster below level 5 until it restarts without --raft.max-level."""
    def prepare(c):
        c.nodes[2].preloaded = types.SimpleNamespace(bin_dir=clusters.bin_dir, env={"OP_CONDUCTOR_RAFT_MAX_LEVEL": "4"})

    with forked_chain(clusters, 30_000, prepare) as c:
        first, holder = c.nodes[0], c.nodes[2]
        wait_logged(first, "Dropping unknown fields of payload envelopes")
        envelope = cl.wait_for(lambda: payloads.latest(holder), 10, "a block")
        assert "executionRequests" not in envelope
        assert envelope["executionPayload"]["blockAccessList"] == "0x" + "c0" * 30_000
        c.list_bytes = 70_000
        wait_logged(first, "upgrade and start every member, and remove --raft.max-level")
        cl.wait_for(lambda: "not healthy: the unsafe head is" in first.ctl("doctor", code=None), 40, "an old head", 1)
        cl.wait_for(lambda: (finding(first) or {}).get("severity") == "error", 20, "doctor's error", 0.5)
        assert "feature level 4" in str(finding(first))
        cl.wait_for(lambda: not any("firewall" in n.ctl("doctor", code=None) for n in c.nodes), 10, "the advice", 0.5)
        assert "does not understand" not in holder.log_text()
        assert holder.stop() == 0
        holder.preloaded = None
        holder.start(sim_extra=holder.proxy_flags)
        wait_all_fields(c)


def asked(node, method):
    return [json.loads(params) for name, params in node.fake.asked if name == method]


def test_replay(clusters):
    """An emptied member gets a snapshot and the retained payloads, and replays them to its op-node."""
    flags = (*payloads.PATIENT, *SNAPSHOTS)
    with fixtures.quiet_cluster(clusters, extra=flags) as c:
        leader, emptied = c.nodes[:2]
        fixtures.take_blocks(c.nodes)
        blocks = [child_of(None, 70_000)]
        cl.wait_for(lambda: "result" in payloads.commit(leader, blocks[0]), 20, "the first block")
        for _ in range(11):
            blocks.append(child_of(blocks[-1], 70_000))
            leader.call(COMMIT, blocks[-1])
        cl.wait_for(lambda: list(leader.raft_dir.glob("*/*.snap")), 20, "a snapshot")
        assert emptied.stop() == 0
        shutil.rmtree(emptied.raft_dir / emptied.name)
        leader.call("conductor_removeServer", emptied.name, 0)
        emptied.start(extra=flags)
        leader.call("conductor_addServerAsVoter", emptied.name, emptied.consensus_addr, 0)
        cl.wait_for(lambda: (s := emptied.try_status()) and s["kept"]["blocks"] == len(blocks), 40, "the payloads")
        leader.fake.active = False
        emptied.call("conductor_resume")
        cl.wait_for(lambda: all([b] in asked(emptied, "admin_postUnsafePayload") for b in blocks), 40, "a replay", 0.5)


def test_engine_api(clusters):
    """An unknown field alone makes these blocks too large for op-node's RPC. Either field marks Amsterdam."""
    without_slot, without_list = child_of(None, 3_000_000), child_of(None, 3_000_000)
    del without_slot["executionPayload"]["slotNumber"]
    without_list["executionPayload"]["other"] = without_list["executionPayload"].pop("blockAccessList")
    for block in without_slot, without_list:
        replay_through_engine_api(clusters, block)


def replay_through_engine_api(clusters, block):
    with clusters.unstarted(fixtures.QuietCluster, nodes=1) as c:
        node = c.nodes[0]
        c.use_engine_api()
        node.start(bootstrap=True, extra=payloads.PATIENT)
        node.fake.answers["engine_newPayloadV5"] = '"result":{"status":"VALID"}'
        node.wait_leading()
        fixtures.take_blocks([node])
        node.call(COMMIT, block)
        node.fake.active = False
        cl.wait_for(lambda: not node.status()["sequencer_active"], 10, "a stopped sequencer")
        node.call("conductor_resume")
        cl.wait_for(lambda: asked(node, "engine_forkchoiceUpdatedV4"), 30, "the Engine API calls")
        params = asked(node, "engine_newPayloadV5")[0]
        assert params == [block["executionPayload"], [], block["parentBeaconBlockRoot"], []]
        assert not asked(node, "admin_postUnsafePayload")


@pytest.mark.production_timing
def test_unreadable(clusters):
    """Each kind counts once. None causes a failover, even with a client that is killed when its own commit fails."""
    def call(*params):
        return json.dumps({"jsonrpc": "2.0", "id": 1, "method": COMMIT, "params": params}).encode()

    def post(body, path="/", headers=()):
        kind = "application/json" if path == "/" else "application/octet-stream"
        wire.post(leader.rpc_port, body, path, {
            "Content-Type": kind, "Authorization": f"Bearer {cl.make_jwt(c.secret)}", **dict(headers)})

    ssz = payloads.ssz_of(payloads.VECTORS["jovian"])
    binary, huge = "/commit-unsafe-payload", {"Content-Length": 1 << 30}
    rows = [
        ("parentHash is missing", call({"executionPayload": {"blockNumber": "0x9"}})),
        ("raise --rpc.max-body-size", b"", "/", huge),
        ("--conductor.binary-commit", ssz[:468] + (572).to_bytes(4, "little") + ssz[472:], binary),
        ("parse error", call(child_of(None, 5000))[:-100]),
        ("is missing", call({"executionPayload": {"long": "a" * 5000}})),
        ("is too large", call(child_of(None, 16 << 20))),
        ("PayloadV2? does not exist", call({}).replace(b"Payload", b"PayloadV2\\u001b")),
        ("missing value", call()),
        ("too many arguments", b"[%s,1]" % call({}, {})),
        ("invalid request", call({}).replace(b"2.0", b"1.0")),
        ("content type", call({}), "/", {"Content-Type": "text/plain"}),
        ("cannot decode", ssz[:100], binary),
        ("empty payload", b"", binary),
        ("content type", ssz, binary, {"Content-Type": "text/plain"}),
        ("payload too large", bytes(33 << 20), binary),
        ("raise --rpc.max-body-size", b"", binary, huge),
    ]
    with clusters.running(like="kona", tokens=True, payload_bytes=2000) as c:
        leader = c.wait_sequencer()
        before, pid = leader.status(), leader.child_pid("op-node")
        post(b"", "/", {**huge, "Authorization": None})
        post(b'{"method":"conductor_leader"')
        assert leader.status()["unreadable_commit"] is None and finding(leader) is None
        for count, (reason, *request) in enumerate(rows + 100 * rows[:1], before["commits_failed"] + 1):
            post(*request)
            status = leader.status()
            assert reason in status["unreadable_commit"]["reason"], (reason, status["unreadable_commit"])
            assert status["commits_failed"] == count, reason
        for reason, *_ in rows[:5]:
            wait_logged(leader, reason)
        c.wait_blocks(2, 20)
        assert leader.log_text().count("Commit failed") <= 30
        found = finding(leader)
        assert found["severity"] == "ok" and found["advice"] and rows[0][0] in str(found), found
        assert (leader.status()["term"], leader.child_pid("op-node")) == (before["term"], pid)


def test_scheduled(clusters):
    """Only one op-node has been upgraded, and the operator asks another member."""
    with clusters.running() as c:
        leader = c.wait_sequencer()
        canary = next(n for n in c.nodes if n is not leader)
        canary.node_call("sim_set", {"future_time": 2_100_000_000})
        canary.ctl("restart", "healthd", "--yes")  # so that it reads the rollup config now
        wait_logged(canary, "a hard fork that this release does not know")
        cl.wait_for(lambda: f"{canary.name}: op-node schedules the hard fork future"
                    in leader.ctl("doctor", canary.name, code=None), 20, "doctor's warning", 0.5)
