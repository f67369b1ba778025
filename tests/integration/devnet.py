"""packaging/devnet as a user runs it: the live table, commands from a second terminal, Ctrl-C."""
import contextlib
import json
import os
import pathlib
import pty
import re
import select
import signal
import subprocess
import sys
import tempfile
import termios
import time

import pytest

from support import ROOT, cl

DEVNET = ROOT / "tests/devnet/devnet.py"


def open_terminal():
    master, slave = pty.openpty()
    termios.tcsetwinsize(slave, (24, 80))
    return master, slave


def fit_80_columns(text):
    """Returns the lines that a terminal shows, after checking their widths."""
    lines = re.sub(r"\x1b\[[0-9;?]*[A-Za-z]", "", text.replace("\x1b[H", "\n")).splitlines()
    # The path of the manual depends on where the checkout is.
    assert all(len(re.sub(r"/\S+/packaging/pages", "", line)) <= 80 for line in lines), text
    return lines


class Terminal:
    """A devnet that runs in a terminal."""

    def __init__(self, bin_dir, directory):
        self.dir = directory
        self.common = ["--dir", directory, "--bin-dir", str(bin_dir)]
        self.master, slave = open_terminal()
        self.process = subprocess.Popen([sys.executable, DEVNET, *self.common, "--block-time", "500", "--flashblocks"],
                                        stdin=subprocess.DEVNULL, stdout=slave, stderr=slave, start_new_session=True)
        os.close(slave)
        self.text = ""

    def read_until(self, wanted, timeout):
        """Reads from the terminal until this text appears."""
        deadline = time.monotonic() + timeout
        seen = ""
        while wanted not in seen:
            left = deadline - time.monotonic()
            assert left > 0, f"waited {timeout} s for '{wanted}' on the terminal, saw:\n{seen[-3000:]}"
            if select.select([self.master], [], [], left)[0]:
                try:
                    seen += os.read(self.master, 65536).decode(errors="replace")
                except OSError:
                    break
        self.text += seen
        assert wanted in seen, f"the devnet ended without '{wanted}':\n{seen[-3000:]}"
        return seen

    def command(self, *words, code=0):
        out = subprocess.run([sys.executable, DEVNET, *self.common, *words], capture_output=True, text=True, timeout=60,
                             check=False)
        assert out.returncode == code, f"devnet {words}: exit code {out.returncode}\n{out.stdout}{out.stderr}"
        return out.stdout + out.stderr

    def show(self, *words, until=None):
        """Runs a command in a second terminal, to its end or until this text appears, and returns its lines."""
        master, slave = open_terminal()
        seen = ""
        with subprocess.Popen([sys.executable, DEVNET, *self.common, *words], stdin=subprocess.DEVNULL, stdout=slave) as process:
            os.close(slave)
            with contextlib.suppress(OSError):
                while not (until and until in seen) and select.select([master], [], [], 30)[0]:
                    seen += os.read(master, 65536).decode()
            process.terminate()
            os.close(master)
        return fit_80_columns(seen)

    def pids(self):
        state = json.loads((pathlib.Path(self.dir) / "devnet.json").read_text())
        return [p for n in state["nodes"] for p in [n["pid"], *cl.descendants(n["pid"])]]


@pytest.mark.smoke
def test_live(bin_dir):
    if not has_terminals():
        pytest.skip("this machine has no pseudo-terminals")
    with tempfile.TemporaryDirectory() as directory:
        t = Terminal(bin_dir, directory)
        try:
            follow = re.search(r"a consumer gets: (.*)", t.read_until("time to sequence", 60))[1].split()
            seen = subprocess.run(["timeout", "2", *follow], capture_output=True, text=True, check=False)
            assert " index 0 " in seen.stdout, seen
            t.read_until("\x1b[32msequencer-1", 20)  # green: it sequences
            redrawn = fit_80_columns(t.read_until("second terminal", 20) + t.read_until("second terminal", 20))
            assert any(line.startswith("status page:      http://127.0.0.1:") for line in redrawn), redrawn
            assert "sequencer-3" in t.command("status")
            log = (pathlib.Path(directory) / "sequencer-1/op-conductor.log").read_text()
            assert re.search(r'^t=\S+:\d\d\.\d{3}\S+ lvl=info msg="OpConductor started"', log, re.M), log
            assert "Ctrl-C" in "".join(t.show("--help"))
            brief = t.show("ctl", "status")
            assert len(brief) <= 22 and "--verbose" in brief[-1], brief
            assert "processes" in t.show("ctl", "status", "--verbose")
            assert "events, newest first" in t.show("ctl", "status", "--watch", until="newest first")
            assert "warning" in t.show("ctl", "doctor")[-1]
            assert "killed rpcd" in t.command("kill", "rpcd@leader")
            assert "sequencer-1 -> sequencer-2" in t.command("transfer", "sequencer-2")
            t.read_until("\x1b[32msequencer-2", 20)
            assert "sequencer-3: paused" in t.command("pause", "sequencer-3")
            t.read_until("paused", 10)
            t.command("resume", "sequencer-3")
            assert "devnet ctl status" in t.command("status", "ctl", code=2)
            assert "no node 'nobody'" in t.command("kill", "nobody", code=1)
            assert "runs in" in t.command("run", code=1)
            assert "devnet kill sequencer-2" in t.command("stop", "sequencer-2", code=2)  # it would stop all
            pids = t.pids()
            assert len(pids) == 21, f"three nodes of seven processes were expected, not {len(pids)}"
            t.process.send_signal(signal.SIGINT)
            t.read_until("the chain is sound", 40)
            assert t.process.wait(10) == 0
            left = [p for p in pids if cl.is_running(p)]
            assert not left, f"left behind: {left}"
            assert "no devnet is running" in t.command("status", code=1)
            assert "no devnet is running" in t.command("ctl", "status", code=1)
            assert "Usage: conductorctl" in t.command("ctl", "--help")
        finally:
            if t.process.poll() is None:
                t.process.terminate()
                t.process.wait(40)
            os.close(t.master)


def has_terminals():
    try:
        for fd in pty.openpty():
            os.close(fd)
        return True
    except OSError:
        return False
