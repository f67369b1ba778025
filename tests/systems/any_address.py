"""0.0.0.0 includes IPv6, and IPv4 clients look as ever: any_address.py BIN_DIR"""
import contextlib
import http.client
import pathlib
import socket
import subprocess
import sys

from surroundings import certificates, cl, enter_namespace, skip, support, unstarted_cluster

# Of this test's own network namespace.
OWN_V4, OTHER_V4, OWN_V6, OTHER_V6 = "192.0.2.1", "192.0.2.2", "2001:db8::1", "2001:db8:aaaa:bbbb:cccc:dddd:eeee:ffff"
TAKEN = "Listening on IPv4 only"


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
def conductor(before=lambda c, ports: []):
    """Yields the node and its ports. `before` returns more flags."""
    with unstarted_cluster() as c:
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


def both_kinds():
    def with_tls(c, _):
        return certificates.rpc_flags(*certificates.Authority(c.dir / "ca").issue("localhost"))

    with conductor(with_tls) as (n, ports):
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


def who_asked():
    with conductor(lambda c, _: c.use_tokens() or []) as (n, _):
        for host in ("127.0.0.1", OTHER_V6):
            cl.rpc(n.rpc_port, "conductor_pause", host=host, secret=n.cluster.secret, timeout=30)
            support.wait_logged(n, f' from {host}"')


def ipv6_side_is_taken():
    """The releases before started beside such a program."""
    with contextlib.ExitStack() as stack:
        def take(_, ports):
            for host, port in zip(("::", "::", "::1", "::1"), ports):
                stack.enter_context(socket.create_server((host, port), family=socket.AF_INET6))
            return []

        with conductor(take) as (n, ports):
            cl.wait_for(lambda: n.log_text().count(TAKEN) == len(ports), 10, "a warning for each port")


def without_ipv6(launcher):
    def launch(c, _):
        c.nodes[0].enter = launcher
        return []

    with conductor(launch) as (n, _):
        assert TAKEN not in n.log_text()


def main():
    enter_namespace("net")
    if not pathlib.Path("/proc/sys/net/ipv6").exists():
        skip("this kernel has no IPv6")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    for address in (OWN_V4, OTHER_V4, OWN_V6, OTHER_V6):
        subprocess.run(["ip", "address", "add", address, "dev", "lo", *["nodad"] * (":" in address)], check=True)
    set_ipv6("bindv6only", 1)
    both_kinds()
    set_ipv6("bindv6only", 0)
    who_asked()
    ipv6_side_is_taken()
    without_ipv6([sys.argv[2], "ipv6"])
    set_ipv6("conf/all/disable_ipv6", 1)
    without_ipv6([])


if __name__ == "__main__":
    main()
