from __future__ import annotations

import contextlib
import os
import pickle
import subprocess
import sys
import tempfile
import threading
import unittest
from collections.abc import Callable
from concurrent.futures import Future
from functools import partial
from unittest import mock

from mock_broker import WAIT_SECONDS, MockBroker, Stream
from test_session import opened

from catamaran import CatamaranError, OutcomeUnknownError, Producer, RecordMetadata, UnknownTopicError, _proto, _session
from catamaran._delivery import KEPT_ERRORS_MAX, DeliveryFuture, Failures, Results, set_results
from catamaran._exit import STARTS_THREADS
from catamaran._stream import start_thread
from catamaran.errors import make_error


def open_session(stream: Stream) -> _proto.ProduceSessionRequest.Open:
    request = stream.receive()
    state = _proto.ProduceSessionResume(partition_count=1)
    state.producer.producer_id = 5
    if request.open.HasField("resume"):
        state.CopyFrom(request.open.resume)
    stream.send(opened(state))
    settings: _proto.ProduceSessionRequest.Open = request.open
    return settings


def acknowledge(stream: Stream, request: _proto.ProduceSessionRequest, offset: int) -> None:
    result = _proto.ProduceResponse.PartitionResult(record_indexes=range(len(request.send.records)))
    result.receipt.base_offset = offset
    state = _proto.ProduceSessionResume(partition_count=1, next_message_id=request.send.message_id + 1)
    state.producer.producer_id = 5
    stream.send(_proto.ProduceSessionResponse(message_id=request.send.message_id, results=[result], resume=state))


class ProducerTest(unittest.TestCase):
    def setUp(self) -> None:
        self.broker = MockBroker()
        self.addCleanup(self.broker.close)

    def test_sends_and_resumes(self) -> None:
        with Producer(self.broker.address) as producer:
            first = producer.send("cars", "parked", key="car-1", headers={"a": None, "b": b"x"}, timestamp_ms=7)
            stream = self.broker.next_stream()
            self.assertEqual("cars", open_session(stream).topic)
            request = stream.receive()
            record = request.send.records[0]
            self.assertEqual((b"car-1", b"parked", 7), (record.key, record.value, record.timestamp_ms))
            self.assertEqual(["a", "b"], [header.key for header in record.headers])
            acknowledge(stream, request, 40)
            self.assertEqual(RecordMetadata("cars", 0, 40), first.result(WAIT_SECONDS))

            second = producer.send("cars", None)
            request = stream.receive()
            self.assertFalse(request.send.records[0].HasField("value"))
            self.assertEqual(1, request.send.message_id)
            stream.end()
            stream = self.broker.next_stream()
            self.assertEqual(5, open_session(stream).resume.producer.producer_id)
            again = stream.receive()
            self.assertEqual(request, again)
            acknowledge(stream, again, 41)
            self.assertEqual(41, second.result(WAIT_SECONDS).offset)

    def test_fails_its_records_at_a_broker_that_is_too_old(self) -> None:
        with Producer(self.broker.address) as producer:
            future = producer.send("cars", b"x")
            self.broker.next_stream().send(opened(_proto.ProduceSessionResume(), layout=None))
            with self.assertRaisesRegex(CatamaranError, "older than version 0.5.0") as raised:
                future.result(WAIT_SECONDS)
        self.assertEqual(("NOT_SUPPORTED", "rejected"), (raised.exception.reason, raised.exception.outcome))

    def test_uses_another_broker(self) -> None:
        other = MockBroker()
        self.addCleanup(other.close)
        other.close()
        with Producer([other.address, self.broker.address]) as producer:
            future = producer.send("cars", b"x")
            stream = self.broker.next_stream()
            open_session(stream)
            acknowledge(stream, stream.receive(), 0)
            future.result(WAIT_SECONDS)

    def test_writes_to_a_leader_only_after_its_answer_and_with_few_threads(self) -> None:
        leader = MockBroker()
        self.addCleanup(leader.close)

        def greet(stream: Stream, broker_id: int) -> _proto.ProduceSessionRequest.Open:
            answer = opened(_proto.ProduceSessionResume(), broker_id=broker_id)
            answer.layout.leaders.add(broker_id=2, address=leader.address, partitions=[0])
            settings: _proto.ProduceSessionRequest.Open = stream.receive().open
            stream.send(answer)
            return settings

        with mock.patch("catamaran.producer.LEADER_STREAMS_MAX", 1), Producer(self.broker.address) as producer:
            shared = {}
            for topic in ("cars", "bikes"):
                future = producer.send(topic, b"first")
                shared[topic] = self.broker.next_stream()
                settings = greet(shared[topic], broker_id=1)
                self.assertEqual((True, True), (settings.unordered, settings.report_layout))
                acknowledge(shared[topic], shared[topic].receive(), 0)
                future.result(WAIT_SECONDS)
            self.assertEqual(3, len(producer._threads()))

            direct = leader.next_stream()
            greet(direct, broker_id=2)
            self.assertEqual(({None}, ["ours"]), (set(self.broker.named), leader.named))
            route = producer._senders["cars"].router.routes()[1]
            with producer._lock:
                changed = producer._senders["cars"]._runners[route].changed
                self.assertTrue(changed.wait_for(lambda: route.is_trusted, WAIT_SECONDS))
            future = producer.send("cars", b"second")
            request = direct.receive()
            leader.close()
            detour = self.broker.next_stream()
            open_session(detour)
            self.assertEqual(request, detour.receive())
            acknowledge(detour, request, 1)
            self.assertEqual(1, future.result(WAIT_SECONDS).offset)
            self.assertIsNone(detour.receive(), "the detour ends")

    def test_ctrl_c_at_the_start_of_a_thread_gives_a_session_no_second_one(self) -> None:
        orphans = []

        def start_and_interrupt(name: str, target: Callable[[], None]) -> None:
            orphans.append(start_thread(name, target))
            raise KeyboardInterrupt

        with Producer(self.broker.address, delivery_timeout=WAIT_SECONDS) as producer:
            with mock.patch("catamaran._sender.start_thread", start_and_interrupt):
                self.assertRaises(KeyboardInterrupt, producer.send, "cars", b"x")
            self.assertRaises(TimeoutError, producer.flush, 0)
            stream = self.broker.next_stream()
            open_session(stream)
            acknowledge(stream, stream.receive(), 0)
            orphans[0].join(WAIT_SECONDS / 4)
            self.assertFalse(orphans[0].is_alive())

    def test_errors_have_the_reason(self) -> None:
        with Producer(self.broker.address) as producer:
            future = producer.send("cars", b"x")
            while not future.done():
                stream = self.broker.next_stream()
                stream.receive()
                stream.end("UNKNOWN_TOPIC")
                stream.context.add_callback(lambda: None)
                if isinstance(self.wait(future), UnknownTopicError):
                    break
            error = future.exception()
            assert isinstance(error, UnknownTopicError)
            self.assertEqual(("rejected", False), (error.outcome, error.retriable))
            self.assertEqual(str(error), str(pickle.loads(pickle.dumps(error))))

    @staticmethod
    def wait(future: object) -> BaseException | None:
        try:
            return future.exception(0.3)  # type: ignore
        except Exception:
            return None

    def test_delivery_timeout(self) -> None:
        with Producer(self.broker.address, delivery_timeout=0.5) as producer:
            future = producer.send("cars", b"x")
            stream = self.broker.next_stream()
            open_session(stream)
            self.assertIsNotNone(stream.receive())
            self.assertIsInstance(future.exception(WAIT_SECONDS), OutcomeUnknownError)

    def test_an_unknown_outcome_is_not_called_rejected(self) -> None:
        session = _session.Session("cars", _session.Limits(1, 0, 1))
        error = session._unknown("cars-0 has no leader. The request was rejected. Retry after a short pause.")
        self.assertRegex(str(error), r"might have been stored.*Cause: cars-0 has no leader\.")
        self.assertNotIn("rejected", str(error))

    def test_a_timeout_names_the_broker(self) -> None:
        self.broker.close()
        with Producer(self.broker.address, delivery_timeout=0.5) as producer:
            error = producer.send("cars", b"x").exception(WAIT_SECONDS)
        self.assertIn(f"within 0.5 s. Last error: {self.broker.address}: UNAVAILABLE", str(error))

    def test_warns_once_while_no_broker_takes_its_records(self) -> None:
        with Producer(self.broker.address) as producer, self.assertLogs("catamaran", "WARNING") as logs:
            producer.send("cars", b"x")
            for _ in range(4):
                self.broker.next_stream().end()
            stream = self.broker.next_stream()
            open_session(stream)
            acknowledge(stream, stream.receive(), 0)
        (warning,) = logs.output
        self.assertIn(f"Records for cars can't be sent, and will be retried. Cause: {self.broker.address}", warning)

    def start_program(self, code: str) -> subprocess.Popen[str]:
        start = f"import atexit, catamaran; address = '{self.broker.address}'"
        command = [sys.executable, "-c", f"{start}; {code}"]
        program = subprocess.Popen(command, stderr=subprocess.PIPE, text=True, close_fds=False)  # without a fork
        self.addCleanup(program.kill)
        return program

    @unittest.skipUnless(STARTS_THREADS, "this Python starts no thread at its exit")
    def test_the_end_of_the_program_stores_its_records(self) -> None:
        program = self.start_program("catamaran.Producer(address).send('cars', b'x')")
        stream = self.broker.next_stream()
        open_session(stream)
        acknowledge(stream, stream.receive(), 0)
        self.assertEqual(("", 0), (program.communicate(timeout=WAIT_SECONDS)[1], program.returncode))

    def test_a_program_that_loses_records_fails_and_still_cleans_up(self) -> None:
        self.broker.close()
        send = "producer = catamaran.Producer(address, delivery_timeout=0.2); producer.send('cars', b'x')"
        for end in ("pass", "atexit.register(producer.close)"):
            with tempfile.NamedTemporaryFile("r") as file:
                program = self.start_program(f"file = open({file.name!r}, 'w'); file.write('buffered'); {send}; {end}")
                self.assertIn("1 record failed", program.communicate(timeout=WAIT_SECONDS)[1])
                self.assertEqual((120, "buffered"), (program.returncode, file.read()))

    def test_a_forked_worker_that_loses_records_fails(self) -> None:
        self.broker.close()
        program = self.start_program(
            "import multiprocessing; send = lambda: catamaran.Producer(address, delivery_timeout=0.2).send('c', b'x'); "
            "worker = multiprocessing.get_context('fork').Process(target=send); worker.start(); worker.join(); "
            "exit(worker.exitcode)"
        )
        self.assertIn("1 record failed", program.communicate(timeout=WAIT_SECONDS)[1])
        self.assertEqual(120, program.returncode)

    def test_flush_reports_once_what_no_future_or_callback_has_taken(self) -> None:
        with Producer(self.broker.address) as producer:
            has_failed, can_take = threading.Event(), threading.Event()

            def take_late(future: Future[RecordMetadata]) -> None:
                has_failed.set()
                can_take.wait(WAIT_SECONDS)
                future.exception()

            futures = [DeliveryFuture() for _ in range(4)]
            futures[0].add_done_callback(take_late)
            futures[1].add_done_callback(lambda _: None)
            results: Results = [(future, make_error("OVERLOADED", "full")) for future in futures]
            start_thread("test", partial(producer._start("cars")._step, lambda: results))
            self.assertTrue(has_failed.wait(WAIT_SECONDS))
            self.assertRaises(CatamaranError, futures[2].result)
            self.assertRaises(TimeoutError, producer.flush, 0)
            can_take.set()
            with self.assertRaisesRegex(CatamaranError, "^2 records failed. The first error: full") as raised:
                producer.flush()
            self.assertEqual({"failed_records": "2"}, raised.exception.metadata)
            self.assertRaises(CatamaranError, futures[3].result)

    def test_the_callback_of_a_failed_record_can_close(self) -> None:
        producer = Producer(self.broker.address)
        closed = threading.Event()

        def close(future: Future[RecordMetadata]) -> None:
            with contextlib.suppress(CatamaranError):
                producer.close()
            closed.set()

        producer.send("cars", b"x").add_done_callback(close)
        start_thread("test", partial(producer.close, 0))
        self.assertTrue(closed.wait(WAIT_SECONDS))

    def test_failures_are_counted_with_a_limited_number_of_errors(self) -> None:
        failures = Failures()
        for number in range(2 * KEPT_ERRORS_MAX):
            future, error = DeliveryFuture(), make_error("OVERLOADED", f"error {number}")
            failures.add([(future, error)])
            set_results([(future, error)])
        self.assertEqual((KEPT_ERRORS_MAX, 1), (len(failures._kept), len(failures.unsettled())))
        self.assertIn("2000 records failed. The first error: error 0", str(failures.report()))

    def test_a_full_buffer_limits_the_wait(self) -> None:
        with Producer(self.broker.address, delivery_timeout=0.5, buffer_bytes=100) as producer:
            futures = [producer.send("cars", b"x" * 1000)]
            with self.assertRaises(CatamaranError) as raised:
                for _ in range(2):
                    futures.append(producer.send("cars", b"x" * 1000))
                    for future in futures:
                        raise future.exception(WAIT_SECONDS) or AssertionError
            self.assertIn(raised.exception.reason, ("OVERLOADED", "DEADLINE_EXCEEDED"))
            self.assertIsNotNone(futures[-1].exception(WAIT_SECONDS))

    def test_one_record_of_any_size_fits_into_a_half_empty_buffer(self) -> None:
        producer = Producer(self.broker.address, buffer_bytes=1000)
        self.addCleanup(self.assertRaises, CatamaranError, producer.close, 0)
        with mock.patch.object(producer._completed, "wait", lambda attempt, _: attempt()):  # no time to wait
            producer.send("cars", b"s" * 400)
            producer.send("cars", b"x" * 2000)
            with self.assertRaisesRegex(CatamaranError, "is full"):
                producer.send("cars", b"y" * 2000)

    def test_records_get_space_in_the_order_of_their_arrival(self) -> None:
        values = (b"x" * 2000, b"small", b"y" * 2000, b"z" * 2000, b"last")
        with Producer(self.broker.address, buffer_bytes=1000, batch_bytes=1) as producer:
            producer.send("cars", b"f" * 600)
            stream = self.broker.next_stream()
            open_session(stream)
            request = stream.receive()
            waits = threading.Semaphore(0)
            wait = producer._completed.wait

            def note(attempt: Callable[[], object], timeout: float | None) -> object:
                waits.release()
                return wait(attempt, timeout)

            with mock.patch.object(producer._completed, "wait", note):
                for value in values:
                    start_thread("test", partial(producer.send, "cars", value))
                    self.assertTrue(waits.acquire(timeout=WAIT_SECONDS))
            for offset, value in enumerate(values):
                acknowledge(stream, request, offset)
                request = stream.receive()
                self.assertEqual([value], [record.value for record in request.send.records])
            acknowledge(stream, request, len(values))

    def test_close_gives_every_record_a_result(self) -> None:
        producer = Producer(self.broker.address)
        future = producer.send("cars", b"x")
        self.assertRaisesRegex(CatamaranError, "^1 record failed", producer.close, timeout=0)
        producer.close()
        error = future.exception(0)
        assert isinstance(error, CatamaranError)
        self.assertEqual("rejected", error.outcome)
        self.assertRaises(RuntimeError, producer.send, "cars", b"x")

    def test_invalid_arguments(self) -> None:
        with Producer(self.broker.address) as producer:
            self.assertRaises(TypeError, producer.send, "cars", 5)
            self.assertRaises(ValueError, producer.send, "cars", b"x", timestamp_ms=1 << 70)
            self.assertRaises(ValueError, producer.send, "cars", b"x", partition=1 << 40)
            producer.flush(0)
        self.assertRaises(ValueError, Producer, "")
        self.assertRaises(ValueError, Producer, "a:1", acks="none")

    @unittest.skipUnless(hasattr(os, "fork"), "needs fork")
    def test_a_fork_gets_an_error(self) -> None:
        with Producer(self.broker.address) as producer:
            child = os.fork()
            if child == 0:
                try:
                    producer.send("cars", b"x")
                except RuntimeError:
                    os._exit(7)
                os._exit(1)
            self.assertEqual(7, os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))


if __name__ == "__main__":
    unittest.main()
