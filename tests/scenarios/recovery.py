"""No recovery procedure may destroy what waiting would have saved."""
import json
import signal
import struct
import time

import pytest

from blocks import journal, replaced, wait_acknowledged
from scene import OutsideNode, WitnessNode, cl, scenario, variants
import obedient
import old_state

FAST_L1 = ["--l1-block-time-ms=1000"]
UNBATCHED = [*FAST_L1, "--sim=safe_after_blocks=4000"]
SHORT_LOG = ["--raft.window-payloads=16", "--raft.snapshot-threshold=16", "--raft.trailing-logs=8",
             "--raft.snapshot-interval=1s"]


def wait_state(s, state):
    def look():
        lead = s.c.leader()
        return lead and ((lead.try_status() or {}).get("recovery") or {}).get("state") == state and lead

    return cl.wait_for(look, 60, f"the recovery state {state}")


def steady_leader(s):
    """Leadership rotates while no node can build. A halt ends that, so that a command finds the leader."""
    cl.wait_for(lambda: cl.answers(s.c.wait_leader(), "conductor_halt") or s.c.nodes[0].status()["halt"],
                20, "the halt")
    time.sleep(1)
    return s.c.wait_leader()


def retained_files(node):
    return sorted((node.raft_dir / node.name).glob("*.kept"))


@pytest.mark.nightly
@pytest.mark.alone
@variants(level_5={"sim": FAST_L1, "flags": SHORT_LOG},
          level_4={"sim": FAST_L1, "flags": [*SHORT_LOG, "--raft.max-level=4"]})
def clients_restart_below_the_finalized_block(s):
    """After a power cut, all clients must derive old blocks again. An operator who obeys every advice loses nothing,
    and adopt-head refuses to go below the safe mark."""
    with obedient.ObedientOperator(s.c) as operator:
        with old_state.rederiving(s.c, lambda n, sim: n.start(extra=s.flags, sim_extra=sim)) as sync:
            assert "the op-nodes catch up" in wait_state(s, "catching_up").ctl("doctor", code=4)
            lead = steady_leader(s)
            status = wait_state(s, "stuck").status()
            cost = json.loads(lead.ctl("adopt-head", "majority", "--dry-run", "--json"))
            assert cost["needs_force"] and status["majority_head"] is None, status
            if status["level"] == status["highest_level"]:
                assert status["safe_mark"] > sync["finalized_l2"]["number"], status
                assert cost["recoverable"] == cost["blocks"] > cost["safe"] > cost["finalized"] > 0, cost
            assert "use --force" in lead.ctl("adopt-head", "majority", "--yes", code=1)
            lead.call("conductor_endHalt")
        wait_acknowledged(s, timeout=60)
    assert not operator.obeyed and not replaced(s), (operator.obeyed, replaced(s))


@pytest.mark.alone
@scenario(form=False, sim=UNBATCHED, flags=SHORT_LOG, kinds={i: OutsideNode for i in range(3)})
def history_outlasts_an_adoption_and_a_rewind(s):
    """The cluster adopts blocks from an override, and then all clients lose them. The older blocks come back. Only then
    does doctor advise a rewind, and the payloads that it discards can still be read after a restart."""
    for n in s.c.nodes:
        n.start_op_node("--sequencer.stopped")
    s.begin()
    s.wait_moving(20)
    lead = s.c.wait_sequencer()
    for n in s.c.nodes:
        n.call("conductor_pause")
    lead.node_call("admin_overrideLeader")
    s.wait_moving(5)
    last = s.c.head()
    lead.stop_op_node()
    lead.start_op_node("--sequencer.stopped")
    lead.ctl("resume", "--all")
    cl.wait_for(lambda: s.c.head() > last + 30, 60, "the adoption")
    heads = [s.el_head(n) for n in s.c.nodes]
    for n in s.c.nodes:
        n.stop_op_node()
    for n, head in zip(s.c.nodes, heads):
        n.start_op_node("--sequencer.stopped", f"--lose-blocks={head - 5}")
    assert "conductorctl adopt-head majority" in wait_state(s, "lost").ctl("doctor", code=4)
    assert s.chain_head() == last
    lead = steady_leader(s)
    tip = lead.call("conductor_latestUnsafePayload")
    lost = {e["hash"] for e in journal(s, "acknowledged") if e["number"] > last and e["by"] == "conductor"}
    assert f"({last + 1} to {s.c.head()})" in s.others(lead)[0].ctl("adopt-head", "majority", "--dry-run")
    lead.ctl("adopt-head", "majority", "--yes")
    lead.ctl("resume")
    old_state.fill_a_file(s.c)
    s.switch_all(safe_after_blocks=1)
    node = s.others(s.c.wait_sequencer())[0]
    cl.wait_for(lambda: node.status()["kept"]["quarantine_bytes"] > 0, 60, "only the quarantine to hold the file")
    assert node.stop() == 0
    s.start(node)
    cl.wait_for(lambda: (x := node.try_status()) and x["kept"]["quarantine_bytes"] > 0, 20, "the quarantine")
    s.wait_caught_up(node)
    read = [json.loads(line) for line in node.ctl("discarded", "--json").splitlines()]
    assert lost and read[0] == tip and {e["executionPayload"]["blockHash"] for e in read} >= lost


@pytest.mark.alone
@scenario(sim=UNBATCHED, flags=SHORT_LOG, block_time_ms=100)
def damaged_payloads_are_fetched_again(s):
    """One member's retained file is deleted, and another's rots. Both notice it, and get the payloads back."""
    old_state.fill_a_file(s.c)
    first, second = s.others(s.c.wait_sequencer())
    cl.wait_for(lambda: retained_files(first) and retained_files(second), 30, "retained files")
    retained_files(first)[0].unlink()
    with open(retained_files(second)[0], "r+b") as file:
        file.seek(50_000_000)
        file.write(b"rot" * 3000)
    for n in (first, second):
        cl.wait_for(lambda: n.status()["kept"]["damaged"] > 0, 40, f"{n.name} to notice")
        cl.wait_for(lambda: old_state.oldest_retained(n) == 1, 60, f"{n.name} to have all payloads again")


IN_HEADER, IN_BODY = 10, 5000
LARGE_BLOCKS = {"sim": UNBATCHED, "payload_bytes": 10_000}


def damage_block(node, position, at):
    """Flips a bit in one of the log's blocks, which are its only large records. Returns the log index."""
    blocks, offset = [], 0
    with open(min((node.raft_dir / node.name).glob("*.log")), "r+b") as file:
        while (header := file.read(64)).startswith(b"SEG1"):
            index, size = struct.unpack_from("<8xQ16xI", header)
            if size > IN_BODY:
                blocks.append((index, offset))
            offset = file.seek(offset + (64 + size + 4095) // 4096 * 4096)
        index, offset = blocks[position]
        file.seek(offset + at)
        byte = file.read(1)[0]
        file.seek(offset + at)
        file.write(bytes([byte ^ 1]))
    return index


def wait_covered(node, index):
    cl.wait_for(lambda: node.status()["kept"]["damaged"] > 0, 30, f"{node.name} to notice the damage")
    cl.wait_for(lambda: any(int(path.stem) >= index for path in (node.raft_dir / node.name).glob("*.snap")), 10,
                f"a snapshot on {node.name}")


def wait_all_payloads(*nodes):
    for n in nodes:
        cl.wait_for(lambda: (n.try_status() or {}).get("unsafe_head") and old_state.oldest_retained(n) == 1, 30,
                    f"{n.name} to have all payloads")


@scenario(**LARGE_BLOCKS)
def noticed_log_damage_prevents_no_start(s):
    """During a halt, two members notice damage in entries that the third lacks, and are killed. They start again, and
    the third catches up."""
    lead = s.c.wait_sequencer()
    follower, lagging = s.others(lead)
    lagging.kill_tree()
    s.wait_moving(4)
    lead.ctl("halt", "--reason", "a test", "--yes", code=None)
    cl.wait_for(lambda: follower.status()["halt"], 10, "the halt")
    for n, index in ((lead, damage_block(lead, -1, IN_BODY)), (follower, damage_block(follower, -2, IN_HEADER))):
        wait_covered(n, index)
    lead.kill_tree()
    follower.kill_tree()
    for n in s.c.nodes:
        s.start(n)
    cl.wait_for(lambda: (lagging.try_status() or {}).get("halt"), 30, "the third member to catch up")
    wait_all_payloads(*s.c.nodes)
    s.c.wait_leader().ctl("resume")
    wait_acknowledged(s, timeout=60)
    assert not replaced(s) and not any("log tail is lost" in n.log_text() for n in s.c.nodes)


@scenario(**LARGE_BLOCKS)
def a_new_cluster_is_forced_from_a_damaged_log(s):
    """The only survivor has noticed damage in its log. backup, restore and force-new-cluster accept its storage, and
    the damaged payload is not lost, because it was still in memory."""
    s.wait_moving(4)
    node = s.c.wait_sequencer()
    node.ctl("halt", "--reason", "a test", "--yes")
    head, storage, backup = s.c.head(), node.raft_dir / node.name, str(s.c.dir / "backup")
    for n in s.others(node):
        n.kill_tree()
    wait_covered(node, damage_block(node, -3, IN_HEADER))
    assert node.stop() == 0
    assert "checked" in node.ctl("backup", str(storage), backup)
    assert f"ends at block {head}" in node.ctl("force-new-cluster", str(storage), "--dry-run")
    storage.rename(s.c.dir / "aside")
    node.ctl("restore", backup, str(storage))
    node.ctl("force-new-cluster", str(storage), "--yes")
    s.start(node)
    wait_all_payloads(node)
    assert node.status()["unsafe_head"]["number"] == head


@scenario(**LARGE_BLOCKS)
def log_damage_without_a_snapshot_is_refused(s):
    """A stopped member's log is damaged. It does not start, and says when it is safe to give up its storage."""
    s.wait_moving(6)
    node = s.others(s.c.wait_sequencer())[0]
    assert node.stop() == 0
    damage_block(node, 0, IN_BODY)
    s.start(node)
    assert node.process.wait(20) == 78
    said = next(line for line in node.log_text().splitlines() if "Application failed" in line)
    assert "Only if the other members have a leader, move the directory aside" in said, said
    assert "#permanent-quorum-loss" in said, said


@pytest.mark.alone
@scenario(kinds={2: WitnessNode}, block_time_ms=100, flags=[*SHORT_LOG, "--raft.keep-bytes=50000000"])
def one_sequencer_beside_a_witness(s):
    """One op-node cannot move the safe mark, but it silences the alarm about the cap. Removing it has a cost."""
    lead = s.c.wait_sequencer()
    dead = s.others(lead, s.c.nodes[2])[0]
    dead.kill_tree()
    frozen = s.c.head()
    old_state.fill_a_file(s.c)
    cl.wait_for(lambda: old_state.oldest_retained(lead) > frozen + 20, 30, "the cap to evict a file")
    cl.wait_for(lambda: not lead.status()["kept"]["capped"], 10, "the alarm to be silent")
    assert lead.status()["safe_mark"] <= frozen
    lead.ctl("remove", dead.name, "--yes")
    assert "last sequencer" in lead.ctl("remove", lead.name, "--dry-run", "--yes", "--force")
    assert len(lead.status()["servers"]) == 2


@scenario(form=False, sim=UNBATCHED)
def a_new_cluster_takes_its_level_from_the_founders(s):
    """The third machine has not started. The other two retain payloads and can halt. force-new-cluster and restore name
    that halt, and their dry runs change nothing."""
    first, second, _ = s.c.nodes
    s.flags += ["--raft.start-active",
                "--raft.initial-members=" + ",".join(f"{n.name}={n.consensus_addr}" for n in s.c.nodes)]
    s.start(first)
    s.start(second)
    wait_acknowledged(s, 5, 60)
    assert first.status()["level"] == first.status()["highest_level"]
    first.ctl("halt", "--reason", "an exploit", "--yes")
    head, storage, backup = s.c.head(), str(first.raft_dir / first.name), str(s.c.dir / "backup")
    s.c.stop()
    first.ctl("backup", storage, backup)

    def files():
        return {path: path.stat().st_mtime_ns for path in first.raft_dir.rglob("*") if path.is_file()}

    def leave_interrupted_dry_run():
        leftover = first.raft_dir / first.name / ".dry-run.partial"
        leftover.mkdir()
        (leftover / "identity").write_bytes(b"torn")

    before = files()
    leave_interrupted_dry_run()
    for words in (("force-new-cluster", storage), ("restore", backup, storage)):
        said = first.ctl(*words, "--dry-run", "--yes")
        assert f"ends at block {head}" in said and "an exploit" in said, said
        assert files() == before
    leave_interrupted_dry_run()
    assert "resume would end it" in first.ctl("force-new-cluster", storage, "--yes")


@scenario(form=False)
def an_upgraded_cluster_waits_for_its_absent_member(s):
    """The founders respect --raft.max-level. Later the absent member holds the level: it may have the old release."""
    s.flags += ["--raft.start-active",
                "--raft.initial-members=" + ",".join(f"{n.name}={n.consensus_addr}" for n in s.c.nodes)]
    for extra in (["--raft.max-level=3"], []):
        s.c.stop()
        for n in s.c.nodes[:2]:
            n.start(extra=[*s.flags, *extra])
        wait_acknowledged(s, 10, 60)
        assert s.c.wait_leader().status()["level"] == 3
    assert "stays at level 3" in s.c.wait_leader().ctl("doctor", code=4)


@scenario()
def a_replaced_block_is_only_locally_safe(s):
    """With interop, safe_l2 waits for another chain. L1 then derives another block, and the cluster follows."""
    s.wait_moving(20)
    s.switch_all(cross_safe_at=5)
    number = s.c.head() - 5
    s.switch_all(l1_replace=number)
    cl.wait_for(lambda: number + 1 in replaced(s), 30, "the chain to continue from the derived block")
    wait_acknowledged(s)


@pytest.mark.nightly
@pytest.mark.alone
@scenario(form=False, sim=UNBATCHED, flags=SHORT_LOG, block_time_ms=100,
          kinds={0: OutsideNode, 1: OutsideNode, 2: WitnessNode})
def payloads_below_a_lost_file_are_recovered(s):
    """Every member has lost the second retained file, and only the witness has the first. Its blocks return before
    doctor advises a rewind, although the witness misses the last blocks, and sees the stall after the leader."""
    *sequencers, witness = s.c.nodes
    for n in sequencers:
        n.start_op_node("--sequencer.stopped")
    s.begin()
    old_state.fill_a_file(s.c)
    old_state.fill_a_file(s.c)
    s.wait_moving(30)
    cl.wait_for(lambda: all(len(retained_files(n)) >= 2 for n in s.c.nodes), 30, "retained files")
    witness.stop()
    s.wait_moving(3)
    heads = [s.el_head(n) for n in sequencers]
    for n in sequencers:
        n.stop_op_node()
    time.sleep(3)  # A snapshot then has the head, so the sequencers see the stall from their start.
    s.c.stop()
    for n in s.c.nodes:
        for file in retained_files(n)[n is witness:2]:
            file.unlink()
    for n, head in zip(sequencers, heads):
        n.start_op_node("--sequencer.stopped", f"--lose-blocks={head - 5}")
    for n in s.c.nodes:
        s.start(n)
    wait_state(s, "lost")
    assert s.chain_head() >= 40, s.chain_head()
    assert not any("No conductor retains block 6." in n.log_text() for n in s.c.nodes)
    steady_leader(s).ctl("adopt-head", "majority", "--yes")
    witness.ctl("resume")
    wait_acknowledged(s, timeout=60)


@pytest.mark.production_timing
@scenario(sim=UNBATCHED, block_time_ms=1000)
def discarding_an_unacknowledged_block_is_no_reorg(s):
    """A commit fails, and its block reaches a quorum only after an election. No op-node ever gets it."""
    s.switch_all(refuse_posted=1, rebuild=1)
    for _ in range(5):  # the next leader may lack the entry
        lead = s.c.wait_sequencer()
        pids = [n.child_pid("consensus") for n in s.others(lead)]
        s.c.wait_blocks(1, 10)
        time.sleep(0.8)
        for number, seconds in ((signal.SIGSTOP, 2), (signal.SIGCONT, 4)):
            for pid in pids:
                cl.send_signal(pid, number)
            time.sleep(seconds)
        if s.c.head() > s.chain_head():
            break
    head = lead.status()["node_head"]
    steady_leader(s).ctl("adopt-head", str(head["number"]), head["hash"], "--force", "--yes")
    cl.wait_for(lambda: "had never acknowledged" in lead.ctl("events"), 5, "the event")
    assert "UNSAFE REORG" not in lead.ctl("timeline")
    s.switch_all(refuse_posted=0)
    lead.ctl("resume")
