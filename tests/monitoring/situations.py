"""Checks with promtool all the alerts that a situation raises. alerts_test.yml tests one alert at a time."""
import json
import pathlib
import subprocess

import pytest

from report import as_id

RULES = pathlib.Path(__file__).resolve().parents[2] / "packaging/prometheus/op-conductor-alerts.yml"
OP_NODE, PEER = ',worker="op-node"', ',server="b"'


def series(name, values, labels="", instance="a", job="mainnet"):
    return {"series": f'{name}{{job="{job}",instance="{instance}"{labels}}}', "values": values}


def metric(name, *args, **labels):
    return series(f"op_conductor_{name}", *args, **labels)


def finding(code, response, values, member="", instance="a", job="mainnet"):
    labels = f',code="{code}",member="{member}",own="{str(member == instance).lower()}",response="{response}"'
    return metric("finding", values, labels, instance, job)


def fork_in(seconds, job="mainnet"):
    return [metric(f"{name}_left_seconds", seconds, job=job) for name in ("rollup_config", "execution_fork")]


def count(time, total):
    """So many alerts are firing, whatever their names."""
    return {"expr": 'count(ALERTS{alertstate="firing"})', "eval_time": time,
            "exp_samples": [{"labels": "{}", "value": total}]}


def check(selector, time, alerts):
    return {"expr": f"group by (alertname) ({selector})", "eval_time": time,
            "exp_samples": [{"labels": f'{{alertname="OpConductor{name}"}}', "value": 1} for name in alerts]}


def at(time, *alerts):
    """Exactly these alerts are firing."""
    return check('ALERTS{alertstate="firing"}', time, alerts)


def until(time, *alerts):
    """Exactly these alerts have fired so far."""
    return check(f'max_over_time(ALERTS{{alertstate="firing"}}[{time}])', time, alerts)


def situation(name, inputs, *checks, interval="10s"):
    return {"name": name, "interval": interval, "input_series": inputs, "promql_expr_test": checks}


VANISHES = metric("up", "1x5 stale")
FOLLOWER = [metric("leader", "0x60"), metric("sequencing", "0x60")]
HEAD_STOPS_AT_5M = metric("unsafe_head_number", "0+5x30 150x30")
OP_NODE_DOWN = [metric("worker_up", "1x5 0x60", OP_NODE)]
SEQUENCES = metric("sequencing", "1x60")
NO_BLOCK = [metric("node_unsafe_head_number", "0x60"), metric("unsafe_head_number", "0x60")]
TERMS = metric("raft_term", "1+1x6 7x30")

SITUATIONS = [
    situation("all scrapes fail, beside a healthy cluster",
              [VANISHES, series("up", "1x5 0x30"), metric("up", "1x40", job="testnet")],
              at("90s", "ClusterDown"), at("5m", "ClusterDown", "Gone")),
    situation("vanished targets page until one returns", [metric("up", "1 stale _x100 1")],
              at("100h", "ClusterDown"), at("102h"), interval="1h"),
    situation("a retired job stays retired", [VANISHES, series("job:op_conductor_retired", "_x18 1x3 stale")],
              at("2m", "ClusterDown"), at("3m"), at("10m")),
    situation("Prometheus starts during the outage", [series("up", "0x30", job="op-conductor")],
              until("3m", "Gone"), at("4m", "Gone", "ClusterDown")),
    situation("other jobs do not page", [series("up", "0x60"), series("up", "1x5 0x60", job="op-conductor-mon")],
              until("10m", "Gone")),
    situation("all conductors are in a crash loop",
              [metric("up", "1 stale _ " * 10), metric("leader", "0 stale _ " * 10),
               metric("unsafe_head_number", "7 stale _ 0 stale _ " * 5)], at("2m", "HeadStandsStill")),
    situation("an unscraped leader pages only when it fails",
              [*FOLLOWER, HEAD_STOPS_AT_5M, metric("following", "1x30 0x30"),
               metric("following_sequencer", "1x30 0x30")], until("5m"), at("330s", "NoLeader", "NobodySequences")),
    situation("an unscraped leader does not sequence",
              [*FOLLOWER, metric("following", "1x30"), metric("following_sequencer", "0x30")],
              until("1m", "NobodySequences")),
    situation("a short rewind is no stall", [metric("unsafe_head_number", "100+5x20 150+15x20")], until("6m")),
    situation("op-node is down on a drained node", [*OP_NODE_DOWN, metric("drained", "1x60")], until("10m")),
    situation("node stop", [*OP_NODE_DOWN, metric("node_stopped", "0x5 1x60")], until("10m")),
    situation("a drain excuses no other node",
              [*OP_NODE_DOWN, metric("drained", "1x60", instance="b"), metric("drained", "1x60", job="testnet")],
              at("2m", "WorkerDown")),
    situation("a drained node must still vote",
              [metric("worker_up", "0x9", ',worker="consensus"'), metric("drained", "1x9")], at("1m", "WorkerDown")),
    situation("op-node does not return from a requested restart",
              [*OP_NODE_DOWN, metric("worker_restarts_total", "0x5 1x60", OP_NODE),
               metric("worker_failures_total", "0x60", OP_NODE)], until("3m"), at("5m", "WorkerDown")),
    situation("op-node does not return from a crash",
              [*OP_NODE_DOWN, metric("worker_failures_total", "0x5 1x60", OP_NODE)],
              at("90s", "WorkerDown", "WorkerRestarted")),
    situation("a drained node stays down",
              [metric("up", "1x40"), series("up", "1 0x40", instance="b"), metric("drained", "1 stale", instance="b"),
               metric("peer_contact_age_seconds", "0+60x40", PEER), metric("peer_drained", "1x40", PEER)],
              until("30m"), at("33m", "Gone", "PeerLost"), interval="1m"),
    situation("a member has been down since before this conductor started",
              [metric("peer_queued_bytes", "0x20", PEER), series("process_start_time_seconds", "0x20")],
              until("1m"), at("2m", "PeerLost")),
    situation("a removed node hears from nobody",
              [metric("peer_contact_age_seconds", "0+10x30", PEER), metric("removed", "1x30")], until("5m")),
    situation("planned transfers", [TERMS, metric("failovers_total", "0x36")], until("5m")),
    situation("failovers that different members count",
              [TERMS, *(metric("failovers_total", "0 0 1 1 2x30", instance=name) for name in "ab")],
              at("2m", "LeadershipUnsettled")),
    situation("a new chain waits for its genesis time",
              [SEQUENCES, metric("node_unsafe_lag_seconds", "0x30 1 0x29"), metric("healthy", "1x60"),
               metric("node_unsafe_head_number", "0x31 5+5x28"), metric("unsafe_head_number", "0x31 5+5x28")],
              until("10m")),
    situation("the genesis time passes without a block",
              [SEQUENCES, *NO_BLOCK, metric("node_unsafe_lag_seconds", "0x30 10+10x29"), metric("healthy", "1x60")],
              until("5m"), at("7m", "HeadStandsStill")),
    situation("the op-nodes of a new cluster have no head",
              [*NO_BLOCK, metric("node_unsafe_lag_seconds", "0x60"), metric("healthy", "0x60")],
              at("5m", "HeadStandsStill")),
    situation("a node at genesis excuses no chain that has blocks",
              [metric("node_unsafe_head_number", "0x60"), metric("node_unsafe_lag_seconds", "0x60"),
               metric("healthy", "1x60"), HEAD_STOPS_AT_5M], at("7m", "HeadStandsStill")),
    situation("a shadowing cluster has neither blocks nor a leader",
              [metric("shadowing", "1x60"), metric("leader", "0x60"), metric("sequencing", "1x30 0x30"),
               metric("unsafe_head_number", "0+5x5 0x55")],
              until("10m")),
    situation("a single sequencer builds the blocks before the switch, and then stops",
              [SEQUENCES, metric("unsafe_head_number", "0x60"), metric("node_unsafe_head_number", "9+5x30 159x30")],
              until("5m"), at("7m", "HeadStandsStill")),
    situation("a sequencer that has stopped committing is no migration",
              [SEQUENCES, HEAD_STOPS_AT_5M, metric("node_unsafe_head_number", "0+5x60")], at("7m", "HeadStandsStill")),
    situation("one emptied node that looks to Go excuses no stall",
              [metric("shadowing", "1x60", instance="b"), metric("shadowing", "0x60"), HEAD_STOPS_AT_5M],
              at("7m", "HeadStandsStill")),
    situation("the chain catches up after a long halt, then stops gaining",
              [metric("halted", "1x11 0x80"), metric("sequencing", "0x11 1x80"), metric("ready", "0x90"),
               metric("node_unsafe_lag_seconds", "3000+10x11 3100-50x36 1300x40")],
              until("8m", "Halted"), at("12m", "NoSpare")),
    situation("three members report one fault",
              [finding("clock_skew", "ticket", "1x40", "b", name) for name in "abc"],
              until("4m"), at("6m", "FindingTicket"), count("6m", 1)),
    situation("a member's own finding replaces what the others see",
              [finding("paused", "reminder", "1x40", "b", "b"), finding("member_not_ready", "fallback", "1x40", "b")],
              until("29m"), at("31m", "Paused"), interval="1m"),
    situation("a member's own finding does not hide a fault that only the others see",
              [finding("paused", "reminder", "1x9", "b", "b"), finding("member_not_reporting", "ticket", "1x9", "b")],
              at("6m", "FindingTicket"), interval="1m"),
    situation("a member that exports no findings is not ready",
              [finding("member_not_ready", "fallback", "1x9", "b")], at("6m", "FindingTicket"), interval="1m"),
    situation("a symptom raises no alert", [finding("unhealthy", "none", "1x60", "a")], until("10m")),
    situation("a rule that needs no finding stands for it",
              [metric("peer_contact_age_seconds", "10+10x60", PEER),
               finding("member_unreachable", "ticket", "1x60", "b")],
              until("10m", "PeerLost")),
    situation("a superseded cluster pages once", [metric("halted", "1x30"), finding("superseded", "page", "1x30")],
              until("5m", "Superseded")),
    situation("op-batcher fails on each candidate in turn, and then has no funds",
              [finding("batcher_not_running", "page", "1 1 stale 1 stale"),
               finding("batcher_not_loading", "page", "_x4 1 1 stale"),
               *(finding("batcher_funds_empty", "page", "_x6 1x9", instance=name) for name in "ab")],
              until("4m"), at("5m", "BatcherFails"), until("15m", "BatcherFails"), count("15m", 1), interval="1m"),
    situation("op-batcher is down for two minutes", [finding("batcher_not_running", "page", "1 1 1 stale")],
              until("10m"), interval="1m"),
    situation("a rolling change on the last day before a fork has half an hour",
              [finding("rollup_config_differs", "page", "1x40"), *fork_in("80000-60x40")],
              until("30m"), at("32m", "ForkAtRisk"), interval="1m"),
    situation("a difference appears ten minutes before the fork",
              [finding("rollup_config_differs", "page", "1x9"), *fork_in("600-60x9")],
              at("2m", "ForkAtRisk"), interval="1m"),
    situation("an L1 endpoint is silent, and therefore behind",
              [finding("l1_endpoint_faulty", "ticket", "1x60", "a"), metric("l1_endpoint_lag_blocks", "9x60"),
               metric("l1_endpoint", "1x60", ',state="silent"')], until("10m", "L1EndpointUseless")),
    situation("an L1 endpoint is stuck",
              [finding("l1_endpoint_faulty", "ticket", "1x60", "a"), metric("l1_endpoint_lag_blocks", "9x60")],
              until("10m", "L1EndpointBehind")),
]


def run_promtool(promtool, test, directory):
    file = directory / "test.yml"
    file.write_text(json.dumps({"rule_files": [str(RULES)], "evaluation_interval": test["interval"], "tests": [test]}))
    assert subprocess.run([promtool, "test", "rules", file]).returncode == 0


@pytest.mark.parametrize("test", SITUATIONS, ids=lambda test: as_id(test["name"]))
def test_situation(test, tmp_path, prometheus_program):
    run_promtool(prometheus_program("promtool"), test, tmp_path)
