"""conductorctl's commands for the whole cluster, given to a follower, with tokens."""
import http.server
import json
import os
import re
import select
import signal
import stat
import subprocess
import tempfile
import threading
import time
from unittest import mock

import pytest

from support import cl

pytestmark = pytest.mark.sanitizers

L1_KEY = "k3y-0f-the-pr0vider"


def roles(c):
    """The leader and two followers, once all are ready."""
    def are_ready():
        views = [n.status() for n in c.nodes]
        records = [s["record"] for view in views for s in view["servers"]]
        return all(r and r["ready_reason"] == "ready" for r in views + records)

    cl.wait_for(are_ready, 30, "all to be ready")
    lead = c.wait_sequencer()
    return lead, *(n for n in c.nodes if n is not lead)


def timeline(node, *args, code=0):
    return [json.loads(line) for line in node.ctl("timeline", "--json", *args, code=code).splitlines()]


def other_nodes(c):
    lead, asked, third = roles(c)
    assert json.loads(asked.ctl("status", "--json", "--node", third.name))["node"] == third.name
    assert asked.ctl("call", "conductor_leader", "--node", lead.name) == "true\n"
    assert "nobody is not a member" in asked.ctl("pause", "--node", "nobody", code=1)
    assert asked.ctl("pause", third.name).startswith(f"{third.name} is paused.")
    assert [n.call("conductor_paused") for n in (lead, asked, third)] == [False, False, True]
    assert "not ready: paused" in asked.ctl("wait-ready", "--node", third.name, "--timeout", "0", code=4)
    cl.wait_for(lambda: "paused" in lead.ctl("status"), 10, "the pause to be known")
    assert f"{third.name} is not ready: paused. To try anyway" in asked.ctl("transfer", third.name, code=1)
    assert asked.ctl("resume", "--node", third.name) == f"{third.name} is not paused.\n"
    before = lead.status()["unsafe_head"]["number"]
    said = asked.ctl("transfer", "--node", third.name)
    block = re.fullmatch(rf"{third.name} leads, and continued from block (\d+)\.\n", said)
    assert block and before <= int(block[1]) <= third.status()["unsafe_head"]["number"], said
    assert asked.ctl("leader").startswith(third.name)
    said = asked.ctl("transfer")
    assert said.startswith(f"{c.wait_leader().name} leads") and not third.call("conductor_leader")
    assert "healthcheck.interval" in asked.ctl("settings", "--node", lead.name)


def members(c):
    lead, asked, third = roles(c)
    asked.ctl("demote", third.name, "--yes")
    assert "has no vote" in asked.ctl("transfer", third.name, code=1)
    said = asked.ctl("add-voter", third.name)
    assert said == f"{third.name} is a voter. The cluster has 3 voters, and a quorum needs 2.\n"
    assert "give its address" in asked.ctl("add-voter", "nobody", code=2)
    assert "no member reports" in asked.ctl("adopt-head", "1000000", "0x" + "ab" * 32, "--yes", code=1)
    assert "is no longer a member" in asked.ctl("remove", asked.name, "--yes")  # its own removal cuts the call off
    assert f"{asked.name} is a voter." in third.ctl("add-voter", asked.name, asked.consensus_addr)
    assert lead.ctl("members").count(" voter") == 3


def pausing_all(c):
    lead, asked, _ = roles(c)
    term = lead.status()["term"]
    assert asked.ctl("pause", "--all").count(": paused") == 3
    assert all(n.call("conductor_paused") for n in c.nodes)
    assert "the chain would stop" in asked.ctl("transfer", code=1)
    assert "no voter is ready" in asked.ctl("node", "restart", "--rolling", "--yes", code=1)
    assert [m["error"] for m in json.loads(asked.ctl("resume", "--all", "--json"))["members"]] == [None] * 3
    assert not any(n.call("conductor_paused") for n in c.nodes)
    order = [(e["subject"], e["node"]) for e in timeline(asked) if e["subject"] in ("pause", "resume")][-6:]
    assert order[2:4] == [("pause", lead.name), ("resume", lead.name)], order
    c.wait_blocks(2, 20)
    assert lead.status()["term"] == term


def halting(c):
    lead, asked, third = roles(c)
    assert "STOPS THE CHAIN" in asked.ctl("halt", code=2) and lead.status()["halt"] is None
    text = asked.ctl("halt", "--reason", "an exploit", "--yes")
    head = lead.status()["unsafe_head"]
    assert f"the last block is {head['number']} {head['hash']}" in text and not lead.sequencing(), text
    assert "HALTED: an exploit (ordered by alice" in third.ctl("status", "--node", lead.name)
    assert "already halted" in third.ctl("halt", "--yes")
    reader = f"http://any:{asked.ctl('token', 'read').strip()}@127.0.0.1:{asked.rpc_port}"
    assert asked.ctl("call", "conductor_endHalt", rpc=reader, code=1).count("\n") == 1
    asked.ctl("pause", "--all")
    text = third.ctl("resume")
    assert "the halt has ended. Its reason: an exploit" in text and text.count("stays paused") == 2, text
    third.ctl("resume", "--all")
    text = asked.ctl("halt", "--yes", rpc=reader, code=1)
    assert "NOT HALTED" in text and "another token" in text and "pause" not in text, text
    c.wait_blocks(2, 20)


def draining(c):
    lead, asked, third = roles(c)
    lead.ctl("pause")
    assert "remains the leader, because it is paused" in asked.ctl("drain", lead.name, code=1)
    asked.ctl("undrain", lead.name)  # otherwise the resume starts a transfer, which races with the next command
    lead.ctl("resume")
    assert f"{lead.name} is drained, and" in asked.ctl("drain", lead.name)
    assert not lead.call("conductor_leader")
    assert f"conductorctl undrain {lead.name}" in asked.ctl("transfer", lead.name, code=1)
    asked.ctl("drain", asked.name)
    assert f"no voter but {third.name} is ready" in asked.ctl("drain", third.name, code=1)
    assert asked.ctl("status").count(" is drained") == 2
    for n in (lead, asked):
        asked.ctl("undrain", n.name)
    assert third.status()["drained"] == []


def looking_back(c):
    lead, asked, third = roles(c)
    events = timeline(asked, "--limit", "1000")
    assert {e["node"] for e in events} == {n.name for n in c.nodes}
    assert [e["time_ms"] for e in events] == sorted(e["time_ms"] for e in events)
    assert any(e["subject"] == "pause" and e["node"] != asked.name and "alice" in e["by"] for e in events)
    assert len(timeline(asked, "--limit", "4")) == 4
    own = asked.ctl("events", "--since", "2", "--limit", "3")
    lines = asked.ctl("timeline", "--since", "2", "--limit", "3").splitlines(keepends=True)
    assert "".join(line for line in lines if "a bare number selects the events of one node" not in line) == own
    assert len(lines) == own.count("\n") + 1 and "later events are left out. Continue with --since 5" in own
    assert asked.ctl("timeline", "--limit", "1001", code=1).count("\n") == 1
    command = [c.bin_dir / "conductorctl", "--rpc", f"127.0.0.1:{asked.rpc_port}", "timeline", "-f", "--limit=1"]
    with subprocess.Popen(command, env={**os.environ, "OP_CONDUCTOR_RPC_JWT_SECRET": str(c.dir / "jwt.hex")}, bufsize=0,
                          stdout=subprocess.PIPE) as follower:
        def has_printed(*words):
            line = follower.stdout.readline().decode() if select.select([follower.stdout], [], [], 0)[0] else ""
            return all(word in line for word in words)

        try:
            cl.wait_for(lambda: has_printed("\n"), 10, "the newest event")
            third.kill_child("op-node")
            cl.wait_for(lambda: has_printed(third.name, "process_down"), 10, "the end of op-node in the timeline")
        finally:
            follower.send_signal(signal.SIGINT)
        assert follower.wait(10) == 0


def reporting(c):
    _, asked, _ = roles(c)
    path = c.dir / "report.json"
    path.write_text("x" * 5_000_000)
    asked.ctl("report", str(path))
    text = path.read_text()
    found = json.loads(text)["members"]
    assert stat.S_IMODE(path.stat().st_mode) == 0o600
    assert [m["status"]["node"] for m in found] == [m["node"] for m in found] and len(found) == 3
    assert all(m["version"] and m["settings"] and m["events"] and m["doctor"] for m in found)
    output = [e["detail"] for e in timeline(asked) if e["kind"] == "process_down" and e["detail"]]
    assert output and json.dumps(output[-1])[1:40] not in text, output
    for secret in (c.secret.hex(), asked.ctl("token", "node").strip(), L1_KEY, "--genesis-time"):
        assert secret not in text, secret
    (c.dir / "link").symlink_to(path)
    assert "symbolic link" in asked.ctl("report", str(c.dir / "link"), code=1)


def with_the_other_secret(c):
    """While the secret changes, this machine's file may begin with one that the conductor does not know yet."""
    def status(*secrets):
        (c.dir / "copy.hex").write_text("".join(f"{s.hex()}\n" for s in secrets))
        return subprocess.run([c.bin_dir / "conductorctl", "--rpc", f"127.0.0.1:{c.nodes[0].rpc_port}", "timeline"],
                              env={**os.environ, "OP_CONDUCTOR_RPC_JWT_SECRET": str(c.dir / "copy.hex")},
                              capture_output=True, timeout=60, check=False).returncode

    assert status(os.urandom(32), c.secret) == 0 and status(os.urandom(32), os.urandom(32)) == 1


def without_the_leaders_secret(c):
    lead, asked, _ = roles(c)
    other = os.urandom(32)
    (c.dir / "jwt.hex").write_text(other.hex())
    asked.call("conductor_reload")
    for words in (["halt", "--yes"], ["transfer"], ["drain", asked.name]):
        text = asked.ctl(*words, code=1)
        assert "does not have the secret" in text and f"{lead.name} leads" in text and "pause" not in text, text
    (c.dir / "jwt.hex").write_text(c.secret.hex())
    cl.rpc(asked.rpc_port, "conductor_reload", secret=other)


class WantsTls(http.server.BaseHTTPRequestHandler):
    """Answers like a conductor on another machine."""

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(403)
        self.end_headers()
        self.wfile.write(b"this port needs TLS for clients on other machines: use https://\n")


class CutsItsReply(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{")


def with_tls(c):
    node = c.nodes[0]
    url, ca = f"https://127.0.0.1:{node.rpc_port}", f"{c.tls}/rpc/ca.crt"
    assert "with --ca FILE" in node.ctl("leader", rpc=url, code=3)
    assert node.ctl("reload", "--all", "--ca", ca, rpc=url).count(": nothing has changed") == 3
    with http.server.HTTPServer(("127.0.0.1", 0), WantsTls) as server:
        threading.Thread(target=server.handle_request, daemon=True).start()
        assert "use --rpc https://" in node.ctl("leader", rpc=f"127.0.0.1:{server.server_port}", code=1)
    with http.server.HTTPServer(("127.0.0.1", 0), CutsItsReply) as server:
        threading.Thread(target=server.handle_request, daemon=True).start()
        assert "TLS" not in node.ctl("leader", rpc=f"127.0.0.1:{server.server_port}", code=3)


@mock.patch.dict(os.environ, SUDO_USER="alice")
def run_steps(clusters, *steps):
    with tempfile.TemporaryDirectory(prefix="op-conductor-test-") as tls:
        for words in (["init"], ["issue", "a,127.0.0.1"]):
            subprocess.run([clusters.bin_dir / "conductorctl", "pki", *words, tls], capture_output=True, timeout=30,
                           check=True)
        flags = [f"--l1.rpc=http://user:{L1_KEY}@127.0.0.1:{cl.free_ports(1)[0]}/{L1_KEY}",
                 f"--rpc.tls.cert={tls}/rpc/a.crt", f"--rpc.tls.key={tls}/rpc/a.key"]
        with clusters.running(block_time_ms=300, payload_bytes=2000, tokens=True, flags=flags) as c:
            c.tls = tls
            for step in steps:
                begin = time.monotonic()
                step(c)
                print(f"{step.__name__}: {time.monotonic() - begin:.1f} s", flush=True)


@pytest.mark.smoke
def test_commands(clusters):
    run_steps(clusters, other_nodes, members, pausing_all, halting, draining, looking_back, reporting,
              with_the_other_secret, without_the_leaders_secret, with_tls)
