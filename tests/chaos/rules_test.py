#!/usr/bin/env python3
"""Tests the judge of handovers."""
import unittest

from rules import Handover, needless_handovers

BLOCKS_MS = [1000, 2000, 3000]
LATE_MS = 2300
# what, handovers, asked, harmed, the times of those that are wrong
CASES = [
    ("away from a fault", [(3010, "a", "b")], [], "a", []),
    ("without a fault", [(3010, "a", "b")], [], "", [3010]),
    ("to a node with the same fault", [(3010, "a", "b")], [], "ab", [3010]),
    ("into a fault, even when late", [(9000, "a", "b")], [], "b", [9000]),
    ("an operator asks once", [(1010, "a", "b"), (2010, "b", "a"), (3010, "a", "b")], [("a", "b")], "", [2010, 3010]),
    ("each tries once", [(5300, "a", "b"), (7600, "b", "c")], [], "abc", []),
    ("round and round", [(5300, "a", "b"), (7600, "b", "c"), (9900, "c", "a")], [], "abc", [9900]),
    ("again after a pause", [(5300, "a", "b"), (7600, "b", "c"), (10300, "c", "a")], [], "abc", []),
]


class RulesTest(unittest.TestCase):
    def test_cases(self):
        for what, handovers, asked, harmed, wrong in CASES:
            with self.subTest(what):
                found = needless_handovers([Handover(*h) for h in handovers], asked, set(harmed), BLOCKS_MS, LATE_MS)
                self.assertEqual([h.at_ms for h, _ in found], wrong)


if __name__ == "__main__":
    unittest.main()
