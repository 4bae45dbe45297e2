"""A transform: masks employee numbers, and drops health checks."""

import json
import re
import sys

sys.stdin.readline()  # the greeting
print(json.dumps({"protocol": 1}), flush=True)

for line in sys.stdin:
    request = json.loads(line)
    events: list[object] = []
    for event in request["events"]:
        try:
            if isinstance(event.get("message"), str):
                event["message"] = re.sub(r"EMP-[0-9]+", "EMP-?", event["message"])
            events.append(None if event.get("path") == "/healthz" else event)
        except Exception as error:
            events.append(repr(error))  # a string fails this event alone
    print(json.dumps({"id": request["id"], "events": events}), flush=True)
