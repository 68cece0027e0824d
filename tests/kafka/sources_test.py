"""`catamaran mirror check` with real sources: Catamaran, Apache Kafka, and servers that answer wrongly."""

import concurrent.futures
import contextlib
import json
import re
import shlex
import socket
import ssl
import unittest

import confluent_kafka as client
from confluent_kafka import admin

import harness
import programs
from harness import WAIT_SECONDS_MAX, eventually, wait_for
from witness import only, until_coordinated

import brokers  # isort: skip (harness has made it importable)
import certificates  # isort: skip

PASSWORD = harness.ClosedKafka.PASSWORD
UNHEALTHY = 10


class Target(unittest.TestCase):
    """Each broker has a folder of its own."""
    BROKERS = 1

    @classmethod
    def setUpClass(cls):
        cls.target = harness.Cluster(cls.BROKERS)
        cls.authority = certificates.Authority(cls.target.directory)
        for broker in cls.target.brokers:
            broker.flags.append(f"--mirror.sources={broker.directory}")
            (broker.directory / "password").write_text(PASSWORD + "\r\n")
        cls.enterClassContext(cls.target)
        cls.keys = {"tls_ca": cls.authority.certificate}

    def write(self, first=0, **keys):
        text = "".join(f"{key} = '{value}'\n" for key, value in {**self.keys, **keys}.items() if value is not None)
        for broker in self.target.brokers[first:]:
            (broker.directory / "old.toml").write_text(text)

    def command(self, *words):
        return brokers.run(self.target.addresses, "mirror", "check", "old", *words)

    def run_check(self, *words):
        done = self.command(*words)
        self.assertIn(done.returncode, (0, UNHEALTHY), done.stderr)
        self.assertNotIn(PASSWORD, done.stdout.decode())
        return done

    def check(self, *words):
        done = self.run_check("-o", "json", *words)
        answer = json.loads(done.stdout)
        self.assertEqual(answer["passed"], done.returncode == 0)
        return answer

    def findings(self, *words):
        answer = self.check(*words)
        return [*("{operation} {resource} {name}".format(**right) for right in answer["missing_rights"]),
                *(problem["message"] for problem in answer["problems"])]

    def expect_problem(self, text, **keys):
        self.write(**keys)
        done = self.run_check()
        self.assertEqual(done.returncode, UNHEALTHY)
        self.assertIn(text, done.stdout.decode())


class OfEverySource:
    """The source requires TLS and a login, and checks rights."""

    @classmethod
    def fill(cls, address, settings):
        cls.keys |= {"brokers": address, "user": "ada", "password_file": "password", "mechanism": "SCRAM-SHA-256"}
        cls.admin = admin.AdminClient({"log_level": 0, **settings})
        for user in ("ada", "bo", "cy"):
            only(cls.admin.alter_user_scram_credentials([admin.UserScramCredentialUpsertion(
                user, admin.ScramCredentialInfo(admin.ScramMechanism.SCRAM_SHA_256, 8192), PASSWORD.encode())]))
        for topic in ("orders", "orders-eu", "payments"):
            only(cls.admin.create_topics([admin.NewTopic(topic, 2)]))
        offsets = client.ConsumerGroupTopicPartitions("billing", [client.TopicPartition("orders", 0, 0)])
        wait_for("a commit", lambda: not until_coordinated(
            "billing", lambda: only(cls.admin.alter_consumer_group_offsets([offsets]))).topic_partitions[0].error)
        cls.allow("ada", "ALL", "TOPIC", "*")
        cls.allow("ada", "ALL", "GROUP", "*")
        cls.allow("ada", "DESCRIBE", "BROKER", "kafka-cluster")

    @classmethod
    def allow(cls, user, operation, kind, name, pattern="LITERAL"):
        only(cls.admin.create_acls([admin.AclBinding(kind, name, pattern, f"User:{user}", "*", operation, "ALLOW")]))

    def command(self, *words):
        """A busy machine can exceed the time limits, which the simulation tests."""
        def attempt():
            done = Target.command(self, *words)
            return not re.search(b"source doesn't answer| in time", done.stdout) and done

        return wait_for("a check in time", attempt)

    def setUp(self):
        self.write()
        eventually(lambda: self.findings("--groups=*"), [])

    def test_names_each_right_until_it_is_allowed(self):
        self.write(user="bo")
        words = ("--topics=orders*,payments", "--groups=billing", "--acls")
        acls = {"Describe topic orders*": ("DESCRIBE", "TOPIC", "orders", "PREFIXED"),
                "DescribeConfigs topic orders*": ("DESCRIBE_CONFIGS", "TOPIC", "orders", "PREFIXED"),
                "Read topic orders*": ("READ", "TOPIC", "orders", "PREFIXED"),
                "Describe topic payments": ("DESCRIBE", "TOPIC", "payments"),
                "DescribeConfigs topic payments": ("DESCRIBE_CONFIGS", "TOPIC", "payments"),
                "Read topic payments": ("READ", "TOPIC", "payments"),
                "Describe group billing": ("DESCRIBE", "GROUP", "billing"),
                "Describe cluster ": ("DESCRIBE", "BROKER", "kafka-cluster")}
        self.assertRegex(self.run_check(*words).stdout.decode(), r"\nRead +any topic +orders\* +1")
        while acls:
            eventually(lambda: [one for one in self.findings(*words) if not one.endswith(("orders", "-eu"))], [*acls])
            self.allow("bo", *acls.pop(next(iter(acls))))
        eventually(lambda: self.findings(*words), [])
        seen = [(each["cluster_id"], each["topic_count"], each["partition_count"], each["group_count"])
                for each in self.check(*words)["brokers"]]
        self.assertEqual(seen, [(self.admin.list_topics().cluster_id, 3, 6, 1)] * self.BROKERS)

    def test_the_commands_that_it_prints_allow_all(self):
        def follow_advice():
            done = self.run_check("--topics=orders*", "--groups=billing", "--acls")
            if command := re.search(f"  {self.TOOL} (.*)", done.stdout.decode()):
                self.run_tool(shlex.split(command[1].replace("USER", "cy")))
            return done.returncode

        self.write(user="cy")
        eventually(follow_advice, 0)

    def test_finds_a_topic_that_an_acl_hides(self):
        denial = ("TOPIC", "payments", "LITERAL", "User:ada", "*", "DESCRIBE", "DENY")
        only(self.admin.create_acls([admin.AclBinding(*denial)]))
        self.addCleanup(lambda: only(self.admin.delete_acls([admin.AclBindingFilter(*denial)])))
        eventually(self.findings, ["Describe topic payments"])

    def test_creates_nothing_that_is_absent(self):
        for _ in range(2):
            self.assertEqual(self.findings("--topics=new", "--groups=new,x*"), [
                "The source has no such group.", "The source has no such topic.",
                "No group that the user can see matches."])
        self.check()
        self.assertNotRegex(" ".join(self.admin.list_topics().topics), "new|check")

    def test_says_which_key_is_wrong(self):
        self.expect_problem("refuses the login with SCRAM-SHA-256", password_file="old.toml")
        self.expect_problem("It might need a login", user=None, password_file=None, mechanism=None)
        self.expect_problem("Check tls_ca", tls_ca=None)
        self.expect_problem("hostname mismatch", tls_server_name="other.example")
        self.expect_problem("whether it needs tls = true", tls="false", tls_ca=None)

    def test_an_advertised_host_must_be_allowed(self):
        by_name = self.keys["brokers"].replace("127.0.0.1", "localhost")
        self.expect_problem(f"add it to allowed_hosts.\n  {self.keys['brokers']}", brokers=by_name)
        self.write(brokers=by_name, allowed_hosts="127.0.0.0/30")
        self.assertEqual(self.findings(), [])


class Catamaran(OfEverySource, Target):
    BROKERS = 3
    TOOL = "catamaran"

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.source = harness.Cluster(1, {"security.permissions": "enforce", "security.admins": "User:ANONYMOUS"})
        (broker,) = cls.source.brokers
        outside = {"protocol": "kafka", "listen": broker.reserve_address(), "tls": "required", "login": "required"}
        broker.flags += [*cls.authority.issue("broker", names=certificates.LOCAL_NAMES).flags(),
                         *(f"--listeners.outside.{key}={value}" for key, value in outside.items())]
        cls.enterClassContext(cls.source)
        cls.fill(outside["listen"], {"bootstrap.servers": cls.source.bootstrap})

    def run_tool(self, words):
        self.source.run(*words)

    def without_login(self, cluster):
        return {**dict.fromkeys(self.keys), "brokers": cluster.bootstrap, "tls": "false"}

    def test_other_logins(self):
        self.write(mechanism="plain")
        self.assertEqual(self.findings(), [])
        robot = self.authority.issue("robot")
        self.allow("CN=robot", "READ", "TOPIC", "orders")
        self.write(user=None, password_file=None, mechanism=None, tls_certificate=robot.certificate, tls_key=robot.key)
        eventually(lambda: self.findings("--topics=orders", "--no-groups"), ["DescribeConfigs topic orders"])

    def test_a_queue_is_a_group(self):
        self.source.run("queue", "create", "mails", "--topic", "orders")
        eventually(lambda: self.findings("--groups=mails"), [])

    def test_each_broker_checks_its_own_file(self):
        self.expect_problem("brokers 2,3: This is the cluster itself", first=1, **self.without_login(self.target))
        (self.target.brokers[2].directory / "old.toml").unlink()
        self.assertIn("broker 3: old.toml: It's missing", self.run_check().stdout.decode())
        self.assertEqual([each["passed"] for each in self.check()["brokers"]], [True, False, False])
        with harness.Cluster() as other:
            self.expect_problem("The brokers reach different clusters", first=1, **self.without_login(other))
            self.write(**self.without_login(other))
            self.assertTrue(self.check("--groups=*", "--acls")["passed"])
            self.assertNotIn("__consumer_offsets", other.run("topic", "list", "--internal"))

    def test_a_broker_that_is_down_hasnt_passed(self):
        self.target.brokers[2].stop()
        self.addCleanup(self.target.brokers[2].start)
        self.expect_problem("broker 3: The broker didn't check the source")


class Kafka(OfEverySource, Target):
    TOOL = "kafka-acls.sh ..."

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.source = cls.enterClassContext(harness.ClosedKafka(cls.authority))
        cls.fill(cls.source.bootstrap, {"bootstrap.servers": cls.source.bootstrap, **cls.source.login()})

    def run_tool(self, words):
        programs.kafka_acls(self.source, *words)

    def test_names_the_mechanisms(self):
        self.expect_problem('Set mechanism to one of "SCRAM-SHA-256"', mechanism=None)


class OtherServers(Target):
    def accept(self, **keys):
        """The broker's connection, and the future of its findings."""
        with socket.create_server(("127.0.0.1", 0)) as server:
            server.settimeout(WAIT_SECONDS_MAX)
            self.write(brokers=f"127.0.0.1:{server.getsockname()[1]}", **keys)
            findings = self.enterContext(concurrent.futures.ThreadPoolExecutor()).submit(self.findings)
            return self.enterContext(server.accept()[0]), findings

    def test_a_huge_answer(self):
        connection, findings = self.accept(tls="false", tls_ca=None)
        connection.sendall(b"HTTP/1.1 400 Bad Request\r\n\r\n")
        self.assertIn("the limit is 8388608", findings.result()[0])

    def test_the_certificate_must_fit_the_host(self):
        identity = self.authority.issue("cloud", names=["DNS:*.kafka.example"])
        context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
        context.load_cert_chain(identity.certificate, identity.key)
        names = []
        context.sni_callback = lambda _socket, name, _context: names.append(name)
        for name, fits in (("b1.kafka.example", True), ("a.b1.kafka.example", False), (None, False)):
            connection, findings = self.accept(tls_server_name=name)
            request = b""
            with contextlib.suppress(OSError), context.wrap_socket(connection, server_side=True) as secured:
                request = secured.recv(1)
            self.assertEqual((names.pop(), bool(request), "mismatch" in findings.result()[0]), (name, fits, not fits))

    def test_a_port_that_refuses_or_is_silent(self):
        with harness.reserved_port() as port:
            self.expect_problem("Check that a broker runs", brokers=f"127.0.0.1:{port}")
            with socket.create_server(("127.0.0.1", port)):
                wait_for("the hint", lambda: b"with a --timeout of 30s" in self.command("--timeout=2s").stderr)

    def test_the_broker_stops_during_a_check(self):
        _, findings = self.accept()
        self.addCleanup(self.target.brokers[0].start)
        self.assertEqual(self.target.brokers[0].stop(), 0)
        self.assertTrue(findings.exception() or findings.result(), "the check has passed")


if __name__ == "__main__":
    harness.main()
