"""The same cases for each client library of Kafka's, on three brokers. A class is a library."""

import json
import time
import unittest

import harness
import programs
from harness import eventually
from witness import CODECS, Witness

RECORDS = 500  # for each codec
PARTITIONS = 4
EARLIEST, LATEST = -2, -1
START_MS = int(time.time() - 600) * 1000


def records_for(codec):
    """Timestamp, key, value and header. Some keys and values are null, and the last timestamp isn't the largest."""
    first = CODECS.index(codec) * RECORDS
    return [(START_MS + (n ^ 1), None if n % 50 == 7 else f"k{n}", None if n % 50 == 9 else f"{n}{'abc' * 60}", codec)
            for n in range(first, first + RECORDS)]


def text(*fields):
    return ",".join("-" if field is None else str(field) for field in fields)


ALL_RECORDS = [text(offset, *record) for offset, record in enumerate(sum(map(records_for, CODECS), []))]


class Cases:
    BROKERS = 3
    DRIVER = ()  # the arguments of programs.driver
    LACKS = ()  # commands that the library has no call for

    @classmethod
    def setUpClass(cls):
        harness.fetch(cls.DRIVER[0])
        super().setUpClass()
        cls.witness = Witness(cls.cluster)
        cls.command = [*programs.driver(*cls.DRIVER), cls.cluster.bootstrap]
        cls.driver = cls.enterClassContext(harness.Process(cls.cluster.directory, "driver", cls.command))

    def setUp(self):
        self.topic = self.group = self.id().partition(".")[2].replace("_", "-")

    def ask(self, *words, expected="ok"):
        outcome, *answer = self.driver.ask(" ".join(map(str, words))).split()
        self.assertEqual(outcome, expected, f"{words[:3]}: {' '.join(answer)}\n{self.driver.tail()}")
        return answer

    def number(self, *words):
        (answer,) = self.ask(*words)
        return int(answer)

    def refusal(self, *words):
        return " ".join(self.ask(*words, expected="error"))

    def assert_records(self, records, expected):
        for record, other in zip(records, expected):
            self.assertEqual(record, other)
        self.assertEqual(len(records), len(expected))

    def assert_own_records(self, records):
        self.assert_records(records, ALL_RECORDS)

    def assert_every_codec_is_stored(self):
        """Some clients silently don't compress if they dislike a broker's versions."""
        large = {(offset // RECORDS, codec) for offset, codec, count in self.witness.batches(self.topic) if count >= 20}
        self.assertEqual(large, set(enumerate(CODECS)))

    def test_writes_every_codec(self):
        # The first use creates the topic.
        offsets = [int(offset) for codec in CODECS
                   for offset in self.ask("produce", self.topic, codec, *(text(*each) for each in records_for(codec)))]
        self.assert_records(offsets, range(len(ALL_RECORDS)))
        self.assert_every_codec_is_stored()
        self.assert_own_records(self.ask("consume", self.topic, 0, len(ALL_RECORDS)))
        if self.is_catamaran:
            self.assert_own_records([
                text(each["offset"], each["timestamp_ms"], each["key"], each["value"], each["headers"][0]["value"])
                for each in self.cluster.records(self.topic)])

    def test_reads_every_codec_of_grpc(self):
        self.needs_catamaran()
        self.cluster.run("topic", "create", self.topic)
        for codec in CODECS:
            records = [{"timestamp_ms": timestamp, "key": key, "value": value, "headers": [{"key": "h", "value": h}]}
                       for timestamp, key, value, h in records_for(codec)]
            self.cluster.run("produce", self.topic, "--json", "--compression", codec, "--linger", "100ms",
                             stdin=json.dumps(records))
        self.assert_every_codec_is_stored()
        # From the middle of a batch on.
        self.assert_records(self.ask("consume", self.topic, 3, len(ALL_RECORDS) - 3), ALL_RECORDS[3:])

    def test_lists_brokers_and_topics(self):
        self.witness.create(self.topic, PARTITIONS)
        self.assertCountEqual(self.ask("brokers"), self.cluster.bootstrap.split(","))
        eventually(lambda: self.topic in self.ask("topics"), True)
        self.assertEqual(self.number("partitions", self.topic), PARTITIONS)

    def test_finds_offsets(self):
        self.witness.create(self.topic)
        self.witness.write(self.topic, [{"value": "v", "timestamp": START_MS + 10 * n} for n in range(20)])
        self.assertEqual([self.number("offset", self.topic, when) for when in (EARLIEST, START_MS + 65, LATEST)],
                         [0, 7, 20])
        if "delete_records" not in self.LACKS:
            self.ask("delete_records", self.topic, 12)
            self.assertEqual(self.number("offset", self.topic, EARLIEST), 12)

    def test_administers_topics(self):
        create = ("create", self.topic, 2, "retention.ms", 3600000)
        self.ask(*create)
        self.witness.wait_until_known(self.topic)
        self.assertRegex(self.refusal(*create), "(?i)already.?exists|TopicExists")
        self.assertEqual([len(each.replicas) for each in self.witness.partitions(self.topic).values()],
                         [self.cluster.size] * 2)
        self.assertEqual(self.number("get", self.topic, "retention.ms"), 3600000)
        self.assertRegex(self.refusal("set", self.topic, "retention.ms", "soon"), "(?i)invalid")
        self.ask("set", self.topic, "retention.ms", 7200000)
        eventually(lambda: self.number("get", self.topic, "retention.ms"), 7200000)
        self.ask("grow", self.topic, 5)
        eventually(lambda: len(self.witness.partitions(self.topic)), 5)
        self.ask("delete", self.topic)
        eventually(lambda: self.topic in self.ask("topics"), False)

    def read_a_round(self, members, name):
        """When the members have settled, each must read the new records of its partitions and nothing else."""
        members[-1].wait_for("even shares", lambda: programs.share_evenly(members, PARTITIONS))
        for member in members:
            records = [{"partition": partition, "value": f"{name}-{partition}-{n}"}
                       for partition in programs.partitions_of(member) for n in range(10)]
            self.witness.write(self.topic, records)
            self.expected[member] = sorted(self.expected.get(member, []) + [each["value"] for each in records])
            member.wait_for(f"the round {name}", lambda: len(programs.values_of(member)) >= len(self.expected[member]))
            self.assertEqual(sorted(programs.values_of(member)), self.expected[member])

    def test_shares_a_group(self):
        self.expected = {}
        self.witness.create(self.topic, PARTITIONS)
        first = self.start("first", [*self.command, self.group, self.topic])
        self.read_a_round([first], "alone")
        eventually(lambda: self.witness.committed(self.group, self.topic), [10] * PARTITIONS)
        second = self.start("second", [*self.command, self.group, self.topic])
        self.read_a_round([first, second], "shared")
        eventually(lambda: self.witness.committed(self.group, self.topic), [20] * PARTITIONS)
        self.assertEqual(self.witness.group(self.group).type.name,
                         "CONSUMER" if "consumer" in self.DRIVER else "CLASSIC")
        if self.is_catamaran:
            (described,) = self.cluster.ask("group", "describe", self.group)["groups"]
            self.assertEqual([len(member["owned"]) for member in described["members"]], [2, 2])
        if "groups" not in self.LACKS:
            self.assertIn(self.group, self.ask("groups"))
            self.assertEqual(self.number("members", self.group), 2)
            self.assertEqual(self.ask("committed", self.group), ["20"] * PARTITIONS)
        if "delete_group" not in self.LACKS:
            self.assertRegex(self.refusal("delete_group", self.group), "(?i)no[nt].?empty")

        first.finish()
        self.assertEqual(len(self.witness.group(self.group).members), 1)
        self.read_a_round([second], "left")
        second.finish()
        self.assertEqual(self.witness.committed(self.group, self.topic), [30] * PARTITIONS)
        if self.is_catamaran:
            self.cluster.run("produce", self.topic, "--value", "next", "--partition", 0)
            self.assertEqual(self.cluster.run("consume", self.topic, "--group", self.group, "--num", 1), "next\n")
        if "delete_group" not in self.LACKS:
            self.ask("delete_group", self.group)
            self.assertNotIn(self.group, self.ask("groups"))


class Kcat(Cases, harness.ClusterTest):
    DRIVER = ("python", "kcat")
    LACKS = ("delete_records", "groups", "delete_group")
    test_administers_topics = unittest.skip("kcat can't change topics")(Cases.test_administers_topics)

    def assert_own_records(self, records):
        def without_time(record):  # kcat takes the current time
            offset, _, rest = record.split(",", 2)
            return offset, rest

        self.assert_records(list(map(without_time, records)), list(map(without_time, ALL_RECORDS)))


class Confluent(Cases, harness.ClusterTest):
    DRIVER = ("python", "confluent")


class ConfluentKip848(Cases, harness.ClusterTest):
    DRIVER = ("python", "confluent", "consumer")


class KafkaPython(Cases, harness.ClusterTest):
    DRIVER = ("python", "kafka_python")


class AioKafka(Cases, harness.ClusterTest):
    DRIVER = ("python", "aiokafka")
    LACKS = ("delete_group",)


class Java(Cases, harness.ClusterTest):
    DRIVER = ("java", "streams")


class JavaKip848(Cases, harness.ClusterTest):
    DRIVER = ("java", "streams", "consumer")


class OldJava(Cases, harness.ClusterTest):
    DRIVER = ("java", "old-client")


class FranzGo(Cases, harness.ClusterTest):
    DRIVER = ("go", "franz-go")


class Sarama(Cases, harness.ClusterTest):
    DRIVER = ("go", "sarama")


class KafkaGo(Cases, harness.ClusterTest):
    DRIVER = ("go", "kafka-go")
    LACKS = ("delete_records",)


class KafkaJs(Cases, harness.ClusterTest):
    DRIVER = ("node", "kafkajs")


if __name__ == "__main__":
    harness.main()
