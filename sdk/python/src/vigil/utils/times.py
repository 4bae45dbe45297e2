"""Timestamps, durations and time ranges. Everything is UTC."""

from __future__ import annotations

import functools
import re
import time
from datetime import date, datetime, timedelta, timezone
from typing import NamedTuple, Tuple, Union

from vigil.core.exceptions import QueryError

DAY = 86400
_UNITS = {"s": 1, "m": 60, "h": 3600, "d": DAY, "w": 7 * DAY, "y": 365 * DAY}
_DURATION = re.compile(r"([1-9]\d{0,8})?_?(s|m|h|d|w|y|(?:second|minute|min|hour|day|week|year)s?)")
_BETWEEN_TERMS = re.compile(r"(?<=[a-z])(?=\d)")

Moment = Union[str, date, None]
TimeRangeLike = Union[str, timedelta, Tuple[Moment, Moment], None]


class TimeRange(NamedTuple):
    """A half-open range of timestamps, which sort as text. An empty string is an open end."""

    start: str = ""
    end: str = ""

    def includes(self, timestamp: str) -> bool:
        return self.start <= timestamp and (not self.end or timestamp < self.end)

    def overlaps(self, period: str) -> bool:
        """Tell whether a timestamp that begins with ``period`` can lie in the range."""
        return self.start[: len(period)] <= period and (not self.end or period <= self.end)


ALL_TIME = TimeRange()


@functools.lru_cache(maxsize=8)
def _format_second(second: int) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(second))


def format_time(seconds: float) -> str:
    """Format Unix time as an event timestamp."""
    second, micros = divmod(max(0, round(seconds * 1e6)), 1_000_000)
    return f"{_format_second(second)}.{micros:06d}"


def parse_time(moment: str | date) -> datetime:
    """Read an ISO 8601 time. One without an offset is UTC."""
    # Before Python 3.11, fromisoformat accepts neither Z nor fractions of arbitrary length.
    text = re.sub(r"\.\d+", lambda match: match[0].ljust(7, "0")[:7], str(moment)).replace("Z", "+00:00")
    parsed = datetime.fromisoformat(text)
    return parsed if parsed.tzinfo else parsed.replace(tzinfo=timezone.utc)


def parse_duration(text: str) -> int | None:
    """Return the seconds in ``1h30m``, ``7_days`` or ``hour``, or ``None`` if it is not a duration."""
    seconds = 0
    for term in _BETWEEN_TERMS.split(text):
        match = _DURATION.fullmatch(term)
        if not match:
            return None
        seconds += int(match[1] or 1) * _UNITS[match[2][0]]
    return seconds


def parse_range(value: TimeRangeLike) -> TimeRange:
    """Resolve a time range relative to now."""
    try:
        start, end = _bounds(value, time.time())
    except (ValueError, TypeError, OverflowError):
        raise QueryError(
            f"invalid time range {value!r}; use today, yesterday, last_15m, last_24h, last_7d, a date, or START..END"
        ) from None
    if start is not None and end is not None and start > end:
        raise QueryError(f"time range {value!r} ends before it starts")
    return TimeRange(*("" if bound is None else format_time(bound) for bound in (start, end)))


def _bounds(value: TimeRangeLike, now: float) -> tuple[float | None, float | None]:
    if value is None or value == "all":
        return None, None
    if isinstance(value, timedelta):
        return now - value.total_seconds(), None
    if not isinstance(value, str) or ".." in value:
        pair = value.split("..") if isinstance(value, str) else value
        start, end = (parse_time(moment).timestamp() if moment else None for moment in pair)
        return start, end
    seconds = parse_duration(re.sub("^last_", "", value))
    if seconds:
        return now - seconds, None
    if value in ("today", "yesterday"):
        midnight = (now // DAY - (value == "yesterday")) * DAY
    else:
        midnight = parse_time(date.fromisoformat(value)).timestamp()
    return midnight, midnight + DAY
