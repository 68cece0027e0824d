#!/usr/bin/env python3
"""Moves money between accounts, exactly once. Kill any step at any time, and start it again.

  pip install ./client/python
  transfers.py localhost:7400 request 1000   # asks for transfers until there are 1000
  transfers.py localhost:7400 book           # books a debit and a credit for each, until Ctrl-C
  transfers.py localhost:7400 audit          # checks that each was booked once, and that no money was lost
"""

from __future__ import annotations

import argparse
import collections
import contextlib
import json
import random
import signal
import sys
from collections.abc import Iterator

from catamaran import Admin, CatamaranError, PartitionConsumer, Processor, Record, TopicExistsError, Write, Writer

REQUESTS, BOOKINGS = "transfers", "bookings"
ACCOUNTS = ["ada", "bob", "cem", "dora", "eve", "finn"]
OPENING_BALANCE = 10_000
REQUESTS_PER_TRANSACTION = 10


def request(address: str, total: int) -> None:
    """The writer's state counts the requests. It's stored with them, so a new run continues exactly behind them."""
    with Writer(address, "requests") as writer:
        while (done := int(writer.state or 0)) < total:
            numbers = range(done, min(done + REQUESTS_PER_TRANSACTION, total))
            writer.transact(map(random_request, numbers), state=str(numbers.stop))
            print(f"{numbers.stop} transfers are requested", flush=True)


def random_request(number: int) -> Write:
    chance = random.Random(number)  # a transaction of a killed run can still arrive, and must have the same content
    payer, payee = chance.sample(ACCOUNTS, 2)
    transfer = {"number": number, "payer": payer, "payee": payee, "amount": chance.randint(1, 100)}
    return Write(REQUESTS, json.dumps(transfer), key=payer)


def bookings_of(record: Record) -> Iterator[Write]:
    """A debit and a credit. They usually go to different partitions."""
    transfer = json.loads(record.value or b"")
    for account, amount in (transfer["payer"], -transfer["amount"]), (transfer["payee"], transfer["amount"]):
        booking = {"transfer": transfer["number"], "account": account, "amount": amount}
        yield Write(BOOKINGS, json.dumps(booking).encode(), key=account)


def book(address: str, name: str | None) -> None:
    """The bookings and the offsets of their requests are one transaction. Several processes can share the work."""

    def handle(records: list[Record]) -> list[Write]:
        print(f"booking {len(records)} transfers", flush=True)
        return [booking for record in records for booking in bookings_of(record)]

    processor = Processor(address, REQUESTS, group="bookkeepers", instance_id=name, session_timeout=10)
    for number in signal.SIGINT, signal.SIGTERM:
        signal.signal(number, lambda *_: processor.stop())
    processor.run(handle)


def audit(address: str, patience: float) -> None:
    """Run it while no transfers are requested. It waits for the bookings that are still missing."""
    with PartitionConsumer(address, REQUESTS, stop_at_end=True) as requests:
        expected = collections.Counter(booking.value for record in requests for booking in bookings_of(record))
    with PartitionConsumer(address, BOOKINGS) as bookings:
        missing = set(expected)
        while missing and (record := bookings.poll(patience)):
            missing.discard(record.value)
    with PartitionConsumer(address, BOOKINGS, stop_at_end=True) as bookings:
        values = [record.value or b"" for record in bookings]

    balances = dict.fromkeys(ACCOUNTS, OPENING_BALANCE)
    for booking in map(json.loads, values):
        balances[booking["account"]] += booking["amount"]
    for account, balance in balances.items():
        print(f"{account:5} {balance:7}")
    print(f"total {sum(balances.values()):7}, and {OPENING_BALANCE * len(ACCOUNTS)} at the start")
    extra = len(values) - (len(expected) - len(missing))
    if missing or extra:
        sys.exit(f"The audit has failed: {len(missing)} bookings are missing, and {extra} are too many.")
    print(f"Each of {len(expected) // 2} transfers was booked exactly once.")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("address", help="of a broker, or several with commas")
    steps = parser.add_subparsers(dest="step", required=True)
    steps.add_parser("request").add_argument("total", type=int)
    steps.add_parser("book").add_argument("--name", help="with a name, a new process replaces a killed one at once")
    steps.add_parser("audit").add_argument("--patience", type=float, default=30, help="seconds to wait for a booking")
    given = parser.parse_args()
    with Admin(given.address) as admin:
        for topic in REQUESTS, BOOKINGS:
            with contextlib.suppress(TopicExistsError):
                admin.create_topic(topic, partitions=3)
    if given.step == "request":
        request(given.address, given.total)
    elif given.step == "book":
        book(given.address, given.name)
    else:
        audit(given.address, given.patience)


if __name__ == "__main__":
    try:
        main()
    except CatamaranError as error:
        sys.exit(str(error))
