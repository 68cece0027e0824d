"""Each of three brokers is killed in turn under two producers, a consumer, and a group of three for each protocol.

So leaders, both group coordinators and the controller fail at least once.
"""

import collections
import sys

import harness
import programs
from witness import Witness

TOPIC = "orders"
PARTITIONS = 6
PROTOCOLS = ("classic", "consumer")  # also the names of the groups


class Cases:
    BROKERS = 3

    def wait_for_progress(self):
        """Each producer writes to each partition, and both groups read and commit that, with even shares."""
        for producer in self.producers:
            known = len(producer.lines())
            producer.wait_for("acknowledgments of all partitions",
                              lambda: len({line.split()[0] for line in producer.lines()[known:]}) == PARTITIONS)
        written = {int(partition): int(offset) for partition, offset, _ in map(str.split, self.producers[0].lines())}
        for group, members in self.groups.items():
            members[0].wait_for(f"even shares in {group}", lambda: programs.share_evenly(members, PARTITIONS))
            members[0].wait_for(f"commits of {group} beyond {written}", lambda: self.has_committed(group, written))

    def has_committed(self, group, written):
        for member in self.groups[group]:
            member.check()
        (described,) = self.cluster.ask("group", "describe", group)["groups"]
        return sum((each["offset"] or 0) > written[each["partition"]] for each in described["offsets"]) == PARTITIONS

    def assert_same(self, what, found, expected):
        found, expected = collections.Counter(found), collections.Counter(expected)
        self.assertFalse(list(expected - found)[:10], f"missing in {what}")
        self.assertFalse(list(found - expected)[:10], f"too many in {what}")

    def test_nothing_is_lost_or_stored_twice(self):
        self.needs_catamaran()
        harness.fetch(self.DRIVER[0])
        bootstrap = self.cluster.bootstrap
        Witness(self.cluster).create(TOPIC, PARTITIONS)
        self.groups = {name: [self.start(name, [*programs.driver(*self.DRIVER, name), bootstrap, name, TOPIC])
                              for _ in range(3)] for name in PROTOCOLS}
        for members in self.groups.values():
            members[0].wait_for("even shares", lambda: programs.share_evenly(members, PARTITIONS))
        consumer = self.start("consumer", ["kcat", "-b", bootstrap, "-C", "-E", "-u", "-q", "-t", TOPIC,
                                           "-o", "beginning", "-f", r"%p %o %s\n"])
        self.producers = [self.start("producer", [*self.producer(), bootstrap, TOPIC, name]) for name in "ab"]

        self.wait_for_progress()
        for broker in self.cluster.brokers:
            broker.kill()
            self.wait_for_progress()
            broker.start()
            self.cluster.wait_until_healthy()
        for producer in self.producers:
            producer.finish()

        stored = self.cluster.records(TOPIC)
        acknowledged = [line for producer in self.producers for line in producer.lines()]
        self.assert_same("the log", ["{partition} {offset} {value}".format(**each) for each in stored], acknowledged)
        last = {}
        for record in stored:
            name, number = record["value"].split("-")
            self.assertGreater(int(number), last.get((name, record["partition"]), -1), f"out of order: {record}")
            last[name, record["partition"]] = int(number)
        consumer.wait_for("all records", lambda: len(consumer.lines()) >= len(stored))
        self.assert_same("what the consumer read", consumer.lines(), acknowledged)
        for group, members in self.groups.items():
            self.cluster.run("group", "describe", group, f"--exit-when-read={harness.WAIT_SECONDS_MAX}s")
            harness.eventually(lambda: self.shape_of(group), ("stable", [2, 2, 2]))
            for member in members:
                member.finish()
            # A group reads at least once: after a rebalance, it can read again what it hadn't committed.
            self.assert_same(f"what {group} read", set().union(*map(programs.values_of, members)),
                             [record["value"] for record in stored])

    def shape_of(self, group):
        (described,) = self.cluster.ask("group", "describe", group)["groups"]
        return described["state"], [len(member["owned"]) for member in described["members"]]


class Confluent(Cases, harness.ClusterTest):
    DRIVER = ("python", "confluent")

    def producer(self):
        return [sys.executable, harness.HERE / "drivers/steady_producer.py"]


class Java(Cases, harness.ClusterTest):
    DRIVER = ("java", "streams")

    def producer(self):
        return programs.java("jars/streams", "SteadyProducer")


if __name__ == "__main__":
    harness.main()
