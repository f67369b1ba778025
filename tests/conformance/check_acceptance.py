"""The conductor's acceptance tests in Optimism's repository (op-acceptance-tests/tests/base/conductor): the same
calls, in the same order and with the same expectations, against our conductors and unmanaged op-node simulators.

Each test has a cluster of its own, formed as op-devstack forms it. Where docs/reference/compatibility.md lists a
difference, the test asserts our behaviour, and a comment says so. Optimism's sequencer_admin test runs without a
conductor. Here it addresses the leader of a paused cluster, which must not interfere. The unsafe_payload tests
concern only a replica, and have no test here.
"""
import contextlib
import time

import pytest

from fixtures import cl
from outside import OutsideNode

pytestmark = pytest.mark.production_timing

BLOCK_MS = 500
TIMEOUT_S = 30
STILL_S = 5  # A head that must not move is watched for this long, which covers several retries of a commit.
NOT_PROXIED = "refusing to proxy request to non-leader sequencer"
STALE_VERSION = "configuration changed since"


def health_flags(interval_s, unsafe_interval_s):
    return [f"--healthcheck.interval={interval_s}", f"--healthcheck.unsafe-interval={unsafe_interval_s}",
            "--healthcheck.safe-interval=3600"]


HOURLY_CHECKS, FAST_CHECKS, STRICT_CHECKS = health_flags(3600, 3600), health_flags(1, 3600), health_flags(1, 3)


# ---- calls and expectations ----

def until(look, what):
    """Waits for a true value. Like Optimism's tests, it retries a call that fails."""

    def attempt():
        with contextlib.suppress(OSError, cl.RpcError):
            return look()
        return None

    return cl.wait_for(attempt, TIMEOUT_S, what, 0.1)


def refused(text, call, method, *params):
    try:
        result = call(method, *params)
    except cl.RpcError as e:
        assert text in str(e), f"{method}: want an error with {text!r}, got {str(e)!r}"
    else:
        raise AssertionError(f"{method}: want an error with {text!r}, got the result {result!r}")


def head(node, label="unsafe_l2"):
    block = node.node_call("optimism_syncStatus")[label]
    return block["number"], block["hash"]


def el_block(node, number="latest"):
    return cl.rpc(node.el_port, "eth_getBlockByNumber", number, True)


def el_head(node):
    block = el_block(node)
    return int(block["number"], 16), block["hash"]


def envelope(node, number):
    """Rebuilds a block's payload from the execution client's answer."""
    block = el_block(node, hex(number))
    renamed = {"miner": "feeRecipient", "mixHash": "prevRandao", "number": "blockNumber", "hash": "blockHash"}
    same = ("parentHash", "stateRoot", "receiptsRoot", "logsBloom", "gasLimit", "gasUsed", "timestamp", "extraData",
            "baseFeePerGas", "blobGasUsed", "excessBlobGas")
    payload = {**{key: block[key] for key in same}, **{new: block[old] for old, new in renamed.items()},
               "transactions": [], "withdrawals": []}
    return {"parentBeaconBlockRoot": block["parentBeaconBlockRoot"], "executionPayload": payload}


def advances(node, blocks=2):
    target = head(node)[0] + blocks
    until(lambda: head(node)[0] >= target, f"{node.name} to reach block {target}")


def stands_still(node, at, seconds=STILL_S):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        assert head(node) == el_head(node) == at, f"{node.name} has left {at}: {head(node)}, {el_head(node)}"
        time.sleep(0.2)


def follows(node, source):
    number, block_hash = head(source)
    until(lambda: (el_block(node, hex(number)) or {}).get("hash") == block_hash, f"{node.name} to get block {number}")


def healthy(*nodes):
    for n in nodes:
        until(lambda n=n: n.call("conductor_sequencerHealthy"), f"{n.name} to be healthy")


def sole_leader(nodes):
    return until(lambda: len(found := [n for n in nodes if n.call("conductor_leader")]) == 1 and found[0], "one leader")


def sole_sequencer(nodes):
    def look():
        leaders = [n for n in nodes if n.call("conductor_leader")]
        return len(leaders) == 1 and [n for n in nodes if n.sequencing()] == leaders and leaders[0]

    return until(look, "the leader, and no other node, to sequence")


def without(nodes, node):
    return [n for n in nodes if n is not node]


def call_all(nodes, method):
    for n in nodes:
        n.call(method)


def members(leader):
    return leader.call("conductor_clusterMembership")


def proxied_calls(number):
    return (("admin_sequencerActive",), ("optimism_syncStatus",), ("eth_getBlockByNumber", "latest", False),
            ("optimism_outputAtBlock", number), ("optimism_rollupConfig",))


def serves_proxied_calls(node):
    """Returns the number of the block that the calls were about."""
    assert node.call("admin_sequencerActive") is True
    assert "unsafe_l2" in node.call("optimism_syncStatus")
    number = node.call("eth_getBlockByNumber", "latest", False)["number"]
    output = until(lambda: node.call("optimism_outputAtBlock", number), f"the output at block {number}")
    assert output["blockRef"]["number"] == int(number, 16)
    assert "genesis" in node.call("optimism_rollupConfig")
    return number


# ---- the set-up ----

def form(nodes):
    """The first node admits each other one in two steps. Its sequencer is run by hand until the chain has a block, and
    only then are the conductors resumed."""
    first, *others = nodes
    until(lambda: first.call("conductor_leader"), "the first node to lead")
    for n in others:
        n.wait_rpc()
        for method in ("conductor_addServerAsNonvoter", "conductor_addServerAsVoter"):
            first.call(method, n.name, n.consensus_addr, 0)
    assert len(members(first)["servers"]) == len(nodes)
    first.node_call("admin_startSequencer", head(first)[1])
    until(lambda: head(first)[0] > 0, "the first block")
    last = first.node_call("admin_stopSequencer")
    for n in nodes:
        until(lambda n=n: head(n)[1] == last, f"{n.name} to have the last block")
    for n in nodes:
        until(lambda n=n: n.call("conductor_resume") is None, f"{n.name} to resume")
    healthy(*nodes)
    sole_sequencer(nodes)


@pytest.fixture
def checks():
    """The health flags. A test overrides this fixture with a parameter."""
    return HOURLY_CHECKS


@pytest.fixture
def nodes(clusters, checks):
    with clusters.unstarted(block_time_ms=BLOCK_MS, payload_bytes=2000, flags=checks) as c:
        c.nodes = [OutsideNode(c, n.index, (n.rpc_port, n.consensus_port, n.node_port, n.el_port)) for n in c.nodes]
        for n in c.nodes:
            n.start_op_node("--sequencer.stopped")
        for n in c.nodes:
            n.start(bootstrap=n.index == 0, extra=["--paused"] if n.index else [])
        form(c.nodes)
        yield c.nodes
        for n in c.nodes:
            n.stop_op_node()
        c.check_journals()


# ---- the tests ----

def test_cluster_startup(nodes):
    advances(sole_sequencer(nodes))


def stop_conductor(node):
    """Go closes its port and stops voting at conductor_stop. We keep both, so that the call cannot cost the quorum, and
    the process has to be ended as well."""
    node.call("conductor_stop")
    assert node.call("conductor_stopped") is True and node.call("conductor_leader") is False
    assert node.stop() == 0


def test_disaster_recovery(nodes):
    leader = sole_sequencer(nodes)
    survivor, third = without(nodes, leader)
    stop_conductor(third)
    stop_conductor(leader)
    leader.stop_op_node()
    # Unlike Go, our leader transfers leadership when it is stopped, so the survivor leads until it misses the quorum.
    until(lambda: not survivor.call("conductor_leader") and not survivor.sequencing(), "the survivor to step down")
    refused("sequencer is not the leader", survivor.node_call, "admin_startSequencer", head(survivor)[1])

    survivor.node_call("admin_overrideLeader")
    assert survivor.call("conductor_leaderOverridden") is False
    # Go overlooks a sequencer that it did not start. We stop it unless the conductor is paused, because the other
    # members may be sequencing behind a partition.
    survivor.node_call("admin_startSequencer", head(survivor)[1])
    until(lambda: not survivor.sequencing(), "the conductor to stop the sequencer")
    survivor.call("conductor_pause")
    survivor.node_call("admin_startSequencer", head(survivor)[1])
    advances(survivor, 2 * STILL_S * 1000 // BLOCK_MS)
    refused(NOT_PROXIED, survivor.call, "admin_sequencerActive")

    survivor.call("conductor_overrideLeader", True)
    assert survivor.call("conductor_leaderOverridden") is True
    number = serves_proxied_calls(survivor)
    survivor.call("conductor_overrideLeader", False)
    assert survivor.call("conductor_leaderOverridden") is False
    for call in proxied_calls(number):
        refused(NOT_PROXIED, survivor.call, *call)


@pytest.mark.parametrize("checks", [FAST_CHECKS], ids=["fast"])
def test_failover(nodes):
    failed = sole_sequencer(nodes)
    last_number = head(failed)[0]
    failed.stop_op_node()
    until(lambda: not failed.call("conductor_leader"), "the failed leader to give way")
    survivors = without(nodes, failed)
    successor = sole_sequencer(survivors)
    assert sole_leader(nodes) is successor
    healthy(successor)
    until(lambda: head(successor)[0] > last_number, "a block above the failed leader's head")
    advances(successor)
    follows(without(survivors, successor)[0], successor)


@pytest.mark.parametrize("checks", [STRICT_CHECKS], ids=["strict"])
def test_health(nodes):
    first = nodes[0]
    healthy(first)
    # Go overlooks the stop until the head is stale, and then fails over. We resume the chain before that, unless the
    # conductors are paused.
    first.node_call("admin_stopSequencer")
    advances(sole_sequencer(nodes))
    healthy(first)
    call_all(nodes, "conductor_pause")
    sole_sequencer(nodes).node_call("admin_stopSequencer")
    until(lambda: first.call("conductor_sequencerHealthy") is False, "the stopped sequencer to be unhealthy")


def test_leadership_transfer(nodes):
    leader = sole_sequencer(nodes)
    addresses = {s["id"]: s["addr"] for s in members(nodes[0])["servers"]}
    assert sorted(addresses) == [n.name for n in nodes]
    assert nodes[0].call("conductor_leaderWithID")["id"] == leader.name
    for target in [*without(nodes, leader), leader]:
        for n in (leader, target):
            assert n.call("conductor_sequencerHealthy") is True and n.call("conductor_paused") is False
            assert n.call("conductor_leader") is (n is leader)
        leader.call("conductor_transferLeaderToServer", target.name, addresses[target.name])
        assert sole_sequencer(nodes) is target
        healthy(leader, target)
        leader = target
    leader.call("conductor_transferLeader")
    successor = sole_sequencer(nodes)
    assert successor is not leader
    healthy(leader, successor)
    for n in nodes:
        advances(n)
        follows(n, successor)


def test_membership(nodes):
    leader = sole_leader(nodes)
    member = without(nodes, leader)[0]
    before = members(leader)
    leader.call("conductor_removeServer", member.name, before["version"])
    reduced = members(leader)
    assert reduced["servers"] == [s for s in before["servers"] if s["id"] != member.name]
    leader.call("conductor_addServerAsVoter", member.name, member.consensus_addr, reduced["version"])
    assert sorted(members(leader)["servers"], key=lambda s: s["id"]) == before["servers"]


def test_stale_membership_version(nodes):
    leader = sole_leader(nodes)
    member = without(nodes, leader)[0]
    before = members(leader)
    for call in (("conductor_removeServer", member.name),
                 ("conductor_addServerAsNonvoter", "spare", member.consensus_addr)):
        refused(STALE_VERSION, leader.call, *call, before["version"] - 1)
        assert members(leader) == before


def test_proxy(nodes):
    leader = sole_sequencer(nodes)
    follower = without(nodes, leader)[0]
    target = head(leader)[0] + 2
    until(lambda: head(leader, "safe_l2")[0] >= target, f"block {target} to be safe")
    number = serves_proxied_calls(leader)
    # The follower must refuse before it asks its op-node, which would fail differently for a block that it lacks.
    for call in (*proxied_calls(number), ("optimism_outputAtBlock", hex(10**6))):
        refused(NOT_PROXIED, follower.call, *call)


def test_publication(nodes):
    leader = sole_sequencer(nodes)
    follower = without(nodes, leader)[0]
    advances(leader)
    call_all(nodes, "conductor_pause")
    assert sole_leader(nodes) is leader
    last_hash = leader.node_call("admin_stopSequencer")
    last = head(leader)
    assert last[1] == last_hash
    until(lambda: head(follower) == el_head(follower) == last, "the follower to have the last block")

    follower.call("conductor_overrideLeader", True)
    assert follower.call("conductor_leaderOverridden") is True
    refused("not the leader", follower.call, "conductor_commitUnsafePayload", envelope(follower, last[0]))
    follower.node_call("admin_startSequencer", last_hash)
    until(follower.sequencing, "the follower's sequencer to run")
    stands_still(follower, last, 2 * STILL_S)
    assert follower.sequencing()
    assert follower.node_call("admin_stopSequencer") == last_hash

    follower.call("conductor_overrideLeader", False)
    call_all(nodes, "conductor_resume")
    successor = sole_sequencer(nodes)
    advances(successor)
    follows(follower, successor)


def test_sequencer_admin(nodes):
    leader = sole_sequencer(nodes)
    call_all(nodes, "conductor_pause")
    advances(leader, 1)
    last_hash = leader.node_call("admin_stopSequencer")
    last = head(leader)
    stands_still(leader, last)
    refused("block hash does not match", leader.node_call, "admin_startSequencer", "0x" + "5a" * 32)
    stands_still(leader, last)
    leader.node_call("admin_startSequencer", last_hash)
    until(leader.sequencing, "the sequencer to run again")
    advances(leader, 1)
