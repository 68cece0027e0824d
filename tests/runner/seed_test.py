#!/usr/bin/env python3
"""What draws a new seed, and which share of the matrices a seed chooses."""

import pathlib
import tempfile
import unittest

import seed
import share

CODE = 'int Limit() { return 5; }  // the limit\nauto kText = "too large";\n'


def seed_with(changes):
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder)
        for path, text in {"storage/a.cc": CODE, **changes}.items():
            (root / path).parent.mkdir(parents=True, exist_ok=True)
            (root / path).write_text(text)
        return seed.seed_of(root)


class SeedTest(unittest.TestCase):
    def test_text_and_code_that_no_simulation_runs_draw_none(self):
        others = ["README.md", "storage/README.md", "client/cli/a.cc", "tests/sim/vandal.cc", "tests/run.sh"]
        reworded = CODE.replace("the limit", "a bound").replace("large", "big").replace("{ ", "{\n  ")
        self.assertEqual(seed_with({"storage/a.cc": reworded, **dict.fromkeys(others, "int a;")}), seed_with({}))

    def test_simulated_code_draws_a_new_one(self):
        for path in ("storage/a.cc", "broker/tier/a.h", "proto/a.proto"):
            self.assertNotEqual(seed_with({path: CODE.replace("5", "6")}), seed_with({}), path)

    def test_the_simulated_folders_exist(self):
        for folder in seed.SIMULATED:
            self.assertTrue((pathlib.Path(__file__).resolve().parents[2] / folder).is_dir(), folder)


class ShareTest(unittest.TestCase):
    TESTS = ([f"a{number}" for number in range(10)], ["b0", "b1"])
    NAMES = frozenset(TESTS[0] + TESTS[1])

    def test_the_whole_has_every_test(self):
        self.assertCountEqual(share.share_of(self.TESTS, 100, 1), self.NAMES)

    def test_each_matrix_keeps_its_share_and_at_least_one_test(self):
        self.assertEqual([name[0] for name in share.share_of(self.TESTS, 30, 1)], list("aaab"))

    def test_a_seed_repeats_its_choice_and_other_seeds_reach_the_rest(self):
        self.assertEqual(share.share_of(self.TESTS, 30, 1), share.share_of(self.TESTS, 30, 1))
        self.assertEqual({name for each in range(30) for name in share.share_of(self.TESTS, 30, each)}, self.NAMES)


if __name__ == "__main__":
    unittest.main()
