"""The migration from the real Go op-conductor, with the commands of docs/migrate.md and a replica that watches."""
import contextlib
import subprocess
import time

import failures
from beacon import in_background
from comparison.observers import ReplicaChain
from go_hosts import Hosts, Section
from network import REPLICA, SEQUENCERS, ask, block, call, need, port, until
from node_log import NodeLog
from watch import longest, pauses

SETTINGS = {"conductor": "go", "managed": 0, "replica": 1, "unsafe_interval": 5}
LATE_S = 0.4
REPLICA_JITTER_S = 0.3
GO_TRANSFER_S = 2.5
CONTINUES_WITHIN_S = 30
BEGINS = {"take-over": b"A takeover from the Go", "hand-back": b"A hand-back to the Go"}
PARTS = {"node": "node", "ours": "ours", "go": "con"}
MOMENTS = ("before", "during", "after")


class Migration:
    def __init__(self, stack, outcome):
        self.stack, self.outcome, self.hosts = stack, outcome, Hosts(stack)
        failures.begin(stack, outcome)
        self.replica = ReplicaChain(need("the replica", lambda: block("el", REPLICA, 0)))
        in_background(self.replica.follow)
        need("the replica to follow", self.replica_follows)

    def replica_follows(self):
        return self.replica.head_age_s() < self.stack.settings.block_time + 1

    def active(self):
        return need("one active sequencer", lambda: len(nodes := self.stack.active()) == 1 and nodes, 30)[0]

    def others(self, n):
        return [other for other in SEQUENCERS if other != n]

    def mode(self, n):
        return (self.hosts.status(n).get("shadow") or {}).get("mode")

    def settle(self):
        need("the nodes to be in step", lambda: self.stack.in_step() and self.replica_follows(),
             self.outcome.patience_s)

    def wait_switchable(self):
        self.settle()
        need("a switch to be possible", lambda: all(
            (shadow := self.hosts.status(n).get("shadow")) and shadow["mode"] in ("on", "off") and
            not shadow["obstacle"] for n in SEQUENCERS), self.outcome.patience_s, 0.5)

    @contextlib.contextmanager
    def timed(self, name, late_s=LATE_S):
        """Requires that no block is later than that, where it is built and at the replica."""
        logs = [NodeLog(self.stack.processes.log_path("node", n)) for n in SEQUENCERS]
        begin, limit_s = time.time(), self.stack.settings.block_time + late_s
        time.sleep(self.stack.settings.block_time)
        yield
        time.sleep(3 * self.stack.settings.block_time)
        end = time.time()
        built_s = longest(pauses([t for log in logs for t in log.times("inserted")], begin, end))
        seen_s = longest(pauses(self.replica.arrivals, begin, end))
        self.outcome.figures[name] = f"{built_s:.2f}/{seen_s:.2f}"
        self.outcome.require(built_s <= limit_s and seen_s <= limit_s + REPLICA_JITTER_S, f"a late block in {name}")

    # ---- the page ----

    def install(self):
        section = Section(self.hosts, "enter-shadow-mode")
        section.step("--bootstrap", [0])
        section.step("--join", self.others(0))
        return section

    def enter(self, section, between=lambda: None):
        section.step("op-conductor-go", [])
        swap = section.position
        for n in self.others(self.active()):
            section.repeat([n])
            self.settle()
        between()
        last = next(n for n in SEQUENCERS if self.hosts.flags[n]["rpc.port"] == str(port("spare", n)))
        is_active = self.active() == last
        section.step("conductor_transferLeader", [last] if is_active else [])
        need("another node to sequence", lambda: self.active() != last, 30)
        section.position = swap
        section.repeat([last])
        section.position = swap + 1
        self.wait_switchable()
        said = section.step("status", [0])[0]
        self.outcome.require("The Go op-conductor is in charge" in said and "would work now" in said, said)

    def switch(self, command):
        section = Section(self.hosts, "take-over-and-hand-back")
        section.step("take-over", [1] if command == "take-over" else [])
        section.step("hand-back", [2] if command == "hand-back" else [])
        self.require_in_charge("off" if command == "take-over" else "on")

    def require_in_charge(self, mode):
        is_paused = mode == "off"
        self.outcome.require(until(lambda: all(
            self.mode(n) == mode and ask("moved_go", n, "conductor_paused") is is_paused for n in SEQUENCERS), 10),
            f"shadow mode is not {mode} on all nodes, or a Go conductor is in the wrong state")

    def remove_go(self):
        section = Section(self.hosts, "remove-go")
        leader = self.active()
        section.step("disable", [*self.others(leader), leader])

    # ---- faults ----

    def crash(self, victim, n):
        """Kills a program, and starts it again only once the chain has continued without it."""
        begin = time.time()
        self.stack.processes.kill(PARTS[victim], n)
        top = len(self.replica.arrivals)
        goes_on = until(lambda: len(self.replica.arrivals) >= top + 3, CONTINUES_WITHIN_S)
        self.outcome.require(goes_on, f"the chain stands after the death of {victim} on seq-{n}")
        gap_s = longest(pauses(self.replica.arrivals, begin, time.time()))
        if victim == "ours":
            self.hosts.start_ours(n)
        elif victim == "go":
            self.hosts.start_go(n)
        else:
            self.stack.processes.start("node", n)
        self.settle()
        return gap_s

    def interrupt(self, command, victim, moment):
        """Starts a switch, kills the victim on the active node, and then completes the switch by repeating it."""
        self.wait_switchable()
        if command == "hand-back" and moment == "before":  # The command then begins with a transfer.
            self.stack.conductorctl(0, "transfer", f"seq-{self.others(self.go_leader())[0]}")
            self.wait_switchable()
        n = self.active() if moment == "before" else self.go_leader()
        with open(self.stack.processes.log_path("ours", n), "rb") as log:
            log.seek(0, 2)
            process = subprocess.Popen([self.stack.commands.bin_dir / "conductorctl", "--rpc",
                                        self.stack.dir / f"admin-{self.others(n)[0]}.sock", "--yes", "shadow", command],
                                       stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            if moment == "during":
                need(f"the {command} to begin", lambda: BEGINS[command] in log.read(), 20, 0.0005)
            elif moment == "after":
                process.wait(60)
            else:
                time.sleep(0.1)
        if victim == "command":
            process.kill()
            self.wait_switchable()
            victim, n = "node", self.active()  # One of the clusters must be able to fail over.
        gap_s = self.crash(victim, n)
        process.wait(90)
        self.wait_switchable()
        self.switch(command)
        return gap_s

    def go_leader(self):
        return need("Go's leader", lambda: [n for n in SEQUENCERS if ask("moved_go", n, "conductor_leader")], 20)[0]

    def finish(self):
        self.settle()
        self.outcome.is_whole = True
        self.outcome.require(not self.outcome.replaced() and not self.replica.reorgs, "a block was replaced")


def undisturbed(stack, outcome):
    """shadow, take over, hand back, take over again and remove Go, without a late block"""
    m = Migration(stack, outcome)
    with m.timed("install"):
        section = m.install()
    with m.timed("enter", GO_TRANSFER_S):
        m.enter(section)
    outcome.require(not section.omitted(), f"not run: {section.omitted()}")
    with m.timed("take_over"):
        m.switch("take-over")
    # The hand-back must then move our leadership first, and Go can fail over only if it has got our head.
    stack.conductorctl(0, "transfer")
    m.wait_switchable()
    with m.timed("hand_back"):
        m.switch("hand-back")
    call("con", m.active(), "conductor_transferLeader", timeout=10)
    time.sleep(3)
    m.wait_switchable()
    with m.timed("take_over_again"):
        m.switch("take-over")
    with m.timed("remove_go"):
        m.remove_go()
    m.finish()


def stuck(stack, outcome):
    """Go elects a conductor that a hand-back could not resume; later our cluster is lost, and Go is started by hand"""
    m = Migration(stack, outcome)
    m.enter(m.install())
    m.switch("take-over")
    m.wait_switchable()
    leader = m.go_leader()
    heir = m.others(leader)[0]
    stack.processes.freeze("node", heir)  # The hand-back does not notice a hang at once, as it would a crash.
    stack.conductorctl(leader, "shadow", "hand-back")
    stack.processes.kill("node", heir)
    outcome.require(m.mode(heir) == "resuming", "that Go conductor has been resumed")
    call("con", leader, "conductor_transferLeaderToServer", f"seq-{heir}", f"127.0.0.1:{port('raft', heir)}", timeout=9)
    outcome.figures["paused_leader"] = f"{m.crash('node', heir):.1f}"

    m.wait_switchable()
    m.switch("take-over")
    stack.conductorctl(0, "transfer")
    time.sleep(3)
    for n in SEQUENCERS:
        stack.processes.stop("ours", n)
    for n in SEQUENCERS:
        stack.processes.stop("con", n)
        m.hosts.go_file(n).unlink()
        m.hosts.start_go(n)
    top = need("one head", lambda: len(heads := {block("el", n, "latest")["hash"] for n in SEQUENCERS}) == 1 and heads)
    outcome.require(not until(stack.active, 5), "Go has started a sequencer on its outdated head")
    need("the start by hand", lambda: [ask("node", n, "admin_startSequencer", *top) for n in SEQUENCERS
                                       if ask("con", n, "conductor_leader")] and stack.active(), 30, 1)
    m.settle()
    m.crash("node", m.active())
    m.finish()


def killed(stack, outcome, victim):
    m = Migration(stack, outcome)
    gaps = []

    def crash():
        if victim != "command":
            gaps.append(m.crash(victim, m.active()))

    section = m.install()
    crash()
    m.enter(section, between=crash)
    crash()
    for moment in MOMENTS:
        for command in BEGINS:
            gaps.append(m.interrupt(command, victim, moment))
    m.wait_switchable()
    m.switch("take-over")
    crash()
    m.remove_go()
    if victim != "go":
        crash()
    outcome.figures["gaps"] = ",".join(f"{gap:.1f}" for gap in gaps)
    m.finish()
