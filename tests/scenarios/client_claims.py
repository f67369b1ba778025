"""Clients that say less than the commits prove, or that say nothing (docs/reference/failover.md)."""
import pytest

from blocks import wait_acknowledged
from publishing import findings
from scene import cl, scenario

pytestmark = pytest.mark.production_timing

# The simulator counts slow_commit_ms against this timeout.
SLOW_BUILDS = ["--conductor.rpc-timeout-ms=10000"]


@scenario(flags=["--healthcheck.unsafe-interval=2", "--raft.heartbeat-timeout=1s"])
def status_stands_while_blocks_are_timely(s):
    """The event loops of all op-nodes wait for L1, so their statuses stand still and the followers import nothing. The
    leader stays. After a halt, it is started again, although its status lags by more blocks than one replay holds."""
    s.wait_moving(5)
    with s.no_handover() as lead:
        s.switch_all(loop_waits=1)
        s.quiet("the event loops wait", 17, 1000)
    assert lead.call("conductor_sequencerHealthy")
    assert lead.status()["health_reason"] == "ok"
    assert not {"unhealthy", "member_lagging"} & findings(lead).keys()
    assert s.c.head() - lead.node_call("optimism_syncStatus")["unsafe_l2"]["number"] > 64

    lead.ctl("--yes", "halt")
    cl.wait_for(lambda: not s.sequencing_nodes(), 10, "the sequencer to stop")
    lead.ctl("--yes", "resume")
    wait_acknowledged(s, 5, 5)
    assert s.c.wait_sequencer() is lead
    s.switch_all(loop_waits=0)


def build_one_slow_block(s):
    """Returns the leader once the cluster allows for blocks that take 4 s."""
    s.wait_moving(3)
    heavy = s.c.head() + 3
    s.switch_all(slow_every=heavy, slow_commit_ms=4000)
    cl.wait_for(lambda: s.c.head() >= heavy + 6, 40, "the slow block and five more", cl.HEIGHT_POLL_S)
    s.wait_ready(*s.c.nodes)
    lead = s.c.wait_sequencer()
    assert lead.status()["progress_deadline_ms"] > 6000
    return lead


@pytest.mark.nightly
@scenario(block_time_ms=1000, sim=SLOW_BUILDS)
def hung_client_after_a_slow_block(s):
    """The leader's execution client answers nothing, so it gets no allowance for slow blocks."""
    lead = build_one_slow_block(s)
    s.switch_all(slow_commit_ms=0)
    s.cost("the execution client hangs", lambda: s.switch(lead, el_hang=1),
           lambda: s.c.wait_sequencer(15, not_this=lead), 4)
    assert s.costs[-1]["gap_ms"] < 4000
    s.switch(lead, el_hang=0)


@pytest.mark.nightly
@scenario(block_time_ms=1000, sim=SLOW_BUILDS)
def slow_client_during_a_slow_block(s):
    """The leader's execution client takes longer to answer than a health check waits, and keeps the allowance."""
    lead = build_one_slow_block(s)
    with s.no_handover():
        heavy = s.c.head() + 3
        s.switch(lead, slow_every=heavy, el_delay_ms=1700)
        cl.wait_for(lambda: s.c.head() >= heavy + 3, 20, "another slow block", cl.HEIGHT_POLL_S)
    s.switch(lead, el_delay_ms=0)


@pytest.mark.nightly
@scenario(sim=["--sim=safe_after_blocks=1000"])
def clients_sync_towards_blocks_that_none_has(s):
    """All execution clients crash and lose their newest blocks. One imports nothing any more, and the others say that
    they are syncing. Only a replay can end that sync."""
    s.wait_moving(10)
    s.c.destroy()
    broken, *syncing = s.c.nodes
    for n in s.c.nodes:
        s.node_sim[n.index] = ["--lose-blocks=3", "--sim=freeze_head=1" if n is broken else "--sim=el_syncing=1"]
        s.start(n)
    wait_acknowledged(s, 3, 40)
    assert s.c.wait_sequencer() in syncing
    s.switch_all(freeze_head=0, el_syncing=0)
