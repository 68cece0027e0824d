#!/usr/bin/env python3
"""`catamaran dev start --secure`, and the commands for logins, users, ACLs, quotas and contexts against that cluster.

secure_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import json
import os
import pathlib
import pty
import select
import subprocess
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "harness"))
import brokers
import certificates
import namespaces

PASSWORD = "ada's password"


class SecureTest(unittest.TestCase):
    def setUp(self):
        self.root = self.enterContext(brokers.Workspace()).directory
        self.directory = self.root / "dev"
        self.variables = {}

    def environment(self):
        return {**brokers.environment(), "XDG_CONFIG_HOME": str(self.root), **self.variables}

    def attempt(self, *words, stdin=b""):
        return subprocess.run([brokers.CATAMARAN, *words], input=stdin, capture_output=True, env=self.environment(),
                              timeout=2 * brokers.WAIT_SECONDS_MAX, check=False)

    def cli(self, *words, stdin=b"", code=0):
        done = self.attempt(*words, stdin=stdin)
        self.assertEqual(done.returncode, code, f"{words}: {done.stdout}{done.stderr}{brokers.dev_logs(self.root)}")
        return done

    def document(self, *words, code=0):
        return json.loads(self.cli(*words, "-o", "json", code=code).stdout)

    def refusal(self, *words, stdin=b""):
        """Standard error has nothing but the error."""
        return json.loads(self.cli(*words, "-o", "json", stdin=stdin, code=5).stderr)["error"]["reason"]

    def dev(self, *words):
        return self.document("dev", *words, "--data", self.directory)

    def start(self, *words):
        started = self.dev("start", "--detach", "--catamarand", brokers.CATAMARAND, *words)
        self.variables = started["environment"]
        self.addresses = [broker["client_address"] for broker in started["brokers"]]

    def everywhere(self, *words, code=0):
        """Waits until each broker has heard of the last change."""
        for address in self.addresses:
            brokers.wait_for(f"{words}", lambda at=address: self.attempt(*words, "-b", at).returncode == code)

    def test_a_closed_cluster(self):
        self.start("--secure")
        self.addCleanup(self.attempt, "dev", "stop", "--data", self.directory)
        self.check_who_gets_in()
        self.check_permissions()
        self.check_rules_that_would_have_no_effect()
        self.check_a_team_with_a_queue()
        self.check_quotas()
        self.check_prompt()
        self.cli("user", "delete", "ada", "--yes")
        self.everywhere("--context", "ada", "whoami", code=5)
        self.assertEqual(self.document("user", "list"), {"users": []})
        self.check_life_cycle()

    def check_who_gets_in(self):
        self.assertEqual(self.document("whoami")["principal"], "User:admin")
        self.assertTrue(self.document("cluster", "doctor")["healthy"])
        ca = self.directory / "secrets/ca.pem"
        foreign = certificates.Authority(self.root).certificate
        self.assertEqual(self.refusal("whoami", "--tls-ca", foreign), "TLS_FAILED")
        (self.root / "wrong").write_text("not the password")
        self.assertEqual(self.refusal("whoami", "--password-file", self.root / "wrong"), "UNAUTHENTICATED")
        for flag, hint in (("--password-file", b"hint: Check both."), ("--token-file", b"hint: Get a new token")):
            self.assertIn(hint, self.cli("whoami", flag, self.root / "wrong", code=5).stderr)
        self.cli("context", "set", "nobody", "--brokers", self.addresses[0], "--tls-ca", ca)
        self.assertEqual(self.refusal("--context", "nobody", "topic", "list"), "UNAUTHENTICATED")
        self.assertIn(b"--user", self.cli("--context", "nobody", "cluster", "doctor", code=10).stdout)
        self.cli("context", "set", "plain", "--brokers", self.addresses[0])
        plain = self.attempt("--context", "plain", "topic", "list")
        self.assertNotEqual(plain.returncode, 0)
        self.assertIn(b"--tls", plain.stderr)

    def check_permissions(self):
        (self.root / "ada").write_text(PASSWORD + "\n")
        self.cli("user", "create", "ada", "--new-password-file", self.root / "ada", "--group", "ops\u202e")
        self.cli("user", "create", "ada", "--new-password-file", "-", stdin=b"another password", code=4)
        altered = self.document("user", "alter", "ada", "--add-group", "dev", "--remove-group", "ops\u202e")
        self.assertEqual(altered["groups"], ["dev"])
        self.cli("context", "set", "ada", "--brokers", ",".join(self.addresses), "--user", "ada",
                 "--tls-ca", self.directory / "secrets/ca.pem", "--password-file", self.root / "ada")
        ada = ("--context", "ada")
        self.cli("topic", "create", "cars-eu")
        self.assertEqual(self.document("acl", "allow", "ada", "--producer-of", "cars-*")["created"], 1)
        self.everywhere(*ada, "acl", "check", "--producer-of", "cars-eu")
        self.cli(*ada, "produce", "cars-eu", stdin=b"one\n")
        read = ("consume", "cars-eu", "--offset", "start", "--num", "1")
        self.assertEqual(self.refusal("-q", *ada, *read), "PERMISSION_DENIED")
        self.assertEqual(self.refusal("-q", *ada, *read, "--group", "g"), "PERMISSION_DENIED")
        self.assertEqual(self.refusal(*ada, "user", "list"), "PERMISSION_DENIED")

        consumer = ("--consumer-of", "cars-eu", "--group", "g")
        self.cli("acl", "allow", "Group:dev", *consumer)
        self.cli("acl", "deny", "ada", "--producer-of", "cars-eu")
        self.everywhere(*ada, "acl", "check", "--producer-of", "cars-eu", code=10)
        check, = self.document("acl", "check", "ada", "--producer-of", "cars-eu", code=10)["checks"]
        self.assertIn("deny", [acl["effect"] for acl in check["acls"]])
        self.assertIn(b"PERMISSION_DENIED", self.cli(*ada, "produce", "cars-eu", "-o", "json", stdin=b"two\n",
                                                     code=5).stderr)
        self.assertEqual(len(self.document("acl", "list", "--topic", "cars-eu")["acls"]), 3)
        removed = self.document("acl", "remove", "ada", "--yes")["acls"]
        self.assertEqual([(acl["effect"], acl["name"], acl["pattern"]) for acl in removed],
                         [("allow", "cars-", "prefixed")])
        self.assertEqual(self.cli(*ada, *read).stdout, b"one\n")
        self.assertEqual(self.cli(*ada, *read, "--group", "g").stdout, b"one\n")

        writer = ("ada", "--producer-of", "cars-us", "--transactional-id")
        granted = self.document("acl", "allow", *writer, "g.*")["acls"]
        self.assertEqual([(acl["operation"], acl["resource"], acl["name"]) for acl in granted],
                         [("write", "topic", "cars-us"), ("write", "transactional-id", "g.")])
        self.everywhere("acl", "check", *writer, "g.1")
        self.cli("acl", "check", *writer, "h.1", code=10)
        self.assertEqual(len(self.document("acl", "list", "--transactional-id", "g.1")["acls"]), 1)

        (self.root / "token").write_bytes(self.cli(*ada, "token").stdout)
        self.assertEqual(self.document("whoami", "--token-file", self.root / "token")["principal"], "User:ada")

    def check_a_team_with_a_queue(self):
        ada = ("--context", "ada")
        self.cli("topic", "create", "shop.orders")
        self.assertIn(b"to write to topic", self.cli(*ada, "produce", "shop.orders", stdin=b"one\n", code=5).stderr)
        rights = ("--consumer-of", "shop.*", "--queue", "shop.*")
        self.cli("acl", "allow", "ada", *rights)
        self.everywhere(*ada, "acl", "check", "--consumer-of", "dlq.shop.mails")
        self.cli(*ada, "queue", "create", "shop.mails", "--topic", "shop.orders")
        self.everywhere(*ada, "consume", "dlq.shop.mails", "--offset", "start:end")
        budgets = self.document("quota", "usage", "--for-user", "ada")["budgets"]
        self.assertEqual([(each["used"], each["limit"]) for each in budgets if each["kind"] == "queues"], [(1, 5000)])
        self.cli(*ada, "queue", "delete", "shop.mails", "--yes")

    def check_rules_that_would_have_no_effect(self):
        for principal, topic in (("ada", "cars,secret"), ("ada", "c*rs"), ("user:ada", "cars"), ("ad*", "cars")):
            self.cli("acl", "deny", principal, "--producer-of", topic, code=2)
        self.assertIn(b'no user "aad"', self.cli("acl", "deny", "aad", "--producer-of", "cars").stderr)
        self.assertNotIn(b"no user", self.cli("acl", "deny", "ada", "--producer-of", "cars").stderr)
        refused = self.attempt("user", "create", "admin", "--new-password-file", self.root / "ada")
        self.assertIn(b"admin_password_file", refused.stderr)

    def check_quotas(self):
        self.cli("quota", "set", "--for-user", "ada", "producer_byte_rate=1MB", "request_percentage=50")
        self.cli("quota", "set", "--for-client", "*", "consumer_byte_rate=2MiB")
        self.cli("quota", "unset", "--for-user", "ada", "request_percentage")
        quotas = self.document("quota", "list")["quotas"]
        self.assertCountEqual([{key: value for key, value in quota.items() if value is not None} for quota in quotas],
                              [{"user": "ada", "producer_byte_rate": 1e6},
                               {"client_id": "", "consumer_byte_rate": 2 << 20}])

    def check_prompt(self):
        self.cli("whoami", "--user", "ada", code=2)
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)
        with subprocess.Popen([brokers.CATAMARAN, "whoami", "--user", "ada", "-o", "name"], env=self.environment(),
                              stdin=theirs, stderr=theirs, stdout=subprocess.PIPE, start_new_session=True) as asking:
            self.assertTrue(select.select([ours], [], [], brokers.WAIT_SECONDS_MAX)[0])
            os.write(ours, PASSWORD.encode() + b"\n")
            self.assertEqual(asking.communicate(timeout=brokers.WAIT_SECONDS_MAX)[0], b"User:ada\n")
        self.assertEqual(os.read(ours, 1000).strip(), b"Password of ada:")

    def check_life_cycle(self):
        files = [*self.directory.glob("secrets/*"), *self.directory.glob("clients/*")]
        self.assertEqual([path.stat().st_mode & 0o777 for path in files], [0o600] * 8)
        before = [path.read_text() for path in files]
        self.dev("kill", "2")
        self.dev("restart", "2", "--catamarand", brokers.CATAMARAND)
        self.dev("stop")
        self.start()
        self.assertEqual([path.read_text() for path in files], before)
        self.assertTrue(self.dev("status")["secure"])
        kcat = subprocess.run(["kcat", "-F", self.directory / "clients/kcat.conf", "-C", "-t", "cars-eu", "-e"],
                              capture_output=True, timeout=2 * brokers.WAIT_SECONDS_MAX, check=False)
        self.assertEqual(kcat.stdout, b"one\n", kcat.stderr)
        self.cli("context", "delete", "plain")
        self.cli("context", "use", "ada")
        listed = self.document("context", "list")["contexts"]
        self.assertEqual({each["name"]: each["current"] for each in listed},
                         {"ada": True, "dev": False, "nobody": False})
        self.dev("stop")
        self.dev("reset", "--yes")
        self.assertFalse(self.directory.exists())


if __name__ == "__main__":
    namespaces.need_tools("kcat", "openssl")
    namespaces.isolate()
    brokers.main()
