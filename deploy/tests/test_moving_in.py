"""Imports the history of a real Prometheus, scrapes its protobuf, and lints the node's own metrics."""

import json
import time

from harness import DEPLOY, VIGIL, Node, Processes, attempt, eventually, run, start_node

ADDRESS = "127.0.0.1:7775"
DAY = 86400


def start_prometheus(processes: Processes, *flags: str) -> Node:
    (processes.directory / "prometheus.yml").write_text("global: {external_labels: {site: berlin}}")
    paths = ["--config.file=prometheus.yml", "--storage.tsdb.path=samples"]
    processes.start("prometheus", "prometheus", f"--web.listen-address={ADDRESS}", *paths, *flags)
    prometheus = Node(f"http://{ADDRESS}")
    eventually("Prometheus is ready", lambda: prometheus.request("/-/ready"))
    return prometheus


def test_backfill_copies_every_sample_once(processes: Processes) -> None:
    midnight = (int(time.time()) // DAY - 2) * DAY
    series = [f'orders{{path="/a|b.({number})"}}' for number in range(250)] + ["orders", 'load{site="paris"}']
    lines = [f"{name} {step / 7} {midnight + step * 60}\n" for name in series for step in range(-10, 10)]
    (processes.directory / "history").write_text("".join(lines) + "# EOF\n")
    run("promtool", "tsdb", "create-blocks-from", "openmetrics", "history", "samples", cwd=processes.directory)
    prometheus = start_prometheus(processes, "--storage.remote.read-sample-limit=700")
    node = start_node(processes, "node", 7770)

    summary = json.loads(run(VIGIL, "backfill", prometheus.url, "--url", node.url, "--json", cwd=processes.directory))
    assert summary["samples"] == len(lines)
    query = '{__name__=~"orders|load"}[5d]'
    copied = node.prometheus("query", query=query)["result"]
    assert len(copied) == len(series)
    for original in prometheus.prometheus("query", query=query)["result"]:
        assert {"metric": {"site": "berlin"} | original["metric"], "values": original["values"]} in copied


def test_protobuf_yields_the_same_series_as_text(processes: Processes) -> None:
    start_prometheus(processes)
    jobs = [
        {"job_name": protocol, "scrape_protocols": [protocol], "static_configs": [{"targets": [ADDRESS]}]}
        for protocol in ("PrometheusProto", "PrometheusText0.0.4")
    ]
    settings = {"scrape": {"global": {"scrape_interval": "1s"}, "scrape_configs": jobs}}
    (processes.directory / "vigil.yaml").write_text(json.dumps(settings))
    node = start_node(processes, "node", 7770)

    def series(job: str) -> set[str]:
        found = node.prometheus("query", query=f'{{job="{job}"}}')["result"]
        return {json.dumps(each["metric"] | {"job": ""}) for each in found}

    eventually("protobuf is scraped", lambda: len(series("PrometheusProto")) > 100)
    eventually("both have the same series", lambda: series("PrometheusProto") == series("PrometheusText0.0.4"))


def test_promtool_accepts_the_metrics_of_a_node(processes: Processes) -> None:
    node = start_node(processes, "node", 7770)
    run("promtool", "check", "metrics", stdin=node.request("/metrics").decode())


def test_promtool_objects_only_to_released_names_among_the_metrics_of_all_features() -> None:
    text = ""
    for row in (DEPLOY.parent / "docs/reference/node-metrics.md").read_text().splitlines():
        if row.startswith("| `"):
            name, kind = (cell.strip(" `") for cell in row.split("|")[1:3])
            suffix = "_count" if kind == "histogram" else ""
            text += f"# HELP {name} Help.\n# TYPE {name} {kind}\n{name}{suffix} 1\n"
    objections = attempt("promtool", "check", "metrics", stdin=text).stderr.splitlines()
    released = {"vigil_audit_scrub_total", "vigil_peer_silent_ms", "vigil_source_lag_ms"}
    assert {line.split()[0] for line in objections} == released
