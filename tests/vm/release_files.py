"""The files of a release, and a simulated op-node for machines that have no library for it."""
import pathlib
import platform
import re
import shutil
import subprocess

import roots

SIMULATOR = roots.ROOT / "build/release/bin/op-node-sim"
ARCHES = {"x86_64": "amd64", "aarch64": "arm64"}
ARCH = ARCHES[platform.machine()]


class Files:
    def __init__(self, directory, suite):
        self.directory, self.suite = directory.resolve(), suite
        self.archives = sorted(self.directory.glob("*_linux_*.tar.gz"))
        assert self.archives, f"{directory} has no archive"

    def one(self, *patterns):
        for pattern in patterns:
            for path in self.directory.glob(pattern):
                return path
        raise RuntimeError(f"{self.directory} has no {patterns[0]}")

    @property
    def archive(self):
        return self.one(f"*_linux_{ARCH}.tar.gz")

    @property
    def rpm(self):
        return self.one(f"*.{platform.machine()}.rpm")

    @property
    def deb(self):
        number = roots.CODENAMES[self.suite].split()[1]
        return self.one(f"*_debian{number}_{ARCH}.deb", f"*.[0-9]_{ARCH}.deb")


def unpack(archive, target):
    target.mkdir(parents=True)
    subprocess.run(["tar", "-xzf", archive, "-C", target, "--strip-components=1"], check=True, timeout=60)
    return target


def add_simulator(root):
    place = pathlib.Path("/opt/simulator")
    inside = root / "opt/simulator"
    inside.mkdir(parents=True)
    libraries = re.findall(r"(/\S+) \(0x", roots.run_quietly(["ldd", SIMULATOR], "ldd", 60))
    for path in [SIMULATOR, *libraries]:
        shutil.copy(path, inside)
    loader = next(pathlib.Path(path).name for path in libraries if "/ld-linux" in path)
    script = root / "usr/local/bin/op-node-sim"
    script.write_text(f'#! /bin/sh\nexec {place / loader} --library-path {place} {place}/op-node-sim "$@"\n')
    script.chmod(0o755)
