"""One cluster of three machines, which get op-conductor from apt, from dnf and from cloud-init."""
import base64
import re
import shutil
import subprocess
import time

import deployed
import release_files
import roots
from machine import cl
from steps import say

INSTALL_MAX_S = 10
DNF = "dnf -y --releasever=1 --disablerepo='*'"
# On Debian, rpm does not know that there is a shell.
SHELL_SPEC = "Name: sh\nVersion: 1\nRelease: 1\nSummary: -\nLicense: -\nProvides: /bin/sh\n%description\n%files\n"


def give_keys(vm, keys):
    (vm.root / "root/keys").mkdir()
    for name in ("ca.crt", "jwt.hex", f"{vm.name}.crt", f"{vm.name}.key"):
        shutil.copy(keys / name, vm.root / "root/keys")


def boot_with_cloud_init(c, vm, top, archive, members):
    """The archive's example, with this cluster's values."""
    text = (top / "cloud-init.yaml").read_text().replace("seq-1", vm.name)
    text = re.sub(r"BASE64-OF-([\w.]+)", lambda m: base64.b64encode((top / "keys" / m[1]).read_bytes()).decode(), text)
    text = re.sub(r"MEMBERS=.*", f"MEMBERS={members}", text).replace("/op-node ", "/op-node-sim ")
    text = text.replace("MORE-FLAGS", c.node_command(vm).split(" ", 1)[1]).replace("SEQUENCER-KEY", "5e" * 32)
    seed = vm.root / "var/lib/cloud/seed/nocloud"
    seed.mkdir(parents=True)
    (seed / "user-data").write_text(text)
    (seed / "meta-data").write_text(f"instance-id: {vm.name}\nlocal-hostname: {vm.name}\n")
    # It must ask no metadata service, and leave the network as it is.
    (vm.root / "etc/cloud/cloud.cfg.d/99-test.cfg").write_text(
        "datasource_list: [NoCloud]\nnetwork: {config: disabled}\n")
    shutil.copy(archive, vm.root / "opt/op-conductor.tar.gz")
    vm.start()
    cl.wait_for(vm.status, 60, "the service")
    cl.wait_for(lambda: not (vm.root / "root/setup").exists(), 60, "the installer to succeed")


def timed(vm, command):
    start = time.monotonic()
    vm.shell(command)
    took = time.monotonic() - start
    assert took < INSTALL_MAX_S, f"{command} took {took:.1f} s"
    return took


def play(c, files):
    print("== apt, dnf and cloud-init", flush=True)
    by_apt, by_dnf, by_cloud = c.vms
    top = release_files.unpack(files.archive, c.scratch / "operator")
    members = ",".join(f"{vm.name}={vm.address}:50050" for vm in c.vms)
    for words in (["init"], *(["issue", vm.name] for vm in c.vms)):
        subprocess.run(["bin/conductorctl", "pki", *words, "keys"], cwd=top, check=True, stdout=subprocess.DEVNULL)
    (top / "keys/jwt.hex").write_text("5e" * 32 + "\n")

    def flags(vm):
        return f"--yes --members {members} --keys keys --node-command '{c.node_command(vm)}'"

    for vm in (by_apt, by_dnf):
        vm.start()
        give_keys(vm, top / "keys")
        shutil.copy(files.archive, vm.root / "root/archive.tar.gz")
    shutil.copy(files.rpm, by_dnf.root / "root/ours.rpm")
    # The slowest case: the first member, which waits for others in vain.
    took = timed(by_dnf, f"tar -xzf archive.tar.gz && op-conductor-*/install {flags(by_dnf)}")
    say(f"from the archive to a running service: {took:.1f} s")
    by_dnf.shell("op-conductor-install --uninstall --force && rm -r /etc/op-conductor /var/lib/op-conductor*")
    by_dnf.shell(f"cat > sh.spec && rpmbuild -bb sh.spec && {DNF} install rpmbuild/RPMS/*/*.rpm", text_in=SHELL_SPEC)
    by_dnf.shell(f"{DNF} install ./ours.rpm")
    for vm in (by_apt, by_dnf):
        timed(vm, f"op-conductor-install {flags(vm)}")
    boot_with_cloud_init(c, by_cloud, top, files.archive, members)
    cl.wait_for(lambda: all((vm.status() or {}).get("leader") for vm in c.vms), 30, "one cluster")
    by_apt.shell("conductorctl resume")
    c.wait_ready(*c.vms)
    c.wait_moving()

    print("== the .rpm is installed again, and removed", flush=True)
    assert by_dnf.shell("rpm --verify op-conductor") == ""
    assert "--rpm FILE" in by_dnf.shell("! op-conductor-*/install --yes --upgrade")
    before = by_dnf.shell(deployed.LOOK)
    assert "already installed" in by_dnf.shell("op-conductor-install --yes --rpm ours.rpm")
    deployed.misses_no_block(c, "dnf reinstall", lambda: by_dnf.shell(f"{DNF} reinstall ./ours.rpm"))
    assert by_dnf.shell(deployed.LOOK) != before, "the old programs still run"
    by_dnf.shell(f"{DNF} remove op-conductor")
    assert by_dnf.shell("find /usr /etc/systemd -name '*conductor*'; pgrep conductor || true") == ""
    deployed.misses_no_block(c, "the archive's installer with --rpm",
                             lambda: by_dnf.shell("op-conductor-*/install --yes --rpm ours.rpm"))

    print("== a machine changes from the archive to the .rpm, with the installer alone", flush=True)
    by_dnf.shell("op-conductor-install --uninstall && op-conductor-*/install --yes")
    deployed.misses_no_block(c, "--rpm", lambda: by_dnf.shell("op-conductor-install --yes --rpm ours.rpm"))
    print("== a copy of packaging/install finds its parts in the .deb", flush=True)
    shutil.copy(roots.ROOT / "packaging/install", by_apt.root / "root/install")
    by_apt.shell("op-conductor-install --uninstall")
    deployed.misses_no_block(c, "--deb", lambda: by_apt.shell("./install --yes --deb ours.deb"))

    print("== apt takes over from the archive, and the archive from a package that was removed", flush=True)
    by_apt.shell("cp -a /etc/op-conductor kept && apt-get -y purge op-conductor && cp -a kept /etc/op-conductor && "
                 "tar -xzf archive.tar.gz && op-conductor-*/install --yes")
    before = by_apt.shell(deployed.LOOK)
    deployed.misses_no_block(c, "apt", lambda: by_apt.shell("apt-get -y -o APT::Sandbox::User=root install ./ours.deb"))
    assert by_apt.shell(deployed.LOOK) != before and not (by_apt.root / "usr/lib/op-conductor").exists()
    by_apt.shell("op-conductor-install --uninstall && op-conductor-*/install --yes && apt-get -y purge '~c'")
    assert (by_apt.root / "etc/op-conductor/jwt.hex").exists(), "to purge old packages has deleted the keys"
