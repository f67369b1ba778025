"""The mistakes and habits of operators who know the Go op-conductor, outside shadow mode."""
import json
import os
import pty
import shutil
import subprocess
import time

import pytest

from scene import OutsideNode, cl, scenario, wall_ms
from shadow import COMMANDS, under_go

UNMANAGED = {"form": False, "kinds": dict.fromkeys(range(3), OutsideNode)}


def errors(node):
    return {f["code"]: f for f in json.loads(node.ctl("doctor", "--json", code=None)) if f["severity"] == "error"}


def add_voters(s):
    first = s.c.nodes[0]
    first.wait_leading()
    for n in s.others(first):
        n.wait_rpc()
        first.call("conductor_addServerAsVoter", n.name, n.consensus_addr, 0)


@pytest.mark.production_timing
@scenario(**UNMANAGED)
def a_trial_without_pauses_beside_go(s):
    """The joiners lack --paused, and one finds Go's sequencer. It pauses. No resume or transfer stops that
    sequencer, or starts another."""
    with under_go(s) as go:
        go.elect()
        active = cl.wait_for(lambda: s.sequencing_nodes() == [go.leader.node] and go.leader.node, 10, "Go's transfer")
        since_ms = wall_ms()
        for n, port in zip(s.c.nodes, cl.free_ports(3)):
            n.rpc_port = port
        s.start_all()
        add_voters(s)
        cl.wait_for(lambda: active.call("conductor_paused"), 10, "the joiner to pause")
        for n in s.c.nodes:
            cl.wait_for(lambda n=n: "commits_elsewhere" in errors(n), 15, f"doctor on {n.name} to miss the commits")
            assert "leads and sequences" not in n.ctl("status", code=None)
        for n in s.c.nodes:
            cl.try_resume(n)
        for target in (active, s.others(active)[0], active):
            s.transfer(s.c.wait_leader(), target)
            s.wait_moving(15)
        said = active.ctl("halt", "--yes", "--timeout", "1", code=1)
        assert "NOT HALTED" in said and "the chain is halted" not in said, said
        active.call("conductor_endHalt")
        s.wait_moving(15)
        assert not [e for kind in COMMANDS for e in s.c.journal_events(kind, since_ms)]

        for conductor in go.running():
            cl.rpc(conductor.port, "conductor_pause")
        active.node_call("admin_stopSequencer")
        time.sleep(6)  # That is longer than the wait for another cluster's blocks.
        assert not s.starts(since_ms), "a halt under Go was ended"
        s.c.stop()


@scenario(form=False, nodes=1, kinds={0: OutsideNode}, flags=["--healthcheck.unsafe-interval=2"])
def a_found_sequencer_cannot_commit(s):
    """A new cluster finds a running sequencer whose commits do not arrive. After the resume, doctor says so."""
    node = s.c.nodes[0]
    with under_go(s) as go:
        go.leader.stop()
        node.rpc_port = cl.free_ports(1)[0]
        s.start_all()
        node.wait_leading()
        cl.wait_for(lambda: cl.try_resume(node), 20, "the resume", 0.5)
        finding = cl.wait_for(lambda: errors(node).get("commits_elsewhere"), 15, "doctor to miss the commits")
        assert "token" in finding["fix"] and finding["next_step"], finding
        assert "paused" not in node.ctl("status", code=None).splitlines()[0]
        s.c.stop()


@scenario(form=False, nodes=1)
def the_files_of_go_are_recognized(s):
    """The program is replaced, but the storage directory is still Go's. The message does not ask to move its files."""
    node = s.c.nodes[0]
    files = [node.raft_dir / node.name / name for name in ("raft-log.db", "raft-stable.db")]
    files[0].parent.mkdir(parents=True)
    for file in files:
        file.write_bytes(b"bolt")
    s.start(node)
    assert node.wait_stopped() != 0
    log = node.log_text()
    assert "storage of the Go op-conductor" in log and "migrate.md" in log and "move them away" not in log, log
    assert all(file.read_bytes() == b"bolt" for file in files)
    shutil.rmtree(node.raft_dir)
    s.begin()


def resume_on_a_terminal(node, answer):
    terminal, stdin = pty.openpty()
    try:
        os.write(terminal, f"{answer}\n".encode())
        return subprocess.run([node.cluster.bin_dir / "conductorctl", "--rpc", f"http://127.0.0.1:{node.rpc_port}",
                               "resume", "--node", node.name],
                              stdin=stdin, capture_output=True, text=True, timeout=60, check=False)
    finally:
        os.close(stdin)
        os.close(terminal)


@scenario()
def unpause_keeps_an_ordered_halt(s):
    """unpause ends pauses, and a halt by pausing. resume --node asks on a terminal before it ends an ordered halt."""
    lead = s.c.wait_sequencer()
    node = s.others(lead)[0]

    def halt():
        node.ctl("pause")
        lead.ctl("halt", "--yes")

    halt()
    assert "conductorctl unpause" in node.ctl("doctor", code=None)
    for target in ([], ["--node", node.name], ["--all"]):
        assert "stays halted" in node.ctl("unpause", *target)
    assert lead.status()["halt"] and not node.call("conductor_paused")
    node.ctl("pause")
    declined = resume_on_a_terminal(node, "no")
    assert declined.returncode == 1 and "ENDS THE HALT" in declined.stderr, declined.stderr
    assert lead.status()["halt"] and node.call("conductor_paused") and not s.sequencing_nodes()
    assert resume_on_a_terminal(node, "yes").returncode == 0
    s.wait_moving()

    halt()
    node.ctl("resume", "--node", node.name)
    s.wait_moving()

    lead = s.c.wait_sequencer()
    lead.ctl("pause", "--all")
    lead.node_call("admin_stopSequencer")
    cl.wait_for(lambda: lead.status()["halt"], 10, "a halt by pausing")
    lead.ctl("unpause", "--all")
    s.wait_moving()


@pytest.mark.production_timing
@scenario(block_time_ms=3000, flags=["--rpc.transfer-wait=100ms"])
def a_transfer_does_not_wait_for_the_block(s):
    """With --rpc.transfer-wait, the call is answered long before the next block, and only once leadership has moved."""
    for is_targeted in (False, True):
        lead = s.c.wait_sequencer()
        s.wait_ready(*s.c.nodes)
        s.wait_moving(1)
        target, since_ms = s.others(lead)[0], wall_ms()
        if is_targeted:
            assert s.transfer(lead, target) is None
        else:
            lead.call("conductor_transferLeader")
        assert not lead.call("conductor_leader") and lead.call("conductor_leaderWithID")["id"] != lead.name
        assert s.count(lead, "acknowledged", since_ms) == 0
        s.c.wait_sequencer(not_this=lead)


@scenario(**UNMANAGED)
def the_first_head_is_committed_by_hand(s):
    """After all storage is deleted, the paused leader accepts op-node's head, and rejects an older block with
    the reason."""
    for n in s.c.nodes:
        n.start_op_node("--sequencer.stopped")
    s.begin()
    lead, first = s.c.wait_sequencer(), s.c.nodes[0]
    older = lead.call("conductor_latestUnsafePayload")
    s.wait_moving()
    lead.ctl("halt", "--yes")
    cl.wait_for(lambda: len({s.el_head(n) for n in s.c.nodes}) == 1, 10, "all to have the last block")
    head = lead.call("conductor_latestUnsafePayload")
    s.c.stop()
    for n in s.c.nodes:
        shutil.rmtree(n.raft_dir)
    s.start_all()
    add_voters(s)

    def commit(payload):
        try:
            return first.call("conductor_commitUnsafePayload", payload)
        except cl.RpcError as e:
            assert "deadline" not in str(e), e
            return str(e)

    assert commit(older)
    cl.wait_for(lambda: commit(head) is None, 15, "the head to be accepted", 0.2)
    assert first.call("conductor_latestUnsafePayload") == head
    first.ctl("unpause", "--all")
    s.wait_moving()


@pytest.mark.production_timing
@scenario(**UNMANAGED, block_time_ms=1000)
def unmanaged_op_nodes_are_upgraded(s):
    """The steps of docs/everyday.md cost no block."""
    for n in s.c.nodes:
        n.start_op_node("--sequencer.stopped")
    s.begin()
    lead = s.c.wait_sequencer()

    def upgrade():
        for n in [*s.others(lead), lead]:
            if n is lead:
                n.ctl("transfer")
                s.wait_moving()
            n.stop_op_node()
            n.start_op_node("--sequencer.stopped")
            n.ctl("wait-ready")

    s.cost("all op-nodes restart", upgrade, lambda: None, 40)
    assert s.costs[-1]["missed_slots"] == 0


@scenario(**UNMANAGED, like="kona", block_time_ms=500)
def a_sequencer_runs_before_its_conductor(s):
    """kona builds on rejected blocks. They are not taken for another cluster's, so the cluster can be resumed."""
    first = s.c.nodes[0]
    for n in s.c.nodes:
        n.start_op_node(*([] if n is first else ["--sequencer.stopped"]))
    s.wait_moving()
    s.start_all()
    add_voters(s)
    time.sleep(4)
    assert not any("storage" in finding["fix"] for finding in errors(first).values())
    cl.wait_for(lambda: cl.try_resume(first), 15, "the resume", 0.5)
    s.c.wait_blocks(2, 20)
