"""How deploy reads its list, which host it takes next, and when it must not restart one."""
import json
import pathlib
import sys
import tempfile

PACKAGING = pathlib.Path(__file__).resolve().parents[2] / "packaging"
sys.path.insert(0, str(PACKAGING))
from deploying import rules  # noqa: E402
from deploying.hosts import Failure, Host, read_hosts  # noqa: E402


def read(text):
    with tempfile.NamedTemporaryFile() as file:
        pathlib.Path(file.name).write_bytes(text.encode())
        try:
            return read_hosts(pathlib.Path(file.name))
        except Failure as e:
            return str(e)


def check_lists():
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


def cluster(*reasons, members="abc", standbys=""):
    """a leads. None: no answer; "": it knows no leader."""
    hosts = [Host(name) for name in "abc"]
    for host, reason in zip(hosts, reasons):
        status = {"leader": {"id": "a" if reason else ""}, "ready_reason": reason, "sequencer_active": host.name == "a"}
        host.facts = {"status": "" if reason is None else json.dumps(status),
                      "members": json.dumps({"servers": [{"id": n, "suffrage": int(n in standbys)} for n in members]})}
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
    (("", "", ""), "abc", "a", ""),
)


def check_order():
    for reasons, left, first, words in ORDER:
        hosts = cluster(*reasons)
        host = rules.choose_next([host for host in hosts if host.name in left])
        obstacle = rules.obstacle_to_restart(host, hosts)
        assert host.name == first and words in obstacle and bool(words) == bool(obstacle), (reasons, host, obstacle)
    hosts = cluster("ready", "ready", "ready", standbys="c")
    assert ["no majority" in rules.obstacle_to_restart(host, hosts) for host in hosts] == [True, True, False]
    hosts = cluster("ready", "ready", "ready", members="abcd")
    assert "d is not in the list" in rules.obstacle_to_restart(hosts[1], hosts)
    assert "a, is not in the list" in rules.obstacle_to_restart(hosts[1], hosts[1:])
    assert "a, is not in the list" in rules.obstacle_to_restart(hosts[1], hosts[1:2])


if __name__ == "__main__":
    check_lists()
    check_order()
