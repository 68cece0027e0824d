#!/usr/bin/env python3
"""Measures Apache Kafka and Catamaran with the same client, Kafka's producer for Java, over Kafka's protocol.

  tests/bench/kafka/same_client.py                                       everything; --sizes 1024 takes 10 minutes
  tests/bench/kafka/same_client.py --durability page-cache --only latency
  tests/bench/kafka/same_client.py --seconds 2 --warm-up 0 --rounds 1    a trial: cold JVMs make the figures useless

Needs a JDK 17 or newer, Maven, a release build and an idle machine. Only one system runs at a time, with three brokers.
Topics have three replicas and min.insync.replicas=2. The producer uses acks=all and idempotence, and doesn't compress.

A system with -closed has TLS on all links, SCRAM and 10,000 ACLs: --systems catamaran,catamaran-closed,kafka-closed

  page-cache   a batch is acknowledged when all in-sync replicas have written it (durability=async; Kafka's default)
  fsync        ... when they have synced it to disk (durability=sync; flush.messages=1 in Kafka)

  write        as fast as possible, with linger.ms=5
  latency      at --rate, with linger.ms=0: from the time at which a record is due until it's acknowledged

Each run goes to standard error, with more figures. Standard output gets the table of docs/performance.md: the median of
all rounds, and the lowest and highest in parentheses.
"""

import argparse
import contextlib
import itertools
import json
import os
import pathlib
import shlex
import shutil
import signal
import statistics
import sys
import tempfile

import compare
import machine
import systems

sys.path.append(str(compare.ROOT / "tests/kafka"))
import brokers as real_brokers  # noqa: E402
import certificates  # noqa: E402
import harness  # noqa: E402

BROKERS = 3
RECORD_OVERHEAD_BYTES = 12
LATER_WARM_UP_SECONDS = 20  # the JVMs of the first row go on running
DURABILITY = {
    "kafka": {"page-cache": {}, "fsync": {"topic.flush.messages": 1}},
    "catamaran": {"page-cache": {"topic.durability": "async"}, "fsync": {"topic.durability": "sync"}},
}
SYSTEMS = (*DURABILITY, *(f"{system}-closed" for system in DURABILITY))
ACLS = 10_000
PASSWORD = "of-a-benchmark"
BOTH = {"rate": "records/s", "brokers": "brokers' processor time, µs/record",
        "client": "client's processor time, µs/record"}
FIGURES = {"write": BOTH,
           "latency": {"50": "median, µs", "99": "99th percentile, µs", "99.9": "99.9th percentile, µs", **BOTH}}
# The measurement, the name of its figure, the heading, and the figure's value for 1 in the table.
COLUMNS = [("write", "rate", "records per second", 1), ("write", "brokers", "brokers' CPU time per record, µs", 1),
           ("latency", "50", "median latency, ms", 1000), ("latency", "99", "99th percentile, ms", 1000)]


def make_secrets(directory: pathlib.Path) -> None:
    """What both closed systems use, as kafka.sh describes it."""
    broker = certificates.Authority(directory, "secrets").issue("broker", certificates.BROKER_NAMES)
    broker.certificate.write_text(broker.key.read_text() + broker.certificate.read_text())
    (directory / "secrets/password").write_text(PASSWORD)


def login_words(secrets: pathlib.Path) -> dict[str, object]:
    def login(user: str) -> str:
        return (f'org.apache.kafka.common.security.scram.ScramLoginModule required username="{user}" '
                f'password="{PASSWORD}";')

    return {"acls": ACLS, "password": PASSWORD, "producer.security.protocol": "SASL_SSL",
            "producer.ssl.truststore.type": "PEM", "producer.ssl.truststore.location": secrets / "ca.pem",
            "producer.sasl.mechanism": "SCRAM-SHA-256", "producer.sasl.jaas.config": login("load"),
            "admin.sasl.jaas.config": login("admin")}


@contextlib.contextmanager
def running(system, directory, port):
    """The version, the addresses and the process ids of a new cluster."""
    secrets = directory / "secrets" if system.endswith("-closed") else None
    if system.startswith("catamaran"):
        # Only the harness uses gRPC, as the administrator ANONYMOUS.
        flags = [f"--tls.certificate={secrets}/broker.pem", f"--tls.key={secrets}/broker.key",
                 f"--tls.broker_ca={secrets}/ca.pem", "--tls.brokers=required", "--security.permissions=enforce",
                 f"--security.admin_password_file={secrets}/password", "--security.admins=User:ANONYMOUS",
                 "--tls.kafka=required", "--security.login=optional"] if secrets else []
        real_brokers.use_build(harness.options.build)
        with real_brokers.Cluster(BROKERS, *flags, kafka=True) as cluster:
            version = machine.run([real_brokers.CATAMARAND, "--version"]).split()[-1]
            yield (f"Catamaran {version}", ",".join(each.kafka for each in cluster.brokers),
                   [each.process.pid for each in cluster.brokers])
        return
    kafka = systems.Kafka(systems.Shape(BROKERS, partitions=0, record_bytes=0), directory / system, port, secrets)
    try:
        kafka.start()
        yield f"Apache Kafka {kafka.version}", kafka.addresses, kafka.brokers
    finally:
        kafka.stop()


def words_of(options, system, row):
    """What Load.java needs to know of a row."""
    measurement, durability, size = row
    paced = measurement == "latency"
    return {
        "partitions": options.partitions, "replicas": BROKERS, "record_bytes": size, "seconds": options.seconds,
        "rate": options.rate if paced else 0,
        "records_max": options.gigabytes * 10**9 // (BROKERS * (size + RECORD_OVERHEAD_BYTES)),
        "topic.min.insync.replicas": 2, **DURABILITY[system.removesuffix("-closed")][durability],
        "producer.acks": "all",
        "producer.linger.ms": 0 if paced else systems.LINGER_MS,
        "producer.batch.size": options.batch_bytes}


def run_once(client, directory, words):
    """Returns when the run's records have left the disk, so that the next run has room and doesn't pay for them."""
    before = machine.stored_bytes(directory)
    result = json.loads(client.ask("\t".join(f"{name}={value}" for name, value in words.items())))
    harness.wait_for("the deletion of the topic", lambda: machine.stored_bytes(directory) < before + (64 << 20))
    os.sync()
    return result


def measure(options, system, rows, directory):
    """The system's version, and the results of each row. Each system gets a client that is equally cold."""
    results = {row: [] for row in rows}
    with (running(system, directory, options.port) as (version, addresses, brokers),
          harness.Process(directory, "client", [systems.KAFKA, "run", systems.HERE / "Load.java"]) as client):
        for row in rows:
            words = {**words_of(options, system, row), "producer.bootstrap.servers": addresses,
                     "brokers": ",".join(map(str, brokers)),
                     **(login_words(directory / "secrets") if system.endswith("-closed") else {})}
            warm = 0
            wanted = options.warm_up if row == rows[0] else min(options.warm_up, LATER_WARM_UP_SECONDS)
            while (left := round(wanted - warm)) > 0:
                warm += run_once(client, directory, {**words, "seconds": min(left, 90)})["seconds"]
            for _ in range(options.rounds):
                result = run_once(client, directory, words)
                results[row].append(result)
                figures = "; ".join(f"{label}: {shown(result[name])}" for name, label in FIGURES[row[0]].items())
                compare.say(f"{system} {row[0]} {row[1]} {row[2]} B, {result['seconds']:.1f} s: {figures}")
    return version, results


def shown(value: float) -> str:
    """Three significant digits."""
    return f"{float(f'{value:.3g}'):,.0f}" if value >= 100 else f"{value:.3g}"


def with_spread(values: list[float]) -> str:
    median = shown(statistics.median(values))
    return median if len(values) == 1 else f"{median} ({shown(min(values))} to {shown(max(values))})"


def table(rows, results):
    columns = [column for column in COLUMNS if any(column[0] == row[0] for row in rows)]
    lines = [["durability", "record", "system", *(heading for _, _, heading, _ in columns)],
             ["---"] * 3 + ["---:"] * len(columns)]
    for durability, size in dict.fromkeys(row[1:] for row in rows):
        for system, runs in sorted(results.items()):
            cells = [with_spread([run[name] / unit for run in runs[measurement, durability, size]])
                     for measurement, name, _, unit in columns]
            lines.append([compare.CLASSES[durability], f"{size:,} B", system.title(), *cells])
    return "\n".join(f"| {' | '.join(line)} |" for line in lines)


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    number, some_of = compare.number, compare.some_of
    for name, kind, default, meaning in [
        ("systems", some_of(SYSTEMS), "kafka,catamaran", "what runs"),
        ("only", some_of(tuple(FIGURES)), "write,latency", "measurements"),
        ("durability", some_of(tuple(compare.CLASSES)), "page-cache,fsync", "durability classes"),
        ("sizes", lambda text: list(map(number(1, 100000), text.split(","))), "100,1024", "bytes of a record"),
        ("seconds", number(1, 90), 10, "length of a run"),
        ("warm-up", number(0, 600), 90,
         f"seconds of load before a system's first row; before the others at most {LATER_WARM_UP_SECONDS}"),
        ("rounds", number(1, 99), 3, "runs of each row"),
        ("gigabytes", number(1, 10000), 8, "a run ends early when its replicas together have this size"),
        ("rate", number(1, 10**6), 5000, "records per second of `latency`"),
        ("batch-bytes", number(1, 10**6), systems.BATCH_BYTES, "batch.size of the producer"),
        ("partitions", number(1, 100), 3, "of the topic"),
        ("port", number(1024, 65000), 19300, "the first of Kafka's six ports"),
        ("build", pathlib.Path, compare.ROOT / "build/release", "build tree"),
        ("data", pathlib.Path, "/var/tmp", "directory on the disk to measure"),
    ]:
        parser.add_argument(f"--{name}", type=kind, default=default, help=f"{meaning}: %(default)s")
    options = parser.parse_args()
    if not systems.has_programs(options.build):
        parser.error(f"{options.build} has no catamarand and catamaran. Build them, or use --build")
    if not options.data.is_dir() or shutil.disk_usage(options.data).free < (options.gigabytes + 2) * 10**9:
        parser.error(f"{options.data} must be a directory with {options.gigabytes + 2} GB free")
    return options


def main():
    options = parse_arguments()
    harness.options.build = options.build.resolve()
    for name in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(name, compare.interrupt)
    rows = list(itertools.product(options.only, options.durability, options.sizes))
    versions, results = {}, {}
    try:
        machine.run([systems.KAFKA, "fetch"], seconds_max=1800)
        with tempfile.TemporaryDirectory(prefix="kafka-comparison-", dir=options.data.resolve(),
                                         ignore_cleanup_errors=True) as directory:
            tempfile.tempdir = directory  # for Catamaran's brokers
            make_secrets(pathlib.Path(directory))
            for system in options.systems:
                versions[system], results[system] = measure(options, system, rows, pathlib.Path(directory))
    except (machine.Failure, AssertionError) as failure:
        sys.exit(f"same_client.py: {failure}")
    except KeyboardInterrupt:
        sys.exit(130)
    print(f"{table(rows, results)}\n\n"
          f"- Command: `{shlex.join(['tests/bench/kafka/same_client.py', *sys.argv[1:]])}`\n"
          f"- Versions: {', '.join(sorted(set(versions.values()), reverse=True))}\n"
          f"- Machine: {machine.describe()}\n"
          f"- Runs: {options.rounds} for each cell, of at most {options.seconds} s, after a warm-up of "
          f"{options.warm_up} s. A cell has their median, and the lowest and highest in parentheses.")


if __name__ == "__main__":
    main()
