"""A session against a model of a broker's ProduceSession, with failures from seeds."""

from __future__ import annotations

import random
import unittest
from typing import Any

from catamaran import CatamaranError, OutcomeUnknownError, RecordMetadata, _proto
from catamaran._batch import Batch, encode, size_of
from catamaran._delivery import DeliveryFuture, Results
from catamaran._session import Limits, Session
from catamaran.errors import make_error

Response = _proto.ProduceSessionResponse
BAD = b"bad"


def opened(resume: _proto.ProduceSessionResume, **fields: Any) -> Response:
    """A broker's answer to `open`, for a topic with one partition."""
    usual: dict[str, Any] = {
        "partition_count": 1,
        "window_bytes": 1 << 20,
        "message_bytes_max": 4 << 20,
        "alive_interval_ms": 100_000,
        "cluster_id": "ours",
        "layout": Response.Layout(batch_bytes_max=1 << 20),
    }
    return Response(message_id=-1, resume=resume, **{**usual, **fields})


def decode(batch: Batch) -> _proto.ProduceSessionRequest.Send:
    return _proto.ProduceSessionRequest.FromString(batch.request()).send


class Log:
    """A partition: its records, and what it knows of the producer."""

    def __init__(self) -> None:
        self.values: list[bytes] = []
        self.next_sequence: dict[int, int] = {}  # by producer id
        self.batches: dict[tuple[int, int], int] = {}  # producer id and first sequence -> offset

    def append(self, producer: int, sequence: int, values: list[bytes]) -> int | str:
        """The offset, or the reason why the batch isn't stored."""
        if (producer, sequence) in self.batches:
            return self.batches[producer, sequence]
        if sequence != self.next_sequence.get(producer, 0):
            return "OUT_OF_ORDER_SEQUENCE"
        if BAD in values:
            return "INVALID_RECORD"
        offset = self.batches[producer, sequence] = len(self.values)
        self.values += values
        self.next_sequence[producer] = sequence + len(values)
        return offset


class Stream:
    """A session at the broker. `answers` has what it sent, in order."""

    def __init__(self, logs: list[Log], producer: int, resume: _proto.ProduceSessionResume | None) -> None:
        self.logs = logs
        self.has_ended = False
        self.state = _proto.ProduceSessionResume(partition_count=len(logs))
        self.state.producer.producer_id = producer
        if resume is not None:
            self.state.CopyFrom(resume)
        self.producer = self.state.producer.producer_id
        self.stored = {next_.partition: next_.next_sequence for next_ in self.state.next_sequences}
        self.sent = dict(self.stored)
        self.next_id = self.state.next_message_id
        self.answers = [opened(self.state, partition_count=len(logs))]

    def send(self, send: Any) -> None:
        assert send.message_id == self.next_id, (send.message_id, self.next_id)
        self.next_id += 1
        if self.has_ended:
            return
        partition, sequence = send.partition, self.sent.get(send.partition, 0)
        self.sent[partition] = sequence + len(send.records)
        offset = self.logs[partition].append(self.producer, sequence, [record.value for record in send.records])
        result = _proto.ProduceResponse.PartitionResult(partition=partition, record_indexes=range(len(send.records)))
        if isinstance(offset, str):
            result.error.reason = offset
        else:
            result.receipt.base_offset = offset
            self.stored[partition] = self.sent[partition]
        self.state.next_message_id = self.next_id
        del self.state.next_sequences[:]
        for partition, sequence in self.stored.items():
            self.state.next_sequences.add(partition=partition, next_sequence=sequence)
        self.answers.append(Response(message_id=send.message_id, results=[result], resume=self.state))
        if result.HasField("error"):
            self.answers.append(Response(message_id=-2, end=Response.End()))
            self.has_ended = True


class Run:
    """One producer, one broker, and failures."""

    def __init__(self, seed: int, partitions: int, batch_bytes: int) -> None:
        self.random = random.Random(seed)
        self.logs = [Log() for _ in range(partitions)]
        self.limits = Limits(batch_bytes=batch_bytes, linger=0, delivery_timeout=1e9)
        self.session = Session("t", self.limits)
        self.results: dict[DeliveryFuture, RecordMetadata | CatamaranError] = {}
        self.sent: list[tuple[DeliveryFuture, bytes, int]] = []
        self.producers = 0

    def note(self, results: Results) -> None:
        for future, result in results:
            assert future not in self.results, "a second result"
            self.results[future] = result

    def send(self, value: bytes, partition: int = 0) -> None:
        size, future = size_of(None, value, ()), DeliveryFuture()
        batch = self.session.batch_with_room(partition, size, self.limits.batch_bytes or 0)
        batch = batch or self.session.start_batch(partition, 0)
        batch.add(encode(None, value, (), None), future, (len(self.sent), size, None, partition))
        self.limits.buffered_bytes += size
        self.sent.append((future, value, partition))

    def send_some(self, bad_share: float) -> None:
        for _ in range(self.random.randrange(20)):
            value = BAD if self.random.random() < bad_share else b"%d" % len(self.sent)
            self.send(value, self.random.randrange(len(self.logs)))

    def stream(self, fails: bool) -> None:
        """A stream, until it breaks or nothing is left."""
        self.producers += 1
        stream = Stream(self.logs, self.producers, self.session.begin(0))
        seen = 0
        while True:
            while seen < len(stream.answers) and (seen == 0 or not fails or self.random.random() < 0.7):
                self.note(self.session.on_response(stream.answers[seen]))
                seen += 1
            if fails and self.random.random() < 0.1:
                break
            request, _ = self.session.take(0)
            if request is not None:
                stream.send(decode(request))
            elif seen == len(stream.answers):
                break
        self.note(self.session.on_end(None, 0))


class SessionTest(unittest.TestCase):
    def test_stores_everything_once_and_in_order(self) -> None:
        for seed in range(300):
            with self.subTest(seed=seed):
                run = Run(seed, partitions=seed % 5 + 1, batch_bytes=[1, 300, 3000][seed % 3])
                fails = seed % 2 == 0  # bad records or broken streams alone never cost another record
                for _ in range(8):
                    run.send_some(bad_share=0 if fails else 0.02)
                    run.stream(fails)
                while run.session.has_records():
                    run.stream(fails=False)
                self.check(run)

    def check(self, run: Run) -> None:
        self.assertEqual(0, run.limits.buffered_bytes)
        last: dict[int, int] = {}
        for future, value, partition in run.sent:
            result = run.results[future]
            if value == BAD:
                self.assertIsInstance(result, CatamaranError)
                self.assertEqual(("INVALID_RECORD", "rejected"), (result.reason, result.outcome))  # type: ignore
                continue
            assert isinstance(result, RecordMetadata), result
            self.assertEqual(value, run.logs[result.partition].values[result.offset])
            self.assertEqual(partition, result.partition)
            self.assertGreater(result.offset, last.get(result.partition, -1))
            last[result.partition] = result.offset
        stored = sum(len(log.values) for log in run.logs)
        self.assertEqual(sum(value != BAD for _, value, _ in run.sent), stored)

    def test_what_was_never_sent_is_rejected_after_the_timeout(self) -> None:
        run = Run(1, 1, 1000)
        run.limits.delivery_timeout = 5
        run.send(b"a")
        run.note(run.session.on_end(None, 1))
        self.assertEqual([], run.session.expire(4.9))
        error, ends = run.session.expire(5)[0][1], run.session.is_abandoned
        assert isinstance(error, CatamaranError)
        self.assertEqual(("DEADLINE_EXCEEDED", "rejected", False), (error.reason, error.outcome, ends))

    def test_what_was_sent_is_unknown_after_the_timeout_and_never_sent_again(self) -> None:
        run = Run(1, 1, 1000)
        run.limits.delivery_timeout = 5
        run.send(b"a")
        self.open_and_take(run)
        self.assertIsInstance(run.session.expire(5)[0][1], OutcomeUnknownError)
        self.assertTrue(run.session.is_abandoned)
        run.session.on_end(None, 5)
        self.assertFalse(run.session.has_records())
        self.assertIsNone(run.session.begin(5), "a new session")

    def test_too_few_replicas_is_a_rejection(self) -> None:
        run = Run(1, 1, 1000)
        run.limits.delivery_timeout = 5
        run.send(b"a")
        self.open_and_take(run)
        run.session.on_response(Response(message_id=-2, end=Response.End()))
        run.note(run.session.on_end(make_error("NOT_ENOUGH_REPLICAS", "1 of 2"), 1))
        error = run.session.expire(5)[0][1]
        assert isinstance(error, CatamaranError)
        self.assertEqual(("NOT_ENOUGH_REPLICAS", "rejected"), (error.reason, error.outcome))

    def test_a_session_that_cant_be_resumed_leaves_the_outcome_unknown(self) -> None:
        run = Run(1, 1, 1000)
        run.send(b"a")
        self.open_and_take(run)
        run.send(b"b")
        run.note(run.session.on_end(None, 0))
        self.assertIsNotNone(run.session.begin(0))
        run.note(run.session.on_end(make_error("VERSION_MISMATCH", "2 partitions now"), 0))
        self.assertIsInstance(run.results[run.sent[0][0]], OutcomeUnknownError)
        run.stream(fails=False)
        self.assertEqual(RecordMetadata("t", 0, 1), run.results[run.sent[1][0]])

    def test_an_unknown_topic_fails_after_a_second(self) -> None:
        run = Run(1, 1, 1000)
        run.send(b"a")
        error = make_error("UNKNOWN_TOPIC", "no topic")
        for now, failed in ((0.0, 0), (0.9, 0), (1.1, 1)):
            run.session.begin(now)
            run.note(run.session.on_end(error, now))
            self.assertEqual(failed, len(run.results))

    def open_and_take(self, run: Run) -> Stream:
        """A stream whose first message is sent and stored, but not answered."""
        stream = Stream(run.logs, 77, run.session.begin(0))
        run.note(run.session.on_response(stream.answers[0]))
        request, _ = run.session.take(0)
        assert request is not None
        stream.send(decode(request))
        return stream


if __name__ == "__main__":
    unittest.main()
