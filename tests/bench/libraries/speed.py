"""Records per second of each library and of the Kafka client of its language, and what they cost the brokers.

Each language's folder has a program. It takes `catamaran|kafka write|read ADDRESS TOPIC RECORDS BYTES`, and prints
`{"records": N, "seconds": S}`. The time runs from the first send to the last result, or from the first record that is
read to the last. A program that also makes passes without a clock adds "all_records", the records of all passes.

Each run of writing has a new topic. All clients read the same topic, since the size of its batches matters. The command
line fills it. With one replica, the broker of our libraries' stream must fetch two thirds of the records from others.
"""

from __future__ import annotations

import argparse
import contextlib
import dataclasses
import functools
import json
import os
import pathlib
import shutil
import statistics
import subprocess
import sys
from collections.abc import Callable, Iterator

import brokers
import loads
import machine
import report
import usage
from distance import FarCatamaran
from systems import BATCH_BYTES, BENCH_SECONDS_MAX, BROKERS, LINGER_MS, Catamaran

HERE = pathlib.Path(__file__).resolve().parent
KAFKA_CLIENTS = {"python": "kafka-python", "go": "franz-go", "java": "kafka-clients", "node": "kafkajs"}
LISTENERS = {"catamaran": "client", "kafka": "kafka"}  # by client
LINKS: dict[str, Callable[..., Catamaran]] = {"near": Catamaran, "far": FarCatamaran}
TASKS = {"write": 2000, "read": 20_000}  # with the records of the first run, which even the slowest client ends soon
GROWTH_MAX = 100  # from one run to the next: the rate of a very short run says little
RECORD_OVERHEAD_BYTES = 12  # in a stored batch
RUN_SECONDS_MAX = 3600


@dataclasses.dataclass(frozen=True)
class Run:
    records: int
    all_records: int
    seconds: float
    broker_seconds: float

    @property
    def records_per_second(self) -> float:
        return self.records / max(self.seconds, 1e-6)

    @property
    def broker_microseconds_per_record(self) -> float:
        return 1e6 * self.broker_seconds / self.all_records


class Series:
    """The runs of one client for one figure. The rate of each run decides how many records the next one has."""

    def __init__(self, play: Callable[[int], Run], first_records: int, seconds: int,
                 records_max: Callable[[Run], int]) -> None:
        """`records_max`: for the run after this one."""
        self.runs: list[Run] = []
        self.is_shortened = False
        self._play = play
        self._records = first_records
        self._seconds = seconds
        self._records_max = records_max
        self._is_at_bound = False

    def add_run(self) -> None:
        """A run of less than half the time is a warm-up, unless it can't have more records."""
        while True:
            run, was_at_bound = self._play(self._records), self._is_at_bound
            wanted = min(round(run.records_per_second * self._seconds), GROWTH_MAX * run.records)
            self._records = max(1, min(wanted, self._records_max(run)))
            self._is_at_bound = self._records < wanted
            if was_at_bound or run.seconds >= self._seconds / 2:
                self.runs.append(run)
                self.is_shortened |= was_at_bound and run.seconds < self._seconds
                return


@functools.cache
def program(language: str, client: str) -> list[str]:
    """Fetches or builds what the program needs, and returns the command that starts it."""
    if language == "java":
        return [str(HERE / "java/run.sh")]
    if language == "go":
        loads.build_go(built := machine.ROOT / "build/bench/libraries/go", HERE / "go")
        return [str(built)]
    machine.fetch("tests/tools/fetch.sh", language)
    if language == "node":
        machine.fetch("tests/kafka/fetch.sh", language)
        return ["node", str(HERE / "node/bench.mjs")]
    python = sys.executable if client == "kafka" else str(machine.ROOT / "build/tools/venv/bin/python")
    return ["env", f"PYTHONPATH={machine.ROOT}/client/python/src", python, str(HERE / "python/bench.py")]


class Bench:
    """Runs the programs on one cluster, with records of one size. It has one topic at a time."""

    def __init__(self, system: Catamaran, size: int, partitions: int) -> None:
        self._system = system
        self._size = size
        self._partitions = partitions
        self._topics = 0
        self._topic = ""
        self._replicas = BROKERS
        self._filled = 0  # records that the command line has written to the topic
        # The disk must not fill, and readers must find the records in the page cache.
        self.stored_bytes_max = min(shutil.disk_usage(system.directory).free, machine.memory_bytes()) // 2

    @contextlib.contextmanager
    def topic(self, replicas: int) -> Iterator[None]:
        self._topics += 1
        self._replicas = replicas
        self._topic, self._filled = f"speed-{self._size}-{self._topics}", 0
        with loads.leaving_no_data(self._system.directory):
            with self._system.preparing():
                self._system.cluster.run("topic", "create", self._topic, f"--partitions={self._partitions}",
                                         f"--replication-factor={replicas}")
            yield
            self._system.delete_topic(self._topic)

    def series(self, language: str, client: str, task: str, seconds: int) -> Series:
        def records_max(run: Run) -> int:
            stored = self.stored_bytes_max // (self._size + RECORD_OVERHEAD_BYTES)
            return stored // self._replicas if task == "read" else stored // BROKERS * run.records // run.all_records

        play = self._read if task == "read" else self._write
        return Series(functools.partial(play, language, client), TASKS[task], seconds, records_max)

    def _write(self, language: str, client: str, records: int) -> Run:
        with self.topic(BROKERS):
            return self._run(language, client, "write", records)

    def _read(self, language: str, client: str, records: int) -> Run:
        if records > self._filled:
            with self._system.preparing():
                machine.run(self._system.command(
                    "bench", "produce", self._topic, f"--records={records - self._filled}", f"--size={self._size}",
                    f"--batch-bytes={BATCH_BYTES}", f"--linger={LINGER_MS}ms"), BENCH_SECONDS_MAX)
            self._filled = records
            os.sync()
        return self._run(language, client, "read", records)

    def _run(self, language: str, client: str, task: str, records: int) -> Run:
        system = self._system
        address = system.advertised(system.cluster.brokers[0], LISTENERS[client])
        command = [*program(language, client), client, task, address, self._topic, str(records), str(self._size)]
        before = usage.of(system.pids)
        output = subprocess.run(brokers.tied(command), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                timeout=RUN_SECONDS_MAX, check=True).stdout
        spent = usage.of(system.pids).since(before).seconds
        result = json.loads(output.splitlines()[-1])
        assert result["records"] == records, f"{' '.join(command)} reports {result}"
        run = Run(records, result.get("all_records", records), result["seconds"], spent)
        report.say(f"{language} {task} {client}: {records:,} records of {self._size} B in {run.seconds:.2f} s, "
                   f"{run.records_per_second:,.0f}/s, brokers {run.broker_microseconds_per_record:.2f} µs each")
        return run


def measure_pair(bench: Bench, language: str, task: str, options: argparse.Namespace, load: str) -> list[str]:
    """The figures of a row. `load` describes the records and the link."""
    pair = [bench.series(language, client, task, options.seconds) for client in LISTENERS]
    for series in loads.in_turns(pair, options.rounds):
        series.add_run()
    rates = [[run.records_per_second for run in series.runs] for series in pair]
    costs = [[run.broker_microseconds_per_record for run in series.runs] for series in pair]
    report.contest(f"the library for {language.capitalize()}, {task}, {load}: records per second",
                   KAFKA_CLIENTS[language], rates[0], rates[1], more_is_better=True)
    lengths = [f"{statistics.median(run.seconds for run in series.runs):.1f}{'*' * series.is_shortened}"
               for series in pair]
    if any(series.is_shortened for series in pair):
        report.note(f"A run with * is shorter than {options.seconds} s, since all replicas of its topic must fit "
                    f"into half of the memory and of the free disk space: {bench.stored_bytes_max / 1e9:.0f} GB")
    return [*map(report.with_spread, rates), report.ratio(*rates),
            *(report.shown(statistics.median(cost)) for cost in costs), report.ratio(*costs), ", ".join(lengths)]


def compare(options: argparse.Namespace) -> None:
    print(f"\nRuns of about {options.seconds} s in {options.partitions} partitions, medians of {options.rounds} rounds")
    report.table(["link", "bytes", "task", "language", "Kafka client", "records/s: ours", "Kafka client", "ratio",
                  "brokers' µs/record: ours", "Kafka client", "ratio", "seconds of a run"])
    for link in options.links:
        with LINKS[link](options.build, options.data) as system:
            for size in options.sizes:
                bench = Bench(system, size, options.partitions)
                for task in options.tasks:
                    with bench.topic(options.read_replicas) if task == "read" else contextlib.nullcontext():
                        for language in options.languages:
                            report.row(link, str(size), task, language, KAFKA_CLIENTS[language],
                                       *measure_pair(bench, language, task, options, f"{size:,} B, {link}"))
