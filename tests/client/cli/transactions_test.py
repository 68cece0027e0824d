#!/usr/bin/env python3
"""`catamaran transaction`, and what `group describe` says of an open transaction, against a real broker.

transactions_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import json
import pathlib
import subprocess
import sys
import time
import unittest
from typing import Any

sys.path += [str(pathlib.Path(__file__).resolve().parents[2] / folder) for folder in ("harness", "conformance")]
import brokers
from open_transaction import open_transaction


class TransactionsTest(unittest.TestCase):
    def setUp(self) -> None:
        self.broker = self.enterContext(brokers.Broker(kafka=True))

    def cli(self, *words: str, stdin: bytes = b"", code: int = 0) -> subprocess.CompletedProcess[bytes]:
        done = brokers.run(self.broker.client, *words, stdin=stdin)
        self.assertEqual(done.returncode, code, f"{words}: {done.stdout!r} {done.stderr!r}")
        return done

    def document(self, *words: str) -> Any:
        return json.loads(self.cli(*words, "-o", "json").stdout)

    def refusal(self, *words: str, code: int) -> Any:
        return brokers.error_of(self.cli(*words, "-o", "json", code=code))["reason"]

    def state(self, name: str) -> Any:
        return self.document("transaction", "describe", name)["state"]

    def test_group_describe_says_that_it_checks_only_the_oldest_transactions(self) -> None:
        self.cli("topic", "create", "cars", "--partitions=1")
        self.cli("produce", "cars", stdin=b"read\nleft\n")
        self.cli("consume", "cars", "--group", "g", "--num", "1")
        for number in range(21):
            open_transaction(self.broker, f"open-{number}", "cars", "value")
        brokers.wait_for("the warning", lambda: b"Only the 20 oldest" in self.cli("group", "describe", "g").stderr)

    def gauge(self, name: str) -> float:
        lines = self.broker.get("/metrics")[1].splitlines()
        return next(float(line.split()[-1]) for line in lines if line.startswith(f"catamaran_{name}"))

    def test_the_gauges_follow_the_open_transactions(self) -> None:
        self.cli("topic", "create", "cars", "--partitions=1")
        began = time.monotonic()
        for name in ("a", "b"):
            open_transaction(self.broker, name, "cars", "value")
        brokers.wait_for("two open transactions", lambda: self.gauge("transactions_open") == 2)
        age = brokers.wait_for("an age", lambda: self.gauge("transaction_oldest_open_seconds"))
        self.assertTrue(0 < age <= time.monotonic() - began, age)
        for name in ("a", "b"):
            self.cli("transaction", "abort", name, "--yes")
        brokers.wait_for("no open transaction", lambda: self.gauge("transactions_open") == 0)
        self.assertEqual(self.gauge("transaction_oldest_open_seconds"), 0)

    def test_an_operator_finds_and_aborts_the_transaction_that_holds_a_group_back(self) -> None:
        self.assertEqual(self.document("transaction", "list"), {"transactions": []})
        self.assertEqual(self.refusal("transaction", "describe", "stuck", code=3), "UNKNOWN_TRANSACTION")
        self.cli("topic", "create", "cars", "--partitions=1")
        self.cli("produce", "cars", stdin=b"before\n")
        open_transaction(self.broker, "stuck", "cars", "aborted")
        self.cli("produce", "cars", stdin=b"behind\n")
        read = ("consume", "cars", "--group", "g", "--num", "1")
        self.assertEqual(self.cli(*read).stdout, b"before\n")

        described = self.document("transaction", "describe", "stuck")
        self.assertEqual((described["state"], described["partitions"]), ("open", [{"topic": "cars", "partition": 0}]))
        held = self.document("group", "describe", "g")["groups"][0]["offsets"][0]["open_transaction"]
        self.assertEqual((held["id"], held["first_offset"]), ("stuck", 1))
        self.assertEqual(held["producer_id"], described["producer_id"])
        self.assertIn(b"catamaran transaction abort stuck\n", self.cli("group", "describe", "g").stdout)
        self.assertEqual(self.cli("transaction", "list", "-o", "name").stdout, b"stuck\n")

        self.assertIn(b"--yes", self.cli("transaction", "abort", "stuck", code=2).stderr)
        self.assertEqual(self.document("transaction", "abort", "stuck", "--dry-run")["outcome"], "would_be_aborted")
        self.assertEqual(self.state("stuck"), "open")
        self.assertEqual(self.document("transaction", "abort", "stuck", "--yes"), {"id": "stuck", "outcome": "aborted"})
        self.assertEqual(self.cli(*read).stdout, b"behind\n")

        brokers.wait_for("the end of the abort", lambda: self.state("stuck") == "aborted")
        self.assertEqual(self.refusal("transaction", "abort", "stuck", "--yes", code=4), "INVALID_TRANSACTION_STATE")
        self.assertEqual(self.cli("transaction", "list", "-o", "name").stdout, b"")
        self.assertEqual(self.cli("transaction", "list", "--all", "-o", "name").stdout, b"stuck\n")

    def test_a_topic_and_its_queue_name_the_transaction_that_holds_them_back(self) -> None:
        self.cli("topic", "create", "cars", "--partitions=1")
        self.cli("queue", "create", "jobs", "--topic", "cars")
        self.cli("produce", "cars", stdin=b"before\n")
        open_transaction(self.broker, "stuck", "cars", "open")
        self.cli("produce", "cars", stdin=b"behind\n")
        for words in (("topic", "describe", "cars"), ("queue", "describe", "jobs")):
            described = self.document(*words)
            partition = described["topics"][0]["partitions"][0] if "topic" in words else described["partitions"][0]
            self.assertEqual((partition["behind_transactions"], partition["open_transaction"]["id"]), (2, "stuck"))
            self.assertIn(b"catamaran transaction abort stuck\n", self.cli(*words).stdout)
        brokers.wait_for("the gauge", lambda: 'catamaran_queue_behind_transactions_records{queue="jobs"} 2'
                         in self.broker.get("/metrics")[1])

        self.cli("transaction", "abort", "stuck", "--yes")
        brokers.wait_for("the marker", lambda: b"TRANSACTION" not in self.cli("topic", "describe", "cars").stdout)
        self.assertRegex(self.cli("topic", "describe", "cars").stdout.decode(), r" OFFSETS\n.* 4\n")

    def test_a_group_that_lags_is_told_of_a_transaction_with_its_offsets(self) -> None:
        for topic in ("cars", "sales"):
            self.cli("topic", "create", topic, "--partitions=1")
        self.cli("produce", "cars", stdin=b"read\nunread\n")
        self.cli("consume", "cars", "--group", "g", "--num", "1")
        open_transaction(self.broker, "stuck", "sales", "value", group="g")
        brokers.wait_for("the warning", lambda: b"transaction of stuck" in self.cli("group", "describe", "g").stderr)

    def test_completion_offers_no_id_that_a_shell_would_interpret(self) -> None:
        self.cli("topic", "create", "cars", "--partitions=1")
        for name in ("pay-1", "pay-$HOME"):
            open_transaction(self.broker, name, "cars", "value")
        complete = ("__complete", "transaction", "abort", "pay")  # it offers nothing if the broker is slow
        self.assertEqual(brokers.wait_for("candidates", lambda: self.cli(*complete).stdout), b"pay-1\n")


if __name__ == "__main__":
    brokers.main()
