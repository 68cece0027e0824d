"""Each of Kafka's clients uses transactions with its default settings, on three brokers. A class is a library."""

import unittest

import harness
import programs
from harness import eventually
from witness import Witness

PARTITIONS = 3  # so a producer is connected to every broker


class Cases:
    BROKERS = 3
    DRIVER: tuple[str, ...] = ()  # the arguments of programs.driver

    @classmethod
    def setUpClass(cls) -> None:
        harness.fetch(cls.DRIVER[0])
        super().setUpClass()
        cls.witness = Witness(cls.cluster)

    def setUp(self) -> None:
        # The transactional id, its group, and the topic whose offset the group commits. The two coordinators are on
        # different brokers, so that a test can kill one of them alone.
        names = (f"{self.id().partition('.')[2].replace('_', '-')}-{number}" for number in range(100))
        self.name = next(name for name in names
                         if self.witness.coordinator(name) != self.witness.coordinator(name, is_transaction=False))
        self.output = f"{self.name}-output"
        self.witness.create(self.name)
        self.witness.create(self.output, PARTITIONS)
        self.witness.write(self.name, [{"value": "input"}] * 5)
        self.driver = self.start_driver()

    def start_driver(self) -> harness.Process:
        return self.start("driver", [*programs.driver(*self.DRIVER), self.cluster.bootstrap])

    def ask(self, *words: object) -> list[str]:
        outcome, *answer = self.driver.ask(" ".join(map(str, words))).split()
        self.assertEqual(outcome, "ok", f"{words}: {' '.join(answer)}\n{self.driver.tail()}")
        return answer

    def write(self, value: str) -> None:
        for partition in range(PARTITIONS):
            self.ask("write", self.name, self.output, partition, value)

    def begin(self, value: str, offset: int) -> None:
        self.ask("begin", self.name)
        self.write(value)
        self.ask("advance", self.name, offset)

    def transact(self, value: str, offset: int, end: str = "commit") -> None:
        self.begin(value, offset)
        self.ask(end, self.name)

    def assert_committed(self, values: list[str], offset: int) -> None:
        eventually(lambda: [each.value().decode() for each in self.witness.read(self.output)], values * PARTITIONS)
        eventually(lambda: self.witness.committed(self.name, self.name), [offset])

    def test_commits_and_aborts(self) -> None:
        self.transact("first", 1)
        self.begin("aborted", 3)
        self.assert_committed(["first"], 1)
        self.ask("abort", self.name)
        self.assert_committed(["first"], 1)
        self.transact("second", 2)
        self.assert_committed(["first", "second"], 2)
        self.assertEqual(self.ask("read_committed", self.output, 2), ["first", "second"])
        if self.is_catamaran:
            self.assertCountEqual([each["value"] for each in self.cluster.records(self.output)],
                                  ["first", "second"] * PARTITIONS)

    def test_a_second_instance_ends_the_first(self) -> None:
        self.ask("begin", self.name)
        self.write("first")
        first, self.driver = self.driver, self.start_driver()
        self.ask("begin", self.name)
        self.write("second")
        self.assertRegex(first.ask(f"commit {self.name}"), "(?i)^error .*(fence[ds]|old epoch)")
        first.kill()
        self.ask("commit", self.name)
        self.assertEqual(self.ask("read_committed", self.output, 1), ["second"])
        eventually(lambda: [each.value() for each in self.witness.read(self.output)], [b"second"] * PARTITIONS)

    def fail_over(self, is_transaction: bool) -> None:
        """Kills the coordinator's broker, and starts it again at the end of the test."""
        self.cluster.brokers[self.witness.coordinator(self.name, is_transaction) - 1].kill()
        self.addCleanup(self.restart_brokers)

    def restart_brokers(self) -> None:
        for broker in self.cluster.brokers:
            if not broker.up:
                broker.start()
        self.cluster.wait_until_healthy()

    def continue_without_coordinator(self, is_transaction: bool) -> None:
        self.needs_catamaran()
        self.transact("before", 1)
        self.begin("during", 2)
        self.fail_over(is_transaction)
        self.ask("commit", self.name)
        self.transact("after", 3)
        self.assert_committed(["before", "during", "after"], 3)

    def test_continues_without_its_coordinator(self) -> None:
        self.continue_without_coordinator(is_transaction=True)

    def test_continues_without_the_coordinator_of_its_group(self) -> None:
        self.continue_without_coordinator(is_transaction=False)


class Confluent(Cases, harness.ClusterTest):
    DRIVER = ("python", "confluent")
    test_continues_without_the_coordinator_of_its_group = unittest.skip("librdkafka hangs: its issue 5511")(
        Cases.test_continues_without_the_coordinator_of_its_group)


class KafkaPython(Cases, harness.ClusterTest):
    DRIVER = ("python", "kafka_python")

    def fail_over(self, is_transaction: bool) -> None:
        """kafka-python drops a request, and waits forever, if it can't connect to the coordinator that it knows."""
        super().fail_over(is_transaction)
        self.restart_brokers()


class AioKafka(Cases, harness.ClusterTest):
    DRIVER = ("python", "aiokafka")


class Java(Cases, harness.ClusterTest):
    DRIVER = ("java", "streams")


class OldJava(Cases, harness.ClusterTest):
    DRIVER = ("java", "old-client")


class FranzGo(Cases, harness.ClusterTest):
    DRIVER = ("go", "franz-go")

    def fail_over(self, is_transaction: bool) -> None:
        """After a refused connection, franz-go repeats a request only if another broker is the coordinator by then."""
        super().fail_over(is_transaction)
        harness.wait_for("the failover", lambda: any(
            each["state"] != "running" for each in self.cluster.ask("broker", "list")["brokers"]))


class Sarama(Cases, harness.ClusterTest):
    DRIVER = ("go", "sarama")


class KafkaJs(Cases, harness.ClusterTest):
    DRIVER = ("node", "kafkajs")


if __name__ == "__main__":
    harness.main()
