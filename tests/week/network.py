"""A bridge that stands for the internet, and a slow, lossy uplink to it for each site."""

from tools import SCRATCH, SHARED, run, start, wait_until

OFFICE = "10.77.0.1"
SITES = {"site-a": "10.77.0.11", "site-b": "10.77.0.12", "site-c": "10.77.0.13"}
NAMES = SITES | {"office": OFFICE, "ntfy": OFFICE, "s3": OFFICE, "shop": SITES["site-a"]}
# Of each uplink, in each direction. A round trip between two sites has them four times.
DELAY_MS = "10+2"
LOSS_PERCENT = "0.5"


def create_internet() -> None:
    # The names of the namespaces are files in /run, which the real machine should not see.
    run("mount", "-t", "tmpfs", "tmpfs", "/run")
    commands = f"""link set lo up
        link add internet address 02:00:00:00:00:01 up type bridge
        address add {OFFICE}/24 dev internet
    """
    run("ip", "-batch", "-", stdin=commands)
    entries = "".join(f"{address} {name}.example.org {name}\n" for name, address in NAMES.items())
    (SHARED / "hosts").write_text(f"127.0.0.1 localhost\n{entries}")
    run("mount", "--bind", SHARED / "hosts", "/etc/hosts")


class Uplink:
    """Delay and loss come from wirefilter between two tap devices, so the kernel need not have netem."""

    def __init__(self, site: str) -> None:
        self.far_end = f"{site}-far"
        outside = f"""netns add {site}
            link add {site}-lan up type bridge
            link add {site} type veth peer name eth0 netns {site}
            tuntap add {site}-near mode tap
            tuntap add {self.far_end} mode tap
            link set {site} master {site}-lan up
            link set {site}-near master {site}-lan up
        """
        inside = f"""link set lo up
            link set eth0 up
            address add {SITES[site]}/24 dev eth0
        """
        run("ip", "-batch", "-", stdin=outside)
        run("ip", "-netns", site, "-batch", "-", stdin=inside)
        socket = SCRATCH / f"{site}.switch"
        self.switch = start("vde_switch", "--hub", "--tap", f"{site}-near", "--sock", socket)
        wait_until("the switch listens", (socket / "ctl").exists)
        self.filter = start("wirefilter", "-v", f"{socket}:tap://{self.far_end}", "-d", DELAY_MS, "-l", LOSS_PERCENT)
        self.connect()

    def connect(self) -> None:
        run("ip", "link", "set", self.far_end, "master", "internet", "up")

    def cut(self) -> None:
        run("ip", "link", "set", self.far_end, "nomaster")
