"""A pytest plugin that runs each test with the marker `namespaces` in new namespaces.

A process cannot always return from a namespace, and a worker of xdist runs many tests. So such a test gets a pytest
process of its own. Its fixtures are set up in both processes, and must therefore not rely on the namespaces.
"""
import os
import subprocess
import sys

import pytest

INSIDE = "OC_IN_OWN_NAMESPACES"
SKIPPED = 77


def is_inside():
    return INSIDE in os.environ


def pytest_pyfunc_call(pyfuncitem):
    marker = pyfuncitem.get_closest_marker("namespaces")
    if marker is None:
        return None
    if is_inside():
        if "net" in marker.args:
            subprocess.run(["ip", "link", "set", "lo", "up"], check=True, timeout=60)
        return None
    run_inside(pyfuncitem, marker.args)
    return True


def run_inside(item, kinds):
    unshare = ["unshare", *(f"--{kind}" for kind in kinds)]
    if os.geteuid() != 0:
        unshare += ["--map-current-user", "--keep-caps"]
    probe = subprocess.run([*unshare, "true"], capture_output=True, text=True, timeout=60)
    if probe.returncode != 0:
        pytest.skip(f"this test needs namespaces: {probe.stderr.strip()}")
    options = ["--keep-logs"] if item.config.getoption("keep_logs") else []
    if build_dir := item.config.getoption("build_dir"):
        options.append(f"--build-dir={build_dir.resolve()}")
    code = subprocess.run([*unshare, sys.executable, "-m", "pytest", "-q", "-s", "-rs", *options,
                           f"{item.path}::{item.name}"], env={**os.environ, INSIDE: "1"}).returncode
    if code == SKIPPED:
        pytest.skip("the test was skipped inside its namespaces")
    if code != 0:
        pytest.fail("The test failed inside its namespaces. Its output has the details.", pytrace=False)


def pytest_sessionfinish(session):
    if is_inside() and session.config.pluginmanager.get_plugin("terminalreporter").stats.get("skipped"):
        session.exitstatus = SKIPPED
