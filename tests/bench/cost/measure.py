#!/usr/bin/env python3
"""Measures what writes, reads and idle brokers cost on this machine.

  tests/bench/cost/measure.py                                     all rows, each in about 10 s
  tests/bench/cost/measure.py small --threads                     which threads use the time
  tests/bench/cost/measure.py producer --baseline DIR             beside another version
  tests/bench/cost/measure.py latency --nats-server FILE          beside NATS JetStream

Each row starts three brokers. Topics have three replicas and durability=async, records have 1 KiB, and producers use
acks=all.

  small             The brokers' processor time and context switches per batch, at 5,000 records a second. Faster
                    answers make smaller batches, so the row also has their number and the whole load. The reference
                    is floor.cc, with as many batches and bytes as the build got.
  producer          The same for `catamaran bench produce`, including the thread that generates the records. A
                    baseline's producer writes to the build's brokers. The reference is the client of floor.cc.
  latency           One partition gets 500 records a second, and then each record as soon as the one before is
                    acknowledged. For the latter, the build's producer also writes to a baseline's brokers. The
                    reference is a JetStream stream with three replicas, written at its leader.
  bulk              Processor time per GB, for 0.5 GB that is stored at full speed and then read. The reference is
                    floor.cc.
  idle              Resident memory and load of a broker without topics, as the mean of the three.
  idle-partitions   The same with 3,000 empty partitions, which have a replica on each broker.

Needs a release build. The result is a Markdown table on standard output. A ratio is the build's figure divided by the
one before it. Run nothing else meanwhile, and compare only figures of one run.
"""

import argparse
import pathlib
import shutil
import signal
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "kafka"))

import cluster
import machine
import rows

ROOT = pathlib.Path(__file__).resolve().parents[3]
FLOOR = "tests/bench/cost_floor"
ROWS = {"small": rows.small, "producer": rows.producer, "latency": rows.latency, "bulk": rows.bulk, "idle": rows.idle,
        "idle-partitions": rows.idle_partitions}
SECONDS_MAX = 120


def number(value: float) -> str:
    return f"{value:,.0f}" if value >= 100 else f"{value:.1f}" if value >= 10 else f"{value:.2f}"


def line(cells: list[str]) -> str:
    return f"| {' | '.join(cells)} |"


def table_lines(build: rows.Figures, others: list[rows.Figures]) -> list[str]:
    """A line for each figure that any column has."""
    lines = []
    for name in dict.fromkeys(name for figures in (build, *others) for name in figures):
        cells = [name, number(build[name]) if name in build else ""]
        for other in others:
            cells.append(number(other[name]) if name in other else "")
            cells.append(number(build[name] / other[name]) if name in build and other.get(name) else "")
        lines.append(line(cells))
    return lines


def measure(options: argparse.Namespace) -> None:
    settings = rows.Settings(options.programs[0], options.data.resolve(), options.seconds, options.threads)
    print(machine.describe())
    if options.nats_server:
        print(machine.run([options.nats_server, "--version"]).strip())
    head = ["figure", "build", *(["baseline", "ratio"] if options.baseline else []), "reference", "ratio"]
    print("", line(head), line(["---"] * len(head)), sep="\n", flush=True)
    for row in options.rows:
        build, *baseline = [ROWS[row](settings, programs) for programs in options.programs]
        reference: rows.Figures = {}
        if row == "small":
            reference, _ = rows.floor(settings, str(options.build / FLOOR), build[rows.BATCH_RATE])
        elif row == "producer":
            _, reference = rows.floor(settings, str(options.build / FLOOR), build[rows.PRODUCER_RATE])
        elif row == "bulk":
            reference = rows.bulk_floor(settings, str(options.build / FLOOR))
        elif row == "latency" and options.nats_server:
            reference = rows.latency_of_jetstream(settings, options.nats_server)
        print(*table_lines(build, [*baseline, reference]), sep="\n", flush=True)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("rows", nargs="*", default=list(ROWS), metavar="ROW", help="what to measure. Default: all rows")
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build/release", metavar="DIR",
                        help="the build tree to measure. Default: build/release")
    parser.add_argument("--baseline", type=pathlib.Path, metavar="DIR",
                        help="another build tree, or a folder with catamarand and catamaran, to measure as well")
    parser.add_argument("--nats-server", default=shutil.which("nats-server"), metavar="FILE",
                        help="the reference for latency. Default: nats-server if it's on the PATH, otherwise none")
    parser.add_argument("--seconds", type=float, default=4, metavar="N",
                        help=f"length of each measurement except bulk, 1 to {SECONDS_MAX}. Default: 4")
    parser.add_argument("--threads", action="store_true", help="also show time and context switches by thread name")
    parser.add_argument("--data", type=pathlib.Path, default=ROOT / "build", metavar="DIR",
                        help="where the brokers store up to 2 GB, which is deleted at the end. Default: build")
    options = parser.parse_args()
    for row in options.rows:
        if row not in ROWS:
            parser.error(f'"{row}" isn\'t a valid row: use {", ".join(ROWS)}')
    if not 1 <= options.seconds <= SECONDS_MAX:
        parser.error(f'--seconds: "{options.seconds:g}" isn\'t a valid length: use 1 to {SECONDS_MAX}')
    options.programs = [cluster.find_programs(folder) or parser.error(f"{folder} has no catamarand and catamaran")
                        for folder in (options.build, options.baseline) if folder]
    if {"small", "producer", "bulk"} & set(options.rows) and not (options.build / FLOOR).exists():
        parser.error(f"{options.build} has no {FLOOR}. Build the target cost_floor first")
    if not options.data.is_dir():
        parser.error(f"--data: {options.data} isn't a directory")
    return options


def main() -> int:
    options = parse_arguments()
    for name in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(name, signal.default_int_handler)
    try:
        measure(options)
        return 0
    except (AssertionError, OSError) as failure:
        print(f"measure.py: {failure}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130


if __name__ == "__main__":
    sys.exit(main())
