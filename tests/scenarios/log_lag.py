"""Members whose Raft log falls behind, although they answer and gossip keeps their op-nodes current."""
import contextlib
import json

from degraded.states import links
from safeguards import wait_finding
from scene import WitnessNode, cl, scenario, variants, wall_ms

LARGE_BLOCKS = {"form": False, "block_time_ms": 500, "payload_bytes": 100_000}


@contextlib.contextmanager
def lagging(s, node):
    """Starts the cluster under its first node, and limits the links to `node` to a fifth of what the blocks need."""
    with contextlib.closing(links.ProxyLinks(s.c, cl.free_ports(len(s.c.nodes)))) as network:
        s.begin()
        s.c.nodes[0].ctl("transfer", s.c.nodes[0].name)
        # A full proxy closes TCP's window for over 5 s at a time, which a narrow link does not. The leader would then
        # reconnect, and the voter would be unreachable for a moment instead of lagging.
        network.set_incoming(node.name, bytes_per_s=40_000, queue_bytes=64 << 20)
        cl.wait_for(lambda: node.status()["ready_reason"] == "log_lags", 60, f"the log of {node.name} to lag")
        yield network
        s.c.stop()


@variants(sequencer=LARGE_BLOCKS, witness={**LARGE_BLOCKS, "kinds": {2: WitnessNode}})
def a_voter_whose_log_lags_does_not_count(s):
    """Every member says so, no command relies on it, and it counts again as soon as it has caught up."""
    lead, follower, far = s.c.nodes
    with lagging(s, far) as network:
        for node in s.c.nodes:
            assert far.name in wait_finding(node, "log_lags")["text"]
        assert "only 2 of 3 voters" in wait_finding(follower, "quorum_at_risk")["text"]
        assert "unhealthy" not in {finding["code"] for finding in json.loads(far.ctl("doctor", "--json", code=None))}
        assert "Raft log lags" in far.ctl("wait-ready", "--timeout", "1", code=4)
        with s.no_handover():
            for command in ("drain", "demote", "remove"):
                assert far.name in lead.ctl(command, follower.name, "--yes", code=1)
            for target in ([far.name], [far.name, far.consensus_addr]):
                assert "lags" in lead.ctl("transfer", *target, code=1)
            network.heal()
            far.ctl("wait-ready", "--timeout", "30")
            assert "warning" not in lead.ctl("drain", follower.name)


@scenario(**LARGE_BLOCKS)
def a_transfer_prefers_a_voter_that_keeps_up(s):
    """The lagging voter would win the tie by its name."""
    lead, far, follower = s.c.nodes
    with lagging(s, far):
        since_ms = wall_ms()
        lead.ctl("transfer")
        assert s.c.wait_sequencer() is follower and len(s.starts(since_ms)) == 1


@scenario(**LARGE_BLOCKS)
def a_voter_whose_log_lags_can_be_removed(s):
    """The other two are a quorum without it."""
    lead, _, far = s.c.nodes
    with lagging(s, far), s.no_handover():
        lead.ctl("remove", far.name, "--yes")
        s.wait_moving(2)


@scenario(**LARGE_BLOCKS)
def a_voter_whose_log_lags_remains_a_failover_target(s):
    """The leader dies, and the other follower cannot sequence. The new leader knows of the lag from the start."""
    lead, follower, far = s.c.nodes
    with lagging(s, far) as network:
        follower.ctl("node", "stop", "--yes")
        lead.kill_tree()
        network.reset(far.name)  # The proxy would otherwise deliver the dead leader's messages for half a minute.
        cl.wait_for(lambda: follower.status()["role"] == "leader", 30, "an election")
        assert far.name in wait_finding(follower, "log_lags", timeout=8)["text"]
        network.heal()
        assert s.c.wait_sequencer(60) is far
        s.wait_moving(2)


@scenario(form=False)
def a_restart_is_no_log_lag(s):
    """A voter has the whole log, but has heard no leader since its restart. A new leader awaits its first answer."""
    lead, follower, far = s.c.nodes
    with contextlib.closing(links.ProxyLinks(s.c, cl.free_ports(3))) as network:
        s.begin()
        lead.ctl("transfer", lead.name)
        s.wait_moving(25)
        lead.ctl("halt", "--yes")
        since_ms = wall_ms()

        def seen_by(node):
            return next(member for member in node.status()["servers"] if member["id"] == far.name)

        far.stop()
        network.set(lead.name, far.name, blocked=True)
        s.start(far)
        cl.wait_for(lambda: (seen_by(follower)["record"] or {}).get("applied_index", 25) < 25, 10, "its first report")
        network.set(follower.name, far.name, blocked=True)
        lead.ctl("transfer", follower.name)
        lag_ms = cl.wait_for(lambda: follower.status()["role"] == "leader" and seen_by(follower)["log_lag_ms"], 10,
                             "the new leader's first entry to count as missing")
        assert lag_ms <= wall_ms() - since_ms + 1000, "entries from before the restart count as missing"
        network.heal()
        s.c.stop()
