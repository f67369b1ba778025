"""The procedures of the operators' pages, from the commands on those pages."""
import contextlib
import http.client
import pathlib
import shutil
import ssl
import threading

import release_files
import releases
from deployed import ETC, Operator, looks, misses_no_block
from machine import cl
from pages import Reader, blocks

KEY = "5ec2e7" * 10 + "abcd"


def start_chain(c):
    for vm in c.vms:
        vm.shell("usermod -aG op-conductor admin")
    c.vms[0].shell("conductorctl resume")
    c.wait_ready(*c.vms)
    c.wait_moving()


def deploy_cluster(c, archive, common=""):
    operator = Operator(c, archive)
    operator.common = common
    operator.deploy()
    start_chain(c)
    return operator, Reader(operator)


def leader_last(c):
    leader = cl.wait_for(c.leader, 20, "a leader")
    return sorted(c.vms, key=lambda vm: vm is leader)


def voters(c):
    return sorted(s["id"] for s in leader_last(c)[-1].status()["servers"] if s["suffrage"] == 0)


def write_key(path):
    path.touch(0o600)
    path.write_text(f"OP_NODE_P2P_SEQUENCER_KEY=0x{KEY}  # from the vault\n")


@contextlib.contextmanager
def key_stays_off_command_lines(c, key=KEY):
    seen, is_over = [], threading.Event()

    def watch():
        while not is_over.wait(0.01):
            for vm in c.vms:
                with contextlib.suppress(OSError):  # A process has ended.
                    paths = pathlib.Path(f"/proc/{pids[vm]}/root/proc").glob("[0-9]*/cmdline")
                    seen.extend(line for path in paths if key.encode() in (line := path.read_bytes()))

    pids = {vm: vm.init_pid() for vm in c.vms}
    thread = threading.Thread(target=watch)
    thread.start()
    try:
        yield
    finally:
        is_over.set()
        thread.join()
    assert not seen, seen[0]


def files_with_key(vm):
    return vm.shell("grep -rlsFf - /etc /home /root /run /tmp /var || true", text_in=KEY).split()


def check_key(vm):
    assert f"OP_NODE_P2P_SEQUENCER_KEY=0x{KEY}\0" in vm.shell("cat /proc/$(pgrep -ou op-conductor-node)/environ")
    assert KEY not in vm.shell("ps axww; journalctl -o verbose; systemctl show op-conductor; conductorctl settings")
    assert files_with_key(vm) == [f"{ETC}/op-conductor.env"], files_with_key(vm)
    assert vm.shell(f"stat -c %a {ETC}/op-conductor.env") == "600\n"


def install(c, archive):
    set_up, start, _ = blocks("install.md#deploy-all-hosts-over-ssh")
    operator = Operator(c, archive)
    reader = Reader(operator)
    operator.common = "NODE_ENV_FILE=op-node.env  # the sequencer key\nKEYS=keys ; backed up"
    operator.write_list()
    write_key(operator.home / "op-node.env")
    for name in ("l1.env", "op-batcher.env"):
        (operator.home / name).touch()
    reader.add_tool("editor", f'for file; do cat "{operator.home}/$file" > "$file"; done')
    home = c.scratch / "workstation"
    home.mkdir()
    shutil.copy(archive, home)
    with key_stays_off_command_lines(c):
        said = reader.at_workstation(set_up, home)
    assert KEY not in said and "every user" not in said, said
    operator.home = home
    reader.on(c.vms[0], start)
    c.wait_moving()
    start_chain(c)
    for vm in c.vms:
        check_key(vm)
    return operator, reader


def play_everyday(c, archive):
    operator, reader = install(c, archive)
    first, second, third = c.vms
    [health] = blocks("everyday.md#check-cluster-health")
    [incident] = blocks("everyday.md#investigate-an-incident")
    said = reader.on(first, health + incident)
    assert KEY not in said and all(vm.name in said for vm in c.vms), said
    check_key(first)  # The report is in /home.

    [transfer] = blocks("everyday.md#transfer-leadership-switchover")
    misses_no_block(c, "transfer", lambda: reader.on(first, transfer))
    assert c.leader() is second
    [maintenance] = blocks("everyday.md#node-maintenance")
    misses_no_block(c, "drain and undrain", lambda: reader.on(first, maintenance))
    [rolling] = blocks("everyday.md#rolling-restart-or-upgrade-of-op-node")
    pids = [vm.shell("pgrep -ou op-conductor-node") for vm in c.vms]
    misses_no_block(c, "rolling restart", lambda: reader.on(first, rolling))
    assert all(vm.shell("pgrep -ou op-conductor-node") != pid for vm, pid in zip(c.vms, pids))

    [reload] = blocks("everyday.md#change-and-reload-the-configuration")
    first.shell(f"echo OP_CONDUCTOR_RAFT_PRIORITY=77 >> {ETC}/op-conductor.env")
    assert any("raft.priority" in line and "77" in line for line in reader.on(first, reload).splitlines())

    first.shell(f"conductorctl transfer {first.name}")
    [empty] = blocks("everyday.md#replace-a-nodes-storage-or-a-node-without-deploy")
    misses_no_block(c, "new storage", lambda: reader.on(third, empty))
    [members] = blocks("everyday.md#add-or-remove-a-member")
    misses_no_block(c, "remove and add", lambda: reader.on(first, members, **{"sequencer-4": third.name,
                                                                              "10.0.0.9": third.address}))
    backup, restore = blocks("everyday.md#backups")
    third.shell("mkdir /srv/backup")
    misses_no_block(c, "backup", lambda: reader.on(third, backup))
    third.shell(f"systemctl stop op-conductor && rm -r /var/lib/op-conductor/{third.name}")
    misses_no_block(c, "restore", lambda: reader.on(third, [*restore, "sudo systemctl start op-conductor"]))
    cl.wait_for(lambda: len(voters(c)) == 3, 30, "three voters")

    before = looks(c)
    operator.common += "\nMIN_PEER_COUNT=99"
    said = misses_no_block(c, "a reload that makes a node unhealthy", lambda: operator.deploy("--wait", "8", code=1))
    assert "went back" in said and said.count(": reloading") == 1 and looks(c) == before, said


def http_status(vm, token="", ca=None):
    context = ssl.create_default_context(cafile=ca)
    connection = (http.client.HTTPSConnection(vm.address, 8547, timeout=9, context=context)
                  if ca else http.client.HTTPConnection(vm.address, 8547, timeout=9))
    with contextlib.closing(connection):
        connection.request("GET", "/status.json", headers={"Authorization": f"Bearer {token}"})
        return connection.getresponse().status


def token_of(vm):
    return vm.shell("conductorctl token read").strip()


def count_renewals(vm):
    return vm.shell("journalctl -u op-conductor").count("Using the new certificates")


def rotate_secret(c, reader):
    add, revoke = blocks("access.md#rotate-the-jwt-secret")
    operator, old = reader.operator, token_of(c.vms[0])
    c.vms[1].shell("systemd-run --unit=caller --setenv=URL=http://any:$(conductorctl token node)@vm1 sleep 600")
    assert "nothing was revoked" in operator.deploy("--revoke-old-secret", code=1)
    for count in (2, 5):
        operator.interrupt("--rotate-secret", after_lines=count)
        assert "not every host signs" in operator.deploy("--revoke-old-secret", code=1)
    assert "is not finished" in operator.deploy()
    reader.at_workstation(add)
    new = token_of(c.vms[0])
    reader.at_workstation(add)
    assert new != old and all((token_of(vm), http_status(vm, old)) == (new, 200) for vm in c.vms)

    assert "sleep on vm2 still has an old token" in operator.deploy("--revoke-old-secret", code=1)
    c.vms[1].shell("systemctl stop caller")
    operator.interrupt("--revoke-old-secret", after_lines=1)
    reader.at_workstation(revoke)
    assert all((http_status(vm, old), http_status(vm, new)) == (401, 200) for vm in c.vms)
    assert "warning" not in operator.deploy()


def enable_https(c, reader):
    issue, put, enable, require = blocks("access.md#tls-on-the-rpc-port")
    keys = reader.operator.home / "keys/rpc"
    for vm in c.vms:
        values = {"seq-2": vm.name, "10.0.0.2": vm.address}
        for block in (put + enable + require, put):  # The second round is the renewal.
            reader.at_workstation(issue, **values)
            reader.on(vm, block, **values)
            cl.wait_for(lambda: ssl.get_server_certificate((vm.address, 8547)) == (keys / f"{vm.name}.crt").read_text(),
                        20, "the new RPC certificate")
        assert (http_status(vm, token_of(vm)), http_status(vm, token_of(vm), keys / "ca.crt")) == (403, 200)
    served = [ssl.get_server_certificate((vm.address, 8547)) for vm in c.vms]
    reader.operator.deploy("--renew-certificates")
    for vm, before in zip(c.vms, served):
        assert before != ssl.get_server_certificate((vm.address, 8547)) == (keys / f"{vm.name}.crt").read_text()
        assert http_status(vm, token_of(vm), keys / "ca.crt") == 200
    assert "https://any:TOKEN@" in reader.operator.deploy()


def renew_to_other_names(c, reader, invite):
    """The members change to fully qualified names. Then one gets certificates that do not fit those of the others."""
    put = [f"sudo install -m 600 -o op-conductor-supervisor NAME.crt NAME.key ca.crt {ETC}/tls"]
    reader.at_workstation([f"bin/conductorctl pki issue {vm.name} keys" for vm in c.vms])

    def issue(vm, *names):
        reader.at_workstation([
            f"openssl req -new -key keys/NAME.key -subj /O=team -addext subjectAltName=DNS:{',DNS:'.join(names)} | "
            "openssl x509 -req -copy_extensions copy -CA keys/ca.crt -CAkey keys/ca.key -out keys/NAME.crt",
            f"scp keys/NAME.crt keys/NAME.key keys/ca.crt {vm.address}:"], NAME=vm.name)
        reader.on(vm, [*put, "sudo conductorctl reload", "sleep 1"])
        return not vm.status()["certificates_refused"]

    assert all(issue(vm, "NAME", "NAME.a.example") for vm in c.vms) and all(issue(vm, "NAME.a.example") for vm in c.vms)
    vm, before = c.vms[1], looks(c)
    said = reader.operator.deploy("--renew-certificates", code=1)
    assert "would disconnect" in said and not c.vms[0].status()["certificates_refused"], said
    said = reader.on(vm, [f"! {invite[0]}"])
    assert "would disconnect" in said and "went back" in said, said
    assert not issue(vm, "NAME.b.example")
    own, copy = f"{ETC}/tls/{vm.name}.crt", f"{ETC}/tls/copy.crt"
    vm.shell(f"cp -p {own} {copy}")
    restart = "! op-conductor-install --yes --set raft.snapshot-threshold=333"
    for flags in ("", "--set consensus.tls.allow-plain=true", f"--set consensus.tls.cert={copy}"):
        assert "a restart could cut" in vm.shell(f"{restart} {flags}")
    assert issue(vm, "NAME.a.example")
    assert "a restart could cut" in vm.shell(f"cp {copy} {own} && {restart}")  # before the conductor notices the file
    assert looks(c) == before and vm.status()["ready_reason"] == "ready"


def play_access(c, archive):
    operator, reader = deploy_cluster(c, archive)
    renew, invite = blocks("access.md#issue-or-renew-a-certificate")
    [rotate] = blocks("access.md#rotate-the-ca")
    old_ca, before = (operator.home / "keys/ca.crt").read_text(), list(map(count_renewals, c.vms))
    reader.at_workstation(["bin/conductorctl pki issue vm2 keys"])
    assert "keys/vm2.crt differs from that of vm2" in operator.deploy()
    misses_no_block(c, "renewal", lambda: reader.at_workstation(renew))
    assert all(count_renewals(vm) > count for vm, count in zip(c.vms, before)) and "warning" not in operator.deploy()

    def rotate_ca():
        for count in (1, 4, 7):  # in each of its three steps
            operator.interrupt("--rotate-ca", after_lines=count)
        assert "is not finished" in operator.deploy("--renew-certificates", code=1)
        reader.at_workstation(rotate)

    misses_no_block(c, "rotation of the CA, with interruptions", rotate_ca)
    new_ca = (operator.home / "keys/ca.crt").read_text()
    assert new_ca != old_ca and all(vm.shell(f"cat {ETC}/tls/ca.crt") == new_ca for vm in c.vms)
    misses_no_block(c, "JWT rotation", lambda: rotate_secret(c, reader))
    misses_no_block(c, "HTTPS", lambda: enable_https(c, reader))

    c.vms[0].shell(f"install -m 600 /dev/stdin {ETC}/tls/ca.key", text_in=(operator.home / "keys/ca.key").read_text())
    standby = next(vm for vm in leader_last(c) if vm is not c.vms[0])
    standby.shell(f"conductorctl --yes demote {standby.name}")
    members = standby.shell("sleep 1; conductorctl members")
    for vm in c.vms:
        before = count_renewals(vm)
        misses_no_block(c, "renewal by invitation", lambda: reader.on(vm, invite))
        assert count_renewals(vm) > before
    assert standby.shell("conductorctl members") == members, "a renewal has changed the membership"

    standby.shell(f"conductorctl add-voter {standby.name}")
    standby.shell(f"op-conductor-install --uninstall && rm -r {ETC} /var/lib/op-conductor")
    misses_no_block(c, "deploy sets a host up with the rotated keys", operator.deploy)
    misses_no_block(c, "certificates for another domain", lambda: renew_to_other_names(c, reader, invite))


def play_plaintext(c, archive):
    operator, reader = deploy_cluster(c, archive, "SET=consensus.tls.ca=\nSET=rpc.addr=0.0.0.0")
    allow, require = blocks("access.md#enable-mtls-on-a-running-cluster")
    for vm in c.vms:
        misses_no_block(c, f"mTLS on {vm.name}", lambda: reader.on(vm, allow[:1] if vm is c.vms[0] else allow[1:]))
    misses_no_block(c, "mTLS is required", lambda: [reader.on(vm, require) for vm in c.vms])
    generate, copy, enable = blocks("access.md#jwt-authentication")
    reader.at_workstation(generate)
    for vm in c.vms:
        reader.at_workstation(copy, HOST=vm.address)
    misses_no_block(c, "authentication", lambda: [reader.on(vm, enable) for vm in leader_last(c)])
    for vm in c.vms:
        assert vm.status()["certificate_expires_s"] > 0
        assert (http_status(vm), http_status(vm, token_of(c.vms[0]))) == (401, 200)
    operator.common, before = "", looks(c)
    operator.deploy()
    assert looks(c) == before, "deploy has changed something"


def play_upgrade(c, archive, old_archive):
    by_deploy, by_hand = blocks("upgrading.md#rolling-upgrade")
    [roll_back] = blocks("upgrading.md#downgrade-and-rollback")
    operator, reader = deploy_cluster(c, old_archive)
    new = release_files.unpack(archive, c.scratch / "new")
    shutil.copy(old_archive, operator.home)
    write_key(operator.home / "op-node.env")

    def count_old():
        return sum(map(releases.runs_previous, c.vms))

    def deploy(what, block, common):
        operator.common = common
        operator.write_list()
        misses_no_block(c, what, lambda: reader.at_workstation(block, new, PATH=operator.home))

    assert count_old() == 3
    deploy("deploy upgrades", by_deploy, "NODE_ENV_FILE=op-node.env")
    assert count_old() == 0
    assert {vm.shell(f"cat {ETC}/jwt.hex") for vm in c.vms} == {(operator.home / "keys/jwt.hex").read_text()}
    deploy("deploy rolls back", roll_back, "")
    assert count_old() == 3
    for vm in leader_last(c)[:2]:
        check_key(vm)
        shutil.copytree(new, vm.root / "home/admin", symlinks=True, dirs_exist_ok=True)
        misses_no_block(c, f"{vm.name} is upgraded by hand", lambda: reader.on(vm, by_hand))
    assert count_old() == 1
    deploy("deploy upgrades the rest", by_deploy, "")
    assert count_old() == 0
