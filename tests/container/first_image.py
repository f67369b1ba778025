"""What was written for the image of the first release must work with today's. The files come from git."""

import subprocess

import containers
import drop_in
import releases
import yaml
from containers import NETWORK, STATE_DIR, SUBNET, Container
from local import cl

OLD_IMAGE, UPGRADED_IMAGE, POD = "op-conductor-first-release", "op-conductor-upgraded", "op-conductor-0"
# Else the way back closes with the upgrade (docs/upgrading.md).
HOLD_LEVEL = "--env=OP_CONDUCTOR_RAFT_MAX_LEVEL=1"
# The one upgrade step for a cluster without tokens (CHANGELOG.md).
OPEN_PORT = "--env=OP_CONDUCTOR_RPC_ADDR=0.0.0.0"
# The arguments of "run", and the RPC port and working directory that must come of them.
STARTS = (
    ([drop_in.IMAGE, *drop_in.FLAGS], 8547, STATE_DIR),
    (["--entrypoint=/usr/bin/op-conductor", drop_in.IMAGE, *drop_in.FLAGS], 8547, STATE_DIR),
    (["--workdir=/tmp", "--env=OP_CONDUCTOR_RPC_PORT=9000", drop_in.IMAGE, *drop_in.FLAGS], 9000, "/tmp"),
    ([drop_in.IMAGE, "--rpc.port=9001", *drop_in.FLAGS], 9001, STATE_DIR),
    ([drop_in.IMAGE, "op-conductor", *drop_in.FLAGS], 8545, "/"),
)


def read(name):
    return list(yaml.safe_load_all(releases.read(releases.FIRST, f"packaging/container/{name}")))


def answers(node, port):
    return '"version"' in node.exec("wget", "-qO-", f"http://127.0.0.1:{port}/healthz")


def succeeds(node, command):
    try:
        node.engine.run("exec", node.reference, *command)
    except RuntimeError:
        return False
    return True


def check_starts(engine):
    node = Container(engine, POD, POD)
    for arguments, port, directory in STARTS:
        try:
            engine.run(
                "run",
                "--detach",
                "--name",
                POD,
                "--network",
                "none",
                *engine.limits,
                *arguments,
                "--",
                "sh",
                "-c",
                "pwd > /tmp/pwd; exec sleep 60",
            )
            cl.wait_for(
                lambda: answers(node, port) and node.exec("cat", "/tmp/pwd") == f"{directory}\n",
                20,
                f"port {port} and op-node in {directory} after {arguments[:3]}",
            )
            engine.run("exec", POD, "/usr/bin/conductorctl", "status")
            engine.run("stop", "-t", 30, POD)
            node.assert_ended()
        finally:
            engine.run("rm", "--force", "--volumes", POD, check=False)
    run = ["run", "--rm", "--network", "none", *engine.limits, drop_in.IMAGE]
    assert engine.run(*run, "--version").startswith("op-conductor version v")
    assert (
        engine.run(*run, "printf", "[%s]", "a b", "", "-c", "*") == "[a b][][-c][*]"
    ), "the entry point changes arguments"
    engine.run(
        *run,
        "ls",
        "/usr/libexec/op-conductor/op-conductor-rpcd",
        "/usr/share/op-conductor/grafana/op-conductor.json",
        "/usr/share/op-conductor/prometheus/op-conductor-alerts.yml",
    )
    print("   flags as arguments, and the old paths", flush=True)


def check_pod(engine):
    """Starts the first pod as Kubernetes would. No op-node runs, so it never gets ready."""
    pod = next(d for d in read("statefulset.yaml") if d["kind"] == "StatefulSet")["spec"]["template"]["spec"]
    [spec], user = pod["containers"], pod["securityContext"]
    variables = [f"--env={v['name']}={v.get('value', POD).replace('$(POD_NAME)', POD)}" for v in spec["env"]]
    node = Container(engine, POD, POD)
    try:
        engine.run(
            "run",
            "--detach",
            "--name",
            POD,
            "--network",
            "none",
            f"--add-host={POD}.op-conductor:127.0.0.1",
            *engine.limits,
            f"--user={user['runAsUser']}:{user['runAsGroup']}",
            *drop_in.LOCKED,
            "--tmpfs=/run/op-conductor:mode=1777",
            *variables,
            OPEN_PORT,
            f"--entrypoint={spec['command'][0]}",
            spec["image"],
            *spec["command"][1:],
            *spec["args"],
        )
        cl.wait_for(
            lambda: answers(node, 8547) and node.exec("conductorctl", "leader").startswith(POD), 20, "the pod to lead"
        )
        said = engine.run(
            "exec", POD, *spec["readinessProbe"]["exec"]["command"], check=False, stderr=subprocess.STDOUT
        )
        assert "not ready" in said, f"the readiness probe says: {said}"
        engine.run("stop", "-t", pod["terminationGracePeriodSeconds"], POD)
        node.assert_ended()
    except (RuntimeError, TimeoutError, AssertionError):
        node.show()
        raise
    finally:
        engine.run("rm", "--force", "--volumes", POD, check=False)
    print("   the pod of its StatefulSet", flush=True)


def up(engine, services, nodes, image, *more_options):
    """Does what docker-compose up does with this image, and waits for the health checks and for blocks."""
    addresses = {name: f"{SUBNET}.{i + 11}" for i, name in enumerate(services)}

    def options(name):
        return [
            "--name",
            name,
            "--hostname",
            name,
            "--network",
            NETWORK,
            "--ip",
            addresses[name],
            *engine.limits,
            *(f"--add-host={n}:{a}" for n, a in addresses.items()),
        ]

    for n in nodes:
        service = services[n.name]
        engine.run(
            "run",
            "--detach",
            *options(n.name),
            *(f"--env={k}={v}" for k, v in service["environment"].items()),
            *(f"--volume={v}" for v in service["volumes"]),
            OPEN_PORT,
            *more_options,
            image,
            *service["command"],
        )
    for n in nodes:
        cl.wait_for(
            lambda: succeeds(n, services[n.name]["healthcheck"]["test"][1:]), 20, f"the health check of {n.name}"
        )
    form = services["form"]["entrypoint"]
    engine.run("run", "--rm", *options("form"), f"--entrypoint={form[0]}", image, *form[1:])
    containers.wait_whole(nodes)
    containers.wait_leader(nodes)
    containers.cost(nodes, f"its compose file with {image}", lambda: None, 2 * containers.BLOCK_MS)


def down(engine, nodes):
    """Keeps the volumes."""
    engine.run("stop", "-t", 60, *(n.name for n in nodes), timeout_s=200)
    for n in nodes:
        n.assert_ended()
        engine.run("rm", n.name)


def check_compose(engine):
    services = read("compose.yaml")[0]["services"]
    names = [name for name in services if name != "form"]
    nodes = [Container(engine, name, name) for name in names]
    # A new cluster. Then the volumes of the old image: an upgrade on trial, the way back, and an upgrade for good.
    for steps in ([["op-conductor-sim"]], [[OLD_IMAGE], [UPGRADED_IMAGE, HOLD_LEVEL], [OLD_IMAGE], [UPGRADED_IMAGE]]):
        engine.remove(services, names, NETWORK)
        engine.run("network", "create", "--internal", *engine.isolation, "--subnet", f"{SUBNET}.0/24", NETWORK)
        try:
            for step in steps:
                up(engine, services, nodes, *step)
                down(engine, nodes)
        except (RuntimeError, TimeoutError, AssertionError):
            for n in nodes:
                n.show()
            raise
        finally:
            engine.remove(services, names, NETWORK)


def build_old(engine, base, context):
    releases.unpack(releases.FIRST, context)
    engine.run(
        "build",
        "--build-arg",
        f"BASE={base}",
        "--network",
        "host",
        "--target",
        "sim",
        *engine.limits,
        "-t",
        OLD_IMAGE,
        "-f",
        context / "packaging/container/Dockerfile",
        context,
        timeout_s=900,
    )
    # Only the conductor is upgraded: today's simulated op-node gives up the blocks of the old one.
    recipe = context / "upgraded/Dockerfile"
    recipe.parent.mkdir()
    recipe.write_text(
        f"FROM {drop_in.IMAGE}\nCOPY --from={OLD_IMAGE} /usr/local/bin/op-node-sim /usr/local/bin/\n", encoding="utf-8"
    )
    engine.run("build", *engine.limits, "-t", UPGRADED_IMAGE, "-f", recipe, recipe.parent)


def check(engine, base, scratch):
    print(f"== the image in place of that of {releases.FIRST}", flush=True)
    check_starts(engine)
    check_pod(engine)
    build_old(engine, base, scratch / "first-release")
    check_compose(engine)
