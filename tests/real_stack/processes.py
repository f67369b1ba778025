"""Starts the parts of a stack, and ends them by their pids. A part is a name of commands.py and a node's number."""
import contextlib
import os
import pathlib
import shlex
import signal
import subprocess

from network import until

STOP_S = 25


def proc(pid, name):
    try:
        return pathlib.Path(f"/proc/{pid}/{name}").read_text(encoding="utf-8")
    except OSError:
        return ""


def children(pid):
    return list(map(int, proc(pid, f"task/{pid}/children").split()))


def is_running(pid):
    fields = proc(pid, "stat").rpartition(")")[2].split()
    return bool(fields) and fields[0] not in "ZX"


def send(number, pids):
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


class Processes:
    def __init__(self, commands):
        self.commands = commands
        self.started = {}  # part -> Popen
        self.enter = lambda what, n: []  # This returns the prefix that runs a part in another network namespace.

    def owner(self, what, n):
        return ("con" if what == "node" and self.commands.is_managed(n) else what), n

    def log_path(self, what, n=0):
        name, _ = self.owner(what, n)
        return self.commands.dir / f"log/{name}-{n}.log"

    def pids(self, what, n=0):
        """A conductor comes with its workers, but without its op-node and that one's guardian."""
        process = self.started.get(self.owner(what, n))
        if process is None or process.poll() is not None:
            return []
        family = [process.pid, *children(process.pid)]
        if self.owner(what, n)[0] != "con":
            return family
        guardians = [pid for pid in family if proc(pid, "comm").strip() == "oc-guardian"]
        # Earlier releases start op-node without a guardian.
        family = [pid for pid in family if pid not in guardians] + [pid for g in guardians for pid in children(g)]
        return [pid for pid in family if (proc(pid, "comm").strip() == self.commands.s.node) == (what == "node")]

    def start(self, what, n=0, *extra):
        if self.owner(what, n) != (what, n) or self.pids(what, n):
            return
        # The kernel ends it if the runner is killed.
        command = ["setpriv", "--pdeathsig=KILL", *self.enter(what, n),
                   *shlex.split(getattr(self.commands, what)(n, *extra))]
        with open(self.log_path(what, n), "ab") as log:
            self.started[what, n] = subprocess.Popen(command, cwd=self.commands.dir, stdin=subprocess.DEVNULL,
                                                     stdout=log, stderr=log, start_new_session=True,
                                                     env={**os.environ, "NO_COLOR": "1"})

    def kill_parts(self, parts):
        """All at once."""
        pids = [pid for part in parts for pid in self.pids(*part)]
        send(signal.SIGKILL, pids)
        until(lambda: not any(map(is_running, pids)), 10, 0.05)
        for process in self.started.values():
            if process.pid in pids:
                process.wait(10)

    def kill(self, what, n=0):
        self.kill_parts([(what, n)])

    def kill_all(self):
        self.kill_parts([*self.started, *(("node", n) for what, n in self.started if what == "con")])

    def freeze(self, what, n=0):
        send(signal.SIGSTOP, self.pids(what, n))

    def thaw(self, what, n=0):
        send(signal.SIGCONT, self.pids(what, n))

    def stop(self, what, n=0):
        first = self.pids(what, n)[:1]
        send(signal.SIGTERM, first)
        if not until(lambda: not set(first) & set(self.pids(what, n)), STOP_S):
            print(f"   {what} {n} did not end in {STOP_S} s, and is killed")
            self.kill(what, n)
