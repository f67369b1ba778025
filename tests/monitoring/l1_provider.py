"""A conductor shares op-node's WebSocket provider, whose quota runs out and returns."""
import contextlib
import json
import socketserver
import threading
import time
import urllib.request

from queries import cl

import web_socket

KEY = "5ec2e7" * 4


class Provider(socketserver.BaseRequestHandler):
    upstream = ""
    is_exhausted = False
    refused_at = []

    def handle(self):
        with contextlib.suppress(OSError):
            connection = web_socket.Connection(self.request).answer_handshake()
            while (frame := connection.receive())[0] == web_socket.TEXT:
                connection.send(self.respond(frame[1]))

    def respond(self, body):
        if self.is_exhausted:
            self.refused_at.append(time.monotonic())
            error = {"code": -32005, "message": f"daily request count of {KEY} exceeded"}
            return json.dumps({"jsonrpc": "2.0", "id": json.loads(body)["id"], "error": error}).encode()
        request = urllib.request.Request(self.upstream, body, {"Content-Type": "application/json"})
        with urllib.request.urlopen(request, timeout=5) as response:
            return response.read()


def check(c, port):
    first, second, _ = c.nodes
    Provider.upstream = f"http://127.0.0.1:{first.node_port}/l1"
    for n in c.nodes:
        n.start(n is first, [], [f"--l1=ws://127.0.0.1:{port}/v3/{KEY}"] if n is first else [])
    c.form()

    def is_working():
        endpoint = (second.status()["servers"][0]["record"] or {}).get("l1_endpoint")
        return endpoint and endpoint["state"] == "answers" and endpoint["quota_code"] == 0

    cl.wait_for(is_working, 30, "a response over WebSocket")
    Provider.is_exhausted = True
    cl.wait_for(lambda: len(Provider.refused_at) >= 2 and not is_working(), 30, "a retry")
    assert Provider.refused_at[1] - Provider.refused_at[0] > 1.9, Provider.refused_at
    assert f"{first.name} reports an exceeded rate limit or quota (code -32005)" in second.ctl("doctor", code=5)
    Provider.is_exhausted = False
    cl.wait_for(is_working, 30, "the end of the backoff")
    log = first.log_text()
    assert "Using op-node's L1 endpoint" in log and "quota is exceeded" in log and "-32005" in log, log
    assert KEY not in log


def test_quota(clusters):
    server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Provider)
    server.daemon_threads = True
    threading.Thread(target=server.serve_forever, daemon=True).start()
    with clusters.unstarted(block_time_ms=500) as c:
        check(c, server.server_address[1])
