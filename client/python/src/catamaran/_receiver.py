"""Runs a queue consumer's ledger: one thread opens its streams and reads them, and another one watches the time."""

from __future__ import annotations

import contextlib
import threading
import time
from collections.abc import Iterator

from catamaran import _proto
from catamaran._brokers import Brokers
from catamaran._ledger import Ledger
from catamaran._signal import Signal
from catamaran._stream import TICK_SECONDS, WARN_SECONDS, End, Streams, start_thread
from catamaran.errors import from_message, logger, make_error

CLOSE_SECONDS_MAX = 15.0  # the broker answers a settlement within 10 s
SILENT_INTERVALS = 3  # fewer than on other streams, since they are longer


class Receiver:
    """Thread-safe. `changed` is notified when the user might get a delivery, a confirmation or bad news."""

    def __init__(self, brokers: Brokers, settings: _proto.ReceiveRequest.Open) -> None:
        self.changed = Signal()
        self._core = Ledger(settings, time.monotonic)
        self._brokers = brokers
        self._queue = settings.queue
        self._lock = threading.Condition()
        self._streams = Streams(brokers, "QueueService/Receive")
        self._ended = 0  # counts the streams
        self._stopped = threading.Event()
        self._warned: dict[str, float] = {}  # when, by cause
        self._thread = start_thread(f"receive-{self._queue}", self._run)
        start_thread(f"receive-{self._queue}-timeouts", self._watch)

    @contextlib.contextmanager
    def locked(self) -> Iterator[Ledger]:
        """The core. Afterwards, its requests are sent."""
        self._brokers.fork.check()
        with self._lock:
            yield self._core
            self._lock.notify_all()

    def close(self) -> None:
        if self._brokers.fork.is_forked:
            return
        with self.locked() as core:
            core.close()
        self.changed.notify()
        if threading.current_thread() is not self._thread:  # the garbage collector runs on any thread
            self._thread.join(CLOSE_SECONDS_MAX)
        with self.locked() as core:
            core.give_up("the consumer was closed.")
        self.changed.notify()
        self._streams.cancel()
        self._brokers.close()

    def _run(self) -> None:
        core = self._core
        try:
            while not core.is_over and not core.is_finished:
                end = self._run_stream()
                with self._lock:
                    if end.pause and core.is_closing:
                        core.give_up(end.cause)
                    elif end.pause and not core.is_over:
                        text = f"no broker serves this consumer, which will retry. Cause: {end.cause}"
                        self._warn(end.error.reason if end.error else "", text)
                    self._lock.wait_for(lambda: core.is_closing or core.is_over, end.pause)
        except Exception as bug:  # else the user would wait forever
            with self._lock:
                core.error = make_error("INTERNAL", f"The consumer's thread has failed: {bug!r}")
                core.give_up(repr(bug))
            raise
        finally:
            self._stopped.set()
            self.changed.notify()

    def _run_stream(self) -> End:
        end = self._streams.run(self._requests(self._ended), self._on_response)
        with self.locked() as core:
            self._ended += 1
            core.on_end(end.error)
        if end.cause:
            logger.info("The stream of a consumer of queue %s ended: %s", self._queue, end.cause)
        return end

    def _requests(self, stream: int) -> Iterator[bytes]:
        """gRPC asks for the next message when it has sent the last one, so the settlements that wait share it."""
        while True:
            with self._lock:
                while stream == self._ended and (request := self._core.next_request()) is None:
                    if self._core.is_finished:
                        return
                    self._lock.wait()
                if stream != self._ended:
                    return
            assert request is not None
            yield request.SerializeToString()

    def _on_response(self, encoded: bytes) -> None:
        response = _proto.ReceiveResponse.FromString(encoded)
        kind = response.WhichOneof("kind")
        if kind == "alive":
            self._streams.silence.expect(response.alive.interval_ms, SILENT_INTERVALS)
            if response.alive.HasField("delay"):
                delay = from_message(response.alive.delay)
                self._warn(delay.reason, f"some partitions deliver nothing at present. Cause: {delay}")
        elif kind == "deleted":
            text = "Queue %s: up to %d records of %s-%d below offset %d were deleted before they were finished."
            gone = response.deleted
            logger.warning(text, self._queue, gone.records, gone.topic, gone.partition, gone.before_offset)
        elif kind in ("deliveries", "settled", "lost"):
            self._streams.on_progress()
            with self.locked() as core:
                if kind == "settled":
                    core.on_settled(response.settled)
                elif kind == "lost":
                    core.on_lost(response.lost)
                else:
                    core.on_deliveries(response.deliveries)
            self.changed.notify()

    def _watch(self) -> None:
        while not self._stopped.wait(TICK_SECONDS):
            self._streams.tick(TICK_SECONDS)
            self._brokers.learn()
            with self.locked() as core:
                core.retry()

    def _warn(self, cause: str, text: str) -> None:
        """Logs a warning, unless there was one with this cause a short time ago."""
        now = time.monotonic()
        if now - self._warned.get(cause, -WARN_SECONDS) >= WARN_SECONDS:
            self._warned[cause] = now
            logger.warning("Queue %s: %s", self._queue, text)
