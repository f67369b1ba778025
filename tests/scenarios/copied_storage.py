"""Raft storage that a tool other than conductorctl has copied. It may have forgotten entries and votes."""
import shutil
import subprocess
import time

import pytest

from blocks import replaced
from scene import cl, scenario, variants

pytestmark = pytest.mark.production_timing


def copy_files(source, target):
    subprocess.run(["cp", "-aT", "--sparse=always", source, target], check=True)


def save_files(s, node):
    """Returns a copy of the stopped node's storage, and lets the node catch up again."""
    assert node.stop() == 0
    copy_files(node.raft_dir, node.dir / "copy")
    s.start(node)
    s.wait_caught_up(node)
    return node.dir / "copy"


def move_volume(node):
    copy_files(node.raft_dir, node.dir / "moved")
    shutil.rmtree(node.raft_dir)
    (node.dir / "moved").rename(node.raft_dir)


def wait_unchecked(node):
    cl.wait_for(lambda: (status := node.try_status()) and status["unchecked_copy"], 20, f"{node.name} to find a copy")


@variants(replaced={}, overwritten={})
def a_copy_elects_no_leader_without_the_newest_blocks(s):
    """The leader and a follower commit blocks that the third voter lacks. The follower then returns on older files."""
    leader = s.c.wait_sequencer()
    follower, third = s.others(leader)
    copy = save_files(s, follower)
    third.kill_tree()
    s.wait_moving(6)
    for node in (leader, follower):
        node.kill_tree()
    if s.name.endswith("replaced"):
        shutil.rmtree(follower.raft_dir)
    copy_files(copy, follower.raft_dir)
    for node in (follower, third):
        s.start(node)
    wait_unchecked(follower)
    time.sleep(5)  # longer than any campaign delay
    assert not third.status()["leader"]["id"]
    said = follower.ctl("doctor", code=4)
    assert "is a file copy" in said and f"reaches these nodes: {leader.name}" in " ".join(said.split()), said
    s.start(leader)
    s.wait_moving(3)
    s.wait_ready(follower)
    assert not replaced(s)


@scenario()
def a_copy_rejoins_a_working_cluster(s):
    """Once the copy is ready, it votes like any member, also after a restart."""
    follower = s.others(s.c.wait_sequencer())[0]
    copy = save_files(s, follower)
    s.wait_moving(5)
    assert follower.stop() == 0
    shutil.rmtree(follower.raft_dir)
    copy.rename(follower.raft_dir)
    s.start(follower)
    follower.ctl("wait-ready")
    assert "storage is a file copy" in follower.log_text() and follower.status()["lost_index"] == 0
    assert follower.stop() == 0
    leader = s.c.wait_sequencer()
    leader.kill_tree()
    s.start(follower)
    s.c.wait_sequencer(30)
    s.wait_moving(3)


@variants(of_three={}, of_one={"nodes": 1})
def all_volumes_are_moved(s):
    for node in s.c.nodes:
        node.kill_tree()
    for node in s.c.nodes:
        move_volume(node)
        s.start(node)
    s.c.wait_sequencer(30)
    s.wait_moving(3)
    s.wait_ready(*s.c.nodes)
    assert all("storage is a file copy" in node.log_text() for node in s.c.nodes)


@scenario()
def moved_volumes_wait_for_a_lost_voter_until_the_loss_is_accepted(s):
    lost = s.others(s.c.wait_sequencer())[0]
    lost.kill_tree()
    s.wait_moving(2)
    moved = s.others(lost)
    for node in moved:
        node.kill_tree()
    for node in moved:
        move_volume(node)
        s.start(node)
    for node in moved:
        wait_unchecked(node)
        node.ctl("accept-loss", "--yes")
    s.c.wait_sequencer(30)
    s.wait_moving(3)
