"""The options and fixtures that all Python tests share. pytest.ini lists the markers."""
import os
import pathlib
import subprocess
import sys

import pytest

import cluster as cl
from clusters import PRODUCTION_TIMING, RELAXED_TIMING, Clusters

# These belong to the long campaign tests/monitoring/run.
collect_ignore = ["monitoring/outages.py", "monitoring/planned_work.py", "monitoring/watched_cluster.py"]
collect_ignore_glob = ["*conftest.py"]

# Otherwise each worker of xdist may compile all test files again, which takes ten seconds.
sys.dont_write_bytecode, sys.pycache_prefix = False, str(cl.ROOT / "build/pycache")

OPEN, ENDED = [], []  # The instances of Clusters whose fixtures are in use, and have just been torn down.


def pytest_addoption(parser):
    group = parser.getgroup("op-conductor")
    group.addoption("--build-dir", type=pathlib.Path, help="use this build instead of build/release and build/asan")
    group.addoption("--keep-logs", action="store_true", help="keep the logs and the data of passed tests, too")
    group.addoption("--like", choices=cl.LIKES, default=cl.LIKES[0],
                    help="the consensus client to simulate in scenarios that name none")
    group.addoption("--only-listed", type=pathlib.Path, metavar="FILE", help="run only the tests that this file names")


def pytest_configure(config):
    for plugin in ("leftovers", "own_namespaces", "whole_lines"):
        config.pluginmanager.import_plugin(plugin)
    # A sanitizer's report must fail the test, also when it comes from a child process.
    os.environ.setdefault("ASAN_OPTIONS", "abort_on_error=0:exitcode=99:detect_leaks=1")
    os.environ.setdefault("UBSAN_OPTIONS", "print_stacktrace=1:halt_on_error=1")
    # Linux shares the processors between sessions, and each node has its own. If all workers of xdist stayed in one
    # session, they would together get the share of one node. tests/run sets this variable, and forwards Ctrl-C.
    if hasattr(config, "workerinput") and os.environ.pop("OC_OWN_SESSION", None):
        os.setsid()


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config, items):
    if path := config.getoption("only_listed"):
        listed = set(path.read_text(encoding="utf-8").splitlines())
        items[:] = [item for item in items if item.nodeid in listed]
    for item in items:
        if "shared_clusters" in item.fixturenames:  # Otherwise each worker of xdist would start these clusters.
            item.add_marker(pytest.mark.xdist_group(item.path.stem))
    # A long test, or a group, which one worker runs as a whole, would keep the others waiting if it started last.
    items.sort(key=lambda item: (item.get_closest_marker("timeout") is None,
                                 item.get_closest_marker("xdist_group") is None))


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item):
    """The files of ended clusters are removed only here, because the teardown of a fixture can fail, too."""
    report = (yield).get_result()
    for used in [*OPEN, *ENDED] if report.failed else ():
        if text := used.explain_failure():
            report.sections.append(("Clusters", text))
    while ENDED:
        ENDED.pop().remove_files()


def find_build_dir(node):
    preset = "asan" if node.get_closest_marker("sanitizers") else "release"
    return (node.config.getoption("build_dir") or cl.ROOT / "build" / preset).resolve()


def provide_clusters(node):
    timing = PRODUCTION_TIMING if node.get_closest_marker("production_timing") else RELAXED_TIMING
    created = Clusters(find_build_dir(node) / "bin", timing, node.config.getoption("keep_logs"))
    OPEN.append(created)
    yield created
    OPEN.remove(created)
    ENDED.append(created)


@pytest.fixture
def build_dir(request):
    return find_build_dir(request.node)


@pytest.fixture
def bin_dir(build_dir):
    return build_dir / "bin"


@pytest.fixture
def clusters(request):
    """Creates clusters with the build and the timing that the test's markers ask for."""
    yield from provide_clusters(request.node)


@pytest.fixture(scope="module")
def shared_clusters(request):
    """The same for a fixture that the tests of a file share. It follows the file's `pytestmark`."""
    yield from provide_clusters(request.node)


@pytest.fixture(scope="session")
def prometheus_program():
    """A function that returns the path of promtool or prometheus, and downloads Debian's package if necessary."""

    def find(name):
        done = subprocess.run([cl.ROOT / "tests/monitoring/get-promtool", name], capture_output=True, text=True,
                              timeout=240)
        if done.returncode != 0:
            pytest.skip(f"{name} is missing: {done.stderr.strip().splitlines()[-1]}")
        return done.stdout.strip()

    return find
