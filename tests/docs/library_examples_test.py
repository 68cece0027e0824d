#!/usr/bin/env python3
"""The example of TLS in the README of each library is code that the library's tests run.

Node's install_test.sh runs all examples of its README.
"""

import pathlib
import re
import unittest

CLIENT = pathlib.Path(__file__).resolve().parents[2] / "client"
TESTS = {
    "python": "tests/test_security.py",
    "go": "security_test.go",
    "java": "src/test/java/io/catamaran/client/SecurityTest.java",
}


class ExamplesTest(unittest.TestCase):
    def test_each_example_is_in_a_test(self):
        for language, test in TESTS.items():
            with self.subTest(language):
                readme = (CLIENT / language / "README.md").read_text()
                example = re.search(r"## TLS and logins\n\n```\w+\n(.+?)```", readme, re.DOTALL)[1]
                example = example.replace("catamaran.", "")  # Go's tests are inside the package
                example = example.partition("if err != nil")[0]  # and have no error to return
                self.assertIn(" ".join(example.split()), " ".join((CLIENT / language / test).read_text().split()))


if __name__ == "__main__":
    unittest.main()
