#!/usr/bin/env python3
"""Compares our Protobuf with Google's implementation in pure Python, on random schemas, changes and records.

If we call a change compatible, Python reads a record of the older schema with the newer one, and loses no field that
both have. We accept each record that Python writes, each side reads the other's JSON, and Python loads our serialized
schema.
"""

import argparse
import base64
import collections
import copy
import dataclasses
import os
import random
import struct
import subprocess
from typing import Any

os.environ["PROTOCOL_BUFFERS_PYTHON_IMPLEMENTATION"] = "python"
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory

PROTO: Any = descriptor_pb2.FieldDescriptorProto
MESSAGES = ["M0", "M1", "M2"]
# The types of a group are likely to replace each other, so that many changes are compatible.
GROUPS = [
    ["int32", "int64", "uint32", "uint64", "bool", "enum"],
    ["sint32", "sint64"],
    ["string", "bytes"],
    ["fixed32", "sfixed32", "float"],
    ["fixed64", "sfixed64", "double"],
    MESSAGES,
]
NUMBERS = [1, 2, 3, 4, 15, 16, 300, 536_870_911]


@dataclasses.dataclass
class Field:
    type: str
    shape: str  # optional, required, repeated, packed, map, or the name of a oneof


Schema = dict[str, dict[int, Field]]


def random_field(rng: random.Random, syntax: str, message: str, group: list[str] | None = None) -> Field:
    kind = rng.choice(group or rng.choice(GROUPS))
    if kind == "enum" and syntax == "proto2":  # Its enums are closed: a reader sets unknown numbers aside.
        kind = "int32"
    shapes = ["optional", "optional", "repeated", "packed", "map", "one", "one", "other"]
    if syntax == "proto2" and (kind not in MESSAGES or kind > message):  # A cycle of required fields has no record.
        shapes.append("required")
    return Field(kind, rng.choice(shapes))


def changed(rng: random.Random, syntax: str, older: Schema) -> Schema:
    newer = copy.deepcopy(older)
    for _ in range(rng.randint(1, 3)):
        message, number = rng.choice(["M0", *MESSAGES]), rng.choice(NUMBERS)
        old = newer[message].pop(number, None)
        near = next(group for group in GROUPS if old.type in group) if old else None
        new = random_field(rng, syntax, message, rng.choice([near, near, None]))
        if old and old.shape != "required" and rng.random() < 0.5:
            new.shape = old.shape
        if rng.random() < 0.8:
            newer[message][number] = new
    return newer


def add_field(message: Any, name: str, number: int, kind: str, label: str = "optional") -> Any:
    field = message.field.add(name=name, number=number, label=getattr(PROTO, f"LABEL_{label.upper()}"))
    field.type = PROTO.TYPE_MESSAGE if kind[0] == "M" else getattr(PROTO, f"TYPE_{kind.upper()}")
    if kind[0] == "M" or kind == "enum":
        field.type_name = ".p.E" if kind == "enum" else f".p.{kind}"
    return field


def serialized(syntax: str, schema: Schema) -> bytes:
    file: Any = descriptor_pb2.FileDescriptorProto(name="test.proto", package="p", syntax=syntax)
    enum = file.enum_type.add(name="E")
    for number in range(3):
        enum.value.add(name=f"V{number}", number=number)
    for name, fields in schema.items():
        message = file.message_type.add(name=name)
        oneofs = sorted({field.shape for field in fields.values()} & {"one", "other"})
        for oneof in oneofs:
            message.oneof_decl.add(name=oneof)
        for number, field in fields.items():
            kind, shape = field.type, field.shape
            if shape == "map":
                entry = message.nested_type.add(name=f"F{number}Entry")
                entry.options.map_entry = True
                add_field(entry, "key", 1, "string" if number % 2 else "sint64")
                add_field(entry, "value", 2, kind)
                kind = f"{name}.{entry.name}"
            label = "optional" if shape in oneofs else "repeated" if shape in ("map", "packed") else shape
            added = add_field(message, f"f_{number}", number, kind, label)
            if shape in oneofs:
                added.oneof_index = oneofs.index(shape)
            if label == "repeated" and kind[0] != "M" and kind not in ("string", "bytes"):
                added.options.packed = shape == "packed"
    return bytes(file.SerializeToString())


def first_class(file: bytes) -> Any:
    pool: Any = descriptor_pool.DescriptorPool()
    pool.AddSerializedFile(file)
    factory: Any = message_factory.MessageFactory(pool)
    return factory.GetPrototype(pool.FindMessageTypeByName("p.M0"))


def random_scalar(rng: random.Random, field: Any) -> Any:
    kind = PROTO.Type.Name(field.type).removeprefix("TYPE_").lower()
    if kind in ("string", "bytes"):  # Bytes can become a string only if they are UTF-8.
        text = "".join(rng.choices('ab"\\\n\0é€😀', k=rng.choice([0, 1, 20])))
        return text if kind == "string" else text.encode()
    if kind in ("float", "double"):
        return rng.choice([0.0, float("-inf"), struct.unpack("f", struct.pack("f", rng.uniform(-1e9, 1e9)))[0]])
    if kind in ("bool", "enum"):
        return rng.random() < 0.5 if kind == "bool" else rng.randrange(4)
    width = int(kind[-2:])
    low = 0 if kind[0] in "uf" else -(1 << (width - 1))
    return rng.choice([0, 1, low, low + (1 << width) - 1, low + rng.getrandbits(width)])


def is_map(field: Any) -> bool:
    return bool(field.message_type and field.message_type.GetOptions().map_entry)


def fill(rng: random.Random, message: Any, depth: int) -> None:
    message.SetInParent()
    for field in message.DESCRIPTOR.fields:
        if field.label != PROTO.LABEL_REQUIRED and (depth > 2 or rng.random() < 0.25):
            continue
        slot = getattr(message, field.name)
        for _ in range(rng.randint(1, 2) if field.label == PROTO.LABEL_REPEATED else 1):
            if is_map(field):
                key, value = field.message_type.fields
                if value.message_type:
                    fill(rng, slot[random_scalar(rng, key)], depth + 1)
                else:
                    slot[random_scalar(rng, key)] = random_scalar(rng, value)
            elif field.message_type:
                fill(rng, slot.add() if field.label == PROTO.LABEL_REPEATED else slot, depth + 1)
            elif field.label == PROTO.LABEL_REPEATED:
                slot.append(random_scalar(rng, field))
            else:
                setattr(message, field.name, random_scalar(rng, field))


def check_nothing_is_lost(written: Any, read: Any) -> None:
    known = read.DESCRIPTOR.fields_by_number
    assert not any(unknown.field_number in known for unknown in read.UnknownFields()), "a field has another wire type"
    for field, value in written.ListFields():
        other = known.get(field.number)
        if other is None:
            continue
        assert not other.containing_oneof or read.HasField(other.name), f"the oneof lost {other.name}"
        if (other.type, other.label) != (field.type, field.label) or is_map(field):
            continue
        result = getattr(read, other.name)
        if not field.message_type:
            assert result == value, f"{other.name} changed"
        elif field.label == PROTO.LABEL_REPEATED:
            for pair in zip(value, result, strict=True):
                check_nothing_is_lost(*pair)
        else:
            check_nothing_is_lost(value, result)


def run_case(seed: int, probe: "subprocess.Popen[bytes]") -> str:
    """Returns our verdict."""
    rng = random.Random(seed)
    syntax = rng.choice(["proto2", "proto3"])
    older = {name: {n: random_field(rng, syntax, name) for n in rng.sample(NUMBERS, 5)} for name in MESSAGES}
    writer, reader = serialized(syntax, older), serialized(syntax, changed(rng, syntax, older))
    kind = first_class(writer)
    written = kind()
    fill(rng, written, 0)
    record = written.SerializeToString()
    words = [base64.b64encode(writer), base64.b64encode(reader), b"\0" + record]
    words.append(json_format.MessageToJson(written).encode())
    assert probe.stdin and probe.stdout
    probe.stdin.write(b" ".join(map(base64.b64encode, words)) + b"\n")
    probe.stdin.flush()
    rule, ours, error, as_json, from_json = map(base64.b64decode, probe.stdout.readline().split(b" ")[:-1])
    assert not error, error
    assert json_format.Parse(as_json, kind()) == written, as_json
    assert kind.FromString(from_json[1:]) == written
    assert kind.FromString(first_class(base64.b64decode(ours)).FromString(record).SerializeToString()) == written
    if not rule:
        read = first_class(reader).FromString(record)
        assert read.IsInitialized()
        check_nothing_is_lost(written, read)
    return rule.decode() or "compatible"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("probe", help="the program protobuf_probe")
    parser.add_argument("--start", type=int, default=1, help="the first seed")
    parser.add_argument("--seeds", type=int, default=300)
    arguments = parser.parse_args()
    verdicts: collections.Counter[str] = collections.Counter()
    with subprocess.Popen([arguments.probe], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as probe:
        for seed in range(arguments.start, arguments.start + arguments.seeds):
            try:
                verdicts[run_case(seed, probe)] += 1
            except Exception:
                print(f"Failed. To repeat: --start={seed} --seeds=1")
                raise
    print(dict(verdicts))
    assert verdicts["compatible"] >= arguments.seeds // 5, "too few changes are compatible to show anything"


if __name__ == "__main__":
    main()
