"""Checks with promtool that every code in findings.def fires an alert, whichever response the conductor chooses.

The unit test rpcd_finding_metrics shows the other half: every warning and error gets a response, unless it is the
symptom of a finding that gets one."""
import re

from situations import RULES, finding, fork_in, run_promtool, situation

DEFINITIONS = RULES.parents[2] / "rpcd/findings/findings.def"
SEVERITIES = {"page": "critical", "ticket": "warning", "reminder": "warning"}
# These also need other metrics, and have their tests in situations.py.
NEED_MORE = {"OpConductorL1EndpointUseless", "OpConductorL1EndpointBehind", "OpConductorHalted"}
MINUTES = 124  # exceeds the longest "for"
STEP_MINUTES = 4  # Prometheus forgets a sample after five.
STEPS = MINUTES // STEP_MINUTES


def expect(expression, label, values):
    samples = [{"labels": f'{{{label}="{value}"}}', "value": 1} for value in values]
    return {"expr": expression, "eval_time": f"{MINUTES}m", "exp_samples": samples}


def check_every_finding(promtool, directory):
    """Each code and response is a cluster of its own, in which two members report the finding."""
    codes = re.findall(r'^FINDING\(\w+, "(\w+)"', DEFINITIONS.read_text(), re.M)
    assert len(codes) == DEFINITIONS.read_text().count("\nFINDING(") > 100
    inputs, checks = [], []
    for response, severity in SEVERITIES.items():
        jobs = {f"{code}-{response}": code for code in codes}
        inputs += [finding(code, response, f"1x{STEPS}", "a", reporter, job)
                   for job, code in jobs.items() for reporter in "ab"]
        # A page may have a warning beside it, as a fork has, but anything else is a single alert.
        wanted = ',severity="critical"' if response == "page" else ""
        firing = f'ALERTS{{job=~".*-{response}",alertstate="firing"'
        checks.append(expect(f'count by (job) (max_over_time({firing}{wanted}}}[{MINUTES}m]))', "job", jobs))
        checks.append(expect(f'group by (job) ({firing},severity="{severity}"}})', "job", jobs))
    for code in ("rollup_config_differs", "execution_fork_differs"):
        inputs += fork_in(f"80000x{STEPS}", f"{code}-page")
    selecting = set(re.findall(r"alert: (\w+)\n\s+expr: .*op_conductor_finding", RULES.read_text())) - NEED_MORE
    checks.append(expect('group by (alertname) (ALERTS{alertstate="firing"})', "alertname", selecting))
    test = situation("every finding fires an alert", inputs, *checks, interval=f"{STEP_MINUTES}m")
    run_promtool(promtool, test, directory)
    print(f"each of the {len(codes)} findings fires one alert for each of the {len(SEVERITIES)} responses", flush=True)


def test_every_finding(tmp_path, prometheus_program):
    check_every_finding(prometheus_program("promtool"), tmp_path)
