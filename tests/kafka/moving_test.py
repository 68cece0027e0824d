"""Mirrors of Apache Kafka and of another Catamaran follow while brokers are killed. Then the clients move over."""

import collections
import concurrent.futures
import contextlib
import itertools
import json
import re
import shlex
import threading
import unittest

import confluent_kafka as client
from confluent_kafka import admin

import harness
import programs
import streams_test
from harness import WAIT_SECONDS_MAX, eventually, wait_for
from witness import CODECS, Witness, only

import brokers  # isort: skip (harness has made it importable)
import certificates  # isort: skip

COMPACTED = {"cleanup.policy": "compact", "segment.ms": "1000", "min.cleanable.dirty.ratio": "0"}
PARTIAL, UNHEALTHY = 8, 10


def content(witness, topic):
    return [(each.partition(), each.offset(), each.timestamp(), each.key(), each.value(), each.headers())
            for each in witness.read(topic)]


def with_checksum(batch):
    crc = 0xFFFFFFFF
    for byte in batch[21:]:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0x82F63B78 * (crc & 1)
    return batch[:17] + (crc ^ 0xFFFFFFFF).to_bytes(4) + batch[21:]


class Load(contextlib.ExitStack):
    """Writes in rounds, with each codec in turn, and remembers what a reader must find."""

    def __init__(self, settings):
        super().__init__()
        self.rounds, self.plain, self.latest, self.paid = 0, [], {}, []
        self._settings = {**settings, "enable.idempotence": True}
        self._has_ended = threading.Event()
        self._future = self.enter_context(concurrent.futures.ThreadPoolExecutor()).submit(self._run)
        self.callback(self._future.result)
        self.callback(self._has_ended.set)

    def wait_for_rounds(self, count=10):
        goal = self.rounds + count
        wait_for("the load", lambda: self._future.result() if self._future.done() else self.rounds >= goal)

    def _run(self):
        payer = client.Producer({**self._settings, "transactional.id": "payer", "transaction.timeout.ms": 600_000})
        payer.init_transactions()
        for producer in itertools.cycle(client.Producer({**self._settings, "compression.type": one}) for one in CODECS):
            if self._has_ended.is_set():
                return
            values = [f"{self.rounds}-{n}".encode() for n in range(20)]
            for n, value in enumerate(values):
                producer.produce("plain", value, key=value, headers={"n": str(n)})
                key = str((self.rounds * 7 + n * n) % 300).encode()
                self.latest[key] = value if n % 9 else None
                producer.produce("latest", self.latest[key], key=key)
            assert producer.flush(WAIT_SECONDS_MAX) == 0
            self.plain += values
            self._pay(payer, values)
            self.rounds += 1

    def _pay(self, payer, values):
        payer.begin_transaction()
        try:
            for value in values:
                payer.produce("paid", value, key=value)
            payer.flush()
            if self.rounds % 3:
                payer.commit_transaction()
                self.paid += values
                return
        except client.KafkaException as error:
            if not error.args[0].txn_requires_abort():
                raise
        payer.abort_transaction()


class Move(unittest.TestCase):
    def start_target(self, size, login=None, **keys):
        self.target = harness.Cluster(size)
        self.folder = self.target.directory
        for broker in self.target.brokers:
            broker.flags.append(f"--mirror.sources={self.folder}")
        keys["brokers"] = self.source.bootstrap
        (self.folder / "old.toml").write_text("".join(f"{key} = '{value}'\n" for key, value in keys.items()))
        self.enterContext(self.target)
        self.there, self.here = Witness(self.source, login), Witness(self.target)
        self.settings = {"bootstrap.servers": self.source.bootstrap, "log_level": 0, **(login or {})}

    def mirror(self, verb, *words):
        done = brokers.run(self.target.addresses, "mirror", verb, "old", *words, "-o", "json")
        self.assertIn(done.returncode, (0, PARTIAL, UNHEALTHY), done.stderr)
        answer = json.loads(done.stdout)
        self.assertEqual(done.returncode == PARTIAL, verb == "verify" and answer["equal"] and answer["partial"])
        return answer

    def create(self):
        wait_for(lambda: self.mirror("check"), lambda: self.mirror("create")["changed"])

    def expect_description(self, pattern, *words):
        def describe():
            return self.target.run("mirror", "describe", "old", *words)

        wait_for(describe, lambda: re.search(pattern, describe()))

    def promote(self):
        """Does what the command says."""
        def attempt():
            obstacles = self.mirror("promote", "--yes")["obstacles"]
            if command := re.search(f"  {self.TOOL} (.*)", "\n".join(obstacles)):
                self.run_tool(shlex.split(command[1]))
            return obstacles

        self.assertIn("still accepts writes", "".join(wait_for("an obstacle", attempt)))
        eventually(attempt, [])

    def read_as_group(self, settings, count):
        consumer = client.Consumer({**settings, "group.id": "billing", "auto.offset.reset": "earliest"})
        consumer.subscribe(["plain"])
        values = [record.value() for record in consumer.consume(count, WAIT_SECONDS_MAX)]
        consumer.commit(asynchronous=False)
        consumer.close()
        return values

    def follow_through_crashes(self):
        for topic, settings in (("plain", {"retention.ms": "-1"}), ("latest", COMPACTED), ("paid", {})):
            self.there.create(topic, 3, settings)
        with Load(self.settings) as self.load:
            wait_for("holes", lambda: any(record[1] > 0 for record in content(self.there, "latest")[:1]))
            self.create()
            self.expect_description(r"latest +3 +following +\d+ +[^-]")
            for broker in self.target.brokers[:2]:
                self.load.wait_for_rounds()
                broker.kill()
                self.crash_source(broker.node)
                self.load.wait_for_rounds()
                broker.start()
                self.target.wait_until_healthy()
            eventually(lambda: self.mirror("verify")["differences"], [])
        self.billed = self.read_as_group(self.settings, 500)
        with self.assertRaisesRegex(AssertionError, "TOPIC_AUTHORIZATION_FAILED"):
            self.here.write("plain", [{"value": "too early"}])

    def check_moved(self):
        self.assertEqual(self.mirror("verify")["differences"], [])
        for topic, values in (("plain", self.load.plain), ("paid", self.load.paid)):
            copied = content(self.here, topic)
            self.assertTrue(copied == content(self.there, topic), topic)
            self.assertCountEqual([record[4] for record in copied], values)
        self.assertEqual({each.key(): each.value() for each in self.here.read("latest")}, self.load.latest)
        self.assertEqual(self.here.setting("plain", "retention.ms"), "-1")
        self.here.write("plain", [{"value": "new"}])
        rest = self.read_as_group({"bootstrap.servers": self.target.bootstrap}, len(self.load.plain) + 1 - 500)
        self.assertCountEqual(self.billed + rest, [*self.load.plain, b"new"])

    def check_a_loss_and_force(self):
        self.there.create("t")
        self.there.write("t", [{"value": "kept"}])
        self.create()
        eventually(lambda: len(self.here.read("t")), 1)
        self.assertTrue(self.mirror("pause")["changed"])
        for broker in self.target.brokers:  # ends the fetch in flight
            self.assertEqual(broker.stop(), 0)
            broker.start()
        for value in ("lost", "later"):
            self.there.write("t", [{"value": value}])
        administrator = admin.AdminClient(self.settings)
        only(administrator.delete_records([client.TopicPartition("t", 0, 2)]))
        self.mirror("resume")
        self.expect_description("t-0: The source has deleted the offsets 1 to 1", "t")
        self.mirror("resume", "t", "--accept-loss", "--yes")
        eventually(lambda: len(self.here.read("t")), 2)
        only(administrator.delete_topics(["t"]))
        self.there.create("t")
        self.there.write("t", [{"value": "foreign"}] * 9)
        self.expect_description("created another with its name")
        self.assertIn("t can lack what the source got after", self.mirror("promote", "--force", "--yes")["notes"][0])
        self.here.write("t", [{"value": "new"}])
        self.assertEqual([(each.offset(), each.value()) for each in self.here.read("t")],
                         [(0, b"kept"), (2, b"later"), (10**9 + 3, b"new")])


class FromCatamaran(Move):
    TOOL = "catamaran --brokers ..."

    def setUp(self):
        self.source = self.enterContext(harness.Cluster())

    def run_tool(self, words):
        self.source.run(*words)

    def crash_source(self, _node):
        self.source.brokers[0].kill()
        self.source.brokers[0].start()

    def test_move(self):
        self.start_target(3, tls="false")
        self.follow_through_crashes()
        self.promote()
        self.check_moved()
        self.assertTrue(self.mirror("delete", "--yes")["changed"])

    def test_a_loss_and_force(self):
        self.start_target(1, tls="false")
        self.check_a_loss_and_force()

    def test_a_dry_run_names_the_commit_of_a_test_run(self):
        self.start_target(1, tls="false")
        self.there.create("t")
        self.there.write("t", [{"value": "one"}, {"value": "two"}])
        self.there.commit("g", "t", [1])
        self.create()
        eventually(lambda: len(self.here.read("t")), 2)
        self.here.commit("g", "t", [2])
        dry_run = ("promote", "--writers-stopped", "--dry-run")
        self.assertIn("offset 2 in t-0 here, and the source has 1", self.mirror(*dry_run)["obstacles"][0])
        eventually(lambda: self.mirror(*dry_run, "--keep-own")["obstacles"], [])
        self.assertRegex(self.target.run("mirror", *dry_run, "old", "--keep-own"),
                         r"(?s)^Would promote the topics\..*That stays, because of --keep-own")
        self.expect_description(r"t +1 +following")

    def test_a_queue_keeps_the_jobs_that_fail_after_a_failover(self):
        self.start_target(1, tls="false")
        self.there.create("jobs")
        self.there.write("jobs", [{"value": "done"}, {"value": "fails"}])
        self.source.run("queue", "create", "work", "--topic=jobs", "--attempts=1")
        self.source.run("queue", "receive", "work", "--num=1", "--concurrency=1")
        self.create()
        self.expect_description("Copied groups: +1")
        eventually(lambda: self.mirror("promote", "--force", "--yes")["obstacles"], [])
        brokers.run(self.target.addresses, "queue", "receive", "work", "--num=1", "--exec", "false")
        eventually(lambda: [each.value() for each in self.here.read("dlq.work")], [b"fails"])


class FromKafka(streams_test.Posts, Move):
    TOOL = "kafka-acls.sh ..."
    start = harness.ClusterTest.start

    def start_both(self, size):
        authority = certificates.Authority(self.enterContext(brokers.Workspace()).directory)
        self.source = self.enterContext(harness.ClosedKafka(
            authority, size, KAFKA_RESTARTS="on", KAFKA_HEAP="512m",
            KAFKA_SETTINGS=f"default.replication.factor={size} min.insync.replicas={(size + 1) // 2} "
                           "log.cleaner.backoff.ms=1000 offsets.topic.num.partitions=5"))
        self.start_target(size, self.source.login(), tls_ca=authority.certificate, user="mirror",
                          password_file="password", mechanism="SCRAM-SHA-256")
        (self.folder / "password").write_text(self.source.PASSWORD)
        administrator = admin.AdminClient(self.settings)
        only(administrator.alter_user_scram_credentials([admin.UserScramCredentialUpsertion(
            "mirror", admin.ScramCredentialInfo(admin.ScramMechanism.SCRAM_SHA_256, 4096),
            self.source.PASSWORD.encode())]))
        for kind, name, operation in (("TOPIC", "*", "READ"), ("TOPIC", "*", "DESCRIBE_CONFIGS"),
                                      ("GROUP", "*", "DESCRIBE"), ("GROUP", "*", "DESCRIBE_CONFIGS"),
                                      ("BROKER", "kafka-cluster", "DESCRIBE")):
            only(administrator.create_acls([
                admin.AclBinding(kind, name, "LITERAL", "User:mirror", "*", operation, "ALLOW")]))

    def run_tool(self, words):
        programs.kafka_acls(self.source, *words)

    def crash_source(self, node):
        self.source.crash(node)
        wait_for("all replicas", lambda: all(len(each.isrs) == 3 for each in self.there.partitions("paid").values()))

    def count(self, name, login):
        """Starts Kafka Streams without local state, and waits until it has counted all."""
        file = programs.write_properties(self.folder / "settings", {"processing.guarantee": "exactly_once_v2", **login})
        application = self.start_java(name, "jars/streams", "Hashtags", self.folder / name, file)
        application.wait_for("all counts", lambda: sum(self.counts().values()) >= self.expected.total())
        return application

    def test_move(self):
        self.start_both(3)
        self.follow_through_crashes()
        self.cluster = self.source
        self.prepare(self.source.login())
        self.post()
        application = self.count("first", self.source.java_login())
        self.expect_description(streams_test.REPARTITION_TOPIC)
        self.mirror("resume", streams_test.REPARTITION_TOPIC, "--deletions=follow", "--yes")
        self.assertIn("Group 'hashtags' has members", "".join(self.mirror("promote", "--yes")["obstacles"]))
        self.post()
        application.kill()
        self.post()
        self.promote()
        self.cluster, self.witness = self.target, self.here
        self.post()
        application = self.count("second", {})
        self.target.run("group", "describe", "hashtags", f"--exit-when-read={WAIT_SECONDS_MAX}s")
        self.check_counts()
        self.assertIn("has members here", "".join(self.mirror("return", "--dry-run")["obstacles"]))
        self.post(500)
        application.kill()
        self.post(500)
        self.check_moved()
        self.here.write("plain", [{"value": "unread"}])
        self.go_back()
        self.assertEqual(self.read_as_group(self.settings, 1), [b"unread"])
        self.cluster, self.witness = self.source, self.there
        self.post(500)
        self.count("third", self.source.java_login())
        self.check_counts()
        self.assertTrue(self.mirror("return", "--yes")["returned"])

    def check_counts(self):
        eventually(self.counts, dict(self.expected))
        outputs = collections.Counter((each.key(), each.value()) for each in self.witness.read("counts"))
        self.assertEqual(max(outputs.values()), 1)

    def go_back(self):
        """Does what the command says, and kills a broker while it writes."""
        def check():
            obstacles = self.mirror("return", "--dry-run")["obstacles"]
            for command in re.findall(f"  {self.TOOL} (.*)", "\n".join(obstacles)):
                self.run_tool(shlex.split(command))
            return obstacles

        def without_offsets(witness, topic):
            return [(each[0], *each[2:]) for each in content(witness, topic)]

        eventually(check, [])
        self.mirror("alter", "--rate=1KiB")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            first = pool.submit(brokers.run, self.target.addresses, "mirror", "return", "old", "--yes")
            self.expect_description("partly returned")
            self.assertFalse(first.done())
            self.target.brokers[2].kill()
            self.target.brokers[2].start()
            self.mirror("alter", "--rate=0")
        eventually(lambda: self.mirror("return", "--yes")["obstacles"], [])
        for topic in ("plain", "posts", "counts"):
            self.assertTrue(without_offsets(self.there, topic) == without_offsets(self.here, topic), topic)

    def test_a_loss_and_force(self):
        self.start_both(1)
        self.check_a_loss_and_force()

    def test_a_changed_record_and_a_queue(self):
        self.start_both(1)
        self.there.create("jobs")
        self.there.write("jobs", [{"value": "pay 100"}])
        segment = next(self.source.directory.glob("kafka/*/data/jobs-0/*.log"))
        first = segment.read_bytes()
        login = programs.write_properties(self.folder / "login", self.source.java_login())
        harness.run(*programs.java(
            programs.KAFKA_VERSION, "org.apache.kafka.tools.consumer.group.ShareGroupCommand", "--bootstrap-server",
            self.source.bootstrap, "--command-config", login, "--group", "work", "--topic", "jobs", "--reset-offsets",
            "--to-latest", "--execute"))
        self.there.write("jobs", [{"value": "open"}])
        self.create()
        self.expect_description("Copied groups: +1")
        self.assertRegex(self.target.run("mirror", "verify", "old"), r"^Equal: 1 partition, 2 records, 1 group\.\n")
        with segment.open("r+b") as file:
            file.write(with_checksum(first.replace(b"pay 100", b"pay 900")))
        self.assertEqual(self.mirror("verify")["differences"], ["jobs-0: The records differ at offset 0."])
        self.promote()
        self.assertEqual(self.target.run("queue", "receive", "work", "--topic=jobs", "--num=1"), "open\n")


if __name__ == "__main__":
    harness.main()
