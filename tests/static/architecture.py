#!/usr/bin/env python3
"""The architecture, tested: architecture.py BIN_DIR

* each executable links only the libraries on its own list;
* no folder includes another worker's headers;
* inside a worker, each room includes only the rooms that stand below it;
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
# Which rooms a room may include, besides shared/. The folder of the process itself (main, loop, channels) may include all
# of its rooms.
MAY_KNOW = {
    "consensus/entries": set(),
    "consensus/raft": {"consensus/entries"},
    "consensus/head": {"consensus/entries"},
    "consensus/recovery": {"consensus/entries", "consensus/head"},
    "consensus/disk": {"consensus/entries", "consensus/raft"},
    "consensus/disk/retention": {"consensus/entries", "consensus/disk"},
    "consensus/tls": set(),
    "consensus/peers": {"consensus/entries", "consensus/raft", "consensus/tls"},
    "consensus/requests": {"consensus/entries", "consensus/raft", "consensus/head", "consensus/recovery"},
    "consensus/calls": {"consensus/peers"},
    "consensus/kept": {"consensus/entries", "consensus/head", "consensus/disk", "consensus/disk/retention",
                       "consensus/peers"},
    "consensus/formation": {"consensus/entries", "consensus/disk", "consensus/peers", "consensus/requests"},
    "consensus/offline": {"consensus/entries", "consensus/head", "consensus/recovery", "consensus/disk"},
    "supervisor/config": set(),
    "supervisor/output": set(),
    "supervisor/check": {"supervisor/config", "supervisor/process"},
    "supervisor/process": {"supervisor/config", "supervisor/output"},
    # The conductor's data flows one way: observe, fence, decide, sequencer.
    "supervisor/conductor": {"supervisor/config", "supervisor/conductor/observe", "supervisor/conductor/fence",
                             "supervisor/conductor/decide", "supervisor/conductor/sequencer"},
    "supervisor/conductor/observe": {"supervisor/config"},
    "supervisor/conductor/fence": {"supervisor/conductor/observe"},
    "supervisor/conductor/decide": {"supervisor/conductor/observe", "supervisor/conductor/fence"},
    "supervisor/conductor/sequencer": {"supervisor/conductor/observe", "supervisor/conductor/decide"},
    "rpcd/status": {"rpcd/report"},
    "rpcd/access": set(),
    "rpcd/rpc": {"rpcd/access", "rpcd/status"},
    "rpcd/metrics": {"rpcd/report", "rpcd/access", "rpcd/status", "rpcd/rpc"},
    "rpcd/fields": set(),
    "rpcd/report": {"rpcd/fields"},
    "rpcd/findings": {"rpcd/report"},
    "rpcd/status_page": {"rpcd/status", "rpcd/findings", "rpcd/report"},
    "rpcd/methods": {"rpcd/access", "rpcd/status", "rpcd/rpc", "rpcd/metrics"},
    "rpcd/relay": {"rpcd/status"},
    "rpcd/ctl": {"rpcd/access", "rpcd/fields", "rpcd/report", "rpcd/rpc"},
    "rpcd/ctl/cluster": {"rpcd/ctl", "rpcd/ctl/doctor", "rpcd/fields", "rpcd/findings", "rpcd/rpc"},
    "rpcd/ctl/doctor": {"rpcd/ctl", "rpcd/fields", "rpcd/findings", "rpcd/report"},
    "rpcd/ctl/pki": {"rpcd/ctl"},
    "rpcd/ctl/repair": {"rpcd/ctl", "rpcd/fields", "rpcd/report"},
    "rpcd/ctl/show": {"rpcd/ctl", "rpcd/fields", "rpcd/findings", "rpcd/report"},
}
# The circles. A request's handler works on its worker's state, and answers through its channels.
UPWARDS = {
    "supervisor/check": {"supervisor/process/certificate_files.h", "supervisor/check/check_kernel.h"},
    "consensus/requests": {"consensus/node.h", "consensus/dispatch_messages.h"},
    "consensus/formation": {"consensus/node.h", "consensus/dispatch_messages.h"},
    "consensus/kept": {"consensus/node.h"},
    "rpcd/methods": {"rpcd/core/rpcd.h", "rpcd/core/channels.h"},
}
# These only look and judge: they send nothing, log nothing and read no clock.
PURE = re.compile(r"supervisor/conductor/(observe|fence|decide)/")
EFFECTS = re.compile(r'#include "shared/(base/log|base/clock|ipc/\w+)\.h"')
# Their time limits stand in shared/base/time_limits.h.
DECIDES = re.compile(r"supervisor/conductor/|consensus/(head/|silent_supervisor|requests/(move_head|leader_view|ask_healthd))")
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


def check_room(room, rel, included, errors):
    target = included.rpartition("/")[0]
    if room not in MAY_KNOW or target == room or target.startswith("shared/"):
        return
    if target in MAY_KNOW[room] or included in UPWARDS.get(room, ()):
        return
    errors.append(f"{rel} includes {included}: {room}/ does not know {target}/ (MAY_KNOW in this file)")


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
                    check_room(path.parent.relative_to(ROOT).as_posix(), rel, m.group(1), errors)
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
    check_includes(errors)
    check_decisions(errors)
    check_lengths(errors)
    for e in errors:
        print(f"architecture: {e}")
    print(f"architecture: {len(errors)} violation(s)")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
