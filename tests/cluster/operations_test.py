#!/usr/bin/env python3
"""What operators do to a cluster, and do wrong: three real brokers, each case as the manual says.

  operations_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import json
import os
import pathlib
import shutil
import signal
import sys
import threading
import time
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import brokers

FAST = ["--cluster.session_timeout_ms=1000", "--quorum.election_timeout_ms=300", "--quorum.dead_after_ms=10000"]
CONFLICT = 4  # docs/configuration.md, "Exit codes"


class Node(brokers.Broker):
    """A broker whose seeds can change between its runs."""

    def __init__(self, node, seeds):
        super().__init__(*FAST, node=node)
        self.seeds = seeds

    def command(self):
        return [*super().command(), "--cluster.seeds=" + ",".join(self.seeds())]


class Operations(unittest.TestCase):

    def setUp(self):
        self.root = self.enterContext(brokers.Workspace()).directory
        self.nodes = [self.node(node, self.seeds_of(node)) for node in (1, 2, 3)]
        for each in self.nodes:
            each.spawn()
        self.await_cluster()

    def seeds_of(self, node):
        # The first broker founds the cluster; a directory that is in one finds the others by them.
        def seeds():
            others = [each for each in self.nodes if each.node != node]
            if node == 1 and not (self.nodes[0].data / "meta.properties").exists():
                return []
            return [each.peer for each in others]
        return seeds

    def node(self, node, seeds):
        made = Node(node, seeds)
        self.addCleanup(made.close)
        self.addCleanup(made.kill)
        return made

    def cli(self, *words, code=0, at=None):
        result = brokers.run(",".join(each.client for each in (at or self.nodes)), *words)
        self.assertEqual(result.returncode, code, f"{words}: {result.stdout.decode()} {result.stderr.decode()}")
        return result.stdout.decode()

    def await_cluster(self):
        for each in self.nodes:
            self.cli("cluster", "info", "--wait", f"{brokers.WAIT_SECONDS_MAX}s", at=[each])
        brokers.wait_for("three voters", lambda: len(self.voters()) == 3)
        self.cli("cluster", "health", f"--exit-when-healthy={brokers.WAIT_SECONDS_MAX}s")

    def voters(self):
        result = brokers.run(self.nodes[0].client, "quorum", "status", "--stale", "-o", "json")
        members = json.loads(result.stdout)["members"] if result.returncode == 0 else []
        return {member["node_id"]: member["directory_id"] for member in members if member["membership"] == "voter"}

    def topics(self, node):
        return set(self.cli("topic", "list", "-o", "name", at=[node]).split())

    def end_of(self, node, *flags):
        """Starts a broker that must refuse to run: its exit code and what it said."""
        node.spawn(*flags)
        return node.wait(), node.log()

    def test_a_rolling_restart_under_topic_churn(self):
        made, failed, enough = [], [], threading.Event()

        def churn():
            while not enough.is_set():
                name = f"t{len(made)}"
                addresses = ",".join(each.client for each in self.nodes)
                result = brokers.run(addresses, "topic", "create", name, "-p", "2", "-r", "1")
                if result.returncode != 0:
                    failed.append(result.stderr.decode())
                    return
                made.append(name)

        worker = threading.Thread(target=churn)
        worker.start()
        try:
            for each in self.nodes:
                before = len(made)
                self.assertEqual(each.stop(), 0, each.log())
                brokers.wait_for("topics are made without it", lambda least=before: len(made) > least + 2 or failed)
                each.spawn()
                self.cli("cluster", "info", "--wait", f"{brokers.WAIT_SECONDS_MAX}s", at=[each])
                self.cli("cluster", "health", f"--exit-when-healthy={brokers.WAIT_SECONDS_MAX}s")
        finally:
            enough.set()
            worker.join()
        self.assertEqual(failed, [])
        for each in self.nodes:
            brokers.wait_for("every topic at every broker", lambda node=each: set(made) == self.topics(node))

    def test_a_wiped_voter_comes_back_as_a_new_member(self):
        self.cli("topic", "create", "kept", "-r", "1", "--assignment", "1")
        self.cli("topic", "create", "gone", "-r", "1", "--assignment", "2")
        wiped = self.nodes[1]
        directory = self.voters()[2]
        wiped.kill()
        shutil.rmtree(wiped.data)
        # Whose directory was heard a moment ago may be running: its number isn't given away.
        code, said = self.end_of(wiped)
        self.assertEqual(code, CONFLICT, said)
        self.assertIn("quorum.dead_after_ms", said)

        # And then it's refused as long as nobody has said that what only that one had is gone.
        def says_what_is_missing():
            code, said = self.end_of(wiped)
            self.assertEqual(code, CONFLICT, said)
            return "only copy of gone-0" in said
        brokers.wait_for("the start tells what would be lost", says_what_is_missing)

        def comes():
            if wiped.has_ended():
                wiped.spawn("--data.accept_loss=true")
            return brokers.run(wiped.client, "cluster", "info", "--wait", "5s").returncode == 0
        brokers.wait_for("the new directory is taken", comes)
        brokers.wait_for("it votes under its new directory",
                         lambda: len(self.voters()) == 3 and self.voters()[2] != directory)
        health = json.loads(self.cli("cluster", "health", "-o", "json", code=10))
        self.assertEqual([finding["kind"] for finding in health["findings"]], ["partition_lost"])
        self.assertIn("topic", health["findings"][0]["action"])
        self.cli("topic", "delete", "gone", "--purge", "--yes")
        self.cli("cluster", "health")

    def records_of(self, topic):
        return self.cli("consume", topic, "--offset", "start:end").split()

    def directory_of(self, node):
        lines = (node.data / "meta.properties").read_text().splitlines()
        return next(line.partition("=")[2] for line in lines if line.startswith("directory.id="))

    def put_back(self, node, copy):
        shutil.rmtree(node.data)
        shutil.copytree(copy, node.data)

    # The others know that it's old, also after all have been restarted; what was acknowledged stays.
    def test_an_older_copy_of_a_directory_joins_again(self):
        one, two, three = self.nodes
        copy = self.root / "copy"
        self.assertEqual(three.stop(), 0)
        shutil.copytree(three.data, copy)
        directory = self.directory_of(three)
        three.spawn()
        self.await_cluster()
        self.assertEqual(one.stop(), 0)
        self.cli("topic", "create", "new", "-p", "1")
        self.cli("produce", "new", "--value", "acknowledged")
        two.stop()
        three.stop()
        self.put_back(three, copy)
        one.spawn()
        three.spawn()
        brokers.wait_for("it's rejected", lambda: "directory_refused" in three.log())
        two.spawn()
        self.await_cluster()
        self.assertEqual(self.records_of("new"), ["acknowledged"])
        self.assertNotEqual(self.directory_of(three), directory)
        brokers.wait_for("it votes under its new directory", lambda: self.voters().get(3) == self.directory_of(three))

    # Made while the broker runs, as a volume's snapshot is: its leader misses what it had confirmed.
    def test_a_snapshot_of_a_running_disk_joins_again(self):
        three = self.nodes[2]
        copy = self.root / "copy"
        self.cli("quorum", "transfer", "1")
        self.cli("topic", "create", "its", "-r", "1", "--assignment", "3")
        self.cli("produce", "its", "--value", "old")
        three.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, three.process.pid, os.WSTOPPED)  # a thread can still be renaming a file
        shutil.copytree(three.data, copy)
        three.process.send_signal(signal.SIGCONT)
        self.cli("topic", "create", "new", "-p", "1")
        self.cli("produce", "its", "--value", "lost with the disk")
        three.kill()
        self.put_back(three, copy)
        # Nobody else has 'its': that is for a person to decide, and the older records are still there.
        code, said = self.end_of(three)
        self.assertEqual(code, CONFLICT, said)
        self.assertIn("no other broker has a copy of its-0", said)
        three.spawn("--data.accept_loss=true")
        self.cli("cluster", "info", "--wait", f"{brokers.WAIT_SECONDS_MAX}s", at=[three])
        self.cli("partition", "elect-leaders", "--topic", "its", "--unclean", "--yes")
        self.await_cluster()
        self.assertEqual(self.records_of("its"), ["old"])

    def test_swapped_directories_are_refused(self):
        two, three = self.nodes[1:]
        self.assertEqual((two.stop(), three.stop()), (0, 0))
        two.data, three.data = three.data, two.data
        for node, owner in ((two, 3), (three, 2)):
            code, said = self.end_of(node)
            self.assertEqual(code, CONFLICT, said)
            self.assertIn(f"node {owner}", said)
        two.data, three.data = three.data, two.data
        two.spawn()
        three.spawn()
        self.await_cluster()

    def test_an_id_that_is_taken_is_refused(self):
        thief = self.node(2, lambda: [each.peer for each in self.nodes])
        code, said = self.end_of(thief)
        self.assertEqual(code, CONFLICT, said)
        self.assertIn(self.nodes[1].client, said)
        self.assertIn("node.id", said)
        self.assertIsNone(self.nodes[1].process.poll(), "the one that was there goes on")
        self.cli("cluster", "health")

    def test_another_clusters_broker_is_refused(self):
        other = self.node(4, lambda: [])
        other.spawn()
        self.cli("cluster", "info", "--wait", f"{brokers.WAIT_SECONDS_MAX}s", at=[other])
        foreign = json.loads(self.cli("cluster", "info", "-o", "json", at=[other]))["cluster_id"]
        self.assertEqual(other.stop(), 0)
        # Its directory belongs to another cluster than the one that it's told of.
        own = json.loads(self.cli("cluster", "info", "-o", "json"))["cluster_id"]
        code, said = self.end_of(other, f"--cluster.id={own}")
        self.assertEqual(code, CONFLICT, said)
        self.assertIn(foreign, said)
        # A new one that wants another cluster isn't taken into this one, and says why it waits.
        new = self.node(5, lambda: [self.nodes[0].peer])
        new.spawn(f"--cluster.id={foreign}")
        self.nodes.append(new)
        # One whose seed is dead says that, too.
        lost = self.node(6, lambda: [other.peer])
        lost.spawn()
        self.nodes.append(lost)
        brokers.wait_for("it says that nobody answers", lambda: "none answers" in lost.log())
        brokers.wait_for("it says whose seed that is", lambda: own in new.log())
        self.assertNotIn(5, {b["broker_id"] for b in json.loads(self.cli("broker", "list", "-o", "json"))["brokers"]})

    def test_dead_brokers_hold_nobody_up(self):
        self.cli("topic", "create", "theirs", "--assignment", "2", "--assignment", "3")
        one, two, three = self.nodes
        leader = json.loads(self.cli("cluster", "info", "-o", "json"))["controller_id"]
        dead = two if leader != 2 else three
        dead.kill()
        begun = time.monotonic()
        self.cli("topic", "delete", "theirs", "--yes", at=[one])
        self.assertLess(time.monotonic() - begun, 20, "it waits for a dead broker's partitions")
        # Without a majority a change is refused in time, and surely not made.
        other = three if dead is two else two
        other.kill()
        def refusal(topic):
            tried = brokers.run(one.client, "topic", "create", topic, "--timeout", "4s", "-o", "json")
            return json.loads(tried.stderr)["error"]["reason"]

        # Until the controller has seen that it's alone, it can't tell what becomes of a change.
        brokers.wait_for("nobody leads the quorum", lambda: refusal("early") == "LEADER_UNKNOWN")
        self.assertEqual(refusal("cars"), "LEADER_UNKNOWN")
        dead.spawn()
        other.spawn()
        self.await_cluster()
        self.assertNotIn("cars", self.topics(one))

    def test_all_addresses_change(self):
        self.cli("topic", "create", "cars", "-p", "3", "-r", "1")
        for each in self.nodes:
            each.kill()
        for each in self.nodes:
            each.move()
        for each in self.nodes:
            each.spawn()
        self.await_cluster()
        self.assertEqual(self.topics(self.nodes[2]), {"cars"})
        listed = json.loads(self.cli("broker", "list", "-o", "json"))["brokers"]
        self.assertEqual([b["address"] for b in listed], [each.client for each in self.nodes])


if __name__ == "__main__":
    brokers.main()
