"""Errors, generated messages, and Ctrl-C."""

from __future__ import annotations

import pathlib
import re
import shutil
import signal
import subprocess
import sys
import time
import unittest
from typing import Any

from google.protobuf import descriptor_pb2, descriptor_pool
from mock_broker import WAIT_SECONDS, MockBroker, fail

from catamaran import Admin, CatamaranError, OutcomeUnknownError, TopicExistsError, _proto, api
from catamaran._murmur2 import murmur2, partition_of
from catamaran.errors import make_error

PACKAGE = pathlib.Path(__file__).resolve().parents[1]
ERRORS = PACKAGE.parents[1] / "docs" / "errors.md"


class ErrorsTest(unittest.TestCase):
    @unittest.skipUnless(ERRORS.exists(), "only in the repository")
    def test_reasons_are_those_of_the_documentation(self) -> None:
        rows = re.findall(r"^\| `(\w+)` \| \w+ \| (yes|no) \| (\w+) \|", ERRORS.read_text(), re.MULTILINE)
        self.assertGreater(len(rows), 40)
        for reason, retriable, outcome in rows:
            error = make_error(reason, "")
            self.assertEqual((reason, retriable == "yes", outcome), (reason, error.retriable, error.outcome))

    def test_a_call_has_the_brokers_reason(self) -> None:
        broker = MockBroker()
        self.addCleanup(broker.close)
        failures = ["LEADER_UNKNOWN", None, "TOPIC_EXISTS"]
        requests = set()

        def answer(name: str, request: _proto.CreateTopicRequest, context: object) -> None:
            requests.add(request.request_id)
            reason = failures.pop(0)
            code = broker.codes.ALREADY_EXISTS if reason == "TOPIC_EXISTS" else broker.codes.UNAVAILABLE
            fail(context, code, reason, topic="cars")  # type: ignore[arg-type]

        broker.on_call = answer
        with Admin(broker.address) as admin, self.assertRaises(TopicExistsError) as raised:
            admin.create_topic("cars")
        self.assertEqual({"topic": "cars"}, raised.exception.metadata)
        self.assertEqual("It is TOPIC_EXISTS. (TOPIC_EXISTS)", str(raised.exception))
        self.assertEqual(1, len(requests), "each attempt has the same request_id")

    def test_any_call_takes_only_requests_without_streams(self) -> None:
        with Admin("localhost:1") as admin:
            for wrong in (api.WatchMetadataRequest(), api.Topic(), {"name": "cars"}):
                self.assertRaises(TypeError, admin.call, wrong)

    def test_any_call_keeps_the_callers_request_id_and_request(self) -> None:
        broker = MockBroker()
        self.addCleanup(broker.close)
        ids = []

        def answer(name: str, request: api.CreateTopicRequest, context: object) -> api.CreateTopicResponse:
            ids.append(request.request_id)
            return api.CreateTopicResponse(topic=api.Topic(name=request.name))

        broker.on_call = answer
        request = api.CreateTopicRequest(name="cars")
        with Admin(broker.address) as admin:
            self.assertEqual("cars", admin.call(request).topic.name)
            admin.call(request)
            admin.call(api.CreateTopicRequest(name="cars", request_id="mine"))
        self.assertEqual((3, "mine", ""), (len(set(ids)), ids[2], request.request_id))

    def test_any_call_after_an_unknown_outcome(self) -> None:
        broker = MockBroker()
        self.addCleanup(broker.close)
        failures: list[str] = []

        def answer(name: str, request: object, context: Any) -> None:
            fail(context, broker.codes.UNAVAILABLE, failures.pop(0))

        broker.on_call = answer
        cases: list[tuple[Any, int, str]] = [
            (api.DeleteGroupRequest(), 1, "OUTCOME_UNKNOWN"),
            (api.DeleteGroupRequest(validate_only=True), 2, "INVALID_ARGUMENT"),
            (api.CreateAclsRequest(), 2, "OUTCOME_UNKNOWN"),
            (api.CreateTopicRequest(), 2, "INVALID_ARGUMENT"),
        ]
        for request, attempts, reason in cases:
            failures[:] = ["OUTCOME_UNKNOWN", "INVALID_ARGUMENT"]
            with Admin(broker.address) as admin, self.assertRaises(CatamaranError) as raised:
                admin.call(request)
            self.assertEqual((attempts, reason), (2 - len(failures), raised.exception.reason), type(request))

    def test_nobody_answers(self) -> None:
        broker = MockBroker()
        broker.close()
        with Admin(broker.address, timeout=0.2) as admin:
            self.assertRaises(OutcomeUnknownError, admin.create_topic, "cars")
            with self.assertRaises(CatamaranError) as raised:
                admin.list_topics()
        self.assertEqual(("DEADLINE_EXCEEDED", "rejected"), (raised.exception.reason, raised.exception.outcome))


class BrokersTest(unittest.TestCase):
    def test_invalid_addresses(self) -> None:
        for address in ("localhost", "localhost:", ":7400", "http://localhost:7400", "::1", "a:1,b", "a:70000"):
            with self.subTest(address), self.assertRaisesRegex(ValueError, "such as localhost:7400"):
                Admin(address)
        Admin(["[::1]:7400", "broker-1.example:7400"]).close()

    def test_finds_the_other_brokers(self) -> None:
        first, second, gone = MockBroker(), MockBroker(), MockBroker()
        self.addCleanup(second.close)
        gone.close()
        first.addresses = [first.address, gone.address, second.address]
        for broker in (first, second):
            broker.on_call = lambda *_: _proto.ListTopicsResponse()
        with Admin(first.address, timeout=WAIT_SECONDS) as admin:
            deadline = time.monotonic() + WAIT_SECONDS
            while len(admin._brokers._learned) < 2 and time.monotonic() < deadline:
                admin.list_topics()
            first.close()
            self.assertEqual([], admin.list_topics())


class ProtoTest(unittest.TestCase):
    @unittest.skipUnless(shutil.which("protoc") and ERRORS.exists(), "needs protoc and the repository")
    def test_is_current(self) -> None:
        subprocess.run([sys.executable, str(PACKAGE / "generate.py"), "--check"], check=True)

    def test_leaves_the_default_pool_to_others(self) -> None:
        """A program's own stubs, of another version of the protos."""
        other = descriptor_pb2.FileDescriptorProto(name="catamaran/v1/common.proto", package="catamaran.v1")
        other.message_type.add(name="Receipt")
        descriptor_pool.Default().AddSerializedFile(other.SerializeToString())
        self.assertIsNotNone(_proto.Receipt(base_offset=1))

    def test_partitions_of_keys(self) -> None:
        keys = {"21": 3, "foobar": 0, "abc": 4, "K\u00e4se": 2, "": 2}
        self.assertEqual(keys, {key: partition_of(key.encode(), 7) for key in keys})
        self.assertEqual(-790332482 % (1 << 32), murmur2(b"foobar"), "as in Kafka's tests")


# Waits for a broker that never answers, after a line of output.
WAIT = """
import os, signal, sys, catamaran
signal.signal(signal.SIGINT, signal.default_int_handler)  # a shell's background jobs ignore it
{}
try:
    print(flush=True)
    wait()
except KeyboardInterrupt:
    os._exit(9)
"""
WAITS = {
    "Consumer": "consumer = catamaran.Consumer(sys.argv[1], 'cars', group='g'); wait = consumer.poll",
    "PartitionConsumer": "wait = catamaran.PartitionConsumer(sys.argv[1], 'cars', {0: 0}).poll",
    "Producer": "producer = catamaran.Producer(sys.argv[1]); producer.send('cars', b''); wait = producer.flush",
    "Writer": "wait = lambda: catamaran.Writer(sys.argv[1], 'w')",
    "Processor": "wait = lambda: catamaran.Processor(sys.argv[1], 'cars', group='g').run(print)",
    "QueueConsumer": "wait = catamaran.QueueConsumer(sys.argv[1], 'q').poll",
    "Admin": "wait = catamaran.Admin(sys.argv[1]).list_topics",
}


class InterruptTest(unittest.TestCase):
    @unittest.skipIf(sys.platform == "win32", "needs signals")
    def test_ctrl_c_ends_every_wait(self) -> None:
        broker = MockBroker()
        self.addCleanup(broker.close)
        broker.on_call = lambda name, request, context: broker.closed.wait()
        for name, code in WAITS.items():
            with self.subTest(name):
                command = [sys.executable, "-c", WAIT.format(code), broker.address]
                with subprocess.Popen(command, stdout=subprocess.PIPE) as process:
                    assert process.stdout is not None
                    process.stdout.readline()
                    process.send_signal(signal.SIGINT)
                    self.assertEqual(9, process.wait(WAIT_SECONDS))


if __name__ == "__main__":
    unittest.main()
