"""What the sites rely on: a certificate authority, a bucket, and the server that rings people's phones."""

import json
import os
import threading
from collections.abc import Callable
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from machine import Machine
from network import SITES
from tools import SCRATCH, SHARED, run, start, wait_until

NEW_CERTIFICATE = ("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")
# files/office.nginx serves these two over HTTPS.
NTFY_PORT = 2586
S3_PORT = 8333


@dataclass(frozen=True, order=True)
class Page:
    topic: str
    title: str


def create_certificate(name: str, *options: str) -> None:
    files = ("-keyout", SHARED / f"{name}.key", "-out", SHARED / f"{name}.crt")
    run(*NEW_CERTIFICATE, "-days", "90", "-subj", f"/CN={name}", *files, *options)


def create_certificates() -> None:
    create_certificate("authority", "-addext", "keyUsage=keyCertSign")
    signer = ("-CA", f"{SHARED}/authority.crt", "-CAkey", f"{SHARED}/authority.key")
    for name in (*SITES, "ntfy", "s3"):
        names = f"subjectAltName=DNS:{name}.example.org"
        create_certificate(name, *signer, "-addext", names, "-addext", "basicConstraints=CA:FALSE")


def serve_phones(ring: Callable[[Page, str], None]) -> None:
    """Stands in for ntfy. `ring` gets each page with the address of its sender."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            message = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            ring(Page(message["topic"], message["title"]), self.headers["X-Real-IP"])
            self.send_response_only(200)
            self.end_headers()
            self.wfile.write(b"{}")

    server = ThreadingHTTPServer(("127.0.0.1", NTFY_PORT), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()


def serve_bucket(office: Machine) -> None:
    start(os.environ["WEEK_S3"], SCRATCH / "s3", str(S3_PORT))
    office.copy("office.nginx", "/etc/nginx/conf.d/office.conf")
    office.run("systemctl start nginx")
    create = "curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 --user test:test-secret -X PUT https://s3.example.org/logs"
    wait_until("the bucket exists", lambda: office.can(create + " -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD'"))
