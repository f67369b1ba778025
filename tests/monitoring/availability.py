"""Checks with promtool the query for availability in docs/monitoring.md."""
import json
import pathlib
import re
import subprocess

import pytest

from report import as_id
from situations import series

PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs/monitoring.md"
MONTH_S = 30 * 86400


def stalls(values, **labels):
    """The series has one sample a day."""
    return series("op_conductor_stall_duration_seconds_sum", values, **labels)


MONTHS = {
    "no stall": ([stalls("0x40")], {"mainnet": 0}),
    "two members end stalls": ([stalls("0x19 60x20"), stalls("0x29 30x10", instance="b")], {"mainnet": 90}),
    "a stall is older than a month": ([stalls("0x4 600x14 660x20")], {"mainnet": 60}),
    "a conductor restarts": ([stalls("0x14 60x4 0x9 30x10")], {"mainnet": 90}),
    "a member is replaced": ([stalls("0x14 60x4"), stalls("_x20 0x9 30x10", instance="b")], {"mainnet": 90}),
    "another cluster stalls": ([stalls("0x40"), stalls("0x19 60x20", job="testnet")], {"mainnet": 0, "testnet": 60}),
}


@pytest.mark.parametrize("name", MONTHS, ids=as_id)
def test_availability(name, tmp_path, prometheus_program):
    """Prometheus extrapolates at the ends of a series, so the lost seconds are rounded to multiples of 30."""
    [query] = re.findall(r"^```promql\n(.*?)^```", PAGE.read_text(encoding="utf-8"), re.M | re.S)
    inputs, lost_s = MONTHS[name]
    check = {"expr": f"round((1 - ({query})) * {MONTH_S}, 30)", "eval_time": "40d",
             "exp_samples": [{"labels": f'{{job="{job}"}}', "value": value} for job, value in lost_s.items()]}
    file = tmp_path / "test.yml"
    file.write_text(json.dumps({"evaluation_interval": "1d",
                                "tests": [{"interval": "1d", "input_series": inputs, "promql_expr_test": [check]}]}))
    assert subprocess.run([prometheus_program("promtool"), "test", "rules", file]).returncode == 0
