"""What every backend promises, and how files rotate and recover."""

import contextlib
import csv
import errno
import itertools
import json
import os
import sqlite3
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from hypothesis import given, settings

from strategies import texts, values
from support import (
    FILE,
    NEVER_BY_TIME,
    SIGNED,
    SQLITE,
    TIMEOUT,
    all_bytes,
    days_ago,
    eventually,
    log_files,
    make_engine,
    on_disk,
    operations,
)
from vigil import AuditQuery, StorageError, audit_log, verify
from vigil.compliance import gdpr, retention
from vigil.storage.base import SealedEvent
from vigil.utils import files

LOCAL = {
    "json": FILE,
    "csv": {**FILE, "format": "csv"},
    "undated": {**FILE, "filename_pattern": "audit.log"},
    "compressed": {**FILE, "rotation": {"max_size": "200KB", "compress": True}},
    "sqlite": SQLITE,
    "sqlalchemy": {"type": "database", "connection": {"dialect": "sqlite+pysqlite", "database": "audit.db"}},
}
# A JSON list of further backends to test, each empty: MySQL, Azure, Google Cloud Storage.
EXTERNAL = {f"external{n}": entry for n, entry in enumerate(json.loads(os.environ.get("VIGIL_TEST_BACKENDS", "[]")))}


@pytest.fixture(params=[*LOCAL, "postgresql", "mariadb", "s3", "azure", "gcs", *EXTERNAL])
def backend(request):
    if request.param in (*LOCAL, *EXTERNAL):
        return {**LOCAL, **EXTERNAL}[request.param]
    server = request.getfixturevalue(request.param)
    if request.param in ("azure", "gcs"):
        return server.backend
    return server.backend() if request.param == "s3" else server.backend(server.new_database())


def test_store_search_erase_expire_verify(backend):
    engine = make_engine(backend, security=SIGNED, compliance={"gdpr": {"enabled": True, "retention_days": 30}})
    with days_ago(40):
        engine.log("old")
    for number in range(1100):
        engine.log(f"é😀\0'%s:x {number}", actor="leaver" if number % 100 == 0 else "stayer")
    assert engine.flush(TIMEOUT), engine.health()
    assert operations(time_range="last_7d") == [f"é😀\0'%s:x {number}" for number in range(1100)]
    assert gdpr.erase("leaver") == {backend["type"]: 11}
    assert retention.enforce(engine) == 1
    assert engine.flush(TIMEOUT)
    assert operations("leaver OR operation:old") == []
    assert b"leaver" not in all_bytes()
    result = verify()
    assert (result.problems, result.events, result.removed) == ([], 1090, 12)


@pytest.mark.parametrize("format", ["json", "csv"])
@settings(max_examples=40)
@given(action=texts, category=texts, value=values)
def test_round_trip(format, action, category, value):
    backend = {**FILE, "format": format, "directory": tempfile.mkdtemp(dir=".")}
    with make_engine(backend, processing={"sanitization": {"enabled": False}}) as engine:
        engine.log(action, category, metadata={"value": value})
        (event,) = AuditQuery.search()
        assert (event.action.operation, event.metadata) == (action, {"value": value})
        assert verify().problems == []


def test_csv_files_are_ordinary_csv():
    make_engine(LOCAL["csv"]).log('=cmd("a,b")\n', security_event=True)
    (row,) = csv.DictReader(log_files()[0].read_text().splitlines())
    assert row["operation"] == '\'=cmd("a,b")\\u000a'


def test_database_ignores_a_repeated_batch():
    engine = make_engine(SQLITE)
    engine.log("once", security_event=True)
    with contextlib.closing(sqlite3.connect("audit.db")) as database:
        (row,) = database.execute("SELECT event, timestamp, category FROM audit_events")
    engine.channel().backend.write([SealedEvent(*row)], True)
    assert operations() == ["once"]


def test_size_rotation_keeps_the_newest_files_and_ignores_others():
    engine = make_engine({**FILE, "filename_pattern": "a.log", "rotation": {"max_size": 4000, "backup_count": 2}})
    Path("logs/audit").mkdir(parents=True)
    Path("logs/audit/other.1.log").touch()
    for number in range(60):
        engine.log(str(number))
    assert engine.flush(TIMEOUT)
    assert len(log_files()) == 4
    assert max(path.stat().st_size for path in log_files()) <= 4000
    assert operations() == [str(number) for number in range(60)][-len(on_disk()) :]
    assert verify().problems == []


def test_undated_file_rotates_at_midnight():
    engine = make_engine(LOCAL["undated"])
    engine.log("yesterday", security_event=True)
    os.utime(log_files()[0], (0, 0))
    engine.log("today", security_event=True)
    assert [path.name for path in log_files()] == ["audit.1.log", "audit.log"]


def test_late_events_do_not_overwrite_a_compressed_day():
    engine = make_engine({**FILE, "rotation": {"compress": True, "compress_after_days": 7}})
    for days in (10, 10, 2):
        with days_ago(days):
            engine.log(str(days))
        retention.enforce(engine)
    assert (len(list(Path("logs/audit").glob("*.gz"))), len(log_files())) == (2, 1)
    assert operations() == ["10", "10", "2"]


def test_category_cannot_escape_the_directory(engine):
    engine.log("x", category="../../" + "y" * 300, security_event=True)
    (path,) = log_files()
    assert path.stat().st_mode & 0o007 == 0


@pytest.mark.parametrize("failing_write", range(6))
def test_full_disk_in_the_middle_of_a_batch_neither_loses_nor_repeats(monkeypatch, failing_write):
    write_all, calls = files.write_all, itertools.count()

    def fill_up(file, data):
        if next(calls) == failing_write:
            file.write(data[: len(data) // 2])
            raise OSError(errno.ENOSPC, "No space left on device")
        write_all(file, data)

    monkeypatch.setattr(files, "write_all", fill_up)
    engine = make_engine({**FILE, "rotation": {"max_size": 2000}}, performance=NEVER_BY_TIME)
    for number in range(12):
        engine.log(str(number), category="AB"[number % 2])
    assert engine.flush(TIMEOUT)
    assert (len(on_disk()), verify().problems, engine.get_stats()["errors"]) == (12, [], 1)


@pytest.mark.parametrize("obstacle", ["logs/audit", "logs"], ids=["spool", "memory"])
def test_unusable_directory_is_caught_up(obstacle):
    Path(obstacle).parent.mkdir(exist_ok=True)
    Path(obstacle).touch()
    engine = make_engine()
    engine.log("early")
    assert not engine.flush(TIMEOUT)
    assert (operations(), engine.health()["healthy"]) == (["early"], False)
    Path(obstacle).unlink()
    engine.log("late")
    assert engine.flush(TIMEOUT)
    assert (len(on_disk()), verify().problems, engine.health()["healthy"]) == (2, [], True)


def test_on_error_raise_never_masks_the_functions_exception():
    Path("logs").touch()
    engine = make_engine(core={"on_error": "raise"})
    with pytest.raises(StorageError, match="could not be stored"):
        engine.log("x", security_event=True)
    with pytest.raises(ZeroDivisionError):
        audit_log(divmod, security_event=True)(1, 0)


def test_on_error_block_waits_for_the_disk():
    Path("logs").touch()
    engine = make_engine(core={"on_error": "block"})
    with ThreadPoolExecutor() as pool:
        stored = pool.submit(lambda: engine.log("x", security_event=True) or on_disk())
        eventually(lambda: engine.get_stats()["errors"] > 3)
        Path("logs").unlink()
        assert len(stored.result(TIMEOUT)) == 1


def test_spool_that_fills_up_within_a_large_batch_repeats_nothing(monkeypatch):
    append, calls = files.append, itertools.count()

    def fill_up(*arguments):
        if next(calls) == 1:
            raise OSError(errno.ENOSPC, "No space left on device")
        return append(*arguments)

    monkeypatch.setattr(files, "append", fill_up)
    monkeypatch.setattr("vigil.storage.spool._SEGMENT_BYTES", 2000)
    Path("logs").mkdir()
    Path("logs/audit").touch()
    engine = make_engine(performance=NEVER_BY_TIME)
    for number in range(12):
        engine.log(str(number))
    assert not engine.flush(TIMEOUT)
    Path("logs/audit").unlink()
    assert engine.flush(TIMEOUT)
    assert (len(on_disk()), verify().problems) == (12, [])
