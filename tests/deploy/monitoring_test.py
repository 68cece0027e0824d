#!/usr/bin/env python3
"""Metrics, alerts and dashboards, held against three real brokers and a real Prometheus.

  monitoring_test.py --catamaran PATH --catamarand PATH [unittest arguments]

Needs Debian's package prometheus.
"""

import json
import pathlib
import re
import subprocess
import sys
import unittest
import urllib.parse
import urllib.request

import yaml

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import brokers

ROOT = pathlib.Path(__file__).resolve().parents[2]
RULES = ROOT / "deploy/prometheus/catamaran.rules.yml"
RULE_TESTS = ROOT / "tests/deploy/alerts_test.yml"
RUNBOOKS = ROOT / "docs/troubleshoot/alerts.md"
DASHBOARDS = sorted((ROOT / "deploy/grafana").glob("*.json"))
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
        cls.cluster = cls.enterClassContext(brokers.Cluster(3, kafka=True))
        cls.root = cls.cluster.directory
        cls.https = [each.http for each in cls.cluster.brokers]
        cls.cluster.run("topic", "create", "seen", "-p", "3", "-r", "3")
        cls.cluster.run("produce", "seen", "--value", "x")
        cls.cluster.wait_until_healthy()
        # Of all brokers: some things are told by a leader only.
        cls.scraped = [get(address, path) for address in cls.https for path in ("/metrics", "/metrics/detail")]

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
        brokers.wait_for("three replicas of three partitions, and copies don't count",
                         lambda: counts() == [0] * 8 + [1])

    def test_prometheus_tells_of_a_dead_broker(self):
        address = f"127.0.0.1:{self.enterContext(brokers.reserved_port())}"
        # The configuration that we ship, faster, and with this cluster's addresses.
        config = yaml.safe_load((ROOT / "deploy/prometheus/prometheus.yml").read_text())
        config["global"] = {"scrape_interval": "1s", "evaluation_interval": "1s"}
        config["rule_files"] = [str(RULES)]
        for job in config["scrape_configs"]:
            job["static_configs"] = [{"targets": self.https}]
            job.pop("scrape_interval", None)
        (self.root / "prometheus.yml").write_text(yaml.safe_dump(config))
        with open(self.root / "prometheus.log", "wb") as log:
            prometheus = subprocess.Popen(brokers.tied(
                ["prometheus", f"--config.file={self.root}/prometheus.yml", f"--storage.tsdb.path={self.root}/tsdb",
                 f"--web.listen-address={address}"]), stdout=log, stderr=log)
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

        brokers.wait_for("three brokers are scraped", lambda: value_of('sum(up{job="catamaran"})') == 3)
        for place, expression in expressions():
            self.assertIsNotNone(ask("/api/v1/query", query=expression), place)
        # How full and how busy this machine is doesn't matter here. One slow moment keeps these pending for minutes.
        of_the_machine = {"CatamaranStorageLow", "CatamaranStorageFillsSoon", "CatamaranSyncSlow",
                          "CatamaranProduceSlow", "CatamaranRequestsFail"}
        brokers.wait_for(lambda: f"the end of the alerts {active()}",
                         lambda: {name for name, _ in active()} <= of_the_machine)
        victim = self.cluster.brokers[2]
        victim.kill()
        wanted = {("CatamaranBrokerDown", victim.http), ("CatamaranPartitionUnderReplicated", None),
                  ("CatamaranBrokerFenced", None)}
        brokers.wait_for("the alerts are pending or firing", lambda: wanted <= active())
        self.assertNotIn("CatamaranPartitionLeaderless", {name for name, _ in active()}, "others have taken over")


if __name__ == "__main__":
    brokers.main()
