"""What consumer groups cost the brokers while they wait on an empty topic.

Each group has one member of the Python library, which reads through `Consume` at broker 1. That broker waits for the
records of the other leaders with calls to them.
"""

from __future__ import annotations

import subprocess

import brokers
import machine
import report
import usage
from driver import Library
from systems import Catamaran, metric

TOPIC = "idle"
PARTITIONS = 1000
GROUPS = 10
SETTLE_SECONDS = 3


def observe(system: Catamaran, seconds: int) -> tuple[float, float, float]:
    """The open calls at the other brokers, and the MiB and the percent of a core of all brokers."""
    used = usage.idle(system.pids, SETTLE_SECONDS, seconds)
    return (sum(metric(broker, "rpc_inflight") for broker in system.cluster.brokers[1:]),
            sum(broker.resident_mib() for broker in system.cluster.brokers), 100 * used.seconds / seconds)


def show(system: Catamaran, seconds: int) -> None:
    cluster = system.cluster
    command = subprocess.check_output([machine.ROOT / "tests/conformance/make_driver.sh", "python"], text=True)
    cluster.run("topic", "create", TOPIC, f"--partitions={PARTITIONS}", "--replication-factor=1")
    cluster.wait_until_healthy()
    without = observe(system, seconds)
    groups = [f"idle-{number}" for number in range(GROUPS)]
    with Library(command) as library:
        driver = library.connect([cluster.brokers[0].client])

        def has_all_partitions(group: str) -> bool:
            driver.do("read", reader=group, count=1, timeout_ms=100, commit=False)
            offsets = cluster.ask("group", "describe", group)["groups"][0]["offsets"]
            return sum(bool(offset["member_id"]) for offset in offsets) == PARTITIONS

        for group in groups:
            driver.do("subscribe", reader=group, group=group, topics=[TOPIC])
        brokers.wait_for("the groups", lambda: len(cluster.run("group", "list", "--output=name").split()) == GROUPS)
        brokers.wait_for("the partitions of all groups", lambda: all(map(has_all_partitions, groups)))
        assert metric(cluster.brokers[0], "rpc_open_streams") >= GROUPS, "a consumer uses another broker"
        with_groups = observe(system, seconds)
    print(f"\nIdle groups on {PARTITIONS:,} partitions, for {seconds} s")
    report.table(["what", "no group", f"{GROUPS} groups", "for each group"])
    names = (f"open calls at the {cluster.size - 1} other brokers", "brokers' memory, MiB",
             "brokers' processor time, % of a core")
    for name, before, after in zip(names, without, with_groups, strict=True):
        report.row(name, *map(report.shown, (before, after, (after - before) / GROUPS)))
