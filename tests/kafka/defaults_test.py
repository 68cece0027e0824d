"""A client with default settings continues, or shows an error. It never retries without end."""

import shutil
import unittest

import confluent_kafka as client

import harness
import programs
from harness import brokers, eventually
from witness import Witness


def start_driver(test, cluster, *driver):
    """Returns a function that runs a command, and returns the answer."""
    harness.fetch(driver[0])
    command = [*programs.driver(*driver), cluster.bootstrap]
    process = test.enterContext(harness.Process(cluster.directory, "driver", command))
    return lambda line: process.ask(line).strip()


class Limits(harness.ClusterTest):
    def setUp(self):
        self.witness = Witness(self.cluster)
        self.topic = self.id().rpartition(".")[2].replace("_", "-")

    def outcomes(self, records, settings):
        """Writes pairs of key and value with librdkafka. Returns the name of each one's error, or None."""
        producer = client.Producer({"bootstrap.servers": self.cluster.bootstrap, "log_level": 0, **settings})
        errors = {}
        for index, (key, value) in enumerate(records):
            producer.produce(self.topic, value, key,
                             on_delivery=lambda error, _, index=index: errors.update({index: error and error.name()}))
        producer.flush(harness.WAIT_SECONDS_MAX)
        return [errors.get(index, "no answer") for index in range(len(records))]

    def test_burst_of_franz_go(self):
        self.witness.create(self.topic, 32)
        ask = start_driver(self, self.cluster, "go", "franz-go")
        self.assertEqual(ask(f"burst {self.topic} 6000 10000"), "ok")
        self.assertEqual(sorted(int(record.key()) for record in self.witness.read(self.topic)), list(range(6000)))

    def test_huge_record_fails_alone(self):
        self.witness.create(self.topic)
        records = [(None, b"x" * 18_000_000), (None, b"second"), (None, b"third")]
        self.assertEqual(self.outcomes(records, {"message.max.bytes": 20_000_000}), ["MSG_SIZE_TOO_LARGE", None, None])
        self.assertEqual([record.value() for record in self.witness.read(self.topic)], [b"second", b"third"])

    def test_only_records_without_key_are_invalid(self):
        self.witness.create(self.topic, settings={"cleanup.policy": "compact"})
        records = [(key, "value") for key in ("a", None, "b", None)]
        self.assertEqual(self.outcomes(records, {"linger.ms": 60_000}),  # in one batch
                         ["_INVALID_DIFFERENT_RECORD", "INVALID_RECORD"] * 2)
        self.assertEqual(self.witness.read(self.topic), [])

    def test_second_consumer_with_an_instance_id_fails(self):
        def join():
            consumer = client.Consumer({"bootstrap.servers": self.cluster.bootstrap, "group.id": self.topic,
                                        "group.protocol": "consumer", "group.instance.id": "only",
                                        "auto.offset.reset": "earliest", "log_level": 0})
            self.addCleanup(consumer.close)
            consumer.subscribe([self.topic])
            return consumer

        def next_of(consumer):
            record = consumer.poll(harness.WAIT_SECONDS_MAX)
            self.assertIsNotNone(record, "neither a record nor an error")
            return record.error().str() if record.error() else record.value().decode()

        self.witness.create(self.topic)
        self.witness.write(self.topic, [{"value": "before"}])
        first = join()
        self.assertEqual(next_of(first), "before")
        second = join()
        self.witness.write(self.topic, [{"value": "after"}])
        self.assertRegex(next_of(second), "(?i)instance id is still used")
        self.assertEqual(next_of(first), "after")
        first.commit(asynchronous=False)
        self.assertEqual([member.member_id for member in self.witness.group(self.topic).members], [first.memberid()])


class OwnBroker(unittest.TestCase):
    def setUp(self):
        if harness.options.kafka:
            self.skipTest("needs brokers of Catamaran")
        self.cluster = self.enterContext(harness.Cluster())
        (self.broker,) = self.cluster.brokers
        self.cluster.run("topic", "create", "cars")


class Damage(OwnBroker):
    def test_java_throws_and_health_names_the_partition(self):
        for value in ("first", "damaged", "last"):
            self.cluster.run("produce", "cars", "--value", value, "-H", "h=h")
        self.broker.stop()
        (segment,) = (file for file in self.broker.data.rglob("*.log") if b"damaged" in file.read_bytes())
        segment.write_bytes(segment.read_bytes().replace(b"damaged", b"dameged"))
        self.broker.start()
        ask = start_driver(self, self.cluster, "java", "streams")
        self.assertRegex(ask("consume cars 2 1"), r"^ok 2,\d+,-,last,h$")
        self.assertRegex(ask("consume cars 0 3"), "(?i)^error .*corrupt")

        def health():
            done = brokers.run(self.cluster.addresses, "cluster", "health")
            return done.returncode != 0, b"cars-0" in done.stdout

        eventually(health, (True, True))


class ReplacedBroker:
    """An idempotent producer keeps its id and sequence numbers, while an empty broker takes the address of the old."""
    TOPIC_AFTER = "cars"

    def check(self, *producers):
        ask = start_driver(self, self.cluster, *self.DRIVER)
        for value in ("lost-0", "lost-1"):
            self.assertEqual(ask(f"send cars old {value}"), "ok")
        self.broker.stop()
        shutil.rmtree(self.broker.data)
        self.cluster.start()
        self.cluster.run("topic", "create", self.TOPIC_AFTER, "--if-not-exists")
        values = [f"{producer}-{index}" for index, producer in enumerate(producers)]
        for producer, value in zip(producers, values, strict=True):
            self.assertEqual(ask(f"send {self.TOPIC_AFTER} {producer} {value}"), "ok", value)
        self.assertEqual([record["value"] for record in self.cluster.records(self.TOPIC_AFTER)], values)

    def test_old_producer_writes_first(self):
        self.check("old", "new", "new", "new", "old", "new")

    def test_new_producer_writes_first(self):
        # If both had one id, the old producer's record would look like a retry of the new producer.
        self.check("new", "new", "new", "old", "new", "old")


class ReplacedUnderConfluent(ReplacedBroker, OwnBroker):
    DRIVER = ("python", "confluent")


class ReplacedUnderJava(ReplacedBroker, OwnBroker):
    DRIVER = ("java", "streams")


class ReplacedUnderFranzGo(ReplacedBroker, OwnBroker):
    DRIVER = ("go", "franz-go")
    TOPIC_AFTER = "vans"  # franz-go itself fails records with UNKNOWN_TOPIC_ID if their topic has a new id


if __name__ == "__main__":
    harness.main()
