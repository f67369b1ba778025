"""Halts and drains: what operators order for the whole cluster."""
import contextlib
import random
import signal
import time

import pytest

from forming import empty_disk, own_dir
from scene import BY_HAND, OutsideNode, WitnessNode, cl, scenario, variants, wall_ms

SMALL_LOG = ["--raft.snapshot-threshold=4", "--raft.trailing-logs=2", "--raft.snapshot-interval=200ms"]


def refusal(node, method, *params):
    try:
        node.call(method, *params)
    except cl.RpcError as e:
        return str(e)
    raise AssertionError(f"{node.name} has accepted {method}")


def wait_level(s):
    cl.wait_for(lambda: all((own_dir(n) / "identity").read_bytes()[8] >= 4 for n in s.c.nodes), 10,
                "storage format 4 or later on all nodes")


def wait_halt(kind, *nodes):
    for n in nodes:
        cl.wait_for(lambda n=n: (x := n.try_status()) and x["leader"]["id"] and (x["halt"] or {}).get("kind") == kind,
                    20, f"{n.name} to know the halt '{kind}'")


def order_halt(s):
    s.c.wait_sequencer().call("conductor_halt", "an exploit")


def halt_like_go(s, timeout=20):
    lead = s.c.wait_sequencer(timeout)
    for n in s.c.nodes:
        if n.running():
            n.call("conductor_pause")
    lead.node_call("admin_stopSequencer")


HALTS = {"ordered": order_halt, "paused": halt_like_go}


def halt(s, kind):
    """Returns a check that nothing was started or committed since."""
    HALTS[kind](s)
    wait_halt(kind, *[n for n in s.c.nodes if n.running()])
    cl.wait_for(lambda: not s.sequencing_nodes(), 5, "the sequencer to stop")
    since_ms, head = wall_ms(), s.c.wait_leader().status()["unsafe_head"]

    def check(seconds=1.5):
        wait_halt(kind, *[n for n in s.c.nodes if n.running()])
        time.sleep(seconds)
        assert not s.starts(since_ms), f"started in a halt: {s.starts(since_ms)}"
        assert s.c.wait_leader().status()["unsafe_head"] == head

    return check


def outlasts_everything(s, kind):
    wait_level(s)
    check = halt(s, kind)
    follower = s.others(s.c.leader())[0]
    follower.stop()
    s.start(follower)
    check()
    lead = s.c.leader()
    lead.kill_tree()
    s.c.wait_leader(not_this=lead)
    s.start(lead)
    check()
    for n in s.c.nodes:
        n.kill_tree()
    for n in s.c.nodes:
        s.start(n)
    check()
    lead = s.c.wait_leader()
    emptied = s.others(lead)[0]
    lead.call("conductor_removeServer", emptied.name, 0)
    emptied.stop()
    empty_disk(emptied)
    for _ in range(6):  # so that it gets the halt by a snapshot
        lead.call("conductor_drain", s.others(lead, emptied)[0].name)
        lead.call("conductor_undrain", s.others(lead, emptied)[0].name)
    s.start(emptied)
    emptied.wait_rpc()
    lead.call("conductor_addServerAsVoter", emptied.name, emptied.consensus_addr, 0)
    wait_halt(kind, emptied)
    assert emptied.status()["halt"] == lead.status()["halt"] and list(own_dir(emptied).glob("*.snap"))
    # The snapshot with the halt comes before the entry that makes it a voter, and only a voter can take over.
    promoted = lead.status()["applied_index"]
    cl.wait_for(lambda: emptied.status()["applied_index"] >= promoted, 10, f"{emptied.name} to apply its promotion")
    assert s.transfer(lead, emptied) is None
    check()
    assert s.c.leader() is emptied
    return check


@pytest.mark.smoke
@scenario(flags=SMALL_LOG + BY_HAND)
def an_ordered_halt_outlasts_everything(s):
    """Restarts, a dead leader, a power cut, a new member with an empty disk that leads, and conductor_resume."""
    check = outlasts_everything(s, "ordered")
    for n in s.c.nodes:
        n.call("conductor_resume")
    check()
    lead = s.c.leader()
    status = lead.status()
    assert (status["halt"]["reason"], status["waits_for"], status["ready_reason"]) == ("an exploit", "halt", "ready")
    assert status["last_block_age_ms"] > 4000, status["last_block_age_ms"]
    assert "not the leader" in refusal(s.others(lead)[0], "conductor_endHalt")
    s.c.stop()
    s.start(lead)
    cl.wait_for(lambda: (x := lead.try_status()) and x["halt"], 10, "a node without a leader to show the halt")
    assert "the chain stays halted" in lead.ctl("resume", code=1)
    for n in s.others(lead):
        s.start(n)
    check()
    lead = s.c.leader()
    lead.call("conductor_endHalt")
    s.wait_moving()
    s.leads_for(lead, 1)


@pytest.mark.production_timing
@scenario(flags=SMALL_LOG + BY_HAND)
def a_halt_by_pauses_outlasts_everything(s):
    """The same for the steps that halt the Go op-conductor. A resume of any member ends it."""
    outlasts_everything(s, "paused")
    assert all(n.call("conductor_paused") for n in s.c.nodes)
    s.others(s.c.leader())[0].call("conductor_resume")
    s.wait_moving()
    wait_halt(None, *s.c.nodes)
    s.wait_ready(*s.c.nodes)


@scenario()
def a_sequencer_started_by_hand_in_a_halt(s):
    """It commits if the members are only paused. An order stops it, and refuses its blocks."""
    wait_level(s)
    halt(s, "paused")()
    lead = s.c.leader()

    def start_by_hand():
        lead.node_call("admin_startSequencer", lead.status()["unsafe_head"]["hash"])

    start_by_hand()
    s.c.wait_blocks(3, 10)
    check = halt(s, "ordered")
    check(0)
    head = lead.status()["unsafe_head"]
    start_by_hand()
    cl.wait_for(lambda: not lead.sequencing(), 5, "the conductor to stop it")
    assert lead.status()["unsafe_head"] == head and s.chain_head() == head["number"]
    assert "halted the chain" in refusal(lead, "conductor_commitUnsafePayload", another_block(lead))
    lead.call("conductor_endHalt")
    s.others(lead)[0].call("conductor_resume")
    s.wait_moving()


def another_block(lead):
    envelope = lead.call("conductor_latestUnsafePayload")
    payload = envelope["executionPayload"]
    payload.update(parentHash=payload["blockHash"], blockHash="0x" + "ab" * 32,
                   blockNumber=hex(int(payload["blockNumber"], 16) + 1))
    return envelope


@pytest.mark.production_timing
@variants(ordered={}, paused={})
def a_resume_that_causes_a_failover(s):
    """The paused leader is unhealthy, so it transfers leadership between the two steps of `resume --all`."""
    wait_level(s)
    for _ in range(3):
        halt(s, s.name.rsplit("_", 1)[1])
        lead = s.c.leader()
        lead.ctl("pause", "--all")
        lead.ctl("node", "stop", "--yes")
        assert "the halt has ended" in lead.ctl("resume", "--all")
        s.wait_moving()
        lead.ctl("node", "start")
        s.wait_ready(lead)


@pytest.mark.production_timing
@variants(ordered={}, paused={})
def a_halt_with_one_member_down(s):
    """The leader has never heard that member. When it returns, the chain stays halted."""
    wait_level(s)
    s.c.stop()
    away = s.c.nodes[2]
    for n in s.others(away):
        s.start(n)
    s.c.wait_sequencer()
    s.wait_moving()
    check = halt(s, s.name.rsplit("_", 1)[1])
    s.start(away)
    check(3)


@pytest.mark.production_timing
@scenario()
def a_halt_by_pauses_just_after_a_member_has_died(s):
    """Its last report is still fresh when the sequencer stops, and says that it is active."""
    wait_level(s)
    away = s.others(s.c.wait_sequencer())[0]
    away.kill_tree()
    check = halt(s, "paused")
    s.start(away)
    check(3)


@pytest.mark.production_timing
@scenario()
def a_halt_by_pauses_that_the_next_leader_completes(s):
    """A member has just died, and the leader hands over before it has missed that one. Its heir has never sequenced."""
    wait_level(s)
    lead = s.c.wait_sequencer()
    away, heir = s.others(lead)
    s.wait_moving(2)
    away.kill_tree()
    for n in (lead, heir):
        n.call("conductor_pause")
    s.wait_seen(heir, "paused")
    lead.node_call("admin_stopSequencer")
    since_ms = wall_ms()
    lead.call("conductor_transferLeaderToServer", heir.name, heir.consensus_addr)
    wait_halt("paused", lead, heir)
    s.start(away)
    wait_halt("paused", away)
    time.sleep(1.5)
    assert not s.starts(since_ms), f"started in a halt: {s.starts(since_ms)}"


@pytest.mark.production_timing
@scenario()
def pauses_alone_halt_nothing(s):
    """One pause ends at a restart. So do the pauses of all, if the chain goes on."""
    wait_level(s)
    lead = s.c.wait_sequencer()
    lead.call("conductor_pause")
    lead.node_call("admin_stopSequencer")
    heir = s.c.wait_sequencer(not_this=lead)
    lead.call("conductor_resume")
    assert lead.status()["ready_reason"] != "held_down", "a pause is no failure"
    for n in s.c.nodes:
        n.call("conductor_pause")
        s.wait_seen(n, "paused")
    s.wait_moving(3)
    heir.kill_child("healthd")  # until it is back, only the blocks show that the sequencer runs
    s.wait_moving(3)
    assert all(n.status()["halt"] is None for n in s.c.nodes)
    lead.stop()
    s.start(lead)
    s.wait_moving(3)
    s.wait_seen(lead, "ready")
    assert s.failover("the paused leader dies", lambda n: n.kill_tree()) is lead is not heir


def wait_missed(lead, node):
    def is_missed():
        return next(x for x in lead.status()["servers"] if x["id"] == node.name)["record"]["age_ms"] > 2000

    cl.wait_for(is_missed, 10, f"the last report of {node.name} to expire")


@pytest.mark.production_timing
@variants(of_three={}, of_five={"nodes": 5}, beside_a_witness={"kinds": {2: WitnessNode}})
def a_halt_is_cancelled_by_an_unpaused_voter(s):
    """It is frozen while the others are paused. Once it is back, it takes over after a crash or a stop."""
    wait_level(s)
    for was_resumed in (True, False):
        lead = s.c.wait_sequencer()
        unpaused = s.others(lead)[0]
        if was_resumed:
            unpaused.call("conductor_resume")
        else:
            unpaused.stop()
            s.start(unpaused)
        s.wait_ready(unpaused)
        unpaused.kill_tree(signal.SIGSTOP)
        for n in [*s.others(lead, unpaused), lead]:
            n.call("conductor_pause")
        wait_missed(lead, unpaused)
        unpaused.kill_tree(signal.SIGCONT)
        s.wait_moving(10)
        s.wait_ready(unpaused)
        if was_resumed:
            lead.kill_child("op-node")
        else:
            lead.node_call("admin_stopSequencer")
        assert s.c.wait_sequencer(not_this=lead) is unpaused
        wait_halt(None, *s.c.nodes)
        for n in s.c.nodes:
            n.call("conductor_resume")


@pytest.mark.production_timing
@variants(then_a_crash={}, then_a_stop={})
def the_only_unpaused_voter_dies(s):
    """The operator has left that voter unpaused, so only admin_stopSequencer halts the chain."""
    wait_level(s)
    lead = s.c.wait_sequencer()
    away, second = s.others(lead)
    for n in (second, lead):
        n.call("conductor_pause")
    s.wait_moving(10)
    away.kill_tree()
    wait_missed(lead, away)
    if s.name.endswith("stop"):
        check = halt(s, "paused")
        s.start(away)
        check(3)
    else:
        s.wait_restarted(lead, lead.kill_child("op-node"))
        s.start(away)
        assert s.c.wait_sequencer(30, not_this=lead) is away


@variants(ordered={}, paused={})
def no_conductor_is_active_in_a_halt(s):
    """That holds from the first answer after a restart, without a quorum, and while consensus hangs or restarts."""
    def stays_inactive(node):
        answers, end = [], time.monotonic() + 20
        while len(answers) < 300 and time.monotonic() < end:
            with contextlib.suppress(OSError):
                answers.append(node.call("conductor_active"))
            time.sleep(0.002)
        assert set(answers) == {False}, answers
        status = node.status()
        assert status["halt"] and not status["active"], status

    wait_level(s)
    check = halt(s, s.name.rsplit("_", 1)[1])
    assert not any(n.call("conductor_active") for n in s.c.nodes)
    s.c.stop()
    alone = s.c.nodes[0]
    s.start(alone)
    stays_inactive(alone)
    for number in (signal.SIGKILL, signal.SIGSTOP):
        cl.wait_for(lambda: alone.status()["servers"], 20, "consensus to run")
        alone.kill_child("consensus", number)
        stays_inactive(alone)
    for n in s.others(alone):
        s.start(n)
    check(0)
    alone.ctl("resume")
    cl.wait_for(lambda: all(n.call("conductor_active") for n in s.c.nodes), 10, "all conductors to be active")
    s.wait_moving()


@variants(ordered={}, paused={})
def bootstrap_does_not_end_a_halt(s):
    """A provisioning script repeats the command. It names the halt, and does not recommend resume."""
    wait_level(s)
    check = halt(s, s.name.rsplit("_", 1)[1])
    said = s.c.leader().ctl("bootstrap", *[f"{n.name}={n.consensus_addr}" for n in s.c.nodes])
    check()
    assert "the chain stays halted" in said and "resume" not in said, said


@pytest.mark.production_timing
@scenario(flags=["--healthcheck.interval=10"])
def a_halt_by_pauses_that_the_leader_has_not_seen(s):
    """The leader, its op-node or everything restarts long before the next health check."""
    def restart(*nodes, end=cl.Node.stop):
        for n in nodes:
            end(n)
        for n in nodes:
            s.start(n)

    wait_level(s)
    for fault in (restart, lambda n: restart(n, end=cl.Node.kill_tree), lambda n: n.call("conductor_restartNode"),
                  lambda n: restart(n, *s.others(n))):
        lead = s.c.wait_sequencer(30)
        for n in s.c.nodes:
            n.call("conductor_pause")
        # The leader's record of the pauses must be committed before a quorum restarts. One more block does not show
        # that, because blocks follow each other at once after the previous halt.
        for n in s.c.nodes:
            s.wait_seen(n, "paused", timeout=2)
        s.wait_moving(2)
        lead.node_call("admin_stopSequencer")
        since_ms = wall_ms()
        fault(lead)
        restart(s.others(lead)[0])
        wait_halt("paused", *s.c.nodes)
        time.sleep(2)
        assert not s.starts(since_ms), f"started in a halt: {s.starts(since_ms)}"
        for n in s.c.nodes:
            n.call("conductor_resume")
        s.wait_moving()


@pytest.mark.production_timing
@scenario()
def a_resume_without_a_majority_is_taken_back(s):
    """It would end a halt by pauses when the majority is back. A pause after it keeps the halt."""
    wait_level(s)
    check = halt(s, "paused")
    survivor = s.others(s.c.leader())[0]
    for n in s.others(survivor):
        n.kill_tree()
    survivor.call("conductor_resume")
    survivor.call("conductor_pause")
    for n in s.others(survivor):
        s.start(n)
    check(3)


@pytest.mark.production_timing
@scenario(flags=["--raft.max-level=3"])
def orders_need_their_level(s):
    """Below it, they are refused with the cause. The leader still keeps a halt by pauses, while it runs."""
    lead = s.c.wait_sequencer()
    assert "needs level 4 on every member" in refusal(lead, "conductor_halt")
    assert all((own_dir(n) / "identity").read_bytes()[8] == 3 for n in s.c.nodes)
    for n in s.c.nodes:
        n.call("conductor_pause")
        s.wait_seen(n, "paused")
    time.sleep(1)  # The status shows a pause at once, but the leader's supervisor reads it only a few times a second.
    since_ms, follower = wall_ms(), s.others(lead)[0]
    follower.stop()
    s.start(follower)
    s.wait_ready(follower)
    lead.node_call("admin_stopSequencer")
    time.sleep(4)
    assert not s.starts(since_ms)
    follower.call("conductor_resume")
    assert s.c.wait_sequencer() is follower


@scenario(form=False, flags=SMALL_LOG)
def orders_before_the_first_block(s):
    """They are no blocks: the cluster stays new. They outlast a snapshot and a restart."""
    s.start_all()
    first, second, third = s.c.nodes
    first.wait_leading(30)
    for n in (second, third):
        n.wait_rpc()
        first.call("conductor_addServerAsVoter", n.name, n.consensus_addr, 0)
    first.call("conductor_halt")
    for _ in range(4):
        first.call("conductor_undrain", second.name)
        first.call("conductor_drain", second.name)
    cl.wait_for(lambda: all(list(own_dir(n).glob("*.snap")) for n in s.c.nodes), 10, "snapshots")
    s.c.stop()
    for n in s.c.nodes:
        s.start(n)
    wait_halt("ordered", *s.c.nodes)
    for n in s.c.nodes:
        cl.wait_for(lambda n=n: cl.try_resume(n), 30, f"{n.name} to resume")
        cl.wait_for(lambda n=n: n.status()["drained"] == [second.name], 5, f"{n.name} to know the drain")
        assert n.status()["unsafe_head"] is None
    cl.wait_for(lambda: s.c.leader() not in (None, second), 10, "a leader that is not drained")
    s.c.leader().call("conductor_endHalt")
    assert s.c.wait_sequencer(30) is not second
    s.wait_moving()


@pytest.mark.production_timing
@scenario(block_time_ms=500)
def a_drained_node_does_not_lead(s):
    """The leader hands over without missing a block. It stays out after a restart, also when nobody else can build."""
    drained = s.c.wait_sequencer()
    heir = s.cost("the leader is drained", lambda: drained.call("conductor_drain", drained.name),
                  lambda: s.c.wait_sequencer(not_this=drained), 3)
    assert s.costs[-1]["missed_slots"] == 0
    since_ms, third = wall_ms(), s.others(drained, heir)[0]
    drained.stop()
    s.start(drained)
    s.wait_reason(drained, "drained")
    assert "is drained" in s.transfer(heir, drained)
    assert "no member is called nobody" in refusal(heir, "conductor_drain", "nobody")
    assert s.failover("the leader dies beside a drained node", lambda n: n.kill_tree()) is third
    third.call("conductor_stopNode")
    time.sleep(3)
    assert drained.name not in s.starts(since_ms)
    s.c.wait_leader().call("conductor_undrain", drained.name)
    assert s.c.wait_sequencer() is drained


@scenario(kinds={2: WitnessNode})
def the_last_sequencer_is_drained_only_by_force(s):
    """Then it builds until another node can take over."""
    lead = s.c.wait_sequencer()
    other = s.others(lead, s.c.nodes[2])[0]
    lead.call("conductor_drain", other.name)
    assert f"no voter but {lead.name} is ready" in refusal(lead, "conductor_drain", lead.name)
    with s.no_handover():
        lead.call("conductor_drain", lead.name, True)
        s.wait_moving(5)
    lead.call("conductor_undrain", other.name)
    assert s.c.wait_sequencer(not_this=lead) is other


@pytest.mark.production_timing
@scenario(flags=SMALL_LOG)
def orders_and_faults_in_any_order(s):
    """No block is acknowledged in a halt, no drained node is started, and afterwards the chain goes on."""
    seed = random.randrange(1 << 32)
    print(f"  seed {seed}", flush=True)
    dice, standing, spans = random.Random(seed), {}, []  # standing: {None or a drained node's name: since when}

    def order(method, *params):
        def accepted():
            with contextlib.suppress(OSError, cl.RpcError, AttributeError):
                return s.c.leader().call(method, *params) is None

        cl.wait_for(accepted, 20, method)

    def begin(name):
        order(*(["conductor_drain", name, True] if name else ["conductor_halt"]))
        standing.setdefault(name, wall_ms())

    def end(name):
        if name in standing:
            spans.append((name, standing.pop(name), wall_ms()))
        order(*(["conductor_undrain", name] if name else ["conductor_endHalt"]))

    def restart(node):
        dice.choice([node.kill_tree, node.stop])()
        s.start(node)
        node.wait_rpc()

    steps = [lambda n: begin(None), lambda n: end(None), lambda n: end(None), lambda n: begin(n.name),
             lambda n: end(n.name), lambda n: end(n.name), restart, lambda n: n.call("conductor_pause"),
             lambda n: n.call("conductor_resume"), lambda n: n.call("conductor_resume"), lambda n: halt_like_go(s, 1),
             lambda n: n.kill_child(dice.choice(["consensus", "healthd", "rpcd", "op-node"])),
             lambda n: s.transfer(s.c.wait_leader(), n)]
    wait_level(s)
    for _ in range(50):
        with contextlib.suppress(OSError, cl.RpcError, RuntimeError):
            dice.choice(steps)(dice.choice(s.c.nodes))
        time.sleep(dice.choice([0, 0.05, 0.3, 1.2]))
    for name in [None, *[n.name for n in s.c.nodes]]:
        end(name)
    for n in s.c.nodes:
        cl.wait_for(lambda n=n: cl.try_resume(n), 30, f"{n.name} to resume")
    s.wait_moving(5)
    wait_halt(None, *s.c.nodes)
    for name, from_ms, to_ms in spans:
        # What was under way when the order was answered may still end.
        events = s.c.journal_events("sequencer_started" if name else "acknowledged", from_ms + 300)
        assert not [e for e in events if e["t"] < to_ms and name in (None, e["node"])], (name, from_ms, to_ms)
    assert s.c.journal_events("acknowledged")


@pytest.mark.production_timing
@scenario(form=False, kinds={i: OutsideNode for i in range(3)}, flags=["--healthcheck.unsafe-interval=3"])
def persistent_conditions_do_not_flood_the_log(s):
    """A halt logs no health errors, but a real fault during it does. Failing retries are logged only at first."""
    for n in s.c.nodes:
        n.start_op_node("--sequencer.stopped")
    s.begin()
    wait_level(s)
    halt(s, "ordered")
    lead = s.c.leader()
    seen = len(lead.log_text())
    cl.wait_for(lambda: lead.status()["healthy"] is False, 20, "the head to become stale")
    time.sleep(3)
    assert "lvl=error" not in lead.log_text()[seen:], lead.log_text()[seen:]
    s.switch(lead, peers_connected=0)
    cl.wait_for(lambda: "peer count is below minimum" in lead.log_text()[seen:], 10, "the real fault in the log")
    s.switch(lead, peers_connected=5)
    lead.call("conductor_endHalt")
    s.wait_moving()
    for n in s.c.nodes:
        n.stop_op_node()

    def other_lines():
        """Failed health checks are logged every time, as in the Go op-conductor."""
        return [line for n in s.c.nodes for line in n.log_text().splitlines()
                if "Sequencer is unhealthy" not in line and "health check failed" not in line]

    def is_quiet():
        before = other_lines()
        time.sleep(4)
        return before == other_lines()

    cl.wait_for(is_quiet, 50, "the logs to become quiet while all op-nodes are down")
    assert all("cannot connect to sequencer rpc endpoints" in n.log_text() for n in s.c.nodes)
    for n in s.c.nodes:
        n.start_op_node("--sequencer.stopped")
    s.wait_moving()
