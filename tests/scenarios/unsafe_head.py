"""Who may change the unsafe head: rebuilt blocks, old sequencers, overrides and strangers."""
import contextlib
import os
import signal
import time

import pytest

from scene import cl, scenario, wall_ms


def freeze_consensus(s, nodes, seconds):
    """Freezes the consensus workers of these nodes, as on a machine that stalls."""
    pids = [n.child_pid("consensus") for n in nodes]
    for pid in pids:
        cl.send_signal(pid, signal.SIGSTOP)
    time.sleep(seconds)
    for pid in pids:
        cl.send_signal(pid, signal.SIGCONT)


def acknowledged(s, node, since_ms=0):
    return {e["number"]: e["hash"] for e in s.events(node, "acknowledged") if e["t"] >= since_ms}


def commit_with_frozen_followers(s, lead):
    """Freezes the followers' consensus workers from just before a block until op-node's timeout of 100 ms is over.
    Tries again where the machine was too slow for that."""
    before = wall_ms()

    def has_failed():
        last = cl.wait_for(lambda: next(iter(reversed(s.events(lead, "acknowledged"))), None), 5, "a block")
        due = last["slot"] + s.c.block_time_ms
        while wall_ms() > due - 100:
            due += s.c.block_time_ms
        time.sleep(max(0, (due - 30 - wall_ms()) / 1000))
        freeze_consensus(s, s.others(lead), 0.2)
        return any(e["t"] > before for e in s.events(lead, "commit_failed"))

    cl.wait_for(has_failed, 5, "a commit to time out")


def rebuild(s):
    """Makes op-node build a block twice. Returns the hash that was refused first, and the one that is in the chain in
    the end."""
    lead = s.c.wait_sequencer()
    for n in s.others(lead):  # op-node pauses after a failed commit, and one of them would take over meanwhile
        n.call("conductor_pause")
    s.switch(lead, rebuild=1)
    s.wait_moving(2)
    before = wall_ms()

    def recovered():
        s.wait_moving(3)
        return s.c.wait_sequencer()

    s.cost("a commit times out, the block is built again", lambda: commit_with_frozen_followers(s, lead), recovered, 10)
    assert s.c.leader() is lead, "it cost the leadership"
    failed = next(e for e in s.events(lead, "commit_failed") if e["t"] >= before)
    adopted = {e["number"]: e["hash"] for e in s.events(lead, "adopted")}
    return failed["hash"], adopted[failed["number"]]


IMPATIENT = {i: ["--conductor.rpc-timeout-ms=100"] for i in range(3)}


@pytest.mark.production_timing
@scenario(block_time_ms=500, node_sim=IMPATIENT, flags=["--rpc.commit-timeout=100ms"])
def same_height_rebuild_after_a_commit_timeout(s):
    """A commit times out although its block was replicated, and op-node builds another block of the same height. The
    new block replaces the old one, which was never acknowledged."""
    first, last = rebuild(s)
    assert first != last, "the rebuilt block did not replace the one that was never acknowledged"


@pytest.mark.production_timing
@scenario(block_time_ms=500, node_sim=IMPATIENT)
def same_height_rebuild_after_a_lost_answer(s):
    """A block was acknowledged, but the answer did not reach op-node, which builds another one. The acknowledged block
    stays, and op-node gets it back."""
    first, last = rebuild(s)
    assert first == last, "an acknowledged block was replaced"


@pytest.mark.production_timing
@scenario()
def step_back_without_reason(s):
    """op-node drops five acknowledged blocks without a reason. It gets them back, and none is lost."""
    lead = s.c.wait_sequencer()
    s.wait_moving(8)
    told = acknowledged(s, lead)
    s.cost("op-node's head goes back five blocks", lambda: s.switch(lead, rewind=5),
           lambda: (s.wait_moving(3, 40), s.c.wait_sequencer())[1], 20)
    chain = {e["number"]: e["hash"] for n in s.c.nodes for e in s.events(n, "adopted")}
    lost = [n for n, h in told.items() if chain.get(n) != h]
    assert not lost, f"acknowledged blocks were lost: {lost}"


@pytest.mark.production_timing
@scenario()
def another_block_at_the_same_height(s):
    """The new leader's execution client has another block at the height of the consensus head. Its sequencer does not
    start on it."""
    lead, since_ms = s.c.wait_sequencer(), wall_ms()
    target = s.others(lead)[0]
    s.cut_gossip(target)
    s.switch(target, fork=1)
    s.cost("handover to a node on a fork", lambda: s.transfer(lead, target),
           lambda: s.c.wait_sequencer(25, not_this=target), 12)
    assert s.count(target, "sequencer_started", since_ms) == 0
    s.switch(target, rewind=1)
    s.join_gossip(target)
    s.wait_caught_up(target)


@pytest.mark.other_clients("follow", "elsync", "kona", "base")
@pytest.mark.production_timing
@scenario()
def stale_sequencer_leads_again(s):
    """A sequencer hangs, another node takes over, and later the first one leads again. Its old block is refused, and it
    first gets the blocks it missed."""
    lead = s.c.wait_sequencer()
    other = s.others(lead)[0]

    def lose():
        s.switch(lead, hang=1)
        s.transfer(lead, other)

    s.cost("the leader's op-node hangs, leadership moves", lose, lambda: s.c.wait_sequencer(20, not_this=lead), 10)
    s.wait_moving(6)
    told = acknowledged(s, other)

    def back():
        s.switch(lead, hang=0)
        s.transfer(other, lead)

    s.cost("leadership moves back to the stale sequencer", back, lambda: (s.wait_moving(3), s.c.wait_sequencer(20))[1], 10)
    mine = acknowledged(s, lead)
    assert not [n for n in mine if n in told], "two nodes had blocks of one height acknowledged"
    cl.wait_for(lambda: len(s.sequencing_nodes()) == 1, 10, "one sequencer")


@pytest.mark.other_clients("follow", "elsync", "kona", "base")
@pytest.mark.production_timing
@scenario()
def re_election_with_the_sequencer_running(s):
    """The leader's consensus worker dies, and the same node is elected again. Its sequencer keeps running, and no block
    is lost."""
    lead = s.c.wait_sequencer()
    others = s.others(lead)
    for n in others:  # with their votes one of them would win now and then, whenever the machine is busy
        lead.call("conductor_demoteVoter", n.name, 0)
    s.wait_moving(2)
    term, before = lead.status()["term"], wall_ms()
    s.cost("the leader's consensus worker dies", lambda: lead.kill_child("consensus"),
           lambda: (s.wait_moving(2), s.c.wait_sequencer(20))[1], 8)
    assert s.c.leader() is lead and lead.status()["term"] == term + 1, f"not one election: {s.leaders_text()}"
    assert s.count(lead, "sequencer_stopped", before) == 0, "the running sequencer was stopped"
    assert not any(s.count(n, "sequencer_started", before) for n in others), "another node sequenced"


@pytest.mark.other_clients("follow", "elsync", "kona", "base")
@pytest.mark.production_timing
@scenario()
def majority_lost_for_a_moment(s):
    """The consensus workers of both followers are frozen for longer than an election timeout. Afterwards one node leads
    and one sequences."""
    for seconds in (0.4, 0.8, 2):
        lead = s.c.wait_sequencer()
        s.cost(f"the followers' consensus stands still for {seconds} s",
               lambda n=s.others(lead), t=seconds: freeze_consensus(s, n, t),
               lambda: (s.wait_moving(2), s.c.wait_sequencer(20))[1], 10)
        cl.wait_for(lambda: s.sequencing_nodes() == [s.c.leader()], 10, "one sequencer")


@scenario()
def override_ends_with_the_client_ahead(s):
    """An operator let op-node sequence without consensus, so all execution clients are ahead of the consensus head. The
    conductors adopt the head that a majority reports."""
    lead = s.c.wait_sequencer()
    for n in s.c.nodes:
        n.call("conductor_pause")
    lead.node_call("admin_overrideLeader")
    consensus_head = s.c.head()
    cl.wait_for(lambda: s.el_head(lead) >= consensus_head + 10, 30, "10 blocks under the override")
    assert s.c.head() <= consensus_head + 1
    old = lead.child_pid("op-node")

    def end():
        lead.kill_child("op-node")  # an override lasts until op-node is restarted
        s.wait_restarted(lead, old)
        for n in s.c.nodes:
            n.call("conductor_resume")

    s.cost("the override ends, all clients are 10 blocks ahead", end,
           lambda: (s.wait_moving(12, 40), s.c.wait_sequencer(20))[1], 45)


@pytest.mark.smoke
@scenario()
def commits_of_a_follower_are_refused(s):
    """A second sequencer runs beside a follower. Its blocks are refused and never gossiped."""
    lead = s.c.wait_sequencer()
    other = s.others(lead)[0]
    other.call("conductor_pause")
    before = wall_ms()
    other.call("conductor_overrideLeader", True)  # conductor_leader says yes now; commits still do not

    def starts():
        """A gossiped block can move the head between the two calls."""
        try:
            other.node_call("admin_startSequencer", s.sim(other)["head_hash"])
        except cl.RpcError as e:
            assert "block hash does not match" in str(e)
            return False
        return True

    cl.wait_for(starts, 10, "the second sequencer")
    s.cost("a second sequencer runs beside a follower",
           lambda: time.sleep(3), s.c.wait_sequencer, 6)
    assert s.count(other, "commit_failed", before) > 0
    assert s.count(other, "acknowledged", before) == 0 and s.count(other, "gossiped", before) == 0
    other.call("conductor_overrideLeader", False)
    other.call("conductor_resume")
    cl.wait_for(lambda: s.sequencing_nodes() == [s.c.leader()], 10, "the second sequencer to be stopped")


def commit_made_up(node):
    """Commits a block on top of the head with a random hash. False: the head has moved meanwhile."""
    head = node.call("conductor_latestUnsafePayload")
    payload = head["executionPayload"]
    payload.update(parentHash=payload["blockHash"], blockHash="0x" + os.urandom(32).hex(), transactions=[],
                   blockNumber=hex(int(payload["blockNumber"], 16) + 1), timestamp=hex(int(payload["timestamp"], 16) + 1))
    with contextlib.suppress(cl.RpcError):
        node.call("conductor_commitUnsafePayload", head)
        return True
    return False


@scenario(block_time_ms=500)
def made_up_block(s):
    """Somebody commits a block that nobody built. op-node finds that its hash is wrong, and the chain goes on from the
    block before."""
    lead = s.c.wait_sequencer()
    s.cost("a made-up block is committed", lambda: cl.wait_for(lambda: commit_made_up(lead), 5, "the block to be taken"),
           lambda: (s.wait_moving(3), s.c.wait_sequencer())[1], 10)


FAST_L1 = {i: ["--l1-block-time-ms=2000"] for i in range(3)}  # op-node refuses a block only if it still reads L1


def refuse_a_block(s, recover):
    """The leader's execution client builds blocks that those of the others find invalid."""
    lead = s.c.wait_sequencer()
    s.wait_moving(3)

    def recovered():
        for n in s.others(lead):
            s.wait_seen(n, "refuses_block", 12)
        assert s.c.leader() is lead, "leadership moved although nobody could take over"
        recover(lead)
        return s.c.wait_sequencer(20, not_this=lead)

    new = s.cost("most execution clients refuse the leader's blocks", lambda: s.switch(lead, build_invalid=1), recovered, 25)
    cl.wait_for(lambda: "Most op-nodes reject a" in lead.log_text(), 5, "the alert in the log")
    s.switch(lead, build_invalid=0)
    s.leads_for(new, 5)


@pytest.mark.production_timing
@scenario(block_time_ms=500, node_sim=FAST_L1, flags=["--raft.drop-refused-blocks"])
def refused_blocks_are_dropped(s):
    """Two of three execution clients find the leader's blocks invalid. The cluster goes back to the last block that they
    have, and another node goes on from there."""
    refuse_a_block(s, lambda lead: None)


@pytest.mark.production_timing
@scenario(block_time_ms=500, node_sim=FAST_L1)
def refused_blocks_and_an_operator(s):
    """The same, but an operator decides. `doctor` names the block, and the command that goes back."""
    assert "the op-nodes can follow the cluster" in s.c.leader().ctl("adopt-head", "majority", "--yes", code=1)

    def recover(lead):
        s.leads_for(lead, 7)  # nothing happens without the flag
        assert "conductorctl adopt-head majority" in lead.ctl("doctor", code=4)
        lead.ctl("adopt-head", "majority", "--yes")

    refuse_a_block(s, recover)


@pytest.mark.production_timing
@scenario(block_time_ms=100, flags=["--raft.max-level=2"], sim=["--l1-block-time-ms=2000", "--sim=safe_after_blocks=4000"])
def all_clients_lost_too_many_blocks(s):
    """All execution clients lose 150 unsafe blocks at once, more than the conductors keep at level 2. `doctor` says so,
    and an operator gives them up."""
    s.wait_moving(170, 60)

    def recovered():
        cl.wait_for(lambda: any("No op-node has the newest blocks" in n.log_text() for n in s.c.nodes), 20, "the log to say so")
        lead = cl.wait_for(lambda: (n := s.c.leader()) and "conductorctl adopt-head majority" in n.ctl("doctor", code=4) and n,
                           5, "doctor to say so")
        lead.ctl("adopt-head", "majority", "--yes")
        return s.c.wait_sequencer(20)

    s.cost("all execution clients lose 150 blocks", lambda: [s.switch(n, rewind=150) for n in s.c.nodes], recovered, 40)
