"""deploy gives op-batcher and its key to the candidates and to no other host, and refuses what a move would reveal."""
import json
import re
from unittest import mock

import pytest

from deploy_clients import SEED, example, folder  # noqa: F401
from deploying import deployment, installer_input, peers, reports, runs
from deploying.facts import Facts, parse_status
from deploying.hosts import Failure
from deploying.job import Job
from deploying.phases import former_candidates, plan

KEY = "ba" * 32
COMMAND = "BATCHER_COMMAND={file:op-batcher} --data-availability-type=blobs"
SIGNER = "OP_BATCHER_SIGNER_ENDPOINT=https://signer\nOP_BATCHER_SIGNER_ADDRESS=0x11\n"
CANDIDATE = {"has_batcher_command": True, "batcher_variables": ["OP_BATCHER_PRIVATE_KEY"]}


@pytest.fixture
def prepare(folder):  # noqa: F811
    def prepare(text, knows_batcher=True, **facts):
        (folder / "cluster.ini").write_text(text)
        hosts = deployment.read_list(deployment.Options(folder / "cluster.ini", folder, ""))
        for host in hosts:
            host.facts = Facts(machine="x86_64", **facts)
        job = Job(hosts, mock.Mock(release=mock.Mock(knows_batcher=lambda _: knows_batcher)), 0)
        plan.fill_clients(job, folder, peers.Secrets(SEED), may_downgrade=False)
        return hosts

    prepare.folder = folder
    return prepare


def answers(host):
    return installer_input.write_answers(host, [host], reload_only=False, has_keys=False)


def with_lines(sections):
    text = example()
    for name, lines in sections.items():
        text = text.replace(f"[{name}]", f"[{name}]\n{lines}")
    return text


@pytest.mark.smoke
@pytest.mark.parametrize("text, names", [
    (example(), "seq-1 seq-2 seq-3"), (example("op-geth"), "seq-1 seq-2 seq-3"),
    (example("from-single-sequencer"), "seq-2 seq-3"),
    (with_lines({"seq-2": "ROLE=standby", "seq-3": "ROLE=witness"}), "seq-1 seq-2"),
    (with_lines({"seq-1": "BATCHER_COMMAND=", "replica-1": COMMAND}), "seq-2 seq-3 replica-1"),
    (with_lines({"replica-1": COMMAND}).replace(f"{COMMAND}\n", "", 1), "replica-1")], ids=lambda text: text[-18:])
def test_only_the_candidates_get_op_batcher_and_its_key(prepare, text, names):
    hosts = prepare(text)
    for host in hosts:
        programs = [path for path in host.files if path.startswith("/opt/op-conductor/op-conductor-batcher/")]
        if host.name in names.split():
            assert f"BATCHER_COMMAND='{programs[0]} --data-availability-type=blobs'" in answers(host)
            assert f"OP_BATCHER_PRIVATE_KEY='{KEY}'" in answers(host)
        else:
            assert not programs and "batcher" not in answers(host).lower()
        assert KEY not in repr(host) and not host.warnings
    said = "\n".join(reports.describe_connections(hosts, peers.Secrets(SEED)))
    assert f"    {', '.join(names.split())}\n" in said and "--rollup-rpc" not in said


def test_a_host_loses_the_variables_that_the_list_no_longer_gives_it(prepare):
    (prepare.folder / "op-batcher.env").write_text(SIGNER + "OP_BATCHER_SIGNER_TLS_KEY={file:rollup.json}\n")
    stays, opted_out, witness, replica = prepare(with_lines({"seq-2": "BATCHER_COMMAND=", "seq-3": "ROLE=witness"}),
                                                 **CANDIDATE)
    for host in (stays, opted_out, witness, replica):
        assert "OP_BATCHER_PRIVATE_KEY=''" in answers(host)
        assert ("SET='batcher.command='" in answers(host)) == ("SIGNER" not in answers(host)) == (host is not stays)
    assert stays.files[stays.batcher_variables["OP_BATCHER_SIGNER_TLS_KEY"]].user == "op-conductor-batcher"


def test_a_list_that_does_not_mention_op_batcher_leaves_it_alone(prepare):
    text = re.sub("(?m)^BATCHER_.*", "", example())
    assert not any("batcher" in answers(host).lower() for host in prepare(text, **CANDIDATE))
    prepare(f"BATCHER_COMMAND=\n{text}", knows_batcher=False)
    for listed, facts in ((example(), {}), (text, CANDIDATE)):
        with pytest.raises(Failure, match="that release cannot run op-batcher"):
            prepare(listed, knows_batcher=False, **facts)


@pytest.mark.parametrize("lines, variables, words", [
    ("", "", "would have no key on seq-1"),
    ("BATCHER_ENV_FILE=", None, "would have no key on seq-2"),
    ("", f"OP_BATCHER_PRIVATE_KEY={KEY[1:]}", "must be 64 hex digits"),
    ("", "OP_BATCHER_MNEMONIC=test junk", "needs OP_BATCHER_HD_PATH"),
    ("", SIGNER.partition("\n")[0], "needs both"),
    ("", f"OP_NODE_P2P_SEQUENCER_KEY={KEY}", "is not a variable of op-batcher"),
    (SIGNER, None, "both a private key and a remote signer on seq-2"),
    (f"BATCHER_ENV_FILE=\nOP_BATCHER_PRIVATE_KEY=0x{'11' * 32}", None, "for another on seq-2"),
    (f"BATCHER_ENV_FILE={KEY}", None, "not the key itself"),
    ("BATCHER_COMMAND=/bin/op-batcher", None, "blobs on seq-1, but calldata on seq-2"),
    ("BATCHER_COMMAND=/bin/op-batcher\nOP_BATCHER_DATA_AVAILABILITY_TYPE=auto", None, "but auto on seq-2"),
    (f"{COMMAND} --data-availability-type blob", None, "must be blobs, calldata or auto"),
    (f"{COMMAND} --private-key {KEY}", None, "has --private-key, but every user"),
    (f"{COMMAND} --l1-eth-rpc=https://any:{KEY}@l1", None, "has a password in a URL"),
    (f"{COMMAND} '", None, "open quote"),
    (COMMAND.replace("op-batcher", "rollup.json"), None, "is not a program"),
    (f"ROLE=witness\n{COMMAND}", None, "is a witness"),
    ("SET=batcher.command=/bin/op-batcher", None, "write BATCHER_COMMAND instead")])
def test_mistakes_with_op_batcher(prepare, lines, variables, words):
    if variables is not None:
        (prepare.folder / "op-batcher.env").write_text(variables)
    with pytest.raises(Failure, match=re.escape(words)) as caught:
        prepare(with_lines({"seq-2": lines}))
    assert KEY[:20] not in str(caught.value)


def test_a_key_without_a_command_is_a_mistake(prepare):
    for text in (example().replace(COMMAND, ""), with_lines({"replica-1": "BATCHER_ENV_FILE=op-batcher.env"})):
        with pytest.raises(Failure, match="but no BATCHER_COMMAND"):
            prepare(text)


def test_a_migration_names_the_enodes_of_the_new_sequencers(prepare):
    _, second, third, _ = hosts = prepare(example("from-single-sequencer"))
    secrets = peers.Secrets(SEED)
    lines = reports.describe_connections(hosts, secrets)
    at = next(index for index, line in enumerate(lines) if "old execution client of seq-1" in line)
    assert [line.strip() for line in lines[at + 1:at + 3]] == [secrets.addresses(host, "execution")[0]
                                                               for host in (second, third)]


def test_a_candidate_counts_as_removed_once_neither_the_list_nor_the_cluster_has_it(prepare):
    servers = [{"id": name, "addr": f"{name}:50050", "suffrage": 0} for name in ("unlisted", "moved")]
    unlisted, moved, gone = (runs.Candidate(name, address, "") for name, address in (
        ("unlisted", "unlisted:50050"), ("moved", "old:50050"), ("gone", "gone:50050")))
    for status, removed in (({"leader": {"id": "seq-1"}, "servers": servers}, [moved, gone]), ({}, [])):
        job = Job(prepare(example(), status=parse_status(status)), None, 0)
        listed = runs.Candidate("seq-1", "10.0.0.1:50050", "an-earlier-destination")
        found = former_candidates.divide(job, [listed, unlisted, moved, gone] * 2)
        assert found.removed == removed
        assert {each.name for each in found.kept + removed} == {"seq-1", "seq-2", "seq-3", "unlisted", "moved", "gone"}


@pytest.mark.parametrize("facts, is_deleted", [
    ({}, True), ({"status": parse_status({}), "key_digests": {"ca.crt": "ours"}}, True),
    ({"status": parse_status({}), "key_digests": {"ca.crt": "other"}}, False),
    ({"status": parse_status({"cluster_id": "other"})}, False), ({"name": "other"}, False),
    ({"identity": "listed"}, False)])
def test_the_key_is_deleted_only_on_a_former_member_of_this_cluster(prepare, facts, is_deleted):
    status = parse_status({"cluster_id": "ours"})
    remote = mock.Mock(locked=set(), take_lock=lambda _: "", survey=lambda _: Facts(
        **{"name": "gone", "identity": "gone", "status": status, **CANDIDATE, **facts}))
    job = Job(prepare(example(), identity="listed", status=status, key_digests={"ca.crt": "ours"}), remote, 0)
    for is_dry_run in (True, False):
        former_candidates.delete_keys(job, [runs.Candidate("gone", "gone:50050", "")], is_dry_run)
        assert remote.change.called == (is_deleted and not is_dry_run)


@pytest.mark.parametrize("address, ssh, kept", [("a:1", "-p 22 admin@a", ["-p 22 admin@a"]), ("-F:1", "", []),
                                                ("a:1", "-F other a", [""]), ("a:1", "a -F other", [""])])
def test_a_stored_run_cannot_choose_the_options_of_ssh(address, ssh, kept):
    text = json.dumps({"who": "", "when": "", "digests": {}, "candidates": [["a", address, ssh]]})
    assert [each.ssh for run in runs.parse_runs(text) for each in run.candidates] == kept
