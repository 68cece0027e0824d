#!/usr/bin/env python3
"""Runs benchmarks. They print figures as tables, and need a release build and an idle machine.

  tests/bench/run.py                  list the benchmarks
  tests/bench/run.py NAME [OPTIONS]   run one; --help describes it and its options
  tests/bench/run.py all [OPTIONS]    run each in turn, with those of the common options that it has

The exit code is 1 if a benchmark failed, and 77 if the one that was named lacks a program or disk space.
"""

import argparse
import dataclasses
import importlib
import json
import os
import pathlib
import shlex
import signal
import subprocess
import sys
import tempfile
import types

HERE = pathlib.Path(__file__).resolve().parent
sys.path += [str(HERE.parent / folder) for folder in ("bench/common", "harness", "kafka", "conformance", "buckets")]
import arguments  # noqa: E402
import brokers  # noqa: E402
import machine  # noqa: E402
import report  # noqa: E402

SKIPPED = 77
IN_ALL = "--in-all"  # makes a benchmark ignore the common options that it doesn't have
# For page.py: names a file that gets the notes and contests as JSON. Only the tables are printed then.
RESULTS_VARIABLE = "CATAMARAN_BENCH_RESULTS"
KAFKA_VENV = machine.ROOT / "build/kafka/venv"
BUILDS: list[str] = []  # the versions of the measured programs


@dataclasses.dataclass(frozen=True)
class Script:
    """NAME/measure.py, which has add_options(parser) and measure(options). Its docstring is its help."""
    summary: str
    needs_confluent_kafka: bool = False

    def load(self, name: str) -> types.ModuleType:
        if self.needs_confluent_kafka and pathlib.Path(sys.prefix).resolve() != KAFKA_VENV.resolve():
            machine.fetch("tests/kafka/fetch.sh", "python")
            os.execv(KAFKA_VENV / "bin/python", [str(KAFKA_VENV / "bin/python"), *sys.argv])
        sys.path.insert(0, str(HERE / name))
        return importlib.import_module("measure")

    def run(self, name: str, words: list[str]) -> None:
        module = self.load(name)
        parser = arguments.Parser(name, module.__doc__)
        module.add_options(parser)
        options = parse(parser, words)
        for build in filter(None, (options.build, options.old)):
            machine.need(build.broker, build.client)
            BUILDS.append(f"{'Build' if build is options.build else 'Old build'}: {build.version()}")
        brokers.use(options.build.broker, options.build.client)
        brokers.KEEP = options.keep
        with workspace(options.data) as data:
            options.data = data.directory
            module.measure(options)


@dataclasses.dataclass(frozen=True)
class Program:
    """A benchmark in C++. Its command is below the build's tests/, and leaves out a word whose option has no value."""
    summary: str
    command: str
    seconds: int | None = None
    rounds: int | None = None

    def run(self, name: str, words: list[str]) -> None:
        program, *template = self.command.split()
        parser = arguments.Parser(name, f"Measures {self.summary}.\n\nRuns tests/{self.command} [ARGUMENT ...]")
        parser.data("." if "{data}" in template else tempfile.gettempdir())
        if "{seconds}" in self.command:
            parser.seconds(self.seconds)
        if "{rounds}" in self.command:
            parser.rounds(self.rounds)
        parser.add_argument("more", nargs="*", metavar="ARGUMENT",
                            help="as the program's source describes them. Put -- before one that starts with -")
        options = parse(parser, words)
        path = str(options.build.folder / "tests" / program)
        machine.need(path, *([options.build.broker] if "{broker}" in template else []))
        with workspace(options.data) as data:
            values = vars(options) | {"data": data.directory, "broker": options.build.broker}
            given = [word.format(**values) for word in template if "{seconds}" not in word or options.seconds]
            os.environ["TMPDIR"] = str(data.directory)  # for brokers that the program starts
            if code := subprocess.call(brokers.tied([path, *given, *options.more])):
                raise machine.Failure(f"{path} ended with code {code}")


BENCHMARKS: dict[str, Script | Program] = {
    "cost": Script("processor time, latency and memory of writes, reads and idle brokers"),
    "compare": Script("throughput and latency beside Apache Kafka, NATS JetStream and the machine's floor"),
    "transactions": Script("transactions beside Apache Kafka's, and beside plain writes"),
    "queues": Script("queues beside Apache Kafka's share groups, and what idle queues cost"),
    "jobs": Script("a million scheduled jobs beside NATS's schedules: lateness, memory, failover and plain jobs"),
    "tables": Script("gets and conditional puts beside etcd and NATS KV, and the failover of a full table"),
    "shapes": Script("up to 3,000 partitions, 1,000 producers or 50 readers, and a reader of old data"),
    "large": Script("small writes beside records of 50 MB", needs_confluent_kafka=True),
    "stalls": Script("the slowest write while a topic of 3,000 partitions is created, moved or deleted"),
    "trash": Script("the deletion of a topic of 4,000 partitions, and its return from the trash"),
    "backup": Script("a backup beside a consumer, a restore beside a producer, and their memory"),
    "scale": Script("100,000 partitions: creation, writes, failover, restarts, memory and /metrics"),
    "schemas": Script("the check of records against schemas, and a registry with 50,000 schemas"),
    "tier": Script("tiered storage with MinIO: writers, readers of the bucket, a new replica, and 100,000 objects"),
    "mirror": Script("a mirror of Apache Kafka beside MirrorMaker 2: catching up, lag, verify and promotion", True),
    "libraries": Script("the client libraries beside Kafka's clients: speed, idle groups, failover pauses", True),
    "overload": Script("whether overload stays with the producers that cause it", True),
    "batch": Program("checksums, encoding and compression of record batches", "bench/batch_bench {seconds}"),
    "storage": Program("the partition log beside bare system calls", "bench/storage_bench {data}"),
    "sync": Program("the strategies of the sync service", "bench/sync_bench {data} {seconds}", 3),
    "compaction": Program("compaction beside a bare copy", "bench/compaction_bench {data}"),
    "raft": Program("proposals per second of a quorum of three", "bench/raft_bench {data} {seconds}", 3),
    "raft-store": Program("synced writes of Raft's store", "bench/raft_store_bench {data} {seconds} {rounds}", 2, 3),
    "metadata": Program("the metadata and the controller alone, with many partitions", "bench/metadata_bench"),
    "metadata-rates": Program("idle and new partitions, and reads of the metadata",
                              "cluster/cluster_rates metadata_rates {broker} --seconds={seconds}"),
    "group-rates": Program("rebalances, commits and a coordinator's failover",
                           "cluster/cluster_rates group_rates {broker}"),
    "queue-keeper": Program("what a write costs a queue's coordinator", "bench/queue_keeper_bench"),
    "client": Program("the C++ library against one broker", "bench/client_bench {broker}"),
    "avro": Program("checks and conversions of records in Avro", "schema/avro/avro_bench"),
    "protobuf": Program("checks and conversions of records in Protobuf", "bench/protobuf_bench"),
}


def parse(parser: arguments.Parser, words: list[str]) -> argparse.Namespace:
    return parser.parse_known_args(words)[0] if IN_ALL in words else parser.parse_args(words)


def workspace(parent: pathlib.Path) -> brokers.Workspace:
    if not parent.is_dir():
        raise machine.Missing(f"{parent} isn't a directory. Name one with --data")
    return brokers.Workspace(parent)


def run_one(name: str, words: list[str]) -> int:
    """If the benchmark doesn't end well, the last line on standard error says why."""
    code, outcome = 0, ""
    try:
        BENCHMARKS[name].run(name, words)
    except machine.Missing as missing:
        report.say(f"skipped: {missing}")
        return SKIPPED
    except (AssertionError, OSError, subprocess.SubprocessError) as failure:
        first, _, details = str(failure).partition("\n")
        code, outcome = 1, f"{details}\nfailed: {first}".strip()
    except KeyboardInterrupt:
        code, outcome = 130, "interrupted"
    command = shlex.join(["tests/bench/run.py", name, *(word for word in words if word != IN_ALL)])
    notes = [f"Command: `{command}`", f"Machine: {machine.describe()}", *BUILDS, *report.NOTES]
    if code:
        notes.append("The benchmark didn't end well, so figures might be missing or have fewer runs.")
    if results := os.environ.get(RESULTS_VARIABLE):
        contests = [dataclasses.asdict(each) for each in report.CONTESTS]
        pathlib.Path(results).write_text(json.dumps({"notes": report.NOTES, "contests": contests}), encoding="utf-8")
    else:
        print("", *(f"- {note}" for note in notes), sep="\n", flush=True)
    if code:
        report.say(outcome)
    return code


def run_all(words: list[str]) -> int:
    """Each benchmark has a process of its own, since the folders have modules with the same names."""
    parser = arguments.Parser("all", "Runs each benchmark in turn. Without an option, each one has its default.")
    parser.data(None)
    parser.seconds(None, most=30)  # the lowest limit of any benchmark
    parser.rounds(None)
    parser.old()
    given = [f"--{name}={value}" for name, value in vars(parser.parse_args(words)).items() if value]
    outcomes, has_failed = [], False
    for name in BENCHMARKS:
        print(f"\n## {name}", flush=True)
        last = ""
        with subprocess.Popen([sys.executable, __file__, name, IN_ALL, *given], stderr=subprocess.PIPE, text=True,
                              errors="replace", start_new_session=True) as process:
            try:
                for last in process.stderr or []:
                    report.say(last.rstrip())
            except KeyboardInterrupt:
                process.terminate()
                process.communicate()
                return 130
        outcomes.append([name, last.strip() if process.returncode else "ran"])
        has_failed |= process.returncode not in (0, SKIPPED)
    print("\n## Summary")
    report.table(["benchmark", "outcome"], outcomes)
    return int(has_failed)


def main() -> int:
    name, *words = sys.argv[1:] or ["--help"]
    if name in ("-h", "--help"):
        print(__doc__, *(f"  {name:16}{each.summary}" for name, each in BENCHMARKS.items()), sep="\n")
        return 0
    if name not in ("all", *BENCHMARKS):
        report.say(f'"{name}" isn\'t a valid benchmark: use all, {", ".join(BENCHMARKS)}')
        return 2
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    return run_all(words) if name == "all" else run_one(name, words)


if __name__ == "__main__":
    sys.exit(main())
