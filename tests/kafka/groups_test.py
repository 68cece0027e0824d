#!/usr/bin/env python3
"""Consumer groups and committed offsets, with librdkafka in each group protocol, beside members that use gRPC."""

import confluent_kafka
import confluent_kafka.admin
import harness
import kafka
from confluent_kafka import ConsumerGroupTopicPartitions, KafkaError, KafkaException, TopicPartition

PARTITIONS = 4
EAGER = {"heartbeat.interval.ms": 100}
COOPERATIVE = {**EAGER, "partition.assignment.strategy": "cooperative-sticky"}
CONSUMER = {"group.protocol": "consumer"}


class Member(confluent_kafka.Consumer):
    def __init__(self, settings):
        self.errors, self.revoked = [], []
        super().__init__({"enable.auto.commit": False, "log_level": 0, "error_cb": self.errors.append, **settings})

    def step(self):
        if (message := self.poll(0)) is not None and message.error():
            self.errors.append(message.error())

    def partitions(self):
        return sorted(each.partition for each in self.assignment())


class GroupTest(harness.ClusterTest):
    """Each test has a topic and a group of its own name."""

    def setUp(self):
        self.needs_catamaran()
        self.name = self.id().rsplit(".", 1)[1]
        self.cluster.run("topic", "create", self.name, "--partitions", PARTITIONS)
        self.settings = {"bootstrap.servers": self.cluster.bootstrap, "log_level": 0}
        self.admin = confluent_kafka.admin.AdminClient(self.settings)
        self.addCleanup(delattr, self, "admin")

    def consumer(self, settings):
        member = Member({**self.settings, "group.id": self.name, **settings})
        self.addCleanup(member.close)
        return member

    def join(self, settings, topic=None):
        member = self.consumer(settings)
        member.subscribe([topic or self.name], on_revoke=lambda _, lost: member.revoked.extend(lost))
        return member

    def settle(self, *members):
        def is_even():
            for member in members:
                member.step()
            held = [index for member in members for index in member.partitions()]
            self.assertEqual(len(held), len(set(held)), "two members have one partition")
            return all(len(member.partitions()) == PARTITIONS // len(members) for member in members)
        harness.wait_for("an even assignment", is_even)

    def commit(self, member, offset, partition=0, **more):
        member.commit(offsets=[TopicPartition(self.name, partition, offset, **more)], asynchronous=False)

    def describe(self):
        return self.admin.describe_consumer_groups([self.name])[self.name].result()

    def by_grpc(self, group):
        return self.cluster.ask("group", "describe", group)["groups"][0]

    def assert_fails(self, code, function, *arguments, **more):
        with self.assertRaises(KafkaException) as raised:
            function(*arguments, **more)
        self.assertEqual(raised.exception.args[0].code(), code)
        return raised.exception.args[0].str()

    def assert_is_refused(self, settings):
        member = self.join(settings)
        harness.wait_for("an error", lambda: member.step() or member.errors)
        self.assertIn("Inconsistent group protocol", member.errors[0].str())
        member.close()


class OneBrokerTest(GroupTest):
    def share(self, settings, revoked):
        first = self.join(settings)
        self.settle(first)
        second = self.join(settings)
        self.settle(first, second)
        self.assertEqual(len(first.revoked), revoked)
        held = {member.memberid(): member.partitions() for member in (first, second)}
        harness.eventually(lambda: {member["member_id"]: [each["partition"] for each in member["owned"]]
                                    for member in self.by_grpc(self.name)["members"]}, held)
        self.assertEqual({member.member_id: sorted(each.partition for each in member.assignment.topic_partitions)
                          for member in self.describe().members}, held)
        table = self.cluster.run("group", "describe", self.name)
        self.assertIn(first.memberid().removeprefix("rdkafka-")[:8], table)
        self.commit(first, 0)
        self.assert_fails(KafkaError.UNKNOWN_MEMBER_ID, self.commit, self.consumer({}), 1)
        self.assert_fails(KafkaError.NON_EMPTY_GROUP, self.admin.delete_consumer_groups([self.name])[self.name].result)
        first.close()
        self.settle(second)
        second.close()
        harness.eventually(lambda: self.describe().state.name, "EMPTY")
        self.admin.delete_consumer_groups([self.name])[self.name].result()
        self.assertEqual(self.describe().state.name, "DEAD")

    def test_eager(self):
        self.share(EAGER, PARTITIONS)

    def test_cooperative(self):
        self.share(COOPERATIVE, PARTITIONS // 2)

    def test_consumer_protocol(self):
        self.share(CONSUMER, PARTITIONS // 2)

    def test_a_recreated_topic_is_read_from_its_start(self):
        member = self.join({**CONSUMER, "auto.offset.reset": "earliest"})
        values = []

        def has_read(value):
            if (message := member.poll(0)) is not None and not message.error():
                values.append(message.value())
            return value in values

        self.cluster.run("produce", self.name, "--partition", 0, stdin="old\n")
        harness.wait_for("the old record", lambda: has_read(b"old"))
        self.cluster.run("topic", "delete", self.name, "--yes")
        self.cluster.run("topic", "create", self.name, "--partitions", PARTITIONS)
        self.cluster.run("produce", self.name, "--partition", 0, stdin="first\nsecond\n")
        harness.wait_for("the first new record", lambda: has_read(b"first"))

    def test_static_members(self):
        for protocol, settings in (("classic", EAGER), ("consumer", CONSUMER)):
            both = [{**settings, "group.id": protocol, "group.instance.id": name} for name in "ab"]
            first, second = (self.join(each, "^test_static.*") for each in both)
            self.settle(first, second)
            second.revoked.clear()
            first.close()
            self.settle(self.join(both[0], "^test_static.*"), second)
            self.assertEqual(second.revoked, [])

    def test_offsets_without_members(self):
        group = "any name: ü/1"
        consumer = self.consumer({"group.id": group})
        self.commit(consumer, 7, metadata="größe", leader_epoch=3)
        self.assert_fails(KafkaError.OFFSET_METADATA_TOO_LARGE, self.commit, consumer, 8, metadata="x" * 4097)
        self.assert_fails(KafkaError.INVALID_GROUP_ID, self.commit, self.consumer({"group.id": "x" * 300}), 8)
        stored, *others = consumer.committed([TopicPartition(self.name, index) for index in (0, 1, PARTITIONS)])
        self.assertEqual((stored.offset, stored.metadata, stored.leader_epoch), (7, "größe", 3))
        self.assertEqual([each.offset for each in others], [confluent_kafka.OFFSET_INVALID] * 2)
        listed = self.admin.list_consumer_group_offsets([ConsumerGroupTopicPartitions(group)])[group].result()
        self.assertEqual([each.offset for each in listed.topic_partitions], [7])
        self.assertEqual(self.by_grpc(group)["offsets"][0]["offset"], 7)
        self.assertIn(group, self.cluster.run("group", "list"))

    def test_versions_of_kafka_2_1(self):
        self.cluster.run("produce", self.name, stdin="one\n")
        consumer = kafka.KafkaConsumer(self.name, group_id=self.name, bootstrap_servers=self.cluster.bootstrap,
                                       api_version=(2, 1), auto_offset_reset="earliest")
        self.addCleanup(consumer.close)
        [partition] = harness.wait_for("the record", lambda: consumer.poll(1000))
        consumer.commit()
        self.assertEqual(consumer.committed(partition), 1)

    def test_kafkas_protocols_share_a_group(self):
        for classic in (EAGER, COOPERATIVE):
            first = self.join(classic)
            self.settle(first)
            second = self.join(CONSUMER)
            self.settle(first, second)
            self.assertEqual(self.describe().type.name, "CONSUMER")
            self.commit(first, 0, first.partitions()[0])
            second.close()
            harness.eventually(lambda one=first: one.step() or self.describe().type.name, "CLASSIC")
            self.settle(first)
            self.assertEqual(first.errors + second.errors, [])
            first.close()

    def test_grpc_and_kafka_take_turns(self):
        for settings, name in ((EAGER, "classic"), (CONSUMER, "consumer")):
            member = self.join(settings)
            self.settle(member)
            with self.assertRaisesRegex(AssertionError, f"use Kafka's {name} protocol"):
                self.cluster.run("consume", self.name, "--group", self.name)
            member.close()
            harness.eventually(lambda: self.describe().state.name, "EMPTY")
        self.start("grpc", [harness.options.build / "client/cli/catamaran", "--brokers", self.cluster.brokers[0].client,
                            "consume", self.name, "--group", self.name])
        harness.eventually(lambda: [len(each.assignment.topic_partitions) for each in self.describe().members],
                           [PARTITIONS])
        listed = self.admin.list_consumer_groups(types={confluent_kafka.ConsumerGroupType.CONSUMER}).result()
        self.assertIn(self.name, [each.group_id for each in listed.valid])
        self.assert_is_refused(EAGER)
        self.assert_is_refused(CONSUMER)

    def test_a_second_producer_of_a_transactional_id_fences_the_first(self):
        first, second = (confluent_kafka.Producer({**self.settings, "transactional.id": self.name}) for _ in range(2))
        first.init_transactions()
        second.init_transactions()
        first.begin_transaction()
        self.assert_fails(KafkaError._FENCED, first.send_offsets_to_transaction, [TopicPartition(self.name, 0, 1)],
                          self.consumer(EAGER).consumer_group_metadata())


class FailoverTest(GroupTest):
    BROKERS = 3

    def survive(self, settings):
        member = self.join(settings)
        self.settle(member)
        self.cluster.wait_until_healthy()
        before = self.by_grpc(self.name)
        coordinator = self.cluster.brokers[before["coordinator_broker_id"] - 1]
        coordinator.kill()

        def commits():
            try:
                self.commit(member, 5)
            except KafkaException:
                return member.step()
            return True
        harness.wait_for("a commit", commits)
        after = self.by_grpc(self.name)
        self.assertEqual((after["group_epoch"], after["offsets"][0]["offset"]), (before["group_epoch"], 5))
        self.assertEqual(member.revoked, [])
        self.settle(member, self.join(settings))
        coordinator.start()
        self.cluster.wait_until_healthy()

    def test_classic(self):
        self.survive(EAGER)

    def test_consumer_protocol(self):
        self.survive(CONSUMER)


if __name__ == "__main__":
    harness.main()
