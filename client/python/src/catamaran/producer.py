"""Stores records."""

from __future__ import annotations

import threading
import time
from collections.abc import Iterable, Mapping
from concurrent.futures import Future
from concurrent.futures import TimeoutError as FutureTimeoutError
from types import TracebackType
from typing import Any, Optional, Union

from catamaran import _proto
from catamaran._batch import RecordMetadata, size_of
from catamaran._brokers import CLIENT_ID, Bootstrap, Brokers
from catamaran._forks import ForkCheck
from catamaran._sender import Sender, complete
from catamaran._session import Limits
from catamaran.errors import make_error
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
REQUEST_SECONDS_MAX = 10.0  # a broker that is silent for longer is left for another one


def to_bytes(value: object, name: str) -> bytes | None:
    if value is None or isinstance(value, bytes):
        return value
    if isinstance(value, str):
        return value.encode()
    if isinstance(value, (bytearray, memoryview)):
        return bytes(value)
    raise TypeError(f"{name} must be bytes, str or None, not {type(value).__name__}")


class Producer:
    """Sends records to topics, in order and without duplicates. Thread-safe.

    bootstrap: addresses of brokers, such as "localhost:7400" or a list of them. One that answers is enough.
    acks: "all" (in-sync replicas) or "leader".
    compression: how brokers compress the records: None, "gzip", "snappy", "lz4" or "zstd".
    linger: how many seconds a batch waits for more records while others are on their way.
    batch_bytes: the maximum size of a batch.
    buffer_bytes: the maximum size of all records without a result. `send` waits while the buffer is full.
    delivery_timeout: the longest time in seconds from `send` to the result of the record.
    security: TLS and the login. Default: neither.
    client_id: the name of this client for the brokers' quotas.
    options: more gRPC channel options.
    """

    def __init__(
        self,
        bootstrap: Bootstrap,
        *,
        acks: str = "all",
        compression: str | None = None,
        linger: float = 0.005,
        batch_bytes: int = 256 << 10,
        buffer_bytes: int = 32 << 20,
        delivery_timeout: float = 120.0,
        security: Security | None = None,
        client_id: str = CLIENT_ID,
        options: Iterable[tuple[str, Any]] = (),
    ) -> None:
        if acks not in _ACKS:
            raise ValueError(f'acks "{acks}" isn\'t valid: use "all" or "leader"')
        if compression not in _COMPRESSIONS:
            raise ValueError(f'compression "{compression}" isn\'t valid: use "gzip", "snappy", "lz4", "zstd" or None')
        if delivery_timeout <= 0:
            raise ValueError(f"delivery_timeout {delivery_timeout} isn't valid: use a number of seconds above 0")
        self._brokers = Brokers(bootstrap, options, security, client_id)
        self._acks = _ACKS[acks]
        self._compression = _COMPRESSIONS[compression]
        self._buffer_bytes = buffer_bytes
        self._limits = Limits(batch_bytes, linger, delivery_timeout)
        self._request_timeout = min(REQUEST_SECONDS_MAX, delivery_timeout / 4)
        self._lock = threading.Lock()
        self._space = threading.Condition(self._lock)
        self._senders: dict[str, Sender] = {}
        self._closing = threading.Event()
        self._watch = threading.Thread(target=self._watch_timeouts, name="catamaran-produce-timeouts", daemon=True)
        self._watch.start()
        self._fork = ForkCheck()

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
        if value.__class__ is not bytes:
            value = to_bytes(value, "value")
        if key is not None and key.__class__ is not bytes:
            key = to_bytes(key, "key")
        if headers:
            pairs = headers.items() if isinstance(headers, Mapping) else headers
            headers = [(str(name), to_bytes(content, "a header's value")) for name, content in pairs]
        size = size_of(key, value, headers)  # type: ignore[arg-type]
        self._fork.check()
        with self._lock:
            if self._limits.buffered_bytes + size > self._buffer_bytes:
                self._wait_for_space(size)
            if self._closing.is_set():
                raise RuntimeError("the producer is closed")
            sender = self._senders.get(topic)
            if sender is None:
                sender = self._start(topic)
            future, is_news = sender.session.add(
                time.monotonic(),
                key,
                value,
                headers,  # type: ignore[arg-type]
                partition,
                timestamp_ms,
                size,
            )
            if is_news:
                sender.wake()
        return future

    def flush(self, timeout: float | None = None) -> None:
        """Waits until every record that was sent before has its result. Raises TimeoutError after `timeout` seconds.

        Failed records raise nothing here: their futures have the errors, and the logger `catamaran` gets a warning.
        """
        deadline = None if timeout is None else time.monotonic() + timeout
        self._fork.check()
        pending = []
        with self._lock:
            for sender in self._senders.values():
                pending += sender.session.pending()
                sender.session.seal()
                sender.wake()
        for future in reversed(pending):  # the last one first: most others then have their results, too
            if not future.done():
                try:
                    future.exception(None if deadline is None else max(0, deadline - time.monotonic()))
                except FutureTimeoutError:  # another class before Python 3.11
                    raise TimeoutError(f"some records have no result after {timeout:g} s") from None

    def close(self, timeout: float | None = None) -> None:
        """Waits for the results as `flush` does, then ends the threads. Records that are left after `timeout` fail."""
        if self._closing.is_set():
            return
        try:
            self.flush(timeout)
        except TimeoutError:
            pass
        finally:
            self._stop()

    def __enter__(self) -> Producer:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.close()

    def _start(self, topic: str) -> Sender:
        settings = _proto.ProduceSessionRequest.Open(
            topic=topic,
            acks=self._acks,
            compression=self._compression,
            timeout_ms=max(1, int(self._request_timeout * 1000)),
        )
        sender = Sender(topic, self._brokers, self._limits, settings, self._space, self._lock)
        self._senders[topic] = sender
        return sender

    def _wait_for_space(self, size: int) -> None:
        """Needs the lock. A record that is larger than the buffer is accepted when the buffer is empty."""

        def has_space() -> bool:
            used = self._limits.buffered_bytes
            return used == 0 or used + size <= self._buffer_bytes or self._closing.is_set()

        is_callback = any(sender.thread is threading.current_thread() for sender in self._senders.values())
        for sender in self._senders.values():
            sender.session.seal()
            sender.wake()
        if not self._space.wait_for(has_space, 0 if is_callback else self._limits.delivery_timeout):
            raise make_error("OVERLOADED", f"The buffer of {self._buffer_bytes} bytes is full: the record wasn't sent.")

    def _watch_timeouts(self) -> None:
        pause = min(1.0, self._request_timeout / 10)
        while not self._closing.wait(pause):
            with self._lock:
                senders = list(self._senders.values())
            if senders:
                self._brokers.learn()
            for sender in senders:
                sender.watch(time.monotonic(), self._request_timeout * 1.5)

    def _stop(self) -> None:
        self._closing.set()
        with self._lock:
            self._space.notify_all()
            senders = dict(self._senders)
        for sender in senders.values():
            sender.close()
        for sender in senders.values():
            sender.thread.join(1.0)
        self._brokers.close()
        for topic, sender in senders.items():
            with self._lock:
                results = sender.session.give_up_all()
            complete(results, topic)
