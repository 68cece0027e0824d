#!/usr/bin/env python3
"""The manual describes today's product: only three pages name an earlier version, or a feature level of one."""

import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
EXEMPT = {"CHANGELOG.md", "docs/operate/upgrades.md", "docs/formats.md"}
# Their text comes from the code, or from a measurement.
GENERATED = re.compile(r"<!-- (generated from the code: begin|figures:).*?end -->", re.DOTALL)


class EarlierVersionsTest(unittest.TestCase):
    def test_no_other_page_names_one(self) -> None:
        changelog = (ROOT / "CHANGELOG.md").read_text(encoding="utf-8")
        earlier = re.findall(r"^\| (\d[\d.]+) \|.*\| (\d+) \|$", changelog, re.MULTILINE)[1:]  # the latest first
        versions = "|".join(re.escape(version) for version, _ in earlier)
        levels = "|".join(map(str, range(1, int(earlier[0][1]))))
        mention = re.compile(rf"(?<![\d.])(?:{versions})(?!\.?\d)|[Ll]evels?(?:\]\S+)?\s(?:{levels})\b")
        pages = set(re.findall(r": (\S+\.md)$", (ROOT / "mkdocs.yml").read_text(), re.MULTILINE)) - EXEMPT
        found = [f"{page}: {words}" for page in sorted(pages)
                 for words in mention.findall(GENERATED.sub("", (ROOT / page).read_text(encoding="utf-8")))]
        self.assertEqual(found, [])


if __name__ == "__main__":
    unittest.main()
