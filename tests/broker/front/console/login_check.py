#!/usr/bin/env python3
"""Logins, permissions, quotas and audit on listen.console."""

import base64
import hashlib
import http.server
import json
import ssl
import subprocess
import threading
import time
import unittest
import urllib.parse

from web_client import Web, basic, brokers, events

import certificates  # isort: skip (web_client has made it importable)

PASSWORD = "pencil sharpener"


def encoded(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class Provider(http.server.ThreadingHTTPServer):
    """An OIDC provider that has given the code "good" for the parameters in `authorized`."""

    def __init__(self, directory):
        super().__init__(("127.0.0.1", 0), ProviderHandler)
        self.issuer = f"http://127.0.0.1:{self.server_port}"
        self.key = directory / "provider.key"
        self.authorized = {}
        subprocess.run(["openssl", "genrsa", "-out", self.key, "2048"], check=True, capture_output=True)

    def keys(self):
        modulus = subprocess.check_output(["openssl", "rsa", "-in", self.key, "-noout", "-modulus"], text=True)
        return {"keys": [{"kty": "RSA", "e": "AQAB", "n": encoded(bytes.fromhex(modulus.partition("=")[2]))}]}

    def token(self):
        claims = {"iss": self.issuer, "aud": "catamaran", "sub": "grace", "exp": int(time.time()) + 600,
                  "groups": [f"a-team-with-a-long-name-{i}" for i in range(150)]}  # more than one cookie
        text = ".".join(encoded(json.dumps(part).encode()) for part in ({"alg": "RS256"}, claims))
        signature = subprocess.check_output(["openssl", "dgst", "-sha256", "-sign", self.key], input=text.encode())
        return f"{text}.{encoded(signature)}"


class ProviderHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        issuer = self.server.issuer
        self.answer(200, self.server.keys() if self.path == "/keys" else {
            "issuer": issuer, "jwks_uri": f"{issuer}/keys", "authorization_endpoint": f"{issuer}/auth",
            "token_endpoint": f"{issuer}/token"})

    def do_POST(self):
        form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        asked = self.server.authorized
        challenge = encoded(hashlib.sha256(form["code_verifier"].encode()).digest())
        if (form["code"], form["redirect_uri"], challenge, self.headers["Authorization"]) != (
                "good", asked["redirect_uri"], asked["code_challenge"], basic("web", "s3cret")["Authorization"]):
            return self.answer(400, {"error": "invalid_grant"})
        return self.answer(200, {"access_token": self.server.token()})

    def answer(self, status, body):
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def log_message(self, *_):
        pass


class Logins(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        directory = cls.enterClassContext(brokers.Workspace()).directory
        cls.provider = cls.enterClassContext(Provider(directory))
        threading.Thread(target=cls.provider.serve_forever, daemon=True).start()
        cls.addClassCleanup(cls.provider.shutdown)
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

    def user(self, name, operation="READ", tls=None):
        """A browser that has logged in, with that right on the topic cars."""
        self.admin.call("SecurityService/UpdateUser", name=name, password=PASSWORD)
        self.admin.call("SecurityService/CreateAcls", acls=[{
            "resource": "ACL_RESOURCE_TOPIC", "name": "cars", "principal": f"User:{name}",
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


if __name__ == "__main__":
    brokers.main()
