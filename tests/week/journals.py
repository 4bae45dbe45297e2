"""Compares the warnings in the nodes' own logs with those that an operator wants to read in this week."""

import re
from collections import Counter

from company import Company

# Each pattern has the number of times that one site may log it.
WANTED = {
    # The first start of a machine comes before its escalation policy and its first login.
    r"some notifications may not arrive": 2,
    r"some paths cannot be read source=.ssh-logins.": 2,
    # A site is cut off, full, replaced or restored.
    r"have too few copies: site-. is missing events": 4,
    r"rules that lack data: metrics.exporters/ExporterDown": 3,
    r"cold storage cannot be reached": 1,
    r"the oldest data was deleted early": 3,
    r"retention is stalled: less disk space is free": 1,
    r"admitted a node with the name of a removed member": 1,
    r"cold storage is encrypted for a recovery key that this node does not know": 1,
    r"index: rebuilding|the index is whole again": 4,
    # These come from the scenario: its clock jumps, and one machine runs everything.
    r"this node runs on a test clock": 4,
    r"more than a day after the last check": 6,
    r"the scheduled backup to \S+ is overdue": 2,
    r"slow query": 10,
}
WARNING = re.compile(r" vigil\[\d+\]: \S+ +(?:WARN|ERROR) (.*)")


def check(company: Company) -> None:
    for site in company.sites:
        journal = company.out / f"{site}.log"
        warnings: list[str] = WARNING.findall(journal.read_text()) if journal.exists() else []
        company.require(warnings, f"the journal of {site} lacks even the warning about the test clock")
        counts = Counter(next((pattern for pattern in WANTED if re.search(pattern, it)), it) for it in warnings)
        for warning, count in counts.items():
            company.require(count <= WANTED.get(warning, 0), f"{site} has logged {count} times: {warning}")
