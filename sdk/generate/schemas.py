"""Picks what the clients use from the OpenAPI document, so that changes to other routes do not affect them."""

from __future__ import annotations

import json
import re
from dataclasses import dataclass
from typing import Any, Dict

Schema = Dict[str, Any]

ROOTS = ["IngestAnswer", "QueryAnswer", "SubscriptionBatch"]
# The first two have another meaning in the languages, and "batch" has two others in the clients.
RENAMED = {"Error": "ErrorBody", "Class": "EventClass", "SubscriptionBatch": "Delivery"}


@dataclass
class Api:
    schemas: dict[str, Schema]
    """Each schema comes after those that it refers to."""
    time_fields: list[str]


def read_api(document: Schema) -> Api:
    schemas: dict[str, Schema] = {}

    def visit(name: str) -> None:
        schema = document["components"]["schemas"][name]
        for reference in re.findall(r"#/components/schemas/(\w+)", json.dumps(schema)):
            visit(reference)
        schemas.setdefault(type_name(name), schema)

    for root in ROOTS:
        visit(root)
    sentence = re.search(r"parses as a time: ([^.]+)", document["paths"]["/v1/ingest"]["post"]["description"])
    if not sentence:
        raise ValueError("the description of /v1/ingest no longer lists the fields that hold an event's time")
    return Api(schemas, re.findall(r"`([^`]+)`", sentence[1]))


def type_name(reference: str) -> str:
    name = reference.rpartition("/")[2]
    return RENAMED.get(name, name)


def variants(schema: Schema) -> list[str]:
    """Return the values of an enum, or nothing for another schema."""
    if "const" in schema:
        return [schema["const"]]
    return schema.get("enum") or [value for choice in schema.get("oneOf", []) for value in variants(choice)]


def without_null(schema: Schema) -> Schema | None:
    """Return the other choice of a schema that may be null."""
    if "anyOf" in schema:
        choices: list[Schema] = schema["anyOf"]
    elif isinstance(schema.get("type"), list):
        choices = [{**schema, "type": name} for name in schema["type"]]
    else:
        return None
    others = [choice for choice in choices if choice.get("type") != "null"]
    if len(others) != 1:
        raise ValueError(f"unions are not supported: {schema}")
    return others[0]
