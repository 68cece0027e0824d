"""The cases of tables, which a library reaches by its generic call."""

from __future__ import annotations

import base64
import time
from concurrent.futures import ThreadPoolExecutor

from administration import call, expect, failure_of
from brokers import wait_for
from cluster import Cluster
from day import case
from driver import Driver, Json, Library

GET, LIST, WRITE = "TableService/GetKey", "TableService/ListKeys", "TableService/WriteKeys"
LONG_WAIT_MS = 33_000  # more than the libraries' usual time for a call


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def put(key: str, value: str, **condition: object) -> Json:
    conditions = [{"key": encoded(key), **condition}] if condition else []
    return {"topic": "config", "conditions": conditions, "changes": [{"key": encoded(key), "value": encoded(value)}]}


def get(driver: Driver, key: str, **more: object) -> tuple[str, int] | None:
    """The key's value and version."""
    entry = call(driver, GET, {"topic": "config", "key": encoded(key), **more}).get("entry")
    return entry and (base64.b64decode(entry["value"]).decode(), int(entry.get("version", 0)))


@case(brokers=1, quick=True)
def table_calls(cluster: Cluster, library: Library) -> str:
    """The generic call reads and writes keys. A condition that is false or 0 reaches the broker."""
    cluster.create_table("config")
    driver = library.connect(cluster.bootstrap)
    expect("a key that doesn't exist", get(driver, "limit"), None)
    call(driver, WRITE, put("limit", "80", exists=False))
    answer = driver.call("call", method=WRITE, request=put("limit", "90", exists=False))
    expect("a condition that fails", failure_of(answer), ["VERSION_MISMATCH", "rejected"])
    call(driver, WRITE, put("limit", "90", version=0))
    expect("a key that has changed", get(driver, "limit", after_version=0, max_wait_ms=60_000), ("90", 1))
    page = call(driver, LIST, {"topic": "config", "prefix": encoded("li")})
    expect("the keys", [entry["key"] for entry in page["entries"]], [encoded("limit")])
    cluster.run("topic", "create", "plain")
    answer = driver.call("call", method=LIST, request={"topic": "plain"})
    expect("another topic", failure_of(answer), ["NOT_A_TABLE", "rejected"])
    return ""


@case(brokers=1, quick=True)
def table_write_in_doubt(cluster: Cluster, library: Library) -> str:
    """After a lost answer, a write is stored once. If its retry is refused, the outcome stays unknown."""
    cluster.create_table("config")
    driver = library.connect(cluster.bootstrap)
    proxy = cluster.proxies[cluster.brokers[0]]

    def with_lost_answer(value: str, counter: str) -> Json:
        proxy.loses_after = value.encode()
        with ThreadPoolExecutor(1) as pool:
            answer = pool.submit(driver.call, "call", method=WRITE, request=put("owner", value, exists=False))
            wait_for(f"a rise of {counter}", lambda: f"\n{counter} 1\n" in cluster.brokers[0].get("/metrics")[1])
            cluster.break_connections()
            return answer.result()

    answer = with_lost_answer("the first one", "catamaran_table_writes_total")
    expect("the retry is known as one", answer.get("response", {}).get("duplicate"), True)
    answer = with_lost_answer("the second one", "catamaran_table_conflicts_total")
    expect("a refused retry", failure_of(answer), ["OUTCOME_UNKNOWN", "unknown"])
    expect("the key", get(driver, "owner"), ("the first one", 0))
    return ""


@case(brokers=3, quick=True)
def table_failover(cluster: Cluster, library: Library) -> str:
    """A write and a waiting look-up outlast the failure of the leader, which is their clients' first address."""
    cluster.create_table("config")
    (leader,) = cluster.leaders("config")
    addresses = sorted(cluster.bootstrap, key=lambda address: address != cluster.proxies[leader].address)
    writer, watcher = library.connect(addresses), library.connect(addresses)
    expect("a key that doesn't exist", get(writer, "limit"), None)
    with ThreadPoolExecutor(1) as pool:
        changed = pool.submit(get, watcher, "awaited", after_version=-1, max_wait_ms=60_000)
        wait_for("the look-up", lambda: any(proxy.has_carried("awaited") for proxy in cluster.proxies.values()))
        leader.kill()
        call(writer, WRITE, put("awaited", "here", exists=False))
        expect("the awaited key", changed.result(), ("here", 0))
    return ""


@case(brokers=1)
def table_long_wait(cluster: Cluster, library: Library) -> str:
    """A look-up can wait for longer than a call's usual time limit, and then returns the unchanged key."""
    cluster.create_table("config")
    driver = library.connect(cluster.bootstrap)
    call(driver, WRITE, put("limit", "80"))
    start = time.monotonic()
    expect("the key", get(driver, "limit", after_version=0, max_wait_ms=LONG_WAIT_MS), ("80", 0))
    expect("it has waited", time.monotonic() - start >= LONG_WAIT_MS / 1000, True)
    return ""
