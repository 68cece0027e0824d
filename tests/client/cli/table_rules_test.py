#!/usr/bin/env python3
"""What other commands do with tables: rights, the cluster's file, backups, and warnings of falling versions.

  table_rules_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import base64
import contextlib
import http.client
import json
import pathlib
import re
import sys
import unittest
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path += [str(ROOT / "tests" / folder) for folder in ("harness", "conformance")]
import brokers  # noqa: E402
import certificates  # noqa: E402
from open_transaction import _crc32c as crc32c  # noqa: E402

DAY_MS = 86_400_000
GAP = 1_000_000_000
FALLING = "Versions and tokens of table locks can fall or repeat"


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


class Side:
    """A cluster of one broker."""

    def __init__(self, test: unittest.TestCase, *flags: str, is_open: bool = True) -> None:
        self.test = test
        self.broker = test.enterContext(brokers.Broker(*flags, kafka=is_open, console=is_open))
        self.login: list[str] = []

    def cli(self, line: str, stdin: str = "", fails: bool = False) -> str:
        """All that it prints, on one line."""
        done = brokers.run(self.broker.client, *self.login, *line.split(), stdin=stdin.encode())
        said = " ".join((done.stdout + done.stderr).decode().split())
        self.test.assertEqual(done.returncode != 0, fails, f"{line}: {said}")
        return said

    def settings(self, topic: str) -> dict[str, str]:
        """The topic's own."""
        described = json.loads(self.cli("-q cluster export --only topics -o json"))["topics"][topic]
        return {name: str(value).lower() for name, value in described.get("settings", {}).items()}

    def call(self, method: str, request: dict[str, Any]) -> Any:
        """The answer or the error. It repeats the call while a leader or a coordinator is new."""
        def attempt() -> Any:
            with contextlib.closing(http.client.HTTPConnection(self.broker.console, timeout=60)) as connection:
                connection.request("POST", f"/api/catamaran.v1.{method}", json.dumps(request),
                                   {"Content-Type": "application/json"})
                answer = connection.getresponse()
                return None if answer.status == 503 else [json.loads(answer.read())]

        return brokers.wait_for(method, attempt)[0]

    def take(self, holder: str, topic: str = "locks") -> int:
        """Returns the token."""
        answer = self.call("TableService/WriteKeys",
                           {"topic": topic, "changes": [{"key": encoded("lock"), "value": encoded(holder)}]})
        self.test.assertIn("results", answer)
        return int(answer["results"][0].get("token", 0))

    def holder(self, topic: str = "locks") -> str:
        answer = self.call("TableService/GetKey", {"topic": topic, "key": encoded("lock")})
        return base64.b64decode(answer["entry"]["value"]).decode()


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = self.enterContext(brokers.Workspace()).directory
        self.side = Side(self)
        self.side.cli("topic create locks -c table=write")


class RefusalTest(Case):
    def test_no_other_writer_reaches_a_write_table(self) -> None:
        side = self.side
        side.take("a")
        side.cli("topic create plain")
        self.assertIn("table=write", side.cli("topic delete-records locks --all-partitions --before 1 --dry-run",
                                              fails=True))
        self.assertIn("without a tombstone", str(side.call("TopicService/DeleteRecords",
                                                           {"topic": "locks", "before_offset": 1})))
        self.assertIn("can't take dead letters", side.cli("queue create jobs --topic plain --dead-letters locks",
                                                          fails=True))
        record = {"key": encoded("lock"), "value": encoded("b")}
        writes = [{"topic": topic, "record": record} for topic in ("plain", "locks")]
        request = {"writer": "w", "sequence": 1, "records": writes}
        self.assertIn("table=write", str(side.call("TransactionService/Transact", request)))
        # The sequence is unused, and neither log has got a record or a marker.
        side.call("TransactionService/Transact", request | {"records": writes[:1]})
        self.assertEqual(json.loads(side.cli("-q consume plain --offset start:end -o json"))["offset"], 0)
        self.assertEqual(side.take("c"), 1)

    def test_a_file_that_names_only_the_kind_of_a_table_converges(self) -> None:
        file = self.directory / "cluster.yaml"
        file.write_text("topics:\n  locks: {settings: {table: write, table.bytes: 1MiB}}\n"
                        "  cars: {settings: {table: read}}\n")
        self.side.cli(f"cluster apply {file} --yes")
        self.side.cli(f"cluster apply {file} --fail-on-drift")
        self.assertEqual(self.side.settings("cars"), {"table": "read", "cleanup.policy": "compact"})
        file.write_bytes(brokers.run(self.side.broker.client, "cluster", "export").stdout)
        other = Side(self)
        other.cli(f"cluster apply {file} --yes")
        other.cli(f"cluster apply {file} --fail-on-drift")
        self.assertEqual(other.settings("locks"), self.side.settings("locks"))
        file.write_text("topics:\n  cars: {settings: {table: off, cleanup.policy: compact}}\n")
        self.assertIn("versions and tokens can fall", other.cli(f"cluster apply {file} --delete --dry-run"))


class RightsTest(unittest.TestCase):
    def test_a_large_table_needs_the_right_to_alter_the_clusters_settings(self) -> None:
        directory = self.enterContext(brokers.Workspace()).directory
        password = directory / "password"
        password.write_text("one password for all")
        authority = certificates.Authority(directory)
        side = Side(self, *authority.issue("broker", names=certificates.BROKER_NAMES).flags(), "--tls.client=required",
                    "--security.login=required", "--security.permissions=enforce",
                    f"--security.admin_password_file={password}", is_open=False)

        def run(user: str, line: str, fails: bool = False) -> str:
            side.login = ["--tls-ca", str(authority.certificate), "--user", user, "--password-file", str(password)]
            return side.cli(line, fails=fails)

        run("admin", f"user create ada --new-password-file {password}")
        run("admin", "acl allow ada --operation all --topic locks")
        self.assertIn("above 64 MiB", run("ada", "topic create locks -c table=write -c table.bytes=65MiB", fails=True))
        run("ada", "topic create locks -c table=write -c table.bytes=64MiB")
        self.assertIn("above 64 MiB", run("ada", "topic alter locks --set table.bytes=65MiB", fails=True))
        run("admin", "topic alter locks --set table.bytes=100MiB")
        run("ada", "topic alter locks --set table.bytes=100MiB --set segment.ms=1m")
        run("ada", "topic alter locks --set table.bytes=80MiB")
        run("ada", "topic alter locks --set table.bytes=81MiB", fails=True)
        run("ada", "topic alter locks --set table=write")
        run("ada", "topic alter locks --set table=read --yes")
        self.assertIn("an existing topic table=write", run("ada", "topic alter locks --set table=write", fails=True))


class BackupTest(Case):
    def age(self, milliseconds: int) -> None:
        """Makes the backup older."""
        path = self.directory / "saved/manifest.json"
        rest = re.sub(rb'("saved_at_ms": )(\d+)', lambda found: b"%s%d" % (found[1], int(found[2]) - milliseconds),
                      path.read_bytes().split(b"\n", 2)[2])
        path.write_bytes(b'{\n  "checksum": "%08x",\n' % crc32c(rest) + rest)

    def restore(self, flags: str) -> str:
        return self.side.cli(f"backup restore {self.directory}/saved --topic locks {flags}")

    def test_tokens_rise_above_the_original_and_earlier_restores(self) -> None:
        side = self.side
        side.take("a")
        side.cli(f"backup create {self.directory}/saved")
        original = side.take("b")
        self.assertIn("New versions and tokens are above", self.restore("--as first --dry-run"))
        self.restore("--as first --yes")
        self.assertEqual(side.settings("first"), side.settings("locks"))
        self.assertEqual(side.holder("first"), "a")
        first = side.take("c", "first")
        self.assertGreater(first, original + GAP)
        self.restore("--as second --yes")
        self.assertGreater(side.take("d", "second"), first)

        self.age(365 * DAY_MS)
        self.restore("--as late --yes")
        late = side.take("e", "late")
        self.assertAlmostEqual(late / (365 * DAY_MS * 1000), 1, places=3)
        side.broker.stop()
        side.broker.start()
        self.assertEqual((side.holder("late"), side.take("f", "late")), ("e", late + 1))
        # The gap is saved, too.
        side.cli(f"backup create {self.directory}/again")
        side.cli(f"backup restore {self.directory}/again --topic late --as later --yes")
        self.assertEqual(side.holder("later"), "f")
        self.assertGreater(side.take("g", "later"), late + GAP)

    def test_an_old_copy_continues_above_the_newer_ones(self) -> None:
        side = self.side
        side.take("a")
        side.cli(f"backup create {self.directory}/saved")
        self.age(DAY_MS)
        side.cli("topic delete locks --purge --yes")
        self.restore("--yes")
        restored = side.take("b")
        side.cli(f"backup create {self.directory}/saved")
        self.restore("--copy 1 --as old --yes")
        self.assertGreater(side.take("c", "old"), restored + GAP)

    def test_the_command_says_when_tokens_can_fall(self) -> None:
        self.side.cli(f"backup create {self.directory}/saved")
        self.side.cli("topic delete locks --purge --yes")
        self.age(-DAY_MS)
        self.assertIn(f"{FALLING}, because this machine's clock", self.restore("--dry-run"))
        self.age(1000 * DAY_MS)
        self.assertIn(f"{FALLING}, because the gap for a backup of this age", self.restore("--dry-run"))
        self.restore("--as capped --yes")
        self.assertEqual(self.side.take("a", "capped"), 2**46 + GAP)
        self.assertIn(f"{FALLING}, because of --no-gap", self.restore("--no-gap --yes"))
        self.assertEqual(self.side.take("a"), 0)
        self.assertIn("has begun with --no-gap", self.side.cli(
            f"backup restore {self.directory}/saved --topic locks --yes", fails=True))


class WarningTest(Case):
    def test_a_kind_that_can_not_come_back(self) -> None:
        self.side.cli("table create wide -p 2")
        for change in ("--set table=read", "--unset table"):
            self.assertIn("never get table=write again", self.side.cli(f"topic alter wide {change} --dry-run"))
            self.assertNotIn("never", self.side.cli(f"topic alter locks {change} --dry-run"))

    def test_a_deletion_and_a_reused_name(self) -> None:
        side = self.side
        side.cli("topic create plain -c cleanup.policy=compact")
        self.assertNotIn("tokens", side.cli("topic delete plain --yes"))
        self.assertIn(FALLING, side.cli("topic delete locks --dry-run"))
        self.assertIn(FALLING, side.cli("topic delete locks --yes"))
        self.assertNotIn("tokens", side.cli("topic undelete locks --dry-run"))
        [first] = [each["topic_id"] for each in json.loads(side.cli("-q topic list --deleted -o json"))["topics"]
                   if each["name"] == "locks"]
        side.cli("topic create locks")
        self.assertIn(FALLING, side.cli("topic undelete locks --swap --dry-run"))
        side.cli("topic delete locks --yes")
        self.assertIn(FALLING, side.cli(f"topic undelete locks --id {first[:8]} --yes"))
        self.assertIn(FALLING, side.cli("topic undelete plain --as locks --swap --dry-run"))

    def test_a_promotion_by_force_and_a_rewind(self) -> None:
        old, new = self.side, Side(self, f"--mirror.sources={self.directory}")
        for name, side in (("old", old), ("new", new)):
            (self.directory / f"{name}.toml").write_text(f"brokers = '{side.broker.kafka}'\ntls = false\n")
        old.take("a")
        self.assertIn("A return refuses topics with table=write", new.cli("mirror check old --topics locks"))
        new.cli("mirror create old --topics locks")
        request = {"topic": "locks", "key": encoded("lock")}
        brokers.wait_for("the copy", lambda: "entry" in new.call("TableService/GetKey", request))
        self.assertIn("a holder on each side", new.cli("mirror promote old --force --dry-run"))
        new.cli("mirror promote old --force --yes")
        lost, token = old.take("b"), new.take("c")
        self.assertGreater(token, lost)
        self.assertIn("can't be returned", new.cli("mirror return old --dry-run", fails=True))

        old.broker.stop()
        old.broker.start(f"--mirror.sources={self.directory}")
        old.cli("topic alter locks --set writes=off")
        old.cli("mirror create new --topics locks --adopt")
        brokers.wait_for("the stop", lambda: FALLING in old.cli("mirror rewind new --dry-run"))
        old.cli("mirror rewind new --yes")
        brokers.wait_for("the newer token",
                         lambda: old.call("TableService/GetKey", request).get("entry", {}).get("token") == str(token))


class ElectionTest(unittest.TestCase):
    def test_an_unclean_election_names_the_tables_without_a_leader(self) -> None:
        cluster = self.enterContext(brokers.Cluster(3))
        for name, broker, setting in (("locks", 3, "table=write"), ("plain", 3, "cleanup.policy=compact"),
                                      ("led", 1, "table=write")):
            cluster.run("topic", "create", name, "--assignment", broker, "-c", setting)
        cluster.brokers[2].stop()

        def said(*flags: str) -> str:
            done = brokers.run(cluster.brokers[0].client, "partition", "elect-leaders", "--dry-run", *flags)
            return " ".join(done.stderr.decode().split())

        brokers.wait_for("the warning", lambda: FALLING in said("--unclean"))
        self.assertNotIn("tokens", said() + said("--unclean", "--topic", "plain"))


if __name__ == "__main__":
    brokers.main()
