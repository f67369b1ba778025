"""deploy fills in the clients' commands, and refuses mistakes before it changes a host."""
import base64
import hashlib
import itertools
import json
import pathlib
import re
import shlex
import shutil
import subprocess
from unittest import mock

import pytest

from deploying import chain, clients, files, installer_input, peers, reports, rotation, secret_files
from deploying.facts import Facts, parse_status
from deploying.hosts import Failure, Host, check_left_overs, read_env_files, read_hosts
from deploying.phases import plan
from deploying.remote import Remote

EXAMPLES = pathlib.Path(__file__).resolve().parents[2] / "packaging/archive/examples"
SEED = bytes(32)
ELF = b"\x7fELF" + bytes(14) + b"\x3e\x00"
ROLLUP = {"l2_chain_id": 901, "genesis": {"l2": {"hash": "0xaa"}}}
ADDRESSES = {"HOST_1": "10.0.0.1", "HOST_2": "two.example:50051", "HOST_3": "fd00::3", "HOST_4": "10.0.0.4",
             "OLD_NODE_UNIT": "node", "OLD_EXECUTION_UNIT": "reth", "OLD_DATADIR": "/srv/reth"}


@pytest.fixture
def folder(tmp_path):
    clients.read_source.cache_clear()
    chain.read_local.cache_clear()
    shutil.copytree(EXAMPLES, tmp_path / "examples")
    for name in ("op-node", "op-reth", "op-geth", "op-batcher"):
        (tmp_path / name).write_bytes(ELF + name.encode())
    (tmp_path / "op-node.env").write_text(f"OP_NODE_P2P_SEQUENCER_KEY={'5e' * 32}\n")
    (tmp_path / "op-batcher.env").write_text(f"OP_BATCHER_PRIVATE_KEY={'ba' * 32}\n")
    (tmp_path / "l1.env").write_text(re.sub(r"<\w+>", "http://l1/api-key", (EXAMPLES / "l1.env").read_text()))
    (tmp_path / "rollup.json").write_text(json.dumps(ROLLUP))
    (tmp_path / "genesis.json").write_text(json.dumps({"config": {"chainId": 901, "optimism": {}}}))
    return tmp_path


def example(client="op-reth"):
    text = (EXAMPLES / f"{client}.ini").read_text()
    return re.sub(r"<(\w+)>", lambda found: ADDRESSES.get(found[1], "http://l1"), text)


def fill(folder, text, seed=SEED, **facts):
    (folder / "cluster.ini").write_text(text)
    check_left_overs(folder / "cluster.ini")
    hosts = read_hosts(folder / "cluster.ini")
    for host in hosts:
        read_env_files(host)
        host.facts = Facts(**{"machine": "x86_64", **facts})
        clients.fill_host(host, hosts, folder, seed)
    return hosts


def secret(host, user, name):
    [text] = [file.source for path, file in host.files.items() if file.user == user and path.endswith(name)]
    return text.decode()


@pytest.mark.smoke
def test_the_identities_are_those_that_the_clients_compute():
    first = "e5a71965407980c26adf19ef714be206b883b605d860da2672ed8fc5c5a75fd0"
    second = "53c4d34ed83172e7f1b9165c1bbee486ae20044c15239e3a30aefefb9146d0af"
    # The outputs of `op-node p2p priv2id`, for a public key of each parity, and of op-geth's admin_nodeInfo.
    assert peers.peer_id(first) == "16Uiu2HAmHrC8UhyqrkXvLaR1xdNAdEJzqToWTYrpj6PtTfTd1yy8"
    assert peers.peer_id(second) == "16Uiu2HAkxmFRFQTYWCY2LJUDhdXNb87tT9m4YYjf3cwaSqcg349U"
    assert "%064x%064x" % peers.public_key(first) == (
        "4d2924687344f95ed36d57bace6d2a532258b07d75348a546a9abee30b545697"
        "bc917996b6eb9f9ffdeba539472649f08fc403ccbd68e88ee15c4a44d4e4d4d9")
    # Hosts that were deployed with this seed must keep their keys in every later release.
    assert peers.derive_secret(SEED, Host("seq-1"), "node") == first


@pytest.mark.smoke
@pytest.mark.parametrize("client", ["op-reth", "op-geth"])
def test_the_examples_connect_the_hosts_as_the_manual_recommends(folder, client):
    *sequencers, replica = hosts = fill(folder, example(client))
    ids = {host: peers.peer_id(secret(host, "op-conductor-node", "p2p.key")) for host in hosts}
    enodes = {host: "%064x%064x" % peers.public_key(secret(host, "op-execution", "p2p.key")) for host in hosts}
    assert len({secret(host, "op-execution", "engine.hex") for host in hosts}) == len(set(ids.values())) == 4
    for host in hosts:
        texts = host.service + "".join(str(file.source) for file in host.files.values())
        assert [other for other in hosts if ids[other] in host.node_command] == [x for x in hosts if x is not host]
        assert [other for other in hosts if enodes[other] in texts] == [
            other for other in sequencers if other is not host and host is not replica]
        assert len({secret(host, user, "engine.hex") for user in
                    ("op-conductor-node", "op-execution", "op-conductor-supervisor")}) == 1
        assert host.setting("engine.jwt-secret") in host.files and "--rpc.addr=127.0.0.1" in host.node_command
        assert "{" not in host.node_command + re.search("^ExecStart=.*", host.service, re.M)[0]
    for start in ("/ip4/10.0.0.1/tcp/9222/", "/dns/two.example/tcp/9222/", "/ip6/fd00::3/tcp/9222/"):
        assert start in replica.node_command
    assert set(replica.variables) == {"OP_NODE_L1_ETH_RPC", "OP_NODE_L1_BEACON"} < set(sequencers[0].variables)
    assert "--sequencer" not in replica.node_command and "0.0.0.0" not in replica.service
    assert not any("api-key" in host.node_command or host.warnings for host in hosts)


@pytest.mark.parametrize("client", ["op-reth", "op-geth", "from-single-sequencer"])
def test_the_examples_have_the_flags_of_the_page_on_transactions(folder, client):
    page = (EXAMPLES.parents[2] / "docs/transactions.md").read_text()
    block = re.search(rf"### {'op-geth' if client == 'op-geth' else 'op-reth'}\n.*?```\n(.*?)```", page, re.S)[1]
    words = fill(folder, example(client))[1].service.split()
    flags = [flag for flag in block.split() if "ENODE" not in flag]
    assert len(flags) > 3 and set(flags) <= set(words)


def test_a_single_sequencer_keeps_its_clients_until_it_is_taken_over(folder):
    (folder / "cluster.ini").write_text(example("from-single-sequencer"))
    old = read_hosts(folder / "cluster.ini")[0]
    read_env_files(old)
    clients.leave_clients(old, folder)
    answers = installer_input.write_answers(old, [old], reload_only=False, has_keys=False)
    assert "SEQUENCER_KEY" not in answers and "NODE_COMMAND=''" in answers and not old.files and not old.service
    assert "EXECUTION_RPC='http://127.0.0.1:8545'" in answers
    old = fill(folder, example("from-single-sequencer"))[0]
    answers = installer_input.write_answers(old, [old], reload_only=False, has_keys=False)
    assert "SEQUENCER_KEY" in answers and "EXECUTION_RPC='ws://127.0.0.1:8552'" in answers and old.service


@pytest.mark.parametrize("word, words", [("--x=$HOME", "shell variable"), ("\u2013x", "typographic"),
                                         ("--x\xa0--y", "invisible")])
def test_typing_mistakes_in_the_execution_command(folder, word, words):
    [warning] = fill(folder, example().replace("--ipcdisable", word))[0].warnings
    assert words in warning


def test_only_what_has_changed_gets_another_path(folder):
    before = fill(folder, example())[0]
    (folder / "op-node").write_bytes(ELF + b"newer")
    clients.read_source.cache_clear()
    after = fill(folder, example(), files=list(before.files))[0]
    assert [path.rpartition("/")[2] for path in after.missing_files] == ["op-node"]
    assert after.service == before.service and after.node_command != before.node_command


def test_a_list_without_placeholders_stays_as_it_is(folder):
    command, hook = "sh -c 'exec ${prog} <in >out'", 'hook.leader-change=curl -d {"a":"<b>"} {file:x}'
    [host] = fill(folder, f"NODE_COMMAND={command}\nSET={hook}\n[a]\nADDRESS=a")
    assert (host.node_command, host.settings, host.files, host.service) == (command, [hook], {}, "")


def test_a_witness_gets_no_client_and_is_nobodys_peer(folder):
    hosts = fill(folder, re.sub("(?m)^BATCHER_.*", "", example()).replace("[seq-3]", "[seq-3]\nROLE=witness"))
    assert not (hosts[2].files or hosts[2].service or hosts[2].setting("engine.rpc"))
    assert not any("fd00" in host.node_command + host.service for host in hosts)
    said = "\n".join(reports.describe_connections(hosts, peers.Secrets(SEED)))
    assert "--rollup-rpc=http://10.0.0.1:8547,http://two.example:8547\n" in said and "50051 on seq-2:" in said


def test_a_single_sequencer_gets_no_empty_list(folder):
    [host] = fill(folder, example().partition("[seq-2]")[0])
    assert "--trusted-peers" not in host.service and "--p2p.static" not in host.node_command


@pytest.mark.parametrize("old, new, words", [
    ("--rpc.port=9545", "--l1=<L1_RPC_URL>", "placeholder <L1_RPC_URL>"),
    ("=l1.env", "=examples/l1.env", "placeholder <L1_RPC_URL>"),
    ("[seq-3]", "[seq-3]\nOLD_DATA=/srv", "but no OLD_UNITS"),
    ("[seq-3]", "[seq-3]\nOLD_UNITS=op-node op-execution", "rename that unit"),
    ("[seq-3]", "[seq-3]\nOLD_UNITS=a,b", "separated by spaces"),
    ("[seq-3]", "[seq-3]\nOLD_UNITS=a\nOLD_DATA=data", "whole, plain path"),
    ("[seq-3]", "[seq-3]\nOLD_UNITS=a\nOLD_DATA=/var/lib/", "own directory"),
    ("[seq-3]", "OLD_UNITS=a\n[seq-3]\nOLD_UNITS=a", "only one single sequencer"),
    ("={peers}", "=PEERS", "placeholder PEERS"),
    ("={peers}", "={peer}", "cannot have the placeholder {peer}"),
    ("--sequencer.enabled", "--x={data}", "cannot have the placeholder {data}"),
    ("{file:rollup.json}", "{files:rollup.json}", "cannot have the placeholder {files:rollup.json}"),
    ("{file:rollup.json}", "{file:gone.json}", "gone.json, which does not exist"),
    ("{file:rollup.json}", "{file:examples}", "is not a file"),
    ("{file:op-reth}", "{file:genesis.json}", "is not a program"),
    ("{file:op-reth}", "op-reth", "whole path"),
    ("--ipcdisable", "'--ipcdisable", "open quote"),
    ("--authrpc.jwtsecret={engine-secret}", "", "no EXECUTION_COMMAND gives it"),
    ("--ipcdisable", "--nodekeyhex=5e5e", "has --nodekeyhex, but every user"),
    ("--ipcdisable", "--rollup.sequencer=http://any:5e5e@a:8547", "has a password in a URL, but every user"),
    ("KEYS=keys", "EXECUTION_INIT=/bin/init", "must write to {data}"),
    ("[seq-3]", "[seq-3]\nROLE=witness\nEXECUTION_COMMAND=/bin/x", "needs no execution client"),
    ("[seq-3]", "[seq-3]\nROLE=replica\nNODE_COMMAND=", "does not get the sequencers' EXECUTION_COMMAND")])
def test_mistakes_in_the_list(folder, old, new, words):
    with pytest.raises(Failure, match=re.escape(words)):
        fill(folder, example().replace(old, new))


@pytest.mark.parametrize("line, is_secret", [("", False), (f"OP_NODE_P2P_PRIV_RAW={'5e' * 32}", True),
                                             ("OP_BATCHER_MNEMONIC=test junk", True),
                                             ("L1_RPC=https://l1/v2/5e5e5e5e5e5e5e5e5e5e5e", True)])
def test_other_users_lose_access_to_secret_files(folder, line, is_secret):
    secret = {"l1.env", "op-node.env", "op-batcher.env", "engine", "keys/jwt.hex", "keys/ca.key", "keys/rpc/a.key"}
    (folder / "keys/rpc").mkdir(parents=True)
    for name in (*secret, "keys/ca.crt"):
        (folder / name).touch()
    (folder / "cluster.ini").write_text(f"{line}\n" + example().replace("{engine-secret}", "{file:engine}"))
    paths = [path for path in folder.rglob("*") if path.is_file()]
    for path in paths:
        path.chmod(0o664)
    found = secret_files.find(folder / "cluster.ini", read_hosts(folder / "cluster.ini"), folder / "keys")
    for is_dry_run, wanted in ((True, set()), (False, secret | ({"cluster.ini"} if is_secret else set()))):
        secret_files.tighten(found, is_dry_run)
        assert {str(path.relative_to(folder)) for path in paths if path.stat().st_mode & 0o777 == 0o660} == wanted
    with mock.patch.object(pathlib.Path, "chmod", side_effect=PermissionError(1, "no")):
        with pytest.raises(Failure, match="mode cannot be changed"):
            secret_files.tighten([folder / "keys/ca.crt"], False)


def test_programs_for_other_systems(folder):
    with pytest.raises(Failure, match="op-node is a program for x86_64, but seq-1 is aarch64"):
        fill(folder, example(), machine="aarch64")
    (folder / "op-geth").write_bytes(ELF + bytes(20) + (1000).to_bytes(8, "little") + bytes(900))
    with pytest.raises(Failure, match="op-geth is incomplete"):
        fill(folder, example("op-geth"))
    (folder / "op-reth").write_bytes(b"\xcf\xfa\xed\xfe" + bytes(16))
    with pytest.raises(Failure, match="another operating system"):
        fill(folder, example())


def test_words_survive_the_quoting_for_systemd():
    words = ["/bin/x", "a b", 'q"uote', "back\\slash", "50%", "$HOME", "", ";", "it's"]
    assert shlex.split(clients.quote_for_systemd(words)) == [w.replace("%", "%%").replace("$", "$$") for w in words]


def local_remote(variables=""):
    """Runs the host scripts on this machine. Only their questions may be used."""
    def run(_host, call):
        return subprocess.run(["sh"], input=call.script, capture_output=True, text=True, timeout=60).stdout

    reader = (EXAMPLES.parents[1] / "installer/env_file.sh").read_text()
    remote = Remote(mock.Mock(run=run), mock.Mock(reader=reader), mock.Mock(who="alice@here"))
    remote.library += f"\n{variables}"
    return remote


def test_files_of_another_chain(folder):
    def check(text, **running):
        chain.read_local.cache_clear()
        status = {"chain": {"l2_id": 901, "genesis": "0xAA", **running}}
        hosts = fill(folder, text, status=parse_status(status))
        chain.check_chain(local_remote(), hosts)

    on_host = f"NODE_COMMAND=/bin/sh --rollup.config={folder}/rollup.json\n[a]\nADDRESS=a"
    with mock.patch.object(chain, "check_processor"):
        for text in (example(), on_host):
            check(text)
            for running in ({"l2_id": 902}, {"genesis": "0xbb"}):
                with pytest.raises(Failure, match="another chain"):
                    check(text, **running)
        for old, new in (("/bin/sh", "no-such-program"), ("rollup.json", "gone.json")):
            with pytest.raises(Failure, match=f"a has no .*{new}"):
                check(on_host.replace(old, new))
    (folder / "genesis.json").write_text(json.dumps({"config": {"chainId": 10, "optimism": {}}}))
    with pytest.raises(Failure, match="genesis.json has chain 10"):
        check(example())
    (folder / "genesis.json").write_text('{"config": ')
    with pytest.raises(Failure, match="genesis.json is not valid JSON"):
        check(example())


def test_every_host_knows_its_peers_throughout_a_rotation_of_the_clients_keys(folder):
    """Each round changes one host at a time, so each host must get along with the round before."""
    listed = fill(folder, example())
    old = {(host.name, purpose): peers.derive_secret(SEED, host, purpose) for host in listed
           for purpose in ("engine", "node", "execution")}
    kept = fill(folder, example(), peers.Secrets(b"other", old))
    assert [host.files.keys() for host in kept] == [host.files.keys() for host in listed]
    rounds = [listed, *(fill(folder, example(), secrets) for secrets in peers.plan_rotation(b"new", old).values())]
    for pair in zip(rounds, rounds[1:]):
        for one, other in itertools.permutations([*pair[0][:3], *pair[1][:3]], 2):
            if one.name != other.name:
                assert peers.peer_id(secret(other, "op-conductor-node", "p2p.key")) in one.node_command
                assert "%064x" % peers.public_key(secret(other, "op-execution", "p2p.key"))[0] in one.service
    assert [host.service for host in rounds[-1]] == [host.service for host in fill(folder, example(), b"new")]


@pytest.mark.parametrize("client", ["op-reth", "op-geth"])
def test_without_the_seed_an_unreachable_host_keeps_its_place_among_the_peers(folder, client):
    *reached, gone, _ = before = fill(folder, example(client))
    (folder / "env").write_text(reached[0].node_command)
    (folder / "unit").write_text(reached[0].service)
    (folder / "peers.toml").write_bytes(b"".join(file.source for path, file in reached[0].files.items()
                                                 if path.endswith(".toml")))
    reached[0].facts.used_files = [f"{folder}/peers.toml"]
    listed = plan.read_peers(mock.Mock(remote=local_remote(f"ENV_FILE={folder}/env SERVICE={folder}/unit")), reached[0])
    installed = {(host.name, purpose): peers.derive_secret(SEED, host, purpose) for host in before if host is not gone
                 for purpose in ("engine", "node", "execution")}
    after = fill(folder, example(client), peers.Secrets(b"new", installed, known_as=peers.find_addresses(gone, listed)))
    assert [(host.node_command, host.service) for host in after[:2]] == [(h.node_command, h.service) for h in reached]


@pytest.mark.parametrize("has_leader", [True, False])
def test_the_old_host_gets_its_clients_only_while_the_cluster_has_a_leader(folder, has_leader):
    (folder / "cluster.ini").write_text(example("from-single-sequencer"))
    old = read_hosts(folder / "cluster.ini")[0]
    old.facts = Facts(machine="x86_64", name=old.name, has_storage=True,
                      status=parse_status({"unsafe_head": {"number": 9}}))
    job = mock.Mock(hosts=[old], all_reached=[old], replicas=[], had_leader=has_leader)
    plan.fill_clients(job, folder, peers.Secrets(SEED), may_downgrade=False)
    assert bool(old.service) == has_leader != old.keeps_units


def test_allowing_a_downgrade_starts_no_stopped_client_whose_unit_stays(folder):
    host = fill(folder, example(), name="seq-1", has_storage=True, is_service_stopped=True)[0]
    host.facts.service_digest = hashlib.sha256(host.service.encode()).hexdigest()
    plan.check_stopped_service(mock.Mock(force=False), host, may_downgrade=True)
    assert not host.restarts_service


def test_an_earlier_execution_client_is_noticed(folder):
    first = fill(folder, example())[0]
    own = first.execution_program
    for started, expected in (("", False), ("x", False), (f"{own} x", True), (f"{own} x {own}", False)):
        assert clients.is_downgrade(fill(folder, example(), programs=started.split())[0]) == expected


def test_keys_that_differ_from_the_hosts(folder):
    for name in ("ca.crt", "jwt.hex", "seq-2.crt"):
        (folder / name).write_text(name)
    own = {name: files.digest_of(folder / name) for name in ("ca.crt", "jwt.hex")}

    def look(**differing):
        hosts = fill(folder, example(), name="x", has_storage=True, key_digests={**own, **differing})
        files.check_keys_fit(folder, hosts)
        return " ".join(files.describe_differing_keys(folder, hosts))

    assert look() == ""
    for fact, flag in (("jwt.hex", "--rotate-secret"), ("ca.crt", "--rotate-ca"), ("own.crt", "--renew-certificates")):
        assert re.findall(r"--\S+", look(**{fact: "other"})) == [flag]
    with pytest.raises(Failure, match="another chain"):
        look(**dict.fromkeys(own, "other"))


class Interrupted(Exception):
    pass


@pytest.mark.parametrize("first", range(10))
@pytest.mark.parametrize("second", range(0, 5, 2))
def test_every_host_accepts_every_other_hosts_tokens_throughout_an_interrupted_rotation(folder, first, second):
    hosts = fill(folder, example())
    held, budget = {host: ["old"] for host in hosts}, [0]

    def call(host, function, *words):
        if function == "print_key_files":
            return "RPC_JWT_SECRET=" + base64.b64encode("\n".join(held[host]).encode()).decode()
        if function == "put_key_files":
            budget[0] -= 1
            if budget[0] < 0:
                raise Interrupted
            held[host] = base64.b64decode(words[0].partition("=")[2]).decode().split()
            assert all(a[0] in b and len(b) <= 2 for a in held.values() for b in held.values()), held
        return ""

    def run(action, steps):
        budget[0] = steps
        try:
            action(mock.Mock(force=False, remote=mock.Mock(read=call, change=call)), hosts, folder / "keys")
        except Interrupted:
            pass

    files.write_private(folder / "keys/jwt.new", "leaked" if second else "old")  # The keys are an earlier backup.
    run(rotation.rotate_secret, first)
    if first < 2 * len(hosts):
        with pytest.raises(Failure, match="first run this with --rotate-secret"):
            run(rotation.revoke_old_secret, 99)
    run(rotation.rotate_secret, 99)
    new = held[hosts[0]][0]
    assert new not in ("old", "leaked") and all(secrets == [new, "old"] for secrets in held.values())
    run(rotation.revoke_old_secret, second)
    if second < len(hosts):
        run(rotation.revoke_old_secret, 99)
    assert all(secrets == [new] for secrets in held.values())
    assert [(path.name, path.read_text()) for path in (folder / "keys").iterdir()] == [("jwt.hex", f"{new}\n")]


def test_an_expired_certificate_is_replaced_at_once_and_a_stale_ca_is_not_used(folder):
    expired, valid, *_ = fill(folder, example())
    expired.status.certificate_expires_s = 1
    files.write_private(folder / "keys/ca.new/ca.crt", "leaked\n")
    steps = {expired: [], valid: []}

    def pki(command, *words):
        for name in ("ca.crt", "ca.key") if command == "init" else (f"{words[0]}.crt", f"{words[0]}.key"):
            files.write_private(words[-1] / name, "fresh\n")

    def call(host, function, *words):
        if function == "put_key_files":
            steps[host].append({word.split("=")[0][14:]: base64.b64decode(word.split("=", 1)[1]) for word in words})
        return "CONSENSUS_TLS_CA=" + base64.b64encode(b"old\n").decode()

    job = mock.Mock(release=mock.Mock(pki=pki), remote=mock.Mock(read=call, change=call))
    rotation.rotate_ca(job, list(steps), folder / "keys")
    both, own, only_new = {"CA": b"old\nfresh\n"}, {"CERT": b"fresh\n", "KEY": b"fresh\n"}, {"CA": b"fresh\n"}
    assert steps == {expired: [{**both, **own}, own, only_new], valid: [both, own, only_new]}
