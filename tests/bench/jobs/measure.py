"""Measures a queue with a million scheduled jobs, beside the message schedules of NATS JetStream.

It takes about 13 minutes, and needs Go. One system runs at a time, with three servers.
A topic has six partitions, three replicas and min.insync.replicas=2.
NATS has a stream and a pull consumer for each partition, both with three replicas. Values have 100 bytes. The jobs are
written in random order, so those that are due together lie far apart. One worker accepts each job: franz-go's share
consumer, or NATS's protocol without a library. It asks for a new leader after 100 ms. Each system first delivers the
jobs of a smaller queue, to get warm.

  lateness   from a job's time until the worker has it, with the servers' processor time and writes meanwhile.
             Memory is the growth of anonymous resident memory from before the jobs were written until just before the
             first one is due. Catamaran's queue is created after they are written, which shows the queue's own part.
  plain      the rate at which the worker gets a backlog of jobs without times: in the smaller queue before any job is
             scheduled, and then, while jobs fall due, in their queue and in the smaller one. One transaction writes
             the backlog, so the producer is done when the worker begins. The lateness is that of the scheduled jobs.
  failover   from kill -9 until each partition has ended its longest pause, if that is above 0.5 s. One victim leads
             partitions of the topic. The other one also is the queue's coordinator.
  settings   the rate of a backlog without any scheduled job: with share.times=off, with headers, and with --old

The first three parts share one cluster and its jobs. NATS has only the first. If it can't store all jobs within
--nats-fill-seconds, the benchmark says so, and `lateness` compares both systems with fewer jobs.
"""

import argparse
import collections
import contextlib
import os
import time

import arguments
import holders
import jetstream
import loads
import machine
import report
import usage
from arguments import number
from holders import Client, Figures, Holder

PARTS = ("lateness", "plain", "failover", "settings")
QUEUE, SMALL_QUEUE = "jobs", "small"
SETTLE_SECONDS = 12  # after which the allocator has returned free memory
READ_SECONDS = 10  # for a new queue to read its topic
LEAD_IN_SECONDS = 3  # of due jobs before a measurement
FAILOVER_SECONDS = 15
SMALLER = 0.7  # the part of the jobs that were stored in time, for the next attempt
ATTEMPTS_MAX = 3
DISK_BYTES = 20 * 10**9
ROWS = {
    "median_ms": "lateness: median, ms", "p99_ms": "99th percentile, ms", "max_ms": "maximum, ms",
    "percent": "within 100 ms, %", "early": "early jobs", "missing": "jobs that were missing 20 s after the run",
    "repeats": "repeated deliveries", "servers_us": "servers' processor time per due job, µs",
    "client_us": "worker's processor time per due job, µs",
    "state_bytes": f"bytes written to {holders.STATE_TOPIC} per due job, one replica",
    "memory": "memory per scheduled job, all three servers, bytes", "memory_max": "at the server with the most",
    "queue_memory": "of that, for the queue: all three servers, bytes",
    "queue_memory_max": "at the server with the most",
    "fill_rate": "jobs written per second", "read_seconds": "seconds until a new queue and its worker are ready"}
CONTESTED = ("median_ms", "p99_ms", "servers_us", "memory", "fill_rate")
BESIDE_PLAIN = ("median_ms", "p99_ms", "missing")

Runs = dict[str, list[float]]  # by the names of figures


class TooSlow(machine.Failure):
    def __init__(self, system: str, stored: int, jobs: int, seconds: int) -> None:
        super().__init__(f"{system} stored only {stored:,} of {jobs:,} jobs within {seconds} s.")
        self.stored = stored


def add_options(parser: arguments.Parser) -> None:
    parser.data("/var/tmp")
    parser.seconds(20, most=120)
    parser.rounds(3)
    parser.old()
    parser.flag()
    parser.some("only", PARTS, "parts")
    parser.some("systems", ("nats", "catamaran"), "what runs in `lateness`")
    parser.add_argument("--durability", choices=("fsync", "page-cache"), default="fsync",
                        help="with fsync, replicas sync jobs before the acknowledgment: durability=sync, and "
                             "sync_interval=always in NATS. Catamaran always syncs a queue's state. Default: fsync")
    parser.option("jobs", number(1000, 1_400_000), 1_000_000, "scheduled jobs. They must last for all runs")
    parser.option("rate", number(100, 100_000), 1000, "jobs that are due each second")
    parser.option("backlog", number(10_000, 5_000_000), 800_000,
                  "jobs of a run of `plain` and `settings`. Above 900,000, their reads are paced as old ones")
    parser.option("batch-bytes", number(512, 10**6), 16384, "of the producer's batches")
    parser.option("warm-up", number(1, 90), 10, "seconds of due jobs in the smaller queue")
    parser.option("fill-seconds", number(1, 240), 20, "time for Catamaran to store the jobs")
    parser.option("nats-fill-seconds", number(1, 240), 120, "time for NATS to store the jobs")


def now_ms() -> int:
    return time.time_ns() // 10**6


def sleep_until(ms: int) -> None:
    time.sleep(max(0, ms - now_ms()) / 1000)


def arrivals(client: Client, start: float, end: float) -> Figures:
    """Of the jobs that were due in this time."""
    figures = client("arrivals", **{"from": int(start), "to": int(end)})
    return figures | {"percent": 100 * figures["within_100_ms"]}


def add(runs: Runs, label: str, figures: Figures) -> None:
    for name, value in figures.items():
        runs.setdefault(name, []).append(value)
    report.say(f"{label}: {', '.join(f'{name} {report.shown(value)}' for name, value in figures.items())}")


def cell(runs: Runs, figure: str) -> str:
    if figure == "percent" and figure in runs:  # three digits would round 99.96 to 100
        return ", ".join(f"{value:.2f}" for value in runs[figure])
    return report.with_spread(runs[figure]) if figure in runs else ""


def warm_up(options: argparse.Namespace, holder: Holder) -> Client:
    client = holder.create_topic(SMALL_QUEUE)
    holder.create_queue(SMALL_QUEUE, client)
    first = now_ms() + 1000
    end = first + 1000 * options.warm_up
    client("schedule", jobs=options.warm_up * options.rate, rate=options.rate, first=first, until=end + 60_000)
    if missing := arrivals(client, first, end)["missing"]:
        raise machine.Failure(f"{holder.name} didn't deliver {missing:.0f} jobs of the warm-up")
    return client


def schedule(options: argparse.Namespace, holder: Holder, jobs: int, fill_seconds: int) -> tuple[Client, Runs]:
    """Returns when jobs have been falling due for a moment."""
    settle_seconds = SETTLE_SECONDS if "lateness" in options.only else 0

    def memory() -> list[int]:
        time.sleep(settle_seconds)
        return holder.anonymous_bytes()

    def growth(figure: str, before: list[int], after: list[int]) -> Figures:
        each = [(now - then) / jobs for then, now in zip(before, after, strict=True)]
        return {figure: sum(each), f"{figure}_max": max(each)}

    client = holder.create_topic(QUEUE)
    empty = memory()
    until = now_ms() + 1000 * fill_seconds
    first = until + 1000 * (2 * settle_seconds + READ_SECONDS)
    filled = client("schedule", jobs=jobs, rate=options.rate, first=first, until=until)
    if filled["stored"] < jobs:
        raise TooSlow(holder.name, int(filled["stored"]), jobs, fill_seconds)
    os.sync()
    stored, started = memory(), time.monotonic()
    holder.create_queue(QUEUE, client)
    figures = {"fill_rate": jobs / filled["seconds"], "read_seconds": time.monotonic() - started}
    if now_ms() > first:
        raise machine.Failure(f"The first job was due before {holder.name} was ready. Give it more time to fill.")
    sleep_until(first - 1000)
    held = holder.anonymous_bytes()
    figures |= growth("memory", empty, held)
    if isinstance(holder, holders.Catamaran):
        figures |= growth("queue_memory", stored, held)
    runs: Runs = {}
    add(runs, f"{holder.name}, {jobs:,} jobs", figures)
    sleep_until(first + 1000 * LEAD_IN_SECONDS)
    return client, runs


def lateness(options: argparse.Namespace, holder: Holder, client: Client, runs: Runs) -> None:
    for _ in range(options.rounds):
        state, worker, servers = holder.state_bytes(), client("usage")["seconds"], usage.of(holder.pids)
        start = now_ms()
        time.sleep(options.seconds)
        end, used = now_ms(), usage.of(holder.pids).since(servers)
        due = options.rate * (end - start) / 1000
        costs = {"servers_us": used.seconds * 1e6 / due, "client_us": (client("usage")["seconds"] - worker) * 1e6 / due}
        if state is not None:
            costs["state_bytes"] = ((holder.state_bytes() or 0) - state) / due
        add(runs, holder.name, arrivals(client, start, end) | costs)
        report.say("  threads, µs per job: " + ", ".join(
            f"{thread.name} {report.shown(thread.seconds * 1e6 / due)}" for thread in used.by_name()[:6]))


def drain(options: argparse.Namespace, client: Client, scheduled: Client | None = None) -> Figures:
    """With the lateness of the scheduled jobs that were due meanwhile."""
    run = client("drain", jobs=options.backlog)
    due = arrivals(scheduled, run["from"], run["to"] + 10) if scheduled else {}
    return {"rate": run["rate"]} | {name: due[name] for name in BESIDE_PLAIN if due}


def print_rates(heading: str, cases: dict[str, Runs], more: tuple[str, ...] = ()) -> None:
    """The first case is the base of the ratios."""
    base = next(iter(cases.values()))["rate"]
    report.table([heading, "jobs per second", "ratio", *(ROWS[figure] for figure in more)],
                 ([name, cell(runs, "rate"), report.ratio(runs["rate"], base), *(cell(runs, each) for each in more)]
                  for name, runs in cases.items()))


def plain(options: argparse.Namespace, client: Client, small: Client, before: Runs) -> None:
    clients = {"in the queue of the scheduled jobs": client, "in another queue beside it": small}
    cases: dict[str, Runs] = {"before any job is scheduled": before} | {name: {} for name in clients}
    for name in loads.in_turns(clients, options.rounds):
        add(cases[name], name, drain(options, clients[name], client))
    print_rates("plain jobs", cases, BESIDE_PLAIN)


def failover(options: argparse.Namespace, holder: holders.Catamaran, client: Client) -> None:
    cases: dict[str, Runs] = collections.defaultdict(dict)
    for role in ["a leader", "the coordinator"] * options.rounds:
        holder.ask("partition", "elect-leaders", "--yes")
        time.sleep(LEAD_IN_SECONDS)
        leaders, victim = holder.leaders(QUEUE), holder.coordinator(QUEUE)
        if role == "a leader":
            victim = next(leader for leader in leaders if leader is not victim)
        start = now_ms()
        victim.kill()
        time.sleep(FAILOVER_SECONDS)
        figures = arrivals(client, start, now_ms())
        add(cases[role], f"{role}, {victim.name} with {leaders.count(victim)} partitions",
            figures | {"resumed": figures["resumed_ms"] / 1000})
        victim.start()
        holder.cluster.wait_until_healthy()
    columns = {"resumed": "seconds until all partitions deliver", "max_ms": "lateness: maximum, ms",
               **{figure: ROWS[figure] for figure in ("early", "missing", "repeats")}}
    report.table(["kill -9 of", *columns.values()],
                 ([role, *(cell(runs, figure) for figure in columns)] for role, runs in cases.items()))


def on_nats(options: argparse.Namespace) -> tuple[int, Runs]:
    """The number of jobs that it could store, and its figures."""
    jobs = options.jobs
    needed = options.rate * (LEAD_IN_SECONDS + options.rounds * (options.seconds + 1))
    for _ in range(ATTEMPTS_MAX):
        with holders.Nats(options) as nats:
            warm_up(options, nats)
            try:
                client, runs = schedule(options, nats, jobs, options.nats_fill_seconds)
            except TooSlow as slow:
                report.say(str(slow))
                report.note(str(slow))
                if (jobs := int(SMALLER * slow.stored) // 1000 * 1000) < needed:
                    break
                continue
            lateness(options, nats, client, runs)
            return jobs, runs
    raise machine.Failure("NATS can't store enough jobs in time. Raise --nats-fill-seconds, or use shorter runs.")


def on_catamaran(options: argparse.Namespace, jobs: int, parts: list[str], results: dict[str, Runs]) -> None:
    with holders.Catamaran(options) as holder:
        small = warm_up(options, holder)
        before: Runs = {}
        if "plain" in parts:
            drain(options, small)
            for _ in range(options.rounds):
                add(before, "plain jobs alone", drain(options, small))
        client, runs = schedule(options, holder, jobs, options.fill_seconds)
        if "lateness" in parts:
            lateness(options, holder, client, runs)
            results[f"{holder.name}, {jobs:,} jobs"] = runs
        if "plain" in parts:
            plain(options, client, small, before)
        if "failover" in parts:
            failover(options, holder, client)


def scheduled(options: argparse.Namespace) -> None:
    """The parts with scheduled jobs."""
    parts = [part for part in options.only if part != "settings"]
    ours: dict[str, Runs] = {}
    theirs: dict[str, Runs] = {}
    try:
        if "lateness" in parts and "nats" in options.systems:
            jobs, runs = on_nats(options)
            theirs[f"NATS, {jobs:,} jobs"] = runs
            report.note(f"NATS JetStream: {jetstream.VERSION}. It acknowledges what two of three replicas "
                        "have, and Catamaran waits for all three. It fires a stream's schedules at most every 250 ms.")
            if jobs < options.jobs and "catamaran" in options.systems:
                on_catamaran(options, jobs, ["lateness"], ours)
        if parts and "catamaran" in options.systems:
            on_catamaran(options, options.jobs, parts, ours)
        # Catamaran's first run had as many jobs as that of NATS.
        for our_runs, their_runs in zip(ours.values(), theirs.values(), strict=False):
            for figure in CONTESTED:
                report.contest(f"jobs for later: {ROWS[figure]}", "NATS JetStream", our_runs[figure],
                               their_runs[figure], figure == "fill_rate")
    finally:  # A later part that fails leaves these figures valid.
        if results := ours | theirs:
            report.table([f"{options.rate:,} jobs due each second", *results],
                         ([text, *(cell(runs, figure) for runs in results.values())] for figure, text in ROWS.items()))


def settings(options: argparse.Namespace) -> None:
    with contextlib.ExitStack() as stack:
        def queue(holder: holders.Catamaran, name: str, *config: str) -> Client:
            client = holder.create_topic(name)
            holder.create_queue(name, client, *config)
            drain(options, client)
            return client

        new = stack.enter_context(holders.Catamaran(options))
        clients = {f"share.times={value}": queue(new, value, f"share.times={value}") for value in ("off", "headers")}
        if options.old:
            clients["the old build"] = queue(stack.enter_context(holders.Catamaran(options, options.old)), "old")
        cases: dict[str, Runs] = {name: {} for name in clients}
        for name in loads.in_turns(clients, options.rounds):
            add(cases[name], name, drain(options, clients[name]))
    print_rates("a queue without scheduled jobs", cases)


def measure(options: argparse.Namespace) -> None:
    machine.need_space(options.data, DISK_BYTES)
    holders.build()
    report.note(f"Runs: {options.rounds} for each cell but memory and writing, with {options.durability}. Those of "
                f"`lateness` take {options.seconds} s. A cell has their median, and the lowest and highest in "
                "parentheses.")
    scheduled(options)
    if "settings" in options.only:
        settings(options)
