"""Checks that a sandboxed thread can give up its own I/O priority, and change no priority in any other way."""
import errno
import os
import subprocess

import pytest

OF_THREAD, OF_GROUP = 1, 2
DEFAULT, HIGHEST_BEST_EFFORT = 0, 2 << 13


@pytest.mark.smoke
def test_io_priority_can_only_be_given_up(build_dir, tmp_path):
    def set_in_sandbox(*arguments):
        """The program gets a process group of its own, so that a call for the group can affect nothing else."""
        return subprocess.run([build_dir / "tests/set-io-priority", tmp_path, *map(str, arguments)],
                              start_new_session=True, timeout=30).returncode

    assert set_in_sandbox(OF_THREAD, 0, DEFAULT) == 0
    assert set_in_sandbox(OF_THREAD, 0, HIGHEST_BEST_EFFORT) == errno.ENOSYS
    assert set_in_sandbox(OF_THREAD, os.getpid(), DEFAULT) == errno.ENOSYS
    assert set_in_sandbox(OF_GROUP, 0, DEFAULT) == errno.ENOSYS
