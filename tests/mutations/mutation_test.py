#!/usr/bin/env python3
"""What counts as a complete patch, and as a found bug."""

import pathlib
import tempfile
import unittest

import mutation

HEADER = "It adds too much.\n\nRun: sim --start=1 --seeds=3\nFinds: VIOLATION: R1\n"
DIFF = "\n--- a/a.cc\n+++ b/a.cc\n@@ -7,2 +7,2 @@\n first\n-add(1)\n+add(2)\n"


class MutationTest(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def patched(self, source):
        (self.root / "a.cc").write_text(source)
        return mutation.patched(mutation.parse(HEADER + DIFF), self.root)

    def find(self, script, seconds=60):
        program = self.root / "sim"
        program.write_text(f"#!/bin/sh\n{script}\n")
        program.chmod(0o755)
        return mutation.find(mutation.parse(HEADER + DIFF).trials[0], program, self.root, self.root / "log", seconds)

    def test_a_hunk_applies_wherever_its_lines_are(self):
        self.assertEqual(self.patched("add(1)\nfirst\nadd(1)\n"), {"a.cc": "add(1)\nfirst\nadd(2)\n"})

    def test_a_hunk_must_fit_exactly_once(self):
        for source in ["first\nadd(3)\n", "not first\nadd(1)\n", "first\nadd(1)\n\nfirst\nadd(1)\n"]:
            with self.subTest(source), self.assertRaisesRegex(mutation.Failure, "must occur once"):
                self.patched(source)

    def test_an_incomplete_patch_is_rejected(self):
        whole = HEADER + DIFF
        for text in [whole.replace("It adds too much.\n", ""), whole.replace("Finds: VIOLATION: R1\n", ""),
                     whole.replace("VIOLATION: R1", ".*"), whole.replace("R1", "R1("), HEADER]:
            with self.subTest(text), self.assertRaises(mutation.Failure):
                mutation.parse(text)
        self.assertEqual(mutation.parse(HEADER.replace("sim", "sim --sabotage=x")).hunks, [])

    def test_only_a_failure_with_the_named_violation_counts(self):
        self.assertEqual(self.find("echo 'seed 2: VIOLATION: R1'; exit 1"), "seed 2: VIOLATION: R1")
        # These runs share the log with the first one.
        for script in ["echo 'VIOLATION: R2'; exit 1", "kill -TERM $$", "echo 'VIOLATION: R1'", "true"]:
            with self.subTest(script), self.assertRaisesRegex(mutation.Failure, "didn't fail with"):
                self.find(script)

    def test_a_run_that_hangs_does_not_count(self):
        with self.assertRaisesRegex(mutation.Failure, "didn't end"):
            self.find("echo 'VIOLATION: R1'; exec tail -f /dev/null", seconds=0.2)

    def test_a_campaign_continues_after_other_violations_to_its_last_seed(self):
        script = 'seed=${1#--start=}; echo "VIOLATION: R$((%d - seed))"; echo "replay: sim --seed=$seed"; exit 1'
        self.assertEqual(self.find(script % 4), "VIOLATION: R1")
        with self.assertRaisesRegex(mutation.Failure, "didn't fail with"):
            self.find(script % 5)


if __name__ == "__main__":
    unittest.main()
