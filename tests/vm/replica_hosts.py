"""The commands of docs/replicas.md, and deploy with replicas that die or change their role."""
import shutil

from dead_hosts import has_setting
from deployed import ETC, Operator, looks, misses_no_block
from machine import cl
from pages import Reader, blocks, fill
from procedures import check_key, files_with_key, leader_last, start_chain, voters, write_key
from steps import SIM, say


def wait_following(c, vm, ask=None):
    head = c.head()

    def follows():
        status = (ask or vm).status()
        server = next((server for server in status["servers"] if server["id"] == vm.name), {}) if status else {}
        record = server.get("record") or {}
        return (server.get("replica") and server["suffrage"] == 1 and record.get("ready_reason") == "replica"
                and record["unsafe_head"]["number"] > head)

    cl.wait_for(follows, 60, f"{vm.name} to follow the chain as a replica")
    assert not files_with_key(vm)


def by_deploy(c, operator, reader, vm):
    section, deploy = blocks("replicas.md#with-deploy")
    operator.write_list()
    flags = c.node_command(vm).removeprefix(SIM)
    with open(operator.home / "cluster.ini", "a") as file:
        file.write(fill("\n".join(section), {"replica-1": vm.name, "bin/op-node": "bin/op-node-sim", "FLAGS": flags}))
    misses_no_block(c, "deploy adds a replica", lambda: reader.at_workstation(deploy))
    wait_following(c, vm)


def by_flags(c, operator, reader, vm):
    start, add = blocks("replicas.md#with-flags")
    values = {"replica-1": vm.name, "10.0.0.4": vm.address}
    shutil.copytree(operator.home / "keys", vm.root / "root/keys")
    vm.shell(f"/home/admin/bin/conductorctl pki issue {vm.name} keys")
    # Unlike op-node, the simulator sequences by default.
    script = f"PATH=/home/admin/bin:$PATH; {c.node_command(vm)} --sequencer.stopped & {fill(start[0], values)}"
    vm.call("systemd-run", "--unit=by-hand", "--working-directory=/root", "sh", "-c", script)
    cl.wait_for(lambda: ":50050" in vm.shell("ss -ltn"), 20, "the conductor to listen")
    reader.on(c.vms[0], add, **values)
    wait_following(c, vm, ask=c.vms[0])
    vm.shell("systemctl stop by-hand && rm -r keys /var/lib/op-conductor")
    c.vms[0].shell(f"conductorctl --yes remove {vm.name}")
    say("a replica has run without the installer")


def by_installer(c, operator, reader, vm):
    [join] = blocks("replicas.md#with-the-installer")
    c.vms[0].shell(f"install -m 600 /dev/stdin {ETC}/tls/ca.key", text_in=(operator.home / "keys/ca.key").read_text())
    said = misses_no_block(c, "a replica joins by invitation", lambda: reader.on(vm, join, COMMAND=c.node_command(vm)))
    assert "is now a replica" in said and "unpause" not in said, said
    wait_following(c, vm)


def change_roles(c, operator, replica):
    """A sequencer and a replica swap their roles."""
    former = leader_last(c)[0]
    staying = [vm for vm in c.vms if vm is not former]
    assert "is a voter" in former.shell("! op-conductor-install --yes --set raft.replica=true")
    operator.sections[replica] = "SET=raft.replica=false"
    assert f"conductorctl remove {replica.name}" in operator.deploy(code=1, vms=[*c.vms, replica])
    assert not files_with_key(replica)
    former.shell(f"conductorctl --yes remove {replica.name}")
    c.vms.append(replica)
    misses_no_block(c, "a replica becomes a sequencer", operator.deploy)
    check_key(replica)

    operator.sections[former] = "ROLE=replica"
    assert f"conductorctl demote {former.name}" in operator.deploy(code=1)
    former.shell(f"conductorctl --yes demote {former.name}")
    c.vms.remove(former)
    misses_no_block(c, "a sequencer becomes a replica", lambda: operator.deploy(vms=[*c.vms, former]))
    wait_following(c, former)
    assert voters(c) == sorted(vm.name for vm in (*staying, replica))
    assert not any(f"{former.name}={former.address}" in vm.shell(f"cat {ETC}/op-conductor.env") for vm in c.vms)


def play(c, archive):
    operator = Operator(c, archive)
    reader = Reader(operator)
    *c.vms, first, second = c.vms
    operator.common = "NODE_ENV_FILE=op-node.env\n"
    operator.sections = {first: "ROLE=replica", second: "ROLE=replica"}
    shutil.copytree(operator.home, second.root / "home/admin", symlinks=True, dirs_exist_ok=True)
    write_key(operator.home / "op-node.env")
    said = operator.deploy(vms=[first, *c.vms])
    assert "the cluster is paused" in said and "warning" not in said, said
    start_chain(c)
    wait_following(c, first)
    assert voters(c) == ["vm1", "vm2", "vm3"]

    first.shell(f"op-conductor-install --uninstall && rm -r {ETC} /var/lib/op-conductor")
    by_deploy(c, operator, reader, first)
    by_flags(c, operator, reader, second)
    by_installer(c, operator, reader, second)
    operator.deploy(vms=[*c.vms, first, second])
    before = looks(c), first.shell("systemctl show -p MainPID op-conductor")
    operator.deploy(vms=[*c.vms, first, second])
    assert (looks(c), first.shell("systemctl show -p MainPID op-conductor")) == before

    first.cut_power()
    second.shell("conductorctl --yes node stop")
    operator.common += "SET=raft.snapshot-threshold=300\n"
    said = misses_no_block(c, "one replica is dead, and the other has no op-node",
                           lambda: operator.deploy(vms=[first, second, *c.vms]))
    assert f"warning: {first.name}: this replica is skipped" in said, said
    assert all(has_setting(vm, "raft.snapshot-threshold", "300") for vm in (*c.vms, second))
    change_roles(c, operator, second)
