"""What a cluster offers to the programs around it."""
import http.client
import re
import signal

import pytest

from support import cl

pytestmark = pytest.mark.sanitizers


def get(node, path, method="GET", headers=()):
    """Without a token."""
    conn = http.client.HTTPConnection(node.host, node.rpc_port, timeout=5)
    try:
        conn.request(method, path, headers=dict(headers))
        answer = conn.getresponse()
        return answer.status, answer.read().decode()
    finally:
        conn.close()


def wait_answer(node, path, *wanted, method="GET"):
    cl.wait_for(lambda: get(node, path, method) == wanted, 10, f"{wanted} from {path} of {node.name}")


def test_probes(clusters):
    with clusters.running(block_time_ms=250, payload_bytes=1000, tokens=True,
                          flags=["--rpc.http-body-limit-mb=5"]) as c:
        lead = c.wait_sequencer()
        assert get(lead, "/", "POST", {"Content-Length": "5242881"}) == (413, "content length too large (5242881>5242880)\n")
        other = next(n for n in c.nodes if n is not lead)
        wait_answer(lead, "/leader", 200, "leader\n")
        wait_answer(lead, "/leader", 200, "", method="HEAD")
        assert get(other, "/leader") == (503, "not the leader\n")
        other.call("conductor_overrideLeader")
        assert get(other, "/leader") == (200, "leader by override\n")
        other.call("conductor_overrideLeader", False)
        other.call("conductor_pause")
        wait_answer(other, "/ready", 503, "not ready: paused\n")
        other.ctl("wait-ready", "--timeout", "0", code=4)
        other.call("conductor_resume")
        other.ctl("wait-ready")
        assert get(other, "/ready") == (200, "ready\n")
        lead.kill_tree(signal.SIGSTOP)
        cl.wait_for(lambda: any(get(n, "/leader")[0] == 200 for n in c.nodes if n is not lead), 10, "another leader")
        lead.kill_tree(signal.SIGCONT)
        assert {get(lead, "/leader")[0] for _ in range(50)} == {503}


def test_hook(clusters, monkeypatch):
    command = "echo uid=$(id -u) fds $(ls /proc/self/fd) $(grep CapPrm /proc/self/status) $(env | sort); sleep 20 & exit 3"
    monkeypatch.setenv("SOME_SECRET", "hush")
    with clusters.running(block_time_ms=250, payload_bytes=1000,
                          flags=[f"--hook.leader-change={command}"]) as c:
        old = c.wait_sequencer()
        for n in c.nodes:
            n.ctl("wait-ready")
        assert old.stop() == 0
        new = c.wait_sequencer(not_this=old)
        for n in c.nodes:
            facts = f"CONDUCTOR_IS_LEADER={str(n is new).lower()} CONDUCTOR_LEADER={new.name} CONDUCTOR_NODE={n.name} "
            line = cl.wait_for(lambda: re.search(rf"\[hook\].*{facts}.*", n.log_text()), 10, f"the hook of {n.name}")[0]
            assert "uid=0 " not in line and "hush" not in line, line
            assert "fds 0 1 2 3 CapPrm: 0000000000000000 " in line, line  # ls opens the fourth
        assert re.search("hook failed.*exit_code=3", old.log_text())


def test_hook_after_kill(clusters):
    """The processes of a hook end with a killed conductor, so that they cannot overtake its next hook."""
    with clusters.running(payload_bytes=1000, flags=["--hook.leader-change=sleep 25 & echo child=$!; wait"]) as c:
        node = c.wait_sequencer()
        child = int(cl.wait_for(lambda: re.search(r"\[hook\].*child=(\d+)", node.log_text()), 10, "the hook")[1])
        assert cl.is_running(child)
        node.process.kill()
        cl.wait_for(lambda: not cl.is_running(child), 5, "the hook's child to end")
        node.process.wait()
        node.start()
        node.ctl("wait-ready")


def test_priority(clusters):
    """Long timeouts give a head start that is enough on a busy machine."""
    with clusters.running(payload_bytes=1000) as c:
        first, _, third = c.nodes

        def start_preferred(node):
            node.start(extra=["--raft.priority=5"])
            node.ctl("wait-ready")
            # A restarted node can report its priority briefly, and then withhold it until five blocks end the outage.
            c.wait_blocks(5, 15)
            cl.wait_for(lambda: all(s["record"] and s["record"]["priority"] == 5 for n in c.nodes
                                    for s in n.status()["servers"] if s["id"] == node.name), 10, "all to know its priority")
            c.wait_blocks(2, 10)

        third.stop()
        start_preferred(third)
        assert c.wait_sequencer() is first, "a healthy leader was deposed"
        first.stop()
        assert c.wait_sequencer() is third
        start_preferred(first)
        third.kill_tree()
        assert c.wait_sequencer() is first
        third.start()
        third.wait_rpc()
