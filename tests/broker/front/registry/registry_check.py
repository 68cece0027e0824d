#!/usr/bin/env python3
"""Confluent's REST API on listen.schemas, and records with schemas on listen.console."""

import base64
import concurrent.futures
import contextlib
import hashlib
import http.client
import json
import pathlib
import sys
import time
import unittest
import urllib.parse
import uuid
from unittest import mock

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "web"))
from web_client import Answer, Web, basic, brokers

PASSWORD = "pencil sharpener"
PLATE = {"name": "plate", "type": "string"}
COLOR = {"name": "color", "type": "string", "default": "red"}


def record(name, *fields):
    return json.dumps({"type": "record", "name": name, "fields": fields}, indent=1)


class Registry:
    def __init__(self, broker, headers=None):
        self.address = broker.schemas
        self.headers = headers or {}

    def send(self, method, path, body=None, headers=None):
        with contextlib.closing(http.client.HTTPConnection(self.address, timeout=brokers.WAIT_SECONDS_MAX)) as web:
            web.request(method, path, body if body is None or isinstance(body, bytes) else json.dumps(body),
                        {**self.headers, **(headers or {})})
            response = web.getresponse()
            return Answer(response.status, response.headers, response.read())

    def __call__(self, request, **body):
        """Returns the answer, or the code of its error."""
        answer = self.send(*request.split(), body or None)
        assert answer.headers["Content-Type"] == "application/vnd.schemaregistry.v1+json", answer
        self.ignored = answer.headers.get("Warning", "").rpartition(": ")[2].strip('"')
        if answer.status == 200:
            return answer.json()
        self.message = answer.json()["message"]
        assert str(answer.json()["error_code"]).startswith(str(answer.status)), answer
        return answer.json()["error_code"]

    def register(self, subject, schema, **body):
        answer = self(f"POST /subjects/{subject}/versions", schema=schema, **body)
        assert isinstance(answer, dict), self.message
        return answer["id"]


class Routes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.broker = cls.enterClassContext(brokers.Broker(console=True, schemas=True))
        cls.ask = Registry(cls.broker)
        cls.web = Web(cls.broker)

    def test_a_schema_is_found_by_all_its_names(self):
        first = self.ask("POST /subjects/found/versions", schema=record("Found", PLATE))
        text = '{"type":"record","name":"Found","fields":[{"name":"plate","type":"string"}]}'
        self.assertEqual(first["guid"], str(uuid.UUID(bytes=hashlib.md5(text.encode()).digest())))
        self.assertEqual(self.ask.register(":.:found-too", text), first["id"])
        schema = {"id": first["id"], "guid": first["guid"], "schemaType": "AVRO", "schema": text}
        version = {**schema, "subject": "found", "version": 1, "ts": first["ts"]}
        self.assertAlmostEqual(first["ts"] / 1000, time.time(), delta=3600)
        for path, expected in {
                f"schemas/ids/{first['id']}": schema,
                f"schemas/ids/{first['id']}?fetchMaxId=false&subject=found": version,
                f"schemas/ids/{first['id']}?subject=:.:found": version,
                f"schemas/ids/{first['id']}?subject=other": schema,
                f"schemas/ids/{first['id']}?subject={'x' * 300}%ff": schema,
                f"schemas/ids/{first['id']}?subject=": schema,
                f"schemas/ids/{first['id']}?subject=:.other:found": 42208,
                f"schemas/ids/{first['id']}/subjects?subject=other&limit=0": ["found", "found-too"],
                f"schemas/guids/{first['guid']}": schema,
                f"schemas/guids/{first['guid']}/ids": [{"context": ".", "id": first["id"]}],
                f"schemas/ids/{first['id']}/schema": json.loads(text),
                f"schemas/ids/{first['id']}/subjects": ["found", "found-too"],
                f"schemas/ids/{first['id']}/versions?limit=1": [{"subject": "found", "version": 1}],
                "subjects?subjectPrefix=found&offset=1": ["found-too"],
                "schemas?subjectPrefix=found&limit=1": [version],
                "subjects/found/versions": [1],
                "subjects/found/versions/latest": version,
                "contexts/./subjects/found/versions/-1/": version,
                "subjects/found/versions/1/schema": json.loads(text),
                "schemas/types": ["AVRO", "JSON", "PROTOBUF"],
                "contexts": ["."],
                "contexts?offset=0&limit=-1&contextPrefix=.": ["."],
                "contexts?offset=1": [],
                "contexts?contextPrefix=.other": [],
                "contexts?limit=many": 400,
                "subjects?deleted=true&deleted=false": 400,
                "subjects/none/versions": 40401,
                "subjects/found/versions/2": 40402,
                "subjects/found/versions/0": 42202,
                "schemas/ids/999999": 40403,
                "schemas/ids/x": 40403,
                "associations/resources/-/cars?associationType=key&associationType=value": 404}.items():
            self.assertEqual((self.ask(f"GET /{path}"), self.ask.ignored), (expected, ""), path)
        self.assertEqual(self.ask("POST /subjects/found", schema=text), version)
        self.assertEqual(self.ask("POST /subjects/found", schema='"int"'), 40403)

    def test_each_level_compares_in_its_direction(self):
        required = {"name": "color", "type": "string"}
        # The verdicts on a new required field, on a removed one, and on a change that only version 1 notices.
        for level, expected in {"NONE": "+++", "BACKWARD": "-++", "FORWARD": "+-+", "FULL": "--+",
                                "BACKWARD_TRANSITIVE": "-+-", "FORWARD_TRANSITIVE": "+-+",
                                "FULL_TRANSITIVE": "---"}.items():
            self.ask.register(level, record("Car", PLATE))
            self.ask.register(level, record("Car", PLATE, COLOR))
            self.assertEqual(self.ask(f"PUT /config/{level}", compatibility=level.lower()), {"compatibility": level})
            changes = [record("Car", PLATE, COLOR, {**PLATE, "name": "vin"}), record("Car", COLOR),
                       record("Car", PLATE, required)]
            verdicts = [self.ask(f"POST /compatibility/subjects/{level}/versions", schema=each) for each in changes]
            self.assertEqual("".join("-+"[each["is_compatible"]] for each in verdicts), expected, level)

    def test_a_refusal_names_the_field_the_rule_and_a_way_out(self):
        self.ask.register("refused", record("Car", PLATE))
        change = record("Car", PLATE, {"name": "seats", "type": "int"})
        self.assertEqual(self.ask("POST /subjects/refused/versions", schema=change), 40901)
        self.assertRegex(self.ask.message, "BACKWARD. READER_FIELD_MISSING_DEFAULT_VALUE at .*seats.*default")
        verdict = self.ask("POST /compatibility/subjects/refused/versions/1?verbose=true", schema=change)
        self.assertIn("seats", verdict["messages"][0])
        self.assertEqual(self.ask("POST /subjects/refused/versions", schema="{}", schemaType="JSON"), 40901)

    def test_changes_at_the_same_time_are_checked_against_each_other(self):
        self.ask.register("race", record("Car", PLATE))
        changes = [record("Car", PLATE, {"name": "extra", "type": kind, "default": default})
                   for kind, default in (("int", 0), ("string", ""), ("boolean", False), ("null", None))]
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            answers = list(pool.map(lambda text: self.ask("POST /subjects/race/versions", schema=text), changes))
        self.assertEqual(answers.count(40901), 3, answers)

    def test_deletion_has_two_steps_and_respects_references(self):
        money = self.ask.register("money", record("Money", PLATE))
        references = [{"name": "Money", "subject": "money", "version": 1}]
        text = record("Order", {"name": "price", "type": "Money"})
        self.assertEqual(self.ask("POST /subjects/order/versions", schema=text), 42201)
        order = self.ask.register("order", text, references=[{**references[0], "version": -1}])
        for request, expected in [
                ("GET /subjects/money/versions/1/referencedby", [order]),
                ("DELETE /subjects/money", 42206),
                ("DELETE /subjects/order?permanent=true", 40405),
                ("DELETE /subjects/order/versions/1?permanent=true", 40407),
                ("DELETE /subjects/order/versions/latest", 1),
                ("DELETE /subjects/order/versions/1", 40406),
                ("DELETE /subjects/order", 40404),
                ("GET /subjects?subjectPrefix=order", []),
                ("GET /subjects?subjectPrefix=order&deletedOnly=true", ["order"]),
                ("GET /subjects?subjectPrefix=order&deleted=False&deleted_only=True", ["order"]),
                ("GET /schemas?subjectPrefix=money&deletedOnly=true", []),
                ("GET /subjects/order/versions?deleted=True", [1]),
                ("GET /subjects/order/versions?deletedAsNegative=true", [-1]),
                ("GET /subjects/money/versions?deletedAsNegative=true", [1]),
                ("DELETE /subjects/money", [1]),
                ("DELETE /subjects/money?permanent=true", 42206)]:
            self.assertEqual(self.ask(request), expected, request)
        self.assertEqual(self.ask(f"GET /schemas/ids/{order}")["references"], references)
        for subject, gone in (("order", order), ("money", money)):
            self.assertEqual(self.ask(f"DELETE /subjects/{subject}?permanent=true"), [1])
            self.assertEqual(self.ask(f"GET /schemas/ids/{gone}"), 40403)

    def test_settings_and_modes(self):
        for request, body, expected in [
                ("GET /config", {}, {"compatibilityLevel": "BACKWARD"}),
                ("GET /config/set", {}, 40408),
                ("GET /config/set?defaultToGlobal=true", {}, {"compatibilityLevel": "BACKWARD"}),
                ("PUT /config/set", {"compatibility": "SIDEWAYS"}, 42203),
                ("PUT /config/set", {"alias": "other"}, 42203),
                ("PUT /config/set", {"compatibility": "FULL", "alias": None}, {"compatibility": "FULL"}),
                ("DELETE /config/set", {}, {"compatibilityLevel": "FULL"}),
                ("DELETE /config/set", {}, 40401),
                ("GET /mode", {}, {"mode": "READWRITE"}),
                ("GET /mode/set", {}, 40409),
                ("PUT /mode/set", {"mode": "UPSIDE_DOWN"}, 42204),
                ("PUT /mode/set", {"mode": "READONLY"}, {"mode": "READONLY"}),
                ("POST /subjects/set/versions", {"schema": '"int"'}, 42205),
                ("PUT /mode/set", {"mode": "IMPORT"}, {"mode": "IMPORT"})]:
            self.assertEqual(self.ask(request, **body), expected, request)
        copy = {"id": 5000, "version": 7, "guid": str(uuid.UUID(int=7)), "schema": '{ "type": "long" }',
                "metadata": {"properties": {"owner": "a b"}}, "ruleSet": {"domainRules": []}}
        self.assertEqual(self.ask.register("set", **copy), 5000)
        self.assertEqual(self.ask("DELETE /subjects/set/versions/7"), 7)
        self.assertEqual(self.ask.register("set", **copy), 5000)
        self.assertEqual(self.ask("DELETE /mode/set"), {"mode": "IMPORT"})
        self.assertEqual(self.ask("GET /subjects/set/versions/7"),
                         {**copy, "subject": "set", "schemaType": "AVRO", "ts": mock.ANY})
        self.assertGreater(self.ask.register("set", '"double"'), 5000)
        self.assertEqual(self.ask("GET /subjects/set/metadata?key=owner&value=a+b")["version"], 7)
        self.assertEqual(self.ask("GET /subjects/set/metadata?key=owner&value=a+b&key=team&value=c"), 40403)

    def test_null_removes_a_setting_and_false_is_a_value(self):
        both = {"compatibility": "FULL", "normalize": True}
        off = {"validateNewSchemas": False, "validateFields": False, "validateRules": False}
        flawed = {"schema": record("Car", {**PLATE, "default": 7})}
        for request, body, expected in [
                ("PUT /config/null", both, both),
                ("PUT /mode/null", {"mode": "READWRITE"}, {"mode": "READWRITE"}),
                ("PUT /config/null", {"compatibility": None}, {}),
                ("GET /config/null", {}, {"compatibilityLevel": "BACKWARD", "normalize": True}),
                ("PUT /config/null", {"normalize": None}, {}),
                ("GET /config/null", {}, 40408),
                ("DELETE /mode?recursive=true", {}, 42205),
                ("PUT /mode/null", {"mood": "READONLY"}, 42204),
                ("GET /mode/null", {}, {"mode": "READWRITE"}),
                ("PUT /mode/null?force=false", {"mode": None}, {"mode": None}),
                ("GET /mode/null", {}, 40409),
                ("PUT /config/null", {"validateFields": True}, 42203),
                ("PUT /config/null", off, off),
                ("GET /config/null", {}, {"compatibilityLevel": "BACKWARD", "validateNewSchemas": False}),
                ("POST /compatibility/subjects/null/versions", flawed, {"is_compatible": True}),
                ("PUT /config/null", {"validateNewSchemas": True}, {"validateNewSchemas": True}),
                ("POST /compatibility/subjects/null/versions", flawed, 42201)]:
            self.assertEqual((self.ask(request, **body), self.ask.ignored), (expected, ""), request)

    def test_a_verbose_check_calls_an_invalid_schema_incompatible(self):
        for body in ({"schema": "{"}, {"schema": ""}, {"schema": '"int"', "schemaType": "XML"}):
            path = "POST /compatibility/subjects/invalid/versions/latest?normalize=false"
            self.assertEqual(self.ask(f"{path}&verbose=false", **body), 42201)
            self.assertEqual(self.ask(f"{path}&verbose=true", **body),
                             {"is_compatible": False, "messages": [self.ask.message]})

    def test_parameters_choose_what_is_shown(self):
        part = self.ask.register("shown-part", record("Part", PLATE))
        whole = {"schema": record("Whole", {"name": "part", "type": "Part"}),
                 "references": [{"name": "Part", "subject": "shown-part", "version": 1}],
                 "ruleSet": {"domainRules": [{"name": "check", "type": "CEL"}]}}
        last = self.ask.register("shown-whole", **whole)
        self.assertEqual(self.ask(f"GET /schemas/ids/{part}?fetchMaxId=true")["maxId"], last)
        for request, body in ((f"GET /schemas/ids/{last}", {}), ("GET /subjects/shown-whole/versions/1", {}),
                              ("POST /subjects/shown-whole", whole)):
            self.assertNotIn("plate", self.ask(request, **body)["schema"])
            self.assertIn("plate", self.ask(f"{request}?format=resolved", **body)["schema"])
        for rule, expected in (("CEL", [last]), ("ENCRYPT", []), ("", [part, last])):
            listed = self.ask(f"GET /schemas?subjectPrefix=shown-&aliases=true&ruleType={rule}")
            self.assertEqual(([each["id"] for each in listed], self.ask.ignored), (expected, ""))
        self.ask("DELETE /subjects/shown-whole")
        self.assertEqual(self.ask(f"GET /schemas/ids/{last}?subject=shown-whole")["version"], 1)

    def test_what_is_not_supported_is_refused_where_it_matters(self):
        plain = self.ask.register("plain", record("Plain", PLATE))
        tagged = self.ask.register("tagged", record("Tagged", {**PLATE, "confluent:tags": ["PII"]}))
        proto = self.ask.register("proto", 'syntax = "proto3"; message A {}', schemaType="PROTOBUF")
        for query in ("findTags=PII&findTags=*", "format=ignore_extensions", "referenceFormat=qualified"):
            self.assertEqual((self.ask(f"GET /schemas/ids/{plain}?{query}")["id"], self.ask.ignored), (plain, ""))
        same = {"schema": record("Plain", PLATE)}
        for request, body, code, name in [
                (f"GET /schemas/ids/{tagged}?findTags=PII", {}, 42205, "findTags"),
                (f"GET /schemas/ids/{proto}?format=ignore_extensions", {}, 42205, "ignore_extensions"),
                ("GET /subjects/plain/versions/1?format=logical", {}, 42205, "logical"),
                ("POST /subjects/plain/versions?force=true", {"schema": '"int"'}, 40901, "force"),
                ("POST /subjects/plain/versions", {**same, "schemaTagsToAdd": [{}]}, 42205, "schemaTagsToAdd"),
                ("POST /subjects/plain/versions", {**same, "propagateSchemaTags": True}, 42205, "propagate")]:
            self.assertEqual(self.ask(request, **body), code, request)
            self.assertIn(name, self.ask.message)
        self.assertEqual(self.ask.register("plain", **same, schemaTagsToAdd=[], propagateSchemaTags=False), plain)

    def test_a_warning_names_what_was_ignored(self):
        same = {"schema": '"float"'}
        for request, body, ignored in [
                ("POST /subjects/warned/versions?normalize=False&force=false", {**same, "id": -1, "other": None}, ""),
                ("POST /subjects/warned/versions?force=true", {**same, "refs": []}, "force, refs"),
                ("POST /subjects/warned?normalise=true", {**same, "version": 9}, "normalise, version"),
                ("GET /subjects/warned/versions/1?format=short&deleted=1&limit=1", {}, "deleted, format, limit"),
                ("GET /subjects?a%0d%0a%22", {}, "a%0D%0A%22"),
                ("GET /subjects?" + "&".join("abcdefghijkl"), {}, ", ".join("abcdefghij")),
                ("PUT /config/warned?force=true", {"normalise": False}, "force, normalise")]:
            self.assertNotIsInstance(self.ask(request, **body), int, request)
            self.assertEqual(self.ask.ignored, ignored, request)

    def test_the_server_names_its_cluster_and_its_version(self):
        cluster = self.web.call("ClusterService/GetClusterInfo")
        kafka_id = base64.urlsafe_b64encode(uuid.UUID(cluster["cluster_id"]).bytes).decode().rstrip("=")
        self.assertEqual(self.ask("GET /v1/metadata/id")["scope"]["clusters"],
                         {"kafka-cluster": kafka_id, "schema-registry-cluster": "schema-registry"})
        self.assertEqual(self.ask("GET /v1/metadata/version")["version"], cluster["version"])

    def test_only_normalization_ignores_the_order(self):
        one, other = '{"type":"object","title":"a"}', '{"title":"a","type":"object"}'
        first = self.ask.register("normal", one, schemaType="JSON")
        self.assertEqual(self.ask("POST /subjects/normal", schema=other, schemaType="JSON"), 40403)
        self.assertEqual(self.ask("POST /subjects/normal?normalize=true", schema=other, schemaType="JSON")["id"], first)
        self.ask("PUT /config/normal", normalize=True)
        self.assertEqual(self.ask.register("normal", other, schemaType="JSON"), first)

    def test_names_stay_text_and_bad_input_is_refused(self):
        name = 'a/b+c "<ü>"'
        self.ask.register(urllib.parse.quote(name, safe="+"), '"int"')
        self.assertIn(name, self.ask("GET /subjects"))
        for subject in ("%ff", "a%00", "x" * 256, ":.other:s"):
            self.assertEqual(self.ask(f"GET /subjects/{subject}/versions"), 42208)
        for body, code in [({"schema": "{"}, 42201), ({"schema": {"type": "int"}}, 42201),
                           ({"schema": '"int"', "schemaType": "XML"}, 42201), ({"schema": "[" * 100_000}, 42201),
                           ({"schema": '"int"', "references": [7]}, 42201), ({"schema": '"int"', "metadata": 7}, 42201),
                           ({"schema": '"int"' + " " * 300_000}, 42209), ({"schema": '"int"', "id": "x"}, 400)]:
            self.assertEqual(self.ask("POST /subjects/bad/versions", **body), code, str(body)[:80])
        self.assertEqual(self.ask.send("POST", "/subjects/bad/versions", b"schema=int").status, 400)
        page = self.ask.send("POST", "/subjects/bad/versions", {"schema": '"int"'}, {"Origin": "http://example.org"})
        self.assertEqual(page.status, 403)
        self.assertEqual(self.ask("GET /subjects/bad/versions"), 40401)

    def test_a_list_is_longer_than_a_page(self):
        for number in range(12):
            self.ask.register(f"long-{number:02}", json.dumps({"title": "x" * 250_000}), schemaType="JSON")
        listed = self.ask("GET /schemas?subjectPrefix=long-")
        self.assertEqual([each["subject"] for each in listed], [f"long-{number:02}" for number in range(12)])

    def test_records_are_encoded_decoded_and_searched(self):
        self.web.call("TopicService/CreateTopic", name="cars", configs={"schema.validation.value": "full"})
        schema_id = self.ask.register("cars-value", record("Car", PLATE, COLOR))
        path = "/api/topics/cars/records"
        cars = [{"value": {"plate": "TX"}}, {"value": {"plate": "NY", "color": "blue"}}, {"key": "k", "value": None}]
        self.assertEqual(self.web.ask(path, cars).refusal(), (400, "INVALID_RECORD"))
        brokers.wait_for("the refusal in the log", lambda: "Topic 'cars' has schema.validation" in self.broker.log())
        wrong = self.web.ask(f"{path}?value_subject=cars-value", [cars[0], {"value": {"plate": 7}}])
        self.assertRegex(wrong.json()["message"], "^Record 2 .*plate")
        for query in ("key_subject=none", "value_message=M", "value_subject=cars-value&value_schema_id=1"):
            self.assertIn(self.web.ask(f"{path}?{query}", cars).status, (400, 404))
        self.assertEqual(self.web.ask(f"{path}?value_subject=cars-value", cars).status, 200)
        found = self.web.ask(f"{path}?where=color=red").lines()
        self.assertEqual([(each["value_schema_id"], each["value_decoded"]) for each in found],
                         [(schema_id, '{"plate":"TX","color":"red"}')])
        self.assertEqual(self.web.ask(f"{path}?format=value&filter=blue").body, b'{"plate":"NY","color":"blue"}\n')
        self.assertEqual(self.web.ask(path, found).status, 200)
        first, *_, copy = self.web.ask(f"{path}?decode=false").lines()
        self.assertNotIn("value_decoded", first)
        self.assertEqual({**first, "offset": 3}, copy)

    def test_a_key_is_found_as_people_write_it_and_a_broken_value_says_why(self):
        self.web.call("TopicService/CreateTopic", name="keys")
        text, car = self.ask.register("keys-key", '"string"'), self.ask.register("keys-value", record("Car", PLATE))
        self.ask.register("keys-Car", record("Car", PLATE))  # so that it also fits the keys
        path = "/api/topics/keys/records"
        broken = base64.b64encode(b"\0" + car.to_bytes(4, "big") + b"\x7e").decode()
        for schema_id, key, asked in ((text, '"k1"', "k1"), (car, '{"plate":"TX"}', '{"plate":+"TX"}')):
            self.web.ask(f"{path}?key_schema_id={schema_id}", {"key": key, "value_base64": broken})
            [found] = self.web.ask(f"{path}?key={asked}").lines()
            self.assertEqual((found["key_decoded"], found["value_schema_id"]), (key, car))
            self.assertIn("plate", found["value_decode_error"])

    def test_the_nearest_reference_of_a_name_wins_in_any_order(self):
        def reference(name, version):
            return {"name": name, "subject": name.lower(), "version": version}

        self.ask.register("address", record("Address", PLATE))
        self.ask.register("address", record("Address", PLATE, COLOR))
        self.ask.register("customer", record("Customer", {"name": "home", "type": "Address"}),
                          references=[reference("Address", 1)])
        self.web.call("TopicService/CreateTopic", name="bills")
        bill = self.ask.register("bills-value", record("Bill", {"name": "to", "type": "Address"}),
                                 references=[reference("Customer", 1), reference("Address", 2)])
        self.web.ask(f"/api/topics/bills/records?value_schema_id={bill}", {"value": {"to": {"plate": "TX"}}})
        self.assertEqual(self.web.ask("/api/topics/bills/records?format=value").json()["to"]["color"], "red")

    def test_a_schema_of_another_format_gets_a_hint(self):
        for text, name in (("message A {}", "PROTOBUF"), ('{"type": "object", "properties": {}}', "JSON")):
            self.assertEqual(self.ask("POST /subjects/hint/versions", schema=text), 42201)
            self.assertIn(f"seems to have the format {name}", self.ask.message)


class Rights(unittest.TestCase):
    def test_a_subject_has_the_rights_of_its_topic(self):
        directory = self.enterContext(brokers.Workspace()).directory
        (directory / "password").write_text(PASSWORD)
        broker = self.enterContext(brokers.Broker(
            "--security.login=optional", "--security.permissions=enforce", f"--audit.file={directory}/audit",
            f"--security.admin_password_file={directory}/password", console=True, schemas=True))
        web, admin = Web(broker, basic("admin", PASSWORD)), Registry(broker, basic("admin", PASSWORD))
        web.call("TopicService/CreateTopic", name="cars")
        web.call("SecurityService/UpdateUser", name="ada", password=PASSWORD)
        web.call("SecurityService/CreateAcls", acls=[
            {"resource": "ACL_RESOURCE_TOPIC", "name": "cars", "principal": "User:ada", "operation": operation}
            for operation in ("ACL_OPERATION_READ", "ACL_OPERATION_WRITE")])
        secret = admin.register("salaries-value", record("Salary", PLATE))
        money = admin.register("money", record("Money", PLATE))
        car = {"schema": record("Car", {"name": "price", "type": "Money"}),
               "references": [{"name": "Money", "subject": "money", "version": 1}]}
        ada = Registry(broker, basic("ada", PASSWORD))
        self.assertEqual(ada("POST /subjects/cars-value/versions", **car), 40301)
        admin.register("cars-value", **car)
        self.assertEqual(ada("GET /subjects"), ["cars-value"])
        self.assertEqual(ada("GET /subjects/money/versions/1")["id"], money)
        self.assertEqual(ada("POST /subjects/money", schema=record("Money", PLATE))["id"], money)
        self.assertEqual(ada(f"GET /schemas/ids/{money}/subjects"), [])
        ada.register("cars-key", '"string"')
        self.assertEqual(ada("POST /subjects/cars-key/versions", schema='"bytes"', id=77), 40301)
        for request in ("GET /subjects/money/versions", "GET /subjects/salaries-value/versions/1",
                        "GET /subjects/none-value/versions/1", "DELETE /subjects/cars-key", "DELETE /config",
                        f"GET /schemas/ids/{secret}"):
            self.assertEqual(ada(request), 40301, request)
        self.assertNotIn("salaries", ada.message)
        guess = Registry(broker, basic("ada", "guessed wrong")).send("GET", "/subjects")
        self.assertEqual((guess.status, guess.headers["WWW-Authenticate"][:5]), (401, "Basic"))

        web.ask(f"/api/topics/cars/records?value_schema_id={secret}", {"value": {"plate": "TX"}})
        for user, sees in (("admin", True), ("ada", False)):
            [seen] = Web(broker, basic(user, PASSWORD)).ask("/api/topics/cars/records?decode=all").lines()
            self.assertEqual("value_decoded" in seen, sees)
        brokers.wait_for("the audit log", lambda: any(
            (event["action"], event["principal"]) == ("register_schema", "User:ada")
            for event in brokers.json_lines((directory / "audit").read_text())))


if __name__ == "__main__":
    brokers.main()
