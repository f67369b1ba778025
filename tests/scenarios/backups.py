"""A backup is whole or fails, also on a running member."""
import itertools
import os
import re
import shutil

import pytest

from blocks import journal, replaced
from recovery import IN_BODY, SHORT_LOG, UNBATCHED
from scene import OutsideNode, cl, scenario, variants
import old_state

BLOCK_NUMBER_AT = 64 + 128 + 24  # after the headers of the log record and the proposal


def storage_of(node):
    return node.raft_dir / node.name


def records(path):
    """Yields the offset and the block number of each block in a log segment or a retained file."""
    with open(path, "rb") as file:
        offset = 0
        while (start := file.read(4096)).startswith(b"SEG1"):
            size = int.from_bytes(start[32:36], "little")
            if size > IN_BODY:
                yield offset, int.from_bytes(start[BLOCK_NUMBER_AT:][:8], "little")
            offset = file.seek(offset + (64 + size + 4095) // 4096 * 4096)


def flip(path, offset):
    with open(path, "r+b") as file:
        os.pwrite(file.fileno(), bytes([os.pread(file.fileno(), 1, offset)[0] ^ 1]), offset)


def replay_from_backup(s, node, backup):
    """All storage is lost, and the op-nodes lose all blocks. Returns when the chain continues from the backup."""
    s.c.stop()
    shutil.rmtree(storage_of(node))
    top = int(re.search(r"ends at block (\d+)", node.ctl("restore", backup, storage_of(node)))[1])
    node.ctl("force-new-cluster", storage_of(node), "--yes")
    shutil.rmtree(node.dir / "node")
    s.start(node)
    cl.wait_for(lambda: (node.try_status() or {}).get("node_head"), 30, "op-node")
    cl.wait_for(lambda: node.ctl("unpause", "--yes", code=None) and node.call("conductor_active"), 30, "unpause", 0.5)
    cl.wait_for(lambda: s.el_head(node) > top, 120, "the replay of all blocks")
    return top


@scenario(sim=UNBATCHED, flags=SHORT_LOG, block_time_ms=100, payload_bytes=10_000)
def a_backup_names_what_it_lacks(s):
    """The backup of a running leader is damaged in each way. restore names the blocks, and needs --force."""
    for _ in range(3):
        old_state.fill_a_file(s.c)
    node = s.c.wait_sequencer()
    cl.wait_for(lambda: len(list(storage_of(node).glob("*.kept"))) == 3, 30, "three retained files")
    s.wait_moving(3)  # A log that ends at its snapshot has nothing to lose.
    whole, copy, target = s.c.dir / "backup", s.c.dir / "copy", s.c.dir / node.name
    assert "checked" in node.ctl("backup", storage_of(node), whole)
    s.c.stop()
    kept, [log] = [path.name for path in sorted(whole.glob("*.kept"))], [path.name for path in whole.glob("*.log")]
    oldest, middle, logged = (list(records(whole / name)) for name in (kept[0], kept[1], log))

    def refusal(name, damage):
        """Only the damaged file is a copy of its own."""
        shutil.rmtree(copy, ignore_errors=True)
        shutil.copytree(whole, copy, copy_function=os.link)
        (copy / name).unlink()
        damage(shutil.copy(whole / name, copy / name))
        said = node.ctl("restore", "--dry-run", copy, target, code=1)
        assert not list(s.c.dir.glob(f"{node.name}*partial")) and "--force" in said, said
        return said

    def cut(offset):
        return lambda path: os.truncate(path, offset)

    assert f"blocks {oldest[0][1]} to {oldest[-1][1]}." in refusal(kept[0], os.unlink)
    assert f"blocks {middle[0][1]} to {middle[-1][1]}." in refusal(kept[1], os.unlink)
    assert f"blocks {middle[5][1]} to {middle[-1][1]}." in refusal(kept[1], cut(middle[5][0] + IN_BODY))
    assert f"blocks {middle[5][1]}." in refusal(kept[1], lambda path: flip(path, middle[5][0] + IN_BODY))
    assert "log tail is lost" in refusal(log, os.unlink)
    snapshot = max(whole.glob("*.snap")).name
    assert snapshot in refusal(snapshot, cut(100))
    assert "meta" in refusal("meta", os.unlink)
    assert "log tail is lost" in refusal(log, cut(logged[-1][0] + IN_BODY))

    (whole / "evicted").unlink()
    assert f"blocks {oldest[0][1]} to {oldest[-1][1]}." in refusal(kept[0], os.unlink)
    # Storage of 0.6.0 does not say what its cap has evicted, which can only be the oldest files.
    (whole / "inodes").unlink()
    assert f"blocks {middle[0][1]} to {middle[-1][1]}." in refusal(kept[1], os.unlink)
    (whole / kept[0]).unlink()
    assert f"no payloads up to block {oldest[-1][1]}" in node.ctl("restore", "--dry-run", whole, target)

    flip(storage_of(node) / kept[1], middle[5][0] + IN_BODY)
    shutil.rmtree(copy)
    said = node.ctl("backup", storage_of(node), copy, code=1)
    assert f"blocks {middle[5][1]}." in said and "wait-ready" in said and not list(s.c.dir.glob("copy*")), said
    node.ctl("backup", "--force", storage_of(node), copy)
    shutil.rmtree(storage_of(node))
    node.ctl("restore", copy, storage_of(node), code=1)
    assert f"blocks {middle[5][1]}." in node.ctl("restore", "--force", copy, storage_of(node))
    for n in s.c.nodes:
        s.start(n)
    cl.wait_for(lambda: "checked" in node.ctl("backup", storage_of(node), s.c.dir / "healed", code=None), 60,
                "the restored member to fetch the payload", 1)


@scenario(sim=UNBATCHED, payload_bytes=10_000)
def a_damaged_log_is_restored_up_to_the_damage(s):
    """No conductor starts from the only storage that is left. With --force, its blocks before the damage survive."""
    s.wait_moving(8)
    node, backup = s.c.wait_sequencer(), s.c.dir / "backup"
    s.c.stop()
    [log] = storage_of(node).glob("*.log")
    offset, number = list(records(log))[-4]
    flip(log, offset + IN_BODY)
    assert f"any blocks from {number} on" in node.ctl("backup", storage_of(node), backup, code=1)
    node.ctl("backup", "--force", storage_of(node), backup)
    assert (backup / log.name).read_bytes() == log.read_bytes()
    shutil.rmtree(storage_of(node))
    assert f"any blocks from {number} on" in node.ctl("restore", "--force", backup, storage_of(node))
    node.ctl("force-new-cluster", storage_of(node), "--yes")
    s.start(node)
    cl.wait_for(lambda: ((node.try_status() or {}).get("unsafe_head") or {}).get("number") == number - 1, 30,
                "the last intact block")


@pytest.mark.nightly
@scenario(form=False, sim=UNBATCHED, flags=SHORT_LOG, kinds={i: OutsideNode for i in range(3)})
def adopted_blocks_fail_no_backup(s):
    """The cluster adopts the blocks of an override, whose payloads no conductor has ever had."""
    for n in s.c.nodes:
        n.start_op_node("--sequencer.stopped")
    s.begin()
    lead = s.c.wait_sequencer()
    for n in s.c.nodes:
        n.call("conductor_pause")
    lead.node_call("admin_overrideLeader")
    s.wait_moving(5)
    last = s.c.head()
    lead.stop_op_node()
    lead.start_op_node("--sequencer.stopped")
    lead.ctl("resume", "--all")
    cl.wait_for(lambda: s.c.head() > last + 15, 60, "the adoption")
    said = lead.ctl("backup", storage_of(lead), s.c.dir / "backup")
    top, verified = map(int, re.search(r"ends at block (\d+). The payloads of (\d+)", said).groups())
    assert top - verified == len([e for e in journal(s, "acknowledged") if e["by"] == "override"]) > 0, said


@scenario(form=False)
def a_member_without_a_log_has_no_backup(s):
    """A new member waits to be added. A scheduled backup must not pass its empty storage for a good one."""
    node = s.c.nodes[1]
    s.start(node)
    node.wait_rpc()
    cl.wait_for((storage_of(node) / "identity").exists, 10, "its storage")
    said = node.ctl("backup", storage_of(node), s.c.dir / "backup", code=1)
    assert "lacks all blocks" in said and "wait-ready" in said, said
    said = node.ctl("backup", storage_of(node), s.c.dir / "absent/backup", code=1)
    assert f"{s.c.dir}/absent: " in said and "create" in said and "partial" not in said, said


def back_up_until(s, is_done):
    """Backs up each member in turn, with a transfer now and then. Returns the last member and its backup."""
    backup, repeated = s.c.dir / "backup", 0
    for count in itertools.count(1):
        node = s.c.nodes[count % len(s.c.nodes)]
        if count % 10 == 0:
            s.c.wait_sequencer().ctl("transfer", "--yes", code=None)
        shutil.rmtree(backup, ignore_errors=True)
        before = node.status()["unsafe_head"]["number"]
        said = node.ctl("backup", storage_of(node), backup)
        repeated += said.count("is repeated")
        ends = re.search(r"ends at block (\d+)", said)
        assert "checked" in said and (not ends or int(ends[1]) >= before - 20), (before, said)
        if is_done():
            print(f"{count} backups, {repeated} repetitions, up to block {s.c.head()}")
            return node, backup


BUSY = {"block_time_ms": 100, "payload_bytes": 500_000,
        "flags": ["--raft.window-payloads=8", "--raft.snapshot-threshold=4", "--raft.trailing-logs=2",
                  "--raft.snapshot-interval=100ms"]}


@pytest.mark.nightly
@pytest.mark.alone
@scenario(sim=UNBATCHED, **BUSY)
def running_members_are_backed_up(s):
    """Segments and snapshots come and go during each backup. The last one supplies every block of the chain."""
    node, backup = back_up_until(s, lambda: s.c.head() > 350)
    assert list(backup.glob("*.kept")) and not replaced(s) and not journal(s, "commit_failed")
    hashes = {e["number"]: e["hash"] for e in journal(s, "acknowledged")}
    s.c.note_forced()
    top = replay_from_backup(s, node, backup)
    assert node.node_call("optimism_outputAtBlock", hex(top))["blockRef"]["hash"] == hashes[top]


@pytest.mark.nightly
@pytest.mark.alone
@variants(pruned={**BUSY, "sim": ["--l1-block-time-ms=200"]},
          evicted={**BUSY, "sim": UNBATCHED, "flags": [*BUSY["flags"], "--raft.keep-bytes=70000000"]},
          window_only={**BUSY, "sim": UNBATCHED, "flags": [*BUSY["flags"], "--raft.keep-bytes=0"]})
def deleted_payloads_fail_no_backup(s):
    """Retained files are deleted between and during the backups."""
    back_up_until(s, lambda: min(map(old_state.oldest_retained, s.c.nodes)) > 250)
    assert not replaced(s) and not journal(s, "commit_failed")
