"""The manual's Deployment for op-batcher, beside the chart with real op-node and op-geth."""
import datetime
import json
import secrets
import sys
import time

from features import shell, start_workstation
from node import ADDRESS
from release import PODS, ROOT, require
from updates import container

sys.path += [str(ROOT / "tests/vm"), str(ROOT / "tests/real_stack")]
import keys  # noqa: E402
import outside_world as world  # noqa: E402

PROGRAMS = ("op-node", "op-geth", "op-batcher")
MANIFEST = ROOT / "packaging/container/op-batcher.yaml"
DOOMED = "doomed"
MOVE_MAX_S = 90  # Kubernetes needs 50 s of silence to give a node up, and the default tolerations would add 300 s.
RESTRICTED = {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}


def install_chain(r, stack):
    def client(program, flags):
        return {"image": r.values["image"], "imagePullPolicy": "IfNotPresent", "command": [program],
                "args": flags.split(), "workingDir": "/data", "securityContext": RESTRICTED, "volumeMounts": mounts}

    mounts = [{"name": "chain", "mountPath": "/data"}, {"name": "files", "mountPath": "/files"}]
    files = {name: (stack.dir / name).read_text()
             for name in ("l1-genesis.json", "l2-genesis.json", "rollup.json", "jwt")}
    files |= {f"p2p-{n}": f"{keys.FIRST_PEER + n:064x}" for n in range(3)}
    r.create("Secret", {"name": "files"}, stringData=files)
    peers = ",".join(f"/dns4/{PODS[n]}/tcp/9222/p2p/{stack.commands.peer_ids[n]}" for n in range(3))
    node = client("op-node", f"""--rpc.addr=127.0.0.1 --rpc.port=9545 --l1=http://{ADDRESS}:8545
        --l1.beacon=http://{ADDRESS}:5052 --rollup.l1-chain-config=/files/l1-genesis.json --l2=http://127.0.0.1:8551
        --l2.jwt-secret=/files/jwt --l2.enginekind=geth --rollup.config=/files/rollup.json --p2p.no-discovery
        --p2p.bootnodes=, --p2p.priv.path=/files/p2p-$(POD_INDEX) --p2p.static={peers}""")
    node["env"] = [{"name": "OP_NODE_P2P_SEQUENCER_KEY", "value": world.SEQUENCER_KEY}]
    r.install(tokenSecret="keys", l1Secret="op-conductor-l1", opNode={"container": node},
              ports=[{"name": "gossip", "port": 9222}], volumes=[{"name": "files", "secret": {"secretName": "files"}}],
              networkPolicy={"enabled": True, "rpcFrom": [{"podSelector": {"matchLabels": {"app": "op-batcher"}}}]},
              initContainers=[container(r, "init", "op-geth init --datadir=/data/geth /files/l2-genesis.json",
                                        volumeMounts=mounts)],
              execution={"container": client("op-geth", """--datadir=/data/geth --syncmode=full --cache=128
                  --nodiscover --nat=none --ipcdisable --http --http.api=eth,net,web3,txpool,miner
                  --authrpc.jwtsecret=/files/jwt""")})


def create_secrets(r):
    start_workstation(r)
    secret = secrets.token_hex(32)
    node = shell(r, "workstation", f"echo {secret} > jwt.hex; conductorctl token node").strip()
    r.create("Secret", {"name": "keys"}, stringData={"jwt.hex": secret, "node-token": node})
    r.create("Secret", {"name": "op-conductor-l1"}, stringData={"l1-rpc": f"http://{ADDRESS}:8545"})


def find_pods(r):
    return json.loads(r.kubectl("get", "pods", "-l", "app=op-batcher", "-o", "json"))["items"]


def wait_safe(r):
    def height(label):
        return int(json.loads(r.ctl(PODS[0], "--rpc", "http://127.0.0.1:8545", "call", "eth_getBlockByNumber",
                                    f'["{label}",false]'))["number"], 16)

    target = height("latest") + 1
    r.wait(lambda: require(height("safe") >= target, f"block {target} is not safe"))


def start_on_a_dying_node(r):
    """That node has no kubelet, so it reports that it is ready once, and is silent from then on."""
    now, room = f"{datetime.datetime.now(datetime.UTC):%FT%TZ}", {"cpu": "8", "memory": "8Gi", "pods": "8"}
    r.create("Node", {"name": DOOMED}, status={"capacity": room, "allocatable": room, "conditions": [
        {"type": "Ready", "status": "True", "lastHeartbeatTime": now, "lastTransitionTime": now}]})
    began = time.monotonic()
    r.kubectl("cordon", "node")
    try:
        flags = "\n            - ".join(world.SHORT_CHANNELS.split())
        r.kubectl("apply", "--filename=-", stdin=MANIFEST.read_text().replace("--max-channel-duration=1200", flags)
                  .replace("image: op-batcher", f"image: {r.values['image']}"))
        r.wait(lambda: require([pod["spec"].get("nodeName") for pod in find_pods(r)] == [DOOMED], "it has no node"))
    finally:
        r.kubectl("uncordon", "node")
    r.wait(lambda: require(any(pod["status"]["phase"] == "Running" for pod in find_pods(r)), "it has not moved"),
           MOVE_MAX_S - (time.monotonic() - began))
    print(f"   op-batcher runs on another node {time.monotonic() - began:.0f} s after its own went silent", flush=True)


def update(r):
    [old] = [pod["metadata"]["name"] for pod in find_pods(r)]
    r.kubectl("rollout", "restart", "deployment/op-batcher")

    def check():
        running = [pod["metadata"]["name"] for pod in find_pods(r) if pod["status"]["phase"] == "Running"]
        assert len(running) <= 1, "two op-batchers run at once"
        require(running and running != [old], "op-batcher has not been replaced")

    r.wait(check)


def batcher(r):
    """with --programs: op-batcher posts blobs, leaves a dead node, and follows a transfer and an update"""
    with world.start_l1(r.logs / "l1", r.programs, ADDRESS) as stack:
        create_secrets(r)
        install_chain(r, stack)
        r.wait(lambda: require(r.status(PODS[0])["unsafe_head"], "the chain has not started"), 240)
        r.create("Secret", {"name": "op-batcher"}, stringData={
            "batcher-key": world.BATCHER_KEY, "batcher-token": r.ctl(PODS[0], "token", "batcher").strip()})
        try:
            start_on_a_dying_node(r)
            wait_safe(r)
        finally:
            r.kubectl("delete", "node", DOOMED, "--ignore-not-found")
        require(stack.beacon.blobs, "op-batcher has posted no blob")
        r.wait(lambda: require(len(find_pods(r)) == 1, "the dead node's pod remains"))
        for change in (lambda: r.ctl(PODS[0], "transfer"), lambda: update(r)):
            change()
            wait_safe(r)


PLAYS = {"batcher": batcher}
