"""What the supervisor tells systemd: READY=1 once, WATCHDOG=1 regularly while it runs, but not while it is frozen,
and how long its start and its shutdown may take."""
import os
import signal
import socket
import time

import pytest

from support import cl, freeze

pytestmark = pytest.mark.sanitizers

LIMIT_S = 1.0
STILL_S = 2.0
# These are the supervisor's own limits, which systemd must not cut short.
CONSENSUS_START_S, TRANSFER_S, STOP_TIMEOUT_S, KILL_S, CONSENSUS_STOP_S = 120, 30, 300, 4, 5


class Manager:
    def __init__(self, path):
        self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.socket.bind(str(path))
        self.env = {"NOTIFY_SOCKET": str(path), "WATCHDOG_USEC": str(int(LIMIT_S * 1_000_000))}
        os.environ.update(self.env)

    def close(self):
        for name in self.env:
            del os.environ[name]
        self.socket.close()

    def next_line(self, wanted, timeout):
        """Waits for a message with that line; returns when it came, None when it did not."""
        deadline = time.monotonic() + timeout
        while (left := deadline - time.monotonic()) > 0:
            self.socket.settimeout(left)
            try:
                lines = self.socket.recv(4096).decode().splitlines()
            except TimeoutError:
                return None
            if wanted in lines:
                return time.monotonic()
        return None

    def next_extension(self):
        """Waits for a message that extends systemd's timeout. Returns the seconds that it asks for, and its lines."""
        deadline = time.monotonic() + 30
        while (left := deadline - time.monotonic()) > 0:
            self.socket.settimeout(left)
            lines = self.socket.recv(4096).decode().splitlines()
            for name, _, value in (line.partition("=") for line in lines):
                if name == "EXTEND_TIMEOUT_USEC":
                    return int(value) / 1_000_000, lines
            assert "READY=1" not in lines and "STOPPING=1" not in lines, f"it has asked for no time before {lines}"
        raise AssertionError("it has asked for no time")

    def drain(self):
        self.socket.setblocking(False)
        while True:
            try:
                self.socket.recv(4096)
            except BlockingIOError:
                return


def test_watchdog(clusters):
    with clusters.unstarted(nodes=1) as c:
        node = c.nodes[0]
        manager = Manager(c.dir / "notify")
        try:
            node.start(bootstrap=True)
            assert manager.next_line("READY=1", 30), "it never said that it is ready"
            node.wait_rpc()
            manager.drain()
            times = [manager.next_line("WATCHDOG=1", LIMIT_S) for _ in range(6)]
            assert all(times), "a manager would have killed it"
            gaps = [b - a for a, b in zip(times, times[1:])]
            assert sum(gaps) / len(gaps) >= LIMIT_S * 0.4, f"more often than needed: {gaps}"
            freeze(node.process.pid)
            manager.drain()
            assert manager.next_line("WATCHDOG=1", STILL_S) is None, "somebody else feeds the watchdog"
            os.kill(node.process.pid, signal.SIGCONT)
            assert manager.next_line("WATCHDOG=1", LIMIT_S), "it does not go on"
            assert node.stop() == 0
            assert manager.next_line("STOPPING=1", 1), "it did not say that it stops"
        finally:
            manager.close()


def test_systemd_is_asked_for_enough_time(clusters):
    """The unit allows 90 s for the start, which is systemd's default, and 60 s for the shutdown."""
    with clusters.unstarted(nodes=1) as c:
        node = c.nodes[0]
        manager = Manager(c.dir / "notify")
        try:
            node.start(bootstrap=True, extra=[f"--node.stop-timeout={STOP_TIMEOUT_S}s"],
                       sim_extra=["--sim=ignore_sigterm=1"])
            assert manager.next_extension()[0] > CONSENSUS_START_S
            assert manager.next_line("READY=1", 30), "it never said that it is ready"
            node.wait_rpc()
            cl.wait_for(lambda: node.status()["node_head"], 30, "op-node to answer")
            manager.drain()
            node.process.terminate()
            seconds, lines = manager.next_extension()
            needed_s = STOP_TIMEOUT_S + KILL_S + CONSENSUS_STOP_S
            assert "STOPPING=1" in lines and TRANSFER_S + needed_s < seconds < TRANSFER_S + needed_s + 60
            # A reload during the transfer can raise the stop timeout, so it asks again when op-node's stop begins.
            assert manager.next_extension()[0] > needed_s
            node.process.terminate()  # The second signal ends the wait for op-node.
            assert CONSENSUS_STOP_S < manager.next_extension()[0] < 60
            assert node.process.wait(30) == 0
        finally:
            manager.close()
