"""Runs a handler for each record of a queue."""

from __future__ import annotations

import contextlib
import inspect
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from typing import Any

from catamaran._brokers import CLIENT_ID, Bootstrap, parse
from catamaran._ledger import Outcomes
from catamaran._stream import TICK_SECONDS
from catamaran.errors import logger
from catamaran.queue_consumer import (
    UNSETTLED_MAX,
    BaseQueueConsumer,
    BaseQueueDelivery,
    QueueConsumer,
    QueueDelivery,
    to_settlement,
)
from catamaran.security import Security


class Reject(Exception):
    """A handler raises this for a record that no further attempt can process. Its text goes into the dead letter."""


class BaseQueueWorker:
    """All of a worker but the calls of its handler."""

    def __init__(
        self,
        bootstrap: Bootstrap,
        queue: str,
        *,
        concurrency: int = 1,
        topics: str | Iterable[str] = (),
        max_unsettled: int | None = None,
        processing_timeout: float = 300.0,
        timeout: float = 30.0,
        security: Security | None = None,
        client_id: str = CLIENT_ID,
        options: Iterable[tuple[str, Any]] = (),
    ) -> None:
        if not 1 <= concurrency <= UNSETTLED_MAX:
            raise ValueError(f"concurrency {concurrency} isn't valid: use 1 to {UNSETTLED_MAX}")
        self._concurrency = concurrency
        self._settings: dict[str, Any] = {
            "bootstrap": parse(bootstrap),
            "queue": queue,
            "topics": [topics] if isinstance(topics, str) else list(topics),
            "max_unsettled": concurrency if max_unsettled is None else max_unsettled,
            "processing_timeout": processing_timeout,
            "timeout": timeout,
            "security": security,
            "client_id": client_id,
            "options": list(options),
        }
        self._is_stopped = False

    def stop(self) -> None:
        """Makes `run` return after the running calls of the handler. Any thread or signal handler can call it.

        The records that no handler has begun go back to the queue, and keep their attempts.
        """
        self._is_stopped = True

    @staticmethod
    @contextlib.contextmanager
    def _draining(consumer: BaseQueueConsumer) -> Iterator[None]:
        """After the block, other workers get the records that no handler has begun."""
        try:
            yield
        finally:
            with consumer._receiver.locked() as core:
                core.drain()

    def _can_begin(self, delivery: BaseQueueDelivery) -> bool:
        """Returns the record to the queue if `stop` was called during the wait for it."""
        if not self._is_stopped:
            return True
        with delivery._receiver.locked() as core:
            core.drain()
            if not core.is_over:
                core.settle(delivery._held, to_settlement(Outcomes.OUTCOME_RETURN))
        return False

    def _conclude(self, delivery: BaseQueueDelivery, error: BaseException | None) -> None:
        """Settles a delivery after its handler, unless the handler has done that."""
        if error is None:
            message = to_settlement(Outcomes.OUTCOME_ACCEPT)
        elif isinstance(error, Reject):
            message = to_settlement(Outcomes.OUTCOME_REJECT, reason=str(error))
        else:
            message = to_settlement(Outcomes.OUTCOME_RELEASE, reason=f"{type(error).__name__}: {error}")
            queue = self._settings["queue"]
            logger.warning("Queue %s: the handler failed for %s.", queue, delivery._held, exc_info=error)
        with delivery._receiver.locked() as core:
            if delivery._held.last is None and not (core.is_over or core.is_closing):
                core.settle(delivery._held, message)


class QueueWorker(BaseQueueWorker):
    """Calls a handler for each record of a queue, and settles the record by the result.

    concurrency: how many calls of the handler run at once, each on a thread of its own.
    max_unsettled: default: `concurrency`.
    The other arguments are those of `QueueConsumer`.
    """

    def run(self, handler: Callable[[QueueDelivery], object]) -> None:
        """Works until `stop`, Ctrl-C or an error that no retry can fix, and then waits for the running handlers.

        If the handler returns, the record is accepted. If it raises `Reject`, the record is rejected. Any other
        exception is logged, and releases the record. A lost lock is logged, too.
        """
        running: set[Future[None]] = set()
        pool = ThreadPoolExecutor(self._concurrency, "catamaran-handler")
        with QueueConsumer(**self._settings) as consumer, pool, self._draining(consumer):
            while not self._is_stopped:
                is_busy = len(running) == self._concurrency
                done, running = wait(running, TICK_SECONDS if is_busy else 0, FIRST_COMPLETED)
                for call in done:
                    call.result()
                if not is_busy and (delivery := consumer.poll(TICK_SECONDS)) and self._can_begin(delivery):
                    running.add(pool.submit(self._handle, handler, delivery))

    def _handle(self, handler: Callable[[QueueDelivery], object], delivery: QueueDelivery) -> None:
        try:
            result = handler(delivery)
        except Exception as error:
            self._conclude(delivery, error)
            return
        if inspect.iscoroutine(result):  # its code hasn't run, so the record must not be accepted
            result.close()
            raise TypeError("the handler is an `async def`: use catamaran.aio.QueueWorker")
        self._conclude(delivery, None)
