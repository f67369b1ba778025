"""Shadow mode beside a stand-in for the Go op-conductor. tests/real_stack plays the same with the real one."""
import contextlib
import http.client
import json
import shutil
import signal
import subprocess
import threading
import time
from http.client import HTTPConnection

import pytest

from forming import empty_disk
from go_stand_in import GoCluster, RefusalError, number_of
from scene import OutsideNode, WitnessNode, cl, scenario, variants, wall_ms
from self_repair import listed, wait_one_cluster

UNMANAGED = {"form": False, "kinds": dict.fromkeys(range(3), OutsideNode), "block_time_ms": 500}
COMMANDS = ("sequencer_started", "sequencer_stopped", "posted", "reset_asked")
COMMIT = "conductor_commitUnsafePayload"


class Trial:
    """A chain under Go, and the steps of docs/migrate.md."""

    def __init__(self, s, go):
        self.s, self.go, self.nodes = s, go, s.c.nodes
        self.go_ports = dict(zip(self.nodes, cl.free_ports(len(self.nodes))))
        for n, port in self.go_ports.items():
            s.node_flags[n.index] = [f"--rpc.admin-socket={self.socket(n)}", f"--shadow.go-rpc=http://127.0.0.1:{port}"]

    def socket(self, node):
        return self.s.c.dir / f"{node.index}.sock"

    def ctl(self, node, *args, code=0):
        return node.ctl(*args, code=code, rpc=str(self.socket(node)))

    def findings(self, node, severity):
        report = json.loads(self.ctl(node, "doctor", "--json", code=None))
        return {f["code"] for f in report if f["severity"] == severity}

    def active(self):
        return self.go.leader.node

    def enter(self):
        """Swaps the ports as on Kubernetes, where our cluster gets its quorum only with the second node."""
        self.s.flags.append(listed(self.nodes))
        for n in reversed(self.nodes):
            if n is self.active():
                self.go.elect()
                self.s.wait_moving(3)
            self.go[n].stop()
            self.go[n].start(self.go_ports[n])
            self.s.start(n)
            n.wait_consensus()
        self.wait_switchable("on")

    def shadow(self, node):
        return (node.try_status() or {}).get("shadow") or {}

    def wait_switchable(self, *modes):
        """Waits until all nodes are in the same one of these modes, and returns it."""

        def look():
            seen = {(x.get("mode"), x.get("obstacle")) for x in map(self.shadow, self.nodes)}
            return next((mode for mode in modes if seen == {(mode, "")}), None)

        return cl.wait_for(look, 40, f"a switch to be possible from shadow mode {modes}", 0.1)

    def assert_in_charge(self, who):
        """Asserts that the next blocks are committed by "go" or by "us", and not by the other."""
        is_ours = who == "us"
        cl.wait_for(lambda: all(c.is_paused == is_ours for c in self.go.running()), 10, "Go's pause or resume")
        self.s.wait_moving(1)
        commits, head = len(self.go.commits), self.s.c.head()
        self.s.wait_moving(3)
        assert (len(self.go.commits) > commits, self.s.c.head() > head) == (not is_ours, is_ours)

    def switch(self, command, node=None):
        self.ctl(node or self.nodes[0], "shadow", command, "--yes")
        self.assert_in_charge("us" if command == "take-over" else "go")

    def commands_since(self, since_ms):
        return [(n.name, e["event"]) for n in self.nodes for e in n.journal_events(*COMMANDS) if e["t"] >= since_ms]

    def revive(self, node):
        if not node.running():
            self.s.start(node)
        if node.op_node is None:
            node.start_op_node("--sequencer.stopped")
        if self.go[node].server is None:
            self.go[node].start()


@contextlib.contextmanager
def under_go(s):
    for n in s.c.nodes:
        n.start_op_node("--sequencer.stopped")
    with GoCluster(s.c.nodes).listening_on({n: n.rpc_port for n in s.c.nodes}) as go:
        s.wait_moving(3)
        yield go


@contextlib.contextmanager
def shadowing(s):
    with under_go(s) as go:
        trial = Trial(s, go)
        trial.enter()
        yield trial


def refusal(call):
    try:
        call()
    except (OSError, cl.RpcError) as e:
        return str(e)
    raise AssertionError("the call has succeeded")


@pytest.mark.production_timing
@scenario(**UNMANAGED)
def a_shadow_leaves_op_node_alone(s):
    """No command, restart or crash of a shadowing cluster reaches op-node or changes the Go cluster."""
    with shadowing(s) as t:
        active, since_ms = t.active(), wall_ms()
        follower, other = s.others(active)
        s.cut_gossip(other)  # Outside shadow mode, its conductor would replay the blocks.
        t.ctl(follower, "pause", "--all")
        t.ctl(follower, "resume", "--all")
        for n in (follower, active, follower):
            t.ctl(n, "transfer", n.name, "--force", code=None)
        said = t.ctl(follower, "halt", "--yes", code=1)
        assert "NOT HALTED" in said and "conductor_pause" in said and "admin_stopSequencer" in said, said
        assert "Go op-conductor is in charge" in refusal(lambda: s.c.node(follower.status()["leader"]["id"]).call(
            "conductor_halt", "test"))
        assert "admin socket" in follower.ctl("pause", code=None)
        follower.stop()
        s.start(follower, bootstrap=True)
        follower.wait_consensus()
        for name in ("healthd", "consensus"):
            active.kill_child(name)
            s.wait_moving(3)
        assert not t.commands_since(since_ms), t.commands_since(since_ms)
        assert all(n.status()["halt"] is None and not t.go[n].is_paused for n in t.nodes)
        assert not {"conductor_pause", "conductor_resume"} & {method for n in t.nodes for method in t.go[n].calls}

        t.go[active].is_paused = True  # Only our conductor could stop the sequencer now.
        for number in (signal.SIGKILL, signal.SIGTERM):
            pids = cl.descendants(active.process.pid)
            active.process.send_signal(number)
            active.wait_stopped()
            cl.wait_for(lambda p=pids: not any(map(cl.is_running, p)), 10, "the workers to end")
            s.start(active)
            s.wait_moving(3)
        assert not t.commands_since(since_ms), t.commands_since(since_ms)


@pytest.mark.smoke
@scenario(**UNMANAGED)
def a_shadow_forwards_calls(s):
    """Go's methods need no token, and only Go answers them. The reports say who is in charge."""
    s.c.use_tokens()
    with shadowing(s) as t:
        active = t.active()
        follower = s.others(active)[0]
        t.ctl(follower, "transfer", follower.name, code=None)
        assert [cl.rpc(n.rpc_port, "conductor_leader") for n in t.nodes] == [n is active for n in t.nodes]
        assert cl.rpc(follower.rpc_port, "conductor_clusterMembership")["servers"][0]["addr"] == "go"
        for path, accept, code in (("/", "*/*", 200), ("/", "text/html", 401), ("/status.json", "*/*", 401)):
            with contextlib.closing(http.client.HTTPConnection(follower.host, follower.rpc_port, timeout=5)) as probe:
                probe.request("GET", path, headers={"Accept": accept})
                assert probe.getresponse().status == code, (path, accept)
        for method in ("conductor_status", "conductor_takeOver"):
            assert "token" in refusal(lambda m=method: cl.rpc(follower.rpc_port, m))
        for command in ("status", "doctor"):
            said = " ".join(t.ctl(follower, command).split())
            assert f"Go op-conductor is in charge, and leads on {active.name}" in said, said
            assert "would work now" in said, said
        members = {m["id"]: m for m in t.shadow(active)["members"]}
        assert members[active.name]["commits_read"] > 0 and members[active.name]["commits_unreadable"] == 0

        t.go[follower].stop()
        assert "does not answer" in refusal(lambda: cl.rpc(follower.rpc_port, "conductor_paused"))
        cl.wait_for(lambda: "go_unreachable" in t.findings(follower, "warning"), 10, "doctor to miss Go")
        said = t.ctl(active, "shadow", "take-over", "--yes", code=1)
        assert f"the Go conductor on {follower.name} does not answer" in said, said
        t.go[follower].start()
        follower.stop()
        assert f"{follower.name} does not answer" in t.ctl(active, "shadow", "take-over", "--yes", code=1)
        s.others(active, follower)[0].stop()
        cl.wait_for(lambda: "has no leader" in t.shadow(active)["obstacle"] and not t.findings(active, "error"), 15,
                    "doctor to see no error in the lost quorum")
        t.assert_in_charge("go")

        for n in s.others(active):
            s.start(n)
        t.wait_switchable("on")
        t.switch("take-over")
        assert cl.rpc(active.rpc_port, "conductor_leader")
        refusal(lambda: cl.rpc(active.rpc_port, "conductor_pause"))
        assert not active.call("conductor_paused")


def fetch(port, path):
    with contextlib.closing(HTTPConnection("127.0.0.1", port, timeout=5)) as connection:
        connection.request("GET", path)
        return connection.getresponse().read().decode()


@scenario(**{**UNMANAGED, "nodes": 4, "kinds": {**UNMANAGED["kinds"], 3: WitnessNode}})
def a_shadow_with_a_witness_and_monitoring(s):
    """A witness has no Go conductor, and prevents no switch. The page and the metrics say who is in charge."""
    witness = s.c.nodes.pop()
    with shadowing(s) as t:
        node, [metrics_port] = s.others(t.active())[0], cl.free_ports(1)
        s.c.nodes = [*t.nodes, witness]
        witness.start()
        witness.wait_consensus()
        t.ctl(node, "add-voter", witness.name, witness.consensus_addr)
        node.stop()
        s.node_flags[node.index] += ["--metrics.enabled", "--metrics.addr=127.0.0.1", f"--metrics.port={metrics_port}"]
        s.start(node)
        for command, mode in (("take-over", "on"), ("hand-back", "off")):
            t.wait_switchable(mode)
            headline = json.loads(fetch(node.rpc_port, "/status.json"))["verdict"]
            assert ("Go op-conductor is in charge" in headline) == (mode == "on"), headline
            metrics = fetch(metrics_port, "/metrics").splitlines()
            assert {f"op_conductor_shadowing {int(mode == 'on')}", "op_conductor_halted 0"} <= set(metrics)
            t.switch(command)


@scenario(**UNMANAGED)
def taking_over_and_handing_back(s):
    """Each switch can be repeated, survives restarts, and stops no sequencer. Either cluster then fails over."""
    s.flags += ["--raft.snapshot-threshold=4", "--raft.snapshot-interval=1s", "--raft.trailing-logs=4"]
    with shadowing(s) as t:
        for command, mode in (("take-over", "off"), ("hand-back", "on")) * 2:
            active, since_ms = s.sequencing_nodes()[0], wall_ms()
            is_moved = active is not t.active()
            s.cost(command, lambda c=command, n=active: t.switch(c, s.others(n)[0]), lambda: None, 20)
            assert is_moved or not s.starts(since_ms), s.starts(since_ms)
            assert s.costs[-1]["gap_ms"] < 2000
            t.ctl(active, "shadow", command, "--yes")
            active = t.active()
            if mode == "on":
                assert s.c.head() == 0
                assert number_of(t.go.head) >= s.chain_head() - 1
                t.go.elect()
            else:
                t.ctl(active, "transfer")
            cl.wait_for(lambda n=active: s.sequencing_nodes() not in ([], [n]), 15, "another sequencer")
            s.c.stop()
            s.start_all()
            assert t.wait_switchable(mode)
            t.assert_in_charge("go" if mode == "on" else "us")


@scenario(**UNMANAGED)
def go_restarts_after_a_takeover(s):
    """Go forgets its pause, and stops our sequencer. It is paused again, and doctor reports it until it is removed."""
    with shadowing(s) as t:
        t.switch("take-over")
        t.ctl(t.nodes[0], "transfer")
        lead = s.c.wait_sequencer(not_this=t.active())

        def restart_go():
            t.go[lead].stop()
            t.go[lead].before["conductor_pause"] = lambda: time.sleep(0.5)
            t.go[lead].start()

        since_ms = wall_ms()
        s.cost("Go restarts", restart_go, lambda: cl.wait_for(lambda: s.starts(since_ms), 15, "a new start"), 15)
        t.assert_in_charge("us")
        assert "go_unpaused" in t.findings(s.others(lead)[0], "warning")

        def remove_go(node):
            t.go[node].stop()
            del s.node_flags[node.index][1]

        s.restart_in_turn(remove_go)
        cl.wait_for(lambda: lead.status()["shadow"] is None and not t.findings(lead, "warning"), 15, "a clean report")
        assert "no member has --shadow.go-rpc" in t.ctl(lead, "shadow", "hand-back", "--yes", code=1)


@scenario(**UNMANAGED)
def go_refuses_a_hand_back(s):
    """Go is resumed only once it has acknowledged our head. Otherwise our cluster stays in charge."""
    with shadowing(s) as t:
        t.switch("take-over")

        def refuse():
            raise RefusalError("the disk is full")

        for method, fault in ((COMMIT, refuse), (COMMIT, lambda: time.sleep(4)), ("conductor_resume", refuse)):
            t.wait_switchable("off")
            t.go.leader.before[method], commits = fault, len(t.go.commits)
            said = t.ctl(t.active(), "shadow", "hand-back", "--yes", code=1)
            assert "this cluster is still in charge" in said and ("disk is full" in said) == (fault is refuse), said
            cl.wait_for(lambda f=fault, c=commits: f is refuse or len(t.go.commits) > c, 10, "Go's late answer")
            t.assert_in_charge("us")
        t.wait_switchable("off")
        calls = t.go.leader.calls
        del calls[:]
        t.switch("hand-back")
        assert calls.index(COMMIT) < calls.index("conductor_resume")


@scenario(**UNMANAGED)
def an_op_node_is_down_in_a_hand_back(s):
    """Go cannot be resumed beside a dead op-node. The hand-back refuses. If it has begun, that Go conductor does not
    keep the leadership."""
    with shadowing(s) as t:
        t.switch("take-over")
        active, heir = t.active(), t.nodes[(t.active().index + 1) % len(t.nodes)]
        heir.stop_op_node()
        s.wait_seen(heir, "node_down")
        assert f"the op-node of {heir.name} does not answer" in t.ctl(active, "shadow", "hand-back", "--yes", code=1)
        t.revive(heir)
        t.wait_switchable("off")
        t.go[active].before[COMMIT] = heir.stop_op_node
        assert "not every Go conductor" in t.ctl(active, "shadow", "hand-back", "--yes", code=1)
        t.go.elect()
        assert t.active() is heir and t.go[heir].is_paused
        s.wait_moving(4)
        t.revive(heir)
        t.assert_in_charge("go")


VICTIMS = {
    "op_node": lambda t, node, command: node.stop_op_node(),
    "go": lambda t, node, command: t.go[node].stop(),
    "conductor": lambda t, node, command: node.kill_tree(),
    "rpcd": lambda t, node, command: node.kill_child("rpcd"),
    "command": lambda t, node, command: command.kill(),
}


def interrupt(t, name, victim):
    """Starts a switch, and kills the victim on the active node when that has begun it."""
    node, has_begun = t.active(), threading.Event()
    offset = node.log_path.stat().st_size
    words = [t.s.c.bin_dir / "conductorctl", "--rpc", t.socket(t.s.others(node)[0]), "shadow", name, "--yes"]
    with subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as command:
        if name == "hand-back":
            t.go[node].before[COMMIT] = lambda: (VICTIMS[victim](t, node, command), has_begun.set())
            assert has_begun.wait(30)
        else:
            cl.wait_for(lambda: b"A takeover from the Go" in node.log_path.read_bytes()[offset:], 30, name, 0.001)
            VICTIMS[victim](t, node, command)
        t.s.wait_moving(4)
        t.revive(node)
        command.wait(90)


@variants(**dict.fromkeys(VICTIMS, UNMANAGED))
def a_switch_is_interrupted(s):
    """A process dies in the middle of each switch. The chain continues by itself, and the command can be repeated."""
    victim = s.name.removeprefix("a_switch_is_interrupted_")
    with shadowing(s) as t:
        for name in ("take-over", "hand-back"):
            interrupt(t, name, victim)
            t.assert_in_charge("us" if t.wait_switchable("on", "off") == "off" else "go")
            t.switch(name)
            t.wait_switchable("on", "off")


@pytest.mark.production_timing
@scenario(**UNMANAGED)
def a_hand_back_just_after_a_failover(s):
    """The former leader is still in hold-down when Go takes charge. That does not prevent the next takeover."""
    with shadowing(s) as t:
        t.switch("take-over")
        failed = s.c.wait_sequencer()
        t.go.leader = next(t.go[n] for n in s.others(failed))
        [third] = s.others(failed, t.active())
        t.ctl(failed, "--yes", "drain", third.name)
        cl.wait_for(lambda: t.shadow(failed).get("go_leader") == t.active().name, 10, "Go's new leader to be known")
        s.switch(failed, freeze_head=1)
        s.c.wait_sequencer(30, not_this=failed)
        s.switch(failed, freeze_head=0)
        t.ctl(failed, "undrain", third.name)
        t.switch("hand-back")
        t.wait_switchable("on")
        t.switch("take-over")


@pytest.mark.production_timing
@scenario(**UNMANAGED)
def a_shadow_loses_its_storage(s):
    """An emptied node forwards commits while Go is in charge, and no longer after a takeover. If all are emptied then,
    doctor's advice brings the chain back."""
    with shadowing(s) as t:
        for who, mode in (("go", "on"), ("us", "off")):
            node = t.active()
            node.kill_tree()
            empty_disk(node)
            commits = len(t.go.commits)
            s.start(node)
            wait_one_cluster(*t.nodes, timeout=30)
            assert t.wait_switchable("on", "off") == mode
            assert who == "go" or len(t.go.commits) == commits
            t.assert_in_charge(who)
            t.switch("take-over")

        s.stop_on_one_head()
        for n in t.nodes:
            shutil.rmtree(n.raft_dir)
        s.start_all()
        cl.wait_for(lambda: "do not resume Go" in t.ctl(node, "doctor", code=None), 15, "doctor's advice")
        assert "does not know who is in charge" in t.ctl(node, "status", code=None)
        wait_one_cluster(*t.nodes)
        assert "refused" in t.ctl(node, "shadow", "hand-back", "--yes", code=1)
        report = json.loads(t.ctl(node, "doctor", "--json", code=None))
        assert [f["code"] for f in report if f["next_step"]] == ["go_paused"], report
        s.c.stop()
        for n in t.nodes:
            del s.node_flags[n.index][1]
        s.start_all()
        wait_one_cluster(*t.nodes)
        t.ctl(node, "unpause", "--all")
        t.assert_in_charge("us")


@scenario(**UNMANAGED)
def returning_to_go_after_its_removal(s):
    """A cluster that has never shadowed keeps the chain when it gets --shadow.go-rpc, and can hand it to Go."""
    for n in s.c.nodes:
        n.start_op_node("--sequencer.stopped")
    s.begin()
    go = GoCluster(s.c.nodes)
    t = Trial(s, go)
    with go.listening_on(t.go_ports, is_paused=True):
        s.restart_in_turn()
        t.wait_switchable("off")
        t.assert_in_charge("us")
        t.switch("hand-back")
        go.elect()
        t.assert_in_charge("go")
