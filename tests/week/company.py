"""The company that runs Vigil: its machines, its people, and what they have seen and expected."""

import json
import ssl
import urllib.request
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

from clock import Clock
from installation import url_of
from machine import Machine
from network import SITES, Uplink
from outside import Page
from tools import SHARED


@dataclass(frozen=True)
class Incident:
    title: str
    severity: str = "HIGH"

    def alarm(self, topic: str) -> Page:
        return Page(topic, f"[{self.severity}] {self.title}")

    def all_clear(self, topic: str) -> Page:
        return Page(topic, f"[RESOLVED] {self.title}")


class Company:
    def __init__(self, out: Path) -> None:
        self.out = out
        self.clock = Clock()
        self.uplinks = {name: Uplink(name) for name in SITES}
        self.sites = {name: Machine(name) for name in SITES}
        self.office = Machine("office")
        self.tls = ssl.create_default_context(cafile=SHARED / "authority.crt")
        self.pages: list[Page] = []
        self.expected_pages: list[Page] = []
        self.expected_incidents: list[Incident] = []
        # Patterns of what the doctor should warn of this evening.
        self.expected_warnings: list[str] = []
        self.faults: list[str] = []

    def require(self, holds: object, fault: str) -> None:
        if not holds:
            self.report(fault)

    def report(self, fault: str) -> None:
        """Notes a fault. The week goes on, so that one run shows them all."""
        self.faults.append(f"{self.clock.now():%a %H:%M}  {fault}")
        self.clock.say(f"FAULT: {fault}")

    def ring(self, page: Page, sender: str) -> None:
        self.pages.append(page)
        site = next(name for name, address in SITES.items() if address == sender)
        self.clock.say(f"  {site} pages {page.topic}: {page.title}")

    def ada(self, script: str, site: str = "site-a") -> str:
        """Runs commands on Ada's machine. She signs in first, since the clock may have ended her session."""
        sign_in = f"export VIGIL_URL={url_of(site)}; vigil login ada </week/admin.password >/dev/null"
        return self.office.run(f"{sign_in}\n{script}")

    def ask(self, site: str, command: str) -> str:
        """Returns what a command prints as JSON on a site's own machine, whatever its exit code."""
        options = f"--url {url_of(site)} --token-file /week/observer.token --env-file /etc/vigil/vigil.env --json"
        result = self.sites[site].attempt(f"vigil {command} {options}")
        return result.stdout or result.stderr

    def get(self, site: str, path: str, **parameters: str) -> Any:
        headers = {"Authorization": "Bearer " + (SHARED / "observer.token").read_text().strip()}
        request = urllib.request.Request(f"{url_of(site)}{path}?{urlencode(parameters)}", headers=headers)
        with urllib.request.urlopen(request, timeout=60, context=self.tls) as response:
            return json.load(response)

    def count(self, site: str, query: str, event_class: str = "logs") -> int:
        answer = self.get(site, "/v1/query", q=f"{query} | stats count() as n", **{"class": event_class})
        return int(answer["rows"][0]["n"])

    def incidents(self, site: str) -> list[dict[str, Any]]:
        return list(self.get(site, "/v1/incidents", limit="1000")["incidents"])

    def open_ids(self, incident: Incident) -> list[str]:
        current = (found for found in self.incidents("site-a") if found["state"] != "resolved")
        return [found["id"] for found in current if found["title"] == incident.title]

    def expect(self, what: str, condition: Callable[[], object], minutes: float = 5) -> None:
        self.require(self.clock.hurry(minutes, until=condition), f"not within {minutes} minutes: {what}")

    def expect_page(self, page: Page) -> None:
        self.expected_pages.append(page)
        self.expect(str(page), lambda: self.pages.count(page) >= self.expected_pages.count(page), minutes=6)

    def expect_alarm(self, incident: Incident, topic: str = "ada") -> None:
        self.expected_incidents.append(incident)
        self.expect_page(incident.alarm(topic))

    def expect_end(self, incident: Incident, *topics: str) -> None:
        """Waits until it is resolved. The all-clear may wait for its group's interval, and is compared later."""
        self.expected_pages += [incident.all_clear(topic) for topic in topics]
        self.expect(f"the end of `{incident.title}`", lambda: not self.open_ids(incident))

    def decide(self, verb: str, incident: Incident) -> None:
        self.expect(f"site-a shows `{incident.title}`", lambda: self.open_ids(incident), minutes=1)
        for incident_id in self.open_ids(incident):
            self.ada(f"vigil alerts {verb} {incident_id}")

    def switch_off(self, machine: Machine) -> None:
        """Saves a machine's journal, and pulls its plug."""
        if machine.init():
            with (self.out / f"{machine.name}.log").open("a") as log:
                log.write(machine.attempt("journalctl --no-pager").stdout)
        machine.pull_plug()
