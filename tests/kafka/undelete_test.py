"""Clients with default settings run through the deletion of their topic, and its return from the trash.

docs/operate/undo.md says which of them to restart.
"""

import sys
import unittest

import harness
import programs
from harness import brokers
from witness import Witness

TOPIC, GROUP = "orders", "billing"
BACKLOG = [f"unread-{number}" for number in range(1000)]


def values(process, kind):
    return [line.split()[1] for line in process.lines() if line.startswith(f"{kind} ")]


class Client:
    """The tests of one library."""
    LANGUAGE = ""
    FOLLOWS_THE_NAME = True  # its producer writes to whichever topic has the name

    def prepare(self):
        if harness.options.kafka:
            self.skipTest("needs brokers of Catamaran")
        harness.fetch(self.LANGUAGE)
        self.cluster = self.enterContext(harness.Cluster(1))
        self.witness = Witness(self.cluster)
        self.witness.create(TOPIC)
        self.witness.commit(GROUP, TOPIC, [0])  # Java and librdkafka would begin at the end

    def start(self, role, name):
        command = [*self.program(), role, self.cluster.bootstrap, name, TOPIC]
        return self.enterContext(harness.Process(self.cluster.directory, role, command))

    def stored(self, topic=TOPIC):
        return self.cluster.run("consume", topic, "--offset", "start:end").split()

    def wait_for_new_record(self, producer):
        known = set(values(producer, "sending"))
        producer.wait_for("a new record", lambda: set(values(producer, "acked")) - known)

    def delete_under(self, producer):
        """Returns when the producer has noticed it. Java's logs a warning, and then blocks."""
        logged = producer.tail()
        self.cluster.run("topic", "delete", TOPIC, "--yes")
        known = len(values(producer, "sending"))
        producer.wait_for("records to be refused",
                          lambda: producer.tail() != logged or len(values(producer, "sending")) > known + 20)

    def check_reads_all(self, consumer):
        stored = self.stored()
        consumer.wait_for("all records", lambda: set(stored) <= set(values(consumer, "record")))

    def test_continues_after_an_undelete(self):
        self.prepare()
        producer, consumer = self.start("produce", "first"), self.start("consume", GROUP)
        consumer.wait_for("a record", lambda: values(consumer, "record"))
        self.delete_under(producer)
        self.cluster.run("topic", "undelete", TOPIC)
        self.wait_for_new_record(producer)
        producer.finish()
        self.assertEqual(sorted(self.stored()), sorted(values(producer, "acked")))
        self.check_reads_all(consumer)

    def test_a_swap_skips_nothing(self):
        self.swap(stops_consumer=True)

    def test_a_consumer_that_runs_through_a_swap_resumes_at_its_offset(self):
        if not self.FOLLOWS_THE_NAME:
            self.skipTest("it only gets errors")
        self.swap(stops_consumer=False)

    def swap(self, stops_consumer):
        self.prepare()
        self.witness.write(TOPIC, [{"value": value} for value in BACKLOG])
        producers = [producer := self.start("produce", "first")]
        self.wait_for_new_record(producer)
        self.delete_under(producer)
        self.witness.create(TOPIC)
        if self.FOLLOWS_THE_NAME:
            self.wait_for_new_record(producer)
        else:
            producer.wait_for("a failure", lambda: values(producer, "failed"))

        # This consumer's position would lie within the backlog.
        self.witness.write(TOPIC, [{"value": "newer"}])
        self.witness.commit(GROUP, TOPIC, [0])
        consumer = self.start("consume", GROUP)
        consumer.wait_for("the newer topic's record", lambda: "newer" in values(consumer, "record"))
        swap = ("topic", "undelete", TOPIC, "--swap", "--yes")
        refused = brokers.run(self.cluster.addresses, *swap)
        self.assertIn(f"Consumers of group {GROUP} still read", refused.stderr.decode())
        if stops_consumer:
            consumer.finish()
            self.cluster.run(*swap)
            consumer = self.start("consume", GROUP)
        else:
            self.cluster.run(*swap, "--force")

        if not self.FOLLOWS_THE_NAME:
            producer.kill()
            producers.append(producer := self.start("produce", "second"))
        self.wait_for_new_record(producer)
        producer.finish()
        self.cluster.run("topic", "undelete", TOPIC, "--as", "meanwhile")
        acked = {line.split()[1] for each in producers for line in harness.whole_lines(each.output)
                 if line.startswith("acked ")}
        self.assertEqual({*acked, *BACKLOG} - {*self.stored(), *self.stored("meanwhile")}, set())
        self.assertEqual(self.stored()[:len(BACKLOG)], BACKLOG)
        self.check_reads_all(consumer)


class Confluent(Client, unittest.TestCase):
    LANGUAGE = "python"

    def program(self):
        return [sys.executable, harness.HERE / "drivers/unconfigured.py"]


class Java(Client, unittest.TestCase):
    LANGUAGE = "java"

    def program(self):
        return programs.java("jars/streams", "Unconfigured")


class FranzGo(Client, unittest.TestCase):
    LANGUAGE = "go"
    FOLLOWS_THE_NAME = False

    def program(self):
        return [harness.FETCHED / "go/driver"]


if __name__ == "__main__":
    harness.main()
