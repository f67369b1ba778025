"""The procedures of docs/migrate.md, docs/everyday.md and docs/emergencies.md, with the commands as printed there. Only
names and addresses differ."""
import os
import pty
import re
import shutil
import subprocess
import time

import pytest

from scene import BY_HAND, OutsideNode, cl, scenario, wall_ms


def ctl(node, *words, refused=False):
    """conductorctl on that node; its output. It must succeed, or be refused if that is expected."""
    return node.ctl("--yes", *words, code=1 if refused else 0)


def members(node):
    return {m["id"]: m["suffrage"] for m in node.call("conductor_clusterMembership")["servers"]}


def form(s, nodes):
    """Forms a new cluster of these nodes. Returns the one that sequences."""
    for n in nodes:
        s.start(n, bootstrap=n is nodes[0])
    for n in nodes:
        n.wait_rpc()
    ctl(nodes[0], "bootstrap", *(f"{n.name}={n.consensus_addr}@http://127.0.0.1:{n.rpc_port}" for n in nodes))
    s.wait_moving(3)
    return s.c.wait_sequencer()


def lose_machine(node):
    """Kills the node and deletes its disks. The journal stays, because the test needs it."""
    node.kill_tree()
    shutil.rmtree(node.raft_dir)
    shutil.rmtree(node.dir / "node", ignore_errors=True)


@scenario(nodes=6, form=False)
def blue_and_green(s):
    """Three new machines join, take over, and the three old ones are removed."""
    blue, green = s.c.nodes[:3], s.c.nodes[3:]
    for n in green:
        s.start(n)
    lead = form(s, blue)
    follower = next(n for n in blue if n is not lead)

    def join():
        for n in green:
            ctl(follower, "add-nonvoter", n.name, n.consensus_addr)
        for n in green:
            s.wait_caught_up(n)
            ctl(follower, "add-voter", n.name, n.consensus_addr)
        for n in green:
            ctl(n, "wait-ready")

    s.cost("three green nodes join and get their votes", join, s.c.wait_sequencer, 40)
    assert s.costs[-1]["gap_ms"] < 1500 and set(members(lead).values()) == {0} and len(members(lead)) == 6
    s.cost("a green one leads", lambda: ctl(follower, "transfer", green[0].name),
           lambda: ctl(green[0], "wait-ready", "--leading"), 10)
    assert s.costs[-1]["gap_ms"] < 1500

    def leave():
        for n in blue:
            ctl(green[0], "remove", n.name)
            n.stop()

    s.cost("the blue ones are removed and stopped", leave, s.c.wait_sequencer, 20)
    assert s.costs[-1]["gap_ms"] < 1500 and set(members(green[0])) == {n.name for n in green}
    for n in blue:
        s.start(n)
    s.leads_for(green[0], 2)


@scenario(form=False, kinds={i: OutsideNode for i in range(3)})
def override_while_two_of_three_are_down(s):
    """Two of three conductors are down, and an operator lets the last op-node sequence without consensus. When the
    others are back, the cluster adopts the new blocks."""
    for n in s.c.nodes:
        n.start_op_node("--sequencer.stopped")
    s.begin()
    lead = s.c.wait_sequencer()
    others = s.others(lead)
    for n in others:
        n.kill_tree()
    cl.wait_for(lambda: not cl.answers(lead, "conductor_leader"), 10, "the survivor to know that it leads no majority")
    cl.wait_for(lambda: not lead.sequencing(), 10, "its sequencer to be stopped")
    before = wall_ms()
    ctl(lead, "pause")
    lead.node_call("admin_overrideLeader")
    lead.node_call("admin_startSequencer", s.sim(lead)["head_hash"])
    head = s.el_head(lead)
    cl.wait_for(lambda: s.el_head(lead) >= head + 10, 20, "blocks under the override")

    def end():
        for n in others:
            s.start(n)
        for n in others:
            n.wait_rpc()
            ctl(n, "pause")
        lead.stop_op_node()
        lead.start_op_node("--sequencer.stopped")
        ctl(lead, "resume", "--all")

    s.cost("they are back, the override ends", end, lambda: (s.wait_moving(3, 40), s.c.wait_sequencer(30))[1], 45)
    assert s.count(lead, "acknowledged", before) + s.count(others[0], "acknowledged", before) + \
        s.count(others[1], "acknowledged", before) > 0, "nothing is committed again"


def replace(s, lead, old_name, new):
    """The three steps of "Replace a node". The new machine may already run."""
    ctl(lead, "remove", old_name)
    if not new.running():
        s.start(new)
        new.wait_rpc()
    ctl(lead, "add-voter", new.name, new.consensus_addr)
    ctl(new, "wait-ready")
    assert members(lead)[new.name] == 0 and len(members(lead)) == 3, members(lead)


def stands_still_without(s, voter, why):
    """Kills that voter and asserts that no block is acknowledged without it. Then starts it again."""
    voter.kill_tree()
    time.sleep(1)
    stuck = s.c.head()
    time.sleep(1.5)
    assert s.c.head() == stuck, why
    s.start(voter)
    lead = s.c.wait_sequencer()
    s.wait_ready(voter)
    # Until the chain has made up for this pause, or what comes next would be blamed for it.
    cl.wait_for(lambda: s.sim(lead)["head_slot_ms"] > 1000 * time.time() - 2 * s.c.block_time_ms, 20,
                "blocks in their slots again")
    return lead


@pytest.mark.production_timing
@scenario(nodes=5, form=False)
def replace_a_node(s):
    """Machines are replaced: one comes back with an empty disk, one gets another name, one keeps its name but has
    another address. A new machine has a vote only after it has caught up."""
    lead = form(s, s.c.nodes[:3])
    empty, third = s.others(lead, *s.c.nodes[3:])
    lose_machine(empty)
    s.start(empty)
    empty.wait_rpc()
    lead = stands_still_without(s, third, "blocks were acknowledged on the word of an empty disk")
    s.cost("empty disk: removed, added", lambda: replace(s, lead, empty.name, empty), s.c.wait_sequencer, 20)
    assert s.costs[-1]["gap_ms"] < 1500

    lead = s.c.wait_sequencer()
    gone = s.others(lead, empty, *s.c.nodes[3:])[0]
    fourth, fifth = s.c.nodes[3:]
    s.cost("a machine is gone", lambda: lose_machine(gone), s.c.wait_sequencer, 10)
    s.cost("it is replaced under another name", lambda: replace(s, lead, gone.name, fourth), s.c.wait_sequencer, 20)
    assert s.costs[-1]["gap_ms"] < 1500 and gone.name not in members(lead)

    lead = s.c.wait_sequencer()
    gone = s.others(lead, fourth, fifth, gone)[0]
    fifth.name = gone.name
    s.cost("the next machine is gone: the new one has a vote", lambda: lose_machine(gone), s.c.wait_sequencer, 10)
    s.cost("it is replaced under its name, elsewhere", lambda: replace(s, lead, gone.name, fifth), s.c.wait_sequencer, 20)
    assert s.costs[-1]["gap_ms"] < 1500
    s.cost("the last of the old machines is gone", lambda: lose_machine(lead),
           lambda: s.c.wait_sequencer(20, not_this=lead), 10)


@scenario(nodes=4, form=False)
def new_addresses(s):
    """Each machine gets a new address, one after the other, and then a fourth one joins. No block is missed."""
    *three, fourth = s.c.nodes
    lead = form(s, three)

    def one_by_one():
        for n in (*s.others(lead, fourth), lead):
            n.stop()
            n.consensus_port = cl.free_ports(1)[0]
            s.start(n)
            n.wait_rpc()
            ctl(s.c.wait_sequencer(20, not_this=n), "add-voter", n.name, n.consensus_addr)
            ctl(n, "wait-ready")

    s.cost("each gets another address", one_by_one, s.c.wait_sequencer, 30)
    s.start(fourth)
    fourth.wait_rpc()
    ctl(s.c.wait_sequencer(), "add-voter", fourth.name, fourth.consensus_addr)
    ctl(fourth, "wait-ready")
    assert s.costs[-1]["gap_ms"] < 1500 and set(members(fourth)) == {n.name for n in s.c.nodes}


def lead_elsewhere(s, node):
    """Makes sure that another node leads, and returns it."""
    lead = s.c.wait_sequencer()
    if lead is node:
        ctl(node, "transfer")
        lead = s.c.wait_sequencer(not_this=node)
    return lead


def flip_a_bit(node):
    log = min((node.raft_dir / node.name).glob("*.log"))
    with open(log, "r+b") as file:
        file.seek(70)
        byte = file.read(1)[0]
        file.seek(70)
        file.write(bytes([byte ^ 1]))


@scenario()
def damaged_files_where_the_cluster_was_formed(s):
    """Files of the first node are damaged, and --raft.bootstrap is still set there. It is repaired as
    docs/reference/guarantees.md says, and forms no cluster of its own."""
    first = s.c.nodes[0]
    lead = lead_elsewhere(s, first)
    first.kill_tree()
    flip_a_bit(first)
    s.start(first, bootstrap=True)
    cl.wait_for(lambda: not first.running(), 10, "the damaged files to be refused")
    assert "Only if the other members have a leader, move the directory aside" in first.log_text()

    def repair():
        shutil.rmtree(first.raft_dir / first.name)
        s.start(first, bootstrap=True)
        first.wait_rpc()
        ctl(first, "resume")  # too early: it does no harm
        ctl(first, "wait-ready")

    s.cost("it is emptied and started", repair, s.c.wait_sequencer, 20)
    assert s.costs[-1]["gap_ms"] < 1500 and len(members(lead)) == 3 and s.sequencing_nodes() == [lead]
    s.cost("the next machine is gone: the repaired one has a vote", s.others(first, lead)[0].kill_tree, s.c.wait_sequencer, 10)


@pytest.mark.production_timing
@scenario(nodes=4, form=False, flags=BY_HAND)
def a_needless_bootstrap(s):
    """A replaced machine still has --raft.bootstrap and forms a cluster of its own. An operator gives it many wrong
    commands. It never sequences, and adding it to the right cluster repairs all."""
    first, fourth = s.c.nodes[0], s.c.nodes[3]
    form(s, s.c.nodes[:3])
    lead = lead_elsewhere(s, first)
    lose_machine(first)
    s.wait_moving(2)
    started = wall_ms()
    s.start(first, bootstrap=True)
    first.wait_leading()
    assert "another sequencer is running" in ctl(first, "resume", refused=True)
    assert "another sequencer is running" in ctl(first, "bootstrap", f"{first.name}={first.consensus_addr}", refused=True)

    def lead_astray():
        """A new machine joins the wrong cluster, and leads it; nobody has paused it."""
        s.start(fourth)
        fourth.wait_rpc()
        ctl(first, "add-voter", fourth.name, fourth.consensus_addr)
        ctl(first, "transfer", fourth.name, fourth.consensus_addr)
        fourth.wait_leading(10)
        time.sleep(4)
        assert fourth.call("conductor_paused") and "another sequencer is running" in ctl(fourth, "resume", refused=True)

    s.cost("a new machine joins the wrong cluster and leads it", lead_astray, s.c.wait_sequencer, 20)
    assert s.sequencing_nodes() == [lead]
    assert "belongs to another cluster" in ctl(lead, "add-voter", fourth.name, fourth.consensus_addr, refused=True)
    for n in (first, fourth):
        lose_machine(n)
        s.start(n, bootstrap=True)  # again, and on both

    def repair():
        for n in (first, fourth):
            n.wait_rpc()
            ctl(lead, "add-voter", n.name, n.consensus_addr)
            ctl(n, "wait-ready")

    s.cost("both are added to the right one", repair, s.c.wait_sequencer, 30)
    assert s.costs[-1]["gap_ms"] < 1500 and set(members(lead)) == {n.name for n in s.c.nodes}
    assert not s.count(first, "sequencer_started", started) and not s.count(fourth, "sequencer_started", started)


@scenario()
def a_live_member_beside_a_dead_one(s):
    """One of three voters is dead, and an operator removes a live one. The leader refuses, since the chain would stop,
    and names the dead one."""
    lead = s.c.wait_sequencer()
    live, dead = s.others(lead)
    dead.kill_tree()

    def try_it():
        for command in ("remove", "demote"):
            assert f"remove {dead.name}" in ctl(lead, command, live.name, refused=True)

    s.cost("removing a live voter is refused", try_it, s.c.wait_sequencer, 10)
    assert s.costs[-1]["gap_ms"] < 1500 and set(members(lead).values()) == {0}
    ctl(lead, "remove", dead.name)
    ctl(lead, "demote", live.name)
    s.wait_moving(3)


@scenario()
def adopting_an_older_head(s):
    """An operator wants to adopt the head of an op-node that is behind. The leader refuses, and says how many
    acknowledged blocks would be lost."""
    lead = s.c.wait_sequencer()
    behind = s.others(lead)[0]
    s.fall_behind(behind, 12)
    cl.wait_for(lambda: behind.status()["node_head"], 10, "its op-node's head to be known")
    old = behind.status()["node_head"]
    cl.wait_for(lambda: any(m["id"] == behind.name and m["record"]["unsafe_head"] == old for m in lead.status()["servers"]), 10,
                "the leader to know it too")
    text = ctl(lead, "adopt-head", str(old["number"]), old["hash"], refused=True)
    assert "acknowledged blocks would be discarded" in text, text
    s.cost("the leader dies after that", lead.kill_tree, lambda: s.c.wait_sequencer(20, not_this=lead), 10)


SERVICE_USER = 10547


def force_new_cluster(s, node):
    """Runs force-new-cluster at a terminal and answers its questions. If we are root, the files belong to the service's
    user."""
    if os.geteuid() == 0:
        (node.raft_dir / f"{node.name}.events").unlink()  # the command has to make it anew
        subprocess.run(["chown", "-R", f"{SERVICE_USER}:{SERVICE_USER}", node.raft_dir], check=True, timeout=20)
    terminal, stdin = pty.openpty()
    try:
        os.write(terminal, f"yes\n{node.name}\n".encode())
        done = subprocess.run([s.c.bin_dir / "conductorctl", "force-new-cluster", node.raft_dir / node.name], stdin=stdin,
                              capture_output=True, text=True, timeout=60, check=False)
    finally:
        os.close(stdin)
        os.close(terminal)
    assert done.returncode == 0 and "is the only member of a new cluster" in done.stdout, done.stdout + done.stderr
    if os.geteuid() == 0:
        foreign = [p for p in node.raft_dir.rglob("*") if p.stat().st_uid != SERVICE_USER]
        assert not foreign and (node.raft_dir / f"{node.name}.events").exists(), f"closed to the service: {foreign}"


def log_end(s, node):
    """Term and index of the last log entry, which force-new-cluster shows before it asks."""
    done = subprocess.run([s.c.bin_dir / "conductorctl", "force-new-cluster", node.raft_dir / node.name], stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, timeout=60, check=False)
    entry, term = re.search(r"log up to entry (\d+) of term (\d+)", done.stdout).groups()
    return int(term), int(entry)


@pytest.mark.production_timing
@scenario()
def new_addresses_all_at_once(s):
    """All machines lose power and come back with new addresses, so they do not find each other. The node with the
    newest log becomes a new cluster, and the others join it. No acknowledged block is lost."""
    s.c.wait_sequencer()
    for n, port in zip(s.c.nodes, cl.free_ports(3)):
        n.kill_tree()
        n.consensus_port = port
    last = max((e for n in s.c.nodes for e in s.events(n, "acknowledged")), key=lambda e: e["number"])
    s.start_all()
    for n in s.c.nodes:
        n.wait_rpc()
    time.sleep(2)
    assert not s.c.leader(), "they found each other"
    s.c.stop()
    kept = max(s.c.nodes, key=lambda n: log_end(s, n))

    def repair():
        force_new_cluster(s, kept)
        s.start(kept)
        kept.wait_leading()
        head = kept.status()["unsafe_head"]
        assert head["number"] > last["number"] or head["hash"] == last["hash"], f"{head}, but {last} was acknowledged"
        ctl(kept, "resume")
        for n in s.others(kept):
            shutil.rmtree(n.raft_dir / n.name)
            s.start(n)
            n.wait_rpc()
            ctl(kept, "add-voter", n.name, n.consensus_addr)
            ctl(n, "wait-ready")

    s.cost("the newest log goes on, and the others join", repair, lambda: s.c.wait_sequencer(40), 60)
    assert len(members(kept)) == 3


@scenario(sim=["--sim=safe_after_blocks=4000", "--sim=no_sync=1"], block_time_ms=50)
def a_forced_cluster_gives_lost_blocks_back(s):
    """The survivor's client has lost 300 blocks. Only the start waits for the node's turn, not each batch."""
    s.wait_moving(330, 90)
    survivor = s.c.wait_sequencer()
    for n in [*s.others(survivor), survivor]:  # the leader last, or the others would go on without it
        n.kill_tree()
    force_new_cluster(s, survivor)
    s.node_sim = {s.c.nodes.index(survivor): ["--lose-blocks=300"]}
    s.start(survivor)
    survivor.wait_leading()
    ctl(survivor, "resume")
    cl.wait_for(survivor.sequencing, 60, "the sequencer")  # five turns would take 80 s at least


@pytest.mark.production_timing
@scenario(nodes=5, form=False)
def majority_lost_for_good(s):
    """Two of three machines are lost for good. The survivor becomes a new cluster and goes on from its last block, and
    two new machines join. An old member that comes back is refused."""
    lead = form(s, s.c.nodes[:3])
    gone, survivor = s.others(lead, *s.c.nodes[3:])
    lose_machine(gone)
    s.wait_moving(2)
    lead = s.c.wait_sequencer()
    survivor = survivor if lead is not survivor else s.others(survivor, gone, *s.c.nodes[3:])[0]
    lead.kill_tree()
    cl.wait_for(lambda: not survivor.status()["leader"]["id"], 10, "the survivor to see that nobody leads")
    last = s.events(lead, "acknowledged")[-1]

    def force():
        survivor.stop()
        force_new_cluster(s, survivor)
        s.start(survivor)
        survivor.wait_leading()
        assert survivor.call("conductor_paused") and list(members(survivor)) == [survivor.name]
        head = survivor.status()["unsafe_head"]
        assert head["number"] > last["number"] or head["hash"] == last["hash"], f"{head}, but {last} was acknowledged"
        ctl(survivor, "resume")

    s.cost("the survivor is made a cluster of its own", force, lambda: s.c.wait_sequencer(40), 40)
    before = survivor.status()["term"]
    s.start(lead)
    cl.wait_for(lambda: lead.log_text().count("Identified the consensus client") >= 2, 20, "its op-node to answer")
    s.leads_for(survivor, 1)
    assert survivor.status()["term"] == before and not lead.sequencing(), "a member of the old cluster has a say"
    cl.wait_for(lambda: "belong to different clusters" in survivor.log_text(), 10, "it to be refused by name")
    lead.stop()

    def join():
        for n in s.c.nodes[3:]:
            s.start(n)
            n.wait_rpc()
            ctl(survivor, "add-voter", n.name, n.consensus_addr)
            ctl(n, "wait-ready")

    s.cost("two new machines join", join, s.c.wait_sequencer, 30)
    assert s.costs[-1]["gap_ms"] < 1500 and len(members(survivor)) == 3
    s.cost("the survivor dies in its turn", survivor.kill_tree, lambda: s.c.wait_sequencer(20, not_this=survivor), 10)
