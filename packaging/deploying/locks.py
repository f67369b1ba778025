"""Holds the lock of every reachable host for a whole run. remote/lock.sh has the hosts' side."""
from __future__ import annotations

import contextlib
import threading
from typing import Iterator

from deploying.hosts import Host
from deploying.output import say
from deploying.remote import Remote, on_each
from deploying.syntax import Failure

RENEW_S = 20


def keep_renewing(remote: Remote, host: Host, is_over: threading.Event) -> None:
    while not is_over.wait(RENEW_S):
        remote.renew_lock(host)


def release(remote: Remote, host: Host) -> None:
    if not host.ssh_error and not remote.release_lock(host):
        say(f"warning: {host.name}: its lock could not be released, and expires in two minutes")


@contextlib.contextmanager
def holding_locks(remote: Remote, hosts: list[Host]) -> Iterator[None]:
    is_over = threading.Event()
    threads: list[threading.Thread] = []
    try:
        # Every run takes them in the same order, so that one of two simultaneous runs gets them all.
        for host in sorted(hosts, key=lambda host: host.name):
            if holder := remote.take_lock(host):
                raise Failure(f"{host.name} is locked by {holder}. Wait until that run has ended, and update your "
                              "files. A lock expires two minutes after its run was last heard")
            threads.append(threading.Thread(target=keep_renewing, args=(remote, host, is_over), daemon=True))
            threads[-1].start()
        yield
    finally:
        is_over.set()
        for thread in threads:  # A late renewal would undo the release.
            thread.join()
        on_each([host for host in hosts if host.name in remote.locked], lambda host: release(remote, host))
