#!/usr/bin/env python3
"""What the console says before records are deleted, and its trash, on a single broker."""

import contextlib
from typing import Any

from browser import brokers
from browser_test import VALUE, ConsoleTest

HOUR_MS = 3_600_000
RETENTION = 3  # a column of the topics


class Deletion(ConsoleTest):
    SIZE = 1

    def create_old_topic(self, name: str, records: int, **fields: Any) -> None:
        """Returns once its records are older than a retention of 1 ms."""
        self.api.create_topic(name, ({"key": str(n)} for n in range(records)), **fields)
        change = {"topic": name, "set_configs": {"retention.ms": "1"}}
        brokers.wait_for("old records", lambda: [each["records"] for each in self.api.call(
            "TopicService/PreviewDeletion", topics=[change])["topics"]] == [str(records)])

    def retention_ms(self, topic: str) -> int:
        return int(self.api.call("TopicService/GetTopic", name=topic)["topic"]["retention"]["age_ms"])

    def trash(self, name: str) -> int:
        return [each["name"] for each in self.api.call("TopicService/ListTopics", deleted=True)["topics"]].count(name)

    def assert_blocked(self, button: str) -> None:
        self.assertIn(button, self.tab.evaluate("user.visible('button:disabled').map((each) => each.innerText)"))

    def assert_usable(self) -> None:
        """Also with a screen reader, and on a phone."""
        tab = self.tab
        self.assertEqual(tab.accessibility_problems(), [])
        tab.resize(375, 700)
        self.assertTrue(tab.evaluate("user.visible('dialog button').every((each) => each.innerText || "
                                     "each.firstChild.checkVisibility())"), "a button has neither text nor icon")
        tab.wait_for("all to fit", lambda: tab.evaluate("""document.documentElement.scrollWidth == 375 &&
            user.visible('.scroller').every((table) => table.scrollWidth <= table.clientWidth)"""))
        tab.resize(1360, 850)

    def test_a_missing_unit_is_not_saved_by_enter(self) -> None:
        tab, api = self.tab, self.api
        self.create_old_topic("ledger", 10)
        api.commit("audit", "ledger", 4)
        api.call("QueueService/CreateQueue", queue="postings", topics=["ledger"])
        tab.open("topics/ledger/settings")
        tab.click("Change retention.ms")
        tab.fill("Value", "2")
        tab.press("Enter")
        tab.see("This deletes 10 of 10 records, about ", "retention.ms falls")
        self.assertEqual(tab.rows("Readers"), [["postings", "Queue", "0", "10"], ["audit", "Group", "0", "6"]])
        tab.press("Enter")
        self.assert_blocked("Save anyway")
        self.assert_usable()

        tab.fill("Type ledger to confirm", "ledger")
        tab.fill("Value", "1")
        tab.see_no("This deletes")
        tab.press("Enter")
        tab.see("This deletes")
        self.assert_blocked("Save anyway")  # the confirmation was for another value
        self.assertEqual(self.retention_ms("ledger"), -1)

        tab.fill("Value", "30d")
        tab.press("Enter")
        tab.see("This deletes no records now")
        tab.fill("Type ledger to confirm", "ledger")
        tab.press("Enter")
        tab.see("Changed retention.ms.", "(30 d)")
        self.assertEqual(self.retention_ms("ledger"), 30 * 24 * HOUR_MS)
        tab.click("Change retention.ms")
        tab.click("Reset to the default")
        tab.click("Save")
        tab.see("Reset retention.ms.")
        self.assertEqual(self.retention_ms("ledger"), -1)

    def test_a_check_that_fails_or_is_canceled_saves_nothing(self) -> None:
        tab = self.tab
        self.api.create_topic("unchecked")
        tab.open("topics/unchecked/settings")
        tab.click("Change retention.ms")
        tab.evaluate("""{ const send = fetch;
            window.fetch = (path, init) => !path.endsWith('PreviewDeletion') ? send(path, init) :
              new Promise((resolve, reject) => { window.check = { resolve, reject }; }); }""")
        tab.fill("Value", "30d")
        tab.press("Enter")
        tab.click("Cancel")
        tab.see_no("Change retention.ms")
        tab.evaluate("check.resolve(Response.json({ topics: [], unlisted_topic_count: 0 }))")

        tab.click("Change retention.ms")
        tab.fill("Value", "31d")
        tab.press("Enter")
        tab.evaluate("check.reject(new TypeError())")
        tab.see("It isn't known whether this change deletes records")
        self.assertEqual(self.retention_ms("unchecked"), -1)
        tab.fill("Type unchecked to confirm", "unchecked")
        tab.evaluate("check = null")
        tab.click("Save anyway")
        tab.wait_for("the second check", lambda: tab.evaluate("!check.reject(new TypeError())"))
        tab.see("(31 d)")

        tab.evaluate("check = null")
        tab.click("Delete")
        tab.wait_for("the preview", lambda: tab.evaluate("!check.reject(new TypeError())"))
        tab.see("It isn't known how many records this deletes", "You can undelete it")

    def test_asks_again_if_more_would_go_than_was_shown(self) -> None:
        tab, api = self.tab, self.api
        api.create_topic("grows")
        tab.open("topics/grows/settings")
        tab.click("Change cleanup.policy")
        tab.fill("Value", "compact")
        tab.press("Enter")
        tab.see("This deletes no records now")
        api.produce("grows", *[{"key": "same"}] * 3)
        tab.fill("Type grows to confirm", "grows")
        tab.press("Enter")
        tab.see("This deletes up to 3 of 3 records")
        tab.wait_for("an empty field", lambda: tab.evaluate("user.control('Type grows to confirm').value === ''"))
        self.assertFalse(api.call("TopicService/GetTopic", name="grows")["topic"]["retention"]["is_compacted"])

    def test_a_dialog_spares_the_next_topic_of_its_name(self) -> None:
        tab, api = self.tab, self.api

        def recreate() -> None:
            api.call("TopicService/DeleteTopic", name="again", purge=True)
            api.create_topic("again", [{"value": "new"}])

        api.create_topic("again")
        tab.expect_errors(r"/api/.* 4\d\d ")
        tab.open("topics/again/settings")
        tab.click("Empty")
        tab.see("This deletes no records now")
        tab.fill("Type again to confirm", "again")
        tab.evaluate("user.hide(true)")  # the page doesn't notice
        recreate()
        tab.click("Delete records")
        tab.see("TOPIC_ID_MISMATCH")
        self.assertEqual(len(self.cluster.records("again")), 1)
        tab.evaluate("user.hide(false)")
        tab.see_no("Empty again")

        tab.click("Change retention.ms")
        tab.see("Milliseconds, or a time")
        recreate()
        tab.see_no("Milliseconds, or a time")

    def test_a_new_topic_needs_a_unit_for_a_short_retention(self) -> None:
        tab = self.tab
        tab.open("topics?q=brief")
        tab.click("Create topic")
        tab.fill("Retention", "30")
        tab.see("records would be deleted after 30 ms")
        self.assert_blocked("Create")
        tab.fill("Retention", "30d")
        tab.click("Create")
        tab.see("Retention\n30 d")

    def test_a_default_of_the_cluster_names_its_topics(self) -> None:
        tab, api = self.tab, self.api
        self.create_old_topic("follows", 7)
        self.create_old_topic("own", 3, configs={"retention.ms": "-1"})
        api.commit("late", "follows", 2)
        tab.open("settings?q=topic.retention.ms")
        tab.click("Change topic.retention.ms")
        tab.fill("Value", "1")
        tab.press("Enter")
        tab.see("Unread by late (5)", "Type cluster to confirm")
        losses = {row[0].split()[0]: row[1] for row in tab.rows("Topics that lose records")}
        self.assertEqual((losses["follows"], losses.get("own")), ("7", None))
        self.assert_blocked("Save anyway")
        self.assert_usable()

    def test_lists_show_how_long_records_stay(self) -> None:
        tab = self.tab
        week = {"retention.ms": str(7 * 24 * HOUR_MS)}
        for name, configs in {"a": week, "b": {}, "c": {"cleanup.policy": "compact"},
                              "d": week | {"cleanup.policy": "compact,delete", "retention.bytes": str(1 << 30)}
                              }.items():
            self.api.create_topic(f"kept-{name}", configs=configs)
        tab.open("topics?q=kept-")
        tab.see_column("Topics", RETENTION, ["7 d", "no limit", "compacted", "7 d\n1 GiB per partition, compacted"])
        self.assert_usable()
        tab.click("kept-c")
        tab.see("Retention\ncompacted")

    def test_a_protected_topic_refuses_until_the_protection_ends(self) -> None:
        tab = self.tab
        self.api.create_topic("payments", [{"value": 1}], configs={"protected": "true", "retention.ms": "-1"})
        tab.open("topics?q=payments")
        tab.see_column("Topics", RETENTION, ["no limit protected"])
        tab.open("topics/payments/settings")
        tab.click("Change retention.ms")
        tab.fill("Value", "1d")
        tab.press("Enter")
        for button, following in [("Save", "Empty"), ("Delete records", "Delete"), ("Delete topic", "")]:
            tab.see("Topic payments is protected")
            self.assert_blocked(button)
            if following:
                tab.click("Cancel")
                tab.click(following)
        tab.click("set protected to false")
        tab.click("Change protected")
        tab.choose("Value", "false: no protection")
        tab.click("Save")
        tab.see("Changed protected.")
        tab.click("Delete")
        tab.click("Erase it at once, without the trash")
        tab.see("This can't be undone.")
        self.assertIn("--purge", tab.command())
        self.run_shown_command("--dry-run")
        tab.fill("Type payments to confirm", "payments")
        tab.click("Delete topic")
        tab.see("Deleted topic payments permanently.")
        self.assertEqual(self.trash("payments"), 0)

    def test_says_that_the_cluster_forbids_deletions(self) -> None:
        tab, api = self.tab, self.api
        api.create_topic("stays")
        api.call("ConfigService/UpdateClusterConfig", set_configs={"delete.topic.enable": "false"})
        self.addCleanup(api.call, "ConfigService/UpdateClusterConfig", remove_configs=["delete.topic.enable"])
        tab.expect_errors(r"/DeleteTopic.* 4\d\d ")
        tab.open("topics/stays")
        tab.click("Delete")
        tab.see("delete.topic.enable", "TOPIC_IN_USE")
        self.assert_blocked("Delete topic")

    def test_empties_a_partition_and_then_the_topic(self) -> None:
        tab = self.tab
        self.api.create_topic("trial", ({"partition": n % 6, "value": n} for n in range(18)), partitions=6)
        self.api.commit("tester", "trial", 3, 1, 3, 3, 3, 3)
        tab.open("topics/trial/partitions")
        for partition, amount, unread, starts in [("1", "3 of 18", "2", "030000"), ("", "15 of 15", "0", "333333")]:
            tab.click("Empty")
            if partition:
                tab.fill("Type trial to confirm", "trial")  # for all partitions, so it doesn't count
                tab.fill("Partition", partition)
            tab.see(f"This deletes {amount} records")
            tab.see_column("Readers", 3, [unread])
            if partition:
                self.assert_usable()
            self.run_shown_command("--dry-run")
            self.assert_blocked("Delete records")
            tab.fill("Type trial to confirm", "trial")
            tab.click("Delete records")
            tab.see_column("Partitions", 3, list(starts))

    def test_undeletes_swaps_and_purges(self) -> None:
        tab, api = self.tab, self.api
        api.call("BrokerService/ConfirmClock", broker_id=1)  # the time in the trash needs it
        api.create_topic("orders", [{"value": "first"}])
        tab.open("topics/orders")
        tab.click("Delete")
        tab.see("This deletes 1 of 1 record", "You can undelete it for 1 d")
        tab.fill("Type orders to confirm", "orders")
        tab.click("Delete topic")
        tab.see("The trash keeps it for 1 d.")
        tab.open("topics/orders")
        tab.click("Look in the trash")
        tab.wait_for("its time", lambda: [row[4] for row in tab.rows("Deleted topics")] in (["1 d"], ["23 h 59 min"]))
        self.assert_usable()

        api.create_topic("orders", [{"value": "second"}] * 2)
        tab.click("Undelete orders")
        tab.see("Another topic has the name orders")
        self.assert_blocked("Undelete topic")
        tab.click("Swap: delete the other topic in the same step")
        tab.see("This deletes 2 of 2 records")
        self.assert_usable()
        self.run_shown_command("--dry-run")
        tab.fill("Type orders to confirm", "orders")
        tab.click("Swap topics")
        tab.see_column("Records", VALUE, ["first"])

        # The trash now has two topics of this name. The last deletion is in the first row.
        api.call("TopicService/DeleteTopic", name="orders")
        tab.open("topics?trash=1&q=orders")
        tab.wait_for("both", lambda: len(tab.rows("Deleted topics")) == 2)
        tab.evaluate("user.visible('[aria-label=\"Undelete orders\"]')[1].click()")
        tab.fill("Name", "orders-2")
        tab.see("--as orders-2")
        self.run_shown_command("--dry-run")
        tab.click("Undelete topic")
        tab.see_column("Records", VALUE, ["second"] * 2)
        self.assertEqual(tab.place(), "topics/orders-2")

        tab.open("topics?trash=1&q=orders")
        tab.click("Purge orders")
        self.run_shown_command("--dry-run")
        self.assert_blocked("Purge topic")
        tab.fill("Type orders to confirm", "orders")
        tab.click("Purge topic")
        tab.see("Purged topic orders.")
        self.assertEqual(self.trash("orders"), 0)


class Agreement(ConsoleTest):
    SIZE = 1

    def test_the_overview_names_settings_that_differ(self) -> None:
        seeds = f"--cluster.seeds={self.cluster.brokers[0].peer}"
        other = brokers.Broker(seeds, "--topic.retention.ms=1000", node=2, kafka=True)
        self.enterContext(contextlib.closing(other))
        self.addCleanup(other.kill)
        other.start()
        self.tab.open("overview")
        self.tab.see("The cluster is healthy, but its brokers' settings differ", "1000 on broker 2", "Show settings")


if __name__ == "__main__":
    brokers.main()
