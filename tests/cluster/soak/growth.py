"""Measures what processes use, and judges whether it levels off (README.md has the rule and its reasons)."""

import collections
import itertools
import os
import pathlib
import re
import statistics
from collections.abc import Iterator, Mapping, Sequence
from typing import TextIO

PARTS = 4
SECONDS_MIN = 480  # caches are still filling in a shorter series
SAMPLES_MIN = 3 * PARTS
MEMORY, DESCRIPTORS, THREADS = "memory (MiB)", "descriptors", "threads"
STORE, STORE_FILES, TOPICS, PARTITIONS = "metadata on disk (MiB)", "metadata's files", "topics", "partitions"
# A rise from one part to the next counts if it's larger than this.
ALLOWED = {MEMORY: 16, DESCRIPTORS: 8, THREADS: 2, STORE: 8, STORE_FILES: 8, TOPICS: 0, PARTITIONS: 0}
# There are more segments with each minute, and the broker limits how many are open. A deleted file doesn't match.
SEGMENT_FILE = re.compile(r"-\d+/\d{20}\.\w+$")

Series = Sequence[tuple[float, float]]  # seconds and values, by time


def of_process(pid: int) -> dict[str, float]:
    process = pathlib.Path(f"/proc/{pid}")
    status = dict(line.split(":", 1) for line in (process / "status").read_text().splitlines())
    descriptors = 0
    for link in (process / "fd").iterdir():
        try:
            descriptors += not SEGMENT_FILE.search(os.readlink(link))
        except FileNotFoundError:  # closed meanwhile
            continue
    return {MEMORY: int(status["VmRSS"].split()[0]) / 1024, DESCRIPTORS: descriptors, THREADS: int(status["Threads"])}


def of_store(data: pathlib.Path) -> dict[str, float]:
    """The metadata's log and snapshots, which share one store."""
    sizes = []
    for file in (data / "metadata").rglob("*"):
        try:
            sizes.append(file.stat().st_size)
        except FileNotFoundError:  # deleted meanwhile
            continue
    return {STORE: sum(sizes) / 2**20, STORE_FILES: len(sizes)}


def medians(series: Series) -> list[float]:
    """Of PARTS parts with equally many samples."""
    ends = [len(series) * part // PARTS for part in range(PARTS + 1)]
    return [statistics.median(value for _, value in series[start:end]) for start, end in itertools.pairwise(ends)]


def keeps_growing(series: Series, allowed: float) -> bool | None:
    """Whether each of the last two parts is above the one before by more than `allowed`. None: it's too short."""
    if len(series) < SAMPLES_MIN or series[-1][0] - series[0][0] < SECONDS_MIN:
        return None
    return all(later - earlier > allowed for earlier, later in itertools.pairwise(medians(series)[1:]))


class Samples:
    """The series of a run. Each sample is also a line of `file`."""

    def __init__(self, file: TextIO) -> None:
        self._file = file
        self._series: dict[tuple[str, str], dict[str, list[tuple[float, float]]]] = collections.defaultdict(dict)

    def add(self, seconds: float, phase: str, subject: str, values: Mapping[str, float]) -> None:
        for measure, value in values.items():
            self._series[phase, measure].setdefault(subject, []).append((seconds, value))
            print(f"{seconds:.1f}", phase, subject, measure, f"{value:.6g}", sep="\t", file=self._file, flush=True)

    def problems(self) -> Iterator[str]:
        for (phase, measure), subjects in self._series.items():
            for subject, series in subjects.items():
                if keeps_growing(series, ALLOWED[measure]):
                    yield f"{measure} of {subject} keeps growing, {phase}: {medians(series)}"

    def table(self) -> Iterator[str]:
        """Of several brokers, it shows the one that has grown most after the first part."""
        yield "| brokers | measure | medians of the four quarters | levels off |"
        yield "| --- | --- | ---: | --- |"
        for (phase, measure), subjects in sorted(self._series.items(), key=lambda each: each[0][0]):
            verdicts = {keeps_growing(series, ALLOWED[measure]) for series in subjects.values()}
            verdict = "NO" if True in verdicts else "too short to judge" if None in verdicts else "yes"
            shown = max((medians(series) for series in subjects.values() if len(series) >= PARTS),
                        key=lambda each: each[-1] - each[1], default=[])
            yield f"| {phase} | {measure} | {', '.join(f'{round(each, 1):g}' for each in shown)} | {verdict} |"
