#!/usr/bin/env python3
"""`catamarand from-kafka` as a command, and brokers that start with its results.

  from_kafka_check.py PATH_OF_CATAMARAND PATH_OF_CATAMARAN
"""

import pathlib
import socket
import struct
import subprocess
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "harness"))
import brokers
import certificates


def catamarand(*words: object, **variables: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(brokers.tied([brokers.CATAMARAND, *map(str, words)]), capture_output=True, text=True,
                          check=False, timeout=brokers.WAIT_SECONDS_MAX, env={**brokers.environment(), **variables})


def metadata_answer(address: str) -> bytes:
    """To a request without a login. Empty: the broker has closed the connection."""
    host, port = address.split(":")
    request = struct.pack(">hhihi", 3, 1, 1, -1, -1)
    with socket.create_connection((host, int(port)), brokers.WAIT_SECONDS_MAX) as connection:
        connection.sendall(struct.pack(">i", len(request)) + request)
        with connection.makefile("rb") as answer:
            size = answer.read(4)
            return answer.read(int.from_bytes(size, "big"))


class FromKafka(unittest.TestCase):
    def setUp(self) -> None:
        self.broker = brokers.Broker()
        self.addCleanup(self.broker.close)
        self.address = self.broker.reserve_address()
        self.file = self.broker.directory / "server.properties"
        self.output = self.broker.directory / "new" / "folder"

    def translate(self, text: str, *words: str) -> subprocess.CompletedProcess[str]:
        self.file.write_text(text)
        return catamarand("from-kafka", self.file, "--output", self.output, *words)

    def start(self, *flags: str) -> None:
        self.broker.start(f"--config={self.output / 'broker.toml'}", *flags,
                          *(f"--advertised.{port}=" for port in ("client", "peer", "replication")))

    def ask(self, *words: object) -> str:
        done = brokers.run(self.broker.client, *map(str, words))
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout.decode()

    def test_a_broker_keeps_its_records_before_and_after_the_settings_are_applied(self) -> None:
        done = self.translate(f"listeners=PLAINTEXT://{self.address}\nadvertised.listeners=PLAINTEXT://${{HOST}}:1\n"
                              "log.retention.hours=-1\nnum.partitions=3\nlog.cleaner.min.cleanable.ratio=0.25\n",
                              "--override", "advertised.listeners=PLAINTEXT://outside.example:9")
        self.assertEqual(done.returncode, 0, done.stdout)
        self.start()
        self.assertIn(b"outside.example", metadata_answer(self.address))
        self.assertRegex(self.ask("config", "list", "cluster"), r"topic\.retention\.ms +(-1|no limit)")
        self.ask("cluster", "apply", self.output / "cluster.yaml", "--yes")
        self.assertIn("3 partitions", self.ask("topic", "create", "cars"))
        self.assertRegex(self.ask("config", "list", "cluster"), r"topic\.retention\.ms +(-1|no limit)")

    def test_a_closed_kafka_becomes_a_closed_broker(self) -> None:
        done = self.translate(f"listeners=SASL_PLAINTEXT://{self.address}\nsasl.enabled.mechanisms=SCRAM-SHA-512\n"
                              "authorizer.class.name=kafka.security.authorizer.AclAuthorizer\n")
        self.assertEqual(done.returncode, 0, done.stdout)
        authority = certificates.Authority(self.broker.directory)
        identity = authority.issue("broker", ["DNS:broker.catamaran.internal", "IP:127.0.0.1"])
        password = self.broker.directory / "password"
        password.write_text("long enough")
        self.start(*identity.flags(), f"--security.admin_password_file={password}")
        self.assertEqual(metadata_answer(self.address), b"")
        apply = ["cluster", "apply", str(self.output / "cluster.yaml"), "--yes", "--tls-ca", str(authority.certificate)]
        self.assertIn(b"login", brokers.run(self.broker.client, *apply).stderr)
        self.ask(*apply, "--user", "catamaran-admin", "--password-file", password)

    def test_an_open_kafka_needs_the_line_that_the_command_names(self) -> None:
        done = self.translate("listeners=PLAINTEXT://:9092\nadvertised.listeners=PLAINTEXT://kafka.example:9092\n")
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertIn("add: --security.profile=open\n", done.stdout)
        check = ("--check-config", f"--config={self.output / 'broker.toml'}")
        self.assertEqual(catamarand(*check).returncode, 2)
        self.assertEqual(catamarand(*check, "--security.profile=open").returncode, 0)

    def test_writes_both_files_or_none(self) -> None:
        done = self.translate("log.retention.hours=${HOURS}")
        self.assertEqual(done.returncode, 2)
        self.assertIn("${HOURS}", done.stdout)
        self.assertFalse(self.output.exists())

        self.output.mkdir(parents=True)
        (self.output / "cluster.yaml").write_text("mine")
        done = self.translate("log.retention.hours=1")
        self.assertEqual(done.returncode, 2)
        self.assertEqual({file.name: file.read_text() for file in self.output.iterdir()}, {"cluster.yaml": "mine"})
        self.assertEqual(catamarand("from-kafka", self.file, "--output", self.file / "below").returncode, 1)

    def test_refuses_wrong_usage(self) -> None:
        self.file.write_text("broker.id=1")
        for words in ([], ["absent"], [self.broker.directory], ["/dev/zero"], [self.file, self.file],
                      [self.file, "--output"], [self.file, "--override", "hidden"], [self.file, "--hidden"]):
            done = catamarand("from-kafka", *words)
            self.assertEqual((done.returncode, done.stdout), (2, ""), words)
            self.assertNotIn("hidden", done.stderr)

    def test_a_broker_names_the_command(self) -> None:
        self.file.write_text("listeners=PLAINTEXT://:9092")
        for words in ([self.file], ["--config", self.file]):
            self.assertIn("catamarand from-kafka", catamarand(*words).stderr)
        done = catamarand("--check-config", KAFKA_LOG_RETENTION_HOURS="-1")
        self.assertEqual(done.returncode, 0)
        self.assertIn("catamarand from-kafka", done.stderr)
        self.broker.start(env={**brokers.environment(), "KAFKA_LOG_RETENTION_HOURS": "-1"})
        brokers.wait_for("the warning", lambda: "kafka_variables_ignored" in self.broker.log())


if __name__ == "__main__":
    brokers.use(sys.argv[1], sys.argv[2])
    brokers.run_tests(sys.argv[3:])
