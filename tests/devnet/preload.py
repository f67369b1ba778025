"""Preloads a shared library into a conductor's processes. The supervisor starts its workers with a clean environment,
so small scripts with the workers' names set it again."""
import pathlib
import shlex
import shutil
import subprocess

WORKERS = ("op-conductor-consensus", "op-conductor-healthd", "op-conductor-rpcd", "op-conductor-relay")


def build(source, directory):
    """Compiles `source` to a shared library in `directory`, unless it is there. Returns its path."""
    library = pathlib.Path(directory) / f"{pathlib.Path(source).stem}.so"
    if not library.exists():
        subprocess.run(["cc", "-D_GNU_SOURCE", "-std=c23", "-shared", "-fPIC", "-O1", "-o", library, source], check=True,
                       timeout=60)
    return library


class Clock:
    """The wall clock of one node's conductor, which may be set while it runs (see tests/scenarios/clock_shift.c)."""

    def __init__(self, bin_dir, directory):
        directory = pathlib.Path(directory)
        directory.mkdir(parents=True)
        self.file = directory / "clock"
        self.set(0)
        library = build(pathlib.Path(__file__).resolve().parents[1] / "scenarios/clock_shift.c", directory)
        self.env = {"LD_PRELOAD": str(library), "OC_CLOCK_FILE": str(self.file)}
        self.bin_dir = executables(bin_dir, directory / "bin", self.env)

    def set(self, seconds):
        """Sets the clock so many seconds ahead of the true time."""
        with open(self.file, "r+b" if self.file.exists() else "wb") as f:
            f.write(f"{seconds:<32d}".encode())


def executables(bin_dir, directory, env):
    """A copy of bin_dir whose workers start with this environment."""
    directory, bin_dir = pathlib.Path(directory), pathlib.Path(bin_dir).resolve()
    directory.mkdir(parents=True)
    settings = " ".join(f"{name}={shlex.quote(value)}" for name, value in env.items())
    for path in bin_dir.iterdir():
        if path.name in WORKERS:
            script = directory / path.name
            script.write_text(f"#!/bin/sh\n{settings} exec {shlex.quote(str(path))}\n")
            script.chmod(0o755)
        elif path.is_file():
            shutil.copy2(path, directory / path.name)
    return directory
