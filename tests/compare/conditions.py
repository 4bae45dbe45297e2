"""Measures queries under harder conditions than warm caches and an idle server."""

import os
import statistics
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from threading import Event

from data_sets import DataSet, bodies
from measure import line
from queries import Query
from servers import Server, Servers


def wall_ms(server: Server, query: Query) -> float:
    begun = time.monotonic()
    server.call(*query.request)
    return (time.monotonic() - begun) * 1000


def measure_cores(servers: Servers, queries: list[Query]) -> None:
    def cores(server: Server) -> float:
        longest = max(queries, key=lambda query: wall_ms(server, query))
        before = server.cpu()
        took = wall_ms(server, longest)
        return (server.cpu() - before) * 1000 / took

    line("cores that the longest query uses", map(cores, servers), more_is_better=True)


def measure_cold(servers: Servers, queries: list[Query]) -> None:
    """Before each query, the server restarts and its files leave the page cache."""

    def cold(server: Server, query: Query) -> float:
        server.stop()
        for path in filter(Path.is_file, server.folder.rglob("*")):
            with path.open("rb") as file:
                os.fdatasync(file)
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        server.start()
        time.sleep(0.3)  # The work that follows a start is not the query's.
        return wall_ms(server, query)

    means = [statistics.geometric_mean(cold(server, query) for query in queries) for server in servers]
    line("mean of the queries with cold caches, ms of wall time", means)


def measure_during_ingest(servers: Servers, queries: list[Query], data_set: DataSet, path: Path) -> None:
    """One server at a time gets the events again, as fast as it takes them."""

    def send(server: Server, done: Event) -> None:
        while True:
            for body in bodies(path):
                server.call("/insert/jsonline", data_set.ingest, body)
                if done.is_set():
                    return

    def mean(server: Server) -> float:
        return statistics.geometric_mean(wall_ms(server, query) for query in queries)

    def busy(server: Server) -> float:
        done = Event()
        with ThreadPoolExecutor() as threads:
            sending = threads.submit(send, server, done)
            try:
                time.sleep(2)
                result = mean(server)
            finally:
                done.set()
            sending.result()
        server.settle()
        return result

    line("mean of the queries when idle, ms of wall time", (min(mean(server), mean(server)) for server in servers))
    line("mean of the queries during ingest, ms of wall time", map(busy, servers))
