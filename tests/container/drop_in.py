"""Starts the image in the ways in which manifests and compose files start the Go op-conductor's image."""
import json
import subprocess

from containers import STATE_DIR, Container
from local import cl

NAME, IMAGE = "op-conductor-test-drop-in", "op-conductor"
SETTINGS = {"raft.server.id": "a", "raft.bootstrap": "true", "consensus.addr": "127.0.0.1", "consensus.port": "50050",
            "node.rpc": "http://localhost:9545", "execution.rpc": "http://localhost:9546", "healthcheck.interval": "1",
            "healthcheck.unsafe-interval": "10", "healthcheck.min-peer-count": "1", "rpc.addr": "0.0.0.0"}
FLAGS = [f"--{k}={v}" for k, v in SETTINGS.items()]
VARIABLES = [f"--env=OP_CONDUCTOR_{k.upper().replace('.', '_').replace('-', '_')}={v}" for k, v in SETTINGS.items()]
LOCKED = ["--read-only", "--cap-drop=all", "--security-opt=no-new-privileges"]
# What it stands for, the arguments of "run", and where the Raft log must be. Kubernetes' command: is --entrypoint.
CASES = (
    ("only variables", [*VARIABLES, IMAGE], STATE_DIR),
    ("command: [/usr/local/bin/op-conductor]", ["--entrypoint=/usr/local/bin/op-conductor", IMAGE, *FLAGS], STATE_DIR),
    ("command: [op-conductor]", ["--entrypoint=op-conductor", IMAGE, *FLAGS], STATE_DIR),
    ("args: [op-conductor, ...], and command: of compose", [IMAGE, "op-conductor", *FLAGS], STATE_DIR),
    ("a shell script", [*VARIABLES, "--entrypoint=/bin/sh", IMAGE, "-ec", "hostname | sed s/.*-//; exec op-conductor"], STATE_DIR),
    ("read-only without capabilities", [*LOCKED, *VARIABLES, IMAGE], STATE_DIR),
    ("the same as an unknown user", ["--user=54321:54321", *LOCKED, *VARIABLES, IMAGE], STATE_DIR),
    ("the same as root", ["--user=0", *LOCKED, *VARIABLES, IMAGE], STATE_DIR),
    ("root with a volume of root's", ["--user=0", "--volume=/data", *VARIABLES, IMAGE, "op-conductor", "--raft.storage.dir=/data"], "/data"),
    ("root with a relative directory",
     ["--user=0", "--volume=/data", *VARIABLES, IMAGE, "op-conductor", "--raft.storage.dir=data/raft"], "/data/raft"),
)


def check_case(engine, arguments, storage):
    """It must lead, answer on the Go op-conductor's default port, and stop in order; then again with its old storage."""
    node = Container(engine, NAME, NAME)
    call = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "conductor_leader", "params": []})
    ask = ["wget", "-qO-", "--header=Content-Type: application/json", f"--post-data={call}", "http://127.0.0.1:8545"]
    try:
        engine.run("create", "--name", NAME, "--network", "none", *engine.limits, *arguments)
        for _ in range(2):
            engine.run("start", NAME)
            cl.wait_for(lambda: '"result":true' in node.exec(*ask), 20, "the conductor to lead")
            assert node.status(), "conductorctl does not find the conductor"
            assert node.exec("ls", f"{storage}/a"), f"the Raft log is not in {storage}"
            engine.run("stop", "-t", 30, NAME)
            node.assert_ended()
    except (RuntimeError, TimeoutError, AssertionError):
        node.show()
        raise
    finally:
        engine.run("rm", "--force", "--volumes", NAME, check=False)


def check_old_forms(engine):
    """These had other defaults up to 0.6.0. They must end before they touch the volume, and say why."""
    volume = f"--volume={NAME}:{STATE_DIR}"
    run = ["run", "--rm", "--network", "none", *engine.limits, volume]
    try:
        for arguments, words in (([IMAGE, *FLAGS], "put op-conductor before the flags"),
                                 ([*VARIABLES, IMAGE, "--", "sleep", "60"], "OP_CONDUCTOR_RPC_PORT=8547"),
                                 (["--entrypoint=/usr/bin/op-conductor", IMAGE, *FLAGS], "no such file"),
                                 ([IMAGE, "/usr/bin/conductorctl", "status"], "not found")):
            said = engine.run(*run, *arguments, check=False, stderr=subprocess.STDOUT)
            assert words.lower() in said.lower(), f"{arguments[:2]} does not say '{words}', but: {said}"
        assert engine.run(*run, IMAGE, "ls", "-A", STATE_DIR) == "", "a refused start has written to the volume"
    finally:
        engine.run("volume", "rm", "--force", NAME, check=False)


def check(engine):
    print("== the image in place of the Go op-conductor's", flush=True)
    user = engine.run("image", "inspect", "-f", "{{.Config.User}}", IMAGE).strip()
    assert user.isdigit() and user != "0", f"runAsNonRoot refuses the user {user!r}"
    for what, arguments, storage in CASES:
        print(f"   {what}", flush=True)
        check_case(engine, arguments, storage)
    print("   flags without a command, and programs in /usr/bin", flush=True)
    check_old_forms(engine)
