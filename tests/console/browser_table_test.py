#!/usr/bin/env python3
"""What the console shows of tables, and how it changes their keys, on a single broker."""

import base64
import pathlib
import sys
import urllib.request

from browser import brokers
from browser_test import MARKUP, ConsoleTest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "conformance"))
from open_transaction import open_transaction

TABLE = {"cleanup.policy": "compact", "min.compaction.lag.ms": "120000"}
KEY, VALUE = 0, 1  # columns of the keys


class Tables(ConsoleTest):
    SIZE = 1

    def put(self, table: str, values: dict[bytes, bytes], **more: int) -> None:
        self.api.call("TableService/WriteKeys", topic=table, changes=[
            {"key": base64.b64encode(key).decode(), "value": base64.b64encode(value).decode(), **more}
            for key, value in values.items()])

    def test_lists_searches_and_follows_keys(self) -> None:
        tab = self.tab
        self.api.create_topic("config", configs={**TABLE, "table": "write"})
        self.put("config", {f"k{number:02}".encode(): b"v" for number in range(50)})
        self.put("config", {b"lock": MARKUP.encode(), b"\xff": b"\0"}, ttl_ms=600_000)
        tab.open("topics?q=config")
        tab.see("write table")
        tab.click("config")
        tab.click("Keys")
        tab.see("Partition 0 has 52 keys", "of its 64 MiB of memory", "Add key")
        self.assertNotRegex(tab.text(), "Produce|Empty|Add partitions")
        tab.click("Next")
        tab.see_column("Keys", KEY, ["lock", "hex ff"])
        self.assertEqual(tab.rows("Keys")[0], ["lock", MARKUP, "50", "50", "10 min", "0"])
        self.assertEqual(tab.accessibility_problems(), [])
        tab.click("hex ff")
        tab.see("Version\n51", "10 min after its last put")
        tab.press("Escape")

        tab.fill("Key or prefix", "k49")
        tab.see_column("Keys", VALUE, ["v"])
        # Without the timers of polls, only a watch loads again. One such timer is already set.
        tab.evaluate("{ const set = setTimeout; window.setTimeout = (then, ms) => (ms >= 2000 ? 0 : set(then, ms)); }")
        for value in ("first", "second"):
            self.put("config", {b"k49": value.encode(), b"k490": b"new"})
            tab.see_column("Keys", VALUE, [value, "new"])
        tab.fill("Key or prefix", "later")
        tab.click("Look up")
        tab.see("There is no such key")
        self.put("config", {b"later": b"it has come"})
        tab.wait_for("the value", lambda: tab.evaluate("user.scope().innerText.includes('it has come')"))

    def test_changes_only_the_version_that_was_shown(self) -> None:
        tab = self.tab
        tab.expect_errors("WriteKeys: .* 409")
        self.api.create_topic("limits", configs={**TABLE, "table": "write", "table.bytes": "10000"})
        tab.open("topics/limits/keys")
        for outcome in ("Stored as version 0.", "exists, with version 0"):
            tab.click("Add key")
            tab.fill("Key", "speed")
            tab.fill("Value", "80")
            self.assertIn("catamaran table put limits speed 80 --if-absent", tab.command())
            tab.click("Save")
            tab.see(outcome)
        tab.click("Cancel")
        tab.click("speed")
        tab.click("Change")
        tab.fill("Value", "90")
        self.put("limits", {b"speed": b"line\r\n"})
        tab.see("Version\n1")  # behind the dialog
        tab.click("Save")
        tab.see("has version 1, not 0")
        tab.click("Cancel")
        tab.click("Change")
        tab.click("Save")
        tab.see("Version\n2")
        self.assertEqual(self.cluster.records("limits")[-1]["value"], "line\r\n")
        tab.click("Delete")
        tab.see("Only if its version is\n2")
        tab.click("Delete")
        tab.see("There is no such key")
        self.put("limits", {b"large": b"x" * 9200})
        tab.see("Partition 0 is full, or nearly", "refuses growth")

    def test_warns_of_what_a_read_table_cannot_know(self) -> None:
        tab = self.tab
        tab.expect_errors("GetKey: .* 400")
        records = [{"key": "car", "value": f"seen in {each}", "partition": each} for each in (0, 1)]
        self.api.create_topic("cars", records, partitions=2, configs={**TABLE, "table": "read"})
        tab.open("topics/cars/keys")
        tab.see("read table", "Produce", "1 misplaced key", "Partitions 0 to 1 have 2 keys")
        tab.click("car")
        tab.see("Several partitions have this key")
        tab.click("Show partition 1")
        tab.see("This is only what partition 1 has", "Partition\n1")
        self.assertNotRegex(tab.text(), "Add key|Change")
        self.assertEqual(tab.accessibility_problems(), [])
        tab.open("overview")
        tab.see("murmur2 places elsewhere. Show topics")

    def test_warns_before_it_deletes_a_table(self) -> None:
        for name, mode, warnings in (("plain", "off", []), ("locks", "write", ["tokens can fall or repeat"])):
            self.api.create_topic(name, [], configs={**TABLE, "table": mode})
            self.tab.open(f"topics/{name}")
            self.tab.see(name, "Waiting for the first record")
            self.tab.click("Delete")
            self.tab.see(f"Delete {name}", "The topic goes into the trash.", *warnings)
            self.assertEqual("is a table" in self.tab.text(), bool(warnings))
            self.tab.click("Cancel")

    def test_names_an_open_transaction(self) -> None:
        self.api.create_topic("held", [{"key": "k", "value": "before"}])
        open_transaction(self.cluster.brokers[0], "importer", "held", "open")  # its record has no key
        self.cluster.run("topic", "alter", "held", "--set", "cleanup.policy=compact", "--set", "table=read", "--yes")
        self.api.produce("held", {"key": "k", "value": "after"})
        self.tab.open("topics/held/keys")
        self.tab.see("An open transaction holds back changes")
        self.tab.see_column("Keys", VALUE, ["before"])
        with urllib.request.urlopen(f"http://{self.api.address}/api/topics/held/keys/k") as answer:
            self.assertEqual((answer.read(), answer.headers["Catamaran-Open-Transactions"]), (b"before", "0@1"))


if __name__ == "__main__":
    brokers.main()
