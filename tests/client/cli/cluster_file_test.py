#!/usr/bin/env python3
"""`catamaran cluster export` and `cluster apply` against real brokers.

cluster_file_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import json
import os
import pathlib
import pty
import subprocess
import sys
import time
import unittest
from typing import Any

import yaml

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "harness"))
import brokers
import certificates

PASSWORD = "a password of the tests"
MISREAD = ["off", "1e3", "null", "0x1F", "010", "1_000", "2026-01-01", "y", ".inf", "True"]
ODD = [*MISREAD, "~", "a: b #c", "*x", "&x", "!x", "<<", "=", "1:30", "ü '\"\\\u2028\U0001f697"]
PLATE = 'syntax = "proto3";\n\nmessage Plate {\n  string text = 1;\n}\n'
CAR = 'syntax = "proto3";\nimport "plate.proto";\nmessage Car { Plate plate = 1; }\n'


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = self.enterContext(brokers.Workspace()).directory
        self.flags: list[str] = []
        self.start()

    def start(self, *flags: str) -> None:
        """Later commands go to this new cluster."""
        self.broker = self.enterContext(brokers.Broker(*flags))

    def cli(self, *words: object, stdin: str = "", code: int = 0) -> str:
        """Standard output, and standard error in `said`."""
        done = brokers.run(self.broker.client, *self.flags, *map(str, words), stdin=stdin.encode())
        self.said = done.stderr.decode()
        self.assertEqual(done.returncode, code, f"{words}: {done.stdout.decode()[-2000:]} {self.said}")
        return done.stdout.decode()

    def do(self, *lines: str) -> None:
        for line in lines:
            self.cli(*line.split())

    def export(self, *flags: str, code: int = 0) -> Any:
        return yaml.safe_load(self.cli("cluster", "export", *flags, code=code))

    def apply(self, file: Any, *flags: str, code: int = 0) -> list[str]:
        """The changes that were made."""
        text = file if isinstance(file, str) else yaml.safe_dump(file)
        out = self.cli("cluster", "apply", "-", "--yes", "-o", "json", *flags, stdin=text, code=code)
        changes = json.loads(out)["changes"] if out else []
        return [f"{each['action']} {each['kind']} {each['name']}".strip() for each in changes if each["done"]]

    def converges(self, file: Any, *flags: str) -> list[str]:
        changes = self.apply(file, *flags)
        self.assertEqual(self.apply(file, *flags), [])
        return changes

    def refuses(self, file: Any, why: str, *flags: str, code: int) -> None:
        before = self.export("--offsets")
        self.apply(file, *flags, code=code)
        errors = [json.loads(line).get("error") for line in self.said.splitlines() if line.startswith("{")]
        self.assertIn(why, " ".join(error["message"] for error in errors if error))
        self.assertEqual(self.export("--offsets"), before)

    def register(self, subject: str, text: str, *flags: str, kind: str = "avro") -> None:
        self.cli("schema", "register", subject, "-", "--format", kind, *flags, stdin=text)

    def restores(self) -> Any:
        """Into a new cluster. Returns the file."""
        text = self.cli("cluster", "export")
        self.assertEqual(yaml.safe_load(text), json.loads(self.cli("cluster", "export", "-o", "json")))
        self.assertEqual(self.apply(text, "--delete"), [])
        self.start()
        self.converges(text, "--delete")
        self.assertEqual(self.cli("cluster", "export"), text)
        return yaml.safe_load(text)


class OpenClusterTest(Case):
    def test_names_that_yaml_would_misread(self) -> None:
        for name in MISREAD:
            self.do(f"topic create {name}", f"queue create {name} -t {name} --no-dead-letters")
        values = ODD[:-1]  # those in ASCII
        for number, value in enumerate(values):
            self.cli("topic", "create", f"t{number}", "-c", f"message.format.version={value}")
        for name in ODD:
            self.cli("user", "create", name, "--group", name, "--new-password-file", "-", stdin=PASSWORD)
            self.cli("config", "set", f"group/{name}", "consumer.session.timeout.ms=50000")
            self.register(name, '"int"')
        self.do("acl allow off --producer-of null", "quota set --for-user 1e3 request_percentage=12.5",
                f"config set group/{'g' * 1024} consumer.session.timeout.ms=50000")
        file = self.restores()
        self.assertEqual({name: queue["topics"] for name, queue in file["queues"].items()},
                         {name: [name] for name in MISREAD})
        self.assertEqual(file["users"], {name: {"groups": [name], "has_password": True} for name in ODD})
        self.assertEqual(set(file["schemas"]["subjects"]), set(ODD))
        self.assertEqual(set(file["groups"]), {*ODD, "g" * 1024})
        self.assertEqual([file["topics"][f"t{n}"]["settings"]["message.format.version"] for n in range(len(values))],
                         values)
        self.assertEqual({(acl["principal"], acl["name"]) for acl in file["acls"]}, {("User:off", "null")})
        self.assertEqual(file["quotas"], [{"user": "1e3", "request_percentage": 12.5}])
        self.assertEqual(self.converges("topics:\n  no:\n  1e4:\n"), ["create topic 1e4", "create topic no"])

    def test_schemas_keep_their_ids_and_settings_their_effect(self) -> None:
        self.register("plate", PLATE, kind="protobuf")
        self.register("cars-value", CAR, "--reference", "plate.proto=plate", kind="protobuf")
        self.register("again", '"int"')
        self.do("schema delete again --yes")
        self.register("again", '"int"')
        self.register("spaces", '{"type": "string"} \r\n\n', kind="json")
        self.register("gone", '"long"')
        self.do("schema delete gone --yes", "schema delete gone --permanent --yes",
                "schema settings plate --mode READONLY", "schema settings unused --compatibility FULL",
                "schema settings --mode READONLY_OVERRIDE",
                "topic create cars -p 3 -c schema.validation.value=full", "queue create jobs -t cars --attempts 2",
                "config set cluster topic.durability=async", "config set broker/1 log.level=warning",
                "quota set --for-user * producer_byte_rate=1MB")
        file = self.restores()
        self.assertEqual(file["schemas"]["subjects"]["unused"], {"settings": {"compatibility": "FULL"}})
        self.assertEqual(self.cli("config", "get", "topic/cars", "durability"), "sync\n")
        self.cli("produce", "cars", "--value-schema-id", 2, stdin='{"plate": {"text": "A"}}')
        self.do("schema settings --mode READWRITE")
        self.register("new", '"float"')
        self.assertEqual(self.export()["schemas"]["subjects"]["new"]["versions"][0]["id"], 6)
        file["schemas"]["subjects"]["again"]["versions"][1]["text"] = '"long"'
        self.refuses(file, "The id 3 belongs to another schema", code=4)
        self.assertIn("delete version 1 of plate", self.converges("schemas: {}", "--delete"))

    def test_errors_name_their_line_and_change_nothing(self) -> None:
        self.do("topic create cars -p 2")
        schema = "schemas:\n  subjects:\n    s:\n      versions:\n        - {version: 1, id: 1, format: AVRO, text: "
        for text, why, code in [
                ("topic: {}", 'Line 1: "topic" isn\'t a valid key here. Did you mean topics?', 2),
                ("topics:\n  a:\n    partitons: 1", 'Line 3: "partitons"', 2),
                ("topics:\n  a:\n  a:", 'Line 3: The key "a" is already in line 2', 2),
                ("topics:\n  a:\n    partitions: many", 'Line 3: "many" isn\'t a valid value', 2),
                ("topics: [a]", 'Line 1: "topics" must have keys', 2),
                ("topics:\n", 'Line 1: "topics" has no value', 2),
                ("topics:\n  a: &x {}\n  b: *y", 'Line 3: No value before this one in its document has the anchor', 2),
                ("topics:\n\ta:", "Line 2: This isn't valid YAML: the line is indented with a tab", 2),
                ("topics:\n  a:\n---\ntopics:\n  a:", 'Line 5: Topic "a" is already in line 2', 2),
                ("acls: " + "[" * 100_000, "Line 1: A file can have 16 levels", 2),
                ("", "The file is empty", 2),
                ("format: 2\nnew: 1", "Line 1: This version reads only format 1", 2),
                ("acls:\n  - {principal: ada, operation: read, resource: cluster}", 'Line 2: "ada"', 2),
                ("topics:\n  a:\n  b:\n    settings:\n      retention.sm: 1", "Line 5: topic b", 2),
                ("topics:\n  a:\nsettings:\n  log.level: loud", "Line 4: settings", 2),
                ("queues:\n  q:\n    topics: [cars]\n    settings:\n      share.order: key", "Line 5: queue q", 2),
                ("topics:\n  a:\n" + schema + "nothing}", "Line 7: schema", 2),
                ("topics:\n  a:\n  cars:\n    partitions: 1", "Line 3: Topic cars has 2 partitions", 4),
                ("topics:\n  a:\n  cars:\n    replication_factor: 3", "Line 3: Topic cars has the replication", 4),
                ("topics:\n  a:\n  b:\n    replication_factor: 3", "Line 3: topic b", 1),
                ("topics:\n  a:\nqueues:\n  q:\n    topics: [b]", 'Line 4: Queue q needs topic "b"', 4)]:
            with self.subTest(why):
                self.refuses(text, why, code=code)
        self.cli("cluster", "apply", "/dev/zero", code=2)
        self.assertIn("134217728", self.said.replace(",", ""))
        self.assertEqual(self.converges("\ufefftopics:\r\n  a:\r\n    partitions: 2\r\n"), ["create topic a"])

    def test_it_asks_and_deletes_only_with_a_flag(self) -> None:
        self.do("topic create cars", "topic create old", "queue create jobs -t cars", "acl allow ada --producer-of x")
        file = self.directory / "file.yaml"
        file.write_text("topics:\n  cars: {partitions: 2}\n")
        self.assertIn("~ topic cars (partitions: 1 -> 2", self.cli("cluster", "apply", file, code=2))
        self.assertIn("--yes", self.said)
        self.assertIn("- topic old", self.cli("cluster", "apply", file, "--delete", "--dry-run"))
        self.assertEqual(self.converges(file.read_text()), ["change topic cars"])
        self.assertIn("kept without --delete: topic old.", self.said)
        self.assertEqual(self.converges(file.read_text(), "--delete"), ["delete topic old"])
        self.assertNotEqual(self.export()["acls"], [])
        self.assertEqual(self.converges("topics: {}\nqueues: {}", "--delete"),
                         ["delete queue jobs", "delete topic cars", "delete topic dlq.jobs"])

    def test_a_deletion_says_who_reads_and_what_is_left(self) -> None:
        self.do("topic create cars", "queue create jobs -t cars")
        self.cli("produce", "cars", stdin="a\nb\n")
        self.do("group reset-offsets billing --topic cars --to-offset 1 --yes")
        shown = self.cli("cluster", "apply", "-", "--delete", "--dry-run", stdin="topics: {}\nqueues: {}", code=4)
        self.assertRegex(shown, r"- topic cars \(with 2 records, \d+ B\) DELETES RECORDS")
        self.assertIn("- queue jobs (unfinished records: 2)", shown)
        self.assertIn("billing reads cars, and hasn't read 1 of", self.said)
        self.refuses("topics: {}\nqueues: {}", "deletion of topic cars can delete records", "--delete", code=4)
        self.assertIn("delete topic cars", self.apply("topics: {}\nqueues: {}", "--delete", "--delete-records"))
        self.assertEqual(self.export()["topics"], {})

    def test_a_shorter_retention_says_what_goes(self) -> None:
        self.do("topic create cars", "topic create bikes -c retention.ms=1d")
        self.cli("produce", "cars", "--json", stdin='{"value": "a"}\n' * 3)
        self.do("group reset-offsets billing --topic cars --to-offset 1 --yes")
        plan = json.loads(self.cli("cluster", "apply", "-", "--dry-run", "--delete-records", "-o", "json",
                                   stdin="settings: {topic.retention.ms: 0}"))
        self.assertEqual([(each["topic"], each["records"], each["readers"]) for each in plan["deletions"]],
                         [("cars", 3, [{"name": "billing", "is_queue": False, "unread_records": 2}])])
        self.assertIn("all 3 records of cars", self.said)

    def test_a_protection_ends_only_when_the_file_says_so(self) -> None:
        def file(**settings: object) -> Any:
            return {"topics": {"cars": {"settings": {key.replace("_", "."): each for key, each in settings.items()}}}}

        self.do("topic create cars")
        self.assertEqual(len(self.converges(file(protected=True, retention_ms="2d"), "--delete-records")), 2)
        self.assertEqual(self.converges(file(retention_ms="3d")), ["change topic cars"])
        self.assertIn("stay protected", self.said)
        self.refuses(file(retention_ms="1d"), "Topic cars is protected", "--delete-records", code=4)
        self.refuses({"settings": {"topic.retention.bytes": 1}}, "Topic cars is protected", "--delete-records", code=4)
        self.refuses("topics: {}", "is protected", "--delete", "--delete-records", code=4)
        self.converges(file(retention_ms="3d", retention_bytes=-1) | {"settings": {"topic.retention.bytes": 1}})
        self.do("config unset cluster topic.retention.bytes")
        self.refuses(file(protected=False, retention_ms="1d"), "can delete records", code=4)
        self.assertEqual(len(self.converges(file(protected=False, retention_ms="1d"), "--delete-records")), 2)
        self.assertEqual(self.apply("topics: {}", "--delete"), ["delete topic cars"])
        self.assertEqual(self.export()["topics"], {})

    def test_rights_go_with_their_user_and_a_network_has_one_form(self) -> None:
        right = {"principal": "User:ada", "operation": "read", "resource": "topic", "name": "a", "host": "10.0.0.5/8"}
        self.converges({"users": {"ada": {"groups": ["ops"]}}, "acls": [right]}, "--delete")
        self.assertEqual([each["host"] for each in self.export()["acls"]], ["10.0.0.0/8"])
        self.refuses({"users": {}, "acls": [right]}, "deletes its rights", "--delete", code=4)
        self.converges({"users": {}}, "--delete")
        self.assertEqual(self.export()["acls"], [])

    def test_a_team_deletes_only_what_it_owns(self) -> None:
        def of_team(team: str) -> Any:
            name = f"{team}.a"
            return {"topics": {name: {}}, "queues": {name: {"topics": [name]}}, "users": {name: {"groups": ["ops"]}},
                    "groups": {f"{team}.g": {"settings": {"consumer.session.timeout.ms": 50000}}},
                    "quotas": [{"user": name, "producer_byte_rate": 1}],
                    "acls": [{"principal": "User:shop.b", "operation": "read", "resource": "topic", "name": name}]}

        self.apply(of_team("bank"))
        self.register("bank.a", '"int"')
        self.do("config set cluster topic.retention.ms=9d --yes", "config set broker/1 log.level=warning",
                "schema settings --compatibility FULL", "acl allow shop.b --operation read --topic * --topic shop*")
        before = self.export()
        self.apply(of_team("shop"))
        self.register("shop.a", '"int"')
        empty: Any = {"owns": ["shop.*", "dlq.shop."], "acls": [], "quotas": []}
        empty |= {section: {} for section in ("settings", "brokers", "topics", "schemas", "queues", "groups", "users")}
        self.apply(empty, "--fail-on-drift", code=10)
        self.assertNotIn("bank", self.said)
        self.assertEqual(len(self.converges(empty, "--delete")), 8)
        self.apply(empty, "--fail-on-drift")
        after = self.export()
        self.assertTrue(after["schemas"]["subjects"].pop("shop.a")["versions"][0]["deleted"])
        self.assertEqual(after, before)
        other = {"owns": "shop.", "topics": {"shop.b": {}}, "queues": {"bank.a": {"topics": ["shop.b"]}}}
        self.converges(other, "--delete")
        self.assertIn("never remove it: queue bank.a", self.said)
        self.assertEqual(sorted(self.export()["queues"]["bank.a"]["topics"]), ["bank.a", "shop.b"])

    def test_a_folder_is_checked_and_compared(self) -> None:
        folder = self.directory / "teams"
        (folder / "bank").mkdir(parents=True)
        (folder / "bank" / "again").symlink_to(folder)
        for name in ("README.md", ".hidden.yaml"):
            (folder / name).write_text("[")
        self.cli("cluster", "apply", folder, code=2)
        self.assertIn("has no file", self.said)
        (folder / "shop.yaml").write_text("owns: [shop.]\nacls: []\ntopics:\n  a: {partitons: 1}\n")
        (folder / "bank" / "topics.YML").write_text("owns: [bank.]\ntopics:\n  a:\n")
        self.cli("cluster", "apply", folder, "--check", code=2)
        self.assertIn(f'{folder}/shop.yaml, line 4: "partitons"', self.said)
        self.assertIn(f"is already in {folder}/bank/topics.YML, line 3", self.said)
        (folder / "shop.yaml").write_text("owns: [shop.]\nacls: []\n")
        self.assertEqual(brokers.run("", "cluster", "apply", folder, "--check", "--context=none").returncode, 0)
        self.do("acl allow ada --producer-of bank.a")
        self.assertIn("Found 1 difference", self.cli("cluster", "apply", folder, "--fail-on-drift", "--yes", code=10))
        self.cli("cluster", "apply", folder, folder / "shop.yaml", "--delete", "--yes")
        self.cli("cluster", "apply", folder, "--fail-on-drift")
        self.assertEqual(len(self.export()["acls"]), 1)

    def test_the_brokers_errors_come_in_one_run(self) -> None:
        self.do("topic create cars -p 2")
        self.apply("settings: {log.level: loud}\ntopics:\n  cars: {partitions: 1}\n  a:\n    settings:\n"
                   "      retention.sm: 1\n      durability: high\n  b: {settings: {segment.ms: 0}}", code=4)
        lines = [each["error"]["message"].split(":")[0] for each in brokers.json_lines(self.said)]
        self.assertEqual(sorted(lines), [f"Line {number}" for number in (1, 3, 6, 7, 8)])

    def test_it_warns_as_topic_create_does(self) -> None:
        settings = {"remote.storage.enable": "true", "max.message.bytes": "10MB", "retention.ms": "86400",
                    "retention.bytes": "1MB"}
        self.cli("topic", "create", "one", "--dry-run", *(f"--config={name}={each}" for name, each in settings.items()))
        warnings = [line.split(": ", 1)[1].removeprefix("one: ") for line in self.said.splitlines()
                    if line.startswith("warning") and "confirm-clock" not in line]
        self.assertEqual(len(warnings), 4, self.said)
        self.apply({"topics": {name: {"settings": settings} for name in "abcde"}}, "--dry-run")
        for warning in warnings:
            self.assertEqual(self.said.count(f"topic a, topic b, topic c, 2 more: {warning}"), 1, self.said)
        self.assertEqual(self.said.count("confirm-clock"), 1, self.said)

    def test_the_defaults_of_brokers_are_noted_and_compared(self) -> None:
        plain = self.broker
        self.assertEqual(("broker_defaults" in self.export(), self.said), (False, ""))
        self.start("--topic.retention.ms=1234")
        file = self.export()
        self.assertIn("configuration sets topic.retention.ms=1234", self.said)
        self.assertEqual((file["settings"], file["broker_defaults"]), ({}, {"topic.retention.ms": 1234}))
        self.apply(file, "--delete", "--fail-on-drift")
        self.assertEqual(self.said, "")
        self.broker = plain
        self.assertEqual(self.apply(file), [])
        self.assertIn("had topic.retention.ms=1234 from its brokers' configuration, but this cluster has -1",
                      self.said)
        self.assertEqual(self.apply(file | {"settings": file["broker_defaults"]}), ["change settings"])
        self.assertEqual(self.said, "")
        self.assertEqual(self.apply({"broker_defaults": file["broker_defaults"]}, "--delete"), [])

    def test_records_that_arrive_during_the_question_stay(self) -> None:
        self.do("topic create cars")
        (self.directory / "none.yaml").write_text("topics: {}")
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        with subprocess.Popen([brokers.CATAMARAN, "cluster", "apply", self.directory / "none.yaml", "--delete"],
                              stdin=theirs, stdout=theirs, stderr=theirs,
                              env=brokers.environment(self.broker.client)) as process:
            os.close(theirs)
            try:
                seen = b""
                while b"[y/N]" not in seen:
                    seen += os.read(ours, 4096)
                self.cli("produce", "cars", stdin="a")
                os.write(ours, b"y\n")
                self.assertEqual(process.wait(brokers.WAIT_SECONDS_MAX), 4)
            finally:
                process.kill()
        self.assertIn(b"it has no records", seen)
        self.assertEqual(list(self.export()["topics"]), ["cars"])

    def test_a_star_in_an_acl(self) -> None:
        def acl(name: str, **more: str) -> Any:
            return {"principal": "User:eve", "operation": "read", "resource": "topic", "name": name} | more

        def stored() -> list[tuple[str, str, bool]]:
            listed = json.loads(self.cli("acl", "list", "--topic", "payroll.*", "-o", "json"))["acls"]
            return [(each["name"], each["pattern"], "problem" in each) for each in listed]

        file = {"acls": [acl("*"), acl("payroll.*", effect="deny"), acl("shop.*")]}
        self.apply(file, "--dry-run")
        self.assertIn("no user for the denials of: eve.", self.said)
        self.converges(file)
        self.assertIn('The name "shop.*" is literal', self.said)
        self.cli("acl", "check", "eve", "--operation", "read", "--topic", "payroll.salaries", code=10)
        self.converges({"format": 1, "acls": [acl("payroll.*", effect="deny", pattern="literal")]})
        self.restores()
        self.assertEqual(stored(), [("payroll.", "prefixed", False), ("payroll.*", "literal", True)])
        for row in "prefixed +-", "literal +Can't match":
            self.assertRegex(self.cli("acl", "list"), rf"payroll\.\* +\* +{row}")
        self.assertIn('deny User:eve read on topic "payroll.*" (literal)', self.cli("cluster", "doctor", code=10))
        self.do("acl remove eve --deny --topic payroll.* --literal --yes", "acl remove eve --topic shop.* --yes")
        self.assertEqual([each["name"] for each in self.export()["acls"]], ["*", "payroll."])

    def test_changes_have_units(self) -> None:
        self.do("topic create cars -c retention.ms=1d -c segment.bytes=64MiB")
        file = {"topics": {"cars": {"settings": {"segment.bytes": 1 << 27, "max.message.bytes": 1_000_001}}},
                "quotas": [{"user": "ada", "producer_byte_rate": 2_000_000}]}
        shown = self.cli("cluster", "apply", "-", "--dry-run", stdin=yaml.safe_dump(file))
        for part in ("segment.bytes: 64MiB -> 128MiB", "bytes: 1000001;", "retention.ms: 1d -> default of no limit",
                     "2MB"):
            self.assertIn(part, shown)

    def test_a_queue_that_could_not_work_is_named(self) -> None:
        self.do("topic create cars", "topic create bikes", "queue create jobs -t cars")
        for letters in ("bikes", "cars"):
            queue = {"topics": ["cars"], "settings": {"errors.deadletterqueue.topic.name": letters}}
            self.refuses({"queues": {"jobs": queue}}, "can't take the dead letters", code=4)
        takes = {"errors.deadletterqueue.group.enable": "true"}
        for file in ({"topics": {"dlq.jobs": {"settings": {"retention.ms": "-1"}}}},
                     {"topics": {"dlq.jobs": {"settings": takes | {"cleanup.policy": "compact"}}}},
                     {"topics": {"dlq.jobs": {"settings": takes | {"schema.validation.value": "full"}}}},
                     {"queues": {"jobs": {"topics": ["cars", "dlq.jobs"]}}},
                     {"topics": {"dlq.new": {}}, "queues": {"new": {"topics": ["cars"]}}}):
            self.refuses(file, "can't take the dead letters", "--delete-records", code=4)
        self.do("topic create kept --config errors.deadletterqueue.group.enable=true",
                "queue create both -t bikes -t kept --no-dead-letters")
        both = {"topics": ["bikes"], "settings": {"errors.deadletterqueue.topic.name": "kept"}}
        self.refuses({"queues": {"both": both}}, "can't take the dead letters", code=4)
        self.refuses({"queues": {"jobs": {"topics": ["cars", "cars"]}}}, "twice", code=2)
        self.do("topic alter dlq.jobs --set errors.deadletterqueue.group.enable=false")
        self.assertEqual(self.apply(self.export()), [])
        self.assertIn("can't take the dead letters", self.said)
        self.do("topic delete cars --yes")
        self.export()
        self.assertIn("Queue jobs can't be restored", self.said)
        self.cli("cluster", "export", "--file", self.directory / "unmounted" / "cluster.yaml", code=2)

    def test_a_queue_with_defaults_and_other_topics(self) -> None:
        file = {"topics": {"a": {}, "b": {}}, "queues": {"q": {"topics": ["a"]}}}
        self.converges(file, "--delete")
        self.cli("produce", "a", stdin="job")
        self.do("queue receive q --num 1")
        file["queues"] = {"q": {"topics": ["b"]}}
        for flags, topics in ([], ["a", "b"]), (["--delete"], ["b"]):
            self.assertEqual(self.converges(file, *flags), ["change queue q"])
            self.assertEqual(sorted(each["topic"] for each in self.export("--offsets")["offsets"]), topics)

    def test_a_change_that_deletes_records_needs_a_flag(self) -> None:
        def file(own: dict[str, str], cluster: dict[str, str] | None = None) -> Any:
            return {"topics": {"cars": {"settings": own}}, "settings": cluster or {}}

        month, week = {"retention.ms": "30d"}, {"topic.retention.ms": "7d"}
        self.converges(file(month, week))
        for own in ({"retention.ms": "29d"}, {}, month | {"retention.bytes": "1GB"},
                    month | {"cleanup.policy": "compact"}):
            self.refuses(file(own, week), "can delete records", code=4)
        self.refuses({"settings": {"topic.retention.bytes": "1GB"}}, "can delete records", code=4)
        # At no moment does the topic have the shorter one.
        self.assertEqual(self.converges(file({}, {"topic.retention.ms": "-1"})),
                         ["change settings", "change topic cars"])
        self.assertEqual(self.converges(file({"retention.ms": "-1"}, {"topic.retention.ms": "1h"})),
                         ["change topic cars", "change settings"])
        self.assertEqual(self.converges(file(month), "--delete-records"), ["change topic cars"])
        self.assertEqual(self.converges(file(month), "--delete"), ["change settings"])

    def test_a_queue_keeps_its_rules_for_jobs(self) -> None:
        self.do("topic create cars", "queue create plain -t cars", "config unset group/plain share.times",
                "queue create timed -t cars",
                "config set group/timed share.delay.ms=5 share.expiry.ms=9000 share.filter=level=ERROR,Yes")
        file = self.restores()
        self.assertEqual([file["queues"][name]["settings"]["share.times"] for name in ("plain", "timed")],
                         ["off", "headers"])
        # As version 0.4.0 exports it. A queue that a person adds gets the cluster's default.
        del file["queues"]["plain"]["settings"]["share.times"]
        file["queues"]["added"] = {"topics": ["cars"]}
        self.start()
        self.converges(file)
        self.assertEqual({name: queue["settings"]["share.times"] for name, queue in self.export()["queues"].items()},
                         {"added": "headers", "plain": "off", "timed": "headers"})

    def test_offsets_of_a_queue_with_scheduled_jobs(self) -> None:  # Q13
        header = f"catamaran.deliver-at={int(time.time() * 1000) + 3_600_000}"
        self.do("topic create cars", "queue create jobs -t cars", f"produce cars --value 0 -H {header}",
                "produce cars --value 1", "queue receive jobs --num 1", "produce cars --value 2")
        file = self.export("--offsets")
        self.assertEqual((file["offsets"][0]["offset"], file["offsets"][0]["finished_jobs"]["below_offset"]), (0, 2))
        self.assertEqual(self.apply(file, "--offsets"), [])
        self.start()
        self.apply(file)
        self.do(f"produce cars --value 0 -H {header}")
        self.refuses(file, "Offset 2 is past the end of cars-0, which is 1", "--offsets", code=4)
        self.cli("produce", "cars", stdin="1\n2\n")
        self.assertEqual(self.converges(file, "--offsets"), ["change offsets of queue jobs"])
        self.assertEqual(self.cli("queue", "receive", "jobs", "--num", 1), "2\n")

    def test_offsets(self) -> None:
        self.do("topic create cars", "queue create jobs -t cars")
        self.cli("produce", "cars", stdin="1\n2\n3\n")
        self.do("queue reset jobs --to-offset 2 --yes", "group reset-offsets billing --topic cars --to-offset 3 --yes")
        self.assertNotIn("offsets", self.export())
        file = self.export("--offsets")
        self.start()
        self.refuses(file, "Offset 3 is past the end of cars-0, which is 0", "--offsets", code=4)
        self.assertNotIn("change offsets of queue jobs", self.apply(file))
        self.assertIn("without --offsets", self.said)
        self.cli("produce", "cars", stdin="1\n2\n3\n")
        self.assertEqual(len(self.converges(file, "--offsets")), 2)
        self.assertEqual(self.export("--offsets"), file)
        self.assertEqual(self.cli("queue", "receive", "jobs", "--num", 1), "3\n")
        for kind, name, words, why in (("group", "billing", "consume cars --group billing", "has members"),
                                       ("queue", "jobs", "queue receive jobs", "has workers")):
            with subprocess.Popen([brokers.CATAMARAN, "-q", *words.split()], stdout=subprocess.PIPE,
                                  env=brokers.environment(self.broker.client)) as reader:
                try:
                    assert reader.stdout
                    self.cli("produce", "cars", stdin="more")
                    reader.stdout.readline()
                    self.apply({"offsets": [{kind: name, "topic": "cars", "partition": 0, "offset": 0}]},
                               "--offsets", code=4)
                    self.assertIn(why, self.said)
                finally:
                    reader.kill()

    def test_it_stops_at_a_failure_says_what_was_done_and_resumes(self) -> None:
        # The limit leaves no room for the topics that the cluster creates for a queue.
        file: Any = {"settings": {"limits.partitions": 1}, "topics": {"cars": {}},
                     "quotas": [{"user": "ada", "producer_byte_rate": "1MB"}], "queues": {"q": {"topics": ["cars"]}}}
        self.assertEqual(self.apply(file, code=8), ["change settings", "create topic cars"])
        self.assertIn("limits.partitions", self.said)
        file["settings"]["limits.partitions"] = 1000
        self.assertEqual(self.converges(file), ["change settings", "create queue q", "create quota {user: ada}"])

    def test_more_names_than_a_page_has(self) -> None:
        names = [f"n{number}" for number in range(1001)]
        hashes = [{"mechanism": "SCRAM-SHA-256", "iterations": 4096, "salt": "cw==", "stored_key": "A" * 43 + "=",
                   "server_key": "A" * 43 + "="}]
        file = {"groups": {name: {"settings": {"consumer.session.timeout.ms": 50000}} for name in names},
                "schemas": {"subjects": {name: {"settings": {"normalize": True}} for name in names}},
                "users": {name: {"has_password": True, "password_hashes": hashes} for name in names},
                "acls": [{"principal": f"User:{name}", "effect": "allow", "operation": "describe",
                          "resource": "cluster"} for name in sorted(names)]}
        self.start("--security.admins=User:ANONYMOUS")
        self.apply(json.dumps(file), "--password-hashes")
        path = self.directory / "all.json"
        self.cli("cluster", "export", "--password-hashes", "--file", path, "-o", "json")
        exported = json.loads(path.read_text())
        self.assertEqual({section: exported[section] for section in file}, file)


class MirrorTest(Case):
    def setUp(self) -> None:
        self.directory = self.enterContext(brokers.Workspace()).directory
        self.flags = []
        [self.broker] = self.enterContext(brokers.Cluster(1, kafka=True)).brokers
        self.source = self.broker
        self.do("topic create cars -p 2")
        (self.directory / "old.toml").write_text(f"brokers = '{self.broker.kafka}'\ntls = false\n")
        self.start(f"--mirror.sources={self.directory}")

    def await_the_copy(self) -> None:
        brokers.wait_for("the copy", lambda: "cars" in self.export("--only", "topics")["topics"])

    def test_a_mirror_is_exported_and_created_again(self) -> None:
        self.assertNotIn("mirrors", self.export())
        self.assertEqual(self.export("--only", "mirrors")["mirrors"], {})
        self.do("mirror create old --topics c*,!cats --groups * --rate 1MiB --from 1970-01-01T00:00:01Z")
        self.await_the_copy()
        self.do("topic alter cars --set segment.jitter.ms=5", "queue create wash -t cars --no-dead-letters")
        file = self.export()
        self.assertEqual(file["mirrors"], {"old": {"topics": ["c*", "!cats"], "groups": ["*"], "subjects": [],
                                                   "from_ms": 1000, "bytes_per_second": 1 << 20, "copies": ["cars"]}})
        self.assertEqual(self.apply(file, "--mirrors", "--delete"), [])
        self.cli("backup", "create", self.directory / "backup")
        [saved] = (self.directory / "backup").glob("cluster-*.yaml")
        self.assertNotIn("mirrors", yaml.safe_load(saved.read_text()))

        self.start(f"--mirror.sources={self.directory}")
        self.assertEqual(self.apply(file, "--mirrors"), ["create mirror old"])
        self.assertIn("topic cars; queue wash", self.said)
        self.await_the_copy()
        self.assertEqual(self.converges(file, "--mirrors"), ["change topic cars", "create queue wash"])
        self.assertEqual(self.export(), file)

    def test_a_new_mirror_copies_all_groups_unless_it_is_told_otherwise(self) -> None:
        file: dict[str, Any] = {"mirrors": {"old": {"topics": ["none*"]}}}
        self.converges(file, "--mirrors")
        self.assertEqual(self.export()["mirrors"]["old"]["groups"], ["*"])
        self.cli("mirror", "delete", "old", code=2)
        self.do("mirror delete old --yes")
        self.do("mirror create old --topics none* --no-groups")
        self.assertEqual(self.apply(file, "--mirrors"), [])
        self.assertEqual(self.export()["mirrors"]["old"]["groups"], [])
        self.do("mirror alter old --groups g", "mirror alter old --no-groups")
        self.assertEqual(self.export()["mirrors"]["old"]["groups"], [])

    def test_a_comparison_that_leaves_records_out_is_no_success(self) -> None:
        self.do("mirror create old --topics cars")
        self.await_the_copy()
        target, self.broker = self.broker, self.source
        self.cli("produce", "cars", "--partition=0", stdin="old\n")
        brokers.wait_for("the record", lambda: brokers.run(target.client, "mirror", "verify", "old").returncode == 0)
        self.do("topic delete-records cars --partition 0 --before 1 --yes")
        done = brokers.run(target.client, "mirror", "verify", "old", "cars")
        self.assertEqual((done.returncode, done.stdout.split(b":")[0]), (8, b"Equal where compared"))

    def test_delete_keeps_the_denials_that_a_mirror_might_have_copied(self) -> None:
        def acl(effect: str, resource: str, name: str) -> dict[str, str]:
            return {"principal": "User:eve", "effect": effect, "operation": "read", "resource": resource, "name": name}

        file: dict[str, Any] = {"mirrors": {"old": {"topics": ["*"], "groups": ["g*s", "!guests"], "acls": True}}}
        self.apply(file, "--mirrors")
        self.await_the_copy()
        kept = [acl("deny", "topic", "cars"), acl("deny", "group", "garages")]
        others = [acl("allow", "topic", "cars"), acl("deny", "topic", "own"), acl("deny", "group", "guests"),
                  acl("deny", "group", "garage")]
        self.apply({"acls": kept + others})
        self.apply(file | {"acls": []}, "--mirrors", "--delete")
        self.assertIn("Kept 2 denials", self.said)
        self.assertCountEqual(self.export()["acls"], kept)

    def test_a_clean_promotion_with_yes_first_says_what_is_left_out(self) -> None:
        self.do("mirror create old --no-groups")
        self.await_the_copy()
        self.cli("mirror", "promote", "old", "--writers-stopped", code=2)  # it needs --yes
        self.cli("mirror", "promote", "old", "--yes", code=10)  # the source accepts writes
        self.assertIn("The promotion leaves this out", self.said)

    def test_only_the_flag_touches_mirrors(self) -> None:
        file: dict[str, Any] = {"topics": {}, "mirrors": {"old": {"topics": ["*"]}}}
        self.assertEqual(self.apply(file), [])
        self.assertIn("aren't applied without --mirrors", self.said)
        self.refuses({"mirrors": {"new": {"topics": ["*"]}}}, "check of its source has failed", "--mirrors", code=4)
        self.refuses({"mirrors": {"old": {"topics": ["a b"]}}}, "mirror old", "--mirrors", code=2)
        self.assertEqual(self.converges(file, "--mirrors"), ["create mirror old"])
        self.await_the_copy()
        file["mirrors"]["old"] |= {"paused": True, "bytes_per_second": "2MiB", "groups": ["g"]}
        self.assertEqual(self.converges(file, "--mirrors", "--delete"), ["change mirror old"])
        self.assertEqual(self.apply({"mirrors": {}}, "--delete"), [])
        self.refuses({"mirrors": {}}, "still follow it: cars", "--mirrors", "--delete", code=4)

        self.do("mirror promote old --force --yes")
        self.assertTrue(self.export()["mirrors"]["old"]["promoted"])
        self.assertEqual(self.apply(file, "--mirrors", "--delete"), [])
        self.assertEqual(self.converges({"mirrors": {}}, "--mirrors", "--delete"), ["delete mirror old"])
        self.assertEqual(list(self.export()["topics"]), ["cars"])


class ClosedClusterTest(Case):
    def start(self, *flags: str) -> None:
        self.authority = certificates.Authority(self.enterContext(brokers.Workspace()).directory)
        (self.directory / "password").write_text(PASSWORD)
        self.audit = self.enterContext(brokers.Workspace()).directory / "audit.log"
        super().start(*self.authority.issue("broker", names=certificates.BROKER_NAMES).flags(), "--tls.client=required",
                      "--security.login=required", "--security.permissions=enforce", f"--audit.file={self.audit}",
                      f"--security.admin_password_file={self.directory}/password")
        self.log_in("admin")

    def log_in(self, user: str, file: str = "password") -> None:
        self.flags = [f"--tls-ca={self.authority.certificate}", f"--user={user}",
                      f"--password-file={self.directory / file}"]

    def add_ada(self, *rights: tuple[str, str]) -> list[Any]:
        self.do(f"user create ada --new-password-file {self.directory}/password")
        acls = [{"principal": "User:ada", "operation": operation, "resource": resource}
                | ({} if resource == "cluster" else {"name": "*"}) for operation, resource in rights]
        self.apply({"acls": acls})
        return acls

    def test_hashes_of_passwords(self) -> None:
        self.add_ada(("all", "cluster"))
        path = self.directory / "cluster.yaml"
        path.write_text("readable")
        self.assertEqual(self.export()["users"], {"ada": {"has_password": True}})
        self.cli("cluster", "export", "--password-hashes", code=2)
        self.cli("cluster", "export", "--password-hashes", "--file", "/dev/stdout", code=2)
        self.log_in("ada")
        (self.directory / "token").write_text(self.cli("token"))
        self.cli("cluster", "export", "--password-hashes", "--file", path, code=5)
        self.assertEqual(path.read_text(), "readable")
        self.log_in("admin")
        self.cli("cluster", "export", "--password-hashes", "--file", path)
        self.assertEqual(path.stat().st_mode & 0o777, 0o600)
        brokers.wait_for("the audit log", lambda: [
            (line["principal"], line["outcome"]) for line in brokers.json_lines(self.audit.read_text())
            if line["action"] == "export_password_hashes"] == [("User:ada", "denied"), ("User:admin", "ok")])
        keys = yaml.safe_load(path.read_text())["users"]["ada"]["password_hashes"][-1]
        for key in ("stored_key", "server_key"):
            (self.directory / "key").write_text(keys[key])
            self.log_in("ada", "key")
            self.cli("whoami", code=5)

        self.start()
        self.converges(path.read_text())
        self.log_in("ada")
        self.cli("whoami", code=5)
        self.log_in("admin")
        self.assertEqual(self.converges(path.read_text(), "--password-hashes"), ["change user ada"])
        self.log_in("ada")
        self.cli("whoami")
        self.flags = [f"--tls-ca={self.authority.certificate}", f"--token-file={self.directory}/token"]
        self.cli("whoami", code=5)

    def test_an_export_that_might_lack_something_says_so(self) -> None:
        self.do("topic create cars", "topic create secret")
        acls = self.add_ada(("all", "cluster"), ("all", "topic"), ("all", "group"))
        self.log_in("ada")
        self.assertNotIn("incomplete", self.export())
        denial = {"principal": "User:*", "effect": "deny", "operation": "describe-configs", "resource": "topic",
                  "name": "secret"}
        self.apply({"acls": [*acls, denial]})
        file = self.export(code=8)
        self.assertIn("Incomplete", self.said)
        self.assertEqual(list(file["topics"]), ["cars"])
        self.assertEqual(self.converges({"queues": {"q": {"topics": ["secret"]}}}), ["create queue q"])
        self.log_in("admin")
        self.refuses(file, "what the export couldn't see", "--delete", code=2)
        self.apply({"acls": acls[1:]}, "--delete")
        self.log_in("ada")
        file = self.export(code=8)
        self.assertNotIn("users", file)
        self.assertIn("User:ada isn't allowed to read the section users.", file["incomplete"])
        self.assertEqual(self.converges("topics:\n  bikes:\n"), ["create topic bikes"])

    def test_an_export_without_the_right_to_read_mirrors_is_incomplete(self) -> None:
        self.add_ada(*((operation, resource) for operation in ("describe", "describe-configs")
                       for resource in ("cluster", "topic", "group")))
        self.log_in("ada")
        self.assertIn("section mirrors", self.export(code=8)["incomplete"][0])
        self.assertNotIn("incomplete", self.export("--no-mirrors"))

    def test_the_caller_isnt_locked_out_midway(self) -> None:
        self.do("topic create old")
        self.add_ada(("all", "cluster"), ("all", "topic"), ("all", "group"))
        self.log_in("ada")
        file = {"acls": [], "topics": {"new": {}}, "quotas": [{"user": "bob", "producer_byte_rate": 1}]}
        self.refuses(file | {"users": {}}, "Several changes might end your own access", "--delete", code=4)
        changes = self.apply(file | {"users": {"ada": {}, "bob": {"groups": ["ops"]}}}, "--delete")
        self.assertEqual(len(changes), 7)
        self.assertIn("resource: cluster", changes[-1])
        self.cli("user", "list", code=5)


if __name__ == "__main__":
    brokers.main()
