"""Kafka's clients and programs on a listener with TLS, logins, ACLs and quotas.

The default listener is open, and its anonymous clients are administrators: they prepare and inspect the cluster.
"""

import base64
import http.server
import json
import logging
import subprocess
import sys
import threading
import time
from typing import ClassVar

import confluent_kafka as client
from confluent_kafka import admin

import connect_test
import harness
import programs
import streams_test
from harness import WAIT_SECONDS_MAX, eventually, wait_for
from witness import Witness, only

import certificates  # isort: skip (harness has made it importable)

PASSWORD = "a password, with = in it"
MECHANISMS = ("SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN")


class Secured(harness.ClusterTest):
    """Each broker has the listener "outside", which requires TLS and a login."""
    MODE = "required"
    WITHOUT_TLS: ClassVar[dict[str, dict[str, str]]] = {}  # further listeners with a login, and their keys
    without_tls: ClassVar[dict[str, str]]  # their addresses at the last broker
    authority: ClassVar[certificates.Authority]
    listeners: ClassVar[list[str]]
    outside: ClassVar[str]
    witness: ClassVar[Witness]
    admin: ClassVar[admin.AdminClient]

    @classmethod
    def setUpClass(cls):
        cls.is_catamaran = True
        cls.cluster = harness.Cluster(cls.BROKERS, cls.FLAGS)
        cls.authority = certificates.Authority(cls.cluster.directory)
        identity = cls.authority.issue("broker", names=certificates.LOCAL_NAMES)
        cls.listeners, cls.without_tls = [], {}
        for broker in cls.cluster.brokers:
            address = broker.reserve_address()
            cls.listeners.append(address.replace("127.0.0.1", "localhost"))
            outside = {"protocol": "kafka", "listen": address, "advertised": cls.listeners[-1], "tls": cls.MODE,
                       "login": cls.MODE}
            broker.flags += [*identity.flags(), "--security.permissions=enforce", "--security.admins=User:ANONYMOUS",
                             *(f"--listeners.outside.{key}={value}" for key, value in outside.items())]
            for name, keys in cls.WITHOUT_TLS.items():
                cls.without_tls[name] = broker.reserve_address()
                listener = {"protocol": "kafka", "listen": cls.without_tls[name], "login": "required", **keys}
                broker.flags += [f"--listeners.{name}.{key}={value}" for key, value in listener.items()]
        cls.enterClassContext(cls.cluster)
        cls.outside = ",".join(cls.listeners)
        cls.witness = Witness(cls.cluster)
        cls.admin = admin.AdminClient({"bootstrap.servers": cls.cluster.bootstrap, "log_level": 0})

    def add_user(self, user):
        for mechanism in (admin.ScramMechanism.SCRAM_SHA_256, admin.ScramMechanism.SCRAM_SHA_512):
            only(self.admin.alter_user_scram_credentials([admin.UserScramCredentialUpsertion(
                user, admin.ScramCredentialInfo(mechanism, 4096), PASSWORD.encode())]))
        self.wait_until_all_brokers_know()

    def allow(self, user, operations, kind, name, pattern="LITERAL"):
        for operation in operations.split():
            only(self.admin.create_acls([admin.AclBinding(kind, name, pattern, f"User:{user}", "*", operation,
                                                          "ALLOW")]))
        self.wait_until_all_brokers_know()

    def wait_until_all_brokers_know(self):
        """A broker applies changes in their order, so one that knows a newer topic knows the others."""
        self.witness.create(f"mark-{time.monotonic_ns()}")

    def add_owner(self, name):
        """Adds a user, and a topic and a group of the same name, which the user can write and read."""
        self.add_user(name)
        self.witness.create(name)
        self.allow(name, "READ WRITE", "TOPIC", name)
        self.allow(name, "READ", "GROUP", name)

    def librdkafka(self, user, mechanism="SCRAM-SHA-512"):
        return {"bootstrap.servers": self.outside, "security.protocol": "SASL_SSL", "sasl.mechanism": mechanism,
                "ssl.ca.location": str(self.authority.certificate), "sasl.username": user, "sasl.password": PASSWORD}

    def in_mesh(self, user, mechanism="PLAIN", listener="mesh"):
        return {**self.librdkafka(user, mechanism), "bootstrap.servers": self.without_tls[listener],
                "security.protocol": "SASL_PLAINTEXT", "log_level": 0}

    def java(self, user):
        return {"bootstrap.servers": self.outside, "security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-512",
                "ssl.truststore.type": "PEM", "ssl.truststore.location": self.authority.certificate,
                "sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required "
                                    f'username="{user}" password="{PASSWORD}";'}

    def file_of(self, settings):
        return programs.write_properties(self.cluster.directory / f"{time.monotonic_ns()}.properties", settings)

    def wait_for_log(self, text, provoke):
        """A broker logs at most one closed connection in a second, so a client might have to try again."""
        wait_for(f"{text!r} in a log", lambda: provoke() and any(text in each.log() for each in self.cluster.brokers))


def deliver(producer, topic, values):
    """The names of the errors."""
    errors = set()
    for value in values:
        try:
            producer.produce(topic, value, on_delivery=lambda error, _: error and errors.add(error.name()))
        except client.KafkaException as refusal:  # the client has already heard of the topic's error
            errors.add(refusal.args[0].name())
    assert producer.flush(WAIT_SECONDS_MAX) == 0
    return errors


class Kcat(Secured):
    def kcat(self, settings, *words, stdin=""):
        return subprocess.run(["kcat", "-F", self.file_of(settings), *words], input=stdin, capture_output=True,
                              text=True, check=False, timeout=WAIT_SECONDS_MAX)

    def test_each_mechanism(self):
        self.add_owner("ada")
        for mechanism in MECHANISMS:
            done = self.kcat(self.librdkafka("ada", mechanism), "-m", "60", "-P", "-t", "ada", stdin=mechanism)
            self.assertEqual(done.returncode, 0, done.stderr)
        read = self.kcat(self.librdkafka("ada"), "-m", "60", "-C", "-t", "ada", "-e")
        self.assertEqual(read.stdout.split(), list(MECHANISMS), read.stderr)

    def test_a_certificate_is_a_login(self):
        identity = self.authority.issue("robot")
        self.witness.create("robots")
        self.allow("CN=robot", "DESCRIBE", "TOPIC", "robots")
        settings = {"bootstrap.servers": self.outside, "security.protocol": "SSL", "ssl.ca.location": identity.ca,
                    "ssl.certificate.location": identity.certificate, "ssl.key.location": identity.key}
        listed = json.loads(self.kcat(settings, "-m", "60", "-L", "-J").stdout)
        self.assertEqual([each["topic"] for each in listed["topics"]], ["robots"])

    def test_the_log_says_what_a_wrong_client_must_set(self):
        right = self.librdkafka("nobody")
        for text, wrong in {
            "which listeners.outside.tls requires": {"bootstrap.servers": self.outside},
            "or tls.kafka on the broker": {**right, "bootstrap.servers": self.cluster.bootstrap},
            "set security.protocol=SASL_SSL": {**right, "security.protocol": "SSL"},
            "Its login failed": right,
        }.items():
            self.wait_for_log(text, lambda settings=wrong: self.kcat(settings, "-m", "1", "-L").returncode)


class Confluent(Secured):
    BROKERS = 2

    def test_each_listener_has_its_addresses(self):
        self.add_user("guest")
        for settings, expected in ((self.librdkafka("guest"), self.outside),
                                   ({"bootstrap.servers": self.cluster.bootstrap}, self.cluster.bootstrap)):
            listed = admin.AdminClient(settings).list_topics(timeout=WAIT_SECONDS_MAX).brokers
            self.assertEqual(",".join(f"{listed[node].host}:{listed[node].port}" for node in sorted(listed)), expected)

    def test_rights_end_while_clients_run(self):
        self.add_owner("ada")
        producer = client.Producer({**self.librdkafka("ada"), "enable.idempotence": True})
        values = [b"%d" % n * 100 for n in range(100)]
        for value in values:  # one by one, so that the connection moves to its partition's shard
            self.assertEqual(deliver(producer, "ada", [value]), set())
        self.assertEqual(deliver(producer, "ada2", [b"x"]), {"TOPIC_AUTHORIZATION_FAILED"})
        self.assertEqual(self.witness.partitions("ada2"), {})

        consumer = client.Consumer({**self.librdkafka("ada"), "group.id": "ada", "auto.offset.reset": "earliest",
                                    "enable.auto.commit": False, "log_level": 0})
        self.addCleanup(consumer.close)
        consumer.subscribe(["ada"])
        self.assertEqual([each.value() for each in consumer.consume(len(values), WAIT_SECONDS_MAX)], values)
        only(self.admin.delete_acls([admin.AclBindingFilter("TOPIC", "ada", "ANY", None, None, "ANY", "ANY")]))
        self.assertEqual(consumer.poll(WAIT_SECONDS_MAX).error().name(), "TOPIC_AUTHORIZATION_FAILED")

    def test_a_new_password_ends_an_idle_connection(self):
        self.add_owner("bob")
        idle = []

        def leave_one_behind():
            idle.append(client.Producer({**self.librdkafka("bob"), "log_level": 0}))
            self.assertEqual(deliver(idle[-1], "bob", [b"x"]), set())
            self.add_user("bob")
            return True
        self.wait_for_log("Its login has ended", leave_one_behind)


class Optional(Secured):
    MODE = "optional"

    def test_one_port_takes_every_kind_of_client(self):
        self.add_owner("ada")
        self.witness.create("of-admins")
        for protocol in ("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"):
            producer = client.Producer({**self.librdkafka("ada"), "security.protocol": protocol, "log_level": 0})
            self.assertEqual(deliver(producer, "ada", [b"x"]), set())
            self.assertEqual(deliver(producer, "of-admins", [b"x"]),
                             {"TOPIC_AUTHORIZATION_FAILED"} if "SASL" in protocol else set())


class Mesh(Secured):
    WITHOUT_TLS: ClassVar = {"mesh": {"cleartext_logins": "true"}, "bare": {"mechanisms": "plain,scram-sha-512"}}

    def test_plain_needs_the_key(self):
        self.add_owner("ada")
        self.assertEqual(deliver(client.Producer(self.in_mesh("ada")), "ada", [b"x"]), set())
        self.assertEqual(deliver(client.Producer(self.in_mesh("ada", "SCRAM-SHA-512", "bare")), "ada", [b"x"]), set())
        errors = []
        refused = client.Producer({**self.in_mesh("ada", "PLAIN", "bare"), "error_cb": errors.append})
        refused.produce("ada", b"x")
        wait_for("the refusal", lambda: refused.poll(0.1) is None or errors)
        self.assertIn("Unsupported SASL mechanism", errors[0].str())
        self.assertIn("'listeners.bare.cleartext_logins'", self.cluster.brokers[0].log())
        self.wait_for_log("that mechanism needs listeners.NAME.cleartext_logins", lambda: refused.poll(0.1) >= 0)

    def test_the_doctor_warns(self):
        self.assertRegex(harness.brokers.run(self.cluster.addresses, "cluster", "doctor").stdout.decode(),
                         "warning +cleartext-logins .*listeners.mesh.cleartext_logins")


class Networks(Secured):
    def test_a_network_allows_and_a_smaller_one_denies(self):
        self.add_user("ada")
        for topic in ("near", "far", "denied"):
            self.witness.create(topic)
        rules = (("near", "127.0.0.0/8", "ALLOW"), ("near", "::1/128", "ALLOW"), ("far", "192.0.2.0/24", "ALLOW"),
                 ("denied", "*", "ALLOW"), ("denied", "127.0.0.0/30", "DENY"), ("denied", "::/64", "DENY"))
        for topic, host, effect in rules:
            only(self.admin.create_acls([admin.AclBinding("TOPIC", topic, "LITERAL", "User:ada", host, "ALL", effect)]))
        self.wait_until_all_brokers_know()
        producer = client.Producer({**self.librdkafka("ada"), "log_level": 0})
        self.assertEqual([deliver(producer, topic, [b"x"]) for topic in ("near", "far", "denied")],
                         [set(), {"TOPIC_AUTHORIZATION_FAILED"}, {"TOPIC_AUTHORIZATION_FAILED"}])
        by_host = admin.AclBindingFilter("ANY", None, "ANY", None, "127.0.0.0/8", "ANY", "ANY")
        self.assertEqual([each.name for each in self.admin.describe_acls(by_host).result()], ["near"])


class OpenNames(Secured):
    def test_a_name_is_open_until_its_first_acl_and_after_its_last(self):
        self.add_user("ada")
        self.cluster.run("config", "set", "cluster", "allow.everyone.if.no.acl.found=true")
        self.witness.create("cars")
        settings = {**self.librdkafka("ada"), "log_level": 0}
        producer = client.Producer({**settings, "transactional.id": "any"})
        producer.init_transactions(WAIT_SECONDS_MAX)
        producer.begin_transaction()
        self.assertEqual(deliver(producer, "cars", [b"x"]), set())
        producer.commit_transaction(WAIT_SECONDS_MAX)
        self.assertEqual(deliver(client.Producer({**settings, "enable.idempotence": True}), "cars", [b"y"]), set())
        consumer = client.Consumer({**settings, "group.id": "any", "auto.offset.reset": "earliest",
                                    "enable.auto.commit": False})
        self.addCleanup(consumer.close)
        consumer.subscribe(["cars"])
        self.assertEqual([each.value() for each in consumer.consume(2, WAIT_SECONDS_MAX)], [b"x", b"y"])

        ada = admin.AdminClient(settings)

        def listed():
            return {name for name in ada.list_topics(timeout=WAIT_SECONDS_MAX).topics if not name.startswith("mark-")}

        self.assertEqual(listed(), {"cars"})
        with self.assertRaisesRegex(client.KafkaException, "CLUSTER_AUTHORIZATION_FAILED"):
            only(ada.create_acls([admin.AclBinding("TOPIC", "cars", "LITERAL", "User:ada", "*", "ALL", "ALLOW")]))
        self.allow("bob", "DESCRIBE", "TOPIC", "ca", "PREFIXED")
        self.assertEqual(consumer.poll(WAIT_SECONDS_MAX).error().name(), "TOPIC_AUTHORIZATION_FAILED")
        self.assertEqual(listed(), set())
        only(self.admin.delete_acls([admin.AclBindingFilter("TOPIC", "ca", "ANY", None, None, "ANY", "ANY")]))
        self.wait_for_log("The last ACL on a name was removed", lambda: listed() == {"cars"})


def base64url(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class Tokens(Secured):
    """The test is the provider: it serves a key on loopback, and signs tokens that last for some seconds."""
    WITHOUT_TLS: ClassVar = {"mesh": {"cleartext_logins": "true"}}
    keys: ClassVar[dict[str, object]] = {}

    @classmethod
    def setUpClass(cls):
        class Keys(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response(200)
                self.end_headers()
                self.wfile.write(json.dumps(cls.keys).encode())

        cls.key = cls.enterClassContext(harness.brokers.Workspace()).directory / "key"
        harness.run("openssl", "genrsa", "-out", cls.key, 2048)
        modulus = bytes.fromhex(harness.run("openssl", "rsa", "-in", cls.key, "-noout", "-modulus").split("=")[1])
        cls.keys = {"keys": [{"kty": "RSA", "kid": "1", "e": "AQAB", "n": base64url(modulus)}]}
        server = cls.enterClassContext(http.server.HTTPServer(("127.0.0.1", 0), Keys))
        threading.Thread(target=server.serve_forever).start()
        cls.addClassCleanup(server.shutdown)
        cls.issuer = f"http://127.0.0.1:{server.server_port}"
        cls.FLAGS = {"oidc.issuer": cls.issuer, "oidc.keys_url": cls.issuer, "oidc.audience": "log"}
        super().setUpClass()

    def token(self, _):
        expires = int(time.time()) + 8
        parts = ({"alg": "RS256", "kid": "1"}, {"iss": self.issuer, "aud": "log", "sub": "app", "exp": expires})
        text = ".".join(base64url(json.dumps(part).encode()) for part in parts)
        signed = subprocess.run(["openssl", "dgst", "-sha256", "-sign", self.key], input=text.encode(),
                                capture_output=True, check=True)
        return f"{text}.{base64url(signed.stdout)}", expires

    def test_a_token_without_tls(self):
        self.witness.create("meshed")
        self.allow("app", "WRITE", "TOPIC", "meshed")
        producer = client.Producer({**self.in_mesh("", "OAUTHBEARER"), "oauth_cb": self.token})
        self.assertEqual(deliver(producer, "meshed", [b"x"]), set())

    def test_a_producer_outlasts_its_tokens(self):
        self.witness.create("app")
        self.allow("app", "WRITE", "TOPIC", "app")
        logger = logging.getLogger("librdkafka")
        with self.assertLogs(logger, logging.DEBUG) as logs:
            producer = client.Producer({**self.librdkafka("", "OAUTHBEARER"), "oauth_cb": self.token,
                                        "debug": "broker", "logger": logger})

            def has_renewed_twice():
                self.assertEqual(deliver(producer, "app", [b"x"]), set())
                return sum("UP -> REAUTH" in line for line in logs.output) > 2

            wait_for("renewed logins", has_renewed_twice)


class Drivers(Secured):
    def check_driver(self, user, command):
        self.add_owner(user)
        driver = self.start(user, [*command, self.outside])
        self.assertEqual(driver.ask(f"produce {user} lz4 1000,k,v,h"), "ok 0")
        self.assertEqual(driver.ask(f"consume {user} 0 1"), "ok 0,1000,k,v,h")
        self.assertEqual(driver.ask("topics"), f"ok {user}")
        self.assertRegex(driver.ask(f"delete {user}"), "(?i)error.*topic_?authorization")
        member = self.start(user, [*command, self.outside, user, user])
        member.wait_for("its record", lambda: programs.values_of(member) == ["v"])
        eventually(lambda: self.witness.committed(user, user), [1])

    def test_java(self):
        harness.fetch("java")
        self.check_driver("java", ["env", f"DRIVER_SETTINGS={self.file_of(self.java('java'))}",
                                   *programs.driver("java", "streams")])

    def test_franz_go(self):
        harness.fetch("go")
        self.check_driver("go", ["env", f"SSL_CERT_FILE={self.authority.certificate}", "DRIVER_USER=go",
                                 f"DRIVER_PASSWORD={PASSWORD}", *programs.driver("go", "franz-go")])


class Tools(Secured):
    def tool(self, name, user, arguments):
        words = [name, "--bootstrap-server", self.outside, "--command-config", str(self.file_of(self.java(user)))]
        return base64.b64decode(self.jvm.ask("\t".join(words + arguments.split())).partition(" ")[2]).decode()

    def test_acls_users_and_quotas(self):
        harness.fetch("java")
        self.jvm = self.start("tools", programs.java(programs.KAFKA_VERSION, "Tools"))
        acls, configs = "org.apache.kafka.tools.AclCommand", "org.apache.kafka.tools.ConfigCommand"
        self.add_user("ops")
        self.assertIn("ClusterAuthorizationException", self.tool(acls, "ops", "--list"))
        self.allow("ops", "ALTER ALTER_CONFIGS", "BROKER", "kafka-cluster")

        producer = "--allow-principal User:eve --producer --topic team- --resource-pattern-type prefixed"
        self.tool(acls, "ops", f"--add {producer}")
        self.assertIn("principal=User:eve, host=*, operation=WRITE, permissionType=ALLOW",
                      self.tool(acls, "ops", "--list --topic team-a --resource-pattern-type match"))
        eve = "--entity-type users --entity-name eve"
        for setting in ("SCRAM-SHA-256=[iterations=8192,password=of-eve]", "producer_byte_rate=500000"):
            self.assertIn("Completed", self.tool(configs, "ops", f"--alter {eve} --add-config {setting}"))
        self.assertRegex(self.tool(configs, "ops", f"--describe {eve}"),
                         r"(?s)producer_byte_rate=500000.*SCRAM-SHA-256=iterations=8192")
        settings = {**self.librdkafka("eve", "SCRAM-SHA-256"), "sasl.password": "of-eve"}
        self.assertEqual(deliver(client.Producer(settings), "team-a", [b"x"]), set())

        self.tool(acls, "ops", f"--remove --force {producer}")
        self.assertNotIn("User:eve", self.tool(acls, "ops", "--list"))
        for setting in ("SCRAM-SHA-256", "producer_byte_rate"):
            self.assertIn("Completed", self.tool(configs, "ops", f"--alter {eve} --delete-config {setting}"))
        self.assertNotIn("eve", self.tool(configs, "ops", "--describe --entity-type users"))


class Quotas(Secured):
    RATE = 1_000_000
    VALUES = (bytes(10_000),) * 1200

    def check_rate(self, what, move):
        """A busy machine can be slower than the quota, so only throttle_test.cc has a lower bound."""
        for user in ("slow", "free"):
            pauses = []
            seconds = move({**self.librdkafka(user), "throttle_cb": pauses.append}, user)
            rate = sum(map(len, self.VALUES)) / seconds
            print(f"{user} {what} {rate / 1e6:.2f} MB/s", file=sys.stderr)
            self.assertEqual(bool(pauses), user == "slow")
            # The first second and the last request aren't paid for within the time.
            self.assertTrue(user == "free" or rate * seconds <= self.RATE * (seconds + 2.5))

    def produce(self, settings, topic):
        start = time.monotonic()
        self.assertEqual(deliver(client.Producer(settings), topic, self.VALUES), set())
        return time.monotonic() - start

    def consume(self, settings, topic):
        start = time.monotonic()
        consumer = client.Consumer({**settings, "group.id": topic, "max.partition.fetch.bytes": 50 << 20})
        self.addCleanup(consumer.close)
        consumer.assign([client.TopicPartition(topic, 0, 0)])
        self.assertEqual(len(consumer.consume(len(self.VALUES), WAIT_SECONDS_MAX)), len(self.VALUES))
        return time.monotonic() - start

    def test_one_megabyte_a_second(self):
        harness.fetch("java")
        self.add_owner("slow")
        self.add_owner("free")
        harness.run(*programs.java(programs.KAFKA_VERSION, "org.apache.kafka.tools.ConfigCommand"),
                    "--bootstrap-server", self.cluster.bootstrap, "--alter", "--user", "slow", "--add-config",
                    f"producer_byte_rate={self.RATE},consumer_byte_rate={self.RATE}")
        self.check_rate("produces", self.produce)
        self.check_rate("consumes", self.consume)


class Connect(Secured, connect_test.Connect):
    """With the rights that Kafka's documentation of Connect lists."""

    def client_settings(self):
        return {**self.java("worker"), **{f"{kind}.{key}": value for kind in ("producer", "consumer")
                                          for key, value in self.java(kind).items()}}

    def setUp(self):
        self.witness.create(connect_test.TOPIC)
        for user in ("worker", "producer", "consumer"):
            self.add_user(user)
        self.allow("worker", "READ", "GROUP", "workers")
        for topic in connect_test.INTERNAL_TOPICS.values():
            self.allow("worker", "READ WRITE CREATE", "TOPIC", topic)
        self.allow("producer", "WRITE", "TOPIC", connect_test.TOPIC)
        self.allow("consumer", "READ", "TOPIC", connect_test.TOPIC)
        self.allow("consumer", "READ", "GROUP", "connect-sink")


class Streams(Secured, streams_test.Streams):
    """With the rights that Kafka's documentation of Streams lists."""

    def settings_files(self):
        return [self.file_of(self.java("streams"))]

    def setUp(self):
        self.add_user("streams")
        self.allow("streams", "READ", "TOPIC", "posts")
        self.allow("streams", "WRITE", "TOPIC", "counts")
        for kind in ("TOPIC", "GROUP"):
            self.allow("streams", "ALL", kind, "hashtags", "PREFIXED")


if __name__ == "__main__":
    harness.main()
