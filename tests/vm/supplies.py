"""Prepares what the plays need: the machines' systems, and the files of this checkout and of the previous release.

Each is made once, and kept in the work directory for later and concurrent runs. All of this needs the network, which
the machines do not have.
"""
import contextlib
import fcntl
import functools
import hashlib
import pathlib
import shutil
import tempfile
import time

import release_files
import releases
import roots

BUILD_MAX_S = 1800
APT_INSTALL = ("apt-get update; DEBIAN_FRONTEND=noninteractive apt-get -y -o APT::Sandbox::User=root "
               "--no-install-recommends install")


@contextlib.contextmanager
def locked(path):
    path.parent.mkdir(parents=True, exist_ok=True)
    with open(path, "w") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        yield


def digest(*parts):
    return hashlib.sha256(b"\0".join(parts)).hexdigest()[:12]


def describe_checkout():
    """The programs name their commit, so each commit has its own files."""
    untracked = roots.git("ls-files", "-o", "--exclude-standard", "-z").decode().split("\0")
    paths = [path for name in untracked if (path := roots.ROOT / name).is_file()]
    changes = roots.git("diff", "--binary", "HEAD")
    return digest(roots.git("rev-parse", "HEAD"), changes, *(path.read_bytes() for path in paths))


class Supplies:
    """A play names the attributes that it needs."""

    def __init__(self, work, suite, given_files, programs):
        self.work, self.suite, self.given_files, self.programs = work, suite, given_files, programs

    def keep(self, name, make):
        """The name must change with the contents, because another run may be using what an earlier one has made."""
        directory = self.work / name
        with locked(self.work / f"{name}.lock"):
            if not directory.exists():
                print(f"== preparing {directory}", flush=True)
                start = time.monotonic()
                with tempfile.TemporaryDirectory(dir=self.work) as scratch:
                    make(pathlib.Path(scratch, "result"))
                    pathlib.Path(scratch, "result").rename(directory)
                print(f"   {time.monotonic() - start:.0f} s", flush=True)
        return directory

    def system(self, kind, packages, backports):
        return self.keep(f"{self.suite}-{kind}-{digest(packages.encode())}",
                         lambda result: roots.make_base(result, self.suite, packages, backports))

    def layer(self, kind, lower, script, *files):
        """Returns the layers of a system in which a script has run. It finds `files` in /root."""
        def make(result):
            with roots.overlay(result.parent, lower, result) as root:
                for path, name in files:
                    shutil.copy(path, root / "root" / name)
                roots.enter(root, ["sh", "-ec", script], f"the layer {kind}", BUILD_MAX_S)

        recipe = digest(f"{lower}{script}".encode(), *(path.read_bytes() for path, _ in files))
        return [self.keep(f"{self.suite}-{kind}-{recipe}", make), *lower]

    @functools.cached_property
    def plain(self):
        """A system that has ssh, and none of op-conductor's libraries."""
        return [self.system("plain", f"{roots.MACHINE},openssh-server,sudo", backports=False)]

    @functools.cached_property
    def with_libraries(self):
        return [self.system("libraries", f"{roots.MACHINE},{roots.LIBRARIES[self.suite]}", backports=False)]

    def with_package(self, deb):
        """apt must find the package's libraries without backports."""
        return self.layer("apt", self.plain, f"grep -r backports /etc/apt/sources.list* && exit 1; "
                                             f"{APT_INSTALL} /root/ours.deb", (deb, "ours.deb"))

    @functools.cached_property
    def with_deb(self):
        return self.with_package(self.files.deb)

    @functools.cached_property
    def with_previous_deb(self):
        return self.with_package(self.previous.one("*.deb"))

    @functools.cached_property
    def with_dnf(self):
        return self.layer("dnf", self.plain, f"{APT_INSTALL} dnf rpm")

    @functools.cached_property
    def with_cloud_init(self):
        return self.layer("cloud", self.plain, f"{APT_INSTALL} cloud-init")

    @functools.cached_property
    def files(self):
        def make(result):
            with locked(roots.ROOT / "build/package-tree.lock"):
                roots.run_quietly([roots.ROOT / "packaging/package", "--all", result], "packaging/package", BUILD_MAX_S)

        return release_files.Files(self.given_files or self.keep(f"files-{describe_checkout()}", make), self.suite)

    @property
    def archive(self):
        return self.files.archive

    @functools.cached_property
    def previous(self):
        def make(result):
            releases.unpack(releases.PREVIOUS, tree := result.parent / "tree")
            roots.run_quietly([tree / "packaging/package", "--all", result], "the previous release", BUILD_MAX_S)

        return release_files.Files(self.keep(f"files-{releases.PREVIOUS}", make), self.suite)

    @property
    def previous_archive(self):
        return self.previous.archive

    @functools.cached_property
    def debs(self):
        """Builds the package, a newer one, and the captured workers, in a system with only what install-deps names."""
        def make(result):
            builder = self.layer("builder", self.with_libraries, "/root/install-deps --package",
                                 (roots.ROOT / "packaging/install-deps", "install-deps"))
            with roots.overlay(result.parent, builder) as root:
                roots.copy_checkout(root / "root/checkout")
                roots.enter(root, ["sh", "-ec", "cd /root/checkout; packaging/package /root/result/first; "
                                   "packaging/package --build 2 /root/result/newer; "
                                   "cp -r build/package-tree/tests/captured /root/result"], "the build", BUILD_MAX_S)
                shutil.copytree(root / "root/result", result)

        return self.keep(f"{self.suite}-debs-{describe_checkout()}", make)
