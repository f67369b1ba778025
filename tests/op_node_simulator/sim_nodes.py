"""What the tests of op-node-sim use: nodes, and a conductor that answers what a test wants."""
import contextlib
import http.server
import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import urllib.request

HERE = pathlib.Path(__file__).resolve().parent
SIM = None  # the executable; run() sets it
BLOCK_MS = 200
PATIENCE_S = 30


def wait_for(what, condition, timeout=PATIENCE_S):
    deadline = time.monotonic() + timeout
    while time.monotonic() < deadline:
        value = condition()
        if value:
            return value
        time.sleep(0.02)
    raise AssertionError(f"not within {timeout} s: {what}")


class RpcError(Exception):
    """The answer was an error."""


def rpc(port, method, *params, timeout=10, path="/"):
    body = json.dumps({"jsonrpc": "2.0", "id": 7, "method": method, "params": list(params)}).encode()
    req = urllib.request.Request(f"http://127.0.0.1:{port}{path}", body, {"Content-Type": "application/json"})
    with urllib.request.urlopen(req, timeout=timeout) as r:
        answer = json.load(r)
    if "error" in answer:
        raise RpcError(f"{answer['error']['code']} {answer['error']['message']}")
    return answer["result"]


class FakeConductor:
    """Answers conductor_leader and conductor_commitUnsafePayload as the test wants it."""

    def __init__(self):
        self.leader = True
        self.closed = False
        self.refuse = 0  # that many commits are refused
        self.delay_s = 0.0
        self.commits = []  # (time, payload)
        self.payloads = {}  # number -> envelope, accepted
        fake = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def handle(self):
                with contextlib.suppress(ConnectionResetError):  # its simulator was killed
                    super().handle()

            def do_POST(self):
                request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                if fake.closed:
                    self.close_connection = True
                    return
                answer = {"jsonrpc": "2.0", "id": request["id"], **fake.answer(request)}
                body = json.dumps(answer).encode()
                self.send_response(200)
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                try:
                    self.wfile.write(body)
                except OSError:
                    pass  # the simulator has given up on this answer

            def log_message(self, format, *args):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.server.daemon_threads = True
        self.url = f"http://127.0.0.1:{self.server.server_address[1]}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def answer(self, request):
        if request["method"] == "conductor_leader":
            return {"result": self.leader}
        envelope = request["params"][0]
        self.commits.append((time.monotonic(), envelope["executionPayload"]))
        if self.refuse > 0:
            self.refuse -= 1
            return {"error": {"code": -32000, "message": "node is not the leader"}}
        time.sleep(self.delay_s)
        self.payloads[int(envelope["executionPayload"]["blockNumber"], 16)] = envelope
        return {"result": None}

    def close(self):
        if self.closed:
            return
        self.closed = True
        self.server.shutdown()
        self.server.server_close()


class Node:
    """One op-node-sim."""

    def __init__(self, directory, name, *args, env=None):
        self.dir = pathlib.Path(directory) / name
        self.name = name
        self.args = args
        self.env = env or {}
        self.journal = self.dir / "journal.jsonl"
        self.process = None
        self.rpc_port = self.el_port = 0
        self.start()

    def start(self, *extra):
        self.dir.mkdir(exist_ok=True)
        port_file = self.dir / "ports"
        port_file.unlink(missing_ok=True)
        command = [SIM, f"--name={self.name}", f"--data-dir={self.dir}", "--port-file", port_file,
                   f"--block-time-ms={BLOCK_MS}", "--payload-bytes=5000", f"--rpc.port={self.rpc_port}",
                   f"--el.port={self.el_port}", *self.args, *extra]
        with open(self.dir / "log", "ab") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                            env={**os.environ, **self.env})
        wait_for(f"{self.name} listening", lambda: port_file.exists() or self.process.poll() is not None)
        if not port_file.exists():
            raise AssertionError(f"{self.name} ended: {(self.dir / 'log').read_text()[-2000:]}")
        ports = json.loads(port_file.read_text())
        self.rpc_port, self.el_port = ports["rpc"], ports["el"]

    @property
    def url(self):
        return f"http://127.0.0.1:{self.rpc_port}"

    def call(self, method, *params, timeout=10):
        return rpc(self.rpc_port, method, *params, timeout=timeout)

    def l1(self, method, *params):
        return rpc(self.rpc_port, method, *params, path="/l1")

    def set(self, **switches):
        self.call("sim_set", switches)

    def status(self):
        return self.call("sim_status")

    def head(self):
        return self.status()["head"]

    def head_hash(self):
        return self.sync_status()["unsafe_l2"]["hash"]

    def sync_status(self):
        return self.call("optimism_syncStatus")

    def events(self, kind=None):
        lines = self.journal.read_text().split("\n")[:-1]  # the rest is still being written
        return [e for e in map(json.loads, lines) if kind in (None, e["event"])]

    def wait_head(self, number):
        wait_for(f"{self.name} at block {number}", lambda: self.head() >= number)

    def end(self, number=signal.SIGTERM):
        if self.process.poll() is None:
            self.process.send_signal(number)
        return self.process.wait(timeout=PATIENCE_S)


class SimCase(unittest.TestCase):
    def setUp(self):
        temporary = tempfile.TemporaryDirectory()
        self.addCleanup(temporary.cleanup)
        self.dir = temporary.name
        self.nodes = []

    def node(self, name, *args, **kwargs):
        n = Node(self.dir, name, *args, **kwargs)
        self.nodes.append(n)
        self.addCleanup(self.kill, n)
        return n

    @staticmethod
    def kill(node):
        node.process.kill()
        node.process.wait()

    def with_conductor(self, *names, args=(), commit_timeout_ms=20_000):
        """The commits wait long, because on a busy machine the fake conductor may answer late."""
        conductor = FakeConductor()
        self.addCleanup(conductor.close)
        nodes = [self.node(n, "--conductor.enabled", "--conductor.rpc", conductor.url, "--sequencer.stopped",
                           f"--conductor.rpc-timeout-ms={commit_timeout_ms}", *args) for n in names]
        for n in nodes:
            n.set(peers=[o.url for o in nodes if o is not n])
        return conductor, nodes

    def check_journals(self, *args):
        out = subprocess.run([HERE / "journal-check", "--json", *args, *(n.journal for n in self.nodes)], check=False,
                             capture_output=True, text=True, timeout=60)
        self.assertEqual(out.returncode, 0, out.stdout + out.stderr)
        return json.loads(out.stdout)


def run():
    """The main function of a test file: FILE PATH_TO_OP_NODE_SIM [unittest arguments]"""
    global SIM
    SIM = sys.argv.pop(1)
    sys.exit(unittest.main())
