"""A conductor that accepts commits, refuses them or hangs, and remembers what it was asked."""
import contextlib
import http.server
import json
import threading

HANG_MAX_S = 60


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        answer = {"jsonrpc": "2.0", "id": request["id"], **self.server.answer(request["method"], request.get("params"))}
        body = json.dumps(answer).encode()
        with contextlib.suppress(OSError):  # the client may have given up
            self.send_response(200)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    def log_message(self, *_):
        pass


class Conductor(http.server.ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self, port):
        super().__init__(("127.0.0.1", port), Handler)
        self.leads = True
        self.mood = "accepts"  # or "refuses", "hangs"
        self.changed = threading.Condition()
        self.methods = []
        self.commits = []  # envelopes, of every request
        self.accepted = {}  # by height
        threading.Thread(target=self.serve_forever, args=(0.1,), daemon=True).start()

    def set(self, mood):
        """Returns how many commits it has seen so far. Those that hang get the new mood's answer."""
        with self.changed:
            self.mood = mood
            self.changed.notify_all()
            return len(self.commits)

    def answer(self, method, params):
        with self.changed:
            self.methods.append(method)
            if method != "conductor_commitUnsafePayload":
                return {"result": self.leads if method == "conductor_leader" else None}
            self.commits.append(params[0])
            self.changed.wait_for(lambda: self.mood != "hangs", HANG_MAX_S)
            if self.mood != "accepts":
                return {"error": {"code": -32000, "message": "node is not the leader"}}
            self.accepted[number_of(params[0])] = params[0]
            return {"result": None}

    def close(self):
        self.set("refuses")
        self.shutdown()
        self.server_close()


def number_of(envelope):
    return int(envelope["executionPayload"]["blockNumber"], 16)


def hash_of(envelope):
    return envelope["executionPayload"]["blockHash"]
