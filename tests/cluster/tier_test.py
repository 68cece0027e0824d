#!/usr/bin/env python3
"""Records that only a folder has are read like others. tests/buckets has real stores, and their failures.

  tier_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import pathlib
import sys
import unittest

sys.path += [str(pathlib.Path(__file__).resolve().parents[1] / folder) for folder in ("harness", "buckets")]
import brokers
import tiered


class Tier(unittest.TestCase):
    def test_old_records_are_read_from_the_bucket(self):
        folder = self.enterContext(brokers.Workspace()).directory
        cluster = self.enterContext(brokers.Cluster(3, f"--tier.url=file://{folder}", console=True))
        tiered.enable(cluster)
        topic = tiered.Topic(cluster, "cars", shape="--assignment=2,3")
        topic.write()
        topic.wait_until_released()
        topic.check_records()
        self.assertEqual([each["value"] for each in tiered.request(cluster, "topics/cars/records")], topic.values)

        cluster.run("group", "reset-offsets", "late", "--topic=cars", "--to-earliest", "--yes")
        (position,) = cluster.ask("group", "describe", "late")["groups"][0]["offsets"]
        self.assertEqual((position["offset"], position["lag_records"]), (0, len(topic.values)))
        brokers.wait_for("the lag in time",
                         lambda: cluster.ask("group", "describe", "late")["groups"][0]["offsets"][0]["lag_ms"])

        # The new leader has never had these records.
        cluster.run("partition", "reassign", "cars", "--replicas=1,2", "--wait", "--yes")
        cluster.brokers[1].stop()
        self.assertEqual(cluster.run("consume", "cars", "--group=late", "--num", len(topic.values)).split(),
                         topic.values)
        self.assertGreater(topic.segments()[0][0], 0)


if __name__ == "__main__":
    brokers.main()
