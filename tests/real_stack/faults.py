"""Single faults, with arguments. Their only limit is that the stack becomes whole again by itself."""
import inspect
import json
import shutil
import time

import traffic
from network import SEQUENCERS, ask, block, call, head, need, until
from node_log import NodeLog
from watch import longest

FAULTS = {}
ABOVE_CLIENTS = ("con", "node")


def fault(function):
    FAULTS[function.__name__] = function
    return function


def parse(text):
    """NAME[:ARGUMENT…] as a function and its arguments. Raises ValueError."""
    name, *words = text.split(":")
    arguments = [json.loads(word) if word[:1].isdigit() else word for word in words]
    try:
        inspect.signature(FAULTS[name]).bind(None, *arguments)
    except (KeyError, TypeError) as e:
        raise ValueError(text) from e
    return FAULTS[name], arguments


def play(stack, outcome, text):
    function, arguments = parse(text)
    function(stack, *arguments)
    over = time.time()
    if outcome.wait_in_step() and stack.settings.batcher:
        outcome.wait_safe(over)


def describe():
    return [f"{':'.join([name, *map(str, list(inspect.signature(f).parameters.values())[1:])])}\n      {f.__doc__}"
            for name, f in FAULTS.items()]


def say_gap(stack, what, begin):
    print(f"   since {what}: gap={longest(stack.watch.gaps(begin, time.time())):.1f}")


def resume_batches(stack):
    """op-batcher ends if nobody sequences."""
    until(lambda: any(ask("node", n, "admin_sequencerActive") for n in SEQUENCERS), 60)
    stack.processes.start("batcher")


# ---- an operator ----

@fault
def idle(stack, seconds=10):
    """nothing happens"""
    time.sleep(seconds)


@fault
def process(stack, verb, what, n=0):
    """start, stop, kill, freeze or thaw one of l1, el, builder, boost, node, con, batcher and proxy"""
    getattr(stack.processes, verb)(what, n)


@fault
def transfers(stack, count=20, pause=1.3):
    """of leadership"""
    for _ in range(count):
        if error := stack.transfer():
            print("  ", error)
        time.sleep(pause)


@fault
def conductors(stack, verb):
    """pause or resume"""
    for n in SEQUENCERS:
        stack.call(n, f"conductor_{verb}")


@fault
def node_flags(stack, flags):
    """a rolling restart with other flags of op-node, such as --syncmode=execution-layer"""
    stack.settings.node_flags = flags
    for n in SEQUENCERS:
        stack.processes.stop("con", n)
        stack.processes.stop("node", n)
        stack.start_machines([n])
        until(stack.in_step, 60, 1)


# ---- processes and machines ----

@fault
def kills(stack, what, seconds=15):
    """the leader's node, el, builder, boost, con or machine"""
    n = stack.leader()
    if what == "machine":
        stack.power_off([n])
    else:
        stack.processes.kill(what, n)
    time.sleep(seconds)
    stack.start_machines([n])


@fault
def hangs(stack, what, seconds=20):
    """the leader's node, el, builder, boost or con"""
    n = stack.leader()
    stack.processes.freeze(what, n)
    time.sleep(seconds)
    stack.processes.thaw(what, n)


@fault
def crash_all(stack, seconds=2):
    """kill -9 on all machines; try gcmode=full and scheme=path"""
    stack.show()
    stack.power_off(SEQUENCERS)
    time.sleep(seconds)
    stack.start_clients(SEQUENCERS)
    print("   the clients are back at", [head(n) for n in SEQUENCERS])
    stack.start_machines(SEQUENCERS)


@fault
def outage(stack, seconds):
    """all conductors and op-nodes are down"""
    stack.power_off(SEQUENCERS, ABOVE_CLIENTS)
    time.sleep(seconds)
    stack.start_machines(SEQUENCERS)


@fault
def no_majority(stack, seconds):
    """two conductors hang; all op-nodes keep running"""
    followers = set(SEQUENCERS) - {stack.leader()}
    for n in followers:
        stack.processes.freeze("con", n)
    time.sleep(seconds)
    for n in followers:
        stack.processes.thaw("con", n)


@fault
def no_builders(stack, seconds):
    """all builders are down; needs boost=1"""
    stack.power_off(SEQUENCERS, ["builder"])
    time.sleep(seconds)
    stack.start_machines(SEQUENCERS)


@fault
def after_standstill(stack, name, *arguments):
    """no blocks until every rollup-boost has seen an old head; once caught up, another fault; try boost_poll=60"""
    no_majority(stack, 75)
    until(lambda: all(int(block("el", n)["timestamp"], 16) > time.time() - 3 for n in SEQUENCERS))
    stack.show()
    begin = time.time()
    FAULTS[name](stack, *arguments)
    say_gap(stack, "that fault", begin)


@fault
def dies_catching_up(stack, seconds, after=8):
    """an outage; then the leader's machine is gone for a minute while the chain catches up, before the next batch"""
    stack.processes.kill("batcher")
    outage(stack, seconds)
    top = max(map(head, SEQUENCERS))
    until(lambda: max(map(head, SEQUENCERS)) > top + 2)
    time.sleep(after)
    stack.show()
    begin = time.time()
    kills(stack, "machine", 60)
    say_gap(stack, "the kill", begin)
    until(stack.in_step, 120, 1)
    resume_batches(stack)


@fault
def at_fork(stack, name, early=0.5):
    """the leader's machine dies just before one of the later forks"""
    time.sleep(json.loads((stack.dir / "rollup.json").read_bytes())[f"{name}_time"] - early - time.time())
    kills(stack, "machine")


# ---- lost data ----

@fault
def set_back(stack, blocks):
    """the leader's execution client; op-reth ignores debug_setHead, here and in all_lose"""
    need("enough blocks", lambda: head(0) > blocks + 5, 600)
    n = stack.leader()
    call("el", n, "debug_setHead", hex(head(n) - blocks), timeout=30)
    time.sleep(5)


@fault
def all_lose(stack, blocks, unbatched=0):
    """all clients lose blocks while the op-nodes are down; the newest `unbatched` seconds are not on L1"""
    stack.processes.kill("batcher")
    time.sleep(unbatched)
    need("enough blocks", lambda: head(0) > blocks + 5, 600)
    stack.power_off(SEQUENCERS, ABOVE_CLIENTS)
    number = head(0) - blocks
    for n in SEQUENCERS:
        call("el", n, "debug_setHead", hex(number), timeout=30)
    stack.start_machines(SEQUENCERS)
    resume_batches(stack)


@fault
def all_restored(stack, seconds):
    """all clients come back with copies of their data that are this old; the blocks since are not on L1"""
    stack.processes.kill("batcher")
    for n in SEQUENCERS:
        stack.processes.stop("el", n)
        stack.run("cp", "-a", "--sparse=always", f"data/el-{n}", f"data/copy-{n}")
        stack.start_clients([n])
        until(stack.in_step, 60, 1)
    time.sleep(seconds)
    stack.power_off(SEQUENCERS)
    for n in SEQUENCERS:
        shutil.rmtree(stack.dir / f"data/el-{n}")
        (stack.dir / f"data/copy-{n}").rename(stack.dir / f"data/el-{n}")
    stack.start_machines(SEQUENCERS)
    resume_batches(stack)


@fault
def lost_raft(stack):
    """the leader's conductor returns without its data"""
    n = stack.leader()
    stack.processes.kill("con", n)
    shutil.rmtree(stack.dir / f"data/con-{n}")
    time.sleep(2)
    stack.processes.start("con", n)


@fault
def empty_follower(stack):
    """a follower's machine returns without any data"""
    n = (stack.leader() + 1) % len(SEQUENCERS)
    stack.power_off([n])
    for what in "con", "el":
        shutil.rmtree(stack.dir / f"data/{what}-{n}")
    stack.start_machines([n])


# ---- L1 and batches ----

@fault
def reorg(stack, depth, how="", delay=0):
    """of L1; how: short (the new branch has one block), or after `delay` a transfer or a kill of the leader"""
    stack.beacon.reorg(depth, refill=how != "short")
    time.sleep(delay)
    if how == "transfer":
        transfers(stack, 1, 0)
    if how == "kill":
        kills(stack, "machine")
    time.sleep(3 * stack.settings.l1_period)


@fault
def while_comparing(stack, name, *arguments):
    """reorgs of one L1 block; as soon as the leader has told op-node to reset, or after 8 of them, another fault"""
    log = NodeLog(stack.processes.log_path("node", stack.leader()))
    for _ in range(8):
        stack.beacon.reorg(1)
        if until(lambda: log.count("asked_to_reset"), 2.6 * stack.settings.l1_period):
            break
    FAULTS[name](stack, *arguments)


@fault
def l1_far(stack, seconds):
    """from now on, each request to L1 takes this much longer"""
    stack.beacon.gates.update(dict.fromkeys(SEQUENCERS, float(seconds)))


@fault
def l1_down(stack, who, how="closed", seconds=45):
    """for the leader or all; closed or hangs"""
    nodes = SEQUENCERS if who == "all" else [stack.leader()]
    stack.beacon.gates.update(dict.fromkeys(nodes, how))
    time.sleep(seconds)
    stack.beacon.gates.update(dict.fromkeys(nodes, "open"))


@fault
def blind_heir(stack, seconds=65):
    """the first follower has had no L1 for a while when the leader's client dies"""
    n = min(set(SEQUENCERS) - {stack.leader()})
    stack.beacon.gates[n] = "closed"
    time.sleep(seconds)
    stack.show()
    kills(stack, "el", 30)
    stack.beacon.gates[n] = "open"


@fault
def throttled(stack, seconds=12):
    """prints how many transactions of 2 kB are in each block; try batcher_flags with low --throttle.* limits"""
    first = head(0)
    traffic.send(5, 2000, seconds)
    print("  ", [int(block("el", 0, number)["size"], 16) // 2100 for number in range(first, head(0))])


@fault
def no_batcher(stack, seconds):
    """try seq_window=20, or node_flags=--sequencer.max-safe-lag=40"""
    stack.processes.kill("batcher")
    time.sleep(seconds)
    stack.show()
    print("   lag:", max(map(head, SEQUENCERS)) - int(block("el", 0, "safe")["number"], 16))
    stack.processes.start("batcher")
