"""Plays a hard fork that some clients lack at first, and one that the execution clients do not know at all."""
import contextlib
import json
import subprocess
import time

import failures
import post_server
from console import name
from network import SEQUENCERS, ask, block, head, need, port, post, until, url

FORK_AFTER_S = 300
SETTINGS = {"last_fork": "jovian", "forks": f"jovian={FORK_AFTER_S}"}
CODES = {"rollup_config_differs", "execution_fork_differs"}
NOTICE_S = 30  # A conductor reads each client's config every 10 s.
CRASH_BEFORE_S = 1.5


@contextlib.contextmanager
def edited(path, edit):
    original = path.read_text(encoding="ascii")
    content = json.loads(original)
    edit(content)
    path.write_text(json.dumps(content), encoding="ascii")
    try:
        yield
    finally:
        path.write_text(original, encoding="ascii")


def hand_over(stack, n):
    if stack.leader() == n:
        stack.transfer()
        need("another leader", lambda: stack.active() and n not in stack.active())


def restart_op_node(stack, n):
    hand_over(stack, n)
    stack.conductorctl(n, "node", "restart")
    need("the nodes to be in step", stack.in_step)


def restart_clients(stack):
    """op-geth keeps the chain config in its database, so it reads the genesis file only with `init`."""
    for n in sorted(SEQUENCERS, key=stack.leaders().count):
        hand_over(stack, n)
        stack.processes.stop("el", n)
        if stack.settings.client == "geth":
            subprocess.run([stack.commands.programs / "op-geth", "init", f"--datadir=data/el-{n}",
                            f"--state.scheme={stack.settings.scheme}", "l2-genesis.json"],
                           cwd=stack.dir, capture_output=True, timeout=120, check=True)
        stack.start_clients([n])
        need("the nodes to be in step", stack.in_step)


def expect_warnings(stack, outcome, code, *texts):
    """Every node must report exactly these differences. Each text is a list of words that one finding has."""
    def find(n):
        return [(finding["code"], finding["text"]) for finding in stack.problems(n) if finding["code"] in CODES]

    def match(found):
        return len(found) == len(texts) and all(
            any(found_code == code and all(word in text for word in words) for found_code, text in found)
            for words in texts)

    holds = until(lambda: all(match(find(n)) for n in SEQUENCERS), NOTICE_S, 1)
    outcome.require(holds, f"doctor should report {code} for {texts}, but says {find(0)}")
    for _, text in find(0)[:1]:
        print(f"   doctor: {text}")


def expect_ready(stack, outcome, count):
    words = f"{count} of {len(SEQUENCERS)} members ready"
    outcome.require(until(lambda: words in stack.conductorctl(0, "status"), NOTICE_S, 1), f"status lacks {words!r}")


def scheduled(stack, outcome):
    """one op-node, then all execution clients lack Jovian; once corrected, the leader dies just before it activates"""
    time_s = json.loads((stack.dir / "rollup.json").read_text(encoding="ascii"))["jovian_time"]
    _, (odd, _) = failures.begin(stack, outcome)
    expect_ready(stack, outcome, 3)
    with edited(stack.dir / "rollup.json", lambda config: config.pop("jovian_time")):
        restart_op_node(stack, odd)
        # Its execution client still has the fork, which is a second difference.
        outcome.require(until(lambda: any(
            finding["code"] == "rollup_config_differs" and f"not scheduled on {name(odd)}" in finding["text"] and
            "jovian" in finding["text"] for finding in stack.problems(stack.leader())), NOTICE_S, 1),
            "doctor does not name the op-node without the fork")
        expect_ready(stack, outcome, 2)
    restart_op_node(stack, odd)
    expect_warnings(stack, outcome, None)
    with edited(stack.dir / "l2-genesis.json", lambda genesis: genesis["config"].pop("jovianTime")):
        restart_clients(stack)
        expect_warnings(stack, outcome, "execution_fork_differs", *([name(n), "jovian"] for n in SEQUENCERS))
        expect_ready(stack, outcome, 0)
    restart_clients(stack)
    expect_warnings(stack, outcome, None)
    expect_ready(stack, outcome, 3)
    outcome.require(not outcome.replaced(), "a restart replaced acknowledged blocks")
    leader, followers = failures.begin(stack, outcome)
    outcome.figures["spare_s"] = time_s - time.time()
    if not outcome.require(time_s - time.time() > CRASH_BEFORE_S, "the fork activated before the clients had it"):
        return
    time.sleep(time_s - time.time() - CRASH_BEFORE_S)
    stack.power_off([leader])
    if failures.goes_on(outcome, followers, 5):
        stack.start_machines([leader])
        failures.judge(stack, outcome, failures.FAILOVER_MAX_S)
    outcome.require(all(block("el", n)["extraData"].startswith("0x01") for n in SEQUENCERS), "Jovian is not active")
    expect_warnings(stack, outcome, None)


def add_fork_to_op_node(stack, n, time_s):
    """op-node rejects a rollup config with a made-up fork, so a proxy adds that fork to its answer."""
    def respond(_, body):
        request = json.loads(body)
        answer = post("node", n, request, 10)
        if request["method"] == "optimism_rollupConfig":
            answer["result"]["madeup_time"] = time_s
        return 200, json.dumps(answer).encode()

    post_server.serve(port("spare", n), respond)
    hand_over(stack, n)
    stack.processes.stop("con", n)
    stack.start_machines([n], lambda _: f"--node.rpc={url('spare', n)}")
    need("op-node", lambda: ask("node", n, "optimism_version") and head(n) > 0)
    need("the nodes to be in step", stack.in_step)


def unknown(stack, outcome):
    """op-node schedules a fork that the execution clients are too old to know, although their genesis file has it"""
    time_s = int(time.time()) + 3600
    failures.begin(stack, outcome)
    with edited(stack.dir / "l2-genesis.json", lambda genesis: genesis["config"].update(madeupTime=time_s)):
        restart_clients(stack)
    for n in SEQUENCERS:
        add_fork_to_op_node(stack, n, time_s)
    expect_warnings(stack, outcome, "execution_fork_differs", *([name(n), "madeup"] for n in SEQUENCERS))
    expect_ready(stack, outcome, 0)
    outcome.wait_in_step()
    outcome.require(not outcome.replaced(), "acknowledged blocks were replaced")
