#!/usr/bin/python3
"""Each way to end access, against each port and each kind of login. One broker gets the change, and another is tried.

  access_test.py --catamaran PATH --catamarand PATH
"""

import contextlib
import dataclasses
import socket
import ssl
import sys
import time
from typing import Any

import grpc

from closed_cluster import SECRET, ClosedCluster, brokers, certificates, kafka_wire, plain_client

from provider import Provider  # isort: skip (closed_cluster has made these importable)
from web_client import Web, basic, events  # isort: skip

SHORT_SECONDS = 6  # of the first broker's tokens
TEAM = "Group:a-team-with-a-long-name-7"  # in the provider's tokens
STREAMS_END_WITHIN = 30  # on a busy machine; the test prints the time
HTTP_PATHS = {"console": "/api/topics/cars/records?limit=1", "schemas": "/subjects/cars-value/versions",
              "http": "/metrics"}


@dataclasses.dataclass
class Login:
    kind: str
    user: str = ""  # with the password SECRET
    token: str = ""
    identity: Any = None
    cookies: dict[str, str] = dataclasses.field(default_factory=dict)  # that have the token


class AccessTest(ClosedCluster):
    def setUp(self):
        super().setUp()
        self.provider = self.enterContext(Provider(self.directory))
        self.audit = self.directory / "audit"
        self.prepare(2, f"--oidc.issuer={self.provider.issuer}", "--oidc.audience=catamaran")
        self.first, self.tried = self.cluster.brokers
        self.first.flags += [f"--security.token_lifetime_ms={SHORT_SECONDS}s"]
        self.tried.flags += [f"--audit.file={self.audit}"]
        self.start()
        brokers.wait_for("the provider's keys", lambda: "oidc_keys_loaded" in self.tried.log())
        self.topic_id = self.admin.call("CreateTopic", name="cars", assignments=[{"replicas": [2]}]).topic.topic_id
        self.admin.call("Produce", topic="cars", records=[{"value": b"private"}])
        self.admin.call("RegisterSchema", subject="cars-value", schema={"format": 1, "text": '"string"'})

    def allow(self, *names):
        self.admin.call("CreateAcls", acls=[
            {"principal": f"User:{name}", "operation": f"ACL_OPERATION_{operation}",
             "resource": f"ACL_RESOURCE_{resource}", "name": topic}
            for name in names
            for operation, resource, topic in (("READ", "TOPIC", "cars"), ("DESCRIBE", "CLUSTER", ""))])
        self.wait_until_all_brokers_know()

    def logins_by_password(self, user):
        self.admin.call("UpdateUser", name=user, password=SECRET)
        self.allow(user)
        web = Web(self.tried, tls=self.tls)
        self.assertEqual(web.ask("/api/session/login", {"user": user, "password": SECRET}).status, 200)
        return [Login("password", user), Login("token", token=self.client(user, 1).call("Login").token),
                Login("cookie", token="".join(web.cookies.values()), cookies=web.cookies)]

    def connect_grpc(self, login):
        headers = [plain_client.password(login.user, SECRET)] if login.user else []
        headers += [("authorization", f"Bearer {login.token}")] if login.token else []
        return self.enterContext(contextlib.closing(
            plain_client.Client(self.tried.client, *headers, ca=self.authority.certificate, identity=login.identity)))

    def connect_kafka(self, login, mechanism):
        connection = kafka_wire.Connection(self.tried, self.tls_of(login.identity))
        self.addCleanup(connection.close)
        if mechanism:
            connection.log_in(mechanism, login.user, login.token or SECRET)
        return connection

    def browser(self, login, port):
        headers = basic(login.user, SECRET) if login.user else {}
        web = Web(self.tried, headers, self.tls_of(login.identity))
        web.address = getattr(self.tried, port)
        if login.cookies and port == "console":
            web.cookies = dict(login.cookies)
        elif login.token:
            web.headers = {"Authorization": f"Bearer {login.token}"}
        return web

    def requests_of(self, login):
        """By name. Each is true if it's served."""
        kept = self.connect_grpc(login)
        requests = {"gRPC": lambda: self.connect_grpc(login).call("Fetch", topic="cars").records,
                    "gRPC, open": lambda: kept.call("Fetch", topic="cars").records}
        for how in ("PLAIN", *kafka_wire.SCRAM_HASHES) if login.user else ("OAUTHBEARER" if login.token else "",):
            held = self.connect_kafka(login, how)
            requests[f"Kafka {how}"] = lambda how=how: self.connect_kafka(login, how).can_describe("cars")
            requests[f"Kafka {how}, open"] = lambda held=held: held.can_describe("cars")
        for port, path in HTTP_PATHS.items():
            requests[port] = lambda port=port, path=path: self.browser(login, port).ask(path).status == 200
        return {f"{login.kind} on {name}": request for name, request in requests.items()}

    def streams_of(self, login):
        """Each returns when its idle stream has ended with an error."""
        fetch = self.connect_grpc(login).open("FetchStream", positions=[{"partition": {"topic_id": self.topic_id}}],
                                              add_credit_bytes=9999)
        fetch.next()
        follow = self.enterContext(self.browser(login, "console").open("/api/topics/cars/records?follow&format=events"))
        return [lambda: self.assertTrue(plain_client.info_of(fetch.error()).reason),
                lambda: self.assertIn("reason", list(events(follow))[-1]["data"])]

    @staticmethod
    def served(requests):
        names = set()
        for name, request in requests.items():
            with contextlib.suppress(ConnectionError, grpc.RpcError):
                names |= {name} if request() else set()
        return names

    def open_all(self, logins):
        requests = {name: request for login in logins for name, request in self.requests_of(login).items()}
        return requests, [stream for login in logins for stream in self.streams_of(login)]

    def wait_for_ends(self, since, streams):
        for stream in streams:
            stream()
        took = time.time() - since
        print(f"{self.id()}: {len(streams)} streams ended within {took:.1f} s", file=sys.stderr)
        self.assertLess(took, STREAMS_END_WITHIN)

    def walk(self, logins, end):
        requests, streams = self.open_all(logins)
        self.assertEqual(self.served(requests), set(requests))
        since = time.time()
        end()
        self.wait_until_all_brokers_know()
        self.assertEqual(self.served(requests), set())
        self.wait_for_ends(since, streams)

    def test_a_new_password_by_grpc(self):
        self.walk(self.logins_by_password("ada"),
                  lambda: self.admin.call("UpdateUser", name="ada", password="another secret"))

    def test_a_new_password_by_kafkas_protocol(self):
        self.walk(self.logins_by_password("ada"), lambda: self.kafka("admin").set_password("ada", "another secret"))

    def test_a_deleted_user(self):
        self.walk(self.logins_by_password("ada"), lambda: self.admin.call("DeleteUser", name="ada"))

    def test_a_logout(self):
        password, _, cookie = self.logins_by_password("ada")
        web = Web(self.first, tls=self.tls)
        web.cookies = dict(cookie.cookies)
        self.walk([cookie], lambda: self.assertEqual(web.ask("/api/session/logout", {}).status, 200))
        self.assertTrue(self.connect_grpc(password).call("Fetch", topic="cars").records)

    def test_a_removed_acl(self):
        self.allow("CN=frank", "grace")
        others = [Login("certificate", identity=self.authority.issue("frank")),
                  Login("OIDC token", token=self.provider.token("grace", 600))]
        self.walk([*self.logins_by_password("ada"), *others], lambda: self.admin.call("DeleteAcls", filters=[{}]))

    def test_an_expired_token(self):
        self.logins_by_password("ada")
        self.allow("grace")
        ada = self.client("ada")

        def open_in_time():
            """None if a busy machine took longer than the tokens last."""
            logins = [Login("OIDC token", token=self.provider.token("grace", SHORT_SECONDS))]
            own = ada.call("Login")
            with contextlib.suppress(ConnectionError, grpc.RpcError):
                requests, streams = self.open_all([*logins, Login("token", token=own.token)])
                if self.served(requests) == set(requests):
                    return own.expires_at_ms / 1000, requests, streams
            return None

        expiry, requests, streams = brokers.wait_for("logins that work", open_in_time)
        self.wait_for_ends(expiry, streams)
        self.assertEqual(self.served(requests), set())

    def test_a_connection_with_a_renewed_token_outlasts_its_first_one(self):
        self.allow("grace", "heidi")

        def log_in(user, seconds):
            """None if a busy machine took longer than the token lasts."""
            client = self.connect_grpc(Login("OIDC token", token=self.provider.token(user, seconds)))
            with contextlib.suppress(grpc.RpcError):
                return client.call("GetMetadata") and client
            return None

        renewed = brokers.wait_for("a login", lambda: log_in("grace", SHORT_SECONDS))
        renewed.headers = [("authorization", f"Bearer {self.provider.token('grace', 600)}")]
        renewed.call("GetMetadata")
        brokers.wait_for("a later login", lambda: log_in("heidi", SHORT_SECONDS + 3))
        admin = self.client("admin", 1)
        self.assertTrue(admin.call("ListBudgets", principal="User:heidi").budgets)
        brokers.wait_for("its end", lambda: not admin.call("ListBudgets", principal="User:heidi").budgets)
        self.assertTrue(admin.call("ListBudgets", principal="User:grace").budgets, "its connection was closed")

    def test_dead_letters_end_with_a_right_of_whoever_has_set_them_up(self):
        def acl(principal, operation, resource, name):
            return {"principal": principal, "operation": f"ACL_OPERATION_{operation}",
                    "resource": f"ACL_RESOURCE_{resource}", "name": name}

        def take_over(client):
            self.wait_until_all_brokers_know()
            client.call("UpdateGroupConfig", group_id="jobs", set_configs={"errors.deadletterqueue.topic.name": "dead"})
            self.wait_until_all_brokers_know()

        def reject():
            self.wait_until_all_brokers_know()
            self.admin.call("Produce", topic="cars", records=[{"value": b"private"}])
            (job,) = self.admin.call("Pull", queue="jobs", max_records=1, max_wait_ms=20_000).deliveries
            self.admin.call("Settle", queue="jobs", settlements=[{"receipt": job.receipt, "outcome": "OUTCOME_REJECT"}])

        def wait_for(letters, error=""):
            def is_there():
                queue = self.admin.call("DescribeQueue", queue="jobs")
                return queue.queue.counts.dead == letters and error in str(queue)
            brokers.wait_for(f"{letters} dead letters {error}", is_there)
            self.assertEqual(len(self.admin.call("Fetch", topic="dead").records), letters)

        created = self.admin.call("CreateQueue", queue="jobs", topics=["cars"],
                                  configs={"errors.deadletterqueue.topic.name": "dead"})
        self.assertNotIn("author", str(created))
        rights = [("ALL", "GROUP", "jobs"), ("READ", "TOPIC", "cars"), ("WRITE", "TOPIC", "dead")]
        self.admin.call("CreateAcls", acls=[acl(who, *each) for who in ("User:ada", TEAM) for each in rights])
        self.admin.call("UpdateUser", name="ada", password=SECRET)
        take_over(self.client("ada"))
        self.admin.call("UpdateUser", name="ada", password="another secret")
        reject()
        wait_for(1)
        self.admin.call("DeleteUser", name="ada")
        reject()
        wait_for(1, "User:ada was deleted")
        self.admin.call("UpdateGroupConfig", group_id="jobs", set_configs=dict(created.configs))  # takes nothing over
        self.wait_until_all_brokers_know()
        reject()
        wait_for(1, "User:ada was deleted")
        grace = self.connect_grpc(Login("OIDC token", token=self.provider.token("grace", 600)))
        for letters, right in enumerate(rights[1:], 3):
            take_over(grace)
            wait_for(letters)
            self.admin.call("DeleteAcls", filters=[acl(TEAM, *right)])
            reject()
            wait_for(letters, "User:grace")
            self.admin.call("CreateAcls", acls=[acl(TEAM, *right)])
        wait_for(5)

    def test_a_refused_certificate_is_audited_on_each_port(self):
        tls = self.tls_of(certificates.Authority(self.directory, "foreign").issue("mallory"))
        tls.set_alpn_protocols(["h2", "http/1.1"])
        ports = ("client", "kafka", *HTTP_PATHS)
        for count, port in enumerate(ports, 1):
            with contextlib.suppress(ssl.SSLError, ConnectionError), tls.wrap_socket(
                    self.tried.connect(port), server_hostname="localhost") as connection:
                connection.shutdown(socket.SHUT_WR)
                connection.recv(1)
            brokers.wait_for(f"a line for {port}", lambda count=count: count <= sum(
                '"certificate"' in line and '"denied"' in line for line in self.audit.read_text().splitlines()))


if __name__ == "__main__":
    brokers.main()
