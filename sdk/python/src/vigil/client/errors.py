"""Errors raised by the client."""

from __future__ import annotations

from vigil.client.types import ErrorBody, IngestAnswer, QueryAnswer

_TEMPORARY_STATUSES = {408, 429, 502, 503, 504, 507}


class ClientError(Exception):
    """Base class of the client's errors."""

    temporary = False
    """Whether the same request may succeed later."""
    retry_after = 0.0
    """The seconds that the node asked to wait."""


class NetworkError(ClientError):
    """No whole response arrived. The request may have had its effect."""

    temporary = True


class ResponseError(ClientError):
    """The node, or a proxy in front of it, answered with an error. Programs may rely on ``code``."""

    def __init__(self, status: int, body: ErrorBody, retry_after: float = 0.0) -> None:
        hint = f" ({body['hint']})" if body.get("hint") else ""
        super().__init__(f"{body['code']}: {body['message']}{hint}")
        self.status = status
        self.code = body["code"]
        self.body = body
        self.retry_after = retry_after
        self.temporary = status in _TEMPORARY_STATUSES


class RejectedEventsError(ClientError):
    """The node rejected some events, which ``answer`` lists. It has stored the others."""

    def __init__(self, answer: IngestAnswer) -> None:
        reasons = "".join(f"; event {entry['line']}: {entry['reason']}" for entry in answer["rejected"][:3])
        super().__init__(f"the node stored {answer['accepted']} and rejected {answer['rejected_total']}{reasons}")
        self.answer = answer


class IncompleteError(ClientError):
    """A result may lack events. ``page`` has its rows and the reasons."""

    def __init__(self, page: QueryAnswer) -> None:
        reasons = [page.get("partial_reason"), *(f"{member['node']}: {member['reason']}" for member in page["missing"])]
        super().__init__(f"the result is incomplete: {'; '.join(filter(None, reasons))}")
        self.page = page
