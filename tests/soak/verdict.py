"""Decides from the records of a run whether it has passed. The functions read no files and start nothing.

Some resources form a sawtooth: the memory of consensus and the disk usage grow with each block, and fall when a log
segment is deleted. A line through all samples would then depend on where in a tooth the run ends. The verdict
therefore splits the time after the warm-up into windows that are longer than a tooth, and fits a line through the
trough of each window. A leak raises these troughs, whereas a tooth or a burst of work does not.

Growth is measured for a number of blocks, not of seconds, so that the limits hold for any length and pace of a run.
"""
import collections
import itertools
import statistics

WARM_UP_SHARE = 0.25  # Caches, rings and pools fill during this part of the run.
WINDOWS = 6
WINDOW_SAMPLES_MIN = 10
# A trough ignores this share of the lowest samples, such as one that lacks the connections to a restarting op-node.
OUTLIER_SHARE = 0.05
# The most that the troughs may grow in LIMIT_BLOCKS, which come with about 40 actions of each kind and 14,000 callers.
LIMIT_BLOCKS = 72_000
PROCESS_LIMITS = {"memory_kb": 500, "descriptors": 2, "threads": 1, "mappings": 10}
NODE_LIMITS = {"disk_mb": 20, "files": 2, "metric_series": 30}
# A single step of this size is no leak, although it exceeds the limit in a short run. For example, a rare event can add
# a histogram of about 20 metric series once.
SINGLE_STEPS = {"descriptors": 1, "threads": 1, "mappings": 4, "files": 1, "metric_series": 20}
EXCLUDED_LEAK_KB = 1000  # A run that passes proves that consensus leaks less than this in LIMIT_BLOCKS.
SUPERVISOR = "op-conductor"
WORKERS = ("consensus", "healthd", "rpcd")
ACTIONS = ("transfer", "reload", "kill_worker", "add_and_remove_member", "restart_op_node")
WORK_SHARE_MIN = 0.8  # A cluster that made fewer of its blocks, or completed fewer of its actions, proves too little.

Extent = collections.namedtuple("Extent", "seconds blocks")


def find_troughs(series, seconds):
    """Returns the trough of each window, or None if a window has too few points. A point is (seconds, value)."""
    begin = seconds * WARM_UP_SHARE
    edges = [begin + (seconds - begin) * i / WINDOWS for i in range(WINDOWS + 1)]
    windows = [[point for point in series if start < point[0] <= end] for start, end in zip(edges, edges[1:])]
    if any(len(window) < WINDOW_SAMPLES_MIN for window in windows):
        return None
    return [sorted(window, key=lambda point: point[1])[int(OUTLIER_SHARE * len(window))] for window in windows]


def growth_per_second(troughs):
    """Returns the median slope of all pairs (the Theil-Sen estimator), which a single outlier does not move."""
    return statistics.median((b[1] - a[1]) / (b[0] - a[0]) for a, b in itertools.combinations(troughs, 2))


def is_single_step(troughs, size):
    steps = [b[1] - a[1] for a, b in itertools.pairwise(troughs)]
    return max(steps) <= size and sum(steps) <= max(steps)


def judge_series(owner, resource, series, extent, excluded_leak=None):
    """Returns a line for the report, and a failure or None."""
    name, limit = f"{owner} {resource}", (PROCESS_LIMITS | NODE_LIMITS)[resource]
    troughs = find_troughs(series, extent.seconds)
    if troughs is None:
        return f"{name:40} too few samples", f"{name} has too few samples"
    growth = growth_per_second(troughs) * extent.seconds / extent.blocks * LIMIT_BLOCKS
    line = f"{name:40} {growth:+8.1f} {limit:6}   " + " ".join(f"{value:g}" for _, value in troughs)
    if growth > limit and not is_single_step(troughs, SINGLE_STEPS.get(resource, 0)):
        return line, f"{name} grows by {growth:.1f} in {LIMIT_BLOCKS} blocks, and the limit is {limit}"
    if excluded_leak is not None and growth + excluded_leak <= limit:
        return line, f"{name} falls by {-growth:.1f} in {LIMIT_BLOCKS} blocks, which could hide a leak"
    return line, None


def judge_resources(samples, never_killed, extent):
    """Yields the results of judge_series for each node, and for the processes that live as long as the run."""
    for node in samples[0]["nodes"]:
        values = [(sample["t"], sample["nodes"][node]) for sample in samples]
        for resource in NODE_LIMITS:
            if resource == "metric_series" and node not in never_killed:
                continue  # Each kill of a worker resets its series, so their number shows only how recent that was.
            series = [(t, of_node[resource]) for t, of_node in values if resource in of_node]
            yield judge_series(node, resource, series, extent)
        for process in (SUPERVISOR, *WORKERS) if node in never_killed else (SUPERVISOR,):
            lives = [(t, of_node["processes"][process]) for t, of_node in values if process in of_node["processes"]]
            for resource in PROCESS_LIMITS:
                excluded_leak = EXCLUDED_LEAK_KB if (process, resource) == ("consensus", "memory_kb") else None
                series = [(t, of_process[resource]) for t, of_process in lives]
                yield judge_series(f"{node} {process}", resource, series, extent, excluded_leak)


def find_deaths(samples, actions, ends):
    """Compares the kills with the restarts that each supervisor counts, so that no death between samples is missed."""
    kills = collections.Counter(tuple(action["killed"]) for action in actions if "killed" in action)
    restarts = {(node, child): count for sample in samples for node, of_node in sample["nodes"].items()
                for child, count in of_node.get("restarts", {}).items()}
    for (node, child), count in restarts.items():
        if count > kills[node, child]:
            yield f"{child} of {node} was restarted {count} times, but killed only {kills[node, child]} times"
    yield from (action["death"] for action in actions if "death" in action)
    for end in ends:
        yield from (f"{node} exited with code {code}" for node, code in end["exit_codes"].items() if code != 0)


def judge_chain(acknowledged, expected_blocks):
    """Returns the number of heights that have an acknowledged block, and the failures."""
    hashes, forked = {}, set()
    for height, block_hash in acknowledged:
        if hashes.setdefault(height, block_hash) != block_hash:
            forked.add(height)
    failures = [f"{len(forked)} heights have two acknowledged blocks, first {min(forked)}"] if forked else []
    if len(hashes) < WORK_SHARE_MIN * expected_blocks:
        failures.append(f"only {len(hashes)} of {expected_blocks:.0f} blocks were acknowledged")
    return len(hashes), failures


def count_cores(samples, seconds):
    cpu_s = {process["pid"]: process["cpu_s"] for sample in samples for of_node in sample["nodes"].values()
             for process in of_node["processes"].values()}
    return sum(cpu_s.values()) / seconds


def judge(records, acknowledged):
    """Returns the lines of the report, and the failures."""
    begins, samples, actions, ends = ([r for r in records if r["kind"] == kind]
                                      for kind in ("begin", "sample", "action", "end"))
    if not samples:
        return [], ["the run has no samples"]
    settings, seconds = begins[0], samples[-1]["t"]
    blocks, failures = judge_chain(acknowledged, seconds * 1000 / settings["block_time_ms"])
    failures += find_deaths(samples, actions, ends)
    if not ends:
        failures.append("the run has not reached its end")
    loads = [sample["load"] for sample in samples]
    lines = [f"{seconds / 60:.0f} minutes, {blocks} blocks of {settings['payload_bytes']} bytes every "
             f"{settings['block_time_ms']} ms, {count_cores(samples, seconds):.2f} cores for the nodes, and a load of "
             f"{statistics.median(loads):.1f} at the median and {max(loads):.1f} at most"]
    for name in ACTIONS:
        successes = ["error" not in action for action in actions if action["name"] == name]
        lines.append(f"{name}: {sum(successes)} of {len(successes)} succeeded")
        if not successes or sum(successes) < WORK_SHARE_MIN * len(successes):
            failures.append(f"{name} succeeded only {sum(successes)} of {len(successes)} times")
    if blocks == 0:
        return lines, failures
    lines.append(f"{f'resource, and its growth in {LIMIT_BLOCKS} blocks':49} {'limit':>6}   troughs")
    for line, failure in judge_resources(samples, settings["never_killed"], Extent(seconds, blocks)):
        lines.append(line)
        if failure:
            failures.append(failure)
    return lines, failures
