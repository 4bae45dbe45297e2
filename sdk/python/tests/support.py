"""Helpers for tests. Timeouts only end a hang; no test depends on speed."""

import contextlib
import json
import os
import random
import signal
import socket
import subprocess
import sys
import textwrap
import time
import urllib.request
from pathlib import Path
from unittest import mock

from vigil import AuditEngine, AuditQuery

PROJECT = Path(__file__).resolve().parents[1]
TIMEOUT = 120
REDACTED = "***REDACTED***"
FILE = {"type": "file"}
SQLITE = {"type": "database", "connection": {"dialect": "sqlite", "database": "audit.db"}}
SIGNED = {"signing": {"secret_key": "signing key"}}
NEVER_BY_TIME = {"batching": {"batch_timeout_seconds": 3600}}


def make_engine(*backends, **sections):
    return AuditEngine(config={"storage": {"backends": list(backends or [FILE])}, **sections}, strict=True)


def log_files():
    return sorted(Path("logs/audit").glob("*.log"))


def on_disk():
    """Read events without the SDK, which would flush first."""
    return [json.loads(line) for path in log_files() for line in path.read_bytes().splitlines()]


def all_bytes(directory="."):
    return b"".join(path.read_bytes() for path in Path(directory).rglob("*") if path.is_file())


def operations(*query, **criteria):
    return [event.action.operation for event in AuditQuery.search(*query, **criteria)]


def days_ago(days):
    """Backdate the events of ``engine.log``."""
    return mock.patch("vigil.core.engine.time", mock.Mock(time=lambda: time.time() - days * 86400))


def eventually(condition):
    deadline = time.monotonic() + TIMEOUT
    while not condition():
        assert time.monotonic() < deadline, "the condition never held"
        time.sleep(0.02)


def python(*arguments, status=0):
    done = subprocess.run([sys.executable, *arguments], capture_output=True, text=True, timeout=TIMEOUT)
    assert done.returncode == status, done.stdout + done.stderr
    return done


def script(*parts, status=0):
    Path("program.py").write_text("\n".join(map(textwrap.dedent, parts)))
    return python("program.py", status=status)


def free_port():
    """Pick a port below the ephemeral range, where no outgoing connection takes it during a restart."""
    while True:
        port = random.SystemRandom().randrange(26000, 31000)
        with socket.socket() as probe, contextlib.suppress(OSError):
            probe.bind(("127.0.0.1", port))
            return port


class Server:
    stop_signal = signal.SIGTERM

    def __init__(self, command, **options):
        self.options = options
        self.port = free_port()
        self.url = f"http://127.0.0.1:{self.port}"
        self.command = [str(part).replace("{port}", str(self.port)) for part in command]

    def start(self):
        self.process = subprocess.Popen(self.command, **self.options)
        eventually(self._ready)

    def _ready(self):
        assert self.process.poll() is None, f"{self.command} ended"
        try:
            self.probe()
        except OSError:
            return False
        return True

    def probe(self):
        socket.create_connection(("127.0.0.1", self.port)).close()

    def stop(self):
        self.process.send_signal(self.stop_signal)
        self.process.wait(TIMEOUT)

    def call(self, path, body=None, **headers):
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.url + path, data, {"Content-Type": "application/json", **headers})
        with urllib.request.urlopen(request, timeout=TIMEOUT) as response:
            return json.load(response)


class Node(Server):
    def __init__(self, directory, *flags):
        assert "VIGIL_BINARY" in os.environ, "set VIGIL_BINARY, or run scripts/test-python"
        self.directory = directory
        addresses = ["--http", "127.0.0.1:{port}", "--listen", "127.0.0.1:0", *flags]
        super().__init__([os.environ["VIGIL_BINARY"], "up", "--quiet", "--tls", "--data-dir", directory, *addresses])
        self.backend = {"type": "vigil", "url": self.url}

    def probe(self):
        urllib.request.urlopen(f"{self.url}/readyz", timeout=TIMEOUT).close()

    def rows(self):
        return self.call("/v1/query", {"q": "*", "limit": 10000})["rows"]
