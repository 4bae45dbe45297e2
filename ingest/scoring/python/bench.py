"""Measures the guide's models on a real node, from an HTTP request until its scored events are on disk."""

import http.client
import statistics
import tempfile
import time
from pathlib import Path

from harness import WITH_RUNNER, Node, as_lines, traffic

BATCH_EVENTS = 500
SECONDS = 10


def measure(node: Node, body: bytes) -> list[float]:
    """Sends one request at a time, and returns the duration of each in seconds."""
    connection = http.client.HTTPConnection(node.url.removeprefix("http://"))
    durations = []
    end = time.monotonic() + SECONDS
    while (began := time.monotonic()) < end:
        connection.request("POST", "/v1/ingest", body, {"content-type": "application/x-ndjson"})
        response = connection.getresponse()
        answer = response.read()
        assert response.status == 200, answer
        durations.append(time.monotonic() - began)
    connection.close()
    return durations


def main() -> None:
    body = as_lines(traffic(BATCH_EVENTS, "benchmark")).encode()
    with tempfile.TemporaryDirectory() as directory, Node(Path(directory), "bench", WITH_RUNNER) as node:
        for version, name in enumerate(node.train(), start=1):
            node.add(f"{name}.onnx")
            node.run("models", "activate", "bots", exits=(0,))
            durations = measure(node, body)
            [scored] = node.query(f"model.bots.version:={version} model.bots.score:* | stats count() as events")
            assert scored["events"] == len(durations) * BATCH_EVENTS, scored
            percentiles = statistics.quantiles(durations, n=100, method="inclusive")
            print(
                f"{name}: {scored['events'] / sum(durations):,.0f} predictions/s; a request of {BATCH_EVENTS} takes "
                f"{percentiles[49] * 1000:.0f} ms (median), {percentiles[98] * 1000:.0f} ms (p99), "
                f"{max(durations) * 1000:.0f} ms (longest)"
            )


if __name__ == "__main__":
    main()
