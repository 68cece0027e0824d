"""Measures Catamaran, Apache Kafka, NATS JetStream and the machine's floor in turns. Prints a table and draws a chart.

A round takes about 10 minutes, after one warm-up. Needs a JDK 17 or newer, Maven, Go, and the build's target
cost_floor. Each partition has three replicas. Catamaran's and Kafka's brokers are idle during the runs of the others.

One Java program paces and times all records, with the same batch size and up to 32 MiB in flight:

  catamaran, kafka   Kafka's producer, with acks=all and idempotence, and without compression. With -closed after
                     its name, a system has TLS on all links, SCRAM and 10,000 ACLs.
  nats               a stream for each partition, written at its leader with NATS's protocol and no library. At full
                     speed, it uses fast batches, whose records share their acknowledgments.
  floor              cost/floor.cc: for each partition, three processes that only pass bytes on and append them to
                     files. A system can beat it by using the disk better than write() and fdatasync() on a new file.

  page-cache   no replica syncs before the acknowledgment (durability=async; the default of Kafka and NATS)
  fsync        replicas sync first (durability=sync; flush.messages=1 in Kafka; sync_interval=always in NATS)

  full         as fast as possible, with linger.ms=5. The latency is mostly that of waiting behind the 32 MiB
  fixed        at --rate, with linger.ms=0. The latency counts from the time at which a record was due
"""

import argparse
import collections
import contextlib
import itertools
import json
import os
import pathlib
import tempfile

import arguments
import chart
import loads
import machine
import report
import systems
import targets
import usage
import verdicts
from arguments import number
from verdicts import Figures

SYSTEMS = {"catamaran": "Catamaran", "catamaran-closed": "Catamaran, closed", "kafka": "Kafka",
           "kafka-closed": "Kafka, closed", "nats": "NATS JetStream", "floor": "floor"}
CLASSES = {"page-cache": "page cache", "fsync": "fsync"}
PACES = ("full", "fixed")
COLUMNS = {"rate": "records per second", "50": "median, ms", "99": "99th percentile, ms",
           "99.9": "99.9th percentile, ms", "brokers": "brokers' CPU time per record, µs", "client": "client's, µs"}
CHARTED = [("full", "rate", "more"), ("full", "brokers", "less"), ("fixed", "50", "less"), ("fixed", "99", "less")]
# At full speed, the latency follows from the rate. At the fixed rate, all have the same rate.
CONTESTED = {"full": ("rate", "brokers"), "fixed": ("50", "99", "99.9", "brokers")}
RECORD_OVERHEAD_BYTES = 40  # that of NATS, which is the largest
SPACE_FACTOR = 1.25  # for journals and Raft's logs
# The length of a step of the warm-up, if the brokers are JVMs, and if only the client is one.
KAFKA_STEP_SECONDS, CLIENT_STEP_SECONDS = 10, 2

Row = tuple[str, str, str]  # the pace, the durability, and the system
Results = dict[Row, list[Figures]]


def add_options(parser: arguments.Parser) -> None:
    parser.data("/var/tmp")
    parser.seconds(30, most=120)
    parser.rounds(1)
    parser.port(19300)
    parser.some("only", PACES, "paces")
    parser.some("durability", CLASSES, "durability classes")
    parser.option("systems", arguments.some_of(SYSTEMS), "catamaran,kafka,nats,floor", "what runs")
    parser.option("size", number(1, 100_000), systems.RECORD_BYTES, "bytes of a record")
    parser.option("warm-up", number(0, 3600), 180, "the most seconds of load that warm a system at one pace")
    parser.option("gigabytes", number(1, 10_000), 40, "a run ends early when its replicas together have this size")
    parser.option("rate", number(1, 10**6), 5000, "records per second of `fixed`")
    parser.option("batch-bytes", number(1, 10**6), systems.BATCH_BYTES, "the size of a full batch")
    parser.option("partitions", number(1, 100), 3, "of the topic")
    parser.option("chart", pathlib.Path, machine.ROOT / "build/bench/compare.svg", "the SVG file to write")


def pace_name(options: argparse.Namespace, pace: str) -> str:
    return "full speed" if pace == "full" else f"{options.rate:,}/s"


def names_of(options: argparse.Namespace, row: Row) -> list[str]:
    return [pace_name(options, row[0]), CLASSES[row[1]], SYSTEMS[row[2]]]


class Benchmark:
    def __init__(self, stack: contextlib.ExitStack, options: argparse.Namespace) -> None:
        self.options = options
        self.targets = {system: targets.start(stack, options, system) for system in options.systems}
        self.ask = stack.enter_context(loads.java_with_kafka(pathlib.Path(__file__).with_name("Load.java")))

    def run(self, row: Row, seconds: int) -> Figures:
        options, (pace, durability, system) = self.options, row
        rate = options.rate if pace == "fixed" else 0
        words = {"partitions": options.partitions, "record_bytes": options.size, "rate": rate, "seconds": seconds,
                 "records_max": options.gigabytes * 10**9 // (systems.BROKERS * (options.size + RECORD_OVERHEAD_BYTES)),
                 "batch_bytes": options.batch_bytes, "producer.batch.size": options.batch_bytes,
                 "producer.linger.ms": 0 if rate else systems.LINGER_MS}
        with loads.leaving_no_data(options.data), self.targets[system](durability == "fsync") as (more, pids):
            client = [int(self.ask(loads.as_line({**words, **more}, "\t")))]
            of_brokers, of_client, before = usage.of(pids), usage.of(client), verdicts.counters(options.data)
            run: Figures = json.loads(self.ask("measure"))
            run |= verdicts.busy_shares(before, verdicts.counters(options.data))
            of_brokers, of_client = usage.of(pids).since(of_brokers), usage.of(client).since(of_client)
            self.ask("clean up")
        compiling = sum(thread.seconds for used in (of_brokers, of_client) for thread in used.by_name()
                        if " Compiler" in thread.name)
        run |= {"rate": run["records"] / run["seconds"], "compilers": compiling / run["seconds"],
                "brokers": of_brokers.seconds * 1e6 / run["records"],
                "client": of_client.seconds * 1e6 / run["records"]}
        report.say(f"{', '.join(row)}: {loads.as_line({name: report.shown(value) for name, value in run.items()})}")
        return run

    def warm_up(self, system: str, pace: str) -> None:
        """The steps alternate between the classes of durability, so that the code of both gets compiled."""
        bound, seconds = self.options.warm_up, 0.0
        step = min(bound, KAFKA_STEP_SECONDS if system.startswith("kafka") else CLIENT_STEP_SECONDS)
        classes = itertools.cycle(self.options.durability)
        if system in ("nats", "floor"):  # their part of the client is a few lines, and their servers aren't JVMs
            if step:
                self.run((pace, next(classes), system), step)
            return
        steps: list[Figures] = []
        while not (is_warm := verdicts.is_warm(steps, pace == "fixed")) and seconds < bound:
            steps.append(self.run((pace, next(classes), system), step))
            seconds += steps[-1]["seconds"]
        who = SYSTEMS[system] if system.startswith("kafka") else f"The client of {SYSTEMS[system]}"
        outcome = "was warm after" if is_warm else "**never got warm** (raise `--warm-up`) in"
        report.note(text := f"{who} at {pace_name(self.options, pace)} {outcome} {seconds:.0f} s.")
        report.say(text)


def use_page_cache(options: argparse.Namespace) -> None:
    """A virtual machine's host provides each page at its first use, and the first long run would pay for that.

    Reading a file that is one hole fills pages without the disk."""
    with tempfile.TemporaryFile(dir=options.data) as file:
        file.truncate(min(options.gigabytes * 10**9, os.sysconf("SC_AVPHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")))
        while file.read(1 << 20):
            pass


def commit_of(build: systems.Build) -> str:
    """That of the checkout which has the build: the programs don't know theirs. The manual can have changes."""
    git = ["git", "-C", str(build)]
    try:
        changes = machine.run([*git, "status", "--porcelain", "--untracked-files=no", "--", ":/", ":/!docs"])
        return machine.run([*git, "describe", "--always", "--exclude=*"]).strip() + ("-dirty" if changes else "")
    except machine.Failure:
        return "unknown"


def print_table(options: argparse.Namespace, results: Results) -> None:
    report.table(["load", "durability", "system", *COLUMNS.values(), "limit (CPU, disk busy)"])
    for row, runs in results.items():
        names = names_of(options, row)
        report.row(*names, *(report.with_spread([run[name] for run in runs]) for name in COLUMNS),
                   verdicts.limit(runs, options.rate if row[0] == "fixed" else 0))
        if (shortest := min(run["seconds"] for run in runs)) < options.seconds:
            report.note(f"{', '.join(names)}: a run ended after {shortest:.1f} s, at {options.gigabytes} GB.")
        if (compilers := max(run["compilers"] for run in runs)) > verdicts.COMPILERS_MAX:
            report.note(f"{', '.join(names)}: the JVMs' compilers still used {compilers:.0%} of a core in a run.")


def note_contests(options: argparse.Namespace, results: Results) -> None:
    """Between systems that are equally secured. The floor is no peer."""
    for (pace, durability, system), theirs in results.items():
        peer, dash, closed = system.partition("-")
        if peer in ("catamaran", "floor"):
            continue
        ours = results.get((pace, durability, f"catamaran{dash}{closed}"), [])
        for name in CONTESTED[pace]:
            report.contest(f"writes, {pace_name(options, pace)}, {CLASSES[durability]}: {COLUMNS[name]}",
                           SYSTEMS[system], (run[name] for run in ours), (run[name] for run in theirs), name == "rate")


def panels_of(options: argparse.Namespace, results: Results) -> list[list[chart.Panel]]:
    return [[chart.Panel(f"{CLASSES[durability]}, {pace_name(options, pace)}", f"{COLUMNS[name]} ({better} is better)",
                         {SYSTEMS[system]: [run[name] for run in results[pace, durability, system]]
                          for system in options.systems})
             for durability in options.durability] for pace, name, better in CHARTED if pace in options.only]


def measure(options: argparse.Namespace) -> None:
    if "floor" in options.systems:
        machine.need(options.build.floor)
    machine.need_space(options.data, int(options.gigabytes * SPACE_FACTOR * 1e9))
    options.chart.parent.mkdir(parents=True, exist_ok=True)
    commit = commit_of(options.build)
    method = (f"Records of {options.size:,} bytes, {options.partitions} partitions with three replicas, "
              + (f"medians (lowest to highest) of {options.rounds} runs" if options.rounds > 1 else "one run")
              + f" of {options.seconds} s.")
    for text in (f"Commit: {commit}", method, verdicts.LIMIT_RULE, verdicts.WARMTH_RULE):
        report.note(text)
    results: Results = collections.defaultdict(list)
    with contextlib.ExitStack() as stack:
        benchmark = Benchmark(stack, options)
        stack.callback(print_table, options, results)
        use_page_cache(options)
        # The fixed rate is first, since its many requests warm a JVM sooner. Kafka's long warm-up also warms the
        # client for Catamaran.
        for system, pace in itertools.product(reversed(options.systems), reversed(options.only)):
            benchmark.warm_up(system, pace)
        report.say("The warm-up is over.")
        for row in loads.in_turns(itertools.product(options.only, options.durability, options.systems), options.rounds):
            run = benchmark.run(row, options.seconds)
            results[row].append(run)
    note_contests(options, results)
    captions = [f"{method} Commit {commit}.", machine.describe()]
    options.chart.write_text(chart.draw(panels_of(options, results), captions), encoding="utf-8")
    report.say(f"The chart is in {options.chart}.")
