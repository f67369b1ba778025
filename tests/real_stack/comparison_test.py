"""Checks the measurements and limits of `compare` without real clients."""
import unittest

from comparison import figures, report
from comparison.observers import ReplicaChain
from comparison.runs import RUNS


def record(kind, stall=0, changes=(), **fields):
    """A minute of 1 s blocks. Block 10 is late by `stall`, and the sequencer then catches up at once."""
    blocks = [t if t < 10 else max(t, 10 + stall) for t in range(60)]
    return {"kind": kind, "leader": 0, "previous_block": -1, "end": 60, "blocks": blocks, "published": blocks,
            "reorged": 0, "recovered": True, "inclusion": [1], "leader_changes": changes, **fields}


def saved(*records, planned=1, seconds=20):
    return {"settings": {"block_time": 1}, "steps": [{"seconds": seconds}] * planned, "records": records}


class Measurements(unittest.TestCase):
    def test_a_stall_that_never_ends_counts_until_the_end_of_the_record(self):
        self.assertEqual(figures.stall([record("hang_node", blocks=[])], 1), 60)

    def test_only_replaced_blocks_count_as_reorged(self):
        parents = {"a0": None, "a1": "a0", "a2": "a1", "b2": "a1", "b3": "b2", "c5": "unreadable"}
        blocks = {name: {"hash": name, "number": name[1], "parentHash": parent, "transactions": [name]}
                  for name, parent in parents.items()}
        replica = ReplicaChain(blocks["a0"])
        for now, head in enumerate(["a2", "a1", "a2", "c5", "b3"]):
            replica.update(blocks[head], blocks.get, now)
        self.assertEqual(replica.arrivals, [0, 0, 4])
        self.assertEqual(replica.reorgs, [4])
        self.assertEqual(replica.included, {"a1": 0, "b2": 4, "b3": 4})


class Limits(unittest.TestCase):
    def test_each_limit_at_its_boundary(self):
        unpublished = {"findings": ["blocks_not_published"]}
        cases = [  # run, kind, the baseline, a passing record, and changes that each make it fail
            ("sequence", "hang_node", {"stall": 12}, {"stall": 3, "changes": [(11, 1)]},
             [{"stall": 4}, {"reorged": 1}, {"recovered": False}, {"changes": [(11, 1), (12, 2)]}]),
            ("sequence", "slow_l1", {"stall": 5}, {"stall": 8}, [{"stall": 9}]),
            ("crashes", "crash_node", {}, {"stall": 1}, [{"stall": 2}]),
            ("hangs", "hang_node", {}, {"stall": 3}, [{"stall": 4}]),
            ("heavy", "heavy_blocks", {"stall": 3}, {"stall": 4}, [{"stall": 5}]),
            ("heavy", "heavy_blocks", {"stall": 3}, {"stall": 7, "changes": [(12, 1)]},
             [{"changes": [(2, 1)]}, {"changes": [(12, 1), (14, 2)]}]),
            ("slow_l1", "slow_l1", {"commits": 100}, {"commits": 95}, [{"commits": 94}]),
            ("signer_error", "signer_error", {}, {"stall": 14, "replica_follows": True},
             [{"stall": 15}, {"replica_follows": False}]),
            ("all_signers", "all_signers", {}, {"changes": [(5, 1), (10, 2), (15, 0)], **unpublished},
             [{"findings": []}, {"changes": [(5, 1), (10, 2), (15, 0), (19, 1), (24, 1)]},
              {"changes": [(5, 1), (10, 0)]}]),
            ("empty_blocks", "empty_blocks", {}, {"pending": 50, "findings": ["empty_blocks"]},
             [unpublished, {"pending": 0}, {"changes": [(5, 1)]}]),
        ]
        for name, kind, baseline, good, violations in cases:
            for change in {}, *violations:
                with self.subTest(name, **change):
                    sides = {side: saved(record(kind, **(good | change if side == "ours" else baseline)))
                             for side in RUNS[name].sides}
                    self.assertEqual(report.evaluate(RUNS[name], sides)[1], not change)

    def test_only_complete_and_comparable_results_pass(self):
        one = record("hang_node")
        for holds, sides in [(True, {"ours": saved(one), "go": saved(one, one, planned=2)}),
                             (True, {"go": saved(one)}),
                             (False, {"ours": saved(one)}),
                             (False, {"ours": saved(), "go": saved(one)}),
                             (False, {"ours": saved(one, one, planned=2), "go": saved(one)}),
                             (False, {"ours": saved(one), "go": saved(one, seconds=30)})]:
            lines, passed = report.evaluate(RUNS["sequence"], sides)
            self.assertEqual(passed, holds, lines)


if __name__ == "__main__":
    unittest.main()
