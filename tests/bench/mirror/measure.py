"""Measures a mirror from three nodes of Apache Kafka to three brokers, with default settings.

  catch-up    copies three full partitions, and so does MirrorMaker 2 with three tasks and Kafka's own JVM flags.
              The first third warms up, and doesn't count
  lag         from the source's acknowledgment to a consumer here, at 2,000 records per second. The copiers take
              turns, for --rounds runs each. Kafka syncs every 250 records, since it shares the disk with the target
  verify      `mirror verify` beside catching up, also through a proxy that adds a round trip of 80 ms
  promotion   from `mirror promote` of 1,000 partitions and a group, until each partition has taken a record
"""

import argparse
import contextlib
import gc
import os
import statistics
import time
import types
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

import confluent_kafka as client

import arguments
import brokers
import far_source
import harness
import machine
import programs
import report
import systems
import usage
import witness

PEER = "MirrorMaker 2"
RATE = "records per second"
PARTITIONS = 3
STEADY_RATE = 2000
FLUSHED_RECORDS = 250
MANY_PARTITIONS = 1000
VERIFIED_RECORDS = 600_000
FAR_ROUND_TRIP_SECONDS = 0.08

Copier = Callable[[str], contextlib.AbstractContextManager[tuple[str, list[int]]]]


class Rig(brokers.Workspace):
    def __init__(self, options: argparse.Namespace) -> None:
        super().__init__(options.data)
        self.options = options

    def start(self) -> None:
        machine.fetch("tests/kafka/fetch.sh", "java")
        self.source = self.enter_context(systems.Kafka(self.directory, self.options.port))
        (self.directory / "old.toml").write_text(f"brokers = '{self.source.kafka_addresses}'\ntls = false\n")
        self.target = self.enter_context(systems.Catamaran(
            self.options.build, self.directory, f"--mirror.sources={self.directory}", *self.options.flag))
        self.run = self.target.cluster.run
        self.there, self.here = (witness.Witness(types.SimpleNamespace(bootstrap=side.kafka_addresses))
                                 for side in (self.source, self.target))

    def consumer(self, topic: str) -> contextlib.closing[client.Consumer]:
        self.here.wait_until_known(topic)
        return contextlib.closing(client.Consumer({"bootstrap.servers": self.target.kafka_addresses, "group.id": "-"}))

    # Both give the name of the copy, and the processes that make it.
    @contextlib.contextmanager
    def mirror(self, topic: str) -> Iterator[tuple[str, list[int]]]:
        self.run("mirror", "create", "old", "--topics", topic, "--groups=*")
        yield topic, self.target.pids
        self.run("mirror", "promote", "old", "--force", "--yes")
        self.run("mirror", "delete", "old", "--yes")
        self.target.delete_topic(topic)

    @contextlib.contextmanager
    def mirror_maker(self, topic: str) -> Iterator[tuple[str, list[int]]]:
        """Each run has its own name for the source, and so its own state."""
        file = programs.write_properties(self.directory / "settings", {
            "clusters": f"{topic}-at,new", f"{topic}-at.bootstrap.servers": self.source.kafka_addresses,
            "new.bootstrap.servers": self.target.kafka_addresses, f"{topic}-at->new.enabled": "true", "topics": topic,
            "tasks.max": PARTITIONS, "replication.factor": systems.BROKERS, "emit.heartbeats.enabled": "false",
            "new.plugin.discovery": "service_load"})
        command = programs.java("jars/connect", "-Xmx2g", "org.apache.kafka.connect.mirror.MirrorMaker", file)
        command[1:3] = "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20"
        with harness.Process(self.directory, "mirror-maker", command) as process:
            yield f"{topic}-at.{topic}", [*self.target.pids, process.popen.pid]
        self.target.delete_topic(f"{topic}-at.{topic}")


def time_copy(rig: Rig, records: int, topic: str, processes: list[int],
              partitions: int = PARTITIONS) -> tuple[float, float]:
    """Records per second, and microseconds of processor time for each."""
    def copied() -> int:
        with contextlib.suppress(client.KafkaException):
            return sum(consumer.get_watermark_offsets(client.TopicPartition(topic, n))[1] for n in range(partitions))
        return 0

    marks = []
    with rig.consumer(topic) as consumer:
        for goal in (records // 3, records):
            while (count := copied()) < goal:
                time.sleep(0.05)
                brokers.wait_for("the copy", lambda: copied() > count)
            marks.append((count, time.monotonic(), usage.of(processes).seconds))
    done, seconds, used = (after - before for before, after in zip(*marks, strict=True))
    return done / seconds, used / done * 1e6


def catch_up(rig: Rig) -> None:
    report.table(["record, bytes", "copier", "records/s", "processor time with the brokers', µs per record"])
    for size, records in ((100, 3_000_000), (1024, 450_000)):
        topic = f"full{size}"
        rig.there.create(topic, PARTITIONS)
        machine.run([systems.KAFKA, "run", "org.apache.kafka.tools.ProducerPerformance", f"--topic={topic}",
                     f"--num-records={records}", f"--record-size={size}", "--throughput=-1",
                     f"--bootstrap-server={rig.source.kafka_addresses}"], systems.BENCH_SECONDS_MAX)
        figures = []
        for name, copier in ((PEER, rig.mirror_maker), ("mirror", rig.mirror)):
            os.sync()
            with copier(topic) as copy:
                figures.append(time_copy(rig, records, *copy))
            report.row(str(size), name, *map(report.shown, figures[-1]))
        report.row(str(size), "ratio", *(f"{ours / theirs:.2f}" for theirs, ours in zip(*figures, strict=True)))
        for unit, theirs, ours in zip((RATE, "processor time per record, µs"), *figures, strict=True):
            report.contest(f"a mirror catches up, {size:,} B: {unit}", PEER, [ours], [theirs], unit == RATE)
        rig.source.delete_topic(topic)


def time_verify(rig: Rig, source: str, topic: str, partitions: int) -> tuple[float, float]:
    """Records per second of catching up, and of the whole command `mirror verify`."""
    rig.run("mirror", "create", source, "--topics", topic)
    copied = time_copy(rig, VERIFIED_RECORDS, topic, rig.target.pids, partitions)[0]
    began = time.monotonic()
    verdict = machine.run(rig.target.command("mirror", "verify", source), systems.BENCH_SECONDS_MAX)
    seconds = time.monotonic() - began
    assert verdict.startswith("Equal:"), verdict
    rig.run("mirror", "promote", source, "--force", "--yes")
    rig.run("mirror", "delete", source, "--yes")
    rig.target.delete_topic(topic)
    return copied, VERIFIED_RECORDS / seconds


def verify(rig: Rig) -> None:
    report.table(["partitions", "round trip, ms", "catching up, records/s", "verify, records/s", "ratio"])
    with far_source.FarSource(rig.source.kafka_addresses, FAR_ROUND_TRIP_SECONDS) as far:
        (rig.directory / "far.toml").write_text(f"brokers = '{far.addresses}'\ntls = false\n")
        for partitions in (1, PARTITIONS, 48):
            topic = f"verified{partitions}"
            rig.there.create(topic, partitions)
            machine.run([systems.KAFKA, "run", "org.apache.kafka.tools.ProducerPerformance", f"--topic={topic}",
                         f"--num-records={VERIFIED_RECORDS}", f"--record-size={systems.RECORD_BYTES}",
                         "--throughput=-1", f"--bootstrap-server={rig.source.kafka_addresses}"],
                        systems.BENCH_SECONDS_MAX)
            for source, seconds in (("old", 0.0), ("far", FAR_ROUND_TRIP_SECONDS)):
                os.sync()
                copied, verified = time_verify(rig, source, topic, partitions)
                report.row(str(partitions), f"{1000 * seconds:.0f}", report.shown(copied), report.shown(verified),
                           f"{verified / copied:.2f}")
            rig.source.delete_topic(topic)


def write_steadily(rig: Rig, topic: str, records: int) -> dict[bytes, float]:
    """When each key was acknowledged."""
    times: dict[bytes, float] = {}
    producer = client.Producer({"bootstrap.servers": rig.source.kafka_addresses})
    began = time.monotonic()
    for n in range(records):
        while time.monotonic() < began + n / STEADY_RATE:
            producer.poll(0.001)
        producer.produce(topic, bytes(systems.RECORD_BYTES), str(n),
                         on_delivery=lambda _, record: times.update({record.key(): time.monotonic()}))
    producer.flush()
    return times


def time_lag(rig: Rig, topic: str, copier: Copier) -> tuple[float, float]:
    """The median and the 99th percentile, in ms."""
    records = 2 * STEADY_RATE * rig.options.seconds  # the first half warms up
    # Otherwise the kernel writes 30 s of Kafka's records at once, and the target's syncs on that disk wait for it.
    rig.there.create(topic, PARTITIONS, {"flush.messages": str(FLUSHED_RECORDS)})
    with copier(topic) as (copy, _), rig.consumer(copy) as consumer, ThreadPoolExecutor() as pool:
        consumer.assign([client.TopicPartition(copy, n, 0) for n in range(PARTITIONS)])
        os.sync()  # an earlier run has deleted its topics
        gc.disable()  # a collection would stop the consumer, and count as lag
        try:
            written = pool.submit(write_steadily, rig, topic, records)
            read = [(consumer.poll(brokers.WAIT_SECONDS_MAX).key(), time.monotonic()) for _ in range(records)]
        finally:
            gc.enable()
    rig.source.delete_topic(topic)
    cuts = statistics.quantiles((1000 * (at - written.result()[key]) for key, at in read[records // 2:]), n=100)
    return cuts[49], cuts[98]


def lag(rig: Rig) -> None:
    copiers: dict[str, Copier] = {PEER: rig.mirror_maker, "mirror": rig.mirror}
    runs: dict[str, list[tuple[float, float]]] = {name: [] for name in copiers}
    for turn in range(rig.options.rounds):
        for n, name in enumerate(sorted(copiers, reverse=turn % 2 == 1)):
            runs[name].append(time_lag(rig, f"steady{turn}{n}", copiers[name]))
            report.say(f"{name}: {' and '.join(map(report.shown, runs[name][-1]))} ms")
    report.table(["copier", "median lag, ms", "99th percentile, ms"],
                 [[name, *(report.with_spread(list(each)) for each in zip(*figures, strict=True))]
                  for name, figures in runs.items()])
    for index, unit in enumerate(("median", "99th percentile")):
        ours, theirs = ([run[index] for run in runs[name]] for name in ("mirror", PEER))
        report.contest(f"a mirror's lag: {unit}, ms", PEER, ours, theirs)


def promotion(rig: Rig) -> None:
    records = [{"partition": n, "value": "v"} for n in range(MANY_PARTITIONS)]
    rig.there.create("many", MANY_PARTITIONS)
    rig.there.write("many", records)
    rig.there.commit("readers", "many", [1] * MANY_PARTITIONS)
    with rig.mirror("many"):
        brokers.wait_for("the copy", lambda: "Copied groups" in rig.run("mirror", "describe"))
        rig.there.write("many", records)
        rig.there.commit("readers", "many", [2] * MANY_PARTITIONS)
        began = time.monotonic()
        rig.run("mirror", "promote", "old", "--writers-stopped", "--yes")
        promoted = time.monotonic()
        rig.here.write("many", records)
        report.table(["promotion, s", "with the first writes, s"],
                     [[report.shown(end - began) for end in (promoted, time.monotonic())]])
        assert rig.here.committed("readers", "many") == [2] * MANY_PARTITIONS


ROWS = {"catch-up": catch_up, "lag": lag, "verify": verify, "promotion": promotion}


def add_options(parser: arguments.Parser) -> None:
    parser.data("/var/tmp")
    parser.seconds(15)
    parser.rounds(5)
    parser.some("rows", ROWS, "what to measure")
    parser.port(19_892)
    parser.flag()


def measure(options: argparse.Namespace) -> None:
    machine.need_space(options.data, 4 * 10**9)
    with Rig(options) as rig:
        for row in options.rows:
            ROWS[row](rig)
