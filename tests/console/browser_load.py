#!/usr/bin/env python3
"""Measures a search beside `catamaran consume`, and producers beside open tabs. Run it by hand, on an idle machine.

  browser_load.py [--build build/release] [--tabs 20] [--rounds 5]

Browsers usually run on other machines than brokers. So the tabs' requests are recorded, and replayed without
Chromium.
"""

import argparse
import concurrent.futures
import contextlib
import http.client
import pathlib
import statistics
import subprocess
import sys
import threading
import time
import urllib.parse
import urllib.request
from collections.abc import Callable
from typing import Any

from browser import Tab
from browser_api import Api
from browser_devtools import Chromium

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import brokers

SEARCHED_RECORDS = {100: 3_000_000, 1024: 500_000}  # by the size of a value
PAGES = ["overview", "topics", "topics/live", "groups", "brokers"]

Request = tuple[float, str, str, str | None]  # seconds, method, URL, body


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
    cluster.run("topic", "delete", topic, "--purge", "--yes")


class RecordingTab(Tab):
    def __init__(self, chromium: Chromium, origin: str) -> None:
        self.requests: list[Request] = []
        super().__init__(chromium, origin)

    def _on_event(self, name: str, event: Any) -> None:
        super()._on_event(name, event)
        if name == "Network.requestWillBeSent" and "/api/" in (request := event["request"])["url"]:
            self.requests.append((event["timestamp"], request["method"], request["url"], request.get("postData")))


def record_tabs(cluster: brokers.Cluster, count: int, work: Callable[[], object]) -> list[list[Request]]:
    """What each tab asks for during `work`."""
    with Chromium() as chromium, contextlib.ExitStack() as stack:
        tabs = [stack.enter_context(RecordingTab(chromium, f"http://{cluster.brokers[number % 3].console}"))
                for number in range(count)]
        for number, tab in enumerate(tabs):
            tab.open(PAGES[number % len(PAGES)])
            tab.wait_until_loaded()
        start = time.monotonic()
        work()
        tabs[0].text()  # receives the events
        return [[(each[0] - start, *each[1:]) for each in tab.requests if each[0] > start] for tab in tabs]


def replay(requests: list[Request], stop: threading.Event) -> None:
    start = time.monotonic()
    with contextlib.closing(http.client.HTTPConnection(urllib.parse.urlsplit(requests[0][2]).netloc)) as web:
        for at, method, url, body in requests:
            if stop.wait(start + at - time.monotonic()):
                return
            web.request(method, url[url.index("/api/"):], body and body.encode(), {"Content-Type": "application/json"})
            with web.getresponse() as response:
                assert response.read() and response.status == 200, url


def measure_tabs(cluster: brokers.Cluster, api: Api, count: int, rounds: int) -> None:
    api.create_topic("live", [{"value": 1}], partitions=6)
    api.commit("readers", "live", 0)

    def median_ms(tabs: list[list[Request]]) -> float:
        stop = threading.Event()
        with concurrent.futures.ThreadPoolExecutor(count) as pool:
            replays = [pool.submit(replay, requests, stop) for requests in tabs]
            result = cluster.ask("bench", "produce", "live", "--rate", 2000, "--records", 12_000, "--size", 1024)
            stop.set()
        for each in replays:
            each.result()
        return float(result["latency_ms"]["p50"])

    tabs = record_tabs(cluster, count, lambda: median_ms([]))
    medians = [(median_ms([]), median_ms(tabs)) for _ in range(rounds)]
    alone, watched = (statistics.median(column) for column in zip(*medians, strict=True))
    print(f"producer's median: {alone:.2f} ms, with {sum(map(len, tabs))} requests of {count} tabs {watched:.2f} ms: "
          f"{watched / alone:.2f}; {medians}")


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
