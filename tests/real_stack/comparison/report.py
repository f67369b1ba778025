"""Formats the results of a run as Markdown, and applies its limits."""
from comparison import figures, limits, results
from comparison.kinds import KINDS, SHARED, SINGLE_NODE

LABELS = {"ours": "op-conductor", "go": "Go", "no_failover": "failover disabled"}


def table(sides, block_time):
    """Yields the lines. `sides` has each side's records of the same faults."""
    columns = {"Total stall (s)": lambda records: f"{figures.stall(records, block_time):.1f}",
               "Longest gap (s)": lambda records: f"{figures.longest_gap(records):.1f}",
               "Slowest inclusion (s)": lambda records: f"{figures.longest_inclusion(records):.1f}",
               "Reorged blocks": figures.reorged, "Leader changes": figures.leader_changes,
               "Not recovered": figures.unrecovered}
    rows = {f"`{kind}`": [kind] for kind in KINDS}
    if len(sides[0]) > 1:
        rows |= {"**All single-node faults**": SINGLE_NODE, "**All shared faults**": SHARED}
    yield f"| Fault | Count | {' | '.join(columns)} |"
    yield "|---|" + "--:|" * (1 + len(columns))
    for title, kinds in rows.items():
        selected = [figures.of_kinds(records, *kinds) for records in sides]
        if selected[0]:
            cells = [" / ".join(str(figure(records)) for records in selected) for figure in columns.values()]
            yield f"| {title} | {len(selected[0])} | {' | '.join(cells)} |"


def evaluate(run, saved):
    """Takes the results by side. Returns the lines of the report, and whether all limits hold."""
    first, *others = saved.values()
    if different := [name for other in others for name in results.differences(first, other)]:
        return [f"FAILED: the sides differ in {', '.join(different)}. Run both with the same options."], False
    block_time, planned = first["settings"]["block_time"], len(first["steps"])
    count = min(len(side["records"]) for side in saved.values())
    records = {name: side["records"][:count] for name, side in saved.items()}
    lines = [f"Each cell shows {' / '.join(LABELS[name] for name in saved)}.", "",
             *table(list(records.values()), block_time), ""]
    checks = [(count == planned, f"faults played on every side: {count} of {planned}")]
    if "ours" in saved:
        checks += limits.common(records["ours"])
        # A baseline may be recorded alone, but our side must not pass without a comparison.
        if missing := [name for name in run.sides if name not in saved]:
            checks += [(False, f"no results to compare with: run --side {name}") for name in missing]
        elif count:
            checks += run.limits(block_time, **records)
    lines += [f"* {'ok' if holds else '**FAILED**'}: {text}" for holds, text in checks]
    return lines, all(holds for holds, _ in checks)
