#!/usr/bin/env python3
"""Whether the console's list of records is complete and current, on a single broker."""

import json

from browser import brokers
from browser_test import KEY, ConsoleTest

START_MS = 1_700_000_000_000


class Search(ConsoleTest):
    SIZE = 1

    def keys(self):
        return set(self.tab.evaluate("[...document.querySelectorAll('td.key')].map((cell) => cell.textContent)"))

    def step_through(self, button, step, total):
        """Each step must show records that no earlier one has shown."""
        seen = set()
        for count in range(step, total + 1, step):
            if seen:
                self.tab.click(button)
            seen |= self.tab.wait_for(f"{count} records", lambda seen=seen, count=count:
                                      len(seen | (keys := self.keys())) == count and keys)

    def test_shows_each_match_whatever_its_time(self):
        tab = self.tab
        self.api.create_topic("backfill", ({"key": f"k{n}", "timestamp_ms": START_MS - n} for n in range(1100)))
        tab.open("topics/backfill?from=start&q=k")
        self.step_through("Continue", 100, 1100)
        tab.see("1,100 records found in 1,100", "The page keeps the 1,000 that it read last.")

    def test_shows_each_older_record_whatever_its_time(self):
        self.api.create_topic("reversed", partitions=5, records=(
            {"key": f"k{n}", "partition": n % 5, "timestamp_ms": START_MS - n} for n in range(1500)))
        self.tab.open("topics/reversed?paused=1")
        self.step_through("Show older records", 500, 1500)

    def test_repeats_a_search_and_downloads_only_an_applied_one(self):
        tab = self.tab
        self.api.create_topic("late", [{"key": "hay"}])
        tab.open("topics/late")
        tab.see_column("Records", KEY, ["hay"])
        tab.fill("Search", "needle")
        tab.see("Apply the search first.")
        self.assertEqual(tab.evaluate("user.visible('a[download]').length"), 0)
        tab.click("Apply")
        tab.see("No records found")
        self.api.produce("late", {"key": "named", "headers": {"needle": "1"}})
        tab.click("Apply")
        tab.see_column("Records", KEY, ["named"])

        download = tab.evaluate("fetch(user.visible('a[download]')[0].href).then((answer) => answer.text())")
        self.assertEqual(json.loads(download)["key"], "named")
        tab.click("Command")
        tab.see("--grep doesn't search the names of headers")
        self.assertEqual(self.run_shown_command(shown=tab.evaluate("user.visible('pre')[0].innerText")), download)

    def test_an_opened_record_adds_no_step_to_back(self):
        tab = self.tab
        self.api.create_topic("steps", [{"key": "only", "value": 1}], configs={"table": "read"})
        for view, link, text in [("records", "0 / 0", "Leader epoch"), ("keys", "only", "A key of steps")]:
            tab.open(f"topics/steps/{view}")
            tab.see("only")
            before = tab.evaluate("history.length")
            tab.click(link)
            tab.see(text)
            self.assertEqual(tab.evaluate("history.length"), before)


if __name__ == "__main__":
    brokers.main()
