"""What the image and the archive take from Debian: the programs' libraries, and the record of their origin."""
import json
import os
import pathlib
import platform
import re
import subprocess
import urllib.parse
from collections.abc import Iterable
from typing import Any

TIMEOUT_S = 3600  # This only ends a command that hangs. On a busy machine, rpmbuild alone takes minutes.


def output_of(*command: str | pathlib.Path) -> str:
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True, timeout=TIMEOUT_S).stdout.strip()


def owner(path: str) -> str:
    """The package of a file. dpkg knows some files of /usr/lib and /usr/bin under /lib and /bin."""
    return output_of("dpkg-query", "--search", "*" + os.path.realpath(path).removeprefix("/usr")).split(": ")[0]


def find_libraries(programs: Iterable[str | pathlib.Path], arch: str) -> set[str]:
    """The paths of all that these programs load, with their loaders. ldd cannot read foreign programs."""
    directory = "/usr/lib/" + output_of("dpkg-architecture", "--host-arch", arch, "--query", "DEB_HOST_MULTIARCH")
    found = {f"{directory}/libgcc_s.so.1"}  # the C library loads it for a backtrace
    unread = [*found, *programs]
    while unread:
        headers = output_of("readelf", "--dynamic", "--program-headers", unread.pop())
        names = re.findall(r"(?:Shared library: \[|interpreter: )(.*)\]", headers)
        new = {os.path.join(directory, name) for name in names if "/op-conductor/" not in name} - found
        found |= new
        unread += new
    return found


def find_packages(files: Iterable[str], arch: str) -> set[str]:
    """The packages of these files, and those that are compiled into the programs."""
    packages = {owner(path) for path in files} | {f"libraft-dev:{arch}"}
    return packages if any("llhttp" in name for name in packages) else packages | {"node-llhttp"}


def describe(package: str) -> dict[str, Any]:
    """Its entry in an SBOM."""
    fields = "${Package} ${Version} ${Architecture} ${source:Package} ${source:Version}"
    name, version, arch, source, source_version = output_of("dpkg-query", "-Wf", fields, package).split()
    distro = "debian-" + platform.freedesktop_os_release()["VERSION_ID"]
    where = urllib.parse.urlencode({"arch": arch, "distro": distro, "upstream": source})
    sources = {"name": "op-conductor:debian-source", "value": f"{source}={source_version}"}
    return {"type": "library", "name": name, "version": version, "properties": [sources],
            "purl": f"pkg:deb/debian/{urllib.parse.quote(name)}@{urllib.parse.quote(version, safe=':~')}?{where}"}


def make_sbom(version: str, components: list[dict[str, Any]]) -> str:
    ours = {"type": "application", "name": "op-conductor", "version": version, "licenses": [{"license": {"id": "MIT"}}]}
    return json.dumps({"bomFormat": "CycloneDX", "specVersion": "1.5", "version": 1, "metadata": {"component": ours},
                       "components": components}, indent=2)
