"""The relay and its clients."""
import pathlib
import re
import select
import socket
import time

import pytest

from lone_node import KIB, MIB, ws


@pytest.mark.sanitizers
def test_handshakes(t):
    t.start(flags=["--websocket.server-addr="])  # all addresses
    t.connect(host="127.0.0.2").ping()
    for status, line, headers in [
        (101, "GET /ws", {}), (101, "GET /", {}), (101, "GET /any/path?x=1", {}),
        (101, "GET /ws", {"Connection": "keep-alive, upgrade", "Upgrade": "WebSocket"}),
        (101, "GET /ws", {"Origin": "https://relay"}),
        (101, "GET /ws", {"Sec-WebSocket-Extensions": "permessage-deflate"}),
        (426, "GET /ws", {"Connection": None}), (426, "GET /ws", {"Upgrade": None}), (426, "GET /ws", {"Upgrade": "h2c"}),
        (405, "POST /ws", {}),
        (400, "GET /ws", {"Sec-WebSocket-Version": "8"}), (400, "GET /ws", {"Sec-WebSocket-Version": None}),
        (400, "GET /ws", {"Sec-WebSocket-Key": None}), (400, "GET /ws", {"Sec-WebSocket-Key": "c2hvcnQ="}),
        (403, "GET /ws", {"Origin": "https://other"}), (403, "GET /ws", {"Origin": "null"}),
    ]:
        head = ws.request(t.node.relay_port, line, headers).head
        assert head.startswith(f"HTTP/1.1 {status} ") and "Extensions" not in head, (line, headers, head)
        assert status == 101 or "Connection: close" in head


@pytest.mark.smoke
@pytest.mark.sanitizers
def test_coming_and_going(t):
    source = t.start_with_source()
    source.send(b"before anybody came")
    t.wait(forwarded=1)
    clients = [t.connect() for _ in range(10)]
    t.wait(clients=10)
    abrupt, polite, talkative, unmasked, *others = clients
    abrupt.close()
    polite.send(b"", ws.CLOSE)
    polite.expect_close(1000)
    talkative.send(b"x" * 32768)
    talkative.ping()
    talkative.send(b"x" * 32769)
    talkative.expect_close(1009)
    unmasked.sock.sendall(ws.frame(b"x"))
    unmasked.expect((1002).to_bytes(2, "big"), ws.CLOSE)  # and does not hang up
    t.wait(clients=6, slow_clients=0)
    with select.epoll() as poll:  # it lists sockets in the order in which they got data
        for client in others:
            poll.register(client.sock, select.EPOLLIN)
        source.send(b"for all")
        assert poll.poll(ws.TIMEOUT_S)[0][0] == others[0].sock.fileno(), "the oldest client was not served first"
    for client in others:
        client.expect(b"for all")
    assert t.node.stop() == 0
    for client in others:
        client.expect_close(1001)


@pytest.mark.sanitizers
def test_slow_client(t):
    """It stays below the limit of bytes, so its time runs out."""
    source = t.start_with_source()
    slow, fast = t.connect(), t.connect()
    for i in range(200):
        source.send(b"%16384d" % i)
        fast.expect(b"%16384d" % i)
    t.wait(clients=1, slow_clients=1)
    t.wait_log("Client send channel full, dropping and closing client")
    assert t.metric("flashblocks_slow_clients_total") == 1
    fast.ping()
    slow.close()


def test_memory(t):
    """A hundred clients never read. They share one copy, and go when it is too large."""
    source = t.start_with_source()
    status = pathlib.Path(f"/proc/{t.node.child_pid('relay')}/status")

    def peak_bytes():
        return int(re.search(r"VmHWM:\s*(\d+)", status.read_text())[1]) * KIB

    before = peak_bytes()
    fast, *slow = (t.connect() for _ in range(101))
    for _ in range(100):
        source.send(b"x" * MIB)
        fast.expect(b"x" * MIB)
    t.wait(clients=1, slow_clients=len(slow))
    assert peak_bytes() - before < 45 * MIB, f"it grew from {before} to {peak_bytes()} bytes"


def test_too_many(t):
    """Newcomers displace neither the clients nor the source, and do not fill the log."""
    t.node.enter = ["prlimit", "--nofile=200"]
    source = t.start_with_source()
    clients = [t.connect() for _ in range(100)]
    mute = [socket.create_connection(("127.0.0.1", t.node.relay_port)) for _ in range(300)]
    assert " 503 " in ws.request(t.node.relay_port).head
    source.close()
    source = t.listener.accept()
    source.send(b"still there")
    for client in clients:
        client.expect(b"still there")
    assert t.node.log_text().count("Client registered with hub") == 30
    del mute


def test_ping_flood(t):
    """It gets a few kilobytes of the relay's attention a second."""
    t.start()
    client = t.connect()
    client.sock.sendall(ws.frame(b"", ws.PING, mask=b"mask") * 10_000)
    time.sleep(0.5)
    assert len(client.sock.recv(MIB)) // len(ws.frame(b"", ws.PONG)) < 7000


@pytest.mark.sanitizers
def test_silence(t):
    """For two minutes, nobody sends a message. Who answers pings stays, and who does not is replaced."""
    deaf_source = t.start_with_source()
    silent, deaf = t.connect(), t.connect()
    mute = socket.create_connection(("127.0.0.1", t.node.relay_port))
    start, source = time.monotonic(), None
    while time.monotonic() < start + 122:
        answering = {c.sock: c for c in (silent, source) if c}
        for sock in select.select([t.listener.sock, *answering], [], [], 1)[0]:
            if sock in answering:
                assert answering[sock].receive_frame()[0] == ws.PING
            else:
                assert source is None and 20 < time.monotonic() - start < 35
                assert mute.recv(1, socket.MSG_DONTWAIT) == b"", "a connection without a handshake is still open"
                source = t.listener.accept()
    assert silent.pings in (7, 8) and source.pings in (5, 6), (silent.pings, source.pings)
    t.wait(clients=1)
    source.send(b"at last")
    silent.expect(b"at last")
    del deaf, deaf_source
