"""Consensus clients with other quirks than a default op-node (tests/op_node_simulator/quirks.h)."""
import contextlib
import json
import re
import signal
import subprocess
import time

import pytest

from blocks import journal, replaced, resets_asked, wait_acknowledged
from scene import OutsideNode, cl, scenario, variants, wall_ms

OUTSIDE = {"form": False, "kinds": {i: OutsideNode for i in range(3)}}
OUTSIDE_KONA = {**OUTSIDE, "like": "kona", "flags": ["--node.accept-unsafe-reorgs"]}
DOCTOR_FOUND_ERRORS = 4
# In hex, these are more than op-node's RPC takes, and more than that of the Rust clients.
LARGE_BYTES = {"kona": 5_500_000, "base": 5_500_000}
LARGE_FOR_OP_NODE_BYTES = 2_900_000


def is_outside(s):
    return isinstance(s.c.nodes[0], OutsideNode)


def begin_outside(s):
    if is_outside(s):
        for n in s.c.nodes:
            n.start_op_node("--sequencer.stopped")
        s.begin()


def is_ready(node):
    return node.status()["ready_reason"] == "ready"


def doctor(node):
    """What it prints when it has found a fault; else nothing."""
    with contextlib.suppress(AssertionError):
        return node.ctl("doctor", code=DOCTOR_FOUND_ERRORS)
    return ""


def assert_one_history(s):
    """Nobody has seen two blocks of one height."""
    seen = {(e["number"], e["hash"]) for kind in ("acknowledged", "gossiped") for e in journal(s, kind)}
    heights = [number for number, _ in seen]
    twice = sorted({number for number in heights if heights.count(number) > 1})
    assert not twice, f"two blocks were acknowledged or gossiped at the heights {twice}"


@contextlib.contextmanager
def frozen_conductor(node):
    """Its client goes on."""
    client = node.node_call("sim_status")["pid"]
    pids = [pid for pid in (node.process.pid, *cl.descendants(node.process.pid)) if pid != client]
    for pid in pids:
        cl.send_signal(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        for pid in pids:
            cl.send_signal(pid, signal.SIGCONT)


def can_lead(s, node):
    lead = s.c.wait_sequencer()
    if lead is not node:
        s.cost(f"a transfer to {node.name}", lambda: s.transfer(lead, node),
               lambda: cl.wait_for(lambda: s.c.wait_sequencer() is node, 10, f"{node.name} to sequence"), 3)
    with s.no_handover():
        wait_acknowledged(s, 5)


# ---- a head of zero ----

@variants(elsync={"like": "elsync"}, kona={"like": "kona"}, kona_outside=OUTSIDE_KONA)
def new_chain(s):
    """The clients report a head of zero, and there is no block to give them. The chain begins all the same, and each
    node can lead."""
    begin_outside(s)
    for n in s.others(s.c.wait_sequencer()):
        can_lead(s, n)
    assert_one_history(s)


@pytest.mark.production_timing
@scenario(like="elsync", **OUTSIDE)
def new_chain_elsync_outside(s):
    """Only another sync mode lets op-node begin a chain, and the conductor cannot restart it. `doctor` says so."""
    for n in s.c.nodes:
        n.start_op_node("--sequencer.stopped", "--syncmode=execution-layer")
    s.start_all()
    s.c.form()
    first = cl.wait_for(lambda: "--syncmode=consensus-layer" in doctor(lead := s.c.wait_leader()) and lead, 30,
                        "doctor to name the other sync mode")
    first.stop_op_node()
    first.start_op_node("--sequencer.stopped", "--syncmode=consensus-layer")
    wait_acknowledged(s)
    s.wait_ready(*s.c.nodes)


@variants(elsync={"like": "elsync"}, elsync_outside={"like": "elsync", **OUTSIDE},
          kona={"like": "kona", "sim": ["--sim=safe_after_blocks=100000"]})
def all_clients_restart(s):
    """All clients restart at once, and report a head of zero until they get a block."""
    begin_outside(s)

    def restart():
        for pid in [s.sim(n)["pid"] for n in s.c.nodes]:
            cl.send_signal(pid, signal.SIGKILL)
        for n in s.c.nodes if is_outside(s) else ():
            n.stop_op_node()
            n.start_op_node("--sequencer.stopped")

    for what in "all clients restart", "and again":
        s.cost(what, restart, lambda: wait_acknowledged(s), 15)
        s.wait_ready(*s.c.nodes)
        assert {s.sim(n)["like"] for n in s.c.nodes} == {s.c.like}, "a client runs in another sync mode"
    assert_one_history(s)


# ---- a head above the execution client's ----

@variants(elsync={"like": "elsync"}, elsync_with_engine={"like": "elsync", "engine_rpc": True}, kona={"like": "kona"})
def head_that_the_client_lacks(s):
    """A follower misses blocks, and its execution client has no peers. The next gossiped block becomes its head all the
    same. It is not ready until it has the blocks, which it gets wherever there is a way."""
    node = s.others(s.c.wait_sequencer())[0]

    def lacks():
        return node.node_call("optimism_syncStatus")["unsafe_l2"]["number"] > s.el_head(node) + 1

    s.switch(node, no_sync=1, gossip_drop_in=100, ignore_posted=1)
    s.c.wait_blocks(3, 10)
    s.switch(node, gossip_drop_in=0)
    cl.wait_for(lacks, 10, "a head that the execution client lacks")
    s.switch(node, ignore_posted=0)
    if s.c.like == "elsync" and not s.c.engine_rpc:  # it drops the lower blocks
        stuck_at = s.el_head(node)
        cl.wait_for(lambda: not is_ready(node), 5, f"{node.name} not to be ready")
        for _ in range(20):
            with contextlib.suppress(OSError):  # a restart is a way, too
                assert not is_ready(node) or s.el_head(node) > stuck_at, f"{node.name} is ready without the blocks"
            time.sleep(0.1)
        cl.wait_for(lambda: node in s.c.with_op_node(), 10, "its op-node")
        s.switch(node, no_sync=0)
    s.wait_caught_up(node)
    s.wait_ready(node)
    can_lead(s, node)
    assert_one_history(s)


# ---- kona-node ----

@scenario(like="kona", **OUTSIDE)
def unmanaged_kona_does_not_sequence(s):
    """No member is ready, and `doctor` says why. The chain begins once one conductor accepts unsafe reorgs."""
    for n in s.c.nodes:
        n.start_op_node("--sequencer.stopped")
    s.start_all()
    s.c.form()
    for n in s.c.nodes:
        s.wait_reason(n, "client_can_fork")
    cl.wait_for(lambda: (s.c.wait_leader().status()["waits_for"] == "op_node"), 20, "the leader to wait")
    assert "--node.accept-unsafe-reorgs" in doctor(s.c.wait_leader())
    assert not journal(s, "gossiped")
    chosen = s.others(s.c.wait_leader())[0]
    chosen.stop()
    s.node_flags[chosen.index] = OUTSIDE_KONA["flags"]
    s.start(chosen)
    assert s.c.wait_sequencer(60) is chosen
    wait_acknowledged(s)


@pytest.mark.production_timing
@variants(managed={"like": "kona"}, outside=OUTSIDE_KONA)
def kona_goes_on_after_a_failed_commit(s):
    """One commit is lost. kona-node gossips that block and commits the next. The cluster takes both."""
    begin_outside(s)
    lead, since_ms = s.c.wait_sequencer(), wall_ms()

    def lose():
        s.switch(lead, lose_commits=1)
        cl.wait_for(lambda: s.count(lead, "commit_failed", since_ms), 5, "a failed commit")

    s.cost("a commit is lost", lose, lambda: wait_acknowledged(s), 5)
    s.wait_ready(*s.c.nodes)
    assert_one_history(s)


@pytest.mark.production_timing
@scenario(like="kona", sim=["--l1-block-time-ms=1000", "--sequencer.l1-confs=4", "--sim=safe_after_blocks=100000"])
def kona_goes_back_to_a_posted_block(s):
    """L1 replaces its newest block, on which nothing builds. kona-node would make an old block its head, so it gets
    none, and no reset."""
    s.c.wait_blocks(20, 20)
    with s.no_handover():
        for _ in range(3):
            s.c.reorg_l1(1)
            s.quiet("L1 replaces a block that is no origin", 3, 1000)
    assert not journal(s, "went_back"), f"clients went back: {journal(s, 'went_back')}"
    assert not resets_asked(s) and not journal(s, "reset_asked"), "a client was reset"
    assert_one_history(s)


@pytest.mark.production_timing
@scenario(like="kona")
def kona_beside_a_conductor_that_hangs(s):
    """The leader's conductor hangs for 4 s. Its kona-node waits with a block, and would gossip it after the refusal.
    All clients would go back to it. So it is ended first."""
    for _ in range(2):
        old = s.c.wait_sequencer()
        with frozen_conductor(old):
            s.cost("the leader's conductor hangs", lambda: None, lambda: wait_acknowledged(s), 3)
            time.sleep(3)
        s.quiet("it returns", 2, 1000)
        s.wait_caught_up(old)
        s.wait_ready(*s.c.nodes)
    can_lead(s, old)
    assert not replaced(s), f"acknowledged blocks were replaced: {replaced(s)}"
    assert_one_history(s)


@pytest.mark.production_timing
@variants(kona={"like": "kona", "block_time_ms": 1000}, base={"like": "base", "block_time_ms": 1000})
def status_waits_for_l1(s):
    """L1 takes 250 ms for a request, and the client asks it for each status. The leader stays."""
    with s.no_handover():
        s.switch_all(l1_delay_ms=250)
        s.quiet("L1 is slow", 15, 2000)
    can_lead(s, s.others(s.c.leader())[0])


# ---- base-consensus ----

@pytest.mark.production_timing
@variants(managed={"like": "base"}, outside={"like": "base", **OUTSIDE})
def base_leads_again(s):
    """base-consensus loses leadership during a commit, and repeats that until it is restarted. Until then its node is
    not ready. The conductor restarts it if it can, and else `doctor` asks for that."""
    begin_outside(s)
    old = s.c.wait_sequencer()
    pid = s.sim(old)["pid"]
    with frozen_conductor(old):
        s.cost("the leader's conductor hangs", lambda: None, lambda: wait_acknowledged(s, 10), 5)
    if is_outside(s):
        cl.wait_for(lambda: re.search("(fix|next step): restart", doctor(old)), 20, "doctor to ask for a restart")
        for _ in range(30):
            assert not is_ready(old), f"{old.name} is ready although its client repeats a refused commit"
            time.sleep(0.1)
        old.stop_op_node()
        old.start_op_node("--sequencer.stopped")
    s.wait_restarted(old, pid)
    s.wait_caught_up(old)
    s.wait_ready(old)
    can_lead(s, old)
    assert_one_history(s)


@contextlib.contextmanager
def client_by_hand(node):
    """Without --conductor.rpc and without --sequencer.stopped."""
    whole = node.command()
    with open(node.dir / "by-hand.log", "ab") as log:
        client = subprocess.Popen(whole[whole.index("--") + 1:], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    try:
        yield
    finally:
        client.terminate()
        client.wait(10)


@variants(kona={"like": "kona"}, base={"like": "base"})
def sequencing_without_a_majority(s):
    """The procedure of docs/reference/client-details.md: two machines are down, and an operator runs the third client
    without its conductor. Afterwards the cluster adopts those blocks."""
    lead = s.c.wait_sequencer()
    others = s.others(lead)
    wait_acknowledged(s, 3)
    for n in others:
        n.kill_tree()
    cl.wait_for(lambda: not cl.answers(lead, "conductor_leader"), 10, "the survivor to know that it leads no majority")
    lead.ctl("pause")
    lead.ctl("--yes", "node", "stop")
    cl.wait_for(lambda: lead.status()["children"][-1]["pid"] == 0, 15, "its client to exit")
    last = max(e["number"] for e in journal(s, "acknowledged"))
    with client_by_hand(lead):
        cl.wait_for(lambda: any(e["number"] > last + 10 for e in journal(s, "gossiped")), 20, "blocks by hand")
        for n in others:
            s.start(n)
        for n in others:
            n.wait_rpc()
            n.ctl("pause")
        cl.wait_for(lambda: all(n in s.c.with_op_node() for n in others), 15, "their clients to listen")
        top = s.el_head(lead)
        cl.wait_for(lambda: all(s.el_head(n) > top for n in others), 30, "all clients to have the head")

    def end():
        lead.ctl("node", "start")
        for n in s.c.nodes:
            n.ctl("resume")

    s.cost("the others are back", end, lambda: (s.wait_moving(3, 40), s.c.wait_sequencer(30))[1], 45)
    assert_one_history(s)


@variants(kona={"like": "kona", "form": False}, base={"like": "base", "form": False})
def managed_rust_client(s):
    """These clients read no OP_NODE_* variable. They get their own, so they wait for their start and commit."""
    s.start_all()
    cl.wait_for(lambda: len(s.c.with_op_node()) == len(s.c.nodes), 15, "the clients")
    for n in s.c.nodes:
        assert n.node_call("admin_conductorEnabled"), f"the client of {n.name} has no conductor"
    assert not s.starts(0), f"started by themselves: {s.starts(0)}"
    s.c.form()
    wait_acknowledged(s)
    assert {e["by"] for e in journal(s, "acknowledged")} == {"conductor"}


# ---- large blocks ----

def lose_a_large_block(s):
    """The leader's client dies between the commit and the gossip of a large block. Returns that block's event."""
    lead, size = s.c.wait_sequencer(), LARGE_BYTES.get(s.c.like, LARGE_FOR_OP_NODE_BYTES)
    pid = s.sim(lead)["pid"]
    s.switch(lead, payload_bytes=size, exit_after_bytes=size)
    cl.wait_for(lambda: not cl.is_running(pid), 10, "the client to die")
    return s.events(lead, "acknowledged")[-1]


@variants(op_node={"engine_rpc": True, "like": "op-node"}, follow={"engine_rpc": True, "like": "follow"},
          elsync={"engine_rpc": True, "like": "elsync"}, base={"engine_rpc": True, "like": "base"},
          outside={"engine_rpc": True, "like": "op-node", **OUTSIDE})
def large_block_by_the_engine_api(s):
    """Only the conductors have the newest block, and it is too large to post. They give it to the execution clients."""
    begin_outside(s)
    old = s.c.wait_sequencer()
    s.cost("a large block is lost", lambda: lose_a_large_block(s), lambda: wait_acknowledged(s), 20)
    if is_outside(s):
        old.stop_op_node()
        old.start_op_node("--sequencer.stopped")
    s.wait_ready(*s.c.nodes)
    assert any(e["via"] == "engine" for e in journal(s, "adopted")), "no block came by the Engine API"
    assert_one_history(s)


@scenario()
def doctor_names_an_unknown_fork(s):
    """It is a warning until the chain has passed the fork, and the node remains a failover target."""
    node = s.others(s.c.wait_sequencer())[0]
    assert "unknown_fork" not in node.ctl("--json", "doctor", code=None)
    for time_s, when, severity in ((2_100_000_000, "2036-07-18 13:20:00 UTC", "warning"),
                                   (1_700_000_000, "2023-11-14 22:13:20 UTC", "ok")):
        s.switch(node, future_time=time_s)
        node.ctl("restart", "healthd", "--yes")  # so that it reads the rollup config now
        fork = {"name": "future", "time_s": time_s, "active": severity == "ok"}
        cl.wait_for(lambda: (node.status()["client"] or {}).get("unknown_fork") == fork, 15, "the fork to be reported")
        s.wait_ready(node)
        # Only this op-node has the fork, so rollup_config_differs names it too.
        found, = (f for f in json.loads(node.ctl("--json", "doctor", code=None)) if f["code"] == "unknown_fork")
        assert found["severity"] == severity and "hard fork future" in found["text"] and when in found["text"], found


@scenario(engine_rpc=True)
def engine_api_mistakes_are_found_at_start(s):
    """The log and doctor name a wrong secret or URL, and the node remains a failover target."""
    node = s.others(s.c.wait_sequencer())[0]
    wrong = s.c.dir / "wrong.hex"
    wrong.write_text("ab" * 32)
    for flags, state in (([f"--engine.jwt-secret={wrong}"], "unauthorized"),
                         ([f"--engine.rpc=http://{node.host}:{node.el_port}"], "wrong_api"),
                         ([f"--engine.rpc=http://{node.host}:{cl.free_ports(1)[0]}"], "unreachable"), ([], "ok")):
        node.stop()
        s.node_flags[node.index] = flags
        s.start(node)
        s.wait_ready(node)
        cl.wait_for(lambda: node.status()["client"]["engine"] == state, 15, f"the Engine API to be {state}")
        assert ("engine_unusable" in node.ctl("--json", "doctor", code=None)) == (state != "ok")
    assert "check --engine.jwt-secret" in (node.dir / "op-conductor.log").read_text()


@scenario(like="op-node")
def block_too_large_to_post(s):
    """The same without --engine.rpc. The chain waits, and `doctor` names the block and a command that helps."""
    block = lose_a_large_block(s)

    def command():
        said = doctor(s.c.wait_leader())
        is_named = re.search(rf"\b{block['number']}\b", said) and re.search("(?i)too (large|big)|larger than", said)
        return is_named and re.search(r"conductorctl (?:--rpc \S+ )?(adopt-head[\w -]*)", said)

    words = cl.wait_for(command, 40, "doctor to name the block and a command")[1].split()
    words = words[:words.index("--dry-run")]
    assert "1 block" in s.c.wait_leader().ctl(*words, "--dry-run")
    assert s.c.head() == block["number"], "the chain went on without the block"
    s.c.wait_leader().ctl(*words, "--yes")
    wait_acknowledged(s)
    assert replaced(s) == [block["number"]], f"replaced: {replaced(s)}"
