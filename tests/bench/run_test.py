#!/usr/bin/env python3
"""How run.py starts and skips benchmarks, how they count what threads use, and how they print figures."""

import contextlib
import io
import importlib
import os
import runpy
import subprocess
import sys
import tempfile
import time
import unittest
from unittest import mock

import run  # puts the shared modules on the path
import usage
from usage import Thread, Usage


def printed(benchmark, function, *arguments):
    """The lines that a function of the benchmark's measure.py prints."""
    with (mock.patch.object(sys, "path", [str(run.HERE / benchmark), *sys.path]),
          contextlib.redirect_stdout(io.StringIO()) as output):
        runpy.run_path(str(run.HERE / benchmark / "measure.py"))[function](*arguments)
    return output.getvalue().strip().splitlines()


class DriverTest(unittest.TestCase):
    def test_all_says_why_it_skips_each_benchmark(self) -> None:
        # The others would fetch confluent-kafka.
        names = [name for name, each in run.BENCHMARKS.items() if not getattr(each, "needs_confluent_kafka", False)]
        script = f"import run; run.BENCHMARKS = dict.fromkeys({names}); raise SystemExit(run.main())"
        with tempfile.TemporaryDirectory() as empty:
            done = subprocess.run([sys.executable, "-c", script, "all", "--build", empty, "--seconds", "1"],
                                  cwd=run.HERE, capture_output=True, text=True, check=True)
        for name in names:
            self.assertRegex(done.stdout, rf"\| {name} \| skipped: \S+ is missing")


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
        self.assertEqual(printed("cost", "print_figures", {"a": 1500, "b": 12, "c": 1}, [{"a": 3000, "c": 0, "d": 2}]),
                         ["| a | 1,500 | 3,000 | 0.50 |", "| b | 12.0 |  |  |", "| c | 1.00 | 0.00 |  |",
                          "| d |  | 2.00 |  |"])


class CalibrationTest(unittest.TestCase):
    def lengths(self, records_per_second, records_max):
        """The records of all runs of a figure with three rounds of 20 s, and those of the runs that count."""
        with mock.patch.object(sys, "path", [str(run.HERE / "libraries"), *sys.path]):
            speed = importlib.import_module("speed")
        asked = []

        def play(records):
            asked.append(records)
            return speed.Run(records, records, records / records_per_second, 0)

        series = speed.Series(play, 2000, 20, lambda _: records_max)
        for _ in range(3):
            series.add_run()
        return asked, [each.records for each in series.runs], series.is_shortened

    def test_counts_only_runs_of_about_the_right_length(self) -> None:
        self.assertEqual(self.lengths(100_000, 10**9), ([2000, 200_000, *[2_000_000] * 3], [2_000_000] * 3, False))

    def test_keeps_the_bound_and_says_so(self) -> None:
        self.assertEqual(self.lengths(100_000, 50_000), ([2000, *[50_000] * 3], [50_000] * 3, True))


if __name__ == "__main__":
    unittest.main()
