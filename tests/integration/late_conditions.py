"""A condition that can pass by itself must end in an exit code after which the packaged service restarts."""
import re
import shutil
import subprocess

import pytest

import certificates
from support import ROOT

UNIT = (ROOT / "packaging/systemd/op-conductor.service").read_text()
FINAL_CODES = [int(code) for code in re.search(r"^RestartPreventExitStatus=(.*)", UNIT, re.M)[1].split()]

pytestmark = pytest.mark.namespaces("net", "mount")


def run(*words):
    subprocess.run(words, check=True, timeout=60)


def assert_restartable(node, flags, reason):
    node.start(True, flags)
    assert node.process.wait(60) not in (0, *FINAL_CODES), node.log_text()
    assert reason in node.log_text()


def assert_check_refuses(node, flags, reason):
    done = subprocess.run(node.command(extra=[*flags, "--check"]), capture_output=True, text=True, timeout=60)
    assert done.returncode == 1 and reason in done.stdout + done.stderr, done


def assert_starts(node, flags):
    node.start(True, flags)
    node.wait_leading()


def test_late_address(clusters):
    with clusters.unstarted(nodes=1) as c:
        flags = ["--consensus.addr=192.0.2.3"]
        assert_restartable(c.nodes[0], flags, "Cannot listen on the consensus address")
        assert_check_refuses(c.nodes[0], flags, "--consensus.addr")
        run("ip", "address", "add", "192.0.2.3", "dev", "lo")
        assert_starts(c.nodes[0], flags)


def test_late_name(clusters):
    with clusters.unstarted(nodes=1) as c:
        hosts, switch = c.dir / "hosts", c.dir / "nsswitch.conf"
        for path, text in ((hosts, "127.0.0.1 localhost\n"), (switch, "hosts: files\n")):
            path.write_text(text)
            run("mount", "--bind", path, f"/etc/{path.name}")
        flags = ["--consensus.addr=late.test"]
        assert_restartable(c.nodes[0], flags, "Cannot listen on the consensus address")
        assert_check_refuses(c.nodes[0], flags, "--consensus.addr")
        hosts.write_text("127.0.0.1 localhost late.test\n")
        assert_starts(c.nodes[0], flags)


def test_late_volume(clusters):
    with clusters.unstarted(nodes=1) as c:
        volume = c.dir / "volume"
        volume.mkdir()
        flags = [f"--raft.storage.dir={volume}"]
        run("mount", "-t", "tmpfs", "-o", "ro", "tmpfs", volume)
        assert_restartable(c.nodes[0], flags, "the volume is mounted")
        run("mount", "-o", "remount,rw", volume)
        assert_starts(c.nodes[0], flags)
        assert c.nodes[0].stop() == 0
        run("umount", volume)


@pytest.mark.parametrize("port", ["consensus", "rpc"])
def test_half_renewed_certificate(clusters, port):
    with clusters.unstarted(nodes=1) as c:
        node, ca = c.nodes[0], certificates.Authority(c.dir / "ca")
        key = shutil.copy(ca.issue(node.name)[1], c.dir / "old.key")
        cert, new_key = ca.issue(node.name)
        flags = certificates.flags(cert, key, ca.cert) if port == "consensus" else certificates.rpc_flags(cert, key)
        assert_restartable(node, flags, f"--{port}.tls.key")
        assert_check_refuses(node, flags, f"--{port}.tls.key")
        shutil.copy(new_key, key)
        assert_starts(node, flags)
