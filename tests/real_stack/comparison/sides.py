"""Plays the sides of a run concurrently. Each stack has its own process and network namespace."""
import contextlib
import multiprocessing.connection
import os
import pathlib
import shutil
import signal
import sys
import tempfile
import time
import traceback

import network
from comparison import figures, results
from comparison.measure import Measurement
from stack import Stack

WARM_UP_S = 5


def disable_failover(stack):
    leader = stack.leader()
    for n in set(network.SEQUENCERS) - {leader}:
        stack.run(stack.commands.bin_dir / "conductorctl", "--rpc", stack.dir / f"admin-{leader}.sock", "--yes",
                  "drain", f"seq-{n}")


class Side:
    def __init__(self, name, path, settings, steps, patience_s):
        self.name = name
        self.path = path
        self.settings = settings
        self.steps = steps
        self.patience_s = patience_s
        self.logs = path.with_suffix(".logs")
        self.process = self.directory = None
        shutil.rmtree(self.logs, ignore_errors=True)
        results.create(path, settings, steps)

    def played(self):
        return len(results.load(self.path)["records"])

    def start(self, programs, bin_dir):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="op-conductor-real-"))
        logs = self.logs / f"from-fault-{self.played() + 1}"
        logs.mkdir(parents=True)
        (self.directory / "log").symlink_to(logs.resolve())
        stack = Stack(self.settings, self.directory, programs, bin_dir)
        self.process = multiprocessing.get_context("fork").Process(target=self.run_stack, args=(stack,))
        self.process.start()

    def stop(self):
        self.process.terminate()
        self.process.join(60)
        shutil.rmtree(self.directory, ignore_errors=True)

    def run_stack(self, stack):
        code, sys.stdout = 1, sys.stderr  # stdout is reserved for the report
        signal.signal(signal.SIGINT, lambda *_: None)  # the parent handles Ctrl-C and sends SIGTERM
        try:
            network.isolate()
            stack.up(watched=False)
            self.play_remaining(stack)
            code = 0
        except Exception:
            print(f"{self.path.stem} cannot continue. Its logs are in {self.logs}.\n{traceback.format_exc()}")
        finally:
            signal.signal(signal.SIGTERM, signal.SIG_IGN)
            # The lock keeps the beacon's thread from reporting that L1 is gone.
            with stack.beacon.lock if stack.beacon else contextlib.nullcontext():
                stack.processes.kill_all()
                os._exit(code)

    def play_remaining(self, stack):
        """Returns early if the cluster does not recover. The next fault then gets a new stack."""
        measurement = Measurement(stack)
        time.sleep(WARM_UP_S)
        network.need("a healthy cluster and replica", measurement.is_stable, 180, 1)
        if self.name == "no_failover":
            disable_failover(stack)
        for index in range(self.played(), len(self.steps)):
            record = measurement.play(self.steps[index], self.patience_s)
            results.append(self.path, record)
            at_role = "".join(f"role_stall={figures.stall([seen], self.settings.block_time):.1f} "
                              for seen in figures.at_role([record]))
            print(f"{time.strftime('%T')} {self.path.stem} {index + 1}/{len(self.steps)} {record['kind']} "
                  f"({record['end']:.0f} s): leader=seq-{record['leader']} "
                  f"stall={figures.stall([record], self.settings.block_time):.1f} {at_role}"
                  f"gap={figures.longest_gap([record]):.1f} changes={figures.leader_changes([record])} "
                  f"reorged={record['reorged']} recovered={record['recovered']} load={record['load']}")
            if not record["recovered"]:
                stack.show()
                return


def play(sides, programs, bin_dir):
    running = {}

    def start(side):
        side.start(programs, bin_dir)
        running[side.process.sentinel] = side

    try:
        for side in sides:
            start(side)
        while running:
            for sentinel in multiprocessing.connection.wait(list(running)):
                side = running.pop(sentinel)
                side.stop()
                if side.process.exitcode == 0 and side.played() < len(side.steps):
                    start(side)
    finally:
        for side in running.values():
            side.stop()
