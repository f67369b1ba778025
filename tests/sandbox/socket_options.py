"""Checks that the sandbox tells SO_LINGER from TCP_CONGESTION, which has the same number at another level."""
import errno
import socket
import struct
import subprocess

import pytest

# The kernel ignores the upper 32 bits of the level and the option, but seccomp sees them. The third pair puts the
# level of TCP there.
UPPER_HALVES = [(0, 0), (0xffffffff, 0), (socket.IPPROTO_TCP, 0), (0, 0xffffffff), (1, 1)]
pytestmark = pytest.mark.smoke


def set_in_sandbox(build_dir, sock, level, option, value, upper=(0, 0)):
    """Returns the errno of setsockopt in a sandboxed process, or 0."""
    arguments = [sock.fileno(), upper[0] << 32 | level, upper[1] << 32 | option]
    return subprocess.run([build_dir / "tests/set-socket-option", *map(str, arguments)], input=value,
                          pass_fds=[sock.fileno()], timeout=30).returncode


def test_linger_is_refused(build_dir):
    linger = struct.pack("ii", 1, 60)
    for upper in UPPER_HALVES:
        with socket.socket() as sock:
            assert set_in_sandbox(build_dir, sock, socket.SOL_SOCKET, socket.SO_LINGER, linger, upper) == errno.ENOSYS
            assert sock.getsockopt(socket.SOL_SOCKET, socket.SO_LINGER) == 0


def test_congestion_control_can_be_chosen(build_dir):
    """The test chooses Reno, because every kernel has it and lets every user choose it."""
    for upper in UPPER_HALVES:
        with socket.socket() as sock:
            assert set_in_sandbox(build_dir, sock, socket.IPPROTO_TCP, socket.TCP_CONGESTION, b"reno", upper) == 0
            assert sock.getsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, 16).rstrip(b"\0") == b"reno"


def test_other_socket_options_can_be_set(build_dir):
    for level, option in [(socket.SOL_SOCKET, socket.SO_KEEPALIVE), (socket.IPPROTO_TCP, socket.TCP_NODELAY)]:
        with socket.socket() as sock:
            assert set_in_sandbox(build_dir, sock, level, option, struct.pack("i", 1)) == 0
            assert sock.getsockopt(level, option) == 1
