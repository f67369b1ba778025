"""Just enough Ethereum cryptography for throw-away keys. Slow, and not safe for real ones."""
import functools
import secrets

PRIME = 2**256 - 2**32 - 977
ORDER = 0xFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFEBAAEDCE6AF48A03BBFD25E8CD0364141
BASE = (0x79BE667EF9DCBBAC55A06295CE870B07029BFCDB2DCE28D959F2815B16F81798,
        0x483ADA7726A3C4655DA4FBFC0E1108A8FD17B448A68554199C47D08FFB10D4B8)
SIGNER, BATCHER, USER, LARGE_USER, FIRST_PEER = 1001, 1002, 1003, 1004, 4711  # private keys
SENDERS = range(2000, 2200)  # private keys of accounts that send one transaction each
RATE_BYTES = 136


def rotate(word, by):
    return (word << by | word >> 64 - by) & 2**64 - 1


def permute(state):
    bits = 1
    for _ in range(24):
        parity = [state[x] ^ state[x + 5] ^ state[x + 10] ^ state[x + 15] ^ state[x + 20] for x in range(5)]
        state = [w ^ parity[(i - 1) % 5] ^ rotate(parity[(i + 1) % 5], 1) for i, w in enumerate(state)]
        moved, x, y, by = state[:], 1, 0, 0
        for step in range(1, 25):
            word, by, x, y = state[x + 5 * y], (by + step) % 64, y, (2 * x + 3 * y) % 5
            moved[x + 5 * y] = rotate(word, by)
        state = [moved[row + x] ^ ~moved[row + (x + 1) % 5] & moved[row + (x + 2) % 5]
                 for row in range(0, 25, 5) for x in range(5)]
        for j in range(7):
            state[0] ^= (bits & 1) << 2**j - 1
            bits = bits << 1 ^ (0x171 if bits & 0x80 else 0)
    return state


def keccak(data):
    data, state = bytearray(data + b"\1" + bytes(-(len(data) + 1) % RATE_BYTES)), [0] * 25
    data[-1] |= 0x80
    for at in range(0, len(data), RATE_BYTES):
        for i in range(RATE_BYTES // 8):
            state[i] ^= int.from_bytes(data[at + 8 * i:at + 8 * i + 8], "little")
        state = permute(state)
    return b"".join(word.to_bytes(8, "little") for word in state[:4])


def add_points(a, b):
    slope = 3 * a[0]**2 * pow(2 * a[1], -1, PRIME) if a == b else (b[1] - a[1]) * pow(b[0] - a[0], -1, PRIME)
    x = (slope**2 - a[0] - b[0]) % PRIME
    return x, (slope * (a[0] - x) - a[1]) % PRIME


@functools.lru_cache
def public(key):
    point = BASE
    for bit in bin(key)[3:]:
        point = add_points(point, point)
        if bit == "1":
            point = add_points(point, BASE)
    return point


def address(key):
    return "0x" + keccak(b"".join(c.to_bytes(32, "big") for c in public(key)))[12:].hex()


def rlp(item):
    if isinstance(item, int):
        item = item.to_bytes((item.bit_length() + 7) // 8, "big")
    if isinstance(item, bytes) and len(item) == 1 and item[0] < 0x80:
        return item
    tag, body = (0xc0, b"".join(map(rlp, item))) if isinstance(item, list) else (0x80, item)
    size = len(body).to_bytes(4, "big").lstrip(b"\0")
    return (bytes([tag + len(body)]) if len(body) < 56 else bytes([tag + 55 + len(size)]) + size) + body


def sign(key, digest, k=None):
    """Returns the y parity, r and s. Reusing k reveals the key, but is a hundred times faster."""
    k = k or secrets.randbits(32) + 2
    r, y = public(k)
    s = (int.from_bytes(digest, "big") + r * key) * pow(k, -1, ORDER) % ORDER
    return y & 1 ^ (s > ORDER // 2), r, min(s, ORDER - s)


def transaction(key, chain_id, nonce, data, digest=keccak, to=b"\x11" * 20, base_gas=21000):
    fields = [chain_id, nonce, 10**9, 10**11, base_gas + 40 * len(data), to, 1, data, []]
    return "0x02" + rlp([*fields, *sign(key, digest(b"\2" + rlp(fields)))]).hex()
