#!/usr/bin/env python3
"""One of several processes leads, and only that one stores reports. Runs until SIGTERM or Ctrl-C.

  leader.py ADDRESS[,ADDRESS...] TABLE NAME [TTL_SECONDS]
"""

import contextlib
import signal
import sys
import time

from lease import Lease

from catamaran import Admin, api


def lead(lease: Lease, name: str) -> None:
    """Returns when the lease is lost."""
    while lease.renew():
        # The work. However long it takes, the table refuses its result once the lease is lost.
        time.sleep(lease.interval)
        if not lease.write(api.KeyChange(key=b"report", value=f"by {name} with token {lease.token}".encode())):
            return


def main(addresses: str, table: str, name: str, ttl_seconds: str = "10") -> None:
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with contextlib.suppress(KeyboardInterrupt), Admin(addresses.split(",")) as admin:
        while True:
            with Lease(admin, table, "leader", name, float(ttl_seconds)) as lease:
                print(f"{name} leads with token {lease.token}", flush=True)
                lead(lease, name)
                print(f"{name} has lost its lease", flush=True)


if __name__ == "__main__":
    if len(sys.argv) not in (4, 5):
        sys.exit(__doc__)
    main(*sys.argv[1:])
