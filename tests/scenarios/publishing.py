"""Blocks that are committed, but are not published or include no transactions (docs/reference/failover.md)."""
import json
import subprocess
import time

import pytest

from blocks import wait_acknowledged
from progress import head_age_ms
from scene import cl, scenario, wall_ms

pytestmark = pytest.mark.production_timing

# Only a published block makes a real op-node ask its peers for earlier ones.
OPTIONS = {"block_time_ms": 1000, "sim": ["--sim=no_sync=1"]}
# A follower that replays every block waits for gossip only once in 30 s.
REPAIR_NOTICED_S = 40
PREFERRED = {0: ["--raft.priority=10"], 1: ["--raft.priority=9"]}


def findings(node):
    """Returns the severity of each of doctor's warnings and errors, by code."""
    url = f"http://{node.host}:{node.rpc_port}"
    command = [node.cluster.bin_dir / "conductorctl", "--rpc", url, "--json", "doctor"]
    out = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    return {f["code"]: f["severity"] for f in json.loads(out.stdout) if f["severity"] != "ok"}


def wait_finding(s, code, severity, timeout=10):
    """Waits until every member reports the finding, or with the severity None, until none does."""
    for n in s.c.nodes:
        cl.wait_for(lambda n=n: findings(n).get(code) == severity, timeout, f"{code} to be {severity} on {n.name}", 1)


@pytest.mark.smoke
@scenario(**OPTIONS)
def leader_signer_fails(s):
    """The leader commits blocks, but publishes none. Another node takes over within 15 s, and doctor warns."""
    lead, since_ms = s.c.wait_sequencer(), wall_ms()
    successor = s.cost("the leader's signer fails", lambda: s.switch(lead, gossip_drop_out=100),
                       lambda: s.c.wait_sequencer(30, not_this=lead), 15)
    wait_finding(s, "publishing_suspected", "warning")
    assert [m["id"] for m in successor.status()["servers"] if m["record"]["failover"]["suspected"]] == [lead.name]
    assert s.starts(since_ms) == [successor.name]


@scenario(**OPTIONS)
def successor_of_a_failed_signer_restarts(s):
    """The only node that can publish crashes soon after it has taken over. It leads again within 15 s."""
    lead = s.c.wait_sequencer()
    lead.ctl("--yes", "drain", s.others(lead)[0].name)
    s.switch(lead, gossip_drop_out=100)
    successor = s.c.wait_sequencer(30, not_this=lead)
    successor.kill_child("op-node")
    s.c.wait_sequencer(10, not_this=successor)
    assert s.c.wait_sequencer(15, not_this=lead) is successor


def restart_failed_signers(s, restart):
    *failed, healthy = s.c.nodes
    for n in failed:
        s.switch(n, gossip_drop_out=100)
    started, restarts = time.monotonic(), 0
    while (lead := s.c.wait_sequencer(30)) is not healthy:
        # Each failed voter leads once. The order of the turns only biases an election, so one more turn can be needed.
        assert restarts < 3, f"{healthy.name} has not led after three restarts"
        restarts += 1
        time.sleep(max(0, started + 3 - time.monotonic()))
        restart(lead)
        started = time.monotonic()
        s.wait_ready(lead)
        s.switch(lead, gossip_drop_out=100)
    s.leads_for(healthy, 5)


@scenario(**OPTIONS, node_flags=PREFERRED)
def conductors_of_failed_signers_restart(s):
    """Two voters with a higher priority have failed signers, and the conductor of whichever leads is restarted before
    its followers can tell. The third voter gets its turn all the same."""
    restart_failed_signers(s, lambda n: (n.stop(), s.start(n)))


@scenario(**OPTIONS, node_flags=PREFERRED)
def conductors_of_failed_signers_crash(s):
    """The same if that conductor is killed, so that an election chooses the next leader."""
    restart_failed_signers(s, lambda n: (n.kill_tree(), s.start(n)))


@scenario(**OPTIONS, node_flags=PREFERRED)
def op_nodes_of_failed_signers_restart(s):
    """The same if an operator restarts only its op-node."""
    restart_failed_signers(s, lambda n: n.ctl("--yes", "node", "restart"))


@pytest.mark.nightly
@scenario(**OPTIONS)
def all_signers_fail(s):
    """No node can publish. Each other sequencer is tried, and the first one returns. Every member reports an error. The
    signer of a follower is then repaired unnoticed, and that node publishes within the next round."""
    first, since_ms = s.c.wait_sequencer(), wall_ms()
    s.switch_all(gossip_drop_out=100)
    cl.wait_for(lambda: len(s.starts(since_ms)) >= 3, 40, "three transfers", 0.5)
    with s.no_handover():
        wait_finding(s, "blocks_not_published", "error", 20)
        s.quiet("no node can publish", 12, 2500)
    *tried, last = s.starts(since_ms)
    assert (sorted(tried), last) == ([n.name for n in s.others(first)], first.name)
    repaired = next(n for n in s.c.nodes if n.name == tried[-1])
    s.switch(repaired, gossip_drop_out=0)
    cl.wait_for(lambda: s.c.leader() is repaired, 40, "the second round", 0.5)
    with s.no_handover():
        s.quiet("the repaired node publishes", 15, 2500)
    wait_finding(s, "blocks_not_published", None)


@pytest.mark.nightly
@scenario(**{**OPTIONS, "sim": ["--sim=no_sync=1", "--sim=peers_connected=3"]})
def first_leader_loses_its_peers_while_nobody_publishes(s):
    """All signers fail, the first leader returns, and then it loses its peers. Leadership does not bounce."""
    first, since_ms = s.c.wait_sequencer(), wall_ms()
    s.switch_all(gossip_drop_out=100)
    cl.wait_for(lambda: s.starts(since_ms)[2:] == [first.name], 60, "the first leader to return", 0.5)
    term = first.status()["term"]
    s.switch(first, peers_connected=0)
    time.sleep(15)
    assert s.c.wait_leader().status()["term"] - term <= 4


@scenario(**{**OPTIONS, "flags": ["--healthcheck.min-peer-count=3"],
             "sim": ["--sim=no_sync=1", "--sim=peers_connected=3"]})
def leader_loses_its_peers_and_followers_one(s):
    """The minimum peer count is the usual one, so the leader's P2P failure makes every node fail that check. A follower
    takes over nevertheless."""
    lead = s.c.wait_sequencer()
    for n in s.others(lead):
        s.switch(n, peers_connected=2)
    s.cost("the leader's P2P fails", lambda: s.switch(lead, peers_connected=0, gossip_drop_out=100, gossip_drop_in=100),
           lambda: s.c.wait_sequencer(30, not_this=lead), 15)


@scenario(**OPTIONS)
def one_follower_without_gossip(s):
    """One follower receives no gossip. It stays ready, the leader stays, and doctor warns until gossip works again."""
    with s.no_handover() as lead:
        follower = s.others(lead)[0]
        s.cut_gossip(follower)
        wait_finding(s, "gossip_missing", "warning", 20)
        s.quiet("one follower has no gossip", 12, 2500)
        assert follower.status()["ready_reason"] == "ready"
        assert not {"blocks_not_published", "publishing_suspected"} & findings(lead).keys()
        s.switch(follower, gossip_drop_in=0)
        wait_finding(s, "gossip_missing", None, REPAIR_NOTICED_S)


@pytest.mark.nightly
@scenario(**{**OPTIONS, "flags": ["--healthcheck.unsafe-interval=10"]})
def catching_up_without_gossip(s):
    """After a long halt, gossip drops the leader's blocks, because they are over 60 s old. The leader stays."""
    lead = s.c.wait_sequencer()
    lead.ctl("--yes", "halt", "--reason", "maintenance")
    time.sleep(72)
    s.switch_all(gossip_drop_out=100, slow_commit_ms=500)
    lead.ctl("--yes", "resume", "--all")
    wait_acknowledged(s, 1)
    since_ms = wall_ms()
    with s.no_handover() as lead:
        cl.wait_for(lambda: head_age_ms(s) < 60_000, 60, "blocks that gossip accepts", 0.2)
        assert all(s.count(n, "posted", since_ms) >= 10 for n in s.others(lead)), "the blocks were not replayed"
        s.switch_all(gossip_drop_out=0, slow_commit_ms=0)
        cl.wait_for(lambda: head_age_ms(s) < 2000, 30, "the chain to catch up", 0.2)
        s.wait_moving(8)
    assert not {"blocks_not_published", "publishing_suspected"} & findings(lead).keys()


@scenario(**OPTIONS, payload_bytes=0)
def leader_builds_empty_blocks(s):
    """The leader's blocks are empty while the pool grows. It stays healthy and keeps leading. Every member warns until
    a block includes transactions."""
    with s.no_handover() as lead:
        s.switch_all(pool_growth=10)
        wait_finding(s, "empty_blocks", "warning", 60)
        assert lead.call("conductor_sequencerHealthy")
        s.switch(lead, payload_bytes=2000)
        wait_finding(s, "empty_blocks", None)
