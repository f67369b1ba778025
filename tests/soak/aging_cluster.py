"""Runs three voters and a replica with TLS, tokens and metrics, disturbs them at intervals, and records samples.

The workers of the first voter and of the replica are never killed, so that a leak in them adds up.
"""
import itertools
import os
import random
import shutil
import signal
import threading
import time

import callers
import certificates
import cluster as cl
import records
import sampling
from clusters import RELAXED_TIMING

SAMPLE_INTERVAL_BLOCKS = 100
ACTION_INTERVAL_BLOCKS = 250
GUEST_STAY_BLOCKS = 100
SAFE_AFTER_BLOCKS = 1200  # The simulated batcher's delay, which bounds the retained payloads.
WORKERS = ("consensus", "healthd", "rpcd")


class AgingCluster(cl.Cluster):
    timing = RELAXED_TIMING  # The run is not about failover, and must not be disturbed by a busy machine.

    def __init__(self, directory, bin_dir, block_time_ms, payload_bytes):
        super().__init__(directory, 4, bin_dir, block_time_ms, payload_bytes, tokens=True, l1_rpc=True,
                         sim_extra=[f"--sim=safe_after_blocks={SAFE_AFTER_BLOCKS}"])
        self.authority = certificates.Authority(directory / "ca")
        self.voters, self.replica = self.nodes[:3], self.nodes[3]
        self.guest_numbers = itertools.count(100)

    def seconds_of(self, blocks):
        return blocks * self.block_time_ms / 1000

    def start_node(self, node):
        node.dir.mkdir()
        node.metrics_port, = cl.free_ports(1)
        cert, key = self.authority.issue(node.name)
        (node.dir / "env").touch()
        node.start(bootstrap=node.index == 0, extra=[
            *certificates.flags(cert, key, self.authority.cert), *certificates.rpc_flags(cert, key),
            "--metrics.enabled", f"--metrics.addr={node.host}", f"--metrics.port={node.metrics_port}",
            f"--config={node.dir / 'env'}", *([] if node in self.voters else ["--raft.replica"])])

    def add_replica(self, node):
        node.wait_consensus(60)
        self.wait_leader().call("conductor_addServerAsNonvoter", node.name, node.consensus_addr, 0)

    def start_and_form(self):
        for node in self.nodes:
            self.start_node(node)
        self.nodes = self.voters  # form() makes every node a voter.
        try:
            self.form()
        finally:
            self.nodes = [*self.voters, self.replica]
        self.wait_sequencer(60)
        self.add_replica(self.replica)

    # Each action returns the fields that it adds to its record, or None.

    def transfer(self):
        leader = self.wait_leader()
        target = random.choice([node for node in self.voters if node is not leader])
        leader.call("conductor_transferLeaderToServer", target.name, target.consensus_addr)

    def reload(self):
        for node in self.nodes:
            (node.dir / "env").write_text(f"OP_CONDUCTOR_NODE_STOP_TIMEOUT={random.randint(10, 20)}s\n")
            node.process.send_signal(signal.SIGHUP)

    def kill_worker(self):
        node, worker = random.choice(self.voters[1:]), random.choice(WORKERS)
        node.kill_child(worker)
        return {"killed": [node.name, worker]}

    def restart_op_node(self):
        node = random.choice(self.nodes)
        node.kill_child("op-node", random.choice([signal.SIGTERM, signal.SIGKILL]))
        return {"killed": [node.name, "op-node"]}

    def try_remove(self, node):
        try:
            self.wait_leader().call("conductor_removeServer", node.name, 0)
            return True
        except (OSError, cl.RpcError):
            return False

    def add_and_remove_member(self):
        """Each guest has a new name and address, so that anything that is kept about former members adds up."""
        guest = cl.Node(self, next(self.guest_numbers), cl.free_ports(4))
        try:
            self.start_node(guest)
            self.add_replica(guest)
            time.sleep(self.seconds_of(GUEST_STAY_BLOCKS))
            restarts = sampling.sample_status(guest)["restarts"]
        finally:
            try:  # A call that has timed out may still have added the guest.
                cl.wait_for(lambda: self.try_remove(guest), 60, f"the removal of {guest.name}", 1)
            finally:
                code = guest.stop(60)
        if code != 0 or any(restarts.values()):
            return {"death": f"{guest.name} exited with code {code}, after these restarts: {restarts}"}
        shutil.rmtree(guest.dir)


def record_sample(c, recorder):
    recorder.write("sample", load=os.getloadavg()[0], nodes={node.name: sampling.sample_node(node) for node in c.nodes})


def sample_until(is_over, c, recorder):
    while not is_over.wait(c.seconds_of(SAMPLE_INTERVAL_BLOCKS)):
        record_sample(c, recorder)


def disturb(c, recorder, minutes):
    """An action may fail on a busy machine, so the run goes on. The verdict requires that most succeed."""
    actions = [c.transfer, c.reload, c.kill_worker, c.add_and_remove_member, c.transfer, c.restart_op_node]
    for action in itertools.cycle(actions):
        time.sleep(c.seconds_of(ACTION_INTERVAL_BLOCKS))
        if recorder.seconds() > 60 * minutes or (c.dir / "stop").exists() or not all(n.running() for n in c.nodes):
            return
        try:
            fields = action() or {}
        except Exception as error:
            fields = {"error": repr(error)}
            print(f"{recorder.seconds():.0f} s: {action.__name__} failed: {error!r}", flush=True)
        recorder.write("action", name=action.__name__, **fields)


def run(directory, bin_dir, minutes, block_time_ms, payload_bytes):
    directory.mkdir(parents=True)
    with AgingCluster(directory, bin_dir, block_time_ms, payload_bytes) as c:
        c.start_and_form()
        recorder, is_over = records.Recorder(directory), threading.Event()
        recorder.write("begin", minutes=minutes, block_time_ms=block_time_ms, payload_bytes=payload_bytes,
                       never_killed=[c.voters[0].name, c.replica.name])
        print(f"The cluster runs in {directory} for {minutes:g} minutes.", flush=True)
        threads = [threading.Thread(target=sample_until, args=(is_over, c, recorder)),
                   threading.Thread(target=callers.call_until, args=(is_over, c, c.authority))]
        for thread in threads:
            thread.start()
        try:
            disturb(c, recorder, minutes)
        finally:
            is_over.set()
            for thread in threads:
                thread.join()
        record_sample(c, recorder)
        recorder.write("end", exit_codes={node.name: code for node, code in zip(c.nodes, c.stop())})
