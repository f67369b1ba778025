"""Short runs of the two campaigns in this folder."""
import pathlib
import subprocess

import pytest

pytestmark = pytest.mark.production_timing

HERE = pathlib.Path(__file__).parent


def test_handovers(bin_dir):
    assert subprocess.run([HERE / "handovers", "--bin-dir", bin_dir, "5"]).returncode == 0


@pytest.mark.sanitizers
def test_failovers(bin_dir):
    assert subprocess.run([HERE / "failovers", "--bin-dir", bin_dir, "--tolerance-ms", "200", "3"]).returncode == 0
