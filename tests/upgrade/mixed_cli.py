"""Operates a cluster with the conductorctl of another release, including the answers that it matches by their text."""
from releases import cl, run


def operate(c, ctl_bin_dir):
    def ask(node, *words):
        return run(ctl_bin_dir / "conductorctl", "--rpc", f"http://{node.host}:{node.rpc_port}", *words)

    def ctl(node, *words, code=0):
        done = ask(node, *words)
        assert done.returncode == code and "unexpected type" not in done.stderr, done
        return done.stdout + done.stderr

    def wait_healthy():
        cl.wait_for(lambda: all(ask(n, "doctor").returncode == 0 for n in c.nodes), 60, "doctor to find nothing")

    wait_healthy()
    leader = c.leader()
    asked, other = (n for n in c.nodes if n is not leader)
    assert "leads, ready, sequencing" in ctl(asked, "status")
    for command in (["members"], ["timeline"], ["report", "-"], ["doctor", other.name]):
        assert other.name in ctl(asked, *command)
    assert f"{leader.name} leads" in ctl(asked, "call", "conductor_halt", code=1)
    assert "the sequencer has stopped" in ctl(asked, "halt", "--yes")
    assert "halted" in ctl(leader, "doctor", code=5)
    ctl(asked, "resume")
    ctl(asked, "drain", other.name)
    assert "undrain" in ctl(asked, "transfer", other.name, code=1)
    ctl(asked, "undrain", other.name)
    wait_healthy()
    ctl(asked, "transfer", asked.name)
    assert c.wait_sequencer() is asked
    ctl(other, "node", "restart", "--rolling", "--yes", "--grace", "1")
    wait_healthy()

    leader = c.leader()
    asked, other = (n for n in c.nodes if n is not leader)
    ctl(other, "remove", other.name, "--yes")
    cl.wait_for(lambda: "was removed" in ask(other, "doctor").stdout, 20, "doctor to name the removal")
    assert "Run this on a member" in ctl(other, "halt", "--yes", code=1)
    ctl(asked, "add-voter", other.name, other.consensus_addr)
    wait_healthy()
    for node in asked, other:
        node.stop()
    cl.wait_for(lambda: not leader.status()["leader_ready"], 10, "the lease to expire")
    assert "THE CHAIN IS NOT HALTED" in ctl(leader, "halt", "--yes", code=1)
    assert "1 of 3 voters" in ctl(leader, "doctor", code=4)
    for node in asked, other:
        node.start()
