#!/usr/bin/env python3
"""A cluster of the latest release is upgraded under load, with one step back (README.md).

  RELEASE=FOLDER upgrade_test.py --catamaran PATH --catamarand PATH

FOLDER has the release's programs, whose command line is also the client. Needs confluent_kafka.
"""

import base64
import collections
import concurrent.futures
import itertools
import json
import os
import pathlib
import subprocess
import sys
import threading
import unittest
import urllib.request

from confluent_kafka import KafkaException, Producer

sys.path.extend(str(pathlib.Path(__file__).resolve().parents[1] / folder) for folder in ("harness", "cluster"))
import brokers
import damage

PARTITIONS = 3
PROGRESS = 20  # transactions between two steps
# A message that follows a map: as people write it, and as Java sends it.
CARS = [f'syntax = "proto3"; message Car {{ {tags} message Sold {{ int32 price = 1; }} }}' for tags in (
    "map<string, string> tags = 1;",
    "repeated TagsEntry tags = 1; message TagsEntry { option map_entry = true; string key = 1; string value = 2; }")]


class Load:
    """Each round is a transaction by Kafka's protocol and a record by gRPC. A group and a queue read the records."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.rounds = 0
        self.ends = threading.Event()
        self.producer = self.start("producer", "produce", "plain", "--timeout", "2m")
        self.readers = [self.start("group", "consume", "plain", "--group", "readers"),
                        self.start("queue", "queue", "receive", "workers")]
        self.thread = cluster.enter_context(concurrent.futures.ThreadPoolExecutor()).submit(self.write)
        cluster.callback(self.ends.set)

    def start(self, name, *words):
        with open(self.cluster.directory / name, "w") as output:
            process = subprocess.Popen(brokers.tied([brokers.CATAMARAN, "--quiet", *words]), stdin=subprocess.PIPE,
                                       stdout=output, text=True, env=brokers.environment(self.cluster.addresses))
        self.cluster.enter_context(process)
        self.cluster.callback(process.kill)
        return process

    def write(self):
        kafka = Producer({"bootstrap.servers": ",".join(broker.kafka for broker in self.cluster.brokers),
                          "transactional.id": "load", "linger.ms": 20, "log_level": 0})
        kafka.init_transactions(brokers.WAIT_SECONDS_MAX)
        while not self.ends.is_set():
            kafka.begin_transaction()
            for partition in range(PARTITIONS):
                kafka.produce("ledger", str(self.rounds), partition=partition)
            try:
                kafka.commit_transaction(brokers.WAIT_SECONDS_MAX)
            except KafkaException as error:
                if not error.args[0].txn_requires_abort():
                    raise
                kafka.abort_transaction(brokers.WAIT_SECONDS_MAX)
                continue
            print(self.rounds, file=self.producer.stdin, flush=True)
            self.rounds += 1

    def goes_on(self):
        wanted = self.rounds + PROGRESS
        brokers.wait_for("more transactions", lambda: self.rounds >= wanted or self.thread.done())
        if self.thread.done():
            self.thread.result()

    def finish(self):
        """Returns the producer's exit code."""
        self.ends.set()
        self.thread.result()
        self.producer.stdin.close()
        return self.producer.wait(brokers.WAIT_SECONDS_MAX)


class Upgrade(unittest.TestCase):

    def setUp(self):
        self.new = brokers.CATAMARAND, brokers.CATAMARAN
        self.old = f"{os.environ['RELEASE']}/catamarand", f"{os.environ['RELEASE']}/catamaran"
        self.addCleanup(brokers.use, *self.new)
        brokers.use(*self.old)

    def test_a_schema_with_a_map_keeps_its_id(self):
        cluster = self.enterContext(brokers.Cluster(1, schemas=True))
        [broker] = cluster.brokers
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

        def register():
            """Returns the ids. Each form has a subject and a package of its own."""
            ids = []
            for number, (text, normalize) in enumerate(itertools.product(CARS, ("false", "true"))):
                body = json.dumps({"schemaType": "PROTOBUF", "schema": f"{text} package p{number};"}).encode()
                path = f"subjects/p{number}.Car.Sold/versions?normalize={normalize}"
                with opener.open(f"http://{broker.schemas}/{path}", body, brokers.WAIT_SECONDS_MAX) as answer:
                    ids.append(json.load(answer)["id"])
            return ids

        def read():
            return cluster.run("consume", "cars", "--offset", "start:end", "-f", "%v\\n").split()

        ids = register()
        cluster.run("topic", "create", "cars")
        # Sold comes after the map's entry, except in Java's normalized form (schema/protobuf/README.md).
        indexes = [b"\4\0\2"] * 3 + [b"\4\0\0"]
        values = [b"\0" + each.to_bytes(4, "big") + index + b"\x08\7" for each, index in zip(ids, indexes, strict=True)]
        cluster.run("produce", "cars", "--json", stdin="\n".join(
            json.dumps({"value_base64": base64.b64encode(each).decode()}) for each in values))
        sold = ['{"price":7}'] * len(ids)
        self.assertEqual(read(), sold)
        self.assertEqual(broker.stop(), 0)
        brokers.use(*self.new)
        cluster.start()
        self.assertEqual((register(), read()), (ids, sold))
        cluster.run("cluster", "finalize-upgrade", "--yes")
        self.assertEqual((register(), read()), (ids, sold))

    def test_no_step_of_the_upgrade_changes_a_retention(self):
        week, month = "604800000", "2592000000"
        for written, kept in (("", week), ("-1", "-1"), ("30d", month)):
            in_files = [f"--topic.retention.ms={written}"] if written else []
            brokers.use(*self.old)
            with self.subTest(in_files), brokers.Cluster(2, *in_files) as cluster:
                def setting(broker, scope, name):
                    return brokers.run(broker.client, "config", "get", scope, name).stdout.decode().strip()

                def restart(broker, programs):
                    self.assertEqual(broker.stop(), 0)
                    brokers.use(*programs)
                    broker.start()
                    cluster.wait_until_healthy()

                def check(offsets_kept, kept=kept):
                    for broker in cluster.brokers:
                        brokers.wait_for("the offsets' retention", lambda broker=broker: setting(
                            broker, "cluster", "groups.offsets_retention_ms") == offsets_kept)
                        self.assertEqual(setting(broker, "topic/t", "retention.ms"), kept)
                    self.assertNotIn("settings_differ", cluster.run("cluster", "health", "-o", "name"))

                cluster.run("topic", "create", "t")
                first, second = cluster.brokers
                for broker, programs in ((first, self.new), (second, self.new), (first, self.old), (first, self.new)):
                    restart(broker, programs)
                    check(week)
                    if programs is self.old:
                        brokers.use(*self.new)
                        refused = brokers.run(cluster.addresses, "cluster", "finalize-upgrade", "--yes")
                        self.assertEqual(refused.returncode, 4, refused.stderr)
                        self.assertIn(b"broker 1 last ran an older version", refused.stderr)
                said = brokers.run(cluster.addresses, "cluster", "finalize-upgrade", "--yes").stderr.decode()
                check("-1")
                self.assertEqual(f"topic.retention.ms={week}" in said, not in_files, said)
                if not in_files:
                    cluster.run("config", "unset", "cluster", "topic.retention.ms")
                    self.assertEqual(cluster.run("config", "get", "topic/t", "retention.ms").strip(), "-1")

    def test_the_release_reads_what_the_new_version_has_recovered_and_repaired(self):
        cluster = self.enterContext(damage.Trio())
        cluster.run("topic", "create", "t", "--assignment", "1,2,3", "--config", "segment.bytes=64KiB")
        logs = [broker.data / "t-0" for broker in cluster.brokers]
        values = []

        def write(name):
            for number in range(4):  # three fill a segment
                values.append(f"{name} {number}")
                cluster.run("produce", "t", "--compression", "none", "--value", values[-1].ljust(20_000, "."))

        def read():
            self.assertEqual([each["value"].rstrip(".") for each in cluster.records("t")], values)

        def start(programs):
            brokers.use(*programs)
            cluster.resume(*cluster.brokers)
            cluster.wait_until_healthy()

        def lead(node):
            def leads():
                brokers.run(cluster.addresses, "partition", "elect-leaders", "--topic", "t")
                return cluster.ask("topic", "describe", "t")["topics"][0]["partitions"][0]["leader"] == node
            replicas = ",".join(sorted("123", key=lambda each: each != str(node)))
            cluster.run("partition", "reassign", "t", "--partition", 0, "--replicas", replicas, "--yes", "--wait")
            brokers.wait_for(f"broker {node} to lead", leads)

        def read_each_replica():
            for broker in cluster.brokers:
                lead(broker.node)
                read()
            brokers.wait_for("equal replicas", lambda: len(set(map(damage.stored, logs))) == 1)
            cluster.wait_until_healthy()
            self.assertEqual(cluster.aside(), [])

        write("old")
        cluster.kill(keep_journals=True)
        start(self.new)
        write("new")
        cluster.kill()
        for log, value in zip(logs, (b"old 1", b"new 2"), strict=False):  # in the first segment, and in the last
            (segment,) = (each for each in damage.segments(log) if value in each.read_bytes())
            segment.write_bytes(segment.read_bytes().replace(value, value.upper()))
        _, middle, last = damage.segments(logs[2])
        middle.unlink()
        last.write_bytes(last.read_bytes()[:-100])
        start(self.new)
        read_each_replica()
        write("repaired")
        cluster.kill(keep_journals=True)

        start(self.old)
        read_each_replica()
        for broker in cluster.brokers:  # a repair would hide a file that the release can't read
            self.assertIn("\ncatamaran_scrub_repairs_total 0\n", broker.get("/metrics")[1])
        write("back")
        read()

    def test_loses_and_repeats_nothing(self):
        new, old = self.new, self.old
        cluster = self.enterContext(brokers.Cluster(3, kafka=True))
        cluster.run("topic", "create", "plain", "ledger", "--partitions", PARTITIONS, "--replication-factor", 3)
        cluster.run("queue", "create", "workers", "--topic", "plain", "--attempts", 25, "--backoff", "none")
        load = Load(cluster)

        def restart(node, programs):
            load.goes_on()
            broker = cluster.brokers[node - 1]
            self.assertEqual(broker.stop(), 0)
            brokers.use(*programs)
            broker.start()
            brokers.use(*new)
            cluster.wait_until_healthy()

        for node, programs in ((2, new), (3, new), (2, old), (1, new), (3, old), (2, new), (3, new)):
            restart(node, programs)
        cluster.run("cluster", "finalize-upgrade", "--yes")
        restart(1, new)
        load.goes_on()
        self.assertEqual(load.finish(), 0, "a record has failed")

        written = [str(each) for each in range(load.rounds)]
        for topic, copies in (("plain", 1), ("ledger", PARTITIONS)):
            wanted = collections.Counter(written * copies)
            brokers.wait_for(f"all of {topic}", lambda: len(cluster.records(topic)) >= wanted.total())  # noqa: B023
            self.assertEqual(collections.Counter(each["value"] for each in cluster.records(topic)), wanted)
        for reader in ("group", "queue"):
            output = cluster.directory / reader
            brokers.wait_for(f"the {reader}", lambda: set(output.read_text().split()) == set(written))  # noqa: B023


if __name__ == "__main__":
    brokers.main()
