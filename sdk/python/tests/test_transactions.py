"""The status of a SQL statement says whether its change has lasted."""

from __future__ import annotations

import asyncio
import gc
import signal
from typing import Any, Iterator

import pytest
import sqlalchemy as sa
from sqlalchemy.ext.asyncio import create_async_engine

from servers import PASSWORD
from support import script
from vigil import AuditEngine, AuditQuery
from vigil.integrations import audit_sqlalchemy

ALL = ["sqlite", "postgresql", "mariadb"]


def only(*dialects: str) -> Any:
    return pytest.mark.parametrize("database", dialects, indirect=True)


@pytest.fixture(params=ALL)
def database(request: pytest.FixtureRequest, engine: AuditEngine) -> Iterator[sa.Engine]:
    url = sa.make_url("sqlite:///shop.db")
    if request.param != "sqlite":
        server = request.getfixturevalue(request.param)
        driver = {"postgresql": "postgresql+psycopg", "mariadb": "mariadb+pymysql"}[request.param]
        url = sa.URL.create(driver, "admin", PASSWORD, "127.0.0.1", server.port, server.new_database())
    database = sa.create_engine(url)
    with database.begin() as connection:
        connection.exec_driver_sql("CREATE TABLE items (n INTEGER PRIMARY KEY)")
    audit_sqlalchemy(database)
    yield database
    database.dispose()


def insert(connection: sa.Connection, n: int, table: str = "items") -> None:
    connection.execute(sa.text(f"INSERT INTO {table} VALUES (:n)"), {"n": n})


def statuses() -> dict[int, str]:
    events = AuditQuery.search(action_type="INSERT")
    found = {event.action.parameters.params.n: event.action.result.status for event in events}
    assert len(found) == len(events)
    return found


def assert_trail(database: sa.Engine, expected: dict[int, str]) -> None:
    """The database is the judge of what a success is."""
    assert statuses() == expected
    with database.connect() as connection:
        stored = set(connection.exec_driver_sql("SELECT n FROM items").scalars())
    assert stored == {n for n, status in expected.items() if status == "SUCCESS"}


def test_update_that_is_rolled_back(database: sa.Engine) -> None:
    with database.connect() as connection:
        insert(connection, 1)
        connection.commit()
        connection.exec_driver_sql("UPDATE items SET n = 0")
        connection.exec_driver_sql("SELECT n FROM items").all()
        connection.rollback()
    (update,) = AuditQuery.search(action_type="UPDATE")
    (select,) = AuditQuery.search(action_type="SELECT")
    assert (update.action.result, select.action.result.status) == ({"count": 1, "status": "ROLLED_BACK"}, "SUCCESS")
    assert_trail(database, {1: "SUCCESS"})


@only("postgresql")
@pytest.mark.parametrize(
    ("statement", "status"),
    [
        ("SELECT 1; INSERT INTO items VALUES (1)", "ROLLED_BACK"),
        ("SET LOCAL lock_timeout = 5; /* it's next */ DELETE FROM items; SELECT ''", "ROLLED_BACK"),
        ("SELECT n INTO copies FROM items", "ROLLED_BACK"),
        ("INSERT INTO items VALUES (1); ROLLBACK", "UNKNOWN"),
        ("INSERT INTO items VALUES (1); COMMIT; BEGIN", "UNKNOWN"),
        ("INSERT INTO items VALUES (1); COMMIT;", "SUCCESS"),
        ("INSERT INTO items VALUES (1); END; BEGIN", "UNKNOWN"),
        ("INSERT INTO items VALUES (1); COMMIT AND CHAIN", "UNKNOWN"),
        (r"SELECT E'it\'s'; DELETE FROM items", "ROLLED_BACK"),
        ("DO $a$ BEGIN DELETE FROM items; END $a$; SELECT 1", "ROLLED_BACK"),
        ("SELECT '; DELETE INTO' FROM items;", "SUCCESS"),
    ],
)
def test_change_that_the_first_word_does_not_show(database: sa.Engine, statement: str, status: str) -> None:
    with database.connect() as connection:
        connection.exec_driver_sql(statement)
        connection.rollback()
    assert [event.action.result.status for event in AuditQuery.search(category="DATABASE")] == [status]


@only("postgresql")
def test_commit_among_statements_that_fail(database: sa.Engine) -> None:
    with database.connect() as connection:
        insert(connection, 1)
        with pytest.raises(sa.exc.DataError):
            connection.exec_driver_sql("SELECT 1; COMMIT; SELECT 1/0")
    assert statuses() == {1: "UNKNOWN"}


@only("mariadb")
def test_reading_into_a_variable_is_not_undone(database: sa.Engine) -> None:
    with database.connect() as connection:
        connection.exec_driver_sql("SELECT count(*) INTO @n FROM items")
    assert [event.action.result.status for event in AuditQuery.search(action_type="SELECT")] == ["SUCCESS"]


@pytest.mark.parametrize("ending", ["close", "invalidate", "forget", "ROLLBACK", "COMMIT"])
def test_other_ends_of_a_transaction(database: sa.Engine, ending: str) -> None:
    connection = database.connect()
    insert(connection, 1)
    if ending.isupper():
        connection.exec_driver_sql(ending)
    elif ending == "invalidate":
        connection.invalidate()
    if ending != "forget":
        connection.close()
    del connection
    gc.collect()
    assert_trail(database, {1: "SUCCESS" if ending == "COMMIT" else "ROLLED_BACK"})


def test_savepoints(database: sa.Engine) -> None:
    with database.begin() as connection:
        insert(connection, 1)
        outer = connection.begin_nested()
        insert(connection, 2)
        with connection.begin_nested():
            insert(connection, 3)
        outer.rollback()
        with connection.begin_nested():
            insert(connection, 4)
    assert_trail(database, {1: "SUCCESS", 2: "ROLLED_BACK", 3: "ROLLED_BACK", 4: "SUCCESS"})


def test_savepoint_before_the_first_change(database: sa.Engine) -> None:
    with database.begin() as connection:
        savepoint = connection.begin_nested()
        insert(connection, 1)
        savepoint.rollback()
        insert(connection, 2)
    assert_trail(database, {1: "ROLLED_BACK", 2: "SUCCESS"})


def test_autocommit_is_not_undone(database: sa.Engine) -> None:
    with database.connect().execution_options(isolation_level="AUTOCOMMIT") as connection:
        insert(connection, 1)
        assert statuses() == {1: "SUCCESS"}
        connection.rollback()
        connection.exec_driver_sql("BEGIN")
        insert(connection, 2)
        connection.exec_driver_sql("ROLLBACK")
    assert_trail(database, {1: "SUCCESS", 2: "ROLLED_BACK"})


def test_commit_after_an_error(database: sa.Engine) -> None:
    with database.begin() as connection:
        insert(connection, 1)
        with pytest.raises(sa.exc.DBAPIError):
            insert(connection, 2, "missing")
    assert_trail(database, {1: "ROLLED_BACK" if database.name == "postgresql" else "SUCCESS", 2: "FAILURE"})


@only("sqlite", "postgresql")
def test_commit_that_fails(database: sa.Engine) -> None:
    with database.connect() as connection:
        if database.name == "sqlite":
            connection.exec_driver_sql("PRAGMA foreign_keys = ON")
        connection.exec_driver_sql("CREATE TABLE parts (n INTEGER REFERENCES items DEFERRABLE INITIALLY DEFERRED)")
        connection.commit()
        insert(connection, 1)
        insert(connection, 2, "parts")
        with pytest.raises(sa.exc.IntegrityError):
            connection.commit()
    database.dispose()
    assert_trail(database, {1: "ROLLED_BACK", 2: "ROLLED_BACK"})


@only("postgresql")
def test_commit_without_an_answer(database: sa.Engine, postgresql: Any) -> None:
    with database.connect() as connection:
        insert(connection, 1)
        pid = connection.exec_driver_sql("SELECT pg_backend_pid()").scalar()
        postgresql.run(None, f"SELECT pg_terminate_backend({pid}, 60000)")
        with pytest.raises(sa.exc.DBAPIError):
            connection.commit()
    assert statuses() == {1: "UNKNOWN"}


def test_commit_behind_the_back_of_sqlalchemy(database: sa.Engine) -> None:
    with database.connect() as connection:
        insert(connection, 1)
        connection.connection.commit()
    assert statuses() == {1: "UNKNOWN"}


@only("mariadb")
def test_what_mysql_does_not_roll_back(database: sa.Engine) -> None:
    with database.connect() as connection:
        insert(connection, 1)
        connection.exec_driver_sql("CREATE TABLE notes (n INTEGER) ENGINE = MyISAM")
        insert(connection, 2, "notes")
        connection.rollback()
    assert_trail(database, {1: "SUCCESS", 2: "UNKNOWN"})


@only("mariadb")
def test_two_phase_commit(database: sa.Engine) -> None:
    for n, ending in enumerate(["commit", "rollback"]):
        with database.connect() as connection:
            transaction = connection.begin_twophase()
            insert(connection, n)
            transaction.prepare()
            getattr(transaction, ending)()
    assert_trail(database, {0: "SUCCESS", 1: "ROLLED_BACK"})


@only("sqlite")
def test_large_transaction_is_recorded_as_pending(database: sa.Engine, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("vigil.integrations.transactions.HELD_EVENTS_MAX", 2)
    with database.connect() as connection:
        for n in range(4):
            insert(connection, n)
    assert statuses() == {0: "PENDING", 1: "PENDING", 2: "PENDING", 3: "ROLLED_BACK"}
    (fate,) = AuditQuery.search(operation="sql_transaction")
    (transaction,) = {event.metadata.transaction.id for event in AuditQuery.search(status="PENDING")}
    assert fate.action.result.status == "ROLLED_BACK"
    assert fate.metadata.transaction == {"id": transaction, "from_statement": 1}


@only("sqlite", "postgresql")
def test_async_engine(database: sa.Engine) -> None:
    async def main() -> None:
        url = database.url.set(drivername="sqlite+aiosqlite") if database.name == "sqlite" else database.url
        asynchronous = create_async_engine(url)
        audit_sqlalchemy(asynchronous)
        async with asynchronous.connect() as connection:
            await connection.run_sync(insert, 1)
            await connection.commit()
            await connection.run_sync(insert, 2)
        await asynchronous.dispose()

    asyncio.run(main())
    assert_trail(database, {1: "SUCCESS", 2: "ROLLED_BACK"})


@pytest.mark.parametrize(
    ("ending", "status"), [("", 0), ("os.kill(os.getpid(), 15); time.sleep(600)", -signal.SIGTERM)]
)
def test_process_that_ends_in_a_transaction(ending: str, status: int) -> None:
    program = """
        import os, time, sqlalchemy as sa, vigil.integrations
        database = sa.create_engine("sqlite://")
        connection = database.connect()
        connection.exec_driver_sql("CREATE TABLE items (n INTEGER)")
        vigil.integrations.audit_sqlalchemy(database)
        connection = database.connect()
        connection.execute(sa.text("INSERT INTO items VALUES (:n)"), {"n": 1})
        """
    assert script(program, ending, status=status).stderr == ""
    assert statuses() == {1: "PENDING"}
