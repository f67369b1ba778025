"""How long a replay of lost blocks takes, beside a bare client that posts as many blocks to a simulated op-node."""
import functools
import subprocess
import time

from restarts import follower
from tools import QuietCluster, begin_load, cl, cpu_seconds, finish_load, processes

LOADS = (("3,600 x 10 KB", 3_600, 10_000), ("360 x 1 MB", 360, 1_000_000))
ROLES = ("leader", "follower")
ROUNDS = 3
RATIO_MAX = 3


def post_seconds(bench, directory, count, size):
    """The time in the calls of a client that has all blocks ready, and posts them over one connection."""
    port, el_port = cl.free_ports(2)

    def status():
        try:
            return cl.rpc(port, "sim_status")
        except OSError:
            return None

    with subprocess.Popen([bench.parent / "bin/op-node-sim", f"--data-dir={directory}", f"--journal={directory}.jsonl",
                           f"--rpc.port={port}", f"--el.port={el_port}", f"--genesis-time={int(time.time())}",
                           "--sequencer.stopped"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as op_node:
        try:
            first = cl.wait_for(status, 20, "op-node-sim")
            calls, _ = finish_load(begin_load(bench, port, "post", size, count, 0, (first["head"], first["head_hash"])))
            if status()["head"] != first["head"] + count:
                raise RuntimeError("op-node-sim has not imported the posted blocks")
        finally:
            op_node.terminate()
    return sum(us for us, _ in calls) / 1e6


def replay_seconds(node, head):
    """Resumes a conductor whose op-node lacks the blocks up to `head`. Returns the time from the first post to the
    last, and the CPU time of each process."""
    pids = {**processes(node), "op-node": node.child_pid("op-node")}
    before = {name: cpu_seconds(pid) for name, pid in pids.items()}
    cl.wait_for(lambda: cl.try_resume(node), 30, f"{node.name} to resume")
    cl.wait_for(lambda: node.node_call("sim_status")["head"] >= head, 300, f"the replay to {node.name}", 0.1)
    cpu = {name: cpu_seconds(pid) - before[name] for name, pid in pids.items()}
    posts = [post for post in node.journal_events("posted") if post["number"] <= head]
    return (posts[-1]["t"] - posts[0]["t"]) / 1000, cpu


def lost_blocks(figures, bench, directory, load, bin_dir=None):
    """The blocks are committed past the op-nodes, so only the conductors have them. The leader goes first, because
    it would otherwise transfer leadership to the follower."""
    name, count, size = load
    with QuietCluster(bench, directory, 3, bin_dir=bin_dir) as quiet:
        for node in quiet.cluster.nodes:
            node.node_call("sim_set", {"no_sync": 1, "last_batched": 1})
        quiet.commit(size, "ssz", count)
        head = quiet.head()[0]
        for role, node in zip(ROLES, (quiet.leader, follower(quiet))):
            figure = f"replay to a {role}, {name}"
            figures.add(f"{figure}: bare client", post_seconds(bench, directory / role, count, size), "s")
            seconds, cpu = replay_seconds(node, head)
            figures.add(figure, seconds, "s")
            for process, used in cpu.items():
                figures.add(f"{figure}: CPU of {process}", used, "s")


def measure(figures, steps, bench, data, quick=False):
    for turn in range(1 if quick else ROUNDS):
        for index, load in enumerate(LOADS):
            steps.run(f"replay of {load[0]}",
                      functools.partial(lost_blocks, figures, bench, data / f"replay-{turn}-{index}", load))


def verdicts(figures):
    """Rows for the table of budgets."""
    rows = []
    for figure in (f"replay to a {role}, {name}" for name, _, _ in LOADS for role in ROLES):
        what, ratio = f"{figure} / bare client", figures.ratio(figure, f"{figure}: bare client")
        if ratio is None:
            rows.append((what, "-", f"<= {RATIO_MAX}", "not measured", ""))
        else:
            rows.append((what, f"{ratio:.3g}", f"<= {RATIO_MAX}", "met" if ratio <= RATIO_MAX else "MISSED", ""))
    return rows
