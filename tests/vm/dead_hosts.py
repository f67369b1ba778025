"""deploy while machines are dead, replaced or back again."""
import json
import shutil
import time

import steps
from deployed import ETC, Operator, looks, misses_no_block
from machine import cl
from pages import Reader, blocks
from procedures import check_key, files_with_key, leader_last, start_chain, voters, write_key
from steps import say

UNUSED_ADDRESS = "10.55.0.99"


class Fleet(steps.Cluster):
    """`vms` has only the machines that should be running an op-node now."""

    def __init__(self, vms, scratch):
        super().__init__(list(vms), scratch)
        self.commands = {vm: steps.Cluster.node_command(self, vm) for vm in vms}

    def node_command(self, vm):
        return self.commands[vm]

    def check_journals(self, *args):
        for vm in self.commands:
            target = self.scratch / f"{vm.address}.former.jsonl"
            target.unlink(missing_ok=True)
            for source in vm.root.glob("var/lib/op-conductor-node/op-node/journal.jsonl") if vm not in self.vms else []:
                shutil.copy(source, target)
        return super().check_journals(*args)

    def kill(self, vm):
        vm.cut_power()
        self.vms.remove(vm)
        self.wait_moving()


def pids(vms):
    return [vm.shell("systemctl show -p MainPID op-conductor") for vm in vms]


def has_setting(vm, flag, value):
    settings = json.loads(vm.shell("conductorctl call conductor_settings"))["settings"]
    return any((setting["name"], setting["value"]) == (flag, value) for setting in settings)


def addresses(c):
    return sorted(server["addr"].split(":")[0] for server in leader_last(c)[-1].status()["servers"])


def deploy_with_typo(operator, vm, *flags):
    address, vm.address = vm.address, UNUSED_ADDRESS
    try:
        return operator.deploy(*flags, code=1, vms=[*operator.c.vms, vm])
    finally:
        vm.address = address


def ssh_is_down(c, operator):
    *followers, leader = leader_last(c)
    leader.shell("systemctl stop ssh")
    operator.common = "SET=raft.snapshot-threshold=300"
    said = misses_no_block(c, "ssh cannot reach the leader", lambda: operator.deploy(code=1))
    assert f"{leader.name} is unreachable and was skipped" in said, said
    assert all(has_setting(vm, "raft.snapshot-threshold", "300") for vm in followers), said
    leader.shell("systemctl start ssh")


def replace_with_same_name(c, operator, reader, new):
    *survivors, dead = leader_last(c)
    new.name = dead.name
    assert "To replace a running member" in operator.deploy("--wait", "1", code=1, vms=[*survivors, new])
    c.kill(dead)
    before = pids(survivors)
    operator.common = "SET=raft.snapshot-threshold=400\nSET=raft.priority=7"
    said = misses_no_block(c, "one of three is dead", lambda: operator.deploy(code=1, vms=[*survivors, dead]))
    assert f"no majority without {dead.name}" in said and pids(survivors) == before, said
    for vm in survivors:
        assert has_setting(vm, "raft.priority", "7") and "THRESHOLD=300" in vm.shell(f"cat {ETC}/op-conductor.env")
    assert "no host was changed" in deploy_with_typo(operator, new, "--wait", "1")

    [replace] = blocks("everyday.md#replace-a-node")
    c.vms.append(new)
    operator.write_list()
    misses_no_block(c, "a new address replaces it", lambda: reader.at_workstation(replace))
    assert len(voters(c)) == 3 and all(has_setting(vm, "raft.snapshot-threshold", "400") for vm in c.vms)
    new.shell("systemctl stop op-conductor")
    dead.start()
    time.sleep(10)  # in which the old machine must not get its seat back
    assert addresses(c) == sorted(vm.address for vm in c.vms) and not dead.status()["sequencer_active"]
    new.shell("systemctl start op-conductor")
    c.wait_ready(new)
    assert "names another machine" in operator.deploy("--wait", "1", code=1, vms=[*survivors, dead])
    dead.cut_power()
    say("the old machine has returned, and stayed outside")
    return survivors


def replace_with_new_name(c, operator, dead, new):
    c.kill(dead)
    before = pids(c.vms)
    c.vms[0].shell(f"echo OP_CONDUCTOR_RAFT_TRAILING_LOGS=99 >> {ETC}/op-conductor.env")
    said = operator.deploy("--wait", "3", code=1)
    assert "no majority" in said and pids(c.vms) == before, f"an edit by hand has caused a restart: {said}"
    operator.sections[new] = f"SSH={new.address}"
    said = deploy_with_typo(operator, new, "--wait", "8")
    assert f"has not joined at {UNUSED_ADDRESS}" in said and dead.name in voters(c), said
    c.vms.append(new)
    misses_no_block(c, "a new name replaces it, after a run with a wrong address", operator.deploy)
    assert voters(c) == sorted(vm.name for vm in c.vms) and addresses(c) == sorted(vm.address for vm in c.vms)
    before = looks(c)
    operator.deploy()
    assert looks(c) == before, "a second run has changed something"


def play_replace(c, archive):
    operator = Operator(c, archive)
    reader = Reader(operator)
    *c.vms, fourth, fifth = c.vms
    assert "no host was changed" in deploy_with_typo(operator, fourth, "--wait", "1")
    operator.deploy()
    start_chain(c)
    ssh_is_down(c, operator)
    survivors = replace_with_same_name(c, operator, reader, fourth)
    replace_with_new_name(c, operator, survivors[0], fifth)


def play_roles(c, archive):
    operator = Operator(c, archive)
    first, second, witness, standby, fifth, sixth = c.vms
    c.vms = [first, second, standby]
    operator.sections = {witness: "ROLE=witness", standby: "ROLE=standby"}
    operator.common = "NODE_ENV_FILE=op-node.env\nSET=raft.replace-voter-after=30s\n"
    write_key(operator.home / "op-node.env")

    def deploy(what, *dead):
        return misses_no_block(c, what, lambda: operator.deploy(code=len(dead), vms=[*c.vms, witness, *dead]))

    operator.deploy(vms=[standby, witness, first, second])
    start_chain(c)
    assert voters(c) == ["vm1", "vm2", "vm3"] and witness.status()["ready_reason"] == "witness"
    check_key(standby)
    assert not files_with_key(witness)

    c.kill(second)
    cl.wait_for(lambda: voters(c) == ["vm1", "vm3", "vm4"], 90, "the leader to promote the standby")
    operator.common += "SET=raft.snapshot-threshold=300\n"
    deploy("the standby has taken a dead voter's place", second)
    assert all(has_setting(vm, "raft.snapshot-threshold", "300") for vm in (*c.vms, witness))
    c.vms.append(fifth)
    deploy("its replacement becomes the standby")
    assert voters(c) == ["vm1", "vm3", "vm4"] and second.address not in addresses(c)

    c.vms.append(sixth)
    deploy("a fifth member")
    first.shell(f"conductorctl add-voter {fifth.name}")
    cl.wait_for(lambda: len(voters(c)) == 5, 20, "five voters")
    c.kill(first)
    operator.common += "SET=raft.snapshot-threshold=400\n"
    deploy("one of five is dead", first)
    assert all(has_setting(vm, "raft.snapshot-threshold", "400") for vm in (*c.vms, witness))
