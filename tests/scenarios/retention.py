"""The payloads of unsafe blocks outlast the replacement of members. No block becomes safe in these clusters."""
import contextlib
import json
import shutil

from degraded.states import links
from operate_discover import Described
from safeguards import wait_finding
from scene import cl, scenario

# With so short a log, a new member gets a snapshot, and must fetch the older payloads.
SHORT_LOG = ["--raft.snapshot-threshold=8", "--raft.trailing-logs=4", "--raft.window-payloads=4"]
UNSAFE = {"flags": SHORT_LOG, "sim": ["--sim=last_batched=1"]}


def replace_storage(s, node):
    node.stop()
    shutil.rmtree(node.raft_dir / node.name)
    s.start(node)
    node.wait_consensus()


def wait_vote(node):
    cl.wait_for(lambda: any(m["id"] == node.name and m["suffrage"] == 0 for m in node.status()["servers"]), 60,
                f"the vote of {node.name}")


def warnings_of(node):
    return {f["code"] for f in json.loads(node.ctl("doctor", "--json", code=None)) if f["severity"] != "ok"}


@scenario(**UNSAFE)
def unsafe_blocks_outlast_the_replacement_of_every_member(s):
    """Each member gets new storage as soon as wait-ready allows. Then every execution client loses all those blocks."""
    s.c.wait_blocks(30, 60)
    lead = s.c.wait_sequencer()
    for node in (*s.others(lead), lead):
        replace_storage(s, node)
        node.ctl("wait-ready", "--timeout", "50")
        wait_vote(node)
        status = node.status()
        assert status["kept"]["blocks"] >= status["unsafe_head"]["number"] - 1
    head = s.c.head()
    s.switch_all(no_sync=1)
    s.switch_all(el_lost=head - 1)
    cl.wait_for(lambda: all(s.el_head(node) > head + 2 for node in s.c.nodes), 60, "the chain to continue")
    assert all(len(s.events(node, "lost")[0]["abandoned"]) >= 30 and not node.rewinds() for node in s.c.nodes)


@contextlib.contextmanager
def fetching_slowly(s):
    """Gives the last node new storage behind links that need a minute for the old payloads, but carry new blocks."""
    new = s.c.nodes[-1]
    with contextlib.closing(links.ProxyLinks(s.c, cl.free_ports(len(s.c.nodes)))) as network:
        s.begin()
        s.c.nodes[0].ctl("transfer", s.c.nodes[0].name)
        s.switch_all(payload_bytes=60_000)
        s.c.wait_blocks(70, 60)
        s.switch_all(payload_bytes=1000)
        s.c.wait_blocks(12, 60)
        network.set_incoming(new.name, bytes_per_s=100_000, queue_bytes=64 << 20)
        replace_storage(s, new)
        wait_vote(new)
        s.wait_ready(new)
        # The others count the copies again only with their next status report.
        cl.wait_for(lambda: all(node.status()["kept"]["awaited"] for node in s.c.nodes), 5, "all to await it")
        yield network
        s.c.stop()


@scenario(form=False, **UNSAFE)
def maintenance_waits_for_a_voter_that_fetches(s):
    """That voter is ready and may lead, but no command takes another voter's copies away until it has its own."""
    lead, follower, new = s.c.nodes
    with fetching_slowly(s) as network:
        awaited = f"{new.name} is still fetching"
        for node in s.c.nodes:
            assert awaited in node.ctl("wait-ready", "--timeout", "1", code=4)
        assert "payloads_below_quorum" not in warnings_of(lead)
        for command in ("demote", "remove"):
            assert awaited in lead.ctl(command, follower.name, "--yes", code=1)
        pids = [s.sim(node)["pid"] for node in s.c.nodes]
        assert awaited in lead.ctl("node", "restart", "--rolling", "--yes", "--timeout", "1", code=1)
        assert [s.sim(node)["pid"] for node in s.c.nodes] == pids
        lead.ctl("transfer", new.name)
        assert s.c.wait_sequencer() is new and new.status()["kept"]["awaited"]
        network.heal()
        new.ctl("wait-ready", "--timeout", "30")
        new.ctl("demote", follower.name, "--yes")


@scenario(form=False, **UNSAFE)
def a_dead_voter_is_removed_while_another_fetches(s):
    """Its copies are gone already, so doctor names the blocks that only one voter has."""
    lead, follower, new = s.c.nodes
    with fetching_slowly(s) as network:
        follower.kill_tree()
        cl.wait_for(lambda: "payloads_below_quorum" in warnings_of(lead), 30, "the warning", 0.2)
        text = wait_finding(lead, "payloads_below_quorum")["text"]
        assert "the unsafe blocks " in text and "only 1" in text
        lead.ctl("remove", follower.name, "--yes")
        described = Described(lead)
        assert described.call(lead, "conductor_status")["kept"]["below_quorum"] and "Blocks" in described.seen_types
        network.heal()
        lead.ctl("wait-ready", "--timeout", "30")
        assert "payloads_below_quorum" not in warnings_of(lead)


@scenario(flags=[*SHORT_LOG, "--raft.keep-bytes=0"], sim=UNSAFE["sim"])
def payloads_beyond_the_retention_cap_hold_nothing_up(s):
    """The old members still have them in their logs, but the new one has no room for them."""
    s.c.wait_blocks(30, 60)
    lead = s.c.wait_sequencer()
    new, other = s.others(lead)
    replace_storage(s, new)
    new.ctl("wait-ready", "--timeout", "50")
    wait_vote(new)
    status = new.status()
    assert status["kept"]["blocks"] < status["unsafe_head"]["number"] - 10
    lead.ctl("demote", other.name, "--yes")
    assert "payloads_below_quorum" not in warnings_of(lead)


@scenario(nodes=4, **UNSAFE)
def survivors_fetch_payloads_before_a_cluster_is_forced(s):
    """The forced cluster could not get them from the other survivor any more, so the dry run says what to do."""
    s.c.wait_blocks(30, 60)
    chosen, other, _ = s.others(s.c.wait_sequencer())
    storage = chosen.raft_dir / chosen.name
    replace_storage(s, chosen)
    chosen.ctl("wait-ready", "--timeout", "50")
    wait_vote(chosen)
    s.c.wait_blocks(20, 60)
    s.c.stop()
    for path in storage.glob("*.kept"):
        path.unlink()
    assert "first start both conductors" in chosen.ctl("force-new-cluster", storage, "--dry-run")
    s.start(chosen)
    s.start(other)
    cl.wait_for(lambda: (chosen.try_status() or {}).get("kept", {}).get("blocks", 0) > 30, 30, "the payloads")
    s.c.stop()
    assert "payloads of" not in chosen.ctl("force-new-cluster", storage, "--dry-run")
