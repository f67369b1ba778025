"""A conductor on kernels that lack system calls."""
import ctypes
import errno
import functools
import os
import re
import subprocess

import pytest

import cluster as cl
import support

CANNOT_PRETEND = 77  # The exit code of older_kernel.c.
ABOUT_SANDBOX = re.compile("Landlock|seccomp|sandbox")
PARTS = {3: "truncating files (Linux 6.2)", 4: "TCP ports (Linux 6.7)",
         6: "signals and abstract sockets (Linux 6.12)", 9: "Unix sockets (Linux 7.1)"}


@pytest.fixture
def launcher(build_dir):
    program = build_dir / "tests/older-kernel"
    if subprocess.run([program, "landlock=1", "true"], check=False).returncode == CANNOT_PRETEND:
        pytest.skip("this kernel cannot pretend to be an older one")
    return program


def landlock_version():
    create_ruleset, get_version = 444, 1
    return ctypes.CDLL(None).syscall(create_ruleset, None, ctypes.c_size_t(0), get_version)


def ready_healthd(n):
    """Returns the pid of healthd once it is ready, and has therefore logged any trouble with its sandbox."""
    return next((x["pid"] for x in n.status()["children"] if x["name"] == "healthd" and x["state"] == "running"), None)


def run_conductor(clusters, launcher, lacks):
    """Starts a conductor, and replaces a worker. Returns the lines of the log that are about the sandbox."""
    with clusters.unstarted(nodes=1, block_time_ms=250, payload_bytes=1000) as c:
        n = c.nodes[0]
        n.enter = ["sh", "-c", 'exec "$@" 9<"$0"', __file__, launcher, lacks]  # no child may get fd 9
        n.start(bootstrap=True, extra=["--log.format=logfmt"])
        n.wait_leading()
        cl.wait_for(lambda: ready_healthd(n), 20, "the first healthd")
        old = n.kill_child("healthd")
        cl.wait_for(lambda: ready_healthd(n) not in (None, old), 20, "a new healthd")
        fds = f"/proc/{cl.wait_for(lambda: n.child_pid('op-node'), 20, 'op-node')}/fd"
        cl.wait_for(lambda: os.readlink(f"{fds}/../exe").endswith("op-node-sim"), 20, "op-node to run")
        assert not os.path.exists(f"{fds}/9") or not os.path.samefile(f"{fds}/9", __file__), "op-node has got an fd"
        assert n.stop() == 0
        return [line for line in n.log_text().splitlines() if ABOUT_SANDBOX.search(line)]


def expect(lines, *wanted):
    """`wanted`: for each line, the texts in it."""
    assert len(lines) == len(wanted), lines
    for line, texts in zip(lines, wanted):
        assert all(text in line for text in texts), (line, texts)


def test_without_pidfds(clusters, launcher):
    """Linux 5.3 has pidfd_open, but cannot wait for a pidfd."""
    for lack in ("pidfd_open", f"pidfd_send_signal={errno.EPERM}", f"waitid={errno.EINVAL}"):
        with clusters.unstarted(nodes=1, block_time_ms=250, payload_bytes=1000) as c:
            n = c.nodes[0]
            n.enter = [launcher, lack]
            n.start(bootstrap=True)
            assert n.process.wait(20) == 1
            support.wait_logged(n, "needs Linux 5.4")


def test_without_sandbox_features(clusters, launcher):
    run_on = functools.partial(run_conductor, clusters, launcher)
    expect(run_on(f"close_range={errno.EINVAL},landlock_create_ruleset,seccomp,subreaper"),  # as in qemu-user
           ("lvl=warn", "all files", "Linux 5.13"), ("lvl=warn", "all system calls", "CONFIG_SECCOMP_FILTER"))
    expect(run_on(f"close_range,landlock_create_ruleset={errno.EOPNOTSUPP}"), ("lvl=warn", "all files", "lsm="))
    for version in (v for v in (1, 3, 4, 8, 9) if v <= landlock_version()):
        lines = run_on(f"landlock={version}")
        missing = [text for since, text in PARTS.items() if since > version]
        expect(lines, *([("lvl=info", *missing)] if missing else []))
        assert "".join(lines).count("(Linux") == len(missing), lines
    if landlock_version() >= max(PARTS):  # what the supervisor cannot foresee, each worker says
        lines = run_on(f"landlock_restrict_self={errno.EPERM}")
        expect(lines, *[("lvl=warn", "This process can open all files")] * 4)
