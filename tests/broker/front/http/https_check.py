#!/usr/bin/env python3
"""The HTTP port of real brokers with TLS and logins, and what they report about their certificates.

  https_check.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import base64
import contextlib
import http.client
import json
import pathlib
import re
import ssl
import subprocess
import sys
import time
import unittest
import urllib.request

sys.path.append(str(pathlib.Path(__file__).resolve().parents[3] / "harness"))
import brokers
import certificates

PASSWORD = "a password for tests"
DAY_SECONDS = 86_400


def basic(password):
    return {"Authorization": "Basic " + base64.b64encode(f"admin:{password}".encode()).decode()}


class HttpsTest(unittest.TestCase):

    def setUp(self):
        self.folder = self.enterContext(brokers.Workspace()).directory
        self.authority = certificates.Authority(self.folder)
        self.server = self.authority.issue("broker", certificates.BROKER_NAMES)

    def start(self, *flags):
        return self.enterContext(brokers.Broker(*self.server.flags(), *flags))

    def start_closed(self, tls):
        (self.folder / "password").write_text(PASSWORD)
        return self.start(f"--tls.http={tls}", "--security.metrics_login=true", "--security.permissions=enforce",
                          f"--security.admin_password_file={self.folder}/password", "--security.admins=User:CN=ops")

    def connect(self, broker, identity=None):
        context = ssl.create_default_context(cafile=self.authority.certificate)
        if identity:
            context.load_cert_chain(identity.certificate, identity.key)
        return contextlib.closing(
            http.client.HTTPSConnection(broker.http, context=context, timeout=brokers.WAIT_SECONDS_MAX))

    def get(self, broker, path, headers=None, identity=None):
        with self.connect(broker, identity) as connection:
            connection.request("GET", path, headers=headers or {})
            answer = connection.getresponse()
            return answer.status, answer.read().decode()

    def test_optional_takes_both(self):
        broker = self.start("--tls.http=optional")
        self.assertEqual(broker.get("/livez")[0], 200)
        with self.connect(broker) as connection:
            connection.auto_open = False
            connection.connect()
            for path in ("/livez", "/metrics", "/livez"):
                connection.request("GET", path)
                with connection.getresponse() as answer:
                    self.assertEqual((answer.status, bool(answer.read())), (200, True))

    def test_required_says_so_and_stalled_handshakes_delay_nobody(self):
        broker = self.start("--tls.http=required")
        self.assertEqual(broker.get("/livez"), (400, "This port requires TLS. Use https.\n"))
        stalled = [self.enterContext(broker.connect("http")) for _ in range(3)]
        for one in stalled:
            one.sendall(b"\x16")
        self.assertEqual(self.get(broker, "/livez")[0], 200)
        stalled[0].close()
        brokers.wait_for("the count of failures", lambda: re.search(
            r"^catamaran_tls_handshake_failures_total [123]$", self.get(broker, "/metrics")[1], re.MULTILINE))
        self.assertEqual(broker.stop(), 0)

    def test_a_certificate_is_enough_without_an_authority_for_clients(self):
        broker = self.start("--tls.ca=", "--tls.http=required", "--tls.client=required")
        self.assertEqual(self.get(broker, "/livez")[0], 200)
        done = brokers.run(broker.client, f"--tls-ca={self.authority.certificate}", "topic", "list")
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_required_logins_close_the_metrics_and_turn_permissions_on(self) -> None:
        (self.folder / "password").write_text(PASSWORD)
        broker = self.start("--tls.client=required", "--security.login=required",
                            f"--security.admin_password_file={self.folder}/password")
        self.assertEqual(broker.get("/metrics")[0], 401)
        with contextlib.closing(http.client.HTTPConnection(broker.http, timeout=brokers.WAIT_SECONDS_MAX)) as plain:
            plain.request("GET", "/metrics", headers=basic(PASSWORD))
            self.assertEqual(plain.getresponse().status, 200, "a port on loopback needs no TLS")
        ada = self.authority.issue("ada")
        done = brokers.run(broker.client, f"--tls-ca={ada.ca}", f"--tls-certificate={ada.certificate}",
                           f"--tls-key={ada.key}", "topic", "create", "cars")
        self.assertEqual(done.returncode, 5, done.stderr)

    def test_a_stricter_policy_of_the_host_counts(self) -> None:
        broker = self.enterContext(contextlib.ExitStack()).push(brokers.Broker(
            *self.server.flags(), "--tls.client=required", "--tls.http=required", "--tls.kafka=required", kafka=True))

        def with_policy(lines: str) -> dict[str, str]:
            file = self.folder / "openssl.cnf"
            file.write_text(f"openssl_conf = a\n[a]\nssl_conf = b\n[b]\nsystem_default = c\n[c]\n{lines}\n")
            return {**brokers.environment(), "OPENSSL_CONF": str(file)}

        def suite(port: str, version: ssl.TLSVersion) -> str:
            context = ssl.create_default_context(cafile=self.authority.certificate)
            context.maximum_version = version
            context.set_alpn_protocols(["h2"])
            try:
                with context.wrap_socket(broker.connect(port), server_hostname="localhost") as connection:
                    return (connection.cipher() or ("",))[0]
            except OSError:
                return "refused"

        broker.start(env=with_policy("MinProtocol = TLSv1.3"))
        for port in ("client", "http", "kafka"):
            self.assertEqual(suite(port, ssl.TLSVersion.TLSv1_2), "refused", port)
            self.assertRegex(suite(port, ssl.TLSVersion.TLSv1_3), "^TLS_", port)
        broker.stop()
        broker.start(env=with_policy("CipherString = ECDHE+AES256\nCiphersuites = TLS_AES_256_GCM_SHA384"))
        for port in ("client", "http", "kafka"):
            self.assertEqual(suite(port, ssl.TLSVersion.TLSv1_3), "TLS_AES_256_GCM_SHA384", port)
        self.assertRegex(suite("client", ssl.TLSVersion.TLSv1_2), "^ECDHE")
        self.assertEqual(suite("kafka", ssl.TLSVersion.TLSv1_2), "ECDHE-ECDSA-AES256-GCM-SHA384")
        broker.stop()
        broker.spawn(env=with_policy("CipherString = DEFAULT:@SECLEVEL=4"))  # P-256 has level 3
        self.assertEqual(broker.wait(), 2)
        self.assertIn("too weak", broker.log())

    def test_metrics_need_a_login_and_a_right_but_probes_do_not(self):
        broker = self.start_closed("optional")
        ops, stranger = self.authority.issue("ops"), self.authority.issue("stranger")
        for path in ("/metrics", "/metrics/detail"):
            self.assertEqual(self.get(broker, path, basic(PASSWORD))[0], 200)
            self.assertEqual(self.get(broker, path, identity=ops)[0], 200)
            self.assertEqual(self.get(broker, path, identity=stranger)[0], 403)
            self.assertEqual(self.get(broker, path, basic("another password"))[0], 401)
            self.assertEqual(self.get(broker, path)[0], 401)
            self.assertEqual(broker.get(path)[0], 401)
        with contextlib.closing(http.client.HTTPConnection(broker.http, timeout=brokers.WAIT_SECONDS_MAX)) as plain:
            plain.request("GET", "/metrics", headers=basic(PASSWORD))
            self.assertEqual(plain.getresponse().status, 401, "no password counts without TLS")
        with self.assertRaises(OSError):
            self.get(broker, "/metrics", identity=certificates.Authority(self.folder, "foreign").issue("ops"))
        for path in ("/livez", "/startupz"):
            self.assertEqual((broker.get(path)[0], self.get(broker, path)[0]), (200, 200))

    def test_prometheus_scrapes_with_a_password(self):
        broker = self.start_closed("required")
        address = f"127.0.0.1:{self.enterContext(brokers.reserved_port())}"
        job = {"job_name": "catamaran", "scrape_interval": "1s", "static_configs": [{"targets": [broker.http]}],
               "scheme": "https", "tls_config": {"ca_file": str(self.authority.certificate)},
               "basic_auth": {"username": "admin", "password_file": f"{self.folder}/password"}}
        (self.folder / "prometheus.yml").write_text(json.dumps({"scrape_configs": [job]}))
        with open(self.folder / "prometheus.log", "wb") as log:
            prometheus = subprocess.Popen(brokers.tied(
                ["prometheus", f"--config.file={self.folder}/prometheus.yml", f"--storage.tsdb.path={self.folder}/tsdb",
                 f"--web.listen-address={address}"]), stdout=log, stderr=log)
        self.addCleanup(prometheus.wait)
        self.addCleanup(prometheus.terminate)

        def expiry():
            url = f"http://{address}/api/v1/query?query=catamaran_tls_certificate_expiry_timestamp_seconds"
            with contextlib.suppress(OSError), urllib.request.urlopen(url, timeout=10) as answer:
                return json.load(answer)["data"]["result"]
            return None

        [series] = brokers.wait_for("a scrape", expiry)
        self.assertEqual(series["metric"]["use"], "clients")
        self.assertAlmostEqual(float(series["value"][1]), time.time() + 365 * DAY_SECONDS, delta=DAY_SECONDS)

    def test_the_doctor_shakes_hands_on_each_port_and_health_tells_of_optional(self):
        self.server = self.authority.issue("broker", ("IP:127.0.0.1",))
        with brokers.reserved_port() as port:
            broker = self.start("--tls.client=optional", "--listeners.outside.protocol=kafka",
                                f"--listeners.outside.listen=127.0.0.1:{port}", "--listeners.outside.tls=required",
                                f"--listeners.outside.advertised=localhost:{port}")
        ca = f"--tls-ca={self.authority.certificate}"
        said = brokers.run(broker.client, ca, "cluster", "doctor").stdout.decode()
        self.assertIn(f"localhost:{port}: its certificate doesn't have the name localhost", said)
        self.assertNotIn(f"{broker.client}: its certificate", said)
        brokers.wait_for("the finding", lambda: b'"optional" in tls.client' in brokers.run(
            broker.client, ca, "cluster", "health").stdout)

    def test_each_broker_knows_of_the_certificate_of_another(self):
        cluster = self.enterContext(brokers.Cluster(1))
        second = self.start("--tls.http=optional", "--node.id=2", f"--cluster.seeds={cluster.brokers[0].peer}")
        self.addCleanup(cluster.brokers[0].kill)  # a stop would wait for a quorum
        self.addCleanup(second.kill)

        def finding():
            health = brokers.run(cluster.addresses, "cluster", "health", "--output", "json").stdout
            return next((each["message"] for each in json.loads(health)["findings"]
                         if each["kind"] == "certificate_expiring"), "")

        self.authority.issue("broker", certificates.BROKER_NAMES, days=0.1)
        brokers.wait_for("the warning", lambda: re.search("of broker 2 for clients .* expires in 2 hours", finding()))
        self.authority.issue("broker", certificates.BROKER_NAMES)
        brokers.wait_for("its end", lambda: not finding())
        self.server.key.write_text("damaged")
        brokers.wait_for("the refusal", lambda: "Broker 2 keeps its old certificate" in finding())


if __name__ == "__main__":
    brokers.main()
