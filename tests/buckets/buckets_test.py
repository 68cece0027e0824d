#!/usr/bin/env python3
"""The object store's contract, `catamaran tier check` and tiered topics, with real brokers and real stores.

  buckets_test.py --catamaran PATH --catamarand PATH [unittest arguments]

All suites but WithoutAServer need fetch.sh, and the program tier_test in the same build tree.
"""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import signal
import socket
import subprocess
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import brokers
import namespaces
import stores
import tiered

PASSED = (None, "")


def small_minio():
    store = stores.Minio()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=50m", "tmpfs", store.data], check=True)
    store.callback(subprocess.run, ["umount", "--lazy", store.data], check=True)
    return store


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
        self.assertIn(b"Brokers 1, 2, 3: The bucket's folder doesn't exist.",
                      brokers.run(first.client, "tier", "check").stdout)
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
        self.assertRegex(request, rb"SignedHeaders=\S*x-amz-checksum-crc32c")

    def test_a_file_that_hangs_holds_up_neither_the_answer_nor_the_exit(self):
        keys = self.directory / "keys"
        os.mkfifo(keys)
        with brokers.Broker("--tier.url=http://127.0.0.1:9000/logs", f"--tier.keys_file={keys}",
                            "--tier.connect_timeout_ms=1s", "--shutdown.timeout_ms=1s") as broker:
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

    def test_settings_for_uploads(self):
        with stores.Minio() as store:
            settings = {"url": store.url, "keys_file": store.keys}
            self.expect(PASSED, **settings, checksum="none", storage_class="REDUCED_REDUNDANCY")
            self.expect(("write", "InvalidStorageClass"), **settings, storage_class="STANDARD_IA")
            self.expect(("write", "NotImplemented"), **settings, encryption="AES256")
            self.assertIn("tier.encryption", self.checks[0]["advice"])
        with stores.Minio(kms_key="logs") as store:
            settings = {"url": store.url, "keys_file": store.keys}
            self.expect(PASSED, **settings, checksum="md5", encryption="AES256")
            self.expect(PASSED, **settings, encryption="aws:kms", kms_key="logs")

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
        with small_minio() as store:
            with self.assertRaises(OSError):
                (store.data / "filler").write_bytes(bytes(50 << 20))
            self.expect(("write", "XMinioStorageFull"), url=store.url, keys_file=store.keys)


class WithSeaweedFs(Case):
    def test_contract_and_keys(self):
        with stores.SeaweedFs() as store:
            self.expect_contract_and_keys(store)
            store.keys.write_text(stores.keys_text("reader"))
            self.expect(("write", "AccessDenied"), url=store.url, keys_file=store.keys)


class TieredCase(unittest.TestCase):
    """Each test begins with records that only the bucket has, and ends by reading all from offset 0."""

    def setUp(self):
        self.store = self.enterContext(self.make_store())
        self.cluster = self.enterContext(brokers.Cluster(
            3, f"--tier.url={self.store.url}", f"--tier.keys_file={self.store.keys}", "--tier.upload_after_ms=1s",
            console=True))
        tiered.enable(self.cluster)
        self.topic = tiered.Topic(self.cluster, "cars")
        self.upload()
        self.topic.wait_until_released()

    def upload(self):
        self.topic.write()
        brokers.wait_for("the upload", lambda: self.topic.offset("uploaded") == len(self.topic.values))

    def health(self):
        report = json.loads(brokers.run(self.cluster.addresses, "cluster", "health", "-o", "json").stdout)
        return {each["kind"]: each["message"] for each in report["findings"]}

    def expect_alert(self, kind, words):
        brokers.wait_for("the gauge", lambda: tiered.metric(self.cluster, f"partitions_{kind}") == 1)
        brokers.wait_for(lambda: f"{words} in {self.health()}", lambda: words in self.health().get(f"tier_{kind}", ""))
        self.assertIn(words, self.topic.describe()["usage"]["problem"])

    def expect_read_error(self, reason, words):
        def read():
            return tiered.call(self.cluster, "ConsumerService/Fetch", topic="cars", partition=0, offset=0)

        error = brokers.wait_for(lambda: f"{words} in {read()!s:.1000}",
                                 lambda: words in (answer := read()).get("message", "") and answer)
        self.assertEqual(error["reason"], reason)

    @contextlib.contextmanager
    def keeping_records(self):
        before = self.topic.offset("local_start")
        yield
        self.assertEqual(self.topic.offset("local_start"), before)
        self.assertEqual([bases[0] <= before for bases in self.topic.segments()], [True] * 3)

    def keep_locally(self, size):
        self.cluster.run("topic", "alter", "cars", "--set", f"local.retention.bytes={size}")

    def expect_stall(self, words):
        """After the first failure, even uploaded records stay."""
        self.keep_locally(-1)
        self.topic.write()
        self.expect_alert("stalled", words)
        with self.keeping_records():
            self.keep_locally(1)
            lag = tiered.metric(self.cluster, "upload_lag_seconds")
            brokers.wait_for("two more rounds of retention",
                             lambda: tiered.metric(self.cluster, "upload_lag_seconds") >= lag + 4)
        self.assertEqual(tiered.metric(self.cluster, "partitions_damaged"), 0)

    def expect_recovery(self):
        self.topic.wait_until_released()
        brokers.wait_for("the gauges", lambda: not any(
            tiered.metric(self.cluster, f"partitions_{kind}") for kind in ("stalled", "damaged")))
        brokers.wait_for(lambda: f"the end of {self.health()}", lambda: not self.health())
        self.topic.check_records()


class TieredWithMinio(TieredCase):
    make_store = staticmethod(small_minio)

    def test_a_wrong_key(self):
        self.store.keys.write_text(stores.keys_text(secret="wrong"))
        self.expect_stall("SignatureDoesNotMatch")
        self.expect_read_error("OVERLOADED", "SignatureDoesNotMatch")
        self.store.keys.write_text(stores.keys_text())
        self.expect_recovery()

    def test_a_missing_bucket(self):
        away = (self.store.data / "logs").rename(self.store.data / "away")
        self.expect_stall("NoSuchBucket")
        self.expect_read_error("OVERLOADED", "NoSuchBucket")
        away.rename(self.store.data / "logs")
        self.expect_recovery()

    def test_a_reader_with_a_time_limit_ends_while_the_store_is_silent(self):
        self.store.process.send_signal(signal.SIGSTOP)
        self.addCleanup(self.store.process.send_signal, signal.SIGCONT)
        done = brokers.run(self.cluster.addresses, "consume", "cars", "--offset=start:end", "--require-all",
                           "--timeout=3s")
        self.assertNotEqual(done.returncode, 0)
        self.assertIn(b"Nothing has arrived from the bucket", done.stderr)
        self.assertNotRegex(done.stderr, b"Reading resumed|Waiting for new records")
        self.store.process.send_signal(signal.SIGCONT)
        self.topic.check_records()

    def test_a_deleted_topic_is_restored(self):
        self.cluster.run("topic", "delete", "cars", "--purge", "--yes")
        self.cluster.run("tier", "restore", "cars")
        self.topic.check_records()

    def test_a_full_bucket(self):
        with self.assertRaises(OSError):
            (self.store.data / "filler").write_bytes(bytes(50 << 20))
        self.expect_stall("XMinioStorageFull")
        self.topic.check_records()
        (self.store.data / "filler").unlink()
        self.expect_recovery()

    def objects(self):
        """The oldest first."""
        folder = self.store.data / "logs" / self.topic.describe()["folder"] / "0"
        return sorted(str(path.relative_to(self.store.data)) for path in folder.iterdir())

    def change(self, key):
        """One bit of a record."""
        file = self.store.directory / "changed"
        self.assertTrue(self.store.request("GET", key, "-o", file))
        file.write_bytes(file.read_bytes().replace(b"0" * 900, b"0" * 899 + b"1", 1))
        self.assertTrue(self.store.put(key, "-T", file))

    def delete(self, key):
        self.assertTrue(self.store.request("DELETE", key))

    def repair(self):
        return brokers.wait_for("the repair", lambda: (answer := tiered.call(
            self.cluster, "TierService/RepairTier", topic="cars")).get("finished") and answer)

    def expect_loss_until_put_back(self, harm, words):
        self.upload()  # the newest object has the manifest
        self.topic.wait_until_released()
        key, backup = self.objects()[0], self.store.directory / "backup"
        self.assertTrue(self.store.request("GET", key, "-o", backup))
        harm(key)
        self.expect_read_error("CORRUPT_LOG", words)
        self.expect_alert("damaged", "offsets 0 to ")
        with self.keeping_records():
            self.upload()
            self.upload()
            self.assertTrue(self.repair()["lost"])
        self.assertTrue(self.store.put(key, "-T", backup))
        self.assertFalse(self.repair().get("lost"))
        self.expect_recovery()

    def test_a_deleted_object(self):
        self.expect_loss_until_put_back(self.delete, "is missing from the bucket")

    def test_a_changed_object(self):
        self.expect_loss_until_put_back(self.change, "in the bucket is damaged")

    def expect_repair_from_the_disks(self, harm):
        self.keep_locally(-1)
        known = len(self.objects())
        self.upload()
        harm(self.objects()[known])
        self.keep_locally(1)
        self.expect_recovery()

    def test_a_deleted_object_whose_records_are_local(self):
        self.expect_repair_from_the_disks(self.delete)

    def test_a_changed_object_whose_records_are_local(self):
        self.expect_repair_from_the_disks(self.change)


class TieredWithSeaweedFs(TieredCase):
    make_store = stores.SeaweedFs

    def test_a_read_only_bucket(self):
        self.store.keys.write_text(stores.keys_text("reader"))
        self.expect_stall("AccessDenied")
        self.topic.check_records()
        self.store.keys.write_text(stores.keys_text())
        self.expect_recovery()


if __name__ == "__main__":
    namespaces.isolate()
    brokers.main()
