"""Turns tiering on in a cluster of real brokers, and watches it. The brokers need the console's port."""

import contextlib
import http.client
import json
import re
from typing import Any

import brokers

# Only the active segment stays on the disks.
SETTINGS = ("remote.storage.enable=true", "local.retention.bytes=1", "segment.bytes=65536")


def request(cluster: brokers.Cluster, path: str, body: object = None) -> Any:
    """The JSON lines from the HTTP API, also those of an error."""
    address = next(broker.console for broker in cluster.brokers if broker.up)
    with contextlib.closing(http.client.HTTPConnection(address, timeout=brokers.WAIT_SECONDS_MAX)) as connection:
        if body is None:
            connection.request("GET", f"/api/{path}")
        else:
            connection.request("POST", f"/api/{path}", json.dumps(body), {"Content-Type": "application/json"})
        return brokers.json_lines(connection.getresponse().read())


def call(cluster: brokers.Cluster, method: str, **fields: object) -> Any:
    return request(cluster, f"catamaran.v1.{method}", fields)[0]


def enable(cluster: brokers.Cluster) -> None:
    """A new cluster needs a moment to take changes."""
    brokers.wait_for(lambda: f"tiering: {call(cluster, 'TierService/EnableTiering')}",
                     lambda: call(cluster, "TierService/EnableTiering").get("enabled"))


def metric(cluster: brokers.Cluster, name: str) -> float:
    """The sum of catamaran_tier_NAME over the running brokers."""
    return sum(float(re.findall(rf"(?m)^catamaran_tier_{name} (\S+)", broker.get("/metrics")[1])[0])
               for broker in cluster.brokers if broker.up)


class Topic:
    """Creates a tiered topic. The settings replace those in SETTINGS."""

    def __init__(self, cluster: brokers.Cluster, name: str, *settings: str, shape: str = "--partitions=1") -> None:
        self.cluster, self.name = cluster, name
        self.values: list[str] = []
        merged = {each.partition("=")[0]: each for each in (*SETTINGS, *settings)}
        cluster.run("topic", "create", name, shape, *(word for each in merged.values() for word in ("-c", each)))

    def write(self, count: int = 300) -> None:
        """By default, enough for several segments."""
        values = [f"{len(self.values) + number:01000}" for number in range(count)]
        self.cluster.run("produce", self.name, "--batch-bytes=16384", "--compression=none", stdin="\n".join(values))
        self.values += values

    def describe(self) -> Any:
        return brokers.wait_for(f"the tier of {self.name}", lambda: call(
            self.cluster, "TierService/DescribeTier", topic=self.name).get("topics"))[0]

    def offset(self, name: str) -> int:
        """`uploaded` or `local_start`, summed over the partitions."""
        return sum(int(each.get(f"{name}_offset", 0)) for each in self.describe()["partitions"])

    def segments(self) -> list[list[int]]:
        """The base offsets on each disk that has partition 0."""
        folders = (broker.data / f"{self.name}-0" for broker in self.cluster.brokers)
        return [sorted(int(file.stem) for file in folder.glob("*.log")) for folder in folders if folder.exists()]

    def wait_until_released(self) -> None:
        """Until only the active segment is local. A follower has other bounds, so it can keep one more."""
        def is_released() -> bool:
            start, disks = self.offset("local_start"), self.segments()
            return [start] in disks and all(0 not in bases and len(bases) <= 2 for bases in disks)

        brokers.wait_for(lambda: f"local retention: {self.segments()}, {self.describe()}", is_released)

    def check_records(self) -> None:
        read = [(each["offset"], each["value"]) for each in self.cluster.records(self.name)]
        assert read == list(enumerate(self.values)), f"read {len(read)} of {len(self.values)} records, or other ones"
