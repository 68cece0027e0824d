#!/usr/bin/env python3
"""Builds the manual's site, and reads it in Chromium from the disk, as a user of the package does."""

import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/console"))
from browser import Tab  # noqa: E402
from browser_devtools import Chromium  # noqa: E402

# What people search for, and a page among the first three results.
SEARCHES = {
    "authentication": "docs/operate/security.html",
    "migrating from Kafka": "docs/operate/move-from-kafka.html",
    "disaster": "docs/troubleshoot/disaster-recovery.html",
    "a disk died": "docs/troubleshoot/disaster-recovery.html",
    "a disk is lost": "docs/troubleshoot/disaster-recovery.html",
    "upgrade": "docs/operate/upgrades.html",
    "exit codes": "docs/reference/command-line.html",
    "troubleshoot": "docs/troubleshoot/index.html",
    "partition_awaits_all": "docs/troubleshoot/health-findings.html",
}


class SiteTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.site = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory())).resolve()
        subprocess.run([ROOT / "docs/site/build.sh", cls.site], check=True)
        cls.chromium = cls.enterClassContext(Chromium())

    def open(self, page: str) -> Tab:
        """The tab fails the test at a request that leaves the site."""
        tab = self.enterContext(Tab(self.chromium, self.site.as_uri()))
        tab.call("Page.navigate", url=(self.site / page).as_uri())
        tab.wait_for(page, lambda: tab.evaluate("location.protocol == 'file:' && document.readyState == 'complete'"))
        return tab

    def search(self, tab: Tab, words: str) -> list[str]:
        tab.evaluate("document.getElementById('results').replaceChildren()")
        tab.fill("Search", words)
        tab.wait_for("the results", lambda: tab.evaluate("user.visible('#results h1').length"))
        links = tab.evaluate("user.visible('#results a').map((link) => link.origin + link.pathname)")
        return [link.removeprefix(f"{tab.origin}/") for link in links]

    def test_no_page_loads_from_another_host_or_shows_a_fence(self) -> None:
        for page in self.site.rglob("*.html"):
            text = page.read_text(encoding="utf-8")
            self.assertIsNone(re.search(r'(src|<link [^>]*href)="(\w+:|//)|^(<p>)? *```', text, re.MULTILINE), page)

    def test_steps_with_commands_stay_one_list(self) -> None:
        tab = self.open("CONTRIBUTING.html")
        steps = "document.querySelector('#debug-a-seed ~ ol')"
        self.assertEqual(tab.evaluate(f"{steps}.lastElementChild.innerText.includes('plant it')"), True)
        self.assertEqual(tab.evaluate(f"{steps}.querySelectorAll('li pre').length"), 1)

    def test_the_search_finds_the_usual_words(self) -> None:
        tab = self.open("docs/operate/backup.html")
        for words, page in SEARCHES.items():
            with self.subTest(words):
                self.assertIn(page, self.search(tab, words)[:3])
        self.assertEqual(self.search(tab, "xylophone (*"), [])

    def test_enter_opens_the_first_result_also_on_the_same_page(self) -> None:
        tab = self.open("docs/start/tutorial.html")
        self.search(tab, "limit how long records stay")
        self.assertEqual(tab.accessibility_problems(), [])
        tab.press("Enter")
        tab.see("Everyday tasks")
        self.assertEqual(tab.evaluate("location.hash"), "#limit-how-long-records-stay")

    def test_wide_pages_fit_a_phone(self) -> None:
        for page in ("index.html", "docs/configuration.html", "docs/troubleshoot/health-findings.html"):
            with self.subTest(page):
                tab = self.open(page)
                tab.resize(360, 740)
                self.assertEqual(tab.evaluate("document.documentElement.scrollWidth"), 360)

    def test_a_phone_shows_the_diagrams_and_the_advice_without_scrolling_sideways(self) -> None:
        for page, parts in (("docs/concepts/how-it-works.html", "pre"), ("docs/troubleshoot/index.html", ".table")):
            with self.subTest(page):
                tab = self.open(page)
                tab.resize(360, 740)
                hidden = tab.evaluate(f"[...document.querySelectorAll('{parts}')]"
                                      ".map((part) => part.scrollWidth - part.clientWidth)")
                self.assertEqual(set(hidden), {0})

    def test_both_themes_are_accessible(self) -> None:
        tab = self.open("index.html")
        for theme in ("light", "dark"):
            tab.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": theme}])
            self.assertEqual(tab.accessibility_problems(), [])


if __name__ == "__main__":
    unittest.main()
