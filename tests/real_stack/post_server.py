"""An HTTP server on loopback for the remote signer and the Engine API proxy."""
import contextlib
import http.server

from beacon import Server, in_background
from network import NO_ANSWER


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self):
        # The tests kill both callers and upstream servers. The survivor then sees a closed connection.
        with contextlib.suppress(*NO_ANSWER):
            super().handle()

    def do_POST(self):
        status, body = self.server.respond(self.headers, self.rfile.read(int(self.headers["Content-Length"])))
        self.wfile.write(b"HTTP/1.1 %d \r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s"
                         % (status, len(body), body))


def serve(port, respond):
    """Serves in the background. respond(headers, body) returns the status and the body of the response."""
    server = Server(("127.0.0.1", port), Handler)
    server.respond = respond
    in_background(server.serve_forever, 60)
