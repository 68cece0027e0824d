#!/usr/bin/env python3
"""A broker that enforces permissions stops serving when no controller confirms its metadata.

  unconfirmed_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import pathlib
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import brokers

ENFORCING = ["--security.permissions=enforce", "--security.admins=User:root", "--security.stale_after_ms=5000"]


def outcome(broker, *words):
    done = brokers.run(broker.client, *words, "--output", "json", "--timeout", "2s")
    return "OK" if done.returncode == 0 else brokers.error_of(done)["reason"]


class Unconfirmed(unittest.TestCase):
    def test_a_broker_decides_only_while_it_has_a_controller(self):
        with brokers.Broker() as controller:
            seeds = f"--cluster.seeds={controller.peer}"
            with brokers.Broker(seeds, *ENFORCING, node=2) as broker:

                def wait_for(reason):
                    brokers.wait_for(reason, lambda: outcome(broker, "topic", "describe", "cars") == reason)

                wait_for("PERMISSION_DENIED")
                controller.kill()
                wait_for("LEADER_UNKNOWN")
                brokers.wait_for("its line", lambda: "permissions_stale" in broker.log())
                controller.start()
                wait_for("PERMISSION_DENIED")


if __name__ == "__main__":
    brokers.main()
