"""The relay as a part of its conductor."""
import contextlib
import json
import shutil
import signal
import socket
import subprocess
import time

import pytest

from lone_node import KIB, cl, ws

pytestmark = pytest.mark.sanitizers


def test_override(t):
    source, client = t.start_with_source(leads=False), t.connect()
    source.send(b"as follower")
    t.wait(state="standby", discarded=1)
    client.ping()

    # What waited while the relay was held up is old.
    pid = t.node.kill_child("relay", signal.SIGSTOP)
    time.sleep(0.25)
    source.send(b"before the change")
    t.override(True)
    cl.send_signal(pid, signal.SIGCONT)
    t.wait(state="forwarding", discarded=2)
    source.send(b"as leader")
    client.expect(b"as leader")

    # So is what waited for a slow client until leadership was gone.
    for _ in range(20):
        source.send(b"x" * 200 * KIB)
    t.wait(forwarded=21)
    t.override(False)
    t.wait(state="standby")
    t.override(True)
    client.send(b"", ws.PING)
    assert len(list(iter(client.receive, (ws.PONG, b"")))) < 10
    client.ping()

    # And what began to arrive long before the change.
    t.override(False)
    t.wait(state="standby")
    source.send(b"begun as follower", is_last=False)
    time.sleep(0.25)
    t.override(True)
    source.send(b"", ws.CONTINUATION)
    t.wait(discarded=3)


@pytest.mark.production_timing
def test_without_consensus(t):
    """A leader whose consensus hangs or is dead forwards nothing."""
    source = t.start_with_source(leads=False, flags=["--raft.bootstrap"])
    t.wait(state="forwarding")
    pid = t.node.kill_child("consensus", signal.SIGSTOP)
    time.sleep(0.35)
    source.send(b"while it hangs")
    t.wait(discarded=1, forwarded=0)
    cl.send_signal(pid, signal.SIGKILL)
    t.wait(state="forwarding")


@pytest.mark.production_timing
def test_without_majority(clusters):
    """A leader that wakes up cannot know whether it still leads. It forwards nothing until a majority answers."""
    with clusters.running(flashblocks=True) as c:
        leader = c.wait_sequencer()
        others = [n for n in c.nodes if n is not leader]
        pid = leader.kill_child("consensus", signal.SIGSTOP)
        for node in others:
            node.kill_tree(signal.SIGSTOP)  # a supervisor would replace its hung worker, and bring the majority back
        time.sleep(0.8)
        cl.send_signal(pid, signal.SIGCONT)
        for _ in range(30):
            assert leader.status()["flashblocks"]["state"] == "standby"
            time.sleep(0.01)
        for node in others:
            node.kill_tree(signal.SIGCONT)
        cl.wait_for(lambda: c.wait_sequencer().status()["flashblocks"]["state"] == "forwarding", 20, "flashblocks")


def test_switched_off(t):
    t.start(url="")
    t.wait_log("flashblocks handler disabled, no rollup boost URL configured")
    assert t.relay() is None and "relay" not in t.node.ctl("status")
    assert socket.socket().connect_ex(("127.0.0.1", t.node.relay_port)) != 0
    for command in (["flashblocks"], ["restart", "relay"]):
        assert "--rollupboost.ws-url" in t.node.ctl(*command, code=1)


def test_dies_alone(t):
    """Whatever happens to the relay, the other processes go on. Clients wait for the next relay, and none is refused."""
    real = t.cluster.bin_dir / "op-conductor-relay"
    t.cluster.bin_dir = shutil.copytree(real.parent, t.cluster.dir / "bin", ignore=shutil.ignore_patterns(real.name))
    program = t.cluster.bin_dir / real.name
    t.listen()
    t.start()
    t.wait_log("OpConductor started")
    t.wait(state="down")
    program.write_text("#!/bin/sh\nexit 78\n")  # the other workers would end the conductor with that
    program.chmod(0o755)
    t.wait_log("exit code 78")
    shutil.move(shutil.copy(real, t.cluster.dir), program)
    for end in (lambda: t.node.ctl("restart", "relay"), lambda: t.node.kill_child("relay"),
                lambda: t.node.kill_child("relay", signal.SIGSTOP), None):
        client, source = t.connect(), t.listener.accept()
        t.wait(state="forwarding", clients=1)
        source.send(b"again")
        client.expect(b"again")
        if end:
            end()
            with contextlib.suppress(ConnectionError):
                client.expect_close(1001)
    assert all(child["restarts"] == 0 for child in t.node.status()["children"] if child["name"] != "relay")
    assert "it does not answer" in t.node.ctl("events")


def test_what_operators_see(t):
    def finding():
        done = subprocess.run([*ctl, "doctor", "--json"], capture_output=True, timeout=30, check=False)
        return next(f"{f['severity']}: {f['text']}" for f in json.loads(done.stdout) if f["check"] == "flashblocks")

    ctl = [t.cluster.bin_dir / "conductorctl", "--rpc", f"http://127.0.0.1:{t.node.rpc_port}"]
    source = t.start_with_source()
    t.wait_log("starting WebSocket server")
    with subprocess.Popen(["timeout", "60", *ctl, "flashblocks", "--follow"], stdout=subprocess.PIPE, text=True) as follow:
        t.wait(clients=1)
        source.send(b'{"index":3,"metadata":{"block_number":7}}')
        assert follow.stdout.readline().split()[2:] == f"{t.node.relay_url} block 7 index 3 41 bytes".split()
        t.wait(forwarded=1)
        for text in (t.node.ctl("status"), t.node.ctl("flashblocks"), finding()):
            assert "forwarding to 1 client, 1 so far" in text, text
        for name, value in (("websocket_clients_connected", 1), ("flashblocks_forwarded_total", 1),
                            ("flashblocks_discarded_total", 0), ("flashblocks_source_down", 0)):
            assert t.metric(name) == value, name
        follow.terminate()
    t.node.call("conductor_pause")
    head = cl.wait_for(lambda: t.node.status()["node_head"], 20, "op-node")
    t.node.node_call("admin_startSequencer", head["hash"])
    t.wait(state="silent")
    assert finding().startswith("error: flashblocks: this node sequences, but") and t.metric("flashblocks_silence_seconds") > 5
    t.listener.sock.close()
    source.close()
    t.wait(state="no_source")
    assert "not connected to ws://" in finding() and t.metric("flashblocks_source_down") == 1
