#!/usr/bin/env python3
"""An operator does what health says, and ends with a healthy cluster and all records.

  [FAILING_SYNC=LIBRARY] advice_test.py --catamaran PATH --catamarand PATH [unittest arguments]

The commands are taken from the findings, so a wrong one fails here. tests/docs/health_findings_test.py reads the
comments "Follows the advice of", and requires one for each finding about data.
"""

import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import unittest
from typing import Any

sys.path += [str(pathlib.Path(__file__).resolve().parents[1] / folder)
             for folder in ("harness", "buckets", "conformance")]
import brokers
import damage
import namespaces
import tiered
from open_transaction import open_transaction
from warnings_test import finding, said

VALUES = ["first", "second", "third"]
WRONG_DIRECTORY = 4  # exit code


class Operator(unittest.TestCase):
    cluster: brokers.Cluster

    def begin_with_a_bucket(self, parent: pathlib.Path | None = None) -> None:
        self.bucket = self.enterContext(brokers.Workspace()).directory / "bucket"
        self.bucket.mkdir()
        self.cluster = self.enterContext(brokers.Cluster(
            1, f"--tier.url=file://{self.bucket}", "--tier.upload_after_ms=1s", console=True, parent=parent))
        (self.broker,) = self.cluster.brokers
        tiered.enable(self.cluster)
        self.cars = tiered.Topic(self.cluster, "cars", "retention.ms=-1")
        self.cars.write()
        self.cars.wait_until_released()

    def begin_with_a_source(self) -> None:
        """The source has two names, east and other."""
        self.source = self.enterContext(brokers.Cluster(1, kafka=True))
        for name in ("east", "other"):
            (self.source.directory / f"{name}.toml").write_text(
                f'brokers = "{self.source.brokers[0].kafka}"\ntls = false\n')
        self.cluster = self.enterContext(brokers.Cluster(1, f"--mirror.sources={self.source.directory}", kafka=True))
        (self.broker,) = self.cluster.brokers

    def create(self, topic: str, *flags: str, at: brokers.Cluster | None = None) -> None:
        """With a batch for each of VALUES."""
        cluster = at or self.cluster
        cluster.run("topic", "create", topic, *(flags or ["--partitions=1"]))
        for value in VALUES:
            cluster.run("produce", topic, "--key", value, "--value", value)

    def await_values(self, topic: str, values: list[str] = VALUES) -> None:
        def read() -> list[str]:
            words = ("--timeout", "2s", "consume", topic, "--offset", "start:end")
            return brokers.run(self.cluster.addresses, *words).stdout.decode().split()
        brokers.wait_for(lambda: f"{values} in {topic}, which has {read()}", lambda: read() == values)

    def health(self) -> str:
        return said(self.cluster, "cluster", "health")

    def await_finding(self, kind: str, *words: str) -> str:
        """Its message and its action, once they have all the words."""
        def text() -> str:
            found = finding(self.cluster, kind)
            whole = f"{found['message']} {found['action']}" if found else ""
            return whole if all(each in whole for each in words) else ""
        return brokers.wait_for(lambda: f"{kind} with {words}:\n{self.health()}", text)

    def follow(self, advice: str, part: str, *more: str, **placeholders: object) -> str:
        """Runs the advice's first command that has `part`, which must succeed. Returns all that it has said."""
        commands = [each for each in re.findall(r"'catamaran ([^']+)'", advice) if part in each]
        self.assertTrue(commands, f"no command with '{part}' in: {advice}")
        words = re.sub(r"\b[A-Z]+\b", lambda name: str(placeholders[name[0]]), commands[0]).split()
        done = brokers.run(self.cluster.addresses, *words, *more)
        text = " ".join((done.stdout + done.stderr).decode().split())
        self.assertEqual(done.returncode, 0, f"{words}: {text}")
        return text

    def await_no_finding(self) -> None:
        """Stricter than the status `healthy`, which the warnings about work don't change."""
        def is_clean() -> Any:
            report = json.loads(brokers.run(self.cluster.addresses, "cluster", "health", "-o", "json").stdout or "{}")
            return report and all(each["severity"] == "info" for each in report["findings"])
        brokers.wait_for(lambda: f"the end of all findings:\n{self.health()}", is_clean)

    def spoil(self, topic: str, value: str) -> None:
        (log,) = damage.segments(self.broker.data / f"{topic}-0")
        log.write_bytes(log.read_bytes().replace(value.encode(), value.upper().encode()))


class FullDisk(Operator):

    # Follows the advice of storage_full and tier_stalled.
    def test_a_tiered_topic_makes_room_and_keeps_its_history(self) -> None:
        self.begin_with_a_bucket(parent=self.enterContext(damage.memory("256m")))
        cluster = self.cluster
        cluster.run("topic", "alter", "cars", "--unset", "local.retention.bytes")
        away = self.bucket.rename(self.bucket.with_name("away"))
        self.cars.write(8_000)
        reserve = shutil.disk_usage(self.broker.data).free + (2 << 20)
        cluster.run("config", "set", "cluster", f"storage.free_bytes_reserve={reserve}")
        stalled = self.await_finding("tier_stalled")
        full = self.await_finding("storage_full")
        self.assertIn("Fix the finding tier_stalled", full)
        refusal = said(cluster, "--timeout", "1s", "produce", "cars", "--value", "more")
        self.assertIn("cluster health", refusal)
        for text in (full, refusal, self.broker.get("/readyz")[1]):
            self.assertNotRegex(" ".join(text.split()), r"(?<!Don't )[Ll]ower (its )?retention|set retention|Delete ")
        # Whoever tries it anyway learns the cost, also while the bucket is away.
        self.assertRegex(said(cluster, "topic", "alter", "cars", "--set", "retention.bytes=300KiB", "--dry-run"),
                         r"This (can )?deletes? .*records of cars")

        cluster.run("topic", "alter", "cars", "--set", "protected=true")
        self.follow(full, "topic alter", TOPIC="cars", SIZE="64KiB")
        away.rename(self.bucket)
        self.follow(stalled, "tier check")
        self.await_no_finding()
        self.cars.write(1)
        self.cars.check_records()

    def test_only_a_plain_topic_is_told_to_give_up_records(self) -> None:
        cluster = self.cluster = self.enterContext(brokers.Cluster(1))
        self.create("table", "--config=cleanup.policy=compact")
        self.create("ledger", "--config=protected=true")
        cluster.run("config", "set", "cluster", f"storage.free_bytes_reserve={1 << 40}")
        advice = self.await_finding("storage_full")
        self.assertIn("Retention frees nothing in a compacted topic", advice)
        self.assertIn("A protected topic refuses", advice)
        self.assertNotIn("topic alter", advice)

        cluster.run("config", "unset", "cluster", "storage.free_bytes_reserve")
        self.await_no_finding()
        logs = tiered.Topic(cluster, "logs", "remote.storage.enable=false")
        logs.write()
        cluster.run("config", "set", "cluster", f"storage.free_bytes_reserve={1 << 40}")
        preview = self.follow(self.await_finding("storage_full"), "topic alter", TOPIC="logs", SIZE="100KiB")
        self.assertRegex(preview, r"This deletes .*\d+ .*records of logs")
        logs.check_records()


class Bucket(Operator):

    def setUp(self) -> None:
        self.begin_with_a_bucket()

    def store_a_newer_catalog(self, known: set[pathlib.Path]) -> None:
        """Leaves the broker stopped."""
        tiered.Topic(self.cluster, "staging")
        self.broker.stop()
        self.broker.start()  # a new controller stores its catalog at once
        brokers.wait_for("a new catalog", lambda: set(self.bucket.glob("*/catalog/*")) - known)
        self.broker.stop()

    # Follows the advice of tier_damaged.
    def test_an_object_is_put_back(self) -> None:
        oldest = min(self.bucket.glob("*/*/0/*"))
        saved = oldest.rename(self.bucket.with_name("saved"))
        read = ("--timeout", "1s", "consume", "cars", "--offset", "0:1")
        brokers.wait_for("a reader's loss", lambda: said(self.cluster, *read) and finding(self.cluster, "tier_damaged"))
        advice = self.await_finding("tier_damaged")
        saved.rename(oldest)
        self.follow(advice, "tier repair")
        self.await_no_finding()
        self.cars.check_records()

    # Follows the advice of bucket_contested.
    def test_a_copy_of_the_cluster_has_used_the_bucket(self) -> None:
        self.broker.stop()
        original = shutil.copytree(self.broker.data, self.broker.directory / "original")
        catalogs = set(self.bucket.glob("*/catalog/*"))
        self.broker.start()  # as the copy
        self.store_a_newer_catalog(catalogs)
        damage.put_back(original, self.broker.data)
        self.broker.start()
        self.follow(self.await_finding("bucket_contested"), "tier confirm", "--yes")
        self.await_no_finding()
        self.cars.write()
        self.cars.wait_until_released()
        self.cars.check_records()

    # Follows the advice of bucket_contested.
    def test_the_records_from_after_a_backup_are_saved_before_the_confirmation(self) -> None:
        self.broker.stop()
        backup = shutil.copytree(self.broker.data, self.broker.directory / "backup")
        backed_up, catalogs = len(self.cars.values), set(self.bucket.glob("*/catalog/*"))
        self.broker.start()
        self.cars.write()
        brokers.wait_for("all uploads", lambda: self.cars.offset("uploaded") == len(self.cars.values))
        self.store_a_newer_catalog(catalogs)
        damage.put_back(backup, self.broker.data)
        self.broker.start()
        advice = self.await_finding("bucket_contested")
        self.follow(advice, "tier restore", TOPIC="cars", NAME="saved")
        self.follow(advice, "tier confirm", "--yes")
        self.await_no_finding()
        self.await_values("saved", self.cars.values)
        self.await_values("cars", self.cars.values[:backed_up])

    # Follows the advice of partition_lost.
    def test_a_partition_without_a_replica_keeps_what_the_bucket_has(self) -> None:
        brokers.wait_for("all uploads", lambda: self.cars.offset("uploaded") == len(self.cars.values))
        self.broker.stop()
        shutil.rmtree(self.broker.data / "cars-0")
        self.broker.start()
        advice = self.await_finding("partition_lost")
        self.assertIn("The bucket has cars-0 up to offset 299.", advice)
        self.assertNotIn("delete", advice)
        self.follow(advice, "elect-leaders", "--yes", TOPIC="cars", N=0)
        self.await_no_finding()
        self.cars.write(1)
        self.cars.check_records()


class Brokers(Operator):

    # Follows the advice of partition_awaits_one, partition_below_min_in_sync and partition_under_replicated.
    def test_a_broker_is_started_again(self) -> None:
        cluster = self.cluster = self.enterContext(damage.Trio())
        self.create("sole", "--assignment=3")
        self.create("pair", "--assignment=1,3", "--config=min.insync.replicas=2")
        self.create("table", "--assignment=3,2,1", "--config=cleanup.policy=compact")
        cluster.brokers[2].kill()
        for kind in ("partition_awaits_one", "partition_below_min_in_sync", "partition_under_replicated"):
            self.await_finding(kind, "broker 3.", "Start these brokers")
        cluster.brokers[2].start()
        self.await_no_finding()
        for topic in ("sole", "pair", "table"):
            self.await_values(topic)

    # Follows the advice of partition_awaits_all and no_controller.
    def test_all_brokers_are_started_after_a_crash(self) -> None:
        cluster = self.cluster = self.enterContext(damage.Trio())
        one, two, three = cluster.brokers
        self.create("t", "--assignment=1,2,3")
        cluster.kill()
        for self.broker in (one, two):
            self.spoil("t", "third")
        cluster.resume(one, two)
        self.await_finding("partition_awaits_all", "Missing: broker 3.", "Otherwise, start these brokers")
        two.kill()
        self.follow(self.await_finding("no_controller", "Start the voters"), "quorum status")
        cluster.resume(two, three)
        self.await_no_finding()
        self.await_values("t")

    def test_the_unclean_election_leaves_the_topics_other_partitions_waiting(self) -> None:
        cluster = self.cluster = self.enterContext(damage.Trio())
        _, two, three = cluster.brokers
        cluster.run("topic", "create", "t", "--assignment=3,2", "--assignment=3,2", "--config=min.insync.replicas=1")
        cluster.run("quorum", "transfer", 1)
        two.stop()
        cluster.run("produce", "t", "--partition=1", "--value=kept")
        three.stop()
        two.start()
        advice = self.await_finding("partition_awaits_one", "2 partitions")
        self.follow(advice, "elect-leaders", "--yes", TOPIC="t", N=0)
        self.await_finding("partition_awaits_one", "1 partition has")
        three.start()
        self.await_no_finding()
        self.await_values("t", ["kept"])

    # Follows the advice of data_outdated.
    def test_a_broker_on_an_older_copy_says_what_it_needs(self) -> None:
        cluster = self.cluster = self.enterContext(damage.Trio())
        three = cluster.brokers[2]
        cluster.run("quorum", "transfer", 1)
        self.create("sole", "--assignment=3")
        three.process.send_signal(signal.SIGSTOP)
        copy = shutil.copytree(three.data, three.directory / "copy")
        three.process.send_signal(signal.SIGCONT)
        self.create("newer", "--assignment=3,2,1")
        three.kill()
        damage.put_back(copy, three.data)
        three.spawn()
        self.assertEqual(three.wait(), WRONG_DIRECTORY)
        self.await_finding("data_outdated", "broker 3", "its log says what it needs")
        advice = three.log()
        three.start(*re.findall(r"start the broker with (--\S+true)", advice)[:1])
        brokers.wait_for("three running brokers", lambda: cluster.run("broker", "list").count("running") == 3)
        self.follow(advice, "elect-leaders", "--yes", TOPIC="sole", N=0)
        self.await_no_finding()
        self.await_values("sole")
        self.await_values("newer")

    # Follows the advice of settings_differ.
    def test_a_default_is_previewed_before_it_is_set_for_all(self) -> None:
        cluster = self.cluster = self.enterContext(damage.Trio())
        self.create("t", "--assignment=3,2,1")
        cluster.brokers[2].stop()
        cluster.brokers[2].start("--topic.retention.ms=1")
        cluster.wait_until_healthy()
        advice = self.await_finding("settings_differ")
        preview = self.follow(advice, "--dry-run", KEY="topic.retention.ms", VALUE="1ms")
        self.assertRegex(preview, r"deletes .*3 .*of t\b")
        self.follow(advice, "config set cluster topic.retention.ms", VALUE=-1)
        self.await_no_finding()
        self.await_values("t")

    # Follows the advice of storage_failed and metadata_stopped.
    @unittest.skipUnless(os.environ.get("FAILING_SYNC"), "needs the library of failing_sync.cc")
    def test_a_broker_is_restarted_after_failed_syncs(self) -> None:
        cluster = self.cluster = self.enterContext(brokers.Cluster(1))
        (broker,) = cluster.brokers
        broker.stop()
        broker.start(env={**brokers.environment(), "LD_PRELOAD": os.environ["FAILING_SYNC"],
                          "CATAMARAN_FAILING_SYNCS": str(cluster.directory)})
        self.create("t")
        (cluster.directory / str(broker.process.pid)).touch()
        said(cluster, "--timeout", "1s", "produce", "t", "--value", "unacknowledged")
        self.await_finding("storage_failed", "restart the broker")
        said(cluster, "--timeout", "1s", "topic", "create", "more")
        self.await_finding("metadata_stopped", "restart broker 1")
        broker.stop()
        broker.start()
        self.await_no_finding()
        self.assertEqual([each["value"] for each in cluster.records("t")][:len(VALUES)], VALUES)

    @unittest.skipUnless(os.environ.get("FAILING_SYNC"), "needs the library of failing_sync.cc")
    def test_a_stopped_file_system_acknowledges_nothing(self) -> None:
        cluster = self.cluster = self.enterContext(brokers.Cluster(1))
        kind = subprocess.check_output(["stat", "--file-system", "--format=%T", cluster.directory], text=True)
        if kind.strip() not in ("ext2/ext3", "xfs", "btrfs", "overlayfs"):
            self.skipTest("a broker uses no syncfs() here")
        (broker,) = cluster.brokers
        broker.stop()
        broker.start("--durability.sync_strategy=syncfs",
                     env={**brokers.environment(), "LD_PRELOAD": os.environ["FAILING_SYNC"],
                          "CATAMARAN_FAILING_SYNCS": str(cluster.directory)})
        self.create("t")
        (cluster.directory / f"{broker.process.pid}.stopped").touch()
        produced = brokers.run(cluster.addresses, "--timeout", "1s", "produce", "t", "--value", "lost")
        self.assertNotEqual(produced.returncode, 0)
        self.await_finding("storage_failed", "fsck")


class Damage(Operator):

    def damage_second(self, topic: str) -> str:
        self.broker.stop()
        self.spoil(topic, "second")
        self.broker.start()
        brokers.wait_for("a reader's error", lambda: "checksum" in said(
            self.cluster, "--timeout", "1s", "consume", topic, "--offset", "start:end"))
        return self.await_finding("records_unreadable", f"{topic}-0, offset 1")

    def test_the_cost_of_a_deletion_depends_on_the_topic(self) -> None:
        cluster = self.cluster = self.enterContext(brokers.Cluster(1))
        (self.broker,) = cluster.brokers
        self.create("table", "--config=cleanup.policy=compact")
        advice = self.damage_second("table")
        self.assertIn("including the current values of their keys", advice)
        self.assertIn("Would delete 2 records", self.follow(advice, "delete-records", "--dry-run"))

        cluster.run("topic", "alter", "table", "--set", "protected=true")
        advice = self.await_finding("records_unreadable", "is protected")
        self.assertNotIn("delete-records", advice)
        self.follow(advice, "reset-offsets", "--yes", GROUP="g")
        self.assertEqual(cluster.run("consume", "table", "--group=g", "--num=1"), "third\n")

    def test_a_purge_spares_other_deleted_topics_of_the_name(self) -> None:
        cluster = self.cluster = self.enterContext(brokers.Cluster(1))
        (self.broker,) = cluster.brokers
        self.create("t")
        self.damage_second("t")
        cluster.run("topic", "delete", "t", "--yes")
        self.create("t")
        cluster.run("topic", "delete", "t", "--yes")
        self.follow(self.await_finding("records_unreadable", "in the trash"), "topic purge", "--yes")
        cluster.run("topic", "undelete", "t")
        self.await_no_finding()
        self.await_values("t")

    # Follows the advice of records_unreadable and partition_lost.
    def test_a_mirror_copies_damaged_and_lost_records_again(self) -> None:
        self.begin_with_a_source()
        self.create("orders", at=self.source)
        self.cluster.run("mirror", "create", "east")
        self.await_values("orders")
        advice = self.damage_second("orders")
        self.assertRegex(self.follow(advice, "topic delete orders"), r"deletes .*3 .*of orders")
        self.cluster.run("topic", "delete", "orders", "--yes")
        self.await_values("orders")
        self.await_no_finding()

        self.broker.stop()
        shutil.rmtree(self.broker.data / "orders-0")
        self.broker.start()
        advice = self.await_finding("partition_lost", "A mirror copies the lost records again")
        self.follow(advice, "elect-leaders", "--yes", TOPIC="orders", N=0)
        self.await_values("orders")
        self.await_no_finding()

    # Follows the advice of mirror_stopped.
    def test_a_copy_keeps_the_records_that_its_source_has_lost(self) -> None:
        self.begin_with_a_source()
        (origin,) = self.source.brokers
        self.create("orders", at=self.source)
        origin.stop()
        older = shutil.copytree(origin.data, origin.directory / "older")
        origin.start()
        self.source.run("produce", "orders", "--value", "last")
        self.cluster.run("mirror", "create", "east")
        self.await_values("orders", [*VALUES, "last"])
        origin.stop()
        damage.put_back(older, origin.data)
        origin.start()
        self.await_finding("mirror_stopped", "To keep them, promote the topic by force")
        self.cluster.run("mirror", "promote", "east", "orders", "--force", "--yes")
        self.await_no_finding()
        self.await_values("orders", [*VALUES, "last"])


class Work(Operator):
    """These findings appear only after up to a minute, so one test causes them all at once."""

    def receive(self, queue: str) -> list[str]:
        return sorted(self.cluster.run("queue", "receive", queue, "--num", len(VALUES)).split())

    # Follows the advice of dead_letters_stuck, queue_has_dead_records, queue_held_up, transaction_open_long,
    # mirror_behind and mirror_differs.
    def test_work_that_waits_is_finished(self) -> None:
        self.begin_with_a_source()
        cluster = self.cluster
        self.create("jobs")
        for queue in ("idle", "failing"):
            cluster.run("queue", "create", queue, "--topic=jobs")
        cluster.run("topic", "create", "payments", "--partitions=1")
        open_transaction(self.broker, "hung", "payments", "uncommitted")
        cluster.run("produce", "payments", stdin="\n".join(VALUES))
        for topic in ("orders", "jobs"):
            self.create(topic, at=self.source)
        cluster.run("mirror", "create", "east", "--topics=orders")
        self.await_values("orders")
        cluster.run("mirror", "pause", "east")
        self.source.run("produce", "orders", "--value", "last")
        cluster.run("mirror", "create", "other", "--topics=jobs*")

        cluster.run("topic", "alter", "dlq.failing", "--set", "writes=off")
        said(cluster, "queue", "receive", "failing", "--num", len(VALUES), "--reject-on", 1, "--exec", "false")
        self.assertIn("writes=off", self.follow(self.await_finding("dead_letters_stuck"), "describe", QUEUE="failing"))
        cluster.run("topic", "alter", "dlq.failing", "--set", "writes=on")
        self.follow(self.await_finding("queue_has_dead_records", "3 dead"), "queue redrive", "--yes", QUEUE="failing")
        self.assertEqual(self.receive("failing"), VALUES)

        self.await_finding("queue_held_up", "'idle'", "no worker. Start one")
        self.assertEqual(self.receive("idle"), VALUES)

        advice = self.await_finding("transaction_open_long")
        self.assertIn("hung", self.follow(advice, "transaction list"))
        self.assertIn("payments", self.follow(advice, "transaction describe", ID="hung"))
        self.follow(advice, "transaction abort", "--yes", ID="hung")
        self.await_values("payments")

        self.follow(self.await_finding("mirror_behind", "It's paused."), "mirror describe")
        cluster.run("mirror", "resume", "east")
        self.await_values("orders", [*VALUES, "last"])

        advice = self.await_finding("mirror_differs", "leave it out with '!NAME' in --topics")
        self.assertRegex(self.follow(advice, "topic delete", TOPIC="jobs"), r"deletes .*3 .*of jobs")
        cluster.run("mirror", "alter", "other", "--topics=jobs*,!jobs")
        self.await_no_finding()
        self.await_values("jobs")


if __name__ == "__main__":
    namespaces.isolate()
    brokers.POLL_SECONDS = 0.25  # each look at health starts a process, and some findings take a minute
    brokers.main()
