"""Runs the nginx and Caddy examples in front of a node, at the root and below a path."""

import base64
import http.client
import json
import re
import socket
import ssl
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest

from harness import DEPLOY, PATIENCE_SECONDS, VIGIL, Node, Processes, eventually, replaced, run, start_node

HOST = "logs.example.com"
# Differs from the proxy's address, so that the audit log shows whose address the node records.
CLIENT = "127.0.0.77"


@dataclass
class Site:
    """A proxy as its clients see it, and the node behind it."""

    node: Node
    prefix: str
    authority: Path

    def connect(self) -> ssl.SSLSocket:
        plain = socket.create_connection(("127.0.0.1", 443), PATIENCE_SECONDS, source_address=(CLIENT, 0))
        return ssl.create_default_context(cafile=self.authority).wrap_socket(plain, server_hostname=HOST)

    def open(self, path: str, body: bytes | None = None, **headers: str) -> http.client.HTTPResponse:
        connection = http.client.HTTPSConnection(HOST)
        connection.sock = self.connect()
        headers = {"Authorization": f"Bearer {self.node.token}", "Origin": f"https://{HOST}"} | headers
        connection.request("POST" if body else "GET", self.prefix + path, body, headers)
        return connection.getresponse()


def start_nginx(processes: Processes, example: str, prefix: str) -> Path:
    directory = processes.directory
    certificate = directory / "fullchain.pem"
    key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", directory / "privkey.pem"]
    run(
        "openssl",
        "req",
        "-x509",
        *key,
        "-subj",
        f"/CN={HOST}",
        "-addext",
        f"subjectAltName=DNS:{HOST}",
        "-out",
        certificate,
    )
    example = replaced(example, "location / {", f"location {prefix}/ {{")
    for path in ("/etc/ssl/vigil", "/var/log/nginx"):
        example = replaced(example, path, str(directory))
    temporary = "".join(f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    main = "daemon off; master_process off; user root; pid nginx.pid; error_log stderr; events {}"
    (directory / "nginx.conf").write_text(f"{main} http {{ access_log off; {temporary}\n{example} }}")
    processes.start("nginx", "nginx", "-p", directory, "-c", "nginx.conf", "-e", "stderr")
    return certificate


def start_caddy(processes: Processes, example: str, prefix: str) -> Path:
    directory = processes.directory
    own_authority = "{\n admin off\n local_certs\n skip_install_trust\n}\n"
    (directory / "Caddyfile").write_text(own_authority + replaced(example, "handle /* {", f"handle {prefix}/* {{"))
    processes.start("caddy", "caddy", "run", env={"XDG_DATA_HOME": str(directory), "XDG_CONFIG_HOME": str(directory)})
    return directory / "caddy/pki/authorities/local/root.crt"


PROXIES = {"nginx": ("nginx/vigil.conf", start_nginx), "caddy": ("caddy/Caddyfile", start_caddy)}


@pytest.fixture(scope="module", params=["nginx", "nginx/vigil", "caddy", "caddy/vigil"])
def site(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    proxy, slash, path = request.param.partition("/")
    prefix = slash + path
    file, start_proxy = PROXIES[proxy]
    example = (DEPLOY / file).read_text()
    settings_in_comment = "\n".join(re.findall(r"^#   (.*)", example, re.MULTILINE))
    with Processes(tmp_path_factory.mktemp(proxy)) as processes:
        settings = processes.directory / "vigil.yaml"
        settings.write_text(replaced(settings_in_comment, HOST, HOST + prefix))
        node = start_node(processes, "node", 8080, "--config", settings)
        node.token = run(VIGIL, "token", "create", "test", "--role", "admin", "--url", node.url).strip()
        site = Site(node, prefix, start_proxy(processes, example, prefix))
        eventually("the proxy answers", lambda: site.open("/readyz").status == 200)
        yield site


def read_until(stream: http.client.HTTPResponse | ssl.SSLSocket, wanted: bytes) -> bytes:
    read = stream.recv if isinstance(stream, ssl.SSLSocket) else stream.read1
    received = b""
    while wanted not in received:
        piece = read(4096)
        assert piece, f"the stream ended after {received!r}"
        received += piece
    return received


def test_the_web_interface_loads_its_scripts(site: Site) -> None:
    page = site.open("/", Accept="text/html").read().decode()
    scripts = re.findall(r'"([^"]*/_app/[^"]*\.js)"', page)
    assert scripts
    assert all(script.startswith(f"{site.prefix}/_app/") for script in scripts)
    assert "javascript" in site.open(scripts[0].removeprefix(site.prefix)).headers["Content-Type"]


def test_a_body_beyond_the_default_limit_of_nginx_arrives(site: Site) -> None:
    line = json.dumps({"message": "large"}).encode() + b" " * 4000 + b"\n"
    response = site.open("/v1/ingest", line * 1000, **{"Content-Type": "application/x-ndjson"})
    assert json.load(response)["accepted"] == 1000


def test_a_tail_streams(site: Site) -> None:
    tail = site.open("/v1/tail?q=tailed&since=1m")
    site.node.ingest("tailed event")
    read_until(tail, b"tailed event")


def test_live_updates_stream(site: Site) -> None:
    live = site.open("/v1/live")
    assert live.headers["Content-Type"].startswith("text/event-stream")
    read_until(live, b"\n\n")


def test_the_websocket_of_loki_streams(site: Site) -> None:
    handshake = [
        f"GET {site.prefix}/loki/api/v1/tail?query=%7Bapp%3D%22shop%22%7D HTTP/1.1",
        f"Host: {HOST}",
        f"Origin: https://{HOST}",
        f"Authorization: Bearer {site.node.token}",
        "Connection: Upgrade",
        "Upgrade: websocket",
        "Sec-WebSocket-Version: 13",
        f"Sec-WebSocket-Key: {base64.b64encode(bytes(16)).decode()}",
    ]
    with site.connect() as connection:
        connection.sendall("\r\n".join([*handshake, "", ""]).encode())
        assert read_until(connection, b"\r\n\r\n").startswith(b"HTTP/1.1 101")
        site.node.request("/v1/ingest", b'{"app":"shop","message":"over the socket"}')
        read_until(connection, b"over the socket")


@pytest.mark.parametrize(
    ("method", "fields"),
    [
        # From the inside out: string_value, body, log_records, scope_logs, resource_logs.
        ("opentelemetry.proto.collector.logs.v1.LogsService/Export", [1, 5, 2, 2, 1]),
        ("vigil.v1.IngestService/Ingest", [1]),
    ],
)
def test_events_arrive_over_grpc(site: Site, tmp_path: Path, method: str, fields: list[int]) -> None:
    message = f"by {method}".encode()
    for field in fields:
        message = bytes([field << 3 | 2, len(message)]) + message
    frame = tmp_path / "frame"
    frame.write_bytes(len(message).to_bytes(5, "big") + message)
    connection = ["--http2", "--cacert", site.authority, "--resolve", f"{HOST}:443:127.0.0.1"]
    headers = ["-H", "Content-Type: application/grpc", "-H", f"Authorization: Bearer {site.node.token}"]
    url = f"https://{HOST}/{method}"
    bodies = ["--data-binary", f"@{frame}", "--output", tmp_path / "response"]
    assert "grpc-status: 0" in run("curl", "-sS", "-D-", *connection, *headers, *bodies, url)
    assert site.node.rows(f'"by {method}"')


def test_the_audit_log_names_the_client_and_not_its_claim(site: Site) -> None:
    assert site.open("/v1/status", Authorization="Bearer wrong", **{"X-Forwarded-For": "192.0.2.1"}).status == 401
    refusals = eventually("it is audited", lambda: site.node.rows('event.action:="access.refuse"', "audit"))
    assert [refusal["source.ip"] for refusal in refusals] == [CLIENT]
