#!/usr/bin/env python3
"""The architecture, tested: architecture.py BIN_DIR

* each executable links only the libraries on its own list;
* no folder includes another worker's headers;
* every folder is listed in MAY_INCLUDE, and includes only the folders that are listed for it;
* the conductor's observers and decisions have no effects, and the time limits of decisions stand in one header;
* the supervisor's symbols contain nothing that blocks, resolves names or parses what came from a network;
* only consensus/raft and the configuration codec see the Raft library;
* every file over 600 lines is on a short list with its reason.
"""
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
FOLDERS = ("supervisor", "consensus", "healthd", "rpcd", "shared")
LIBC = {"libc", "ld-linux-x86-64", "ld-linux-aarch64"}
MAY_LINK = {
    "op-conductor": set(),
    "op-conductor-consensus": {"libraft", "libuv", "libssl", "libcrypto", "libseccomp"},
    "op-conductor-healthd": {"libuv", "libcurl", "libcjson", "libssl", "libcrypto", "libwslay", "libseccomp"},
    "op-conductor-rpcd": {"libuv", "libcurl", "libcjson", "libllhttp", "libssl", "libcrypto", "libwslay", "libseccomp"},
    "op-conductor-relay": {"libuv", "libcurl", "libwslay", "libllhttp", "libssl", "libcrypto", "libseccomp"},
    "conductorctl": {"libcurl", "libcjson", "libssl", "libcrypto", "libuv", "libwslay"},
}
# Blocks, resolves, or starts threads: none of it belongs into the process that must always answer.
SUPERVISOR_MUST_NOT_CALL = {
    "sleep", "usleep", "nanosleep", "clock_nanosleep", "system", "popen", "wait", "getaddrinfo", "gethostbyname",
    "pthread_create", "fsync", "fdatasync", "sync", "flock", "lockf", "connect", "accept", "accept4", "recv",
    "fgets", "fread", "getline", "select", "syslog",
}
RAFT_USERS = re.compile(r"consensus/(raft/.*|entries/configuration\.c)$")
# For each subfolder, the subfolders of the same top folder that it may include. Each must be listed earlier, so the includes
# form no cycle. Any process may include all of shared/. The files at the top of a process's folder may include all of its
# subfolders, and no subfolder may include them. TOP_FILES lists them.
MAY_INCLUDE = {
    "shared": {
        "base": "",
        "clients": "",
        "json": "base",
        "proto": "base",
        "tls": "base",
        "curl": "base tls",
        "http": "base tls",
        "payload": "base json",
        "shm": "base proto",
        "config": "base clients payload proto",
        "events": "base proto shm",
        "ipc": "base proto shm",
        "websocket": "base http",
        "jwt": "base config",
        "loop": "base ipc",
        "worker": "base config ipc shm",
        "outbound": "base curl json jwt websocket",
        "sandbox": "base worker",
    },
    "supervisor": {
        "config": "",
        "output": "",
        "conductor/observe": "config",
        "process": "config output",
        "check": "config process",
        "conductor/fence": "conductor/observe",
        "conductor/decide": "conductor/fence conductor/observe",
        "conductor/sequencer": "conductor/decide conductor/observe",
        "conductor/incident": "",
        "conductor/batcher": "conductor/observe",
        "conductor": "conductor/batcher conductor/decide conductor/fence conductor/incident conductor/observe "
                     "conductor/sequencer config",
        "events": "process",
        "listeners": "config",
        "notify": "config output process",
        "reload": "config events process",
        "wiring": "check conductor config events listeners notify output process reload",
    },
    "consensus": {
        "entries": "",
        "tls": "",
        "raft": "entries",
        "state": "entries",
        "disk": "entries raft",
        "peers": "entries raft tls",
        "rules": "entries state",
        "core": "disk entries peers raft rules state",
        "disk/retention": "disk",
        "recovery": "rules",
        "shadow": "core entries rules state",
        "offline": "disk disk/retention entries recovery state",
        "rewind": "core entries recovery rules state",
        "halt": "core entries rewind rules shadow state",
        "transfer": "core entries raft",
        "backfill": "core disk/retention entries peers rewind rules",
        "commit": "core entries rewind rules shadow transfer",
        "membership": "backfill core entries transfer",
        "export": "backfill core entries",
        "formation": "core disk entries membership peers",
        "calls": "core entries peers",
        "certificates": "core tls",
        "election": "core",
        "wiring": "backfill calls certificates commit core disk disk/retention election entries export formation halt "
                  "membership rewind rules state transfer",
    },
    "healthd": {
        "rpc": "",
        "commands": "rpc",
        "l1": "rpc",
        "checks": "l1 rpc",
        "batcher": "l1 rpc",
    },
    "rpcd": {
        "status_reader": "",
        "access": "status_reader",
        "findings": "status_reader",
        "commit": "",
        "status": "commit status_reader",
        "relay": "status",
        "rpc": "access status",
        "status_page": "findings status status_reader",
        "core": "access rpc status status_page",
        "conductorctl": "access rpc status_reader",
        "metrics": "access findings rpc status status_reader",
        "conductorctl/cluster": "conductorctl findings status_reader",
        "conductorctl/doctor": "conductorctl findings status_reader",
        "conductorctl/kubernetes": "conductorctl status_reader",
        "conductorctl/migrate": "conductorctl conductorctl/cluster status_reader",
        "conductorctl/pki": "conductorctl",
        "conductorctl/repair": "conductorctl findings status_reader",
        "conductorctl/show": "conductorctl findings status_reader",
        "shadow": "core rpc status_reader",
        "history": "status status_reader",
        "history_copies": "core status",
        "methods": "commit core history history_copies metrics rpc status status_reader",
        "http": "access core methods metrics shadow status status_page",
        "wiring": "core http methods shadow",
    },
}
TOP_FILES = {"supervisor": {"main.c"}, "consensus": {"main.c"}, "rpcd": {"main.c"}, "shared": set(),
             "healthd": {"main.c", "healthd.c", "healthd.h"}}
# These only look and judge: they send nothing, log nothing and read no clock.
PURE = re.compile(r"supervisor/conductor/(observe|fence|decide|incident|batcher)/|consensus/rules/|rpcd/(commit|history)/")
EFFECTS = re.compile(r'#include "shared/(base/log|base/clock|ipc/\w+)\.h"')
# Their time limits stand in shared/base/time_limits.h.
DECIDES = re.compile(r"supervisor/conductor/|consensus/(state/|rules/|election/silent_supervisor|core/leader_view|"
                     r"rewind/(move_head|evidence_query))")
TIME_LIMIT = re.compile(r"#define \w+_(NS|MS|S)\b|\b\d+ \* MS_NS\b(?<!1000 \* MS_NS)")


def libraries(path):
    out = subprocess.run(["readelf", "-d", path], check=True, capture_output=True, text=True).stdout
    names = re.findall(r"\(NEEDED\)\s+Shared library: \[([^\]]+)\]", out)
    return {re.sub(r"\.so.*$", "", n) for n in names}


def check_links(bin_dir, errors):
    for name, allowed in MAY_LINK.items():
        path = bin_dir / name
        if not path.exists():
            errors.append(f"{path} was not built")
            continue
        extra = libraries(path) - LIBC - allowed
        if extra:
            errors.append(f"{name} links {', '.join(sorted(extra))}, which is not on its list")


def check_supervisor_symbols(bin_dir, errors):
    out = subprocess.run(["nm", "-D", "--undefined-only", bin_dir / "op-conductor"], check=True, capture_output=True,
                         text=True).stdout
    used = {re.sub(r"@.*", "", line.split()[-1]) for line in out.splitlines() if line.strip()}
    for symbol in sorted(used & SUPERVISOR_MUST_NOT_CALL):
        errors.append(f"op-conductor calls {symbol}(), which may block it")


def sources(*folders):
    for folder in folders:
        yield from sorted(p for p in (ROOT / folder).rglob("*.[ch]"))


def check_layers(errors):
    for top, layers in MAY_INCLUDE.items():
        found = {p.parent.relative_to(ROOT / top).as_posix() for p in sources(top)} - {"."}
        errors += [f"{top}/{name}/ is not listed in MAY_INCLUDE" for name in sorted(found - set(layers))]
        errors += [f"MAY_INCLUDE lists {top}/{name}/, which has no sources" for name in layers if name not in found]
        errors += [f"{top}/{p.name} belongs into the folder of its feature, or into wiring/" for p in sources(top)
                   if p.parent == ROOT / top and p.name not in TOP_FILES[top]]
        earlier = set()
        for name, allowed in layers.items():
            errors += [f"MAY_INCLUDE must list {top}/{other}/ before {top}/{name}/, which includes it"
                       for other in allowed.split() if other not in earlier]
            earlier.add(name)


def check_map(errors):
    """The map in the architecture page has a section for each top folder. It leaves out the plumbing of shared/."""
    page = (ROOT / "docs/internals/architecture.md").read_text()
    for top, rows in re.findall(r"\*\*`(\w+)/`\*\* \|\n((?:\| [^*].*\n)+)", page):
        mapped = set(re.findall(r"`([\w/]+)/`", rows))
        errors += [f"architecture.md maps {top}/{name}/, which does not exist" for name in mapped
                   if not (ROOT / top / name).is_dir()]
        wanted = set(MAY_INCLUDE.get(top, ())) - {"wiring", "conductor"} if top != "shared" else set()
        errors += [f"the map in architecture.md lacks {top}/{name}/" for name in sorted(wanted - mapped)
                   if not name.startswith("conductorctl/")]


def check_layer(rel, included, errors):
    top, _, folder = rel.rpartition("/")[0].partition("/")
    included_top, _, included_folder = included.rpartition("/")[0].partition("/")
    if ".." in included.split("/"):
        errors.append(f"{rel} includes {included}: name it from the root of the tree")
    elif included_top == top and folder not in ("", included_folder):
        if included_folder not in MAY_INCLUDE[top].get(folder, "").split():
            errors.append(f"{rel} includes {included}, which MAY_INCLUDE does not allow for {top}/{folder}/")


def check_includes(errors):
    for path in sources(*FOLDERS):
        rel = path.relative_to(ROOT).as_posix()
        own = rel.split("/")[0]
        for line in path.read_text().splitlines():
            m = re.match(r'\s*#\s*include\s+"([^"]+)"', line)
            if m:
                top = m.group(1).split("/")[0]
                if top not in FOLDERS:
                    errors.append(f"{rel} includes \"{m.group(1)}\": name it from the root of the tree")
                elif top not in (own, "shared"):
                    errors.append(f"{rel} includes {m.group(1)}: a process sees its own folder and shared/ only")
                else:
                    check_layer(rel, m.group(1), errors)
            if re.match(r"\s*#\s*include\s+<raft(\.h|/)", line) and not RAFT_USERS.match(rel):
                errors.append(f"{rel} includes the Raft library: only the driver and its codec may")


def check_decisions(errors):
    for path in sources(*FOLDERS):
        rel, text = path.relative_to(ROOT).as_posix(), path.read_text()
        if PURE.match(rel) and (m := EFFECTS.search(text)):
            errors.append(f"{rel} has {m.group(0)}: this folder only returns what it finds")
        if DECIDES.match(rel) and (m := TIME_LIMIT.search(text)):
            errors.append(f"{rel} has a time limit of its own ({m.group(0)}): derive it in shared/base/time_limits.h")


def check_lengths(errors):
    listed = {}
    for line in (ROOT / "tests/static/long_files.txt").read_text().splitlines():
        if line and not line.startswith("#"):
            name, _, reason = line.partition(" ")
            listed[name] = reason.strip()
    for path in sources(*FOLDERS, "tests"):
        rel = path.relative_to(ROOT).as_posix()
        count = len(path.read_text().splitlines())
        if count > 600 and not listed.get(rel):
            errors.append(f"{rel} has {count} lines: split it, or give the reason in tests/static/long_files.txt")
    for name in listed:
        if not (ROOT / name).exists() or len((ROOT / name).read_text().splitlines()) <= 600:
            errors.append(f"tests/static/long_files.txt lists {name}, which needs no exception")


def main():
    errors = []
    bin_dir = pathlib.Path(sys.argv[1])
    check_links(bin_dir, errors)
    check_supervisor_symbols(bin_dir, errors)
    check_layers(errors)
    check_map(errors)
    check_includes(errors)
    check_decisions(errors)
    check_lengths(errors)
    for e in errors:
        print(f"architecture: {e}")
    print(f"architecture: {len(errors)} violation(s)")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
