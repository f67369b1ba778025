"""Substitutes for CoreDNS and a volume provisioner, whose images the test cluster cannot pull."""
import json
import signal
import subprocess
import threading
import time

STORAGE_CLASS = "local"


def create(**manifest):
    subprocess.run(["kubectl", "create", "--validate=false", "--filename=-"], input=json.dumps(manifest), text=True,
                   stdout=subprocess.DEVNULL, timeout=60, check=True)


def watch(kind, fields, handle):
    """Calls handle(*values) in the background whenever an object that has all the fields changes."""
    template = " ".join(f"{{.{field}}}" for field in fields) + '{"\\n"}'

    def follow():
        while True:  # The API server ends each watch after a while.
            with subprocess.Popen(["kubectl", "get", kind, "--all-namespaces", "--watch", f"-o=jsonpath={template}"],
                                  stdout=subprocess.PIPE, text=True) as kubectl:
                for values in map(str.split, kubectl.stdout):
                    if len(values) == len(fields):
                        handle(*values)
            time.sleep(1)

    threading.Thread(target=follow, daemon=True).start()


def publish_names(directory, dnsmasq):
    """Keeps a hosts file for each Service and each pod of a StatefulSet."""
    def publish(address, *labels):
        name = ".".join([*labels, "svc.cluster.local"])
        if address != "None":
            (directory / name).write_text(f"{address} {name}\n")
            dnsmasq.send_signal(signal.SIGHUP)

    watch("services", ["spec.clusterIP", "metadata.name", "metadata.namespace"], publish)
    watch("pods", ["status.podIP", "metadata.name", "spec.subdomain", "metadata.namespace"], publish)


def provision_volumes(directory):
    """Gives each claim a local volume."""
    any_node = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}

    def provision(uid, name, namespace, size):
        if (directory / uid).exists():
            return
        # Tests move the inner directory away to break a volume.
        (directory / uid / "data").mkdir(parents=True)
        create(apiVersion="v1", kind="PersistentVolume", metadata={"name": uid}, spec={
            "storageClassName": STORAGE_CLASS, "capacity": {"storage": size}, "accessModes": ["ReadWriteOnce"],
            "claimRef": {"uid": uid, "name": name, "namespace": namespace},
            "local": {"path": str(directory / uid / "data")},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [any_node]}}})

    create(apiVersion="storage.k8s.io/v1", kind="StorageClass", provisioner="kubernetes.io/no-provisioner",
           metadata={"name": STORAGE_CLASS, "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}})
    watch("pvc", ["metadata.uid", "metadata.name", "metadata.namespace", "spec.resources.requests.storage"], provision)
