"""Builds and runs the programs in Java and Go that put load on a cluster."""

import contextlib
import os
import pathlib
import select
import subprocess
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import TypeVar

import brokers
import machine
import systems

ANSWER_SECONDS_MAX = 300
LEFT_BYTES_MAX = 64 << 20

T = TypeVar("T")
Words = Mapping[str, object]
Ask = Callable[[str], str]  # writes a line to a program, and returns the next line that it prints


def as_line(words: Words, separator: str = " ") -> str:
    return separator.join(f"{name}={value}" for name, value in words.items())


@contextlib.contextmanager
def asking(name: str, command: list[brokers.Word]) -> Iterator[Ask]:
    """One process answers all lines, so its JVM stays warm."""
    with subprocess.Popen(brokers.tied(command), stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0,
                          env=brokers.environment()) as process:
        def ask(line: str) -> str:
            assert process.stdin and process.stdout
            process.stdin.write(f"{line}\n".encode())
            if not select.select([process.stdout], [], [], ANSWER_SECONDS_MAX)[0]:
                raise machine.Failure(f"{name} didn't answer within {ANSWER_SECONDS_MAX} s")
            if not (answer := process.stdout.readline()):
                raise machine.Failure(f"{name} has ended without an answer")
            return bytes(answer).decode()

        try:
            yield ask
        finally:
            process.kill()


def java_with_kafka(source: pathlib.Path) -> contextlib.AbstractContextManager[Ask]:
    """Runs a source file that uses Kafka's clients."""
    systems.fetch_kafka()
    return asking(source.name, [systems.KAFKA, "run", source])


def java_with_library(source: pathlib.Path, *words: str) -> contextlib.AbstractContextManager[Ask]:
    """Runs a source file that uses client/java."""
    machine.need("java", "mvn")
    machine.fetch("tests/conformance/make_driver.sh", "java")
    target = machine.ROOT / "client/java/target"
    classes = f"{target / 'classes'}:{(target / 'test.classpath').read_text()}"
    return asking(source.name, ["java", "-cp", classes, source, *words])


def build_go(program: pathlib.Path, *sources: pathlib.Path,
             module: pathlib.Path = machine.ROOT / "tests/bench/libraries/go") -> None:
    """Builds files or a folder with the dependencies of a module."""
    machine.need("go")
    machine.fetch("tests/tools/fetch.sh", "go")
    machine.fetch("build/tools/go/bin/go", "-C", str(module), "build", "-buildvcs=false", "-o", str(program),
                  *map(str, sources))


def in_turns(items: Iterable[T], rounds: int) -> list[T]:
    """The items once for each round. Every other round has the opposite order."""
    listed = list(items)
    return [item for number in range(rounds) for item in listed[::-1 if number % 2 else 1]]


@contextlib.contextmanager
def leaving_no_data(directory: pathlib.Path) -> Iterator[None]:
    """Ends when a run's records have left the disk, so that the next run has room and doesn't pay for them."""
    before = machine.stored_bytes(directory)
    yield
    brokers.wait_for("the deletion of the topic", lambda: machine.stored_bytes(directory) < before + LEFT_BYTES_MAX)
    os.sync()
