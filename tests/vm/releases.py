"""The release from which a cluster upgrades, as git has it."""
import subprocess

import roots

PREVIOUS = "576da94c"  # 0.6.0


def are_known():
    """A shallow clone or an archive does not have it."""
    try:
        roots.git("cat-file", "-e", f"{PREVIOUS}^{{commit}}")
    except subprocess.CalledProcessError:
        return False
    return True


def read(release, path):
    return roots.git("show", f"{release}:{path}").decode()


def unpack(release, target):
    target.mkdir(parents=True)
    subprocess.run(["tar", "-C", target, "--no-same-owner", "-xf", "-"], input=roots.git("archive", release),
                   check=True, timeout=60)


def runs_previous(vm):
    """Until the next release, this checkout has the same version number, so only the commit tells the two apart."""
    return vm.status()["version"].endswith(f"+{PREVIOUS[:7]}")
