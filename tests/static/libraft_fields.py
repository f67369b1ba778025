#!/usr/bin/env python3
"""Only consensus/raft/libraft_workarounds.c may write to the fields of libraft's struct raft.

The other files may read fields, take const pointers, and pass the struct to raft_*() and libraft_*().
"""
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
FIELD = r"\w+(?:->\w+)*(?:->|\.)raft\b(?:\.\w+|->\w+|\[[^]]*\])*"
ALLOWED = re.compile(rf"\b(?:lib)?raft_\w+\(\s*&\w+->raft(?=[,)])|\bconst [\w ]+\*\w+ =\s+&?{FIELD}")
FORBIDDEN = re.compile("|".join([
    rf"{FIELD}\s*(?:(?:[-+*/%&|^]|<<|>>)?=(?!=)|\+\+|--)",
    rf"(?:\+\+|--|(?<!&)&)\(?{FIELD}",
    rf"(?:\w \*\w+ =\s+|\b(?:memset|memcpy|memmove|snprintf)\(){FIELD}",
    r"(?<!const )struct raft \*",
]))
WRITES = ["d->raft.tracer = NULL;", "d->raft.leader_state.progress[i].next_index += 1;", "d->raft.commit_index++;",
          "--d->raft.last_stored;", "d->raft.now =\n 0;", "memset(&d->raft.trail, 0, n);", "helper(&d->raft);",
          "void helper(struct raft *r)", "raft_configuration_close(&d->raft.configuration);",
          "struct raft_server *s = d->raft.configuration.servers;"]
READS = ["a && d->raft.state == b", "d->raft.now <= now", "n = d->raft.last_stored;", "raft_seed(&d->raft, 1);",
         "const struct raft *r = &d->raft;"]


def find_writes(text):
    """Returns the line numbers."""
    text = ALLOWED.sub(lambda match: "\n" * match[0].count("\n"), text)
    return [text.count("\n", 0, match.start()) + 1 for match in FORBIDDEN.finditer(text)]


def main():
    errors = [f"this check misses: {text}" for text in WRITES if not find_writes(text)]
    errors += [f"this check wrongly rejects: {text}" for text in READS if find_writes(text)]
    for path in sorted((ROOT / "consensus").rglob("*.[ch]")):
        if path.stem not in ("libraft_workarounds", "libraft_probe"):  # the probe is not part of the product
            errors += [f"{path.relative_to(ROOT)}:{line}: this can modify libraft's private state: "
                       "move it to libraft_workarounds.c, and add a test"
                       for line in find_writes(path.read_text(encoding="utf-8"))]
    print("\n".join(errors) or "libraft fields: no finding")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
