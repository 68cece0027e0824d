"""The deliveries and settlements of a consumer behind QueueService.Receive, across its streams.

A core: no threads or sockets. Its owner holds a lock, passes the time, the events of the stream and the calls of the
user, and sends what `next_request` returns.

Invariants:
1. The user gets no delivery of a stream that has ended. Those are returned, so that they keep their attempts.
2. A settlement is sent until it has an answer that a retry can't change, or the ledger is over.
3. A stream's credit leaves out the unsettled deliveries of earlier streams, so the user's limit holds across streams.
4. A stream names those of them whose locks aren't known to be lost, so that its broker renews the locks.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from dataclasses import dataclass

from catamaran import _proto
from catamaran.errors import CatamaranError, from_message, is_final, logger, make_error

Request = _proto.ReceiveRequest
Outcomes = _proto.Settlement

SETTLEMENTS_MAX = 2_000  # in one message. With their reasons, they stay below 1 MiB


@dataclass(eq=False)
class Held:
    """A delivery. `last` is the settlement that ends it."""

    message: _proto.Delivery
    delivered_at: float = 0.0
    last: Settlement | None = None
    is_lock_lost: bool = False  # before it was settled

    def __str__(self) -> str:
        return f"offset {self.message.record.offset} of {self.message.topic}-{self.message.partition}"


@dataclass(eq=False)
class Settlement:
    """`error` is set before `is_done`."""

    held: Held
    message: _proto.Settlement
    is_awaited: bool = False  # else its failure is logged
    is_done: bool = False
    error: CatamaranError | None = None


class Ledger:
    def __init__(self, settings: Request.Open, now: Callable[[], float]) -> None:
        self.error: CatamaranError | None = None  # it stays
        self.is_draining = False  # the user takes no more deliveries
        self.is_closing = False
        self.is_over = False  # no more streams
        self._settings = settings
        self._now = now
        self._credit: int | None = None  # that this stream has. None: it isn't opened yet
        self._ready: deque[Held] = deque()
        self._taken: dict[Held, None] = {}  # and not settled, in their order
        self._inherited: set[Held] = set()  # those of them that came on earlier streams
        self._unsent: list[Settlement] = []
        self._sent: dict[int, list[Settlement]] = {}  # by the id of their message
        self._paused: list[Settlement] = []  # until `retry`
        self._last_id = 0

    @property
    def is_finished(self) -> bool:
        """Whether it's closing and needs no more answers. Then its stream is half-closed."""
        return self.is_closing and not (self._unsent or self._sent or self._paused)

    # ---- the stream ----

    def next_request(self) -> Request | None:
        credit = 0 if self.is_draining else self._settings.credit.records - len(self._inherited)
        if credit != self._credit:  # first, since a released record must not come back to a consumer that closes
            is_first, self._credit = self._credit is None, credit
            if not is_first:
                return Request(credit=Request.Credit(records=credit))
            request = Request(open=self._settings)
            request.open.credit.records, request.open.resumes = credit, True
            for held in self._taken:
                if not held.is_lock_lost:
                    age = self._now() - held.delivered_at
                    request.open.held.add(receipt=held.message.receipt, held_ms=round(age * 1000))
            return request
        if not self._unsent:
            return None
        self._last_id += 1
        sent = self._sent[self._last_id] = self._unsent[:SETTLEMENTS_MAX]
        del self._unsent[:SETTLEMENTS_MAX]
        sent.sort(key=lambda one: one is one.held.last)  # a repeated extension is invalid behind the last settlement
        return Request(settle=Request.Settle(settle_id=self._last_id, settlements=[one.message for one in sent]))

    def on_deliveries(self, deliveries: _proto.ReceiveResponse.Deliveries) -> None:
        if not self.is_finished:  # else the half-close returns them
            self._ready.extend(Held(one, self._now()) for one in deliveries.deliveries)
        if self.is_draining:
            self._return_ready()

    def on_settled(self, settled: _proto.ReceiveResponse.Settled) -> None:
        errors = {failure.index: from_message(failure.error) for failure in settled.failures}
        for index, settlement in enumerate(self._sent.pop(settled.settle_id, [])):
            error = errors.get(index)
            if error is not None and (error.retriable or error.reason == "OUTCOME_UNKNOWN"):
                self._paused.append(settlement)
            else:
                self._finish(settlement, error)

    def on_lost(self, lost: _proto.ReceiveResponse.Lost) -> None:
        receipts = set(lost.receipts)
        for held in (*self._taken, *self._ready):
            held.is_lock_lost |= held.message.receipt in receipts
        for held in self._ready:
            if held.is_lock_lost:  # the user doesn't get it, and its settlement frees the credit
                self._add(held, Outcomes(outcome=Outcomes.OUTCOME_RETURN))
        self._ready = deque(held for held in self._ready if not held.is_lock_lost)

    def retry(self) -> None:
        """Its owner calls this several times a second."""
        self._unsent += self._paused
        self._paused = []

    def on_end(self, error: CatamaranError | None) -> None:
        """The stream has ended. `error` is the reason that the broker gave for a failure."""
        self._unsent[:0] = [settlement for sent in self._sent.values() for settlement in sent]
        self._sent, self._credit, self._inherited = {}, None, set(self._taken)
        self._return_ready()
        if error is not None and is_final(error):
            self.error = error
            self.give_up(str(error))

    def give_up(self, cause: str) -> None:
        self.is_over = True
        self._ready.clear()
        for held in self._taken:
            held.is_lock_lost = True
        error = make_error("OUTCOME_UNKNOWN", f"No broker confirmed the settlement. Cause: {cause}")
        for settlements in (self._unsent, self._paused, *self._sent.values()):
            for settlement in settlements:
                self._finish(settlement, error)
            settlements.clear()

    def _finish(self, settlement: Settlement, error: CatamaranError | None) -> None:
        if error is not None and error.reason == "LOCK_LOST" and settlement.held in self._taken:
            settlement.held.is_lock_lost = True
        settlement.error, settlement.is_done = error, True
        if error is not None and not settlement.is_awaited and settlement.message.outcome != Outcomes.OUTCOME_RETURN:
            logger.warning("Queue %s: %s might be delivered again: %s", self._settings.queue, settlement.held, error)

    def _return_ready(self) -> None:
        while self._ready:
            self._add(self._ready.popleft(), Outcomes(outcome=Outcomes.OUTCOME_RETURN))

    def _add(self, held: Held, message: _proto.Settlement) -> Settlement:
        message.receipt = held.message.receipt
        settlement = Settlement(held, message)
        self._unsent.append(settlement)
        if message.outcome != Outcomes.OUTCOME_EXTEND:
            held.last = settlement
            self._taken.pop(held, None)
            self._inherited.discard(held)
        return settlement

    # ---- the user ----

    def take(self) -> Held | None:
        if self.error is not None and not self.is_closing:
            raise self.error.with_traceback(None)
        if not self._ready:
            return None
        held = self._ready.popleft()
        self._taken[held] = None
        return held

    def settle(self, held: Held, message: _proto.Settlement) -> Settlement:
        """For the same outcome again, it returns the first settlement."""
        if held.last is not None and held.last.message.outcome == message.outcome:
            return held.last
        if self.error is not None:
            raise self.error.with_traceback(None)
        if self.is_closing:
            raise RuntimeError("the client is closed")
        if held.last is not None:
            raise ValueError(f"the delivery of {held} is already settled")
        return self._add(held, message)

    def drain(self) -> None:
        """Asks for no more deliveries, and returns those that weren't taken."""
        self.is_draining = True
        self._return_ready()

    def close(self) -> None:
        self.drain()
        self.is_closing = True
        reason = "The consumer was closed before it had settled the record."
        for held in [] if self.is_over else list(self._taken):
            held.is_lock_lost = True
            self._add(held, Outcomes(outcome=Outcomes.OUTCOME_RELEASE, reason=reason))
