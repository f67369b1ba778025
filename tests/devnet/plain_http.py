"""A cheap HTTP POST. The tests poll so often that http.client's header parser was a large part of their cost."""
import http.client
import re
import socket

HEAD = re.compile(rb"HTTP/1\.[01] 200 .*\r\n(?:.+\r\n)*?Content-Length: (\d+)\r\n(?:.+\r\n)*\r\n")


def read_response(connection):
    """Leaves everything but a response that has arrived in one piece to http.client."""
    data = connection.recv(65536, socket.MSG_PEEK)
    head = HEAD.match(data)
    if head and len(data) == head.end() + int(head[1]):
        connection.recv(len(data))  # closing with unread data would reset the connection
        return 200, data[head.end():]
    try:
        with http.client.HTTPResponse(connection) as response:
            response.begin()
            return response.status, response.read()
    except http.client.HTTPException as error:
        raise OSError(f"invalid HTTP response: {error!r}") from error


def post_json(host, port, body, timeout, token=None):
    """Returns the status and the body of the response. Raises OSError if there is no valid response."""
    family, name = (socket.AF_INET6, f"[{host}]") if ":" in host else (socket.AF_INET, host)
    authorization = f"Authorization: Bearer {token}\r\n" if token else ""
    head = (f"POST / HTTP/1.1\r\nHost: {name}:{port}\r\nContent-Type: application/json\r\n"
            f"Content-Length: {len(body)}\r\n{authorization}\r\n")
    with socket.socket(family) as connection:
        connection.settimeout(timeout)
        connection.connect((host, port))
        connection.sendall(head.encode() + body)
        return read_response(connection)
