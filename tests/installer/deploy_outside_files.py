"""The files that deploy writes for HAProxy and Prometheus name the members, and those programs accept them."""
import contextlib
import http.server
import json
import os
import shutil
import subprocess
import threading
import urllib.request

import pytest

import cluster as cl
import own_namespaces
from deploy_clients import EXAMPLES, example
from deploying import outside_files
from deploying.facts import Facts, parse_status
from deploying.hosts import Failure, read_hosts

PAGE = EXAMPLES.parents[2] / "docs/transactions.md"


def write(folder, text, is_dry_run=False, **facts):
    (folder / "cluster.ini").write_text(text)
    hosts = read_hosts(folder / "cluster.ini")
    for host in hosts:
        host.facts = Facts(**facts)
    outside_files.update_all(folder / "cluster.ini", hosts, is_dry_run)
    return folder / "cluster.haproxy.cfg", folder / "cluster.targets.json"


def test_the_manual_shows_the_configuration_that_deploy_writes(tmp_path):
    hosts = "".join(f"[sequencer-{n}]\nADDRESS=10.0.0.{n}\n" for n in (1, 2, 3))
    proxy, targets = write(tmp_path, f"PROXY_BIND=10.0.0.10:8545\n{hosts}")
    assert f"```haproxy\n{proxy.read_text().split(chr(10), 1)[1]}```" in PAGE.read_text() and not targets.exists()
    with pytest.raises(Failure, match="must be ADDRESS:PORT"):
        write(tmp_path, f"PROXY_BIND=10.0.0.10\n{hosts}")


def test_the_files_follow_the_members(tmp_path, capsys):
    proxy, targets = write(tmp_path, example(), is_dry_run=True)
    assert capsys.readouterr().out.count("would write") == 2 and not proxy.exists()
    write(tmp_path, example())
    assert capsys.readouterr().out.count("is new") == 2
    write(tmp_path, example(), running={"rpc.port": "8547", "metrics.port": "7300"})
    assert capsys.readouterr().out == ""
    servers = [{"id": name, "addr": f"{name}:1", "suffrage": 0, "record": {"ready_reason": reason}}
               for name, reason in (("added", "ready"), ("witness", "witness"))]
    text = example().replace("[seq-1]", "[seq-1]\nRPC_PORT=1\nSET=metrics.port=2").replace("port=8545", "port=3")
    write(tmp_path, text, status=parse_status({"leader": {"id": "seq-1"}, "servers": servers}))
    assert capsys.readouterr().out.count("has changed") == 2
    assert [line.split(maxsplit=2)[2] for line in proxy.read_text().splitlines() if " server seq" in line or
            " server added" in line or "witness" in line or "replica" in line] == 2 * [
        "added:3 check port 1", "10.0.0.1:3 check port 1", "two.example:3 check port 8547",
        "[fd00::3]:3 check port 8547"]
    assert json.loads(targets.read_text()) == [{"targets": [
        "added:2", "10.0.0.4:7300", "10.0.0.1:2", "two.example:7300", "[fd00::3]:7300", "witness:2"]}]


@pytest.mark.nightly
def test_prometheus_accepts_the_targets(tmp_path, prometheus_program):
    _, targets = write(tmp_path, example())
    config = tmp_path / "prometheus.yml"
    config.write_text(json.dumps({"scrape_configs": [{"job_name": "conductor",
                                                      "file_sd_configs": [{"files": [str(targets)]}]}]}))
    said = subprocess.check_output([prometheus_program("promtool"), "check", "service-discovery", "--timeout=7s",
                                    config, "conductor"], timeout=60)
    assert sorted(each["labels"]["instance"] for each in json.loads(said)) == [
        "10.0.0.1:7300", "10.0.0.4:7300", "[fd00::3]:7300", "two.example:7300"]


class ExecutionClient(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(self.server.name.encode())

    def log_message(self, *_):
        pass


def ask_proxy():
    with contextlib.suppress(OSError), urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
            "http://127.0.0.1:8545", timeout=2) as answer:
        return answer.read().decode()


@pytest.mark.nightly
@pytest.mark.namespaces("net")
def test_haproxy_prefers_the_leader_and_falls_back_to_a_ready_sequencer(clusters, tmp_path):
    assert own_namespaces.is_inside(), "the proxy uses a fixed port"
    haproxy = shutil.which("haproxy", path=f"{os.environ['PATH']}:/usr/sbin") or pytest.skip("haproxy is missing")
    subprocess.run([haproxy, "-c", "-f", write(tmp_path, example())[0]], check=True, timeout=60)
    with clusters.running() as c, contextlib.ExitStack() as stack:
        first, second, unlisted = c.nodes
        text = ""
        for node in (first, second):
            server = stack.enter_context(http.server.ThreadingHTTPServer(("127.0.0.1", 0), ExecutionClient))
            server.name = node.name
            threading.Thread(target=server.serve_forever, daemon=True).start()
            stack.callback(server.shutdown)
            text += (f"[{node.name}]\nADDRESS=127.0.0.1:{server.server_port}\nRPC_PORT={node.rpc_port}\n"
                     f"EXECUTION_RPC=http://127.0.0.1:{server.server_port}\n")
        proxy = stack.enter_context(subprocess.Popen([haproxy, "-db", "-f", write(tmp_path, text)[0]]))
        stack.callback(proxy.kill)

        def expect(node):
            cl.wait_for(lambda: {ask_proxy() for _ in range(10)} == {node.name}, 30, f"requests to reach {node.name}")

        for leader, receiver in ((second, second), (unlisted, first)):
            cl.wait_for(lambda: leader.call("conductor_leader") or leader.ctl("transfer", leader.name) is None, 30,
                        f"{leader.name} to lead")
            expect(receiver)
        first.stop()
        expect(second)
