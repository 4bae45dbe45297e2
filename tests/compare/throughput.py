"""Measures how many real queries a node answers per second, and how many searches it can record in its audit log.

The node holds the cluster logs. Each request asks about another five minutes, so that no cache has its answer.
"""

import argparse
import json
import os
import random
import subprocess
import tempfile
import urllib.parse
from pathlib import Path
from typing import ClassVar

from data_sets import DATA_SETS, bodies
from events import SPAN, iso
from load import HEADING, Load, create_tokens
from servers import Vigil

CONNECTIONS = 16  # The default of `query.concurrency`.
RANGE_SECONDS = 300
RANGES = 5_000
QUERIES = {
    "the latest 20 events": "* | sort by (_time desc) limit 20",
    "the latest 20 errors of one service": "service:=payments level:=error | sort by (_time desc) limit 20",
    "one trace id that does not occur": "trace_id:={trace_id}",
    "count by level": "* | stats by (level) count() as n",
    "count a word by service": "error | stats by (service) count() as n",
}


class AuditedVigil(Vigil):
    environment: ClassVar = {"VIGIL_AUDIT__QUERIES": "all"}


def paths_of(query: str, end: int) -> list[str]:
    rng = random.Random(1)
    paths = []
    for _ in range(RANGES):
        start = rng.uniform(end - SPAN, end - RANGE_SECONDS)
        text = query.format(trace_id=f"{rng.getrandbits(128):032x}")
        in_range = f"_time:[{iso(start)}, {iso(start + RANGE_SECONDS)}) {text}"
        paths.append("/v1/query?" + urllib.parse.urlencode({"q": in_range}))
    return paths


def measure_queries(options: argparse.Namespace) -> None:
    cluster = DATA_SETS[0]
    file, end = cluster.file(options)
    with Vigil(options.vigil, options.work / "queries", options.port) as vigil:
        for body in bodies(file):
            vigil.call("/insert/jsonline", cluster.ingest, body)
        vigil.settle()
        tokens = create_tokens(vigil, 1)
        for name, query in QUERIES.items():
            Load(paths_of(query, end), tokens, connections=CONNECTIONS).measure(name, vigil)


def measure_audit(options: argparse.Namespace) -> None:
    with AuditedVigil(options.vigil, options.work / "audit", options.port) as vigil:
        tokens = create_tokens(vigil, 1)
        answered = Load(["/v1/query?q=error"], tokens).measure("an audited search in an empty store", vigil)
        query = ["query", "--class=audit", "--json", "event.action:=query.search | stats count() as n"]
        access = [f"--url=http://127.0.0.1:{vigil.port}", f"--token-file={vigil.folder.with_suffix('.token')}"]
        recorded = json.loads(subprocess.check_output([vigil.program, *query, *access]))["rows"][0]["n"]
        print(f"\n{answered:,} searches were answered, and {recorded:,} were recorded.")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("vigil", type=os.path.abspath)
    parser.add_argument("events", type=int, nargs="?", default=2_000_000)
    parser.add_argument("--data", type=Path, required=True, help="the folder with the samples")
    parser.add_argument("--port", type=int, default=21200, help="the first of three ports")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="throughput-") as work:
        options.work = Path(work)
        print(HEADING, flush=True)
        measure_queries(options)
        measure_audit(options)


if __name__ == "__main__":
    main()
