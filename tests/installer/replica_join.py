"""The installer adds a replica as a non-voter, and only if no voter would take it for a standby.

Shell functions stand in for conductorctl. tests/vm/run joins a real cluster.
"""
import json
import pathlib
import subprocess

PARTS = pathlib.Path(__file__).resolve().parents[2] / "packaging/installer"
JOIN = """
parts=$0 installed_parts='' work='' dry=0
for part in answers questions programs service; do . "$parts/$part.sh"; done
say() { echo "$*"; }
die() { echo "$*"; exit 1; }
configured() { :; }
has_seat() { false; }
own_address() { echo r:50050; }
leader_rpc() { echo "$1"; }
ctl_at() { case $2 in status) printf '%s\\n' "$reply" ;; add-*) echo "$2" >&3 ;; esac; }
reply=$1 ID=r join=http://a:8547 settings=raft.replica=true
join_cluster 3>&1
"""


def join(leader, voter, standby):
    servers = [{"id": "a", "suffrage": 0}, {"id": "b", "suffrage": 0, "version": voter},
               {"id": "c", "suffrage": 1, "version": standby}]
    status = json.dumps({"node": "a", "version": leader, "servers": servers}, indent="\t", separators=(",", ":\t"))
    return subprocess.run(["sh", "-euc", JOIN, PARTS, status], stdout=subprocess.PIPE, text=True, timeout=60).stdout


def test_join():
    assert join("v0.5.0+1", "v0.10.0+1", "v0.4.0+1").startswith("r joins the cluster and catches up\nadd-nonvoter\n")
    for versions, old in ((("v0.4.0+1", "v0.5.0+1", ""), "a"), (("v0.5.0+1", "v0.1.0", ""), "b")):
        said = join(*versions)
        assert f"Upgrade {old}," in said and "add-" not in said, said
