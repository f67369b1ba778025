"""conductorctl discarded, against a made-up conductor that counts its connections and calls."""
import http.server
import json
import subprocess
import threading

import pytest

pytestmark = pytest.mark.sanitizers
FIRST, LAST = 11, 60


def hash_of(number):
    return f"0x{number:064x}"


def envelope(number):
    return {"executionPayload": {"blockHash": hash_of(number), "parentHash": hash_of(number - 1)}}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if request["method"] == "conductor_status":
            result = {"discarded": [{"first": FIRST, "last": LAST, "last_hash": hash_of(LAST)}]}
        else:
            number, block_hash = request["params"]
            result = envelope(number) if block_hash == hash_of(number) else None
            self.server.callers.append(self.client_address)
            self.close_connection = number == self.server.hangs_up_after
        body = json.dumps({"jsonrpc": "2.0", "id": 1, "result": result}).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def discarded(bin_dir, hangs_up_after=None, stdout=subprocess.PIPE):
    """Returns the finished command, and the client's address for each payload that it has requested."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.callers, server.hangs_up_after = [], hangs_up_after
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        command = [bin_dir / "conductorctl", "--rpc", f"http://127.0.0.1:{server.server_port}", "discarded"]
        try:
            done = subprocess.run(command, stdout=stdout, stderr=subprocess.PIPE, text=True, timeout=60, check=False)
            return done, server.callers
        finally:
            server.shutdown()


@pytest.mark.parametrize("hangs_up_after, connections", [(None, 1), (30, 2)])
def test_discarded_payloads_share_a_connection(bin_dir, hangs_up_after, connections):
    done, callers = discarded(bin_dir, hangs_up_after)
    assert done.returncode == 0, done.stderr
    assert [json.loads(line) for line in done.stdout.splitlines()] == [envelope(n) for n in range(LAST, FIRST - 1, -1)]
    assert len(set(callers)) == connections


def test_discarded_stops_at_a_full_disk(bin_dir):
    with open("/dev/full", "w", encoding="ascii") as full:
        done, callers = discarded(bin_dir, stdout=full)
    assert done.returncode == 1 and "cannot write the output: No space left" in done.stderr, done.stderr
    assert len(callers) == 1
