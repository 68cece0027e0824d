"""Orders of a shop, about 1 KiB each, in Avro, Protobuf and JSON.

An order has about 70 values: short and long texts, integers, doubles, enums, optional fields, a list of records and a
map. JSON also has their names, and so room for about 40. It's encoded here, so the benchmark needs no library.
"""

import dataclasses
import json
import random
import struct

WORDS = ["sail", "rope", "anchor", "harbor", "keel", "mast", "compass", "buoy", "deck", "winch", "fender", "Köln"]


def avro_record(name: str, **fields: object) -> dict[str, object]:
    return {"type": "record", "name": name, "fields": [{"name": key, "type": kind} for key, kind in fields.items()]}


AVRO = json.dumps(avro_record(
    "Order", id="string", placed_at={"type": "long", "logicalType": "timestamp-millis"},
    state={"type": "enum", "name": "State", "symbols": ["NEW", "PAID", "SENT"]},
    address=avro_record("Address", person="string", street="string", city="string", zip="int"),
    lines={"type": "array", "items": avro_record(
        "Line", article="long", title="string", count="int", price="double", is_gift="boolean")},
    labels={"type": "map", "values": "string"}, note=["null", "string"]))

PROTOBUF = """syntax = "proto3";
message Order {
  enum State { NEW = 0; PAID = 1; SENT = 2; }
  message Address { string person = 1; string street = 2; string city = 3; int32 zip = 4; }
  message Line { int64 article = 1; string title = 2; int32 count = 3; double price = 4; bool is_gift = 5; }
  string id = 1;
  int64 placed_at = 2;
  State state = 3;
  Address address = 4;
  repeated Line lines = 5;
  map<string, string> labels = 6;
  optional string note = 7;
}"""


def json_object(**properties: object) -> dict[str, object]:
    return {"type": "object", "properties": properties, "required": list(properties), "additionalProperties": False}


TEXT = {"type": "string"}
JSON = json.dumps(json_object(
    id={"type": "string", "maxLength": 36}, placed_at={"type": "integer"}, state={"enum": ["NEW", "PAID", "SENT"]},
    address=json_object(person=TEXT, street=TEXT, city=TEXT, zip={"type": "integer"}),
    lines={"type": "array", "minItems": 1, "items": json_object(
        article={"type": "integer"}, title=TEXT, count={"type": "integer", "minimum": 1}, price={"type": "number"},
        is_gift={"type": "boolean"})},
    labels={"type": "object", "additionalProperties": TEXT}, note={"type": ["null", "string"]}))

# A tuple is a record or a message. An int is never negative.
Value = str | int | float | tuple["Value", ...] | list["Value"]


def varint(number: int) -> bytes:
    return bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + varint(number >> 7)


def as_avro(value: Value) -> bytes:
    match value:
        case bool():
            return bytes([value])
        case int():
            return varint(2 * value)
        case float():
            return struct.pack("<d", value)
        case str():
            return as_avro(len(value.encode())) + value.encode()
        case list():
            return as_avro(len(value)) + as_avro(tuple(value)) + b"\0"
    return b"".join(map(as_avro, value))


def as_field(number: int, value: Value) -> bytes:
    match value:
        case int():
            return varint(number << 3) + varint(value)
        case float():
            return varint(number << 3 | 1) + struct.pack("<d", value)
        case list():
            return b"".join(as_field(number, each) for each in value)
    content = value.encode() if isinstance(value, str) else as_message(value)
    return varint(number << 3 | 2) + varint(len(content)) + content


def as_message(fields: tuple[Value, ...]) -> bytes:
    return b"".join(as_field(number, value) for number, value in enumerate(fields, 1))


def random_order(dice: random.Random, kind: str) -> bytes:
    """What follows the schema's id in a record's value."""
    def text(words: int) -> str:
        return " ".join(dice.choices(WORDS, k=words))

    name, placed_at, state = dice.randbytes(18).hex(), 1_800_000_000_000 + dice.randrange(10**9), dice.randrange(3)
    address = (text(3), text(4), text(2), dice.randrange(100_000))
    lines = [(dice.randrange(10**9), text(7), dice.randint(1, 300), dice.uniform(1, 500), dice.random() < 0.2)
             for _ in range(10)]
    labels = [(f"label-{number}", text(2)) for number in range(5)]
    if kind == "JSON":
        return json.dumps({
            "id": name, "placed_at": placed_at, "state": ["NEW", "PAID", "SENT"][state],
            "address": dict(zip(("person", "street", "city", "zip"), address, strict=True)),
            "lines": [dict(zip(("article", "title", "count", "price", "is_gift"), line, strict=True))
                      for line in lines[:5]],
            "labels": dict(labels), "note": text(6)}, ensure_ascii=False, separators=(",", ":")).encode()
    fields: tuple[Value, ...] = (name, placed_at, state, address, [*lines], [*labels])
    if kind == "AVRO":
        return as_avro((*fields, 1, text(42)))  # 1: the union's branch
    return b"\0" + as_message((*fields, text(24)))  # 0: the file's first message


@dataclasses.dataclass(frozen=True)
class Load:
    name: str
    type: str
    schema: str
    levels: tuple[str, ...]
    payloads: list[bytes]


def loads(count: int) -> list[Load]:
    dice = random.Random(1)
    avro, protobuf, texts = ([random_order(dice, kind) for _ in range(count)] for kind in ("AVRO", "PROTOBUF", "JSON"))
    return [Load("Avro", "AVRO", AVRO, ("off", "id", "full"), avro),
            Load("Protobuf", "PROTOBUF", PROTOBUF, ("off", "id", "full"), protobuf),
            Load("JSON", "JSON", JSON, ("off", "full", "strict"), texts),
            Load("small", "AVRO", AVRO, ("off", "id"), [each[:95] for each in avro])]


def numbered_schema(number: int) -> str:
    """About 1 KiB, and different for each number."""
    kinds = ("string", "long", ["null", "string"], "double")
    return json.dumps(avro_record(f"Event{number}", **{f"field_number_{at}": kinds[at % 4] for at in range(22)}),
                      separators=(",", ":"))
