"""A chain that runs on one plain sequencer becomes three sequencers and a replica, by the commands of the manual."""
import json
import re
import shutil
import time

import first_year
import outside_world as world
import whole_chain
from machine import cl
from pages import blocks
from steps import say

OLD_BLOCKS = 300
OLD_DATA = "/srv/chain/data"
UNITS = "l2-execution l2-node"
EXECUTION_COMMANDS = {
    "op-reth": f"""op-reth node --chain=/srv/chain/genesis.json --datadir={OLD_DATA} --disable-discovery --nat=none
        --authrpc.jwtsecret=/srv/chain/jwt.hex --http --http.addr=0.0.0.0 --http.api=eth,net,web3,admin,miner
        --rollup.disable-tx-pool-gossip --ipcdisable --color=never --log.file.max-files=0""",
    "op-geth": f"""op-geth --datadir={OLD_DATA} --syncmode=full --gcmode=archive --state.scheme=hash --nodiscover
        --nat=none --authrpc.jwtsecret=/srv/chain/jwt.hex --http --http.addr=0.0.0.0 --http.api=eth,net,web3,admin,miner
        --rollup.txpool.disable-gossip --cache=128 --ipcdisable --authrpc.addr=127.0.0.1"""}
NODE_COMMAND = f"""op-node --sequencer.enabled --rollup.config=/srv/chain/rollup.json --l1={world.L1_RPC}
    --l1.beacon={world.L1_BEACON} --rollup.l1-chain-config=/srv/chain/l1.json --l2=http://127.0.0.1:8551
    --l2.jwt-secret=/srv/chain/jwt.hex --rpc.enable-admin --rpc.addr=0.0.0.0 --rpc.port=9545
    --p2p.no-discovery --p2p.bootnodes=, --p2p.sequencer.key={world.SEQUENCER_KEY}"""
UNIT = """[Service]
ExecStart=/srv/chain/{}
User=chain
WorkingDirectory=/srv/chain
Restart=always
RestartSec=1
[Install]
WantedBy=multi-user.target
"""


def run_single_sequencer(y):
    """Returns the values that the example asks for."""
    old = y.c.vms[0]
    (old.root / "srv/chain").mkdir()
    for name in ("op-node", y.client, "genesis.json", "rollup.json", "l1.json"):
        shutil.copy(y.home / name, old.root / "srv/chain")
    if y.client == "op-geth":
        old.shell(f"/srv/chain/op-geth init --datadir={OLD_DATA} --state.scheme=hash /srv/chain/genesis.json")
    commands = EXECUTION_COMMANDS[y.client], f"{NODE_COMMAND} --l2.enginekind={y.client.removeprefix('op-')}"
    for name, command in zip(UNITS.split(), commands):
        (old.root / f"etc/systemd/system/{name}.service").write_text(UNIT.format(" ".join(command.split())))
    old.shell(f"useradd -d /srv/chain chain && printf %064d 7 > /srv/chain/jwt.hex && chown -R chain /srv/chain && "
              f"systemctl daemon-reload && systemctl enable --now {UNITS}")
    cl.wait_for(lambda: world.height(old) >= 1, 120, "the first block")
    world.start_batcher(y.stack, [f"--rollup-rpc=http://{old.address}:9545", f"--l2-eth-rpc=http://{old.address}:8545"])

    def is_current():
        block = world.ask(old, "eth_getBlockByNumber", "latest", False)
        return int(block["number"], 16) >= OLD_BLOCKS and int(block["timestamp"], 16) > time.time() - world.BLOCK_S

    cl.wait_for(is_current, 2 * OLD_BLOCKS * world.BLOCK_S, f"block {OLD_BLOCKS}", 1)
    # Its first blob stalls op-node while it loads the KZG setup, which must not count against the migration.
    cl.wait_for(lambda: world.height(old, "safe"), 180, "a safe block")
    peer = world.ask(old, "opp2p_self", port=9545)["peerID"]
    return {"OLD_NODE_PEER": f"/ip4/{old.address}/tcp/9222/p2p/{peer}", "OLD_DATADIR": OLD_DATA,
            "OLD_ENODE": re.sub("@.*", f"@{old.address}:30303", world.ask(old, "admin_nodeInfo")["enode"]),
            "OLD_NODE_UNIT": "l2-node", "OLD_EXECUTION_UNIT": "l2-execution"}


def change_to_op_geth(y, enode):
    """Follows the example's comment for op-geth."""
    ini, peers = y.home / "cluster.ini", y.home / "examples/op-geth.toml"
    old_host = re.compile(r"^\[seq-1\]$.*?(?=^\[)", re.M | re.S)
    text = old_host.sub(old_host.search(ini.read_text())[0], (y.home / "examples/op-geth.ini").read_text())
    ini.write_text(text.replace("--p2p.static={peers}", "--p2p.static={peers},<OLD_NODE_PEER>"))
    peers.write_text(peers.read_text().replace("{quoted-peers}", f'{{quoted-peers}}, "{enode}"'))


def wait_safe(vm):
    target = world.height(vm)
    cl.wait_for(lambda: world.height(vm, "safe") >= target, 120, "the safe head to advance")


def fail_to_switch(y, old):
    """A wrong unit, a switch that is refused halfway, and one that was cut short must all leave the chain as it was."""
    drop_ins = "find /etc/systemd/system -name 'replaced-by-*'"
    with y.edited("cluster.ini", lambda text: text.replace(b"OLD_UNITS=l2-node", b"OLD_UNITS=rescue")):
        assert "the unit rescue on seq-1 is inactive" in y.deploy("--switch", code=1)
    old.shell("conductorctl --yes drain seq-2 --force && conductorctl --yes drain seq-3 --force")
    said = y.deploy("--switch", code=1)
    assert "seq-1 sequences as before" in said and not old.shell(drop_ins), said
    old.shell("conductorctl undrain seq-2 && conductorctl undrain seq-3 && conductorctl unpause --all")
    assert "would stop the sequencer" in y.deploy("--switch", "--dry-run")
    old.shell("d=/etc/systemd/system/l2-node.service.d; mkdir -p $d && touch $d/replaced-by-op-conductor.conf")
    assert "may start again" in y.deploy() and not old.shell(drop_ins)
    old.shell("systemctl restart op-conductor")
    y.deploy()
    assert old.status()["paused"]
    wait_safe(old)


def play(client, c, archive, programs):
    set_up, watch_sync, switch, take_over = blocks("migrate.md#from-a-single-sequencer")
    with first_year.year(client, c, archive, programs, genesis_age=OLD_BLOCKS * world.BLOCK_S) as y:
        old = y.c.vms[0]
        values = run_single_sequencer(y)
        first_year.add_editor(y, **values)
        pids = f"systemctl show -p MainPID {UNITS}"
        before, began = old.shell(pids), time.monotonic()
        say(f"the single sequencer is at block {world.height(old)}")
        y.reader.at_workstation(set_up[:2])
        if client == "op-geth":
            change_to_op_geth(y, values["OLD_ENODE"])
        said = y.reader.at_workstation(set_up[2:])
        assert "next, " in said and "unpause" not in said, said
        for _ in range(30):
            say(said.splitlines()[-2])
            if "then switch: ./deploy cluster.ini --switch" in said.splitlines()[-1]:
                break
            said = y.reader.at_workstation(watch_sync)
        assert "--switch" in said.splitlines()[-1] and old.shell(pids) == before, said
        assert said.count("enode://") == 3 and not whole_chain.find_batchers(y.hosts), said
        wait_safe(old)

        fail_to_switch(y, old)
        y.stack.processes.stop("batcher")
        said = y.reader.at_workstation(switch)
        assert said.splitlines()[-1].endswith("take over seq-1: ./deploy cluster.ini"), said
        assert "the cluster sequences" in y.reader.at_workstation(switch)
        old.shell("systemctl restart l2-node")
        assert old.shell("systemctl is-active l2-node", check=False).strip() == "inactive"
        wait_safe(y.c.vms[1])

        said = y.reader.at_workstation(take_over)
        assert f"moved {OLD_DATA}" in said and "seq-1: has passed" in said, said
        assert "the migration is complete" in said.splitlines()[-1], said
        y.wait_well()
        wait_safe(old)
        gaps_s = y.watch.gaps_s(began)
        missed = sum(gap_s // world.BLOCK_S - 1 for gap_s in gaps_s if gap_s >= 2 * world.BLOCK_S)
        say(f"{len(gaps_s)} blocks since step 1: longest gap {max(gaps_s):.1f} s, {missed:.0f} slots missed")
        c.require_in_time(missed <= 1, "the migration has cost more than one block")
        y.wait_peers()
        assert y.deploy("--dry-run").count("would change nothing") == 4
        with y.step("the old host reboots"):
            old.reboot()
        assert old.shell(f"systemctl is-active {UNITS}", check=False).split() == ["inactive"] * 2
        assert json.loads(old.shell("conductorctl members --json"))["servers"][3]["suffrage"] == 1
