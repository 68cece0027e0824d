"""Three brokers on this machine, and the command line that belongs to them."""

import contextlib
import dataclasses
import json
import os
import pathlib
import re
import tempfile
from collections.abc import Iterator
from typing import Any

import machine
import systems

BROKERS = 3
PARTITIONS = 6
RECORD_BYTES = 1024


@dataclasses.dataclass(frozen=True)
class Programs:
    broker: str
    client: str


def find_programs(folder: pathlib.Path) -> Programs | None:
    """The programs of a build tree, or of a folder that has both."""
    for broker, client in (("broker/catamarand", "client/cli/catamaran"), ("catamarand", "catamaran")):
        if os.access(folder / broker, os.X_OK) and os.access(folder / client, os.X_OK):
            return Programs(str(folder.resolve() / broker), str(folder.resolve() / client))
    return None


class Cluster(systems.Catamaran):
    def __init__(self, programs: Programs, directory: pathlib.Path, partitions: int) -> None:
        super().__init__(systems.Shape(BROKERS, partitions, RECORD_BYTES), directory, programs.broker, programs.client)

    def batches(self) -> int:
        """How many batches producers have sent to the brokers."""
        assert self.cluster is not None
        texts = [broker.get("/metrics")[1] for broker in self.cluster.brokers]
        return sum(int(float(re.findall(r"^catamaran_produce_batches_total (\S+)", text, re.MULTILINE)[0]))
                   for text in texts)

    def produce_command(self, topic: str, records: int, *flags: str, client: str | None = None) -> list[str]:
        return [client or self.program, "--brokers", self.addresses, "--quiet", "bench", "produce", topic, "--records",
                str(records), "--size", str(RECORD_BYTES), "--output", "json", *flags]

    def bench_produce(self, topic: str, records: int, *flags: str, client: str | None = None) -> Any:
        return json.loads(machine.run(self.produce_command(topic, records, *flags, client=client), seconds_max=600))


@contextlib.contextmanager
def running(programs: Programs, data: pathlib.Path, partitions: int = PARTITIONS) -> Iterator[Cluster]:
    """A new cluster, whose topics get so many partitions. Its data is deleted afterwards."""
    with tempfile.TemporaryDirectory(prefix="cost-", dir=data) as directory:
        cluster = Cluster(programs, pathlib.Path(directory) / "cluster", partitions)
        try:
            cluster.start()
            yield cluster
        finally:
            cluster.stop()
