"""The clients for asyncio. They have the arguments, the methods and the guarantees of the blocking ones.

They also share their logic and their background threads, and differ only in how they wait. So a busy event loop
doesn't cost a consumer its membership. A constructor doesn't wait for a broker, and needs no event loop.
"""

from __future__ import annotations

import asyncio
import inspect
import math
import time
from collections.abc import Awaitable, Callable, Coroutine, Iterable
from concurrent.futures import ThreadPoolExecutor
from functools import partial, wraps
from typing import TYPE_CHECKING, Any, TypeVar

from catamaran import _proto
from catamaran import admin as blocking
from catamaran._brokers import CLIENT_ID, Bootstrap
from catamaran._delivery import DeliveryFuture as Delivery
from catamaran._ledger import Held, Outcomes
from catamaran._rebalances import Rebalance
from catamaran._stream import TICK_SECONDS
from catamaran.consumer import BaseConsumer
from catamaran.partition_consumer import BasePartitionConsumer
from catamaran.processor import BaseProcessor
from catamaran.producer import BaseProducer, Bytes, HeadersArgument, to_bytes, to_headers
from catamaran.queue_consumer import BaseQueueConsumer, BaseQueueDelivery, to_settlement
from catamaran.queue_worker import BaseQueueWorker
from catamaran.records import Record
from catamaran.security import Security
from catamaran.writer import BaseWriter, Progress, Write, Written

if TYPE_CHECKING:
    from typing_extensions import Concatenate, ParamSpec

    P = ParamSpec("P")

__all__ = [
    "Admin",
    "Consumer",
    "Delivery",
    "PartitionConsumer",
    "Processor",
    "Producer",
    "QueueConsumer",
    "QueueDelivery",
    "QueueWorker",
    "Writer",
]

T = TypeVar("T")

ADMIN_CALLS_MAX = 8  # at a time. More wait for their turn
SENDS_PER_TURN = 256  # then `send` lets other tasks run, also if the buffer has space


async def _in_thread(function: Callable[[], T]) -> T:
    """The function runs to its end, also if the task is canceled."""
    executor = ThreadPoolExecutor(1, "catamaran-aio")  # the loop's own executor might be busy
    future = executor.submit(function)
    executor.shutdown(wait=False)
    return await asyncio.shield(asyncio.wrap_future(future))


class Producer(BaseProducer):
    """As `catamaran.Producer`."""

    _sends = 0
    _in_line = 0  # so many sends wait
    _line: asyncio.Lock | None = None  # keeps them in their order

    async def send(
        self,
        topic: str,
        value: Bytes | None,
        *,
        key: Bytes | None = None,
        headers: HeadersArgument = (),
        partition: int | None = None,
        timestamp_ms: int | None = None,
    ) -> Delivery:
        """Waits until the buffer has space, and sends a record. Await the returned delivery for its result.

        If `send` is canceled, the record isn't sent. If the wait for the delivery is canceled, it still is.
        """
        pairs = to_headers(headers) if headers else ()
        self._sends += 1
        if self._sends % SENDS_PER_TURN and not self._in_line:
            delivery = self._offer(topic, value, key, pairs, partition, timestamp_ms)
            if delivery is not None:
                return delivery
        value, key = to_bytes(value, "value"), to_bytes(key, "key")  # once, not for each attempt
        return await self._send_in_line(partial(self._offer, topic, value, key, pairs, partition, timestamp_ms))

    async def _send_in_line(self, offer: Callable[[], Delivery | None]) -> Delivery:
        deadline = time.monotonic() + self._limits.delivery_timeout
        self._line = self._line or asyncio.Lock()
        self._in_line += 1
        try:
            async with self._line:
                delivery = await self._completed.wait_async(offer, deadline - time.monotonic())
        finally:
            self._in_line -= 1
            if not self._in_line:
                self._line = None  # a lock belongs to one event loop
        if delivery is None:
            raise self._overloaded()
        return delivery

    async def flush(self, timeout: float | None = None) -> None:
        """Waits until every record that was sent before has its result. Raises the failures that weren't taken."""
        if not await self._completed.wait_async(self._start_flush(), timeout):
            raise TimeoutError(f"some records have no result after {timeout:g} s")
        self._raise_failures()

    async def close(self, timeout: float | None = None) -> None:
        """Waits and raises as `flush` does. Records that are left after `timeout` or a cancellation fail."""
        if self._fork.is_forked:
            return
        try:
            await self._completed.wait_async(self._start_flush(), timeout)
        finally:
            await _in_thread(self._stop)
        self._raise_failures()

    async def __aenter__(self) -> Producer:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()


class Consumer(BaseConsumer):
    """As `catamaran.Consumer`, for `async for`. One task at a time can use it.

    The callbacks of a rebalance can be `async def`.
    """

    def __aiter__(self) -> Consumer:
        return self

    async def __anext__(self) -> Record:
        record = next(self._core.records, None) or await self.poll()
        if record is None:
            raise StopAsyncIteration
        return record

    async def poll(self, timeout: float | None = None) -> Record | None:
        """The next record. None after `timeout` seconds, or when the consumer is closed. A canceled call takes none."""
        record = next(self._core.records, None)
        if record is not None:
            return record
        deadline = time.monotonic() + (math.inf if timeout is None else timeout)
        while True:
            found = await self._member.changed.wait_async(self._next, deadline - time.monotonic())
            if not isinstance(found, Rebalance):
                return found if isinstance(found, Record) else None
            await self._report(found)

    async def commit(self, wait: bool = True, timeout: float = 30.0) -> None:
        """Commits the offsets of all returned records, including the last one."""
        with self._committing(wait, timeout) as commit:
            await self._member.changed.wait_async(lambda: commit.is_done or None, timeout)

    async def close(self) -> None:
        """Leaves the group, which reads the last returned record again unless `commit` was called after it."""
        await self._end(is_processed=False)

    async def __aenter__(self) -> Consumer:
        return self

    async def __aexit__(self, kind: type[BaseException] | None, *_: object) -> None:
        """After an exception or a cancellation, the group reads a record again if its processing was interrupted."""
        await self._end(is_processed=kind is None)

    async def _report(self, rebalance: Rebalance) -> None:
        if inspect.isawaitable(result := self._call_back(rebalance)):
            await result

    async def _end(self, is_processed: bool) -> None:
        try:
            for rebalance in self._last_rebalances(is_processed):
                await self._report(rebalance)
        finally:
            await _in_thread(partial(self._close, is_processed))


class PartitionConsumer(BasePartitionConsumer):
    """As `catamaran.PartitionConsumer`, for `async for`. One task at a time can use it.

    For a single offset, `async with` or the first `poll` asks for the topic's partitions.
    """

    def __aiter__(self) -> PartitionConsumer:
        return self

    async def __anext__(self) -> Record:
        record = next(self._records, None) or await self.poll()
        if record is None:
            raise StopAsyncIteration
        return record

    async def poll(self, timeout: float | None = None) -> Record | None:
        """The next record. None after `timeout` seconds, at the end, and after `close`. A canceled call takes none."""
        record = next(self._records, None)
        if record is not None:
            return record
        await self._open()
        found = await self._changed.wait_async(self._next, timeout)
        return found if isinstance(found, Record) else None

    async def close(self) -> None:
        """Ends the requests."""
        await _in_thread(self._close)

    async def __aenter__(self) -> PartitionConsumer:
        try:
            await self._open()
        except BaseException:
            await self.close()
            raise
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def _open(self) -> None:
        if self._start_all_at is not None:
            offsets = await _in_thread(self._find_partitions)
            if self._start_all_at is not None:  # else it was closed meanwhile
                self._start(offsets)


class Writer(BaseWriter):
    """As `catamaran.Writer`. `async with`, `open` or the first `transact` asks for `sequence` and `state`."""

    async def open(self) -> None:
        if self._last is None:
            last = await _in_thread(self._fetch_last)
            self._last = self._last or last  # another task might have been quicker

    async def transact(
        self,
        records: Iterable[Write],
        progress: Progress | None = None,
        state: Bytes | None = None,
        *,
        timeout: float | None = None,
    ) -> list[Written]:
        """Stores the records, commits the offsets and replaces the state. A cancellation is an unknown outcome."""
        await self.open()
        with self._transaction(records, progress, state, timeout) as send:
            return await _in_thread(send)

    async def close(self) -> None:
        await _in_thread(self._brokers.close)

    async def __aenter__(self) -> Writer:
        try:
            await self.open()
        except BaseException:
            await self.close()
            raise
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()


class Processor(BaseProcessor):
    """As `catamaran.Processor`. `on_gap` runs on a background thread."""

    async def run(self, handler: Callable[[list[Record]], Awaitable[Iterable[Write] | None]]) -> None:
        """Awaits the handler with each bunch of records, until `stop` or a cancellation."""
        self._begin()
        executor = ThreadPoolExecutor(1, "catamaran-process")  # so `_leave` follows a step that was canceled
        try:
            while not self._is_stopped:
                if bunch := await asyncio.wrap_future(executor.submit(self._take)):
                    output = list(await handler(bunch.records) or ())
                    await asyncio.wrap_future(executor.submit(self._store, bunch, output))
        finally:
            left = executor.submit(self._leave)
            executor.shutdown(wait=False)
            await asyncio.shield(asyncio.wrap_future(left))


class QueueDelivery(BaseQueueDelivery):
    """As `catamaran.QueueDelivery`. If a call is canceled while it waits, its settlement is still sent."""

    async def accept(self, *, wait: bool = True) -> None:
        """Finishes the record."""
        await self._settle(to_settlement(Outcomes.OUTCOME_ACCEPT), wait)

    async def release(self, delay: float | None = None, reason: str = "", *, wait: bool = True) -> None:
        """Fails this attempt. The record comes again after `delay` seconds, by default after the queue's backoff."""
        await self._settle(to_settlement(Outcomes.OUTCOME_RELEASE, delay, reason), wait)

    async def reject(self, reason: str, *, wait: bool = True) -> None:
        """Makes the record dead at once."""
        await self._settle(to_settlement(Outcomes.OUTCOME_REJECT, reason=reason), wait)

    async def extend(self, duration: float | None = None, *, wait: bool = True) -> None:
        """Keeps the lock for at least `duration` seconds from now on, by default for the queue's lock duration."""
        await self._settle(to_settlement(Outcomes.OUTCOME_EXTEND, duration), wait)

    async def wait_for_lost_lock(self, timeout: float | None = None) -> bool:
        """Waits at most `timeout` seconds for `is_lock_lost`, and returns it."""
        return bool(await self._receiver.changed.wait_async(lambda: self.is_lock_lost or None, timeout))

    async def _settle(self, message: _proto.Settlement, wait: bool) -> None:
        with self._settling(message, wait) as settlement:
            if settlement is not None:
                await self._receiver.changed.wait_async(lambda: settlement.is_done or None, self._consumer._timeout)


class QueueConsumer(BaseQueueConsumer):
    """As `catamaran.QueueConsumer`, for `async for`."""

    def __aiter__(self) -> QueueConsumer:
        return self

    async def __anext__(self) -> QueueDelivery:
        delivery = await self.poll()
        if delivery is None:
            raise StopAsyncIteration
        return delivery

    async def poll(self, timeout: float | None = None) -> QueueDelivery | None:
        """The next delivery. None after `timeout` seconds, or after `close`. A canceled call takes none."""
        found = await self._receiver.changed.wait_async(self._next, timeout)
        return QueueDelivery(self, found) if isinstance(found, Held) else None

    async def close(self) -> None:
        """Releases the deliveries that were taken and not settled, returns the others, and waits for confirmations."""
        await _in_thread(self._close)

    async def __aenter__(self) -> QueueConsumer:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()


class QueueWorker(BaseQueueWorker):
    """As `catamaran.QueueWorker`. Each call of the handler is a task."""

    async def run(self, handler: Callable[[QueueDelivery], Awaitable[object]]) -> None:
        """Works until `stop`, and waits for the running handlers. A cancellation or an error cancels them instead."""
        running: set[asyncio.Task[None]] = set()
        async with QueueConsumer(**self._settings) as consumer:
            try:
                with self._draining(consumer):
                    while not self._is_stopped:
                        if len(running) == self._concurrency:
                            await asyncio.wait(running, timeout=TICK_SECONDS, return_when=asyncio.FIRST_COMPLETED)
                        elif (delivery := await consumer.poll(TICK_SECONDS)) and self._can_begin(delivery):
                            task = asyncio.create_task(self._handle(handler, delivery))
                            running.add(task)
                            task.add_done_callback(running.discard)
                await asyncio.gather(*running, return_exceptions=True)
            finally:
                for task in running:
                    task.cancel()
                await asyncio.gather(*running, return_exceptions=True)

    async def _handle(self, handler: Callable[[QueueDelivery], Awaitable[object]], delivery: QueueDelivery) -> None:
        try:
            await handler(delivery)
        except Exception as error:
            self._conclude(delivery, error)
        except asyncio.CancelledError as cancellation:  # it can come from something that the handler has awaited
            self._conclude(delivery, cancellation)
            raise
        else:
            self._conclude(delivery, None)


def _awaitable(
    method: Callable[Concatenate[blocking.Admin, P], T],
) -> Callable[Concatenate[Admin, P], Coroutine[Any, Any, T]]:
    @wraps(method)
    async def call(self: Admin, /, *arguments: P.args, **keywords: P.kwargs) -> T:
        return await asyncio.wrap_future(self._executor.submit(method, self._admin, *arguments, **keywords))

    return call


class Admin:
    """As `catamaran.Admin`. A call whose task is canceled might still make its change."""

    def __init__(
        self,
        bootstrap: Bootstrap,
        *,
        timeout: float = 30.0,
        security: Security | None = None,
        client_id: str = CLIENT_ID,
        options: Iterable[tuple[str, Any]] = (),
    ) -> None:
        self._admin = blocking.Admin(
            bootstrap, timeout=timeout, security=security, client_id=client_id, options=options
        )
        self._executor = ThreadPoolExecutor(ADMIN_CALLS_MAX, "catamaran-admin")

    call = _awaitable(blocking.Admin.call)
    create_topic = _awaitable(blocking.Admin.create_topic)
    delete_topic = _awaitable(blocking.Admin.delete_topic)
    add_partitions = _awaitable(blocking.Admin.add_partitions)
    list_topics = _awaitable(blocking.Admin.list_topics)
    describe_topic = _awaitable(blocking.Admin.describe_topic)
    list_groups = _awaitable(blocking.Admin.list_groups)
    describe_group = _awaitable(blocking.Admin.describe_group)
    list_transactions = _awaitable(blocking.Admin.list_transactions)
    describe_transaction = _awaitable(blocking.Admin.describe_transaction)
    abort_transaction = _awaitable(blocking.Admin.abort_transaction)
    create_queue = _awaitable(blocking.Admin.create_queue)
    list_queues = _awaitable(blocking.Admin.list_queues)
    describe_queue = _awaitable(blocking.Admin.describe_queue)
    delete_queue = _awaitable(blocking.Admin.delete_queue)
    reset_queue = _awaitable(blocking.Admin.reset_queue)
    redrive_queue = _awaitable(blocking.Admin.redrive_queue)
    create_user = _awaitable(blocking.Admin.create_user)
    update_user = _awaitable(blocking.Admin.update_user)
    delete_user = _awaitable(blocking.Admin.delete_user)
    list_users = _awaitable(blocking.Admin.list_users)
    create_acls = _awaitable(blocking.Admin.create_acls)
    delete_acls = _awaitable(blocking.Admin.delete_acls)
    list_acls = _awaitable(blocking.Admin.list_acls)
    update_quota = _awaitable(blocking.Admin.update_quota)
    list_quotas = _awaitable(blocking.Admin.list_quotas)

    async def close(self) -> None:
        self._executor.shutdown(wait=False)
        await _in_thread(self._admin.close)

    async def __aenter__(self) -> Admin:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()
