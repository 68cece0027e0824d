#!/usr/bin/env python3
"""`catamaran schema import` into a real broker, from a mock of Confluent's registry and from another broker.

schema_import_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import base64
import http.server
import json
import pathlib
import ssl
import subprocess
import sys
import threading
import unittest
import urllib.parse
from typing import Any

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "harness"))
import brokers
import certificates

GUID = "0b9e4f2c-6d1a-4c3e-9f70-5a8b2d7c1e44"
OWNER = '{ "name": "Owner", "type": "record", "fields": [] }'
CAR = '{"type":"record","name":"Car","fields":[{"name":"owner","type":"Owner"}]}'
TO_OWNER = [{"name": "Owner", "subject": "people/owner é", "version": 3}]
LIST_LENGTH_MAX = 2


class MockRegistry(http.server.ThreadingHTTPServer):
    """Cuts each list after LIST_LENGTH_MAX items."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), MockHandler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.versions: dict[tuple[str, int], dict[str, Any]] = {}
        self.documents: dict[str, Any] = {"config": {"compatibilityLevel": "BACKWARD"}}
        self.authorization: str | None = None
        self.forbidden: str | None = None  # a part of a path
        self.next_answers: list[tuple[int, bytes]] = []

    def add(self, subject: str, version: int, schema_id: int, text: str, **more: Any) -> None:
        self.versions[subject, version] = {"id": schema_id, "schema": text, **more}

    def find(self, path: list[str], query: dict[str, str]) -> Any:
        versions = {key: each for key, each in self.versions.items() if "deleted" in query or "deleted" not in each}
        page = slice(offset := int(query.get("offset", 0)), offset + LIST_LENGTH_MAX)
        match path:
            case ["subjects"]:
                return sorted({subject for subject, _ in versions})[page]
            case ["subjects", wanted, "versions"]:
                numbers = sorted(number for subject, number in versions if subject == wanted)
                return numbers[page] if numbers else None
            case ["subjects", wanted, "versions", number]:
                return versions.get((wanted, int(number)))
            case ["schemas", "ids", _] if query.get("fetchMaxId") == "true":
                return self.documents.get("ids" + query.get("subject", ""))
        return self.documents.get("/".join(path))


class MockHandler(http.server.BaseHTTPRequestHandler):
    server: MockRegistry

    def answer(self) -> tuple[int, bytes]:
        if self.server.next_answers:
            return self.server.next_answers.pop(0)
        if self.headers["Authorization"] != self.server.authorization:
            return 401, b'{"error_code":401,"message":"Who are you?"}'
        if self.server.forbidden and self.server.forbidden in self.path:
            return 403, b"{}"
        url = urllib.parse.urlsplit(self.path)
        found = self.server.find([urllib.parse.unquote(part) for part in url.path.split("/")[1:]],
                                 dict(urllib.parse.parse_qsl(url.query)))
        return (404, b"{}") if found is None else (200, json.dumps(found).encode())

    def do_GET(self) -> None:
        status, body = self.answer()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))  # Python ends TLS without the alert that marks the end
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: Any) -> None:
        pass


class SchemaImportTest(unittest.TestCase):
    def setUp(self) -> None:
        self.broker = self.enterContext(brokers.Broker())
        self.source = self.enterContext(MockRegistry())

    def serve(self) -> None:
        threading.Thread(target=self.source.serve_forever, args=[brokers.POLL_SECONDS]).start()
        self.addCleanup(self.source.shutdown)

    def cli(self, *words: brokers.Word, stdin: str = "", code: int = 0,
            broker: brokers.Broker | None = None) -> subprocess.CompletedProcess[bytes]:
        done = brokers.run((broker or self.broker).client, "schema", *words, "-o", "json", stdin=stdin.encode())
        self.assertEqual(done.returncode, code, f"{words}: {done.stdout!r} {done.stderr!r}")
        return done

    def ask(self, *words: brokers.Word, code: int = 0, broker: brokers.Broker | None = None) -> Any:
        return json.loads(self.cli(*words, code=code, broker=broker).stdout)

    def counts(self, *flags: brokers.Word, code: int = 0) -> tuple[int, ...]:
        result = self.ask("import", self.source.url, *flags, code=code)
        return tuple(result[f"versions_{kind}"] for kind in ("copied", "deleted", "present"))

    def refusal(self, *flags: brokers.Word, code: int) -> Any:
        return brokers.error_of(self.cli("import", self.source.url, *flags, code=code))

    def versions(self, subject: str) -> list[tuple[Any, ...]]:
        return [tuple(each.values()) for each in self.ask("describe", subject)["versions"]]

    def test_everything_is_copied_and_a_repetition_copies_what_is_new(self) -> None:
        self.serve()
        metadata, rules = {"properties": {"team": "fleet"}}, {"domainRules": [{"name": "r"}]}
        self.source.add("cars", 1, 7, '"int"', deleted=True)
        self.source.add("cars", 2, 5, CAR, references=TO_OWNER, guid=GUID, metadata=metadata, ruleSet=rules)
        self.source.add("cars", 10, 30, "{}", schemaType="JSON")
        self.source.add("old", 1, 7, '"int"', deleted=True)
        self.source.add("people/owner é", 3, 20, OWNER)
        self.source.add(":.test:cars", 1, 5, '"long"')
        self.source.documents |= {
            "config": {"compatibilityLevel": "FULL"}, "mode/cars": {"mode": "READONLY"}, "contexts": [".", ".idle"],
            "config/cars": {"compatibilityLevel": "NONE", "compatibilityPolicy": "LENIENT", "alias": "autos",
                            "validateNewSchemas": False}}
        self.assertEqual(self.counts("--dry-run"), (5, 2, 0))
        self.assertEqual(self.ask("list", "--deleted")["subjects"], [])
        self.assertEqual(self.ask("settings")["effective"]["compatibility"], "BACKWARD")

        warnings = self.cli("import", self.source.url + "/", "--quiet").stderr.decode()
        self.assertRegex(warnings, r"Left out: setting alias of cars.*\n.*context \.idle.*\n.*context \.test.*\n$")
        self.assertEqual(self.versions("cars"), [(1, 7, True), (2, 5, False), (10, 30, False)])
        self.assertEqual(self.versions("old"), [(1, 7, True)])
        self.assertEqual(self.ask("get", "--id", "20")["text"], OWNER)
        copy = self.ask("get", "--id", "5")
        self.assertEqual((copy["guid"], copy["references"]), (GUID, TO_OWNER))
        self.assertEqual((json.loads(copy["metadata_json"]), json.loads(copy["rule_set_json"])), (metadata, rules))
        settings = {"compatibility": "NONE", "mode": "READONLY", "normalize": None, "lenient": True,
                    "validate_new": False}
        self.assertEqual(self.ask("settings", "cars")["own"], settings)
        self.assertEqual(self.ask("settings", "old")["effective"],
                         {"compatibility": "FULL", "mode": "READWRITE", "normalize": False, "lenient": False,
                          "validate_new": True})

        self.cli("settings", "old", "--mode", "IMPORT", "--force")  # as a killed run leaves it
        self.assertEqual(self.counts(), (0, 0, 5))
        self.assertIsNone(self.ask("settings", "old")["own"]["mode"])
        self.source.versions["cars", 10]["deleted"] = True
        self.source.add("cars", 11, 7, '"int"')
        self.assertEqual(self.counts(), (1, 1, 5))
        self.assertEqual(self.versions("cars")[2:], [(10, 30, True), (11, 7, False)])
        self.assertEqual(self.ask("settings", "cars")["own"], settings)
        registered = self.cli("register", "new", "-", "--format=avro", stdin='"null"')
        self.assertGreater(json.loads(registered.stdout)["id"], 30)

    def test_an_id_or_a_version_that_is_taken_stops_all(self) -> None:
        self.serve()
        self.cli("register", "here", "-", "--format=avro", stdin='"int"')
        self.source.add("free", 1, 9, '"null"')
        self.source.add("there", 1, 1, '"long"')
        self.assertIn("Id 1 is version 1 of there in the source, but another schema here: version 1 of here.",
                      self.refusal(code=4)["message"])
        del self.source.versions["there", 1]
        self.source.add("here", 1, 2, '"long"')
        self.assertIn("has id 2, but here it has id 1", self.refusal("--dry-run", code=4)["message"])
        self.assertEqual([each["subject"] for each in self.ask("list")["subjects"]], ["here"])

    def test_a_failure_ends_the_mode_import(self) -> None:
        self.serve()
        self.source.add("cars", 1, 1, '"int"', deleted=True)
        self.source.add("cars", 2, 2, '"long"')
        self.source.add("cars", 3, 2, '"float"')  # the broker refuses a second schema with this id
        self.source.documents["mode"] = {"mode": "READONLY_OVERRIDE"}
        self.assertEqual(self.refusal(code=8)["reason"], "SCHEMA_CONFLICT")
        self.assertEqual(self.versions("cars"), [(1, 1, True), (2, 2, False)])
        self.assertEqual(self.ask("settings", "cars")["effective"]["mode"], "READWRITE")
        self.assertEqual(self.ask("settings")["own"]["last_reserved_id"], 2)
        self.source.versions["cars", 3]["id"] = 3
        self.assertEqual(self.counts(), (1, 0, 2))
        self.assertEqual(self.ask("settings", "cars")["effective"]["mode"], "READONLY_OVERRIDE")
        self.assertEqual(self.counts(), (0, 0, 3))

    def test_what_cant_be_stored_is_left_out(self) -> None:
        self.serve()
        self.source.add("people/owner é", 3, 1, '{"type":"nothing"}')
        self.source.add("cars", 1, 2, CAR, references=TO_OWNER)
        self.source.add("cycle", 1, 3, CAR, references=[{"name": "Owner", "subject": "cycle", "version": 1}])
        self.source.add("xml", 1, 4, "<a/>", schemaType="XSD")
        self.source.add("x" * 256, 1, 5, '"int"')
        self.source.add("good", 1, 6, '"long"')
        for flags in (["--dry-run"], []):
            result = self.ask("import", self.source.url, *flags, code=8)
            self.assertEqual((result["versions_copied"], len(result["left_out"])), (1, 5), result)
        self.assertEqual([each["subject"] for each in self.ask("list")["subjects"]], ["good"])

    def test_no_new_schema_gets_an_id_of_the_source(self) -> None:
        def reserved(code: int = 8) -> Any:
            result = self.ask("import", self.source.url, code=code)
            self.assertFalse(result["registry_settings_changed"])
            self.assertEqual(self.ask("settings")["own"]["last_reserved_id"], result["last_reserved_id"])
            return result["last_reserved_id"]

        self.serve()
        self.source.add("good", 1, 1, '"int"')
        self.assertEqual(self.ask("import", self.source.url, "--dry-run")["last_reserved_id"], 1)
        self.assertIsNone(self.ask("settings")["own"]["last_reserved_id"])
        self.source.documents["ids"] = {"maxId": 2}  # it was deleted permanently
        self.assertEqual(reserved(code=0), 2)
        self.source.add(":.test:cars", 1, 3, '"long"', deleted=True)
        self.assertEqual(reserved(code=0), 3)
        self.source.documents["ids:.test:"] = {"maxId": 4}
        self.assertEqual(reserved(code=0), 4)
        self.source.add("xml", 1, 5, "<a/>", schemaType="XSD")
        self.assertEqual(reserved(), 5)
        self.source.add("x" * 256, 1, 6, '"long"')
        self.assertEqual(reserved(), 6)
        self.source.add("invalid", 1, 7, '{"type":"nothing"}')
        self.assertEqual(reserved(), 7)
        self.assertIn(b"Reserved the ids up to 7,",
                      brokers.run(self.broker.client, "schema", "import", self.source.url).stdout)
        self.assertEqual(json.loads(self.cli("register", "new", "-", "--format=avro", stdin='"null"').stdout)["id"], 8)

    def test_ids_that_the_source_doesnt_tell_are_reported(self) -> None:
        self.serve()
        self.source.add("good", 1, 1, '"int"')
        self.source.add(":.test:secret", 1, 3, '"long"')
        for forbidden, code, what in (("secret", 8, "the ids of :.test:secret"),
                                      ("/schemas/", 0, "the ids that were deleted permanently")):
            self.source.forbidden = forbidden
            self.assertEqual(self.ask("import", self.source.url, code=code)["left_out"][0]["what"], what)
        self.assertEqual(self.versions("good"), [(1, 1, False)])

    def test_an_old_schema_is_copied_and_its_records_are_read(self) -> None:
        self.serve()
        self.source.add("stock-value", 1, 1, json.dumps({"type": "record", "name": "Row", "namespace": "shop-eu",
                                                         "fields": [{"name": "a", "type": "string", "default": None}]}))
        self.assertEqual([self.counts("--dry-run"), self.counts()], [(1, 0, 0)] * 2)
        brokers.run(self.broker.client, "topic", "create", "stock")
        brokers.run(self.broker.client, "produce", "stock", "--value-file=-", stdin=b"\0\0\0\0\1\6tea")
        self.assertEqual(brokers.run(self.broker.client, "consume", "stock", "--offset=start:end").stdout,
                         b'{"a":"tea"}\n')

    def test_tls_and_logins(self) -> None:
        identity = certificates.Authority(self.broker.directory).issue("registry", ["IP:127.0.0.1"])
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(identity.certificate, identity.key)
        self.source.socket = context.wrap_socket(self.source.socket, server_side=True)
        self.source.url = self.source.url.replace("http", "https")
        self.serve()
        self.source.add("cars", 1, 1, '"int"')
        secret = self.broker.directory / "secret"
        secret.write_text("s3:cret\n")
        self.source.authorization = "Basic " + base64.b64encode(b"ada:s3:cret").decode()
        self.assertEqual(self.refusal(code=5)["reason"], "TLS_FAILED")
        trusting = ("--source-ca", identity.ca)
        self.assertIn("Who are you?", self.refusal(*trusting, code=5)["message"])
        self.assertEqual(self.refusal(*trusting, "--source-user=ada", code=2)["reason"], "PASSWORD_NEEDED")
        self.assertEqual(self.counts(*trusting, "--source-user=ada", "--source-password-file", secret), (1, 0, 0))
        self.source.authorization = "Bearer s3:cret"
        self.assertEqual(self.counts(*trusting, "--source-token-file", secret), (0, 0, 1))
        refused = self.cli("import", self.source.url.replace("//", "//ada:s3cret@"), code=2)
        self.assertNotIn(b"s3cret", refused.stderr)

    def test_a_source_that_misbehaves(self) -> None:
        self.assertEqual(self.refusal("--timeout=1s", code=7)["reason"], "DEADLINE_EXCEEDED")
        self.source.socket.accept()[0].close()
        self.serve()
        for answer, reason in (((200, b"<html>"), "SOURCE_INVALID"), ((404, b""), "SOURCE_INVALID"),
                               ((302, b""), "SOURCE_FAILED"), ((200, b" " * (2**24 + 1)), "SOURCE_TOO_LARGE")):
            self.source.next_answers = [answer]
            self.assertEqual(self.refusal(code=1)["reason"], reason)
        self.source.next_answers = [(429, b""), (503, b"")]
        self.assertEqual(self.counts(), (0, 0, 0))

    def test_another_catamaran_is_copied(self) -> None:
        address = self.broker.reserve_address()
        other = self.enterContext(brokers.Broker(f"--listen.schemas={address}"))
        for subject, text, flags in (
            ("a/owner", 'syntax = "proto3"; message Owner {}', ["--format=protobuf"]),
            ("a/car", 'syntax = "proto3"; import "o.proto"; message Car { Owner owner = 1; }',
             ["--format=protobuf", "--reference=o.proto=a/owner"]),
            ("numbers", '"int"', ["--format=avro"]),
            ("numbers", '"long"', ["--format=avro"]),
        ):
            self.cli("register", subject, "-", *flags, stdin=text, broker=other)
        self.cli("delete", "numbers", "--version=1", "--yes", broker=other)
        self.cli("settings", "numbers", "--compatibility=FULL", "--normalize", "--lenient", broker=other)
        self.assertEqual(self.ask("import", f"http://{address}")["left_out"], [])
        for question in (["list"], ["describe", "numbers"], ["settings", "numbers"], ["settings", "a/car"],
                         *(["get", f"--id={number}"] for number in range(1, 5))):
            self.assertEqual(self.ask(*question), self.ask(*question, broker=other), question)


if __name__ == "__main__":
    brokers.main()
