"""A chain is shut down and started again, with the commands of docs/everyday.md."""
import json
import time

import pytest

from procedures.hosts import Host
from procedures.page import Page
from scene import cl, scenario, wall_ms

PAGE = Page("everyday.md", "shut-the-chain-down-for-days-and-start-it-again")
WINDOW_S = 24  # L1 has a block every second.
CHAIN = {"block_time_ms": 500, "batchers": {"channel_duration": None},
         "sim": ["--l1-block-time-ms=1000", f"--sim=seq_window={WINDOW_S}"]}


def head_of(node, kind):
    return node.node_call("optimism_syncStatus")[kind]["number"]


def admits_transactions(node):
    codes = {finding["code"] for finding in json.loads(node.ctl("doctor", "--json", code=None))
             if finding["severity"] != "ok"}
    return not any(code.startswith(("chain_stalled", "chain_catching_up", "sequencing_window")) for code in codes)


def expect_on_l1(s, node, blocks):
    cl.wait_for(lambda: head_of(node, "safe_l2") >= max(e["number"] for e in blocks), 60, "the blocks to be safe")
    for event in blocks:
        block = cl.rpc(node.el_port, "eth_getBlockByNumber", hex(event["number"]), False)
        assert block["hash"] == event["hash"], f"block {event['number']} was acknowledged and replaced"


@pytest.mark.nightly
@pytest.mark.timeout(600)
@scenario(**CHAIN)
def a_shutdown_outlasts_the_sequencing_window(s):
    """No block is replaced that was built before the halt, or after the page lets users in again."""
    hosts = [Host(s, node) for node in s.c.nodes]
    first = hosts[0]
    s.wait_moving(15)
    s.c.batchers.wait_holder()
    PAGE.run(1, [first], "batcher flush")
    before, last = s.c.journal_events("acknowledged"), s.c.head()
    cl.wait_for(lambda: json.loads(PAGE.run(2, [first], "optimism_syncStatus"))["finalized_l2"]["number"] >= last,
                90, "the last block to be finalized", 1)
    PAGE.run(3, hosts, "stop")
    time.sleep(WINDOW_S + 6)

    booted_ms = wall_ms()
    PAGE.run(4, reversed(hosts), "start")
    cl.wait_for(lambda: first.status().get("leader", {}).get("id"), 30, "a leader")
    assert first.status()["halt"] and not s.c.journal_events("acknowledged", booted_ms)
    PAGE.run(5, [first], "resume")
    PAGE.require(6, "`chain_stalled`, `chain_catching_up` or a finding about the sequencing window")
    cl.wait_for(lambda: head_of(first.node, "safe_l2") > last and admits_transactions(first.node), 120,
                "the chain to catch up", 1)

    opened_ms = wall_ms()
    s.wait_moving(10)
    lead = s.c.wait_sequencer()
    assert [event["mode"] for event in lead.journal_events("admin_setRecoverMode")][-1:] != [True]
    expect_on_l1(s, lead, before + s.c.journal_events("acknowledged", opened_ms))
