"""Stores records."""

from __future__ import annotations

import contextlib
import threading
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from concurrent.futures import Future
from functools import partial
from types import TracebackType
from typing import Any, Optional, Union

from catamaran import _exit, _proto
from catamaran._batch import Headers, encode, size_of
from catamaran._brokers import CLIENT_ID, Bootstrap, Brokers
from catamaran._delivery import DeliveryFuture, Failures, RecordMetadata, is_in_callback, is_settled
from catamaran._sender import Sender
from catamaran._session import Limits
from catamaran._signal import Signal
from catamaran._stream import TICK_SECONDS, start_thread
from catamaran.errors import CatamaranError, make_error
from catamaran.security import Security

Bytes = Union[bytes, bytearray, memoryview, str]
HeadersArgument = Union[Mapping[str, Optional[Bytes]], Iterable[tuple[str, Optional[Bytes]]]]

_ACKS = {"all": _proto.ACKS_ALL, "leader": _proto.ACKS_LEADER}
_COMPRESSIONS = {
    None: _proto.COMPRESSION_UNSPECIFIED,
    "gzip": _proto.COMPRESSION_GZIP,
    "snappy": _proto.COMPRESSION_SNAPPY,
    "lz4": _proto.COMPRESSION_LZ4,
    "zstd": _proto.COMPRESSION_ZSTD,
}
REQUEST_SECONDS_MAX = 10.0  # then the broker gives up an attempt to store a batch
CALLBACK_SECONDS_MAX = 1.0  # how long `close` waits for callbacks that still run
# Of all topics together, since each stream takes two threads. The records for other leaders use the shared sessions.
LEADER_STREAMS_MAX = 64


def to_bytes(value: object, name: str) -> bytes | None:
    if value is None or isinstance(value, bytes):
        return value
    if isinstance(value, str):
        return value.encode()
    if isinstance(value, (bytearray, memoryview)):
        return bytes(value)
    raise TypeError(f"{name} must be bytes, str or None, not {type(value).__name__}")


def to_headers(headers: HeadersArgument) -> Headers:
    pairs = headers.items() if isinstance(headers, Mapping) else headers
    return [(str(name), to_bytes(content, "a header's value")) for name, content in pairs]


def to_compression(name: str | None) -> int:
    if name not in _COMPRESSIONS:
        raise ValueError(f'compression "{name}" isn\'t valid: use "gzip", "snappy", "lz4", "zstd" or None')
    return _COMPRESSIONS[name]


class _Waiter:
    """A thread that waits for space in the buffer."""

    def __init__(self, is_large: bool) -> None:
        self.is_large = is_large  # its record is above half of the buffer


class BaseProducer:
    """All of a producer but its waits, which differ between threads and asyncio."""

    def __init__(
        self,
        bootstrap: Bootstrap,
        *,
        acks: str = "all",
        compression: str | None = None,
        linger: float = 0.005,
        batch_bytes: int | None = None,
        buffer_bytes: int = 32 << 20,
        delivery_timeout: float = 120.0,
        write_to_leaders: bool = True,
        security: Security | None = None,
        client_id: str = CLIENT_ID,
        options: Iterable[tuple[str, Any]] = (),
    ) -> None:
        if acks not in _ACKS:
            raise ValueError(f'acks "{acks}" isn\'t valid: use "all" or "leader"')
        self._compression = to_compression(compression)
        if delivery_timeout <= 0:
            raise ValueError(f"delivery_timeout {delivery_timeout} isn't valid: use a number of seconds above 0")
        self._brokers = Brokers(bootstrap, options, security, client_id)
        self._acks = _ACKS[acks]
        self._buffer_bytes = buffer_bytes
        self._limits = Limits(batch_bytes, linger, delivery_timeout, LEADER_STREAMS_MAX if write_to_leaders else 0)
        self._request_timeout = min(REQUEST_SECONDS_MAX, delivery_timeout / 4)
        self._lock = threading.Lock()
        self._completed = Signal()
        self._failures = Failures()
        self._senders: dict[str, Sender] = {}
        self._waiters: list[_Waiter] = []  # in the order of their arrival
        self._is_closed = False
        self._fork = self._brokers.fork
        self._stopped = threading.Event()
        self._watch = start_thread("produce-timeouts", self._watch_timeouts)
        _exit.close_at_end(self._close)

    def _offer(
        self,
        topic: str,
        value: Any,
        key: Any,
        headers: Headers,
        partition: int | None,
        timestamp_ms: int | None,
        waiter: _Waiter | None = None,
        can_pass: bool = False,
    ) -> DeliveryFuture | None:
        """None if the buffer is full, or if it isn't the record's turn and it can't pass.

        While at most half of the buffer is used, it has space for a record of any size. So a stalled partition with a
        few records keeps none out, and the limit is exceeded by only one record.
        """
        if value.__class__ is not bytes:
            value = to_bytes(value, "value")
        if key is not None and key.__class__ is not bytes:
            key = to_bytes(key, "key")
        size = size_of(key, value, headers)
        pieces = encode(key, value, headers, timestamp_ms)
        if self._fork.is_forked:
            self._fork.check()
        with self._lock:
            if self._is_closed:
                raise RuntimeError("the producer is closed")
            used = self._limits.buffered_bytes
            if used + size > self._buffer_bytes and used > self._buffer_bytes // 2:
                return None
            if self._waiters and not can_pass and not self._is_due(waiter, size):
                return None
            sender = self._senders.get(topic) or self._start(topic)
            future, is_news = sender.router.add(time.monotonic(), pieces, size, key, partition)
            if is_news:
                sender.wake()
        return future

    def _is_large(self, size: int) -> bool:
        return size > self._buffer_bytes // 2

    def _is_due(self, waiter: _Waiter | None, size: int) -> bool:
        """Only a small record passes, and only small ones. Otherwise a series of one kind could keep the other out."""
        earlier = self._waiters[: self._waiters.index(waiter)] if waiter else self._waiters
        return not earlier if self._is_large(size) else not any(one.is_large for one in earlier)

    def _overloaded(self) -> CatamaranError:
        return make_error("OVERLOADED", f"The buffer of {self._buffer_bytes} bytes is full: the record wasn't sent.")

    def _start_flush(self) -> Callable[[], bool | None]:
        """Returns an attempt that succeeds when all records so far have their results.

        It also waits for the callbacks of failed records, which can take their errors. A callback can't wait for those.
        """
        self._fork.check()
        is_over = DeliveryFuture.done if is_in_callback() else is_settled
        with self._lock:
            pending = self._failures.unsettled()
            for sender in self._senders.values():
                pending += sender.router.pending()
                sender.router.seal()
                sender.wake()

        def attempt() -> bool | None:
            while pending and is_over(pending[-1]):
                pending.pop()
            return None if pending else True

        return attempt

    def _start(self, topic: str) -> Sender:
        settings = _proto.ProduceSessionRequest.Open(
            topic=topic,
            acks=self._acks,
            compression=self._compression,
            timeout_ms=max(1, int(self._request_timeout * 1000)),
            notices=True,
            unordered=True,
            report_layout=True,
        )
        sender = Sender(self._brokers, self._limits, settings, self._completed, self._failures, self._lock)
        self._senders[topic] = sender
        return sender

    def _watch_timeouts(self) -> None:
        pause = min(TICK_SECONDS, self._request_timeout / 10)
        while not self._stopped.wait(pause):
            with self._lock:
                senders = list(self._senders.values())
            if senders:
                self._brokers.learn()
            for sender in senders:
                sender.tick(pause, self._request_timeout * 1.5)

    def _raise_failures(self) -> None:
        if self._is_closed:
            _exit.closers.discard(self._close)  # only now: after an interrupted `close`, the program's end reports
        if (error := self._failures.report()) is not None:
            _exit.fail_if_ending()
            raise error

    def _close(self, timeout: float | None = None) -> None:
        """It blocks."""
        if self._fork.is_forked:
            return
        try:
            self._completed.wait(self._start_flush(), timeout)
        except BaseException:
            _exit.fail_if_ending()
            raise
        finally:
            self._stop()
        self._raise_failures()

    def _stop(self) -> None:
        """Fails the records that are left, and waits a moment for their callbacks."""
        with self._lock:
            self._is_closed = True
            senders = list(self._senders.values())
        self._completed.notify()
        for sender in senders:
            sender.close()
        # To close or free a channel hangs if a call didn't get its thread. The running watch keeps the channels alive.
        if _exit.STARTS_THREADS or not _exit.is_ending():
            self._stopped.set()
            self._brokers.close()
        deadline = time.monotonic() + CALLBACK_SECONDS_MAX
        for thread in self._threads():
            if thread is not threading.current_thread():
                thread.join(max(0, deadline - time.monotonic()))

    def _threads(self) -> list[threading.Thread]:
        """Those that read answers, and run callbacks."""
        with self._lock:
            return [thread for sender in self._senders.values() for thread in sender.threads()]


class Producer(BaseProducer):
    """Sends records to topics, in order and without duplicates. Thread-safe.

    The end of the program closes it. If that reports failed records, the program's exit code is 120.

    bootstrap: addresses of brokers, such as "localhost:7400" or a list of them. One that answers is enough.
    acks: "all" (in-sync replicas) or "leader".
    compression: how brokers compress the records: None, "gzip", "snappy", "lz4" or "zstd".
    linger: how many seconds a batch waits for more records while others are on their way.
    batch_bytes: the maximum size of a batch. Default: the topic's limit, at most 4 MiB.
    buffer_bytes: the maximum size of all records without a result. `send` waits while the buffer is full.
    delivery_timeout: the longest time in seconds from `send` to the result of the record.
    write_to_leaders: False sends all records of a topic through one broker, which forwards them.
    security: TLS and the login. Default: neither.
    client_id: the name of this client for the brokers' quotas.
    options: more gRPC channel options.
    """

    def send(
        self,
        topic: str,
        value: Bytes | None,
        *,
        key: Bytes | None = None,
        headers: HeadersArgument = (),
        partition: int | None = None,
        timestamp_ms: int | None = None,
    ) -> Future[RecordMetadata]:
        """Sends a record without waiting for its result.

        Records with the same key go to the same partition. `partition` overrides this. The value None is a tombstone
        on a compacted topic. The future has the record's partition and offset, or raises a CatamaranError.
        """
        pairs = to_headers(headers) if headers else ()
        future = self._offer(topic, value, key, pairs, partition, timestamp_ms)
        if future is None:
            value, key = to_bytes(value, "value"), to_bytes(key, "key")  # once, not for each attempt
            is_callback = threading.current_thread() in [self._watch, *self._threads()]  # then no space can become free
            with self._in_turn(size_of(key, value, pairs)) as waiter:
                offer = partial(self._offer, topic, value, key, pairs, partition, timestamp_ms, waiter, is_callback)
                future = self._completed.wait(offer, 0 if is_callback else self._limits.delivery_timeout)
            if future is None:
                raise self._overloaded()
        return future

    @contextlib.contextmanager
    def _in_turn(self, size: int) -> Iterator[_Waiter]:
        waiter = _Waiter(self._is_large(size))
        with self._lock:
            self._waiters.append(waiter)
        try:
            yield waiter
        finally:
            with self._lock:
                self._waiters.remove(waiter)
                is_news = self._waiters and (waiter.is_large or self._waiters[0].is_large)
            if is_news:
                self._completed.notify()

    def flush(self, timeout: float | None = None) -> None:
        """Waits until every record that was sent before has its result. Raises TimeoutError after `timeout` seconds.

        Raises a CatamaranError if records have failed whose errors the program hasn't got from their futures or an
        earlier call. It's the first of these errors, and its metadata `failed_records` is their number.
        """
        if not self._completed.wait(self._start_flush(), timeout):
            raise TimeoutError(f"some records have no result after {timeout:g} s")
        self._raise_failures()

    def close(self, timeout: float | None = None) -> None:
        """Waits and raises as `flush` does, and ends the threads. Records that are left after `timeout` fail."""
        self._close(timeout)

    def __enter__(self) -> Producer:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.close()
