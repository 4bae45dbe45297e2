"""Draws the queries for a shape from a grammar: one or two filters, and what to make of their events."""

import random

from events import iso
from queries import Query, count, has_field, histogram, logsql, rows, stats
from shapes import RARE_WORD, REQUEST_ID, TENANTS, Shape, skewed

# Each with the tolerance of its numbers.
AGGREGATIONS = {
    "by site and app": ("stats by (site, app) count() as n", 0),
    "sum by tenant": ("stats by (tenant) sum(took) as n", 0),
    "conditional count": ("stats by (app) count() if (level:=error) as n", 0),
    "by hour": ("stats by (_time:1h) count() as n", 0),
    "distinct clients": ("stats by (site) count_uniq(client) as n", 0.04),
    "logfmt": ("unpack_logfmt fields (code) | stats by (code) count() as n", 0),
    "regex capture": ('extract_regexp "code=(?P<code>[0-9]+)" | stats by (code) count() as n', 0),
}


def filters(shape: Shape, draw: random.Random, end: int) -> dict[str, str]:
    program = draw.choice(shape.programs)
    first, second, *_ = program.sentences[skewed(draw, len(program.sentences))]
    other = draw.choice(draw.choice(shape.programs).sentences)[-1]
    tenants = [f"t{skewed(draw, TENANTS)}" for _ in range(10)]
    least = draw.randrange(900_000)

    def selector(**labels: str) -> str:
        if shape.declares_streams:
            return "{" + ",".join(f'{name}="{value}"' for name, value in labels.items()) + "}"
        return " ".join(f"{name}:={value}" for name, value in labels.items())

    return {
        "all": "*",
        "rare word": RARE_WORD,
        "word": f'"{first}"',
        "phrase": f'"{first} {second}"',
        "either word": f'("{first}" OR "{other}")',
        "word, one negated": f'"{first}" -port',
        "one id": f"request_id:={REQUEST_ID}",
        "one tenant": f"tenant:={tenants[0]}",
        "list of tenants": f"tenant:in({','.join(tenants)})",
        "number range": f"bytes:range[{least}, {least + 50_000}]",
        "address range": f'client:ipv4_range("10.{draw.randrange(64)}.0.0/16")',
        "one program": selector(app=program.name),
        "one stream": selector(app=shape.programs[0].name, host=f"host{draw.randrange(shape.hosts)}"),
        "subquery": f"tenant:in({RARE_WORD} | fields tenant)",
        "recent": f"_time:[{iso(end - shape.span // 30)}, {iso(end)})",
    }


def shape_queries(shape: Shape, end: int) -> list[Query]:
    """Every filter and every aggregation occurs, so that the means of two shapes can be compared."""
    draw = random.Random(f"queries {shape.seed}")
    queries = [count(name, text) for name, text in filters(shape, draw, end).items()]
    for name, (pipes, tolerance) in AGGREGATIONS.items():
        drawn = filters(shape, draw, end)
        chosen = [draw.choice(["all", "all", "one program", "word"])]
        if draw.random() < 0.3:
            chosen.append(draw.choice(["number range", "list of tenants", "recent"]))
        text = " ".join(drawn[part] for part in chosen)
        queries.append(stats(f"{' and '.join(chosen)}: {name}", f"{text} | {pipes}", tolerance=tolerance))
    for name in draw.sample(["all", "word", "one tenant", "one program", "address range"], 2):
        request = logsql(f"{filters(shape, draw, end)[name]} | sort by (_time desc) limit 100")
        queries.append(Query(f"{name}: latest 100", request, lambda body: [row["_time"] for row in rows(body)]))
    whole = {"start": iso(end - shape.span), "end": iso(end)}
    return [
        *queries,
        Query("histogram", logsql("*", "hits", step=f"{shape.span // 60}s", field="level", **whole), histogram),
        Query("field names", logsql("*", "field_names", **whole), has_field("request_id")),
    ]
