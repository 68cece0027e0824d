#!/usr/bin/env python3
"""Checks that each finding of health has one entry in the manual, and that the advice of those about data is tested.

Such a test causes the finding, does what it says, and ends healthy with all records. It has a comment right above it:
"Follows the advice of NAME, NAME and NAME."
"""

import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROTO = ROOT / "proto/catamaran/v1/cluster_service.proto"
PAGE = ROOT / "docs/troubleshoot/health-findings.md"
# Neither these problems nor their advice put stored records at risk. Any other finding needs a test of its advice.
NOT_ABOUT_DATA = {
    "address_unreachable", "broker_draining", "broker_fenced", "broker_stopped", "budget_reached",
    "certificate_expiring", "disk_slow", "files_exhausted", "kafka_listener_missing", "listener_missing",
    "partition_not_preferred", "permissions_not_enforced", "quorum_even", "quorum_small", "security_optional",
    "table_full", "table_keys_misplaced", "upgrade_not_finalized",
    "records_missed",  # the records are gone already, and no advice changes stored ones
    "metadata_differs",  # it concerns one broker's image of the metadata, and only a bug causes it
}
CLAIM = re.compile(r"(?:#|//) Follows the advice of ([^.]*)\.\n")
TEST = re.compile(r"\s*(@.*\n\s*)*(def test_|TEST(_F|_P)?\()")


def findings() -> list[str]:
    """The names as `catamaran cluster health -o name` prints them."""
    names = re.findall(r"^\s*HEALTH_FINDING_KIND_(\w+)\s*=", PROTO.read_text(encoding="utf-8"), re.MULTILINE)
    return [name.lower() for name in names if name != "UNSPECIFIED"]


def entries() -> list[tuple[str, str]]:
    """The name and the text below each heading of the third level."""
    return re.findall(r"^### `?(.*?)`?\n(.*?)(?=^##|\Z)", PAGE.read_text(encoding="utf-8"), re.MULTILINE | re.DOTALL)


def followed(source: str) -> set[str]:
    """The findings whose advice a file's tests follow. The file's code must name each of them, too."""
    claims = [claim[1] for claim in CLAIM.finditer(source) if TEST.match(source, claim.end())]
    code = CLAIM.sub("", source)
    return {name for claim in claims for name in re.findall(r"\w+_\w+", claim) if name in code}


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

    def test_the_advice_of_each_finding_about_data_is_followed_by_a_test(self) -> None:
        files = [file for kind in ("py", "cc") for file in (ROOT / "tests").rglob(f"*_test.{kind}")]
        tested = set().union(*(followed(file.read_text(encoding="utf-8")) for file in files))
        self.assertEqual(set(findings()) - NOT_ABOUT_DATA - tested, set(), "add a test to tests/cluster/advice_test.py")
        self.assertEqual((NOT_ABOUT_DATA | tested) - set(findings()), set(), "these aren't findings")

    def test_only_a_comment_above_a_test_that_names_the_finding_counts(self) -> None:
        claim = "# Follows" + " the advice of one_kind,\n# and other_kind.\n"
        self.assertEqual(followed(claim + "def test_it():\n    wait('one_kind')\n"), {"one_kind"})
        self.assertEqual(followed(claim + "def helper():\n    wait('one_kind')\n"), set())


if __name__ == "__main__":
    unittest.main()
