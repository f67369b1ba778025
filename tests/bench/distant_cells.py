"""The measurements of tests/bench/distances. Each cell has a cluster, a packet network and a process of its own."""
import contextlib
import ctypes
import dataclasses
import pathlib
import statistics
import subprocess
import time

from failover import FAULTS, trial, wait_settled  # This import also puts tests/devnet and tests/chaos on the path.
import namespaces
import peer
import wan
from tools import begin_load, cl, finish_load

BLOCK_S = 1
COMMIT_TIMEOUT_MS = 1000  # This is the default of op-node.
MEDIAN_COMMITS = 21
LADDER_BYTES = (25_000, 100_000, 250_000, 500_000, 1_000_000, peer.SIZE_MAX)
HEAVY_LOSS = 0.02
HEAVY_LOSS_S = 30


@dataclasses.dataclass(frozen=True)
class Cell:
    """Three voters with the same link between each two. With `peer`, they run that Go op-conductor instead of ours."""

    build_dir: pathlib.Path
    rtt_ms: int
    timeout_ms: int
    loss: float = 0
    has_bbr: bool = True
    peer: pathlib.Path | None = None

    def __str__(self):
        who = "Go" if self.peer else f"election timeout {self.timeout_ms} ms, {'BBR' if self.has_bbr else 'CUBIC'}"
        return f"{self.rtt_ms} ms, {self.loss:.1%} loss, {who}"

    def flags(self):
        # Go's election timeout is 1 s, and its lease must not be longer. Its default lease of 500 ms would end sooner.
        return ["--raft.lease-timeout=1s" if self.peer else f"--raft.heartbeat-timeout={self.timeout_ms}ms"]


def enter_namespace(file):
    if ctypes.CDLL(None, use_errno=True).setns(file.fileno(), namespaces.CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), f"cannot enter {file.name}")


class DistantNode(peer.EitherNode):
    """Its conductor and its op-node are separate commands. Both inherit the namespace, so neither needs a prefix."""

    namespace = None

    def start_op_node(self, *args):
        super().start_op_node(f"--conductor.rpc=http://{self.host}:{self.rpc_port}", *args)

    def start(self, bootstrap=False, extra=(), sim_extra=()):
        self.enter = []
        with open("/proc/thread-self/ns/net", "rb") as home, open(self.namespace, "rb") as own:
            enter_namespace(own)
            try:
                super().start(bootstrap, extra, sim_extra)
            finally:
                enter_namespace(home)


class Committer:
    """Commits one block a second to a paused cluster, in place of op-node."""

    def __init__(self, cell, cluster):
        self.bench = cell.build_dir / "bench"
        self.head = peer.stop_chain(cluster)
        lead = cluster.wait_leader()
        self.endpoint = f"{lead.host}:{lead.rpc_port}"
        self.due = time.monotonic()

    def commit(self, size):
        """Returns the milliseconds that the commit took. Raises RuntimeError if the conductor refuses it."""
        self.due = max(self.due + BLOCK_S, time.monotonic())
        time.sleep(max(0, self.due - time.monotonic()))
        process = begin_load(self.bench, self.endpoint, "json", size, 1, 0, self.head)
        [(microseconds, _)], self.head = finish_load(process)
        return microseconds / 1000


@contextlib.contextmanager
def committing(cell, directory):
    bin_dir = cell.build_dir / "bin"
    cluster = peer.EitherCluster(cell.peer or bin_dir / "op-conductor", directory, bin_dir, payload_bytes=1000,
                                 flags=["--paused", *cell.flags()])
    cluster.nodes = [DistantNode(cluster, n.index, (n.rpc_port, n.consensus_port, n.node_port, n.el_port))
                     for n in cluster.nodes]
    with wan.ClusterNetwork(cluster, cell.build_dir, cell.has_bbr) as network, cluster:
        for node in cluster.nodes:
            node.namespace = network.find_host(node).namespace
        network.set_all_links(rtt_ms=cell.rtt_ms)
        committer = Committer(cell, cluster)
        network.set_all_links(rtt_ms=cell.rtt_ms, loss=cell.loss)
        yield committer


def measure_medians(cell, directory, sizes):
    """Returns the median commit of each size, in round trips."""
    with committing(cell, directory) as committer:
        return [statistics.median(committer.commit(size) for _ in range(MEDIAN_COMMITS)) / cell.rtt_ms
                for size in sizes]


def climb(committer, sizes, blocks):
    """Returns the last size before a commit fails or is late, or 0, and what has ended the climb."""
    largest, slowest_ms = 0, 0
    for size in sizes:
        for number in range(1, blocks + 1):
            try:
                slowest_ms = max(slowest_ms, committer.commit(size))
            except (RuntimeError, subprocess.TimeoutExpired) as error:
                return largest, f"block {number} of {size} bytes: {str(error).strip().splitlines()[-1][-120:]}"
            if slowest_ms > COMMIT_TIMEOUT_MS:
                return largest, f"block {number} of {size} bytes took {slowest_ms:.0f} ms"
        largest = size
    return largest, f"the slowest commit took {slowest_ms:.0f} ms"


def find_largest_block(cell, directory, blocks):
    with committing(cell, directory) as committer:
        return climb(committer, LADDER_BYTES, blocks)


def try_first_block(cell, directory, size):
    """The leader's connections have carried only small entries, like those of a follower that has just been elected."""
    with committing(cell, directory) as committer:
        return climb(committer, [size], 1)


def highest_term(cluster):
    return max(status["term"] for node in cluster.nodes if (status := node.try_status()))


def measure_failovers(cell, directory, trials):
    """Returns the milliseconds of each trial by fault, and then the elections and the longest gap under heavy loss."""
    cluster = cl.Cluster(directory, bin_dir=cell.build_dir / "bin", block_time_ms=1000 * BLOCK_S,
                         payload_bytes=100_000, flags=cell.flags())
    with wan.ClusterNetwork(cluster, cell.build_dir, cell.has_bbr) as network, cluster:
        network.set_all_links(rtt_ms=cell.rtt_ms)
        cluster.start()
        cluster.form()
        took_ms = {fault: [] for fault in FAULTS}
        for _ in range(trials):
            for fault, inject in FAULTS.items():
                took_ms[fault].append(trial(cluster, inject)[0])
        wait_settled(cluster)
        cluster.wait_blocks(5, 60)  # Otherwise the gap of the last fault would count as one under loss.
        network.set_all_links(rtt_ms=cell.rtt_ms, loss=HEAVY_LOSS)
        term, start_ms = highest_term(cluster), int(time.time() * 1000)
        time.sleep(HEAVY_LOSS_S)
        elections = highest_term(cluster) - term
        gap_ms = cluster.check_journals("--between", start_ms, int(time.time() * 1000))["longest_gap_ms"]
        cluster.stop()
        cluster.check_journals()
    return took_ms, elections, gap_ms
