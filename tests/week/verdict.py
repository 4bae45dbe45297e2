"""Compares what the sites hold and have reported with what should be so."""

import json
import re
from collections import Counter
from collections.abc import Iterable

from company import Company
from days import ERASED_CUSTOMER, OTHER_CUSTOMER
from tools import SHARED, comes_true

# What each program sends, with its class.
FEEDS = {
    "nginx": ("source:=web-logins status:=200", "logs"),
    "PostgreSQL": ("source:=postgresql SELECT", "logs"),
    "rsyslog": ("source:=relp selling", "logs"),
    "the shop's tracer": ("*", "traces"),
    "the shop's meter": ("__name__:shop_visits*", "metrics"),
    "node_exporter": ("__name__:=node_load1", "metrics"),
}
# How long a site may need to catch up after the events of a day, in real time.
SETTLING_SECONDS = 20


def complaints_of_doctor(company: Company) -> list[str]:
    return [
        f"doctor on {site}: {finding['check']}: {finding['detail']}"
        for site in company.sites
        for finding in json.loads(company.ask(site, "doctor"))
        if finding["verdict"] in ("warning", "failed")
    ]


def faults_of_doctor(company: Company) -> list[str]:
    faults = complaints_of_doctor(company)
    for pattern in company.expected_warnings:
        if wanted := next((complaint for complaint in faults if re.fullmatch(pattern, complaint)), None):
            faults.remove(wanted)
        else:
            faults.append(f"a warning is missing: {pattern}")
    return faults


def check_doctor(company: Company) -> None:
    if not comes_true(lambda: not faults_of_doctor(company), SETTLING_SECONDS):
        for fault in faults_of_doctor(company):
            company.report(fault)
    company.expected_warnings.clear()


def check_feeds(company: Company) -> None:
    for program, (query, event_class) in FEEDS.items():
        company.require(company.count("site-c", f"_time:1h {query}", event_class), f"nothing arrives from {program}")


def compare(company: Company, what: str, found: Iterable[object], expected: Iterable[object]) -> None:
    surplus = Counter(found)
    surplus.subtract(expected)
    for item, number in surplus.items():
        company.require(number == 0, f"{what}: {abs(number)} {'unwanted' if number > 0 else 'missing'}: {item}")


def check_incidents_and_pages(company: Company) -> None:
    compare(company, "pages", company.pages, company.expected_pages)
    expected = [(incident.title, "resolved") for incident in company.expected_incidents]
    for site in company.sites:
        incidents = company.incidents(site)
        (company.out / f"{site}.incidents.json").write_text(json.dumps(incidents, indent=2))
        compare(company, f"incidents on {site}", [(found["title"], found["state"]) for found in incidents], expected)


def check_sales(company: Company) -> None:
    acknowledged = (SHARED / "acknowledged").read_text().split()
    company.ada("vigil sync --wait")
    for site in company.sites:
        company.require(any(sale.startswith(site) for sale in acknowledged), f"{site} has acknowledged no sale")
        answer = company.get(site, "/v1/query", q="sale:* | stats count() as n by sale", limit="10000")
        (company.out / f"{site}.sales.json").write_text(json.dumps(answer))
        stored = Counter({row["sale"]: row["n"] for row in answer["rows"]})
        missing = [sale for sale in acknowledged if stored[sale] == 0]
        doubled = [sale for sale in acknowledged if stored[sale] > 1]
        company.require(not missing, f"{site} lacks {len(missing)} acknowledged sales, such as {missing[:3]}")
        company.require(not doubled, f"{site} has {len(doubled)} sales twice, such as {doubled[:3]}")
        company.require(answer["complete"], f"the answer of {site} is incomplete: {answer.get('missing')}")
    company.clock.say(f"looked for {len(acknowledged)} acknowledged sales on each site")


def check_erasure(company: Company) -> None:
    for site in company.sites:
        for customer, expected in ((ERASED_CUSTOMER, 0), (OTHER_CUSTOMER, 2)):
            found = company.count(site, f"{customer} OR user.name:{customer}")
            company.require(found == expected, f"{site} has {found} events of {customer} instead of {expected}")


def check_old_events(company: Company) -> None:
    for site in company.sites:
        old_spans = company.count(site, "NOT _time:6d", "traces")
        company.require(old_spans == 0, f"{site} still has {old_spans} of Monday's spans")
    status = json.loads(company.ask("site-a", "archive status"))
    company.require(status["objects"], "cold storage is empty")
    company.ada("vigil archive verify")
