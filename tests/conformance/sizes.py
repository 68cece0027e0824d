"""The case of records above the usual limits, which an operator allows while the clients run."""

from __future__ import annotations

from cluster import Cluster
from day import case
from driver import Json, Library
from queues import PATIENCE_MS, QUEUE, expect

PLAIN, PACKED = "plain", "packed"
LIMIT_BYTES = 70_000_000
LARGE: Json = {"fill": "x", "bytes": 20_000_001}  # above the usual limit for a message
HUGE: Json = {"fill": "y", "bytes": 68_000_000}  # above each producer's buffer, and the usual limit after decompression


@case(brokers=1, quick=True)
def large_batches(cluster: Cluster, library: Library) -> str:
    """A running producer follows the cluster's limit for batches up and down, and a record above it fails alone.
    Writers, groups and queues take large records, and read them after the limit was lowered."""
    driver = library.connect(cluster.bootstrap)

    def send(topic: str, *values: str | Json) -> list[str]:
        driver.do("send", topic=topic, records=[{"value": value} for value in values])
        errors = [result.get("error") for result in driver.do("flush")["results"]]
        return ["stored" if error is None else f"{error['outcome']} {error['reason']}" for error in errors]

    def check_refusal(topic: str, before: str, after: str) -> None:
        """Either limit can be the first that the record meets."""
        results = [result.replace("REQUEST", "RECORD") for result in send(topic, before, LARGE, after)]
        expect(f"the results above the limit in {topic}", results, ["stored", "rejected RECORD_TOO_LARGE", "stored"])

    def values_of(answer: Json) -> list[str | Json]:
        return [record["value"] for record in answer["records"]]

    for topic, configs in ((PLAIN, {}), (PACKED, {"compression.type": "zstd"})):
        driver.do("create_topic", topic=topic, partitions=1, replication_factor=1,
                  configs={"max.message.bytes": str(LIMIT_BYTES), **configs})
    driver.do("create_queue", queue=QUEUE, topics=[PLAIN], configs={})
    check_refusal(PLAIN, "a", "b")

    cluster.run("config", "set", "cluster", f"limits.batch_bytes={LIMIT_BYTES}")
    expect("the result within the limit", send(PLAIN, LARGE), ["stored"])
    expect("the results beyond the buffer", send(PACKED, "c", HUGE, "d"), ["stored"] * 3)
    driver.do("open_writer", writer="w", name="w")
    driver.do("transact", writer="w", records=[{"topic": PACKED, "value": LARGE}])

    cluster.run("config", "set", "cluster", "limits.batch_bytes=8MiB")
    check_refusal(PACKED, "e", "f")  # on a stream that was opened under the higher limit

    stored: dict[str, list[str | Json]] = {PLAIN: ["a", "b", LARGE], PACKED: ["c", HUGE, "d", LARGE, "e", "f"]}
    for topic, values in stored.items():
        driver.do("subscribe", reader=topic, group=topic, topics=[topic])
        answer = driver.do("read", reader=topic, count=len(values), timeout_ms=PATIENCE_MS)
        expect(f"the records of {topic}", values_of(answer), values)
    driver.do("open_queue", worker="one", queue=QUEUE, max_unsettled=3)
    answer = driver.do("take", worker="one", count=3, timeout_ms=PATIENCE_MS)
    expect("the deliveries", values_of(answer), stored[PLAIN])
    driver.do("settle", worker="one", delivery=2, outcome="accept")
    return ""
