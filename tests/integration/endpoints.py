"""Clients behind WebSocket, IPC and TLS, reached from inside the sandbox. Only the release build has all of that."""
import contextlib
import http.client
import json
import os
import shutil
import socket
import ssl
import subprocess
import threading
import types

import pytest

from support import cl
import certificates
import web_socket as ws


class Front:
    """Serves one kind of URL, and passes the calls on to a port that speaks HTTP."""

    def __init__(self, scheme, port, directory, authority):
        self.port, self.scheme, self.tls, self.methods = port, scheme, None, set()
        if scheme == "ipc":
            self.url = str(directory / f"{port}.ipc")
            self.listener = socket.create_server(self.url, family=socket.AF_UNIX)
            os.chmod(self.url, 0o666)
        else:
            self.listener = socket.create_server(("127.0.0.1", 0))
            self.url = f"{scheme}://localhost:{self.listener.getsockname()[1]}"
        if scheme in ("https", "wss"):
            self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            self.tls.load_cert_chain(*authority.issue("localhost"))
            self.tls.set_alpn_protocols(["h2", "http/1.1"])  # a client that chooses HTTP/2 fails here
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            threading.Thread(target=self.serve, args=(self.listener.accept()[0],), daemon=True).start()

    def ask(self, body):
        self.methods.add(json.loads(body)["method"])
        # urllib would load the system's certificates for each call, which can take seconds on a busy machine.
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=10)) as connection:
            connection.request("POST", "/", body, {"Content-Type": "application/json"})
            return connection.getresponse().read()

    def serve(self, sock):
        with contextlib.suppress(OSError), self.tls.wrap_socket(sock, server_side=True) if self.tls else sock as sock:
            if self.scheme == "ipc":
                for line in sock.makefile("rb"):
                    sock.sendall(self.ask(line))
                return
            c = ws.Connection(sock)
            while self.scheme == "https":
                answer = self.ask(c.read(int(c.read_head().split("Content-Length: ")[1].split()[0])))
                sock.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n" % len(answer) + answer)
            c.answer_handshake()
            while True:
                c.send(self.ask(c.receive()[1]))


def unstarted_cluster(clusters, nodes):
    return clusters.unstarted(nodes=nodes, block_time_ms=250, payload_bytes=1000)


def test_transports(clusters):
    """Each node gets other kinds of URL, and then has to sequence and to proxy."""
    with unstarted_cluster(clusters, 3) as c:
        ours, fronts = certificates.Authority(c.dir / "ours"), {}
        rows = (("ipc", "ipc", {}), ("ws", "https", {"SSL_CERT_FILE": str(ours.cert), "SSL_CERT_DIR": ""}),
                ("wss", "ws", {"SSL_CERT_FILE": f"{c.dir}/missing", "SSL_CERT_DIR": str(ours.dir)}))
        for n, (node_scheme, el_scheme, env) in zip(c.nodes, rows):
            node, el = Front(node_scheme, n.node_port, c.dir, ours), Front(el_scheme, n.el_port, c.dir, ours)
            fronts[n] = node, el
            n.preloaded = types.SimpleNamespace(bin_dir=c.bin_dir, env=env)
            n.start(bootstrap=n.index == 0, extra=[f"--node.rpc={node.url}", f"--execution.rpc={el.url}"])
        c.form()
        for n, (node, el) in fronts.items():
            n.ctl("wait-ready")
            if (lead := c.wait_sequencer()) is not n:
                lead.call("conductor_transferLeaderToServer", n.name, n.consensus_addr)
            cl.wait_for(n.sequencing, 20, f"{n.name} to sequence")
            c.wait_blocks(2, 20)
            assert n.call("optimism_syncStatus")["unsafe_l2"]["number"] > 0
            assert n.call("eth_getBlockByNumber", "0x1", False)["number"] == "0x1"
            assert "admin_startSequencer" in node.methods and "eth_syncing" in el.methods
        assert f"cannot use {c.dir}/missing from SSL_CERT_FILE: No such file" in c.nodes[2].log_text()


@pytest.mark.sanitizers
def test_authorities(clusters):
    """With conductorctl, because it starts fast. The workers have the same code."""
    with unstarted_cluster(clusters, 1) as c:
        directory = c.dir
        c.start()
        c.nodes[0].wait_rpc()
        ours, foreign = (certificates.Authority(directory / name, name) for name in ("ours", "foreign"))
        front = Front("https", c.nodes[0].rpc_port, directory, ours)
        mixed = directory / "mixed"
        (mixed / "folder").mkdir(parents=True)
        (mixed / "broken").write_text("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n")
        os.mkfifo(mixed / "pipe")
        shutil.copy(ours.cert, mixed / "any name")
        for file, folders, error in (
                (ours.cert, "", None), ("", mixed, None), (foreign.cert, f"{foreign.dir}::{mixed}", None),
                (ours.cert, foreign.dir, None), (directory / "missing", mixed, None),
                ("", "", "SSL certificate problem"), (foreign.cert, foreign.dir, "SSL certificate problem"),
                (directory / "missing", "", f"cannot use {directory}/missing from SSL_CERT_FILE: No such file"),
                (ours.key, mixed / "folder", "from SSL_CERT_FILE: it has no certificate"),
                ("", ours.cert, "from SSL_CERT_DIR: Not a directory")):
            env = {"SSL_CERT_FILE": str(file), "SSL_CERT_DIR": str(folders)}
            out = subprocess.run([c.bin_dir / "conductorctl", "--rpc", front.url, "status"], capture_output=True,
                                 text=True, env=env, timeout=30, check=False)
            assert (error in out.stderr and out.returncode != 0) if error else out.returncode == 0, (file, folders, out)


def test_provider_behind_a_proxy(clusters):
    """The proxy's tunnel ends at an L1 provider, whose first connection dies without a reset."""
    with unstarted_cluster(clusters, 1) as c, socket.create_server(("127.0.0.1", 0)) as proxy:
        ours, tls = certificates.Authority(c.dir / "ours"), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(*ours.issue("l1.invalid"))
        proxy.settimeout(40)
        env = {"SSL_CERT_FILE": str(ours.cert), "HTTPS_PROXY": f"http://127.0.0.1:{proxy.getsockname()[1]}",
               "NO_PROXY": "*.other.invalid"}
        c.nodes[0].preloaded = types.SimpleNamespace(bin_dir=c.bin_dir, env=env)
        c.nodes[0].start(bootstrap=True, extra=["--l1.rpc=https://l1.invalid/key"])
        with contextlib.ExitStack() as silent:
            for _ in range(2):
                sock = proxy.accept()[0]
                assert ws.Connection(sock).read_head().startswith("CONNECT l1.invalid:443 ")
                sock.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
                sock = silent.enter_context(tls.wrap_socket(sock, server_side=True))
                head = ws.Connection(sock).read_head()
                assert head.startswith("POST /key ") and "Accept-Encoding: gzip" in head, head
