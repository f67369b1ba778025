"""Kills op-nodes, workers and whole nodes of a running cluster. Prints the longest gap between two blocks, and checks
that there was no fork."""
import signal
import time

import pytest

from support import cl, measure

pytestmark = [pytest.mark.sanitizers, pytest.mark.production_timing]


def caught_up(c, node, timeout=30):
    """Waits until the node's op-node is within two blocks of the consensus head."""

    def look():
        try:
            head = node.node_call("optimism_syncStatus", timeout=2.0)["unsafe_l2"]["number"]
        except (OSError, cl.RpcError):
            return False
        status = node.try_status()
        mine = status and status["unsafe_head"] and status["unsafe_head"]["number"]
        return mine and head + 2 >= c.head() and mine + 2 >= c.head()

    cl.wait_for(look, timeout, f"{node.name} to catch up")


@pytest.mark.smoke
def test_op_node_kill(clusters):
    with clusters.running() as c:
        lead = c.wait_sequencer()
        measure(c, "SIGKILL of the leader's op-node", lambda: lead.kill_child("op-node"),
                lambda: c.wait_sequencer(20))
        cl.wait_for(lambda: (s := lead.try_status()) and any(
            ch["name"] == "op-node" and ch["pid"] for ch in s["children"]), 15, "op-node to be restarted")
        caught_up(c, lead)


@pytest.mark.smoke
def test_node_kill(clusters):
    with clusters.running() as c:
        lead = c.wait_sequencer()
        measure(c, "SIGKILL of the leader's whole process tree", lead.kill_tree,
                lambda: c.wait_sequencer(20, not_this=lead))
        verdict = measure(c, "restart of the killed node", lead.start, lambda: caught_up(c, lead))
        assert verdict["missed_slots"] == 0 or c.block_time_ms < 1000, "a returning node cost a slot"


def test_worker_kill(clusters):
    with clusters.running() as c:
        for name in ("rpcd", "healthd", "consensus"):
            lead = c.wait_sequencer()
            old = lead.child_pid(name)
            term = lead.status()["term"]

            def back(lead=lead, name=name, old=old):
                cl.wait_for(lambda: (s := lead.try_status()) and any(
                    ch["name"] == name and ch["pid"] not in (0, old) and ch["state"] == "running"
                    for ch in s["children"]), 15, f"{name} to serve again")
                c.wait_sequencer(20)

            measure(c, f"SIGKILL of the leader's {name}", lambda lead=lead, name=name: lead.kill_child(name), back)
            if name != "consensus":
                status = lead.status()
                assert status["term"] == term and status["leader_ready"], \
                    f"killing {name} cost the leadership: {status['role']} in term {status['term']}, was {term}"
            caught_up(c, lead)


@pytest.mark.smoke
def test_transfer(clusters):
    with clusters.running() as c:
        for _ in range(3):
            lead = c.wait_sequencer()
            target = next(n for n in c.nodes if n is not lead)
            measure(c, f"planned transfer {lead.name} -> {target.name}",
                    lambda lead=lead, target=target: lead.call("conductor_transferLeaderToServer", target.name,
                                                               target.consensus_addr, timeout=15),
                    lambda lead=lead: c.wait_sequencer(20, not_this=lead))
            assert c.leader() is target


def test_all_kill(clusters):
    with clusters.running() as c:
        head = c.head()

        def kill_all():
            pids = [pid for n in c.nodes for pid in [n.process.pid, *cl.descendants(n.process.pid)]]
            for pid in pids:
                cl.send_signal(pid, signal.SIGKILL)
            for n in c.nodes:
                n.process.wait(10)
            # The others still hold ports for a moment.
            cl.wait_for(lambda: not any(cl.is_running(pid) for pid in pids), 10, "all processes to end")
            for n in c.nodes:
                n.start()

        measure(c, "SIGKILL of all three nodes and restart", kill_all, lambda: c.wait_sequencer(40), timeout=60)
        assert c.head() > head
        for n in c.nodes:
            caught_up(c, n)


def test_two_kill(clusters):
    """Without a majority nothing is acknowledged; with one again the chain goes on by itself."""
    with clusters.running() as c:
        lead = c.wait_sequencer()
        others = [n for n in c.nodes if n is not lead]
        for n in others:
            n.kill_tree()
        time.sleep(2)
        stuck = c.head()
        time.sleep(3)
        assert c.head() <= stuck + 1, "blocks were committed without a majority"
        others[0].start()
        c.wait_sequencer(30)
        c.wait_blocks(3, 30)
        others[1].start()
        caught_up(c, others[1])
