"""The shapes of load, their topics, and single runs with shapes/load.go."""

import concurrent.futures
import contextlib
import dataclasses
import json
import os
import pathlib
import subprocess
import threading
import time
from collections.abc import Iterator, Sequence

import brokers
import loads
import machine
import systems

PROGRAM = machine.ROOT / "build/bench/shapes/load"
# The client gives up after 4 minutes at each of the steps around a measurement.
OVERTIME_SECONDS_MAX = 1000
DELETION_SECONDS_MAX = 300
DELETION_POLL_SECONDS = 0.25
HISTORY = "history"
# Far more than the brokers' own cache of recent batches.
HISTORY_BYTES = 512 << 20
EVICTION_SECONDS = 0.1

Figures = dict[str, float]


@dataclasses.dataclass(frozen=True)
class Shape:
    partitions: int
    producers: int = 1
    readers: int = 1
    rate: int = 0  # records per second of all producers. 0: as fast as possible

    def flags(self) -> list[str]:
        return [*(f"-{name}={value}" for name, value in dataclasses.asdict(self).items()),
                f"-linger={1 if self.rate else systems.LINGER_MS}ms"]


HISTORY_SHAPE = Shape(partitions=6, readers=0)


def build_client() -> None:
    loads.build_go(PROGRAM, machine.ROOT / "tests/bench/shapes/load.go")


def command(system: systems.System, topic: str, shape: Shape) -> list[str]:
    return [str(PROGRAM), f"-brokers={system.kafka_addresses}", f"-pids={','.join(map(str, system.pids))}",
            f"-topic={topic}", f"-size={systems.RECORD_BYTES}", *shape.flags()]


def run(system: systems.System, topic: str, shape: Shape, warm_up: int, seconds: int, bytes_max: int) -> Figures:
    """Starts on a disk that has nothing left to write."""
    os.sync()
    limits = [f"-warm-up={warm_up}s", f"-time={seconds}s", f"-bytes-max={bytes_max}"]
    output = machine.run([*command(system, topic, shape), *limits], warm_up + seconds + OVERTIME_SECONDS_MAX)
    return dict(json.loads(output))


@contextlib.contextmanager
def _until_the_end(words: list[str], failure: str) -> Iterator[Figures]:
    """The client runs in a process of its own during the block. Its figures are there at the end."""
    figures: Figures = {}
    with subprocess.Popen(brokers.tied(words), stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert process.stdout
        process.stdout.readline()
        yield figures
        output = process.communicate()[0]
    if process.returncode != 0:
        raise machine.Failure(failure)
    figures.update(json.loads(output))


def writing(system: systems.System, topic: str, shape: Shape) -> contextlib.AbstractContextManager[Figures]:
    """A run that lasts as long as the block."""
    os.sync()
    return _until_the_end([*command(system, topic, shape), "-warm-up=1s", "-until-input-ends"],
                          f"The writer failed on {system.name}.")


def directories_of(system: systems.System, topic: str) -> list[pathlib.Path]:
    """Those of the replicas. In both systems, their names start with the topic's until their deletion is over."""
    found = []
    for parent, names, _ in os.walk(system.directory):
        found += [pathlib.Path(parent, name) for name in names if name.startswith(f"{topic}-")]
        names[:] = [name for name in names if not name.startswith(f"{topic}-")]
    return found


def create_topic(clusters: Sequence[systems.System], topic: str, partitions: int, synced: bool) -> None:
    for system in clusters:
        system.create_topic(topic, partitions, synced)
    for system in clusters:
        # Catamaran makes a partition's files at its first append. No cluster does that during a run of another one.
        machine.run([*command(system, topic, Shape(partitions)), "-prepare"], OVERTIME_SECONDS_MAX)


def delete_topic(clusters: Sequence[systems.System], topic: str) -> None:
    """Ends when the topic's files are gone, so that later runs have room and don't pay for them."""
    for system in clusters:
        system.delete_topic(topic)
    deadline = time.monotonic() + DELETION_SECONDS_MAX
    while any(directories_of(system, topic) for system in clusters):
        if time.monotonic() > deadline:
            raise machine.Failure(f"Topic {topic} still has files {DELETION_SECONDS_MAX} s after its deletion.")
        time.sleep(DELETION_POLL_SECONDS)


@contextlib.contextmanager
def new_topic(clusters: Sequence[systems.System], topic: str, partitions: int, synced: bool) -> Iterator[None]:
    create_topic(clusters, topic, partitions, synced)
    yield
    delete_topic(clusters, topic)


@contextlib.contextmanager
def history(clusters: Sequence[systems.System], synced: bool) -> Iterator[None]:
    """A topic with old data."""
    with new_topic(clusters, HISTORY, HISTORY_SHAPE.partitions, synced):
        for system in clusters:
            run(system, HISTORY, HISTORY_SHAPE, 0, brokers.WAIT_SECONDS_MAX, HISTORY_BYTES)
        yield


def evict(segments: list[pathlib.Path]) -> None:
    """Drops the files from the page cache, except for pages that aren't synced."""
    for segment in segments:
        with segment.open("rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


@contextlib.contextmanager
def evicting(segments: list[pathlib.Path]) -> Iterator[None]:
    is_over = threading.Event()

    def repeat() -> None:
        while not is_over.wait(EVICTION_SECONDS):
            evict(segments)

    os.sync()
    evict(segments)
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        repeating = pool.submit(repeat)
        try:
            yield
        finally:
            is_over.set()
        repeating.result()


@contextlib.contextmanager
def reading_history(system: systems.System) -> Iterator[Figures]:
    """Reads the old data from disk at full speed, in a process of its own. Its figures are there at the end."""
    segments = [segment for directory in directories_of(system, HISTORY) for segment in directory.glob("*.log")]
    reader = [*command(system, HISTORY, HISTORY_SHAPE), "-reread"]
    figures: Figures = {}
    with evicting(segments):
        began, before = time.monotonic(), machine.bytes_read_from_disk(system.pids)
        with _until_the_end(reader, f"The reader of old data failed on {system.name}.") as read:
            yield figures
        megabyte_seconds = (time.monotonic() - began) * 1e6
    figures["reader_mb"] = read["bytes"] / megabyte_seconds
    figures["disk_mb"] = (machine.bytes_read_from_disk(system.pids) - before) / megabyte_seconds
