#!/usr/bin/env python3
"""`catamaran dev ...` and `catamaran cluster doctor` with real brokers, in namespaces and a directory of their own.

  dev_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import concurrent.futures
import json
import os
import pathlib
import signal
import socket
import subprocess
import sys
import unittest
import urllib.request

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "harness"))
import brokers
import namespaces

NO_BROKER = "127.0.0.1:1"


def has_ended(pid):
    """True for a zombie, too."""
    try:
        stat = pathlib.Path(f"/proc/{pid}/stat").read_text(encoding="ascii", errors="replace")
    except OSError:
        return True
    return stat.rsplit(")", 1)[1].split()[0] in "ZX"


class DevTest(unittest.TestCase):

    def setUp(self):
        self.root = self.enterContext(brokers.Workspace()).directory
        self.directory = self.root / "dev"
        self.brokers = NO_BROKER
        self.foreground = []

    def tearDown(self):
        for process in self.foreground:
            process.kill()
            process.communicate()
        for pid in self.remembered_pids():
            if not has_ended(pid):
                os.kill(pid, signal.SIGKILL)
                brokers.wait_for(f"the end of {pid}", lambda pid=pid: has_ended(pid))

    def remembered_pids(self):
        try:
            cluster = json.loads((self.directory / "cluster.json").read_text())
        except OSError:
            return []
        return [broker["process"]["pid"] for broker in cluster["brokers"] if broker["process"]["pid"] > 0]

    def run_cli(self, *words, stdin=b"", code=0):
        result = brokers.run(self.brokers, *words, stdin=stdin)
        self.assertEqual(result.returncode, code, f"{words}: {result.stdout.decode()}{result.stderr.decode()}"
                         + brokers.dev_logs(self.root))
        return result

    def dev(self, *words, code=0):
        return self.run_cli("dev", *words, "--data", str(self.directory), code=code)

    def start(self, *words):
        """Starts in the background of the machine; the document that it prints."""
        document = json.loads(self.dev("start", "--detach", "--catamarand", brokers.CATAMARAND, "-o", "json",
                                       *words).stdout)
        self.brokers = document["environment"]["CATAMARAN_BROKERS"]
        return document

    def start_in_foreground(self):
        """Starts one broker; (the process, the broker's pid) when it is ready."""
        process = subprocess.Popen(
            [brokers.CATAMARAN, "dev", "start", "-n", "1", "--base-port", "0", "--data", str(self.directory),
             "--catamarand", brokers.CATAMARAND],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
            env=brokers.environment(NO_BROKER))
        self.foreground.append(process)
        lines = []
        while not lines or not lines[-1].startswith(b"export "):
            lines.append(process.stdout.readline())
            self.assertNotEqual(lines[-1], b"", "it ended before it was ready")
        return process, self.remembered_pids()[0]

    def end_of(self, process):
        """(exit code, standard error)."""
        _, error = process.communicate(timeout=brokers.WAIT_SECONDS_MAX)
        return process.returncode, error.decode()

    def checks(self, *words, code=0):
        """The doctor's findings: (check, subject) -> level."""
        document = json.loads(self.run_cli("cluster", "doctor", "-o", "json", *words, code=code).stdout)
        self.assertEqual(document["healthy"], code == 0)
        return {(check["check"], check["subject"]): check["level"] for check in document["checks"]}


class ThreeBrokersTest(DevTest):

    def test_a_clean_stop_logs_no_warning(self):
        self.start("-n", "3", "--base-port", "0")
        self.dev("stop")
        for node in (1, 2, 3):
            log = (self.directory / f"broker-{node}/log").read_text()
            self.assertRegex(log, "info .*broker_stopped")
            self.assertNotRegex(log, "warning .*stop_not_recorded")

    def test_a_cluster_to_develop_with(self):
        started = self.start("-n", "3", "--base-port", "0")
        self.assertEqual([broker["state"] for broker in started["brokers"]], ["ready"] * 3)
        self.assertEqual(json.loads(self.dev("status", "-o", "json").stdout), started)
        self.assertIn(b"export CATAMARAN_BROKERS=" + self.brokers.encode(), self.dev("status").stdout)
        again = self.dev("start", "-o", "json", code=4)
        self.assertEqual(brokers.error_of(again)["reason"], "ALREADY_RUNNING")
        self.dev("reset", "--yes", code=4)

        self.run_cli("topic", "create", "cars")
        self.run_cli("produce", "cars", stdin=b"one record\n")
        self.assertEqual(self.run_cli("consume", "cars", "--offset", "start:end").stdout, b"one record\n")

        checks = self.checks("--data", str(self.directory))
        self.assertNotIn("failure", checks.values())
        self.assertEqual(checks["replication", ""], "ok")
        for check in ("identity", "version", "grpc-version", "broker-state", "quorum-leader", "quorum-voters",
                      "partitions"):
            self.assertEqual(checks[check, ""], "ok", check)
        for check in ("reachable", "advertised-name"):
            self.assertEqual([checks[check, f"broker {id}"] for id in (1, 2, 3)], ["ok"] * 3, check)
        self.assertIn(checks["disk-sync", str(self.directory)], ("ok", "warning"), "a busy disk is slow")

        os.kill(started["brokers"][1]["pid"], signal.SIGKILL)
        brokers.wait_for("the end of broker 2", lambda: has_ended(started["brokers"][1]["pid"]))
        states = json.loads(self.dev("status", "-o", "json", code=10).stdout)["brokers"]
        self.assertEqual([states[1]["state"], states[2]["state"]], ["ended", "ready"])
        checks = self.checks(code=10)
        self.assertEqual(checks["reachable", "broker 2"], "failure")
        self.assertEqual(checks["reachable", "broker 3"], "ok")
        self.assertEqual(checks["quorum-voters", ""], "failure")
        self.assertEqual(checks["quorum-leader", ""], "ok")

        stopped = json.loads(self.dev("stop", "-o", "json").stdout)["brokers"]
        self.assertEqual([broker["outcome"] for broker in stopped], ["stopped", "not_running", "stopped"])
        for broker in started["brokers"]:
            self.assertTrue(has_ended(broker["pid"]))
        self.assertEqual(set(self.checks(code=10).values()), {"failure"})

        restarted = self.start()
        for before, after in zip(started["brokers"], restarted["brokers"]):
            self.assertEqual(before["client_address"], after["client_address"])
            self.assertEqual(before["kafka_address"], after["kafka_address"])
        self.assertEqual(self.run_cli("consume", "cars", "--offset", "start:end").stdout, b"one record\n")
        self.assertIn(b"Stopped broker 3.", self.dev("stop").stdout)
        self.assertIn(b"No broker is running", self.dev("stop").stdout)
        self.dev("start", "-n", "2", "--catamarand", brokers.CATAMARAND, code=4)


class OneBrokerTest(DevTest):

    def test_a_detached_broker_is_killed_and_restarted(self):
        self.start("-n", "1", "--base-port", "0")
        self.run_cli("topic", "create", "cars")
        self.run_cli("produce", "cars", stdin=b"kept\n")
        self.dev("kill", "2", code=3)
        self.dev("kill", "1")
        self.dev("status", code=10)
        for _ in ("after the kill", "while it runs"):
            before = self.remembered_pids()[0]
            self.dev("restart", "1", "--catamarand", brokers.CATAMARAND)
            self.assertTrue(has_ended(before))
            self.assertEqual(self.run_cli("consume", "cars", "-n", "1").stdout, b"kept\n")
        self.dev("reset", "--yes", code=4)  # the new process has the lock
        self.dev("stop")
        self.dev("restart", "1", code=4)

    def test_hints_quote_a_folder_with_a_space(self):
        self.directory = self.root / "my dev"
        quoted = f"--data '{self.directory}'".encode()
        start = ("start", "--detach", "--catamarand", brokers.CATAMARAND, "-n", "1", "--base-port", "0")
        self.assertIn(b"dev stop " + quoted, self.dev(*start).stderr)
        self.assertIn(b"dev stop " + quoted, self.dev(*start, code=4).stderr)
        self.assertIn(b"dev restart 1 " + quoted, self.dev("kill", "1").stderr)

    def test_a_restarted_broker_ends_with_the_foreground(self):
        process, before = self.start_in_foreground()
        self.dev("restart", "1")
        after = self.remembered_pids()[0]
        self.assertNotEqual(after, before)
        process.kill()
        brokers.wait_for("the broker's end", lambda: has_ended(after))

    def test_stops_on_ctrl_c(self):
        process, pid = self.start_in_foreground()
        process.send_signal(signal.SIGINT)
        code, error = self.end_of(process)
        self.assertEqual(code, 130)
        self.assertIn("Stopped 1 broker.", error)
        self.assertTrue(has_ended(pid))
        log = (self.directory / "broker-1/log").read_text()
        self.assertIn("broker_stopped", log)

        self.dev("reset", code=2)
        self.assertIn(b"Would delete", self.dev("reset", "--dry-run").stdout)
        self.dev("reset", "--yes")
        self.assertFalse(self.directory.exists())
        self.dev("status", code=3)
        self.dev("stop", code=3)
        self.dev("reset", "--yes", code=3)

    def test_is_stopped_from_another_terminal(self):
        process, pid = self.start_in_foreground()
        self.assertTrue(json.loads(self.dev("status", "-o", "json").stdout)["foreground"])
        self.assertIn(b"Stopped broker 1.", self.dev("stop").stdout)
        self.assertTrue(has_ended(pid))
        self.assertEqual(self.end_of(process)[0], 130)

    def test_tells_of_a_broker_that_ends(self):
        process, pid = self.start_in_foreground()
        os.kill(pid, signal.SIGKILL)
        code, error = self.end_of(process)
        self.assertEqual(code, 1)
        self.assertIn("Broker 1 was killed by signal 9. The last lines of its log, ", error)
        self.assertIn("broker_started", error)
        self.assertIn("No broker is running anymore", error)

    def test_no_broker_survives_the_foreground(self):
        process, pid = self.start_in_foreground()
        process.kill()
        process.wait(timeout=brokers.WAIT_SECONDS_MAX)
        brokers.wait_for("the broker's end", lambda: has_ended(pid))
        self.assertEqual(json.loads(self.dev("status", "-o", "json", code=10).stdout)["brokers"][0]["state"], "ended")
        self.start()  # what the killed one left behind hinders nobody
        self.dev("stop")

    def test_two_clusters_that_start_at_once_get_their_own_kafka_ports(self):
        def start(directory, *words):
            result = self.run_cli("dev", "start", "-n", "1", "--detach", "--data", str(directory), "--catamarand",
                                  brokers.CATAMARAND, "-o", "json", *words)
            return int(json.loads(result.stdout)["brokers"][0]["kafka_address"].rsplit(":", 1)[1])

        directories = [self.directory, self.root / "other"]
        try:
            for directory in directories:  # as an older version has left them
                start(directory, "--base-port", "0")
                self.run_cli("dev", "stop", "--data", str(directory))
                cluster = json.loads((directory / "cluster.json").read_text())
                del cluster["brokers"][0]["kafka_port"]
                (directory / "cluster.json").write_text(json.dumps(cluster))
            with concurrent.futures.ThreadPoolExecutor(2) as pool:
                ports = list(pool.map(start, directories))
            self.assertNotEqual(*ports)
            for port in ports:
                self.assertIn(port, range(9092, 9192))
                socket.create_connection(("127.0.0.1", port)).close()
        finally:
            brokers.run(NO_BROKER, "dev", "stop", "--data", str(directories[1]))

    def test_the_schema_registry_has_its_usual_port_if_that_is_free(self):
        def addresses(*words):
            started = self.start(*words)["brokers"]
            urls = ",".join(f"http://{broker['schemas_address']}" for broker in started)
            self.assertIn(f"Schema registry: {urls}\n".encode(), self.dev("status").stdout)
            for broker in started:
                with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                        f"http://{broker['schemas_address']}/subjects") as answer:
                    self.assertEqual(json.load(answer), [])
            self.dev("stop")
            return [broker["schemas_address"] for broker in started]

        self.assertEqual(addresses("-n", "1"), ["127.0.0.1:8081"])
        with socket.create_server(("127.0.0.1", 8081)):
            self.assertEqual(addresses("-n", "2"), ["127.0.0.1:8082", "127.0.0.1:8083"])

    def test_a_base_port_moves_all_ports(self):
        def ports(*words):
            started = self.start(*words)["brokers"]
            self.dev("stop")
            return [[int(broker[f"{name}_address"].rsplit(":", 1)[1]) for name in ("console", "kafka", "schemas")]
                    for broker in started]

        self.assertEqual(ports("-n", "1"), [[7404, 9092, 8081]])
        self.assertEqual(ports("--base-port", "9000"), [[9004, 9005, 9006]])
        self.assertEqual(ports("-n", "2"), [[9004, 9005, 9006], [9014, 9015, 9016]])

    def test_the_tier_folder_is_remembered(self):
        bucket, moved = self.root / "new/my bucket", self.root / "moved"
        self.start("-n", "1", "--tier", os.path.relpath(bucket))
        self.dev("restart", "1", "--catamarand", brokers.CATAMARAND)
        self.run_cli("tier", "check")
        self.dev("stop")
        self.assertEqual(self.start()["tier"], str(bucket))
        self.run_cli("topic", "create", "cars", "-p", "1", "-c", "remote.storage.enable=true")
        self.run_cli("produce", "cars", "--value", "a")
        brokers.wait_for("an upload", lambda: list(bucket.glob("*/*/0/*")))
        self.dev("stop")
        refused = self.dev("start", "--tier", str(moved), "--catamarand", brokers.CATAMARAND, "-o", "json", code=4)
        self.assertEqual(brokers.error_of(refused)["reason"], "OTHER_TIER_FOLDER")
        bucket.rename(moved)
        self.dev("start", "--tier", str(self.directory / "bucket"), "--catamarand", brokers.CATAMARAND, code=2)
        self.start("--tier", str(moved), "--secure")
        self.dev("stop")
        self.assertIn(f"objects stay in {moved}", self.dev("reset", "--yes").stderr.decode())
        self.assertEqual(len(list(moved.glob("*/marker/*"))), 1)

    def test_refusals(self):
        with socket.socket() as taken:
            taken.bind(("127.0.0.1", 0))
            taken.listen()
            port = taken.getsockname()[1]
            refused = self.dev("start", "-n", "1", "--base-port", str(min(port, 65445)), "--catamarand",
                               brokers.CATAMARAND, "-o", "json", code=4)
            error = brokers.error_of(refused)
            self.assertEqual(error["reason"], "PORT_TAKEN")
            self.assertIn(f"Port {port}, which broker 1 needs for clients, is used by python3", error["message"])
            checks = self.checks("--preflight", "--port", str(port), code=10)
            self.assertEqual(checks["port", f"port {port}"], "failure")
        self.assertEqual(self.remembered_pids(), [])
        absent = self.dev("start", "--catamarand", str(self.root / "absent"), "-o", "json", code=3)
        self.assertEqual(brokers.error_of(absent)["reason"], "CATAMARAND_NOT_FOUND")
        broken = self.dev("start", "--base-port", "0", "--catamarand", "/bin/false", "-o", "json", code=1)
        self.assertIn("exited with code 1 before it was ready", brokers.error_of(broken)["message"])
        (self.root / "full").mkdir()
        (self.root / "full/notes").write_text("mine")
        self.run_cli("dev", "start", "--data", str(self.root / "full"), code=4)


if __name__ == "__main__":
    namespaces.isolate()
    brokers.main()
