"""Stands in for a notification service or an exporter at HOST:PORT, and prints each body that it receives."""

import sys
from http.server import BaseHTTPRequestHandler, HTTPServer


class Receiver(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        body = b"load 1\n" if self.path == "/metrics" else b"{}"
        self.send_response_only(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self) -> None:
        print(self.rfile.read(int(self.headers["Content-Length"])).decode(), flush=True)
        self.do_GET()


host, port = sys.argv[1].split(":")
HTTPServer((host, int(port)), Receiver).serve_forever()
