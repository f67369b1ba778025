"""Leaders that will not sequence, or whose blocks do not get through. Another node must take over."""
import time

import pytest

from scene import cl, scenario

pytestmark = pytest.mark.production_timing


def only_the_idle_one_can_win(s, idle, leader, third):
    """The third node is restarted and misses blocks; meanwhile the leader's machine dies."""
    third.kill_tree()
    s.wait_moving(3)
    leader.kill_tree()
    s.start(third)
    third.wait_rpc()
    assert s.c.wait_sequencer(20) is third
    assert idle.call("conductor_leader") is False


@scenario()
def paused_node_with_the_longest_log(s):
    """The leader dies, and only a paused node has the newest blocks, so only it can be elected. It gives them to the
    third node and hands leadership over."""
    lead = s.c.wait_sequencer()
    idle, third = s.others(lead)
    idle.call("conductor_pause")
    s.cost("the leader dies", lambda: only_the_idle_one_can_win(s, idle, lead, third), lambda: None, 15)
    s.leads_for(third, 3)


@scenario()
def stopped_node_with_the_longest_log(s):
    """The same with a node whose conductor was stopped by conductor_stop."""
    lead = s.c.wait_sequencer()
    idle, third = s.others(lead)
    idle.call("conductor_stop")
    old = idle.kill_child("consensus")
    cl.wait_for(lambda: idle.child_pid("consensus") not in (None, 0, old), 10, "another consensus worker")
    s.wait_caught_up(idle)
    s.cost("the leader dies", lambda: only_the_idle_one_can_win(s, idle, lead, third), lambda: None, 15)
    assert idle.call("conductor_stopped") and not idle.sequencing()
    s.leads_for(third, 3)


@scenario()
def paused_leader_whose_sequencer_is_stopped(s):
    """An operator pauses the leader and stops its sequencer. Another node takes over. If all nodes are paused, the
    chain stops, as the operator wants."""
    lead = s.c.wait_sequencer()
    lead.call("conductor_pause")
    s.cost("the paused leader's sequencer is stopped by hand", lambda: lead.node_call("admin_stopSequencer"),
           lambda: s.c.wait_sequencer(10, not_this=lead), 5)
    second = s.c.leader()
    for n in s.others(lead):
        n.call("conductor_pause")
    for n in s.c.nodes:
        s.wait_seen(n, "paused")
    second.node_call("admin_stopSequencer")
    time.sleep(3)
    assert s.c.leader() is second and not s.sequencing_nodes()
    lead.call("conductor_resume")
    assert s.c.wait_sequencer(10) is lead


@pytest.mark.other_clients("follow", "elsync", "kona", "base")
@scenario()
def leader_whose_rpcd_keeps_dying(s):
    """The leader's rpcd dies. Once does no harm. When it dies again and again, another node takes over."""
    lead = s.c.wait_sequencer()
    s.cost("rpcd dies once", lambda: lead.kill_child("rpcd"), lambda: s.leads_for(lead, 4), 8)

    def fault():
        for _ in range(2):
            lead.kill_child("rpcd")
            cl.wait_for(lead.try_status, 5, "another rpcd")

    s.cost("rpcd dies again and again", fault, lambda: s.c.wait_sequencer(10, not_this=lead), 6)
    s.leads_for(s.c.leader(), 3)
