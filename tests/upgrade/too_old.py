"""A release before 0.6.0 is refused, and the operator learns why and what to do. Mocks stand in for such releases."""
import contextlib
import http.server
import json
import socket
import struct
import threading

import pytest

import stored
from releases import PREVIOUS, RELEASES, cl, run
from surface import request

pytestmark = stored.pytestmark

RELEASES_BEFORE = RELEASES[:RELEASES.index(PREVIOUS)]
WAY_OUT = "upgrade every member to 0.6.0 first"
# See consensus/peers/frame.h. The hello of 0.5.0 ends with the feature bits.
HEADER_BYTES, HELLO_OF_0_5_0_BYTES = 72, 536
PURPOSE_CONTROL = 1


def crc32c(data):
    crc = 0xffffffff
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82f63b78 if crc & 1 else 0)
    return crc ^ 0xffffffff


def read_frame(connection):
    header = connection.recv(HEADER_BYTES, socket.MSG_WAITALL)
    return header, connection.recv(struct.unpack_from("<I", header, 8)[0], socket.MSG_WAITALL)


def seal(header, payload):
    header = header[:8] + struct.pack("<II", len(payload), crc32c(payload)) + header[16:-4]
    return header + struct.pack("<I", crc32c(header)) + payload


def old_hello_of(node, dialed):
    """Starts the node only to hear its hello, which names its storage, and shortens that to the form of 0.5.0."""
    with socket.create_server((dialed.host, dialed.consensus_port)) as listener:
        listener.settimeout(40)
        stored.start(node)
        with listener.accept()[0] as connection:
            header, hello = read_frame(connection)
    assert node.stop() == 0
    return seal(header, struct.pack("<I", PURPOSE_CONTROL) + hello[4:HELLO_OF_0_5_0_BYTES])


def dial(node, hello):
    """Returns the payload of the node's last frame. Like a real old member, the mock says nothing when it is dialed."""
    with socket.create_connection((node.host, node.consensus_port), 30) as connection:
        connection.sendall(hello)
        answer = read_frame(connection)[1]
        assert connection.recv(1) == b""
        return answer


def findings_about_releases(node):
    return [f for f in json.loads(node.ctl("doctor", "--json", code=4)) if f["code"] == "release_too_old"]


@contextlib.contextmanager
def upgraded_alone(c, extra=()):
    """Runs the first voter of a stored cluster, once it has refused the other two as old members."""
    node, *others = c.nodes[:3]
    hellos = [old_hello_of(other, node) for other in others]
    node.start(extra=["--paused", *extra])
    cl.wait_for(lambda: (node.try_status() or {}).get("servers"), 40, "the node to read its membership")
    for hello in hellos:
        assert WAY_OUT.encode() in dial(node, hello)
    cl.wait_for(lambda: len(findings_about_releases(node)) == 2, 40, "doctor to name both old members")
    yield
    assert node.stop() == 0


def test_a_node_upgraded_too_early_says_why(clusters):
    with stored.cluster(clusters, RELEASES_BEFORE[-1]) as c:
        node, other = c.nodes[:2]
        old_format, metrics_port = stored.format_of(node), cl.free_ports(1)[0]
        metrics = ["--metrics.enabled", "--metrics.addr=127.0.0.1", f"--metrics.port={metrics_port}"]
        with upgraded_alone(c, metrics):
            refusal = f"server {other.name} runs a release before 0.6.0, which cannot share a cluster with this one"
            assert f"{refusal}: {WAY_OUT}" in node.log_text()
            first = findings_about_releases(node)[0]
            assert first["next_step"] and "before 0.6.0" in first["text"], first
            assert WAY_OUT in first["fix"] and "install 0.6.0 there, and keep its storage" in first["fix"], first
            assert "release_too_old" in node.ctl("status")
            assert WAY_OUT in request(node.rpc_port, "/status.json")[2]
            labels = f'code="release_too_old",member="{other.name}",own="false",response="ticket"'
            cl.wait_for(lambda: labels in request(metrics_port, "/metrics")[2], 20, "the finding's metric")
        # The previous release opens this format. `run upgraded_too_early` goes back to it.
        assert stored.format_of(node) == old_format


@contextlib.contextmanager
def old_conductor():
    """Yields the URL of a healthy leader with release 0.5.0, and the list of the methods that it has been asked."""
    asked = []
    servers = [{"id": name, "addr": f"{name}:50050", "suffrage": 0, "contact_age_ms": 1} for name in "abc"]
    status = {"node": "a", "version": "v0.5.0+1f442c2", "role": "leader", "leader": {"id": "a"}, "leader_ready": True,
              "ready_reason": "ready", "servers": servers}

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            call = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            asked.append(call["method"])
            body = json.dumps({"jsonrpc": "2.0", "id": call["id"], "result": status}).encode()
            self.send_response(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}", asked
        finally:
            server.shutdown()


def test_doctor_sends_an_old_cluster_through_0_6_0(clusters):
    with old_conductor() as (url, _):
        done = run(clusters.bin_dir / "conductorctl", "--rpc", url, "doctor", "--json")
    [finding] = json.loads(done.stdout)
    assert done.returncode == 4 and finding["code"] == "release_too_old", done
    assert "must pass through 0.6.0" in finding["text"] and WAY_OUT in finding["fix"], finding


@pytest.mark.parametrize("line", ["status", "wait-ready", "halt --yes", "pause --all --yes", "resume", "drain b",
                                  "transfer b", "remove b --yes", "node restart --rolling --yes", "timeline",
                                  "adopt-head majority --yes"])
def test_commands_do_not_judge_an_old_conductor(clusters, line):
    with old_conductor() as (url, asked):
        done = run(clusters.bin_dir / "conductorctl", "--rpc", url, *line.split())
    assert done.returncode == 1 and "a runs v0.5.0" in done.stderr and WAY_OUT in done.stderr, done
    assert asked == ["conductor_status"]
