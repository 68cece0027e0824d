#!/usr/bin/env python3
"""A broker's metadata is damaged, and it has a partition's only replica. The manual's steps bring all records back.

  rescue_test.py --catamaran PATH --catamarand PATH [unittest arguments]

The steps are "A partition has no complete replica" in docs/troubleshoot/disaster-recovery.md. Change both together.
"""

import pathlib
import shutil
import signal
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import brokers
import damage

REPLICAS = {"only-here": "3", "everywhere": "3,1,2"}
WRONG_DIRECTORY = 4  # exit code


class Rescue(unittest.TestCase):

    def setUp(self) -> None:
        self.cluster = self.enterContext(damage.Trio("--quorum.dead_after_ms=10000"))
        self.broker = self.cluster.brokers[2]
        self.values: list[str] = []
        for topic, replicas in REPLICAS.items():
            self.cluster.run("topic", "create", topic, "--assignment", replicas)

    def write_and_read(self, value: str) -> None:
        self.values.append(value)
        for topic in REPLICAS:
            self.cluster.run("produce", topic, "--value", value)
            self.assertEqual([(each["offset"], each["value"]) for each in self.cluster.records(topic)],
                             list(enumerate(self.values)))

    def damage_metadata(self) -> None:
        for file in (self.broker.data / "metadata").iterdir():
            file.write_bytes(file.read_bytes().replace(b"only-here", b"Only-here"))
        self.broker.spawn()
        self.assertNotEqual(self.broker.wait(), 0)
        self.assertIn("CORRUPT_LOG", self.broker.log())

    def start(self, *flags: str) -> None:
        self.broker.start(*flags)
        brokers.wait_for("three running brokers", lambda: self.cluster.run("broker", "list").count("running") == 3)

    def follow_the_manual(self) -> None:
        cluster, broker = self.cluster, self.broker
        cluster.run("topic", "alter", "only-here", "--set", "unclean.leader.election.enable=false")
        old = broker.data.rename(broker.directory / "old")
        broker.spawn()
        self.assertEqual(broker.wait(), WRONG_DIRECTORY)
        self.assertIn("has the only copy of only-here-0", broker.log())
        self.start("--data.accept_loss=true")

        leaderless = cluster.run("partition", "describe", "--leaderless")
        self.assertEqual([topic for topic in REPLICAS if topic in leaderless], ["only-here"])
        self.assertEqual(broker.stop(), 0)
        shutil.copytree(old / "only-here-0", broker.data / "only-here-0")
        self.start()
        cluster.run("partition", "elect-leaders", "--topic", "only-here", "--partition", 0, "--unclean", "--yes")

    def check_rescue(self, stop: signal.Signals) -> None:
        for value in ("first", "second", "third"):
            self.write_and_read(value)
        self.broker.stop(stop)
        self.damage_metadata()
        self.follow_the_manual()
        self.write_and_read("after the rescue")
        self.broker.kill()  # recovery now reads a log that was written in two data directories
        self.start()
        self.write_and_read("after a crash")
        self.cluster.wait_until_healthy()
        self.assertEqual(self.cluster.aside(), [])

    def test_after_a_clean_stop(self) -> None:
        self.check_rescue(signal.SIGTERM)

    def test_after_a_crash(self) -> None:
        self.check_rescue(signal.SIGKILL)


if __name__ == "__main__":
    brokers.main()
