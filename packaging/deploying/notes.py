"""Tells the cluster's history when a run begins and how it ends. A note that fails never fails the run."""
from __future__ import annotations

import contextlib
from typing import Iterator

from deploying.job import Job
from deploying.ssh import RemoteFailure


def note(job: Job, text: str) -> bool:
    """Returns whether a member has recorded it. The others copy it from there. 0.6.0 takes no notes."""
    for host in sorted(job.reached, key=lambda host: not host.leads):
        if host.status.has_answered:
            with contextlib.suppress(RemoteFailure):
                job.remote.note(host, text)
                return True
    return False


@contextlib.contextmanager
def noting_run(job: Job, action: str) -> Iterator[None]:
    """The texts have no error message, which may quote a client's output, because more people can read the history."""
    name = f"deploy --{action}" if action else "deploy"
    if not note(job, f"{name} has begun"):
        name += f", which began at {job.remote.operator.when},"
    result = "has failed"
    try:
        yield
        result = "has succeeded"
    except KeyboardInterrupt:
        result = "was interrupted"
        raise
    finally:
        note(job, f"{name} {result}")
