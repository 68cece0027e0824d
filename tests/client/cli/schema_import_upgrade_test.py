#!/usr/bin/env python3
"""`catamaran schema import` into the stored cluster of 0.3.0, before and after its upgrade is finalized.

schema_import_upgrade_test.py --catamaran PATH --catamarand PATH
"""

import json
import pathlib
import sys
import tarfile
import threading
import unittest
from typing import Any

sys.path += [str(pathlib.Path(__file__).resolve().parents[2] / name) for name in ("harness", "releases")]
import brokers
import contents
import namespaces
from schema_import_test import MockRegistry

RELEASE = "0.3.0"


class ImportDuringUpgradeTest(unittest.TestCase):
    def setUp(self) -> None:
        self.cluster = brokers.Cluster(3, *contents.flags_of(RELEASE), kafka=True)
        self.addCleanup(self.cluster.close)
        with tarfile.open(contents.HERE / f"{RELEASE}.tar.xz") as archive:
            archive.extractall(self.cluster.directory)
        for broker in self.cluster.brokers:
            (self.cluster.directory / f"broker-{broker.node}").rename(broker.data)
            broker.spawn()
        for broker in self.cluster.brokers:
            broker.wait_until_ready()
        self.source = self.enterContext(MockRegistry())
        threading.Thread(target=self.source.serve_forever, args=[brokers.POLL_SECONDS]).start()
        self.addCleanup(self.source.shutdown)

    def copy(self, code: int) -> tuple[Any, str]:
        """Returns the report and the warnings."""
        done = brokers.run(self.cluster.addresses, "schema", "import", self.source.url, "-o", "json")
        self.assertEqual(done.returncode, code, done)
        return json.loads(done.stdout), done.stderr.decode()

    def test_what_has_to_wait_is_reported_and_copied_later(self) -> None:
        self.source.add("good", 1, 101, '"float"')
        report, warnings = self.copy(0)
        self.assertEqual((report["versions_copied"], report["last_reserved_id"]), (1, None))
        self.assertNotIn("warning", warnings)

        self.source.documents["ids"] = {"maxId": 104}
        self.assertRegex(self.copy(8)[1], "ids from 102 to 104 can't be reserved.*finalize-upgrade")

        self.source.add("hyphen", 1, 102, '{"type":"record","name":"Row","namespace":"shop-eu","fields":[]}')
        self.source.documents["config/good"] = {"compatibilityLevel": "FULL", "validateNewSchemas": False}
        self.assertEqual([each["what"] for each in self.copy(8)[0]["left_out"]],
                         ["version 1 of hyphen", "setting validateNewSchemas of good"])
        own = self.cluster.ask("schema", "settings", "good")["own"]
        self.assertEqual((own["compatibility"], own["mode"], own["validate_new"]), ("FULL", None, None))

        self.cluster.run("cluster", "finalize-upgrade", "--yes")
        report, _ = self.copy(0)
        self.assertEqual((report["versions_copied"], report["left_out"], report["last_reserved_id"]), (1, [], 104))
        self.assertIs(self.cluster.ask("schema", "settings", "good")["own"]["validate_new"], False)
        self.assertEqual(self.cluster.run("schema", "register", "new", "-", "--format=avro", "-o", "name",
                                          stdin='"double"'), "105\n")


if __name__ == "__main__":
    namespaces.isolate()  # the directories name the ports of their last run
    brokers.main()
