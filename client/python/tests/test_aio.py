"""The clients for asyncio: what differs from the blocking ones is how they wait."""

from __future__ import annotations

import asyncio
import inspect
import threading
import unittest
from typing import Any

from mock_broker import WAIT_SECONDS, MockBroker, Stream
from test_consumer import RARELY_MS, Response, admit, dismiss, records
from test_producer import acknowledge, open_session

import catamaran
from catamaran import RecordMetadata, _proto, aio


class AioTest(unittest.IsolatedAsyncioTestCase):
    def setUp(self) -> None:
        self.broker = MockBroker()
        self.addCleanup(self.broker.close)

    async def cancel(self, call: Any, turns: int = 5) -> Any:
        """Cancels a call after so many turns of the loop. Returns its result if it was quicker."""
        task = asyncio.ensure_future(call)
        for _ in range(turns):
            await asyncio.sleep(0)
        task.cancel()
        await asyncio.wait([task])
        return None if task.cancelled() else task.result()

    def store(self, count: int) -> list[bytes]:
        stream = self.broker.next_stream()
        open_session(stream)
        values: list[bytes] = []
        while len(values) < count:
            request = stream.receive()
            acknowledge(stream, request, len(values))
            values += [record.value for record in request.send.records]
        return values

    def subscribe(self) -> tuple[aio.Consumer, Stream]:
        consumer = aio.Consumer(self.broker.address, "cars", group="billing")
        stream = self.broker.next_stream()
        admit(stream)
        return consumer, stream

    def test_has_the_calls_of_the_blocking_classes(self) -> None:
        for name in ("Admin", "Consumer", "PartitionConsumer", "Producer", "QueueConsumer", "QueueWorker"):
            for member, blocking in inspect.getmembers(getattr(catamaran, name), inspect.isfunction):
                if member == "__init__" or not member.startswith(("_", "run")):  # the handlers differ
                    parameters = inspect.signature(getattr(getattr(aio, name), member)).parameters
                    self.assertEqual(inspect.signature(blocking).parameters, parameters, (name, member))

    async def test_send_waits_for_space_and_a_canceled_one_sends_nothing(self) -> None:
        async with aio.Producer(self.broker.address, buffer_bytes=100) as producer:
            first = await producer.send("cars", b"first")
            self.assertIsNone(await self.cancel(producer.send("cars", b"canceled")))
            self.assertIsNone(await self.cancel(first))
            self.assertIsNone(await self.cancel(producer.flush()))
            with self.assertRaises(TimeoutError):
                await producer.flush(0)
            stored = asyncio.ensure_future(asyncio.to_thread(self.store, 2))
            second = await producer.send("cars", b"second")
            self.assertEqual([RecordMetadata("cars", 0, 0), RecordMetadata("cars", 0, 1)], [await first, await second])
            self.assertEqual([b"first", b"second"], await stored)

    async def test_concurrent_sends_keep_their_order(self) -> None:
        values = [b"%d" % number for number in range(aio.SENDS_PER_TURN + 50)]
        for buffer_bytes in (5_000, 1 << 20):
            async with aio.Producer(self.broker.address, buffer_bytes=buffer_bytes) as producer:
                stored = asyncio.ensure_future(asyncio.to_thread(self.store, len(values)))
                tasks = [asyncio.ensure_future(producer.send("cars", value)) for value in values]
                await asyncio.gather(*await asyncio.gather(*tasks))
                self.assertEqual(values, await stored)

    async def test_a_loop_of_sends_lets_other_tasks_run(self) -> None:
        producer = aio.Producer(self.broker.address)
        other = asyncio.ensure_future(asyncio.Event().wait())
        other.cancel()
        deliveries = [await producer.send("cars", b"x") for _ in range(2 * aio.SENDS_PER_TURN)]
        self.assertTrue(other.done())
        with self.assertLogs("catamaran", "WARNING"):
            await self.cancel(producer.close())
            self.assertIsNotNone(await asyncio.to_thread(deliveries[0].exception, WAIT_SECONDS))
        with self.assertRaisesRegex(catamaran.CatamaranError, "closed"):
            await deliveries[-1]
        with self.assertRaisesRegex(catamaran.CatamaranError, f"{len(deliveries) - 2} records failed"):
            await producer.close()  # the canceled call has reported nothing

    async def test_a_canceled_poll_loses_no_record(self) -> None:
        consumer, stream = self.subscribe()
        offsets = []
        for offset in range(60):
            stream.send(records(offset + 1, range(offset, offset + 1)))
            record = await self.cancel(consumer.poll(), turns=offset % 6) or await consumer.poll(WAIT_SECONDS)
            offsets.append(record and record.offset)
        self.assertEqual(list(range(60)), offsets)
        self.assertIsNone(await consumer.poll(0))
        await asyncio.gather(consumer.close(), asyncio.to_thread(dismiss, stream))

    async def test_a_canceled_task_leaves_its_record_to_the_group(self) -> None:
        consumer, stream = self.subscribe()
        stream.send(records(1, range(3)))
        has_second = asyncio.Event()

        async def process() -> None:
            async with consumer:
                async for record in consumer:
                    if record.offset == 1:
                        has_second.set()
                        await asyncio.Event().wait()

        task = asyncio.ensure_future(process())
        await has_second.wait()
        task.cancel()
        self.assertEqual(1, (await asyncio.to_thread(dismiss, stream))[-1].commit.offsets[0].offset)
        await asyncio.wait([task])
        self.assertTrue(task.cancelled())

    async def test_a_member_replies_while_the_loop_is_blocked(self) -> None:
        consumer, stream = self.subscribe()
        stream.send(records(1, range(2)))
        await consumer.poll()
        stream.send(Response(alive=Response.Alive(interval_ms=RARELY_MS)))
        self.assertTrue(stream.receive().HasField("alive"))
        committing = asyncio.ensure_future(consumer.commit())
        commit = (await asyncio.to_thread(stream.receive)).commit
        stream.send(Response(committed=Response.Committed(commit_id=commit.commit_id)))
        await committing
        await asyncio.gather(consumer.close(), asyncio.to_thread(dismiss, stream))

    async def test_calls_wait_without_blocking_the_loop(self) -> None:
        loop = asyncio.get_running_loop()

        def answer(name: str, request: Any, context: object) -> object:
            runs = threading.Event()
            loop.call_soon_threadsafe(runs.set)
            assert runs.wait(WAIT_SECONDS)
            if name.endswith("Fetch"):
                return _proto.FetchResponse(records=[_proto.StoredRecord()], next_offset=1, last_stable_offset=1)
            return _proto.GetTopicResponse(topic=_proto.Topic(name="cars", partitions=[_proto.Partition()]))

        self.broker.on_call = answer
        async with aio.Admin(self.broker.address) as admin:
            self.assertEqual("cars", (await admin.describe_topic(name="cars")).name)
        async with aio.PartitionConsumer(self.broker.address, "cars", stop_at_end=True) as consumer:
            self.assertEqual([0], [record.offset async for record in consumer])


if __name__ == "__main__":
    unittest.main()
