#!/usr/bin/env python3
"""Tests tests/run, tests/check and .ci/run on a miniature CMake project."""
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
COPIED = (".ci/run", "CMakePresets.json", "tests/run", "tests/check", "tests/in-background", "tests/runner/main.py",
          "tests/runner/jobs.py", "tests/runner/skips.py", "tests/allowed_skips.toml")
# Each test records that it ran, and then runs NAME.sh if that file exists.
PROJECT = """cmake_minimum_required(VERSION 3.25)
project(miniature NONE)
enable_testing()
add_custom_target(program ALL test ! -e ${CMAKE_BINARY_DIR}/broken)
foreach(name plain labelled quiet unit lint quiet_lint)
  add_test(NAME ${name} COMMAND sh -c "echo ${name} >> ran && test ! -e ${name}.sh || sh ${name}.sh"
           WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
endforeach()
set_tests_properties(plain lint PROPERTIES SKIP_RETURN_CODE 77)
set_tests_properties(labelled PROPERTIES LABELS unchecked)
set_tests_properties(quiet PROPERTIES LABELS quiet)
set_tests_properties(unit PROPERTIES LABELS no_cluster)
set_tests_properties(lint PROPERTIES LABELS check)
set_tests_properties(quiet_lint PROPERTIES LABELS "quiet;no_cluster;check")
"""
TESTS, CHECKS = ["labelled", "plain", "quiet", "unit"], ["lint", "quiet_lint"]


class RunnerTest(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="op-conductor-test-")))
        for name in COPIED:
            shutil.copy(ROOT / name, self.write(name, ""))
        self.write("packaging/install-deps", "#!/bin/sh\n").chmod(0o755)
        self.write("CMakeLists.txt", PROJECT)

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def expect(self, code, names, command, *arguments):
        ran = self.write("ran", "")
        done = subprocess.run([self.root / command, *arguments], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, timeout=120, env={**os.environ, "CI": ""})
        self.assertEqual((done.returncode, sorted(ran.read_text().split())), (code, sorted(names)), done.stdout)
        return done.stdout

    def test_each_test_belongs_to_one_command(self):
        self.expect(0, CHECKS, "tests/check")
        self.expect(0, TESTS, "tests/run")

    def test_filters(self):
        self.expect(0, ["plain"], "tests/run", "^pl")
        self.assertIn("Use tests/check 'lint'", self.expect(1, [], "tests/run", "lint"))
        self.assertIn("nothing in tests/check matches", self.expect(1, [], "tests/check", "typo"))

    def test_ci_runs_everything_and_reports_any_failure(self):
        for name in ("quiet", "plain", "unit", "lint"):
            script = self.write(f"{name}.sh", "echo the reason; exit 1")
            self.assertIn("the reason", self.expect(1, TESTS + CHECKS, ".ci/run"))
            script.unlink()

    def test_a_skip_fails_only_in_ci(self):
        scripts = {"echo skipped: no browser; exit 77": "no browser",
                   "exit 77": "the test gave no reason",
                   "seq 2000; echo skipped: one part; seq 2000": "one part",
                   "echo '[  SKIPPED ] one_case'; echo '[  SKIPPED ] 1 test(s), listed below:'": "one_case"}
        for script, text in scripts.items():
            self.write("plain.sh", script)
            self.assertIn(f"skipped in plain: {text}\n", self.expect(0, ["plain"], "tests/run", "plain"))
            self.assertIn(f"skipped in plain: {text}\n   FAILED", self.expect(1, TESTS + CHECKS, ".ci/run"))

    def test_ci_accepts_only_the_listed_skip(self):
        self.write("tests/allowed_skips.toml", '[[skip]]\ntest = "lint"\ntext = "no tool"\nreason = "It is rare."')
        self.write("lint.sh", "echo skipped: no tool; exit 77")
        self.assertIn("It is rare.", self.expect(0, TESTS + CHECKS, ".ci/run"))
        self.write("lint.sh", "echo skipped: no root; exit 77")
        self.expect(1, TESTS + CHECKS, ".ci/run")

    def test_failed_build(self):
        self.write("build/asan/broken", "")
        self.assertIn("building asan failed", self.expect(1, [], "tests/run", "plain"))

    def test_progress_and_interrupt(self):
        self.write("plain.sh", 'setsid sleep 200 & echo $! > pid; printf "1 of 2" > "$OC_PROGRESS_DIR/plain"; wait')
        with subprocess.Popen([self.root / "tests/run", "plain"], stdout=subprocess.PIPE, text=True) as runner:
            progress = next((line for line in runner.stdout if "s, 1 of 2)" in line), "")
            runner.send_signal(signal.SIGINT)
            self.assertEqual(runner.wait(60), 130)
        self.assertIn("0 of 1 done; running plain", progress)
        self.assertFalse(pathlib.Path("/proc", (self.root / "pid").read_text().strip()).exists())


if __name__ == "__main__":
    unittest.main()
