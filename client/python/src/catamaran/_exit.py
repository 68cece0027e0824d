"""Closes the producers that are open when the program ends, and makes the program fail if records were lost."""

from __future__ import annotations

import atexit
import multiprocessing.util
import os
import sys
import threading
from collections.abc import Callable
from typing import Any

from catamaran.errors import CatamaranError

STARTS_THREADS = not (3, 12) <= sys.version_info < (3, 12, 3)  # in a function of `atexit`

# Each closes a producer, and raises the failures that weren't reported yet.
closers: set[Callable[[], None]] = set()
_workers: set[int] = set()  # the processes that have a finalizer


class _Unflushed:
    """Standard error, except that the interpreter's last flush fails.

    Python then exits with 120, as it does whenever it can't write buffered data at its end. A function of `atexit` has
    no other way to change the exit code: Python ignores its exceptions, and `os._exit` would skip the other functions
    and drop what the program's files have buffered.
    """

    closed = False

    def __init__(self, stream: Any) -> None:
        self._stream = stream

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)

    def flush(self) -> None:
        if self._stream is not None:
            self._stream.flush()
        if sys.is_finalizing():
            raise OSError("records were lost")


def is_ending() -> bool:
    """Whether the caller runs in a function of `atexit`."""
    main = threading.main_thread()
    return threading.current_thread() is main and not main.is_alive()


def fail_if_ending() -> None:
    """Sets the exit code where an exception doesn't."""
    if is_ending() and not isinstance(sys.stderr, _Unflushed):
        sys.stderr = _Unflushed(sys.stderr)


def _close_all() -> bool:
    """Whether all records were stored."""
    is_stored = True
    for close in list(closers):
        try:
            close()
        except CatamaranError as error:
            print(f"catamaran: the program has ended, and {error}", file=sys.__stderr__)
            is_stored = False
    return is_stored


def _end_worker() -> None:
    if not _close_all():
        for stream in filter(None, (sys.stdout, sys.stderr)):
            stream.flush()
        os._exit(120)


def close_at_end(close: Callable[[], None]) -> None:
    """A forked worker of `multiprocessing` ends without `atexit`, but runs that module's finalizers."""
    if multiprocessing.parent_process() is not None and os.getpid() not in _workers:
        _workers.add(os.getpid())
        multiprocessing.util.Finalize(None, _end_worker, exitpriority=0)
    closers.add(close)


atexit.register(_close_all)  # at the import, so it runs after the functions of a program that still send
