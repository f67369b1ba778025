#!/usr/bin/env python3
"""op-conductor --check."""
import re
import sys

from settings_support import conductor
from support import run_cases


def refused(c, *words):
    done = c.check()
    last = done.stderr.splitlines()[-1] if done.stderr else ""
    assert done.returncode == 1 and not done.stdout, done
    assert last.startswith("op-conductor: ") and "warning" not in last and all(word in last for word in words), done


def valid(bin_dir):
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


def mistakes(bin_dir):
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


def certificates(bin_dir):
    with conductor(bin_dir) as c:
        for args in (("init", c.dir), ("issue", "seq-1", c.dir), ("issue", "seq-2", c.dir)):
            done = c.run("pki", *args, program="conductorctl")
            assert done.returncode == 0, done

        def write(cert, key, **changes):
            c.write(CONSENSUS_TLS_CERT=c.dir / f"{cert}.crt", CONSENSUS_TLS_KEY=c.dir / f"{key}.key",
                    CONSENSUS_TLS_CA=c.dir / "ca.crt", **changes)
        write("seq-1", "seq-1")
        assert c.check().returncode == 0, c.check()
        write("seq-1", "seq-2")
        refused(c, "TLS between conductors", "key")
        write("seq-2", "seq-2")
        refused(c, "TLS between conductors", "seq-1")
        write("seq-1", "seq-1", RPC_TLS_CERT=c.dir / "seq-1.crt", RPC_TLS_KEY=c.dir / "seq-2.key")
        refused(c, "TLS on the RPC port")
    print("a check refuses the certificates that a start refuses")


if __name__ == "__main__":
    sys.exit(run_cases({"valid": valid, "mistakes": mistakes, "certificates": certificates}, sys.argv))
