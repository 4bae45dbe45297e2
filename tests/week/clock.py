"""The time of the week. Nodes read it as their test clock, and other programs through libfaketime."""

import time
from collections.abc import Callable
from datetime import UTC, datetime, timedelta

from tools import SHARED

FAKETIME = {
    "LD_PRELOAD": "/usr/$LIB/faketime/libfaketimeMT.so.1",
    "FAKETIME_TIMESTAMP_FILE": "/week/faketime",
    "FAKETIME_NO_CACHE": "1",
    "FAKETIME_DONT_FAKE_MONOTONIC": "1",
}
# How many seconds pass in a real one while people wait.
PACE = 5
# Real time for all the work that falls due at once when hours are skipped.
WAKING_SECONDS = 8


class Clock:
    def __init__(self) -> None:
        self.started = time.monotonic()
        self.offset_seconds = 0
        self.jump(self.time_until(hour=8))
        while self.now().weekday() != 0:
            self.jump(timedelta(days=1))

    def now(self) -> datetime:
        return datetime.now(UTC) + timedelta(seconds=self.offset_seconds)

    def say(self, text: str) -> None:
        print(f"[{time.monotonic() - self.started:4.0f} s] {self.now():%a %H:%M:%S}  {text}", flush=True)

    def jump(self, duration: timedelta) -> None:
        self.offset_seconds += int(duration.total_seconds())
        for name, sign in (("clock", ""), ("faketime", "+")):
            draft = SHARED / f"{name}.new"
            draft.write_text(f"{sign}{self.offset_seconds}\n")
            draft.replace(SHARED / name)

    def time_until(self, hour: int) -> timedelta:
        now = self.now()
        return (now.replace(hour=hour, minute=0, second=0) - now) % timedelta(days=1)

    def skip(self, duration: timedelta) -> None:
        self.jump(duration)
        time.sleep(WAKING_SECONDS)

    def skip_to(self, hour: int) -> None:
        self.skip(self.time_until(hour))

    def hurry(self, minutes: float, until: Callable[[], object] = lambda: False) -> bool:
        """Lets time pass quickly, in steps too small to look like a pause. Returns whether `until` came true."""
        deadline = self.now() + timedelta(minutes=minutes)
        while not until():
            if self.now() > deadline:
                return False
            for _ in range(PACE - 1):
                time.sleep(1 / (PACE - 1))
                self.jump(timedelta(seconds=1))
        return True
