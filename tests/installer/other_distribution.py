"""On another distribution, packaging/install-deps installs nothing, and names exactly what is missing."""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / "packaging/install-deps"
SKIPPED = 77


def main(scratch):
    (scratch / "os-release").write_text('ID="rhel"\nVERSION_ID="9.4"\n')
    enter = ["unshare", "-rm", "sh", "-ec", 'mount --bind "$0" /etc/os-release; exec "$@"', scratch / "os-release"]
    if subprocess.run([*enter, "true"], timeout=60).returncode != 0:
        print("skipped: this test needs namespaces")
        return SKIPPED

    def add_program(name, text):
        (scratch / name).write_text(f"#! /bin/sh\n{text}\n")
        (scratch / name).chmod(0o755)

    def run():
        return subprocess.run([*enter, SCRIPT], capture_output=True, text=True, timeout=60,
                              env={**os.environ, "PATH": f"{scratch}:{os.environ['PATH']}"})

    add_program("dnf", f"touch {scratch}/called")
    assert run().returncode == 0, run().stderr
    add_program("cmake", "echo cmake version 3.20.2")
    add_program("pkg-config", f'[ "$2" != libuv ] && exec {shutil.which("pkg-config")} "$@"')
    done = run()
    assert done.returncode == 1 and "lacks:\n    CMake 3.25 or later\n    libuv 1.44 or later\nInstall" in done.stderr
    assert " cmake libuv-devel\n" in done.stderr and not (scratch / "called").exists(), done.stderr
    return 0


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as directory:
        sys.exit(main(pathlib.Path(directory)))
