"""Shows whether overload stays with the producers that cause it.

50 producers saturate three brokers, half of them on each port. Meanwhile three Kafka consumers with default settings
share the topic, and `catamaran topic list` runs once a second. The exit code is 1 if the group rebalances, or if a
`topic list` fails or takes more than a second.

Linux shares the processors among sessions. The producers have one together, and the consumers and the command line
have their own, as from another terminal. Otherwise their times would be those of their wait among the producers.

Needs about 5 GiB of memory and 10 GiB of disk space.
"""

import argparse
import dataclasses
import pathlib
import shutil
import statistics
import subprocess
import sys
import tempfile
import time

import arguments
import brokers
import harness
import machine
import programs
import report
import systems

KAFKA_CLIENT = pathlib.Path(__file__).with_name("kafka_client.py")
TOPIC = "load"
PARTITIONS = 24
PRODUCERS_PER_PORT = 25  # each buffers 32 MiB, so that those of one port can fill limits.inflight_bytes of all brokers
CONSUMERS = 3
RECORD_BYTES = 64 << 10
LIST_SECONDS_MAX = 1.0
MIB = 1 << 20
# The logs take 3 GiB, and what arrives between two checks of retention.
TOPIC_SETTINGS = (f"--config=retention.bytes={32 * MIB}", f"--config=segment.bytes={8 * MIB}")
FREE_BYTES_AT_START_MIN = 10 << 30
FREE_BYTES_MIN = 2 << 30


@dataclasses.dataclass
class Samples:
    list_seconds: list[float] = dataclasses.field(default_factory=list)
    failed_lists: int = 0
    inflight_bytes: list[list[float]] = dataclasses.field(default_factory=list)  # of each broker
    restarted_producers: int = 0


def add_options(parser: arguments.Parser) -> None:
    parser.data(tempfile.gettempdir())
    parser.seconds(300)


def metric(cluster: brokers.Cluster, name: str) -> list[float]:
    """The value on each broker."""
    return [systems.metric(broker, name) for broker in cluster.brokers]


def start(cluster: brokers.Cluster, role: str) -> harness.Process:
    bootstrap = ",".join(broker.kafka for broker in cluster.brokers)
    command = [sys.executable, KAFKA_CLIENT, role, bootstrap, TOPIC, RECORD_BYTES]
    if role == "grpc":
        command = [brokers.CATAMARAN, "--brokers", cluster.addresses, "bench", "produce", TOPIC,
                   "--records", 10**9, "--size", RECORD_BYTES]
    process = harness.Process(cluster.directory, role, ["setsid", *command] if role == "consume" else command)
    cluster.callback(process.kill)
    return process


def list_topics(cluster: brokers.Cluster, samples: Samples) -> None:
    done = subprocess.run(["bash", "-c", 'TIMEFORMAT=%R; time "$0" topic list', brokers.CATAMARAN], check=False,
                          capture_output=True, env=brokers.environment(cluster.addresses), start_new_session=True)
    samples.failed_lists += done.returncode != 0
    samples.list_seconds.append(float(done.stderr.split()[-1].replace(b",", b".")))


def watch(cluster: brokers.Cluster, producers: list[harness.Process], seconds: float) -> Samples:
    samples = Samples()
    end = time.monotonic() + seconds
    while (started := time.monotonic()) < end:
        list_topics(cluster, samples)
        samples.inflight_bytes.append(metric(cluster, "rpc_inflight_bytes"))
        assert shutil.disk_usage(cluster.directory).free >= FREE_BYTES_MIN, "the disk is almost full"
        for index, producer in enumerate(producers):
            if producer.popen.poll() is not None:  # the load must not fall
                report.say(f"A producer ended: {producer.tail()}")
                producers[index] = start(cluster, producer.name)
                samples.restarted_producers += 1
        time.sleep(max(0, started + 1 - time.monotonic()))
    return samples


def overload(cluster: brokers.Cluster, seconds: float) -> bool:
    """Prints the figures, and returns whether they are good."""
    cluster.run("topic", "create", TOPIC, "--partitions", PARTITIONS, *TOPIC_SETTINGS)
    members = [start(cluster, "consume") for _ in range(CONSUMERS)]
    members[0].wait_for("even shares", lambda: programs.share_evenly(members, PARTITIONS))
    settled = [len(member.lines()) for member in members]

    started = time.monotonic()
    producers = [start(cluster, role) for _ in range(PRODUCERS_PER_PORT) for role in ("grpc", "produce")]
    samples = watch(cluster, producers, seconds)
    written, read = (sum(metric(cluster, f"{name}_bytes_total")) / MIB / (time.monotonic() - started)
                     for name in ("produce", "fetch"))
    events = [member.lines()[known:] for member, known in zip(members, settled, strict=True)]

    rebalances = max(lines.count("revoked") for lines in events)
    commits = [line.split()[1:] for lines in events for line in lines if line.startswith("commit ")]
    commit_seconds = [float(took) for took, _ in commits] or [float("nan")]
    peaks = ", ".join(f"{max(each) / MIB:.0f}" for each in zip(*samples.inflight_bytes, strict=True))
    report.table(["what", "figure"], [
        ("rebalances", str(rebalances)),
        ("topic list", f"median {statistics.median(samples.list_seconds):.2f} s, slowest "
         f"{max(samples.list_seconds):.2f} s, {samples.failed_lists} of {len(samples.list_seconds)} failed"),
        ("commits", f"median {statistics.median(commit_seconds):.2f} s, slowest {max(commit_seconds):.2f} s, "
         f"{sum(outcome != 'ok' for _, outcome in commits)} of {len(commits)} failed"),
        ("throughput", f"{written:.0f} MiB/s written, {read:.0f} MiB/s read"),
        ("bytes in flight", f"at most {peaks} MiB, sampled after each topic list"),
        ("producers", f"{samples.restarted_producers} ended and were restarted")])
    return rebalances == 0 and samples.failed_lists == 0 and max(samples.list_seconds) <= LIST_SECONDS_MAX


def measure(options: argparse.Namespace) -> None:
    machine.need_space(options.data, FREE_BYTES_AT_START_MIN)
    with brokers.Cluster(3, kafka=True, parent=options.data) as cluster:
        is_good = overload(cluster, options.seconds)
    if not is_good:
        raise machine.Failure("the group rebalanced, or a `topic list` failed or was slow")
