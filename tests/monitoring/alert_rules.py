"""Checks the alert rules with promtool, and runs their unit tests."""
import pathlib
import subprocess

import pytest

from situations import RULES

UNIT_TESTS = sorted(pathlib.Path(__file__).parent.glob("*_test.yml"))


def test_syntax(prometheus_program):
    assert subprocess.run([prometheus_program("promtool"), "check", "rules", RULES]).returncode == 0


@pytest.mark.timeout(900)
@pytest.mark.parametrize("file", UNIT_TESTS, ids=lambda file: file.stem)
def test_rules(file, prometheus_program):
    assert subprocess.run([prometheus_program("promtool"), "test", "rules", file]).returncode == 0
