"""What it costs to keep blocks: memory under load, growth with the number of blocks, and commits while a follower gets
old blocks. No block becomes safe in these clusters, so all are kept."""
import os
import time

from commits import add_latency
from restarts import follower, worker_death
from tools import QuietCluster, cl, processes, pss_mb

LOADS = (("2 MB every 200 ms", 2_000_000, 60, 200), ("1 MB back to back", 1_000_000, 400, 0))
COUNTS = (1_000, 10_000)
RESTARTS = 7
ROUNDS = 5  # with old blocks: single ones differ by a fifth
BACKLOG, BACKLOG_BYTES = 1500, 100_000
PROBE_BYTES, PROBES = 100_000, 25
CPUS = sorted(os.sched_getaffinity(0))

# What, figure, limit. A pair of figures is their ratio.
BUDGETS = [
    ("memory of a node, 2 MB every 200 ms, peak", "kept: PSS of a node, 2 MB every 200 ms", 80),
    ("memory of a node, 1 MB back to back, peak", "kept: PSS of a node, 1 MB back to back", 120),
    *((f"{what}, 10,000 / 1,000 payloads", (f"kept: {what}, 10,000 blocks", f"kept: {what}, 1,000 blocks"), 1.2)
      for what in ("PSS of a node", "restart of consensus")),
    ("commit p50 during replay / otherwise",
     ("kept: commit while a follower is fed p50", "kept: commit otherwise p50"), 1.2),
]


def node_mb(pids):
    return sum(map(pss_mb, pids))


def kept_blocks(node):
    return (node.try_status() or {}).get("kept", {}).get("blocks", 0)


def memory(figures, bench, directory):
    """The highest sum of all processes of any node, sampled during the load."""
    with QuietCluster(bench, directory, 3) as quiet:
        nodes = [list(processes(n).values()) for n in quiet.cluster.nodes]
        for name, size, count, gap_ms in LOADS:
            load, peak = quiet.begin(size, "json", count, gap_ms), 0
            while load.poll() is None:
                peak = max(peak, *map(node_mb, nodes))
                time.sleep(0.05)
            add_latency(figures, f"kept: commit, {name}", quiet.finish(load))
            figures.add(f"kept: PSS of a node, {name}", peak, "MB")


def restart_paused(quiet, node):
    """A new supervisor does not hold back a worker that dies again soon."""
    node.stop()
    node.start(extra=["--paused"])
    cl.wait_for(lambda: quiet.caught_up(node), 30, f"{node.name} to catch up")


def growth(figures, bench, directory):
    with QuietCluster(bench, directory, 3) as quiet:
        victim, done = follower(quiet), 0
        for count in COUNTS:
            quiet.commit(10_000, "ssz", count - done)
            done = count
            figures.add(f"kept: PSS of a node, {count:,} blocks", node_mb(processes(quiet.leader).values()), "MB")
            for _ in range(RESTARTS):
                restart_paused(quiet, victim)
                cl.wait_for(lambda: kept_blocks(victim) >= done, 30, f"{victim.name} to find its blocks")
                figures.add(f"kept: restart of consensus, {count:,} blocks", worker_death(victim, "consensus"), "ms")


def commit_during(figures, quiet, what, progress, goal):
    """Commits from the first step of some work until it has reached its goal."""
    start = progress()
    cl.wait_for(lambda: progress() > start, 30, what)
    since, start, samples = time.monotonic(), progress(), []
    while (now := progress()) < goal():
        if time.monotonic() - since > 40:
            raise TimeoutError(f"{what}: only {now} of {goal()} blocks")
        samples += quiet.commit(PROBE_BYTES, "json", PROBES, gap_ms=2)
    if not samples:
        raise RuntimeError(f"{what}: it was over before the first commit")
    add_latency(figures, f"kept: commit while {what}", samples)
    figures.add(f"kept: blocks a second while {what}", (now - start) / (time.monotonic() - since), "/s")


def keep_apart(quiet, victim):
    """Gives that node one processor, and the others and the commits' sender the rest. On real machines, its work takes
    none from them."""
    others = CPUS[:-1] or CPUS
    os.sched_setaffinity(0, others)
    for node in quiet.cluster.nodes:
        for pid in (node.process.pid, *cl.descendants(node.process.pid)):
            for thread in os.listdir(f"/proc/{pid}/task"):
                os.sched_setaffinity(int(thread), CPUS[-1:] if node is victim else others)


def old_blocks(figures, bench, directory):
    """A follower was down during the backlog. It fetches the blocks while it is paused, and is then fed with them."""
    with QuietCluster(bench, directory, 3) as quiet:
        victim = follower(quiet)

        def commit_otherwise():
            """In the same short bursts as during the work: one long burst is faster."""
            time.sleep(0.5)
            samples = [sample for _ in range(8) for sample in quiet.commit(PROBE_BYTES, "json", PROBES, gap_ms=2)]
            add_latency(figures, "kept: commit otherwise", samples)

        keep_apart(quiet, victim)
        commit_otherwise()
        victim.stop()
        quiet.commit(BACKLOG_BYTES, "ssz", BACKLOG)
        victim.start(extra=["--paused"])
        cl.wait_for(lambda: quiet.caught_up(victim), 30, f"{victim.name} to catch up")
        keep_apart(quiet, victim)
        cl.wait_for(lambda: kept_blocks(victim) >= BACKLOG, 60, f"{victim.name} to fetch the blocks")
        commit_otherwise()
        cl.wait_for(lambda: cl.try_resume(victim), 30, f"{victim.name} to resume")
        commit_during(figures, quiet, "a follower is fed", lambda: victim.node_call("sim_status")["head"],
                      lambda: BACKLOG)


def measure(figures, steps, bench, data, quick=False):
    steps.run("memory with large blocks", lambda: memory(figures, bench, data / "kept-memory"))
    steps.run("1,000 and 10,000 kept blocks", lambda: growth(figures, bench, data / "kept-growth"))
    for turn in range(1 if quick else ROUNDS):
        steps.run("commits while a follower gets old blocks",
                  lambda turn=turn: old_blocks(figures, bench, data / f"kept-old-{turn}"))
    os.sched_setaffinity(0, CPUS)


def verdicts(figures):
    """Rows for the table of budgets."""
    rows = []
    for what, figure, limit in BUDGETS:
        values = [figures.get(name) for name in (figure if isinstance(figure, tuple) else (figure,))]
        if None in values:
            rows.append((what, "-", f"<= {limit}", "not measured", ""))
            continue
        value, unit = (values[0] / values[1], "") if len(values) == 2 else (values[0], " " + figures.units[figure])
        rows.append((what, f"{value:.3g}{unit}", f"<= {limit}", "met" if value <= limit else "MISSED", ""))
    return rows
