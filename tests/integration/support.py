"""What the integration tests use: frozen processes, lines of the log, and the cost of a fault."""
import pathlib
import signal
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/devnet"))
import cluster as cl


def wall_ms():
    return int(time.time() * 1000)


def freeze(pid):
    """Returns when the process stands still. Its threads stop one after the other, some time after the signal."""
    tasks = pathlib.Path(f"/proc/{pid}/task")
    cl.send_signal(pid, signal.SIGSTOP)
    cl.wait_for(lambda: all((t / "stat").read_text().rpartition(") ")[2][0] == "T" for t in tasks.iterdir()), 5,
                f"process {pid} to stand still")


def wait_logged(node, text, start=0):
    """A line reaches the log some time after what it tells of can be seen over RPC."""
    cl.wait_for(lambda: text in node.log_text()[start:], 10, f"'{text}' in the log of {node.name}")


def measure(c, what, fault, recovered, settle_blocks=3, timeout=30):
    """Runs fault(), waits for recovered() and some more blocks, and prints the longest gap between two blocks."""
    before = wall_ms() - 2 * c.block_time_ms
    fault()
    recovered()
    c.wait_blocks(settle_blocks, timeout)
    verdict = c.check_journals("--between", before, wall_ms())
    print(f"{what}: longest gap {verdict['longest_gap_ms']} ms at {c.block_time_ms} ms blocks, "
          f"{verdict['missed_slots']} missed slots", flush=True)
    return verdict
