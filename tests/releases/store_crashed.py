#!/usr/bin/env python3
"""Stores three brokers of a release as a power failure can leave them, as VERSION-crashed.tar.xz (README.md).

  store_crashed.py VERSION FOLDER     FOLDER has that release's catamarand and catamaran

Needs confluent_kafka.
"""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import tarfile

from confluent_kafka import Producer

sys.path.extend(str(pathlib.Path(__file__).resolve().parents[1] / folder) for folder in ("harness", "cluster"))
import brokers
import contents
import damage
import store

EPOCHS = 3
BATCHES_PER_EPOCH = 4
VALUE_BYTES = 40_000  # too large for the journal, which would undo the harms
SEGMENTS = "segment.bytes=131072"  # of three batches, so epochs begin within segments
BIND_ENTRY_BYTES = 24
BATCH_EPOCH = slice(12, 16)
PLACEHOLDER = b"\xff" * 61  # of a missing segment


def create(cluster: brokers.Cluster, name: str, *settings: str, partitions: int = 1) -> list[str]:
    """Returns two topics. The second has one replica, so no repair can hide what recovery loses."""
    topics = {name: "1,2,3", f"{name}-alone": "1"}
    for topic, replicas in topics.items():
        cluster.run("topic", "create", topic, *[f"--assignment={replicas}"] * partitions,
                    *(f"--config={each}" for each in ("retention.ms=-1", *settings)))
    return list(topics)


def logs_of(cluster: brokers.Cluster, *names: str) -> list[pathlib.Path]:
    return [log for name in names for broker in cluster.brokers for log in sorted(broker.data.glob(f"{name}-*"))]


def fill_epochs(cluster: brokers.Cluster, version: str) -> None:
    topics = [topic for name in ("checked", "unchecked", "torn", "trimmed")
              for topic in create(cluster, name, SEGMENTS)]
    topics += create(cluster, "unbound") + create(cluster, "blank")
    if contents.has_holes(version):
        store.create(cluster, "holed", SEGMENTS)
        topics.append("holed")
    for epoch in range(EPOCHS):
        if epoch:
            damage.kill(cluster)
            damage.resume(*cluster.brokers)
            cluster.wait_until_healthy()
        for topic in topics:
            for number in range(BATCHES_PER_EPOCH):
                cluster.run("produce", topic, "--compression", "none",
                            "--value", f"{topic} {epoch} {number}".ljust(VALUE_BYTES, "."))
    for log in logs_of(cluster, "unchecked", "unbound"):
        assert len({batch[BATCH_EPOCH] for _, batch in damage.batches(damage.stored(log))}) >= EPOCHS, log
    for topic in ("trimmed", "trimmed-alone"):  # within the second segment and the second epoch
        cluster.run("topic", "delete-records", topic, "--partition", 0, "--before", 5, "--yes")
    brokers.wait_for("the log start", lambda: all((log / "log-start").exists() for log in logs_of(cluster, "trimmed")))


def fill_transactions(cluster: brokers.Cluster) -> None:
    topics = create(cluster, "ledger")
    producer = Producer({"bootstrap.servers": cluster.brokers[0].kafka, "transactional.id": "bank"})
    producer.init_transactions()
    for value in ("committed", "aborted", "committed again", "open"):
        producer.begin_transaction()
        for topic in topics:
            producer.produce(topic, value)
        producer.flush()
        if value != "open":
            (producer.abort_transaction if value == "aborted" else producer.commit_transaction)()


def lose_power(cluster: brokers.Cluster) -> None:
    damage.kill(cluster)
    for log in logs_of(cluster, "unchecked", "unbound", "blank", "holed"):
        for file in damage.checkpoints(log):
            file.unlink()
    for number, log in enumerate(logs_of(cluster, "torn")):
        segment = damage.segments(log)[-1]
        offsets, batch = damage.batches(segment.read_bytes())[-1]
        with segment.open("ab") as stream:
            stream.write((offsets.stop.to_bytes(8) + batch[8:])[:(30, 4096, 61, -1)[number]])
    for name in ("unbound", "blank"):
        for number, log in enumerate(logs_of(cluster, name)):
            for file in log.glob("*.bind"):
                size = file.stat().st_size
                os.truncate(file, int((0, 2.5, 7, 11)[number] * BIND_ENTRY_BYTES))
                if name == "blank":  # the size has reached the disk, and the bytes haven't
                    os.truncate(file, size)


def open_holes(cluster: brokers.Cluster) -> pathlib.Path:
    """Broker 3 opens a damaged log, and reaches no other replica. Returns the log's directory."""
    log = cluster.brokers[2].data / "holed-0"
    _, missing, _, last = damage.segments(log)
    for file in log.glob(f"{missing.stem}.*"):
        file.unlink()
    last.write_bytes(last.read_bytes().replace(b"holed 2 2", b"Holed 2 2"))
    for broker in cluster.brokers:
        broker.spawn(f"--advertised.replication={broker.reserve_address()}",
                     f"--listen.replication={broker.reserve_address()}", "--startup.in_sync_timeout_ms=0")
    cluster.brokers[2].wait_until_ready()
    brokers.wait_for("the hole", lambda: missing.exists() and missing.read_bytes() == PLACEHOLDER)
    damage.kill(cluster)
    assert missing.read_bytes() == PLACEHOLDER and b"Holed" in last.read_bytes(), "a hole was filled"
    return log


def main(version: str, programs: str) -> None:
    brokers.use(f"{programs}/catamarand", f"{programs}/catamaran")
    has_journal = contents.has_security(version)
    with brokers.Cluster(3, kafka=has_journal) as cluster:
        brokers.wait_for("three voters", lambda: damage.has_three_voters(cluster))
        fill_epochs(cluster, version)
        if has_journal:
            fill_transactions(cluster)
            for topic in create(cluster, "journaled", partitions=6) * 4:
                store.write(cluster, topic, 7)
        kept = cluster.directory / "kept"
        kept.mkdir()
        (kept / "contents.json").write_text(json.dumps(contents.all_records(cluster)))
        lose_power(cluster)
        if has_journal and not set.intersection(*(store.lose_page_cache(broker.data) for broker in cluster.brokers)):
            sys.exit("No record is only in the journals. Run this again, with TMPDIR on ext4 or xfs.")
        for broker in cluster.brokers:
            shutil.copytree(broker.data, kept / f"broker-{broker.node}")
        if contents.has_holes(version):  # after the copy, since this start recovers all other logs
            damage.put_back(open_holes(cluster), kept / "broker-3/holed-0")
        with tarfile.open(contents.HERE / f"{version}-crashed.tar.xz", "w:xz") as archive:
            for entry in sorted(kept.iterdir()):
                archive.add(entry, entry.name, filter=store.anonymous)
    # The release itself must pass the test.
    subprocess.run([sys.executable, contents.HERE / "crashed_test.py", "--catamaran", brokers.CATAMARAN,
                    "--catamarand", brokers.CATAMARAND, "-k", version], check=True)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(*sys.argv[1:])
