"""A cluster that force-new-cluster has replaced, and a forced cluster beside what is left of the old one."""
import json
import shutil
import signal
import subprocess
import time

import pytest

import preload
import replicas
from operate_discover import Described
from orders import refusal
from publishing import findings
from scene import cl, scenario, wall_ms
from shadow import fetch
from two_clusters import sequences_alone

pytestmark = pytest.mark.production_timing
NO_PEERS = ["--sim=no_sync=1", "--sim=gossip_drop_in=100"]
TIMING = {"block_time_ms": 1000, "flags": ["--raft.heartbeat-timeout=1s"]}


def force(s, node):
    node.stop()
    node.ctl("force-new-cluster", node.raft_dir / node.name, "--yes")
    s.start(node)
    cl.wait_for(lambda: (node.try_status() or {}).get("leader_ready"), 30, f"{node.name} to lead")


def recover_on_a_survivor(s, lose=lambda node: node.kill_tree()):
    """Returns the survivor, once it sequences, and the two lost nodes."""
    lead = s.c.wait_sequencer()
    survivor, other = s.others(lead)
    top = s.el_head(lead)
    cl.wait_for(lambda: s.el_head(survivor) > top, 10, "a new block")
    for n in (lead, other):
        n.kill_tree(signal.SIGSTOP)
    for n in (lead, other):
        lose(n)
    force(s, survivor)
    survivor.ctl("unpause")
    cl.wait_for(lambda: survivor.status()["unsafe_head"]["number"] > top + 4, 45, "the new cluster's blocks")
    return survivor, [lead, other]


def boot_without_peers(s, nodes):
    for n in nodes:
        s.node_sim[n.index] = NO_PEERS
        s.start(n)
    for n in nodes:
        n.wait_consensus()


def cause_of_halt(node):
    return ((node.try_status() or {}).get("halt") or {}).get("cause")


def wait_superseded(nodes):
    cl.wait_for(lambda: all(cause_of_halt(n) == "superseded" for n in nodes), 30, "the old cluster to halt")


def next_step(node):
    return next(f["code"] for f in json.loads(node.ctl("doctor", "--json", code=4)) if f["next_step"])


@scenario(**TIMING)
def a_superseded_cluster_halts(s):
    """The halt outlasts a restart without the new cluster, and only a forced resume ends it."""
    survivor, lost = recover_on_a_survivor(s)
    since_ms = wall_ms()
    metrics_port = cl.free_ports(1)[0]
    s.node_flags[lost[0].index] = ["--metrics.enabled", "--metrics.addr=127.0.0.1", f"--metrics.port={metrics_port}"]
    boot_without_peers(s, lost)
    wait_superseded(lost)
    assert "SUPERSEDED" in lost[0].ctl("status") and next_step(lost[0]) == "superseded"
    assert "\nop_conductor_superseded 1\n" in fetch(metrics_port, "/metrics")
    assert cause_of_halt(survivor) is None

    survivor.ctl("halt", "--yes")
    for n in (survivor, *lost):
        n.stop()
    boot_without_peers(s, lost)
    wait_superseded(lost)
    s.c.wait_leader()
    assert "superseded" in lost[0].ctl("unpause")
    assert "forks the chain" in lost[0].ctl("resume", "--yes", code=1)
    assert "forks the chain" in refusal(s.c.wait_leader(), "conductor_endHalt")
    assert lost[0].status()["halt"]["withholds"]
    sequences_alone(s, survivor, 3)
    assert not s.starts(since_ms)

    s.c.note_forced()
    assert "would fork the chain after block" in lost[0].ctl("resume", "--force")
    s.c.wait_sequencer(40)


@scenario(**TIMING)
def a_cluster_is_superseded_during_a_halt(s):
    """An operator ends an ordinary halt, during which the chain has gone on elsewhere."""
    lead = s.c.wait_sequencer()
    survivor, other = s.others(lead)
    lead.ctl("halt", "--yes")
    s.wait_caught_up(survivor)
    for n in (lead, other):
        n.stop()
    force(s, survivor)
    survivor.ctl("resume")
    s.wait_moving(3, 45)
    boot_without_peers(s, [lead, other])
    cl.wait_for(lambda: lead.status()["other_cluster"] and lead.status()["leader"]["id"], 20, "contact")
    described = Described(lead)
    described.call(lead, "conductor_status")
    assert "OtherCluster" in described.seen_types
    assert cause_of_halt(lead) == "operator" and "has superseded this one" in lead.ctl("resume", code=1)
    assert lead.status()["halt"]["withholds"]
    sequences_alone(s, survivor, 3)


@scenario(**TIMING)
def a_survivor_without_a_quorum_still_supersedes(s):
    """The new cluster has lost its second voter, and the survivor has restarted, so it has applied none of its log.
    Later it is forced again, and has then no new block. The old majority must halt both times."""
    survivor, lost = recover_on_a_survivor(s)
    added = cl.Node(s.c, 3, cl.free_ports(4))
    s.c.nodes.append(added)
    s.start(added)
    added.wait_consensus()
    survivor.ctl("add-voter", added.name, added.consensus_addr)
    for n in (survivor, added):
        n.kill_tree()
    for n in lost:
        subprocess.run(["cp", "-a", "--sparse=always", n.raft_dir, n.dir / "before-the-halt"], check=True)
        (n.dir / "before-the-halt" / n.name / "inodes").unlink()  # A recognized copy would wait for the survivor.
    s.start(survivor)
    boot_without_peers(s, lost)
    wait_superseded(lost)

    for n in lost:
        n.kill_tree()
        shutil.rmtree(n.raft_dir)
        (n.dir / "before-the-halt").rename(n.raft_dir)
    force(s, survivor)
    boot_without_peers(s, lost)
    wait_superseded(lost)


def acknowledged(s, nodes, since_ms):
    return sum(s.count(n, "acknowledged", since_ms) for n in nodes)


@scenario(sim=["--sim=no_sync=1"], **TIMING)
def a_thawed_majority_halts(s):
    """The survivor's consensus worker hangs, crashes and only then answers. The old leader acknowledges no block."""
    for n in s.c.nodes:  # Only the survivor restarts, and its gossip then does not reach the others.
        s.node_sim[n.index] = ["--sim=gossip_drop_out=100"]
    survivor, lost = recover_on_a_survivor(s, lose=lambda node: None)
    since_ms = wall_ms()
    survivor.kill_child("consensus", signal.SIGSTOP)
    for n in reversed(lost):  # The leader thaws last, so that it finds its quorum at once.
        n.kill_tree(signal.SIGCONT)
    time.sleep(0.7)
    survivor.kill_child("consensus")
    wait_superseded(lost)
    cl.wait_for(lambda: acknowledged(s, [survivor], since_ms) > 4, 30, "the new cluster to continue")
    assert acknowledged(s, lost, since_ms) == 0


@scenario(**TIMING)
def a_slow_clock_does_not_hide_a_halted_successor(s):
    """The lost machines boot with the time at which they went down, so that their last block looks new."""
    began_s = time.time()
    survivor, lost = recover_on_a_survivor(s)
    survivor.ctl("halt", "--yes")
    since_ms = wall_ms()
    for n in lost:
        n.preloaded = preload.Clock(s.c.bin_dir, n.dir / "clock")
        n.preloaded.env["OC_CLOCK_OP_NODE"] = "1"
        n.preloaded.set(int(began_s - time.time()))
    boot_without_peers(s, lost)
    wait_superseded(lost)
    assert acknowledged(s, lost, since_ms) == 0


@scenario(**TIMING)
def a_silent_address_delays_a_boot_by_three_seconds_at_most(s):
    """The frozen machine accepts connections, but never answers."""
    silent, *others = s.c.nodes
    silent.kill_tree(signal.SIGSTOP)
    for n in others:
        n.kill_tree()
    since_ms = wall_ms()
    for n in others:
        s.start(n)
    leader = cl.wait_for(lambda: next((n for n in others if (n.try_status() or {}).get("role") == "leader"), None), 20,
                         "an election")
    cl.wait_for(lambda: leader.status()["leader_ready"], 3, "the leader to give up the silent address")
    cl.wait_for(lambda: acknowledged(s, others, since_ms) > 2, 30, "the chain to continue")
    silent.kill_tree(signal.SIGCONT)


@scenario(nodes=5, sim=NO_PEERS, **TIMING)
def a_stray_cluster_halts_no_working_chain(s):
    """One of five members is forced by mistake, and gets ahead. The others only report that while they commit, even
    if their blocks are late or their leader fails. Once all of them have restarted, the higher head counts."""
    lead = s.c.wait_sequencer()
    stray, *others = s.others(lead)
    main = [lead, *others]
    stray.stop()
    stray.ctl("force-new-cluster", stray.raft_dir / stray.name, "--yes")
    for n in main:  # It would refuse the unpause while it hears them.
        n.kill_tree(signal.SIGSTOP)
    s.start(stray)
    stray.wait_leading()
    for n in main:
        n.kill_tree(signal.SIGCONT)
    s.wait_moving(4)
    assert "old cluster are running" in stray.ctl("unpause", code=1) and "other_cluster" in findings(stray)

    for n in main:
        s.switch(n, slow_commit_ms=700)  # The chain then takes long to catch up with the clock.
    for n in main:
        n.kill_tree(signal.SIGSTOP)
    cl.wait_for(lambda: cl.try_resume(stray), 30, "the stray node to be resumed")
    top = max(block["number"] for block in s.c.journal_events("acknowledged"))
    cl.wait_for(lambda: stray.status()["unsafe_head"]["number"] > top + 12, 60, "the stray node to get ahead")
    stray.stop()
    since_ms = wall_ms()
    for n in main:
        n.kill_tree(signal.SIGCONT)
    cl.wait_for(lambda: acknowledged(s, main, since_ms) > 3, 60, "the chain to continue")
    s.start(stray)
    cl.wait_for(lambda: all(n.status()["other_cluster"] for n in main), 20, "the clusters to meet")
    lead = next(n for n in main if n.status()["role"] == "leader")
    assert stray.status()["unsafe_head"]["number"] > lead.status()["unsafe_head"]["number"]
    lead.kill_tree()
    main.remove(lead)
    since_ms = wall_ms()
    cl.wait_for(lambda: acknowledged(s, main, since_ms) > 3, 60, "a failover beside the stray node")
    assert all(cause_of_halt(n) is None and n.status()["other_cluster"]["id"] == stray.name for n in main)
    assert "other_cluster" in findings(main[0])

    for n in main:
        n.kill_tree()
    since_ms = wall_ms()
    cl.wait_for(lambda: acknowledged(s, [stray], since_ms) > 4, 20, "the stray node to get further ahead")
    for n in main:
        s.start(n)
    wait_superseded(main)
    assert acknowledged(s, main, since_ms) == 0
    stray.stop()
    stray.journal.unlink()  # Its blocks are the fork that the operator has caused.


def lose_all_sequencers(s):
    """Forms a cluster of initial members with a replica, and returns the emptied voters and the forced replica."""
    *voters, replica = s.c.nodes
    for n in voters:
        s.node_flags[n.index] = ["--raft.initial-members=" + ",".join(f"{v.name}={v.consensus_addr}" for v in voters)]
        s.start(n)
    cl.wait_for(lambda: all((n.try_status() or {}).get("node_head") and cl.try_resume(n) for n in voters), 40,
                "the cluster to start")
    replicas.join(s, replica, s.c.wait_sequencer(40))
    s.wait_moving(3)
    s.c.wait_sequencer().ctl("halt", "--yes")
    cl.wait_for(lambda: len({s.el_head(n) for n in s.c.nodes}) == 1, 10, "all to have the last block")
    for n in voters:
        n.kill_tree()
        shutil.rmtree(n.raft_dir)
        shutil.rmtree(n.dir / "node")
    return voters, replica


@scenario(**replicas.with_replica(**TIMING))
def replacements_wait_for_a_forced_replica(s):
    """All three start at once, after the replica's conductor has restarted."""
    voters, replica = lose_all_sequencers(s)
    force(s, replica)
    replica.stop()
    s.start(replica)
    replica.wait_consensus()
    for n in voters:
        s.start(n)
    time.sleep(5)
    assert [n.status()["outside_reason"] for n in voters] == ["awaiting_rejoin"] * 3
    for n in voters:
        replica.ctl("add-voter", n.name, n.consensus_addr)
    replica.ctl("resume", "--all")
    s.wait_moving(3, 60)
    cl.wait_for(lambda: not (replica.raft_dir / replica.name / "former").exists(), 5, "the list to be deleted")


@scenario(**replicas.with_replica(**TIMING))
def replacements_have_formed_a_cluster_already(s):
    """They started before the replica was forced. Their cluster refuses to begin the chain again."""
    voters, replica = lose_all_sequencers(s)
    replica.stop()
    for n in voters:
        s.start(n)
    s.c.wait_leader(30)
    force(s, replica)
    cl.wait_for(lambda: next_step(voters[0]) == "other_cluster", 15, "doctor to name the other cluster")
    assert "another cluster has this chain's blocks" in voters[0].ctl("unpause", "--all", code=1)
    assert all(n.call("conductor_paused") for n in voters)


@scenario(**replicas.with_replica(**TIMING))
def added_members_do_not_end_the_guard_of_unpause(s):
    """A sequencer joins a forced replica, and then the old majority returns. Not even a transfer starts the former."""
    lead, replica = replicas.begin(s)
    survivor, other = s.others(lead, replica)
    for n in (lead, other):
        n.kill_tree(signal.SIGSTOP)
    for n in (lead, other):
        n.kill_tree()
    survivor.stop()
    shutil.rmtree(survivor.raft_dir / survivor.name)
    s.node_sim[replica.index] = NO_PEERS
    force(s, replica)
    boot_without_peers(s, [survivor])
    replica.ctl("add-voter", survivor.name, survivor.consensus_addr)
    since_ms = wall_ms()
    for n in (lead, other):
        s.start(n)
    cl.wait_for(lambda: s.starts(since_ms), 60, "the old cluster to continue")
    assert "old cluster are running" in replica.ctl("unpause", "--all", code=1)
    replica.ctl("transfer", survivor.name, survivor.consensus_addr)
    time.sleep(15)
    assert survivor.name not in s.starts(since_ms) and replica.call("conductor_paused")
