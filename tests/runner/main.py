"""Implements tests/run and tests/check: main.py run|check [--list] [REGEX]

CMake registers everything with ctest. tests/check runs what has the label `check`, and tests/run runs the rest, so
every registered test belongs to exactly one command. tests/CMakeLists.txt describes the labels.
"""
import argparse
import compileall
import contextlib
import os
import pathlib
import re
import subprocess
import sys
import tempfile

import skips
from jobs import Build, Job, Tests, report, supervised, wait_first, write

PROCESSORS = len(os.sched_getaffinity(0))
# Cluster tests mostly wait. More than 24 at once would run out of ports (tests/devnet/cluster.py).
CLUSTER_SLOTS = min(9 * PROCESSORS, 24)
NO_CLUSTER_SLOTS = PROCESSORS + 1
QUIET_SLOTS = min(2 * PROCESSORS, 4)
CTEST = ("ctest", "--test-dir", "build/asan")
SELECTIONS = {"run": ("-LE", "^check$"), "check": ("-L", "^check$")}
QUIET = (*SELECTIONS["run"], "-L", "^quiet$")
LIVE = (*SELECTIONS["check"], "-L", "^live$")
NOT_LIVE = (*SELECTIONS["check"], "-LE", "^live$")
NO_CLUSTER = (*SELECTIONS["run"], "-L", "^no_cluster$")
CLUSTERS = ("-LE", "^(check|quiet|no_cluster)$")
# ctest would cut the output of a passed test after 1 KiB, and with it a line that reports a skip.
OUTPUT_MAX_BYTES = 16 << 20
# The compiler is faster if malloc grows the heap in large steps and uses huge pages.
COMPILER_TUNABLES = "glibc.malloc.hugetlb=1:glibc.malloc.top_pad=16777216"


def prepare_environment():
    # A sanitizer report must fail the test, also when it comes from a child process.
    os.environ.setdefault("ASAN_OPTIONS", "abort_on_error=0:exitcode=99:detect_leaks=1")
    os.environ.setdefault("UBSAN_OPTIONS", "print_stacktrace=1:halt_on_error=1")
    # Use the system's Python. Another one on PATH is often behind a wrapper that is slow to start.
    python = pathlib.Path("build/python/python3").absolute()
    python.parent.mkdir(parents=True, exist_ok=True)
    if not python.is_symlink():
        python.symlink_to("/usr/bin/python3")
    os.environ["PATH"] = f"{python.parent}:{os.environ['PATH']}"
    # The tests write no bytecode, so each of them would compile the modules that it imports again.
    for folder in ("tests/devnet", "tests/scenarios"):
        compileall.compile_dir(folder, quiet=2)


def require(job):
    if not job.wait():
        sys.exit(f"error: {job.title} failed")


def configure(preset):
    return Build(f"configuring {preset}", "cmake", "--preset", preset)


def build(preset, target="all", wrapper=()):
    return Build(f"building {preset}", *wrapper, "cmake", "--build", "--preset", preset, "--target", target,
                 NINJA_STATUS="[%f/%t] ", GLIBC_TUNABLES=COMPILER_TUNABLES)


def list_tests(selection, regex):
    listing = subprocess.run([*CTEST, "-N", *selection, "-R", regex], capture_output=True, text=True, check=True)
    return re.findall(r"^ +Test +#\d+: (\S+)", listing.stdout, re.M)


def check_skips(junit_path):
    """Prints each skip. Returns False if the variable CI is set and a skip is not on the list of allowed ones."""
    allowed = skips.allowed()
    passed = True
    for skip in skips.find(junit_path):
        report(f"skipped in {skip.test}: {skip.text}")
        if skip in allowed:
            write(f"   This skip is allowed. {allowed[skip]}")
        elif os.environ.get("CI"):
            write(f"   FAILED: CI must run this. Provide what it needs, or list the skip in {skips.ALLOWED_FILE}.")
            passed = False
    return passed


@contextlib.contextmanager
def started_ctest(title, selection, regex, slots):
    """Yields a function that waits for the selected tests, and returns whether all passed. That function exits at once
    if the job `background` fails meanwhile."""
    count = len(list_tests(selection, regex))
    if count == 0:
        yield lambda background=None: True
        return
    with tempfile.TemporaryDirectory(prefix="op-conductor-progress-") as progress_dir:
        junit_path = pathlib.Path(progress_dir, "junit.xml")
        tests = Tests(title, count, progress_dir, *CTEST, *selection, "-R", regex, "-j", str(slots),
                      "--output-on-failure", "--no-tests=error", "--no-label-summary", "--output-junit", junit_path,
                      "--test-output-size-passed", str(OUTPUT_MAX_BYTES))

        def wait(background=None):
            if background and wait_first(background, tests) is background:
                require(background)
            passed = tests.wait()
            return junit_path.exists() and check_skips(junit_path) and passed

        yield wait


def run_ctest(title, selection, regex, slots, background=None):
    with started_ctest(title, selection, regex, slots) as wait:
        return wait(background)


def run_tests(regex):
    """The tests labelled `quiet` leave the processors mostly idle, so the sanitizer build runs beside them."""
    # The simulator is no part of the product, and tests/check runs it with sanitizers.
    os.environ["OC_SIMULATOR"] = str(pathlib.Path("build/release/bin/op-node-sim").absolute())
    quiet_passed = True
    if list_tests(QUIET, regex):
        background = build("asan", wrapper=["tests/in-background"])
        quiet_passed = run_ctest("testing (quiet stage)", QUIET, regex, QUIET_SLOTS, background)
        background.interrupt()  # the build continues below at normal priority, or a busy machine would starve it
        background.wait()
    require(build("asan"))
    # The other tests use the processor time that the clusters leave. In one queue, they would start after the clusters.
    with started_ctest("testing (no cluster)", NO_CLUSTER, regex, NO_CLUSTER_SLOTS) as wait:
        clusters_passed = run_ctest("testing (clusters)", CLUSTERS, regex, CLUSTER_SLOTS)
        results = {"quiet stage": quiet_passed, "clusters": clusters_passed, "no cluster": wait()}
    for name, passed in results.items():
        if not passed:
            report(f"testing ({name}) FAILED; the output is further up")
    return all(results.values())


def run_checks(regex):
    names = list_tests(SELECTIONS["check"], regex)
    if any("_sim" in name for name in names):
        require(build("asan", "simulators"))
    if "monitoring.rules" in names:
        require(Job("getting promtool", "tests/monitoring/get-promtool"))
    passed = run_ctest("checking", NOT_LIVE, regex, PROCESSORS)
    if list_tests(LIVE, regex):
        require(build("asan"))
    live_passed = run_ctest("checking (live stage)", LIVE, regex, CLUSTER_SLOTS)
    if not passed:
        report("checks of the first stage FAILED; their output is further up")
    return passed and live_passed


def main(command, *arguments):
    parser = argparse.ArgumentParser(prog=f"tests/{command}")
    parser.add_argument("--list", action="store_true")
    parser.add_argument("regex", nargs="?", metavar="REGEX")
    args = parser.parse_args(arguments)
    regex = args.regex or "."
    prepare_environment()
    for job in [configure("asan"), configure("release")]:
        require(job)
    names = list_tests(SELECTIONS[command], regex)
    if not names:
        other = "check" if command == "run" else "run"
        advice = f"Use tests/{other} '{regex}'" if list_tests(SELECTIONS[other], regex) else f"See {parser.prog} --list"
        sys.exit(f"error: nothing in {parser.prog} matches '{regex}'. {advice}")
    if args.list:
        write("\n".join(names))
        return 0
    require(build("release"))
    passed = run_tests(regex) if command == "run" else run_checks(regex)
    report(f"{parser.prog} {'passed' if passed else 'FAILED'} ({len(names)} selected)")
    return 0 if passed else 1


if __name__ == "__main__":
    with supervised():
        sys.exit(main(*sys.argv[1:]))
