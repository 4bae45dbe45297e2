"""Runs each test against all three clients, as scripts/test-sdks has installed them in ``VIGIL_CLIENTS``."""

import contextlib
import itertools
import json
import os
import select
import subprocess
import sys
from pathlib import Path

import pytest

from proxy import Proxy
from support import TIMEOUT, Node

INSTALLED = Path(os.environ["VIGIL_CLIENTS"])

_topics = itertools.count()


def program(language, name):
    return {
        "python": [sys.executable, INSTALLED / f"python/{name}.py"],
        "rust": [INSTALLED / f"rust/{name}"],
        "typescript": ["node", INSTALLED / f"typescript/{name}.js"],
    }[language]


class CallError(Exception):
    """The message of a client's error."""


class Driver:
    """A program of drivers/. It answers each line ``{"call": …}`` with ``{"result": …}`` or ``{"error": …}``."""

    def __init__(self, process):
        self.process = process

    def __call__(self, call, **arguments):
        print(json.dumps({"call": call, **arguments}), file=self.process.stdin, flush=True)
        assert select.select([self.process.stdout], [], [], TIMEOUT)[0], f"{call} hangs"
        answer = json.loads(self.process.stdout.readline())
        if "error" in answer:
            raise CallError(answer["error"])
        return answer.get("result")


class GuardedNode(Node):
    """A node that needs a token."""

    token = None

    def call(self, path, body=None):
        return super().call(path, body, **({"Authorization": f"Bearer {self.token}"} if self.token else {}))

    def find(self, query):
        return self.call("/v1/query", {"q": query, "limit": 10000})["rows"]

    def kill(self):
        self.process.kill()
        self.process.wait()

    @contextlib.contextmanager
    def crashed(self):
        self.kill()
        try:
            yield
        finally:
            self.start()


@pytest.fixture(scope="session", params=["python", "rust", "typescript"])
def language(request):
    return request.param


@pytest.fixture(scope="session")
def node(language, tmp_path_factory):
    directory = tmp_path_factory.mktemp(language)
    (directory / "vigil.yaml").write_text("pipeline: [normalise, {drop: 'level:debug'}]")
    node = GuardedNode(directory / "data", "--config", directory / "vigil.yaml")
    try:
        node.start()
        node.token = node.call("/v1/tokens", {"name": "tests", "role": "admin"})["secret"]
        yield node
    finally:
        node.kill()


@pytest.fixture
def proxy(node):
    with Proxy(node) as proxy:
        yield proxy
        proxy.shutdown()
    assert proxy.faults == []


@pytest.fixture
def connect(language, node, proxy):
    """Start a client, which by default goes through the proxy and sends a partial batch only when flushed."""

    def connect(ca_file=None, **options):
        environment = {**os.environ, "NODE_EXTRA_CA_CERTS": ca_file or ""}
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "encoding": "utf-8"}
        process = cleanup.enter_context(subprocess.Popen(program(language, "driver"), env=environment, **pipes))
        cleanup.callback(process.kill)
        defaults = {"url": proxy.url, "token": node.token, "timeout": TIMEOUT, "retry_for": TIMEOUT}
        driver = Driver(process)
        driver("connect", **{**defaults, "queue_bytes": 32 << 20, "linger": 3600, "ca_file": ca_file, **options})
        return driver

    with contextlib.ExitStack() as cleanup:
        yield connect


class Topic:
    """Numbered events that belong to one test."""

    def __init__(self, node):
        self.node = node
        self.name = f"t{next(_topics)}"
        self.query = f"topic:{self.name}"

    def events(self, *bounds, **fields):
        return [{"topic": self.name, "n": n, **fields} for n in range(*bounds)]

    def store(self, *bounds, **fields):
        self.node.call("/v1/ingest", self.events(*bounds, **fields))

    def stored(self):
        return sorted(numbers(self.node.find(self.query)))


@pytest.fixture
def topic(node):
    return Topic(node)


def numbers(events):
    return [event["n"] for event in events]
