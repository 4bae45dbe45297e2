"""An input: returns the new rows of `config.query` on the SQLite file `config.database`. Its cursor is their `id`."""

import json
import sqlite3
import sys

config = json.loads(sys.stdin.readline())["config"]
database = sqlite3.connect(f"file:{config['database']}?mode=ro", uri=True)
database.row_factory = sqlite3.Row
print(json.dumps({"protocol": 1}), flush=True)

for line in sys.stdin:
    request = json.loads(line)
    cursor = request["cursor"] or 0
    rows = [dict(row) for row in database.execute(config["query"], [cursor])]
    answer = {"id": request["id"], "events": rows, "cursor": rows[-1]["id"] if rows else cursor}
    print(json.dumps(answer, default=bytes.hex), flush=True)  # JSON has no type for a BLOB
