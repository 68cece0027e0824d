"""Measures tiered storage with three brokers, MinIO on loopback, and records of 1 KiB. Each row has a new cluster.

  writers     1.5 GB go to three partitions at full speed: untiered, uploaded, and also deleted locally
  reader      one consumer reads 1 GB from the bucket, with 50 ms added to each request
  neighbors   2,000 records per second are written, alone and beside four consumers that each read 500 MB of their
              own from the bucket, again and again: with the 50 ms, and without
  join        a partition of 10 GB with 200 MB local gets another replica, and so does an untiered one of 300 MB
  objects     memory and metadata of one broker on the way to 100,000 objects of 64 KiB in a folder. Each object costs
              several syncs, so --data=/dev/shm is much faster
"""

import argparse
import collections
import concurrent.futures
import contextlib
import os
import threading
import time
from collections.abc import Iterator

import arguments
import brokers
import loads
import machine
import proxy
import report
import stores
import systems
import tiered
import usage

DELAY_SECONDS = 0.05
# The defaults, which shrink with --percent.
OBJECT_MB = 67.1
CACHE_MB = 268.4
STEADY_RATE = 2000
COLD_READERS = 4


class Rig(brokers.Workspace):
    """A cluster, its store, and the figures of a row. Sizes are in MB, and count before --percent."""

    def __init__(self, options: argparse.Namespace) -> None:
        super().__init__(options.data)
        self.options = options
        self.object_bytes = self.bytes(OBJECT_MB)
        self.figures: dict[tuple[str, str], list[float]] = collections.defaultdict(list)

    def start(self) -> None:
        machine.fetch("tests/buckets/fetch.sh")
        port = self.enter_context(brokers.reserved_port())
        self.store = self.enter_context(stores.Minio(port=port, parent=self.directory))
        self.distant_url = f"http://127.0.0.1:{self.enter_context(proxy.delaying(port, DELAY_SECONDS))}/logs"
        self.system = systems.Catamaran(self.options.build, self.directory, f"--tier.url={self.store.url}",
                                        f"--tier.keys_file={self.store.keys}",
                                        f"--tier.object_bytes={self.object_bytes}",
                                        f"--tier.cache_bytes={self.bytes(CACHE_MB)}", *self.options.flag, kafka=False)
        self.cluster = self.system.cluster
        for broker in self.cluster.brokers:
            broker.console = broker.reserve_address()
        self.enter_context(self.system)
        tiered.enable(self.cluster)

    def bytes(self, mb: float) -> int:
        return int(mb * 10_000 * self.options.percent)

    def records(self, mb: int) -> int:
        return self.bytes(mb) // systems.RECORD_BYTES

    def restart(self, url: str) -> None:
        """Also empties the caches."""
        for broker in self.cluster.brokers:
            broker.stop()
            broker.start(f"--tier.url={url}")
            self.cluster.wait_until_healthy()

    def fill(self, name: str, node: int, mb: int, local_mb: int = 0) -> None:
        """A tiered partition with one replica."""
        segment_bytes = self.bytes(16)
        topic = tiered.Topic(self.cluster, name, f"segment.bytes={segment_bytes}", "durability=async",
                             f"local.retention.bytes={max(1, self.bytes(local_mb))}", shape=f"--assignment={node}")
        folder = self.cluster.brokers[node - 1].data / f"{name}-0"
        limit = self.bytes(local_mb) + segment_bytes + (1 << 20)
        for written in range(0, mb, 2000):
            self.system.produce(name, self.records(min(2000, mb - written)))
            brokers.wait_for(lambda: f"uploads: {topic.describe()}", lambda: machine.stored_bytes(folder) < limit)
        os.sync()

    def _counters(self) -> dict[str, float]:
        return {"brokers' processor time, s": usage.of([each.process.pid for each in self.cluster.brokers]).seconds,
                "MinIO's processor time, s": usage.of([self.store.process.pid]).seconds,
                "processor time of this script and its proxy, s": time.process_time(),
                "downloaded, MB": tiered.metric(self.cluster, "downloaded_bytes_total") / 1e6}

    @contextlib.contextmanager
    def run(self, case: str) -> Iterator[dict[str, float]]:
        """The caller adds its own figures."""
        figures: dict[str, float] = {}
        before, began = self._counters(), time.monotonic()
        yield figures
        figures["seconds"] = time.monotonic() - began
        figures |= {name: value - before[name] for name, value in self._counters().items()}
        report.say(f"{case}: {figures['seconds']:.1f} s")
        for name, value in figures.items():
            self.figures[name, case].append(value)

    def write(self, topic: str, records: int, *flags: str) -> dict[str, float]:
        result = self.system.bench("produce", topic, records, *flags)
        return {"records/s": result["records_per_second"], "median, ms": result["latency_ms"]["p50"],
                "99th percentile, ms": result["latency_ms"]["p99"]}

    def print(self, row: str) -> None:
        names, cases = (dict.fromkeys(column) for column in zip(*self.figures, strict=True))
        cells = {key: report.with_spread(values) for key, values in self.figures.items()}
        report.table([row, *cases], ([name, *(cells.get((name, case), "") for case in cases)] for name in names))


def writers(rig: Rig) -> None:
    records = rig.records(1500)
    waiting = systems.BROKERS * rig.object_bytes / systems.RECORD_BYTES

    def write(topic: tiered.Topic, is_tiered: bool) -> dict[str, float]:
        began = time.monotonic()
        figures = rig.write(topic.name, records, f"--batch-bytes={systems.BATCH_BYTES}",
                            f"--linger={systems.LINGER_MS}ms")
        if is_tiered:
            figures["uploaded at the last write, %"] = 100 * topic.offset("uploaded") / records
            brokers.wait_for("the uploads", lambda: topic.offset("uploaded") >= records - waiting)
        stored = topic.offset("uploaded") if is_tiered else records
        figures["records/s with their upload"] = stored / (time.monotonic() - began)
        return figures

    report.note("A run of tiered writers lasts until one object per partition is left to upload.")
    for case in loads.in_turns(("untiered", "uploaded", "also deleted locally"), rig.options.rounds):
        is_tiered = case != "untiered"
        with loads.leaving_no_data(rig.system.directory):
            topic = tiered.Topic(rig.cluster, "written", f"remote.storage.enable={str(is_tiered).lower()}",
                                 f"local.retention.bytes={-2 if case == 'uploaded' else 1}",
                                 f"segment.bytes={2 * rig.object_bytes}", shape=f"--partitions={systems.BROKERS}")
            with rig.run(case) as figures:
                figures |= write(topic, is_tiered)
            rig.system.delete_topic(topic.name)


def reader(rig: Rig) -> None:
    rig.fill("cold", 1, 1050)
    for _ in range(rig.options.rounds):
        rig.restart(rig.distant_url)
        with rig.run("with 50 ms") as figures:
            figures["MB/s"] = rig.system.consume("cold", rig.records(1000)) * systems.RECORD_BYTES / 1e6


def neighbors(rig: Rig) -> None:
    has_ended = threading.Event()

    def read(topic: str) -> None:
        while not has_ended.is_set():
            rig.system.consume(topic, rig.records(500))

    topics = [f"cold-{number}" for number in range(COLD_READERS)]
    for number, topic in enumerate(topics):
        rig.fill(topic, number % systems.BROKERS + 1, 520)
    for url, beside in ((rig.store.url, "beside readers"), (rig.distant_url, "beside readers with 50 ms")):
        rig.restart(url)
        rig.system.create_topic("written", 6, synced=True)  # after the restarts, so that each broker leads
        for case in loads.in_turns(("alone", beside), rig.options.rounds):
            has_ended.clear()
            # The readers begin while producers write, as in production. Before any write, they don't yield.
            rig.write("written", STEADY_RATE, f"--rate={STEADY_RATE}")
            with concurrent.futures.ThreadPoolExecutor(COLD_READERS) as pool:
                readers = pool.map(read, topics if case == beside else [])
                try:
                    with rig.run(case) as figures:
                        figures |= rig.write("written", STEADY_RATE * rig.options.seconds, f"--rate={STEADY_RATE}")
                finally:
                    has_ended.set()
                list(readers)
        rig.system.delete_topic("written")


def join(rig: Rig) -> None:
    rig.cluster.run("topic", "create", "untiered", "--assignment=1", "-c", f"segment.bytes={rig.bytes(16)}",
                    "-c", "durability=async")
    rig.fill("tiered", 1, 10_000, 200)
    rig.system.produce("untiered", rig.records(300))
    os.sync()
    data = rig.cluster.brokers[1].data

    def move(topic: str, *replicas: int) -> None:
        rig.cluster.run("partition", "reassign", topic, "--replicas", ",".join(map(str, replicas)), "--yes")
        brokers.wait_for("the move", lambda: len(replicas) == len(tiered.call(
            rig.cluster, "TopicService/GetTopic", name=topic)["topic"]["partitions"][0]["in_sync_replicas"]))

    for topic in loads.in_turns(("untiered", "tiered"), rig.options.rounds):
        with loads.leaving_no_data(data):
            with rig.run(topic) as figures:
                move(topic, 1, 2)
                figures["copied, MB"] = machine.stored_bytes(data / f"{topic}-0") / 1e6
            move(topic, 1)


def objects(options: argparse.Namespace) -> None:
    step = 100 * options.percent
    with (brokers.Workspace(options.data) as bucket,
          brokers.Cluster(1, f"--tier.url=file://{bucket.directory}", "--tier.object_bytes=64KiB", *options.flag,
                          console=True, parent=options.data) as cluster):
        (broker,) = cluster.brokers
        tiered.enable(cluster)
        topic = tiered.Topic(cluster, "small", f"segment.bytes={step << 12}")
        report.note("The metadata's folder includes Raft's log, which grows until the next snapshot.")
        report.table(["objects", "resident, MiB", "after a repair, MiB", "the metadata's folder, MiB"])
        for goal in range(step, 11 * step, step):
            cluster.run("bench", "produce", topic.name, "--records", step, "--size", 64 << 10, "--batch-bytes=1024")
            while (count := topic.offset("uploaded")) < goal:
                brokers.wait_for("uploads", lambda: topic.offset("uploaded") > count)
            topic.wait_until_released()
            resident, repaired = report.shown(broker.resident_mib()), ""
            if goal in (step, 10 * step):  # like the daily check, it lists all objects
                cluster.run("tier", "repair", topic.name, "--partition=0")
                repaired = report.shown(broker.resident_mib())
            size = 0
            for file in (broker.data / "metadata").iterdir():
                with contextlib.suppress(FileNotFoundError):
                    size += file.stat().st_size
            report.row(f"{tiered.metric(cluster, 'uploads_total'):,.0f}", resident, repaired,
                       report.shown(size / 2**20))


ROWS = {row.__name__: row for row in (writers, reader, neighbors, join)}


def add_options(parser: arguments.Parser) -> None:
    parser.data("/var/tmp")
    parser.seconds(8)
    parser.rounds(1)
    parser.option("rows", arguments.some_of([*ROWS, "objects"]), ",".join(ROWS), "what to measure")
    parser.option("percent", arguments.number(20, 100), 100, "scales the data, the objects and the cache")
    parser.flag()


def measure(options: argparse.Namespace) -> None:
    machine.need_space(options.data, options.percent * 150 * 10**6)
    for row in options.rows:
        if row == "objects":
            objects(options)
            continue
        with Rig(options) as rig:
            ROWS[row](rig)
            rig.print(row)
