"""Runs programs, waits for conditions and talks to nodes."""

import json
import os
import select
import signal
import ssl
import subprocess
import time
import urllib.parse
import urllib.request
import uuid
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Self, TypeVar

T = TypeVar("T")

DEPLOY = Path(__file__).resolve().parent.parent
TOOLS = Path(os.environ["DEPLOY_TOOLS"])
VIGIL = os.environ["VIGIL_BIN"]
# Only a test that hangs takes this long.
PATIENCE_SECONDS = 60


def environment(extra: dict[str, str] | None = None) -> dict[str, str]:
    """The variables of a child, without the proxies and Vigil settings of whoever runs the tests."""
    kept = ("PATH", "LD_LIBRARY_PATH", "PYTHONPYCACHEPREFIX")
    inherited = {name: os.environ[name] for name in kept if name in os.environ}
    return inherited | {"HOME": str(TOOLS / "scratch"), "LANG": "C.UTF-8"} | (extra or {})


def attempt(
    *command: str | Path, env: dict[str, str] | None = None, cwd: Path | None = None, stdin: str = ""
) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, env=environment(env), cwd=cwd, input=stdin, capture_output=True, text=True)


def run(*command: str | Path, env: dict[str, str] | None = None, cwd: Path | None = None, stdin: str = "") -> str:
    """Returns the output of a command that must succeed."""
    result = attempt(*command, env=env, cwd=cwd, stdin=stdin)
    assert result.returncode == 0, f"{command} failed:\n{result.stdout}\n{result.stderr}"
    return result.stdout


def eventually(what: str, probe: Callable[[], T], seconds: int = PATIENCE_SECONDS) -> T:
    """Returns the first true result of `probe`. Network errors count as not yet."""
    deadline = time.monotonic() + seconds
    last_error = None
    while time.monotonic() < deadline:
        try:
            if result := probe():
                return result
        except OSError as error:
            last_error = error
        time.sleep(0.2)
    raise AssertionError(f"gave up waiting until {what}; last error: {last_error}")


def replaced(text: str, old: str, new: str) -> str:
    assert old in text, f"the example no longer contains {old}"
    return text.replace(old, new)


def children(process: subprocess.Popen[bytes]) -> list[int]:
    if process.poll() is not None:
        return []
    return [int(child) for child in Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text().split()]


def kill(process: subprocess.Popen[bytes]) -> None:
    """Kills a process and waits for its children too. A node outlives its sandbox, and keeps its port until it ends."""
    handles = []
    for child in children(process):
        with suppress(ProcessLookupError):
            handles.append(os.pidfd_open(child))
    process.kill()
    process.wait()
    for handle in handles:
        with suppress(ProcessLookupError):
            signal.pidfd_send_signal(handle, signal.SIGKILL)
        select.select([handle], [], [], PATIENCE_SECONDS)
        os.close(handle)


class Processes:
    """Background processes. They are killed at the end, and their output is shown if the test fails."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.started: list[tuple[subprocess.Popen[bytes], Path]] = []

    def start(self, name: str, *command: str | Path, env: dict[str, str] | None = None) -> subprocess.Popen[bytes]:
        log = self.directory / f"{len(self.started)}-{name}.log"
        with log.open("wb") as output:
            process = subprocess.Popen(
                command,
                env=environment(env),
                cwd=self.directory,
                stdout=output,
                stderr=output,
                stdin=subprocess.DEVNULL,
            )
        self.started.append((process, log))
        return process

    def output(self, process: subprocess.Popen[bytes]) -> str:
        return dict(self.started)[process].read_text()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        for process, log in reversed(self.started):
            kill(process)
            print(f"--- {log.name}\n{log.read_text(errors='replace')[-3000:]}")


@dataclass
class Node:
    """The HTTP API of a node. Certificates are not checked, because the servers of these tests generate their own."""

    url: str
    token: str | None = None

    def with_token(self, token: str | None) -> "Node":
        return Node(self.url, token)

    def request(self, path: str, body: bytes | None = None, method: str | None = None) -> bytes:
        headers = {"Content-Type": "application/json"}
        if self.token:
            headers["Authorization"] = f"Bearer {self.token}"
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        tls.check_hostname = False
        tls.verify_mode = ssl.CERT_NONE
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=tls))
        request = urllib.request.Request(self.url + path, body, headers, method=method)
        with direct.open(request, timeout=PATIENCE_SECONDS) as response:
            return response.read()

    def ingest(self, message: str) -> None:
        receipt = json.loads(self.request("/v1/ingest", json.dumps({"message": message}).encode()))
        assert receipt["accepted"] == 1

    def rows(self, query: str, event_class: str = "logs") -> list[dict[str, Any]]:
        parameters = urllib.parse.urlencode({"q": query, "class": event_class})
        return json.loads(self.request(f"/v1/query?{parameters}"))["rows"]

    def prometheus(self, route: str, **parameters: object) -> Any:
        """Returns the data from a route of Prometheus's API."""
        return json.loads(self.request(f"/api/v1/{route}?{urllib.parse.urlencode(parameters)}"))["data"]

    def peers(self) -> list[dict[str, Any]]:
        return json.loads(self.request("/v1/peers"))["peers"]


def start_node(
    processes: Processes, name: str, port: int, *flags: str | Path, inside: Sequence[str | Path] = ()
) -> Node:
    """Starts a node on loopback, with `port` for HTTP and for peers. `inside` is the command that runs it."""
    address = f"127.0.0.1:{port}"
    processes.start(
        name, *inside, VIGIL, "up", "--name", name, "--data-dir", name, "--http", address, "--listen", address, *flags
    )
    node = Node(f"http://{address}")
    eventually(f"{name} is ready", lambda: node.request("/readyz"))
    return node


def assert_one_cluster(nodes: list[Node], names: list[str]) -> None:
    """Waits until the members are exactly `names`, and every node finds a new event of every other."""
    for node in nodes:
        eventually(f"{node.url} lists {names}", lambda n=node: sorted(p["name"] for p in n.peers()) == sorted(names))
    marker = f"marker{uuid.uuid4().hex[:8]}"
    for node in nodes:
        node.ingest(marker)
    for node in nodes:
        eventually(f"{node.url} has all events", lambda n=node: len(n.rows(marker)) == len(nodes))


def assert_signs_in(node: Node, user: str, password: str) -> None:
    credentials = json.dumps({"name": user, "password": password}).encode()
    anonymous = node.with_token(None)
    eventually("the administrator signs in", lambda: anonymous.request("/v1/auth/login", credentials))
