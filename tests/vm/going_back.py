"""Machines go back and forth between this package and those of the earlier releases. Each time the service must
come up, op-node must find its files, and the chain must go on."""

import concurrent.futures
import shutil

import releases
import steps
from machine import cl
from releases import FIRST, SECOND
from steps import say

PACKAGES = {}  # of the releases; tests/vm/run fills it
OURS = "newer"  # the name under which steps.stage has copied it
ENV_FILE = "/etc/op-conductor/op-conductor.env"
SHARED, OWN = "op-conductor", "op-conductor-node"  # op-node's user, who also names its directory
APT = "apt-get -q -y --allow-downgrades --reinstall -o APT::Sandbox::User=root -o Dpkg::Options::=--force-confold"
# Else the way back closes with the upgrade (docs/upgrading.md). The releases ignore the variable.
HOLD_LEVEL = "--set raft.max-level=1"
WITHOUT_KEYS = (
    "--set consensus.tls.ca= --set consensus.tls.cert= --set consensus.tls.key= --set rpc.jwt-secret= "
    "--set rpc.addr=0.0.0.0 "
    "--set consensus.tls.allow-plain=false"
)


def stage(c):
    for vm in c.vms:
        for release, deb in PACKAGES.items():
            shutil.copy(deb, vm.root / f"root/stage/{release}.deb")
        (vm.root / "root/first/packaging").mkdir(parents=True)
        for name in ("packaging/install", "packaging/install-deps"):
            (vm.root / "root/first" / name).write_text(releases.read(FIRST, name), encoding="utf-8")
            (vm.root / "root/first" / name).chmod(0o755)


def installer(package, flags=""):
    return f"stage/packaging/install --yes --deb stage/{package}.deb {flags}"


def apt(package):
    return f"{APT} install ./stage/{package}.deb"


def check(c, vm, what, user):
    c.wait_ready(*c.vms)
    c.wait_moving()
    assert (
        vm.shell("cmp /usr/bin/op-conductor /proc/$(systemctl show -P MainPID op-conductor)/exe") == ""
    ), "the former program still runs"
    seen = vm.shell("ps -o user:32= -C op-node-sim; ls -d /var/lib/op-conductor*/op-node").split()
    assert seen == [user, f"/var/lib/{user}/op-node"], f"{vm.name} {what}: op-node's user and files are {seen}"
    if vm.shell("systemctl show -P CanReload op-conductor").strip() == "yes":
        vm.shell("systemctl reload op-conductor")
    strangers = vm.shell("find /var/lib/op-conductor ! -user op-conductor")
    assert strangers == "", f"the first release could not use {strangers}"
    say(f"{vm.name} {what}: {vm.status()['version']}, op-node runs as {user}")


def move(c, vm, what, command, user=SHARED):
    vm.shell(command)
    check(c, vm, what, user)


def move_all(c, what, *commands):
    """Runs one command on each machine at the same time, because the first release shares a cluster with no other."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda vm, command: vm.shell(command), c.vms, commands))
    for vm in c.vms:
        check(c, vm, what, SHARED)


def refused(vm, command, words):
    look = f"cat {ENV_FILE}; dpkg-query -W op-conductor; systemctl show -p MainPID op-conductor"
    before = vm.shell(look)
    said = vm.shell(f"! {command}")
    assert words in said, said
    assert vm.shell(look) == before, "the installer refused, but changed something"
    return said


def play_old_cluster(c, _deb):
    print(f"== a cluster of {FIRST} is upgraded and goes back", flush=True)
    stage(c)
    first, second, third = c.vms
    for vm in c.vms:
        mode = ("--bootstrap" if vm is first else f"--join {first.address}") + " --set rpc.addr=0.0.0.0"
        vm.shell(f"first/packaging/install {mode} --yes --deb stage/{FIRST}.deb --node-command '{c.node_command(vm)}'")
    first.shell("conductorctl resume")
    c.wait_ready(*c.vms)
    c.wait_moving()

    for vm in c.vms:
        vm.shell(f"echo OP_CONDUCTOR_RAFT_MAX_LEVEL=1 >> {ENV_FILE}")

    # Each machine takes another way.
    move_all(
        c,
        "is upgraded",
        f"first/packaging/install --yes --deb stage/{OURS}.deb",
        f"{apt(SECOND)} && {installer(OURS)}",  # the second release cannot open this storage
        f"sed -i '/^#/d' {ENV_FILE} && {apt(OURS)}",
    )
    move_all(c, f"goes back to {FIRST}", apt(FIRST), installer(FIRST), f"dpkg --force-confold -i stage/{FIRST}.deb")
    move_all(c, "is upgraded again", apt(OURS), installer(OURS), installer(OURS))
    move(c, second, f"goes back to {SECOND}", apt(SECOND))
    move(c, second, "is upgraded", apt(OURS))
    move(c, third, "is removed and installed", f"stage/packaging/install --uninstall && {installer(OURS)}")
    move_all(
        c,
        f"goes back to {FIRST}",
        f"{APT} remove op-conductor && first/packaging/install --yes --deb stage/{FIRST}.deb",
        apt(FIRST),
        f"stage/packaging/install --uninstall && {installer(FIRST)}",
    )
    move_all(c, f"goes on to {SECOND}", installer(SECOND), apt(SECOND), installer(OURS) + " && " + installer(SECOND))
    move_all(
        c,
        f"goes back from {SECOND}",
        installer(FIRST),
        f"{apt(FIRST)} && stage/packaging/install --yes",
        installer(FIRST),
    )
    move_all(c, "is upgraded", installer(OURS), apt(OURS), installer(OURS))


def play_new_cluster(c, deb):
    print("== a new cluster, with certificates, tokens and a user for op-node, goes back", flush=True)
    stage(c)
    first = c.vms[0]
    first.shell(
        f"stage/packaging/install --bootstrap --yes --deb stage/{deb.name} {HOLD_LEVEL} "
        f"--node-command '{c.node_command(first)}'"
    )
    for vm in c.vms[1:]:
        steps.join(c, vm, f"--yes --deb {deb.name} {HOLD_LEVEL} --node-command '{c.node_command(vm)}'")
    first.shell("conductorctl resume")
    c.wait_ready(*c.vms)
    move(c, first, f"goes back to {SECOND}", installer(SECOND), OWN)
    move(c, first, "is upgraded", installer(OURS), OWN)

    refused(first, installer(FIRST), WITHOUT_KEYS)
    said = refused(first, installer(FIRST, WITHOUT_KEYS), "--set node.user=op-conductor")
    told = [line for line in said.splitlines() if line.startswith("    ")] + [
        installer(FIRST, f"{WITHOUT_KEYS} --set node.user=op-conductor")
    ]
    move_all(c, f"goes back to {FIRST} as the installer says", *3 * [" && ".join(told)])
    move_all(c, "is upgraded", *3 * [installer(OURS)])
    move(
        c,
        first,
        "gives op-node its own user as docs/reference/releases.md says",
        f"systemctl stop op-conductor && mv /var/lib/{SHARED}/op-node /var/lib/{OWN}/ && "
        f"chown -R {OWN}: /var/lib/{OWN} && stage/packaging/install --yes --set node.user={OWN}",
        OWN,
    )

    # apt cannot refuse. The service must run, and op-node must get its files back with the newer package.
    assert "without the files of its own user" in first.shell(apt(FIRST))
    cl.wait_for(lambda: (s := first.status()) and s["healthy"], 30, "op-node to run")
    first.shell(f"systemctl stop op-conductor && rm -r /var/lib/{SHARED}/op-node")
    move(c, first, "went back without the steps, and returns", installer(OURS), OWN)
