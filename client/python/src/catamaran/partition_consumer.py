"""Reads chosen partitions of a topic, without a consumer group."""

from __future__ import annotations

import threading
import time
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Mapping
from types import TracebackType
from typing import Any, TypeVar, Union

import grpc

from catamaran import _proto
from catamaran._brokers import CLIENT_ID, SILENCE_SECONDS_MAX, Backoff, Bootstrap, Brokers, Connection, call_seconds
from catamaran._columns import Columns
from catamaran._signal import Signal
from catamaran.errors import CatamaranError, in_partition, logger, make_error
from catamaran.records import Gap, Record, raise_gap, to_isolation
from catamaran.security import Security

Offset = Union[int, str]
T = TypeVar("T")

FETCH_RECORDS_MAX = 10_000
FETCH_BYTES_MAX = 1 << 20
FETCH_WAIT_MS = 2_000
_ANY_END = (1 << 63) - 1  # the error names the real one


class _Position:
    """Where a partition is read, and its request."""

    def __init__(self, partition: int, offset: Offset, brokers: Brokers) -> None:
        self.partition = partition
        self.is_start = isinstance(offset, str)  # the real offset isn't known yet
        self.next = offset if isinstance(offset, int) else _ANY_END if offset == "latest" else 0
        self.epoch: int | None = None  # of the last record before `next`
        self.has_answer = False
        self.end: int | None = None  # of what could be read, in the first response that knew it
        self.call: grpc.Future[Any] | None = None
        self.backoff = Backoff(brokers)
        self.limit = call_seconds(0)  # for an answer, after the broker's wait for records
        self.failing_since: float | None = None


class BasePartitionConsumer:
    """All of a partition consumer but its waits, which differ between threads and asyncio."""

    def __init__(
        self,
        bootstrap: Bootstrap,
        topic: str,
        offsets: Offset | Mapping[int, Offset] = "earliest",
        *,
        stop_at_end: bool = False,
        isolation: str = "read_committed",
        on_gap: Callable[[Gap], object] = raise_gap,
        timeout: float = 30.0,
        security: Security | None = None,
        client_id: str = CLIENT_ID,
        options: Iterable[tuple[str, Any]] = (),
    ) -> None:
        for offset in offsets.values() if isinstance(offsets, Mapping) else [offsets]:
            if isinstance(offset, str) and offset not in ("earliest", "latest"):
                raise ValueError(f'offset "{offset}" isn\'t valid: use a number, "earliest" or "latest"')
        self._topic = topic
        self._stop_at_end = stop_at_end
        self._isolation = to_isolation(isolation)
        self._on_gap = on_gap
        self._timeout = timeout
        self._brokers = Brokers(bootstrap, options, security, client_id)
        self._positions: dict[int, _Position] = {}
        self._reading: set[int] = set()  # the partitions that aren't at their end
        self._due: deque[_Position] = deque()  # for a request
        self._answered: deque[tuple[_Position, Connection, Any]] = deque()
        self._changed = Signal()
        self._records: Iterator[Record] = iter(())
        self._start_all_at = None if isinstance(offsets, Mapping) else offsets  # until the partitions are known
        if isinstance(offsets, Mapping):
            self._start(offsets)
        self._on_created()

    def position(self, partition: int) -> int:
        """The offset at which to continue later, behind the records that were fetched."""
        return self._positions[partition].next

    def _on_created(self) -> None:
        """The end of the constructor."""

    def _find_partitions(self) -> dict[int, Offset]:
        """It waits for a broker."""
        assert self._start_all_at is not None
        request, offset = _proto.GetTopicRequest(name=self._topic), self._start_all_at
        found = self._brokers.call("TopicService/GetTopic", request, _proto.GetTopicResponse, self._timeout).topic
        return {partition.partition: offset for partition in found.partitions}

    def _start(self, offsets: Mapping[int, Offset]) -> None:
        self._positions = {number: _Position(number, offset, self._brokers) for number, offset in offsets.items()}
        self._reading = set(offsets)
        self._due = deque(self._positions.values())
        self._start_all_at = None

    def _next(self) -> Record | bool | None:
        """An attempt to get a record. False: there are no more."""
        self._brokers.fork.check()
        while (record := next(self._records, None)) is None:
            if not self._reading:
                return False
            while self._due:
                self._fetch(self._due.popleft())
            if not self._answered:
                return None
            self._take(*self._answered.popleft())
        return record

    def _close(self) -> None:
        self._reading, self._records, self._start_all_at = set(), iter(()), None
        self._changed.notify()
        if not self._brokers.fork.is_forked:
            for position in self._positions.values():
                if position.call is not None:
                    position.call.cancel()
        self._brokers.close()

    def _fetch(self, position: _Position) -> None:
        request = _proto.FetchRequest(
            topic=self._topic,
            partition=position.partition,
            offset=position.next,
            max_records=FETCH_RECORDS_MAX,
            max_bytes=FETCH_BYTES_MAX,
            max_wait_ms=0 if position.is_start or (self._stop_at_end and not position.has_answer) else FETCH_WAIT_MS,
            isolation_level=self._isolation,
            last_read_epoch=position.epoch,
        )
        connection = self._brokers.connect()
        timeout = request.max_wait_ms / 1000 + position.limit
        position.call = self._brokers.start(connection, "ConsumerService/Fetch", request, _proto.FetchResponse, timeout)
        position.call.add_done_callback(lambda call: self._put(self._answered, (position, connection, call)))

    def _put(self, queue: deque[T], item: T) -> None:
        """From any thread."""
        queue.append(item)
        self._changed.notify()

    def _take(self, position: _Position, connection: Connection, call: Any) -> None:
        position.call = None
        try:
            response: _proto.FetchResponse = call.result()
        except grpc.RpcError as failure:
            self._fail(position, connection, failure)
            return
        encoded = response.SerializeToString()
        position.failing_since, position.limit = None, call_seconds(len(encoded))  # the next one might be as large
        position.backoff.reset()
        position.is_start, position.has_answer = False, True
        if response.HasField("next_offset_epoch"):
            position.epoch = response.next_offset_epoch
        elif response.next_offset != position.next:
            position.epoch = None
        position.next = response.next_offset
        is_committed = self._isolation == _proto.ISOLATION_LEVEL_READ_COMMITTED
        end = response.last_stable_offset if is_committed else response.high_watermark
        if position.end is None and end >= 0:
            position.end = end
        self._records = Columns(self._topic, position.partition, response, encoded).records
        if self._stop_at_end and position.end is not None and position.next >= position.end:
            self._reading.discard(position.partition)
        else:
            self._fetch(position)  # while the user processes these records

    def _fail(self, position: _Position, connection: Connection, failure: grpc.RpcError) -> None:
        error, cause = self._brokers.on_failure(connection, failure)
        pause = position.backoff.seconds(error)
        if pause and (error is None or error.retriable):
            timer = threading.Timer(pause, self._put, (self._due, position))
            timer.daemon = True
            timer.start()
        else:
            self._due.append(position)
        if error is not None and error.reason == "OFFSET_OUT_OF_RANGE" and self._resume(position, error):
            return
        if error is not None:
            error = in_partition(error, self._topic, position.partition)
            if not error.retriable:
                raise error
        elif failure.code() == grpc.StatusCode.DEADLINE_EXCEEDED:  # the link might be slow
            position.limit = min(2 * position.limit, SILENCE_SECONDS_MAX)
        logger.info("%s-%d: reading will be retried: %s", self._topic, position.partition, error or cause)
        now = time.monotonic()
        if position.failing_since is None:
            position.failing_since = now
        elif now - position.failing_since > self._timeout:
            for other in self._positions.values():  # one error for an outage, not one for each partition
                other.failing_since = None
            raise error or make_error(
                "DEADLINE_EXCEEDED", f"No broker answered for {self._timeout:g} s. Last error: {cause}"
            )

    def _resume(self, position: _Position, error: CatamaranError) -> bool:
        """Where the log can be read, if records before that are gone. Reports them, except at the start."""
        start = int(error.metadata.get("log_start", -1))
        end = int(error.metadata.get("log_end", -1))
        diverged = int(error.metadata.get("diverged_at", -1))
        before, cause = position.next, "deleted"
        if position.is_start:
            resumes_at = start if before == 0 or start > before else end
        elif diverged >= 0:
            resumes_at, cause = diverged, "lost"
        else:
            resumes_at = start if start > before else -1
        if resumes_at < 0:
            return False
        position.next = resumes_at
        position.epoch = int(error.metadata.get("diverged_epoch", -1)) if diverged >= 0 else None
        if not position.is_start:
            lost = abs(before - resumes_at)
            self._on_gap(Gap(self._topic, position.partition, cause, before, resumes_at, lost))
        return True


class PartitionConsumer(BasePartitionConsumer):
    """An iterator over the records of partitions, in order within each partition. One thread at a time can use it.

    bootstrap: addresses of brokers, such as "localhost:7400" or a list of them. One that answers is enough.
    offsets: where to start in each partition: an offset, "earliest" or "latest". A single value is for all partitions.
    stop_at_end: whether to end after the records that exist now. Otherwise the iterator waits for new records.
    isolation: "read_committed" waits for open transactions and skips aborted ones. "read_uncommitted" does neither.
    on_gap: called when records can't be read any more. Without it, `poll` raises OFFSET_OUT_OF_RANGE once.
    timeout: after how many seconds of failed requests for a partition an error is raised.
    security: TLS and the login. Default: neither.
    client_id: the name of this client for the brokers' quotas.
    options: more gRPC channel options.
    """

    def _on_created(self) -> None:
        if self._start_all_at is not None:
            try:
                self._start(self._find_partitions())
            except BaseException:
                self._close()
                raise

    def __iter__(self) -> Iterator[Record]:
        return self

    def __next__(self) -> Record:
        record = next(self._records, None) or self.poll()
        if record is None:
            raise StopIteration
        return record

    def poll(self, timeout: float | None = None) -> Record | None:
        """The next record. None after `timeout` seconds, at the end with `stop_at_end`, and after `close`.

        Raises a CatamaranError if a partition can't be read. The next call tries it again.
        """
        record = next(self._records, None)
        if record is not None:
            return record
        found = self._changed.wait(self._next, timeout)
        return found if isinstance(found, Record) else None

    def close(self) -> None:
        """Ends the requests."""
        self._close()

    def __enter__(self) -> PartitionConsumer:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.close()
