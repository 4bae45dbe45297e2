"""Renders user data with OpenTofu, checks it with cloud-init's schema, and carries it out on three machines."""

import hashlib
import json
import secrets
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from harness import DEPLOY, PATIENCE_SECONDS, TOOLS, VIGIL, assert_one_cluster, assert_signs_in, attempt, run
from machine import Machine
from network import GATEWAY, Network

NAMES = ["site-a", "site-b", "site-c"]
PASSWORD = secrets.token_hex(16)
TOKEN = f"vigil_token_{secrets.token_hex(32)}"
VARIABLES = {
    "nodes": {name: f"{name}.example.com" for name in NAMES},
    "founder": "site-b",
    "package_url": f"http://{GATEWAY}:8000/vigil.deb",
    "package_sha256": "0" * 64,
    "join_secret": secrets.token_hex(32),
    "admin_password": PASSWORD,
    "tokens": {"test": {"role": "operator", "secret": TOKEN}},
    "settings": {"storage": {"max_disk": "1GiB"}, "peers": {"bandwidth": "10MiB"}},
}


def apply(directory: Path, **changes: object) -> subprocess.CompletedProcess[str]:
    module = shutil.copytree(DEPLOY / "opentofu", directory / "module")
    (module / "terraform.tfvars.json").write_text(json.dumps(VARIABLES | changes))
    return attempt("tofu", "apply", "-auto-approve", "-no-color", cwd=module)


def user_data(directory: Path, **changes: object) -> dict[str, str]:
    result = apply(directory, **changes)
    assert result.returncode == 0, result.stderr
    assert PASSWORD not in result.stdout
    return json.loads(run("tofu", "output", "-json", "user_data", cwd=directory / "module"))


def test_the_user_data_is_valid(tmp_path: Path) -> None:
    run("tofu", "fmt", "-check", "-diff", DEPLOY / "opentofu")
    rendered = user_data(tmp_path)
    assert [name for name in NAMES if PASSWORD in rendered[name] or TOKEN in rendered[name]] == ["site-b"]

    debian = TOOLS / "debian/root/usr"
    for name in ("site-a", "site-b"):
        (tmp_path / "user-data").write_text(rendered[name])
        check = ["/usr/bin/python3", debian / "bin/cloud-init", "schema", "--config-file", tmp_path / "user-data"]
        assert "Valid" in run(*check, env={"PYTHONPATH": str(debian / "lib/python3/dist-packages")})

        files = {Path(file["path"]).name: file["content"] for file in yaml.safe_load(rendered[name])["write_files"]}
        (tmp_path / "vigil.yaml").write_text(files["vigil.yaml"])
        run(VIGIL, "config", "check", tmp_path / "vigil.yaml")
        assert yaml.safe_load(files["vigil.yaml"])["peers"] == {
            "bandwidth": "10MiB",
            "advertise": f"{name}.example.com:7701",
        }


def test_machines_can_fetch_their_secrets_themselves(tmp_path: Path) -> None:
    rendered = user_data(tmp_path, secret_command='echo "the $1"', join_secret=None, admin_password=None, tokens={})
    for name, expected in [("site-a", ["join-secret"]), ("site-b", ["admin-password", "join-secret", "tokens"])]:
        staging = tmp_path / name
        (staging / "secrets").mkdir(parents=True)
        for file in yaml.safe_load(rendered[name])["write_files"]:
            (staging / Path(file["path"]).relative_to("/run/vigil-setup")).write_text(file["content"])
        # The script ends at the download, before it installs anything.
        assert attempt("sh", staging / "install.sh", (tmp_path / "missing.deb").as_uri(), "0" * 64).returncode != 0
        fetched = {file.name: file.read_text() for file in (staging / "secrets").iterdir()}
        assert fetched == {secret: f"the {secret}\n" for secret in expected}


def test_secrets_in_variables_are_warned_of(tmp_path: Path) -> None:
    assert "secrets are in the state" in apply(tmp_path / "plain").stdout
    assert "Set either secret_command" in apply(tmp_path / "both", secret_command="true").stderr


def test_an_unknown_founder_is_refused(tmp_path: Path) -> None:
    assert "The founder must be one of the nodes." in apply(tmp_path, founder="site-z").stderr


def test_settings_cannot_replace_those_for_joining(tmp_path: Path) -> None:
    assert "The module sets join" in apply(tmp_path, settings={"join": {"founder": "site-a"}}).stderr


@pytest.mark.full
def test_three_machines_form_a_cluster(
    network: Network, machines: list[Machine], package: Path, tmp_path: Path
) -> None:
    (tmp_path / "vigil.deb").symlink_to(package)
    network.processes.start("downloads", sys.executable, "-m", "http.server", "--bind", GATEWAY, "8000")
    rendered = user_data(tmp_path, package_sha256=hashlib.sha256(package.read_bytes()).hexdigest())

    boots = []
    for machine in machines:
        config = yaml.safe_load(rendered[machine.name])
        for file in config["write_files"]:
            machine.run("install", "-D", "-m", file["permissions"], "/dev/stdin", file["path"], stdin=file["content"])
        (command,) = config["runcmd"]
        tampered = attempt(*machine.host.enter(), *command[:-1], "0" * 64)
        assert tampered.returncode != 0
        assert "did NOT match" in tampered.stderr
        boots.append(network.processes.start(machine.name, *machine.host.enter(), *command))
    assert [boot.wait(PATIENCE_SECONDS) for boot in boots] == [0, 0, 0]

    nodes = [machine.node(TOKEN) for machine in machines]
    assert_one_cluster(nodes, NAMES)
    assert_signs_in(nodes[0], "admin", PASSWORD)
    for machine in machines:
        machine.assert_secrets_are_private()
