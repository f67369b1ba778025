"""Decides which tests run beside each other, and runs them."""
import collections
import os
import pathlib

import results
from catalog import PYTHON
from jobs import Ctest, Pytest, report, write

PROCESSORS = len(os.sched_getaffinity(0))
# The stages of one phase run at the same time. For each stage and tool, this is the number of tests that run at once.
# Clusters mostly wait, so there are more than processors. Their number is limited by the ports (cluster.PORT_SHARES).
PHASES = (
    {"unit": {"ctest": PROCESSORS + 1}, "relaxed": {"pytest": min(4 * PROCESSORS, 16)}},
    {"tables": {"pytest": min(12 * PROCESSORS, 24)}},
    {"production": {"ctest": 2, "pytest": min(3 * PROCESSORS, 12)}, "linters": {"ctest": PROCESSORS},
     "simulators": {"ctest": PROCESSORS}},
    {"alone": {"pytest": 1}},
)
STAGES = [stage for phase in PHASES for stage in phase]
# These only compute, so they get the processor time that the clusters leave. Relaxed clusters leave almost none.
IN_BACKGROUND = ("linters", "simulators")
BUILD_DIR = pathlib.Path("build/asan")
RESULTS_DIR = pathlib.Path("build/test-results")
# ctest would cut the output of a passed test after 1 KiB, and with it a line that reports a skip.
OUTPUT_MAX_BYTES = 16 << 20


class Batch:
    """The tests that one process of ctest or pytest runs."""

    def __init__(self, tests, slots, options, scratch):
        self.tests, self.scratch = tests, scratch
        self.stage, self.tool, self.case = tests[0].stage, tests[0].tool, tests[0].case
        self.title = f"{self.stage} stage ({self.tool})"
        self.junit_path = scratch / "junit.xml"
        self.job = self.start_ctest(slots, options) if self.tool == "ctest" else self.start_pytest(slots, options)

    def start_ctest(self, slots, options):
        command = ["ctest", "--test-dir", BUILD_DIR, "-I", ",".join(["0,0,0", *(str(t.number) for t in self.tests)]),
                   "-j", str(slots), "--verbose" if options.is_single else "--output-on-failure", "--no-tests=error",
                   "--no-label-summary", "--output-junit", self.junit_path,
                   "--test-output-size-passed", str(OUTPUT_MAX_BYTES)]
        variables = {"OC_TEST_CASE": self.case} if self.case else {}
        if self.stage in IN_BACKGROUND:
            return Ctest(self.title, len(self.tests), self.scratch, "tests/in-background", *command, **variables)
        return Ctest(self.title, len(self.tests), self.scratch, *command, OC_OWN_SESSION="1", **variables)

    def start_pytest(self, slots, options):
        listed = self.scratch / "tests.txt"
        listed.write_text("".join(f"{test.name}\n" for test in self.tests), encoding="utf-8")
        files = dict.fromkeys(test.name.partition("::")[0] for test in self.tests)
        command = [PYTHON, "-u", "-m", "pytest", *files, f"--only-listed={listed}", "--no-header",
                   f"--junitxml={self.junit_path}", "-o", "junit_logging=system-out"]
        if options.is_single:  # Without xdist, the test's output shows as it comes.
            command += ["-q", "--capture=tee-sys"]
        else:
            # xdist 3.1 gives the replacement of a crashed worker a single test, which then waits forever for a second.
            command += ["-v", "--dist=loadgroup", f"--numprocesses={min(slots, len(self.tests))}",
                        "--max-worker-restart=0"]
        return Pytest(self.title, len(self.tests), self.scratch, *command, *options.for_pytest, OC_OWN_SESSION="1")

    def wait(self):
        """Returns the cause of each failed test by its name, and the problems that are no test's failure."""
        has_passed = self.job.wait()
        if not self.junit_path.exists():
            return {}, [f"The {self.title} wrote no results."]
        found = list(results.read(self.junit_path, self.tool, [test.name for test in self.tests]))
        RESULTS_DIR.mkdir(exist_ok=True)
        (RESULTS_DIR / f"{self.stage}-{self.tool}.xml").write_bytes(self.junit_path.read_bytes())
        failed = {name: result.cause for result in found if result.has_failed for name in results.name_failures(result)}
        problems = [problem for result in found for problem in check_skips(result)]
        if not has_passed and not failed:
            problems.append(f"The {self.title} ended with exit code {self.job.process.returncode}.")
        if missing := sorted({test.name for test in self.tests} - {result.test for result in found}):
            problems.append(f"{len(missing)} tests of the {self.title} did not run. The first is {missing[0]}.")
        problems += (f"{result.test} has no case {self.case}." for result in found
                     if self.case and not result.has_failed and not results.started_cases(result))
        return failed, problems


def check_skips(result):
    """Prints each skip. If the variable CI is set, one that is not on the list of allowed skips is a problem."""
    for skip in sorted(results.find_skips(result)):
        report(f"skipped in {skip.test}: {skip.text}")
        if reason := results.find_allowance(skip):
            write(f"   This skip is allowed. {reason}")
        elif os.environ.get("CI"):
            yield (f"CI must not skip {skip.test} ({skip.text}). Provide what it needs, or list the skip in "
                   f"{results.ALLOWED_FILE}.")


def run(tests, options, scratch):
    """Runs all phases, even after a failure. Returns what Batch.wait does, for all batches together."""
    groups = collections.defaultdict(list)
    for test in tests:
        groups[test.stage, test.tool, test.case].append(test)
    failed, problems = {}, []
    for phase in PHASES:
        batches = []
        for number, ((stage, tool, _), group) in enumerate(groups.items()):
            if stage in phase:
                (directory := scratch / str(number)).mkdir()
                batches.append(Batch(group, phase[stage][tool], options, directory))
        for its_failed, its_problems in [batch.wait() for batch in batches]:
            failed |= its_failed
            problems += its_problems
    return failed, problems
