#!/usr/bin/env python3
"""Tests that tests/bench/page puts results into copies of the pages, and leaves no older figure there."""
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
PAGES = ("README.md", "docs/reference/performance.md", "docs/internals/benchmarks.md")
MACHINE = {"cpu": "Abacus", "cores": 2, "memory_gib": 4, "kernel": "6.1", "load_before": 0, "commit": "abc1234"}
KILL = "node kill to sequencer started p95"
COMMIT = "ours: commit json 100 KB p50"


def prose(text):
    return re.sub(r"<!-- figures.*?<!-- end -->", "", text, flags=re.S)


class PageTest(unittest.TestCase):
    def setUp(self):
        self.dir = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="op-conductor-test-")))
        for name in PAGES:
            (self.dir / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, self.dir / name)

    def write(self, *runs, others=()):
        """Each run has the rounds of two figures, and `others`. The rest is missing. Returns the pages."""
        files = [self.dir / f"{i}.json" for i in range(len(runs))]
        for file, rounds in zip(files, runs):
            figures = dict.fromkeys((KILL, COMMIT), {"unit": "ms", "rounds": rounds})
            figures.update({name: {"unit": "ms", "rounds": values} for name, values in others})
            file.write_text(json.dumps({"machine": MACHINE, "figures": figures}))
        done = subprocess.run([sys.executable, ROOT / "tests/bench/page", "--root", self.dir, *files],
                              capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual((done.returncode, done.stderr), (1, ""))
        self.assertIn("not measured", done.stdout)
        return [(self.dir / name).read_text(encoding="utf-8") for name in PAGES]

    def test_both_pages_get_the_median(self):
        readme, page, method = self.write([41, 47.4, 99])
        self.assertIn("takes 47 ms (Go:", readme)
        self.assertIn("| 47 ms | 150 ms |", method)
        self.assertIn("Measured on Abacus", method)
        self.assertIn("| rpcd | not measured |", method)
        self.assertIn("| 0 | not measured |", page)
        self.assertIn("| 10 KB | not measured |", method)
        self.assertEqual([prose(readme), prose(page), prose(method)],
                         [prose((ROOT / name).read_text("utf-8")) for name in PAGES])

    def test_a_later_run_counts_and_a_miss_is_bold(self):
        self.assertIn("| **151 ms** | 150 ms |", self.write([47], [151])[2])

    def test_ratios_pair_the_rounds_and_have_a_direction(self):
        relay = "flashblock of 4 KiB to 100 clients"
        others = [("peer: commit json 100 KB p50", [9, 30, 32]),
                  ("conductor_leader, 64 connections", [6]), ("nginx, 64 connections", [10]),
                  (f"{relay} p99", [2.4]), (f"{relay}, bare sends p99", [2])]
        _, page, method = self.write([1, 2, 4], others=others)
        self.assertIn("| 30 ms | 2.0 ms | 9.00 |", page)
        self.assertIn("| **0.60** | at least 0.7 |", method)
        self.assertIn("| 2.4 ms | 2.0 ms | 1.20 | at most 1.3 |", method)

    def test_a_commit_is_judged_by_the_bare_path_and_the_previous_release(self):
        _, page, method = self.write([2], others=[("floor commit 100 KB p50", [1]),
                                                  ("this release: commit json 1 MB p50", [11]),
                                                  ("previous release: commit json 1 MB p50", [10])])
        self.assertIn("| 1.0 ms | **2.00** | at most 1.7 |", method)
        self.assertIn("| 1 MB | 11 ms | 10 ms | **1.10** | at most 1.05 |", page + method)


if __name__ == "__main__":
    unittest.main()
