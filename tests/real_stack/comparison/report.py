"""Formats the results of a run as Markdown, and applies its limits."""
import itertools

from comparison import figures, limits, results
from comparison.kinds import KINDS, SHARED, SINGLE_NODE

LABELS = {"ours": "op-conductor", "go": "Go", "go_tuned": "Go, tuned", "no_failover": "failover disabled"}
ROLE_LABEL = "op-conductor, replica role"


def columns_of(records):
    """Each side's records by label, and ours again as the replica in the replica role saw them."""
    columns = {}
    for side, played in records.items():
        columns[LABELS[side]] = played
        if at_role := figures.at_role(played):
            columns[ROLE_LABEL] = at_role
    return columns


def count_until_repaired(records):
    return sum(KINDS[record["kind"]].has_repair and figures.stalls_until_repair(record) for record in records)


def stall_cell(records, block_time):
    count = count_until_repaired(records)
    if count == len(records):
        return "until repaired"
    return f"{figures.mean_stall(records, block_time):.1f}" + (f" ({count} until repaired)" if count else "")


def rows_of(columns):
    """Yields the title of each row, and its records in each column."""
    rows = {f"`{kind}`": [kind] for kind in KINDS}
    if len(next(iter(columns.values()))) > 1:
        # Only this row is independent of how long the faults last.
        handled = [kind for kind in SINGLE_NODE
                   if not any(count_until_repaired(figures.of_kinds(records, kind)) for records in columns.values())]
        rows |= {"**All single-node faults**": SINGLE_NODE, "**Those that no side left until repaired**": handled,
                 "**All shared faults**": SHARED}
    for title, kinds in rows.items():
        selected = [figures.of_kinds(records, *kinds) for records in columns.values()]
        if selected[0]:
            yield title, selected


def table(columns, headings, cells_of):
    yield f"| Fault | Count | {' | '.join(headings)} |"
    yield "|---|" + "--:|" * (1 + len(headings))
    for title, selected in rows_of(columns):
        yield f"| {title} | {len(selected[0])} | {' | '.join(cells_of(selected))} |"


def tables(columns, block_time):
    details = {"Longest gap (s)": lambda records: f"{figures.longest_gap(records):.1f}",
               "Slowest inclusion (s)": lambda records: f"{figures.longest_inclusion(records):.1f}",
               "Reorged blocks": figures.reorged, "Leader changes": figures.leader_changes,
               "Not recovered": figures.unrecovered}
    return ["Seconds of stall per fault:", "",
            *table(columns, columns, lambda selected: [stall_cell(records, block_time) for records in selected]), "",
            f"Each cell shows {' / '.join(columns)}.", "",
            *table(columns, details, lambda selected: [" / ".join(str(figure(records)) for records in selected)
                                                       for figure in details.values()]), ""]


def differences(run, saved):
    """The unsafe interval may differ only between a side that the run tunes and one that it does not."""
    return sorted({name for a, b in itertools.combinations(saved, 2) for name in results.differences(
        saved[a], saved[b], ["unsafe_interval"] if (a in run.tuned) != (b in run.tuned) else [])})


def evaluate(run, saved):
    """Takes the results by side. Returns the lines of the report, and whether all limits hold."""
    if different := differences(run, saved):
        return [f"FAILED: the sides differ in {', '.join(different)}. Run them with the same options."], False
    first = next(iter(saved.values()))
    block_time, planned = first["settings"]["block_time"], len(first["steps"])
    count = min(len(side["records"]) for side in saved.values())
    records = {name: side["records"][:count] for name, side in saved.items()}
    lines = tables(columns_of(records), block_time)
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
