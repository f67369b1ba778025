"""Clusters that form and repair themselves."""
import shutil
import time

import pytest

from forming import empty_disk, own_dir
from scene import BY_HAND, WitnessNode, cl, scenario
import certificates

# Nodes that are not ready delay the first election by up to six election timeouts.
pytestmark = pytest.mark.production_timing

ACTIVE = ["--raft.start-active"]


def listed(nodes, kind="initial", addresses=None):
    return f"--raft.{kind}-members=" + ",".join(f"{n.name}={(addresses or {}).get(n, n.consensus_addr)}" for n in nodes)


def start(s, *nodes):
    for n in nodes:
        s.start(n)


def use_tls(s):
    ca = certificates.Authority(s.c.dir / "ca")
    for n in s.c.nodes:
        s.node_flags[n.index] = certificates.flags(*ca.issue(n.name), ca.cert)


def voters(status):
    return {m["id"] for m in status["servers"] if m["suffrage"] == 0}


def wait_one_cluster(*nodes, timeout=20):
    """Waits until these nodes are voters of one cluster, and know its leader."""

    def look():
        seen = [n.try_status() for n in nodes]
        return all(x and x["leader"] and x["leader"]["id"] and not x["outside"] and voters(x) >= {n.name for n in nodes}
                   and x["cluster_id"] == seen[0]["cluster_id"] for x in seen)

    cl.wait_for(look, timeout, f"one cluster of {', '.join(n.name for n in nodes)}")


def wait_outside(node, words):
    cl.wait_for(lambda: (x := node.try_status()) and words in x["outside"], 15, f"{node.name} to say '{words}'")
    assert node.call("conductor_sequencerHealthy") is False
    assert words in node.ctl("doctor", code=4)


def begin(s, *nodes):
    """Starts these nodes, or all, and waits for blocks. Lists all nodes, unless there is a list."""
    nodes = nodes or s.c.nodes
    if not any("initial-members" in flag for flag in s.flags):
        s.flags.append(listed(s.c.nodes))
    start(s, *nodes)
    started = time.monotonic()
    wait_one_cluster(*nodes, timeout=10)
    print(f"  a cluster after {time.monotonic() - started:.1f} s")
    s.wait_moving()
    s.wait_ready(*nodes)


def returns(s, what, node, fault):
    """After the fault, the node becomes a ready voter by itself, and the chain goes on meanwhile."""
    s.cost(what, fault, lambda: (wait_one_cluster(node, s.c.wait_sequencer(), timeout=25), s.wait_ready(node)), 25)
    assert s.costs[-1]["gap_ms"] < 2000


def replace(s, node, bootstrap=False):
    node.kill_tree()
    empty_disk(node)
    s.start(node, bootstrap)


@scenario(form=False, kinds={0: WitnessNode})
def a_list_forms_a_paused_cluster(s):
    """Three nodes with one list form a cluster. It stays paused, also over a restart, until any one node is resumed."""
    s.flags.append(listed(s.c.nodes))
    for _ in range(2):
        s.c.stop()
        s.start_all()  # the first also has --raft.bootstrap
        wait_one_cluster(*s.c.nodes, timeout=10)
        time.sleep(1)
        assert all(n.call("conductor_paused") for n in s.c.nodes)
        assert not any(child["restarts"] for n in s.c.nodes for child in n.status()["children"])
    s.c.nodes[0].call("conductor_resume")
    s.wait_moving()
    s.wait_ready(*s.c.nodes[1:])


@pytest.mark.smoke
@scenario(form=False, flags=ACTIVE)
def every_storage_is_lost_in_turn(s):
    """With TLS. One node is replaced, one loses its storage while it leads, one returns with --raft.bootstrap. Then all
    are restarted at once. Nobody gives a command."""
    use_tls(s)
    begin(s)
    lead = s.c.wait_sequencer()
    first, second = s.others(lead)
    cluster_id = lead.status()["cluster_id"]
    returns(s, "a follower is replaced", first, lambda: replace(s, first))
    assert any(f"{first.name} has lost its storage" in n.ctl("events") for n in s.c.nodes)
    returns(s, "the leader's storage is deleted under it", lead,
            lambda: (shutil.rmtree(own_dir(lead)), s.wait_reason(lead, "not_a_member")))
    returns(s, "a node is replaced, with --raft.bootstrap", second, lambda: replace(s, second, bootstrap=True))
    s.c.stop()
    begin(s)
    assert lead.status()["cluster_id"] == cluster_id


@scenario(form=False, flags=ACTIVE + BY_HAND)
def a_member_starts_late(s):
    """One node alone forms nothing. Two of three start the chain, and the third joins when it starts."""
    late, second, third = s.c.nodes
    s.flags.append(listed(s.c.nodes))
    s.start(third)
    wait_outside(third, "too few initial members")
    s.start(second)
    s.wait_moving()
    returns(s, "the first of the list starts last", late, lambda: s.start(late))


@scenario(form=False, flags=ACTIVE)
def the_list_has_a_wrong_entry(s):
    """All lists have a wrong port for the first node. The others start the chain. It joins when the lists are right."""
    wrong, *rest = s.c.nodes
    s.flags.append(listed(s.c.nodes, addresses={wrong: f"127.0.0.1:{cl.free_ports(1)[0]}"}))
    s.start(wrong)
    begin(s, *rest)
    wait_outside(wrong, "waits until the leader")
    s.flags[-1] = listed(s.c.nodes)
    for n in s.c.nodes:
        n.stop()
        s.start(n)
    wait_one_cluster(*s.c.nodes)
    s.wait_moving()


@scenario(form=False, nodes=4)
def the_list_has_a_wrong_name(s):
    """The node takes the place of the wrong entry when the lists are right. A standby without a list is not paused, but that
    does not start the cluster."""
    *three, standby = s.c.nodes
    s.flags.append(listed(three).replace(three[0].name, "wrong"))
    start(s, *three)
    wait_outside(three[0], "has no entry")
    wait_one_cluster(*three[1:])
    s.c.stop()
    s.flags[-1] = listed(three)
    start(s, *three)
    standby.start()
    wait_one_cluster(*three)
    s.c.wait_leader().ctl("add-nonvoter", standby.name, standby.consensus_addr)
    time.sleep(1)
    assert all(n.call("conductor_paused") and len(voters(n.status())) == 3 for n in three)


@scenario(form=False, flags=ACTIVE)
def old_disks_of_another_cluster(s):
    """A chain gets a new cluster, which --raft.start-active does not start. Then two nodes start with their disks of the
    old cluster. They are the majority, but the third has newer blocks, so they go on only after a confirmed resume. The
    third keeps its log, and joins them when an operator has emptied it."""
    s.c.sim_extra.append("--sim=safe_after_blocks=10000")
    begin(s)
    s.stop_on_one_head()
    for n in s.c.nodes:
        n.raft_dir.rename(n.dir / "old")
    start(s, *s.c.nodes)
    wait_one_cluster(*s.c.nodes)
    time.sleep(2)
    assert all(n.call("conductor_paused") for n in s.c.nodes)
    s.c.nodes[1].call("conductor_resume")
    s.wait_moving()
    s.c.stop()
    third, *two = s.c.nodes
    for n in two:
        empty_disk(n)
        (n.dir / "old").rename(n.raft_dir)
    start(s, *s.c.nodes)
    cl.wait_for(lambda: (x := two[0].try_status()) and x["halt"] and x["leader"]["id"] and x["other_cluster"], 30,
                "the halt on the old disks, and contact with the third")
    two[0].call("conductor_resume")
    cl.wait_for(lambda: all((n.status()["halt"] or {}).get("cause") == "superseded" for n in two), 30, "the second halt")
    two[0].ctl("resume", "--force")
    s.wait_moving(5, 60)
    wait_outside(third, "It keeps its log")
    assert "move its storage directory away" in third.ctl("doctor", code=4)
    time.sleep(6)
    assert not list(third.raft_dir.glob("*.former"))
    returns(s, "the third is emptied", third, lambda: replace(s, third))


@scenario(form=False, nodes=4, flags=BY_HAND, block_time_ms=500, node_flags={0: ACTIVE})
def the_list_names_another_chain(s):
    """A chain has moved from a blue machine to three green ones, whose list still names only the blue one. That one starts
    a new chain. Then green has no majority for a while. Its logs stay, and its chain goes on."""
    blue, *green = s.c.nodes
    s.flags.append(listed([blue]))
    start(s, *s.c.nodes)
    s.c.wait_blocks(2, 40)
    for n in green:
        blue.ctl("add-voter", n.name, n.consensus_addr)
    s.wait_ready(*green)
    s.transfer(blue, green[0])
    green[0].wait_leading()
    green[0].call("conductor_removeServer", blue.name, 0)
    time.sleep(1)
    blue.stop()
    time.sleep(5)  # until green no longer calls for it
    assert len(green[0].status()["servers"]) == 3, "the removed node was added again"
    first_life = blue.dir.rename(s.c.dir / "blue")
    s.node_sim[0] = ["--sim=gossip_drop_in=100", "--sim=gossip_drop_out=100", "--sim=no_sync=1"]
    s.start(blue)
    cl.wait_for(lambda: (blue.try_status() or {}).get("unsafe_head"), 40, "the new chain")
    for n in green[:2]:
        n.kill_tree()
    time.sleep(7)
    assert not list(green[2].raft_dir.glob("*.former")), "a log with blocks was set aside"
    blue.stop()
    shutil.rmtree(blue.dir)  # the journals must tell of one chain
    first_life.rename(blue.dir)
    start(s, *green[:2])
    wait_one_cluster(*green)
    s.wait_moving()


@scenario(form=False, flags=ACTIVE)
def two_of_three_lose_their_disks(s):
    """They form no second cluster, and the third keeps its log. After force-new-cluster they return by themselves."""
    begin(s)
    *two, survivor = s.c.nodes
    for n in two:
        n.kill_tree()
    for n in two:
        replace(s, n)
    time.sleep(7)
    survivor.stop()
    time.sleep(7)
    for n in two:
        wait_outside(n, f"{survivor.name}'s cluster")
    survivor.ctl("--yes", "force-new-cluster", str(own_dir(survivor)))
    s.start(survivor)
    survivor.wait_leading()
    time.sleep(3)
    assert voters(survivor.status()) == {survivor.name}, "it took members before it was resumed"
    survivor.call("conductor_resume")
    wait_one_cluster(*s.c.nodes)
    s.wait_moving()
    s.wait_ready(*s.c.nodes)


@scenario(form=False, nodes=5, flags=ACTIVE)
def three_to_five_to_three(s):
    """Optional members join when they start, leave when they stop, and return with their old disks."""
    three, more = s.c.nodes[:3], s.c.nodes[3:]
    s.flags += [listed(three), listed(more, "optional")]
    begin(s, *three)
    s.cost("two more start", lambda: start(s, *more), lambda: wait_one_cluster(*s.c.nodes), 15)
    s.cost("they stop", lambda: [n.stop() for n in more],
           lambda: cl.wait_for(lambda: len(three[0].status()["servers"]) == 3, 5, "three members"), 10)
    s.cost("they return", lambda: start(s, *more), lambda: wait_one_cluster(*s.c.nodes), 15)
    assert all(cost["gap_ms"] < 2000 for cost in s.costs)


@scenario(form=False, nodes=5, flags=ACTIVE)
def a_minority_forms_a_needless_cluster(s):
    """Two of five voters lose their disks, and start while the others are away. They are a majority of the initial members,
    and form a cluster. It stays paused, and dissolves when the others are back."""
    two, rest = s.c.nodes[:2], s.c.nodes[2:]
    s.flags += [listed(s.c.nodes[:3]), listed(s.c.nodes[3:], "optional")]
    begin(s)
    for n in s.c.nodes:
        n.kill_tree()
    for n in two:
        shutil.rmtree(n.dir / "node")
        replace(s, n)
    wait_one_cluster(*two)
    time.sleep(1)
    assert all(n.call("conductor_paused") for n in two)
    earlier = two[0].raft_dir / f"{two[0].name}.former" / "earlier.log"
    earlier.parent.mkdir()
    earlier.touch()
    start(s, *rest)
    wait_one_cluster(*s.c.nodes)
    s.wait_moving()
    assert earlier.exists(), "a storage that was set aside before was deleted"
    assert (two[0].raft_dir / f"{two[0].name}.2.former").is_dir()


@scenario(form=False, flags=ACTIVE)
def names_lead_to_old_addresses(s):
    """The names of two nodes lead to addresses where nobody is. They find each other through the third, and go on
    without it."""
    # The resolver takes 127.9 for a name of 127.0.0.9. All nodes listen at 127.0.0.1.
    first, *moved = s.c.nodes
    s.flags.append(listed(s.c.nodes, addresses={n: f"127.9:{n.consensus_port}" for n in moved}))
    begin(s)
    for n in moved:
        returns(s, f"{n.name} is restarted", n, lambda n=n: (n.stop(), s.start(n)))
    time.sleep(1)
    s.cost("the only node whose name is right stops", first.stop, s.c.wait_sequencer, 5)


@scenario(form=False)
def only_its_certificate_brings_a_member_back(s):
    """A cluster without a list. An empty server at a standby's address stays out without TLS. With its certificate it
    returns, as a standby."""
    use_tls(s)
    s.begin()
    lead = s.c.wait_sequencer()
    node = s.others(lead)[0]
    lead.ctl("--yes", "demote", node.name)
    version, flags = lead.status()["membership_version"], s.node_flags.pop(node.index)
    replace(s, node)
    time.sleep(7)
    assert lead.status()["membership_version"] == version
    s.node_flags[node.index] = flags
    replace(s, node)
    s.wait_caught_up(node)
    s.wait_ready(node)
    assert node.name not in voters(lead.status())


@scenario(flags=BY_HAND)
def a_node_outside_says_so(s):
    """With --raft.auto-rejoin=false, an emptied node stays out and does not call itself healthy. Nor does a removed one."""
    lead = s.c.wait_sequencer()
    node = s.others(lead)[0]
    replace(s, node)
    time.sleep(7)
    wait_outside(node, "new storage")
    lead.ctl("add-voter", node.name, node.consensus_addr)
    s.wait_ready(node)
    lead.ctl("--yes", "remove", node.name)
    wait_outside(node, "removed")
