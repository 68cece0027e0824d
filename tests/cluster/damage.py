"""Harms the files of partitions, and compares replicas on disk. docs/formats.md describes the files."""

import contextlib
import pathlib
import random
import shutil
import struct
import subprocess
from collections.abc import Iterator

import brokers

HARMS = ("wrong bit", "zeros", "shortened", "missing", "older")
CHECKPOINTS = ("checkpoint.clean", "checkpoint", "checkpoint.older")
BATCH_START = struct.Struct(">qi11xi")  # base offset, length, last offset delta
LENGTH_END = 12
SEAL = slice(16, 21)  # with the magic byte


def segments(directory: pathlib.Path) -> list[pathlib.Path]:
    return sorted(directory.glob("*.log"))


def checkpoints(directory: pathlib.Path) -> list[pathlib.Path]:
    """The newest first."""
    return [directory / name for name in CHECKPOINTS if (directory / name).exists()]


def batches(data: bytes) -> list[tuple[range, bytes]]:
    """Each with its offsets. Bytes that aren't a batch come last, without offsets."""
    found = []
    while len(data) >= BATCH_START.size:
        base, length, delta = BATCH_START.unpack_from(data)
        if not 0 < length <= len(data) - LENGTH_END:
            break
        found.append((range(base, base + delta + 1), data[:LENGTH_END + length]))
        data = data[LENGTH_END + length:]
    return [*found, (range(0), data)] if data else found


def stored(directory: pathlib.Path) -> bytes:
    """The batches of all segments, with zeros for their seals, which differ between replicas.

    Empty if a running broker has just removed a segment.
    """
    try:
        return b"".join(batch[:SEAL.start] + bytes(len(batch[SEAL])) + batch[SEAL.stop:] if offsets else batch
                        for file in segments(directory) for offsets, batch in batches(file.read_bytes()))
    except FileNotFoundError:
        return b""


def harm(file: pathlib.Path, how: str, chance: random.Random, older: pathlib.Path) -> None:
    """`older` is an earlier copy of the file's directory. An older segment lacks its last batch."""
    if how == "missing":
        return file.unlink()
    if (how, file.name) == ("older", "checkpoint.older"):  # the copy can have the same one, or none
        file.unlink()
        if (older / file.name).exists():
            shutil.copy(older / file.name, file)
        return None
    before = file.read_bytes()
    after = bytearray(before)
    at = chance.choice([position for position, byte in enumerate(before) if byte])
    if how == "wrong bit":
        after[at] ^= 1 << chance.randrange(8)
    elif how == "zeros":
        at -= at % 512
        after[at:at + 4096] = bytes(len(after[at:at + 4096]))
    elif how == "shortened":
        del after[at:]
    elif file.suffix == ".log":
        del after[-len(batches(before)[-1][1]):]
    else:
        after[:] = (older / file.name.removesuffix(".clean")).read_bytes()
    assert after != before, f"{file} is the same after: {how}"
    file.write_bytes(after)


def put_back(copy: pathlib.Path, directory: pathlib.Path) -> None:
    shutil.rmtree(directory)
    shutil.copytree(copy, directory)


@contextlib.contextmanager
def memory(size: str) -> Iterator[pathlib.Path]:
    """A file system of its own, after namespaces.isolate()."""
    with brokers.Workspace() as workspace:
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size}", "tmpfs", workspace.directory], check=True)
        workspace.callback(lambda: subprocess.run(["umount", "--lazy", workspace.directory], check=True))
        yield workspace.directory


def has_three_voters(cluster: brokers.Cluster) -> bool:
    return [member["membership"] for member in cluster.ask("quorum", "status")["members"]] == ["voter"] * 3


def kill(cluster: brokers.Cluster) -> list[brokers.Broker]:
    """Kills all running brokers at once, and returns them."""
    running = [broker for broker in cluster.brokers if broker.up]
    for broker in running:
        broker.check()
    for broker in running:
        broker.process.kill()
    for broker in running:
        broker.wait()
    return running


def resume(*stopped: brokers.Broker) -> None:
    """Starts them together, and waits until they serve."""
    for broker in stopped:
        broker.spawn()
    for broker in stopped:
        broker.wait_until_ready()


class Trio(brokers.Cluster):
    """Three voters with the HTTP API. Leadership moves only for a cause."""

    def __init__(self, *flags: str, kafka: bool = False, parent: pathlib.Path | None = None) -> None:
        super().__init__(3, "--cluster.leader_rebalance_interval_ms=0", *flags, kafka=kafka, console=True,
                         parent=parent)

    def start(self) -> None:
        super().start()
        brokers.wait_for("three voters", lambda: has_three_voters(self))

    def kill(self, keep_journals: bool = False) -> None:
        """All at once. A start would repair some harms from the journal, and the page cache has all that it has."""
        for broker in kill(self):
            for journal in [] if keep_journals else broker.data.glob("journal.*"):
                journal.unlink()

    def resume(self, *stopped: brokers.Broker) -> None:
        resume(*stopped)

    def aside(self) -> list[str]:
        """The partitions of which a broker has set records aside."""
        return [log.name for broker in self.brokers for log in broker.data.glob("aside/*/*")]
