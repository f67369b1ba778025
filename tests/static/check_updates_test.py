#!/usr/bin/env python3
"""Tests packaging/check-updates with the real apt and repositories in a temporary directory, and the SBOM's sources."""
import email.utils
import hashlib
import json
import os
import pathlib
import platform
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
from unittest import mock

PACKAGING = pathlib.Path(__file__).resolve().parents[2] / "packaging"
sys.path.insert(0, str(PACKAGING))
import debian_parts  # noqa: E402

SYSTEM = platform.freedesktop_os_release()
ARCHES = ("amd64", "arm64")
DAY_S = 86400


class CheckUpdates(unittest.TestCase):
    def setUp(self):
        self.dir = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.dir.chmod(0o755)
        for name in "sources.list.d", "apt.conf.d", "preferences.d":
            (self.dir / name).mkdir()
        (self.dir / "config").write_text(f'Dir::Etc "{self.dir}";\nDir::State::status "/dev/null";\n')
        self.publish("", {"libfoo": "1.9-1"})
        self.publish("-security", {"other": "1"})

    def publish(self, suffix, versions, arches=ARCHES, valid_s=DAY_S):
        suite = SYSTEM["VERSION_CODENAME"] + suffix
        top = self.dir / "repo/dists" / suite
        release = [f"Codename: {suite}", "Components: main", f"Architectures: {' '.join(arches)}",
                   f"Date: {email.utils.formatdate(time.time() - 7 * DAY_S, usegmt=True)}"]
        if valid_s:
            release.append(f"Valid-Until: {email.utils.formatdate(time.time() + valid_s, usegmt=True)}")
        release.append("SHA256:")
        for arch in arches:
            index = "".join(f"Package: {name.removesuffix(f':{arch}')}\nArchitecture: {arch}\nVersion: {version}\n\n"
                            for name, version in versions.items() if name.partition(":")[2] in ("", arch)).encode()
            path = top / f"main/binary-{arch}/Packages"
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(index)
            release.append(f" {hashlib.sha256(index).hexdigest()} {len(index)} {path.relative_to(top)}")
        (top / "Release").write_text("\n".join(release) + "\n")
        (self.dir / f"sources.list.d/debian{suffix}.list").write_text(
            f"deb [trusted=yes check-valid-until=no] copy:{self.dir}/repo {suite} main\n")

    def sbom(self, version="1.9-1", arch="amd64", release=SYSTEM.get("VERSION_ID")):
        path = self.dir / f"{arch}.cdx.json"
        purl = f"pkg:deb/debian/libfoo@{version}?arch={arch}&distro=debian-{release}"
        path.write_text(debian_parts.make_sbom("1", [{"name": "libfoo", "version": version, "purl": purl}]))
        return path

    def expect(self, code, pattern, *arguments):
        done = subprocess.run([sys.executable, PACKAGING / "check-updates", *arguments], capture_output=True, text=True,
                              env={**os.environ, "APT_CONFIG": str(self.dir / "config")}, timeout=120, check=False)
        self.assertRegex(done.stdout + done.stderr, pattern)
        self.assertEqual(done.returncode, code)

    def test_a_new_security_update_is_refused_until_it_is_bundled(self):
        self.expect(0, "checked: 1", self.sbom())
        self.publish("-security", {"libfoo": "1.10-1"})
        for arch in *ARCHES, "all":
            self.expect(1, rf"libfoo:{arch} 1.9-1 is older than 1.10-1 in \w+-security\n.*apt-get upgrade",
                        self.sbom(arch=arch))
        self.expect(0, "checked: 1", self.sbom("1.10-1"))

    def test_an_update_for_one_architecture(self):
        self.publish("-security", {"other": "1", "libfoo:arm64": "1.9-1+b1"})
        self.expect(1, "1 of 2 .*\n  libfoo:arm64", *(self.sbom(arch=arch) for arch in ARCHES))

    def test_a_fix_in_a_point_release(self):
        self.expect(1, "older than 1.9-1", self.sbom("1.8-1"))

    def test_backports_count_only_for_a_backport(self):
        self.expect(2, r"no packages of \w+-backports", self.sbom("2-1~bpo1"))
        self.publish("-backports", {"libfoo": "2-1~bpo2"})
        self.expect(0, "checked: 1", self.sbom())
        self.expect(1, "older than 2-1~bpo2", self.sbom("2-1~bpo1"))

    def test_a_version_that_debian_lacks(self):
        self.expect(1, "updates are unknown", self.sbom("3-local"))

    def test_an_installed_package(self):
        self.publish("-security", {"dpkg": "99:1"})
        self.expect(1, "dpkg:.* older than 99:1", "--installed=dpkg")

    def test_a_missing_or_empty_security_source(self):
        self.publish("-security", {"other": "1"}, arches=["amd64"])
        self.expect(2, "-security for arm64", self.sbom(arch="arm64"))
        self.publish("-security", {})
        self.expect(2, "-security for amd64", self.sbom())
        (self.dir / "sources.list.d/debian-security.list").unlink()
        self.expect(2, "-security for amd64", self.sbom())

    def test_a_stale_mirror(self):
        for valid_s in -DAY_S, None:
            self.publish("-security", {"other": "1"}, valid_s=valid_s)
            self.expect(2, "current security mirror", self.sbom())

    def test_a_failed_download(self):
        shutil.rmtree(self.dir / "repo")
        self.expect(2, "apt-get update failed", self.sbom())

    def test_input_that_cannot_be_checked(self):
        self.expect(2, "name an SBOM")
        self.expect(2, "its Debian release", self.sbom(release="9"))
        for content in {"components": []}, {"components": [{}]}, []:
            (self.dir / "bad").write_text(json.dumps(content))
            self.expect(2, "pass a .cdx.json", self.sbom(), self.dir / "bad")


class Sources(unittest.TestCase):
    def test_a_binary_rebuild_names_the_version_of_its_source(self):
        with mock.patch.object(debian_parts, "output_of", return_value="libgmp10 2:6+dfsg-1+b2 arm64 gmp 2:6+dfsg-1"):
            [source] = debian_parts.describe("libgmp10")["properties"]
        self.assertEqual(source, {"name": "op-conductor:debian-source", "value": "gmp=2:6+dfsg-1"})


if __name__ == "__main__":
    if SYSTEM["ID"] != "debian" or "VERSION_ID" not in SYSTEM:
        print("skipped: releases are built only on a stable Debian")
        sys.exit(77)
    unittest.main()
