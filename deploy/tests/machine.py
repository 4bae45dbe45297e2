"""A Debian machine for tests that install the package: a host whose changes to the system go to an overlay."""

import re
from pathlib import Path

from harness import Node, attempt, run
from network import Network


class Machine:
    def __init__(self, network: Network, name: str) -> None:
        self.name = name
        self.host = network.add_host(f"{name}.example.com")
        for directory in ("etc", "usr", "var"):
            upper, work = (network.processes.directory / name / f"{directory}-{use}" for use in ("upper", "work"))
            upper.mkdir(parents=True)
            work.mkdir()
            layers = f"lowerdir=/{directory},upperdir={upper},workdir={work}"
            self.run("mount", "-t", "overlay", "overlay", "-o", layers, f"/{directory}")
        self.run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", "/run")
        self.run("mount", "--bind", network.hosts_file, "/etc/hosts")
        self.run("install", Path(__file__).with_name("systemctl.py"), "/usr/bin/systemctl")

    def run(self, *command: str | Path, stdin: str = "") -> str:
        return run(*self.host.enter(), *command, stdin=stdin)

    def node(self, token: str) -> Node:
        return Node(f"https://{self.host.address}:8080", token)

    def process_id(self) -> str:
        return self.run("cat", "/run/vigil.pid")

    def package_version(self) -> str:
        return self.run("dpkg-query", "--show", "--showformat=${Version}", "vigil")

    def assert_secrets_are_private(self) -> None:
        assert not self.run("find", "/etc/vigil/secrets", "/etc/vigil/vigil.yaml", "-perm", "/o+r")

    def shut_down(self) -> None:
        self.run("systemctl", "stop", "vigil")
        print(f"--- {self.name}\n{attempt(*self.host.enter(), 'tail', '-n30', '/var/log/vigil.log').stdout}")


def next_version(package: Path, directory: Path) -> Path:
    """Repacks the package with a higher version."""
    run("dpkg-deb", "--raw-extract", package, directory / "next")
    control = directory / "next/DEBIAN/control"
    control.write_text(re.sub(r"^(Version: .*)", r"\1+next", control.read_text(), flags=re.MULTILINE))
    run("dpkg-deb", "-Znone", "--build", directory / "next", directory / "next.deb")
    return directory / "next.deb"
