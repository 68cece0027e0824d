#!/usr/bin/env python3
"""A list of the processes that are alive, in the keys members/NAME of a table. Runs until SIGTERM or Ctrl-C.

  members.py ADDRESS[,ADDRESS...] TABLE join NAME URL [TTL_SECONDS]   is a member
  members.py ADDRESS[,ADDRESS...] TABLE watch                         prints all members, and again after changes
"""

import contextlib
import json
import signal
import sys
import time

from lease import Lease
from watch import watch

from catamaran import Admin

PREFIX = "members/"


def join(admin: Admin, table: str, name: str, url: str, ttl_seconds: str = "10") -> None:
    while True:  # a member that was paused for too long joins again
        with Lease(admin, table, PREFIX + name, url, float(ttl_seconds)) as lease:
            while lease.renew():
                time.sleep(lease.interval)


def main(addresses: str, table: str, *command: str) -> None:
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with contextlib.suppress(KeyboardInterrupt), Admin(addresses.split(",")) as admin:
        match command:
            case ["join", *arguments] if len(arguments) in (2, 3):
                join(admin, table, *arguments)
            case ["watch"]:
                for members in watch(admin, table, PREFIX):
                    print(json.dumps(members), flush=True)
            case _:
                sys.exit(__doc__)


if __name__ == "__main__":
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    main(*sys.argv[1:])
