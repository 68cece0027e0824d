#!/usr/bin/env python3
"""A cluster that is too old for a rolling upgrade changes nothing until all its brokers are new (README.md).

  [RELEASE=FOLDER] older_test.py --catamaran PATH --catamarand PATH [-k CLASS]

The class Rolled needs the programs of such a release in FOLDER.
"""

import json
import os
import pathlib
import subprocess
import sys
import tarfile
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import brokers
import contents
import namespaces

VERSION = "0.2.0"


def logs_of(broker):
    return {path: path.read_bytes() for path in broker.data.glob("*-[0-9]*/*")}


def inspect(directory, *flags):
    return subprocess.run([brokers.CATAMARAND, "inspect-log", directory, *flags], capture_output=True, text=True,
                          check=True).stdout


class Waiting(unittest.TestCase):
    def assert_waits(self, broker, advice):
        brokers.wait_for(broker.tail, lambda: advice in broker.log())
        self.assertEqual([broker.get(path)[0] for path in ("/startupz", "/livez", "/readyz")], [200, 200, 503])
        self.assertIn("waiting until all brokers run this version", broker.get("/readyz")[1])


class Stopped(Waiting):
    def setUp(self):
        self.cluster = brokers.Cluster(3, *contents.flags_of(VERSION))
        self.addCleanup(self.cluster.close)
        with tarfile.open(contents.HERE / f"{VERSION}.tar.xz") as archive:
            archive.extractall(self.cluster.directory)
        for broker in self.cluster.brokers:
            (self.cluster.directory / f"broker-{broker.node}").rename(broker.data)

    def test_it_waits_for_a_broker_until_that_is_named(self):
        *present, missing = self.cluster.brokers
        before = [logs_of(broker) for broker in present]
        for broker in present:
            broker.spawn()
        for broker in present:
            self.assert_waits(broker, "It waits for these brokers: 3.")
        for broker in present:
            broker.kill()
        self.assertEqual([logs_of(broker) for broker in present], before)

        for broker in present:
            broker.spawn("--cluster.missing_brokers=3")
        for broker in present:
            broker.wait_until_ready()
            self.assertIn("Converted the logs", broker.log())
        missing.start()
        self.cluster.wait_until_healthy()
        stored = json.loads((self.cluster.directory / "contents.json").read_text())
        self.assertEqual(contents.records_of(self.cluster, "plain"), stored["topic plain"]["records"])
        self.assertEqual([path for broker in self.cluster.brokers for path in broker.data.glob("*/*.bind")], [])

    def test_an_old_log_is_inspected_as_it_will_be(self):
        first = self.cluster.brokers[0]
        before = logs_of(first)
        self.assertRegex(inspect(first.data / "plain-0"), "(?s)an earlier version.*The log is intact")
        records = inspect(first.data / "plain-0", "--records=json")
        self.assertGreater(len(records.splitlines()), 0)
        self.assertEqual(logs_of(first), before)
        for broker in self.cluster.brokers:
            broker.spawn()
        first.wait_until_ready()
        self.assertNotIn("an earlier version", inspect(first.data / "plain-0"))
        self.assertEqual(inspect(first.data / "plain-0", "--records=json"), records)


class Rolled(Waiting):
    def test_it_stalls_at_its_first_broker_which_can_go_back(self):
        new = brokers.CATAMARAND, brokers.CATAMARAN
        old = [pathlib.Path(os.environ["RELEASE"], name) for name in ("catamarand", "catamaran")]
        brokers.use(*old)
        self.addCleanup(brokers.use, *new)
        cluster = self.enterContext(brokers.Cluster(3))
        cluster.run("topic", "create", "orders", "--replication-factor", 3)
        for broker in cluster.brokers:  # one of them is the controller
            cluster.run("produce", "orders", "--value", "before")
            self.assertEqual(broker.stop(), 0)
            before = logs_of(broker)
            brokers.use(new[0], old[1])
            broker.spawn()
            self.assert_waits(broker, "hasn't been finalized with version 0.5.0")
            cluster.run("produce", "orders", "--value", "meanwhile")
            cluster.run("topic", "create", f"without-{broker.node}", "--replication-factor", 2)
            broker.stop()
            self.assertEqual(logs_of(broker), before)
            brokers.use(*old)
            broker.start()
            cluster.wait_until_healthy()
        self.assertEqual(len(cluster.records("orders")), 6)


if __name__ == "__main__":
    namespaces.isolate()  # the directories name the ports of their last run
    brokers.main()
