"""Delivers events to one backend, however long it is unavailable.

A batch goes to the first place that takes it: the backend (if local), the spool, memory.
A background thread moves batches onward in their original order, and runs maintenance.
"""

from __future__ import annotations

import contextlib
import math
import time
from collections import deque
from pathlib import Path
from typing import Callable, Iterator, Sequence

from vigil.compliance.retention import RetentionPolicy
from vigil.core.event import Fields
from vigil.core.exceptions import PartialWriteError, RejectedError, StorageError
from vigil.evidence.chain import Signer
from vigil.evidence.removals import removal_record
from vigil.storage.base import SealedEvent, Selection, StorageBackend, storage_errors
from vigil.storage.spool import REJECTED, Spool, pieces
from vigil.utils import files
from vigil.utils.background import BackgroundWriter
from vigil.utils.diagnostics import Diagnostics, explain
from vigil.utils.threads import new_rlock

MEMORY_BYTES_MAX = 64 << 20

_RETRY_SECONDS_MIN = 0.25
_RETRY_SECONDS_MAX = 10.0
_IDLE_SECONDS = 5.0
_DELIVERY_LOCK_SECONDS = 120.0
_MAINTENANCE_SECONDS = 3600.0


class Channel:
    """The delivery state of one backend in one process."""

    def __init__(
        self, backend: StorageBackend, spool: Spool, retention: RetentionPolicy, diagnostics: Diagnostics
    ) -> None:
        self.backend = backend
        self.spool = spool
        self.error: str | None = None
        self._retention = retention
        self._diagnostics = diagnostics
        self.label = f"{backend.name} backend {backend.destination}"
        self._lock = new_rlock()
        self._memory: deque[list[SealedEvent]] = deque()
        self._memory_bytes = 0
        self._held = 0
        self._behind = False
        self._left_in_spool = False
        self._writer = BackgroundWriter(self._step)
        self._retry_pause = 0.0
        self._retry_at = -math.inf
        self._requested = 0
        self._served = 0
        self._maintenance_due = -math.inf

    def start(self) -> None:
        self._writer.start()

    def stop(self) -> None:
        self._writer.stop()

    def put(self, batch: Sequence[SealedEvent], durable: bool) -> None:
        """Accept a batch without touching the network."""
        with self._lock:
            if self.backend.local and not self._behind:
                batch = self._write_directly(batch, durable)
            for piece in pieces(batch):
                self._behind = True
                if self._memory or not self._try_spool(piece, durable):
                    self._hold(piece)
        if self.backend.needs_maintenance or (batch and not self.backend.interval):
            self._writer.wake()

    @property
    def stored(self) -> bool:
        """Whether writing works: to the backend itself if it is local, otherwise to its spool."""
        return not self._memory and not (self.backend.local and self.error)

    def _write_directly(self, batch: Sequence[SealedEvent], durable: bool) -> Sequence[SealedEvent]:
        try:
            self.backend.write(batch, durable)
        except Exception as error:
            self._failed(error)
            return batch[error.written :] if isinstance(error, PartialWriteError) else batch
        return ()

    def _try_spool(self, batch: Sequence[SealedEvent], durable: bool) -> bool:
        try:
            self.spool.append(batch, durable)
        except OSError as error:
            self._diagnostics.error(f"cannot write the spool {self.spool.directory}; events wait in memory", error)
            return False
        self._left_in_spool = True
        return True

    def _hold(self, batch: list[SealedEvent]) -> None:
        if self._memory and self._memory_bytes + _size(batch) > MEMORY_BYTES_MAX:
            self._diagnostics.error(f"events for {self.label} are lost: disk and memory are exhausted", lost=len(batch))
        else:
            before = self._held if self._memory else 0
            self._held = before + len(batch)
            self._memory.append(batch)
            self._memory_bytes += _size(batch)
            # Said again at each power of ten, because a process that is killed cannot report its loss.
            if self._held >= 10 and len(str(self._held)) > len(str(before)):
                self._diagnostics.error(
                    f"{self.unsaved} events for {self.label} are only in memory, and are lost if the process ends"
                )

    @property
    def unsaved(self) -> int:
        """The number of events that are only in memory."""
        return sum(map(len, list(self._memory)))

    def _failed(self, error: Exception) -> None:
        self.error = explain(error)
        self._diagnostics.error(f"cannot write to {self.label}; will retry", error)

    def request_delivery(self) -> Callable[[], bool]:
        """Ask for an immediate attempt. The returned function tells whether that attempt has ended."""
        with self._lock:
            self._requested += 1
            ticket = self._requested
        self._writer.wake()
        return lambda: self._served >= ticket or not self._writer.alive

    @property
    def delivered(self) -> bool:
        """Whether the last attempt to deliver took place and succeeded, and no rejected batch is left."""
        return self.error is None and (self._writer.alive or not self._behind) and not self._rejected_batches()

    def _rejected_batches(self) -> int:
        try:
            return len(self.spool.segments(REJECTED))
        except OSError:
            return 0

    def _step(self) -> float:
        ticket = self._requested
        # New events do not shorten the pause after a failure; flush and close do.
        if ticket == self._served and time.monotonic() < self._retry_at:
            return self._retry_at - time.monotonic()
        try:
            self._deliver()
            self._retry_pause = 0.0
        except Exception as error:
            self._failed(error)
            self._retry_pause = min(max(2 * self._retry_pause, _RETRY_SECONDS_MIN), _RETRY_SECONDS_MAX)
        self._maintain_if_due()
        self._diagnostics.publish()
        self._served = ticket
        self._retry_at = time.monotonic() + self._retry_pause
        return self._retry_pause or self.backend.interval or _IDLE_SECONDS

    def has_spooled(self) -> bool:
        try:
            return not self.spool.is_empty()
        except OSError:
            return False  # Appending reports the problem, and so does `_deliver` if events are left there.

    def _deliver(self) -> None:
        with self._lock:
            earlier_error = self.error
            while self._memory and self._try_spool(self._memory[0], durable=True):
                self._memory_bytes -= _size(self._memory.popleft())
        if self.has_spooled():
            with self.spool.delivering(_DELIVERY_LOCK_SECONDS):
                # Sealing only after the backlog is gone keeps an outage from producing a file per attempt.
                self._deliver_segments()
                self.spool.seal()
                self._deliver_segments()
        for _ in range(len(self._memory)):
            self._deliver_from_memory()
        with self._lock:
            self._behind = bool(self._memory) or self.has_spooled()
            # If the spool has become unreadable, this raises, so that its events do not count as delivered.
            self._left_in_spool = self._left_in_spool and not self.spool.is_empty()
            if self.error is earlier_error:  # A direct write may have failed meanwhile.
                self.error = None

    def _deliver_segments(self) -> None:
        for segment in self.spool.segments():
            batch, damaged = self.spool.load(segment)
            loaded = len(batch)
            if self.backend.local and self.spool.begin_delivery() and batch:
                batch = self.backend.missing(batch)
            try:
                if batch:
                    self.backend.write(batch, True)
            except PartialWriteError as error:
                if error.written or len(batch) < loaded:
                    self.spool.rewrite(segment, [event.line for event in batch[error.written :]])
                    self._count_damaged(damaged)
                self.spool.end_delivery()
                raise
            except RejectedError as error:
                self.spool.set_aside(segment, [event.line for event in error.events or batch])
                kept = f"which are kept in {segment.parent} for `python -m vigil retry`"
                self._diagnostics.error(f"{self.label} rejected events, {kept}", error)
            else:
                segment.unlink()
            self.spool.end_delivery()
            self._count_damaged(damaged)

    def _count_damaged(self, lines: int) -> None:
        """Count the damaged lines of a segment, once it has been deleted or rewritten without them."""
        if lines:
            self._diagnostics.error(f"skipped incomplete lines in {self.spool.directory}", lost=lines)

    def _deliver_from_memory(self) -> None:
        batch = self._memory[0]
        try:
            self.backend.write(batch, True)
        except PartialWriteError as error:
            with self._lock:
                self._memory[0] = batch[error.written :]
                self._memory_bytes -= _size(batch[: error.written])
            raise
        except RejectedError as error:
            self._diagnostics.error(f"{self.label} rejected events", error, lost=len(error.events or batch))
        with self._lock:
            self._memory_bytes -= _size(self._memory.popleft())

    def _maintain_if_due(self) -> None:
        if self.backend.needs_maintenance or time.monotonic() >= self._maintenance_due:
            self.backend.needs_maintenance = False
            self._maintenance_due = time.monotonic() + _MAINTENANCE_SECONDS
            try:
                self.backend.maintain(self._retention.expire_before() if self._retention.automatic else None)
            except Exception as error:
                self._diagnostics.error(f"retention or compression failed for {self.label}", error)

    def waiting(self) -> Iterator[str]:
        """Yield the lines that have not reached the backend."""
        for batch in list(self._memory):
            yield from (event.line for event in batch)
        if self.has_spooled() or self._rejected_batches():
            yield from self.spool.lines()

    def requeue_rejected(self) -> None:
        """Offer the rejected events to the backend again."""
        if self._rejected_batches():
            with storage_errors(self.backend), self.spool.delivering(_DELIVERY_LOCK_SECONDS):
                self.spool.requeue()

    def remove(self, selection: Selection, reason: str, signer: Signer) -> int:
        """Delete events from the spool and the backend, with delivery paused so that none slips through."""
        with storage_errors(self.backend), contextlib.ExitStack() as stack:
            if any(selection.includes_line(event.line) for batch in list(self._memory) for event in batch):
                raise StorageError("matching events wait in memory because the disk cannot be written")
            removed = []
            if self.spool.directory.is_dir():
                stack.enter_context(self.spool.delivering(_DELIVERY_LOCK_SECONDS))
                removed = self.spool.remove(selection)
            if removed:
                files.append(self._removals, files.join_lines([removal_record(signer, removed)]), durable=True)
            return len(removed) + self.backend.remove(selection, reason)

    @property
    def _removals(self) -> Path:
        return self.spool.directory / "removals"

    def removal_records(self) -> list[str]:
        """Return the records of events that were erased before they reached the backend."""
        return files.read_lines(self._removals)

    def health(self) -> Fields:
        spooled, rejected = 0, self._rejected_batches()
        with contextlib.suppress(OSError):
            spooled = self.spool.size()
        return {
            "type": self.backend.name,
            "destination": self.backend.destination,
            "healthy": self.error is None and not rejected and not self._memory,
            "error": self.error,
            "spool": str(self.spool.directory),
            "waiting_bytes": spooled + self._memory_bytes,
            "unsaved_events": self.unsaved,
            "rejected_batches": rejected,
        }


def _size(batch: Sequence[SealedEvent]) -> int:
    return sum(len(event.line) for event in batch)
