"""Follows a backend as events arrive."""

from __future__ import annotations

import contextlib
import os
import time
from pathlib import Path
from typing import Iterator

from vigil.core.event import AuditEvent, parse_event
from vigil.evidence.encryption import Cipher
from vigil.storage.base import Selection, StorageBackend
from vigil.storage.file_reader import decode, raw_lines
from vigil.storage.file_storage import FileArchive, FileStorage
from vigil.storage.reading import read_events
from vigil.utils.times import TimeRange, format_time

# An event is stamped before it is batched and uploaded. Every poll of a remote backend looks back this far.
_USUAL_LATENESS_SECONDS = 120
# After an outage, events come much later. A sweep looks back this far, and the ids of that time are kept.
LATENESS_HOURS = 24
_SWEEP_EVERY_SECONDS = 30
# The pause after a sweep is at least this many times its duration.
_SWEEP_PAUSE_FACTOR = 20
_IDENTIFYING_BYTES = 256


class Follower:
    """Each call of ``poll`` returns the events that arrived since the previous one."""

    def __init__(self, backend: StorageBackend, cipher: Cipher) -> None:
        self._backend = backend
        self._cipher = cipher
        self._polled = time.time()
        self._sweep_at = time.monotonic()
        self._seen: dict[str, str] = {}
        # For each file: its identity and the offset read up to.
        self._positions: dict[Path, tuple[object, int]] = {}
        for _ in self._fresh():
            pass

    def poll(self) -> list[AuditEvent]:
        return list(self._fresh())

    def _fresh(self) -> Iterator[AuditEvent]:
        began = time.monotonic()
        is_sweep = began >= self._sweep_at
        # Files are read from where the last poll ended, so looking far back costs nothing there.
        looks_far = is_sweep or isinstance(self._backend, (FileStorage, FileArchive))
        lateness = LATENESS_HOURS * 3600 if looks_far else _USUAL_LATENESS_SECONDS
        since, self._polled = self._polled - lateness, time.time()
        window = Selection(TimeRange(format_time(since)))
        if isinstance(self._backend, (FileStorage, FileArchive)):
            lines = (raw for path in self._backend.paths() for raw in self._unread(path, since))
            events = filter(None, (parse_event(decode(raw, self._cipher).line) for raw in lines))
            recent: Iterator[AuditEvent] = filter(window.includes, events)
        else:
            recent = read_events(self._backend, window)
        # Rotation, compression and erasure present old lines again, as does every poll of a remote backend.
        for event in recent:
            if event.event_id not in self._seen:
                self._seen[event.event_id] = event.timestamp
                yield event
        if is_sweep:
            self._seen = {key: timestamp for key, timestamp in self._seen.items() if timestamp >= window.times.start}
            ended = time.monotonic()
            self._sweep_at = ended + max(_SWEEP_EVERY_SECONDS, _SWEEP_PAUSE_FACTOR * (ended - began))

    def _unread(self, path: Path, since: float) -> Iterator[bytes]:
        with contextlib.suppress(FileNotFoundError), path.open("rb") as file:
            stat = os.fstat(file.fileno())
            # Inodes are reused, so the first bytes identify the content as well.
            identity = (stat.st_ino, file.read(_IDENTIFYING_BYTES))
            known, offset = self._positions.get(path, (None, 0))
            if known != identity or offset > stat.st_size:
                offset = 0
            end = stat.st_size
            if stat.st_mtime >= since and offset < end:
                file.seek(offset)
                for raw in raw_lines(path, file, end - offset):
                    if not raw.endswith(b"\n"):
                        break
                    offset += len(raw)
                    yield raw
                end = end if path.suffix == ".gz" else offset
            self._positions[path] = (identity, end)
