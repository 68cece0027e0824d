#!/usr/bin/env python3
"""Random records are valid for random JSON Schemas exactly if the library jsonschema says so.

The records of a schema are valid for it, or for one that differs a little.
"""

import argparse
import json
import random
import subprocess
import sys

import soundness_test


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("verdicts", help="the program json_schema_verdicts")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--schemas", type=int, default=600)
    options = parser.parse_args()
    rng = random.Random(options.seed)
    cases = []
    for _ in range(options.schemas):
        _, other, schema = soundness_test.random_pair(rng)
        for part in list(soundness_test.subschemas(schema)):
            if not isinstance(part.get("items"), list):
                part.pop("additionalItems", None)  # it means nothing there, and is refused
        judge = soundness_test.DRAFTS[schema["$schema"]](schema)
        for value in [*soundness_test.Values(rng, other, is_lenient=False).valid(), *soundness_test.CONSTANTS]:
            record = json.dumps(value, ensure_ascii=rng.random() < 0.5)
            cases.append((f"validate\t{json.dumps(schema)}\t{record}\n", judge.is_valid(value)))
    verdicts = subprocess.check_output([options.verdicts], input="".join(line for line, _ in cases), encoding="utf-8")
    for (line, is_valid), verdict in zip(cases, verdicts.splitlines(), strict=True):
        if not verdict.startswith("valid" if is_valid else "invalid"):
            print(f"jsonschema says {is_valid}, and Catamaran: {verdict}\n{line}")
            return 1
    valid = sum(is_valid for _, is_valid in cases)
    print(f"{len(cases)} records, {valid} valid")
    return 0 if len(cases) / 5 < valid < len(cases) * 4 / 5 else 1


if __name__ == "__main__":
    sys.exit(main())
