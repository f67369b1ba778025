"""What the integration tests use: a cluster in a directory of its own, and the cost of a fault."""
import contextlib
import os
import pathlib
import shutil
import signal
import sys
import tempfile
import time
import traceback

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/devnet"))
import cluster as cl

# Short blocks make a test fast, but they shorten the progress deadline too. At 250 ms blocks, another test that delays
# one disk write by 0.8 s would cause a failover. This is the deadline of 1 s blocks.
USUAL_DEADLINE = "--failover.min-deadline=2300ms"
# For tests that expect the leader to stay. Beside other tests, a node with sanitizers can be silent for half a second,
# which would cause an election. Also, doctor warns if a disk write takes over half the election timeout.
LONG_ELECTION_TIMEOUT = "--raft.heartbeat-timeout=1s"


def wall_ms():
    return int(time.time() * 1000)


@contextlib.contextmanager
def running_cluster(bin_dir, **options):
    """A formed cluster in which blocks come. At the end it must stop in order, leave nothing running, and have a sound
    chain."""
    directory = tempfile.mkdtemp(prefix="op-conductor-test-")
    c = cl.Cluster(directory, bin_dir=bin_dir, **options)
    c.flags.insert(0, USUAL_DEADLINE)
    passed = False
    try:
        c.start()
        c.form()
        c.wait_sequencer(30)
        c.wait_blocks(2, 20)
        yield c
        codes = c.stop()
        assert all(code == 0 for code in codes), f"exit codes after an ordered stop: {codes}"
        time.sleep(0.2)
        left = c.leftovers()
        assert not left, f"processes left behind: {left}"
        verdict = c.check_journals()
        print(f"journals: {verdict['acknowledged']} blocks acknowledged, {verdict['missed_slots']} missed slots, "
              f"longest gap {verdict['longest_gap_ms']} ms")
        check_logs(c)
        passed = True
    finally:
        c.destroy()
        if passed:
            shutil.rmtree(directory, ignore_errors=True)
        else:
            show_logs(c)
            print(f"the data and logs are kept in {directory}")


def freeze(pid):
    """Returns when the process stands still. Its threads stop one after the other, some time after the signal."""
    tasks = pathlib.Path(f"/proc/{pid}/task")
    cl.send_signal(pid, signal.SIGSTOP)
    cl.wait_for(lambda: all((t / "stat").read_text().rpartition(") ")[2][0] == "T" for t in tasks.iterdir()), 5,
                f"process {pid} to stand still")


def wait_logged(node, text, start=0):
    """A line reaches the log some time after what it tells of can be seen over RPC."""
    cl.wait_for(lambda: text in node.log_text()[start:], 10, f"'{text}' in the log of {node.name}")


def check_logs(c):
    """Fails if a sanitizer reported anything, whatever else went well."""
    for n in c.nodes:
        text = n.log_text()
        for mark in ("AddressSanitizer", "LeakSanitizer", "runtime error:", "UndefinedBehavior"):
            assert mark not in text, f"{n.name}: {mark} in its log {n.log_path}"


def show_logs(c, lines=60):
    """The failure comes first: the logs are long, and a report of CI may keep only the beginning."""
    if sys.exc_info()[0] is not None:
        traceback.print_exc(file=sys.stdout)
    for n in c.nodes:
        print(f"--- last lines of {n.log_path}")
        print("\n".join(n.log_text().splitlines()[-lines:]))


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


def run_cases(cases, argv):
    """main() of a test file: FILE BIN_DIR [CASE…] runs these cases, or all."""
    bin_dir = pathlib.Path(argv[1])
    wanted = argv[2:] or list(cases)
    os.environ.setdefault("ASAN_OPTIONS", "exitcode=99:detect_leaks=1")
    for name in wanted:
        start = time.monotonic()
        print(f"== {name}", flush=True)
        cases[name](bin_dir)
        print(f"== {name}: passed in {time.monotonic() - start:.1f} s", flush=True)
    return 0
