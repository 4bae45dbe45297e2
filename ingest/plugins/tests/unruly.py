"""A transform for tests. An event's field `do` makes it misbehave, and so does a file `broken` in its directory."""

import json
import os
import subprocess
import sys
import time
from pathlib import Path
from typing import Any


def transform(event: dict[str, Any], provided: Any) -> Any:
    action = event.get("do")
    if action == "crash" or Path("broken").exists():
        sys.exit("crashed with password=hunter2hunter2 and " + os.environ.get("API_TOKEN", ""))
    if action == "crash-once" and not Path("crashed").exists():
        Path("crashed").touch()
        sys.exit(1)
    if action == "hang":
        child = subprocess.Popen(["sleep", "600"])
        Path("pids").write_text(f"{os.getpid()} {child.pid}")
        child.wait()
    if action == "swell":
        ballast = b"x" * (80 << 20)
        time.sleep(len(ballast))
    if action == "chatter":
        print("debugging", flush=True)
    if action == "flood":
        print("x" * (17 << 20), flush=True)
    if action == "miscount":
        print(json.dumps({"id": request["id"], "events": []}), flush=True)
    replacements = {
        "drop": None,
        "echo": event,
        "number": 7,
        "reject": "cannot read EMP-4711",
        "bad-time": {"_time": "noon"},
        "rewrite": {"_time": "2020-01-02T03:04:05Z", "user": {"password": "hunter2"}, "_id": 1},
        "grow": {**event, "padding": "word " * 40_000} if action == "grow" else None,
        "environment": {"names": " ".join(os.environ)},
    }
    return replacements.get(str(action), {**event, "seen": provided or "yes"})


greeting = json.loads(sys.stdin.readline())
print(json.dumps({"error": "bad data"} if greeting["provided"] == "bad" else {"protocol": 1}), flush=True)
for line in sys.stdin:
    request = json.loads(line)
    events = [transform(event, greeting["provided"]) for event in request["events"]]
    print(json.dumps({"id": request["id"], "events": events}), flush=True)
