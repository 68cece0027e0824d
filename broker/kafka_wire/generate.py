#!/usr/bin/env python3
"""Makes C++ structs and their encoding from a schema (README.md has the notation).

  generate.py SCHEMA FOLDER     writes FOLDER/NAME.h and FOLDER/NAME.cc for NAME.schema
"""

import dataclasses
import pathlib
import sys

SCALARS = {
    "bool": "bool", "i8": "int8_t", "i16": "int16_t", "u16": "uint16_t", "i32": "int32_t", "i64": "int64_t",
    "f64": "double", "error": "ErrorCode", "uuid": "Uuid", "string": "std::string", "bytes": "Bytes",
    "records": "Records",
}


@dataclasses.dataclass
class Line:
    """The words of a line, and the lines that are indented below it."""
    words: list[str]
    below: list["Line"]

    def option(self, prefix: str) -> str | None:
        return next((word[len(prefix):] for word in self.words[2:] if word.startswith(prefix)), None)


def parse(text: str) -> list[Line]:
    path = [Line([], [])]
    for raw in text.splitlines():
        if raw.strip() and not raw.lstrip().startswith("#"):
            depth = (len(raw) - len(raw.lstrip())) // 2
            line = Line(raw.split(), [])
            path[depth].below.append(line)
            path[depth + 1:] = [line]
    return path[0].below


def condition(versions: str | None) -> str:
    """A C++ expression for "3+" or "3-5". Nothing means all versions."""
    if not versions:
        return "true"
    return f"wire.In({versions.rstrip('+').replace('-', ', ')})"


def element(field: Line) -> str:
    return field.words[1].strip("[]")


def cpp_type(field: Line) -> str:
    name = SCALARS.get(element(field), element(field))
    if field.words[1].startswith("["):
        name = f"std::vector<{name}>"
    return name if field.option("null") is None else f"std::optional<{name}>"


def structs_of(fields: list[Line]) -> list[Line]:
    """The fields that define a struct, the innermost first."""
    return [each for field in fields if field.below for each in [*structs_of(field.below), field]]


def members(fields: list[Line], indent: str) -> list[str]:
    in_order = sorted(fields, key=lambda field: field.option("last") is not None)
    lines = [f"{cpp_type(field)} {field.words[0]}{{{field.option('=') or ''}}};" for field in in_order]
    return [indent + line for line in [*lines, "void Transfer(Wire& wire);"]]


def is_set(field: Line, path: str = "") -> str:
    """A C++ expression: the field differs from its default, so its tag is sent."""
    name = path + field.words[0]
    if field.option("null") is not None:
        return f"{name}.has_value()"
    if field.words[1].startswith("["):
        return f"!{name}.empty()"
    if field.below:
        return " || ".join(is_set(each, name + ".") for each in field.below)
    return f"{name} != {cpp_type(field)}{{{field.option('=') or ''}}}"


def transfer(name: str, fields: list[Line]) -> list[str]:
    lines, tags = [f"void {name}::Transfer(Wire& wire) {{"], []
    for field in fields:
        null = field.option("null")
        nullable = "" if null is None else ", " + condition(null.lstrip(":"))
        call = f'wire.Field("{field.words[0]}", {field.words[0]}{nullable});'
        exists = condition(field.option("v"))
        if field.option("tag:") is None:
            lines.append(f"  if ({exists}) {call}")
        else:
            tags.append(f"{{{field.option('tag:')}, {exists}, {is_set(field)}, [&] {{ {call} }}}}")
    return [*lines, f"  wire.EndStruct({{{', '.join(tags)}}});", "}"]


def generate(name: str, apis: list[Line]) -> tuple[list[str], list[str]]:
    start, end = "namespace catamaran::broker::kafka {", "}"
    header = ["#pragma once", '#include "broker/kafka_wire/wire.h"', start]
    source = [f'#include "broker/kafka_wire/{name}.h"', start]
    for api in apis:
        for message in reversed(api.below):  # a request names its response
            outer = api.words[0] + message.words[0].capitalize()
            header.append(f"struct {outer} {{")
            if message.words[0] == "request":
                versions = (api.option("v") or "").replace("-", ", ")
                flexible = (api.option("flexible:") or "INT16_MAX").rstrip("+")
                info = f'"{api.words[0]}", {api.words[1]}, {versions}, {flexible}'
                header.append(f"  static constexpr Api kApi{{{info}}};")
                header.append(f"  using Response = {api.words[0]}Response;")
            for inner in structs_of(message.below):
                header += [f"  struct {element(inner)} {{", *members(inner.below, "    "), "  };"]
                source += transfer(f"{outer}::{element(inner)}", inner.below)
            header += [*members(message.below, "  "), "};"]
            source += transfer(outer, message.below)
    requests = ", ".join(api.words[0] + "Request" for api in apis)
    header.append(f"using {name.capitalize()}Requests = std::tuple<{requests}>;")
    return [*header, end], [*source, end]


def main() -> None:
    schema, folder = map(pathlib.Path, sys.argv[1:])
    folder.mkdir(parents=True, exist_ok=True)
    for suffix, lines in zip((".h", ".cc"), generate(schema.stem, parse(schema.read_text()))):
        (folder / (schema.stem + suffix)).write_text("\n".join([f"// Generated from {schema.name}.", *lines, ""]))


if __name__ == "__main__":
    main()
