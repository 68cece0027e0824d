#!/usr/bin/env python3
"""What the console shows of jobs with times, and what it says before they are lost, on a single broker."""

import datetime
import json
import time
from typing import Any

from browser import brokers
from browser_test import ConsoleTest

HOUR_MS = 3_600_000
DAY_MS = 24 * HOUR_MS
WARNING = "This can delete scheduled jobs"
SCHEDULED = 4  # a column of the queues; a queue's partitions have two more before it


def in_days(days: int) -> int:
    """Half an hour later, so that the page shows whole days for the length of a test."""
    return int(time.time() * 1000) + days * DAY_MS + HOUR_MS // 2


def job(value: object, partition: int = 0, header: str = "catamaran.deliver-at") -> dict[str, object]:
    return {"value": "job", "partition": partition, "headers": [{"key": header, "value": str(value)}]}


class Jobs(ConsoleTest):
    SIZE = 1

    def create_queue(self, name: str, topics: list[str], scheduled: int, **fields: Any) -> None:
        """Returns once the queue has read its scheduled jobs."""
        self.api.call("QueueService/CreateQueue", queue=name, topics=topics, **fields)
        self.addCleanup(self.api.call, "QueueService/DeleteQueue", queue=name)
        self.addCleanup(self.tab.call, "Page.navigate", url="about:blank")  # it would poll the deleted queue
        self.wait_for_count(name, "scheduled", scheduled)

    def wait_for_count(self, queue: str, name: str, number: int) -> None:
        """Pulls meanwhile, since records die only when a worker asks."""

        def is_reached() -> bool:
            self.assertEqual(self.api.call("QueueService/Pull", queue=queue, max_wait_ms=50)["deliveries"], [])
            counts = self.api.call("QueueService/DescribeQueue", queue=queue)["queue"]["counts"]
            return int(counts[name]) == number

        brokers.wait_for(f"{number} {name}", is_reached)

    def settings(self, queue: str) -> dict[str, str]:
        settings = self.api.call("ConfigService/GetGroupConfig", group_id=queue)["config"]["settings"]
        return {each["name"]: each["value"] for each in settings if each["origin"].endswith("GROUP")}

    def try_setting(self, value: str) -> None:
        self.tab.fill("Value", value)
        self.tab.see_no("Nothing was saved.")
        self.tab.press("Enter")
        self.tab.see("Nothing was saved.")

    def test_shows_what_is_scheduled_and_when(self) -> None:
        tab = self.tab
        first = in_days(2) // 1000 * 1000 + 123
        self.api.create_topic("reminders", [job(in_days(5)), job(first), job(in_days(3), partition=1)], partitions=3)
        self.create_queue("remind", ["reminders"], 3)
        tab.call("Emulation.setTimezoneOverride", timezoneId="Asia/Tokyo")
        tab.open("queues")
        tab.see_column("Queues", SCHEDULED, ["3\nnext in 2 d"])
        exact = datetime.datetime.fromtimestamp(first // 1000, datetime.timezone(datetime.timedelta(hours=9)))
        self.assertEqual(tab.evaluate("user.visible('.due')[0].title"), f"{exact:%Y-%m-%d %H:%M:%S}.123 (Asia/Tokyo)")
        tab.click("remind")
        tab.see("Scheduled\n3\nnext in 2 d")
        tab.see_column("Partitions", 2 + SCHEDULED, ["2\nnext in 2 d", "1\nnext in 3 d", "0"])
        self.assertNotRegex(tab.text(), "Dropped|dropped job|at risk")
        self.assertEqual(tab.accessibility_problems(), [])
        tab.evaluate(f"Date.now = () => {first}")
        tab.see("Scheduled\n3\nnext is due")
        tab.open("topics/reminders/readers")
        tab.see_column("Readers", 3, ["3"])

    def test_names_dropped_jobs_and_the_risk(self) -> None:
        tab = self.tab
        expired = job(in_days(-1), header="catamaran.expire-at")
        self.api.create_topic("late", [expired, expired, job(int(time.time()))])
        self.create_queue("drops", ["late"], 0,
                          configs={"errors.deadletterqueue.topic.name": "", "share.dead.records": "drop"})
        self.wait_for_count("drops", "dropped_invalid", 1)
        dropped = "3 dropped jobs: 2 expired, 1 with an invalid time"
        tab.open("overview")
        tab.see("work needs attention")
        tab.click("Show queues")
        tab.see_column("Queues", 0, [f"drops jobs at risk\n{dropped}"])
        tab.click("drops")
        tab.see("Jobs are at risk", "has dropped 1 record of late-0", "Dropped, expired\n2", "Dropped, invalid time\n1")
        self.assertIn(dropped, tab.rows("Partitions")[0][0])

    def test_produces_jobs_and_shows_the_letter_of_an_expired_one(self) -> None:
        tab = self.tab
        self.api.create_topic("typed")
        self.create_queue("types", ["typed"], 0)
        due = datetime.datetime.fromtimestamp(in_days(1) // 1000, datetime.UTC).isoformat()
        tab.open("topics/typed")
        for offset, headers in enumerate([f"catamaran.expire-at={in_days(-1)}",
                                          f"catamaran.deliver-at={due}\ncatamaran.expire-at: {in_days(2)}"]):
            tab.click("Produce")
            tab.fill("Headers", headers)
            tab.click("Produce")
            tab.see(f"Stored in typed-0 at offset {offset}.")
        self.wait_for_count("types", "dead", 1)
        tab.open("queues")
        tab.see_column("Queues", SCHEDULED, ["1\nnext in 1 d"])
        tab.open("topics/dlq.types")
        tab.click("0 / 0")
        tab.see("typed-0, offset 0 died in the queue types without an attempt.")

    def test_sets_the_rules_of_a_queue(self) -> None:
        tab = self.tab
        self.api.create_topic("orders")
        tab.open("queues")
        tab.click("Create queue")
        tab.fill("Expiry", "30")
        self.assertFalse(tab.evaluate("user.control('Expiry').validity.valid"), "a time needs a unit")
        for label, text in {"Name": "unpaid", "Topics": "orders", "Delay": "30m", "Expiry": "1d",
                            "Filter": "type=mail,sms"}.items():
            tab.fill(label, text)
        tab.click("Ignore the headers catamaran.deliver-at and catamaran.expire-at")
        by_command = json.loads(self.run_shown_command("--dry-run", "-o", "json"))["configs"]
        tab.click("Create")
        tab.see("Created queue unpaid.")
        self.addCleanup(self.api.call, "QueueService/DeleteQueue", queue="unpaid")
        self.addCleanup(tab.call, "Page.navigate", url="about:blank")
        rules = {"share.delay.ms": "1800000", "share.expiry.ms": str(DAY_MS), "share.filter": "type=mail,sms",
                 "share.times": "off"}
        self.assertEqual(self.settings("unpaid"), by_command)
        self.assertLessEqual(rules.items(), by_command.items())

        tab.open("queues/unpaid/settings")
        tab.see(*rules, "(30 min)")
        tab.click("Change share.times")
        tab.choose("Value", "headers: obey catamaran.deliver-at and catamaran.expire-at")
        tab.click("Save")
        tab.see("Changed share.times.")
        self.assertEqual(self.settings("unpaid")["share.times"], "headers")

    def test_warns_before_a_retention_deletes_jobs(self) -> None:
        tab = self.tab
        self.api.create_topic("soon", [job(in_days(1)), job(in_days(3), 1), job(in_days(3), 1)], partitions=2)
        self.api.create_topic("far", [job(in_days(6))], configs={"retention.ms": "-1"})
        self.create_queue("both", ["soon", "far"], 4)
        tab.open("topics/soon/settings")
        tab.click("Change retention.ms")
        self.try_setting("2d")
        tab.see(WARNING, "Queue both has 3 scheduled jobs in soon, with waits of up to 4d", "from no limit to 2d.")
        self.assertEqual(tab.accessibility_problems(), [])
        self.try_setting("5d")
        self.assertNotIn("scheduled job", tab.text(), "only the job in the other topic waits so long")

        self.api.produce("soon", job(in_days(6)))
        self.wait_for_count("both", "scheduled", 5)
        tab.fill("Type soon to confirm", "soon")
        tab.press("Enter")
        tab.see(WARNING, "Nothing was saved.")
        tab.press("Escape")

        tab.open("settings?q=topic.retention.ms")
        tab.click("Change topic.retention.ms")
        self.try_setting("1h")
        tab.see(WARNING, "Queue both has 4 scheduled jobs in soon")

    def test_warns_before_jobs_are_deleted_or_discarded(self) -> None:
        tab = self.tab
        self.api.create_topic("plans", [job(in_days(1), partition) for partition in (0, 0, 0, 1)], partitions=2)
        self.create_queue("planner", ["plans"], 4)
        tab.open("topics/plans/settings")
        tab.click("Empty")
        tab.see(WARNING, "Queue planner has 4 scheduled jobs in plans, and this deletes up to 4 of them.")
        tab.fill("Partition", "1")
        tab.see("this deletes up to 1 of them.")
        tab.press("Escape")

        tab.open("queues/planner")
        tab.click("Reset")
        tab.see_column("New starts", 2, ["0", "0"])
        self.assertNotIn("This discards", tab.text())
        tab.choose("Resume at", "The end")
        tab.see("This discards 4 scheduled jobs")
        tab.choose("Resume at", "An offset")
        tab.fill("Offset", "1")
        tab.see("This discards up to 2 scheduled jobs")
        tab.press("Escape")
        tab.see_no("This discards")
        tab.click("Delete")
        tab.see("This discards 4 scheduled jobs")


if __name__ == "__main__":
    brokers.main()
