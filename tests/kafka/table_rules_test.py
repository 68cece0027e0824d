"""What Kafka's clients see of a table with table=write: its settings, and the refusal of their transactions."""

from typing import Any

import harness
import programs
from confluent_kafka import KafkaException, TopicPartition, admin
from witness import Witness, only


class Settings(harness.ClusterTest):
    def setUp(self) -> None:
        self.admin = admin.AdminClient({"bootstrap.servers": self.cluster.bootstrap, "log_level": 0})
        self.topic = self.id().rpartition(".")[2]
        Witness(self.cluster).create(self.topic, -1, {"table": "write", "table.bytes": "4096"})

    def own(self) -> Any:
        return {name: str(value) for name, value in
                self.cluster.ask("cluster", "export")["topics"][self.topic]["settings"].items()}

    def test_a_tool_that_copies_or_replaces_settings_knows_nothing_of_tables(self) -> None:
        listed = only(self.admin.describe_configs([admin.ConfigResource("topic", self.topic)]))
        self.assertEqual([name for name in listed if name.startswith("table")], [])
        self.assertEqual(listed["min.compaction.lag.ms"].value, "120000")
        before = self.own()
        self.assertEqual((before["table"], before["table.bytes"]), ("write", "4096"))
        replacement = {"delete.retention.ms": "999"}
        only(self.admin.alter_configs([admin.ConfigResource("topic", self.topic, set_config=replacement)]))
        harness.eventually(lambda: self.own().keys(), before.keys() | replacement.keys())

    def test_the_rules_hold(self) -> None:
        with self.assertRaisesRegex(KafkaException, "Set cleanup.policy=compact"):
            Witness(self.cluster).set(self.topic, "cleanup.policy", "delete")
        with self.assertRaisesRegex(KafkaException, "can't get more partitions"):
            only(self.admin.create_partitions([admin.NewPartitions(self.topic, 2)]))
        with self.assertRaisesRegex(KafkaException, "POLICY_VIOLATION"):
            only(self.admin.delete_records([TopicPartition(self.topic, 0, 0)]))


class Confluent(harness.ClusterTest):
    DRIVER: tuple[str, ...] = ("python", "confluent")

    def test_a_transaction_is_refused_and_leaves_nothing(self) -> None:
        harness.fetch(self.DRIVER[0])
        witness = Witness(self.cluster)
        witness.create("locks", 1, {"table": "write"})
        witness.create("plain")
        driver = self.start("driver", [*programs.driver(*self.DRIVER), self.cluster.bootstrap])

        def succeeds(*lines: str) -> None:
            for line in lines:
                self.assertRegex(driver.ask(line), "^ok", line)

        succeeds("begin id", "write id plain 0 aborted")
        self.assertRegex(driver.ask("write id locks 0 refused") + driver.ask("commit id"), "(?i)error.*authoriz")
        succeeds("abort id", "begin id", "write id plain 0 committed", "commit id")
        harness.eventually(lambda: [each.value() for each in witness.read("plain")], [b"committed"])
        self.assertEqual(list(witness.batches("locks")), [])  # not even a marker


class Java(Confluent):
    """It uses the second protocol of transactions, in which a produce adds its partition."""
    DRIVER = ("java", "streams")


if __name__ == "__main__":
    harness.main()
