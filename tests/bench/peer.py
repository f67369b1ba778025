"""Measures another op-conductor beside ours. It uses only what both have: flags, the public RPC, signals, and op-nodes
that run on their own."""
import contextlib
import functools
import itertools
import json
import shutil
import subprocess
import time

import failover
import outside
import traffic
from commits import add_latency, counts
from report import COMPARED_SIZES
from tools import SIZES, Floors, begin_load, cl, cpu_seconds, finish_load, percentile, pss_mb

SIDES = ("ours", "peer")
# As JSON this is what a body of 5 MiB holds, the Go op-conductor's limit.
SIZE_MAX = 2_000_000
LOADS = [("idle", 1000, 1000), ("1 s x 100 KB", 1000, 100_000)]
START_S = 60  # the Go op-conductor asks its op-node every five seconds until it answers


def version(executable):
    """The first line that the executable prints for --version."""
    out = subprocess.run([executable, "--version"], capture_output=True, text=True, timeout=10, check=True).stdout
    return (out.splitlines() or ["of no version"])[0]


def wait_built(node, number):
    """Asks op-node, which adopts its block only when the conductor has committed it."""
    cl.wait_for(lambda: node.node_call("sim_status")["head"] >= number, START_S, f"block {number}")


class EitherNode(outside.OutsideNode):
    """A node of our op-conductor or of the other one."""

    def command(self, bootstrap=False, extra=(), sim_extra=()):
        whole = super().command(bootstrap, [*extra, f"--rollup.config={self.dir / 'rollup.json'}"], sim_extra)
        return [str(self.cluster.executable), *whole[1:]]

    def start(self, bootstrap=False, extra=(), sim_extra=()):
        """Starts op-node first: the Go op-conductor gives up when op-node does not answer."""
        self.start_op_node("--sequencer.stopped")
        (self.dir / "rollup.json").write_text(json.dumps(self.node_call("optimism_rollupConfig")), encoding="utf-8")
        super().start(bootstrap, extra, sim_extra)

    def try_status(self):
        """The part of our conductor_status that every op-conductor can tell. The head is op-node's."""
        healthy = cl.answers(self, "conductor_sequencerHealthy")
        if healthy is None:
            return None
        try:
            head = self.node_call("optimism_syncStatus", timeout=2.0)["unsafe_l2"]
        except (OSError, cl.RpcError):
            return None
        return {"unsafe_head": head, "node_head": head, "ready_reason": "ready" if healthy else "unhealthy"}

    def kill_all(self):
        self.kill_tree()
        self.stop_op_node()

    def processes(self):
        return [self.process.pid, *cl.descendants(self.process.pid)]


class EitherCluster(cl.Cluster):
    """A cluster of either op-conductor, beside op-nodes that run on their own."""

    def __init__(self, executable, directory, bin_dir, **options):
        super().__init__(directory, bin_dir=bin_dir, **options)
        self.executable = executable
        self.nodes = [EitherNode(self, n.index, (n.rpc_port, n.consensus_port, n.node_port, n.el_port)) for n in self.nodes]

    def gather(self):
        """Starts all nodes and adds them to the first one's cluster. Returns the first one."""
        self.start()
        first = self.nodes[0]
        first.wait_leading(START_S)
        for n in self.nodes[1:]:
            cl.wait_for(lambda n=n: cl.answers(n, "conductor_leader") is not None, START_S, f"the RPC of {n.name}")
            first.call("conductor_addServerAsVoter", n.name, n.consensus_addr, 0)
        return first

    def begin_chain(self):
        """Gathers the nodes, and returns the first one when it has committed some blocks. Starts its sequencer by hand,
        because the Go op-conductor starts none before it has seen a block."""
        first = self.gather()
        first.node_call("admin_startSequencer", first.node_call("sim_status")["head_hash"])
        wait_built(first, 3)
        return first

    def form(self, step=lambda text: None):
        self.begin_chain()
        for n in self.nodes:
            cl.wait_for(lambda n=n: cl.try_resume(n), START_S, f"{n.name} to resume")

    def destroy(self):
        super().destroy()
        for n in self.nodes:
            n.stop_op_node()


def stop_chain(cluster):
    """Begins the chain of a cluster that has --paused, and hands it over to commit_load. Returns the head."""
    first = cluster.begin_chain()
    # Ours takes no blocks from commit_load while its cluster is new. A resume, and a block after it, end that.
    cl.wait_for(lambda: cl.try_resume(first), START_S, f"{first.name} to resume")
    wait_built(first, first.node_call("sim_status")["head"] + 2)
    first.call("conductor_pause")
    first.node_call("admin_stopSequencer")
    head = first.node_call("optimism_syncStatus")["unsafe_l2"]
    return head["number"], head["hash"]


class Paused:
    """A paused cluster. Its blocks come from commit_load."""

    def __init__(self, name, executable, bench, directory):
        self.name, self.bench = name, bench
        self.cluster = EitherCluster(executable, directory, bench.parent / "bin", flags=["--paused"])
        try:
            self.head = stop_chain(self.cluster)
        except BaseException:  # nobody else has this cluster yet
            self.cluster.destroy()
            raise

    def commit(self, size, count):
        process = begin_load(self.bench, self.cluster.wait_leader().rpc_port, "json", size, count, 2, self.head)
        samples, self.head = finish_load(process)
        return samples

    def cost(self):
        """CPU seconds until now, and PSS, of all conductors."""
        pids = [pid for n in self.cluster.nodes for pid in n.processes()]
        return sum(map(cpu_seconds, pids)), sum(map(pss_mb, pids))


def commit_rounds(figures, bench, directory, executables, quick, only_commits):
    sides = []
    try:
        for name in SIDES:
            sides.append(Paused(name, executables[name], bench, directory / f"{name}-paused"))
        for turn in range(2 if quick else 6):
            for label, count in counts(quick).items():
                is_wanted = label in COMPARED_SIZES if only_commits else SIZES[label] <= SIZE_MAX
                # They take turns: small commits right after large ones are a tenth slower.
                for side in sides[::-1 if turn % 2 else 1] if is_wanted else ():
                    before, _ = side.cost()
                    add_latency(figures, f"{side.name}: commit json {label}", side.commit(SIZES[label], count))
                    figures.add(f"{side.name}: CPU of three per commit json {label}", 1000 * (side.cost()[0] - before) / count, "ms")
                if label in COMPARED_SIZES:
                    bare = Floors(bench, directory).commit(SIZES[label], count, 2)
                    figures.add(f"floor commit {label} p50", percentile(bare, 0.5) / 1000, "ms")
            for side in () if only_commits else sides:
                port = side.cluster.wait_leader().rpc_port
                for what in ("conductor_leader", "proxied optimism_syncStatus"):
                    rate, p99 = traffic.wrk(port, traffic.METHODS[what], 1 if quick else 3)
                    figures.add(f"{side.name}: {what}, {traffic.CONNECTIONS} connections", rate, "/s")
                    figures.add(f"{side.name}: {what}, {traffic.CONNECTIONS} connections p99", p99, "ms")
        for side in sides:
            figures.add(f"{side.name}: PSS of three after the commits", side.cost()[1], "MB")
    finally:
        for side in sides:
            side.cluster.destroy()


def release_rounds(figures, bench, directory, previous, quick):
    """Compares our commits with those of the previous release's build.

    The difference is small, and one cluster can be a few percent faster than another of the same build for its whole
    life. So the rounds are spread over several pairs of clusters.
    """
    executables = [("this release", bench.parent / "bin/op-conductor"), ("previous release", previous / "bin/op-conductor")]
    for pair in range(1 if quick else 4):
        with contextlib.ExitStack() as stack:
            sides = []
            for name, executable in executables[::-1 if pair % 2 else 1]:
                sides.append(Paused(name, executable, bench, directory / f"{name.split()[0]}-release"))
                stack.callback(shutil.rmtree, sides[-1].cluster.dir, ignore_errors=True)
                stack.callback(sides[-1].cluster.destroy)
            for turn, (label, count) in itertools.product(range(6), counts(quick, COMPARED_SIZES).items()):
                for side in sides[::-1 if turn % 2 else 1]:
                    add_latency(figures, f"{side.name}: commit json {label}", side.commit(SIZES[label], count // 2))


def node_kill(lead):
    lead.kill_all()
    return lead.start


def conductor_kill(lead):
    """Its op-node lives on, and is stopped when the conductor is back."""
    lead.kill_tree()

    def heal():
        lead.stop_op_node()
        lead.start()

    return heal


def node_hang(lead):
    return failover.hang([*lead.processes(), lead.op_node.pid])


FAULTS = {"planned transfer": failover.transfer, "conductor killed": conductor_kill, "node killed": node_kill, "node hangs": node_hang}


def failovers(figures, name, executable, bin_dir, directory, trials):
    with EitherCluster(executable, directory, bin_dir, block_time_ms=failover.BLOCK_MS, payload_bytes=100_000) as cluster:
        cluster.form()
        failover.run_trials(figures, cluster, {f"{name}: {what}": fault for what, fault in FAULTS.items()}, trials)


def costs(figures, name, executable, bin_dir, directory, seconds):
    for load, block_ms, payload_bytes in LOADS:
        with EitherCluster(executable, directory / load.replace(" ", "-"), bin_dir, block_time_ms=block_ms,
                           payload_bytes=payload_bytes) as cluster:
            cluster.form()
            lead = failover.wait_settled(cluster)
            time.sleep(3)
            pids = {n: n.processes() for n in cluster.nodes}
            before = {n: sum(map(cpu_seconds, of)) for n, of in pids.items()}
            start = time.monotonic()
            time.sleep(seconds)
            took = time.monotonic() - start
            for n, of in pids.items():
                role = "leader" if n is lead else "follower"
                figures.add(f"{name}: {load}: {role} CPU", 100 * (sum(map(cpu_seconds, of)) - before[n]) / took, "%")
                figures.add(f"{name}: {load}: {role} PSS", sum(map(pss_mb, of)), "MB")


def compare(figures, steps, bench, directory, executable, quick, only_commits=False):
    bin_dir = bench.parent / "bin"
    executables = {"ours": bin_dir / "op-conductor", "peer": executable}
    steps.run("commits and questions, both", lambda: commit_rounds(figures, bench, directory, executables, quick, only_commits))
    for name, path in () if only_commits else executables.items():
        steps.run(f"cost, {name}", functools.partial(
            costs, figures, name, path, bin_dir, directory / f"{name}-cost", 5 if quick else 30))
        steps.run(f"failover, {name}", functools.partial(
            failovers, figures, name, path, bin_dir, directory / f"{name}-failover", 2 if quick else 10))
