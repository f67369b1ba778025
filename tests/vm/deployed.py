"""One command sets up three machines over ssh, changes them and upgrades them."""
import base64
import hashlib
import itertools
import json
import os
import shutil
import signal
import subprocess
import sys
import time

import release_files
import releases
import roots
import steps
from machine import cl
from steps import say

sys.path.insert(0, str(roots.ROOT / "tests/installer"))
import env_files  # noqa: E402

ETC = "/etc/op-conductor"
LOOK = f"cat {ETC}/op-conductor.env {ETC}/jwt.hex; systemctl show -p MainPID op-conductor"
DEAD_PORT = 9
APT = "apt-get -y --allow-downgrades --reinstall -o APT::Sandbox::User=root"
UNIT = "usr/lib/systemd/system/op-conductor.service"


class Operator:
    """Has the unpacked archive, and an account with sudo on each machine."""

    def __init__(self, c, archive):
        self.c, self.home = c, release_files.unpack(archive, c.scratch / "operator")
        self.key, self.common, self.node_flags = c.scratch / "ssh-key", "", ""
        self.sections = {}  # more lines for the section of a machine
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.key], check=True, timeout=60)
        for vm in c.vms:
            vm.start()
            vm.shell("useradd -m admin && mkdir ~admin/.ssh && cat > ~admin/.ssh/authorized_keys && "
                     "echo 'admin ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/admin && "
                     f"echo 127.0.1.1 {vm.name} >> /etc/hosts", text_in=self.key.with_suffix(".pub").read_text())
        say(c.vms[0].shell(". /etc/os-release; echo $PRETTY_NAME, $(systemctl --version | head -n 1)").strip())

    def section(self, vm):
        more = self.sections.get(vm, "")
        command = "" if "ROLE=witness" in more else f"NODE_COMMAND={self.c.node_command(vm)}{self.node_flags}\n"
        return f"[{vm.name}]\nADDRESS = {vm.address}\n{command}{more}\n".replace(" --", " \\\n    --")

    def write_list(self, vms=None):
        hosts = "".join(self.section(vm) for vm in vms or self.c.vms)
        (self.home / "cluster.ini").write_text(
            f"SSH_OPTIONS=-F /dev/null -l admin -i {self.key} -o StrictHostKeyChecking=no -o LogLevel=error "
            f"-o UserKnownHostsFile=/dev/null\n{self.common}\n{hosts}", newline="\r\n")

    def deploy(self, *flags, code=0, vms=None):
        self.write_list(vms)
        done = subprocess.run(["./deploy", "cluster.ini", *flags], cwd=self.home, timeout=600, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL)
        assert done.returncode == code, done.stdout
        return done.stdout

    def interrupt(self, *flags, after_lines):
        """Kills deploy and its ssh when it has reported this many steps on hosts."""
        with subprocess.Popen(["./deploy", "cluster.ini", *flags], cwd=self.home, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, start_new_session=True) as process:
            lines = list(itertools.islice((line for line in process.stdout if b"deploy: vm" in line), after_lines))
            os.killpg(process.pid, signal.SIGKILL)
        assert len(lines) == after_lines, lines
        for vm in self.c.vms:  # This stands for the two minutes in which the locks expire.
            vm.shell("cd /run && flock op-conductor-deploy.lock touch -d '2 min ago' op-conductor-deploy-lock/holder")

    def change_file(self, path, change):
        """Makes another release of the archive."""
        file, listing = self.home / "files" / path, self.home / "files/usr/share/op-conductor/installer/files"
        before = hashlib.sha256(file.read_bytes()).hexdigest()
        file.write_text(change(file.read_text()))
        listing.write_text(listing.read_text().replace(before, hashlib.sha256(file.read_bytes()).hexdigest()))

    def break_release(self):
        self.change_file(UNIT, lambda text: text.replace("ExecStart=/usr/bin/op-conductor", "ExecStart=/bin/false"))

    def mend_release(self):
        self.change_file(UNIT, lambda text: text.replace("ExecStart=/bin/false", "ExecStart=/usr/bin/op-conductor"))


def misses_no_block(c, what, act):
    before = int(time.time() * 1000)
    result = act()
    c.wait_ready(*c.vms)
    c.wait_moving()
    verdict = c.check_journals("--between", str(before), str(int(time.time() * 1000)))
    say(f"{what}: longest gap {verdict['longest_gap_ms']:.0f} ms, {verdict['missed_slots']} missed slots")
    c.require_in_time(verdict["missed_slots"] == 0, f"{what} has cost a block")
    return result


def looks(c):
    return [vm.shell(LOOK) for vm in c.vms]


def count_logins(c):
    return [vm.shell("journalctl --sync; journalctl -q -u ssh -o cat").count("Accepted publickey") for vm in c.vms]


def set_up(c, operator):
    assert "libcurl" not in c.vms[0].shell("ldconfig -p")
    operator.deploy("--dry-run")
    assert not (operator.home / "keys").exists() and not (c.vms[0].root / "etc/op-conductor").exists()
    start = time.monotonic()
    said = operator.deploy()
    say(f"three machines in {time.monotonic() - start:.0f} s: {steps.last_lines(said)}")
    c.vms[0].shell("conductorctl resume")
    c.wait_ready(*c.vms)
    c.wait_moving()
    for vm in c.vms:
        keys = vm.shell("find /etc /home /root /tmp /var -name 'vm?.key' -o -name ca.key").split()
        assert keys == [f"{ETC}/tls/{vm.name}.key"], keys
        loaded = set(vm.shell("for p in $(pgrep '^op-conductor'); do grep -o '/.*[.]so.*' /proc/$p/maps; done").split())
        assert loaded and all(path.startswith("/usr/lib/op-conductor/") for path in loaded), loaded
    before, logins = looks(c), count_logins(c)
    operator.deploy()
    assert looks(c) == before, "a second run has changed something"
    assert count_logins(c) == [count + 1 for count in logins], "a run has needed several connections to a host"


def compare_with_systemd(vm):
    """tests/installer holds the programs' reader to that of the installer."""
    count = 0
    for text in env_files.examples(400):
        (vm.root / "root/example").write_bytes(text.encode())
        problem, values = env_files.read_as_installer(vm.root / "root/example")
        if not problem:
            seen = vm.shell("systemd-run -q --pipe --wait -p EnvironmentFile=/root/example env -0 | base64")
            entries = (entry.partition("=") for entry in base64.b64decode(seen).decode().split("\0"))
            assert {name: value for name, _, value in entries if name in env_files.NAMES} == values, repr(text)
            count += 1
    say(f"systemd reads {count} environment files as the installer does")


def wrong_settings(c, operator):
    print("== wrong settings", flush=True)
    before = looks(c)
    operator.common = "SET=metrics.enabled=yes"
    assert "no host was changed" in operator.deploy(code=1)
    operator.common = ""
    vm = cl.wait_for(c.leader, 20, "a leader")
    assert "metrics.enabled" in vm.shell("! op-conductor-install --yes --set metrics.enabled=yes")
    assert looks(c) == before, "a refused setting has changed something"
    # No check can know of these.
    for what, flags in (("a port that is taken", "--set metrics.enabled=true --set metrics.port=22"),
                        ("an op-node that ends", "--wait 8 --node-command 'op-node-sim --no-such-flag'")):
        file = vm.shell(f"cat {ETC}/op-conductor.env")
        said = misses_no_block(c, what, lambda: vm.shell(f"! op-conductor-install --yes {flags}"))
        assert "went back to the earlier settings" in said, said
        assert vm.shell(f"cat {ETC}/op-conductor.env") == file


def accidents(c, operator):
    print("== accidents", flush=True)
    vm = next(vm for vm in c.vms if vm is not cl.wait_for(c.leader, 20, "a leader"))
    file = vm.shell(f"cat {ETC}/op-conductor.env")
    said = vm.shell("(sleep 3; op-conductor-install --yes) & ! timeout -s INT 6 op-conductor-install --yes "
                    "--node-command 'op-node-sim --no-such-flag'")
    assert "another installer runs" in said and "went back" in said, said
    assert vm.shell(f"cat {ETC}/op-conductor.env") == file
    say("Ctrl-C takes a change back, and a second installer has to wait")

    before = vm.shell(LOOK)
    vm.shell(f"echo OP_CONDUCTOR_RAFT_SNAPSHOT_THRESHOLD=300 >> {ETC}/op-conductor.env")
    vm.shell("op-conductor-install --yes --set raft.snapshot-threshold=300")
    assert vm.shell(LOOK).splitlines()[-1] != before.splitlines()[-1], "what a killed run has left is not in effect"

    vm.shell(f"conductorctl drain {vm.name}")
    slow = c.node_command(vm).replace(steps.SIM, "sh -c \\\"sleep 2; exec op-node-sim") + '\\"'
    assert "is drained" in vm.shell(f'op-conductor-install --yes --wait 20 --node-command "{slow}"')
    vm.shell(f"conductorctl undrain {vm.name}")
    operator.deploy()

    operator.change_file(UNIT, lambda text: text + "# another\n")
    before = vm.shell(LOOK)
    vm.shell("mount --bind -o ro /usr/libexec /usr/libexec")
    assert "could not be installed" in operator.deploy("--force", code=1, vms=[vm])
    assert vm.shell(LOOK) == before, "a disk that takes no files has stopped the node"
    vm.shell("umount /usr/libexec")

    operator.node_flags = f" --conductor.rpc=http://127.0.0.1:{DEAD_PORT}"
    files = [vm.shell(f"cat {ETC}/op-conductor.env") for vm in c.vms]
    said = operator.deploy("--wait", "15", code=1)
    assert "is rolled back" in said and said.count(": upgrading") == 1, said
    assert files == [vm.shell(f"cat {ETC}/op-conductor.env") for vm in c.vms]
    c.wait_ready(*c.vms)
    said = operator.deploy("--wait", "15", "--no-canary", code=1)
    assert "no other member has built blocks" in said and said.count(": upgrading") == 2, said
    c.wait_moving()
    say("members that are ready but cannot commit keep deploy from the last one")
    operator.node_flags = ""
    operator.deploy()
    c.wait_ready(*c.vms)

    vm = next(vm for vm in c.vms if vm is not cl.wait_for(c.leader, 20, "a leader"))
    vm.shell(f"op-conductor-install --uninstall && rm -r {ETC}")
    misses_no_block(c, "a member has lost its configuration", operator.deploy)
    assert f"OP_CONDUCTOR_RPC_JWT_SECRET={ETC}/jwt.hex" in vm.shell(f"cat {ETC}/op-conductor.env")


def broken_release(c, operator, version):
    print("== a release that does not start", flush=True)
    operator.break_release()
    said = misses_no_block(c, "deploy stops at the first machine", lambda: operator.deploy(code=1))
    assert "went back to the earlier programs" in said and said.count(": upgrading") == 1, said
    assert all(vm.status()["version"] == version for vm in c.vms)
    operator.mend_release()


def play(c, archive):
    print("== deploy on three machines", flush=True)
    operator = Operator(c, archive)
    set_up(c, operator)
    compare_with_systemd(c.vms[0])
    wrong_settings(c, operator)
    accidents(c, operator)
    broken_release(c, operator, c.vms[0].status()["version"])

    print("== an upgrade; first with a list that lacks a member", flush=True)
    operator.change_file(UNIT, lambda text: text + "# later\n")
    operator.common = "SET=metrics.enabled=true"
    lead = cl.wait_for(c.leader, 20, "a leader")
    other = next(vm for vm in c.vms if vm is not lead)
    assert "is not in the list" in operator.deploy("--wait", "1", code=1, vms=[lead, other])
    said = misses_no_block(c, "deploy upgrades", operator.deploy)
    assert said.index(": has passed") < said.index(f"{lead.name}: upgrading"), said
    assert all("# later" in vm.shell(f"cat /{UNIT}") for vm in c.vms)

    print("== a rotated secret; a machine is uninstalled, removed and set up anew", flush=True)
    for vm in c.vms:
        vm.shell(f"printf '%064d\\n' 7 > {ETC}/jwt.hex && conductorctl reload")
    before = looks(c)
    operator.deploy()
    assert looks(c) == before, "the secret was put back"
    lead = cl.wait_for(c.leader, 20, "a leader")
    gone = next(vm for vm in c.vms if vm is not lead)
    gone.shell("op-conductor-install --uninstall")
    assert gone.shell("find /usr /etc/systemd -name '*conductor*'") == ""
    shutil.copy(gone.root / "var/lib/op-conductor-node/op-node/journal.jsonl", c.scratch / "gone.former.jsonl")
    gone.shell(f"rm -r {ETC} /var/lib/op-conductor*")
    lead.shell(f"conductorctl --yes remove {gone.name}")
    assert "jwt.hex is not what the members have" in operator.deploy(code=1)
    (operator.home / "keys/jwt.hex").write_text(lead.shell(f"cat {ETC}/jwt.hex"))
    misses_no_block(c, f"{gone.name} is set up anew", operator.deploy)
    lead = cl.wait_for(c.leader, 20, "a leader")
    lead.shell(f"conductorctl --yes remove {next(vm.name for vm in c.vms if vm is not lead)}")
    misses_no_block(c, "a listed host that is no member is added", operator.deploy)
    servers = json.loads(lead.shell("conductorctl members --json"))["servers"]
    assert [server["suffrage"] for server in servers] == [0, 0, 0], servers


def play_upgrade(c, files):
    print("== deploy upgrades a cluster of the previous release's package", flush=True)
    operator = Operator(c, files.archive)
    first = c.vms[0]
    first.shell(f"op-conductor-install --bootstrap --yes --node-command '{c.node_command(first)}'")
    for vm in c.vms[1:]:
        vm.shell(f"op-conductor-install --join - --yes --node-command '{c.node_command(vm)}'",
                 text_in=first.shell(f"conductorctl invite {vm.name}"))
    first.shell("conductorctl resume")
    c.wait_ready(*c.vms)
    c.wait_moving()
    broken_release(c, operator, first.status()["version"])
    operator.common = f"SET=node.rpc=http://127.0.0.1:{DEAD_PORT}"
    said = misses_no_block(c, "the new programs run, but are not ready", lambda: operator.deploy("--wait", "8", code=1))
    assert "went back to the earlier programs" in said and all(map(releases.runs_previous, c.vms)), said
    operator.common = ""
    said = misses_no_block(c, "deploy upgrades by the archive", operator.deploy)
    say(steps.last_lines(said))
    for vm in c.vms:
        assert not releases.runs_previous(vm)
        assert vm.shell("dpkg-query --search /usr/lib/op-conductor/ld.so").startswith("op-conductor:")
    misses_no_block(c, "deploy changes over to the .deb", lambda: operator.deploy(files.deb))
    for vm in c.vms:
        assert not (vm.root / "usr/lib/op-conductor").exists()
        assert f"OP_CONDUCTOR_RAFT_SERVER_ID={vm.name}\n" in vm.shell(f"cat {ETC}/op-conductor.env")

    print("== apt takes one machine back, and forward again", flush=True)
    shutil.copy(files.deb, first.root / "root/new.deb")
    for deb, is_previous in (("ours.deb", True), ("new.deb", False)):
        misses_no_block(c, f"apt installs {deb}", lambda: first.shell(f"{APT} install ./{deb}"))
        assert releases.runs_previous(first) == is_previous
        first.shell(f"conductorctl transfer {first.name} && conductorctl wait-ready --publishing")


def play_growth(c, archive):
    print("== a paused cluster grows from one host to three", flush=True)
    operator = Operator(c, archive)
    first, second, third = c.vms
    operator.node_flags = " --no-such-flag"
    assert "op-node does not answer" in operator.deploy("--wait", "4", code=1, vms=[first])
    operator.node_flags = ""
    operator.deploy(vms=[first])
    operator.common = "SET=raft.snapshot-threshold=300"
    operator.deploy()
    assert third.address not in second.shell(f"grep ^OP_CONDUCTOR_RAFT_INITIAL_MEMBERS {ETC}/op-conductor.env")
    gone = next(vm for vm in c.vms if vm.status()["leader"]["id"] != vm.name)
    gone.shell(f"op-conductor-install --uninstall && rm -r {ETC} /var/lib/op-conductor*")
    operator.deploy()
    time.sleep(3)  # in which nothing may happen
    assert c.head() == 0 and all(vm.status()["paused"] for vm in c.vms), "the chain has started without a resume"

    before = looks(c)
    command = c.node_command(gone).replace(steps.SIM, "sh -c 'sleep 2; exec op-node-sim") + " --no-such-flag'"
    assert "went back" in gone.shell(f'! op-conductor-install --yes --wait 6 --node-command "{command}"')
    assert [look.splitlines()[:-1] for look in looks(c)] == [look.splitlines()[:-1] for look in before]
    say("it stays paused, and a paused node takes a wrong op-node command back")
    first.shell("conductorctl resume")
    c.wait_ready(*c.vms)
    c.wait_moving()

    print("== a lone sequencer gets two members and another setting at once", flush=True)
    lead = cl.wait_for(c.leader, 20, "a leader")
    for vm in (vm for vm in c.vms if vm is not lead):
        lead.shell(f"conductorctl --yes remove {vm.name}")
        shutil.copy(vm.root / "var/lib/op-conductor-node/op-node/journal.jsonl", c.scratch / f"{vm.name}.former.jsonl")
        vm.shell(f"op-conductor-install --uninstall && rm -r {ETC} /var/lib/op-conductor*")
    operator.common = "SET=raft.snapshot-threshold=400"
    misses_no_block(c, "deploy", operator.deploy)
