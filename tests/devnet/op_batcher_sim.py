"""A stand-in for op-batcher, which makes its calls in its order (op-batcher/batcher/driver.go). batchers.py runs it.

It posts block n by writing its hash to the nth 32 bytes of the file `batches` in --sim.dir, which op-node-sim reads.
It appends what it does to `journal.jsonl` there, and obeys the switches in the file NAME.json (see Batchers.switch).

It may run as another user, with the system's Python, so it is one file that needs only the standard library.
"""
import base64
import http.client
import http.server
import json
import os
import sys
import threading
import time
import urllib.parse

NETWORK_TIMEOUT_S = 10
ACTIVE_CHECK_S = 5
SAFETY_MARGIN = 10  # L1 blocks before the end of the sequencing window
BLOCK_LIMIT_BYTES = 130_000
HASH_BYTES = 32
FLAGS = dict(argument.lstrip("-").partition("=")[::2] for argument in sys.argv[1:])


def setting(name, default=""):
    if name in FLAGS:
        return FLAGS[name] or "true"
    return os.environ.get("OP_BATCHER_" + name.upper().replace("-", "_").replace(".", "_"), default)


def log(level, message, /, **fields):
    print(f'lvl={level} msg="{message}"', *(f"{key}={value}" for key, value in fields.items()), flush=True)


def record(event, **fields):
    line = {"t": int(time.time() * 1000), "node": setting("sim.name"), "pid": os.getpid(), "event": event, **fields}
    with open(os.path.join(setting("sim.dir"), "journal.jsonl"), "a", encoding="ascii") as journal:
        journal.write(json.dumps(line) + "\n")


def read_switches():
    try:
        with open(os.path.join(setting("sim.dir"), setting("sim.name") + ".json"), encoding="ascii") as file:
            return json.load(file)
    except FileNotFoundError:
        return {}


def end(code, message, /, **fields):
    log("crit", message, **fields)
    record("exited", code=code)
    os._exit(code)


class CallError(Exception):
    def __init__(self, message, code=0):
        super().__init__(message)
        self.code = code


class Client:
    """Keeps its connection open, as Go's client does."""

    def __init__(self, url):
        self.url = url
        parts = urllib.parse.urlsplit(url)
        kind = http.client.HTTPSConnection if parts.scheme == "https" else http.client.HTTPConnection
        self.connection = kind(parts.hostname, parts.port, timeout=NETWORK_TIMEOUT_S)
        self.path, self.last_id = parts.path or "/", 0
        self.headers = {"Content-Type": "application/json", "User-Agent": "Go-http-client/1.1"}
        if parts.password is not None:
            login = f"{parts.username}:{parts.password}".encode()
            self.headers["Authorization"] = "Basic " + base64.b64encode(login).decode()

    def call(self, method, *params):
        self.last_id += 1
        body = json.dumps({"jsonrpc": "2.0", "id": self.last_id, "method": method, "params": params})
        try:
            self.connection.request("POST", self.path, body, self.headers)
            response = self.connection.getresponse()
            text = response.read()
            if response.status != 200:
                raise CallError(f"{response.status} {response.reason}")
            answer = json.loads(text)
        except (OSError, ValueError, http.client.HTTPException) as error:
            self.connection.close()
            raise CallError(repr(error)) from error
        if "error" in answer:
            raise CallError(answer["error"]["message"], answer["error"]["code"])
        return answer["result"]


class Batcher:
    def __init__(self):
        self.rollups, self.executions, self.throttled = (
            [Client(url) for url in setting(name).split(",")] for name in ("rollup-rpc", "l2-eth-rpc", "l2-eth-rpc"))
        self.active, self.checked_at = 0, None
        self.flush = threading.Event()
        self.blocks = {}  # number: hash, of the loaded blocks above the safe head
        self.posted = self.opened_at = self.window = 0

    def find_active(self):
        """A single URL is never asked whether it sequences."""
        if len(self.rollups) == 1 or (self.checked_at and time.monotonic() < self.checked_at + ACTIVE_CHECK_S):
            return self.active
        for step in range(len(self.rollups)):
            index = (self.active + step) % len(self.rollups)
            try:
                if self.rollups[index].call("admin_sequencerActive"):
                    self.active, self.checked_at = index, time.monotonic()
                    return index
            except CallError as error:
                log("warn", "Error querying active sequencer", index=index, err=error)
        raise CallError("failed to find an active sequencer")

    def start(self):
        config = self.rollups[self.find_active()].call("optimism_rollupConfig")
        self.window = config["seq_window_size"]
        record("configured", times={key: value for key, value in config.items() if key.endswith("_time")})

    def prune(self, safe):
        """Starts afresh, as the real one does, unless the loaded blocks continue the safe head."""
        if self.blocks.get(safe["number"]) != safe["hash"]:
            self.blocks, self.posted, self.opened_at = {}, safe["number"], safe["l1origin"]["number"]
        self.blocks = {number: value for number, value in self.blocks.items() if number > safe["number"]}
        self.blocks[safe["number"]] = safe["hash"]
        self.posted = max(self.posted, safe["number"])

    def load(self, last):
        first = max(self.blocks) + 1
        for number in range(first, last + 1):
            block = self.executions[self.find_active()].call("eth_getBlockByNumber", hex(number), True)
            if block is None:
                raise CallError("not found")
            if block["parentHash"] != self.blocks[number - 1]:
                self.blocks = {}
                raise CallError("block does not extend existing chain")
            self.blocks[number] = block["hash"]
        return last >= first

    def throttle(self, switches):
        limits = hex(switches.get("tx_bytes", 0)), hex(switches.get("block_bytes", BLOCK_LIMIT_BYTES))
        for client in self.throttled:
            try:
                client.call("miner_setMaxDASize", *limits)
            except CallError as error:
                if -32699 <= error.code <= -32600:
                    end(0, "SetMaxDASize RPC method unavailable or broken", err=error)
                log("warn", "SetMaxDASize RPC failed for endpoint, retrying.", endpoint=client.url, err=error)

    def post(self, status, switches):
        duration = int(setting("max-channel-duration", "0")) or max(self.window - SAFETY_MARGIN, 1)
        is_due = status["head_l1"]["number"] >= self.opened_at + duration
        is_flushed, last = self.flush.is_set(), max(self.blocks)
        self.flush.clear()
        if last <= self.posted or not (is_due or is_flushed) or switches.get("not_landing"):
            return
        with open(os.path.join(setting("sim.dir"), "batches"), "r+b") as batches:
            batches.seek((self.posted + 1) * HASH_BYTES)
            batches.write(b"".join(bytes.fromhex(self.blocks[n][2:]) for n in range(self.posted + 1, last + 1)))
        record("posted", first=self.posted + 1, last=last, hash=self.blocks[last], flushed=is_flushed)
        self.posted, self.opened_at = last, status["unsafe_l2"]["l1origin"]["number"]

    def poll(self, switches):
        status = self.rollups[self.find_active()].call("optimism_syncStatus")
        if not all(int(status[name]["hash"], 16) for name in ("local_safe_l2", "unsafe_l2", "head_l1", "current_l1")):
            raise CallError("empty BlockRef in sync status")
        self.prune(status["local_safe_l2"])
        if not switches.get("not_loading") and self.load(status["unsafe_l2"]["number"]):
            self.throttle(switches)
        self.post(status, switches)


def serve_admin_api(batcher):
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            answer = {"error": {"code": -32601, "message": "the method does not exist/is not available"}}
            if request["method"] == "admin_flushBatcher" and setting("rpc.enable-admin") == "true":
                record("flushed")
                batcher.flush.set()
                answer = {"result": None}
            body = json.dumps({"jsonrpc": "2.0", "id": request["id"], **answer}).encode()
            self.send_response(200)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_):
            pass

    server = http.server.HTTPServer((setting("rpc.addr", "127.0.0.1"), int(setting("rpc.port", "8545"))), Handler)
    threading.Thread(target=server.serve_forever, args=(3600,), daemon=True).start()


def main():
    record("started", uid=os.getuid(), channel_duration=int(setting("max-channel-duration", "0")))
    if read_switches().get("fail_start") or not setting("private-key"):
        end(1, "Application failed", message='"failed to init Tx manager: could not init signer"')
    log("info", "Initializing Batch Submitter", rollup_rpc=setting("rollup-rpc"))  # The real one logs the token, too.
    batcher = Batcher()
    try:
        batcher.start()
        serve_admin_api(batcher)
    except (CallError, OSError) as error:
        end(1, "Application failed", err=error)
    interval = setting("poll-interval", "6s")
    interval_s = float(interval[:-2]) / 1000 if interval.endswith("ms") else float(interval[:-1])
    while True:
        time.sleep(interval_s)
        switches = read_switches()
        if switches.get("exit_pid") == os.getpid():
            end(switches["exit_code"], "Told to exit")
        try:
            if not switches.get("hang"):
                batcher.poll(switches)
        except CallError as error:
            log("warn", "error loading blocks, retrying on next tick", err=error)


if __name__ == "__main__":
    main()
