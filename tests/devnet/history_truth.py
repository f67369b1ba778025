"""Compares an answer of `conductorctl history --json` with what a test has seen for itself. Times are in Unix
milliseconds, and a gap is a pair of them."""
import dataclasses

GAP_KINDS = ("change", "stall", "halt")
TIMESTAMP_MS = 1000  # An estimate comes from a block's timestamp, which has whole seconds.


@dataclasses.dataclass(frozen=True)
class Truth:
    block_ms: float
    slack_ms: float  # How far the test's times may be from those of the commits.
    gaps: list  # Between two new blocks.
    waits: list  # The same, counting only the blocks that were certainly committed.
    lost: set  # The heights of the acknowledged blocks that were replaced.
    may_be_lost: set  # The same with the blocks that may not have been acknowledged.


def overlap_ms(line, gap):
    return max(0, min(line["end_ms"] or gap[1], gap[1]) - max(line["begin_ms"], gap[0]))


def tolerance_ms(truth, lines):
    """After a failover, nobody knows whether the last block was acknowledged."""
    return truth.block_ms + truth.slack_ms + (TIMESTAMP_MS if any(line["gap_estimated"] for line in lines) else 0)


def real_stalls(truth):
    return [(begin, end) for begin, end in truth.gaps if end - begin > 2 * truth.block_ms + tolerance_ms(truth, [])]


def stall_lines(answer):
    return [line for line in answer["lines"]
            if line["kind"] in GAP_KINDS and (line["stalls"] or line["kind"] == "halt")]


def missed_stalls(answer, truth):
    for gap in real_stalls(truth):
        lines = [line for line in stall_lines(answer) if overlap_ms(line, gap)]
        shown_ms = sum(overlap_ms(line, gap) for line in lines)
        if not lines or shown_ms < gap[1] - gap[0] - tolerance_ms(truth, lines):
            yield f"history shows {shown_ms:.0f} ms of the stall of {gap[1] - gap[0]:.0f} ms at {gap[0]:.0f}"


def invented_stalls(answer, truth):
    """An estimate includes how far the chain was behind the clock, and a line of several stalls spans them all."""
    for line in stall_lines(answer):
        if line["kind"] == "halt" or not truth.waits or line["begin_ms"] < truth.waits[0][0] or \
                (line["end_ms"] or float("inf")) > truth.waits[-1][1]:
            continue
        real_ms = max((end - begin for begin, end in truth.waits if overlap_ms(line, (begin, end))), default=0)
        claimed_ms = 2 * truth.block_ms if line["gap_estimated"] else line["gap_ms"]
        if claimed_ms > real_ms + tolerance_ms(truth, [line]):
            yield f"blocks came within {real_ms:.0f} ms, but history says: {line['text']}"


def listed_losses(answer):
    return {number for line in answer["lines"] if line["kind"] == "rewind" and line["blocks_lost"]
            for number in range(line["first_block"], line["last_block"] + 1)}


def disagreements(answer, truth, may_lack_records=False):
    """Returns a sentence for each. With `may_lack_records`, an answer that says it is incomplete may miss things."""
    found, listed = list(invented_stalls(answer, truth)), listed_losses(answer)
    if invented := listed - truth.may_be_lost:
        found.append(f"history lists the blocks {sorted(invented)} as lost, which were not replaced")
    if answer["verdict"] == "harmless" and (truth.lost or real_stalls(truth)):
        found.append("history says that nothing was harmed")
    if may_lack_records and not answer["complete"]:
        return found
    if missed := truth.lost - listed:
        found.append(f"history does not list the replaced blocks {sorted(missed)}")
    if truth.lost and answer["verdict"] != "blocks_lost":
        found.append(f"blocks were replaced, but the verdict is {answer['verdict']}")
    return found + list(missed_stalls(answer, truth))
