"""The command line: tail, search, verify, export, prepare and retry."""

from __future__ import annotations

import argparse
import importlib.util
import io
import os
import sys
import time
from dataclasses import asdict
from pathlib import Path
from typing import Iterable, Sequence

from vigil import __version__
from vigil.core.engine import AuditEngine
from vigil.core.event import AuditEvent, Fields
from vigil.core.exceptions import AuditError, ConfigurationError, StorageError
from vigil.evidence.verification import verify
from vigil.processing.formatters import printable, to_json, to_terminal
from vigil.query.api import AuditQuery, chronological
from vigil.query.export import FORMATS
from vigil.query.follow import LATENESS_HOURS, Follower
from vigil.query.language import all_of, equals, parse_query
from vigil.storage.base import storage_errors
from vigil.storage.database_storage import DatabaseStorage
from vigil.storage.file_storage import FileArchive
from vigil.utils.settings import FileSettings

_POLL_SECONDS = 0.5
_RETRY_SECONDS = 600.0


def _parser() -> argparse.ArgumentParser:
    configured = argparse.ArgumentParser(add_help=False)
    configured.set_defaults(url=None, backend=None, directory=None)
    configured.add_argument("-c", "--config", metavar="FILE", help="configuration file (default: $VIGIL_AUDIT_CONFIG)")
    source = argparse.ArgumentParser(add_help=False, parents=[configured])
    place = source.add_mutually_exclusive_group()
    place.add_argument("-d", "--directory", help="read the audit files in this directory")
    place.add_argument("--backend", metavar="TYPE", help="read this configured backend instead of the first")
    source.add_argument("--url", help="read this node; verify compares the local events with it")
    criteria = argparse.ArgumentParser(add_help=False)
    criteria.add_argument("query", nargs="?", default="", help="for example 'action.type:LOGIN AND status:FAILURE'")
    criteria.add_argument("-t", "--time-range", metavar="RANGE", help="today, last_24h, 2026-01-31, START..END")
    criteria.add_argument("--category", help="only this category")
    output = argparse.ArgumentParser(add_help=False)
    output.add_argument("--json", action="store_true", help="print JSON lines")

    parser = argparse.ArgumentParser(
        prog="python -m vigil",
        description="Read and verify an audit trail.",
        epilog="Exit status: 0 on success, 1 if verification finds a problem, 2 on any other error.",
    )
    parser.add_argument("--version", action="version", version=__version__)
    commands = parser.add_subparsers(dest="command", required=True)
    tail = commands.add_parser("tail", parents=[source, criteria, output], help="show the newest events")
    tail.add_argument("-n", "--limit", type=int, default=10, help="number of events (default: 10)")
    tail.add_argument("-f", "--follow", action="store_true", help="keep showing new events")
    search = commands.add_parser("search", parents=[source, criteria, output], help="find events")
    search.add_argument("-n", "--limit", type=int, help="only the newest LIMIT events")
    check = commands.add_parser("verify", parents=[source, output], help="check the hash chains")
    check.add_argument("path", nargs="?", help="same as --directory")
    check.add_argument("--public-key", metavar="HEX", help="check Ed25519 signatures without the secret key")
    export = commands.add_parser("export", parents=[source, criteria], help="write events to a file")
    export.add_argument("-o", "--output", metavar="FILE", required=True, help="file to write")
    export.add_argument("--format", choices=FORMATS, help="default: by the file's extension")
    commands.add_parser("prepare", parents=[configured], help="create the database tables, or convert them to utf8mb4")
    commands.add_parser("retry", parents=[configured], help="deliver rejected and waiting events")
    return parser


def _engine(args: argparse.Namespace) -> AuditEngine:
    if args.config or os.environ.get("VIGIL_AUDIT_CONFIG"):
        return AuditEngine(args.config, url=args.url, strict=True, default=False)
    # Without the application's configuration, assume nothing about file names, and use a key for all it can do.
    if not (args.url or args.backend or args.directory or os.environ.get("VIGIL_AUDIT_URL")):
        args.directory = FileSettings.directory
    keyed = bool(os.environ.get("VIGIL_AUDIT_SECRET_KEY"))
    decrypts = keyed and importlib.util.find_spec("cryptography") is not None
    security = {"signing": {"enabled": keyed}, "encryption": {"enabled": decrypts}}
    return AuditEngine(config={"security": security}, url=args.url, strict=True, default=False)


def _criteria(args: argparse.Namespace, engine: AuditEngine) -> Fields:
    return {
        "query": args.query,
        "time_range": args.time_range,
        "category": args.category,
        "path": args.directory,
        "backend": args.backend or ("vigil" if args.url else None),
        "engine": engine,
    }


def _print_events(events: Iterable[AuditEvent], args: argparse.Namespace) -> None:
    for event in events:
        print(to_json(event) if args.json else to_terminal(event))
    sys.stdout.flush()


def _search(args: argparse.Namespace, engine: AuditEngine) -> int:
    _print_events(AuditQuery.search(limit=args.limit, **_criteria(args, engine)), args)
    return 0


def _tail(args: argparse.Namespace, engine: AuditEngine) -> int:
    if not args.follow:
        return _search(args, engine)
    criteria, cipher, pseudonym = _criteria(args, engine), engine.storage.cipher, engine.storage.signer.pseudonym
    category = [equals("action.category", args.category, pseudonym)] if args.category else []
    condition = all_of([parse_query(args.query, pseudonym), *category])
    backend = (
        FileArchive(Path(args.directory), cipher) if args.directory else engine.channel(criteria["backend"]).backend
    )
    # Following starts before the search, so that no event falls between the two.
    follower = Follower(backend, cipher)
    newest = AuditQuery.search(limit=args.limit, **criteria)
    _print_events(newest, args)
    print(f"Following. Events that arrive over {LATENESS_HOURS} hours late appear only in searches.", file=sys.stderr)
    shown = {event.event_id for event in newest}
    while True:
        time.sleep(_POLL_SECONDS)
        fresh = (event for event in follower.poll() if event.event_id not in shown and condition.matches(event))
        _print_events(sorted(fresh, key=chronological), args)


def _export(args: argparse.Namespace, engine: AuditEngine) -> int:
    count = AuditQuery.export(args.format, args.output, **_criteria(args, engine))
    print(printable(f"Events exported to {args.output}: {count}"))
    return 0


def _verify(args: argparse.Namespace, engine: AuditEngine) -> int:
    result = verify(args.path or args.directory, public_key=args.public_key, engine=engine, backend=args.backend)
    if args.json:
        print(to_json({"ok": result.ok, **asdict(result)}))
    else:
        for line in result.problems:
            print(printable(line))
        print(
            f"{'OK' if result else 'FAILED'} ({result.algorithm}): events {result.events}, chains {result.chains}, "
            f"erased or expired {result.removed}, anchored {result.anchored}, checkpointed {result.checkpointed}"
        )
        for warning in result.warnings:
            print(printable(f"warning: {warning}"))
    return 0 if result else 1


def _prepare(args: argparse.Namespace, engine: AuditEngine) -> int:
    databases = [backend for backend in engine.storage.backends if isinstance(backend, DatabaseStorage)]
    if not databases:
        raise ConfigurationError("there is no database backend; name the configuration with --config")
    for backend in databases:
        with storage_errors(backend):
            backend.prepare()
        print(printable(f"Ready: {backend.destination}"))
    return 0


def _retry(args: argparse.Namespace, engine: AuditEngine) -> int:
    if not engine.retry_rejected(_RETRY_SECONDS):
        raise StorageError(f"some events are still not delivered: {engine.health()['last_error'] or 'out of time'}")
    for channel in engine.channels:
        print(printable(f"Nothing waits for {channel.label}"))
    return 0


_COMMANDS = {
    "tail": _tail,
    "search": _search,
    "verify": _verify,
    "export": _export,
    "prepare": _prepare,
    "retry": _retry,
}


def main(argv: Sequence[str] | None = None) -> int:
    """Run a command and return its exit status."""
    args = _parser().parse_args(argv)
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="backslashreplace")
    try:
        with _engine(args) as engine:
            return _COMMANDS[args.command](args, engine)
    except BrokenPipeError:
        # The reader has seen enough. Without this, flushing stdout at exit would fail again.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return 0
    except (AuditError, OSError) as error:
        for line in str(error).split("\n"):
            print(f"error: {printable(line)}", file=sys.stderr)
        return 2
    except KeyboardInterrupt:
        return 130
