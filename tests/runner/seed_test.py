#!/usr/bin/env python3
"""What draws a new seed."""

import pathlib
import tempfile
import unittest

import seed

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


if __name__ == "__main__":
    unittest.main()
