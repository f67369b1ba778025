"""The comparison of `history` with a test's own record notices each kind of disagreement."""
import unittest

from history_truth import Truth, disagreements

GAPS = [(0, 1000), (1000, 20000), (20000, 21000), (21000, 22000)]
TRUTH = Truth(block_ms=1000, slack_ms=200, gaps=GAPS, waits=GAPS, lost={7, 8}, may_be_lost={7, 8, 9})


def stall(begin_ms, end_ms):
    return {"kind": "stall", "stalls": 1, "begin_ms": begin_ms, "end_ms": end_ms, "gap_ms": end_ms - begin_ms,
            "gap_estimated": False, "text": "a stall"}


def rewind(first, last):
    return {"kind": "rewind", "blocks_lost": last + 1 - first, "first_block": first, "last_block": last}


def compare(*lines, verdict="blocks_lost", complete=True):
    answer = {"verdict": verdict, "complete": complete, "lines": lines}
    return "\n".join(disagreements(answer, TRUTH, may_lack_records=True))


class Disagreements(unittest.TestCase):
    def test_a_true_history_has_none(self):
        self.assertEqual(compare(stall(1100, 20000), rewind(7, 9)), "")

    def test_a_stall_is_neither_missed_nor_shortened_nor_invented(self):
        self.assertIn("shows 0 ms", compare(rewind(7, 8)))
        self.assertIn("shows 100 ms", compare(stall(19900, 20000), rewind(7, 8)))
        self.assertIn("blocks came within", compare(stall(1000, 20000), stall(20000, 22000) | {"gap_ms": 3000}))

    def test_a_loss_is_neither_undercounted_nor_invented(self):
        self.assertIn("replaced blocks [7]", compare(stall(1000, 20000), rewind(8, 8)))
        self.assertIn("[6] as lost", compare(stall(1000, 20000), rewind(6, 8)))

    def test_missing_records_excuse_everything_but_the_verdict_harmless(self):
        self.assertEqual(compare(verdict="unknown", complete=False), "")
        self.assertIn("nothing was harmed", compare(verdict="harmless", complete=False))


if __name__ == "__main__":
    unittest.main()
