#!/usr/bin/env python3
"""Each example of the house style in CONTRIBUTING.md is code of the file that it names."""

import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]


class StyleExamplesTest(unittest.TestCase):
    def test_each_example_is_in_its_file(self) -> None:
        page = (ROOT / "CONTRIBUTING.md").read_text()
        examples = re.findall(r"From\s(\S+):\n\n```cpp\n(.+?)```", page, re.DOTALL)
        self.assertEqual(len(examples), page.count("```cpp"), "an example doesn't name its file")
        for file, example in examples:
            is_there = " ".join(example.split()) in " ".join((ROOT / file).read_text().split())
            self.assertTrue(is_there, f"Update CONTRIBUTING.md: {file} no longer has\n{example}")


if __name__ == "__main__":
    unittest.main()
