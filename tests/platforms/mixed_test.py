#!/usr/bin/env python3
"""The distribution's build and the archive are interchangeable, in one cluster and on one data directory.

  ARCHIVE=FOLDER mixed_test.py --catamaran PATH --catamarand PATH

FOLDER is the unpacked archive. The paths are those of the distribution's build. Needs confluent_kafka.
"""

import collections
import contextlib
import http.client
import itertools
import json
import os
import pathlib
import random
import signal
import subprocess
import sys
import unittest

sys.path.extend(str(pathlib.Path(__file__).resolve().parents[1] / folder) for folder in ("harness", "releases"))
import brokers
import schemas
from upgrade_test import PARTITIONS, Load

FILLER_BYTES = 120_000  # twice as many digits fit into a schema
FILLERS_MAX = 2000  # about 300 cause a snapshot, after which RocksDB drops tables


def call(broker, method, path, body=None):
    """The status and the answer of the registry. It repeats the call while the cluster has no controller."""
    def attempt():
        with contextlib.closing(http.client.HTTPConnection(broker.schemas, timeout=brokers.WAIT_SECONDS_MAX)) as to:
            to.request(method, path, body and json.dumps(body), {"Content-Type": "application/json"})
            answer = to.getresponse()
            return answer.status < 500 and (answer.status, json.load(answer))
    return brokers.wait_for(f"an answer to {method} {path}", attempt)


def register(broker, subject, kind, text, normalize="false"):
    """The id, the text and the GUID that the schema gets, or the code of its refusal."""
    status, answer = call(broker, "POST", f"/subjects/{subject}/versions?normalize={normalize}",
                          {"schemaType": kind, "schema": text})
    if status != 200:
        return {"refused": answer["error_code"]}
    # The broker that has registered a schema has it.
    stored = call(broker, "GET", f"/schemas/ids/{answer['id']}")[1]
    return {"id": answer["id"], "text": stored["schema"], "guid": stored["guid"]}


def register_all(broker, prefix, texts):
    """Under new subjects, so only an equal fingerprint gives a schema the id that it has in another one."""
    forms = itertools.product(texts, ("false", "true"))
    return [register(broker, f"{prefix}-{number}", *text, normalize) for number, (text, normalize) in enumerate(forms)]


def tables(broker):
    return {file.name for file in broker.data.rglob("*.sst")}


class Mixed(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        archive = os.environ["ARCHIVE"]
        self.builds = [(brokers.CATAMARAND, brokers.CATAMARAN),
                       (f"{archive}/bin/catamarand", f"{archive}/bin/catamaran")]
        versions = {subprocess.check_output([program, "--version"]) for program, _ in self.builds}
        self.assertEqual(len(versions), 2, "both builds have the same gRPC")
        self.addCleanup(brokers.use, *self.builds[0])
        self.running = {}  # each broker's index in builds
        self.fillers = itertools.count()

    def start(self, broker, build):
        brokers.use(*self.builds[build])
        broker.start()
        self.running[broker] = build

    def change_build(self, broker, how=signal.SIGTERM):
        self.assertEqual(broker.stop(how), 0 if how == signal.SIGTERM else -how)
        self.start(broker, 1 - self.running[broker])

    def fill_metadata(self, cluster):
        """Writes until each broker's RocksDB has written tables, and has compacted one that it had before."""
        before = {broker: tables(broker) for broker in cluster.brokers}
        for number in itertools.islice(self.fillers, FILLERS_MAX):
            broker = cluster.brokers[number % cluster.size]
            text = json.dumps({"description": random.Random(number).randbytes(FILLER_BYTES).hex()})
            self.assertIn("id", register(broker, f"filler-{number}", "JSON", text))
            for query in ("", "?permanent=true"):
                self.assertEqual(call(broker, "DELETE", f"/subjects/filler-{number}{query}")[0], 200)
            for each, had in before.items():
                if not had:  # in a new cluster, the first table counts
                    had |= tables(each)
            if all(had - tables(each) and tables(each) - had for each, had in before.items()):
                return
        self.fail(f"{FILLERS_MAX} large schemas didn't cause a compaction on each broker")

    def test_schemas_have_the_same_texts_and_ids(self):
        texts = schemas.VALID + schemas.DISPUTED
        answers = []
        for build in (0, 1):
            broker = brokers.Broker(schemas=True)
            self.addCleanup(broker.close)
            self.start(broker, build)
            answers.append(register_all(broker, "first", texts))
            self.change_build(broker)
            answers.append(register_all(broker, "second", texts))
        self.assertEqual([each for each in answers[0][:2 * len(schemas.VALID)] if "id" not in each], [])
        # Without the ids first, since one more refusal changes all that follow.
        for other in answers[1:]:
            for number, (wanted, got) in enumerate(zip(answers[0], other, strict=True)):
                with self.subTest(texts[number // 2][1][:100]):
                    self.assertEqual(wanted | {"id": 0}, got | {"id": 0})
        self.assertEqual(answers[1:], [answers[0]] * 3)

    def test_each_broker_changes_its_build_and_back_under_load(self):
        cluster = brokers.Cluster(3, kafka=True, schemas=True)
        self.addCleanup(cluster.close)
        for broker in cluster.brokers:
            self.start(broker, broker.node % 2)
        cluster.wait_until_healthy()
        cluster.run("topic", "create", "plain", "ledger", "--partitions", PARTITIONS, "--replication-factor", 3)
        cluster.run("queue", "create", "workers", "--topic", "plain", "--attempts", 25, "--backoff", "none")
        load = Load(cluster)
        registered = register_all(cluster.brokers[0], "first", schemas.VALID)
        self.fill_metadata(cluster)

        # After a kill, the other RocksDB also reads the write-ahead log.
        for how in (signal.SIGTERM, signal.SIGKILL):
            for broker in cluster.brokers:
                load.goes_on()
                self.change_build(broker, how)
                cluster.wait_until_healthy()
                self.assertEqual(register_all(broker, f"{how.name}-{broker.node}", schemas.VALID), registered)
            self.fill_metadata(cluster)
        load.goes_on()
        self.assertEqual(load.finish(), 0, "a record has failed")
        cluster.wait_until_healthy()  # which includes that all brokers have the same metadata

        written = [str(each) for each in range(load.rounds)]
        for build, (topic, copies) in itertools.product(self.builds, (("plain", 1), ("ledger", PARTITIONS))):
            brokers.use(*build)
            wanted = collections.Counter(written * copies)
            brokers.wait_for(f"all of {topic}", lambda: len(cluster.records(topic)) >= wanted.total())  # noqa: B023
            self.assertEqual(collections.Counter(each["value"] for each in cluster.records(topic)), wanted)
        for reader in ("group", "queue"):
            output = cluster.directory / reader
            brokers.wait_for(f"the {reader}", lambda: set(output.read_text().split()) == set(written))  # noqa: B023


if __name__ == "__main__":
    brokers.main()
