#!/usr/bin/env python3
"""Builds op-conductor and runs a cluster of three nodes on this machine, each with
a simulated op-node. A live table shows the cluster, and Ctrl-C stops it.

  run                  does this, and is the default command

While it runs, you can use these commands in a second terminal:

  status               prints the table once
  kill leader          kills the leader's processes, which restart after 3 s
  kill sequencer-2     does the same to another node
  kill rpcd@leader     kills one worker: consensus, healthd, rpcd or relay
  kill op-node@leader  kills the op-node of a node
  pause [NODE]         pauses one node, or all
  resume [NODE]        resumes one node, or all
  transfer [NODE]      hands leadership over to another node
  ctl ARGUMENTS        runs conductorctl on the first node that answers
  stop                 stops the cluster
"""
import argparse
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import textwrap
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))
import cluster as cl
import table

RESTART_DELAY_S = 3.0
BUILD_DIR = cl.ROOT / "build/release"


def fail(text):
    print(f"devnet: error: {text}", file=sys.stderr)
    sys.exit(1)


def state_file(directory):
    return pathlib.Path(directory) / "devnet.json"


def terminal_columns():
    return shutil.get_terminal_size().columns if sys.stdout.isatty() else None


def say(text):
    columns = terminal_columns()
    line = f"devnet: {text}"
    print(textwrap.fill(line, columns, subsequent_indent="  ", break_long_words=False, break_on_hyphens=False) if columns else line,
          flush=True)


def collect_table(nodes):
    """Returns the rows and the notes below them. It asks all nodes at once: one that hangs must not stall the table."""
    results = [None] * len(nodes)

    def ask(i, node):
        status = node.try_status()
        sequencing = None
        if status:
            try:
                sequencing = node.node_call("admin_sequencerActive", timeout=1.0)
            except (OSError, cl.RpcError):
                pass
        results[i] = (status, sequencing)

    threads = [threading.Thread(target=ask, args=(i, n), daemon=True) for i, n in enumerate(nodes)]
    for t in threads:
        t.start()
    for t in threads:
        t.join(2.5)
    heads = [r[0]["unsafe_head"]["number"] for r in results if r and r[0] and r[0].get("unsafe_head")]
    rows = [table.row_cells(n.name, *(r or (None, None)), max(heads, default=0)) for n, r in zip(nodes, results)]
    shown = next((n for n, r in zip(nodes, results) if r and r[0]), nodes[0])
    return rows, ["", table.describe_takeover(r and r[0] for r in results),
                  f"status page:      http://127.0.0.1:{shown.rpc_port}/ ({shown.name})"]


class Devnet:
    """The running devnet: a cluster and its live table."""

    def __init__(self, args):
        self.args = args
        self.tty = sys.stdout.isatty()
        self.stopping = False
        self.drawn = 0
        self.restart_at = {}
        self.cluster = cl.Cluster(args.dir, args.nodes, args.bin_dir, args.block_time, args.payload, flashblocks=args.flashblocks,
                                  l1_rpc=True, flags=["--log.format=logfmtms"])

    def say(self, text):
        if self.tty and self.drawn:
            return
        say(text)

    def on_signal(self, _number, _frame):
        self.stopping = True

    def run(self):
        signal.signal(signal.SIGINT, self.on_signal)
        signal.signal(signal.SIGTERM, self.on_signal)
        try:
            return self.run_cluster()
        finally:
            self.shut_down()

    def run_cluster(self):
        c = self.cluster
        c.start()
        self.write_state()
        try:
            c.form(self.step)
            c.wait_sequencer(30)
        except (TimeoutError, cl.RpcError, OSError) as e:
            if self.stopping:
                return 0
            print(f"devnet: error: {e}; see the logs, {c.dir}/*/op-conductor.log", file=sys.stderr)
            return 1
        self.say(f"{len(c.nodes)} nodes, a block of {c.payload_bytes} bytes every {c.block_time_ms} ms")
        self.say(f"RPC and status page of {c.nodes[0].name}: http://127.0.0.1:{c.nodes[0].rpc_port}/")
        self.say(f"logs: {min(str(c.dir), os.path.relpath(c.dir), key=len)}/*/op-conductor.log")
        if self.args.flashblocks:
            # This command is not wrapped, so that it can be copied.
            print(f"devnet: to see what a consumer gets: {os.path.relpath(c.bin_dir / 'conductorctl')} flashblocks --follow",
                  *(n.relay_url for n in c.nodes), flush=True)
        end = time.monotonic() + self.args.seconds if self.args.seconds else None
        while not self.stopping and not (end and time.monotonic() > end):
            self.restart_dead()
            self.show(*collect_table(c.nodes))
            for _ in range(10 if not self.tty else 5):
                if self.stopping:
                    break
                time.sleep(0.1)
        return 0

    def step(self, text):
        if self.stopping:
            raise TimeoutError("stopped")
        self.say(text)

    def restart_dead(self):
        """A killed node comes back after a while, as its machine would."""
        now = time.monotonic()
        for n in self.cluster.nodes:
            if n.running():
                n.note_pids()
                self.restart_at.pop(n.name, None)
            elif n.name not in self.restart_at:
                self.restart_at[n.name] = now + RESTART_DELAY_S
            elif now >= self.restart_at[n.name]:
                n.start()
                self.restart_at.pop(n.name)
                self.write_state()

    def show(self, rows, notes):
        c = self.cluster
        if not self.tty:
            print(table.plain_line(rows), flush=True)
            return
        title = f"op-conductor devnet   {c.block_time_ms} ms blocks   {time.strftime('%H:%M:%S')}   Ctrl-C stops the cluster"
        hint = "second terminal:  packaging/devnet kill leader | transfer | ctl status"
        lines = ["", *table.render(rows, title, [*notes, hint], terminal_columns())]
        if self.drawn:
            sys.stdout.write(f"\033[{self.drawn}A")
        sys.stdout.write("".join(f"\033[2K{line}\n" for line in lines))
        sys.stdout.flush()
        self.drawn = len(lines)

    def write_state(self):
        c = self.cluster
        state = {"pid": os.getpid(), "nodes": [
            {"name": n.name, "rpc": n.rpc_port, "node": n.node_port, "el": n.el_port, "consensus": n.consensus_port,
             "pid": n.process.pid if n.process else 0} for n in c.nodes]}
        temp = state_file(c.dir).with_suffix(".tmp")
        temp.write_text(json.dumps(state))
        temp.replace(state_file(c.dir))

    def shut_down(self):
        print("devnet: stopping all nodes", flush=True)
        try:
            self.cluster.stop()
        except Exception as e:
            print(f"devnet: a node did not stop in time and was killed ({e})", file=sys.stderr)
        self.cluster.destroy()
        state_file(self.cluster.dir).unlink(missing_ok=True)
        left = self.cluster.leftovers()
        if left:
            print(f"devnet: these processes are still running: {left}", file=sys.stderr)
        try:
            verdict = self.cluster.check_journals()
            say(f"journals: {json.dumps(verdict)}" if self.args.verbose else f"the chain is sound: {summary_text(verdict)}")
        except AssertionError as e:
            print(f"devnet: {e}", file=sys.stderr)


def summary_text(verdict):
    return (f"{verdict['acknowledged']} blocks acknowledged, no fork, {verdict['missed_slots']} missed slots, "
            f"longest gap {verdict['longest_gap_ms']} ms")


# ---- sub-commands from a second terminal ----

class Remote:
    """A running devnet, as its state file describes it."""

    def __init__(self, directory):
        try:
            self.state = json.loads(state_file(directory).read_text())
        except OSError:
            fail(f"no devnet is running in {directory} (start it with packaging/devnet)")
        if not cl.is_running(self.state["pid"]):
            fail(f"the devnet in {directory} has ended")
        self.cluster = cl.Cluster.__new__(cl.Cluster)
        self.cluster.dir = pathlib.Path(directory)
        self.cluster.nodes = []
        for i, entry in enumerate(self.state["nodes"]):
            node = cl.Node(self.cluster, i, (entry["rpc"], entry["consensus"], entry["node"], entry["el"]))
            node.pid = entry["pid"]
            node.running = lambda node=node: cl.is_running(node.pid)
            self.cluster.nodes.append(node)

    def find(self, name):
        if name == "leader":
            lead = self.cluster.leader()
            if not lead:
                fail("no node leads at the moment")
            return lead
        try:
            return self.cluster.node(name)
        except KeyError as e:
            fail(e.args[0])

    def kill(self, what):
        role, at, name = what.rpartition("@")
        node = self.find(name)
        if not at:
            for pid in [node.pid, *cl.descendants(node.pid)]:
                cl.send_signal(pid, signal.SIGKILL)
            print(f"killed {node.name} with all its processes; it starts again after {RESTART_DELAY_S:.0f} s")
            return
        roles = [child["name"] for child in node.status()["children"]]
        if role not in roles:
            fail(f"there is no process '{role}': use one of {', '.join(roles)}")
        pid = node.child_pid(role)
        if not pid:
            fail(f"{node.name} has no running {role}")
        cl.send_signal(pid, signal.SIGKILL)
        print(f"killed {role} of {node.name} (pid {pid})")

    def find_url(self):
        node = next((n for n in self.cluster.nodes if n.try_status()), None)
        if not node:
            fail("no node answers at the moment")
        return f"http://127.0.0.1:{node.rpc_port}"

    def run(self, command, argument):
        if command == "status":
            rows, notes = collect_table(self.cluster.nodes)
            print(*table.render(rows, "op-conductor devnet", notes, terminal_columns()), sep="\n")
        elif command == "kill":
            if not argument:
                fail("kill needs a target: leader, NODE, WORKER@NODE or op-node@NODE")
            self.kill(argument)
        elif command in ("pause", "resume"):
            for n in [self.find(argument)] if argument else self.cluster.nodes:
                n.call(f"conductor_{command}")
                print(f"{n.name}: {command}d")
            if command == "resume" and (n.status()["halt"] or {}).get("kind") == "ordered":
                print("the chain is still halted. To end the halt: packaging/devnet ctl resume")
        elif command == "transfer":
            before = self.find("leader")
            if argument:
                target = self.find(argument)
                before.call("conductor_transferLeaderToServer", target.name, target.consensus_addr)
            else:
                before.call("conductor_transferLeader")
            after = self.cluster.wait_leader(10, not_this=before if not argument else None)
            print(f"leadership: {before.name} -> {after.name}")
        elif command == "stop":
            os.kill(self.state["pid"], signal.SIGTERM)
            cl.wait_for(lambda: not cl.is_running(self.state["pid"]), 40, "the devnet to stop")
            print("stopped")


def make_parser():
    parser = argparse.ArgumentParser(prog="packaging/devnet",
                                     usage="packaging/devnet [COMMAND [TARGET]] [OPTIONS]", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("command", nargs="?", default="run",
                        choices=["run", "status", "kill", "pause", "resume", "transfer", "ctl", "stop"], help=argparse.SUPPRESS)
    parser.add_argument("argument", nargs="?", help=argparse.SUPPRESS)
    parser.add_argument("--nodes", type=int, default=3, help="number of nodes (default: 3)")
    parser.add_argument("--block-time", type=int, default=1000, metavar="MS", help="time between two blocks (default: 1000)")
    parser.add_argument("--payload", type=int, default=100_000, metavar="BYTES", help="size of each block (default: 100000)")
    parser.add_argument("--flashblocks", action="store_true", help="publish and relay a flashblock every 250 ms")
    parser.add_argument("--dir", default=str(cl.ROOT / "build/devnet"), help="where data and logs go (default: build/devnet)")
    parser.add_argument("--for", type=float, dest="seconds", metavar="SECONDS", help="stop after this time")
    parser.add_argument("--bin-dir", metavar="DIR", help="run the programs in DIR, and build nothing")
    parser.add_argument("--verbose", action="store_true", help="print everything that the final check of the chain found")
    return parser


def parse_args():
    parser = make_parser()
    own_end = sys.argv.index("ctl") + 1 if "ctl" in sys.argv else len(sys.argv)
    args = parser.parse_args(sys.argv[1:own_end])
    args.ctl_words = sys.argv[own_end:]
    args.needs_build = args.bin_dir is None
    args.bin_dir = args.bin_dir or str(BUILD_DIR / "bin")
    if args.argument == "ctl":
        parser.error(f"ctl comes before its command: packaging/devnet ctl {args.command}")
    if args.argument and args.command in ("run", "status", "stop"):
        parser.error(f"{args.command} takes no target. This ends one node: packaging/devnet kill {args.argument}")
    if not 1 <= args.nodes <= 9:
        parser.error(f"--nodes {args.nodes} is not between 1 and 9")
    if not 100 <= args.block_time <= 60_000:
        parser.error(f"--block-time {args.block_time} is not between 100 and 60000")
    if not 0 <= args.payload <= 10_000_000:
        parser.error(f"--payload {args.payload} is not between 0 and 10000000")
    return args


def prepare_dir(directory):
    """Each run starts a new chain; only a directory that a devnet made is emptied."""
    path = pathlib.Path(directory)
    marker = path / ".op-conductor-devnet"
    if state_file(path).exists():
        try:
            pid = json.loads(state_file(path).read_text())["pid"]
        except (ValueError, KeyError):
            pid = 0
        if pid and cl.is_running(pid):
            fail(f"a devnet already runs in {directory} (pid {pid}): stop it with packaging/devnet stop, or use another --dir")
    if path.exists() and any(path.iterdir()) and not marker.exists():
        fail(f"--dir {directory} is not empty and was not made by a devnet: choose another directory")
    if path.exists():
        shutil.rmtree(path)
    path.mkdir(parents=True)
    marker.touch()


def build():
    """On a terminal, ninja shows its progress in one line."""
    try:
        # Configures only once: each time makes a new build ID, with which a running devnet could not restart its workers.
        if not (BUILD_DIR / "build.ninja").exists():
            say("configuring the build")
            subprocess.run(["cmake", "--preset", "release"], cwd=cl.ROOT, stdout=subprocess.DEVNULL, check=True)
        subprocess.run(["cmake", "--build", "--preset", "release"], cwd=cl.ROOT, check=True,
                       env={**os.environ, "NINJA_STATUS": "devnet: building [%f/%t] "})
    except subprocess.CalledProcessError:
        fail("the build failed: see the errors above")
    except KeyboardInterrupt:
        fail("the build was interrupted. The next run continues it")


def run_conductorctl(args):
    program = pathlib.Path(args.bin_dir) / "conductorctl"
    if not program.exists():
        fail("conductorctl is not built yet: start the devnet with packaging/devnet")
    wants_help = not args.ctl_words or {"help", "--help", "-h"} & set(args.ctl_words)
    connection = [] if wants_help else ["--rpc", Remote(args.dir).find_url()]
    os.execv(program, [program, *connection, *args.ctl_words])


def main():
    args = parse_args()
    if args.command == "ctl":
        run_conductorctl(args)
    if args.command != "run":
        try:
            Remote(args.dir).run(args.command, args.argument)
        except (OSError, cl.RpcError, TimeoutError) as e:
            fail(str(e))
        return 0
    if args.needs_build:
        build()
    prepare_dir(args.dir)
    return Devnet(args).run()


if __name__ == "__main__":
    sys.exit(main())
