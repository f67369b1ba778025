"""The earlier releases, as git has them. Whatever was written against one of them must keep working."""

import pathlib
import shutil
import subprocess
import tempfile

import roots

ALL = FIRST, SECOND = "57e24bf", "ce5626a"


def are_known():
    """A shallow clone or an archive does not have them."""
    try:
        for release in ALL:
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
