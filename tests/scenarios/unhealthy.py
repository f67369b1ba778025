"""Nodes that cannot sequence, or not well."""
import contextlib
import re
import signal
import socket
import threading
import time

import pytest

from scene import OutsideNode, cl, scenario, wall_ms

pytestmark = [pytest.mark.production_timing, pytest.mark.block_times(200, 12_000)]

NO_PEERS = {"peers_connected": 0}


def leaders_between(s, since_ms):
    """The nodes that started to sequence since then."""
    return {n.name for n in s.c.nodes if s.count(n, "sequencer_started", since_ms)}


@pytest.mark.smoke
@scenario()
def two_unhealthy_and_one_healthy(s):
    """Two nodes are unhealthy, one is healthy. Leadership goes straight to the healthy one, and does not bounce between
    the others."""
    lead = s.c.wait_sequencer()
    second, third = s.others(lead)
    s.switch(second, **NO_PEERS)
    s.wait_reason(second, "unhealthy")
    before = wall_ms()
    s.cost("the leader becomes unhealthy, and so is one of the others", lambda: s.switch(lead, **NO_PEERS),
           lambda: s.c.wait_sequencer(20, not_this=lead), 8)
    s.leads_for(third, 4)
    assert leaders_between(s, before) == {third.name}, f"others sequenced in between: {leaders_between(s, before)}"
    # And back, when the healthy one falls ill and another one has recovered.
    s.switch(lead, peers_connected=5)
    s.wait_reason(lead, "ready")
    s.cost("the third becomes unhealthy, the first is healthy again", lambda: s.switch(third, **NO_PEERS),
           lambda: s.c.wait_sequencer(20, not_this=third), 8)
    assert s.c.leader() is lead
    s.leads_for(lead, 2)


@scenario()
def all_unhealthy_with_peer_count(s):
    """All nodes are unhealthy, but blocks still come. The leader keeps leading."""
    lead = s.c.wait_sequencer()

    def fault():
        for n in [*s.others(lead), lead]:
            s.switch(n, **NO_PEERS)
            s.wait_reason(n, "unhealthy")
            s.wait_seen(n, "unhealthy")

    s.cost("all nodes lose their peers", fault, lambda: s.leads_for(lead, 12), 25)
    assert s.c.check_journals()["longest_gap_ms"] < s.c.block_time_ms + 2800, "blocks stopped"
    s.cost("the leader dies while all are unhealthy", lead.kill_tree, lambda: s.c.wait_sequencer(20, not_this=lead), 12)
    s.leads_for(s.c.leader(), 3)


@scenario(nodes=1)
def leader_unhealthy_but_alone(s):
    """The leader is unhealthy and the only node. It keeps sequencing, and starts again after op-node was restarted."""
    only = s.c.nodes[0]
    s.switch(only, **NO_PEERS)
    s.wait_reason(only, "unhealthy")
    s.leads_for(only, 3)
    old = only.child_pid("op-node")

    def recovered():
        s.wait_restarted(only, old)
        s.switch(only, **NO_PEERS)
        return s.c.wait_sequencer(20)

    s.cost("its op-node dies", lambda: only.kill_child("op-node"), recovered, 10)


@scenario()
def leader_unhealthy_and_others_paused(s):
    """The leader is unhealthy and both other nodes are paused. It keeps leading until one of them is resumed."""
    lead = s.c.wait_sequencer()
    second, third = s.others(lead)
    for n in (second, third):
        n.call("conductor_pause")
        s.wait_seen(n, "paused")
    s.switch(lead, **NO_PEERS)
    s.wait_reason(lead, "unhealthy")
    s.leads_for(lead, 3)
    s.cost("a healthy node is resumed", lambda: second.call("conductor_resume"),
           lambda: s.c.wait_sequencer(20, not_this=lead), 8)
    assert s.c.leader() is second
    third.call("conductor_resume")


@pytest.mark.smoke
@scenario(flags=["--healthcheck.unsafe-interval=2"])
def unhealthy_leader_whose_head_stands_still(s):
    """The leader builds no more blocks. Another node takes over."""
    lead = s.c.wait_sequencer()
    s.cost("the leader builds no blocks any more", lambda: s.switch(lead, freeze_head=1),
           lambda: s.c.wait_sequencer(25, not_this=lead), 12)
    s.switch(lead, freeze_head=0)
    s.wait_ready(lead)
    s.leads_for(s.c.leader(), 2)


def hold_block(s, lead, gap_ms):
    """The next block comes that long after the last one."""
    s.wait_moving(1)
    s.switch(lead, freeze_head=1)
    time.sleep(max(0, s.events(lead, "acknowledged")[-1]["t"] + gap_ms - wall_ms()) / 1000)
    s.switch(lead, freeze_head=0)


@scenario(block_time_ms=1000)
def one_missed_block_is_no_failover(s):
    """One block misses its slot, but comes within two block times and an election timeout. The leader keeps leading."""
    s.wait_moving(5)  # the block time is known by then
    with s.no_handover() as lead:
        s.cost("a block is a block time and 50 ms late", lambda: hold_block(s, lead, 2 * s.c.block_time_ms + 50),
               lambda: s.leads_for(lead, 2), 8 + s.added_s)
    assert s.costs[-1]["missed_slots"] == 1


@scenario()
def supervisor_stands_still(s):
    """The leader's supervisor is frozen for 6 s. When it runs again, it first reads the health checks made meanwhile,
    and keeps leading."""
    lead = s.c.wait_sequencer()
    pid = lead.process.pid

    def fault():
        cl.send_signal(pid, signal.SIGSTOP)
        time.sleep(6)
        cl.send_signal(pid, signal.SIGCONT)

    before = wall_ms()
    s.cost("the leader's supervisor stands still for 6 s", fault, lambda: s.leads_for(lead, 3), 12)
    assert s.count(lead, "sequencer_stopped", before) == 0, "the sequencer was stopped for nothing"


@pytest.mark.other_clients("follow", "elsync", "kona", "base")
@scenario()
def stop_hangs(s):
    """The old leader's op-node stops its sequencer but never answers admin_stopSequencer. Leadership moves all the
    same."""
    lead = s.c.wait_sequencer()
    target = s.others(lead)[0]
    s.wait_moving(15)  # the block time is known by then
    s.switch(lead, hang_stop=1)
    s.cost("handover from a node whose stop hangs", lambda: s.transfer(lead, target),
           lambda: s.c.wait_sequencer(20, not_this=lead), 8)
    assert s.c.leader() is target and s.sequencing_nodes() == [target]
    cl.wait_for(lambda: 'msg="op-node command timed out" role=healthd command=stop' in lead.log_text(), 20,
                "the timeout in the log")
    s.switch(lead, hang_stop=0)
    s.wait_ready(lead)


@pytest.mark.other_clients("follow", "elsync")  # The Rust clients need a restart instead of a stop.
@scenario()
def old_leader_does_not_stop(s):
    """The old leader's op-node hangs and cannot be told to stop. Another node sequences, the old sequencer gets no
    block acknowledged, and it is stopped as soon as it answers again."""
    lead = s.c.wait_sequencer()
    target = s.others(lead)[0]
    s.switch(lead, hang=1)
    s.cost("handover from a node whose op-node hangs", lambda: s.transfer(lead, target),
           lambda: s.c.wait_sequencer(20, not_this=lead), 8)
    new = s.c.leader()
    stops = s.count(lead, "sequencer_stopped")
    s.leads_for(new, 3)
    assert s.count(lead, "sequencer_stopped") == stops
    before = wall_ms()
    s.switch(lead, hang=0)
    cl.wait_for(lambda: s.count(lead, "sequencer_stopped") > stops, 8, "the old sequencer to be stopped")
    assert s.sequencing_nodes() == [new]
    assert s.count(lead, "acknowledged", before) == 0, "the old sequencer had a block acknowledged"
    s.wait_ready(lead)


SLOW_CHECKS = ["--healthcheck.interval=10", "--healthcheck.unsafe-interval=60"]


def replaced_in_time(s, what, switch, back=0):
    """The fault hits one leader after the other. Blocks come again in time, which is 3 s at 1 s blocks."""
    s.wait_moving(3000 // s.c.block_time_ms)  # the block time is known by then
    for phase in (0, 0.4, 0.8):  # of a block time
        lead = s.c.wait_sequencer()
        s.wait_moving(1)
        time.sleep(phase * s.c.block_time_ms / 1000)
        s.cost(what, lambda n=lead: s.switch(n, **switch), lambda n=lead: s.c.wait_sequencer(20, not_this=n), 8)
        assert s.costs[-1]["gap_ms"] <= cl.single_fault_gap_ms(s.c.block_time_ms)
        s.switch(lead, **dict.fromkeys(switch, back))
        s.wait_ready(lead)


@scenario(block_time_ms=1000, flags=SLOW_CHECKS)
def op_node_hangs(s):
    """The leader's op-node hangs. Another node takes over within 3 s, however rare health checks are."""
    replaced_in_time(s, "the leader's op-node hangs", {"hang": 1})


@scenario(block_time_ms=1000, flags=SLOW_CHECKS)
def execution_client_hangs(s):
    """The leader's execution client hangs, but op-node answers. Another node takes over within 3 s."""
    replaced_in_time(s, "the leader's execution client hangs", {"el_hang": 1})


@scenario(block_time_ms=1000, flags=SLOW_CHECKS)
def execution_client_loses_blocks(s):
    """The leader's execution client has lost its newest blocks. Another node takes over within 3 s."""
    replaced_in_time(s, "the leader's execution client loses 20 blocks", {"el_lost": 20})


@scenario(block_time_ms=1000)
def execution_client_hangs_and_others_paused(s):
    """The leader's execution client hangs for 6 s, and both other nodes are paused. It keeps leading, and its sequencer
    is not stopped."""
    lead = s.c.wait_sequencer()
    for n in s.others(lead):
        n.call("conductor_pause")
        s.wait_seen(n, "paused")
    before = wall_ms()

    def fault():
        s.switch(lead, el_hang=1)
        time.sleep(6)
        s.switch(lead, el_hang=0)

    s.cost("the leader's execution client hangs for 6 s", fault, lambda: s.leads_for(lead, 3), 12)
    assert s.count(lead, "sequencer_stopped", before) == 0


@scenario(block_time_ms=1000)
def leader_slow_but_alive(s):
    """The leader's answers are slow, or its blocks are late, but nothing hangs. It keeps leading."""
    lead = s.c.wait_sequencer()
    s.cost("a block takes two block times", lambda: hold_block(s, lead, 2 * s.c.block_time_ms),
           lambda: s.leads_for(lead, 2), 8 + s.added_s)
    for what, switch in (("every answer of op-node takes 700 ms", {"rpc_delay_ms": 700}),
                         ("every commit takes longer", {"slow_commit_ms": min(600, s.c.block_time_ms * 3 // 5)})):
        s.cost(what, lambda c=switch: s.switch(lead, **c), lambda: s.leads_for(lead, 8), 12)
        s.switch(lead, **dict.fromkeys(switch, 0))


@pytest.mark.nightly
@scenario()
def slow_answers_are_no_lost_blocks(s):
    """On all nodes, first op-node's answers and then the execution client's are several block times late."""
    s.wait_moving(5)
    with s.no_handover():
        for switch, delay_ms in (("rpc_delay_ms", 600), ("el_delay_ms", 600), ("el_delay_ms", 1500)):
            s.switch_all(**{switch: delay_ms})
            time.sleep(8)
            s.switch_all(**{switch: 0})
    assert not [n.name for n in s.c.nodes if re.search("has lost blocks|cannot connect to the execution", n.log_text())]


@pytest.mark.other_clients("follow", "elsync", "kona", "base")
@scenario(form=False, kinds={i: OutsideNode for i in range(3)}, flags=["--node.accept-unsafe-reorgs"])
def op_node_that_is_not_ours_dies(s):
    """An op-node that op-conductor does not run itself dies. The conductor notices by the closed connections, before
    the next health check."""
    for n in s.c.nodes:
        n.start_op_node("--sequencer.stopped")
    s.begin()
    for _ in range(3):
        lead = s.c.wait_sequencer()
        time.sleep(2.5)
        s.cost("the leader's op-node is killed", lead.stop_op_node, lambda n=lead: s.c.wait_sequencer(20, not_this=n), 10)
        assert s.costs[-1]["gap_ms"] <= s.c.block_time_ms + 250
        lead.start_op_node("--sequencer.stopped")
        s.wait_ready(*s.c.nodes)
    # One that has just begun is given two checks to be slow in, but not to be dead.
    former = s.c.wait_sequencer()
    lead = s.others(former)[0]
    assert s.transfer(former, lead) is None
    s.c.wait_sequencer(20, not_this=former)
    time.sleep(0.3)
    s.cost("the leader's op-node is killed right after its start", lead.stop_op_node,
           lambda: s.c.wait_sequencer(20, not_this=lead), 10)
    assert s.costs[-1]["gap_ms"] < s.c.block_time_ms + 800


class Door:
    """A proxy to an execution client. When it is shut, the client looks like a process that has ended."""

    def __init__(self, port, target_port):
        self.target_port = target_port
        self.listener = socket.create_server(("127.0.0.1", port))
        self.sockets = []
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                outer, _ = self.listener.accept()
                try:
                    inner = socket.create_connection(("127.0.0.1", self.target_port))
                except ConnectionRefusedError:  # The first health check can precede the client's start.
                    outer.close()
                    continue
                self.sockets += [outer, inner]
                for a, b in ((outer, inner), (inner, outer)):
                    threading.Thread(target=self.pass_on, args=(a, b), daemon=True).start()

    @staticmethod
    def pass_on(source, target):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                target.sendall(data)
            target.shutdown(socket.SHUT_WR)

    def shut(self):
        for s in [self.listener, *self.sockets]:
            with contextlib.suppress(OSError):
                s.shutdown(socket.SHUT_RDWR)
            s.close()


@pytest.mark.other_clients("follow", "elsync", "kona", "base")
@scenario(form=False)
def execution_client_dies(s):
    """The leader's execution client dies, but op-node lives on. Another node takes over as soon as the client cannot be
    reached, not only when the head is too old."""
    doors = {}
    for n, port in zip(s.c.nodes, cl.free_ports(len(s.c.nodes))):
        doors[n] = Door(port, n.el_port)
        s.node_flags[n.index] = [f"--execution.rpc=http://127.0.0.1:{port}", "--healthcheck.unsafe-interval=30"]
    s.begin()
    lead = s.c.wait_sequencer()
    time.sleep(2.5)  # one that has just begun is given two checks

    def die():
        s.switch(lead, freeze_head=1)
        doors[lead].shut()

    s.cost("the leader's execution client dies", die, lambda: s.c.wait_sequencer(20, not_this=lead), 10)
    assert s.costs[-1]["gap_ms"] < s.c.block_time_ms + 1800
    assert lead.status()["health_reason"] == "el_gone"
    doors[lead] = Door(int(s.node_flags[lead.index][0].rsplit(":", 1)[1]), lead.el_port)
    s.switch(lead, freeze_head=0)
    s.wait_ready(lead)
    for door in doors.values():
        door.shut()


@scenario()
def op_node_restarting_in_a_loop(s):
    """op-node dies shortly after every start. Its node does not get leadership, or loses it at once."""
    lead = s.c.wait_sequencer()
    target, third = s.others(lead)
    target.stop()
    s.node_sim[target.index] = ["--sim=exit=1@400"]
    s.start(target)
    s.cost("op-node of a follower dies again and again", lambda: time.sleep(3), lambda: s.leads_for(lead, 3), 10)
    cl.wait_for(lambda: any(ch["name"] == "op-node" and ch["restarts"] >= 2 for ch in target.status()["children"]), 15,
                "two restarts")
    s.cost("an operator transfers to it all the same", lambda: s.transfer(s.c.leader(), target),
           lambda: s.c.wait_sequencer(20, not_this=target), 10)
    s.leads_for(s.c.leader(), 3)
    # The leader's own op-node goes the same way: once handed over, it does not come back.
    lead = s.c.wait_sequencer()
    third = s.others(lead, target)[0]
    before = wall_ms()

    def kill_again_and_again():
        for _ in range(4):
            pid = cl.wait_for(lambda: lead.child_pid("op-node"), 15, "op-node of the old leader")
            cl.send_signal(pid, signal.SIGKILL)
            time.sleep(0.5)

    s.cost("op-node of the leader dies again and again", kill_again_and_again,
           lambda: s.c.wait_sequencer(20, not_this=lead), 12)
    assert leaders_between(s, before) <= {third.name, lead.name}
    s.leads_for(third, 3)


@scenario()
def nobody_can_start(s):
    """No op-node can start to sequence. The conductors keep trying and still answer operators at once. The first node
    that can start takes over."""
    lead = s.c.wait_sequencer()

    def fault():
        for n in s.c.nodes:
            s.switch(n, refuse_start=1)
        s.transfer(lead, s.others(lead)[0])
        time.sleep(4)
        assert not s.sequencing_nodes()
        for n in s.c.nodes:
            for method in ("conductor_pause", "conductor_resume"):
                start = time.monotonic()
                n.call(method)
                assert time.monotonic() - start < 1, f"{method} waited for the control loop"
        s.switch(s.others(lead)[1], refuse_start=0)

    s.cost("no op-node starts for 4 s", fault, lambda: s.c.wait_sequencer(40), 30)
    assert s.c.leader() is s.others(lead)[1]


BOOST = ["--rollup-boost.enabled", "--healthcheck.rollup-boost-partial-healthiness-tolerance-limit=5",
         "--healthcheck.rollup-boost-partial-healthiness-tolerance-interval-seconds=3600"]


@scenario(flags=BOOST)
def brief_partial_health_of_the_builder(s):
    """rollup-boost answers 206 (partly healthy). A few such answers are tolerated. More of them, or a 503, move
    leadership."""
    lead = s.c.wait_sequencer()

    def brief():
        s.switch(lead, boost_status=206)
        time.sleep(2.5)
        s.switch(lead, boost_status=200)

    s.cost("partial health for 2.5 s", brief, lambda: s.leads_for(lead, 2), 8)
    s.cost("partial health for good", lambda: s.switch(lead, boost_status=206),
           lambda: s.c.wait_sequencer(20, not_this=lead), 12)
    lead = s.c.wait_sequencer()
    s.cost("the builder is down", lambda: s.switch(lead, boost_status=503),
           lambda: s.c.wait_sequencer(20, not_this=lead), 8)


def play_wrong_clock(s, node, shift_s):
    # The nodes' own words: it really runs on another clock.
    cl.wait_for(lambda: any(m["id"] == node.name and m["record"] and abs(
        m["record"]["wall_ms"] - wall_ms() - shift_s * 1000) < 60_000 for m in s.others(node)[0].status()["servers"]), 10,
                "the others to hear of the wrong clock")
    s.cost("all nodes are ready all the same", lambda: s.wait_ready(*s.c.nodes), lambda: time.sleep(3), 20)
    s.wait_ready(*s.c.nodes, timeout=1)
    lead = s.c.wait_sequencer()
    if lead is node:
        lead = s.others(node)[0]
        s.transfer(node, lead)
        s.c.wait_sequencer(20, not_this=node)
    s.cost("the node with the wrong clock takes leadership", lambda: s.transfer(lead, node),
           lambda: s.c.wait_sequencer(20, not_this=lead), 8)
    s.leads_for(node, 5)
    s.cost("its head stands still", lambda: s.switch(node, freeze_head=1),
           lambda: s.c.wait_sequencer(30, not_this=node), 15)
    s.switch(node, freeze_head=0)


@scenario(flags=["--healthcheck.unsafe-interval=3"], clock_shift_s={1: 3600})
def clock_an_hour_ahead(s):
    """One machine's clock is an hour ahead, so every head looks old there. The node notices that its own clock is
    wrong, and stays ready."""
    play_wrong_clock(s, s.c.nodes[1], 3600)


@scenario(flags=["--healthcheck.unsafe-interval=3"], clock_shift_s={1: -3600})
def clock_an_hour_behind(s):
    """One machine's clock is an hour behind, so no head looks old there. When its head stops, another node still takes
    over."""
    play_wrong_clock(s, s.c.nodes[1], -3600)


@scenario(flags=["--healthcheck.unsafe-interval=3"], clock_shift_s={0: 3600, 1: -3600})
def clocks_hours_apart(s):
    """The clocks of all three machines differ by an hour. The chain goes on, and leadership can move."""
    s.wait_ready(*s.c.nodes)
    s.quiet("three clocks an hour apart", 5, s.c.block_time_ms + 2800)
    for _ in range(3):
        lead = s.c.wait_sequencer()
        target = s.c.nodes[(lead.index + 1) % 3]
        s.cost(f"handover to {target.name}", lambda a=lead, b=target: s.transfer(a, b),
               lambda a=lead: s.c.wait_sequencer(20, not_this=a), 8)
        s.leads_for(target, 1.5)


@pytest.mark.block_times()
@scenario()
def execution_client_hangs_at_fast_blocks(s):
    """The leader's execution client answers nothing any more, but its op-node does. Another node leads."""
    lead = s.c.wait_sequencer()
    s.cost("the leader's execution client hangs", lambda: s.switch(lead, el_hang=1),
           lambda: s.c.wait_sequencer(20, not_this=lead), 15)
    s.switch(lead, el_hang=0)
    s.wait_caught_up(lead)


@pytest.mark.block_times()
@scenario()
def execution_client_loses_blocks_at_fast_blocks(s):
    """The leader's execution client loses its newest 8 blocks, and its op-node notices that 5 s later. The chain goes on
    without them being built again."""
    lead = s.c.wait_sequencer()
    s.wait_moving(10)
    s.cost("the leader's execution client loses 8 blocks", lambda: s.switch(lead, el_lost=8),
           lambda: (s.wait_moving(10), s.c.wait_sequencer(20))[1], 15)
    s.wait_caught_up(lead)
