"""Makes the audit trail's requests to a node. Each is tried once, because the spool does the retrying."""

from __future__ import annotations

import json
import logging
import re
from pathlib import Path
from typing import Iterator

from vigil.core.event import Fields, lookup
from vigil.core.exceptions import StorageError
from vigil.utils.diagnostics import report
from vigil.utils.settings import NodeSettings
from vigil.utils.times import TimeRange
from vigil.utils.transport import Transport

PAGE_ROWS = 2000


class NodeError(StorageError):
    """The node answered with an error."""

    def __init__(self, status: int, answer: Fields) -> None:
        self.status = status
        self.code = lookup(answer, "error.code")
        super().__init__(f"HTTP {status}: {lookup(answer, 'error.message') or 'not the answer of a Vigil node'}")


def quote(value: str) -> str:
    """Quote text for VQL."""
    return '"' + re.sub(r'["\\\x00-\x1f]', lambda match: f"\\u{{{ord(match[0]):x}}}", value) + '"'


def time_bounds(times: TimeRange) -> Fields:
    return {name: f"{bound}Z" for name, bound in zip(("from", "to"), times) if bound}


class NodeClient:
    def __init__(self, settings: NodeSettings) -> None:
        self._transport = Transport(settings)
        self._token_file = Path(settings.token_file).expanduser().absolute() if settings.token_file else None

    def _authorization(self) -> dict[str, str]:
        """Read the token for each request, so that it can be replaced without a restart."""
        if not self._token_file:
            return {}
        token = self._token_file.read_text("utf-8-sig").strip()
        if not re.fullmatch("[!-~]+", token):
            raise StorageError(f"{self._token_file} must contain one token and nothing else")
        return {"Authorization": f"Bearer {token}"}

    def request(self, path: str, body: bytes | Fields | None = None, headers: dict[str, str] | None = None) -> Fields:
        """Send a GET, or a POST if there is a body, and return the JSON answer."""
        data = json.dumps(body).encode() if isinstance(body, dict) else body
        headers = {"Content-Type": "application/json", **self._authorization(), **(headers or {})}
        with self._transport.open("GET" if data is None else "POST", path, data, headers) as response:
            text = response.read()
        try:
            answer = dict(json.loads(text))
        except (ValueError, TypeError):
            raise NodeError(response.status, {}) from None
        if response.status != 200:
            raise NodeError(response.status, answer)
        return answer

    def query(self, vql: str, times: TimeRange) -> Iterator[Fields]:
        """Yield all rows of a query, page by page."""
        request = {"q": vql, "limit": PAGE_ROWS, **time_bounds(times)}
        while True:
            answer = self.request("/v1/query", request)
            yield from answer["rows"]
            if not answer.get("complete", True):
                reason = answer.get("partial_reason") or "other nodes may hold more events"
                report(logging.WARNING, f"the node's answer is incomplete: {reason}")
            if not answer.get("cursor"):
                return
            request["cursor"] = answer["cursor"]
