"""Injects faults into one cluster. After each fault it waits until the cluster has recovered, measures the longest gap between
two blocks, and compares it with what this fault may cost.

Two rules hold for all faults. While a majority and one able node exist, no block is later than Fault.bound_ms. And no handover
goes to a node that is no better (rules.py). All the while, an operator runs any destructive command that the product names."""
import dataclasses
import itertools
import json
import math
import pathlib
import signal
import sys
import time
import typing

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/devnet"))
import cluster as cl
import history_truth
import obedient
import preload
import resources
import rules
import slow_disk

NOISE_MS = 50
ELECTION_MS = 300  # the default of --raft.heartbeat-timeout
SAME_EVENTS_MAX = 8  # a node records only some of the further ones
EVENTS_MAX = 500  # of one node during one fault
WORKERS = ("consensus", "healthd", "rpcd")
RETRANSMIT_S = 30
HISTORY_SLACK_MS = 300  # between a commit and the journal's note of its acknowledgement
HISTORY_SETTLE_S = 10  # the members copy each other's records in the background
STABLE_S = 12  # the supervisor forgets a crash when the process has run for so long since
# No log may contain these: reports of sanitizers, and an error without a text.
MARKS = ("AddressSanitizer", "LeakSanitizer", "ThreadSanitizer", "runtime error:", "UndefinedBehavior", "unknown error")
MARK_MAX_BYTES = max(len(mark) for mark in MARKS)
MACHINE_SHARE_MAX = 0.1  # if the machine itself stood still during more of the faults than this, the run fails


class Violation(Exception):
    """The cluster has a fork, or does not recover."""


@dataclasses.dataclass(frozen=True)
class Fault:
    """One kind of fault and what it may cost."""

    name: str
    inject: typing.Callable  # (campaign) -> note for the table or None; returns when the fault is over
    group: str
    extra_ms: int | None = 0  # the gap may be so much longer than two block times; None: only bound_ms limits it
    no_missed: bool = True  # at blocks of 1 s or slower no slot may be missed
    same_leader: bool = False  # leadership must not move
    needs_delay: bool = False  # of the proxy's
    halts: bool = False  # it leaves no majority or no able node, so bound_ms counts from its end
    beyond_bound_ms: int = 0  # only for a fault of several nodes
    resembles_slow_block: bool = False  # after a slow block, it may also cost the allowance in the progress deadline

    def bound_ms(self, block_ms):
        return cl.single_fault_gap_ms(block_ms) + self.beyond_bound_ms

    def allowed_ms(self, block_ms):
        """The longest allowed gap between two acknowledged blocks. It is at least two block times: a lost answer hides one
        acknowledgement, although its block is in the chain."""
        own_ms = math.inf if self.extra_ms is None else 2 * block_ms + max(self.extra_ms, NOISE_MS)
        return min(own_ms, self.bound_ms(block_ms))


QUIET = Fault("between the faults", lambda campaign: None, "-")
PROOF = Fault("transfers after the fault", lambda campaign: None, "-", extra_ms=200)


@dataclasses.dataclass
class Outcome:
    fault: Fault
    gap_ms: int
    missed: int
    note: str
    problems: list
    machine: list  # gaps that are too long only because the machine itself stood still


def wall_ms():
    return int(time.time() * 1000)


class Campaign:
    def __init__(self, cluster, links, canary, rng, slack=1):
        self.c = cluster
        self.links = links
        self.canary = canary
        self.rng = rng
        self.slack = slack
        self.outcomes = []
        self.problems = []  # of the fault under way
        self.machine = []  # like Outcome.machine
        self.watch = resources.Watch()
        self.quiet_p50_ms = 0
        self.verdict = None  # of the journals of the whole run
        self.begin_ms = self.quiet_since_ms = wall_ms()
        self.logs_read = {}  # path -> how far it was searched
        self.deaths = {}  # (node, process) -> times of its deaths
        self.disks = {}  # node name -> faults_disk.SmallDisk
        self.clock_node = cluster.nodes[0]  # the one whose clock can be set
        self.clock_node.preloaded = preload.Clock(cluster.bin_dir, self.clock_node.dir / "clock")
        self.slow_disks = {n: slow_disk.SlowDisk(n) for n in cluster.nodes}
        self.harmed = set()  # the names of the nodes that the fault under way has hit
        self.asked = []  # its transfers, as (source, target)
        self.thinned = set()  # transfers that were repeated so often that the events lack some
        self.judged_ms = 0  # handovers are judged up to here
        self.handover_count = 0
        self.has_staged_slow_block = False  # otherwise the cluster has no reason for a longer progress deadline
        self.operator = obedient.ObedientOperator(cluster)

    # ---- for the faults ----

    def leader(self):
        return self.c.wait_sequencer(30)

    def follower(self):
        lead = self.leader()
        return self.rng.choice([n for n in self.c.nodes if n is not lead])

    def pick(self, role):
        """The node that the fault is going to hit."""
        return self.harm(self.leader() if role == "leader" else self.follower())

    def harm(self, node):
        """A fault must name each node that it hits. Only from those may leadership move."""
        self.harmed.add(node.name)
        return node

    def transfer(self, source, target):
        """An operator's transfer. Returns the next sequencer."""
        self.asked.append((source.name, target.name))
        source.call("conductor_transferLeaderToServer", target.name, target.consensus_addr)
        return self.c.wait_sequencer(20, not_this=source)

    def expect(self, is_true, text):
        """Notes a problem unless it is_true. The fault goes on."""
        if not is_true:
            self.problems.append(text)

    def expect_within(self, ms, limit_ms, what, ends_ms=()):
        """Notes a problem if something took longer than allowed. It has ended just now, or at one of those times."""
        late_ms, late = max(self.canary.late_in(end - ms, end) for end in ends_ms or [wall_ms()])
        if ms > limit_ms * self.slack:
            is_ours = ms - late_ms > limit_ms * self.slack
            (self.problems if is_ours else self.machine).append(
                f"{what} after {ms:.0f} ms, at most {limit_ms} ms are allowed{late}")

    def wait_child(self, node, name, not_pid, timeout=30):
        """Waits until a new process of that name is running; returns how long that took in ms."""
        start = time.monotonic()

        def look():
            child = child_of(node, name)
            return child and child["pid"] not in (0, not_pid) and child["state"] == "running"

        # cl.wait_for would pause for up to 100 ms after a slow look, which is more than a restart may take.
        while not look():
            if time.monotonic() > start + timeout:
                raise TimeoutError(f"waited {timeout} s for {name} of {node.name} to run again")
            time.sleep(0.01)
        return (time.monotonic() - start) * 1000

    def count_death(self, node, name):
        """Notes that this process died now. Returns how often it died lately."""
        now = time.monotonic()
        recent = [t for t in self.deaths.get((node.name, name), []) if now - t < STABLE_S] + [now]
        self.deaths[node.name, name] = recent
        return len(recent)

    def blocks_of(self, node, since_ms, until_ms):
        """How many blocks that node got acknowledged in that time."""
        verdict = self.c.check_journals("--between", since_ms, until_ms)
        return verdict["blocks_per_node"].get(node.name, 0)

    def log_since(self, node, offset):
        with open(node.log_path, "rb") as f:
            f.seek(offset)
            return f.read().decode(errors="replace")

    def log_size(self, node):
        return node.log_path.stat().st_size

    # ---- the run ----

    def begin(self):
        """Forms the cluster and measures it at rest."""
        self.c.start()
        self.c.form()
        self.settle()
        start = wall_ms()
        self.c.wait_blocks(10, 30 + 12 * self.c.block_time_ms / 1000)
        self.quiet_p50_ms = self.c.check_journals("--between", start, wall_ms())["latency_p50_ms"]
        self.watch.sample(self.c.nodes, baseline=True)
        self.quiet_since_ms = self.judged_ms = wall_ms()

    def settle(self, timeout=60):
        """Waits until the cluster has recovered: all nodes run, one sequences, and all have its blocks."""
        deadline = time.monotonic() + timeout
        why = "it was not asked"
        while time.monotonic() < deadline:
            why = self.unsettled()
            if not why:
                return
            time.sleep(0.05)
        raise Violation(f"the cluster has not recovered after {timeout} s: {why}")

    def wait_on_time(self):
        """Waits until the chain has caught up with the time. Until then, late blocks are still the last fault's."""

        def is_on_time():
            try:
                head = self.leader().node_call("sim_status", timeout=2.0)
            except (OSError, cl.RpcError):
                return False
            return wall_ms() <= head["head_slot_ms"] + self.c.block_time_ms + NOISE_MS

        cl.wait_for(is_on_time, 60, "the chain to be on time")

    def unsettled(self):
        """Why the cluster has not recovered yet. None: it has."""
        for n in self.c.nodes:
            if not n.running():
                return f"{n.name} has ended with code {n.process.returncode if n.process else None}"
        statuses = {n: n.try_status() for n in self.c.nodes}
        for n, s in statuses.items():
            if not s:
                return f"{n.name} does not answer"
            down = [ch["name"] for ch in s["children"] if ch["state"] != "running"]
            if down:
                return f"{n.name}: {', '.join(down)} not running"
            if not s.get("unsafe_head"):
                return f"{n.name} has no blocks"
        leaders = [n for n, s in statuses.items() if s["leader_ready"]]
        if len(leaders) != 1:
            return f"{len(leaders)} leaders"
        highest = max(s["unsafe_head"]["number"] for s in statuses.values())
        for n, s in statuses.items():
            if s["unsafe_head"]["number"] + 3 < highest:
                return f"consensus of {n.name} is at {s['unsafe_head']['number']}, the highest at {highest}"
            try:
                if n.sequencing() != (n is leaders[0]):
                    return f"op-node of {n.name} {'does not sequence' if n is leaders[0] else 'sequences'}"
                head = n.node_call("optimism_syncStatus", timeout=2.0)["unsafe_l2"]["number"]
            except (OSError, cl.RpcError) as e:
                return f"op-node of {n.name}: {e}"
            if head + 3 < highest:
                return f"op-node of {n.name} is at {head}, consensus at {highest}"
        return None

    def run(self, fault):
        """Injects one fault and waits until the cluster has recovered. Returns two outcomes: of the time before the fault, and of
        the fault. Raises Violation when the cluster does not recover."""
        self.problems, self.machine = [], []
        self.settle()
        # Recovery is always seen just after a block. The fault must not always hit that moment.
        time.sleep(self.rng.uniform(0, self.c.block_time_ms / 1000))
        before = self.leader()
        status = before.status()
        term, allowance_ms = status["term"], 0
        if fault.resembles_slow_block and self.has_staged_slow_block:
            allowance_ms = max(0, status["progress_deadline_ms"] - 2 * self.c.block_time_ms - ELECTION_MS)
        start = wall_ms()
        quiet = self.conclude(QUIET, self.quiet_since_ms, start, "")
        self.problems, self.machine, self.harmed, self.asked = [], [], set(), []
        start = wall_ms()
        try:
            note = fault.inject(self) or ""
        except (OSError, cl.RpcError, TimeoutError, RuntimeError, KeyError) as e:
            self.problems.append(f"{type(e).__name__}: {e}")
            note = ""
        self.mend()
        end = wall_ms()
        self.settle()
        self.c.wait_blocks(2, 60)
        self.wait_on_time()
        self.quiet_since_ms = wall_ms()
        after = self.leader()
        if fault.same_leader and (after is not before or after.status()["term"] != term):
            self.problems.append(f"leadership moved from {before.name} in term {term} to {after.name} in term "
                                 f"{after.status()['term']}")
        self.problems += self.watch.sample(self.c.nodes)
        self.problems += self.log_marks()
        while self.operator.obeyed:  # the cluster recovers from every fault here by itself
            self.problems.append(f"the operator was told to run {self.operator.obeyed.pop()}")
        self.judge_handovers()
        outcome = self.conclude(fault, start, self.quiet_since_ms, note, end, allowance_ms)
        self.prove_every_sequencer(fault)
        self.judge_history(start, may_lack_records=fault.group == "disk")
        return quiet, outcome

    def judge_history(self, from_ms, may_lack_records):
        """`conductorctl history` must agree with the journals about the time since then."""
        blocks = self.c.journal_events("acknowledged")
        gaps = [(a["t"], b["t"]) for a, b in itertools.pairwise(blocks) if b["t"] > from_ms]
        first = {b["number"]: b["hash"] for b in reversed(blocks)}
        lost = {b["number"] for b in blocks if b["t"] > from_ms and b["hash"] != first[b["number"]]}
        late_ms, _ = self.canary.late_in(from_ms, wall_ms())
        truth = history_truth.Truth(self.c.block_time_ms, HISTORY_SLACK_MS * self.slack + late_ms, gaps, gaps, lost,
                                    may_be_lost=lost | {number + 1 for number in lost})
        deadline = time.monotonic() + HISTORY_SETTLE_S
        while True:
            age = f"{(wall_ms() - from_ms) // 1000 + 1}s"
            answer = json.loads(self.c.nodes[-1].ctl("history", "--json", "--since", age))
            found = history_truth.disagreements(answer, truth, may_lack_records)
            if not found or time.monotonic() > deadline:
                self.problems += found
                return
            time.sleep(0.5)

    def see_commit_on(self, target):
        cl.wait_for(lambda: target.status()["ready_reason"] == "ready", 90, f"{target.name} to be ready")
        since = wall_ms()
        # After packet loss, a transfer can time out and still take effect. Its target then leads at the next try.
        if (lead := self.leader()) is not target:
            self.transfer(lead, target)
        cl.wait_for(lambda: any(e["t"] >= since for e in target.journal_events("acknowledged")), 20,
                    f"{target.name} to commit a block")

    def prove_every_sequencer(self, fault):
        """A node may say that it is ready, and yet be unable to commit. Problems count for the fault before."""
        self.harmed, self.asked = set(), []
        lead, proof = self.leader(), PROOF
        # TCP may still wait to send again what was lost during the fault, and a transfer then times out.
        retry_until = time.monotonic() + (RETRANSMIT_S if fault.group == "network" else 0)
        targets = [*(n for n in self.c.nodes if n is not lead), lead]
        while targets:
            asked_before = len(self.asked)
            try:
                self.see_commit_on(targets[0])
                del targets[0]
            except (TimeoutError, cl.RpcError) as e:
                if time.monotonic() >= retry_until:
                    raise Violation(f"{targets[0].name} cannot sequence after the fault: {e}") from e
                del self.asked[asked_before:]
                proof = dataclasses.replace(PROOF, extra_ms=None, no_missed=False)
                self.c.wait_blocks(2, 20)
        self.wait_on_time()
        self.judge_handovers()
        from_ms, self.quiet_since_ms = self.quiet_since_ms, wall_ms()
        verdict = self.check(from_ms, self.quiet_since_ms)
        gap, missed = round(verdict["longest_gap_ms"]), verdict["missed_slots"]
        late_ms, _ = self.canary.late_in(from_ms, self.quiet_since_ms)
        (self.machine if self.is_explained(proof, gap, missed, late_ms) else self.problems).extend(
            f"{PROOF.name}: {text}" for text in self.judge_cost(proof, gap, missed))

    def handovers(self, from_ms, to_ms):
        """Those in that time. The events say that a leader gave leadership away. An election is no handover."""
        wall_at_boot_ms = wall_ms() - time.monotonic() * 1000  # a node's own wall clock may be wrong
        names = {n.name for n in self.c.nodes}
        for n in self.c.nodes:
            newest = n.call("conductor_events", 0, 1)["next_sequence"]
            for e in n.call("conductor_events", max(0, newest - EVENTS_MAX), EVENTS_MAX)["events"]:
                # Its beginning counts: a late block may still arrive while the sequencer is being stopped.
                at_ms = round(wall_at_boot_ms + (e["mono_us"] - e["duration_us"]) / 1000)
                end_ms = at_ms + e["duration_us"] // 1000
                if e["kind"] != "transfer" or e["code"] != 0 or not from_ms < end_ms <= to_ms:
                    continue
                target = e["subject"]
                if target not in names:  # consensus has chosen it
                    starts = self.c.journal_events("sequencer_started", at_ms)
                    target = starts[0]["node"] if starts else n.name
                if e["repeats"] >= SAME_EVENTS_MAX:
                    self.thinned.add((n.name, target))
                yield rules.Handover(at_ms, n.name, target)

    def judge_handovers(self):
        from_ms, self.judged_ms = self.judged_ms, wall_ms()
        found = list(self.handovers(from_ms, self.judged_ms))
        self.handover_count += len(found)
        unseen = set(self.asked) - self.thinned - {(h.source, h.target) for h in found}
        self.expect(not unseen, f"the events lack these transfers: {unseen}")
        blocks_ms = [e["t"] for e in self.c.journal_events("acknowledged")] if found else []
        late_ms = 2 * self.c.block_time_ms + ELECTION_MS
        for h, why in rules.needless_handovers(found, self.asked, self.harmed, blocks_ms, late_ms):
            self.problems.append(f"{h.source} handed over to {h.target} at {h.at_ms}, but {why}")

    def conclude(self, fault, from_ms, to_ms, note, end_ms=0, allowance_ms=0):
        """Judges what happened in that time, and keeps the outcome. end_ms: when the fault was over."""
        verdict = self.check(from_ms, to_ms)
        gap, missed = round(verdict["longest_gap_ms"]), verdict["missed_slots"]
        begin, end = verdict["longest_gap_from"] or to_ms, verdict["longest_gap_to"] or to_ms
        counted = gap - allowance_ms
        if allowance_ms:
            note += f"; {allowance_ms} ms more are allowed after a slow block"
        if fault.halts:
            times = [end_ms, *(e["t"] for e in self.c.journal_events("acknowledged", end_ms) if e["t"] <= to_ms), to_ms]
            begin, end = max(itertools.pairwise(times), key=lambda pair: pair[1] - pair[0])
            counted = end - begin
            note += f"; {counted} ms after its end"
        late_ms, late = self.canary.late_in(begin, end)
        over = self.judge_cost(fault, counted, missed)
        is_machine = self.is_explained(fault, counted, missed, late_ms)
        (self.machine if is_machine else self.problems).extend(over)
        self.outcomes.append(Outcome(fault, gap, missed, f"{note}{late}".lstrip("; "), self.problems, self.machine))
        return self.outcomes[-1]

    def check(self, from_ms, to_ms):
        try:
            return self.c.check_journals("--between", from_ms, to_ms)
        except AssertionError as e:
            raise Violation(str(e)) from e

    def judge_cost(self, fault, gap_ms, missed):
        """What was more than this fault may cost, as texts."""
        block, over = self.c.block_time_ms, []
        allowed = fault.allowed_ms(block) * self.slack
        if gap_ms > allowed:
            over.append(f"a gap of {gap_ms} ms, at most {allowed} ms are allowed")
        if fault.no_missed and self.slack == 1 and (block >= 1000 or fault.extra_ms == 0) and missed:
            over.append(f"{missed} missed blocks, none is allowed")
        return over

    def is_explained(self, fault, gap_ms, missed, late_ms):
        """Whether the gap is too long only because the machine itself stood still."""
        block = self.c.block_time_ms
        return late_ms > 0 and not self.judge_cost(fault, gap_ms - late_ms, 0) and \
            missed <= math.ceil(late_ms / block) and (not missed or gap_ms - late_ms <= 2 * block + NOISE_MS)

    def mend(self):
        """Removes what a fault that failed half-way may have left behind."""
        if self.links:
            self.links.heal()
        self.mend_disks()
        for n in self.c.nodes:
            if n.running():
                for pid in [n.process.pid, *cl.descendants(n.process.pid)]:
                    cl.send_signal(pid, signal.SIGCONT)
            elif n.process:
                n.start()

    def mend_disks(self):
        for disk in self.disks.values():
            disk.mend()
        for disk in self.slow_disks.values():
            disk.set(0)

    def unmount_disks(self):
        for disk in self.disks.values():
            disk.unmount()

    def log_marks(self):
        """Looks for MARKS in what is new in the logs."""
        found = []
        for n in self.c.nodes:
            text = self.log_since(n, max(0, self.logs_read.get(n.log_path, 0) - MARK_MAX_BYTES))
            self.logs_read[n.log_path] = self.log_size(n)
            found += [f"{mark} in {n.log_path}" for mark in MARKS if mark in text]
        return found

    def finish(self):
        """The ordered stop and the last checks. Returns the problems found."""
        problems = []
        codes = self.c.stop()
        if any(codes):
            problems.append(f"exit codes after an ordered stop: {codes}")
        time.sleep(0.3)
        if self.c.leftovers():
            problems.append(f"processes left behind: {self.c.leftovers()}")
        try:
            self.verdict = self.c.check_journals()
        except AssertionError as e:
            problems.append(str(e))
        excused = sum(bool(o.machine) for o in self.outcomes)
        count = sum(o.fault is not QUIET for o in self.outcomes)
        if excused > max(1, MACHINE_SHARE_MAX * count):
            problems.append(f"the machine itself stood still during {excused} of {count} faults: it is too busy for a "
                            "verdict")
        if not self.canary.is_running():
            problems.append("canary.py has ended, so nobody watched the machine itself")
        return problems + self.watch.judge() + self.log_marks()


def child_of(node, name):
    """What the node reports about one of its processes. None: it does not answer."""
    status = node.try_status()
    return next((ch for ch in status["children"] if ch["name"] == name), None) if status else None
