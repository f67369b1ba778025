"""Implements tests/run and tests/check: selects tests, builds what they need, and runs them with ctest and pytest.

Every test belongs to exactly one of tests/run, tests/check and tests/check --nightly.
"""
import argparse
import os
import pathlib
import shlex
import shutil
import subprocess
import sys
import tempfile

import catalog
import stages
from jobs import Build, report, supervised, write
from shard import parse_shard

# The compiler is faster if malloc grows the heap in large steps and uses huge pages.
COMPILER_TUNABLES = "glibc.malloc.hugetlb=1:glibc.malloc.top_pad=16777216"


def parse_arguments(command, arguments):
    usage = "%(prog)s [--list] [--nightly] [--stage STAGE] [--shard K/N] [NAME...] [-- PYTEST_OPTION...]"
    parser = argparse.ArgumentParser(prog=f"tests/{command}", usage=usage, add_help=False)
    parser.add_argument("names", nargs="*", metavar="NAME")
    parser.add_argument("--list", action="store_true")
    parser.add_argument("--nightly", action="store_true")
    parser.add_argument("--stage", choices=stages.STAGES)
    parser.add_argument("--shard", type=parse_shard, default=slice(None))
    end = arguments.index("--") if "--" in arguments else len(arguments)
    options = parser.parse_intermixed_args(arguments[:end])
    options.for_pytest = arguments[end + 1:]
    return options


def prepare_environment():
    # A sanitizer report must fail the test, also when it comes from a child process.
    os.environ.setdefault("ASAN_OPTIONS", "abort_on_error=0:exitcode=99:detect_leaks=1")
    os.environ.setdefault("UBSAN_OPTIONS", "print_stacktrace=1:halt_on_error=1")
    # With relative paths, a fresh clone compiles only what has changed since a run in any other checkout.
    if shutil.which("ccache"):
        os.environ.update(CMAKE_C_COMPILER_LAUNCHER="ccache", CCACHE_BASEDIR=os.getcwd(), CCACHE_NOHASHDIR="1",
                          CCACHE_DEPEND="1")
    # The simulator is no part of the product, and its own tests run it with sanitizers.
    os.environ["OC_SIMULATOR"] = str(pathlib.Path("build/release/bin/op-node-sim").absolute())


def require(job):
    if not job.wait():
        sys.exit(f"error: {job.title} failed")


def configure(preset):
    return Build(f"configuring {preset}", "cmake", "--preset", preset)


def build(preset, *targets):
    report(f"building {preset}")
    require(Build(f"building {preset}", "cmake", "--build", "--preset", preset, "--target", "all", *targets,
                  NINJA_STATUS="[%f/%t] ", GLIBC_TUNABLES=COMPILER_TUNABLES))


def select(command, options):
    """A name selects among the tests of both commands, so that whatever has failed can be repeated with either."""
    tests = catalog.list_ctest(stages.BUILD_DIR) + catalog.list_pytest()
    if options.nightly:
        tests = [test for test in tests if test.command == "nightly"]
    elif not options.names:
        tests = [test for test in tests if test.command == command]
    if options.names:
        found = {name: catalog.find(tests, name, stages.BUILD_DIR) for name in options.names}
        if unknown := [name for name in found if not found[name]]:
            sys.exit(f"error: no {'nightly ' if options.nightly else ''}test is named '{unknown[0]}' or matches it. "
                     "The option --list shows the names.")
        tests = list(dict.fromkeys(test for named in found.values() for test in named))
    tests = [test for test in tests if options.stage in (None, test.stage)][options.shard]
    return tests or sys.exit("error: none of the selected tests is in that stage or shard")


def prepare(tests):
    if any(test.tool == "ctest" and test.command == "check" for test in tests):
        if subprocess.run(["packaging/install-deps", "--tests"]).returncode != 0:
            sys.exit("error: these tests need the packages of tests/check")
    build("release")
    if any(test.needs_sanitizers for test in tests):
        build("asan", *(["simulators"] if any(test.stage == "simulators" for test in tests) else []))


def explain_low_disk_space():
    """The conductors of a test see the real disk, so doctor's disk_space_low fails the tests that expect no finding."""
    directory = tempfile.gettempdir()
    disk = shutil.disk_usage(directory)
    if disk.free < min(disk.used + disk.free, 10**12) / 10:
        write(f"The disk of {directory} is nearly full, with {disk.free / 1e9:.1f} GB free. doctor warns of that, "
              "which fails some tests. Free some space, or set TMPDIR to a directory on another disk.")


def main(command, *arguments):
    options = parse_arguments(command, list(arguments))
    prepare_environment()
    for job in [configure("asan"), configure("release")]:
        require(job)
    tests = select(command, options)
    if options.list:
        write("\n".join(map(str, tests)))
        return 0
    prepare(tests)
    options.is_single = len(tests) == 1
    with tempfile.TemporaryDirectory(prefix="op-conductor-runner-") as scratch:
        failed, problems = stages.run(tests, options, pathlib.Path(scratch))
    for problem in problems:
        write(f"FAILED: {problem}")
    for name, cause in failed.items():
        write(f"FAILED: tests/run {shlex.quote(name)}")
        if cause:  # The full report can be many minutes earlier in the output.
            write(f"        {cause[:200]}")
    if failed:
        explain_low_disk_space()
    report(f"tests/{command} {'FAILED' if failed or problems else 'passed'} ({len(tests)} selected)")
    return 1 if failed or problems else 0


if __name__ == "__main__":
    with supervised():
        sys.exit(main(*sys.argv[1:]))
