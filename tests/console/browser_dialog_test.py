#!/usr/bin/env python3
"""A dialog does what it has shown, although the cluster changes while it is open. On a single broker."""

import pathlib
import sys

from browser import brokers
from browser_jobs_test import in_days, job
from browser_test import KEY, ConsoleTest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "conformance"))
from open_transaction import open_transaction


class Dialogs(ConsoleTest):
    SIZE = 1

    def refresh(self):
        """Makes the page load its data now."""
        self.tab.evaluate("user.hide(true)")
        self.tab.wait_for("the end of all requests", lambda: self.tab.text() and not self.tab.running)
        self.tab.evaluate("user.hide(false)")

    def test_discards_no_more_than_it_has_shown(self):
        tab, api = self.tab, self.api
        api.create_topic("spam", [{"value": 1}] * 4)
        api.call("QueueService/CreateQueue", queue="filter", topics=["spam"])
        api.reject("filter", 2)
        tab.open("queues/filter")
        tab.click("Discard")
        tab.see("At least 2 records")
        tab.fill("Type filter to confirm", "filter")
        api.reject("filter", 1)
        tab.click("Discard records")
        tab.see("3 records are dead now, not 2.", "At least 3 records")
        self.assertEqual(api.call("QueueService/DescribeQueue", queue="filter")["queue"]["counts"]["dead"], "3")
        tab.click("Also discard the records that die until I confirm")
        tab.fill("Type filter to confirm", "filter")
        api.reject("filter", 1)
        tab.click("Discard records")
        tab.see("Discarded 4 records.")

    def test_aborts_only_the_transaction_that_it_has_shown(self):
        tab, api = self.tab, self.api
        api.create_topic("held")
        open_transaction(self.cluster.brokers[0], "importer", "held", "first")
        tab.open("transactions/importer")
        tab.click("Abort")
        api.call("TransactionService/AbortTransaction", id="importer")
        tab.see("Delete")  # behind the dialog
        self.assertNotIn("Delete", tab.dialog_text())
        open_transaction(self.cluster.brokers[0], "importer", "held", "second")
        tab.click("Abort transaction")
        tab.see("another one is open now")
        tab.click("Cancel")

        # A producer that keeps its epoch: the transaction that the dialog has seen was older.
        tab.change_answers("if (answer.transaction && !window.isReal) answer.transaction.age_ms = '600000'")
        self.refresh()
        tab.see("Age\n10 min")
        tab.click("Abort")
        tab.evaluate("window.isReal = true")
        tab.click("Abort transaction")
        tab.see("another one is open now")
        tab.click("Cancel")
        tab.see_no("Age\n10 min")
        tab.click("Abort")
        tab.click("Abort transaction")
        tab.see("Aborted the transaction of importer.")

    def test_deletes_only_the_versions_that_it_has_shown(self):
        tab, api = self.tab, self.api
        for schema in ('"int"', '"long"'):
            api.register("speed", schema)
        tab.open("schemas/speed")
        tab.click("Delete version")
        api.register("speed", '"float"')
        self.refresh()
        tab.see("Version 3", "Delete version 2 of speed")
        tab.click("Delete")
        tab.see("Deleted 1 version of speed.")
        tab.click("Delete")
        api.register("speed", '"double"')
        tab.click("Delete")
        tab.see("Version 4 was registered since this dialog opened.")
        versions = api.call("SchemaService/GetSubject", subject="speed")["versions"]
        self.assertEqual([each["version"] for each in versions], [1, 3, 4])

    def test_counts_what_a_reset_skips_and_repeats(self):
        tab, api = self.tab, self.api
        api.create_topic("sales", ({"partition": n % 2, "value": n} for n in range(40)), partitions=2)
        api.commit("billing", "sales", 10)
        tab.open("groups/billing")
        tab.click("Reset offsets")
        tab.choose("Resume at", "The end")
        tab.see("skips 30 records")
        tab.fill("Partition", "0")
        tab.choose("Resume at", "A shift by some records")
        tab.fill("Shift", "-5")
        tab.see("reads 5 records again")
        api.commit("billing", "sales", 18)
        api.join("billing", "sales", "worker")
        tab.see("reads at least 13 records again")
        tab.see_column("New offsets", 2, ["5"])

    def test_a_reset_warns_of_jobs_that_the_queue_has_not_read(self):
        tab = self.tab
        self.api.create_topic("plans", [{"value": "now"}, job(in_days(1))])
        self.api.call("QueueService/CreateQueue", queue="planner", topics=["plans"])
        tab.open("queues/planner")
        tab.click("Reset")
        tab.choose("Resume at", "The end")
        tab.see("can be jobs for later")
        tab.click("Cancel")
        tab.click("Delete")
        tab.see("Delete planner", "can be jobs for later")

    def test_empties_only_up_to_the_end_that_it_has_shown(self):
        tab = self.tab
        self.api.create_topic("trial", [{"key": "old"}] * 2)
        tab.open("topics/trial")
        tab.see_column("Records", KEY, ["old"] * 2)
        tab.click("Empty")
        tab.see("This deletes 2 of 2 records")
        tab.fill("Type trial to confirm", "trial")
        self.api.produce("trial", {"key": "new"})
        tab.click("Delete records")
        tab.see("Emptied trial.")
        tab.see_column("Records", KEY, ["new"])

    def test_says_that_an_incomplete_count_is_a_lower_limit(self):
        tab = self.tab
        self.api.create_topic("partial", [{"value": 1}])
        tab.open("topics/partial")
        tab.see("Add partitions")
        tab.change_answers("if ('unlisted_topic_count' in answer) answer.topics[0].incomplete = 'No leader.'")
        tab.click("Delete")
        tab.see("This deletes at least 1 of 1 record")

    def test_does_not_overwrite_a_setting_that_has_changed(self):
        tab, api = self.tab, self.api
        api.create_topic("tuned")
        tab.open("topics/tuned/settings")
        tab.click("Change flush.ms")
        tab.fill("Value", "1s")
        api.call("TopicService/UpdateTopicConfig", name="tuned", set_configs={"flush.ms": "7000"})
        tab.click("Save")
        tab.see('flush.ms was changed to "7000"', "(7 s)")
        tab.click("Cancel")
        tab.click("Change flush.ms")
        tab.fill("Value", "1s")
        api.call("TopicService/UpdateTopicConfig", name="tuned", set_configs={"flush.messages": "5"})
        tab.click("Save")
        tab.see("Changed flush.ms.")

    def test_drains_only_the_run_of_the_broker_that_it_has_shown(self):
        tab = self.tab
        tab.open("brokers/1")
        tab.click("Drain")
        tab.click("curl")
        [described] = self.api.call("BrokerService/ListBrokers")["brokers"]
        tab.see(f'"broker_epoch":"{described["broker"]["broker_epoch"]}"')


if __name__ == "__main__":
    brokers.main()
