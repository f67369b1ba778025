"""Merges what the relays of all conductors send, as the websocket proxy does."""
import json
import select
import threading
import time

from lone_node import cl, support, ws

PING_EVERY_S, PONG_LIMIT_S, RECONNECT_S = 2, 4, 0.5


class Consumer:
    def __init__(self, nodes):
        self.received = []  # the metadata of each flashblock, with "id", "hash" and "received_ms"
        self.connected = set()
        self.connections = 0
        for node in nodes:
            threading.Thread(target=self.subscribe, args=(node,), daemon=True).start()

    def subscribe(self, node):
        while True:
            try:
                connection = ws.connect(node.relay_port)
                self.connections += 1
                self.connected.add(node)
                self.listen(connection)
            except OSError:
                pass
            self.connected.discard(node)
            time.sleep(RECONNECT_S)

    def listen(self, connection):
        pinged = answered = time.monotonic()
        while time.monotonic() < answered + PONG_LIMIT_S:
            if time.monotonic() >= pinged + PING_EVERY_S:
                connection.send(b"", ws.PING)
                pinged = time.monotonic()
            if select.select([connection.sock], [], [], 0.1)[0]:
                opcode, payload = connection.receive_frame()
                if opcode == ws.PONG:
                    answered = time.monotonic()
                elif opcode == ws.TEXT:
                    f = json.loads(payload)
                    self.received.append({**f["metadata"], "id": (f["payload_id"], f["index"]),
                                          "hash": f["diff"]["block_hash"], "received_ms": support.wall_ms()})

    def wait_all_ready(self, nodes):
        """Waits until any of the nodes could take over, and be heard."""

        def is_ready(node):
            s = node.try_status()
            return s and s["ready_reason"] == "ready" and s["flashblocks"]["state"] in ("standby", "forwarding")

        cl.wait_for(lambda: self.connected == set(nodes) and all(map(is_ready, nodes)), 60, "all nodes to be ready")
