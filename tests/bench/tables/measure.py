"""Measures tables beside etcd and the key-value store of NATS JetStream.

It takes about 4 minutes, and needs Go, and micromamba or --etcd. Each system has three servers that sync every write.
All run from the start, get warm, and are measured in turns. A table has one partition, and its values have 100 bytes.
One Go program has the clients of all systems: generated gRPC stubs for Catamaran and etcd, and NATS's own library.
A client makes one call at a time, always on the same one of --connections. With `--nodes any`, the connections are
spread evenly over the three servers, so two thirds of the calls arrive at a follower. With `--nodes leader`, all lead
to the leader. That is the same for each system.

  gets       linearizable gets of random keys. Each answer must have the version that was stored last.
  puts       each client changes random keys of its own, on condition of their versions. Catamaran's have request ids.
  single     such puts of one client at the leader, and beside them Produce with acks=all to a plain topic
  keys       Catamaran's gets in a table with ten times the keys
  failover   from kill -9 of the leader until a get succeeds. The partition has reached its table.bytes of 64 MiB, and
             then taken a run of `puts`. The client asks the two other brokers in turn, each for up to 0.5 s.

To profile, choose one case and a long run, such as `--systems catamaran --only gets --seconds 30 --rounds 1`.
The process ids of the servers are printed before the runs.
"""

import argparse
import collections
import contextlib
import functools
import itertools
import os
import statistics
import time
from collections.abc import Callable

import arguments
import loads
import machine
import report
import stores
from arguments import number
from stores import Figures, Table

CASES = ("gets", "puts", "single", "keys", "failover")
STORES: dict[str, Callable[[argparse.Namespace], stores.Store]] = {
    "catamaran": stores.Catamaran, "etcd": stores.Etcd, "nats": stores.Nats}
NODES = {"any": "at any server", "leader": "at the leader"}
COLUMNS = {"rate": "calls per second", "median_ms": "median, ms", "p99_ms": "99th percentile, ms",
           "servers_us": "servers' processor time per call, µs", "client_us": "clients', µs"}
OURS, PRODUCE = stores.Catamaran.name, "Catamaran's Produce"
PEERS = (stores.Etcd.name, stores.Nats.name)
CONTESTED = ("rate", "median_ms", "p99_ms", "servers_us")
MORE_KEYS = 10
WARM_UP_SECONDS_MAX = 2
DISK_BYTES = 5 * 10**9

Runs = dict[str, list[float]]  # by the names of figures
Run = Callable[[float], Figures]  # takes the seconds


def add_options(parser: arguments.Parser) -> None:
    parser.data("/var/tmp")
    parser.seconds(5, most=120)
    parser.rounds(3)
    parser.flag()
    parser.some("only", CASES, "cases")
    parser.some("systems", STORES, "what runs")
    parser.option("nodes", arguments.some_of(NODES), "any", "where clients connect: any, leader, or any,leader")
    parser.option("clients", number(1, 1000), 64, "clients that call at once")
    parser.option("connections", number(1, 1000), 6, "connections that they share")
    parser.option("keys", number(1000, 22_000), 20_000, "keys of a table")
    parser.option("etcd", str, None, "the server's program. Default: conda-forge's, which is installed into build")
    parser.add_argument("--leader", choices=("apart", "controller"), default="apart",
                        help="whether Catamaran's partitions are led by the controller, which confirms the leadership "
                             "for gets, or by another broker. `failover` tries both. Default: apart")


class Aims:
    """Collects the figures that have an aim."""

    def __init__(self) -> None:
        self.rows: list[list[str]] = []

    def add(self, what: str, value: float, aim: float, is_least: bool = False) -> None:
        is_met = value >= aim if is_least else value <= aim
        self.rows.append([what, f"{value:.2f}", f"at {'least' if is_least else 'most'} {aim}",
                          "yes" if is_met else "no"])

    def compare(self, what: str, results: dict[str, Runs], names: tuple[str, str], figure: str, aim: float) -> None:
        """The ratio of two medians, if both were measured."""
        if all(name in results for name in names):
            first, second = (statistics.median(results[name][figure]) for name in names)
            self.add(what, first / second, aim, is_least=figure == "rate")


def in_turns(options: argparse.Namespace, title: str, runs: dict[str, Run], seconds: float) -> dict[str, Runs]:
    report.say(f"Measuring {title}")
    for run in runs.values():
        run(min(seconds, WARM_UP_SECONDS_MAX))
    results: dict[str, Runs] = {name: collections.defaultdict(list) for name in runs}
    for name in loads.in_turns(runs, options.rounds):
        os.sync()
        for figure, value in runs[name](seconds).items():
            results[name][figure].append(value)
    report.table([title, *COLUMNS.values()],
                 ([name, *(report.with_spread(each[figure]) for figure in COLUMNS)] for name, each in results.items()))
    for peer, figure in itertools.product(PEERS, CONTESTED):
        if OURS in results and peer in results:
            report.contest(f"{title}: {COLUMNS[figure]}", peer, results[OURS][figure], results[peer][figure],
                           figure == "rate")
    return results


def of_all_clients(options: argparse.Namespace, table: Table, step: str, nodes: str) -> Run:
    return functools.partial(table.run, step, nodes, options.clients, options.connections)


def crowd(options: argparse.Namespace, tables: dict[str, Table], step: str, nodes: str, aims: Aims) -> None:
    what = f"{'gets' if step == 'get' else 'conditional puts'} {NODES[nodes]}"
    runs = {name: of_all_clients(options, table, step, nodes) for name, table in tables.items()}
    results = in_turns(options, f"{what}, {options.clients} clients", runs, options.seconds)
    aims.compare(f"{what}: rate, times etcd's", results, (OURS, stores.Etcd.name), "rate", 1.5)
    aims.compare(f"{what}: 99th percentile, times etcd's", results, (OURS, stores.Etcd.name), "p99_ms", 1)


def single(options: argparse.Namespace, tables: dict[str, Table], aims: Aims) -> None:
    runs: dict[str, Run] = {name: functools.partial(table.run, "put", "leader", 1, 1) for name, table in tables.items()}
    if OURS in tables and isinstance(store := tables[OURS].store, stores.Catamaran):
        store.create_topic("plain")
        store.move_leader("plain", store.at_controller)
        store.move_leader(tables[OURS].name, store.at_controller)
        runs = {PRODUCE: functools.partial(tables[OURS].run, "produce", "leader", 1, 1, topic="plain"), **runs}
    results = in_turns(options, "conditional puts of one client at the leader", runs, options.seconds / 3)
    aims.compare("one put: median, times a Produce's", results, (OURS, PRODUCE), "median_ms", 1.3)


def more_keys(options: argparse.Namespace, small: Table, aims: Aims) -> None:
    large, nodes = Table(small.store, "large", MORE_KEYS * small.keys), options.nodes[0]
    runs = {f"{table.keys:,} keys": of_all_clients(options, table, "get", nodes) for table in (small, large)}
    results = in_turns(options, f"Catamaran's gets {NODES[nodes]}, {options.clients} clients", runs, options.seconds)
    fewer, more = runs
    aims.compare("a get with ten times the keys: median, times that with fewer", results, (more, fewer), "median_ms",
                 1.3)


def seconds_after_a_kill(store: stores.Catamaran, table: Table, at_controller: bool) -> float:
    store.move_leader(table.name, at_controller)
    victim = store.leading(table.name)
    others = [address for address in store.addresses if address != victim.client]
    table.take("await", others)
    began = time.monotonic()
    victim.process.kill()
    table.take("await", others)
    seconds = time.monotonic() - began
    victim.wait()
    victim.start()
    return seconds


def failover(options: argparse.Namespace, aims: Aims) -> None:
    """In a cluster of its own, whose brokers load no other table."""
    report.say("Measuring failovers")
    with stores.Catamaran(options) as store:
        table = Table(store, "full", 0)
        puts = of_all_clients(options, table, "put", "leader")(options.seconds)["calls"]
        report.table([f"kill -9 with {table.keys:,} keys, after {puts:,.0f} more puts", "seconds until a get succeeds"])
        for victim, at_controller in (("the leader", False), ("a leader that is also the controller", True)):
            seconds = [seconds_after_a_kill(store, table, at_controller) for _ in range(options.rounds)]
            report.row(victim, report.with_spread(seconds))
            aims.add(f"a full partition after kill -9 of {victim}: longest time, s", max(seconds), 3)


def side_by_side(options: argparse.Namespace, aims: Aims) -> None:
    with contextlib.ExitStack() as stack:
        tables = {}
        for system in options.systems if {"gets", "puts", "single"} & set(options.only) else ["catamaran"]:
            store = stack.enter_context(STORES[system](options))
            tables[store.name] = table = Table(store, "small", options.keys)
            pids = dict(zip(store.addresses, store.pids(), strict=True))
            report.say(f"{store.name} has the processes {store.pids()}, and {pids[store.leader(table.name)]} leads")
        for step in ("get", "put"):
            for nodes in options.nodes if f"{step}s" in options.only else []:
                crowd(options, tables, step, nodes, aims)
        if "single" in options.only:
            single(options, tables, aims)
        if "keys" in options.only:
            more_keys(options, tables[OURS], aims)


def measure(options: argparse.Namespace) -> None:
    if "catamaran" not in options.systems:
        options.only = [case for case in options.only if case not in ("keys", "failover")]
    if not options.only:
        raise machine.Failure("The cases keys and failover measure only Catamaran. Add it to --systems.")
    machine.need_space(options.data, DISK_BYTES)
    stores.build()
    report.note(f"Runs: {options.rounds} for each cell, of {options.seconds} s, or a third of that with one client. A "
                "cell has their median, and the lowest and highest in parentheses.")
    report.note(f"Clients: {options.clients} share {options.connections} connections, and use {options.keys:,} keys. "
                f"Catamaran's leader {'is' if options.leader == 'controller' else 'is not'} its controller.")
    aims = Aims()
    try:
        if options.only != ["failover"]:
            side_by_side(options, aims)
        if "failover" in options.only:
            failover(options, aims)
    finally:  # A later case that fails leaves these figures valid.
        if aims.rows:
            report.table(["Catamaran", "measured", "aim", "met"], aims.rows)
