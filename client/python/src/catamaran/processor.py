"""The loop of read, process and write, whose output is stored exactly once."""

from __future__ import annotations

import contextlib
import random
import secrets
import time
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from typing import Any

from catamaran._brokers import CLIENT_ID, RETRY_SECONDS_MAX, RETRY_SECONDS_MIN, Bootstrap, parse
from catamaran._membership import Bunch
from catamaran._patience import LIMIT_SECONDS_DEFAULT, check_limit
from catamaran._stream import TICK_SECONDS
from catamaran.consumer import BaseConsumer
from catamaran.errors import CatamaranError, logger
from catamaran.records import Gap, Record, raise_gap
from catamaran.security import Security
from catamaran.writer import Processed, Progress, Write, Writer

NAME_BYTES_MAX = 249
# After these, the group's committed offsets show what is left to do.
_RESTART_REASONS = {"VERSION_MISMATCH", "FENCED_MEMBER_EPOCH", "UNKNOWN_MEMBER", "OUTCOME_UNKNOWN"}


class _Reader(BaseConsumer):
    """A consumer whose records count as processed only after `confirm`."""

    # Transactions fence a former member, so a killed process needn't keep its partitions for the session timeout.
    _RESUME_TIMEOUT_MS = 1_000

    def take(self, timeout: float) -> Bunch | None:
        return self._member.changed.wait(self._next_bunch, timeout)

    def _next_bunch(self) -> Bunch | None:
        while True:
            with self._member.locked() as core:
                news = core.take_bunch()
            if not isinstance(news, Gap):
                return news
            self._on_gap(news)

    def confirm(self, bunch: Bunch) -> None:
        with self._member.locked() as core:
            core.confirm(bunch)

    def storing(self) -> contextlib.AbstractContextManager[None]:
        """The time of a transaction doesn't count for `poll_interval_max`."""
        return self._member.patience.excusing()

    def close(self) -> None:
        self._close(is_processed=False)


class BaseProcessor:
    """All of a processor but the call of its handler. One thread at a time runs `_take`, `_store` and `_leave`."""

    def __init__(
        self,
        bootstrap: Bootstrap,
        topics: str | Iterable[str],
        *,
        group: str,
        writer: str | None = None,
        start: str = "earliest",
        instance_id: str | None = None,
        on_gap: Callable[[Gap], object] = raise_gap,
        prefetch_records: int = 2_000,
        prefetch_bytes: int = 1 << 20,
        session_timeout: float = 45.0,
        poll_interval_max: float | None = LIMIT_SECONDS_DEFAULT,
        compression: str | None = None,
        timeout: float = 30.0,
        security: Security | None = None,
        client_id: str = CLIENT_ID,
        options: Iterable[tuple[str, Any]] = (),
    ) -> None:
        connection: dict[str, Any] = {
            "bootstrap": parse(bootstrap),
            "security": security,
            "client_id": client_id,
            "options": list(options),
        }
        self._new_writer = partial(Writer, compression=compression, timeout=timeout, **connection)
        self._new_reader = partial(
            _Reader,
            topics=[topics] if isinstance(topics, str) else list(topics),
            group=group,
            start=start,
            instance_id=instance_id,
            on_gap=on_gap,
            prefetch_records=prefetch_records,
            prefetch_bytes=prefetch_bytes,
            session_timeout=session_timeout,
            poll_interval_max=check_limit(poll_interval_max),
            **connection,
        )
        self._group = group
        self._name = writer
        self._writer: Writer | None = None
        self._reader: _Reader | None = None
        self._pause = RETRY_SECONDS_MIN
        self._has_begun = False
        self._is_stopped = False

    def stop(self) -> None:
        """Makes `run` return after its current transaction. Any thread or signal handler can call it."""
        self._is_stopped = True

    def _begin(self) -> None:
        if self._has_begun:
            raise RuntimeError("a processor runs once: create another one")
        self._has_begun = True

    def _take(self) -> Bunch | None:
        """The next records. None after a short time without any."""
        with self._restarting():
            if self._reader is None:
                suffix = f".{secrets.token_hex(8)}"
                name = self._name or self._group[: NAME_BYTES_MAX - len(suffix)] + suffix
                self._writer = self._new_writer(name=name)
                self._reader = self._new_reader()
            return self._reader.take(TICK_SECONDS)
        return None

    def _store(self, bunch: Bunch, output: list[Write]) -> None:
        assert self._writer is not None and self._reader is not None
        partitions = [
            Processed(*name, span.next_offset, span.first_offset, span.claim.topic_id, span.leader_epoch)
            for name, span in bunch.spans.items()
        ]
        with self._restarting(), self._reader.storing():
            self._writer.transact(output, Progress(self._group, partitions, bunch.member_id, bunch.member_epoch))
            self._reader.confirm(bunch)
            self._pause = RETRY_SECONDS_MIN

    @contextlib.contextmanager
    def _restarting(self) -> Iterator[None]:
        try:
            yield
        except CatamaranError as error:
            if not error.retriable and error.reason not in _RESTART_REASONS:
                raise
            logger.warning("Group %s: processing starts over at the committed offsets. Cause: %s", self._group, error)
            self._leave()
            time.sleep(self._pause * random.uniform(0.5, 1))
            self._pause = min(2 * self._pause, RETRY_SECONDS_MAX)

    def _leave(self) -> None:
        if self._writer is not None:
            self._writer.close()
        if self._reader is not None:
            self._reader.close()
        self._writer = self._reader = None


class Processor(BaseProcessor):
    """Reads topics as a member of a group, and stores what a handler makes of the records, exactly once.

    The handler's output and the offsets of its input are one transaction. After a crash, a lost partition or an outage,
    the handler can get a record again, but only one of its outputs is stored.

    writer: the name of its `Writer`, which no other process must use. Default: the group, a dot and random letters.
    prefetch_records, prefetch_bytes: about the most that the handler gets at once. Its output must fit into a request.
    compression, timeout: as in `Writer`.
    session_timeout: as in `Consumer`. If its broker sees the connection close, a member without `instance_id` has 1 s.
    poll_interval_max: as in `Consumer`, for one call of the handler. After a longer one, the loop starts over.
    The other arguments are those of `Consumer`.
    """

    def run(self, handler: Callable[[list[Record]], Iterable[Write] | None]) -> None:
        """Calls the handler with each bunch of records, until `stop`.

        An exception of the handler ends the loop, and so do an error that no retry can fix, and a gap without
        `on_gap`. All are raised.
        """
        self._begin()
        try:
            while not self._is_stopped:
                if bunch := self._take():
                    self._store(bunch, list(handler(bunch.records) or ()))
        finally:
            self._leave()
