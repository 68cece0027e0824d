"""Consumers with default settings read records that only the bucket has. A class is a library."""

import concurrent.futures
import sys
import time

import confluent_kafka as client

import harness
import programs

sys.path.append(str(harness.ROOT / "tests/buckets"))
import tiered

TOPIC = "cars"
# librdkafka fetches 100,000 records ahead, and a fault must find it in the middle of the topic.
RECORDS = 250_000
TRANSACTION_RECORDS = 10_000
COMMITTED = [number for number in range(RECORDS) if number // TRANSACTION_RECORDS % 5 != 1]
FIRST_TIME = int(time.time() * 1000) - RECORDS  # the record with the value N is N ms younger


class Cases:
    @classmethod
    def setUpClass(cls):
        harness.fetch(cls.DRIVER[0])
        cls.cluster = harness.Cluster(3)
        cls.bucket = cls.cluster.directory / "bucket"
        cls.bucket.mkdir()
        for broker in cls.cluster.brokers:
            broker.console = broker.reserve_address()
            broker.flags += [f"--tier.url=file://{cls.bucket}", "--tier.object_bytes=2MiB", "--tier.upload_after_ms=1s"]
        cls.enterClassContext(cls.cluster)
        tiered.enable(cls.cluster)
        cls.topic = tiered.Topic(cls.cluster, TOPIC, "segment.bytes=1000000", shape="--assignment=2,3,1")
        producer = client.Producer({"bootstrap.servers": cls.cluster.bootstrap, "transactional.id": TOPIC})
        producer.init_transactions()
        for first in range(0, RECORDS, TRANSACTION_RECORDS):
            producer.begin_transaction()
            for number in range(first, first + TRANSACTION_RECORDS):
                producer.produce(TOPIC, str(number), "k" * 40, timestamp=FIRST_TIME + number)
            producer.flush()
            producer.commit_transaction() if first in COMMITTED else producer.abort_transaction()
        cls.end = RECORDS + RECORDS // TRANSACTION_RECORDS
        harness.eventually(lambda: cls.topic.offset("uploaded"), cls.end)
        cls.topic.wait_until_released()

    def setUp(self):
        self.driver = self.start("driver", [*programs.driver(*self.DRIVER), self.cluster.bootstrap])

    def ask(self, *words):
        outcome, *answer = self.driver.ask(" ".join(map(str, words))).split()
        self.assertEqual(outcome, "ok", f"{words}: {' '.join(answer[:100])}\n{self.driver.tail()}")
        return list(map(int, answer))

    def expect(self, values):
        read = self.ask("take", len(values))
        self.assertFalse([pair for pair in zip(read, values, strict=True) if pair[0] != pair[1]][:5])

    def test_reads_from_the_start_and_by_time(self):
        for isolation, values in (("read_uncommitted", range(RECORDS)), ("read_committed", COMMITTED)):
            self.ask("open", TOPIC, isolation)
            self.expect(values)
            for first in (123_456, 215_000):  # the second one is aborted
                self.ask("open", TOPIC, isolation, FIRST_TIME + first)
                self.expect([each for each in values if each >= first])

    def test_skips_nothing_without_the_leader_and_the_bucket(self):
        self.ask("open", TOPIC, "read_committed")
        self.expect(COMMITTED[:1])
        away = self.bucket.rename(self.bucket.with_name("away"))
        leader = self.cluster.brokers[1]
        leader.kill()  # the next one has nothing in its cache
        with concurrent.futures.ThreadPoolExecutor() as pool:
            reading = pool.submit(self.expect, COMMITTED[1:])
            self.wait_for_failed_reads()
            leader.start()
            self.wait_for_failed_reads()
            self.assertFalse(reading.done() and (reading.exception() or "the reader needed no bucket"))
            away.rename(self.bucket)
            reading.result()

    def wait_for_failed_reads(self):
        """Several, since a new leader also makes requests of its own."""
        before = tiered.metric(self.cluster, "errors_total")
        self.driver.wait_for("failed reads", lambda: tiered.metric(self.cluster, "errors_total") > before + 4)


class Confluent(Cases, harness.ClusterTest):
    DRIVER = ("python", "confluent")


class Java(Cases, harness.ClusterTest):
    DRIVER = ("java", "streams")

    def test_lists_the_offsets_of_both_tiers(self):
        """librdkafka refuses to ask for them."""
        for asked, offset in ((-2, 0), (-4, self.topic.offset("local_start")), (-5, self.end - 1),
                              (-6, self.end)):
            self.assertEqual(self.ask("offset", TOPIC, asked), [offset], asked)


if __name__ == "__main__":
    harness.main()
