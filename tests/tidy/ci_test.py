#!/usr/bin/env python3
"""What .ci/run makes of the results of its stages, with a tests/run.sh that only plays them."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
HANG = "tail -f /dev/null"


def run_ci(stages=None, seconds_gone=0, test_seconds=1, build_seconds=1200):
    """`stages`: a shell command for each list of arguments; all others pass. Returns exit code and output."""
    cases = "".join(f"'{arguments}') {command} ;;\n" for arguments, command in (stages or {}).items())
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder)
        shutil.copytree(ROOT / ".ci", root / ".ci")
        (root / "tests").mkdir()
        (root / "tests/run.sh").write_text(
            f'echo "== build: passed in {build_seconds} s"\n'
            f'echo "== test: passed in {test_seconds} s"\necho "ran $*."\ncase "$*" in\n{cases}esac\n')
        result = subprocess.run(["bash", root / ".ci/run"], capture_output=True, text=True, check=False,
                                env={**os.environ, "CATAMARAN_CI_SECONDS_GONE": str(seconds_gone)})
    return result.returncode, result.stdout


class CiTest(unittest.TestCase):
    def test_runs_every_stage(self):
        code, output = run_ci()
        self.assertEqual(code, 0, output)
        for stage in ("sim", "quickstart", "tsan", "asan", "fuzz"):
            self.assertIn(f"ran --only {stage}.", output)
        self.assertTrue(output.endswith("ci: 9 passed, 0 failed, 0 skipped\n"), output)

    def test_any_stage_fails_the_run(self):
        for arguments in ("", "--only sim", "--only quickstart", "--only tsan", "--only asan", "--only fuzz",
                          "--only tsan --compile-only"):
            code, output = run_ci({arguments: "echo 'SUMMARY: ThreadSanitizer: data race'; exit 1"})
            self.assertEqual(code, 1, output)
            self.assertIn("  | SUMMARY: ThreadSanitizer: data race", output)

    def test_a_test_that_hangs_until_the_end_fails_the_run(self):
        code, output = run_ci({"": HANG}, seconds_gone=84 * 60 - 2)
        self.assertEqual(code, 1, output)
        self.assertIn("tests: ran out of time", output)

    def test_a_compilation_stops_at_minute_80_and_is_named(self):
        code, output = run_ci({"--only asan --compile-only": HANG}, seconds_gone=80 * 60 - 2)
        self.assertEqual(code, 0, output)
        self.assertIn("SKIPPED, run it by hand: asan (no time to compile it)", output)
        self.assertNotIn("ran --only asan.", output)

    def test_a_failure_counts_though_the_time_runs_out_afterwards(self):
        code, output = run_ci({"--only tsan --compile-only": f"echo '== deps: FAILED'; {HANG}"},
                              seconds_gone=80 * 60 - 10)
        self.assertEqual(code, 1, output)

    def test_names_the_tests_that_ctest_skipped(self):
        _, output = run_ci({"": "echo ' 3/9 Test  #7: fault_storm_check ....***Skipped   0.01 sec'"})
        self.assertIn("SKIPPED, run it by hand: the test fault_storm_check", output)

    def test_tests_start_only_if_they_fit(self):
        code, output = run_ci(seconds_gone=70 * 60, test_seconds=15 * 60)
        self.assertEqual(code, 0, output)
        self.assertIn("SKIPPED, run it by hand: asan (no time to run it)", output)
        self.assertIn("ran --only fuzz.", output)

    def test_the_usual_times_of_an_empty_cache_skip_nothing(self):
        code, output = run_ci(seconds_gone=65 * 60, test_seconds=13 * 60)
        self.assertEqual(code, 0, output)
        self.assertNotIn("SKIPPED", output)

    def test_the_fuzzers_fit_at_the_end_of_a_slow_machine(self):
        _, output = run_ci(seconds_gone=75 * 60, test_seconds=25 * 60)
        self.assertIn("ran --only fuzz.", output)

    def test_with_a_warm_cache_a_skipped_sanitizer_fails_the_run(self):
        code, output = run_ci(seconds_gone=80 * 60, build_seconds=60)
        self.assertEqual(code, 1, output)
        self.assertIn("asan: no time to compile it, although the compiler cache was warm", output)

    def test_with_a_warm_cache_no_estimate_skips_a_sanitizer(self):
        _, output = run_ci(seconds_gone=70 * 60, test_seconds=15 * 60, build_seconds=60)
        self.assertIn("ran --only asan.", output)


if __name__ == "__main__":
    unittest.main()
