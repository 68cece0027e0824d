#!/usr/bin/env python3
"""The object store's contract and `catamaran tier check`, with real brokers and real stores.

  buckets_test.py --catamaran PATH --catamarand PATH [unittest arguments]

All suites but WithoutAServer need fetch.sh, and the program tier_test in the same build tree.
"""

import concurrent.futures
import json
import os
import pathlib
import socket
import subprocess
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import brokers
import namespaces
import stores

PASSED = (None, "")


class Case(unittest.TestCase):
    def check(self, broker):
        """The failed step and the provider's code of each broker."""
        done = brokers.run(broker.client, "tier", "check", "-o", "json")
        self.assertNotIn(stores.SECRET, done.stdout.decode() + broker.log())
        self.checks = json.loads(done.stdout)["brokers"]
        failed = [check for check in self.checks if check["failed_step"]]
        self.assertEqual(done.returncode, 10 if failed else 0)
        self.assertTrue(all(check["problem"] and check["advice"] for check in failed), failed)
        return [(check["failed_step"], check["provider_code"]) for check in self.checks]

    def expect(self, expected, **settings):
        with brokers.Broker(*(f"--tier.{key}={value}" for key, value in settings.items())) as broker:
            self.assertEqual(self.check(broker), [expected], self.checks)

    def expect_contract_and_keys(self, store):
        program = pathlib.Path(brokers.CATAMARAND).parents[1] / "tests/broker/tier_test"
        done = subprocess.run([program, "--gtest_filter=*/StoreContract.*/Real"], capture_output=True, text=True,
                              env={"BUCKET_URL": store.url, "BUCKET_KEYS_FILE": store.keys}, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn("OK ]", done.stdout)
        with brokers.Cluster(3, f"--tier.url={store.url}/a/b", f"--tier.keys_file={store.keys}") as cluster:
            for text, expected in ((stores.keys_text(key_id="nobody"), ("write", "InvalidAccessKeyId")),
                                   (stores.keys_text(secret="wrong"), ("write", "SignatureDoesNotMatch")),
                                   (stores.keys_text(), PASSED)):
                store.keys.write_text(text)
                self.assertEqual(self.check(cluster.brokers[0]), [expected] * 3, self.checks)


class WithoutAServer(Case):
    def setUp(self):
        self.directory = self.enterContext(brokers.Workspace()).directory

    def test_each_broker_reports_for_itself(self):
        folder, other = self.directory / "bucket", self.directory / "other"
        cluster = brokers.Cluster(3, f"--tier.url=file://{folder}")
        first, second, third = cluster.brokers
        third.flags.append(f"--tier.url=file://{other}")
        self.enterContext(cluster)
        brokers.wait_for("all brokers", lambda: len(self.check(first)) == 3)
        self.assertIn(b"Brokers 1, 2, 3: The folder doesn't exist.", brokers.run(first.client, "tier", "check").stdout)
        folder.mkdir()
        other.symlink_to(folder)
        self.assertEqual(self.check(first), [PASSED] * 3)
        other.unlink()
        other.mkdir()
        second.kill()
        self.assertEqual(self.check(first), [PASSED, ("ask", ""), ("share", "")])
        self.assertEqual([path for path in self.directory.rglob("*") if path.is_file()], [])

    def test_a_broker_without_a_bucket_says_so(self):
        self.expect(("configure", ""))

    def test_a_broker_stops_cleanly_while_its_store_hangs(self):
        server = self.enterContext(socket.create_server(("127.0.0.1", 9000)))
        server.settimeout(brokers.WAIT_SECONDS_MAX)
        keys = self.directory / "keys"
        keys.write_text(stores.keys_text())
        broker = self.enterContext(brokers.Broker("--tier.url=http://127.0.0.1:9000/logs", f"--tier.keys_file={keys}"))
        with concurrent.futures.ThreadPoolExecutor() as pool:
            check = pool.submit(brokers.run, broker.client, "tier", "check")
            request = self.enterContext(server.accept()[0]).recv(65536)
            self.assertEqual(broker.stop(), 0)
        self.assertNotEqual(check.result().returncode, 0)
        self.assertRegex(request, rb"Authorization: AWS4-HMAC-SHA256 Credential=writer/\d+/us-east-1/s3/")

    def test_a_file_that_hangs_holds_up_neither_the_answer_nor_the_exit(self):
        keys = self.directory / "keys"
        os.mkfifo(keys)
        with brokers.Broker("--tier.url=http://127.0.0.1:9000/logs", f"--tier.keys_file={keys}",
                            "--shutdown.timeout_ms=1s") as broker:
            self.assertEqual(self.check(broker), [("write", "")])
            self.assertEqual(broker.stop(), 1)


class WithMinio(Case):
    def test_contract_keys_and_address(self):
        with stores.Minio() as store:
            self.expect_contract_and_keys(store)
            self.expect(("write", "NoSuchBucket"), url=f"{store.server}/missing", keys_file=store.keys)
            self.expect(("write", ""), url="http://127.0.0.1:9001/logs", keys_file=store.keys)

    def test_tls_and_region(self):
        with stores.Minio("https", "eu-west-1") as store:
            settings = {"url": store.url, "keys_file": store.keys}
            self.expect(("write", ""), **settings)
            self.assertIn("tier.ca", self.checks[0]["advice"])
            self.expect(("write", "AuthorizationHeaderMalformed"), **settings, ca=store.authority.certificate)
            self.expect(PASSED, **settings, ca=store.authority.certificate, region=store.region)

    def test_web_identity(self):
        with stores.Issuer() as issuer, stores.Minio(issuer=issuer.url) as store:
            file = store.directory / "token"
            for token, expected in ((issuer.token("readwrite"), PASSED),
                                    (issuer.token("readonly"), ("write", "AccessDenied")),
                                    (issuer.token("writeonly"), ("read", "AccessDenied")),
                                    (issuer.token("readwrite", audience="other"), ("write", "InvalidParameterValue"))):
                file.write_text(token + "\n")
                self.expect(expected, url=store.url, token_file=file, sts_url=store.server)

    def test_a_full_disk(self):
        store = stores.Minio()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=50m", "tmpfs", store.data], check=True)
        store.callback(subprocess.run, ["umount", "--lazy", store.data], check=True)
        with store:
            with self.assertRaises(OSError):
                (store.data / "filler").write_bytes(bytes(50 << 20))
            self.expect(("write", "XMinioStorageFull"), url=store.url, keys_file=store.keys)


class WithSeaweedFs(Case):
    def test_contract_and_keys(self):
        with stores.SeaweedFs() as store:
            self.expect_contract_and_keys(store)
            store.keys.write_text(stores.keys_text("reader"))
            self.expect(("write", "AccessDenied"), url=store.url, keys_file=store.keys)


if __name__ == "__main__":
    namespaces.isolate()
    brokers.main()
