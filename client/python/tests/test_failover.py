"""Clients leave a broker that hangs or stops, and continue at another one."""

from __future__ import annotations

import math
import queue
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from unittest import mock

import grpc
from mock_broker import WAIT_SECONDS, MockBroker, Stream, fail
from test_consumer import admit, dismiss, records
from test_producer import acknowledge, open_session
from test_session import opened

from catamaran import Admin, Consumer, OutcomeUnknownError, PartitionConsumer, Producer, UnauthenticatedError, _proto
from catamaran._brokers import Backoff, Brokers
from catamaran._stream import STAY_SECONDS, Silence, Stay

Response = _proto.ConsumeResponse


class SilenceTest(unittest.TestCase):
    def limit(self, silence: Silence, interval_ms: int | None) -> int | None:
        silence.begin()
        if interval_ms is not None:
            silence.expect(interval_ms)
        return next((seconds for seconds in range(100) if silence.tick(1)), None)

    def test_doubles_only_for_streams_that_have_opened(self) -> None:
        silence = Silence()
        self.assertEqual([5, 5], [self.limit(silence, None) for _ in range(2)])
        self.assertEqual([5, 10, 20, 30, 30], [self.limit(silence, 1000) for _ in range(5)])
        self.assertEqual(5, self.limit(silence, None))

    def test_grows_until_a_large_response_arrives_and_then_stays(self) -> None:
        def arrives(seconds: int, size: int) -> bool:
            """On a new stream, behind small records."""
            silence.begin()
            silence.expect(1000)
            silence.note_progress()
            if any(silence.tick(1) for _ in range(seconds)):
                return False
            silence.hear(size)
            silence.note_progress()
            return True

        for size, limit in ((100, 5), (100 << 20, 24)):
            silence = Silence()
            self.assertEqual([False, False, True], [arrives(12, size) for _ in range(3)])
            for _ in range(20):  # the stream works for a while
                silence.tick(1)
                silence.hear(100)
                silence.note_progress()
            self.assertEqual(limit, self.limit(silence, 1000))

    def test_pauses_only_after_all_brokers_were_tried(self) -> None:
        brokers = Brokers("127.0.0.1:1,127.0.0.1:2,127.0.0.1:3", (), None, "test")
        self.addCleanup(brokers.close)
        backoff = Backoff(brokers)
        pauses = [backoff.seconds() for _ in range(40)]
        self.assertEqual([False, False, False, True, False, False, True], [pause > 0 for pause in pauses[:7]])
        self.assertLessEqual(max(pauses), 1)

    def test_another_name_of_a_broker_that_hangs_is_not_next(self) -> None:
        for _ in range(20):  # the order of the learned addresses is random
            brokers = Brokers("localhost:1", (), None, "test")
            self.addCleanup(brokers.close)
            known = [_proto.Broker(address=f"127.0.0.1:{port}") for port in (1, 2)]
            brokers._on_metadata(_proto.GetMetadataResponse(brokers=known))
            brokers._leave("localhost:1", is_silent=True, is_unreached=True)
            self.assertEqual("127.0.0.1:2", brokers._current)


class StayTest(unittest.TestCase):
    def test_keeps_a_broker_that_allows_it_for_a_while(self) -> None:
        stay = Stay()

        def stays(periods: int, is_allowed: bool = True, has_worked: bool = False) -> bool:
            stay.is_allowed = is_allowed
            return stay.decide(has_worked, periods * STAY_SECONDS)

        self.assertEqual([True, True, False, True], [stays(0), stays(1, has_worked=True), stays(2), stays(2)])
        self.assertFalse(stays(2, is_allowed=False))


class CauseTest(unittest.TestCase):
    def time_out(self, *reasons: str | None) -> BaseException | None:
        """The error of a record after streams to two brokers have ended so. None: the connection broke."""
        streams: queue.SimpleQueue[Stream] = queue.SimpleQueue()
        brokers = [MockBroker(), MockBroker()]
        for broker in brokers:
            self.addCleanup(broker.close)
            broker.on_stream = streams.put
        with mock.patch.object(Brokers, "learn"), Producer([broker.address for broker in brokers]) as producer:
            future = producer.send("cars", b"a")
            for reason in reasons:
                streams.get(timeout=WAIT_SECONDS).end(reason)
            streams.get(timeout=WAIT_SECONDS)
            sender = producer._senders["cars"]
            sender._step(lambda: sender.router.expire(math.inf))
            return future.exception(WAIT_SECONDS)

    def test_is_the_connection_once_no_broker_can_be_reached(self) -> None:
        error = str(self.time_out("SHUTTING_DOWN", None, None))
        self.assertIn("the connection broke", error)
        self.assertNotIn("SHUTTING_DOWN", error)

    def test_is_the_error_of_a_broker_while_only_another_one_is_down(self) -> None:
        self.assertIn("LEADER_UNKNOWN", str(self.time_out("LEADER_UNKNOWN", None)))


class FailoverTest(unittest.TestCase):
    def setUp(self) -> None:
        """The client knows the first broker, and learns of the second."""
        self.first, self.second = MockBroker(), MockBroker()
        self.addCleanup(self.first.close)
        self.addCleanup(self.second.close)
        self.first.addresses = self.second.addresses = [self.first.address, self.second.address]
        self.pool = ThreadPoolExecutor(1)
        self.addCleanup(self.pool.shutdown, wait=False)
        self.learned = threading.Event()
        on_metadata = Brokers._on_metadata

        def note(brokers: Brokers, metadata: Any) -> None:
            on_metadata(brokers, metadata)
            self.learned.set()

        self.patch("catamaran._brokers.Brokers._on_metadata", note)

    def patch(self, name: str, value: object) -> None:
        patch = mock.patch(name, value)
        patch.start()
        self.addCleanup(patch.stop)

    def subscribe(self) -> tuple[Consumer, Stream]:
        """The user has the record with offset 0, and one more is buffered."""
        consumer = Consumer(self.first.address, "cars", group="billing")
        stream = self.first.next_stream()
        self.assertTrue(admit(stream).resumable)
        stream.send(records(1, range(2)))
        self.assertEqual(0, next(consumer).offset)
        self.assertTrue(self.learned.wait(WAIT_SECONDS))
        return consumer, stream

    def test_a_consumer_resumes_after_silence_and_repeats_nothing(self) -> None:
        consumer, stream = self.subscribe()
        stream.send(Response(alive=Response.Alive(interval_ms=1)))
        stream = self.second.next_stream()
        self.assertEqual(b"next", admit(stream, resumed=True).resume_token)
        stream.send(records(1, range(2)))
        self.assertEqual(1, next(consumer).offset)
        self.pool.submit(dismiss, stream)
        consumer.close()

    def test_a_commit_survives_a_broker_that_stops(self) -> None:
        consumer, stream = self.subscribe()
        committing = self.pool.submit(consumer.commit)
        self.assertTrue(stream.receive().commit.acknowledged)
        stream.send(Response(stopping=Response.Stopping()))
        stream.end("SHUTTING_DOWN")
        stream = self.second.next_stream()
        self.assertEqual([1], [offset.offset for offset in admit(stream, resumed=True).processed])
        commit_id = stream.receive().commit.commit_id
        self.assertFalse(committing.done())
        stream.send(Response(committed=Response.Committed(commit_id=commit_id)))
        committing.result(WAIT_SECONDS)
        self.pool.submit(dismiss, stream)
        consumer.close()

    def test_a_commit_ends_without_an_answer(self) -> None:
        consumer, _ = self.subscribe()
        self.assertRaises(OutcomeUnknownError, consumer.commit, timeout=0.01)
        with self.assertLogs("catamaran", "WARNING"):
            consumer._member.close(timeout=0.01)

    def test_close_resumes_in_order_to_commit_and_leave(self) -> None:
        consumer, stream = self.subscribe()
        stream.end()
        stream = self.second.next_stream()
        closing = self.pool.submit(consumer.__exit__, None, None, None)
        admit(stream, resumed=True)
        self.assertEqual(1, dismiss(stream)[-1].commit.offsets[0].offset)
        closing.result(WAIT_SECONDS)

    def test_a_producer_resumes_after_silence(self) -> None:
        with Producer(self.first.address) as producer:
            future = producer.send("cars", b"x")
            stream = self.first.next_stream()
            self.assertTrue(stream.receive().open.notices)
            self.assertTrue(self.learned.wait(WAIT_SECONDS))
            stream.send(opened(_proto.ProduceSessionResume(partition_count=1), alive_interval_ms=1))
            stream = self.second.next_stream()
            self.assertTrue(open_session(stream).HasField("resume"))
            acknowledge(stream, stream.receive(), 4)
            self.assertEqual(4, future.result(WAIT_SECONDS).offset)

    def test_a_learned_address_of_another_cluster_is_like_one_that_is_down(self) -> None:
        self.first.cluster_id, self.second.cluster_id = "ours", "theirs"
        with Producer(self.first.address) as producer:
            future = producer.send("cars", b"x")
            stream = self.first.next_stream()
            self.assertTrue(self.learned.wait(WAIT_SECONDS))
            with mock.patch("catamaran._brokers.SHUN_SECONDS", math.inf):
                stream.end(code=grpc.StatusCode.DEADLINE_EXCEEDED)
                stream = self.first.next_stream()
            open_session(stream)
            acknowledge(stream, stream.receive(), 4)
            self.assertEqual(4, future.result(WAIT_SECONDS).offset)
        self.assertEqual(({None}, {"ours"}), (set(self.first.named), set(self.second.named)))

    def test_calls_name_the_cluster_that_the_given_address_has_now(self) -> None:
        brokers = Brokers(self.first.address, (), None, "test")
        self.addCleanup(brokers.close)
        self.second.on_call = lambda *_: _proto.GetTopicResponse()
        for cluster_id in ("old", "recreated"):
            self.first.cluster_id = self.second.cluster_id = cluster_id
            self.learned.clear()
            brokers._learn_at = 0
            brokers.learn()
            self.assertTrue(self.learned.wait(WAIT_SECONDS))
            connection, request = brokers.connect(self.second.address), _proto.GetTopicRequest()
            brokers.start(connection, "TopicService/GetTopic", request, _proto.GetTopicResponse, WAIT_SECONDS).result()
        self.assertEqual(({None}, ["old", "recreated"]), (set(self.first.named), self.second.named))

    def hang(self, *_: object) -> None:
        self.first.closed.wait()

    def test_a_call_that_can_be_repeated_leaves_a_broker_that_hangs(self) -> None:
        self.patch("catamaran._brokers.SILENCE_SECONDS", 0.05)
        self.first.on_call = self.hang
        self.second.on_call = lambda *_: _proto.CreateTopicResponse(topic=_proto.Topic(name="cars"))
        with Admin(self.first.address, timeout=WAIT_SECONDS) as admin:
            self.assertEqual("cars", admin.create_topic("cars").name)

    def test_a_change_without_an_id_is_not_repeated_while_it_might_run(self) -> None:
        self.patch("catamaran._brokers.SILENCE_SECONDS", 0.01)
        self.first.on_call = self.hang
        self.second.on_call = lambda *_: _proto.UpdateQuotaResponse()
        with Admin(self.first.address, timeout=0.3) as admin:
            self.assertRaises(OutcomeUnknownError, admin.update_quota, {}, user="ada")

    def test_a_denied_retry_leaves_the_outcome_unknown_if_an_attempt_was_sent(self) -> None:
        self.first.on_call = lambda _, __, call: fail(call, grpc.StatusCode.UNAVAILABLE, None)
        self.second.on_call = lambda _, __, call: fail(call, grpc.StatusCode.UNAUTHENTICATED, "UNAUTHENTICATED")
        self.patch("catamaran._brokers.random.sample", lambda addresses, _: addresses)
        for expected in (OutcomeUnknownError, UnauthenticatedError):
            with Admin([self.first.address, self.second.address]) as admin:
                self.assertRaisesRegex(expected, "UNAUTHENTICATED", admin.update_user, "ada", "a new password")
            self.first.close()

    def test_a_partition_consumer_leaves_a_broker_that_hangs(self) -> None:
        self.patch("catamaran.partition_consumer.call_seconds", lambda _: 0.05)
        self.first.on_call = self.hang
        stored = [_proto.StoredRecord(offset=3)]
        self.second.on_call = lambda *_: _proto.FetchResponse(records=stored, next_offset=4, last_stable_offset=4)
        with PartitionConsumer(self.first.address, "cars", {0: 3}, stop_at_end=True) as consumer:
            self.assertEqual([3], [record.offset for record in consumer])
            self.assertEqual(4, consumer.position(0))

    def test_a_partition_consumer_gives_up_after_its_timeout(self) -> None:
        for broker in (self.first, self.second):
            broker.on_call = lambda _, __, call: fail(call, grpc.StatusCode.UNAVAILABLE, "LEADER_UNKNOWN")
        with PartitionConsumer(self.first.address, "cars", {0: 0}, timeout=0.2) as consumer:
            self.assertRaisesRegex(Exception, "LEADER_UNKNOWN", consumer.poll, WAIT_SECONDS)


if __name__ == "__main__":
    unittest.main()
