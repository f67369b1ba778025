"""The tasks of docs/everyday.md, upgrading.md and access.md. None of them may raise a fault alert."""
import json
import os
import shutil

from watched_cluster import certificates, releases, scene, shadow, single_sequencer

scenario = scene.scenario
LONG_S = 140  # exceeds the "for" of OpConductorNoSpare and of the alerts about a failed node


@scenario(flashblocks=True)
def transfers_and_restarts(s):
    for _ in range(5):
        s.ctl("transfer")
        s.expect("transfer")
    s.ctl("node", "restart", "--rolling", "--grace", "5")
    s.expect("rolling restart of op-node")
    for worker in ("healthd", "rpcd", "relay", "consensus"):
        s.roles()[1].ctl("--yes", "restart", worker)
        s.expect(f"restart {worker}")
    for _ in range(4):
        assert s.total("op_conductor_failovers_total") == 0
        leader = s.roles()[0]
        assert leader.stop() == 0
        s.bring_back(leader)
        s.expect("restart of the leader's service")
    s.ctl("pause", "--all")
    s.expect("pause --all", hold_s=60)
    s.expect_pending("Paused", "NoSpare")
    s.ctl("resume", "--all")


@scenario(flashblocks=True)
def maintenance(s):
    node = s.roles()[0]
    s.ctl("drain", node.name)
    node.ctl("--yes", "node", "stop")
    s.expect("drain and node stop", hold_s=LONG_S)
    s.expect_pending("Drained")
    assert s.total("op_conductor_failovers_total") == 0
    assert node.stop() == 0
    node.ctl("backup", node.raft_dir / node.name, s.c.dir / "backup")
    s.expect("backup of a drained node", hold_s=LONG_S)
    shutil.rmtree(node.raft_dir / node.name)
    node.ctl("--yes", "restore", s.c.dir / "backup", node.raft_dir / node.name)
    s.start(node)
    s.wait_reason(node, "drained", 90)
    s.ctl("undrain", node.name)
    s.wait_available(node)
    s.expect("restore and undrain")
    node = s.roles()[0]
    node.ctl("--yes", "node", "stop")
    s.expect("node stop on the leader", hold_s=LONG_S)
    s.expect_pending("NodeStopped")
    node.ctl("node", "start")


@scenario(nodes=4)
def membership(s):
    node = s.roles()[0]
    s.ctl("demote", node.name)
    s.expect("demotion of the leader", hold_s=80)
    s.ctl("add-voter", node.name)
    s.expect("promotion")
    for position in (0, 1):
        node = s.roles()[position]
        s.ctl("remove", node.name)
        s.expect("a removed node keeps running", hold_s=90)
        assert node.stop() == 0
        s.expect("a removed node is shut down", hold_s=80)
        s.start(node)
        node.wait_rpc()
        s.ctl("add-nonvoter", node.name, node.consensus_addr)
        s.ctl("add-voter", node.name)
        s.wait_available(node)
        s.expect("a new member")
    assert s.total("op_conductor_failovers_total") == 0
    node = s.roles()[1]
    assert node.stop() == 0
    shutil.rmtree(node.raft_dir / node.name)
    s.bring_back(node)
    s.expect("replacement of a node")
    s.expect_pending("FindingReminder:voter_count")
    s.ctl("demote", node.name)


@scenario(flashblocks=True)
def pause_stop_and_halt(s):
    node = s.roles()[1]
    node.ctl("--yes", "pause")
    s.expect("pause", hold_s=80)
    s.expect_pending("Paused")
    node.ctl("resume")
    node = s.roles()[0]
    node.ctl("--yes", "stop")
    s.expect("stop", hold_s=80)
    s.expect_pending("Stopped")
    assert node.stop() == 0
    s.bring_back(node)
    s.ctl("halt")
    s.expect("halt", "Halted", hold_s=LONG_S)
    s.expect_pending()
    s.ctl("resume")


@scenario(form=False)
def settings_and_certificates(s):
    peer_ca, rpc_ca = (certificates.Authority(s.c.dir / name) for name in ("peer", "rpc"))
    config, secret = s.c.dir / "settings.env", s.c.dir / "jwt.hex"
    config.touch()
    s.c.use_tokens()
    for node in s.c.nodes:
        s.node_flags[node.index] += [f"--config={config}", *certificates.flags(*peer_ca.issue(node.name), peer_ca.cert),
                                     *certificates.rpc_flags(*rpc_ca.issue(node.name))]
    s.begin()
    config.write_text("OP_CONDUCTOR_RAFT_PRIORITY=3\n")
    s.ctl("reload", "--all")
    s.expect("reload")
    old, new = s.c.secret, os.urandom(32)
    for secrets in ((old, new), (new, old), (new,)):
        secret.write_text("".join(f"{each.hex()}\n" for each in secrets))
        s.ctl("reload", "--all")
        s.c.secret = secrets[0]
        s.expect("a step in the rotation of the JWT secret")
    node = s.roles()[1]
    for authority, alert, finding in ((peer_ca, "CertificateExpires", "certificate_expiring"),
                                      (rpc_ca, "RpcCertificateExpires", "rpc_certificate_expiring")):
        authority.issue(node.name, days=13, age_days=90)
        s.expect_pending(alert)
        assert finding in [each["code"] for each in json.loads(node.ctl("--json", "doctor", code=5))]
        authority.issue(node.name, days=15, age_days=90)
        s.expect_pending()
        assert finding not in node.ctl("--json", "doctor", code=None)
        s.expect(f"renewal after {alert}")
    assert node.stop() == 0
    rpc_ca.issue(node.name, days=-1)
    s.bring_back(node)
    s.expect("an expired RPC certificate", "CertificateExpiryImminent")
    rpc_ca.issue(node.name)


@scenario(form=False)
def upgrade_and_rollback(s):
    s.flags.append(f"--raft.max-level={releases.RELEASES[-1].level}")
    for node in s.c.nodes:
        releases.use(node, s.released_bin)
    s.begin()
    for _ in range(4):
        s.ctl("transfer")
        s.expect("transfer in the last release")
    s.discover(s.c.nodes, unreachable=s.roles()[0])
    s.expect("the last release's leader cannot be scraped", "Gone")
    s.discover(s.c.nodes)
    s.expect_clear()
    for what, programs in (("upgrade", s.c.bin_dir), ("rollback", s.released_bin)):
        for node in reversed(s.roles()):
            assert node.stop() == 0
            releases.use(node, programs)
            s.bring_back(node)
            s.expect(f"{what} of {node.name}", hold_s=30)


@scenario(**shadow.UNMANAGED)
def migration_from_go(s):
    with shadow.under_go(s) as go:
        trial = shadow.Trial(s, go)
        for node, port in zip(s.c.nodes, s.metrics_ports):
            s.node_flags[node.index].append(f"--metrics.port={port}")
        trial.enter()
        s.discover(s.c.nodes)
        s.expect("shadow mode", hold_s=LONG_S)
        assert s.total("op_conductor_shadowing") == 3
        s.expect_pending()
        for command in ("take-over", "hand-back", "take-over"):
            trial.wait_switchable("on", "off")
            trial.switch(command)
            s.expect(command, hold_s=90)


@scenario(form=False, kinds=single_sequencer.SINGLE["kinds"])
def migration_from_a_single_sequencer(s):
    old, successor, _ = single_sequencer.install(s)
    s.discover(s.c.nodes)
    s.expect("the old sequencer runs beside the cluster", hold_s=LONG_S)
    s.expect_pending("FindingTicket:commits_elsewhere")
    single_sequencer.migrate(old, successor.name)
    s.expect("the switch")
    old.stop_op_node()
    old.start_op_node("--sequencer.stopped")
    old.ctl("unpause")
    s.wait_available(old)
