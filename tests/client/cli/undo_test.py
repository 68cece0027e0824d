#!/usr/bin/env python3
"""Previews of deletions, protected topics and the trash, through the command line.

  undo_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import pty
import select
import subprocess
import sys
import unittest
from collections.abc import Callable
from typing import Any

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "harness"))
import brokers

DAY_MS = 86_400_000


class WithBroker(unittest.TestCase):
    """Each test has a new cluster of one broker."""

    def setUp(self) -> None:
        self.broker = self.enterContext(brokers.Broker())
        self.cli("broker confirm-clock 1 --yes")

    def attempt(self, line: str, stdin: str = "") -> subprocess.CompletedProcess[bytes]:
        return brokers.run(self.broker.client, *line.split(), stdin=stdin.encode())

    def cli(self, line: str, stdin: str = "", code: int = 0) -> str:
        """Standard output, and then standard error."""
        done = self.attempt(line, stdin)
        said = (done.stdout + done.stderr).decode()
        self.assertEqual(done.returncode, code, f"{line:.200}: {said:.2000}")
        return said

    def topics(self, line: str) -> Any:
        done = self.attempt(line + " -o json")
        self.assertEqual(done.returncode, 0, done.stderr)
        return json.loads(done.stdout)["topics"]

    def at_terminal(self, line: str, answer: str, code: int, meanwhile: Callable[[], object] = lambda: None) -> str:
        """Returns what a person sees up to the question, or to the end if there is none."""
        parent, child = pty.openpty()
        self.addCleanup(os.close, parent)
        with subprocess.Popen([brokers.CATAMARAN, *line.split()], stdin=child, stdout=child, stderr=child,
                              env=brokers.environment(self.broker.client)) as process:
            os.close(child)
            seen = b""
            try:
                with contextlib.suppress(OSError):  # the command has ended
                    while b"[y/N]" not in seen and select.select([parent], [], [], brokers.WAIT_SECONDS_MAX)[0]:
                        seen += os.read(parent, 4096)
                meanwhile()
                os.write(parent, answer.encode() + b"\n")
                self.assertEqual(process.wait(brokers.WAIT_SECONDS_MAX), code, seen)
            finally:
                process.kill()
        return seen.decode()

    def fill(self, topic: str, values: str, flags: str = "") -> None:
        self.cli(f"topic create {topic} {flags}")
        self.cli(f"produce {topic}", "\n".join(values))

    def join(self, topic: str, group: str) -> subprocess.Popen[bytes]:
        member = self.enterContext(subprocess.Popen(
            [brokers.CATAMARAN, "-q", "consume", topic, "--group", group], stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL, env=brokers.environment(self.broker.client)))
        self.addCleanup(member.kill)
        brokers.wait_for("the member", lambda: group in self.cli(f"topic describe {topic}"))
        return member

    def values(self, topic: str) -> str:
        return self.cli(f"-q consume {topic} --offset start:end -f %v")

    def trash(self) -> Any:
        return self.topics("topic list --deleted")

    def has_files(self, topic: str) -> bool:
        return any(self.broker.data.glob(f"{topic}*-0"))


class Previews(WithBroker):
    def test_a_person_is_asked_before_a_setting_deletes(self) -> None:
        self.cli("config set cluster topic.retention.ms=7d --yes")
        self.fill("ledger", "abcde")
        self.cli("queue create bookings --topic ledger")
        self.cli("consume ledger --group audit -n 2")
        for line in ("topic alter ledger --set retention.ms=1", "config set topic/ledger retention.ms=1",
                     "config set cluster topic.retention.ms=1"):
            for said in (self.at_terminal(line, "n", 1), self.cli(f"-q {line} --dry-run")):
                self.assertIn("retention.ms=1 is 1 millisecond. If you meant 1 day", said)
                self.assertRegex(said, r"This deletes all 5 records of ledger \(\d+ B\): .*retention.ms")
                self.assertIn("Queue bookings reads ledger, and hasn't finished 5 of these records.", said)
                self.assertIn("Group audit reads ledger, and hasn't read 3 of these records.", said)
        self.assertEqual(self.topics("topic describe ledger")[0]["retention"]["age_ms"], 7 * DAY_MS)

        self.assertNotIn("warning", self.at_terminal("topic alter ledger --set retention.ms=30d", "n", 0))
        self.assertNotIn("[y/N]", self.at_terminal("topic alter ledger --set retention.ms=20d --yes", "n", 0))
        self.assertIn("no records of ledger now", self.at_terminal("topic alter ledger --unset retention.ms", "y", 0))
        self.cli("config set cluster topic.retention.ms=-1")
        self.assertIn("[y/N]", self.at_terminal("config set cluster topic.retention.ms=9d", "n", 1))
        self.assertEqual(self.values("ledger"), "abcde")
        self.assertIn("only for this long? [y/N]", self.at_terminal("config set cluster trash.retention.ms=3", "n", 1))
        self.assertIn("warning: This deletes all 5 records", self.cli("-q topic alter ledger --set retention.ms=1 -y"))

    def test_a_script_needs_yes_for_what_can_not_be_undone(self) -> None:
        self.fill("ledger", "abcde", "-p 1")
        self.cli("table create wide -p 2")
        self.cli("config set cluster topic.retention.ms=30d --yes")
        self.cli("topic alter ledger --set retention.ms=60d")
        before = self.cli("cluster export")
        for line in ("topic alter ledger --set retention.ms=30", "topic alter ledger --unset retention.ms",
                     "topic alter ledger --set cleanup.policy=compact", "config set topic/ledger retention.bytes=1GB",
                     "config unset topic/ledger retention.ms", "config set cluster topic.retention.bytes=1GB",
                     "config set cluster groups.offsets_retention_ms=1h", "config set cluster trash.retention.ms=3",
                     "topic alter wide --set table=read", "topic add-partitions ledger --partitions 2"):
            self.assertIn("Pass --yes", self.cli(line, code=2), line)
            self.cli(f"{line} --dry-run")
        self.assertEqual((self.cli("cluster export"), self.values("ledger")), (before, "abcde"))
        self.cli("config set cluster groups.offsets_retention_ms=1h --yes")
        self.cli("config set cluster groups.offsets_retention_ms=2h")

    def test_deleting_records_names_who_has_not_read_them(self) -> None:
        self.fill("ledger", "abcde")
        self.cli("consume ledger --group audit -n 1")
        said = self.at_terminal("topic delete-records ledger -p 0 --before 3", "y", 0)
        self.assertIn("Delete permanently: up to 3 records of ledger?", said)
        self.assertIn("This deletes 3 of the 5 records of ledger", said)
        self.assertIn("Group audit reads ledger, and hasn't read 2 of these records.", said)
        self.assertEqual(self.values("ledger"), "de")

    def test_lists_say_how_long_records_stay(self) -> None:
        self.cli("topic create plain -c retention.ms=7d")
        self.cli("topic create table -c cleanup.policy=compact -c protected=true")
        self.cli("topic create endless")
        self.assertIn("is below segment.bytes=1GiB",
                      self.cli("topic create small -c retention.bytes=1MB -c retention.ms=7d"))
        self.assertEqual([line.rpartition("  ")[2] for line in self.cli("topic list").splitlines()],
                         ["RETENTION", "no limit", "7d", "7d or 1MB/partition", "compacted, protected"])
        self.assertRegex(self.cli("topic describe plain"), "Retention: +records are deleted after 7d\n")
        self.assertRegex(self.cli("topic describe table"), "Compacted: +yes.*\nProtected: +yes\n")

    def test_a_protected_topic_loses_nothing(self) -> None:
        self.fill("payments", "old")
        self.cli("topic delete payments --yes")
        self.fill("payments", "abc", "-c protected=true")
        for line in ("topic delete payments", "topic delete payments --purge", "topic undelete payments --swap",
                     "topic delete-records payments -p 0 --before end", "config set cluster topic.retention.ms=1h",
                     "topic alter payments --set cleanup.policy=compact",
                     "topic alter payments --set protected=false --set retention.ms=1h"):
            for how in ("--yes", "--dry-run"):
                self.assertIn("protected", self.cli(f"{line} {how}", code=4))
        self.assertNotIn("[y/N]", self.at_terminal("topic delete payments", "y", 4))
        self.assertEqual(self.values("payments"), "abc")
        self.cli("topic alter payments --set protected=false")
        self.cli("config set cluster delete.topic.enable=false")
        self.assertIn("delete.topic.enable", self.cli("topic delete payments --yes", code=4))
        self.cli("config unset cluster delete.topic.enable")
        self.cli("topic delete payments --yes")


class Trash(WithBroker):
    def test_a_topic_returns_with_all_that_it_had(self) -> None:
        self.fill("orders", "abc", "-c retention.ms=30d")
        self.cli("queue create mails --topic orders")
        self.cli("queue receive mails -n 2")
        self.cli("consume orders --group billing -n 1")
        self.assertIn("Delete, and keep in the trash for 1d: orders (1 partition)?",
                      self.at_terminal("topic delete orders", "n", 1))
        self.assertIn("'catamaran topic undelete orders' brings it back", self.cli("topic delete orders --yes"))
        self.assertIn("It's in the trash.", self.cli("topic describe orders", code=3))
        (deleted,) = brokers.wait_for("a date", lambda: [each for each in self.trash() if each["deletion_time_ms"]])
        self.assertEqual(deleted["purge_time_ms"] - deleted["deletion_time_ms"], DAY_MS)

        self.broker.stop()
        self.broker.start()
        self.assertEqual(self.trash()[0]["deletion_time_ms"], deleted["deletion_time_ms"])
        self.cli("topic undelete orders --dry-run")
        self.assertIn("Undeleted topic orders.", self.cli("topic undelete orders"))
        (back,) = self.topics("topic describe orders")
        self.assertEqual((back["topic_id"], back["retention"]["age_ms"]), (deleted["topic_id"], 30 * DAY_MS))
        self.assertEqual(self.cli("-q consume orders --group billing -n 1"), "b\n")
        self.assertEqual(self.cli("-q queue receive mails -n 1"), "c\n")
        self.assertIn("The trash has no topic 'orders'", self.cli("topic undelete orders", code=3))

    def test_a_second_deletion_of_a_name_keeps_the_first(self) -> None:
        for values in ("one", "two"):
            self.fill("orders", values)
            said = self.cli("topic delete orders --yes")
        first, second = (each["topic_id"][:8] for each in self.trash())
        self.assertIn(f"'catamaran topic purge orders --id {second}' frees its space", said)
        self.assertRegex(self.cli("topic undelete orders", code=4), f"id {first}.*id {second}")
        self.assertIn("orders-value", self.cli(f"-q topic undelete orders --id {second} --as later"))
        self.cli("topic undelete orders")
        self.assertEqual((self.values("orders"), self.values("later")), ("one", "two"))

    def test_a_swap_keeps_both_and_waits_for_the_running_groups(self) -> None:
        self.fill("orders", "old")
        self.cli("consume orders --group stopped -n 1")
        self.cli("topic delete orders --yes")
        self.fill("orders", "new")
        member = self.join("orders", "running")
        self.assertIn("--swap", self.cli("topic undelete orders", code=4))
        for how in ("--yes", "--dry-run"):
            self.assertIn("group running still read", self.cli(f"topic undelete orders --swap {how}", code=4))
        self.assertIn("all 3 records of orders", self.cli("topic undelete orders --swap --force", code=2))
        self.assertEqual(self.topics("topic undelete orders --swap --force --yes")[0]["running_groups"], ["running"])
        self.assertEqual(self.values("orders"), "old")
        member.terminate()
        member.wait(brokers.WAIT_SECONDS_MAX)
        self.cli("topic undelete orders --swap --yes")
        self.assertEqual(self.values("orders"), "new")
        self.at_terminal("topic undelete orders --swap", "y", 4, lambda: self.join("orders", "late"))
        self.assertEqual(self.values("orders"), "new")

    def test_one_command_brings_many_back(self) -> None:
        names = " ".join(f"t{number:03}" for number in range(100))
        self.cli(f"topic create {names}")
        self.cli(f"topic delete {names} --yes")
        self.cli("topic create t007")
        self.assertIn("and 90 more?", self.cli("topic undelete --all", code=2))
        self.cli("topic undelete --all --yes", code=8)
        self.assertEqual(self.cli("topic list -o name").split(), names.split())
        self.assertEqual([each["name"] for each in self.trash()], ["t007"])

    def test_of_an_undelete_and_a_creation_one_succeeds(self) -> None:
        self.fill("orders", "old")
        self.cli("topic delete orders --yes")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            rivals = pool.map(self.attempt, ["topic undelete orders", "topic create orders"])
            codes = [each.returncode for each in rivals]
        self.assertIn((codes, self.values("orders"), len(self.trash())), [([0, 4], "old", 0), ([4, 0], "", 1)])

    def test_a_late_answer_does_not_purge_a_later_deletion(self) -> None:
        self.fill("orders", "abc")
        self.cli("topic delete orders --yes")
        self.at_terminal("topic purge orders", "y", 4,
                         lambda: (self.cli("topic undelete orders"), self.cli("topic delete orders --yes")))
        self.cli("topic undelete orders")
        self.assertEqual(self.values("orders"), "abc")

    def test_a_purge_frees_the_disk(self) -> None:
        for topic in ("named", "other", "twice"):
            self.fill(topic, "abc")
        self.cli("topic delete named other twice --yes")
        self.fill("twice", "abc")
        self.assertIn("Delete permanently: twice", self.cli("topic delete twice --purge", code=2))
        self.assertIn("still has an earlier topic twice", self.cli("-q topic delete twice --purge --yes"))
        self.assertIn("Erase permanently: named (id", self.cli("topic purge named", code=2))
        self.cli("topic purge --all --dry-run")
        self.cli("topic purge named absent --yes", code=8)
        brokers.wait_for("the files to go", lambda: not self.has_files("named"))
        self.assertEqual([each["name"] for each in self.trash()], ["other", "twice"])
        self.assertTrue(self.has_files("other"))
        self.cli("topic purge --all --yes")
        brokers.wait_for("all files to go", lambda: not self.has_files("other") and not self.has_files("twice"))
        self.assertEqual(self.cli("topic list --deleted"), "The trash is empty.\n")

    def test_the_trash_has_a_time_limit_and_can_be_off(self) -> None:
        self.cli("config set cluster trash.retention.ms=31d", code=2)
        self.cli("config set cluster trash.retention.ms=1ms --yes")
        self.fill("brief", "abc")
        self.cli("topic delete brief --yes")
        brokers.wait_for("the purge", lambda: not self.trash() and not self.has_files("brief"))
        self.cli("config set cluster trash.retention.ms=0")
        self.cli("topic create final")
        self.assertIn("Delete permanently: final", self.cli("topic delete final", code=2))
        self.assertEqual(self.cli("-q topic delete final --yes"), "Deleted topic final.\n")
        self.assertIn("trash.retention.ms=1d", self.attempt("cluster doctor -o json").stdout.decode())


if __name__ == "__main__":
    brokers.main()
