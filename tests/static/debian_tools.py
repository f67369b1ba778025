#!/usr/bin/env python3
"""Checks that Debian's own CMake, GCC and Python accept what they build and run: debian_tools.py

The tests use newer ones, but releases are built with these, and operators run deploy and the devnet with them.
"""
import concurrent.futures
import json
import os
import pathlib
import platform
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
ENVIRONMENT = {"PATH": "/usr/bin:/bin"}
SCRIPTS = ("packaging/deploy", "packaging/release", "packaging/check-updates", "tests/devnet/devnet.py")
SKIPPED = 77


def complain(command, directory=ROOT):
    """Returns what the shell command prints if it fails."""
    done = subprocess.run(command, shell=True, cwd=directory, env=ENVIRONMENT, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, timeout=300, check=False)
    return f"{done.stdout}failed with Debian's tools: {command}\n" if done.returncode != 0 else ""


def check_sources(build):
    if problem := complain(f"cmake -G Ninja -S '{ROOT}' -B . -DBUILD_TESTING=OFF", build):
        return [problem]
    units = json.loads((build / "compile_commands.json").read_text(encoding="utf-8"))
    # The release build compiles some files again for the tests, and the build generates a few others.
    commands = {unit["file"]: unit["command"] for unit in reversed(units)
                if pathlib.Path(unit["file"]).is_relative_to(ROOT)}
    with concurrent.futures.ThreadPoolExecutor(os.process_cpu_count()) as pool:
        return list(pool.map(lambda command: complain(f"{command} -fsyntax-only", build), commands.values()))


def main():
    if platform.freedesktop_os_release()["ID"] != "debian":
        print("skipped: this is not Debian")
        return SKIPPED
    with tempfile.TemporaryDirectory(prefix="op-conductor-test-") as build:
        problems = check_sources(pathlib.Path(build))
    problems += [complain(f"python3 -B {script} --help") for script in SCRIPTS]
    print("".join(problems) or "Debian's tools: no finding")
    return 1 if any(problems) else 0


if __name__ == "__main__":
    sys.exit(main())
