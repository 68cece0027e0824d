#!/usr/bin/env python3
"""release_check.py in a repository of its own, with the real tests/run.sh around stages that only play."""

import os
import pathlib
import re
import select
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

import release_stages

HERE = pathlib.Path(__file__).resolve().parent
RUN_SH = (HERE.parent / "run.sh").read_text()
STAGES = ["deps", "test", "sim", "debian13"]
# Each stage but deps notes its name in build/ran, and runs the shell code in build/play-NAME.
PLAYER = """
stage_deps() { :; }
play() { echo "$1" >>build/ran; [[ ! -e build/play-$1 ]] || . "build/play-$1"; }
stage_test() { play test; }; stage_sim() { play sim; }; stage_debian13() { play debian13; }
"""
# Processes that never end by themselves: one leaves the session, and one drops its variables. Both hold build/pipe.
LINGER = "exec 7>build/pipe; setsid tail -f /dev/null & env -i tail -f /dev/null &"
HANG = "exec 7>build/pipe; setsid tail -f /dev/null & echo >&7; wait"
SKIP = "echo ' 3/9 Test  #7: fault_storm_check ....***Skipped   0.01 sec'"


class ReleaseCheckTest(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        (self.root / "tests/runner").mkdir(parents=True)
        for name in ("release_check.py", "release_stage_run.py", "release_stages.py", "state_folder.py"):
            shutil.copy(HERE / name, self.root / "tests/runner")
        listed = " ".join(f"{stage}:plays" for stage in STAGES)
        script = re.sub(r"readonly STAGES=\(.*?\n\)", f"readonly STAGES=({listed})", RUN_SH, flags=re.DOTALL)
        before, start, after = script.partition("\nchosen=()\n")
        self.assertTrue(start, "the real stages must never run here")
        self.write("tests/run.sh", before + PLAYER + start + after)
        self.write(".gitignore", "/build/\n__pycache__/\n")
        self.write("build/ran", "")
        os.mkfifo(self.root / "build/pipe")
        self.pipe = os.open(self.root / "build/pipe", os.O_RDONLY | os.O_NONBLOCK)
        self.addCleanup(os.close, self.pipe)
        self.git("init")
        self.first = self.commit("a.cc")

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def git(self, *arguments):
        return subprocess.run(["git", "-c", "user.name=a", "-c", "user.email=a@example.com", *arguments],
                              cwd=self.root, capture_output=True, text=True, check=True).stdout.strip()

    def commit(self, name):
        self.write(name, os.urandom(8).hex())
        self.git("add", ".")
        self.git("commit", "-m", name)
        return self.git("rev-parse", "HEAD")[:10]

    def play(self, **stages):
        for stage, code in stages.items():
            self.write(f"build/play-{stage}", code)

    def start(self, *arguments, **variables):
        process = self.enterContext(subprocess.Popen(
            [sys.executable, self.root / "tests/runner/release_check.py", *arguments], text=True,
            env={**os.environ, **variables}, stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        self.addCleanup(process.terminate)
        return process

    def check(self, *arguments, **variables):
        """Returns the exit code and the stages that ran, and keeps the output."""
        self.write("build/ran", "")
        process = self.start(*arguments, **variables)
        self.output = process.communicate(timeout=60)[0]
        return process.returncode, (self.root / "build/ran").read_text().split()

    def read_pipe(self):
        """Empty once all processes that held the pipe have ended."""
        self.assertTrue(select.select([self.pipe], [], [], 30)[0], "a process still holds the pipe")
        return os.read(self.pipe, 1)

    def assert_row(self, stage, commit, result):
        self.assertIn(f"| {stage} | {commit} | {result} |", self.output)

    def test_each_stage_runs_once_and_as_whole_as_with_all(self):
        self.play(sim='echo "with $whole ${fuzz_runs:-usual} $jobs ${CATAMARAN_KAFKA:-every} part"')
        self.assertEqual(self.check("--table"), (1, []))
        variables = {"CATAMARAN_KAFKA": "one", "CATAMARAN_FUZZ_RUNS": "5", "CATAMARAN_JOBS": "7"}
        self.assertEqual(self.check(**variables), (0, STAGES[1:]))
        self.assertIn("with yes usual 7 every part", (self.root / "build/release-check/sim-1.log").read_text())
        self.assertEqual(self.check(), (0, []))
        self.assertEqual(self.check("--table"), (0, []))
        self.assertRegex(self.output, rf"\| sim \| {self.first} \| passed \| 0 min \d+ s \|")

    def test_a_failure_stops_nothing_is_repeated_last_and_stays_visible(self):
        self.play(test="false")
        self.assertEqual(self.check("test", "sim"), (1, ["test", "sim"]))
        self.assert_row("test", self.first, "FAILED (build/release-check/test-1.log)")
        self.assertEqual(self.check("--keep", "test"), (1, []))
        self.play(test="true")
        self.assertEqual(self.check(), (0, ["debian13", "test"]))
        self.assert_row("test", self.first, "passed; earlier failures on that commit: 1")

    def test_what_can_not_run_has_not_passed(self):
        self.play(test=f"{SKIP}; echo 'SKIPPED: no loop device'", sim="echo 'needs root'; exit 77", debian13=SKIP)
        self.assertEqual(self.check()[0], 1)
        self.assertIn("| incomplete: ctest skipped fault_storm_check; no loop device (", self.output)
        self.assertIn("| can't run here: needs root (", self.output)
        self.assert_row("debian13", self.first, "passed: as designed, ctest skipped fault_storm_check")
        self.assertIn("2 of 4 stages", self.output)

    def test_a_change_repeats_the_stages_that_it_can_affect(self):
        self.check()
        second = self.commit("docs/a.md")
        self.assertEqual(self.check(), (0, ["test", "debian13"]))
        self.assert_row("sim", self.first, "passed; no later change affects it")
        self.assert_row("test", second, "passed")
        self.assertEqual(self.check("sim", "test"), (0, ["sim"]))
        self.git("mv", "a.cc", "b.md")
        self.commit("c.md")
        self.assertEqual(self.check("--table"), (1, []))
        self.assert_row("sim", second, "out of date: a.cc has changed")

    def test_a_person_keeps_a_pass_until_the_next_change(self):
        self.check()
        second = self.commit("a.cc")
        self.assertEqual(self.check("--keep", "sim", "debian13"), (0, ["test"]))
        self.assertEqual(self.check("--table"), (0, []))
        self.assert_row("sim", self.first, f"passed; kept by hand for {second}")
        self.commit("docs/configuration.md")
        self.assertEqual(self.check(), (0, STAGES[1:]))

    def test_uncommitted_changes_and_unknown_stages_are_refused(self):
        self.assertEqual(self.check("simm"), (2, []))
        self.check()
        self.write("new.cc", "")
        self.assertEqual(self.check(), (1, []))
        self.assertIn("uncommitted changes: new.cc", self.output)
        self.assertEqual(self.check("--table"), (1, []))

    def test_a_change_during_a_stage_discards_its_result(self):
        commit = "git -c user.name=a -c user.email=a@example.com commit --allow-empty -m b"
        for change in ("touch -d 2001-01-01 a.cc", commit, "touch new.cc"):
            self.play(test=change)
            self.assertEqual(self.check(), (1, ["test"]))
            self.check("--table")
            self.assertRegex(self.output, r"\| test \| \w+ \| not finished")

    def test_leftovers_end_after_a_pass_and_at_the_time_limit(self):
        self.play(test=LINGER, sim=HANG)
        self.check("test")
        self.assertEqual(self.read_pipe(), b"")
        self.check("sim", "--minutes=0.002")
        self.assertIn("FAILED: no end after 0.002 minutes", self.output)

    def test_it_continues_after_an_interruption(self):
        for number in (signal.SIGTERM, signal.SIGKILL):
            self.commit("a.cc")
            self.play(sim=HANG)
            # Without a writer, the pipe would be at its end before the stage begins.
            with (self.root / "build/pipe").open("w"):
                process = self.start()
                self.assertEqual(self.read_pipe(), b"\n")
            self.assertEqual(self.check(), (1, []))
            self.assertIn("Another run is using", self.output)
            process.send_signal(number)
            process.wait(60)
            if number == signal.SIGTERM:
                self.assertEqual(self.read_pipe(), b"")
            self.play(sim="true")
            self.assertEqual(self.check(), (0, ["sim", "debian13"]))
            self.assertEqual(self.read_pipe(), b"")


class TablesTest(unittest.TestCase):
    def test_they_name_only_stages_and_pages_that_exist(self):
        listed = subprocess.check_output(["bash", HERE.parent / "run.sh", "--list"], text=True)
        named = {*release_stages.MINUTES, *release_stages.PAGES_READ, *release_stages.SKIPS_BY_DESIGN}
        self.assertLessEqual(named, {line.split()[0] for line in listed.splitlines()})
        for patterns in (release_stages.COMPILED_PAGES, *release_stages.PAGES_READ.values()):
            for pattern in patterns:
                self.assertTrue(any(HERE.parents[1].glob(pattern)), pattern)


if __name__ == "__main__":
    unittest.main()
