"""A backup under load is restored while the command and a broker are killed. librdkafka then finds each record once."""

import collections
import concurrent.futures
import itertools
import json
import signal
import threading
import unittest

import confluent_kafka as client
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.serialization import MessageField, SerializationContext

import harness
from harness import brokers

BULK_RECORDS, BULK_BYTES = 480, 100_000  # a dozen calls of the restore, so that it can be stopped halfway
FINISHED_JOBS = 3
QUICK = {"quorum.election_timeout_ms": 500, "cluster.session_timeout_ms": 2000}
PAYMENTS = SerializationContext("payments", MessageField.VALUE)


class Load:
    """Transactions over three topics. Every third one is aborted."""

    def __init__(self, cluster, registry):
        self.producer = client.Producer({"bootstrap.servers": cluster.bootstrap, "transactional.id": "load",
                                         "compression.type": "lz4", "log_level": 0})
        self.encode = AvroSerializer(registry, '"long"')
        self.committed = []  # topic, partition, offset, key and value
        self.ends = threading.Event()

    def run(self):
        self.producer.init_transactions()
        for number in itertools.takewhile(lambda _: not self.ends.is_set(), itertools.count()):
            stored = []
            self.producer.begin_transaction()
            for topic, key, value in (("payments", str(number), self.encode(number, PAYMENTS)),
                                      ("jobs", None, str(number)),
                                      ("state", str(number % 5), str(number) if number % 7 else None)):
                self.producer.produce(topic, value, key,
                                      on_delivery=lambda _, sent, to=stored: to.append(described(sent)))
            self.producer.flush()
            if number % 3 == 1:
                self.producer.abort_transaction()
            else:
                self.producer.commit_transaction()
                self.committed += stored


def described(message):
    return message.topic(), message.partition(), message.offset(), message.key(), message.value()


def consumer_of(cluster):
    return client.Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "billing", "enable.auto.commit": False,
                            "enable.partition.eof": True, "check.crcs": True, "fetch.wait.max.ms": 10, "log_level": 0})


def read(cluster, *partitions):
    consumer = consumer_of(cluster)
    consumer.assign([client.TopicPartition(*each, client.OFFSET_BEGINNING) for each in partitions])
    records, ended = [], set()

    def poll():
        for message in consumer.consume(10_000, 0.05):
            if message.error() is None:
                records.append(described(message))
            elif message.error().code() == client.KafkaError._PARTITION_EOF:
                ended.add(described(message)[:2])
        return len(ended) == len(partitions)

    harness.wait_for(f"the ends of {partitions}", poll)
    consumer.close()
    return sorted(records)


def table_of(records):
    return {key: value for key, value in {record[3]: record[4] for record in records}.items() if value is not None}


class Backup(unittest.TestCase):
    def setUp(self):
        self.directory = self.enterContext(brokers.Workspace()).directory
        self.folder = self.directory / "backup"

    def registry(self, cluster):
        return self.enterContext(SchemaRegistryClient({"url": f"http://{cluster.brokers[0].schemas}"}))

    def save_under_load(self):
        """Returns all committed records, and how many of them there were when the last run began."""
        with harness.Cluster(1, schemas=True) as old, concurrent.futures.ThreadPoolExecutor(1) as pool:
            old.run("topic", "create", "payments", "--partitions=2", "-c", "schema.validation.value=full")
            old.run("topic", "create", "state", "-c", "cleanup.policy=compact", "-c", "segment.ms=700",
                    "-c", "min.cleanable.dirty.ratio=0")
            old.run("topic", "create", "jobs", "bulk")
            old.run("queue", "create", "work", "--topic", "jobs")
            old.run("bench", "produce", "bulk", "--records", BULK_RECORDS, "--size", BULK_BYTES)
            load = Load(old, self.registry(old))
            running = pool.submit(load.run)

            def wait_for(what, condition):
                harness.wait_for(what, lambda: running.result() if running.done() else condition())

            def is_compacted():
                written = {each[2] for each in load.committed if each[0] == "state"}
                left = old.run("consume", "state", "--offset=start:end", "--isolation=read_uncommitted", "-f", "%o ",
                               "--allow-partial")
                return written - set(map(int, left.split()))

            try:
                old.run("queue", "receive", "work", "--num", FINISHED_JOBS)
                self.new = self.enterContext(harness.Cluster(3, QUICK, schemas=True))  # while compaction is due
                wait_for("compaction", is_compacted)
                consumer = consumer_of(old)
                consumer.commit(offsets=[client.TopicPartition("payments", 1, 2)], asynchronous=False)
                consumer.close()
                for _ in range(2):
                    least = len(load.committed) + 30
                    wait_for("more transactions", lambda least=least: len(load.committed) > least)
                    before = len(load.committed)
                    old.run("backup", "create", self.folder)
            finally:
                load.ends.set()
            running.result()
            return load.committed, before

    def stop_restore_at(self, cluster, size):
        """Starts a restore, and returns it stopped as soon as a replica of bulk has so many bytes."""
        restore = self.enterContext(harness.Process(self.directory, "restore", [
            brokers.CATAMARAN, "-b", cluster.addresses, "backup", "restore", self.folder, "--replication-factor=3",
            "--yes"]))

        def has_arrived():
            restore.popen.send_signal(signal.SIGSTOP)
            if any(log.stat().st_size > size for each in cluster.brokers for log in each.data.glob("bulk-0/*.log")):
                return True
            restore.popen.send_signal(signal.SIGCONT)
            return False

        restore.wait_for("records of bulk", has_arrived)
        self.assertIn(b"read-only", brokers.run(cluster.addresses, "produce", "bulk", "--value=early").stderr)
        return restore

    def test_each_record_comes_back_once(self):
        committed, before = self.save_under_load()
        ends = {(copy["topic"], index): partition["end_offset"]
                for copy in json.loads((self.folder / "manifest.json").read_text())["copies"]
                for index, partition in enumerate(copy["partitions"])}
        self.assertEqual([each for each in committed[:before] if each[2] >= ends[each[:2]]], [])
        saved = collections.defaultdict(list)
        for each in sorted(committed):
            if each[2] < ends[each[:2]]:
                saved[each[0]].append(each)

        new = self.new
        self.stop_restore_at(new, BULK_RECORDS * BULK_BYTES // 8).kill()
        restore = self.stop_restore_at(new, BULK_RECORDS * BULK_BYTES // 3)
        leader = new.brokers[new.ask("topic", "describe", "bulk")["topics"][0]["partitions"][0]["leader"] - 1]
        leader.kill()
        restore.popen.send_signal(signal.SIGCONT)
        restore.finish()
        leader.start()

        payments = read(new, ("payments", 0), ("payments", 1))
        self.assertEqual(payments, saved["payments"])
        decode = AvroDeserializer(self.registry(new))
        self.assertEqual([decode(each[4], PAYMENTS) for each in payments], [int(each[3]) for each in payments])
        self.assertEqual([(each[2], len(each[4])) for each in read(new, ("bulk", 0))],
                         [(offset, BULK_BYTES) for offset in range(BULK_RECORDS)])
        state = read(new, ("state", 0))
        self.assertEqual(state, [each for each in saved["state"] if each in state])
        self.assertEqual(table_of(state), table_of(saved["state"]))
        consumer = consumer_of(new)
        self.addCleanup(consumer.close)
        self.assertEqual(consumer.committed([client.TopicPartition("payments", 1)])[0].offset, 2)
        new.run("produce", "jobs", "--value=last")
        jobs = [each[4].decode() for each in saved["jobs"][FINISHED_JOBS:]] + ["last"]
        # A queue promises no order.
        self.assertCountEqual(new.run("queue", "receive", "work", "--num", len(jobs)).split(), jobs)

        changed, missing = (next(self.folder.glob(f"records/*-{name}/0-0.records")) for name in ("bulk", "jobs"))
        with open(changed, "r+b") as file:
            file.seek(changed.stat().st_size // 2)
            file.write(b"a change")
        missing.unlink()
        done = brokers.run("", "backup", "verify", self.folder)
        self.assertEqual(done.returncode, 10)
        self.assertIn(f'"{changed}" was changed', done.stderr.decode())
        self.assertIn(f'"{missing}" is missing', done.stderr.decode())


if __name__ == "__main__":
    harness.main()
