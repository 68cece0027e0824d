"""The systems that store keys, and the clients that load.go builds for their tables."""

import abc
import argparse
import contextlib
import json
import pathlib
from typing import Any

import brokers
import etcd
import jetstream
import loads
import machine
import report
import systems
import usage

PROGRAM = machine.ROOT / "build/bench/tables"

Figures = dict[str, float]


def build() -> None:
    here = pathlib.Path(__file__).resolve().parent
    loads.build_go(PROGRAM, here, module=here)


class Store(contextlib.ExitStack, abc.ABC):
    """Three new servers, which end with `with`."""
    name: str
    addresses: list[str]

    @abc.abstractmethod
    def pids(self) -> list[int]:
        pass

    @abc.abstractmethod
    def create(self, table: str) -> None:
        pass

    @abc.abstractmethod
    def leader(self, table: str) -> str:
        """Its address."""


class Table:
    """A new table, and the process with its clients. Both last as long as the store."""

    def __init__(self, store: Store, name: str, keys: int) -> None:
        """With 0 keys, it gets as many as fit."""
        self.store, self.name = store, name
        store.create(name)
        self._ask = store.enter_context(
            loads.asking("load.go", [PROGRAM, f"-protocol={store.name.lower()}", f"-table={name}"]))
        self.keys = int(self.take("fill", [store.leader(name)], keys=keys)["keys"])

    def take(self, step: str, addresses: list[str], **fields: object) -> Figures:
        return dict(json.loads(self._ask(json.dumps({"step": step, "addresses": addresses, **fields}))))

    def run(self, step: str, nodes: str, clients: int, connections: int, seconds: float, **fields: object) -> Figures:
        """The first connection leads to the leader. With the nodes "any", the next ones lead to the others in turn."""
        leader = self.store.leader(self.name)
        servers = [leader, *(each for each in self.store.addresses if each != leader and nodes == "any")]
        addresses = [servers[number % len(servers)] for number in range(min(clients, connections))]
        before = usage.of(self.store.pids())
        figures = self.take(step, addresses, clients=clients, seconds=seconds, **fields)
        return figures | {"servers_us": usage.of(self.store.pids()).since(before).seconds * 1e6 / figures["calls"]}


class Catamaran(Store):
    name = "Catamaran"

    def __init__(self, options: argparse.Namespace) -> None:
        super().__init__()
        system = systems.Catamaran(options.build, options.data, *options.flag, kafka=False)
        self.cluster = self.enter_context(system).cluster
        self.addresses = [broker.client for broker in self.cluster.brokers]
        self.at_controller = options.leader == "controller"
        brokers.wait_for("three voters", lambda: len(self._voters()) == systems.BROKERS)

    def _voters(self) -> list[Any]:
        return [each for each in self.cluster.ask("quorum", "status")["members"] if each["membership"] == "voter"]

    def _replicas(self, at_controller: bool) -> list[int]:
        """The leader first. If a leader fails that isn't the controller, the next one isn't either."""
        controller = self.cluster.ask("quorum", "status")["leader"]["node_id"]
        others = [broker.node for broker in self.cluster.brokers if broker.node != controller]
        return [controller, *others] if at_controller else [*others, controller]

    def pids(self) -> list[int]:
        return [broker.process.pid for broker in self.cluster.brokers]

    def create_topic(self, topic: str, *settings: str) -> None:
        settings += ("durability=sync", f"min.insync.replicas={systems.MIN_IN_SYNC}")
        self.cluster.run("topic", "create", topic, "--assignment",
                         ",".join(map(str, self._replicas(self.at_controller))),
                         *(f"--config={each}" for each in settings))

    def create(self, table: str) -> None:
        self.create_topic(table, "table=write", "cleanup.policy=compact", "min.compaction.lag.ms=120000")

    def leading(self, table: str) -> brokers.Broker:
        (described,) = self.cluster.ask("topic", "describe", table)["topics"]
        return self.cluster.brokers[int(described["partitions"][0]["leader"]) - 1]

    def leader(self, table: str) -> str:
        return self.leading(table).client

    def move_leader(self, table: str, at_controller: bool) -> None:
        self.cluster.wait_until_healthy()
        replicas = self._replicas(at_controller)
        self.cluster.run("partition", "reassign", table, "--replicas", ",".join(map(str, replicas)), "--wait")

        def has_moved() -> bool:
            brokers.run(self.cluster.addresses, "partition", "elect-leaders", "--topic", table)
            return self.leading(table).node == replicas[0]

        brokers.wait_for(f"broker {replicas[0]} to lead {table}", has_moved)


class Etcd(Store):
    name = "etcd"

    def __init__(self, options: argparse.Namespace) -> None:
        super().__init__()
        program = options.etcd or etcd.fetch()
        machine.need(program)
        self.addresses, self._pids = self.enter_context(etcd.servers(program, options.data))
        report.note(f"etcd: {etcd.version(program)}. It acknowledges what two of three servers have synced, and "
                    "Catamaran waits for all three. Its puts have no request ids.")

    def pids(self) -> list[int]:
        return self._pids

    def create(self, table: str) -> None:
        """A table is only a prefix."""

    def leader(self, table: str) -> str:
        return etcd.leader(self.addresses)


class Nats(Store):
    name = "NATS"

    def __init__(self, options: argparse.Namespace) -> None:
        super().__init__()
        self.ports, self._pids = self.enter_context(jetstream.servers(jetstream.fetch(), options.data, synced=True))
        self.addresses = [f"127.0.0.1:{port}" for port in self.ports]
        report.note(f"NATS KV: {jetstream.VERSION}, with sync_interval=always. Its gets aren't linearizable. With "
                    "allow_direct=false, they come closest: the leader answers, but doesn't confirm that it leads.")

    def pids(self) -> list[int]:
        return self._pids

    def create(self, table: str) -> None:
        jetstream.create_stream(self.ports[0], f"KV_{table}", subjects=[f"$KV.{table}.>"], max_msgs_per_subject=1,
                                discard="new", allow_rollup_hdrs=True, deny_delete=True, allow_direct=False)

    def leader(self, table: str) -> str:
        with contextlib.closing(jetstream.Connection(self.ports[0])) as connection:
            stream = json.loads(connection.request(f"$JS.API.STREAM.INFO.KV_{table}", b""))
        return self.addresses[int(stream["cluster"]["leader"])]
