"""What deploy says when a host fails in a round of --rotate-client-keys, or while the forks change."""
import itertools
from unittest import mock

import pytest

from deploy_model import Cluster
from deploying import clients, deployment, forks, peers
from deploying import job as jobs
from deploying.files import NEW_SEED, SEED
from deploying.hosts import Failure, Host
from deploying.phases import look, plan, reschedule_forks
from deploying.ssh import RemoteFailure

pytestmark = pytest.mark.smoke


class Run:
    """A run on the model's hosts. The model has no files, so every round changes every host."""

    def __init__(self, folder, monkeypatch):
        self.cluster, self.keys, self.round = Cluster(), folder / "keys", 0
        self.cluster.operator = None
        self.faults, self.fork_changes = {}, []  # The faults are functions, by the round in which they happen.
        self.options = deployment.Options(folder / "cluster.ini", folder, "deploy", needs_canary=False,
                                          may_reschedule=True)
        self.keys.mkdir()
        (self.keys / "jwt.hex").write_text("00\n")
        monkeypatch.setattr(jobs, "time", mock.Mock(monotonic=itertools.count().__next__))
        monkeypatch.setattr(clients, "find_secret_files", lambda _: {"node": "key"})
        monkeypatch.setattr(deployment, "read_list", self.read_list)
        monkeypatch.setattr(deployment, "check_chain", lambda *_: None)
        monkeypatch.setattr(deployment, "report", lambda *_: None)
        monkeypatch.setattr(plan, "read_installed_secrets", lambda *_: {})
        monkeypatch.setattr(plan, "compare_with_runs", lambda *_: plan.EarlierRuns())
        monkeypatch.setattr(plan, "fill_clients", self.begin_round)
        monkeypatch.setattr(reschedule_forks, "check_forks", lambda *_: self.fork_changes)

    def read_list(self, _options):
        return [Host(name, {"ADDRESS": name, "ROLE": "replica" if name in "rs" else "sequencer"}, [])
                for name in "abcrs"]

    def begin_round(self, *_):
        self.round += 1
        self.cluster.changed.clear()
        self.faults.get(self.round, lambda: None)()

    def start(self, action, *arguments):
        """Returns the error, or ""."""
        job = jobs.Job(self.read_list(self.options), self.cluster, 60, needs_canary=False)
        look.look_at_cluster(job)
        try:
            action(self.options, job, *arguments)
        except Failure as e:
            return str(e)
        return ""

    def rotate(self):
        return self.start(deployment.rotate_client_keys)

    def has_finished(self):
        return (self.keys / SEED).exists() and not (self.keys / NEW_SEED).exists()


@pytest.fixture
def run(tmp_path, monkeypatch):
    return Run(tmp_path, monkeypatch)


@pytest.mark.parametrize("number", [1, 2, 3])
@pytest.mark.parametrize("fault", ["dead", "broken"])
def test_a_replica_that_misses_a_round_stops_the_rotation(run, fault, number):
    def fail():
        run.cluster.reasons["r"] = "node_down"
        getattr(run.cluster, fault).add("r")

    run.faults[number] = fail
    error = run.rotate()
    assert "the replica r " in error and "--rotate-client-keys" in error
    assert run.round == number and not run.has_finished()
    getattr(run.cluster, fault).clear()
    assert run.rotate() == "" and run.has_finished()


def test_a_replica_that_syncs_does_not_stop_the_rotation(run):
    run.cluster.reasons["r"], run.cluster.node_heads["r"] = "lagging", itertools.count(100)
    install = run.cluster.install

    def install_and_time_out(host, *arguments):
        install(host, *arguments)
        if host.name == "r":
            run.cluster.reasons["r"] = "lagging"
            raise RemoteFailure(host, 1, "r is not ready after 60 s")
        return ""

    run.cluster.install = install_and_time_out
    assert run.rotate() == "" and run.has_finished()


@pytest.mark.parametrize("number", [1, 2, 3])
def test_only_the_first_round_can_say_that_no_host_was_changed(run, number):
    run.faults[number] = mock.Mock(side_effect=Failure("a file is missing"))
    error = run.rotate()
    assert "a file is missing" in error
    assert ("no host was changed" in error) == (not run.cluster.done) == (number == 1)


@pytest.mark.parametrize("broken", ["", "r"])
def test_a_changed_fork_brings_the_advice_to_restart_op_batcher(run, capsys, broken):
    run.fork_changes, run.cluster.broken = [mock.Mock(forks.Change)], set(broken)
    assert bool(run.start(deployment.apply, peers.Secrets(b"seed"))) == bool(broken)
    assert "restart op-batcher" in capsys.readouterr().out
