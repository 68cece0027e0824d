"""Pauses and the callbacks of a rebalance, as a user calls them. test_membership.py has them in all orders."""

from __future__ import annotations

import asyncio
import threading
import unittest
from typing import Any

from mock_broker import WAIT_SECONDS, MockBroker, Stream
from test_consumer import records

from catamaran import CatamaranError, Consumer, _proto, aio

Response = _proto.ConsumeResponse
CARS_0 = {"cars": [0]}


def assign(stream: Stream, *partitions: int) -> None:
    topics = [_proto.TopicPartitions(topic="cars", partitions=partitions)]
    stream.send(Response(assignment=Response.Assignment(partitions=topics)))


class RebalanceTest(unittest.TestCase):
    kind: Any = Consumer

    def setUp(self) -> None:
        self.broker = MockBroker()
        self.addCleanup(self.broker.close)
        self.log: list[str] = []  # of the callbacks
        self.sent: list[str] = []  # by the consumer

    def wait(self, result: Any) -> Any:
        return result

    def leave(self, error: type[BaseException] | None = None) -> None:
        self.consumer.__exit__(error, None, None)

    def note(self, kind: str, commits: bool = False) -> Any:
        def callback(consumer: Any, partitions: dict[str, list[int]]) -> Any:
            self.log.append(f"{kind} {partitions['cars']}")
            return consumer.commit() if commits else None

        return callback

    def open(self, **callbacks: Any) -> Stream:
        self.consumer = self.kind(self.broker.address, "cars", group="g", **callbacks)
        return self.join()

    def join(self) -> Stream:
        stream = self.broker.next_stream()
        stream.receive()
        stream.send(Response(alive=Response.Alive(interval_ms=60_000, resume_token=b"token")))
        stream.receive()
        assign(stream, 0)
        return stream

    def serve(self, stream: Stream) -> None:
        """Notes the requests, confirms commits, and lets the member leave."""

        def run() -> None:
            for request in iter(stream.receive, None):
                if request.HasField("commit"):
                    self.sent += [f"commit {one.offset}" for one in request.commit.offsets]
                    stream.send(Response(committed=Response.Committed(commit_id=request.commit.commit_id)))
                elif request.HasField("acknowledge"):
                    self.sent.append(f"acknowledge {request.acknowledge.message_id}")
                elif request.HasField("seek"):
                    self.sent.append(f"seek {request.seek.offsets[0].offset}")
                else:
                    self.sent.append("resume" if request.pause.resume else "pause")
            stream.finish()

        threading.Thread(target=run, daemon=True).start()

    def poll(self, timeout: float = WAIT_SECONDS) -> int | None:
        record = self.wait(self.consumer.poll(timeout))
        return None if record is None else int(record.offset)

    def sent_without_commits(self) -> list[str]:
        return [one for one in self.sent if not one.startswith("commit")]

    def test_a_pause_holds_back_records_that_have_arrived(self) -> None:
        stream = self.open()
        self.serve(stream)
        stream.send(records(1, range(5, 8)))
        self.assertEqual(5, self.poll())
        self.consumer.pause(self.consumer.assignment)
        self.assertEqual((None, CARS_0), (self.poll(0), self.consumer.paused))
        self.consumer.resume(CARS_0)
        stream.send(records(2, range(8, 9)))
        stream.send(records(3, range(6, 9), generation=1 << 20))
        self.assertEqual((6, {}), (self.poll(), self.consumer.paused))
        self.leave()
        self.assertEqual(["pause", "seek 6", "acknowledge 1", "resume", "acknowledge 2"], self.sent_without_commits())

    def test_a_pause_does_not_count_the_last_record_as_processed(self) -> None:
        stream = self.open()
        self.serve(stream)
        stream.send(records(1, range(5, 8)))
        self.poll()
        self.consumer.pause(CARS_0)
        self.leave(ValueError)
        self.assertEqual(["pause"], self.sent)

    def test_only_partitions_of_its_topics_can_be_paused(self) -> None:
        self.serve(self.open())
        self.assertRaisesRegex(ValueError, "bikes-0 isn't a valid", self.consumer.pause, {"bikes": [0]})
        self.assertRaisesRegex(ValueError, "cars--1 isn't a valid", self.consumer.resume, {"cars": [-1]})
        self.assertRaisesRegex(TypeError, "lists by topic", self.consumer.pause, {"cars": 0})
        self.leave()

    def test_callbacks_run_between_the_records_and_at_the_end(self) -> None:
        stream = self.open(on_assigned=self.note("assigned"), on_revoked=self.note("revoked", commits=True))
        self.serve(stream)
        stream.send(records(1, range(5, 7)))
        assign(stream, 1)
        other = records(2, range(1))
        other.records.partition = 1
        stream.send(other)
        self.assertEqual((5, 6, ["assigned [0]"]), (self.poll(), self.poll(), self.log))
        self.assertEqual((0, ["assigned [0]", "revoked [0]", "assigned [1]"]), (self.poll(), self.log))
        self.leave(ValueError)
        self.assertEqual(["revoked [1]"], self.log[3:])
        self.assertEqual(["acknowledge 1"], self.sent_without_commits(), "the failed record counts as processed")

    def test_a_seek_in_on_assigned_decides_the_first_record(self) -> None:
        stream = self.open(on_assigned=lambda consumer, _: consumer.seek("cars", 0, 2))
        self.serve(stream)
        stream.send(records(1, range(5, 7)))
        stream.send(records(2, range(2, 7), generation=1))
        self.assertEqual(2, self.poll())
        self.leave()
        self.assertEqual(["seek 2", "acknowledge 1"], self.sent_without_commits())

    def test_partitions_are_lost_with_the_membership(self) -> None:
        stream = self.open(**{f"on_{kind}": self.note(kind) for kind in ("assigned", "revoked", "lost")})
        for reason in "FENCED_MEMBER_EPOCH", "PERMISSION_DENIED":
            stream.send(records(1, range(5, 6)))
            self.assertEqual(5, self.poll())
            stream.end(reason)
            if reason == "FENCED_MEMBER_EPOCH":
                stream = self.join()
        self.assertRaises(CatamaranError, self.poll)
        self.leave()
        self.assertEqual(["assigned [0]", "lost [0]"] * 2, self.log)

    def test_a_callback_that_fails_at_the_end_does_not_keep_the_member(self) -> None:
        stream = self.open(on_revoked=lambda *_: 1 / 0)
        self.serve(stream)
        stream.send(records(1, range(5, 6)))
        self.poll()
        self.assertRaises(ZeroDivisionError, self.leave)
        self.assertEqual(["acknowledge 1"], self.sent)


class AioRebalanceTest(RebalanceTest):
    kind = aio.Consumer

    def wait(self, result: Any) -> Any:
        return asyncio.run(result)

    def leave(self, error: type[BaseException] | None = None) -> None:
        asyncio.run(self.consumer.__aexit__(error))


if __name__ == "__main__":
    unittest.main()
