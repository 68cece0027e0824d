"""All brokers of a cluster die under load. Its mirror is promoted by force, it's adopted, and all moves back."""

import concurrent.futures
import itertools
import json
import re
import subprocess
import threading
import unittest

import confluent_kafka as client

import harness
from harness import WAIT_SECONDS_MAX, eventually, wait_for
from witness import Witness

import brokers  # isort: skip (harness has made it importable)

TOPICS = {"plain": {}, "latest": {"cleanup.policy": "compact"}, "paid": {}}


def mirror(cluster, verb, *words):
    done = brokers.run(cluster.addresses, "mirror", verb, "other", *words, "-o", "json")
    assert done.returncode in (0, 10) or (verb, done.returncode) == ("verify", 8), done.stderr
    return json.loads(done.stdout)


def fence(cluster):
    for topic in TOPICS:
        cluster.run("topic", "alter", topic, "--set", "writes=off")


def records_of(cluster):
    witness = Witness(cluster)
    return {(topic, each.partition(), each.offset(), each.value().decode())
            for topic in TOPICS for each in witness.read(topic)}


def aside_of(broker):
    found = set()
    for log in broker.data.glob("aside/*/*"):
        printed = subprocess.run([brokers.CATAMARAND, "aside", "read", log], capture_output=True, check=True).stdout
        found |= {(log.name.split("-")[0], each["partition"], each["offset"], each["value"])
                  for each in brokers.json_lines(printed)}
    return found


class Failback(unittest.TestCase):
    def setUp(self):
        self.east, self.west = harness.Cluster(3), harness.Cluster(3)
        for one, other in ((self.east, self.west), (self.west, self.east)):
            (one.directory / "other.toml").write_text(f"brokers = '{other.bootstrap}'\ntls = false\n")
            for broker in one.brokers:
                broker.flags.append(f"--mirror.sources={one.directory}")
            self.enterContext(one)
        self.acknowledged = set()
        self.numbers = itertools.count()

    def send(self, producer, topic, stored):
        def note(error, record):
            if error is None:
                stored.add((topic, record.partition(), record.offset(), record.value().decode()))

        for number in itertools.islice(self.numbers, 30):
            producer.produce(topic, str(number), key=str(number), on_delivery=note)

    def write(self, cluster, has_ended):
        producer = client.Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True, "log_level": 0})
        while not has_ended():
            if producer.flush(brokers.POLL_SECONDS) == 0:
                for topic in ("plain", "latest"):
                    self.send(producer, topic, self.acknowledged)
        producer.purge()

    def begin_payment(self, cluster):
        """Returns what commits it."""
        payer = client.Producer({"bootstrap.servers": cluster.bootstrap, "transactional.id": "payer", "log_level": 0})
        payer.init_transactions(WAIT_SECONDS_MAX)
        payer.begin_transaction()
        stored = set()
        self.send(payer, "paid", stored)
        self.assertEqual(payer.flush(WAIT_SECONDS_MAX), 0)
        return lambda: (payer.commit_transaction(WAIT_SECONDS_MAX), self.acknowledged.update(stored))

    def has_grown(self):
        goal = len(self.acknowledged) + 600
        return lambda: len(self.acknowledged) >= goal

    def lose_east(self):
        has_ended = threading.Event()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            load = pool.submit(self.write, self.east, has_ended.is_set)
            try:
                self.begin_payment(self.east)()
                commit = self.begin_payment(self.east)
                eventually(lambda: mirror(self.west, "verify")["differences"], [])
                mirror(self.west, "pause")
                wait_for("records that west lacks", self.has_grown())
                commit()
                self.begin_payment(self.east)
                for broker in self.east.brokers:
                    broker.kill()
            finally:
                has_ended.set()
            load.result()

    def test_each_acknowledged_record_is_in_the_topic_or_named_and_set_aside(self):
        east, west = self.east, self.west
        for topic, settings in TOPICS.items():
            Witness(east).create(topic, 3, settings)
        east.run("group", "reset-offsets", "billing", "--topic=plain", "--to-offset=0", "--yes")
        self.assertTrue(mirror(west, "create", "--groups=*")["changed"])
        wait_for("the group", lambda: re.search("Copied groups: +1", west.run("mirror", "describe")))
        self.lose_east()
        eventually(lambda: mirror(west, "promote", "--force", "--yes")["obstacles"], [])
        self.write(west, self.has_grown())
        self.begin_payment(west)()
        billed = west.run("consume", "plain", "--group=billing", "--num=100").split()

        for broker in east.brokers:
            broker.spawn()
        east.wait_until_healthy()
        fence(east)
        mirror(west, "delete", "--yes")
        self.assertTrue(mirror(east, "create", "--groups=*", "--adopt")["changed"])
        eventually(lambda: len(mirror(east, "rewind", "--dry-run")["partitions"]), 9)
        east.brokers[0].kill()
        wait_for("new leaders", lambda: all(each.leader > 1 for topic in TOPICS
                                            for each in Witness(east).partitions(topic).values()))
        named = {(each["topic"], each["partition"]): range(each["differing_offset"], each["last_offset"] + 1)
                 for each in mirror(east, "rewind", "--yes")["partitions"]}
        east.brokers[0].start()
        fence(west)
        eventually(lambda: mirror(east, "promote", "--yes")["obstacles"], [])
        self.assertEqual(mirror(east, "verify")["differences"], [])

        kept = records_of(east)
        self.assertTrue(kept == records_of(west))
        missing = self.acknowledged - kept
        self.assertGreater(len(missing), 300)
        self.assertEqual([each for each in missing if each[2] not in named[each[:2]]], [])
        for broker in east.brokers:
            eventually(lambda broker=broker: missing - aside_of(broker), set())
        plain = [each[3] for each in kept if each[0] == "plain"]
        rest = east.run("consume", "plain", "--group=billing", f"--num={len(plain) - 100}").split()
        self.assertCountEqual(billed + rest, plain)
        self.begin_payment(east)()
        eventually(lambda: self.acknowledged - records_of(east), missing)


if __name__ == "__main__":
    harness.main()
