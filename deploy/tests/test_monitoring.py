"""Checks the alert rules and the dashboard with promtool, and against a Prometheus that scrapes real nodes."""

import json
import re
import shutil
import urllib.parse
from typing import Any

import yaml

from harness import DEPLOY, VIGIL, Node, Processes, eventually, run, start_node

RULES = yaml.safe_load((DEPLOY / "prometheus/alerts.yml").read_text())["groups"][0]["rules"]
DASHBOARD = json.loads((DEPLOY / "grafana/vigil.json").read_text())


def test_every_alert_fires_in_its_unit_test() -> None:
    run("promtool", "test", "rules", DEPLOY / "prometheus/alerts.test.yml")
    tests = yaml.safe_load((DEPLOY / "prometheus/alerts.test.yml").read_text())["tests"]
    firing = {case["alertname"] for test in tests for case in test["alert_rule_test"] if case["exp_alerts"]}
    assert firing == {rule["alert"] for rule in RULES}


def start_prometheus(processes: Processes, nodes: list[Node], token: str) -> Node:
    settings = yaml.safe_load((DEPLOY / "prometheus/prometheus.yml").read_text())
    targets = [node.url.removeprefix("http://") for node in nodes]
    settings["scrape_configs"][0] |= {
        "scheme": "http",
        "scrape_interval": "1s",
        "static_configs": [{"targets": targets}],
    }
    (processes.directory / "prometheus.yml").write_text(yaml.safe_dump(settings))
    (processes.directory / "vigil.token").write_text(token)
    shutil.copy(DEPLOY / "prometheus/alerts.yml", processes.directory)
    flags = ["--config.file=prometheus.yml", "--storage.tsdb.path=samples", "--web.listen-address=127.0.0.1:9090"]
    processes.start("prometheus", "prometheus", *flags)
    return Node("http://127.0.0.1:9090")


def test_alerts_and_panels_use_what_real_nodes_report(processes: Processes) -> None:
    first, second = start_node(processes, "first", 8080), start_node(processes, "second", 8090)
    ticket = run(VIGIL, "invite", "-q", "--url", first.url)
    run(VIGIL, "join", "-", "--wait", "--url", second.url, stdin=ticket)
    admin = processes.directory / "admin.token"
    admin.touch(0o600)
    admin.write_text(run(VIGIL, "token", "create", "admin", "--role", "admin", "--url", first.url))
    token = run(VIGIL, "token", "create", "prometheus", "--role", "operator", "--url", first.url, "--token-file", admin)
    first.token = token.strip()
    first.ingest("an event")
    eventually("a request has failed", lambda: "401" in run("curl", "-si", f"{first.url}/v1/status"))
    prometheus = start_prometheus(processes, [first, second], token)

    def series(expression: str) -> list[Any]:
        response = prometheus.request("/api/v1/query?" + urllib.parse.urlencode({"query": expression}))
        return json.loads(response)["data"]["result"]

    eventually("both nodes are scraped twice", lambda: len(series("rate(vigil_queries_total[1m])")) == 2)

    for rule in RULES:
        assert not series(rule["expr"]), f"{rule['alert']} fires on a healthy cluster"
        metrics = re.findall(r"\b(?:up\b|vigil_\w+|process_\w+)", rule["expr"])
        labels = set(re.findall(r"\$labels\.(\w+)", rule["annotations"]["summary"]))
        assert metrics
        for metric in metrics:
            assert any(labels <= found["metric"].keys() for found in series(metric)), f"{metric} with {labels}"

    variables = {"$job": "vigil", "$instance": ".*", "$__rate_interval": "1m"}
    for panel in DASHBOARD["panels"]:
        for target in panel["targets"]:
            found = series(re.sub(r"\$\w+", lambda name: variables[name[0]], target["expr"]))
            labels = set(re.findall(r"{{(\w+)}}", target.get("legendFormat", "")))
            assert found, f"{panel['title']} is empty"
            assert labels <= found[0]["metric"].keys(), panel["title"]
