"""Runs the commands of docs/move-from-kafka.md, with Apache Kafka as the source."""

import os
import shlex
import shutil
import sys
import unittest

import confluent_kafka as client
from confluent_kafka import admin

import harness
import programs
from witness import Witness, only

sys.path.append(str(harness.ROOT / "tests/docs"))
import brokers  # isort: skip (harness has made it importable)
import certificates  # isort: skip
import run_blocks  # isort: skip

PAGE = "docs/move-from-kafka.md"


class MoveFromKafka(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(brokers.Workspace()).directory
        authority = certificates.Authority(self.enterContext(brokers.Workspace()).directory)
        self.source = self.enterContext(harness.ClosedKafka(authority, KAFKA_HEAP="512m"))
        self.target = self.enterContext(harness.Cluster(1, {"mirror.sources": self.folder}))
        shutil.copy(authority.certificate, self.folder / "ca.pem")
        (self.folder / "password").write_text(self.source.PASSWORD)

    def fill_source(self):
        settings = {"bootstrap.servers": self.source.bootstrap, "log_level": 0, **self.source.login()}
        administrator = admin.AdminClient(settings)
        only(administrator.alter_user_scram_credentials([admin.UserScramCredentialUpsertion(
            "mirror", admin.ScramCredentialInfo(admin.ScramMechanism.SCRAM_SHA_256, 4096),
            self.source.PASSWORD.encode())]))
        only(administrator.create_acls([
            admin.AclBinding("TOPIC", "ord", "PREFIXED", "User:shop", "*", "WRITE", "ALLOW")]))
        witness = Witness(self.source, self.source.login())
        witness.create("orders")
        witness.write("orders", [{"value": f"order-{number}"} for number in (1, 2, 3)])
        consumer = client.Consumer({**settings, "group.id": "billing", "auto.offset.reset": "earliest"})
        consumer.subscribe(["orders"])
        self.assertEqual(len(consumer.consume(2, harness.WAIT_SECONDS_MAX)), 2)
        consumer.commit(asynchronous=False)
        consumer.close()

    def open_shell(self):
        """With the tools, files and variables that the page expects of its reader."""
        programs.write_properties(self.folder / "admin.properties", self.source.java_login())
        command = programs.java(programs.KAFKA_VERSION, "org.apache.kafka.tools.AclCommand")
        tool = self.folder / "kafka-acls.sh"
        tool.write_text(f'#!/bin/sh\nexec {shlex.join(command)} "$@"\n')
        tool.chmod(0o755)
        shell = run_blocks.Shell(self.folder, f"{self.folder}:{harness.options.build}/client/cli:{os.environ['PATH']}")
        self.addCleanup(shell.stop)
        shell.environment.update(KAFKA=self.source.bootstrap, SOURCES=str(self.folder),
                                 CATAMARAN_BROKERS=self.target.addresses)
        return shell

    def test_the_page(self):
        self.fill_source()
        shell = self.open_shell()
        for block in run_blocks.blocks_of(PAGE, (harness.ROOT / PAGE).read_text()):
            run_blocks.run_block(shell, block)
        acls = self.target.run("acl", "list")
        self.assertRegex(acls, "shop.*orders|orders.*shop")
        self.assertNotIn("deny", acls.lower())
        returned = Witness(self.source, self.source.login()).read("orders")
        self.assertEqual([each.value() for each in returned[3:]], [b"order-4"])


if __name__ == "__main__":
    harness.main()
