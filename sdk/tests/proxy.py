"""A reverse proxy that serves a node under a path prefix, and can fail on purpose."""

import collections
import contextlib
import http.client
import http.server
import json
import select
import socket
import threading
import time

PREFIX = "/logs/vigil"

Seen = collections.namedtuple("Seen", "path key time")


class Proxy(http.server.ThreadingHTTPServer):
    """Each of the ``faults`` handles one request. Later requests go to the node."""

    def __init__(self, node):
        super().__init__(("127.0.0.1", 0), Exchange)
        self.node_address = ("127.0.0.1", node.port)
        self.url = f"http://127.0.0.1:{self.server_port}{PREFIX}/"
        self.faults = []
        self.seen = []
        threading.Thread(target=self.serve_forever, args=[0.02], daemon=True).start()


class Exchange(http.server.BaseHTTPRequestHandler):
    def serve(self):
        assert self.path.startswith(f"{PREFIX}/v1/")
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.seen.append(Seen(self.path, self.headers["Idempotency-Key"], time.monotonic()))
        action = self.server.faults.pop(0) if self.server.faults else relay
        with contextlib.suppress(OSError):
            action(self)

    do_GET = do_POST = do_PUT = serve

    def forward(self):
        """Send the request to the node, and return the socket with its response."""
        del self.headers["Connection"]
        headers = "".join(f"{name}: {value}\r\n" for name, value in self.headers.items())
        head = f"{self.command} {self.path[len(PREFIX) :]} HTTP/1.1\r\n{headers}Connection: close\r\n\r\n"
        upstream = socket.create_connection(self.server.node_address)
        upstream.sendall(head.encode() + self.body)
        return upstream


def relay(exchange):
    with exchange.forward() as upstream:
        # The client's socket becomes readable when the client leaves.
        while select.select([upstream, exchange.connection], [], [])[0] == [upstream]:
            if not (data := upstream.recv(65536)):
                return
            exchange.wfile.write(data)


def lose_response(exchange):
    with exchange.forward() as upstream:
        response = http.client.HTTPResponse(upstream)
        response.begin()
        response.read()


def cut_after(marker):
    """Break the connection in the middle of a response."""

    def fault(exchange):
        received = b""
        with exchange.forward() as upstream:
            while marker not in received and (data := upstream.recv(65536)):
                received += data
        exchange.wfile.write(received.partition(marker)[0] + marker)

    return fault


def hang(exchange):
    exchange.rfile.read()


def respond(status, body="", headers=None):
    def fault(exchange):
        exchange.send_response(status)
        for name, value in {"Content-Length": len(body), "Connection": "close", **(headers or {})}.items():
            exchange.send_header(name, value)
        exchange.end_headers()
        exchange.wfile.write(body.encode())

    return fault


def stream(*lines):
    """Answer with these objects, and a heartbeat after each."""
    return respond(200, "".join(json.dumps(line) + "\n\n" for line in lines), {"Content-Type": "application/x-ndjson"})
