"""Queue consumers and workers, with a broker whose answers the test decides."""

from __future__ import annotations

import asyncio
import queue
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from unittest import mock

import grpc
from mock_broker import WAIT_SECONDS, MockBroker, Stream, fail

from catamaran import (
    Admin,
    CatamaranError,
    LockLostError,
    OutcomeUnknownError,
    QueueConsumer,
    QueueDelivery,
    QueueWorker,
    UnknownQueueError,
    _proto,
    aio,
)
from catamaran._ledger import SETTLEMENTS_MAX, Held, Ledger
from catamaran.queues import QueueCounts, to_queue

Response = _proto.ReceiveResponse
Outcomes = _proto.Settlement
ACCEPT, RELEASE, RETURN = Outcomes.OUTCOME_ACCEPT, Outcomes.OUTCOME_RELEASE, Outcomes.OUTCOME_RETURN
RARELY_MS = 3_600_000


def deliveries(*receipts: str) -> _proto.ReceiveResponse:
    """The value of each is its receipt."""
    response = Response()
    for receipt in receipts:
        record = _proto.StoredRecord(value=receipt.encode())
        response.deliveries.deliveries.add(receipt=receipt, topic="jobs", record=record, delivery_count=1)
    return response


def answer(stream: Stream, request: Any, reason: str | None = None) -> dict[str, int]:
    """Confirms a message, or fails its first settlement. Returns the outcomes by receipt."""
    failures = [_proto.SettleFailure(error=_proto.Error(reason=reason))] if reason else []
    stream.send(Response(settled=Response.Settled(settle_id=request.settle.settle_id, failures=failures)))
    return {one.receipt: one.outcome for one in request.settle.settlements}


def confirm_all(stream: Stream) -> dict[str, int]:
    """Until the client half-closes."""
    outcomes: dict[str, int] = {}
    for request in iter(stream.receive, None):
        if request.HasField("settle"):
            outcomes.update(answer(stream, request))
    stream.finish()
    return outcomes


class QueueTest(unittest.TestCase):
    def setUp(self) -> None:
        self.background = ThreadPoolExecutor(2)
        self.addCleanup(self.background.shutdown)
        self.broker = MockBroker()
        self.addCleanup(self.broker.close)

    def admit(self, credit: int, *receipts: str, interval_ms: int = RARELY_MS) -> Stream:
        stream = self.broker.next_stream()
        settings = stream.receive().open
        self.assertEqual(("q", True, credit), (settings.queue, settings.HasField("credit"), settings.credit.records))
        stream.send(Response(alive=Response.Alive(interval_ms=interval_ms)))
        if receipts:
            stream.send(deliveries(*receipts))
        return stream

    def close(self, consumer: QueueConsumer, stream: Stream) -> dict[str, int]:
        closed = self.background.submit(consumer.close)
        outcomes = confirm_all(stream)
        closed.result(WAIT_SECONDS)
        return outcomes

    def test_a_settlement_is_sent_until_its_answer_is_final(self) -> None:
        consumer = QueueConsumer(self.broker.address, "q")
        stream = self.admit(1, "a")
        accepted = self.background.submit(next(consumer).accept)
        for reason in ("OUTCOME_UNKNOWN", "LEADER_UNKNOWN", "LOCK_LOST"):
            self.assertEqual({"a": ACCEPT}, answer(stream, stream.receive(), reason))
        self.assertIsInstance(accepted.exception(WAIT_SECONDS), LockLostError)
        stream.send(deliveries("b"))
        self.assertEqual(b"b", next(consumer).value)
        self.assertEqual({"b": RELEASE}, self.close(consumer, stream))

    def test_a_new_stream_continues_the_old_one(self) -> None:
        consumer = QueueConsumer(self.broker.address, "q", max_unsettled=3)
        stream = self.admit(3, "sent", "held", "ready")
        accepted = self.background.submit(next(consumer).accept)
        held = next(consumer)
        stream.receive()
        stream.end("SHUTTING_DOWN")
        stream = self.admit(2)
        self.assertEqual({"sent": ACCEPT, "ready": RETURN}, answer(stream, stream.receive()))
        accepted.result(WAIT_SECONDS)
        self.assertIsNone(consumer.poll(0))
        held.accept(wait=False)
        self.assertEqual(3, stream.receive().credit.records)
        self.assertEqual({"held": ACCEPT}, self.close(consumer, stream))

    def test_a_new_stream_names_the_locks_that_are_not_lost(self) -> None:
        now = 5.0
        ledger = Ledger(_proto.ReceiveRequest.Open(credit=_proto.ReceiveRequest.Credit(records=3)), lambda: now)
        ledger.on_deliveries(deliveries("lost", "kept", "ready").deliveries)
        ledger.take()
        ledger.take()
        ledger.on_lost(Response.Lost(receipts=["lost"]))
        ledger.on_end(None)
        now = 7.5
        request, _ = iter(ledger.next_request, None)
        self.assertEqual((True, 1), (request.open.resumes, request.open.credit.records))
        self.assertEqual([("kept", 2500)], [(one.receipt, one.held_ms) for one in request.open.held])

    def test_tells_of_each_way_to_lose_a_lock(self) -> None:
        with QueueConsumer(self.broker.address, "q", max_unsettled=4) as consumer:
            stream = self.admit(4, "told", "extended", "kept", "ready")
            told, extended, kept = next(consumer), next(consumer), next(consumer)
            stream.send(Response(lost=Response.Lost(receipts=["told", "ready"])))
            self.assertTrue(told.wait_for_lost_lock(WAIT_SECONDS))
            self.assertEqual({"ready": RETURN}, answer(stream, stream.receive()))
            self.assertIsNone(consumer.poll(0))
            extension = self.background.submit(extended.extend)
            answer(stream, stream.receive(), "LOCK_LOST")
            self.assertIsInstance(extension.exception(WAIT_SECONDS), LockLostError)
            self.assertEqual((True, False), (extended.is_lock_lost, kept.wait_for_lost_lock(0)))
            stream.end("UNKNOWN_QUEUE")
            self.assertTrue(kept.wait_for_lost_lock(WAIT_SECONDS))

    def test_leaves_a_silent_broker(self) -> None:
        consumer = QueueConsumer(self.broker.address, "q")
        self.admit(1, interval_ms=1)
        stream = self.admit(1, "a")
        self.assertEqual(b"a", next(consumer).value)
        self.close(consumer, stream)

    def test_closing_ends_the_credit_first(self) -> None:
        consumer = QueueConsumer(self.broker.address, "q", max_unsettled=2)
        stream = self.admit(2, "taken", "ready")
        delivery = next(consumer)
        closed = self.background.submit(consumer.close)
        self.assertEqual(_proto.ReceiveRequest(credit=_proto.ReceiveRequest.Credit()), stream.receive())
        self.assertEqual({"taken": RELEASE, "ready": RETURN}, confirm_all(stream))
        closed.result(WAIT_SECONDS)
        self.assertEqual([], list(consumer))
        self.assertRaisesRegex(RuntimeError, "closed", delivery.accept)

    def test_a_wait_ends_and_its_settlement_stays(self) -> None:
        consumer = QueueConsumer(self.broker.address, "q", timeout=0)
        stream = self.admit(1, "a")
        delivery = next(consumer)
        self.assertRaisesRegex(ValueError, "delay -1 isn't valid", delivery.release, -1)
        self.assertRaises(OutcomeUnknownError, delivery.release, 1.5, "\udcff" + "\u00e4" * 200)
        self.assertRaisesRegex(ValueError, "already settled", delivery.accept)
        request = stream.receive()
        (sent,) = request.settle.settlements
        self.assertEqual((1500, "?" + "\u00e4" * 127), (sent.duration_ms, sent.reason))
        answer(stream, request)
        self.assertEqual({}, self.close(consumer, stream))
        delivery.release()

    def test_a_final_error_ends_all_calls(self) -> None:
        with QueueConsumer(self.broker.address, "q", max_unsettled=2) as consumer:
            stream = self.admit(2, "a", "b")
            accepted, other = self.background.submit(next(consumer).accept), next(consumer)
            stream.receive()
            stream.end("UNKNOWN_QUEUE")
            self.assertIsInstance(accepted.exception(WAIT_SECONDS), OutcomeUnknownError)
            self.assertRaises(UnknownQueueError, consumer.poll)
            self.assertRaises(UnknownQueueError, other.accept)

    def test_a_broker_that_lacks_a_call(self) -> None:
        with Admin(self.broker.address) as admin:
            self.assertRaisesRegex(CatamaranError, r"too old for .*ListQueues.*NOT_SUPPORTED", admin.list_queues)

    def test_a_description_has_the_jobs_with_times(self) -> None:
        jobs = {"scheduled": 1, "next_due_ms": 2, "longest_wait_ms": 3, "dropped_expired": 4, "dropped_invalid": 5}
        summary = _proto.QueueSummary(counts=_proto.QueueCounts(**jobs), jobs_at_risk="why")
        described = to_queue(_proto.DescribeQueueResponse(queue=summary))
        self.assertEqual((described.counts, described.jobs_at_risk), (QueueCounts(0, 0, 0, 0, 0, 0, 0, **jobs), "why"))

    def test_logs_deleted_records_and_delays(self) -> None:
        consumer = QueueConsumer(self.broker.address, "q")
        stream = self.admit(1)
        delay = Response.Alive(interval_ms=RARELY_MS, delay=_proto.Error(reason="LEADER_UNKNOWN"))
        deleted = _proto.DeletedRecords(topic="jobs", records=7, before_offset=9)
        with self.assertLogs("catamaran", "WARNING") as logs:
            for response in (Response(alive=delay), Response(alive=delay), Response(deleted=deleted), deliveries("a")):
                stream.send(response)
            next(consumer)
        self.assertRegex("\n".join(logs.output), r"\A.*LEADER_UNKNOWN.*\n.*7 records of jobs-0 below offset 9.*\Z")
        self.close(consumer, stream)

    def test_settlements_share_messages_of_a_limited_size(self) -> None:
        ledger = Ledger(_proto.ReceiveRequest.Open(), lambda: 0)
        ledger.on_deliveries(deliveries(*map(str, range(SETTLEMENTS_MAX + 1))).deliveries)
        ledger.drain()
        sizes = [len(request.settle.settlements) for request in iter(ledger.next_request, None)]
        self.assertEqual([0, SETTLEMENTS_MAX, 1], sizes)

    def test_a_repeated_extension_precedes_the_last_settlement(self) -> None:
        ledger, held = Ledger(_proto.ReceiveRequest.Open(), lambda: 0), Held(_proto.Delivery())
        ledger.settle(held, Outcomes(outcome=Outcomes.OUTCOME_EXTEND))
        _, request = iter(ledger.next_request, None)
        failure = _proto.SettleFailure(error=_proto.Error(reason="LEADER_UNKNOWN"))
        ledger.on_settled(Response.Settled(settle_id=request.settle.settle_id, failures=[failure]))
        ledger.settle(held, Outcomes(outcome=ACCEPT))
        ledger.retry()
        (request,) = iter(ledger.next_request, None)
        self.assertEqual([Outcomes.OUTCOME_EXTEND, ACCEPT], [one.outcome for one in request.settle.settlements])

    def test_a_worker_that_stops_returns_what_no_handler_has_begun(self) -> None:
        begun: queue.SimpleQueue[bytes | None] = queue.SimpleQueue()
        can_end = threading.Event()

        def handle(delivery: QueueDelivery) -> None:
            begun.put(delivery.value)
            can_end.wait(WAIT_SECONDS)
            if delivery.value == b"own":
                delivery.release(wait=False)

        worker = QueueWorker(self.broker.address, "q", concurrency=2, max_unsettled=3)
        ended = self.background.submit(worker.run, handle)
        stream = self.admit(3, "plain", "own", "ready")
        self.assertEqual({b"plain", b"own"}, {begun.get(timeout=WAIT_SECONDS) for _ in range(2)})
        worker.stop()
        self.assertTrue(stream.receive().HasField("credit"))
        self.assertEqual({"ready": RETURN}, answer(stream, stream.receive()))
        can_end.set()
        self.assertEqual({"plain": ACCEPT, "own": RELEASE}, confirm_all(stream))
        ended.result(WAIT_SECONDS)

    def test_a_worker_begins_nothing_that_arrives_after_its_stop(self) -> None:
        worker = QueueWorker(self.broker.address, "q")
        poll = QueueConsumer.poll

        def stop_while_polling(consumer: QueueConsumer, _: float) -> QueueDelivery | None:
            worker.stop()
            return poll(consumer, WAIT_SECONDS)

        with mock.patch.object(QueueConsumer, "poll", stop_while_polling):
            ended = self.background.submit(worker.run, lambda _: None)
            self.assertEqual({"late": RETURN}, confirm_all(self.admit(1, "late")))
            ended.result(WAIT_SECONDS)

    def test_a_blocking_worker_accepts_nothing_for_a_coroutine(self) -> None:
        ended = self.background.submit(QueueWorker(self.broker.address, "q").run, lambda _: asyncio.sleep(0))
        self.assertEqual({"a": RELEASE}, confirm_all(self.admit(1, "a")))
        self.assertIsInstance(ended.exception(WAIT_SECONDS), TypeError)

    def test_a_canceled_worker_releases_its_records(self) -> None:
        async def work() -> None:
            async def handle(_: aio.QueueDelivery) -> None:
                running.cancel()
                await asyncio.Event().wait()

            running = asyncio.create_task(aio.QueueWorker(self.broker.address, "q").run(handle))
            await asyncio.wait([running])
            self.assertTrue(running.cancelled())

        ended = self.background.submit(asyncio.run, work())
        self.assertEqual({"a": RELEASE}, confirm_all(self.admit(1, "a")))
        ended.result(WAIT_SECONDS)

    def test_a_redrive_is_sent_once_and_reports_failed_partitions(self) -> None:
        failed = _proto.QueuePartition(topic="jobs", partition=2, error=_proto.Error(reason="LEADER_UNKNOWN"))
        answers = [_proto.RedriveQueueResponse(records=1, failed=[failed]), None]

        def redrive(name: str, request: object, context: grpc.ServicerContext) -> object:
            if (response := answers.pop()) is None:
                fail(context, grpc.StatusCode.UNAVAILABLE, None)
            return response

        self.broker.on_call = redrive
        with Admin(self.broker.address) as admin:
            self.assertRaises(OutcomeUnknownError, admin.redrive_queue, "q")
            self.assertRaisesRegex(CatamaranError, r"jobs-2.*LEADER_UNKNOWN", admin.redrive_queue, "q")


if __name__ == "__main__":
    unittest.main()
