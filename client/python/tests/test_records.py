"""The short cuts for speed give the same results as protobuf and `concurrent.futures` themselves."""

from __future__ import annotations

import random
import threading
import unittest
from concurrent import futures
from typing import Any

from mock_broker import WAIT_SECONDS

from catamaran import CatamaranError, Record, RecordMetadata, _proto
from catamaran._batch import Batch, encode
from catamaran._columns import Columns
from catamaran._delivery import DeliveryFuture, announce, set_results

CONTENTS = [None, b"", b"x", b"x" * 125, b"x" * 127, b"x" * 128, b"x" * 16_383, b"x" * 16_384]
HEADERS: list[Any] = [(), (("a", None), ("ä", b""), ("a", b"1"))]


def random_records(chance: random.Random) -> list[Record]:
    """A field is often the same in all of them."""
    keys, values, headers, times = (
        chance.sample(options, chance.randint(1, 2)) for options in (CONTENTS, CONTENTS, HEADERS, [0, -1, 1 << 40])
    )
    first = chance.randrange(2)
    pick: Any = chance.choice
    return [
        Record("t", 2, first + index, pick(times), pick(keys), pick(values), pick(headers))
        for index in range(chance.randrange(5))
    ]


def to_fields(record: Record) -> dict[str, Any]:
    headers = [_proto.RecordHeader(key=name, value=value) for name, value in record.headers]
    return {"key": record.key, "value": record.value, "headers": headers, "timestamp_ms": record.timestamp_ms}


class WireTest(unittest.TestCase):
    def test_encodes_as_protobuf_does(self) -> None:
        for seed in range(300):
            batch, expected = Batch(partition=0, created=0, deadline=0), _proto.ProduceSessionRequest.Send(partition=0)
            for record in random_records(random.Random(seed)):
                timestamp_ms = record.timestamp_ms if seed % 2 else None
                batch.pieces += encode(record.key, record.value, record.headers, timestamp_ms)
                expected.records.add(**{**to_fields(record), "timestamp_ms": timestamp_ms})
            self.assertEqual(expected, _proto.ProduceSessionRequest.FromString(batch.request()).send, seed)

    def test_decodes_every_mix_of_absent_fields(self) -> None:
        for seed in range(500):
            records = random_records(random.Random(seed))
            stored = [_proto.StoredRecord(offset=record.offset, **to_fields(record)) for record in records]
            for record in stored:
                record.leader_epoch = record.offset // 2
            consumed = _proto.ConsumeResponse(records=_proto.ConsumeResponse.Records(records=stored))
            for response in (_proto.FetchResponse(records=stored), consumed):
                columns = Columns("t", 2, response, response.SerializeToString())
                self.assertEqual([record.leader_epoch for record in stored], columns.leader_epochs, seed)
                self.assertEqual((0, records, len(records)), (columns.taken(), [*columns.records], columns.taken()))

    def test_large_records_need_no_columns(self) -> None:
        records = [Record("t", 2, 7, 1, None, b"x" * (3 << 20), HEADERS[1]), Record("t", 2, 8, 0, b"", None, ())]
        stored = [_proto.StoredRecord(offset=record.offset, **to_fields(record)) for record in records]
        consumed = _proto.ConsumeResponse(records=_proto.ConsumeResponse.Records(records=stored))
        for response in (_proto.FetchResponse(records=stored), consumed):
            self.assertTrue(records == [*Columns("t", 2, response, response.SerializeToString()).records])


class DeliveryTest(unittest.TestCase):
    def setUp(self) -> None:
        self.stored, self.failed = DeliveryFuture(), DeliveryFuture()
        self.place, self.error = RecordMetadata("t", 1, 7), CatamaranError("OVERLOADED", "full")

    def complete(self) -> None:
        announce(set_results([(self.stored, self.place), (self.failed, self.error)]))

    def check_results(self) -> None:
        self.assertEqual((self.place, None), (self.stored.result(WAIT_SECONDS), self.stored.exception()))
        self.assertIs(self.error, self.failed.exception(WAIT_SECONDS))
        self.assertRaises(CatamaranError, self.failed.result)
        self.assertEqual({self.stored, self.failed}, futures.wait([self.stored, self.failed], 0).done)
        self.assertIn("finished", repr(self.stored))

    def test_is_a_future_while_it_is_pending(self) -> None:
        self.assertRaises(futures.TimeoutError, self.stored.result, 0)
        self.assertEqual(
            [False] * 4, [self.failed.cancel(), self.failed.cancelled(), self.failed.running(), self.failed.done()]
        )
        self.assertFalse(hasattr(self.stored, "offset"))
        threading.Thread(target=self.complete).start()
        self.assertEqual(
            {self.stored, self.failed}, set(futures.as_completed([self.stored, self.failed], WAIT_SECONDS))
        )
        self.check_results()

    def test_is_a_future_after_its_result(self) -> None:
        self.complete()
        self.check_results()

    def test_each_callback_runs_once_also_if_one_fails(self) -> None:
        called: list[DeliveryFuture] = []
        self.stored.add_done_callback(lambda _: 1 / 0)
        self.stored.add_done_callback(called.append)
        with self.assertLogs("catamaran", "ERROR"):
            self.complete()
        self.failed.add_done_callback(called.append)
        self.assertEqual([self.stored, self.failed], called)


if __name__ == "__main__":
    unittest.main()
