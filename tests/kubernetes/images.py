"""Builds container images without a container engine, and imports them into the test cluster."""
import hashlib
import json
import pathlib
import re
import shutil
import subprocess
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
IMAGE, PREVIOUS_IMAGE = "localhost/op-conductor-sim:1", "localhost/op-conductor-sim:previous"
# As in packaging/container/Dockerfile.
CONFIG = {"Entrypoint": ["/usr/local/bin/entry-point"], "Cmd": ["op-conductor"], "User": "10547",
          "Env": ["PATH=/usr/local/bin:/usr/bin:/bin", "OP_CONDUCTOR_RAFT_STORAGE_DIR=/var/lib/op-conductor",
                  "RUNTIME_DIRECTORY=/run/op-conductor"]}


def output_of(*command):
    return subprocess.check_output(command, text=True, timeout=600).strip()


def add_program(root, program):
    """Copies a program of this machine, and the libraries that the image lacks."""
    (root / "usr/local/bin").mkdir(parents=True, exist_ok=True)
    shutil.copy(program, root / "usr/local/bin")
    # ldd fails for a static program.
    libraries = subprocess.run(["ldd", program], capture_output=True, text=True, timeout=60, check=False).stdout
    for library in re.findall(r"/(\S+) \(", libraries):
        if not (root / library).exists():
            (root / library).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(f"/{library}", root / library)


def import_root(name, root, config):
    """Imports a directory as an image with one layer, in the format of `docker save`."""
    with tempfile.TemporaryDirectory() as directory:
        work = pathlib.Path(directory)
        output_of("tar", "-C", root, "-cf", work / "layer.tar", ".")
        digest = hashlib.sha256((work / "layer.tar").read_bytes()).hexdigest()
        (work / "config.json").write_text(json.dumps({
            "architecture": output_of("dpkg", "--print-architecture"), "os": "linux", "config": config,
            "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]}}))
        (work / "manifest.json").write_text(json.dumps([
            {"Config": "config.json", "RepoTags": [name], "Layers": ["layer.tar"]}]))
        output_of("tar", "-C", work, "-cf", work / "image.tar", "layer.tar", "config.json", "manifest.json")
        output_of("ctr", "--namespace=k8s.io", "images", "import", work / "image.tar")


def import_sandbox(name):
    """The image whose only process keeps the namespaces of a pod alive."""
    with tempfile.TemporaryDirectory() as directory:
        root = pathlib.Path(directory, "root")
        add_program(root, shutil.which("sleep"))
        import_root(name, root, {"Entrypoint": ["/usr/local/bin/sleep", "infinity"], "User": "65535"})


def import_conductor(name, package, programs):
    """The project's image, made from a Debian package, with additional programs."""
    with tempfile.TemporaryDirectory() as directory:
        root, commands = pathlib.Path(directory, "root"), pathlib.Path(directory, "commands")
        commands.write_text(output_of("busybox", "--list"))
        output_of(ROOT / "packaging/container/make-root", package, commands, root)
        for program in programs:
            add_program(root, program)
        import_root(name, root, CONFIG)
