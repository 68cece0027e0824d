"""The cases of a producer that writes to the leaders, also where their addresses don't work.

Every value is random, so the proxies show which way each record took.
"""

from __future__ import annotations

import collections
import secrets
import time
from collections.abc import Iterable

import brokers
from brokers import Broker, wait_for
from cluster import SMALL, Cluster, Proxy
from day import WATCHED_TURNS, case
from driver import CaseFailed, Driver, Json, Library, check_log, shorten
from traffic import GROUP, PAUSE_SECONDS_MAX, TOPIC

RECORDS_PER_SEND = 3
SILENCE_SECONDS = 5  # after which a library leaves an address
TRIES = 3  # of a measurement that a busy machine can spoil
ROUNDS_BESIDE_A_STALL = 10  # more than a producer sends to one partition without an answer

NEEDS_LEADERS = "this library must reach the leaders"
# A paused broker stays a leader. As a follower, it stays in sync for 10 s, and its partitions wait that long.
NO_FAILOVER = ("--cluster.session_timeout_ms=300s",)
NO_REBALANCE = ("--cluster.leader_rebalance_interval_ms=0",)


class Sender:
    """A driver that is the only producer of its topic, and the books of what it sent. No record can fail."""

    def __init__(self, cluster: Cluster, driver: Driver, partitions: int, topic: str = TOPIC) -> None:
        self.cluster = cluster
        self.driver = driver
        self.topic = topic
        self.partitions = range(partitions)
        self.counts: collections.Counter[int] = collections.Counter()  # of the records sent, by partition
        self._flushing: list[Json] = []
        self._acknowledged: list[Json] = []

    def send(self, partitions: Iterable[int] | None = None) -> list[str]:
        """Sends to each of these partitions, by default to all, without waiting. Returns the values."""
        values = []
        for partition in self.partitions if partitions is None else partitions:
            records = [{"value": secrets.token_hex(8)} for _ in range(RECORDS_PER_SEND)]
            self.driver.do("send", topic=self.topic, partition=partition, records=records)
            for record in records:
                values.append(record["value"])
                self._flushing.append({**record, "partition": partition, "offset": self.counts[partition]})
                self.counts[partition] += 1
        return values

    def flush(self) -> None:
        """A partition remembers five batches, so the retry of an earlier one gets the offset -1."""
        flushing, self._flushing = self._flushing, []
        for record, result in zip(flushing, self.driver.do("flush")["results"], strict=True):
            if result.get("partition") != record["partition"] or result["offset"] not in (record["offset"], -1):
                raise CaseFailed(f"{shorten(record)} has the result {shorten(result)}")
        self._acknowledged += flushing

    def write(self, partitions: Iterable[int] | None = None) -> list[str]:
        values = self.send(partitions)
        self.flush()
        return values

    def is_stored(self, partition: int, leader: Broker) -> bool:
        return self.cluster.high_watermark(leader, self.topic, partition) >= self.counts[partition]

    def await_straight_ways(self) -> None:
        """Writes until the records of each partition pass only the proxy of its leader."""
        detours: list[int] = []

        def are_straight() -> bool:
            proxies = self.cluster.proxies
            detours[:] = [partition for partition, leader in enumerate(self.cluster.leaders(self.topic))
                          if carriers(proxies.values(), self.write([partition])) != [proxies[leader]]]
            return not detours

        wait_for(lambda: f"the records of the partitions {detours} to go straight to their leaders", are_straight)

    def check_read(self) -> None:
        """A new group reads all records."""
        self.driver.do("subscribe", reader="r", group=GROUP, topics=[self.topic])
        read = self.driver.do("read", reader="r", count=self.counts.total(), timeout_ms=3000 * PAUSE_SECONDS_MAX)
        self.driver.do("close_reader", reader="r")
        check_log(self._acknowledged, read["records"])

    def finish(self) -> str:
        """All records are stored once, and in the order of sending. The advertised addresses must work."""
        self.flush()
        check_log(self._acknowledged, self.cluster.records(self.topic))
        return f"{self.counts.total()} records"


def carriers(proxies: Iterable[Proxy], values: list[str]) -> list[Proxy]:
    return [proxy for proxy in proxies if any(proxy.has_carried(value) for value in values)]


def create_topic(cluster: Cluster, replicas: list[list[int]], topic: str = TOPIC) -> None:
    """`replicas`: the ids of the brokers for each partition, its leader first."""
    cluster.run("topic", "create", topic, *(f"--assignment={','.join(map(str, ids))}" for ids in replicas))


def begin(cluster: Cluster, library: Library, given: Proxy) -> Sender:
    """Broker 1 leads partition 0, and so on. The client is given one address."""
    create_topic(cluster, [[1, 2, 3], [2, 3, 1], [3, 1, 2]])
    return Sender(cluster, library.connect([given.address]), partitions=3)


def begin_straight(cluster: Cluster, library: Library) -> Sender:
    sender = begin(cluster, library, cluster.proxies[cluster.brokers[0]])
    sender.await_straight_ways()
    return sender


# ---- the leaders can be reached ----


@case(brokers=3, quick=True)
def straight_to_leaders(cluster: Cluster, library: Library) -> str:
    """A producer that is given one address sends the records of each partition to its leader."""
    sender = begin_straight(cluster, library)
    for _ in range(WATCHED_TURNS):
        sender.send()
    return sender.finish()


def leave_in_doubt(sender: Sender, partition: int) -> Broker:
    """Returns the partition's leader. It has stored records whose answers are lost, and more are on their way."""
    leader = sender.cluster.leaders(TOPIC)[partition]
    acknowledged = sender.counts[partition]
    sender.cluster.proxies[leader].loses_answers = True
    sender.send()
    wait_for("records without an answer",
             lambda: sender.cluster.high_watermark(leader, TOPIC, partition) > acknowledged)
    sender.send()
    return leader


@case(brokers=3, flags=NO_REBALANCE)
def leader_changes(cluster: Cluster, library: Library) -> str:
    """If a partition gets another leader while records are in doubt, they are stored once and in order. Later records
    go to the new leader."""
    sender = begin_straight(cluster, library)

    def move(partition: int, replicas: list[int], in_doubt: bool) -> None:
        which = f"--partition={partition}"
        cluster.run("partition", "reassign", TOPIC, which, f"--replicas={','.join(map(str, replicas))}", "--wait")
        if in_doubt and leave_in_doubt(sender, partition).node == replicas[0]:
            raise CaseFailed("the leader has changed before the election")
        sender.send()
        cluster.run("partition", "elect-leaders", f"--topic={TOPIC}", which)
        sender.send()
        if in_doubt:
            cluster.break_connections()
        sender.write()
        wait_for("the new leader", lambda: cluster.leaders(TOPIC)[partition].node == replicas[0])
        sender.await_straight_ways()

    move(0, [2, 3, 1], in_doubt=False)
    move(1, [1, 2, 3], in_doubt=True)
    leave_in_doubt(sender, 2).kill()
    sender.write()
    sender.await_straight_ways()
    return sender.finish()


@case(brokers=6, flags=NO_FAILOVER, not_for_cpp="a known problem: this library gets each leader's answers in order")
def paused_broker(cluster: Cluster, library: Library) -> str:
    """While one of six brokers is paused, a producer writes to the partitions without a replica there, even if it was
    given that broker's address. The records of the other partitions wait."""
    paused = cluster.brokers[-1]
    # Each broker leads two partitions. Some lead one that has a replica at the paused broker, and one that has none.
    replicas = [[(first + step * way) % 6 + 1 for step in range(3)] for way in (1, -1) for first in range(6)]
    waiting = [partition for partition, ids in enumerate(replicas) if paused.node in ids]
    free = [partition for partition, ids in enumerate(replicas) if paused.node not in ids]

    def write_beside_the_pause(given: Broker) -> str:
        topic = f"given-{given.node}"
        create_topic(cluster, replicas, topic)
        sender = Sender(cluster, library.connect([cluster.proxies[given].address]), len(replicas), topic)
        sender.await_straight_ways()
        leaders = cluster.leaders(topic)
        cluster.freeze(paused)
        values = sender.write(free)
        sender.send(waiting)
        began = time.monotonic()
        for number in range(ROUNDS_BESIDE_A_STALL):
            values += sender.send(free)
            wait_for(f"round {number} of records beside those that wait",
                     lambda: all(sender.is_stored(partition, leaders[partition]) for partition in free))
        seconds = time.monotonic() - began
        if carriers([cluster.proxies[paused]], values):
            raise CaseFailed("records went to the paused broker, which has no replica of their partition")
        if stored := [partition for partition in waiting
                      if leaders[partition] is not paused and sender.is_stored(partition, leaders[partition])]:
            raise CaseFailed(f"records waited {seconds:.0f} s, until the partitions {stored} could be written again")
        cluster.thaw()
        sender.flush()
        cluster.wait_until_healthy()
        return f"{sender.finish()}, {ROUNDS_BESIDE_A_STALL} rounds in {seconds:.1f} s"

    return "; ".join(write_beside_the_pause(given) for given in (cluster.brokers[0], paused))


# ---- the leaders can't be reached ----


@case(brokers=3, not_for_cpp=NEEDS_LEADERS)
def leader_cut_off(cluster: Cluster, library: Library) -> str:
    """If the address of a running leader is refused or silent while records are in doubt, they are stored once and in
    order. Records go to that address again when it works."""
    sender = begin_straight(cluster, library)
    for partition, cut_off in ((1, Proxy.close), (2, Proxy.stall), (0, Proxy.close)):
        proxy = cluster.proxies[leave_in_doubt(sender, partition)]
        cut_off(proxy)
        sender.send()
        for _ in range(WATCHED_TURNS):
            sender.write()
        proxy.restore()  # the leader now gets the requests that were stalled
        sender.write()
        proxy.break_connections()
        sender.await_straight_ways()
    return sender.finish()


def write_through_one_address(cluster: Cluster, library: Library) -> str:
    """A library that waits for an advertised address does so at each try, and a busy machine doesn't.

    Halfway, a leader is killed, so the given broker ends the stream with an error. It isn't the controller, whose
    election takes time.
    """
    given = cluster.add_proxy(cluster.brokers[0])
    for attempt in range(TRIES):
        topic = f"try-{attempt}"
        create_topic(cluster, [[1, 2, 3], [2, 3, 1], [3, 1, 2]], topic)
        sender = Sender(cluster, library.connect([given.address]), partitions=3, topic=topic)
        # A JVM loads most of gRPC at its first call. This one teaches the producer nothing about the addresses.
        sender.driver.do("list_topics")
        pause_seconds = 0.0
        victim = next(broker for broker in cluster.brokers[1:] if broker is not cluster.controller())
        for turn in range(4 * WATCHED_TURNS):
            if turn == 2 * WATCHED_TURNS:
                cluster.proxies[victim].broker = given.broker  # else a silent proxy would close its connections
                victim.kill()
            began = time.monotonic()
            sender.write()
            pause_seconds = max(pause_seconds, time.monotonic() - began)
        cluster.proxies[victim].broker = victim
        victim.start()
        cluster.wait_until_healthy()
        if pause_seconds < 0.8 * SILENCE_SECONDS:
            sender.check_read()
            for proxy in cluster.proxies.values():
                proxy.restore()
            return f"{sender.finish()}, longest pause {pause_seconds:.1f} s"
    raise CaseFailed(f"records waited for their results in each of {TRIES} tries, at last for {pause_seconds:.1f} s")


@case(brokers=3, not_for_cpp=NEEDS_LEADERS)
def addresses_refused(cluster: Cluster, library: Library) -> str:
    """If all advertised addresses are refused, a client works through the given one without a pause, also when
    another broker is killed."""
    for proxy in cluster.proxies.values():
        proxy.close()
    return write_through_one_address(cluster, library)


@case(brokers=3, not_for_cpp=NEEDS_LEADERS)
def addresses_silent(cluster: Cluster, library: Library) -> str:
    """The same holds if the advertised addresses accept connections, and never answer."""
    for proxy in cluster.proxies.values():
        proxy.stall()
    return write_through_one_address(cluster, library)


# ---- an address leads to the wrong broker ----


def write_while_misled(sender: Sender, given: Proxy) -> None:
    """Until the producer has tried an advertised address, and longer. All partitions must take the same way."""
    advertised = list(sender.cluster.proxies.values())

    def write() -> bool:
        if len(carriers([given, *advertised], sender.write())) > 1:
            raise CaseFailed("records went to a leader's address, where another broker answers")
        return any(proxy.answer_bytes for proxy in advertised)

    wait_for("a call at an advertised address", write)
    for _ in range(3 * WATCHED_TURNS):
        write()


@case(brokers=3, not_for_cpp=NEEDS_LEADERS)
def other_broker(cluster: Cluster, library: Library) -> str:
    """If a leader's address leads to another broker of the cluster, a producer doesn't use it for that leader."""
    given = cluster.add_proxy(cluster.brokers[0])
    for broker, proxy in cluster.proxies.items():
        proxy.broker = cluster.brokers[broker.node % cluster.size]
    sender = begin(cluster, library, given)
    write_while_misled(sender, given)
    for broker, proxy in cluster.proxies.items():
        proxy.broker = broker
    cluster.break_connections()
    sender.await_straight_ways()
    return sender.finish()


@case(brokers=3)
def other_cluster(cluster: Cluster, library: Library) -> str:
    """If the advertised addresses lead to another cluster with the same topic and broker id, no record gets there,
    even while the given address is down. A library that must reach the leaders gets no results meanwhile."""
    given = cluster.add_proxy(cluster.brokers[1])
    advertised = list(cluster.proxies.values())
    with brokers.Cluster(1, *SMALL) as other:
        other.run("topic", "create", TOPIC, "--partitions=3")

        def is_untouched() -> bool:
            if strays := other.records(TOPIC):
                raise CaseFailed(f"the other cluster has stored {shorten(strays)}")
            return True

        sender = begin(cluster, library, given)
        if library.needs_leaders:
            sender.write()
        for proxy in advertised:
            proxy.broker = other.brokers[0]
        cluster.break_connections()
        if not library.needs_leaders:
            write_while_misled(sender, given)

        given.refuses = True
        given.break_connections()
        sender.send()
        for _ in range(TRIES):
            for proxy in advertised:
                proxy.answer_bytes = 0
            wait_for("a call to the other cluster",
                     lambda: is_untouched() and any(proxy.answer_bytes for proxy in advertised))
            sender.send()
        wait_for("attempts at the given address",
                 lambda: is_untouched() and (given.refused >= TRIES or library.needs_leaders))
        given.refuses = False
        if not library.needs_leaders:
            sender.write()

        for broker, proxy in cluster.proxies.items():
            proxy.broker = broker
        cluster.break_connections()
        is_untouched()
        return sender.finish()
