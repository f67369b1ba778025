"""Reads the configuration in docs/transactions.md, and replaces only its addresses with those of the stack."""
import re

import keys
import manual
from network import SEQUENCERS, SOURCE, port

GOSSIP_OFF = {"geth": "--rollup.txpool.disable-gossip", "reth": "--rollup.disable-tx-pool-gossip"}
NODE_KEY = {"geth": "--nodekeyhex", "reth": "--p2p-secret-key-hex"}


def blocks(anchor):
    return ["\n".join(lines) + "\n" for lines in manual.sections("transactions.md")[anchor]]


def enode(n):
    x, y = keys.public(keys.FIRST_PEER + n)
    return f"enode://{x:064x}{y:064x}@127.0.0.1:{port('el_p2p', n)}"


def with_peers(text, n):
    a, b = (enode(other) for other in SEQUENCERS if other != n)
    return text.replace("ENODE_A", a).replace("ENODE_B", b)


def client_flags(settings, n):
    text = blocks(f"op-{settings.client}")[0]
    if n == SOURCE:  # It lists the sequencers.
        text = text.replace("ENODE_A,ENODE_B,ENODE_SOURCE", ",".join(map(enode, SEQUENCERS)))
    else:
        text = with_peers(text, n).replace(",ENODE_SOURCE", f",{enode(SOURCE)}" if settings.follow else "")
    flags = text.split()
    flags.append(f"{NODE_KEY[settings.client]}={keys.FIRST_PEER + n:064x}")
    return flags + ([GOSSIP_OFF[settings.client]] if settings.tx_gossip == "off" else [])


def with_flags(line, flags):
    """op-reth rejects a repeated flag, so the page's flags replace those of the same name in the command line."""
    for flag in flags:
        line = re.sub(rf"\s{re.escape(flag.partition('=')[0])}(=\S*)?(?!\S)", "", line)
    return " ".join([line, *flags])


def geth_config(n):
    return with_peers(blocks("op-geth")[1], n)


def haproxy_config():
    [text] = blocks("haproxy")
    text = text.replace("10.0.0.10:8545", f"127.0.0.1:{port('haproxy')}")
    for n in SEQUENCERS:
        text = text.replace(f"10.0.0.{n + 1}:8545 check port 8547",
                            f"127.0.0.1:{port('el', n)} check port {port('con', n)}")
    if unknown := re.search(r"^(bind|server \S+) (?!127\.0\.0\.1:).*", text, re.M):
        raise ValueError(f"the stack has no equivalent of '{unknown[0]}': add one to topology.py")
    return text
