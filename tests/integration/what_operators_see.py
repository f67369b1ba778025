"""Warnings, log lines and reports that an operator depends on, and noise that would hide them."""
import json
import os
import re
import signal
import subprocess

import pytest

import certificates
from support import cl


def find_codes(node):
    return {finding["code"] for finding in json.loads(node.ctl("doctor", "--json", code=None))}


def test_report_has_the_backtrace(clusters):
    with clusters.running(nodes=1) as c:
        node = c.wait_sequencer()
        node.kill_child("healthd", signal.SIGSEGV)
        line = cl.wait_for(lambda: re.search(r"crashed: .* frames [0-9a-fx ?]+", node.log_text()), 20, "the backtrace")
        cl.wait_for(lambda: line[0] in node.ctl("report", "-"), 20, "the backtrace in the report")


def test_unreadable_origins(clusters):
    with clusters.running(nodes=1) as c:
        node = c.wait_sequencer()
        c.wait_blocks(3, 20)
        assert "l1_origins_unreadable" not in find_codes(node)
        node.call("conductor_pause")
        node.node_call("admin_stopSequencer")
        for _ in range(2):
            envelope = node.call("conductor_latestUnsafePayload")
            head = envelope["executionPayload"]
            head.update(parentHash=head["blockHash"], blockHash="0x" + os.urandom(32).hex(),
                        blockNumber=hex(int(head["blockNumber"], 16) + 1), transactions=["0x7ec0"])
            node.call("conductor_commitUnsafePayload", envelope)
        runbook = "/runbooks.md#l1_origins_unreadable"
        cl.wait_for(lambda: runbook in node.ctl("doctor", code=None), 10, "the warning")


@pytest.mark.parametrize("age_days", [0, 4])
def test_short_lived_certificates(clusters, age_days):
    """A day is left. That is reason to warn only if it is less than a quarter of the lifetime."""
    with clusters.unstarted(nodes=1) as c:
        node, ca = c.nodes[0], certificates.Authority(c.dir / "ca")
        files = ca.issue(node.name, 1, age_days)
        node.start(True, certificates.flags(*files, ca.cert) + certificates.rpc_flags(*files))
        node.wait_leading()
        warnings = {"certificate_expiring", "rpc_certificate_expiring"}
        assert find_codes(node) & warnings == (warnings if age_days else set())
        assert node.log_text().count("expires soon") == (2 if age_days else 0)


def test_passed_checks_are_rarely_logged(clusters):
    with clusters.running(nodes=1, flags=["--log.level=debug", "--log.format=logfmt"]) as c:
        def find_levels():
            levels = re.findall(r'lvl=(\w+) msg="sequencer is healthy"', c.nodes[0].log_text())
            return levels if levels.count("debug") >= 3 else None

        assert cl.wait_for(find_levels, 30, "repeated checks at the debug level")[0] == "info"


@pytest.mark.production_timing
def test_log_of_a_crash_and_a_lost_quorum(clusters):
    with clusters.running(block_time_ms=500, flags=["--log.format=logfmt"]) as c:
        first = c.wait_sequencer()
        others = [n for n in c.nodes if n is not first]
        first.kill_tree()
        survivor = c.wait_sequencer(not_this=first)
        warning = f'lvl=warn msg="Lost contact with the leader" leader_id={first.name}'
        assert any(warning in n.log_text() for n in others)

        second = next(n for n in others if n is not survivor)
        second.kill_tree()
        error = re.compile(r'lvl=error msg="Quorum is lost.* unreachable=(\S+)')
        lost = cl.wait_for(lambda: error.search(survivor.log_text()), 20, "the lost quorum in the log")
        assert set(lost[1].split(",")) == {first.name, second.name}
        first.start()
        second.start()
        cl.wait_for(lambda: "Quorum is back" in survivor.log_text()[lost.end():], 30, "the quorum's return in the log")
        c.wait_blocks(2, 30)


def test_name_that_needs_quotes(clusters):
    with clusters.unstarted(nodes=1) as c:
        c.nodes[0].dir.mkdir(exist_ok=True)
        for name, is_warned in (("a;b", True), ("a-b.c_1", False)):
            command = c.nodes[0].command(extra=[f"--raft.server.id={name}", "--check"])
            done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=True)
            assert ("a shell interprets" in done.stdout + done.stderr) == is_warned
