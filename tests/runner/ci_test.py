#!/usr/bin/env python3
"""What .ci/run makes of the results of its stages, in virtual time, with a tests/run.sh that only plays them."""

import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
STAGES = ["quickstart", "asan", "sim", "matrices", "fuzz", "tsan"]
HANG = "spend 1000"
# The file `clock` has the time. `spend MINUTES` moves it, and `timeout` takes back what passes its limit.
PROGRAMS = {
    "bin/date": "cat clock",
    "bin/spend": "echo $(($(date) + $1 * 60)) >clock",
    "bin/timeout": 'end=$(($(date) + $2)); "${@:3}" || exit; (($(date) < end)) || { echo $end >clock; exit 124; }',
}


def run_ci(stages=None, build=20, test=5):
    """`stages`: a shell command for each list of arguments; all others pass at once. Times are in minutes."""
    cases = "".join(f"'{arguments}') {command} ;;\n" for arguments, command in (stages or {}).items())
    player = (f'echo "== build: passed in {build * 60} s"\necho "== test: passed in {test * 60} s"\n'
              f'[[ $# -gt 0 ]] || spend {build + test}\n'
              f'echo "ran $* with ${{CATAMARAN_SHARE:-100}}."\ncase "$*" in\n{cases}esac')
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder)
        for part in (".ci", "tests/runner"):
            shutil.copytree(ROOT / part, root / part, ignore=shutil.ignore_patterns("__pycache__"))
        (root / "bin").mkdir()
        (root / "clock").write_text("1000\n")
        for path, text in {**PROGRAMS, "tests/run.sh": player}.items():
            (root / path).write_text(f"#!/bin/bash\n{text}\n")
            (root / path).chmod(0o755)
        result = subprocess.run(["bash", root / ".ci/run"], capture_output=True, text=True, check=False,
                                env={"PATH": f"{root}/bin:{os.environ['PATH']}"})
    return result.returncode, result.stdout + result.stderr


def shares(output):
    """Of the stages that ran, in their order."""
    return {stage: int(share) for stage, share in re.findall(r"^ran --only (\w+) with (\d+)", output, re.MULTILINE)}


class CiTest(unittest.TestCase):
    def test_runs_every_stage_whole(self):
        code, output = run_ci()
        self.assertEqual(code, 0, output)
        self.assertEqual(list(shares(output).items()), [(stage, 100) for stage in STAGES])
        self.assertTrue(output.endswith("ci: 11 passed, 0 failed, 0 skipped\n"), output)

    def test_any_stage_fails_the_run(self):
        for arguments in ("", *(f"--only {stage}" for stage in STAGES), "--only tsan --compile-only"):
            code, output = run_ci({arguments: "echo 'SUMMARY: ThreadSanitizer: data race'; exit 1"})
            self.assertEqual(code, 1, output)
            self.assertIn("  | SUMMARY: ThreadSanitizer: data race", output)

    def test_a_test_that_hangs_until_the_end_fails_the_run(self):
        for name, arguments in (("tests", ""), ("asan", "--only asan")):
            code, output = run_ci({arguments: HANG})
            self.assertEqual(code, 1, output)
            self.assertIn(f"{name}: ran out of time", output)

    def test_a_compilation_stops_in_time_and_is_named(self):
        code, output = run_ci({"--only asan --compile-only": HANG})
        self.assertEqual(code, 0, output)
        self.assertIn("SKIPPED, run it by hand: asan (no time to compile it)", output)
        self.assertNotIn("asan", shares(output))

    def test_a_failure_counts_though_the_time_runs_out_afterwards(self):
        code, output = run_ci({"--only tsan --compile-only": f"echo '== deps: FAILED'; {HANG}"})
        self.assertEqual(code, 1, output)

    def test_names_the_tests_that_ctest_skipped(self):
        _, output = run_ci({"": "echo ' 3/9 Test  #7: fault_storm_check ....***Skipped   0.01 sec'"})
        self.assertIn("SKIPPED, run it by hand: the test fault_storm_check", output)

    def test_names_the_slowest_units_and_tests(self):
        _, output = run_ci({"--only asan": (
            "echo '1/2 Test #7: quick ....   Passed   2.01 sec'; echo '2/2 Test #8: slow ....   Passed  30.20 sec';"
            r"mkdir build/asan; printf '1000\t9000\t1\traft/CMakeFiles/raft.dir/raft_0.cc.o\tab\n' "
            ">build/asan/.ninja_log")})
        self.assertRegex(output, r"units:\n +8 s  asan: raft_0.cc\n.*tests:\n +30 s  asan: slow\n +2 s  asan: quick\n")

    def test_tests_start_only_if_they_fit(self):
        code, output = run_ci(build=50, test=30)
        self.assertEqual(code, 0, output)
        self.assertIn("SKIPPED, run it by hand: asan (no time to run it)", output)

    def test_the_address_sanitizer_runs_a_share_before_it_is_skipped(self):
        _, output = run_ci(build=60, test=10)
        self.assertLess(shares(output)["asan"], 100)

    def test_a_cold_run_that_would_pass_75_minutes_takes_a_share_and_says_so(self):
        code, output = run_ci({"--only asan": "spend 15"}, test=10)
        self.assertEqual(code, 0, output)
        share = shares(output)["sim"]
        self.assertTrue(10 < share < 100, output)
        self.assertEqual(shares(output), {**dict.fromkeys(STAGES, 100), "sim": share, "matrices": share})
        self.assertIn(f"SKIPPED, run it by hand: the rest of matrices (a share of {share} % ran)", output)

    def test_the_address_sanitizer_is_the_last_to_be_skipped(self):
        code, output = run_ci({"--only asan": "spend 56"}, test=10)
        self.assertEqual(code, 0, output)
        self.assertEqual(list(shares(output)), ["quickstart", "asan"])

    def test_one_cold_tree_makes_the_run_cold(self):
        code, output = run_ci({"--only tsan --compile-only": HANG}, build=1)
        self.assertEqual(code, 0, output)
        self.assertIn("SKIPPED, run it by hand: tsan", output)

    def test_a_cold_last_tree_is_noticed_while_there_is_time(self):
        for tree, expected in ((HANG, 0), ("spend 1", 1)):
            code, output = run_ci({"--only asan": "spend 60", "--only fuzz": "spend 8",
                                   "--only tsan --compile-only": tree}, build=1, test=15)
            self.assertEqual(code, expected, output)

    def test_with_a_warm_cache_a_skipped_sanitizer_fails_the_run(self):
        code, output = run_ci(build=1, test=84)
        self.assertEqual(code, 1, output)
        self.assertIn("asan: no time to compile it, although the compiler cache was warm", output)

    def test_with_a_warm_cache_no_estimate_skips_a_stage(self):
        _, output = run_ci(build=1, test=70)
        self.assertEqual(shares(output), {**dict.fromkeys(STAGES, 100), "sim": 10, "matrices": 10})


if __name__ == "__main__":
    unittest.main()
