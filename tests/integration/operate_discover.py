"""What rpc.discover and docs/reference/rpc.md say is what a running cluster does.

Every method is called. Each result must have exactly the described fields, and each error must be a described one.
"""
import http.client
import json
import re
import shlex
import tomllib

import pytest

from support import ROOT, cl
from go_stand_in import GoCluster
from outside import OutsideNode

pytestmark = pytest.mark.sanitizers

SOURCE = tomllib.loads((ROOT / "rpcd/methods/descriptions.toml").read_text(encoding="utf-8"))
CLASSES = {"string": str, "integer": int, "boolean": bool, "null": type(None), "object": dict, "array": list}
LEFT_OUT = "…"


def fits(pattern, text):
    return re.fullmatch(".*".join(map(re.escape, pattern.split(LEFT_OUT))), text, re.S) is not None


class Described:
    """Calls methods, and compares what they answer with the document."""

    def __init__(self, node):
        self.document = node.call("rpc.discover")
        self.methods = {method["name"]: method for method in self.document["methods"]}
        self.types = self.document["components"]["schemas"]
        self.called, self.seen_types = set(), set()

    def check(self, value, schema, where, is_example=False):
        if "allOf" in schema:
            self.check(value, schema["allOf"][0], where, is_example)
        elif "oneOf" in schema:
            self.check(value, schema["oneOf"][value is None], where, is_example)
        elif "$ref" in schema:
            name = schema["$ref"].removeprefix("#/components/schemas/")
            self.seen_types |= set() if is_example else {name}
            self.check(value, self.types[name], where, is_example)
        elif "type" in schema:
            assert type(value) is CLASSES[schema["type"]], f"{where} is {value!r}, not {schema['type']}"
        for item in value if "items" in schema else ():
            self.check(item, schema["items"], f"{where}[]", is_example)
        if "properties" in schema:
            fields, described = set(value) - {LEFT_OUT}, set(schema["properties"])
            assert fields <= described, f"{where} has undescribed fields: {sorted(fields - described)}"
            assert fields == described or LEFT_OUT in value, f"{where} lacks {sorted(described - fields)}"
            for field in fields:
                self.check(value[field], schema["properties"][field], f"{where}.{field}", is_example)

    def accept(self, name, result):
        self.check(result, self.methods[name]["result"]["schema"], name)
        self.called.add(name)
        return result

    def call(self, node, name, *params):
        return self.accept(name, node.call(name, *params))

    def example(self, name, node):
        """Its parameters, with this node as the member. A conductor would dial the example's own address."""
        real = {"id": node.name, "name": node.name, "addr": node.consensus_addr, "hash": "0x" + "1" * 64}
        if name == "conductor_restartWorker":
            real = {}
        return [real.get(param["name"], param["value"]) for param in self.methods[name]["examples"][0]["params"]]

    def refused(self, node, name, *params):
        """Returns the described messages that fit the error."""
        known = [(error[2] if len(error) > 2 else -32000, error[0]) for error in SOURCE["errors"]]
        known += [(error["code"], case["message"]) for error in self.methods.get(name, {}).get("errors", ())
                  for case in error["data"]]
        try:
            node.call(name, *params)
        except cl.RpcError as e:
            found = [message for code, message in known if code == e.code and fits(message, str(e))]
            assert found, f"{name} has an error that is not described: {e.code} {e}"
            return found
        raise AssertionError(f"{name}{params} succeeded")


def check_document(d, node):
    assert d.document["openrpc"] == "1.3.2" and d.document["info"]["version"] == node.call("health_status")
    assert set(d.methods) == set(SOURCE["methods"])
    for name, method in d.methods.items():
        codes = [error["code"] for error in method["errors"]]
        assert len(set(codes)) == len(codes), f"OpenRPC wants each code of {name} once"
        d.check(method["examples"][0]["result"]["value"], method["result"]["schema"], f"the example of {name}", True)
    # As geth, which splits a name at its underscore and has no such method.
    assert d.refused(node, "rpc_discover") == ["the method … does not exist/is not available"]


def read_all(d, lead, follower):
    for name, method in d.methods.items():
        if method["x-token"] in ("read", "batcher") and name != "conductor_nodeLogs":
            d.call(lead, name, *d.example(name, follower))
        if SOURCE["methods"][name].get("quiet_follower"):
            d.call(follower, name)
        elif method["x-leader-only"]:
            found = d.refused(follower, name, *d.example(name, lead))
            assert {SOURCE["leader_error"][0], SOURCE["proxy_error"][0]} & set(found), f"{name}: {found}"
    d.call(follower, "conductor_status")
    d.call(lead, "conductor_events")
    socket = f"unix:{lead.dir / 'admin.sock'}"
    d.accept("conductor_nodeLogs", json.loads(lead.ctl("--json", "call", "conductor_nodeLogs", rpc=socket)))


def provoke_errors(d, lead, follower):
    block = lead.call("conductor_latestUnsafePayload")
    d.call(lead, "conductor_commitUnsafePayload", block)
    assert d.call(lead, "conductor_discardCost", "remove", follower.name)["blocks"] == 0
    assert d.call(lead, "conductor_discardedPayload", 1) is None
    other = {**block, "executionPayload": {**block["executionPayload"], "blockHash": "0x" + "1" * 64}}
    for node, envelope in ((follower, block), (lead, other)):
        assert len(d.refused(node, "conductor_commitUnsafePayload", envelope)) == 2, "its reason is not described"
    for name, *params in (
            ("conductor_leader", 1), ("conductor_restartWorker",), ("conductor_restartWorker", 1),
            ("conductor_restartWorker", "nobody"), ("conductor_events", None, 0), ("conductor_nodeLogs",),
            ("conductor_commitUnsafePayload", {}), ("optimism_outputAtBlock", "one"), ("conductor_acceptLoss",),
            ("conductor_handBack",), ("conductor_moveBatcher",), ("conductor_restartBatcher",),
            ("conductor_flushBatcher",), ("conductor_takeBatcher",),
            ("conductor_adoptHead", 1, "0x" + "1" * 64), ("conductor_demoteVoter", "nobody", 0),
            ("conductor_removeServer", follower.name, 999), ("conductor_discardCost", "remove", "nobody"),
            ("conductor_discardCost", "accept-loss"), ("conductor_discardCost", "adopt-head", "0x" + "1" * 64, 1),
            ("conductor_addServerAsVoter", "nobody", follower.consensus_addr, 0),
            ("conductor_addServerAsNonvoter", "nobody", f"127.0.0.1:{cl.free_ports(1)[0]}", 0),
            ("conductor_transferLeaderToServer", lead.name, lead.consensus_addr),
            ("conductor_transferLeaderToServer", "nobody", follower.consensus_addr),
            ("conductor_drain", "nobody"), ("conductor_onMember", "nobody", "conductor_leader"),
            ("conductor_onMember", follower.name, "conductor_nodeLogs")):
        d.refused(lead, name, *params)


def operate(d, c, lead, follower):
    d.call(lead, "conductor_drain", follower.name)
    d.refused(lead, "conductor_transferLeaderToServer", follower.name, follower.consensus_addr)
    d.call(lead, "conductor_halt", "a test")
    cl.wait_for(lambda: lead.status()["halt"], 10, "the halt to show")
    summary = json.loads(fetch(lead.rpc_port, "GET", "/status.json", "")[1])  # now it has a halt and a next step
    d.check(summary, {"$ref": "#/components/schemas/Summary"}, "/status.json")
    d.call(lead, "conductor_endHalt")
    d.call(lead, "conductor_takeOver")
    d.call(lead, "conductor_stopBatcher")
    d.call(lead, "conductor_startBatcher")
    d.call(lead, "conductor_undrain", follower.name)
    for name in ("conductor_pause", "conductor_resume", "conductor_overrideLeader", "conductor_reload",
                 "conductor_noteDeploy", "conductor_restartWorker", "conductor_stopNode", "conductor_startNode",
                 "conductor_restartNode"):
        d.call(follower, name, *d.example(name, follower))
    lead = c.wait_sequencer()
    follower = next(n for n in c.nodes if n is not lead)
    for name, *params in (("conductor_demoteVoter", 0), ("conductor_removeServer", 0),
                          ("conductor_addServerAsNonvoter", follower.consensus_addr, 0),
                          ("conductor_addServerAsVoter", follower.consensus_addr, 0)):
        d.call(lead, name, follower.name, *params)
    for n in c.nodes:
        n.ctl("wait-ready")
    d.call(lead, "conductor_transferLeaderToServer", follower.name, follower.consensus_addr)
    d.call(c.wait_sequencer(not_this=lead), "conductor_transferLeader")
    c.wait_sequencer(not_this=follower)
    d.call(follower, "conductor_stop")


def fetch(port, verb, path, arguments):
    """What curl does with these arguments. Of a stream it reads only the beginning."""
    words = shlex.split(arguments)
    headers = dict(value.split(": ") for flag, value in zip(words, words[1:]) if flag == "-H")
    body = next((value for flag, value in zip(words, words[1:]) if flag in ("-d", "--data-binary")), None)
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=10)
    try:
        connection.request(verb, path, body, headers)
        answer = connection.getresponse()
        return answer.status, (answer.read1() if "-N" in words else answer.read()).decode().strip()
    finally:
        connection.close()


def check_routes(lead, follower):
    for name, route in SOURCE["routes"].items():
        arguments, answer = route["example"]
        port = lead.metrics_port if "port" in route else lead.rpc_port

        def is_as_described():
            status, text = fetch(port, *name.split(), arguments)
            return status == 500 if "@" in arguments else status == 200 and fits(answer, text)  # "@FILE" is no block

        # The examples show a settled cluster, and this one has just changed its leader.
        cl.wait_for(is_as_described, 10, f"{name} to answer as in its example")
        if "port" not in route:
            status, _ = fetch(follower.rpc_port, *name.split(), "")
            assert status in dict(route["answers"]), f"{name} answers {status}"


def restart_with(node, flags):
    node.stop()
    node.start(extra=flags)
    node.wait_rpc()
    node.ctl("wait-ready")


def rewind(d, c):
    """All clients lose two blocks and reject them. The chain is halted, so that nothing replaces those blocks."""
    c.wait_sequencer().ctl("halt", "--yes")
    for switches in {"refuse_posted": 1, "no_sync": 1}, {"rewind": 2}:
        for n in c.nodes:
            n.node_call("sim_set", switches)
    head = cl.wait_for(lambda: d.call(c.wait_leader(), "conductor_status")["recovery"], 20, "the advice")["head"]
    lead = c.wait_leader()
    d.call(lead, "conductor_adoptHead", head["number"], head["hash"], True)
    cl.wait_for(lambda: d.call(lead, "conductor_status")["discarded"], 5, "the quarantine")
    assert d.call(lead, "conductor_discardedPayload", head["number"] + 1)


def shadow(d, clusters):
    with clusters.unstarted(nodes=1) as c:
        *ports, go_port = cl.free_ports(5)
        node = c.nodes[0] = OutsideNode(c, 0, ports)
        with GoCluster([node]).listening_on({node: go_port}):
            node.start(True, [f"--shadow.go-rpc=http://127.0.0.1:{go_port}"])
            cl.wait_for(lambda: (status := node.try_status()) and status["shadow"]["mode"] == "on", 20, "shadow mode")
            d.call(node, "conductor_status")
            d.call(node, "conductor_handBack")
            d.refused(node, "conductor_takeOver")
            d.refused(node, "conductor_halt", "a test")


def test_described(clusters):
    with clusters.running(block_time_ms=500, payload_bytes=1000, flashblocks=True) as c:
        lead = c.wait_sequencer()
        heir, follower = (n for n in c.nodes if n is not lead)
        heir.metrics_port, = cl.free_ports(1)
        restart_with(heir, [f"--rpc.admin-socket={heir.dir / 'admin.sock'}", "--metrics.enabled",
                            "--metrics.addr=127.0.0.1", f"--metrics.port={heir.metrics_port}",
                            "--rpc.transfer-wait=400ms"])  # This is shorter than a block, so the status has a misfit.
        lead.call("conductor_transferLeaderToServer", heir.name, heir.consensus_addr)
        lead = c.wait_sequencer(not_this=lead)
        assert lead is heir
        c.wait_blocks(1, 20)
        d = Described(lead)
        check_document(d, lead)
        read_all(d, lead, follower)
        check_routes(lead, follower)
        provoke_errors(d, lead, follower)
        d.call(follower, "conductor_migrate", 0)
        d.call(follower, "conductor_abortMigration")
        operate(d, c, lead, follower)

        node = next(n for n in c.nodes if n.call("conductor_stopped"))
        restart_with(node, ["--rpc.enable-proxy=false"])
        proxied = {name for name, about in SOURCE["methods"].items() if about["group"] == "proxy"}
        assert set(Described(node).methods) == set(d.methods) - proxied

        cl.wait_for(lambda: node.status()["client"], 15, "op-node to answer")
        node.node_call("sim_set", {"future_time": 2_100_000_000, "el_kind": 1})
        node.ctl("restart", "healthd", "--yes")  # so that it reads the rollup config now
        cl.wait_for(lambda: (d.call(node, "conductor_status")["client"] or {}).get("unknown_fork"), 15, "the fork")
        cl.wait_for(lambda: any((member["record"] or {}).get("execution_fork_difference")
                                for member in d.call(node, "conductor_status")["servers"]), 30, "the client to lack it")

        rewind(d, c)
        shadow(d, clusters)
        # These need a damaged cluster: lost_end.py calls the method, and the scenarios make evidence and holes.
        # superseded.py checks the description of another cluster, and guarded_orders.py that of an outside head.
        # retention.py checks that of missing payloads.
        # operate_batcher.py has an op-batcher, with which it calls those methods and checks those types.
        assert set(d.methods) - d.called == {
            "conductor_acceptLoss", "conductor_moveBatcher", "conductor_restartBatcher", "conductor_flushBatcher",
            "conductor_takeBatcher"}, set(d.methods) - d.called
        assert set(d.types) - d.seen_types - {"Batcher", "BatcherMember"} == {
            "BlockRange", "Blocks", "Evidence", "OtherCluster", "OutsideHead", "BatcherAccount"}
