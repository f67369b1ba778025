"""A cluster from an archive that lies in an empty root: no library, no shell. The op-nodes run outside."""
import contextlib
import os
import platform
import shutil
import subprocess

import release_files
from machine import cl
from steps import say

ELF_MACHINES = {"x86_64": 0x3e, "aarch64": 0xb7}
# Modules that this root lacks, as most distributions name them.
NAME_SERVICES = "hosts: myhostname mdns4_minimal [NOTFOUND=return] resolve [!UNAVAIL=return] files dns\n"
ENTER = """
root=$1 rule=$2; shift 2
mount --rbind /proc "$root/proc"; mount --bind /dev/null "$root/dev/null"
if [ -n "$rule" ]; then mount -t binfmt_misc none "$root/mnt"; printf %s "$rule" > "$root/mnt/register"; fi
exec chroot "$root" "$@"
"""


def find_missing_emulators(files):
    return [f"qemu-{name}-static (apt-get install qemu-user-static)" for name, arch in release_files.ARCHES.items()
            if arch != release_files.ARCH and not shutil.which(f"qemu-{name}-static")
            and any(archive.name.endswith(f"_{arch}.tar.gz") for archive in files.archives)]


def enter(root, made_for):
    """The words before a command. An emulator is registered only in the user namespace that these make."""
    rule = ""
    if made_for != platform.machine():
        emulator = shutil.which(f"qemu-{made_for}-static")
        rule = f":other:M:18:\\x{ELF_MACHINES[made_for]:02x}\\x00::{emulator}:F"
    return ["unshare", "-Urm", "sh", "-ec", ENTER, "sh", str(root), rule]


def start(n, root, words, stack):
    """Splits the devnet's command into the conductor's and op-node's."""
    keys = [f"--consensus.tls.{flag}=/keys/{file}"
            for flag, file in (("ca", "ca.crt"), ("cert", f"{n.name}.crt"), ("key", f"{n.name}.key"))]
    command = n.command(extra=[*keys, f"--consensus.advertised={n.name}:{n.consensus_port}"])
    split = command.index("--")
    flags = [word.replace("rpc=http://127.0.0.1", f"rpc=http://{n.name}") for word in command[1:split]]
    n.dir.mkdir(parents=True, exist_ok=True)
    log = stack.enter_context(open(n.log_path, "ab"))
    node = subprocess.Popen([*command[split + 1:], "--sequencer.enabled", "--sequencer.stopped", "--conductor.enabled",
                             f"--conductor.rpc=http://127.0.0.1:{n.rpc_port}"], stdout=log, stderr=log)
    stack.callback(node.wait)
    stack.callback(node.kill)
    n.process = subprocess.Popen([*words, "/anywhere/bin/op-conductor", *flags, "--raft.storage.dir=/storage"],
                                 stdout=log, stderr=log, start_new_session=True)


def run_cluster(archive, scratch):
    print(f"== {archive.name} in a root without libraries", flush=True)
    root = scratch / archive.name
    top = release_files.unpack(archive, root / "anywhere")
    for name in ("proc", "dev", "etc", "tmp", "mnt"):
        (root / name).mkdir()
    (root / "dev/null").touch()
    words = enter(root, (top / "files/usr/share/op-conductor/installer/machine").read_text().strip())

    def ctl(*arguments):
        return subprocess.run([*words, "/anywhere/bin/conductorctl", *arguments], check=True, timeout=120, text=True,
                              stdout=subprocess.PIPE).stdout

    with contextlib.ExitStack() as stack:
        c = stack.enter_context(cl.Cluster(scratch / f"{archive.name}.logs", payload_bytes=20_000))
        (root / "etc/hosts").write_text(f"127.0.0.1 {' '.join(n.name for n in c.nodes)}\n")
        (root / "etc/nsswitch.conf").write_text(NAME_SERVICES)
        members = ",".join(f"{n.name}={n.name}:{n.consensus_port}" for n in c.nodes)
        c.flags += [f"--raft.initial-members={members}", "--raft.start-active"]
        ctl("pki", "init", "/keys")
        for n in c.nodes:
            ctl("pki", "issue", n.name, "/keys")
        for n in c.nodes:
            start(n, root, words, stack)
        first = c.wait_sequencer(90)
        c.wait_blocks(3, 30)
        ctl("--rpc", f"http://{first.name}:{first.rpc_port}", "wait-ready", "--leading")
        first.kill_tree()
        c.wait_sequencer(30, not_this=first)
        c.wait_blocks(3, 30)
        codes = [n.stop() for n in c.nodes if n is not first]
        assert codes == [0, 0], codes
        ctl("backup", f"/storage/{first.name}", "/backup")
        assert os.listdir(root / "backup"), "the backup is empty"
    say(f"{ctl('--version').strip()}: three members with TLS and host names built blocks, and replaced their leader")


def play(c, files):
    """Other processors are emulated, which needs Linux 6.7."""
    for archive in files.archives:
        run_cluster(archive, c.scratch)
