#!/usr/bin/env python3
"""Checks that CMake finds all that it needs among the files that .dockerignore leaves to the image's build."""
import fnmatch
import pathlib
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]


def is_in_context(name, rules):
    """The last rule that matches the file, or a folder above it, decides."""
    parts = pathlib.PurePath(name).parts
    is_kept = True
    for rule in rules:
        pattern = rule.lstrip("!").strip("/").split("/")
        if len(pattern) <= len(parts) and all(map(fnmatch.fnmatchcase, parts, pattern)):
            is_kept = rule.startswith("!")
    return is_kept


def main():
    rules = [line for line in (ROOT / ".dockerignore").read_text().splitlines() if line and not line.startswith("#")]
    names = subprocess.run(["git", "ls-files", "--cached", "--others", "--exclude-standard"], cwd=ROOT, check=True,
                           capture_output=True, text=True).stdout.splitlines()
    with tempfile.TemporaryDirectory() as context:
        for name in names:
            if is_in_context(name, rules) and (ROOT / name).exists():
                link = pathlib.Path(context, name)
                link.parent.mkdir(parents=True, exist_ok=True)
                link.symlink_to(ROOT / name)
        configure = ["cmake", "--preset", "release", "--log-level=ERROR"]
        return subprocess.run(configure, cwd=context, timeout=300).returncode


if __name__ == "__main__":
    sys.exit(main())
