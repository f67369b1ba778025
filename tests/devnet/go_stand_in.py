"""A stand-in for a cluster of Go op-conductors. It has no Raft, but the behaviour that a migration depends on:

- Only the leader acknowledges commits, even while it is paused. It ignores a block that is not above its head.
- An unpaused follower stops its sequencer. An unpaused leader starts its own, but only on the cluster's head.
- A leader that is down, or whose op-node builds nothing, is replaced unless it is paused.
- A restart ends the pause. A resume fails while op-node is down.
"""
import contextlib
import http.server
import json
import threading
import time

import cluster as cl

STALL_S = 3.0  # --healthcheck.unsafe-interval


class RefusalError(Exception):
    """The text of a JSON-RPC error."""


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_POST(self):
        conductor = self.server.conductor
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if conductor.server is not self.server:  # A process that has ended answers nothing on open connections either.
            self.close_connection = True
            return
        answer = list(map(conductor.answer, request)) if isinstance(request, list) else conductor.answer(request)
        body = json.dumps(answer).encode()
        with contextlib.suppress(OSError):
            self.send_response(200)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    def log_message(self, *_):
        """The scenarios read GoConductor.calls instead."""


class Server(http.server.ThreadingHTTPServer):
    daemon_threads = True

    def handle_error(self, *_):
        """A killed client resets its connections."""


class GoConductor:
    def __init__(self, cluster, node):
        self.cluster, self.node = cluster, node
        self.server = self.port = None
        self.is_paused = False
        self.action_lock = threading.Lock()  # A pause waits for a start or stop that is in progress.
        self.calls = []  # The names of the methods that were called.
        self.before = {}  # Maps a method to a function that runs once before it, and may raise RefusalError.

    def start(self, port=None, is_paused=False):
        self.port, self.is_paused = port or self.port, is_paused
        server = Server(("127.0.0.1", self.port), Handler)
        server.conductor, self.server = self, server
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()

    def stop(self):
        server, self.server = self.server, None
        if server is not None:
            server.shutdown()
            server.server_close()

    def leads(self):
        return self.cluster.leader is self and self.cluster.has_quorum()

    def answer(self, call):
        method = call["method"]
        self.calls.append(method)
        try:
            self.before.pop(method, lambda: None)()
            outcome = {"result": self.serve(method.removeprefix("conductor_"), *call.get("params") or ())}
        except RefusalError as e:
            outcome = {"error": {"code": -32000, "message": str(e)}}
        return {"jsonrpc": "2.0", "id": call["id"], **outcome}

    def serve(self, method, *params):
        if method in ("commitUnsafePayload", "transferLeader") and not self.leads():
            raise RefusalError("node is not the leader")
        if method == "commitUnsafePayload":
            return self.cluster.commit(params[0])
        if method == "transferLeader":
            return self.cluster.elect()
        if method == "resume":
            try:
                self.node.sequencing()
            except OSError as e:
                raise RefusalError("cannot resume because failed to get sequencer active status") from e
        if method in ("pause", "resume"):
            with self.action_lock:
                self.is_paused = method == "pause"
            return None
        servers = [{"id": c.node.name, "addr": "go", "suffrage": 0} for c in self.cluster.conductors.values()]
        getters = {"leader": self.leads(), "paused": self.is_paused, "active": not self.is_paused,
                   "clusterMembership": {"servers": servers, "version": 1}}
        if method not in getters:
            raise RefusalError(f"the method {method} does not exist/is not available")
        return getters[method]

    def control_sequencer(self):
        if not self.leads():
            if self.node.sequencing():
                self.node.node_call("admin_stopSequencer")
            return
        if self.node.sequencing():
            return
        own, head = self.node.node_call("sim_status"), self.cluster.head
        if head is not None and own["head"] + 1 == number_of(head):
            self.node.node_call("admin_postUnsafePayload", head)
        elif head is None or own["head_hash"] == head["executionPayload"]["blockHash"]:
            self.node.node_call("admin_startSequencer", own["head_hash"])


def number_of(payload):
    return int(payload["executionPayload"]["blockNumber"], 16)


class GoCluster:
    """One Go conductor for each node. The first leads."""

    def __init__(self, nodes):
        self.conductors = {node: GoConductor(self, node) for node in nodes}
        self.leader = self.conductors[nodes[0]]
        self.head = None  # The newest committed payload.
        self.commits = []  # The block numbers of the acknowledged commits.
        self.progress_time = time.monotonic()
        self.is_over = threading.Event()

    def __getitem__(self, node):
        return self.conductors[node]

    def listening_on(self, ports, is_paused=False):
        for node, conductor in self.conductors.items():
            conductor.start(ports[node], is_paused)
        return self.controlling()

    @contextlib.contextmanager
    def controlling(self):
        """Lets the conductors control their op-nodes, and stops them afterwards."""
        for conductor in self.conductors.values():
            threading.Thread(target=self.control, args=(conductor,), daemon=True).start()
        try:
            yield self
        finally:
            self.is_over.set()
            for conductor in self.conductors.values():
                conductor.stop()

    def running(self):
        return [c for c in self.conductors.values() if c.server is not None]

    def has_quorum(self):
        return 2 * len(self.running()) > len(self.conductors)

    def commit(self, payload):
        if self.head is None or number_of(payload) > number_of(self.head):
            self.head = payload
        self.commits.append(number_of(payload))
        self.progress_time = time.monotonic()

    def elect(self):
        """Makes the next running conductor the leader."""
        ring = list(self.conductors.values())
        after = ring.index(self.leader) + 1
        self.leader = next(c for c in ring[after:] + ring[:after] if c.server is not None)
        self.progress_time = time.monotonic()

    def control(self, conductor):
        while not self.is_over.wait(0.05):
            if self.leader is conductor and self.has_quorum():
                if conductor.is_paused and conductor.server is not None:
                    self.progress_time = time.monotonic()
                elif conductor.server is None or time.monotonic() > self.progress_time + STALL_S:
                    self.elect()
            with conductor.action_lock, contextlib.suppress(OSError, cl.RpcError):
                if conductor.server is not None and not conductor.is_paused:
                    conductor.control_sequencer()
