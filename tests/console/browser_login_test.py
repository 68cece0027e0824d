#!/usr/bin/env python3
"""The console in Chromium, on a cluster of three brokers that requires logins and enforces ACLs."""

import base64
import http.server
import json
import shutil
import subprocess
import threading
import time
import unittest
import urllib.parse

from browser import Tab, brokers
from browser_api import Api
from browser_devtools import Chromium
from browser_recipes import run_plain_grpc

import certificates  # isort: skip (browser has made it importable)

PASSWORD = "correct horse"


def encoded(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


class Provider(http.server.ThreadingHTTPServer):
    """An OIDC provider at which the user "olga" of the group "ops" is logged in. It is another site than 127.0.0.1."""

    def __init__(self, directory):
        super().__init__(("127.0.0.1", 0), ProviderHandler)
        self.issuer = f"http://localhost:{self.server_port}"
        self.key = directory / "provider.key"
        self.refuses = False
        self.openssl("genrsa", "-out", self.key, "2048")

    @staticmethod
    def openssl(*words, stdin=b""):
        return subprocess.run(["openssl", *words], input=stdin, capture_output=True, check=True).stdout

    def keys(self):
        modulus = self.openssl("rsa", "-in", self.key, "-noout", "-modulus").decode().partition("=")[2]
        return {"keys": [{"kty": "RSA", "kid": "1", "e": "AQAB", "n": encoded(bytes.fromhex(modulus))}]}

    def token(self):
        claims = {"iss": self.issuer, "aud": "console", "sub": "olga", "groups": ["ops"], "exp": int(time.time()) + 900}
        signed = ".".join(encoded(json.dumps(part).encode()) for part in ({"alg": "RS256", "kid": "1"}, claims))
        return f"{signed}.{encoded(self.openssl('dgst', '-sha256', '-sign', self.key, stdin=signed.encode()))}"


class ProviderHandler(http.server.BaseHTTPRequestHandler):
    def answer(self, head, body=None):
        self.wfile.write(f"HTTP/1.0 {head}\r\nContent-Type: application/json\r\n\r\n{json.dumps(body)}".encode())

    def do_GET(self):
        issuer = self.server.issuer
        path, _, query = self.path.partition("?")
        if path == "/authorize":
            asked = dict(urllib.parse.parse_qsl(query))
            outcome = "error=access_denied" if self.server.refuses else "code=1"
            self.answer(f"302 Found\r\nLocation: {asked['redirect_uri']}?{outcome}&state={asked['state']}")
        elif path == "/keys":
            self.answer("200 OK", self.server.keys())
        else:
            self.answer("200 OK", {"issuer": issuer, "jwks_uri": f"{issuer}/keys", "token_endpoint": f"{issuer}/token",
                                   "authorization_endpoint": f"{issuer}/authorize"})

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.answer("200 OK", {"id_token": self.server.token()})


class ClosedCluster(brokers.Cluster):
    def __init__(self, directory, issuer):
        tls = certificates.Authority(directory).issue("broker", names=certificates.LOCAL_NAMES)
        password = directory / "password"
        password.write_text(PASSWORD)
        self.ca = tls.ca
        self.login = ["--tls-ca", tls.ca, "--user", "admin", "--password-file", password]
        super().__init__(3, *tls.flags(), "--tls.client=required", "--security.login=required",
                         "--security.permissions=enforce", f"--security.admin_password_file={password}",
                         "--security.admins=Group:ops", f"--oidc.issuer={issuer}", "--oidc.audience=api,console",
                         "--console.oidc_client_id=console", console=True)

    def run(self, *words, stdin=""):
        return super().run(*words, *self.login, stdin=stdin)


class Logins(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        directory = cls.enterClassContext(brokers.Workspace()).directory
        cls.provider = cls.enterClassContext(Provider(directory))
        threading.Thread(target=cls.provider.serve_forever).start()
        cls.addClassCleanup(cls.provider.shutdown)
        cls.cluster = cls.enterClassContext(ClosedCluster(directory, cls.provider.issuer))
        cls.chromium = cls.enterClassContext(Chromium())
        cls.api = Api(cls.cluster.brokers[0].console, f"admin:{PASSWORD}")
        for name in ("cars", "salaries"):
            cls.api.create_topic(name, [{"value": f"one of the {name}"}])
            cls.api.commit(f"{name}-readers", name, 0)
            cls.api.register(f"{name}-value", '"string"')

    def setUp(self):
        self.tab = self.new_tab()

    def new_tab(self):
        return self.enterContext(Tab(self.chromium, f"http://{self.api.address}"))

    @staticmethod
    def log_in(tab, user, password=PASSWORD):
        tab.fill("User", user)
        tab.fill("Password", password)
        tab.click("Log in")

    def test_plain_grpc_uses_tls_and_logs_in_as_the_user(self):
        user = "<b>o'neil\"$(false)\\"
        self.api.call("SecurityService/UpdateUser", name=user, password=PASSWORD)
        self.api.call("SecurityService/CreateAcls", acls=[
            {"principal": f"User:{user}", "resource": "ACL_RESOURCE_TOPIC", "name": "hello",
             "pattern": "ACL_PATTERN_LITERAL", "operation": "ACL_OPERATION_WRITE"}])
        self.addCleanup(self.api.call, "SecurityService/DeleteAcls", filters=[{"principal": f"User:{user}"}])
        self.api.create_topic("hello")
        shutil.copy(self.cluster.ca, self.cluster.directory / "ca.pem")
        self.tab.open("connect")
        self.log_in(self.tab, user)
        run_plain_grpc(self.tab, self.cluster.directory, PASSWORD)
        self.assertEqual([record["value"] for record in self.cluster.records("hello")], ["Hello, Catamaran"] * 2)

    def test_a_reader_of_a_table_needs_no_right_to_its_settings(self) -> None:
        self.api.create_topic("locks", configs={"table": "write", "cleanup.policy": "compact",
                                                "min.compaction.lag.ms": "120000"})
        self.addCleanup(self.api.call, "TopicService/DeleteTopic", name="locks")
        self.api.call("TableService/WriteKeys", topic="locks", changes=[{"key": "aw==", "value": "dg=="}])
        self.api.call("SecurityService/UpdateUser", name="rita", password=PASSWORD)
        self.api.call("SecurityService/CreateAcls", acls=[
            {"principal": "User:rita", "resource": "ACL_RESOURCE_TOPIC", "name": "locks",
             "operation": "ACL_OPERATION_READ"}])
        self.addCleanup(self.api.call, "SecurityService/DeleteAcls", filters=[{"principal": "User:rita"}])
        self.addCleanup(self.tab.call, "Page.navigate", url="about:blank")  # it would poll without the right
        self.tab.open("topics/locks/keys")
        self.log_in(self.tab, "rita")
        self.tab.click("k")
        self.tab.see("write table", "Version\n0")
        self.assertNotRegex(self.tab.text(), "Add key|Change|Delete|Settings")

    def test_a_restricted_user_sees_only_what_is_allowed(self):
        admin = self.new_tab()
        admin.open("security")
        self.log_in(admin, "admin")
        admin.click("Create user")
        admin.fill("Name", "ada")
        admin.fill("Password", PASSWORD)
        admin.click("curl")
        self.assertNotIn(PASSWORD, admin.command())
        admin.click("Create")
        admin.click("ACLs")
        admin.click("Add ACL")
        admin.fill("Principal", "ada")
        admin.fill("Name", "car*")
        admin.click("Add")
        admin.see_column("ACLs", 3, ["Topic car* prefix"])
        admin.open("security/check-access?user=ada&name=salaries")
        admin.see("Denied", "No ACL allows User:ada")

        # A call that is denied would be an error in the browser's log.
        tab = self.tab
        tab.open("")
        self.log_in(tab, "ada")
        tab.see_column("Busiest topics", 0, ["cars"])
        self.assertEqual(tab.evaluate("user.visible('aside nav a').map((link) => link.innerText)"),
                         ["Overview", "Topics", "Schemas", "Groups", "Queues", "Transactions", "Client setup"])
        tab.click("cars")
        tab.see("one of the cars")
        for hidden in ("Produce", "Delete", "Empty", "Add partitions", "Settings"):
            self.assertNotIn(hidden, tab.text())
        for place, text in [("topics/cars/partitions", "cars-0"), ("topics/salaries", "or you can't see it"),
                            ("groups", "No consumer groups"), ("groups/salaries-readers", "describe on this group"),
                            ("transactions", "No transactions"), ("brokers", "describe on the cluster"),
                            ("mirrors", "alter on the cluster"),
                            ("settings", "describe-configs on the cluster"), ("connect", "--user ada")]:
            tab.open(place)
            tab.see(text)
            tab.wait_until_loaded()
        tab.open("schemas")
        tab.see_column("Subjects", 0, ["cars-value"])
        tab.click("cars-value")
        tab.see("GUID")
        for hidden in ("Register", "Delete"):
            self.assertNotIn(hidden, tab.text())
        tab.click("Subject settings")
        tab.see("must read the data")
        self.assertNotIn("Save", tab.text())
        tab.open("schemas/salaries-value")
        tab.see("describe on the topic salaries")

        self.cluster.run("acl", "allow", "ada", "--operation", "create", "--topic", "ada-*")
        tab.open("topics")
        tab.see_column("Topics", 0, ["cars"])
        self.assertNotIn("Create topic", tab.text())
        tab.fill("Filter topics", "ada-1")
        tab.click("Create topic")
        tab.fill("Name", "mine")
        tab.see("No ACL allows you to create")

    def test_the_trash_offers_only_what_is_allowed(self):
        tab, api = self.tab, self.api
        api.call("SecurityService/UpdateUser", name="tom", password=PASSWORD)
        api.call("SecurityService/CreateAcls", acls=[
            {"principal": "User:tom", "resource": "ACL_RESOURCE_TOPIC", "name": name, "pattern": "ACL_PATTERN_PREFIXED",
             "operation": f"ACL_OPERATION_{operation}"}
            for name, operation in [("tom-", "ALL"), ("shown", "DESCRIBE")]])
        for name in ("hidden", "shown", "tom-taken", "tom-own"):
            api.create_topic(name)
            if name != "tom-own":
                api.call("TopicService/DeleteTopic", name=name)
        tab.open("topics/tom-own/settings")
        self.log_in(tab, "tom")
        tab.see("A segment is deleted when its last record arrived")
        tab.click("Delete")
        tab.fill("Type tom-own to confirm", "tom-own")
        tab.click("Delete topic")
        tab.click("Trash")
        tab.see_column("Deleted topics", 2, ["User:tom", "User:admin", "User:admin"])
        offered = "user.visible('td button').map((button) => button.ariaLabel)"
        tab.wait_for("the actions", lambda: tab.evaluate(offered) == [
            "Undelete tom-own", "Purge tom-own", "Purge tom-taken"])
        tab.click("Undelete tom-own")
        tab.see("The topic comes back")
        self.assertIsNone(tab.evaluate("user.control('Name')"), "another name needs alter on the cluster")
        tab.click("Undelete topic")
        tab.see("Undeleted topic tom-own.")

        api.call("SecurityService/CreateAcls", acls=[
            {"principal": "User:tom", "resource": "ACL_RESOURCE_CLUSTER", "operation": "ACL_OPERATION_ALTER"}])
        tab.open("topics?trash=1")
        tab.see("tom-taken")
        tab.call("Page.reload")  # asks for the rights again
        tab.wait_for("no action without the right to delete", lambda: tab.evaluate(offered) == [
            "Undelete tom-taken", "Purge tom-taken"])
        api.call("TopicService/DeleteTopic", name="tom-own", purge=True)
        api.call("SecurityService/DeleteAcls", filters=[{"principal": "User:tom"}])
        tab.expect_errors(r"/api/.* 40[34] ")  # the page still shows the topic

    def test_a_login_that_ends_returns_to_the_same_place(self):
        tab, place = self.tab, "topics/cars/records?from=start"
        self.api.call("SecurityService/UpdateUser", name="bob", password=PASSWORD, add_groups=["ops"])
        tab.expect_errors(r"/api/.* 401 ")
        tab.open(place)
        self.log_in(tab, "bob", "wrong password")
        tab.see("UNAUTHENTICATED")
        for theme in ("light", "dark"):
            tab.use_system_theme(theme)
            self.assertEqual(tab.accessibility_problems(), [])
        self.log_in(tab, "bob")
        tab.see("one of the cars")

        self.api.call("SecurityService/UpdateUser", name="bob", password="battery staple")
        tab.see("Your login has ended")
        self.log_in(tab, "bob", "battery staple")
        tab.see("one of the cars")
        self.assertEqual(tab.place(), place)
        tab.hold_requests("logout")  # as without a quorum
        tab.click("Log out")
        tab.see("Logging out")
        self.assertNotIn("one of the cars", tab.text())
        tab.release_requests()
        tab.see("Log in to Catamaran")
        self.assertEqual(tab.evaluate("fetch('api/session').then((answer) => answer.json())")["principal"], "")

    def test_logs_in_at_a_provider(self):
        tab = self.tab
        brokers.wait_for("the provider's keys", lambda: "oidc_keys_loaded" in self.cluster.brokers[0].log())
        tab.expect_errors(f"^{self.provider.issuer}/authorize.*another origin")
        self.provider.refuses = True
        tab.open("topics/salaries")
        tab.click("Log in with single sign-on")
        tab.see("The provider refused the login: access_denied")
        self.provider.refuses = False
        tab.click("Log in with single sign-on")
        tab.see("olga", "one of the salaries")
        self.assertEqual(tab.evaluate("location.href"), f"{tab.origin}/#/topics/salaries")


if __name__ == "__main__":
    brokers.main()
