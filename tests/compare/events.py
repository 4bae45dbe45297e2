"""Generates the events: those of a Kubernetes cluster, and real Windows events with recent times."""

import functools
import itertools
import json
import random
import re
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import TypeVar

T = TypeVar("T")
Template = tuple[str, str, list[int]]
Writer = Callable[[float], str]

SPAN = 6 * 3600  # The events cover this many seconds, up to the time of generation.
HOSTS = 40
BURST_MEAN = 20  # Lines that a pod writes in a row.
# Planted in a few events, so that each search has a known answer.
RARE_WORD, TRACE_ID, ADDRESS = "deadlock", "4bf92f3577b34da6a3ce929d0e0e4736", "198.51.100.77"

APPS = ["checkout", "cart", "catalog", "search", "payments", "accounts", "shipping", "inventory"]
WORKERS = ["mailer", "billing", "recommender", "importer"]
# Loghub sample: its service, and the head of a line that an agent turns into time and level.
LOGHUB = {
    "Apache": ("httpd", r"\[.*?\] \[(\w+)\] "),
    "HDFS": ("hdfs", r"\d+ \d+ \d+ (\w+) "),
    "Hadoop": ("yarn", r"\S+ \S+ (\w+) "),
    "Linux": ("system", r"\w+ +\d+ \S+ \S+ ()"),
    "OpenSSH": ("sshd", r"\w+ +\d+ \S+ \S+ ()"),
    "Spark": ("spark", r"\S+ \S+ (\w+) "),
    "Windows": ("updater", r"\S+ \S+ (\w+) +"),
    "Zookeeper": ("zookeeper", r"\S+ \S+ - (\w+) +"),
}
LEVELS = {"notice": "info", "": "info", "fatal": "error", "warning": "warn"}
AGENTS = [
    *(
        f"Mozilla/5.0 ({system}) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/{version}.0.0.0 Safari/537.36"
        for system in ("Windows NT 10.0; Win64; x64", "Macintosh; Intel Mac OS X 10_15_7", "Linux; Android 14; K")
        for version in range(128, 134)
    ),
    "Mozilla/5.0 (X11; Linux x86_64; rv:133.0) Gecko/20100101 Firefox/133.0",
    "okhttp/4.12.0",
    "kube-probe/1.31",
]
STATUSES = [200] * 85 + [304] * 5 + [201, 204, 302, 401, 404, 404, 404, 429, 500, 502]
METHODS = ["GET"] * 7 + ["POST", "POST", "PUT"]
PATHS = [
    "/",
    "/healthz",
    "/api/v1/cart",
    "/api/v1/products/{}",
    "/api/v1/products/{}/reviews",
    "/api/v1/orders/{}",
    "/api/v1/search?q=shoes&page=2",
    "/static/img/{}.webp",
    "/api/v1/checkout",
    "/static/js/main.js",
]
APP_LINES = [
    *[("info", "request completed")] * 40,
    *[("debug", "cache lookup for product:{n} returned {m} entries")] * 14,
    *[("info", "order {n} moved to state confirmed with {m} items")] * 10,
    *[("debug", "query on table orders returned {m} rows")] * 10,
    *[("warn", "slow response from upstream 10.42.{m}.17:8080, retrying")] * 3,
    ("error", "error calling inventory: dial tcp 10.42.{m}.9:8080: connect: connection refused"),
    ("error", "error loading order {n}: context deadline exceeded"),
]
JOBS = ["send_receipt", "sync_prices", "rebuild_feed", "charge_invoice", "resize_image", "export_report"]


@functools.lru_cache(maxsize=4)
def second_as_text(second: int) -> tuple[str, str]:
    moment = time.gmtime(second)
    return time.strftime("%Y-%m-%dT%H:%M:%S", moment), time.strftime("%d/%b/%Y:%H:%M:%S +0000", moment)


def iso(moment: float) -> str:
    return f"{second_as_text(int(moment))[0]}.{int(moment % 1 * 1e6):06d}Z"


class Cluster:
    """260 pods on 40 hosts. A writer returns the fields of a line that follow the time and the pod's labels."""

    def __init__(self, data: Path) -> None:
        self.rng = rng = random.Random(1)
        self.addresses = [".".join(str(rng.randrange(11, 190)) for _ in range(4)) for _ in range(60_000)]
        services: list[tuple[str, str, int, float, Callable[[], Writer]]]
        services = [("ingress", "nginx", 12, 30, lambda: self.access_line)]
        services += [("shop", name, 16, 10 / (n + 1.4), lambda: self.app_line) for n, name in enumerate(APPS)]
        services += [("jobs", name, 8, 3, lambda: self.json_line) for name in WORKERS]
        for sample, (name, head) in LOGHUB.items():
            lines = self.templates(data / "loghub" / f"{sample}.log", head)
            services.append(("platform", name, 11, 4, functools.partial(self.replay, lines)))
        self.context, self.pods, weights = "", [], []
        for namespace, service, replicas, share, writer in services:
            deployment = f"{service}-{rng.getrandbits(36):09x}"
            for _ in range(replicas):
                pod = deployment + "-" + "".join(rng.choices("bcdfghjklmnpqrstvwxz2456789", k=5))
                labels = (
                    f'"cluster":"prod-eu","namespace":"{namespace}","service":"{service}","pod":"{pod}",'
                    f'"host":"node-{rng.randrange(HOSTS):02d}","stream":"stdout"'
                )
                self.pods.append((labels, writer()))
                weights.append(share / replicas * rng.uniform(0.4, 1.6))
        self.weights = list(itertools.accumulate(weights))

    @staticmethod
    def templates(path: Path, head: str) -> list[Template]:
        """Returns (level, text with holes, kinds of the holes) for each line. Addresses and long numbers are holes."""
        variable = re.compile(r"\b\d+\.\d+\.\d+\.\d+\b|(?<![A-Za-z0-9.])\d{4,}(?![A-Za-z0-9])")
        lines = []
        for line in path.read_text(errors="replace").splitlines():
            if found := re.match(head, line):
                level, text = found[1].lower(), json.dumps(line[found.end() :].strip()).replace("%", "%%")
                holes = [0 if "." in value else 10 ** len(value) for value in variable.findall(text)]
                lines.append((LEVELS.get(level, level), variable.sub("%s", text), holes))
        return lines

    def skewed(self, count: int) -> int:
        """Returns a number below `count`; small ones are far more frequent."""
        return int(count * self.rng.random() ** 3)

    def pick(self, values: list[T]) -> T:
        return values[int(self.rng.random() * len(values))]

    def address(self) -> str:
        return ADDRESS if self.rng.random() < 1e-4 else self.addresses[self.skewed(len(self.addresses))]

    def trace_id(self) -> str:
        return f"{self.rng.getrandbits(128):032x}"

    def request(self) -> tuple[str, str, int]:
        return self.pick(METHODS), self.pick(PATHS).format(self.skewed(50_000)), self.pick(STATUSES)

    def access_line(self, moment: float) -> str:
        method, path, status = self.request()
        return (
            f'"level":"{"error" if status >= 500 else "info"}","message":"{self.address()} - - '
            f'[{second_as_text(int(moment))[1]}] \\"{method} {path} HTTP/1.1\\" {status} {self.skewed(90_000)} '
            f'\\"-\\" \\"{self.pick(AGENTS)}\\" {self.rng.expovariate(20):.3f} {self.trace_id()}"'
        )

    def app_line(self, _moment: float) -> str:
        rng = self.rng
        if not self.context or rng.random() < 0.4:  # A request writes a few lines.
            self.context = (
                f'"trace_id":"{self.trace_id()}","client_ip":"{self.address()}","user_id":"u{self.skewed(2_000_000)}"'
            )
        level, text = self.pick(APP_LINES)
        line = (
            f'"level":"{level}","message":"{text.format(n=rng.getrandbits(23), m=rng.getrandbits(5))}",'
            f'{self.context},"span_id":"{rng.getrandbits(64):016x}"'
        )
        if text == "request completed":
            method, path, status = self.request()
            line += (
                f',"method":"{method}","path":"{path}","status":{status},'
                f'"duration_ms":{int(rng.lognormvariate(3.5, 1))}'
            )
        return line

    def json_line(self, _moment: float) -> str:
        """A line of JSON that the agent did not parse."""
        failed = self.rng.random() < 0.03
        text = (
            f'{{"event":"job {"failed" if failed else "finished"}","job":"{self.pick(JOBS)}",'
            f'"attempt":{1 + self.skewed(4)},"took_ms":{int(self.rng.lognormvariate(5, 1))},'
            f'"tenant":"t{self.skewed(500)}","job_id":"{self.rng.getrandbits(64):016x}"}}'
        )
        return f'"level":"{"error" if failed else "info"}","message":{json.dumps(text)}'

    def replay(self, lines: list[Template]) -> Writer:
        """Returns a writer that goes through a sample in order, from a random line on, with fresh variables."""
        start = self.rng.randrange(len(lines))
        source = itertools.cycle(lines[start:] + lines[:start])

        def write(_moment: float) -> str:
            level, text, holes = next(source)
            values = (self.rng.randrange(top // 10, top) if top else self.address() for top in holes)
            return f'"level":"{level}","message":{text % tuple(values)}'

        return write

    def events(self, count: int, end: int) -> Iterator[str]:
        """Yields bursts of lines, in order of time."""
        rng, written = self.rng, 0
        planted = {
            count * n // 21: f'"level":"error","message":"{RARE_WORD} detected, rolling back"' for n in range(1, 21)
        }
        planted |= {
            count // 2 + 50 * n: f'"level":"info","message":"request completed","trace_id":"{TRACE_ID}"'
            for n in range(1, 7)
        }
        while written < count:
            labels, write = rng.choices(self.pods, cum_weights=self.weights)[0]
            moment, lines = end - SPAN + SPAN * written / count, []
            for n in range(written, min(count, written + 1 + int(rng.expovariate(1 / BURST_MEAN)))):
                moment += rng.random() * SPAN / count
                lines.append(f'{{"time":"{iso(moment)}",{labels},{planted.get(n) or write(moment)}}}\n')
            written += len(lines)
            yield "".join(lines)


def windows_events(data: Path, _count: int, end: int) -> Iterator[str]:
    """Yields the real Windows events with recent times, but not Winlogbeat's 3 %, to which Vigil adds fields."""
    packed = data / "otrf-windows-events.ndjson.zst"
    lines = subprocess.run(["zstd", "-dc", packed], capture_output=True, check=True).stdout.splitlines()
    for n, line in enumerate(lines):
        event = json.loads(line) | {"@timestamp": iso(end - SPAN + SPAN * n / len(lines))}
        if not event.keys() & {"message", "winlog", "event_id"}:
            yield json.dumps(event, separators=(",", ":")) + "\n"
