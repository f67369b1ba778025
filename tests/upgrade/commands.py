"""What surface.txt only names must also do its job. This tries the commands and routes that no other test uses."""
import contextlib
import http.client
import json
import os
import pty
import select
import shutil
import signal
import socket
import subprocess

import pytest

from releases import cl, wait_ready
from surface import CALL, JSON, LARGE_VALUES, request

pytestmark = pytest.mark.sanitizers

PAGE = "https://dashboard.example"


def socket_of(node):
    return str(node.dir / "admin.sock")


def restart(node, *flags):
    node.stop()
    node.start(extra=[f"--rpc.admin-socket={socket_of(node)}", *flags])


def json_lines(text):
    return [json.loads(line) for line in text.splitlines()]


def read_until(fd, wanted, timeout=30):
    text = bytearray()

    def has_come():
        while wanted.encode() not in text and select.select([fd], [], [], 0)[0]:
            piece = os.read(fd, 65536)
            assert piece, f"the output has ended before {wanted!r}: {text[-500:]}"
            text.extend(piece)
        return wanted.encode() in text

    cl.wait_for(has_come, timeout, repr(wanted))
    return text.decode(errors="replace")


@contextlib.contextmanager
def running(c, *words, **streams):
    process = subprocess.Popen([c.bin_dir / "conductorctl", *words], **streams)
    try:
        yield process
    finally:
        process.kill()
        process.wait()


def small_commands(c, node):
    assert node.ctl("active") == "true\n"
    node.ctl("pause")
    assert node.ctl("active") == "false\n"
    node.ctl("resume")
    assert "is ready" in node.ctl("wait-ready", "--ready")
    node.ctl("wait-ready", "--ready", "--leading", code=2)
    payload = node.ctl("payload")
    assert payload.count("\n") == 1 and int(json.loads(payload)["executionPayload"]["blockNumber"], 16) > 0
    for command in ("events", "timeline"):
        numbers = [e["sequence"] for e in json_lines(node.ctl(command, "--since", "3", "--json"))]
        assert len(numbers) > 5 and numbers == list(range(4, 4 + len(numbers))), numbers
    assert [e["sequence"] for e in json_lines(node.ctl("events", "--since=3", "--limit=2", "--json"))] == [4, 5]
    assert node.ctl("events", "--since", "1000000") == ""


def doctor(c, node):
    other = next(n for n in c.nodes if n is not node)
    url, nobody = f"http://127.0.0.1:{other.rpc_port}", f"http://any:hidden@127.0.0.1:{cl.free_ports(1)[0]}"
    other.ctl("pause")
    findings = json.loads(node.ctl("doctor", url, nobody, "--dir", c.dir, "--block-time", "60000", "--json", code=4))
    other.ctl("resume")
    found = {(f["check"], f["severity"]): f["text"] for f in findings}
    assert found["paused", "warning"].startswith(f"{other.name}: "), found
    assert "does not answer" in found["rpc", "error"] and "hidden" not in str(found), found
    assert "60000 ms" in found["disk", "ok"], found
    assert "cannot write" in node.ctl("doctor", "--dir", c.dir / "missing", code=4)
    rows = json.loads(node.ctl("bench-disk", c.dir, "--block-time", "60000", "--json"))
    assert [r["bytes"] for r in rows] == [4 << 10, 128 << 10, 1 << 20]
    assert all(r["count"] > 0 and r["p50_us"] <= r["p90_us"] <= r["p99_us"] <= r["max_us"] for r in rows), rows


def node_logs(c, node):
    assert "only the admin socket" in node.ctl("node", "logs", code=1)
    with running(c, "--rpc", socket_of(node), "node", "logs", "--follow", stdout=subprocess.PIPE) as follower:
        read_until(follower.stdout.fileno(), f"op-node process {node.child_pid('op-node')} started")
        killed = node.kill_child("op-node")
        read_until(follower.stdout.fileno(), f"op-node process {killed}: ended by signal 9")
        follower.send_signal(signal.SIGINT)
        assert follower.wait(20) == 0
    wait_ready(node)
    lines = json_lines(node.ctl("node", "logs", "-n", "4000", "--json", rpc=socket_of(node)))
    assert [x["sequence"] for x in lines] == list(range(1, len(lines) + 1))
    assert [x["kind"] for x in lines if x["kind"] != "line"] == ["started", "ended", "started"]
    said = [x["text"] for x in lines if x["kind"] == "line"]
    assert said and f"[op-node] {said[0]}\n" in node.log_text()
    assert len(json_lines(node.ctl("node", "logs", "-n2", "--json", rpc=socket_of(node)))) == 2


def watch(c, node):
    assert "needs a terminal" in node.ctl("status", "--watch", code=2)
    ours, theirs = pty.openpty()
    with running(c, "--rpc", socket_of(node), "status", "--watch", stdin=theirs, stdout=theirs) as viewer:
        assert all(n.name in read_until(ours, "\033[J") + read_until(ours, "\033[J") for n in c.nodes)
        node.ctl("pause")
        read_until(ours, "leads, paused" if node.call("conductor_leader") else "  paused")
        node.ctl("resume")
        os.write(ours, b"q")
        read_until(ours, "\033[?1049l")
        assert viewer.wait(20) == 0
    os.close(ours)
    os.close(theirs)


def open_stream(node):
    s = socket.create_connection(("127.0.0.1", node.rpc_port), 30)
    s.sendall(b"GET /events HTTP/1.1\r\nHost: 127.0.0.1\r\nAccept: text/event-stream\r\n\r\n")
    return s


def event_stream(c, node):
    leader = c.wait_sequencer()
    with open_stream(leader) as s, s.makefile() as lines:
        sequences, name = [], ""
        while len(sequences) < 2:
            line = lines.readline()
            assert line, "the stream has ended"
            if line.startswith("data: ") and name == "event: commits\n":
                sequences.append([commit[0] for commit in json.loads(line[6:])])
            name = line
        assert sequences[1][0] == sequences[0][-1] + 1, sequences
    with contextlib.ExitStack() as stack:
        viewers = [stack.enter_context(open_stream(node)) for _ in range(16)]
        for s in viewers:
            read_until(s.fileno(), "event: reset")
        with open_stream(node) as s:
            read_until(s.fileno(), "HTTP/1.1 503")
        node.ctl("pause")
        read_until(viewers[0].fileno(), '"paused":true')
        node.ctl("resume")

    def has_room():
        with open_stream(node) as s:
            return s.recv(12) == b"HTTP/1.1 200"

    cl.wait_for(has_room, 20, "room after the viewers have gone")


def web_pages(c, node):
    def ask(method, headers, body=None):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.rpc_port, timeout=30)) as conn:
            conn.request(method, "/", body, headers)
            response = conn.getresponse()
            return response.status, response.getheader("Access-Control-Allow-Origin")

    assert ask("POST", {**JSON, "Origin": PAGE}, CALL % "") == (200, PAGE)
    assert ask("OPTIONS", {"Origin": PAGE, "Access-Control-Request-Method": "POST"}) == (204, PAGE)
    assert ask("GET", {"Origin": PAGE, "Accept": "text/html"}) == (200, PAGE)
    for other in ("http://dashboard.example", f"{PAGE}.evil.example", f"{PAGE}:8443", "null", "*"):
        assert ask("POST", {**JSON, "Origin": other}, CALL % "") == (403, None), other
        assert ask("OPTIONS", {"Origin": other, "Access-Control-Request-Method": "POST"}) == (403, None), other
    assert request(node.rpc_port, "/status.json", None, {"Host": "dashboard.example:8547"})[0] == 200
    assert request(node.rpc_port, "/events", None, {"Host": "evil.example", "Accept": "text/event-stream"})[0] == 403


def pages_need_tokens(c, node):
    c.use_tokens()
    restart(node, "--rpc.allowed-origins=*")
    wait_ready(node)
    page = {**JSON, "Origin": PAGE}
    assert request(node.rpc_port, "/", CALL % "", page)[0] == 401
    page["Authorization"] = f"Bearer {cl.make_jwt(c.secret)}"
    assert request(node.rpc_port, "/", CALL % "", page)[0] == 200
    assert request(node.rpc_port, "/events", None, {"Accept": "text/event-stream"})[0] == 401


def large_values(c, node):
    for flag in LARGE_VALUES:
        assert "{} is {}: using".format(*flag.split("=")) in node.log_text(), flag


def held_level(c, node):
    cl.wait_for(lambda: all(n.status()["level"] == 1 for n in c.nodes), 20, "all to use level 1")
    levels = {s["id"]: s["level"] for s in node.status()["servers"]}
    assert levels == {n.name: 1 if n is node else node.status()["highest_level"] for n in c.nodes}, levels


def restored_member(c, node):
    """A backup is older than what its server has promised since. So it must come back as another member."""
    storage, version = node.raft_dir / node.name, node.status()["membership_version"]
    with open_stream(node) as s:
        read_until(s.fileno(), "event: reset")
        assert node.stop() == 0
    node.ctl("backup", storage, c.dir / "backup")
    shutil.rmtree(storage)
    node.ctl("restore", c.dir / "backup", storage)
    node.start()
    wait_ready(node)
    cl.wait_for(lambda: [s["suffrage"] for s in node.status()["servers"]] == [0, 0, 0], 30, "its vote")
    assert node.status()["membership_version"] > version
    cl.wait_for(lambda: all(n.status()["level"] == n.status()["highest_level"] for n in c.nodes), 20, "the hold to end")


def test_commands(clusters):
    with clusters.running(block_time_ms=500, payload_bytes=2000, flags=["--raft.max-level=2"]) as c:
        c.flags.clear()  # a cluster that has used level 3 stays there, so one node holds it back all the time
        node = c.nodes[0]
        for other in c.nodes[1:]:
            other.stop()
            other.start()
            wait_ready(other)
        restart(node, "--rpc.allowed-origins=http://localhost:3000, HTTPS://Dashboard.example:443/",
                "--raft.max-level=1", *LARGE_VALUES)
        wait_ready(node)
        for step in (small_commands, node_logs, doctor, watch, event_stream, web_pages, large_values, held_level,
                     restored_member, pages_need_tokens):
            print(step.__name__, flush=True)
            step(c, node)
