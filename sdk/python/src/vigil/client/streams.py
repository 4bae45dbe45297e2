"""Tails and subscriptions, which reconnect for as long as they are read."""

from __future__ import annotations

import contextlib
import math
from typing import Any, Generator, NamedTuple
from urllib.parse import urlencode

from vigil.client.connection import Backoff, Connection, logger, present
from vigil.client.errors import ClientError, NetworkError, ResponseError
from vigil.client.types import Delivery, Row


class TailBatch(NamedTuple):
    events: list[Row]
    cursor: str
    """A tail that starts here continues after these events."""
    skipped: int = 0
    """The number of events, matching or not, that the node could not supply at this point."""


# Behind a load balancer, the same gap comes with a different cursor each time.
_REFETCHES_MAX = 3


def tail(connection: Connection, parameters: dict[str, Any], cursor: str | None) -> Generator[TailBatch, None, None]:
    backoff = Backoff(connection.retry_for)
    refetched = None
    refetches = 0
    while True:
        # Events wait for their cursor, because a new connection repeats all that came after the last one.
        events: list[Row] = []
        path = "/v1/tail?" + urlencode(present({**parameters, "cursors": "true", "cursor": cursor}))
        try:
            with contextlib.closing(connection.lines(path)) as lines:
                for line in lines:
                    if line is None:
                        continue
                    if line.keys() - {"_skipped"} != {"_cursor"}:
                        events.append(line)
                        continue
                    backoff = Backoff(math.inf)
                    batch = TailBatch(events, line["_cursor"], line.get("_skipped", 0))
                    cursor = batch.cursor
                    events = []
                    if batch.events:
                        refetches = 0
                    # What a slow reader has missed is still in the log. What is skipped twice is not.
                    if batch.skipped and refetched != cursor and refetches < _REFETCHES_MAX:
                        refetched = cursor
                        refetches += 1
                        raise NetworkError("the tail has fallen behind")
                    if batch.skipped:
                        logger.warning("the tail has skipped %d events", batch.skipped)
                    yield batch
        except ClientError as error:
            backoff.wait(error)


class Subscription:
    """Made by ``Client.subscribe``. Iterate over it, and acknowledge each delivery after you have processed it."""

    def __init__(self, connection: Connection, path: str, parameters: dict[str, Any]) -> None:
        self._connection = connection
        self._path = path
        self._parameters = urlencode(present(parameters))

    def __iter__(self) -> Generator[Delivery, None, None]:
        backoff = Backoff(math.inf)
        while True:
            try:
                with contextlib.closing(self._connection.lines(f"{self._path}/events?{self._parameters}")) as lines:
                    for line in lines:
                        backoff = Backoff(math.inf)
                        if line is None:
                            continue
                        if "error" in line:
                            raise ResponseError(200, line["error"])
                        for gap in line["gaps"]:
                            logger.warning("the subscription has a gap: %s", gap["message"])
                        yield line
            except ClientError as error:
                backoff.wait(error)

    def acknowledge(self, delivery: Delivery, count: int | None = None) -> bool:
        """Mark a delivery, or its first ``count`` events, as processed.

        Return false if the node no longer knows the delivery, as after a restart. Its events may then come again.
        """
        request = {"batch": delivery["batch"], "count": count}
        try:
            self._connection.call("POST", f"{self._path}/ack", request, expected="acknowledged")
        except ResponseError as error:
            if error.code != "unknown_batch":
                raise
            return False
        return True
