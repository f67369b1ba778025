"""Gives each sequencer a host on the packet network of tests/chaos/wan.py.

A host is a network namespace with the sequencer's conductor, op-node and execution client. Raft, gossip and the
execution clients' peering cross the links. L1, op-batcher and the runner stay in the stack's own namespace. Relays
without delay join that namespace's loopback to each host's, so that every RPC URL is the same as in other stacks.
"""
import contextlib
import ctypes
import importlib
import os
import pathlib
import select
import socket
import socketserver
import sys

import network
from beacon import Server, in_background
from network import SEQUENCERS, port

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "chaos"))
wan = importlib.import_module("wan")

PARTS = ("con", "node", "el")
PORTS_ON_HOST = ("con", "con_metrics", "node", "el")
OWN_NAMESPACE = "/proc/thread-self/ns/net"


def what_is_missing(bin_dir):
    program = bin_dir.resolve().parent / wan.PROGRAM
    return wan.missing() or (None if program.exists() else f"{program} is missing: build the target delay-line")


def join(file):
    if ctypes.CDLL(None, use_errno=True).setns(file.fileno(), network.CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), f"cannot enter the network namespace {file.name}")


@contextlib.contextmanager
def inside(namespace):
    """Moves the calling thread. The sockets and threads that it creates meanwhile stay in that namespace."""
    with open(OWN_NAMESPACE, "rb") as own, open(namespace, "rb") as other:
        join(other)
        try:
            yield
        finally:
            join(own)


class Relay(socketserver.BaseRequestHandler):
    """Connects to the address on which its server listens, but in the namespace of the server's thread."""

    def handle(self):
        with contextlib.suppress(OSError), socket.create_connection(self.server.server_address) as target:
            other = {target: self.request, self.request: target}
            for end in other:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                source = select.select(list(other), [], [])[0][0]
                if not (data := source.recv(1 << 18)):
                    return
                other[source].sendall(data)


def relay(number, source_namespace, target_namespace):
    with inside(source_namespace):
        server = Server(("127.0.0.1", number), Relay)
    with inside(target_namespace):
        in_background(server.serve_forever, 60)


class DistantHosts:
    """The hosts and their links end with this process."""

    def __init__(self, settings, bin_dir):
        if not settings.can_be_distant():
            raise ValueError("round_trip_ms supports only a managed op-node on op-geth, without further parts")
        self.link = {"rtt_ms": settings.round_trip_ms, "loss": settings.loss_percent / 100}
        self.network = wan.Network(bin_dir.parent)
        self.hosts = [self.network.add_host() for _ in SEQUENCERS]
        self.network.set_all_links(**self.link)
        stack_namespace = f"/proc/{os.getpid()}/ns/net"
        for n, host in zip(SEQUENCERS, self.hosts):
            network.peer_hosts[n] = host.address
            for what in PORTS_ON_HOST:
                relay(port(what, n), stack_namespace, host.namespace)
            for number in port("l1_gate", n), port("beacon"):
                relay(number, host.namespace, stack_namespace)

    def enter(self, what, n):
        """Returns the prefix of this part's command."""
        return self.hosts[n].enter if what in PARTS else []

    @contextlib.contextmanager
    def cut_off(self, n):
        others = [host for host in self.hosts if host != self.hosts[n]]
        for other in others:
            self.network.set_link(self.hosts[n], other, loss=1)
        yield
        for other in others:
            self.network.set_link(self.hosts[n], other, **self.link)

    def lost_packets(self):
        return sum(self.network.counts(a, b).lost for a in self.hosts for b in self.hosts if a != b)
