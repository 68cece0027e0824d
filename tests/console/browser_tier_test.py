#!/usr/bin/env python3
"""What the console shows of a tiered topic, with a folder as the bucket."""

import random
import re
import shutil

from browser import brokers
from browser_api import Api
from browser_test import KEY, ConsoleTest

RECORDS = 12
RECORD_KIB = 40


class TierCase(ConsoleTest):
    @classmethod
    def setUpClass(cls):
        cls.bucket = cls.enterClassContext(brokers.Workspace()).directory / "bucket"
        cls.bucket.mkdir()
        cls.cluster = cls.enterClassContext(brokers.Cluster(
            cls.SIZE, f"--tier.url=file://{cls.bucket}", "--tier.upload_after_ms=1s", console=True))
        cls.api = Api(cls.cluster.brokers[0].console)


class Tier(TierCase):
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


class Losses(TierCase):
    """One broker, whose data directory can be rolled back."""

    SIZE = 1

    def await_offset(self, field, offset):
        def has_reached():
            topics = self.api.call("TierService/DescribeTier", topic="trips")["topics"]
            return topics and int(topics[0]["partitions"][0][field]) >= offset

        brokers.wait_for(field, has_reached)

    def upload(self, offset):
        """Makes an object and a segment of one record."""
        self.api.produce("trips", {"value": random.Random(offset).randbytes(RECORD_KIB * 512).hex()})
        self.await_offset("uploaded_offset", offset + 1)

    def restart(self, while_stopped):
        [broker] = self.cluster.brokers
        self.assertEqual(broker.stop(), 0)
        while_stopped(broker.data)
        broker.start()

    def test_shows_a_hole_and_the_histories_that_could_fill_it(self):
        self.api.call("TierService/EnableTiering")
        self.api.create_topic("trips", configs={"remote.storage.enable": "true", "segment.bytes": "65536",
                                                "local.retention.bytes": "1"})
        for offset in range(3):
            self.upload(offset)
        self.await_offset("local_start_offset", 2)
        tab = self.tab
        tab.open("topics/trips/partitions")
        tab.click("Verify bucket")
        tab.click("Verify")
        tab.see("All records in the bucket are intact")
        self.run_shown_command()

        folder = self.bucket / self.api.call("TierService/DescribeTier")["topics"][0]["folder"] / "0"
        lost = sorted(folder.iterdir())[1]
        other = lost.rename(lost.with_name(lost.name[:-16] + "0000000a00000001"))  # of history 0000000a
        tab.click("Verify")
        tab.see("The bucket can't serve 1 offset")
        self.assertEqual([row[:3] for row in tab.rows("Unreadable offsets")], [["trips-0", "1 to 1", "the only copy"]])
        self.assertEqual(tab.accessibility_problems(), [])
        tab.click("Done")
        tab.see("The bucket can't serve the offsets 1 to 1")

        tab.click("Repair trips-0")
        tab.click("Repair")
        tab.see("Neither the bucket nor a replica has these offsets", "--history ID", "--accept-loss")
        self.assertEqual([row[:2] for row in tab.rows("Histories")], [["0000000a", "1 to 1"]])
        self.assertEqual(tab.accessibility_problems(), [])
        other.rename(lost)
        tab.click("Repair")
        tab.see_no("Neither the bucket")
        tab.click("Done")
        tab.see_no("Tiering needs attention")

        tab.expect_errors("net::ERR_| 503 ")
        backup = self.bucket.with_name("backup")
        catalogs = set()
        # Each start stores a catalog, and the next one comes only minutes later.
        self.restart(lambda data: (shutil.copytree(data, backup), catalogs.update(self.bucket.glob("*/catalog/*"))))
        self.cluster.wait_until_healthy()
        brokers.wait_for("a new catalog", lambda: set(self.bucket.glob("*/catalog/*")) - catalogs)
        self.restart(lambda data: (shutil.rmtree(data), backup.rename(data)))
        tab.see("The bucket has a second history")


if __name__ == "__main__":
    brokers.main()
