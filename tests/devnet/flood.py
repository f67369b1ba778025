"""Many clients that send one request again and again, as fast as rpcd answers it."""
import collections
import contextlib
import dataclasses
import json
import pathlib
import re
import resource
import selectors
import socket
import time

MEMORY_LIMIT_MB = 512  # of rpcd, as docs/reference/limits.md states it


def post(body, token=None):
    head = "POST / HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\n"
    if token:
        head += f"Authorization: Bearer {token}\r\n"
    return f"{head}Content-Length: {len(body)}\r\n\r\n".encode() + body


def call(method, *params, token=None, batch=0):
    one = {"jsonrpc": "2.0", "id": 1, "method": method, "params": params}
    return post(json.dumps([one] * batch if batch else one).encode(), token)


def largest_read(token=None):
    """A request of the largest allowed size, which consists of small values."""
    text = b'{"jsonrpc":"2.0","id":1,"method":"conductor_leader","params":[[' + b"1," * 33_000_000 + b"1]]}"
    return post(text.ljust(64 << 20), token)


def allow_many_descriptors():
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))


def peak_mb(pid):
    return int(re.search(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1]) >> 10


@dataclasses.dataclass
class Client:
    unsent: memoryview
    unread: int = 0  # of the answer that is arriving


class Flood:
    """`statuses` counts the HTTP statuses of the answers. Status 0 stands for a connection that rpcd has closed."""

    def __init__(self, port, request, clients, reads=True):
        allow_many_descriptors()
        self.port, self.request, self.reads = port, memoryview(request), reads
        self.statuses = collections.Counter()
        self.selector = selectors.DefaultSelector()
        self.room = bytearray(1 << 20)
        self.sockets = set()
        for _ in range(clients):
            self.connect()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.selector.close()
        for sock in self.sockets:
            sock.close()

    def connect(self):
        sock = socket.socket()
        sock.setblocking(False)
        sock.connect_ex(("127.0.0.1", self.port))
        self.sockets.add(sock)
        self.selector.register(sock, selectors.EVENT_WRITE, Client(self.request))

    def send(self, sock, client):
        client.unsent = client.unsent[sock.send(client.unsent):]
        if not client.unsent and self.reads:
            self.selector.modify(sock, selectors.EVENT_READ, client)
        elif not client.unsent:
            client.unsent = self.request

    def receive(self, sock, client):
        got = sock.recv_into(self.room)
        if not got:
            raise ConnectionError
        if not client.unread:
            head = bytes(self.room[:min(got, 2000)]).partition(b"\r\n\r\n")[0]
            self.statuses[int(head.split()[1])] += 1
            client.unread = len(head) + 4 + int(re.search(rb"Content-Length: (\d+)", head)[1])
        client.unread -= got
        if not client.unread:
            client.unsent = self.request
            self.selector.modify(sock, selectors.EVENT_WRITE, client)

    def run(self, seconds):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            for key, events in self.selector.select(0.05):
                try:
                    with contextlib.suppress(BlockingIOError):
                        (self.send if events & selectors.EVENT_WRITE else self.receive)(key.fileobj, key.data)
                except OSError:
                    self.statuses[0] += 1
                    self.selector.unregister(key.fileobj)
                    self.sockets.remove(key.fileobj)
                    key.fileobj.close()
                    self.connect()
        return self.statuses


def run(port, request, clients, seconds, reads=True):
    with Flood(port, request, clients, reads) as flood:
        return flood.run(seconds)
