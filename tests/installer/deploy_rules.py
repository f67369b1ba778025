"""How deploy reads its list, which host it takes next, and when it must not restart one."""
import pathlib
import tempfile
from unittest import mock

import pytest

from deploying import job as jobs
from deploying import rules
from deploying.facts import Facts, parse_members, parse_server, parse_status
from deploying.hosts import Failure, Host, read_hosts
from deploying.phases import membership
from deploying.ssh import SSH_FAILED, RemoteFailure

PACKAGING = pathlib.Path(__file__).resolve().parents[2] / "packaging"


def read(text):
    with tempfile.NamedTemporaryFile() as file:
        pathlib.Path(file.name).write_bytes(text.encode())
        try:
            return read_hosts(pathlib.Path(file.name))
        except Failure as e:
            return str(e)


@pytest.mark.smoke
def test_lists():
    hosts = read_hosts(PACKAGING / "archive/cluster.ini")
    assert [host.address for host in hosts] == [f"10.0.0.{n}:50050" for n in (1, 2, 3)]
    a, b = read('\ufeffSET=x=1\r\nRPC_PORT = 1\r\n[a]\r\n ADDRESS=fd00::1\r\nNODE_COMMAND="x \\ \r\n --y"\r\n'
                "SET=y=2\r\n[b]\r\nADDRESS=[fd00::1]:7\r\nRPC_PORT=2")
    assert (a.address, a.settings, a.values["RPC_PORT"]) == ("[fd00::1]:50050", ["x=1", "y=2"], "1")
    assert (b.address, b.settings, b.values["RPC_PORT"]) == ("[fd00::1]:7", ["x=1"], "2")
    assert a.values["NODE_COMMAND"] == "x  --y" and "NODE_COMMAND" not in b.values
    for text, words in (("", "no host"), ("[a]", "ADDRESS"), ("[a]\nADDRESS=-oX", "ADDRESS"), ("[a]\n[a]", "twice"),
                        ("[a]\nADDRESS=x\n[b]\nADDRESS=x:50050", "two hosts"), ("ADDRESS=x", "unknown in this place"),
                        ("NODE_COMMAND=x\n --key=hidden", "line 2"), ("[a]\nADDRESS=x\nADDRESS=y", "twice")):
        assert words in read(text) and "hidden" not in read(text), (text, read(text))


def test_a_cluster_has_at_most_sixteen_members():
    def listing(count):
        return "".join(f"[h{n}]\nADDRESS=h{n}\n" + "ROLE=replica\n" * (n > 2) for n in range(count))

    assert len(read(listing(16))) == 16 and "at most 16 members" in read(listing(17))
    states, members = ("ready", "ready", "ready", NEW), "abcefghijklmnop"
    assert not rules.obstacle_to_size(cluster(*states, members=members), [])
    assert not rules.obstacle_to_size(cluster(*states, members=members, gone="q"), [])
    assert "would have 17 members" in rules.obstacle_to_size(cluster(*states, members=members + "q"), [])


def test_contradictions():
    for common, own, words in (("", "ROLE=leader", "must be one of"),
                               ("", "ROLE=witness\nNODE_COMMAND=hidden", "runs no op-node"),
                               ("SET=raft.witness=true", "ROLE=standby", "contradicts SET=raft.witness"),
                               ("SET=raft.server.id=b", "", "contradicts [a]")):
        said = read(f"{common}\n[a]\nADDRESS=x\n{own}")
        assert words in said and "hidden" not in said, said
    # These files work with 0.6.0.
    [host] = read("SET=l1.rpc=hidden\n[a]\nADDRESS=x\nL1_RPC=none")
    [warning] = host.warnings
    assert "L1_RPC contradicts SET=l1.rpc" in warning and "hidden" not in warning
    [host] = read("[a]\nADDRESS=x\nNODE_COMMAND=x\nSET=raft.witness=true\nSET=node.command=")
    assert host.role == "witness" and "NODE_COMMAND" not in host.values


SSH_DOWN, DEAD, NEW, WAITING = "ssh is down", "dead", "not installed", "installed, but not added"


def cluster(*states, members=None, standbys="", declared="", moved="", gone=""):
    """a leads. A state is one of the above, a ready_reason, None (no conductor) or "" (it knows no leader).

    declared: standbys in the list. moved: listed at a new address. gone: dead members that are not listed.
    """
    named = dict(zip("abcde", states))
    servers = [{"id": n, "addr": f"{n}:50050", "suffrage": int(n in standbys), "record": {"sequencing": n == "a"},
                "reachable": n not in gone and named.get(n, "ready") not in (None, "", DEAD, NEW, WAITING)}
               for n in (members or "".join(named)) + gone]
    hosts = []
    for name, state in named.items():
        role = "standby" if name in declared else "sequencer"
        host = Host(name, {"ADDRESS": name + "2" * (name in moved), "ROLE": role})
        status = {"leader": {"id": "a" if state and state != WAITING else ""}, "ready_reason": state,
                  "health_reason": "ok", "sequencer_active": name == "a", "servers": servers,
                  "cluster_id": "1" * (state != WAITING)}
        if state in (SSH_DOWN, DEAD):
            host.ssh_error = "timed out"
        elif state != NEW:
            host.facts = Facts(name=name, has_storage=True, status=parse_status({} if state is None else status))
        hosts.append(host)
    return hosts


# The states of a, b and c, those that are left, the next one, and what is in the way.
ORDER = (
    (("ready", "ready", "ready"), "abc", "b", ""),
    (("ready", "ready", "ready"), "ac", "c", ""),
    (("ready", "ready", None), "abc", "c", ""),
    (("ready", "ready", None), "ab", "b", "c is not ready"),
    (("ready", "ready", "lagging"), "ab", "b", "c is not ready: lagging"),
    (("ready", "node_down", "node_down"), "abc", "b", ""),
    (("ready", "node_down", ""), "ab", "b", "c is not ready: it knows no leader"),
    (("ready", "witness", "ready"), "a", "a", ""),
    (("ready", "witness", "drained"), "a", "a", "no other member can take over"),
    (("unhealthy", "node_down", "node_down"), "abc", "b", ""),
    (("held_down", "ready", "held_down"), "abc", "c", ""),
    (("", "", ""), "abc", "a", ""),
    (("ready", "ready", DEAD), "ab", "b", "no majority without c"),
    (("ready", "node_down", DEAD), "ab", "b", "no majority without c"),
    (("ready", "ready", SSH_DOWN), "ab", "b", ""),
    ((SSH_DOWN, "ready", "ready"), "bc", "b", ""),
    (("ready", "witness", SSH_DOWN), "a", "a", "no other member can take over"),
    (("ready", "ready", "ready", DEAD), "abc", "b", "no majority"),
    (("ready", "ready", "ready", "ready", DEAD), "abcd", "b", ""),
    (("ready", "ready", "ready", DEAD, DEAD), "abc", "b", "no majority without d and e"),
)


@pytest.mark.smoke
def test_order():
    for reasons, left, first, words in ORDER:
        hosts = cluster(*reasons)
        host = rules.choose_next([host for host in hosts if host.name in left], hosts)
        obstacle = rules.obstacle_to_restart(host, hosts, False)
        assert host.name == first and words in obstacle and bool(words) == bool(obstacle), (reasons, host, obstacle)
    hosts = cluster("ready", "ready", "ready", standbys="c")
    assert ["no majority" in rules.obstacle_to_restart(host, hosts, True) for host in hosts] == [True, True, False]
    assert rules.choose_next(hosts, hosts).name == "c"
    hosts = cluster("ready", "ready", DEAD, "ready", standbys="c", declared="d")
    assert rules.obstacle_to_restart(hosts[1], hosts, True) == "", "the promoted standby's vote was not counted"
    hosts = cluster("ready", "ready", "ready", members="abcd")
    assert "d is not in the list" in rules.obstacle_to_restart(hosts[1], hosts, True)
    assert "a is not in the list" in rules.obstacle_to_restart(hosts[1], hosts[1:], True)
    assert "a is not in the list" in rules.obstacle_to_restart(hosts[1], hosts[1:2], True)
    hosts = cluster("ready", "ready", "paused")
    for said in ({"fault": "log_lags"}, {"log_lag_ms": 10_001}):  # The second is how 0.6.0 says it.
        assert parse_server({"id": "c", "addr": "", "suffrage": 0, **said}).holds_up_commits
    hosts[0].status.servers[2].holds_up_commits = True
    assert "no majority without c" in rules.obstacle_to_restart(hosts[1], hosts, True), "a lagging voter was counted"
    assert rules.obstacle_to_restart(hosts[2], hosts, True) == ""
    hosts = cluster("", "", DEAD)
    assert "no leader" in rules.obstacle_to_restart(hosts[1], hosts, True), "a voter was restarted during an election"
    hosts = cluster("ready", "ready", "ready")
    for host in hosts:
        host.status.is_shadowing, host.status.sequences = True, host.name == "b"
    assert rules.choose_next(hosts[:2], hosts).name == "a", "the node on which Go sequences must come last"
    assert "Go op-conductor sequences there" in rules.obstacle_to_restart(hosts[1], hosts, True)


def test_a_voter_that_fetches_payloads_holds_up_the_others():
    hosts = cluster("ready", "ready", "ready")
    kept = parse_status({"kept": {"awaited": {"count": 70, "first": 11, "last": 80}, "awaited_member": "c"}})
    hosts[2].status.awaited_member, hosts[2].status.awaited_payloads = kept.awaited_member, kept.awaited_payloads
    assert "c is still fetching the payloads of 70" in rules.obstacle_to_restart(hosts[1], hosts, True)
    assert rules.obstacle_to_restart(hosts[2], hosts, True) == ""


@pytest.mark.parametrize("reason", ["paused", "drained", "held_down"])
def test_a_reason_that_hides_a_dead_op_node(reason):
    hosts = cluster("ready", "ready", reason)
    hosts[2].status.health_reason = "node_unreachable"
    assert f"c is not ready: {reason}, and node_unreachable" in rules.obstacle_to_restart(hosts[1], hosts, True)
    assert rules.choose_next(hosts, hosts).name == "c" and rules.obstacle_to_restart(hosts[2], hosts, True) == ""
    hosts[2].facts.is_witness = True
    assert rules.obstacle_to_restart(hosts[1], hosts, True) == ""


def test_restart_cases():
    """The table also has the answers of the rolling restart and of the rollout guard."""
    lines = (PACKAGING.parent / "tests/unit/rpcd/conductorctl/restart_cases.txt").read_text().splitlines()
    rows, wrong = [line.partition("#")[0].split() for line in lines if line and not line.startswith("#")], []
    for _, _, answer, name, *states in rows:
        standbys = "".join(n for n, state in zip("abcde", states) if state == "standby")
        hosts = cluster(*(state.replace("standby", "ready") for state in states), standbys=standbys)
        obstacle = rules.obstacle_to_restart(hosts["abcde".index(name)], hosts, True)
        if bool(obstacle) != (answer == "no"):
            wrong.append((answer, name, states, obstacle))
    assert rows and not wrong, wrong


def test_start():
    healthy = cluster("ready", "ready", "ready")[:2]
    for hosts, words in ((cluster(NEW, NEW, NEW), ""), (cluster("ready", "ready", DEAD), ""),
                         (cluster("ready", "ready", NEW, moved="c"), ""),
                         (cluster(NEW, NEW, DEAD), "no other host is in a cluster"),
                         (cluster(WAITING, NEW, DEAD), "no other host is in a cluster"),
                         (cluster("ready", "ready", DEAD, moved="c"), "no such member at c2"),
                         (cluster("ready", "ready", DEAD, members="ab", gone="x"), "no such member"),
                         (healthy + cluster(NEW, NEW, NEW, moved="c")[2:], "c is running at c:"),
                         (healthy + cluster(NEW, NEW, NEW)[2:], "c is running at c:"),
                         (cluster("ready", "ready", "ready", NEW, members="abc", gone="xy"), "fewer new hosts"),
                         (cluster(NEW, declared="a"), "ROLE=sequencer")):
        obstacle = rules.obstacle_to_start(hosts)
        assert words in obstacle and bool(words) == bool(obstacle), (hosts, obstacle)


def test_no_leader():
    def change(*states):
        return membership.change_membership(mock.Mock(hosts=cluster(*states)))

    assert "have not formed a cluster. a:" in change(WAITING, WAITING)
    assert "permanent-quorum-loss" in change("", WAITING, WAITING)


def test_joining():
    """Each joiner, the member that it replaces, and whether it will vote."""
    for hosts, expected in (
            (cluster("ready", "ready", WAITING, moved="c"), [("c", "", True)]),
            (cluster("ready", "ready", WAITING, members="ab", gone="x"), [("c", "x", True)]),
            (cluster("ready", "ready", WAITING, members="ab"), [("c", "", True)]),  # interrupted after the removal
            (cluster("ready", "ready", WAITING, members="abx"), [("c", "", True)]),
            (cluster("ready", "ready", gone="x"), []),
            (cluster("ready", "ready", "", moved="c"), []),
            (cluster("ready", "ready", "ready", WAITING, members="abc", declared="d"), [("d", "", False)]),
            (cluster("ready", "ready", "ready", "ready", standbys="c", declared="d"), []),
            (cluster("ready", "ready", WAITING, "ready", standbys="c", declared="d"), [("c", "", False)]),
            (cluster("ready", "ready", "ready", WAITING, standbys="c", declared="d"), [("d", "", True)])):
        found = [(host.name, rules.find_predecessor(host, hosts), rules.joins_as_voter(host, hosts))
                 for host in rules.find_joiners(hosts)]
        assert found == expected, (found, expected)


def test_initial_members():
    hosts = cluster("ready", WAITING, NEW, members="a")
    assert [rules.first_list(host, hosts) for host in hosts[1:]] == ["a=a:50050,b=b:50050", "a=a:50050,c=c:50050"]
    hosts = cluster(NEW, NEW, declared="b")
    assert [rules.first_list(host, hosts) for host in hosts] == ["a=a:50050", "a=a:50050,b=b:50050"]
    hosts = cluster("ready", "ready", "ready")
    for listed, is_stale in (("", False), ("a=a:50050,b=b:50050", False), ("a=a:50050,x=x:1", True),
                             ("a=a:50050, c=old:50050", True)):
        hosts[0].facts.initial_members = parse_members(listed)
        assert rules.has_stale_list(hosts[0], hosts) == is_stale, listed


def test_death_during_survey():
    """c dies after a and b have answered."""
    answers = {a.name: [a.facts, b.facts] for a, b in zip(cluster("ready", "ready", "ready"),
                                                          cluster("ready", "ready", DEAD))}

    def survey(host):
        if host.name == "c":
            raise RemoteFailure(host, SSH_FAILED, "timed out")
        return answers[host.name].pop(0)

    job = jobs.Job(cluster("ready", "ready", "ready"), mock.Mock(survey=survey), 0)
    with mock.patch.object(jobs, "time", mock.Mock(monotonic=lambda: 0)):
        job.survey()
    assert "no majority without c" in rules.obstacle_to_restart(job.hosts[1], job.hosts, True)


def test_lone_leader():
    """c was started with --raft.bootstrap by mistake, and leads a cluster of its own."""
    *members, lone = cluster("ready", "ready", "ready", members="ab")
    lone.facts.status = parse_status({"leader": {"id": "c"}, "term": 9,
                                      "servers": [{"id": "c", "addr": "c:50050", "suffrage": 0}]})
    assert rules.find_observer([*members, lone]) is rules.find_observer([lone, *members]) is members[0]
    assert rules.find_observer([lone]) is lone
