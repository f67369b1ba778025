"""After the last play of a stack, compares `conductorctl history` with the runner's own record of the plays, of the
times without a block, and of the replaced blocks."""
import collections
import json
import math
import pathlib
import sys
import time

from network import until

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "devnet"))
import history_truth  # noqa: E402

# The runner sees a block only when an execution client has imported it, and asks five times a second.
SLACK_MS = 1500
# The members copy each other's records, and search for a fork point, in the background.
SETTLE_S = 15
Played = collections.namedtuple("Played", "name begin end first_leaders last_leaders")


def in_ms(stretches):
    return [(begin * 1000, end * 1000) for begin, end in stretches]


def find_truth(stack, begin, end):
    watch = stack.watch
    left = {block for block in watch.left_behind() if block.seen <= end}
    # A block that was committed, but whose commit call failed, may be in no client.
    possible = {block.number + above for block in left for above in (0, 1)}
    return history_truth.Truth(block_ms=stack.settings.block_time * 1000, slack_ms=SLACK_MS,
                               gaps=in_ms(watch.gaps(begin, end)), waits=in_ms(watch.stalls(begin, end)),
                               lost={block.number for block in left - watch.never_acknowledged(left)},
                               may_be_lost=possible)


def lines_in(answer, play):
    return [line for line in answer["lines"] if play.begin * 1000 <= (line["end_ms"] or 0) <= play.end * 1000]


def unexplained_plays(answer, played):
    """A play that has cost the leader its place must have a change to the last leader, and every change a cause."""
    for play in played:
        changes = [line for line in lines_in(answer, play) if line["kind"] == "change"]
        successors = [f"seq-{n}" for n in play.last_leaders]
        if play.first_leaders != play.last_leaders and not (changes and changes[-1]["to"] in successors):
            yield f"{play.name} ended with {successors} leading, but history has no such change"
        if play.name.startswith(("kill_", "hang_")):
            yield from (f"history does not explain {play.name}: {line['text']}" for line in changes
                        if line["cause"] in (None, "unknown") or "operator requested" in line["why"])


def check(stack, played, may_lack_records):
    """Prints what history says of each play. Returns the figures of the comparison, and the disagreements."""
    begin, end = played[0].begin, time.time()
    truth = find_truth(stack, begin, end)
    answer, found = {}, []

    def agrees():
        nonlocal answer, found
        output = stack.conductorctl(stack.leader(), "--json", "history", "--since",
                                    f"{math.ceil(time.time() - begin)}s")
        try:
            answer = json.loads(output)
            found = history_truth.disagreements(answer, truth, may_lack_records)
        except (ValueError, KeyError):
            answer, found = {}, [f"history gives no answer: {output}"]
            return False
        if answer["complete"] or not may_lack_records:
            found += unexplained_plays(answer, played)
        return not found

    until(agrees, SETTLE_S, 1)
    for play in played if answer else ():
        for line in lines_in(answer, play):
            print(f"       {play.name}: {line['kind']} {line['text']}")
    figures = f"verdict={answer.get('verdict')} stalls={len(history_truth.real_stalls(truth))} " \
              f"replaced={len(truth.lost)}"
    return figures, found
