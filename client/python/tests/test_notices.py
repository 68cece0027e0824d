"""The producer's core with a broker that sends notices: of more partitions, and of the end of a stream."""

from __future__ import annotations

import unittest
from collections import Counter
from typing import Any

from test_session import BAD, Log, Run, Stream

from catamaran import CatamaranError, OutcomeUnknownError, RecordMetadata, _proto
from catamaran._murmur2 import partition_of
from catamaran.errors import make_error

Response = _proto.ProduceSessionResponse


class StrictLog(Log):
    """Like a broker, it checks the records before it looks for a duplicate."""

    def __init__(self, invalid: set[bytes]) -> None:
        super().__init__()
        self.invalid = invalid

    def append(self, producer: int, sequence: int, values: list[bytes]) -> int | str:
        return super().append(producer, sequence, values) if self.invalid.isdisjoint(values) else "INVALID_RECORD"


class GrowingRun(Run):
    """The topic gets more partitions, and some streams end with a notice. The brokers of others might wake up.

    With `refuses`, some records are invalid, and others become so.
    """

    def __init__(self, seed: int, partitions: int, batch_bytes: int, refuses: bool) -> None:
        super().__init__(seed, partitions, batch_bytes)
        self.refuses = refuses
        self.invalid = {BAD}
        self.logs = [StrictLog(self.invalid) for _ in range(partitions)]
        self.stale: list[tuple[Stream, Any]] = []  # messages that a frozen broker has received

    def send(self, value: bytes, key: bytes | None = None, partition: int | None = None) -> None:
        if value != BAD or self.refuses:
            super().send(value, key, partition)

    def deliver(self, stream: Stream, send: Any) -> bool:
        """Returns whether the message reaches the logs. None does after a refused one."""
        if stream.has_ended:
            return False
        stream.state.partition_count = send.partition_count
        stream.logs = self.logs if send.HasField("partition") else self.logs[: send.partition_count]
        stream.send(send)
        return True

    def stream(self, fails: bool) -> None:
        if fails and self.refuses and self.sent:
            self.invalid.add(self.random.choice(self.sent[-10:])[1])
        self.producers += 1
        stream = Stream(self.logs, self.producers, self.session.begin(0))
        stream.answers[0].alive_interval_ms = 1000
        stream.answers[0].partition_count = len(self.logs)
        count, seen, received = stream.state.partition_count, 0, []
        while True:
            while seen < len(stream.answers) and (seen == 0 or not fails or self.random.random() < 0.7):
                self.note(self.session.on_response(stream.answers[seen], 0))
                seen += 1
            if fails and self.random.random() < 0.05:
                self.logs.append(StrictLog(self.invalid))
                self.session.on_response(
                    Response(message_id=-2, alive=Response.Alive(), partition_count=len(self.logs)), 0
                )
            if self.stale and self.random.random() < 0.3:
                self.deliver(*self.stale.pop(0))
            batch, _ = self.session.take(0)
            if fails and self.random.random() < 0.1:
                break
            if batch is not None:
                assert count <= batch.send.partition_count <= len(self.logs), "counts never fall"
                count = batch.send.partition_count
                if self.deliver(stream, batch.send):
                    received.append(batch.send.message_id)
            elif seen == len(stream.answers):
                break
        if not fails or self.random.random() < 0.5:
            self.session.on_response(Response(message_id=-2, end=Response.End(maybe_stored=received)), 0)
        else:
            while batch is not None:
                self.stale.append((stream, batch.send))
                batch, _ = self.session.take(0)
        self.note(self.session.on_end(None, 0))


class NoticesTest(unittest.TestCase):
    def setUp(self) -> None:
        self.one = Run(1, 1, batch_bytes=1)
        self.one.limits.delivery_timeout = 100
        self.session = self.one.session

    def open(self, now: float = 0, **fields: Any) -> None:
        resume = self.session.begin(now) or _proto.ProduceSessionResume(partition_count=1)
        opened = Response(message_id=-1, resume=resume, window_bytes=1 << 20, alive_interval_ms=1000, **fields)
        self.session.on_response(opened, now)

    def take_all(self, now: float = 0) -> list[Any]:
        return [batch.send for batch in iter(lambda: self.session.take(now)[0], None)]

    def end(self, reason: str, maybe_stored: list[int] | None) -> None:
        if maybe_stored is not None:
            self.session.on_response(Response(message_id=-2, end=Response.End(maybe_stored=maybe_stored)), 0)
        self.one.note(self.session.on_end(make_error(reason, ""), 0))

    def reasons(self) -> list[str | None]:
        return [getattr(self.one.results.get(future), "reason", None) for future, _, _ in self.one.sent]

    def test_every_result_is_true_while_partitions_are_added(self) -> None:
        for seed in range(300):
            with self.subTest(seed=seed):
                run = GrowingRun(seed, seed % 3 + 1, batch_bytes=[1, 300, 3000, 600][seed % 4], refuses=seed % 5 > 1)
                for _ in range(8):
                    run.send_some()
                    run.stream(fails=True)
                while run.session.has_records():
                    run.stream(fails=False)
                run.send(b"last", key=b"k")
                while run.session.has_records():
                    run.stream(fails=False)
                self.assertEqual(b"last", run.logs[partition_of(b"k", len(run.logs))].values[-1])
                self.check(run)

    def check(self, run: GrowingRun) -> None:
        self.assertEqual(0, run.limits.buffered_bytes)
        stored = Counter(value for log in run.logs for value in log.values)
        self.assertEqual({1}, set(stored.values()))
        last: dict[int, int] = {}
        for future, value, _ in run.sent:
            result = run.results[future]
            if isinstance(result, RecordMetadata):
                self.assertEqual(value, run.logs[result.partition].values[result.offset])
                self.assertGreater(result.offset, last.get(result.partition, -1))
                last[result.partition] = result.offset
            elif isinstance(result, OutcomeUnknownError):
                self.assertIn("(INVALID_RECORD)", result.message)
            else:
                self.assertEqual(("INVALID_RECORD", True, 0), (result.reason, value in run.invalid, stored[value]))

    def test_invalid_records_fail_alone_while_no_stream_breaks(self) -> None:
        run = GrowingRun(1, partitions=3, batch_bytes=600, refuses=True)
        for _ in range(40):
            run.send_some()
        while run.session.has_records():
            run.stream(fails=False)
        self.check(run)
        failed = [value for future, value, _ in run.sent if isinstance(run.results[future], CatamaranError)]
        self.assertEqual({BAD}, set(failed))

    def test_a_refusal_in_or_before_a_message_in_doubt_ends_the_session(self) -> None:
        for maybe_stored, first in [([0, 1], "OUTCOME_UNKNOWN"), ([1], "RECORD_TOO_LARGE")]:
            self.setUp()
            for value in (b"a", b"b", b"c"):
                self.one.send(value)
            self.open()
            self.take_all()
            self.end("SHUTTING_DOWN", maybe_stored)
            self.open()
            self.take_all()
            refusal = Response(message_id=0)
            refusal.results.add(record_indexes=[0]).error.reason = "RECORD_TOO_LARGE"
            self.one.note(self.session.on_response(refusal, 0))
            self.session.on_response(Response(message_id=-2, end=Response.End()), 0)
            self.one.note(self.session.on_end(None, 0))
            self.assertEqual([first, "OUTCOME_UNKNOWN", None], self.reasons())
            self.assertIn("RECORD_TOO_LARGE", str(self.one.results[self.one.sent[1][0]]))
            self.assertIsNone(self.session.begin(0), "a new session")

    def test_only_the_notice_says_what_is_not_stored(self) -> None:
        for maybe_stored, second in [([0], "NOT_ENOUGH_REPLICAS"), (None, "OUTCOME_UNKNOWN")]:
            self.setUp()
            self.one.send(b"a")
            self.one.send(b"b")
            self.open()
            self.take_all()
            self.end("NOT_ENOUGH_REPLICAS", maybe_stored)
            self.open()
            self.take_all()
            self.end("NOT_ENOUGH_REPLICAS", [])  # the doubt about an earlier attempt stays
            self.one.note(self.session.expire(100)[0])
            self.assertEqual(["OUTCOME_UNKNOWN", second], self.reasons())

    def test_a_recreated_topic_gets_the_records_that_are_not_in_doubt(self) -> None:
        self.one.send(b"a")
        self.one.send(b"b")
        self.open(partition_count=5)
        self.take_all()
        self.end("UNKNOWN_TOPIC", [0])
        self.assertIsNotNone(self.session.begin(0))
        self.end("VERSION_MISMATCH", None)
        self.assertEqual(["OUTCOME_UNKNOWN", None], self.reasons())
        self.open(partition_count=2)
        (send,) = self.take_all()
        self.assertEqual((0, 2, b"b"), (send.message_id, send.partition_count, send.records[0].value))

    def test_no_message_is_larger_than_the_broker_reads(self) -> None:
        self.one.limits.batch_bytes = 1 << 20
        for size in (300, 300, 2000, 300, 300, 300):
            self.one.send(b"x" * size)
        self.open(message_bytes_max=900)
        sends = self.take_all()
        self.assertEqual(5, sum(len(send.records) for send in sends))
        self.assertLessEqual(max(_proto.ProduceSessionRequest(send=send).ByteSize() for send in sends), 900)
        self.assertEqual(6, len(self.session.pending()), "a flush waits for the failure, too")
        self.one.note(self.session.expire(0)[0])
        self.assertEqual([None, None, "REQUEST_TOO_LARGE", None, None, None], self.reasons())

    def test_a_rejected_record_is_not_sent_just_before_its_timeout(self) -> None:
        self.one.send(b"a")
        self.open()
        self.take_all()
        self.end("NOT_ENOUGH_REPLICAS", [])
        self.open(99.5)
        self.assertEqual([], self.take_all(99.5))
        self.one.note(self.session.expire(100)[0])
        self.assertEqual(["NOT_ENOUGH_REPLICAS"], self.reasons())

    def test_the_sequences_of_a_dropped_record_are_not_used_while_a_later_one_is_in_doubt(self) -> None:
        self.one.send(b"a")
        self.one.limits.delivery_timeout = 200
        self.one.send(b"b")
        self.open()
        self.take_all()
        self.end("NOT_ENOUGH_REPLICAS", [1])
        self.one.note(self.session.expire(100)[0])
        self.assertEqual(["NOT_ENOUGH_REPLICAS", "OUTCOME_UNKNOWN"], self.reasons())
        self.assertIsNone(self.session.begin(100), "a new session")

    def test_a_late_answer_does_not_revive_a_session_that_was_given_up(self) -> None:
        """New records would get the sequences of the failed ones, and count as their duplicates."""
        self.one.send(b"a")
        self.open()
        self.take_all()
        self.session.on_end(None, 0)
        resume = self.session.begin(99)
        results, ends = self.session.expire(100)
        self.assertIsInstance(results[0][1], OutcomeUnknownError)
        self.assertTrue(ends)
        self.one.send(b"b")
        self.session.on_response(Response(message_id=-1, resume=resume), 100)
        self.assertEqual([], self.take_all())
        self.session.on_end(None, 100)
        self.assertIsNone(self.session.begin(100))


if __name__ == "__main__":
    unittest.main()
