#!/usr/bin/env python3
"""Measures how long each page of the console takes on a large cluster. Run it by hand, on an idle machine.

  browser_scale.py [--build build/release] [--topics 10000] [--groups 1000] [--subjects 50000]

Each measurement opens a page in a new tab with an empty cache. It ends when the page has painted its data.
"""

import argparse
import concurrent.futures
import json
import pathlib
import statistics
import sys

from browser import Tab
from browser_api import Api
from browser_devtools import Chromium

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import brokers

RUNS = 5
TARGET_MS = 1000
LARGE_RECORD_BYTES = 8 * 2**20 - 1024  # a batch can have 8 MiB, with its header
# Resolves to the milliseconds from the start of the navigation until the text is painted.
STOPWATCH = """window.usable = new Promise((resolve) => {
  const look = () => document.body?.textContent.includes(%s) && !document.querySelector(".loading")
    ? setTimeout(() => resolve(performance.now())) : requestAnimationFrame(look);
  requestAnimationFrame(look);
});"""


def fill(cluster: brokers.Cluster, api: Api, topics: int, groups: int, subjects: int) -> None:
    def add_group(number: int) -> None:
        api.produce(f"topic-{number:05}", *({"value": {"n": n}} for n in range(10)))
        api.commit(f"group-{number:04}", f"topic-{number:05}", number % 10)

    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        list(pool.map(api.create_topic, (f"topic-{number:05}" for number in range(topics))))
        list(pool.map(add_group, range(groups)))
        list(pool.map(lambda n: api.register(f"subject-{n:05}", {"type": "fixed", "name": f"F{n}", "size": 1}),
                      range(subjects)))
    for order in (1, -1):  # large texts that have no two symbols in the same order
        api.register("large", {"type": "enum", "name": "E", "symbols": [f"A{n}" for n in range(26_000)][::order]})
    api.create_topic("large", configs={"max.message.bytes": str(8 * 2**20)})
    file = cluster.directory / "large.json"
    file.write_text(json.dumps([{"number": n} for n in range(500_000)])[:LARGE_RECORD_BYTES])
    cluster.run("produce", "large", "--value-file", file)
    cluster.wait_until_healthy()


def measure(chromium: Chromium, api: Api, place: str, text: str) -> float:
    with Tab(chromium, f"http://{api.address}") as tab:
        tab.call("Page.addScriptToEvaluateOnNewDocument", source=STOPWATCH % json.dumps(text))
        tab.open(place)
        return float(tab.wait_for(text, lambda: tab.evaluate("window.usable")))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--build", type=pathlib.Path, default=pathlib.Path("build/release"))
    parser.add_argument("--topics", type=int, default=10_000)
    parser.add_argument("--groups", type=int, default=1000)
    parser.add_argument("--subjects", type=int, default=50_000)
    options = parser.parse_args()
    brokers.use_build(options.build)
    last_topic = f"topic-{options.topics - 1:05}"
    pages = {
        "overview": "group-0", "topics": "topic-00000", "topics?order=size": "large",
        f"topics?q={last_topic}": last_topic, "topics/topic-00000": '{"n":', "topics/topic-00000/partitions": "Broker",
        "topics/topic-00000/settings": "retention.ms", "topics/large": '"number"',
        "topics/large?record=0-0": "are shown", "groups": "group-0000", "groups/group-0000": "topic-00000-0",
        "transactions": "No transactions", "brokers": "running", "brokers/1": "Is it back in sync?",
        "schemas": "subject-00000", f"schemas?q={options.subjects - 1:05}": f"subject-{options.subjects - 1:05}",
        "schemas/subject-00000": "GUID", "schemas/large": "GUID", "schemas/large/compare": "Show more lines",
        "security": "No users", "settings": "log.level", "connect": "context set",
    }
    slowest = 0.0
    with brokers.Cluster(3, console=True) as cluster, Chromium() as chromium:
        api = Api(cluster.brokers[0].console)
        fill(cluster, api, options.topics, options.groups, options.subjects)
        print(f"{'page':32} {'median':>9} {'slowest':>9}")
        for place, text in pages.items():
            times = [measure(chromium, api, place, text) for _ in range(RUNS)]
            slowest = max(slowest, statistics.median(times))
            print(f"{place:32} {statistics.median(times):6.0f} ms {max(times):6.0f} ms", flush=True)
    return 0 if slowest <= TARGET_MS else 1


if __name__ == "__main__":
    sys.exit(main())
