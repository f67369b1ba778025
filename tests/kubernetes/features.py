"""Plays for the chart's optional values."""
import json
import secrets

from plays import form
from release import CHART, NAME, PODS, require, run
from updates import container, uids


def shell(r, pod, script):
    return r.kubectl("exec", pod, "--", "sh", "-ec", script)


def start_workstation(r):
    """A pod with conductorctl, for keys and remote calls."""
    r.create("Pod", {"name": "workstation"}, spec={
        "terminationGracePeriodSeconds": 0, "enableServiceLinks": False,
        "securityContext": {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}},
        "containers": [container(r, "shell", "sleep 3600", volumeMounts=[], workingDir="/tmp",
                                 env=[{"name": "OP_CONDUCTOR_RPC_JWT_SECRET", "value": "jwt.hex"}])]})
    r.wait(lambda: shell(r, "workstation", "conductorctl pki init ."))


def upload(r, secret, files):
    """Creates or replaces a Secret. `files` maps its keys to the workstation's files."""
    data = {key: shell(r, "workstation", f"cat {file}") for key, file in files.items()}
    r.kubectl("apply", "--filename=-", stdin=json.dumps({
        "apiVersion": "v1", "kind": "Secret", "metadata": {"name": secret}, "stringData": data}))


def rotation(r):
    """new certificates, a new JWT secret and a new log level reach the running pods"""
    def issue():
        for pod in PODS[:3]:
            shell(r, "workstation", f"conductorctl pki issue {pod} .; conductorctl pki issue {pod},{pod} rpc-ca")
        files = ["ca.crt", *(f"{pod}.{kind}" for pod in PODS[:3] for kind in ("crt", "key"))]
        upload(r, "keys", {file: file for file in (*files, "jwt.hex", "node-token")})
        upload(r, "rpc-keys", {file: f"rpc-ca/rpc/{file}" for file in files})

    def call(pod):
        shell(r, "workstation", f"conductorctl --ca rpc-ca/rpc/ca.crt --rpc https://{pod}:8547 leader")

    start_workstation(r)
    shell(r, "workstation", f"echo {secrets.token_hex(32)} > jwt.hex; conductorctl pki init rpc-ca;"
                            "printf %s $(conductorctl token node) > node-token")
    issue()
    form(r, tlsSecret="keys", tokenSecret="keys", rpcTlsSecret="rpc-keys", reloadableOptions={"log.level": "info"})
    before = uids(r)
    call(PODS[0])
    keys = shell(r, PODS[0], "find /etc /sources -name '*.key' 2> /dev/null || true").split()
    require(len(keys) == 2, f"the conductor sees more than its own two keys: {keys}")
    with r.step("renew the certificates"):
        shell(r, "workstation", "rm -r rpc-ca; conductorctl pki init rpc-ca")
        issue()
        for pod in PODS[:3]:
            r.wait(lambda: call(pod))
            r.wait(lambda: require("Using the new certificates" in r.kubectl("logs", pod), f"{pod} has the old ones"))
    with r.step("add a JWT secret"):
        added = secrets.token_hex(32)
        both = shell(r, "workstation", f"cat jwt.hex; echo {added} | tee jwt.hex")
        r.kubectl("patch", "secret/keys", "--patch", json.dumps({"stringData": {"jwt.hex": both}}))
        for pod in PODS[:3]:
            r.wait(lambda: call(pod))
    with r.step("reload"):
        r.install(reloadableOptions={"log.level": "debug"})
        for pod in PODS[:3]:
            r.wait(lambda: require("debug" in r.ctl(pod, "settings"), f"{pod} has the old log level"))
        r.wait_whole()
    require(uids(r) == before, "a pod was replaced")


def issued_later(r):
    """the settings check passes before cert-manager has issued any certificate"""
    r.values["certManager"] = {"issuerRef": {"name": "members"}, "rpcIssuerRef": {"name": "rpc"}}
    job = r.helm("template", "--kube-version=1.29.0", "--show-only=templates/check.yaml")
    r.kubectl("create", "--filename=-", stdin=job)
    r.kubectl("wait", "jobs", "--all", "--for=condition=Complete", "--timeout=90s")


def subchart(r):
    """a parent chart adds containers, variables, files, labels and a service account"""
    def install(label):
        values = {"op-conductor": {**r.values, "podLabels": {"update": label}}}
        r.follow(lambda: run("helm", "--namespace", r.namespace, "upgrade", "--install", "parent", parent, "--values=-",
                             *(option.replace("=", "=op-conductor.", 1) for option in r.chart_options),
                             stdin=json.dumps(values)))
        r.wait_whole()

    parent = r.logs / "parent"
    run("helm", "package", CHART, f"--destination={parent}/charts")
    (parent / "Chart.yaml").write_text(json.dumps({
        "apiVersion": "v2", "name": "parent", "version": "1.0.0",
        "dependencies": [{"name": "op-conductor", "version": "*", "condition": "op-conductor.enabled"}]}))
    r.create("ConfigMap", {"name": "mine"}, data={"OP_CONDUCTOR_RAFT_PRIORITY": "73"})
    r.values.update(
        enabled=True, fullnameOverride=NAME, commonLabels={"team": "chain"}, serviceAccount={"create": True},
        initContainers=[container(r, "secret", f"echo {secrets.token_hex(32)} > /data/engine.hex")],
        extraContainers=[container(r, "extra", "trap exit TERM; echo $POD_NAME > /data/extra; sleep 3600 & wait")],
        env=[{"name": "OP_CONDUCTOR_LOG_FORMAT", "value": "jsonms"}], envFrom=[{"configMapRef": {"name": "mine"}}],
        volumes=[{"name": "mine", "configMap": {"name": "mine"}}],
        volumeMounts=[{"name": "chain", "mountPath": "/data"}, {"name": "mine", "mountPath": "/mine"}],
        options={"engine.rpc": "http://127.0.0.1:8551", "engine.jwt-secret": "/data/engine.hex",
                 "rollup.config": "/mine/OP_CONDUCTOR_RAFT_PRIORITY"})
    for label in ("install", "upgrade"):
        with r.step(label):
            install(label)
    pod, settings = r.pods()[PODS[1]], r.ctl(PODS[1], "settings").split()
    require({"team": "chain", "update": "upgrade"}.items() <= pod["metadata"]["labels"].items(), "a label is missing")
    require(pod["spec"]["serviceAccountName"] == NAME, "the pod has another service account")
    require({"jsonms", "73"} <= set(settings), f"a variable is missing: {settings}")
    require(shell(r, PODS[1], "cat /data/extra").strip() == PODS[1], "the extra container did not run")


PLAYS = {play.__name__: play for play in (rotation, issued_later, subchart)}
