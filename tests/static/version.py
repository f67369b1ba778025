#!/usr/bin/env python3
"""Checks that --version names the commit, wherever the sources come from.

It builds a small program with the project's own lines of CMake, in repositories that it makes itself.
"""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
ENVIRONMENT = {"PATH": os.environ["PATH"], "GIT_CONFIG_GLOBAL": "/dev/null", "GIT_CONFIG_SYSTEM": "/dev/null"}
NOBODY = 65534


def run(directory, *command, **variables):
    done = subprocess.run(
        command, cwd=directory, env=ENVIRONMENT | variables, capture_output=True, text=True, timeout=120, check=False
    )
    if done.returncode != 0:
        raise RuntimeError(f"{command} failed:\n{done.stdout}{done.stderr}")
    return done.stdout.strip()


def commit(tree):
    run(
        tree,
        "git",
        "-c",
        "user.name=a",
        "-c",
        "user.email=a@example.org",
        "commit",
        "--all",
        "--allow-empty",
        f"--message={tree}",
    )
    return run(tree, "git", "rev-parse", "HEAD")[:7]


def make_project(tree):
    (tree / "packaging").mkdir(parents=True)
    for name in (".gitattributes", "packaging/version.cmake"):
        shutil.copy(ROOT / name, tree / name)
    (tree / "packaging/archived-commit").write_text("$Format:%H$\n", encoding="utf-8")
    lines = re.search(
        r"^set\(OC_VERSION_HEADER .*?^endfunction\(\)",
        (ROOT / "CMakeLists.txt").read_text(encoding="utf-8"),
        re.M | re.S,
    )[0]
    (tree / "CMakeLists.txt").write_text(
        f"cmake_minimum_required(VERSION 3.25)\nproject(a VERSION 1.2.3 LANGUAGES C)\n{lines}\n"
        "add_executable(a main.c other.c)\noc_define_version(a main.c)\n",
        encoding="utf-8",
    )
    (tree / "main.c").write_text(
        "#include <stdio.h>\nint main(void) { return puts(OC_VERSION) < 0; }\n", encoding="utf-8"
    )
    (tree / "other.c").write_text("int other;\n", encoding="utf-8")
    run(tree, "git", "init")
    run(tree, "git", "add", ".")


def expect(what, got, wanted):
    assert got == wanted, f"{what}: {got}, not {wanted}"


def check_builds(tree):
    def build():
        said = run(tree, "cmake", "--build", "build")
        return run(tree, tree / "build/a"), sorted(re.findall(r"Building C object \S*/(\w+\.c)", said))

    first = commit(tree)
    run(tree, "cmake", "-G", "Ninja", "-B", "build")
    expect("the first build", build(), (f"v1.2.3+{first}", ["main.c", "other.c"]))
    expect("a build without a change", build(), (f"v1.2.3+{first}", []))
    (tree / "other.c").write_text("int another;\n", encoding="utf-8")
    expect("a changed file", build(), (f"v1.2.3+{first}.dirty", ["main.c", "other.c"]))
    second = commit(tree)
    expect("a new commit", build(), (f"v1.2.3+{second}", ["main.c"]))
    return second


def look_up(tree, **variables):
    with tempfile.TemporaryDirectory() as scratch:
        run(
            tree,
            shutil.which("cmake"),
            f"-DSOURCE={tree}",
            "-DVERSION=1.2.3",
            f"-DOUTPUT={scratch}/h",
            "-P",
            "packaging/version.cmake",
            **variables,
        )
        return re.fullmatch(
            r'#define OC_VERSION "v1\.2\.3\+(.*)"\n', pathlib.Path(scratch, "h").read_text(encoding="utf-8")
        )[1]


def check_origins(tree, head):
    archive, copy, worktree = tree / "archive", tree / "copy", tree.parent / "worktree"
    run(tree, "sh", "-ec", "git archive --prefix=archive/ HEAD | tar -x")
    shutil.copytree(tree / "packaging", copy / "packaging")
    newer = commit(tree)
    expect("an archive inside another repository", look_up(archive), head)
    expect("a plain copy inside another repository", look_up(copy), "unknown")
    expect("a given commit", look_up(copy, OC_COMMIT="0123456789"), "0123456")
    try:
        raise AssertionError(f"a name is taken for a commit: {look_up(copy, OC_COMMIT='main')}")
    except RuntimeError as e:
        assert "OC_COMMIT=main is no commit" in str(e), e

    run(tree, "git", "worktree", "add", worktree)
    own = commit(worktree)
    expect("a worktree", look_up(worktree), own)
    for branches in ("loose", "packed"):
        expect(f"no git, {branches} branches", look_up(tree, PATH="/nowhere"), newer)
        expect(f"no git, {branches} branches, a worktree", look_up(worktree, PATH="/nowhere"), own)
        run(tree, "git", "pack-refs", "--all")
    run(tree, "git", "checkout", "--detach", head)
    expect("no git, no branch", look_up(tree, PATH="/nowhere"), head)

    if os.geteuid() != 0:
        print("skipped: the checkout of another user, because that needs root")
        return
    (tree / "other.c").write_text("int third;\n", encoding="utf-8")
    run(tree, "chown", "-R", str(NOBODY), ".")
    expect("the checkout of another user", look_up(tree), f"{head}.dirty")
    expect("files that root has left there", run(tree, "find", ".", "-user", "0"), "")


def check_numbers():
    version = re.search(
        r"^project\(op-conductor VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text(encoding="utf-8"), re.M
    )[1]
    expect(
        "the chart's version",
        re.search(r"^version: (\S+)", (ROOT / "packaging/helm/Chart.yaml").read_text(encoding="utf-8"), re.M)[1],
        version,
    )
    if (ROOT / ".git").exists():
        expect(
            "packaging/archived-commit",
            (ROOT / "packaging/archived-commit").read_text(encoding="utf-8"),
            "$Format:%H$\n",
        )


def main():
    with tempfile.TemporaryDirectory() as scratch:
        tree = pathlib.Path(scratch, "a checkout")
        try:
            check_numbers()
            make_project(tree)
            check_origins(tree, check_builds(tree))
        except (AssertionError, RuntimeError) as e:
            print(e)
            return 1
    print("the version names the commit")
    return 0


if __name__ == "__main__":
    sys.exit(main())
