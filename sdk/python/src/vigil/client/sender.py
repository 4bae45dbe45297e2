"""Queues events and sends them in batches from a background thread."""

from __future__ import annotations

import atexit
import collections
import os
import threading
import time
import uuid
from typing import Callable, Literal, NamedTuple

from vigil.client.connection import Connection, logger, retry
from vigil.client.errors import ClientError, RejectedEventsError, ResponseError
from vigil.client.ingest import Event, encode, post
from vigil.client.types import TIME_FIELDS

# Below the megabyte that nginx accepts by default.
_BATCH_BYTES = 512 * 1024
# A node remembers an idempotency key for a day. A later retry could store a batch twice.
_RETRY_SECONDS = 12 * 3600


class Loss(NamedTuple):
    """Events that the node ``rejected``, that were ``dropped`` unsent, or whose storage is ``unconfirmed``."""

    kind: Literal["rejected", "dropped", "unconfirmed"]
    events: int
    reason: str


class Totals(NamedTuple):
    """What has become of a sender's events. Each counts in exactly one field."""

    pending: int = 0
    accepted: int = 0
    rejected: int = 0
    dropped: int = 0
    unconfirmed: int = 0


def log_loss(loss: Loss) -> None:
    logger.error("%d events %s: %s", loss.events, loss.kind, loss.reason)


class Sender:
    """Made by ``Client.sender``. Threads may share it."""

    def __init__(
        self, connection: Connection, queue_bytes: int, linger: float, on_loss: Callable[[Loss], object]
    ) -> None:
        self._connection = connection
        self._capacity = queue_bytes
        self._linger = linger
        self._on_loss = on_loss
        self._closed = False
        self._reset()
        _open_senders.add(self)

    def _reset(self) -> None:
        self._changed = threading.Condition()
        self._queue: collections.deque[bytes] = collections.deque()
        self._queued_bytes = 0
        self._in_flight = 0
        self._enqueued = 0
        self._settled = 0
        self._flush_to = 0
        self._unreported_drops = 0
        self._counts: collections.Counter[str] = collections.Counter()
        self._thread: threading.Thread | None = None

    def __enter__(self) -> Sender:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    @property
    def totals(self) -> Totals:
        with self._changed:
            return Totals(len(self._queue) + self._in_flight, **self._counts)

    def send(self, event: Event) -> bool:
        """Queue an event without waiting. Return false, and report a loss, if the queue has no room for it."""
        has_time = any(field in event for field in TIME_FIELDS)
        line = encode(event if has_time else {"_time": time.time_ns(), **event})
        with self._changed:
            if self._closed:
                raise ClientError("the sender is closed")
            if not self._thread:
                self._thread = threading.Thread(target=self._run, name="vigil-sender", daemon=True)
                self._thread.start()
            if not self._queue:
                self._changed.notify_all()
            if self._queued_bytes + len(line) > self._capacity:
                self._counts["dropped"] += 1
                self._unreported_drops += 1
                return False
            self._queue.append(line)
            self._queued_bytes += len(line)
            self._enqueued += 1
            if self._is_due():
                self._changed.notify_all()
            return True

    def flush(self, timeout: float = 30) -> Totals:
        """Wait until the events queued so far are stored or reported as lost, for at most ``timeout`` seconds."""
        with self._changed:
            goal = self._flush_to = self._enqueued
            self._changed.notify_all()
            self._changed.wait_for(lambda: self._settled >= goal or self._closed, timeout)
            return self.totals

    def close(self, timeout: float = 30) -> Totals:
        """Flush, and report what is left as lost. This also happens when the interpreter exits normally."""
        self.flush(timeout)
        reason = "the sender is closed"
        with self._changed:
            losses = [Loss("unconfirmed", self._in_flight, reason), Loss("dropped", len(self._queue), reason)]
            self._counts.update({loss.kind: loss.events for loss in losses})
            self._closed = True
            self._in_flight = 0
            self._queue.clear()
            self._changed.notify_all()
        _open_senders.discard(self)
        self._report_drops()
        for loss in losses:
            self._report(loss)
        return self.totals

    def _is_due(self) -> bool:
        is_full = self._queued_bytes >= min(_BATCH_BYTES, self._capacity // 2)
        return is_full or self._flush_to > self._settled or self._closed

    def _run(self) -> None:
        while not self._closed:
            batch = self._take_batch()
            self._report_drops()
            if batch:
                self._settle(len(batch), self._deliver(batch))

    def _take_batch(self) -> list[bytes]:
        with self._changed:
            self._changed.wait_for(lambda: self._queue or self._unreported_drops or self._closed)
            self._changed.wait_for(self._is_due, self._linger)
            batch: list[bytes] = []
            size = 0
            while self._queue and (not batch or size + len(self._queue[0]) <= _BATCH_BYTES):
                batch.append(self._queue.popleft())
                size += len(batch[-1])
            self._queued_bytes -= size
            self._in_flight = len(batch)
            return batch

    def _deliver(self, batch: list[bytes]) -> Loss | None:
        body = b"".join(batch)
        key = uuid.uuid4().hex
        attempts = 0

        def attempt() -> None:
            nonlocal attempts
            if self._closed:
                raise ClientError("the sender is closed")
            attempts += 1
            self._report_drops()
            post(self._connection, body, key)

        try:
            retry(_RETRY_SECONDS, attempt)
        except RejectedEventsError as error:
            return Loss("rejected", error.answer["rejected_total"], str(error))
        except Exception as error:  # Whatever it is, the thread must go on with the next batch.
            # A refusal says nothing about an earlier attempt whose response was lost.
            refused = attempts == 1 and isinstance(error, ResponseError) and 400 <= error.status < 500
            return Loss("rejected" if refused else "unconfirmed", len(batch), str(error))
        return None

    def _settle(self, events: int, loss: Loss | None) -> None:
        with self._changed:
            if self._closed:
                return  # Closing has reported this batch as unconfirmed.
            self._in_flight = 0
            self._counts["accepted"] += events - (loss.events if loss else 0)
            if loss:
                self._counts[loss.kind] += loss.events
        # The report comes before a flush returns, since the program may exit then.
        if loss:
            self._report(loss)
        with self._changed:
            self._settled += events
            self._changed.notify_all()

    def _report_drops(self) -> None:
        with self._changed:
            events, self._unreported_drops = self._unreported_drops, 0
        self._report(Loss("dropped", events, "the queue is full"))

    def _report(self, loss: Loss) -> None:
        try:
            if loss.events:
                self._on_loss(loss)
        except Exception:
            logger.exception("on_loss failed for %s", loss)


_open_senders: set[Sender] = set()


@atexit.register
def _close_all() -> None:
    for sender in list(_open_senders):
        sender.close()


def _reset_all() -> None:
    """A forked child has no sending thread, and the queued events are its parent's to send."""
    for sender in _open_senders:
        sender._reset()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_reset_all)
