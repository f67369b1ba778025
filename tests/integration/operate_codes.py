"""Reason codes and the shared verdict."""
import http.server
import json
import subprocess
import threading
import urllib.request

import pytest

from support import cl

pytestmark = pytest.mark.sanitizers

OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def fetch(node, path="/", body=None):
    request = urllib.request.Request(f"http://{node.host}:{node.rpc_port}{path}", body and json.dumps(body).encode(),
                                     {"Content-Type": "application/json"})
    with OPENER.open(request, timeout=20) as answer:
        return json.load(answer)


def error_of(node, method, *params):
    return fetch(node, body={"jsonrpc": "2.0", "id": 1, "method": method, "params": params})["error"]


def ctl(bin_dir, address, *words):
    return subprocess.run([f"{bin_dir}/conductorctl", "--rpc", f"http://{address}", *words], capture_output=True,
                          text=True, timeout=60, check=False)


def problems(c, node):
    found = json.loads(ctl(c.bin_dir, f"{node.host}:{node.rpc_port}", "--json", "doctor").stdout)
    return {f["code"]: f["severity"] for f in found if f["severity"] != "ok"}


class FailingLeader(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        method = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["method"]
        status = {"node": "a", "leader": {"id": "a"}, "leader_ready": True, "halt": None, "servers": [{"id": "a"}]}
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"result": status} if method == "conductor_status"
                                    else {"error": {"code": -32000, **self.server.error}}).encode())

    def log_message(self, *args):
        pass


def test_halt_outcomes(bin_dir):
    """The code decides whatever the message says. The message counts only if there is no code."""
    released = "no majority has confirmed the order. It may still take effect: repeat it"
    with http.server.HTTPServer(("127.0.0.1", 0), FailingLeader) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        for server.error, outcome in (
                ({"message": "reworded", "data": {"reason": "unconfirmed"}}, "THE HALT IS NOT CONFIRMED"),
                ({"message": released}, "THE HALT IS NOT CONFIRMED"),
                ({"message": released, "data": {"reason": "unsupported"}}, "THE CHAIN IS NOT HALTED")):
            done = ctl(bin_dir, f"127.0.0.1:{server.server_port}", "halt", "--yes")
            assert done.returncode == 1 and outcome in done.stderr, (server.error, done)
        server.shutdown()


class NewLeader(http.server.BaseHTTPRequestHandler):
    """Refuses a change, and gets its lease only after the status that follows the refusal."""

    def do_POST(self):
        method = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["method"]
        if method == "conductor_addServerAsVoter":
            answer = {"error": {"code": -32000, "message": "node is not the leader", "data": {"reason": "not_leader"}}}
        else:
            answer = {"result": {"node": "a", "leader": {"id": "a"}, "leader_ready": self.server.has_lease,
                                 "halt": None, "servers": [{"id": "a"}]}}
        self.server.has_lease = "error" not in answer
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(answer).encode())

    def log_message(self, *args):
        pass


def test_a_moving_leadership_is_no_lost_quorum(bin_dir):
    with http.server.HTTPServer(("127.0.0.1", 0), NewLeader) as server:
        server.has_lease = True
        threading.Thread(target=server.serve_forever, daemon=True).start()
        done = ctl(bin_dir, f"127.0.0.1:{server.server_port}", "add-voter", "b", "127.0.0.1:1")
        server.shutdown()
    assert done.returncode == 1 and "a leads now: try again" in done.stderr, done


class FixedStatus(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"result": self.server.status}).encode())

    def log_message(self, *args):
        pass


def test_when_wait_ready_needs_a_head(bin_dir):
    """The statuses have only fields that every release sends."""
    genesis, block = {"number": 0, "hash": "0x01"}, {"number": 7, "hash": "0x02"}
    with http.server.HTTPServer(("127.0.0.1", 0), FixedStatus) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        for reason, node_head, consensus_head, leader_head, code in (
                ("ready", block, block, block, 0), ("ready", None, block, None, 4), ("replica", None, block, block, 4),
                ("witness", None, block, block, 0), ("paused", None, block, block, 4),
                ("ready", None, None, None, 0), ("ready", None, None, genesis, 0), ("ready", None, None, block, 4)):
            server.status = {
                "node": "b", "leader": {"id": "a"}, "ready_reason": reason, "node_head": node_head,
                "unsafe_head": consensus_head,
                "servers": [{"id": "a", "contact_age_ms": 1, "record": {"age_ms": 1, "unsafe_head": leader_head}}]}
            done = ctl(bin_dir, f"127.0.0.1:{server.server_port}", "wait-ready", "--timeout", "0")
            assert done.returncode == code, (server.status, done)
        server.shutdown()


class FailsOnce(http.server.BaseHTTPRequestHandler):
    """Answers the first call with an error, and passes the others to a conductor."""

    def do_POST(self):
        call = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        answer = fetch(self.server.node, body=call) if self.server.has_failed else {
            "error": {"code": -32000, "message": "try again"}}
        self.server.has_failed = True
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(answer).encode())

    def log_message(self, *args):
        pass


def check_wait_after_an_error(c, node):
    node.ctl("node", "stop", "--yes")
    cl.wait_for(lambda: "is ready" not in node.ctl("wait-ready", "--timeout", "1", code=None), 10, "op-node to be down")
    with http.server.HTTPServer(("127.0.0.1", 0), FailsOnce) as server:
        server.node, server.has_failed = node, False
        threading.Thread(target=server.serve_forever, daemon=True).start()
        done = ctl(c.bin_dir, f"127.0.0.1:{server.server_port}", "wait-ready", "--timeout", "2")
        server.shutdown()
    assert done.returncode == 4, done


def check_errors(leader, follower):
    for node, call, reason in ((follower, ["conductor_halt"], "not_leader"),
                               (leader, ["conductor_onMember", follower.name, "conductor_halt"], "not_leader"),
                               (leader, ["conductor_drain", "nobody"], "not_found"),
                               (leader, ["conductor_onMember", "nobody", "conductor_status"], "not_found")):
        assert error_of(node, *call)["data"] == {"reason": reason}, call
    assert error_of(follower, "conductor_removeServer", "x", 0) == {"code": -32000, "message": "node is not the leader"}


def check_override(c, leader, follower):
    follower.ctl("override", "true", "--yes")
    assert problems(c, leader)["overridden"] == "error"
    leader.ctl("override", "false", "--node", follower.name)
    assert "overridden" not in problems(c, leader)


def check_resume(c, leader):
    assert "\u202e" not in leader.ctl("halt", "--yes", "--reason", "a\u202eb") + leader.ctl("status")
    cl.wait_for(lambda: all("unsafe_lag" in m["record"]["fitness"]["failing"] for n in c.nodes
                            for m in n.status()["servers"]), 20, "old heads")
    leader.ctl("resume")

    def has_caught_up():
        found = [problems(c, n) for n in c.nodes]
        assert not any("error" in each.values() for each in found), found
        return not any(found)
    cl.wait_for(has_caught_up, 30, "the chain to catch up")


def check_lost_quorum(c, leader, followers):
    for node in followers:
        assert node.stop() == 0
    cl.wait_for(lambda: [m["id"] for m in leader.status()["servers"] if m["reachable"]] == [leader.name], 10,
                "the followers to be unreachable")
    page, status = fetch(leader, "/status.json"), leader.ctl("status")
    cause = "as far as this node can tell: it reaches 1 of 3 voters"
    assert page["level"] == "bad" and cause in page["verdict"], page
    assert cause in status.splitlines()[0] and " ready" not in status and status.count(" unreachable") == 2, status
    assert page["next_step"]["runbook"] == "docs/runbooks.md#quorum_lost", page
    assert problems(c, leader)["quorum_lost"] == "error"


def test_cluster(clusters):
    with clusters.running(block_time_ms=500, flags=["--healthcheck.unsafe-interval=3"]) as c:
        leader = c.leader()
        followers = [n for n in c.nodes if n is not leader]
        check_errors(leader, followers[0])
        check_override(c, leader, followers[0])
        check_resume(c, leader)
        check_wait_after_an_error(c, followers[0])
        check_lost_quorum(c, leader, followers)
