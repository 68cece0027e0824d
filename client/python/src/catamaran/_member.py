"""A member of a consumer group behind GroupService.Consume: a thread that reads the stream and reconnects."""

from __future__ import annotations

import queue
import threading
import time
from collections import deque
from typing import Optional

import grpc

from catamaran import _proto
from catamaran._brokers import Backoff, Brokers, Call
from catamaran.errors import REJECTED, CatamaranError, from_message, logger, make_error

LEAVE_SECONDS_MAX = 15.0  # the broker commits and leaves the group within 10 s
WARN_SECONDS = 60.0  # between two warnings with the same cause
TOPIC_SECONDS = 2.0  # a topic that was just created might not be known to every broker yet
_WAIT_SECONDS_MAX = 1.0  # on Windows, Ctrl-C doesn't end a longer wait
# The group has excluded the member: it joins again.
_JOIN_AGAIN_REASONS = {"UNKNOWN_MEMBER", "FENCED_MEMBER_EPOCH"}

Requests = queue.SimpleQueue[Optional[_proto.ConsumeRequest]]


class PendingCommit:
    """The partitions of a Commit, and its results when they are known."""

    def __init__(self, offsets: list[_proto.PartitionOffset]) -> None:
        self.partitions = {(offset.topic, offset.partition) for offset in offsets}
        self.errors: list[CatamaranError] | None = None


class Member:
    """Thread-safe. `streams` counts the streams that have ended: what came on an earlier one is outdated."""

    def __init__(self, brokers: Brokers, settings: _proto.ConsumeRequest.Open) -> None:
        self.streams = 0
        self.assignment: dict[str, list[int]] = {}
        self._brokers = brokers
        self._settings = settings
        self._changed = threading.Condition()
        self._responses: deque[_proto.ConsumeResponse] = deque()
        self._commits: list[PendingCommit] = []
        self._requests: Requests = queue.SimpleQueue()
        self._call: Call[_proto.ConsumeResponse] | None = None
        self._error: CatamaranError | None = None
        self._closing = False
        self._warned: dict[str, float] = {}  # when, by cause
        self._check_topics_at = time.monotonic() + TOPIC_SECONDS
        self._thread = threading.Thread(target=self._run, name=f"catamaran-consume-{settings.group}", daemon=True)
        self._thread.start()

    def next(self, timeout: float | None) -> tuple[int, _proto.ConsumeResponse] | None:
        """The next message to process, and the number of its stream. None: the time is over, or the member left."""
        deadline = None if timeout is None else time.monotonic() + timeout
        with self._changed:
            while True:
                self._brokers.learn()
                self._check_topics()
                if self._responses:
                    return self.streams, self._responses.popleft()
                if self._error is not None:
                    raise self._error
                remaining = _WAIT_SECONDS_MAX if deadline is None else deadline - time.monotonic()
                if self._closing or remaining <= 0:
                    return None
                self._changed.wait(min(remaining, _WAIT_SECONDS_MAX))

    def send(self, request: _proto.ConsumeRequest) -> None:
        self._requests.put(request)

    def commit(self, offsets: list[_proto.PartitionOffset]) -> PendingCommit:
        pending = PendingCommit(offsets)
        with self._changed:
            self._commits.append(pending)
            self._requests.put(_proto.ConsumeRequest(commit=_proto.ConsumeRequest.Commit(offsets=offsets)))
        return pending

    def wait_for(self, commit: PendingCommit, timeout: float) -> None:
        """Raises an error if an offset wasn't committed, or if that isn't known."""
        with self._changed:
            self._changed.wait_for(lambda: commit.errors is not None, timeout)
            if commit.errors is None:
                raise make_error("OUTCOME_UNKNOWN", f"No broker confirmed the commit within {timeout:g} s.")
            if commit.errors:
                raise commit.errors[0]

    def close(self, timeout: float = LEAVE_SECONDS_MAX) -> None:
        """Leaves the group, after the broker has committed what was acknowledged."""
        with self._changed:
            self._closing = True
            self._requests.put(None)
            self._changed.notify_all()
        self._thread.join(timeout)
        call = self._call  # the member's thread resets it at any time
        if call is not None:
            call.cancel()
        self._brokers.close()

    def _warn(self, cause: str, text: str) -> None:
        """Logs a warning, unless there was one with this cause a short time ago."""
        now = time.monotonic()
        if now - self._warned.get(cause, -WARN_SECONDS) >= WARN_SECONDS:
            self._warned[cause] = now
            logger.warning("Group %s: %s", self._settings.group, text)

    def _check_topics(self) -> None:
        """Warns of topics that don't exist: the broker just assigns nothing. Needs the lock."""
        now = time.monotonic()
        if now < self._check_topics_at or self._closing:
            return
        self._check_topics_at = now + TOPIC_SECONDS
        missing = {topic for topic in self._settings.topics if topic not in self.assignment}
        if not missing:
            return

        def on_answer(metadata: _proto.GetMetadataResponse) -> None:
            self._check_topics_at = time.monotonic() + WARN_SECONDS
            for topic in sorted(missing - {found.name for found in metadata.topics}):
                self._warn(topic, f"topic {topic} doesn't exist, or the user has no right on it. Waiting for it.")

        self._brokers.ask_metadata(_proto.GetMetadataRequest(topics=missing), on_answer)

    def _run(self) -> None:
        backoff = Backoff()
        while not self._closing:
            error = self._run_stream(backoff)
            with self._changed:
                self._end_stream()
                if self._closing:
                    return
                if error is not None and self._is_final(error):
                    self._error = error
                    self._changed.notify_all()
                    return
                self._changed.wait_for(lambda: self._closing, backoff.seconds(error))

    def _is_final(self, error: CatamaranError) -> bool:
        if error.reason in _JOIN_AGAIN_REASONS:
            return bool(self._settings.instance_id)  # another process with the same name replaced it
        return error.outcome == REJECTED and not error.retriable

    def _run_stream(self, backoff: Backoff) -> CatamaranError | None:
        """Returns the reason that the broker gave for the end."""
        requests = self._requests
        channel = self._brokers.channel()
        has_joined = False
        requests.put(_proto.ConsumeRequest(open=self._settings))
        try:
            self._call = self._brokers.stream(
                channel, "GroupService/Consume", iter(requests.get, None), _proto.ConsumeRequest, _proto.ConsumeResponse
            )
            for response in self._call:
                backoff.reset()
                has_joined = True
                self._take(response)
        except grpc.RpcError as failure:
            error, cause = self._brokers.on_failure(channel, failure)
            if not self._closing:
                if has_joined:
                    logger.info("The stream of a member of group %s ended: %s", self._settings.group, cause)
                elif error is None or not self._is_final(error):  # else it is raised
                    self._warn(error.reason if error else "", f"can't join, and will retry. Cause: {cause}")
            return error
        return None

    def _take(self, response: _proto.ConsumeResponse) -> None:
        with self._changed:
            if response.HasField("assignment"):
                partitions = response.assignment.partitions
                self.assignment = {topic.topic: list(topic.partitions) for topic in partitions}
            elif response.HasField("committed"):
                self._on_committed(response.committed)
            else:
                self._responses.append(response)
            self._changed.notify_all()

    def _on_committed(self, committed: _proto.ConsumeResponse.Committed) -> None:
        """The answer to a Commit, or the broker failed to commit what was acknowledged."""
        errors = [from_message(result.error) for result in committed.results if result.HasField("error")]
        partitions = {(result.topic, result.partition) for result in committed.results}
        for commit in self._commits:
            if commit.partitions == partitions:
                commit.errors = errors
                self._commits.remove(commit)
                break
        if errors:
            logger.warning("Group %s: some offsets weren't committed: %s", self._settings.group, errors[0])

    def _end_stream(self) -> None:
        """Records that wait here will come again, here or at another member. Needs the lock."""
        self._call = None
        self._requests.put(None)  # ends the thread of gRPC that waits for requests
        self._requests = queue.SimpleQueue()
        self._responses.clear()
        self.assignment = {}
        self.streams += 1
        for commit in self._commits:
            commit.errors = [make_error("OUTCOME_UNKNOWN", "The connection broke before the offsets were committed.")]
        self._commits.clear()
        self._changed.notify_all()
