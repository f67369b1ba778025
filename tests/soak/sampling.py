"""Measures the resources of a node. A value that cannot be read at the moment is left out."""
import contextlib
import http.client
import os
import pathlib
import re

import cluster as cl

TICKS_PER_SECOND = os.sysconf("SC_CLK_TCK")


def sample_process(pid):
    """Returns the name of a process and its resources. `memory_kb` is its anonymous memory, because PSS also changes
    whenever an unrelated process maps the same libraries."""
    directory = pathlib.Path(f"/proc/{pid}")
    sizes = {key: int(kb) for key, kb in re.findall(r"(\w+): +(\d+) kB", (directory / "smaps_rollup").read_text())}
    stat = (directory / "stat").read_text().rsplit(")", 1)[1].split()
    return (directory / "comm").read_text().strip().removeprefix("oc-"), {
        "pid": pid,
        "memory_kb": sizes["Anonymous"] + sizes["Swap"],
        "pss_kb": sizes["Pss"],
        "descriptors": len(os.listdir(directory / "fd")),
        "threads": int(stat[17]),
        "mappings": (directory / "maps").read_text().count("\n"),
        "cpu_s": (int(stat[11]) + int(stat[12])) / TICKS_PER_SECOND,
    }


def sample_processes(node):
    found = {}
    for pid in (node.process.pid, *cl.descendants(node.process.pid)):
        with contextlib.suppress(OSError, KeyError):  # The process has just ended.
            name, resources = sample_process(pid)
            found.setdefault(name, resources)  # A new child has its parent's name until it executes its program.
    return {"processes": found}


def sample_storage(node):
    sizes = [path.stat().st_blocks * 512 for path in node.raft_dir.rglob("*") if path.is_file()]
    return {"files": len(sizes), "disk_mb": round(sum(sizes) / 2**20, 1)}


def sample_metrics(node):
    with contextlib.closing(http.client.HTTPConnection(node.host, node.metrics_port, timeout=3)) as connection:
        connection.request("GET", "/metrics")
        lines = connection.getresponse().read().decode().splitlines()
    return {"metric_series": sum(not line.startswith("#") for line in lines)}


def sample_status(node):
    status = node.status()
    return {"term": status["term"], "restarts": {child["name"]: child["restarts"] for child in status["children"]}}


def sample_node(node):
    sample = {}
    for measure in (sample_processes, sample_storage, sample_metrics, sample_status):
        with contextlib.suppress(OSError, http.client.HTTPException, cl.RpcError):
            sample |= measure(node)
    return sample
