#!/usr/bin/env python3
"""Checks that the manual has one entry for each finding of health, and no others."""

import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROTO = ROOT / "proto/catamaran/v1/cluster_service.proto"
PAGE = ROOT / "docs/troubleshoot/health-findings.md"


def findings() -> list[str]:
    """The names as `catamaran cluster health -o name` prints them."""
    names = re.findall(r"^\s*HEALTH_FINDING_KIND_(\w+)\s*=", PROTO.read_text(encoding="utf-8"), re.MULTILINE)
    return [name.lower() for name in names if name != "UNSPECIFIED"]


def entries() -> list[tuple[str, str]]:
    """The name and the text below each heading of the third level."""
    return re.findall(r"^### `?(.*?)`?\n(.*?)(?=^##|\Z)", PAGE.read_text(encoding="utf-8"), re.MULTILINE | re.DOTALL)


class HealthFindingsTest(unittest.TestCase):
    maxDiff = None

    def test_findings_and_entries_are_the_same(self) -> None:
        self.assertTrue(findings())
        self.assertCountEqual(findings(), [name for name, _ in entries()], f"first: {PROTO.name}, second: {PAGE.name}")

    def test_each_entry_has_a_severity_a_risk_and_an_action(self) -> None:
        for name, text in entries():
            with self.subTest(name):
                self.assertRegex(text, r"\A\s*\*\*(Critical|Warning|Info)\b")
                self.assertIn("**At risk:**", text)
                self.assertIn("**What to do:**", text)


if __name__ == "__main__":
    unittest.main()
