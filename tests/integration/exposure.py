"""Nothing is open by default: the RPC port, op-node's admin API and the command lines. Nor can the audit trail be
turned off."""
import contextlib
import pathlib
import subprocess

import pytest

from settings_support import conductor
from support import cl

OWN = "192.0.2.1"  # This address exists only in the test's network namespace.


def test_rpc_port_needs_tokens_or_an_address(bin_dir):
    with conductor(bin_dir) as c:
        c.write(RPC_ADDR=None)
        for done in (c.check(), c.run("--config", c.file)):
            said = done.stdout + done.stderr
            assert done.returncode == 1 and "--rpc.jwt-secret" in said and "--rpc.addr" in said, done
        secret = c.dir / "jwt.hex"
        secret.write_text("5e" * 32)
        for changes in ({"RPC_ADDR": "0.0.0.0"}, {"RPC_ADDR": None, "RPC_JWT_SECRET": secret}):
            c.write(**changes)
            assert c.check().returncode == 0, changes


@pytest.mark.namespaces("net")
def test_remote_caller_without_a_token(clusters):
    subprocess.run(["ip", "address", "add", OWN, "dev", "lo"], check=True, timeout=60)
    with clusters.running(block_time_ms=200, flags=["--rpc.addr=0.0.0.0"]) as c:
        leader = c.wait_sequencer()
        follower, third = (n for n in c.nodes if n is not leader)

        def remote(node, *call):
            return cl.rpc(node.rpc_port, *call, host=OWN, timeout=cl.ANSWER_TIMEOUT_S)

        closed = [("conductor_halt", "why"), ("conductor_endHalt",), ("conductor_adoptHead", 1, "0x" + "11" * 32),
                  ("conductor_acceptLoss",), ("conductor_stopNode",), ("conductor_handBack",),
                  ("conductor_removeServer", third.name, 0, True), ("conductor_drain", third.name, True)]
        for method, *params in closed:
            for node, call in ((leader, (method, *params)), (follower, ("conductor_onMember", "", method, params)),
                               (leader, ("conductor_onMember", leader.name, method, params))):
                with pytest.raises(cl.RpcError, match="needs loopback or the admin socket"):
                    remote(node, *call)
        assert leader.status()["halt"] is None

        for call in (("conductor_overrideLeader", True), ("conductor_overrideLeader", False), ("conductor_pause",),
                     ("conductor_resume",), ("conductor_onMember", "", "conductor_drain", [third.name, False]),
                     ("conductor_onMember", "", "conductor_removeServer", [third.name, 0])):
            remote(follower, *call)
        assert len(remote(leader, "conductor_clusterMembership")["servers"]) == 2

        follower.call("conductor_onMember", "", "conductor_halt", ["from loopback"])
        assert remote(leader, "conductor_status")["halt"] is not None


def test_audit_trail_at_every_log_level(clusters):
    with clusters.running(block_time_ms=200, flags=["--log.level=crit"]) as c:
        first = c.wait_sequencer()
        c.wait_blocks(3, 20)
        second = next(n for n in c.nodes if n is not first)
        cl.wait_for(lambda: second.status()["ready_reason"] == "ready", 20, "the successor")
        first.call("conductor_transferLeaderToServer", second.name, second.consensus_addr)
        with pytest.raises(cl.RpcError):
            c.wait_sequencer(not_this=first).call("conductor_drain", "nobody")
        cl.wait_for(lambda: "The sequencer has changed" in second.log_text(), 20, "the line for the transfer")
        second.call("conductor_halt", "why")
        for node, line in ((first, 'msg="Operator request"'), (second, "request=conductor_halt"),
                           (second, "Operator request refused")):
            cl.wait_for(lambda: line in node.log_text(), 20, line)
        assert "Elected as leader" not in second.log_text()


def test_no_secret_on_a_command_line(bin_dir):
    key, password = "5e" * 32, "correct-horse"
    with conductor(bin_dir) as c:
        program = c.dir / "op-node"
        program.write_text('#!/bin/sh\nenv > "$0.tmp"; mv "$0.tmp" "$0.env"; while sleep 1; do :; done\n')
        program.chmod(0o755)
        l1 = f"http://127.0.0.1:{c.dead_port}/{password}"
        c.write(NODE_COMMAND=f"{program} --p2p.sequencer.key={key} --l1 {l1}")
        with c.running(f"--node.rpc=http://user:{password}@127.0.0.1:{c.dead_port}") as process:
            cl.wait_for((c.dir / "op-node.env").exists, 30, "op-node")
            for pid in (process.pid, *cl.descendants(process.pid)):
                with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                    shown = pathlib.Path(f"/proc/{pid}/cmdline").read_text()
                    assert key not in shown and password not in shown, shown
            assert c.ctl("reload").returncode == 0
        assert set((c.dir / "op-node.env").read_text().splitlines()) >= {
            f"OP_NODE_P2P_SEQUENCER_KEY={key}", f"OP_NODE_L1_ETH_RPC={l1}", "OP_NODE_RPC_ADDR=127.0.0.1"}
        c.write()
        done = c.check("--", program, f"--p2p.sequencer.key={key}")
        assert done.returncode == 1 and "OP_NODE_P2P_SEQUENCER_KEY" in done.stderr and key not in done.stderr, done


def test_check_refuses_an_unmanaged_kona_node(bin_dir):
    with conductor(bin_dir) as c:
        c.write(NODE_KIND="kona-node")
        done = c.check()
        assert done.returncode == 1 and "--node.accept-unsafe-reorgs" in done.stderr, done
        for way_out in ("--node.accept-unsafe-reorgs", "--node.command=true", "--raft.replica"):
            assert c.check(way_out).returncode == 0, way_out
