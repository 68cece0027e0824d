"""The members of a group restart in turn into the consumer protocol and back, under load.

In each direction, a group's coordinator is killed at the restart that changes the group's type.
"""

import collections
import itertools
import sys
from typing import Any, ClassVar

import confluent_kafka.admin
import harness
import programs
from witness import Witness

TOPIC = "orders"
PARTITIONS = 6
MEMBERS = 3
COMMON = ("auto.offset.reset=earliest", "auto.commit.interval.ms=200")


def events_of(member: harness.Process, *names: str) -> list[tuple[str, int, int]]:
    return [(words[0], int(words[1]), int(words[2])) for words in map(str.split, member.lines()) if words[0] in names]


def partitions_of(member: harness.Process) -> set[int]:
    last = {partition: name for name, partition, _ in events_of(member, "got", "released")}
    return {partition for partition, name in last.items() if name == "got"}


class Group:
    """Members of one client library. The first one is static."""

    def __init__(self, test: harness.ClusterTest, name: str, program: list[Any], assignor: str) -> None:
        self.name, self._test, self._program, self._assignor = name, test, program, assignor
        self.members = [self._start(place, "classic") for place in range(MEMBERS)]
        self.all = list(self.members)

    def _start(self, place: int, protocol: str) -> harness.Process:
        settings = [*COMMON, f"group.protocol={protocol}"]
        if protocol == "classic":
            settings += ["heartbeat.interval.ms=200", f"partition.assignment.strategy={self._assignor}"]
        if place == 0:
            settings.append("group.instance.id=first")
        process: harness.Process = self._test.start(
            self.name, [*self._program, self._test.cluster.bootstrap, self.name, TOPIC, *settings])
        return process

    def restart(self, place: int, protocol: str) -> None:
        self.members[place].finish()
        self.members[place] = self._start(place, protocol)
        self.all.append(self.members[place])

    def wait_until_shared(self) -> None:
        def is_even() -> bool:
            return all(len(partitions_of(member)) == PARTITIONS // MEMBERS for member in self.members)
        harness.wait_for(lambda: f"even shares in {self.name}: {[partitions_of(each) for each in self.members]}",
                         is_even)


class Cases:
    """Each subclass runs one group with an eager assignor and one with a cooperative assignor at the same time."""
    BROKERS = 3
    ASSIGNORS: ClassVar[dict[str, str]]  # by the name of the group
    cluster: Any

    def program(self) -> list[Any]:
        raise NotImplementedError

    def test_a_rolling_restart_changes_the_protocol_and_back(self: Any) -> None:
        self.needs_catamaran()
        Witness(self.cluster).create(TOPIC, PARTITIONS)
        for name in self.ASSIGNORS:
            self.cluster.run("config", "set", f"group/{name}", "consumer.heartbeat.interval.ms=500")
        groups = [Group(self, name, self.program(), assignor) for name, assignor in self.ASSIGNORS.items()]
        producer = self.start("producer", [sys.executable, harness.HERE / "drivers/steady_producer.py",
                                           self.cluster.bootstrap, TOPIC, "a"])
        for group in groups:
            group.wait_until_shared()

        for protocol, victim, converts_at in (("consumer", groups[0], 0), ("classic", groups[1], MEMBERS - 1)):
            for place in range(MEMBERS):
                for group in groups:
                    group.restart(place, protocol)
                killed = self.kill_coordinator(victim) if place == converts_at else None
                for group in groups:
                    group.wait_until_shared()
                if killed:
                    killed.start()
                    self.cluster.wait_until_healthy()
            harness.eventually(self.types, {protocol})

        producer.finish()
        written = {(int(partition), int(offset)) for partition, offset, _ in map(str.split, producer.lines())}
        for group in groups:
            self.cluster.run("group", "describe", group.name, f"--exit-when-read={harness.WAIT_SECONDS_MAX}s")
            for member in reversed(group.members):  # a rebalance would wait for a static member that has ended
                member.finish()
            self.check(group, written)

    def types(self) -> set[str]:
        """Asks with a new client, since librdkafka's admin calls don't follow a coordinator that has moved."""
        admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": self.cluster.bootstrap, "log_level": 0})
        answers = admin.describe_consumer_groups(list(self.ASSIGNORS), request_timeout=5).values()
        return {str(each.exception() or each.result().type.name.lower()) for each in answers}

    def kill_coordinator(self, group: Group) -> Any:
        (described,) = self.cluster.ask("group", "describe", group.name)["groups"]
        broker = self.cluster.brokers[described["coordinator_broker_id"] - 1]
        broker.kill()
        return broker

    def check(self: Any, group: Group, written: set[tuple[int, int]]) -> None:
        read = collections.Counter[tuple[int, int]]()
        tenures = collections.defaultdict(list)
        for member in group.all:
            since = {}
            for name, partition, number in events_of(member, "got", "released", "record"):
                if name == "got":
                    since[partition] = number
                elif name == "released":
                    tenures[partition].append((since.pop(partition), number))
                else:
                    self.assertIn(partition, since, f"a member of {group.name} read a partition that it didn't have")
                    read[partition, number] += 1
            self.assertEqual(since, {}, f"a member of {group.name} ended with partitions")
        for partition, times in tenures.items():
            for (_, released), (got, _) in itertools.pairwise(sorted(times)):
                self.assertLess(released, got, f"two members of {group.name} had partition {partition}")
        self.assertFalse(sorted(written - read.keys())[:10], f"{group.name} missed records")
        # A commit can fail while the coordinator is away. The next owner then reads those records again.
        print(f"{group.name}: {len(written)} records, {read.total() - len(read)} read again, "
              f"{sum(map(len, tenures.values()))} assignments of a partition", file=sys.stderr)


class Confluent(Cases, harness.ClusterTest):
    ASSIGNORS: ClassVar = {"eager": "range", "cooperative": "cooperative-sticky"}

    def program(self) -> list[Any]:
        return [sys.executable, harness.HERE / "drivers/confluent_owner.py"]


class Java(Cases, harness.ClusterTest):
    ASSIGNORS: ClassVar = {"cooperative": "org.apache.kafka.clients.consumer.CooperativeStickyAssignor",
                           "eager": "org.apache.kafka.clients.consumer.RangeAssignor"}

    def program(self) -> list[Any]:
        harness.fetch("java")
        return list(programs.java("jars/streams", "Owner"))


if __name__ == "__main__":
    harness.main()
