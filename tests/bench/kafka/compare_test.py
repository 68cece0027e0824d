#!/usr/bin/env python3
"""What compare.py makes of the output of Kafka's programs, and how it rounds."""

import unittest

import compare
import machine
import same_client
import systems

PRODUCED = """\
Warmup first 300 records. Steady state results will print after the complete test summary.
1500 records sent, 16156.480903 records/sec (15.78 MB/sec), 3776.81 ms avg latency, 7003.00 ms max latency, \
3615 ms 50th, 6256 ms 95th, 6613 ms 99th, 6913 ms 99.9th.
1200 steady state records sent, 20000.5 records/sec (15.47 MB/sec), 3777.70 ms avg latency, 7003.00 ms max latency, \
3 ms 50th, 5862 ms 95th, 6 ms 99th, 9 ms 99.9th.
"""

CONSUMED = """\
time, threadId, data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, rebalance.time.ms, fetch.time.ms, \
fetch.MB.sec, fetch.nMsg.sec
2026-12-23 03:53:08:756, 0, 0.0010, 0.0001, 1, 0.0960, 3000, 500, 0.0016, 1.6694
2026-12-23 03:53:09:762, 0, 0.1, 31.4247, 100, 100, 0, 1000, 31.4247, 100
2026-12-23 03:53:10:768, 0, 0.5, 40.7632, 500, 400, 0, 1000, 40.7632, 400
2026-12-23 03:53:11:775, 0, 0.9, 68.7104, 900, 800, 0, 500, 68.7104, 800
"""


class ParseTest(unittest.TestCase):
    def test_the_warm_up_of_a_producer_does_not_count(self) -> None:
        produced = systems.parse_produced(PRODUCED)
        self.assertEqual(produced.records_per_second, 20000.5)
        self.assertEqual(produced.latency_ms, {"50": 3, "95": 5862, "99": 6, "99.9": 9})

    def test_the_first_half_of_a_read_does_not_count(self) -> None:
        self.assertEqual(systems.parse_consumed(CONSUMED), 800)

    def test_other_output_is_a_failure(self) -> None:
        for parse in (systems.parse_produced, systems.parse_consumed):
            with self.assertRaises(machine.Failure):
                parse("WARN no broker\n")


class RoundingTest(unittest.TestCase):
    def test_three_digits_stay(self) -> None:
        self.assertEqual(compare.rounded(131_987, up=False), "131,000")
        self.assertEqual(compare.rounded(131_001, up=True), "132,000")
        self.assertEqual(compare.rounded(9.0, up=True), "9.00")
        self.assertEqual(compare.rounded(0.1234, up=False), "0.123")
        self.assertEqual(compare.rounded(99.99, up=True), "100.0")
        self.assertEqual(compare.rounded(0, up=True), "0")

    def test_nothing_is_rounded_in_favour_of_catamaran(self) -> None:
        for more_is_better, catamaran, kafka in ((True, "100", "101"), (False, "101", "100")):
            self.assertEqual(compare.cell("Catamaran", 100.5, more_is_better, ""), catamaran)
            self.assertEqual(compare.cell("Apache Kafka", 100.5, more_is_better, ""), kafka)


class SameClientTableTest(unittest.TestCase):
    def test_a_cell_has_the_median_and_the_spread_of_its_runs(self) -> None:
        write, latency = ("write", "fsync", 1024), ("latency", "fsync", 1024)
        runs = {write: [{"rate": rate, "brokers": 10.26} for rate in (86_349, 120_000, 80_000)],
                latency: [{"50": 3500, "99": 185_000}]}
        self.assertEqual(same_client.table([write, latency], {"catamaran": runs}).splitlines()[2:], [
            "| fsync | 1,024 B | Catamaran | 86,300 (80,000 to 120,000) | 10.3 (10.3 to 10.3) | 3.5 | 185 |"])

    def test_only_what_was_measured_has_columns(self) -> None:
        row = ("latency", "page-cache", 100)
        results = {"kafka": {row: [{"50": 5500, "99": 41_000}]}, "catamaran": {row: [{"50": 1000, "99": 4900}]}}
        self.assertEqual(same_client.table([row], results).splitlines(), [
            "| durability | record | system | median latency, ms | 99th percentile, ms |",
            "| --- | --- | --- | ---: | ---: |",
            "| page cache | 100 B | Catamaran | 1 | 4.9 |",
            "| page cache | 100 B | Kafka | 5.5 | 41 |"])


if __name__ == "__main__":
    unittest.main()
