"""A week in production. Run it through scripts/test-week, which provides its namespaces."""

import argparse
import os
import shutil
import signal
import subprocess
import sys
import tempfile
from datetime import timedelta
from pathlib import Path

import days
import journals
import network
import outside
import verdict
from company import Company
from tools import SCRATCH, SHARED, StepError


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="scripts/test-week")
    parser.add_argument("package", type=Path, help="the .deb to install")
    parser.add_argument("--days", default=",".join(days.DAYS), help="those that are not quiet, as in monday,friday")
    parser.add_argument("--out", type=Path, help="where journals and incidents go; by default a temporary directory")
    parser.add_argument("--hold", action="store_true", help="keep the machines running at the end, until Ctrl-C")
    arguments = parser.parse_args()
    arguments.days = arguments.days.split(",")
    if unknown := set(arguments.days) - set(days.DAYS):
        parser.error(f"not a day: {', '.join(unknown)}")
    return arguments


def live(company: Company, chosen: list[str]) -> None:
    clock = company.clock
    days.install(company)
    for name, day in days.DAYS.items():
        if clock.now().strftime("%A").lower() == name:
            clock.skip(timedelta(hours=2))
        else:
            clock.skip_to(hour=10)
        clock.hurry(minutes=1.5)
        if name not in chosen:
            # It is a quiet day, so that the events grow as old as in a whole week.
            clock.hurry(minutes=1.5)
            continue
        clock.say(f"{name.upper()}: {day.__doc__}")
        verdict.check_feeds(company)
        day(company)
        days.evening(company)
        verdict.check_doctor(company)

    clock.skip(timedelta(days=1))
    clock.say("THE MORNING AFTER")
    clock.hurry(minutes=2)
    verdict.check_incidents_and_pages(company)
    verdict.check_doctor(company)
    verdict.check_sales(company)
    if "thursday" in chosen:
        verdict.check_erasure(company)
    verdict.check_old_events(company)
    company.ada("vigil backup --cluster")


def main() -> int:
    arguments = parse_arguments()
    if os.getpid() != 1:
        sys.exit("this changes mounts and links, so run it through scripts/test-week")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    os.umask(0o022)
    out = arguments.out or Path(tempfile.mkdtemp(prefix="vigil-week-"))
    out.mkdir(parents=True, exist_ok=True)
    SHARED.mkdir()
    shutil.copyfile(arguments.package, SHARED / "vigil.deb")
    network.create_internet()
    outside.create_certificates()
    company = Company(out)
    try:
        try:
            live(company, arguments.days)
        except (StepError, OSError, subprocess.TimeoutExpired) as error:
            company.report(f"the week ends early: {error}")
        if arguments.hold:
            company.clock.say("holding; `nsenter --all --target PID` with the id of its systemd enters a machine")
            signal.pause()
    finally:
        for machine in (*company.sites.values(), company.office):
            company.switch_off(machine)
        shutil.copy(SCRATCH / "background.log", out)
    journals.check(company)

    company.clock.say(f"{len(company.pages)} pages and {len(company.faults)} faults; the journals are in {out}")
    for fault in company.faults:
        print(fault)
    return 1 if company.faults else 0


if __name__ == "__main__":
    sys.exit(main())
