"""What all parts of the benchmark use: figures, the speed of the machine itself, CPU and memory of processes,
clusters."""
import http.client
import math
import pathlib
import re
import socket
import statistics
import subprocess
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/devnet"))
import cluster as cl

SIZES = {"1 KB": 1_000, "10 KB": 10_000, "100 KB": 100_000, "1 MB": 1_000_000, "2 MB": 2_000_000,
         "5 MB": 5_000_000, "10 MB": 10_000_000}
STAGES = ("body", "parse", "hand_over", "propose", "quorum", "apply", "answer")


def percentile(values, share):
    """The value below which that share of the values lies."""
    ordered = sorted(values)
    return ordered[max(0, math.ceil(share * len(ordered)) - 1)]


class Figures:
    """Named figures. Each has one value per round; the median counts."""

    def __init__(self):
        self.values = {}
        self.units = {}

    def add(self, name, value, unit):
        self.values.setdefault(name, []).append(value)
        self.units[name] = unit

    def get(self, name):
        return statistics.median(self.values[name]) if name in self.values else None

    def ratio(self, above, below):
        """The median of the rounds' ratios, because the machine's speed varies less within a round."""
        rounds = [a / b for a, b in zip(self.values.get(above, ()), self.values.get(below, ())) if b]
        return statistics.median(rounds) if rounds else None

    def spread(self, name):
        return min(self.values[name]), max(self.values[name])

    def as_json(self):
        return {name: {"value": self.get(name), "unit": self.units[name], "rounds": [round(v, 4) for v in rounds]}
                for name, rounds in self.values.items()}


ZEROED_BYTES = 16 << 20  # ahead of the Raft log


class Floors:
    """What this machine can do at best, without op-conductor."""

    def __init__(self, tools, directory):
        self.tools = tools
        self.dir = directory

    def _numbers(self, processes):
        values = []
        for p in processes:
            out, _ = p.communicate(timeout=120)
            if p.returncode:
                raise RuntimeError(f"{p.args[0]} failed")
            values += [float(x) for x in out.split()]
        return values

    def disk(self, size, writers, count, mode="rewrite"):
        """Microseconds per durable write, with so many writers at once on the same disk."""
        start = time.monotonic_ns() + 400_000_000
        return self._numbers([subprocess.Popen(
            [self.tools / "disk_floor", self.dir / f"floor-{i}", str(size), str(count), mode, str(start)],
            stdout=subprocess.PIPE, text=True) for i in range(writers)])

    def commit(self, size, count, gap_ms):
        """Microseconds for moving each block along the path of a commit. Like the conductor, it overwrites zeroed
        space only if the whole series fits into that."""
        mode = "rewrite" if size * count <= ZEROED_BYTES else "fresh"
        return self._numbers([subprocess.Popen([self.tools / "commit_floor", self.dir, str(size), str(count), str(gap_ms), mode],
                                               stdout=subprocess.PIPE, text=True)])

    def wire(self, kind, size, count):
        return self._numbers([subprocess.Popen([self.tools / "wire_floor", kind, str(size), str(count)],
                                               stdout=subprocess.PIPE, text=True)])

    def receive(self, size, count, gap_ms):
        """Microseconds of CPU time for only receiving each JSON commit of that size."""
        with socket.create_server(("127.0.0.1", 0)) as listener:
            listener.settimeout(30)
            load = begin_load(self.tools, listener.getsockname()[1], "json", size, count, gap_ms, (0, "0x" + "00" * 32))
            with listener.accept()[0] as connection:
                values = self._numbers([subprocess.Popen([self.tools / "wire_floor", "http", str(2 * size + 65536), str(count)],
                                                         stdin=connection, stdout=subprocess.PIPE, text=True)])
        finish_load(load)
        return values


# ---- what processes cost ----


def cpu_seconds(pid):
    """CPU time of all threads of a process."""
    total = 0
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        try:
            total += int((task / "schedstat").read_text().split()[0])
        except (OSError, ValueError):
            pass
    return total / 1e9


def wake_ups(pid):
    """How often the threads of a process have slept."""
    return sum(int(re.search(r"^voluntary_ctxt_switches:\s+(\d+)", status.read_text(), re.M)[1])
               for status in pathlib.Path(f"/proc/{pid}/task").glob("*/status"))


def pss_mb(pid):
    match = re.search(r"^Pss:\s+(\d+) kB", pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text(), re.M)
    return int(match.group(1)) / 1024


def processes(node):
    """Our processes of a node: name to pid."""
    found = {c["name"]: c["pid"] for c in node.status()["children"] if c["name"] != "op-node" and c["pid"]}
    found["supervisor"] = node.process.pid
    return found


def watch_cost(nodes, seconds):
    """For each process of each node: CPU over that time in percent of one core, PSS at its end in MB, and wake-ups
    per second."""
    pids = {n.name: processes(n) for n in nodes}
    before = {n: {p: cpu_seconds(pid) for p, pid in of.items()} for n, of in pids.items()}
    slept = {pid: wake_ups(pid) for of in pids.values() for pid in of.values()}
    start = time.monotonic()
    time.sleep(seconds)
    took = time.monotonic() - start
    return {n: {p: (100 * (cpu_seconds(pid) - before[n][p]) / took, pss_mb(pid), (wake_ups(pid) - slept[pid]) / took)
                for p, pid in of.items()} for n, of in pids.items()}


# ---- clusters ----

LOAD_LIMIT_S = 240  # for one series of commits


def begin_load(tools, port, kind, size, count, gap_ms, head):
    return subprocess.Popen([tools / "commit_load", str(port), kind, str(size), str(count), str(gap_ms), str(head[0]), head[1]],
                            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def finish_load(process):
    """Returns [(microseconds, wall clock ms at the end)] of each commit, and the new head."""
    try:
        out, err = process.communicate(timeout=LOAD_LIMIT_S)
    except subprocess.TimeoutExpired:
        process.kill()
        process.communicate()
        raise
    if process.returncode:
        raise RuntimeError(f"commits failed: {err}")
    *lines, head = out.splitlines()
    return [tuple(float(x) for x in line.split()) for line in lines], tuple(head.split()[1:])


def build_first_block(nodes):
    """A new cluster takes its first block only of a sequencer of its own. Afterwards its conductors are paused, and no
    op-node sequences."""
    lead, *others = nodes
    for n in others:
        n.call("conductor_pause")  # so that the leader keeps leading when its sequencer is stopped
    cl.wait_for(lambda: cl.try_resume(lead), 30, f"{lead.name} to resume")
    cl.wait_for(lambda: lead.status()["unsafe_head"], 60, "the first block")
    lead.call("conductor_pause")
    lead.node_call("admin_stopSequencer")


class QuietCluster:
    """A cluster of paused conductors. Their op-nodes do not sequence; the blocks come from commit_load."""

    def __init__(self, tools, directory, nodes, extra=(), bin_dir=None):
        self.tools = tools
        self.extra = list(extra)
        self.cluster = cl.Cluster(directory, nodes=nodes, bin_dir=bin_dir or tools.parent / "bin", block_time_ms=1000)
        self.metrics_ports = cl.free_ports(nodes)

    def __enter__(self):
        try:
            self._form()
        except BaseException:
            self.cluster.destroy()
            raise
        return self

    def __exit__(self, *_):
        self.cluster.destroy()

    def start(self, node):
        node.start(bootstrap=node.index == 0 and not node.raft_dir.exists(), extra=[
            "--metrics.enabled", "--metrics.addr=127.0.0.1", f"--metrics.port={self.metrics_ports[node.index]}",
            *self.extra])

    def _form(self):
        first = self.cluster.nodes[0]
        for n in self.cluster.nodes:
            self.start(n)
        first.wait_leading(30)
        for n in self.cluster.nodes[1:]:
            n.wait_rpc(30)
            first.call("conductor_addServerAsVoter", n.name, n.consensus_addr, 0)
        cl.wait_for(lambda: all(s["record"] for s in first.status()["servers"]), 30, "every member's record")
        build_first_block(self.cluster.nodes)

    @property
    def leader(self):
        return self.cluster.wait_leader()

    def commit(self, size, kind, count, gap_ms=0):
        """Returns [(microseconds, wall clock ms at the end)]."""
        return self.finish(self.begin(size, kind, count, gap_ms))

    def begin(self, size, kind, count, gap_ms=0):
        lead = self.leader
        return begin_load(self.tools, lead.rpc_port, kind, size, count, gap_ms, self.head())

    @staticmethod
    def finish(process):
        return finish_load(process)[0]

    def head(self):
        """Number and hash of the newest block."""
        head = cl.wait_for(lambda: (s := self.leader.try_status()) and (s["unsafe_head"] or s["node_head"]), 20, "a head")
        return head["number"], head["hash"]

    def stage_sums(self):
        """Seconds spent in each stage, and number of commits, since the leader's rpcd started."""
        conn = http.client.HTTPConnection("127.0.0.1", self.metrics_ports[self.leader.index], timeout=5)
        conn.request("GET", "/metrics")
        text = conn.getresponse().read().decode()
        conn.close()
        sums = {s: float(v) for s, v in
                re.findall(r'^op_conductor_commit_stage_duration_seconds_sum\{stage="(\w+)"\} (\S+)', text, re.M)}
        disk = re.search(r"^op_conductor_raft_log_store_duration_seconds_sum (\S+)\n\w+_count (\d+)", text, re.M)
        count = re.search(r'^op_conductor_commit_stage_duration_seconds_count\{stage="answer"\} (\d+)', text, re.M)
        return sums, (float(disk.group(1)), int(disk.group(2))) if disk else (0.0, 0), int(count.group(1)) if count else 0

    def caught_up(self, node):
        status = node.try_status()
        return status and status["unsafe_head"] and status["unsafe_head"]["number"] == self.head()[0]
