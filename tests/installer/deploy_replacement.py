"""deploy removes a dead voter only if the leader reaches its replacement.

deploy relies on the order of the leader's errors for that, so this test asks real conductors. Only ssh is replaced."""
from unittest import mock

import pytest

from deploying import rules
from deploying.facts import Facts, parse_status
from deploying.hosts import Host
from deploying.phases import membership
from support import cl

pytestmark = pytest.mark.sanitizers


def survey(node, address=None):
    return Host(node.name, {"ADDRESS": address or node.consensus_addr},
                facts=Facts(name=node.name, has_storage=True, status=parse_status(node.status())))


def test_replacement(clusters):
    with clusters.unstarted(nodes=5) as c:
        check(c)


def check(c):
    *members, new, stranger = c.nodes
    c.start()
    members[0].wait_leading(30)
    for node in c.nodes[1:]:
        node.wait_consensus(30)
    for node in members[1:]:
        members[0].call("conductor_addServerAsVoter", node.name, node.consensus_addr, 0)
    *survivors, dead = members
    dead.kill_tree()

    def list_hosts(address):
        return [*map(survey, survivors), survey(new, address)]

    def list_members():
        return {server["id"] for server in c.wait_leader().status()["servers"]}

    def conductorctl(host, *words):
        said = next(node for node in c.nodes if node.name == host.name).ctl(*words, code=None)
        return said if said.startswith("conductorctl:") else ""

    def change(address):
        cl.wait_for(lambda: rules.find_unlisted(list_hosts(address), is_alive=False) == [dead.name], 30,
                    "the leader to miss the dead voter")
        return membership.change_membership(mock.Mock(hosts=list_hosts(address), conductorctl=conductorctl))

    for address, cause in ((dead.consensus_addr, "connection refused"), (stranger.consensus_addr, stranger.name)):
        said = change(address)
        assert list_members() == {node.name for node in members}, f"a wrong address has changed the membership: {said}"
        assert cause in said, said
    said = change(new.consensus_addr)
    assert list_members() == {node.name for node in survivors}, said
