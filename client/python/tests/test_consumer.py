from __future__ import annotations

import logging.handlers
import queue
import threading
import unittest
from typing import Any

import grpc
from mock_broker import WAIT_SECONDS, MockBroker, Stream, fail

from catamaran import CatamaranError, Consumer, Gap, PartitionConsumer, Processor, Record, _proto
from catamaran._patience import Patience

Response = _proto.ConsumeResponse
RARELY_MS = 100_000


def admit(stream: Stream, resumed: bool = False) -> Any:
    """Greets the client and assigns cars-0. Returns its settings."""
    settings = stream.receive().open
    stream.send(Response(alive=Response.Alive(interval_ms=RARELY_MS, resume_token=b"first")))
    assert stream.receive().HasField("alive")
    partitions = [_proto.TopicPartitions(topic="cars", partitions=[0])]
    stream.send(Response(assignment=Response.Assignment(partitions=partitions, resume_token=b"next", resumed=resumed)))
    return settings


def dismiss(stream: Stream) -> list[Any]:
    """Returns what the client sends until it leaves."""
    requests = list(iter(stream.receive, None))
    stream.finish()
    return requests


def records(message_id: int, offsets: range, generation: int = 0) -> _proto.ConsumeResponse:
    stored = [_proto.StoredRecord(offset=offset, value=b"%d" % offset, leader_epoch=3) for offset in offsets]
    return Response(
        records=Response.Records(message_id=message_id, topic="cars", records=stored, generation=generation)
    )


class ConsumerTest(unittest.TestCase):
    def setUp(self) -> None:
        self.broker = MockBroker()
        self.addCleanup(self.broker.close)

    def open(self, **options: Any) -> tuple[Consumer, Stream]:
        consumer = Consumer(self.broker.address, "cars", group="billing", **options)
        stream = self.broker.next_stream()
        self.settings = admit(stream)
        return consumer, stream

    def close(self, consumer: Consumer, stream: Stream, **error: type[BaseException]) -> list[Any]:
        """Returns what the client sends until it leaves."""
        closing = threading.Thread(target=consumer.__exit__, args=(error.get("kind"), None, None))
        closing.start()
        requests = dismiss(stream)
        closing.join(WAIT_SECONDS)
        self.assertFalse(closing.is_alive())
        return requests

    def test_acknowledges_when_the_next_record_is_asked_for(self) -> None:
        consumer, stream = self.open()
        self.assertEqual(("billing", ["cars"]), (self.settings.group, list(self.settings.topics)))
        self.assertEqual(_proto.OFFSET_RESET_EARLIEST, self.settings.offset_reset)
        self.assertEqual(_proto.ISOLATION_LEVEL_READ_COMMITTED, self.settings.isolation_level)
        self.assertEqual((0, 0), (self.settings.credit.records, self.settings.credit.bytes), "it can grow")
        stream.send(records(1, range(5, 7)))
        stream.send(records(2, range(7, 10)))
        self.assertEqual(Record("cars", 0, 5, 0, None, b"5"), next(consumer))
        self.assertEqual([6, 7], [next(consumer).offset for _ in range(2)])
        self.assertEqual(1, stream.receive().acknowledge.message_id)
        self.assertEqual({"cars": [0]}, consumer.assignment)
        (commit,) = self.close(consumer, stream)
        self.assertEqual((8, 3), (commit.commit.offsets[0].offset, commit.commit.offsets[0].leader_epoch))
        self.assertIsNone(consumer.poll(), "closed")

    def test_an_exception_leaves_the_last_record_to_the_group(self) -> None:
        consumer, stream = self.open()
        stream.send(records(1, range(2)))
        next(consumer), next(consumer)
        (commit,) = self.close(consumer, stream, kind=ValueError)
        self.assertEqual(1, commit.commit.offsets[0].offset)

    def test_close_leaves_the_last_record_to_the_group(self) -> None:
        consumer, stream = self.open(on_revoked=lambda consumer, _: consumer.commit(wait=False))
        stream.send(records(1, range(3)))
        next(consumer), next(consumer)
        closing = threading.Thread(target=consumer.close)
        closing.start()
        self.assertEqual({1}, {request.commit.offsets[0].offset for request in iter(stream.receive, None)})
        stream.finish()
        closing.join(WAIT_SECONDS)

    def test_commit_reports_errors(self) -> None:
        consumer, stream = self.open()
        for offset, reason in enumerate(("", "FENCED_MEMBER_EPOCH")):
            stream.send(records(offset + 1, range(offset, offset + 1)))
            next(consumer)
            result = _proto.PartitionOffsetResult(topic="cars")
            if reason:
                result.error.reason = reason
            answering = threading.Thread(target=self.answer_commit, args=(stream, result))
            answering.start()
            if reason:
                self.assertRaises(CatamaranError, consumer.commit)
            else:
                consumer.commit()
            answering.join(WAIT_SECONDS)
        self.close(consumer, stream)

    @staticmethod
    def answer_commit(stream: Stream, result: _proto.PartitionOffsetResult) -> None:
        commit = next(request.commit for request in iter(stream.receive, None) if request.HasField("commit"))
        stream.send(Response(committed=Response.Committed(commit_id=commit.commit_id, results=[result])))

    def test_joins_again_after_a_broken_connection(self) -> None:
        consumer, stream = self.open()
        stream.send(records(1, range(3)))
        next(consumer)
        stream.end()
        stream = self.broker.next_stream()
        admit(stream)
        stream.send(records(1, range(3)))
        self.assertEqual(0, next(consumer).offset, "what wasn't committed comes again")
        self.close(consumer, stream)

    def test_logs_that_a_stream_has_ended_without_an_error(self) -> None:
        consumer, stream = self.open()
        stream.send(records(1, range(1)))
        next(consumer)
        with self.assertLogs("catamaran", "INFO") as logs:
            stream.finish()
            stream = self.broker.next_stream()
        self.assertIn("group billing ended: the broker reported no error", "".join(logs.output))
        admit(stream)
        self.close(consumer, stream)

    def test_warns_once_if_no_broker_answers(self) -> None:
        self.broker.close()
        with self.assertLogs("catamaran", "WARNING") as logs:
            consumer = Consumer(self.broker.address, "cars", group="billing")
            self.assertIsNone(consumer.poll(1))
            consumer.close()
        self.assertEqual(1, len(logs.output), logs.output)
        self.assertIn(self.broker.address, logs.output[0])

    def test_warns_of_a_missing_topic(self) -> None:
        self.broker.topics = ["cars"]
        consumer = Consumer(self.broker.address, ["cars", "bikes"], group="billing")
        stream = self.broker.next_stream()
        stream.receive()
        with self.assertLogs("catamaran", "WARNING") as logs:
            self.assertIsNone(consumer.poll(4))
        self.assertEqual(1, len(logs.output), logs.output)
        self.assertIn("topic bikes doesn't exist, or the user has no right on it", logs.output[0])
        self.close(consumer, stream)

    def test_warns_if_it_has_no_topics(self) -> None:
        with self.assertLogs("catamaran", "WARNING") as logs:
            consumer = Consumer(self.broker.address, [], group="billing")
        self.assertIn("Group billing: this member has no topics", logs.output[0])
        stream = self.broker.next_stream()
        stream.receive()
        self.close(consumer, stream)

    def test_gaps_stops_and_seeks(self) -> None:
        gaps: list[Gap] = []
        consumer, stream = self.open(on_gap=gaps.append)
        gap = Response.Gap(message_id=1, topic="cars", cause=Response.Gap.CAUSE_DELETED, resumes_at=9, records=9)
        stream.send(Response(gap=gap))
        stream.send(records(2, range(9, 10)))
        self.assertEqual(9, next(consumer).offset)
        self.assertEqual([Gap("cars", 0, "deleted", 0, 9, 9)], gaps)
        self.assertEqual(1, stream.receive().acknowledge.message_id)

        error = _proto.Error(reason="CORRUPT_LOG", message="damaged")
        stream.send(Response(stopped=Response.Stopped(topic="cars", offset=10, error=error)))
        with self.assertRaises(CatamaranError) as raised:
            next(consumer)
        self.assertEqual(("CORRUPT_LOG", "10"), (raised.exception.reason, raised.exception.metadata["offset"]))
        self.assertEqual(2, stream.receive().acknowledge.message_id)

        consumer.seek("cars", 0, 11)
        self.assertEqual(11, stream.receive().seek.offsets[0].offset)
        stream.send(records(3, range(5), generation=0))
        stream.send(records(4, range(11, 12), generation=1))
        self.assertEqual(11, next(consumer).offset)
        self.assertRaises(ValueError, consumer.seek, "cars", 1, 0)
        self.close(consumer, stream)

    def test_an_error_that_stays_is_raised(self) -> None:
        consumer = Consumer(self.broker.address, "cars", group="no spaces")
        stream = self.broker.next_stream()
        stream.receive()
        stream.end("INVALID_ARGUMENT", grpc.StatusCode.INVALID_ARGUMENT)
        self.assertRaises(CatamaranError, next, consumer)
        self.assertRaises(CatamaranError, next, consumer)
        consumer.close()

    def test_fails_at_a_broker_that_is_too_old(self) -> None:
        with Consumer(self.broker.address, "cars", group="billing") as consumer:
            self.broker.next_stream().send(Response(assignment=Response.Assignment()))
            with self.assertRaisesRegex(CatamaranError, "older than version 0.5.0") as raised:
                consumer.poll(WAIT_SECONDS)
        self.assertEqual("NOT_SUPPORTED", raised.exception.reason)

    def test_leaves_while_the_application_hangs_but_not_while_it_waits(self) -> None:
        lost: list[Any] = []
        consumer, stream = self.open(poll_interval_max=1, on_lost=lambda _, partitions: lost.append(partitions))
        self.assertIsNone(consumer.poll(1.6))
        stream.send(records(1, range(3)))
        logged: queue.Queue[logging.LogRecord] = queue.Queue()  # by another thread, after the member has left
        handler = logging.handlers.QueueHandler(logged)
        logging.getLogger("catamaran").addHandler(handler)
        self.addCleanup(logging.getLogger("catamaran").removeHandler, handler)
        self.assertEqual([0, 1], [next(consumer).offset for _ in range(2)])
        self.assertEqual(1, list(iter(stream.receive, None))[-1].commit.offsets[0].offset)
        self.assertIn("within poll_interval_max (1 s)", logged.get(timeout=WAIT_SECONDS).getMessage())
        stream.finish()
        self.assertEqual((None, [{"cars": [0]}]), (consumer.poll(0), lost))
        stream = self.broker.next_stream()
        admit(stream)
        stream.send(records(1, range(1, 3)))
        self.assertEqual(1, next(consumer).offset)
        self.close(consumer, stream)

    def test_the_limit_for_the_application_has_a_range(self) -> None:
        for kind in (Consumer, Processor):
            for limit in (0, 0.9, 86_401):
                self.assertRaisesRegex(
                    ValueError, "1 to 86400", kind, "a:1", "cars", group="g", poll_interval_max=limit
                )

    def test_patience_counts_only_time_without_activity_or_excuse(self) -> None:
        patience = Patience(2)
        self.assertEqual([False, False, True, False], [patience.tick(1, "first") for _ in range(4)])
        with patience.excusing():
            self.assertFalse(any(patience.tick(1, "second") for _ in range(4)))
        self.assertEqual([False, True], [patience.tick(1, "second") for _ in range(2)])

    def test_poll_has_a_timeout(self) -> None:
        consumer, stream = self.open()
        self.assertIsNone(consumer.poll(0))
        self.close(consumer, stream)


class PartitionConsumerTest(unittest.TestCase):
    def setUp(self) -> None:
        self.broker = MockBroker()
        self.broker.on_call = self.answer
        self.addCleanup(self.broker.close)
        self.fails = 0
        self.log_start, self.log_end = 5, 8

    def answer(self, name: str, request: Any, context: grpc.ServicerContext) -> Any:
        if name == "TopicService/GetTopic":
            return _proto.GetTopicResponse(topic=_proto.Topic(name="cars", partitions=[_proto.Partition(partition=0)]))
        if self.fails > 0:
            self.fails -= 1
            fail(context, grpc.StatusCode.UNAVAILABLE, None)
        if not self.log_start <= request.offset <= self.log_end:
            bounds = {"log_start": str(self.log_start), "log_end": str(self.log_end)}
            fail(context, grpc.StatusCode.OUT_OF_RANGE, "OFFSET_OUT_OF_RANGE", **bounds)
        end = min(request.offset + 2, self.log_end)
        stored = [_proto.StoredRecord(offset=offset) for offset in range(request.offset, end)]
        return _proto.FetchResponse(records=stored, next_offset=end, last_stable_offset=self.log_end)

    def read(self, offsets: Any, **options: Any) -> list[int]:
        with PartitionConsumer(self.broker.address, "cars", offsets, stop_at_end=True, **options) as consumer:
            return [record.offset for record in consumer]

    def test_reads_to_the_end(self) -> None:
        gaps: list[Gap] = []
        self.assertEqual([5, 6, 7], self.read("earliest", on_gap=gaps.append))
        self.assertEqual([], self.read("latest", on_gap=gaps.append))
        self.assertEqual([], gaps)
        self.fails = 2
        self.assertEqual([7], self.read({0: 7}))
        self.assertEqual([5, 6, 7], self.read({0: 2}, on_gap=gaps.append))
        self.assertEqual([Gap("cars", 0, "deleted", 2, 5, 3)], gaps)
        with self.assertRaises(CatamaranError) as raised:
            self.read({0: 99})
        self.assertEqual("OFFSET_OUT_OF_RANGE", raised.exception.reason)
        self.assertIn("cars-0: ", str(raised.exception))

    def test_a_gap_is_an_error_once(self) -> None:
        with PartitionConsumer(self.broker.address, "cars", {0: 2}, stop_at_end=True) as consumer:
            with self.assertRaises(CatamaranError) as raised:
                next(consumer)
            self.assertEqual("5", raised.exception.metadata["resumes_at"])
            self.assertEqual([5, 6, 7], [record.offset for record in consumer])

    def test_the_isolation_decides_where_the_end_is(self) -> None:
        """Offsets 1, 2 and 5 are markers. A transaction is open from 3 on, which the first answer doesn't know yet."""

        def answer(name: str, request: Any, context: grpc.ServicerContext) -> Any:
            end = 6 if request.isolation_level == _proto.ISOLATION_LEVEL_READ_UNCOMMITTED else 3
            return _proto.FetchResponse(
                records=[_proto.StoredRecord(offset=request.offset)] if request.offset in (0, 3, 4) else [],
                next_offset=min(request.offset + 1, end),
                high_watermark=6,
                last_stable_offset=3 if request.offset else -1,
            )

        self.broker.on_call = answer
        self.assertEqual([0], self.read({0: 0}))
        self.assertEqual([0, 3, 4], self.read({0: 0}, isolation="read_uncommitted"))
        self.assertRaisesRegex(ValueError, "read_committed", self.read, {0: 0}, isolation="serializable")

    def test_waits_for_new_records(self) -> None:
        with PartitionConsumer(self.broker.address, "cars", {0: 7}) as consumer:
            record = next(consumer)
            self.assertEqual((7, 8), (record.offset, consumer.position(0)))
            self.assertIsNone(consumer.poll(0))


if __name__ == "__main__":
    unittest.main()
