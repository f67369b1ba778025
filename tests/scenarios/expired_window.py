"""No batch reaches L1 for a whole sequencing window. The cluster turns op-node's recover mode on, and off again."""
import signal
import time

import pytest

from scene import cl, scenario

WINDOW = 4  # L1 blocks of 3 s
CHAIN = {"block_time_ms": 500}
# An op-node that restarts has these switches again.
NO_BATCHER = CHAIN | {"sim": ["--sim=safe_after_blocks=2", "--sim=last_batched=30", f"--sim=seq_window={WINDOW}"]}
SET_MODE = "admin_setRecoverMode"


def modes(node):
    return [event["mode"] for event in node.journal_events(SET_MODE)]


def wait_mode(node, is_on):
    cl.wait_for(lambda: modes(node)[-1:] == [is_on], 60, f"recover mode {is_on} on {node.name}", 0.1)


def stop_batcher(s):
    s.wait_moving(15)
    s.switch_all(safe_after_blocks=2, last_batched=s.c.head() + 2)
    s.switch_all(seq_window=WINDOW)


def wait_rewind(s):
    """Returns the time of the rewind that the expiry cannot but cause."""
    cl.wait_for(lambda: any("Gave up blocks" in n.log_text() for n in s.c.nodes), 60, "the first rewind", 0.05)
    return int(time.time() * 1000)


def expect_blocks_stay(s, since_ms, count=12):
    """Waits until L1 has derived the first blocks that were acknowledged since then."""
    first = cl.wait_for(lambda: s.c.journal_events("acknowledged", since_ms), 30, "a block", 0.1)[0]["number"]
    node = s.c.wait_sequencer()
    cl.wait_for(lambda: node.node_call("optimism_syncStatus")["safe_l2"]["number"] > first + count, 60, "derivation")
    for event in s.c.journal_events("acknowledged", since_ms):
        block = cl.rpc(node.el_port, "eth_getBlockByNumber", hex(event["number"]), False)
        assert block and block["hash"] == event["hash"], f"block {event['number']} was acknowledged and replaced"


def expect_start_in_recover_mode(s, node):
    s.wait_ready(node)
    if (lead := s.c.wait_sequencer()) is not node:
        s.transfer(lead, node)
    assert s.c.wait_sequencer() is node
    events = [event["event"] for event in node.journal_events("start", "sequencer_started", SET_MODE)]
    assert events[-2:] == [SET_MODE, "sequencer_started"] and modes(node)[-1]


@pytest.mark.other_clients("kona", "base")
@scenario(**NO_BATCHER)
def an_expired_window_ends_by_itself(s):
    """The first rewind is the only one. A mode that an operator has set on another node stays on."""
    expect_blocks_stay(s, wait_rewind(s), count=40)
    lead = s.c.wait_sequencer()
    assert all(modes(lead))
    bystander = next(n for n in s.others(lead) if not modes(n))
    bystander.node_call(SET_MODE, True)
    s.switch_all(last_batched=0)
    wait_mode(lead, False)
    s.wait_moving(10)
    assert modes(bystander) == [True] and not modes(lead)[-1]
    assert "recover mode off" in lead.ctl("events")


@scenario(**NO_BATCHER)
def recover_mode_precedes_every_start(s):
    """A transfer and a restart of op-node replace no block. A former leader turns its mode off too."""
    first = s.c.wait_sequencer()
    second = s.others(first)[0]
    s.transfer(first, second)
    assert not any(modes(n) for n in s.c.nodes), "an ordinary start makes no extra call"
    since_ms = wait_rewind(s)
    s.wait_moving(30)
    for node in (second, first):
        expect_start_in_recover_mode(s, node)
    s.wait_restarted(first, first.kill_child("op-node", signal.SIGKILL))
    expect_start_in_recover_mode(s, first)
    expect_blocks_stay(s, since_ms)
    s.switch_all(last_batched=0)
    for node in (first, second):
        wait_mode(node, False)


@scenario(**CHAIN)
def recover_mode_ends_after_a_restart_of_the_conductor(s):
    """The chain recovers while the conductor that has set the mode is down."""
    stop_batcher(s)
    wait_rewind(s)
    s.wait_moving(10)  # Leadership can move at the expiry, if the leader's op-node is the first to see it.
    lead = s.c.wait_sequencer()
    wait_mode(lead, True)
    lead.stop()
    successor = s.c.wait_sequencer(not_this=lead)
    for node in s.others(lead):
        s.switch(node, last_batched=0)
    wait_mode(successor, False)
    assert modes(lead)[-1]
    s.start(lead)
    wait_mode(lead, False)


@scenario(**NO_BATCHER)
def a_client_without_recover_mode_does_not_sequence(s):
    """The chain stands rather than grow on doomed blocks, until a voter has the method."""
    s.switch_all(no_recover_mode=1)
    since_ms = wait_rewind(s)
    cl.wait_for(lambda: sum(f"{SET_MODE} failed" in n.log_text() for n in s.c.nodes) > 1, 60, "two refusals", 0.2)
    assert not s.c.journal_events("acknowledged", since_ms)
    able = s.others(s.c.wait_leader())[0]
    able.kill_child("op-node", signal.SIGKILL)  # It returns without the switch, as after an upgrade.
    assert s.c.wait_sequencer(60) is able
    expect_blocks_stay(s, since_ms)


@scenario(**CHAIN)
def a_paused_leader_gets_recover_mode_without_a_stop(s):
    """The operator controls a paused conductor's sequencer, but its blocks are still acknowledged."""
    lead = s.c.wait_sequencer()
    lead.call("conductor_pause")
    stop_batcher(s)
    wait_mode(lead, True)
    assert not s.count(lead, "sequencer_stopped")
    s.switch_all(last_batched=0)
    lead.call("conductor_resume")
    wait_mode(lead, False)
