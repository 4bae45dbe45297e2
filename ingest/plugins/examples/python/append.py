"""An output: appends events to the file `config.path`."""

import json
import os
import sys
from pathlib import Path

path = Path(json.loads(sys.stdin.readline())["config"]["path"])
print(json.dumps({"protocol": 1}), flush=True)

for line in sys.stdin:
    request = json.loads(line)
    answer = {"id": request["id"]}
    try:
        with path.open("a") as file:
            file.writelines(json.dumps(event) + "\n" for event in request["events"])
            file.flush()
            os.fsync(file.fileno())  # The answer promises that the events are safe.
    except OSError as error:
        answer["error"] = str(error)
    print(json.dumps(answer), flush=True)
