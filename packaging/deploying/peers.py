"""The clients' generated secrets, and the peer lists that follow from them. These functions do no I/O.

Every secret is derived from one seed and the host's name. A backup of the keys therefore stays complete when hosts are
added, and the list can name a host before it has been set up.
"""
from __future__ import annotations

import dataclasses
import functools
import hmac
import ipaddress
from typing import Tuple

from deploying.hosts import Host

NODE_PORT, EXECUTION_PORT = 9222, 30303
Point = Tuple[int, int]
# secp256k1. Python has no elliptic curves, and deploy must run without any further package.
PRIME = 2 ** 256 - 2 ** 32 - 977
ORDER = 0xFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFEBAAEDCE6AF48A03BBFD25E8CD0364141
GENERATOR = (0x79BE667EF9DCBBAC55A06295CE870B07029BFCDB2DCE28D959F2815B16F81798,
             0x483ADA7726A3C4655DA4FBFC0E1108A8FD17B448A68554199C47D08FFB10D4B8)
BASE58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"
# A peer ID is the identity multihash (a zero byte and the length) of libp2p's protobuf for a compressed public key.
PEER_ID_PREFIX = bytes.fromhex("002508021221")


def derive_secret(seed: bytes, host: Host, purpose: str) -> str:
    """Returns 64 hex digits, which are a valid private key too. A change here would replace every host's keys."""
    digest = hmac.new(seed, f"{purpose}/{host.name}".encode(), "sha256").digest()
    return f"{int.from_bytes(digest, 'big') % (ORDER - 1) + 1:064x}"


@dataclasses.dataclass
class Secrets:
    """The secrets of all hosts, for the purposes "engine", "node" and "execution"."""
    seed: bytes = dataclasses.field(repr=False)
    # Secrets that hosts have from another seed, by name and purpose.
    installed: dict[tuple[str, str], str] = dataclasses.field(default_factory=dict, repr=False)
    uses_installed: bool = True
    lists_both: bool = False  # During a rotation, the peers know a host by its installed and by its derived key.
    # The addresses under which the other hosts know an unreachable one, whose keys may be from another seed.
    known_as: dict[tuple[str, str], list[str]] = dataclasses.field(default_factory=dict)

    def own(self, host: Host, purpose: str) -> str:
        derived = derive_secret(self.seed, host, purpose)
        return self.installed.get((host.name, purpose), derived) if self.uses_installed else derived

    def addresses(self, host: Host, purpose: str) -> list[str]:
        """Returns the host's entries in its peers' lists."""
        if (host.name, purpose) in self.known_as:
            return self.known_as[host.name, purpose]
        derived = derive_secret(self.seed, host, purpose)
        both = dict.fromkeys([self.installed.get((host.name, purpose), derived), derived])
        return [(node_address if purpose == "node" else execution_address)(key, host)
                for key in (both if self.lists_both else [self.own(host, purpose)])]


def find_addresses(host: Host, listed: list[str]) -> dict[tuple[str, str], list[str]]:
    """Picks the host's addresses from its peers' lists."""
    node = [text for text in listed if f"/{host.network_name.strip('[]')}/tcp/{NODE_PORT}/" in text]
    execution = [text for text in listed if text.endswith(f"@{host.network_name}:{EXECUTION_PORT}")]
    return {(host.name, "node"): node[:1], (host.name, "execution"): execution[:1]}


def plan_rotation(seed: bytes, old: dict[tuple[str, str], str]) -> dict[str, Secrets]:
    """A host whose key has changed is a stranger to its peers, so they learn the new key one round earlier."""
    return {"the peers learn the new keys": Secrets(seed, old, lists_both=True),
            "the hosts use the new keys": Secrets(seed, old, uses_installed=False, lists_both=True),
            "the peers forget the old keys": Secrets(seed)}


def add_points(a: Point, b: Point) -> Point:
    rise, run = (3 * a[0] ** 2, 2 * a[1]) if a == b else (b[1] - a[1], b[0] - a[0])
    slope = rise * pow(run, -1, PRIME)
    x = (slope ** 2 - a[0] - b[0]) % PRIME
    return x, (slope * (a[0] - x) - a[1]) % PRIME


@functools.lru_cache(maxsize=None)
def public_key(private_key: str) -> Point:
    point = GENERATOR
    for bit in f"{int(private_key, 16):b}"[1:]:
        point = add_points(point, point)
        if bit == "1":
            point = add_points(point, GENERATOR)
    return point


def peer_id(private_key: str) -> str:
    x, y = public_key(private_key)
    number, digits = int.from_bytes(PEER_ID_PREFIX + bytes([2 + y % 2]) + x.to_bytes(32, "big"), "big"), ""
    while number:
        number, digit = divmod(number, len(BASE58))
        digits = BASE58[digit] + digits
    return BASE58[0] + digits  # for the leading zero byte


def node_address(key: str, host: Host) -> str:
    name = host.network_name.strip("[]")
    try:
        protocol = f"ip{ipaddress.ip_address(name).version}"
    except ValueError:
        protocol = "dns"
    return f"/{protocol}/{name}/tcp/{NODE_PORT}/p2p/{peer_id(key)}"


def execution_address(key: str, host: Host) -> str:
    x, y = public_key(key)
    return f"enode://{x:064x}{y:064x}@{host.network_name}:{EXECUTION_PORT}"


def find_keyed(hosts: list[Host], command: str) -> list[Host]:
    """Returns the hosts whose client has a generated key, by name, so that reordering the list restarts nothing."""
    return sorted((host for host in hosts if "{p2p-key}" in host.values.get(command, "")), key=lambda host: host.name)


def list_node_peers(secrets: Secrets, host: Host, hosts: list[Host]) -> list[str]:
    """Sequencers list the replicas too: after a sequencer's restart, a replica may take a minute to dial it again."""
    return [address for other in find_keyed(hosts, "NODE_COMMAND") if other is not host
            for address in secrets.addresses(other, "node")]


def list_execution_peers(secrets: Secrets, host: Host, hosts: list[Host]) -> list[str]:
    """These peers share the transaction pool, which must not reach the replicas."""
    return [address for other in find_keyed(hosts, "EXECUTION_COMMAND")
            if other is not host and "replica" not in (host.role, other.role)
            for address in secrets.addresses(other, "execution")]
