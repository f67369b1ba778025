"""deploy keeps the sequencer key from replicas, and lets no replica delay a sequencer or take its place."""
import itertools
import json
from unittest import mock

import pytest

from deploying import rules, steps
from deploying.hosts import Failure, Host, read_env_files, read_hosts
from deploying.ssh import SSH_FAILED, RemoteFailure

KEY = "5ec2e7" * 10 + "abcd"
FOR_ALL = f"""
NODE_COMMAND=op-node --sequencer.enabled
NODE_ENV_FILE=op-node.env
OP_NODE_SIGNER_HEADER={KEY}
SET=node.command=op-node --p2p.sequencer.key={KEY}
SET=raft.initial-members=a=a:50050
SET=metrics.enabled=true
"""


def read(folder, own, common=FOR_ALL):
    (folder / "op-node.env").write_text(f"OP_NODE_P2P_SEQUENCER_KEY={KEY}\n")
    (folder / "own.env").write_text("OP_NODE_P2P_PRIV_RAW=1\n")
    (folder / "cluster.ini").write_text(f"{common}\n[a]\nADDRESS=a\n[r]\nADDRESS=r\n{own}")
    hosts = read_hosts(folder / "cluster.ini")
    for host in hosts:
        read_env_files(host)
    return hosts


@pytest.mark.smoke
@pytest.mark.parametrize("role", ["ROLE=replica", "SET=raft.replica=true"])
def test_a_replica_inherits_nothing_about_op_node(tmp_path, role):
    command = "op-node --sequencer.enabled=false --sequencer.l1-confs=4 --p2p.unsafe.block.signer=0x1"
    sequencer, replica = read(tmp_path, f"{role}\nNODE_COMMAND={command}\nNODE_ENV_FILE=own.env")
    assert sequencer.variables["OP_NODE_P2P_SEQUENCER_KEY"] == KEY
    assert replica.values["NODE_COMMAND"] == command and replica.variables == {"OP_NODE_P2P_PRIV_RAW": "1"}
    assert set(replica.settings) == {"metrics.enabled=true", "raft.replica=true"}
    _, unmanaged = read(tmp_path, f"{role}\nNODE_COMMAND=")
    assert unmanaged.setting("node.command") == "" and not unmanaged.variables


def test_mistakes_in_the_list(tmp_path):
    for common, own, words in (
            (FOR_ALL, "", "does not get the sequencers' NODE_COMMAND"),
            (FOR_ALL, "NODE_COMMAND=op-node\nNODE_ENV_FILE=op-node.env", "remove SEQUENCER_KEY"),
            ("", f"NODE_COMMAND=op-node -p2p.sequencer.key {KEY}", "remove sequencer.key"),
            ("", "SET=node.command=op-node '--sequencer.enabled'", "remove sequencer.enabled"),
            ("", "NODE_COMMAND=kona-node node --mode Sequencer", "remove mode Sequencer"),
            ("", f"NODE_COMMAND=env KONA_NODE_P2P_SEQUENCER_KEY={KEY} kona-node", "remove SEQUENCER_KEY"),
            ("", "OP_NODE_CONDUCTOR_ENABLED=true", "remove CONDUCTOR_ENABLED"),
            ("", "OP_NODE_SIGNER_ENDPOINT=https://signer", "remove SIGNER_ENDPOINT"),
            ("", "SET=raft.bootstrap=true", "remove SET=raft.bootstrap"),
            ("", "SET=raft.witness=true", "contradicts SET=raft.witness"),
            ("SET=raft.replica=false", "", "contradicts SET=raft.replica"),
            ("SET=raft.max-level=6", "", "needs feature level 7"),
            ("SET=raft.replica=true", "", "lists only replicas"),
            ("SET=raft.optional-members=x=x:1, r=r:1", "", "remove it from SET=raft.optional-members")):
        with pytest.raises(Failure) as failure:
            read(tmp_path, f"ROLE=replica\n{own}", common)
        assert words in str(failure.value) and KEY not in str(failure.value), own


class Cluster:
    """The machines a, b and c vote, and a leads. r and s are replicas, and all run `version`."""

    def __init__(self, version="v0.5.0"):
        self.members = {name: name not in "rs" for name in "abcrs"}  # whether each votes
        self.reasons = {name: "ready" if votes else "replica" for name, votes in self.members.items()}
        self.versions = dict.fromkeys("abcnrs", version)
        self.replicas, self.dead, self.broken = {"r", "s"}, set(), set()
        self.leader, self.head, self.release, self.knows_dead_roles = "a", 0, "0.5.0", True
        self.done, self.lists = [], {}

    def survey(self, host, _reader):
        name = host.name
        host.ssh_error, host.facts = "timed out" * (name in self.dead), {}
        if name in self.dead:
            return
        host.facts = {"name": "", "identity": name, "systemd": "yes", "tar": "yes"}
        if name not in self.reasons:
            return
        self.head += 1
        servers = [{"id": n, "addr": f"{n}:50050", "suffrage": int(not votes), "reachable": n not in self.dead,
                    "version": self.versions[n],
                    "replica": n in self.replicas and (self.knows_dead_roles or n not in self.dead)}
                   for n, votes in self.members.items()]
        status = {"version": self.versions[name], "replica": name in self.replicas, "ready_reason": self.reasons[name]}
        if name in self.members:
            status.update(leader={"id": self.leader}, cluster_id="1", membership_version=1, servers=servers,
                          sequencer_active=name == self.leader, unsafe_head={"number": self.head})
        host.facts.update(name=name, storage="yes", status=json.dumps(status), list=self.lists.get(name, ""))

    def install(self, host, *flags, **_):
        if "--dry-run" in flags:
            return "would install"
        if host.name in self.broken:
            raise RemoteFailure(host, 1, "is not ready")
        self.done.append(host.name)
        self.lists.pop(host.name, None)
        self.versions[host.name] = f"v{self.release}"
        self.replicas = self.replicas - {host.name} | ({host.name} if host.role == "replica" else set())
        self.reasons[host.name] = "replica" if host.role == "replica" else "ready"
        return ""

    def conductorctl(self, _host, *words):
        words = [word for word in words if word != "--yes"]
        if words[-1] == steps.NO_SUCH_VERSION:
            return "configuration changed since"
        if words[0] == "transfer":
            self.leader = "b"
            return ""
        self.done.append(" ".join(words[:2]))
        if words[0] == "remove":
            del self.members[words[1]]
        else:
            self.members[words[1]] = words[0] == "add-voter"
        return ""

    def deploy(self, voters="abc", replicas="rs", settings=()):
        """Returns the error, or ""."""
        hosts = [Host(name, {"ADDRESS": name, "ROLE": "replica" if name in replicas else "sequencer"}, list(settings))
                 for name in replicas + voters]
        release = mock.Mock(has_old_installer=lambda _: False, version_for=lambda _: self.release)
        job = steps.Job(hosts, release, None, 60, False, needs_canary=False)
        job.install = self.install
        clock = mock.Mock(monotonic=itertools.count(step=5).__next__)
        with mock.patch.multiple(steps, survey=self.survey, conductorctl=self.conductorctl, time=clock):
            try:
                steps.look_at_cluster(job)
                steps.plan_all(job)
                steps.carry_out(job)
            except Failure as e:
                return str(e)
        return ""


@pytest.mark.smoke
@pytest.mark.parametrize("knows_dead_roles", [True, False])
def test_failed_replicas_are_warnings(capsys, knows_dead_roles):
    c = Cluster()
    c.dead, c.broken, c.reasons["s"], c.knows_dead_roles = {"r"}, {"s"}, "node_down", knows_dead_roles
    assert c.deploy() == "" and c.done == ["b", "c", "a"]
    said = capsys.readouterr().out
    assert "warning: r: this replica is skipped" in said and "does not follow the chain: node_down" in said, said


def test_replicas_come_last_and_a_bad_change_stops_at_the_first():
    c = Cluster()
    c.reasons["s"] = "lagging"
    assert c.deploy() == "" and c.done == ["b", "c", "a", "s", "r"]
    c = Cluster()
    c.broken = {"r"}
    assert "r failed" in c.deploy() and c.done == ["b", "c", "a"]
    c = Cluster()
    assert c.deploy(replicas="") == "" and c.done == ["b", "c", "a"]


def test_only_the_settings_of_a_working_replica_can_stop_a_run():
    for reason, code, is_excused in (("replica", 1, False), ("replica", SSH_FAILED, True), ("node_down", 1, True)):
        c = Cluster()
        c.reasons["r"], install = reason, c.install

        def refuse(host, *flags, **options):
            if host.name == "r":
                raise RemoteFailure(host, code, "no such program")
            return install(host, *flags, **options)

        c.install = refuse
        assert (bool(c.deploy()), c.done) == ((False, ["b", "c", "a", "s"]) if is_excused else (True, []))


def test_replicas_replace_only_each_other():
    for dead, voters, replicas, changes in (("c", "ab", "rsn", ["add-nonvoter n"]),
                                            ("r", "abcn", "s", ["add-voter n"]),
                                            ("r", "abc", "sn", ["remove r", "add-nonvoter n"]),
                                            ("cr", "abn", "s", ["remove c", "add-voter n"])):
        c = Cluster()
        c.dead = set(dead)
        c.deploy(voters, replicas)
        assert [change for change in c.done if " " in change] == changes, (dead, c.done)


def test_older_releases():
    def old_cluster():
        c = Cluster("v0.4.0+08ea346")
        del c.members["r"], c.members["s"]
        return c

    c = old_cluster()
    assert c.deploy(replicas="n") == "" and c.done == ["b", "c", "a", "n", "add-nonvoter n"]
    c = old_cluster()
    c.dead = {"c"}
    assert "0.5.0 or later first: upgrade a and b and c" in c.deploy(replicas="n") and not c.done
    for release, is_old in (("0.4.0", True), ("op-conductor_0.3.0_debian12_amd64.deb", True), ("0.10.1", False),
                            ("10.2.0", False)):
        c = Cluster()
        c.release = release
        assert ("would get an older release" in c.deploy(replicas="")) == is_old == (not c.done), release


def test_changes_of_role():
    c = Cluster()
    assert "conductorctl demote c" in c.deploy("ab", "crs") and not c.done
    for settings in ([], ["raft.replica=false"]):
        assert "r is a replica: give it ROLE=replica" in c.deploy("abcr", "s", settings) and not c.done
    del c.members["r"]
    assert "add SET=raft.replica=false" in c.deploy("abcr", "s") and not c.done
    assert c.deploy("abcr", "s", ["raft.replica=false"]) == "" and c.done.index("r") < c.done.index("add-voter r")
    assert "no other reachable host is" in Cluster().deploy("n", "r")


def test_a_replica_is_in_no_list():
    c = Cluster()
    c.lists["a"] = "a=a:50050,b=b:50050,r=r:50050"
    job = steps.Job([Host(name, {"ADDRESS": name, "ROLE": "replica" if name == "r" else "sequencer"})
                     for name in "abr"], mock.Mock(), None, 0, False)
    for host in job.hosts:
        c.survey(host, "")
    assert [rules.has_stale_list(host, job.hosts) for host in job.hosts] == [True, False]
    assert rules.first_list(job.hosts[0], job.hosts) == "a=a:50050,b=b:50050"
