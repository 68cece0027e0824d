"""The result of a record, and the failures that the program hasn't seen."""

from __future__ import annotations

import asyncio
import contextlib
import threading
from collections.abc import Callable, Generator
from concurrent.futures import Future
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, NamedTuple, Union

from catamaran.errors import CatamaranError, logger, make_error

KEPT_ERRORS_MAX = 1_000  # further records are counted with the last of these


class RecordMetadata(NamedTuple):
    """Where a record was stored.

    The offset is -1 if a retry found out that the record had been stored, but too long ago to know its offset.
    """

    topic: str
    partition: int
    offset: int


@dataclass
class _Failure:
    """Consecutive records with one error."""

    error: CatamaranError
    untaken: int = 0  # so many futures haven't given it to the program


class _Thread(threading.local):
    callbacks = 0  # so many are running on it


_lock = threading.Lock()  # for changes of any DeliveryFuture or Failures
_thread = _Thread()


class DeliveryFuture(Future[RecordMetadata]):
    """The result of a record, for threads and for `await`. It can't be canceled: the record might be on its way.

    To set up a Future takes longer than to send a record, and few futures are waited for. So this one gets the
    fields of its base class only when inherited code asks for one of them.
    """

    _outcome: RecordMetadata | CatamaranError | None = None
    _callbacks: tuple[Callable[[DeliveryFuture], object], ...] = ()  # until they have run
    _failure: _Failure | None = None  # until the program has taken the error
    _has_fields = False

    if not TYPE_CHECKING:
        __init__ = object.__init__

        def __getattr__(self, name):
            with _lock:
                if not self._has_fields:
                    plain = Future()
                    _set(plain, self._outcome)
                    vars(self).update(vars(plain), _has_fields=True)
            return object.__getattribute__(self, name)

    def cancel(self) -> bool:
        return False

    def cancelled(self) -> bool:
        return False

    def done(self) -> bool:
        return self._outcome is not None

    def result(self, timeout: float | None = None) -> RecordMetadata:
        outcome = self._outcome
        if isinstance(outcome, RecordMetadata):
            return outcome
        if (error := self.exception(timeout)) is not None:
            raise error.with_traceback(None)  # the records of a batch share it
        return self.result()

    def exception(self, timeout: float | None = None) -> BaseException | None:
        if self._outcome is None:
            super().exception(timeout)
        if isinstance(self._outcome, RecordMetadata):
            return None
        with _lock:
            if self._failure is not None:
                self._failure.untaken -= 1
                self._failure = None
        return self._outcome

    def add_done_callback(self, fn: Callable[[DeliveryFuture], object]) -> None:
        with _lock:
            if self._outcome is None:
                self._callbacks += (fn,)
                return
        _call(fn, self)

    def __await__(self) -> Generator[Any, None, RecordMetadata]:
        if self._outcome is None:
            with contextlib.suppress(CatamaranError):  # `result` raises it, and notes that it's taken
                yield from asyncio.wrap_future(self).__await__()
        return self.result()


Results = list[tuple[DeliveryFuture, Union[RecordMetadata, CatamaranError]]]


class Failures:
    """A producer's failed records whose errors the program has got neither from a future nor from `report`."""

    def __init__(self) -> None:
        self._kept: list[_Failure] = []  # in order, at most KEPT_ERRORS_MAX
        self._watched: list[DeliveryFuture] = []  # their callbacks might still take their errors

    def add(self, failed: list[tuple[DeliveryFuture, CatamaranError]]) -> None:
        """Before the futures get these results."""
        with _lock:
            kept = self._kept = [failure for failure in self._kept if failure.untaken]
            for future, error in failed:
                if not kept or (kept[-1].error is not error and len(kept) < KEPT_ERRORS_MAX):
                    kept.append(_Failure(error))
                kept[-1].untaken += 1
                future._failure = kept[-1]
            self._watched = [future for future in self._watched if not is_settled(future)]
            self._watched += [future for future, _ in failed]

    def unsettled(self) -> list[DeliveryFuture]:
        with _lock:
            return list(self._watched)

    def report(self) -> CatamaranError | None:
        """The first error, with the number of all failed records. Forgets them."""
        with _lock:
            kept, self._kept = [failure for failure in self._kept if failure.untaken], []
            count = sum(failure.untaken for failure in kept)
        if not kept:
            return None
        first = kept[0].error
        start = "1 record failed" if count == 1 else f"{count} records failed. The first error"
        metadata = {**first.metadata, "failed_records": str(count)}
        return make_error(first.reason, f"{start}: {first.message}", metadata, first.retry_delay)


def is_settled(future: DeliveryFuture) -> bool:
    """Whether it has its result, and no callback can still take its error."""
    return future._outcome is not None and (future._failure is None or not future._callbacks)


def is_in_callback() -> bool:
    return _thread.callbacks > 0


def set_results(results: Results) -> list[DeliveryFuture]:
    """Runs no code of users. Returns the futures to pass to `announce`."""
    watched = []
    with _lock:
        for future, outcome in results:
            future._outcome = outcome
            if future._has_fields:
                _set(future, outcome)
            if future._callbacks:
                watched.append(future)
    return watched


def announce(futures: list[DeliveryFuture]) -> None:
    """Runs the callbacks of users. Never called with a lock."""
    _thread.callbacks += 1
    try:
        for future in futures:
            for callback in future._callbacks:
                _call(callback, future)
    finally:
        _thread.callbacks -= 1
        for future in futures:
            future._callbacks = ()


def _set(future: Future[RecordMetadata], outcome: RecordMetadata | CatamaranError | None) -> None:
    if isinstance(outcome, RecordMetadata):
        future.set_result(outcome)
    elif outcome is not None:
        future.set_exception(outcome)


def _call(callback: Callable[[DeliveryFuture], object], future: DeliveryFuture) -> None:
    try:
        callback(future)
    except Exception:
        logger.exception("The callback of a record failed.")
