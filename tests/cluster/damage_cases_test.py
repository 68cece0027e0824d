#!/usr/bin/env python3
"""When a partition waits, continues or reports a loss: damage with an absent replica, and full disks.

  damage_cases_test.py --catamaran PATH --catamarand PATH [Elections | Holes | FullDisks]

Needs confluent_kafka.
"""

import pathlib
import shutil
import sys
import unittest
from typing import Any

from confluent_kafka import Consumer, Producer, TopicPartition

sys.path.extend(str(pathlib.Path(__file__).resolve().parents[1] / folder)
                for folder in ("harness", "broker/front/web"))
import brokers
import damage
import namespaces
from warnings_test import finding, said
from web_client import Web

VALUES = ["first", "second", "third"]
MARKS = "high-watermarks"


class Story(unittest.TestCase):

    def begin(self, cluster: brokers.Cluster) -> None:
        self.cluster = self.enterContext(cluster)
        self.web = Web(cluster.brokers[0])

    def create(self, topic: str, replicas: str = "1,2,3", *settings: str, values: list[str] = VALUES) -> None:
        self.cluster.run("topic", "create", topic, "--assignment", replicas, *(f"--config={each}" for each in settings))
        self.write(topic, *values)

    def write(self, topic: str, *values: str) -> None:
        """A batch for each value."""
        for value in values:
            self.cluster.run("produce", topic, "--value", value)

    def values(self, topic: str) -> list[str]:
        return [record["value"] for record in self.cluster.records(topic)]

    def fetch(self, topic: str, offset: int) -> Any:
        return self.web.ask("/api/catamaran.v1.ConsumerService/Fetch", {"topic": topic, "offset": offset}).json()

    def refusal(self, topic: str) -> str:
        """Why a write isn't stored. Empty: it is."""
        answer = self.web.ask("/api/catamaran.v1.ProducerService/Produce",
                              {"topic": topic, "records": [{"value": ""}], "timeout_ms": 1000}).json()
        return (answer["results"][0].get("error", {}) if "results" in answer else answer).get("reason", "")

    def state(self, topic: str) -> Any:
        return self.web.call("TopicService/GetTopic", name=topic)["topic"]["partitions"][0]

    def await_finding(self, kind: str, *words: str) -> Any:
        def has_words() -> Any:
            found = finding(self.cluster, kind)
            return found and all(each in found["message"] for each in words) and found
        return brokers.wait_for(lambda: f"{kind} with {words}:\n{said(self.cluster, 'cluster', 'health')}", has_words)

    def await_equal(self, topic: str, values: list[str]) -> None:
        """Readers get these values, and each replica has them on disk."""
        self.assertEqual(self.values(topic), values)

        def are_equal() -> bool:
            log, *others = {damage.stored(broker.data / f"{topic}-0") for broker in self.cluster.brokers}
            return not others and all(value.encode() in log for value in values)
        brokers.wait_for(f"equal replicas of {topic}", are_equal)

    def spoil(self, broker: brokers.Broker, topic: str, value: str) -> None:
        (log,) = damage.segments(broker.data / f"{topic}-0")
        log.write_bytes(log.read_bytes().replace(value.encode(), value.upper().encode()))


class Elections(Story):

    def test_only_candidates_that_all_show_a_sign_wait_for_the_absent_one(self) -> None:
        self.begin(cluster := damage.Trio())
        one, two, three = cluster.brokers
        signs = {"sound": [one], "patient": [one, two], "forced": [one, two]}
        for topic in signs:
            self.create(topic)
        cluster.kill()
        for topic, victims in signs.items():
            for broker in victims:
                self.spoil(broker, topic, "third")
        cluster.resume(one, two)

        self.write("sound", "new")  # so the time for which they wait in any case is over
        self.assertEqual(self.values("sound"), [*VALUES, "new"])
        self.assertEqual(self.refusal("patient"), "LEADER_UNKNOWN")
        found = self.await_finding("partition_awaits_all", "2 partitions", "Missing: broker 3.")
        self.assertEqual({each["topic"] for each in found["partitions"]}, {"patient", "forced"})
        self.assertIn("partition elect-leaders --topic TOPIC --partition N --unclean", found["action"])

        cluster.run("partition", "elect-leaders", "--topic", "forced", "--unclean", "--yes")
        self.write("forced", "new")
        cluster.resume(three)
        self.write("patient", "new")
        self.await_equal("sound", [*VALUES, "new"])
        self.await_equal("patient", [*VALUES, "new"])
        self.await_equal("forced", [*VALUES[:2], "new"])
        self.assertLessEqual(set(cluster.aside()), {"forced-0"})

    def lose_without_a_sign(self) -> None:
        """Brokers 1 and 2 go back to the first record. Broker 3 knows that the others were committed."""
        self.begin(cluster := damage.Trio())
        one, two, three = cluster.brokers
        self.create("led", "3,1,2", values=VALUES[:1])
        self.create("followed", "1,2,3", values=VALUES[:1])
        brokers.wait_for("the marks", lambda: all((broker.data / MARKS).exists() for broker in (one, two)))
        for broker in (one, two):
            shutil.copy(broker.data / MARKS, broker.directory)
            for name in ("led-0", "followed-0"):
                shutil.copytree(broker.data / name, broker.directory / name)
        for topic in ("led", "followed"):
            self.write(topic, *VALUES[1:])
        brokers.wait_for("broker 3's marks",
                         lambda: (three.data / MARKS).read_bytes().count(len(VALUES).to_bytes(8) + bytes(8)) == 2)
        cluster.kill()
        for broker in (one, two):
            shutil.copy(broker.directory / MARKS, broker.data)
            for name in ("led-0", "followed-0"):
                damage.put_back(broker.directory / name, broker.data / name)

    def test_a_loss_without_a_sign_is_repaired_if_the_intact_one_runs(self) -> None:
        self.lose_without_a_sign()
        one, two, three = self.cluster.brokers
        self.cluster.resume(three, one)
        self.cluster.resume(two)
        for topic in ("led", "followed"):
            self.write(topic, "new")
            self.await_equal(topic, [*VALUES, "new"])
        self.cluster.wait_until_healthy()
        self.assertEqual(self.cluster.aside(), [])

    def test_a_loss_without_a_sign_is_reported_when_the_intact_one_returns(self) -> None:
        self.lose_without_a_sign()
        one, two, three = self.cluster.brokers
        self.cluster.resume(one, two)
        for topic in ("led", "followed"):
            self.write(topic, "new")
        self.cluster.resume(three)
        self.await_finding("committed_data_missing", "Broker 3", "led-0, offsets 1 to 2", "followed-0, offsets 1 to 2")
        for topic in ("led", "followed"):
            self.await_equal(topic, ["first", "new"])
            (kept,) = three.data.glob(f"aside/*/{topic}-0")
            self.assertRegex(damage.stored(kept), b"(?s)second.*third")

    # Follows the advice of partition_lost.
    def test_a_sole_replica_says_what_it_has_lost(self) -> None:
        self.begin(brokers.Cluster(1, console=True))
        (broker,) = self.cluster.brokers
        self.create("restored", "1")
        self.create("forced", "1", values=VALUES[:2])
        self.create("unwritten", "1", values=[])
        broker.stop()
        (broker.data / "restored-0").rename(broker.directory / "backup")
        shutil.rmtree(broker.data / "forced-0")
        broker.start()
        self.write("unwritten", "new")
        self.await_finding("partition_lost", "2 partitions", "restored-0 lacks at least the offsets 0 to 2.",
                           "forced-0 lacks at least the offsets 0 to 1.")
        self.assertEqual(self.refusal("restored"), "LEADER_UNKNOWN")

        self.cluster.run("partition", "elect-leaders", "--topic", "forced", "--unclean", "--yes")
        self.write("forced", "new")
        broker.stop()
        (broker.directory / "backup").rename(broker.data / "restored-0")
        broker.start()
        self.cluster.wait_until_healthy()
        self.assertEqual((self.values("restored"), self.values("forced")), (VALUES, ["new"]))

    def test_a_restarted_leader_below_its_minimum_serves_what_it_served(self) -> None:
        self.begin(damage.Trio())
        one, two, _ = self.cluster.brokers
        self.create("t", "1,2", "min.insync.replicas=2")
        self.cluster.run("topic", "delete-records", "t", "--partition", 0, "--before", 1, "--yes")
        two.stop()
        brokers.wait_for("one in-sync replica", lambda: self.state("t")["in_sync_replicas"] == [1])
        for end in (one.kill, one.stop):
            end()
            one.start()
            self.assertEqual(self.values("t"), VALUES[1:])
            self.assertEqual(self.refusal("t"), "NOT_ENOUGH_REPLICAS")


class Holes(Story):

    def check_damage_on_all(self) -> None:
        for broker in self.cluster.brokers:
            self.spoil(broker, "t", "second")
        self.cluster.resume(*self.cluster.brokers)
        self.write("t", "new")
        brokers.wait_for("the reader's error", lambda: self.fetch("t", 1).get("reason") == "CORRUPT_LOG")
        self.assertIn("--before 2", self.await_finding("records_unreadable", "t-0, offset 1")["action"])
        for offsets, expected in (("0:1", ["first"]), ("2:end", ["third", "new"])):
            self.assertEqual(self.cluster.run("consume", "t", "--offset", offsets).split(), expected)

    def test_a_batch_that_all_have_lost_in_a_crash(self) -> None:
        self.begin(damage.Trio())
        self.create("t")
        self.cluster.kill()
        self.check_damage_on_all()

    def test_a_batch_that_all_have_lost_after_a_clean_stop(self) -> None:
        self.begin(damage.Trio())
        self.create("t")
        for broker in self.cluster.brokers:
            broker.stop()
        self.check_damage_on_all()

    # Follows the advice of records_unreadable.
    def test_a_batch_that_only_a_stopped_replica_has(self) -> None:
        self.begin(cluster := damage.Trio())
        one, two, three = cluster.brokers
        self.create("t")
        three.stop()
        self.write("t", "fourth")
        cluster.kill()
        for broker in (one, two):
            self.spoil(broker, "t", "second")
        cluster.resume(one, two)
        self.await_finding("records_unreadable", "t-0, offset 1", "no writes until it has asked broker 3 ")
        self.assertTrue(self.refusal("t"))
        self.assertEqual([record["offset"] for record in self.fetch("t", 0)["records"]], ["0"])
        self.assertNotEqual(self.fetch("t", 1).get("reason"), "CORRUPT_LOG")
        self.assertEqual(self.fetch("t", 2).get("records", []), [])

        cluster.resume(three)
        self.write("t", "new")
        self.await_equal("t", [*VALUES, "fourth", "new"])
        cluster.wait_until_healthy()

    def test_health_names_a_stopped_replica_before_it_advises_a_deletion(self) -> None:
        self.begin(cluster := damage.Trio())
        one, two, three = cluster.brokers
        self.create("t")
        for broker in (three, two, one):
            broker.stop()
        for broker in (one, two):
            self.spoil(broker, "t", "second")
        cluster.resume(one, two)
        brokers.wait_for("a finding", lambda: self.fetch("t", 1) and finding(cluster, "records_unreadable"))
        found = self.await_finding("records_unreadable", "t-0, offset 1", "not asked yet: broker 3")
        self.assertNotIn("delete-records", found["action"])
        cluster.resume(three)
        self.assertEqual(self.values("t"), VALUES)

    def test_the_metadata_shows_that_zeros_are_no_incomplete_end(self) -> None:
        self.begin(cluster := damage.Trio())
        one, two, _ = cluster.brokers
        long = "long" * 500
        self.create("t", "1,2", "min.insync.replicas=2", values=["first", long])
        two.stop()  # so that the leader reports what is committed
        two.start()
        self.write("t", "third")
        cluster.kill()
        (log,) = damage.segments(one.data / "t-0")
        log.write_bytes(log.read_bytes().replace(long.encode(), bytes(len(long))))
        for file in (*damage.checkpoints(log.parent), one.data / MARKS):
            file.unlink()
        self.spoil(two, "t", "third")
        cluster.resume(*cluster.brokers)
        self.assertEqual(self.values("t"), ["first", long, "third"])

    def test_a_nameless_directory_of_a_recreated_topic_makes_way(self) -> None:
        self.begin(cluster := damage.Trio())
        three = cluster.brokers[2]
        self.create("t")
        three.stop()
        log = three.data / "t-0"
        for file in (log / "topic-id", log / "history", *damage.checkpoints(log)):
            file.write_bytes(b"")
        cluster.run("topic", "delete", "t", "--purge", "--yes")
        self.create("t", "1,2")
        three.start()
        brokers.wait_for("the new name", (three.data / "stray.0").exists)
        self.assertFalse(log.exists())

    def check_removal_under(self, replicas: str) -> None:
        self.begin(damage.Trio())
        self.create("t", replicas)
        directory = self.cluster.brokers[0].data / "t-0"
        shutil.rmtree(directory)
        values = list(VALUES)

        def is_back() -> bool:  # a write looks for its file once a second
            values.append(f"new {len(values)}")
            self.write("t", values[-1])
            return directory.exists()
        brokers.wait_for("the directory", is_back)
        self.await_equal("t", values)
        self.cluster.wait_until_healthy()
        self.assertEqual(self.cluster.aside(), [])

    def test_a_directory_is_removed_under_a_follower(self) -> None:
        self.check_removal_under("2,1,3")

    def test_a_directory_is_removed_under_a_leader(self) -> None:
        self.check_removal_under("1,2,3")


class FullDisks(Story):

    def setUp(self) -> None:
        self.begin(damage.Trio(kafka=True, parent=self.enterContext(damage.memory("1g"))))

    def fill(self, scope: str) -> None:
        reserve = shutil.disk_usage(self.cluster.directory).total
        self.cluster.run("config", "set", scope, f"storage.free_bytes_reserve={reserve}")

    def test_a_full_leader_gives_way(self) -> None:
        topics = ("sync", "async")
        for topic in topics:
            self.create(topic, "1,2,3", f"durability={topic}")
        self.fill("broker/1")
        self.assertEqual(self.await_finding("storage_full")["broker_ids"], [1])
        for topic in topics:
            self.write(topic, "new")
            self.assertEqual(sorted(self.state(topic)["in_sync_replicas"]), [2, 3])
        self.cluster.run("config", "unset", "broker/1", "storage.free_bytes_reserve")
        for topic in topics:
            self.await_equal(topic, [*VALUES, "new"])
        self.cluster.wait_until_healthy()

    def test_all_are_full_and_readers_work_off_the_backlog(self) -> None:
        self.create("in", values=["job"])
        self.create("out", "2,3,1", "durability=async", values=[])
        self.web.call("QueueService/CreateQueue", queue="jobs", topics=["in"],
                      configs={"share.record.lock.duration.ms": "1000", "share.retry.backoff.ms": ""})
        settings = {"bootstrap.servers": self.cluster.brokers[0].kafka, "log_level": 0}
        consumer = Consumer({**settings, "group.id": "g"})
        self.addCleanup(consumer.close)
        committing, aborting = (Producer({**settings, "transactional.id": name}) for name in "ca")
        for producer, offset in ((committing, 1), (aborting, 2)):
            producer.init_transactions()
            producer.begin_transaction()
            producer.produce("out", str(offset))
            producer.send_offsets_to_transaction([TopicPartition("in", 0, offset)], consumer.consumer_group_metadata())
            producer.flush()
        before = [self.state(topic) for topic in ("in", "out")]

        self.fill("cluster")
        brokers.wait_for("three full disks", lambda: all(
            "\ncatamaran_storage_full 1" in broker.get("/metrics")[1] for broker in self.cluster.brokers))
        self.assertEqual(self.refusal("in"), "STORAGE_FULL")
        committing.commit_transaction(brokers.WAIT_SECONDS_MAX)
        aborting.abort_transaction(brokers.WAIT_SECONDS_MAX)
        brokers.wait_for("their ends", lambda: not self.web.call("TransactionService/ListTransactions")["transactions"])
        self.assertEqual(consumer.committed([TopicPartition("in", 0)], brokers.WAIT_SECONDS_MAX)[0].offset, 1)
        self.assertEqual(self.values("out"), ["1"])
        for attempt in (1, 2, 3):  # two locks take longer than the controller waits before it moves leaders
            (delivery,) = self.web.call("QueueService/Pull", queue="jobs", max_wait_ms=20_000)["deliveries"]
            self.assertEqual(delivery["delivery_count"], attempt)
        self.assertEqual([self.state(topic) for topic in ("in", "out")], before)


if __name__ == "__main__":
    namespaces.isolate()
    brokers.main()
