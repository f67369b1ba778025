"""The real deploy, with its host scripts and the installer, takes three hosts through their life.

tests/vm/run does that with systemd, sshd and real clients.
"""
import json
import os
import re
import signal
import time

import pytest

import cluster as cl
import own_namespaces
from deploying.remote import SCRIPTS
from namespace_hosts import PACKAGING, ROOT, Machines, write_program

NAMES = ("a", "b", "c")
HOLDER = "/run/op-conductor-deploy-lock/holder"
LOOK = "cat /etc/op-conductor/op-conductor.env /etc/systemd/system/op-execution.service /run/op-*.pid"
COMMON = """
EXECUTION_COMMAND={file:client} {file:genesis.json} {data} {p2p-key} {peers}
EXECUTION_INIT=/bin/mkdir -p {data}/chain
SET=raft.heartbeat-timeout=2s
"""


def write_list(m, genesis_time):
    def section(n, name):
        peers = "".join(f" --peer http://127.0.0.1:{9540 + other}" for other in range(3) if other != n)
        return (f"[{name}]\nSSH={name}\nADDRESS=127.0.0.1:{50050 + n}\nRPC_PORT={8540 + n}\n"
                f"NODE_RPC=http://127.0.0.1:{9540 + n}\nEXECUTION_RPC=http://127.0.0.1:{7540 + n}\n"
                f"NODE_COMMAND={{file:op-node}} {{file:rollup.json}} --name={name} "
                "--data-dir=/var/lib/op-conductor-node/op-node "
                f"--rpc.addr=127.0.0.1 --rpc.port={9540 + n} --el.port={7540 + n} --flashblocks.port={6540 + n} "
                f"--genesis-time={genesis_time} --block-time-ms=500{peers}\n")

    (m.home / "cluster.ini").write_text(COMMON + "".join(section(*host) for host in enumerate(NAMES)))
    write_program(m.home / "op-node", '#!/bin/sh\nshift\nexec /usr/local/sbin/op-node-sim "$@"\n')
    write_program(m.home / "client", "#!/bin/sh\nexec sleep 3600\n")


def write_chain(m, **forks):
    (m.home / "rollup.json").write_text(json.dumps({"l2_chain_id": 901, **{f"{f}_time": t for f, t in forks.items()}}))
    config = {"chainId": 901, "optimism": {}, **{f"{f}Time": t for f, t in forks.items()}}
    (m.home / "genesis.json").write_text(json.dumps({"config": config}))


def looks(m):
    return [m.shell(name, LOOK) for name in NAMES]


def set_up(m):
    assert m.deploy("--dry-run").count("would start: op-conductor, op-node, the execution client") == 3
    assert m.shell("a", "find /var/lib /run /opt -maxdepth 1 -name 'op-*'") == "", "a dry run has left something"
    m.shell("a", "mkdir -p /var/lib/op-execution/data/lost+found")
    assert "conductorctl unpause" in m.deploy()
    assert m.shell("a", "ls -A /var/lib/op-execution/data").split() == ["chain", "lost+found"]
    m.shell("a", "conductorctl unpause && conductorctl wait-ready")
    calls = [line for line in (m.folder / "a.calls").read_text().splitlines() if line.startswith("-T")]
    assert calls and all("ControlMaster=auto" in line and "ControlPath=" in line for line in calls)


def begin_run(m, user):
    """Returns a run that has all locks, and is suspended."""
    run = m.start_deploy(user=user)
    assert any("its settings are good" in line for line in run.stdout)
    run.send_signal(signal.SIGSTOP)
    return run


def two_operators(m):
    before = looks(m)
    with begin_run(m, "bob") as run:
        try:
            assert "a is locked by the run of bob@" in m.deploy(code=1)
            assert "the hosts are locked by the run of bob@" in m.deploy("--dry-run")
            for name in NAMES:
                m.shell(name, f"flock /run/op-conductor-deploy.lock touch -d '2 minutes ago' {HOLDER}")
            m.deploy()
        finally:
            run.send_signal(signal.SIGCONT)
        assert "was silent for too long, and the run of ann@" in run.stdout.read() and run.wait() == 1
    with begin_run(m, "bob") as run:
        run.terminate()
        run.send_signal(signal.SIGCONT)
        assert "interrupted" in run.stdout.read()
    assert all(m.shell(name, f"stat -c %Y {HOLDER}") == "0\n" for name in NAMES) and looks(m) == before


def schedule_fork(m):
    """The connections drop meanwhile, and each host must still restart only once for each of its two steps."""
    write_chain(m, jovian=int(time.time()) + 3600)
    for name in NAMES:
        (m.folder / f"{name}.faults").write_text("before change_conductor\nduring change_conductor\n")
    said = m.deploy(user="bob")
    assert "a, b, c: this would add jovian" in said and "has passed" in said
    assert said.count("restarting with the changed configuration") == said.count("starting the execution client") == 3
    assert not any((m.folder / f"{name}.faults").read_text() for name in NAMES)
    before, files = looks(m), {path: path.read_bytes() for path in m.home.glob("*.json")}
    write_chain(m)
    said = m.deploy("--force", code=1)
    assert "undoes the run of bob@" in said and "no host was changed. this would remove jovian" in said
    for flags in ((), ("--dry-run",)):
        assert "no host was changed. this would undo the run of bob@" in m.deploy("--reschedule-forks", *flags, code=1)
    assert "would restart" in m.deploy("--reschedule-forks", "--dry-run", user="bob")
    assert "would restart" in m.deploy("--reschedule-forks", "--dry-run", "--force") and looks(m) == before
    for path, contents in files.items():
        path.write_bytes(contents)


def read_history(m):
    """The members have recorded the runs so far, and the transfers of schedule_fork."""
    events = [e for name in NAMES for e in json.loads(m.shell(name, "conductorctl call conductor_history"))["events"]]
    said = {(e["subject"], e["why"], e["by"].partition("@")[0]) for e in events if e["kind"] == "milestone" and e["by"]}
    assert {("deploy", f"deploy {what}", "deploy.bob") for what in ("has begun", "has succeeded", "was interrupted")} \
        | {("deploy", "deploy has failed", "deploy.ann")} <= said, said
    assert any(kind == "transfer" and "as its canary" in why and by == "deploy.bob" for kind, why, by in said), said


def repair_outage(m):
    for name in NAMES:
        m.shell(name, "systemctl stop op-conductor")
    assert "so the run goes on" in m.deploy()
    for name in NAMES:
        m.shell(name, "conductorctl wait-ready")


def lose_keys(m):
    before = looks(m)
    (m.home / "keys/clients.hex").unlink()
    assert "the clients of a, b, c keep their keys" in m.deploy() and looks(m) == before
    secret = m.shell("a", "cat /etc/op-conductor/jwt.hex")
    m.deploy("--rotate-secret")
    m.deploy("--revoke-old-secret")
    assert secret not in m.shell("a", "cat /etc/op-conductor/jwt.hex")


def refuse_an_open_port(m):
    """Earlier releases ran with neither tokens nor an address. It must show before the first host restarts."""
    file = "/etc/op-conductor/op-conductor.env"
    m.shell("c", f"cp -p {file} /run/saved && sed -i /^OP_CONDUCTOR_RPC_JWT_SECRET/d {file}")
    before, client = looks(m), (m.home / "client").read_text()
    (m.home / "client").write_text(f"{client}# newer\n")
    for flags in (("--dry-run",), ()):
        said = m.deploy(*flags, code=1)
        assert "no host was changed. c failed" in said and "--rpc.addr" in said and "SET=FLAG=VALUE" in said
    assert looks(m) == before
    (m.home / "client").write_text(client)
    m.shell("c", f"cp -p /run/saved {file}")


def refuse_a_second_cluster(m):
    for name in NAMES:
        m.shell(name, "mv /var/lib/op-conductor /var/lib/aside && mv /usr/bin/conductorctl /usr/bin/aside")
    assert "belongs to an existing one" in m.deploy("--dry-run", code=1)
    assert "would start" in m.deploy("--dry-run", "--force")
    for name in NAMES:
        m.shell(name, "mv /var/lib/aside /var/lib/op-conductor && mv /usr/bin/aside /usr/bin/conductorctl")


def uninstall_beside_a_dead_voter(m):
    m.shell("c", "systemctl stop op-conductor")
    before = looks(m)
    with pytest.raises(AssertionError, match="(?s)c is unreachable.*cannot spare the voter b.*add --force"):
        m.shell("b", "conductorctl wait-ready && sleep 3 && op-conductor-install --uninstall --yes")
    assert looks(m) == before
    m.shell("c", "systemctl restart op-conductor && conductorctl wait-ready && sleep 1")
    assert "op-conductor is removed" in m.shell("b", "op-conductor-install --uninstall")
    assert json.loads(m.shell("a", "conductorctl status --json"))["drained"] == []


def uninstall_right_after_a_removal(m):
    """The removed member learns of that only when its leader has been silent for a while."""
    m.shell("a", "conductorctl wait-ready && conductorctl remove b --yes")
    leader = json.loads(m.shell("a", "conductorctl status --json"))["leader"]["id"]
    gone = "c" if leader == "a" else "a"
    m.shell(leader, f"conductorctl remove {gone} --yes")
    assert "op-conductor is removed" in m.shell(gone, "op-conductor-install --uninstall")


def retire_old_units(m):
    library = "".join((PACKAGING / f"deploying/remote/{name}.sh").read_text() for name in SCRIPTS)
    data = "/var/lib/op-execution/data"
    with pytest.raises(AssertionError, match=f"both /var/lib/old and {data} have data"):
        m.shell("a", f"{library}\nmkdir -p /var/lib/old/blocks; retire_units /var/lib/old node")
    said = m.shell("a", f"{library}\nrm -r {data}; for _ in 1 2; do retire_units /var/lib/old node || exit; done; "
                        f"stat -c %U {data}/blocks; cat /etc/systemd/system/node.service.d/*")
    assert "op-execution\n" in said and "ExecCondition=/bin/false" in said, said


@pytest.mark.skipif(os.geteuid() != 0, reason="the installer creates users, which needs root")
@pytest.mark.namespaces("net")
@pytest.mark.timeout(1800)  # It needs four minutes of processor time, and shares two cores with a whole stage.
def test_the_life_of_three_hosts(bin_dir, tmp_path):
    assert own_namespaces.is_inside(), "the hosts use fixed ports"
    with Machines(tmp_path, bin_dir, NAMES) as m:
        write_list(m, int(time.time()))
        write_chain(m)
        for step in (set_up, two_operators, schedule_fork, read_history, repair_outage, lose_keys,
                     refuse_an_open_port, refuse_a_second_cluster, uninstall_beside_a_dead_voter, retire_old_units,
                     uninstall_right_after_a_removal):
            step(m)


@pytest.mark.skipif(os.geteuid() != 0, reason="the installer creates users, which needs root")
@pytest.mark.namespaces("net")
@pytest.mark.timeout(900)
@pytest.mark.nightly
def test_the_switch_needs_an_op_node_that_only_systemd_restarts(bin_dir, tmp_path):
    assert own_namespaces.is_inside(), "the hosts use fixed ports"
    with Machines(tmp_path, bin_dir, NAMES) as m:
        now = int(time.time())
        write_list(m, now)
        write_chain(m)
        old = "OLD_UNITS=node\nOLD_NODE_RPC=http://127.0.0.1:9540\nOLD_EXECUTION_RPC=http://127.0.0.1:7540\n"
        listed = m.home / "cluster.ini"
        listed.write_text(listed.read_text().replace("[b]", f"{old}[b]"))
        node = (f"op-node-sim --name=a --data-dir=/var/lib/old --rpc.port=9540 --el.port=7540 --genesis-time={now} "
                "--flashblocks.port=6540 --block-time-ms=500 --sequencer.enabled "
                "--peer http://127.0.0.1:9541 --peer http://127.0.0.1:9542")

        def start(script):
            m.shell("a", f"""echo 'ExecStart=sh -c "{script}"' > /etc/systemd/system/node.service && """
                         "systemctl restart node")

        start(f"while :; do {node} & echo $! > /run/child; wait; done")
        assert "--switch will refuse" in m.deploy()
        for flags in (("--dry-run",), (), ("--force",)):
            assert "cannot prevent a restart" in m.deploy("--switch", *flags, code=1)
        m.shell("a", "systemctl stop node && kill $(cat /run/child) && "
                     "while [ -e /proc/$(cat /run/child)/exe ]; do sleep 0.1; done")
        start(f"exec {node}")
        assert "--switch will refuse" not in m.deploy()
        assert "the cluster sequences" in m.deploy("--switch")


@pytest.mark.skipif(os.geteuid() != 0, reason="the installer creates users, which needs root")
@pytest.mark.namespaces("net")
@pytest.mark.timeout(900)
@pytest.mark.nightly
def test_op_batcher_is_tested_on_one_host_and_its_key_leaves_with_a_member(bin_dir, tmp_path):
    def holders():
        return [name for name in NAMES if key in m.shell(name, "cat /etc/op-conductor/op-conductor.env")]

    def wait_running():
        cl.wait_for(lambda: (json.loads(m.shell("a", "conductorctl status --json"))["batcher"] or {}).get("state") ==
                    "running", 60, "op-batcher to run", 0.5)

    assert own_namespaces.is_inside(), "the hosts use fixed ports"
    key = "ba" * 32
    with Machines(tmp_path, bin_dir, NAMES) as m:
        write_list(m, int(time.time()))
        write_chain(m)
        listed, program = m.home / "cluster.ini", m.home / "op-batcher"
        text = f"BATCHER_ENV_FILE=op-batcher.env\n{listed.read_text()}"
        for n, name in enumerate(NAMES):
            m.shell(name, "mkdir -m 777 /run/batcher && install -m 666 /dev/null /run/batcher/batches")
            text = text.replace(f"[{name}]\n", f"[{name}]\nBATCHER_COMMAND={{file:op-batcher}} --sim.dir=/run/batcher "
                                               f"--sim.name={name} --rpc.port={5540 + n} --poll-interval=500ms\n")
        listed.write_text(text)
        (m.home / "op-batcher.env").write_text(f"OP_BATCHER_PRIVATE_KEY={key}\n"
                                               "OP_BATCHER_L1_ETH_RPC=http://127.0.0.1:1\n")
        stand_in = f"#!/usr/bin/python3 -IS\n{(ROOT / 'tests/devnet/op_batcher_sim.py').read_text()}"
        write_program(program, stand_in)
        assert key not in m.deploy() and holders() == list(NAMES)
        m.shell("a", "conductorctl unpause && conductorctl wait-ready")
        wait_running()

        before = [m.shell(name, "cat /etc/op-conductor/op-conductor.env") for name in NAMES]
        write_program(program, "#!/bin/sh\necho flag provided but not defined\nexit 1\n")
        said = m.deploy("--wait", "15", code=1)
        assert "flag provided but not defined" in said.split("error:")[-1] and said.count(": upgrading") == 1
        assert before == [m.shell(name, "cat /etc/op-conductor/op-conductor.env") for name in NAMES]
        write_program(program, stand_in)
        wait_running()

        if json.loads(m.shell("a", "conductorctl status --json"))["leader"]["id"] == "c":
            m.shell("a", "conductorctl transfer a")
        listed.write_text(text.partition("[c]")[0])
        assert "is a member, but not in the list" in m.deploy("--wait", "5", "--force") and "c" in holders()
        m.shell("a", "conductorctl --yes remove c --force")
        assert "would delete op-batcher's key" in m.deploy("--dry-run") and "c" in holders()
        said = m.deploy("--force")
        assert "key was deleted there" in said and "cluster.haproxy.cfg has changed" in said and holders() == ["a", "b"]
        listed.write_text(re.sub("BATCHER_COMMAND=.*=b .*", "BATCHER_COMMAND=", listed.read_text()))
        assert "no longer a member" not in m.deploy("--force") and holders() == ["a"]
        assert m.deploy("--dry-run").count("would change nothing") == 2
        assert not any(key in (m.folder / f"{name}.calls").read_text() for name in NAMES)
