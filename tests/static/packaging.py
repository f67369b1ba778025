#!/usr/bin/env python3
"""Checks what a package installs, without installing it: packaging.py BIN_DIR

* systemd-analyze finds nothing wrong with the unit, and the unit grants little;
* systemd-sysusers can make the users;
* groff reads the man pages and bash the completions without a warning;
* packaging/install refuses wrong answers before it does anything, and understands addresses in all their forms;
* every example that enables op-node's admin API binds it to loopback;
* the container image gets every test header that it needs to build;
* op-conductor has an option for every environment variable that packaging/install and the containers set.
"""
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
PACKAGING = ROOT / "packaging"
EXPOSURE_MAX = 2.0


def output_of(*command):
    done = subprocess.run([str(c) for c in command], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, timeout=60, check=False)
    return done.stdout.strip() or (f"exit code {done.returncode}" if done.returncode else "")


def check_unit(bin_dir, errors):
    if shutil.which("systemd-analyze") is None:
        print("skipped: the unit, because systemd-analyze is missing (apt-get install systemd)")
        return
    text = (PACKAGING / "systemd/op-conductor.service").read_text(encoding="utf-8")
    with tempfile.TemporaryDirectory() as scratch:
        # Without the two things that only an installed package has: the path of the executable and the man page.
        unit = pathlib.Path(scratch) / "op-conductor.service"
        unit.write_text(re.sub(r"^Documentation=.*\n", "", text, flags=re.M)
                        .replace("=/usr/bin/", f"={bin_dir.resolve()}/"), encoding="utf-8")
        said = output_of("systemd-analyze", "verify", "--man=no", unit)
        exposure = output_of("systemd-analyze", "security", "--offline=true", "--no-pager", unit).splitlines()[-1]
    # Other services of this machine may be wrong too. They are not ours.
    ours = [line for line in said.splitlines() if "op-conductor" in line]
    errors.extend(f"systemd-analyze verify: {line}" for line in ours)
    score = re.search(r"level for op-conductor.service: ([\d.]+)", exposure)
    if not score or float(score[1]) > EXPOSURE_MAX:
        errors.append(f"systemd-analyze security: {exposure}; at most {EXPOSURE_MAX} is allowed")


def check_users(errors):
    if shutil.which("systemd-sysusers") is None:
        print("skipped: the users, because systemd-sysusers is missing (apt-get install systemd)")
        return
    with tempfile.TemporaryDirectory() as root:
        done = subprocess.run(["systemd-sysusers", "--dry-run", f"--root={root}", PACKAGING / "systemd/op-conductor.sysusers"],
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True, timeout=60, check=False)
    if done.returncode:
        errors.append(f"systemd-sysusers: {done.stderr.strip()}")


def check_texts(errors):
    for page in sorted((PACKAGING / "man").glob("*.[18]")):
        said = output_of("groff", "-ww", "-man", "-Tutf8", "-z", page)
        if said:
            errors.append(f"groff about {page.name}: {said}")
    said = output_of("bash", "-n", PACKAGING / "completion/op-conductor.bash")
    if said:
        errors.append(f"bash about the completion: {said}")


def check_variables(errors):
    known = set(re.findall(r"^#?(OP_CONDUCTOR_[A-Z0-9_]+)=", (PACKAGING / "debian/op-conductor.env").read_text(encoding="utf-8"), re.M))
    installer = "".join(path.read_text(encoding="utf-8") for path in (PACKAGING / "installer").iterdir())
    used = {f"OP_CONDUCTOR_{name}" for name in re.findall(r"set_(?:option|default) ([A-Z][A-Z0-9_]+) ", installer)}
    for path in sorted((PACKAGING / "container").iterdir()):
        used |= set(re.findall(r"OP_CONDUCTOR_[A-Z0-9_]+", path.read_text(encoding="utf-8")))
    if len(used) < 10:
        errors.append(f"the installer and the containers set only {sorted(used)}, so this test looks in the wrong place")
    errors.extend(f"{name} is set in packaging/, but op-conductor has no such option" for name in sorted(used - known))


# Arguments of packaging/install, and what it must answer.
DRY = ("--dry-run", "--yes", "--id", "a", "--consensus-addr", "127.0.0.2")
OPEN = ("--set", "rpc.addr=127.0.0.2")  # A node that joins without an invitation has no tokens.
INSTALLS = (
    (("--bootstrap",), "would set: OP_CONDUCTOR_RAFT_BOOTSTRAP=true"),
    (("--bootstrap", "--set", "metrics.enabled=true"), "would set: OP_CONDUCTOR_METRICS_ENABLED=true"),
    (("--bootstrap",), "would write: /etc/op-conductor/tls/a.key\n"),
    (("--bootstrap",), "would set: OP_CONDUCTOR_CONSENSUS_TLS_KEY=/etc/op-conductor/tls/a.key\n"),
    (("--bootstrap", "--set", "metric.enabled=true"), "error: --set metric.enabled: op-conductor has no option metric.enabled"),
    (("--bootstrap", "--set", "metrics.enabled=yes"), "error: op-conductor would not start"),
    (("--bootstrap", "--consensus-port", "65536"), "error: --consensus-port 65536 is not a port"),
    (("--bootstrap", "--rpc-port", "0"), "error: --rpc-port 0 is not a port"),
    (("--bootstrap", "--id", "a@b"), "error: --id 'a@b'"),
    (("--bootstrap", "--consensus-addr", "http://10.0.0.2"), "error: --consensus-addr http://10.0.0.2"),
    (("--bootstrap",), "will not ask L1"),
    (("--bootstrap", "--node-command", "true --l1=/run/geth.ipc --l1.beacon=http://b"), "will not ask L1"),
    (("--bootstrap", "--l1-rpc", "https://l1/key"), "would set: OP_CONDUCTOR_L1_RPC=(hidden)\n"),
    (("--bootstrap", "--l1-rpc", "wss://l1/key"), "would set: OP_CONDUCTOR_L1_RPC=(hidden)\n"),
    (("--bootstrap", "--l1-rpc", "l1/key"), "error: --l1-rpc is not an HTTP"),
    ((*OPEN, "--join", "b"), "would run: conductorctl --rpc http://b:8547 add-voter a 127.0.0.2:50050"),
    ((*OPEN, "--join", "b:1"), "--rpc http://b:1 "),
    ((*OPEN, "--join", "http://b"), "--rpc http://b:8547 "),
    ((*OPEN, "--join", "https://b/rpc"), "--rpc https://b/rpc "),
    ((*OPEN, "--join", "fe80::1"), "--rpc http://[fe80::1]:8547 "),
    ((*OPEN, "--join", "[fe80::1]"), "--rpc http://[fe80::1]:8547 "),
    ((*OPEN, "--join", "[fe80::1]:1"), "--rpc http://[fe80::1]:1 "),
    (("--join", "b", "--bootstrap"), "error: --join and --bootstrap cannot be combined"),
    (("--join", "--yes"), "error: --join needs a value"),
    (("--bootstrap", "--id"), "error: --id needs a value"),
)
ANSWERS = (
    (b"BOOTSTRAP=true\r\n\r\nRPC_PORT=1\r\n", "would set: OP_CONDUCTOR_RPC_PORT=1\n"),
    (b"BOOTSTRAP=true\nL1_RPC=https://l1/key\n", "would set: OP_CONDUCTOR_L1_RPC="),
    (b"BOOTSTRAP=perhaps\n", "BOOTSTRAP=perhaps must be true or false"),
    (b"BOOTSTRAP=true\nPORT=1\n", "unknown name 'PORT'"),
)


def check_installer(errors):
    if pathlib.Path("/etc/op-conductor/op-conductor.env").exists():
        print("skipped: packaging/install, because op-conductor is installed here")
        return
    calls = list(INSTALLS)
    with tempfile.TemporaryDirectory() as scratch:
        for i, (text, want) in enumerate(ANSWERS):
            path = pathlib.Path(scratch) / str(i)
            path.write_bytes(text)
            calls.append((("--answers", path), want))
        for arguments, want in calls:
            said = output_of(PACKAGING / "install", *DRY, *arguments)
            if want not in said or ("error: " in said) != (not re.search("^would ", said, re.M)):
                errors.append(f"packaging/install {' '.join(map(str, arguments))} does not say '{want}', but:\n{said}")
    for arguments in (("--node-command", "true -l1 'https://l1'"), ("--node-command", "true --l1=wss://l1"),
                      ("--set", "l1.rpc=none"), ("--l1-rpc", "none")):
        said = output_of(PACKAGING / "install", *DRY, "--bootstrap", *arguments)
        if "will not ask L1" in said or "would set" not in said:
            errors.append(f"packaging/install {' '.join(arguments)} misses an L1 endpoint")


def check_image(errors):
    """.dockerignore keeps most tests out of the image, but the op-node simulator is built there."""
    kept = re.findall(r"^!/(\S+)", (ROOT / ".dockerignore").read_text(encoding="utf-8"), re.M)
    always_built = re.search(r"^foreach\(dir (.*)\)", (ROOT / "tests/CMakeLists.txt").read_text(encoding="utf-8"), re.M)
    errors.extend(f".dockerignore leaves out tests/{name}, which CMake needs" for name in always_built[1].split()
                  if f"tests/{name}" not in kept)
    for source in (f for folder in kept for f in (ROOT / folder).rglob("*.[ch]")):
        for header in re.findall(r'#include "(tests/[^"]+)"', source.read_text(encoding="utf-8")):
            if not any(header == k or header.startswith(f"{k}/") for k in kept):
                errors.append(f".dockerignore leaves out {header}, which {source.relative_to(ROOT)} includes")


def check_admin_api(errors):
    """Every client listens on all addresses by default, and its admin API asks for no token."""
    examples = {}
    for path in (ROOT / "README.md", *(ROOT / "docs").rglob("*.md"), *PACKAGING.rglob("*")):
        if not path.is_file() or path.parent.name in ("completion", "templates", "__pycache__"):
            continue
        text, name = path.read_text(encoding="utf-8", errors="replace"), path.relative_to(ROOT)
        # The chart enables the API with a variable, and takes the address from the container's arguments.
        if "_NODE_RPC_ENABLE_ADMIN" in text or path.match("helm/example*.yaml"):
            examples[str(name)] = text
        for line in re.sub(r"\\\n", " ", text).splitlines():
            # The conductor has an ignored flag of the same name, with a row of its own in the reference.
            if "--rpc.enable-admin" in line and not line.startswith("| `--rpc.enable-admin` |"):
                examples[f"{name}: {line.strip()}"] = line
    if len(examples) < 10:
        errors.append(f"only {sorted(examples)} enable the admin API, so this test looks in the wrong place")
    errors.extend(f"the admin API needs --rpc.addr=127.0.0.1 in {where}" for where, text in examples.items()
                  if "--rpc.addr=127.0.0.1" not in text)


def main():
    errors = []
    check_admin_api(errors)
    check_image(errors)
    check_unit(pathlib.Path(sys.argv[1]), errors)
    check_users(errors)
    check_texts(errors)
    check_variables(errors)
    check_installer(errors)
    print("\n".join(errors) if errors else "the packaging is right")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
