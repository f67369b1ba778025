"""A Prometheus server with the shipped rules, and clusters of real conductors that it scrapes."""
import collections
import contextlib
import importlib
import json
import math
import shutil
import subprocess
import sys
import time

from queries import ALERTS, ROOT, ask, cl

sys.path += [str(ROOT / "tests" / name) for name in ("scenarios", "upgrade", "chaos", "runner")]
scene, certificates, releases, links = map(importlib.import_module, ("scene", "certificates", "releases", "links"))
shadow, single_sequencer = map(importlib.import_module, ("shadow", "single_sequencer"))
scene.SCENARIOS.clear()  # Those modules have registered their own scenarios.

INTERVAL_S = 5  # as in the chart
SETTLE_S = 3 * INTERVAL_S  # until a change has been scraped and evaluated
LONGEST_RANGE_S = 600  # alerts on counters clear only after this time

# Never reuse a port: an early scenario has its nodes down while the last ones still pick theirs.
cl.ports_given = collections.deque()


class Prometheus:
    def __init__(self, directory):
        self.program = subprocess.check_output([ROOT / "tests/monitoring/get-promtool", "prometheus"], text=True,
                                               timeout=300).strip()
        self.dir, [self.port] = directory, cl.free_ports(1)
        (directory / "targets").mkdir(parents=True)
        discovery = {"files": ["targets/*.json"], "refresh_interval": f"{INTERVAL_S}s"}
        # Each release of the chart installs its own copy of the rules.
        copies = [str(shutil.copy(ALERTS, directory / name)) for name in ("first.yml", "second.yml")]
        (directory / "prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": f"{INTERVAL_S}s", "evaluation_interval": f"{INTERVAL_S}s"},
            "rule_files": copies, "scrape_configs": [{"job_name": "all", "file_sd_configs": [discovery]}]}))

    def __enter__(self):
        with open(self.dir / "prometheus.log", "ab") as log:
            self.process = subprocess.Popen([self.program, f"--config.file={self.dir / 'prometheus.yml'}",
                                             f"--web.listen-address=127.0.0.1:{self.port}",
                                             f"--storage.tsdb.path={self.dir / 'data'}"], stdout=log, stderr=log)
        return self

    def __exit__(self, *_):
        self.process.terminate()
        self.process.wait(60)

    def query(self, expression):
        def answer():
            with contextlib.suppress(OSError, ValueError):  # it is still starting
                return ask(self.port, "query", query=expression)

        return cl.wait_for(answer, 60, "Prometheus", 1)["result"]

    def check_rules(self):
        log = (self.dir / "prometheus.log").read_text().splitlines()
        failures = [line for line in log if "Evaluating rule failed" in line]
        assert not failures, failures[0]


class WatchedCluster(scene.Scene):
    """A cluster under its own job. Alerts are named without the prefix OpConductor, and the catch-all ones
    with their code, as in FindingTicket:clock_skew.

    The methods expect and expect_clear together account for every alert that fires during the cluster's life."""

    def __init__(self, prometheus, bin_dir, name, directory, flashblocks=False, block_time_ms=2000, **options):
        # Many clusters share the machine, so the timeouts are generous.
        super().__init__(bin_dir, name, directory, block_time_ms=block_time_ms,
                         flags=["--raft.heartbeat-timeout=2s", "--metrics.enabled", "--metrics.addr=127.0.0.1"],
                         **options)
        self.prometheus = prometheus
        self.cleanup = contextlib.ExitStack()
        self.allowed, self.checked_s = set(), time.monotonic()
        self.closed_port, *self.metrics_ports = cl.free_ports(1 + len(self.c.nodes))
        for node, port in zip(self.c.nodes, self.metrics_ports):
            self.node_flags.setdefault(node.index, []).append(f"--metrics.port={port}")
            if flashblocks:
                node.flashblocks_port, node.relay_port = cl.free_ports(2)

    def begin(self):
        super().begin()
        self.discover(self.c.nodes)
        cl.wait_for(lambda: self.total("op_conductor_up") == len(self.c.nodes), 60, "the first scrapes", 1)
        self.expect("a healthy cluster")

    def discover(self, nodes, unreachable=None):
        """Makes these nodes the job's targets."""
        groups = [{"targets": [f"127.0.0.1:{self.closed_port if n is unreachable else self.metrics_ports[n.index]}"],
                   "labels": {"job": self.name, "instance": n.name}} for n in nodes]
        path = self.prometheus.dir / "targets" / self.name
        path.write_text(json.dumps(groups))
        path.rename(path.with_suffix(".json"))

    def total(self, metric):
        return sum(float(series["value"][1]) for series in self.prometheus.query(f'{metric}{{job="{self.name}"}}'))

    def alerts(self, state="firing", within_s=0):
        selector = f'ALERTS{{job="{self.name}",alertstate=~"{state}"}}'
        found = self.prometheus.query(f"max_over_time({selector}[{within_s}s])" if within_s else selector)
        names = {(series["metric"]["alertname"].removeprefix("OpConductor"), series["metric"].get("code"))
                 for series in found}
        return {f"{name}:{code}" if name.startswith("Finding") else name for name, code in names}

    def wait_alerts(self, what, is_done, timeout_s):
        def look():
            now_s = time.monotonic()
            unexpected = self.alerts(within_s=math.ceil(now_s - self.checked_s) + 1) - self.allowed
            assert not unexpected, f"{what}: {sorted(unexpected)} fired"
            self.checked_s = now_s
            return is_done()

        try:
            cl.wait_for(look, timeout_s, what, INTERVAL_S / 2)
        except TimeoutError as error:
            raise AssertionError(f"{error}; firing: {sorted(self.alerts())}") from None

    def expect(self, what, *alerts, may=(), hold_s=SETTLE_S, within_s=180):
        """These alerts fire, and keep firing for hold_s. Those in `may` depend on timing. No other alert fires."""
        self.allowed |= {*alerts, *may}
        self.wait_alerts(f"{what}: {alerts}", lambda: self.alerts() >= set(alerts), within_s)
        end_s = time.monotonic() + hold_s

        def has_held():
            assert (firing := self.alerts()) >= set(alerts), f"{what}: only {sorted(firing)} still fire"
            return time.monotonic() > end_s

        self.wait_alerts(what, has_held, hold_s + 60)
        print(f"{self.name}: {what}: {', '.join(sorted(self.alerts())) or 'no alert'}", flush=True)

    def expect_pending(self, *alerts):
        """Exactly these would fire if the state lasted. slow_alerts_test.yml covers the long durations."""
        self.wait_alerts(f"only {alerts} to be pending", lambda: self.alerts("pending") == set(alerts), 150)

    def expect_clear(self, within_s=120):
        self.wait_alerts("the alerts to clear", lambda: not self.alerts(within_s=2 * INTERVAL_S), within_s)
        self.allowed.clear()

    def roles(self):
        """The sequencing leader, then the other nodes."""
        leader = self.c.wait_sequencer(60)
        return [leader, *self.others(leader)]

    def ctl(self, *args):
        self.c.wait_leader(60).ctl("--yes", *args)

    def wait_available(self, *nodes):
        for node in nodes:
            self.wait_ready(node, timeout=90)
            self.wait_seen(node, "ready", 30)

    def bring_back(self, *nodes):
        for node in nodes:
            self.start(node)
        self.wait_available(*nodes)
