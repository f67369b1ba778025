"""The steps of the test, in order, and what must come of each."""
import json
import shutil
import subprocess
import sys
import time

import pages
import roots
from machine import cl

sys.path.insert(0, str(roots.ROOT / "tests/sandbox"))
import captured_workers as captured

CTL = "conductorctl"  # by its admin socket
SIM = "/usr/local/bin/op-node-sim"
USERS = ("op-conductor,op-conductor-supervisor,op-conductor-healthd,op-conductor-rpcd,op-conductor-relay,op-conductor-node,"
         "op-conductor-batcher")
STATE = ("/var/lib/op-conductor", "/var/lib/op-conductor-node")
BLOCK_MS = 500
UNINSTALL_ON_TERMINAL = "script -qec 'op-conductor-install --uninstall' /dev/null"
# What systemd, apt and logins change on their own on any machine.
VOLATILE = ("/proc", "/sys", "/dev", "/run", "/tmp", "/var/tmp", "/var/log", "/var/cache", "/var/lib/apt", "/var/lib/dpkg",
            "/var/lib/systemd", "/var/backups", "/root", "/var/lib/private", "/var/lib/logrotate")


def say(text):
    print(f"   {text}", flush=True)


class Cluster:
    """The machines, each with a conductor and a simulated op-node."""

    def __init__(self, vms, scratch):
        self.vms, self.scratch = vms, scratch
        self.genesis_time = int(time.time())
        self.late = []

    def require_in_time(self, is_in_time, complaint):
        """A late block fails the play, but only at its end, so that one run shows what else is wrong."""
        if not is_in_time:
            say(f"TOO LATE: {complaint}")
            self.late.append(complaint)

    def node_command(self, vm):
        peers = " ".join(f"--peer http://{other.address}:9545" for other in self.vms if other is not vm)
        return (f"{SIM} --name={vm.name} --data-dir=op-node --rpc.addr=0.0.0.0 --rpc.port=9545 --el.port=8545 --flashblocks.port=1112 "
                f"--genesis-time={self.genesis_time} --block-time-ms={BLOCK_MS} --payload-bytes=20000 {peers}")

    def head(self):
        heads = [s["unsafe_head"]["number"] for vm in self.vms if (s := vm.status()) and s.get("unsafe_head")]
        return max(heads, default=0)

    def leader(self):
        for vm in self.vms:
            status = vm.status()
            if status and status["leader_ready"] and status["sequencer_active"]:
                return vm
        return None

    def wait_ready(self, *vms, timeout=60):
        for vm in vms:
            cl.wait_for(lambda vm=vm: (s := vm.status()) and s["ready_reason"] == "ready", timeout, f"{vm.name} to be ready")

    def wait_moving(self, blocks=3, timeout=30):
        target = self.head() + blocks
        cl.wait_for(lambda: self.head() >= target, timeout, f"block {target}")

    def check_journals(self, *args):
        """Checks the chain. Works on copies of the journals, because one machine is purged during the test."""
        files = []
        for vm in self.vms:
            target = self.scratch / f"{vm.name}.jsonl"
            for source in vm.root.glob("var/lib/op-conductor*/op-node/journal.jsonl"):
                shutil.copy(source, target)
            files.append(target)
        files += sorted(self.scratch.glob("*.former.jsonl"))
        out = subprocess.run([roots.ROOT / "tests/op_node_simulator/journal-check", "--json", "--block-time-ms", str(BLOCK_MS), *args, *files],
                             capture_output=True, text=True, timeout=120, check=False)
        assert out.returncode == 0, f"journal check failed:\n{out.stdout}{out.stderr}"
        return json.loads(out.stdout)

    def cost(self, what, act, limit_ms):
        """Runs act(), prints the longest gap between two acknowledged blocks, and checks it."""
        before = int(time.time() * 1000)
        act()
        self.wait_moving()
        verdict = self.check_journals("--between", str(before), str(int(time.time() * 1000)))
        gap = round(verdict["longest_gap_ms"])
        say(f"{what}: longest gap {gap} ms at {BLOCK_MS} ms blocks, {verdict['missed_slots']} missed slots")
        self.require_in_time(gap <= limit_ms, f"{what}: a gap of {gap} ms, at most {limit_ms} ms are allowed")


def files_of(vm):
    prune = " -o ".join(f"-path {p}" for p in VOLATILE)
    return set(vm.shell(f"find / \\( {prune} \\) -prune -o -print").splitlines())


def boot(c, debs):
    """Copies to the machines what an operator would copy. Returns the package."""
    [deb], [newer] = debs.glob("first/*.deb"), debs.glob("newer/*.deb")
    for vm in c.vms:
        vm.start()
        target = vm.root / "root/stage/packaging"
        target.mkdir(parents=True)
        for name in ("install", "install-deps"):
            shutil.copy(roots.ROOT / "packaging" / name, target)
        shutil.copytree(roots.ROOT / "packaging/installer", target / "installer")
        shutil.copytree(roots.ROOT / "packaging/debian", target / "debian")
        shutil.copy(deb, target.parent)
        shutil.copy(newer, target.parent / "newer.deb")
    say(c.vms[0].shell(". /etc/os-release; echo $PRETTY_NAME, $(systemctl --version | head -n 1)").strip())
    return deb


def join(c, vm, flags):
    """What README.md does with ssh. The first machine has the CA's key."""
    return vm.shell(f"cd stage && packaging/install --join - {flags}", text_in=c.vms[0].shell(f"{CTL} invite {vm.name}"))


def install_all(c, deb):
    first, second, third = c.vms
    print("== packaging/install on all three", flush=True)
    dry = first.shell(f"cd op-conductor && packaging/install --bootstrap --yes --dry-run --node-command '{c.node_command(first)}'")
    assert "would run: systemctl --quiet enable op-conductor" in dry, dry
    assert "op-conductor" not in first.shell("dpkg-query -W"), "--dry-run installed something"
    say("vm1: " + last_lines(first.shell(f"cd op-conductor && packaging/install --bootstrap --yes --deb ../stage/{deb.name} "
                                         f"--set metrics.enabled=true --node-command '{c.node_command(first)}'")))
    (second.root / "root/answers").write_text(f"# all that vm2 has to know\nNODE_COMMAND={c.node_command(second)}\n", encoding="utf-8")
    say("vm2: " + last_lines(join(c, second, f"--answers ../answers --deb {deb.name}")))
    invitation = third.root / "root/invitation"
    invitation.write_text(first.shell(f"{CTL} invite {third.name}"), encoding="ascii")
    say("vm3: " + last_lines(third.shell(f"cd stage && packaging/install --join ../invitation --yes --deb {deb.name} "
                                         f"--node-command '{c.node_command(third)}'")))
    first.shell(f"{CTL} resume")
    c.wait_ready(*c.vms)
    c.wait_moving()
    assert [vm for vm in c.vms if vm.status()["paused"]] == [], "a node is still paused"
    say("conductorctl status:\n      " + first.shell(f"{CTL} status").strip().replace("\n", "\n      "))
    say("conductorctl doctor:\n      " + first.shell(f"{CTL} doctor || true").strip().replace("\n", "\n      "))


def last_lines(text):
    return " | ".join(line.removeprefix("install: ") for line in text.strip().splitlines()[-6:])


def look_at_unit(c):
    print("== the unit", flush=True)
    vm = c.vms[0]
    verify = vm.shell("systemd-analyze verify /lib/systemd/system/op-conductor.service 2>&1 | grep -v 'op-conductor(8)' || true")
    assert verify.strip() == "", f"systemd-analyze verify says:\n{verify}"
    say(vm.shell("systemd-analyze --no-pager security op-conductor | tail -n 1").strip())
    show = vm.shell("systemctl show op-conductor -p User,WatchdogUSec,NotifyAccess,NRestarts,StatusText,MainPID")
    assert "User=op-conductor-supervisor" in show and "NRestarts=0" in show and "StatusText=" in show, show
    assert vm.shell("stat -c %U:%G:%a /etc/op-conductor/op-conductor.env").strip() == "op-conductor-supervisor:root:600"
    main_pid = vm.shell("systemctl show op-conductor -p MainPID")
    again = vm.shell("cd op-conductor && packaging/install --yes")
    assert vm.shell("systemctl show op-conductor -p MainPID") == main_pid, f"a second install restarted it:\n{again}"
    say("packaging/install again: nothing restarted")
    vm.shell("cd op-conductor && packaging/install --yes --set raft.snapshot-threshold=300")
    assert vm.shell("systemctl show op-conductor -p MainPID") != main_pid, "a changed setting was not taken over"
    c.wait_ready(*c.vms)


def reload_settings(c):
    print("== reloads", flush=True)
    vm = cl.wait_for(c.leader, 20, "a leader")
    file, keys = "/etc/op-conductor/op-conductor.env", "/etc/op-conductor/tls"
    main_pid = vm.shell("systemctl show op-conductor -p MainPID")

    def setting(name):
        return next(s["value"] for s in json.loads(vm.shell(f"{CTL} call conductor_settings '[]'"))["settings"] if s["name"] == name)

    def reload_in_all_ways():
        vm.shell("stage/packaging/install --yes --set log.level=debug")
        assert setting("log.level") == "debug"
        vm.shell(f"sed -i /^OP_CONDUCTOR_HEALTHCHECK_UNSAFE_INTERVAL=/s/=.*/=soon/ {file}; ! systemctl reload op-conductor")
        cl.wait_for(lambda: "--healthcheck.unsafe-interval: want" in vm.shell("journalctl -q -u op-conductor -o cat"), 10, "the reason")
        vm.shell(f"sed -i -e s/=soon/=11/ -e /^OP_CONDUCTOR_LOG_LEVEL=/d {file}; systemctl reload op-conductor")
        assert (setting("log.level"), setting("healthcheck.unsafe-interval")) == ("info", "11s")
        vm.shell("printf '\\n%064d\\n' 7 >> /etc/op-conductor/jwt.hex; systemctl reload op-conductor; stage/packaging/install --yes")
        assert len(json.loads(vm.shell(f"{CTL} call conductor_settings '[]'"))["secret_fingerprints"]) == 2
        vm.shell(f"install -m 600 {keys}/{vm.name}.key {keys}/rpc.key; install -m 600 {keys}/{vm.name}.crt {keys}/rpc.crt; "
                 f"stage/packaging/install --yes --set rpc.tls.cert={keys}/rpc.crt --set rpc.tls.key={keys}/rpc.key "
                 "--set rpc.tls.allow-plain=true")
        assert setting("rpc.tls.key") == f"{keys}/rpc.key"

    c.cost(f"{vm.name}, the leader, reloads", reload_in_all_ways, 2 * BLOCK_MS)
    assert vm.shell("systemctl show op-conductor -p MainPID") == main_pid, "a reload restarted the conductor"
    vm.shell("sed -i 2d /etc/op-conductor/jwt.hex; "
             "stage/packaging/install --yes --set rpc.tls.cert= --set rpc.tls.key= --set rpc.tls.allow-plain=false")
    assert setting("rpc.tls.key") == ""
    c.wait_ready(*c.vms)


def look_at_certificates(c):
    print("== certificates", flush=True)
    first, second = c.vms[:2]
    keys = "/etc/op-conductor/tls"
    rights = {path: vm.shell(f"stat -c %U:%G:%a {path}").strip() for vm, path in (
        (first, f"{keys}/ca.key"), (first, f"{keys}/{first.name}.key"), (second, f"{keys}/{second.name}.key"),
        (second, "/etc/op-conductor/jwt.hex"))}
    assert list(rights.values()) == ["root:root:600"] + 3 * ["op-conductor-supervisor:root:600"], rights
    assert not (second.root / keys.strip("/") / "ca.key").exists(), "a member that joined can make certificates"
    look = f"cat {keys}/{second.name}.crt; systemctl show op-conductor -p MainPID"
    before = second.shell(look)
    c.cost(f"{second.name} gets a new certificate", lambda: join(c, second, "--yes"), 2 * BLOCK_MS)
    after = second.shell(look)
    assert before.splitlines()[-1] == after.splitlines()[-1], "a new certificate restarted the conductor"
    assert before != after, "the certificate is the old one"
    c.wait_ready(*c.vms)


def relay_flashblocks(c):
    """As docs/flashblocks.md says."""
    print("== flashblocks", flush=True)
    for vm in c.vms:
        vm.shell("echo OP_CONDUCTOR_ROLLUPBOOST_WS_URL=ws://127.0.0.1:1112 >> /etc/op-conductor/op-conductor.env")
        vm.shell("systemctl restart op-conductor && pgrep -u op-conductor-relay")
        c.wait_ready(*c.vms)
    lead = cl.wait_for(c.leader, 20, "a leader")
    for urls in ("", " ".join(f"ws://{vm.address}:8546/ws" for vm in c.vms)):
        seen = lead.shell(f"timeout 3 {CTL} flashblocks --follow {urls} || true")
        assert " index 0 " in seen, seen
    say(lead.shell(f"{CTL} flashblocks").splitlines()[0])


def use_engine_api(c):
    print("== the Engine API, whose secret only op-node can read", flush=True)
    vm, secret, url = c.vms[0], "/etc/op-node/jwt.hex", "http://127.0.0.1:8545/engine"
    vm.shell(f"install -D -m 600 -o op-conductor-node /dev/stdin {secret}", text_in="e1" * 32)
    vm.shell(f"op-conductor-install --yes --node-command '{c.node_command(vm)} --l2.jwt-secret={secret}'")
    refusal = vm.shell(f"! op-conductor-install --yes --set engine.rpc={url} --set engine.jwt-secret={secret}")
    say(last_lines(refusal))
    for advice in (refusal, vm.shell(f"{CTL} doctor", check=False)):
        assert "a copy" in advice and "op-conductor-supervisor" in advice, advice
    [commands] = pages.blocks("reference/client-details.md#the-engine-api-secret")
    for digits in ("e1", "e2"):  # The same commands follow a change of the secret.
        vm.shell(f"cat > {secret}", text_in=digits * 32)
        for line in commands:
            said = vm.shell(line.removeprefix("sudo ").replace("http://127.0.0.1:8551", url))
        assert "restarting" in said, said
        cl.wait_for(lambda: "the Engine API accepts" in vm.shell(f"{CTL} doctor", check=False), 60, "the Engine API")
        c.wait_ready(*c.vms)


def move_leadership(c):
    print("== transfer, reboot, power cut", flush=True)
    lead = c.leader()
    target = next(vm for vm in c.vms if vm is not lead)
    c.cost(f"transfer from {lead.name} to {target.name}",
           lambda: lead.shell(f"{CTL} transfer {target.name} {target.address}:50050"), 2 * BLOCK_MS)
    lead = c.leader()
    c.cost(f"the leader, {lead.name}, reboots", lead.reboot, 3 * BLOCK_MS)
    c.wait_ready(*c.vms)
    lead = cl.wait_for(c.leader, 20, "a leader")
    c.cost(f"the leader, {lead.name}, loses power", lambda: (lead.cut_power(), cl.wait_for(c.leader, 20, "a leader")), 3000)
    lead.start()
    c.wait_ready(*c.vms)


def watchdog(c):
    print("== the watchdog", flush=True)
    lead = c.leader()
    restarts = lead.shell("systemctl show -P NRestarts op-conductor").strip()
    c.cost(f"the supervisor on {lead.name} is stopped (SIGSTOP) and systemd replaces it", lambda: (
        lead.shell("kill -STOP $(systemctl show -P MainPID op-conductor)"),
        cl.wait_for(lambda: lead.shell("systemctl show -P NRestarts op-conductor").strip() != restarts, 60, "the watchdog")), 15000)
    c.wait_ready(*c.vms)


def upgrade(c):
    print("== rolling upgrade by package", flush=True)
    lead = cl.wait_for(c.leader, 20, "a leader")
    for vm in [*(v for v in c.vms if v is not lead), lead]:
        def act(vm=vm):
            if vm is lead:
                vm.shell("apt-get -q -y -o APT::Sandbox::User=root install ./stage/newer.deb")
            else:
                vm.shell("stage/packaging/install --yes --deb stage/newer.deb")
            vm.shell(f"{CTL} wait-ready")
        c.cost(f"{vm.name}{', the leader,' if vm is lead else ''} is upgraded", act, 3 * BLOCK_MS)
        version = vm.shell("dpkg-query -W -f='${Version}' op-conductor")
        assert version.endswith("+2"), f"{vm.name} has version {version}"
        assert vm.shell("systemctl is-enabled op-conductor").strip() == "enabled"
        assert f"OP_CONDUCTOR_RAFT_SERVER_ID={vm.name}\n" in vm.shell("cat /etc/op-conductor/op-conductor.env"), "the conffile is lost"


def decline_uninstall(vm):
    said = vm.shell(f"! {UNINSTALL_ON_TERMINAL}", text_in="no\n")
    vm.shell("systemctl is-active op-conductor")
    return said


def leave_and_purge(c, files_before):
    print("== a node leaves, is removed and purged, and comes back", flush=True)
    lead = cl.wait_for(c.leader, 20, "a leader")
    gone = next(vm for vm in c.vms if vm is not lead and vm.name in files_before)
    said = decline_uninstall(gone)
    assert "is still a voter" in said and "QUORUM" not in said, said
    gone.shell(f"{CTL} --yes remove {gone.name}")
    c.cost(f"{gone.name} is uninstalled", lambda: say(last_lines(gone.shell(UNINSTALL_ON_TERMINAL))), 3 * BLOCK_MS)
    said = decline_uninstall(cl.wait_for(c.leader, 20, "a leader"))
    assert "LOSE ITS QUORUM" in said and "conductorctl transfer" in said, said
    assert gone.shell("systemctl is-active op-conductor", check=False).strip() == "inactive"
    assert gone.shell(f"pgrep -u {USERS} -l || true") == "", "processes are left behind"
    assert (gone.root / "etc/op-conductor/op-conductor.env").exists() and not (gone.root / "usr/bin/op-conductor").exists()
    text = gone.shell("apt-get -q -y purge op-conductor")
    assert "the Raft log in /var/lib/op-conductor" in text, text
    left = {f for f in files_of(gone) - files_before[gone.name] if not f.startswith(tuple(f"{s}/" for s in STATE))}
    expected = {*STATE, "/etc/.pwd.lock", *(f"/etc/{n}-" for n in ("passwd", "group", "shadow", "gshadow"))}
    assert set(STATE) <= left <= expected, f"purge leaves {sorted(left - expected)}"
    say("purge leaves the files in /var/lib and the users, as it says")
    shutil.copy(gone.root / "var/lib/op-conductor-node/op-node/journal.jsonl", c.scratch / f"{gone.name}.former.jsonl")
    gone.shell(f"rm -r {' '.join(STATE)}")
    c.cost(f"{gone.name} joins anew", lambda: join(c, gone, f"--yes --deb newer.deb --node-command '{c.node_command(gone)}'"), 3 * BLOCK_MS)
    c.wait_ready(*c.vms)


def take_over_workers(c, debs):
    """Replaces the workers by those that attack (tests/sandbox), which also shows that the unit leaves them their sandbox."""
    print("== an attacker in each worker", flush=True)
    vm = c.vms[0]
    shutil.copytree(debs / "captured", vm.root / "root/captured")
    vm.shell("cp --remove-destination captured/* /usr/libexec/op-conductor/ && systemctl restart op-conductor")
    reached = {}
    cl.wait_for(lambda: reached.update(captured.read_log(vm.shell("journalctl -q -o cat -u op-conductor")))
                or len(reached) == len(captured.NEEDED), 30, "all workers to be taken over")
    for worker, what in reached.items():
        say(f"a captured {worker} reached: {', '.join(sorted(what)) or 'nothing'}")
        assert what <= captured.NEEDED[worker], f"a captured {worker} reached too much"


def show_services(vms):
    """After a failure: prints the state and the last messages of the services."""
    for vm in vms:
        if vm.init_pid():
            print(f"--- {vm.name}\n" + vm.shell("systemctl status --no-pager -l -n 0 op-conductor; "
                                              "journalctl --no-pager -q -o short-precise -u op-conductor -n 60 | grep -v Inserted", check=False), flush=True)


def play(c, debs):
    deb = boot(c, debs)
    roots.copy_checkout(c.vms[0].root / "root/op-conductor")
    files_before = {vm.name: files_of(vm) for vm in c.vms[1:]}
    install_all(c, deb)
    look_at_unit(c)
    reload_settings(c)
    look_at_certificates(c)
    relay_flashblocks(c)
    use_engine_api(c)
    move_leadership(c)
    watchdog(c)
    upgrade(c)
    leave_and_purge(c, files_before)
    take_over_workers(c, debs)
    stop_all(c)


def stop_all(c):
    print("== all stop", flush=True)
    for vm in c.vms:
        vm.shell("systemctl stop op-conductor")
        assert vm.shell("systemctl show -P Result op-conductor").strip() == "success"
        for mark in ("segfault", "core-dump", "AddressSanitizer"):
            assert mark not in vm.shell("journalctl -q -u op-conductor --no-pager"), f"{mark} in the log of {vm.name}"
