"""Short-lived RPC callers. Each has a new address, TLS connection and token, which exposes state that is kept for each
caller and never freed."""
import contextlib
import itertools
import json
import os
import random
import socket
import ssl

import cluster as cl

INTERVAL_BLOCKS = 5
METHODS = ("conductor_status", "conductor_leader", "conductor_latestUnsafePayload", "conductor_clusterMembership",
           "optimism_syncStatus")


def call_once(c, context, number):
    """Some callers ask for an unknown method, have a wrong token, or leave before the answer."""
    method = random.choice([*METHODS, f"unknown_{number}"])
    body = json.dumps({"jsonrpc": "2.0", "id": number, "method": method, "params": []})
    token = cl.make_jwt(os.urandom(32) if number % 10 == 0 else c.secret)
    request = (f"POST / HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
               f"Authorization: Bearer {token}\r\nContent-Length: {len(body)}\r\n\r\n{body}")
    node, source = random.choice(c.nodes), f"127.1.{number // 250 % 250}.{number % 250 + 1}"
    with socket.create_connection((node.host, node.rpc_port), 3, (source, 0)) as plain:
        with context.wrap_socket(plain) as connection:
            connection.sendall(request.encode())
            if number % 7 != 0:
                connection.recv(65536)


def call_until(is_over, c, authority):
    context = ssl.create_default_context(cafile=authority.cert)
    context.check_hostname = False
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT  # The certificates of the tests have no extensions.
    for number in itertools.count():
        if is_over.wait(c.seconds_of(INTERVAL_BLOCKS)):
            return
        with contextlib.suppress(OSError):  # That node's rpcd may just have been killed.
            call_once(c, context, number)
