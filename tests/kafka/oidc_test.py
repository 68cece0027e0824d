#!/usr/bin/env python3
"""Tokens of a real OIDC provider, npm's oidc-provider, are logins on both protocols."""

import base64
import contextlib
import http.client
import json
import unittest

import confluent_kafka
import harness
from harness import brokers, wait_for

import certificates  # isort: skip (harness has made it importable)


class Provider(contextlib.ExitStack):
    """Has the same address after each start, and a new key."""

    def __init__(self, directory):
        super().__init__()
        self.directory = directory
        self.port = self.enter_context(harness.reserved_port())
        self.issuer = f"http://127.0.0.1:{self.port}"

    def start(self):
        self.process = self.enter_context(harness.Process(self.directory, "provider", [
            "env", f"NODE_PATH={harness.FETCHED}/oidc/node_modules", "node", harness.HERE / "oidc/provider.js",
            self.port]))
        self.process.wait_for("its start", lambda: "ready" in self.process.lines())

    def token(self, client):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, harness.WAIT_SECONDS_MAX)) as web:
            web.request("POST", "/token", "grant_type=client_credentials", {
                "Authorization": "Basic " + base64.b64encode(f"{client}:secret".encode()).decode(),
                "Content-Type": "application/x-www-form-urlencoded"})
            return json.load(web.getresponse())["access_token"]


class Oidc(unittest.TestCase):
    def setUp(self):
        harness.fetch("oidc")
        self.directory = self.enterContext(brokers.Workspace()).directory
        self.provider = self.enterContext(Provider(self.directory))
        self.provider.start()
        self.tls = certificates.Authority(self.directory).issue("broker", names=certificates.LOCAL_NAMES)
        # The harness has no login. A token's rights come from its roles.
        self.cluster = self.enterContext(harness.Cluster(1, {
            "tls.certificate": self.tls.certificate, "tls.key": self.tls.key,
            "tls.client": "optional", "tls.kafka": "required",
            "security.login": "optional", "security.permissions": "enforce",
            "security.admins": "User:ANONYMOUS;Group:operators", "audit.file": self.directory / "audit",
            "oidc.issuer": self.provider.issuer, "oidc.audience": "catamaran",
            "oidc.groups_claim": "realm_access.roles"}))
        wait_for("the provider's keys", lambda: "oidc_keys_loaded" in self.cluster.brokers[0].log())
        self.cluster.run("topic", "create", "cars", "--partitions", 1)
        self.errors = []

    def producer(self, client, **more):
        return confluent_kafka.Producer({
            "bootstrap.servers": self.cluster.bootstrap, "security.protocol": "SASL_SSL",
            "ssl.ca.location": str(self.tls.ca), "sasl.mechanism": "OAUTHBEARER", "sasl.oauthbearer.method": "oidc",
            "sasl.oauthbearer.token.endpoint.url": f"{self.provider.issuer}/token",
            "sasl.oauthbearer.client.id": client, "sasl.oauthbearer.client.secret": "secret",
            "error_cb": self.errors.append, "log_level": 0, **more})

    def produce(self, producer):
        """The error, or None."""
        reports = []
        producer.produce("cars", b"parked", on_delivery=lambda error, _: reports.append(error))
        producer.flush(harness.WAIT_SECONDS_MAX)
        self.assertEqual(len(reports), 1, self.errors)
        return reports[0]

    def over_grpc(self, token, *words):
        file = self.directory / "token"
        file.write_text(token)
        return brokers.run(self.cluster.addresses, *words, "--tls-ca", self.tls.ca, "--token-file", file,
                           "--output", "json")

    def test_a_kafka_client_has_the_rights_of_its_roles(self):
        self.assertIsNone(self.produce(self.producer("operator")))
        self.assertEqual(self.produce(self.producer("guest")).code(),
                         confluent_kafka.KafkaError.TOPIC_AUTHORIZATION_FAILED)
        stranger = self.producer("elsewhere")
        wait_for(lambda: f"a refusal among {self.errors}",
                 lambda: stranger.poll(0.1) and any("oidc.audience" in error.str() for error in self.errors))
        self.assertEqual(len(self.cluster.records("cars")), 1)

    def test_a_kafka_client_renews_its_login_on_its_connection(self):
        connects = []

        def count_connects(statistics):
            connects.append(sum(broker["connects"] for broker in json.loads(statistics)["brokers"].values()))

        producer = self.producer("brief", stats_cb=count_connects, **{"statistics.interval.ms": 100})

        def has_more_logins_than_connections():
            events = map(json.loads, harness.whole_lines(self.directory / "audit"))
            logins = sum((event["action"], event["outcome"]) == ("login", "ok") for event in events)
            self.assertIsNone(self.produce(producer))
            earlier = len(connects)
            wait_for("newer statistics", lambda: producer.poll(0.1) and len(connects) > earlier + 1)
            return logins > connects[-1]

        wait_for("a second login on one connection", has_more_logins_than_connections)

    def test_a_grpc_client_has_the_rights_of_its_roles(self):
        operator = self.provider.token("operator")
        me = json.loads(self.over_grpc(operator, "whoami").stdout)
        self.assertEqual((me["principal"], me["groups"]), ("User:operator", ["Group:operators"]))
        self.assertEqual(self.over_grpc(operator, "topic", "create", "vans").returncode, 0)
        for client, reason in (("guest", "PERMISSION_DENIED"), ("elsewhere", "UNAUTHENTICATED")):
            refused = self.over_grpc(self.provider.token(client), "topic", "create", "buses")
            self.assertEqual(brokers.error_of(refused)["reason"], reason)

    def test_a_token_can_be_larger_than_grpcs_default_for_metadata(self):
        me = json.loads(self.over_grpc(self.provider.token("joiner"), "whoami").stdout)
        self.assertEqual(len(me["groups"]), 200)

    def test_the_broker_outlasts_the_provider_and_follows_its_new_key(self):
        old = self.provider.token("operator")
        self.assertEqual(self.over_grpc(old, "whoami").returncode, 0)
        unused = self.provider.token("guest")
        self.provider.process.kill()
        self.assertEqual(self.over_grpc(unused, "whoami").returncode, 0)
        self.provider.start()
        new = self.provider.token("operator")
        wait_for("the new key", lambda: self.over_grpc(new, "whoami").returncode == 0)
        harness.eventually(lambda: brokers.error_of(self.over_grpc(old, "whoami"))["reason"], "UNAUTHENTICATED")


if __name__ == "__main__":
    harness.main()
