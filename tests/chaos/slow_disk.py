"""Makes the disk of one node's consensus slow, without root (see slow_disk.c)."""
import pathlib
import shlex
import shutil
import sys
import types

import preload

CONSENSUS = "op-conductor-consensus"


class SlowDisk:
    """For a node that is not started yet. What else is preloaded into it stays."""

    def __init__(self, node):
        directory = node.dir / "slow-disk"
        directory.mkdir(parents=True)
        self.file = directory / "delay"
        self.file.write_bytes(bytes(4))
        before = node.preloaded or types.SimpleNamespace(bin_dir=node.cluster.bin_dir, env={})
        library = preload.build(pathlib.Path(__file__).with_suffix(".c"), node.cluster.dir)
        env = {**before.env, "OC_DISK_DELAY_FILE": self.file,
               "LD_PRELOAD": f"{library} {before.env.get('LD_PRELOAD', '')}"}
        settings = " ".join(f"{name}={shlex.quote(str(value))}" for name, value in env.items())
        real = (node.cluster.bin_dir / CONSENSUS).resolve()
        bin_dir = shutil.copytree(before.bin_dir, directory / "bin")
        (bin_dir / CONSENSUS).write_text(f"#!/bin/sh\n{settings} exec {shlex.quote(str(real))}\n")
        before.bin_dir = bin_dir
        node.preloaded = before

    def set(self, delay_ms):
        with open(self.file, "r+b") as f:
            f.write(delay_ms.to_bytes(4, sys.byteorder))
