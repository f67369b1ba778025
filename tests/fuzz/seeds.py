"""Inputs for the targets that read text, from the data of other tests."""
import base64
import json
import pathlib
import sys

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(TESTS / "conformance"))
import fakenode

# How the target http answers and ends, and the size of the pieces (see http.c).
HTTP_MODES = ((0, 0), (1 | 4, 7), (8 | 1, 0), (2 | 16, 50))
# What a full health check asks for, in the order of healthd/checks/monitor_round.c.
HEALTH_CHECK = ("optimism_syncStatus", "admin_sequencerActive", "admin_conductorEnabled", "opp2p_peerStats", "eth_syncing",
                "eth_getBlockByNumber", "supervisor_syncStatus", "net_peerCount")
ROUND_FULL, ASKS_L1 = 3, 16
# Steps of the target op_node_commands.
ANSWER, WAIT_20_MS = b"\x40", b"\xc2"


def read_cases(path):
    return json.loads((TESTS / path).read_text(encoding="utf-8"))


def make_payloads():
    for vector in read_cases("unit/shared/payload/vectors/envelopes.json"):
        text = json.dumps(vector["envelope"], separators=(",", ":")).encode()
        root = b"" if "parentBeaconBlockRoot" in vector["envelope"] else bytes(32)
        yield from (b"J" + text, b"T" + text, b"S" + root + bytes.fromhex(vector["ssz"]))
    # Unknown fields before, between and after the known ones, on both sides of the limit of record version 1.
    for list_bytes, outside in (3, {}), (3, {"requests": [{"executionPayload": None}], "\u00e9": 1}), (33_000, {}):
        payload = {"slotNumber": "0x1", **vector["envelope"]["executionPayload"], "blockAccessList": "0x" + "c0" * list_bytes}
        text = json.dumps({**outside, **vector["envelope"], "executionPayload": payload, **({"z": 1.50} if outside else {})})
        yield from (b"J" + text.encode(), b"T" + text.encode())
    # An L1 attributes deposit with an unknown selector.
    payload = {**vector["envelope"]["executionPayload"], "transactions": ["0x7ef8cda0" + "11" * 32 + "80" * 6 + "b8a4" + "01" * 164]}
    yield b"J" + json.dumps({**vector["envelope"], "executionPayload": payload}).encode()


def make_calls():
    calls = [case["send"] for case in read_cases("conformance/cases/messages.json") if isinstance(case.get("send"), str)]
    yield from (call.encode() for call in calls)
    for vector in read_cases("unit/shared/payload/vectors/envelopes.json"):
        yield json.dumps({"jsonrpc": "2.0", "id": 1, "method": "conductor_commitUnsafePayload", "params": [vector["envelope"]]},
                         separators=(",", ":")).encode()


def make_requests():
    for number, case in enumerate(read_cases("conformance/cases/http.json")):
        body = case.get("body", "").encode()
        headers = {"Host": "a", "Content-Length": len(body), **case.get("headers", {})}
        if case.get("chunked"):
            del headers["Content-Length"]
            body = b"%x\r\n%s\r\n0\r\n\r\n" % (len(body), body)
        text = "".join([f"{case['request']}\r\n", *(f"{name}: {value}\r\n" for name, value in headers.items()), "\r\n"])
        yield bytes(HTTP_MODES[number % len(HTTP_MODES)]) + 2 * (text.encode() + body)


def part(text):
    """An answer as op_node_http.c reads it."""
    return b"\0" + len(text).to_bytes(2, "little") + text.encode()


def make_answers():
    node = fakenode.FakeNode()
    answers = [node.answer(json.dumps({"id": 1, "method": method}))[1] for method in HEALTH_CHECK]
    yield bytes([ROUND_FULL]) + b"".join(part(a) for a in answers)

    def l1_hash(number, fork):
        """See op_node_answers.c. L1 has other blocks from `fork` on."""
        return "0x" + 32 * f"{number + 16 * (number >= fork):02x}"

    def parts(*results):
        return b"".join(part(json.dumps({"result": result})) for result in results)

    def header(number, fork):
        return {"number": hex(number), "hash": l1_hash(number, fork), "parentHash": l1_hash(number - 1, fork)}

    yield bytes([ASKS_L1]) + parts("0x1", *(header(number, 6) for number in (9, 8, 4, 6)))
    identity = ({"l1_chain_id": 1, "l2_chain_id": 10, "genesis": {"l2": fakenode.l2_block(0)}},
                {"peerID": "16U", "userAgent": "kona"}, "0.1.0")
    statuses = ({**fakenode.sync_status(), "head_l1": {**header(number, 6), "number": number}} for number in (5, 6, 9))
    yield b"\0" + b"".join(parts(status, *identity, header(5, 9)) for status in statuses)


def make_commands():
    """op-node gets three blocks, and then does what it is told."""
    done = '{"result":null}'

    def status_at(number):
        """See fake_hash() in tests/unit/healthd/fake_blocks.c."""
        block = {**fakenode.l2_block(number), "hash": "0x" + number.to_bytes(8, "little").hex() + "b0" * 24}
        return json.dumps({"result": {**fakenode.sync_status(), "unsafe_l2": block}})

    for command in range(32):  # its verb and its options: see op_node_commands.c
        answers = [status_at(9), done, done, done, status_at(12), done, done, status_at(12), done]
        yield bytes([command]) + b"".join(WAIT_20_MS + ANSWER + part(a) for a in answers)

    def block_at(number):
        block = json.loads(status_at(number))["result"]["unsafe_l2"]
        return json.dumps({"result": {"number": hex(number), "hash": block["hash"]}})

    # Its execution client lacks them. The time of the command decides the kind of client.
    valid = '{"result":{"status":"VALID"}}'
    answers = [status_at(12), block_at(9), *6 * [valid], status_at(12), block_at(12), done]
    for wait in range(0xc0, 0xc5):
        for command in range(40, 48):
            yield bytes([wait, command]) + b"".join(WAIT_20_MS + ANSWER + part(a) for a in answers)


def make_authorizations():
    """Headers; and claims, which the target signs."""
    yield from (b"Bearer " + 64 * b"a", b"Basic dXNlcjpwYXNz", b"Bearer eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9.e30.AAAA")
    yield from (base64.urlsafe_b64encode(claims).rstrip(b"=") for claims in (b'{"iat":1700000000}', b'{"exp":1e9,"iat":"x"}'))


def make_forwarded_calls():
    call = {"jsonrpc": "2.0", "id": 1, "method": "conductor_events", "params": [0, 5]}
    yield bytes(64) + json.dumps({"to": "a", "access": 1, "by": "uid 0", "time_ms": 1, "number": 2, "call": call}).encode()


def make_call_steps():
    """A call in each direction, with an answer of several pieces (see calls.c)."""
    yield bytes([0, 3, 6, 1, 3, 8, 1, 0, 8, 4, 2, 1, 3, 8, 1, 4, 8, 4])
    yield bytes([3, 1, 7, 3, 2, 7, 1, 1, 12, 1, 3, 4, 7, 4, 3, 5, 7])


def make_websockets():
    """Frames of a source and of a client, and both halves of a handshake."""
    yield b"\0\3" + b"\x01\x02ab\x89\x01p\x80\x7e\x13\x88" + 5000 * b"c" + b"\x88\x02\x03\xe8"
    yield b"\1\0" + b"\x81\x82maskab\x89\x80mask"
    yield b"\0\0" + b"HTTP/1.1 101 OK\r\nSec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n\r\n"
    yield b"\0\0" + b"keep-alive, Upgrade\nwebsocket\n13\ndGhlIHNhbXBsZSBub25jZQ==\nhttp://a\na"


def make_outbound_steps():
    """For each transport: a call, its reply, a second call on the same connection, and a disconnect."""
    refusal = b"HTTP/1.1 429 No\r\nRetry-After: Thu, 01 Jan 2099 00:00:00 GMT\r\nContent-Length: 2\r\n\r\n{}"
    for start, reply in ((b"\0\0\1", refusal), (b"\1\0\1", refusal), (b"\2\0\1", b'{"method":1}\n{"result":"}"}'),
                         (b"\1\0\1\2", b"\x89\x01p\x01\x01{\x80\x01}"), (b"\1\0\1\2", b"\x88\x02\x03\xf1")):
        send = b"\3" + len(reply).to_bytes(2, "little") + reply
        yield start + send + b"\0" + send + b"\0\4\5"


MAKERS = {"authorization": make_authorizations, "http": make_requests, "jsonrpc": make_calls,
          "op_node_answers": make_answers, "op_node_commands": make_commands, "payload": make_payloads,
          "websocket": make_websockets, "forwarded_call": make_forwarded_calls, "calls": make_call_steps,
          "outbound": make_outbound_steps}


def write(directory):
    for target, make in MAKERS.items():
        for number, data in enumerate(make()):
            (directory / target / f"text-{number}").write_bytes(data)
