"""The hosts of docs/migrate.md: each runs a Go conductor as a service, and gets ours from the installer.

A stack has no systemd, so this module does for the page's commands what the installer and systemctl would do.
tests/vm/run runs the real installer.
"""
import json
import re
import shlex
import subprocess

import procedure
from network import ask, need, port, url

# The page's ports. op-node and op-batcher use "con".
PAGE_PORTS = {"8547": "con", "8557": "spare", "8558": "moved_go", "50051": "own_raft"}
INSTALLER_FLAGS = {"--rpc-port": "rpc.port", "--consensus-port": "consensus.port"}
GO_FILE = "/etc/op-conductor-go.env"
INVITATION = "ssh sequencer-1 sudo conductorctl invite $(hostname) | "


def translate(line, n):
    """Returns the words of a command for node n. Raises ValueError for one that the stack cannot run."""
    line = re.sub(rf"\b({'|'.join(PAGE_PORTS)})\b", lambda match: str(port(PAGE_PORTS[match[0]], n)), line)
    words = shlex.split(line.removeprefix(INVITATION).removeprefix("sudo ").replace(GO_FILE, f"go-{n}.env"))
    is_known = words[0] in ("./install", "op-conductor-install", "conductorctl", "curl", "sed") or \
        (words[0] == "systemctl" and words[-1] == "op-conductor-go")
    if not is_known or any(re.match(r"[|&;<>/]", word) for word in words):
        raise ValueError(f"the stack has no equivalent of '{line}': add one to go_hosts.py")
    return words


class Hosts:
    def __init__(self, stack):
        self.stack = stack
        self.flags = {}  # by node: what the installer has written for our conductor

    def go_file(self, n):
        path = self.stack.dir / f"go-{n}.env"
        if not path.exists():
            path.write_text(f"OP_CONDUCTOR_RPC_PORT={port('con', n)}\n", encoding="ascii")
        return path

    def start_go(self, n):
        rpc_port = int(self.go_file(n).read_text(encoding="ascii").partition("=")[2])
        self.stack.processes.start("con", n, f"--rpc.port={rpc_port}")
        what = "con" if rpc_port == port("con", n) else "moved_go"
        need(f"the Go conductor of seq-{n}", lambda: ask(what, n, "conductor_paused") is not None, 60, 0.05)

    def start_ours(self, n):
        self.stack.processes.start("ours", n, " ".join(f"--{name}={value}" for name, value in self.flags[n].items()))
        need(f"our conductor of seq-{n}", lambda: self.status(n).get("role", "unknown") != "unknown", 30, 0.05)

    def status(self, n):
        text = self.stack.conductorctl(n, "--json", "status")
        return json.loads(text) if text.startswith("{") else {}

    def install(self, n, words):
        flags, options = self.flags.setdefault(n, {}), iter(words)
        for option in options:
            if option == "--set":
                name, _, value = next(options).partition("=")
                flags[name] = value
            elif option == "--bootstrap":
                flags["raft.bootstrap"] = "true"
            elif option == "--join":
                next(options)
            else:
                flags[INSTALLER_FLAGS[option]] = next(options)
        self.stack.processes.stop("ours", n)
        self.start_ours(n)
        if "--join" in words:
            need(f"seq-{n} to join", lambda: not procedure.execute(self.stack, 0, [
                "conductorctl", "add-voter", f"seq-{n}", url("own_raft", n).partition("//")[2]]).returncode, 30, 1)
        need(f"seq-{n} to be ready", lambda: not procedure.execute(
            self.stack, n, ["conductorctl", "wait-ready"]).returncode or "--bootstrap" in words, 60)

    def execute(self, n, words):
        self.go_file(n)
        if words[0] == "systemctl":
            self.stack.processes.stop("con", n)
            if words[1] == "restart":
                self.start_go(n)
        elif "install" in words[0]:
            self.install(n, words[1:])
        else:
            return procedure.execute(self.stack, n, words)
        return subprocess.CompletedProcess(words, 0, "", "")


class Section(procedure.Procedure):
    def __init__(self, hosts, anchor):
        super().__init__(hosts.stack, anchor, "migrate.md")
        self.hosts = hosts

    def run_line(self, n, line, values):
        return self.hosts.execute(n, translate(line, n))
