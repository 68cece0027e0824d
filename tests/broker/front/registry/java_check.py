#!/usr/bin/env python3
"""The requests of Confluent's serializers and deserializers for Java, and of Connect's converters.

No Java runs here. The requests follow the source of confluentinc/schema-registry: RestService,
CachedSchemaRegistryClient, the Abstract*Serializer and Abstract*Deserializer classes, and ProtobufSchema.
"""

import base64
import itertools
import json
import re
import unittest
import urllib.parse

from registry_check import Registry, Web, brokers


def avro(name, namespace="", **fields):
    return {"type": "record", "name": name, **({"namespace": namespace} if namespace else {}),
            "fields": [{"name": field, "type": kind} for field, kind in fields.items()]}


def proto(text):
    return f'syntax = "proto3";\n{text}'


MONEY = avro("Money", "bank", cents="long", unit={"type": "enum", "name": "Unit", "symbols": ["EUR", "USD"]})
ORDER = b"\x0e\x02\x00", {"sum": {"cents": 7, "unit": "USD"}, "tip": None}
DECIMAL = {"type": "bytes", "scale": 2, "precision": 10, "connect.version": 1,
           "connect.parameters": {"scale": "2", "connect.decimal.precision": "10"},
           "connect.name": "org.apache.kafka.connect.data.Decimal", "logicalType": "decimal"}
ROW = avro("Value", shelf={"type": "int", "connect.type": "int16"}, price=DECIMAL,
           at={"type": "long", "connect.version": 1, "connect.name": "io.debezium.time.MicroTimestamp"})

# By topic: the format, the schema, its references, and a record as bytes and as we show it.
SAMPLES = {
    "avro-primitive": ("AVRO", '"string"', {}, b"\x04TX", "TX"),
    "avro-references": ("AVRO", avro("Order", "shop", sum="bank.Money", tip=["null", "bank.Money"]),
                        {"bank.Money": MONEY}, *ORDER),
    "avro-debezium": ("AVRO", avro("Envelope", "db.public.stock", before=["null", ROW], after=["null", "Value"]), {},
                      b"\x00\x02\x0e\x04\x04\xd2\x02",
                      {"before": None, "after": {"shelf": 7, "price": 12.34, "at": 1}}),
    "protobuf-references": ("PROTOBUF", proto('package shop; import "bank/money.proto"; option java_package = "x.shop";'
                                              'message Order { .bank.Money sum = 1; }'),
                            {"bank/money.proto": proto("package bank; message Money { int32 cents = 1; }")},
                            b"\0\x0a\x02\x08\x07", {"sum": {"cents": 7}}),
    "protobuf-debezium": ("PROTOBUF", proto("""package db.public.stock;
        import "confluent/type/decimal.proto"; import "google/protobuf/timestamp.proto";
        message Envelope {
          Value after = 2;
          message Value {
            int32 shelf = 1 [(confluent.field_meta) = { params: [{ value: "int16", key: "connect.type" }] }];
            confluent.type.Decimal price = 2 [(confluent.field_meta) = {
              params: [{ value: "10", key: "precision" }, { value: "2", key: "scale" }] }];
            google.protobuf.Timestamp at = 3;
          }
        }"""), {}, b"\0\x12\x10\x08\x07\x12\x08\x0a\x02\x04\xd2\x10\x0a\x18\x02\x1a\x02\x08\x01",
        {"after": {"shelf": 7, "price": {"value": "BNI=", "precision": 10, "scale": 2}, "at": "1970-01-01T00:00:01Z"}}),
    "json-class": ("JSON", {"$schema": "http://json-schema.org/draft-07/schema#", "title": "Order", "type": "object",
                            "additionalProperties": False, "properties": {"sum": {"$ref": "money.json"}, "note": {
                                "oneOf": [{"type": "null", "title": "Not included"}, {"type": "string"}]}}},
                   {"money.json": {"type": "integer"}}, b'{"sum":7}', {"sum": 7}),
    "json-debezium": ("JSON", {"type": "object", "title": "db.public.stock.Value", "properties": {"shelf": {
        "connect.index": 0, "oneOf": [{"type": "null"}, {"type": "integer", "connect.type": "int16"}]}}},
        {}, b'{"shelf":7}', {"shelf": 7}),
}

# A file with a map: as people write it, and as Java prints the descriptor of its generated class.
EVENTS = "  message Sold {\n    int32 price = 1;\n  }\n  message Scrapped {\n    int32 weight = 2;\n  }\n"
MAP = "  map<string, string> tags = 1;\n"
FIELD = "  repeated .Car.TagsEntry tags = 1;\n"
ENTRY = "  message TagsEntry {\n    option map_entry = true;\n    string key = 1;\n    string value = 2;\n  }\n"
CARS = {name: proto(f"message Car {{\n{body}}}\n") for name, body in {
    "map-first": MAP + EVENTS, "map-first-class": FIELD + ENTRY + EVENTS,
    "map-last": EVENTS + MAP, "map-last-class": FIELD + EVENTS + ENTRY}.items()}
NESTED = re.compile(r"^  message (\w+) \{\n.*?^  \}\n", re.MULTILINE | re.DOTALL)


def reprinted(text):
    """Java prints a Protobuf file from its syntax tree: without comments, and nested messages after the fields."""
    messages = "".join(found[0] for found in NESTED.finditer(text))
    head, brace, tail = NESTED.sub("", re.sub(r"(?m)^//.*\n", "", text)).rpartition("}")
    return head + messages + brace + tail


class Java(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.broker = cls.enterClassContext(brokers.Broker(console=True, schemas=True))
        # Version 8.0 reads the GUID, and sends nothing else that tells it from older clients.
        cls.registry = Registry(cls.broker, {"User-Agent": "Java/17.0.12"})
        cls.web = Web(cls.broker)

    def ask(self, method, subject, rest, body=None):
        answer = self.registry(f"{method} /subjects/{urllib.parse.quote(subject, safe='')}{rest}", **body or {})
        self.assertIsInstance(answer, dict, f"{subject}{rest}: {getattr(self.registry, 'message', '')}")
        self.assertEqual(self.registry.ignored, "")
        self.assertIn("guid", answer)
        return answer

    def body(self, kind, schema, references=None, normalize="false"):
        """Registers the references, as the serializer for Protobuf and the plugin for Maven do."""
        body = {"schema": schema if isinstance(schema, str) else json.dumps(schema), "references": []}
        for name, text in (references or {}).items():
            part = self.body(kind, text)
            self.ask("POST", name, f"/versions?normalize={normalize}", part)
            version = self.ask("POST", name, f"?normalize={normalize}&deleted=true", part)["version"]
            body["references"].append({"name": name, "subject": name, "version": version})
        return body if kind == "AVRO" else {**body, "schemaType": kind}

    def serialize(self, topic, setting, body, normalize="false"):
        """Returns the id, and the text in which the serializer counts messages."""
        subject = f"{topic}-value"
        if setting == "use.latest.version":
            latest = self.ask("GET", subject, "/versions/latest")
            return latest["id"], latest["schema"]
        rest = f"/versions?normalize={normalize}" if setting == "default" else f"?normalize={normalize}&deleted=false"
        return self.ask("POST", subject, rest, body)["id"], body["schema"]

    def deserialize(self, topic, number):
        """Returns the text that a deserializer gets."""
        found = self.registry(f"GET /schemas/ids/{number}?fetchMaxId=false&subject={topic}-value")
        for each in found.get("references", []):
            self.ask("GET", each["subject"], f"/versions/{each['version']}?deleted=true")
        return found

    def convert(self, topic, number):
        """A sink's converter also asks for the version of the text that it got, and fails without one."""
        found = self.deserialize(topic, number)
        body = {name: found[name] for name in ("schema", "schemaType", "references") if name in found}
        if found["schemaType"] == "PROTOBUF":
            body["schema"] = reprinted(body["schema"])
        self.assertEqual(self.ask("POST", f"{topic}-value", "?normalize=false&deleted=true", body)["id"], number)

    def create(self, topic):
        self.web.call("TopicService/CreateTopic", name=topic, configs={"schema.validation.value": "full"})

    def shown(self, topic, number, payload):
        """Produces a record, and returns it as the console shows it."""
        value = base64.b64encode(b"\0" + number.to_bytes(4, "big") + payload).decode()
        answer = self.web.post(topic, {"value_base64": value})
        self.assertEqual(answer.status, 200, answer.body)
        return json.loads(self.web.ask(f"/api/topics/{topic}/records").lines()[-1]["value_decoded"])

    def test_each_setting_gets_the_same_id_and_a_converter_finds_its_version(self):
        for (name, (kind, schema, references, payload, value)), normalize in itertools.product(
                SAMPLES.items(), ("false", "true")):
            with self.subTest(topic := f"{name}-{normalize}"):
                self.create(topic)
                body = self.body(kind, schema, references, normalize)
                [number] = {self.serialize(topic, setting, body, normalize)[0] for setting in (
                    "default", "auto.register.schemas=false", "use.latest.version")}
                self.assertEqual(self.shown(topic, number, payload), value)
                self.convert(topic, number)

    def test_a_generated_class_spells_out_its_references(self):
        self.create("orders")
        number, _ = self.serialize("orders", "default", self.body(*SAMPLES["avro-references"][:3]))
        generated = self.body("AVRO", avro("Order", "shop", sum=MONEY, tip=["null", "bank.Money"]))
        for setting, normalize in itertools.product(("default", "auto.register.schemas=false"), ("false", "true")):
            self.assertEqual(self.serialize("orders", setting, generated, normalize)[0], number)
        self.assertEqual(self.shown("orders", number, ORDER[0]), ORDER[1])

    def test_a_message_beside_a_map_is_read_as_it_was_written(self):
        # Which text is registered first, by whom; the writer's class, and its settings.
        for row, (first, first_normalizes, generated, setting, normalize) in enumerate([
                ("map-first-class", "false", "map-first-class", "default", "false"),
                ("map-first-class", "false", "map-first-class", "auto.register.schemas=false", "false"),
                ("map-first-class", "false", "map-first-class", "use.latest.version", "false"),
                ("map-first-class", "false", "map-first-class", "default", "true"),
                ("map-first-class", "true", "map-first-class", "auto.register.schemas=false", "true"),
                ("map-first-class", "true", "map-first-class", "use.latest.version", "true"),
                ("map-first", "false", "map-first-class", "default", "false"),
                ("map-first", "false", "map-first-class", "auto.register.schemas=false", "true"),
                ("map-first", "false", "map-first-class", "use.latest.version", "false"),
                ("map-last-class", "false", "map-last-class", "default", "false"),
                ("map-last", "false", "map-last-class", "auto.register.schemas=false", "false"),
                ("map-last", "false", "map-last-class", "auto.register.schemas=false", "true"),
                ("map-last", "false", "map-last-class", "use.latest.version", "false")]):
            with self.subTest(topic := f"cars-{row}"):
                self.create(topic)
                self.serialize(topic, "default", self.body("PROTOBUF", CARS[first]), first_normalizes)
                number, text = self.serialize(topic, setting, self.body("PROTOBUF", CARS[generated]), normalize)
                counted = [name for name in NESTED.findall(text) if normalize == "false" or name != "TagsEntry"]
                read = NESTED.findall(self.deserialize(topic, number)["schema"])
                for name, payload, value in (("Sold", b"\x08\x07", {"price": 7}),
                                             ("Scrapped", b"\x10\x07", {"weight": 7})):
                    index = counted.index(name)
                    self.assertEqual(read[index], name)
                    self.assertEqual(self.shown(topic, number, bytes([4, 0, 2 * index]) + payload), value)
                self.convert(topic, number)


if __name__ == "__main__":
    brokers.main()
