"""Measures Apache Kafka and Catamaran with the same client, Kafka's producer for Java, over Kafka's protocol.

Each size takes 10 minutes. Needs a JDK 17 or newer and Maven. One system runs at a time, with three brokers.
Topics have three replicas and min.insync.replicas=2. The producer uses acks=all and idempotence, and doesn't compress.

A system with -closed has TLS on all links, SCRAM and 10,000 ACLs: --systems catamaran,catamaran-closed,kafka-closed

  page-cache   a batch is acknowledged when all in-sync replicas have written it (durability=async; Kafka's default)
  fsync        ... when they have synced it to disk (durability=sync; flush.messages=1 in Kafka)

  write        as fast as possible, with linger.ms=5
  latency      at --rate, with linger.ms=0: from the time at which a record is due until it's acknowledged

A cell has the median of all rounds, and the lowest and highest in parentheses. Without a warm-up, cold JVMs make the
figures useless.
"""

import argparse
import itertools
import json
import pathlib

import arguments
import certificates
import loads
import machine
import report
import systems
from arguments import number
from systems import BROKERS

CLASSES = {"page-cache": "page cache", "fsync": "fsync"}
RECORD_OVERHEAD_BYTES = 12
LATER_WARM_UP_SECONDS = 20  # the JVMs of the first row go on running
DURABILITY: dict[str, dict[str, loads.Words]] = {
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

Row = tuple[str, str, int]  # the measurement, the durability, and the bytes of a record
Results = dict[Row, list[dict[str, float]]]


def add_options(parser: arguments.Parser) -> None:
    parser.data("/var/tmp")
    parser.seconds(10, most=90)
    parser.rounds(3)
    parser.port(19300)
    parser.some("only", FIGURES, "measurements")
    parser.some("durability", CLASSES, "durability classes")
    parser.option("systems", arguments.some_of(SYSTEMS), "kafka,catamaran", "what runs")
    parser.option("sizes", lambda text: list(map(number(1, 100_000), text.split(","))), "100,1024", "bytes of a record")
    parser.option("warm-up", number(0, 600), 90,
                  f"seconds of load before a system's first row; before the others at most {LATER_WARM_UP_SECONDS}")
    parser.option("gigabytes", number(1, 10_000), 8, "a run ends early when its replicas together have this size")
    parser.option("rate", number(1, 10**6), 5000, "records per second of `latency`")
    parser.option("batch-bytes", number(1, 10**6), systems.BATCH_BYTES, "batch.size of the producer")
    parser.option("partitions", number(1, 100), 3, "of the topic")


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


def cluster_of(options: argparse.Namespace, system: str, secrets: pathlib.Path | None) -> systems.System:
    if system.startswith("kafka"):
        return systems.Kafka(options.data, options.port, secrets)
    # Only the harness uses gRPC, as the administrator ANONYMOUS.
    flags = [f"--tls.certificate={secrets}/broker.pem", f"--tls.key={secrets}/broker.key",
             f"--tls.broker_ca={secrets}/ca.pem", "--tls.brokers=required", "--security.permissions=enforce",
             f"--security.admin_password_file={secrets}/password", "--security.admins=User:ANONYMOUS",
             "--tls.kafka=required", "--security.login=optional"] if secrets else []
    return systems.Catamaran(options.build, options.data, *flags)


def words_of(options: argparse.Namespace, system: str, row: Row) -> loads.Words:
    """What Load.java needs to know of a row."""
    measurement, durability, size = row
    paced = measurement == "latency"
    return {
        "partitions": options.partitions, "replicas": BROKERS, "record_bytes": size,
        "rate": options.rate if paced else 0,
        "records_max": options.gigabytes * 10**9 // (BROKERS * (size + RECORD_OVERHEAD_BYTES)),
        "topic.min.insync.replicas": systems.MIN_IN_SYNC, **DURABILITY[system.removesuffix("-closed")][durability],
        "producer.acks": "all",
        "producer.linger.ms": 0 if paced else systems.LINGER_MS,
        "producer.batch.size": options.batch_bytes}


def measure_system(options: argparse.Namespace, system: str, rows: list[Row]) -> Results:
    """Each system gets a client that is equally cold."""
    secrets = options.data / "secrets" if system.endswith("-closed") else None
    results: Results = {row: [] for row in rows}
    with (cluster_of(options, system, secrets) as cluster,
          loads.java_with_kafka(pathlib.Path(__file__).with_name("Load.java")) as ask):
        def run(row: Row, seconds: int) -> dict[str, float]:
            words = {**words_of(options, system, row), "producer.bootstrap.servers": cluster.kafka_addresses,
                     "brokers": ",".join(map(str, cluster.pids)), "seconds": seconds,
                     **(login_words(secrets) if secrets else {})}
            with loads.leaving_no_data(options.data):
                return dict(json.loads(ask(loads.as_line(words, "\t"))))

        for row in rows:
            warm = 0.0
            wanted = options.warm_up if row == rows[0] else min(options.warm_up, LATER_WARM_UP_SECONDS)
            while (left := round(wanted - warm)) > 0:
                warm += run(row, min(left, 90))["seconds"]
            for _ in range(options.rounds):
                results[row].append(result := run(row, options.seconds))
                figures = "; ".join(f"{label}: {report.shown(result[name])}" for name, label in FIGURES[row[0]].items())
                report.say(f"{system} {row[0]} {row[1]} {row[2]} B, {result['seconds']:.1f} s: {figures}")
    return results


def print_table(rows: list[Row], results: dict[str, Results]) -> None:
    columns = [column for column in COLUMNS if any(column[0] == row[0] for row in rows)]
    report.table(["durability", "record", "system", *(heading for _, _, heading, _ in columns)])
    for durability, size in dict.fromkeys(row[1:] for row in rows):
        for system, runs in sorted(results.items()):
            cells = [report.with_spread([run[name] / unit for run in runs[measurement, durability, size]])
                     for measurement, name, _, unit in columns]
            report.row(CLASSES[durability], f"{size:,} B", system.title(), *cells)


def measure(options: argparse.Namespace) -> None:
    machine.need_space(options.data, (options.gigabytes + 2) * 10**9)
    make_secrets(options.data)
    rows = list(itertools.product(options.only, options.durability, options.sizes))
    print_table(rows, {system: measure_system(options, system, rows) for system in options.systems})
    report.note(f"Runs: {options.rounds} for each cell, of at most {options.seconds} s, after a warm-up of "
                f"{options.warm_up} s. A cell has their median, and the lowest and highest in parentheses.")
