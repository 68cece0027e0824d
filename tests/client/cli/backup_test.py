#!/usr/bin/env python3
"""`catamaran backup create`, `verify` and `restore`, with real brokers. K1 to K10 are in client/cli/backup/README.md.

  backup_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import contextlib
import json
import pathlib
import random
import shutil
import signal
import struct
import subprocess
import sys
import time
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path += [str(ROOT / "tests" / folder) for folder in ("harness", "conformance")]
import brokers  # noqa: E402
import certificates  # noqa: E402
from open_transaction import _crc32c as crc32c  # noqa: E402
from open_transaction import open_transaction  # noqa: E402

PARTIAL, DAMAGED = 8, 10
DAY_MS = 86_400_000
GAP = 1_000_000_000


class Side:
    """A cluster of one broker, and the command line for it."""

    def __init__(self, test, *flags):
        self.test = test
        self.broker = test.enterContext(brokers.Broker(*flags, kafka=True))
        self.login = []

    def words(self, line):
        return [*self.login, *line.replace("FOLDER", str(self.test.folder)).split()]

    def run(self, line, stdin="", code=0):
        done = brokers.run(self.broker.client, *self.words(line), stdin=stdin.encode())
        self.test.assertEqual(done.returncode, code, f"{line}: {(done.stdout + done.stderr).decode():.3000}")
        return done

    def cli(self, line, stdin="", code=0):
        """Standard output, and then standard error."""
        done = self.run(line, stdin, code)
        return (done.stdout + done.stderr).decode()

    def ask(self, line, code=0):
        return json.loads(self.run(line + " -o json", code=code).stdout)

    @contextlib.contextmanager
    def start(self, line):
        with subprocess.Popen([brokers.CATAMARAN, *self.words(line)], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              env=brokers.environment(self.broker.client), text=True) as process:
            try:
                yield process
            finally:
                process.kill()

    def fill(self, topic, values, flags=""):
        self.cli(f"topic create {topic} {flags}")
        self.add(topic, values)

    def add(self, topic, values, flags=""):
        self.cli(f"produce {topic} {flags}", "\n".join(values))

    def records(self, topic):
        lines = self.run(f"consume {topic} --offset start:end --require-all --raw -o json").stdout
        found = [{**record, "topic": "", "leader_epoch": 0} for record in brokers.json_lines(lines)]
        return sorted(found, key=lambda record: (record["partition"], record["offset"]))

    def values(self, topic):
        return "".join(record["value"] for record in self.records(topic))

    def settings(self, topic):
        """The topic's own."""
        described = self.ask("cluster export")["topics"][topic]
        return {name: str(value).lower() for name, value in described.get("settings", {}).items()}

    def copies(self, code=0):
        """Runs a backup."""
        return [(copy["topic"], copy["state"], copy["record_count"], copy["new_record_count"])
                for copy in self.ask("backup create FOLDER", code)["copies"]]


class Case(unittest.TestCase):
    def setUp(self):
        self.directory = self.enterContext(brokers.Workspace()).directory
        self.folder = self.directory / "backup"

    def files(self):
        return sorted(path for path in self.folder.rglob("*") if path.is_file())

    def flip(self, path, at):
        content = bytearray(path.read_bytes())
        content[at] ^= 1
        path.write_bytes(content)


class RestoreTest(Case):
    def test_a_cluster_comes_back_with_its_offsets_and_bytes(self):
        old, new = Side(self), Side(self)
        old.cli("config set cluster topic.retention.ms=1d --yes")
        old.cli("schema register orders-value - --format avro", '"string"')
        old.cli("topic create orders --partitions 2 -c schema.validation.value=full -c retention.ms=-1")
        old.cli("queue create mails --topic orders")
        old.add("orders", [f'"order-{n}"' for n in range(6)],
                "-p 0 --value-subject orders-value -H a=b --compression gzip")
        old.cli("queue receive mails --num 3")
        old.cli("consume orders --group billing --num 4")
        old.cli("topic delete-records orders --partition 0 --before 2 --yes")  # within a batch
        old.cli("topic alter orders --set protected=true")
        old.fill("emptied", "abc")
        old.cli("topic delete-records emptied --partition 0 --before 3 --yes")
        # Its settings would refuse or change its own records.
        old.fill("strict", ["x" * 2000], "-c message.timestamp.type=LogAppendTime")
        old.cli("topic alter strict --set max.message.bytes=100 --set writes=off --set compression.type=lz4 "
                "--set schema.validation.value=id")
        old.fill("large", ["s" * 999] * 2000 + ["L" * 8_000_000], "-c max.message.bytes=8MiB")
        old.fill("pending", "a")
        open_transaction(old.broker, "open", "pending", "aborted")
        old.add("pending", "b")
        old.cli("transaction abort open --yes")
        old.cli("backup create FOLDER")
        self.assertEqual({path.stat().st_mode & 0o077 for path in [self.folder, *self.folder.rglob("*")]}, {0})
        self.assertLess(sum(path.stat().st_size for path in self.files()), 100_000)
        self.assertIn("is intact, with 2,008 records in 6 topics", new.cli("backup verify FOLDER"))

        self.assertIn("+ topic orders (4 records", new.cli("backup restore FOLDER --dry-run"))
        new.cli("backup restore FOLDER", code=2)
        self.assertEqual(new.ask("topic list")["topics"], [])
        self.assertIn("Restored 2,008 records in 6 topics.", new.cli("backup restore FOLDER --yes"))
        for topic in ("orders", "emptied", "strict", "large", "pending"):
            self.assertTrue(new.records(topic) == old.records(topic), topic)
        self.assertEqual(new.ask("cluster export"), old.ask("cluster export"))
        self.assertIn("is protected", new.cli("topic delete orders --yes", code=4))
        new.add("orders", ['"new"'], "-p 0 --value-subject orders-value")
        self.assertEqual(new.records("orders")[-1]["offset"], 6 + GAP)
        self.assertEqual(new.run("queue receive mails --num 4").stdout, b'"order-3"\n"order-4"\n"order-5"\n"new"\n')
        self.assertEqual(new.run("consume orders --group billing --num 3").stdout, b'"order-4"\n"order-5"\n"new"\n')

        # K5
        again = new.ask("backup restore FOLDER --yes")
        self.assertEqual({each["state"] for each in again["topics"]}, {"restored earlier"})
        self.assertEqual(new.run("consume orders --group billing --offset start:end").stdout, b"")
        new.cli("topic delete-records pending --partition 0 --before 1 --yes")
        self.assertIn("pending has deleted records since", new.cli("backup restore FOLDER --yes", code=PARTIAL))

    def test_a_topic_comes_back_into_its_running_cluster(self):
        side = Side(self)
        side.fill("orders", "abcd")
        side.fill("other", "x")
        side.cli("queue create mails --topic orders")
        side.cli("queue receive mails --num 1")
        side.cli("consume orders --group billing --num 2")
        side.cli("backup create FOLDER")
        side.add("other", "y")
        self.assertIn("no restore of a backup has begun it",
                      side.cli("backup restore FOLDER --topic orders --yes", code=4))
        side.cli("topic delete orders --yes")
        # The trash isn't saved, and the queue's lost topic fails no run.
        self.assertIn(("orders", "deleted", 4, 0), side.copies())
        self.assertIn("Copy 2 of topic orders (deleted, 4 records) isn't restored",
                      side.cli("backup restore FOLDER --dry-run", code=4))
        with side.start("consume other --group billing") as member:
            member.stdout.readline()
            self.assertIn("Group billing has members", side.cli("backup restore FOLDER --topic orders --yes", code=4))
            member.terminate()
            member.wait()
        self.assertIn("is in the trash. Undelete it", side.cli("queue list", code=PARTIAL))
        said = side.cli("backup restore FOLDER --topic orders --no-gap --yes")
        self.assertEqual(said.count("warning:"), 1, said)
        self.assertIn("warning: The trash has orders (", said)
        side.add("orders", "e")
        self.assertEqual([(each["offset"], each["value"]) for each in side.records("orders")], list(enumerate("abcde")))
        self.assertEqual(side.run("queue receive mails --num 4").stdout, b"b\nc\nd\ne\n")
        self.assertEqual(side.run("consume orders --group billing --num 3").stdout, b"c\nd\ne\n")
        self.assertEqual(side.values("other"), "xy")
        side.cli("topic undelete orders --as from-trash")
        side.cli("backup restore FOLDER --topic orders --as beside --yes")
        self.assertEqual([side.values(name) for name in ("from-trash", "beside", "orders")], ["abcd", "abcd", "abcde"])

    def test_a_repetition_completes_a_queue_that_a_killed_restore_has_created(self):
        side = Side(self)
        side.fill("orders", "a")
        side.cli("queue create mails --topic orders")
        before = side.ask("cluster export")["queues"]
        side.cli("backup create FOLDER")
        side.cli("config set group/mails errors.deadletterqueue.topic.name=")
        side.cli("topic delete orders dlq.mails --purge --yes")
        side.cli("backup restore FOLDER --yes")
        self.assertEqual(side.ask("cluster export")["queues"], before)

    def test_scheduled_jobs_come_back_and_finished_ones_do_not(self) -> None:  # Q13
        old, new = Side(self), Side(self)
        old.cli("topic create orders -c retention.ms=3d")
        old.cli("queue create mails --topic orders")
        old.cli("queue create plain --topic orders")
        old.cli("config unset group/plain share.times")
        now = int(time.time() * 1000)
        later = {"value": "b", "timestamp_ms": now - 4 * DAY_MS}  # so the restore holds the retention back
        old.add("orders", "a")
        old.add("orders", "s", f"-H catamaran.deliver-at={now + DAY_MS}")
        old.add("orders", [json.dumps(later)], "--json")
        self.assertEqual(old.run("queue receive mails --num 2").stdout, b"a\nb\n")
        old.add("orders", "c")
        old.cli("backup create FOLDER")
        self.assertIn("retention.ms", new.cli("backup restore FOLDER --yes"))
        self.assertEqual(new.ask("cluster export")["queues"], old.ask("cluster export")["queues"])
        new.add("orders", "d")
        self.assertEqual(new.run("queue receive mails --num 2").stdout, b"c\nd\n")
        self.assertEqual(new.run("queue receive plain --num 5").stdout, b"a\ns\nb\nc\nd\n")
        position = next(each for each in new.ask("cluster export --offsets")["offsets"] if each["queue"] == "mails")
        self.assertEqual((position["offset"], position["finished_jobs"]["before_ms"]), (1, now + DAY_MS))
        new.cli("config set group/mails share.times=off --yes")
        self.assertEqual(new.run("queue receive mails --num 1").stdout, b"s\n")

    def test_no_default_of_the_new_cluster_takes_records(self):  # K6
        old = Side(self)
        new = Side(self, "--topic.cleanup.policy=compact,delete", "--topic.retention.bytes=1MiB",
                   "--topic.retention.ms=7d")
        old.fill("ledger", "ab")
        old.fill("own", "ab", "-c retention.ms=1d -c cleanup.policy=delete -c retention.bytes=2MiB")
        old.cli("backup create FOLDER")
        self.assertIn("cleanup.policy=delete, retention.bytes=-1, retention.ms=-1.",
                      new.cli("backup restore FOLDER --topic ledger --topic own --yes"))
        self.assertEqual(new.settings("ledger"),
                         {"cleanup.policy": "delete", "retention.bytes": "-1", "retention.ms": "-1"})
        self.assertEqual(new.settings("own"), old.settings("own"))
        old.cli("backup restore FOLDER --topic ledger --as same --yes")
        self.assertEqual(old.settings("same"), {})

    def test_a_retention_that_would_delete_at_once_is_held_back(self):  # K6
        side = Side(self)
        side.cli("topic create aged -c retention.ms=1d -c protected=true")
        side.add("aged", [json.dumps({"value": "a", "timestamp_ms": int(time.time() * 1000) - 2 * DAY_MS})], "--json")
        # Its records fit, but not together with the batches that fill its gaps.
        side.fill("sized", "a", "-c retention.bytes=250")
        for value in "bc":
            open_transaction(side.broker, "open", "sized", "aborted")
            side.cli("transaction abort open --yes")
            side.add("sized", value)
        side.cli("topic alter sized --set retention.bytes=-1")
        side.cli("backup create FOLDER")
        side.cli("topic alter sized --set retention.bytes=250 --yes")
        side.cli("backup create FOLDER")
        for topic, setting, saved in (("aged", "retention.ms", str(DAY_MS)), ("sized", "retention.bytes", "250")):
            report = side.ask(f"backup restore FOLDER --topic {topic} --as {topic}-held --yes")
            self.assertEqual(report["topics"][0]["held_settings"], [f"{setting}={saved}"])
            self.assertEqual(side.settings(f"{topic}-held"), side.settings(topic) | {setting: "-1"})
        self.assertEqual(side.values("sized-held"), "abc")
        side.cli("backup restore FOLDER --topic aged --as asked --delete-records --yes")
        self.assertEqual(side.settings("asked"), side.settings("aged"))

    def test_users_and_rights(self):
        authority = certificates.Authority(self.directory)
        password = self.directory / "password"
        password.write_text("one password for all")
        flags = [*authority.issue("broker", names=certificates.BROKER_NAMES).flags(), "--tls.client=required",
                 "--security.login=required", "--security.permissions=enforce",
                 f"--security.admin_password_file={password}"]
        old, new = Side(self, *flags), Side(self, *flags)

        def log_in(user):
            old.login = new.login = ["--tls-ca", str(authority.certificate), "--user", user,
                                     "--password-file", str(password)]

        log_in("admin")
        old.fill("orders", "a")
        old.cli(f"user create ada --new-password-file {password}")
        old.cli("acl allow ada --consumer-of orders --group billing")
        old.cli("acl allow ada --operation alter --cluster")
        self.assertIn("aren't saved without --password-hashes", old.cli("backup create FOLDER"))
        self.assertFalse([path for path in self.files() if b"stored_key" in path.read_bytes()])
        old.cli("backup create FOLDER --password-hashes")
        new.cli("backup restore FOLDER --password-hashes --yes")
        log_in("ada")
        self.assertEqual(new.values("orders"), "a")
        self.assertIn("needs an administrator", new.cli("backup restore FOLDER --topic orders --as mine --yes", code=5))
        self.assertIn("User:ada might not see all", old.cli("backup create FOLDER", code=PARTIAL))


class RunsTest(Case):
    def test_a_run_adds_what_is_new_or_begins_another_copy(self):  # K3
        side = Side(self)
        side.fill("cars", "ab")
        self.assertEqual(side.copies(), [("cars", "current", 2, 2)])
        first = {path: path.stat() for path in self.folder.rglob("*.records")}
        side.cli("topic add-partitions cars --partitions 2 --yes")
        side.add("cars", "c", "-p 0")
        side.add("cars", "d", "-p 1")
        self.assertEqual(side.copies(), [("cars", "current", 4, 2)])
        self.assertEqual([path.stat().st_mtime_ns for path in first], [each.st_mtime_ns for each in first.values()])

        side.add("cars", "efg", "-p 0")
        side.cli("topic delete-records cars --partition 0 --before 5 --yes")
        self.assertIn("has deleted 2 offsets before a run could save them",
                      side.cli("backup create FOLDER", code=PARTIAL))
        self.assertIn("lacks 2 offsets", side.cli("backup verify FOLDER"))

        side.cli("topic delete cars --yes")
        side.fill("cars", "x")
        self.assertEqual(side.copies(), [("cars", "recreated", 5, 0), ("cars", "current", 1, 1)])
        side.cli("topic undelete cars --swap --yes")
        self.assertEqual(side.copies(), [("cars", "current", 5, 0), ("cars", "recreated", 1, 0)])
        self.assertIn("had deleted 2 offsets",
                      side.cli("backup restore FOLDER --topic cars --as first --include-deleted --yes", code=PARTIAL))
        side.cli("backup restore FOLDER --topic cars --as last --yes")
        self.assertEqual(side.values("last"), "gd")
        side.cli("backup restore FOLDER --topic cars --copy 2 --as second --yes")
        self.assertEqual([side.values("first"), side.values("second")], ["abcgd", "x"])
        self.assertIn("has a backup of cluster", Side(self).cli("backup create FOLDER", code=4))

    def test_a_rollback_begins_another_copy(self):  # K3
        side = Side(self)
        side.fill("shorter", "a")
        side.fill("other", "a")
        side.broker.stop()
        shutil.copytree(side.broker.data, self.directory / "data")
        side.broker.start()
        side.add("shorter", "b")
        side.add("other", "b")
        side.copies()
        side.broker.stop()
        shutil.rmtree(side.broker.data)
        (self.directory / "data").rename(side.broker.data)
        side.broker.start()
        side.add("other", "X")
        self.assertEqual(side.copies(), [("other", "truncated", 2, 0), ("other", "current", 2, 2),
                                         ("shorter", "truncated", 2, 0), ("shorter", "current", 1, 1)])

    def test_a_missed_tombstone_begins_another_copy(self):  # K3
        side = Side(self)
        side.cli("broker confirm-clock 1 --yes")
        side.cli("topic create state -c cleanup.policy=compact -c delete.retention.ms=0 -c segment.ms=1 "
                 "-c min.cleanable.dirty.ratio=0")
        side.cli("produce state -k gone --value a")
        side.copies()
        side.cli("produce state -k gone --tombstone")

        def keys(topic):
            return {record["key"] for record in side.records(topic)}

        brokers.wait_for("compaction",
                         lambda: side.cli("produce state -k kept --value b") and keys("state") == {"kept"})
        self.assertEqual([copy[1] for copy in side.copies()], ["tombstones", "current"])
        side.cli("backup restore FOLDER --topic state --as back --yes")
        self.assertEqual(keys("back"), {"kept"})

    def test_a_run_waits_for_an_open_transaction(self):
        side = Side(self)
        side.fill("cars", "a")
        open_transaction(side.broker, "open", "cars", "aborted")
        side.add("cars", "b")
        self.assertIn("An open transaction hides", side.cli("--timeout 1s backup create FOLDER", code=PARTIAL))
        side.cli("backup verify FOLDER", code=DAMAGED)
        self.assertIn("--accept-loss", side.cli("backup restore FOLDER --topic cars --as back --yes", code=4))

        def wait_until_it_saves(topic):
            progress = self.folder / "progress.json"
            brokers.wait_for("the run", lambda: progress.exists() and any(
                copy["topic"] == topic and copy["partitions"][0]["records"]
                for copy in json.loads(progress.read_text())["copies"]))

        for how, code in ((signal.SIGINT, 130), (signal.SIGKILL, -9)):  # K1, K2
            side.fill(how.name, "abc")
            with side.start("backup create FOLDER") as run:
                wait_until_it_saves(how.name)
                self.assertIn("Another 'catamaran backup'", side.cli("backup create FOLDER", code=4))
                run.send_signal(how)
                self.assertEqual(run.wait(), code)
            self.assertIn("A later run was interrupted", side.cli("backup verify FOLDER", code=DAMAGED))
        side.fill("late", "a")
        with side.start("backup create FOLDER -o json") as run:
            wait_until_it_saves("late")
            side.cli("schema register cars-value - --format avro", '"string"')  # K9
            side.add("cars", ['"c"'], "--value-subject cars-value")
            side.cli("transaction abort open --yes")
            self.assertEqual(run.wait(), 0, run.stdout.read() if run.poll() else "")
        self.assertEqual(len(list(self.folder.glob("records/*SIG*/*"))), 2)
        new = Side(self)
        new.cli("backup restore FOLDER --yes")
        self.assertEqual(new.run("consume cars --offset start:end").stdout, b'a\nb\n"c"\n')
        self.assertEqual([new.values("SIGINT"), new.values("SIGKILL")], ["abc", "abc"])


class FilesTest(Case):
    def setUp(self):
        super().setUp()
        self.side = Side(self)
        self.side.cli("topic create cars")
        for values in ("ab", "cd", "ef"):
            self.side.add("cars", values)
            self.side.cli("backup create FOLDER")
        self.middle = self.folder / "records/1-cars/0-1.records"

    def test_each_changed_or_missing_file_is_named(self):  # K4
        self.assertEqual(len(self.files()), 9)
        for path in self.files():
            content = path.read_bytes()
            spots = {0, len(content) - 1, *random.Random(0).sample(range(len(content)), 4)}
            changes = [content[:at] + bytes([content[at] ^ 1]) + content[at + 1:] for at in spots]
            for changed in (*changes, content[:-1], content + b"\n", b"", None):
                path.unlink() if changed is None else path.write_bytes(changed)
                self.assertIn(f'"{path}"', self.side.cli("backup verify FOLDER", code=DAMAGED))
            point = f"--point {path.stem[-1]}" if path.parent.name == "points" else ""
            self.assertIn(f'"{path}" is missing',
                          self.side.cli(f"backup restore FOLDER {point} --topic cars --as b --yes", code=1))
            path.write_bytes(content)
        self.side.cli("backup verify FOLDER")
        self.middle.write_bytes(self.middle.with_name("0-2.records").read_bytes())
        self.assertIn(f'"{self.middle}" was changed, or belongs', self.side.cli("backup verify FOLDER", code=DAMAGED))

    def test_a_restore_stops_at_a_damaged_file_and_continues_later(self):  # K5, K7
        side, restore = self.side, "backup restore FOLDER --yes --topic cars --as "
        self.flip(self.middle, 100)
        self.assertIn(f'"{self.middle}" was changed', side.cli(restore + "b", code=PARTIAL))
        self.assertIn("read-only", side.cli("produce b --value x", code=5))
        for _ in range(2):
            self.assertIn("b-0 lacks 2 records", side.cli(restore + "lossy-b --accept-loss", code=PARTIAL))
        self.flip(self.middle, 100)
        side.cli(restore + "b")
        self.assertEqual([side.values("b"), side.values("lossy-b")], ["abcdef", "abef"])
        self.assertIn("b-0 lacks 2 records", side.cli(restore + "lossy-b", code=PARTIAL))

    def test_a_run_replaces_a_copy_that_lacks_a_file(self):
        self.middle.unlink()
        self.assertEqual(self.side.copies(PARTIAL), [("cars", "damaged", 6, 0), ("cars", "current", 6, 6)])
        shutil.rmtree(self.middle.parent)
        self.assertEqual(self.side.copies(), [("cars", "current", 6, 0)])
        self.side.cli("backup verify FOLDER")
        self.assertIn("isn't empty", self.side.cli(f"backup create {self.directory}", code=2))

    def test_the_files_follow_formats_md(self):
        text = (self.folder / "manifest.json").read_bytes()
        manifest, rest = json.loads(text), text.split(b"\n", 2)[2]
        self.assertEqual((manifest["format"], manifest["checksum"]), (1, f"{crc32c(rest):08x}"))
        previous = 0
        for number in range(3):
            content = self.middle.with_name(f"0-{number}.records").read_bytes()
            *fields, checksum = struct.unpack_from(">8s16xqiqqII", content)
            self.assertEqual(fields, [b"CATBAK01", 1, 0, number, 2 * number, previous])
            self.assertEqual(checksum, crc32c(content[:56]))
            covered, at = content[:56], 60
            while at < len(content):
                end, kind, _, stored, previous = struct.unpack_from(">qBIII", content, at)
                covered += content[at:at + 17] + content[at + 21:at + 21 + stored]
                self.assertEqual((end, previous), (2 * number + 2, crc32c(covered)))
                at += 21 + stored
            self.assertEqual(kind, 255)
        self.assertEqual(manifest["copies"][0]["partitions"][0]["checksum"], previous)
        rest = rest.replace(b'"format": 1', b'"format": 3')
        (self.folder / "manifest.json").write_bytes(b'{\n  "checksum": "%08x",\n' % crc32c(rest) + rest)
        self.assertIn("Use a later version", self.side.cli("backup create FOLDER", code=4))


if __name__ == "__main__":
    brokers.main()
