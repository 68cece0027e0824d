"""Kafka's producers schedule jobs, and its share consumers get them on time, on three brokers."""

import collections
import statistics
import sys
import time
from typing import NamedTuple

import harness
import kafka_wire
import programs
from brokers import Broker, wait_for
from witness import Witness

DELIVER_AT = "catamaran.deliver-at"
PARTITIONS = 6
DAY_MS = 86_400_000
CLIENTS = ("java", "librdkafka")


class Arrival(NamedTuple):
    value: str
    partition: int
    time_ms: int


def now_ms() -> int:
    return time.time_ns() // 10**6


def due_ms(value: str) -> int:
    return int(value.partition("@")[2])


def arrivals_at(*workers: harness.Process) -> list[Arrival]:
    lines = (line.split() for worker in workers for line in worker.lines())
    return [Arrival(value, int(partition), int(time_ms)) for value, partition, time_ms in lines]


def jobs_of(outcome: str, *producers: harness.Process) -> set[str]:
    return {line.split()[1] for producer in producers for line in producer.lines() if line.startswith(outcome)}


class Jobs(harness.ClusterTest):
    """Each test has a queue and a topic with its name."""
    BROKERS = 3
    cluster: harness.Cluster

    def setUp(self) -> None:
        self.needs_catamaran()
        self.name = self.id().rpartition(".")[2].replace("_", "-")
        self.witness = Witness(self.cluster)
        self.witness.create(self.name, PARTITIONS, {"retention.ms": str(DAY_MS)})
        self.cluster.run("queue", "create", self.name, "--topic", self.name)

    def client(self, library: str, role: str) -> harness.Process:
        program = (programs.java(programs.KAFKA_VERSION, "Jobs") if library == "java" else
                   [sys.executable, harness.HERE / "drivers/confluent_jobs.py"])
        return self.start(f"{library}-{role}", [*program, role, self.cluster.bootstrap, self.name])


class InvalidTimes(Jobs):
    def test_a_dead_letter_names_the_cause(self) -> None:
        now = now_ms()
        causes = {str(now // 1000 + 60): "not seconds",
                  time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(now // 1000 + 60)): "has no time zone",
                  str(now + 367 * DAY_MS): "more than 366 days ahead",
                  str(now + 2 * DAY_MS): "Raise the topic's retention.ms"}
        worker = self.client("librdkafka", "work")
        self.witness.write(self.name, [{"value": text, "partition": 0, "headers": {DELIVER_AT: text}}
                                       for text in (*causes, str(now))])
        self.assertEqual([each.value for each in wait_for("the valid job", lambda: arrivals_at(worker))], [str(now)])

        dead = f"dlq.{self.name}"
        wait_for("the dead letters", lambda: len(self.witness.read(dead)) >= len(causes))
        letters = self.witness.read(dead)
        self.assertCountEqual([letter.value().decode() for letter in letters], causes)
        for letter in letters:
            text, headers = letter.value().decode(), {name: value.decode() for name, value in letter.headers()}
            print(f"\n{text}: {headers['__dlq.errors.message']}", end="", file=sys.stderr)
            self.assertIn(DELIVER_AT, headers["__dlq.errors.message"])
            self.assertIn(causes[text], headers["__dlq.errors.message"])
            self.assertEqual(headers["__dlq.errors.deliver-at"], text)
            self.assertEqual(headers["__dlq.errors.delivery.count"], "0")
            self.assertNotIn(DELIVER_AT, headers)
        self.assertEqual(len(arrivals_at(worker)), 1)


class Kills(Jobs):
    def wait_for_progress(self) -> None:
        """Until each producer has stored a job, and each worker and each partition has had one that is due from now."""
        since, known = now_ms(), [len(jobs_of("stored", producer)) for producer in self.producers]
        for producer, count in zip(self.producers, known, strict=True):
            producer.wait_for("a new job", lambda producer=producer, count=count:
                              len(jobs_of("stored", producer)) > count)

        def partitions(*workers: harness.Process) -> set[int]:
            return {each.partition for each in arrivals_at(*workers) if due_ms(each.value) > since}

        wait_for(lambda: f"new jobs in all partitions, but the workers have {list(map(partitions, self.workers))}",
                 lambda: len(partitions(*self.workers)) == PARTITIONS and all(map(partitions, self.workers)))

    def coordinator(self) -> Broker:
        leader = self.witness.partitions("__consumer_offsets")[kafka_wire.coordinator_of(self.name)].leader
        return self.cluster.brokers[leader - 1]

    def other_leader(self) -> Broker:
        """Of a partition of the topic. It isn't the queue's coordinator."""
        leaders = {each.leader for each in self.witness.partitions(self.name).values()} - {self.coordinator().node}
        return self.cluster.brokers[min(leaders) - 1]

    def restart(self, victims: list[Broker]) -> None:
        for broker in victims:
            broker.kill()
        if len(victims) == 1:
            self.wait_for_progress()
        for broker in victims:
            broker.spawn()
        self.cluster.wait_until_healthy()
        self.wait_for_progress()

    def test_no_job_is_early_or_missing(self) -> None:
        harness.fetch("java")
        self.workers = [self.client(library, "work") for library in CLIENTS]
        self.producers = [self.client(library, "schedule") for library in CLIENTS]
        self.wait_for_progress()
        self.restart([self.other_leader()])
        self.restart([self.coordinator()])
        self.restart(self.cluster.brokers)
        for producer in self.producers:
            producer.finish()
        stored, aborted = (jobs_of(outcome, *self.producers) for outcome in ("stored", "aborted"))

        # Each partition's last job is due after all others, so an aborted one has had its chance before.
        end = max(map(due_ms, stored | aborted)) + 1
        last = [{"value": f"last-{index}@{end}", "partition": index, "headers": {DELIVER_AT: str(end)}}
                for index in range(PARTITIONS)]
        self.witness.write(self.name, last)
        stored |= {str(each["value"]) for each in last}

        def missing() -> list[str]:
            return sorted(stored - {each.value for each in arrivals_at(*self.workers)})

        wait_for(lambda: f"{len(missing())} missing jobs, such as {missing()[:10]}", lambda: not missing())
        for worker in self.workers:
            worker.finish()

        arrivals = arrivals_at(*self.workers)
        counts = collections.Counter(each.value for each in arrivals)
        lateness = [each.time_ms - due_ms(each.value) for each in arrivals]
        shares = ", ".join(f"{worker.name} {len(worker.lines())}" for worker in self.workers)
        print(f"\n{len(stored)} jobs, and {len(aborted)} aborted ones. Arrivals: {shares}. Duplicates: "
              f"{len(arrivals) - len(counts)}. Lateness in ms: least {min(lateness)}, median "
              f"{statistics.median(lateness):.0f}, most {max(lateness)}", file=sys.stderr)
        self.assertEqual([each for each in arrivals if each.time_ms < due_ms(each.value)], [], "early")
        self.assertEqual(set(counts) - stored, set(), "aborted, or never written")
        self.assertTrue(aborted)


if __name__ == "__main__":
    harness.main()
