"""A bridge with hosts on it. Each host is a network namespace with one address, and all share a hosts file."""

import itertools
import os
import re
import signal
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path

from harness import DEPLOY, PATIENCE_SECONDS, VIGIL, Node, Processes, attempt, children, eventually, kill, run

GATEWAY = "10.88.0.1"
IMAGE_VARIABLES = dict(re.findall(r"^ENV (\w+)=(.*)", (DEPLOY.parent / "Containerfile").read_text(), re.MULTILINE))
HOST_NUMBERS = itertools.count(2)


@dataclass
class Host:
    address: str
    # The process that keeps the host's namespaces alive.
    holder: subprocess.Popen[bytes]

    def enter(self) -> list[str]:
        """The prefix of a command that runs on this host."""
        return ["nsenter", f"--target={self.holder.pid}", "--net", "--mount"]


class Network:
    def __init__(self, processes: Processes) -> None:
        self.processes = processes
        self.hosts_file = processes.directory / "hosts"
        self.addresses = {"localhost": "127.0.0.1"}

    def add_host(self, *names: str) -> Host:
        """Creates a host with a new address, to which `names` resolve from now on."""
        number = next(HOST_NUMBERS)
        holder = self.processes.start("host", "unshare", "--net", "--mount", "sleep", "infinity")
        eventually("the namespaces exist", lambda: Path(f"/proc/{holder.pid}/comm").read_text() == "sleep\n")
        host = Host(f"10.88.0.{number}", holder)
        run("ip", "link", "add", f"veth{number}", "type", "veth", "peer", "name", "eth0", "netns", str(holder.pid))
        run("ip", "link", "set", f"veth{number}", "master", "bridge0", "up")
        inside = f"""link set lo up
            link set eth0 up
            address add {host.address}/24 dev eth0
            route add default via {GATEWAY}
        """
        run(*host.enter(), "ip", "-batch", "-", stdin=inside)
        self.addresses |= dict.fromkeys(names, host.address)
        self.hosts_file.write_text("".join(f"{address} {name}\n" for name, address in self.addresses.items()))
        return host


@contextmanager
def bridge(processes: Processes) -> Iterator[Network]:
    run("ip", "link", "add", "bridge0", "up", "type", "bridge")
    run("ip", "address", "add", f"{GATEWAY}/24", "dev", "bridge0")
    try:
        yield Network(processes)
    finally:
        run("ip", "link", "delete", "bridge0")


@dataclass
class Container:
    """Stands in for the image: the program and its libraries on a read-only root, run without capabilities."""

    names: list[str]
    arguments: list[str]
    variables: dict[str, str]
    user: int = 65532
    writable: dict[str, Path] = field(default_factory=dict)
    read_only: dict[str, Path] = field(default_factory=dict)

    def start(self, network: Network) -> None:
        """Starts the container, with another address each time."""
        self.network = network
        self.host = network.add_host(*self.names)
        self.process = network.processes.start(self.names[0], *self.sandbox(), "/usr/bin/vigil", *self.arguments)

    def kill(self) -> None:
        kill(self.process)
        kill(self.host.holder)

    def stop(self) -> None:
        """Asks the program to end, as a kubelet does first."""
        for child in children(self.process):
            os.kill(child, signal.SIGTERM)
        self.process.wait(PATIENCE_SECONDS)
        self.host.holder.kill()

    def succeeds(self, command: list[str]) -> bool:
        return attempt(*self.sandbox(), *command).returncode == 0

    def node(self, token: str | None = None) -> Node:
        return Node(f"http://{self.host.address}:8080", token)

    def sandbox(self) -> list[str | Path]:
        command: list[str | Path] = [*self.host.enter(), "bwrap", "--die-with-parent", "--unshare-pid", "--as-pid-1"]
        command += ["--unshare-user", "--uid", str(self.user), "--gid", str(self.user), "--cap-drop", "ALL"]
        command += ["--proc", "/proc", "--dev", "/dev", "--unsetenv", "HOME", "--chdir", "/"]
        libraries = {path: Path(path) for path in re.findall(r"(/\S+) \(0x", run("ldd", VIGIL))}
        image = libraries | {"/usr/bin/vigil": Path(VIGIL), "/etc/hosts": self.network.hosts_file}
        for target, source in (image | self.read_only).items():
            command += ["--ro-bind", source, target]
        for target, source in self.writable.items():
            command += ["--bind", source, target]
        for name, value in (IMAGE_VARIABLES | self.variables).items():
            command += ["--setenv", name, value]
        return [*command, "--remount-ro", "/"]
