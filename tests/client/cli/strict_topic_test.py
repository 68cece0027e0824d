#!/usr/bin/env python3
"""A topic with schema.validation.value=strict, against a real broker.

strict_topic_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import json
import pathlib
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "harness"))
import brokers

CAR = {"type": "object", "properties": {"seats": {"type": "integer", "maximum": 9}}, "additionalProperties": False}
MISTYPED = json.dumps(CAR | {"requried": ["seats"]})


class StrictTopicTest(unittest.TestCase):
    def setUp(self) -> None:
        self.broker = self.enterContext(brokers.Broker())
        self.errors("topic create cars -p 1 -c schema.validation.value=full")

    def errors(self, line: str, stdin: str = "", code: int = 0) -> str:
        done = brokers.run(self.broker.client, *line.split(), stdin=stdin.encode())
        self.assertEqual(done.returncode, code, f"{line}: {done.stdout!r} {done.stderr!r}")
        return " ".join(done.stderr.decode().split())

    def test_it_is_recommended_and_then_refuses_records_and_schemas(self) -> None:
        self.errors("schema register cars-value - --format json", json.dumps(CAR))
        self.assertIn("only checked", self.errors("produce cars --value-subject cars-value", '{"seats":10}'))
        advice = "topic alter cars --config schema.validation.value=strict"
        self.assertIn(advice, self.errors("topic describe cars"))
        self.errors(advice)
        self.assertNotIn("strict", self.errors("topic describe cars"))
        self.assertNotIn("warning", self.errors("produce cars --value-subject cars-value", '{"seats":9}'))
        self.assertIn("The field seats doesn't fit the schema's maximum.",
                      self.errors("produce cars --value-subject cars-value", '{"seats":10}', code=2))
        for command in ("check", "register"):
            self.assertIn("has schema.validation.value=strict. Records can't be validated with the keyword "
                          '"requried"', self.errors(f"schema {command} cars-value - --format json", MISTYPED, code=2))
        self.errors("schema register cars-key - --format json", MISTYPED)

    def test_an_earlier_schema_that_cant_be_validated_lets_no_record_pass(self) -> None:
        self.errors("schema register cars-value - --format json", MISTYPED)
        self.errors("schema register cars-value - --format json", json.dumps(CAR))
        self.assertIn("strict would refuse all records with version 1 of", self.errors("topic describe cars"))
        setting = "schema.validation.value=strict"
        for line in (f"topic alter cars -c {setting} --dry-run", f"config set topic/cars {setting}",
                     "topic describe cars"):
            self.assertIn("refuses all records with version 1 of cars-value", self.errors(line))
        self.assertIn("can't be checked with schema 1. Records can't be validated with the keyword \"requried\"",
                      self.errors("produce cars --value-schema-id 1", '{"seats":1}', code=2))

    def test_advice_says_when_it_hasnt_seen_all_versions(self) -> None:
        for seats in range(51):
            schema = CAR | {"properties": {"seats": {"type": "integer", "maximum": seats}}}
            self.errors("schema register cars-value - --format json", json.dumps(schema))
        self.assertIn("only 50 versions", self.errors("topic describe cars"))

    def test_a_comment_doesnt_make_a_schema_one_of_avro(self) -> None:
        self.assertNotIn("AVRO", self.errors("schema register a - --format json", '// a\n{"type":"string"}', code=2))

    def test_it_isnt_recommended_for_avro(self) -> None:
        self.errors("schema register cars-value - --format avro", '"string"')
        self.assertNotIn("strict", self.errors("topic describe cars"))


if __name__ == "__main__":
    brokers.main()
