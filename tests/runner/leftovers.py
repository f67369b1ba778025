"""A pytest plugin that fails a test which leaves a process behind, and kills that process."""
import contextlib
import os
import pathlib
import signal

import pytest

import cluster as cl
from jobs import become_subreaper, children_of

EXIT_GRACE_S = 5  # A process that was killed just before the test's end may still be exiting.


def pytest_configure():
    become_subreaper()


def describe(pid):
    with contextlib.suppress(OSError):
        return f"{pid}: " + pathlib.Path(f"/proc/{pid}/cmdline").read_text(errors="replace").replace("\0", " ")[:200]
    return str(pid)


def fail_on_leftovers():
    """Every process of a test is our child or a child's descendant, even if its parent has exited."""
    earlier = set(children_of(os.getpid()))

    def reap():
        """Returns the new children that still run."""
        for pid in set(children_of(os.getpid())) - earlier:
            with contextlib.suppress(ChildProcessError):
                os.waitpid(pid, os.WNOHANG)
        return set(children_of(os.getpid())) - earlier

    def kill():
        for pid in (running := reap()):
            cl.send_signal(pid, signal.SIGKILL)
        return running

    yield
    with contextlib.suppress(TimeoutError):
        cl.wait_for(lambda: not reap(), EXIT_GRACE_S, "the processes to exit")
    if left := [describe(pid) for pid in sorted(reap())]:
        cl.wait_for(lambda: not kill(), EXIT_GRACE_S, f"these processes to die: {left}")
        pytest.fail(f"These processes were left behind: {'; '.join(left)}", pytrace=False)


@pytest.fixture(autouse=True)
def no_leftovers_of_the_test():
    yield from fail_on_leftovers()


@pytest.fixture(autouse=True, scope="module")
def no_leftovers_of_shared_fixtures():
    yield from fail_on_leftovers()
