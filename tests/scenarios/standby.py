"""Three voters and a standby."""
import json
import re
import time

import pytest

from scene import cl, scenario
from self_repair import ACTIVE, begin, listed, replace, voters

DELAY_S = 4
AUTOMATIC = [f"--raft.replace-voter-after={DELAY_S}s"]


def make_standby(s):
    """Demotes the last node. Returns the leader, the two other voters and the standby."""
    standby = s.c.nodes[3]
    if s.c.wait_sequencer() is standby:
        s.transfer(standby, s.c.nodes[0])
    lead = s.c.wait_sequencer()
    lead.ctl("--yes", "demote", standby.name)
    return lead, *s.others(lead, standby), standby


def wait_voters(*nodes):
    names = {n.name for n in nodes}
    cl.wait_for(lambda: all(voters(n.status()) == names for n in nodes), 25, f"the voters {sorted(names)}")


def assert_membership_stays(node):
    before = node.call("conductor_clusterMembership")
    time.sleep(2 * DELAY_S)
    assert node.call("conductor_clusterMembership") == before


@pytest.mark.production_timing
@scenario(nodes=4, form=False, flags=ACTIVE + AUTOMATIC)
def a_standby_replaces_a_dead_voter(s):
    """The chain then survives a second failure. An initial member returns as a standby, even with an empty disk."""
    begin(s)
    lead, second, first, standby = make_standby(s)
    s.cost("a voter is replaced", first.kill_tree, lambda: wait_voters(lead, second, standby), 25)
    assert s.costs[-1]["gap_ms"] < 2000
    assert f"replacing it with standby {standby.name}" in lead.ctl("events")
    s.failover("a second voter dies", lambda leader: leader.kill_tree())
    s.start(lead)
    s.wait_ready(lead)
    for come_back in (s.start, lambda node: replace(s, node)):
        come_back(first)
        s.wait_ready(first)
        assert_membership_stays(second)
        wait_voters(lead, second, standby)


@pytest.mark.smoke
@scenario(nodes=4, flags=AUTOMATIC)
def a_drained_standby_is_not_promoted(s):
    """It is promoted after the drain has ended."""
    lead, second, first, standby = make_standby(s)
    lead.ctl("--yes", "drain", standby.name)
    first.kill_tree()
    assert_membership_stays(lead)
    assert advice(lead) is None
    lead.ctl("--yes", "undrain", standby.name)
    wait_voters(lead, second, standby)


@pytest.mark.production_timing
@scenario(nodes=4, form=False, flags=ACTIVE + AUTOMATIC)
def an_optional_member_returns_its_vote(s):
    """As in a StatefulSet: after a replacement, scaling down still leaves three voters."""
    s.flags += [listed(s.c.nodes[:3]), listed(s.c.nodes[3:], "optional")]
    begin(s)
    lead, second, first, standby = make_standby(s)
    first.kill_tree()
    wait_voters(lead, second, standby)
    s.start(first)
    s.wait_ready(first)
    standby.stop()
    wait_voters(lead, second, first)


@scenario(nodes=5, flags=["--raft.replace-voter-after=12s"])
def a_removal_does_not_restart_the_delay(s):
    """The dead voter moves up in the membership, and the reported outage still counts from its death."""
    lead = s.c.wait_sequencer()
    order = [m["id"] for m in lead.status()["servers"]]
    removed, standby, second, dead = sorted(s.others(lead), key=lambda n: order.index(n.name))
    for n in (removed, standby):
        lead.ctl("--yes", "demote", n.name)
    dead.kill_tree()
    died = time.monotonic()
    time.sleep(8)
    lead.ctl("--yes", "remove", removed.name)
    wait_voters(lead, second, standby)
    assert time.monotonic() - died < int(re.search(r"lagging for (\d+) s", lead.ctl("events"))[1]) + 7
    assert "this member is a standby" in " ".join(lead.ctl("doctor", code=4).split())


def advice(node):
    findings = json.loads(node.ctl("--json", "doctor", code=None))
    return next((f["fix"] for f in findings if f["code"] == "standby_available"), None)


@scenario(nodes=4)
def doctor_names_the_standby(s):
    """By default no voter is replaced, and the commands that doctor prints restore three live voters."""
    lead, second, first, standby = make_standby(s)
    assert advice(lead) is None
    first.kill_tree()
    assert_membership_stays(lead)
    for command in re.findall(r"conductorctl (\S+) ([\w-]+)", advice(second)):
        second.ctl("--yes", *command)
    wait_voters(lead, second, standby)
    assert advice(lead) is None
