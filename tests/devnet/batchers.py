"""Gives a cluster op-batchers, which are stand-ins (op_batcher_sim.py). Its safe head advances only when one posts.

    @scenario(batchers={})                      # Every node is a candidate. The options are those of Batchers.
    with clusters.running(batchers={"candidates": ()}) as c:
        c.batchers.start_unmanaged()
"""
import json
import os
import pathlib
import shlex
import shutil
import subprocess
import sys

import cluster as cl

KEY = "5ec2e7" * 10 + "5ec2"
UNMANAGED = "unmanaged"


def find_python():
    """A managed op-batcher runs as another user, who may be unable to reach this interpreter."""
    own = pathlib.Path(sys.executable).resolve()
    return str(own) if all(path.stat().st_mode & 0o001 for path in (own, *own.parents)) else "/usr/bin/python3"


class Batchers:
    """Create it before the nodes start.

    candidates: the indexes of the nodes that get --batcher.command, or None for all but witnesses.
    channel_duration: in L1 blocks, which take 3 s by default. With None, the conductor chooses it.
    """

    def __init__(self, cluster, candidates=None, channel_duration=1):
        self.cluster, self.candidates, self.channel_duration = cluster, candidates, channel_duration
        self.dir = cluster.dir / "batcher"
        self.ports, self.unmanaged = {}, {}
        self.dir.mkdir(parents=True)
        self.dir.chmod(0o755)
        shutil.copyfile(pathlib.Path(__file__).with_name("op_batcher_sim.py"), self.dir / "op_batcher_sim.py")
        for name, mode in (("op_batcher_sim.py", 0o644), ("batches", 0o666), ("journal.jsonl", 0o666)):
            (self.dir / name).touch()
            (self.dir / name).chmod(mode)
        cluster.sim_extra.append(f"--batches={self.dir / 'batches'}")
        cluster.batchers = self

    def command(self, name):
        if name not in self.ports:
            self.ports[name], = cl.free_ports(1)
        duration = [] if self.channel_duration is None else [f"--max-channel-duration={self.channel_duration}"]
        return [find_python(), "-IS", str(self.dir / "op_batcher_sim.py"), f"--sim.dir={self.dir}",
                f"--sim.name={name}", f"--rpc.port={self.ports[name]}", "--poll-interval=500ms", *duration]

    def environment(self, node, extra=()):
        """What makes the node's conductor a candidate, if it is one."""
        if node.is_witness(extra) if self.candidates is None else node.index not in self.candidates:
            return {}
        return {"OP_CONDUCTOR_BATCHER_COMMAND": shlex.join(self.command(node.name)), "OP_BATCHER_PRIVATE_KEY": KEY,
                "OP_BATCHER_L1_ETH_RPC": node.l1_url(extra)}

    def start_unmanaged(self, name=UNMANAGED, nodes=None, token=None):
        """Starts an operator's own op-batcher, with the URLs of these conductors or of all. Returns its process."""
        login = f"batcher:{token}@" if token else ""
        urls = ",".join(f"http://{login}{n.host}:{n.rpc_port}" for n in nodes or self.cluster.nodes)
        settings = {"ROLLUP_RPC": urls, "L2_ETH_RPC": urls, "PRIVATE_KEY": KEY, "RPC_ENABLE_ADMIN": "true"}
        env = {**os.environ, **{f"OP_BATCHER_{key}": value for key, value in settings.items()}}
        with open(self.dir / f"{name}.log", "ab") as log:
            self.unmanaged[name] = subprocess.Popen(self.command(name), stdin=subprocess.DEVNULL, stdout=log,
                                                    stderr=log, env=env)
        return self.unmanaged[name]

    def stop_unmanaged(self, *names):
        """Kills those with these names, or all."""
        for name in names or list(self.unmanaged):
            process = self.unmanaged.pop(name)
            process.kill()
            process.wait(10)

    def switch(self, who, **switches):
        """Replaces the switches of a node's op-batcher, or of the unmanaged one so named. They outlast restarts.

        fail_start: it exits with 1 at once. hang: it makes no call. not_loading: it asks only for the sync status.
        not_landing: it posts nothing. tx_bytes and block_bytes: its limits for miner_setMaxDASize.
        """
        new = self.dir / "switches.new"
        new.write_text(json.dumps(switches), encoding="ascii")
        new.chmod(0o644)
        new.replace(self.dir / f"{getattr(who, 'name', who)}.json")

    def tell_to_exit(self, who, code=0):
        """Only the present process exits."""
        self.switch(who, exit_pid=self.running()[getattr(who, "name", who)], exit_code=code)

    def events(self, *kinds):
        """The journal, or its events of these kinds: started, configured, posted, flushed, exited."""
        lines = (self.dir / "journal.jsonl").read_bytes().split(b"\n")[:-1]
        return [e for e in map(json.loads, lines) if not kinds or e["event"] in kinds]

    def running(self):
        """Returns {name: pid} of the op-batchers that have a process, even a frozen one."""

        def is_batcher(pid):
            try:
                return f"--sim.dir={self.dir}\0".encode() in pathlib.Path(f"/proc/{pid}/cmdline").read_bytes()
            except OSError:
                return False

        return {e["node"]: e["pid"] for e in self.events("started") if is_batcher(e["pid"])}

    def wait_holder(self, timeout=30, not_this=None):
        """Waits until exactly one managed op-batcher runs, and returns its node."""

        def look():
            running = self.running()
            nodes = [n for n in self.cluster.nodes if n.name in running]
            return len(nodes) == 1 and nodes[0] is not not_this and nodes[0]

        elsewhere = f", not on {not_this.name}" if not_this else ""
        return cl.wait_for(look, timeout, f"exactly one managed op-batcher{elsewhere}", 0.05)

    def wait_safe(self, node, timeout=30):
        """Waits until the present head of the node's op-node is safe."""
        head = node.node_call("optimism_syncStatus")["unsafe_l2"]["number"]
        cl.wait_for(lambda: node.node_call("optimism_syncStatus")["safe_l2"]["number"] >= head, timeout,
                    f"block {head} to be safe on {node.name}", cl.HEIGHT_POLL_S)
