#!/usr/bin/env python3
"""A table's changes, as Debezium describes them through Confluent's converters, from the registry to the console.

    CREATE TABLE stock (id INT PRIMARY KEY, price DECIMAL(10, 2), shelf SMALLINT NOT NULL, counted TIMESTAMP)

The envelopes have only some of the fields of `source`. This file encodes the records without Catamaran's code.
"""

import base64
import decimal
import json
import urllib.request

import browser_test
from browser import brokers

MICROS = 1_700_000_000_123_456
CENTS = (-1999).to_bytes(2, "big", signed=True)


def optional(name, kind):
    return {"name": name, "type": ["null", kind], "default": None}


def struct(space, name, *fields):
    return {"type": "record", "name": name, "namespace": space, "fields": fields, "connect.name": f"{space}.{name}"}


def logical(kind, name, **more):
    return {"type": kind, "connect.version": 1, "connect.name": name, **more}


PRICE = logical("bytes", "org.apache.kafka.connect.data.Decimal", logicalType="decimal", scale=2, precision=10,
                **{"connect.parameters": {"scale": "2", "connect.decimal.precision": "10"}})
SNAPSHOT = logical("string", "io.debezium.data.Enum",
                   **{"connect.parameters": {"allowed": "true,last,false"}, "connect.default": "false"})
AVRO = json.dumps(struct(
    "shop.public.stock", "Envelope",
    optional("before", struct("shop.public.stock", "Value", {"name": "id", "type": "int"}, optional("price", PRICE),
                              {"name": "shelf", "type": {"type": "int", "connect.type": "int16"}},
                              optional("counted", logical("long", "io.debezium.time.MicroTimestamp")))),
    optional("after", "Value"),
    {"name": "source", "type": struct("io.debezium.connector.postgresql", "Source", {"name": "table", "type": "string"},
                                      {"name": "snapshot", "type": [SNAPSHOT, "null"], "default": "false"})},
    {"name": "op", "type": "string"}))

# The converter imports the type of decimals, but not the file that defines its option.
PROTOBUF = """syntax = "proto3";
package shop.public.stock;

import "confluent/type/decimal.proto";

message Envelope {
  Value before = 1;
  Value after = 2;
  Source source = 3;
  string op = 4;

  message Value {
    int32 id = 1;
    confluent.type.Decimal price = 2 [(confluent.field_meta) = {
      params: [{ value: "10", key: "precision" }, { value: "2", key: "scale" }]
    }];
    int32 shelf = 3 [(confluent.field_meta) = { params: [{ value: "int16", key: "connect.type" }] }];
    int64 counted = 4;
  }
  message Source {
    string table = 1;
    string snapshot = 2;
  }
}
"""


def varint(number):
    number %= 2**64
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def in_avro(*items):
    """Numbers and bytes. A union is the number of its branch, and then the value."""
    return b"".join(varint(item << 1 ^ item >> 63) if isinstance(item, int) else in_avro(len(item)) + item
                    for item in items)


def in_protobuf(*fields):
    """Numbers and bytes, as the fields from 1 on. None is absent."""
    return b"".join(varint(number << 3) + varint(item) if isinstance(item, int) else
                    varint(number << 3 | 2) + varint(len(item)) + item
                    for number, item in enumerate(fields, 1) if item is not None)


class Debezium(browser_test.ConsoleTest):
    def register(self, subject, request):
        """As the converter does. Returns the prefix of its records."""
        post = urllib.request.Request(f"http://{self.cluster.brokers[0].schemas}/subjects/{subject}/versions",
                                      json.dumps(request).encode(),
                                      {"Content-Type": "application/vnd.schemaregistry.v1+json"})
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(post, timeout=brokers.WAIT_SECONDS_MAX) as answer:
            return b"\0" + json.load(answer)["id"].to_bytes(4, "big")

    def follow(self, topic, request, valid, invalid, expected):
        """`invalid` has a fault in the column `price`."""
        prefix = self.register(f"{topic}-value", request)
        self.assertEqual(self.register(f"{topic}-value", request), prefix)
        self.cluster.run("topic", "create", topic, "--partitions", 1, "--config", "schema.validation.value=full")

        def produce(payload):
            return brokers.run(self.cluster.brokers[0].client, "produce", topic, "--value-file=-", "-o", "json",
                               stdin=prefix + payload)

        refusal = brokers.error_of(produce(invalid))
        self.assertEqual(refusal["reason"], "INVALID_RECORD")
        self.assertIn("price", refusal["message"])
        self.assertEqual(produce(valid).returncode, 0)

        shown = self.cluster.run("consume", topic, "--offset", "start:end").strip()
        self.assertEqual(json.loads(shown, parse_float=decimal.Decimal), expected)
        self.tab.open(f"topics/{topic}")
        self.tab.click("0 / 0")
        self.tab.see(*(line.strip(" ,") for line in json.dumps(json.loads(shown), indent=1).splitlines()))

    def test_avro(self):
        def insert(price):
            return in_avro(0, 1, 7, *price, -300, 1, MICROS, b"stock", 0, b"false", b"c")

        row = {"id": 7, "price": decimal.Decimal("-19.99"), "shelf": -300, "counted": MICROS}
        self.follow("avro.public.stock", {"schema": AVRO}, insert([1, CENTS]), insert([2, CENTS]),
                    {"before": None, "after": row, "source": {"table": "stock", "snapshot": "false"}, "op": "c"})

    def test_protobuf(self):
        def insert(price):  # the zero stands for the first message
            return b"\0" + in_protobuf(None, in_protobuf(7, price, -300, MICROS), in_protobuf(b"stock", b"false"), b"c")

        price = {"value": base64.b64encode(CENTS).decode(), "precision": 4, "scale": 2}
        self.follow("protobuf.public.stock", {"schemaType": "PROTOBUF", "schema": PROTOBUF},
                    insert(in_protobuf(CENTS, 4, 2)), insert(-1999),
                    {"after": {"id": 7, "price": price, "shelf": -300, "counted": str(MICROS)},
                     "source": {"table": "stock", "snapshot": "false"}, "op": "c"})


if __name__ == "__main__":
    brokers.main()
