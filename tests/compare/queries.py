"""The queries, and how the answers of the two systems are compared."""

import json
import math
from collections.abc import Callable, Hashable
from dataclasses import dataclass
from typing import Any

from events import ADDRESS, RARE_WORD, SPAN, TRACE_ID, iso
from servers import Request

Row = dict[str, str]
Reader = Callable[[bytes], object]


@dataclass
class Query:
    """A request to both systems, and how to make their answers comparable."""

    name: str
    request: Request
    read: Reader
    native: Request | None = None  # The same question in VQL, where a word ignores case and may be in any field.
    vigil: Request | None = None  # What Vigil gets instead, if the systems share no language for it.
    tolerance: float = 0  # For numbers that either system estimates.


def rows(body: bytes) -> list[Row]:
    return [json.loads(line) for line in body.splitlines()]


def table(body: bytes) -> dict[Hashable, float]:
    """Reads rows whose column `n`, or `hits`, is a number and whose other columns are its key."""

    def entry(row: Row) -> tuple[Hashable, float]:
        number = row.pop("n", None) or row.pop("hits", None)
        return tuple(sorted((name, value) for name, value in row.items() if value)), float(number or "nan")

    return {key: number for key, number in map(entry, rows(body)) if not math.isnan(number)}


def messages(body: bytes) -> list[str]:
    """Reads the lines of a LogsQL or a Loki answer."""
    if body.startswith(b'{"status"'):
        return sorted(entry[1] for stream in json.loads(body)["data"]["result"] for entry in stream["values"])
    return sorted(row["_msg"] for row in rows(body))


def histogram(body: bytes) -> dict[Hashable, int]:
    return {
        (series["fields"]["level"], moment): number
        for series in json.loads(body)["hits"]
        for moment, number in zip(series["timestamps"], series["values"], strict=True)
        if number
    }


def mean_rates(body: bytes) -> dict[str, float]:
    """The systems place the windows differently, so only each series' sum is compared."""
    return {
        series["metric"]["service"]: sum(float(value) for _, value in series["values"])
        for series in json.loads(body)["data"]["result"]
    }


def has_field(name: str) -> Reader:
    """VictoriaLogs' counts are those of whole blocks, so they are not compared."""
    return lambda body: any(field["value"] == name for field in json.loads(body)["values"])


def facet(name: str) -> Reader:
    return lambda body: {
        value["field_value"]: value["hits"]
        for field in json.loads(body)["facets"]
        if field["field_name"] == name
        for value in field["values"]
    }


def logsql(text: str, endpoint: str = "query", **parameters: object) -> Request:
    return f"/select/logsql/{endpoint}", {"query": text, "timeout": "600s", **parameters}


def vql(text: str, **parameters: object) -> Request:
    return "/v1/query", {"q": text, "timeout": "600s", **parameters}


def stats(name: str, text: str, native: bool = False, tolerance: float = 0) -> Query:
    return Query(name, logsql(text), table, vql(text) if native else None, tolerance=tolerance)


def count(name: str, text: str, native: bool = False) -> Query:
    return stats(name, f"{text} | stats count() as n", native)


def latest(name: str, text: str) -> Query:
    return Query(name, logsql(f"{text} | sort by (_time desc) limit 100"), messages, vql(text, limit=100))


def cluster_queries(end: int) -> list[Query]:
    whole = {"start": iso(end - SPAN), "end": iso(end)}
    narrow = f"_time:[{iso(end - 3600)}, {iso(end - 3300)})"

    def rate(name: str, selector: str, logql_filter: str = "", logsql_filter: str = "") -> Query:
        theirs = logsql(
            f"{selector} {logsql_filter} | stats by (service) rate() as n", "stats_query_range", step="60s", **whole
        )
        query = f"sum by (service) (rate({selector} {logql_filter} [1m]))"
        ours = "/loki/api/v1/query_range", {"query": query, "step": "60", **whole}
        return Query(name, theirs, mean_rates, vigil=ours, tolerance=0.01)

    def lines(name: str, logql: str, text: str) -> Query:
        ours = "/loki/api/v1/query_range", {"query": logql, "limit": 1000, **whole}
        return Query(name, logsql(text, limit=1000, **whole), messages, vigil=ours)

    return [
        count("count all", "*"),
        count("common word", "error", native=True),
        count("common word, any case", "i(error)"),
        count("rare word", RARE_WORD, native=True),
        count("word of one service", "PacketResponder", native=True),
        count("phrase", '"connection refused"', native=True),
        count("prefix", "auth*", native=True),
        count("substring", '~"onnect"', native=True),
        count("regex", '~"(?i)failed .* for"', native=True),
        count("regex with digits", r'~"orders/[0-9]+ HTTP/1.1. 5[0-9][0-9] "'),
        Query("one trace id, in its field", logsql(f"trace_id:={TRACE_ID}"), messages, vql(TRACE_ID)),
        count("one IP inside messages", f'"{ADDRESS}"', native=True),
        count("field filter", "method:=POST status:>=500"),
        count("stream filter: one service", '{service="payments"}'),
        count("stream filter and word", '{service="payments"} error', native=True),
        stats("count by host", "* | stats by (host) count() as n"),
        stats("word by host", "error | stats by (host) count() as n", native=True),
        Query("histogram by level", logsql("*", "hits", step="5m", field="level", **whole), histogram),
        stats("top 10 of 48,000 values", "client_ip:* | top 10 by (client_ip)"),
        stats("top 10 of 145,000 values", "user_id:* | top 10 by (user_id)"),
        stats("145,000 groups, summed", "user_id:* | stats by (user_id) count() as c | stats sum(c) as n"),
        stats("distinct trace ids", "* | stats count_uniq(trace_id) as n", tolerance=0.03),
        stats("p95 by service", "duration_ms:* | stats by (service) quantile(0.95, duration_ms) as n", tolerance=0.1),
        stats("extract, stats", '{service="nginx"} | extract `HTTP/1.1" <code> ` | stats by (code) count() as n'),
        stats("unpack_json, stats", '{namespace="jobs"} | unpack_json | stats by (job) sum(took_ms) as n'),
        stats("math, stats", "duration_ms:* | math duration_ms * 2 as d | stats by (service) sum(d) as n"),
        Query(
            "10 slowest",
            logsql("duration_ms:* | sort by (duration_ms desc) limit 10"),
            lambda body: [row["duration_ms"] for row in rows(body)],
        ),
        latest("latest 100, by sort", "*"),
        latest("latest 100 with a word, by sort", "error"),
        Query("latest 100 with a word, by limit=", logsql("error", limit=100, **whole), messages),
        latest("latest 100 of one service, by sort", '{service="payments"}'),
        Query("all rows of one IP", logsql(f'"{ADDRESS}"'), messages),
        Query("export 28,000 rows", logsql(narrow), messages),
        stats("5 minutes: word by service", f"{narrow} error | stats by (service) count() as n"),
        Query("field names", logsql("*", "field_names", **whole), has_field("trace_id"), ("/v1/fields", {})),
        Query(
            "values of a label",
            logsql("*", "stream_field_values", field="service", **whole),
            lambda body: {value["value"]: value["hits"] for value in json.loads(body)["values"]},
        ),
        Query("facets", logsql("*", "facets", **whole), facet("level")),
        lines("LogQL lines of one trace id", f'{{namespace=~".+"}} | trace_id="{TRACE_ID}"', f"trace_id:={TRACE_ID}"),
        lines("LogQL lines with a word", '{service="payments"} |= "error"', '{service="payments"} ~"error"'),
        rate("LogQL rate by label", '{namespace=~".+"}'),
        rate("LogQL rate of a line filter", '{namespace="shop"}', '|= "error"', '~"error"'),
    ]


def windows_queries(end: int) -> list[Query]:
    whole = {"start": iso(end - SPAN), "end": iso(end)}
    return [
        count("common word", "svchost", native=True),
        count("rare word", "whoami", native=True),
        count("word, any case", "i(powershell)"),
        count("regex on a field", 'CommandLine:~"(?i)-enc|downloadstring"'),
        count("field filter", "EventID:=4624"),
        stats("count by host", "* | stats by (Hostname) count() as n"),
        stats("top 10 images", "Image:* | top 10 by (Image)"),
        Query("latest 100, by sort", logsql("* | sort by (_time desc) limit 100"), lambda body: len(rows(body))),
        Query("field names", logsql("*", "field_names", **whole), has_field("ProcessGuid")),
        Query("facets", logsql("*", "facets", **whole), facet("AccountType")),
    ]


def agree(ours: Any, theirs: Any, tolerance: float) -> bool:
    if not (tolerance and isinstance(ours, dict)):
        return bool(ours == theirs)
    return ours.keys() == theirs.keys() and all(abs(ours[key] - n) <= tolerance * n for key, n in theirs.items())
