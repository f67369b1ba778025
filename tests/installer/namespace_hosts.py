"""Hosts for the real deploy, installer and host scripts, on a machine without systemd or sshd.

Each host has namespaces of its own, over copies of /etc, /usr and /opt. Scripts stand in for ssh and systemctl.
"""
import hashlib
import os
import pathlib
import platform
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
PACKAGING = ROOT / "packaging"
BOOT = """
mount -t tmpfs tmpfs "$0"; mount -t tmpfs tmpfs /run; mount -t tmpfs tmpfs /var/lib
for place in etc usr opt; do
    mkdir -p "$0/$place" "$0/$place.work"
    mount -t overlay overlay -o "lowerdir=/$place,upperdir=$0/$place,workdir=$0/$place.work" /$place
done
rm -rf /etc/op-conductor /usr/share/op-conductor /opt/op-conductor
mkdir -p /run/systemd/system /etc/systemd/system /usr/local/sbin
cp "$2"/* /usr/local/sbin
echo "$1" > /proc/sys/kernel/hostname
echo booted
while sleep 1; do :; done
"""
SYSUSERS = """#!/bin/sh
if [ "$1" = - ]; then cat; else cat "/usr/lib/sysusers.d/$1"; fi | while read -r kind name _; do
    [ "$kind" != u ] || getent passwd "$name" > /dev/null || useradd --system --user-group --no-log-init "$name"
done
"""
# deploy asks far more often than it starts a service, and Python would take a third of a test's time to answer.
SYSTEMCTL = """#!/bin/sh
verb=''
for unit; do case $unit in -*) ;; *) verb=${verb:-$unit} ;; esac; done
{ read -r pid < "/run/$unit.pid"; } 2> /dev/null
[ -e "/proc/${pid:-0}/exe" ] || pid=0
case $verb:$* in
    is-active:*--quiet*) [ "$pid" != 0 ] ;;
    is-active:*) if [ "$pid" != 0 ]; then echo active; else echo inactive; exit 3; fi ;;
    show:*MainPID*) echo "MainPID=$pid" ;;
    show:*LoadState*) echo LoadState=loaded ;;
    show:*Id*) echo "Id=$unit.service" ;;
    try-restart:*) [ "$pid" = 0 ] || exec control-service restart "$unit" ;;
    stop:*|disable:*|restart:*) exec control-service "$verb" "$unit" ;;
esac
"""
CONTROL_SERVICE = r'''
import os, pathlib, re, shlex, signal, subprocess, sys, time
verb, unit = sys.argv[1:]
pid_file = pathlib.Path(f"/run/{unit}.pid")


def find_pid():
    pid = int(pid_file.read_text()) if pid_file.exists() else 0
    return pid if os.path.exists(f"/proc/{pid}/exe") else 0


def stop():
    if pid := find_pid():
        os.kill(pid, signal.SIGTERM)
    while find_pid():
        time.sleep(0.02)


def start():
    if unit == "op-conductor":
        os.makedirs("/run/op-conductor", exist_ok=True)
        steps = [["env", "OP_CONDUCTOR_RAFT_STORAGE_DIR=/var/lib/op-conductor", "/usr/bin/op-conductor",
                  "--config", "/etc/op-conductor/op-conductor.env"]]
    else:
        text = pathlib.Path(f"/etc/systemd/system/{unit}.service").read_text().replace("$$", "$").replace("%%", "%")
        steps = [shlex.split(line) for line in re.findall("^ExecStart(?:Pre)?=(.*)", text, re.M)]
    for step in steps[:-1]:
        subprocess.run(step, check=True)
    with open(f"/run/{unit}.log", "a") as log:
        for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
            signal.signal(number, signal.SIG_DFL)
        child = subprocess.Popen(steps[-1], stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd="/var/lib",
                                 start_new_session=True)
    pid_file.write_text(f"{child.pid}\n")


stop()
if verb == "restart":
    start()
'''
# A line in NAME.faults makes one call whose script has that word fail: before it begins, or while it runs.
SSH = """#!/bin/sh
for word; do name=$command; command=$word; done
place=${0%/*}/../$name
echo "$*" >> "$place.calls"
path=/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin
enter() { nsenter -t "$(cat "$place.pid")" -m -u -p env -i PATH=$path sh -c "$command"; }
[ -s "$place.faults" ] || { enter; exit; }
input=$(mktemp "$place.XXXXXX") && cat > "$input" && read -r when word < "$place.faults"
if ! grep -aq "^once .* $word" "$input"; then enter < "$input"; exit; fi
sed -i 1d "$place.faults"
[ "$when" = before ] || { enter < "$input" > /dev/null 2>&1 & sleep 0.5; }
echo "Connection to $name closed by remote host." >&2
exit 255
"""


def write_program(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(0o755)


def unpack_release(top, bin_dir):
    """Lays the build out like an archive, but with this machine's libraries."""
    usr, parts = top / "files/usr", top / "files/usr/share/op-conductor/installer"
    for folder in (usr / "bin", usr / "lib/sysusers.d", top / "bin", top / "libexec"):
        folder.mkdir(parents=True)
    for program in (bin_dir / "conductorctl", *bin_dir.glob("op-conductor*")):
        subprocess.run(["strip", "-o", usr / "bin" / program.name, program], check=True, timeout=60)
        (top / "bin" / program.name).symlink_to(f"../files/usr/bin/{program.name}")
    shutil.copytree(PACKAGING / "installer", parts)
    shutil.copytree(PACKAGING / "deploying", top / "deploying", ignore=shutil.ignore_patterns("__pycache__"))
    for source, target in (("deploy", top), ("install", top), ("debian/postinst", parts),
                           ("debian/prerm", parts), ("install", usr / "bin/op-conductor-install"),
                           ("debian/op-conductor.env", parts.parent),
                           ("systemd/op-conductor.sysusers", usr / "lib/sysusers.d/op-conductor.conf")):
        shutil.copy(PACKAGING / source, target)
    (parts / "version").write_text("0.6.0\n")
    (parts / "machine").write_text(f"{platform.machine()}\n")
    (parts / "files").write_text("".join(
        f"{hashlib.sha256(path.read_bytes()).hexdigest()}  {path.relative_to(top / 'files')}\n"
        for path in sorted(usr.rglob("*")) if path.is_file()))


class Machines:
    def __init__(self, folder, bin_dir, names):
        self.folder, self.home, self.names, self.processes = folder, folder / "workstation", names, []
        unpack_release(self.home, bin_dir)
        write_program(folder / "path/ssh", SSH)
        write_program(folder / "tools/systemctl", SYSTEMCTL)
        write_program(folder / "tools/control-service", f"#!{os.path.realpath(sys.executable)} -IS{CONTROL_SERVICE}")
        write_program(folder / "tools/systemd-sysusers", SYSUSERS)
        write_program(folder / "tools/journalctl", "#!/bin/sh\ntail -n 200 /run/*.log\n")
        shutil.copy(bin_dir / "op-node-sim", folder / "tools")
        self.environment = {**os.environ, "PATH": f"{folder}/path:{os.environ['PATH']}"}

    def __enter__(self):
        for name in self.names:
            (self.folder / name).mkdir()
            process = subprocess.Popen(["unshare", "--mount", "--uts", "--pid", "--mount-proc", "--kill-child", "sh",
                                        "-ec", BOOT, self.folder / name, name, self.folder / "tools"],
                                       stdout=subprocess.PIPE, text=True)
            self.processes.append(process)
            assert process.stdout.readline() == "booted\n"
            child = subprocess.check_output(["pgrep", "-P", str(process.pid)], timeout=60)
            (self.folder / f"{name}.pid").write_bytes(child)
        return self

    def __exit__(self, *_):
        for process in self.processes:
            process.kill()
            process.wait()

    def shell(self, name, script):
        done = subprocess.run([self.folder / "path/ssh", name, script], stdin=subprocess.DEVNULL, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=120)
        assert done.returncode == 0, done.stdout
        return done.stdout

    def start_deploy(self, *flags, user="ann"):
        return subprocess.Popen([sys.executable, "-B", "./deploy", "cluster.ini", *flags], cwd=self.home, text=True,
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                env={**self.environment, "SUDO_USER": user})

    def deploy(self, *flags, code=0, user="ann"):
        with self.start_deploy(*flags, user=user) as process:
            said = process.communicate()[0]
        print(said)
        assert process.returncode == code, said
        return said
