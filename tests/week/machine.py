"""A Debian machine, booted with systemd from an overlay of the cached system."""

import os
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

from clock import FAKETIME
from network import SITES
from tools import SCRATCH, SHARED, SOURCES, attempt, output_of, run, start, wait_until

DISK_SIZE = "20G"


def own_control_groups() -> list[Path]:
    """Returns the groups of this process in the hierarchies in which systemd tracks its services."""
    root = Path("/sys/fs/cgroup")
    hierarchies = {"name=systemd": root / "systemd", "": root / "unified" if (root / "unified").exists() else root}
    memberships = (line.split(":", 2) for line in Path("/proc/self/cgroup").read_text().splitlines())
    return [hierarchies[kind] / path.lstrip("/") for _, kind, path in memberships if kind in hierarchies]


class Machine:
    def __init__(self, name: str) -> None:
        self.name = name
        self.directory = Path(tempfile.mkdtemp(prefix=f"{name}-", dir=SCRATCH))
        self.root = self.directory / "root"
        # Two instances of systemd in one group would take each other's services for their own.
        self.groups = [parent / self.directory.name for parent in own_control_groups()]
        self.container: subprocess.Popen[bytes] | None = None
        self.create_root()

    def create_root(self) -> None:
        upper, work = self.directory / "upper", self.directory / "work"
        for directory in (self.root, upper, work):
            directory.mkdir()
        layers = f"lowerdir={os.environ['WEEK_DEBIAN']},upperdir={upper},workdir={work}"
        run("mount", "-t", "overlay", "-o", layers, "overlay", self.root)
        # Each machine starts only the services that it has been given.
        for target in ("multi-user", "timers"):
            shutil.rmtree(self.root / f"etc/systemd/system/{target}.target.wants")
        self.write("/etc/hostname", self.name)
        self.write("/etc/hosts", (SHARED / "hosts").read_text())
        self.write("/etc/resolv.conf", "")
        self.write("/etc/machine-id", "")
        self.write("/etc/ssl/certs/ca-certificates.crt", (SHARED / "authority.crt").read_text())

    def add_disk(self, mount_point: str) -> Path:
        disk = self.directory / Path(mount_point).name
        image = disk.with_suffix(".ext4")
        disk.mkdir()
        run("mkfs.ext4", "-q", "-E", "lazy_journal_init=1", image, DISK_SIZE)
        run("mount", "-o", "loop,noinit_itable", image, disk)
        return disk

    def boot(self, *mount_points: str) -> None:
        """Boots with a new disk at each mount point."""
        modules = next(Path(os.environ["WEEK_OPENTELEMETRY"]).parent.glob("lib/*/site-packages"))
        options = ["--quiet", "--boot", "--register=no", "--keep-unit", "--console=passive", "--resolv-conf=off"]
        options += ["--timezone=off", "--link-journal=no", f"--machine={self.name}", f"--directory={self.root}"]
        options += [f"--bind={SHARED}:/week", f"--bind-ro={SOURCES}:/opt/week", f"--bind-ro={modules}:/opt/modules"]
        options += [f"--bind={self.add_disk(path)}:{path}" for path in mount_points]
        if self.name in SITES:
            options.append(f"--network-namespace-path=/run/netns/{self.name}")
        enter_groups = "".join(f"mkdir '{group}'; echo 0 >'{group}/cgroup.procs'; " for group in self.groups)
        self.container = start("sh", "-ec", enter_groups + 'exec systemd-nspawn "$@"', "sh", *options)
        wait_until(f"{self.name} has booted", lambda: self.init() and self.can("systemctl is-active multi-user.target"))

    def init(self) -> int | None:
        """Returns the process id of its systemd, while that runs."""
        if self.container is None:
            return None
        found = attempt("pgrep", "--parent", str(self.container.pid), "--exact", "systemd").stdout
        return int(found) if found else None

    def pull_plug(self) -> None:
        if self.container is None:
            return
        if init := self.init():
            os.kill(init, signal.SIGKILL)
        else:
            self.container.kill()
        # An interrupted command leaves an orphan to this process, and the machine cannot end until that is reaped.
        while self.container.poll() is None:
            os.wait()
        self.container = None
        for group in self.groups:
            for directory, _, _ in os.walk(group, topdown=False):
                Path(directory).rmdir()

    def attempt(self, script: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
        variables = ["PATH=/usr/local/bin:/usr/sbin:/usr/bin", "HOME=/root", "DEBIAN_FRONTEND=noninteractive"]
        enter = ["nsenter", f"--target={self.init()}", "--all", "env", "-i", *variables]
        return attempt(*enter, "bash", "-ec", script, stdin=stdin)

    def run(self, script: str, stdin: str = "") -> str:
        return output_of(self.attempt(script, stdin))

    def can(self, script: str) -> bool:
        return self.attempt(script).returncode == 0

    def write(self, path: str, text: str) -> None:
        file = self.root / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

    def copy(self, name: str, path: str) -> None:
        self.write(path, (SOURCES / "files" / name).read_text())

    def fake_time_of(self, service: str) -> None:
        variables = "".join(f"Environment={name}={value}\n" for name, value in FAKETIME.items())
        self.write(f"/etc/systemd/system/{service}.service.d/time.conf", f"[Service]\n{variables}")
