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
BIND_ENTRY_BYTES = 24
BATCH_START = struct.Struct(">qi11xi")  # base offset, length, last offset delta
LENGTH_END = 12


def segments(directory: pathlib.Path) -> list[pathlib.Path]:
    return sorted(directory.glob("*.log"))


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
    """The batches of all segments. Empty if a running broker has just removed one."""
    try:
        return b"".join(file.read_bytes() for file in segments(directory))
    except FileNotFoundError:
        return b""


def harm(file: pathlib.Path, how: str, chance: random.Random, older: pathlib.Path) -> None:
    """`older` is an earlier copy of the file's directory. An older segment or bind file lacks its last batch."""
    if how == "missing":
        return file.unlink()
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
    elif file.suffix in (".log", ".bind"):
        del after[-(BIND_ENTRY_BYTES if file.suffix == ".bind" else len(batches(before)[-1][1])):]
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


class Trio(brokers.Cluster):
    """Three voters with the HTTP API. Leadership moves only for a cause."""

    def __init__(self, *flags: str, kafka: bool = False, parent: pathlib.Path | None = None) -> None:
        super().__init__(3, "--cluster.leader_rebalance_interval_ms=0", *flags, kafka=kafka, console=True,
                         parent=parent)

    def start(self) -> None:
        super().start()
        brokers.wait_for("three voters", lambda: [
            member["membership"] for member in self.ask("quorum", "status")["members"]] == ["voter"] * 3)

    def kill(self, keep_journals: bool = False) -> None:
        """All at once. A start would repair some harms from the journal, and the page cache has all that it has."""
        running = [broker for broker in self.brokers if broker.up]
        for broker in running:
            broker.check()
        for broker in running:
            broker.process.kill()
        for broker in running:
            broker.wait()
            for journal in [] if keep_journals else broker.data.glob("journal.*"):
                journal.unlink()

    def resume(self, *stopped: brokers.Broker) -> None:
        """Starts them together, and waits until they serve."""
        for broker in stopped:
            broker.spawn()
        for broker in stopped:
            broker.wait_until_ready()

    def aside(self) -> list[str]:
        """The partitions of which a broker has set records aside."""
        return [log.name for broker in self.brokers for log in broker.data.glob("aside/*/*")]
