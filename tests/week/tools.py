"""Directories, commands and waiting."""

import os
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

SOURCES = Path(__file__).resolve().parent
SCRATCH = Path(os.environ["WEEK_SCRATCH"])
# Every machine has this directory as /week.
SHARED = SCRATCH / "shared"
PATIENCE_SECONDS = 120


class StepError(Exception):
    """A step has failed, and the week cannot go on."""


def attempt(*command: str | Path, stdin: str = "") -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=2 * PATIENCE_SECONDS)


def output_of(result: subprocess.CompletedProcess[str]) -> str:
    if result.returncode != 0:
        raise StepError(f"{result.args} ended with {result.returncode}:\n{result.stdout}{result.stderr}")
    return result.stdout


def run(*command: str | Path, stdin: str = "") -> str:
    return output_of(attempt(*command, stdin=stdin))


def start(*command: str | Path) -> subprocess.Popen[bytes]:
    """Starts a program in the background. Its input stays open, because wirefilter would end with it."""
    with (SCRATCH / "background.log").open("a") as log:
        return subprocess.Popen(command, stdin=subprocess.PIPE, stdout=log, stderr=log)


def comes_true(condition: Callable[[], object], seconds: float = PATIENCE_SECONDS) -> bool:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(1)
    return True


def wait_until(what: str, condition: Callable[[], object]) -> None:
    if not comes_true(condition):
        raise StepError(f"waited in vain until {what}")
