"""Runs the commands of docs/operate/move-from-kafka.md, with Apache Kafka as the source."""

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

PAGE = "docs/operate/move-from-kafka.md"
RECIPE = "## If Kafka allows everyone"


def blocks():
    """The page's blocks: those of the usual move, and those of the recipe, which versions_test.py runs."""
    text = (harness.ROOT / PAGE).read_text()
    start = text.index(RECIPE)
    first, last = (text.count("\n", 0, at) for at in (start, text.index("\n## ", start)))
    found = list(run_blocks.blocks_of(PAGE, text))
    recipe = [block for block in found if first <= block.line <= last]
    return [block for block in found if block not in recipe], recipe


class Reader(unittest.TestCase):
    """What a reader of the page has."""
    SETTINGS = ""  # of Kafka

    def setUp(self):
        self.folder = self.enterContext(brokers.Workspace()).directory
        authority = certificates.Authority(self.enterContext(brokers.Workspace()).directory)
        self.source = self.enterContext(harness.ClosedKafka(authority, KAFKA_HEAP="512m", KAFKA_SETTINGS=self.SETTINGS))
        self.target = self.enterContext(harness.Cluster(1, {"mirror.sources": self.folder}))
        shutil.copy(authority.certificate, self.folder / "ca.pem")
        (self.folder / "password").write_text(self.source.PASSWORD)

    def fill_source(self, *more_users):
        settings = {"bootstrap.servers": self.source.bootstrap, "log_level": 0, **self.source.login()}
        administrator = admin.AdminClient(settings)
        for user in ("mirror", *more_users):
            only(administrator.alter_user_scram_credentials([admin.UserScramCredentialUpsertion(
                user, admin.ScramCredentialInfo(admin.ScramMechanism.SCRAM_SHA_256, 4096),
                self.source.PASSWORD.encode())]))
        witness = Witness(self.source, self.source.login())
        witness.create("orders")
        witness.write("orders", [{"value": f"order-{number}"} for number in (1, 2, 3)])
        consumer = client.Consumer({**settings, "group.id": "billing", "auto.offset.reset": "earliest"})
        consumer.subscribe(["orders"])
        self.assertEqual(len(consumer.consume(2, harness.WAIT_SECONDS_MAX)), 2)
        consumer.commit(asynchronous=False)
        consumer.close()
        return administrator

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


class MoveFromKafka(Reader):
    def test_the_page(self):
        administrator = self.fill_source()
        for right in (("TOPIC", "ord", "PREFIXED", "User:shop", "*", "WRITE"),
                      ("GROUP", "billing", "LITERAL", "User:shop", "*", "READ")):
            only(administrator.create_acls([admin.AclBinding(*right, "ALLOW")]))
        shell = self.open_shell()
        for block in blocks()[0]:
            run_blocks.run_block(shell, block)
        acls = self.target.run("acl", "list")
        self.assertRegex(acls, "shop.*orders|orders.*shop")
        self.assertNotIn("deny", acls.lower())
        returned = Witness(self.source, self.source.login()).read("orders")
        self.assertEqual([each.value() for each in returned[3:]], [b"order-4"])


if __name__ == "__main__":
    harness.main()
