#!/usr/bin/env python3
"""Settings that many processes share, in the keys config/NAME of a table.

  shared_config.py ADDRESS[,ADDRESS...] TABLE set NAME=VALUE...   changes these settings together
  shared_config.py ADDRESS[,ADDRESS...] TABLE add NAME NUMBER     adds to a number, also beside other writers
  shared_config.py ADDRESS[,ADDRESS...] TABLE watch               prints all settings, and again after changes
"""

import json
import sys

from watch import watch

from catamaran import Admin, CatamaranError, api

PREFIX = "config/"


def set_together(admin: Admin, table: str, settings: list[str]) -> None:
    pairs = (setting.split("=", 1) for setting in settings)
    changes = [api.KeyChange(key=(PREFIX + name).encode(), value=value.encode()) for name, value in pairs]
    admin.call(api.WriteKeysRequest(topic=table, changes=changes))


def add(admin: Admin, table: str, name: str, number: int) -> int:
    key = (PREFIX + name).encode()
    while True:
        found = admin.call(api.GetKeyRequest(topic=table, key=key))
        if found.HasField("entry"):
            total, unchanged = int(found.entry.value) + number, api.KeyCondition(key=key, version=found.entry.version)
        else:
            total, unchanged = number, api.KeyCondition(key=key, exists=False)
        change = api.KeyChange(key=key, value=str(total).encode())
        try:
            admin.call(api.WriteKeysRequest(topic=table, conditions=[unchanged], changes=[change]))
            return total
        except CatamaranError as error:
            # After an unknown outcome, another round could add the number twice.
            if error.reason != "VERSION_MISMATCH":
                raise


def main(addresses: str, table: str, *command: str) -> None:
    with Admin(addresses.split(",")) as admin:
        match command:
            case ["set", *settings] if settings and all("=" in setting for setting in settings):
                set_together(admin, table, settings)
            case ["add", name, number]:
                print(add(admin, table, name, int(number)))
            case ["watch"]:
                for state in watch(admin, table, PREFIX):
                    print(json.dumps(state), flush=True)
            case _:
                sys.exit(__doc__)


if __name__ == "__main__":
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    main(*sys.argv[1:])
