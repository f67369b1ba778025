"""Checks that all that the previous release has offered is still there.

surface.txt lists flags, commands, methods, JSON fields, routes, metrics and alerts, one fact on each line, and
`run --record` adds to it. The promise covers what the previous release has documented, and not what only older
programs need. A fact that has to go stays as "withdrawn FACT # why", and needs an upgrade step in the changelog.
"""
import contextlib
import http.client
import json
import re

import pytest

from releases import HERE, ROOT, cl, run, use, wait_ready

pytestmark = pytest.mark.sanitizers

LIST = HERE / "surface.txt"
# These facts do not depend on what happens in a run, so a new one must be recorded at once.
DECLARED = ("flag ", "command ", "option ", "installer ", "alert ", "method ")
QUESTIONS = ("conductor_active conductor_clusterMembership conductor_events conductor_latestUnsafePayload "
             "conductor_leader conductor_leaderOverridden conductor_leaderWithID conductor_nodeLogs conductor_paused "
             "conductor_sequencerHealthy conductor_status conductor_stopped health_status rpc_modules").split()
CTL_LINES = ("status", "leader", "members", "active", "payload", "events", "timeline", "events --since 1", "node logs",
             "wait-ready", "doctor", "bench-disk DIR")
CALL = '{"jsonrpc":"2.0","id":1,"method":"conductor_leader","params":[]%s}'
JSON = {"Content-Type": "application/json"}
ROUTES = {
    **{f"GET {path}": (path, None, {}) for path in ("/", "/healthz", "/healthz/", "/leader", "/ready", "/status.json")},
    "GET / for a browser": ("/", None, {"Accept": "text/html"}),
    "GET /events": ("/events", None, {"Accept": "text/event-stream"}),
    "POST /": ("/", CALL % "", JSON),
    "POST / with a batch of 5 MiB": ("/", f"[{CALL % (' ' * ((5 << 20) - 100))}]", JSON),
    "POST / from any web page": ("/", CALL % "", {**JSON, "Origin": "http://dashboard.example"}),
    "POST /commit-unsafe-payload": ("/commit-unsafe-payload", "x", {"Content-Type": "application/octet-stream"}),
}
# An earlier release has accepted these. All are given at once.
LARGE_VALUES = ["--raft.snapshot-threshold=100000", "--raft.trailing-logs=100000", "--raft.window-bytes=2147483648"]


def fields(value, path=""):
    """Each field of a JSON value, and the type of each that is not null. Only the status page may use `display`."""
    if isinstance(value, dict):
        return {f for k, v in value.items() if k != "display" for f in {f"{path}.{k}"} | fields(v, f"{path}.{k}")}
    if isinstance(value, list):
        return {f for v in value for f in fields(v, f"{path}[]")}
    kinds = {bool: "boolean", int: "number", float: "number", str: "string"}
    return set() if value is None else {f"{path}: {kinds[type(value)]}"}


def text_fields(text):
    """Of one JSON value, or of one on each line."""
    for parts in ([text], text.splitlines()):
        with contextlib.suppress(ValueError):
            return {f for part in parts for f in fields(json.loads(part))}
    return set()


def commands_and_options(ctl):
    commands = re.findall(r"^  ([a-z][a-z-]+(?: [a-z-]+(?= ))?)", run(ctl, "--help").stdout, re.M)
    facts = {f"command {name}" for name in commands}
    for name in commands:
        own = run(ctl, "help", *name.split()).stdout.partition("\nOptions:\n")[2].partition("\n\n")[0]
        own = re.sub(r"\n   +", " ", own)
        for option, words in re.findall(r"^  (-\S+)(.*)", own, re.M):
            facts |= {f"option {spelling} of {name}" for spelling in (option, *re.findall(r"also (-\w)\)", words))}
    return facts


def declared(tree, bin_dir):
    facts = set()
    text = run(bin_dir / "op-conductor", "--help").stdout
    text = re.sub(r"NOT SUPPORTED BY THIS VERSION:.*?\n\n", "", text, flags=re.S)
    for flag, words in re.findall(r"^  (--[\w.-]+).*\n((?:      .*\n)+)", text, re.M):
        words = " ".join(words.split())
        found = re.findall(r"\$OP_\w+|default: [^)]*", words) + ([] if "(required)" in words else ["optional"])
        facts |= {f"flag {flag} {fact}" for fact in found}
    facts |= commands_and_options(bin_dir / "conductorctl")
    installer = run(tree / "packaging/install", "--help").stdout
    facts |= {f"installer {option}" for option in re.findall(r"^  (?:sudo \S+ )?(--[a-z0-9-]+)", installer, re.M)}
    alerts = (tree / "packaging/prometheus/op-conductor-alerts.yml").read_text()
    return facts | {f"alert {name}" for name in re.findall(r"alert: (\w+)", alerts)}


def methods(tree, node):
    """Too many parameters, so that none is carried out."""
    tables = "".join(path.read_text() for path in tree.glob("rpcd/**/method*.h"))
    for name in re.findall(r'X\(\w+, "([a-z]+_\w+)"', tables):
        try:
            node.call(name, *[0] * 9)
        except cl.RpcError as e:
            if e.code == -32602:
                yield f"method {name}"


def stream_fields(response):
    """Reads server-sent events until commits, which come last in the greeting."""
    facts, name = set(), ""
    while line := response.readline().decode():
        if line.startswith("event: "):
            name = line[7:].strip()
        elif line.startswith("data: "):
            facts |= {f"{name} {fact}" for fact in text_fields(line[6:]) | {"event"}}
            if name == "commits":
                break
    return facts


def request(port, path, body=None, headers=None):
    """Returns status, type, and the text or the fields of a stream."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=30)) as conn:
        conn.request("GET" if body is None else "POST", path, body, headers or {})
        response = conn.getresponse()
        kind = response.getheader("Content-Type", "").split(";")[0]
        content = stream_fields(response) if kind == "text/event-stream" else response.read().decode()
        return response.status, kind, content


def answers(c, bin_dir, leader):
    def ctl(*words):
        return run(bin_dir / "conductorctl", "--rpc", leader.dir / "admin.sock", "--json", *words)

    facts = {f"result {name} {f}" for name in QUESTIONS for f in text_fields(ctl("call", name).stdout)}
    for line in CTL_LINES:
        words = (c.dir if word == "DIR" else word for word in line.split())
        facts |= {f"json {line} {f}" for f in text_fields(ctl(*words).stdout)}
    for name, (path, body, headers) in ROUTES.items():
        status, kind, text = request(leader.rpc_port, path, body, headers)
        found = text if isinstance(text, set) else text_fields(text)
        if status not in (403, 404) and ".error" not in found:
            facts |= {f"route {name}: {fact}" for fact in found | {f"status {status} {kind}".strip()}}
    return facts


def metrics(c):
    text = "".join(request(n.metrics_port, "/metrics")[2] for n in c.nodes)
    for name, kind in re.findall(r"^# TYPE (\S+) (\S+)", text, re.M):
        labels = " ".join(re.findall(rf"^{name}(?:_bucket)?{{(.*)}}", text, re.M))
        yield from (f"metric {name} {fact}" for fact in (kind, *(f"label {x}" for x in re.findall(r'(\w+)="', labels))))


def start(node, extra=(), **options):
    node.start(extra=[f"--rpc.admin-socket={node.dir}/admin.sock", "--metrics.enabled", "--metrics.addr=127.0.0.1",
                      f"--metrics.port={node.metrics_port}", *extra], **options)


def observe(tree, bin_dir, clusters, wanted=frozenset()):
    """All facts of these programs. Asks again while wanted ones are missing: a field may be null for a moment."""
    facts = declared(tree, bin_dir)
    with clusters.unstarted(block_time_ms=500, payload_bytes=2000, flashblocks=True) as c:
        for node, port in zip(c.nodes, cl.free_ports(3)):
            node.metrics_port = port
            use(node, bin_dir)
            start(node, bootstrap=node.index == 0)
        c.form()
        first = c.wait_sequencer(40)
        c.wait_blocks(2, 30)
        for node in c.nodes:
            wait_ready(node)
        first.call("conductor_transferLeader")
        for _ in range(3):
            c.wait_blocks(3, 30)
            leader = c.wait_sequencer(30)
            facts |= {*methods(tree, leader), *answers(c, bin_dir, leader), *metrics(c)}
            if all(fact in facts or fact.startswith("value ") for fact in wanted):
                break
        node = next(n for n in c.nodes if n is not leader)
        node.stop()
        start(node, LARGE_VALUES)
        cl.wait_for(lambda: not node.running() or (node.try_status() or {}).get("unsafe_head"), 40, "its start")
        if node.running():
            facts |= {f"value {value}" for value in LARGE_VALUES}
        c.stop()
    return facts


def read_list():
    """Returns the facts that must hold, and those that were withdrawn."""
    lines = [line for line in LIST.read_text().splitlines() if line] if LIST.exists() else []
    withdrawn = {m[1] for line in lines if (m := re.fullmatch(r"withdrawn (.+?) # .+", line))}
    return {line for line in lines if not line.startswith("withdrawn ")}, withdrawn


def record(facts):
    kept, withdrawn = read_list()
    lines = set(LIST.read_text().splitlines() if LIST.exists() else []) | (facts - withdrawn)
    LIST.write_text("".join(f"{line}\n" for line in sorted(lines)))
    return len(facts - withdrawn - kept)


def ever_recorded():
    """Every fact that the list has had in a commit. Nothing outside a git checkout."""
    history = run("git", "-C", ROOT, "log", "--patch", "--no-color", "--no-ext-diff", "--format=", "--", LIST).stdout
    return set(re.findall(r"^\+(?!\+\+|withdrawn )(.+)", history, re.M))


def test_surface(clusters):
    wanted, withdrawn = read_list()
    facts = observe(ROOT, clusters.bin_dir, clusters, wanted)
    errors = [f"gone: {fact}" for fact in sorted(wanted - facts)]
    errors += (f"taken out of {LIST.name}: {fact}" for fact in sorted(ever_recorded() - wanted - withdrawn))
    errors += (f"new, so run tests/upgrade/run --record: {fact}" for fact in sorted(facts - wanted - withdrawn)
               if fact.startswith(DECLARED))
    assert wanted, f"{LIST} is empty"
    assert not errors, "\n".join(errors)
