#!/usr/bin/env python3
"""The commands that undo `group reset-offsets` and `queue reset`, pasted into a shell, against a real broker.

reset_undo_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import json
import os
import pathlib
import pty
import select
import subprocess
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "harness"))
import brokers


class Undo(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.broker = cls.enterClassContext(brokers.Broker())

    def cli(self, *words, code=0, stdin=b""):
        done = brokers.run(self.broker.client, *words, stdin=stdin)
        self.assertEqual(done.returncode, code, f"{words}: {done.stdout}{done.stderr}")
        return done

    def fill(self, topic, partitions):
        """Each partition gets five records."""
        self.cli("topic", "create", "-p", str(partitions), "--", topic)
        records = [{"partition": partition, "value": n} for partition in range(partitions) for n in range(5)]
        self.cli("produce", "--json", "--", topic, stdin=json.dumps(records).encode())

    def offsets(self, group):
        described = brokers.run(self.broker.client, "group", "describe", "-o", "json", "--", group)
        if described.returncode == 3:
            return {}
        offsets = json.loads(described.stdout)["groups"][0]["offsets"]
        return {(one["topic"], one["partition"]): one["offset"] for one in offsets if one["offset"] is not None}

    def printed_undo(self, done):
        """The indented lines at the end of standard error."""
        return done.stderr.decode().split(":\n  ", 1)[1]

    def paste(self, command):
        """Into a shell that doesn't know the cluster."""
        path = f"{pathlib.Path(brokers.CATAMARAN).resolve().parent}:{os.environ['PATH']}"
        done = subprocess.run(["sh"], input=command.encode(), capture_output=True, check=False,
                              env={**brokers.environment(), "PATH": path}, timeout=brokers.WAIT_SECONDS_MAX)
        self.assertEqual(done.returncode, 0, f"{command}: {done.stderr}")
        return done

    def test_groups_with_odd_names(self):
        self.fill("odd", 1)
        for group in ("plain", "topic", "it's \"$HOME\" `id` \\n !*", "-x", "--yes", "grüße \u202e100%\\"):
            with self.subTest(group):
                self.cli("group", "reset-offsets", "--offsets", "odd:0=3", "--yes", "--", group)
                reset = self.cli("group", "reset-offsets", "--to-earliest", "--yes", "--", group)
                self.assertEqual(self.offsets(group), {("odd", 0): 0})
                self.assertNotIn("\u202e", self.printed_undo(reset))
                self.paste(self.printed_undo(reset))
                self.assertEqual(self.offsets(group), {("odd", 0): 3})

    def test_many_partitions_and_some_without_an_offset(self):
        self.fill("many", 70)
        self.fill("other", 2)
        self.cli("group", "reset-offsets", "g", "--yes", "--offsets=other:1=2",
                 "--offsets", "many:" + ",".join(f"{partition}={partition % 6}" for partition in range(10, 70)))
        before = self.offsets("g")
        self.assertEqual(len(before), 61)
        reset = self.cli("group", "reset-offsets", "g", "--to-latest", "--yes", "-o", "json")
        after = self.offsets("g")
        self.assertEqual(list(after.values()), [5] * 72)
        undo = json.loads(reset.stdout)["undo"]
        self.assertLess(max(map(len, undo.splitlines())), 1000)
        undone = self.paste(undo)
        self.assertEqual(self.offsets("g"), before)
        self.paste(self.printed_undo(undone))
        self.assertEqual(self.offsets("g"), after)

    def test_a_new_group_has_no_offsets_afterward(self):
        self.fill("fresh", 2)
        self.paste(self.printed_undo(self.cli("group", "reset-offsets", "new", "-t", "fresh", "--to-latest", "--yes")))
        self.assertEqual(self.offsets("new"), {})

    def test_nothing_to_undo_and_bad_offsets(self):
        self.fill("same", 1)
        reset = ("group", "reset-offsets", "same", "--yes")
        self.cli(*reset, "--offsets", "same:0=5")
        for flags in (["--to-latest"], ["--to-earliest", "--dry-run"]):
            self.assertNotIn(b"undo", self.cli(*reset, *flags).stderr)
        for bad in ("same", "same:", ":0=1", "same:0", "same:0=-1", "same:x=1", "same:0=1,", "same:0=1,0=2"):
            self.cli(*reset, "--offsets", bad, code=2)
        self.cli(*reset, "--offsets", "same:0=1,1=1", code=3)
        self.assertEqual(self.offsets("same"), {("same", 0): 5})

    def test_a_commit_during_the_question_counts(self):
        self.fill("asked", 1)
        self.cli("group", "reset-offsets", "asked", "--offsets", "asked:0=1", "--yes")
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)
        asking = self.enterContext(subprocess.Popen(
            [brokers.CATAMARAN, "-b", self.broker.client, "-o", "json",
             "group", "reset-offsets", "asked", "--to-latest"],
            stdin=theirs, stderr=theirs, stdout=subprocess.PIPE, env=brokers.environment()))
        self.addCleanup(asking.kill)
        shown = b""
        while b"[y/N]" not in shown:
            self.assertTrue(select.select([ours], [], [], brokers.WAIT_SECONDS_MAX)[0], shown)
            shown += os.read(ours, 4096)
        self.cli("group", "reset-offsets", "asked", "--offsets", "asked:0=2", "--yes")
        os.write(ours, b"y\n")
        self.assertEqual(json.loads(asking.communicate(timeout=brokers.WAIT_SECONDS_MAX)[0])["undo"],
                         f"catamaran --brokers {self.broker.client} group reset-offsets asked --offsets asked:0=2")

    def test_a_queue_gets_its_skipped_records_back(self):
        self.fill("jobs", 1)
        self.cli("queue", "create", "jobs", "--topic", "jobs")
        self.assertEqual(self.cli("queue", "receive", "jobs", "-n", "2").stdout, b"0\n1\n")
        self.cli("queue", "reset", "jobs", "--offsets", "jobs:0=none", "--yes", code=2)
        self.paste(self.printed_undo(self.cli("queue", "reset", "jobs", "--to-latest", "--yes")))
        self.assertEqual(self.cli("queue", "receive", "jobs", "-n", "3").stdout, b"2\n3\n4\n")


if __name__ == "__main__":
    brokers.main()
