"""The rule that no handover goes to a node that is no better. It is judged from what the campaign did to the nodes and
from when blocks came, never from what a conductor thinks of itself."""
import dataclasses

RETRY_MS = 5000  # a node that gave way in a standstill may try again after that time
EARLY_MS = 100  # a conductor and a journal see the same moment a little apart


@dataclasses.dataclass(frozen=True)
class Handover:
    at_ms: int
    source: str
    target: str


def needless_handovers(handovers, asked, harmed, blocks_ms, late_ms):
    """Yields (handover, why it is wrong).

    asked: the (source, target) of each transfer by an operator. harmed: the nodes that the fault hit.
    blocks_ms: when blocks were acknowledged. late_ms: after that time without one, a leader is late.
    """
    asked, gave_way_ms = list(asked), {}
    for h in sorted(handovers, key=lambda h: h.at_ms):
        last_block_ms = max((t for t in blocks_ms if t <= h.at_ms), default=0)
        tried_ms = gave_way_ms.get(h.target, 0)
        gave_way_ms[h.source] = h.at_ms
        if (h.source, h.target) in asked:
            asked.remove((h.source, h.target))
        elif (h.source in harmed) != (h.target in harmed):
            if h.target in harmed:
                yield h, f"the fault hit {h.target}, and not {h.source}"
        elif h.at_ms - last_block_ms < late_ms - EARLY_MS:
            yield h, f"the fault hit {'both' if h.source in harmed else 'neither'}, and blocks were coming"
        elif tried_ms > last_block_ms and h.at_ms - tried_ms < RETRY_MS - EARLY_MS:
            yield h, f"{h.target} had failed only {h.at_ms - tried_ms} ms before"
