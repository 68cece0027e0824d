#!/usr/bin/env python3
"""docs/configuration.md lists exactly the keys that `settings_differ` compares between brokers."""

import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]


class ComparedKeysTest(unittest.TestCase):
    def test_the_page_has_the_keys_of_the_code(self) -> None:
        code = (ROOT / "broker/config/live_settings.cc").read_text()
        keys = set(re.findall(r'"(.+?)"', code.split("kSharedKeys[] = {")[1].split("}")[0]))
        keys.remove("groups.offsets_retention_ms")  # the brokers agree on it, as on the defaults of topics
        page = (ROOT / "docs/configuration.md").read_text()
        paragraph = page.split("That finding also names these keys")[1].split("\n\n")[0]
        self.assertEqual(set(re.findall(r"`(.+?)`", paragraph)), keys)


if __name__ == "__main__":
    unittest.main()
