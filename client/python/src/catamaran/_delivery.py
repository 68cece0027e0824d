"""The result of a record."""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Callable, Generator
from concurrent.futures import Future
from typing import TYPE_CHECKING, Any, NamedTuple, Union

from catamaran.errors import CatamaranError, logger


class RecordMetadata(NamedTuple):
    """Where a record was stored.

    The offset is -1 if a retry found out that the record had been stored, but too long ago to know its offset.
    """

    topic: str
    partition: int
    offset: int


_lock = threading.Lock()  # for changes of any DeliveryFuture


class DeliveryFuture(Future[RecordMetadata]):
    """The result of a record, for threads and for `await`. It can't be canceled: the record might be on its way.

    To set up a Future takes longer than to send a record, and few futures are waited for. So this one gets the
    fields of its base class only when inherited code asks for one of them.
    """

    _outcome: RecordMetadata | CatamaranError | None = None
    _callbacks: tuple[Callable[[DeliveryFuture], object], ...] = ()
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
        if outcome is not None:
            raise outcome.with_traceback(None)  # the records of a batch share it
        return super().result(timeout)

    def exception(self, timeout: float | None = None) -> BaseException | None:
        outcome = self._outcome
        if outcome is None:
            return super().exception(timeout)
        return None if isinstance(outcome, RecordMetadata) else outcome

    def add_done_callback(self, fn: Callable[[DeliveryFuture], object]) -> None:
        with _lock:
            if self._outcome is None:
                self._callbacks += (fn,)
                return
        _call(fn, self)

    def __await__(self) -> Generator[Any, None, RecordMetadata]:
        if self._outcome is None:
            yield from asyncio.wrap_future(self).__await__()
        return self.result()


Results = list[tuple[DeliveryFuture, Union[RecordMetadata, CatamaranError]]]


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
    for future in futures:
        callbacks, future._callbacks = future._callbacks, ()
        for callback in callbacks:
            _call(callback, future)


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
