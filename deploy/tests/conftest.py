"""Fixtures, and the option --full. Run these tests with scripts/test-deploy."""

import os
import socket
from collections.abc import Iterator
from pathlib import Path

import pytest

from harness import Processes, run
from machine import Machine
from network import Network, bridge


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--full", action="store_true", help="also run the slow tests, which need root")


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if not config.getoption("--full"):
        items[:] = [item for item in items if not item.get_closest_marker("full")]


@pytest.fixture(scope="session", autouse=True)
def _private_network() -> None:
    """The examples run with their real ports, so the tests must have a network of their own."""
    if any(name.startswith(("eth", "en", "wl")) for _, name in socket.if_nameindex()):
        pytest.exit("run scripts/test-deploy, which creates a network namespace", returncode=2)
    run("ip", "link", "set", "lo", "up")


@pytest.fixture
def processes(tmp_path: Path) -> Iterator[Processes]:
    with Processes(tmp_path) as started:
        yield started


@pytest.fixture
def network(processes: Processes) -> Iterator[Network]:
    with bridge(processes) as created:
        yield created


@pytest.fixture
def machines(network: Network) -> Iterator[list[Machine]]:
    created = [Machine(network, name) for name in ("site-a", "site-b", "site-c")]
    yield created
    for machine in created:
        machine.shut_down()


@pytest.fixture
def package() -> Path:
    return Path(os.environ["VIGIL_DEB"])
