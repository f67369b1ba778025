"""deploy in an outage, beside a host that syncs, and while the quorum changes under it."""
import itertools
import subprocess

import pytest

from deploy_model import Cluster
from deploying import clients
from deploying.facts import Plan
from deploying.hosts import File

pytestmark = pytest.mark.smoke
PROGRAM = {"/opt/op-node": File(b"", "", "op-conductor-node", True)}


@pytest.fixture
def c():
    cluster = Cluster()
    del cluster.members["r"], cluster.members["s"]
    return cluster


@pytest.mark.parametrize("is_changed", [True, False])
def test_an_outage_of_all_hosts_is_repaired(c, is_changed):
    c.stopped, c.changed = set("abc"), set() if is_changed else set("abc")
    assert c.deploy(replicas="") == "" and not c.stopped


def test_a_repair_that_does_not_help_fails_with_the_installers_words(c):
    c.stopped, c.dead = {"a"}, {"b", "c"}
    assert "a is not ready after 60 s" in c.deploy(replicas="")


def test_a_host_that_has_not_kept_its_change_stops_the_run(c):
    c.reasons["b"], c.broken = "node_down", {"b"}
    assert "b failed" in c.deploy(replicas="") and not c.done


def test_a_new_host_that_syncs_is_no_error(c, capsys):
    c.dead, c.changed, c.node_heads["n"] = {"c"}, set("ab"), itertools.count(100)
    assert c.deploy("abn", "") == "" and c.done == ["n", "remove c", "add-voter n"]
    assert "warning: n: is still syncing, at block 1" in capsys.readouterr().out
    c.changed = {"n"}
    assert "n is still syncing, at block" in c.deploy("abn", "") and c.done[-1] == "add-voter n"


def test_a_new_host_that_is_stuck_is_an_error(c):
    c.dead, c.changed, c.node_heads["n"] = {"c"}, set("ab"), itertools.repeat(100)
    assert "n is not ready after 60 s" in c.deploy("abn", "")


def test_a_voter_that_dies_during_a_copy_prevents_every_restart(c):
    c.upload = lambda *_: c.dead.add("c")
    assert "no majority without c" in c.deploy(replicas="", files=PROGRAM) and not c.done


def test_all_copies_come_before_the_first_restart(c):
    assert c.deploy(replicas="", files=PROGRAM) == ""
    assert sorted(c.done[:3]) == ["copy a", "copy b", "copy c"] and c.done[3:] == ["b", "c", "a"]


def test_the_quorum_is_checked_again_before_the_execution_client_restarts(c):
    install = c.install

    def install_and_lose_c(*arguments):
        c.dead.add("c")
        return install(*arguments)

    c.install = install_and_lose_c
    assert "no majority without c" in c.deploy(replicas="", service="another unit") and c.done == ["b"]


def test_a_removed_member_leaves_the_lists(c):
    c.changed, c.lists = set("abc"), dict.fromkeys("ab", "a=a:50050,b=b:50050,c=c:50050,x=x:50050")
    assert c.deploy(replicas="") == "" and c.done == ["b", "a"] and not c.lists


def test_a_cluster_that_cannot_spare_a_member_keeps_its_list_and_says_so(c, capsys):
    del c.members["c"]
    c.changed, c.lists = set("ab"), dict.fromkeys("ab", "a=a:50050,b=b:50050,c=c:50050")
    assert c.deploy("ab", "") == "" and not c.done
    assert "warning: a: its --raft.initial-members still has c" in capsys.readouterr().out


@pytest.mark.parametrize("before, after", [
    (None, {"geth", "keystore"}), ((), {"geth", "keystore"}), (("lost+found",), {"lost+found", "geth", "keystore"}),
    (("lost+found", "snapshot"), {"lost+found", "snapshot"}),
    ((".initializing/half",), {"geth", "keystore"}),  # The power failed during EXECUTION_INIT.
    (("first", ".initialized/second"), {"first", "second"})])  # It failed while the files were moved.
def test_only_a_directory_without_data_is_initialized(tmp_path, before, after):
    data = tmp_path / "data"
    for name in () if before is None else (".", *before):
        (data / name).mkdir(parents=True, exist_ok=True)
    script = ["sh", "-c", clients.in_one_line(clients.INITIALIZE), "initialize", data]
    subprocess.run([*script, "mkdir", "-p", data / ".initializing/geth", data / ".initializing/keystore"], check=True)
    assert {path.name for path in data.iterdir()} == after


def test_a_failed_initialization_leaves_no_data(tmp_path):
    script = ["sh", "-c", clients.in_one_line(clients.INITIALIZE), "initialize", tmp_path]
    assert subprocess.run([*script, "sh", "-c", f"mkdir -p {tmp_path}/.initializing/half; exit 1"]).returncode == 1
    subprocess.run([*script, "mkdir", "-p", tmp_path / ".initializing/geth"], check=True)
    assert [path.name for path in tmp_path.rglob("*")] == ["geth"]


def test_the_conductor_is_stopped_before_its_execution_client_moves_to_another_port(c):
    """Otherwise it passes op-batcher's calls to whatever the new client serves on the old port."""
    steps, install = [], c.install
    c.plan = lambda host, _: Plan(set() if host.name in c.changed else {"OP_CONDUCTOR_EXECUTION_RPC"})
    c.install = lambda host, own, step, wait_s: steps.append(step) or install(host, own, step, wait_s)
    assert c.deploy(replicas="", service="another unit") == "" and steps == 3 * [("change_both", "yes")]
    stand_ins = 'systemctl() { echo "$*"; }; save() { :; }; start_execution() { echo client; }; run_installer() { :; }'
    script = f'. {clients.INITIALIZE.with_name("host.sh")}; {stand_ins}; change_both no 60'
    assert subprocess.check_output(["sh", "-c", script], text=True) == "stop op-conductor\nclient\n"
