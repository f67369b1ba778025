"""An execution client loses blocks that its op-node still counts as imported."""
from blocks import resets_asked
from scene import cl, scenario


@scenario(engine_rpc=True)
def lost_blocks_return_by_the_engine_api(s):
    """A follower's execution client has no peers, and loses more than the 50 blocks that op-reth may hold only in
    memory. op-node does not notice. The conductor imports the blocks, and op-node continues undisturbed."""
    lost_count = 56
    node = s.others(s.c.wait_sequencer())[0]
    cl.wait_for(lambda: s.el_head(node) > lost_count + 2, 60, "enough blocks to lose")
    pid = s.sim(node)["pid"]
    s.switch(node, no_sync=1, loss_unnoticed=1, el_lost=lost_count)
    later = s.c.head() + 10
    cl.wait_for(lambda: node.node_call("optimism_syncStatus")["unsafe_l2"]["number"] >= later, 30, "op-node to go on")
    s.wait_ready(node)
    [loss] = s.events(node, "lost")
    imported = {e["hash"] for e in s.events(node, "adopted") if e["via"] == "engine"}
    assert len(loss["abandoned"]) == lost_count and imported >= set(loss["abandoned"])
    assert s.sim(node)["pid"] == pid, "op-node was restarted"
    assert not resets_asked(s) and not s.events(node, "reset")
