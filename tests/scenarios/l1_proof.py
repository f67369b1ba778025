"""Hard reorgs of L1. Exactly the blocks on lost origins go, and the entry says on whose word."""
import time

import pytest

from blocks import block, end_of_epoch, first_on_origin, gave_up, replaced, resets_asked, wait_acknowledged
from scene import WitnessNode, cl, scenario, with_and_without_l1

UNBATCHED = ["--l1-block-time-ms=1000", "--sim=safe_after_blocks=2000"]
FOLLOW = [*UNBATCHED, "--sim=follow=1"]


def reorg(s, depth, then=lambda: None, within_s=20):
    """Plays a reorg, and checks that the chain goes on from the last block before the first lost origin."""
    lead = s.c.wait_sequencer()
    origins = {n: block(lead, n)["l1origin"]["number"] for n in range(1, s.el_head(lead))}
    first_dead = 0

    def fault():
        nonlocal first_dead
        lost = s.c.reorg_l1(depth)
        then()
        first_dead = min(n for n, origin in origins.items() if origin >= lost)

    def recovered():
        cl.wait_for(lambda: first_dead in replaced(s), 40, f"another block {first_dead}")
        wait_acknowledged(s)

    s.cost(f"L1 replaces {depth} blocks", fault, recovered, within_s)
    assert replaced(s)[0] == first_dead, f"{replaced(s)[0]} was replaced, but the first dead block is {first_dead}"


def attesting_voters(node):
    """Returns the names of the attesting voters in the node's first rewind event."""
    return cl.wait_for(node.rewinds, 10, f"{node.name} to record the rewind")[0]["evidence"]["witnesses"]


@pytest.mark.production_timing
@with_and_without_l1(sim=UNBATCHED)
def deep_reorg_and_a_dead_leader(s):
    """A reorg takes more blocks than the window has, and the leader's machine dies."""
    s.wait_moving(100, 60)
    lead = s.c.wait_sequencer()
    reorg(s, 16, lead.kill_tree)
    # The dead leader can be an attesting voter: its op-node may report the reorg in the moment before the kill, and a
    # report remains evidence for 5 s. So any quorum is correct, but both survivors must name the same one.
    named = [attesting_voters(n) for n in s.others(lead)]
    assert named[0] == named[1], f"the survivors name different attesting voters: {named}"
    assert len(set(named[0]) & {n.name for n in s.c.nodes}) == len(named[0]) >= 2, f"{named[0]} is not a quorum"
    assert ", ".join(named[0]) in s.c.leader().ctl("events"), "the events do not name the attesting voters"


@pytest.mark.production_timing
@with_and_without_l1(sim=FOLLOW)
def reorg_in_follow_mode(s):
    """Only the sequencing op-node notices a reorg. Then it dies, and the next one has to leave the dead blocks, too."""
    s.wait_moving(30)
    reorg(s, 3)
    lead = s.c.wait_sequencer()
    before = replaced(s)[0]
    kept = block(lead, before)["hash"]
    s.cost("the leader dies, and both others are on dead blocks", lead.kill_tree,
           lambda: wait_acknowledged(s, 3, 40), 30)
    assert block(s.c.wait_sequencer(), before)["hash"] == kept, "the new blocks were replaced again"


@pytest.mark.production_timing
@with_and_without_l1(sim=[*UNBATCHED, "--sim=reset_ms=5000"])
def reorg_with_slow_resets(s):
    """Each op-node needs 5 s to reset."""
    s.wait_moving(30)
    reorg(s, 3, within_s=25)


@pytest.mark.other_clients("follow", "elsync")
@scenario(sim=UNBATCHED)
def reorg_during_a_transfer(s):
    """An operator moves leadership at the moment of a reorg."""
    s.wait_moving(30)
    lead = s.c.wait_sequencer()
    reorg(s, 3, lambda: s.transfer(lead, s.others(lead)[0]))


# kona-node does not leave orphaned blocks by itself, so it needs --l1.rpc. base-consensus needs an operator even then.
@pytest.mark.other_clients("follow", "elsync", "kona")
@scenario(sim=UNBATCHED, l1_rpc=True)
def reorg_during_a_transfer_with_l1(s):
    """The same, but the conductors read L1 themselves."""
    reorg_during_a_transfer(s)


@with_and_without_l1(sim=UNBATCHED)
def l1_returns_to_its_old_branch(s):
    """After the chain has followed a reorg, L1 takes it back."""
    s.wait_moving(30)
    reorg(s, 3)
    first = replaced(s)[0]
    second = block(s.c.wait_sequencer(), first)["hash"]

    def recovered():
        cl.wait_for(lambda: sum(n.log_text().count("Gave up blocks") for n in s.c.nodes) >= 6, 40, "a second rewind")
        wait_acknowledged(s)

    s.cost("L1 returns", s.c.return_l1, recovered, 30)
    assert block(s.c.wait_sequencer(), first)["hash"] != second


@pytest.mark.other_clients("follow", "elsync", "kona", "base")
@pytest.mark.production_timing
@with_and_without_l1(sim=[*UNBATCHED, "--sequencer.l1-confs=4"])
def reorg_that_touches_no_origin(s):
    """L1 replaces two blocks that no block builds on yet. That costs nothing."""
    s.wait_moving(10)
    lead = s.c.wait_sequencer()
    s.cost("L1 replaces two young blocks", lambda: s.c.reorg_l1(2), lambda: s.wait_moving(30), 15)
    assert not gave_up(s) and resets_asked(s) == 0 and s.c.leader() is lead


def lose_a_sequencer(s):
    s.wait_moving(30)
    lead = s.c.wait_sequencer()
    next(n for n in s.others(lead) if not isinstance(n, WitnessNode)).kill_tree()
    s.c.nodes[2].l1_source = s.c.true_l1 = lead
    assert s.c.nodes[2].stop() == 0
    s.start(s.c.nodes[2])
    wait_acknowledged(s)
    return s.c.wait_sequencer()


@scenario(sim=UNBATCHED, kinds={2: WitnessNode}, l1_rpc=True)
def a_witness_proves_a_reorg(s):
    """One of two sequencers is down. The witness asks L1, and so makes the majority."""
    lose_a_sequencer(s)
    reorg(s, 3)


@scenario(sim=UNBATCHED, kinds={2: WitnessNode})
def no_majority_can_know_of_a_reorg(s):
    """The same without --l1.rpc. One op-node proves nothing: `doctor` names the command, and an operator decides."""
    lead = lose_a_sequencer(s)
    head = s.el_head(lead)
    last_good = block(lead, end_of_epoch(lead, end_of_epoch(lead, head)))
    lost = last_good["l1origin"]["number"] + 1
    assert first_on_origin(lead, lost, head) == last_good["number"] + 1
    s.switch(lead, l1_reorg=-lost)
    command = f"adopt-head {last_good['number']} {last_good['hash']} --force"
    cl.wait_for(lambda: "no quorum can confirm" in lead.log_text(), 30, "the log to say so")
    assert command in lead.ctl("doctor", code=4) and not gave_up(s)
    time.sleep(1)
    lead.ctl(*command.split(), "--yes")
    wait_acknowledged(s)
    assert replaced(s)[0] == last_good["number"] + 1
