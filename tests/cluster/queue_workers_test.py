#!/usr/bin/env python3
"""Workers of a queue on three real brokers, with nothing but the protos or HTTP.

  queue_workers_test.py --catamaran PATH --catamarand PATH [Calls | Kills | LongKills]
"""

import base64
import collections
import contextlib
import itertools
import multiprocessing
import os
import pathlib
import random
import sys
import time
import unittest
from collections.abc import Iterator
from typing import Any

import grpc

sys.path.extend(str(pathlib.Path(__file__).resolve().parents[1] / folder)
                for folder in ("harness", "broker/front/web", "broker/front/grpc"))
import brokers
import plain_client
from web_client import Web

ACCEPT, RELEASE, REJECT = "OUTCOME_ACCEPT", "OUTCOME_RELEASE", "OUTCOME_REJECT"
WORKERS = 20


def create_queue(web: Web, name: str, configs: dict[str, str]) -> None:
    web.call("TopicService/CreateTopic", name=name, partition_count=2)
    web.call("QueueService/CreateQueue", queue=name, topics=[name], configs=configs)


def answers(stream: plain_client.Stream) -> Iterator[Any]:
    return (answer for answer in stream.answers if not answer.HasField("alive"))


class Calls(unittest.TestCase):
    cluster: brokers.Cluster

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = cls.enterClassContext(brokers.Cluster(3, console=True))

    def test_stubs_alone_work_on_a_queue(self) -> None:
        first, second, third = (self.enterContext(contextlib.closing(plain_client.Client(broker.client)))
                                for broker in self.cluster.brokers)
        first.call("CreateTopic", name="mails", partition_count=3)
        first.call("CreateQueue", queue="mails", topics=["mails"], configs={"share.retry.backoff.ms": ""})
        stream = second.open("Receive", open={"queue": "mails", "credit": {"records": 2}})
        self.assertEqual(stream.next().alive.interval_ms, 5000)
        first.call("Produce", topic="mails", partition=1,
                   records=[{"value": b"a", "headers": [{"key": "to", "value": b"ada"}]}, {"key": b"b"}])
        one, other = next(answers(stream)).deliveries.deliveries
        self.assertEqual((one.topic, one.partition, one.record.value, one.record.headers[0].value),
                         ("mails", 1, b"a", b"ada"))
        self.assertEqual((other.record.key, other.record.HasField("value")), (b"b", False))

        stream.send(settle={"settle_id": 7, "settlements": [{"receipt": one.receipt, "outcome": ACCEPT},
                                                            {"receipt": "mistyped", "outcome": ACCEPT}]})
        stream.close()
        (last,) = answers(stream)
        self.assertEqual(last.settled.settle_id, 7)
        self.assertEqual([(each.index, each.error.reason) for each in last.settled.failures], [(1, "INVALID_ARGUMENT")])

        broken = third.open("Receive", open={"queue": "mails"})
        self.assertEqual(next(answers(broken)).deliveries.deliveries[0].delivery_count, 1)
        broken.answers.cancel()
        pulled = first.call("Pull", queue="mails", max_records=9, max_wait_ms=20_000)
        self.assertEqual([(each.record.key, each.delivery_count) for each in pulled.deliveries], [(b"b", 2)])
        self.assertEqual(pulled.lock_duration_ms, 30_000)
        (stale,) = third.call("Settle", queue="mails",
                              settlements=[{"receipt": other.receipt, "outcome": ACCEPT}]).failures
        self.assertEqual(stale.error.reason, "LOCK_LOST")
        self.assertEqual(third.reason("Pull", queue="nothing"), "UNKNOWN_QUEUE")

    def test_a_stream_resumes_locks_and_an_extension_outlasts_the_processing_timeout(self) -> None:
        first, second = (self.enterContext(contextlib.closing(plain_client.Client(broker.client)))
                         for broker in self.cluster.brokers[:2])
        first.call("CreateTopic", name="films", partition_count=1)
        first.call("CreateQueue", queue="films", topics=["films"], configs={"share.record.lock.duration.ms": "3000"})
        first.call("Produce", topic="films", partition=0, records=[{"value": b"late"}, {"value": b"extended"}])
        broken = first.open("Receive", open={"queue": "films", "credit": {"records": 2}, "resumes": True})
        late, extended = (each.receipt for each in next(answers(broken)).deliveries.deliveries)
        extension = {"receipt": extended, "outcome": "OUTCOME_EXTEND", "duration_ms": 600_000}
        self.assertEqual(list(first.call("Settle", queue="films", settlements=[extension]).failures), [])
        broken.answers.cancel()

        held = [{"receipt": receipt, "held_ms": 300_000} for receipt in (late, extended)]
        stream = second.open("Receive", open={"queue": "films", "credit": {}, "resumes": True, "held": held})
        self.assertEqual(list(next(answers(stream)).lost.receipts), [late])
        stream.send(settle={"settlements": [{"receipt": extended, "outcome": ACCEPT}]})
        stream.close()
        self.assertEqual([(last.WhichOneof("kind"), list(last.settled.failures)) for last in answers(stream)],
                         [("settled", [])])

    def test_http_has_all_calls_but_the_stream(self) -> None:
        first, second, third = map(Web, self.cluster.brokers)
        create_queue(first, "jobs", {})
        first.post("jobs", {"value": "job"})

        def settle(outcome: str) -> None:
            (delivery,) = second.call("QueueService/Pull", queue="jobs", max_wait_ms=20_000)["deliveries"]
            self.assertEqual(base64.b64decode(delivery["record"]["value"]), b"job")
            settlement = {"receipt": delivery["receipt"], "outcome": outcome}
            self.assertEqual(third.call("QueueService/Settle", queue="jobs", settlements=[settlement])["failures"], [])

        settle(REJECT)
        brokers.wait_for("the dead letter", lambda: third.call(
            "QueueService/DescribeQueue", queue="jobs")["queue"]["counts"]["dead"] == "1")
        self.assertEqual(first.call("QueueService/RedriveQueue", queue="jobs")["records"], "1")
        settle(ACCEPT)
        first.call("QueueService/ResetQueue", queue="jobs", starts=[{"topic": "jobs", "partition": p} for p in (0, 1)])
        settle(ACCEPT)
        self.assertIn("jobs", [queue["name"] for queue in first.call("QueueService/ListQueues")["queues"]])
        first.call("QueueService/DeleteQueue", queue="jobs")
        self.assertEqual(first.ask("/api/catamaran.v1.QueueService/Pull", {"queue": "jobs"}).refusal(),
                         (404, "UNKNOWN_QUEUE"))
        self.assertIn("Pull", first.ask("/api/catamaran.v1.QueueService/Receive", {}).json()["message"])


def is_poisoned(job: int) -> bool:
    return job % 100 == 0


class Worker(multiprocessing.context.ForkProcess):
    """Takes one job at a time, and appends lines `EVENT JOB TIME` to a file that all workers share."""

    def __init__(self, addresses: list[str], events: pathlib.Path, seed: int) -> None:
        super().__init__(daemon=True)
        self.addresses, self.events, self.random = addresses, events, random.Random(seed)
        self.test = os.getpid()

    def note(self, event: str, job: int, when: float) -> None:
        with self.events.open("a") as events:
            events.write(f"{event} {job} {when}\n")

    def work(self, delivery: Any, asked: float) -> tuple[int, dict[str, str]]:
        """The record was locked after `asked`."""
        job = int(delivery.record.value)
        self.note("delivered", job, asked)
        time.sleep(self.random.uniform(0, 0.1))
        if not is_poisoned(job):
            self.note("done", job, time.monotonic())
        outcome = (RELEASE if job % 200 else REJECT) if is_poisoned(job) else ACCEPT
        return job, {"receipt": delivery.receipt, "outcome": outcome}

    def on_settled(self, job: int, failures: Any) -> None:
        if not failures and not is_poisoned(job):
            self.note("accepted", job, time.monotonic())

    def pull(self, client: plain_client.Client) -> None:
        while os.getppid() == self.test:
            asked = time.monotonic()
            for delivery in client.call("Pull", queue="jobs", max_wait_ms=5000).deliveries:
                job, settlement = self.work(delivery, asked)
                self.on_settled(job, client.call("Settle", queue="jobs", settlements=[settlement]).failures)

    def receive(self, client: plain_client.Client) -> None:
        asked = time.monotonic()
        stream = client.open("Receive", open={"queue": "jobs"})
        for answer in answers(stream):
            if answer.HasField("settled"):
                self.on_settled(answer.settled.settle_id, answer.settled.failures)
            for delivery in answer.deliveries.deliveries:
                job, settlement = self.work(delivery, asked)
                asked = time.monotonic()  # the settlement gives the only credit back
                stream.send(settle={"settle_id": job, "settlements": [settlement]})

    def run(self) -> None:
        while os.getppid() == self.test:
            client = plain_client.Client(self.random.choice(self.addresses))
            with contextlib.closing(client), contextlib.suppress(grpc.RpcError):
                (self.pull if self.random.random() < 0.2 else self.receive)(client)
            time.sleep(0.1)


class Kills(unittest.TestCase):
    """Its process must not have used gRPC, since it forks."""

    SECONDS = 1.0  # no round begins after that

    def start_worker(self) -> Worker:
        worker = Worker([broker.client for broker in self.cluster.brokers], self.events, self.random.getrandbits(32))
        worker.start()
        return worker

    def end_workers(self) -> None:
        for worker in self.workers:
            worker.kill()
            worker.join()

    def any_broker(self) -> Web:
        return Web(self.random.choice([broker for broker in self.cluster.brokers if broker.up]))

    def produce_and_kill_workers(self, times: int) -> None:
        for _ in range(times):
            jobs = list(itertools.islice(self.numbers, 50))
            if self.any_broker().post("jobs", *({"value": str(job)} for job in jobs)).status == 200:
                self.produced.update(jobs)
            time.sleep(0.15)
            victim = self.workers.pop(self.random.randrange(WORKERS))
            self.assertTrue(victim.is_alive())
            victim.kill()
            victim.join()
            self.workers.append(self.start_worker())
            self.kills["workers"] += 1

    def kill_a_broker(self) -> None:
        """The first one leads a partition."""
        leader = self.any_broker().call("TopicService/GetTopic", name="jobs")["topic"]["partitions"][0]["leader"]
        broker = self.random.choice(self.cluster.brokers) if self.kills["brokers"] else self.cluster.brokers[leader - 1]
        broker.kill()
        self.kills["brokers"] += 1
        self.produce_and_kill_workers(6)
        broker.start()
        self.cluster.wait_until_healthy()

    def is_drained(self) -> bool:
        queue = self.any_broker().call("QueueService/DescribeQueue", queue="jobs")["queue"]
        return not queue.get("error") and all(queue["counts"][state] == "0"
                                              for state in ("waiting", "locked", "delayed", "dying"))

    def test_every_job_ends_accepted_or_dead(self) -> None:
        self.cluster = self.enterContext(brokers.Cluster(3, console=True))
        self.random = random.Random(1)
        self.events = self.cluster.directory / "events"
        self.numbers = itertools.count(1)
        self.produced: set[int] = set()
        self.kills: collections.Counter[str] = collections.Counter()
        create_queue(self.any_broker(), "jobs", {"share.record.lock.duration.ms": "2000",
                                                 "share.retry.backoff.ms": "20", "share.delivery.count.limit": "10"})
        plain_client.methods()  # compiles the protos once for all workers
        self.workers = [self.start_worker() for _ in range(WORKERS)]
        self.addCleanup(self.end_workers)
        end = time.monotonic() + self.SECONDS
        while not self.kills or time.monotonic() < end:
            self.produce_and_kill_workers(6)
            self.kill_a_broker()
        brokers.wait_for("the end of all jobs", self.is_drained)
        self.end_workers()

        times: dict[str, dict[int, list[float]]] = collections.defaultdict(lambda: collections.defaultdict(list))
        for event, job, when in map(str.split, self.events.read_text().splitlines()):
            times[event][int(job)].append(float(when))
        stored = {int(record["value"]) for record in self.cluster.records("jobs")}
        dead = {int(record["value"]) for record in self.cluster.records("dlq.jobs")}
        print(f"{len(stored)} jobs, {sum(map(len, times['delivered'].values()))} deliveries, {len(times['accepted'])} "
              f"confirmed acceptances, {len(dead)} dead; killed: {dict(self.kills)}", file=sys.stderr)
        self.assertLessEqual(self.produced, stored)
        self.assertEqual(dead, set(filter(is_poisoned, stored)))
        # The queue has finished them and they aren't dead. A kill can take the confirmation with it.
        self.assertEqual(set(times["done"]), stored - dead)
        self.assertGreater(len(times["accepted"]), len(stored) / 2)
        self.assertEqual([job for job, accepted in times["accepted"].items()
                          if max(times["delivered"][job]) > min(accepted)], [])


class LongKills(Kills):
    SECONDS = 120.0


if __name__ == "__main__":
    brokers.main()
