"""Plays of `run` for settings that 0.6.0 accepted. The first upgraded node must show the refusal, while the chain
continues."""
from releases import cl, run, use, wait_ready
from staging import NEW, scene, staged


def first_upgraded_node_refuses_an_open_port(old):
    with staged() as s:
        for n in s.c.nodes:
            use(n, old)
        s.begin()
        node = s.c.wait_sequencer()
        words = node.command()[1:]
        words.remove("--rpc.addr=127.0.0.1")
        assert run(old / "op-conductor", "--check", *words).returncode == 0
        node.stop()
        for mode in (["--check"], []):
            done = run(NEW / "op-conductor", *mode, *words)
            assert done.returncode == 1 and "--rpc.jwt-secret" in done.stdout + done.stderr, done
        s.c.wait_blocks(5, 30)
        use(node, NEW)
        s.start(node)
        wait_ready(node)


def first_upgraded_node_refuses_an_unmanaged_kona_node(old):
    with staged(like="kona", form=False, kinds=dict.fromkeys(range(3), scene.OutsideNode)) as s:
        for n in s.c.nodes:
            use(n, old)
            n.start_op_node("--sequencer.stopped")
        s.begin()
        first = s.c.wait_sequencer()
        first.stop()
        use(first, NEW)
        s.start(first)
        s.wait_reason(first, "client_can_fork")
        first.ctl("wait-ready", "--timeout", "0", code=4)
        # The members of the old release pass it over, and it hands leadership back if it gets it.
        leader = s.c.wait_sequencer()
        assert leader is not first
        cl.wait_for(lambda: first.status()["leader"]["id"] == leader.name, 20, "the upgraded node to follow")
        leader.call("conductor_transferLeaderToServer", first.name, first.consensus_addr)
        s.c.wait_blocks(10, 30)
        assert s.c.wait_sequencer() is not first
        for n in s.c.nodes:
            n.stop()
            use(n, NEW, OP_CONDUCTOR_NODE_ACCEPT_UNSAFE_REORGS="true")
            s.start(n)
            wait_ready(n)
            s.c.wait_blocks(2, 30)


def a_halt_spans_an_upgrade_and_a_rollback(old):
    """The halt of an old leader withholds, also for a new conductorctl, and one that posts does not prevent a
    rollback."""
    def restart_all(programs):
        for n in s.c.nodes:
            n.stop()
            use(n, programs)
            s.start(n)
            n.wait_consensus()
        return s.c.wait_leader(30)

    with staged() as s:
        for n in s.c.nodes:
            use(n, old)
        s.begin()
        s.wait_moving(10)
        leader = s.c.wait_sequencer()
        leader.ctl("halt", "--yes", "--withhold")
        assert "still withholds" in leader.ctl("halt", "--yes", "--post", code=1)
        leader = restart_all(NEW)
        assert leader.status()["halt"]["withholds"]
        leader.ctl("halt", "--yes", "--post")
        assert not leader.status()["halt"]["withholds"]
        leader = restart_all(old)
        assert leader.status()["halt"]["kind"] == "ordered"
        leader.ctl("resume")
        s.wait_moving(3)


PLAYS = (a_halt_spans_an_upgrade_and_a_rollback,
         first_upgraded_node_refuses_an_open_port,
         first_upgraded_node_refuses_an_unmanaged_kona_node)
