"""0.0.0.0 includes IPv6, and IPv4 clients look as ever."""
import contextlib
import http.client
import pathlib
import socket
import subprocess

import pytest

import certificates
import cluster as cl
import support

pytestmark = [pytest.mark.namespaces("net"),
              pytest.mark.skipif(not pathlib.Path("/proc/sys/net/ipv6").exists(), reason="this kernel has no IPv6")]

# Of this test's own network namespace.
OWN_V4, OTHER_V4, OWN_V6, OTHER_V6 = "192.0.2.1", "192.0.2.2", "2001:db8::1", "2001:db8:aaaa:bbbb:cccc:dddd:eeee:ffff"
TAKEN = "Listening on IPv4 only"


def add_addresses():
    for address in (OWN_V4, OTHER_V4, OWN_V6, OTHER_V6):
        subprocess.run(["ip", "address", "add", address, "dev", "lo", *["nodad"] * (":" in address)], check=True)


def set_ipv6(name, value):
    pathlib.Path("/proc/sys/net/ipv6", name).write_text(f"{value}\n", encoding="ascii")


def accepts(host, port):
    with contextlib.suppress(OSError), socket.create_connection((host, port), 5):
        return True
    return False


def get(host, port, source):
    with contextlib.closing(http.client.HTTPConnection(host, port, timeout=10, source_address=(source, 0))) as c:
        c.request("GET", "/")
        return c.getresponse().status


@contextlib.contextmanager
def conductor(clusters, before=lambda c, ports: []):
    """Yields the node and its ports. `before` returns more flags."""
    with clusters.unstarted(nodes=1, block_time_ms=250, payload_bytes=1000) as c:
        n = c.nodes[0]
        metrics, relay, source = cl.free_ports(3)
        ports = (n.rpc_port, n.consensus_port, metrics, relay)
        n.start(bootstrap=True, extra=[
            *(f"--{name}=0.0.0.0" for name in ("rpc.addr", "consensus.addr", "websocket.server-addr")),
            f"--consensus.advertised={n.consensus_addr}", "--metrics.enabled", f"--metrics.port={metrics}",
            f"--websocket.server-port={relay}", f"--rollupboost.ws-url=ws://127.0.0.1:{source}", *before(c, ports)])
        n.wait_leading()
        assert all(accepts("127.0.0.1", port) for port in ports)
        yield n, ports
        assert n.stop() == 0


def test_both_kinds(clusters):
    def with_tls(c, _):
        return certificates.rpc_flags(*certificates.Authority(c.dir / "ca").issue("localhost"))

    add_addresses()
    set_ipv6("bindv6only", 1)
    with conductor(clusters, with_tls) as (n, ports):
        assert all(accepts("::1", port) for port in ports)
        for host, source, status in (("127.0.0.1", "127.0.0.2", 200), (OWN_V4, OWN_V4, 200), (OWN_V4, OTHER_V4, 403),
                                     ("::1", "::1", 200), (OWN_V6, OWN_V6, 200), (OWN_V6, OTHER_V6, 403)):
            assert get(host, n.rpc_port, source) == status, (host, source)
        support.wait_logged(n, f"from={OTHER_V4}\n")
        with socket.create_connection((OWN_V4, n.consensus_port), 5, (OTHER_V4, 0)) as s:
            s.sendall(b"\x16")  # TLS, which this conductor does not use
            support.wait_logged(n, f"from={OTHER_V4}:{s.getsockname()[1]} ")
        assert n.call("conductor_clusterMembership")["servers"][0]["addr"] == n.consensus_addr
        assert f"address=0.0.0.0:{n.consensus_port} " in n.log_text()
        assert "::ffff" not in n.log_text() and TAKEN not in n.log_text()


def test_who_asked(clusters):
    add_addresses()
    with conductor(clusters, lambda c, _: c.use_tokens() or []) as (n, _):
        for host in ("127.0.0.1", OTHER_V6):
            cl.rpc(n.rpc_port, "conductor_pause", host=host, secret=n.cluster.secret, timeout=30)
            support.wait_logged(n, f' from {host}"')


def test_ipv6_side_is_taken(clusters):
    """The releases before started beside such a program."""
    add_addresses()
    with contextlib.ExitStack() as stack:
        def take(_, ports):
            for host, port in zip(("::", "::", "::1", "::1"), ports):
                stack.enter_context(socket.create_server((host, port), family=socket.AF_INET6))
            return []

        with conductor(clusters, take) as (n, ports):
            cl.wait_for(lambda: n.log_text().count(TAKEN) == len(ports), 10, "a warning for each port")


def check_without_ipv6(clusters, launcher):
    def launch(c, _):
        c.nodes[0].enter = launcher
        return []

    with conductor(clusters, launch) as (n, _):
        assert TAKEN not in n.log_text()


def test_kernel_without_ipv6(clusters, build_dir):
    add_addresses()
    check_without_ipv6(clusters, [build_dir / "tests/older-kernel", "ipv6"])


def test_ipv6_is_disabled(clusters):
    add_addresses()
    set_ipv6("conf/all/disable_ipv6", 1)
    check_without_ipv6(clusters, [])
