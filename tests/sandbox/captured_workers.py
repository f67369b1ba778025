"""What an attacker reaches who has taken over a worker.

Starts op-conductor with workers that attack (attacks.c), once for each way to start it: as root, with exactly the privileges of
the systemd unit, and without any. The first two need root, and see their own /etc/passwd with the package's users."""
import configparser
import ctypes
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/devnet"))
import cluster as cl

# What each worker needs to do its work. Everything else must fail.
NEEDED = {"consensus": {"log", "connect", "listen"}, "healthd": set(), "rpcd": {"listen"}, "relay": {"listen"}}
# Landlock limits the ports to connect to since this version (Linux 6.7).
LANDLOCK_WITH_PORTS = 4
FIRST_UID = 61001
NOBODY = 65534


def landlock_version():
    """0 or less: the kernel has none."""
    create_ruleset, get_version = 444, 1
    return ctypes.CDLL(None).syscall(create_ruleset, None, ctypes.c_size_t(0), get_version)


def package_users():
    """{name: number}"""
    text = (ROOT / "packaging/systemd/op-conductor.sysusers").read_text(encoding="utf-8")
    return {name: FIRST_UID + i for i, name in enumerate(re.findall(r"^u (\S+)", text, re.M))}


def write_accounts(directory, users):
    for name, line in (("passwd", "{0}:x:{1}:{1}::/usr:/usr/sbin/nologin\n"), ("group", "{0}:x:{1}:\n")):
        others = pathlib.Path("/etc", name).read_text(encoding="utf-8").splitlines(keepends=True)
        kept = [o for o in others if o.split(":")[0] not in users]
        (directory / name).write_text("".join(kept + [line.format(*u) for u in users.items()]), encoding="utf-8")


def unit_privileges():
    """The words for setpriv that give a process what the unit gives it."""
    unit = configparser.RawConfigParser(strict=False)
    unit.optionxform = str
    unit.read(ROOT / "packaging/systemd/op-conductor.service", encoding="utf-8")
    service = unit["Service"]

    def capabilities(key):
        return ",".join(["-all"] + ["+" + c.lower().removeprefix("cap_") for c in service[key].split()])

    return ["setpriv", f"--reuid={service['User']}", f"--regid={service['Group']}", "--clear-groups",
            f"--inh-caps={capabilities('AmbientCapabilities')}", f"--ambient-caps={capabilities('AmbientCapabilities')}",
            f"--bounding-set={capabilities('CapabilityBoundingSet')}", "--no-new-privs"]


def with_package_users(directory):
    """The words that run a command where /etc/passwd and /etc/group are those in the directory."""
    return ["unshare", "--mount", "sh", "-c",
            'mount --bind "$0/passwd" /etc/passwd && mount --bind "$0/group" /etc/group && exec "$@"', directory]


def check_users(supervisor):
    """The workers, op-node and the supervisor must each have a user of their own, and only the last may get capabilities."""
    users = {pathlib.Path(f"/proc/{supervisor}/status").read_text().split("Uid:\t")[1].split()[0]}
    # The guardian is a fork of the supervisor, and needs its rights to start and stop op-node.
    children = [pid for pid in cl.descendants(supervisor) if pathlib.Path(f"/proc/{pid}/comm").read_text() != "oc-guardian\n"]
    for pid in children:
        status = dict(line.split(":\t", 1) for line in pathlib.Path(f"/proc/{pid}/status").read_text().splitlines())
        users.add(status["Uid"].split()[0])
        assert int(status["CapPrm"], 16) == 0 and status["NoNewPrivs"] == "1", f"{status['Name']} may get capabilities"
        # It may not enter the supervisor's directory.
        assert status["Name"] != "sleep" or os.readlink(f"/proc/{pid}/cwd") == "/usr", "op-node is not in its home"
    assert len(children) == len(NEEDED) + 1 and len(users) == len(children) + 1, f"users {users} of processes {children}"


def run(directory, command, storage_owner, has_users):
    """{worker: what the attacker reached}"""
    storage = pathlib.Path(tempfile.mkdtemp(dir=directory))
    if os.geteuid() == 0:
        os.chown(storage, storage_owner, storage_owner)
    consensus, rpc, node = cl.free_ports(3)
    options = ["--consensus.addr=127.0.0.1", f"--consensus.port={consensus}",
               "--raft.server.id=node", f"--raft.storage.dir={storage}", f"--node.rpc=http://127.0.0.1:{node}",
               f"--execution.rpc=http://127.0.0.1:{node}", "--rpc.addr=127.0.0.1", f"--rpc.port={rpc}",
               "--healthcheck.interval=1", "--healthcheck.unsafe-interval=10", "--healthcheck.min-peer-count=1",
               f"--rollupboost.ws-url=ws://127.0.0.1:{node}", "--websocket.server-addr=127.0.0.1", "--websocket.server-port=0",
               "--raft.bootstrap", "--log.format=logfmt", "--", "sleep", "1000"]
    log = directory / "log"
    with open(log, "wb") as out:
        process = subprocess.Popen([*command, *options], stdin=subprocess.DEVNULL, stdout=out, stderr=out, cwd=storage,
                                   env={"PATH": os.environ["PATH"], "TMPDIR": str(storage)})
    reached = {}
    try:
        cl.wait_for(lambda: reached.update(read_log(log.read_text(errors="replace"))) or len(reached) == len(NEEDED), 15, "all workers to be taken over")
        time.sleep(0.2)  # for a shell, which would come last
        reached = read_log(log.read_text(errors="replace"))
        if has_users and all(reached[worker] <= NEEDED[worker] for worker in NEEDED):
            check_users(process.pid)
        return reached
    except Exception:
        print(log.read_text(errors="replace")[:6000])
        raise
    finally:
        process.terminate()
        process.wait(20)


def read_log(text):
    found = {}
    for line in text.splitlines():
        if m := re.search(r"captured: op-conductor-(\w+)([\w ]*)", line):
            found.setdefault(m[1], set()).update(m[2].split())
    return found


def ways_to_start(directory, users):
    """(its name, the words before the command, the words after it, the owner of the storage, whether each process has its user)"""
    if os.geteuid() != 0:
        return [("without privileges", [], [], os.geteuid(), False)]
    here, owner = with_package_users(directory), users["op-conductor"]
    return [
        ("as root", here, ["--node.user=op-conductor-node"], owner, True),
        ("as the unit does", here + unit_privileges(), [], owner, True),
        ("without privileges", ["setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups"], [], NOBODY, False),
    ]


@pytest.mark.smoke
def test_captured_workers(build_dir):
    if landlock_version() <= 0:
        pytest.skip("this kernel has no Landlock")
    if landlock_version() < LANDLOCK_WITH_PORTS:
        for needed in NEEDED.values():
            needed.add("connect")
    users = package_users()
    failures = []
    with tempfile.TemporaryDirectory(prefix="op-conductor-test-") as name:
        directory = pathlib.Path(name)
        directory.chmod(0o755)
        write_accounts(directory, users)
        shutil.copytree(build_dir / "tests/captured", directory / "bin")
        program = shutil.copy(build_dir / "bin/op-conductor", directory / "bin")
        for way, before, after, owner, has_users in ways_to_start(directory, users):
            for worker, reached in run(directory, [*before, program, *after], owner, has_users).items():
                print(f"{way}: a captured {worker} reached: {', '.join(sorted(reached)) or 'nothing'}")
                failures += [f"{way}: {worker}: {what}" for what in sorted(reached - NEEDED[worker])]
    assert not failures, "an attacker reached what the worker does not need:\n" + "\n".join(failures)
