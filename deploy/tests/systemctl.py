#!/usr/bin/python3
"""Stands in for systemd on a test machine: runs the command of vigil.service as its user, without the sandbox."""

import os
import shlex
import signal
import subprocess
import sys
import time
from pathlib import Path

PID_FILE = Path("/run/vigil.pid")
ENABLED = Path("/run/vigil.enabled")


def running_pid() -> int | None:
    try:
        pid = int(PID_FILE.read_text())
        # A process that has ended has no command line.
        return pid if Path(f"/proc/{pid}/cmdline").read_bytes() else None
    except OSError:
        return None


def stop() -> None:
    if pid := running_pid():
        os.kill(pid, signal.SIGTERM)
    while running_pid():
        time.sleep(0.05)
    PID_FILE.unlink(missing_ok=True)


def start() -> None:
    lines = Path("/lib/systemd/system/vigil.service").read_text().splitlines()
    entries = [line.split("=", 1) for line in lines if "=" in line and not line.startswith("#")]
    unit = dict(entries)
    variables = [word for key, value in entries if key == "Environment" for word in shlex.split(value)]
    with Path("/var/log/vigil.log").open("ab") as log:
        process = subprocess.Popen(
            ["env", *variables, *shlex.split(unit["ExecStart"])],
            user=unit["User"],
            group=unit["User"],
            extra_groups=[],
            cwd="/",
            env={},
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
        )
    PID_FILE.write_text(str(process.pid))


def main() -> None:
    verb = next(word for word in sys.argv[1:] if not word.startswith("-"))
    match verb:
        case "show":
            print(f"LoadState=loaded\nActiveState={'active' if running_pid() else 'inactive'}")
        case "is-enabled":
            print("enabled" if ENABLED.exists() else "disabled")
            sys.exit(not ENABLED.exists())
        case "enable":
            ENABLED.touch()
        case "start" | "restart":
            stop()
            start()
        case "stop":
            stop()
        case "daemon-reload" | "preset":
            pass
        case _:
            sys.exit(f"the stand-in for systemctl cannot {verb}")


if __name__ == "__main__":
    main()
