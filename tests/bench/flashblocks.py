"""How fast the relay is, and what its clients cost the rest of the conductor. This process is the source and the clients."""
import concurrent.futures
import os
import pathlib
import re
import resource
import select
import socket
import struct
import time

from commits import add_latency
from tools import SIZES, QuietCluster, cl, cpu_seconds
import web_socket as ws

SO_TIMESTAMPNS = 35
SINK = bytearray(1 << 20)  # with MSG_TRUNC, the kernel does not copy into it


class RelayCluster(QuietCluster):
    """The first node leads, and has a relay."""

    def __init__(self, bench, directory):
        super().__init__(bench, directory, 3)
        self.source_port, self.cluster.nodes[0].relay_port = cl.free_ports(2)
        self.listener = ws.Listener(self.source_port)

    def start(self, node):
        self.extra = [f"--rollupboost.ws-url=ws://127.0.0.1:{self.source_port}"] if node.relay_port else []
        super().start(node)

    def renew(self, count):
        """Starts a new relay. Returns the sockets of its source and of so many clients. They have 15 s until the first ping."""
        self.listener.sock.close()
        node, pid = self.leader, self.leader.child_pid("relay")
        node.call("conductor_restartWorker", "relay")
        cl.wait_for(lambda: not cl.is_running(pid), 10, "the relay to end")
        self.listener = ws.Listener(self.source_port)
        return self.listener.accept().sock, [ws.connect(node.relay_port).sock for _ in range(count)]


def arrival_ns(sock, size):
    """Reads a message. Returns when the kernel got its last byte, so that reading one client after the other adds nothing."""
    while size > 0:
        count, stamps, _, _ = sock.recvmsg_into([memoryview(SINK)[:size]], 64, socket.MSG_TRUNC)
        assert count > 0, "the relay hung up"
        size -= count
    seconds, nanoseconds = struct.unpack("ll", stamps[0][2])
    return seconds * 10**9 + nanoseconds


def measure_delays(figures, sides, frame, count):
    """The sides are (name, clients, send) and take turns. send() returns when it began to send the last byte."""
    for _, clients, _ in sides:
        for sock in clients:
            sock.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMPNS, 1)
    time.sleep(0.1)  # the kernel turns its stamps on a moment later
    samples = {name: [] for name, _, _ in sides}
    for _ in range(count + 10):
        for name, clients, send in sides:
            start_ns = send()
            time.sleep(0.02)
            samples[name] += [((arrival_ns(sock, len(frame)) - start_ns) / 1000, 0) for sock in clients]
    for name, clients, _ in sides:
        add_latency(figures, name, samples[name][10 * len(clients):])  # the windows of TCP open during the first ones


def latency(figures, quiet, kib, client_count, count):
    frame = ws.frame(b"x" * (kib << 10))
    name = f"flashblock of {kib} KiB to {client_count} clients"
    source, clients = quiet.renew(client_count)

    def send_to_relay():
        source.sendall(frame[:-1])
        start_ns = time.time_ns()
        source.sendall(frame[-1:])
        return start_ns

    def send_to_each():
        start_ns = time.time_ns()
        for sock in senders:
            sock.sendall(frame)
        return start_ns

    bare_clients = [socket.create_connection(("127.0.0.1", quiet.source_port), 5) for _ in clients]
    senders = [quiet.listener.accept_tcp().sock for _ in clients]
    for sock in senders:
        sock.settimeout(None)
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, len(SINK))
    measure_delays(figures, [(name, clients, send_to_relay), (f"{name}, bare sends", bare_clients, send_to_each)], frame, count)


def stream(source, readers, seconds, look):
    """Sends 200 KiB five times a second, and checks that every reader gets all of it."""
    os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))  # this thread: real clients run on other machines
    frame = ws.frame(b"x" * (200 << 10))
    by_fd = {sock.fileno(): sock for sock in readers}
    with select.epoll() as poll:
        for sock in readers:
            sock.setblocking(False)
            poll.register(sock, select.EPOLLIN)
        for _ in range(5 * seconds):
            end = time.monotonic() + 0.2
            source.sendall(frame)
            missing = len(frame) * len(readers)
            while missing > 0:
                assert time.monotonic() < end + 2, "a client that reads did not get its flashblock"
                missing -= sum(by_fd[fd].recv_into(SINK, 0, socket.MSG_TRUNC) for fd, _ in poll.poll(0.1))
            look()
            time.sleep(max(0, end - time.monotonic()))


def load(figures, quiet, count):
    """One client in a hundred never reads."""
    seconds, name = 8, f"{count} flashblocks clients"
    source, clients = quiet.renew(count)
    node = quiet.leader
    pid, term, answers = node.child_pid("relay"), node.status()["term"], []
    cpu_before = cpu_seconds(pid)
    commits = quiet.begin(SIZES["100 KB"], "json", 50 * seconds, gap_ms=17)
    with concurrent.futures.ThreadPoolExecutor() as thread:
        thread.submit(stream, source, clients[count // 100:], seconds, lambda: answers.append(node.status())).result()
    add_latency(figures, f"commit 100 KB, {name}", quiet.finish(commits))
    assert answers[-1]["term"] == term and answers[-1]["flashblocks"]["slow_clients"] == count // 100, answers[-1]
    figures.add(f"{name}: health checks late or unanswered",
                sum(s["health_reason"] in ("unknown", "node_unreachable") for s in answers), "times")
    figures.add(f"{name}: relay CPU", 100 * (cpu_seconds(pid) - cpu_before) / seconds, "%")
    peak = re.search(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())
    figures.add(f"{name}: relay peak RSS", int(peak[1]) / 1024, "MB")


def measure(figures, steps, bench, data, quick):
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with RelayCluster(bench, data) as quiet:
        for _ in range(1 if quick else 5):
            for kib in (4, 33, 200):
                steps.run(f"flashblocks of {kib} KiB", lambda kib=kib: latency(figures, quiet, kib, 100, 20 if quick else 100))
        steps.run("flashblocks to 3 clients", lambda: latency(figures, quiet, 200, 3, 20 if quick else 100))
        for count in (0, 1000) * (1 if quick else 3):
            steps.run(f"commits beside {count} clients", lambda count=count: load(figures, quiet, count))
