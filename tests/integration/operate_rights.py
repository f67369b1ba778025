"""A call that is passed on has its caller's rights and no more."""
import hmac
import http.client
import json
import os
import pathlib
import socket

import pytest

from support import cl

pytestmark = pytest.mark.sanitizers

ON = "conductor_onMember"


def token(secret, kind):
    return hmac.new(secret, f"op-conductor token: {kind}".encode(), "sha256").hexdigest()


def ask(node, shown, member, method, user=None):
    """Returns the result, or the error's text. shown: a token, None, or the path of the admin socket."""
    conn = http.client.HTTPConnection(node.host, node.rpc_port, timeout=30)
    headers = {"Content-Type": "application/json", **({"X-Conductor-User": user} if user else {})}
    if isinstance(shown, pathlib.Path):
        conn.sock = socket.socket(socket.AF_UNIX)
        conn.sock.settimeout(30)
        conn.sock.connect(str(shown))
    elif shown:
        headers["Authorization"] = f"Bearer {shown}"
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": ON, "params": [member.name, method]})
    try:
        conn.request("POST", "/", body, headers)
        answer = json.loads(conn.getresponse().read())
    finally:
        conn.close()
    return answer["error"]["message"] if "error" in answer else answer["result"]


def last_by(node):
    return [e["by"] for e in node.call("conductor_events")["events"] if e["kind"] == "operator"][-1]


def restart(c, node, other, *secrets):
    """Gives it these secrets and an admin socket. Returns that, once its calls get to the other node."""
    path, admin, flags = node.dir / "secrets.hex", node.dir / "admin.sock", c.flags
    path.touch(mode=0o600)
    path.write_text("".join(f"{s.hex()}\n" for s in secrets), encoding="ascii")
    node.stop()
    c.flags = [f"--rpc.admin-socket={admin}", *([f"--rpc.jwt-secret={path}"] if secrets else [])]
    node.start()
    c.flags = flags

    def is_through():
        try:
            answer = ask(node, admin, other, "conductor_paused")
        except OSError:
            return False
        return answer is False or "jwt-secret" in answer

    cl.wait_for(is_through, 20, f"{node.name} to reach {other.name}")
    return admin


def one_secret(c, first, second):
    for kind in ("read", "node", "batcher"):
        assert ask(first, token(c.secret, kind), second, "conductor_paused") is False
        for member in (first, second):
            assert "needs another token" in ask(first, token(c.secret, kind), member, "conductor_pause")
    assert not first.call("conductor_paused") and not second.call("conductor_paused")
    assert ask(first, token(c.secret, "operate"), second, "conductor_resume", user="bob (uid 0)") is None
    assert last_by(second) == f"bob__uid_0_ (operate token from 127.0.0.1) via {first.name}"


def no_secret(c, first, second):
    admin = restart(c, first, second)
    for shown in (None, token(c.secret, "operate"), admin):
        for method in ("conductor_pause", "conductor_status"):
            assert "needs a token" in ask(first, shown, second, method)
    cl.wait_for(lambda: ask(second, token(c.secret, "read"), first, "conductor_paused") is False, 5, "the way back")
    assert "needs another token" in ask(second, token(c.secret, "read"), first, "conductor_pause")


def another_secret(c, first, second, other):
    admin = restart(c, first, second, other)
    for shown in (token(other, "operate"), cl.make_jwt(other), admin):
        assert "does not have the secret" in ask(first, shown, second, "conductor_pause")


def two_secrets(c, first, second, other):
    admin = restart(c, first, second, other, c.secret)
    for shown in (token(other, "operate"), cl.make_jwt(other)):
        assert ask(first, shown, first, "conductor_paused") is False
        assert "does not have the secret" in ask(first, shown, second, "conductor_pause")
    assert not second.call("conductor_paused")
    for shown in (token(c.secret, "operate"), cl.make_jwt(c.secret), admin):
        assert ask(first, shown, second, "conductor_resume", user="alice") is None
    assert last_by(second) == f"alice (uid {os.getuid()}) via {first.name}"
    assert second.call(ON, first.name, "conductor_paused") is False


def test_rights(clusters):
    with clusters.running(block_time_ms=500, payload_bytes=1000, tokens=True) as c:
        lead = c.wait_sequencer()
        first, second = (n for n in c.nodes if n is not lead)
        other = os.urandom(32)
        one_secret(c, first, second)
        no_secret(c, first, second)
        another_secret(c, first, second, other)
        two_secrets(c, first, second, other)
