"""op-conductor --check."""
import re

import pytest

from settings_support import conductor

pytestmark = pytest.mark.sanitizers


def refused(c, *words, **env):
    done = c.check(**env)
    last = done.stderr.splitlines()[-1] if done.stderr else ""
    assert done.returncode == 1 and not done.stdout, done
    assert last.startswith("op-conductor: ") and "warning" not in last and all(word in last for word in words), done


@pytest.mark.smoke
def test_valid(bin_dir):
    with conductor(bin_dir) as c:
        assert " --check" in c.run("--help").stdout
        c.write(NODE_COMMAND="sleep 1", NODE_USER="op-conductor-node", L1_RPC="none", LOG_LEVL="info")
        done = c.check()
        assert (done.returncode, done.stdout) == (0, "The settings of seq-1 are valid.\n"), done
        assert re.fullmatch("op-conductor: warning: Unknown env var.*LOG_LEVL.*\n", done.stderr), done
        assert list(c.dir.iterdir()) == [c.file], "the check has made a file"
        c.write(CHECK="true", RAFT_STORAGE_DIR=f"{c.dir}/raft # disk")
        with c.running():
            assert "looks like a mistake" in c.logged(), "what a release started with must still start, with a warning"
        c.write(CHECK="true")
        with c.running(OP_CONDUCTOR_CHECK="true"):
            port = re.search(r"Listening for RPC.* port=(\d+)", c.logged())[1]
            done = c.check(f"--rpc.port={port}")
            assert done.returncode == 0, done
    print("a check passes before the first start and beside a conductor, and no variable turns a start into one")


def test_mistakes(bin_dir):
    with conductor(bin_dir) as c:
        here = f"line 1 of {c.file}"
        for changes, *words in [
                ({"METRICS_ENABLED": "yes"}, "true or false", here),
                ({"first": "metrics\n"}, "no '='", here),
                ({"NODE_RPC": None}, "node.rpc is required"),
                ({"RPC_JWT_SECRET": c.dir / "none"}, "--rpc.jwt-secret", "No such file", here),
                ({"RPC_TLS_CERT": c.dir / "none", "RPC_TLS_KEY": c.file}, "--rpc.tls.cert", here),
                ({"NODE_COMMAND": "no-such-program"}, "no-such-program", here),
                ({"NODE_USER": "no-such-user", "NODE_COMMAND": "sleep 1"}, "no-such-user", here),
                ({"NODE_COMMAND": "sleep 1 \\", "LOG_LEVEL": "info"}, "continues into the next setting", here),
                ({"NODE_COMMAND": "sleep \\\n # --old \\\n 1"}, "has a comment", here),
                ({"NODE_COMMAND": "sleep\n --new=1"}, "looks like a flag", "line 2"),
                ({"NODE_COMMAND": "sleep 1\u00a0--new"}, "no-break space", here),
                ({"RAFT_STORAGE_DIR": f"{c.dir} # disk"}, "has a comment", here),
                ({"NODE_RPC": "http://127.0.0.1:9545x"}, "no valid host and port", here),
                ({"NODE_RPC": "' http://127.0.0.1'"}, "a quote or whitespace", here),
                ({"RPC_ADDR": "example"}, "numeric address", here),
                ({"RPC_ADDR": "203.0.113.1"}, "does not have that address", here),
                ({"CONSENSUS_ADDR": "203.0.113.1"}, "--consensus.addr"),
                ({"RPC_PORT": 5000, "CONSENSUS_PORT": 5000}, "both 5000", here),
                ({"RAFT_STORAGE_DIR": c.file}, "not a directory", here),
                ({"RPC_ADMIN_SOCKET": c.file}, "not a socket", here)]:
            c.write(**changes)
            refused(c, *words)
        c.file.unlink()
        refused(c, "cannot read", str(c.file))
    print("a check names each mistake, and its line")


def test_contradictions(bin_dir):
    with conductor(bin_dir) as c:
        for name in "ab":
            (c.dir / name).write_text(name * 64)
        members = "seq-1=127.0.0.1:5001,seq-2=127.0.0.1:5002,seq-3=127.0.0.1:5003"
        node = f"sleep --l2=http://localhost:5005 --l2.jwt-secret={c.dir}/a"
        good = {"RAFT_INITIAL_MEMBERS": members, "CONSENSUS_PORT": 5001, "RPC_PORT": 5004, "L1_RPC": "none",
                "NODE_RPC": "http://127.0.0.1:5006", "EXECUTION_RPC": "http://127.0.0.1:5007", "NODE_COMMAND": node,
                "ENGINE_RPC": "http://127.0.0.1:5005", "ENGINE_JWT_SECRET": c.dir / "a", "RAFT_BOOTSTRAP": None}
        for changes in ({}, {"ENGINE_RPC": "http://127.0.0.1:5008", "ENGINE_JWT_SECRET": c.dir / "b"}):
            c.write(**good | changes)
            done = c.check()
            assert (done.returncode, done.stderr) == (0, ""), done
        for changes, *words in [
                ({"RAFT_SERVER_ID": "seq1", "CONSENSUS_ADDR": "0.0.0.0"}, "seq1", "initial-members does not list"),
                ({"RPC_PORT": 5007}, "--execution.rpc", "the conductor itself", "--rpc.port"),
                ({"RPC_PORT": 5006, "RPC_ADDR": "0.0.0.0"}, "--node.rpc", "the conductor itself"),
                ({"ENGINE_JWT_SECRET": c.dir / "b"}, "--engine.jwt-secret", "--l2.jwt-secret"),
                ({"FAILOVER_MIN_DEADLINE": "1m"}, "--failover.max-deadline, which is 30s"),
                ({"RAFT_REPLACE_VOTER_AFTER": "5ms"}, "at least 1s")]:
            c.write(**good | changes)
            refused(c, *words)
        for changes, words in [
                ({"RAFT_SERVER_ID": "seq1"}, "does not list --raft.server.id"),
                ({"CONSENSUS_ADVERTISED": "127.0.0.2:5001"}, "differs from this node's entry"),
                ({"CONSENSUS_PORT": 5009}, "not --consensus.port"),
                ({"RAFT_INITIAL_MEMBERS": members.replace("127.0.0", "192.0.2")}, "loopback"),
                ({"NODE_RPC": good["EXECUTION_RPC"]}, "the same server"),
                ({"NODE_COMMAND": node + " --rpc.port 5009"}, "op-node's --rpc.port"),
                ({"NODE_COMMAND": node + " --conductor.rpc=http://127.0.0.1:5009"}, "--conductor.rpc"),
                ({"NODE_COMMAND": node + " --metrics.enabled", "METRICS_ENABLED": "true"}, "--metrics.port"),
                ({"NODE_COMMAND": node + " --p2p.disable"}, "p2p.disable"),
                ({"L1_RPC": good["EXECUTION_RPC"]}, "serves L2"),
                ({"first": "OP_NODE_CONDUCTOR_ENABLED=false\n"}, "OP_NODE_CONDUCTOR_ENABLED"),
                ({"RAFT_REPLACE_VOTER_AFTER": "5m", "RAFT_MAX_LEVEL": 4}, "--raft.max-level")]:
            c.write(**good | changes)
            done = c.check()
            assert done.returncode == 0 and done.stderr.count("warning") == 1 and words in done.stderr, done
    print("a check names both of two settings that contradict each other")


def test_certificates(bin_dir):
    with conductor(bin_dir) as c:
        for args in (("init", c.dir), ("issue", "seq-1", c.dir), ("issue", "seq-2", c.dir)):
            done = c.run("pki", *args, program="conductorctl")
            assert done.returncode == 0, done

        def write(cert, key, **changes):
            c.write(CONSENSUS_TLS_CERT=c.dir / f"{cert}.crt", CONSENSUS_TLS_KEY=c.dir / f"{key}.key",
                    CONSENSUS_TLS_CA=c.dir / "ca.crt", **changes)
        write("seq-1", "seq-1")
        assert c.check().returncode == 0, c.check()
        unusable = c.dir / "openssl.cnf"
        unusable.write_text("openssl_conf=a\n[a]\nalg_section=b\n[b]\ndefault_properties=provider=missing\n")
        c.dir.chmod(0o755)  # workers may run as other users
        refused(c, "providers in openssl.cnf", OPENSSL_CONF=str(unusable))
        write("seq-1", "seq-2")
        refused(c, "TLS between conductors", "key")
        write("seq-2", "seq-2")
        refused(c, "TLS between conductors", "seq-1")
        write("seq-1", "seq-1", RPC_TLS_CERT=c.dir / "seq-1.crt", RPC_TLS_KEY=c.dir / "seq-2.key")
        refused(c, "TLS on the RPC port")
    print("a check refuses the certificates that a start refuses")
