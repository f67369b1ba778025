"""A proxy in front of one sequencer's Engine API, which simulates slow execution without using the CPU."""
import http.client
import json
import threading
import time

import post_server
from network import port

TIMEOUT_S = 120  # longer than op-node's timeouts, so that a hung client still looks hung


class EngineProxy:
    def __init__(self, n, upstream):
        self.delay_s = 0  # added to engine_getPayload
        self.every = 1  # only block numbers that are multiples of this are delayed
        self.upstream_port = port(upstream, n)
        self.local = threading.local()  # each incoming connection has its own thread and upstream connection
        post_server.serve(port("engine_proxy", n), self.respond)

    def respond(self, headers, body):
        if not hasattr(self.local, "upstream"):
            self.local.upstream = http.client.HTTPConnection("127.0.0.1", self.upstream_port, timeout=TIMEOUT_S)
        self.local.upstream.request("POST", "/", body,
                                    {name: headers.get(name, "") for name in ("Content-Type", "Authorization")})
        response = self.local.upstream.getresponse()
        answer = response.read()
        if self.delay_s and b'"engine_getPayloadV' in body and (result := json.loads(answer).get("result")):
            if int(result["executionPayload"]["blockNumber"], 16) % self.every == 0:
                time.sleep(self.delay_s)
        return response.status, answer
