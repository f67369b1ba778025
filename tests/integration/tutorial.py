"""Runs the commands of docs/tutorial.md against a devnet, and compares their output with the page's samples."""
import re
import shlex
import subprocess
import sys
import tempfile
import time

from support import ROOT

READS = ("status", "doctor", "timeline")
PATIENCE_S = 60


def read_steps():
    """Returns each command of the page with the lines of its sample."""
    page = (ROOT / "docs/tutorial.md").read_text(encoding="utf-8")
    sessions = "".join(re.findall(r"^```console\n(.*?)^```", page, re.M | re.S))
    steps = [step.splitlines() for step in re.split(r"^\$ ", sessions, flags=re.M)[1:]]
    return [(shlex.split(command), sample) for command, *sample in steps]


def generalize(line):
    """Removes what differs between runs: numbers, including those of the nodes, and the widths of columns."""
    return " ".join(re.sub(r"\d+", "N", line).split())


def find_missing(sample, output):
    """Returns the lines of the sample that the output lacks. A line that ends in an ellipsis is only a beginning."""
    lines = [generalize(line) for line in output.splitlines()]

    def is_there(wanted):
        return any(line.startswith(wanted[:-1].rstrip()) for line in lines) if wanted.endswith("…") else wanted in lines

    return [line for line in sample if not is_there(generalize(line))]


def play(devnet, words, sample):
    """A command that only reads is repeated until the cluster has settled, as a reader would repeat it."""
    assert words[0] == "packaging/devnet", f"this test cannot run {words}"
    deadline = time.monotonic() + PATIENCE_S
    while True:
        done = subprocess.run([*devnet, *words[1:]], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              timeout=PATIENCE_S, check=False)
        missing = find_missing(sample, done.stdout)
        if done.returncode == 0 and not missing:
            return
        assert words[-1] in READS and time.monotonic() < deadline, \
            f"{shlex.join(words)} ended with {done.returncode}. Its output lacks {missing}:\n{done.stdout}"
        time.sleep(0.5)


def test_tutorial(bin_dir):
    steps = read_steps()
    assert len(steps) > 5 and steps[-1][0] == ["packaging/devnet", "stop"], steps
    with tempfile.TemporaryDirectory() as directory, open(f"{directory}/terminal", "w+", encoding="utf-8") as terminal:
        devnet = [sys.executable, ROOT / "tests/devnet/devnet.py", "--dir", f"{directory}/devnet", "--bin-dir", bin_dir]
        process = subprocess.Popen(devnet, stdout=terminal, stderr=subprocess.STDOUT)
        try:
            for words, sample in steps:
                play(devnet, words, sample)
        finally:
            process.terminate()
            process.wait(PATIENCE_S)
        terminal.seek(0)
        assert "the chain is sound" in (text := terminal.read()), text
