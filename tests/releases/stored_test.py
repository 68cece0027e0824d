#!/usr/bin/env python3
"""The directories that each release has stored open whole, also after the upgrade is finalized (README.md).

  stored_test.py --catamaran PATH --catamarand PATH [-k VERSION]
"""

import functools
import json
import pathlib
import sys
import tarfile
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import brokers
import contents
import namespaces

# The mirror's source is down at first, so that it can't replace what the cluster has lost.
EXPECTED_FINDINGS = ("permissions_not_enforced", "mirror_behind", "mirror_differs")


def restricted(found, like):
    """`found` without the fields that were added since `like` was printed."""
    if isinstance(found, dict) and isinstance(like, dict):
        return {name: restricted(value, like[name]) for name, value in found.items() if name in like}
    if isinstance(found, list) and isinstance(like, list) and len(found) == len(like):
        return list(map(restricted, found, like))
    return found


class Stored(unittest.TestCase):
    maxDiff = None

    def start(self, cluster):
        for broker in cluster.brokers:
            broker.spawn()
        for broker in cluster.brokers:
            broker.wait_until_ready()
        brokers.wait_for("a healthy cluster", lambda: all(
            each["severity"] == "info" or each["kind"] in EXPECTED_FINDINGS for each in
            json.loads(brokers.run(cluster.addresses, "cluster", "health", "-o", "json").stdout)["findings"]))

    def opens(self, version):
        cluster = brokers.Cluster(3, *contents.flags_of(version), kafka=True)
        self.addCleanup(cluster.close)
        with tarfile.open(contents.HERE / f"{version}.tar.xz") as archive:
            archive.extractall(cluster.directory)
        for broker in cluster.brokers:
            (cluster.directory / f"broker-{broker.node}").rename(broker.data)
        stored = json.loads((cluster.directory / "contents.json").read_text())
        source = contents.add_bucket_and_source(cluster) if contents.has_bucket_and_mirror(version) else None
        self.start(cluster)
        self.assertEqual(restricted(contents.observe(cluster, version), stored), stored)

        cluster.run("cluster", "finalize-upgrade", "--yes")
        cluster.run("produce", "plain", "--partition", 0, "--value", "new")
        for broker in cluster.brokers:
            broker.kill()
        self.start(cluster)
        found = contents.observe(cluster, version)
        records = found["topic plain"]["records"]
        records.remove(next(each for each in records if each.endswith(" new")))
        self.assertEqual(restricted(found, stored), stored)
        if source:
            self.uploads_resume(cluster)
            self.mirror_resumes(cluster, source)

    def uploads_resume(self, cluster: brokers.Cluster) -> None:
        self.assertGreater(contents.tier_of(cluster)["local_start_offset"], 0, "no record is only in the bucket")
        records = cluster.records("tiered")
        cluster.run("topic", "alter", "tiered", "--unset", "remote.log.copy.disable")
        brokers.wait_for("an upload", lambda: contents.tier_of(cluster)["uploaded_offset"] == len(records))
        cluster.run("tier", "restore", "tiered", "--as", "restored")  # reads both versions' objects, and no disk
        self.assertEqual(contents.records_of(cluster, "restored"), contents.records_of(cluster, "tiered"))

    def mirror_resumes(self, cluster: brokers.Cluster, source: brokers.Cluster) -> None:
        cluster.run("produce", "promoted", "--value", "new")
        with self.assertRaisesRegex(AssertionError, "read-only"):
            cluster.run("produce", "following", "--value", "refused")
        source.start()
        source.run("produce", "following", "--value", "new")
        records = contents.records_of(source, "following")
        brokers.wait_for("the source's new record", lambda: contents.records_of(cluster, "following") == records)


for release in contents.releases():
    setattr(Stored, f"test_{release}", functools.partialmethod(Stored.opens, release))

if __name__ == "__main__":
    namespaces.isolate()  # the directories name the ports of their last run
    brokers.main()
