"""What doctor says of the whole cluster, asked on one node."""
import json
import os
import signal

import pytest

from support import cl

pytestmark = pytest.mark.sanitizers


def findings(node, code, *names):
    return json.loads(node.ctl("--json", "doctor", *names, code=code))


def texts(found, check):
    return "\n".join(f["text"] for f in found if f["check"] == check)


def problems(found):
    return [f["check"] for f in found if f["severity"] != "ok"]


def sees_all_ready(node):
    status = node.try_status()
    records = [m["record"] for m in status["servers"]] if status and status["health_reason"] == "ok" else []
    if not records or not all(r and r["age_ms"] < 1000 and r["ready_reason"] == "ready" for r in records):
        return False
    heads = [(r["unsafe_head"] or {"number": 0})["number"] for r in records]
    return max(heads) - min(heads) <= 1  # a member that has restarted is ready before it has caught up


def wait_ready(c):
    cl.wait_for(lambda: all(sees_all_ready(n) for n in c.nodes), 30, "all members to be ready")


def check_settings(c, asked, odd):
    assert "3 of 3 members were asked, and agree" in texts(findings(asked, 0), "settings")
    assert odd.stop() == 0
    cl.wait_for(lambda: not any(m["id"] == odd.name and m["contact_age_ms"] <= 2000
                                for m in asked.status()["servers"]), 10, "the silence")
    assert f"the settings of {odd.name} were not compared" in texts(findings(asked, 4), "settings")

    secrets = c.dir / "other.hex"
    secrets.touch(mode=0o600)
    secrets.write_text(f"{os.urandom(32).hex()}\n", encoding="ascii")
    odd.start(extra=("--healthcheck.min-peer-count=2", f"--rpc.jwt-secret={secrets}"))
    cl.wait_for(lambda: sees_all_ready(asked), 30, "its return")
    assert texts(findings(asked, 0), "secret").startswith(f"{odd.name} shares no token secret")

    secrets.write_text(f"{secrets.read_text()}{c.secret.hex()}\n", encoding="ascii")
    odd.process.send_signal(signal.SIGHUP)
    wait_ready(c)
    found = findings(asked, 0)
    assert "differ in --healthcheck.min-peer-count: " in texts(found, "settings"), found
    assert f"2 on {odd.name}" in texts(found, "settings"), found
    assert texts(found, "secret") == f"two token secrets are still accepted by {odd.name}", found


def check_orders(c, asked, other):
    leader = c.leader()
    leader.call("conductor_drain", other.name)
    cl.wait_for(lambda: asked.status()["drained"], 10, "the drain")
    assert problems(findings(asked, 5, other.name)) == ["drained"]
    leader.call("conductor_undrain", other.name)
    wait_ready(c)

    leader.call("conductor_halt", "an exploit")
    cl.wait_for(lambda: all(n.status()["health_reason"] == "unsafe_lag" for n in c.nodes), 20, "old heads")
    for node in c.nodes:
        found = findings(node, 5, *(n.name for n in c.nodes))
        assert problems(found) == ["halt"] and texts(found, "halt").endswith(": an exploit"), found
    assert f"{other.name}: all processes are running" in texts(findings(asked, 5, other.name), "process")
    leader.call("conductor_endHalt")
    c.wait_blocks(2, 30)


@pytest.mark.smoke
def test_whole_cluster(clusters):
    flags = ["--healthcheck.unsafe-interval=5"]
    with clusters.running(block_time_ms=500, tokens=True, flags=flags) as c:
        asked, other = (n for n in c.nodes if n is not c.leader())
        wait_ready(c)
        check_settings(c, asked, other)
        check_orders(c, asked, other)
