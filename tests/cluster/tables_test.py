#!/usr/bin/env python3
"""The history and the lock contest of tables/README.md, while the tables' leader is killed and paused.

  tables_test.py --catamaran PATH --catamarand PATH [unittest arguments]

The suite Faults is the test. The suite Checks shows that the checks tell right from wrong. One test fetches etcd.
"""

import contextlib
import json
import pathlib
import signal
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/harness"), str(ROOT / "tests/bench/common")]
import brokers  # noqa: E402
import etcd  # noqa: E402

CLIENTS = ROOT / "build/tools/table_clients"
TABLE = ["--replication-factor=3", "--config=min.compaction.lag.ms=1d"]


def setUpModule() -> None:
    subprocess.run([ROOT / "tests/cluster/tables/build.sh"], check=True)


@contextlib.contextmanager
def with_tables() -> Iterator[brokers.Cluster]:
    with brokers.Cluster(3) as cluster:
        brokers.wait_for("three voters", lambda: cluster.run("quorum", "status", "-o", "json").count('"voter"') >= 3)
        cluster.create_table("keys", "--partitions=4", *TABLE)
        cluster.create_table("locks", *TABLE)
        yield cluster


def clients(addresses: str, *flags: str) -> list[brokers.Word]:
    """They continue after the end of their input until they have shown enough, however slow the machine is."""
    return brokers.tied([CLIENTS, f"-brokers={addresses}", "-writes-min=0", *flags])


def lock_is_granted(addresses: str) -> None:
    """Waits for a write of a new holder."""
    def token() -> list[bytes]:
        return brokers.run(addresses, "table", "get", "locks", "ledger", "--timeout=1s").stdout.split()[:1]

    first = brokers.wait_for("a holder", token)
    brokers.wait_for("the next holder", lambda: token() not in ([], first))


def all_partitions_store(addresses: str) -> None:
    """Waits for several writes to each partition of the history's table."""
    def ends() -> list[int]:
        """Empty while a leader doesn't answer."""
        done = brokers.run(addresses, "topic", "describe", "keys", "--timeout=1s", "--output=json")
        partitions = json.loads(done.stdout)["topics"][0]["partitions"] if done.returncode == 0 else []
        found = [each.get("high_watermark") for each in partitions]
        return [] if None in found else found

    def have_stored() -> bool:
        now = ends()
        return bool(now) and all(end > before + 5 for end, before in zip(now, first, strict=True))

    first = brokers.wait_for("all leaders", ends)
    brokers.wait_for("writes to all partitions", have_stored)


class Faults(unittest.TestCase):
    def test_stays_linearizable_and_fences_old_holders(self) -> None:
        with with_tables() as cluster, subprocess.Popen(clients(cluster.addresses, f"-catamaran={brokers.CATAMARAN}"),
                                                        stdin=subprocess.PIPE, env=brokers.environment()) as process:
            def leader() -> brokers.Broker:
                (described,) = cluster.ask("topic", "describe", "locks")["topics"]
                return cluster.brokers[described["partitions"][0]["leader"] - 1]

            lock_is_granted(cluster.addresses)
            killed = leader()
            killed.kill()
            lock_is_granted(cluster.addresses)
            killed.start()
            cluster.wait_until_healthy()

            paused = leader()
            paused.process.send_signal(signal.SIGSTOP)
            lock_is_granted(",".join(broker.client for broker in cluster.brokers if broker is not paused))
            paused.process.send_signal(signal.SIGCONT)
            process.communicate()
            self.assertEqual(process.returncode, 0, "the clients' lines above say why")


class Checks(unittest.TestCase):
    def run_clients(self, addresses: str, *flags: str) -> subprocess.CompletedProcess[str]:
        done = subprocess.run(clients(addresses, *flags), input="", stdout=subprocess.PIPE, text=True, check=False)
        print(done.stdout, end="")
        return done

    def test_the_history_of_etcd_is_linearizable(self) -> None:
        with etcd.servers(etcd.fetch(), pathlib.Path(tempfile.gettempdir())) as (addresses, _):
            self.assertEqual(self.run_clients(",".join(addresses), "-etcd").returncode, 0)

    def test_the_history_fails_with_stale_gets(self) -> None:
        with with_tables() as cluster, subprocess.Popen(clients(cluster.addresses, "-only=history", "-stale"),
                                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                                        text=True) as process:
            for paused in cluster.brokers:  # A replaced leader might learn of that before it answers a get.
                others = ",".join(broker.client for broker in cluster.brokers if broker is not paused)
                paused.process.send_signal(signal.SIGSTOP)
                all_partitions_store(others)
                paused.process.send_signal(signal.SIGCONT)
                cluster.wait_until_healthy()
            output = process.communicate()[0]
        print(output, end="")
        self.assertEqual(process.returncode, 1)
        self.assertIn("1 not linearizable", output)

    def test_the_contest_fails_without_fencing(self) -> None:
        with with_tables() as cluster:
            done = self.run_clients(cluster.addresses, "-only=contest", "-unfenced")
        self.assertEqual(done.returncode, 1)
        self.assertIn("has a write with the outdated token", done.stdout)


if __name__ == "__main__":
    brokers.main()
