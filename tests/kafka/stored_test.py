"""Each client reads logs with a past from every offset, and gets what gRPC gets. A class is a library."""

import base64
import random
import unittest

import confluent_kafka

import clients_test
import harness
import programs
from harness import eventually
from witness import CODECS, Witness

# A log is written as words. A word is a batch: the name of its producer, a colon, and a letter for each record.
#   k  has a key of its own       x  has the key "x"
#   d  has the key "d"            t  is a tombstone of "d"
# A capital letter is a record that fills most of a segment, so each line below is a segment.
COMPACTED = """
    plain:xx plain:Kxkx plain:d plain:xx
    plain:K first:kx first:x plain:xx first:xx plain:kt gzip:xkxk
    plain:K plain:x again:kx again:xx
    plain:Xxx plain:x
    plain:Xxx
    plain:Xxx plain:xx
    plain:Kxx
    gzip:Kxx
    plain:Kx
    plain:Kk"""
PRODUCERS = {"plain": {}, "first": {"enable.idempotence": True}, "again": {"enable.idempotence": True},
             **{codec: {"compression.type": codec} for codec in CODECS}}
COMPRESSION_TYPES = {"uncompressed": "none", **{codec: codec for codec in CODECS[1:]}}
SEGMENT_BYTES = 65536
PADDING = base64.b64encode(random.Random(0).randbytes(36_000))  # in a header that drivers don't print


class Logs:
    """Builds the logs on three brokers, of which the third is killed."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.witness = Witness(cluster)
        self.keys = {}  # of each topic, by offset
        self.producers = {name: confluent_kafka.Producer(
            {"bootstrap.servers": cluster.brokers[0].kafka, "linger.ms": 60_000, "log_level": 0, **settings})
            for name, settings in PRODUCERS.items()}

        self.create("compacted", "1,2", COMPACTED)
        self.create("expired", "2,1", "plain:Kk plain:Kk plain:Kk first:kk again:Kk")
        self.create("deleted", "1,2", "plain:kk gzip:kkkkk first:kk again:kk")
        self.create("failed-over", "3,2,1", "first:Kx plain:xx")
        self.create("emptied", "2,1", "plain:Kk first:Kk")
        for name in COMPRESSION_TYPES:
            self.create(name, "2,1", " ".join(f"{codec}:kkk" for codec in CODECS), f"compression.type={name}")
            for codec in CODECS:
                cluster.run("produce", name, "--compression", codec, "-H", "h=grpc", stdin=f"{codec * 50}\n" * 3)

        cluster.brokers[2].kill()
        self.bootstrap = ",".join(broker.kafka for broker in cluster.brokers if broker.up)
        self.write("failed-over", "plain:xx first:kx again:Kx plain:Kk")
        self.alter("compacted", "cleanup.policy=compact")
        self.alter("failed-over", "cleanup.policy=compact")
        self.alter("expired", f"retention.bytes={SEGMENT_BYTES}")
        cluster.run("topic", "delete-records", "deleted", "--partition", 0, "--before", 4, "--yes")
        cluster.run("topic", "delete-records", "emptied", "--partition", 0, "--before", "end", "--yes")
        self.write("emptied", "first:kk")

    def create(self, topic, replicas, batches, *settings):
        self.cluster.run("topic", "create", topic, "--assignment", replicas, f"--config=segment.bytes={SEGMENT_BYTES}",
                         "--config=min.cleanable.dirty.ratio=0", *(f"--config={each}" for each in settings))
        self.witness.wait_until_known(topic)
        self.keys[topic] = []
        self.write(topic, batches)

    def alter(self, topic, setting):
        self.cluster.run("topic", "alter", topic, "--set", setting, "--yes")

    def write(self, topic, batches):
        keys, errors = self.keys[topic], []
        for name, letters in (batch.split(":") for batch in batches.split()):
            for letter in letters:
                key = {"k": f"k{len(keys)}", "x": "x", "d": "d", "t": "d"}[letter.lower()]
                headers = [("h", name), *([("padding", PADDING)] if letter.isupper() else [])]
                self.producers[name].produce(topic, None if letter == "t" else f"{len(keys)}{'v' * 100}", key,
                                             headers=headers, on_delivery=lambda error, _: errors.append(error))
                keys.append(key)
            if self.producers[name].flush(harness.WAIT_SECONDS_MAX) or any(errors):
                raise AssertionError(f"the batch {name}:{letters} for {topic} wasn't acknowledged: {errors}")

    def last_of_each_key(self, topic):
        return sorted({key: offset for offset, key in enumerate(self.keys[topic])}.values())

    def records(self, topic, offsets):
        """What gRPC reads, by offset and as a driver prints it, once only these offsets are left."""
        eventually(lambda: [each["offset"] for each in self.cluster.records(topic)], list(offsets))
        return {each["offset"]: clients_test.text(each["offset"], each["timestamp_ms"], each["key"], each["value"],
                                                  each["headers"][0]["value"]) for each in self.cluster.records(topic)}


def setUpModule():
    global logs
    if harness.options.kafka:
        raise unittest.SkipTest("needs brokers of Catamaran")
    logs = Logs(unittest.enterModuleContext(harness.Cluster(3)))


class Compression(unittest.TestCase):
    def test_batches_have_the_codec_of_their_topic(self):
        for topic, expected in COMPRESSION_TYPES.items():
            self.assertEqual({codec for _, codec, _ in logs.witness.batches(topic)}, {expected})


class Cases:
    DRIVER = ()  # the arguments of programs.driver

    @classmethod
    def setUpClass(cls):
        harness.fetch(cls.DRIVER[0])
        cls.command = [*programs.driver(*cls.DRIVER), logs.bootstrap]
        cls.start_driver()

    @classmethod
    def start_driver(cls):
        cls.driver = cls.enterClassContext(harness.Process(logs.cluster.directory, "driver", cls.command))

    def assert_reads(self, topic, offsets, starts):
        records = logs.records(topic, offsets)
        for start in starts:
            expected = [record for offset, record in records.items() if offset >= start]
            try:
                outcome, *answer = self.driver.ask(f"consume {topic} {start} {len(expected)}").split()
                self.assertEqual(outcome, "ok", " ".join(answer))
                self.assertEqual([int(record.partition(",")[0]) for record in answer],
                                 [offset for offset in offsets if offset >= start])
                self.assertEqual(answer, expected)
            except AssertionError as error:
                self.driver.kill()  # it might still be reading
                self.start_driver()
                raise AssertionError(f"{type(self).__name__} can't read {topic} from {start}: {error}") from None

    def test_after_compaction(self):
        self.assert_reads("compacted", logs.last_of_each_key("compacted"), range(len(logs.keys["compacted"])))

    def test_after_retention(self):
        self.assert_reads("expired", range(4, 10), range(4, 10))

    def test_after_deleting_a_part_of_a_batch(self):
        self.assert_reads("deleted", range(4, 11), range(4, 11))

    def test_after_deleting_everything(self):
        self.assert_reads("emptied", range(4, 6), range(4, 6))

    def test_after_a_failover(self):
        self.assert_reads("failed-over", logs.last_of_each_key("failed-over"), range(len(logs.keys["failed-over"])))

    def test_after_compression_by_the_broker(self):
        for topic in COMPRESSION_TYPES:
            self.assert_reads(topic, range(2 * 3 * len(CODECS)), [0, 1])


class Kcat(Cases, unittest.TestCase):
    DRIVER = clients_test.Kcat.DRIVER


class Confluent(Cases, unittest.TestCase):
    DRIVER = clients_test.Confluent.DRIVER


class KafkaPython(Cases, unittest.TestCase):
    DRIVER = clients_test.KafkaPython.DRIVER


class AioKafka(Cases, unittest.TestCase):
    DRIVER = clients_test.AioKafka.DRIVER


class Java(Cases, unittest.TestCase):
    DRIVER = clients_test.Java.DRIVER


class JavaKip848(Cases, unittest.TestCase):
    DRIVER = clients_test.JavaKip848.DRIVER


class OldJava(Cases, unittest.TestCase):
    DRIVER = clients_test.OldJava.DRIVER


class FranzGo(Cases, unittest.TestCase):
    DRIVER = clients_test.FranzGo.DRIVER


class Sarama(Cases, unittest.TestCase):
    DRIVER = clients_test.Sarama.DRIVER


class KafkaGo(Cases, unittest.TestCase):
    DRIVER = clients_test.KafkaGo.DRIVER


class KafkaJs(Cases, unittest.TestCase):
    DRIVER = clients_test.KafkaJs.DRIVER


if __name__ == "__main__":
    harness.main()
