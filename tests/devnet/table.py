"""Draws the devnet's table from the answers of conductor_status."""
import time

COLUMNS = ("node", "role", "ready", "sequencing", "block", "lag", "commit")
WIDTHS = (12, 10, 20, 11, 8, 4, 8)
BOLD, DIM, RED, GREEN, YELLOW, RESET = "\033[1m", "\033[2m", "\033[31m", "\033[32m", "\033[33m", "\033[0m"


def duration_text(us):
    if not us:
        return "-"
    if us < 1000:
        return f"{us} us"
    return f"{us / 1000:.1f} ms" if us < 1_000_000 else f"{us / 1e6:.2f} s"


def row_cells(name, status, sequencing, highest):
    """The cells of one node; a status of None means that it does not answer."""
    if status is None:
        return (name, "down", "-", "-", "-", "-", "-")
    head = status.get("unsafe_head")
    leads = status["leader_ready"]
    return (name, "leader" if leads else status["role"], status["ready_reason"], {True: "yes", False: "no", None: "?"}[sequencing],
            str(head["number"]) if head else "none yet", str(highest - head["number"]) if head else "-",
            duration_text(status["last_commit_us"]) if leads else "-")


def describe_takeover(statuses):
    """Says how long the newest leader has needed to start its sequencer."""
    last = max((s for s in statuses if s and s["last_handover_us"]), key=lambda s: s["last_handover_wall_ms"], default=None)
    if not last:
        return "time to sequence: -"
    ago = max(0, int(time.time() - last["last_handover_wall_ms"] / 1000))
    return f"time to sequence: {duration_text(last['last_handover_us'])} on {last['node']}, {ago} s ago"


def format_row(cells):
    return " ".join(str(c)[:w].ljust(w) for c, w in zip(cells, WIDTHS)).rstrip()


def color_of(cells):
    if cells[1] == "down":
        return RED
    if cells[3] == "yes":
        return GREEN
    return YELLOW if cells[2] not in ("ready", "-") else ""


def render(rows, title, notes, columns=None):
    """`columns` is the width of a terminal, or None for plain text. A line that wrapped would spoil the next redraw."""
    lines = [(BOLD, title), (DIM, format_row(COLUMNS)), *((color_of(cells), format_row(cells)) for cells in rows),
             *(("", note) for note in notes)]
    if columns is None:
        return [text for _, text in lines]
    return [paint + text[:columns] + RESET if paint else text[:columns] for paint, text in lines]


def plain_line(rows):
    """One line for a log: the leader and what it does."""
    parts = [f"{c[0]}={c[1]}/{c[2]}{'/sequencing' if c[3] == 'yes' else ''}@{c[4].split()[0]}" for c in rows]
    return " ".join(parts)
