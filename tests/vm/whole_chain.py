"""One run of deploy gives a chain whose safe head advances, whichever machine loses power."""
import contextlib
import re
import subprocess
import time
import types

import first_year
import outside_world as world
from machine import cl
from procedures import key_stays_off_command_lines
from steps import say

USER = "op-conductor-batcher"
KEY = world.BATCHER_KEY[2:]
MOVE_MAX_S, SAFE_MAX_S = 30, 90


def find_batchers(vms):
    """Returns the machine, the pid and the user of each op-batcher."""
    return [(vm, *line.split()) for vm in vms
            for line in vm.shell("ps -C op-batcher -o pid=,user:32=", check=False).splitlines()]


def wait_for_one(vms, timeout_s):
    [(vm, pid, user)] = cl.wait_for(lambda: len(found := find_batchers(vms)) == 1 and found, timeout_s,
                                    "exactly one op-batcher", 0.5)
    assert user == USER, f"op-batcher runs as {user}"
    return vm, pid


def check_key(y):
    for vm in y.hosts:
        # The key comes on standard input, because this command's own arguments would match.
        files = vm.shell("grep -rlsFf - /etc /home /opt /root /run /tmp /var /proc/[0-9]*/environ /proc/[0-9]*/cmdline",
                         text_in=KEY, check=False).split()
        assert KEY not in vm.shell("journalctl -o cat")
        assert [file for file in files if not file.endswith("/environ")] == (
            ["/etc/op-conductor/op-conductor.env"] if vm in y.c.vms else []), files
        users = {vm.shell(f"ps -o user:32= -p {file.split('/')[2]}").strip() for file in files if "/proc/" in file}
        assert users <= {"op-conductor-supervisor", USER}, f"{users} have op-batcher's key"
        assert vm.shell("stat -c '%U %a' /etc/op-conductor/op-conductor.env") == "op-conductor-supervisor 600\n"


def power_off(y, vm):
    others = [other for other in y.hosts if other is not vm]
    holder, pid = wait_for_one(y.hosts, 10)
    roles = ", the holder" * (vm is holder) + ", the leader" * (vm is y.c.leader())
    began = time.monotonic()
    vm.cut_power()
    running = wait_for_one(others, MOVE_MAX_S)
    moved_s = time.monotonic() - began
    target = max(map(world.height, others)) + 1
    cl.wait_for(lambda: all(world.height(other, "safe") >= target for other in others), SAFE_MAX_S - moved_s,
                f"block {target} to be safe without {vm.name}", 0.5)
    say(f"{vm.name}{roles} loses power: op-batcher {f'runs again after {moved_s:.0f} s' if vm is holder else 'stays'}, "
        f"and the next block is safe after {time.monotonic() - began:.0f} s")
    assert vm is holder or running == (holder, pid)
    vm.start()
    y.wait_well()
    y.wait_safe()
    assert wait_for_one(y.hosts, 10) == running, "the returning machine has disturbed op-batcher"


@contextlib.contextmanager
def running_proxy(y):
    """It runs beside the workstation, which does not know the first two hosts' names."""
    config = y.c.scratch / "haproxy.cfg"
    config.write_text(re.sub(r" vm(\d):", r" 10.55.0.\1:", (y.home / "cluster.haproxy.cfg").read_text()))
    with subprocess.Popen(["haproxy", "-q", "-db", "-f", config]) as proxy:
        try:
            yield types.SimpleNamespace(address="127.0.0.1")
        finally:
            proxy.kill()


def use_proxy(y):
    with running_proxy(y) as proxy:
        cl.wait_for(lambda: world.height(proxy), 10, "HAProxy to answer")
        sent = world.send_transaction(proxy)
        cl.wait_for(lambda: world.ask(y.replica, "eth_getTransactionReceipt", sent), 60, "the replica's receipt")
    say("a transaction has passed HAProxy with deploy's configuration")


def upgrade(y):
    """The holder also stops being a candidate, and the replica becomes one."""
    holder, _ = wait_for_one(y.hosts, 10)
    y.make_newer("op-batcher")
    ini = y.home / "cluster.ini"
    command = re.search("^BATCHER_COMMAND=.*", ini.read_text(), re.M)[0]
    ini.write_text(re.sub(rf"\[seq-{holder.name[2:]}\]", r"\g<0>\nBATCHER_COMMAND=", ini.read_text()) + f"{command}\n")
    with y.step("op-batcher is upgraded"), key_stays_off_command_lines(types.SimpleNamespace(vms=[y.replica]), KEY):
        said = y.deploy()
    assert KEY not in said and "has changed" not in said and "runs the changed op-batcher first" in said, said
    vm, pid = wait_for_one(y.hosts, MOVE_MAX_S)
    assert vm is not holder and vm.shell(f"tail -c 5 /proc/{pid}/exe") == "newer"
    assert [KEY in vm.shell("cat /etc/op-conductor/op-conductor.env") for vm in y.hosts] == [
        vm is not holder for vm in y.hosts]
    y.wait_safe()  # The replica has restarted, and cannot be the holder until it has derived the chain again.
    y.replica.shell("conductorctl batcher move replica-1")
    assert wait_for_one(y.hosts, MOVE_MAX_S)[0] is y.replica
    y.wait_safe()
    assert y.deploy("--dry-run").count("would change nothing") == 4


def play(client, c, archive, programs):
    with first_year.year(client, c, archive, programs) as y:
        assert KEY not in first_year.deploy_first(y)
        assert y.stack.beacon.blobs, "op-batcher has posted no blob"
        check_key(y)
        use_proxy(y)
        left = list(y.hosts)
        while left:  # The holder goes first, so that as many of these faults as possible move op-batcher.
            holder, _ = wait_for_one(y.hosts, 10)
            power_off(y, left.pop(left.index(holder) if holder in left else 0))
        upgrade(y)
