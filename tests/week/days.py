"""What happens on each day, and what a person wants to hear of it. Every day leaves the sites healthy."""

import shutil
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta

import installation
import outside
from company import Company, Incident
from machine import Machine
from outside import Page
from tools import SHARED, SOURCES, wait_until

ERASED_CUSTOMER = "annabelle"
OTHER_CUSTOMER = "bartholomew"


def install(company: Company) -> None:
    office, sites = company.office, company.sites
    company.clock.say("booting four machines, and installing the package")
    shutil.copytree(SOURCES / "../../deploy/logins", SHARED / "logins")
    outside.serve_phones(company.ring)
    office.boot()
    office.run("openssl rand -hex 32 >/week/join.secret; openssl rand -base64 18 >/week/admin.password")
    with ThreadPoolExecutor() as pool:
        jobs = [pool.submit(installation.prepare_site, machine) for machine in sites.values()]
        jobs += [pool.submit(installation.install_package, office), pool.submit(outside.serve_bucket, office)]
        for job in jobs:
            job.result()

    company.clock.say("starting the nodes, and setting up people, paging and placement")
    for machine in sites.values():
        installation.start_node(machine)
    company.ada(". /opt/week/files/set-up.sh; vigil sync --wait")
    for name in sites:
        company.ada("vigil alerts test-route severity=critical --send", name)
        company.expected_pages.append(Page("ada", "[CRITICAL] Test notification from Vigil"))

    company.clock.say("starting the agents, the shop, and what watches them")
    for machine in sites.values():
        installation.start_agents(machine)
    installation.start_shop(sites["site-a"])
    wait_until("the shop answers", lambda: office.can("curl -fsS http://shop.example.org/"))
    for customer in (ERASED_CUSTOMER, OTHER_CUSTOMER):
        office.run(f"curl -fsS http://shop.example.org/?customer={customer}")
    company.ada(". /opt/week/files/watch.sh; vigil backup --cluster")
    company.clock.hurry(minutes=1)


def outage(company: Company) -> None:
    """The shop's database stops, and Ada misses her page."""
    down = Incident("Shop is down")
    company.sites["site-a"].run("systemctl stop postgresql@15-main")
    company.expect_alarm(down)
    company.expected_pages.append(down.alarm("team"))
    company.clock.hurry(minutes=9)
    company.require(down.alarm("ben") not in company.pages, "Ben was paged before Ada's ten minutes were over")
    company.expect_page(down.alarm("ben"))
    company.decide("ack", down)
    status_page = company.office.run("curl -fsSL https://site-a.example.org:8443")
    company.require("Major outage" in status_page, "the status page does not show the outage")
    company.sites["site-a"].run("systemctl start postgresql@15-main")
    company.expect_end(down, "ada", "ben", "team")


def attack(company: Company) -> None:
    """Somebody mistypes a password on site-a, and somebody guesses passwords on site-b."""
    guessing = Incident("An address guesses SSH passwords", "MEDIUM")
    login = "sshpass -p wrong ssh -o StrictHostKeyChecking=no -o NumberOfPasswordPrompts=1"
    company.office.run(f"{login} ada@site-a & for _ in 1 2 3 4 5 6 7 8; do {login} admin@site-b & done; wait")
    company.expect_alarm(guessing, "team")
    company.clock.hurry(minutes=1)
    company.decide("resolve", guessing)
    company.expect_end(guessing, "team")


def cut(company: Company) -> None:
    """Site-c loses its uplink until the next morning, and the till of site-b stops for a while."""
    offline = Incident("site-c is offline")
    company.uplinks["site-c"].cut()
    company.expect_alarm(offline)
    company.decide("ack", offline)
    silence_beside_the_cut(company)
    for hour in (23, 12):
        company.clock.skip_to(hour)
        company.clock.hurry(minutes=2)
    company.require(company.open_ids(offline), "the incident has ended while site-c is still cut off")
    company.clock.say("the uplink is back")
    company.uplinks["site-c"].connect()
    # Connections time out and are dialled again in real time.
    wait_until("site-c has both its links", lambda: has_all_links(company, "site-c"))
    company.expect_end(offline, "ada")
    # Site-c cannot tell its own cut from the death of both others, so it must try to report that. Nobody wants to be
    # paged for it afterwards.
    company.expected_incidents += [Incident("site-a is offline"), Incident("site-b is offline")]
    company.clock.hurry(minutes=4)


def silence_beside_the_cut(company: Company) -> None:
    """The known absence of site-c explains the silence of its own host, but not that of another."""
    silent = Incident("A host has gone silent")
    company.sites["site-b"].run("systemctl stop till")
    # The rule waits for a whole window without heartbeats.
    company.clock.hurry(minutes=5)
    company.expect_alarm(silent)
    company.decide("ack", silent)
    company.sites["site-b"].run("systemctl start till")
    company.expect_end(silent, "ada")
    evening(company)


def erasure(company: Company) -> None:
    """A customer of Monday asks to be forgotten."""
    query = f"{ERASED_CUSTOMER} OR user.name:{ERASED_CUSTOMER}"
    company.require(company.count("site-b", query) == 2, "the order is not in the logs of both nginx and the shop")
    company.ada(f"vigil privacy erase --where '{query}' --reason 'request 17' --wait --yes", "site-b")


def full_disk(company: Company) -> None:
    """A forgotten dump fills the data disk of site-b."""
    full = Incident("site-b is full and refuses events")
    machine = company.sites["site-b"]
    machine.run("cd /var/lib/vigil; fallocate --length $(($(df -B1 --output=avail . | tail -1) - 30000000)) dump")
    company.expect_alarm(full)
    company.decide("ack", full)
    company.clock.hurry(minutes=2)
    machine.run("rm /var/lib/vigil/dump")
    company.expect_end(full, "ada")
    company.expected_warnings.append("doctor on site-b: state: [^;]*; the oldest data was deleted early")


def replacement(company: Company) -> None:
    """The machine of site-c dies with both its disks, and a new one takes its place."""
    offline = Incident("site-c is offline")
    removed = Incident("site-c is no longer a member", "LOW")
    close_till(company, "site-c")
    company.switch_off(company.sites["site-c"])
    company.expect_alarm(offline)
    company.decide("ack", offline)
    company.ada("vigil peers remove site-c --yes")
    machine = company.sites["site-c"] = Machine("site-c")
    installation.prepare_site(machine)
    installation.start_node(machine)
    installation.start_agents(machine)
    company.ada("vigil sync --wait")
    company.expect_end(offline, "ada")
    company.expect_alarm(removed, "team")
    company.decide("resolve", removed)
    company.expect_end(removed, "team")
    pass_first_hour(company)


def restore(company: Company) -> None:
    """Site-b loses its data disk, and is restored from its scheduled backup."""
    offline = Incident("site-b is offline")
    machine = company.sites["site-b"]
    close_till(company, "site-b")
    # What is left is what a newly formatted disk has.
    machine.run("""
        systemctl kill --signal=KILL vigil
        systemctl stop vigil
        find /var/lib/vigil -mindepth 1 -delete
        mkdir -m 0700 /var/lib/vigil/lost+found
    """)
    company.expect_alarm(offline)
    company.decide("ack", offline)
    machine.run("""
        install -o vigil -m 0600 /week/site-b.node.key /tmp/node.key
        runuser -u vigil -- vigil restore /mnt/backup/vigil --data-dir /var/lib/vigil --key /tmp/node.key
        systemctl start vigil till
    """)
    company.expect_end(offline, "ada")
    pass_first_hour(company)


def pass_first_hour(company: Company) -> None:
    """The checklist says that the doctor warns for the first hour of a node's retention rules."""
    evening(company)
    company.clock.skip(timedelta(minutes=65))
    company.clock.hurry(minutes=2.5)


def has_all_links(company: Company, site: str) -> bool:
    try:
        peers = company.get(site, "/v1/peers")["peers"]
    except OSError:
        # Its address may not have been resolved again yet.
        return False
    return all(peer["state"] != "offline" for peer in peers)


def close_till(company: Company, site: str) -> None:
    """An acknowledgement promises one copy, so the last sales get their second before that disk is destroyed."""
    company.sites[site].run("systemctl stop till")
    company.ada("vigil sync --wait", site)


def evening(company: Company) -> None:
    """Lets the all-clears arrive, which wait for five minutes after their alarm."""
    company.clock.hurry(minutes=6, until=lambda: not Counter(company.expected_pages) - Counter(company.pages))


DAYS: dict[str, Callable[[Company], None]] = {
    "monday": outage,
    "tuesday": attack,
    "wednesday": cut,
    "thursday": erasure,
    "friday": full_disk,
    "saturday": replacement,
    "sunday": restore,
}
