"""Runs deploy and conductorctl against the cluster of a scenario."""
import functools
import subprocess

import deploy_stand_in


def conductorctl(node, *words, rpc=None):
    """Returns the exit code and the output."""
    done = subprocess.run([node.cluster.bin_dir / "conductorctl", "--rpc", rpc or f"http://127.0.0.1:{node.rpc_port}",
                           *words], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, errors="replace", timeout=180)
    return done.returncode, done.stdout


def deploy(s, settings, **options):
    """Gives each node's op-node its flags in `settings`. Returns the exit code, the output and the restarted nodes."""

    def describe(node):
        def restart():
            node.stop()
            s.node_sim[node.index] = settings[node]
            s.start(node)
            node.wait_rpc()

        is_changed = node in settings and s.node_sim.get(node.index) != settings[node]
        return deploy_stand_in.Machine(node.consensus_addr, node.try_status, functools.partial(conductorctl, node),
                                       restart if is_changed else None)

    code, said, restarted = deploy_stand_in.deploy({node.name: describe(node) for node in s.c.nodes}, **options)
    return code, said, list(map(s.c.node, restarted))
