"""Checks that each start of the installed service first loads tcp_bbr, and that the service does not depend on that.

systemd-analyze computes the jobs of a start without running them, so this machine's kernel stays as it is.
"""
import os
import pathlib
import re
import shutil
import subprocess

import pytest

UNIT = pathlib.Path(__file__).resolve().parents[2] / "packaging/systemd/op-conductor.service"
LOADER = "modprobe@tcp_bbr.service"
pytestmark = pytest.mark.skipif(shutil.which("systemd-analyze") is None, reason="systemd-analyze is missing")


def plan_start(directory, has_loader):
    """Returns the units that a start of the service starts, and the service's kinds of dependency on the loader."""
    (directory / UNIT.name).write_text(re.sub(r"=/usr/bin/\S+", "=/bin/true", UNIT.read_text()))
    (directory / "sysinit.target").write_text("[Unit]\nDefaultDependencies=no\n")
    if has_loader:
        (directory / "modprobe@.service").write_text("[Unit]\nDefaultDependencies=no\n[Service]\nExecStart=/bin/true\n")
    environment = {**os.environ, "SYSTEMD_UNIT_PATH": str(directory), "SYSTEMD_LOG_LEVEL": "debug"}
    done = subprocess.run(["systemd-analyze", "verify", "--man=no", UNIT.name], cwd=directory, env=environment,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60)
    assert done.returncode == 0, done.stdout
    return (set(re.findall(r"Installed new job (\S+)/start", done.stdout)),
            set(re.findall(rf"^\s+(\w+): {re.escape(LOADER)}", done.stdout, re.M)) - {"References"})


def test_bbr_is_loaded_before_each_start(tmp_path):
    """With any stronger dependency than Wants, a failure of the loader would keep the conductor from starting."""
    started, dependencies = plan_start(tmp_path, has_loader=True)
    assert {UNIT.name, LOADER} <= started and dependencies == {"Wants", "After"}


def test_service_starts_where_systemd_cannot_load_modules(tmp_path):
    started, _ = plan_start(tmp_path, has_loader=False)
    assert UNIT.name in started and LOADER not in started
