"""The cases of a group's member whose application hangs, or whose records other clients have written."""

from __future__ import annotations

import itertools
import json

from cluster import Cluster
from day import FEW, begin, case
from driver import CaseFailed, Json, Library, place, shorten
from open_transaction import open_transaction
from script import content
from traffic import GROUP, PAUSE_SECONDS_MAX, TOPIC

POLL_INTERVAL_MS_MAX = 4000
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
SKIPPED = 7  # records of each partition's first batch


@case(brokers=1)
def hung_application(cluster: Cluster, library: Library) -> str:
    """A member that doesn't read within its limit loses its partitions, and joins again with its next read. Time in
    which it waits for records doesn't count."""
    traffic = begin(cluster, library, partitions=4, poll_interval_max_ms=POLL_INTERVAL_MS_MAX)
    before = cluster.owners(GROUP)
    traffic.read("one", timeout_ms=POLL_INTERVAL_MS_MAX + 1000)
    traffic.get_through()
    if cluster.owners(GROUP) != before:
        raise CaseFailed("the member left the group while its application waited for records")

    traffic.subscribe("two")
    traffic.until("partitions for both members", lambda: len(cluster.owners(GROUP)) == 2, PAUSE_SECONDS_MAX)
    traffic.get_busy()
    traffic.readers.remove("one")
    traffic.get_through()  # long before the session timeout
    traffic.check_members(1)

    traffic.readers.append("one")
    traffic.until("partitions for the first member", lambda: len(cluster.owners(GROUP)) == 2, PAUSE_SECONDS_MAX)
    traffic.close("two")
    traffic.get_through()
    traffic.commit("one")  # can report the progress that was lost with the partitions
    return traffic.finish(repeats_max=2 * FEW, failed_commits_max=3)


@case(brokers=1, quick=True)
def codecs(cluster: Cluster, library: Library) -> str:
    """A group reads the batches of other clients with every codec, from the middle of a batch, and beside aborted
    transactions."""
    cluster.run("topic", "create", TOPIC, f"--partitions={len(CODECS)}")
    written: dict[int, list[Json]] = {partition: [] for partition in range(len(CODECS))}

    def produce(partition: int, codec: str, count: int, padding: int) -> None:
        records: list[Json] = [{"key": f"k{number}" if number % 3 else None,
                                "value": f"{codec} {number} {'x' * padding}" if number % 5 else None,
                                "headers": [["n", str(number)], ["empty", ""]] if number % 2 else []}
                               for number in range(count)]
        lines = [json.dumps({**record, "headers": [{"key": name, "value": value} for name, value in record["headers"]]})
                 for record in records]
        cluster.run("produce", TOPIC, "--json", f"--partition={partition}", f"--compression={codec}", "--linger=10s",
                    stdin="\n".join(lines))
        written[partition] += records

    for partition, codec in enumerate(CODECS):
        produce(partition, codec, count=20, padding=50)
        produce(partition, codec, count=150, padding=900)  # several blocks of snappy and lz4
    for codec in CODECS[-2:]:
        open_transaction(cluster.brokers[0], codec, TOPIC, "aborted")
        produce(0, codec, count=20, padding=50)
        cluster.run("transaction", "abort", codec, "--yes")
    produce(0, "gzip", count=1500, padding=0)  # more than the first credit
    offsets = ",".join(f"{partition}={SKIPPED}" for partition in written)
    cluster.run("group", "reset-offsets", GROUP, f"--offsets={TOPIC}:{offsets}", "--yes")

    [proxy] = cluster.proxies.values()
    proxy.answer_bytes = 0
    driver = library.connect(cluster.bootstrap)
    driver.do("subscribe", reader="r", group=GROUP, topics=[TOPIC])
    count = sum(len(records) - SKIPPED for records in written.values())
    read = driver.do("read", reader="r", count=count, timeout_ms=3000 * PAUSE_SECONDS_MAX)["records"]
    driver.do("close_reader", reader="r")
    figures = f"{count} records in {proxy.answer_bytes // 1024} KiB"

    stored = sorted(map(place, cluster.records(TOPIC)))
    for partition, records in written.items():
        found = [(place(record), content(record)) for record in read if record["partition"] == partition]
        expected = list(zip((at for at in stored if at[0] == partition), records, strict=True))[SKIPPED:]
        if found != expected:
            got, wanted = next(pair for pair in itertools.zip_longest(found, expected) if pair[0] != pair[1])
            raise CaseFailed(f"the group read {shorten(got)} instead of {shorten(wanted)}")
    committed = {entry["partition"]: entry["offset"] for entry in cluster.group(GROUP)["offsets"]}
    if committed != {partition: offset + 1 for partition, offset in stored}:
        raise CaseFailed(f"the committed offsets {committed} aren't behind the last records")
    return figures
