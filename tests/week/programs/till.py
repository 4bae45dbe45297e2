"""Sends numbered sales and heartbeats to the node of its site, and notes the sales that were acknowledged."""

import itertools
import json
import socket
import ssl
import syslog
import time
import urllib.request
import uuid
from datetime import UTC, datetime
from pathlib import Path

SITE = socket.gethostname()
TOKEN = Path("/week/agents.token").read_text().strip()
TLS = ssl.create_default_context(cafile="/week/authority.crt")


def is_acknowledged(key: str, events: list[dict[str, str]]) -> bool:
    request = urllib.request.Request(
        f"https://{SITE}.example.org:8080/v1/ingest",
        data="\n".join(map(json.dumps, events)).encode(),
        headers={"Authorization": f"Bearer {TOKEN}", "Idempotency-Key": key, "Content-Type": "application/x-ndjson"},
    )
    try:
        with urllib.request.urlopen(request, timeout=10, context=TLS):
            return True
    except OSError:
        return False


def current_minute() -> int:
    return int(time.time() + int(Path("/week/clock").read_text())) // 60


def heartbeat(minute: int) -> dict[str, str]:
    return {"message": "heartbeat", "host": SITE, "time": datetime.fromtimestamp(60 * minute, UTC).isoformat()}


def main() -> None:
    prefix = f"{SITE}-{uuid.uuid4().hex[:4]}"
    next_minute = current_minute()
    with Path("/week/acknowledged").open("a", buffering=1) as ledger:
        for number in itertools.count():
            sale = f"{prefix}-{number}"
            syslog.syslog(f"selling {sale}")
            # The minutes that the clock has jumped over get theirs too, or the host would really have been silent.
            minutes = range(next_minute, current_minute() + 1)
            while not is_acknowledged(sale, [{"message": "sold", "sale": sale}, *map(heartbeat, minutes)]):
                time.sleep(1)
            ledger.write(f"{sale}\n")
            next_minute = minutes.stop
            time.sleep(1)


if __name__ == "__main__":
    main()
