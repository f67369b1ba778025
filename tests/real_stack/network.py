"""The stack's own network: a namespace with only loopback, the ports in it, and calls to them."""
import contextlib
import ctypes
import fcntl
import http.client
import json
import os
import pathlib
import re
import socket
import struct
import time

SEQUENCERS = (0, 1, 2)
SOURCE = 3  # the node that the sequencers follow in follow mode
REPLICA = 4  # the node outside the cluster
L1_ID, L2_ID = 900, 901
FIRST_PORT = 21000
PORTS = {"l1": 0, "l1_engine": 1, "beacon": 2, "batcher": 3, "proxy": 4, "proxy_metrics": 5, "l1_gate": 10, "el": 20,
         "builder": 25, "engine": 30, "builder_engine": 35, "el_p2p": 40, "builder_p2p": 45, "node": 50,
         "builder_ws": 55, "node_p2p": 60, "boost_ws": 65, "con": 70, "relay": 75, "raft": 80, "boost": 90,
         "boost_debug": 95, "engine_proxy": 100, "signer": 105, "haproxy": 110, "spare": 120, "moved_go": 125,
         "own_raft": 130, "con_metrics": 135, "batcher_signer": 6, "held_batcher": 140}
NODES_PER_RANGE, RANGE_PORTS = 5, 1000  # PORTS has room for five nodes, so each further five get a range of their own
CLONE_NEWUSER, CLONE_NEWNET = 0x10000000, 0x40000000
SIOCSIFFLAGS, SIOCSIFADDR, IFF_UP = 0x8914, 0x8916, 1
BATCH_MAX_BYTES = 4 << 20  # op-geth refuses a request of more than 5 MiB.
NO_ANSWER = (OSError, ValueError, http.client.HTTPException)
peer_hosts = {}  # distant_hosts.py enters the address of each node that has a host of its own.


def isolate():
    """Real clients dial public bootnodes. After this, neither this process nor its children can reach any."""
    uid, gid = os.geteuid(), os.getegid()
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET | (CLONE_NEWUSER if uid else 0)) != 0:
        raise OSError(ctypes.get_errno(), "cannot make a network namespace: run as root, or allow user namespaces")
    if uid:
        for name, text in ("setgroups", "deny"), ("uid_map", f"{uid} {uid} 1"), ("gid_map", f"{gid} {gid} 1"):
            pathlib.Path("/proc/self", name).write_text(text, encoding="ascii")
    with socket.socket() as s:
        fcntl.ioctl(s, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", IFF_UP))


def add_address(number, address):
    """One more for loopback, after isolate(). Not with `ip`: in a user namespace, a new program has no rights."""
    request = struct.pack("16sH2x4s16x", f"lo:{number}".encode(), socket.AF_INET, socket.inet_aton(address))
    with socket.socket() as s:
        fcntl.ioctl(s, SIOCSIFADDR, request)


def port(what, n=0):
    return FIRST_PORT + n // NODES_PER_RANGE * RANGE_PORTS + PORTS[what] + n % NODES_PER_RANGE


def peer_host(n):
    """Returns the address at which the other nodes reach this node's Raft and P2P ports."""
    return peer_hosts.get(n, "127.0.0.1")


def url(what, n=0, login="", scheme="http"):
    return f"{scheme}://{login}127.0.0.1:{port(what, n)}"


# op-supernode serves each chain below its ID, and op-node ignores the path.
def rpc_path(what, n):
    return f"/{L2_ID}" if (what, n) == ("node", SOURCE) else "/"


def post(what, n, request, timeout, auth=None):
    connection = http.client.HTTPConnection("127.0.0.1", port(what, n), timeout=timeout)
    try:
        connection.request("POST", rpc_path(what, n), json.dumps(request),
                           {"Content-Type": "application/json", **({"Authorization": auth} if auth else {})})
        return json.loads(connection.getresponse().read())
    finally:
        connection.close()


def call_each(what, n, method, arguments, timeout=30):
    """Calls the method once for each argument, in few batches. A call that fails has the result None."""
    if len(arguments) > 1 and len(json.dumps(arguments)) > BATCH_MAX_BYTES:
        half = len(arguments) // 2
        return [result for part in (arguments[:half], arguments[half:])
                for result in call_each(what, n, method, part, timeout)]
    requests = [{"jsonrpc": "2.0", "id": i, "method": method, "params": [argument]}
                for i, argument in enumerate(arguments)]
    return [answer.get("result") for answer in sorted(post(what, n, requests, timeout), key=lambda a: a["id"])]


def call(what, n, method, *params, timeout=2, auth=None):
    """One JSON-RPC call. Raises one of NO_ANSWER."""
    answer = post(what, n, {"jsonrpc": "2.0", "id": 1, "method": method, "params": params}, timeout, auth)
    if "error" in answer:
        raise ValueError(f"{method}: {answer['error']}")
    return answer.get("result")


def ask(*args, **options):
    """Like call, but None if it fails."""
    try:
        return call(*args, **options)
    except NO_ANSWER:
        return None


def metrics(n):
    """Returns a conductor's metrics by name, each summed over its labels, or None if the conductor is down."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port("con_metrics", n), timeout=5)) as connection:
        try:
            connection.request("GET", "/metrics")
            text = connection.getresponse().read().decode()
        except NO_ANSWER:
            return None
    sums = {}
    for name, value in re.findall(r"^(\w+)(?:{.*})? (\S+)$", text, re.M):
        sums[name] = sums.get(name, 0) + float(value)
    return sums


def block(what, n, number="latest", full=False):
    return ask(what, n, "eth_getBlockByNumber", hex(number) if isinstance(number, int) else number, full)


def hash_at(what, n, number):
    return (block(what, n, number) or {}).get("hash")


def head(n):
    """The height of an execution client; -1 without an answer."""
    return int(ask("el", n, "eth_blockNumber") or "-1", 16)


def sync_status(n):
    return ask("node", n, "optimism_syncStatus")


def until(look, seconds=90, pause=0.2):
    """Polls until look() is true or the time is over. Returns its last answer."""
    end = time.monotonic() + seconds
    while not (result := look()) and time.monotonic() < end:
        time.sleep(pause)
    return result


def need(what, look, seconds=90, pause=0.2):
    """Like until, but raises TimeoutError."""
    if result := until(look, seconds, pause):
        return result
    raise TimeoutError(f"waited {seconds} s for {what}")
