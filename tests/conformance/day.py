"""The cases of an ordinary day: something happens while a producer and a consumer run.

Each case is a function. Its docstring is its promise, and it returns its figures.
"""

from __future__ import annotations

import dataclasses
import secrets
import signal
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from brokers import Broker, wait_for
from cluster import LOOPBACK, Cluster
from driver import CaseFailed, Driver, Json, Library, check_log, shorten
from traffic import GROUP, KEYS, PAUSE_SECONDS_MAX, TOPIC, TURNS_PER_COMMIT, Traffic

Play = Callable[[Cluster, Library], str]
Fault = Callable[[Traffic, Broker], None]

FEW = len(KEYS)  # repeated records: the last ones that were returned before a membership ended
WATCHED_TURNS = 8  # in which something must not happen
SLACK_SECONDS = 10  # beyond a time limit, for a busy machine


@dataclasses.dataclass(frozen=True)
class Day:
    play: Play
    brokers: int
    quick: bool
    host: str
    flags: tuple[str, ...]  # of the brokers
    not_for_cpp: str  # why the C++ library skips the case; empty: it doesn't


DAYS: list[Day] = []


def case(brokers: int, quick: bool = False, host: str = LOOPBACK, flags: tuple[str, ...] = (),
         not_for_cpp: str = "") -> Callable[[Play], Play]:
    def add(play: Play) -> Play:
        DAYS.append(Day(play, brokers, quick, host, flags, not_for_cpp))
        return play

    return add


def create_topic(cluster: Cluster, partitions: int) -> None:
    cluster.run("topic", "create", TOPIC, f"--partitions={partitions}", f"--replication-factor={cluster.size}")


def begin(cluster: Cluster, library: Library, partitions: int = 3, **options: object) -> Traffic:
    create_topic(cluster, partitions)
    traffic = Traffic(cluster, library.connect(cluster.bootstrap))
    traffic.start("one", **options)
    return traffic


# ---- a broker goes away and comes back ----


def stop(traffic: Traffic, broker: Broker) -> None:
    broker.process.send_signal(signal.SIGTERM)
    try:
        traffic.until(f"the end of {broker.name}", broker.has_ended)
    finally:
        code = broker.wait()
    if code != 0:
        raise CaseFailed(f"{broker.name} didn't stop cleanly: exit code {code}")


def start(traffic: Traffic, broker: Broker) -> None:
    broker.spawn()
    traffic.until(f"the start of {broker.name}", traffic.cluster.is_healthy)


def do_without(traffic: Traffic) -> None:
    """Producer and consumer work while the broker is away."""
    traffic.get_through()
    traffic.send()
    traffic.commit("one")
    traffic.get_through()


def restart(traffic: Traffic, broker: Broker) -> None:
    stop(traffic, broker)
    do_without(traffic)
    start(traffic, broker)


def kill(traffic: Traffic, broker: Broker) -> None:
    broker.kill()
    do_without(traffic)
    start(traffic, broker)


def freeze(traffic: Traffic, broker: Broker) -> None:
    traffic.cluster.freeze(broker)
    do_without(traffic)
    traffic.cluster.thaw()
    traffic.until(f"the return of {broker.name}", traffic.cluster.is_healthy)
    for _ in range(WATCHED_TURNS):  # the broker now reads what clients sent before they gave it up
        traffic.turn()
        traffic.check_members(1)


def suffer(cluster: Cluster, library: Library, fault: Fault, *, at_coordinator: bool, repeats_max: int,
           failed_commits_max: int = 1, **options: object) -> str:
    """The client starts with the address of one broker that isn't the coordinator, so each case tests one role."""
    create_topic(cluster, 3)
    cluster.run("group", "reset-offsets", GROUP, "--topic", TOPIC, "--to-earliest", "--yes")
    coordinator = cluster.coordinator(GROUP)
    leaders = cluster.leaders(TOPIC)
    home = next((leader for leader in leaders if leader is not coordinator), coordinator)
    traffic = Traffic(cluster, library.connect([cluster.proxies[home].address]))
    traffic.start("one", **options)
    for broker in [cluster.coordinator(GROUP)] if at_coordinator else traffic.brokers_in_use(leaders.index(home)):
        traffic.get_busy()
        fault(traffic, broker)
        traffic.check_failed_commits(failed_commits_max)
    traffic.check_members(1)
    figures = traffic.finish(repeats_max)
    traffic.check_members(0)
    return figures


@case(brokers=3, quick=True)
def restart_broker(cluster: Cluster, library: Library) -> str:
    """A clean restart of the client's broker fails no record and repeats none."""
    return suffer(cluster, library, restart, at_coordinator=False, repeats_max=0)


@case(brokers=3, quick=True)
def kill_broker(cluster: Cluster, library: Library) -> str:
    """After kill -9 of its broker, a client continues at another one."""
    return suffer(cluster, library, kill, at_coordinator=False, repeats_max=FEW)


@case(brokers=3, quick=True)
def freeze_broker(cluster: Cluster, library: Library) -> str:
    """A client leaves a broker that hangs. When that broker continues, the group gets no member without a process."""
    return suffer(cluster, library, freeze, at_coordinator=False, repeats_max=FEW)


@case(brokers=3)
def freeze_past_session(cluster: Cluster, library: Library) -> str:
    """The same holds if the member's session times out first. Only records that weren't committed are repeated."""
    uncommitted = (TURNS_PER_COMMIT + 6) * len(KEYS)
    return suffer(cluster, library, freeze, at_coordinator=False, repeats_max=uncommitted, failed_commits_max=2,
                  session_timeout_ms=4000)


@case(brokers=3)
def restart_coordinator(cluster: Cluster, library: Library) -> str:
    """A clean restart of the group coordinator fails no record and repeats none."""
    return suffer(cluster, library, restart, at_coordinator=True, repeats_max=0)


@case(brokers=3)
def kill_coordinator(cluster: Cluster, library: Library) -> str:
    """After kill -9 of the group coordinator, a member continues to read and to commit."""
    return suffer(cluster, library, kill, at_coordinator=True, repeats_max=FEW)


@case(brokers=3)
def freeze_coordinator(cluster: Cluster, library: Library) -> str:
    """While the group coordinator hangs, a member continues to read and to commit, and stays the only one."""
    return suffer(cluster, library, freeze, at_coordinator=True, repeats_max=FEW)


@case(brokers=3)
def rolling_restart(cluster: Cluster, library: Library) -> str:
    """A restart of all brokers, one after the other, fails no record and repeats none."""
    traffic = begin(cluster, library)
    for broker in cluster.brokers:
        traffic.get_busy()
        stop(traffic, broker)
        start(traffic, broker)
        traffic.check_failed_commits(1)
    traffic.check_members(1)
    return traffic.finish(repeats_max=0)


@case(brokers=1, host="catamaran_broker_1")
def underscore(cluster: Cluster, library: Library) -> str:
    """A broker's host name can have underscores, as Docker Compose makes them."""
    traffic = begin(cluster, library)
    traffic.driver.do("list_topics")
    return traffic.finish(repeats_max=0)


# ---- topics change ----


def partitions_of_keys(traffic: Traffic, driver: Driver) -> dict[str, int]:
    traffic.flush()
    traffic.send(driver=driver)
    return {record["key"]: record["partition"] for record in traffic.flush(driver)}


def await_added_partitions(traffic: Traffic, first: int) -> None:
    traffic.until(f"a record in partition {first} or above",
                  lambda: max(partitions_of_keys(traffic, traffic.driver).values()) >= first, PAUSE_SECONDS_MAX)


@case(brokers=3, quick=True)
def added_partitions(cluster: Cluster, library: Library) -> str:
    """Running clients use added partitions, and agree with a newer producer on keys. No record fails later."""
    traffic = begin(cluster, library, partitions=2)
    newer = library.connect(cluster.bootstrap)
    traffic.driver.do("add_partitions", topic=TOPIC, partitions=5)
    await_added_partitions(traffic, first=2)
    traffic.until("the new count", lambda: newer.do("describe_topic", topic=TOPIC)["partitions"] == 5)
    ours, theirs = partitions_of_keys(traffic, traffic.driver), partitions_of_keys(traffic, newer)
    if ours != theirs:
        raise CaseFailed(f"the running producer sends keys to {ours}, and a newer one to {theirs}")

    producers_broker = traffic.brokers_in_use(partition=0)[-1]
    traffic.get_busy()
    stop(traffic, producers_broker)
    start(traffic, producers_broker)

    # Records that are stored and not acknowledged while the count changes must go to the same partitions again.
    traffic.drain()
    stored = cluster.stored(TOPIC)
    cluster.lose_answers()
    traffic.send()
    wait_for("records without an answer", lambda: cluster.stored(TOPIC) > stored)
    cluster.run("topic", "add-partitions", TOPIC, "--partitions=9", "--yes")
    cluster.break_connections()
    await_added_partitions(traffic, first=5)
    return traffic.finish(repeats_max=FEW, failed_commits_max=1)


def recreate(traffic: Traffic, partitions: int) -> None:
    traffic.check_records()
    traffic.driver.do("delete_topic", topic=TOPIC)
    traffic.driver.do("create_topic", topic=TOPIC, partitions=partitions, replication_factor=1, configs={})
    traffic.forget_topic()


@case(brokers=1, quick=True)
def recreated_topic(cluster: Cluster, library: Library) -> str:
    """Clients continue in a topic that was deleted and created again. If it has fewer partitions, the first records
    can fail."""
    traffic = begin(cluster, library)
    recreate(traffic, partitions=3)
    traffic.send()
    traffic.drain()
    traffic.check_failed_commits(1)

    recreate(traffic, partitions=2)
    deadline = time.monotonic() + PAUSE_SECONDS_MAX
    traffic.send()
    while len(traffic.flush(may_fail=True)) < len(KEYS):
        if time.monotonic() > deadline:
            raise CaseFailed(f"records still fail {PAUSE_SECONDS_MAX} s after the topic was created again")
        traffic.turn()
    traffic.get_through()
    return traffic.finish(repeats_max=0, failed_commits_max=1)


@case(brokers=1, quick=True)
def refused_in_doubt(cluster: Cluster, library: Library) -> str:
    """If a record is stored without an answer, and is too large when it's sent again, no result is false and nothing is
    stored twice."""
    create_topic(cluster, 1)
    driver = library.connect(cluster.bootstrap)

    def send(values: list[str]) -> None:
        driver.do("send", topic=TOPIC, records=[{"value": value} for value in values])

    before, during, after = ["before"], [secrets.token_hex(2000), *map(str, range(20))], ["after", "last"]
    send(before)
    results = driver.do("flush")["results"]
    cluster.lose_answers()
    send(during)
    wait_for("records without an answer", lambda: cluster.stored(TOPIC) > len(before))
    cluster.run("topic", "alter", TOPIC, "--set=max.message.bytes=1500")
    cluster.break_connections()
    results += driver.do("flush")["results"]
    send(after)
    results += driver.do("flush")["results"]

    stored = cluster.records(TOPIC)
    acknowledged, unknown = [], 0
    for value, result in zip(before + during + after, results, strict=True):
        if "error" not in result:
            acknowledged.append({"value": value} | result)
        elif value in during and result["error"]["outcome"] == "unknown":
            unknown += 1
            if copy := next((record for record in stored if record["value"] == value), None):
                stored.remove(copy)
        else:
            raise CaseFailed(f"the record {value[:20]} has the result {shorten(result)}")
    check_log(acknowledged, stored)
    return f"{len(results)} records, {unknown} with an unknown outcome"


# ---- commits and members ----


@case(brokers=1, quick=True)
def commit_in_rebalance(cluster: Cluster, library: Library) -> str:
    """When partitions move to another member, a commit fails once at most."""
    traffic = begin(cluster, library, partitions=6)

    def join(reader: str) -> None:
        def has_partitions() -> bool:
            for each in traffic.readers if traffic.commits else []:
                traffic.commit(each)
            return len(cluster.owners(GROUP)) == len(traffic.readers)

        traffic.get_busy()
        traffic.subscribe(reader)
        traffic.until(f"partitions for {reader}", has_partitions, PAUSE_SECONDS_MAX)
        for _ in range(3):
            traffic.turn()
            traffic.commit("one")
        traffic.check_failed_commits(1)

    traffic.commits = False  # the first commit comes after the partitions have left
    join("two")
    traffic.commit("two")
    traffic.close("two")
    traffic.get_through()
    traffic.commits = True  # commits run while they leave
    join("three")
    return traffic.finish(repeats_max=FEW)


@case(brokers=1, quick=True)
def commit_in_reconnect(cluster: Cluster, library: Library) -> str:
    """A commit waits through a reconnect, and stores the offsets of exactly the records that were returned."""
    traffic = begin(cluster, library, partitions=1)
    [proxy] = cluster.proxies.values()

    def at_once() -> None:
        cluster.break_connections()
        traffic.commit("one")

    def without_a_connection() -> None:
        proxy.refuses, proxy.refused = True, 0
        cluster.break_connections()
        wait_for("an attempt to connect", lambda: proxy.refused)
        commit = background.submit(traffic.commit, "one")
        wait_for("more attempts to connect", lambda: proxy.refused > 3 or commit.done())
        proxy.refuses = False
        commit.result()

    def without_an_answer() -> None:
        cluster.lose_answers()
        commit = background.submit(traffic.commit, "one")
        wait_for("the commit", lambda: cluster.group(GROUP)["offsets"][0]["offset"] == traffic.position(0)
                 or commit.done())
        cluster.break_connections()
        commit.result()

    with ThreadPoolExecutor(1) as background:
        for commit_somehow in (at_once, without_a_connection, without_an_answer, at_once):
            traffic.get_busy()
            commit_somehow()
            traffic.check_failed_commits(0)
            traffic.check_committed()
            traffic.drain()
    return traffic.finish(repeats_max=0)


@case(brokers=1, quick=True)
def instance_id_twice(cluster: Cluster, library: Library) -> str:
    """A consumer with the instance id of a running one replaces it for good, even if the earlier one keeps calling."""
    traffic = begin(cluster, library, instance_id="twin")
    traffic.driver.do("commit", reader="one")
    traffic.readers.remove("one")
    traffic.subscribe("two", instance_id="twin")

    def read_earlier() -> Json:
        return traffic.driver.call("read", reader="one", count=1, timeout_ms=200, commit=False)

    deadline = time.monotonic() + PAUSE_SECONDS_MAX
    while "error" not in read_earlier():
        if time.monotonic() > deadline:
            raise CaseFailed(f"the earlier consumer has no error {PAUSE_SECONDS_MAX} s after the later one started")
        traffic.turn(sends=False)
    traffic.get_through()
    [later] = traffic.check_members(1)
    for turn in range(WATCHED_TURNS):
        if turn == 2:
            cluster.break_connections()
        answer = read_earlier()
        if answer.get("records") or answer.get("error", {}).get("reason") != "INVALID_ARGUMENT":
            raise CaseFailed(f"the consumer that was replaced answers {shorten(answer)}, not INVALID_ARGUMENT")
        traffic.driver.call("commit", reader="one")
        traffic.turn()
    traffic.driver.call("close_reader", reader="one")
    traffic.get_through()
    [member] = traffic.check_members(1)
    if member["member_id"] != later["member_id"]:
        raise CaseFailed(f"the member {later['member_id']} was replaced by {member['member_id']}")
    return traffic.finish(repeats_max=0)


# ---- no broker answers ----


def answer_within(seconds: float, driver: Driver, do: str, **fields: object) -> Json:
    began = time.monotonic()
    answer = driver.call(do, **fields)
    if (took := time.monotonic() - began) > seconds + SLACK_SECONDS:
        raise CaseFailed(f"{do} took {took:.0f} s, and its limit is {seconds} s")
    return answer


@case(brokers=1)
def all_brokers_hang(cluster: Cluster, library: Library) -> str:
    """While no broker answers, every call ends within its time limit. Afterwards the same objects work again."""
    traffic = begin(cluster, library, partitions=1)
    cluster.run("topic", "create", "other", "--partitions=1", "--replication-factor=1")
    producer = library.connect(cluster.bootstrap, delivery_timeout_ms=10_000)
    leaver, admin = library.connect(cluster.bootstrap), library.connect(cluster.bootstrap)
    producer.do("send", topic="other", records=[{"value": "before"}])
    producer.do("flush")
    leaver.do("subscribe", reader="r", group="leaving", topics=[TOPIC])
    leaver.do("read", reader="r", count=1, timeout_ms=60_000, commit=False)
    admin.do("list_topics")
    traffic.drain()
    results: list[Json] = []

    def expect_error(answer: Json, what: str, outcome: str = "") -> None:
        if "error" not in answer or outcome not in ("", answer["error"]["outcome"]):
            raise CaseFailed(f"{what} gives {shorten(answer)} while no broker answers")

    def produce() -> None:
        producer.do("send", topic="other", records=[{"value": "meanwhile"}])
        results.extend(answer_within(10, producer, "flush")["results"])
        expect_error(results[0], "a record")
        expect_error(answer_within(30, producer, "list_topics"), "list_topics")

    def commit() -> None:
        expect_error(answer_within(30, traffic.driver, "commit", reader="one"), "commit", "unknown")
        answer = answer_within(1, traffic.driver, "read", reader="one", count=1, timeout_ms=1000, commit=False)
        if answer != {"records": []}:
            raise CaseFailed(f"read gives {shorten(answer)} while no broker answers")

    def leave() -> None:
        answer_within(15, leaver, "close_reader", reader="r")

    def change() -> None:
        answer = answer_within(30, admin, "create_topic", topic="new", partitions=1, replication_factor=1, configs={})
        expect_error(answer, "create_topic", "unknown")

    traffic.send()
    traffic.flush()
    traffic.read("one", count=len(KEYS), timeout_ms=PAUSE_SECONDS_MAX * 1000)  # now there is something to commit
    cluster.freeze(cluster.brokers[0])
    with ThreadPoolExecutor(4) as background:
        for call in [background.submit(call) for call in (produce, commit, leave, change)]:
            call.result()
    cluster.thaw()
    cluster.wait_until_healthy()
    traffic.get_through()
    admin.do("list_topics")
    if results[0]["error"]["outcome"] == "rejected" and cluster.stored("other") > 1:
        raise CaseFailed(f"a record was stored after the result {shorten(results[0])}")
    return traffic.finish(repeats_max=TURNS_PER_COMMIT * len(KEYS), failed_commits_max=1)
