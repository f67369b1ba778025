"""The JSON file of one side of a run: its settings, its planned steps, and a record of each finished step."""
import dataclasses
import json

from settings import Settings

CONDUCTOR_SETTINGS = ("conductor", "con_flags", "managed", "l1_rpc", "engine_rpc", "more_replicas")


def save(path, results):
    """Replaces the file atomically, so that it can be read during the run."""
    draft = path.with_suffix(".tmp")
    draft.write_text(json.dumps(results) + "\n", encoding="utf-8")
    draft.replace(path)


def load(path):
    return json.loads(path.read_bytes())


def create(path, settings, steps):
    save(path, {"settings": dataclasses.asdict(settings), "steps": list(map(dataclasses.asdict, steps)), "records": []})


def append(path, record):
    results = load(path)
    results["records"].append(record)
    save(path, results)


def differences(a, b, intended=()):
    """Names what makes two sides incomparable. One sequence may be a prefix of the other."""
    # Results that lack a setting were saved before it existed, when every stack had its default.
    defaults = dataclasses.asdict(Settings())
    pairs = [(defaults | a["settings"], defaults | b["settings"]), *zip(a["steps"], b["steps"])]
    return sorted({name for x, y in pairs for name in x.keys() & y.keys()
                   if x[name] != y[name] and name not in (*CONDUCTOR_SETTINGS, *intended)})
