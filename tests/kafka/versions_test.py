"""Topics and groups move from several releases of Apache Kafka, and back."""

import json
import random
import re
import shlex
import socket
import unittest

import confluent_kafka as client
from confluent_kafka import admin

import harness
import manual_test
import programs
from harness import WAIT_SECONDS_MAX, eventually
from witness import CODECS, Witness, only

import brokers  # isort: skip (harness has made it importable)

PARTIAL, UNHEALTHY = 8, 10
RECORD_BYTES_MAX = 100_000
TOPICS = {"plain": {"max.message.bytes": str(RECORD_BYTES_MAX)}, "latest": {"cleanup.policy": "compact"}, "paid": {}}
SMALL = ("offsets.topic.num.partitions=2", "transaction.state.log.num.partitions=2",
         "log.cleaner.dedupe.buffer.size=8000000", "group.initial.rebalance.delay.ms=0")


class OldKafka(brokers.Workspace):
    """One broker with ZooKeeper. Clients without a login are super users at `bootstrap`.

    The user mirror logs in at `login_address`.
    """

    def __init__(self, version, authorizer):
        super().__init__()
        self._version, self._authorizer = version, authorizer

    def start(self):
        harness.fetch("java", "old_kafkas")
        keeper, port, login_port = (self.enter_context(harness.reserved_port()) for _ in range(3))
        self.bootstrap, self.login_address = f"127.0.0.1:{port}", f"127.0.0.1:{login_port}"
        self._launch("org.apache.zookeeper.server.ZooKeeperServerMain", keeper, f"dataDir={self.directory}/keeper",
                     f"clientPort={keeper}", "clientPortAddress=127.0.0.1", "admin.enableServer=false", "forceSync=no")
        self._launch(
            "kafka.Kafka", port, "broker.id=0", f"log.dirs={self.directory}/data", *SMALL,
            f"listeners=PLAINTEXT://{self.bootstrap},SASL_PLAINTEXT://{self.login_address}",
            f"zookeeper.connect=127.0.0.1:{keeper}", "zookeeper.session.timeout.ms=40000",
            "offsets.topic.replication.factor=1", "transaction.state.log.replication.factor=1",
            "transaction.state.log.min.isr=1", "sasl.enabled.mechanisms=PLAIN", "super.users=User:ANONYMOUS",
            "listener.name.sasl_plaintext.plain.sasl.jaas.config="
            'org.apache.kafka.common.security.plain.PlainLoginModule required user_mirror="secret";',
            f"authorizer.class.name={self._authorizer}")

    def _launch(self, main, port, *settings):
        def listens():
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0

        file = self.directory / f"{main}.properties"
        file.write_text("\n".join(settings))
        process = self.enter_context(harness.Process(self.directory, main, [
            "java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx384m", "-Dzookeeper.jmx.log4j.disable=true",
            "-cp", f"{harness.FETCHED}/old_kafkas/{self._version}/*", main, file]))
        process.wait_for("its start", listens)


def write_turn(cluster, turn):
    """Writes with each codec, a tombstone, and a committed and an aborted transaction."""
    settings = {"bootstrap.servers": cluster.bootstrap, "log_level": 0, "linger.ms": 50}
    errors = []

    def write(producer, topic, records):
        for record in records:
            producer.produce(topic, **record, on_delivery=lambda error, _: errors.append(error))
        assert producer.flush(WAIT_SECONDS_MAX) == 0 and not any(errors), errors

    for codec in CODECS:
        producer = client.Producer({**settings, "compression.type": codec, "enable.idempotence": True})
        write(producer, "plain", [{"value": f"{turn} {codec} {n}", "partition": n % 2, "headers": {"n": str(n)}}
                                  for n in range(10)])
    # It fits the topic's limit with zstd, but not with lz4.
    digits = bytes(random.Random(turn).choices(b"0123", k=2 * RECORD_BYTES_MAX + 60_000))
    write(producer, "plain", [{"value": digits, "partition": 0}])
    write(producer, "latest", [{"key": f"{turn} kept", "value": "1"}, {"key": f"{turn} gone", "value": "1"},
                               {"key": f"{turn} gone", "value": None}])
    payer = client.Producer({**settings, "transactional.id": "payer"})
    payer.init_transactions(WAIT_SECONDS_MAX)
    for outcome, end in (("aborted", payer.abort_transaction), ("committed", payer.commit_transaction)):
        payer.begin_transaction()
        write(payer, "paid", [{"value": f"{turn} {outcome} {n}", "partition": n % 2} for n in range(4)])
        end(WAIT_SECONDS_MAX)


def content(witness, topic, with_offsets):
    return [(each.partition(), each.offset() * with_offsets, each.timestamp(), each.key(), each.value(), each.headers())
            for each in witness.read(topic)]


class ThereAndBack:
    """Does what the commands say."""
    AUTHORIZER = ""  # empty: the source has no ACLs
    WAY_BACK = "works"  # as the first check sees it
    REPLICAS = ()  # empty: the source's default, which a client can ask for since Kafka 2.4

    def start_source(self):
        self.source = self.enterContext(OldKafka(self.VERSION, self.AUTHORIZER))
        return {"brokers": self.source.login_address, "user": "mirror", "password_file": "password",
                "mechanism": "PLAIN"}

    def setUp(self):
        keys = {"tls": "false", **self.start_source()}
        folder = self.enterContext(brokers.Workspace()).directory
        (folder / "old.toml").write_text("".join(f"{key} = '{value}'\n" for key, value in keys.items()))
        (folder / "password").write_text("secret")
        self.target = self.enterContext(harness.Cluster(1, {"mirror.sources": folder}))
        self.there, self.here = Witness(self.source), Witness(self.target)

    def mirror(self, verb, *words):
        done = brokers.run(self.target.addresses, "mirror", verb, "old", *words, "-o", "json")
        self.assertIn(done.returncode, (0, UNHEALTHY, *[PARTIAL] * (verb == "verify")), done.stderr)
        return json.loads(done.stdout)

    def allow_reading(self):
        administrator = admin.AdminClient({"bootstrap.servers": self.source.bootstrap, "log_level": 0})
        rights = [("TOPIC", "*", "READ"), ("TOPIC", "*", "DESCRIBE_CONFIGS"), ("GROUP", "*", "DESCRIBE"),
                  ("BROKER", "kafka-cluster", "DESCRIBE")]
        rights += [("BROKER", "kafka-cluster", "CLUSTER_ACTION")] * (self.VERSION == "2.1.1")
        for kind, name, operation in rights:
            only(administrator.create_acls([
                admin.AclBinding(kind, name, "LITERAL", "User:mirror", "*", operation, "ALLOW")]))

    def follow_advice(self, verb, *words):
        """Repeats the command until it has no obstacles. Returns all that it had."""
        seen = []

        def attempt():
            obstacles = "\n".join(self.mirror(verb, *words)["obstacles"])
            seen.append(obstacles)
            for command in re.findall(r"  kafka-acls\.sh \.\.\. (.*)", obstacles):
                harness.run(*programs.java(programs.KAFKA_VERSION, "org.apache.kafka.tools.AclCommand",
                                           "--bootstrap-server", self.source.bootstrap, *shlex.split(command)))
            return obstacles

        for _ in range(len(TOPICS)):  # a promotion's advice names one topic at a time
            if not attempt():
                return "\n".join(seen)
        eventually(attempt, "")
        return "\n".join(seen)

    def check_on_the_first_day(self):
        def ends():
            return [len(self.there.read(topic)) for topic in TOPICS]

        before = ends()
        eventually(lambda: self.mirror("check", "--groups=*")["passed"], True)
        checked = self.mirror("check", "--groups=*")
        self.assertEqual((checked["way_back"]["state"], checked["problems"]), (self.WAY_BACK, []), checked)
        self.assertEqual(checked["way_back"]["window_ms"], 86_400_000)  # the tombstones of "latest"
        segments = [file for topic in TOPICS for file in self.source.directory.glob(f"**/data/{topic}-*/*.log")]
        self.assertEqual(checked["size"]["needed_bytes"], sum(file.stat().st_size for file in segments))
        with_acls = self.mirror("check", "--acls")
        self.assertEqual(with_acls["passed"], bool(self.AUTHORIZER))
        self.assertIn("gives applications no right" if self.AUTHORIZER else "Leave --acls out",
                      with_acls["problems"][0]["message"])
        self.assertEqual(ends(), before)

    def assert_same_records(self, turns, with_offsets):
        for topic, count in (("plain", 51), ("latest", 3), ("paid", 4)):
            ours = content(self.here, topic, with_offsets)
            self.assertEqual(len(ours), turns * count, topic)
            self.assertTrue(ours == content(self.there, topic, with_offsets), topic)

    def test_there_and_back(self):
        for topic, settings in TOPICS.items():
            self.there.create(topic, 2, settings, list(self.REPLICAS))
        write_turn(self.source, 1)
        self.there.commit("billing", "paid", [3, 3])
        self.there.commit("nightly", "plain", [1, 1])
        if self.AUTHORIZER:
            self.allow_reading()
        self.check_on_the_first_day()

        self.assertTrue(self.mirror("create", "--groups=*")["changed"])
        eventually(lambda: self.mirror("verify")["differences"], [])
        self.follow_advice("promote", "--yes", *["--writers-stopped"] * (not self.AUTHORIZER))
        self.assert_same_records(1, with_offsets=True)
        self.assertEqual(self.here.committed("billing", "paid"), [3, 3])

        write_turn(self.target, 2)
        # Each partition of "paid" has 6 offsets from a turn. The second committed record here is at offset 10.
        self.here.commit("billing", "paid", [10, 10])
        self.there.commit("nightly", "plain", [20, 20])  # it hasn't moved
        obstacles = self.follow_advice("return", "--dry-run")
        self.assertEqual("can't write at the source" in obstacles, bool(self.AUTHORIZER), obstacles)
        self.assertEqual("IdempotentWrite" in obstacles, self.VERSION == "2.1.1", obstacles)
        self.assertEqual(len(self.there.read("plain")), 51)
        returned = self.mirror("return", "--yes")
        self.assertEqual((returned["obstacles"], returned["record_count"]), ([], 58))
        self.assertEqual("locks out applications" in " ".join(returned["notes"]), bool(self.AUTHORIZER))
        self.assert_same_records(2, with_offsets=False)
        self.assertEqual(self.there.committed("billing", "paid"), [7, 7])
        self.assertEqual(self.there.committed("nightly", "plain"), [20, 20])


class Kafka21(ThereAndBack, unittest.TestCase):
    VERSION = "2.1.1"
    AUTHORIZER = "kafka.security.auth.SimpleAclAuthorizer"
    WAY_BACK = "not_checked"
    REPLICAS = (0,)


class Kafka28(ThereAndBack, unittest.TestCase):
    VERSION = "2.8.2"


class Kafka39(ThereAndBack, unittest.TestCase):
    VERSION = "3.9.1"
    AUTHORIZER = "kafka.security.authorizer.AclAuthorizer"
    WAY_BACK = "needs_rights"


class Kafka44(ThereAndBack, unittest.TestCase):
    VERSION = programs.KAFKA_VERSION

    def start_source(self):
        self.source = self.enterContext(harness.ApacheKafka(KAFKA_HEAP="384m", KAFKA_SETTINGS=" ".join(SMALL)))
        return {"brokers": self.source.bootstrap}


class OpenToEveryone(manual_test.Reader):
    SETTINGS = " ".join([*SMALL, "allow.everyone.if.no.acl.found=true"])

    def test_the_recipe_never_locks_an_application_out(self):
        self.fill_source("shop")
        shop = Witness(self.source, self.source.login("shop"))
        shell = self.open_shell()
        usual, recipe = manual_test.blocks()
        for block in [*(each for each in usual if each.body.startswith("cat > $SOURCES")), *recipe]:
            manual_test.run_blocks.run_block(shell, block)
            self.assertEqual(shop.read("orders")[0].value(), b"order-1")
            self.assertEqual(len(shop.committed("billing", "orders")), 1)
        self.assertRegex(self.target.run("acl", "list"), r"User:\*.*orders|orders.*User:\*")
        shop.write("orders", [{"value": "order-5"}])
        self.assertEqual([each.value() for each in shop.read("orders")[3:]], [b"order-4", b"order-5"])
        self.assertEqual(shop.committed("billing", "orders"), [4])


if __name__ == "__main__":
    harness.main()
