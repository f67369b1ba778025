"""Creates the clusters of a test, checks them when they end, and explains a failure.

Tests get an instance of Clusters from the fixture `clusters` (tests/conftest.py). Long campaigns make their own.
"""
import contextlib
import pathlib
import re
import shutil
import tempfile
import time

import cluster as cl
from batchers import Batchers
from outside import OutsideNode

# The two timing profiles. With the product's defaults, a leader that is starved for 450 ms loses an election, and one
# that misses two block times is replaced. That is correct, but it breaks a test that is about something else.
RELAXED_TIMING = ("--raft.heartbeat-timeout=2s", "--failover.min-deadline=10s")
PRODUCTION_TIMING = ()

SANITIZER_REPORT = re.compile(r"AddressSanitizer|LeakSanitizer|runtime error:|UndefinedBehavior")
WARNING_OR_WORSE = re.compile(r'lvl"?[=:]"?(warn|error|crit)')
WARNINGS_SHOWN = 5


class Clusters:
    """All clusters and directories of one test. The files stay if the test has failed."""

    def __init__(self, bin_dir=None, timing=PRODUCTION_TIMING, keeps_files=False):
        self.bin_dir = pathlib.Path(bin_dir or cl.ROOT / "build/release/bin").resolve()
        self.timing = timing
        self.keeps_files = keeps_files
        self.directories, self.created = [], []

    def __enter__(self):
        return self

    def __exit__(self, _kind, error, _traceback):
        if error is not None:
            print(self.explain_failure())
        self.remove_files()

    def remove_files(self):
        for directory in () if self.keeps_files else self.directories:
            shutil.rmtree(directory, ignore_errors=True)

    def directory(self):
        """Returns a new directory. Its path is short, because that of a socket has at most 107 characters."""
        directory = pathlib.Path(tempfile.mkdtemp(prefix="op-conductor-test-"))
        directory.chmod(0o755)  # Workers may run as users of their own.
        self.directories.append(directory)
        if self.keeps_files:
            print(f"The logs and the data will be kept in {directory}")
        return directory

    @contextlib.contextmanager
    def managing(self, c):
        """Gives a cluster the timing profile. At the end, it kills the nodes and fails on a sanitizer's report."""
        c.timing = self.timing
        self.created.append(c)
        try:
            yield c
        finally:
            for n in c.nodes:  # The conductors go first, or their logs would end with errors about op-node.
                n.kill_tree()
            stop_unmanaged_op_nodes(c)
            c.destroy()
        check_logs(c)

    def unstarted(self, kind=cl.Cluster, batchers=None, **options):
        """A context with a cluster whose nodes the test starts itself. The options are those of `kind`, and
        `batchers` has those of Batchers."""
        c = kind(self.directory(), bin_dir=self.bin_dir, **options)
        if batchers is not None:
            Batchers(c, **batchers)
        return self.managing(c)

    @contextlib.contextmanager
    def running(self, **options):
        """A context with a formed cluster that produces blocks. At the end, every node must pass `finish`."""
        with self.unstarted(**options) as c:
            c.start()
            c.form()
            c.wait_sequencer(30)
            c.wait_blocks(2, 20)
            yield c
            finish(c, c.nodes)

    def explain_failure(self):
        """Returns the elections and the last warnings of each cluster, and keeps the files that the text names."""
        self.keeps_files = True
        lines = [line for c in self.created for line in describe(c)]
        lines += (f"The logs and the data are kept in {directory}" for directory in self.directories)
        return "\n".join(lines)


def stop_unmanaged_op_nodes(c):
    for n in c.nodes:
        if isinstance(n, OutsideNode):
            n.stop_op_node()


def finish(c, nodes):
    """Stops the cluster. These nodes must exit with 0, no process may remain, and the chain must have no fork."""
    codes = {n.name: code for n, code in zip(c.nodes, c.stop()) if n in nodes}
    assert set(codes.values()) <= {0}, f"exit codes after SIGTERM: {codes}"
    stop_unmanaged_op_nodes(c)
    time.sleep(0.1)
    assert not c.leftovers(), f"processes left behind: {c.leftovers()}"
    verdict = c.check_journals()
    print(f"  {verdict['acknowledged']} blocks were acknowledged, {verdict['missed_slots']} slots were missed, and the "
          f"longest gap was {verdict['longest_gap_ms']} ms", flush=True)


def check_logs(c):
    for n in c.nodes:
        text = n.log_text()
        if report := SANITIZER_REPORT.search(text):
            raise AssertionError(f"{n.log_path} has a sanitizer's report:\n{text[report.start():][:1500]}")


def describe(c):
    """Reads only the logs, because the nodes may have ended. The winner of an election logs its cause."""
    logs = {n: n.log_text().splitlines() for n in c.nodes}
    elections = sorted((term_of(line), n.name, line) for n in c.nodes for line in logs[n] if "Elected as lead" in line)
    relaxed = f"relaxed timing ({' '.join(c.timing)}), because the test lacks the marker production_timing"
    yield f"Elections in {c.dir}, with {relaxed if c.timing else 'production timing'}:"
    yield from [f"  {name}: {line}" for _, name, line in elections] or ["  No election was logged."]
    for n in c.nodes:
        # Every node warns about its test settings while it starts.
        start = next((i for i, line in enumerate(logs[n]) if "OpConductor started" in line), 0)
        if warnings := list(filter(WARNING_OR_WORSE.search, logs[n][start:]))[-WARNINGS_SHOWN:]:
            yield f"Last warnings and errors in {n.log_path}:"
            yield from (f"  {line[:300]}" for line in warnings)


def term_of(line):
    found = re.search(r"term\D*?[=:](\d+)", line)
    return int(found[1]) if found else 0
