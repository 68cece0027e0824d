#!/usr/bin/env python3
"""How page.py finds and fills regions, which contests it calls lost, and when it repeats a benchmark."""

import dataclasses
import pathlib
import tempfile
import unittest
from unittest import mock

import page
import run
from report import Contest

PAGE = """Text.

<!-- figures: losses -->
<!-- end -->

<!-- figures: tables --rounds 3 -->

| old |

<!-- end -->
More text.
"""
# Stands for run.py. It fails while the file `broken` is beside it.
BENCHMARK = f"""
import json, os, pathlib, sys
with open(pathlib.Path(__file__).with_name("calls"), "a") as calls:
    print(*sys.argv[1:], file=calls)
pathlib.Path(os.environ["{run.RESULTS_VARIABLE}"]).write_text(json.dumps({{"notes": ["warm"], "contests": []}}))
print("| table |")
sys.exit(pathlib.Path(__file__).with_name("broken").exists())
"""


def result(*contests, tables="\n| new \\1 |\n"):
    return {"tables": tables, "notes": ["A note."], "contests": [dataclasses.asdict(each) for each in contests]}


class RegionTest(unittest.TestCase):
    def test_only_the_regions_change_and_a_second_filling_changes_nothing(self):
        results = {"tables --rounds 3": result()}
        once = page.filled(PAGE, "", results)
        self.assertEqual(once.replace("\n\n", "\n").splitlines(), [
            "Text.", "<!-- figures: losses -->",
            "A peer's median is better in 0 of the 0 figures that are compared on this page.", "<!-- end -->",
            "<!-- figures: tables --rounds 3 -->", "| new \\1 |", "- Command: `tests/bench/run.py tables --rounds 3`",
            "- A note.", "<!-- end -->", "More text."])
        self.assertEqual(page.filled(once, "", results), once)

    def test_names_each_benchmark_once(self):
        self.assertEqual(page.commands_of(PAGE + PAGE), ["tables --rounds 3"])

    def test_refuses_a_page_whose_text_it_could_overwrite(self):
        for wrong in ("Text.\n", PAGE.replace("<!-- end -->\n", "", 1), PAGE.replace("<!-- figures: losses -->\n", ""),
                      PAGE.replace("tables", "chairs")):
            with self.subTest(wrong), self.assertRaises(SystemExit):
                page.commands_of(wrong)


class LossTest(unittest.TestCase):
    def test_lists_worse_medians_and_says_if_the_runs_overlap(self):
        lines = page.losses_of({"": result(
            Contest("rate", "a", [1, 2, 9], [3, 4, 5], more_is_better=True), Contest("time", "b", [6, 6], [2, 4]),
            Contest("won rate", "c", [5], [4], more_is_better=True), Contest("won time", "d", [4], [5]),
            Contest("draw", "e", [4], [4]), Contest("pause", "f", [1], [0]))}).splitlines()
        self.assertIn("3 of the 6", lines[0])
        self.assertEqual(lines[4:], ["| rate | 2 (1 to 9) | a | 4 (3 to 5) | 0.50 | no |",
                                     "| time | 6 (6 to 6) | b | 3 (2 to 4) | 2.00 | yes |",
                                     "| pause | 1 | f | 0 |  | yes |"])


class RunTest(unittest.TestCase):
    def test_repeats_a_failed_benchmark_and_those_of_another_commit(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "run.py").write_text(BENCHMARK)
        self.enterContext(mock.patch.object(run, "__file__", str(folder / "run.py")))
        self.enterContext(mock.patch.object(page.report, "say"))
        first = page.Run(folder, "first")
        (folder / "broken").touch()
        self.assertIsNone(first.result_of("jobs"))
        (folder / "broken").unlink()
        for each, command in ((first, "jobs"), (first, "jobs"), (first, "jobs --rounds 1"),
                              (page.Run(folder, "second"), "jobs")):
            self.assertEqual(each.result_of(command), {"tables": "| table |\n", "notes": ["warm"], "contests": []})
        self.assertEqual((folder / "calls").read_text().splitlines(), ["jobs", "jobs", "jobs --rounds 1", "jobs"])


if __name__ == "__main__":
    unittest.main()
