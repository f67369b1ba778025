"""What the journals say about acknowledged blocks, for scenarios in which some must go or none may."""
from scene import cl, wall_ms


def journal(s, kind, since_ms=0):
    return [e for n in s.c.nodes if n.journal.exists() for e in s.events(n, kind) if e["t"] >= since_ms]


def replaced(s):
    """The heights at which two blocks were acknowledged."""
    hashes = {}
    for e in journal(s, "acknowledged"):
        hashes.setdefault(e["number"], set()).add(e["hash"])
    return sorted(n for n, h in hashes.items() if len(h) > 1)


def wait_acknowledged(s, count=3, timeout=30):
    """Waits for so many more blocks, whatever their height."""
    since_ms = wall_ms()
    cl.wait_for(lambda: len(journal(s, "acknowledged", since_ms)) >= count, timeout, f"{count} acknowledged blocks")


def block(node, number):
    return node.node_call("optimism_outputAtBlock", hex(number))["blockRef"]


def end_of_epoch(node, number):
    """The last block below this one's epoch."""
    return number - block(node, number)["sequenceNumber"] - 1


def first_on_origin(node, l1_number, head):
    return min(n for n in range(1, head + 1) if block(node, n)["l1origin"]["number"] >= l1_number)


def gave_up(s):
    return any("Gave up blocks" in n.log_text() for n in s.c.nodes)


def resets_asked(s):
    return sum(n.log_text().count("resetting op-node's derivation pipeline") for n in s.c.nodes)
