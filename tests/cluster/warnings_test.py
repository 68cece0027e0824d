#!/usr/bin/env python3
"""The cluster tells its operator what it can't do: full disks, damage, lost data, settings without effect.

  warnings_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import json
import pathlib
import shutil
import signal
import subprocess
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import brokers
import namespaces

QUICK = ["--cluster.session_timeout_ms=2000", "--quorum.election_timeout_ms=300"]
MEGABYTE = b"x" * 1_000_000


def said(cluster, *words, stdin=b""):
    done = brokers.run(cluster.addresses, *map(str, words), stdin=stdin)
    return (done.stdout + done.stderr).decode(errors="replace")


def finding(cluster, kind):
    report = json.loads(brokers.run(cluster.addresses, "cluster", "health", "-o", "json").stdout or "{}")
    return next((each for each in report.get("findings", []) if each["kind"] == kind), None)


def damage(broker, partition, position):
    with open(min((broker.data / partition).glob("*.log")), "r+b") as log:
        log.seek(position)
        log.write(b"!!")


class DiskFull(unittest.TestCase):
    """Each step of docs/troubleshoot/disk-full.md, on a file system of 120 MiB."""

    def setUp(self):
        self.cluster = brokers.Cluster(1)
        self.broker = self.cluster.brokers[0]
        self.broker.data.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=120m", "tmpfs", self.broker.data], check=True)
        self.cluster.callback(subprocess.run, ["umount", "--lazy", self.broker.data], check=True)
        self.enterContext(self.cluster)
        self.cluster.run("broker", "confirm-clock", 1, "--yes")

    def writes(self, topic="logs"):
        words = ("--timeout", "1s", "produce", topic, "--value-file", "-")
        return brokers.run(self.cluster.addresses, *words, stdin=MEGABYTE).returncode == 0

    def fill(self, *settings):
        self.cluster.run("topic", "create", "logs", "-p", 1, *settings)

        def stays_full():
            return not self.writes() and shutil.disk_usage(self.broker.data).free < (64 << 20) + len(MEGABYTE)
        brokers.wait_for("a full disk", lambda: stays_full() and finding(self.cluster, "storage_full"))
        self.assertIn("\ncatamaran_storage_full 1", self.broker.get("/metrics")[1])
        self.assertIn('size_bytes{topic="logs"', self.broker.get("/metrics/detail")[1])

    def recovers(self):
        self.cluster.wait_until_healthy()
        self.assertTrue(self.writes())

    # Follows the advice of storage_full.
    def test_a_larger_file_system(self):
        self.fill()
        subprocess.run(["mount", "-o", "remount,size=200m", self.broker.data], check=True)
        self.recovers()

    def test_deleting_records_after_another_program_took_the_rest(self):
        self.fill()
        with open(self.broker.data / "other", "wb", buffering=0) as other, self.assertRaises(OSError):
            while True:
                other.write(MEGABYTE)
        deletion = ("topic", "delete-records", "logs", "--partition", "0", "--before", "end", "--yes")
        brokers.wait_for("the deletion", lambda: brokers.run(self.cluster.addresses, *deletion).returncode == 0)
        brokers.wait_for("free space", lambda: not list(self.broker.data.glob("logs-0/*.log")))
        (self.broker.data / "other").unlink()
        self.recovers()

    def test_a_shorter_retention(self):
        self.fill()
        self.cluster.run("topic", "alter", "logs", "--set", "retention.ms=1000", "--yes")
        self.recovers()

    def test_a_smaller_retention(self):
        self.fill("-c", "segment.bytes=4000000")
        self.cluster.run("topic", "alter", "logs", "--set", "retention.bytes=4000000", "--yes")
        self.recovers()

    def test_moving_a_partition_to_a_new_broker(self):
        self.fill()
        self.enterContext(brokers.Broker(f"--cluster.seeds={self.broker.peer}", node=2))
        self.cluster.run("topic", "create", "more", "--assignment", "1")
        self.cluster.run("partition", "reassign", "logs", "--partition", 0, "--replicas", 2, "--yes", "--wait")
        self.cluster.wait_until_healthy()
        self.assertTrue(self.writes("more"))


class Settings(unittest.TestCase):

    def test_the_command_line_says_what_counts(self):
        cluster = self.enterContext(brokers.Cluster(1))
        settings = ("-c", "max.message.bytes=20971520", "-c", "remote.storage.enable=true")
        for text in (said(cluster, "topic", "create", "t", *settings), said(cluster, "topic", "describe", "t"),
                     said(cluster, "topic", "alter", "t", "--set", "segment.ms=5000")):
            self.assertIn("max.message.bytes=20971520: Counts as 8388608", text)
            self.assertIn("remote.storage.enable=true: Has no effect", text)
        cluster.run("topic", "create", "loose", "-c", "durability=async", "-c", "flush.messages=10")
        doctor = said(cluster, "cluster", "doctor")
        self.assertIn("t (max.message.bytes, remote.storage.enable)", doctor)
        self.assertIn("with flush.messages: loose", doctor)

        self.assertIn("confirm-clock", cluster.brokers[0].log())
        self.assertIn("confirm-clock 1", said(cluster, "topic", "alter", "t", "--set", "retention.ms=1000", "--yes"))
        self.assertIn("confirm-clock 1", said(cluster, "topic", "describe", "t"))
        self.assertIn("from now on", said(cluster, "config", "set", "cluster", "topic.durability=async"))
        self.assertIn("own value", said(cluster, "config", "set", "cluster", "topic.min.insync.replicas=1"))
        cluster.run("config", "set", "cluster", "topic.retention.ms=1000", "--yes")
        self.assertIn("confirm-clock 1", said(cluster, "topic", "describe", "loose"))
        cluster.run("config", "unset", "cluster", "topic.retention.ms", "--yes")
        cluster.run("broker", "confirm-clock", 1, "--yes")
        self.assertNotIn("confirm-clock", said(cluster, "topic", "describe", "t"))

        cluster.run("topic", "create", "table", "-c", "cleanup.policy=compact")
        cluster.run("produce", "table", "--key", "k", "--value", "v")
        for how in ("--dry-run", "--yes"):
            text = said(cluster, "topic", "delete-records", "table", "-p", 0, "--before", "end", how)
            self.assertIn("last value", text)

        cluster.run("config", "set", "group/g", "consumer.session.timeout.ms=9000")
        self.assertEqual(cluster.run("config", "get", "group/g", "consumer.session.timeout.ms"), "9000\n")

    def test_addresses_that_lead_nowhere(self):
        cluster = self.enterContext(brokers.Cluster(2, *QUICK, kafka=True))
        first, second = cluster.brokers
        for address, words in ((first.kafka.replace("127.0.0.1", "localhost"), "same address"),
                               ("192.0.2.1:9092", "loopback address")):
            second.stop()
            second.start(f"--advertised.kafka={address}")
            self.assertIn(words, brokers.wait_for(words, lambda: finding(cluster, "address_unreachable"))["message"])
        doctor = " ".join(said(cluster, "cluster", "doctor").split())
        self.assertIn("Kafka clients on this machine can't use broker 2", doctor)
        check = subprocess.run([brokers.CATAMARAND, "--check-config", "--advertised.kafka=a:9092"], capture_output=True,
                               check=False)
        self.assertIn(b"'listen.kafka' isn't", check.stderr)


class Losses(unittest.TestCase):

    def three(self, *flags):
        cluster = self.enterContext(brokers.Cluster(3, *QUICK, *flags))
        for broker in cluster.brokers:
            seeds = [other.peer for other in cluster.brokers if other is not broker]
            broker.flags.append("--cluster.seeds=" + ",".join(seeds))
        brokers.wait_for("three voters", lambda: cluster.run("quorum", "status", "-o", "json").count('"voter"') >= 3)
        return cluster

    def test_health_names_a_damaged_record_until_it_is_deleted(self):
        cluster = self.enterContext(brokers.Cluster(1))
        cluster.run("topic", "create", "t")
        for value in ("a" * 100, "b"):
            cluster.run("produce", "t", "--value", value)
        cluster.brokers[0].stop()
        damage(cluster.brokers[0], "t-0", 100)
        cluster.brokers[0].start()
        said(cluster, "consume", "t", "--offset", "start:end")
        found = brokers.wait_for("the finding", lambda: finding(cluster, "records_unreadable"))
        self.assertIn("t-0, offset 0", found["message"])
        cluster.run("group", "reset-offsets", "stuck", "--topic=t", "--to-earliest", "--yes")
        self.assertEqual(cluster.ask("group", "describe", "stuck")["groups"][0]["offsets"][0]["lag_records"], 2)
        cluster.run(*found["action"].split("'")[3].split()[1:], "--yes")
        cluster.wait_until_healthy()
        self.assertEqual([record["value"] for record in cluster.records("t")], ["b"])

    def damage_everywhere(self, cluster, partition):
        """While all brokers are down: one that returned earlier could repair itself from the others."""
        for broker in cluster.brokers:
            broker.process.send_signal(signal.SIGTERM)
        for broker in cluster.brokers:
            broker.wait(brokers.WAIT_SECONDS_MAX)
            damage(broker, partition, 70)
        for broker in cluster.brokers:
            broker.spawn()
        for broker in cluster.brokers:
            broker.wait_until_ready()

    def follow_the_advice(self, cluster, topic):
        def succeeds():  # the lead can still pass to a replica that hasn't met its damage
            said(cluster, "--timeout", "1s", "consume", topic, "--offset", "start:end")
            action = (finding(cluster, "records_unreadable") or {}).get("action", "")
            commands = [part.split()[1:] for part in action.split("'") if "delete-records" in part]
            return commands and brokers.run(cluster.addresses, *commands[0], "--yes").returncode == 0
        brokers.wait_for("advice that works", succeeds)
        cluster.wait_until_healthy()

    def test_a_record_that_is_damaged_on_all_replicas_is_an_error(self):
        for policy in ("delete", "compact"):
            with self.subTest(policy):
                cluster = self.three()
                cluster.run("topic", "create", "t", "--assignment", "1,2,3", "-c", f"cleanup.policy={policy}")
                for key in "ab":
                    cluster.run("produce", "t", "--key", key, "--value", "a" * 100)
                self.damage_everywhere(cluster, "t-0")
                brokers.wait_for("the error", lambda cluster=cluster: "doesn't match its checksum" in said(
                    cluster, "--timeout", "1s", "consume", "t", "--offset", "start:end"))
                cluster.run("produce", "t", "--key", "c", "--value", "writes go on")
                found = brokers.wait_for("the finding", lambda cluster=cluster: finding(cluster, "records_unreadable"))
                self.assertEqual("Save the directories" in found["action"], policy == "compact", found)
                self.follow_the_advice(cluster, "t")
                self.assertEqual([record["key"] for record in cluster.records("t")], ["b", "c"])

    def test_groups_get_past_damage_of_their_offsets(self):
        cluster = self.three()
        cluster.run("topic", "create", "t")
        cluster.run("produce", "t", "--value", "a")
        for where in ("--to-earliest", "--to-latest"):
            cluster.run("group", "reset-offsets", "g", "--topic", "t", where, "--yes")
        partition = next(log.parent.name for log in cluster.brokers[0].data.glob("__consumer_offsets-*/*.log")
                         if log.stat().st_size > 0)
        number = partition.split("-")[1]
        self.assertIn("is internal", said(cluster, "topic", "delete-records", "__consumer_offsets", "-p", number,
                                          "--before", 1, "--yes"))
        self.damage_everywhere(cluster, partition)
        self.follow_the_advice(cluster, "__consumer_offsets")
        self.assertEqual(cluster.ask("group", "describe", "g")["groups"][0]["offsets"][0]["offset"], 1)

    def test_a_replica_is_verified_before_the_others_go(self):
        cluster = self.three()
        cluster.run("topic", "create", "t", "--assignment", "1,2,3")
        cluster.run("produce", "t", "--value", "a" * 100)
        cluster.brokers[2].stop()
        damage(cluster.brokers[2], "t-0", 100)
        cluster.brokers[2].start()
        cluster.wait_until_healthy()
        cluster.run("partition", "reassign", "t", "--partition", 0, "--replicas", 3, "--yes", "--wait")
        self.assertEqual([record["value"] for record in cluster.records("t")], ["a" * 100])

    def test_an_empty_directory_waits_until_the_killed_one_is_gone(self):
        cluster = self.three("--quorum.dead_after_ms=10000")
        third = cluster.brokers[2]
        third.kill()
        shutil.rmtree(third.data)
        third.start()
        self.assertIn("waits until that directory counts as gone", third.log())

    def lose_a_majority(self, cluster, meanwhile, stop, forgets_a_term=False):
        """Broker 3 goes back in time while broker 1 is away. Only broker 2, which starts last, knows better."""
        first, second, third = cluster.brokers
        cluster.run("topic", "create", "t", "--assignment", "3,2,1")
        cluster.run("produce", "t", "--value", "kept")
        first.stop()
        third.process.send_signal(signal.SIGSTOP)
        shutil.copytree(third.data, cluster.directory / "snapshot")
        if forgets_a_term:
            brokers.wait_for("an election", lambda: "\ncatamaran_quorum_has_leader 0" in second.get("/metrics")[1])
        third.process.send_signal(signal.SIGCONT)
        cluster.run("produce", "t", stdin='lost\n"quoted"\n')
        meanwhile()
        stop()
        shutil.rmtree(third.data)
        shutil.copytree(cluster.directory / "snapshot", third.data)
        third.spawn()
        first.start()
        cluster.run("produce", "t", "--value", "other")
        second.spawn()

        def message():
            text = (finding(cluster, "committed_data_missing") or {}).get("message", "")
            return "t-0, offsets 1 to 2" in text and text
        text = brokers.wait_for("the finding", message)

        def aside(*words):
            return subprocess.check_output([brokers.CATAMARAND, "aside", *words], text=True)
        log = next(line.split()[0] for line in aside("list", second.data).splitlines() if "/t-0 " in line)
        cluster.run("produce", "t", "--json", stdin=aside("read", log, "1"))
        self.assertEqual([record["value"] for record in cluster.records("t")], ["kept", "other", "lost", '"quoted"'])
        second.stop()
        second.start()
        brokers.wait_for("the finding after a restart", message)
        aside("confirm", second.data)
        cluster.wait_until_healthy()
        return text

    def test_committed_topics_and_records_are_kept_aside(self):
        for how in ("stop", "kill"):
            with self.subTest(how):
                cluster = self.three()

                def meanwhile(cluster=cluster):
                    cluster.run("topic", "create", "new", "--assignment", "2,3")
                    cluster.run("produce", "new", "--value", "v")

                def stop(cluster=cluster, how=how):
                    getattr(cluster.brokers[2], how)()
                    getattr(cluster.brokers[1], how)()
                self.assertIn("new-0, offset 0 (the cluster doesn't have this topic)",
                              self.lose_a_majority(cluster, meanwhile, stop, forgets_a_term=how == "kill"))

    # Follows the advice of committed_data_missing.
    def test_committed_records_are_kept_aside_without_a_new_topic(self):
        cluster = self.three()
        _, second, third = cluster.brokers

        def stop():
            third.kill()
            second.stop()
        self.lose_a_majority(cluster, lambda: brokers.wait_for(
            "the follower's high watermark",
            lambda: 'high_watermark{topic="t",partition="0"} 3' in second.get("/metrics/detail")[1]), stop)


if __name__ == "__main__":
    namespaces.isolate()
    brokers.main()
