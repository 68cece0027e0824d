#!/usr/bin/env python3
"""What the console shows of a mirror, with one broker as the source and another one as the copy."""

import random

from browser import brokers
from browser_api import Api
from browser_test import ConsoleTest

STATE, LAG, LAG_TIME, END = 1, 2, 3, 5  # columns
TOPICS = "Topics of old"


class MirrorCase(ConsoleTest):
    @classmethod
    def setUpClass(cls):
        cls.source_cluster = cls.enterClassContext(brokers.Cluster(1, kafka=True, console=True))
        [source] = cls.source_cluster.brokers
        folder = cls.enterClassContext(brokers.Workspace()).directory
        (folder / "old.toml").write_text(f"brokers = '{source.kafka}'\ntls = 'false'\n")
        cls.cluster = cls.enterClassContext(brokers.Cluster(1, f"--mirror.sources={folder}", console=True))
        cls.source, cls.api = Api(source.console), Api(cls.cluster.brokers[0].console)


class Mirrors(MirrorCase):
    def lose_a_record(self):
        self.cluster.run("mirror", "pause", "old")
        [broker] = self.cluster.brokers
        self.assertEqual(broker.stop(), 0)  # ends the fetch in flight
        for value in ("lost", "later"):
            self.source.produce("trips", {"value": value})
        self.source.call("TopicService/DeleteRecords", topic="trips", before_offset=2)
        broker.start()
        self.cluster.wait_until_healthy()
        self.cluster.run("mirror", "resume", "old")

    def test_from_the_first_copy_through_a_loss_to_the_promotion(self):
        tab = self.tab
        self.source.create_topic("cars", partitions=2)
        self.source.create_topic("trips", [{"value": "first trip"}])
        self.source.commit("billing", "trips", 1)
        tab.open("mirrors")
        tab.see("No mirrors")
        self.run_shown_command(shown=tab.command().replace("SOURCE", "old"))
        tab.see_column(TOPICS, 0, ["cars", "trips"])
        tab.see_column(TOPICS, STATE, ["following"] * 2)
        tab.see_column(TOPICS, LAG, ["0"] * 2)
        tab.wait_for("a lag time", lambda: tab.rows(TOPICS)[1][LAG_TIME].endswith("s"))
        tab.click("Check promotion of old")
        tab.click("Check")
        tab.see("This is left to do", "writes=off")
        self.assertEqual(tab.accessibility_problems(), [])
        self.assertNotIn("Nothing blocks", tab.text())
        for topic in ("cars", "trips"):
            self.source_cluster.run("topic", "alter", topic, "--set", "writes=off")
        tab.click("Check")
        tab.see("Nothing blocks a clean promotion", "The promotion leaves this out", "without members: 'billing'")
        self.assertIn("Would promote", self.run_shown_command())
        tab.click("Done")
        tab.see_column(TOPICS, STATE, ["following"] * 2)
        self.source_cluster.run("topic", "alter", "trips", "--set", "writes=on")
        tab.click("cars")
        tab.see_column("Partitions", 0, ["cars-0", "cars-1"])

        tab.open("topics/trips")
        tab.see("first trip", "mirrored from old")
        self.assertNotIn("Produce", tab.text())
        self.assertEqual(tab.accessibility_problems(), [])
        tab.click("Show mirror")
        tab.see_column("Partitions", END, ["1"])
        tab.see("1 group")

        tab.expect_errors("net::ERR_| 503 ")
        self.lose_a_record()
        tab.open("")
        tab.see("work needs attention")
        tab.click("Show mirrors")
        tab.see("stopped", "The source has deleted the offsets 1 to 1")
        tab.see_column(TOPICS, 0, ["trips", "cars"])
        self.assertEqual(tab.accessibility_problems(), [])

        self.cluster.run("mirror", "promote", "old", "--force", "--yes")
        tab.see_column(TOPICS, STATE, ["forced"] * 2)
        tab.see_column(TOPICS, LAG_TIME, ["\N{EN DASH}"] * 2)
        tab.open("topics/cars")
        tab.see("Waiting for the first record", "Produce")
        self.assertNotIn("mirrored from", tab.text())

    def test_a_read_only_console_names_the_command(self):
        # A call that is denied would be an error in the browser's log.
        self.tab.call("Network.setExtraHTTPHeaders", headers={"X-Forwarded-For": "192.0.2.1"})
        self.tab.open("mirrors")
        self.tab.see("A read-only console can't show mirrors")
        self.run_shown_command()


class Doubts(MirrorCase):
    def test_warns_of_a_doubtful_topic_until_its_keys_are_compared(self):
        self.source_cluster.run("broker", "confirm-clock", "1", "--yes")
        self.source.create_topic("table", configs={"cleanup.policy": "compact", "segment.ms": "1",
                                                   "min.cleanable.dirty.ratio": "0"})
        self.source.produce("table", {"key": "first", "value": "stays"})

        def is_compacted():
            self.source.produce("table", {"key": "second", "value": "replaced"})
            records = self.source_cluster.records("table")
            return records[-1]["offset"] >= len(records)

        brokers.wait_for("compaction", is_compacted)
        self.source.produce("table", {"key": "large", "value": random.Random(1).randbytes(200_000).hex()})
        self.cluster.run("mirror", "create", "old", "--topics", "table", "--rate", "1KiB")
        tab = self.tab
        tab.open("mirrors/old")
        tab.see("doubtful")
        tab.open("topics/table")
        tab.see("mirrored from old", "readers might get deleted keys")
        tab.open("mirrors/old")
        self.cluster.run("mirror", "alter", "old", "--rate", "1GiB")
        tab.see_column(TOPICS, STATE, ["following"])


if __name__ == "__main__":
    brokers.main()
