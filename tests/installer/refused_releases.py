"""The installer, the packages and deploy keep this release apart from those before 0.6.0.

tests/static/chart.py tests the same for the chart.
The machine is a mount namespace over copies of /etc and /usr, in which scripts stand in for the installed programs.
"""
import json
import os
import pathlib
import platform
import shutil
import subprocess

import pytest

import own_namespaces
from deploy_model import Cluster
from deploying.files import MACHINE_FILE, READER_FILE, VERSION_FILE, Release
from deploying.syntax import Failure
from namespace_hosts import PACKAGING, write_program
from settings import MOUNT

PARTS = pathlib.Path("/usr/share/op-conductor/installer")
TOO_OLD, RECENT = ("0.1.0", "0.4.0", "0.5.0"), ("0.6.0", "0.7.0", "0.10.1", "10.2.0")
REASON = "which cannot share a cluster with this release"
JOIN = """
parts=$0 installed_parts='' work='' dry=0
for part in answers questions service; do . "$parts/$part.sh"; done
say() { echo "$*"; }
die() { echo "$*"; exit 1; }
configured() { :; }
has_seat() { false; }
own_address() { echo r:50050; }
time_left() { false; }
give_up() { die "$@"; }
ID=r join=http://a:8547 settings=$1
join_cluster
"""


def run(*command):
    done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, timeout=120)
    return done.returncode, done.stdout


def pretend(version, is_running=True, peer="0.6.0", is_reachable=True, leader=None):
    """This machine has `version`, and sees the member b at `peer`. The conductor at --join has `leader`."""
    def status(own):
        servers = [{"id": "c", "reachable": True, "version": "v0.6.0+1", "record": {"version": "v0.1.0"}},
                   {"id": "b", "reachable": is_reachable, "version": f"v{peer}+1"}]
        return json.dumps({"node": "a", "version": f"v{own}+1", "leader_ready": True, "servers": servers,
                           "client": {"version": "v0.1.0"}}, indent="\t", separators=(",", ":\t"))

    write_program(pathlib.Path("/usr/bin/op-conductor"), f"#!/bin/sh\necho op-conductor version v{version}+1\n")
    write_program(pathlib.Path("/usr/bin/conductorctl"), f"""#!/bin/sh
case $1:${{CONDUCTORCTL_RPC:-}} in
    call:) echo '{status(version)}' ;;
    call:*) {"echo a is too old >&2; exit 1" if leader in TOO_OLD else f"echo '{status(leader)}'"} ;;
    add-*) echo "$1" >> /run/added ;;
esac
""")
    write_program(pathlib.Path("/usr/bin/systemctl"),
                  f"#!/bin/sh\n[ $1 != is-active ] || {str(is_running).lower()}\n")
    (PARTS / "version").write_text(f"{version}\n")


def enter_machine(tmp_path, monkeypatch):
    if os.geteuid() != 0:
        pytest.skip("this test needs root")
    assert own_namespaces.is_inside(), "this test would change the machine's own /etc and /usr"
    subprocess.run(["sh", "-ec", MOUNT, tmp_path], check=True, timeout=60)
    monkeypatch.setenv("PATH", "/usr/sbin:/usr/bin:/sbin:/bin")
    for folder in ("/run/systemd/system", "/var/lib/dpkg/info", "/var/lib/dpkg/updates"):
        os.makedirs(folder)
    pathlib.Path("/var/lib/dpkg/status").touch()
    shutil.rmtree("/etc/op-conductor", ignore_errors=True)
    shutil.copytree(PACKAGING / "installer", PARTS, dirs_exist_ok=True)
    (PARTS / "files").touch()


def make_deb(folder, version, *scripts):
    tree = folder / f"deb-{version}"
    write_program(tree / "usr/share/op-conductor/mark", version)
    write_program(tree / "DEBIAN/control", f"Package: op-conductor\nVersion: {version}\nArchitecture: all\n"
                                           "Maintainer: nobody\nDescription: a test\n")
    for script in scripts:
        shutil.copy(PACKAGING / script, tree / "DEBIAN")
    assert run("dpkg-deb", "--build", tree, f"{tree}.deb")[0] == 0
    return f"{tree}.deb"


def make_rpm(folder, version):
    tree = folder / f"rpm-{version}"
    write_program(tree / "usr/share/op-conductor/mark", version)
    write_program(tree / PARTS.relative_to("/") / "postinst", "#!/bin/sh\n")
    shutil.copy(PARTS / "preinst", tree / PARTS.relative_to("/"))
    (folder / "list").write_text("/usr/share/op-conductor\n")
    macros = {"tree": tree, "list": folder / "list", "package_version": version, "_topdir": folder / "top"}
    code, said = run("rpmbuild", "-bb", *(f"--define={name} {value}" for name, value in macros.items()),
                     PACKAGING / "archive/op-conductor.spec")
    assert code == 0, said
    return next(folder.glob(f"top/RPMS/*/*-{version}-*.rpm"))


def read_mark():
    mark = PARTS.with_name("mark")
    return mark.read_text() if mark.exists() else None


@pytest.mark.namespaces("mount", "net")
def test_only_running_conductors_before_0_6_0_forbid_an_upgrade(tmp_path, monkeypatch):
    enter_machine(tmp_path, monkeypatch)
    for version in TOO_OLD + RECENT:
        for state, culprit in (({"version": version}, "this machine"), ({"version": "0.6.0", "peer": version}, "b")):
            pretend(**state)
            code, said = run(PARTS / "preinst", "upgrade")
            assert bool(code) == (f"{culprit} runs v{version}+1, {REASON}" in said) == (version in TOO_OLD), said
    for state in ({"version": "0.5.0", "is_running": False},
                  {"version": "0.6.0", "peer": "0.5.0", "is_reachable": False}):
        pretend(**state)
        assert run(PARTS / "preinst", "upgrade") == (0, ""), state


@pytest.mark.namespaces("mount", "net")
def test_the_installer_refuses_old_releases_before_any_change(tmp_path, monkeypatch):
    enter_machine(tmp_path, monkeypatch)
    installer = shutil.copy(PACKAGING / "install", "/usr/bin/op-conductor-install")
    answers = ("--yes", "--bootstrap", "--consensus-addr", "127.0.0.1")
    for state, flags, words in (
            ({"version": "0.5.0"}, ["--upgrade"], "this machine runs v0.5.0"),
            ({"version": "0.6.0", "peer": "0.4.0"}, ["--upgrade"], "b runs v0.4.0"),
            ({"version": "0.5.0", "is_running": False}, [], "left with 0.5.0"),
            ({"version": "0.7.0"}, ["--deb", make_deb(tmp_path, "0.5.0")], "left with 0.5.0"),
            ({"version": "0.7.0"}, ["--rpm", make_rpm(tmp_path, "0.4.0")], "left with 0.4.0")):
        pretend(**state)
        code, said = run(installer, *answers, *flags)
        assert code == 1 and words in said and "nothing was changed" in said, said
        assert not os.path.exists("/etc/op-conductor") and read_mark() is None
    pretend("0.5.0", is_running=False)
    without_keys = ("--set", "consensus.tls.ca=", "--set", "rpc.jwt-secret=")
    said = run(PACKAGING / "install", *answers, *without_keys, "--upgrade", "--dry-run")[1]
    assert "would install op-conductor in place of 0.5.0" in said, said


@pytest.mark.namespaces("mount", "net")
def test_a_node_joins_only_a_cluster_that_can_take_it(tmp_path, monkeypatch):
    enter_machine(tmp_path, monkeypatch)
    added = pathlib.Path("/run/added")
    for leader, words in (("0.5.0", "a is too old"), ("0.6.0", "b runs v0.4.0")):
        pretend("0.7.0", leader=leader, peer="0.4.0")
        code, said = run("sh", "-euc", JOIN, PARTS, "")
        assert code == 1 and words in said and not added.exists(), said
    pretend("0.7.0", leader="0.6.0")
    for settings in ("", "raft.replica=true"):
        assert run("sh", "-euc", JOIN, PARTS, settings)[0] == 0
    assert added.read_text().split() == ["add-voter", "add-nonvoter"]


@pytest.mark.namespaces("mount", "net")
def test_dpkg_keeps_a_running_old_release_and_warns_of_going_back(tmp_path, monkeypatch):
    enter_machine(tmp_path, monkeypatch)
    old, new = make_deb(tmp_path, "0.5.0"), make_deb(tmp_path, "0.7.0", "installer/preinst", "debian/prerm")
    assert run("dpkg", "-i", old)[0] == 0
    pretend("0.5.0")
    code, said = run("dpkg", "-i", new)
    assert code == 1 and REASON in said and read_mark() == "0.5.0", said
    pretend("0.5.0", is_running=False)
    assert run("dpkg", "-i", new)[0] == 0 and read_mark() == "0.7.0"
    pretend("0.7.0")
    assert "left with 0.5.0" in run("dpkg", "-i", old)[1]


@pytest.mark.namespaces("mount", "net")
def test_rpm_keeps_a_running_old_release(tmp_path, monkeypatch):
    enter_machine(tmp_path, monkeypatch)
    monkeypatch.setenv("HOME", str(tmp_path))  # Debian's rpm has its database there.
    new = make_rpm(tmp_path, "0.7.0")
    pretend("0.5.0")
    code, said = run("rpm", "-U", "--nodeps", new)
    assert code != 0 and REASON in said and read_mark() is None, said
    pretend("0.6.0")
    assert run("rpm", "-U", "--nodeps", new)[0] == 0 and read_mark() == "0.7.0"


@pytest.mark.parametrize("version", TOO_OLD + RECENT)
def test_deploy_refuses_a_running_old_member(version):
    for member, voters in (("c", "abc"), ("r", "abc"), ("c", "ab")):  # The last list lacks that member.
        c = Cluster()
        c.versions[member] = f"v{version}+1"
        said = c.deploy(voters)
        assert (f"{member} runs v{version}+1, {REASON}" in said) == (version in TOO_OLD), said
        assert not (c.done and version in TOO_OLD)


def test_deploy_upgrades_a_stopped_old_member():
    c = Cluster()
    c.versions["c"], c.stopped = "v0.4.0+1", {"c"}
    assert c.deploy() == "" and c.done[0] == "c"


@pytest.mark.parametrize("version", TOO_OLD + RECENT)
def test_deploy_refuses_to_install_an_old_release(tmp_path, version):
    def make_archive(release):
        for name, text in ((MACHINE_FILE, platform.machine()), (VERSION_FILE, release), (READER_FILE, "")):
            write_program(tmp_path / release / name, f"{text}\n")
        assert run("tar", "-czf", tmp_path / f"{release}.tar.gz", "-C", tmp_path, release)[0] == 0
        return tmp_path / f"{release}.tar.gz"

    packages = [tmp_path / f"op-conductor_{version}_debian12_amd64.deb",
                tmp_path / f"op-conductor-{version}-1.x86_64.rpm"]
    for package in packages:
        package.touch()
    for files in ([make_archive(version)], *([make_archive("0.6.0"), package] for package in packages)):
        if version in TOO_OLD:
            with pytest.raises(Failure, match=f"would get {version}, {REASON}"):
                Release(files, tmp_path)
        else:
            assert Release(files, tmp_path).archives


def test_the_image_refuses_flags_without_a_command():
    entry_point = PACKAGING / "container/entry-point"
    for arguments in (["--raft.server.id=a"], ["--", "true"]):
        code, said = run("sh", entry_point, *arguments)
        assert code == 2 and "put op-conductor before the flags" in said, said
    assert run("sh", entry_point, "printf", "[%s]", "a b", "", "-c", "*") == (0, "[a b][][-c][*]")
