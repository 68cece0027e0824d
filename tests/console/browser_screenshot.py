#!/usr/bin/env python3
"""Renews docs/operate/console.png. Install the fonts Inter and JetBrains Mono first.

  browser_screenshot.py [--build build/release]
"""

import argparse
import json
import pathlib
import random
import sys

from browser import ROOT, Tab
from browser_api import Api
from browser_devtools import Chromium

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import brokers


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--build", type=pathlib.Path, default=pathlib.Path("build/release"))
    brokers.use_build(parser.parse_args().build)
    chance = random.Random(1)

    def order(number: int) -> dict[str, str]:
        value = {"order": number, "status": chance.choice(["placed", "paid", "shipped"]),
                 "total": chance.randrange(20_000) / 100, "gift": chance.random() < 0.2, "items": ["rope", "sail"]}
        return {"key": f"customer-{chance.randrange(1000)}", "value": json.dumps(value)}

    with brokers.Cluster(3, console=True) as cluster, Chromium() as chromium:
        api = Api(cluster.brokers[0].console)
        api.create_topic("orders", map(order, range(500_000, 502_500)), partitions=6)
        with Tab(chromium, f"http://{api.address}") as tab:
            tab.open("topics/orders")
            tab.see("live")
            for number in range(502_500, 502_900):
                api.produce("orders", order(number))
                if number % 50 == 49:  # so that the page skips none
                    tab.see(f'"order": {number}')
            tab.screenshot(ROOT / "docs/operate/console.png")


if __name__ == "__main__":
    main()
