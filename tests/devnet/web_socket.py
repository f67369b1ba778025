"""Both ends of a WebSocket, for tests. It shares no code with the product, and it can break the protocol on purpose."""
import base64
import hashlib
import re
import socket
import struct

CONTINUATION, TEXT, BINARY, CLOSE, PING, PONG = 0, 1, 2, 8, 9, 10
TIMEOUT_S = 20
KEY = "dGhlIHNhbXBsZSBub25jZQ=="
HEADERS = {"Host": "relay", "Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13", "Sec-WebSocket-Key": KEY}


def frame(payload, opcode=TEXT, is_last=True, mask=b""):
    size, masked = len(payload), 0x80 if mask else 0
    length = (bytes([masked | size]) if size < 126 else struct.pack(">BH", masked | 126, size) if size < 65536 else
              struct.pack(">BQ", masked | 127, size))
    return bytes([is_last << 7 | opcode]) + length + mask + apply_mask(payload, mask)


def apply_mask(payload, mask):
    return bytes(b ^ mask[i % 4] for i, b in enumerate(payload)) if mask else payload


def proof(key):
    return base64.b64encode(hashlib.sha1(f"{key}258EAFA5-E914-47DA-95CA-C5AB0DC85B11".encode()).digest()).decode()


class Connection:
    def __init__(self, sock, mask=b""):
        self.sock, self.mask = sock, mask
        self.head = ""  # the other side's part of the handshake
        self.pings = 0
        sock.settimeout(TIMEOUT_S)
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def read(self, count):
        data = bytearray()
        while len(data) < count:
            piece = self.sock.recv(min(count - len(data), 1 << 20))
            if not piece:
                raise ConnectionError("the other side hung up")
            data += piece
        return bytes(data)

    def read_head(self):
        self.head = ""
        while not self.head.endswith("\r\n\r\n"):
            self.head += self.read(1).decode("latin-1")
        return self.head

    def answer_handshake(self, then=b""):
        key = re.search(r"Sec-WebSocket-Key: (\S+)", self.read_head())[1]
        self.sock.sendall("HTTP/1.1 101 Switching Protocols\r\nconnection: Upgrade\r\nupgrade: websocket\r\n"
                          f"sec-websocket-accept: {proof(key)}\r\n\r\n".encode() + then)
        return self

    def send(self, payload, opcode=TEXT, is_last=True):
        self.sock.sendall(frame(payload, opcode, is_last, self.mask))

    def receive_frame(self):
        """(opcode, payload). Answers a ping."""
        first, second = self.read(2)
        assert first & 0xf0 == 0x80, "a fragment, or a reserved bit"
        assert bool(second & 0x80) != bool(self.mask), "exactly the client must mask"
        size = second & 0x7f
        if size >= 126:
            size = int.from_bytes(self.read(2 if size == 126 else 8), "big")
        mask = self.read(4 if second & 0x80 else 0)
        opcode, payload = first & 0xf, apply_mask(self.read(size), mask)
        if opcode == PING:
            self.pings += 1
            self.send(payload, PONG)
        return opcode, payload

    def receive(self):
        """The next frame that is not a ping."""
        for _ in range(3):
            if (found := self.receive_frame())[0] != PING:
                return found
        raise TimeoutError("only pings come")

    def expect(self, payload, opcode=TEXT):
        found = self.receive()
        assert found == (opcode, payload), f"expected {opcode} {payload[:40]}, got {found[0]} {found[1][:40]} ({len(found[1])} bytes)"

    def expect_close(self, code):
        self.expect(struct.pack(">H", code), CLOSE)
        self.close()

    def ping(self):
        """Afterwards, the other side has read all that was sent before. No message may come meanwhile."""
        self.send(b"hello", PING)
        self.expect(b"hello", PONG)

    def close(self):
        self.sock.close()


def request(port, line="GET /ws", headers=None, host="127.0.0.1"):
    """Sends a handshake and reads the head of the answer. A header whose value is None is left out."""
    c = Connection(socket.create_connection((host, port), TIMEOUT_S), mask=b"mask")
    lines = [f"{name}: {value}\r\n" for name, value in {**HEADERS, **(headers or {})}.items() if value is not None]
    c.sock.sendall(f"{line} HTTP/1.1\r\n{''.join(lines)}\r\n".encode())
    c.read_head()
    return c


def connect(port, **options):
    c = request(port, **options)
    assert c.head.startswith("HTTP/1.1 101 ") and proof(KEY) in c.head, c.head
    return c


class Listener:
    def __init__(self, port):
        self.sock = socket.create_server(("127.0.0.1", port))
        self.sock.settimeout(TIMEOUT_S)

    def accept_tcp(self):
        return Connection(self.sock.accept()[0])

    def accept(self):
        return self.accept_tcp().answer_handshake()
