"""L1's consensus layer. It builds L1's blocks through the Engine API, and gives each node an L1 port of its own.

Replaced blocks can still be read by hash, as on a real L1, and finality is 64 blocks behind. geth --dev with
debug_setHead gives neither. Blobs are kept for good, also those of replaced blocks.
"""
import base64
import contextlib
import hashlib
import hmac
import http.server
import json
import os
import select
import socket
import socketserver
import threading
import time
import urllib.parse

from network import REPLICA, SEQUENCERS, SOURCE, block, call, need, port, until

ZERO = "0x" + "00" * 32
SAFE_DEPTH, FINAL_DEPTH = 32, 64


def in_background(function, *args):
    threading.Thread(target=function, args=args, daemon=True).start()


def encode(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=")


def versioned_hash(commitment):
    """As in EIP-4844."""
    return "0x" + (b"\1" + hashlib.sha256(bytes.fromhex(commitment[2:])).digest()[1:]).hex()


class Beacon:
    def __init__(self, period_s, secret, final_depth=FINAL_DEPTH, more_nodes=()):
        self.depths = 0, min(SAFE_DEPTH, final_depth), final_depth
        self.period_s = period_s
        self.secret = secret
        first = need("L1's client", lambda: block("l1", 0, 0))
        self.chain = [(first["hash"], int(first["timestamp"], 16))]
        self.twins = {}  # height -> other blocks on the same parent
        self.blobs = {}  # by versioned hash
        self.is_congested = False  # L1 includes no transaction.
        self.gates = {}  # node -> "open", "closed", "hangs", or a delay in seconds
        self.lock = threading.Lock()
        self.is_stopped = False
        self.settled = threading.Event()  # nobody may see half a reorg
        self.settled.set()
        gates = [(port("l1_gate", n), Gate, n) for n in (*SEQUENCERS, SOURCE, REPLICA, *more_nodes)]
        self.servers = []
        for number, handler, n in [(port("beacon"), Api, None), *gates]:
            self.serve(("127.0.0.1", number), handler, n)
        in_background(self.keep_building)

    def serve(self, address, handler, n=None):
        server = Server(address, handler)
        server.beacon, server.node = self, n
        self.servers.append(server)
        in_background(server.serve_forever)

    def engine(self, method, *params):
        text = encode(b'{"alg":"HS256","typ":"JWT"}') + b"." + encode(b'{"iat":%d}' % time.time())
        token = text + b"." + encode(hmac.digest(self.secret, text, "sha256"))
        return call("l1_engine", 0, f"engine_{method}V3", *params, timeout=120, auth=f"Bearer {token.decode()}")

    def choose(self, attributes=None):
        head, safe, final = (self.chain[max(0, len(self.chain) - 1 - d)][0] for d in self.depths)
        return self.engine("forkchoiceUpdated",
                           {"headBlockHash": head, "safeBlockHash": safe, "finalizedBlockHash": final}, attributes)

    def build(self, stamp, wait_s=0):
        """Returns a payload, and the versioned hashes of its blobs."""
        job = self.choose({"timestamp": hex(stamp), "prevRandao": "0x" + os.urandom(32).hex(), "withdrawals": [],
                           "suggestedFeeRecipient": ZERO[:42], "parentBeaconBlockRoot": ZERO,
                           "noTxPool": self.is_congested})["payloadId"]
        time.sleep(wait_s)  # for transactions
        answer = self.engine("getPayload", job)
        blobs = list(zip(map(versioned_hash, answer["blobsBundle"]["commitments"]), answer["blobsBundle"]["blobs"]))
        self.blobs.update(blobs)
        return answer["executionPayload"], [hash_ for hash_, _ in blobs]

    def append(self, built):
        payload, blob_hashes = built
        self.engine("newPayload", payload, blob_hashes, ZERO)
        self.chain.append((payload["blockHash"], int(payload["timestamp"], 16)))
        self.choose()

    def extend(self, wait_s=0):
        stamp = self.chain[-1][1] + self.period_s
        # geth builds only on its head, so a later reorg needs these now.
        if stamp > time.time() - SAFE_DEPTH * self.period_s:
            self.twins[len(self.chain)] = [self.build(stamp), self.build(stamp)]
        self.append(self.build(stamp, wait_s))

    def keep_building(self):
        while not self.is_stopped:
            early_s = self.chain[-1][1] + self.period_s - time.time()
            time.sleep(max(0, early_s))
            with self.lock:
                if not self.is_stopped:
                    self.extend(0.2 if early_s > 0 else 0)

    def stop(self):
        """Frees the ports, for another stack in this process."""
        with self.lock:
            self.is_stopped = True
        for server in self.servers:
            server.shutdown()
            server.server_close()

    def is_at_present(self):
        return self.chain[-1][1] > time.time() - 2 * self.period_s

    def has(self, number, hash_):
        with self.lock:
            return number < len(self.chain) and self.chain[number][0] == hash_

    def reorg(self, depth, refill=True):
        """Replaces the newest blocks; without refill, by a single one. Returns the hashes of all earlier blocks."""
        need("L1 to be deep enough", lambda: len(self.chain) > depth + 3 and self.twins.get(len(self.chain) - depth),
             300)
        with self.lock:
            self.settled.clear()
            old = self.chain[:]
            del self.chain[-depth:]
            self.append(self.twins[len(self.chain)].pop())
            while refill and len(self.chain) < len(old):
                self.extend()
            self.chain[-1] = (self.chain[-1][0], old[-1][1])  # without refill, the slots stay empty
            self.settled.set()
        return {hash_ for hash_, _ in old}


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True
    request_queue_size = 64


class Api(http.server.BaseHTTPRequestHandler):
    """What op-node asks a beacon node when it starts, and for each batch."""

    def find(self):
        beacon, address = self.server.beacon, urllib.parse.urlsplit(self.path)
        if address.path.startswith("/eth/v1/beacon/blobs/"):
            wanted = urllib.parse.parse_qs(address.query).get("versioned_hashes", ())
            return [beacon.blobs[hash_] for hash_ in wanted if hash_ in beacon.blobs]
        known = {"version": {"version": "none/0"}, "genesis": {"genesis_time": "0"},
                 "spec": {"SECONDS_PER_SLOT": str(beacon.period_s)}}
        return known.get(address.path.rpartition("/")[2], [])

    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"data": self.find()}).encode())

    def log_message(self, *_):
        pass


class Gate(socketserver.BaseRequestHandler):
    """Passes one connection on to L1's client."""

    def handle(self):
        beacon, n = self.server.beacon, self.server.node
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port("l1"))) as l1:
            other = {l1: self.request, self.request: l1}
            for s in other:
                s.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                source = select.select(list(other), [], [])[0][0]
                data = source.recv(1 << 16)
                beacon.settled.wait(120)
                until(lambda: beacon.gates.get(n) != "hangs", 3600)
                state = beacon.gates.get(n)
                if not data or state == "closed":
                    return
                if source is not l1 and isinstance(state, float):
                    time.sleep(state)
                other[source].sendall(data)
