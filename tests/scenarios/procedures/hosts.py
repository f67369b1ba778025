"""The machines of a cell, and a shell that runs the manual's commands on them."""
import contextlib
import shlex
import subprocess
import types

import manual_commands
from scene import OutsideNode, cl

COMMAND_MAX_S = 120
DOCTOR_CODES = (0, 4, 5)
NO_BLOCKS_FROM_PEERS = ["--sim=no_sync=1", "--sim=gossip_drop_in=100"]


class CommandFailed(Exception):
    pass


class Host:
    """A machine whose services start at boot, as under systemd."""

    def __init__(self, s, node):
        self.s, self.node, self.name = s, node, node.name
        self.is_installed = False  # The conductor starts at boot.
        self.bootstraps = False
        self.unit = ["--sequencer.stopped"]  # The flags in the unit of an unmanaged op-node.
        self.has_own_op_node = isinstance(node, OutsideNode)
        self.storage, self.settings = node.raft_dir / node.name, node.dir / "op-conductor.env"
        node.dir.mkdir(exist_ok=True)
        self.settings.write_text("OP_CONDUCTOR_LOG_LEVEL=info\n")

    def start_conductor(self):
        self.is_installed = True
        if not self.node.running():
            variables = dict(line.split("=", 1) for line in self.settings.read_text().splitlines())
            self.node.preloaded = types.SimpleNamespace(bin_dir=self.s.c.bin_dir, env=variables)
            self.s.start(self.node, bootstrap=self.bootstraps)
        self.node.wait_consensus()

    def restart_op_node(self):
        """Kills op-node. A conductor restarts a managed one."""
        if self.has_own_op_node:
            self.node.stop_op_node()
            self.node.start_op_node(*self.unit)
        elif self.node.running():
            self.node.kill_child("op-node")

    def power_off(self):
        self.node.kill_tree()
        if self.has_own_op_node:
            self.node.stop_op_node()

    def boot(self):
        if self.has_own_op_node and self.node.op_node is None:
            self.node.start_op_node(*self.unit, *self.s.node_sim.get(self.node.index, ()))
        if self.is_installed:
            self.start_conductor()

    def boot_without_peers(self):
        """A real op-node cannot cross the gap to the newest blocks at once, so only its conductor learns anything."""
        self.s.node_sim[self.node.index] = NO_BLOCKS_FROM_PEERS
        self.boot()

    def find_peers(self):
        """A conductor answers before its op-node has started, which would then miss the switch."""
        was_cut_off = self.s.node_sim.pop(self.node.index, None)
        if was_cut_off and (self.has_own_op_node or self.node.running()):
            cl.wait_for(lambda: self.head() >= 0, 30, f"the op-node of {self.name}")
            self.s.join_gossip(self.node)

    def head(self):
        """Returns the number of op-node's head, or -1 if it is down."""
        with contextlib.suppress(OSError, cl.RpcError):
            return self.s.el_head(self.node)
        return -1

    def status(self):
        return self.node.try_status() or {}

    def run(self, line, **values):
        """Runs a line of the manual, and returns its standard output."""
        places = {manual_commands.STORAGE: str(self.storage), manual_commands.BACKUP: str(self.node.dir / "backup"),
                  manual_commands.SETTINGS: str(self.settings),
                  manual_commands.OP_NODE: f"http://127.0.0.1:{self.node.node_port}"}
        words = manual_commands.translate(line, places, values)
        print(f"  {self.name}$ {shlex.join(words)}", flush=True)
        if words[0] == "systemctl":
            self.control_service(words[1])
            return ""
        variables = {"PATH": f"{self.s.c.bin_dir}:/usr/bin:/bin", "OP_CONDUCTOR_CONFIG": str(self.settings),
                     "CONDUCTORCTL_RPC": f"http://127.0.0.1:{self.node.rpc_port}"}
        done = subprocess.run([*words, *(["--yes"] if words[0] == "conductorctl" else [])], env=variables,
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=COMMAND_MAX_S)
        if done.returncode not in (DOCTOR_CODES if "doctor" in words else (0,)):
            print(f"    exit code {done.returncode}: {' '.join(done.stderr.split())}", flush=True)
            raise CommandFailed(f"{line} on {self.name}: {done.stderr}")
        return done.stdout

    def control_service(self, verb):
        if verb == "start":
            self.start_conductor()
            return
        assert self.node.stop() in (0, None, -9), f"{self.name} has ended with {self.node.process.returncode}"
        if verb == "disable":
            self.is_installed = False
