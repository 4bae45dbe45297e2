"""Draws a shape of logs from a seed, so that no speed is measured on one kind of data alone."""

import itertools
import json
import random
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from datetime import UTC, datetime

HOUR = 3600
ALPHABETS = {"Latin": "etaoinshrdlucmfwgp", "Cyrillic": "оеаинтсрвлкмдпуя", "Greek": "αοιετνηυρπκμλωδγ"}
STYLES = ["short text", "stack traces", "wide JSON", "mostly numbers"]
RARE_WORD = "quokka"
RARE_EVERY = 50_000
REQUEST_ID = "5f0c9a7e3b1d4c68"  # Of the events that have the rare word.
TENANTS = 2000

Event = dict[str, object]


@dataclass
class Program:
    name: str
    style: str
    sentences: list[list[str]]  # The first ones are the most frequent.
    fields: list[str]


def skewed(draw: random.Random, count: int) -> int:
    """Returns a number below `count`, and small ones more often."""
    return int(count * draw.random() ** 3)


def address(number: int) -> str:
    mixed = number * 2654435761
    return f"10.{mixed >> 8 & 63}.{mixed >> 16 & 255}.{mixed >> 24 & 255}"


class Shape:
    def __init__(self, seed: int) -> None:
        self.seed = seed
        draw = random.Random(f"shape {seed}")
        self.span = HOUR * draw.choice([1, 6, 24, 7 * 24, 28 * 24, 90 * 24])
        self.streams = draw.choice([10, 100, 100, 1000, 10_000, 100_000])
        self.declares_streams = draw.random() < 0.8
        self.burst = draw.choice([1, 1, 20])
        self.late_share = draw.choice([0, 0, 0.02])
        self.scripts = ["Latin", *draw.sample(["Cyrillic", "Greek"], draw.randrange(3))]
        self.styles = draw.sample(STYLES, draw.randint(1, 3))
        programs = draw.randint(3, min(self.streams // 2, 20))
        self.programs = [self.program(draw, number) for number in range(programs)]
        self.hosts = self.streams // programs

    def __str__(self) -> str:
        span = f"{self.span // HOUR} h" if self.span <= 24 * HOUR else f"{self.span // HOUR // 24} days"
        streams = f"{self.streams:,} {'' if self.declares_streams else 'undeclared '}streams"
        arrival = ["bursts" if self.burst > 1 else "interleaved", *(["late events"] if self.late_share else [])]
        return ", ".join([span, streams, *arrival, *self.styles, *self.scripts[1:]])

    def program(self, draw: random.Random, number: int) -> Program:
        def words(script: str, count: int) -> list[str]:
            return ["".join(draw.choices(ALPHABETS[script], k=draw.randint(4, 9))) for _ in range(count)]

        vocabulary = words(self.scripts[number % len(self.scripts)], 120)
        sentences = [draw.sample(vocabulary, draw.randint(3, 8)) for _ in range(draw.randint(8, 60))]
        style = self.styles[number % len(self.styles)]
        fields = words("Latin", {"wide JSON": 30, "mostly numbers": 8, "stack traces": 40}.get(style, 0))
        return Program(f"app{number}", style, sentences, fields)

    def events(self, count: int, end: int) -> Iterator[str]:
        draw = random.Random(f"events {self.seed}")
        for number, (program, host) in enumerate(itertools.islice(self.writers(draw), count)):
            age = self.span * (count - number) / count
            if draw.random() < self.late_share:
                age = min(self.span, age + draw.random() * self.span / 10)
            event: Event = {
                "time": datetime.fromtimestamp(end - age, UTC).isoformat(timespec="milliseconds"),
                "app": program.name,
                "site": f"site{host % 5}",
                "host": f"host{host}",
                **content(draw, program),
            }
            if number % RARE_EVERY == 0:
                event |= {"message": f"{event['message']} {RARE_WORD}", "request_id": REQUEST_ID}
            yield json.dumps(event, ensure_ascii=False, separators=(",", ":")) + "\n"

    def writers(self, draw: random.Random) -> Iterator[tuple[Program, int]]:
        while True:
            writer = self.programs[skewed(draw, len(self.programs))], int(draw.random() * self.hosts)
            yield from itertools.repeat(writer, self.burst)


DETAILS: list[Callable[[random.Random], str]] = [
    lambda draw: f"code={200 + skewed(draw, 6)} wait={skewed(draw, 900)}",
    lambda draw: f"from {address(skewed(draw, 50_000))} port {draw.getrandbits(15)}",
    lambda draw: f"/items/{skewed(draw, 100_000)}",
    lambda draw: f"job {draw.getrandbits(32):08x}",
]


def content(draw: random.Random, program: Program) -> Event:
    sentence = skewed(draw, len(program.sentences))
    message = f"{' '.join(program.sentences[sentence])} {DETAILS[sentence % len(DETAILS)](draw)}"
    is_error = draw.random() < 0.04
    if is_error and program.style == "stack traces":
        frames = program.fields[sentence % 20 :][:20]
        message += "".join(f"\n\tat org.{program.name}.{name}.run({name}.java:{len(name) * 17})" for name in frames)
    event: Event = {
        "level": "error" if is_error else "info",
        "message": message,
        "tenant": f"t{skewed(draw, TENANTS)}",
        "took": skewed(draw, 5000),
    }
    if sentence % 2 == 0:
        event["client"] = address(skewed(draw, 200_000))
        event["bytes"] = skewed(draw, 1_000_000)
        event["request_id"] = f"{draw.getrandbits(64):016x}"
    if program.style == "mostly numbers":
        event |= {name: round(draw.random() * 1000, number % 3 or None) for number, name in enumerate(program.fields)}
    elif program.style == "wide JSON":
        event["detail"] = {name: f"v{skewed(draw, 2 + number * number)}" for number, name in enumerate(program.fields)}
    return event
