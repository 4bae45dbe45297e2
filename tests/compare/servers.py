"""Runs the two servers on loopback, and reads their use of CPU, memory and disk."""

import abc
import contextlib
import http.client
import os
import re
import shutil
import subprocess
import sys
import time
import urllib.parse
from collections.abc import Mapping
from pathlib import Path
from typing import ClassVar, Self

Parameters = Mapping[str, object]
Request = tuple[str, Parameters]

IDLE_CORES = 0.04  # VictoriaLogs needs half of this for 90 days of data when it does nothing.


class Server(abc.ABC):
    """A server process. Use it in `with`, which starts it on an empty folder and stops it."""

    ready: ClassVar[str]
    environment: ClassVar[dict[str, str]] = {}

    def __init__(self, program: str, folder: Path, port: int) -> None:
        self.program = program
        self.folder = folder
        self.port = port

    @abc.abstractmethod
    def command(self) -> list[str | Path]: ...

    @abc.abstractmethod
    def is_merging(self) -> bool: ...

    def __enter__(self) -> Self:
        shutil.rmtree(self.folder, ignore_errors=True)
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def start(self) -> float:
        """Returns the seconds until the server is ready."""
        begun = time.monotonic()
        with Path(f"{self.folder}.log").open("ab") as log:
            self.process = subprocess.Popen(
                self.command(),
                env=os.environ | self.environment,
                cwd=self.folder.parent,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )
        while self.process.poll() is None and time.monotonic() - begun < 120:
            with contextlib.suppress(OSError):
                self.call(self.ready)
                return time.monotonic() - begun
            time.sleep(0.005)
        self.stop()
        sys.exit(f"{self.program} did not start: see {self.folder}.log")

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait()

    def call(self, path: str, parameters: Parameters | None = None, body: bytes | None = None) -> bytes:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=600)) as connection:
            connection.request(
                "POST" if body else "GET",
                f"{path}?{urllib.parse.urlencode(parameters or {})}",
                body,
                {"Content-Type": "application/stream+json"} if body else {},
            )
            response = connection.getresponse()
            answer = response.read()
        if response.status >= 300:
            raise OSError(f"{response.status} {answer[:200].decode(errors='replace')}")
        return answer

    def cpu(self) -> float:
        """Returns the CPU seconds of all threads, to the nanosecond: the clock that clock_getcpuclockid(3) names."""
        return time.clock_gettime(~self.process.pid << 3 | 2)

    def mebibytes(self, name: str) -> float:
        return int(re.findall(rf"{name}:\s+(\d+)", Path(f"/proc/{self.process.pid}/status").read_text())[0]) / 1024

    def forget_peak_memory(self) -> None:
        Path(f"/proc/{self.process.pid}/clear_refs").write_text("5")

    def disk_bytes(self) -> int:
        return sum(path.stat().st_size for path in self.folder.rglob("*") if path.is_file())

    def metric(self, name: str) -> float:
        return sum(map(float, re.findall(rf"^{name}(?:{{.*}})? (\S+)$", self.call("/metrics").decode(), re.M)))

    def settle(self) -> None:
        """Waits until background work has ended."""
        while True:
            before = self.cpu()
            time.sleep(7)
            if (self.cpu() - before) / 7 < IDLE_CORES and not self.is_merging():
                return

    def timed(self, request: Request) -> tuple[float, bytes]:
        """Returns the CPU milliseconds of a request, with its clean-up, and the answer."""
        before = self.cpu()
        answer = self.call(*request)
        time.sleep(0.02)
        return (self.cpu() - before) * 1000, answer


class Vigil(Server):
    ready = "/readyz"
    environment: ClassVar = {"VIGIL_STORAGE__MERGE_INTERVAL": "10s"}  # Only so as not to wait five minutes.

    def command(self) -> list[str | Path]:
        return [
            self.program,
            "up",
            "--name",
            self.folder.name,
            "--data-dir",
            self.folder,
            "--http",
            f"127.0.0.1:{self.port}",
            "--listen",
            f"127.0.0.1:{self.port + 1}",
        ]

    def is_merging(self) -> bool:
        return self.metric("vigil_log_unmerged_blocks") > 16


class VictoriaLogs(Server):
    ready = "/health"

    def command(self) -> list[str | Path]:
        return [
            self.program,
            f"-storageDataPath={self.folder}",
            f"-httpListenAddr=127.0.0.1:{self.port}",
            "-search.maxQueryDuration=10m",
            "-retentionPeriod=1y",
        ]

    def is_merging(self) -> bool:
        return self.metric("vl_active_merges") > 0


Servers = tuple[Server, Server]
