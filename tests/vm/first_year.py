"""An example of the archive with real clients, from empty machines through the tasks of a chain's first year."""
import contextlib
import json
import re
import shutil
import time

import outside_world as world
import releases
from deployed import ETC, Operator
from machine import cl
from pages import Reader, blocks
from procedures import http_status, token_of
from steps import say

LOOK = (f"cat {ETC}/op-conductor.env /etc/systemd/system/op-execution.service; "
        "systemctl show -p MainPID op-conductor op-execution")
EXPOSURE = "systemd-analyze security --no-pager op-execution"


class Year:
    """The first two hosts are listed by name, and the others by address."""

    def __init__(self, client, c, archive, programs, stack):
        self.client, self.c, self.stack = client, c, stack
        self.operator = Operator(c, archive)
        self.reader = Reader(self.operator)
        *c.vms, self.replica, self.spare = c.vms
        self.home = self.operator.home = c.scratch / "workstation"
        self.home.mkdir()
        for source, name in ((archive, archive.name), (programs / "op-node", "op-node"), (programs / client, client),
                             (programs / "op-batcher", "op-batcher"),
                             (stack.dir / "l2-genesis.json", "genesis.json"), (stack.dir / "rollup.json",) * 2,
                             (stack.dir / "l1-genesis.json", "l1.json")):
            shutil.copy(source, self.home / name if isinstance(name, str) else self.home)
        world.ON_LOOPBACK[:] = [self.replica]
        self.watch = world.Watch([*self.hosts, self.spare])

    @property
    def hosts(self):
        return [*self.c.vms, self.replica]

    def deploy(self, *flags, code=0):
        return self.reader.run(["./deploy", "cluster.ini", *flags], codes=(code,))

    def looks(self, vms=None):
        return [vm.shell(LOOK) for vm in vms or self.hosts]

    def wait_well(self):
        self.c.wait_ready(*self.c.vms, timeout=120)
        target = max(map(world.height, self.c.vms)) + 2
        cl.wait_for(lambda: all(world.height(vm) >= target for vm in self.hosts), 90, f"block {target} on every host")

    @contextlib.contextmanager
    def step(self, what, limit_s=2 * world.BLOCK_S):
        """By default, no slot may pass without a block."""
        start = time.monotonic()
        yield
        self.wait_well()
        gap_s = self.watch.longest_gap_s(start)
        say(f"{what}: {time.monotonic() - start:.0f} s, longest gap {gap_s:.1f} s at {world.BLOCK_S} s blocks")
        assert not self.watch.replaced, f"{what} has replaced a block"
        self.c.require_in_time(gap_s < limit_s, f"{what} has cost a block")

    @contextlib.contextmanager
    def edited(self, name, change):
        file = self.home / name
        before = file.read_bytes()
        file.write_bytes(change(before))
        yield
        file.write_bytes(before)

    def make_newer(self, name):
        """Trailing bytes make another file of a program, which still runs."""
        with open(self.home / name, "ab") as file:
            file.write(b"newer")

    def see_transaction(self):
        """A follower gets it, so it also shows that the execution clients share their pools."""
        leader = self.c.leader()
        sent = world.send_transaction(next(vm for vm in self.c.vms if vm is not leader))
        cl.wait_for(lambda: world.ask(self.replica, "eth_getTransactionReceipt", sent), 60, "the replica's receipt")

    def wait_peers(self, command=("conductorctl --rpc http://127.0.0.1:8545 call net_peerCount",)):
        for vm in self.c.vms:
            cl.wait_for(lambda: hex(len(self.c.vms) - 1) in self.reader.on(vm, command), 90,
                        f"the execution peers of {vm.name}", 2)

    def connect_batcher(self, said):
        token = self.c.vms[0].shell("conductorctl token batcher").strip()
        flags = re.findall(r"--(?:rollup|l2-eth)-rpc=\S+", said.replace("TOKEN@", f"{token}@"))
        world.start_batcher(self.stack, [re.sub(r"@vm(\d)", r"@10.55.0.\1", flag) for flag in flags])
        # The first blob stalls every op-node while it loads the KZG setup, which must not count against a later step.
        cl.wait_for(lambda: all(world.height(vm, "safe") for vm in self.hosts), 180, "a safe block on every host")

    def wait_safe(self):
        target = world.height(self.replica)
        cl.wait_for(lambda: world.height(self.replica, "safe") >= target, 120, "the safe head to advance")


def add_editor(y, **more):
    """Stands for the operator, who fills in cluster.ini, l1.env, op-node.env and op-batcher.env."""
    values = {"<L1_RPC_URL>": world.L1_RPC, "<L1_BEACON_URL>": world.L1_BEACON, "<HOST_1>": "vm1\\nSSH=10.55.0.1",
              "<HOST_2>": "vm2\\nSSH=10.55.0.2", "<HOST_3>": "10.55.0.3", "<HOST_4>": "10.55.0.4",
              "^NODE_COMMAND=[^ ]*": "& --rollup.l1-chain-config={file:l1.json}",
              "^BATCHER_COMMAND=.*": f"& {world.SHORT_CHANNELS}",
              # op-reth allocates this cache at its first block, and five times 4 GB are too much for one machine.
              "{file:op-reth} node": "& --engine.cross-block-cache-size=64",
              **{f"<{name}>": value for name, value in more.items()}}
    script = ";".join(f"s|{name}|{value}|" for name, value in values.items())
    y.reader.add_tool("editor", f"sed -i '{script}' $1 $2; echo OP_NODE_P2P_SEQUENCER_KEY={world.SEQUENCER_KEY} > $3; "
                                f"echo OP_BATCHER_PRIVATE_KEY={world.BATCHER_KEY} > $4")


def deploy_first(y):
    set_up, start, check_peers = blocks("install.md#deploy-all-hosts-over-ssh")
    add_editor(y)
    began = time.monotonic()
    said = y.reader.at_workstation([line.replace("op-reth", y.client) for line in set_up], y.home)
    say(f"four empty machines in {time.monotonic() - began:.0f} s")
    assert "warning" not in said and "sudo conductorctl unpause" in said.splitlines()[-1], said
    y.reader.on(y.c.vms[0], start)
    y.wait_well()
    y.see_transaction()
    y.wait_safe()
    for vm in y.hosts:
        open_ports = set(re.findall(r" (?:\*|0\.0\.0\.0|\[::\]|10\.55[.\d]+):(\d+) ", vm.shell("ss -Hltn")))
        assert open_ports ^ {"22", "7300", "8547", "9222", "30303", "50050"} == ({"8545"} if vm in y.c.vms else set())
        assert world.L1_RPC not in vm.shell("ps -eww -o args")
        assert float(re.search(r"exposure level.*: ([\d.]+)", vm.shell(EXPOSURE))[1]) < 2.5
        assert world.ask(vm, "admin_nodeInfo") is None and world.ask(vm, "miner_setMaxDASize", "0x0", "0x0") is None
        assert not vm.shell("find /opt/op-conductor -type f ! -perm 400 ! \\( -perm 755 -user root \\)")
        assert re.search(r"engine\.rpc .*8551", vm.shell("conductorctl settings"))
    y.wait_peers(check_peers)
    assert world.SEQUENCER_KEY not in y.replica.shell(f"cat {ETC}/op-conductor.env")
    before = y.looks()
    assert y.deploy("--dry-run").count("would change nothing") == 4
    y.deploy()
    assert y.looks() == before, "a second run has changed something"
    return said


def refuse_mistakes(y):
    def of_other_chain(text):
        return json.dumps(json.loads(text) | {"l2_chain_id": 902}).encode()

    before = y.looks()
    for name, change, words in (
            ("cluster.ini", lambda text: text.replace(b"10.55.0.3", b"<HOST_3>"), "placeholder <HOST_3>"),
            ("cluster.ini", lambda text: text.replace(b"file:rollup", b"file:gone"), "gone.json, which does not exist"),
            ("cluster.ini", lambda text: text.replace(b"{file:rollup.json}", b"/etc/r.json"), "has no /etc/r.json"),
            ("op-node", lambda data: data[:18] + b"\xf3" + data[19:], "is a program for another processor"),
            ("rollup.json", of_other_chain, "another chain"),
            ("genesis.json", lambda text: text.replace(b'"timestamp": "0x', b'"timestamp": "0x1'), "earlier attempt")):
        with y.edited(name, change):
            assert words in (said := y.deploy(code=1)), said
    assert y.looks() == before and not y.replica.shell("find /var/lib/op-conductor-deploy* -name '*.gz'")


def fail_changes(y):
    """Each leaves the other hosts untouched, and the first one with its old configuration."""
    def attempt(name, change, words, restarted=1):
        before, files = y.looks(), [vm.shell(f"cat {ETC}/op-conductor.env") for vm in y.hosts]
        with y.edited(name, change):
            said = y.deploy("--wait", "30", code=1)
        assert words in said and sum(a != b for a, b in zip(before, y.looks())) == restarted, said
        assert files == [vm.shell(f"cat {ETC}/op-conductor.env") for vm in y.hosts]

    with y.step("an op-node that exits"):
        attempt("op-node", lambda _: b"#!/bin/sh\nexit 1\n", "went back to the earlier settings")
    with y.step("a wrong sequencer key", limit_s=30):  # The canary's blocks reach the watched sequencers by replay.
        attempt("op-node.env", lambda text: text.replace(b"03e9", b"03ea"), "has its old op-node, settings and files")
    spare = next(vm for vm in y.c.vms if vm is not y.c.leader())
    with y.step("a wrong key that reaches a drained host first", limit_s=30):
        spare.shell(f"conductorctl --yes drain seq-{spare.name[2:]}")
        attempt("op-node.env", lambda text: text.replace(b"03e9", b"03ea"), "has failed", restarted=2)
        spare.shell(f"conductorctl undrain seq-{spare.name[2:]}")
    with y.step("a stopped execution client stays stopped"):
        spare.shell("systemctl stop op-execution")
        attempt("genesis.json", lambda text: text + b"\n", "an operator has stopped op-execution", restarted=0)
        spare.shell("systemctl start op-execution")
    with y.step("a wrong flag of the execution client"):
        attempt("cluster.ini", lambda text: text.replace(b"--ipcdisable", b"--no-such"), "no-such")
    assert y.deploy("--dry-run").count("would change nothing") == 4
    with y.step("an execution client that exits, and the way back"):
        attempt(y.client, lambda _: b"#!/bin/sh\nexit 1\n", "Run deploy with --allow-downgrade")
        assert "add --allow-downgrade" in y.deploy(code=1)
        y.deploy("--allow-downgrade")


def cut_power(y):
    leader = y.c.leader()
    with y.step("the leader loses power", limit_s=3 * world.BLOCK_S):
        leader.cut_power()
        y.c.vms.remove(leader)
        y.wait_well()
        y.c.vms.append(leader)
        leader.start()


def upgrade(y):
    [commands] = blocks("upgrading.md#upgrade-the-clients")
    running = "for user in op-conductor-node op-execution; do tail -c 5 /proc/$(pgrep -ou $user)/exe; done"
    for name in ("op-node", y.client):
        y.make_newer(name)
    with y.step("both clients are upgraded"):
        said = y.reader.at_workstation(commands)
    assert said.count("would restart: op-conductor, op-node, the execution client") == 4 and "has passed" in said, said
    for vm in y.hosts:
        assert vm.shell(running) == "newer" * 2
        programs = vm.shell("find /opt/op-conductor -type f -perm 755 ! -name op-batcher").split()
        assert len(programs) == 4, "not two versions of each"


def add_host(y):
    with open(y.home / "cluster.ini", "a") as file:
        file.write(f"\n[seq-4]\nADDRESS={y.spare.address}\n")
    with y.step("a host is added"):
        said = y.deploy("--wait", "180")
        assert "cluster.haproxy.cfg has changed" in said and "cluster.targets.json has changed" in said, said
        y.c.vms.append(y.spare)
    y.spare.shell("conductorctl transfer seq-4 && conductorctl wait-ready --publishing")
    y.see_transaction()


def rotate(y):
    old = token_of(y.replica)
    with y.step("the secret and the CA are rotated"):
        y.deploy("--rotate-secret")
        y.deploy("--revoke-old-secret")
        y.deploy("--rotate-ca")
    assert all(http_status(vm, old) == 401 for vm in y.hosts)


@contextlib.contextmanager
def year(client, c, archive, programs, **settings):
    with world.start_l1(c.scratch / "l1", programs, **settings) as stack:
        y = Year(client, c, archive, programs, stack)
        try:
            yield y
            y.see_transaction()
            y.wait_safe()
            say(f"none of {y.watch.check_history(y.replica)} blocks was replaced")
        finally:
            y.watch.is_over = True


def play(client, c, archive, programs):
    with year(client, c, archive, programs) as y:
        deploy_first(y)
        cut_power(y)
        upgrade(y)
        add_host(y)
        rotate(y)
        for vm in y.hosts:
            with y.step(f"{vm.name}{', the leader,' * (vm is c.leader())} reboots"):
                vm.reboot()


def play_mistakes(client, c, archive, programs):
    with year(client, c, archive, programs) as y:
        deploy_first(y)
        refuse_mistakes(y)
        fail_changes(y)


def play_old_example(client, c, archive, programs, old_archive):
    """A cluster that the previous release has made from its example upgrades without a change to its cluster.ini."""
    with year(client, c, old_archive, programs) as y:
        add_editor(y)
        y.reader.at_workstation(["tar -xzf op-conductor_*.tar.gz --strip-components=1",
                                 f"cp examples/{client}.ini cluster.ini",
                                 "cp examples/l1.env . && touch op-node.env && chmod 600 *.env",
                                 "editor cluster.ini l1.env op-node.env unused"])
        said = y.deploy()
        y.c.vms[0].shell("conductorctl unpause")
        y.wait_well()
        y.connect_batcher(said)
        secrets = [vm.shell("find /opt -name 'generated-*' | sort") for vm in y.hosts]
        y.reader.at_workstation([f"tar -xzf {archive.resolve()} --strip-components=1 --exclude=cluster.ini"])
        with y.step("the cluster is upgraded"):
            said = y.deploy()
        assert "has passed" in said and "fork" not in said and "keep their keys" not in said, said
        assert not any(map(releases.runs_previous, y.hosts))
        assert secrets == [vm.shell("find /opt -name 'generated-*' | sort") for vm in y.hosts]
        assert y.deploy("--dry-run").count("would change nothing") == 4
