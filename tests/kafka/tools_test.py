"""Kafka's own command-line tools do their work on three brokers."""

import json
import re
import time

import confluent_kafka

import harness
import programs
from harness import eventually
from tools import ToolsTest

GROUPS = "consumer.group.ConsumerGroupCommand"
REASSIGN = "reassign.ReassignPartitionsCommand"


class Tools(ToolsTest):
    def setUp(self):
        self.topic = self.id().rpartition(".")[2].replace("_", "-")

    def file(self, **content):
        file = self.cluster.directory / f"{self.topic}.json"
        file.write_text(json.dumps({"version": 1, **content}))
        return file

    def fill(self):
        """Creates the topic with 20 records, 10 ms apart. Returns the time of the first."""
        start = int(time.time() - 60) * 1000
        self.witness.create(self.topic)
        self.witness.write(self.topic, [{"value": "v" * 100, "timestamp": start + 10 * n} for n in range(20)])
        return start

    def test_topics(self):
        topic, size = f"--topic {self.topic}", self.cluster.size
        create = f"--create {topic} --partitions 2 --replication-factor {size} --config cleanup.policy=compact"
        self.assertIn("Created topic", self.tool("TopicCommand", create))
        self.witness.wait_until_known(self.topic)
        self.assertIn("already exists", self.tool("TopicCommand", create, refused=True))
        self.tool("TopicCommand", f"{create} --if-not-exists")
        self.assertIn("InvalidReplicationFactor",
                      self.tool("TopicCommand", "--create --topic wide --replication-factor 4", refused=True))
        self.assertIn("InvalidRequest", self.tool("TopicCommand", "--create --topic __cluster_metadata", refused=True))
        self.assertIn(self.topic, self.tool("TopicCommand", "--list").split())
        described = self.tool("TopicCommand", f"--describe {topic}")
        self.assertRegex(described, rf"PartitionCount: 2\s+ReplicationFactor: {size}\s.*cleanup.policy=compact")
        self.assertRegex(described, rf"Partition: 1\s+Leader: \d\s+Replicas: \S+\s+Isr: (\d,?){{{size}}}\s")
        self.assertEqual(self.tool("TopicCommand", f"--describe {topic} --under-replicated-partitions"), "")
        self.tool("TopicCommand", f"--alter {topic} --partitions 4")
        self.wait_for_output("TopicCommand", f"--describe {topic}", "PartitionCount: 4")
        self.tool("TopicCommand", f"--delete {topic}")
        eventually(lambda: self.witness.partitions(self.topic), {})

    def test_configs(self):
        self.witness.create(self.topic)
        topic = f"--entity-type topics --entity-name {self.topic}"
        self.tool("ConfigCommand", f"{topic} --alter --add-config retention.ms=1234567,cleanup.policy=[compact,delete]")
        self.wait_for_output("ConfigCommand", f"{topic} --describe", "retention.ms=1234567")
        self.tool("ConfigCommand", f"{topic} --alter --delete-config retention.ms")
        self.wait_for_output("ConfigCommand", f"{topic} --describe --all",
                             f" retention.ms={harness.default_retention_ms()}")
        self.assertIn("cleanup.policy=compact,delete", self.tool("ConfigCommand", "--entity-type topics --describe"))
        self.assertIn("InvalidConfiguration",
                      self.tool("ConfigCommand", f"{topic} --alter --add-config no.such=1", refused=True))
        self.assertIn("auto.create.topics.enable=true",
                      self.tool("ConfigCommand", "--entity-type brokers --entity-name 1 --describe --all"))
        self.tool("ConfigCommand", "--entity-type brokers --describe")

    def test_configs_that_only_kafka_has(self) -> None:
        self.needs_catamaran()
        for name in ("log.cleaner.threads", "max.connections.per.ip"):
            alter = f"--entity-type brokers --entity-default --alter --add-config {name}=2"
            self.assertRegex(self.tool("ConfigCommand", alter, refused=True), f"InvalidConfiguration.*{name}")

    def test_configs_of_a_group(self):
        group, name = "--entity-type groups --entity-name patient", "consumer.session.timeout.ms"
        self.tool("ConfigCommand", f"{group} --alter --add-config {name}=50000")
        self.wait_for_output("ConfigCommand", f"{group} --describe", f"{name}=50000")
        self.wait_for_output("ConfigCommand", "--entity-type groups --describe", rf"patient.*\s+{name}=50000")
        self.assertIn("InvalidConfiguration",
                      self.tool("ConfigCommand", f"{group} --alter --add-config {name}=soon", refused=True))
        self.tool("ConfigCommand", f"{group} --alter --delete-config {name}")
        self.wait_for_output("ConfigCommand", f"{group} --describe --all", f" {name}=45000")

    def test_groups(self):
        self.fill()
        for protocol in ("classic", "consumer"):
            name = f"{protocol}-readers"
            group, topic = f"--group {name}", f"--topic {self.topic}"
            member = self.start("member", [*programs.driver("python", "confluent", protocol), self.cluster.bootstrap,
                                           name, self.topic])
            member.wait_for("all records", lambda: len(programs.values_of(member)) == 20)
            self.wait_for_output(GROUPS, f"--describe {group}",
                                 rf"{self.topic} +0 +20 +20 +0 +\S+ +/127.0.0.1 +rdkafka")
            self.assertRegex(self.tool(GROUPS, "--list --state --type"), rf"{name} +{protocol.title()} +Stable")
            self.assertRegex(self.tool(GROUPS, f"--describe {group} --state"), r"(range|uniform) +Stable +1")
            self.assertIn(f"{self.topic}:0", self.tool(GROUPS, f"--describe {group} --members --verbose"))
            self.assertIn("GroupNotEmpty", self.tool(GROUPS, f"--delete {group}", refused=True))
            member.finish()
            self.tool(GROUPS, f"--reset-offsets {group} {topic} --shift-by -5 --execute")
            self.assertRegex(self.tool(GROUPS, f"--describe {group}"), rf"{self.topic} +0 +15 +20 +5 ")
            self.tool(GROUPS, f"--delete {group}")
            self.assertNotIn(name, self.tool(GROUPS, "--list"))
            self.tool(GROUPS, f"--reset-offsets {group} {topic} --to-latest --execute")
            self.assertEqual(self.witness.committed(name, self.topic), [20])
            self.tool(GROUPS, f"--delete-offsets {group} {topic}")
            self.assertEqual(self.witness.committed(name, self.topic), [])

    def test_group_of_grpc(self):
        self.needs_catamaran()
        self.fill()
        consume = ("consume", self.topic, "--group", "native", "--format", r"%o\n", "--num")
        self.cluster.run(*consume, 8)
        self.assertIn("native", self.tool(GROUPS, "--list").split())
        self.assertRegex(self.tool(GROUPS, "--describe --group native"), rf"{self.topic} +0 +8 +20 +12 ")
        self.tool(GROUPS, "--reset-offsets --group native --all-topics --to-offset 3 --execute")
        self.assertEqual(self.cluster.run(*consume, 1), "3\n")

    def test_offsets(self):
        start = self.fill()
        for when, offset in {"earliest": 0, "latest": 20, "max-timestamp": 19, start + 65: 7}.items():
            self.assertEqual(self.tool("GetOffsetShell", f"--topic {self.topic} --time {when}"),
                             f"{self.topic}:0:{offset}\n")
        # The next offset to upload. The tool leaves out a partition that has none.
        self.assertEqual(self.tool("GetOffsetShell", f"--topic {self.topic} --time -6"), "")

    def test_delete_records(self):
        self.fill()
        file = self.file(partitions=[{"topic": self.topic, "partition": 0, "offset": 12}])
        self.assertIn("low_watermark: 12", self.tool("DeleteRecordsCommand", f"--offset-json-file {file}"))
        self.assertEqual([record.offset() for record in self.witness.read(self.topic)], list(range(12, 20)))

    def test_reassignment(self):
        self.needs_catamaran()
        self.tool("TopicCommand", f"--create --topic {self.topic} --replica-assignment 1:2")
        self.witness.wait_until_known(self.topic)
        self.witness.write(self.topic, [{"value": "v"}] * 20)
        file = self.file(topics=[{"topic": self.topic}])
        proposal = self.tool(REASSIGN, f"--generate --topics-to-move-json-file {file} --broker-list 2,3")
        file.write_text(proposal.split()[-1])
        plan = f"--reassignment-json-file {file}"
        self.assertIn("Successfully started", self.tool(REASSIGN, f"--execute {plan} --throttle 10000000"))
        throttled = "leader.replication.throttled.replicas"
        eventually(lambda: self.witness.setting(self.topic, throttled), "0:1,0:2")
        self.wait_for_output(REASSIGN, "--list", "No partition reassignments found")
        self.wait_for_output(REASSIGN, f"--verify {plan}", r"(?s)is completed.*Clearing broker-level throttles")
        eventually(lambda: self.witness.setting(self.topic, throttled), "")
        eventually(lambda: sorted(self.witness.partitions(self.topic)[0].replicas), [2, 3])
        self.assertEqual(len(self.witness.read(self.topic)), 20)

    def test_reassignment_that_keeps_the_replication_factor(self) -> None:
        self.needs_catamaran()
        self.tool("TopicCommand", f"--create --topic {self.topic} --replica-assignment 1:2")
        self.witness.wait_until_known(self.topic)

        def move(replicas: list[int], refused: bool) -> str:
            file = self.file(partitions=[{"topic": self.topic, "partition": 0, "replicas": replicas}])
            return self.tool(REASSIGN, f"--execute --additional --reassignment-json-file {file} "
                             "--disallow-replication-factor-change", refused=refused)

        self.assertIn("would change from 2 to 3", move([1, 2, 3], refused=True))
        self.assertIn("Successfully started", move([2, 3], refused=False))
        eventually(lambda: self.witness.partitions(self.topic)[0].replicas, [2, 3])

    def test_replica_verification(self) -> None:
        self.fill()
        tool = self.start("verification", programs.java(
            programs.KAFKA_VERSION, "org.apache.kafka.tools.ReplicaVerificationTool", "--broker-list",
            self.cluster.bootstrap, "--topics-include", self.topic, "--time", "-2", "--report-interval-ms", "0"))
        # A replica that doesn't answer would have a lag of 21.
        tool.wait_for("a report", lambda: any("max lag is 0 " in line for line in tool.lines()))
        self.assertNotIn("doesn't match", "\n".join(tool.lines()))

    def test_leader_election(self):
        self.needs_catamaran()
        self.fill()
        replicas = self.witness.partitions(self.topic)[0].replicas[::-1]
        file = self.file(partitions=[{"topic": self.topic, "partition": 0, "replicas": replicas}])
        self.tool(REASSIGN, f"--execute --reassignment-json-file {file}")
        eventually(lambda: self.witness.partitions(self.topic)[0].replicas, replicas)
        self.assertRegex(
            self.tool("LeaderElectionCommand", f"--election-type preferred --topic {self.topic} --partition 0"),
            "Successfully completed|already elected")
        eventually(lambda: self.witness.partitions(self.topic)[0].leader, replicas[0])

    def test_log_directories(self):
        self.fill()

        def replicas():
            brokers = json.loads(self.tool("LogDirsCommand", f"--describe --topic-list {self.topic}").splitlines()[-1])
            return [(each["partition"], each["size"] > 2000)
                    for broker in brokers["brokers"] for each in broker["logDirs"][0]["partitions"]]

        eventually(replicas, [(f"{self.topic}-0", True)] * self.cluster.size)

    def test_cluster(self):
        self.assertRegex(self.tool("ClusterTool", command=["cluster-id"]), r"Cluster ID: \S{22}")
        self.assertRegex(self.tool("MetadataQuorumCommand", "describe --status"), r"LeaderId:\s+[123]\n")
        self.assertEqual(self.tool("BrokerApiVersionsCommand").count("Produce(0): 0 to"), self.cluster.size)

    def test_features(self) -> None:
        self.needs_catamaran()
        described = self.tool("FeatureCommand", "describe")
        self.assertRegex(described, r"metadata.version .*FinalizedVersionLevel: 4.2-IV1 ")
        self.assertRegex(described, r"group.version .*FinalizedVersionLevel: 1 ")
        self.assertIn("was upgraded to 1", self.tool("FeatureCommand", "upgrade --feature group.version=1"))
        self.assertIn("finalize-upgrade", self.tool("FeatureCommand", "upgrade --release-version 4.4", refused=True))

    def test_what_is_not_offered(self) -> None:
        self.needs_catamaran()
        self.assertIn("catamaran broker decommission", self.tool("ClusterTool", "--id 3", ["unregister"], refused=True))
        voter = "remove-controller --controller-id 3 --controller-directory-id AAAAAAAAAAAAAAAAAAAABQ"
        self.assertIn("catamaran quorum remove", self.tool("MetadataQuorumCommand", voter, refused=True))
        settings = self.cluster.directory / "empty.properties"
        settings.touch()
        self.assertIn("DelegationTokenDisabled",
                      self.tool("DelegationTokenCommand", f"--describe --command-config {settings}", refused=True))

    def test_performance(self):
        self.witness.create(self.topic, 3)
        records = f"--topic {self.topic} --num-records 20000"
        self.tool("ProducerPerformance", f"{records} --record-size 100 --throughput -1 --command-property acks=all")
        self.assertEqual(len(self.witness.read(self.topic)), 20000)
        head, row = (line.split(", ") for line in
                     self.tool("ConsumerPerformance", f"{records} --timeout 60000").splitlines() if line[:1] != "[")
        self.assertEqual(row[head.index("data.consumed.in.nMsg")], "20000")

    def test_a_transaction(self):
        arguments = f"--topic {self.topic} --num-records 1 --record-size 1 --throughput -1 --transactional-id t"
        self.assertIn("1 records sent", self.tool("ProducerPerformance", arguments))

    def transactions(self, arguments):
        return self.tool("TransactionsCommand", arguments)

    def open_transaction(self):
        """After the 20 records of fill(). Its id is the topic's name."""
        self.fill()
        producer = confluent_kafka.Producer({"bootstrap.servers": self.cluster.bootstrap, "log_level": 0,
                                             "transactional.id": self.topic, "transaction.timeout.ms": 900000})
        producer.init_transactions()
        producer.begin_transaction()
        producer.produce(self.topic, "undecided")
        producer.flush()
        return producer

    def assert_aborted(self, producer):
        self.witness.write(self.topic, [{"value": "later"}])
        eventually(lambda: [each.value() for each in self.witness.read(self.topic)[20:]], [b"later"])
        self.assertRaisesRegex(confluent_kafka.KafkaException, "(?i)fenced", producer.commit_transaction)

    def test_shows_transactions(self):
        producer = self.open_transaction()
        partition = f"--topic {self.topic} --partition 0"
        coordinator = self.witness.coordinator(self.topic)
        listed = re.search(rf"{self.topic}\s+{coordinator}\s+(\d+)\s+Ongoing", self.transactions("list"))
        self.assertTrue(listed)
        self.assertRegex(self.transactions(f"describe --transactional-id {self.topic}"),
                         rf"{coordinator}\s+{self.topic}\s+{listed[1]}\s+0\s+Ongoing\s+900000\s.*{self.topic}-0")
        self.assertRegex(self.transactions(f"describe-producers {partition}"), rf"(?m)^{listed[1]}\s+0\s.*\s20\s*$")
        # With no time allowed, the tool asks the coordinator about every open transaction.
        _head, *hanging = self.transactions(f"find-hanging {partition} --max-transaction-timeout 0").splitlines()
        self.assertEqual(hanging, [])
        for broker in self.witness.partitions(self.topic)[0].replicas:  # also the followers
            self.wait_for_output("TransactionsCommand", f"describe-producers {partition} --broker-id {broker}",
                                 rf"(?m)^{listed[1]}\s+0\s.*\s20\s*$")
            _head, *hanging = self.transactions(
                f"find-hanging --broker-id {broker} --max-transaction-timeout 0").splitlines()
            self.assertEqual(hanging, [])
        producer.commit_transaction()
        self.wait_for_output("TransactionsCommand", "list", rf"{self.topic}\s.*CompleteCommit")
        self.assertRegex(self.transactions(f"describe-producers {partition}"), rf"(?m)^{listed[1]}\s.*\sNone\s*$")

    def test_aborts_a_transaction(self):
        self.needs_catamaran()  # Kafka aborts it only in the partition, and doesn't fence
        producer = self.open_transaction()
        self.transactions(f"abort --topic {self.topic} --partition 0 --start-offset 20")
        self.assert_aborted(producer)

    def test_terminates_a_transaction(self):
        producer = self.open_transaction()
        self.transactions(f"forceTerminateTransaction --transactionalId {self.topic}")
        self.assert_aborted(producer)

    def test_client_compatibility(self):
        features = ("offsets-for-times", "cluster-id", "create-topics", "describe-acls", "describe-configs",
                    "idempotent-producer")
        self.assertIn("SUCCESS", self.tool(
            "ClientCompatibilityTest",
            f"--topic {self.topic} --num-cluster-nodes {self.cluster.size} --expect-record-too-large-exception False " +
            " ".join(f"--{feature}-supported True" for feature in features)))


if __name__ == "__main__":
    harness.main()
