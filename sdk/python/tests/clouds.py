"""Stand-ins for Azure Blob Storage and Google Cloud Storage, for the makers' client libraries to talk to.

Each holds the bucket ``audit`` in memory and answers with the documented status codes. Neither checks credentials.
"""

from __future__ import annotations

import itertools
import json
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, Callable, Iterator, NamedTuple
from urllib.parse import parse_qsl, unquote, urlsplit
from xml.sax.saxutils import escape

# A fault that is no status: the answer lacks its last byte.
CUT_OFF = 0

_PAGE_SIZE = 2


class Blob(NamedTuple):
    data: bytes
    generation: int


class Answer(NamedTuple):
    status: int
    headers: dict[str, str]
    data: bytes = b""


class Cloud(ThreadingHTTPServer):
    """``interfere`` sees each request first, and may return a status or ``CUT_OFF``."""

    def __init__(self, handler: type[Request]) -> None:
        super().__init__(("127.0.0.1", 0), handler)
        self.backend = handler.backend(f"http://127.0.0.1:{self.server_port}")
        self.interfere: Callable[[Request], int | None] = lambda request: None
        self.blobs: dict[str, Blob] = {}
        self.lock = threading.Lock()
        self._generations = itertools.count(1)

    def put(self, key: str, data: bytes) -> Blob:
        self.blobs[key] = Blob(data, next(self._generations))
        return self.blobs[key]

    def page(self, prefix: str, after: str) -> tuple[list[str], str]:
        """Return some keys, and the marker of the next page if there is one."""
        keys = sorted(key for key in self.blobs if key.startswith(prefix) and key > after)
        return keys[:_PAGE_SIZE], keys[_PAGE_SIZE - 1] if len(keys) > _PAGE_SIZE else ""


class Request(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Cloud

    @staticmethod
    def backend(url: str) -> dict[str, Any]:
        raise NotImplementedError

    def answer(self, path: str, query: dict[str, str], body: bytes) -> Answer:
        raise NotImplementedError

    def respond(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        url = urlsplit(self.path)
        fault = self.server.interfere(self)
        with self.server.lock:
            answer = Answer(fault, {}) if fault else self.answer(unquote(url.path), dict(parse_qsl(url.query)), body)
        self.send_response_only(answer.status)
        for name, value in {**answer.headers, "Content-Length": str(len(answer.data)), "Connection": "close"}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(answer.data[:-1] if fault == CUT_OFF else answer.data)

    do_GET = do_POST = do_PUT = do_DELETE = respond


class Azure(Request):
    @staticmethod
    def backend(url: str) -> dict[str, Any]:
        connection = f"BlobEndpoint={url}/account;SharedAccessSignature=sv=2022-11-02&sig=test-secret"
        return {"type": "azure", "container": "audit", "connection_string": connection}

    def answer(self, path: str, query: dict[str, str], body: bytes) -> Answer:
        if query.get("comp") == "list":
            keys, marker = self.server.page(query.get("prefix", ""), query.get("marker", ""))
            properties = "<Properties><BlobType>BlockBlob</BlobType></Properties>"
            blobs = "".join(f"<Blob><Name>{escape(key)}</Name>{properties}</Blob>" for key in keys)
            page = f"<EnumerationResults><Blobs>{blobs}</Blobs><NextMarker>{marker}</NextMarker></EnumerationResults>"
            return Answer(200, {"Content-Type": "application/xml"}, page.encode())
        key = path.partition("/account/audit/")[2]
        blob = self.server.blobs.get(key)
        etag = f'"0x{blob.generation:X}"' if blob else ""
        if self.command == "PUT":
            if blob and self.headers["If-None-Match"] == "*":
                return self.error(409, "BlobAlreadyExists")
            if self.headers.get("If-Match", etag) != etag:
                return self.error(412, "ConditionNotMet")
            self.server.put(key, body)
            return Answer(201, {})
        if not blob:
            return self.error(404, "BlobNotFound")
        if self.command == "DELETE":
            del self.server.blobs[key]
            return Answer(202, {})
        # The client asks for the first 32 MiB.
        whole = f"bytes 0-{len(blob.data) - 1}/{len(blob.data)}"
        return Answer(206, {"ETag": etag, "Content-Range": whole, "x-ms-blob-type": "BlockBlob"}, blob.data)

    @staticmethod
    def error(status: int, code: str) -> Answer:
        text = f"<Error><Code>{code}</Code><Message>{code}</Message></Error>"
        return Answer(status, {"Content-Type": "application/xml", "x-ms-error-code": code}, text.encode())


class Gcs(Request):
    @staticmethod
    def backend(url: str) -> dict[str, Any]:
        # With an endpoint, the SDK looks for no default credentials.
        return {"type": "gcs", "bucket": "audit", "endpoint_url": url}

    def answer(self, path: str, query: dict[str, str], body: bytes) -> Answer:
        if self.command == "POST":
            return self.upload(query, body)
        if path.endswith("/b/audit/o"):
            keys, marker = self.server.page(query.get("prefix", ""), query.get("pageToken", ""))
            more = {"nextPageToken": marker} if marker else {}
            return self.document(200, items=[{"name": key} for key in keys], **more)
        key = path.partition("/b/audit/o/")[2]
        blob = self.server.blobs.get(key)
        if not blob:
            return self.document(404, error={"code": 404, "message": "No such object"})
        if self.command == "DELETE":
            del self.server.blobs[key]
            return Answer(204, {})
        return Answer(200, {"X-Goog-Generation": str(blob.generation)}, blob.data)

    def upload(self, query: dict[str, str], body: bytes) -> Answer:
        parts = body.split(f"--{self.headers.get_boundary()}".encode())[1:3]
        metadata, data = (part.partition(b"\r\n\r\n")[2][: -len("\r\n")] for part in parts)
        key = json.loads(metadata)["name"]
        generation = self.server.blobs[key].generation if key in self.server.blobs else 0
        if int(query.get("ifGenerationMatch", generation)) != generation:
            return self.document(412, error={"code": 412, "message": "Precondition failed"})
        return self.document(200, name=key, generation=str(self.server.put(key, data).generation))

    @staticmethod
    def document(status: int, **fields: Any) -> Answer:
        return Answer(status, {"Content-Type": "application/json"}, json.dumps(fields).encode())


def serving(handler: type[Request]) -> Iterator[Cloud]:
    with Cloud(handler) as cloud:
        threading.Thread(target=cloud.serve_forever, args=(0.01,)).start()
        yield cloud
        cloud.shutdown()
