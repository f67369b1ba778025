"""Prints the figures as tables, beside the budgets and beside what the machine can do at best."""
import json
import os
import pathlib
import platform
import re
import subprocess

import encryption
import kept
import replay
from tools import SIZES, STAGES

# Name, figure, limit: the figure must not be above the limit, or with ">" not below it.
ABSOLUTE = [
    ("planned transfer, end of the block to sequencer started, p95", "planned transfer to sequencer started p95", 50, "<"),
    ("managed op-node dies to sequencer started, p95", "op-node death to sequencer started p95", 100, "<"),
    ("node killed to sequencer started, p95", "node kill to sequencer started p95", 150, "<"),
    ("node hangs to sequencer started, p95 (2 x 300 + 100)", "node hang to sequencer started p95", 700, "<"),
    ("leader cut off to sequencer started, p95", "partition to sequencer started p95", 700, "<"),
    ("rpcd killed to serving again", "rpcd killed to serving again", 50, "<"),
    ("healthd killed to serving again", "healthd killed to serving again", 50, "<"),
    ("consensus killed to serving again", "consensus killed to serving again", 50, "<"),
    ("memory of a node, idle", "idle: leader all PSS", 25, "<"),
    ("memory of a node, 1 s x 100 KB", "1 s x 100 KB: leader all PSS", 60, "<"),
    ("memory of a node, 200 ms x 2 MB", "200 ms x 2 MB: leader all PSS", 80, "<"),
    ("CPU of an idle follower, 1 s blocks", "idle: follower all CPU", 0.5, "<"),
    ("disk of a node without its kept blocks (4 segments)", "disk of one node after the load", 4 * 64 + 2, "<"),
]
COMPARED_SIZES = ("10 KB", "100 KB", "1 MB")
TIMES_BARE_PATH = 1.7
# A commit must be no slower than in the previous release. The 5 % allow for the noise between two clusters of one build.
TIMES_PREVIOUS_RELEASE = 1.05
# The median commit between regions, in round trips of 50 ms. tests/bench/distances checks it.
ROUND_TRIPS = {"100 KB": 1.6, "1 MB": 2}
# Figure: the reference that is measured in the same round, and the limit for figure / reference.
RELATIVE = {
    "conductor_leader, 64 connections": ("nginx, 64 connections", 0.7, ">"),
    "conductor_leader, 64 connections p99": ("nginx, 64 connections p99", 2, "<"),
    "rpcd CPU per 1 MB json commit": ("CPU for only receiving a 1 MB json commit", 2, "<"),
    **{f"flashblock of {kib} KiB to 100 clients p99": (f"flashblock of {kib} KiB to 100 clients, bare sends p99", 1.3, "<")
       for kib in (4, 33, 200)},
    **{f"ours: commit json {size} p50": (f"floor commit {size} p50", TIMES_BARE_PATH, "<") for size in COMPARED_SIZES},
    **{f"this release: commit json {size} p50": (f"previous release: commit json {size} p50", TIMES_PREVIOUS_RELEASE, "<")
       for size in COMPARED_SIZES},
}


def ratios(figures):
    """(name, value, limit, …): the tail of the commit latency, and the cost of TLS."""
    rows = []
    p50, p99 = (figures.values.get(f"commit 3 nodes json 100 KB {p}") for p in ("p50", "p99"))
    if p50 and p99:
        by_round = [b / a for a, b in zip(p50, p99)]
        rows.append(("commit 100 KB p99 / p50", sorted(by_round)[len(by_round) // 2], 4, min(by_round), max(by_round)))
    for label, limit in encryption.LIMITS.items():
        plain, tls = (figures.values.get(f"commit 3 nodes json {label}, {how} TLS p50") for how in ("without", "with"))
        if plain and tls:
            by_round = [b / a for a, b in zip(plain, tls)]
            rows.append((f"commit {label} p50 with TLS / without", sorted(by_round)[len(by_round) // 2], limit, min(by_round),
                         max(by_round)))
    return rows


def verdicts(figures):
    rows = []
    for name, value, limit, low, high in ratios(figures):
        rows.append((name, f"{value:.2f}", f"<= {limit}", "met" if value <= limit else "MISSED", f"{low:.2f} - {high:.2f}"))
    for name, (reference, limit, sign) in RELATIVE.items():
        value = figures.ratio(name, reference)
        verdict = "not measured" if value is None else "met" if (value >= limit if sign == ">" else value <= limit) else "MISSED"
        rows.append((f"{name} / {reference}", "-" if value is None else f"{value:.2f}", f"{sign}= {limit:g}", verdict, ""))
    for name, figure, limit, sign in ABSOLUTE:
        value = figures.get(figure)
        if value is None:
            rows.append((name, "-", f"{sign}= {limit:g}", "not measured", ""))
            continue
        met = value >= limit if sign == ">" else value <= limit
        trials = figure.removesuffix(" p95")
        low, high = figures.spread(trials if trials in figures.values else figure)
        rows.append((name, f"{value:.4g} {figures.units[figure]}", f"{sign}= {limit:g}", "met" if met else "MISSED",
                     f"{low:.4g} - {high:.4g}"))
    return rows + kept.verdicts(figures) + replay.verdicts(figures)


def table(head, rows):
    rows = [head] + [tuple(str(c) for c in r) for r in rows]
    widths = [max(len(r[i]) for r in rows) for i in range(len(head))]
    lines = ["| " + " | ".join(c.ljust(w) for c, w in zip(r, widths)) + " |" for r in rows]
    lines.insert(1, "|" + "|".join("-" * (w + 2) for w in widths) + "|")
    return "\n".join(lines)


def number(figures, name):
    value = figures.get(name)
    return "-" if value is None else f"{value:.0f}" if value >= 100 else f"{value:.2f}"


def commits_table(figures):
    rows = []
    for nodes in ("1 node", "3 nodes"):
        for label in SIZES:
            for kind in ("json", "ssz"):
                name = f"commit {nodes} {kind} {label}"
                if figures.get(f"{name} p50") is None:
                    continue
                rows.append((nodes, label, kind, *(number(figures, f"{name} {p}") for p in ("p50", "p90", "p99")),
                             *(number(figures, f"{name} stage {s}") for s in STAGES),
                             number(figures, f"{name} leader disk")))
    return table(("cluster", "size", "form", "p50", "p90", "p99", *STAGES, "leader disk"), rows)


def floors_table(figures):
    rows = [(label, *(number(figures, f"floor disk {what} {label} p50") for what in
                      ("x1 rewrite", "x3 rewrite", "x1 fresh", "x3 fresh")),
             number(figures, f"floor loopback {label} p50"), number(figures, f"floor memcpy {label} p50"))
            for label in SIZES]
    return table(("size", "1 writer", "3 writers", "1, fresh space", "3, fresh space", "loopback", "memcpy"), rows)


def rest_table(figures):
    shown = re.compile(r"^(floor|commit \d nodes? \w+ \d+ [KM]B (p\d|stage|leader))")
    rows = []
    for name in figures.values:
        if not shown.match(name):
            low, high = figures.spread(name)
            rows.append((name, f"{figures.get(name):.4g}", figures.units[name], f"{low:.4g} - {high:.4g}"))
    return table(("figure", "median", "unit", "rounds"), rows)


def machine():
    cpu = re.search(r"model name\s*:\s*(.*)", pathlib.Path("/proc/cpuinfo").read_text())
    commit = subprocess.run(["git", "rev-parse", "--short", "HEAD"], capture_output=True, text=True, check=False)
    memory = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES") / 2**30
    return {"cpu": cpu.group(1) if cpu else platform.machine(), "cores": os.cpu_count(), "memory_gib": round(memory, 1),
            "kernel": platform.release(), "load_before": os.getloadavg()[0], "commit": commit.stdout.strip()}


def title(about):
    return (f"{about['cpu']}, {about['cores']} cores, {about['memory_gib']} GiB, Linux {about['kernel']}; load before: "
            f"{about['load_before']:.2f}; commit {about['commit']}")


def render_beside(figures, about, version):
    """Each figure of ours beside the other op-conductor's."""
    rows = []
    for name in figures.values:
        side, _, what = name.partition(": ")
        other = f"peer: {what}"
        if side != "ours" or other not in figures.values:
            continue
        values = figures.get(name), figures.get(other)
        spreads = (f"{low:.4g} - {high:.4g}" for low, high in (figures.spread(name), figures.spread(other)))
        rows.append((what, *(f"{v:.4g}" for v in values), figures.units[name],
                     f"{values[1] / values[0]:.2f}" if values[0] else "-", *spreads))
    return f"{title(about)}\n\n{measured_budgets_table(figures)}\n\nOurs beside {version}, medians\n\n" + table(
        ("figure", "ours", "peer", "unit", "peer / ours", "rounds of ours", "rounds of the peer"), rows)


def render(figures, about):
    return "\n\n".join([
        title(about),
        "Budgets", table(("what", "measured", "budget", "", "lowest - highest"), verdicts(figures)),
        "What the machine can do at best, ms (p50)", floors_table(figures),
        "Commits, ms (stages: means)", commits_table(figures),
        "All other figures", rest_table(figures)])


def render_kept(figures, about):
    return "\n\n".join([title(about), table(("what", "measured", "budget", "", ""), kept.verdicts(figures)),
                        rest_table(figures)])


def measured_budgets_table(figures):
    rows = [row for row in verdicts(figures) if row[3] != "not measured"]
    return table(("what", "measured", "budget", "", "lowest - highest"), rows)


def render_chain(figures, about):
    return "\n\n".join([title(about), measured_budgets_table(figures), rest_table(figures)])


def compare(figures, path):
    old = json.loads(pathlib.Path(path).read_text())["figures"]
    rows = []
    for name in figures.values:
        if name in old and old[name]["value"]:
            now, then = figures.get(name), old[name]["value"]
            low, high = figures.spread(name)
            noise = low <= max(old[name]["rounds"]) and high >= min(old[name]["rounds"])
            once = min(len(figures.values[name]), len(old[name]["rounds"])) < 2
            verdict = "one round only" if once else "rounds overlap" if noise else "CHANGED"
            rows.append((name, f"{then:.4g}", f"{now:.4g}", f"{now / then:.2f}", verdict))
    return table(("figure", "old", "new", "new/old", ""), rows)
