"""An example of the archive with real clients, used by two operators and in outages."""
import concurrent.futures
import json
import re
import shutil
import time

import first_year
import outside_world as world
from machine import cl
from pages import blocks
from steps import say

FORK = "jovian"
NOTICE_S = 280
DATA = "/var/lib/op-execution/data"


def edit_json(path, change):
    content = json.loads(path.read_text())
    change(content)
    path.write_text(json.dumps(content, indent=1))


def begin_with_another_genesis(y):
    """No file shows this mistake, and the data stays wrong after the file is corrected. Its disk has lost+found."""
    set_up, start, _ = blocks("install.md#deploy-all-hosts-over-ssh")
    first_year.add_editor(y)
    y.reader.at_workstation([line.replace("op-reth", y.client) for line in set_up[:-1]], y.home)
    first = y.c.vms[0]
    first.shell(f"mkdir -p {DATA} /srv/disk/lost+found && mount --bind /srv/disk {DATA} && "
                f"echo /srv/disk {DATA} none bind >> /etc/fstab")
    with y.edited("genesis.json", lambda text: text.replace(b'"gasLimit": "0x', b'"gasLimit": "0x1')):
        assert "has another genesis" in (said := y.deploy("--wait", "25", code=1)), said
    assert "has another genesis" in (said := y.deploy("--wait", "25", code=1)), said
    first.shell(f"systemctl stop op-execution && mkdir /srv/aside && mv {DATA}/[!l]* /srv/aside")
    y.deploy("--force")
    assert y.watch.replaced <= {0}
    y.watch.replaced.clear()
    y.watch.hashes.clear()
    y.reader.on(first, start)
    y.wait_well()
    y.wait_safe()  # The first blob stalls every op-node, which must not count against the next step.
    say("data of another genesis was named, and replaced as deploy advised")


def schedule_fork(y):
    """Returns the fork's time."""
    outdated = {name: (y.home / name).read_bytes() for name in ("cluster.ini", "rollup.json", "genesis.json")}
    at = int(time.time()) + NOTICE_S
    edit_json(y.home / "rollup.json", lambda rollup: rollup.update({f"{FORK}_time": at}))
    assert f"op-node would have {FORK}" in (said := y.deploy(code=1)), said
    edit_json(y.home / "genesis.json", lambda genesis: genesis["config"].update({f"{FORK}Time": at}))
    if y.client == "op-geth":
        assert f"a flag like --override.{FORK}" in (said := y.deploy(code=1)), said
        ini = y.home / "cluster.ini"
        ini.write_text(ini.read_text().replace("--ipcdisable", f"--ipcdisable --override.{FORK}={at}"))
    with y.step("a fork is scheduled"):
        assert f"this would add {FORK}" in (said := y.deploy()), said
    assert "restart op-batcher" not in said
    before = y.looks()
    with y.edited("cluster.ini", lambda _: outdated["cluster.ini"]), \
            y.edited("rollup.json", lambda _: outdated["rollup.json"]), \
            y.edited("genesis.json", lambda _: outdated["genesis.json"]):
        said = y.deploy("--force", code=1)
    assert f"this would remove {FORK}" in said and "this undoes the run of" in said and y.looks() == before, said
    say(f"an outdated copy is refused: {said.splitlines()[-1]}")
    return at


def run_two_at_once(y):
    with y.step("two runs at once"), concurrent.futures.ThreadPoolExecutor() as pool:
        runs = [pool.submit(y.reader.run, ["./deploy", "cluster.ini"], codes=(0, 1)) for _ in range(2)]
        assert sorted("is locked by the run of" in run.result() for run in runs) == [False, True]
        assert sorted("deploy: error" in run.result() for run in runs) == [False, True]


def cross_fork(y, at):
    def has_forked(vm):
        return world.ask(vm, "eth_getBlockByNumber", "latest", False)["extraData"].startswith("0x01")

    assert not has_forked(y.replica) and y.c.vms[0].status()["next_fork"]["name"] == FORK
    with y.step("the fork activates"):
        cl.wait_for(lambda: all(map(has_forked, y.hosts)), at - time.time() + 30, "blocks of the fork", 1)
    y.wait_safe()


def repair_outage(y):
    for vm in y.hosts:
        vm.shell("systemctl stop op-conductor op-execution")
    began = time.monotonic()
    said = y.deploy("--force")
    y.wait_well()
    say(f"all hosts were stopped, and deploy has repaired them in {time.monotonic() - began:.0f} s")
    assert "error" not in said, said
    y.wait_safe()  # A large batch keeps every op-node busy, which must not count against the next step.


def lose_keys(y):
    [recover] = blocks("access.md#lost-or-leaked-keys")
    shutil.rmtree(y.home / "keys")
    before = y.looks()
    assert "keep their keys" in y.deploy() and y.looks() == before
    old = {path for vm in y.hosts for path in vm.shell("find /opt -name 'generated-*'").split()}
    with y.step("all keys were lost, and are replaced"):
        for line in recover:
            y.reader.at_workstation([line])
    assert old and not old & {path for vm in y.hosts for path in vm.shell("find /opt -type f").split()}
    y.wait_peers()
    said = y.deploy("--dry-run")
    assert said.count("would change nothing") == 4 and "warning" not in said, said


def replace_host(y):
    """The new host is still syncing when deploy has waited long enough, and the old one must not return."""
    dead = y.c.vms.pop()
    dead.cut_power()
    y.wait_well()
    ini = y.home / "cluster.ini"
    ini.write_text(ini.read_text().replace(f"[seq-3]\nADDRESS={dead.address}", f"[seq-4]\nADDRESS={y.spare.address}"))
    with y.step("a host is replaced"):
        said = y.reader.run(["./deploy", "cluster.ini", "--wait", "15"], codes=(0, 1))
        say(f"the first run said: {(re.findall('.*still syncing.*', said) or ['nothing of a sync'])[-1]}")
        y.c.vms.append(y.spare)
        y.c.wait_ready(y.spare, timeout=600)
        y.deploy()
    assert not any("seq-3" in vm.shell("grep ^OP_CONDUCTOR_RAFT_INITIAL /etc/op-conductor/*.env") for vm in y.c.vms)


def play(client, c, archive, programs):
    with first_year.year(client, c, archive, programs, last_fork=FORK, forks=f"{FORK}={10 ** 8}") as y:
        edit_json(y.home / "rollup.json", lambda rollup: rollup.pop(f"{FORK}_time"))
        edit_json(y.home / "genesis.json", lambda genesis: genesis["config"].pop(f"{FORK}Time"))
        begin_with_another_genesis(y)
        at = schedule_fork(y)
        run_two_at_once(y)
        cross_fork(y, at)
        repair_outage(y)
        lose_keys(y)
        replace_host(y)
