"""Renders the compose file with Docker Compose, and runs its services as plain processes."""

import json
import shutil
from pathlib import Path

from harness import DEPLOY, assert_one_cluster, assert_signs_in, eventually, run
from network import Container, Network


def test_three_services_form_a_cluster(network: Network, tmp_path: Path) -> None:
    project = shutil.copytree(DEPLOY / "compose", tmp_path / "compose", ignore=shutil.ignore_patterns("secrets"))
    run(project / "create-secrets")
    token = (project / "secrets/admin.token").read_text()
    edited_tokens = (project / "secrets/tokens").read_text() + f"grafana reader {'a1' * 16}\n"
    (project / "secrets/tokens").write_text(edited_tokens)
    run(project / "create-secrets")
    assert (project / "secrets/admin.token").read_text() == token
    assert (project / "secrets/tokens").read_text() == edited_tokens
    assert (project / "secrets").stat().st_mode & 0o077 == 0

    model = json.loads(run("docker-compose", "config", "--format", "json", env={"IMAGE": "vigil"}, cwd=project))
    containers = {}
    for name, service in model["services"].items():
        container = Container([name], ["up"], service["environment"])
        for volume in service["volumes"]:
            container.writable[volume["target"]] = tmp_path / volume["source"]
            container.writable[volume["target"]].mkdir()
        for secret in service["secrets"]:
            container.read_only[secret["target"]] = Path(model["secrets"][secret["source"]]["file"])
        container.start(network)
        containers[name] = container

    for name, container in containers.items():
        kind, *check = model["services"][name]["healthcheck"]["test"]
        assert kind == "CMD", "the image has no shell"
        eventually(f"{name} is healthy", lambda c=container, check=check: c.succeeds(check))
    nodes = [container.node(token) for container in containers.values()]
    assert_one_cluster(nodes, ["vigil-1", "vigil-2", "vigil-3"])
    assert_signs_in(nodes[2], "admin", (project / "secrets/admin-password").read_text())
    nodes[1].with_token((project / "secrets/ingest.token").read_text()).ingest("with the writer's token")
