"""Search, export and the command line."""

import csv
import json
import sys
import time
from pathlib import Path
from types import SimpleNamespace

import openpyxl
import pyarrow.parquet
import pytest

from support import FILE, SIGNED, SQLITE, TIMEOUT, days_ago, make_engine, operations
from vigil import AuditQuery, ConfigurationError, QueryError
from vigil.cli import main
from vigil.query.follow import Follower


@pytest.fixture
def events(engine):
    with days_ago(3):
        engine.log("a", "AUTH", "LOGIN", "Ann Lee", result="FAILURE", duration_ms=9)
    engine.log("b", "AUTH", "LOGIN", "bob", duration_ms=100, tags=["red", "blue"])
    engine.log("c", "API", "GET", "bobby", resource="/orders/1", error="disk full")


@pytest.mark.parametrize(
    ("query", "found"),
    [
        ("action.type:login AND result.status:FAILURE", "a"),
        ("user:bob", "b"),
        ("user:b*b*", "bc"),
        ('user:"bob*"', ""),
        ('user:"ann lee"', "a"),
        ("user:bobby OR category:AUTH status:SUCCESS", "bc"),
        ("NOT (user:bob OR error:*)", "a"),
        ("action:(a OR c)", "ac"),
        ("duration_ms:>10", "b"),
        ("duration_ms:9.0", "a"),
        ("metadata.tags:blue", "b"),
        ("resource:/orders/*", "c"),
        ('"disk full"', "c"),
    ],
)
def test_queries(events, query, found):
    assert operations(query) == list(found)


@pytest.mark.parametrize("query", ["a AND", "(a", "a)", 'user:"x', "user:", "usr:x", "(" * 999, "duration_ms > 5"])
def test_invalid_queries(query):
    with pytest.raises(QueryError):
        operations(query)


@pytest.mark.parametrize(
    ("query", "form"),
    [
        ("user=bob", "user:value"),
        ("User=bob", "user:value"),
        ("user_id=7", "actor.id:value"),
        ("usernme=bob", "username:value"),
        ('{user="bob"}', "user:value"),
        ("user : bob", "user:value"),
        ("user like bob", "user:*value*"),
        ("user:~bob", "user:*value*"),
        ("a (user != bob)", "NOT user:value"),
        ("-user:bob", "NOT user:value"),
        ("duration_ms>=5", "duration_ms:>=value"),
        ("duration_ms:>1s", "duration_ms:>1000"),
        ("severity:>=warning", "severity:(WARNING OR"),
        ("user in (a, b)", "user:(a OR b)"),
        ("user is not null", "user:*"),
        ("user:bob | stats count()", "a filter alone"),
    ],
)
def test_other_syntax_is_an_error_that_shows_the_form(query, form):
    with pytest.raises(QueryError) as error:
        operations(query)
    assert f"write {form}" in str(error.value)


@pytest.mark.parametrize("query", ["user.name:bob", "action.status:FAILURE", "application.nmae:shop"])
def test_field_that_no_event_can_have_is_an_error(query):
    with pytest.raises(QueryError, match="unknown field"):
        operations(query)


def test_unquoted_pair_says_that_it_is_text(engine, caplog):
    engine.log("a", parameters={"order": 17})
    engine.log("b", error="order=17 is gone")
    assert operations("order=17") == ["b"]
    assert "write parameters.order:value" in caplog.text


def test_text_that_resembles_syntax(events, caplog):
    assert operations('"key=value" OR "user=bob" OR disk NOT empty') == ["c"]
    assert not caplog.text
    assert operations("disk not full") == []
    assert "'not full' leaves events out" in caplog.text


@pytest.mark.parametrize("time_range", ["last_", "soon", "2026-13-01", "2026-02-01..2026-01-01", 5])
def test_invalid_time_ranges(time_range):
    with pytest.raises(QueryError, match="time range"):
        operations(time_range=time_range)


def test_ranges_limits_and_aggregates(events):
    first = AuditQuery.search()[0].timestamp
    assert operations(time_range="last_23h59m") == ["b", "c"]
    assert operations(time_range="last_24h") == operations(limit=2) == ["b", "c"]
    assert operations(time_range=first[:10]) == operations(time_range=(first, f"{first}-01:00")) == ["a"]
    assert operations(time_range=f"..{first}Z") == []
    assert operations(filters={"user": ["bob", "bobby"]}, category="API") == ["c"]
    assert AuditQuery.aggregate(by="category") == {"AUTH": 2, "API": 1}
    assert AuditQuery.aggregate(by="day")[f"{first[:10]}T00:00:00"] == 1


def test_exports_keep_text_inert_and_numbers_exact(engine):
    engine.log("=1+1", mixed="\x1b[2J", number=-5, big=2**60 + 1)
    engine.log("plain", mixed=1)
    for name in ("a.csv", "a.json", "a.xlsx", "a.parquet"):
        assert AuditQuery.export(filename=name) == 2
    columns = ["action.operation", "metadata.mixed", "metadata.number", "metadata.big"]
    big = str(2**60 + 1)
    row = next(csv.DictReader(Path("a.csv").read_text().splitlines()))
    assert [row[name] for name in columns] == ["'=1+1", "\x1b[2J", "-5", big]
    row = pyarrow.parquet.read_table("a.parquet").select(columns).to_pylist()[0]
    assert [row[name] for name in columns] == ["=1+1", "\x1b[2J", -5, big]
    # With data_only, a formula would read as None.
    header, cells, _ = openpyxl.load_workbook("a.xlsx", data_only=True).active.values
    assert [cells[header.index(name)] for name in columns] == ["=1+1", "\\u001b[2J", -5, big]
    assert json.loads(Path("a.json").read_text()) == AuditQuery.search()


def test_failed_export_keeps_the_existing_file(monkeypatch):
    monkeypatch.setitem(sys.modules, "openpyxl", None)
    Path("a.xlsx").write_text("precious")
    with pytest.raises(ConfigurationError, match=r"vigil-audit\[excel\]"):
        AuditQuery.export("excel", "a.xlsx")
    assert [path.read_text() for path in Path().iterdir()] == ["precious"]


def test_command_line(capsys, monkeypatch):
    assert main(["search"]) == 2
    assert "does not exist" in capsys.readouterr().err
    with make_engine(security=SIGNED) as engine:
        engine.log("first")
        engine.log("evil\x1b[2J\nline")
    assert main(["tail", "-n", "1"]) == 0
    (line,) = capsys.readouterr().out.splitlines()
    assert line.endswith("evil\\u001b[2J\\u000aline")
    assert main(["search", "action:first", "--json"]) == 0
    found = json.loads(capsys.readouterr().out)
    assert main(["export", "action:first", "-o", "out.json"]) == 0
    assert json.loads(Path("out.json").read_text()) == [found]
    assert main(["verify"]) == 1
    monkeypatch.setenv("VIGIL_AUDIT_SECRET_KEY", SIGNED["signing"]["secret_key"])
    assert main(["verify"]) == 0


@pytest.mark.parametrize("backend", [{**FILE, "rotation": {"max_size": 3000, "compress": True}}, SQLITE])
def test_following_sees_each_event_once(backend):
    engine = make_engine(backend)
    engine.log("before", security_event=True)
    follower = Follower(engine.channel().backend, engine.storage.cipher)
    for names in ("a", "bcdefgh", "", "i"):
        for name in names:
            engine.log(name)
        assert engine.flush(TIMEOUT)
        assert sorted(event.action.operation for event in follower.poll()) == list(names)


@pytest.mark.parametrize("backend", [FILE, SQLITE])
def test_following_sees_an_event_that_arrives_an_hour_late(backend, monkeypatch):
    engine = make_engine(backend)
    engine.log("before", security_event=True)
    clock = SimpleNamespace(time=lambda: time.time() + 3600, monotonic=lambda: 0)
    monkeypatch.setattr("vigil.query.follow.time", clock)
    follower = Follower(engine.channel().backend, engine.storage.cipher)
    engine.log("late")
    assert engine.flush(TIMEOUT)
    clock.monotonic = lambda: 60
    assert [event.action.operation for event in follower.poll()] == ["late"]
    clock.monotonic = lambda: 120
    assert follower.poll() == []
