"""Only a committed block is progress. A leader without any gives way, unless no other node could do better."""
import itertools
import signal
import time
import types

import pytest

from blocks import wait_acknowledged
from scene import OutsideNode, cl, scenario, wall_ms

pytestmark = pytest.mark.production_timing

BATCHER = {"last_batched": 0}
SAFE_LAG = 25
LIMIT = f"--sequencer.max-safe-lag={SAFE_LAG}"
SOON_OLD = ["--healthcheck.unsafe-interval=3"]
TRY_S = 12  # so long may a leader try whose old head does not get younger
FIRST_BACKOFF_S = 10


@scenario(block_time_ms=1000)
def all_commits_are_refused(s):
    """The leader's client commits an old block whenever it runs, and does not answer the stop that follows. Another
    node takes over, also when an operator gives leadership back."""
    s.wait_moving(5)
    stuck = s.c.wait_sequencer()
    heir = s.failover("all commits are refused", lambda n: s.switch(n, commit_old_block=1, hang_stop=1))
    assert s.count(stuck, "commit_failed") > 0 and "commits a block of another branch" in stuck.log_text()
    assert next(m for m in heir.status()["servers"] if m["id"] == stuck.name)["record"]["fitness"]["failures"] == 1
    s.wait_ready(stuck)

    def give_back():
        assert s.transfer(heir, stuck) is None
        cl.wait_for(lambda: stuck.name in s.starts(since_ms), 10, f"{stuck.name} to try again")

    since_ms = wall_ms()
    s.cost("an operator gives leadership back", give_back, lambda: wait_acknowledged(s), 30)
    assert s.costs[-1]["gap_ms"] <= cl.single_fault_gap_ms(s.c.block_time_ms)
    assert s.starts(since_ms).count(stuck.name) == 1
    s.switch(stuck, commit_old_block=0, hang_stop=0)


def no_batcher(s):
    """Names a block that is not safe yet. If the batcher stopped at once, each simulator would do so when its switch
    arrives, and one that had derived a block more would rightly take over."""
    return {"last_batched": s.chain_head() - 2}


def safe_lag(node):
    status = node.node_call("optimism_syncStatus")
    return status["unsafe_l2"]["number"] - status["safe_l2"]["number"]


def limit_holds(s):
    s.wait_moving(15)
    with s.no_handover() as lead:
        s.switch_all(**no_batcher(s))
        cl.wait_for(lambda: safe_lag(lead) >= SAFE_LAG, 20, "the limit")
        time.sleep(3 + TRY_S + 3)  # the head gets old, and no younger
        assert safe_lag(lead) == SAFE_LAG, f"a lag of {safe_lag(lead)} blocks"
        assert lead.status()["waits_for"] == "safe_head"
        s.cost("the batcher is back", lambda: s.switch_all(**BATCHER), lambda: s.leads_for(lead, 4), 30)


@scenario(flags=SOON_OLD, sim=[LIMIT])
def safe_lag_limit_of_a_managed_op_node(s):
    """The batcher is down, and op-node stops at the --sequencer.max-safe-lag of its command line. Its conductor keeps
    leading, since each start would build one more block. If it dies, the next leader builds just that one."""
    limit_holds(s)
    lead = s.c.wait_sequencer()
    s.switch_all(**no_batcher(s))
    cl.wait_for(lambda: safe_lag(lead) >= SAFE_LAG, 20, "the limit")
    head = s.el_head(lead)
    lead.kill_tree()
    s.c.wait_sequencer(not_this=lead)
    with s.no_handover():
        time.sleep(6)
    assert s.chain_head() <= head + 1
    for n in s.others(lead):
        s.switch(n, **BATCHER)
    s.wait_moving(5)


@scenario(form=False, flags=SOON_OLD)
def safe_lag_limit_in_the_environment(s):
    """The same, with the limit in OP_NODE_SEQUENCER_MAX_SAFE_LAG."""
    for n in s.c.nodes:
        n.preloaded = types.SimpleNamespace(bin_dir=s.c.bin_dir, env={"OP_NODE_SEQUENCER_MAX_SAFE_LAG": str(SAFE_LAG)})
    s.begin()
    limit_holds(s)


@scenario(form=False, flags=[*SOON_OLD, LIMIT], kinds=dict.fromkeys(range(3), OutsideNode))
def safe_lag_limit_by_a_flag(s):
    """The same, with op-nodes that run on their own. The conductors have the flag, too."""
    for n in s.c.nodes:
        n.start_op_node("--sequencer.stopped", LIMIT)
    s.begin()
    limit_holds(s)


@scenario(block_time_ms=500, flags=SOON_OLD, sim=[LIMIT])
def leader_alone_at_the_safe_lag_limit(s):
    """Only the leader's safe head stands still. At the limit, another node takes over. That one stays although it has
    no peers later, because the first one could not build."""
    s.wait_moving(5)
    stuck = s.c.wait_sequencer()
    s.cost("only the leader gets no batches", lambda: s.switch(stuck, **no_batcher(s)),
           lambda: s.c.wait_sequencer(30, not_this=stuck), 30)
    assert s.costs[-1]["gap_ms"] <= cl.single_fault_gap_ms(s.c.block_time_ms)
    time.sleep(FIRST_BACKOFF_S)
    with s.no_handover():
        for n in s.others(stuck):
            s.switch(n, peers_connected=0)
        s.quiet("the others lose their peers", 6, 1500)


def head_age_ms(s):
    return wall_ms() - s.c.journal_events("acknowledged")[-1]["slot"]


@scenario(block_time_ms=1000, flags=SOON_OLD)
def leader_that_catches_up(s):
    """After a standstill, blocks come only a little faster than their time. The head is old but gets younger, so the
    leader stays."""
    s.switch_all(freeze_head=1)
    time.sleep(16)
    s.switch_all(freeze_head=0, slow_commit_ms=600)
    wait_acknowledged(s, 2)
    with s.no_handover():
        age_ms = head_age_ms(s)
        s.quiet("the leader catches up", TRY_S + 3, 2000)
        assert 3000 < head_age_ms(s) < age_ms, "the head was to get younger, and to stay old"


@scenario(flags=SOON_OLD)
def leader_that_falls_behind(s):
    """The leader commits blocks, but more slowly than their time. When its head has been old for 12 s, another node
    takes over and catches up."""
    s.wait_moving(15)
    with s.no_handover() as slow:
        s.switch(slow, slow_commit_ms=350)
        cl.wait_for(lambda: head_age_ms(s) > 3000, 20, "an old head")
        time.sleep(TRY_S / 2)
    s.cost("the leader is too slow", lambda: None, lambda: s.c.wait_sequencer(20, not_this=slow), TRY_S)
    with s.no_handover():
        cl.wait_for(lambda: head_age_ms(s) < 1000, 10, "the next leader to catch up")
        time.sleep(3)


@pytest.mark.nightly
@scenario(block_time_ms=1000)
def all_stall(s):
    """No op-node builds blocks for 58 s. Each node tries, and the backoff grows with each round. Afterwards blocks
    come at once, and a failover is as fast as ever."""
    s.wait_moving(5)
    since_ms = wall_ms()
    s.switch_all(freeze_head=1)
    time.sleep(58)
    assert set(s.starts(since_ms)) == {n.name for n in s.c.nodes}, f"only these tried: {s.starts(since_ms)}"
    starts_ms = sorted(e["t"] for n in s.c.nodes for e in s.events(n, "sequencer_started") if e["t"] >= since_ms)
    terms_s = [(b - a) / 1000 for a, b in itertools.pairwise(starts_ms)]
    print(f"  the terms lasted {terms_s} s")
    # The second and the fourth term end a round, so they include its backoff.
    assert len(terms_s) <= 5 and terms_s[1] > FIRST_BACKOFF_S and terms_s[3] > 2 * FIRST_BACKOFF_S
    over_ms = wall_ms()
    s.switch_all(freeze_head=0)
    wait_acknowledged(s, 1)
    assert s.c.journal_events("acknowledged", over_ms)[0]["t"] - over_ms <= cl.single_fault_gap_ms(s.c.block_time_ms)
    with s.no_handover() as lead:
        time.sleep(6)
    s.failover("then the leader's op-node hangs", lambda n: s.switch(n, hang=1))
    s.switch(lead, hang=0)


def start_on_derived_blocks(s, has_batcher):
    lead = s.c.wait_sequencer()
    s.wait_moving(20)  # the first blocks are safe by then
    s.switch_all(refuse_start=1, **(BATCHER if has_batcher else no_batcher(s)))
    lead.node_call("admin_stopSequencer")
    last = s.chain_head()
    time.sleep(3)
    s.switch_all(seq_window=3)
    cl.wait_for(lambda: s.chain_head() > last + 40, 30, "derived blocks of three L1 blocks")
    assert any(s.count(n, "rewind") for n in s.c.nodes) != has_batcher
    s.switch_all(**BATCHER)
    since_ms = wall_ms()
    s.switch_all(refuse_start=0)
    wait_acknowledged(s, 1, 30)
    first = s.c.journal_events("acknowledged", since_ms)[0]
    print(f"  block {first['number']} came {first['t'] - since_ms} ms after op-node could start")
    assert first["number"] > last + 40
    with s.no_handover():
        time.sleep(1)
        s.quiet("the chain goes on", 5, 1000)


@scenario()
def derived_blocks_are_no_rival(s):
    """The chain stands until the sequencing window ends. All op-nodes now derive empty blocks by themselves, with each
    block of L1. Those are no sign of another sequencer: the leader starts on them."""
    start_on_derived_blocks(s, has_batcher=True)


@scenario()
def derived_blocks_replace_unsafe_ones(s):
    """The same when the last blocks never got their batch, so that derived blocks take their place."""
    start_on_derived_blocks(s, has_batcher=False)


def switched(**switches):
    def inject(s, node):
        s.switch(node, **switches)
        return lambda: s.switch(node, **dict.fromkeys(switches, 0))

    return inject


def signalled(name, number):
    def inject(_, node):
        pid = node.kill_child(name, number)
        return lambda: cl.send_signal(pid, signal.SIGCONT)

    return inject


def machine_freezes(_, node):
    node.kill_tree(signal.SIGSTOP)
    return lambda: node.kill_tree(signal.SIGCONT)


def machine_dies(s, node):
    node.kill_tree()
    return lambda: s.start(node)


# Each takes the scene and the leader, and returns how to end the fault.
SINGLE_FAULTS = {
    "op-node hangs": signalled("op-node", signal.SIGSTOP),
    "op-node dies": signalled("op-node", signal.SIGKILL),
    "op-node answers, but builds nothing": switched(freeze_head=1),
    "the execution client hangs": switched(el_hang=1),
    "the execution client loses blocks": switched(el_lost=5),
    "all commits are refused": switched(commit_old_block=1),
    "rpcd hangs": signalled("rpcd", signal.SIGSTOP),
    "rpcd dies": signalled("rpcd", signal.SIGKILL),
    "consensus hangs": signalled("consensus", signal.SIGSTOP),
    "consensus dies": signalled("consensus", signal.SIGKILL),
    "the machine freezes": machine_freezes,
    "the machine dies": machine_dies,
}


def play_single_faults(s):
    for what, inject in SINGLE_FAULTS.items():
        s.wait_ready(*s.c.nodes, timeout=60)
        s.wait_moving(max(6, 3000 // s.c.block_time_ms))  # the leader has proved itself, and knows the block time
        lead, ends = s.c.wait_sequencer(), []
        s.cost(what, lambda: ends.append(inject(s, lead)), lambda: (wait_acknowledged(s), ends[0]()), 30)
    allowed_ms = cl.single_fault_gap_ms(s.c.block_time_ms)
    over = {row["what"]: row["gap_ms"] for row in s.costs if row["gap_ms"] > allowed_ms}
    assert not over, f"gaps above {allowed_ms} ms: {over}"
    s.wait_ready(*s.c.nodes, timeout=60)


@pytest.mark.nightly
@scenario(block_time_ms=1000)
def single_faults_at_1_s_blocks(s):
    """One part of the leader's node after the other hangs or dies. None costs more than 3 s."""
    play_single_faults(s)


@pytest.mark.alone  # Its limit leaves about 100 ms for a busy machine.
@pytest.mark.other_clients("follow", "elsync", "kona", "base")
@scenario(block_time_ms=200)
def single_faults_at_200_ms_blocks(s):
    """The same with fast blocks. None costs more than 1 s."""
    play_single_faults(s)
