"""Settings as people type them, and as Kubernetes adds to them."""
import re
import textwrap

import pytest

from settings_support import conductor
from support import cl

pytestmark = pytest.mark.sanitizers


def test_command_lines(bin_dir):
    with conductor(bin_dir) as c:
        program = c.dir / "op-node"
        program.write_text('#!/bin/sh\nprintf "[%s]" "$@"; echo; exec sleep 60\n')
        program.chmod(0o755)
        for quote, end in (("", "\n"), ("'", "\n"), ('"', "\r\n"), ("'", " \r\n")):
            c.write(NODE_COMMAND=f"{quote}{program} \\{end}  --a=1 \\{end}  --b{quote}")
            with c.running():
                got = cl.wait_for(lambda: re.search(r"\[op-node\] (.*)", c.logged()), 30, "op-node's output")[1]
            assert got == "[--a=1][--b]", (quote, end, got)
    print("op-node's command may have several lines")


def test_causes(bin_dir):
    with conductor(bin_dir) as c:
        for first, cause in (("export ", "export"), ("\ufeff", "BOM"), ("# the name \\\n", "254")):
            c.write(first, RAFT_SERVER_ID="seq-1")
            start = c.run("--config", c.file)
            assert start.returncode == 1 and "raft.server.id is required" in start.stdout, start
            ctl = c.run("--rpc", c.dir / "none", "status", program="conductorctl", OP_CONDUCTOR_CONFIG=str(c.file))
            for said in (start.stdout, c.check().stderr, ctl.stderr):
                assert f"line 1 of {c.file}" in said and cause in said, said
    print("a line that systemd ignores is named as the cause")


def test_literal_values(bin_dir):
    with conductor(bin_dir) as c:
        keys = c.dir / "keys"
        expected = ["op_conductor_paused in line 1 sets nothing", "LOG_PID in line 2 sets nothing",
                    "--raft.storage.dir in line 3 has a shell variable"]
        for words in (("init", keys), ("issue", "seq-1", keys)):
            assert c.run("pki", *words, program="conductorctl").returncode == 0
        ca = (keys / "ca.crt").read_text()
        c.settings.update(RAFT_BOOTSTRAP="true", CONSENSUS_TLS_CA=keys / "ca.crt",
                          CONSENSUS_TLS_CERT=keys / "seq-1.crt", CONSENSUS_TLS_KEY=keys / "seq-1.key")
        c.write("op_conductor_paused=true\nLOG_PID=true\n", RAFT_STORAGE_DIR=f"{c.dir}/$HOME")
        check = c.check()
        assert check.returncode == 0, check
        with c.running(HOME="/nonexistent"):
            cl.wait_for(lambda: c.ctl("leader").returncode == 0, 30, "a leader")
            assert (c.dir / "$HOME/seq-1").is_dir(), "the value was not taken literally"
            for said in (check.stderr, c.logged(), *(c.ctl(word).stderr for word in ("doctor", "settings", "reload"))):
                assert all(words in said for words in expected), said
            (keys / "ca.crt").write_text(ca + textwrap.indent(ca, "  "))
            c.write(RAFT_STORAGE_DIR=f"{c.dir}/$HOME")
            assert c.ctl("reload").returncode == 0
            cl.wait_for(lambda: "--consensus.tls.ca has a PEM block" in c.ctl("doctor").stderr, 30, "the warning")
            assert "sets nothing" not in c.ctl("doctor").stderr
            (keys / "ca.crt").write_text(ca)
            cl.wait_for(lambda: "PEM block" not in c.ctl("settings").stderr, 30, "the corrected file to be read")
            for words, code, cause in ((("remove", "SEQ-1", "--yes"), 0, "one is called seq-1"),
                                       (("drain", "seq-9"), 1, "no member"),
                                       (("drain", "seq-1\r"), 2, "carriage return")):
                done = c.ctl(*words)
                assert done.returncode == code and cause in done.stderr, done
    print("what no shell expands is taken literally, with a warning wherever the settings are read")


def test_a_skipped_pem_block_is_named_from_the_start(bin_dir):
    with conductor(bin_dir) as c:
        for words in (("init", c.dir), ("issue", "seq-1", c.dir), ("issue", "seq-1,localhost", c.dir)):
            assert c.run("pki", *words, program="conductorctl").returncode == 0
        for path in (c.dir / "ca.crt", c.dir / "rpc/seq-1.crt"):
            path.write_text(path.read_text() + textwrap.indent(path.read_text(), "  "))
        c.write(RAFT_BOOTSTRAP="true", CONSENSUS_TLS_CA=c.dir / "ca.crt", CONSENSUS_TLS_CERT=c.dir / "seq-1.crt",
                CONSENSUS_TLS_KEY=c.dir / "seq-1.key", RPC_TLS_CERT=c.dir / "rpc/seq-1.crt",
                RPC_TLS_KEY=c.dir / "rpc/seq-1.key")
        check = c.check(SSL_CERT_FILE=str(c.dir / "ca.crt"))
        assert check.returncode == 0 and "from SSL_CERT_FILE has a PEM block" in check.stderr, check
        with c.running():
            cl.wait_for(lambda: c.ctl("leader").returncode == 0, 30, "a leader")
            assert "--consensus.tls.ca has a PEM block" in c.ctl("doctor").stderr
            for said in (check.stderr, c.logged()):
                assert "--consensus.tls.ca has a PEM block" in said, said
                assert "--rpc.tls.cert has a PEM block" in said and ".key has" not in said, said


def service(name):
    """The variables of a Kubernetes service."""
    values = {"SERVICE_HOST": "10.0.0.1", "SERVICE_PORT": "8545", "SERVICE_PORT_RPC": "8545",
              "PORT": "tcp://10.0.0.1:8545", "PORT_8545_TCP": "tcp://10.0.0.1:8545", "PORT_8545_TCP_PROTO": "tcp",
              "PORT_8545_TCP_PORT": "8545", "PORT_8545_TCP_ADDR": "10.0.0.1", "PORT_53_UDP": "udp://10.0.0.1:53"}
    return {f"OP_CONDUCTOR{name}_{key}": value for key, value in values.items()}


def test_kubernetes(bin_dir):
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
