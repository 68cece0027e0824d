"""Streams to one broker after another, and the limit for a broker's silence."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

import grpc

from catamaran import _proto
from catamaran._brokers import SILENCE_SECONDS, SILENCE_SECONDS_MAX, Backoff, Brokers, Call, Connection
from catamaran.errors import CatamaranError, logger
from catamaran.security import NO_TOKEN

TICK_SECONDS = 0.25
SILENT_INTERVALS = 5  # so many signs of life can be missing
EXCUSED_SECONDS_MAX = 60.0  # for one response, while its broker answers other calls
STEADY_SECONDS = 1.0  # after a stream that lasted this long, the next one starts without a pause
STAY_SECONDS = 10.0  # the longest series of failed streams at a broker that doesn't ask the client to leave
WARN_SECONDS = 60.0  # between two warnings with the same cause


class Silence:
    """How long a broker has been silent. A core: no threads or clock.

    It counts ticks, since this process runs none while it stands still.

    No sign of life can pass a large response, and gRPC shows nothing of a response before its last byte. So once a
    stream has fallen silent, later ones *probe*: an answer to another call on their connection excuses the silence.
    """

    def __init__(self) -> None:
        self.factor = 1  # doubles while no stream gets anything done, so that a slow link makes progress
        self.seconds = 0.0
        self._limit: float | None = None
        self._has_opened = False
        self.excused = 0.0  # seconds since the last response, beside `seconds`
        self._probes = False
        self._is_probing = False

    def begin(self) -> None:
        self.hear()
        self._limit, self._has_opened = SILENCE_SECONDS, False

    def hear(self) -> None:
        """A response has arrived."""
        self.seconds, self.excused, self._is_probing = 0.0, 0.0, False

    def starts_probe(self) -> bool:
        """Whether the owner can probe now. If the broker answers, it calls `excuse`."""
        is_due = self._has_opened and self._limit is not None and self.seconds >= self._limit / 2
        if not self._probes or not is_due or self._is_probing or self.excused >= EXCUSED_SECONDS_MAX:
            return False
        self._is_probing = True
        return True

    def excuse(self) -> None:
        if self._is_probing:
            self.seconds, self.excused, self._is_probing = 0.0, self.excused + self.seconds, False

    def expect(self, interval_ms: int, intervals: int = SILENT_INTERVALS) -> None:
        """The broker has answered, and has promised a sign of life so often. 0: an older one, which sends none."""
        self._has_opened = True
        limit = intervals * interval_ms / 1000
        self._limit = max(limit, min(limit * self.factor, SILENCE_SECONDS_MAX)) or None

    def tick(self, seconds: float) -> bool:
        """Returns True when the limit is reached, once."""
        self.seconds += seconds
        if self._limit is None or self.seconds <= self._limit:
            return False
        if self._has_opened and self._limit < SILENCE_SECONDS_MAX:
            self.factor *= 2
        self._probes = self._probes or self._has_opened
        self._limit = None
        return True


class Stay:
    """Whether the broker is kept after a failed stream. A core: no threads or clock.

    A broker that reports the failure of a leader works, while the next address might be silent. So it's tried again,
    but not for ever: it might be the only one that can't reach that leader.
    """

    def __init__(self) -> None:
        self.is_allowed = False  # the broker ends the current stream without asking for another broker
        self._until: float | None = None

    def decide(self, has_worked: bool, now: float) -> bool:
        """Follows each stream. After one that has worked, a new series begins."""
        until = now + STAY_SECONDS if has_worked or self._until is None else self._until
        self._until = until if self.is_allowed and now < until else None
        self.is_allowed = False
        return self._until is not None


class End(NamedTuple):
    """How a stream ended."""

    error: CatamaranError | None  # the reason that the broker gave
    cause: str  # for people. Empty if the broker has ended the stream without an error
    pause: float  # until the next stream. 0 until all brokers were tried

    def describe(self) -> str:
        return self.cause or "the broker reported no error"


class Streams:
    """One thread calls `run` again and again. Any other can call `tick` and `cancel`."""

    def __init__(self, brokers: Brokers, method: str, brings_records: bool = False) -> None:
        self.silence = Silence()
        self.stay = Stay()
        self._brokers = brokers
        self._method = method
        self._brings_records = brings_records  # so a response can be large
        self._backoff = Backoff(brokers)
        self._connection: Connection | None = None  # of `_call`
        self._call: Call | None = None
        self._is_reading = False  # else the client is busy, for example with the callbacks of a user
        self._has_progress = False  # on the current stream

    def run(
        self,
        requests: Iterator[bytes],
        on_response: Callable[[bytes], None],
        address: str | None = None,
        cluster_id: str = "",
    ) -> End:
        """Opens a stream and reads it to its end. `requests` must not end before that, except to half-close it.

        `address` and `cluster_id` are as in `Brokers.connect`.
        """
        started = time.monotonic()
        error, cause, failure = None, "", None
        self._has_progress = False
        self.silence.begin()
        try:
            connection = self._connection = self._brokers.connect(address, cluster_id)
            call = self._call = self._brokers.stream(connection, self._method, requests)
        except (RuntimeError, ValueError):
            if self._brokers.is_closed:
                return End(None, "the client is closed", 0)
            raise
        try:
            self._is_reading = True
            for response in call:
                self._is_reading = False
                self.silence.hear()
                on_response(response)
                self._is_reading = True
        except grpc.RpcError as status:
            failure = status.with_traceback(None)  # which would refer to this frame
        finally:
            self._call, self._connection, self._is_reading = None, None, False
            call.cancel()
        is_steady = time.monotonic() - started > STEADY_SECONDS
        stays = self.stay.decide(is_steady and self._has_progress, time.monotonic())
        if failure is not None:
            error, cause = self._brokers.on_failure(connection, failure, self._method, stays)
        if is_steady and NO_TOKEN not in cause:  # a callback can fail slowly
            self._backoff.reset()
        return End(error, cause, self._backoff.seconds(error))

    def on_progress(self) -> None:
        """Records or answers have arrived."""
        self._has_progress = True
        self.silence.factor = 1
        self._backoff.reset()

    def tick(self, seconds: float) -> None:
        silence = self.silence
        if not self._is_reading:
            return
        if silence.tick(seconds):
            if silence.excused >= EXCUSED_SECONDS_MAX:
                text = "%s has had no response for %d s, and is retried. The link might be too slow for a large record."
                logger.warning(text, self._method, silence.excused + silence.seconds)
            self.cancel()
        elif self._brings_records and silence.starts_probe():
            self._brokers.ask_metadata(_proto.GetMetadataRequest(), lambda _: silence.excuse(), self._connection)

    def cancel(self) -> None:
        """Ends the stream, if there is one. The next one goes to another broker, unless it has an address."""
        call = self._call
        if call is not None:
            call.cancel()


def start_thread(name: str, target: Callable[[], object]) -> threading.Thread:
    thread = threading.Thread(target=target, name=f"catamaran-{name}", daemon=True)
    thread.start()
    return thread
