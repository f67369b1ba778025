"""What deploy tells the operator: the plan for each host, and how to connect everything else to the cluster."""
from __future__ import annotations

import pathlib

from deploying import peers, rules
from deploying.facts import is_true
from deploying.hosts import Host


def describe_plan(host: Host, hosts: list[Host]) -> list[str]:
    """The installer's output, which comes before these lines, has the settings."""
    lines = []
    for path in host.missing_files:
        source = host.files[path].source
        lines.append(f"would copy: {source if isinstance(source, pathlib.Path) else 'a generated file'} to {path}")
    members = rules.find_members(hosts, replicas=host.role == "replica")
    if rules.find_observer(hosts) and (host.is_new or host.name not in members):
        lines.append("would add it to the cluster")
    programs = ["op-conductor"]
    if host.node_command or (host.status.manages_node and host.setting("node.command") is None):
        programs.append("op-node")
    if host.filled.get("BATCHER_COMMAND") and not host.facts.has_batcher_command:
        lines.append("would make it a candidate for op-batcher")
    elif host.setting("batcher.command") == "":
        lines.append("would delete op-batcher's command and key")
    if host.changes_service:
        lines.append("would write: /etc/systemd/system/op-execution.service")
    if host.restarts_service:
        programs.append("the execution client")
    if host.has_old_units and not host.keeps_units and not host.is_new:
        lines.append(f"would stop and disable: {', '.join(host.old_units)}")
    if host.is_new:
        return [*lines, f"would start: {', '.join(programs)}"]
    if host.needs_restart or rules.will_have_stale_list(host, hosts):
        hands_over = host.status.sequences and not host.is_single_sequencer
        return [*lines, f"would restart: {', '.join(programs)}{', after handing leadership over' * hands_over}"]
    return [*lines, "would reload, and restart nothing" if host.plan.variables else "would change nothing"]


def find_candidates(hosts: list[Host]) -> list[Host]:
    """A list that does not mention op-batcher leaves the candidates as they are."""
    return [host for host in hosts if not host.keeps_units and
            (host.is_candidate if "BATCHER_COMMAND" in host.values else host.facts.has_batcher_command)]


def manages_batcher(hosts: list[Host]) -> bool:
    return bool(find_candidates(hosts))


def describe_ports(host: Host, has_own_batcher: bool) -> list[tuple[str, str]]:
    """Returns each port, and who must reach it."""
    is_replica, may_sequence = host.role == "replica", host.role in ("sequencer", "standby")
    callers = ", op-batcher, load balancers" if has_own_batcher else ", load balancers"
    ports = [(host.address.rpartition(":")[2], "the other hosts"),
             (host.facts.running.get("rpc.port") or "8547",
              f"the other hosts{callers * may_sequence} and operators")]
    if is_true(host.facts.running.get("metrics.enabled")):
        ports.append((host.facts.running["metrics.port"], "Prometheus"))
    if peers.find_keyed([host], "NODE_COMMAND"):
        ports.append((str(peers.NODE_PORT), "the other hosts and your RPC nodes"))
    if peers.find_keyed([host], "EXECUTION_COMMAND"):
        ports.append((str(peers.EXECUTION_PORT), "your RPC nodes" if is_replica else "the other sequencers"))
    if host.service and not is_replica:
        ports.append(("8545", "the proxy for users' transactions, if the execution client has the examples' flags"))
    return ports


def describe_own_batcher(hosts: list[Host]) -> list[str]:
    """It has no token, because this output often ends up in a log."""
    like = next(host for host in hosts if not host.ssh_error)

    def url(host: Host) -> str:
        known = like if host.ssh_error else host
        scheme = "https" if known.facts.running.get("rpc.tls.cert") else "http"
        login = "any:TOKEN@" if "jwt.hex" in known.facts.key_digests else ""
        return f"{scheme}://{login}{host.network_name}:{known.facts.running.get('rpc.port') or 8547}"

    urls = ",".join(url(host) for host in hosts if host.role in ("sequencer", "standby"))
    of_token = " (sudo conductorctl token batcher prints TOKEN)" if "TOKEN" in urls else ""
    return [f"without a BATCHER_COMMAND, your own op-batcher needs these flags{of_token}",
            f"    --rollup-rpc={urls}", f"    --l2-eth-rpc={urls}"]


def describe_connections(hosts: list[Host], secrets: peers.Secrets) -> list[str]:
    if candidates := [host.name for host in find_candidates(hosts)]:
        lines = ["the cluster runs op-batcher on one of these hosts (sudo conductorctl batcher shows which)",
                 f"    {', '.join(candidates)}"]
    else:
        lines = describe_own_batcher(hosts)
    for old in (host for host in hosts if host.keeps_units):
        if enodes := peers.list_execution_peers(secrets, old, hosts):
            lines += [f"the old execution client of {old.name} needs these peers for its transaction pool",
                      *(f"    {enode}" for enode in enodes)]
    replicas = [host for host in hosts if host.role == "replica"]
    if keyed := peers.find_keyed(replicas, "EXECUTION_COMMAND"):
        lines += ["your RPC nodes' execution clients need these peers",
                  *(f"    {address}" for host in keyed for address in secrets.addresses(host, "execution"))]
    if keyed := peers.find_keyed(hosts, "NODE_COMMAND"):
        lines += ["their op-nodes get gossip from these",
                  *(f"    {address}" for host in keyed if not host.keeps_units
                    for address in secrets.addresses(host, "node"))]
    names: dict[tuple[str, str], list[str]] = {}
    for host in hosts:
        for port in describe_ports(host, has_own_batcher=not candidates):
            names.setdefault(port, []).append(host.name)
    lines.append("open these TCP ports")
    lines += [f"    {port} on {'all hosts' if len(on) == len(hosts) else ', '.join(on)}: to {callers}"
              for (port, callers), on in names.items()]
    return lines
