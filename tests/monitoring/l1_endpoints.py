"""What operators see of L1 endpoints and of a reorg, and that they see no key in a URL."""
from queries import cl, get

KEY = "5ec2e7" * 4


def endpoints(node):
    return [(m["record"] or {}).get("l1_endpoint", {}).get("state") for m in node.status()["servers"]]


def start(c):
    """The first takes the URL from its op-node's command line. Nobody listens at that of the third."""
    *ports, nobody = cl.free_ports(4)
    urls = [f"http://user:{KEY}@127.0.0.1:{n.node_port}/l1?key={KEY}" for n in c.nodes]
    flags = [[], [f"--l1.rpc={urls[1]}"], [f"--l1.rpc=http://127.0.0.1:{nobody}/v2/{KEY}"]]
    for n, port, url, own in zip(c.nodes, ports, urls, flags):
        n.metrics_port = port
        n.start(n.index == 0, [*own, "--log.level=trace", "--metrics.enabled", "--metrics.addr=127.0.0.1",
                               f"--metrics.port={port}"], [f"--l1={url}", "--l1-block-time-ms=1000"])
    c.form()
    c.wait_blocks(10, 30)


def check_endpoints(c):
    first, _, third = c.nodes
    cl.wait_for(lambda: endpoints(first) == ["answers", "answers", "silent"], 20, "the states of the endpoints")
    assert f"the L1 endpoint of {third.name} does not answer" in first.ctl("doctor", code=5)
    assert 'op_conductor_l1_endpoint{state="silent"} 1' in get(third.metrics_port, "/metrics")
    assert first.status()["chain"]["l2_id"] > 0 and first.status()["kept"]["blocks"] > 0


def check_evidence(c):
    replaced = c.reorg_l1(2)
    for n in c.nodes:
        event = cl.wait_for(n.rewinds, 30, f"{n.name} to tell of the rewind")[0]
        evidence = event["evidence"]
        assert evidence["kind"] in ("l1_hash", "new_origin", "went_back"), event
        assert evidence["lost"]["number"] == replaced and evidence["voters"] == 3, event
        assert len(set(evidence["witnesses"]) & {m.name for m in c.nodes}) == evidence["witness_count"] >= 2, event
        assert f"lost: {replaced} {evidence['lost']['hash']}" in n.ctl("events")


def check_secrecy(c):
    for n in c.nodes:
        shown = {"log": n.log_text(), "metrics": get(n.metrics_port, "/metrics"), "events": n.ctl("events", "--json"),
                 "status": get(n.rpc_port, "/status.json")}
        assert not [where for where, text in shown.items() if KEY in text], f"{n.name} shows the key"


def test_endpoints(clusters):
    with clusters.unstarted(block_time_ms=250, payload_bytes=2000) as c:
        start(c)
        check_endpoints(c)
        check_evidence(c)
        check_secrecy(c)
        print(c.nodes[0].ctl("status"), c.nodes[0].rewinds()[0]["what"], sep="")
