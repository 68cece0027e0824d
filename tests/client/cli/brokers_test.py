#!/usr/bin/env python3
"""catamaran broker, partition and cluster health against real brokers: one, and two of which one dies.

  brokers_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import json
import pathlib
import resource
import socket
import subprocess
import sys
import time
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "harness"))
import brokers

FENCED_SECONDS_MAX = 60
EXPIRED_SECONDS_MAX = 60


class WithBroker(unittest.TestCase):

    def run_cli(self, *words, code=0):
        result = brokers.run(self.broker.client, *words)
        self.assertEqual(result.returncode, code, f"{words}: {result.stdout.decode()} {result.stderr.decode()}")
        return result

    def json_of(self, *words, code=0):
        return json.loads(self.run_cli(*words, "-o", "json", code=code).stdout)


class FewDescriptors(WithBroker):

    @classmethod
    def setUpClass(cls):
        cls.broker = brokers.Broker()
        cls.addClassCleanup(cls.broker.close)
        cls.broker.start(preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (256, 256)))

    def test_more_partitions_than_files(self):
        self.run_cli("topic", "create", "many", "-p", "400")
        lines = "".join(f"{i}:x\n" for i in range(1500)).encode()
        stored = brokers.run(self.broker.client, "produce", "many", "--key-separator", ":", stdin=lines)
        self.assertEqual(stored.returncode, 0, stored.stderr.decode())
        read = self.run_cli("consume", "many", "--offset", "start:end").stdout
        self.assertEqual(len(read.splitlines()), 1500)
        self.run_cli("cluster", "health")


class OneBroker(WithBroker):

    @classmethod
    def setUpClass(cls):
        cls.broker = cls.enterClassContext(brokers.Broker())

    def test_a_proxy_for_the_web_isnt_asked(self):
        with socket.create_server(("127.0.0.1", 0)) as proxy:  # it never answers
            address = "http://127.0.0.1:%d" % proxy.getsockname()[1]
            proxied = {name: address for name in ("http_proxy", "https_proxy")}
            result = subprocess.run([brokers.CATAMARAN, "quorum", "status", "--stale", "--timeout=5s"],
                                    capture_output=True, timeout=brokers.WAIT_SECONDS_MAX, check=False,
                                    env={**brokers.environment(self.broker.client), **proxied})
        self.assertEqual(result.returncode, 0, result.stderr.decode())

    def test_list_and_describe(self):
        self.run_cli("topic", "create", "listed", "-p", "3")
        listed = self.json_of("broker", "list")["brokers"]
        self.assertEqual([b["broker_id"] for b in listed], [1])
        self.assertEqual(listed[0]["state"], "running")
        self.assertTrue(listed[0]["is_controller"])
        self.assertGreaterEqual(listed[0]["leader_count"], 3)
        self.assertEqual(listed[0]["movable_leader_count"], 0)
        self.assertIn("peer", [listener["name"] for listener in listed[0]["listeners"]])
        self.assertEqual(len(listed[0]["directory_id"]), 36)
        self.assertEqual(self.run_cli("broker", "list", "-o", "name").stdout, b"1\n")
        self.assertRegex(self.run_cli("broker", "list").stdout.decode(), r"1  127\.0\.0\.1:\d+ +running")
        self.assertIn(b"DIRECTORY", self.run_cli("broker", "list", "-o", "wide").stdout)
        self.assertIn(b"broker_id: 1\n", self.run_cli("broker", "list", "-o", "yaml").stdout)
        self.assertRegex(self.run_cli("broker", "describe", "1").stdout, rb"Broker: +1, the controller\n")
        unknown = self.run_cli("broker", "describe", "9", "-o", "json", code=3)
        self.assertEqual(brokers.error_of(unknown)["reason"], "UNKNOWN_BROKER")
        self.assertIn("broker list", brokers.error_of(unknown)["hint"])
        self.run_cli("broker", "describe", "1", "9", code=8)
        self.assertIn(b"1\n", self.run_cli("__complete", "broker", "drain", "").stdout)

    def test_drain_and_undrain(self):
        self.assertEqual(self.json_of("broker", "drain", "1", "--dry-run")["outcome"], "would_drain")
        self.assertEqual(self.json_of("broker", "list")["brokers"][0]["state"], "running")
        # Nobody else could lead anything, so it has handed over all that it can.
        self.assertEqual(self.json_of("broker", "drain", "1", "--wait=30s")["outcome"], "draining")
        self.assertEqual(self.json_of("broker", "drain", "1")["outcome"], "unchanged")
        nowhere = self.run_cli("topic", "create", "nowhere", "--timeout", "1s", "-o", "json", code=6)
        self.assertEqual(brokers.error_of(nowhere)["reason"], "NOT_ENOUGH_REPLICAS")
        health = self.json_of("cluster", "health")
        self.assertEqual(health["status"], "healthy")
        self.assertEqual([f["kind"] for f in health["findings"]], ["broker_draining"])
        self.assertIn(b"Broker 1 is no longer draining.", self.run_cli("broker", "undrain", "1").stdout)
        self.assertEqual(self.json_of("broker", "undrain", "1")["outcome"], "unchanged")
        self.run_cli("broker", "drain", "9", code=3)

    def test_check_restart(self):
        # Nobody else votes, or holds anything.
        self.run_cli("topic", "create", "kept")
        before = self.json_of("broker", "check-restart", "1", code=10)
        self.assertFalse(before["may_go_on"])
        self.assertEqual([each["kind"] for each in before["obstacles"]],
                         ["quorum_loses_majority", "partition_loses_leader"])
        self.assertIn(b"shouldn't be stopped now:\n", self.run_cli("broker", "check-restart", "1", code=10).stdout)
        after = self.run_cli("broker", "check-restart", "1", "--after", "--wait=30s")
        self.assertEqual(after.stdout, b"Broker 1 is back, and all its replicas are in sync.\n")
        self.run_cli("broker", "check-restart", "9", code=3)

    def test_elections(self):
        self.run_cli("topic", "create", "elected", "-p", "2")
        self.assertEqual(self.json_of("partition", "elect-leaders"), {
            "outcome": "elected", "election_type": "preferred", "changed_count": 0, "leaderless_count": 0})
        self.run_cli("partition", "elect-leaders", "-t", "elected", "-p", "1", "--dry-run")
        self.run_cli("partition", "elect-leaders", "-t", "elected", "-p", "2", code=3)
        self.run_cli("partition", "elect-leaders", "-t", "absent", code=3)
        # Nobody is asked where there's nothing to lose.
        self.assertEqual(self.json_of("partition", "elect-leaders", "-t", "elected", "--unclean")["changed_count"], 0)
        self.run_cli("partition", "elect-leaders", "-t", "elected", "--unclean", "--yes")

    def test_finalize_upgrade(self):
        level = self.json_of("cluster", "info")["feature_level"]
        self.assertGreaterEqual(level, 1)
        self.assertEqual(self.json_of("cluster", "finalize-upgrade"), {
            "outcome": "unchanged", "feature_level": level, "previous_feature_level": level})
        refused = self.run_cli("cluster", "finalize-upgrade", "--level", "99", "-o", "json", code=4)
        self.assertEqual(brokers.error_of(refused)["reason"], "UNSUPPORTED_VERSION")

    def test_settings(self):
        run, json_of = self.run_cli, self.json_of
        self.assertIn(b"log.level", run("config", "list", "cluster").stdout)
        self.assertEqual(run("config", "get", "broker/1", "log.level").stdout, b"info\n")
        run("config", "set", "cluster", "log.level=debug", "topic.retention.ms=3600000", "--yes")
        self.assertEqual(run("config", "get", "broker/1", "log.level").stdout, b"debug\n")
        run("topic", "create", "configured")
        self.assertEqual(json_of("config", "get", "topic/configured", "retention.ms")["settings"],
                         [{"name": "retention.ms", "value": "3600000", "origin": "cluster"}])
        version = json_of("config", "list", "cluster")["version"]
        run("config", "set", "broker/1", "log.level=info")
        self.assertIn("setting_changed", self.broker.log())
        run("config", "unset", "cluster", "log.level", "--expected-version", str(version + 1), code=4)
        run("config", "unset", "cluster", "log.level", "topic.retention.ms", "--expected-version", str(version))
        self.assertEqual(json_of("config", "list", "cluster")["version"], 0)
        wrong = run("config", "set", "cluster", "retention.ms=5", "-o", "json", code=2)
        self.assertEqual(brokers.error_of(wrong)["metadata"]["nearest"], "topic.retention.ms")
        run("config", "set", "broker/9", "log.level=info", code=3)
        run("config", "get", "cluster", "log.levle", code=2)
        self.assertIn(b"cluster\n", run("__complete", "config", "set", "").stdout)

    def test_a_default_of_topics_takes_effect_at_once(self):
        self.run_cli("broker", "confirm-clock", "1", "--yes")
        self.run_cli("topic", "create", "aging")
        self.run_cli("produce", "aging", "--value", "old")
        self.run_cli("config", "set", "cluster", "topic.retention.ms=1", "topic.segment.ms=1", "--yes")
        self.addCleanup(self.run_cli, "config", "unset", "cluster", "topic.retention.ms", "topic.segment.ms", "--yes")
        deadline = time.monotonic() + EXPIRED_SECONDS_MAX
        while self.json_of("topic", "describe", "aging")["topics"][0]["partitions"][0]["log_start_offset"] == 0:
            self.assertLess(time.monotonic(), deadline, "the record stays")

    def test_explicit_assignments(self):
        run = self.run_cli
        run("topic", "create", "placed", "--assignment", "1", "--assignment", "1")
        self.assertEqual(len(self.json_of("topic", "describe", "placed")["topics"][0]["partitions"]), 2)
        run("topic", "add-partitions", "placed", "-p", "3", "--assignment", "1", "--yes")
        wrong = run("topic", "create", "misplaced", "--assignment", "7", "-o", "json", code=2)
        self.assertIn("7", brokers.error_of(wrong)["message"])
        run("topic", "create", "misplaced", "--assignment", "1,1", code=2)
        run("topic", "create", "misplaced", "-p", "3", "--assignment", "1", code=2)
        run("topic", "add-partitions", "placed", "-p", "5", "--assignment", "1", code=2)

    def test_health(self):
        self.assertIn(b"Health:      healthy\n", self.run_cli("cluster", "health").stdout)
        self.run_cli("cluster", "health", "--exit-when-healthy")
        watched = self.run_cli("cluster", "health", "--watch", "--exit-when-healthy", "-o", "json")
        self.assertEqual([json.loads(line)["status"] for line in watched.stdout.splitlines()], ["healthy"])
        nobody = brokers.run("127.0.0.1:1", "cluster", "health", "-o", "json")
        self.assertEqual(nobody.returncode, 6)


class TwoBrokers(WithBroker):
    """One voter, so that the death of the other broker takes nothing but its replicas."""

    def setUp(self):
        self.broker = self.enterContext(brokers.Broker("--quorum.voters=1"))
        self.second = self.enterContext(
            brokers.Broker("--quorum.voters=1", f"--cluster.seeds={self.broker.peer}", node=2))

    def test_a_broker_dies_and_comes_back(self):
        self.run_cli("topic", "create", "cars", "-p", "4", "--replication-factor", "1")
        self.assertEqual(self.json_of("cluster", "health")["status"], "healthy")
        watch = subprocess.Popen([brokers.CATAMARAN, "cluster", "health", "--watch", "-o", "json"],
                                 stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                                 env=brokers.environment(self.broker.client))
        self.addCleanup(watch.stdout.close)
        self.addCleanup(watch.wait)
        self.addCleanup(watch.kill)
        self.assertEqual(json.loads(watch.stdout.readline())["status"], "healthy")

        self.second.kill()
        deadline = time.monotonic() + FENCED_SECONDS_MAX
        while brokers.run(self.broker.client, "cluster", "health").returncode != 10:
            self.assertLess(time.monotonic(), deadline, "the killed broker is never told of")
        health = self.json_of("cluster", "health", code=10)
        self.assertEqual(health["status"], "unavailable")
        self.assertEqual(health["findings"][0]["kind"], "partition_awaits_one")
        self.assertEqual(health["findings"][0]["severity"], "critical")
        self.assertEqual(health["findings"][0]["broker_ids"], [2])
        self.assertEqual(health["findings"][0]["count"], 2)
        self.assertEqual({f["kind"] for f in health["findings"]}, {"partition_awaits_one", "broker_fenced"})
        self.assertEqual(health["counts"]["partitions_leaderless"], 2)
        self.assertEqual(self.run_cli("cluster", "health", "-o", "name", code=10).stdout,
                         b"partition_awaits_one\nbroker_fenced\n")
        self.run_cli("cluster", "health", "--exit-when-healthy=1s", code=10)
        self.assertEqual(json.loads(watch.stdout.readline())["status"], "unavailable")
        self.assertEqual(self.json_of("broker", "describe", "2")["brokers"][0]["leaderless_replica_count"], 2)

        self.second.start()
        self.run_cli("cluster", "health", "--exit-when-healthy=60s")
        self.assertNotEqual(json.loads(watch.stdout.readline())["findings"], health["findings"])

    def test_verify_repairs_and_says_what_it_could_not(self):
        def spoil(broker, value):
            (segment,) = (broker.data / "cars-0").glob("*.log")
            with segment.open("r+b") as file:
                file.seek(file.read().index(value))
                file.write(value.upper())

        def verdicts(*words, code=0):
            replicas = self.json_of(*words, code=code)["replicas"]
            return [(each["broker_id"], each["verdict"]) for each in replicas if each["topic"] == "cars"]

        self.run_cli("topic", "create", "cars", "--assignment", "1,2")
        for value in ("first", "second", "third", "fourth"):
            self.run_cli("produce", "cars", "--value", value)
        self.assertRegex(self.run_cli("topic", "verify", "cars").stdout,
                         rb"2 replicas, .* read: 2 intact, 0 repaired, 0 damaged, 0 unchecked\.\n$")
        self.run_cli("topic", "verify", "vans", code=3)
        self.run_cli("topic", "verify", "cars", "--partition", "1", code=3)
        self.run_cli("topic", "verify", "cars", "--rate", "1", code=2)
        self.run_cli("broker", "verify", "9", code=3)

        spoil(self.second, b"first")
        self.assertEqual(verdicts("broker", "verify", "2"), [(2, "repaired")])
        self.assertEqual(verdicts("topic", "verify", "cars", "--rate", "1MiB"), [(1, "intact"), (2, "intact")])

        self.second.kill()
        absent = self.json_of("topic", "verify", "cars", "--timeout", "2s", code=8)
        self.assertFalse(absent["intact"])
        self.assertEqual([each["verdict"] for each in absent["replicas"]], ["intact", "unchecked"])
        self.assertEqual([each["broker_id"] for each in absent["failed_brokers"]], [2])
        self.broker.kill()  # or it would repair both replicas from its memory
        for broker in (self.broker, self.second):
            broker.start()
        self.run_cli("cluster", "health", "--exit-when-healthy=60s")

        for broker in (self.broker, self.second):
            spoil(broker, b"second")
        self.assertIn(b"cars-0 on broker 1: The offsets 1 to 1 are damaged.\n",
                      self.run_cli("topic", "verify", "cars", code=10).stdout)

    def test_a_torn_end_is_kept_without_an_alarm(self):
        def on_disk(*words, code=0):
            result = subprocess.run([brokers.CATAMARAND, *words], capture_output=True, text=True, check=False)
            self.assertEqual(result.returncode, code, result.stderr)
            return result.stdout

        self.run_cli("topic", "create", "cars", "--assignment", "2", "--config", "durability=async")
        for value in ("first", "second" * 300, "third"):
            self.run_cli("produce", "cars", "--value", value)
        self.second.kill()
        log = self.second.data / "cars-0"
        with (log / f"{0:020}.log").open("r+b") as file:
            file.seek(512)
            file.write(bytes(512))
        (self.second.data / "high-watermarks").unlink(missing_ok=True)
        self.second.start()
        self.run_cli("cluster", "health", "--exit-when-healthy=60s")
        self.assertIn(f"inspect-log {log} --torn 1\n", on_disk("aside", "list", self.second.data))
        records = on_disk("inspect-log", log, "--torn", "1", "--records", "json", code=10)
        self.assertEqual([json.loads(line)["value"] for line in records.splitlines()], ["third"])
        on_disk("inspect-log", log, "--torn", "2", code=2)

    def test_a_cancel_waits_until_the_new_replica_is_gone(self):
        self.run_cli("topic", "create", "cars", "--assignment", "1")
        for _ in range(20):
            self.run_cli("produce", "cars", "--value", "x" * 100_000)
        self.run_cli("config", "set", "cluster", "moves.bytes_per_second=1kB")
        self.run_cli("partition", "reassign", "cars", "--replicas", "2", "--yes")
        self.assertIn(b"NO LONGER TO", self.run_cli("partition", "reassign", "cars", "--cancel", "--wait=60s").stdout)
        self.assertEqual([each["replicas"] for each in self.json_of("partition", "describe", "cars")["partitions"]],
                         [[1]])

    def test_a_broker_knows_its_own_configuration(self):
        def level():
            settings = self.json_of("config", "get", "broker/2", "limits.calls")["settings"]
            return settings[0]["origin"], settings[0].get("value")
        self.assertEqual(level(), ("default", "50000"))
        self.second.kill()
        self.second.flags.append("--limits.calls=700")
        self.second.start()
        self.assertEqual(level(), ("broker", "700"))
        self.run_cli("config", "set", "broker/2", "limits.calls=800")
        self.assertEqual(level(), ("broker_override", "800"))
        self.run_cli("config", "unset", "broker/2", "limits.calls")
        self.second.kill()
        self.assertEqual(level(), ("unknown", None))

    def test_a_drained_broker_gets_no_new_partitions(self):
        drained = self.json_of("broker", "drain", "2", "--wait")
        self.assertEqual(drained["broker"]["state"], "draining")
        self.run_cli("topic", "create", "vans", "-p", "4", "--replication-factor", "1")
        listed = {b["broker_id"]: b for b in self.json_of("broker", "list")["brokers"]}
        self.assertEqual((listed[1]["leader_count"], listed[2]["leader_count"]), (4, 0))
        self.run_cli("broker", "undrain", "2")
        # The controller finds the uneven spread at its next survey of sizes, which can be now or later.
        findings = self.json_of("cluster", "health")["findings"]
        self.assertEqual([f for f in findings if f["kind"] != "data_skewed"], [])


if __name__ == "__main__":
    brokers.main()
