"""The life of the guide's models on real nodes."""

import base64
import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import numpy as np
import pytest

from harness import EXAMPLE, FEATURES, WITH_RUNNER, Event, Node, as_lines, traffic, wait_until

GUIDE = (Path(__file__).parents[4] / "docs/guides/models.md").read_text()
EVENTS_PER_ROUND = 300


@pytest.fixture
def office(tmp_path: Path) -> Iterator[Node]:
    """Changes are made here. It has no runner."""
    with Node(tmp_path, "office", {}) as node:
        yield node


@pytest.fixture
def shop(office: Node) -> Iterator[Node]:
    """Events are scored here. It encrypts its data."""
    key = office.directory / "disk.key"
    key.touch(mode=0o600)
    key.write_text(office.run("encryption", "key"))
    settings = {**WITH_RUNNER, "storage": {"encryption": {"key_file": str(key)}}}
    with Node(office.directory, "shop", settings) as node:
        node.run("join", json.loads(office.run("invite", "--json"))["ticket"])
        wait_until("both are connected", lambda: office.attempt("sync", "shop", "--wait").returncode == 0)
        node.await_ready()
        yield node


def await_state(asked: Node, name: str, state: str) -> None:
    def has_state() -> bool:
        nodes = json.loads(asked.run("models", "show", "bots", "--json", exits=(0, 1, 6)))["nodes"]
        return any(node["name"] == name and node["state"] == state for node in nodes)

    wait_until(f"{name} is {state}", has_state)


def send(node: Node, label: str) -> list[Event]:
    node.run("ingest", "-", stdin=as_lines([{**event, "round": label} for event in traffic(EVENTS_PER_ROUND, label)]))
    stored = node.query(f"round:={label}")
    assert len(stored) == EVENTS_PER_ROUND
    return stored


def checked_scores(events: list[Event], model: Any, version: int, prefix: str = "model.bots") -> Any:
    rows = np.array([[event[name] for name in FEATURES] for event in events], dtype=np.float32)
    scores = [event[f"{prefix}.score"] for event in events]
    assert scores == pytest.approx(list(model.predict_proba(rows)[:, 1]), abs=1e-5)
    assert {event[f"{prefix}.version"] for event in events} == {version}
    return np.array(scores)


def files(node: Node) -> list[Path]:
    return list(node.data.glob("models/*"))


def deploy_linear(office: Node) -> dict[str, Any]:
    models = office.train()
    office.add("linear.onnx")
    await_state(office, "shop", "ready")
    office.run("models", "activate", "bots")
    await_state(office, "shop", "ready")
    return models


def test_the_guide_shows_the_training_script() -> None:
    assert (EXAMPLE / "train.py").read_text().split("\n\n", 1)[1] in GUIDE


def test_versions_are_compared_activated_and_rolled_back(office: Node, shop: Node) -> None:
    models = deploy_linear(office)
    assert "shop cannot load the model: the model takes 3 features, not 2" in office.refusal(
        "models", "add", "bots", "forest.onnx", "--features=a,b"
    )
    assert len(files(office)) == 1

    [rule] = re.findall(r"```yaml\n(title:.*?)```", GUIDE, re.DOTALL)
    (shop.directory / "bots.yml").write_text(rule)
    shop.run("rules", "import", "bots.yml", "--activate")
    office.add("forest.onnx")
    await_state(office, "shop", "ready")
    events = send(shop, "both")
    old = checked_scores(events, models["linear"], 1)
    new = checked_scores(events, models["forest"], 2, "model.bots.candidate")
    shop.run("ingest", "-", stdin='{"requests": 1}')
    report = json.loads(shop.run("models", "compare", "bots", "--json"))
    disputed = (old >= 0.5) != (new >= 0.5)
    assert (report["compared"], report["unscored"]) == (EVENTS_PER_ROUND, 1)
    assert (report["only_active"], report["only_candidate"]) == (
        sum(disputed & (old > new)),
        sum(disputed & (new > old)),
    )
    assert report["mean_difference"] == pytest.approx(abs(old - new).mean())
    worst = report["examples"][0]
    assert abs(worst["active"] - worst["candidate"]) == pytest.approx(abs(old - new)[disputed].max())
    assert len(shop.query(report["query"])) == sum(disputed)

    office.run("models", "activate", "bots")
    await_state(office, "shop", "ready")
    checked_scores(send(shop, "activated"), models["forest"], 2)
    office.run("models", "rollback", "bots")
    await_state(office, "shop", "ready")
    checked_scores(send(shop, "restored"), models["linear"], 1)
    # Events can overtake a rule that was just enabled, so more are sent.
    bots = as_lines(traffic(EVENTS_PER_ROUND, "rule"))

    def has_fired() -> bool:
        shop.run("ingest", "-", stdin=bots)
        return "Many bots" in shop.attempt("alerts").stdout

    wait_until("the rule has fired", has_fired)
    wait_until("the rollback is audited", lambda: office.query("event.action:=model.rollback", "--class=audit"))

    shop.run("export-config", "config", "--kind=models")
    [document] = shop.directory.glob("config/models/*")
    exported = document.read_text()
    document.write_text(exported.replace("seconds", "minutes"))
    refused = shop.attempt("apply", "config", "--yes")
    assert "so it cannot change" in refused.stdout + refused.stderr
    document.write_text(exported + "candidate: 2\n")
    shop.run("apply", "config", "--yes")

    secret = shop.directory / "secret"
    secret.touch(mode=0o600)
    secret.write_text(shop.run("token", "create", "boss", "--role=admin"))
    secret.write_text(shop.run("token", "create", "few", "--role=reader", "--filter=bot:true", "--token-file=secret"))
    scoped = json.loads(shop.run("models", "compare", "bots", "--json", "--token-file=secret"))
    assert scoped["compared"] == sum(event["bot"] for event in events)


def test_files_survive_restarts_are_repaired_and_are_deleted_everywhere(office: Node, shop: Node) -> None:
    models = deploy_linear(office)
    [copy] = files(shop)
    assert copy.read_text().startswith("encrypted ")
    shop.kill()
    shop.start()
    checked_scores(send(shop, "restarted"), models["linear"], 1)

    # The only other copy is a valid model, but not the one with this hash.
    shop.kill()
    copy.unlink()
    files(office)[0].write_bytes(base64.b64encode((office.directory / "forest.onnx").read_bytes()))
    shop.start()
    await_state(office, "shop", "failing")
    assert "the file of version 1 is missing" in shop.attempt("status").stdout
    assert "the file is missing" in office.refusal("models", "activate", "bots", "1")
    outcomes = {(event.get("model.bots.score"), event["model.bots.error"]) for event in send(shop, "lost")}
    assert outcomes == {(None, "the node lacks the model's file")}
    office.add("linear.onnx")
    await_state(office, "shop", "ready")
    checked_scores(send(shop, "repaired"), models["linear"], 1)

    shop.kill()
    assert "unreachable" in office.run("models", "delete", "bots", "--yes", exits=(6,))
    shop.start()
    await_state(office, "shop", "ready")
    await_state(office, "office", "no_runner")
    assert files(office) + files(shop) == []
    assert not any("model.bots.version" in event for event in send(shop, "deleted"))
