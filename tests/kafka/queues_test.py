"""Kafka's share consumers and tools use queues, on three brokers."""

import signal
import sys
import time
from collections.abc import Iterable, Mapping

import confluent_kafka

import harness
import programs
from brokers import WAIT_SECONDS_MAX, wait_for
from harness import eventually
from tools import ToolsTest
from witness import Witness

EXPLICIT = {"share.acknowledgement.mode": "explicit"}
SHARE_GROUPS = "consumer.group.ShareGroupCommand"


def delivered(values: Iterable[str], count: int = 1) -> list[str]:
    return [f"{value}#{count}" for value in values]


class Worker:
    """A share consumer in a process of its own. A delivery is VALUE#COUNT."""

    def __init__(self, process: harness.Process) -> None:
        self.process = process

    def ask(self, *words: str) -> list[str]:
        outcome, *answer = str(self.process.ask(" ".join(words))).split()
        if outcome != "ok":
            raise AssertionError(f"{words}: {' '.join(answer)}\n{self.process.tail()}")
        return answer

    def poll(self) -> list[str]:
        """The next deliveries."""
        return wait_for(lambda: f"a record:\n{self.process.tail()}", lambda: self.ask("poll"))

    def settle(self, **values_by_type: Iterable[str]) -> list[str]:
        """Acknowledges and commits. Returns the errors."""
        for name, values in values_by_type.items():
            self.ask(name, *values)
        return self.ask("commit")

    def take(self, count: int, settle: str = "accept") -> list[str]:
        """Polls and settles until it has so many deliveries. They are sorted."""
        deliveries: list[str] = []
        while len(deliveries) < count:
            polled = self.poll()
            deliveries += polled
            if errors := self.settle(**{settle: [each.partition("#")[0] for each in polled]}):
                raise AssertionError(f"{settle} of {polled}: {errors}")
        return sorted(deliveries)


class Queue(harness.ClusterTest):
    """Each test has a queue and a topic with its name."""
    BROKERS = 3
    LANGUAGE = "java"
    cluster: harness.Cluster
    is_catamaran: bool
    witness: Witness

    @classmethod
    def setUpClass(cls) -> None:
        harness.fetch(cls.LANGUAGE)
        super().setUpClass()
        cls.witness = Witness(cls.cluster)

    def setUp(self) -> None:
        self.name = self.id().partition(".")[2].replace("_", "-").replace(".", "-")
        self.witness.create(self.name)

    def configure(self, settings: Mapping[str, str] | None = None) -> None:
        """Unless `settings` differ, the queue starts at the first record, and retries at once as in Kafka."""
        no_backoff = {"share.retry.backoff.ms": "0"} if self.is_catamaran else {}
        for name, value in {"share.auto.offset.reset": "earliest", **no_backoff, **(settings or {})}.items():
            self.witness.set(self.name, name, value, kind="group")

    def write(self, values: Iterable[str], **record: int) -> None:
        self.witness.write(self.name, [{"value": value, **record} for value in values])

    def worker(self, settings: Mapping[str, object] = EXPLICIT) -> Worker:
        program = (programs.java(programs.KAFKA_VERSION, "Worker") if self.LANGUAGE == "java" else
                   [sys.executable, harness.HERE / "drivers/confluent_worker.py"])
        settings = {"bootstrap.servers": self.cluster.bootstrap, "group.id": self.name, **settings}
        return Worker(self.start("worker", [*program, self.name, *(f"{k}={v}" for k, v in settings.items())]))


class Cases(Queue):
    LOCK_LOST = ""  # the library's name for the error

    def test_a_queue_without_settings_loses_and_hurries_no_job(self) -> None:
        self.needs_catamaran()
        self.write(["old"])
        producer = confluent_kafka.Producer(
            {"bootstrap.servers": self.cluster.bootstrap, "transactional.id": self.name, "log_level": 0})
        producer.init_transactions(WAIT_SECONDS_MAX)
        producer.begin_transaction()
        producer.produce(self.name, "aborted")
        producer.flush(WAIT_SECONDS_MAX)
        producer.abort_transaction(WAIT_SECONDS_MAX)
        tomorrow = str(int(time.time() + 86_400) * 1000)
        self.witness.write(self.name, [{"value": "later", "headers": {"catamaran.deliver-at": tomorrow}},
                                       {"value": "new"}])
        worker = self.worker()
        self.assertEqual(worker.take(2, "reject"), delivered(["new", "old"]))
        eventually(lambda: self.cluster.ask("queue", "describe", self.name, "--allow-partial")["dead"], 2)
        self.cluster.run("queue", "redrive", self.name, "--yes")
        self.assertEqual(worker.take(2), delivered(["new", "old"]))

    def test_starts_at_the_end_and_acknowledges_implicitly(self) -> None:
        self.configure({"share.auto.offset.reset": "latest"})
        self.write(["old"])
        worker = self.worker({})

        def first_delivery() -> list[str]:  # The queue starts at the end, at a moment that no client sees.
            self.write(["probe"])
            return worker.ask("poll")

        self.assertEqual(set(wait_for("the first delivery", first_delivery)), {"probe#1"})
        self.write(["new"])
        wait_for("the new record", lambda: "new#1" in worker.poll())
        self.assertEqual(worker.settle(), [])
        worker.process.finish()
        self.write(["later"])
        self.assertEqual(self.worker({}).poll(), ["later#1"])

    def test_accepts_releases_and_rejects(self) -> None:
        self.configure({"share.delivery.count.limit": "3"})
        self.write("abcd")
        worker = self.worker()
        self.assertEqual(worker.poll(), delivered("abcd"))
        self.assertEqual(worker.settle(accept="ad", release="b", reject="c"), [])
        self.assertEqual(worker.take(2, "release"), ["b#2", "b#3"])
        self.write("e")
        self.assertEqual(worker.poll(), ["e#1"], "b has reached the limit")

    def test_another_worker_gets_the_records_of_one_that_ends(self) -> None:
        self.configure({"share.record.lock.duration.ms": "60000", "share.delivery.count.limit": "10"})
        self.write("ab")
        for count, end in enumerate([harness.Process.finish, harness.Process.kill, harness.Process.kill], start=1):
            worker = self.worker()
            self.assertEqual(worker.poll(), delivered("ab", count))
            end(worker.process)

    def test_a_lock_expires(self) -> None:
        self.needs_catamaran()
        self.configure({"share.record.lock.duration.ms": "2000"})
        self.write("a")
        slow = self.worker()
        slow.poll()
        slow.process.popen.send_signal(signal.SIGSTOP)  # or its library might fetch the record again
        self.configure({"share.record.lock.duration.ms": "60000"})
        self.assertNotEqual(self.worker().poll(), ["a#1"])
        slow.process.popen.send_signal(signal.SIGCONT)
        self.assertEqual(slow.settle(accept="a"), [self.LOCK_LOST])

    def test_continues_when_the_leader_is_killed(self) -> None:
        self.needs_catamaran()
        self.configure()
        self.write("ab")
        worker = self.worker()
        self.assertEqual(worker.poll(), delivered("ab"))
        self.assertEqual(worker.settle(accept="ab"), [])
        leader = self.cluster.brokers[self.witness.partitions(self.name)[0].leader - 1]
        leader.kill()
        self.write("c")
        self.assertEqual(worker.poll(), ["c#1"])
        leader.start()
        self.cluster.wait_until_healthy()


class Confluent(Cases):
    LANGUAGE = "python"
    LOCK_LOST = "INVALID_RECORD_STATE"


class Java(Cases):
    LOCK_LOST = "InvalidRecordStateException"

    def test_limits_records(self) -> None:
        self.configure()
        self.write("abcde")
        worker = self.worker({**EXPLICIT, "share.acquire.mode": "record_limit", "max.poll.records": 2})
        self.assertEqual(worker.poll(), delivered("ab"))
        rest = self.worker().poll()
        if rest == delivered("e"):  # the first client has fetched once more in the background
            worker.settle(accept="ab")
            rest = worker.poll() + rest
        self.assertEqual(rest, delivered("cde"))

    def test_renews_a_lock(self) -> None:
        self.needs_catamaran()
        self.configure({"share.record.lock.duration.ms": "4000"})
        worker = self.worker()
        self.write("a")
        self.assertEqual(worker.poll(), ["a#1"])
        end = time.monotonic() + 5
        while time.monotonic() < end:
            self.assertEqual(worker.settle(renew="a"), [])
            self.assertEqual(worker.poll(), ["a#1"])  # Java returns a renewed record again
        self.assertEqual(worker.settle(accept="a"), [])

    def test_a_group_can_forbid_renewals(self) -> None:
        self.configure({"share.renew.acknowledge.enable": "false"})
        self.write("a")
        worker = self.worker()
        worker.poll()
        self.assertEqual(worker.settle(renew="a"), [self.LOCK_LOST])

    def test_writes_dead_letters(self) -> None:
        self.needs_catamaran()
        dead = f"dlq.{self.name}"
        self.witness.create(dead, settings={"errors.deadletterqueue.group.enable": "true"})
        self.configure({"errors.deadletterqueue.topic.name": dead, "errors.deadletterqueue.copy.record.enable": "true",
                        "share.delivery.count.limit": "2"})
        self.write("ab")
        worker = self.worker()
        worker.poll()
        self.assertEqual(worker.settle(reject="a", release="b"), [])
        self.assertEqual(worker.take(1, "release"), ["b#2"])

        def letters() -> list[tuple[bytes, ...]]:
            return [(letter.value(), *(dict(letter.headers())[f"__dlq.errors.{name}"]
                                       for name in ("offset", "delivery.count"))) for letter in self.witness.read(dead)]

        eventually(letters, [(b"a", b"0", b"1"), (b"b", b"1", b"2")])

    def test_a_retry_waits_and_keeps_the_order_of_its_key(self) -> None:
        self.needs_catamaran()
        self.configure({"share.retry.backoff.ms": "3600000", "share.ordering": "key"})
        self.witness.write(self.name, [{"key": value[0], "value": value} for value in ("a1", "a2", "b1", "b2")])
        worker = self.worker()
        self.assertEqual(worker.poll(), ["a1#1", "b1#1"])
        self.assertEqual(worker.settle(release=["a1"], accept=["b1"]), [])
        self.assertEqual(worker.poll(), ["b2#1"])

    def test_reads_only_committed_records(self) -> None:
        self.configure({"share.isolation.level": "read_committed"})
        producer = confluent_kafka.Producer(
            {"bootstrap.servers": self.cluster.bootstrap, "transactional.id": self.name, "log_level": 0})
        producer.init_transactions(WAIT_SECONDS_MAX)
        commit, abort = producer.commit_transaction, producer.abort_transaction
        for value, end in {"a": commit, "b": abort, "c": commit}.items():
            producer.begin_transaction()
            producer.produce(self.name, value)
            producer.flush(WAIT_SECONDS_MAX)
            end(WAIT_SECONDS_MAX)
        self.assertEqual(self.worker().take(2), delivered("ac"))

    def test_skips_nothing_in_a_new_partition(self) -> None:  # KAFKA-20742
        self.needs_catamaran()
        self.configure()
        self.write("a")
        worker = self.worker()
        self.assertEqual(worker.take(1), ["a#1"])
        self.configure({"share.auto.offset.reset": "latest"})
        self.cluster.run("topic", "add-partitions", self.name, "-p", 2, "--yes")
        self.write("b", partition=1)
        self.assertEqual(worker.take(1), ["b#1"])

    def test_a_restart_of_all_brokers_keeps_what_was_confirmed(self) -> None:
        self.needs_catamaran()
        self.configure({"share.retry.backoff.ms": "3600000,0"})
        self.write("abc")
        worker = self.worker()
        worker.poll()
        self.assertEqual(worker.settle(accept="a", release="b", reject="c"), [])
        for broker in self.cluster.brokers:
            broker.kill()
        for broker in self.cluster.brokers:
            broker.spawn()
        self.cluster.wait_until_healthy()
        self.write("d")
        self.assertEqual(worker.poll(), ["d#1"])


class Tools(Queue, ToolsTest):

    def shares(self, arguments: str, refused: bool = False) -> str:
        return self.tool(SHARE_GROUPS, f"--group {self.name} {arguments}", refused=refused)

    def test_administers_a_queue(self) -> None:
        group = f"--entity-type groups --entity-name {self.name}"
        self.tool("ConfigCommand", f"{group} --alter --add-config share.auto.offset.reset=earliest")
        self.wait_for_output("ConfigCommand", f"{group} --describe", "share.auto.offset.reset=earliest")
        self.assertIn("share.delivery.count.limit=5", self.tool("ConfigCommand", f"{group} --describe --all"))
        self.write("abcde")
        worker = self.worker({**EXPLICIT, "share.acquire.mode": "record_limit", "max.poll.records": 2})
        self.assertEqual(worker.take(2), delivered("ab"))

        self.assertIn(self.name, self.tool(SHARE_GROUPS, "--list").split())
        self.assertRegex(self.tool("GroupsCommand", "--list"), rf"{self.name}\s+Share\s+share")
        self.assertNotIn(self.name, self.tool("consumer.group.ConsumerGroupCommand", "--list"))
        self.assertRegex(self.shares("--describe --state"), r"Stable\s+1")
        self.assertIn(f"{self.name}:0", self.shares("--describe --members"))
        start = 2 if self.is_catamaran else 0  # Kafka stores it with a later acknowledgment
        self.wait_for_output(SHARE_GROUPS, f"--group {self.name} --describe", rf"{self.name}\s+0\s+{start}\s+3\s")
        self.assertIn("not EMPTY", self.shares("--delete", refused=True))
        worker.process.finish()

        self.shares(f"--reset-offsets --topic {self.name} --to-earliest --execute")
        self.wait_for_output(SHARE_GROUPS, f"--group {self.name} --describe", rf"{self.name}\s+0\s+0\s+5\s")
        worker = self.worker()
        self.assertEqual(worker.take(5), delivered("abcde"))
        worker.process.finish()
        self.assertIn("Successful", self.shares(f"--delete-offsets --topic {self.name}"))
        self.assertIn("no offset information", self.shares("--describe"))
        self.assertIn("was successful", self.shares("--delete"))
        self.assertNotIn(self.name, self.tool(SHARE_GROUPS, "--list"))


del Cases  # unittest would run it, too

if __name__ == "__main__":
    harness.main()
