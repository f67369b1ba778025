"""An operator's everyday tasks. None may cost a block. A function NAME_cut interrupts its task half way."""
import contextlib
import http.client
import json
import os
import signal
import ssl
import time

import keys
from commands import member
from console import USER, name
from network import SEQUENCERS, add_address, port, sync_status

ROLLING = ("node", "restart", "--rolling", "--json", "--grace")
FAR = "192.0.2.2"  # what comes from there looks like a client on another machine
ASKED_IS_GONE = (0, 1, 3)  # exit codes; the last answer may have been on its way


def leads(op, n):
    op.expect(f"{name(n)} to sequence", lambda: op.stack.active() == [n] == op.stack.leaders())
    op.goes_on()


# ---- pause and resume ----

def paused(op):
    return [n for n in op.up() if op.call(n, "conductor_paused")]


def pause(op):
    """pause --all, resume --all"""
    op.ctl_all("pause", "--all")
    op.require(paused(op) == op.up(), "not all are paused")
    op.goes_on()
    op.ctl_all("resume", "--all")
    op.require(not paused(op), "not all are resumed")
    leads(op, op.leader)


def pause_cut(op):
    """pause --all: conductorctl is interrupted; resume --all: the asked node dies"""
    op.cut("pause", "--all", when=lambda _: paused(op), then=signal.SIGINT, code=-signal.SIGINT)
    op.goes_on()
    op.ctl("pause", "--all")
    op.cut("resume", "--all", when=lambda _: len(paused(op)) < len(SEQUENCERS), then=lambda: op.kill(op.asked),
           code=1, says=[f"{name(op.asked)}: not reached"])
    op.cast()
    op.ctl_all("resume", "--all")
    op.require(not paused(op), "not all are resumed")
    leads(op, op.leader)


# ---- drain ----

def drained(op, n):
    return op.status(n).get("drained")


def drain(op):
    """drain the leader, restart it, undrain"""
    old = op.leader
    if op.down:
        op.ctl("drain", name(old), code=1, says=["is unreachable", "--force"])
    op.ctl("drain", name(old), *(["--force"] if op.down else []), says=[f"{name(old)} is drained"])
    op.require(old not in op.stack.leaders(), "drain has returned while the node leads")
    op.goes_on()
    if op.down:
        op.ctl("drain", name(op.asked), code=1, says=[name(op.asked)])
        op.bring_back()
    op.settle(("ready", "drained"))
    op.stack.processes.stop("con", old)
    op.stack.start_machines([old])
    op.expect("it to be back, and drained", lambda: op.status(old).get("ready_reason") == "drained", 60)
    op.ctl("transfer", name(old), code=1, says=[f"undrain {name(old)}"])
    op.ctl("undrain", name(old))
    op.settle()
    op.ctl("transfer", name(old))
    leads(op, old)


def drain_cut(op):
    """drain: conductorctl is killed, then the leader dies"""
    old = op.leader
    op.cut("drain", name(old), when=lambda _: drained(op, old), then=signal.SIGKILL, code=-signal.SIGKILL)
    op.expect("another sequencer", lambda: op.stack.active() not in ([], [old]))
    op.ctl("undrain", name(old))
    op.goes_on()
    op.settle()
    with op.may_stall():
        op.cut("drain", name(op.third), when=lambda _: drained(op, op.leader), then=lambda: op.kill(op.leader), code=0)
    leads(op, op.asked)
    op.require(drained(op, op.asked) == [name(op.third)], "the drain is lost")
    op.ctl("undrain", name(op.third))


# ---- transfers and members ----

def voters(op):
    found = op.call(op.stack.leader(), "conductor_clusterMembership") or {"servers": ()}
    return sorted(s["id"] for s in found["servers"] if s["suffrage"] == 0)


def members(op):
    """transfer, demote, add-voter and remove, by name"""
    third, everybody = op.third, sorted(map(name, SEQUENCERS))
    if not op.down:
        op.ctl("pause", "--node", name(third))
        op.expect("the pause to be known", lambda: op.reasons().get(name(third)) == "paused")
    op.ctl("transfer", name(third), code=1, says=[name(third)])
    op.ctl("resume", "--node", name(third), code=3 if op.down else 0)
    op.ctl("demote", name(third))
    op.require(name(third) not in voters(op), "it still votes")
    op.ctl("transfer", name(op.asked))
    leads(op, op.asked)
    op.asked = op.leader
    op.bring_back()
    op.ctl("add-voter", name(third))
    op.expect("three voters", lambda: voters(op) == everybody)
    op.ctl("remove", name(third))
    op.require(name(third) not in voters(op), "it was not removed")
    op.ctl("add-voter", *member(third))
    op.expect("three voters again", lambda: voters(op) == everybody)
    op.settle()
    op.ctl("transfer", name(third))
    leads(op, third)


def members_cut(op):
    """demote: conductorctl is killed; add-voter: the leader dies; transfer: the asked node dies"""
    third = op.third
    op.cut("demote", name(third), when=lambda _: name(third) not in voters(op), then=signal.SIGKILL,
           code=-signal.SIGKILL)
    with op.may_stall():
        op.cut("add-voter", name(third), when=lambda _: name(third) in voters(op), then=lambda: op.kill(op.leader),
               code=(0, 1))
    op.require(name(third) in voters(op), "its vote is lost")
    op.bring_back()
    op.settle()
    op.cut("transfer", name(op.third), when=lambda _: op.third in op.stack.leaders(), then=lambda: op.kill(op.asked),
           code=ASKED_IS_GONE)
    leads(op, op.third)


# ---- rolling restarts ----

def node_pids(op):
    return {n: op.stack.processes.pids("node", n) for n in op.up()}


def restarted(op, before):
    return {n for n, pids in node_pids(op).items() if pids != before[n]}


def rolling(op):
    """node restart --rolling"""
    before = node_pids(op)
    if op.down:
        op.ctl(*ROLLING, "3", code=1, says=[name(op.third), "--force"])
        op.require(not restarted(op, before), "it was refused, but has restarted an op-node")
    done = op.ctl_all(*ROLLING, "3", *(["--force"] if op.down else []))
    op.require(sorted(done.json()["restarted"]) == [name(n) for n in op.up()] and
               done.json()["skipped"] == [name(n) for n in op.down] and restarted(op, before) == set(op.up()),
               "it has not restarted exactly those that are up")
    steps = [line for line in done.text.splitlines() if "restarting op-node" in line]
    op.require(steps and name(op.leader) in steps[-1], "the leader was not the last")


def rolling_cut(op):
    """node restart --rolling: it is interrupted, the asked node dies, the new leader fails in the grace period"""
    for then in signal.SIGINT, lambda: op.kill(op.asked):
        op.settle()
        before, old = node_pids(op), op.leader
        command = op.start(*ROLLING, "3", "--timeout", "15")
        op.expect("the first restart", lambda: restarted(op, before), 30)
        then() if callable(then) else command.process.send_signal(then)
        op.require(name(old) in command.end(1).json()["left"], "it does not name the leader as left")
        op.require(old not in restarted(op, before), "it went on to the leader")
        op.bring_back()
    op.settle()
    before, old = node_pids(op), op.leader
    command = op.start(*ROLLING, "30")
    if op.expect("a new leader", lambda: op.stack.active() not in ([], [old]), 120):
        op.goes_on()
        with op.may_stall():
            op.stack.processes.kill("node", op.stack.leader())
    command.end(1, ["failed in the grace period", f"{name(old)} leads again"])
    op.require(old not in restarted(op, before), "it went on to the old leader")
    leads(op, old)


# ---- reload ----

def setting(op, n, flag):
    found = op.call(n, "conductor_settings") or {"settings": ()}
    return next((s["value"] for s in found["settings"] if s["name"].lstrip("-") == flag), None)


def configure_all(op, **variables):
    for n in SEQUENCERS:
        op.stack.write_config(n, **variables)


def with_debug(op):
    return [n for n in op.up() if setting(op, n, "log.level") == "debug"]


def reload(op):
    """reload: the log level, a health limit, a setting that needs a restart, a bad file"""
    before, asked = op.pids(), op.asked
    configure_all(op, LOG_LEVEL="debug", RAFT_TRAILING_LOGS=777)
    op.ctl_all("reload", "--all", says=["log.level", "needs a restart", "raft.trailing-logs"])
    op.require(with_debug(op) == op.up(), "the log level is not in effect")
    op.stack.write_config(op.leader, HEALTHCHECK_SAFE_INTERVAL="soon")
    op.ctl("reload", "--node", name(op.leader), code=1, says=["healthcheck.safe-interval"])
    op.require(with_debug(op) == op.up(), "a bad file has changed something")
    configure_all(op)
    op.stack.write_config(asked, HEALTHCHECK_MIN_PEER_COUNT=9)
    op.ctl_all("reload", "--all", says=["healthcheck.min-peer-count"])
    op.expect("the new limit to act", lambda: op.call(asked, "conductor_sequencerHealthy") is False)
    op.ctl("doctor", code=(4, 5), says=["healthcheck.min-peer-count"])
    configure_all(op)
    op.ctl("reload")
    op.expect("the old limit to act", lambda: op.call(asked, "conductor_sequencerHealthy"))
    op.require(op.pids() == before, "a process was restarted")


def reload_cut(op):
    """reload --all: conductorctl is killed, then the asked node dies"""
    before = op.pids()
    configure_all(op, LOG_LEVEL="debug")
    op.cut("reload", "--all", when=lambda _: with_debug(op), then=signal.SIGKILL, code=-signal.SIGKILL)
    op.ctl("reload", "--all")
    op.require(with_debug(op) == op.up() and op.pids() == before, "a second run did not finish it")
    configure_all(op)
    op.cut("reload", "--all", when=lambda _: with_debug(op) != op.up(), then=lambda: op.kill(op.asked), code=1,
           says=[f"{name(op.asked)}: not reached"])
    op.bring_back()
    op.ctl("reload", "--all")
    op.require(not with_debug(op), "a second run did not finish it")


# ---- the secret and the certificates of the RPC ----

def connect(op, n):
    context = ssl.create_default_context(cafile=op.stack.dir / "tls/rpc/ca.crt")
    return contextlib.closing(http.client.HTTPSConnection("127.0.0.1", port("con", n), context=context, timeout=10))


def http_status(connection, token):
    connection.request("POST", "/", json.dumps({"jsonrpc": "2.0", "id": 1, "method": "conductor_active"}),
                       {"Content-Type": "application/json", **({"Authorization": f"Bearer {token}"} if token else {})})
    answer = connection.getresponse()
    answer.read()
    return answer.status


def check_tokens(op, step, good, bad=()):
    for n in op.up():
        with connect(op, n) as connection:
            op.require(all(http_status(connection, token) == 200 for token in good),
                       f"{name(n)} refuses a good token with {step}")
            op.require(all(http_status(connection, token) == 401 for token in (None, *bad)),
                       f"{name(n)} is open with {step}")


def batches_go_on(op):
    """op-batcher speaks https, with a token."""
    since = time.time()
    op.expect("a batch", lambda: (s := sync_status(op.leader)) and s["safe_l2"]["timestamp"] > since, 90)


def rotate(op, halfway=None):
    """the token secret changes in three reloads"""
    stack = op.stack
    old, new = (stack.dir / "secret").read_text(encoding="ascii").strip(), os.urandom(32).hex()
    old_token, before = stack.commands.tokens["operate"], op.pids()
    stack.write_secrets(old, new)
    op.ctl_all("reload", "--all")
    check_tokens(op, "a second secret", [old_token])
    stack.write_secrets(new, old)
    if halfway:
        halfway(op)
        check_tokens(op, "half of them swapped", [old_token])
        before = op.pids()
    op.ctl_all("reload", "--all")
    stack.make_tokens()
    new_token = stack.commands.tokens["operate"]
    check_tokens(op, "swapped secrets", [old_token, new_token])
    stack.processes.kill("batcher")
    stack.resume_batches()
    stack.write_secrets(new)
    op.ctl_all("reload", "--all")
    op.require(op.pids() == before, "a process was restarted")
    op.bring_back()
    check_tokens(op, "the new secret", [new_token], [old_token])
    batches_go_on(op)


def rotate_cut(op):
    """the same; conductorctl is killed in the second reload, and the leader dies"""
    def fingerprints(n):
        return (op.call(n, "conductor_settings") or {}).get("secret_fingerprints")

    def halfway(_):
        first = fingerprints(op.third)
        op.cut("reload", "--all", when=lambda _: fingerprints(op.third) != first, then=signal.SIGKILL,
               code=-signal.SIGKILL)
        op.require(fingerprints(op.asked) == first, "all have swapped already")
        op.ctl("status", "--node", name(op.third))
        with op.may_stall():
            op.kill(op.leader)
        op.bring_back()
        op.settle()

    rotate(op, halfway)


def shown_certificate(op, n):
    with connect(op, n) as connection:
        connection.connect()
        return connection.sock.getpeercert(True)


def shows_its_file(op, n):
    pem = (op.stack.dir / f"tls/rpc/{name(n)}.crt").read_text(encoding="ascii")
    return shown_certificate(op, n) == ssl.PEM_cert_to_DER_cert(pem)


def renew(op):
    """new certificates for the RPC; plain HTTP from elsewhere is refused"""
    token, before = op.stack.commands.tokens["operate"], op.pids()
    with connect(op, op.leader) as connection:
        http_status(connection, token)
        for n in SEQUENCERS:
            op.stack.pki("issue", f"{name(n)},127.0.0.1")
        op.ctl_all("reload", "--all")
        op.require(http_status(connection, token) == 200 and op.pids() == before, "a connection or a process ended")
    op.bring_back()
    add_address(0, FAR)
    for n in SEQUENCERS:
        op.require(shows_its_file(op, n), f"{name(n)} shows its old certificate")
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port("con", n), 10, (FAR, 0))) as plain:
            op.require(http_status(plain, token) == 403, f"{name(n)} serves plain HTTP to other machines")
    op.stack.processes.kill("batcher")  # so that it sees the new ones
    op.stack.resume_batches()
    batches_go_on(op)


def renew_cut(op):
    """the leader has the new key but the old certificate when it reloads, and when its rpcd restarts"""
    n, path = op.leader, op.stack.dir / f"tls/rpc/{name(op.leader)}.crt"
    shown, old = shown_certificate(op, n), path.read_bytes()
    op.stack.pki("issue", "spare,127.0.0.1")
    path.with_name("spare.key").rename(path.with_suffix(".key"))
    op.ctl("reload", "--all", code=1, says=[name(n), "does not belong"])
    op.ctl("restart", "rpcd", "--node", name(n))
    op.goes_on()
    op.require(shown_certificate(op, n) == shown and path.read_bytes() == old, "it has lost its certificate")
    path.with_name("spare.crt").rename(path)
    op.ctl("reload", "--all")
    op.require(shows_its_file(op, n), "it shows its old certificate")


# ---- looking back ----

def check_report(op, path):
    text = path.read_text(encoding="utf-8")
    found = json.loads(text)["members"]
    op.require(sorted(m["node"] for m in found if m.get("events")) == [name(n) for n in op.up()] and
               [m["node"] for m in found if "error" in m] == [name(n) for n in op.down], "the report lacks a member")
    files = [op.stack.dir / file for file in ("secret", "jwt", "tls/seq-0.key", "tls/rpc/seq-0.key")]
    secrets = [line for file in files for line in file.read_text(encoding="ascii").splitlines() if "-" not in line]
    secrets += [*op.stack.commands.tokens.values(), f"{keys.SIGNER:064x}", "--p2p.sequencer.key="]
    op.require(not any(secret in text for secret in secrets), "the report has a secret")


def timeline(op):
    """timeline and report"""
    since_ms = time.time() * 1000
    op.ctl("reload", "--node", name(op.leader))
    done = op.ctl("timeline", "--json", "--limit", "1000", code=1 if op.down else 0, says=map(name, op.down))
    events = [json.loads(line) for line in done.out.splitlines()]
    op.require({e["node"] for e in events} == set(map(name, op.up())), "the timeline lacks a member")
    op.require(events == sorted(events, key=lambda e: e["time_ms"]), "the timeline is out of order")
    op.require(any(e["time_ms"] >= since_ms - 1 and (e["node"], e["subject"]) == (name(op.leader), "reload") and
                   USER in e["by"] and f"via {name(op.asked)}" in e["by"] for e in events), "it does not say who asked")
    op.ctl("report", "report.json", code=1 if op.down else 0, says=map(name, op.down))
    check_report(op, op.stack.dir / "report.json")


def timeline_cut(op):
    """report: conductorctl is killed; timeline --follow: the leader dies and returns"""
    path = op.stack.dir / "report.json"
    op.ctl("report", path.name)
    op.cut("report", path.name, when=lambda line: line.questions > 4, then=signal.SIGKILL, code=-signal.SIGKILL)
    check_report(op, path)  # the earlier one is still whole
    follower, old = op.start("timeline", "--json", "--follow", "--limit", "1"), op.leader
    op.goes_on()
    with op.may_stall():
        op.kill(old)
    op.bring_back()
    since_ms = time.time() * 1000
    op.expect("its return", lambda: name(old) in op.reasons())
    op.ctl("reload", "--node", name(old))
    op.goes_on()
    follower.process.send_signal(signal.SIGINT)
    events = [json.loads(line) for line in follower.end((0, 1)).out.splitlines()]
    op.require(any((e["node"], e["subject"]) == (name(old), "reload") and e["time_ms"] >= since_ms - 1 for e in events),
               "the timeline has lost the member that was away")
