"""The part of a sender that belongs to one process: its queue, its counters and its background writer.

A signal handler may wait for the writer while the interrupted code is in ``put``. So callers and the writer have a
lock each, neither takes the other's, and reading needs none.
"""

from __future__ import annotations

import contextlib
import os
import sys
import time
import uuid
from collections import Counter, deque
from contextvars import ContextVar
from typing import Callable, NamedTuple

from vigil.client.connection import Backoff, Connection, logger
from vigil.client.errors import ClientError, RejectedEventsError, ResponseError
from vigil.client.ingest import post
from vigil.client.losses import Loss, Totals, log_loss
from vigil.core import lifecycle
from vigil.core.lifecycle import Ending, Notice
from vigil.utils.background import BackgroundWriter
from vigil.utils.diagnostics import write_to_stderr
from vigil.utils.threads import new_lock, new_rlock, wait_until

CLOSE_SECONDS = 30.0

# Below the megabyte that nginx accepts by default.
_BATCH_BYTES = 512 * 1024
# A node remembers an idempotency key for a day. A later retry could store a batch twice.
_RETRY_SECONDS = 12 * 3600
# Drops are reported this often.
_IDLE_SECONDS = 1.0
# Docker sends SIGKILL ten seconds after SIGTERM, and a loss must be reported before that.
_SIGTERM_SECONDS = 8.0
_REPORT_SECONDS = 2.0
# Where the process may end without notice, callers wait for the node: this long, and then this share of the time.
_PATIENCE_SECONDS = 5.0
_PATIENCE_SHARE = 0.1

_reporting = ContextVar("vigil_reporting_loss", default=False)


class _Queued(NamedTuple):
    line: bytes
    since: float


class _Batch:
    def __init__(self, lines: list[bytes]) -> None:
        self.events = len(lines)
        self.body = b"".join(lines)
        self.key = uuid.uuid4().hex
        self.backoff = Backoff(_RETRY_SECONDS)
        self.attempts = 0
        self.next_attempt = 0.0
        # Why the batch waits for its next attempt.
        self.error: ClientError | None = None


class Outbox:
    def __init__(self, connection: Connection, capacity: int, linger: float, on_loss: Callable[[Loss], object]) -> None:
        self.pid = os.getpid()
        self._connection = connection
        self._capacity = capacity
        self._linger = linger
        self._on_loss = on_loss
        self._writer = BackgroundWriter(self._step)
        self._registered = new_lock()
        self._stepping = new_lock()
        self._queue: deque[_Queued] = deque()
        self._closed = False
        self._flush_to = 0
        self._notice = Notice.CERTAIN
        self._patience = _PATIENCE_SECONDS
        self._patience_at = time.monotonic()
        self._warn_from = 1

        self._callers_lock = new_rlock()
        self._events_in = 0
        self._bytes_in = 0
        self._refused: Counter[str] = Counter()

        self._writers_lock = new_rlock()
        self._batch: _Batch | None = None
        self._bytes_out = 0
        self._outcomes: Counter[str] = Counter()
        self._refusals_reported: Counter[str] = Counter()
        # Unlike `_outcomes`, this counts a loss only once it is reported, since the program may exit after a flush.
        self._settled = 0

    @property
    def totals(self) -> Totals:
        outcomes = dict(self._outcomes)
        pending = self._events_in - sum(outcomes.values())
        outcomes["dropped"] = outcomes.get("dropped", 0) + sum(dict(self._refused).values())
        return Totals(pending, **outcomes)

    def put(self, line: bytes) -> bool:
        """Queue a line, unless there is no room for it."""
        self._start()
        queued = _Queued(line, time.monotonic())
        with self._callers_lock:
            has_room = self._bytes_in - self._bytes_out + len(line) <= self._capacity
            if has_room:
                self._events_in += 1
                self._bytes_in += len(line)
                self._queue.append(queued)
            is_first = len(self._queue) == 1
        if not has_room:
            self.refuse("the queue is full")
            return False
        self._notice = lifecycle.notice()
        if self._batch is None and (is_first or self._is_due()):
            self._writer.wake()
        if self._closed:
            self.close()  # Another thread has closed the sender meanwhile.
        elif self._notice in (Notice.NONE, Notice.OVER) or not self._writer.running:
            self._wait_briefly()
        return True

    def refuse(self, reason: str) -> None:
        """Count an event that is not queued. The reasons must be few, since each keeps a counter."""
        self._start()
        with self._callers_lock:
            self._refused[reason] += 1
        is_unattended = not self._writer.running or lifecycle.notice() in (Notice.NONE, Notice.OVER)
        # `on_loss` may itself send, and be refused.
        if is_unattended and not _reporting.get():
            self._report_all(self._take_refusals())

    def _start(self) -> None:
        if self._closed or self._writer.running:
            return
        if self._registered.acquire(blocking=False):
            lifecycle.register(self)
        if not lifecycle.is_uwsgi_master():
            self._writer.start()

    def _wait_briefly(self) -> None:
        """Deliver before ``put`` returns, because nothing may do so later, but do not hold up a busy program."""
        if self._writer.is_current or _reporting.get():
            return
        started = time.monotonic()
        self._patience = min(_PATIENCE_SECONDS, self._patience + (started - self._patience_at) * _PATIENCE_SHARE)
        delivered = self.flush(started + self._patience, until_failure=True)
        self._patience_at = time.monotonic()
        self._patience -= self._patience_at - started
        if not delivered:
            self.report_losses(ended=self._notice is Notice.OVER)

    def flush(self, deadline: float, until_failure: bool = False) -> bool:
        """Wait until the events queued so far are stored or reported as lost, and return whether they are."""
        goal = self._flush_to = self._events_in
        self._writer.wake()

        def is_over() -> bool:
            if not self._writer.running and not self._closed and time.monotonic() < deadline:
                self._step()
            batch = self._batch
            has_failed = batch is not None and batch.error is not None
            return self._settled >= goal or self._closed or (until_failure and has_failed)

        if not self._writer.is_current:
            wait_until(is_over, deadline)
        return self._settled >= goal

    def close(self) -> None:
        """Report what is left as lost."""
        self._closed = True
        self._writer.stop()
        self._report_all(self._give_up("the sender is closed"))
        lifecycle.unregister(self)

    # What `lifecycle` calls.

    @property
    def reentered(self) -> bool:
        return bool(self._writers_lock._is_owned())

    def drain(self) -> None:
        """A sender has no local copy."""

    def disown(self) -> None:
        self._queue.clear()

    def secure(self) -> None:
        self._flush_to = self._events_in
        batch = self._batch
        if batch and batch.error and not batch.error.retry_after:
            batch.error = None
            batch.next_attempt = 0.0
        self._writer.wake()

    def seconds_to_end(self) -> float:
        return _seconds_to_deliver() + _REPORT_SECONDS

    def deliver(self, ending: Ending, started: float) -> None:
        # The program's own handler waits for this, so a node that is down gets only one attempt.
        self.flush(started + _seconds_to_deliver(), until_failure=ending is Ending.POSSIBLE)

    def report_losses(self, ended: bool) -> None:
        """Use standard error first: the program's logging may be off, or locked by the interrupted thread."""
        losses = self._give_up("the process is ending") if ended else self._take_refusals()
        for loss in losses:
            write_to_stderr(f"{loss.events} events {loss.kind}: {loss.reason}")
        waiting = self.totals.pending
        if waiting >= self._warn_from:
            self._warn_from = waiting * 10
            fate = "will be lost unless they can be sent before the process ends"
            write_to_stderr(f"{waiting} events for {self._connection.url} {fate}")
        if self._on_loss is not log_loss or logger.hasHandlers():
            self._report_all(losses)

    # What the background writer does.

    def _is_due(self) -> bool:
        is_full = self._bytes_in - self._bytes_out >= min(_BATCH_BYTES, self._capacity // 2)
        return is_full or self._flush_to > self._settled or self._notice is not Notice.CERTAIN

    def _step(self) -> float:
        # Callers take the steps where no thread can start, and several may try at once.
        if not self._stepping.acquire(blocking=False):
            return _IDLE_SECONDS
        try:
            self._report_all(self._take_refusals())
            pause = self._prepare_batch()
            batch = self._batch
            if batch and pause <= 0:
                self._attempt(batch)
            return min(pause, _IDLE_SECONDS)
        finally:
            self._stepping.release()

    def _prepare_batch(self) -> float:
        """Return the seconds until a batch is to be sent."""
        with self._writers_lock:
            if self._batch:
                return self._batch.next_attempt - time.monotonic()
            if not self._queue:
                return _IDLE_SECONDS
            lingering = self._queue[0].since + self._linger - time.monotonic()
            if lingering > 0 and not self._is_due():
                return lingering
            lines: list[bytes] = []
            size = 0
            while self._queue and (not lines or size + len(self._queue[0].line) <= _BATCH_BYTES):
                lines.append(self._queue.popleft().line)
                size += len(lines[-1])
            self._bytes_out += size
            self._batch = _Batch(lines)
            return 0.0

    def _attempt(self, batch: _Batch) -> None:
        batch.attempts += 1
        try:
            post(self._connection, batch.body, batch.key)
        except RejectedEventsError as error:
            self._settle(batch, Loss("rejected", error.answer["rejected_total"], str(error)))
        except Exception as error:  # Whatever it is, the writer must go on with the next batch.
            self._retry_or_settle(batch, error)
        else:
            self._settle(batch, None)

    def _retry_or_settle(self, batch: _Batch, error: Exception) -> None:
        pause = batch.backoff.next_pause(error) if isinstance(error, ClientError) else None
        if isinstance(error, ClientError) and pause is not None:
            batch.next_attempt = time.monotonic() + pause
            batch.error = error
            with contextlib.suppress(Exception):  # The handlers belong to the application.
                logger.warning("%s; retrying in %.1f s", error, pause)
            return
        # A refusal says nothing about an earlier attempt whose response was lost.
        refused = batch.attempts == 1 and isinstance(error, ResponseError) and 400 <= error.status < 500
        self._settle(batch, Loss("rejected" if refused else "unconfirmed", batch.events, str(error)))

    def _settle(self, batch: _Batch, loss: Loss | None) -> None:
        with self._writers_lock:
            if self._batch is not batch:
                return  # It has been given up, and reported as unconfirmed.
            self._batch = None
            self._outcomes["accepted"] += batch.events - (loss.events if loss else 0)
            if loss:
                self._outcomes[loss.kind] += loss.events
        try:
            self._report_all([loss] if loss else [])
        finally:
            with self._writers_lock:
                self._settled += batch.events

    def _give_up(self, reason: str) -> list[Loss]:
        with self._writers_lock:
            batch, self._batch = self._batch, None
            unsent = [self._queue.popleft().line for _ in range(len(self._queue))]
            self._bytes_out += sum(map(len, unsent))
            if batch and batch.error:
                reason = f"{reason}; {batch.error}"
            losses = [Loss("unconfirmed", batch.events if batch else 0, reason), Loss("dropped", len(unsent), reason)]
            for loss in losses:
                self._outcomes[loss.kind] += loss.events
                self._settled += loss.events
        return self._take_refusals() + [loss for loss in losses if loss.events]

    def _take_refusals(self) -> list[Loss]:
        with self._writers_lock:
            refused = Counter(dict(self._refused))
            new = refused - self._refusals_reported
            self._refusals_reported = refused
        return [Loss("dropped", events, reason) for reason, events in new.items()]

    def _report_all(self, losses: list[Loss]) -> None:
        for loss in losses:
            token = _reporting.set(True)
            try:
                self._on_loss(loss)
            except Exception:
                with contextlib.suppress(Exception):
                    logger.exception("on_loss failed for %s", loss)
            finally:
                _reporting.reset(token)


def _seconds_to_deliver() -> float:
    # gunicorn replaces a worker only once it has ended, and aborts one that takes 30 seconds.
    is_worker = "gunicorn.workers.base" in sys.modules
    return _SIGTERM_SECONDS if lifecycle.got_sigterm() or is_worker else CLOSE_SECONDS
