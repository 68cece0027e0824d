#!/usr/bin/env python3
"""The command line on a cluster with allow.everyone.if.no.acl.found: its warnings, and what it refuses.

open_names_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import pathlib
import shlex
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "harness"))
import brokers

SETTING = "allow.everyone.if.no.acl.found"


class OpenNamesTest(unittest.TestCase):
    """Anonymous callers are administrators. An ACL guards the topic `pay`, and `cars` is open."""

    def setUp(self) -> None:
        self.sources = self.enterContext(brokers.Workspace()).directory
        self.cluster = self.enterContext(brokers.Cluster(
            1, "--security.permissions=enforce", "--security.admins=User:ANONYMOUS",
            f"--mirror.sources={self.sources}"))
        self.assertIn("Everybody can use", self.cli(f"config set cluster {SETTING}=true"))
        for topic in ("pay", "cars"):
            self.cli(f"topic create {topic}")
            self.cluster.run("produce", topic, stdin="one\n")
        self.cli("acl allow ada --consumer-of pay --host 10.0.0.0/8")

    def cli(self, line: str, fails: bool = False) -> str:
        """All that it prints, on one line."""
        done = brokers.run(self.cluster.addresses, *shlex.split(line))
        said = " ".join((done.stdout + done.stderr).decode().split())
        self.assertEqual(done.returncode != 0, fails, f"{line}: {said}")
        return said

    def test_checks_and_warnings(self) -> None:
        self.assertIn("no ACL covers that name", self.cli("acl check bob --producer-of cars"))
        self.cli("acl check ada --consumer-of pay --host 10.1.2.3")
        self.cli("acl check ada --consumer-of pay --host 192.0.2.1", fails=True)
        self.assertIn("among them 1 topic: cars", self.cli("cluster doctor"))
        self.assertNotIn("first ACL", self.cli("acl allow ada --producer-of pay"))
        self.assertIn("first ACL on topic pa*", self.cli("acl allow bob --producer-of 'pa*'"))
        self.assertNotIn("last ACL", self.cli("acl remove ada --yes"))
        self.assertIn("last ACL on topic pa*", self.cli("acl remove bob --dry-run"))
        self.assertNotIn("last_acl_removed", self.cluster.brokers[0].log())
        file = self.cluster.directory / "cluster.yaml"
        file.write_text("acls: []\n")
        self.assertIn("last ACL on topic pa*", self.cli(f"cluster apply {file} --delete --yes"))
        self.assertIn("last_acl_removed", self.cluster.brokers[0].log())

    def test_dead_letters_wait_for_a_guarded_topic(self) -> None:
        self.assertIn("No ACL covers topic 'dlq.bills'", self.cli("queue create bills --topic pay", fails=True))
        self.assertNotIn("dlq.bills", self.cli("topic list"))
        self.cli("queue create wash --topic cars")
        self.assertIn("records of 'pay'", self.cli("queue alter wash --topic cars --topic pay", fails=True))
        self.cli("acl allow ada --consumer-of cars")
        self.cli("queue receive wash --num 1 --reject-on 1 --exec false")
        brokers.wait_for("the reason", lambda: "No ACL covers topic 'dlq.wash'" in self.cli("queue describe wash"))
        self.assertEqual(self.cluster.records("dlq.wash"), [])
        self.cli("acl allow ada --consumer-of dlq.wash")
        brokers.wait_for("the letter", lambda: self.cluster.records("dlq.wash"))

    def test_a_file_guards_dead_letters_before_it_adds_their_queue(self) -> None:
        file = self.cluster.directory / "cluster.yaml"

        def apply(queue: str, rest: str, settings: str = "", fails: bool = False) -> str:
            file.write_text(f"""queues:
  {queue}:
    topics: [pay]
    settings:
      errors.deadletterqueue.topic.name: dlq.{queue}
      errors.deadletterqueue.copy.record.enable: true
      {settings}
{rest}
""")
            return self.cli(f"cluster apply {file} --yes", fails=fails)

        acl = 'acls: [{principal: "User:ada", operation: read, resource: topic, name: dlq.bills}]'
        self.assertIn("No ACL covers topic 'dlq.fines'", apply("fines", acl, fails=True))
        self.assertIn("share.nonsense", apply("bills", acl, "share.nonsense: 1", fails=True))
        self.assertNotIn("dlq.bills", self.cli("acl list"))
        apply("bills", acl)
        apply("fines", f"settings: {{{SETTING}: false}}")
        self.assertEqual(self.cli("queue list -o name"), "bills fines")

    def test_a_file_that_lacks_it_keeps_the_setting_for_networks(self) -> None:
        name = "mirrors.copy_network_acls"
        self.cli(f"config set cluster {name}=false")
        file = self.cluster.directory / "cluster.yaml"
        file.write_text("settings: {}\n")
        self.assertNotIn(name, self.cli(f"cluster apply {file} --dry-run"))
        self.assertIn(f"{name} stays false", self.cli(f"cluster apply {file} --delete --yes"))
        exported = self.cli("cluster export")
        self.assertIn(name, exported)
        self.assertNotIn(SETTING, exported)
        file.write_text(f"settings: {{{name}: true}}\n")
        self.assertIn("false -> true", self.cli(f"cluster apply {file} --yes"))

    def test_an_acl_that_two_filters_match_is_removed_once(self) -> None:
        self.cli("acl allow bob --consumer-of cars")
        said = self.cli("acl remove bob --topic cars --consumer-of cars --yes")
        self.assertIn("Removed 1 ACL.", said)
        self.assertIn("last ACL on topic cars", said)

    def test_a_removal_finds_an_equal_network_or_fails(self) -> None:
        removal = ("acl", "remove", "ada", "--yes", "--host")
        self.assertEqual(brokers.run(self.cluster.addresses, *removal, "10.0.0.0/9").returncode, 3)
        self.cluster.run(*removal, "10.0.0.5/8")
        self.assertEqual(self.cluster.ask("acl", "list")["acls"], [])

    def test_a_deleted_user_loses_its_rights_and_opens_no_name(self) -> None:
        self.cluster.run("user", "create", "ada", "--new-password-file", "-", stdin="a long password")
        self.cli("user delete ada --yes")
        self.cli("acl check ada --consumer-of pay --host 10.1.2.3", fails=True)
        self.assertEqual([each["principal"] for each in self.cluster.ask("acl", "list")["acls"]], ["User:*"])

    def test_a_restore_gives_guarded_records_no_open_name(self) -> None:
        folder = self.cluster.directory / "backup"
        self.cli(f"backup create {folder}")
        self.cli(f"backup restore {folder} --topic cars --as cars2 --yes")
        self.cli("acl remove ada --yes")
        restore = f"backup restore {folder} --topic pay --as pay2 --yes"
        self.assertIn("No ACL covers topic pay2", self.cli(restore, fails=True))
        self.cli("acl allow ada --consumer-of pay2")
        self.cli(restore)
        self.cli("acl allow ada --consumer-of cars")
        self.assertIn("No ACL covers topic cars3",
                      self.cli(f"backup restore {folder} --topic cars --as cars3 --yes", fails=True))

    def test_a_mirror_gives_guarded_records_no_open_name(self) -> None:
        source = self.enterContext(brokers.Cluster(1, kafka=True))
        for topic in ("bikes", "wages", "taxes"):
            source.run("topic", "create", topic)
        source.run("acl", "allow", "ada", "--consumer-of", "wages", "--consumer-of", "taxes", "--host", "fd00::/8")
        for name in ("bare", "full"):
            (self.sources / f"{name}.toml").write_text(f'brokers = "{source.brokers[0].kafka}"\ntls = false\n')
        self.cli("mirror create bare --topics bikes,wages --yes")
        self.cli("mirror create full --topics taxes --acls --yes")
        brokers.wait_for("the copies", lambda: {"bikes", "taxes"} <= set(self.cli("topic list -o name").split()))
        self.assertIn("fd00::/8", self.cli("acl list --topic taxes"))
        brokers.wait_for("the refusal", lambda: "guard it at the source" in self.cli("mirror describe bare -o json"))
        self.assertNotIn("wages", self.cli("topic list"))


if __name__ == "__main__":
    brokers.main()
