"""One real conductor. The test is the source of its flashblocks, and its clients."""
import contextlib
import http.client
import pathlib
import sys
import types

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path += [str(TESTS / folder) for folder in ("devnet", "integration", "conformance")]
import cluster as cl
import exposition
import support
import web_socket as ws

KIB, MIB = 1 << 10, 1 << 20


class LoneNode:
    def __init__(self, cluster):
        self.cluster, self.node = cluster, cluster.nodes[0]
        self.source_port, self.node.relay_port, self.metrics_port = cl.free_ports(3)
        self.listener = None

    def listen(self):
        self.listener = ws.Listener(self.source_port)

    def start(self, url="ws://127.0.0.1:{port}", leads=True, env=None, flags=()):
        """If it leads, it does so by an override: on a busy machine, the page of consensus is sometimes stale."""
        self.node.preloaded = types.SimpleNamespace(bin_dir=self.cluster.bin_dir, env=env or {})
        self.node.start(extra=[f"--rollupboost.ws-url={url.format(port=self.source_port)}", "--metrics.enabled",
                               "--metrics.addr=127.0.0.1", f"--metrics.port={self.metrics_port}", *flags])
        self.node.wait_rpc()
        self.override(leads)

    def start_with_source(self, **options):
        """Returns the source's end of the connection."""
        self.listen()
        self.start(**options)
        source = self.listener.accept()
        source.ping()
        return source

    def override(self, leads):
        self.node.call("conductor_overrideLeader", leads)

    def connect(self, **options):
        return ws.connect(self.node.relay_port, **options)

    def relay(self):
        return self.node.status()["flashblocks"]

    def wait(self, **wanted):
        cl.wait_for(lambda: wanted.items() <= self.relay().items(), 20, f"the relay to report {wanted}")

    def wait_log(self, text, timeout=20):
        cl.wait_for(lambda: text in self.node.log_text(), timeout, f"'{text}' in the log")

    def metric(self, name, **labels):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.metrics_port, timeout=10)) as conn:
            conn.request("GET", "/metrics")
            return exposition.parse(conn.getresponse().read().decode())[f"op_conductor_{name}"].value(**labels)
