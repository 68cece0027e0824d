"""Takes the records of a queue, and settles each one."""

from __future__ import annotations

import contextlib
import weakref
from collections.abc import Iterable, Iterator
from typing import Any

from catamaran import _proto
from catamaran._brokers import CLIENT_ID, Bootstrap, Brokers
from catamaran._ledger import Held, Outcomes, Settlement
from catamaran._receiver import Receiver
from catamaran.errors import make_error
from catamaran.security import Security

UNSETTLED_MAX = 10_000
DURATION_SECONDS_MAX = 12 * 3600
REASON_BYTES_MAX = 256


def _to_ms(name: str, seconds: float) -> int:
    if not 0 <= seconds <= DURATION_SECONDS_MAX:
        raise ValueError(f"{name} {seconds} isn't valid: use 0 to {DURATION_SECONDS_MAX} seconds")
    return round(seconds * 1000)


def to_settlement(outcome: int, seconds: float | None = None, reason: str = "") -> _proto.Settlement:
    name = "duration" if outcome == Outcomes.OUTCOME_EXTEND else "delay"
    return Outcomes(
        outcome=outcome,
        duration_ms=None if seconds is None else _to_ms(name, seconds),
        reason=reason.encode(errors="replace")[:REASON_BYTES_MAX].decode(errors="ignore"),
    )


class BaseQueueDelivery:
    """All of a delivery but its waits."""

    def __init__(self, consumer: BaseQueueConsumer, held: Held) -> None:
        self._consumer = consumer  # which closes when it's dropped
        self._receiver = consumer._receiver
        self._held = held
        record = held.message.record
        self.topic: str = held.message.topic
        self.partition: int = held.message.partition
        self.offset: int = record.offset
        self.timestamp_ms: int = record.timestamp_ms
        self.key: bytes | None = record.key if record.HasField("key") else None
        self.value: bytes | None = record.value if record.HasField("value") else None
        self.headers: tuple[tuple[str, bytes | None], ...] = tuple(
            (header.key, header.value if header.HasField("value") else None) for header in record.headers
        )
        self.delivery_count: int = held.message.delivery_count

    def __repr__(self) -> str:
        fields = ", ".join(f"{name}={value!r}" for name, value in vars(self).items() if not name.startswith("_"))
        return f"QueueDelivery({fields})"

    @property
    def is_lock_lost(self) -> bool:
        """Whether the lock has ended, or the consumer has, before the delivery was settled.

        Another worker can get the record, so work on it should stop. Settle the delivery anyway: it counts towards
        `max_unsettled` until then.
        """
        return self._held.is_lock_lost

    @contextlib.contextmanager
    def _settling(self, message: _proto.Settlement, wait: bool) -> Iterator[Settlement | None]:
        """Starts a settlement for the block to wait for, and raises its error afterwards."""
        with self._receiver.locked() as core:
            settlement = core.settle(self._held, message)
            settlement.is_awaited = wait
        if not wait:
            yield None
            return
        try:
            yield settlement
        finally:
            settlement.is_awaited = False
        if not settlement.is_done:
            text = f"No broker confirmed the settlement within {self._consumer._timeout:g} s. It's still being sent."
            raise make_error("OUTCOME_UNKNOWN", text)
        if settlement.error is not None:
            raise settlement.error.with_traceback(None)


class QueueDelivery(BaseQueueDelivery):
    """A record that is locked for this consumer. It has the fields of a `Record`, and `delivery_count`, from 1.

    Any thread can settle it. Each method waits until its settlement is stored, and raises LockLostError if the lock had
    ended: the record is then delivered again. With `wait=False`, it returns at once, and a failure is logged.
    """

    def accept(self, *, wait: bool = True) -> None:
        """Finishes the record."""
        self._settle(to_settlement(Outcomes.OUTCOME_ACCEPT), wait)

    def release(self, delay: float | None = None, reason: str = "", *, wait: bool = True) -> None:
        """Fails this attempt. The record comes again after `delay` seconds, by default after the queue's backoff.

        After its last attempt, the record is dead, and its dead letter has the reason.
        """
        self._settle(to_settlement(Outcomes.OUTCOME_RELEASE, delay, reason), wait)

    def reject(self, reason: str, *, wait: bool = True) -> None:
        """Makes the record dead at once. Its dead letter has the first 256 bytes of the reason."""
        self._settle(to_settlement(Outcomes.OUTCOME_REJECT, reason=reason), wait)

    def extend(self, duration: float | None = None, *, wait: bool = True) -> None:
        """Keeps the lock for at least `duration` seconds from now on, by default for the queue's lock duration."""
        self._settle(to_settlement(Outcomes.OUTCOME_EXTEND, duration), wait)

    def wait_for_lost_lock(self, timeout: float | None = None) -> bool:
        """Waits at most `timeout` seconds for `is_lock_lost`, and returns it."""
        return bool(self._receiver.changed.wait(lambda: self.is_lock_lost or None, timeout))

    def _settle(self, message: _proto.Settlement, wait: bool) -> None:
        with self._settling(message, wait) as settlement:
            if settlement is not None:
                self._receiver.changed.wait(lambda: settlement.is_done or None, self._consumer._timeout)


class BaseQueueConsumer:
    """All of a queue consumer but its waits, which differ between threads and asyncio."""

    def __init__(
        self,
        bootstrap: Bootstrap,
        queue: str,
        *,
        topics: str | Iterable[str] = (),
        max_unsettled: int = 1,
        processing_timeout: float = 300.0,
        timeout: float = 30.0,
        security: Security | None = None,
        client_id: str = CLIENT_ID,
        options: Iterable[tuple[str, Any]] = (),
    ) -> None:
        if not 1 <= max_unsettled <= UNSETTLED_MAX:
            raise ValueError(f"max_unsettled {max_unsettled} isn't valid: use 1 to {UNSETTLED_MAX}")
        settings = _proto.ReceiveRequest.Open(
            queue=queue,
            topics=[topics] if isinstance(topics, str) else topics,
            credit=_proto.ReceiveRequest.Credit(records=max_unsettled),
            processing_timeout_ms=max(1, _to_ms("processing_timeout", processing_timeout)),
        )
        self._timeout = timeout
        self._receiver = Receiver(Brokers(bootstrap, options, security, client_id), settings)
        # Also when the consumer is dropped or the program ends, so that records that weren't taken lose no attempt.
        self._close = weakref.finalize(self, self._receiver.close)

    def _next(self) -> Held | bool | None:
        """An attempt to get a delivery. False: the consumer is closed."""
        with self._receiver.locked() as core:
            return core.take() or (False if core.is_closing else None)


class QueueConsumer(BaseQueueConsumer):
    """An iterator over the deliveries of a queue. All consumers of a queue share its records. Thread-safe.

    Each delivery must be settled: while `max_unsettled` of them aren't, no other one comes.

    queue: its name. It must exist: see `Admin.create_queue`.
    topics: default: those of the queue.
    max_unsettled: how many records the broker locks for this consumer, with those that weren't taken yet.
    processing_timeout: for how many seconds the broker renews the lock of a record that it has sent.
    timeout: how many seconds a settlement waits for its confirmation.
    The other arguments are those of `Consumer`.
    """

    def __iter__(self) -> Iterator[QueueDelivery]:
        return self

    def __next__(self) -> QueueDelivery:
        delivery = self.poll()
        if delivery is None:
            raise StopIteration
        return delivery

    def poll(self, timeout: float | None = None) -> QueueDelivery | None:
        """The next delivery. None after `timeout` seconds, or when the consumer is closed.

        After a CatamaranError, such as UnknownQueueError, the consumer can't continue.
        """
        found = self._receiver.changed.wait(self._next, timeout)
        return QueueDelivery(self, found) if isinstance(found, Held) else None

    def close(self) -> None:
        """Releases the deliveries that were taken and not settled, returns the others, and waits for confirmations."""
        self._close()

    def __enter__(self) -> QueueConsumer:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
