"""Measures what writes, reads and idle brokers cost. Each row takes about 10 s, and stores up to 2 GB.

Each row starts three brokers. Topics have three replicas and durability=async, records have 1 KiB, and producers use
acks=all.

  small             The brokers' processor time and context switches per batch, at 5,000 records a second. Faster
                    answers make smaller batches, so the row also has their number and the whole load. The reference
                    is floor.cc, with as many batches and bytes as the build got.
  producer          The same for `catamaran bench produce`, including the thread that generates the records. An
                    old build's producer writes to the build's brokers. The reference is the client of floor.cc.
  latency           One partition gets 500 records a second, and then each record as soon as the one before is
                    acknowledged. For the latter, the build's producer also writes to an old build's brokers. The
                    reference is a JetStream stream with three replicas, written at its leader.
  bulk              Processor time per GB, for 0.5 GB that is stored at full speed and then read. The reference is
                    floor.cc.
  idle              Resident memory and load of a broker without topics, as the mean of the three.
  idle-partitions   The same with 3,000 empty partitions, which have a replica on each broker.

A ratio is the build's figure divided by the one before it. Compare only figures of one run.
"""

import argparse
import shutil

import arguments
import machine
import report
import rows

ROWS = {"small": rows.small, "producer": rows.producer, "latency": rows.latency, "bulk": rows.bulk, "idle": rows.idle,
        "idle-partitions": rows.idle_partitions}


def add_options(parser: arguments.Parser) -> None:
    parser.data(machine.ROOT / "build")
    parser.seconds(4, most=120)
    parser.old()
    parser.some("only", ROWS, "rows")
    parser.option("nats-server", str, shutil.which("nats-server"), "the program that is the reference for latency")
    parser.add_argument("--threads", action="store_true", help="also show time and context switches by thread name")


def number(value: float) -> str:
    return f"{value:,.0f}" if value >= 100 else f"{value:.1f}" if value >= 10 else f"{value:.2f}"


def print_figures(build: rows.Figures, others: list[rows.Figures]) -> None:
    """A line for each figure that any column has."""
    for name in dict.fromkeys(name for figures in (build, *others) for name in figures):
        cells = [name, number(build[name]) if name in build else ""]
        for other in others:
            cells.append(number(other[name]) if name in other else "")
            cells.append(number(build[name] / other[name]) if name in build and other.get(name) else "")
        report.row(*cells)


def measure(options: argparse.Namespace) -> None:
    if {"small", "producer", "bulk"} & set(options.only):
        machine.need(options.build.floor)
    if options.nats_server:
        report.note(machine.run([options.nats_server, "--version"]).strip())
    report.table(["figure", "build", *(["old build", "ratio"] if options.old else []), "reference", "ratio"])
    for row in options.only:
        build, *old = [ROWS[row](options, each) for each in (options.build, options.old) if each]
        reference: rows.Figures = {}
        if row == "small":
            reference, _ = rows.floor(options, build[rows.BATCH_RATE])
        elif row == "producer":
            _, reference = rows.floor(options, build[rows.PRODUCER_RATE])
        elif row == "bulk":
            reference = rows.bulk_floor(options)
        elif row == "latency" and options.nats_server:
            reference = rows.latency_of_jetstream(options, options.nats_server)
        print_figures(build, [*old, reference])
