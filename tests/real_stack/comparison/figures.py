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
