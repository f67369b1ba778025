"""packaging/package --all warns of outdated libraries, and succeeds anyway. Stand-ins replace the build and apt."""
import os
import pathlib
import platform
import shutil
import subprocess

import pytest

PACKAGING = pathlib.Path(__file__).resolve().parents[2] / "packaging"
SYSTEM = platform.freedesktop_os_release()
pytestmark = pytest.mark.skipif(SYSTEM["ID"] != "debian" or "VERSION_ID" not in SYSTEM, reason="needs a stable Debian")

STAND_INS = {
    "packaging/install-deps": "",
    "bin/cmake": """mkdir -p build/package-tree
echo 'set(CPACK_DEBIAN_PACKAGE_VERSION "1+2")' > build/package-tree/CPackConfig.cmake""",
    "bin/cpack": "touch op-conductor_1+2.deb",
    "bin/apt-get": """case $* in *update) exit "$UPDATE_CODE" ;; esac
for suite in $CODENAME $CODENAME-security; do
    echo "$suite $(dpkg --print-architecture) $PWD/a_main_binary-all"
done""",
}
MAKE_ARCHIVE = """import pathlib, sys, debian_parts
version, arch, out = sys.argv[3:]
sbom = debian_parts.make_sbom(version, [debian_parts.describe("dpkg")])
pathlib.Path(out, f"op-conductor_{version}_linux_{arch}.cdx.json").write_text(sbom)
"""


def package(tree, offered, expiry_year=2999, update_code=0):
    """Returns what it prints to stderr if dpkg is the only bundled package, and apt offers that version of it."""
    for name in "packaging/debian", "bin":
        (tree / name).mkdir(parents=True)
    for name in "package", "check-updates", "debian_parts.py", "debian/changelog.in":
        shutil.copy(PACKAGING / name, tree / "packaging" / name)
    program = tree / "packaging/package"
    program.write_text(program.read_text().replace("\nPATH=", f"\nPATH={tree}/bin:"))
    for name, script in STAND_INS.items():
        (tree / name).write_text(f"#!/bin/sh\n{script}\n")
        (tree / name).chmod(0o755)
    (tree / "packaging/make-archive").write_text(MAKE_ARCHIVE)
    (tree / "a_main_binary-all").write_text(f"Package: dpkg\nVersion: {offered}\n")
    (tree / "a_Release").write_text(f"Valid-Until: 1 Jan {expiry_year} 00:00:00 UTC\n")
    variables = {"PATH": f"{tree}/bin:{os.environ['PATH']}", "CODENAME": SYSTEM["VERSION_CODENAME"],
                 "UPDATE_CODE": str(update_code)}
    done = subprocess.run([tree / "packaging/package", "--all"], cwd=tree, env=variables, capture_output=True,
                          text=True, timeout=120, check=False)
    assert done.returncode == 0 and done.stdout.endswith(".deb\n"), done.stdout + done.stderr
    return done.stderr


def test_package_warns_of_a_pending_update(tmp_path):
    said = package(tmp_path, "99:1")
    assert "warning: 1 of 1 bundled packages" in said and "older than 99:1" in said


def test_package_does_not_warn_of_current_libraries(tmp_path):
    installed = subprocess.check_output(["dpkg-query", "-Wf", "${Version}", "dpkg"], text=True, timeout=60)
    said = package(tmp_path, installed)
    assert "no update is pending" in said and "warning" not in said


@pytest.mark.parametrize("fault", [{"update_code": 100}, {"expiry_year": 2001}], ids=["offline", "stale_mirror"])
def test_package_succeeds_without_current_lists(tmp_path, fault):
    assert "warning: cannot tell whether" in package(tmp_path, "99:1", **fault)
