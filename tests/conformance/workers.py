"""The cases of a handler's long jobs: a stop, a panic, a lost lock, a reconnect and a rolling restart."""

from __future__ import annotations

from brokers import wait_for
from cluster import Cluster
from day import case
from driver import Json, Library
from exactly_once import stop
from queues import ATTEMPTS, LOCK, QUEUE, TOPIC, Queue, Worker, attempts, expect

JOBS = ["hold 0", "hold 1", "hold 2"]
FIRST_ATTEMPTS = [(job, 1) for job in JOBS]
LOCK_MS = 4000
BREAK_MS = 5000  # for which the locks of a broken stream last


class Handler:
    """A handler whose `hold` jobs end when the case says so."""

    def __init__(self, queue: Queue, **options: object) -> None:
        self._driver = queue.driver
        self._driver.do("start_handler", worker="handler", queue=QUEUE, **options)

    def watch(self, **orders: bool) -> Json:
        return self._driver.do("watch_handler", worker="handler", **orders)

    def awaits(self, field: str, expected: list[tuple[str, int]]) -> None:
        wait_for(lambda: f"{expected} in {field} of {self.watch()}", lambda: len(self.watch()[field]) >= len(expected))
        expect(f"the handler's {field}", sorted(attempts(self.watch()[field])), expected)

    def ends(self, handled: list[tuple[str, int]], lost: list[tuple[str, int]]) -> None:
        expect("the lost locks", attempts(self.watch(finish=True)["lost"]), lost)
        records = self._driver.do("stop_handler", worker="handler")["records"]
        expect("the handled records", sorted(attempts(records)), handled)


def start_jobs(queue: Queue) -> Handler:
    """One in each of three partitions."""
    for partition, job in enumerate(JOBS):
        queue.driver.do("send", topic=TOPIC, partition=partition, records=[{"value": job}])
    queue.driver.do("flush")
    handler = Handler(queue, concurrency=len(JOBS))
    handler.awaits("records", FIRST_ATTEMPTS)
    return handler


@case(brokers=1, quick=True)
def worker_stop(cluster: Cluster, library: Library) -> str:
    """A worker that stops begins no more jobs, and costs them no attempt. Its running job finishes undisturbed, and is
    accepted. A panic releases its record, and the worker continues."""
    queue = Queue(cluster, library, {ATTEMPTS: "2"})
    queue.send("panic")
    handler = Handler(queue, concurrency=2)
    queue.check_dead_letters({"panic": "the handler panicked"})
    queue.send("hold")
    handled = [("hold", 1), ("panic", 1), ("panic", 2)]
    handler.awaits("records", handled)

    handler.watch(stop=True)
    queue.send("later")
    other = Worker(queue)
    other.takes(("later", 1))
    other.settle("later", "accept")
    other.close()
    queue.await_counts(locked=1, dead=1)
    handler.ends(handled, lost=[])
    queue.await_counts(dead=1)
    return ""


@case(brokers=1, quick=True)
def worker_lost_lock(cluster: Cluster, library: Library) -> str:
    """A handler is told when its lock is lost, and the worker continues."""
    queue = Queue(cluster, library, {LOCK: "1000", ATTEMPTS: "1"})
    queue.send("hold")
    handler = Handler(queue, concurrency=1, processing_timeout_ms=500)
    handler.awaits("lost", [("hold", 1)])
    queue.await_counts(dead=1)
    queue.send("good")
    handler.awaits("records", [("good", 1), ("hold", 1)])
    handler.ends([("good", 1), ("hold", 1)], lost=[("hold", 1)])
    return ""


@case(brokers=1)
def worker_reset(cluster: Cluster, library: Library) -> str:
    """A handler is told when a reset of the queue ends its lock, also after a reconnect."""
    queue = Queue(cluster, library, {LOCK: "3000"})
    queue.send("hold")
    handler = Handler(queue, concurrency=1)
    handler.awaits("records", [("hold", 1)])
    cluster.break_connections()
    cluster.run("queue", "reset", QUEUE, "--to-latest", "--yes")
    handler.awaits("lost", [("hold", 1)])
    handler.ends([("hold", 1)], lost=[("hold", 1)])
    return ""


@case(brokers=1)
def worker_reconnect(cluster: Cluster, library: Library) -> str:
    """Long jobs run once through broken connections, also while their worker stops. It takes no more than before."""
    queue = Queue(cluster, library, {LOCK: str(LOCK_MS)}, partitions=len(JOBS))
    handler = start_jobs(queue)
    queue.send("next")
    cluster.break_connections()
    idle = Worker(queue)
    idle.takes(("next", 1))
    idle.settle("next", "accept")
    idle.takes_nothing(timeout_ms=BREAK_MS + 1000)
    handler.watch(stop=True)
    cluster.break_connections()
    idle.takes_nothing(timeout_ms=BREAK_MS + 1000)
    handler.ends(FIRST_ATTEMPTS, lost=[])
    idle.close()
    queue.await_counts()
    return ""


@case(brokers=3)
def worker_restarts(cluster: Cluster, library: Library) -> str:
    """Long jobs run once, as their first attempts, while each broker is restarted."""
    queue = Queue(cluster, library, {LOCK: str(LOCK_MS)}, partitions=len(JOBS))
    handler = start_jobs(queue)
    idle = Worker(queue, max_unsettled=len(JOBS))
    for broker in cluster.brokers:
        stop(broker)
        broker.spawn()
        wait_for("a healthy cluster", cluster.is_healthy)
    idle.takes_nothing(timeout_ms=BREAK_MS + 1000)
    handler.ends(FIRST_ATTEMPTS, lost=[])
    idle.takes_nothing()
    idle.close()
    queue.await_counts()
    return ""
