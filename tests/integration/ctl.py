"""conductorctl as an operator uses it: forms a cluster, shows it, asks before it does harm, and returns the right exit
codes."""
import contextlib
import json
import os
import pty
import select
import shutil
import socket
import stat
import subprocess
import time

import pytest

from support import cl

pytestmark = pytest.mark.sanitizers

NOBODY = 65534


def run(node, *args, code=0, rpc=None):
    """conductorctl through the admin socket, or `rpc` instead."""
    return node.ctl(*args, code=code, rpc=rpc or str(node.admin))


def url(node):
    return f"http://127.0.0.1:{node.rpc_port}"


def restart_url(node):
    """The URL as a user may type it, without http://."""
    return f"127.0.0.1:{node.rpc_port}"


# ---- with a terminal ----


class Terminal:
    """conductorctl on a terminal of its own."""

    def __init__(self, node, *args):
        self.master, self.slave = pty.openpty()
        self.seen = ""
        self.process = subprocess.Popen([str(node.cluster.bin_dir / "conductorctl"), "--rpc", str(node.admin), *args],
                                        stdin=self.slave, stdout=self.slave, stderr=self.slave, start_new_session=True)

    def read_until(self, text, timeout=10):
        end = time.monotonic() + timeout
        while text not in self.seen:
            assert time.monotonic() < end, f"no '{text}' in: {self.seen!r}"
            if select.select([self.master], [], [], 0.1)[0]:
                self.seen += os.read(self.master, 65536).decode(errors="replace")

    def type(self, text):
        os.write(self.master, text.encode())

    def end(self):
        """The exit code."""
        code = self.process.wait(10)
        while select.select([self.master], [], [], 0.1)[0]:
            self.seen += os.read(self.master, 65536).decode(errors="replace")
        os.close(self.master)
        os.close(self.slave)
        return code


def asking(lead):
    text = run(lead, "node", "stop", code=2)
    assert "Sequencing continues on" in text and "nothing was done: to confirm without a terminal, add --yes" in text, text
    t = Terminal(lead, "node", "stop")
    t.read_until("(yes/no)")
    t.type("no\n")
    assert t.end() == 2 and "nothing was done" in t.seen
    # What touches nothing does not ask: healthd anywhere, consensus of a node that does not lead.
    said = run(lead, "restart", "healthd")
    assert said == f"The healthd process of {lead.name} runs again, with pid {lead.child_pid('healthd')}.\n"
    t = Terminal(lead, "override", "true")
    t.read_until("(yes/no)")
    t.type("yes\n")
    assert t.end() == 0 and "forks" in t.seen
    assert lead.call("conductor_leaderOverridden") is True
    run(lead, "override", "false")


# ---- forming ----


def forming(c):
    first, second, third = c.nodes
    members = [f"{first.name}={first.consensus_addr}", f"{second.name}={second.consensus_addr}@{restart_url(second)}",
               f"{third.name}={third.consensus_addr}@{url(third)}"]
    assert "is not NAME=HOST:PORT" in run(first, "bootstrap", "sequencer-1", code=2)
    assert "the same name" in run(first, "bootstrap", members[0], members[0] + "1", code=2)
    assert "not on the list" in run(first, "bootstrap", *members[1:], code=1)
    assert "is not in a cluster" in run(second, "bootstrap", *members, "--timeout", "0", code=1)
    wrong = f"{second.name}={second.consensus_addr}@{url(third)}"
    assert f"is {third.name}, not {second.name}" in run(first, "bootstrap", members[0], wrong, code=1)
    text = run(first, "bootstrap", *members)
    assert f"adding {third.name}" in text and f"resuming {first.name}" in text, text
    text = run(first, "bootstrap", *members)
    assert text.count("is a voter already") == 3 and "resuming" not in text, text
    assert "is a member at" in run(first, "bootstrap", members[0], f"{second.name}=127.0.0.1:1", code=1)
    assert run(first, "members").count(" voter") == 3
    # From a node that does not lead, the leader is found on the list.
    members[0] += f"@{url(first)}"
    assert "form a cluster of 3" in run(third, "bootstrap", *members)
    assert "form a cluster of 3" in run(first, "bootstrap", members[0])  # the others stay members


def waiting(c):
    lead, follower = c.nodes[0], c.nodes[1]
    assert "leads and sequences" in run(lead, "wait-ready", "--leading", "--timeout", "20")
    for n in c.nodes:
        run(n, "wait-ready", "--timeout", "20")
    assert "sequencer-1 leads" in run(follower, "wait-ready", "--leading", "--timeout", "1", code=4)
    assert "does not answer" in run(lead, "wait-ready", "--timeout", "0", code=3, rpc="http://127.0.0.1:1")
    assert "cannot reach /nonexistent/admin.sock: No such file or directory" in run(lead, "leader", code=3,
                                                                                         rpc="/nonexistent/admin.sock")
    # The execution client answers too, and its port may be the default one.
    assert "is it an op-conductor's RPC?" in run(lead, "status", code=3, rpc=f"http://127.0.0.1:{lead.el_port}")
    assert "refused: the method no_such" in run(lead, "call", "no_such", code=1)


def looking(c):
    lead, follower = c.nodes[0], c.nodes[1]
    built = subprocess.run([c.bin_dir / "op-conductor", "--version"], capture_output=True, text=True, check=True).stdout
    assert run(lead, "--version") == "conductorctl version " + built.split()[-1] + "\n"
    for node in c.nodes:
        text = run(node, "status")
        assert "3 voters, 2 needed; leader sequencer-1" in text, text
        assert all(any(n.name in line and n.consensus_addr in line for line in text.splitlines()) for n in c.nodes)
        assert len(json.loads(run(node, "--json", "status"))["servers"]) == 3
    assert json.loads(run(follower, "call", "conductor_latestUnsafePayload"))["executionPayload"]["blockNumber"]
    assert len(run(lead, "events", "--limit", "3", "--json").splitlines()) == 3
    assert run(lead, "leader", rpc=url(lead)) == run(follower, "leader")
    for args in (("status",), ("events", "--follow")):
        with open("/dev/full", "w", encoding="ascii") as full:  # half an answer is no answer
            out = subprocess.run([str(lead.cluster.bin_dir / "conductorctl"), "--rpc", str(lead.admin), *args], stdout=full,
                                 stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True, timeout=60, check=False)
        assert out.returncode == 1 and out.stderr.count("No space left on device") == 1, (args, out)


def judging(c):
    lead, follower = c.nodes[0], c.nodes[1]

    def doctor(node, code):
        return json.loads(run(node, "--json", "doctor", code=code))

    # A disk that others use, too, may be slow: not what is tested here.
    assert "with a block every 60000 ms: good" in run(lead, "bench-disk", str(c.dir), "--block-time", "60000")
    assert "TOO SLOW" in run(lead, "bench-disk", str(c.dir), "--block-time", "0", code=4)
    assert "election timeout of 0 ms: slow" in run(lead, "bench-disk", str(c.dir), "--block-time", "60000",
                                                   "--heartbeat-timeout", "0", code=5)
    assert "cannot write to" in run(lead, "bench-disk", "/nonexistent", code=1)
    assert not list(c.dir.glob(".bench-disk*"))
    found = doctor(lead, 0)
    assert all(f["severity"] == "ok" and not f["fix"] for f in found)
    run(follower, "pause")
    cl.wait_for(lambda: "paused" in run(lead, "status"), 5, "the pause to be known")
    found = doctor(lead, 5)
    assert any(f["check"] == "ready" and follower.name in f["text"] and f["fix"] for f in found), found
    assert any(f["check"] == "paused" for f in doctor(follower, 5))
    run(follower, "resume")


def transfer(lead, target):
    """On a machine that stands still for an election timeout the target may be late: then it is asked again."""

    def is_done():
        out = subprocess.run([str(lead.cluster.bin_dir / "conductorctl"), "--rpc", str(lead.admin), "transfer",
                              target.name, target.consensus_addr], capture_output=True, text=True, timeout=60, check=False)
        assert out.returncode == 0 or "leadership transfer timeout" in out.stderr, out
        return out.returncode == 0

    cl.wait_for(is_done, 10, f"leadership to go to {target.name}")


def changing(c):
    lead, follower, third = c.nodes
    run(lead, "demote", third.name, code=2)
    assert len([s for s in lead.call("conductor_clusterMembership")["servers"] if s["suffrage"] == 0]) == 3
    run(lead, "demote", third.name, "--yes")
    assert "not yet a voter" not in run(lead, "members") and "standby" in run(lead, "members")
    run(lead, "add-voter", third.name, third.consensus_addr)
    transfer(lead, follower)
    run(follower, "wait-ready", "--leading", "--timeout", "20")
    run(lead, "wait-ready", "--timeout", "20")
    assert "loses its vote" in run(follower, "remove", follower.name, code=2)
    # A follower passes a change on to the leader.
    assert "is a voter already" in run(lead, "add-voter", third.name, third.consensus_addr)
    assert f"{follower.name} leads already" in run(lead, "transfer", follower.name)
    # A raw call is not passed on. Who is asked by mistake says whom to ask.
    text = run(lead, "call", "conductor_demoteVoter", f'["{third.name}", 0]', code=1)
    assert f"{follower.name} leads (consensus address {follower.consensus_addr}): run this there" in text, text
    assert "nobody is not a member" in run(follower, "transfer", "nobody", "127.0.0.1:1", code=1)
    # Nor is anybody told that something was done when it was not.
    assert "is a voter already" in run(follower, "add-voter", third.name, third.consensus_addr)
    assert f"address of {lead.name} is {lead.consensus_addr}" in run(follower, "transfer", lead.name, third.consensus_addr, code=1)
    assert "stays one" in run(follower, "add-nonvoter", third.name, third.consensus_addr)
    assert run(follower, "--json", "add-voter", third.name, third.consensus_addr) == "null\n"


def without_consensus(c):
    """A node whose consensus cannot start must not be taken for a node without a cluster."""
    third = c.nodes[2]
    storage = third.raft_dir / third.name
    away = storage.rename(third.raft_dir / "away")
    storage.touch()
    third.kill_child("consensus")
    cl.wait_for(lambda: third.status()["children"][0]["restarts"] > 1, 10, "consensus to fail")
    asked = {("status",): 0, ("doctor",): 4, ("leader",): 1, ("members",): 1, ("wait-ready", "--timeout", "0"): 4,
             ("bootstrap", f"{third.name}={third.consensus_addr}", "--timeout", "0"): 1,
             ("transfer", c.nodes[0].name, c.nodes[0].consensus_addr): 1}
    for command, code in asked.items():
        text = run(third, *command, code=code)
        assert "consensus process is down" in text and "bootstrap" not in text and "not in a cluster" not in text, text
    assert '"id"' in run(third, "--json", "leader", code=1)
    storage.unlink()
    away.rename(storage)
    run(third, "restart", "consensus")
    run(third, "wait-ready", "--timeout", "20")


# ---- the socket ----


def ask_as(uid, path):
    """The status line of an answer through the socket, asked as another user; or the name of the error."""
    read_end, write_end = os.pipe()
    pid = os.fork()
    if pid == 0:
        try:
            os.setgroups([])
            os.setgid(uid)
            os.setuid(uid)
            s = socket.socket(socket.AF_UNIX)
            s.connect(str(path))
            s.sendall(b"POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 1000000\r\n\r\n")
            answer = s.recv(4096)
        except OSError as e:
            answer = type(e).__name__.encode()
        os.write(write_end, answer)
        os._exit(0)
    os.close(write_end)
    with os.fdopen(read_end, "rb") as file:
        answer = file.read().decode()
    os.waitpid(pid, 0)
    return answer


def guarding(c):
    lead = c.nodes[0]
    assert stat.S_IMODE(lead.admin.stat().st_mode) == 0o660
    if os.getuid() == 0:
        for path in (c.dir, lead.admin.parent):
            path.chmod(0o755)
        assert ask_as(NOBODY, lead.admin) == "PermissionError"
        lead.admin.chmod(0o666)
        answer = ask_as(NOBODY, lead.admin)
        assert answer.startswith("HTTP/1.1 403") and "members of its group" in answer, answer
        lead.admin.chmod(0o660)
    else:
        print("skipped: only root can try the admin socket as another user")
    # A worker's death does not close it, and whoever asks meanwhile is answered.
    lead.kill_child("rpcd")
    assert lead.name in run(lead, "--json", "status")


def another_process_keeps_off(c):
    """A live socket is not taken away; a dead one is replaced, and removed in the end."""
    third = c.nodes[2]
    command = third.command(extra=[f"--rpc.admin-socket={c.nodes[0].admin}", "--rpc.port=0", "--consensus.port=0",
                                   f"--raft.storage.dir={c.dir / 'other'}"])
    out = subprocess.run(command, capture_output=True, text=True, timeout=20, check=False)
    assert out.returncode == 1 and "another process serves it" in out.stdout, out.stdout
    third.kill_tree()
    assert third.admin.exists()
    start(third)
    run(third, "wait-ready", "--timeout", "20")


def replacing(c):
    """A node that comes back with an empty disk has no vote until it was removed and added again."""
    third = c.nodes[2]
    lead = c.wait_sequencer()
    if lead is third:
        transfer(third, c.nodes[1])
        lead = c.wait_sequencer(not_this=third)
    third.kill_tree()
    shutil.rmtree(third.raft_dir / third.name)
    start(third)
    third.wait_rpc()
    time.sleep(3)  # longer than an election takes
    assert third.status()["role"] == "follower" and c.wait_sequencer() is lead
    cl.wait_for(lambda: "unreachable for" in run(lead, "status"), 10, "the old member's silence")
    found = json.loads(run(lead, "--json", "doctor", code=4))
    assert any(f["check"] == "contact" and third.name in f["text"] and "losing its storage" in f["fix"] for f in found), found
    assert f"{third.name} is a voter." in run(lead, "add-voter", third.name, third.consensus_addr)  # takes the old member's place
    run(lead, "remove", third.name, "--yes")
    assert "no member is called" in run(lead, "remove", third.name, "--yes")
    run(lead, "add-voter", third.name, third.consensus_addr)
    run(third, "wait-ready", "--timeout", "20")
    c.wait_blocks(2, 20)


def forcing_a_new_cluster(c):
    third = c.nodes[2]
    storage = third.raft_dir / third.name
    assert "in use by another process" in run(third, "force-new-cluster", str(storage), "--yes", code=1)
    assert "is not the storage directory of a server" in run(third, "force-new-cluster", str(c.dir), "--yes", code=2)
    assert c.stop() == [0, 0, 0]
    assert "only member of a new cluster" in run(third, "force-new-cluster", str(storage), "--yes")
    assert "nothing to do" in run(third, "force-new-cluster", str(storage), "--yes")
    start(third)
    third.wait_leading()
    assert [s["id"] for s in third.call("conductor_clusterMembership")["servers"]] == [third.name]
    assert third.status()["unsafe_head"]["number"] > 0


def start(node, bootstrap=False):
    node.admin = node.dir / "admin.sock"
    node.start(bootstrap=bootstrap, extra=[f"--rpc.admin-socket={node.admin}", "--raft.auto-rejoin=false"])


@contextlib.contextmanager
def started_nodes(clusters):
    """Three conductors that are no cluster yet."""
    with clusters.unstarted(block_time_ms=500) as c:
        for n in c.nodes:
            start(n, bootstrap=n.index == 0)
        for n in c.nodes:
            n.wait_consensus()
            # If the first node were resumed before its op-node answers, it would transfer its leadership.
            cl.wait_for(lambda n=n: (s := n.status())["node_head"] and s["healthy"], 30, f"the op-node of {n.name}")
        yield c
        codes = c.stop()
        assert all(code == 0 for code in codes), f"exit codes after an ordered stop: {codes}"
        assert not any(n.admin.exists() for n in c.nodes), "an ordered stop left its socket behind"


def test_every_verb(clusters):
    with started_nodes(clusters) as c:
        for step in (forming, waiting, looking, judging, lambda c: asking(c.nodes[0]),
                     without_consensus, guarding, another_process_keeps_off, changing, replacing):
            begin = time.monotonic()
            # A busy machine can cost the first node its leadership. These steps count on it.
            if step not in (forming, waiting, replacing) and (lead := c.wait_leader()) is not c.nodes[0]:
                transfer(lead, c.nodes[0])
                c.wait_sequencer(not_this=lead)
            step(c)
            print(f"{step.__name__}: {time.monotonic() - begin:.1f} s", flush=True)
        c.wait_blocks(2, 20)
        c.check_journals()
        forcing_a_new_cluster(c)
