"""Faults that several nodes share, so that a handover helps little or not at all. Also slow disks."""
import time

from campaign import Fault
import old_state

HEALTHY = {"peers_connected": 5, "boost_status": 200, "no_l1": 0, "freeze_head": 0}
SECONDS = 5  # longer than a difference in health must last before a leader hands over
# An election takes several writes, one after the other, and may have to be repeated.
SLOW_ELECTION_MS = 5000


def leader_and_others(ch, count):
    """The leader comes first: it is the one that could act too early."""
    lead = ch.leader()
    return [ch.harm(n) for n in (lead, *ch.rng.sample([n for n in ch.c.nodes if n is not lead], count))]


def switched(others, seconds, **switches):
    """The fault begins and ends on all of them within one check interval."""

    def inject(ch):
        # The transfers after the previous fault gave every voter a turn, which five timely blocks must first erase.
        if "boost_status" in switches:
            ch.c.wait_blocks(6, 30 + 6 * ch.c.block_time_ms / 1000)
        nodes = leader_and_others(ch, others)
        try:
            for n in nodes:
                n.node_call("sim_set", switches)
                time.sleep(ch.rng.uniform(0, 0.4))
            time.sleep(seconds)
            if others < len(ch.c.nodes) - 1:
                ch.expect(ch.leader() not in nodes, "the healthy node does not lead")
        finally:
            for n in nodes:
                n.node_call("sim_set", {name: HEALTHY[name] for name in switches})
        return ", ".join(n.name for n in nodes)

    return inject


def all_stall(ch):
    nodes = leader_and_others(ch, len(ch.c.nodes) - 1)
    ch.has_staged_slow_block = True
    try:
        for n in nodes:
            n.node_call("sim_set", {"freeze_head": 1})
        time.sleep(10)
    finally:
        for n in nodes:
            n.node_call("sim_set", {"freeze_head": 0})


def slow_disk(role, delay_ms):
    def inject(ch):
        node = ch.pick(role)
        ch.slow_disks[node].set(delay_ms)
        time.sleep(SECONDS)
        return node.name

    return inject


def slow_disks(delay_ms):
    def inject(ch):
        for node in ch.c.nodes:
            ch.slow_disks[ch.harm(node)].set(delay_ms)
        time.sleep(SECONDS)

    return inject


def death_on_slow_disks(ch):
    """The followers are alike, so only the leader counts as harmed."""
    for disk in ch.slow_disks.values():
        disk.set(300)
    time.sleep(3)
    node = ch.pick("leader")
    node.kill_tree()
    ch.c.wait_sequencer(30, not_this=node)
    ch.c.wait_blocks(2, 30)
    return node.name


def old_clients(ch):
    """The stall outlasts two L1 blocks, so that the obedient operator sees any advice that rests on them."""
    with old_state.rederiving(ch.c, lambda n, sim: ch.harm(n).start(sim_extra=sim)):
        time.sleep(35)
    ch.c.wait_sequencer(60)


def faults():
    found = [
        Fault("no op-node has peers", switched(2, SECONDS, peers_connected=0), "shared", same_leader=True),
        Fault("all builders are down", switched(2, SECONDS, boost_status=503), "shared", same_leader=True),
        Fault("no op-node has L1", switched(2, SECONDS, no_l1=1), "shared", same_leader=True),
        Fault("no peers, leader and a follower", switched(1, SECONDS, peers_connected=0), "shared", extra_ms=200),
        Fault("builder is down, leader", switched(0, SECONDS, boost_status=503), "op-node", extra_ms=200),
        Fault("no op-node builds for 10 s", all_stall, "shared", extra_ms=None, no_missed=False, halts=True),
        Fault("all clients restart on an old state", old_clients, "shared", extra_ms=None, no_missed=False, halts=True),
        Fault("writes take 100 ms on all nodes", slow_disks(100), "shared", extra_ms=200, same_leader=True),
        Fault("SIGKILL node while all writes take 300 ms", death_on_slow_disks, "shared", extra_ms=None,
              no_missed=False, beyond_bound_ms=SLOW_ELECTION_MS),
        Fault("writes take 300 ms, follower", slow_disk("follower", 300), "disk", same_leader=True),
    ]
    return found + [Fault(f"writes take {ms} ms, leader", slow_disk("leader", ms), "disk", extra_ms=None,
                          no_missed=False) for ms in (300, 2000)]
