"""Tests the packet network (tests/chaos/wan.py). A busy machine only slows packets down, so times are lower bounds."""
import concurrent.futures
import contextlib
import ctypes
import socket
import time

import pytest

import cluster as cl
import namespaces
import wan

PORT = 5000
DATAGRAM = bytes(1222)  # With its headers, this is 10,000 bits.
TIMEOUT_S = 30


@pytest.fixture
def network(build_dir):
    if reason := wan.missing():
        pytest.skip(reason)
    with wan.Network(build_dir) as created:
        yield created


@pytest.fixture
def open_socket():
    """A socket stays in the namespace in which it was created. Only a short-lived thread enters that namespace."""

    def create(host, kind):
        with open(host.namespace, "rb") as namespace:
            assert ctypes.CDLL(None).setns(namespace.fileno(), namespaces.CLONE_NEWNET) == 0
        return socket.socket(socket.AF_INET, kind)

    def open_on(host, kind=socket.SOCK_DGRAM):
        with concurrent.futures.ThreadPoolExecutor(1) as thread:
            opened = stack.enter_context(thread.submit(create, host, kind).result())
        opened.settimeout(TIMEOUT_S)
        opened.bind((host.address, PORT))
        return opened

    with contextlib.ExitStack() as stack:
        yield open_on


def wait_counted(network, source, target, packets):
    def look():
        counts = network.counts(source, target)
        return counts if counts.packets + counts.lost + counts.overflowed == packets else None

    return cl.wait_for(look, TIMEOUT_S, f"{packets} packets to arrive or be dropped")


def test_a_link_delays_both_directions_and_keeps_the_order(network, open_socket):
    a, b = network.add_host(), network.add_host()
    network.set_link(a, b, rtt_ms=200, jitter_ms=20)
    sockets = {host: open_socket(host) for host in (a, b)}
    for source, target in (a, b), (b, a):
        start = time.monotonic()
        for number in range(50):
            sockets[source].sendto(bytes([number]), (target.address, PORT))
        assert sockets[target].recv(1) == bytes([0])
        assert time.monotonic() - start >= 0.08
        assert [sockets[target].recv(1)[0] for _ in range(49)] == list(range(1, 50))


def test_a_link_loses_its_share_and_spares_the_others(network, open_socket):
    a, b, c = (network.add_host() for _ in range(3))
    network.set_link(a, b, loss=0.2)
    sender, receiver = open_socket(a), open_socket(b)
    for _ in range(200):
        sender.sendto(b"x", (b.address, PORT))
        sender.sendto(b"x", (c.address, PORT))
    lossy = wait_counted(network, a, b, 200)
    assert 15 <= lossy.lost <= 65
    assert wait_counted(network, a, c, 200).packets == 200
    for _ in range(lossy.packets):
        receiver.recv(1)
    receiver.setblocking(False)
    with pytest.raises(BlockingIOError):
        receiver.recv(1)


@pytest.mark.parametrize("limited", ["link", "uplink"])
def test_a_rate_limits_a_burst_and_drops_the_excess(network, open_socket, limited):
    a, b, c = (network.add_host() for _ in range(3))
    if limited == "link":
        network.set_link(a, b, mbit=1)
    else:
        network.set_uplink(a, 1)
    sender, targets = open_socket(a), [b] if limited == "link" else [b, c]
    start = time.monotonic()
    for target in targets * 500:
        sender.sendto(DATAGRAM, (target.address, PORT))
    counts = [wait_counted(network, a, target, 500) for target in targets]
    # 1 Mbit/s carries 100 of these datagrams a second, and the buffer holds 10.
    assert 10 <= sum(count.packets for count in counts) <= 100 * (time.monotonic() - start)
    assert all(count.overflowed and not count.lost for count in counts)


@pytest.mark.parametrize("has_bbr", [True, False])
def test_connections_begin_with_cubic(network, open_socket, has_bbr):
    a, b = network.add_host(has_bbr), network.add_host()
    client, server = open_socket(a, socket.SOCK_STREAM), open_socket(b, socket.SOCK_STREAM)
    server.listen()
    client.connect((b.address, PORT))
    with server.accept()[0]:
        assert [c.congestion_control for host in (a, b) for c in host.connections()] == ["cubic", "cubic"]
        with contextlib.suppress(PermissionError, FileNotFoundError):
            client.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, b"bbr")
        expected = "bbr" if has_bbr and wan.kernel_has_bbr() else "cubic"
        assert [(c.peer_address, c.congestion_control) for c in a.connections()] == [(b.address, expected)]


def test_an_impossible_link_is_refused(network):
    a, b = network.add_host(), network.add_host()
    for properties in {"loss": 2}, {"rtt_ms": -1}, {"rtt_ms": 10, "jitter_ms": 6}:
        with pytest.raises(RuntimeError, match="Invalid argument"):
            network.set_link(a, b, **properties)
