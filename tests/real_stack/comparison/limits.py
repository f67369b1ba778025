"""The limits of each run. A function takes the block time and each side's records, and yields (holds, text)."""
import itertools

from comparison import figures
from comparison.kinds import KINDS, SINGLE_NODE
from network import SEQUENCERS
from watch import longest, pauses

BEYOND_TUNED_GO_MAX_S = 0.5
THROUGHPUT_SHARE = 0.95
PUBLISH_MAX_S = 15
PENDING_MIN = 5
FIRST_BACKOFF_S = 30
BACKOFF_GROWTH_S = 10


def failover_cost_s(block_time):
    """The stall that replacing a hung leader may cause: 3 s at 1 s blocks."""
    return 2 * block_time + 1


def at_most(what, value, limit):
    return value <= limit, f"{what}: {round(value, 2):g}, at most {round(limit, 2):g}"


def common(ours):
    """No run reorgs L1 or loses data, so every unsafe reorg is a failure."""
    yield at_most("reorged blocks", figures.reorged(ours), 0)
    yield at_most("faults without recovery", figures.unrecovered(ours), 0)
    if at_role := figures.at_role(ours):
        yield at_most("reorged blocks in the replica role", figures.reorged(at_role), 0)
    if transfers := figures.of_kinds(ours, "transfer"):
        yield at_most("refused transfers", sum(bool(record["refusal"]) for record in transfers), 0)
    for record in figures.of_kinds(ours, "late_batch"):
        yield record["derived"], f"the late batch of {record['backlog']} blocks is derived"


def sequence(block_time, ours, go, go_tuned):
    """Each kind is judged by itself, so that a fault that Go does not handle cannot hide a loss in another kind."""
    for kind in KINDS:
        mine, default, tuned = (figures.of_kinds(side, kind) for side in (ours, go, go_tuned))
        if not mine:
            continue
        if kind in SINGLE_NODE:
            limit_s = figures.mean_stall(tuned, block_time) + BEYOND_TUNED_GO_MAX_S
        else:
            limit_s = figures.mean_stall(default, block_time) + failover_cost_s(block_time)
        yield at_most(f"{kind}: mean stall of {len(mine)} (s)", figures.mean_stall(mine, block_time), limit_s)
        yield at_most(f"{kind}: leader changes", figures.leader_changes(mine),
                      figures.leader_changes(default) + len(mine))


def crashes(block_time, ours):
    for record in ours:
        yield at_most(f"{record['kind']}: longest gap (s)", figures.longest_gap([record]), 2 * block_time)


def hangs(block_time, ours):
    for record in ours:
        yield at_most(f"{record['kind']}: stall (s)", figures.stall([record], block_time), failover_cost_s(block_time))


def heavy(block_time, ours, go):
    record, = ours
    transfer = min((t for t, _ in record["leader_changes"]), default=None)
    yield at_most("leader changes", figures.leader_changes(ours), 1)
    yield at_most("longest gap after the first leader change, if any (s)",
                  max(figures.gaps(record, transfer), default=0), figures.longest_gap(go) + block_time)


def throughput(block_time, ours, no_failover):
    mine, theirs = ours[0]["commits"], no_failover[0]["commits"]
    yield at_most("leader changes with failover disabled", figures.leader_changes(no_failover), 0)
    yield mine >= THROUGHPUT_SHARE * theirs > 0, \
        f"committed blocks: {mine}, at least {THROUGHPUT_SHARE:.0%} of {theirs}"


def signer(block_time, ours):
    record, = ours
    yield at_most("longest time without a gossiped block (s)", longest(pauses(record["published"], 0, record["end"])),
                  PUBLISH_MAX_S)
    yield record["replica_follows"], "the replica follows before the signer is repaired"


def has_finding(record, code):
    return code in record["findings"], f"doctor reports {code} (findings: {', '.join(record['findings']) or 'none'})"


def empty_blocks(block_time, ours):
    record, = ours
    yield record["pending"] >= PENDING_MIN, f"pending transactions: {record['pending']}, at least {PENDING_MIN}"
    yield at_most("leader changes", figures.leader_changes(ours), 0)
    yield has_finding(record, "empty_blocks")


def all_signers(block_time, ours):
    record, = ours
    leaders = [n for _, n in record["leader_changes"]]
    # The backoffs of 30, 40 and 50 s leave room for at most three rounds in two minutes.
    backoffs = itertools.accumulate(itertools.count(FIRST_BACKOFF_S, BACKOFF_GROWTH_S))
    rounds = 1 + len(list(itertools.takewhile(lambda end: end < record["end"], backoffs)))
    for n in SEQUENCERS:
        yield 1 <= leaders.count(n) <= rounds, f"new terms of seq-{n} as leader: {leaders.count(n)}, from 1 to {rounds}"
    yield has_finding(record, "blocks_not_published")
