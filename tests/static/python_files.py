#!/usr/bin/env python3
"""Checks the Python files that python_exempt.txt does not list: python_files.py [ROOT of the files]

All must pass flake8. Those outside tests/ must also pass mypy --strict.
"""
import os
import pathlib
import re
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
EXEMPT = "tests/static/python_exempt.txt"
# -I keeps the user's modules out.
PYTHON = [str(ROOT / "tests/python"), "-I"]
NOT_SOURCES = (".git", "build", "devnet")  # at the top only


def is_python(path):
    if path.suffix in (".py", ".pyi"):
        return True
    with path.open("rb") as file:
        return re.match(rb"#!.*\bpython", file.readline(200)) is not None


def python_files(root):
    """Does not ask git, so that a tree without history gets the same check."""
    for folder, folders, names in os.walk(root):
        if folder == str(root):
            folders[:] = [name for name in folders if name not in NOT_SOURCES]
        paths = (pathlib.Path(folder, name) for name in names)
        yield from (path.relative_to(root).as_posix() for path in paths if path.is_file() and is_python(path))


def complaints(root, tool, *arguments, **variables):
    """What the tool says if it fails."""
    done = subprocess.run([*PYTHON, "-m", tool, *arguments], cwd=root, capture_output=True, text=True, timeout=600,
                          check=False, env={**os.environ, **variables})
    return [f"{tool} failed:\n{done.stdout}{done.stderr}"] if done.returncode != 0 else []


def check(root):
    # Also if there is no file for a tool: it must not be missed only when the first one comes.
    missing = [tool for tool in ("flake8", "mypy") if complaints(root, tool, "--version")]
    if missing:
        return [f"{tool} is missing: delete build/venv, and run this again" for tool in missing]
    lines = (root / EXEMPT).read_text(encoding="utf-8").splitlines()
    exempt = {line for line in lines if line and not line.startswith("#")}
    found = set(python_files(root))
    # Or a new file of that name would go unchecked.
    errors = [f"{name} is gone: remove it from {EXEMPT}" for name in sorted(exempt - found)]
    checked = sorted(found - exempt)
    if checked:
        errors += complaints(root, "flake8", f"--config={ROOT / '.flake8'}", "--jobs=1", "--", *checked)
    with tempfile.TemporaryDirectory(prefix="op-conductor-mypy-") as cache:
        for name in (name for name in checked if not name.startswith("tests/")):
            # One at a time, because mypy gives all scripts the same module name. What a file imports may be exempt.
            errors += complaints(root, "mypy", "--strict", "--config-file=", "--follow-imports=silent",
                                 f"--cache-dir={cache}", name, MYPYPATH=os.path.dirname(name))
    return errors


def main():
    errors = check(pathlib.Path(sys.argv[1]).resolve() if len(sys.argv) > 1 else ROOT)
    print("\n".join(errors) or "Python: no finding")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
