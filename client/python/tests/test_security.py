from __future__ import annotations

import itertools
import pathlib
import shutil
import subprocess
import tempfile
import unittest
from typing import Any

import grpc
from mock_broker import WAIT_SECONDS, MockBroker, fail
from test_producer import acknowledge, open_session

from catamaran import (
    Acl,
    Admin,
    CatamaranError,
    Consumer,
    OutcomeUnknownError,
    PartitionConsumer,
    PermissionDeniedError,
    Producer,
    Quota,
    Security,
    TlsError,
    UnauthenticatedError,
    _proto,
)


class SecurityTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)
        self.ca = self.certificate("broker")
        self.broker = self.serve("broker")

    def certificate(self, name: str) -> pathlib.Path:
        """It's its own authority. The key is beside it."""
        command = (
            f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN={name} "
            f"-keyout {name}.key -out {name}.pem -addext subjectAltName=IP:127.0.0.1,DNS:brokers.example"
        )
        subprocess.run(command.split(), cwd=self.folder, check=True, capture_output=True)
        return self.folder / f"{name}.pem"

    def serve(self, name: str | None) -> MockBroker:
        pairs = [tuple((self.folder / f"{name}.{end}").read_bytes() for end in ("key", "pem"))] if name else []
        broker = MockBroker(grpc.ssl_server_credentials(pairs) if pairs else None)  # type: ignore[arg-type]
        broker.on_call = lambda *_: _proto.ListTopicsResponse()
        self.addCleanup(broker.close)
        return broker

    def list_topics(self, address: str | list[str], security: Security | None, timeout: float = WAIT_SECONDS) -> None:
        with Admin(address, security=security, timeout=timeout) as admin:
            admin.list_topics()

    def test_sends_the_password_and_the_client_id(self) -> None:
        seen: dict[str, Any] = {}

        def answer(name: str, request: object, context: grpc.ServicerContext) -> object:
            seen.update(context.invocation_metadata())
            return _proto.CreateAclsResponse()

        self.broker.on_call = answer
        address, ca_file, password = self.broker.address, self.ca, "pä:ss"
        # The example of README.md.
        security = Security(ca_file=ca_file, user="ada", password=password)
        with Admin(address, security=security, client_id="billing") as admin:
            admin.create_acls(Acl("User:bob", "write", "topic", "cars"))
        self.assertEqual(("Basic YWRhOnDDpDpzcw==", "billing"), (seen["authorization"], seen["catamaran-client-id"]))
        self.assertNotIn("pä:ss", repr(security))

    def test_invalid_settings(self) -> None:
        self.assertRaises(ValueError, Security, user="ada")
        self.assertRaises(ValueError, Security, user="a:b", password="c")
        self.assertRaises(ValueError, Security, user="a", password="b", token=str)
        self.assertRaises(ValueError, Security, key_file="key")
        self.assertRaises(ValueError, Admin, "a:1", client_id="two\nlines")
        self.certificate("other")
        mismatched = Security(certificate_file=self.ca, key_file=self.folder / "other.key")
        for security in (Security(self.folder / "missing"), Security(self.folder / "broker.key"), mismatched):
            self.assertRaises(OSError, Admin, "a:1", security=security)

    def test_a_failed_handshake_names_its_cause(self) -> None:
        self.list_topics(self.broker.address, Security(self.ca, server_name="brokers.example"))
        for address, security, cause in [
            (self.broker.address, Security(self.certificate("other")), "certificate.verify.failed"),
            (self.broker.address, Security(user="ada", password="secret"), "certificate.verify.failed"),
            (self.broker.address, Security(self.ca, server_name="other.example"), "Cause: .*name"),
            (self.serve(None).address, Security(self.ca), "wrong.version"),
        ]:
            with self.subTest(cause), self.assertRaisesRegex(TlsError, f"(?i){cause}"):
                self.list_topics(address, security)

    def test_a_port_with_tls_is_named_as_a_cause(self) -> None:
        with (
            self.assertRaisesRegex(CatamaranError, "both sides"),
            Admin(self.broker.address, timeout=0.5) as admin,
        ):
            for _ in range(int(WAIT_SECONDS)):
                try:
                    admin.list_topics()
                except CatamaranError as error:
                    if "in time" not in error.message:  # else the machine is busy
                        raise

    def test_one_bad_certificate_leads_to_the_next_broker(self) -> None:
        self.certificate("other")
        addresses = [self.serve("other").address, self.broker.address]
        for _ in range(8):  # the first broker is random
            self.list_topics(addresses, Security(self.ca))

    def test_reads_replaced_files(self) -> None:
        trusted = self.certificate("other")
        with Admin(self.broker.address, security=Security(trusted)) as admin:
            self.assertRaises(TlsError, admin.list_topics)
            self.ca.replace(trusted)
            admin.list_topics()

    def test_a_bad_token_is_reported_and_not_shown(self) -> None:
        with self.assertRaisesRegex(UnauthenticatedError, "visible ASCII") as raised:
            self.list_topics(self.broker.address, Security(self.ca, token=lambda: "top\nsecret"))
        self.assertNotIn("secret", str(raised.exception))
        self.assertEqual("UNAUTHENTICATED", raised.exception.reason)

    def test_a_failed_token_callback_is_retried(self) -> None:
        calls = itertools.count()

        def token() -> str:
            if next(calls) < 2:
                raise OSError("the provider is down")
            return "token"

        security = Security(self.ca, token=token)
        with self.assertLogs("catamaran", "INFO") as logs, Producer(self.broker.address, security=security) as producer:
            future = producer.send("cars", "parked")
            stream = self.broker.next_stream()
            open_session(stream)
            request = stream.receive()
            self.assertEqual(1, len(request.send.records))
            acknowledge(stream, request, 7)
            self.assertEqual(7, future.result(WAIT_SECONDS).offset)
        self.assertIn("OSError: the provider is down (LOGIN_EXPIRED)", logs.output[0])

    def test_an_expired_login_resumes_with_a_fresh_token(self) -> None:
        token = "first"
        with Producer(self.broker.address, security=Security(self.ca, token=lambda: token)) as producer:
            future = producer.send("cars", "parked")
            stream = self.broker.next_stream()
            open_session(stream)
            request = stream.receive()
            token = "second"
            stream.end("LOGIN_EXPIRED", grpc.StatusCode.UNAUTHENTICATED)
            stream = self.broker.next_stream()
            self.assertIn(("authorization", "Bearer second"), stream.context.invocation_metadata())
            self.assertTrue(open_session(stream).HasField("resume"))
            self.assertEqual(request, stream.receive())
            acknowledge(stream, request, 7)
            self.assertEqual(7, future.result(WAIT_SECONDS).offset)

    def test_a_revoked_right_rejects_records_unless_an_earlier_attempt_is_in_doubt(self) -> None:
        with Producer(self.broker.address, security=Security(self.ca)) as producer:
            for earlier, error in [([], PermissionDeniedError), (["LOGIN_EXPIRED"], OutcomeUnknownError)]:
                sent = producer.send("cars", "parked")
                for reason in [*earlier, "PERMISSION_DENIED"]:
                    stream = self.broker.next_stream()
                    open_session(stream)
                    message_id = stream.receive().send.message_id
                    notice = _proto.ProduceSessionResponse.End(maybe_stored=[message_id] if reason in earlier else [])
                    stream.send(_proto.ProduceSessionResponse(message_id=-2, end=notice))
                    stream.end(reason)
                self.assertRaisesRegex(error, "PERMISSION_DENIED", sent.result, WAIT_SECONDS)

    def test_consumers_raise_refusals(self) -> None:
        with Consumer(self.broker.address, "cars", group="g", security=Security(self.ca)) as consumer:
            self.broker.next_stream().end("LOGIN_EXPIRED", grpc.StatusCode.UNAUTHENTICATED)
            self.broker.next_stream().end("UNAUTHENTICATED", grpc.StatusCode.UNAUTHENTICATED)
            self.assertRaisesRegex(UnauthenticatedError, "It is UNAUTHENTICATED", consumer.poll, WAIT_SECONDS)
        self.broker.on_call = lambda _, __, call: fail(call, grpc.StatusCode.PERMISSION_DENIED, "PERMISSION_DENIED")
        with PartitionConsumer(self.broker.address, "cars", {0: 0}, security=Security(self.ca)) as reader:
            self.assertRaises(PermissionDeniedError, reader.poll, WAIT_SECONDS)

    def test_manages_users_acls_and_quotas(self) -> None:
        requests = []

        def echo(name: str, request: Any, context: object) -> object:
            requests.append(request)
            if name.endswith("DeleteAcls"):
                return _proto.DeleteAclsResponse(acls=request.filters)
            if name.endswith("UpdateQuota"):
                return _proto.UpdateQuotaResponse(quota=_proto.Quota(entity=request.entity, limits=request.set))
            return _proto.UpdateUserResponse(user=_proto.User(name=request.name, groups=request.add_groups))

        self.broker.on_call = echo
        with Admin(self.broker.address, security=Security(self.ca)) as admin:
            self.assertEqual(["ops"], admin.update_user("ada", add_groups=["ops"]).groups)
            self.assertFalse(requests[-1].HasField("password"))
            acl = Acl("User:ada", "describe_configs", "topic", "cars-", "prefixed", "deny", "*")
            self.assertEqual([acl], admin.delete_acls(acl))
            self.assertEqual(_proto.ACL_OPERATION_DESCRIBE_CONFIGS, requests[-1].filters[0].operation)
            self.assertRaises(ValueError, admin.delete_acls, Acl(operation="raed"))
            quota = admin.update_quota({"producer_byte_rate": 5, "consumer_byte_rate": None}, user="")
            self.assertEqual(Quota("", None, {"producer_byte_rate": 5}), quota)
            self.assertEqual(["consumer_byte_rate"], requests[-1].remove)


if __name__ == "__main__":
    unittest.main()
