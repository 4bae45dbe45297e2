"""Spells schemas as lines of Rust, TypeScript and Python."""

from __future__ import annotations

import json
import keyword
import textwrap
from typing import Iterator, NamedTuple

from schemas import Api, Schema, type_name, variants, without_null

HEADER = "The types of the HTTP API. Generated from api/openapi.json by `python3 sdk/generate`; do not edit."
TIME_FIELDS = "The fields from which a node takes the time of an event."


class Spelling(NamedTuple):
    string: str
    boolean: str
    unsigned: str
    integer: str
    number: str
    object: str
    array: str
    nullable: str

    def of(self, schema: Schema) -> str:
        if "$ref" in schema:
            return type_name(schema["$ref"])
        if inner := without_null(schema):
            return self.nullable.format(self.of(inner))
        if schema["type"] == "array":
            return self.array.format(self.of(schema["items"]))
        if schema["type"] == "integer" and schema.get("minimum", -1) >= 0:
            return self.unsigned
        return str(getattr(self, schema["type"]))


RUST = Spelling("String", "bool", "u64", "i64", "f64", "Map<String, Value>", "Vec<{}>", "Option<{}>")
TYPESCRIPT = Spelling("string", "boolean", "number", "number", "number", "Record<string, Value>", "{}[]", "{} | null")
PYTHON = Spelling("str", "bool", "int", "int", "float", "Dict[str, Any]", "List[{}]", "Optional[{}]")


def comment(schema: Schema, prefix: str) -> list[str]:
    return textwrap.wrap(schema.get("description", ""), 120, initial_indent=prefix, subsequent_indent=prefix)


def rust(api: Api) -> Iterator[str]:
    yield f"//! {HEADER}\n\nuse serde::{{Deserialize, Serialize}};\nuse serde_json::{{Map, Value}};\n"
    yield f"/// {TIME_FIELDS}\npub(crate) const TIME_FIELDS: &[&str] = &{json.dumps(api.time_fields, indent=4)};"
    for name, schema in api.schemas.items():
        yield ""
        yield from comment(schema, "/// ")
        if values := variants(schema):
            yield "#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]"
            yield f"#[non_exhaustive]\npub enum {name} {{"
            for value in values:
                yield f'    #[serde(rename = "{value}")]\n    {value.title().replace("_", "")},'
            yield "    /// A value of a later release.\n    #[serde(other)]\n    Unrecognised,\n}"
        elif "properties" in schema:
            yield "#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]"
            yield f"#[non_exhaustive]\npub struct {name} {{"
            for field, member in schema["properties"].items():
                yield from comment(member, "    /// ")
                if field in schema.get("required", []) or without_null(member):
                    yield f"    pub {field}: {RUST.of(member)},"
                else:
                    yield f"    pub {field}: Option<{RUST.of(member)}>,"
            yield "}"
        else:
            yield f"pub type {name} = {RUST.of(schema)};"


def jsdoc(schema: Schema, indent: str) -> list[str]:
    lines = comment(schema, f"{indent} * ")
    if len(lines) == 1:
        return [f"{indent}/** {schema['description']} */"]
    return [f"{indent}/**", *lines, f"{indent} */"] if lines else []


def typescript(api: Api) -> Iterator[str]:
    yield f'// {HEADER}\n\nimport type {{ Value }} from "./json.js";\n'
    yield f"/** {TIME_FIELDS} */\nexport const TIME_FIELDS = {json.dumps(api.time_fields, indent=2)};"
    for name, schema in api.schemas.items():
        yield ""
        yield from jsdoc(schema, "")
        if values := variants(schema):
            yield f"export type {name} = {' | '.join(map(json.dumps, values))};"
        elif "properties" in schema:
            yield f"export interface {name} {{"
            for field, member in schema["properties"].items():
                yield from jsdoc(member, "  ")
                optional = "" if field in schema.get("required", []) else "?"
                yield f"  {field}{optional}: {TYPESCRIPT.of(member)};"
            yield "}"
        else:
            yield f"export type {name} = {TYPESCRIPT.of(schema)};"


def python(api: Api) -> Iterator[str]:
    yield f'"""{HEADER}"""\n\nfrom typing import Any, Dict, List, Literal, Optional, TypedDict\n'
    yield f"# {TIME_FIELDS}\nTIME_FIELDS = {json.dumps(api.time_fields, indent=4)}"
    for name, schema in api.schemas.items():
        yield "\n"
        yield from comment(schema, "# ")
        if values := variants(schema):
            yield f"{name} = Literal{json.dumps(values)}"
        elif "properties" in schema:
            yield from typed_dict(name, schema)
        else:
            yield f"{name} = {PYTHON.of(schema)}"


def typed_dict(name: str, schema: Schema) -> Iterator[str]:
    """Python 3.8 has no ``NotRequired``, so optional fields go into a subclass."""
    required = {field: schema["properties"][field] for field in schema.get("required", [])}
    optional = {field: member for field, member in schema["properties"].items() if field not in required}
    base = f"_{name}" if optional else name
    if any(map(keyword.iskeyword, required)):
        yield f'{base} = TypedDict("{base}", {{'
        yield from python_fields(required, '    "{}": {},')
        yield "})"
    else:
        yield f"class {base}(TypedDict):"
        yield from python_fields(required, "    {}: {}")
    if optional:
        yield f"\n\nclass {name}({base}, total=False):"
        yield from python_fields(optional, "    {}: {}")


def python_fields(fields: dict[str, Schema], template: str) -> Iterator[str]:
    for field, member in fields.items():
        yield from comment(member, "    # ")
        yield template.format(field, PYTHON.of(member))
