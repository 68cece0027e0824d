#!/usr/bin/env python3
"""`catamaran schema`, and `produce` and `consume` with schemas, against a real broker.

schemas_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import json
import pathlib
import subprocess
import sys
import unittest
import uuid
from typing import Any, ClassVar

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "harness"))
import brokers

PLATE = {"name": "plate", "type": "string"}
SEATS = {"name": "seats", "type": "int"}
OWNER_PROTO = 'syntax = "proto3"; message Owner { string name = 1; }'
CAR_PROTO = """syntax = "proto3"; import "owner.proto";
message Car { Owner owner = 1; } message Bike { int32 gears = 1; }"""


def car(*fields: Any) -> str:
    return json.dumps({"type": "record", "name": "Car", "fields": fields})


def prefix(schema_id: int) -> bytes:
    return b"\0" + schema_id.to_bytes(4, "big")


class SchemasTest(unittest.TestCase):
    broker: ClassVar[brokers.Broker]

    @classmethod
    def setUpClass(cls) -> None:
        cls.broker = cls.enterClassContext(brokers.Broker())

    def cli(self, line: str, *more: str, stdin: str = "", code: int = 0) -> subprocess.CompletedProcess[bytes]:
        done = brokers.run(self.broker.client, *line.split(), *more, stdin=stdin.encode())
        self.assertEqual(done.returncode, code, f"{line}: {done.stdout!r} {done.stderr!r}")
        return done

    def out(self, line: str, *more: str, stdin: str = "", code: int = 0) -> str:
        return self.cli(line, *more, stdin=stdin, code=code).stdout.decode()

    def ask(self, line: str, stdin: str = "", code: int = 0) -> Any:
        return json.loads(self.out(line + " -o json", stdin=stdin, code=code))

    def refusal(self, line: str, code: int, stdin: str = "") -> Any:
        return brokers.error_of(self.cli(line + " -o json", stdin=stdin, code=code))

    def register(self, subject: str, text: str, flags: str = "--format avro") -> int:
        return int(self.out(f"schema register {subject} - {flags} -o name", stdin=text))

    def test_a_schema_evolves(self) -> None:
        file = self.broker.directory / "car.avsc"
        file.write_text("\ufeff" + car(PLATE))
        first = self.ask(f"schema register evolves {file}")
        self.assertEqual((first["version"], first["created"]), (1, True))
        self.assertEqual(self.ask(f"schema register evolves {file}"), {**first, "created": False})
        self.assertIn("only one version", self.refusal("schema compare evolves", 3)["message"])

        file.write_text(car(PLATE, SEATS))
        self.assertRegex(self.out(f"schema check evolves {file}", code=10),
                         r"isn't compatible with evolves \(BACKWARD\)[\s\S]*data of version 1:\n\n"
                         r"  Field: +Car.seats\n  Rule: +READER_FIELD_MISSING_DEFAULT_VALUE\n  Problem: .+\n  Advice: ")
        self.assertTrue(self.ask(f"schema check evolves {file} --version 1 --compatibility forward")["compatible"])
        self.assertIn(b"has no versions", self.cli(f"schema check evolvs {file}").stderr)
        self.assertIn("evolvs", self.refusal(f"schema check evolvs {file} --require-subject", 3)["message"])
        self.cli(f"schema check evolves {file} --require-subject --compatibility none")
        self.cli(f"schema check evolves {file} --require-subject", code=10)
        self.assertEqual(self.refusal(f"schema register evolves {file}", 4)["reason"], "INCOMPATIBLE_SCHEMA")
        self.cli("schema settings evolves --compatibility FORWARD")
        second = self.ask(f"schema register evolves {file}")

        compared = self.ask("schema compare evolves")
        self.assertEqual((compared["backward_compatible"], compared["forward_compatible"]), (False, True))
        self.assertIn('\n+      "name": "seats",\n', compared["diff"])
        self.assertIn("Backward: version 1 reads all data of version 2.\n", self.out("schema compare evolves 2 1"))
        self.assertEqual(self.out("schema get evolves"), json.dumps(json.loads(car(PLATE, SEATS)), indent=2) + "\n")
        self.assertEqual(self.out("schema get evolves --version 1"), self.out(f"schema get --id {first['id']}"))
        self.assertEqual(self.ask("schema list --prefix evolv")["subjects"], [{
            "subject": "evolves", "format": "AVRO", "version_count": 2, "latest_version": 2, "id": second["id"],
            "compatibility": "FORWARD", "deleted": False}])
        complete = "__complete schema get evo"  # it offers nothing if the broker is slow
        self.assertEqual(brokers.wait_for("candidates", lambda: self.out(complete)), "evolves\n")

    def test_versions_of_two_formats_are_compared(self) -> None:
        self.cli("schema settings mixed --compatibility none")
        self.register("mixed", '"int"')
        self.register("mixed", '{"type":"integer"}', "--format json")
        self.assertEqual([each["backward"] for each in self.ask("schema compare mixed")["incompatibilities"]],
                         [True, False])

    def test_settings_are_set_and_reset(self) -> None:
        own = self.ask("schema settings set --compatibility full-transitive --no-normalize --lenient")["own"]
        self.assertEqual(own, {"compatibility": "FULL_TRANSITIVE", "mode": None, "normalize": False, "lenient": True,
                               "validate_new": None})
        self.assertRegex(self.out("schema settings set"), r"FULL_TRANSITIVE +subject\nmode +READWRITE +registry\n")
        self.register("set", '"int"')
        self.refusal("schema settings set --mode import", 4)
        self.assertEqual(self.ask("schema settings set --mode import --force")["effective"]["mode"], "IMPORT")
        self.assertEqual(set(self.ask("schema settings set --reset")["own"].values()), {None})
        self.assertEqual(self.ask("schema settings")["effective"]["compatibility"], "BACKWARD")

    def test_ids_are_reserved_and_flawed_schemas_allowed(self) -> None:
        flawed = car({**PLATE, "default": None})
        self.refusal("schema register flawed - --format avro", 2, stdin=flawed)
        self.assertIs(self.ask("schema settings flawed --no-validate-new")["effective"]["validate_new"], False)
        self.cli("schema settings flawed --reserve-ids 5000", code=2)
        self.assertIn(b"permanently?", self.cli("schema settings --reserve-ids 9000", code=2).stderr)
        self.assertRegex(self.out("schema settings --reserve-ids 5000 --yes"),
                         r"validate_new +yes +default\nlast_reserved_id +5000 +registry\n")
        self.assertIn(b"up to 5000 were reserved", self.cli("schema settings --reset --reserve-ids 7 -y").stderr)
        self.assertEqual(self.register("flawed", flawed), 5001)

    def test_deleting_needs_a_confirmation_and_two_steps(self) -> None:
        self.register("gone", '"int"')
        only_here = self.register("gone", '["int","long","null"]')
        self.assertIn(b"Delete versions 1, 2 of gone?", self.cli("schema delete gone", code=2).stderr)
        self.assertEqual(self.ask("schema delete gone --dry-run")["outcome"], "would_be_deleted")
        self.refusal("schema delete gone --permanent --dry-run", 4)
        self.assertEqual(self.out("schema delete gone --version latest --yes"), "Deleted version 2 of gone.\n")
        self.refusal("schema delete gone --version 2 --yes", 3)
        self.assertEqual([each["deleted"] for each in self.ask("schema describe gone")["versions"]], [False, True])
        self.assertEqual(self.ask("schema get gone --version 2")["id"], only_here)
        self.assertEqual(self.ask("schema delete gone --yes")["versions"], [1])
        self.assertEqual(self.out("schema list --prefix gone -o name"), "")
        self.assertEqual(self.out("schema list --prefix gone --deleted -o name"), "gone\n")
        self.assertEqual(self.ask("schema delete gone --permanent --yes")["versions"], [1, 2])
        self.assertEqual(self.refusal(f"schema get --id {only_here}", 3)["reason"], "UNKNOWN_SCHEMA")

    def test_a_dry_run_refuses_what_the_broker_refuses(self) -> None:
        def both_refuse(line: str) -> None:
            dry, real = (self.refusal(f"schema delete {line} {flag}", 4) for flag in ("--dry-run", "--yes"))
            self.assertEqual([dry["reason"], real["reason"]], ["SCHEMA_CONFLICT"] * 2)

        self.register("part", '{"type":"fixed","name":"Part","size":1}')
        self.register("whole", '["Part"]', "--format avro --reference Part=part")
        both_refuse("part")
        self.cli("schema settings whole --mode readonly")
        both_refuse("whole")
        self.cli("schema settings whole --reset")
        self.cli("schema delete whole --yes")
        self.cli("schema delete part --dry-run")
        self.cli("schema delete part --yes")
        both_refuse("part --permanent")

    def test_a_permanent_deletion_names_the_ids_that_it_removes(self) -> None:
        for subject in ("keeps", "loses"):
            self.register(subject, '"float"')
        text = '["float","bytes"]'
        lost = self.register("loses", text)
        self.cli("schema delete loses --yes")
        for flag, code in (("--dry-run", 0), ("", 2)):
            self.assertIn(f"removes the schema id {lost}. ".encode(),
                          self.cli(f"schema delete loses --permanent {flag}", code=code).stderr)
        self.assertEqual(self.cli("schema delete loses --version 1 --permanent --dry-run -q").stderr, b"")
        self.assertEqual(self.register("loses", text), lost)

    def test_likely_mistakes_are_noticed(self) -> None:
        self.assertIn(b"has no versions", self.cli("schema settings typo --lenient").stderr)
        self.assertIn(b"remove the space",
                      self.cli("schema register --format avro", "a ", "-", stdin='"int"', code=2).stderr)
        file = self.broker.directory / "record.json"
        file.write_text(' {"id": "7", "plate": "B-1"}')
        self.assertIn(b"subject first", self.cli(f"schema register {file} swapped", code=2).stderr)
        self.assertIn(b"no keyword", self.cli(f"schema register record {file}").stderr)
        file.write_text(' {"title": "Car", "type": "object"}')
        self.assertEqual(self.cli(f"schema register proper {file} -q").stderr, b"")
        self.assertEqual(self.cli("schema settings proper -q").stderr, b"")

    def test_hints_have_the_arguments(self) -> None:
        self.register("hinted", '"int"')
        self.assertIn("schema check hinted - --format avro shows",
                      self.refusal("schema register hinted - --format avro", 4, stdin='"string"')["hint"])
        self.assertIn("schema describe hinted ", self.refusal("schema get hinted --version 9", 3)["hint"])
        self.assertIn("schema list", self.refusal("schema get hintd", 3)["hint"])

    def test_a_topic_that_requires_a_schema(self) -> None:
        validated = "-p 1 -c schema.validation.value=id"
        self.assertIn(b"Next: catamaran schema register strict-value ",
                      self.cli(f"topic create strict {validated}").stderr)
        self.assertIn(b"register named-RECORD_NAME ",
                      self.cli(f"topic create named {validated} -c schema.strategy.value=topic_record").stderr)
        self.assertIn(b"(line 1) was rejected. It has a value that names no schema.",
                      self.cli("produce strict", stdin="hello\n", code=2).stderr)

    def test_keys_with_a_schema_are_found_in_any_partition(self) -> None:
        self.cli("topic create by-id by-name -p 4")
        self.register("by-id-Car", car({"name": "id", "type": "int"}))
        self.register("by-name-key", '"string"')
        for topic, subject, stored, typed in (("by-id", "by-id-Car", '{"id":N}', '{"id": N}'),
                                              ("by-name", "by-name-key", '"kN"', "kN")):
            self.cli(f"produce {topic} --key-separator = --key-subject {subject}",
                     stdin="".join(f"{stored}=N\n".replace("N", n) for n in "012345"))
            for n in "012345":
                self.assertEqual(self.out(f"consume {topic} --offset start:end --key", typed.replace("N", n)), n + "\n")
        self.assertIn(b"have a schema", self.cli("consume by-id --offset start:end --key 7 --key-partition").stderr)
        self.cli("topic alter by-id -c schema.validation.key=id")
        self.assertEqual(self.cli("consume by-id --offset start:end --key 7 --key-partition").stderr, b"")

    def test_json_input_is_encoded_again(self) -> None:
        self.cli("topic create old new -p 1")
        self.register("old-key", '"long"')
        self.register("old-value", car(SEATS))
        new = self.register("new-value", '{"required":["seats"]}', "--format json")
        self.cli("produce old --json --key-subject old-key --value-subject old-value",
                 stdin='{"key": 7, "value": {\n"seats": 2}}\n{"key": "8", "value": null}')
        done = self.cli("produce new --json --key-subject old-key --value-subject new-value",
                        stdin=self.out("consume old --offset start:end -o json"))
        self.assertIn(b"only checked to be valid JSON", done.stderr)
        self.assertEqual(self.out("consume new --offset start:end --decode-all -f %k=%v;"), '7={"seats":2};8=;')
        self.assertEqual(self.cli("consume new -n 1 --raw -f %v").stdout, prefix(new) + b'{"seats":2}')
        self.assertEqual(self.cli("produce new -q --value-subject new-value", stdin="{}").stderr, b"")
        self.assertIn("jq -c", self.refusal("produce old --value-subject old-value", 2, '{\n"seats": 2\n}')["hint"])

    def test_mistakes_are_explained(self) -> None:
        for line, words in (
            ("schema register s -", "Pass --format"),
            ("schema register s - --format avro --reference a", "isn't a valid reference"),
            ("schema register s missing.avsc", "missing.avsc"),
            ("schema get", "either a subject or --id"),
            ("schema get s --id 1", "either a subject or --id"),
            ("schema get s --version 0", "isn't a valid version"),
            ("schema settings --mode off", "READWRITE"),
            ("schema settings --lenient --no-lenient", "--no-lenient"),
            ("produce t --value-subject s --value-schema-id 1", "--value-schema-id"),
            ("produce t --key-message Car", "needs --key-subject"),
        ):
            self.assertIn(words, self.cli(line, code=2).stderr.decode())
        self.cli("schema settings --mode readonly", "", code=2)
        self.assertEqual(self.refusal("schema register s - --format avro", 2, stdin="{")["reason"], "INVALID_SCHEMA")

    def test_records_are_encoded_decoded_searched_and_copied(self) -> None:
        self.cli("topic create cars copy -p 4")
        key, value = self.register("cars-key", '"string"'), self.register("cars-value", car(PLATE, SEATS))
        cars = {f'"k{i}"': f'{{"plate":"B-{i}","seats":{i}}}' for i in range(8)}
        self.cli(f"produce cars --key-separator = --key-schema-id {key} --value-subject cars-value",
                 stdin="".join(f"{k}={v}\n" for k, v in cars.items()))
        read = "consume cars --offset start:end"
        for line in (read, "consume cars --offset -8:end", "consume cars --group g -n 8"):
            self.assertEqual(sorted(self.out(line).split()), list(cars.values()), line)
        for k, v in cars.items():
            self.assertEqual(self.out(f"{read} --key {k} -f %k=%v"), f"{k}={v}")
        self.assertIn(cars['"k3"'], self.out(read + ' --grep "seats":3 -o wide'))
        stored = prefix(value) + b"\x06B-3\x06"
        self.assertEqual(self.out(read + " --grep B-3 -f %v{hex}"), stored.hex())
        self.assertEqual(self.cli(read + " --grep B-3 --raw").stdout, stored + b"\n")

        [raw] = brokers.json_lines(self.out(read + " --grep B-3 --raw -o json"))
        self.assertEqual(self.ask(read + " --grep B-3"), {
            **raw, "key_schema_id": key, "key_decoded": '"k3"',
            "value_schema_id": value, "value_decoded": cars['"k3"']})
        self.cli("produce copy --json", stdin=self.out(read + " -o json"))
        exact = " --offset start:end -f %p:%k{hex}:%v{hex}\\n"
        self.assertCountEqual(self.out("consume copy" + exact).split(), self.out("consume cars" + exact).split())

    def test_a_record_that_doesnt_fit_is_named(self) -> None:
        self.cli("topic create unfit -p 1")
        self.register("unfit-value", car(SEATS))
        produce = "produce unfit --value-subject unfit-value"
        error = self.refusal(produce, 8, stdin='{"seats":1}\n\n{"seats":"two"}\n')
        self.assertRegex(error["message"], r"^Record 2 of the input \(line 3\) .*seats")
        self.assertEqual(error["metadata"]["line_number"], "3")
        self.assertIn("seats", error["metadata"]["field"])
        error = self.refusal(produce + " -H __value_schema_id=x", 2, stdin='{"seats":1}')
        self.assertIn("Remove that header", error["message"])
        self.assertIn("only for Protobuf", self.refusal(produce + " --value-message Car", 2)["message"])
        self.refusal("produce unfit --value-subject unknown", 3)
        self.cli(produce + " --tombstone")
        self.assertEqual(self.out("consume unfit --offset start:end"), '{"seats":1}\n\n')

    def test_protobuf_with_a_reference_and_json_schema(self) -> None:
        self.cli("topic create formats -p 1")
        self.register("owner", OWNER_PROTO, "--format protobuf")
        self.register("vehicles", CAR_PROTO, "--format protobuf --reference owner.proto=owner")
        self.assertEqual(self.ask("schema get vehicles")["references"],
                         [{"name": "owner.proto", "subject": "owner", "version": 1}])
        self.register("objects", '{"type":"object"}', "--format json")
        values = {'{"owner":{"name":"Ada"}}': "vehicles", '{"gears":3}': "vehicles --value-message Bike",
                  '{"a":1}': "objects"}
        for value, subject in values.items():
            self.cli(f"produce formats --value-subject {subject}", stdin=value)
        self.assertEqual(self.out("consume formats --offset start:end --decode-all").split(), list(values))

    def test_a_number_that_looks_like_a_schema_id_is_decoded_only_on_request(self) -> None:
        self.cli("topic create accounts -p 1")
        number = prefix(self.register("elsewhere-value", '"long"')) + b"\x81\x81\x01"
        self.cli("queue create accounts --topic accounts")
        self.cli("produce accounts -f %v{hex}\\n", stdin=f"{number.hex()}\n" * 2)
        read = "consume accounts --offset start:end -f %v;"
        done = self.cli(read)
        self.assertEqual((done.stdout, done.stderr.count(b"--decode-all")), ((number + b";") * 2, 1))
        self.assertEqual(self.out(read + " --decode-all"), "-8257;" * 2)
        self.assertEqual(self.out("queue receive accounts -n 1 --decode-all"), "-8257\n")
        self.cli(read + " --decode-all --raw", code=2)
        self.register("accounts-value", '"long"')
        self.cli("schema delete accounts-value --yes")
        self.assertEqual(self.out(read), "-8257;" * 2)

    def test_a_header_names_the_schema_and_other_data_stays(self) -> None:
        self.cli("topic create framed -p 1")
        known = self.register("framed-value", '"int"')
        header = b"\1" + uuid.UUID(self.ask("schema get framed-value")["guid"]).bytes
        others = [prefix(999_999) + b"a", prefix(999_998) + b"b", prefix(known) + b"too long"]
        self.cli("produce framed -f %h{hex}:%v{hex}\\n",
                 stdin=f"__value_schema_id={header.hex()}:2a\n" + "".join(f":{each.hex()}\n" for each in others))
        done = self.cli("consume framed --offset start:end -f %v;")
        self.assertEqual(done.stdout, b";".join([b"21", *others, b""]))
        self.assertRegex(done.stderr, b"^The value at offset 1 of framed-0 .*\nThe value at offset 3 .*\n$")


if __name__ == "__main__":
    brokers.main()
