#!/usr/bin/env python3
"""Checks the Helm chart without a cluster: the plain manifest is current, values arrive, and wrong values are refused."""
import pathlib
import shutil
import subprocess
import sys

PACKAGING = pathlib.Path(__file__).resolve().parents[2] / "packaging"
CHART = PACKAGING / "helm"
SKIPPED = 77
# What is changed in example.yaml, and what helm must print.
ACCEPTED = (
    (r"options.raft\.window-bytes=67108864", '"--raft.window-bytes=67108864"'),
    (r"options.metrics\.enabled=false", '"--metrics.enabled=false"'),
    ('opNode={"container":null,"url":"http://node-$(POD_INDEX)"}', '"--node.rpc=http://node-$(POD_INDEX)"'),
    ('opNode.container.env=[{"name":"MINE"}]', "- name: MINE"),
    ('l1Secret="mine"', '{name: "mine", key: l1-rpc'),
    ('l1Secret="",l1Url="https://own"', 'OP_CONDUCTOR_L1_RPC, value: "https://own"'),
    ('l1Secret="",opNode.container.args=["--l1=http://a","--l1.beacon=http://b"]', 'L1_RPC, value: "http://a"'),
    ('l1Secret="",opNode.container.args=["-l1","http://a",1]', 'L1_RPC, value: "http://a"'),
    ('l1Secret="",opNode.container.env=[{"name":"OP_NODE_L1_ETH_RPC","value":"http://a"}]', 'L1_RPC, value: "http://a"'),
    ('l1Secret="",opNode.container.args=["--l1=ws://a"]', 'value: "8547"}\n          ports:'),
    ('l1Secret="",opNode.container.args=["--l1=http://a/$(KEY)"]', 'value: "8547"}\n          ports:'),
    ('nodeSelector={"disk":"fast"}', "disk: fast"),
    ('storage.className="fast"', 'storageClassName: "fast"'),
    ('networkPolicy={"enabled":true,"rpcFrom":[{"podSelector":{}}]}', '[{port: 8547}], from: [{"podSelector":{}}]'),
    ("monitoring.serviceMonitor=true", "replacement: op-conductor/chain/a}"),
    ("monitoring.alerts=true", "alert: OpConductorNoLeader"),
    ("monitoring.dashboard=true", '"panels"'),
)
REFUSED = (
    ('image=""', "image is missing"),
    ('l1Url="https://a"', "not both"),
    ('l1Secret="",l1Url="wss://a"', "l1Url"),
    ("replicas=4", "3, 5"),
    ('tlsSecrets="a"', "tlsSecrets"),
    ("opNode.container=null", "each conductor needs its own opNode"),
    ('execution.container.image=""', "execution.container.image is missing"),
    (r"options.raft\.bootstrap=true", "remove raft.bootstrap"),
    ("options.--paused=true", "without the leading dashes"),
)


def run(*command):
    return subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)


def main():
    if shutil.which("helm") is None:
        print("skipped: the chart, because helm is missing")
        return SKIPPED
    errors = []
    # Versions of helm differ in their empty lines.
    if run(CHART / "render").stdout.split() != (PACKAGING / "container/statefulset.yaml").read_text(encoding="utf-8").split():
        errors.append("the manifest is out of date: run packaging/helm/render > packaging/container/statefulset.yaml")
    for cases, code in ((ACCEPTED, 0), (REFUSED, 1)):
        for change, want in cases:
            done = run("helm", "template", "a", CHART, "--namespace=chain", "--kube-version=1.29.0",
                       "--values", CHART / "example.yaml", "--set-json", change)
            if done.returncode != code or want not in done.stdout + done.stderr:
                errors.append(f"with {change}, helm does not print '{want}' and exit with {code}\n{done.stderr}")
    print("\n".join(errors) if errors else "the chart is right")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
