"""Requests per second, measured by wrk: conductor_leader, a proxied method, and a mix, with and without commits."""
import json
import re
import subprocess
import tempfile

import nginx
from commits import add_latency

METHODS = {
    "conductor_leader": ("conductor_leader",),
    "proxied optimism_syncStatus": ("optimism_syncStatus",),
    "mixed": ("conductor_leader",) * 8 + ("conductor_active", "optimism_syncStatus"),
}
CONNECTIONS = 64


def script(methods):
    bodies = ",".join("'" + json.dumps({"jsonrpc": "2.0", "id": 1, "method": m, "params": []}) + "'" for m in methods)
    text = f"local bodies = {{{bodies}}}\nwrk.method = 'POST'\nwrk.headers['Content-Type'] = 'application/json'\n"
    if len(methods) == 1:  # a Lua call for each request would make wrk the bottleneck
        return text + "wrk.body = bodies[1]\n"
    return text + "local n = 0\nrequest = function() n = n + 1; return wrk.format(nil, nil, nil, bodies[n % #bodies + 1]) end\n"


def wrk(port, methods, seconds):
    """Requests per second and p99 in ms."""
    with tempfile.NamedTemporaryFile("w", suffix=".lua") as file:
        file.write(script(methods))
        file.flush()
        out = subprocess.run(["wrk", "-t1", f"-c{CONNECTIONS}", f"-d{seconds}s", "--latency", "-s", file.name,
                              f"http://127.0.0.1:{port}/"], capture_output=True, text=True, check=True,
                             timeout=seconds + 30).stdout
    if "Non-2xx" in out:
        raise RuntimeError(f"requests were refused: {out}")
    rate = float(re.search(r"Requests/sec:\s+(\S+)", out).group(1))
    number, unit = re.search(r"99%\s+([\d.]+)(us|ms|s)", out).groups()
    return rate, float(number) * {"us": 0.001, "ms": 1, "s": 1000}[unit]


def add_rate(figures, name, port, methods, seconds):
    rate, p99 = wrk(port, methods, seconds)
    figures.add(f"{name}, {CONNECTIONS} connections", rate, "/s")
    figures.add(f"{name}, {CONNECTIONS} connections p99", p99, "ms")


def beside_nginx(figures, quiet, seconds):
    """One round of conductor_leader, and of the same requests to nginx."""
    add_rate(figures, "conductor_leader", quiet.leader.rpc_port, METHODS["conductor_leader"], seconds)
    with nginx.serve() as port:
        add_rate(figures, "nginx", port, METHODS["conductor_leader"], seconds)


def questions(figures, quiet, seconds):
    """One round. It asks the leader, because a follower refuses proxied methods."""
    port = quiet.leader.rpc_port
    for name in ("proxied optimism_syncStatus", "mixed"):
        add_rate(figures, name, port, METHODS[name], seconds)
    for name in ("conductor_leader", "mixed"):
        load = quiet.begin(100_000, "json", 30 * seconds, gap_ms=20)
        rate, p99 = wrk(port, METHODS[name], seconds)
        figures.add(f"{name} beside commits", rate, "/s")
        figures.add(f"{name} beside commits p99", p99, "ms")
        add_latency(figures, f"commit 3 nodes json 100 KB beside {name}", quiet.finish(load))
