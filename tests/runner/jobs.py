"""Runs builds, ctest and pytest as child processes, reports their progress, and leaves no process behind."""
import contextlib
import ctypes
import os
import pathlib
import re
import signal
import subprocess
import sys
import threading
import time

PR_SET_CHILD_SUBREAPER = 36
STOP_SIGNALS = (signal.SIGHUP, signal.SIGINT, signal.SIGQUIT, signal.SIGTERM)
PROGRESS_INTERVAL_S = 10
CLEANUP_S = 5  # how long interrupted tests get to remove their files
STARTED = time.monotonic()
running = {}  # pid: Job


def write(line):
    with contextlib.suppress(OSError):  # a closed terminal or pipe must not prevent the cleanup
        os.write(sys.stdout.fileno(), f"{line}\n".encode())


def report(text):
    minutes, seconds = divmod(int(time.monotonic() - STARTED), 60)
    write(f"== {minutes}:{seconds:02} {text}")


def children_of(pid):
    """Each thread has its own list of children."""
    found = []
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                found += map(int, (thread / "children").read_bytes().split())
    return found


def become_subreaper():
    """Makes this process the parent of each descendant whose own parent has exited."""
    if ctypes.CDLL(None, use_errno=True).prctl(PR_SET_CHILD_SUBREAPER, ctypes.c_ulong(1), 0, 0, 0) != 0:
        raise OSError(ctypes.get_errno(), "cannot become a subreaper")


def interrupt_group(leader):
    with contextlib.suppress(ProcessLookupError):
        os.killpg(leader, signal.SIGINT)


class Job:
    """A command in its own session. Linux shares the processors between sessions, not between processes."""

    def __init__(self, title, *command, **variables):
        self.title = title
        self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                        stderr=subprocess.STDOUT, encoding="utf-8", errors="replace",
                                        start_new_session=True, env={**os.environ, **variables})
        running[self.process.pid] = self
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self):
        for line in self.process.stdout:
            self.handle(line.rstrip("\n"))

    def handle(self, line):
        write(line)

    def progress(self):
        return "still running"

    def interrupt(self):
        if self.process.pid in running:
            interrupt_group(self.process.pid)

    def wait(self):
        """Returns whether the command succeeded. Meanwhile, it reaps the orphans of tests, as init would."""
        while self.process.returncode is None:
            pid, status = os.wait()
            if pid in running:
                running.pop(pid).process.returncode = os.waitstatus_to_exitcode(status)
        self.reader.join(CLEANUP_S)
        return self.process.returncode == 0


class Build(Job):
    """Runs cmake or ninja, and prints only their warnings and errors."""
    steps = "in progress"

    def handle(self, line):
        if step := re.match(r"\[(\d+)/(\d+)\] ", line):
            self.steps = f"{step[1]} of {step[2]} steps"
        elif not re.match(r'-- |Preset CMake|  \w+="|ninja: (Entering|no work|.*interrupted by user)|$', line):
            write(line)

    def progress(self):
        return self.steps


class Tests(Job):
    """Runs ctest or pytest. A long test can describe its own progress in the file $OC_PROGRESS_DIR/TEST_NAME."""

    def __init__(self, title, count, progress_dir, *command, **variables):
        self.count, self.done, self.started = count, 0, {}
        self.progress_dir = progress_dir
        report(f"{title}: {count} {'test' if count == 1 else 'tests'}")
        super().__init__(title, *command, OC_PROGRESS_DIR=str(progress_dir), **variables)

    def interrupt(self):
        """With OC_OWN_SESSION, the C tests and the workers of pytest have left the job's session."""
        tests = children_of(self.process.pid)
        super().interrupt()
        for pid in tests:
            interrupt_group(pid)

    def note_end(self, name):
        if self.started.pop(name, None):
            self.done += 1

    def describe(self, name, since):
        note = self.progress_dir / name
        detail = f", {note.read_text(encoding='utf-8')}" if note.exists() else ""
        return f"{name} ({time.monotonic() - since:.0f} s{detail})"

    def progress(self):
        tests = [self.describe(*test) for test in self.started.copy().items()]
        more = f" and {len(tests) - 3} more" if len(tests) > 3 else ""
        return f"{self.done} of {self.count} done; running {', '.join(tests[:3])}{more}"


class Ctest(Tests):
    def handle(self, line):
        if start := re.fullmatch(r" +Start +\d+: (\S+)", line):
            self.started[start[1]] = time.monotonic()
            return
        if result := re.match(r" *\d+/\d+ Test +#\d+: (\S+)", line):
            self.note_end(result[1])
            if re.search(r" Passed +[\d.]+ sec$", line):
                return
        write(line)


class Pytest(Tests):
    is_reporting = False  # Whether the last test has ended, so that all further lines are part of the report.

    def handle(self, line):
        if "generated xml file" in line:  # That file is temporary.
            return
        self.is_reporting = self.is_reporting or re.match(r"=+ (?!test session starts)", line) is not None
        if self.is_reporting:
            write(line)
        elif start := re.fullmatch(r"(tests/\S+\.py::\S+) *", line):
            self.started[start[1]] = time.monotonic()
        elif result := re.match(r"\[gw\d+\] \[ *\d+%\] ([A-Z]+) (\S+)", line):
            self.note_end(result[2])
            if result[1] != "PASSED":
                write(f"{result[1]} {result[2]}")
        elif not re.match(r"=+ test session starts|\[?gw\d|scheduling tests|(created: )?\d\S* workers?|\s*$", line):
            write(line)


def report_progress():
    while True:
        time.sleep(PROGRESS_INTERVAL_S)
        for job in running.copy().values():
            report(f"{job.title}: {job.progress()}")


def stop_descendants():
    """Interrupts the jobs, then kills what remains. The children of a killed process become our children."""
    for job in running.values():
        job.interrupt()
    deadline = time.monotonic() + (CLEANUP_S if running else 0)
    running.clear()
    with contextlib.suppress(ChildProcessError):  # no child is left
        while True:
            if os.waitpid(-1, os.WNOHANG)[0]:
                continue
            if time.monotonic() >= deadline:
                for pid in children_of(os.getpid()):
                    os.kill(pid, signal.SIGKILL)
            time.sleep(0.05)


def ignore_stop_signals():
    for number in STOP_SIGNALS:
        signal.signal(number, signal.SIG_IGN)


def on_stop_signal(number, _frame):
    ignore_stop_signals()
    report("interrupted; stopping all processes")
    sys.exit(128 + number)


@contextlib.contextmanager
def supervised():
    """Nodes of test clusters run in their own sessions, out of reach of Ctrl-C. As a subreaper, we inherit them."""
    become_subreaper()
    for number in STOP_SIGNALS:
        signal.signal(number, on_stop_signal)
    threading.Thread(target=report_progress, daemon=True).start()
    try:
        yield
    finally:
        ignore_stop_signals()
        stop_descendants()
