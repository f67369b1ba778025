"""Checks the measurements and limits of `compare` without real clients."""
import unittest

from comparison import figures, report
from comparison.observers import ReplicaChain
from comparison.runs import RUNS


def record(kind, stall=0, changes=(), **fields):
    """A minute of 1 s blocks. Block 10 is late by `stall`, and the sequencer then catches up at once."""
    blocks = [t if t < 10 else max(t, 10 + stall) for t in range(60)]
    return {"kind": kind, "leader": 0, "previous_block": -1, "repair": 20, "end": 60, "blocks": blocks,
            "published": blocks, "reorged": 0, "recovered": True, "inclusion": [1], "leader_changes": changes,
            "refusal": None, **fields}


def saved(*records, planned=1, seconds=20, **settings):
    return {"settings": {"block_time": 1, **settings}, "steps": [{"seconds": seconds}] * planned, "records": records}


def at_role(stall=0, reorged=0):
    return {"role": {"blocks": record("", stall)["blocks"], "reorged": reorged}}


def stall_rows(**sides):
    """The rows of the report's first table, by title."""
    lines, _ = report.evaluate(RUNS["sequence"], {name: saved(*records) for name, records in sides.items()})
    rows = [line.strip("| ").split(" | ") for line in lines[2:lines.index("", 2)]]
    return {title.strip("`*"): cells for title, *cells in rows}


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


class Report(unittest.TestCase):
    def test_the_stall_is_a_mean_and_the_replica_role_has_its_own_column(self):
        rows = stall_rows(ours=[record("crash_node", 2, **at_role(1)), record("crash_node", 4, **at_role(2))],
                          go=[record("crash_node", 5)] * 2, go_tuned=[record("crash_node", 1)] * 2)
        self.assertEqual(rows["Fault"], ["Count", "op-conductor", "op-conductor, replica role", "Go", "Go, tuned"])
        self.assertEqual(rows["crash_node"], ["2", "3.0", "1.5", "5.0", "1.0"])

    def test_a_stall_that_lasts_until_the_repair_is_named_and_left_out_of_one_mean(self):
        rows = stall_rows(ours=[record("hang_node", 1), record("hang_node", 9), record("crash_node", 2)],
                          go=[record("hang_node", 10), record("hang_node", 12), record("crash_node", 3)],
                          go_tuned=[record("hang_node", 2), record("hang_node", 12), record("crash_node", 1)])
        self.assertEqual(rows["hang_node"], ["2", "5.0", "until repaired", "7.0 (1 until repaired)"])
        self.assertEqual(rows["All single-node faults"],
                         ["3", "4.0", "8.3 (2 until repaired)", "5.0 (1 until repaired)"])
        self.assertEqual(rows["Those that no side left until repaired"], ["1", "2.0", "3.0", "1.0"])

    def test_a_fault_that_ends_by_itself_is_never_until_repaired(self):
        self.assertEqual(stall_rows(go=[record("late_batch", 15)])["late_batch"], ["1", "15.0"])

    def test_a_planned_transfer_is_not_a_single_node_fault(self):
        rows = stall_rows(go=[record("transfer", 1), record("crash_node", 3)])
        self.assertEqual((rows["transfer"], rows["All single-node faults"]), (["1", "1.0"], ["1", "3.0"]))


class Sides(unittest.TestCase):
    def test_tuned_go_has_our_timers_and_health_settings_and_all_share_the_default_replica(self):
        ours, go, tuned = (RUNS["sequence"].settings(side, {}) for side in ("ours", "go", "go_tuned"))
        self.assertEqual([side.unsafe_interval for side in (ours, go, tuned)], [3, 5, 3])
        self.assertEqual(["--raft.heartbeat-timeout=300ms" in side.con_flags for side in (go, tuned)], [False, True])
        self.assertEqual({(side.replica_sync, side.el_peers) for side in (ours, go, tuned)}, {("consensus-layer", 1)})
        self.assertEqual([side.more_replicas for side in (ours, go, tuned)], ["role_alone", "", ""])


class Limits(unittest.TestCase):
    def test_each_limit_at_its_boundary(self):
        unpublished = {"findings": ["blocks_not_published"]}
        cases = [  # run, kind, the baseline, a passing record, and changes that each make it fail
            ("sequence", "hang_node", {"stall": 2.5}, {"stall": 3, "changes": [(11, 1)]},
             [{"stall": 3.1}, {"reorged": 1}, {"recovered": False}, {"changes": [(11, 1), (12, 2)]},
              at_role(reorged=1), {"stall": 4, **at_role()}]),
            ("sequence", "transfer", {"stall": 1}, {"stall": 4}, [{"stall": 5}, {"refusal": "not ready"}]),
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

    def test_each_kind_of_single_node_fault_is_judged_by_its_mean_against_tuned_go(self):
        def side(slow_stalls, hang_stall):
            records = [*(record("slow_engine", stall) for stall in slow_stalls), record("hang_node", hang_stall)]
            return saved(*records, planned=len(records))

        for holds, stalls in (True, (4, 4, 5.5)), (False, (4, 4, 6)):
            sides = {"ours": side(stalls, 1), "go": side((9, 9, 9), 20), "go_tuned": side((3, 4, 5), 20)}
            lines, passed = report.evaluate(RUNS["sequence"], sides)
            self.assertEqual(passed, holds, lines)

    def test_a_shared_fault_is_judged_against_go_with_its_defaults(self):
        stalls = {"ours": 8, "go": 5, "go_tuned": 1}
        sides = {side: saved(record("slow_l1", stall)) for side, stall in stalls.items()}
        self.assertTrue(report.evaluate(RUNS["sequence"], sides)[1])

    def test_the_default_sequence_has_three_faults_of_each_kind(self):
        run = RUNS["sequence"]
        self.assertEqual(sorted(step.kind for step in run.steps(1)), sorted(3 * run.kinds))

    def test_only_complete_and_comparable_results_pass(self):
        one = record("hang_node")
        whole = {"ours": saved(one), "go": saved(one), "go_tuned": saved(one)}
        for holds, sides in [(True, whole),
                             (True, whole | {"go": saved(one, one, planned=2)}),
                             (True, {"go": saved(one)}),
                             (True, whole | {"go": saved(one, unsafe_interval=5)}),
                             (False, {"ours": saved(one)}),
                             (False, {"ours": saved(one), "go": saved(one)}),
                             (False, {"ours": saved(one), "go_tuned": saved(one)}),
                             (False, whole | {"go_tuned": saved(one, unsafe_interval=5)}),
                             (False, whole | {"ours": saved(one, replica_sync="consensus-layer")}),
                             (False, whole | {"ours": saved()}),
                             (False, whole | {"ours": saved(one, one, planned=2)}),
                             (False, whole | {"go": saved(one, seconds=30)})]:
            lines, passed = report.evaluate(RUNS["sequence"], sides)
            self.assertEqual(passed, holds, lines)


if __name__ == "__main__":
    unittest.main()
