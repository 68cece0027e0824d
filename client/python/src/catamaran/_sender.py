"""Runs the session of one topic: a thread that opens streams, reads their answers, and resumes after failures."""

from __future__ import annotations

import threading
import time
from collections.abc import Iterator

import grpc

from catamaran import _proto
from catamaran._brokers import Backoff, Brokers, Call
from catamaran._session import Limits, Results, Session
from catamaran.errors import CatamaranError, logger


def complete(results: Results, topic: str) -> None:
    """Sets the results of futures. Never called with a lock: users' callbacks run here."""
    failed = None
    count = 0
    for future, result in results:
        if isinstance(result, CatamaranError):
            failed, count = result, count + 1
            future.set_exception(result)
        else:
            future.set_result(result)
    if failed is not None:
        logger.warning("%d records for %s failed: %s", count, topic, failed)


class Sender:
    """`lock` is the producer's, and protects the session. `space` is notified when records got their results."""

    def __init__(
        self,
        topic: str,
        brokers: Brokers,
        limits: Limits,
        settings: _proto.ProduceSessionRequest.Open,
        space: threading.Condition,
        lock: threading.Lock,
    ) -> None:
        self.session = Session(topic, limits)
        self._topic = topic
        self._brokers = brokers
        self._settings = settings
        self._lock = lock
        self._space = space
        self._changed = threading.Condition(lock)
        self._call: Call[_proto.ProduceSessionResponse] | None = None
        self._streams = 0  # so many have ended
        self._closed = False
        self.thread = threading.Thread(target=self._run, name=f"catamaran-produce-{topic}", daemon=True)
        self.thread.start()

    def wake(self) -> None:
        """There is something new to send. Needs the lock."""
        self._changed.notify_all()

    def close(self) -> None:
        with self._lock:
            self._closed = True
            self._changed.notify_all()
        self.cancel()

    def cancel(self) -> None:
        """Ends the stream, if there is one. The session is resumed at another broker."""
        call = self._call  # the sender's thread resets it at any time
        if call is not None:
            call.cancel()

    def watch(self, now: float, request_timeout: float) -> None:
        """Enforces the timeouts. The producer calls this regularly."""
        with self._lock:
            results, ends = self.session.expire(now)
            ends = ends or (self.session.has_records() and self.session.is_stuck(now, request_timeout))
            if results:
                self._space.notify_all()
        if ends:
            self.cancel()
        complete(results, self._topic)

    def _run(self) -> None:
        backoff = Backoff()
        while True:
            with self._lock:
                while not self._closed and not self.session.has_records():
                    self._changed.wait()
                if self._closed:
                    return
            has_progress, error = self._run_stream()
            if has_progress:
                backoff.reset()
            if has_progress and error is None:
                continue
            with self._lock:
                self._changed.wait_for(lambda: self._closed, backoff.seconds(error))

    def _run_stream(self) -> tuple[bool, CatamaranError | None]:
        """Returns whether the broker has answered a message, and the reason that it gave for the end."""
        channel = self._brokers.channel()
        first = _proto.ProduceSessionRequest(open=self._settings)
        with self._lock:
            resume = self.session.begin(time.monotonic())
            if resume is not None:
                first.open.resume.CopyFrom(resume)
        answers = 0
        error = None
        try:
            self._call = self._brokers.stream(
                channel,
                "ProducerService/ProduceSession",
                self._requests(first, self._streams),
                _proto.ProduceSessionRequest,
                _proto.ProduceSessionResponse,
            )
            for response in self._call:
                with self._lock:
                    results = self.session.on_response(response, time.monotonic())
                    self._changed.notify_all()
                    self._space.notify_all()
                answers += 1
                complete(results, self._topic)
        except grpc.RpcError as failure:
            error, trouble = self._brokers.on_failure(channel, failure)
            logger.info("The session for %s ended: %s", self._topic, trouble)
            if error is None:
                with self._lock:
                    self.session.trouble = trouble
        with self._lock:
            self._call = None
            self._streams += 1
            results = self.session.on_end(error, time.monotonic())
            self._changed.notify_all()
            self._space.notify_all()
        complete(results, self._topic)
        return answers > 1, error

    def _requests(self, first: _proto.ProduceSessionRequest, number: int) -> Iterator[_proto.ProduceSessionRequest]:
        """The messages of a stream. gRPC asks for the next one on a thread of its own."""
        yield first
        while True:
            with self._lock:
                while True:
                    if self._closed or self._streams != number:
                        return
                    request, wait = self.session.take(time.monotonic())
                    if request is not None:
                        break
                    self._changed.wait(wait)
            yield request
