#!/usr/bin/env python3
"""Real brokers with the pools of a large machine, an added broker, and a disk that hangs in reads.

  production_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import brokers
import certificates
import damage
import namespaces

LINES = "".join(f"{number:04} {'x' * 1000}\n" for number in range(2000))


def finding(cluster, kind):
    report = json.loads(brokers.run(cluster.addresses, "cluster", "health", "-o", "json").stdout)
    return next((each for each in report["findings"] if each["kind"] == kind), None)


def free_bytes(broker):
    return float(re.search(r"^catamaran_storage_free_bytes\S* (\S+)$", broker.get("/metrics")[1], re.MULTILINE)[1])


def partitions(cluster, topic):
    return cluster.ask("partition", "describe", topic)["partitions"]


class LargeMachine(unittest.TestCase):

    def test_all_links_come_up_with_tls_and_all_groups_commit(self):
        cluster = brokers.Cluster(3, "--threads.cores=16", "--tls.brokers=required")
        authority = certificates.Authority(cluster.directory)
        for broker in cluster.brokers:
            broker.flags += authority.issue(f"broker{broker.node}", certificates.BROKER_NAMES).flags()
        with cluster:
            cluster.run("topic", "create", "logs", "-p", 96)
            cluster.run("produce", "logs", stdin=LINES)
            for group in "abcd":
                read = cluster.run("consume", "logs", "--group", group, "--offset", "start", "--num", 2000)
                self.assertEqual(sorted(read.splitlines()), LINES.splitlines())
            self.assertEqual(len(cluster.ask("group", "list")["groups"]), 4)
            self.assertRegex(brokers.run(cluster.addresses, "cluster", "doctor").stdout.decode(),
                             r"machine +brokers 1, 2, 3 +\d+ processors?.* sized for 16 cores .* 16 shards")


class AddedBroker(unittest.TestCase):

    def add_broker(self, *flags, disk=None):
        cluster = self.enterContext(brokers.Cluster(3, *flags))
        cluster.run("topic", "create", "logs", "-p", 8)
        cluster.run("produce", "logs", stdin=LINES)
        self.added = cluster.push(brokers.Broker(f"--cluster.seeds={cluster.brokers[0].peer}", *flags, node=4,
                                                 parent=disk or cluster.directory))
        cluster.callback(self.added.kill)
        self.added.start()
        return cluster

    # Follows the advice of data_skewed.
    def test_health_names_the_skew(self):
        cluster = self.add_broker()
        skew = brokers.wait_for("the finding", lambda: finding(cluster, "data_skewed"))
        self.assertRegex(skew["message"], "has 8 replicas, and broker 4 has 0 replicas")
        cluster.wait_until_healthy()
        cluster.run("broker", "drain", 4)
        plan = brokers.run(cluster.brokers[0].client, "partition", "rebalance", "--dry-run")
        self.assertIn("Broker 4 gets no replicas", plan.stderr.decode())
        cluster.run("broker", "undrain", 4)
        cluster.run("config", "set", "cluster", "moves.bytes_per_second=500kB")
        cluster.run("partition", "rebalance", "--yes")
        cluster.run("partition", "rebalance", "--yes", "--wait")  # for the moves of the first one
        self.assertEqual(sum(4 in each["replicas"] for each in partitions(cluster, "logs")), 6)
        brokers.wait_for("its end", lambda: not finding(cluster, "data_skewed"))

    def test_it_gets_its_share_by_itself(self):
        cluster = self.add_broker("--cluster.rebalance_bytes_per_second=1MiB")

        def has_share():
            now = [each["replicas"] for each in partitions(cluster, "logs")]
            return all(len(each) == 3 for each in now) and sum(4 in each for each in now) == 6
        brokers.wait_for("the moves", has_share)
        self.assertEqual(len(cluster.records("logs")), 2000)

    # Follows the advice of no_room_for_moves.
    def test_a_decommissioning_waits_until_its_target_has_room(self):
        disk = self.enterContext(damage.memory("256m"))
        cluster = self.add_broker("--storage.free_bytes_reserve=1MiB", disk=disk)
        cluster.run("topic", "create", "large", "--assignment", "1,2,3")
        cluster.run("produce", "large", "--compression", "none", stdin=LINES * 12)
        ballast = disk / "ballast"
        ballast.write_bytes(bytes(shutil.disk_usage(disk).free - (50 << 20)))
        brokers.wait_for("its next look at the disk", lambda: free_bytes(self.added) <= 50 << 20)
        cluster.run("broker", "decommission", 3, "--yes")
        stuck = brokers.wait_for("the finding", lambda: finding(cluster, "no_room_for_moves"))
        self.assertEqual(stuck["broker_ids"], [3])
        self.assertEqual(partitions(cluster, "large")[0]["replicas"], [1, 2, 3])
        ballast.unlink()
        brokers.wait_for("the move", lambda: sorted(partitions(cluster, "large")[0]["replicas"]) == [1, 2, 4])
        self.assertEqual(len(cluster.records("large")), 24000)


class HungReads(unittest.TestCase):

    def test_the_leader_hands_over(self):
        cluster = self.enterContext(brokers.Cluster(3))
        cluster.run("topic", "create", "logs", "--assignment", "1,2,3")
        cluster.run("produce", "logs", stdin="one\n")
        leader = cluster.brokers[0]
        leader.stop()
        leader.start(env={**brokers.environment(), "LD_PRELOAD": os.environ["STUCK_IO"],
                          "CATAMARAN_STUCK_IO": str(leader.directory)})
        cluster.wait_until_healthy()
        cluster.run("partition", "elect-leaders")
        brokers.wait_for("its lead", lambda: partitions(cluster, "logs")[0]["leader"] == 1)
        (leader.directory / "reads").touch()
        reader = subprocess.Popen([brokers.CATAMARAN, "consume", "logs", "--offset", "start:end"],
                                  env=brokers.environment(leader.client), stdout=subprocess.PIPE)
        self.addCleanup(reader.communicate)
        self.addCleanup(reader.kill)
        brokers.wait_for("another leader", lambda: partitions(cluster, "logs")[0]["leader"] in (2, 3))
        self.assertEqual([each["value"] for each in cluster.records("logs")], ["one"])


if __name__ == "__main__":
    namespaces.isolate()
    brokers.main()
