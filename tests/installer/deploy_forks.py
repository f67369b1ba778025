"""deploy lists the changes of hard forks, refuses the risky ones, and says whose run it undoes."""
import json
import pathlib
import shutil
from unittest import mock

import pytest

from deploy_clients import example, fill, folder, local_remote  # noqa: F401
from deploying import chain, clients, runs
from deploying.facts import parse_status, parse_survey
from deploying.hosts import Failure
from deploying.job import Job
from deploying.phases import plan, reschedule_forks

START, NOW = 1_700_000_000, 1_800_000_000
SOON, LATER = NOW + 3600, NOW + 7200


class Chain:
    """One host, whose installed files are read by the scripts that run on a real one."""

    def __init__(self, folder, client, capsys):  # noqa: F811
        self.folder, self.text, self.capsys = folder, example(client).partition("[seq-2]")[0], capsys
        self.remote = local_remote(f"ENV_FILE={folder}/env SERVICE={folder}/unit DATA={folder}/data")
        self.head, self.account_bytes = 100, 10

    def prepare(self, rollup, genesis, flags="", node_flags=""):
        clients.read_source.cache_clear()
        chain.read_local.cache_clear()
        forks = {f"{name}_time": at for name, at in {"isthmus": 0, "delta": 0, **rollup}.items()}
        (self.folder / "rollup.json").write_text(json.dumps(
            {"genesis": {"l2_time": START}, "block_time": 2, "l2_chain_id": 901, **forks}, indent=2))
        forks = {f"{name}Time": at for name, at in {"isthmus": START, "prague": 0, **genesis}.items()}
        (self.folder / "genesis.json").write_text(json.dumps(
            {"alloc": {"0x1": {"code": "0" * self.account_bytes}},
             "config": {"chainId": 901, "optimism": {}, **forks}}))
        text = self.text.replace("--ipcdisable", f"--ipcdisable {flags}")
        with mock.patch.object(clients, "STORE", f"{self.folder}/store"):
            [host] = fill(self.folder, text.replace("--rpc.port=9545", f"--rpc.port=9545 {node_flags}"))
        return host

    def install(self, *schedules, **flags):
        host = self.prepare(*schedules, **flags)
        for path, file in host.files.items():
            pathlib.Path(path).parent.mkdir(parents=True, exist_ok=True)
            pathlib.Path(path).write_bytes(file.source if isinstance(file.source, bytes) else file.source.read_bytes())
        (self.folder / "env").write_text(f'OP_CONDUCTOR_NODE_COMMAND="{host.node_command} --secret=hidden"\n')
        (self.folder / "unit").write_text(host.service)
        (self.folder / "data/chain").mkdir(parents=True, exist_ok=True)

    def deploy(self, *schedules, **flags):
        """Returns the output, with the error."""
        host = self.prepare(*schedules, **flags)
        survey = self.remote.read(host, "survey_clients")
        assert "hidden" not in survey
        host.facts = parse_survey(survey)
        host.facts.status = parse_status({"unsafe_head": {"number": self.head}})
        job = Job([host], self.remote, 1)
        try:
            reschedule_forks.refuse_risky_changes(job, reschedule_forks.check_forks(job, NOW),
                                                  runs.Operator("ann@desk", "noon"), NOW)
        except Failure as e:
            print(f"error: {e}")
        return self.capsys.readouterr().out


@pytest.fixture
def reth(folder, capsys):  # noqa: F811
    return Chain(folder, "op-reth", capsys)


@pytest.fixture
def geth(folder, capsys):  # noqa: F811
    return Chain(folder, "op-geth", capsys)


@pytest.mark.parametrize("before, after, verb, objection", [
    (None, SOON, "add", ""), (LATER, SOON, "advance", ""), (None, NOW + 120, "add", ""),
    (SOON, None, "remove", "leave the chain"), (SOON, LATER, "postpone", "leave the chain"),
    (NOW - 9, None, "remove", "leave the chain"), (None, NOW + 119, "add", "two minutes"),
    (None, NOW, "add", "has passed"), (None, 0, "add", "has passed"), (SOON, NOW + 5, "advance", "two minutes")])
def test_changes_of_the_schedule(reth, before, after, verb, objection):
    reth.install(*2 * [{} if before is None else {"jovian": before}])
    said = reth.deploy(*2 * [{} if after is None else {"jovian": after}])
    assert said.count(f"seq-1: this would {verb} jovian") == 1 and "warning" not in said, said
    assert ("error" in said) == bool(objection) and objection in said, said
    assert not objection or ("ann@desk" in said and "--reschedule-forks" in said)


def test_an_unchanged_schedule_and_a_new_host_are_quiet(reth):
    forks = {"jovian": NOW - 5, "karst": NOW + 5}
    assert reth.deploy(forks, forks) == ""
    reth.install(forks, forks)
    assert reth.deploy(forks, forks) == ""


@pytest.mark.smoke
def test_the_forks_of_a_large_genesis_are_found(reth):
    reth.account_bytes = 3 * chain.END_BYTES
    reth.install({}, {"karst": SOON})
    assert "this would remove karst" in reth.deploy({}, {})
    assert "but the execution client for 2027" in reth.deploy({}, {"karst": SOON})


def test_a_chain_that_has_not_begun_may_get_any_time(reth):
    reth.install({}, {})
    reth.head = 0
    assert "error" not in reth.deploy({"jovian": 0}, {"jovian": 0})


@pytest.mark.parametrize("rollup, genesis, words", [
    ({"jovian": SOON}, {}, "error: on seq-1, op-node would have jovian for 2027"),
    ({}, {"jovian": SOON}, "error: on seq-1, op-node would have jovian at no time"),
    ({"jovian": SOON}, {"jovian": LATER}, "error"), ({"lagoon": SOON}, {"interop": LATER}, "error"),
    ({"moraine": SOON}, {"moraine": LATER}, "error"), ({"moraine": SOON}, {}, "warning"),
    ({"lagoon": SOON}, {"interop": SOON}, ""), ({"karst": SOON}, {"karst": SOON, "osaka": SOON}, ""),
    ({"pectra_blob_schedule": SOON}, {}, "")])
def test_the_clients_are_compared(reth, rollup, genesis, words):
    said = reth.deploy(rollup, genesis)
    assert words in said and bool(words) == bool(said), said


def test_a_past_difference_that_the_host_has_already_is_a_warning(reth):
    reth.install({"regolith": 0}, {})
    assert reth.deploy({"regolith": 0}, {}).startswith("deploy: warning")


def test_flags_override_the_files(geth):
    geth.install({}, {})
    said = geth.deploy({"jovian": LATER}, {}, flags=f"--override.jovian {SOON}",
                       node_flags=f"--override.jovian={SOON:#x}")
    assert "add jovian" in said and "error" not in said, said


def test_op_geth_needs_a_flag_and_must_keep_it(geth):
    forks, flag = {"jovian": SOON}, f"--override.jovian={SOON}"
    assert geth.deploy(forks, forks) == ""
    geth.install({}, {})
    assert "a flag like --override.jovian" in geth.deploy(forks, forks)
    assert "error" not in geth.deploy(forks, forks, flags=flag)
    geth.install(forks, forks, flags=flag)
    assert "a flag like --override.jovian" in geth.deploy(forks, forks)
    assert "this would remove jovian" in geth.deploy({}, {}).partition("error")[2]


def test_a_client_whose_forks_are_unknown_causes_a_warning(reth):
    reth.text = reth.text.replace("{file:genesis.json}", "optimism")
    assert "cannot tell whether both clients have jovian" in reth.deploy({"jovian": SOON}, {})
    said = reth.deploy({"jovian": NOW - 5}, {})
    assert "the forks of the execution client are not checked" in said and "warning" not in said, said


def test_a_fork_that_goes_out_of_sight_is_refused(reth):
    reth.install({"jovian": SOON}, {"jovian": SOON})
    reth.text = reth.text.replace("{file:genesis.json}", "unichain").replace("--rollup.config={file:rollup.json}", "")
    error = reth.deploy({}, {}).partition("error")[2]
    assert "whether jovian stays scheduled" in error and "--reschedule-forks" in error


@pytest.mark.parametrize("at, words", [(SOON * 1000, "milliseconds"), (2 ** 64 - 1, "ten years"), (86400, "offset"),
                                       (20270116, "before the year"), (str(SOON), "without quotes")])
def test_a_time_that_can_only_be_a_mistake_is_refused_and_can_be_repaired(reth, at, words):
    forks = {"jovian": at}
    for schedules in ((forks, forks), (forks, {}), ({}, forks)):
        assert words in reth.deploy(*schedules).partition("error")[2]
    reth.install(forks, forks)
    assert words not in reth.deploy({"jovian": SOON}, {"jovian": SOON}).partition("error")[2]


@pytest.mark.parametrize("flags, words", [
    (f"--override.jovian={SOON}000", "milliseconds"), ("--override.jovian=1_800_003_600", "decimal digits"),
    (f"--override.jovian 0{SOON}", "decimal digits"), ("--override.jovian=1.8e9", "decimal digits"),
    ("--override.jovian=$FORK", "decimal digits"), (f"--jovian-override {SOON}", "op-node would have jovian"),
    ("--network=op-mainnet", "ignores its rollup config"), ("--rollup.config=rollup.json", "its whole path"),
    ("--rollup.config=/nowhere/rollup", "seq-1 has no /nowhere/rollup"),
    ("--rollup.config={file:genesis.json}", "not a valid rollup config")])
def test_flags_that_cannot_be_checked_are_refused(reth, flags, words):
    assert words in reth.deploy({}, {}, node_flags=flags).partition("error")[2]


@pytest.mark.parametrize("name", ["genesis.JSON", "genesis", "l2.txt"])
@pytest.mark.parametrize("client", ["op-reth", "op-geth"])
def test_a_files_name_does_not_matter(folder, capsys, client, name):  # noqa: F811
    own = Chain(folder, client, capsys)
    (folder / name).symlink_to("genesis.json")
    own.text = own.text.replace("genesis.json}", f"{name}}}")
    assert "op-node would have jovian at no time" in own.deploy({}, {"jovian": SOON})
    own.install({"jovian": SOON}, {"jovian": SOON})
    assert "error" in own.deploy({}, {})
    own.text = own.text.replace(f"{name}}}", "l1.env}")
    assert "l1.env is not valid JSON" in own.deploy({}, {})


@pytest.mark.parametrize("fork, flag", [("karst", "karst"), ("lagoon", "interop")])
def test_op_geth_gets_no_fork_that_it_only_lists(geth, fork, flag):
    forks = {fork: SOON}
    assert f"accepts a time for {fork}, but does not implement" in geth.deploy(forks, forks)
    geth.install({}, {})
    shutil.copy(geth.folder / "op-geth", geth.folder / "client")
    geth.text = geth.text.replace("{file:op-geth}", "{file:client}")
    assert "does not implement" in geth.deploy(forks, {}, flags=f"--override.{flag}={SOON}")


@pytest.mark.parametrize("version", ["Geth/v1.101702.0", "reth/v2.3.0"])
def test_a_client_that_deploy_does_not_run_is_asked_whether_it_is_op_geth(reth, version):
    reth.text = "NODE_COMMAND={file:op-node} --rollup.config={file:rollup.json}\n[a]\nADDRESS=a"
    with mock.patch.object(chain, "ask_client", return_value=json.dumps(version)):
        assert ("does not implement" in reth.deploy({"karst": SOON}, {})) == version.startswith("Geth")


@pytest.mark.parametrize("timestamp, number, is_refused", [(hex(START), 0, False), (START, 0, False),
                                                           (hex(START - 1), 0, True), ("0x0", 105_235_063, False)])
def test_the_genesis_time(folder, timestamp, number, is_refused):  # noqa: F811
    (folder / "rollup.json").write_text(json.dumps(
        {"l2_chain_id": 901, "genesis": {"l2": {"hash": "0xaa", "number": number}, "l2_time": START}}))
    (folder / "genesis.json").write_text(json.dumps(
        {"config": {"chainId": 901, "optimism": {}}, "timestamp": timestamp}))
    try:
        chain.check_chain(local_remote(), fill(folder, example()))
    except Failure as e:
        assert is_refused and "earlier attempt" in str(e)
    else:
        assert not is_refused


def test_a_return_to_earlier_files_names_the_run_that_it_undoes(folder):  # noqa: F811
    stored = ""

    def run(who, text):
        nonlocal stored
        hosts = fill(folder, text)
        earlier, new = runs.parse_runs(stored), runs.describe_run(hosts[0], hosts, "0.6.0", runs.Operator(who, "noon"))
        stored = runs.format_runs(earlier, new)
        return " ".join(runs.describe_replacements(runs.find_replacements(earlier, new)))

    first, second = example(), example().replace("--nat=none", "--nat=any")
    assert run("ann", first) == ""
    assert run("bob", second) == "this replaces what the run of ann from noon has set: EXECUTION_COMMAND"
    assert not any(run("cron", second) for _ in range(2 * runs.KEPT_RUNS))
    stored += "damaged\n"
    said = run("ann", first.replace("metrics.enabled=true", "metrics.enabled=false"))
    assert "undoes the run of bob from noon, by going back to an earlier state of: EXECUTION_COMMAND" in said, said
    assert "set: SET=metrics.enabled" in said, said
    assert "5e5e5e" not in stored and "nat=" not in stored


@pytest.mark.parametrize("count", [0, 1, 2])
def test_undoing_a_run_needs_a_force_of_its_own(count):
    job = mock.Mock(force=count > 0, all_reached=[], hosts=[])
    undone = [runs.Replacement(runs.Operator("bob", "noon"), "rollup.json", True)]
    plan.accept_undo(job, [], count, False)
    assert job.force == (count > 0)
    if count == 0:
        with pytest.raises(Failure, match="undo the run of bob from noon.*rollup.json.*add --force"):
            plan.accept_undo(job, undone, count, False)
    else:
        plan.accept_undo(job, undone, count, False)
        assert job.force == (count == 2)
