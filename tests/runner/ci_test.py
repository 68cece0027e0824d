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
STAGES = ["quickstart", "sim", "matrices", "asan", "fuzz", "tsan"]
COMPILE_ASAN = "--only asan --only fuzz --compile-only"
COMPILE_TSAN = "--only tsan --compile-only"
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
    player = (f'echo "== build: passed in {build * 60} s"\n'
              f'[[ $# -gt 0 ]] || spend {build + test}\n'
              f'echo "ran $*."\ncase "$*" in\n{cases}esac')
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


def stages_of(output):
    """Those that ran, in their order."""
    return re.findall(r"^ran --only (\w+)\.$", output, re.MULTILINE)


class CiTest(unittest.TestCase):
    def test_runs_the_same_stages_on_a_quick_and_on_a_slow_machine(self):
        for build, test in ((1, 5), (1, 60), (30, 35)):
            code, output = run_ci(build=build, test=test)
            self.assertEqual(code, 0, output)
            self.assertEqual(stages_of(output), STAGES)
            self.assertTrue(output.endswith("ci: 9 passed, 0 failed, 0 skipped\n"), output)

    def test_any_stage_fails_the_run(self):
        for arguments in ("", *(f"--only {stage}" for stage in STAGES), COMPILE_ASAN, COMPILE_TSAN):
            code, output = run_ci({arguments: "echo 'SUMMARY: ThreadSanitizer: data race'; exit 1"})
            self.assertEqual(code, 1, output)
            self.assertIn("  | SUMMARY: ThreadSanitizer: data race", output)

    def test_a_test_that_hangs_until_the_end_fails_the_run(self):
        for name, arguments in (("tests", ""), ("matrices", "--only matrices"), ("asan", "--only asan")):
            code, output = run_ci({arguments: HANG})
            self.assertEqual(code, 1, output)
            self.assertIn(f"{name}: ran out of time", output)

    def test_a_cold_tree_that_is_not_compiled_in_time_is_left_out_and_named(self):
        for tree, left_out in ((COMPILE_ASAN, ["asan", "fuzz"]), (COMPILE_TSAN, ["tsan"])):
            code, output = run_ci({tree: HANG}, build=1)
            self.assertEqual(code, 0, output)
            self.assertEqual(re.findall(r"SKIPPED, run it by hand: (\w+) \(no time to compile", output), left_out)
            self.assertEqual(stages_of(output), [stage for stage in STAGES if stage not in left_out])

    def test_a_failure_counts_though_the_time_runs_out_afterwards(self):
        code, output = run_ci({COMPILE_TSAN: f"echo '== deps: FAILED'; {HANG}"})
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

    def test_only_a_cold_run_can_leave_out_a_sanitizer(self):
        code, output = run_ci(build=30, test=40)
        self.assertEqual((code, stages_of(output)), (0, ["quickstart", "sim", "matrices", "tsan"]), output)
        code, output = run_ci(build=1, test=69)
        self.assertEqual(code, 1, output)
        self.assertIn("FAILED: asan-build", output)


if __name__ == "__main__":
    unittest.main()
