"""Runs the session of one topic: a thread that opens streams, reads their answers, and resumes after failures."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Iterator

from catamaran import _proto
from catamaran._brokers import Brokers
from catamaran._delivery import Results, announce, set_results
from catamaran._session import Limits, Session
from catamaran._signal import Signal
from catamaran._stream import WARN_SECONDS, Streams, start_thread
from catamaran.errors import CatamaranError, logger


class Sender:
    """`lock` is the producer's, and protects the session. `completed` is notified when records got their results."""

    def __init__(
        self,
        brokers: Brokers,
        limits: Limits,
        settings: _proto.ProduceSessionRequest.Open,
        completed: Signal,
        lock: threading.Lock,
    ) -> None:
        self.session = Session(settings.topic, limits)
        self._brokers = brokers
        self._settings = settings
        self._lock = lock
        self._completed = completed
        self._changed = threading.Condition(lock)
        self._streams = Streams(brokers, "ProducerService/ProduceSession")
        self._ended = 0  # so many streams
        self._closed = False
        self._warn_at = time.monotonic()
        self.thread = start_thread(f"produce-{settings.topic}", self._run)

    def wake(self) -> None:
        """There is something new to send. Needs the lock."""
        self._changed.notify_all()

    def close(self) -> None:
        """Fails the records that are left."""
        with self._lock:
            self._closed = True
        self._step(self.session.give_up_all)
        self._streams.cancel()

    def tick(self, seconds: float, request_timeout: float) -> None:
        """Enforces the timeouts. The producer calls this regularly."""

        def expire() -> Results:
            now = time.monotonic()
            results, ends = self.session.expire(now)
            if ends or self.session.is_stuck(now, request_timeout):
                self._streams.cancel()
            return results

        self._streams.tick(seconds)
        self._step(expire)

    def _step(self, event: Callable[[], Results]) -> None:
        """Passes an event to the session, and completes futures."""
        with self._lock:
            results = event()
            watched = set_results(results)
            self._changed.notify_all()
        errors = [result for _, result in results if isinstance(result, CatamaranError)]
        if errors:
            logger.warning("%d records for %s failed: %s", len(errors), self._settings.topic, errors[-1])
        if results:
            self._completed.notify()
        announce(watched)

    def _run(self) -> None:
        while True:
            first = _proto.ProduceSessionRequest(open=self._settings)
            with self._lock:
                self._changed.wait_for(lambda: self._closed or self.session.has_records())
                if self._closed:
                    return
                resume = self.session.begin(time.monotonic())
                if resume is not None:
                    first.open.resume.CopyFrom(resume)
            pause = self._run_stream(first)
            with self._lock:
                self._changed.wait_for(lambda: self._closed, pause)

    def _run_stream(self, first: _proto.ProduceSessionRequest) -> float:
        """Returns the pause before the next one."""
        end = self._streams.run(self._requests(first, self._ended), self._on_response)
        logger.info("The session for %s ended: %s", self._settings.topic, end.cause)
        is_unreachable = self._brokers.is_unreachable()

        def on_end() -> Results:
            self._ended += 1
            if end.error is None:
                self.session.note_trouble(end.cause, is_unreachable)
            return self.session.on_end(end.error, time.monotonic())

        self._step(on_end)
        if end.pause and (end.error is None or end.error.retriable):
            self._warn_of_outage(end.cause)
        return end.pause

    def _warn_of_outage(self, cause: str) -> None:
        """All brokers were tried. The program would otherwise seem to hang until the delivery timeout."""
        with self._lock:
            is_waiting = self.session.has_records()
        if is_waiting and time.monotonic() >= self._warn_at:
            self._warn_at = time.monotonic() + WARN_SECONDS
            logger.warning("Records for %s can't be sent, and will be retried. Cause: %s", self._settings.topic, cause)

    def _on_response(self, encoded: bytes) -> None:
        response = _proto.ProduceSessionResponse.FromString(encoded)
        if response.message_id == -1:
            self._streams.silence.expect(response.alive_interval_ms)
        elif response.message_id >= 0:
            self._streams.on_progress()
        self._step(lambda: self.session.on_response(response, time.monotonic()))

    def _requests(self, first: _proto.ProduceSessionRequest, number: int) -> Iterator[bytes]:
        """The messages of a stream. gRPC asks for the next one on a thread of its own."""
        yield first.SerializeToString()
        while True:
            with self._lock:
                while True:
                    if self._ended != number:
                        return
                    batch, wait = self.session.take(time.monotonic())
                    if batch is not None:
                        break
                    self._changed.wait(wait)
                request = batch.request()
            yield request
