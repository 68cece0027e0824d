"""The cases of queues: settlements, the handler, faults of workers and brokers, and the admin calls."""

from __future__ import annotations

import json
import time
from concurrent.futures import ThreadPoolExecutor

from brokers import wait_for
from cluster import Cluster
from day import case
from driver import CaseFailed, Json, Library, shorten
from exactly_once import create_topics, suffer_everywhere

QUEUE, TOPIC, DEAD_LETTERS = "q", "jobs", "dlq.q"
LOCK, ATTEMPTS = "share.record.lock.duration.ms", "share.delivery.count.limit"
COUNTS = ["waiting", "locked", "delayed", "dying", "dead"]
PATIENCE_MS = 30_000  # for a record that must come
WATCH_MS = 200  # for a record that must not come


def expect(what: str, found: object, expected: object) -> None:
    if found != expected:
        raise CaseFailed(f"{what}: {shorten(found)}, expected {shorten(expected)}")


def attempts(records: list[Json]) -> list[tuple[str, int]]:
    return [(record["value"], record["delivery_count"]) for record in records]


class Queue:
    """A queue without a backoff, and the driver that feeds and manages it."""

    def __init__(self, cluster: Cluster, library: Library, configs: Json | None = None, partitions: int = 1) -> None:
        create_topics(cluster, [TOPIC], partitions)
        self._cluster = cluster
        self.driver = library.connect(cluster.bootstrap)
        configs = {"share.retry.backoff.ms": ""} | (configs or {})
        self.driver.do("create_queue", queue=QUEUE, topics=[TOPIC], configs=configs)

    def send(self, *values: str, **fields: object) -> None:
        self.driver.do("send", topic=TOPIC, records=[{"value": value} | fields for value in values])
        expect("failed records", [one for one in self.driver.do("flush")["results"] if "error" in one], [])

    def refuses(self, reason: str, do: str, **fields: object) -> None:
        expect(f"the error of {do}", self.driver.call(do, **fields).get("error", {}).get("reason"), reason)

    def await_counts(self, **counts: int) -> None:
        """Those that aren't given must be 0."""
        expected = dict.fromkeys(COUNTS, 0) | counts
        found: Json = {}

        def are_reached() -> bool:
            found.update(self.driver.do("describe_queue", queue=QUEUE))
            return {name: found[name] for name in COUNTS} == expected

        wait_for(lambda: f"the counts {expected}, which are {found}", are_reached)

    def check_dead_letters(self, reasons: dict[str, str]) -> None:
        """`reasons`: by value."""
        letters = self._cluster.await_records(DEAD_LETTERS, len(reasons))
        expect("the dead letters", sorted(letter["value"] for letter in letters), sorted(reasons))
        for letter in letters:
            if reasons[letter["value"]] not in json.dumps(letter["headers"]):
                raise CaseFailed(f"{json.dumps(letter)} lacks the reason {reasons[letter['value']]!r}")


class Worker:
    """A queue consumer, and the books of what it has taken."""

    def __init__(self, queue: Queue, name: str = "one", **options: object) -> None:
        self.taken: list[Json] = []
        self._driver = queue.driver
        self._name = name
        self._driver.do("open_queue", worker=name, queue=QUEUE, **options)

    def poll(self, count: int, timeout_ms: int) -> list[Json]:
        records: list[Json] = self._driver.do("take", worker=self._name, count=count, timeout_ms=timeout_ms)["records"]
        self.taken += records
        return records

    def takes(self, *expected: tuple[str, int]) -> None:
        """Values with their delivery counts, in any order."""
        expect("the deliveries", sorted(attempts(self.poll(len(expected), PATIENCE_MS))), sorted(expected))

    def takes_nothing(self, timeout_ms: int = WATCH_MS) -> None:
        expect("the deliveries", attempts(self.poll(1, timeout_ms)), [])

    def try_settle(self, value: str, outcome: str, **fields: object) -> str | None:
        """Settles the last delivery of the value. Returns the reason of the failure."""
        number = max(number for number, record in enumerate(self.taken) if record["value"] == value)
        answer = self._driver.call("settle", worker=self._name, delivery=number, outcome=outcome, **fields)
        return answer["error"]["reason"] if "error" in answer else None

    def settle(self, value: str, outcome: str, **fields: object) -> None:
        expect(f"the error of {outcome} for {value}", self.try_settle(value, outcome, **fields), None)

    def close(self) -> None:
        self._driver.do("close_queue", worker=self._name)


# ---- settlements ----


@case(brokers=1, quick=True)
def queue_outcomes(cluster: Cluster, library: Library) -> str:
    """An accepted record doesn't come again. A released one comes after its delay, with a higher count. A rejected one
    becomes a dead letter with its reason, and comes again after a redrive. LOCK_LOST fails only its settlement."""
    queue = Queue(cluster, library)
    queue.send("good", key="k", headers=[["h", "x"]])
    worker = Worker(queue)
    worker.takes(("good", 1))
    fields = {"topic": TOPIC, "partition": 0, "offset": 0, "key": "k", "headers": [["h", "x"]]}
    expect("the delivery", {name: worker.taken[0].get(name) for name in fields}, fields)
    worker.settle("good", "extend", duration_ms=60_000)
    worker.settle("good", "accept")

    queue.send("bad")
    worker.takes(("bad", 1))
    released = time.monotonic()
    worker.settle("bad", "release", duration_ms=300)
    worker.takes(("bad", 2))
    if (waited := time.monotonic() - released) < 0.29:
        raise CaseFailed(f"a record that was released for 0.3 s came again after {waited:.3f} s")
    worker.settle("bad", "reject", reason="no such customer")
    queue.check_dead_letters({"bad": "no such customer"})
    queue.await_counts(dead=1)
    expect("the redrive", queue.driver.do("redrive_queue", queue=QUEUE), {"records": 1})
    worker.takes(("bad", 1))

    queue.driver.do("reset_queue", queue=QUEUE, topic=TOPIC, partition=0, offset=1)  # this ends the lock
    expect("the error of a late accept", worker.try_settle("bad", "accept"), "LOCK_LOST")
    worker.takes(("bad", 1))
    worker.settle("bad", "accept")
    worker.close()
    queue.await_counts()
    return ""


@case(brokers=1, quick=True)
def queue_credit(cluster: Cluster, library: Library) -> str:
    """A consumer has at most `max_unsettled` records. Closing it uses an attempt only of those that were taken. A
    settlement whose confirmation is lost is sent again."""
    queue = Queue(cluster, library)
    queue.send(*"abcd")
    first = Worker(queue, max_unsettled=2, topics=[TOPIC])
    first.takes(("a", 1), ("b", 1))
    first.takes_nothing()
    first.settle("a", "accept")
    queue.await_counts(locked=2, waiting=1)
    first.close()

    second = Worker(queue, "two", max_unsettled=3)
    second.takes(("b", 2), ("c", 1), ("d", 1))
    second.settle("b", "accept")
    second.settle("c", "accept")
    answered = sum(proxy.answer_bytes for proxy in cluster.proxies.values())
    cluster.lose_answers()
    with ThreadPoolExecutor(1) as background:
        result = background.submit(second.try_settle, "d", "accept")
        wait_for("a lost answer", lambda: sum(proxy.answer_bytes for proxy in cluster.proxies.values()) > answered)
        cluster.break_connections()
        if result.result() is not None:  # the lost answer was another one, and the broken stream released the record
            expect("the error of a repeated accept", result.result(), "LOCK_LOST")
            second.takes(("d", 2))
            second.settle("d", "accept")
    second.close()
    queue.await_counts()
    return ""


@case(brokers=1, quick=True)
def queue_handler(cluster: Cluster, library: Library) -> str:
    """A record is accepted when the handler returns. The handler's errors use up the attempts, and their text reaches
    the dead letter. The special error rejects at once. The admin calls work, and an unknown queue is an error."""
    queue = Queue(cluster, library, {ATTEMPTS: "3"})
    driver = queue.driver
    queue.send("skipped", "good", "fail", "reject")
    queue.refuses("QUEUE_EXISTS", "create_queue", queue=QUEUE, topics=[TOPIC], configs={})
    expect("the queues", driver.do("list_queues"), {"queues": [QUEUE]})
    expect("the queue's topics", driver.do("describe_queue", queue=QUEUE)["topics"], [TOPIC])
    driver.do("reset_queue", queue=QUEUE, topic=TOPIC, partition=0, offset=1)
    queue.await_counts(waiting=3)

    driver.do("start_handler", worker="one", queue=QUEUE, concurrency=2)
    queue.await_counts(dead=2)
    handled = sorted(attempts(driver.do("stop_handler", worker="one")["records"]))
    expect("the handled records", handled, [("fail", 1), ("fail", 2), ("fail", 3), ("good", 1), ("reject", 1)])
    queue.check_dead_letters({"fail": "the handler failed", "reject": "the handler rejected"})

    driver.do("delete_queue", queue=QUEUE)
    expect("the queues", driver.do("list_queues"), {"queues": []})
    for command in ("describe_queue", "delete_queue", "redrive_queue"):
        queue.refuses("UNKNOWN_QUEUE", command, queue=QUEUE)
    opened = driver.call("open_queue", worker="two", queue=QUEUE)
    answer = opened if "error" in opened else driver.call("take", worker="two", count=1, timeout_ms=PATIENCE_MS)
    expect("the error of an unknown queue", answer.get("error", {}).get("reason"), "UNKNOWN_QUEUE")
    return ""


# ---- long jobs ----


@case(brokers=1)
def queue_long_job(cluster: Cluster, library: Library) -> str:
    """A job that takes longer than the lock isn't delivered twice. Stopping the handler waits for it."""
    queue = Queue(cluster, library, {LOCK: "2000"})
    queue.send("long")
    worker = Worker(queue)
    worker.takes(("long", 1))
    idle = Worker(queue, "idle")
    idle.takes_nothing(timeout_ms=5000)
    worker.settle("long", "accept")
    worker.close()
    idle.close()

    queue.send("slow", "slow", "good")
    queue.driver.do("start_handler", worker="two", queue=QUEUE, concurrency=3)

    def has_begun() -> bool:
        """After the last record was accepted. On a busy machine, the others can have ended by then."""
        counts = queue.driver.do("describe_queue", queue=QUEUE)
        return bool(counts["waiting"] == 0 and counts["locked"] <= 2)

    wait_for("the end of the short job", has_begun)
    handled = sorted(attempts(queue.driver.do("stop_handler", worker="two")["records"]))
    expect("the handled records", handled, [("good", 1), ("slow", 1), ("slow", 1)])
    queue.await_counts()
    return ""


@case(brokers=1)
def queue_timeout(cluster: Cluster, library: Library) -> str:
    """After the processing timeout, the lock ends and a settlement fails with LOCK_LOST. The handler continues."""
    queue = Queue(cluster, library, {LOCK: "1000", ATTEMPTS: "1"})
    queue.send("late")
    worker = Worker(queue, processing_timeout_ms=100)
    worker.takes(("late", 1))
    queue.await_counts(dead=1)
    expect("the error of a late accept", worker.try_settle("late", "accept"), "LOCK_LOST")
    worker.close()

    queue.send("slow")
    queue.driver.do("start_handler", worker="two", queue=QUEUE, concurrency=1, processing_timeout_ms=100)
    queue.await_counts(dead=2)
    queue.send("good")
    queue.await_counts(dead=2)
    handled = attempts(queue.driver.do("stop_handler", worker="two")["records"])
    expect("the handled records", handled, [("slow", 1), ("good", 1)])
    return ""


# ---- faults ----


@case(brokers=1)
def queue_killed_worker(cluster: Cluster, library: Library) -> str:
    """The record of a worker that is killed comes again, long before its lock would end."""
    queue = Queue(cluster, library, {LOCK: "600000"})
    queue.send("job")
    doomed = library.connect(cluster.bootstrap)
    doomed.do("open_queue", worker="one", queue=QUEUE)
    taken = doomed.do("take", worker="one", count=1, timeout_ms=PATIENCE_MS)["records"]
    expect("the deliveries", attempts(taken), [("job", 1)])
    worker = Worker(queue)
    doomed.kill()
    worker.takes(("job", 2))
    worker.settle("job", "accept")
    worker.close()
    return ""


class Shift:
    """A worker that accepts each record, also when a fault hits while it has one."""

    def __init__(self, cluster: Cluster, library: Library) -> None:
        self._queue = Queue(cluster, library, {LOCK: "3000", ATTEMPTS: "1000"}, partitions=3)
        self._worker = Worker(self._queue)
        self._sent = 0
        self._accepted: set[str] = set()
        self._lost = 0
        self.turn()

    def turn(self) -> None:
        """Ends with a record that is taken and not settled."""
        self._sent += 1
        self._queue.send(str(self._sent), key=str(self._sent))
        if self._worker.taken:
            self._accept()
        self._take()

    def finish(self) -> str:
        self._accept()
        while len(self._accepted) < self._sent:
            self._take()
            self._accept()
        self._worker.close()
        self._queue.await_counts()
        return f"{self._sent} records, {self._lost} lost locks"

    def _take(self) -> None:
        records = self._worker.poll(1, 2 * PATIENCE_MS)
        if not records:
            raise CaseFailed(f"{self._sent - len(self._accepted)} records wait, and none comes")
        if records[0]["value"] in self._accepted:
            raise CaseFailed(f"{shorten(records[0])} came again after its accept was confirmed")

    def _accept(self) -> None:
        value = self._worker.taken[-1]["value"]
        if reason := self._worker.try_settle(value, "accept"):
            expect("the error of an accept", reason, "LOCK_LOST")
            self._lost += 1
        else:
            self._accepted.add(value)


@case(brokers=3)
def queue_in_faults(cluster: Cluster, library: Library) -> str:
    """While each broker is killed and one is restarted, a consumer gets every record, and none after its accept."""
    shift = Shift(cluster, library)
    suffer_everywhere(cluster, shift.turn)
    return shift.finish()


@case(brokers=3)
def queue_in_hangs(cluster: Cluster, library: Library) -> str:
    """While each broker hangs in turn, a consumer gets every record, and none after its accept."""
    shift = Shift(cluster, library)
    for broker in cluster.brokers:
        cluster.freeze(broker)
        for _ in range(6):
            shift.turn()
        cluster.thaw()
        wait_for("a healthy cluster", cluster.is_healthy)
    return shift.finish()
