"""The remote signer of one sequencer. It implements the two methods of op-signer that op-node calls."""
import base64
import json

import keys
import post_server
from network import L2_ID, port, until

BLOCK_DOMAIN = bytes(32)
HANG_MAX_S = 3600
ERROR = {"error": {"code": -32000, "message": "the signing key is unavailable"}}


class Signer:
    def __init__(self, n):
        self.fault = None  # or "error", "wrong_key" or "hang"
        self.next_block = []  # functions to call instead of signing, one for each block; each returns the answer
        post_server.serve(port("signer", n), self.respond)

    def respond(self, _, body):
        request = json.loads(body)
        answer = {"result": "test"} if request["method"] == "health_status" else self.sign(*request["params"])
        return 200, json.dumps({"jsonrpc": "2.0", "id": request["id"], **answer}).encode()

    def sign(self, arguments):
        if self.next_block:
            return self.next_block.pop(0)()
        until(lambda: self.fault != "hang", HANG_MAX_S)
        if self.fault == "error":
            return ERROR
        digest = keys.keccak(BLOCK_DOMAIN + L2_ID.to_bytes(32, "big") + base64.b64decode(arguments["payloadHash"]))
        parity, r, s = keys.sign(keys.USER if self.fault == "wrong_key" else keys.SIGNER, digest)
        return {"result": f"0x{r:064x}{s:064x}{parity:02x}"}
