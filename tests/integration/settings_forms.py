#!/usr/bin/env python3
"""Settings as people type them, and as Kubernetes adds to them."""
import re
import sys

from settings_support import conductor, wait_for
from support import run_cases


def command_lines(bin_dir):
    with conductor(bin_dir) as c:
        program = c.dir / "op-node"
        program.write_text('#!/bin/sh\nprintf "[%s]" "$@"; echo; exec sleep 60\n')
        program.chmod(0o755)
        for quote, end in (("", "\n"), ("'", "\n"), ('"', "\r\n"), ("'", " \r\n")):
            c.write(NODE_COMMAND=f"{quote}{program} \\{end}  --a=1 \\{end}  --b{quote}")
            with c.running():
                got = wait_for("op-node's output", lambda: re.search(r"\[op-node\] (.*)", c.logged()))[1]
            assert got == "[--a=1][--b]", (quote, end, got)
    print("op-node's command may have several lines")


def causes(bin_dir):
    with conductor(bin_dir) as c:
        for first, cause in (("export ", "export"), ("\ufeff", "BOM"), ("# the name \\\n", "254")):
            c.write(first, RAFT_SERVER_ID="seq-1")
            start = c.run("--config", c.file)
            assert start.returncode == 1 and "raft.server.id is required" in start.stdout, start
            ctl = c.run("--rpc", c.dir / "none", "status", program="conductorctl", OP_CONDUCTOR_CONFIG=str(c.file))
            for said in (start.stdout, c.check().stderr, ctl.stderr):
                assert f"line 1 of {c.file}" in said and cause in said, said
    print("a line that systemd ignores is named as the cause")


def service(name):
    """The variables of a Kubernetes service."""
    values = {"SERVICE_HOST": "10.0.0.1", "SERVICE_PORT": "8545", "SERVICE_PORT_RPC": "8545",
              "PORT": "tcp://10.0.0.1:8545", "PORT_8545_TCP": "tcp://10.0.0.1:8545", "PORT_8545_TCP_PROTO": "tcp",
              "PORT_8545_TCP_PORT": "8545", "PORT_8545_TCP_ADDR": "10.0.0.1", "PORT_53_UDP": "udp://10.0.0.1:53"}
    return {f"OP_CONDUCTOR{name}_{key}": value for key, value in values.items()}


def kubernetes(bin_dir):
    with conductor(bin_dir) as c:
        injected = {**service(""), **service("_0"), **service("_RPC"), **service("_METRICS")}
        c.write(RPC_PORT=c.dead_port, CONSENSUS_PORT=c.dead_port)
        assert f"both {c.dead_port}" in c.check(**injected).stderr, "the service has hidden the file's port"
        c.write(RPC_PORT=c.dead_port, RPC_ADMIN_SOCKET="", NODE_RPC=c.dir / "node.ipc", EXECUTION_RPC=c.dir / "el.ipc")
        done = c.check(**injected)
        assert (done.returncode, done.stderr) == (0, ""), done
        done = c.run("status", program="conductorctl", OP_CONDUCTOR_CONFIG=str(c.file), **injected)
        assert f"127.0.0.1:{c.dead_port}" in done.stderr, done
        done = c.check(**injected, OP_CONDUCTOR_RCP_PORT="8545", OP_CONDUCTOR_RPC_SERVICE_PROT="1")
        assert done.stderr.count("Unknown env var") == 2, done
        assert "invalid port" in c.check(OP_CONDUCTOR_RPC_PORT="tcp://0.0.0.0:8545").stderr
    print("the variables of services are no settings, and mistakes still show")


if __name__ == "__main__":
    sys.exit(run_cases({"command_lines": command_lines, "causes": causes, "kubernetes": kubernetes}, sys.argv))
