"""The relay and the source of its flashblocks."""
import base64
import contextlib
import random
import ssl
import time

import pytest

from lone_node import KIB, MIB, cl, ws
import certificates


def pass_all_sizes(source, client):
    for size in (0, 1, 125, 126, 33 * KIB, 65535, 65536, 200 * KIB, 10 * MIB):
        payload = base64.b64encode(random.randbytes(size))[:size]
        source.send(payload)
        client.expect(payload)


@pytest.mark.sanitizers
def test_messages(t):
    source, client = t.start_with_source(), t.connect()
    pass_all_sizes(source, client)
    source.send("{} €".encode(), ws.BINARY)
    client.expect("{} €".encode())
    source.send(b"compressed \xff", ws.BINARY)
    client.expect(b"compressed \xff", ws.BINARY)
    source.send(b"in ", is_last=False)
    source.ping()
    source.send(b"pieces", ws.CONTINUATION)
    client.expect(b"in pieces")
    source.sock.sendall(b"".join(ws.frame(b"%d" % i) for i in range(2000)))
    for i in range(2000):
        client.expect(b"%d" % i)
    for bad in (ws.frame(b"x" * (10 * MIB + 1)), ws.frame(b"no beginning", ws.CONTINUATION)):
        with contextlib.suppress(ConnectionError):
            source.sock.sendall(bad)
        source = t.listener.accept_tcp().answer_handshake(then=ws.frame(b"renewed"))
        client.expect(b"renewed")
    for text in ("too large", "error reading from rollup boost WebSocket", "reconnecting to rollup boost WebSocket"):
        t.wait_log(text)


@pytest.mark.sanitizers
def test_bad_sources(t):
    """It is absent at the start. Later it accepts and closes at once, or is no WebSocket server."""
    t.start("ws://127.0.0.1:{port}/é")
    t.wait_log("OpConductor started")
    t.wait(state="no_source", source=f"ws://127.0.0.1:{t.source_port}/(hidden)")
    cl.wait_for(lambda: t.metric("rollup_boost_connection_attempts_count", success="false"), 10, "a failed attempt")
    client = t.connect()
    t.listen()

    def deliver():
        source = t.listener.accept()
        source.send(b"here")
        client.expect(b"here")
        source.close()

    deliver()
    for delay_s in (0.1, 0.2, 0.4, 0.8, 1.6, 3.2, 5):
        start = time.monotonic()
        t.listener.accept().close()
        assert delay_s - 0.5 < time.monotonic() - start < delay_s + 1.3, f"it did not wait {delay_s} s"
    deliver()
    start = time.monotonic()
    for answer, logged in ((b"HTTP/1.1 404 Not Found\r\n\r\n", "HTTP status 404"), (b"SSH-2.0\r\n\r\n", "does not speak HTTP"),
                           (b"HTTP/1.1 101 OK\r\nSec-WebSocket-Accept: x\r\n\r\n", "missing or wrong"),
                           (b"x" * 20000, "too long"), (b"", "did not answer the handshake")):
        source = t.listener.accept_tcp()
        source.sock.sendall(answer)
        t.wait_log(logged)
    assert time.monotonic() - start < 20, "a message did not reset the delay"
    client.ping()


def test_tls(t):
    """With a name, a private authority and a password."""
    ours, foreign = (certificates.Authority(t.cluster.dir / name, name) for name in ("ours", "foreign"))

    def accept(authority, name):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*authority.issue(name))
        sock = context.wrap_socket(t.listener.accept_tcp().sock, server_side=True)
        return ws.Connection(sock).answer_handshake(then=ws.frame(b"in the same record"))

    t.listen()
    t.start("wss://user:hush%21@localhost:{port}/ws?key=hush", env={"SSL_CERT_FILE": str(ours.cert)})
    client = t.connect()
    for wrong in ((foreign, "localhost"), (ours, "other")):
        with contextlib.suppress(OSError):
            accept(*wrong)
            raise AssertionError("the relay took a wrong certificate")
    source = accept(ours, "localhost")
    assert source.head.startswith("GET /ws?key=hush ") and base64.b64encode(b"user:hush!").decode() in source.head
    client.expect(b"in the same record")
    pass_all_sizes(source, client)
    source.ping()
    assert t.metric("rollup_boost_connection_attempts_count", success="true", source=f"wss://localhost:{t.source_port}/ws") == 1
    assert "hush" not in t.node.log_text() + str(t.node.status())


def test_proxy(t):
    t.listen()
    env = {"HTTP_PROXY": f"http://127.0.0.1:{t.source_port}", "NO_PROXY": "other.invalid,0.0.0.0"}
    t.start("ws://boost.invalid:1112", env=env)
    client, source = t.connect(), t.listener.accept_tcp()
    assert source.read_head().startswith("CONNECT boost.invalid:1112 ")
    source.sock.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
    source.answer_handshake().send(b"through the tunnel")
    client.expect(b"through the tunnel")
    t.node.stop()
    for host in ("127.0.0.1", "0.0.0.0"):  # both are this machine
        t.listener.sock.close()
        t.listen()
        t.start(f"ws://{host}:{{port}}", env=env)
        assert t.listener.accept_tcp().read_head().startswith("GET / "), f"{host} needs no proxy"
        t.node.stop()
    t.start("ws://boost.invalid", env={"HTTP_PROXY": "http://user:hush@x@127.0.0.1:1"})
    t.wait_log("HTTPS_PROXY is malformed")
    assert "hush" not in t.node.log_text()
