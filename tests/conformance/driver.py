"""The program that translates commands into calls of a library (README.md), and what all cases check."""

from __future__ import annotations

import contextlib
import json
import shlex
import subprocess
import threading
import typing

from brokers import WAIT_SECONDS_MAX

Json = dict[str, typing.Any]

ANSWER_SECONDS_MAX = 120
DELIVERY_TIMEOUT_MS = 60_000


class CaseFailed(AssertionError):
    """What a client library did wrong, or what never came."""


def shorten(value: object) -> str:
    text = json.dumps(value, ensure_ascii=False)
    return text if len(text) <= 300 else f"{text[:300]} ..."


def place(record: Json) -> tuple[int, int]:
    return int(record["partition"]), int(record["offset"])


def check_log(acknowledged: list[Json], stored: list[Json]) -> None:
    """Each record is stored once, at the offset that its producer was told, and in the order of sending."""
    log = {place(record): record for record in stored}
    last: dict[int, int] = {}
    for record in acknowledged:
        partition, offset = place(record)
        found = log.pop((partition, offset), None)
        if found is None or found["value"] != record["value"]:
            raise CaseFailed(f"{shorten(record)} was acknowledged, and its offset has {shorten(found)}")
        if offset <= last.get(partition, -1):
            raise CaseFailed(f"{shorten(record)} was sent after the record at offset {last[partition]}")
        last[partition] = offset
    if log:
        raise CaseFailed(f"stored twice, or never sent: {shorten(list(log.values()))}")


def needs_leaders(command: str) -> bool:
    """Whether the driver is that of the C++ library, which has no broker forward its records."""
    return "conformance_cpp_driver" in command


class Driver:
    """One process: one command, one answer."""

    def __init__(self, command: str, errors: typing.IO[bytes] | None) -> None:
        self._process = subprocess.Popen(
            shlex.split(command), stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, text=True
        )
        self._is_killed = False

    def call(self, do: str, **fields: object) -> Json:
        """The answer, which can be an error."""
        assert self._process.stdin is not None and self._process.stdout is not None
        command = {"do": do, **fields}
        watch = threading.Timer(ANSWER_SECONDS_MAX, self._process.kill)
        watch.start()
        try:
            self._process.stdin.write(json.dumps(command) + "\n")
            self._process.stdin.flush()
            line = self._process.stdout.readline()
        except BrokenPipeError:
            line = ""
        finally:
            watch.cancel()
        if not line:
            raise CaseFailed(f"the driver ended, or hung for {ANSWER_SECONDS_MAX} s, at {shorten(command)}")
        answer = json.loads(line)
        assert isinstance(answer, dict)
        return answer

    def do(self, do: str, **fields: object) -> Json:
        """The answer to a command that must succeed."""
        answer = self.call(do, **fields)
        if "error" in answer:
            raise CaseFailed(f"{shorten({'do': do, **fields})} answers {shorten(answer['error'])}")
        return answer

    def end(self) -> None:
        if self._is_killed:
            return
        assert self._process.stdin is not None
        self._process.stdin.close()
        try:
            code = self._process.wait(timeout=WAIT_SECONDS_MAX)
        except subprocess.TimeoutExpired:
            raise CaseFailed("the driver doesn't end when its input does") from None
        if code != 0:
            raise CaseFailed(f"the driver ended with exit code {code}")

    def send_signal(self, number: int) -> None:
        self._process.send_signal(number)

    def kill(self) -> None:
        self._is_killed = True
        self._process.kill()
        self._process.wait()


class Library(contextlib.ExitStack):
    """Starts the drivers of one case. After a case that passed, each must end by itself."""

    def __init__(self, command: str, errors: typing.IO[bytes] | None = None) -> None:
        super().__init__()
        self.needs_leaders = needs_leaders(command)
        self._command = command
        self._errors = errors

    def connect(self, bootstrap: list[str], delivery_timeout_ms: int = DELIVERY_TIMEOUT_MS, **more: object) -> Driver:
        driver = Driver(self._command, self._errors)
        self.callback(driver.kill)
        self.push(lambda failure, *_: None if failure else driver.end())
        driver.do("connect", bootstrap=bootstrap, delivery_timeout_ms=delivery_timeout_ms, **more)
        return driver
