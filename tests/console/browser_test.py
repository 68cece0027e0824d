#!/usr/bin/env python3
"""The console in Chromium, on a cluster of three brokers without logins."""

import base64
import functools
import http.server
import json
import os
import subprocess
import threading
import unittest
import urllib.parse

from browser import CONTROL, Tab, brokers
from browser_api import Api
from browser_devtools import FOREIGN_HOST, Chromium
from browser_recipes import run_plain_grpc

MARKUP = "<img src=x onerror=alert(1)>'\"$(exit 7)"
KEY, VALUE = 2, 3  # columns of the records
WAITING, DEAD = 1, 5  # columns of the queues; a queue's partitions have two more before them


def avro(name, *fields):
    return {"type": "record", "name": name, "fields": list(fields)}


@functools.cache
def chromium():
    return unittest.enterModuleContext(Chromium())


class ConsoleTest(unittest.TestCase):
    """The tests of a class share a cluster. Each has its own tab, topics and groups."""

    SIZE = 3

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(brokers.Cluster(cls.SIZE, console=True, kafka=True, schemas=True))
        cls.api = Api(cls.cluster.brokers[0].console)

    def setUp(self):
        self.tab = self.enterContext(Tab(chromium(), f"http://{self.api.address}"))

    def run_shown_command(self, *more, shown=None):
        """Runs it in a shell, as it is shown."""
        command = " ".join([shown or self.tab.command(), *more])
        environment = {**brokers.environment(), "PATH": f"{os.path.dirname(brokers.CATAMARAN)}:{os.environ['PATH']}"}
        done = subprocess.run(["sh", "-c", command], env=environment, stdin=subprocess.DEVNULL, capture_output=True,
                              cwd=self.cluster.directory, text=True, timeout=brokers.WAIT_SECONDS_MAX, check=False)
        self.assertEqual(done.returncode, 0, f"{command}\n{done.stderr}")
        return done.stdout

    def search(self, text, match="Text"):
        self.tab.choose("Match", match)
        self.tab.fill("Search", text)
        self.tab.press("Enter")


class Records(ConsoleTest):
    def test_shows_how_to_produce_with_plain_grpc(self):
        self.api.create_topic("hello")
        self.tab.open("connect")
        run_plain_grpc(self.tab, self.cluster.directory)
        self.assertEqual([record["value"] for record in self.cluster.records("hello")], ["Hello, Catamaran"] * 2)

    def test_produces_and_shows_each_kind_of_data(self):
        tab = self.tab
        self.api.create_topic("kinds", [{"key": None, "value": ""}, {"key": "null", "value_base64": "AP8="}])
        tab.open("topics/kinds")
        tab.click("Produce")
        tab.fill("Key", "large")
        tab.fill("Value", '{"id": 12345678901234567890123, "id": 1.10, "none": []}')
        tab.fill("Headers", "source=test\nflag")
        self.run_shown_command()
        tab.click("Produce")
        tab.see("Stored in kinds-0 at offset 3.")
        by_command, by_form = self.cluster.records("kinds")[2:]
        for field in ("key", "value", "headers"):
            self.assertEqual(by_command[field], by_form[field])

        typed = by_form["value"]
        tab.see_column("Records", VALUE, [typed, typed, "hex 00 ff", "empty"])
        self.assertEqual(tab.evaluate("[...document.querySelectorAll('td.key')].map((cell) => cell.children.length)"),
                         [0, 0, 0, 1], "only the null key is a label")
        tab.click("0 / 3")
        tab.see('{\n  "id": 12345678901234567890123,\n  "id": 1.10,\n  "none": []\n}', "source")
        self.assertEqual(json.loads(self.run_shown_command()), by_form)

    def test_searches_and_continues(self):
        tab = self.tab
        self.api.create_topic("parts", partitions=3, records=(
            {"key": f"k{n}", "value": {"n": n, "note": "a.b" if n == 7 else "axb"},
             "headers": [{"key": "trace", "value": "needle" if n == 200 else "hay"}],
             "timestamp_ms": 1_700_000_000_000 + n} for n in range(250)))
        tab.open("topics/parts")
        self.search("needle")
        tab.see_column("Records", KEY, ["k200"])
        tab.see("1 record found in 250")
        self.search("a.b")
        tab.see_column("Records", KEY, ["k7"])
        tab.click("Command")
        self.assertEqual(json.loads(self.run_shown_command())["key"], "k7")
        tab.press("Escape")
        self.search("^k1[01]$", "Regex")
        tab.see_column("Records", KEY, ["k10", "k11"])
        self.search("n=42", "JSON field")
        tab.see_column("Records", KEY, ["k42"])
        tab.call("Page.reload")
        tab.see("1 record found in 250")
        download = tab.evaluate("fetch(user.visible('a[download]')[0].href).then((answer) => answer.text())")
        self.assertEqual(json.loads(download)["key"], "k42")

        tab.open("topics/parts?from=start")
        tab.see("100 records")
        tab.click("Continue")
        tab.see("200 records")
        tab.click("Continue")
        tab.see_column("Records", KEY, [f"k{n}" for n in range(250)])
        tab.open("topics/parts?from=@1700000000248")
        tab.see_column("Records", KEY, ["k248", "k249"])

    def test_explains_an_invalid_search(self):
        self.api.create_topic("invalid")
        self.tab.expect_errors(r"/records\?.*regex=.* 400 ")
        self.tab.open("topics/invalid")
        self.search("(", "Regex")
        self.tab.see("INVALID_ARGUMENT")

    def test_follows_pauses_and_goes_back(self):
        tab = self.tab
        self.api.create_topic("live", ({"key": str(n)} for n in range(150)))
        tab.open("topics/live")
        tab.see("100 records")
        self.api.produce("live", {"key": "150"})
        tab.see_column("Records", KEY, [str(n) for n in range(150, 49, -1)])

        tab.evaluate("user.hide(true)")
        tab.wait_for("the end of all requests", lambda: tab.text() and not tab.running)
        self.api.produce("live", {"key": "151"})
        tab.evaluate("user.hide(false)")
        tab.see("102 records")
        tab.click("Show older records")
        tab.see_column("Records", KEY, [str(n) for n in range(151, -1, -1)])
        self.api.produce("live", {"key": "152"})
        tab.click("Follow")
        tab.see_column("Records", KEY, [str(n) for n in range(152, 52, -1)])

    def test_shows_the_start_of_a_large_record(self):
        self.api.create_topic("large", [{"value": json.dumps(list(range(100_000)))}])
        self.tab.open("topics/large?record=0-0")
        self.tab.see("of which the first 64 KiB are shown", "[\n  0,\n  1,")


class Schemas(ConsoleTest):
    def marked(self, tag):
        return self.tab.evaluate(f"user.visible('{tag}').map((line) => line.innerText.trim())")

    def test_a_schema_evolves_and_its_records_are_decoded(self):
        tab = self.tab
        number, color = {"name": "number", "type": "long"}, {"name": "color", "type": "string"}
        self.api.create_topic("cars")
        tab.expect_errors(r"/CheckSchema.* 400 ")
        tab.open("schemas")
        tab.click("Register schema")
        tab.fill("Subject", "cars-value")
        tab.fill("Schema", '{"type": "car"}')
        tab.see("INVALID_SCHEMA")
        tab.fill("Schema", json.dumps(avro("Car", number)))
        tab.click("Register")
        tab.see("Registered version 1 of cars-value.", '\n  "fields": [{"name": "number", "type": "long"}]\n')

        tab.click("Register version")
        tab.fill("Schema", json.dumps(avro("Car", number, color)))
        tab.see("isn't compatible with version 1", "Car.color", "READER_FIELD_MISSING_DEFAULT_VALUE", "Next step:")
        self.assertFalse(tab.evaluate("user.click('Register')"))
        second = json.dumps(avro("Car", number, {**color, "default": "red"}))
        tab.fill("Schema", second)
        (self.cluster.directory / "schema.avsc").write_text(second)
        self.run_shown_command()
        tab.click("Register")
        tab.see("This schema is already version 2 of cars-value.")
        tab.click("Show changes")
        tab.see("Version 2 reads the data of version 1", "Version 1 reads the data of version 2")
        self.assertIn('{"name": "color", "type": "string", "default": "red"}', self.marked("ins"))
        self.assertIn("color", self.run_shown_command())

        tab.click("Topic")
        tab.see("Avro v2")
        tab.click("Produce")
        tab.fill("Value", '{"number": 9007199254740993, "color": "teal"}')
        self.run_shown_command()
        tab.click("Produce")
        decoded = '{"number":9007199254740993,"color":"teal"}'
        tab.see_column("Records", VALUE, [decoded] * 2)
        self.api.post("topics/cars/records?value_subject=cars-value", {"value": {"number": 7, "color": "gray"}})
        self.search("number=7", "JSON field")
        tab.see_column("Records", VALUE, ['{"number":7,"color":"gray"}'])
        tab.click("0 / 2")
        tab.see('"color": "gray"')
        tab.click("Bytes")
        tab.see("0e 08 67 72 61 79")
        tab.click(f"Schema {self.api.register('cars-value', second)}")
        tab.see("Used as", "cars-value, version 2")
        self.assertIn("color", self.run_shown_command())

    def test_a_number_is_hex_and_is_decoded_only_on_request(self):
        tab = self.tab
        schema_id = self.api.register("elsewhere-value", '"long"')
        numbers = [number.to_bytes(8, "big") for number in (42, (schema_id << 24) + 0x818101)]
        self.api.create_topic("numbers", [{"value_base64": base64.b64encode(each).decode()} for each in numbers])
        tab.open("topics/numbers?from=start")
        small, large = (f"hex {each.hex(' ')}" for each in numbers)
        tab.see_column("Records", VALUE, [small, large])
        tab.evaluate("user.control('Decode all').click()")
        tab.see_column("Records", VALUE, [small, "-8257"])
        tab.click("0 / 1")
        tab.see(f"Schema {schema_id}")
        self.assertEqual(json.loads(self.run_shown_command())["value_decoded"], "-8257")

    def test_follows_references_changes_settings_and_deletes(self):
        tab = self.tab
        self.api.register("address", 'syntax = "proto3"; message Address { string city = 1; }', "PROTOBUF")
        person = self.api.register("person", 'syntax = "proto3"; import "a.proto"; message P { Address home = 1; }',
                                   "PROTOBUF", references=[{"name": "a.proto", "subject": "address", "version": 1}])
        tab.open("schemas/person")
        tab.click("address, version 1")
        tab.see("string city = 1;", f"Schema {person}")
        tab.expect_errors(r"/DeleteSchemas.* 4\d\d ")
        tab.click("Delete")
        tab.click("Delete")
        tab.see("SCHEMA_CONFLICT")
        tab.press("Escape")

        tab.click("Subject settings")
        tab.choose("Compatibility", "full transitive")
        tab.choose("Mode", "readonly")
        tab.choose("Validate new schemas", "off")
        tab.click("Save")
        tab.see("No version can be registered or deleted. The mode")
        self.assertNotIn("Register version", tab.text())
        tab.click("Subject settings")
        tab.choose("Mode", "As the registry")
        tab.choose("Normalize", "on")
        self.run_shown_command()
        by_command = self.api.call("SchemaService/GetSchemaSettings", subject="address")
        tab.click("Save")
        tab.see("Register version", "full transitive")
        self.assertEqual(self.api.call("SchemaService/GetSchemaSettings", subject="address"), by_command)
        self.assertIs(by_command["own"]["validate_new"], False)
        self.api.call("SchemaService/UpdateSchemaSettings", set={"last_reserved_id": 900})
        tab.open("schemas")
        tab.click("Registry settings")
        tab.see("The ids up to 900 are reserved.")
        tab.press("Escape")

        tab.open("schemas/person")
        tab.see("message P")  # the page before has the same buttons
        tab.click("Delete version")
        tab.click("Delete")
        tab.click("Delete permanently")
        self.assertFalse(tab.evaluate("user.click('Delete permanently')"))
        tab.fill("Type person to confirm", "person")
        tab.click("Delete permanently")
        tab.see("Deleted 1 version of person permanently.")
        self.assertEqual(self.api.call("SchemaService/ListSubjects", prefix="person", include_deleted=True)["subjects"],
                         [])

    def test_pages_and_filters_subjects(self):
        tab = self.tab
        names = [f"many.Part{number:02}" for number in range(52)]
        for name in names:
            self.api.register(name, '"string"')
        tab.open("schemas")
        tab.fill("Filter subjects", "y.part")
        tab.see_column("Subjects", 0, names[:50])
        tab.click("Next")
        tab.see_column("Subjects", 0, names[50:])
        tab.click("Previous")
        tab.see_column("Subjects", 0, names[:50])

    def test_shows_how_to_reach_the_registry(self):
        self.tab.open("")
        self.tab.click("Client setup")
        self.tab.see(f"schema.registry.url=http://{self.cluster.brokers[0].schemas}")

    def test_compares_large_schemas(self):
        tab = self.tab
        symbols = [f"A{number}" for number in range(25_000)]
        self.api.call("SchemaService/UpdateSchemaSettings", subject="large",
                      set={"compatibility": "SCHEMA_COMPATIBILITY_NONE"})
        for each in (symbols, [*symbols[:100], "NEW", *symbols[100:-1]], symbols[::-1]):
            self.api.register("large", {"type": "enum", "name": "E", "symbols": each})
        tab.open("schemas/large/compare?new=2")
        tab.see("24,883 unchanged lines", "Version 1 can't read all the data of version 2")
        self.assertEqual((self.marked("del"), self.marked("ins")), (['"A24999"'], ['"NEW",']))
        tab.choose("New", "Version 3")
        tab.see("differ too much", "Show more lines")


class Administration(ConsoleTest):
    def test_changes_and_deletes_a_topic(self):
        tab = self.tab
        self.api.create_topic("cars")
        tab.open("topics/cars/settings")
        tab.click("Change retention.ms")
        tab.fill("Value", "36h")
        self.run_shown_command("--dry-run")
        tab.click("Save")
        tab.see("This deletes no records now", "retention.ms falls")
        tab.fill("Type cars to confirm", "cars")
        tab.click("Save anyway")
        tab.see("129600000", "1 d 12 h")
        tab.click("Add partitions")
        tab.fill("New number of partitions", "3")
        self.run_shown_command("--dry-run")
        tab.click("Add partitions")
        tab.click("Partitions")
        tab.see_column("Partitions", 0, ["cars-0", "cars-1", "cars-2"])
        tab.click("Delete")
        self.run_shown_command("--dry-run")
        self.assertFalse(tab.evaluate("user.click('Delete topic')"))
        tab.fill("Type cars to confirm", "cars")
        tab.click("Delete topic")
        tab.see("Deleted topic cars.")
        self.assertNotIn("cars", self.cluster.run("topic", "list", "-o", "name").split())

    def test_resets_a_group_after_a_preview(self):
        tab = self.tab
        self.api.create_topic("sales", ({"partition": n % 2, "key": n} for n in range(20)), partitions=2)
        self.api.commit("billing", "sales", 10, 4)
        tab.open("groups")
        tab.click("billing")
        tab.see("No member is assigned to the partition.")
        tab.click("Reset offsets")
        tab.see("reads 14 records again, and skips 0 records")
        tab.choose("Resume at", "A shift by some records")
        tab.fill("Shift", "-5")
        tab.see_column("New offsets", 2, ["5", "0"])
        self.run_shown_command("--dry-run")
        tab.click("Reset offsets")
        tab.see_column("Committed offsets", 1, ["5", "0"])

        self.api.join("billing", "sales", "worker")
        tab.click("Reset offsets")
        tab.choose("Resume at", "The end")
        tab.see("skips up to 15 records", "The group has 1 member.")
        self.assertFalse(tab.evaluate("user.click('Reset offsets')"))
        tab.click("Fence the members: they join again and resume at the new offsets")
        tab.click("Reset offsets")
        tab.see_column("Committed offsets", 1, ["10", "10"])

    def test_redrives_resets_and_deletes_a_queue(self):
        tab = self.tab
        self.api.create_topic("jobs", ({"key": f"job{n}"} for n in range(5)))
        tab.open("queues")
        tab.see("No queues to show")
        self.api.call("QueueService/CreateQueue", queue="render", topics=["jobs"])
        self.api.reject("render", 3)
        tab.see_column("Queues", DEAD, ["3"])
        tab.see_column("Queues", WAITING, ["2"])
        tab.click("render")
        tab.click("dlq.render")
        tab.see_column("Records", KEY, ["job2", "job1", "job0"])

        tab.open("queues/render")
        tab.click("Redrive")
        tab.see("3 records will wait again")
        tab.choose("Topic", "jobs")
        tab.fill("Partition", "0")
        tab.fill("Offset", "1")
        tab.see("1 record will wait again")
        self.run_shown_command("--dry-run")
        self.assertFalse(tab.evaluate("user.click('Redrive records')"))
        tab.fill("Type render to confirm", "render")
        tab.click("Redrive records")
        tab.see_column("Partitions", 2 + DEAD, ["2"])

        tab.click("Reset")
        tab.choose("Resume at", "An offset")
        tab.fill("Offset", "4")
        tab.see_column("New starts", 2, ["4"])
        self.run_shown_command("--dry-run")
        tab.fill("Type render to confirm", "render")
        tab.click("Reset queue")
        tab.see_column("Partitions", 2 + WAITING, ["1"])

        tab.open("queues/render/settings")
        tab.see("share.retry.backoff.ms")
        tab.see_no("consumer.session.timeout.ms")
        tab.expect_errors(r"DescribeQueue.* 404 ")  # a poll can fall between the deletion and its answer
        tab.click("Delete")
        self.run_shown_command("--dry-run")
        tab.fill("Type render to confirm", "render")
        tab.click("Delete queue")
        tab.see("No queues to show")

    def test_drains_a_broker_and_rebalances(self):
        tab = self.tab
        self.api.create_topic("lopsided", partitions=6, assignments=[{"replicas": [1]}] * 6)
        tab.open("brokers/1")
        tab.see("Not now.", "lopsided-0")
        tab.open("brokers")
        tab.click("Rebalance")
        tab.see("The plan copies")
        self.run_shown_command("--dry-run")
        tab.click("Start the moves")
        tab.open("topics/lopsided/partitions")
        tab.see("Broker 2", "Broker 3")
        tab.expect_errors(r"/GetTopic.* 404 ")  # the page still shows the topic
        self.cluster.run("topic", "delete", "lopsided", "--yes", "--purge")

        tab.open("brokers/2")
        tab.click("Drain")
        self.run_shown_command("--dry-run")
        tab.click("Drain")
        tab.see("The broker is drained")
        tab.click("Stop draining")
        tab.click("Stop draining")
        tab.see("Broker 2 is no longer draining.")

    def test_verifies_replicas(self):
        tab = self.tab
        self.api.create_topic("checked", [{"partition": 0, "value": 1}], assignments=[{"replicas": [1, 2]}])
        tab.open("topics/checked/partitions")
        tab.click("Verify replicas")
        tab.click("Verify")
        tab.see("All replicas are intact now (2, ")
        self.assertIn("2 intact", self.run_shown_command())
        tab.click("Done")
        tab.expect_errors(r"/GetTopic.* 404 ")  # the page still shows the topic
        self.cluster.run("topic", "delete", "checked", "--yes", "--purge")

    def test_moves_one_partition(self):
        tab = self.tab
        self.api.create_topic("nomad", [{"partition": 1, "value": 1}], partitions=2,
                              assignments=[{"replicas": [1, 2]}] * 2)
        tab.open("topics/nomad/partitions")
        tab.click("Move nomad-1")
        tab.click("Broker 1")
        tab.see("1 replica instead of 2")
        self.assertFalse(tab.evaluate("user.click('Start the move')"))
        tab.click("Broker 3")
        tab.choose("Preferred leader", "Broker 3")
        tab.see("is copied to broker 3. It is deleted from broker 1")
        self.run_shown_command("--dry-run")
        tab.click("Start the move")
        tab.wait_for("the move", lambda: [row[2].split() for row in tab.rows("Partitions")] == [["1", "2"], ["3", "2"]])
        tab.expect_errors(r"/GetTopic.* 404 ")  # the page still shows the topic
        self.cluster.run("topic", "delete", "nomad", "--yes", "--purge")

    def test_works_by_keyboard(self):
        tab = self.tab
        self.api.create_topic("keys-1")
        self.api.create_topic("keys-2", [{"value": "typed"}])
        tab.open("topics")
        tab.see("keys-2")
        tab.press("k", CONTROL)
        tab.fill("Topic, group, subject or page", "keys-")
        tab.wait_for("both topics", lambda: tab.evaluate("user.visible('a').length") == 2)
        tab.press("ArrowDown")
        tab.press("Enter")
        tab.see("typed")
        tab.wait_for("the record", lambda: tab.press("Tab") or tab.evaluate("document.activeElement.matches('td *')"))
        tab.press("Enter")
        tab.see("Leader epoch")
        tab.press("Escape")
        tab.see_no("Leader epoch")
        self.assertTrue(tab.evaluate("document.activeElement.matches('td *')"), "the focus returns")

    def test_markup_stays_text(self):
        tab, api = self.tab, self.api
        api.create_topic("markup", [{"key": MARKUP, "value": MARKUP, "headers": [{"key": MARKUP, "value": MARKUP}]},
                                    {"value": {MARKUP: MARKUP}}])
        api.join("readers", "markup", MARKUP, instance_id=MARKUP, rack=MARKUP)
        api.call("TransactionService/Transact", writer=MARKUP, sequence=1, records=[{"topic": "markup", "record": {}}])
        api.call("SecurityService/UpdateUser", name=MARKUP, add_groups=[MARKUP])
        api.call("SecurityService/UpdateQuota", entity={"user": MARKUP, "client_id": MARKUP},
                 set={"producer_byte_rate": 1000})
        api.call("SecurityService/CreateAcls", acls=[{"principal": f"User:{MARKUP}", "name": MARKUP,
                                                      "resource": "ACL_RESOURCE_GROUP",
                                                      "operation": "ACL_OPERATION_READ"}])
        for name in ("a", "b"):
            api.register(MARKUP, f'syntax = "proto3"; option java_package = "{name}<img src=x>";', "PROTOBUF")
        quoted = urllib.parse.quote(MARKUP, safe="")
        for place, times in [("topics/markup", 2), ("topics/markup?record=0-0", 6), ("groups/readers/members", 3),
                             ("transactions?finished=1", 1), (f"topics/{quoted}", 1), ("security/users", 2),
                             ("schemas", 1), (f"schemas/{quoted}", 1), (f"schemas/{quoted}/compare", 1),
                             (f"transactions/{quoted}", 1), ("security/quotas", 2), ("security/acls", 2)]:
            tab.open(place)
            tab.wait_for(f"the markup in {place}", lambda times=times: tab.text().count(MARKUP) == times)
            if place.startswith("schemas/"):
                tab.see("b<img src=x>")
            self.assertIsNone(tab.evaluate("document.querySelector('img')?.outerHTML"))

        tab.click("Remove")
        self.run_shown_command("--yes")
        self.assertEqual(api.call("SecurityService/ListAcls")["acls"], [], "the shell gets the names unchanged")

    def test_another_origin_changes_nothing(self):
        class EmptyPage(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Type: text/html\r\n\r\n<title>other</title>")

        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), EmptyPage))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        method = "api/catamaran.v1.TopicService/CreateTopic"
        rebound = f"http://{FOREIGN_HOST}:{self.api.address.split(':')[1]}"

        for page, target in [(f"http://127.0.0.1:{server.server_port}", self.tab.origin), (rebound, rebound)]:
            with Tab(chromium(), page) as tab:
                tab.expect_errors("")
                tab.call("Page.setBypassCSP", enabled=True)  # a foreign page has its own policy
                tab.open("")
                tab.wait_for(page, lambda tab=tab, page=page: tab.evaluate("location.origin") == page)
                for options in ({"mode": "no-cors"}, {"headers": {"Content-Type": "application/json"}}):
                    request = json.dumps({"method": "POST", "body": '{"name": "forged"}', **options})
                    self.assertFalse(tab.evaluate(f"fetch('{target}/{method}', {request}).then((r) => r.ok, () => 0)"))
        self.assertNotIn("forged", self.cluster.run("topic", "list"))


class Appearance(ConsoleTest):
    def test_every_page_is_accessible_and_fits_a_phone(self):
        tab, api = self.tab, self.api
        api.create_topic("cars", [{"key": "a", "value": {"n": 1, "ok": True, "s": "x"}}, {"value_base64": "AP8="}])
        api.register("cars-value", avro("Car", {"name": "n", "type": "int"}))
        api.register("cars-value", avro("Car", {"name": "n", "type": "long"}))
        api.commit("billing", "cars", 1)
        api.join("billing", "cars", "worker")
        api.call("QueueService/CreateQueue", queue="wash", topics=["cars"])
        api.call("TransactionService/Transact", writer="import", sequence=1, records=[{"topic": "cars", "record": {}}])
        for words in ("user create ada --no-password --group ops", "acl deny ada --producer-of cars",
                      "quota set --for-user ada producer_byte_rate=1MB"):
            self.cluster.run(*words.split())

        def check(place):
            tab.wait_until_loaded()
            tab.use_system_theme("light")
            self.assertEqual(tab.accessibility_problems(), [], place)
            tab.use_system_theme("dark")
            self.assertEqual(tab.accessibility_problems(only="color-contrast"), [], place)
            tab.resize(375, 700)
            tab.wait_for(f"{place} to fit", lambda: tab.evaluate("document.documentElement.scrollWidth") == 375)
            tab.resize(1360, 850)

        for place, text, *dialogs in [
            ("overview", "billing"), ("topics", "Partitions", "Create topic"), ("topics/cars", "00 ff", "Produce"),
            ("topics/cars?record=0-0", "Leader epoch"), ("topics/cars/partitions", "cars-0", "Move cars-0"),
            ("topics/cars/readers", "wash"), ("queues/wash/workers", "no workers"),
            ("topics/cars/settings?q=retention", "retention.ms"), ("groups", "Lag time"),
            ("groups/billing", "Committed", "Reset offsets"), ("groups/billing/members", "Last heartbeat"),
            ("queues", "wash", "Create queue"), ("queues/wash", "dlq.wash", "Redrive", "Reset"),
            ("transactions?finished=1", "import"), ("transactions/import", "Coordinator", "Delete"),
            ("brokers", "Free", "Rebalance"), ("brokers/1", "Can I restart"), ("security/users", "ada"),
            ("security/acls", "deny", "Add ACL"), ("security/quotas", "KiB/s"), ("security/budgets", "No budgets"),
            ("security/check-access?user=ada&name=cars", "Denied"), ("settings?q=log", "log.level"),
            ("schemas", "cars-value", "Registry settings"), ("schemas/cars-value", "GUID", "Register version"),
            ("schemas/cars-value/compare", "can't read"),
            ("mirrors", "No mirrors"), ("connect", "bootstrap.servers"), ("nowhere", "no such page"),
        ]:
            tab.open(place)
            tab.see(text)
            check(place)
            for button in dialogs:
                tab.click(button)
                check(f"{place}: {button}")
                tab.press("Escape")


if __name__ == "__main__":
    brokers.main()
