"""Section 8: the formats, levels and colours of the log, the messages that people alert on in a cluster to which things
happen, and op-node's lines among ours."""
import contextlib
import json
import os
import pty
import re
import signal
import subprocess
import threading

import pytest

import loglines
from fakenode import FakeNode
from fixtures import QuietCluster, cl, wait_rpc, wait_true
from report import for_each_row, load, match, naming

pytestmark = pytest.mark.sanitizers

STEP_TIMEOUT_S = 20
# The head of a new cluster stands still until it has formed, and that takes seconds on a busy machine. So only the node
# whose head is to be found too old gets a short limit. The others are healthy unless a step says otherwise.
UNSAFE_INTERVALS_S = (600, 600, 3)


# ---- one conductor, one run ----

def has_terminals():
    """False in a sandbox without pseudo-terminals."""
    try:
        for fd in pty.openpty():
            os.close(fd)
        return True
    except OSError:
        return False


class Output:
    """What a process writes to a pipe, or to a terminal of its own."""

    def __init__(self, tty):
        self.read_fd, self.write_fd = pty.openpty() if tty else os.pipe()
        self.text = b""
        self.thread = threading.Thread(target=self.collect, daemon=True)
        self.thread.start()

    def collect(self):
        with contextlib.suppress(OSError):  # a terminal without a writer is an I/O error
            while piece := os.read(self.read_fd, 65536):
                self.text += piece

    def finish(self):
        os.close(self.write_fd)
        self.thread.join(10)
        os.close(self.read_fd)
        return self.text.decode().replace("\r\n", "\n")


def run_once(clusters, row, command_tail=(), until=lambda text: True):
    """Starts a conductor, lets it work a moment, stops it. Returns (its output, {pid: role or None})."""
    with clusters.unstarted(QuietCluster, nodes=1) as c:
        node = c.nodes[0]
        node.dir.mkdir(parents=True)
        out = Output(row.get("tty", False))
        command = [*node.command(bootstrap=True, extra=row["args"]), *command_tail]
        node.fake = FakeNode(node.node_port, node.el_port)
        with open(node.dir / "stderr", "wb") as errors:
            node.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=out.write_fd, stderr=errors,
                                            env={**os.environ, **row.get("env", {})}, start_new_session=True)
        wait_rpc(node)
        cl.wait_for(lambda: node.status()["health_reason"] == "ok", 20, "the first health check")
        cl.wait_for(lambda: until(out.text), 20, "the lines of the child")
        pids = {x["pid"]: x["name"] for x in node.status()["children"] if x["pid"]}
        pids[node.process.pid] = None
        assert node.stop() == 0, "exit code after an ordered stop"
        text = out.finish()
        errors = (node.dir / "stderr").read_text()
        assert errors == "", f"standard error has {errors!r}"
        return text, pids


@for_each_row("log_formats")
def test_format(row, clusters):
    if row.get("tty") and not has_terminals():
        pytest.skip("this machine has no pseudo-terminals")
    text, pids = run_once(clusters, row)
    loglines.check_color(text, row.get("color", False))
    own, _ = loglines.split_node(text, row["style"])
    quiet = row.get("levels", ["info"])[0] not in ("trace", "debug", "info")
    roles = {line.attrs.get("role") for line in own}
    assert quiet or roles == {None, "consensus", "healthd"} or roles == {None, "consensus", "healthd", "rpcd"}, \
        f"roles {roles}"
    for line in own:
        assert re.fullmatch(row["time"], line.time), f"time {line.time}, want {row['time']}"
        assert line.level in row.get("levels", loglines.LEVELS), f"level of {line}"
        if row.get("pid"):
            assert pids.get(int(line.attrs["pid"])) == line.attrs.get("role"), f"pid of {line}, known: {pids}"
        else:
            assert "pid" not in line.attrs, f"pid in {line}"
    assert set(row.get("has", ["info"])) <= {line.level for line in own}, f"levels {({x.level for x in own})}"


# ---- op-node's lines ----

def node_command(path, rows):
    """A child that writes the rows' lines, with blank ones between them, and then does nothing."""
    file = path / "lines"
    file.write_text("\n\n".join(row["written"] for row in rows) + "\nthe last line\n")
    return ["--", "/bin/sh", "-c", f"cat '{file}'; exec sleep 60"]


def check_node_json(row, found):
    assert any(matches(row["json"], x) for x in found), f"no line {row['json']} among {found}"


def matches(pattern, value):
    try:
        match(pattern, value)
    except AssertionError:
        return False
    return True


def test_op_node_lines(clusters):
    rows = load("log_node")
    tail = node_command(clusters.directory(), rows)
    text, _ = run_once(clusters, {"args": ["--log.format=json"]}, tail, lambda out: b"the last line" in out)
    found = [x for x in map(json.loads, text.splitlines()) if x.get("role") in ("op-node", "mine")]
    for row in rows:
        with naming("log_node", row):
            check_node_json(row, found)
    written = sum(len(row["written"].split("\n")) for row in rows) + 1
    assert len(found) == written, "blank lines say nothing in JSON"
    text, _ = run_once(clusters, {"args": ["--log.format=logfmt"]}, tail, lambda out: b"the last line" in out)
    for row in rows:
        with naming("log_node", row):
            has_text(text, row["text"])


def equal(got, want):
    assert got == want, f"{got}, want {want}"


def has_text(text, part):
    assert f"\n{part}\n" in text, f"want {part!r} in {text!r}"


# ---- a cluster to which things happen ----

class Story:
    """Runs one step after the other and checks its rows against the lines that came since it began."""

    def __init__(self, c, styles):
        self.c = c
        self.styles = styles
        self.rows = load("log_messages")
        self.cast = {"all": c.nodes, "first": c.nodes[:1]}
        self.offsets = {n: 0 for n in c.nodes}

    def lines(self, node):
        text = node.log_text()[self.offsets[node]:]
        return loglines.split_node(text[:text.rfind("\n") + 1], self.styles[node])[0]

    def fits(self, row, line):
        attrs = {k: self.cast[v[1:]][0].name if v.startswith("$") and not v.startswith("$has:") else v
                 for k, v in row.get("attrs", {}).items()}
        return line.msg == row["msg"] and line.level == row["level"] and line.attrs.get("role") == row["role"] and \
            matches({**attrs, "...": True}, line.attrs)

    def check(self, row):
        for node in self.cast[row["on"]]:
            lines = self.lines(node)
            count = sum(self.fits(row, line) for line in lines)
            near = [line for line in lines if line.msg == row["msg"]]
            errors = [line for line in lines if line.level == "error"][:5]
            assert count >= row.get("min", 1), \
                f"{count} such lines on {node.name}; with that message: {near}; its first errors: {errors}"

    def is_told(self, rows):
        try:
            for row in rows:
                self.check(row)
            return True
        except AssertionError:
            return False

    def step(self, name, act, **cast):
        self.cast.update({k: [v] if isinstance(v, cl.Node) else v for k, v in cast.items()})
        if name != "start":
            self.offsets = {n: len(n.log_text()) for n in self.c.nodes}
        act()
        rows = [row for row in self.rows if row["step"] == name]
        assert rows, f"no rows of step {name}"
        wait_true(lambda: self.is_told(rows), STEP_TIMEOUT_S)
        for row in rows:
            with naming("log_messages", row):
                self.check(row)


def tell(c, story):
    def form():
        c.form()
        c.wait_sequencer(30)
        c.wait_blocks(2, 20)

    def transfer(to):
        lead = c.wait_sequencer()
        lead.call("conductor_transferLeaderToServer", to.name, to.consensus_addr)

    def stand_still(node):
        node.node_call("sim_set", {"freeze_head": 1})

    story.step("start", form)
    first, second, third = c.nodes
    story.step("transfer", lambda: (transfer(second), c.wait_sequencer(not_this=first)), **{"from": first, "to": second})
    story.step("pause", lambda: [second.call(f"conductor_{verb}") for verb in ("pause", "resume")], to=second)
    c.wait_sequencer()
    story.step("no peers", lambda: (second.node_call("sim_set", {"peers_connected": 0}), c.wait_sequencer(not_this=second)),
               to=second)
    second.node_call("sim_set", {"peers_connected": 5})
    if c.wait_sequencer() is third:  # a follower's head is to stand still, not the chain
        transfer(first)
        c.wait_sequencer(not_this=third)
    story.step("head stands still", lambda: stand_still(third), still=third)
    third.node_call("sim_set", {"freeze_head": 0})
    # Else it passes leadership on without a try.
    cl.wait_for(lambda: second.status()["ready_reason"] == "ready", 20, "it to be ready again")
    second.node_call("sim_set", {"refuse_start": 1})
    story.step("start refused", lambda: transfer(second), refusing=second)
    second.node_call("sim_set", {"refuse_start": 0})
    c.wait_sequencer(30)
    story.step("rpcd killed", lambda: third.kill_child("rpcd"), killed=third)
    wait_rpc(third)
    stopped = next(n for n in c.nodes if n is not c.wait_sequencer())
    others = [n for n in c.nodes if n is not stopped]
    story.step("conductor_stop", lambda: stopped.call("conductor_stop"), stopped=stopped)
    story.step("SIGTERM", lambda: [n.process.send_signal(signal.SIGTERM) for n in others], others=others)
    for n in others:
        equal(n.wait_stopped(), 0)
    equal(stopped.stop(), 0)


def check_whole(node, style):
    """All of a node's log is of its format, worker lines tell their role, and op-node's lines are there."""
    own, from_node = loglines.split_node(node.log_text(), style)
    roles = {line.attrs.get("role") for line in own}
    assert roles <= {None, "consensus", "healthd", "rpcd"}, f"roles {roles}"
    assert {None, "consensus", "healthd"} <= roles, f"roles {roles}"
    assert len(from_node) > 3, f"op-node's lines: {from_node}"


def test_messages(clusters):
    with clusters.unstarted(block_time_ms=500, payload_bytes=5_000) as c:
        styles = dict(zip(c.nodes, ("json", "logfmt", "terminal")))
        for n in c.nodes:
            n.start(bootstrap=n.index == 0, extra=[f"--log.format={styles[n]}",
                                                   f"--healthcheck.unsafe-interval={UNSAFE_INTERVALS_S[n.index]}"])
        tell(c, Story(c, styles))
        for n in c.nodes:
            check_whole(n, styles[n])
