"""This release shares a cluster only with 0.6.0 and later. installer/preinst explains the rule."""
from __future__ import annotations

import re

from deploying.hosts import Host
from deploying.syntax import MANUAL, Failure

TOO_OLD = re.compile(r"v?0[.][1-5][.]")
REASON = "which cannot share a cluster with this release"
PAGE = f"{MANUAL}/upgrading.md#releases-before-060"


def check_running(host: Host) -> None:
    """The members that it reaches count too, because ssh may not reach them, or the list may lack them."""
    reached = [(server.name, server.version) for server in host.status.servers if server.is_reachable]
    for name, version in [(host.name, host.status.version), *reached]:
        if TOO_OLD.match(version):
            raise Failure(f"{name} runs {version}, {REASON}. Every member must pass through 0.6.0, so first "
                          f"install that release there ({PAGE})")


def check_wanted(version: str) -> None:
    if TOO_OLD.match(version):
        raise Failure(f"the hosts would get {version}, {REASON}. Install 0.6.0 on every member first, and use its "
                      f"deploy for older releases ({PAGE})")
