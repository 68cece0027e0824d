"""The cases in which something happens while a writer or the loop of read, process and write runs."""

from __future__ import annotations

import secrets
import signal
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from brokers import Broker, wait_for
from cluster import Cluster
from day import case
from driver import CaseFailed, Driver, Json, Library, check_log, shorten
from traffic import GROUP, KEYS

TOPICS = ["a", "b"]
SOURCE, TARGET = "source", "target"


def create_topics(cluster: Cluster, topics: list[str], partitions: int) -> None:
    for topic in topics:
        cluster.run("topic", "create", topic, f"--partitions={partitions}", f"--replication-factor={cluster.size}")


def kill(broker: Broker) -> None:
    broker.kill()


def stop(broker: Broker) -> None:
    if code := broker.stop():
        raise CaseFailed(f"{broker.name} didn't stop cleanly: exit code {code}")


def during(fault: Callable[[], object], work: Callable[[], object]) -> None:
    """Repeats the work until the fault is over, and once more."""
    with ThreadPoolExecutor(1) as background:
        over = background.submit(fault)
        while not over.done():
            work()
        over.result()
    work()


def suffer_everywhere(cluster: Cluster, work: Callable[[], object]) -> None:
    """Every role is hit: the client's broker, the coordinators and the leaders."""
    for broker, fault in zip([*cluster.brokers, cluster.brokers[0]], [kill, kill, kill, stop], strict=True):
        during(lambda: fault(broker), work)  # noqa: B023 (it has run before the next turn)
        broker.spawn()  # not in the background: a broker ends with the thread that started it
        during(lambda: wait_for("a healthy cluster", cluster.is_healthy), work)


# ---- a writer ----


class Ledger:
    """A writer whose transactions have one record for each of TOPICS, and the books of what it was told."""

    def __init__(self, cluster: Cluster, library: Library) -> None:
        create_topics(cluster, TOPICS, partitions=1)
        self.sequence = 0
        self._cluster = cluster
        self._driver = library.connect(cluster.bootstrap)
        self._acknowledged: dict[str, list[Json]] = {topic: [] for topic in TOPICS}
        self._driver.do("open_writer", writer="w", name="ledger")
        self.transact()

    def transact(self, padding: int = 0) -> None:
        self.sequence += 1
        value = f"{self.sequence}.{secrets.token_hex(padding)}"
        records = [{"topic": topic, "value": value} for topic in TOPICS]
        answer = self._driver.do("transact", writer="w", records=records, state=str(self.sequence))
        if answer["sequence"] != self.sequence or [one["topic"] for one in answer["partitions"]] != TOPICS:
            raise CaseFailed(f"transaction {self.sequence} answers {shorten(answer)}")
        for one in answer["partitions"]:
            place = {"partition": one["partition"], "offset": one["first_offset"]}
            self._acknowledged[one["topic"]].append({"value": value} | place)

    def finish(self) -> str:
        for topic in TOPICS:
            check_log(self._acknowledged[topic], self._cluster.await_records(topic, self.sequence))
        opened = self._driver.do("open_writer", writer="again", name="ledger")
        if opened != {"sequence": self.sequence, "state": str(self.sequence)}:
            raise CaseFailed(f"after {self.sequence} transactions, the writer is opened with {shorten(opened)}")
        return f"{self.sequence} transactions"


@case(brokers=3, quick=True)
def transact_lost_answer(cluster: Cluster, library: Library) -> str:
    """If a broker is killed after it has committed a transaction, a retry gets the answer and stores nothing twice."""
    ledger = Ledger(cluster, library)
    cluster.await_records(TOPICS[0], 1)
    stored, proxies = cluster.stored(TOPICS[0]), cluster.proxies
    for proxy in proxies.values():
        proxy.request_bytes = 0
    cluster.lose_answers()
    with ThreadPoolExecutor(1) as background:
        result = background.submit(ledger.transact, padding=10_000)
        wait_for("a record and its marker", lambda: cluster.stored(TOPICS[0]) >= stored + 2 or result.done())
        max(proxies, key=lambda broker: proxies[broker].request_bytes).kill()
        cluster.break_connections()
        result.result()
    ledger.transact()
    return ledger.finish()


@case(brokers=3)
def transact_in_faults(cluster: Cluster, library: Library) -> str:
    """While each broker is killed and one is restarted, every transaction succeeds and is stored once."""
    ledger = Ledger(cluster, library)
    suffer_everywhere(cluster, ledger.transact)
    return ledger.finish()


# ---- the loop ----


class Copy:
    """Feeds SOURCE, with plain records and with transactions, and checks what copiers make of it in TARGET."""

    def __init__(self, cluster: Cluster, library: Library) -> None:
        create_topics(cluster, [SOURCE], partitions=4)
        cluster.run("group", "reset-offsets", GROUP, "--topic", SOURCE, "--to-earliest", "--yes")
        self.driver = library.connect(cluster.bootstrap)
        self._cluster = cluster
        self._sent: list[Json] = []
        self.driver.do("open_writer", writer="feed", name="feed")

    def start(self, copier: str, driver: Driver | None = None, **options: object) -> None:
        (driver or self.driver).do("start_copy", copier=copier, group=GROUP, to=TARGET, **{"from": SOURCE}, **options)

    def feed(self) -> None:
        """Each partition then ends with a marker."""
        self.driver.do("send", topic=SOURCE, records=self._new_records())
        if failed := [result for result in self.driver.do("flush")["results"] if "error" in result]:
            raise CaseFailed(f"records for {SOURCE} have failed: {shorten(failed)}")
        self.driver.do("transact", writer="feed", records=[{"topic": SOURCE} | one for one in self._new_records()])

    def feed_until_owners(self, count: int) -> None:
        def has_them() -> bool:
            self.feed()
            return len(self._cluster.owners(GROUP)) == count

        wait_for(f"{count} copiers with partitions", has_them)

    def check(self) -> str:
        """Feeds once more. Then TARGET must get each record once, and those of one key in their order."""
        self.feed()
        stored = self._cluster.await_records(TARGET, len(self._sent))
        for key in KEYS:
            sent, copied = ([one["value"] for one in records if one["key"] == key] for records in (self._sent, stored))
            if copied != sent:
                same = next((at for at, value in enumerate(sent) if copied[at : at + 1] != [value]), len(sent))
                raise CaseFailed(f"{key} continues with {shorten(copied[same:])}, expected {shorten(sent[same:])}")
        return f"{len(self._sent)} records"

    def _new_records(self) -> list[Json]:
        records = [{"key": key, "value": str(len(self._sent) + number)} for number, key in enumerate(KEYS)]
        self._sent += records
        return records


@case(brokers=1, quick=True)
def copy_once(cluster: Cluster, library: Library) -> str:
    """The loop copies each record once: after an error has ended it, when connections break, and when a second copier
    joins and the first one leaves."""
    copy = Copy(cluster, library)
    copy.start("failing")
    wait_for("a copier with partitions", lambda: cluster.owners(GROUP))
    copy.feed()
    wait_for(f"the end of the copier, since {TARGET} doesn't exist", lambda: not cluster.group(GROUP)["members"])
    answer = copy.driver.call("stop_copy", copier="failing")
    if answer.get("error", {}).get("reason") != "UNKNOWN_TOPIC":
        raise CaseFailed(f"a copier without its target ends with {shorten(answer)}, not with UNKNOWN_TOPIC")

    create_topics(cluster, [TARGET], partitions=3)
    copy.start("one")
    copy.check()
    for _ in range(3):
        copy.feed()
        cluster.break_connections()
    copy.start("two")
    copy.feed_until_owners(2)
    copy.feed()
    copy.driver.do("stop_copy", copier="one")
    figures = copy.check()
    copy.driver.do("stop_copy", copier="two")
    return figures


@case(brokers=3)
def copy_in_faults(cluster: Cluster, library: Library) -> str:
    """The loop copies each record once while each broker is killed, and a second copier joins and leaves."""
    copy = Copy(cluster, library)
    create_topics(cluster, [TARGET], partitions=3)
    second = library.connect(cluster.bootstrap)
    copy.start("one", session_timeout_ms=10_000)
    copy.check()
    copy.start("two", second, session_timeout_ms=10_000)
    suffer_everywhere(cluster, copy.feed)
    copy.feed_until_owners(2)
    during(lambda: second.do("stop_copy", copier="two"), copy.feed)
    figures = copy.check()
    copy.driver.do("stop_copy", copier="one")
    return figures


@case(brokers=1)
def copy_past_session(cluster: Cluster, library: Library) -> str:
    """A copier that hangs until another one has taken over stores nothing twice, and then joins again."""
    copy = Copy(cluster, library)
    create_topics(cluster, [TARGET], partitions=3)
    hanging = library.connect(cluster.bootstrap)
    copy.start("one", hanging, session_timeout_ms=4000)
    copy.check()
    copy.feed()
    hanging.send_signal(signal.SIGSTOP)
    copy.feed()  # these records wait in its socket
    copy.start("two")
    copy.check()
    hanging.send_signal(signal.SIGCONT)
    copy.feed_until_owners(2)
    copy.driver.do("stop_copy", copier="two")
    figures = copy.check()
    hanging.do("stop_copy", copier="one")
    return figures
