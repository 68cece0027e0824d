#!/usr/bin/env python3
"""The command line for jobs with times, against real brokers.

  jobs_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import json
import pathlib
import re
import shlex
import sys
import time
import unittest
from typing import Any

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "harness"))
import brokers

DELIVER, EXPIRE = "catamaran.deliver-at", "catamaran.expire-at"
DAY_MS = 86_400_000
USAGE = 2  # exit code


def now_ms() -> int:
    return time.time_ns() // 1_000_000


class Jobs(unittest.TestCase):
    """Each test has a topic with a retention of 7 days, and can have a queue. Both are called self.name."""

    broker: brokers.Broker

    @classmethod
    def setUpClass(cls) -> None:
        cls.broker = cls.enterClassContext(brokers.Broker("--topic.retention.ms=7d"))

    def setUp(self) -> None:
        self.name = self.id().rsplit(".", 1)[1].replace("_", "-")
        self.cli("topic", "create", self.name, "-p", "1")
        self.addCleanup(self.queue, "delete", "--yes", "--if-exists")

    def cli(self, *words: str, code: int = 0, stdin: str = "") -> str:
        """Standard output, and then standard error."""
        done = brokers.run(self.broker.client, *words, stdin=stdin.encode())
        said = (done.stdout + done.stderr).decode()
        self.assertEqual(done.returncode, code, f"{words}: {said}")
        return said

    def queue(self, command: str, *words: str, code: int = 0) -> str:
        return self.cli("queue", command, self.name, *words, code=code)

    def create(self, *flags: str) -> None:
        self.queue("create", "--topic", self.name, *flags)

    def produce(self, value: str, *flags: str, code: int = 0) -> str:
        return self.cli("produce", self.name, "--value", value, *flags, code=code)

    def described(self) -> Any:
        return json.loads(self.queue("describe", "-q", "-o", "json", "--allow-partial"))

    def await_counts(self, **counts: int) -> None:
        brokers.wait_for(lambda: f"{counts} in {self.described()}", lambda: counts.items() <= self.described().items())

    def headers(self) -> list[dict[str, str]]:
        printed = self.cli("consume", self.name, "-q", "--offset", "start:end", "-o", "json")
        return [{each["key"]: each["value"] for each in record["headers"]} for record in brokers.json_lines(printed)]

    def schedule_two(self) -> None:
        self.create()
        self.cli("produce", self.name, "--deliver-at", "+3d", stdin="a\nb\n")
        self.await_counts(scheduled=2)

    def test_flags_become_milliseconds(self) -> None:
        self.cli("topic", "alter", self.name, "--set", "retention.ms=-1")
        before = now_ms()
        self.produce("a", "--deliver-at", "+30d", "--expire-at", "+31d")
        after = now_ms()
        self.produce("b", "--deliver-at", "2020-01-01T01:00:00+01:00", "--expire-at", str(after + DAY_MS))
        relative, absolute = self.headers()
        self.assertTrue(before <= int(relative[DELIVER]) - 30 * DAY_MS <= after, relative)
        self.assertEqual(int(relative[EXPIRE]) - int(relative[DELIVER]), DAY_MS)
        self.assertEqual(absolute, {DELIVER: "1577836800000", EXPIRE: str(after + DAY_MS)})

    def test_each_wrong_time_names_its_cause(self) -> None:
        self.create()
        soon = now_ms() + DAY_MS
        for delivery, expiry, cause in (
                (soon // 1000, None, "Use milliseconds since 1970, not seconds"),
                (None, soon // 1000, "Use milliseconds since 1970, not seconds"),
                ("2030-05-17T09:00:00", None, "has no time zone"),
                ("2030-05-17", None, "has no time zone"),
                ("tomorrow", None, "isn't a valid time"),
                (soon * 1000, None, "not microseconds"),
                (soon + 366 * DAY_MS, None, "more than 366 days ahead"),
                (soon, soon, "isn't before the record's expiry"),
                (soon + 7 * DAY_MS, None, "The topic has retention.ms=604800000 (7d)")):
            times = {name: value for name, value in (("deliver-at", delivery), ("expire-at", expiry)) if value}
            for form in ("--{}={}", "--header=catamaran.{}={}"):
                flags = [form.format(*each) for each in times.items()]
                with self.subTest(flags):
                    self.assertIn(cause, self.produce("x", *flags, code=USAGE))
        self.assertIn("given twice", self.produce("x", "--deliver-at=+1s", "-H", f"{DELIVER}={soon}", code=USAGE))
        self.assertEqual(self.headers(), [])

    def test_without_a_queue_that_obeys_headers(self) -> None:
        self.assertIn("no queue of", self.produce("a", "--deliver-at", "+1h"))
        self.create("--times", "off")
        self.assertIn(f"each record at once: {self.name}.", self.produce("b", "--deliver-at", "+1h"))
        self.assertRegex(self.produce("c", "-H", f"{DELIVER}=17"), "warning: .* not seconds")
        self.assertEqual(self.queue("receive", "-n", "3"), "a\nb\nc\n")
        self.queue("alter", "--times", "headers")
        self.assertNotIn("at once", self.produce("d", "--deliver-at", "+1h"))

    def test_copies_of_records_stay_exact(self) -> None:
        self.create()
        copies = [{DELIVER: "1600000000000", EXPIRE: "1600000000001"}, {DELIVER: "17"}, {EXPIRE: "never"}]
        text = "".join(json.dumps({"value": "x", "headers": each}) + "\n" for each in copies)
        said = self.cli("produce", self.name, "--json", stdin=text)
        self.assertRegex(said, "warning: Record 2 of the input .* not seconds.* The input has 2 of them")
        self.assertEqual(self.headers(), copies)
        said = self.cli("produce", self.name, "--json", "--deliver-at", "+1h", "--expire-at", "+2h", stdin=text)
        self.assertNotIn("warning", said)
        old = json.dumps({"value": "x", "timestamp_ms": now_ms() - 6 * DAY_MS})
        self.assertRegex(self.cli("produce", self.name, "--json", "--deliver-at", "+2d", stdin=old, code=USAGE),
                         "Record 1 of the input.* wasn't stored.* counts from the record's timestamp")

    def test_settings_and_their_ends(self) -> None:
        def settings() -> list[str]:
            values = {each["name"]: each["value"] for each in self.described()["settings"]}
            return [values[f"share.{name}"] for name in ("times", "delay.ms", "expiry.ms", "filter")]
        self.cli("topic", "alter", self.name, "--set", "retention.ms=7d", "--yes")
        self.assertIn("before they are due", self.queue("create", "-t", self.name, "--delay", "8d", code=USAGE))
        self.create("--delay", "30m", "--expiry", "1d", "--filter", "type=mail,sms")
        self.assertEqual(settings(), ["headers", "1800000", "86400000", "type=mail,sms"])
        self.assertRegex(self.queue("describe"), r"\nshare.delay.ms +1800000 +group +30m\n")
        self.assertIn("before they are due", self.queue("alter", "--delay", "8d", code=USAGE))
        for mistake in ("type=", "type==mail", "type!=mail", "type=mail|sms", "type=mail,region=eu"):
            self.assertIn("type=mail,sms", self.queue("alter", "--filter", mistake, code=USAGE))
        self.assertIn("stay finished", self.queue("alter", "--filter", "type=fax", "--dry-run"))
        self.queue("alter", "--times", "off", "--delay", "none", "--expiry", "none", "--filter", "none")
        self.assertEqual(settings(), ["off", "0", "0", ""])

    def test_a_shorter_delay_or_an_expiry_says_what_it_does_to_jobs(self) -> None:
        record = json.dumps({"value": "old", "timestamp_ms": now_ms() - DAY_MS})
        self.cli("produce", self.name, "--json", stdin=record)
        self.create()
        self.assertIn("are dead when a worker next asks", self.queue("alter", "--expiry", "1h", "--dry-run"))
        self.assertNotIn("warning", self.queue("alter", "--expiry", "2d", "--dry-run"))
        self.assertIn("don't match the filter", self.queue("alter", "--filter", "type=mial", code=USAGE))
        self.queue("delete", "--yes")
        self.create("--delay", "3d")
        self.assertIn("1 scheduled job. With a shorter delay", self.queue("alter", "--delay", "none", "--dry-run"))
        self.assertNotIn("warning", self.queue("alter", "--delay", "4d", "--dry-run"))

    def test_scheduled_jobs_are_shown_and_are_no_backlog(self) -> None:
        self.create()
        self.assertNotIn("SCHEDULED", self.cli("queue", "list"))
        self.assertIn("SCHEDULED", self.cli("queue", "list", "-o", "wide"))
        old = json.dumps({"value": "later", "timestamp_ms": now_ms() - DAY_MS})
        self.cli("produce", self.name, "--json", "--deliver-at", "+3d", stdin=old)
        self.await_counts(scheduled=1, waiting=0, oldest_age_ms=0, next_due_ms=int(self.headers()[0][DELIVER]))
        self.assertRegex(self.cli("queue", "list"), r" SCHEDULED +NEXT\n.* 1 +in 3 d\n")
        self.assertRegex(self.queue("describe"),
                         rf"(?s)Scheduled: +1, the next is due in 3 d .*\n{self.name}-0 .* in 3 d\n")
        self.assertRegex(self.cli("topic", "describe", self.name), rf"\n{self.name} +queue +0 +1\n")
        self.produce("soon", "--deliver-at", "+200ms")
        self.assertEqual(self.queue("receive", "-n", "1"), "soon\n")
        self.assertEqual(self.queue("receive", "--wait", "100ms"), "")

    def test_dropped_jobs_are_counted(self) -> None:
        self.create("--no-dead-letters", "-c", "share.dead.records=drop")
        records = [{"headers": {EXPIRE: "1600000000000"}}, {"headers": {DELIVER: "17"}}, {"value": "good"}]
        self.cli("produce", self.name, "--json", stdin=json.dumps(records))
        self.assertEqual(self.queue("receive", "-n", "1"), "good\n")
        self.await_counts(dropped_expired=1, dropped_invalid=1)
        self.assertRegex(self.queue("describe"), r"Dropped: +1 expired, 1 with an invalid time\n")

    def test_commands_say_which_jobs_they_discard(self) -> None:
        self.schedule_two()
        for flags, code in (((), USAGE), (("--dry-run",), 0)):
            self.assertIn("This discards 2 scheduled jobs.", self.queue("delete", *flags, code=code))
            self.assertIn("This discards 2 scheduled jobs.", self.queue("reset", "--to-latest", *flags, code=code))
        self.assertIn("discards up to 1 scheduled job.", self.queue("reset", "--shift-by", "1", "--dry-run"))
        self.assertNotIn("discards", self.queue("reset", "--to-earliest", "--dry-run"))
        self.assertIn("2 scheduled jobs. With share.times=off", self.queue("alter", "--times", "off", "--dry-run"))
        for words in (("queue", "alter", self.name, "--times", "off"),
                      ("config", "set", f"group/{self.name}", "share.times=off")):
            self.assertIn("2 scheduled jobs. With share.times=off", self.cli(*words, code=USAGE))
        self.assertIn("This discards 2 scheduled jobs.", self.queue("delete", "--yes"))

    def test_the_way_back_from_a_reset_repeats_no_finished_job(self) -> None:
        self.schedule_two()
        self.produce("done")
        self.assertEqual(self.queue("receive", "-n", "1"), "done\n")
        for target in ("--to-latest", "--to-earliest"):  # the second leaves the start where it is
            with self.subTest(target):
                undo = json.loads(self.queue("reset", target, "--yes", "-o", "json").split("\nwarning")[0])["undo"]
                words = shlex.split(undo.replace("\\\n", ""))
                self.cli(*words[words.index("catamaran") + 1:])
                self.produce("new")
                self.assertEqual(self.queue("receive", "-n", "1"), "new\n")
                self.await_counts(scheduled=2, waiting=0)

    def test_changes_that_delete_jobs_say_so(self) -> None:
        def alter(*settings: str) -> str:
            return self.cli("topic", "alter", self.name, "--dry-run", *(f"--set={each}" for each in settings))
        self.schedule_two()
        has = f"Queue {self.name} has 2 scheduled jobs in {self.name}, "
        too_short = has + "with waits of up to 3d, so the new retention can delete them before they are due."
        self.assertIn(too_short, alter("retention.ms=2d"))
        self.assertIn(too_short, self.cli("config", "set", "cluster", "topic.retention.ms=2d", "--dry-run"))
        self.assertNotIn("scheduled", alter("retention.ms=3d"))
        self.assertIn(has + "and retention.bytes can", alter("retention.bytes=1GB"))
        self.assertIn(has + "and compaction can", alter("cleanup.policy=compact"))
        said = self.cli("topic", "delete-records", self.name, "-p", "0", "--before", "1", code=USAGE)
        self.assertIn(has + "and this deletes up to 1 of them.", said)
        said = self.cli("topic", "delete", self.name, "--dry-run")
        self.assertIn("hasn't finished 2 of these records", said)
        self.assertIn(has, said)
        self.cli("topic", "alter", self.name, "--set=cleanup.policy=compact", "--set=retention.ms=2d", "--yes")
        self.assertIn(too_short, alter("cleanup.policy=compact,delete"))

    def test_a_delay_counts_without_records(self) -> None:
        self.create("--delay", "2h")
        self.assertIn(f"Queue {self.name} delays the jobs in {self.name} by up to 2h, so",
                      self.cli("topic", "alter", self.name, "--set", "retention.ms=1h", "--dry-run"))

    def test_a_delay_above_the_retention_is_refused(self) -> None:
        self.cli("topic", "alter", self.name, "--set", "retention.ms=1d", "--yes")
        self.create()
        self.assertIn("would delete records before they are due",
                      self.cli("config", "set", f"group/{self.name}", "share.delay.ms=2d", "--yes", code=USAGE))
        self.cli("config", "set", f"group/{self.name}", "share.delay.ms=1h", "--yes")

    # Follows the advice of jobs_at_risk.
    def test_health_names_jobs_that_retention_can_delete(self) -> None:
        def is_named() -> bool:
            return "jobs_at_risk" in self.cli("cluster", "health", "-o", "name")
        self.schedule_two()
        self.cli("topic", "alter", self.name, "--set", "retention.ms=1d", "--yes")
        finding = f"Queue '{self.name}' has jobs at risk"
        brokers.wait_for(finding, lambda: finding in self.cli("cluster", "health"))
        self.assertTrue(is_named())
        metrics = self.broker.get("/metrics")[1]
        for gauge, value in (("jobs_at_risk", 1), ("scheduled_records", 2), ("waiting_records", 0), ("held_up", 0),
                             ("oldest_age_seconds", 0)):
            self.assertIn(f'catamaran_queue_{gauge}{{queue="{self.name}"}} {value}\n', metrics)
        self.assertIn(f"warning: Queue {self.name} has jobs at risk.", self.cli("queue", "list"))
        (needed,) = re.findall(r"Jobs at risk: .* --set (retention.ms=\d+d)'", self.queue("describe"))
        self.cli("topic", "alter", self.name, "--set", needed)
        brokers.wait_for("the end of the finding", lambda: not is_named())
        self.await_counts(scheduled=2, deleted=0)


if __name__ == "__main__":
    brokers.main()
