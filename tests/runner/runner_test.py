#!/usr/bin/env python3
"""Tests tests/run, tests/check, .ci/run and the fixtures of pytest on a miniature project."""
import os
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
import tempfile
import unittest
import unittest.mock

import catalog

ROOT = pathlib.Path(__file__).resolve().parents[2]
COPIED = (".ci/run", "CMakePresets.json", "pytest.ini", "tests/run", "tests/check", "tests/in-background",
          "tests/conftest.py", "tests/allowed_skips.toml", "tests/unit/select_case.c", ".python-version",
          "tests/python", "tests/requirements.txt")
# Each test records that it ran. One of ctest then runs NAME.sh if that file exists.
PROJECT = """cmake_minimum_required(VERSION 3.25)
project(miniature C)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
enable_testing()
add_custom_target(program ALL test ! -e ${CMAKE_BINARY_DIR}/broken)
add_custom_target(simulators)
add_library(unbuilt OBJECT EXCLUDE_FROM_ALL tests/unit/select_case.c)  # CMake then writes compile_commands.json.
foreach(name plain cluster live linters simulators)
  add_test(NAME ctest.${name} COMMAND sh -c "echo ${name} >> ran && test ! -e ${name}.sh || sh ${name}.sh"
           WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(ctest.${name} PROPERTIES LABELS ${name} SKIP_RETURN_CODE 77)
endforeach()
"""
PYTHON_TESTS = """import pytest

@pytest.fixture(autouse=True)
def record(request):
    with open("ran", "a") as file:
        file.write(request.node.name.removeprefix("test_") + "\\n")

@pytest.mark.smoke
def test_smoke(): pass
def test_unmarked(shared_clusters): pass
@pytest.mark.production_timing
def test_failover(): pass
@pytest.mark.alone
def test_flood(): pass
@pytest.mark.smoke
@pytest.mark.nightly
def test_long(): pass
@pytest.mark.parametrize("cell", ["a.b", pytest.param("a.c", marks=pytest.mark.nightly)])
def test_cell(cell): pass
"""
UNIT_TEST = """#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <cmocka.h>
static void is_right(void **state) { assert_int_equal(system("echo is_right >> ../../ran"), 0); }
static void is_wrong(void **state) { assert_int_equal(system("echo is_wrong >> ../../ran"), 1); }
static void crashes(void **state) { _Exit(1); }
int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(is_right), cmocka_unit_test(is_wrong),
                                       cmocka_unit_test(crashes)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
"""
RUN, NIGHTLY = ["cluster", "plain", "smoke"], ["cell[a.c]", "long"]
CHECK = ["cell[a.b]", "failover", "flood", "linters", "live", "simulators", "unmarked"]


class RunnerTest(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="op-conductor-test-")))
        for name in COPIED:
            shutil.copy(ROOT / name, self.write(name, ""))
        for folder in ("tests/runner", "tests/devnet"):
            shutil.copytree(ROOT / folder, self.root / folder)
        self.write("packaging/install-deps", "#!/bin/sh\n").chmod(0o755)
        self.write("CMakeLists.txt", PROJECT)
        self.write("tests/new_suite/marked.py", PYTHON_TESTS)
        (self.root / "tmp").mkdir()
        (self.root / "build").mkdir()
        (self.root / "build/venv").symlink_to(ROOT / "build/venv")

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def expect(self, code, names, command, *arguments):
        ran = self.write("ran", "")
        done = subprocess.run([self.root / command, *arguments], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, timeout=240, env={**os.environ, "CI": "", "TMPDIR": str(self.root / "tmp")})
        self.assertEqual((done.returncode, sorted(ran.read_text().split())), (code, sorted(names)), done.stdout)
        return done.stdout

    def named_failures(self, output):
        return [shlex.split(name)[0] for name in re.findall(r"^FAILED: tests/run (.*)", output, re.M)]

    def test_each_test_belongs_to_one_command(self):
        self.expect(0, RUN, "tests/run")
        self.expect(0, CHECK, "tests/check")
        self.expect(0, NIGHTLY, "tests/check", "--nightly")

    def test_shards_divide_the_tests(self):
        self.expect(0, ["long"], "tests/check", "--nightly", "--shard", "1/2")
        self.expect(0, ["cell[a.c]"], "tests/check", "--nightly", "--shard", "2/2")
        self.assertIn("no part 3 of 2", self.expect(2, [], "tests/check", "--shard", "3/2"))

    def test_computing_continues_beside_clusters_but_not_beside_a_test_that_runs_alone(self):
        self.write("linters.sh", "timeout 100 sh -c 'until grep -q failover ran; do sleep 0.1; done' && sleep 5 && "
                                 "! grep flood ran")
        self.expect(0, ["linters", "failover", "flood"], "tests/run", "ctest.linters", "failover", "flood")

    def test_the_hosted_workflows_run_every_stage(self):
        tests = catalog.list_ctest(ROOT / "build/asan") + catalog.list_pytest()
        wanted = {"tests/run", *(f"tests/check --stage {test.stage}" for test in tests if test.command == "check")}
        listed = re.findall(r"^ +- (tests/.*)", (ROOT / ".github/workflows/ci.yml").read_text(), re.M)
        self.assertEqual(set(listed), wanted)
        listed = re.findall(r'"tests/check --nightly --stage (\w+)(?: --shard \d+/\d+)?"',
                            (ROOT / "tests/nightly/shards.toml").read_text())
        self.assertEqual(set(listed), {test.stage for test in tests if test.command == "nightly"})
        self.expect(0, ["failover", "live"], "tests/check", "--stage", "production")

    def test_an_older_python_is_refused(self):
        (self.root / "build/venv").unlink()
        self.write("old/python3", "#!/bin/sh\necho 3.9\n").chmod(0o755)
        with unittest.mock.patch.dict(os.environ, PATH=f"{self.root}/old:{os.environ['PATH']}"):
            self.assertRegex(self.expect(1, [], "tests/run"), r"need Python 3\.\d+ or later .* that is 3\.9")

    def test_names(self):
        self.expect(0, ["failover", "linters", "long", "cell[a.c]", "unmarked", "plain"], "tests/run", "failover",
                    "ctest.linters", "test_long", "a.c", "tests/new_suite/marked.py::test_unmarked@marked", r"t\.pl")
        listed = self.expect(0, [], "tests/run", "--list", "tests/new_suite/").split()
        self.assertEqual(len(listed), 5, "a folder means all its tests but the nightly ones")
        self.assertIn("no test is named 'typo['", self.expect(1, [], "tests/run", "smoke", "typo["))
        self.assertIn("no test is named ''", self.expect(1, [], "tests/run", ""))

    def test_one_case_of_a_unit_test(self):
        self.write("sample_test.c", UNIT_TEST)
        self.write("CMakeLists.txt", PROJECT + "add_executable(sample sample_test.c tests/unit/select_case.c)\n"
                   "target_link_libraries(sample cmocka)\nadd_test(NAME unit.sample COMMAND sample)\n")
        failed = self.named_failures(self.expect(1, ["is_right", "is_wrong"], "tests/run", "unit.sample"))
        self.assertEqual(failed, ["unit.sample::is_wrong", "unit.sample::crashes"])
        self.assertEqual(self.expect(0, [], "tests/run", "--list", "sample_test.c").split(), ["unit.sample"])
        self.expect(1, ["is_wrong"], "tests/run", failed[0])
        self.expect(0, ["is_right"], "tests/run", "is_right")
        self.assertIn("unit.sample has no case typo", self.expect(1, [], "tests/run", "unit.sample::typo"))

    def test_ci_runs_everything_and_names_each_failure(self):
        self.write("plain.sh", "echo the reason; exit 1")
        output = self.expect(1, RUN + CHECK, ".ci/run")
        self.assertEqual((self.named_failures(output), "the reason" in output), (["ctest.plain"], True))

    def test_a_crashed_worker_ends_its_stage(self):
        others = "".join(f"def test_{number}(): pass\n" for number in range(14))
        self.write("tests/new_suite/more.py", f"import os\ndef test_crashes(): os._exit(0)\n{others}")
        output = self.expect(1, ["failover"], "tests/run", "tests/new_suite/more.py", "failover")
        self.assertEqual(self.named_failures(output), ["tests/new_suite/more.py::test_crashes"])

    def test_classes_and_odd_folders(self):
        self.write("tests/v1.2/vm/more.py", "class TestSum:\n    def test_a(self): pass\n    def test_b(self): 1 / 0\n")
        output = self.expect(1, [], "tests/run", str(self.root / "tests/v1.2"))
        self.assertEqual(self.named_failures(output), ["tests/v1.2/vm/more.py::TestSum::test_b"])
        self.assertNotIn("did not run", output)

    def test_the_summary_repeats_the_cause(self):
        self.write("tests/new_suite/more.py", "def test_sum(): assert 1 + 1 == 3\n")
        output = self.expect(1, [], "tests/run", "test_sum")
        self.assertRegex(output, r"FAILED: tests/run \S+\n +assert \(1 \+ 1\) == 3")

    def test_a_skip_fails_only_in_ci(self):
        scripts = {"plain": ("echo skipped: no browser; exit 77", "no browser"),
                   "cluster": ("exit 77", "the test gave no reason"),
                   "live": ("seq 2000; echo skipped: one part; seq 2000", "one part"),
                   "linters": ("echo '[  SKIPPED ] one_case'; echo '[  SKIPPED ] 1 test(s), listed:'", "one_case")}
        for name, (script, _) in scripts.items():
            self.write(f"{name}.sh", script)
        self.write("tests/new_suite/more.py", "import pytest\ndef test_whole(): pytest.skip('no tool')\n"
                                              "def test_part(): print('skipped: no root')\n")
        skips = {**{f"ctest.{name}": text for name, (_, text) in scripts.items()},
                 "tests/new_suite/more.py::test_whole": "no tool", "tests/new_suite/more.py::test_part": "no root"}
        by_hand, in_ci = self.expect(0, scripts, "tests/run", *skips), self.expect(1, RUN + CHECK, ".ci/run")
        for name, text in skips.items():
            self.assertIn(f"skipped in {name}: {text}\n", by_hand)
            self.assertIn(f"FAILED: CI must not skip {name} ({text})", in_ci)

    def test_ci_accepts_only_the_listed_skip(self):
        self.write("tests/allowed_skips.toml", '[[skip]]\ntest = "ctest.live"\ntext = "no tool"\nreason = "It is rare"')
        self.write("live.sh", "echo skipped: no tool; exit 77")
        self.assertIn("It is rare", self.expect(0, RUN + CHECK, ".ci/run"))
        self.write("live.sh", "echo skipped: no root; exit 77")
        self.expect(1, RUN + CHECK, ".ci/run")

    def test_a_listed_file_covers_its_tests(self):
        self.write("tests/allowed_skips.toml",
                   '[[skip]]\ntest = "tests/new_suite/more.py"\ntext = "no tool"\nreason = "It is rare"')
        self.write("tests/new_suite/more.py", "import pytest\ndef test_skips(): pytest.skip('no tool')\n")
        self.assertIn("It is rare", self.expect(0, [], "tests/run", "tests/new_suite/more.py"))

    def test_a_leftover_process_fails_its_test(self):
        self.write("tests/new_suite/more.py",
                   "import os\ndef test_leaks(): os.system('setsid sleep 200 & echo $! > pid')\n"
                   "def test_kills(): os.system('sleep 200 & kill $!')\n")
        output = self.expect(1, [], "tests/run", "tests/new_suite/more.py")
        self.assertEqual(self.named_failures(output), ["tests/new_suite/more.py::test_leaks"])
        self.assertIn(f"{(self.root / 'pid').read_text().strip()}: sleep 200", output)

    def test_a_failure_explains_itself_and_keeps_its_files(self):
        self.write("tests/new_suite/more.py", """import pytest
def log_an_election(clusters):
    with clusters.unstarted(nodes=1) as c:
        c.nodes[0].dir.mkdir()
        c.nodes[0].log_path.write_text('msg="Elected as leader" term=2 cause="b went silent"')
        return [flag for flag in c.nodes[0].command() if "heartbeat" in flag]
def test_fails(clusters):
    assert len(log_an_election(clusters)) + 40 == 42
@pytest.mark.production_timing
def test_passes(clusters):
    assert not log_an_election(clusters)
""")
        output = self.expect(1, [], "tests/run", "tests/new_suite/more.py")
        self.assertEqual(self.named_failures(output), ["tests/new_suite/more.py::test_fails"])
        [kept] = (self.root / "tmp").glob("op-conductor-test-*")
        for text in ("(1 + 40) == 42", 'sequencer-1: msg="Elected as leader" term=2 cause="b went', f"kept in {kept}"):
            self.assertIn(text, output)

    def test_namespaces(self):
        if subprocess.run(["unshare", "--map-current-user", "--net", "true"]).returncode != 0:
            return print("skipped: this test needs namespaces")
        self.write("tests/new_suite/more.py", f"""import os, pytest
pytestmark = pytest.mark.namespaces("net")
def test_is_inside(): assert os.readlink("/proc/self/ns/net") != "{os.readlink('/proc/self/ns/net')}"
def test_fails(): assert 6 * 9 == 42
def test_skips(): pytest.skip("no tool")
""")
        output = self.expect(1, [], "tests/run", "tests/new_suite/more.py")
        self.assertEqual(self.named_failures(output), ["tests/new_suite/more.py::test_fails"])
        self.assertIn("(6 * 9) == 42", output)
        self.assertIn("skipped in tests/new_suite/more.py::test_skips", output)

    def test_a_failure_on_a_nearly_full_disk_names_the_disk(self):
        unshare = ["unshare", "--map-root-user", "--mount"]
        if subprocess.run([*unshare, "true"]).returncode != 0:
            return print("skipped: this test needs namespaces")
        self.write("tests/new_suite/more.py", "def test_fails(): assert False\n")
        self.write("on-disk", f"""#!/bin/sh
exec {shlex.join(unshare)} sh -ec '
    mount -t tmpfs -o size=100m tmpfs "$TMPDIR"
    fallocate -l "$1" "$TMPDIR/other"
    exec "$0" "$2"' {self.root}/tests/run "$@"
""").chmod(0o755)
        hint = f"The disk of {self.root / 'tmp'} is nearly full"
        self.assertIn(hint, self.expect(1, [], "on-disk", "95M", "test_fails"))
        self.assertNotIn(hint, self.expect(1, [], "on-disk", "50M", "test_fails"))
        self.assertNotIn(hint, self.expect(0, ["smoke"], "on-disk", "95M", "test_smoke"))

    def test_a_file_that_cannot_be_imported(self):
        self.write("tests/new_suite/more.py", "import no_such_module")
        self.assertIn("No module named 'no_such_module'", self.expect(1, [], "tests/run"))
        self.write("tests/new_suite/more.py", "import pytest\npytest.importorskip('no_such_module')")
        self.assertIn("would hide the file's tests", self.expect(1, [], "tests/run"))

    def test_failed_build(self):
        self.write("build/asan/broken", "")
        self.assertIn("building asan failed", self.expect(1, [], "tests/run", "ctest.plain"))

    def test_progress_and_interrupt(self):
        self.write("plain.sh", 'setsid sleep 200 & echo $! > pid; printf "1 of 2" > $OC_PROGRESS_DIR/ctest.plain; wait')
        self.write("tests/new_suite/more.py",
                   "import os\ndef test_waits(): os.system('setsid sleep 200 & echo $! > other_pid; wait')\n")
        wanted = {"0 of 1 done; running ctest.plain", "1 of 2)", "1 of 2 done; running tests/new_suite/more.py::test_w"}
        with subprocess.Popen([self.root / "tests/run", "ctest.plain", "waits", "smoke"], stdout=subprocess.PIPE,
                              text=True) as runner:
            for line in runner.stdout:
                if not (wanted := {text for text in wanted if text not in line}):
                    break
            runner.send_signal(signal.SIGINT)
            self.assertEqual((runner.wait(60), wanted), (130, set()))
        for name in ("pid", "other_pid"):
            self.assertFalse(pathlib.Path("/proc", (self.root / name).read_text().strip()).exists())


if __name__ == "__main__":
    unittest.main()
