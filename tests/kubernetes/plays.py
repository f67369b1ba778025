"""What happens to the pods. Each play gets an empty namespace."""
import datetime
import re
import secrets
import shlex
import time

from release import NAME, PODS, ROOT, SELECTOR, SET, require

FORMING_MAX_S = 10


def members(pods, domain=""):
    return ",".join(f"{pod}={pod}{domain}:50050" for pod in pods)


def require_prompt_start(r):
    """The pods must be ready soon after the last one has started. Kubernetes notes both in whole seconds."""
    states = [pod["status"] for pod in r.pods().values()]
    started = max(s["containerStatuses"][0]["state"]["running"]["startedAt"] for s in states)
    ready = max(c["lastTransitionTime"] for s in states for c in s["conditions"] if c["type"] == "Ready")
    took_s = (datetime.datetime.fromisoformat(ready) - datetime.datetime.fromisoformat(started)).total_seconds()
    # Kubernetes reports a pod as ready only after several successful probes.
    probe = r.pods()[PODS[0]]["spec"]["containers"][0]["readinessProbe"]
    took_s -= (probe["successThreshold"] - 1) * probe["periodSeconds"]
    text = f"ready {took_s:.0f} s after the last start"
    require(took_s <= FORMING_MAX_S, text)
    print(text, end="; ")


def form(r, **values):
    with r.step("install"):
        r.install(**values)
        r.wait_whole()
        require_prompt_start(r)


def resume(r):
    """Without all its members, a new cluster starts the chain only on command."""
    r.wait(lambda: require(r.leader(), "nobody leads"))
    r.ctl(PODS[0], "resume")


def roll(r, count=3):
    with r.step("rolling restart"):
        r.kubectl("rollout", "restart", SET)
        r.wait_whole(count)


def delete(r, pods, volumes=()):
    if volumes:
        r.kubectl("delete", "pvc", "--wait=false", *(f"{volume}-{pod}" for volume in volumes for pod in pods))
    # kubectl's own wait can miss the deletion of a pod that the StatefulSet recreates at once, and then times out.
    old = {p["metadata"]["uid"] for name, p in r.pods().items() if name in pods}
    r.kubectl("delete", "pod", "--wait=false", *pods)
    r.wait(lambda: require(not old & {p["metadata"]["uid"] for p in r.pods().values()}, "an old pod is left"), 240)


def lead(r, pod):
    """Losing the leader is the harder case."""
    if (leader := r.leader()) != pod:
        r.ctl(leader, "transfer", pod, next(m["addr"] for m in r.status(leader)["servers"] if m["id"] == pod))
        r.wait_block()


def replace(r, pod, *volumes):
    with r.step(" and ".join([f"delete {pod}", *(f"its {volume} volume" for volume in volumes)])):
        lead(r, pod)
        delete(r, [pod], volumes)
        r.wait_whole()


def stop_all(r):
    r.kubectl("scale", SET, "--replicas=0")
    r.wait(lambda: require(not r.pods(), "pods are left"))


def restarts(r):
    """a rolling restart, each pod deleted, a node drained, all pods deleted at once"""
    form(r)
    roll(r)
    for pod in PODS[:3]:
        replace(r, pod)
    with r.step("drain the leader's node"):
        leader = r.leader()
        node = r.pods()[leader]["spec"]["nodeName"]
        # drain looks into all namespaces, and must evict nobody else's pods.
        r.kubectl("label", "pod", leader, f"drain={r.namespace}")
        try:
            r.kubectl("drain", node, f"--pod-selector=drain={r.namespace}", "--delete-emptydir-data")
            r.wait_block()
        finally:
            r.kubectl("uncordon", node)
        r.wait_whole()
    with r.step("delete all pods at once", has_majority=False):
        delete(r, PODS[:3])
        r.wait_whole()
        require_prompt_start(r)


def lost_volumes(r):
    """each pod loses its Raft log, one its chain too, and one while it runs"""
    form(r)
    for pod in PODS[:3]:
        replace(r, pod, "raft")
    replace(r, PODS[0], "raft", "chain")
    with r.step("delete the files of a running follower"):
        lead(r, PODS[0])
        version = r.status(PODS[0])["membership_version"]
        r.kubectl("exec", PODS[1], "--", "rm", "-r", f"/var/lib/op-conductor/{PODS[1]}")
        r.wait(lambda: require(r.status(PODS[0])["membership_version"] > version, "the leader has not replaced the member"))
        r.wait_whole()


def scaling(r):
    """3 to 5 to 3 pods, and to 5 again with the old volumes"""
    form(r)
    for count in (5, 3, 5):
        with r.step(f"scale to {count}"):
            r.install(replicas=count)
            r.wait_whole(count)
            lead(r, PODS[count - 1])
    roll(r, 5)


def stale_names(r):
    """members use the pods' own names, whose old addresses stay in the DNS cache"""
    with r.step("install", has_majority=False):
        r.install(minReadySeconds=0, options={"raft.initial-members": members(PODS[:3], f".{NAME}")})
        r.wait_whole()
    roll(r)
    roll(r)
    replace(r, PODS[0], "raft")


def late_pod(r):
    """a plain manifest, whose third pod starts when the conductors no longer have the first blocks"""
    with r.step("start two pods"):
        r.values["options"] = {"raft.window-payloads": 8, "raft.snapshot-threshold": 8, "raft.trailing-logs": 4,
                               "raft.snapshot-interval": "5s"}
        r.kubectl("apply", "--filename=-", stdin=r.helm("template", "--validate").replace("replicas: 3", "replicas: 2"))
        resume(r)
        r.wait_whole(2, absent=PODS[2:3])
    with r.step("start the third"):
        time.sleep(20)
        r.kubectl("scale", SET, "--replicas=3")
        r.wait_whole()
        require_prompt_start(r)


def wrong_entry(r):
    """the list has a wrong address, which an operator corrects"""
    with r.step("install"):
        r.install(options={"raft.initial-members": f"{members(PODS[:2])},{PODS[2]}={PODS[2]}:50051"})
        resume(r)
        r.wait_block()
    with r.step("correct the list"):
        r.ctl(r.leader(), "add-voter", PODS[2], f"{PODS[2]}:50050")
        r.install(options={})
        r.wait_whole()


def old_volumes(r):
    """two pods start with the volumes of an earlier cluster, the third with empty ones"""
    form(r)
    with r.step("install again", has_majority=False):
        stop_all(r)
        r.kubectl("delete", SET, f"pvc/raft-{PODS[0]}", f"pvc/chain-{PODS[0]}")
        r.kubectl("delete", "services", "-l", SELECTOR)
        r.install()
        r.wait_whole()


def tls_and_tokens(r):
    """certificates and tokens from Secrets"""
    script = (f"cd /dev/shm; echo {secrets.token_hex(32)} > jwt.hex; conductorctl pki init .;"
              f"for pod in {' '.join(PODS)}; do conductorctl pki issue $pod .; done;"
              "printf %s $(OP_CONDUCTOR_RPC_JWT_SECRET=jwt.hex conductorctl token node) > node-token")
    # The first pods only make the keys, so that this machine needs no conductorctl.
    r.install(startActive=False)
    r.wait(lambda: r.status(PODS[0]))
    r.kubectl("exec", PODS[0], "--", "sh", "-ec", script)
    files = ["jwt.hex", "node-token", "ca.crt", *(pod + ending for pod in PODS[:3] for ending in (".crt", ".key"))]
    r.create("Secret", {"name": "keys"}, stringData={f: r.kubectl("exec", PODS[0], "--", "cat", f"/dev/shm/{f}") for f in files})
    stop_all(r)
    r.kubectl("delete", "statefulset,pvc", "--all")
    form(r, startActive=True, tlsSecret="keys", tokenSecret="keys")
    require(r.status(PODS[0])["certificate_expires_s"], "the conductor uses no certificate")
    call = f"conductorctl --rpc http://{PODS[1]}:8547 leader"
    said = r.kubectl("exec", PODS[0], "-c", "op-node", "--", "sh", "-c", f"! {call} 2>&1")
    require("token" in said, f"a caller without a token is told: {said}")
    r.kubectl("exec", PODS[0], "--", "sh", "-c", call)
    replace(r, PODS[0], "raft")
    roll(r)


def lost_majority(r):
    """two pods lose their Raft logs, and an operator follows docs/containers.md"""
    form(r)
    lost = [PODS[0], PODS[2]]
    with r.step("force a new cluster", has_majority=False):
        delete(r, lost, ["raft"])
        for pod in lost:
            r.wait(lambda pod=pod: r.status(pod))
        time.sleep(FORMING_MAX_S)
        require(all(r.status(pod)["cluster_id"] in ("", r.cluster_id) for pod in lost), "the empty pods formed a second cluster")
        page = (ROOT / "docs/containers.md").read_text(encoding="utf-8")
        for line in re.findall(r"^    kubectl (.*)", page.split("## A majority is lost")[1], re.M):
            r.wait(lambda line=line: r.kubectl(*shlex.split(line, comments=True)), 120 if "# repeat" in line else 0)
        r.cluster_id = None
        r.wait_whole()


PLAYS = {play.__name__: play for play in (restarts, lost_volumes, scaling, stale_names, late_pod, wrong_entry, old_volumes,
                                          tls_and_tokens, lost_majority)}
