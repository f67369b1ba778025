"""Starts a one-node Kubernetes. It must run in the namespaces that tests/kubernetes/cluster creates."""
import json
import os
import pathlib
import secrets
import socket
import subprocess
import sys
import time

import addons
import images

ADDRESS, POD_NETWORK, SERVICE_NETWORK = "10.66.0.1", "10.66.0.0/24", "10.96.0.0/16"
ETCD = "http://127.0.0.1:2379"
SANDBOX_IMAGE = "localhost/sandbox:1"
START_MAX_S = 300
# kubelet insists on these values. They are global to the machine, so it is shown ordinary files instead.
KUBELET_SYSCTLS = {"vm/overcommit_memory": 1, "vm/panic_on_oom": 0, "kernel/panic": 10, "kernel/panic_on_oops": 1,
                   "kernel/keys/root_maxkeys": 1000000, "kernel/keys/root_maxbytes": 25000000}


def run(*command):
    subprocess.run(command, timeout=60, check=True)


def wait_for(*command):
    deadline = time.monotonic() + START_MAX_S
    while (done := subprocess.run(command, capture_output=True, text=True, timeout=90, check=False)).returncode:
        if time.monotonic() > deadline:
            sys.exit(f"error: '{' '.join(command)}' still fails after {START_MAX_S} s: {done.stderr}")
        time.sleep(2)


class Node:
    def __init__(self, work):
        self.work = work
        self.kubeconfig = f"--kubeconfig={work}/kubeconfig"

    def directory(self, name):
        (self.work / name).mkdir(parents=True, exist_ok=True)
        return self.work / name

    def write(self, name, content):
        path = self.directory(os.path.dirname(name)) / os.path.basename(name)
        path.write_text(content if isinstance(content, str) else json.dumps(content))
        return path

    def spawn(self, program, *arguments):
        with open(self.directory("log") / f"{program}.log", "wb") as log:
            return subprocess.Popen([program, *arguments], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                    start_new_session=True)

    def isolate_files(self):
        run("umount", "--recursive", "--lazy", "/sys")
        run("mount", "-t", "sysfs", "-o", "ro", "sysfs", "/sys")
        run("mount", "-t", "cgroup2", "cgroup2", "/sys/fs/cgroup")
        # A cgroup that delegates to children cannot have processes of its own.
        os.mkdir("/sys/fs/cgroup/node")
        pathlib.Path("/sys/fs/cgroup/node/cgroup.procs").write_text("0")
        run("mount", "-t", "tmpfs", "tmpfs", "/run")
        # The images are built from the installed packages, so their database stays visible.
        run("mount", "--bind", "-o", "ro", "/var/lib/dpkg", self.directory("lib/dpkg"))
        for name in ("lib", "log"):
            run("mount", "--rbind", self.directory(name), f"/var/{name}")
        for name, value in KUBELET_SYSCTLS.items():
            run("mount", "--bind", self.write(f"sysctl/{name}", value), f"/proc/sys/{name}")
        run("mount", "--make-rshared", "/")

    def create_network(self):
        socket.sethostname("node")
        run("ip", "link", "set", "lo", "up")
        # Without a fixed MAC address, the bridge would change it as pods come and go.
        run("ip", "link", "add", "pods", "up", "address", "02:00:00:00:00:01", "type", "bridge")
        run("ip", "address", "add", f"{ADDRESS}/24", "dev", "pods")
        run("ip", "route", "add", SERVICE_NETWORK, "dev", "pods")
        # Both settings belong to this network namespace.
        run("sysctl", "--quiet", "net.ipv4.ip_forward=1", "net.bridge.bridge-nf-call-iptables=1")
        self.write("cni/pods.conflist", {"cniVersion": "1.0.0", "name": "pods", "plugins": [{
            "type": "bridge", "bridge": "pods", "isDefaultGateway": True, "hairpinMode": True,
            "ipam": {"type": "host-local", "subnet": POD_NETWORK}}]})

    def start_control_plane(self):
        token, key, url = secrets.token_hex(16), self.work / "accounts.key", f"https://{ADDRESS}:6443"
        authority = f"{self.work}/certificates/apiserver.crt"
        tokens = self.write("tokens.csv", f"{token},admin,admin,system:masters\n")
        run("openssl", "genrsa", "-out", key, "2048")
        os.environ["KUBECONFIG"] = str(self.write("kubeconfig", {
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "admin"}}],
            "clusters": [{"name": "test", "cluster": {"server": url, "certificate-authority": authority}}],
            "users": [{"name": "admin", "user": {"token": token}}]}))
        os.environ["KUBECACHEDIR"] = str(self.directory("cache"))
        self.spawn("etcd", "--data-dir=/run/etcd", f"--listen-client-urls={ETCD}", f"--advertise-client-urls={ETCD}")
        self.spawn("kube-apiserver", f"--etcd-servers={ETCD}", f"--cert-dir={self.work}/certificates",
                   f"--advertise-address={ADDRESS}", f"--service-cluster-ip-range={SERVICE_NETWORK}",
                   f"--token-auth-file={tokens}", "--authorization-mode=RBAC", f"--service-account-issuer={url}",
                   f"--service-account-key-file={key}", f"--service-account-signing-key-file={key}",
                   "--kubelet-preferred-address-types=InternalIP")
        wait_for("kubectl", "get", "--raw=/readyz")
        common = (self.kubeconfig, "--leader-elect=false", "--secure-port=0")
        self.spawn("kube-scheduler", *common)
        self.spawn("kube-controller-manager", *common, f"--service-account-private-key-file={key}",
                   f"--root-ca-file={authority}", f"--flex-volume-plugin-dir={self.work}/plugins",
                   "--pvclaimbinder-sync-period=2s")

    def start_worker(self):
        # Lowering this score needs a capability that containers often lack.
        oom_score = int(pathlib.Path("/proc/self/oom_score_adj").read_text())
        self.spawn("containerd", "--config", self.write("containerd.toml", f"""
            version = 2
            disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
            [plugins."io.containerd.grpc.v1.cri"]
            sandbox_image = "{SANDBOX_IMAGE}"
            restrict_oom_score_adj = true
            disable_cgroup = true
            disable_apparmor = true
            cni = {{bin_dir = "/usr/lib/cni", conf_dir = "{self.work}/cni"}}
            """))
        wait_for("ctr", "version")
        images.import_sandbox(SANDBOX_IMAGE)
        self.spawn("kubelet", self.kubeconfig, f"--node-ip={ADDRESS}", "--config", self.write("kubelet.json", {
            "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
            "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}},
            "authorization": {"mode": "AlwaysAllow"},
            "clusterDNS": [ADDRESS], "clusterDomain": "cluster.local", "resolvConf": "",
            "syncFrequency": "10s",  # how soon a changed Secret reaches a pod
            # The rest keeps kubelet from managing the machine.
            "protectKernelDefaults": True, "cgroupsPerQOS": False, "enforceNodeAllocatable": [], "failSwapOn": False,
            "oomScoreAdj": oom_score, "makeIPTablesUtilChains": False, "localStorageCapacityIsolation": False,
            "imageGCHighThresholdPercent": 100, "evictionHard": {"nodefs.available": "0%"},
            "volumePluginDir": f"{self.work}/plugins"}))
        # With the zeros, kube-proxy leaves the conntrack settings alone.
        self.spawn("kube-proxy", self.kubeconfig, "--proxy-mode=nftables", f"--cluster-cidr={POD_NETWORK}",
                   f"--oom-score-adj={oom_score}", "--conntrack-max-per-core=0",
                   "--conntrack-tcp-timeout-established=0", "--conntrack-tcp-timeout-close-wait=0")

    def start(self):
        self.isolate_files()
        self.create_network()
        self.start_control_plane()
        self.start_worker()
        hosts = self.directory("hosts")
        dnsmasq = self.spawn("dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts",
                             "--local=/#/", f"--addn-hosts={hosts}", f"--listen-address={ADDRESS}")
        wait_for("kubectl", "wait", "--for=condition=Ready", "node/node")
        addons.publish_names(hosts, dnsmasq)
        addons.provision_volumes(self.directory("volumes"))
