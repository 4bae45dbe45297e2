"""Renders the page of a node's own metrics.

A node reports many metrics only while their feature is in use, so they are read from the calls in the sources. What a
new node really serves is compared with them, which shows when a call has a form that this module does not know.
"""

import http.client
import json
import re
import subprocess
import tempfile
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

SOURCE_FOLDERS = ("api/src", "node/runtime/src")
START_SECONDS = 120

STRING = r'"((?:[^"\\]|\\.)*)"'
# A metric's name and help, as the arguments of a call or as a row of a table that a loop reports.
NAME_AND_HELP = re.compile(rf'(?<=\()\s*"((?:vigil|process)_\w+)",\s*(?:{STRING}|(\w+)),')
# The method that reports a metric, and its third argument.
CALL = re.compile(
    rf"\b(labelled_)?(gauge|counter|histogram)\(\s*(?:{STRING}|name),\s*(?:{STRING}|\w+),\s*(?P<third>&\[.*?\]|&?\w+)?",
    re.DOTALL,
)

INTRODUCTION = """\
Every node serves these metrics about itself at `/metrics`, in Prometheus's text format, to a token with the role
`operator`. Those of a feature appear once the feature is in use. Counters start at zero when the process starts.

[Alert rules and a dashboard](../operations/deploy.md#prometheus-and-grafana) for them are included, and
[resource usage](../operations/monitoring.md) says which to watch. Some names use
[older terms](../concepts/glossary.md#released-names).
To store the metrics of other programs, see [Metrics](../guides/metrics.md).
"""


@dataclass(frozen=True)
class Metric:
    kind: str
    help: str
    labels: frozenset[str]


def value_of(variable: str, preceding: str) -> str:
    """Returns the expression of the last `let` of this variable."""
    values = re.findall(rf'\blet {variable} =\s*((?:"(?:[^"\\]|\\.)*"|[^";])*);', preceding, re.DOTALL)
    if not values:
        raise SystemExit(f"a metric uses `{variable}`, which no `let` in its file defines")
    return values[-1]


def label_names(expression: str, preceding: str) -> frozenset[str]:
    if not expression.startswith("&["):
        expression = value_of(expression.lstrip("&"), preceding)
    pairs = [value_of(variable, preceding) for variable in re.findall(r"\b\w+_label\b", expression)]
    return frozenset(re.findall(r'\(\s*"(\w+)",', " ".join([expression, *pairs])))


def declared_in(source: str) -> Iterator[tuple[str, Metric]]:
    calls = list(CALL.finditer(source))
    for declaration in NAME_AND_HELP.finditer(source):
        name, literal, variable = declaration.groups()
        call = next((call for call in calls if call.end() > declaration.start()), None)
        if call is None:
            continue
        labelled, kind = call[1], call[2]
        help_text = literal or value_of(variable, source[: declaration.start()]).strip('"')
        has_labels = labelled or kind == "histogram"
        labels = label_names(call["third"], source[: call.start()]) if has_labels else frozenset()
        yield name, Metric(kind, re.sub(r"\\\n\s*", "", help_text), labels)


def get_metrics(address: str) -> str | None:
    connection = http.client.HTTPConnection(address, timeout=START_SECONDS)
    try:
        connection.request("GET", "/metrics")
        response = connection.getresponse()
        return response.read().decode() if response.status == http.client.OK else None
    except ConnectionError:
        return None
    finally:
        connection.close()


def served_by_a_new_node(program: Path) -> dict[str, str]:
    """Returns the type of each metric by its name."""
    addresses = ["--http", "127.0.0.1:0", "--listen", "127.0.0.1:0"]
    with tempfile.TemporaryDirectory() as directory:
        settings = Path(directory, "vigil.yaml")
        settings.touch()
        command = [program, "up", "--json", "--config", settings, "--data-dir", Path(directory, "data"), *addresses]
        with subprocess.Popen(command, env={}, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as node:
            deadline = time.monotonic() + START_SECONDS
            try:
                started = node.stdout.readline() if node.stdout else ""
                while started and node.poll() is None and time.monotonic() < deadline:
                    if text := get_metrics(json.loads(started)["http"]):
                        return dict(re.findall(r"^# TYPE (\w+) (\w+)", text, re.MULTILINE))
                    time.sleep(0.1)
            finally:
                node.kill()
            raise SystemExit(f"the node served no metrics: {node.communicate()[1]}")


def page(program: Path, repository: Path) -> str:
    declared: dict[str, Metric] = {}
    for folder in SOURCE_FOLDERS:
        for path in sorted((repository / folder).rglob("*.rs")):
            declared.update(declared_in(path.read_text("utf-8")))
    for name, kind in served_by_a_new_node(program).items():
        if name not in declared or kind not in (declared[name].kind, "untyped"):
            raise SystemExit(f"a node serves the {kind} {name}, but no call with its name and help was found")

    rows = []
    for name, metric in sorted(declared.items()):
        labels = ", ".join(f"`{label}`" for label in sorted(metric.labels))
        rows.append(f"| `{name}` | {metric.kind} | {labels} | {metric.help} |\n")
    return f"{INTRODUCTION}\n| metric | type | labels | meaning |\n|---|---|---|---|\n{''.join(rows)}"
