"""Writers, the loop of read, process and write, and the calls of Admin for transactions."""

from __future__ import annotations

import asyncio
import queue
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import grpc
from mock_broker import WAIT_SECONDS, MockBroker, Stream, fail
from test_consumer import RARELY_MS, records
from test_membership import joined, receive, resume, topic

from catamaran import Admin, CatamaranError, Gap, Processor, Record, Write, Writer, Written, _proto, aio
from catamaran._membership import Bunch, Membership
from catamaran.transactions import OpenTransaction, Transaction

Response = _proto.ConsumeResponse

BROKEN = None  # a failure without a reason
DUPLICATE = _proto.TransactResponse(duplicate=True)
REPLACED = ("VERSION_MISMATCH", {"last_sequence": "5"})
FORGOTTEN = ("VERSION_MISMATCH", {"last_sequence": "0"})
FURTHER = ("VERSION_MISMATCH", {"last_sequence": "99"})
PROCESSED_BEFORE = ("VERSION_MISMATCH", {"committed_offset": "9"})
ONE, OTHER = [Write("t", "one")], [Write("t", "other")]


class Coordinator(MockBroker):
    """Each Transact takes the next of `outcomes`: a failure, a response, or an event to wait for. Else it succeeds."""

    def __init__(self, test: unittest.TestCase) -> None:
        super().__init__()
        test.addCleanup(self.close)
        self.outcomes: list[Any] = []
        self.names: list[str] = []
        self.requests: queue.SimpleQueue[_proto.TransactRequest] = queue.SimpleQueue()
        self.on_call = self._on_call

    def next_request(self) -> _proto.TransactRequest:
        return self.requests.get(timeout=WAIT_SECONDS)

    def sent(self) -> list[_proto.TransactRequest]:
        return [self.requests.get() for _ in range(self.requests.qsize())]

    def _on_call(self, name: str, request: Any, context: grpc.ServicerContext) -> Any:
        if name == "TransactionService/GetWriter":
            self.names.append(request.writer)
            return _proto.GetWriterResponse(sequence=4, state=b"old")
        outcome = self.outcomes.pop(0) if self.outcomes else True
        self.requests.put(request)
        if outcome is DUPLICATE:
            return outcome
        if isinstance(outcome, threading.Event):
            outcome.wait(WAIT_SECONDS)
        elif isinstance(outcome, grpc.StatusCode):
            context.abort(outcome, "Received message larger than max (2 vs. 1)")
        elif outcome is not True:
            reason, metadata = outcome if isinstance(outcome, tuple) else (outcome, {})
            fail(context, grpc.StatusCode.UNAVAILABLE, reason, **metadata)
        return _proto.TransactResponse(partitions=[_proto.TransactResponse.Written(topic="t", last_offset=1)])


class WriterTest(unittest.TestCase):
    def setUp(self) -> None:
        self.broker = Coordinator(self)
        self.writer = Writer(self.broker.address, "w")
        self.addCleanup(self.writer.close)

    def reason_of(self, writes: list[Write], *outcomes: Any, **options: Any) -> str:
        self.broker.outcomes = list(outcomes)
        with self.assertRaises(CatamaranError) as raised:
            self.writer.transact(writes, **options)
        return raised.exception.reason

    def test_continues_the_sequence_and_keeps_the_state(self) -> None:
        self.assertEqual([Written("t", 0, 0, 1)], self.writer.transact([Write("t", None, key="", partition=0)]))
        self.writer.transact(ONE, state="")
        self.assertEqual((6, b""), (self.writer.sequence, self.writer.state))
        first, second = self.broker.sent()
        self.assertEqual([(5, b"old"), (6, b"")], [(one.sequence, one.state) for one in (first, second)])
        expected = _proto.TransactRequest.Write(topic="t", partition=0, record=_proto.Record(key=b""))
        self.assertEqual([expected], list(first.records))
        self.assertFalse(second.records[0].HasField("partition") or second.HasField("progress"))

    def test_sends_the_very_same_request_again(self) -> None:
        self.broker.outcomes = [BROKEN, "TRANSACTION_PENDING", "OUTCOME_UNKNOWN", "INTERNAL"]
        self.writer.transact(iter(ONE))
        first, *others = self.broker.sent()
        self.assertEqual(([first] * 4, 5), (others, self.writer.sequence))

    def test_continues_after_a_refusal(self) -> None:
        self.assertEqual("UNKNOWN_TOPIC", self.reason_of(ONE, "LEADER_UNKNOWN", "UNKNOWN_TOPIC", state="new"))
        self.assertEqual("VERSION_MISMATCH", self.reason_of(ONE, PROCESSED_BEFORE))
        self.assertEqual("REQUEST_TOO_LARGE", self.reason_of(ONE, grpc.StatusCode.RESOURCE_EXHAUSTED))
        self.writer.transact(OTHER)
        self.assertEqual((5, b"old"), (self.writer.sequence, self.writer.state))

    def test_in_doubt_it_accepts_only_the_same_content(self) -> None:
        self.assertEqual("OUTCOME_UNKNOWN", self.reason_of(ONE, BROKEN, "PERMISSION_DENIED"))
        self.assertEqual("OUTCOME_UNKNOWN", self.reason_of(ONE, PROCESSED_BEFORE))
        self.broker.sent()
        self.assertEqual("OUTCOME_UNKNOWN", self.reason_of(OTHER))
        self.assertEqual("OUTCOME_UNKNOWN", self.reason_of(ONE, state="new"))
        self.assertEqual([], self.broker.sent())
        self.writer.transact(ONE)
        self.writer.transact(OTHER)
        self.assertEqual([5, 6], [request.sequence for request in self.broker.sent()])

    def test_without_an_answer_in_time_it_is_in_doubt(self) -> None:
        self.assertEqual("OUTCOME_UNKNOWN", self.reason_of(ONE, self.broker.closed, timeout=0.2))
        self.assertEqual("OUTCOME_UNKNOWN", self.reason_of(OTHER))

    def test_any_other_last_sequence_leaves_it_in_doubt(self) -> None:
        self.assertEqual("OUTCOME_UNKNOWN", self.reason_of(ONE, BROKEN, FURTHER))
        self.assertEqual("OUTCOME_UNKNOWN", self.reason_of(ONE, FORGOTTEN))

    def test_a_forgotten_name_stops_it_without_doubt(self) -> None:
        self.assertEqual(["VERSION_MISMATCH"] * 2, [self.reason_of(ONE, FORGOTTEN), self.reason_of(OTHER)])

    def test_a_duplicate_is_its_own_only_in_doubt(self) -> None:
        self.broker.outcomes = [BROKEN, DUPLICATE]
        self.writer.transact(ONE)
        self.assertEqual("OUTCOME_UNKNOWN", self.reason_of(ONE, BROKEN, "PERMISSION_DENIED"))
        self.broker.outcomes = [DUPLICATE]
        self.writer.transact(ONE)

        self.assertEqual("VERSION_MISMATCH", self.reason_of(ONE, "LEADER_UNKNOWN", DUPLICATE))
        with self.assertRaises(CatamaranError) as later:
            self.writer.transact(OTHER)
        self.assertEqual(("7", 6), (later.exception.metadata["last_sequence"], self.writer.sequence))

    def test_an_instance_that_is_further_stops_it_without_doubt(self) -> None:
        self.assertEqual(["VERSION_MISMATCH"] * 2, [self.reason_of(ONE, FURTHER), self.reason_of(OTHER)])

    def test_a_record_without_a_list_is_a_type_error(self) -> None:
        with self.assertRaisesRegex(TypeError, "list of Write"):
            self.reason_of(ONE[0])  # type: ignore[arg-type]

    def test_another_instance_stops_it_permanently(self) -> None:
        self.assertEqual("VERSION_MISMATCH", self.reason_of(ONE, BROKEN, REPLACED))
        self.broker.sent()
        self.assertEqual(("VERSION_MISMATCH", []), (self.reason_of(ONE), self.broker.sent()))


class AioWriterTest(unittest.IsolatedAsyncioTestCase):
    async def test_a_cancellation_leaves_it_in_doubt(self) -> None:
        broker, answer = Coordinator(self), threading.Event()
        broker.outcomes = [answer]
        async with aio.Writer(broker.address, "w") as writer:
            call = asyncio.ensure_future(writer.transact(ONE))
            first = await asyncio.to_thread(broker.next_request)
            with self.assertRaisesRegex(RuntimeError, "one transaction at a time"):
                await writer.transact(OTHER)
            call.cancel()
            await asyncio.wait([call])
            answer.set()
            with self.assertRaisesRegex(CatamaranError, "OUTCOME_UNKNOWN"):
                await writer.transact(OTHER)
            await writer.transact(ONE)
            self.assertEqual((first, 5), (broker.next_request(), writer.sequence))


class BunchTest(unittest.TestCase):
    def setUp(self) -> None:
        self.core: Membership = joined()
        self.core.requests.clear()

    def arrive(self, message_id: int, *offsets: int, leader_epoch: int = 0) -> None:
        stored = [_proto.StoredRecord(offset=offset, leader_epoch=leader_epoch) for offset in offsets]
        receive(self.core, Response(records=Response.Records(message_id=message_id, topic="t", records=stored)))

    def take(self, first_offset: int | None, *offsets: int) -> Bunch:
        bunch = self.core.take_bunch()
        assert isinstance(bunch, Bunch)
        self.assertEqual(list(offsets), [record.offset for record in bunch.records])
        span = bunch.spans["t", 0]
        self.assertEqual((first_offset, offsets[-1] + 1), (span.first_offset, span.next_offset))
        return bunch

    def acknowledged(self) -> list[int]:
        return [one.acknowledge.message_id for one in self.core.requests if one and one.HasField("acknowledge")]

    def test_a_bunch_has_the_epoch_of_the_assignment_before_it(self) -> None:
        self.arrive(1, 0, 1)
        self.arrive(2, 3)
        receive(self.core, Response(assignment=Response.Assignment(partitions=topic([0]), member_epoch=7)))
        self.arrive(3, 6)
        bunch = self.take(0, 0, 1, 3)
        self.assertEqual((0, []), (bunch.member_epoch, self.acknowledged()))
        self.core.confirm(bunch)
        self.assertEqual((7, [2]), (self.take(6, 6).member_epoch, self.acknowledged()))

    def test_nothing_covers_a_bunch_that_is_not_confirmed(self) -> None:
        self.arrive(1, 0, 1)
        receive(self.core, Response(gap=Response.Gap(message_id=2, topic="t", position=2, resumes_at=5)))
        self.take(0, 0, 1)
        self.core.report(includes_last=False)
        self.assertEqual([], list(self.core.requests))
        self.core.on_end(None, has_failed=True)
        self.assertEqual([], list(resume(self.core, resumed=True).processed))
        self.core.requests.clear()
        self.core.close(includes_last=False)
        self.assertEqual([None], list(self.core.requests))

    def test_a_new_stream_repeats_no_confirmed_record(self) -> None:
        self.arrive(5, 0, 1, 2)
        bunch = self.take(0, 0, 1, 2)
        self.core.on_end(None, has_failed=True)
        resume(self.core, resumed=True)
        self.arrive(1, 0, 1)
        self.core.confirm(bunch)
        self.assertEqual((None, [1]), (self.core.take_bunch(), self.acknowledged()))
        self.arrive(2, 2, 3)
        self.take(3, 3)

    def test_records_that_replace_lost_ones_are_not_checked_against_the_committed_offset(self) -> None:
        self.arrive(1, 0, 1, 2)
        self.core.confirm(self.take(0, 0, 1, 2))
        receive(self.core, Response(gap=Response.Gap(message_id=2, topic="t", position=3, resumes_at=1)))
        self.arrive(3, 1, leader_epoch=1)
        self.assertIsInstance(self.core.take_bunch(), Gap)
        self.core.confirm(self.take(None, 1))
        self.arrive(4, 2, leader_epoch=1)
        self.take(2, 2)


def copy(bunch: list[Record]) -> list[Write]:
    return [Write("copies", record.value) for record in bunch]


class ProcessorTest(unittest.TestCase):
    def setUp(self) -> None:
        self.broker = Coordinator(self)

    def run_loop(self, group: str, handler: Any) -> None:
        self.processor: Any = Processor(self.broker.address, "cars", group=group)
        self.processor.run(handler)

    def start(self, handler: Any = copy, group: str = "g") -> Stream:
        executor = ThreadPoolExecutor(1)
        self.ended = executor.submit(self.run_loop, group, handler)
        executor.shutdown(wait=False)
        stream = self.join()
        self.addCleanup(self.processor.stop)
        return stream

    def join(self) -> Stream:
        """Sends the records 5 and 6."""
        stream = self.broker.next_stream()
        settings = stream.receive().open
        self.assertEqual(([], 1_000), (list(settings.processed), settings.resume_timeout_ms))
        stream.send(Response(alive=Response.Alive(interval_ms=RARELY_MS, resume_token=b"token")))
        self.assertTrue(stream.receive().HasField("alive"))
        partitions = [_proto.TopicPartitions(topic="cars", topic_id=b"id", partitions=[0])]
        stream.send(Response(assignment=Response.Assignment(member_id="m", member_epoch=2, partitions=partitions)))
        stream.send(records(1, range(5, 7)))
        return stream

    def expect_leave(self, stream: Stream) -> None:
        self.assertIsNone(stream.receive(), "it acknowledges or commits something")
        stream.finish()

    def test_commits_the_offsets_with_the_output(self) -> None:
        stream = self.start(group="g" * 249)
        request = self.broker.next_request()
        self.assertEqual([b"5", b"6"], [write.record.value for write in request.records])
        self.assertRegex(request.writer, r"^g{232}\.\w{16}$")
        self.assertEqual(("m", 2), (request.progress.member_id, request.progress.member_epoch))
        offset = _proto.PartitionOffset(topic="cars", topic_id=b"id", offset=7, leader_epoch=3)
        self.assertEqual([(5, offset)], [(one.first_offset, one.next) for one in request.progress.partitions])
        self.assertEqual(1, stream.receive().acknowledge.message_id)
        self.processor.stop()
        self.expect_leave(stream)
        self.ended.result(WAIT_SECONDS)

    def test_starts_over_and_acknowledges_nothing_that_failed(self) -> None:
        self.broker.outcomes = [PROCESSED_BEFORE, "FENCED_MEMBER_EPOCH", "UNKNOWN_MEMBER", BROKEN, "UNKNOWN_TOPIC"]
        self.broker.outcomes.append("PERMISSION_DENIED")
        with self.assertLogs("catamaran", "WARNING") as logs:
            self.expect_leave(self.start(lambda _: None))
            for _ in range(4):
                self.expect_leave(self.join())
            self.assertRaisesRegex(CatamaranError, "PERMISSION_DENIED", self.ended.result, WAIT_SECONDS)
        self.assertEqual(4, sum("starts over" in line for line in logs.output))
        self.assertEqual(5, len(set(self.broker.names)))

    def test_a_static_member_keeps_its_session_timeout(self) -> None:
        processor = Processor(self.broker.address, "cars", group="g", instance_id="one")
        with ThreadPoolExecutor(1) as executor:
            executor.submit(processor.run, copy)
            stream = self.broker.next_stream()
            settings = stream.receive().open
            processor.stop()
            self.expect_leave(stream)
        self.assertEqual(0, settings.resume_timeout_ms)

    def test_every_error_of_the_handler_ends_it(self) -> None:
        def handler(bunch: list[Record]) -> Any:
            yield from copy(bunch)
            raise CatamaranError("OUTCOME_UNKNOWN", "of another client")

        self.expect_leave(self.start(handler))
        self.assertRaisesRegex(CatamaranError, "of another client", self.ended.result, WAIT_SECONDS)
        self.assertEqual([], self.broker.sent())


class AioProcessorTest(ProcessorTest):
    def run_loop(self, group: str, handler: Any) -> None:
        async def handle(bunch: list[Record]) -> Any:
            return handler(bunch)

        self.processor = aio.Processor(self.broker.address, "cars", group=group)
        asyncio.run(self.processor.run(handle))

    def test_a_cancellation_waits_for_the_transaction_and_leaves(self) -> None:
        answer, tasks = threading.Event(), []
        self.broker.outcomes = [answer]
        stream = self.start(lambda _: tasks.append(asyncio.current_task()))
        self.broker.next_request()
        assert tasks[0] is not None
        tasks[0].get_loop().call_soon_threadsafe(tasks[0].cancel)
        tasks[0].get_loop().call_soon_threadsafe(answer.set)
        self.assertEqual(1, stream.receive().acknowledge.message_id)
        self.expect_leave(stream)
        self.assertIsInstance(self.ended.exception(WAIT_SECONDS), asyncio.CancelledError)


class AdminTest(unittest.TestCase):
    def setUp(self) -> None:
        self.broker = Coordinator(self)
        self.admin = Admin(self.broker.address)
        self.addCleanup(self.admin.close)

    def test_lists_all_pages_or_fails(self) -> None:
        pages = {
            "": _proto.ListTransactionsResponse(transactions=[_proto.TransactionSummary(id="a")], next_page_token="a"),
            "a": _proto.ListTransactionsResponse(transactions=[_proto.TransactionSummary(id="b", age_ms=-1)]),
        }
        self.broker.on_call = lambda name, request, context: pages[request.page_token]
        listed = [(one.id, one.age_ms, one.producer_id) for one in self.admin.list_transactions()]
        self.assertEqual([("a", 0, None), ("b", None, None)], listed)
        pages["a"].incomplete.reason = "LEADER_UNKNOWN"
        self.assertRaisesRegex(CatamaranError, "LEADER_UNKNOWN", self.admin.list_transactions)

    def test_describes_what_holds_a_group_back(self) -> None:
        group = _proto.DescribeGroupResponse()
        group.positions.add()
        group.positions.add(open_transaction=_proto.OpenTransaction(producer_id=7, first_offset=3))
        self.broker.on_call = lambda *_: group
        found = [offset.open_transaction for offset in self.admin.describe_group("g").offsets]
        self.assertEqual([None, OpenTransaction(7, 3)], found)

        producer = _proto.ProducerIdentity(producer_id=7, producer_epoch=1)
        summary = _proto.TransactionSummary(id="a", state=_proto.TRANSACTION_STATE_OPEN, producer=producer, age_ms=5)
        answer = _proto.DescribeTransactionResponse(transaction=summary, partitions=topic([0, 2]), groups=["g"])
        self.broker.on_call = lambda *_: answer
        expected = Transaction("a", False, "open", 7, 1, 5, 0, 0, 0, {"t": [0, 2]}, ["g"])
        self.assertEqual(expected, self.admin.describe_transaction("a"))

    def test_an_abort_is_not_repeated_after_an_unknown_outcome(self) -> None:
        self.broker.outcomes = ["LEADER_UNKNOWN", BROKEN]
        self.assertRaisesRegex(CatamaranError, "OUTCOME_UNKNOWN", self.admin.abort_transaction, "a")
        self.assertEqual(2, len(self.broker.sent()))


if __name__ == "__main__":
    unittest.main()
