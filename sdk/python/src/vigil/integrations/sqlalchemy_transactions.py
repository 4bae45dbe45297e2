"""Follows the transactions of a SQLAlchemy engine.

SQLAlchemy's events come before a commit, which may yet fail, and miss what the pool and the database do by themselves.
So this wraps the dialect's methods, and asks the driver for the state of the connection.
"""

from __future__ import annotations

import contextlib
import enum
import re
from typing import Any, Callable

from vigil.capture.record import Record
from vigil.core.engine import AuditEngine
from vigil.integrations.transactions import Fate, Transaction

# Keys in `info`, a dictionary that lives as long as the driver's connection.
_CURRENT = "vigil_transaction"
_PREPARED = "vigil_prepared_transaction"

_VERB = re.compile(r"(?:[\s(]|--[^\n]*\n|/\*[^*]*\*/)*([A-Za-z]+)")
_CHANGING_WORD = re.compile(r"\b(?:insert|update|delete|merge)\b", re.IGNORECASE)
_INTO_TABLE = re.compile(r"\binto\s(?!\s*(?:outfile\b|dumpfile\b|@))", re.IGNORECASE)
# One that is not closed takes the rest, so that no text is scanned twice.
_QUOTE_OR_COMMENT = re.compile(
    r"""\b[eE]'(?:\\.|[^'\\])*'?|(['"`]|\$\w*\$).*?(?:\1|\Z)|--[^\n]*|/\*.*?(?:\*/|\Z)""", re.DOTALL
)
_LAST_NAME = re.compile(r"([\w$]+)\W*\Z")
_TO_SAVEPOINT = re.compile(r"\s+(?:\w+\s+)?to\s", re.IGNORECASE)
_TO_SAVEPOINT_IN_MSSQL = re.compile(r"\s+tran\w*\s+\S", re.IGNORECASE)
_TEMPORARY = re.compile(r"\s+(?:or\s+replace\s+)?temporary\s", re.IGNORECASE)
_READING = {"SELECT", "VALUES", "TABLE", "SHOW", "DESCRIBE", "DESC", "PRAGMA", "FETCH", "SET", "USE"}
_CONTROLLING = {"BEGIN", "START", "COMMIT", "END", "ROLLBACK", "ABORT", "SAVEPOINT", "SAVE", "RELEASE", "XA"}
_DEFINING = {"CREATE", "ALTER", "DROP", "TRUNCATE", "RENAME", "GRANT", "REVOKE"}
_MYSQL = ("mysql", "mariadb")
_MYSQL_IN_TRANSACTION = 1
_MYSQL_INCOMPLETE_ROLLBACK = 1196
_MYSQL_DEADLOCK = 1213

_BYPASSED = "the transaction was ended outside SQLAlchemy"
_MIXED = "one of several statements that were sent together may have ended the transaction"


class _State(enum.Enum):
    IDLE = enum.auto()
    OPEN = enum.auto()
    ABORTED = enum.auto()
    """Only a rollback can follow."""
    UNTOLD = enum.auto()


_LIBPQ_STATES = {0: _State.IDLE, 2: _State.OPEN, 3: _State.ABORTED}


def verb_of(statement: str) -> tuple[str, str]:
    """Return the first word of a statement in upper case, and the text after it."""
    match = _VERB.match(statement)
    return (match[1].upper(), statement[match.end() :]) if match else ("QUERY", statement)


def _state(pooled: Any) -> _State:
    """Ask the driver, without a round trip."""
    with contextlib.suppress(Exception):  # The connection may be broken.
        driver = pooled.driver_connection
        if hasattr(driver, "in_transaction"):  # SQLite, MySQL Connector
            return _State.OPEN if driver.in_transaction else _State.IDLE
        if hasattr(driver, "is_in_transaction"):  # asyncpg
            return _State.OPEN if driver.is_in_transaction() else _State.IDLE
        if hasattr(driver, "server_status"):  # PyMySQL misses the start if the statement returns rows.
            if driver.server_status & _MYSQL_IN_TRANSACTION:
                return _State.OPEN
            return _State.IDLE if driver.get_autocommit() else _State.UNTOLD
        return _LIBPQ_STATES.get(driver.info.transaction_status, _State.UNTOLD)
    return _State.UNTOLD


def _info(pooled: Any) -> dict[str, Transaction]:
    with contextlib.suppress(Exception):
        if isinstance(pooled.info, dict):
            return pooled.info
    return {}


def _pooled(connection: Any) -> Any:
    """Asking an invalid connection for this would make it reconnect."""
    return None if connection.closed or connection.invalidated else connection.connection


def _end(pooled: Any, fate: Fate, reason: str | None = None) -> None:
    transaction = _info(pooled).pop(_CURRENT, None)
    if transaction:
        transaction.settle(fate, reason)


def _has_ended(pooled: Any) -> bool:
    """Whether the driver shows that the transaction with the held statements is over."""
    transaction = _info(pooled).get(_CURRENT)
    if not transaction:
        return False
    state = _state(pooled)
    if state is _State.UNTOLD:
        return transaction.was_seen_open and hasattr(getattr(pooled, "driver_connection", None), "server_status")
    return state is _State.IDLE


def _notice_bypass(pooled: Any) -> None:
    if _has_ended(pooled):
        _end(pooled, Fate.UNKNOWN, _BYPASSED)


class Transactions:
    """Hears of each statement of one engine."""

    def __init__(self, database: Any, listen: Callable[..., None]) -> None:
        dialect = self._dialect = database.dialect
        self._do_commit, dialect.do_commit = dialect.do_commit, self._commit
        self._do_rollback, dialect.do_rollback = dialect.do_rollback, self._rollback
        dialect.do_prepare_twophase = _in_two_phases(dialect.do_prepare_twophase, Fate.PENDING)
        dialect.do_commit_twophase = _in_two_phases(dialect.do_commit_twophase, Fate.SUCCESS)
        dialect.do_rollback_twophase = _in_two_phases(dialect.do_rollback_twophase, Fate.ROLLED_BACK)
        listen(database, "close", _on_close)

    def before(self, connection: Any) -> None:
        _notice_bypass(_pooled(connection))

    def succeeded(self, connection: Any, statement: str, engine: AuditEngine, records: list[Record]) -> None:
        """Record a statement, now or when its transaction ends. An exempt one has no ``records``."""
        pooled = _pooled(connection)
        verb, rest = verb_of(statement)
        commits = self._commits_by_itself(verb, rest)
        transaction = _info(pooled).get(_CURRENT)
        if transaction and commits:
            _end(pooled, Fate.SUCCESS)
        elif transaction:
            self._follow(pooled, transaction, verb, rest)
        parts = _split(statement)
        is_mixed = not commits and _hides_an_ending(parts)
        changes = _changes(verb, rest) or any(_changes(*part) or _selects_into(*part) for part in parts)
        if records and not commits and changes and (is_mixed or _is_uncommitted(connection, pooled)):
            transaction = _info(pooled).get(_CURRENT) or _info(pooled).setdefault(_CURRENT, Transaction())
            transaction.was_seen_open |= _state(pooled) is _State.OPEN
            transaction.hold(engine, records)
        else:
            for record in records:
                engine.submit(record)
        if is_mixed:
            _end(pooled, Fate.UNKNOWN, _MIXED)

    def failed(self, connection: Any, statement: str, error: BaseException) -> None:
        pooled = _pooled(connection)
        transaction = _info(pooled).get(_CURRENT)
        if not transaction:
            return
        transaction.had_error = True
        verb, rest = verb_of(statement)
        is_deadlock = self._dialect.name in _MYSQL and error.args[:1] == (_MYSQL_DEADLOCK,)
        if _hides_an_ending(_split(statement)):
            _end(pooled, Fate.UNKNOWN, _MIXED)
        elif verb in ("COMMIT", "END"):
            self._commit_failed(pooled, error)
        elif self._commits_by_itself(verb, rest):
            _end(pooled, Fate.UNKNOWN, "a failed statement may have committed the transaction")
        elif is_deadlock or _state(pooled) is _State.IDLE:
            _end(pooled, Fate.ROLLED_BACK, f"the database ended the transaction: {type(error).__name__}")

    def _commits_by_itself(self, verb: str, rest: str) -> bool:
        if self._dialect.name in _MYSQL:
            return (verb in _DEFINING and not _TEMPORARY.match(rest)) or verb in ("BEGIN", "START", "LOCK")
        return self._dialect.name == "oracle" and verb in _DEFINING

    def _follow(self, pooled: Any, transaction: Transaction, verb: str, rest: str) -> None:
        """Apply a statement that may control the transaction. SQLAlchemy's savepoints are such statements too."""
        to_savepoint = _TO_SAVEPOINT_IN_MSSQL if self._dialect.name == "mssql" else _TO_SAVEPOINT
        if verb in ("SAVEPOINT", "SAVE"):
            transaction.add_savepoint(_savepoint_name(rest))
        elif verb == "RELEASE":
            transaction.release_savepoint(_savepoint_name(rest))
            if _has_ended(pooled):  # In SQLite, the outermost savepoint can be the transaction.
                _end(pooled, Fate.SUCCESS)
        elif verb == "ROLLBACK" and to_savepoint.match(rest):
            fate, reason = self._fate_after_rollback(pooled)
            transaction.roll_back_to(_savepoint_name(rest), fate, reason or "rolled back to a savepoint")
        elif verb in ("ROLLBACK", "ABORT"):
            _end(pooled, *self._fate_after_rollback(pooled))
        elif verb in ("COMMIT", "END"):
            _end(pooled, *self._fate_after_commit(transaction, _State.UNTOLD))
        else:
            _notice_bypass(pooled)

    def _fate_after_commit(self, transaction: Transaction, before: _State) -> tuple[Fate, str | None]:
        """After an error, PostgreSQL answers a commit with a rollback, and raises nothing."""
        if before is _State.ABORTED:
            return Fate.ROLLED_BACK, "an error had aborted the transaction"
        is_told = before is _State.OPEN and self._dialect.driver.startswith("psycopg")
        if self._dialect.name == "postgresql" and transaction.had_error and not is_told:
            return Fate.UNKNOWN, "an error may have aborted the transaction"
        return Fate.SUCCESS, None

    def _fate_after_rollback(self, pooled: Any) -> tuple[Fate, str | None]:
        """MySQL only warns if it could not undo a change, as in a MyISAM table."""
        if self._dialect.name in _MYSQL:
            with contextlib.suppress(Exception), contextlib.closing(pooled.cursor()) as cursor:
                cursor.execute("SHOW WARNINGS")
                if any(row[1] == _MYSQL_INCOMPLETE_ROLLBACK for row in cursor.fetchall()):
                    return Fate.UNKNOWN, "the rollback could not undo changes in tables without transactions"
        return Fate.ROLLED_BACK, None

    def _commit(self, pooled: Any) -> None:
        _notice_bypass(pooled)
        transaction = _info(pooled).get(_CURRENT)
        before = _state(pooled) if transaction else _State.UNTOLD
        try:
            self._do_commit(pooled)
        except BaseException as error:
            self._commit_failed(pooled, error)
            raise
        if transaction:
            _end(pooled, *self._fate_after_commit(transaction, before))

    def _commit_failed(self, pooled: Any, error: BaseException) -> None:
        state = _state(pooled)
        if self._dialect.name == "sqlite" and state is _State.OPEN:
            return  # The transaction goes on, and a later commit may succeed.
        dbapi = self._dialect.loaded_dbapi
        # Without an answer from the database, the commit may have taken place.
        was_answered = isinstance(error, dbapi.Error) and state is _State.IDLE
        was_refused = was_answered or isinstance(error, dbapi.IntegrityError)
        # The message is left out, since it may quote a secret.
        _end(pooled, Fate.ROLLED_BACK if was_refused else Fate.UNKNOWN, f"the commit failed: {type(error).__name__}")

    def _rollback(self, pooled: Any) -> None:
        _notice_bypass(pooled)
        self._do_rollback(pooled)  # If this fails, the pool closes the connection.
        if _CURRENT in _info(pooled):
            _end(pooled, *self._fate_after_rollback(pooled))


def _in_two_phases(original: Callable[..., None], fate: Fate) -> Callable[..., None]:
    """A prepared transaction outlives its connection, so it is kept apart from the current one."""

    def call(connection: Any, *arguments: Any, **options: Any) -> None:
        info = _info(_pooled(connection))
        # With `recover`, the call is about a transaction of another connection.
        is_own = not options.get("recover")
        transaction = (info.pop(_CURRENT, None) or info.pop(_PREPARED, None)) if is_own else None
        try:
            original(connection, *arguments, **options)
        except BaseException as error:
            if transaction:
                transaction.settle(Fate.UNKNOWN, f"a two-phase commit failed: {type(error).__name__}")
            raise
        if transaction and fate is Fate.PENDING:
            info[_PREPARED] = transaction
        elif transaction:
            transaction.settle(fate)

    return call


def _on_close(driver_connection: Any, entry: Any) -> None:
    _end(entry, Fate.ROLLED_BACK, "the connection was closed without a commit")


def _savepoint_name(rest: str) -> str:
    name = _LAST_NAME.search(rest)
    return name[1].lower() if name else ""


def _split(text: str) -> list[tuple[str, str]]:
    """Return the verb and the rest of each statement. Some drivers take several at once."""
    return [verb_of(part) for part in _QUOTE_OR_COMMENT.sub(" ", text).split(";") if part.strip()]


def _hides_an_ending(parts: list[tuple[str, str]]) -> bool:
    """Whether the state of the connection after several statements does not tell what became of each."""
    for number, (verb, rest) in enumerate(parts[1:], start=2):
        goes_on = number < len(parts) or "CHAIN" in rest.upper()
        # `END IF` and the like belong to a procedure.
        commits = verb == "COMMIT" or (verb == "END" and not rest.strip())
        if verb in ("ROLLBACK", "ABORT") or (commits and goes_on):
            return True
    return False


def _selects_into(verb: str, rest: str) -> bool:
    return verb in ("SELECT", "WITH") and bool(_INTO_TABLE.search(rest))


def _changes(verb: str, rest: str) -> bool:
    """A rollback does not undo that somebody has read data."""
    if verb in ("WITH", "EXPLAIN"):
        return bool(_CHANGING_WORD.search(rest))
    return verb not in _READING and verb not in _CONTROLLING


def _is_uncommitted(connection: Any, pooled: Any) -> bool:
    state = _state(pooled)
    if state is not _State.UNTOLD or pooled is None:
        return state is _State.OPEN
    with contextlib.suppress(Exception):  # Not every version and dialect can tell.
        return not connection.dialect.detect_autocommit_setting(pooled.dbapi_connection)
    return not connection._is_autocommit_isolation()
