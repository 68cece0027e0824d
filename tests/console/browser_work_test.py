#!/usr/bin/env python3
"""What the console shows of work that waits, fails or is held up, on a single broker."""

import json
import pathlib
import re
import sys
import time

from browser import brokers
from browser_test import KEY, VALUE, ConsoleTest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "conformance"))
from open_transaction import open_transaction

HOUR_MS = 3_600_000


class Work(ConsoleTest):
    SIZE = 1

    def figures(self):
        return self.tab.evaluate("""Object.fromEntries(user.visible('dl > div > dt').map((name) =>
            [name.innerText, name.nextSibling.innerText.replaceAll('\\n', ' ')]))""")

    def see_figures(self, wanted):
        self.tab.wait_for(str(wanted), lambda: wanted.items() <= self.figures().items())

    def see_marked(self, tone, text):
        script = f"user.visible('.marked.{tone}').map((each) => each.innerText)"
        self.tab.wait_for(f"{text} as {tone}", lambda: text in self.tab.evaluate(script))

    def test_creates_a_queue_and_redrives_a_dead_letter(self):
        tab, api = self.tab, self.api
        api.create_topic("jobs", ({"key": f"job{n}"} for n in range(3)), configs={"retention.ms": "86400000"})
        tab.open("queues")
        tab.click("Create queue")
        for label, text in {"Name": "mails", "Topics": "jobs", "Attempts": "7", "Lock duration": "2m"}.items():
            tab.fill(label, text)
        tab.see("Topic jobs has a retention or is compacted")
        tab.click("Deliver the records of each key in order")
        by_command = json.loads(self.run_shown_command("--dry-run", "-o", "json"))["configs"]
        tab.click("Create")
        tab.see("Created queue mails.")
        settings = api.call("ConfigService/GetGroupConfig", group_id="mails")["config"]["settings"]
        self.assertEqual({each["name"]: each["value"] for each in settings if each["origin"].endswith("GROUP")},
                         by_command)
        self.assertEqual(by_command["share.record.lock.duration.ms"], "120000")

        api.reject("mails", 1, reason="No such mailbox")
        tab.click("Workers")
        self.see_figures({"Waiting": "2", "Dead": "1", "Workers": "1", "Accepted": "0", "Died": "1"})
        self.see_marked("bad", "1")
        tab.see_column("Workers", 2, ["Pull at broker 1"])
        tab.click("Overview")
        tab.see("work needs attention", "mails")
        self.assertEqual(tab.evaluate("user.visible('.notice.good').length"), 0)

        tab.open("topics/dlq.mails")
        self.see_marked("bad", "No such mailbox")
        tab.click("0 / 0")
        tab.see("jobs-0, offset 0 died in the queue mails after 1 attempt.")
        self.assertEqual(tab.accessibility_problems(), [])
        tab.click("Redrive")
        self.run_shown_command("--dry-run")
        tab.click("Redrive record")
        tab.see("Redrove 1 record.")
        self.assertEqual(api.call("QueueService/DescribeQueue", queue="mails")["queue"]["counts"]["waiting"], "3")
        tab.click("Redrive")
        tab.see("was redriven already")

    def test_discards_dead_records(self):
        tab, api = self.tab, self.api
        api.create_topic("spam", ({"key": f"job{n}"} for n in range(3)))
        api.call("QueueService/CreateQueue", queue="filter", topics=["spam"])
        api.reject("filter", 3)
        tab.open("topics/dlq.filter")
        tab.click("0 / 1")
        tab.click("Discard")
        self.run_shown_command("--dry-run")
        tab.click("Discard record")
        tab.see("Discarded 1 record.")
        tab.open("queues/filter")
        self.see_figures({"Waiting": "0", "Dead": "2"})
        tab.click("Discard")
        tab.see("2 records will no longer count as dead")
        self.run_shown_command("--dry-run")
        self.assertFalse(tab.evaluate("user.click('Discard records')"))
        tab.fill("Type filter to confirm", "filter")
        tab.click("Discard records")
        self.see_figures({"Waiting": "0", "Dead": "0"})

    def test_marks_a_literal_name_that_looks_like_a_prefix(self):
        tab = self.tab
        self.api.call("SecurityService/CreateAcls", acls=[
            {"principal": "User:eve", "resource": "ACL_RESOURCE_TOPIC", "operation": "ACL_OPERATION_READ",
             "effect": "ACL_EFFECT_DENY", "name": name, "pattern": f"ACL_PATTERN_{pattern}"}
            for name, pattern in [("*", "LITERAL"), ("pay", "LITERAL"), ("pay.", "PREFIXED"), ("pay.*", "LITERAL")]])
        tab.open("security/acls")
        tab.see("1 ACL with a literal name that ends in *")
        self.assertCountEqual([row[3] for row in tab.rows("ACLs")], [
            "Topic * all", "Topic pay literal", "Topic pay.* prefix", "Topic pay.* literal, not a prefix"])
        tab.evaluate("user.visible('tr').find((tr) => tr.innerText.includes('not a')).querySelector('button').click()")
        tab.see("Remove an ACL")
        self.run_shown_command("--yes")
        self.assertCountEqual([acl["name"] for acl in self.api.call("SecurityService/ListAcls")["acls"]],
                              ["*", "pay", "pay."])

    def test_warns_before_the_last_acl_on_a_name_is_removed(self):
        tab, api, setting = self.tab, self.api, "allow.everyone.if.no.acl.found"
        api.call("ConfigService/UpdateClusterConfig", set_configs={setting: "true"})
        self.addCleanup(api.call, "ConfigService/UpdateClusterConfig", remove_configs=[setting])
        api.call("SecurityService/CreateAcls", acls=[
            {"principal": "User:bob", "resource": "ACL_RESOURCE_GROUP", "operation": "ACL_OPERATION_READ",
             "name": name, "pattern": pattern, "host": host}
            for name, pattern, host in [("bills", "ACL_PATTERN_LITERAL", "fd00::/8"),
                                        ("bi", "ACL_PATTERN_PREFIXED", "10.0.0.0/8")]])
        self.addCleanup(api.call, "SecurityService/DeleteAcls", filters=[{"principal": "User:bob"}])
        tab.open("security/acls")
        tab.see("fd00::/8", "10.0.0.0/8")
        tab.evaluate("user.visible('tr').find((tr) => tr.innerText.includes('bi*')).querySelector('button').click()")
        tab.see("This is the last ACL on its name", f"Since {setting} is on")

    def test_names_the_transaction_that_holds_back_records(self):
        tab, api = self.tab, self.api
        api.create_topic("held", [{"key": "before"}])
        api.call("QueueService/CreateQueue", queue="behind", topics=["held"])
        open_transaction(self.cluster.brokers[0], "importer", "held", "open")
        api.produce("held", {"key": "after"})
        tab.open("topics/held")
        tab.see("An open transaction holds back up to 2 records", "importer, open for")
        tab.see_column("Records", KEY, ["before"])
        tab.open("queues/behind")
        self.see_figures({"Waiting": "3 2 behind a transaction"})
        tab.click("importer")
        tab.see("Producer id")

        # The broker's clock can't be moved, so the page gets an older transaction in the answers.
        tab.evaluate("""{ const json = Response.prototype.json;
            Response.prototype.json = async function () {
              const answer = await json.call(this);
              for (const each of answer.transactions ?? []) each.age_ms = '1125000';
              return answer;
            }; }""")
        tab.click("Transactions")
        self.see_marked("bad", "18 min 45 s")

        api.call("TransactionService/AbortTransaction", id="importer")
        tab.open("topics/held")
        tab.see_column("Records", KEY, ["after", "before"])
        self.see_figures({"Offsets": "4"})
        self.assertNotIn("Records", self.figures(), "two of the offsets have no record")

    def test_lists_the_readers_of_a_topic_and_marks_their_lag(self):
        tab, api = self.tab, self.api
        api.create_topic("sales", [{"value": 1, "timestamp_ms": int(time.time() * 1000) - HOUR_MS}] * 5)
        api.create_topic("other", [{"value": 1}])
        api.commit("billing", "sales", 2)
        api.commit("billing", "other", 0)
        api.commit("elsewhere", "other", 0)
        api.call("QueueService/CreateQueue", queue="receipts", topics=["sales", "other"])
        readers = [["receipts", "Queue", "0", "5"], ["billing", "Group", "0", "3"]]
        tab.open("topics/sales/readers")
        tab.wait_for("the readers", lambda: tab.rows("Readers") == readers)
        tab.click("Delete")
        tab.wait_for("the readers in the dialog", lambda: tab.rows("Readers") == readers)
        tab.press("Escape")
        tab.click("billing")
        self.see_marked("bad", "4")
        tab.open("queues/receipts")
        tab.see("The queue is held up")
        tab.click("dlq.receipts")
        tab.see("Add partitions")  # the page before also has a button that deletes
        tab.click("Delete")
        tab.see("This topic has the dead letters of 1 queue: receipts.")

    def test_the_overview_counts_internal_partitions_and_has_small_charts(self):
        tab = self.tab
        self.api.create_topic("counted")
        self.api.commit("counter", "counted", 0)
        tab.open("overview")
        everything = int(self.api.call("ClusterService/GetClusterHealth")["counts"]["partitions"])
        tab.wait_for("all partitions", lambda: "internal" in (shown := self.figures().get("Partitions", "")) and
                     sum(map(int, re.findall(r"\d+", shown))) == everything)
        tab.see("On disk")
        self.assertLess(tab.evaluate("Math.max(...user.visible('.chart').map((chart) => chart.offsetHeight))"), 120)

        # No second measurement arrives, and yet there is a line.
        tab.open("groups/counter")
        tab.see("Coordinator")
        tab.evaluate("user.hide(true)")
        tab.wait_for("a line", lambda: tab.evaluate("""{ const canvas = user.visible('canvas')[0];
            canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data.some(Boolean) }"""))

    def test_a_phone_shows_a_record_at_once_and_finds_what_it_shows(self):
        tab = self.tab
        stored = '{"id": 17,  "note": "a  b"}'
        self.api.create_topic("spaces", [{"value": stored}, {"value": "other"}])
        tab.resize(375, 667)
        tab.open("topics/spaces")
        tab.see_column("Records", VALUE, ["other", stored])
        self.assertLess(tab.evaluate("user.visible('tbody tr')[1].getBoundingClientRect().bottom"), 667)
        tab.click("Options")
        self.search(tab.rows("Records")[1][VALUE].strip("{}"), "Regex")
        tab.see_column("Records", VALUE, [stored])

    def test_settings_have_parts_and_words_for_no_limit(self):
        tab = self.tab
        self.api.create_topic("tuned", configs={"flush.ms": "500"})
        tab.open("topics/tuned/settings")
        tab.see("Set here", "Retention", "Durability")
        self.assertLess(len(tab.rows("Settings")), 33)
        tab.see("A segment is deleted when its last record arrived")
        tab.click("Change flush.ms")
        tab.fill("Value", "no limit")
        tab.click("Save")
        tab.wait_for("the change", lambda: any(row[0].startswith("flush.ms\n") and row[1] == "no limit"
                                               for row in tab.rows("Settings")))
        tab.click("All settings")
        tab.see("remote.storage.enable")
        self.assertNotIn(str(2**63 - 1), tab.text())

    def produce_sample(self, topic, schema, language):
        """Returns the value as the broker decodes it."""
        tab = self.tab
        self.api.create_topic(topic)
        self.api.register(f"{topic}-value", schema, language)
        tab.open(f"topics/{topic}")
        tab.see(topic, "Value schema", "Waiting for the first record")
        tab.click("Produce")
        tab.click("Insert a sample value")
        self.assertTrue(tab.evaluate("""{ const menu = user.control('Value as'), width = menu.offsetWidth;
            menu.style.width = 'max-content'; menu.offsetWidth <= width }"""), "the menu isn't clipped")
        tab.click("Produce")
        tab.see(f"Stored in {topic}-0")
        return json.loads(self.cluster.records(topic)[0]["value_decoded"])

    def test_produces_a_sample_of_each_format(self):
        avro = {"type": "record", "name": "a.Node", "fields": [{"name": name, "type": kind} for name, kind in {
            "next": ["null", "Node"], "state": {"type": "enum", "name": "b.State", "symbols": ["ON", "OFF"]},
            "states": {"type": "map", "values": {"type": "array", "items": "b.State"}},
            "hash": {"type": "fixed", "name": "Hash", "size": 2},
            "price": {"type": "bytes", "logicalType": "decimal", "precision": 4, "scale": 2}}.items()]}
        self.assertEqual(self.produce_sample("avro", avro, "AVRO"),
                         {"next": None, "state": "ON", "states": {"key": ["ON"]}, "hash": "00", "price": 0})
        protobuf = """syntax = "proto3"; package shop; message Order {
            message Line { int32 count = 1 [json_name = "a;}"]; } enum State { NEW = 0; }
            repeated Line lines = 1; Order parent = 2; State state = 3; map<string, Line> named = 4;
            oneof payment { string card = 5; bool cash = 6; } }"""
        self.assertEqual(self.produce_sample("protobuf", protobuf, "PROTOBUF"),
                         {"lines": [{"count": 0}], "state": "NEW", "named": {}, "card": ""})
        schema = {"type": "object", "$defs": {"age": {"type": "integer", "minimum": 18}}, "properties": {
            "age": {"$ref": "#/$defs/age"}, "parent": {"$ref": "#"}, "tags": {"type": "array", "items": {"enum": [3]}}}}
        self.assertEqual(self.produce_sample("json", schema, "JSON"), {"age": 18, "tags": [3]})

    def test_shows_the_times_of_avro(self):
        tab = self.tab
        micros, day = {"type": "long", "logicalType": "timestamp-micros"}, {"type": "int", "logicalType": "date"}
        self.api.create_topic("trips")
        self.api.register("trips-value", {"type": "record", "name": "Trip", "fields": [
            {"name": "days", "type": {"type": "array", "items": day}}, {"name": "meters", "type": "long"},
            {"name": "end", "type": ["null", micros]}, {"name": "either", "type": ["double", micros]}]})
        value = {"days": [-1, 1], "meters": 1_700_000_000_000, "end": 1_700_000_000_123_456, "either": {"long": 0}}
        self.api.post("topics/trips/records?value_subject=trips-value", {"value": value})
        times = ["1969-12-31", "1970-01-02", "2023-11-14T22:13:20.123Z", "1970-01-01T00:00:00.000Z"]
        notes = "user.visible('[data-note]').map((each) => JSON.parse(getComputedStyle(each, '::after').content))"
        tab.open("topics/trips")
        tab.wait_for("the times in the list", lambda: tab.evaluate(notes) == times)
        tab.click("0 / 0")
        tab.see('"end": 1700000000123456')
        tab.wait_for("the times in the record", lambda: tab.evaluate(notes) == times)


if __name__ == "__main__":
    brokers.main()
