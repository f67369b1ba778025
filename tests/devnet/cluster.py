"""A cluster of conductors on this machine, each with a managed op-node-sim. packaging/devnet and the tests use it to start
nodes, form the cluster over the public RPC, ask nodes and kill their processes.

Everything listens on loopback, on ports that were free when the cluster was made.
"""
import base64
import collections
import contextlib
import fcntl
import functools
import hmac
import importlib.machinery
import json
import os
import pathlib
import random
import signal
import socket
import subprocess
import sys
import threading
import time
import types

import plain_http

ROOT = pathlib.Path(__file__).resolve().parents[2]
# The kernel picks the ports of outgoing connections above this range, so a restarted node finds its ports free. Each test
# process takes one share of the range, so that two of them never pick the same ports.
PORT_RANGE = range(15000, 32000)
PORT_SHARES = 34
wait_factor = 1  # See longer_waits.
HEIGHT_POLL_S = 0.1  # a block height is not a transient state, so it needs no fast polling
LIKES = ("op-node", "follow", "elsync", "kona", "base")  # op-node-sim --like
SIMULATOR = os.environ.get("OC_SIMULATOR")  # tests/run gives all clusters the op-node-sim without sanitizers
JOURNAL_CHECK = ROOT / "tests/op_node_simulator/journal-check"
LONG_JOURNALS_BYTES = 4 << 20
L1_RETURN_MARK = 2**64 - 1  # in the file of op-node-sim's L1 (tests/op_node_simulator/l1.c)


class RpcError(Exception):
    """The server answered with a JSON-RPC error."""

    def __init__(self, error):
        super().__init__(error.get("message", str(error)))
        self.code = error.get("code")


# A conductor answers every request within 25 s. Most answers come at once, but a resume may first watch op-node for 4 s.
ANSWER_TIMEOUT_S = 30.0


def make_jwt(secret):
    """A JSON web token as for the Engine API."""

    def encode(data):
        return base64.urlsafe_b64encode(data).rstrip(b"=")

    text = encode(b'{"alg":"HS256","typ":"JWT"}') + b"." + encode(json.dumps({"iat": int(time.time())}).encode())
    return (text + b"." + encode(hmac.new(secret, text, "sha256").digest())).decode()


def rpc_response(port, method, *params, timeout=5.0, host="127.0.0.1", secret=None):
    """Returns the HTTP status and the whole response of a JSON-RPC call. Raises OSError if that is not JSON."""
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": list(params)})
    status, text = plain_http.post_json(host, port, body.encode(), timeout, make_jwt(secret) if secret else None)
    try:
        return status, json.loads(text)
    except ValueError as e:
        raise OSError(f"{method}: not JSON: {text[:80]!r}") from e


def rpc(port, method, *params, timeout=5.0, host="127.0.0.1", secret=None):
    """One JSON-RPC call, with a token if there is a secret. Raises RpcError, or OSError when there is no answer."""
    _, answer = rpc_response(port, method, *params, timeout=timeout, host=host, secret=secret)
    if "error" in answer:
        raise RpcError(answer["error"])
    return answer["result"]


# Ports are bound some time after they were picked: no other thread may pick them meanwhile.
ports_lock = threading.Lock()
ports_given = collections.deque(maxlen=300)  # the oldest may be given again
ports_share = None  # (range, the locked file that keeps others out of it)


def take_share():
    """This process's share of the ports, until it ends. The lock goes with the process, however it ends."""
    size = len(PORT_RANGE) // PORT_SHARES
    directory = pathlib.Path(f"/tmp/op-conductor-ports-{os.getuid()}")  # Runs with different TMPDIRs share the ports.
    directory.mkdir(mode=0o700, exist_ok=True)
    for number in random.sample(range(PORT_SHARES), PORT_SHARES):
        file = open(directory / str(number), "w", encoding="ascii")
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except OSError:
            file.close()
            continue
        return PORT_RANGE[number * size:(number + 1) * size], file
    raise RuntimeError(f"{PORT_SHARES} others use all ports: see {directory}")


def free_ports(count):
    """Ports that can be bound now, all different, and different from those of earlier calls."""
    global ports_share
    with ports_lock:
        ports_share = ports_share or take_share()
        found = find_ports(count, ports_share[0])
        ports_given.extend(found)
        return found


def find_ports(count, share):
    found, sockets = [], []
    try:
        for port in random.sample(share, len(share)):
            if port in ports_given:
                continue
            s = socket.socket()
            sockets.append(s)
            # A child that another thread forks now holds a copy until it executes something: with this option,
            # which every server sets as well, only a copy that listens would be in the way, and none does.
            s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                s.bind(("127.0.0.1", port))
            except OSError:
                continue
            found.append(port)
            if len(found) == count:
                return found
        raise RuntimeError("no free loopback ports")
    finally:
        for s in sockets:
            s.close()


def descendants(pid):
    """All live children of a process, and theirs."""
    found = []
    try:
        tasks = os.listdir(f"/proc/{pid}/task")
    except OSError:
        return found
    for task in tasks:
        try:
            children = pathlib.Path(f"/proc/{pid}/task/{task}/children").read_text().split()
        except OSError:
            continue
        for child in children:
            found.append(int(child))
            found += descendants(int(child))
    return found


def start_of(pid):
    """When a process began (in ticks since boot), which tells it from a later one with the same pid. None when it has ended,
    also when it is still a zombie."""
    try:
        stat = pathlib.Path(f"/proc/{pid}/stat").read_text()
    except OSError:
        return None
    fields = stat.rsplit(")", 1)[1].split()
    # The main thread can be a zombie while other threads still hold the ports.
    return None if fields[0] in "ZX" and int(fields[17]) <= 1 else int(fields[19])


def is_running(pid):
    return start_of(pid) is not None


def send_signal(pid, number):
    try:
        os.kill(pid, number)
    except ProcessLookupError:
        pass


class Node:
    """One conductor with its op-node-sim."""

    def __init__(self, cluster, index, ports):
        self.cluster = cluster
        self.name = f"sequencer-{index + 1}"
        self.host = "127.0.0.1"
        self.enter = []  # nsenter and its arguments, if the node has a network of its own
        self.index = index
        self.rpc_port, self.consensus_port, self.node_port, self.el_port = ports
        self.advertised_port = 0  # of a proxy in front of the consensus port; 0: none
        self.flashblocks_port = self.relay_port = 0  # where op-node-sim publishes, and where the conductor relays; 0: nowhere
        self.dir = cluster.dir / self.name
        self.raft_dir = self.dir / "raft"
        self.log_path = self.dir / "op-conductor.log"
        self.journal = self.dir / "journal.jsonl"
        self.l1_source = None  # another node, whose view of L1 this conductor asks
        self.process = None
        self.all_pids = {}  # pid: when it began
        self.preloaded = None  # preload.Clock or the like: executables and environment of its own

    @property
    def consensus_addr(self):
        return f"{self.host}:{self.advertised_port or self.consensus_port}"

    @property
    def relay_url(self):
        return f"ws://{self.host}:{self.relay_port}/ws"

    def command(self, bootstrap=False, extra=(), sim_extra=()):
        c = self.cluster
        bin_dir = self.preloaded.bin_dir if self.preloaded else c.bin_dir
        peers = []
        for other in c.nodes:
            if other is not self:
                peers += ["--peer", f"http://{other.host}:{other.node_port}"]
        if self.relay_port:
            extra = [f"--websocket.server-addr={self.host}", f"--websocket.server-port={self.relay_port}", *extra]
        if self.flashblocks_port:
            extra = [f"--rollupboost.ws-url=ws://{self.host}:{self.flashblocks_port}", *extra]
            sim_extra = [f"--flashblocks.port={self.flashblocks_port}", *sim_extra]
        if c.like != LIKES[0]:  # the simulators of earlier releases lack these flags
            # A conductor reads the sync mode from the command.
            sim_extra = ["--syncmode=execution-layer" if c.like == "elsync" else f"--like={c.like}", *sim_extra]
        if c.engine_rpc:
            secret = c.dir / "engine.hex"
            extra = [f"--engine.rpc=http://{self.host}:{self.el_port}/engine", f"--engine.jwt-secret={secret}", *extra]
            sim_extra = [f"--l2.jwt-secret={secret}", *sim_extra]
        return [
            *self.enter, str(bin_dir / "op-conductor"),
            f"--consensus.addr={self.host}", f"--consensus.port={self.consensus_port}",
            *([f"--consensus.advertised={self.consensus_addr}"] if self.advertised_port else []),
            f"--raft.server.id={self.name}", f"--raft.storage.dir={self.raft_dir}",
            f"--node.rpc=http://{self.host}:{self.node_port}", f"--execution.rpc=http://{self.host}:{self.el_port}",
            f"--rpc.addr={self.host}", f"--rpc.port={self.rpc_port}",
            "--healthcheck.interval=1", "--healthcheck.unsafe-interval=10", "--healthcheck.min-peer-count=1",
            *(["--raft.bootstrap"] if bootstrap else []), *c.timing, *c.flags, *extra,
            "--", str(SIMULATOR or c.bin_dir / "op-node-sim"),
            f"--rpc.addr={self.host}", f"--rpc.port={self.node_port}", f"--el.port={self.el_port}", f"--data-dir={self.dir / 'node'}",
            f"--journal={self.journal}", f"--name={self.name}", f"--genesis-time={c.genesis_time}",
            f"--block-time-ms={c.block_time_ms}", f"--payload-bytes={c.payload_bytes}", *peers, *c.sim_extra, *sim_extra,
        ]

    def is_witness(self, extra=()):
        return "--raft.witness" in self.command(extra=extra)

    def l1_url(self, extra=()):
        """Its op-node-sim serves L1, too. A witness has none, and asks that of the first sequencer."""
        source = self.l1_source or self
        if source is self and self.is_witness(extra):
            source = next(n for n in self.cluster.nodes if n is not self and not n.is_witness())
        return f"http://{source.host}:{source.node_port}/l1"

    def start(self, bootstrap=False, extra=(), sim_extra=()):
        self.dir.mkdir(parents=True, exist_ok=True)
        if self.cluster.l1_rpc:
            extra = [f"--l1.rpc={self.l1_url(extra)}", *extra]
        batcher = self.cluster.batchers.environment(self, extra) if self.cluster.batchers else {}
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(self.command(bootstrap, extra, sim_extra), stdin=subprocess.DEVNULL,
                                            stdout=log, stderr=log, start_new_session=True,
                                            env={**os.environ, **batcher, **(self.preloaded.env if self.preloaded else {})})
        self.note_pids()

    def note_pids(self):
        """Remembers the processes of this node, so that those left over can be found later."""
        if self.process and self.process.poll() is None:
            self.all_pids |= {pid: start_of(pid) for pid in (self.process.pid, *descendants(self.process.pid))}

    def running(self):
        return self.process is not None and self.process.poll() is None

    def call(self, method, *params, timeout=ANSWER_TIMEOUT_S):
        return rpc(self.rpc_port, method, *params, timeout=timeout, host=self.host, secret=self.cluster.secret)

    def node_call(self, method, *params, timeout=5.0):
        return rpc(self.node_port, method, *params, timeout=timeout, host=self.host)

    def ctl(self, *args, code=0, rpc=None):
        """Runs conductorctl on this node, without a terminal, and checks its exit code unless `code` is None. Returns what it
        printed, for --json only its stdout. `rpc`: where to ask instead of the node's RPC port."""
        secret = {"OP_CONDUCTOR_RPC_JWT_SECRET": str(self.cluster.dir / "jwt.hex")} if self.cluster.secret else {}
        if code == 0 and "adopt-head" in args and "--dry-run" not in args and ("--force" in args or "majority" in args):
            self.cluster.note_forced()
        out = subprocess.run([self.cluster.bin_dir / "conductorctl", "--rpc", rpc or f"http://{self.host}:{self.rpc_port}", *args],
                             env={**os.environ, **secret}, stdin=subprocess.DEVNULL, capture_output=True, errors="replace", timeout=60, check=False)
        text = out.stdout if "--json" in args else out.stdout + out.stderr
        assert code in (None, out.returncode), f"conductorctl {' '.join(map(str, args))} on {self.name}: exit code {out.returncode}, not {code}:\n" \
                                       f"{out.stdout}{out.stderr}"
        return text

    def rewinds(self):
        """Returns the rewinds among this node's events, oldest first."""
        return [e for e in map(json.loads, self.ctl("events", "--json").splitlines()) if e["subject"] == "rewound"]

    def status(self, timeout=5.0):
        return self.call("conductor_status", timeout=timeout)

    def try_status(self):
        """None when the node does not answer."""
        try:
            return self.status(timeout=2.0)
        except (OSError, RpcError):
            return None

    def wait_rpc(self, timeout=20):
        wait_for(self.try_status, timeout, f"the RPC of {self.name}")

    def wait_consensus(self, timeout=20):
        """Waits until the status includes the report of the consensus worker. The workers start in parallel, so the RPC
        can answer before that report exists, and then says that the consensus process is down."""
        wait_for(lambda: (status := self.try_status()) and status["role"] != "unknown", timeout,
                 f"the consensus worker of {self.name}")

    def wait_leading(self, timeout=20):
        """Waits until it says that it leads, if only a cluster of its own."""
        wait_for(lambda: answers(self, "conductor_leader"), timeout, f"{self.name} to lead")

    def sequencing(self):
        return self.node_call("admin_sequencerActive", timeout=2.0)

    def child_pid(self, name):
        """Pid of "consensus", "healthd", "rpcd", "relay" or "op-node"; 0 when there is none."""
        for child in self.status()["children"]:
            if child["name"] == name:
                return child["pid"]
        raise KeyError(name)

    def kill_child(self, name, number=signal.SIGKILL):
        pid = self.child_pid(name)
        if not pid:
            raise RuntimeError(f"{self.name} has no running {name}")
        self.note_pids()
        send_signal(pid, number)
        return pid

    def kill_tree(self, number=signal.SIGKILL):
        """The whole node at once, as when its machine loses power."""
        if not self.running():
            return
        self.note_pids()
        pids = [self.process.pid, *descendants(self.process.pid)]
        for pid in pids:
            send_signal(pid, number)
        if number == signal.SIGKILL:
            self.process.wait(10)
            # The others are not our children, so we cannot wait() for them. They hold their ports until they are gone.
            wait_for(lambda: not any(is_running(pid) for pid in pids), 10, f"the processes of {self.name} to end")

    def stop(self, timeout=20.0):
        """An ordered stop. Returns the exit code."""
        if not self.running():
            return self.process.returncode if self.process else None
        self.note_pids()
        self.process.send_signal(signal.SIGTERM)
        return self.wait_stopped(timeout)

    def wait_stopped(self, timeout=20.0):
        """Waits after SIGTERM and returns the exit code. Kills a node that does not stop in time, and raises TimeoutExpired."""
        if self.process is None:
            return None
        try:
            return self.process.wait(timeout)
        except subprocess.TimeoutExpired:
            self.kill_tree()
            raise

    def leftovers(self):
        return sorted(pid for pid, start in self.all_pids.items() if start is not None and start_of(pid) == start)

    def journal_events(self, *kinds):
        """What its op-node-sim has recorded, or only the events of these kinds."""
        lines = self.journal.read_bytes().split(b"\n")[:-1] if self.journal.exists() else []
        return [e for e in map(json.loads, lines) if not kinds or e["event"] in kinds]

    def log_text(self):
        return self.log_path.read_text(errors="replace") if self.log_path.exists() else ""


class Cluster:
    timing = ()  # flags for all conductors, which any other flag overrides: see clusters.py
    secret = None  # of the RPC: see use_tokens
    l1_rpc = False  # conductors that start from now on get --l1.rpc
    batchers = None  # see batchers.py
    engine_rpc = False  # see use_engine_api
    like = LIKES[0]  # the client that simulators which start from now on are like
    true_l1 = None  # the node whose L1 is the canonical one; None: what most nodes were told
    forced_ms = ()  # see note_forced

    def __init__(self, directory, nodes=3, bin_dir=None, block_time_ms=1000, payload_bytes=100_000, sim_extra=(), flags=(),
                 tokens=False, flashblocks=False, l1_rpc=False, like=LIKES[0]):
        self.dir = pathlib.Path(directory)
        self.bin_dir = pathlib.Path(bin_dir or ROOT / "build/release/bin")
        self.block_time_ms = block_time_ms
        self.payload_bytes = payload_bytes
        self.sim_extra = list(sim_extra)
        self.flags = list(flags)  # of every conductor
        self.l1_rpc = l1_rpc
        self.like = like
        if tokens:
            self.use_tokens()
        self.genesis_time = int(time.time())
        ports = free_ports(4 * nodes)
        self.nodes = [Node(self, i, ports[4 * i:4 * i + 4]) for i in range(nodes)]
        for n in self.nodes if flashblocks else ():
            n.flashblocks_port, n.relay_port = free_ports(2)

    def use_tokens(self):
        """Conductors that start from now on ask for tokens."""
        path = self.dir / "jwt.hex"
        path.touch(mode=0o600)
        self.secret = os.urandom(32)
        path.write_text(f"0x{self.secret.hex()}\n", encoding="ascii")
        self.flags.append(f"--rpc.jwt-secret={path}")

    def use_engine_api(self):
        """Conductors that start from now on get --engine.rpc."""
        path = self.dir / "engine.hex"
        path.touch(mode=0o600)
        path.write_text(f"0x{os.urandom(32).hex()}\n", encoding="ascii")
        self.engine_rpc = True

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.destroy()

    def node(self, name):
        for n in self.nodes:
            if n.name == name:
                return n
        raise KeyError(f"no node '{name}' (there are {', '.join(n.name for n in self.nodes)})")

    def start(self):
        for n in self.nodes:
            n.start(bootstrap=n.index == 0)

    def form(self, step=lambda text: None):
        """The procedure of the official guide: the bootstrapped node adds the others as voters, then all resume."""
        first = self.nodes[0]
        step("waiting for the first conductor to lead")
        first.wait_leading(30)
        for n in self.nodes[1:]:
            n.wait_rpc(30)
            if n.advertised_port:  # the leader would wait for a closed port, but a proxy's is open
                n.wait_consensus(30)
            step(f"adding {n.name} as a voter")
            first.call("conductor_addServerAsVoter", n.name, n.consensus_addr, 0)
        end = time.monotonic() + 10  # If it were resumed before its op-node answers, it would yield. Some tests have none.
        while time.monotonic() < end and (first.try_status() or {}).get("node_head", True) is None:
            time.sleep(0.05)
        for n in self.nodes:
            step(f"resuming {n.name}")
            wait_for(lambda: try_resume(n), 30, f"{n.name} to resume")

    def leader(self):
        """The node that says it leads, or None."""
        for n in self.nodes:
            if n.running() and answers(n, "conductor_leader"):
                return n
        return None

    def wait_leader(self, timeout=15, not_this=None):
        return wait_for(lambda: (lead := self.leader()) and lead is not not_this and lead, timeout, "a leader")

    def wait_sequencer(self, timeout=20, not_this=None):
        """The leader, once its op-node sequences."""

        def look():
            lead = self.leader()
            if not lead or lead is not_this:
                return None
            try:
                return lead if lead.sequencing() else None
            except (OSError, RpcError):
                return None

        return wait_for(look, timeout, "a sequencing leader", 0.05)

    def head(self):
        """The highest unsafe head that any conductor's consensus has."""
        heads = [s["unsafe_head"]["number"] for n in self.nodes if (s := n.try_status()) and s.get("unsafe_head")]
        return max(heads, default=0)

    def journal_events(self, kind, since_ms=0):
        """The events of one kind in all journals, in order of time."""
        return sorted((e for n in self.nodes for e in n.journal_events(kind) if e["t"] >= since_ms), key=lambda e: e["t"])

    def wait_blocks(self, count, timeout):
        """Waits until consensus has that many more blocks."""
        target = self.head() + count
        wait_for(lambda: self.head() >= target, timeout, f"{count} more blocks (height {target})", HEIGHT_POLL_S)

    def reorg_l1(self, depth, notice_ms=None):
        """Replaces the newest L1 blocks, for all nodes. notice_ms: {node: how much later its op-node notices}; below 0, it
        only does by sequencing. Returns the number of the first replaced block."""
        up = self.with_op_node()
        first = up[0].node_call("optimism_syncStatus")["head_l1"]["number"] - depth + 1

        def is_origin():
            return any(n.node_call("optimism_syncStatus")["unsafe_l2"]["l1origin"]["number"] >= first for n in up)

        # An L1 block that has just appeared is no block's origin yet, and the reorg would touch nothing by chance.
        if depth > up[0].node_call("sim_status").get("l1_confs", 0):
            with contextlib.suppress(TimeoutError):  # the chain stands still
                wait_for(is_origin, 1 + 3 * self.block_time_ms / 1000, "a block on that origin")
        for n in up:
            n.node_call("sim_set", {"l1_notice_ms": (notice_ms or {}).get(n, 0), "l1_reorg": -first})
        self.tell_the_stopped(up, first, event="l1_reorg", first=first)
        return first

    def return_l1(self):
        """L1 takes its newest reorg back, for all nodes."""
        up = self.with_op_node()
        for n in up:
            n.node_call("sim_set", {"l1_return": 1})
        self.tell_the_stopped(up, L1_RETURN_MARK, event="l1_return")

    def with_op_node(self):
        """The nodes whose op-node-sim runs."""
        found = []
        for n in self.nodes:
            with contextlib.suppress(ConnectionRefusedError):
                n.node_call("sim_status")
                found.append(n)
        return found

    def tell_the_stopped(self, up, change, **event):
        """L1 changes for a stopped op-node, too. It finds that in its files when it starts."""
        for n in self.nodes:
            if n not in up and (n.dir / "node/l1").exists():
                with open(n.dir / "node/l1", "ab") as l1, open(n.journal, "a", encoding="ascii") as journal:
                    l1.write(change.to_bytes(8, sys.byteorder))
                    journal.write(json.dumps({"t": int(time.time() * 1000), "node": n.name, **event}) + "\n")

    def note_forced(self):
        """Tells the journal check that an operator is about to give up acknowledged blocks. Node.ctl calls it by itself."""
        self.forced_ms = (*self.forced_ms, int(time.time() * 1000))

    def stop(self):
        """An ordered stop of all, at once. Returns the exit codes."""
        for n in self.nodes:
            if n.running():
                n.note_pids()
                n.process.send_signal(signal.SIGTERM)
        return [n.wait_stopped() for n in self.nodes]

    def destroy(self):
        if self.batchers:
            self.batchers.stop_unmanaged()
        for n in self.nodes:
            if n.running():
                n.kill_tree()
        deadline = time.monotonic() + 5
        while time.monotonic() < deadline and any(n.leftovers() for n in self.nodes):
            time.sleep(0.05)
        for n in self.nodes:
            for pid in n.leftovers():
                send_signal(pid, signal.SIGKILL)

    def leftovers(self):
        return [p for n in self.nodes for p in n.leftovers()]

    def check_journals(self, *args):
        """The journal checker's verdict as a dict; raises AssertionError when the chain is not sound."""
        journals = [n.journal for n in self.nodes if n.journal.exists()]
        arguments = ["--block-time-ms", str(self.block_time_ms), *map(str, args),
                     *(f"--forced-at={t}" for t in self.forced_ms),
                     *(["--allow-early-gossip"] if self.like == "kona" else []),
                     *([f"--true-l1={self.true_l1.name}"] if self.true_l1 else []), *map(str, journals)]
        is_long = sum(path.stat().st_size for path in journals) > LONG_JOURNALS_BYTES
        verdict = judge_long_journals(arguments) if is_long else judge_short_journals(arguments)
        if not verdict["sound"]:
            raise AssertionError(f"the journal check failed:\n{json.dumps(verdict)}")
        return verdict


@functools.cache
def import_journal_check():
    sys.path.append(str(JOURNAL_CHECK.parent))
    module = types.ModuleType("journal_check")
    importlib.machinery.SourceFileLoader(module.__name__, str(JOURNAL_CHECK)).exec_module(module)
    return module


def judge_short_journals(arguments):
    """Runs the check in this process, because starting another Python would cost more than the check."""
    check = import_journal_check()
    try:
        return check.judge(check.parse_arguments(arguments))
    except (check.Problem, SystemExit) as problem:
        raise AssertionError(f"the journal check failed: {problem!r}") from problem


def judge_long_journals(arguments):
    """The check takes seconds, so it gets a low priority. It must not slow down nodes that are measured."""
    out = subprocess.run(["nice", "-n", "15", JOURNAL_CHECK, "--json", *arguments], capture_output=True, text=True,
                         timeout=120, check=False)
    if out.returncode != 0:
        raise AssertionError(f"the journal check failed:\n{out.stdout}\n{out.stderr}")
    return json.loads(out.stdout)


def single_fault_gap_ms(block_time_ms):
    """The longest time without a block that any fault of one node may cost: 3 s at 1 s blocks, 1 s at 200 ms blocks."""
    return 5 * block_time_ms // 2 + 500


def answers(node, method):
    """The answer to a question without parameters; None without an answer."""
    try:
        return node.call(method, timeout=2.0)
    except (OSError, RpcError):
        return None


def try_resume(node):
    try:
        node.call("conductor_resume")
        return True
    except (OSError, RpcError):
        return False


@contextlib.contextmanager
def longer_waits(factor):
    """Multiplies the timeouts of wait_for, for a chain that is slower than its test expects."""
    global wait_factor
    before, wait_factor = wait_factor, factor
    try:
        yield
    finally:
        wait_factor = before


def wait_for(look, timeout, what, interval_s=0.02):
    """Polls until look() is truthy, and returns that."""
    start = time.monotonic()
    timeout *= wait_factor
    deadline = start + timeout
    while True:
        began = time.monotonic()
        value = look()
        if value:
            return value
        if time.monotonic() > deadline:
            raise TimeoutError(f"waited {timeout} s for {what}")
        # Look less often if that is expensive, such as a run of conductorctl, or if the wait is a long one anyway.
        pause_s = max(5 * (time.monotonic() - began), (began - start) / 20)
        time.sleep(max(interval_s, min(0.1, pause_s)))
