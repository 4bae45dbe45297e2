"""Measures Vigil beside VictoriaLogs on the logs of a Kubernetes cluster, of Windows machines, or of random shapes.

The exit code is 1 if an answer differs. docs/reference/benchmarks.md describes the method and the data folder.
"""

import argparse
import contextlib
import os
import re
import shutil
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

from conditions import measure_cold, measure_cores, measure_during_ingest
from data_sets import DATA_SETS, of_shape
from measure import measure_ingest, measure_queries, measure_requests, measure_restart
from servers import Servers, VictoriaLogs, Vigil


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("vigil", type=os.path.abspath)
    parser.add_argument("victorialogs", type=os.path.abspath)
    parser.add_argument("events", type=int, nargs="?", default=2_000_000)
    parser.add_argument("--data", type=Path, default=Path(), help="the folder with the samples")
    parser.add_argument("--no-streams", action="store_true", help="name no stream fields to Vigil")
    parser.add_argument("--work", type=Path, help="keep the files here; its events can be reused for six days")
    parser.add_argument("--port", type=int, default=21200, help="the first of four ports")
    parser.add_argument("--parts", default="cluster,windows,requests")
    parser.add_argument("--shapes", type=int, nargs="+", default=[], metavar="SEED", help="these instead of the parts")
    parser.add_argument("--only", default="", help="only the queries whose name matches this regular expression")
    parser.add_argument("--copies", type=int, default=1, help="send the events this often, each time a day apart")
    parser.add_argument("--conditions", action="store_true", help="also query with cold caches and during ingest")
    options = parser.parse_args()
    if options.shapes:
        options.parts = ""
    elif not (options.data / "loghub").is_dir():
        parser.error(f"{options.data} has no loghub/: name the data folder with --data")

    all_agree = True
    with tempfile.TemporaryDirectory(prefix="compare-") as scratch:
        options.work = (options.work or Path(scratch)).resolve()
        options.work.mkdir(exist_ok=True)

        @contextlib.contextmanager
        def both(part: str) -> Iterator[Servers]:
            with (
                Vigil(options.vigil, options.work / f"vigil-{part}", options.port) as vigil,
                VictoriaLogs(options.victorialogs, options.work / f"victoria-{part}", options.port + 3) as victoria,
            ):
                yield vigil, victoria

        named = [data_set for data_set in DATA_SETS if data_set.name in options.parts]
        for data_set in [*named, *map(of_shape, options.shapes)]:
            path, end = data_set.file(options)
            queries = [query for query in data_set.queries(end) if re.search(options.only, query.name)]
            with both(data_set.name) as servers:
                size = measure_ingest(servers, data_set, path, not options.no_streams, options.copies)
                all_agree &= measure_queries(servers, queries)
                if data_set in named:
                    measure_restart(servers, size)
                if options.conditions:
                    measure_cores(servers, queries)
                    measure_cold(servers, queries)
                    measure_during_ingest(servers, queries, data_set, path)
        if "requests" in options.parts and not shutil.which("wrk"):
            print("\nwrk is not installed, so requests were not measured")
        elif "requests" in options.parts:
            with both("requests") as servers:
                measure_requests(servers)
    return 0 if all_agree else 1


if __name__ == "__main__":
    sys.exit(main())
