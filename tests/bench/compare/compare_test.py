#!/usr/bin/env python3
"""When the comparison calls a JVM warm, what it calls the limit, and what it prints and draws."""

import argparse
import contextlib
import io
import pathlib
import sys
import unittest
from unittest import mock
from xml.etree import ElementTree

sys.path += [str(pathlib.Path(__file__).resolve().parents[2] / folder) for folder in ("bench/common", "harness")]
import chart
import measure
import report
import verdicts

OPTIONS = argparse.Namespace(rate=5000, seconds=30, gigabytes=40, warm_up=80, only=["full"],
                             durability=["page-cache", "fsync"], systems=["kafka"])


def run(**changes: float) -> verdicts.Figures:
    return {"seconds": 10, "rate": 5000, "50": 1, "99": 2, "99.9": 3, "brokers": 4, "client": 5, "compilers": 0,
            "CPU": 0.5, "disk": 0.2, **changes}


class WarmthTest(unittest.TestCase):
    def outcome(self, steps: list[verdicts.Figures], pace: str = "full") -> str:
        with mock.patch.object(report, "note") as note, mock.patch.object(report, "say"):
            measure.Benchmark.warm_up(mock.Mock(options=OPTIONS, run=mock.Mock(side_effect=steps)), "kafka", pace)
        return note.call_args.args[0]

    def test_ends_when_the_rate_has_stopped_rising_in_both_classes(self) -> None:
        self.assertIn("was warm after 60 s", self.outcome([run(rate=rate) for rate in (40, 20, 100, 50, 102, 51)]))

    def test_says_if_the_rate_rises_until_the_bound(self) -> None:
        self.assertRegex(self.outcome([run(rate=1.02**step) for step in range(8)]), "never got warm.* 80 s")

    def test_a_level_rate_beside_busy_compilers_is_cold(self) -> None:
        self.assertIn("never got warm", self.outcome([run(compilers=0.4)] * 8))

    def test_at_a_fixed_rate_the_cost_must_stop_falling(self) -> None:
        steps = [run(brokers=cost) for cost in (90, 70, 50, 30, 30, 30, 30)]
        self.assertIn("was warm after 70 s", self.outcome(steps, "fixed"))


class LimitTest(unittest.TestCase):
    def test_names_what_was_busy(self) -> None:
        for figures, rate, expected in [(run(CPU=0.9), 0, "CPU (90%, 20%)"), (run(disk=0.9), 0, "disk (50%, 90%)"),
                                        (run(CPU=1, disk=1), 0, "CPU and disk (100%, 100%)"),
                                        (run(), 0, "neither (50%, 20%)"), (run(disk=1), 5000, "none (50%, 100%)"),
                                        (run(disk=1), 6000, "disk (50%, 100%)"), ({"CPU": 0.5}, 0, "unknown (50%, ?)")]:
            self.assertEqual(verdicts.limit([figures], rate), expected)

    def test_shares_are_of_the_time_between_the_counters(self) -> None:
        self.assertEqual(verdicts.busy_shares({"time": 10, "CPU": 3}, {"time": 14, "CPU": 6}), {"CPU": 0.75})


class OutputTest(unittest.TestCase):
    def test_a_row_has_medians_and_spreads_and_a_short_run_has_a_note(self) -> None:
        results = {("full", "fsync", "kafka"): [run(rate=rate) for rate in (86_349, 120_000, 80_000)]}
        with contextlib.redirect_stdout(io.StringIO()) as output, mock.patch.object(report, "note") as note:
            measure.print_table(OPTIONS, results)
        self.assertIn("| full speed | fsync | Kafka | 86,300 (80,000 to 120,000) | 1 (1 to 1) |", output.getvalue())
        note.assert_called_once_with("full speed, fsync, Kafka: a run ended after 10.0 s, at 40 GB.")

    def test_catamaran_meets_each_peer_that_is_equally_secured(self) -> None:
        rates = {"catamaran": 1, "catamaran-closed": 2, "kafka-closed": 3, "nats": 4, "floor": 5}
        with mock.patch.object(report, "CONTESTS", []) as contests:
            measure.note_contests(OPTIONS, {("full", "fsync", name): [run(rate=rate)] for name, rate in rates.items()})
        self.assertEqual([(each.peer, each.ours, each.theirs) for each in contests if each.more_is_better],
                         [("Kafka, closed", [2], [3]), ("NATS JetStream", [1], [4])])

    def test_only_what_was_measured_has_panels(self) -> None:
        panels = measure.panels_of(OPTIONS, {("full", name, "kafka"): [run()] for name in OPTIONS.durability})
        self.assertEqual([[panel.runs["Kafka"] for panel in row] for row in panels], [[[5000]] * 2, [[4]] * 2])

    def test_bars_are_in_proportion_and_texts_are_escaped(self) -> None:
        panels = [chart.Panel("", "", {"a": [1, 50, 60], "b": [200]}), chart.Panel("", "", {"a": [0]})]
        svg = ElementTree.fromstring(chart.draw([panels], ["<R&D>"]))
        widths = [float(bar.attrib["width"]) / chart.BAR_WIDTH_MAX for bar in svg.findall("{*}rect[@x]")]
        self.assertEqual(widths, [0.25, 1, 0])
        self.assertIn("<R&D>", svg.itertext())


if __name__ == "__main__":
    unittest.main()
