"""TLS on the RPC port.

In a test's own network namespace, a client that sends from FAR to OWN looks like one on another machine.
"""
import contextlib
import http.client
import json
import os
import pathlib
import shutil
import socket
import ssl
import subprocess
import tempfile
from unittest import mock

import pytest

import certificates
import support
from support import cl

pytestmark = pytest.mark.sanitizers

OWN, FAR = "192.0.2.1", "192.0.2.2"
ACTIVE = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "conductor_active"})


def add_addresses():
    for address in (OWN, FAR):
        subprocess.run(["ip", "address", "add", address, "dev", "lo"], check=True, timeout=60)


def pki(bin_dir, *words, code=0):
    out = subprocess.run([bin_dir / "conductorctl", "pki", *words], capture_output=True, text=True, timeout=30)
    assert out.returncode == code, f"pki {words}: exit code {out.returncode}\n{out.stdout}{out.stderr}"
    return out.stdout + out.stderr


@contextlib.contextmanager
def issued(bin_dir):
    """A directory with both CAs, and the RPC certificate `a`."""
    with tempfile.TemporaryDirectory(prefix="op-conductor-test-") as name:
        pki(bin_dir, "init", name)
        pki(bin_dir, "issue", f"a,localhost,127.0.0.1,{OWN},::1,sequencer-2", name)
        yield pathlib.Path(name)


def flags(tls):
    return [*certificates.rpc_flags(tls / "rpc/a.crt", tls / "rpc/a.key"), "--rpc.addr=0.0.0.0"]


def connect(node, tls=None, host="127.0.0.1", source=None):
    options = {"timeout": 20, "source_address": source and (source, 0)}
    if tls is None:
        return contextlib.closing(http.client.HTTPConnection(host, node.rpc_port, **options))
    context = ssl.create_default_context(cafile=tls / "rpc/ca.crt")
    context.verify_flags |= ssl.VERIFY_X509_STRICT
    return contextlib.closing(http.client.HTTPSConnection(host, node.rpc_port, context=context, **options))


def send(node, connection, path="/", body=ACTIVE):
    connection.request("POST" if body else "GET", path, body, {
        "Content-Type": "application/json", "Accept": "text/event-stream",
        "Authorization": f"Bearer {cl.make_jwt(node.cluster.secret)}"})
    return connection.getresponse()


def ask(*args, **options):
    answer = send(*args, **options)
    return answer.status, answer.read().decode()


def ask_once(node, path="/", body=ACTIVE, **options):
    with connect(node, **options) as connection:
        return ask(node, connection, path, body)


def is_served(answer):
    return answer[0] == 200 and json.loads(answer[1])["result"] is True


def test_certificates(bin_dir, clusters):
    with issued(bin_dir) as tls:
        def verifies(ca, *options):
            return subprocess.run(["openssl", "verify", "-CAfile", tls / ca, *options, tls / "rpc/a.crt"],
                                  capture_output=True).returncode == 0

        assert verifies("rpc/ca.crt", "-purpose", "sslserver", "-verify_hostname", "sequencer-2", "-verify_ip", "::1")
        assert not verifies("ca.crt"), "it would stand for sequencer-2 on the consensus port"
        assert not verifies("rpc/ca.crt", "-verify_hostname", "a")
        assert (tls / "rpc/a.key").stat().st_mode & 0o077 == 0 and not (tls / "a.crt").exists()
        for word in "b,", "b,x:8547", "b,10.0.0", "b,*.example", "b,x..y", "b,[::1]", "b," + "x" * 300:
            assert "is no host name and no address" in pki(bin_dir, "issue", word, tls, code=2), word
        assert "at most 32 hosts" in pki(bin_dir, "issue", "b" + ",x" * 33, tls, code=2)
        for word in ",x", "ca,x", "../b,x":
            assert "cannot be the name" in pki(bin_dir, "issue", word, tls, code=2), word
        assert "pki init" in pki(bin_dir, "issue", "b,x", tls / "elsewhere", code=1)
        assert sorted(os.listdir(tls / "rpc")) == ["a.crt", "a.key", "ca.crt", "ca.key"]

        with clusters.unstarted(nodes=1) as c:
            node = c.nodes[0]
            node.start(extra=certificates.rpc_flags(tls / "rpc/a.crt", tls / "ca.key"))
            assert node.wait_stopped() != 0
            assert "the key of --rpc.tls.key does not belong" in node.log_text(), node.log_text()


def check_clients_here(node, tls):
    assert is_served(ask_once(node))
    assert is_served(ask_once(node, tls=tls, host="localhost"))
    assert is_served(ask_once(node, body=ACTIVE + " " * 3_000_000, tls=tls))
    url = f"https://127.0.0.1:{node.rpc_port}"
    node.ctl("leader", rpc=url, code=3)
    support.wait_logged(node, "TLS handshake with a client failed")
    with mock.patch.dict(os.environ, SSL_CERT_FILE=str(tls / "rpc/ca.crt")):
        assert node.name in node.ctl("status", rpc=url)
    with connect(node, tls) as connection:
        stream = send(node, connection, "/events", None)
        assert stream.status == 200
        assert sum(stream.readline().startswith(b"data:") for _ in range(12)) >= 2


def check_far_clients(node, tls):
    assert is_served(ask_once(node, host=OWN, source=OWN))
    assert is_served(ask_once(node, tls=tls, host=OWN, source=FAR))
    for path, body in ("/", ACTIVE), ("/events", None), ("/commit-unsafe-payload", "x"), ("/ready", ACTIVE):
        status, text = ask_once(node, path, body, host=OWN, source=FAR)
        assert status == 403 and "use https://" in text, (path, status, text)
    for path in "/healthz", "/leader", "/ready":
        assert ask_once(node, path, None, host=OWN, source=FAR)[0] == 200, path
    support.wait_logged(node, "Refused a client without TLS")


def check_unfinished_handshakes(c, node, tls):
    with contextlib.ExitStack() as stack:
        for _ in range(200):
            stack.enter_context(socket.create_connection(("127.0.0.1", node.rpc_port))).sendall(b"\x16\x03\x01\x02")
        c.wait_blocks(3, 20)
        assert is_served(ask_once(node, tls=tls))


@pytest.mark.namespaces("net")
def test_clients(bin_dir, clusters):
    add_addresses()
    with issued(bin_dir) as tls, clusters.running(nodes=2, block_time_ms=200, tokens=True, flags=flags(tls)) as c:
        node = c.wait_sequencer()
        rpcd = node.child_pid("rpcd")
        check_clients_here(node, tls)
        check_far_clients(node, tls)
        check_unfinished_handshakes(c, node, tls)
        assert node.child_pid("rpcd") == rpcd


def shown_certificate(node, tls):
    with connect(node, tls) as connection:
        connection.connect()
        return connection.sock.getpeercert(True)


def refused_reload(node):
    try:
        return f"accepted: {node.call('conductor_reload')}"
    except cl.RpcError as e:
        return str(e)


def check_new_certificates(bin_dir, node, tls):
    first = shown_certificate(node, tls)
    with connect(node, tls) as old:
        assert is_served(ask(node, old))
        shutil.copy(tls / "ca.key", tls / "rpc/a.key")
        assert "does not belong" in (text := refused_reload(node)), text
        other = certificates.Authority(tls / "other")
        for made, name in zip(other.issue("a", days=-1), ("a.crt", "a.key")):
            shutil.copy(made, tls / "rpc" / name)
        assert "has expired" in (text := refused_reload(node)), text
        assert shown_certificate(node, tls) == first
        pki(bin_dir, "issue", "a,127.0.0.1", tls)
        node.call("conductor_reload")
        assert shown_certificate(node, tls) != first
        assert is_served(ask(node, old))
    assert "expires soon" not in node.log_text()
    for made, name in zip(other.issue("a", days=5, age_days=90), ("a.crt", "a.key")):
        shutil.copy(made, tls / "rpc" / name)
    node.call("conductor_reload")
    support.wait_logged(node, "The certificate of the RPC port expires soon")


@pytest.mark.namespaces("net")
def test_turn_on(bin_dir, clusters):
    """Under a running chain, and with no restart."""
    add_addresses()
    with issued(bin_dir) as tls:
        config = tls / "env"
        config.touch()
        lines = f"OP_CONDUCTOR_RPC_TLS_CERT={tls}/rpc/a.crt\nOP_CONDUCTOR_RPC_TLS_KEY={tls}/rpc/a.key\n"
        with clusters.running(nodes=2, block_time_ms=200, tokens=True, flags=[
                f"--config={config}", *flags(tls)[2:]]) as c:
            node = c.nodes[0]
            rpcd = node.child_pid("rpcd")
            with connect(node, host=OWN, source=FAR) as plain:
                assert is_served(ask(node, plain))
                config.write_text(lines + "OP_CONDUCTOR_RPC_TLS_ALLOW_PLAIN=true\n")
                node.call("conductor_reload")
                assert is_served(ask(node, plain)) and is_served(ask_once(node, tls=tls))
                config.write_text(lines)
                node.call("conductor_reload")
                support.wait_logged(node, "does not use TLS yet")
                assert ask(node, plain)[0] == 403
            assert node.status()["batcher"] is None
            with connect(node, host=OWN, source=FAR) as plain:
                plain.request("POST", "/", ACTIVE, {"User-Agent": "Go-http-client/1.1"})
                assert plain.getresponse().status == 403
            cl.wait_for(lambda: "come without TLS" in c.nodes[1].ctl("batcher"), 10, "the refusal of op-batcher")
            check_new_certificates(bin_dir, node, tls)
            c.wait_blocks(2, 20)
            assert node.child_pid("rpcd") == rpcd
