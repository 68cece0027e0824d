#!/usr/bin/env python3
"""Fills three brokers of a release, kills them, and stores their directories as VERSION.tar.xz (README.md).

  store.py VERSION FOLDER     FOLDER has that release's catamarand and catamaran

Needs confluent_kafka.
"""

import contextlib
import json
import pathlib
import sys
import tarfile

from confluent_kafka import Producer

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import brokers
import contents

SCHEMAS = {
    "avro": '{"type": "record", "name": "Car", "fields": [{"name": "plate", "type": "string"}]}',
    "protobuf": 'syntax = "proto3"; message Car { string plate = 1; map<string, int32> tolls = 2; }',
    "json": '{"type": "object", "properties": {"plate": {"type": "string"}}}',
}
BATCH_LENGTH = slice(8, 12)  # of what follows it
SEAL_END = 21  # replicas have the same bytes from here on


def create(cluster: brokers.Cluster, topic: str, *settings: str, partitions: int = 1) -> None:
    cluster.run("topic", "create", topic, "--partitions", partitions, "--replication-factor", cluster.size,
                *(f"--config={each}" for each in ("retention.ms=-1", *settings)))


def write(cluster: brokers.Cluster, topic: str, count: int, *flags: str) -> None:
    cluster.run("produce", topic, "--key-separator", ":", *flags,
                stdin="".join(f"key-{i % 7}:value-{i}\n" for i in range(count)))


def fill(cluster: brokers.Cluster) -> None:
    create(cluster, "plain", partitions=2)
    for codec in ("none", "gzip", "snappy", "lz4", "zstd"):
        write(cluster, "plain", 10, "--compression", codec)
    cluster.run("consume", "plain", "--group", "billing", "--num", 30)
    create(cluster, "compacted", "cleanup.policy=compact")
    write(cluster, "compacted", 20)
    cluster.run("produce", "compacted", "--key", "key-1", "--tombstone")
    create(cluster, "trimmed", "durability=async")
    write(cluster, "trimmed", 10)
    cluster.run("topic", "delete-records", "trimmed", "--partition", 0, "--before", 4, "--yes")


def fill_bucket(cluster: brokers.Cluster) -> None:
    """The first records of 'tiered' leave all disks. Its last ones aren't uploaded."""
    cluster.run("tier", "enable", "--yes")
    create(cluster, "tiered", "remote.storage.enable=true", "segment.bytes=64KiB", "local.retention.bytes=64KiB")
    names = ["only-in-the-bucket", "second", "third", "fourth", "fifth"]
    for name in names:  # a segment each
        cluster.run("produce", "tiered", "--compression", "none", "--value", name.ljust(40_000, "."))
    brokers.wait_for("the uploads", lambda: contents.tier_of(cluster)["uploaded_offset"] == len(names))
    first_segments = [broker.data / f"tiered-0/{0:020}.log" for broker in cluster.brokers]
    brokers.wait_for("local retention", lambda: not any(each.exists() for each in first_segments))
    cluster.run("topic", "alter", "tiered", "--set", "remote.log.copy.disable=true")
    write(cluster, "tiered", 3)
    for broker in cluster.brokers:  # a new controller stores a catalog at once, instead of after 5 minutes
        broker.stop()
        broker.start()
        cluster.wait_until_healthy()
    brokers.wait_for("a catalog with the topic", lambda: any(
        b"tiered" in each.read_bytes() for each in cluster.directory.glob("bucket/*/catalog/*")))


def fill_mirror(cluster: brokers.Cluster, source: brokers.Cluster) -> None:
    source.start()
    for topic in ("following", "promoted"):
        create(source, topic)
        write(source, topic, 10)
        source.run("group", "reset-offsets", "copied", "--topic", topic, "--to-offset", 4, "--yes")
    source.run("topic", "alter", "promoted", "--set", "writes=off")
    cluster.run("mirror", "create", "old", "--groups", "copied")
    # The offsets are copied after the records.
    brokers.wait_for("the copied group", lambda: "copied" in cluster.run("group", "list", "-o", "name").split())
    cluster.run("mirror", "promote", "old", "promoted", "--yes")
    write(cluster, "promoted", 3)
    source.brokers[0].stop()


def fill_secured(cluster: brokers.Cluster) -> None:
    cluster.run("user", "create", "ada", "--group", "ops", "--new-password-file", "-", stdin=contents.PASSWORD)
    cluster.run("acl", "allow", "ada", "--producer-of", "plain")
    cluster.run("quota", "set", "--for-user", "ada", "producer_byte_rate=1MB")
    for subject, text in SCHEMAS.items():
        cluster.run("schema", "register", subject, "-", "--format", subject, stdin=text)
    create(cluster, "jobs")
    write(cluster, "jobs", 10)
    cluster.run("queue", "create", "mails", "--topic", "jobs", "--no-dead-letters")
    cluster.run("queue", "receive", "mails", "--num", 4, "--concurrency", 1)
    create(cluster, "ledger", partitions=2)
    producer = Producer({"bootstrap.servers": cluster.brokers[0].kafka, "transactional.id": "bank"})
    producer.init_transactions()
    for value in ("committed", "aborted", "committed again"):
        producer.begin_transaction()
        for partition in range(2):
            producer.produce("ledger", value, partition=partition)
        producer.flush()
        (producer.abort_transaction if value == "aborted" else producer.commit_transaction)()
    create(cluster, "journaled", partitions=12)
    for _ in range(4):
        write(cluster, "journaled", 7)


def lose_page_cache(data: pathlib.Path) -> set[bytes]:
    """Removes the last batches of 'journaled' that the journal has, as a power failure can. Returns them."""
    journal = b"".join(file.read_bytes() for file in data.glob("journal.*"))
    lost = set()
    for segment in data.glob("journaled-*/*.log"):
        rest, batches = segment.read_bytes(), []
        while length := int.from_bytes(rest[BATCH_LENGTH]):
            batches.append(rest[:BATCH_LENGTH.stop + length])
            rest = rest[BATCH_LENGTH.stop + length:]
        while batches and batches[-1] in journal:
            lost.add(batches.pop()[SEAL_END:])
        segment.write_bytes(b"".join(batches))
    return lost


def anonymous(entry: tarfile.TarInfo) -> tarfile.TarInfo | None:
    """Leaves out the reserve of disk space, and RocksDB's notes on this machine."""
    name = pathlib.Path(entry.name).name
    return None if name.startswith((".spare", "LOG")) else entry


def main(version: str, programs: str) -> None:
    brokers.use(f"{programs}/catamarand", f"{programs}/catamaran")
    is_secured = contents.has_security(version)
    with contextlib.closing(brokers.Cluster(3, *contents.flags_of(version), kafka=is_secured)) as cluster:
        source = contents.add_bucket_and_source(cluster) if contents.has_bucket_and_mirror(version) else None
        cluster.start()
        if source:
            fill_bucket(cluster)
            fill_mirror(cluster, source)
        fill(cluster)
        if is_secured:
            fill_secured(cluster)
        seen = cluster.directory / "contents.json"
        seen.write_text(json.dumps(contents.observe(cluster, version)))
        for broker in cluster.brokers:
            broker.kill()
        if is_secured and not set.intersection(*(lose_page_cache(broker.data) for broker in cluster.brokers)):
            sys.exit("No record is only in the journals. Run this again, with TMPDIR on ext4 or xfs.")
        with tarfile.open(contents.HERE / f"{version}.tar.xz", "w:xz") as archive:
            archive.add(seen, seen.name)
            for broker in cluster.brokers:
                archive.add(broker.data, f"broker-{broker.node}", filter=anonymous)
            if source:
                for name in ("bucket", "source"):
                    archive.add(cluster.directory / name, name, filter=anonymous)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(*sys.argv[1:])
