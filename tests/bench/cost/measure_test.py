#!/usr/bin/env python3
"""How measure.py counts what threads use, and how it prints figures."""

import os
import time
import unittest

import measure
import usage
from usage import Thread, Usage


class UsageTest(unittest.TestCase):
    def test_reads_the_clock_of_a_process(self) -> None:
        before, used, after = time.process_time(), usage.of([os.getpid()]), time.process_time()
        self.assertTrue(before <= used.seconds <= after)

    def test_counts_new_threads_and_the_time_of_ended_ones(self) -> None:
        before = Usage(6, {1: Thread("shard-0", 1, 10), 2: Thread("ended", 2, 20), 3: Thread("idle", 3, 30)})
        after = Usage(13, {1: Thread("shard-0", 2, 15), 3: Thread("idle", 3, 30), 4: Thread("shard-1", 4, 7)})
        used = after.since(before)
        self.assertEqual((used.seconds, used.switches), (7, 12))
        self.assertEqual(used.by_name(), [Thread("shard", 5, 12)])


class TableTest(unittest.TestCase):
    def test_has_a_ratio_only_where_one_exists(self) -> None:
        self.assertEqual(measure.table_lines({"a": 1500, "b": 12, "c": 1}, [{"a": 3000, "c": 0, "d": 2}]),
                         ["| a | 1,500 | 3,000 | 0.50 |", "| b | 12.0 |  |  |", "| c | 1.00 | 0.00 |  |",
                          "| d |  | 2.00 |  |"])


if __name__ == "__main__":
    unittest.main()
