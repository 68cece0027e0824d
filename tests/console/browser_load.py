#!/usr/bin/env python3
"""Measures a search beside `catamaran consume`, and producers beside open tabs. Run it by hand, on an idle machine.

  browser_load.py [--build build/release] [--tabs 20] [--rounds 5]

Browsers usually run on other machines than brokers. Here, Chromium gets only the processor time that the others leave.
"""

import argparse
import contextlib
import os
import pathlib
import statistics
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable

from browser import Tab
from browser_api import Api
from browser_devtools import Chromium

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import brokers

SEARCHED_RECORDS = {100: 3_000_000, 1024: 500_000}  # by the size of a value
PAGES = ["overview", "topics", "topics/live", "groups", "brokers"]


def seconds_of(work: Callable[[], object]) -> float:
    start = time.monotonic()
    work()
    return time.monotonic() - start


def measure_search(cluster: brokers.Cluster, api: Api, size: int, rounds: int) -> None:
    topic, records = f"size-{size}", SEARCHED_RECORDS[size]
    api.create_topic(topic, partitions=6)
    cluster.run("bench", "produce", topic, "--records", records, "--size", size)

    def consume() -> None:
        subprocess.run([brokers.CATAMARAN, "consume", topic, "--offset", "start:end", "--quiet"], check=True,
                       stdout=subprocess.DEVNULL, env=brokers.environment(cluster.addresses))

    def search() -> None:
        with urllib.request.urlopen(f"http://{api.address}/api/topics/{topic}/records?filter=no-such-text") as answer:
            assert not answer.read()

    times = [(seconds_of(consume), seconds_of(search)) for _ in range(rounds)]
    read, scanned = (records / statistics.median(column) for column in zip(*times, strict=True))
    print(f"records of {size} bytes per second: consume {read:,.0f}, search {scanned:,.0f}: {scanned / read:.2f}")
    cluster.run("topic", "delete", topic, "--yes")


def yield_processor(process: int) -> None:
    for thread in pathlib.Path(f"/proc/{process}/task").iterdir():
        with contextlib.suppress(ProcessLookupError, FileNotFoundError):
            os.sched_setscheduler(int(thread.name), os.SCHED_IDLE, os.sched_param(0))


def measure_tabs(cluster: brokers.Cluster, api: Api, count: int, rounds: int) -> None:
    api.create_topic("live", [{}], partitions=6)
    api.commit("readers", "live", 0)
    with Chromium() as chromium, contextlib.ExitStack() as stack:
        tabs = [stack.enter_context(Tab(chromium, f"http://{cluster.brokers[number % 3].console}"))
                for number in range(count)]
        for number, tab in enumerate(tabs):
            tab.open(PAGES[number % len(PAGES)])
            tab.wait_until_loaded()
            tab.call("Network.disable")
        for process in chromium.call("SystemInfo.getProcessInfo")["processInfo"]:
            yield_processor(process["id"])

        def median_ms(hidden: str) -> float:
            for tab in tabs:
                tab.evaluate(f"user.hide({hidden})")
            result = cluster.ask("bench", "produce", "live", "--rate", 2000, "--records", 12_000, "--size", 1024)
            return float(result["latency_ms"]["p50"])

        medians = [(median_ms("true"), median_ms("false")) for _ in range(rounds)]
    alone, watched = (statistics.median(column) for column in zip(*medians, strict=True))
    print(f"producer's median: {alone:.2f} ms, with {count} tabs {watched:.2f} ms: {watched / alone:.2f}; {medians}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--build", type=pathlib.Path, default=pathlib.Path("build/release"))
    parser.add_argument("--tabs", type=int, default=20)
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    brokers.use_build(options.build)
    with brokers.Cluster(3, console=True) as cluster:
        api = Api(cluster.brokers[0].console)
        measure_tabs(cluster, api, options.tabs, options.rounds)
        for size in SEARCHED_RECORDS:
            measure_search(cluster, api, size, options.rounds)


if __name__ == "__main__":
    main()
