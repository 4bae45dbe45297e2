"""Measures the bytes that replication sends between two nodes, as a share of the events' JSON.

An edge node takes the events in while its peer is connected. Then a third node joins that peer and catches up.
The count is the UDP payload in both directions, so it includes QUIC, acknowledgements and the protocol's rounds.
"""

import argparse
import contextlib
import itertools
import json
import os
import selectors
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from pathlib import Path

from data_sets import DATA_SETS, DataSet, of_shape
from servers import Vigil

Address = tuple[str, int]

EVENTS = 2_000_000  # The generators spread this many over six hours. A run sends the first of them.
PORTS_PER_NODE = 4  # HTTP, peers, the bulk lane and the proxy.
SYNC_SECONDS = 300
BANDWIDTH = "1MiB"  # At the full speed of loopback, sockets overflow and packets are sent again.


class Proxy(threading.Thread):
    """Forwards datagrams to a port and back, and counts their bytes."""

    def __init__(self, port: int, target: int) -> None:
        super().__init__()
        self.bytes = 0
        self.stopped = threading.Event()
        self.target = ("127.0.0.1", target)
        self.selector = selectors.DefaultSelector()
        self.front = self.open(port, client=None)
        self.backs: dict[Address, socket.socket] = {}

    def open(self, port: int, client: Address | None) -> socket.socket:
        opened = socket.socket(type=socket.SOCK_DGRAM)
        opened.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 8 << 20)
        opened.bind(("127.0.0.1", port))
        self.selector.register(opened, selectors.EVENT_READ, client)
        return opened

    def run(self) -> None:
        while not self.stopped.is_set():
            for key, _ in self.selector.select(0.1):
                self.bytes += self.forward_reply(key.data) if key.data else self.forward_request()
        for opened in (self.front, *self.backs.values()):
            opened.close()

    def forward_request(self) -> int:
        datagram, client = self.front.recvfrom(65536)
        if client not in self.backs:
            self.backs[client] = self.open(0, client)
        return self.backs[client].sendto(datagram, self.target)

    def forward_reply(self, client: Address) -> int:
        return self.front.sendto(self.backs[client].recv(65536), client)


class Member(Vigil):
    """A node that its peers reach only through a counting proxy."""

    def __init__(self, program: str, folder: Path, port: int, profile: str) -> None:
        super().__init__(program, folder, port)
        self.profile = profile
        self.proxy = Proxy(port + 3, port + 1)

    def command(self) -> list[str | Path]:
        behind_proxy = [f"--advertise=127.0.0.1:{self.port + 3}", "--pull-transport=streams"]
        return [*super().command(), *behind_proxy, f"--bandwidth={BANDWIDTH}", f"--profile={self.profile}"]

    def start(self) -> float:
        self.proxy.start()
        return super().start()

    def stop(self) -> None:
        super().stop()
        self.proxy.stopped.set()
        self.proxy.join()

    def run(self, *arguments: str) -> bytes:
        command = [self.program, *arguments, f"--url=http://127.0.0.1:{self.port}"]
        return subprocess.run(command, check=True, capture_output=True).stdout

    def join(self, inviter: "Member") -> None:
        self.run("join", json.loads(inviter.run("invite", "--json"))["ticket"], "--wait")

    def wait_for(self, events: int) -> None:
        """Waits until this node's own disk has the events."""
        deadline = time.monotonic() + SYNC_SECONDS
        while json.loads(self.call("/v1/status"))["storage"]["events"] < events:
            if time.monotonic() > deadline:
                sys.exit(f"{self.folder.name} did not receive all events within {SYNC_SECONDS} seconds")
            time.sleep(0.1)


@contextlib.contextmanager
def counting(raw_bytes: int, sender: Member, receiver: Member) -> Iterator[None]:
    """Prints two cells: the traffic and the sender's CPU time while the block runs."""
    bytes_before = sender.proxy.bytes + receiver.proxy.bytes
    cpu_before = sender.cpu()
    yield
    sent = sender.proxy.bytes + receiver.proxy.bytes - bytes_before
    print(f" {100 * sent / raw_bytes:.1f} | {sender.cpu() - cpu_before:.2f} |", end="", flush=True)


def measure(options: argparse.Namespace, work: Path, data_set: DataSet, load: str) -> None:
    rate, batch = map(int, load.split("/"))
    bursts = data_set.events(options.data, EVENTS, int(time.time()))
    all_lines = (line for burst in bursts for line in burst.encode().splitlines(keepends=True))
    lines = list(itertools.islice(all_lines, rate * options.seconds))
    raw_bytes = sum(map(len, lines))
    ports = itertools.count(options.port, PORTS_PER_NODE)

    def member(name: str, profile: str = "full") -> Member:
        return Member(options.vigil, work / name, next(ports), profile)

    print(f"| {data_set.name} | {rate:,} | {batch:,} |", end="", flush=True)
    with member("hub") as hub:
        with member("edge", "edge") as edge:
            edge.join(hub)
            time.sleep(3)  # The traffic of joining ends.
            with counting(raw_bytes, edge, hub):
                begun = time.monotonic()
                for first in range(0, len(lines), batch):
                    time.sleep(max(0, begun + first / rate - time.monotonic()))
                    edge.call("/insert/jsonline", data_set.ingest, b"".join(lines[first : first + batch]))
                hub.wait_for(len(lines))
        hub.settle()
        with member("late") as late, counting(raw_bytes, hub, late):
            late.join(hub)
            late.wait_for(len(lines))
    print()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("vigil", type=os.path.abspath)
    parser.add_argument("--data", type=Path, required=True, help="the folder with the samples")
    parser.add_argument("--part", choices=[data_set.name for data_set in DATA_SETS], default="cluster")
    parser.add_argument("--shape", type=int, metavar="SEED", help="events of a random shape instead of the part")
    parser.add_argument(
        "--loads",
        nargs="+",
        default=["10000/2900", "1000/1000", "1000/250", "1000/100", "1000/20", "100/100"],
        metavar="RATE/BATCH",
        help="events per second, and per request",
    )
    parser.add_argument("--seconds", type=int, default=60, help="the duration of each load")
    parser.add_argument("--port", type=int, default=21200, help="the first of twelve ports")
    options = parser.parse_args()
    named = next(data_set for data_set in DATA_SETS if data_set.name == options.part)
    data_set = named if options.shape is None else of_shape(options.shape)

    print("| events | per second | per request | from the edge, % | CPU, s | catching up, % | CPU, s |")
    print("|---|--:|--:|--:|--:|--:|--:|")
    for load in options.loads:
        with tempfile.TemporaryDirectory(prefix="wire-") as work:
            measure(options, Path(work), data_set, load)


if __name__ == "__main__":
    main()
