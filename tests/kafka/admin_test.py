#!/usr/bin/env python3
"""Kafka's APIs for administration, with the admin clients of confluent-kafka and kafka-python."""

import concurrent.futures
import contextlib
import json
import urllib.request

import confluent_kafka
import kafka
from confluent_kafka import KafkaError, admin

import harness

MAX_LONG = str(2**63 - 1)
SET, DELETE, APPEND, SUBTRACT = admin.AlterConfigOpType
SOURCE = admin.ConfigSource


def only(futures):
    (future,) = futures.values()
    return future.result()


class AdminTest(harness.ClusterTest):
    BROKERS = 3

    def setUp(self):
        self.needs_catamaran()
        self.admin = admin.AdminClient({"bootstrap.servers": self.cluster.bootstrap, "log_level": 0})
        self.topic = self.id().rsplit(".", 1)[1]

    def tearDown(self):
        del self.admin

    def python_admin(self):
        client = kafka.KafkaAdminClient(bootstrap_servers=self.cluster.bootstrap)
        return self.enterContext(contextlib.closing(client))

    @contextlib.contextmanager
    def fails(self, code):
        with self.assertRaises(confluent_kafka.KafkaException) as caught:
            yield
        self.assertEqual(caught.exception.args[0].code(), code, caught.exception)

    def create(self, partitions=1, **more):
        only(self.admin.create_topics([admin.NewTopic(self.topic, partitions, **more)]))

    def resource(self, broker, **more):
        return admin.ConfigResource(*(("topic", self.topic) if broker is None else ("broker", str(broker))), **more)

    def settings(self, broker=None, through=1):
        return only(self.admin.describe_configs([self.resource(broker)], broker=broker or through))

    def alter(self, operation, name, value=None, broker=None, through=1, **more):
        entry = admin.ConfigEntry(name, value, incremental_operation=operation)
        resource = self.resource(broker, incremental_configs=[entry])
        only(self.admin.incremental_alter_configs([resource], broker=broker or through, **more))

    def partitions(self):
        return self.python_admin().describe_topic_partitions([self.topic])["topics"][0]["partitions"]

    def elect(self, kind, *indexes):
        asked = [confluent_kafka.TopicPartition(self.topic, index) for index in indexes]
        results = self.admin.elect_leaders(confluent_kafka.ElectionType[kind], asked).result()
        return [results[partition] and results[partition].code() for partition in asked]


class HealthyClusterTest(AdminTest):
    FLAGS = {"topic.segment.ms": 3600000, "cluster.leader_rebalance_interval_ms": 0}

    def assert_durability(self, durability, flush_messages):
        for node in (1, 2, 3):  # then all brokers have the change
            self.assertEqual(self.settings(through=node)["flush.messages"].value, flush_messages)
        self.assertRegex(self.cluster.run("topic", "describe", self.topic, "-o", "wide"), rf"durability\s+{durability}")

    def test_each_new_topic_has_its_own_result(self):
        self.create()
        cases = [
            (admin.NewTopic("fine"), None),
            (admin.NewTopic(self.topic), KafkaError.TOPIC_ALREADY_EXISTS),
            (admin.NewTopic("a b"), KafkaError.TOPIC_EXCEPTION),
            (admin.NewTopic("no-partitions", 0), KafkaError.INVALID_PARTITIONS),
            (admin.NewTopic("too-wide", 10001), KafkaError.INVALID_PARTITIONS),
            (admin.NewTopic("too-safe", 1, 4), KafkaError.INVALID_REPLICATION_FACTOR),
            (admin.NewTopic("nowhere", 1, replica_assignment=[[9]]), KafkaError.INVALID_REPLICA_ASSIGNMENT),
            (admin.NewTopic("misspelled", config={"retention.mss": "1"}), KafkaError.INVALID_CONFIG),
        ]
        futures = self.admin.create_topics([topic for topic, _ in cases])
        for topic, code in cases:
            error = futures[topic.topic].exception()
            self.assertEqual(error and error.args[0].code(), code, topic.topic)

    def test_validates_more_topics_than_the_controller_queues(self):
        topics = [admin.NewTopic(f"{self.topic}{number or ''}") for number in range(1500)]
        for future in self.admin.create_topics(topics, validate_only=True).values():
            future.result()
        with self.fails(KafkaError.UNKNOWN_TOPIC_OR_PART):
            self.settings()

    def test_grows_and_deletes_a_topic(self):
        self.create(replica_assignment=[[2, 1]])
        with self.fails(KafkaError.INVALID_PARTITIONS):
            only(self.admin.create_partitions([admin.NewPartitions(self.topic, 1)]))
        with self.fails(KafkaError.INVALID_REPLICA_ASSIGNMENT):
            only(self.admin.create_partitions([admin.NewPartitions(self.topic, 2, [[3]])]))
        only(self.admin.create_partitions([admin.NewPartitions(self.topic, 2, [[3, 2]])]))
        self.assertEqual([partition["replica_nodes"] for partition in self.partitions()], [[2, 1], [3, 2]])
        client = self.python_admin()
        topic_id = client.describe_topic_partitions([self.topic])["topics"][0]["topic_id"]
        client.delete_topics([topic_id])
        with self.fails(KafkaError.UNKNOWN_TOPIC_OR_PART):
            only(self.admin.delete_topics([self.topic]))
        self.create()
        self.assertRaises(kafka.errors.UnknownTopicIdError, client.delete_topics, [topic_id])
        only(self.admin.delete_topics([self.topic]))

    def test_describes_partitions_in_pages(self):
        client = self.python_admin()
        for name, count in {"a": 3, "b": 1, "c": 2}.items():
            only(self.admin.create_topics([admin.NewTopic(name, count)]))
        cursor = None
        for expected in (["a0", "a1"], ["a2", "b0"], ["c0", "c1"]):
            page = client.describe_topic_partitions(["c", "b", "a"], 2, cursor)
            self.assertEqual([f"{topic['name']}{partition['partition_index']}"
                              for topic in page["topics"] for partition in topic["partitions"]], expected)
            cursor = page["next_cursor"]
        self.assertIsNone(cursor)

    def test_keeps_the_settings_of_kafka(self):
        config = {"compression.type": "zstd", "max.message.bytes": "104857600", "cleanup.policy": "",
                  "remote.storage.enable": "true", "retention.bytes": "-5", "remote.copy.lag.ms": "7",
                  "message.format.version": "2.8", "min.insync.replicas": "3"}
        self.create(config={**config, "preallocate": " TRUE", "durability": "async"})
        settings = self.settings()
        own = {name: entry.value for name, entry in settings.items()
               if SOURCE(entry.source) == SOURCE.DYNAMIC_TOPIC_CONFIG}
        self.assertEqual(own, {**config, "preallocate": "true"})
        self.assertFalse({"durability", "message.downconversion.enable"} & settings.keys(), "Kafka rejects these")
        self.assertEqual(SOURCE(settings["segment.ms"].source), SOURCE.STATIC_BROKER_CONFIG)
        self.assertIn("log.roll.ms", settings["segment.ms"].synonyms)
        self.cluster.run("produce", self.topic, stdin="one\n")

    def test_flush_messages_never_weakens_the_durability(self):
        self.create(config={"flush.messages": "100"})
        self.assert_durability("sync", "100")
        self.alter(DELETE, "flush.messages")
        self.assert_durability("sync", "1")
        self.alter(SET, "flush.messages", "1")
        self.alter(SET, "durability", "async")
        self.assert_durability("async", MAX_LONG)
        self.alter(DELETE, "flush.messages")  # as MirrorMaker does with all defaults
        self.assert_durability("async", MAX_LONG)
        self.alter(SET, "flush.messages", "1")
        self.assert_durability("sync", "1")

    def test_replacing_all_settings_keeps_a_topic_safe(self):
        self.create(config={"retention.ms": "5"})
        with self.assertWarns(DeprecationWarning):
            only(self.admin.alter_configs([self.resource(None, set_config={"retention.bytes": "9"})]))
            values = {name: entry.value for name, entry in self.settings().items()}
            only(self.admin.alter_configs([self.resource(None, set_config=values)]))
        self.assertEqual([values["retention.ms"], values["retention.bytes"], values["min.insync.replicas"]],
                         [harness.default_retention_ms(), "9", "2"])
        self.assert_durability("sync", "1")

    def test_edits_lists(self):
        self.create()
        self.alter(APPEND, "cleanup.policy", "compact,compact")
        self.alter(SET, "cleanup.policy", "delete", validate_only=True)
        self.assertEqual(self.settings()["cleanup.policy"].value, "delete,compact")
        self.alter(SUBTRACT, "cleanup.policy", "delete")
        self.assertEqual(self.settings()["cleanup.policy"].value, "compact")
        with self.fails(KafkaError.INVALID_CONFIG):
            self.alter(APPEND, "retention.ms", "1")
        name = "leader.replication.throttled.replicas"
        with concurrent.futures.ThreadPoolExecutor(9) as pool:
            list(pool.map(lambda i: self.alter(APPEND, name, f"{i}:1", through=1 + i % 3), range(9)))
        self.assertCountEqual(self.settings()[name].value.split(","), [f"{i}:1" for i in range(9)])

    def test_a_change_shows_at_once_on_other_brokers(self):
        self.create()
        for i in range(30):
            self.alter(SET, "retention.ms", str(i), through=1 + i % 3)
            self.assertEqual(self.settings(through=1 + (i + 1) % 3)["retention.ms"].value, str(i))

    def test_settings_of_brokers(self):
        self.cluster.run("config", "set", "cluster", "topic.max.message.bytes=2000000")
        expected = {"broker.id": "2", "default.replication.factor": "3", "log.roll.ms": "3600000",
                    "message.max.bytes": "2000000", "log.cleanup.policy": "delete"}
        settings = self.settings(broker=2)
        self.assertEqual({name: settings[name].value for name in expected}, expected)
        for name in ("leader.replication.throttled.rate", "follower.replication.throttled.rate",
                     "replica.alter.log.dirs.io.max.bytes.per.second"):
            self.alter(DELETE, name, broker=2)
            self.alter(SET, name, MAX_LONG, broker=2)
            self.assertEqual(self.settings(broker=2)[name].value, MAX_LONG)
            self.alter(DELETE, name, broker=2)
            self.assertNotIn(name, self.settings(broker=2))
        with self.fails(KafkaError.INVALID_CONFIG):
            self.alter(SET, "broker.id", "5", broker=2)

    def test_deletes_records(self):
        def delete_before(offset):
            partition = confluent_kafka.TopicPartition(self.topic, 0, offset)
            return only(self.admin.delete_records([partition])).low_watermark

        self.create()
        self.cluster.run("produce", self.topic, stdin="a\nb\nc\n")
        self.assertEqual(delete_before(2), 2)
        self.assertEqual(len(self.cluster.records(self.topic)), 1)
        with self.fails(KafkaError.OFFSET_OUT_OF_RANGE):
            delete_before(4)
        self.assertEqual(delete_before(confluent_kafka.OFFSET_END), 3)
        self.alter(SET, "cleanup.policy", "compact", through=self.partitions()[0]["leader_id"])
        with self.fails(KafkaError.POLICY_VIOLATION):
            delete_before(3)

    def test_throttles_cancels_and_ends_a_move(self):
        client = self.python_admin()
        partition = kafka.TopicPartition(self.topic, 0)

        def move(replicas):
            return client.alter_partition_reassignments({partition: replicas})[partition]

        self.create(replica_assignment=[[1]])
        self.cluster.run("produce", self.topic, "--compression", "none", stdin=("x" * 100000 + "\n") * 60)
        self.assertIs(move([9]), kafka.errors.InvalidReplicationAssignmentError)
        self.alter(SET, "leader.replication.throttled.rate", "1000", broker=1)
        self.assertIsNone(move([2]))
        self.assertEqual(client.list_partition_reassignments([partition]),
                         {partition: {"replicas": [2, 1], "adding_replicas": [2], "removing_replicas": [1]}})
        self.assertIsNone(move(None))
        self.assertIs(move(None), kafka.errors.NoReassignmentInProgressError)
        harness.eventually(client.list_partition_reassignments, {})
        self.alter(DELETE, "leader.replication.throttled.rate", broker=1)
        self.assertIsNone(move([3, 1]))
        harness.eventually(client.list_partition_reassignments, {})
        self.assertEqual(self.elect("PREFERRED", 0, 1), [None, KafkaError.UNKNOWN_TOPIC_OR_PART])
        self.assertEqual(self.elect("PREFERRED", 0), [KafkaError.ELECTION_NOT_NEEDED])
        self.assertEqual(self.partitions()[0]["leader_id"], 3)
        megabytes = {answer["broker"]: topic["partitions"][0]["partition_size"] // 10**6
                     for answer in client.describe_log_dirs({self.topic: [0]}, [1, 2, 3])
                     for topic in answer["log_dirs"][0]["topics"]}
        self.assertEqual(megabytes, {1: 6, 3: 6})

    def test_describes_cluster_and_quorum(self):
        client = self.python_admin()
        self.assertEqual([f"{broker['host']}:{broker['port']}" for broker in client.describe_cluster()["brokers"]],
                         self.cluster.bootstrap.split(","))
        for _ in range(10):  # a new client asks any broker
            quorum = self.python_admin().describe_metadata_quorum()["topics"][0]["partitions"][0]
            voters = [voter["replica_id"] for voter in quorum["current_voters"] if voter["log_end_offset"] > 0]
            self.assertEqual(voters, [1, 2, 3], quorum)
            self.assertIn(quorum["leader_id"], voters)

    def test_stores_acls_while_permissions_are_off(self):
        self.needs_catamaran()
        acl = ("topic", "cars", "literal", "User:a", "*", "read", "allow")
        only(self.admin.create_acls([admin.AclBinding(*acl)]))
        self.assertEqual(self.admin.describe_acls(admin.AclBindingFilter(*acl)).result(), [admin.AclBinding(*acl)])
        self.assertEqual(only(self.admin.delete_acls([admin.AclBindingFilter(*acl)])), [admin.AclBinding(*acl)])


class MissingBrokerTest(AdminTest):

    def test_a_broker_fails_and_returns_without_the_listener(self):
        self.create(2, replica_assignment=[[3], [1]])
        broker = self.cluster.brokers[2]
        broker.kill()
        harness.eventually(lambda: self.elect("UNCLEAN", 0, 1),
                           [KafkaError.ELIGIBLE_LEADERS_NOT_AVAILABLE, KafkaError.ELECTION_NOT_NEEDED])
        self.assertEqual(self.elect("PREFERRED", 0), [KafkaError.PREFERRED_LEADER_NOT_AVAILABLE])
        broker.start("--listen.kafka=")
        self.assertEqual(self.partitions()[0]["error_code"], KafkaError.LEADER_NOT_AVAILABLE)
        with self.assertRaisesRegex(AssertionError, "Broker 3 has no listener for Kafka"):
            harness.run(harness.options.build / "client/cli/catamaran", "-b", broker.client, "cluster", "health")


class WithoutListenerTest(AdminTest):

    def test_a_broker_without_the_listener_leads_nothing_that_others_can(self):
        self.cluster.brokers[2].stop()
        self.cluster.brokers[2].start("--listen.kafka=")
        self.cluster.run("broker", "check-restart", 3, "--after", "--wait")
        self.cluster.run("topic", "create", self.topic, "--partitions", 6, "--replication-factor", 3)
        self.cluster.run("partition", "elect-leaders")
        described = self.cluster.ask("topic", "describe", self.topic)["topics"][0]["partitions"]
        self.assertEqual({each["leader"] for each in described}, {1, 2})


class OpenTransactionTest(AdminTest):

    def test_a_read_over_http_names_the_transaction_that_it_stops_at(self):
        broker = self.cluster.brokers[0]
        broker.stop()
        broker.console = broker.reserve_address()
        broker.start()
        self.create(replica_assignment=[[2]])
        self.cluster.run("produce", self.topic, "--value", "before")
        producer = confluent_kafka.Producer({"bootstrap.servers": self.cluster.bootstrap, "log_level": 0,
                                             "transactional.id": "bill, ing"})
        producer.init_transactions()
        producer.begin_transaction()
        producer.produce(self.topic, b"inside")
        producer.flush()

        def read(query):
            url = f"http://{broker.console}/api/topics/{self.topic}/records?{query}"
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url) as answer:
                return answer.headers["Catamaran-Open-Transactions"], answer.read().decode()

        self.assertEqual(read("format=value&from=-1"), ("0@1=bill%2c%20ing", "before\n"))
        end = json.loads(read("format=events")[1].rpartition("data: ")[2].splitlines()[0])
        self.assertEqual(end["held"], [{"partition": 0, "offset": 1, "transactional_id": "bill, ing"}])
        self.assertEqual(read("format=value&until=1"), (None, "before\n"))
        self.assertEqual(read("format=value&uncommitted"), (None, "before\ninside\n"))
        producer.commit_transaction()
        harness.eventually(lambda: read("format=value"), (None, "before\ninside\n"))


class NoControllerTest(AdminTest):

    def test_a_topic_that_cannot_be_created_holds_up_no_other(self):
        self.create(replica_assignment=[[1]])
        producer = confluent_kafka.Producer({"bootstrap.servers": self.cluster.brokers[0].kafka, "log_level": 0})
        results = []

        def write():
            producer.produce(self.topic, b"v", on_delivery=lambda error, _: results.append(error))
            return len(results) + 1

        def wait_for_results(count):
            harness.wait_for("an answer", lambda: producer.poll(0) is not None and len(results) == count)

        wait_for_results(write())
        for broker in self.cluster.brokers[1:]:
            broker.kill()
        missing = producer.list_topics("missing", timeout=15).topics["missing"]
        self.assertEqual(missing.error.code(), KafkaError.LEADER_NOT_AVAILABLE)
        producer.produce("missing", b"v")
        wait_for_results(write())
        self.assertEqual(results, [None, None])
        producer.purge()


if __name__ == "__main__":
    harness.main()
