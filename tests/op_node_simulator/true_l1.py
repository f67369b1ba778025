"""What L1 really did in a test run, from what each simulated op-node was told. journal-check asks it."""
import collections
import hashlib
import math
import struct


def l1_hash(reorgs, number):
    """As l1.c computes it. reorgs: the first block that each of them replaced, oldest first."""
    branch = len(reorgs)
    while branch > 0 and reorgs[branch - 1] > number:
        branch -= 1
    return "0x" + hashlib.blake2b(b"l1" + struct.pack("=QQ", number, branch), digest_size=32).hexdigest()


def contradicts(reorgs, origin):
    number, hash_ = origin
    return l1_hash(reorgs, number) != hash_


class TrueL1:
    """Takes the events in order of time. Canonical is what most nodes were told, or what true_node was told."""

    def __init__(self, nodes, true_node=None):
        self.voters = {true_node} if true_node else set(nodes)
        self.views = dict.fromkeys(nodes, ())  # node -> its reorgs
        self.past = []  # (until when, views)
        self.derived = collections.defaultdict(dict)  # L2 number -> node -> hash

    def change(self, node, t, reorgs):
        self.past.append((t, self.views))
        self.views = {**self.views, node: reorgs}

    def reorg(self, node, t, first):
        self.change(node, t, (*self.views[node], first))

    def take_back(self, node, t):
        self.change(node, t, self.views[node][:-1])

    def derive(self, node, number, hash_):
        self.derived[number][node] = hash_

    def views_since(self, since_ms):
        return [views for until, views in self.past if until >= since_ms] + [self.views]

    def canonical(self, said):
        """said: node -> a hash. Returns the hash that most voters say; None without one."""
        counts = collections.Counter(hash_ for node, hash_ in said.items() if node in self.voters)
        return next((hash_ for hash_, count in counts.items() if 2 * count > len(self.voters)), None)

    def has_lost(self, origin, since_ms):
        """At some moment since then, the canonical L1 had another block in the place of this origin (number, hash)."""
        number, hash_ = origin
        return any(self.canonical({node: l1_hash(reorgs, number) for node, reorgs in views.items()})
                   not in (None, hash_) for views in self.views_since(since_ms))

    def was_ever_lost(self, origin):
        """In the view of any one node."""
        return any(contradicts(reorgs, origin) for views in self.views_since(-math.inf) for reorgs in views.values())

    def derives_another(self, number, hash_):
        return self.canonical(self.derived[number]) not in (None, hash_)
