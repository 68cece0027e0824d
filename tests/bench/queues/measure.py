"""Measures queues beside Apache Kafka's share groups, and what idle queues cost.

It takes about 7 minutes, and needs a JDK 17 or newer and Maven. One system runs at a time, with three brokers.
Topics have three partitions, three replicas and min.insync.replicas=2.

  accept   Kafka's share consumers for Java read a full topic in a new group, and accept each record. They set only
           share.acknowledgement.mode. A record counts when the broker has confirmed its acceptance. The group sets
           share.auto.offset.reset=earliest, and heartbeats of 0.5 s so that a run starts soon.
           The state of a queue has three replicas. Catamaran always syncs it before a confirmation. Kafka does with
           `fsync`, which is flush.messages=1 on __share_group_state, and doesn't with `page-cache`, its default.
  idle     the processor time of Catamaran's brokers with idle queues, minus that without queues. The queues have the
           default settings, so each has a topic for dead letters. They all read one topic.
"""

import argparse
import itertools
import json
import os
import pathlib
import time

import arguments
import loads
import machine
import report
import systems
import usage
from arguments import number

HERE = pathlib.Path(__file__).resolve().parent
PARTITIONS = 3
HEARTBEAT_MS = 500
GROUP = {"group.share.auto.offset.reset": "earliest", "group.share.heartbeat.interval.ms": HEARTBEAT_MS}
FLUSH_MESSAGES = {"fsync": 1, "page-cache": 2**63 - 1}
# Catamaran's durability, and Kafka's.
COMPARISONS = {("fsync", "fsync"): "both fsync", ("fsync", "page-cache"): "defaults: only Catamaran fsync"}
FIGURES = {"rate": "records per second", "brokers": "brokers' CPU time per record, µs"}
# Apache Kafka's brokers are three more JVMs that must get warm.
KAFKA_WARM_UP_FACTOR = 4
# Steps of IdleQueues.java, and the state after each.
IDLE_STEPS = {"receive": "each with a waiting `Receive` stream", "close": "without workers, after they have left"}
IDLE_SETTLE_SECONDS = 5
# A multiple of the intervals of signs of life, inspections and pings. Streams ask their leaders again less often.
IDLE_SECONDS = 60

Case = tuple[int, str, str]  # the bytes of a record, the mode of acknowledgment, and the durability
Results = dict[Case, list[dict[str, float]]]


def add_options(parser: arguments.Parser) -> None:
    parser.data("/var/tmp")
    parser.seconds(2, most=30)
    parser.rounds(2)
    parser.port(19300)
    parser.some("only", PARTS, "parts")
    parser.some("systems", ("kafka", "catamaran"), "what runs in `accept`")
    parser.some("durability", FLUSH_MESSAGES, "durability classes of Kafka")
    parser.some("modes", ("implicit", "explicit"), "modes of acknowledgment")
    parser.option("sizes", lambda text: sorted(set(map(number(10, 100_000), text.split(",")))), "100,1024",
                  "bytes of a record")
    parser.option("consumers", number(1, 9), 3, "consumers, each on its own thread")
    parser.option("warm-up", number(0, 90), 10, "seconds of runs that don't count; 4 times that for Apache Kafka")
    parser.option("megabytes", number(10, 2000), 300, "of each topic. A run ends early when 80 percent are accepted")
    parser.option("batch-bytes", number(1, 10**6), 16384, "batch.size of the producer that fills the topics")
    parser.option("queues", number(1, 10_000), 1000, "queues in `idle`")


def print_comparison(ours: Results, theirs: Results) -> None:
    rows = []
    for size, mode in dict.fromkeys(case[:2] for case in ours | theirs):
        for durabilities, name in COMPARISONS.items():
            both = [results.get((size, mode, durability), [])
                    for results, durability in zip((ours, theirs), durabilities, strict=True)]
            if not all(both) and (not any(both) or len(set(durabilities)) > 1):
                continue
            rows.append([f"{size:,} B", mode, name])
            for figure, unit in FIGURES.items():
                values = [[run[figure] for run in runs] for runs in both]
                report.contest(f"a queue, {size:,} B, {mode} acknowledgment, {name}: {unit}", systems.Kafka.name,
                               values[0], values[1], figure == "rate")
                ratio = report.ratio(*values) if all(both) else ""
                rows[-1] += [*(report.with_spread(some) if some else "" for some in values), ratio]
    report.table(["record", "acknowledgment", "durability of the state",
                  "Catamaran, records per second", "Apache Kafka", "ratio",
                  "Catamaran, brokers' CPU time per record in µs", "Apache Kafka", "ratio"], rows)


def accept_on(options: argparse.Namespace, system: systems.System, ask: loads.Ask, durabilities: list[str],
              warm_up_seconds: int) -> Results:
    def step(size: int, **more: object) -> dict[str, float]:
        words = {"bootstrap": system.kafka_addresses, "brokers": ",".join(map(str, system.pids)),
                 "topic": f"jobs-{size}", "record_bytes": size, "records": options.megabytes * 10**6 // size,
                 "consumers": options.consumers, "seconds": options.seconds, **more}
        return dict(json.loads(ask(loads.as_line(words))))

    def run(size: int, mode: str, durability: str) -> dict[str, float]:
        state = {"state.flush.messages": FLUSH_MESSAGES[durability]} if isinstance(system, systems.Kafka) else {}
        return step(size, step="accept", mode=mode, **GROUP, **state)

    for size in options.sizes:
        system.create_topic(f"jobs-{size}", PARTITIONS, synced=False)  # The runs only read it.
        step(size, step="fill", batch_bytes=options.batch_bytes)
    os.sync()
    results: Results = {case: [] for case in itertools.product(options.sizes, options.modes, durabilities)}
    warm_at = time.monotonic() + warm_up_seconds
    for case in itertools.takewhile(lambda _: time.monotonic() < warm_at, itertools.cycle(results)):
        run(*case)
    for case in loads.in_turns(results, options.rounds):
        results[case].append(result := run(*case))
        report.say(f"{system.name}, {case[0]} B {case[1]} {case[2]}, {result['seconds']:.1f} s: "
                   f"{report.shown(result['rate'])} records/s; processor time in µs/record: brokers "
                   f"{report.shown(result['brokers'])}, client {report.shown(result['client'])}")
    return results


def accept(options: argparse.Namespace) -> None:
    ours: Results = {}
    theirs: Results = {}
    if "kafka" in options.systems:  # Each system gets a client that is equally cold.
        settings = f"group.share.min.heartbeat.interval.ms={HEARTBEAT_MS}"
        with (loads.java_with_kafka(HERE / "ShareLoad.java") as ask,
              systems.Kafka(options.data, options.port, settings=settings) as kafka):
            theirs = accept_on(options, kafka, ask, options.durability, KAFKA_WARM_UP_FACTOR * options.warm_up)
    if "catamaran" in options.systems:
        with (loads.java_with_kafka(HERE / "ShareLoad.java") as ask,
              systems.Catamaran(options.build, options.data) as cluster):
            ours = accept_on(options, cluster, ask, ["fsync"], options.warm_up)
    print_comparison(ours, theirs)
    report.note(f"Runs: {options.rounds} for each cell of `accept`, of at most {options.seconds} s, with "
                f"{options.consumers} consumers. A cell has their median, and the lowest and highest in parentheses.")


def idle(options: argparse.Namespace) -> None:
    def percent_of_a_core() -> float:
        return 100 * usage.idle(system.pids, IDLE_SETTLE_SECONDS, IDLE_SECONDS).seconds / IDLE_SECONDS

    with systems.Catamaran(options.build, options.data) as system:
        client = loads.java_with_library(HERE / "IdleQueues.java", system.cluster.addresses, "jobs",
                                         str(options.queues))
        system.create_topic("jobs", PARTITIONS, synced=True)
        system.cluster.run("produce", "jobs", stdin="job\n")
        without = percent_of_a_core()
        report.table([f"{options.queues:,} idle queues", "three brokers, % of a core", "without queues", "difference"])
        with client as ask:
            ask("create")
            for step, state in IDLE_STEPS.items():
                ask(step)
                percent = percent_of_a_core()
                report.row(state, *(f"{value:.2f}" for value in (percent, without, percent - without)))
    report.note(f"A cell of `idle` is one run of {IDLE_SECONDS} s.")


PARTS = {"accept": accept, "idle": idle}


def measure(options: argparse.Namespace) -> None:
    machine.need_space(options.data, (2 + 2 * systems.BROKERS * len(options.sizes) * options.megabytes // 1000) * 10**9)
    for part in options.only:
        PARTS[part](options)
