"""Runs the steps of deploy against conductors on this machine. Only ssh and the installer are replaced."""
import collections
import contextlib
import importlib
import io
import json
import pathlib
import sys
from unittest import mock

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "packaging"))
hosts, ssh, steps, syntax = (importlib.import_module(f"deploying.{name}")
                             for name in ("hosts", "ssh", "steps", "syntax"))

# status() returns None if the machine does not answer, and conductorctl(*words) the exit code and the output.
# restart() applies the new settings, and is None if the machine has them already.
Machine = collections.namedtuple("Machine", "address status conductorctl restart")


def deploy(machines, wait_s=30, needs_canary=True):
    """`machines` maps names to machines. Returns the exit code, the output, and the names of those that restarted."""
    restarted = []

    def survey(host, _reader):
        status = machines[host.name].status()
        host.ssh_error = "" if status else "The connection has timed out."
        host.facts = {"name": host.name, "identity": host.name, "storage": "yes", "systemd": "yes", "tar": "yes",
                      "status": json.dumps(status)} if status else {}

    def remote(host, _script, *words, **_):
        code, said = machines[host.name].conductorctl(*words)
        if code != 0:
            raise ssh.RemoteFailure(host, code, said)
        return said

    def install(_job, host, *flags, **_):
        restart = machines[host.name].restart
        if restart and "--dry-run" in flags:
            return "would set: OP_CONDUCTOR_NODE_COMMAND"
        if restart:
            restart()
            restarted.append(host.name)
            if host.reason == "ready":
                remote(host, "", "wait-ready", "--timeout", str(wait_s))
        return ""

    job = steps.Job([hosts.Host(name, {"ADDRESS": machine.address}) for name, machine in machines.items()],
                    mock.Mock(has_old_installer=lambda host: False), None, wait_s, False, needs_canary)
    with mock.patch.multiple(steps, survey=survey, remote=remote), mock.patch.object(steps.Job, "install", install), \
            contextlib.redirect_stdout(io.StringIO()) as output:
        try:
            steps.look_at_cluster(job)
            for host in job.reached:
                job.plan(host)
            steps.carry_out(job)
        except syntax.Failure as e:
            return 1, f"{output.getvalue()}deploy: error: {e}", restarted
    return 0, output.getvalue(), restarted
