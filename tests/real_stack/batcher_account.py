"""op-batcher's account on L1: its transactions, its funds, and a remote signer for it."""
import json

import keys
import post_server
from beacon import versioned_hash
from genesis import BATCH_INBOX, BATCHER_WEI
from network import L1_ID, ask, call, need, port

ADDRESS = keys.address(keys.BATCHER)
BLOB_BYTES = 1 << 17
ZERO_POINT = b"\xc0" + bytes(47)  # The KZG commitment of a blob of zeros, and its proof.
PRICE, TRANSFER_GAS = 10**11, 21000


def from_hex(text):
    return bytes.fromhex(text[2:])


def nonce(key=keys.BATCHER, tag="latest"):
    return int(call("l1", 0, "eth_getTransactionCount", keys.address(key), tag), 16)


def has_pending():
    return nonce(tag="pending") > nonce()


def signed(key, kind, fields):
    return [*fields, *keys.sign(key, keys.keccak(bytes([kind]) + keys.rlp(fields)))]


def transfer_fields(key, to, value):
    """The tip equals the fee cap, so the cost is known."""
    return [L1_ID, nonce(key), PRICE, PRICE, TRANSFER_GAS, from_hex(to), value, b"", []]


def submit(kind, content):
    return call("l1", 0, "eth_sendRawTransaction", f"0x{kind:02x}{keys.rlp(content).hex()}", timeout=60)


def wait_for_block(transaction):
    receipt = need("L1 to include a transaction", lambda: ask("l1", 0, "eth_getTransactionReceipt", transaction))
    return int(receipt["blockNumber"], 16)


def post_empty_blob():
    """Returns the number of its L1 block. Derivation reads the blob, and finds nothing in it."""
    hashes = [from_hex(versioned_hash(f"0x{ZERO_POINT.hex()}"))]
    body = signed(keys.BATCHER, 3, [*transfer_fields(keys.BATCHER, BATCH_INBOX, 0), PRICE, hashes])
    return wait_for_block(submit(3, [body, [bytes(BLOB_BYTES)], [ZERO_POINT], [ZERO_POINT]]))


def balance():
    return int(call("l1", 0, "eth_getBalance", ADDRESS, "latest"), 16)


def empty():
    def send_all():
        fields = transfer_fields(keys.BATCHER, keys.address(keys.USER), balance() - PRICE * TRANSFER_GAS)
        try:
            return submit(2, signed(keys.BATCHER, 2, fields))
        except ValueError:  # The pool takes no other transaction from an account that has a blob pending.
            return None

    wait_for_block(need("a pause between two batches", send_all))


def refill():
    wait_for_block(submit(2, signed(keys.USER, 2, transfer_fields(keys.USER, ADDRESS, BATCHER_WEI))))


class RemoteSigner:
    """Implements the two methods of op-signer that op-batcher calls."""

    def __init__(self):
        self.signatures = 0
        post_server.serve(port("batcher_signer"), self.respond)

    def respond(self, _, body):
        request = json.loads(body)
        result = "test" if request["method"] == "health_status" else self.sign(*request["params"])
        return 200, json.dumps({"jsonrpc": "2.0", "id": request["id"], "result": result}).encode()

    def sign(self, given):
        fields = [int(given[name], 16) for name in ("chainId", "nonce", "maxPriorityFeePerGas", "maxFeePerGas", "gas")]
        fields += [from_hex(given["to"]), int(given["value"], 16), from_hex(given["input"]), []]
        kind = 3 if given.get("blobVersionedHashes") else 2
        if kind == 3:
            fields += [int(given["maxFeePerBlobGas"], 16), list(map(from_hex, given["blobVersionedHashes"]))]
        self.signatures += 1
        return f"0x{kind:02x}{keys.rlp(signed(keys.BATCHER, kind, fields)).hex()}"
