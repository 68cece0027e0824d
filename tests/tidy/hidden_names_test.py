#!/usr/bin/env python3
"""hidden_names.py finds a name that another file can hide, and nothing else."""

import unittest

import hidden_names


def check(outer, inner, use, includes=("base/a.h",), space="catamaran::broker"):
    return list(hidden_names.findings({
        "base/a.h": f"namespace catamaran {{\n{outer}\n}}\n",
        "broker/b.h": f"namespace catamaran::broker {{\n{inner}\n}}\n",
        "broker/c.h": "".join(f'#include "{name}"\n' for name in includes) + f"namespace {space} {{\n  {use}\n}}\n",
    }))


class HiddenNamesTest(unittest.TestCase):
    def test_finds_types_and_constants(self):
        self.assertEqual(check("class Foo {};", "struct Foo {};", "Foo* foo;"), [
            "broker/c.h: Foo means catamaran::Foo, but catamaran::broker::Foo of broker/b.h can hide it"])
        self.assertTrue(check("using Foo = int;", "class Foo;", "Foo foo;", space="catamaran::broker::tier"))
        self.assertTrue(check("constexpr int kMax = 1;", "constexpr int kMax{2};", "int a[kMax];"))

    def test_a_name_with_one_meaning_is_no_finding(self):
        both = ("class Foo {};", "struct Foo {};")
        self.assertEqual(check(*both, "catamaran::Foo* foo;  // a Foo"), [])
        self.assertEqual(check(*both, "Foo* foo;", includes=("base/a.h", "broker/b.h")), [])
        self.assertEqual(check(*both, "Foo* foo;", space="catamaran::storage"), [])


if __name__ == "__main__":
    unittest.main()
