#!/usr/bin/env python3
"""Metrics, alerts and dashboards, held against three real brokers and a real Prometheus.

  monitoring_test.py --catamaran PATH --catamarand PATH [unittest arguments]

Needs Debian's package prometheus: without it the test says so and ends with 77.
"""

import argparse
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import urllib.parse
import urllib.request

import yaml

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/client/cli"))
import harness  # noqa: E402

RULES = ROOT / "deploy/prometheus/catamaran.rules.yml"
RULE_TESTS = ROOT / "tests/deploy/alerts_test.yml"
RUNBOOKS = ROOT / "docs/operations/alerts.md"
DASHBOARDS = sorted((ROOT / "deploy/grafana").glob("*.json"))
SKIPPED = 77
WAIT_SECONDS_MAX = 60
NO_BROKER = "127.0.0.1:1"
# Stands for what a dashboard's reader chooses, and for the step of the picture.
CHOSEN = {"$job": "catamaran", "$instance": ".*", "$topic": ".*", "$__rate_interval": "1m"}


def get(address, path, **query):
    url = f"http://{address}{path}" + (f"?{urllib.parse.urlencode(query)}" if query else "")
    with urllib.request.urlopen(url, timeout=10) as answer:
        return answer.read().decode()


def alerts():
    return [rule for group in yaml.safe_load(RULES.read_text())["groups"] for rule in group["rules"] if "alert" in rule]


def expressions():
    """Every query that an operator gets from us, with its place."""
    for group in yaml.safe_load(RULES.read_text())["groups"]:
        for rule in group["rules"]:
            yield rule.get("alert", rule.get("record")), rule["expr"]
    for path in DASHBOARDS:
        for panel in json.loads(path.read_text())["panels"]:
            for target in panel.get("targets", []):
                expression = target["expr"]
                for name, value in CHOSEN.items():
                    expression = expression.replace(name, value)
                yield f"{path.name}: {panel['title']}", expression


def metrics_of(expression):
    """Names of metrics; not those of recording rules, which have colons."""
    return {re.sub(r"_(bucket|sum|count)$", "", name)
            for name in re.findall(r"(?<![:\w])catamaran_\w+(?![:\w])", expression)}


class RulesTest(unittest.TestCase):
    """Without brokers."""

    def promtool(self, *words):
        done = subprocess.run(["promtool", *words], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_rules(self):
        self.promtool("check", "rules", str(RULES))
        self.promtool("check", "config", "--syntax-only", str(ROOT / "deploy/prometheus/prometheus.yml"))
        self.promtool("test", "rules", str(RULE_TESTS))

    def test_every_alert_has_a_test_and_a_runbook(self):
        names = [alert["alert"] for alert in alerts()]
        cases = {case["name"] for case in yaml.safe_load(RULE_TESTS.read_text())["tests"]}
        runbooks = re.findall(r"^## (Catamaran\w+)$", RUNBOOKS.read_text(), re.MULTILINE)
        self.assertEqual(set(names) - cases, set())
        self.assertEqual(runbooks, names, "in the same order, none too many")
        for alert in alerts():
            self.assertTrue(alert["annotations"]["runbook_url"].endswith(f"alerts.md#{alert['alert'].lower()}"))

    def test_only_counters_have_rates(self):
        # A gauge that falls would be taken for a counter that began anew.
        for place, expression in expressions():
            for metric in re.findall(r"(?:rate|increase)\((catamaran_\w+)", expression):
                self.assertRegex(metric, r"_(total|bucket|sum|count)$", place)

    def test_dashboards_are_what_their_source_says(self):
        done = subprocess.run([sys.executable, str(ROOT / "deploy/grafana/dashboards.py"), "--check"],
                              capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout)


class LiveTest(unittest.TestCase):

    @classmethod
    def setUpClass(cls):
        cls.root = pathlib.Path(tempfile.mkdtemp(prefix="catamaran-monitoring."))
        cls.addClassCleanup(shutil.rmtree, cls.root, ignore_errors=True)
        cls.addClassCleanup(harness.run, "", "dev", "stop", "--data", str(cls.root / "dev"))
        started = harness.run(NO_BROKER, "dev", "start", "--data", str(cls.root / "dev"), "--detach",
                              "--base-port", "0", "--catamarand", harness.CATAMARAND, "-o", "json")
        if started.returncode != 0:
            raise AssertionError(started.stderr.decode())
        cls.brokers = json.loads(started.stdout)["brokers"]
        cls.https = [each["http_address"] for each in cls.brokers]
        cls.clients = ",".join(each["client_address"] for each in cls.brokers)
        for words in (["topic", "create", "seen", "-p", "3", "-r", "3"], ["produce", "seen", "--value", "x"],
                      ["cluster", "health", "--exit-when-healthy=60s"]):
            done = harness.run(cls.clients, *words)
            if done.returncode != 0:
                raise AssertionError(f"{words}: {done.stdout.decode()}{done.stderr.decode()}")
        # Of all brokers: some things are told by a leader only.
        cls.scraped = [get(address, path) for address in cls.https for path in ("/metrics", "/metrics/detail")]

    def until(self, what, condition):
        deadline = time.monotonic() + WAIT_SECONDS_MAX
        pause = threading.Event()
        while not condition():
            self.assertLess(time.monotonic(), deadline, what)
            pause.wait(0.2)

    def test_names_and_helps_are_as_they_should_be(self):
        for text in self.scraped:
            checked = subprocess.run(["promtool", "check", "metrics"], input=text, capture_output=True, text=True,
                                     check=False)
            self.assertEqual((checked.returncode, checked.stdout + checked.stderr), (0, ""))

    def test_what_rules_and_dashboards_name_is_there(self):
        told = set()
        for text in self.scraped:
            # Also of what there is none of, such as groups.
            told |= set(re.findall(r"^# TYPE (catamaran_\w+) ", text, re.MULTILINE))
        for place, expression in expressions():
            self.assertEqual(metrics_of(expression) - told, set(), place)

    def test_a_record_counts_where_it_was_produced(self):
        def counts():
            told = "\n".join(get(address, "/metrics/detail") for address in self.https)
            return sorted(map(int, re.findall(
                r'^catamaran_partition_produced_records_total\{topic="seen".*\} (\d+)$', told, re.MULTILINE)))
        self.until("three replicas of three partitions, and copies don't count", lambda: counts() == [0] * 8 + [1])

    def test_prometheus_tells_of_a_dead_broker(self):
        with socket.create_server(("127.0.0.1", 0)) as free:
            address = "127.0.0.1:%d" % free.getsockname()[1]
        # The configuration that we ship, faster, and with this cluster's addresses.
        config = yaml.safe_load((ROOT / "deploy/prometheus/prometheus.yml").read_text())
        config["global"] = {"scrape_interval": "1s", "evaluation_interval": "1s"}
        config["rule_files"] = [str(RULES)]
        for job in config["scrape_configs"]:
            job["static_configs"] = [{"targets": self.https}]
            job.pop("scrape_interval", None)
        (self.root / "prometheus.yml").write_text(yaml.safe_dump(config))
        with open(self.root / "prometheus.log", "wb") as log:
            prometheus = subprocess.Popen(
                ["prometheus", f"--config.file={self.root}/prometheus.yml", f"--storage.tsdb.path={self.root}/tsdb",
                 f"--web.listen-address={address}"], stdout=log, stderr=log)
        self.addCleanup(prometheus.wait)
        self.addCleanup(prometheus.terminate)

        def ask(path, **query):
            try:
                return json.loads(get(address, path, **query))["data"]
            except OSError:
                return None

        def value_of(expression):
            answer = ask("/api/v1/query", query=expression)
            return float(answer["result"][0]["value"][1]) if answer and answer["result"] else None

        def active():
            return {(alert["labels"]["alertname"], alert["labels"].get("instance"))
                    for alert in ask("/api/v1/alerts")["alerts"]}

        self.until("three brokers are scraped", lambda: value_of('sum(up{job="catamaran"})') == 3)
        for place, expression in expressions():
            self.assertIsNotNone(ask("/api/v1/query", query=expression), place)
        # How full this machine's disk is is no matter here.
        self.until("all is well", lambda: {name for name, _ in active()} <= {"CatamaranStorageLow"})
        victim = self.brokers[2]
        os.kill(victim["pid"], signal.SIGKILL)
        wanted = {("CatamaranBrokerDown", victim["http_address"]), ("CatamaranPartitionUnderReplicated", None),
                  ("CatamaranBrokerFenced", None)}
        self.until("the alerts are pending or firing", lambda: wanted <= active())
        self.assertNotIn("CatamaranPartitionLeaderless", {name for name, _ in active()}, "others have taken over")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--catamaran", required=True)
    parser.add_argument("--catamarand", required=True)
    options, rest = parser.parse_known_args()
    if shutil.which("prometheus") is None or shutil.which("promtool") is None:
        print("SKIPPED: alerts and dashboards weren't checked: there is no prometheus")
        return SKIPPED
    harness.CATAMARAN, harness.CATAMARAND = options.catamaran, options.catamarand
    unittest.main(argv=[sys.argv[0], *rest])
    return 0


if __name__ == "__main__":
    sys.exit(main())
