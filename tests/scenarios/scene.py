"""What every scenario uses: a cluster of real processes, switches of the op-node simulators, and the measured cost of a
fault."""
import contextlib
import dataclasses
import pathlib
import re
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/integration"))
sys.path.append(str(ROOT / "tests/chaos"))
from support import cl, wall_ms
import preload
import wan
from batchers import Batchers
from clusters import check_logs, finish
from outside import OutsideNode

BY_HAND = ["--raft.auto-rejoin=false"]  # for scenarios in which an emptied node has to stay out
CAUSE = re.compile(r'(?:cause|reason)="([^"]*)"')
BLOCK_TIME_MS = 200
UNSAFE_INTERVAL = "--healthcheck.unsafe-interval="
SCENARIOS = {}  # name -> Scenario, in the order of their files


@dataclasses.dataclass
class Scenario:
    """A function of a scenario file, and how it was registered."""

    name: str
    play: object
    options: dict

    @property
    def block_time_ms(self):
        return self.options.get("block_time_ms", BLOCK_TIME_MS)

    def at_block_time(self, block_time_ms):
        """Returns a copy with that block time."""
        added_s = max(0, block_time_ms - self.block_time_ms) / 1000
        return dataclasses.replace(self, options={**self.options, "block_time_ms": block_time_ms, "added_s": added_s})


def scenario(**options):
    """Registers a function as a scenario; the options go to Scene."""

    def register(play):
        assert play.__name__ not in SCENARIOS, f"two scenarios are named {play.__name__}"
        SCENARIOS[play.__name__] = Scenario(play.__name__, play, options)
        return play

    return register


def with_and_without_l1(**options):
    """Registers a function twice: as NAME, and with --l1.rpc as NAME_with_l1."""

    def register(play):
        name = play.__name__ + "_with_l1"
        scenario(**options)(play)
        SCENARIOS[name] = Scenario(name, play, {**options, "l1_rpc": True})
        return play

    return register


def variants(**options_by_suffix):
    """Registers a function as NAME_SUFFIX for each suffix, with its options."""

    def register(play):
        for suffix, options in options_by_suffix.items():
            name = f"{play.__name__}_{suffix}"
            assert name not in SCENARIOS, f"two scenarios are named {name}"
            SCENARIOS[name] = Scenario(name, play, options)
        return play

    return register


class WitnessNode(cl.Node):
    """A conductor without op-node."""

    def command(self, bootstrap=False, extra=(), sim_extra=()):
        whole = super().command(bootstrap, extra, sim_extra)
        own = whole[:whole.index("--", len(self.enter))]
        return [a for a in own if not a.startswith(("--node.", "--execution.", "--healthcheck."))] + ["--raft.witness"]


class Scene:
    """A cluster, formed unless form=False, with blocks coming.

    flags: more conductor flags, for all nodes; node_flags and node_sim: {index: [flag, …]} for one node;
    kinds: {index: class of the node}; clock_shift_s: {index: seconds} by which its conductor's wall clock is off;
    l1_rpc: the conductors get --l1.rpc; sim: more flags for all op-node simulators; like: the client that they are
    like; engine_rpc: the conductors get --engine.rpc; batchers: the options of Batchers, which is then `c.batchers`.

    With links={…}, consensus traffic crosses the packet network, and each link begins with these arguments of
    wan.Network.set_link. `network` then is that wan.ClusterNetwork. With has_bbr=False, its hosts have only CUBIC.

    added_s is by how much the block time exceeds the one that the scenario was written for. It extends
    --healthcheck.unsafe-interval, the deadlines of waits, and the recovery time that `cost` allows.
    """

    def __init__(self, bin_dir, name, directory, nodes=3, block_time_ms=BLOCK_TIME_MS, payload_bytes=2_000, form=True,
                 flags=(), node_flags=None, node_sim=None, kinds=None, clock_shift_s=None, l1_rpc=False, sim=(),
                 like=cl.LIKES[0], engine_rpc=False, links=None, has_bbr=True, added_s=0, batchers=None):
        self.name = name
        self.c = cl.Cluster(directory, nodes=nodes, bin_dir=bin_dir, block_time_ms=block_time_ms,
                            payload_bytes=payload_bytes, l1_rpc=l1_rpc, sim_extra=sim, like=like)
        if engine_rpc:
            self.c.use_engine_api()
        if batchers is not None:
            Batchers(self.c, **batchers)
        for index, kind in (kinds or {}).items():
            old = self.c.nodes[index]
            self.c.nodes[index] = kind(self.c, index, (old.rpc_port, old.consensus_port, old.node_port, old.el_port))
        self.flags, self.added_s = list(flags), added_s
        if added_s:
            given = [flag for flag in self.c.nodes[0].command(extra=flags) if flag.startswith(UNSAFE_INTERVAL)][-1]
            self.flags.append(f"{UNSAFE_INTERVAL}{int(given.removeprefix(UNSAFE_INTERVAL)) + round(2 * added_s)}")
        self.node_flags = {i: list(v) for i, v in (node_flags or {}).items()}
        self.node_sim = {i: list(v) for i, v in (node_sim or {}).items()}
        self.clock_shift_s = clock_shift_s or {}
        self.form = form
        self.links, self.has_bbr, self.network = links, has_bbr, None
        self.costs = []  # one dict per measured fault

    # ---- life ----

    @contextlib.contextmanager
    def connected(self):
        """Provides the packet network, if the scenario has asked for it."""
        if self.links is None:
            yield
            return
        with wan.ClusterNetwork(self.c, self.c.bin_dir.parent, self.has_bbr) as self.network:
            self.network.set_all_links(**self.links)
            yield

    def start(self, node, bootstrap=False):
        if node.index in self.clock_shift_s and not node.preloaded:
            node.preloaded = preload.Clock(self.c.bin_dir, node.dir / "clock")
            node.preloaded.set(self.clock_shift_s[node.index])
        node.start(bootstrap, [*self.flags, *self.node_flags.get(node.index, ())], self.node_sim.get(node.index, ()))

    def start_all(self):
        for n in self.c.nodes:
            self.start(n, bootstrap=n.index == 0)

    def restart_in_turn(self, prepare=lambda node: None, check=lambda node: None):
        """An operator restarts one node after the other, the leader last. prepare(node) is called while it is stopped."""
        for n in [*self.others(self.c.leader()), self.c.leader()]:
            assert n.stop() == 0, f"{n.name} ended with {n.process.returncode}"
            prepare(n)
            self.start(n)
            self.wait_caught_up(n)
            self.wait_ready(n)
            check(n)

    def begin(self):
        self.start_all()
        self.c.form()
        self.c.wait_sequencer(30)
        self.c.wait_blocks(2, 20)
        self.wait_ready(*[n for n in self.c.nodes if not isinstance(n, WitnessNode)])
        for n in self.c.with_op_node() if self.c.like == "elsync" else ():
            self.switch(n, elsync=1)  # it had to begin the chain in the other mode

    def finish(self):
        finish(self.c, [n for n in self.c.nodes if n.running()])
        check_logs(self.c)

    # ---- op-node simulators ----

    def switch(self, node, **switches):
        node.node_call("sim_set", switches)

    def switch_all(self, **switches):
        for n in self.c.nodes:
            self.switch(n, **switches)

    def sim(self, node):
        return node.node_call("sim_status", timeout=2.0)

    def el_head(self, node):
        return self.sim(node)["head"]

    def cut_gossip(self, node):
        """Its op-node gets no blocks from other op-nodes any more. Its conductor gives it what is missing."""
        self.switch(node, gossip_drop_in=100, no_sync=1)

    def join_gossip(self, node):
        self.switch(node, gossip_drop_in=0, no_sync=0)

    def fall_behind(self, node, blocks):
        """Cuts the node off until it is at least that many blocks behind. The chain goes on."""
        self.switch(node, el_syncing=1)  # so its conductor gives it no blocks
        self.wait_reason(node, "el_syncing")
        self.cut_gossip(node)
        start = self.el_head(node)
        timeout = 30 + 3 * blocks * self.c.block_time_ms / 1000
        cl.wait_for(lambda: self.c.head() >= start + blocks, timeout, f"{node.name} to be {blocks} blocks behind", cl.HEIGHT_POLL_S)
        assert self.el_head(node) <= start + 1, f"{node.name} heard of blocks although it was cut off"
        self.switch(node, el_syncing=0)

    def events(self, node, *kinds):
        """The node's journal, or only the events of these kinds."""
        return node.journal_events(*kinds)

    def count(self, node, kind, since_ms=0):
        return sum(1 for e in self.events(node, kind) if e["t"] >= since_ms)

    # ---- states ----

    def wait_ready(self, *nodes, timeout=20):
        """Waits until each conductor says that it is ready to lead."""
        for n in nodes:
            cl.wait_for(lambda n=n: (s := n.try_status()) and s["ready_reason"] == "ready", timeout,
                        f"{n.name} to be ready")

    def wait_reason(self, node, reason, timeout=20):
        cl.wait_for(lambda: (s := node.try_status()) and s["ready_reason"] == reason, timeout,
                    f"{node.name} to be '{reason}'")

    def wait_seen(self, node, reason, timeout=10):
        """Waits until every other running conductor has heard that this node is in that state."""

        def seen(other):
            status = other.try_status()
            return status and any(s["id"] == node.name and s["record"] and s["record"]["ready_reason"] == reason
                                  for s in status["servers"])

        for other in self.c.nodes:
            if other is not node and other.running():
                cl.wait_for(lambda o=other: seen(o), timeout, f"{other.name} to hear that {node.name} is '{reason}'")

    def wait_caught_up(self, node, timeout=30):
        """Waits until its op-node and its consensus are within two blocks of the chain."""

        def look():
            status = node.try_status()
            try:
                own = self.el_head(node)
            except (OSError, cl.RpcError):
                return False
            head = self.c.head()
            return status and status["unsafe_head"] and own + 2 >= head and status["unsafe_head"]["number"] + 2 >= head

        cl.wait_for(look, timeout, f"{node.name} to catch up")

    def wait_restarted(self, node, old_pid, timeout=20):
        """Waits until op-node answers with another pid."""

        def look():
            with contextlib.suppress(OSError, cl.RpcError):
                return self.sim(node)["pid"] != old_pid
            return False

        cl.wait_for(look, timeout, f"op-node of {node.name} to be restarted")

    def chain_head(self):
        """The highest head of any op-node."""
        heads = [0]
        for n in self.c.nodes:
            with contextlib.suppress(OSError, cl.RpcError):
                heads.append(self.el_head(n))
        return max(heads)

    def wait_moving(self, blocks=2, timeout=30):
        """Waits until the chain has that many more blocks."""
        target = self.chain_head() + blocks
        cl.wait_for(lambda: self.chain_head() >= target, timeout, f"{blocks} more blocks (height {target})", cl.HEIGHT_POLL_S)

    def stop_on_one_head(self):
        """Stops all nodes, so that no block is on the conductors' disks only."""
        lead = self.c.wait_sequencer()
        for n in self.c.nodes:
            n.call("conductor_pause")
            self.wait_seen(n, "paused")
        lead.node_call("admin_stopSequencer")
        cl.wait_for(lambda: len({self.el_head(n) for n in self.c.nodes}) == 1, 10, "all to have the last block")
        self.c.stop()

    def sequencing_nodes(self):
        found = []
        for n in self.c.nodes:
            with contextlib.suppress(OSError, cl.RpcError):
                if n.sequencing():
                    found.append(n)
        return found

    def others(self, *nodes):
        return [n for n in self.c.nodes if n not in nodes]

    def transfer(self, source, target):
        """An operator's transfer; returns the error's text, None when it worked."""
        try:
            source.call("conductor_transferLeaderToServer", target.name, target.consensus_addr)
        except cl.RpcError as e:
            return str(e)
        return None

    def leads_for(self, node, seconds):
        """Asserts for that long that this node leads and sequences."""
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            assert node.call("conductor_leader"), f"{node.name} lost leadership: {self.leaders_text()}"
            time.sleep(0.1)
        assert node.sequencing(), f"{node.name} leads but does not sequence"

    def starts(self, since_ms):
        """The names of the nodes whose sequencers were started since then, in order."""
        return [e["node"] for e in self.c.journal_events("sequencer_started", since_ms)]

    @contextlib.contextmanager
    def no_handover(self):
        """Asserts that the same sequencer runs all the while, without a new start."""
        lead, since_ms = self.c.wait_sequencer(), wall_ms()
        logged = len(lead.log_text())
        yield lead
        assert not self.starts(since_ms), (f"{lead.name} led, but these were started: {self.starts(since_ms)}. It "
                                           f"logged: {CAUSE.findall(lead.log_text(), logged)}")
        assert self.c.leader() is lead and lead.sequencing(), f"{lead.name} has stopped: {self.leaders_text()}"

    def leaders_text(self):
        return ", ".join(f"{n.name} {s['role']} {s['ready_reason']}" for n in self.c.nodes if (s := n.try_status()))

    # ---- cost ----

    def cost(self, what, fault, recovered, within_s):
        """Runs fault() and recovered(), and asserts that blocks come again within that time. Prints the longest gap
        between acknowledged blocks, keeps it in `costs`, and returns what recovered() returned."""
        within_s += 2 * self.added_s  # The progress deadline is two block times.
        before_ms, start = wall_ms(), time.monotonic()
        fault()
        answer = recovered()
        seconds = time.monotonic() - start
        self.wait_moving(2)
        verdict = self.c.check_journals("--between", before_ms, wall_ms())
        row = {"scenario": self.name, "what": what, "gap_ms": round(verdict["longest_gap_ms"]),
               "missed_slots": verdict["missed_slots"], "recovered_s": round(seconds, 2),
               "block_time_ms": self.c.block_time_ms}
        self.costs.append(row)
        print(f"  {what}: gap {row['gap_ms']} ms at {row['block_time_ms']} ms blocks, {row['missed_slots']} missed slots, "
              f"recovered in {seconds:.2f} s", flush=True)
        assert seconds <= within_s, f"{what}: took {seconds:.1f} s, at most {within_s} s are allowed"
        assert verdict["longest_gap_ms"] <= 1000 * within_s + 2 * self.c.block_time_ms, \
            f"{what}: a gap of {verdict['longest_gap_ms']} ms"
        return answer

    def failover(self, what, fault):
        """Runs fault(leader). Asserts that it costs no more than a fault of one node may. Returns the next leader."""
        lead = self.c.wait_sequencer()
        heir = self.cost(what, lambda: fault(lead), lambda: self.c.wait_sequencer(30, not_this=lead), 30)
        gap_ms, allowed_ms = self.costs[-1]["gap_ms"], cl.single_fault_gap_ms(self.c.block_time_ms)
        assert gap_ms <= allowed_ms, f"{what}: a gap of {gap_ms} ms, at most {allowed_ms} ms are allowed"
        return heir

    def quiet(self, what, seconds, gap_ms):
        """Asserts that nothing happens for that long: no gap above gap_ms."""
        self.cost(what, lambda: time.sleep(seconds), lambda: None, max(seconds + 1, gap_ms / 1000))
        longest_ms = self.costs[-1]["gap_ms"]
        assert longest_ms <= gap_ms, f"{what}: a gap of {longest_ms} ms, at most {gap_ms} ms are allowed"


def play(entry, clusters, like=cl.LIKES[0]):
    """Runs one scenario, and raises if the outcome is wrong. `like` counts for a scenario that names no client itself."""
    scene = Scene(clusters.bin_dir, entry.name, clusters.directory(), **{"like": like, **entry.options})
    with scene.connected(), clusters.managing(scene.c), cl.longer_waits(1 + scene.added_s):
        if scene.form:
            scene.begin()
        entry.play(scene)
        scene.finish()
