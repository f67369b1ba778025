"""The replicas that the setting more_replicas can add to a stack, and the peers of their execution clients."""
import collections

from network import REPLICA, call

# None of these execution clients has a sequencer's client as a peer. `dials` names its static peers.
Replica = collections.namedtuple("Replica", "has_conductor dials node_flags", defaults=((), ""))
SERVING = ("role_a", "role_b")
REPLICAS = {
    "role_alone": Replica(True),
    **dict.fromkeys(SERVING, Replica(True)),
    "behind": Replica(False, SERVING),
    # No run has this one by default. It can ask for a block before its peers have it, and then loses them for 35 s.
    "behind_elsync": Replica(False, SERVING, "--syncmode=execution-layer"),
}
NODES = {name: REPLICA + 1 + index for index, name in enumerate(REPLICAS)}


def names(text):
    return [name for name in text.split(",") if name]


def is_complete(text):
    """Whether all these replicas exist, and their peers are among them."""
    return all(name in REPLICAS and set(REPLICAS[name].dials) <= set(names(text)) for name in names(text))


def chosen(text):
    return {NODES[name]: REPLICAS[name] for name in names(text)}


def connect(replicas, started):
    """Gives the clients that have just started their static peers."""
    for n in replicas.keys() & set(started):
        for peer in replicas[n].dials:
            call("el", n, "admin_addPeer", call("el", NODES[peer], "admin_nodeInfo")["enode"])
