"""Faults that leave a process alive: its channels are closed or full, or readers flood it."""
import contextlib
import ctypes
import json
import os
import re
import resource
import signal
import socket
import time

from campaign import Fault, ROOT, WORKERS, child_of, cl, wall_ms
import flood

PIDFD_OPEN = 434
PIDFD_GETFD = 438  # the number of the system call, on all architectures
CONTROL_FD = 3  # of a worker's channel to the supervisor
DIRECTIONS = {"reading": socket.SHUT_RD, "writing": socket.SHUT_WR, "both directions": socket.SHUT_RDWR}
FLOOD_CLIENTS = 500
FLOOD_S = 3
# Just below the time after which the supervisor replaces a worker.
FREEZE_S = {"supervisor": 3, "consensus": 1.2, "healthd": 0.6, "rpcd": 0.6}
READ_ROUTES = ("/healthz", "/leader", "/ready", "/", "/status.json")


def pid_of(node, name):
    return node.process.pid if name == "supervisor" else node.child_pid(name)


@contextlib.contextmanager
def sockets_of(pid):
    """Copies of a process's sockets, by their numbers there. Needs root."""
    libc, found = ctypes.CDLL(None, use_errno=True), {}
    with contextlib.ExitStack() as copies:
        pidfd = libc.syscall(PIDFD_OPEN, pid, 0)  # Not every build of Python has os.pidfd_open.
        assert pidfd >= 0, os.strerror(ctypes.get_errno())
        copies.callback(os.close, pidfd)
        for number in map(int, os.listdir(f"/proc/{pid}/fd")):
            fd = libc.syscall(PIDFD_GETFD, pidfd, number, 0)
            if fd < 0:
                continue  # it was closed meanwhile
            try:
                found[number] = copies.enter_context(socket.socket(fileno=fd))
            except OSError:
                os.close(fd)
        yield found


def channels(sockets):
    return {number: s for number, s in sockets.items() if s.type == socket.SOCK_SEQPACKET}


def shut_peer_channel(node, name, how):
    with sockets_of(pid_of(node, name)) as sockets:
        (channel,) = (s for number, s in channels(sockets).items() if number != CONTROL_FD)
        channel.shutdown(how)


def peer_channel_closed(name, how):
    def inject(ch):
        node = ch.pick("leader")
        pids = [node.child_pid(worker) for worker in WORKERS]
        shut_peer_channel(node, name, how)
        ch.c.wait_blocks(2, 30)
        ch.expect([node.child_pid(worker) for worker in WORKERS] == pids, "a worker was restarted")
        return node.name

    return inject


def control_channel_closed(name, how):
    """Shutting one end down for reading is the same as shutting the other one down for writing."""

    def inject(ch):
        node = ch.pick("leader")
        pid = pid_of(node, name)
        with sockets_of(pid) as sockets:
            sockets[CONTROL_FD].shutdown(how)
        ch.count_death(node, name)
        return f"{node.name}, {name} again after {ch.wait_child(node, name, pid):.0f} ms"

    return inject


def guardian_fault(harm):
    def inject(ch):
        node = ch.pick("leader")
        pid = node.child_pid("op-node")
        harm(next(p for p in cl.descendants(node.process.pid) if pid in cl.descendants(p)))
        took = ch.wait_child(node, "op-node", pid)
        ch.expect(not cl.is_running(pid), "the old op-node still runs")
        return f"{node.name}, op-node again after {took:.0f} ms"

    return inject


def shut_guardian_channel(pid):
    with sockets_of(pid) as sockets:
        sockets[CONTROL_FD].shutdown(socket.SHUT_WR)


def channel_cannot_be_reopened(ch):
    """The supervisor has no descriptors for a new channel. The node must say that it is not ready."""
    node = ch.pick("follower")
    limits = resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE)
    resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, (3, limits[1]))
    try:
        shut_peer_channel(node, "rpcd", socket.SHUT_RDWR)
        cl.wait_for(lambda: node.status()["ready_reason"] == "no_rpc", 10, f"{node.name} to say that it is not ready")
    finally:
        resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, limits)
    return node.name


def listeners_closed(name):
    def inject(ch):
        node = ch.pick("leader")
        with sockets_of(pid_of(node, name)) as sockets:
            for s in sockets.values():
                if s.getsockopt(socket.SOL_SOCKET, socket.SO_ACCEPTCONN):
                    s.shutdown(socket.SHUT_RDWR)
        port = node.rpc_port if name == "rpcd" else node.consensus_port

        def accepts():
            with socket.socket() as s:
                return s.connect_ex((node.host, port)) == 0

        cl.wait_for(accepts, 10, f"{name} to listen again")
        return node.name

    return inject


def queues_filled(name):
    """The process stops reading, while callers keep the others busy and the kernel buffers almost nothing."""

    def inject(ch):
        node = ch.pick("leader")
        pid, reads = pid_of(node, name), read_requests(ch, node)
        with contextlib.ExitStack() as undo:
            for process in FREEZE_S:
                with sockets_of(pid_of(node, process)) as sockets:
                    for s in channels(sockets).values():
                        s.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 16384)  # the largest message must fit
            floods = [undo.enter_context(flood.Flood(node.rpc_port, reads[method], 150)) for method in (
                "conductor_latestUnsafePayload", "conductor_settings", "conductor_discardCost", "conductor_onMember")]
            for is_frozen in (False, True, False):
                cl.send_signal(pid, signal.SIGSTOP if is_frozen else signal.SIGCONT)
                end = time.monotonic() + FREEZE_S[name]
                while time.monotonic() < end:
                    for clients in floods:
                        clients.run(0.01)
        return node.name

    return inject


def read_methods():
    table = (ROOT / "rpcd/rpc/method_table.h").read_text()
    return re.findall(r'X\(\w+, "([\w.]+)", "[^"]*", \w+, READ,', table)


def read_requests(ch, node):
    other = next(n for n in ch.c.nodes if n is not node)
    params = {"conductor_onMember": (other.name, "conductor_status"), "conductor_discardCost": ("remove", other.name),
              "conductor_discardedPayload": (1,), "eth_getBlockByNumber": ("latest", True),
              "optimism_outputAtBlock": ("0x1",)}
    found = {method: flood.call(method, *params.get(method, ())) for method in read_methods()}
    found |= {f"GET {path}": f"GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode() for path in READ_ROUTES}
    calls = [{"jsonrpc": "2.0", "id": 1, "method": m, "params": params.get(m, ())} for m in read_methods()]
    return found | {"batches": flood.post(json.dumps(calls * 40).encode())}


def flooded(what):
    def inject(ch):
        node = ch.pick("leader")
        pids, since = [node.child_pid(name) for name in WORKERS], wall_ms()
        statuses = flood.run(node.rpc_port, read_requests(ch, node)[what], FLOOD_CLIENTS, FLOOD_S)
        ch.c.wait_blocks(1, 30)
        failed = ch.c.journal_events("commit_failed", since)
        peak_mb = flood.peak_mb(node.child_pid("rpcd"))
        ch.expect(not failed, f"commits failed: {failed[:1]}")
        ch.expect([node.child_pid(name) for name in WORKERS] == pids, "a worker was restarted")
        ch.expect(peak_mb < flood.MEMORY_LIMIT_MB, f"rpcd had {peak_mb} MB")
        ch.expect(what == "batches" or statuses[200] > 0, f"no client was served: {statuses}")
        return f"{node.name}, statuses {dict(statuses)}"

    return inject


def op_node_frozen(ch):
    """Nobody thaws it."""
    node = ch.pick("leader")
    pid = node.kill_child("op-node", signal.SIGSTOP)
    took = ch.wait_child(node, "op-node", pid, 330)  # the longest backoff
    ch.expect(child_of(node, "op-node")["failures"] > 0, "the restart is not counted as a failure")
    return f"{node.name}, op-node again after {took / 1000:.0f} s"


def faults(is_root):
    costly = {"extra_ms": None, "no_missed": False}
    found = [Fault(f"flood of {what}, leader", flooded(what), "client", extra_ms=400, same_leader=True)
             for what in (*read_methods(), *(f"GET {path}" for path in READ_ROUTES), "batches")]
    found += [
        Fault("op-node frozen for good, leader", op_node_frozen, "op-node", **costly),
        Fault("SIGKILL guardian, leader", guardian_fault(lambda pid: os.kill(pid, signal.SIGKILL)), "op-node",
              extra_ms=300),
    ]
    if not is_root:
        return found
    for direction, how in DIRECTIONS.items():
        found += [Fault(f"channel between rpcd and consensus closed at {name} for {direction}, leader",
                        peer_channel_closed(name, how), "channel", extra_ms=400, same_leader=True)
                  for name in ("rpcd", "consensus")]
        found += [Fault(f"channel between {name} and the supervisor closed for {direction}, leader",
                        control_channel_closed(name, how), "channel", **costly) for name in WORKERS]
    return found + [
        Fault("channel of the guardian closed, leader", guardian_fault(shut_guardian_channel), "channel", **costly),
        Fault("channel cannot be reopened, follower", channel_cannot_be_reopened, "channel", same_leader=True),
        *(Fault(f"listeners of {name} closed, leader", listeners_closed(name), "channel", same_leader=True)
          for name in ("rpcd", "consensus")),
        *(Fault(f"queues to {name} filled, leader", queues_filled(name), "channel", **costly) for name in FREEZE_S),
    ]
