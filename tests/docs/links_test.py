#!/usr/bin/env python3
"""Checks that the relative links of all Markdown files lead to files and headings that exist.

So must the addresses of pages that programs and alerts show to their users, also those of the latest release.
"""

import os
import pathlib
import re
import tempfile
import unittest
from collections.abc import Iterator

import run_blocks

LINK = re.compile(r"\]\((?!\w+:)([^)#\s]*)(?:#([^)\s]+))?\)")
NOT_OURS = {"build", "node_modules", "target"}
# What the latest release names in its messages, its alerts, or the comments of its proto files.
RELEASED_PAGES = ("configuration.md", "errors.md", "formats.md", "develop/http.md", "develop/schemas.md",
                  "develop/tables.md", "metrics.md", "operate/backup.md", "operate/brokers.md", "operate/kubernetes.md",
                  "operate/mirrors.md", "operate/sizing.md", "operate/tiering.md", "start/install.md",
                  "troubleshoot/quorum-recovery.md")
RELEASED_ALERTS = """
    AuditIncomplete BrokerDown BrokerFenced BrokerRestarts BucketContested CertificateExpired CertificateExpiring
    CertificateRefused ClockContradicted CommittedDataMissing DeadLettersStuck DiskSlow Down FilesRunOut
    GroupFallsBehind LogFailed LoginsFail MetadataChangesFail MetadataDiffers MetadataStopped MirrorBehind
    MirrorDiffers MirrorStopped NoController Overloaded PartitionBelowMinInSync PartitionLeaderless
    PartitionUnderReplicated ProduceSlow QueueFallsBehind QueueHeldUp QueueRecordsDeleted QueueRecordsDied
    QuorumMemberLags QuorumUnstable RecordsUnreadable RequestsFail StorageFillsSoon StorageFull StorageLow SyncSlow
    TierDamaged TierStalled TierUploadsLag TransactionStaysOpen QueueJobsAtRisk ScrubOverdue TableFull
    TablesNearBrokerLimit
"""
PRODUCT_FOLDERS = ("base", "broker", "client/cli", "deploy", "metadata", "raft", "schema", "storage")
# In a string or a URL of this repository, so not in a comment.
SHOWN_ADDRESS = re.compile(r'(?:^[^"\n]*"[^"\n]*|/blob/main/)docs/([\w/-]+\.md(?:#[\w-]+)?)', re.MULTILINE)


def pages(root: pathlib.Path) -> Iterator[pathlib.Path]:
    for folder, folders, files in os.walk(root):
        folders[:] = [name for name in folders if name not in NOT_OURS and not name.startswith(".")]
        yield from (pathlib.Path(folder, name) for name in files if name.endswith(".md"))


def prose(page: pathlib.Path) -> str:
    return run_blocks.FENCE.sub("", page.read_text(encoding="utf-8"))


def anchors(page: pathlib.Path) -> set[str]:
    """As GitHub makes them of the headings."""
    headings = re.findall(r"^#+ (.*)$", prose(page), re.MULTILINE)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def broken_links(root: pathlib.Path) -> Iterator[str]:
    for page in pages(root):
        for link in LINK.finditer(re.sub(r"`[^`\n]*`", "", prose(page))):
            target = page.parent / link[1] if link[1] else page
            if not target.exists() or (link[2] and target.suffix == ".md" and link[2] not in anchors(target)):
                yield f"{page.relative_to(root)}: {link[0][2:-1]}"


def exists(address: str) -> bool:
    page, _, anchor = address.partition("#")
    target = run_blocks.ROOT / "docs" / page
    return target.is_file() and (not anchor or anchor in anchors(target))


class LinksTest(unittest.TestCase):
    maxDiff = None

    def test_no_link_is_broken(self) -> None:
        self.assertEqual(list(broken_links(run_blocks.ROOT)), [])

    def test_the_addresses_of_the_latest_release_still_work(self) -> None:
        alerts = [f"troubleshoot/alerts.md#catamaran{name.lower()}" for name in RELEASED_ALERTS.split()]
        self.assertEqual([address for address in [*RELEASED_PAGES, *alerts] if not exists(address)], [])

    def test_the_addresses_in_messages_and_alerts_work(self) -> None:
        files = (file for folder in PRODUCT_FOLDERS for file in (run_blocks.ROOT / folder).rglob("*")
                 if file.suffix in (".cc", ".h", ".tpl", ".yml"))
        shown = {address for file in files for address in SHOWN_ADDRESS.findall(file.read_text(encoding="utf-8"))}
        self.assertIn("troubleshoot/alerts.md#catamarandown", shown)
        self.assertEqual([address for address in shown if not exists(address)], [])

    def test_a_missing_file_or_heading_is_found(self) -> None:
        with tempfile.TemporaryDirectory() as directory:
            root = pathlib.Path(directory)
            (root / "a.md").write_text("# Kafka's clients\n[1](#kafkas-clients) [2](a.md#other) [3](b.md)\n")
            self.assertEqual(list(broken_links(root)), ["a.md: a.md#other", "a.md: b.md"])


if __name__ == "__main__":
    unittest.main()
