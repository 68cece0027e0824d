#!/usr/bin/env python3
"""If a random change of a JSON Schema is called compatible, the reader accepts random data of the writer.

The judge is the library jsonschema. Names, numbers and strings come from small sets, so that schemas and data
meet at their boundaries.
"""

import argparse
import contextlib
import copy
import json
import random
import re
import subprocess
import sys
from collections.abc import Callable, Iterator
from typing import Any

import jsonschema

NAMES = ["a", "b", "ab", "c"]
PATTERNS = ["^a", "b$", "^c", "^ab?$"]
SCALARS: dict[str, list[Any]] = {
    "null": [None],
    "boolean": [True, False],
    "integer": [-2, 2, 3, 4, 5, 6],  # without 0 and 1, which some versions of jsonschema take for booleans
    "number": [2, 3, 4, 2.5, 3.25, 4.5],
    "string": ["", "ä", "abc", *NAMES],
}
TYPES = [*SCALARS, "array", "object"]
CONSTANTS = [None, True, 2, 3, 2.5, "a", "ab", "c", [], [2], {}, {"a": 2}]
KEYWORDS = {
    "object": "properties required additionalProperties patternProperties minProperties maxProperties "
    "dependencies propertyNames",
    "array": "items tuple tuple minItems maxItems uniqueItems contains",
    "string": "minLength maxLength pattern",
    "number": "minimum maximum exclusiveMinimum exclusiveMaximum multipleOf",
    "any": "type enum const anyOf oneOf allOf not if",
}
DRAFTS = {
    "http://json-schema.org/draft-07/schema#": jsonschema.Draft7Validator,
    "https://json-schema.org/draft/2020-12/schema": jsonschema.Draft202012Validator,
}
VALUES_PER_PAIR = 30


class Schemas:
    """Random schemas of one draft, and changes of them."""

    def __init__(self, rng: random.Random, draft: str) -> None:
        self.rng = rng
        self.is_new = "2020" in draft

    def some(self, choices: list[Any], most: int = 2) -> list[Any]:
        return self.rng.sample(choices, self.rng.randint(1, most))

    def part(self, depth: int) -> Any:
        """For a property or an item. Only these refer to the root, so every cycle is a valid one."""
        if self.rng.random() < 0.2:
            return self.rng.choice([True, False, {"$ref": "#"}])
        return self.schema(depth)

    def schema(self, depth: int, kind: str | None = None) -> dict[str, Any]:
        kind = kind or self.rng.choice([*TYPES, "object", "any"] if depth > 0 else list(SCALARS))
        schema: dict[str, Any] = {"type": kind} if kind != "any" and self.rng.random() < 0.85 else {}
        if kind == "object":
            schema |= self.keyword("properties", depth - 1)
        for _ in range(self.rng.randint(0, 3 if depth > 0 else 1)):
            self.add_keyword(schema, depth - 1)
        return schema

    def add_keyword(self, schema: dict[str, Any], depth: int) -> None:
        kind = "object" if "properties" in schema else str(schema.get("type")).replace("integer", "number")
        names = KEYWORDS[kind if kind in KEYWORDS and self.rng.random() < 0.75 else "any"].split()
        if depth < 0 and "oneOf" in names:
            names = ["type", "enum", "const"]
        schema |= self.keyword(self.rng.choice(names), depth, kind if kind in TYPES else None)

    def keyword(self, name: str, depth: int, kind: str | None = None) -> dict[str, Any]:
        rng = self.rng

        def branch() -> dict[str, Any]:
            return self.schema(depth, rng.choice([kind, kind, None]))

        if name == "if":
            return {key: branch() for key in ["if", *self.some(["then", "else"])]}
        if name == "tuple":
            first, rest = ("prefixItems", "items") if self.is_new else ("items", "additionalItems")
            items = [self.part(depth) for _ in range(rng.randint(1, 2))]
            return {first: items, rest: rng.choice([True, not self.is_new, self.keyword("items", depth)["items"]])}
        if name == "dependencies":
            key, value = rng.choice([("dependentRequired", self.some(NAMES)), ("dependentSchemas", branch())])
            return {key if self.is_new else name: {rng.choice(NAMES): value}}
        if name in ("anyOf", "oneOf", "allOf"):
            return {name: [branch() for _ in range(rng.randint(1, 3))]}
        makers: dict[str, Callable[[], Any]] = {
            "type": lambda: self.some(TYPES, 3),
            "enum": lambda: self.some(CONSTANTS, 5),
            "const": lambda: rng.choice(CONSTANTS),
            "not": branch,
            "properties": lambda: {key: self.part(depth) for key in self.some(NAMES, 3)},
            "patternProperties": lambda: {key: self.part(depth) for key in self.some(PATTERNS)},
            "required": lambda: self.some(NAMES),
            "additionalProperties": lambda: rng.choice([False, self.part(depth)]),
            # jsonschema 4.10 fails on some booleans in draft 7's items and additionalItems.
            "items": lambda: self.part(depth) if self.is_new else self.schema(depth),
            "contains": lambda: self.schema(depth),
            "propertyNames": lambda: self.schema(0, "string"),
            "uniqueItems": lambda: True,
            "pattern": lambda: rng.choice(PATTERNS),
            "multipleOf": lambda: rng.choice([0.25, 0.5, 1, 2, 3, 4]),
        }
        if name.endswith("imum"):
            return {name: rng.choice(SCALARS["number"])}
        return {name: makers[name]() if name in makers else rng.randint(0, 3)}

    def changed(self, schema: dict[str, Any]) -> dict[str, Any]:
        schema = copy.deepcopy(schema)
        for _ in range(self.rng.randint(1, 2)):
            self.change(self.rng.choice([part for part in subschemas(schema) if "$ref" not in part]))
        return schema

    def change(self, schema: dict[str, Any]) -> None:
        key = self.rng.choice([key for key in schema if key != "$schema"] or ["type"])
        value, roll = schema.get(key), self.rng.random()
        if roll < 0.2:
            schema.pop(key, None)
        elif key in ("properties", "patternProperties"):
            schema[key] |= self.keyword(key, 0)[key] if roll < 0.4 else {self.rng.choice(NAMES): self.part(0)}
        elif key in ("anyOf", "oneOf", "allOf") and roll < 0.4:
            schema[self.rng.choice(["anyOf", "oneOf"])] = schema.pop(key)
        elif key in ("anyOf", "oneOf", "allOf", "prefixItems"):
            schema[key].insert(self.rng.randint(0, len(schema[key])), self.schema(1))
        elif key in ("type", "enum", "required", "pattern") or (key != "const" and type(value) in (int, float)):
            schema |= self.keyword(key, 0)
        else:
            self.add_keyword(schema, 0)


def subschemas(schema: Any) -> Iterator[dict[str, Any]]:
    if isinstance(schema, list):
        for part in schema:
            yield from subschemas(part)
    elif isinstance(schema, dict):
        yield schema
        for key, value in schema.items():
            if key in ("properties", "patternProperties", "dependencies", "dependentSchemas"):
                yield from subschemas(list(value.values()))
            elif key not in ("enum", "const", "dependentRequired"):
                yield from subschemas(value)


class NoValueError(Exception):
    """The attempt to make a value has failed."""


class Values:
    """Random values that are often valid for a schema. Lenient ones have only properties that it names."""

    def __init__(self, rng: random.Random, root: dict[str, Any], is_lenient: bool) -> None:
        self.rng, self.root, self.is_lenient = rng, root, is_lenient
        self.validator = DRAFTS[root["$schema"]](root)

    def valid(self) -> Iterator[Any]:
        for _ in range(VALUES_PER_PAIR):
            try:
                yield self.value([self.root], 0)
            except NoValueError:
                continue

    def value(self, schemas: list[Any], depth: int) -> Any:
        """A value that is valid for all schemas, and for the alternatives that were chosen for it."""
        if depth > 4 or False in schemas:
            raise NoValueError
        chosen = [schema for schema in schemas if schema is not True]
        for schema in chosen:  # it grows
            chosen += [self.root] if "$ref" in schema else schema.get("allOf", [])
            chosen += [self.rng.choice(schema[key]) for key in ("anyOf", "oneOf") if key in schema]
        for _ in range(3):
            value = self.guess(chosen, depth)
            if all(self.validator.evolve(schema=schema).is_valid(value) for schema in chosen):
                return value
        raise NoValueError

    def guess(self, schemas: list[dict[str, Any]], depth: int) -> Any:
        kinds = TYPES
        for schema in schemas:
            if "enum" in schema or "const" in schema:
                return self.rng.choice(schema.get("enum") or [schema["const"]])
            if "type" in schema:
                kinds = [schema["type"]] if isinstance(schema["type"], str) else schema["type"]
        kind = self.rng.choice(kinds)
        if kind == "array":
            length = self.rng.randint(0, max(0, 3 - depth))
            return [self.value([self.item(schema, i) for schema in schemas], depth + 1) for i in range(length)]
        if kind != "object":
            return self.rng.choice(SCALARS[kind])
        value = {}
        for name in [*NAMES, "abb", "z"]:
            parts = [part for schema in schemas for part in self.property(schema, name)]
            is_required = any(name in schema.get("required", []) for schema in schemas)
            may_send = False not in parts and (parts or not self.is_lenient)
            if is_required or (may_send and self.rng.random() < (0.6 if parts else 0.25) / (1 + depth)):
                with contextlib.suppress(NoValueError):
                    value[name] = self.value(parts, depth + 1)
        return value

    def item(self, schema: dict[str, Any], index: int) -> Any:
        first, rest = schema.get("prefixItems", []), schema.get("items", True)
        if isinstance(rest, list):
            first, rest = rest, schema.get("additionalItems", True)
        return first[index] if index < len(first) else rest

    def property(self, schema: dict[str, Any], name: str) -> list[Any]:
        parts = [part for pattern, part in schema.get("patternProperties", {}).items() if re.search(pattern, name)]
        if name in schema.get("properties", {}):
            parts.append(schema["properties"][name])
        others = schema.get("additionalProperties", True)
        return parts or ([] if others in (True, {}) else [others])


def random_pair(rng: random.Random) -> tuple[str, dict[str, Any], dict[str, Any]]:
    draft = rng.choice(list(DRAFTS))
    schemas = Schemas(rng, draft)
    first = {"$schema": draft, **schemas.schema(2, rng.choice(["object", "object", "array", "any", None]))}
    while (second := schemas.changed(first)) == first:
        pass
    writer, reader = rng.sample([first, second], 2)
    return rng.choice(["strict", "strict", "lenient"]), writer, reader


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("verdicts", help="the program json_schema_verdicts")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--pairs", type=int, default=2000)
    options = parser.parse_args()
    rng = random.Random(options.seed)
    pairs = [random_pair(rng) for _ in range(options.pairs)]
    lines = [f"{mode}\t{json.dumps(writer)}\t{json.dumps(reader)}\n" for mode, writer, reader in pairs]
    verdicts = subprocess.check_output([options.verdicts], input="".join(lines), text=True).splitlines()

    compatible = tested = values = 0
    for (mode, writer, reader), line, rules in zip(pairs, lines, verdicts, strict=True):
        if rules:
            continue
        data = list(Values(rng, writer, mode == "lenient").valid())
        judge = DRAFTS[reader["$schema"]](reader)
        for value in data:
            if not judge.is_valid(value):
                print(f"Called compatible, but the reader refuses {json.dumps(value)}:\n{line}")
                return 1
        compatible += 1
        tested += bool(data)
        values += len(data)
    print(f"{len(pairs)} pairs, {compatible} compatible, {tested} of them with data, {values} values")
    if tested < len(pairs) / 4 or compatible > len(pairs) * 0.8:
        print("Too few or too many pairs are compatible for this test to mean something.")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
