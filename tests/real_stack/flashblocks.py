"""Reads flashblocks from flashblocks-websocket-proxy, as an RPC node would."""
import base64
import contextlib
import json
import os
import socket
import time

from beacon import in_background
from network import hash_at, port
from watch import longest, pauses

TEXT, BINARY = 1, 2


def messages():
    with socket.create_connection(("127.0.0.1", port("proxy"))) as s, s.makefile("rb") as stream:
        s.sendall(b"GET /ws HTTP/1.1\r\nHost: 127.0.0.1\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                  b"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: " + base64.b64encode(os.urandom(16)) + b"\r\n\r\n")
        while stream.readline().strip():
            pass
        while len(start := stream.read(2)) == 2:
            size = start[1] if start[1] < 126 else int.from_bytes(stream.read(2 if start[1] == 126 else 8), "big")
            data = stream.read(size)
            if start[0] & 15 in (TEXT, BINARY):
                yield json.loads(data)


class Flashblocks:
    def __init__(self, block_time):
        self.block_time = block_time
        self.seen = []  # (when, block number, index, block hash)
        in_background(self.keep_reading)

    def keep_reading(self):
        while True:
            with contextlib.suppress(OSError, ValueError):
                for m in messages():
                    self.seen.append((time.time(), m["metadata"]["block_number"], m["index"], m["diff"]["block_hash"]))
            time.sleep(0.5)

    def came_after(self, moment):
        return bool(self.seen) and self.seen[-1][0] > moment

    def figures(self, begin, end):
        """A run is the flashblocks from one index 0 to the next. It is void if none of them became a block."""
        end = max(begin, end - 2 * self.block_time)
        seen, runs = [item for item in self.seen if begin <= item[0] <= end], []
        for _, number, index, hash_ in seen:
            if index == 0:
                runs.append((number, []))
            if runs:
                runs[-1][1].append(hash_)
        void = [run for number, run in runs[:-1] if hash_at("el", 0, number) not in run]
        return {"flashblocks": len(seen), "void": sum(map(len, void)), "void_runs": f"{len(void)}/{len(runs)}",
                "silence": longest(pauses((item[0] for item in seen), begin, end))}
