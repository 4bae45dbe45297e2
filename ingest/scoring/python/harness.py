"""Real nodes with the runner, for the tests and the benchmark. VIGIL_BIN and VIGIL_MODEL_RUNNER name the programs."""

import contextlib
import json
import os
import re
import runpy
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

Event = dict[str, Any]

EXAMPLE = Path(__file__).parent / "example"
RUNNER = os.environ["VIGIL_MODEL_RUNNER"]
FEATURES = ["requests", "errors", "seconds"]
WITH_RUNNER = {
    "plugins": {"models": {"kind": "transform", "command": [RUNNER], "timeout": "60s"}},
    "pipeline": ["normalise", {"plugin": "models"}],
}
PATIENCE_SECONDS = 120
# A command ends with 6 while a member has not answered.
OK_OR_PARTIAL = (0, 6)


def wait_until(what: str, condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not condition():
        assert time.monotonic() < deadline, f"waited in vain until {what}"
        time.sleep(0.2)


def traffic(count: int, seed: str) -> list[Event]:
    lines = subprocess.check_output([sys.executable, EXAMPLE / "traffic.py", str(count), seed]).splitlines()
    return [json.loads(line) for line in lines]


def as_lines(events: list[Event]) -> str:
    return "".join(json.dumps(event) + "\n" for event in events)


class Node:
    """A node on the loopback interface. Its commands run in `directory`."""

    def __init__(self, directory: Path, name: str, settings: dict[str, Any]) -> None:
        self.directory = directory
        self.name = name
        self.data = directory / name
        self.log = directory / f"{name}.log"
        self.settings = directory / f"{name}.yaml"
        self.settings.write_text(json.dumps(settings))
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(directory)}
        self.environment["LD_LIBRARY_PATH"] = os.environ.get("LD_LIBRARY_PATH", "")
        self.process: subprocess.Popen[bytes] | None = None
        self.url = ""

    def __enter__(self) -> "Node":
        try:
            self.start()
        except BaseException:
            self.kill()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()

    def start(self) -> None:
        command = [os.environ["VIGIL_BIN"], "up", f"--config={self.settings}", f"--data-dir={self.data}"]
        command += [f"--name={self.name}", "--http=127.0.0.1:0", "--listen=127.0.0.1:0"]
        with self.log.open("wb") as output:
            self.process = subprocess.Popen(command, env=self.environment, stdout=output, stderr=output)
        self.await_ready()

    def await_ready(self) -> None:
        """Also finds the port, which changes when the node joins a cluster."""

        def is_ready() -> bool:
            assert self.process
            assert self.process.poll() is None, self.log.read_text()
            addresses = re.findall(r"http://127\.0\.0\.1:[1-9]\d*(?=\D)", self.log.read_text())
            self.url = addresses[-1] if addresses else ""
            return bool(self.url) and self.attempt("health").returncode == 0

        wait_until(f"{self.name} is ready", is_ready)

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()

    def attempt(self, *arguments: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
        command = [os.environ["VIGIL_BIN"], "--url", self.url, *arguments]
        return subprocess.run(
            command, cwd=self.directory, env=self.environment, input=stdin, capture_output=True, text=True
        )

    def run(self, *arguments: str, stdin: str = "", exits: tuple[int, ...] = OK_OR_PARTIAL) -> str:
        done = self.attempt(*arguments, stdin=stdin)
        assert done.returncode in exits, f"{arguments}: {done.stdout}{done.stderr}"
        return done.stdout

    def refusal(self, *arguments: str) -> str:
        done = self.attempt(*arguments)
        assert done.returncode not in OK_OR_PARTIAL, f"{arguments}: {done.stdout}"
        return done.stderr

    def query(self, text: str, *options: str) -> list[Event]:
        lines = self.run("query", text, "--limit=10000", "--output=ndjson", *options).splitlines()
        return [json.loads(line) for line in lines]

    def add(self, file: str) -> None:
        """Adds a version of `bots`. A member may be failing at that moment."""
        assert self.run("models", "add", "bots", file, "--features", ",".join(FEATURES), exits=(0, 1, 6))

    def train(self) -> dict[str, Any]:
        """Exports events and trains on them as the guide does, and returns scikit-learn's models."""
        self.run("ingest", "-", stdin=as_lines(traffic(1000, "training")))
        self.run("export", "service:shop", "--file", "sessions.ndjson")
        with contextlib.chdir(self.directory):
            return dict(runpy.run_path(str(EXAMPLE / "train.py"))["models"])
