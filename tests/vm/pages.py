"""Runs the command blocks of the operators' pages. As a program, checks that no block is left out."""
import os
import pathlib
import re
import shutil
import subprocess
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "real_stack"))
import manual  # noqa: E402

PAGES = ("install.md", "everyday.md", "access.md", "upgrading.md", "replicas.md")
NOT_FOR_DEPLOY = {"install.md#install-one-host-at-a-time", "install.md#run-without-the-installer"}
PLAYED_AS_SCENARIO = {"everyday.md#keep-a-preferred-leader",  # by tests/scenarios/incidents.py and shutdown.py
                      "everyday.md#shut-the-chain-down-for-days-and-start-it-again"}
DOCTOR_WARNS = 5
SSH_CONFIG = "User admin\nStrictHostKeyChecking no\nUserKnownHostsFile /dev/null\nLogLevel error\n"


def blocks(section):
    """Callers unpack the result, so a play fails if its section gains a block."""
    page, anchor = section.split("#")
    return ["\n".join(block).replace("|\n", "| ").splitlines() for block in manual.sections(page)[anchor]]


def fill(line, values):
    """Replaces the page's placeholders, and its example hosts with the machines of the same number."""
    for name, value in values.items():
        line = re.sub(rf"\b{re.escape(name)}\b", str(value), line)
    return re.sub(r"\bseq(?:uencer)?-(\d)", r"vm\1", line).replace("10.0.0.", "10.55.0.")


class Reader:
    """An operator who types the commands of a page, on the workstation or as an ordinary user with sudo on a host."""

    def __init__(self, operator):
        self.operator, self.tools = operator, operator.c.scratch / "tools"
        self.tools.mkdir()
        (self.tools / "config").write_text(f"{SSH_CONFIG}IdentityFile {operator.key}\n")
        for name in ("ssh", "scp"):
            self.add_tool(name, f'exec {shutil.which(name)} -F {self.tools}/config "$@"')
        self.add_tool("sudo", "echo 'a command for the workstation must not need root'; exit 1")
        for vm in operator.c.vms:
            vm.shell("cat >> /etc/hosts", text_in="".join(f"{x.address} {x.name}\n" for x in operator.c.vms))
            for name, text in (("config", SSH_CONFIG), ("id_ed25519", operator.key.read_text())):
                vm.shell(f"install -m 600 -o admin /dev/stdin ~admin/.ssh/{name}", text_in=text)

    def add_tool(self, name, script):
        (self.tools / name).write_text(f"#! /bin/sh\n{script}\n")
        (self.tools / name).chmod(0o755)

    def run(self, command, cwd=None, codes=(0,), typed=""):
        done = subprocess.run(command, cwd=cwd or self.operator.home, input=typed, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=600,
                              env={**os.environ, "PATH": f"{self.tools}:{os.environ['PATH']}", "EDITOR": "editor"})
        assert done.returncode in codes, f"{command[-1]}\nended with {done.returncode}:\n{done.stdout}"
        return done.stdout

    def at_workstation(self, block, cwd=None, **values):
        script = "".join(f"{{ {fill(line, values)}\n}} || exit\n" for line in block)
        return self.run(["sh", "-c", script], cwd)

    def on(self, vm, block, **values):
        said = ""
        for line in block:
            line, codes = fill(line, {"NAME": vm.name, **values}), (0,)
            if "--follow" in line:
                line, codes = f"timeout --foreground 2 {line}", (124,)
            elif "conductorctl doctor" in line:  # for example of a slow disk on a busy machine
                codes = (0, DOCTOR_WARNS)
            # conductorctl asks for confirmation on a terminal.
            said += self.run(["ssh", "-tt", vm.address, line], codes=codes, typed="yes\n")
        return said


def check_coverage():
    files = ("procedures.py", "dead_hosts.py", "replica_hosts.py", "first_year.py", "bad_days.py")
    plays = "".join(pathlib.Path(__file__).with_name(name).read_text() for name in files)
    played = {section: names.count(",") + 1 for names, section in re.findall(r'(.*) = blocks\("(.*)"\)', plays)}
    written = {f"{page}#{anchor}": len(found) for page in PAGES for anchor, found in manual.sections(page).items()}
    wrong = {section for section, _ in played.items() ^ written.items()} - NOT_FOR_DEPLOY - PLAYED_AS_SCENARIO
    assert not wrong, f"the plays of tests/vm/run do not match the command blocks of {sorted(wrong)}"


if __name__ == "__main__":
    check_coverage()
