"""Runs the playbook with the example inventory against three machines."""

import json
import re
import secrets
import shlex
import subprocess
from pathlib import Path

import pytest

from harness import DEPLOY, TOOLS, assert_one_cluster, assert_signs_in, attempt, run
from machine import Machine, next_version

PLAYBOOK = ["ansible-playbook", "-i", DEPLOY / "ansible/inventory.example.yml", DEPLOY / "ansible/site.yml"]
VAULT = {
    "vault_join_secret": secrets.token_hex(32),
    "vault_admin_password": secrets.token_hex(32),
    "vault_ansible_token": f"vigil_token_{secrets.token_hex(32)}",
    "vault_ingest_token": f"vigil_token_{secrets.token_hex(32)}",
}


def test_the_playbook_is_valid() -> None:
    run(*PLAYBOOK, "--syntax-check")


def interpreter_on(machine: Machine, directory: Path) -> Path:
    """Ansible connects locally, and this script runs its modules on the machine."""
    script = directory / f"python-{machine.name}"
    modules = TOOLS / "debian/root/usr/lib/python3/dist-packages"
    script.write_text(
        f'#!/bin/sh\nPYTHONPATH={modules} exec {shlex.join(machine.host.enter())} /usr/bin/python3 "$@"\n'
    )
    script.chmod(0o755)
    return script


@pytest.mark.full
def test_installation_and_rolling_upgrade(machines: list[Machine], package: Path, tmp_path: Path) -> None:
    hosts = {each.name: {"ansible_python_interpreter": str(interpreter_on(each, tmp_path))} for each in machines}

    def play(package: Path, *options: str) -> subprocess.CompletedProcess[str]:
        (tmp_path / "local.json").write_text(json.dumps({"vigil": {"hosts": hosts}}))
        variables = VAULT | {"vigil_package": str(package), "ansible_become": False}
        (tmp_path / "variables.json").write_text(json.dumps(variables))
        flags = ["-i", tmp_path / "local.json", "-e", f"@{tmp_path}/variables.json", "-c", "local", "--diff", "-v"]
        result = attempt(
            *PLAYBOOK, *flags, *options, env={"ANSIBLE_PIPELINING": "1", "ANSIBLE_REMOTE_TMP": str(tmp_path)}
        )
        print(result.stdout, result.stderr)
        assert not any(secret in result.stdout + result.stderr for secret in VAULT.values())
        return result

    nodes = [machine.node(VAULT["vault_ansible_token"]) for machine in machines]
    names = [machine.name for machine in machines]
    assert play(package).returncode == 0
    assert_one_cluster(nodes, names)
    assert_signs_in(nodes[2], "admin", VAULT["vault_admin_password"])
    nodes[1].with_token(VAULT["vault_ingest_token"]).ingest("before the upgrade")
    for machine in machines:
        machine.assert_secrets_are_private()
    first_processes = [machine.process_id() for machine in machines]

    assert re.findall(r"changed=(\d+) +unreachable=0 +failed=0", play(package).stdout) == ["0", "0", "0"]

    # These settings are valid, but the second node cannot start with them.
    upgrade = next_version(package, tmp_path)
    hosts["site-b"] |= {"vigil_settings": {"data_dir": "/proc/none"}, "vigil_wait_seconds": 2}
    assert play(upgrade).returncode != 0
    assert [machine.package_version().endswith("+next") for machine in machines] == [True, True, False]
    assert machines[2].process_id() == first_processes[2]

    # While one host is down, no other is restarted, even for new settings. The broken one is repaired alone.
    del hosts["site-b"]["vigil_settings"], hosts["site-b"]["vigil_wait_seconds"]
    hosts["site-a"] |= {"vigil_settings": {"storage": {"max_disk": "1GiB"}}}
    healthy_process = machines[0].process_id()
    assert "--limit=site-b" in play(upgrade).stdout
    assert machines[0].process_id() == healthy_process
    assert play(upgrade, "--limit=site-b").returncode == 0
    assert play(upgrade).returncode == 0
    assert all(machine.package_version().endswith("+next") for machine in machines)
    assert not {machine.process_id() for machine in machines} & set(first_processes)
    assert_one_cluster(nodes, names)
    assert all(len(node.rows('"before the upgrade"')) == 1 for node in nodes)
