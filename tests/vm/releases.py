"""The earlier releases, as git has them. Whatever was written against one of them must keep working."""

import pathlib
import shutil
import subprocess
import tempfile

import roots

ALL = FIRST, SECOND = "57e24bf", "ce5626a"
THIRD = "dec5e6c"  # the first with an archive
SIXTH = "1f442c2b"  # the first whose deploy installs the clients


def are_known():
    """A shallow clone or an archive does not have them."""
    try:
        for release in (*ALL, THIRD, SIXTH):
            roots.git("cat-file", "-e", f"{release}^{{commit}}")
    except subprocess.CalledProcessError:
        return False
    return True


def read(release, path):
    return roots.git("show", f"{release}:{path}").decode()


def unpack(release, target):
    target.mkdir(parents=True)
    subprocess.run(
        ["tar", "-C", target, "--no-same-owner", "-xf", "-"],
        input=roots.git("archive", release),
        check=True,
        timeout=60,
    )


def archive(release, directory):
    """Builds the release's archive on this machine. It is kept in `directory` for the next run."""
    pattern = f"{release}/*_linux_*.tar.gz"
    if not any(directory.glob(pattern)):
        with tempfile.TemporaryDirectory() as scratch:
            unpack(release, pathlib.Path(scratch, release))
            roots.run_quietly([f"{scratch}/{release}/packaging/package", "--all", directory / release],
                              f"the archive of {release}", 900)
    return next(directory.glob(pattern))


def package(release, directory, layers):
    """Builds the release's package in the system of `layers`. It is kept in `directory` for the next run."""
    deb = directory / f"{release}.deb"
    if not deb.exists():
        directory.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=directory) as scratch, roots.overlay(
            pathlib.Path(scratch), layers
        ) as root:
            unpack(release, root / "root/release")
            roots.enter(root, ["/root/release/packaging/package", "/root/out"], f"the package of {release}", 900)
            shutil.move(next((root / "root/out").glob("*.deb")), deb)
    return deb
