#!/usr/bin/python3
"""The gRPC port of real brokers: TLS, logins, rights that end, listeners and quotas.

  security_check.py --catamarand PATH --catamaran PATH
"""

import contextlib
import itertools
import pathlib
import re
import ssl
import sys
import time
import unittest

import grpc

sys.path.append(str(pathlib.Path(__file__).resolve().parents[3] / "harness"))
import brokers
import certificates
import plain_client
from plain_client import info_of, password

ADMIN = password("admin", "the first secret")
SECRET = "a user's secret"
TOPIC, GROUP, CLUSTER = 2, 3, 4
READ, WRITE, ALTER_CONFIGS = 3, 4, 11
EARLIEST = 2
RECORD = {"value": b"private"}


class Fixture(unittest.TestCase):
    def setUp(self):
        self.directory = self.enterContext(brokers.Workspace()).directory
        self.authority = certificates.Authority(self.directory)
        self.ca = self.authority.certificate
        self.identity = self.authority.issue("broker", names=certificates.BROKER_NAMES)

    def start(self, *flags):
        self.broker = self.enterContext(brokers.Broker(*self.identity.flags(), *flags))

    def start_closed(self, *flags):
        secret = self.directory / "password"
        secret.write_text("the first secret")
        self.start("--tls.client=required", "--security.login=required", "--security.metrics_login=false",
                   "--security.admin_user=admin", f"--security.admin_password_file={secret}", *flags)
        self.admin = self.client(ADMIN, ca=self.ca)

    def client(self, *headers, address=None, **options):
        client = plain_client.Client(address or self.broker.client, *headers, **options)
        self.addCleanup(client.close)
        return client

    def allow(self, user, *rights):
        self.admin.call("CreateAcls", acls=[{"principal": f"User:{user}", "operation": operation, "resource": resource,
                                             "name": name} for operation, resource, name in rights])

    def user(self, name, *rights):
        self.admin.call("UpdateUser", name=name, password=SECRET)
        if rights:
            self.allow(name, *rights)
        return self.client(password(name, SECRET), ca=self.ca)

    def create(self, topic, **fields):
        return self.admin.call("CreateTopic", name=topic, **{"partition_count": 1, **fields}).topic.topic_id


class TlsTest(Fixture):
    def serial(self):
        """Of the certificate that a new connection gets."""
        context = ssl.create_default_context(cafile=self.ca)
        context.set_alpn_protocols(["h2"])
        with context.wrap_socket(self.broker.connect("client"), server_hostname="localhost") as connection:
            return connection.getpeercert()["serialNumber"]

    def test_needs_no_authority_of_clients(self):
        self.start("--tls.client=required", "--tls.ca=")
        self.client(ca=self.ca).call("GetMetadata")

    def test_each_mode_takes_its_kind_of_connection_and_tells_of_the_other(self):
        with brokers.reserved_port() as off, brokers.reserved_port() as optional:
            self.start("--tls.client=required", *(
                f"--listeners.{mode}.{setting}" for mode, port in (("off", off), ("optional", optional))
                for setting in ("protocol=grpc", f"listen=127.0.0.1:{port}", f"tls={mode}")))
        for address, ca in ((self.broker.client, self.ca), (f"127.0.0.1:{off}", None),
                            (f"127.0.0.1:{optional}", None), (f"127.0.0.1:{optional}", self.ca)):
            self.client(address=address, ca=ca).call("GetMetadata")
        for _ in range(3):
            self.assertEqual(self.client().reason("GetMetadata"), "UNAVAILABLE")
        self.assertEqual(self.client(address=f"127.0.0.1:{off}", ca=self.ca).reason("GetMetadata"), "UNAVAILABLE")
        brokers.wait_for("the advice", lambda: "set listeners.off.tls to optional" in self.broker.log())
        self.assertIn("set tls.client to optional", self.broker.log())

    def test_a_replaced_certificate_serves_new_connections_and_open_ones_stay(self):
        self.start("--tls.client=required")
        self.admin = self.client(ca=self.ca)
        watch = self.admin.start("WatchMetadata")
        watch.next()
        before = self.serial()
        self.authority.issue("broker", names=certificates.BROKER_NAMES)
        brokers.wait_for("the new certificate", lambda: self.serial() != before)
        self.create("cars")
        while "cars" not in str(watch.next()):
            pass


class LoginTest(Fixture):
    def test_no_method_answers_without_a_login_but_health_checks_do(self):
        self.start_closed()
        stranger = self.client(ca=self.ca)
        self.assertIn("UpdateQuota", plain_client.methods())
        for method in plain_client.methods():
            self.assertEqual(stranger.reason(method), "UNAUTHENTICATED", method)
        with self.assertRaises(grpc.RpcError) as damaged:  # it isn't decoded
            stranger.channel.unary_unary("/catamaran.v1.ProducerService/Produce")(b"\xff" * 9)
        self.assertEqual(info_of(damaged.exception).reason, "UNAUTHENTICATED")
        self.assertEqual(stranger.channel.unary_unary("/grpc.health.v1.Health/Check")(b""), b"\x08\x01")

    def test_a_password_a_token_and_a_certificate_tell_who_calls(self):
        self.start_closed("--tls.client=optional")
        login = self.user("ada").call("Login")
        by_token = self.client(("authorization", f"Bearer {login.token}"), ca=self.ca)
        by_certificate = self.client(ca=self.ca, identity=self.authority.issue("bob"))
        self.assertEqual([login.principal, by_token.call("Login").principal, by_certificate.call("Login").principal],
                         ["User:ada", "User:ada", "User:CN=bob"])
        self.assertEqual(self.client(password("ada", "a wrong one"), ca=self.ca).reason("Login"), "UNAUTHENTICATED")
        self.assertIn("without TLS", self.client(ADMIN).start("Login").error().details())
        for bad in (certificates.Authority(self.directory, "other").issue("bob"), self.authority.issue("old", days=-1)):
            self.assertIn(self.client(ca=self.ca, identity=bad).reason("Login"), ("UNAVAILABLE", "UNAUTHENTICATED"))

    def test_a_refused_certificate_is_audited_once(self):
        audit = self.directory / "audit"
        self.start_closed(f"--audit.file={audit}")
        self.client(ca=self.ca, identity=self.authority.issue("bob")).call("Login")
        expired = self.authority.issue("old", days=-1)
        context = ssl.create_default_context(cafile=self.ca)
        context.set_alpn_protocols(["h2"])
        context.load_cert_chain(expired.certificate, expired.key)
        with (self.assertRaises(OSError),
              context.wrap_socket(self.broker.connect("client"), server_hostname="localhost") as connection):
            if not connection.recv(1):
                raise ConnectionResetError

        def refusals():
            return [event for event in brokers.json_lines(audit.read_text()) if event["outcome"] != "ok"]

        self.assertEqual([(event["action"], event["reason"]) for event in brokers.wait_for("the refusal", refusals)],
                         [("login", "UNAUTHENTICATED")])

    def test_a_client_that_names_another_caller_gains_nothing(self):
        self.start_closed()
        self.user("ada")
        caller = plain_client.message("catamaran.internal.v1.Caller")(principal="User:admin", is_broker=True)
        claim = ("catamaran-caller-bin", caller.SerializeToString())
        self.assertEqual(self.client(claim, ca=self.ca).reason("ListUsers"), "UNAUTHENTICATED")
        self.assertEqual(self.client(claim, password("ada", SECRET), ca=self.ca).reason("ListUsers"),
                         "PERMISSION_DENIED")

    def test_a_large_token_reaches_the_check_of_logins(self):
        self.start_closed()
        token = ("authorization", "Bearer " + "x" * 30_000)
        self.assertEqual(self.client(token, ca=self.ca).reason("ListUsers"), "UNAUTHENTICATED")

    def test_larger_headers_never_do(self):
        self.start_closed()
        for _ in range(5):
            client = self.client(("authorization", "Bearer " + "x" * 42_000), ca=self.ca)
            self.assertEqual(client.reason("ListUsers"), "RESOURCE_EXHAUSTED")

    def test_connections_without_a_valid_call_are_closed(self):
        self.start_closed("--limits.login_timeout_ms=3s", "--tls.client=optional")
        watch = self.admin.start("WatchMetadata")
        watch.next()
        beginnings = (b"", b"\x16", b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0")
        connections = [self.enterContext(self.broker.connect("client")) for _ in beginnings]
        for connection, beginning in zip(connections, beginnings, strict=True):
            connection.sendall(beginning)
        for connection in connections:
            with contextlib.suppress(ConnectionResetError):
                while connection.recv(4096):
                    pass
        counted = re.compile(r"connections_refused_total\S* [23]\n")  # gRPC can end the handshake first
        brokers.wait_for("their count", lambda: counted.search(self.broker.get("/metrics")[1]))
        self.create("cars")
        while "cars" not in str(watch.next()):
            pass

    def test_a_connection_is_read_only_so_far_until_its_login(self):
        self.start_closed("--limits.login_timeout_ms=3s", "--tls.client=optional")
        settings, acknowledgment = b"\0\0\0\4\0\0\0\0\0", b"\0\0\0\4\1\0\0\0\0"
        answers = b""
        with self.broker.connect("client") as connection, contextlib.suppress(ConnectionError):
            connection.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + settings * 12_000)
            while more := connection.recv(1 << 16):
                answers += more
        self.assertLessEqual(answers.count(acknowledgment) * len(settings), 80 << 10)
        self.assertIn(acknowledgment, answers)
        self.admin.call("ListUsers")
        self.assertNotIn("read_limit_missing", self.broker.log())

    def test_a_connection_has_few_open_health_checks(self):
        self.start_closed("--limits.login_timeout_ms=120s")
        channel = self.client(ca=self.ca).channel
        check, watch = channel.unary_unary("/grpc.health.v1.Health/Check"), channel.unary_stream(
            "/grpc.health.v1.Health/Watch")
        watches = [watch(b"\x0a\x01x"), *(watch(b"") for _ in range(7))]
        self.assertEqual([next(each) for each in watches], [b"\x08\x03"] + [b"\x08\x01"] * 7)
        self.assertEqual(check.future(b"").code(), grpc.StatusCode.RESOURCE_EXHAUSTED)
        watches[0].cancel()
        brokers.wait_for("room for a check", lambda: check.future(b"\x0a\x01x").code() == grpc.StatusCode.NOT_FOUND)
        self.broker.process.terminate()
        self.assertEqual(next(watches[1]), b"\x08\x02")
        for each in watches:
            each.cancel()
        self.assertEqual(self.broker.wait(), 0)

    def test_the_first_call_of_a_connection_can_be_large(self):
        self.start_closed()
        self.create("cars")
        records = [{"value": b"v" * 900_000}]
        for _ in range(5):
            calls = [self.client(ADMIN, ca=self.ca).start("Produce", topic="cars", records=records) for _ in range(4)]
            for call in calls:
                call.next()
        session = self.client(ADMIN, ca=self.ca).open("ProduceSession", open={"topic": "cars"})
        session.send(send={"records": records})
        session.close()
        self.assertEqual(len(list(session.answers)), 2)
        wrong = self.client(password("admin", "a wrong one"), ca=self.ca)
        self.assertEqual(wrong.reason("Produce", topic="cars", records=records), "UNAUTHENTICATED")

    def test_an_address_has_a_limit_of_connections(self):
        self.start("--limits.connections_per_address=2")
        first, second = self.client(), self.client()
        for client in (first, second):
            client.call("GetMetadata")
        with contextlib.closing(self.client()) as third:
            self.assertEqual(third.reason("GetMetadata"), "UNAVAILABLE")
        first.close()

        def is_served():
            with contextlib.suppress(grpc.RpcError), contextlib.closing(self.client()) as client:
                return client.call("GetMetadata")
            return None

        brokers.wait_for("room for a connection", is_served)


class EndOfAccessTest(Fixture):
    def open_at_coordinator(self, client, method, **first):
        """A stream after its first answer. A cluster's first group is told to retry until its coordinator runs."""
        def attempt():
            call = client.open(method, **first)
            try:
                call.next()
            except grpc.RpcError as error:
                if error.code() != grpc.StatusCode.UNAVAILABLE:
                    raise
                return None
            return call
        return brokers.wait_for(f"a coordinator for {method}", attempt)

    def open_all(self, client):
        """Idle streams and waiting calls of each kind, with only the rights of a producer, a consumer and a worker."""
        partition = {"topic_id": self.topic_id}
        client.call("InitProducerId")
        client.call("Produce", topic="cars", records=[RECORD])
        (data,) = client.call("FetchBatches", partitions=[{"partition": partition}]).partitions
        calls = {
            "ProduceSession": client.open("ProduceSession", open={"topic": "cars"}),
            "AppendStream": client.open("AppendStream",
                                        append={"batches": [{"partition": partition, "batch": data.batches}]}),
            "FetchStream": client.open("FetchStream", positions=[{"partition": partition}], add_credit_bytes=9999),
            "WatchMetadata": client.start("WatchMetadata"),
        }
        for call in calls.values():
            call.next()
        calls["Consume"] = self.open_at_coordinator(
            client, "Consume", open={"group": "readers", "topics": ["cars"], "offset_reset": EARLIEST})
        calls["GroupSession"] = self.open_at_coordinator(
            client, "GroupSession",
            heartbeat={"group": "members", "member_id": "m", "subscription": {"topics": ["cars"]}})
        self.assertTrue(calls["AppendStream"].next().results[0].HasField("receipt"))
        while not calls["Consume"].next().HasField("records"):
            pass
        calls["Fetch"] = client.start("Fetch", topic="cars", offset=2, max_wait_ms=60_000)
        calls["FetchBatches"] = client.start("FetchBatches", partitions=[{"partition": partition, "offset": 2}],
                                             min_bytes=1, max_wait_ms=60_000)
        self.admin.call("CreateQueue", queue="jobs", topics=["cars"], configs={"share.auto.offset.reset": "latest"})
        calls["Receive"] = self.open_at_coordinator(client, "Receive", open={"queue": "jobs"})
        calls["Pull"] = client.start("Pull", queue="jobs", max_wait_ms=60_000)
        client.call("GetMetadata")
        return calls

    def start_with_user(self, *flags):
        self.start_closed(*flags)
        self.topic_id = self.create("cars")
        return self.user("ada", (WRITE, TOPIC, "cars"), (READ, TOPIC, "cars"), (READ, GROUP, "readers"),
                         (READ, GROUP, "members"), (READ, GROUP, "jobs"))

    def test_calls_end_with_their_right_and_tell_no_name(self):
        calls = self.open_all(self.start_with_user())
        self.admin.call("DeleteAcls", filters=[{"principal": "User:ada"}])
        revoked = time.monotonic()
        for method, call in calls.items():
            with self.subTest(method):
                error = self.refusal(call)
                self.assertEqual(error[0], "WATCH_EXPIRED" if method == "WatchMetadata" else "PERMISSION_DENIED")
                if method != "Fetch":  # whose request has the name
                    self.assertNotIn("cars", error[1])
        took = time.monotonic() - revoked
        print(f"all calls ended within {took:.1f} s", file=sys.stderr)
        self.assertLess(took, 45, "the reads have waited for their own time limit")

    def refusal(self, call):
        """The reason and the text. A call that had not begun to wait has them in its answer."""
        try:
            error = list(call.answers)[-1].partitions[0].error
        except grpc.RpcError as failed:
            return info_of(failed).reason, failed.details() + str(info_of(failed))
        return error.reason, str(error)

    def test_calls_end_when_the_password_changes(self):
        calls = self.open_all(self.start_with_user())
        self.admin.call("UpdateUser", name="ada", password="another secret")
        for method, call in calls.items():
            self.assertIn(self.refusal(call)[0], ("LOGIN_EXPIRED", "UNAUTHENTICATED"), method)

    def test_a_connection_ends_after_its_login_unless_it_has_another(self):
        idle = self.start_with_user("--limits.login_timeout_ms=3s")
        busy = self.client(*idle.headers, ca=self.ca)
        for client in (idle, busy):
            client.call("GetMetadata")
        busy.headers = (ADMIN,)
        watch = busy.start("WatchMetadata")
        watch.next()
        self.admin.call("UpdateUser", name="ada", password="another secret")
        brokers.wait_for("the end of both", lambda: not self.admin.call("ListBudgets", principal="User:ada").budgets)
        self.create("bikes")
        while "bikes" not in str(watch.next()):
            pass

    def test_a_consumer_whose_token_expires_leaves_its_group(self):
        self.start_with_user("--security.token_lifetime_ms=2s").call("Produce", topic="cars", records=[RECORD])
        numbers = itertools.count()

        def commits_and_leaves():
            """False if a busy machine took longer than the token lasts, or than the member has to leave."""
            group = f"group-{next(numbers)}"
            client = self.client(("authorization", f"Bearer {self.admin.call('Login').token}"), ca=self.ca)
            stream = client.open("Consume", open={"group": group, "topics": ["cars"], "offset_reset": EARLIEST,
                                                  "automatic_acknowledge": True, "session_timeout_ms": 600_000})
            self.assertEqual(info_of(stream.error()).reason, "LOGIN_EXPIRED")
            return (self.admin.call("FetchOffsets", group=group).offsets
                    and not self.admin.call("DescribeGroup", group=group).members)

        brokers.wait_for("a member that commits and leaves", commits_and_leaves)

    def test_a_watch_follows_the_acls(self):
        ada = self.start_with_user()
        self.create("hidden")
        watch = ada.start("WatchMetadata")
        first = watch.next()
        self.assertEqual([topic.name for topic in first.snapshot.topics], ["cars"])
        self.allow("ada", (READ, TOPIC, "hidden"))
        self.assertEqual(info_of(watch.error()).reason, "WATCH_EXPIRED")
        self.assertEqual(ada.reason("WatchMetadata", from_revision=first.revision), "WATCH_EXPIRED")
        self.assertEqual([topic.name for topic in ada.start("WatchMetadata").next().snapshot.topics],
                         ["cars", "hidden"])

    def test_open_names_need_alter_and_end_a_watch(self):
        ada = self.start_with_user()
        self.create("hidden")
        self.allow("ada", (ALTER_CONFIGS, CLUSTER, ""))
        opens = {"set_configs": {"allow.everyone.if.no.acl.found": "true"}}
        ada.call("UpdateClusterConfig", set_configs={"log.level": "info"})
        self.assertEqual(ada.reason("UpdateClusterConfig", **opens), "PERMISSION_DENIED")
        watch = ada.start("WatchMetadata")
        self.assertEqual([topic.name for topic in watch.next().snapshot.topics], ["cars"])
        self.admin.call("UpdateClusterConfig", **opens)
        self.assertEqual(info_of(watch.error()).reason, "WATCH_EXPIRED")
        self.assertEqual([topic.name for topic in ada.start("WatchMetadata").next().snapshot.topics],
                         ["cars", "hidden"])


class ListenersTest(Fixture):
    def test_a_password_without_tls_needs_the_key(self):
        addresses = {name: f"127.0.0.1:{self.enterContext(brokers.reserved_port())}" for name in ("mesh", "bare")}
        self.start_closed("--listeners.mesh.cleartext_logins=true", *(
            f"--listeners.{name}.{key}" for name, address in addresses.items()
            for key in ("protocol=grpc", "tls=optional", f"listen={address}")))
        self.assertEqual(self.client(ADMIN, address=addresses["mesh"]).call("Login").principal, "User:admin")
        for headers, name in (([ADMIN], "bare"), ([password("admin", "wrong")], "mesh"), ([], "mesh")):
            self.assertEqual(self.client(*headers, address=addresses[name]).reason("Login"), "UNAUTHENTICATED")

    def test_every_address_is_of_the_callers_listener(self):
        cluster = self.enterContext(contextlib.ExitStack()).push(brokers.Cluster(2))  # not started yet
        outside = {}
        for broker in cluster.brokers:
            outside[broker.node] = broker.reserve_address()
            broker.flags += ["--listeners.outside.protocol=grpc", f"--listeners.outside.listen={outside[broker.node]}",
                             f"--listeners.outside.advertised=outside-{broker.node}.example:7"]
        cluster.start()
        self.admin = self.client(address=cluster.brokers[0].client)
        partition = {"topic_id": self.create("cars", partition_count=0, assignments=[{"replicas": [2]}])}
        inside = {broker.node: broker.client for broker in cluster.brokers}
        advertised = {node: f"outside-{node}.example:7" for node in outside}
        for listening, expected in ((inside, inside), (outside, advertised)):
            client = self.client(address=listening[1])
            for listed in (client.call("GetMetadata").brokers, client.call("GetClusterInfo").brokers,
                           client.start("WatchMetadata").next().snapshot.brokers,
                           [one.broker for one in client.call("ListBrokers").brokers]):
                self.assertEqual({one.broker_id: one.address for one in listed}, expected)
            quorum = client.call("DescribeQuorum", stale=True).quorum
            self.assertEqual({one.node_id: one.address for one in (*quorum.members, quorum.leader)}, expected)
            for error in (client.call("FetchBatches", partitions=[{"partition": partition}]).partitions[0].error,
                          client.call("AppendBatches", batches=[{"partition": partition}]).results[0].error,
                          client.open("FetchStream", positions=[{"partition": partition}]).next().data.error):
                self.assertEqual(error.metadata["leader_address"], expected[2])
            follower = self.client(address=listening[3 - quorum.leader.node_id])
            self.assertEqual(info_of(follower.start("DescribeQuorum").error()).metadata["leader_address"],
                             expected[quorum.leader.node_id])


class QuotaTest(Fixture):
    """A busy machine only makes clients slower. So these assert that they aren't too fast, and print their rates."""

    RATE = 1_000_000
    VALUE = b"v" * 100_000
    COUNT = 30

    def setUp(self):
        super().setUp()
        self.broker = self.enterContext(brokers.Broker())
        self.admin = self.client()
        self.topic_id = self.create("cars")

    def limit(self, client_id, **limits):
        self.admin.call("UpdateQuota", entity={"client_id": client_id}, set=limits)
        return self.client(("catamaran-client-id", client_id))

    @contextlib.contextmanager
    def paced(self, what, seconds):
        """An idle client gets one second at once."""
        began = time.monotonic()
        yield
        took = time.monotonic() - began
        print(f"{what}: {took:.2f} s, and its quota allows {seconds - 1:.2f} s", file=sys.stderr)
        self.assertGreater(took, 0.9 * (seconds - 1))

    def test_bytes_are_paced_also_for_clients_that_pipeline(self):
        seconds = self.COUNT * len(self.VALUE) / self.RATE
        records = [{"value": self.VALUE}]
        self.limit("one", producer_byte_rate=self.RATE, consumer_byte_rate=self.RATE)
        client = self.client(agent="one")
        with self.paced("Produce", seconds):
            for call in [client.start("Produce", topic="cars", records=records) for _ in range(self.COUNT)]:
                call.next()
        with self.paced("Fetch", seconds):
            for call in [client.start("Fetch", topic="cars", offset=at, max_records=1) for at in range(self.COUNT)]:
                call.next()

        client = self.limit("two", producer_byte_rate=self.RATE, consumer_byte_rate=self.RATE)
        with self.paced("Consume", seconds):
            stream = client.open("Consume", open={"group": "g", "topics": ["cars"], "offset_reset": EARLIEST})
            count = 0
            while count < self.COUNT:
                count += len(stream.next().records.records)
        with self.paced("ProduceSession", seconds):
            stream = client.open("ProduceSession", open={"topic": "cars"})
            for number in range(self.COUNT):
                stream.send(send={"message_id": number, "records": records})
            stream.close()
            self.assertEqual(len(list(stream.answers)), self.COUNT + 1)

    def test_a_large_debt_is_refused_and_holds_up_nobody_else(self):
        client = self.limit("slow", producer_byte_rate=100)
        paused = client.start("Produce", topic="cars", records=[{"value": self.VALUE}])
        brokers.wait_for("the record", lambda: self.admin.call("Fetch", topic="cars").records)
        self.assertEqual(client.reason("Produce", topic="cars", records=[RECORD]), "QUOTA_EXCEEDED")
        self.admin.call("Produce", topic="cars", records=[RECORD])
        self.assertEqual(client.call("Fetch", topic="cars").next_offset, 2)
        self.assertEqual(self.broker.stop(), 0)
        paused.answers.cancel()

    def test_partitions_and_time_are_charged(self):
        client = self.limit("maker", controller_mutation_rate=4)
        with self.paced("partitions", 12 / 4):
            client.call("CreateTopic", name="more", partition_count=4)
            client.call("CreatePartitions", name="more", partition_count=6)
            client.call("DeleteTopic", name="more")
        client = self.limit("busy", request_percentage=0.00001)
        with self.assertRaises(grpc.RpcError) as refused:
            brokers.wait_for("a refusal", lambda: not client.call("GetMetadata"))
        self.assertEqual(info_of(refused.exception).reason, "QUOTA_EXCEEDED")


if __name__ == "__main__":
    brokers.main()
