#!/usr/bin/env python3
"""`catamaran consume` on topics with markers, and with open and aborted transactions.

  isolation_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import json
import pathlib
import subprocess
import sys
import unittest
from typing import Any

sys.path += [str(pathlib.Path(__file__).resolve().parents[2] / folder) for folder in ("harness", "conformance")]
import brokers
from open_transaction import open_transaction

BASE_MS = 1_700_000_000_000
PARTIAL = "--allow-partial"
UNCOMMITTED = ("--isolation", "read_uncommitted")


class IsolationTest(unittest.TestCase):
    broker: brokers.Broker

    @classmethod
    def setUpClass(cls) -> None:
        cls.broker = cls.enterClassContext(brokers.Broker(kafka=True))

    def setUp(self) -> None:
        self.topic = self._testMethodName  # also the name of its transactions and of its group
        self.cli("topic", "create", self.topic, "--partitions", "1")

    def cli(self, *words: str, stdin: bytes = b"") -> subprocess.CompletedProcess[bytes]:
        result = brokers.run(self.broker.client, *words, stdin=stdin)
        self.assertEqual(result.returncode, 0, f"{words}: {result.stderr.decode()}")
        return result

    def produce(self, value: str, time_ms: int = BASE_MS) -> None:
        self.cli("produce", self.topic, "--json", stdin=json.dumps({"value": value, "timestamp_ms": time_ms}).encode())

    def begin(self, value: str) -> None:
        open_transaction(self.broker, self.topic, self.topic, value)

    def abort(self) -> None:
        self.cli("transaction", "abort", self.topic, "--yes")
        brokers.wait_for("the marker", lambda: b"open transaction" not in self.consume("end:end", PARTIAL).stderr)

    def consume(self, offsets: str, *words: str) -> subprocess.CompletedProcess[bytes]:
        return self.cli("consume", self.topic, "--offset", offsets, *words)

    def read(self, offsets: str, *words: str) -> list[str]:
        return self.consume(offsets, *words).stdout.decode().split()

    def position(self) -> Any:
        return json.loads(self.cli("group", "describe", self.topic, "-o", "json").stdout)["groups"][0]["offsets"][0]

    def test_ranges_count_only_records(self) -> None:
        for value in "abc":
            self.produce(value)
            self.begin("aborted")
            self.abort()
        self.assertEqual(self.read("start:end"), ["a", "b", "c"])
        self.assertEqual(self.read("1:3"), [])
        for count, last in enumerate(["", "c", "bc", "abc", "abc"]):
            self.assertEqual(self.read(f"-{count}:end"), list(last))
        self.assertEqual(self.read("-2:-1"), ["b"])
        self.assertEqual(self.read("-1", "--num", "1"), ["c"])
        self.assertEqual(self.read("-3:end", *UNCOMMITTED), ["aborted", "c", "aborted"])

    def test_a_range_ends_before_an_open_transaction(self) -> None:
        self.produce("before")
        self.begin("open")
        self.produce("behind")
        self.produce("later", BASE_MS + 1)
        self.assertEqual(self.read("start:end", PARTIAL), ["before"])
        self.assertEqual(self.read("-1:end", PARTIAL), ["before"])
        self.assertEqual(self.read("start:end", PARTIAL, "--group", self.topic), ["before"])
        self.assertIn(f"open transaction: {self.topic}-0 at offset 1.",
                      self.consume("3:end", PARTIAL).stderr.decode())
        self.assertEqual(self.read("start:end", *UNCOMMITTED), ["before", "open", "behind", "later"])
        self.assertEqual(self.read(f"@{BASE_MS + 1}:end", *UNCOMMITTED), ["later"])
        self.assertNotIn(b"open transaction", self.consume("start:end", *UNCOMMITTED).stderr)

    def start(self, *words: str) -> subprocess.Popen[bytes]:
        process = self.enterContext(subprocess.Popen(
            [brokers.CATAMARAN, "consume", self.topic, *words], stdout=subprocess.PIPE,
            env=brokers.environment(self.broker.client)))
        self.addCleanup(process.kill)
        return process

    def test_a_range_waits_for_a_transaction_and_fails_if_it_stays_open(self) -> None:
        self.produce("before")
        self.begin("open")
        self.produce("behind")
        patient = [self.start("--offset=:end", "--timeout=60s", *more) for more in ([], ["--group=patient"])]
        short = [self.start("--offset=:end", "--timeout=5s", *more)
                 for more in ([], ["--require-all"], ["--group=short"], ["--num=1"])]
        self.assertEqual([(each.communicate()[0], each.returncode) for each in short],
                         [(b"before\n", code) for code in (8, 8, 8, 0)])
        self.abort()
        for each in patient:
            self.assertEqual((each.communicate()[0], each.returncode), (b"before\nbehind\n", 0))

    def test_a_read_fails_if_a_part_of_it_was_deleted(self) -> None:
        self.cli("topic", "add-partitions", self.topic, "--partitions", "2", "--yes")
        self.cli("produce", self.topic, "--partition", "0", stdin=b"a\nb\nc\n")
        for group in ("strict", "lenient"):
            self.assertEqual(self.read("start", "--group", group, "--num", "1"), ["a"])
        self.cli("topic", "delete-records", self.topic, "--partition", "0", "--before", "2", "--yes")
        self.assertEqual(self.read("start:end"), ["c"])
        for words in (["--offset=1:end"], ["--offset=:end", "--group=strict"]):
            done = brokers.run(self.broker.client, "consume", self.topic, *words)
            self.assertEqual((done.returncode, done.stdout), (8, b"c\n"), done.stderr)
        self.assertEqual(self.read("start:end", "--group=strict"), [])
        self.assertEqual(self.read("start:end", "--group=lenient", PARTIAL), ["c"])
        self.assertEqual(self.read("1:end", PARTIAL), ["c"])

    def test_a_group_fails_if_one_of_its_topics_is_missing(self) -> None:
        self.produce("a")
        done = brokers.run(self.broker.client, "consume", self.topic, "tpyo", "--group", self.topic, "--offset=:end")
        self.assertEqual((done.returncode, done.stdout), (8, b"a\n"), done.stderr)

    def test_a_group_has_no_lag_before_aborted_records(self) -> None:
        self.produce("a")
        self.begin("aborted")
        self.assertEqual(self.read("start", "--group", self.topic, "--num", "1"), ["a"])
        self.assertEqual(self.position()["lag_records"], 1)
        self.assertIsNone(self.position()["lag_ms"], "that record has no timestamp")
        self.abort()
        self.assertEqual(self.position()["lag_records"], 0)
        self.produce("b")
        self.assertEqual(self.read("start", "--group", self.topic, "--num", "1"), ["b"])


if __name__ == "__main__":
    brokers.main()
