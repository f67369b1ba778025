"""What the tests of this folder share."""
import contextlib
import importlib
import os
import pathlib
import subprocess
import sys
import tempfile

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[1] / name) for name in ("devnet", "integration")]
cl = importlib.import_module("cluster")
support = importlib.import_module("support")
certificates = importlib.import_module("certificates")

SKIPPED = 77
BIN_DIR = pathlib.Path(sys.argv[1]).resolve()


def skip(reason):
    print(f"skipped: {reason}")
    sys.exit(SKIPPED)


def enter_namespace(kind):
    """Starts this test again in a namespace of its own: "mount" or "net"."""
    if sys.argv[-1] == "inside":
        return
    if os.geteuid() != 0 or subprocess.run(["unshare", f"--{kind}", "true"], check=False).returncode != 0:
        skip(f"it takes root to make a {kind} namespace")
    os.execvp("unshare", ["unshare", f"--{kind}", sys.executable, *sys.argv, "inside"])


@contextlib.contextmanager
def unstarted_cluster(nodes=1):
    with tempfile.TemporaryDirectory(prefix="op-conductor-test-") as name, \
            cl.Cluster(name, nodes=nodes, bin_dir=BIN_DIR, block_time_ms=250, payload_bytes=1000) as c:
        c.dir.chmod(0o755)  # workers may have users of their own
        try:
            yield c
            support.check_logs(c)
        except Exception:
            support.show_logs(c)
            raise
