"""Reloads under a running chain: settings change without a restart, a bad file changes nothing, and the secret of the
tokens is replaced while the RPC is never open."""
import contextlib
import os
import pathlib
import shutil
import signal
import ssl
import tempfile
import threading
from unittest import mock

import pytest

from support import cl, wait_logged
import certificates

pytestmark = pytest.mark.sanitizers

LINES = {"HEALTHCHECK_INTERVAL": "5", "HEALTHCHECK_UNSAFE_INTERVAL": "10", "HEALTHCHECK_MIN_PEER_COUNT": "1",
         "RAFT_PRIORITY": "7", "HOOK_LEADER_CHANGE": "'true sesame'",
         "ROLLUP_BOOST_NEXT_HEALTHCHECK_URL": "http://user:sesame@127.0.0.1:1/sesame"}
plain_command = cl.Node.command


def command_without_health_flags(*args, **options):
    return [word for word in plain_command(*args, **options) if not word.startswith("--healthcheck.")]


class File:
    """The configuration that all nodes share."""

    def __init__(self, directory):
        self.path = directory / "op-conductor.env"
        self.secret_path = directory / "jwt.hex"
        self.lines = {**LINES, "RPC_JWT_SECRET": str(self.secret_path)}
        self.write()

    def write(self, tail="", **changes):
        """None removes a line."""
        lines = {**self.lines, **changes}
        self.path.write_text("".join(f"OP_CONDUCTOR_{k}={v}\n" for k, v in lines.items() if v is not None) + tail)

    def write_secrets(self, *secrets):
        self.secret_path.touch(mode=0o600)
        self.secret_path.write_text("".join(secret.hex() + "\n" for secret in secrets))


def settings(node):
    return {s["name"]: s["value"] for s in node.call("conductor_settings")["settings"]}


def reload(node, changed=(), needs_restart=()):
    result = node.call("conductor_reload")
    assert (result["changed"], result["needs_restart"]) == (list(changed), list(needs_restart)), result
    return result


def reload_events(node):
    return [e for e in node.call("conductor_events", None, 1000)["events"] if e["subject"] == "reload"]


def pids(c):
    return [[child["pid"] for child in n.status()["children"]] for n in c.nodes]


def lets_in(node, secret):
    try:
        cl.rpc(node.rpc_port, "conductor_active", secret=secret)
    except OSError as e:  # the refusal is plain text
        assert "token" in str(e), e
        return False
    return True


@contextlib.contextmanager
def never_open(c):
    """Calls without a token all the time."""
    answers, done = [], threading.Event()

    def probe():
        while not done.wait(0.005):
            for node in c.nodes:
                try:
                    answers.append(lets_in(node, None))
                except (cl.RpcError, AssertionError) as e:
                    answers.append(e)

    thread = threading.Thread(target=probe)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()
    assert set(answers) == {False}, set(answers)


def shows_no_secret(c, node):
    result = node.call("conductor_settings")
    assert "sesame" not in str(result) and "--journal" not in str(result), result
    assert len(result["secret_fingerprints"]) == 1 and result["secret_fingerprints"][0] not in c.secret.hex(), result
    assert {"name": "healthcheck.interval", "value": "5s", "should_match": True, "reloads": True} in result["settings"]


def the_leader_takes_a_level_and_an_interval(file, leader):
    start = len(leader.log_text())
    file.write(LOG_LEVEL="debug", HEALTHCHECK_INTERVAL="200ms", RAFT_PRIORITY=None)
    reload(leader, ["raft.priority", "healthcheck.interval", "log.level"])
    assert settings(leader)["raft.priority"] == "0"
    cl.wait_for(lambda: any("lvl=debug" in line and "role=" in line for line in leader.log_text()[start:].splitlines()),
                10, "a worker's debug line")
    reload(leader)
    file.write()
    leader.process.send_signal(signal.SIGHUP)
    cl.wait_for(lambda: settings(leader)["log.level"] == "info", 5, "the reload after SIGHUP")
    assert [e["by"] == "SIGHUP" for e in reload_events(leader)] == [False, False, True], reload_events(leader)


def a_restart_is_asked_for_until_it_comes(file, node):
    file.write("OP_NODE_P2P_PRIV_RAW=sesame\nOP_CONDUCTOR_LOG_LEVLE=debug\n", RAFT_HEARTBEAT_TIMEOUT="2s",
               RPC_JWT_SECRET=None)
    for _ in range(2):
        result = reload(node, [], ["raft.heartbeat-timeout", "rpc.jwt-secret", "OP_NODE_P2P_PRIV_RAW"])
        assert len(result["notes"]) == 1 and "OP_CONDUCTOR_LOG_LEVLE" in result["notes"][0], result
    assert settings(node)["raft.heartbeat-timeout"] == "300ms" and not lets_in(node, None)
    file.write()
    reload(node)


def bad_files_change_nothing(c, file, node):
    before = node.call("conductor_settings")
    empty = file.path.with_name("empty")
    empty.touch()
    for cause, tail, changes in (
            ("line 9 of", 'OP_CONDUCTOR_NODE_USER="sesame\n', {}),
            ("line 9 of", "sesame\n", {}),
            ("--raft.priority", "", {"RAFT_PRIORITY": "sesame"}),
            ("--healthcheck.interval", "", {"HEALTHCHECK_INTERVAL": None}),
            ("--supervisor.rpc", "", {"SUPERVISOR_RPC": "user:sesame@host"}),
            ("--rpc.jwt-secret", "", {"RPC_JWT_SECRET": empty}),
            ("--rpc.jwt-secret", "", {"RPC_JWT_SECRET": c.secret.hex()}),
            ("--rpc.tls.key", "", {"RPC_TLS_CERT": file.path}),
            ("--rpc.tls.cert", "", {"RPC_TLS_CERT": empty, "RPC_TLS_KEY": empty}),
            ("certificate", "", {"RPC_TLS_CERT": file.path, "RPC_TLS_KEY": file.path})):  # rpcd refuses this
        file.write(tail, LOG_LEVEL="debug", **changes)
        try:
            raise AssertionError(f"{cause}: {node.call('conductor_reload')}")
        except cl.RpcError as e:
            assert cause in str(e) and "sesame" not in str(e) and c.secret.hex() not in str(e), e
        assert node.call("conductor_settings") == before
    assert reload_events(node)[-1]["code"] != 0
    wait_logged(node, "The reload has failed")
    file.write()


def the_secret_is_replaced(c, file):
    old, new = c.secret, os.urandom(32)
    for secrets in ((old, new), (new, old), (new,)):
        file.write_secrets(*secrets)
        for node in c.nodes:
            reload(node, ["rpc.jwt-secret"])
            assert lets_in(node, new) and lets_in(node, old) == (old in secrets)
        c.secret = new
        prints = [node.call("conductor_settings")["secret_fingerprints"] for node in c.nodes]
        assert len(set(prints[0])) == len(secrets) and all(p == prints[0] for p in prints), prints
        c.wait_blocks(1, 10)


def a_health_limit_counts_and_outlives_the_workers(file, node):
    def wait_health(healthy):
        cl.wait_for(lambda: (s := node.try_status()) and s["healthy"] == healthy, 10, f"healthy={healthy}")

    file.write(HEALTHCHECK_MIN_PEER_COUNT="50")
    reload(node, ["healthcheck.min-peer-count"])
    wait_health(False)
    for name in ("healthd", "rpcd"):
        old = node.kill_child(name)
        cl.wait_for(lambda: (s := node.try_status()) and any(
            child["name"] == name and child["pid"] not in (0, old) for child in s["children"]), 10, f"a new {name}")
    node.cluster.wait_blocks(2, 10)  # until then, the verdict may be that of the old one
    cl.wait_for(lambda: "50" in node.status()["health_text"], 10, "the limit in the verdict of the new healthd")
    file.write()
    reload(node, ["healthcheck.min-peer-count"])
    wait_health(True)


@pytest.mark.production_timing
def test_reloads(clusters):
    with tempfile.TemporaryDirectory() as directory, contextlib.ExitStack() as stack:
        file = File(pathlib.Path(directory))
        secret = os.urandom(32)
        file.write_secrets(secret)
        # As under systemd, the environment has the file's variables as they were at the start.
        copies = {f"OP_CONDUCTOR_{k}": v.strip("'") for k, v in file.lines.items()}
        stack.enter_context(mock.patch.dict(os.environ, copies, OP_CONDUCTOR_CONFIG=str(file.path)))
        stack.enter_context(mock.patch.object(cl.Node, "command", command_without_health_flags))
        stack.enter_context(mock.patch.object(cl.Cluster, "secret", secret))
        c = stack.enter_context(clusters.running(block_time_ms=500, payload_bytes=1000))
        leader = c.wait_sequencer()
        follower = next(n for n in c.nodes if n is not leader)
        before = pids(c)
        with never_open(c):
            shows_no_secret(c, leader)
            the_leader_takes_a_level_and_an_interval(file, leader)
            a_restart_is_asked_for_until_it_comes(file, leader)
            bad_files_change_nothing(c, file, leader)
            the_secret_is_replaced(c, file)
        assert pids(c) == before and c.leader() is leader
        since = leader.call("conductor_events", reload_events(leader)[0]["sequence"], 1000)["events"]
        assert not [e for e in since if e["kind"] == "sequencer_stop"], since
        a_health_limit_counts_and_outlives_the_workers(file, follower)
        assert not lets_in(follower, secret)


def test_certificates_follow_their_files(clusters):
    with tempfile.TemporaryDirectory() as directory:
        authority = certificates.Authority(pathlib.Path(directory) / "authority")
        paths = [pathlib.Path(directory) / name for name in ("rpc.crt", "rpc.key")]
        for made, path in zip(authority.issue("first"), paths):
            shutil.copy(made, path)
        flags = [f"--rpc.tls.cert={paths[0]}", f"--rpc.tls.key={paths[1]}"]
        with clusters.unstarted(nodes=1, flags=flags) as c:
            node = c.nodes[0]
            node.start()
            node.wait_rpc()

            def shown():
                return ssl.get_server_certificate((node.host, node.rpc_port), timeout=5)

            first, (certificate, key) = shown(), authority.issue("second")
            shutil.copy(certificate, paths[0])
            cl.wait_for(lambda: node.status()["certificates_refused"], 15, "the refusal of a lone certificate")
            assert shown() == first
            shutil.copy(key, paths[1])
            cl.wait_for(lambda: shown() != first and not node.status()["certificates_refused"], 15, "the new one")
            assert [e["code"] == 0 for e in reload_events(node)] == [False, True], reload_events(node)
            assert "no --config" in reload(node)["notes"][0]
            assert node.stop() == 0
