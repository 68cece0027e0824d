"""Who a client is, and what it can do to another: passwords, certificates and producer ids, on real brokers."""

import base64
import json
import socket
import ssl
import tempfile
import unittest
import urllib.error
import urllib.request
from pathlib import Path

import confluent_kafka as client
from confluent_kafka import admin

import harness
from harness import brokers, wait_for
from witness import only

import certificates  # isort: skip (harness has made it importable)

ADMIN = ("admin", "first secret")
MECHANISMS = ("SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN")
# The subject for openssl, and what X500Principal.getName() of Java 17 says.
SUBJECTS = {
    "/L=Köln/CN=till": "CN=till,L=Köln",
    "/CN=till/emailAddress=a@b.test": "1.2.840.113549.1.9.1=#16086140622e74657374,CN=till",
    "/street=Main St, 1/serialNumber=12/CN=a=b#": r"CN=a\=b\#,2.5.4.5=#13023132,STREET=Main St\, 1",
    "/OU=a+OU=b/CN=till": "CN=till,OU=a+OU=b",
}


class Identity(unittest.TestCase):
    """The broker's certificate is of an intermediate authority, and only tls.ca has that one."""

    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.root = certificates.Authority(cls.folder)
        cls.authority = cls.root.delegate("intermediate")
        cls.password_file = cls.folder / "admin.password"
        cls.password_file.write_bytes(b"\xef\xbb\xbf" + ADMIN[1].encode() + b"\r\n")
        identity = cls.authority.issue("broker", names=certificates.LOCAL_NAMES)
        cls.cluster = harness.Cluster(1, {
            **{f"tls.{port}": "optional" for port in ("client", "kafka", "console")},
            "security.login": "optional", "security.permissions": "enforce", "security.admins": "User:ANONYMOUS",
            "security.admin_password_file": cls.password_file})
        cls.broker = cls.cluster.brokers[0]
        cls.console = cls.broker.reserve_address()
        cls.broker.flags += [*identity.flags(), f"--listen.console={cls.console}"]
        cls.enterClassContext(cls.cluster)
        cls.admin = admin.AdminClient({"bootstrap.servers": cls.cluster.bootstrap, "log_level": 0})

    def call(self, method, body, login):
        basic = base64.b64encode(":".join(login).encode()).decode()
        request = urllib.request.Request(f"http://{self.console}/api/catamaran.v1.{method}", json.dumps(body).encode(),
                                         {"content-type": "application/json", "authorization": f"Basic {basic}"})
        try:
            with urllib.request.urlopen(request) as answer:
                return json.load(answer)
        except urllib.error.HTTPError as error:
            with error:
                self.assertEqual(error.code, 401, error.read())
                return None

    def add_user(self, name, *rights):
        login = (name, f"password of {name}")
        file = self.folder / name
        file.write_text(login[1])
        self.cluster.run("user", "create", name, "--new-password-file", file)
        if rights:
            self.cluster.run("acl", "allow", name, *rights)
        return login

    def settings(self, login, mechanism):
        return {"bootstrap.servers": self.cluster.bootstrap, "security.protocol": "SASL_SSL", "log_level": 0,
                "ssl.ca.location": str(self.root.certificate), "sasl.mechanism": mechanism,
                "sasl.username": login[0], "sasl.password": login[1]}

    def logs_in(self, settings):
        errors = []
        producer = client.Producer({**settings, "error_cb": errors.append})

        def outcome():
            producer.poll(0)
            if any(error.name() == "_AUTHENTICATION" for error in errors):
                return "refused"
            try:
                return producer.list_topics(timeout=0.2) and "served"
            except client.KafkaException:
                return None
        return wait_for("the end of a login", outcome) == "served"

    def ways_in(self, login):
        ways = {each for each in MECHANISMS if self.logs_in(self.settings(login, each))}
        return ways | (set() if self.call("TopicService/ListTopics", {}, login) is None else {"HTTP"})

    def set_password(self, login, mechanism):
        info = admin.ScramCredentialInfo(mechanism, 4096)
        change = admin.UserScramCredentialUpsertion(login[0], info, login[1].encode())
        only(self.admin.alter_user_scram_credentials([change]))

    def test_a_new_password_for_one_mechanism_ends_the_old_one(self):
        old, new, newest = self.add_user("ada"), ("ada", "new password"), ("ada", "newest password")
        self.set_password(new, admin.ScramMechanism.SCRAM_SHA_512)
        self.assertEqual((self.ways_in(old), self.ways_in(new)), (set(), {"SCRAM-SHA-512", "PLAIN", "HTTP"}))
        self.set_password(new, admin.ScramMechanism.SCRAM_SHA_256)
        self.set_password(newest, admin.ScramMechanism.SCRAM_SHA_512)
        self.broker.stop()
        self.broker.start()
        self.cluster.wait_until_healthy()
        self.assertEqual(self.ways_in(new), {"SCRAM-SHA-256"})
        self.assertEqual(self.ways_in(newest), {"SCRAM-SHA-512", "PLAIN", "HTTP"})

    def test_deleting_one_mechanism_ends_the_password(self):
        login = self.add_user("kim")
        deletion = admin.UserScramCredentialDeletion("kim", admin.ScramMechanism.SCRAM_SHA_512)
        only(self.admin.alter_user_scram_credentials([deletion]))
        self.assertEqual(self.ways_in(login), set())

    def test_the_command_line_reads_a_password_file_as_the_broker_does(self):
        self.assertEqual(self.whoami("--user", "admin", "--password-file", self.password_file), "User:admin")

    def whoami(self, *flags):
        return self.cluster.run("whoami", "-o", "name", "--tls-ca", self.root.certificate, *flags).strip()

    def test_acls_name_a_certificate_as_java_or_as_openssl_does(self):
        self.cluster.run("topic", "create", "sales")
        for subject, in_java in SUBJECTS.items():
            with self.subTest(subject):
                till = self.authority.issue("till", subject=subject)
                login = ["--tls-certificate", till.certificate, "--tls-key", till.key]
                write = ["produce", "sales", "--value", "1", "--tls-ca", self.root.certificate, *login]
                self.cluster.run("acl", "allow", self.whoami(*login), "--producer-of", "sales")
                self.cluster.run(*write)
                self.cluster.run("acl", "deny", f"User:{in_java}", "--topic", "sales", "--operation", "write")
                self.assertIn(b"isn't allowed", brokers.run(self.cluster.addresses, *write).stderr)

    def test_each_port_completes_the_chain(self):
        for address in (self.broker.client, self.cluster.bootstrap, self.console):
            context = ssl.create_default_context(cafile=self.root.certificate)
            context.set_alpn_protocols(["h2", "http/1.1"])
            with self.subTest(address), socket.create_connection(address.split(":")) as line:
                context.wrap_socket(line, server_hostname="localhost").close()

    def test_a_sasl_client_can_have_a_foreign_certificate(self):
        # It has the name of ours, or the client wouldn't show it.
        (self.folder / "elsewhere").mkdir()
        foreign = certificates.Authority(self.folder / "elsewhere", "intermediate").issue("admin")
        shown = {"ssl.certificate.location": str(foreign.certificate), "ssl.key.location": str(foreign.key)}
        self.assertTrue(self.logs_in({**self.settings(ADMIN, "PLAIN"), **shown}))
        producer = client.Producer({"bootstrap.servers": self.cluster.bootstrap, "security.protocol": "SSL",
                                    "ssl.ca.location": str(self.root.certificate), "log_level": 0, **shown})

        def is_logged():
            producer.poll(0)
            return "Its certificate was refused" in self.broker.log()
        wait_for("its refusal", is_logged)

    def test_nobody_gives_up_the_producer_id_of_another(self):
        self.cluster.run("topic", "create", "pay")
        eve, bob = self.add_user("eve", "--producer-of", "pay"), self.add_user("bob", "--producer-of", "toys")
        producer = client.Producer({**self.settings(eve, "PLAIN"), "enable.idempotence": True})
        errors = []
        producer.produce("pay", b"1", on_delivery=lambda error, _: errors.append(error))
        producer.flush(harness.WAIT_SECONDS_MAX)
        own = int(self.call("ProducerService/InitProducerId", {}, bob)["producer"]["producer_id"])
        of_eve = {"producerId": own - 1, "producerEpoch": 32767}
        for _ in range(101):
            self.call("ProducerService/InitProducerId", {"current": of_eve}, bob)
        producer.produce("pay", b"2", on_delivery=lambda error, _: errors.append(error))
        producer.flush(harness.WAIT_SECONDS_MAX)
        self.assertEqual(errors, [None, None])

    def test_the_right_to_delete_on_the_cluster_deletes_topics(self):
        ops = self.add_user("ops", "--cluster", "--operation", "all")
        self.cluster.run("acl", "deny", "ops", "--topic", "kept", "--operation", "delete")
        as_ops = admin.AdminClient(self.settings(ops, "PLAIN"))
        for topic in ("gone", "kept"):
            self.cluster.run("topic", "create", topic)
        only(as_ops.delete_topics(["gone"]))
        with self.assertRaisesRegex(client.KafkaException, "TOPIC_AUTHORIZATION_FAILED"):
            only(as_ops.delete_topics(["kept"]))


if __name__ == "__main__":
    harness.main()
