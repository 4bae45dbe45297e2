"""Pairs each kind of events with its queries and ingest parameters."""

import argparse
import re
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from datetime import date, timedelta
from pathlib import Path

from events import Cluster, windows_events
from queries import Query, cluster_queries, windows_queries
from shape_queries import shape_queries
from shapes import Shape

REQUEST_BYTES = 1 << 20  # Size of an ingest request, as agents send them.


@dataclass
class DataSet:
    name: str
    events: Callable[[Path, int, int], Iterator[str]]
    queries: Callable[[int], list[Query]]
    ingest: dict[str, str]
    traits: str = ""

    def file(self, options: argparse.Namespace) -> tuple[Path, int]:
        """Returns the path of the events and the time of their end; writes them unless an earlier run did."""
        for path in options.work.glob(f"{self.name}-{options.events}-*.ndjson"):
            return path, int(path.stem.split("-")[-1])
        end, draft = int(time.time()) // 300 * 300, options.work / f"{self.name}.draft"
        with draft.open("w") as out:
            out.writelines(self.events(options.data, options.events, end))
        return draft.rename(options.work / f"{self.name}-{options.events}-{end}.ndjson"), end


def bodies(path: Path, days_earlier: int = 0) -> Iterator[bytes]:
    """Cuts a file into ingest requests, and moves the date in each event's field `time`."""
    with path.open("rb") as file:
        while body := file.read(REQUEST_BYTES) + file.readline():
            for day in sorted(set(re.findall(rb'"time":"(.{10})', body))) if days_earlier else []:
                earlier = date.fromisoformat(day.decode()) - timedelta(days_earlier)
                body = body.replace(b'"time":"' + day, f'"time":"{earlier}'.encode())
            yield body


def of_shape(seed: int) -> DataSet:
    shape = Shape(seed)
    streams = {"_stream_fields": "site,app,host"} if shape.declares_streams else {}
    return DataSet(
        f"shape{seed}",
        lambda _, count, end: shape.events(count, end),
        lambda end: shape_queries(shape, end),
        {"_time_field": "time", "_msg_field": "message", **streams},
        f" ({shape})",
    )


DATA_SETS = [
    DataSet(
        "cluster",
        lambda data, count, end: Cluster(data).events(count, end),
        cluster_queries,
        {"_time_field": "time", "_msg_field": "message", "_stream_fields": "cluster,namespace,service,pod,host"},
    ),
    DataSet(
        "windows",
        windows_events,
        windows_queries,
        {"_time_field": "@timestamp", "_msg_field": "Message", "_stream_fields": "Hostname,Channel"},
    ),
]
