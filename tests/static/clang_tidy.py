#!/usr/bin/env python3
"""Runs clang-tidy over all C files that clang_tidy_exempt.txt does not list: clang_tidy.py BUILD_DIR

The analyzer takes several minutes, so ~/.cache/op-conductor/clang-tidy remembers what has passed, in any checkout.
A file is checked again when it changes, or one of its headers, its flags, the checks or clang-tidy.
"""
import concurrent.futures
import contextlib
import hashlib
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
FOLDERS = ("supervisor", "consensus", "healthd", "rpcd", "shared", "packaging", "tests")
EXEMPT = "tests/static/clang_tidy_exempt.txt"
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache", "op-conductor/clang-tidy")
UNUSED_RECORD_S = 30 * 86400
# It overrides GCC's -std=c23, which Debian 12's clang knows only by this name.
STANDARD = "-std=c2x"
# The analyzer walks through a large heap. It is a fifth faster if malloc takes that in large steps and huge pages.
TUNABLES = "glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864:glibc.malloc.mmap_threshold=33554432"


def read_exempt(root):
    lines = (root / EXEMPT).read_text(encoding="utf-8").splitlines()
    return {root / line for line in lines if line and not line.startswith("#")}


def list_checked_test_files(root, pattern):
    return sorted(set((root / "tests").rglob(pattern)) - read_exempt(root))


def list_units(root, build):
    """Some tests compile a file once more. Only other macros make it other code."""
    first, exempt = {}, read_exempt(root)
    for entry in json.loads((build / "compile_commands.json").read_text(encoding="utf-8")):
        path = pathlib.Path(entry["file"])
        if path not in exempt and any(path.is_relative_to(root / folder) for folder in FOLDERS):
            first.setdefault((entry["file"], *sorted(re.findall(r" -[DU]\S+", entry["command"]))), entry)
    # This build has no command for a fuzz target, a library that a test compiles itself, or a header.
    compiled = {file for file, *_ in first}
    for file in (str(path) for path in list_checked_test_files(root, "*.[ch]") if str(path) not in compiled):
        command = shlex.join(["cc", "-xc", "-std=c23", "-D_GNU_SOURCE", f"-I{root}", "-o", "unused.o", "-c", file])
        first[(file,)] = {"directory": str(build), "file": file, "command": command}
    return list(first.values())


def header_filter(root):
    """A new test may include an exempt header, whose findings must not count against it."""
    product = "|".join(folder for folder in FOLDERS if folder != "tests")
    of_tests = [re.escape(str(path)) for path in list_checked_test_files(root, "*.h")]
    return "^(" + "|".join([rf"{re.escape(str(root))}/({product})/.*\.h", *of_tests]) + ")$"


def flags_of(unit):
    words = shlex.split(unit["command"])[1:]
    output = words.index("-o")
    return [word for word in words[:output] + words[output + 2:] if word not in ("-c", unit["file"])]


def fingerprint(root, paths):
    """Files of the checkout get relative names, so that another checkout is compared by its own files."""
    found = (pathlib.Path(os.path.normpath(root / path)) for path in paths)
    return {str(path).removeprefix(f"{root}/"): hashlib.sha256(path.read_bytes()).hexdigest() if path.exists() else None
            for path in found}


def has_passed(root, record):
    try:
        known = json.loads(record.read_text(encoding="utf-8"))
    except (OSError, ValueError):
        return False
    return known == fingerprint(root, known)


def check_unit(root, cache, unit, shown_headers):
    """Returns the findings, or None if it has passed before."""
    program, checks = shutil.which("clang-tidy"), root / ".clang-tidy"
    name = shlex.join([unit["file"], *flags_of(unit)]).replace(str(root), "")
    record = cache / hashlib.sha256(name.encode()).hexdigest()
    if has_passed(root, record):
        record.touch()
        return None
    headers, begin = record.with_suffix(f".{os.getpid()}.d"), time.time()
    done = subprocess.run([program, "-quiet", f"--config-file={checks}", f"--header-filter={shown_headers}",
                           unit["file"], "--", *flags_of(unit), STANDARD, f"-Wp,-MD,{headers}"],
                          cwd=unit["directory"], check=False, capture_output=True, text=True,
                          env={**os.environ, "GLIBC_TUNABLES": TUNABLES})
    if done.returncode != 0:
        return f"{done.stdout}{done.stderr}{unit['file']}: clang-tidy ended with {done.returncode}\n"
    names = shlex.split(headers.read_text(encoding="utf-8").replace("\\\n", " "))[1:]
    headers.unlink()
    inputs = fingerprint(root, [program, checks, __file__, *[pathlib.Path(unit["directory"], name) for name in names]])
    if all((root / path).stat().st_mtime < begin for path in inputs):  # else one was edited meanwhile
        record.write_text(json.dumps(inputs), encoding="utf-8")
    return ""


def note_progress(done, count):
    """tests/check shows this note while ctest holds back the output."""
    if directory := os.environ.get("OC_PROGRESS_DIR"):
        pathlib.Path(directory, "static.clang_tidy").write_text(f"{done} of {count} files", encoding="utf-8")


def check(root, build, cache, progress=lambda done, count: None):
    """Returns the findings, and how many files were checked anew."""
    cache.mkdir(parents=True, exist_ok=True)
    for record in cache.iterdir():
        with contextlib.suppress(FileNotFoundError):  # Another checkout uses the cache, too.
            if record.stat().st_mtime < time.time() - UNUSED_RECORD_S:
                record.unlink()
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        units, shown_headers, anew = list_units(root, build), header_filter(root), []
        for done, result in enumerate(pool.map(lambda unit: check_unit(root, cache, unit, shown_headers), units), 1):
            progress(done, len(units))
            if result is not None:
                anew.append(result)
    # Otherwise a new file of that name would go unchecked.
    gone = [f"{path} is gone: remove it from {EXEMPT}\n" for path in sorted(read_exempt(root)) if not path.exists()]
    return "".join(anew + gone), len(anew)


def main():
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    if not shutil.which("clang-tidy"):
        sys.exit("clang-tidy is missing: packaging/install-deps --tests")
    build = pathlib.Path(sys.argv[1]).resolve()
    if str(ROOT) not in (build / "compile_commands.json").read_text(encoding="utf-8"):
        sys.exit(f"{build} compiles no file of {ROOT}")
    count = len(list_units(ROOT, build))
    findings, anew = check(ROOT, build, CACHE, note_progress)
    print(findings or f"clang-tidy: no finding in {count} files, of which {count - anew} had passed before")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
