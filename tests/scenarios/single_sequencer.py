"""conductorctl migrate, when the switch is refused, fails or is interrupted. procedures/ has the other accidents."""
import signal
import subprocess
import time

import pytest

from orders import refusal
from publishing import findings
from replicas import entry
from scene import OutsideNode, WitnessNode, cl, scenario, wall_ms
from two_clusters import sequences_alone

pytestmark = pytest.mark.production_timing
NO_CONDUCTOR = "--conductor.enabled=false"
SINGLE = {"form": False, "block_time_ms": 1000, "flags": ["--raft.heartbeat-timeout=1s"],
          "kinds": dict.fromkeys(range(3), OutsideNode)}


def install(s):
    """Steps 1 and 2 of the page. Returns the nodes, the old sequencer first."""
    old, *others = s.c.nodes
    sequencers = [n for n in others if isinstance(n, OutsideNode)]
    old.start_op_node(NO_CONDUCTOR)
    for n in sequencers:
        n.start_op_node("--sequencer.stopped")
    cl.wait_for(lambda: s.el_head(old) >= 2, 20, "a live chain")
    s.start_all()
    old.wait_leading()
    for n in others:
        n.wait_consensus()
        old.ctl("add-voter", n.name, n.consensus_addr)
    s.wait_ready(*sequencers)
    return s.c.nodes


def migrate(node, *words, code=0):
    return node.ctl("migrate", "--yes", *words, code=code)


def assert_costs_no_slot(s, switch):
    since_ms = wall_ms()
    switch()
    times = [block["t"] for block in s.c.journal_events("gossiped", since_ms)]
    gap_ms = max(later - earlier for earlier, later in zip(times, times[1:]))
    assert gap_ms < 2 * s.c.block_time_ms, f"the switch took {gap_ms} ms between two blocks"


@scenario(**SINGLE)
def from_one_sequencer_to_three(s):
    """The old host's conductor restarts first, so it no longer leads."""
    old, successor, third = install(s)
    old.stop()
    assert "must be running" in migrate(old, successor.name, code=3)
    sequences_alone(s, old, 4)
    s.start(old, bootstrap=True)
    cl.wait_for(lambda: (old.try_status() or {}).get("node_head"), 20, "the old host's conductor")
    assert_costs_no_slot(s, lambda: migrate(old, successor.name))
    assert "has been paused" not in successor.log_text()
    assert s.sequencing_nodes() == [successor] and "already" in migrate(old, third.name)
    assert "has committed blocks" in migrate(old, "--abort", code=1)
    old.stop_op_node()
    old.start_op_node("--sequencer.stopped")
    old.ctl("unpause")
    old.ctl("transfer", old.name, old.consensus_addr)
    s.c.wait_sequencer(not_this=successor)


@scenario(**{**SINGLE, "kinds": {0: OutsideNode, 1: OutsideNode, 2: WitnessNode}})
def a_switch_with_a_witness(s):
    """The first attempt fails and goes back. In the second, only the old op-node can confirm the gossip."""
    old, successor, witness = install(s)
    assert "witness" in migrate(old, witness.name, code=1)
    s.switch(successor, lose_commits=1000)
    assert "sequences again" in migrate(old, "--timeout", "2", code=1)
    s.switch(successor, lose_commits=0)
    old.ctl("unpause", "--all")
    cl.wait_for(lambda: s.sim(old)["head_slot_ms"] > wall_ms() - s.c.block_time_ms, 20, "timely blocks")
    assert_costs_no_slot(s, lambda: migrate(old))
    assert s.sequencing_nodes() == [successor]


@scenario(**SINGLE)
def a_refused_switch_changes_nothing(s):
    old, successor, third = install(s)
    since_ms = wall_ms()
    assert "--sequencer.stopped" in old.ctl("migrate", successor.name, code=2)
    assert "not a member" in migrate(old, "nobody", code=1)
    assert "Name another voter" in migrate(old, old.name, code=1)
    assert "Run this on the single sequencer" in migrate(third, successor.name, code=1)
    assert "--node-rpc" in migrate(old, "--node-rpc", f"http://127.0.0.1:{third.node_port}", code=1)
    third.stop_op_node()
    third.start_op_node(NO_CONDUCTOR, "--sequencer.stopped")
    cl.wait_for(lambda: third.status()["conductor_enabled"] is False, 10, "the op-node without a conductor")
    assert "another one does" in migrate(old, "--node-rpc", f"http://127.0.0.1:{third.node_port}", code=1)
    assert f"{old.name} sequences without a conductor" in migrate(third, "--abort", code=1)
    successor.ctl("pause")
    assert "unpause" in migrate(old, successor.name, code=1)
    successor.ctl("unpause")
    third.kill_tree()
    cl.wait_for(lambda: "member_unreachable" in findings(old), 10, "the loss of the third node")
    assert f"{third.name} reports none" in migrate(old, successor.name, code=1)
    assert "sequences" in migrate(old, "--abort")
    assert s.sequencing_nodes() == [old] and not s.count(old, "sequencer_stopped", since_ms) and not s.starts(since_ms)


@scenario(**SINGLE)
def a_successor_on_another_branch_is_refused(s):
    """Its head is as high as the old sequencer's, which has stopped."""
    old, successor, _ = install(s)
    old.node_call("admin_stopSequencer")
    cl.wait_for(lambda: s.el_head(successor) == s.el_head(old), 10, "the last block")
    s.switch(successor, no_sync=1, fork=1)
    cl.wait_for(lambda: entry(old, successor)["record"]["unsafe_head"]["hash"] == s.sim(successor)["head_hash"], 10,
                "the successor to report its other block")
    said = migrate(old, successor.name, code=1)
    assert "same branch" in said and "migrate --abort" in said and not s.sequencing_nodes(), said
    assert "sequences again" in migrate(old, "--abort")
    s.wait_moving(2)


@scenario(**SINGLE)
def a_failed_switch_goes_back(s):
    """The successors' sequencers start, but their commits fail. The next attempt works."""
    old, *others = install(s)
    for n in others:
        s.switch(n, lose_commits=1000)
    assert "sequences again" in migrate(old, others[0].name, "--timeout", "3", code=1)
    assert all(n.call("conductor_paused") for n in others)
    cl.wait_for(lambda: not any(n.status()["halt"] for n in s.c.nodes), 5, "the command's own halt to end")
    for n in others:
        s.switch(n, lose_commits=0)
        n.stop()
        s.start(n)  # That ends the pause.
    sequences_alone(s, old, 6)
    migrate(old, others[1].name)
    assert s.sequencing_nodes() == [others[1]]


@scenario(**SINGLE)
def a_switch_does_not_go_back_below_a_members_head(s):
    """The old op-node has lost its newest blocks in a crash, so the chain must continue in the cluster."""
    old, *others = install(s)
    s.wait_moving(3)
    old.node_call("admin_stopSequencer")
    cl.wait_for(lambda: len({s.el_head(n) for n in s.c.nodes}) == 1, 10, "all to have the last block")
    s.switch(old, no_sync=1, rewind=3)
    assert "would replace blocks" in migrate(old, "--abort", code=1) and not old.sequencing()
    old.ctl("resume", "--all")
    s.wait_moving(2)


def go_back_to_a_single_sequencer(s, halt):
    """Returns the halted leader and the single sequencer."""
    for n in s.c.nodes:
        n.start_op_node("--sequencer.stopped")
    s.begin()
    lead = s.c.wait_sequencer()
    single = s.others(lead)[0]
    single.stop()
    single.stop_op_node()
    single.start_op_node(NO_CONDUCTOR, "--sequencer.stopped")
    halt(lead)
    cl.wait_for(lambda: s.el_head(single) == s.el_head(lead), 10, "the last block")
    single.node_call("admin_startSequencer", s.sim(single)["head_hash"])
    cl.wait_for(lambda: "has continued the chain" in " ".join(lead.ctl("doctor", code=None).split()), 20, "doctor")
    return lead, single


@scenario(**SINGLE)
def a_resume_beside_a_single_sequencer_is_refused(s):
    """That outlasts a restart after which no op-node runs."""
    lead, single = go_back_to_a_single_sequencer(s, lambda node: node.ctl("halt", "--yes"))
    assert "from outside this cluster" in lead.ctl("resume", "--yes", code=1)
    assert "from outside this cluster" in refusal(lead, "conductor_endHalt")
    assert lead.status()["halt"]["withholds"] and not lead.call("admin_sequencerActive")
    assert "still withholds" in lead.ctl("halt", "--yes", "--post", code=1)
    sequences_alone(s, single, 4)
    for n in s.others(single):
        n.stop()
        n.stop_op_node()
    for n in s.others(single):
        s.start(n)
    assert "has continued the chain" in s.c.wait_leader(40).ctl("resume", code=1)


@scenario(**SINGLE)
def a_single_sequencer_outlasts_a_halt_by_pausing(s):
    """The halt becomes an ordered one, which no unpause ends."""
    def halt(node):
        node.ctl("pause", "--all", code=None)
        node.node_call("admin_stopSequencer")

    lead, single = go_back_to_a_single_sequencer(s, halt)
    lead.call("conductor_resume")
    assert "from outside this cluster" in lead.ctl("resume", code=1) and lead.status()["halt"]["withholds"]
    sequences_alone(s, single, 4)
    single.node_call("admin_stopSequencer")
    top = s.el_head(single)
    lead.ctl("resume", "--force")  # The quorum has its blocks, so none is replaced.
    cl.wait_for(lambda: s.c.head() > top + 2, 60, "the cluster to continue")


def start_migrate(s, old, *words):
    return subprocess.Popen([s.c.bin_dir / "conductorctl", "--rpc", f"http://127.0.0.1:{old.rpc_port}", "migrate",
                             "--yes", *words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


@scenario(**SINGLE)
def a_stopped_single_sequencer_is_not_taken_over(s):
    """Another member leads, and the old sequencer is stopped for an upgrade. Only migrate starts the cluster."""
    old, successor, _ = install(s)
    old.ctl("transfer", successor.name, successor.consensus_addr)
    since_ms = wall_ms()
    old.node_call("admin_stopSequencer")
    time.sleep(8)
    assert not s.starts(since_ms)
    assert "run conductorctl migrate" in " ".join(successor.ctl("doctor", code=None).split())
    migrate(old, successor.name)


@scenario(**SINGLE)
def an_abort_cancels_a_running_migrate(s):
    """The abort comes during the checks, and then just after the stop of the old sequencer."""
    old, *others = install(s)
    command = start_migrate(s, old, others[0].name)
    time.sleep(1.5)
    assert "the migration is aborted" in migrate(old, "--abort")
    said = command.communicate(timeout=90)[0]
    assert command.returncode == 1 and "has cancelled this migration" in said, said
    sequences_alone(s, old, 3)
    for n in others:
        s.switch(n, lose_commits=1000)
    command = begin_switch(s, old, others[0].name)
    assert "the migration is aborted" in migrate(old, "--abort")
    said = command.communicate(timeout=25)[0]
    assert command.returncode == 1 and "has cancelled this migration" in said, said
    sequences_alone(s, old, 3)


@scenario(**SINGLE)
def an_abort_that_races_the_first_block_has_one_winner(s):
    old, successor, _ = install(s)
    command = begin_switch(s, old, successor.name)
    abort = start_migrate(s, old, "--abort")
    said = abort.communicate(timeout=90)[0] + command.communicate(timeout=90)[0]
    assert sorted([command.returncode, abort.returncode]) == [0, 1], said
    s.wait_moving(3)
    assert (s.sequencing_nodes() == [old]) == (abort.returncode == 0) and len(s.sequencing_nodes()) == 1, said


def begin_switch(s, old, *words):
    """Returns the running command, once it has stopped the old sequencer."""
    command = start_migrate(s, old, *words)
    cl.wait_for(lambda: not old.sequencing(), 30, "the old sequencer to stop")
    return command


@scenario(**SINGLE)
def a_failed_switch_needs_every_answer(s):
    """The successor hangs just after its start. Its commit could still succeed, so nothing is started."""
    old, successor, third = install(s)
    for n in (successor, third):
        s.switch(n, lose_commits=1000)
    command = begin_switch(s, old, successor.name, "--timeout", "3")
    cl.wait_for(successor.sequencing, 10, "the successor to start")
    successor.kill_tree(signal.SIGSTOP)
    said = command.communicate(timeout=90)[0]
    assert command.returncode == 1 and f"NOT STARTED: {successor.name} does not answer" in said, said
    assert not old.sequencing()
    successor.kill_tree(signal.SIGCONT)
    cl.wait_for(lambda: entry(old, successor)["record"]["age_ms"] < 500, 20, "the successor to report again")
    if "Call admin_stopSequencer" in (said := migrate(old, "--abort", code=None)):  # It was paused as it thawed.
        successor.node_call("admin_stopSequencer")
        said = migrate(old, "--abort")
    assert "sequences again" in said, said
    sequences_alone(s, old, 4)


@scenario(**SINGLE)
def an_interrupted_switch_completes(s):
    old, successor, _ = install(s)
    command = begin_switch(s, old, successor.name)
    command.kill()
    command.communicate()
    assert s.c.wait_sequencer() is successor
    migrate(old, successor.name)


@scenario(**SINGLE)
def the_single_sequencer_is_lost_for_good(s):
    """The others wait, because it would sequence again if it booted. doctor names the way out."""
    old, *others = install(s)
    top = s.el_head(old)
    cl.wait_for(lambda: all(s.el_head(n) > top for n in others), 10, "a new block")
    since_ms = wall_ms()
    old.kill_tree()
    old.stop_op_node()
    time.sleep(15)
    assert not s.starts(since_ms)
    assert f"conductorctl remove {old.name}" in " ".join(others[0].ctl("doctor", code=4).split())
    others[0].ctl("remove", old.name, "--yes")
    s.wait_moving(2)
