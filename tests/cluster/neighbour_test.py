#!/usr/bin/python3
"""One user drives its budgets to their limits, while another works at the same brokers and the same coordinators.

  neighbour_test.py --catamaran PATH --catamarand PATH
"""

import concurrent.futures
import contextlib
import itertools
import json
import struct
import sys
import threading
import time

import grpc

from closed_cluster import SECRET, ClosedCluster, brokers, kafka_wire, plain_client

from web_client import Web, basic  # isort: skip (closed_cluster has made it importable)

RESIDENT_MIB_MAX = 150  # of each broker
WIDE = 100  # partitions
INIT_PRODUCER_ID, ADD_PARTITIONS, SHARE_HEARTBEAT = (22, 0), (24, 0), (76, 1)
COORDINATOR_ELSEWHERE = (14, 15, 16)
ERROR_AT = {INIT_PRODUCER_ID: 4, ADD_PARTITIONS: -2, SHARE_HEARTBEAT: 5}


def names(prefix):
    """All have the same coordinator."""
    return (name for number in itertools.count() if kafka_wire.coordinator_of(name := f"{prefix}-{number}") == 0)


class NeighbourTest(ClosedCluster):
    def setUp(self):
        super().setUp()
        self.prepare(3)
        self.start()
        self.admin.call("UpdateClusterConfig", set_configs={
            "limits.user_percent": "1", "limits.producers": "10000", "limits.connections": "2000"})
        for user in ("loud", "quiet"):
            self.admin.call("UpdateUser", name=user, password=SECRET)
            self.admin.call("CreateAcls", acls=[
                {"principal": f"User:{user}", "operation": "ACL_OPERATION_ALL", "resource": f"ACL_RESOURCE_{kind}",
                 "name": user, "pattern": "ACL_PATTERN_PREFIXED"} for kind in ("TOPIC", "GROUP", "TRANSACTIONAL_ID")])
            self.admin.call("CreateTopic", name=user, assignments=[{"replicas": [1, 2, 3]}])
        self.admin.call("CreateTopic", name="loud-wide", partition_count=WIDE, replication_factor=1)
        self.wait_until_all_brokers_know()
        self.loud, self.quiet = self.client("loud"), self.client("quiet")
        self.pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(17))
        self.began = time.monotonic()

    # ---- the quiet user ----

    def work(self, is_over):
        """A producer, a writer, a member of a group, and a worker. No call is repeated. Returns the rounds."""
        writer, group, queue = (next(names(f"quiet-{kind}")) for kind in ("writer", "group", "queue"))
        producer = self.quiet.call("InitProducerId").producer
        for number in itertools.count():
            self.quiet.call("Produce", topic="quiet", partition=0, records=[{}], producer=producer,
                            base_sequence=number)
            self.quiet.call("Transact", writer=writer, sequence=number + 1, records=[{"topic": "quiet"}], state=b"s")
            epoch = self.quiet.call("GroupHeartbeat", group=group, member_id="m",
                                    subscription={"topics": ["quiet"]}).member_epoch
            commit = self.quiet.call("CommitOffsets", group=group, member_id="m", member_epoch=epoch,
                                     offsets=[{"topic": "quiet", "offset": number}])
            self.assertNotIn("error", str(commit))
            (job,) = self.quiet.call("Pull", queue=queue, max_records=1, max_wait_ms=60_000).deliveries
            accepted = {"receipt": job.receipt, "outcome": "OUTCOME_ACCEPT"}
            self.assertFalse(self.quiet.call("Settle", queue=queue, settlements=[accepted]).failures)
            if is_over.wait(0.1):
                return number + 1
        return 0

    def start_coordinators(self):
        def are_running():
            with contextlib.suppress(grpc.RpcError):
                self.quiet.call("Transact", writer=next(names("quiet-first")), sequence=1, records=[{"topic": "quiet"}])
                return self.quiet.call("AlterOffsets", group=next(names("quiet-first")), offsets=[{"topic": "quiet"}])
            return None

        brokers.wait_for("the coordinators", are_running)
        self.quiet.call("CreateQueue", queue=next(names("quiet-queue")), topics=["quiet"],
                        configs={"share.auto.offset.reset": "earliest", "errors.deadletterqueue.topic.name": ""})
        self.wait_until_all_brokers_know()

    # ---- the loud user ----

    def note(self, what):
        print(f"{time.monotonic() - self.began:5.1f} s: {what}", file=sys.stderr)

    def fill(self, budget, add, threads=8):
        """Calls add(name) until this budget refuses it, by an exception or in the answer."""
        unused, lock, refusals = names(f"loud-{budget}"), threading.Lock(), []

        def repeat():
            said, deadline = "", time.monotonic() + brokers.WAIT_SECONDS_MAX
            while time.monotonic() < deadline:
                with lock:
                    name = next(unused)
                try:
                    said = str(add(name))
                except grpc.RpcError as error:
                    said = error.details()
                    self.assertIn("User:loud has reached its budget", said)
                    said += str(plain_client.info_of(error))
                if refusals or f'"{budget}"' in said:
                    return refusals.append(said)
            return self.fail(f"{budget} has no limit. The last answer: {said}")

        for each in [self.pool.submit(repeat) for _ in range(threads)]:
            each.result()
        self.note(budget)

    def usage(self):
        listed = json.loads(self.run_as("admin", "quota", "usage", "--for-user", "loud", "--output", "json"))
        return {each["kind"]: each for each in listed["budgets"]}

    def fill_by_kafka(self, budget, add):
        """Kafka's answers have only a code, so the operator's list must say which budget it is."""
        connections = [self.kafka("loud", number) for number in range(3)]

        def ask(api, body):
            for connection in connections:
                answer = connection.call(api, body)
                error = struct.unpack_from(">h", answer, ERROR_AT[api])[0]
                if error not in COORDINATOR_ELSEWHERE:
                    return error, answer
            return self.fail("no coordinator")

        self.assertTrue(any(add(ask, name) for name in itertools.islice(names(f"loud-{budget}"), 1000)))
        self.assertGreater(self.usage()[budget]["used"], 0.9 * self.usage()[budget]["limit"])
        self.note(budget)

    def fill_transactions(self):
        def open_transaction(ask, name):
            producer = ask(INIT_PRODUCER_ID, kafka_wire.string(name) + struct.pack(">i", 600_000))[1][6:]
            partitions = kafka_wire.string("loud-wide") + struct.pack(f">{WIDE + 1}i", WIDE, *range(WIDE))
            return ask(ADD_PARTITIONS, kafka_wire.string(name) + producer + struct.pack(">i", 1) + partitions)[0]

        def write(name, state=b""):
            return self.loud.call("Transact", writer=name, sequence=1, records=[{"topic": "loud"}], state=state)

        self.fill("running_writes", write, threads=16)
        self.delete_writers()
        self.fill("writer_bytes", lambda name: write(name, b"s" * 4096))
        self.delete_writers()
        self.fill_by_kafka("transaction_bytes", open_transaction)
        self.fill("transactional_ids", lambda name: write(name, b"s"), threads=1)

    def delete_writers(self):
        """As an operator frees the budget."""
        listed = self.run_as("admin", "transaction", "list", "--all", "--output", "json")
        ids = [each["id"] for each in json.loads(listed)["transactions"] if each["owner"] == "User:loud"]
        self.run_as("admin", "transaction", "delete", "--yes", *ids)
        self.assertNotIn("transactional_ids", self.usage())

    def fill_groups(self):
        topics = [f"loud-{number}" for number in range(500)]
        offsets = [{"topic": "loud-wide", "partition": number, "metadata": "m" * 4000} for number in range(10)]
        self.fill("member_bytes", lambda name: self.loud.call(
            "GroupHeartbeat", group=name, member_id="m", subscription={"topics": topics}))
        self.fill("groups", lambda name: self.loud.call("AlterOffsets", group=name, offsets=[{"topic": "loud"}]))
        groups = (each.group for each in self.loud.call("ListGroups").groups)
        self.fill("offset_bytes", lambda _: self.loud.call("AlterOffsets", group=next(groups), offsets=offsets),
                  threads=1)

    def fill_queues(self):
        def join(ask, name):
            topics = b"".join(kafka_wire.compact(f"loud-{number}".encode()) for number in range(100))
            return ask(SHARE_HEARTBEAT, b"\0" + kafka_wire.compact(shared.encode()) + kafka_wire.compact(name.encode())
                       + b"\0\0\0\0\0" + kafka_wire.varint(101) + topics + b"\0")[0]

        def create(name, topic):
            self.loud.call("CreateQueue", queue=name, topics=[topic], configs={"errors.deadletterqueue.topic.name": ""})

        shared = next(names("loud-shared"))
        self.fill_by_kafka("queue_member_bytes", join)
        self.fill("queue_bytes", lambda name: create(name, "loud-wide"), threads=1)
        for name in itertools.islice(names("loud-queue_bytes"), 10):
            self.loud.call("DeleteQueue", queue=name)
        self.fill("queues", lambda name: create(name, "loud"), threads=1)
        self.fill("group_settings", lambda name: self.loud.call(
            "UpdateGroupConfig", group_id=name, set_configs={"share.auto.offset.reset": "earliest"}))
        with self.assertRaisesRegex(grpc.RpcError, "with settings"):
            self.loud.call("CreateQueue", queue="loud-more", topics=["loud"],
                           configs={"errors.deadletterqueue.topic.name": "loud-dead"})
        self.assertEqual(self.admin.reason("Fetch", topic="loud-dead"), "UNKNOWN_TOPIC")

    def fill_metadata(self):
        def register(name, padding=0):
            text = json.dumps({"type": "enum", "name": "E", "symbols": ["A"], "doc": name + "d" * padding})
            self.loud.call("RegisterSchema", subject=f"{name}-value", schema={"format": 1, "text": text})

        def log_out(_):
            web = Web(self.cluster.brokers[0], tls=self.tls)
            web.ask("/api/session/login", {"user": "loud", "password": SECRET})
            return web.ask("/api/session/logout", {}).body.decode()

        self.fill("schema_bytes", lambda name: register(name, 100_000), threads=1)
        for name, permanent in itertools.product(itertools.islice(names("loud-schema_bytes"), 6), (False, True)):
            self.loud.call("DeleteSchemas", subject=f"{name}-value", permanent=permanent)
        self.quiet.call("RegisterSchema", subject="quiet-other-value", schema={"format": 1, "text": '"string"'})
        self.fill("schema_ids", register)
        self.fill("schema_versions", lambda name: self.loud.call(
            "RegisterSchema", subject=f"{name}-value", schema={"format": 1, "text": '"string"'}))
        self.fill("schema_settings", lambda name: self.loud.call(
            "UpdateSchemaSettings", subject=f"{name}-value", set={"normalize": True}))
        self.fill("logouts", log_out)

    def fill_broker(self):
        def produce(_):
            return self.loud.call("Produce", topic="loud", partition=0, records=[{}],
                                  producer=self.loud.call("InitProducerId").producer)

        self.fill("producers", produce)
        self.fill("request_bytes", lambda _: self.loud.call(
            "Produce", topic="loud", records=[{"value": b"v" * 900_000}]))

        web = Web(self.cluster.brokers[0], basic("loud", SECRET), self.tls)

        def follow(_):
            answer = held.enter_context(web.open("/api/topics/loud-wide/records?follow&partition=0"))
            return "" if answer.status == 200 else answer.read().decode()

        def hold(method, client=None, **first):
            """Until its first answer."""
            call = (client or self.loud).open(method, **first)
            held.callback(call.answers.cancel)
            return call

        def watch(_):
            call = hold("WatchMetadata")
            call.close()
            call.next()

        def wait_for_records(client):
            """Its end is an error. A call that isn't a control request tells when there is no more room."""
            hold("Fetch", client, topic="loud-wide", offset=0, max_wait_ms=60_000).close()
            client.call("Fetch", topic="loud-wide")

        def connect(_):
            try:
                held.callback(self.kafka("loud").close)
            except ConnectionError as refusal:
                self.assertEqual(str(refusal), "closed", "clients would give up after an error")
                return '"connections"' if "open connections" in self.cluster.brokers[0].log() else ""
            return ""

        for budget, add in {
            "http_streams": follow,
            "watches": watch,
            "streams": lambda _: hold("ProduceSession", open={"topic": "loud"}).next(),
            "calls": lambda _: wait_for_records(self.loud),
            "busy_connections": lambda _: wait_for_records(held.enter_context(contextlib.closing(self.client("loud")))),
            "connections": connect,
        }.items():
            with contextlib.ExitStack() as held:
                self.fill(budget, add, threads=1)
                self.client("quiet").start("WatchMetadata").next()
            brokers.wait_for("the end of its calls", lambda: "calls" not in self.usage())

    def test_a_loud_user_reaches_its_budgets_and_a_quiet_one_notices_nothing(self):
        self.start_coordinators()
        is_over = threading.Event()
        self.addCleanup(is_over.set)
        rounds = self.pool.submit(self.work, is_over)
        for part in (self.fill_transactions, self.fill_groups, self.fill_queues, self.fill_metadata, self.fill_broker):
            part()
        self.assertIn("Budgets are used up", self.run_as("admin", "cluster", "health"))
        metrics = Web(self.cluster.brokers[0], basic("admin", SECRET), self.tls)
        metrics.address = self.cluster.brokers[0].http
        self.assertIn(b'catamaran_budget_used{budget="producers"} 100\n', metrics.ask("/metrics").body)
        is_over.set()
        self.assertGreater(rounds.result(), 1)
        resident = max(broker.resident_mib() for broker in self.cluster.brokers)
        self.note(f"{rounds.result()} rounds of the quiet user, and at most {resident:.0f} MiB")
        self.assertTrue(resident < RESIDENT_MIB_MAX or brokers.sanitized(), resident)


if __name__ == "__main__":
    brokers.main()
