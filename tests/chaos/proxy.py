#!/usr/bin/env python3
"""A TCP proxy in front of each conductor's consensus port, which can cut or slow down the links between the conductors.
It needs no root.

    proxy.py NAME=LISTEN_PORT=TARGET_PORT…

A conductor says its name in the first frame of a connection, so each direction between two nodes is a link of its own.
TLS hides that name, so all encrypted connections count as coming from a node named "tls".
Each line of JSON on stdin sets the rule of one link. The proxy ends when stdin ends:

    {"from": NAME, "to": NAME, "blocked": bool, "delay_ms": N, "loss": 0…1, "bytes_per_s": N, "loses_large": bool,
     "queue_bytes": N}

{"reset": NAME} instead ends all connections that were dialed to that conductor. What is on its way in them is lost.

A blocked link keeps its data until it is open again, as TCP does. Nothing arrives meanwhile, not even the end of a
connection. Lost data is sent again, as TCP does, and delays what follows; if the last segment was lost, that takes 200 ms,
and twice as long each further time. A link that loses large packets lets small data pass. The first full segment of a
connection stops all behind it.
"""
import asyncio
import collections
import json
import random
import sys

HEADER_BYTES = 72
PAYLOAD_BYTES_AT = 8
HELLO_MAX_BYTES = 8192
TLS_HANDSHAKE = b"\x16\x03"
CHUNK_BYTES = 64 << 10
QUEUE_BYTES = 1 << 20
RETRANSMIT_S = 0.2
SEGMENT_BYTES = 1448


class Rule:
    def __init__(self, blocked=False, delay_ms=0, loss=0.0, bytes_per_s=0, loses_large=False, queue_bytes=QUEUE_BYTES):
        self.blocked = blocked
        self.delay_s = delay_ms / 1000
        self.loss = loss
        self.bytes_per_s = bytes_per_s
        self.loses_large = loses_large
        self.queue_bytes = queue_bytes

    def stops(self, count):
        return self.blocked or (self.loses_large and count >= SEGMENT_BYTES)


class Links:
    """The rules of all links, one for each direction."""

    def __init__(self):
        self.rules = collections.defaultdict(Rule)
        self.changed = asyncio.Event()
        self.writers = collections.defaultdict(set)  # for each conductor, a task of each connection that was dialed to it

    def reset(self, target):
        """Returns whether there was a connection."""
        return any([task.cancel() for task in self.writers.pop(target, ())])

    def set(self, source, target, **rule):
        self.rules[source, target] = Rule(**rule)
        self.changed.set()
        self.changed = asyncio.Event()

    async def wait_open(self, source, target, count=0):
        while self.rules[source, target].stops(count):
            await self.changed.wait()
        return self.rules[source, target]


class Direction:
    """One direction of a connection: data is read, queued, delayed and written."""

    def __init__(self, links, source, target, reader, writer):
        self.links, self.ends = links, (source, target)
        self.reader, self.writer = reader, writer
        self.queue = collections.deque()  # (when it left, bytes; b"" is the end)
        self.queued_bytes = 0
        self.news = asyncio.Event()
        self.room = asyncio.Event()
        self.room.set()

    def put(self, data):
        self.queue.append((asyncio.get_running_loop().time(), data))
        self.queued_bytes += len(data)
        if self.queued_bytes >= self.links.rules[self.ends].queue_bytes:
            self.room.clear()
        self.news.set()

    async def read(self):
        while True:
            await self.room.wait()
            try:
                data = await self.reader.read(CHUNK_BYTES)
            except OSError:
                data = b""
            self.put(data)
            if not data:
                return

    async def write(self):
        while True:
            while not self.queue:
                self.news.clear()
                await self.news.wait()
            left_at, data = self.queue[0]
            rule = await self.links.wait_open(*self.ends)
            await asyncio.sleep(max(0.0, left_at + rule.delay_s - asyncio.get_running_loop().time()))
            await asyncio.sleep(self.transfer_time(rule, len(data)))
            rule = await self.links.wait_open(*self.ends, len(data))
            # What arrived behind a lost segment is delivered together with it.
            arrived_before = asyncio.get_running_loop().time() - rule.delay_s
            while self.queue and self.queue[0][0] <= arrived_before and not rule.stops(len(self.queue[0][1])):
                data = self.queue.popleft()[1]
                self.queued_bytes -= len(data)
                self.room.set()
                if not data or self.writer.is_closing():
                    return
                self.writer.write(data)
                if rule.bytes_per_s:
                    break
            await self.writer.drain()

    @staticmethod
    def transfer_time(rule, count):
        """How long the bytes take. Lost segments are sent again; only a lost last one has to wait for a timeout, as
        those before it are reported missing by what arrives behind them."""
        seconds = count / rule.bytes_per_s if rule.bytes_per_s else 0.0
        left, wait = 1 + count // SEGMENT_BYTES, RETRANSMIT_S
        while rule.loss and left:
            lost = [random.random() < rule.loss for _ in range(left)]
            left = sum(lost)
            if lost[-1]:
                seconds += wait
                wait *= 2
        return seconds


async def read_hello(reader, names):
    """The first frame and the name in it."""
    data = await reader.readexactly(HEADER_BYTES)
    if data.startswith(TLS_HANDSHAKE):
        return data, "tls"
    size = int.from_bytes(data[PAYLOAD_BYTES_AT:PAYLOAD_BYTES_AT + 4], "little")
    if size > HELLO_MAX_BYTES:
        raise ValueError("not a hello")
    data += await reader.readexactly(size)
    for name in names:
        if name.encode() + b"\0" in data:
            return data, name
    raise ValueError("a hello of nobody known")


async def serve(links, names, target, port, reader, writer):
    """One accepted connection, to the conductor `target` on `port`."""
    tasks, up_writer = [], None
    try:
        hello, source = await asyncio.wait_for(read_hello(reader, names), 10)
        await links.wait_open(source, target)
        up_reader, up_writer = await asyncio.open_connection("127.0.0.1", port)
        there = Direction(links, source, target, reader, up_writer)
        back = Direction(links, target, source, up_reader, writer)
        there.put(hello)
        tasks = [asyncio.ensure_future(f) for f in (there.read(), there.write(), back.read(), back.write())]
        links.writers[target].add(tasks[1])
        tasks[1].add_done_callback(links.writers[target].discard)
        await asyncio.wait({tasks[1], tasks[3]}, return_when=asyncio.FIRST_COMPLETED)
    except (OSError, ValueError, EOFError, asyncio.TimeoutError):
        pass  # as good as refused
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
        for w in (writer, up_writer):
            if w:
                w.transport.abort()


async def main(specs):
    links = Links()
    names = [name for name, _, _ in specs]

    def handler(target, port):
        return lambda reader, writer: serve(links, names, target, port, reader, writer)

    servers = [await asyncio.start_server(handler(name, int(port)), "127.0.0.1", int(listen))
               for name, listen, port in specs]
    stdin = asyncio.StreamReader()
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(stdin), sys.stdin)
    print("ready", flush=True)
    while line := await stdin.readline():
        rule = json.loads(line)
        if "reset" in rule:
            print("ok" if links.reset(rule["reset"]) else "no connection to reset", flush=True)
            continue
        links.set(rule.pop("from"), rule.pop("to"), **rule)
        print("ok", flush=True)
    for server in servers:
        server.close()


if __name__ == "__main__":
    asyncio.run(main([spec.split("=") for spec in sys.argv[1:]]))
