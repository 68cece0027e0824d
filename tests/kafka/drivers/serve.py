"""The lines of ../README.md, for the drivers in Python."""

import select
import sys

FETCH_WAIT_MS = 10


def say(*words):
    print(*words, flush=True)


def input_is_open(seconds=0):
    return not select.select([sys.stdin], [], [], seconds)[0]


def parse(record):
    """Timestamp, key, value and headers."""
    timestamp, key, value, header = (None if field == "-" else field.encode() for field in record.split(","))
    return int(timestamp), key, value, [("h", header)]


def show(offset, timestamp, key, value, headers):
    fields = ("-" if field is None else field.decode() for field in (key, value, dict(headers)["h"]))
    return ",".join([str(offset), str(timestamp), *fields])


def main(driver_class, member):
    if len(sys.argv) > 3:
        member(*sys.argv[1:])
        return
    driver = driver_class(*sys.argv[1:])
    for line in sys.stdin:
        command, *arguments = line.split()
        try:
            say("ok", *(getattr(driver, command)(*arguments) or []))
        except Exception as error:  # The test decides whether it's expected.
            say("error", repr(error))
