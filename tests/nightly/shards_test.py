#!/usr/bin/env python3
"""Tests tests/nightly/run on a miniature project, and that the real shards leave out no test."""
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import tomllib
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
SHARDS = tomllib.loads((ROOT / "tests/nightly/shards.toml").read_text(encoding="utf-8"))["shards"]
MINIATURE = """limit_s = 20
[shards]
good = "echo good >> ran"
bad = "echo bad >> ran; echo the reason; test -e mended"
endless = "test -e mended || sh -c 'trap \\"sleep 0.3; echo cleanup >> ran; exit\\" INT; sleep 200'"
real = "echo $PROGRAMS >> ran"
"""


class RunTest(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="op-conductor-test-")))
        shutil.copy(ROOT / "tests/nightly/run", self.write("tests/nightly/run", ""))
        self.write("tests/nightly/shards.toml", MINIATURE)
        for name in ("packaging/install-deps", "bin/cmake"):
            self.write(name, "#!/bin/sh\n").chmod(0o755)
        self.set_commit("aaaa")

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def set_commit(self, name):
        self.write("bin/git", f"#!/bin/sh\necho {name}\n").chmod(0o755)

    def expect(self, code, names, *arguments, programs=""):
        ran = self.write("ran", "")
        done = subprocess.run([sys.executable, self.root / "tests/nightly/run", *arguments], capture_output=True,
                              text=True, timeout=120, env={**os.environ, "PROGRAMS": programs,
                                                           "PATH": f"{self.root}/bin:{os.environ['PATH']}"})
        self.assertEqual((done.returncode, ran.read_text().split()), (code, names), done.stdout + done.stderr)
        return done.stdout

    def test_results_are_kept_and_only_the_rest_runs_again(self):
        self.assertIn("the reason", self.expect(1, ["good", "bad", "cleanup"]))
        report = self.expect(1, [], "--report")
        for row in ("good | passed", "bad | failed", "endless | timed out", "real | skipped"):
            self.assertIn(row, report)
        self.write("mended", "")
        self.expect(0, ["bad", "clients"], programs="clients")
        self.expect(0, [], "--report")
        self.expect(0, ["good"], "good")

    def test_a_result_holds_for_one_commit(self):
        self.expect(0, ["good"], "good")
        self.expect(0, [], "--report", "good")
        self.set_commit("bbbb-dirty")
        self.expect(1, [], "--report", "good")
        self.expect(0, ["good"], "good")
        self.expect(1, [], "--report", "good")

    def test_names(self):
        self.assertEqual(self.expect(0, [], "--list").split(), ["good", "bad", "endless"])
        self.expect(2, [], "good", "typo")


class ShardsTest(unittest.TestCase):
    def test_no_part_of_a_split_command_is_missing(self):
        for command in SHARDS.values():
            if found := re.search(r"--shard \d+/(\d+)", command):
                for part in range(1, int(found[1]) + 1):
                    self.assertIn(command.replace(found[0], f"--shard {part}/{found[1]}"), SHARDS.values())


if __name__ == "__main__":
    unittest.main()
