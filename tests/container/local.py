"""What needs no container engine: op-conductor as process 1."""
import os
import pathlib
import signal
import subprocess
import sys

import roots

sys.path.insert(0, str(roots.ROOT / "tests/devnet"))
import cluster as cl

# Starts processes, leaves them behind as orphans of process 1, and then becomes op-node.
ORPHANS = "for i in 1 2 3 4 5; do (sleep 0.$i &); done; exec \"$0\" \"$@\""


def process_states(pid):
    """{pid: state letter} of all descendants, also of zombies."""
    states = {}
    for child in cl.descendants(pid):
        try:
            states[child] = pathlib.Path(f"/proc/{child}/stat").read_text(encoding="utf-8").rsplit(")", 1)[1].split()[0]
        except OSError:
            continue
    return states


def check_process_1(bin_dir, scratch):
    """As process 1, op-conductor must collect orphans and stop in order on SIGTERM."""
    print("== op-conductor as process 1", flush=True)
    c = cl.Cluster(scratch / "process-1", nodes=1, bin_dir=bin_dir)
    node = c.nodes[0]
    whole = node.command(bootstrap=True)
    split = whole.index("--") + 1
    command = [*whole[:split], "/bin/sh", "-c", ORPHANS, *whole[split:]]
    node.dir.mkdir(parents=True)
    with open(node.log_path, "ab") as log:
        node.process = process = subprocess.Popen(["unshare", "--pid", "--fork", "--mount-proc", "--kill-child", "--", *command],
                                   stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    try:
        cl.wait_for(node.try_status, 30, f"the conductor to answer (see {node.log_path})")
        node.wait_leading()
        node.call("conductor_resume")
        c.wait_sequencer(30)
        init = cl.descendants(process.pid)[0]
        status = pathlib.Path(f"/proc/{init}/status").read_text(encoding="utf-8")
        assert [line.split()[-1] for line in status.splitlines() if line.startswith("NSpid:")] == ["1"], status
        # One more orphan, of a process that has just ended.
        subprocess.run(["nsenter", "-t", str(init), "-p", "sh", "-c", "sh -c 'sleep 0.2 & sleep 0.2 &' "], check=True, timeout=20)
        cl.wait_for(lambda: "sleep" not in names(init), 10, "the orphans to end")
        cl.wait_for(lambda: "Z" not in process_states(init).values(), 5, f"zombies to be collected: {process_states(init)}")
        os.kill(init, signal.SIGTERM)
        code = process.wait(30)
        assert code == 0, f"process 1 ended with {code} after SIGTERM (see {node.log_path})"
    finally:
        process.kill()
        process.wait(10)
    print("   orphans are collected; SIGTERM ends it with 0", flush=True)


def names(pid):
    found = []
    for child in cl.descendants(pid):
        try:
            found.append(pathlib.Path(f"/proc/{child}/comm").read_text(encoding="utf-8").strip())
        except OSError:
            continue
    return found
