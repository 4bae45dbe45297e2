"""Object storage, against a real S3 server behind a proxy that makes it misbehave, and stand-ins for other clouds."""

from __future__ import annotations

import contextlib
import gzip
import http.client
import subprocess
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, Callable, Iterator

import pytest

from clouds import CUT_OFF, Cloud
from servers import S3
from support import NEVER_BY_TIME, TIMEOUT, make_engine, operations
from vigil import AuditEngine, ComplianceError, StorageError, verify
from vigil.compliance import gdpr
from vigil.core.writer import observers
from vigil.storage.base import SealedEvent
from vigil.storage.object_stores import ObjectStore, create_store
from vigil.utils.config import load_config


class Proxy(ThreadingHTTPServer):
    """Forwards to the S3 server. ``interfere`` sees each request first, and may return a status or ``CUT_OFF``."""

    def __init__(self, s3: S3) -> None:
        super().__init__(("127.0.0.1", 0), Forwarder)
        self.s3 = s3
        self.direct = s3.backend()
        self.backend = {**self.direct, "endpoint_url": f"http://127.0.0.1:{self.server_port}"}
        self.interfere: Callable[[Forwarder], int | None] = lambda request: None


class Forwarder(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Proxy

    def forward(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        fault = self.server.interfere(self)
        status, headers, data = fault or 0, [], b""
        if not fault:
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.server.s3.port)) as connection:
                connection.request(self.command, self.path, body, dict(self.headers))
                answer = connection.getresponse()
                status, headers, data = answer.status, answer.getheaders(), answer.read()
        self.send_response_only(status)
        for name, value in headers:
            if name.lower() not in ("content-length", "transfer-encoding"):
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(data)))
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(data[:-1] if fault == CUT_OFF else data)

    do_GET = do_PUT = do_DELETE = forward


@pytest.fixture
def proxy(s3: S3) -> Iterator[Proxy]:
    with Proxy(s3) as proxy:
        threading.Thread(target=proxy.serve_forever, args=(0.01,)).start()
        yield proxy
        proxy.shutdown()


@pytest.fixture(params=["proxy", "azure", "gcs"], ids=["s3", "azure", "gcs"])
def cloud(request: pytest.FixtureRequest) -> Proxy | Cloud:
    return request.getfixturevalue(request.param)


@pytest.fixture
def store(cloud: Proxy | Cloud) -> ObjectStore:
    (settings,) = load_config(config={"storage": {"backends": [cloud.backend]}}).backends
    return create_store(settings)


@pytest.fixture
def key(tmp_path: Path) -> str:
    """A name of its own for each test, because they share the S3 bucket."""
    return f"{tmp_path.name}/é +1"


def test_create_does_not_overwrite(store: ObjectStore, key: str) -> None:
    store.create(key, b"first\r\n\xff")
    store.create(key, b"second")
    assert store.get(key).data == b"first\r\n\xff"


def test_replace_fails_on_a_changed_or_deleted_object(store: ObjectStore, key: str) -> None:
    store.create(key, b"first")
    first = store.get(key)
    assert store.replace(key, b"second", first.version)
    assert not store.replace(key, b"stale", first.version)
    second = store.get(key)
    assert second.data == b"second"
    store.delete(key)
    assert not store.replace(key, b"restored", second.version)
    assert store.get(key) is None


def test_missing_object_is_no_error(store: ObjectStore, key: str) -> None:
    store.delete(key)
    assert (store.get(key), store.keys(key)) == (None, [])


def test_listing_has_all_keys_with_the_prefix(store: ObjectStore, key: str) -> None:
    keys = [f"{key}/{number}/object" for number in range(5)]  # The stand-ins need three pages for them.
    for name in (*keys, f"{key}-other"):
        store.create(name, b"data")
    assert store.keys(f"{key}/") == keys


@pytest.mark.parametrize("status", [403, 500])
def test_failure_is_not_taken_for_an_answer(
    cloud: Proxy | Cloud, store: ObjectStore, key: str, status: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("vigil.storage.object_stores._READ_PAUSES_SECONDS", (0,))
    store.create(key, b"data")
    version = store.get(key).version
    cloud.interfere = lambda request: status
    for operation in (
        lambda: store.create(f"{key}-new", b"new"),
        lambda: store.replace(key, b"new", version),
        lambda: store.get(key),
        lambda: store.delete(key),
        lambda: store.keys(key),
    ):
        with pytest.raises(Exception) as raised:  # noqa: PT011 (each client has its own classes)
            operation()
        assert store._status(raised.value) == status


def test_conflict_other_than_an_existing_object_fails_an_upload(
    cloud: Proxy | Cloud, store: ObjectStore, key: str
) -> None:
    cloud.interfere = lambda request: 409
    with pytest.raises(Exception, match=r"409|Conflict"):
        store.create(key, b"data")


def test_destination_has_no_credentials(store: ObjectStore) -> None:
    assert (store.destination.endswith("/audit"), "test-secret" in store.destination) == (True, False)


def engine_with(backend: dict[str, Any], *actors: str) -> AuditEngine:
    """Store one object with an event of each actor."""
    engine = make_engine(backend, performance=NEVER_BY_TIME)
    for actor in actors:
        engine.log(actor, actor=actor)
    assert engine.flush(TIMEOUT)
    return engine


@pytest.mark.parametrize("others", [(), ("stayer",)])
def test_another_process_erases_between_reading_and_writing(proxy: Proxy, others: tuple[str, ...]) -> None:
    engine_with(proxy.backend, "ann", "bob", *others)
    config = {"storage": {"backends": [proxy.direct], "spool_directory": "other host"}}
    erase_bob = f"import vigil.compliance.gdpr as gdpr, vigil; vigil.AuditEngine(config={config}); gdpr.erase('bob')"
    rivals = []

    def interfere(request: Forwarder) -> None:
        if request.command == "PUT" and "/removals/" not in request.path and not rivals:
            rivals.append(subprocess.run([sys.executable, "-c", erase_bob], timeout=TIMEOUT).returncode)

    proxy.interfere = interfere
    assert (gdpr.erase("ann"), rivals) == ({"s3": 1}, [0])
    assert operations("NOT action:gdpr_erasure") == list(others)
    assert verify().problems == []


@pytest.mark.parametrize("others", [(), ("stayer",)])
def test_repeated_upload_does_not_undo_an_erasure(s3: S3, others: tuple[str, ...], caplog: Any) -> None:
    batch: list[SealedEvent] = []
    observers.append(batch.extend)
    try:
        engine = engine_with(s3.backend(), "ann", *others)
    finally:
        observers.remove(batch.extend)
    assert gdpr.erase("ann") == {"s3": 1}
    engine.channel().backend.write(batch, True)
    assert (operations("NOT action:gdpr_erasure"), caplog.text) == (list(others), "")


def test_object_that_expires_during_a_search_is_skipped(proxy: Proxy) -> None:
    engine_with(proxy.backend, "ann")

    def interfere(request: Forwarder) -> None:
        if request.path.endswith(".gz"):
            proxy.s3.client.delete_object(Bucket="audit", Key=request.path[len("/audit/") :])

    proxy.interfere = interfere
    assert operations() == []


def test_server_without_conditions_still_works_and_is_reported(proxy: Proxy, caplog: Any) -> None:
    proxy.interfere = lambda request: 501 if {"If-Match", "If-None-Match"} & set(request.headers) else None
    engine_with(proxy.backend, "ann", "bob")
    assert (gdpr.erase("ann"), operations("NOT action:gdpr_erasure")) == ({"s3": 1}, ["bob"])
    gdpr.erase("bob")
    assert caplog.text.count("does not honour conditional writes") == 2


def test_erasure_deletes_old_versions_or_fails(proxy: Proxy) -> None:
    client = proxy.s3.client
    client.create_bucket(Bucket="versioned")
    client.put_bucket_versioning(Bucket="versioned", VersioningConfiguration={"Status": "Enabled"})
    engine_with({**proxy.backend, "bucket": "versioned"}, "ann", "bob")

    def all_versions() -> bytes:
        versions = client.list_object_versions(Bucket="versioned")["Versions"]
        answers = (
            client.get_object(Bucket="versioned", Key=item["Key"], VersionId=item["VersionId"]) for item in versions
        )
        return b"".join(gzip.decompress(answer["Body"].read()) for answer in answers)

    for is_denied in (
        lambda request: "versions" in request.path.partition("?")[2],
        lambda request: request.command == "DELETE",
    ):
        proxy.interfere = lambda request, is_denied=is_denied: 403 if is_denied(request) else None
        with pytest.raises(ComplianceError, match="old versions"):
            gdpr.erase("ann")
    assert b'"ann"' in all_versions()
    proxy.interfere = lambda request: None
    gdpr.erase("ann")
    assert (b'"ann"' in all_versions(), b'"bob"' in all_versions()) == (False, True)


def test_erasure_without_versioning_needs_no_right_to_list_versions(proxy: Proxy) -> None:
    engine_with(proxy.backend, "ann")
    proxy.interfere = lambda request: 403 if "versions" in request.path.partition("?")[2] else None
    assert gdpr.erase("ann") == {"s3": 1}


@pytest.mark.parametrize("fault", [503, CUT_OFF])
def test_reads_are_retried(cloud: Proxy | Cloud, fault: int) -> None:
    engine_with(cloud.backend, "ann")
    failed: set[str] = set()
    cloud.interfere = lambda request: None if request.path in failed else failed.add(request.path) or fault
    assert (operations(), len(failed)) == (["ann"], 2)


@pytest.mark.parametrize(("status", "attempts"), [(403, 1), (500, 4)])
def test_lasting_errors_are_raised(proxy: Proxy, status: int, attempts: int) -> None:
    make_engine(proxy.backend)
    seen = []
    proxy.interfere = lambda request: seen.append(request.path) or status
    with pytest.raises(StorageError, match=str(status)):
        operations()
    assert len(seen) == attempts
