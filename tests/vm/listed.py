"""Three fresh machines get one configuration. They form a cluster and keep it, and nobody gives a conductor a command."""
import shutil
import time

import steps
from machine import cl
from steps import BLOCK_MS, say

STORAGE = "/var/lib/op-conductor"


def install(c, vm, deb, wrong=None):
    """What README.md says. wrong: a machine whose entry gets an address where nobody is."""
    members = ",".join(f"{m.name}={m.address}{'0' if m is wrong else ''}:50050" for m in c.vms)
    keys, kept = vm.root / "root/keys", c.scratch / "keys"
    if kept.exists():
        shutil.copytree(kept, keys)
    text = vm.shell(f"stage/packaging/install --yes --deb stage/{deb.name} --members {members} --keys keys "
                    f"--set raft.start-active=true --node-command '{c.node_command(vm)}'")
    shutil.copytree(keys, kept, dirs_exist_ok=True)
    vm.shell("rm -r keys; ! find /etc /tmp -name ca.key | grep .")
    return text


def wait_one_cluster(vms, timeout_s=30):
    def look():
        seen = [vm.status() for vm in vms]
        return all(s and s["leader"] and s["leader"]["id"] and not s["outside"] and s["cluster_id"] == seen[0]["cluster_id"] for s in seen)

    cl.wait_for(look, timeout_s, "one cluster")


def mends(c, what, act):
    c.cost(what, lambda: (act(), wait_one_cluster(c.vms), c.wait_ready(*c.vms)), 2 * BLOCK_MS)


def everywhere(c, command):
    for vm in c.vms:
        vm.shell(command)


def play(c, debs):
    deb = steps.boot(c, debs)
    first, second, third = c.vms
    print("== one configuration on three machines", flush=True)
    for vm in c.vms:
        say(f"{vm.name}: {steps.last_lines(install(c, vm, deb))}")
    start = time.monotonic()
    wait_one_cluster(c.vms, 10)
    say(f"one cluster {time.monotonic() - start:.1f} s after the last installer")
    c.wait_ready(*c.vms)
    c.wait_moving()
    for vm in c.vms:
        mends(c, f"the storage of {vm.name} is deleted",
              lambda vm=vm: vm.shell(f"systemctl stop op-conductor && rm -r {STORAGE}/* && systemctl start op-conductor"))
    mends(c, f"{first.name} is replaced under its name", lambda: (
        first.shell(f"apt-get -q -y purge op-conductor && rm -rf {STORAGE} /etc/op-conductor"), first.reboot(), install(c, first, deb)))
    c.cost("all lose power at once", lambda: ([vm.cut_power() for vm in c.vms], [vm.start() for vm in c.vms], c.wait_ready(*c.vms)), 60000)

    print("== a new cluster for the same chain; then two start with the disks of the old one", flush=True)
    everywhere(c, f"systemctl stop op-conductor && mkdir old && mv {STORAGE}/* old")
    everywhere(c, "systemctl start op-conductor")
    c.wait_moving(timeout=60)  # by --raft.start-active, once all blocks are safe
    everywhere(c, "systemctl stop op-conductor")
    for vm in (second, third):
        vm.shell(f"rm -r {STORAGE}/* && mv old/* {STORAGE}")
    everywhere(c, "systemctl start op-conductor")
    wait_one_cluster([second, third], 60)
    # A log with blocks is never set aside without an operator.
    cl.wait_for(lambda: "It keeps its log" in (first.status() or {}).get("outside", ""), 30, "the third to stay outside")
    first.shell(f"systemctl stop op-conductor && rm -r {STORAGE}/* && systemctl start op-conductor")
    wait_one_cluster(c.vms, 60)
    c.wait_ready(*c.vms)
    say(f"journals are sound: {c.check_journals()['acknowledged']} blocks acknowledged, no fork")

    print("== a new chain whose list has a wrong entry; that machine starts late", flush=True)
    everywhere(c, f"systemctl stop op-conductor && rm -r {STORAGE}/* {STORAGE}-node/*")
    c.genesis_time = int(time.time())
    for vm in (second, third):
        install(c, vm, deb, wrong=first)
    c.wait_moving()
    for vm in (second, third):
        install(c, vm, deb)
    c.wait_moving()
    mends(c, f"{first.name} starts, and the lists are right", lambda: install(c, first, deb))
    steps.stop_all(c)
