"""Encodes events, and posts them under an idempotency key."""

from __future__ import annotations

import datetime
import json
from typing import Any, Mapping

from vigil.client.connection import Connection
from vigil.client.errors import RejectedEventsError, ResponseError
from vigil.client.types import IngestAnswer

Event = Mapping[str, Any]


def encode(event: Event) -> bytes:
    return json.dumps({**event}, separators=(",", ":"), default=_as_text).encode() + b"\n"


def _as_text(value: object) -> str:
    return value.astimezone(datetime.timezone.utc).isoformat() if isinstance(value, datetime.datetime) else str(value)


def post(connection: Connection, body: bytes, key: str) -> IngestAnswer:
    """Make one attempt. The node stores the events of all attempts with the same key once."""
    headers = {"Content-Type": "application/x-ndjson", "Idempotency-Key": key}
    try:
        answer: IngestAnswer = connection.attempt("POST", "/v1/ingest", body, headers, expected="rejected_total")
    except ResponseError as error:
        # An older node also answers so if its pipeline has dropped every event on purpose.
        if error.code == "no_events":
            return IngestAnswer(accepted=0, rejected=[], rejected_total=0, time_assumed=0, receipt=None)
        raise
    if answer["rejected_total"]:
        raise RejectedEventsError(answer)
    return answer
