#!/usr/bin/env python3
"""What the console shows of a tiered topic, on three brokers with a folder as their bucket."""

import random
import re

from browser import brokers
from browser_api import Api
from browser_test import KEY, ConsoleTest

RECORDS = 12
RECORD_KIB = 40


class Tier(ConsoleTest):
    @classmethod
    def setUpClass(cls):
        cls.bucket = cls.enterClassContext(brokers.Workspace()).directory / "bucket"
        cls.bucket.mkdir()
        cls.cluster = cls.enterClassContext(brokers.Cluster(
            cls.SIZE, f"--tier.url=file://{cls.bucket}", "--tier.upload_after_ms=1s", console=True))
        cls.api = Api(cls.cluster.brokers[0].console)

    def partition(self):
        return self.api.call("TierService/DescribeTier", topic="trips")["topics"][0]["partitions"][0]

    def test_shows_sizes_downloads_and_problems(self):
        tab, api = self.tab, self.api
        api.create_topic("plain")
        api.create_topic("trips", configs={"remote.storage.enable": "true", "segment.bytes": "65536",
                                           "local.retention.bytes": "100000"})
        for n in range(RECORDS):
            api.produce("trips", {"key": f"trip{n}", "value": random.Random(n).randbytes(RECORD_KIB * 512).hex()})
        tab.open("topics")
        tab.see_column("Topics", 0, ["plain", "trips"])
        self.assertNotIn("bucket", tab.text())

        self.assertTrue(api.call("TierService/EnableTiering")["enabled"])
        brokers.wait_for(lambda: f"local retention: {self.partition()}",
                         lambda: int(self.partition()["local_start_offset"]) == RECORDS - 3)
        state = self.partition()
        local_start, kib = int(state["local_start_offset"]), int(state["usage"]["bucket_bytes"]) / 1024
        tab.open("topics/trips/partitions")
        tab.see("Local size", "In bucket", "Upload lag")
        tab.see_column("Partitions", 3, ["0"])
        tab.see_column("Partitions", 4, [str(local_start)])
        tab.see_column("Partitions", 7, [f"{kib:.0f} KiB"])
        tab.open("topics")
        tab.see("plain", "In bucket")
        tab.see_column("Topics", 4, ["0", str(RECORDS)])
        tab.see_column("Topics", 6, ["\N{EN DASH}", f"{kib:.0f} KiB"])

        tab.open("topics/trips?from=2&q=trip3")
        tab.see_column("Records", KEY, ["trip3"])
        estimate = tab.wait_for("the estimate", lambda: re.search(r"download about (\S+) KiB", tab.text()))
        self.assertAlmostEqual(float(estimate[1]), (local_start - 2) * kib / RECORDS, delta=1)
        tab.open(f"topics/trips?from={local_start}&q=trip11")
        tab.see_column("Records", KEY, ["trip11"])
        self.assertNotIn("download about", tab.text())

        tab.open("")
        self.bucket.rename(self.bucket.with_name("unmounted"))
        api.produce("trips", {"key": "late"})
        tab.click("Show topics")
        tab.see("tiering problem")
        tab.open("topics/trips/partitions")
        tab.see("Tiering needs attention", "The bucket's folder doesn't exist.", "tiering problem")
        self.assertEqual(tab.accessibility_problems(), [])
        tab.click("Delete")
        tab.see("objects stay in the bucket", api.call("TierService/DescribeTier")["topics"][0]["folder"])
        tab.see(f"This deletes {RECORDS + 1} of {RECORDS + 1} records", "In the bucket: ")


if __name__ == "__main__":
    brokers.main()
