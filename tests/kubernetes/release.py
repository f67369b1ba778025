"""The chart with simulated op-nodes, in a namespace of its own."""
import base64
import concurrent.futures
import contextlib
import json
import pathlib
import secrets
import subprocess
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
CHART = ROOT / "packaging/helm"
NAME = "op-conductor"
SET = f"statefulset/{NAME}"
SELECTOR = f"app.kubernetes.io/instance={NAME}"
PODS = [f"{NAME}-{i}" for i in range(5)]


class Failure(Exception):
    """A command failed, or something is not as it must be."""


def require(condition, text):
    if not condition:
        raise Failure(text)


def run(*command, stdin=""):
    done = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=240, check=False)
    require(done.returncode == 0, f"{' '.join(map(str, command))}: {done.stderr.strip() or done.stdout.strip()}")
    return done.stdout


def simulator(image):
    """The journal goes to the container's log, so that the test still has it when the volume is gone."""
    return {"image": image, "imagePullPolicy": "IfNotPresent", "command": ["op-node-sim"],
            "args": ["--name=$(POD_NAME)", "--data-dir=/data", "--journal=/dev/stdout", "--rpc.addr=0.0.0.0", "--rpc.port=9545",
                     "--el.port=8545", "--block-time-ms=1000", f"--genesis-time={int(time.time())}",
                     *(f"--peer=http://{pod}:9545" for pod in PODS)],
            "resources": {"requests": {"cpu": "100m"}},
            "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}},
            "volumeMounts": [{"name": "chain", "mountPath": "/data"}]}


class Release:
    def __init__(self, image, logs, previous_image=None, programs=None):
        self.chart = CHART
        self.chart_options = [r"--set=options.rpc\.addr=0.0.0.0"]
        self.previous_image = previous_image
        self.programs = programs and programs.resolve()  # the real clients
        self.namespace = f"op-conductor-test-{secrets.token_hex(3)}"
        self.logs = logs
        self.readers = {}  # file name -> the kubectl that copies a container's log there
        self.cluster_id = None
        self.values = {
            "image": image, "startActive": True, "spreadBy": "", "storage": {"size": "1Gi"},
            "networkPolicy": {"enabled": True}, "monitoring": {"dashboard": True}, "resources": {"requests": {"cpu": "100m"}},
            "opNode": {"container": simulator(image)}, "execution": {"url": "http://$(POD_NAME):8545"},
            "ports": [{"name": "gossip", "port": 9545}],
            "volumeClaimTemplates": [{"metadata": {"name": "chain"}, "spec": {
                "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}]}

    def __enter__(self):
        self.logs.mkdir()
        self.create("Namespace", {"name": self.namespace, "labels": {"pod-security.kubernetes.io/enforce": "restricted"}})
        self.provide_api_ca()
        return self

    def provide_api_ca(self):
        """A controller manager without --root-ca-file gives pods an empty CA, so the guard could not verify the API server."""
        if self.wait(lambda: self.kubectl("get", "configmap/kube-root-ca.crt", "-o", r"jsonpath={.data.ca\.crt}")):
            return
        ca = self.kubectl("config", "view", "--minify", "--flatten", "-o", "jsonpath={..certificate-authority-data}")
        self.create("ConfigMap", {"name": "api-ca"}, data={"ca.crt": base64.b64decode(ca).decode()})
        self.chart_options += ["--set=rollout.apiCaConfigMap=api-ca"]

    def __exit__(self, *_):
        try:
            (self.logs / "events.txt").write_text(self.kubectl("get", "events"), encoding="utf-8")
            with contextlib.suppress(Failure):
                (self.logs / "guard.txt").write_text(self.kubectl("logs", "-l", f"{SELECTOR}-guard", "--tail=-1"), encoding="utf-8")
        finally:
            for reader in self.readers.values():
                reader.kill()
                reader.wait()
            self.kubectl("delete", "namespace", self.namespace)

    def kubectl(self, *arguments, stdin=""):
        return run("kubectl", "--namespace", self.namespace, *arguments, stdin=stdin)

    def create(self, kind, metadata, **rest):
        self.kubectl("create", "--filename=-", stdin=json.dumps({"apiVersion": "v1", "kind": kind, "metadata": metadata, **rest}))

    def helm(self, *arguments):
        return self.follow(lambda: run("helm", "--namespace", self.namespace, *arguments, NAME, self.chart, "--values=-",
                                       *self.chart_options, stdin=json.dumps(self.values)))

    def follow(self, action):
        """Runs action(), and meanwhile reads the logs of new pods, which may be gone when it returns."""
        with concurrent.futures.ThreadPoolExecutor() as pool:
            future = pool.submit(action)
            while concurrent.futures.wait([future], timeout=2).not_done:
                self.read_new_logs()
            return future.result()

    def install(self, **values):
        self.values.update(values)
        self.helm("upgrade", "--install")

    def ctl(self, pod, *arguments):
        return self.kubectl("exec", pod, "--", "conductorctl", *arguments)

    def status(self, pod):
        return json.loads(self.ctl(pod, "--json", "status"))

    def leader(self):
        return self.status(PODS[0])["leader"]["id"]

    def pods(self):
        return {p["metadata"]["name"]: p for p in json.loads(self.kubectl("get", "pods", "-l", SELECTOR, "-o", "json"))["items"]}

    def read_new_logs(self):
        for name, pod in self.pods().items():
            for c in pod["status"].get("initContainerStatuses", []) + pod["status"].get("containerStatuses", []):
                file = f"{name}.{pod['metadata']['uid'][:8]}.{c['restartCount']}.{c['name']}"
                if file not in self.readers and "containerID" in c:
                    with open(self.logs / file, "wb") as log:
                        self.readers[file] = subprocess.Popen(
                            ["kubectl", "--namespace", self.namespace, "logs", "--follow", name, "-c", c["name"]], stdout=log, stderr=log)

    def wait(self, check, timeout_s=120):
        """Repeats check() until it raises no Failure."""
        deadline = time.monotonic() + timeout_s
        while True:
            self.read_new_logs()
            try:
                return check()
            except Failure as e:
                require(time.monotonic() < deadline, f"after {timeout_s} s: {e}")
            time.sleep(1)

    def wait_whole(self, running=3, absent=()):
        """Waits until the pods are up to date, ready, and voters of the same cluster as before, and a block comes on time."""

        def check():
            state = json.loads(self.kubectl("get", SET, "-o", "json"))
            require(state["status"].get("observedGeneration") == state["metadata"]["generation"] and
                    all(state["status"].get(k) == running for k in ("replicas", "updatedReplicas", "readyReplicas")),
                    f"not {running} ready pods: {state['status']}")
            seen = [self.status(pod) for pod in PODS[:running]]
            for s in seen:
                members = {m["id"]: m["suffrage"] for m in s["servers"] if m["id"] not in absent}
                require(members == dict.fromkeys(PODS[:running], 0), f"{s['node']} has the members {members}")
                require(s["ready_reason"] == "ready", f"{s['node']} is {s['ready_reason']}")
            return {s["cluster_id"] for s in seen}

        found = (self.wait(check, 180) | {self.cluster_id}) - {None}
        require(len(found) == 1, f"there is more than one cluster: {found}")
        self.cluster_id = found.pop()
        self.wait_block()

    def journal(self):
        return [line for log in self.logs.glob("*.op-node") for line in log.read_text(encoding="utf-8").splitlines(keepends=True)
                if line.startswith('{"t":') and line.endswith("\n")]

    def events(self, kind):
        return sorted((e for e in map(json.loads, self.journal()) if e["event"] == kind), key=lambda e: e["t"])

    def wait_block(self):
        now_ms = time.time() * 1000
        self.wait(lambda: require(any(e["slot"] > now_ms and e["t"] - e["slot"] < 1000 for e in self.events("acknowledged")),
                                  "no block comes on time"))

    @contextlib.contextmanager
    def step(self, title, has_majority=True):
        """Afterwards the chain must have no fork, and no missed slot if a majority was there all the time."""
        print(f"   {title}: ", end="", flush=True)
        start = time.time()
        yield
        journal = self.logs / "journal.jsonl"
        journal.write_text("".join(self.journal()), encoding="utf-8")
        chain = json.loads(run(ROOT / "tests/op_node_simulator/journal-check", journal, "--json", "--min-blocks=1",
                               "--between", str(start * 1000), "inf", *(["--max-missed=0"] if has_majority else [])))
        print(f"{time.time() - start:.0f} s, {chain['missed_slots']} missed slots, longest gap {chain['longest_gap_ms']} ms", flush=True)
