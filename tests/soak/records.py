"""Writes and reads the files from which the verdict is computed.

Each line of the samples file is a JSON object with the seconds `t` since the start, and one of these kinds:

  begin    the settings of the run
  sample   the resources of each node (sampling.py)
  action   a disturbance, with its error or the process that it has killed
  end      the exit codes of the nodes
"""
import json
import threading
import time

FILE = "samples.jsonl"


class Recorder:
    def __init__(self, directory):
        self.path = directory / FILE
        self.lock = threading.Lock()
        self.began = time.monotonic()

    def seconds(self):
        return time.monotonic() - self.began

    def write(self, kind, **fields):
        with self.lock, open(self.path, "a", encoding="utf-8") as file:
            file.write(json.dumps({"t": round(self.seconds(), 1), "kind": kind, **fields}) + "\n")


def read_lines(path, containing=""):
    """Skips an incomplete last line, because the run may still be writing it."""
    with open(path, encoding="utf-8") as file:
        yield from (json.loads(line) for line in file if containing in line and line.endswith("\n"))


def read(directory):
    return list(read_lines(directory / FILE))


def read_acknowledged(directory):
    """Yields the height and hash of each acknowledged block. The journals of hours are too large for journal-check,
    which loads them whole."""
    for journal in directory.glob("*/journal.jsonl"):
        for event in read_lines(journal, '"acknowledged"'):
            if event["event"] == "acknowledged":
                yield event["number"], event["hash"]
