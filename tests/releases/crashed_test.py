#!/usr/bin/env python3
"""What a power failure has left of each release's logs opens without an operator (README.md).

  crashed_test.py --catamaran PATH --catamarand PATH [-k VERSION]
"""

import functools
import json
import pathlib
import sys
import tarfile
import unittest

sys.path.extend(str(pathlib.Path(__file__).resolve().parents[1] / folder) for folder in ("harness", "cluster"))
import brokers
import contents
import damage
import namespaces


class Crashed(unittest.TestCase):
    maxDiff = None

    def start_and_compare(self, cluster: brokers.Cluster, expected: dict[str, list[str]]) -> None:
        damage.resume(*cluster.brokers)
        cluster.wait_until_healthy()
        self.assertEqual(contents.all_records(cluster), expected)

        def unequal() -> list[str]:  # each replica of 'trimmed' removes its first segment at its own time
            return [log.name for log in cluster.brokers[2].data.glob("[a-z]*-[0-9]") if log.name != "trimmed-0"
                    and len({damage.stored(broker.data / log.name) for broker in cluster.brokers}) > 1]
        brokers.wait_for(lambda: f"equal replicas of {unequal()}", lambda: not unequal())
        cluster.wait_until_healthy()
        self.assertEqual([log for broker in cluster.brokers for log in broker.data.glob("aside/*/*")], [])

    def opens(self, version: str) -> None:
        cluster = brokers.Cluster(3)
        self.addCleanup(cluster.close)
        with tarfile.open(contents.HERE / f"{version}-crashed.tar.xz") as archive:
            archive.extractall(cluster.directory)
        for broker in cluster.brokers:
            (cluster.directory / f"broker-{broker.node}").rename(broker.data)
        stored = json.loads((cluster.directory / "contents.json").read_text())
        self.start_and_compare(cluster, stored)

        cluster.run("cluster", "finalize-upgrade", "--yes")
        for topic in stored:
            cluster.run("produce", topic, "--partition", 0, "--value", "new")

        def is_aborted() -> bool:  # the command fails if the transaction has timed out
            brokers.run(cluster.addresses, "transaction", "abort", "bank", "--yes")
            return all(cluster.records(topic)[-1]["value"] == "new" for topic in ("ledger", "ledger-alone"))
        if "ledger" in stored:
            brokers.wait_for("the end of the open transaction", is_aborted)
        written = contents.all_records(cluster)
        for topic, records in stored.items():
            (new,) = (each for each in written[topic] if each.endswith(" new"))
            self.assertCountEqual(written[topic], [*records, new])
        damage.kill(cluster)
        self.start_and_compare(cluster, written)


for release in contents.releases():
    setattr(Crashed, f"test_{release}", functools.partialmethod(Crashed.opens, release))

if __name__ == "__main__":
    namespaces.isolate()  # the directories name the ports of their last run
    brokers.main()
