"""Computes figures from the records of measure.py."""
from watch import pauses

JITTER_S = 0.5


def gaps(record, since=None):
    """The intervals between new heights at the replica, optionally only those that begin at `since` or later."""
    return [b - a for a, b in pauses(record["blocks"], record["previous_block"], record["end"])
            if since is None or a >= since]


def longest_gap(records):
    return max(gap for record in records for gap in gaps(record))


def stall(records, block_time):
    """The total time for which a block was overdue at the replica."""
    return sum(gap - block_time for record in records for gap in gaps(record) if gap > block_time + JITTER_S)


def mean_stall(records, block_time):
    return stall(records, block_time) / len(records)


def stalls_until_repair(record):
    """Whether the replica got no block in the second half of the fault. The repair then sets the stall."""
    return not any(record["repair"] / 2 <= t < record["repair"] for t in record["blocks"])


def at_role(records):
    """The same records as the replica in the replica role saw them, or none if the stack had no such replica."""
    return [record | record["role"] for record in records if "role" in record]


def leader_changes(records):
    return sum(len(record["leader_changes"]) for record in records)


def reorged(records):
    return sum(record["reorged"] for record in records)


def unrecovered(records):
    return sum(not record["recovered"] for record in records)


def longest_inclusion(records):
    return max(seconds for record in records for seconds in record["inclusion"])


def of_kinds(records, *kinds):
    return [record for record in records if record["kind"] in kinds]
