"""No output shows a key, a password or a token."""
import contextlib
import http.server
import json
import re
import subprocess
import threading
import urllib.request

import pytest

from settings_support import conductor
from support import cl

pytestmark = pytest.mark.sanitizers

KEY = "5ec2e7" * 10 + "abcd"
PASSWORD = "sesame"
PROVIDER_KEY = "k3y-of-the-Provider_12345"
# What a real op-node prints when it is given a misspelt variable, and reaches neither L1 nor its conductor.
OP_NODE = """#!/bin/sh
[ -e "$0.url" ] && exec sleep 60
echo "lvl=warn msg=\\"Unknown env var\\" env_var=OP_NODE_P2P_SEQUENCER_KYE=$OP_NODE_P2P_SEQUENCER_KYE"
echo "lvl=warn addr=$OP_NODE_CONDUCTOR_RPC"
echo "lvl=warn err=\\"no such project: ${OP_NODE_L1_ETH_RPC##*/}\\" header=$OP_NODE_L1_BEACON_HEADER"
echo "lvl=crit message=\\"address unavailable ($OP_NODE_L1_ETH_RPC)\\""
echo "$OP_NODE_CONDUCTOR_RPC" > "$0.url"
exit 1
"""


def expect_no_secret(text, *more):
    for secret in (KEY[:12], PASSWORD, PROVIDER_KEY, *more):
        assert secret not in text, f"{secret} is in: {text}"


def test_mistakes(bin_dir):
    with conductor(bin_dir) as c:
        for changes in ({"NODE_COMMAND": f'op-node --p2p.sequencer.key={KEY} "--l1'},
                        {"NODE_COMMAND": f"OP_NODE_P2P_SEQUENCER_KEY={KEY} op-node"},
                        {"NODE_COMMAND": f"\"'op-node --password={PASSWORD}'\""},
                        {"NODE_CMD": f"op-node --p2p.sequencer.key={KEY}", "NODE_RPC": None},
                        {"NODE_RPC": f"'http://user:{PASSWORD}@127.0.0.1:1 '"},
                        {"NODE_RPC": f"//user:{PASSWORD}@127.0.0.1:1/{PROVIDER_KEY}"},
                        {"RPC_JWT_SECRET": KEY},
                        {"RPC_TLS_KEY": f"'-----BEGIN PRIVATE KEY-----\n{PASSWORD}'", "RPC_TLS_CERT": c.file},
                        {"RPC_ADDR": KEY},
                        {"CONSENSUS_ADDR": f"http://user:{PASSWORD}@127.0.0.1:1"}):
            c.write(**changes)
            for done in (c.check(), c.run("--config", c.file)):
                assert done.returncode == 1, done
                expect_no_secret(done.stdout + done.stderr)
        url = f"http://any:{PASSWORD}@127.0.0.1:{c.dead_port}/{PROVIDER_KEY}"
        for args in (("--rpc", url, "status"), (f"--rcp={url}", "status"), (url, "status"), ("token", KEY),
                     ("token", "read"), ("bootstrap", f"a=h@{url}")):
            done = c.run(*args, program="conductorctl", OP_CONDUCTOR_RPC_JWT_SECRET=KEY)
            assert done.returncode != 0, done
            expect_no_secret(done.stdout + done.stderr)
    print("the error of a mistake shows no secret")


class Refuser(http.server.BaseHTTPRequestHandler):
    """An op-node whose errors quote the URL of L1."""

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        body = json.dumps({"error": {"code": -1, "message": self.server.message}}).encode()
        self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))


@contextlib.contextmanager
def refusing_op_node(message=f'Post "https://l1.example/{PROVIDER_KEY}": EOF'):
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Refuser) as server:
        server.message = message
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        yield f"127.0.0.1:{server.server_port}"
        server.shutdown()


def test_repeated(bin_dir):
    """Other programs repeat what they were given."""
    with conductor(bin_dir) as c, refusing_op_node(f"invalid API key {PROVIDER_KEY}") as node:
        program, other, block = c.dir / "op-node", KEY[::-1], "0x" + "b10c" * 16
        program.write_text('#!/bin/sh\necho unknown "$@" $GENESIS_HASH http://a:1,http://b:1; exec sleep 60\n')
        program.chmod(0o755)
        words = f"'--p2p.sequencer.kye {KEY}' --key:{other}. --l1=l1.example/{PROVIDER_KEY} --l2=u:{2 * PASSWORD}@el"
        c.write(f"GENESIS_HASH={block}\n", NODE_COMMAND=f'"{program} {words}"', METRICS_ENABLED="true",
                METRICS_ADDR="127.0.0.1", METRICS_PORT=0, NODE_RPC=f"http://{node}/{PROVIDER_KEY}",
                L1_RPC=f"http://{PASSWORD}.localhost:{c.dead_port}")
        with c.running():
            for text in (f"{block} http://a:1,http://b:1", "Request to --l1.rpc failed"):
                cl.wait_for(lambda: text in c.logged(), 30, text)
            cl.wait_for(lambda: "invalid API key" in c.ctl("--json", "status").stdout, 30, "the proxy's error")
            done = c.ctl("add-voter", "b", f"http://a:{PASSWORD}@127.0.0.1:1")
            assert done.returncode != 0, done
            expect_no_secret(outputs_of(c) + done.stdout + done.stderr, other[:12])
    print("no secret shows that another program repeats")


def outputs_of(c):
    said = [c.ctl(*args) for args in (("--json", "status"), ("--json", "events"), ("node", "logs"), ("reload",),
                                      ("doctor",), ("settings",))]
    assert all(done.stdout for done in said), said
    port = re.search(r"Listening for metrics.* port=(\d+)", c.logged())[1]
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=30) as metrics:
        return "".join(done.stdout + done.stderr for done in said) + metrics.read().decode() + c.logged()


def test_running(bin_dir):
    with conductor(bin_dir) as c, refusing_op_node() as node:
        program, secret, nowhere = c.dir / "op-node", c.dir / "jwt.hex", f"user:{PASSWORD}@127.0.0.1:{c.dead_port}"
        program.write_text(OP_NODE)
        program.chmod(0o755)
        secret.write_text(KEY[::-1])
        c.write(f"OP_NODE_P2P_SEQUENCER_KYE=0x{KEY}\n", RPC_JWT_SECRET=secret, LOG_LEVEL="debug",
                NODE_COMMAND=f"{program} --l1=http://{nowhere}/{PROVIDER_KEY} --l1.beacon-header Auth:{PASSWORD}-12",
                NODE_RPC=f"http://user:{PASSWORD}@{node}", EXECUTION_RPC=f"ws://{nowhere}", TOKEN=PASSWORD,
                ROLLUPBOOST_WS_URL=f"ws://{nowhere}/ws/{PROVIDER_KEY}", WEBSOCKET_SERVER_ADDR="127.0.0.1",
                WEBSOCKET_SERVER_PORT=0, METRICS_ENABLED="true", METRICS_ADDR="127.0.0.1", METRICS_PORT=0)
        with c.running():
            for text in ('Process ended" process=op-node', "failed to connect to rollup boost"):
                cl.wait_for(lambda: text in c.logged(), 30, text)
            cl.wait_for(lambda: "l1.example/(hidden)" in c.ctl("--json", "status").stdout, 30, "op-node's error")
            token = cl.wait_for(lambda: re.search(":(\\w{64})@", (c.dir / "op-node.url").read_text()),
                                30, "the token")[1]
            said = outputs_of(c)
            assert f"address unavailable (http://127.0.0.1:{c.dead_port}/(hidden))" in c.ctl("--json", "events").stdout
            expect_no_secret(said, token, KEY[::-1])
        for kind, warns in (("node", True), ("batcher", True), ("read", False)):
            done = c.run("token", kind, program="conductorctl", OP_CONDUCTOR_CONFIG=str(c.file))
            assert re.fullmatch(r"\w{64}\n", done.stdout) and ("its log" in done.stderr) == warns, done
        joined = subprocess.check_output([c.bin_dir / "conductorctl", "token", "node"], stderr=subprocess.STDOUT,
                                         env={**c.env, "OP_CONDUCTOR_CONFIG": str(c.file)}, timeout=60)
        assert re.fullmatch(rb"\w{64}\n", joined), joined
    print("a running conductor shows no secret, nor those that op-node prints")
