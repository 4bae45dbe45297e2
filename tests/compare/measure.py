"""The measurements. Each prints rows of a Markdown table."""

import statistics
import time
import urllib.parse
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from data_sets import DataSet, bodies
from events import RARE_WORD
from load import HEADING, Load, create_tokens
from queries import Query, agree, logsql
from servers import Server, Servers

RUNS = 5
SLOW_MS = 3000  # A query that costs either system more is repeated only once after its warm-up.


def line(name: str, figures: Iterable[float], note: str = "", more_is_better: bool = False) -> None:
    ours, theirs = figures
    ratio = (theirs / ours if more_is_better else ours / theirs) if ours and theirs else float("nan")
    cells = (f"{number:,.0f}" if number >= 100 else f"{number:.3g}" for number in (ours, theirs, ratio))
    print(f"| {name} | {' | '.join(cells)} | {note} |", flush=True)


def heading(title: str) -> None:
    print(f"\n| {title} | Vigil | VictoriaLogs | cost ratio | note |\n|---|--:|--:|--:|---|", flush=True)


def measure_ingest(servers: Servers, data_set: DataSet, path: Path, with_streams: bool, copies: int = 1) -> int:
    with path.open("rb") as file:
        events, size = copies * sum(1 for _ in file), copies * path.stat().st_size
    heading(f"{data_set.name}{data_set.traits}: {events:,} events of {size // events} B")
    vigil, victoria = servers
    ours = {name: value for name, value in data_set.ingest.items() if with_streams or name != "_stream_fields"}
    before = [server.cpu() for server in servers]
    for days_earlier in reversed(range(copies)):
        for body in bodies(path, days_earlier):
            vigil.call("/insert/jsonline", ours, body)
            victoria.call("/insert/jsonline", data_set.ingest, body)
    with ThreadPoolExecutor() as threads:
        list(threads.map(Server.settle, servers))
    rates = [events / (server.cpu() - cpu) for server, cpu in zip(servers, before, strict=True)]
    line("ingest and merge, events per CPU-second", rates, more_is_better=True)
    line("peak memory of ingest, MiB", (server.mebibytes("VmHWM") for server in servers))
    line("disk, running, % of raw", (100 * server.disk_bytes() / size for server in servers))
    return size


def measure_queries(servers: Servers, queries: list[Query]) -> bool:
    """Returns whether all answers agree."""
    vigil, victoria = servers
    for server in servers:
        server.forget_peak_memory()
    all_agree = True
    costs = []
    for query in queries:
        turns = [(vigil, query.vigil or query.request), (victoria, query.request)]
        turns += [(vigil, query.native)] if query.native else []
        try:
            first = [server.timed(request) for server, request in turns]
            repeats = RUNS if max(cpu for cpu, _ in first) < SLOW_MS else 1
            runs = [[server.timed(request) for server, request in turns] for _ in range(repeats)]
        except OSError as error:
            print(f"| {query.name} | | | | FAILED: {error} |", flush=True)
            all_agree = False
            continue
        ours, theirs, *native = (statistics.median(cpu for cpu, _ in turn) for turn in zip(*runs, strict=True))
        notes = [f"native {native[0]:.1f} ms"] if native else []
        answers = [query.read(answer) for _, answer in first[:2]]
        if not answers[1]:
            notes.append("no rows")
        if not agree(answers[0], answers[1], query.tolerance):
            notes.append(f"DIFFERENT: {str(answers[0])[:120]} against {str(answers[1])[:120]}")
            all_agree = False
        line(f"{query.name}, ms", (ours, theirs), "; ".join(notes))
        costs.append((ours, theirs))
    if costs:
        line("geometric mean of the queries, ms", map(statistics.geometric_mean, zip(*costs, strict=True)))
    line("peak memory of queries, MiB", (server.mebibytes("VmHWM") for server in servers))
    return all_agree


def measure_restart(servers: Servers, size: int) -> None:
    def restart(server: Server) -> tuple[float, float]:
        server.stop()
        seconds = server.start()
        server.call(*logsql("* | limit 1"))
        return seconds * 1000, server.cpu() * 1000

    starts = [[restart(server) for _ in range(3)] for server in servers]
    line("start until ready, ms of wall time", (statistics.median(wall for wall, _ in runs) for runs in starts))
    line("start and first row, ms", (statistics.median(cpu for _, cpu in runs) for runs in starts))
    time.sleep(10)
    before = [server.cpu() for server in servers]
    time.sleep(30)
    line("idle, % of a core", ((server.cpu() - cpu) / 30 * 100 for server, cpu in zip(servers, before, strict=True)))
    line("idle after a start, MiB", (server.mebibytes("VmRSS") for server in servers))
    line("disk after a start, % of raw", (100 * server.disk_bytes() / size for server in servers))


def measure_requests(servers: Servers) -> None:
    """Small requests on 64 connections for ten seconds. Vigil checks a token; VictoriaLogs checks nothing."""
    vigil, victoria = servers
    tokens = create_tokens(vigil, 4)
    event = '{"service":"checkout","level":"info","message":"order 8123 moved to state confirmed"}\n'
    search = "/select/logsql/query?query=" + urllib.parse.quote(f"{RARE_WORD} | limit 1")
    ingest = "/insert/jsonline?_msg_field=message&_stream_fields=service"
    print(HEADING)
    Load(["/v1/dashboards"], tokens[:1]).measure("Vigil, list dashboards, one token", vigil)
    Load(["/v1/dashboards"], tokens).measure("Vigil, list dashboards, four tokens", vigil)
    Load([search], tokens).measure("Vigil, search in an empty store", vigil)
    Load([search], tokens).measure("VictoriaLogs, search in an empty store", victoria)
    Load([ingest], tokens, event).measure("Vigil, one event, synced", vigil)
    Load([ingest], tokens, event).measure("VictoriaLogs, one event, not synced", victoria)
