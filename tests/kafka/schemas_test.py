"""Unchanged clients of Confluent's schema registry, with topics that check each record.

Each format has the same order in schemas/, which refers to an address in another subject.
"""

import base64
import functools
import importlib
import json
import sys
import tempfile

import kafka
from confluent_kafka import schema_registry
from confluent_kafka.schema_registry import Schema, SchemaReference, avro, json_schema, protobuf
from confluent_kafka.serialization import SerializationContext
from google.protobuf import json_format

import harness
import programs
from registry import RegistryTest

SCHEMAS = harness.HERE / "schemas"
ORDER = {"count": 2, "items": ["sail", "rope"], "address": {"city": "Kiel"}}
IN_HEADER = {"schema.id.serializer": schema_registry.header_schema_id_serializer}
PREFIX_BYTES = 5


@functools.cache
def generated():
    """The module that protoc makes of order.proto."""
    with tempfile.TemporaryDirectory() as folder:
        harness.run("protoc", f"--proto_path={SCHEMAS}", f"--python_out={folder}", "address.proto", "order.proto")
        sys.path.append(folder)
        return importlib.import_module("order_pb2")


class Format:
    """A format's schemas, and its serializers of confluent-kafka. Their content is a dictionary."""
    indexes = ()  # of the order among the messages of its file

    def __init__(self, test):
        self.test = test
        self.address, self.order = ((SCHEMAS / f"{name}.{self.suffix}").read_text() for name in ("address", "order"))

    def schema(self, text=None):
        """The order, or a changed one. Registers the address."""
        self.test.client().register_schema(self.reference, Schema(self.address, self.type))
        return Schema(text or self.order, self.type, [SchemaReference(self.reference, self.reference, 1)])

    def compatible(self):
        return self.order.replace(*self.good_change)

    def incompatible(self):
        return self.order.replace(*self.bad_change)


class AvroFormat(Format):
    type, suffix, reference = "AVRO", "avsc", "shop.Address"
    good_change, bad_change = ('"int"', '"long"'), ('"int"', '"string"')
    damage = r"address\.city"

    def serializer(self, settings):
        return avro.AvroSerializer(self.test.client(), self.schema(), conf=settings)

    def deserializer(self):
        return avro.AvroDeserializer(self.test.client())


class ProtobufFormat(Format):
    type, suffix, reference = "PROTOBUF", "proto", "address.proto"
    good_change, bad_change = ("int32 count", "int64 count"), ("int32 count", "string count")
    damage = r"address\.city"
    indexes = (0,)

    def serializer(self, settings, message=None):
        message = message or generated().Order
        serialize = protobuf.ProtobufSerializer(message, self.test.client(), settings)
        return lambda content, context: serialize(json_format.ParseDict(content, message()), context)

    def deserializer(self, message=None):
        deserialize = protobuf.ProtobufDeserializer(message or generated().Order, None, self.test.client())
        return lambda value, context: json_format.MessageToDict(deserialize(value, context))


class JsonFormat(Format):
    type, suffix, reference = "JSON", "json", "address.json"
    good_change, bad_change = ('"integer"', '"number"'), ('"integer"', '"string"')
    damage = "JSON"  # the broker checks only that it's JSON

    def serializer(self, settings):
        return json_schema.JSONSerializer(self.schema(), self.test.client(), conf=settings)

    def deserializer(self):
        return json_schema.JSONDeserializer(None, schema_registry_client=self.test.client())


class RecordsTest(RegistryTest):
    def create(self, settings=None, suffix=""):
        """A topic that is named after the test."""
        self.topic = self._testMethodName + suffix
        self.subject = f"{self.topic}-value"
        self.witness.create(self.topic, settings={"schema.validation.value": "full", **(settings or {})})

    def record(self, serialize, content=ORDER, side="value"):
        headers = []
        return {side: serialize(content, SerializationContext(self.topic, side, headers)), "headers": headers}

    def read(self, deserialize, side="value"):
        return [deserialize(getattr(each, side)(), SerializationContext(self.topic, side, each.headers()))
                for each in self.witness.read(self.topic)]

    def assert_invalid(self, words, record, between=()):
        """The record is rejected, and so are two others if it's `between` them in a batch."""
        with self.assertRaisesRegex(AssertionError, "INVALID_RECORD"):
            self.witness.write(self.topic, [record])
        # confluent-kafka drops the broker's message, and kafka-python shows it.
        producer = kafka.KafkaProducer(bootstrap_servers=self.cluster.bootstrap, linger_ms=60_000,
                                       enable_idempotence=False)
        sent = [producer.send(self.topic, **each, partition=0) for each in (*between[:1], record, *between[1:])]
        producer.flush(harness.WAIT_SECONDS_MAX)
        producer.close()
        self.assertTrue(all(each.failed() for each in sent))
        self.assertRegex(str(sent[len(sent) // 2].exception), words)


class Serializers:
    """confluent-kafka for Python, with the format `FORMAT`."""

    def setUp(self):
        self.format = self.FORMAT(self)

    def test_id_in_the_prefix_and_in_a_header(self):
        self.create()
        prefixed, bare = (self.record(self.format.serializer(settings)) for settings in ({}, IN_HEADER))
        self.assertEqual([name for name, _ in bare["headers"]], ["__value_schema_id"])
        self.witness.write(self.topic, [prefixed, bare, {"value": None}])
        self.assertEqual(len(stored := self.witness.read(self.topic)), 3)
        for record in stored[:2]:
            context = SerializationContext(self.topic, "value", record.headers())
            self.assertEqual(self.format.deserializer()(record.value(), context), ORDER)
        latest = self.client().get_latest_version(self.subject)
        self.assertEqual((latest.version, latest.schema.references), (1, self.format.schema().references))

    def test_keys(self):
        self.create({"schema.validation.key": "full"})
        self.witness.write(self.topic, [self.record(self.format.serializer(settings), side="key")
                                        for settings in ({}, IN_HEADER)])
        self.assertEqual(self.read(self.format.deserializer(), "key"), [ORDER, ORDER])
        self.assert_invalid("Record 0 has a key", {"key": b"plain"})

    def test_schemas_that_were_registered_as_text(self):
        self.create()
        ids = [self.client().register_schema(self.subject, self.format.schema(text))
               for text in (self.format.order, self.format.compatible())]
        records = [self.record(self.format.serializer({"auto.register.schemas": False, "use.latest.version": latest}))
                   for latest in (False, True)]
        self.assertEqual([int.from_bytes(each["value"][:PREFIX_BYTES]) for each in records], ids)
        self.assertNotEqual(*ids)
        self.witness.write(self.topic, records)
        self.assertEqual(self.read(self.format.deserializer()), [ORDER, ORDER])

    def test_subject_strategies(self):
        # The subject of `record` comes last: it serves all topics.
        for name, subject in (("topic_record", "{}-shop.Order"), ("record", "shop.Order")):
            self.create({"schema.strategy.value": name}, name)
            subject = subject.format(self.topic)
            self.assert_invalid(subject, self.record(self.format.serializer({})))
            strategy = getattr(schema_registry, f"{name}_subject_name_strategy")
            self.witness.write(self.topic, [self.record(self.format.serializer({"subject.name.strategy": strategy}))])
            self.assertEqual(self.client().get_versions(subject), [1])

    def test_an_incompatible_change_is_refused(self):
        self.create()
        client = self.client()
        client.register_schema(self.subject, self.format.schema(self.format.incompatible()))
        self.assertFalse(client.test_compatibility(self.subject, self.format.schema()))
        with self.refused(40901, "count"):
            self.record(self.format.serializer({}))
        self.assertEqual(client.get_versions(self.subject), [1])

    def test_an_invalid_record_rejects_its_batch(self):
        self.create()
        good = self.record(self.format.serializer({}))
        for value, words in ((good["value"].replace(b"Kiel", b"Ki\xffl"), self.format.damage),
                             (b"\0\0\1\0\0" + good["value"][PREFIX_BYTES:], "schema 65536"),
                             (b"plain", "names no schema")):
            self.assert_invalid(f"Record 1 .*{words}", {"value": value}, between=(good, good))
        self.assertEqual(self.witness.read(self.topic), [])


class Avro(Serializers, RecordsTest):
    FORMAT = AvroFormat

    def test_confluents_setting_checks_only_the_id(self):
        self.create({"schema.validation.value": "off", "confluent.value.schema.validation": "true"})
        prefix = self.record(self.format.serializer({}))["value"][:PREFIX_BYTES]
        self.witness.write(self.topic, [{"value": prefix}])
        self.assert_invalid("names no schema", {"value": b"plain"})


class Protobuf(Serializers, RecordsTest):
    FORMAT = ProtobufFormat

    def test_later_and_nested_messages(self):
        refund = {"paidAt": "2026-01-02T03:04:05Z", "parts": {"a": {"item": "sail"}}, "reason": "REASON_BROKEN",
                  "iban": "DE02"}
        for message, content in ((generated().Refund, refund), (generated().Refund.Part, {"item": "sail"})):
            self.create({"schema.strategy.value": "record"}, message.DESCRIPTOR.name)
            by_name = {"subject.name.strategy": schema_registry.record_subject_name_strategy}
            self.witness.write(self.topic, [self.record(self.format.serializer(by_name | more, message), content)
                                            for more in ({}, IN_HEADER)])
            self.assertEqual(self.read(self.format.deserializer(message)), [content, content])

    def test_a_descriptor_and_its_text_have_one_id(self):
        self.create()
        prefix = self.record(self.format.serializer({}))["value"][:PREFIX_BYTES]
        number = int.from_bytes(prefix)
        self.assertEqual(self.client().register_schema("from-text", self.format.schema()), number)
        printed = self.client().get_schema(number)
        self.assertIn("message Order {", printed.schema_str)
        self.assertEqual(self.client().register_schema("from-answer", printed), number)


class JsonSchema(Serializers, RecordsTest):
    FORMAT = JsonFormat


class Administration(RegistryTest):
    """The calls of confluent-kafka's client. It caches, so a check after a change takes a new client."""

    def setUp(self):
        self.subject = self._testMethodName
        self.int, self.long, self.string = (
            Schema(json.dumps({"type": "record", "name": self.subject, "fields": [{"name": "n", "type": kind}]}))
            for kind in ("int", "long", "string"))
        self.admin = self.client()
        self.first = self.admin.register_schema_full_response(self.subject, self.int)

    def test_look_ups(self):
        admin, number = self.admin, self.first.schema_id
        odd = f"{self.subject}/ä +%"
        self.assertEqual(admin.register_schema(odd, self.int), number)
        self.assertEqual(admin.get_subjects(subject_prefix=self.subject), [self.subject, odd])
        self.assertEqual(admin.get_subjects(subject_prefix=self.subject, offset=1, limit=1), [odd])
        self.assertEqual(admin.get_subjects_by_schema_id(number), [self.subject, odd])
        self.assertEqual([(each.subject, each.version) for each in admin.get_schema_versions(number)],
                         [(self.subject, 1), (odd, 1)])
        self.assertEqual(admin.lookup_schema(odd, self.int).guid, self.first.guid)
        self.assertEqual(json.loads(self.client().get_schema_by_guid(self.first.guid).schema_str),
                         json.loads(self.int.schema_str))
        self.assertCountEqual(admin.get_schema_types(), ["AVRO", "JSON", "PROTOBUF"])
        self.assertEqual(admin.get_contexts(), ["."])
        for code, call, *arguments in ((40401, admin.get_versions, "unknown"), (40402, admin.get_version, odd, 2),
                                       (40403, admin.get_schema, 65536), (40403, admin.lookup_schema, odd, self.long),
                                       (42201, admin.register_schema, odd, Schema('{"type": "car"}')),
                                       (42202, admin.get_version, odd, 0), (42203, admin.set_compatibility, odd, "x"),
                                       (42204, admin.update_mode, odd, "x")):
            with self.subTest(code=code), self.refused(code):
                call(*arguments)

    def test_compatibility(self):
        admin, subject = self.admin, self.subject
        self.assertEqual(admin.get_compatibility(), "BACKWARD")
        with self.refused(40408):
            admin.get_compatibility(subject)
        self.assertTrue(admin.test_compatibility(subject, self.long))
        self.assertEqual(admin.set_compatibility(subject, "FULL"), {"compatibility": "FULL"})
        self.assertEqual(admin.get_compatibility(subject), "FULL")
        self.assertFalse(admin.test_compatibility(subject, self.long, verbose=True))

        levels = schema_registry.ConfigCompatibilityLevel
        admin.set_config(subject, schema_registry.ServerConfig(compatibility=levels.NONE))
        self.assertEqual(admin.get_config(subject).compatibility_level, levels.NONE)
        admin.register_schema(subject, self.string)
        admin.delete_config(subject)
        self.assertEqual([admin.test_compatibility(subject, self.long, each) for each in (1, 2)], [True, False])
        self.assertTrue(admin.test_compatibility_all_versions(subject, Schema(
            self.string.schema_str.replace('"string"', '["string", "int"]'))))

    def test_modes(self):
        admin, subject = self.admin, self.subject
        self.assertEqual(admin.get_global_mode(), "READWRITE")
        self.assertEqual(admin.update_mode(subject, "READONLY"), "READONLY")
        self.assertEqual(admin.get_mode(subject), "READONLY")
        with self.refused(42205):
            admin.register_schema(subject, self.long)
        with self.refused(42205):
            admin.delete_subject(subject)
        with self.refused(42205):
            admin.update_mode(subject, "IMPORT")
        self.assertEqual(admin.update_mode(subject, "IMPORT", force=True), "IMPORT")
        self.assertEqual(admin.delete_mode(subject), "IMPORT")
        self.assertEqual(admin.register_schema_full_response(subject, self.long).version, 2)

    def test_deletion(self):
        admin, subject = self.admin, self.subject
        second = admin.register_schema(subject, self.long)
        with self.refused(40407):
            admin.delete_version(subject, 2, permanent=True)
        self.assertEqual(admin.delete_version(subject, 2), 2)
        self.assertEqual((admin.get_versions(subject), admin.get_versions(subject, deleted=True)), ([1], [1, 2]))
        self.assertIn("long", self.client().get_schema(second).schema_str)
        self.assertEqual(admin.delete_version(subject, 2, permanent=True), 2)
        with self.refused(40403):
            self.client().get_schema(second)

        with self.refused(40405):
            admin.delete_subject(subject, permanent=True)
        self.assertEqual(admin.delete_subject(subject), [1])
        self.assertEqual((admin.get_subjects(subject), admin.get_subjects(subject, deleted=True)), ([], [subject]))
        self.assertEqual(admin.delete_subject(subject, permanent=True), [1])
        self.assertGreater(admin.register_schema(subject, self.string), second)

    def test_a_referenced_version_stays(self):
        reference = SchemaReference(self.subject, self.subject, 1)
        user = self.admin.register_schema("user", Schema(json.dumps(["null", self.subject]), "AVRO", [reference]))
        self.assertEqual(self.admin.get_referenced_by(self.subject, 1), [user])
        with self.refused(42206):
            self.admin.delete_version(self.subject, 1)


class DriverTest(RecordsTest):
    """A client in another language, which exchanges records with confluent-kafka."""

    def setUp(self):
        harness.fetch(self.DRIVER[0])
        self.driver = self.enterContext(harness.Process(self.cluster.directory, self.DRIVER[1], [
            "env", f"DRIVER_REGISTRY=http://{self.cluster.brokers[0].schemas}", *programs.driver(*self.DRIVER),
            self.cluster.bootstrap]))

    def call(self, command, *arguments):
        words = (json.dumps(each, separators=(",", ":")).replace(" ", r"\u0020") for each in arguments)
        verdict, answer = self.driver.ask(" ".join([command, *words])).split(" ", 1)
        if verdict != "ok":
            raise RuntimeError(answer)
        return json.loads(answer)

    def formats(self, *kinds):
        """Each has its own topic."""
        for kind in kinds:
            self.create(suffix=kind.suffix)
            yield kind(self)


class Franz(DriverTest):
    DRIVER = ("go", "franz-go-sr")

    def test_serde(self):
        for each in self.formats(AvroFormat, ProtobufFormat, JsonFormat):
            number = self.call("CreateSchema", self.subject, each.schema().to_dict())["id"]
            self.witness.write(self.topic, [self.record(each.serializer({}))])
            payload = self.call("read", self.topic, number, each.indexes)
            self.assertEqual(self.call("write", self.topic, number, each.indexes, payload), 1)
            self.assertEqual(self.read(each.deserializer()), [ORDER, ORDER])
            with self.assertRaisesRegex(RuntimeError, "INVALID_RECORD"):
                cut = base64.b64encode(base64.b64decode(payload)[:-1]).decode()
                self.call("write", self.topic, number, each.indexes, cut)

    def test_routes(self):
        call, order = self.call, AvroFormat(self)
        old, new, bad = (order.schema(text.replace("Order", "Routed")).to_dict()
                         for text in (order.order, order.compatible(), order.incompatible()))
        first, second = (call("CreateSchema", "go", each) for each in (old, new))
        self.assertEqual((second["version"], second["references"]), (2, new["references"]))
        self.assertEqual(call("LookupSchema", "go", old), first)
        self.assertEqual(call("SchemaByVersion", "go", -1), second)
        self.assertEqual(call("Schemas", "go"), [first, second])
        self.assertEqual(call("SchemaUsagesByID", first["id"]), [first])
        self.assertEqual([call("SchemaByID", first["id"])["schema"], call("SchemaByGUID", first["guid"])["schema"],
                          call("SchemaTextByID", first["id"]), call("SchemaTextByVersion", "go", 1)],
                         [first["schema"]] * 4)
        self.assertEqual(call("SubjectsByID", first["id"]), ["go"])
        self.assertEqual(call("SubjectVersions", "go"), [1, 2])
        self.assertIn("go", call("Subjects"))
        self.assertIn(second, call("AllSchemas"))
        self.assertIn(second, call("SchemaReferences", order.reference, 1))
        self.assertCountEqual(call("SupportedTypes"), ["AVRO", "JSON", "PROTOBUF"])

        self.assertFalse(call("CheckCompatibility", "go", -1, bad)["is_compatible"])
        with self.assertRaisesRegex(RuntimeError, "count"):
            call("CreateSchema", "go", bad)
        call("SetCompatibility", {"compatibility": "NONE"}, ["go"])
        self.assertEqual([each["compatibilityLevel"] for each in call("Compatibility", ["", "go"])],
                         ["BACKWARD", "NONE"])
        self.assertTrue(call("CheckCompatibility", "go", -1, bad)["is_compatible"])
        self.assertEqual(call("ResetCompatibility", ["go"])[0]["compatibilityLevel"], "NONE")

        for permanent in (False, True):
            call("DeleteSchema", "go", 2, permanent)
        for permanent in (False, True):
            self.assertEqual(call("DeleteSubject", "go", permanent), [1])

    def test_import(self):
        mode = [{"Subject": "moved", "Mode": "IMPORT", "Err": None}]
        self.assertEqual(self.call("SetMode", "IMPORT", ["moved"]), mode)
        self.assertEqual(self.call("Mode", ["moved"]), mode)
        moved = self.call("CreateSchemaWithIDAndVersion", "moved", {"schema": '"string"'}, 700, 7)
        self.assertEqual((moved["id"], moved["version"]), (700, 7))
        self.assertEqual(self.call("ResetMode", ["moved"]), mode)
        self.assertGreater(self.call("CreateSchema", "moved", {"schema": '"bytes"'})["id"], 700)


class KafkaJs(DriverTest):
    DRIVER = ("node", "kafkajs-registry")

    def register(self, schema):
        body = {"type": schema.schema_type, "schema": schema.schema_str,
                "references": [each.to_dict() for each in schema.references]}
        return self.call("register", body, {"subject": self.subject})["id"]

    def test_records(self):
        for each in self.formats(AvroFormat, JsonFormat):
            number = self.register(each.schema())
            self.witness.write(self.topic, [self.record(each.serializer({}))])
            self.assertEqual(self.call("read", self.topic), ORDER)
            self.assertEqual(self.call("getLatestSchemaId", self.subject), number)
            self.assertEqual(self.call("write", self.topic, number, ORDER), 1)
            self.assertEqual(self.read(each.deserializer()), [ORDER, ORDER])

    def test_changes(self):
        for each in self.formats(AvroFormat, JsonFormat):
            ids = [self.register(each.schema(text)) for text in (each.order, each.compatible())]
            self.assertEqual([self.call("getRegistryId", self.subject, version) for version in (1, 2)], ids)
            with self.assertRaisesRegex(RuntimeError, "count"):
                self.register(each.schema(each.incompatible()))

    def test_protobuf(self):
        """The library writes no message indexes, so its records pass only the check of the id."""
        self.create()
        order = ProtobufFormat(self)
        number = self.register(order.schema())
        self.witness.write(self.topic, [self.record(order.serializer({}))])
        self.assertEqual(self.call("read", self.topic), ORDER)
        with self.assertRaisesRegex(RuntimeError, "failed the validation"):
            self.call("write", self.topic, number, ORDER)
        self.witness.set(self.topic, "schema.validation.value", "id")
        self.assertEqual(self.call("write", self.topic, number, ORDER), 1)


if __name__ == "__main__":
    harness.main()
