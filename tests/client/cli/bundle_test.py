#!/usr/bin/env python3
"""`catamaran cluster bundle`: what the archive has, and what it must never have.

bundle_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import base64
import json
import pathlib
import subprocess
import sys
import tarfile
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "harness"))
import brokers

PASSWORD = "a-password-of-ada"
RECORD = {"key": "key-of-a-record", "value": "value-of-a-record", "headers": {"name-of-a-header": "value-of-a-header"}}
COMMIT_METADATA = "metadata-of-a-commit"


class Bundle(unittest.TestCase):
    def setUp(self):
        self.root = self.enterContext(brokers.Workspace()).directory
        self.variables = {}

    def cli(self, *words, stdin=b"", code=0):
        done = subprocess.run([brokers.CATAMARAN, *words], input=stdin, capture_output=True, check=False, cwd=self.root,
                              env={**brokers.environment(), "XDG_CONFIG_HOME": str(self.root), **self.variables},
                              timeout=2 * brokers.WAIT_SECONDS_MAX)
        self.assertEqual(done.returncode, code, f"{words}: {done.stdout}{done.stderr}{brokers.dev_logs(self.root)}")
        return done.stdout

    def bundle(self, *words, code=0):
        """The files by their names in the archive's folder."""
        path = self.root / json.loads(self.cli("cluster", "bundle", "-o", "json", *words, code=code))["file"]
        self.assertEqual(path.stat().st_mode & 0o777, 0o600)
        with tarfile.open(path) as archive:
            return {file.name.split("/", 1)[1]: archive.extractfile(file).read().decode() for file in archive}

    def test_a_secure_cluster_gives_neither_secrets_nor_records(self):
        dev = self.root / "dev"
        self.variables = {"CATAMARAN_SECURITY_METRICS_LOGIN": "true"}
        started = self.cli("dev", "start", "--secure", "-n", "1", "--detach", "--base-port", "0", "-o", "json",
                           "--data", dev, "--catamarand", brokers.CATAMARAND)
        self.variables = json.loads(started)["environment"]
        self.addCleanup(self.cli, "dev", "stop", "--data", dev)
        self.cli("user", "create", "ada", "--new-password-file", "-", stdin=PASSWORD.encode())
        self.cli("topic", "create", "cars", "-c", "retention.ms=12345678")
        self.cli("produce", "cars", "--json", stdin=json.dumps(RECORD).encode())
        self.cli("queue", "create", "jobs", "--topic", "cars")
        self.cli("queue", "receive", "jobs", "-n", "1", "--reject-on", "1", "--exec", "false")
        self.cli("consume", "dlq.jobs", "--offset", "start", "-n", "1")
        offsets = [{"group": "billing", "topic": "cars", "partition": 0, "offset": 1, "metadata": COMMIT_METADATA}]
        self.cli("cluster", "apply", "-", "--yes", "--offsets", stdin=json.dumps({"offsets": offsets}).encode())
        self.assertIn(COMMIT_METADATA.encode(), self.cli("group", "describe", "billing", "-o", "json"))
        self.cli("cluster", "export", "--only", "users", "--password-hashes", "--file", "users.json", "-o", "json")
        token = self.cli("token").decode().strip()

        hashes = json.loads((self.root / "users.json").read_text())["users"]["ada"]["password_hashes"]
        hashes = [text for one in hashes for name, text in one.items() if name not in ("mechanism", "iterations")]
        secrets = [PASSWORD, token, COMMIT_METADATA, RECORD["key"], RECORD["value"], *RECORD["headers"],
                   *RECORD["headers"].values(), *hashes]
        for file in (dev / "secrets").iterdir():
            secrets += [line for line in file.read_text().splitlines() if len(line) >= 16]
        secrets += [form for raw in map(str.encode, secrets) for form in (base64.b64encode(raw).decode(), raw.hex())]

        by_password = self.bundle()
        self.variables["CATAMARAN_TOKEN"] = token
        for files in by_password, self.bundle("--file", "token.tar.gz"):
            self.assertEqual([(name, one) for name, text in files.items() for one in secrets if one in text], [])
            manifest = json.loads(files.pop("manifest.json"))
            self.assertEqual(({part["file"] for part in manifest["parts"]}, manifest["missing"]), (set(files), []))
            for name, text in {"version.json": "version", "health.json": "status", "doctor.json": "checks",
                               "cluster.json": "feature_level", "quorum.json": "members", "topics.json": "cars",
                               "settings/cluster.json": "topic.retention.ms", "settings/broker-1.json": "log.level",
                               "export.json": "retention.ms", "group-details.json": "billing", "queues.json": "jobs",
                               "metrics/broker-1.txt": "# TYPE catamaran_"}.items():
                self.assertIn(text, files[name], name)

    def test_without_a_broker_it_has_the_doctors_findings(self):
        with brokers.reserved_port() as port:
            files = self.bundle("--brokers", f"127.0.0.1:{port}", code=8)
        self.assertFalse(json.loads(files["doctor.json"])["healthy"])
        self.assertIn("No broker can be reached", json.loads(files["manifest.json"])["missing"][0]["why"])

    def test_only_a_regular_file_is_replaced(self):
        self.cli("cluster", "bundle", "--file", self.root, code=2)


if __name__ == "__main__":
    brokers.main()
