"""Records above 8 MiB on real brokers: in every front and store, and from ten producers while a broker is killed."""

import concurrent.futures
import hashlib
import os
import pathlib
import re
import sys
import threading
import unittest

import confluent_kafka as client

import harness
from harness import WAIT_SECONDS_MAX, eventually, wait_for

import brokers  # isort: skip (harness has made it importable)

sys.path.append(str(harness.ROOT / "tests/buckets"))
import tiered

LIMIT = 100 * 2**20


def digest(value):
    return hashlib.sha1(value).hexdigest()


def producer_of(cluster, **settings):
    return client.Producer({"bootstrap.servers": cluster.bootstrap, "message.max.bytes": 2 * LIMIT, "log_level": 0,
                            "enable.idempotence": True, **settings})


def write(producer, topic, value, **fields):
    """Returns (partition, offset, digest)."""
    outcomes = []
    producer.produce(topic, value, on_delivery=lambda *outcome: outcomes.append(outcome), **fields)
    assert producer.flush(2 * WAIT_SECONDS_MAX) == 0, "no answer"
    error, record = outcomes[0]
    if error:
        raise client.KafkaException(error)
    return record.partition(), record.offset(), digest(value)


def read(cluster, topic, partitions=1):
    """All records, as write() returns them."""
    consumer = client.Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "reader", "log_level": 0,
                                "enable.partition.eof": True, "receive.message.max.bytes": 2 * LIMIT})
    consumer.assign([client.TopicPartition(topic, each, client.OFFSET_BEGINNING) for each in range(partitions)])
    found, ended = [], set()
    while len(ended) < partitions:
        record = consumer.poll(WAIT_SECONDS_MAX)
        assert record is not None, f"only {len(found)} records of {topic} have come"
        if not record.error():
            found.append((record.partition(), record.offset(), digest(record.value())))
        elif record.error().code() == client.KafkaError._PARTITION_EOF:
            ended.add(record.partition())
        else:
            raise client.KafkaException(record.error())
    consumer.close()
    return sorted(found)


def set_limit(cluster, limit):
    cluster.run("config", "set", "cluster", f"limits.batch_bytes={limit}")
    for broker in cluster.brokers:
        wait_for("the new limit", lambda broker=broker: f"value={limit}" in broker.log().replace('"', ""))


def tiered_cluster(size):
    cluster = harness.Cluster(size)
    (cluster.directory / "bucket").mkdir()
    for broker in cluster.brokers:
        broker.console = broker.reserve_address()
        broker.flags += [f"--tier.url=file://{cluster.directory}/bucket", "--tier.upload_after_ms=1s"]
    return cluster


def target_of(source):
    target = harness.Cluster(1)
    (target.directory / "other.toml").write_text(f"brokers = '{source.bootstrap}'\ntls = false\n")
    target.brokers[0].flags.append(f"--mirror.sources={target.directory}")
    return target


class Everywhere(unittest.TestCase):
    """The records are larger than a gRPC message can be by default."""
    VALUE = os.urandom(9_000_000).hex().encode()

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(tiered_cluster(3))
        set_limit(cls.cluster, LIMIT)

    def cli(self, *words, cluster=None, stdin=b""):
        done = brokers.run((cluster or self.cluster).addresses, *words, stdin=stdin)
        self.assertEqual(done.returncode, 0, done.stderr[-2000:])
        return done.stdout

    def create(self, topic, *settings):
        words = (word for each in (f"max.message.bytes={LIMIT}", *settings) for word in ("-c", each))
        self.cli("topic", "create", topic, "--assignment=1,2,3", *words)

    def test_each_front_reads_what_the_others_write(self):
        self.create("fronts")
        write(producer_of(self.cluster), "fronts", self.VALUE)
        self.cli("produce", "fronts", "--value-file", "-", stdin=self.VALUE)
        big = self.VALUE * 2  # above the default for a body
        tiered.request(self.cluster, "topics/fronts/records", {"value": big.decode()})
        expected = [digest(each) for each in (self.VALUE, self.VALUE, big)]
        self.assertEqual([each[2] for each in read(self.cluster, "fronts")], expected)
        self.assertEqual(list(map(digest, self.cli("consume", "fronts", "--offset=start:end").split())), expected)
        for offset, each in enumerate(expected):
            found = tiered.request(self.cluster, f"topics/fronts/records?from={offset}&limit=1")
            self.assertEqual(digest(found[0]["value"].encode()), each)

    def test_a_queue_delivers_them_and_keeps_their_dead_letters(self):
        self.create("jobs")
        self.cli("queue", "create", "work", "--topic=jobs")
        self.cli("produce", "jobs", stdin=self.VALUE + b"\n" + self.VALUE)
        self.assertEqual(digest(self.cli("queue", "receive", "work", "--num=1").strip()), digest(self.VALUE))
        brokers.run(self.cluster.addresses, "queue", "receive", "work", "--num=1", "--reject-on=1", "--exec", "false")
        eventually(lambda: read(self.cluster, "dlq.work"), [(0, 0, digest(self.VALUE))])

    def test_compaction_keeps_the_last_one(self):
        self.create("latest", "cleanup.policy=compact", "segment.ms=100", "min.cleanable.dirty.ratio=0")
        producer = producer_of(self.cluster, **{"compression.type": "lz4"})
        write(producer, "latest", self.VALUE, key="k")
        last = write(producer, "latest", b"x" * 70 * 2**20, key="k")  # above the default after decompression

        def is_compacted():
            write(producer, "latest", b"rolls the segment", key="other")
            return self.cli("consume", "latest", "--num=1", "--format=%o") == b"1"

        wait_for("compaction", is_compacted)
        self.assertEqual(read(self.cluster, "latest")[0], last)

    def test_a_damaged_one_is_repaired_from_another_replica(self):
        self.create("mended")
        stored = [write(producer_of(self.cluster), "mended", value) for value in (self.VALUE, b"after it")]
        (file,) = self.cluster.brokers[0].data.glob("mended-0/*.log")
        with file.open("r+b") as log:
            log.seek(len(self.VALUE) // 2)
            log.write(b"rotten")
        self.assertEqual(digest(self.cli("--timeout=60s", "consume", "mended", "--num=1").strip()), stored[0][2])
        self.assertTrue(self.VALUE in file.read_bytes())

    def test_a_backup_and_a_mirror_name_the_limit_until_it_is_raised(self):
        self.create("kept")
        stored = [write(producer_of(self.cluster), "kept", value) for value in (b"before", self.VALUE, b"after")]
        folder = self.cluster.directory / "backup"
        self.cli("backup", "create", folder)
        with target_of(self.cluster) as target:
            wait_for("the mirror", lambda: brokers.run(target.addresses, "mirror", "create", "other",
                                                       "--topics=kept").returncode == 0)
            wait_for("its stop", lambda: b"is damaged or above this cluster's limits.batch_bytes" in b" ".join(
                brokers.run(target.addresses, "cluster", "health").stdout.split()))
            set_limit(target, LIMIT)
            self.cli("mirror", "resume", "other", "kept", cluster=target)
            eventually(lambda: read(target, "kept"), stored)
        restore = ("backup", "restore", folder, "--topic=kept", "--replication-factor=1", "--yes")
        with harness.Cluster(1) as new:
            refused = brokers.run(new.addresses, *restore)
            self.assertIn(b"limits.batch_bytes", refused.stderr)
            set_limit(new, LIMIT)
            self.cli(*restore, cluster=new)
            self.assertEqual(read(new, "kept"), stored)


class Storm(unittest.TestCase):
    """Needs 8 GB of disk and of memory."""
    PRODUCERS = 10
    RECORDS = 3  # of each
    RECORD_BYTES = 50_000_000

    def produce(self, cluster, number, stored, killed):
        producer = producer_of(cluster)
        for index in range(self.RECORDS):
            if index == self.RECORDS - 1:
                killed.wait()
            stored.append(write(producer, "large", os.urandom(1000) * (self.RECORD_BYTES // 1000), partition=number))

    def test_all_are_read_back_also_from_the_bucket_and_through_a_mirror(self):
        cluster = self.enterContext(tiered_cluster(3))
        target = self.enterContext(target_of(cluster))
        for each in (cluster, target):
            set_limit(each, LIMIT)
        tiered.enable(cluster)
        topic = tiered.Topic(cluster, "large", f"max.message.bytes={LIMIT}", f"segment.bytes={2**26}",
                             shape=f"--partitions={self.PRODUCERS}")
        stored, killed, victim = [], threading.Event(), cluster.brokers[1]
        with concurrent.futures.ThreadPoolExecutor(self.PRODUCERS) as pool:
            loads = [pool.submit(self.produce, cluster, each, stored, killed) for each in range(self.PRODUCERS)]
            try:
                wait_for("the first records", lambda: len(stored) >= self.PRODUCERS // 2)
                victim.kill()
            finally:
                killed.set()
            for load in loads:
                load.result()
        victim.start()
        cluster.wait_until_healthy()
        self.assertEqual(len(stored), self.PRODUCERS * self.RECORDS)
        self.assertEqual(read(cluster, "large", self.PRODUCERS), sorted(stored))

        eventually(lambda: topic.offset("local_start") >= self.PRODUCERS * (self.RECORDS - 1), True)
        downloaded = tiered.metric(cluster, "downloaded_bytes_total")
        self.assertEqual(read(cluster, "large", self.PRODUCERS), sorted(stored))
        self.assertGreater(tiered.metric(cluster, "downloaded_bytes_total") - downloaded, 10 * self.RECORD_BYTES)

        target.run("mirror", "create", "other", "--topics=large")
        eventually(lambda: brokers.run(target.addresses, "mirror", "verify", "other").returncode, 0)
        self.assertEqual(read(target, "large", self.PRODUCERS), sorted(stored))

        for broker in (*cluster.brokers, *target.brokers):
            self.assertNotIn("broker_fenced", broker.log())
        print("Peaks of memory in MiB, with the mirror's broker last:",
              *(peak_mib(broker) for broker in (*cluster.brokers, *target.brokers)))


def peak_mib(broker):
    return int(re.search(r"VmHWM:\s+(\d+)", pathlib.Path(f"/proc/{broker.process.pid}/status").read_text())[1]) // 1024


if __name__ == "__main__":
    harness.main()
