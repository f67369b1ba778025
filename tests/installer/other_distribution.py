"""Outside Debian 12 and 13, packaging/install-deps installs what apt offers, and names exactly what is missing.

The distributions are simulated: os-release, the package managers and the results of the probes are fakes.
"""
import os
import pathlib
import shutil
import subprocess
import tempfile

import pytest

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / "packaging/install-deps"
UBUNTU = 'ID=ubuntu\nID_LIKE=debian\nVERSION_ID="24.04"\n'
LIBRARIES = {"libuv": "libuv1-dev", "libcjson": "libcjson-dev", "raft": "libraft-dev=0.22.1-1"}


class System:
    """A system that lacks LIBRARIES until its apt-get has installed them."""

    def __init__(self, parent, os_release, offers=(), user=0):
        self.dir = pathlib.Path(tempfile.mkdtemp(dir=parent))
        (self.dir / "os-release").write_text(os_release)
        lines = (f"{name} | {version} | file:/mirror Packages\n" for name, version in offers)
        (self.dir / "offers").write_text("".join(lines))
        (self.dir / "installed").write_text("")
        lacks = "".join(f"{name}) exec grep -qx {package} installed ;; " for name, package in LIBRARIES.items())
        self.add("pkg-config", f'case $2 in {lacks}esac; exec {shutil.which("pkg-config")} "$@"')
        self.add("id", f"echo {user}")
        self.add("dnf", "touch called")
        self.add("apt-cache", '[ "$1" != madison ] || grep "^$2 " offers')
        self.add("apt-get", """touch called
            case " $* " in *" install "*) ;; *) exit 0 ;; esac
            while [ "$1" != --no-install-recommends ]; do shift; done; shift
            for p; do grep -q "^${p%=*} " offers || { echo "E: Unable to locate package $p"; exit 100; }; done
            printf '%s\\n' "$@" >> installed""")

    def add(self, name, text):
        (self.dir / name).write_text(f"#! /bin/sh\ncd {self.dir}\n{text}\n")
        (self.dir / name).chmod(0o755)

    def run(self, *command):
        enter = ["unshare", "-rm", "sh", "-ec", 'mount --bind "$0" /etc/os-release; exec "$@"', self.dir / "os-release"]
        return subprocess.run([*enter, *command], capture_output=True, text=True, timeout=60,
                              env={**os.environ, "PATH": f"{self.dir}:{os.environ['PATH']}"})

    def lacks(self, *options):
        """Runs the script, which must fail. Returns the first word of each thing that it lacks, and the message."""
        done = self.run(SCRIPT, *options)
        assert done.returncode == 1 and "tar.gz" in done.stderr, done
        lines = done.stderr.partition("lacks:\n")[2].splitlines()
        count = next(i for i, line in enumerate(lines) if not line.startswith(" "))
        return [line.split()[0] for line in lines[:count]], done.stderr

    @property
    def installed(self):
        return (self.dir / "installed").read_text().split()

    @property
    def was_changed(self):
        return (self.dir / "called").exists()


@pytest.fixture
def scratch(tmp_path):
    if System(tmp_path, UBUNTU).run("true").returncode != 0:
        pytest.skip("this test needs namespaces")
    return tmp_path


def test_with_dnf(scratch):
    system = System(scratch, 'ID="rhel"\nVERSION_ID="9.4"\n')
    (system.dir / "installed").write_text("\n".join(LIBRARIES.values()))
    assert system.run(SCRIPT).returncode == 0
    (system.dir / "installed").write_text("libcjson-dev\nlibraft-dev=0.22.1-1\n")
    system.add("cmake", "echo cmake version 3.20.2")
    names, said = system.lacks()
    assert names == ["CMake", "libuv"] and " cmake libuv-devel\n" in said and not system.was_changed, said


def test_with_apt(scratch):
    others = [("libuv1-dev", "1.48.0-1"), ("libcjson-dev", "1.7.17-1")]
    system = System(scratch, UBUNTU, [*others, ("libraft-dev", "0.23.0-1"), ("libraft-dev", "0.22.1-1")])
    assert system.lacks("--check")[0] == ["libuv", "cJSON", "raft"] and not system.was_changed
    assert system.run(SCRIPT).returncode == 0 and system.installed == list(LIBRARIES.values()), system.installed
    (system.dir / "called").unlink()
    assert system.run(SCRIPT).returncode == 0 and not system.was_changed

    system = System(scratch, UBUNTU, [*others, ("libraft-dev", "0.18.1-1")])
    names, said = system.lacks()
    assert names == ["raft"] and system.installed == ["libuv1-dev", "libcjson-dev"], said
    assert "--branch v0.22.1 https://github.com/cowsql/raft" in said and "apt-get install" not in said, said

    # The probe decides, and not apt's success. A package that apt lacks does not keep the others from being installed.
    system = System(scratch, 'ID=debian\nVERSION_ID="11"\n', [("cmake", "3.18.4-2"), ("libuv1-dev", "1.48.0-1")])
    system.add("cmake", "echo cmake version 3.18.4")
    names, said = system.lacks()
    assert names == ["CMake", "cJSON", "raft"] and system.installed == ["cmake", "libuv1-dev"], said
    assert "CMake 3.25 or later, from https://cmake.org\n" in said, said

    system = System(scratch, UBUNTU, others)
    system.add("apt-get", "echo E: no space left; exit 100")
    names, said = system.lacks()
    assert names == ["libuv", "cJSON", "raft"] and "no space left" in said, said

    system = System(scratch, UBUNTU, others, user=1000)
    assert "sudo packaging/install-deps --tests\n" in system.lacks("--tests")[1] and not system.was_changed
    assert "tar.gz" in system.run(SCRIPT, "--package").stderr


def test_on_debian_without_root(scratch):
    """The README promises that its commands install what they need."""
    system = System(scratch, "ID=debian\nVERSION_ID=12\n", user=1000)
    system.add("dpkg-query", "exit 1")
    system.add("sudo", 'echo "$@" > installed')
    assert system.run(SCRIPT, "--tests").returncode == 0 and system.installed == [str(SCRIPT), "--tests"]

    system.add("sudo", "exit 1")
    done = system.run(SCRIPT, "--tests")
    assert done.returncode == 1 and "'packaging/install-deps --tests' once as root" in done.stderr, done
    assert not system.was_changed
