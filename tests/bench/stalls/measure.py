"""Measures the slowest write to one topic while another one with many partitions is created, moved or deleted.

franz-go writes 2,000 records of 1 KiB per second to six partitions, with the default durability. After each step, it
writes for as long again while nothing else happens. The slowest write of that time is the usual slowest.

  create   the topic is created with three replicas, and each partition gets its first record
  move     each partition moves to brokers 1 and 2, and then to brokers 2 and 3
  delete   the topic is deleted, until its files are gone
"""

import argparse
import collections
import statistics
import time
from collections.abc import Callable

import arguments
import machine
import report
import runs
import systems

WRITTEN, LARGE = "written", "large"
WRITERS = runs.Shape(partitions=6, readers=0, rate=2000)
MOVE_SECONDS_MAX = 1800
FREE_BYTES_MIN = 10 * 10**9
COLUMNS = {"seconds": "the step, s", "slowest": "slowest write, ms", "usual": "usual slowest, ms", "ratio": "ratio"}


def add_options(parser: arguments.Parser) -> None:
    parser.data("/var/tmp")
    parser.rounds(3)
    parser.option("partitions", arguments.number(1, 10_000), 3000, "of the other topic")


def steps_of(system: systems.Catamaran, partitions: int) -> dict[str, Callable[[], None]]:
    def move() -> None:
        for replicas in ("1,2", "2,3"):
            machine.run(system.command("partition", "reassign", LARGE, "--replicas", replicas, "--wait", "--yes"),
                        MOVE_SECONDS_MAX)

    return {"create": lambda: runs.create_topic([system], LARGE, partitions, synced=True), "move": move,
            "delete": lambda: runs.delete_topic([system], LARGE)}


def beside(system: systems.Catamaran, step: Callable[[], None]) -> runs.Figures:
    with runs.writing(system, WRITTEN, WRITERS) as during:
        step()
    with runs.writing(system, WRITTEN, WRITERS) as after:
        time.sleep(during["seconds"])
    return {"seconds": during["seconds"], "slowest": during["ack_max_ms"], "usual": after["ack_max_ms"],
            "ratio": during["ack_max_ms"] / after["ack_max_ms"]}


def measure(options: argparse.Namespace) -> None:
    machine.need_space(options.data, FREE_BYTES_MIN)
    runs.build_client()
    results: dict[str, list[runs.Figures]] = collections.defaultdict(list)
    with systems.Catamaran(options.build, options.data) as system:
        runs.create_topic([system], WRITTEN, WRITERS.partitions, synced=True)
        for _ in range(options.rounds):
            for name, step in steps_of(system, options.partitions).items():
                results[name].append(figures := beside(system, step))
                report.say(f"{name}: " + ", ".join(f"{key} {report.shown(value)}" for key, value in figures.items()))
    report.note(f"A cell has the median of {options.rounds} rounds.")
    report.table(["step", *COLUMNS.values()],
                 ([name, *(report.shown(statistics.median(each[key] for each in rounds)) for key in COLUMNS)]
                  for name, rounds in results.items()))
