#!/usr/bin/env python3
"""Logins, permissions, quotas and audit on listen.console."""

import pathlib
import ssl
import sys
import unittest
import urllib.parse

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "web"))
from provider import Provider
from web_client import Web, basic, brokers, events

import certificates  # isort: skip (web_client has made it importable)

PASSWORD = "pencil sharpener"


class Logins(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        directory = cls.enterClassContext(brokers.Workspace()).directory
        cls.provider = cls.enterClassContext(Provider(directory))
        cls.authority = certificates.Authority(directory)
        (directory / "password").write_text(PASSWORD)
        (directory / "secret").write_text("s3cret\n")
        cls.audit = directory / "audit"
        cls.broker = cls.enterClassContext(brokers.Broker(
            *cls.authority.issue("broker", names=certificates.LOCAL_NAMES).flags(), "--tls.client=required",
            "--tls.console=optional", "--security.login=required", "--security.permissions=enforce",
            f"--security.admin_password_file={directory}/password", f"--audit.file={cls.audit}",
            f"--oidc.issuer={cls.provider.issuer}", "--oidc.audience=catamaran", "--console.oidc_client_id=web",
            "--console.oidc_parameters=audience=https://logs/?a&b prompt=login",
            f"--console.oidc_secret_file={directory}/secret", console=True))
        brokers.wait_for("the provider's keys", lambda: "oidc_keys_loaded" in cls.broker.log())
        cls.admin = Web(cls.broker, basic("admin", PASSWORD))
        for topic in ("cars", "salaries"):
            cls.admin.call("TopicService/CreateTopic", name=topic)
            cls.admin.post(topic, {"value": topic})

    def user(self, name, operation="READ", tls=None, topic="cars"):
        """A browser that has logged in, with that right on the topic."""
        self.admin.call("SecurityService/UpdateUser", name=name, password=PASSWORD)
        self.admin.call("SecurityService/CreateAcls", acls=[{
            "resource": "ACL_RESOURCE_TOPIC", "name": topic, "principal": f"User:{name}",
            "operation": f"ACL_OPERATION_{operation}"}])
        web = Web(self.broker, tls=tls)
        self.login = web.ask("/api/session/login", {"user": name, "password": PASSWORD})
        self.assertEqual(self.login.status, 200)
        return web

    def test_a_stranger_learns_nothing(self):
        web = Web(self.broker)
        session = web.ask("/api/session").json()
        self.assertEqual([session[name] for name in ("principal", "version", "listeners", "password", "oidc")],
                         ["", "", [], True, True])
        for answer in (web.ask("/api/topics/cars/records"), web.post("cars", {"value": 1}),
                       web.ask("/api/catamaran.v1.ClusterService/GetClusterInfo", {}),
                       web.ask("/api/session/login", {"user": "admin", "password": "guessed wrong"})):
            self.assertEqual(answer.refusal(), (401, "UNAUTHENTICATED"))
        self.assertEqual(web.cookies, {})

    def test_a_user_gets_only_what_the_acls_allow_and_denials_are_audited(self):
        web = self.user("ada")
        self.assertIn("; HttpOnly; SameSite=Strict; Max-Age=28800", self.login.headers["Set-Cookie"])
        self.assertEqual(web.values("cars", "limit=1"), ["cars"])
        activity = web.call("ActivityService/GetActivity", topics={"size": 9}, replicas_of=["salaries"])
        self.assertEqual(([topic["topic"] for topic in activity["topics"]], activity["replicas"], activity["brokers"]),
                         (["cars"], [], []))
        for answer in (web.ask("/api/topics/salaries/records"), web.ask("/api/topics/none/records"),
                       web.post("cars", {"value": 1}),
                       web.ask("/api/catamaran.v1.TopicService/DeleteTopic", {"name": "cars"})):
            self.assertEqual(answer.refusal(), (403, "PERMISSION_DENIED"))
        brokers.wait_for("the audit log", lambda: any(
            '"User:ada"' in line and '"salaries"' in line and '"denied"' in line
            for line in self.audit.read_text().splitlines()))
        web.ask("/api/session/logout", {})
        self.assertEqual(web.ask("/api/topics/cars/records").status, 401)

    def test_a_broker_that_is_starting_removes_the_cookies_but_revokes_nothing(self) -> None:
        broker = brokers.Broker(*self.broker.flags, node=2, console=True)
        self.addCleanup(broker.close)
        self.addCleanup(broker.kill)
        broker.spawn(f"--cluster.seeds={broker.reserve_address()}", f"--audit.file={broker.directory}/audit")
        brokers.wait_for(broker.tail, lambda: "console_listening" in broker.log())
        web = Web(broker)
        self.assertEqual(web.ask("/api/session/login", {"user": "admin", "password": PASSWORD}).status, 200)
        answer = web.ask("/api/session/logout", {})
        self.assertEqual(answer.json().get("reason"), "LEADER_UNKNOWN")
        self.assertIn(b"The broker is starting", answer.body)
        self.assertEqual(set(web.cookies.values()), {""})

    def test_a_table_needs_the_rights_and_has_the_quotas_of_its_calls(self) -> None:
        self.admin.call("TopicService/CreateTopic", name="locks", partition_count=1, configs={
            "table": "write", "cleanup.policy": "compact", "min.compaction.lag.ms": "120000"})
        key, keys, table = (f"/api/topics/locks/{route}" for route in ("keys/k", "keys", "table"))
        reader, writer = self.user("rita", topic="locks"), self.user("will", "WRITE", topic="locks")
        self.assertEqual(writer.ask(key, b"v" * 10_000, method="PUT").status, 200)
        self.assertEqual([web.ask(table).json() for web in (reader, writer)], [{"table": "write"}] * 2)
        for answer in (reader.ask(key, b"v", method="PUT"), reader.ask(key, method="DELETE"), writer.ask(key),
                       writer.ask(keys), writer.ask(key, b"v", {"If-None-Match": "*"}, "PUT"),
                       reader.ask("/api/topics/cars/table"), reader.ask("/api/topics/none/keys/k")):
            self.assertEqual((*answer.refusal(), answer.headers["ETag"]), (403, "PERMISSION_DENIED", None))
        self.assertEqual({Web(self.broker).ask(path).status for path in (key, keys, table)}, {401})
        self.assertEqual([reader.ask(path).status for path in (key, keys)], [200] * 2)
        self.admin.call("SecurityService/UpdateQuota", entity={"user": "rita"}, set={"consumer_byte_rate": 10})
        reader.values("locks", "filter=nowhere")  # a debt, without the pause of a call
        self.assertEqual({reader.ask(path).refusal() for path in (key, keys)}, {(429, "QUOTA_EXCEEDED")})

    def test_streams_end_with_the_right_or_the_login(self):
        web = self.user("bob")
        follow = "/api/topics/cars/records?follow&format=events"
        with web.open(follow) as records, web.open("/api/catamaran.v1.ClusterService/WatchMetadata", {}) as watch:
            self.admin.call("SecurityService/UpdateUser", name="bob", password="another password")
            for stream in (records, watch):
                self.assertIn(list(events(stream))[-1]["data"]["reason"], ("UNAUTHENTICATED", "LOGIN_EXPIRED"))
        self.assertEqual(web.ask("/api/session").json()["principal"], "")
        with self.user("carol").open(follow) as records:
            self.admin.call("SecurityService/DeleteAcls", filters=[{"principal": "User:carol"}])
            self.assertEqual(list(events(records))[-1]["data"]["reason"], "PERMISSION_DENIED")

    def test_a_client_far_above_its_quota_is_refused(self):
        web = self.user("dave", "ALL")
        self.admin.post("cars", {"value": "x" * 10_000})
        self.admin.call("SecurityService/UpdateQuota", entity={"user": "dave"}, set={"consumer_byte_rate": 10})
        self.assertEqual(web.values("cars", "filter=nowhere"), [])  # what a search looks at counts
        self.assertEqual(web.ask("/api/topics/cars/records").refusal(), (429, "QUOTA_EXCEEDED"))
        self.assertEqual(web.ask("/api/catamaran.v1.ConsumerService/Fetch", {"topic": "cars"}).status, 429)

    def test_tls_has_a_secure_cookie_and_logins_by_certificate(self):
        tls = ssl.create_default_context(cafile=self.authority.certificate)
        web = self.user("erin", tls=tls)
        self.assertRegex(self.login.headers["Set-Cookie"], "^__Host-.*; Secure$")
        self.assertEqual(web.values("cars", "limit=1"), ["cars"])
        web.cookies = {name.removeprefix("__Host-"): value for name, value in web.cookies.items()}
        self.assertEqual(web.ask("/api/topics/cars/records").status, 401)
        identity = self.authority.issue("frank")
        tls.load_cert_chain(identity.certificate, identity.key)
        self.assertEqual(Web(self.broker, tls=tls).ask("/api/session").json()["principal"], "User:CN=frank")

    def test_only_the_browser_that_began_a_login_at_the_provider_can_end_it(self):
        origin = f"http://{self.broker.console}"
        web, other = (Web(self.broker, {"Origin": origin}) for _ in range(2))
        self.assertEqual(web.ask("/api/session/oidc", {"redirect_uri": f"{origin}0/"}).status, 400)
        url = web.ask("/api/session/oidc", {"redirect_uri": f"{origin}/a b/"}).json()["url"]
        self.assertTrue(url.startswith(f"{self.provider.issuer}/auth?"))
        self.provider.authorized = dict(urllib.parse.parse_qsl(url.partition("?")[2]))
        further = [self.provider.authorized[name] for name in ("audience", "prompt")]
        self.assertEqual(further, ["https://logs/?a&b", "login"])
        good = {"code": "good", "state": self.provider.authorized["state"]}
        self.assertEqual(other.ask("/api/session/oidc", good).status, 401)
        self.assertEqual(web.ask("/api/session/oidc", {**good, "state": "other"}).status, 401)
        self.assertIn("invalid_grant", web.ask("/api/session/oidc", {**good, "code": "bad"}).json()["message"])
        self.assertEqual(web.ask("/api/session/oidc", good).status, 200)
        self.assertTrue(all(len(value) < 4000 for value in web.cookies.values()))
        session = web.ask("/api/session").json()
        self.assertEqual((session["principal"], len(session["groups"])), ("User:grace", 150))

    def log_in_at_provider(self, user, seconds):
        self.provider.user, self.provider.seconds = user, seconds
        self.addCleanup(vars(self.provider).update, user="grace", seconds=600)
        origin = f"http://{self.broker.console}"
        web = Web(self.broker, {"Origin": origin})
        url = web.ask("/api/session/oidc", {"redirect_uri": f"{origin}/"}).json()["url"]
        self.provider.authorized = dict(urllib.parse.parse_qsl(url.partition("?")[2]))
        done = web.ask("/api/session/oidc", {"code": "good", "state": self.provider.authorized["state"]})
        self.assertEqual(done.status, 200)
        return web

    def test_a_login_at_the_provider_is_refreshed_for_the_same_user_until_the_logout(self):
        refresh = ("/api/session/oidc", {"grant": "refresh"})
        web = self.log_in_at_provider("heidi", seconds=140)
        before = web.ask("/api/session").json()
        self.provider.seconds = 600
        for _ in range(2):  # the second time with the refresh token of the first
            self.assertEqual(web.ask(*refresh).status, 200)
        after = web.ask("/api/session").json()
        self.assertEqual((before["refresh"], after["refresh"], after["principal"]), (True, False, "User:heidi"))
        self.assertGreater(after["expires_at_ms"], before["expires_at_ms"])

        copy = Web(self.broker, web.headers)
        copy.cookies = dict(web.cookies)
        self.assertEqual(web.ask("/api/session/logout", {}).status, 200)
        self.assertEqual(copy.ask(*refresh).status, 401)
        brokers.wait_for("the revocation at the provider", lambda: not self.provider.refresh_token)

        web = self.log_in_at_provider("ivan", seconds=140)
        self.provider.user = "judy"
        self.assertEqual(web.ask(*refresh).status, 401)
        self.assertEqual(web.ask("/api/session").json()["principal"], "User:ivan")


if __name__ == "__main__":
    brokers.main()
