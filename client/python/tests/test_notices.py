"""What a session concludes from the notice of a stream's end. test_router.py has such notices in all orders."""

from __future__ import annotations

import unittest
from typing import Any

from test_session import Run, decode, opened

from catamaran import OutcomeUnknownError, _proto
from catamaran.errors import make_error

Response = _proto.ProduceSessionResponse


class NoticesTest(unittest.TestCase):
    def setUp(self) -> None:
        self.one = Run(1, 1, batch_bytes=1)
        self.one.limits.delivery_timeout = 100
        self.session = self.one.session

    def open(self, now: float = 0, **fields: Any) -> None:
        resume = self.session.begin(now) or _proto.ProduceSessionResume(partition_count=1)
        self.session.on_response(opened(resume, **fields))

    def take_all(self, now: float = 0) -> list[Any]:
        return [decode(batch) for batch in iter(lambda: self.session.take(now)[0], None)]

    def end(self, reason: str, maybe_stored: list[int] | None) -> None:
        if maybe_stored is not None:
            self.session.on_response(Response(message_id=-2, end=Response.End(maybe_stored=maybe_stored)))
        self.one.note(self.session.on_end(make_error(reason, ""), 0))

    def reasons(self) -> list[str | None]:
        return [getattr(self.one.results.get(future), "reason", None) for future, _, _ in self.one.sent]

    def test_a_refusal_leaves_the_doubt_of_another_partition_to_the_session(self) -> None:
        self.one.send(b"a", partition=0)
        self.one.send(b"b", partition=1)
        self.open()
        self.take_all()
        self.end("SHUTTING_DOWN", [0])
        self.open()
        refusal = Response(message_id=next(send.message_id for send in self.take_all() if send.partition == 1))
        refusal.results.add(partition=1).error.reason = "RECORD_TOO_LARGE"
        self.one.note(self.session.on_response(refusal))
        self.one.note(self.session.on_end(None, 0))
        self.assertEqual([None, "RECORD_TOO_LARGE"], self.reasons())
        self.assertIsNotNone(self.session.begin(0), "the same session")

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
            self.one.note(self.session.on_response(refusal))
            self.session.on_response(Response(message_id=-2, end=Response.End()))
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
            self.one.note(self.session.expire(100))
            self.assertEqual(["OUTCOME_UNKNOWN", second], self.reasons())

    def test_a_recreated_topic_gets_the_records_that_are_not_in_doubt(self) -> None:
        self.one.send(b"a")
        self.one.send(b"b")
        self.open()
        self.take_all()
        self.end("UNKNOWN_TOPIC", [0])
        self.assertIsNotNone(self.session.begin(0))
        self.end("VERSION_MISMATCH", None)
        self.assertEqual(["OUTCOME_UNKNOWN", None], self.reasons())
        self.open()
        (send,) = self.take_all()
        self.assertEqual((0, b"b"), (send.message_id, send.records[0].value))

    def test_no_message_is_larger_than_the_broker_reads(self) -> None:
        self.one.limits.batch_bytes = 1 << 20
        for size in (300, 300, 2000, 300, 300, 300):
            self.one.send(b"x" * size)
        self.open(message_bytes_max=900)
        sends = self.take_all()
        self.assertEqual(5, sum(len(send.records) for send in sends))
        self.assertLessEqual(max(_proto.ProduceSessionRequest(send=send).ByteSize() for send in sends), 900)
        self.assertEqual(6, len(self.session.pending()), "a flush waits for the failure, too")
        self.one.note(self.session.expire(0))
        self.assertEqual([None, None, "REQUEST_TOO_LARGE", None, None, None], self.reasons())

    def test_the_broker_decides_about_a_large_record(self) -> None:
        for value in (b"x" * (3 << 20), b"y" * (3 << 20), b"z"):
            self.one.send(value)
        for ends in (["REQUEST_TOO_LARGE"], ["OUTCOME_UNKNOWN", "REQUEST_TOO_LARGE"]):
            for reason in ends:
                self.open(message_bytes_max=2 << 20)
                self.assertEqual(1, len(self.take_all()))
                self.end(reason, None)
        self.assertEqual(["REQUEST_TOO_LARGE", "OUTCOME_UNKNOWN", None], self.reasons())

    def test_a_message_that_the_notice_lists_is_not_refused(self) -> None:
        self.one.send(b"a")
        self.open()
        self.take_all()
        self.end("REQUEST_TOO_LARGE", [0])
        self.assertEqual([None], self.reasons())
        self.one.note(self.session.expire(100))
        self.assertEqual(["OUTCOME_UNKNOWN"], self.reasons())

    def test_a_rejected_record_is_not_sent_just_before_its_timeout(self) -> None:
        self.one.send(b"a")
        self.open()
        self.take_all()
        self.end("NOT_ENOUGH_REPLICAS", [])
        self.open(99.5)
        self.assertEqual([], self.take_all(99.5))
        self.one.note(self.session.expire(100))
        self.assertEqual(["NOT_ENOUGH_REPLICAS"], self.reasons())

    def test_the_sequences_of_a_dropped_record_are_not_used_while_a_later_one_is_in_doubt(self) -> None:
        self.one.send(b"a")
        self.one.limits.delivery_timeout = 200
        self.one.send(b"b")
        self.open()
        self.take_all()
        self.end("NOT_ENOUGH_REPLICAS", [1])
        self.one.note(self.session.expire(100))
        self.assertEqual(["NOT_ENOUGH_REPLICAS", "OUTCOME_UNKNOWN"], self.reasons())
        self.assertIsNone(self.session.begin(100), "a new session")

    def test_a_late_answer_does_not_revive_a_session_that_was_given_up(self) -> None:
        """New records would get the sequences of the failed ones, and count as their duplicates."""
        self.one.send(b"a")
        self.open()
        self.take_all()
        self.session.on_end(None, 0)
        resume = self.session.begin(99)
        self.assertIsInstance(self.session.expire(100)[0][1], OutcomeUnknownError)
        self.assertTrue(self.session.is_abandoned)
        self.one.send(b"b")
        self.session.on_response(Response(message_id=-1, resume=resume))
        self.assertEqual([], self.take_all())
        self.session.on_end(None, 100)
        self.assertIsNone(self.session.begin(100))


if __name__ == "__main__":
    unittest.main()
