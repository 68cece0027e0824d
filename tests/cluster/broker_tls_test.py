#!/usr/bin/env python3
"""Mutual TLS between three real brokers.

  broker_tls_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import contextlib
import pathlib
import re
import shutil
import socket
import ssl
import struct
import subprocess
import sys
import threading
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import brokers
import certificates

PARTITIONS = 3
PORTS = ("peer", "replication")
PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
DATA, HEADERS, SETTINGS = 0, 1, 4
END_STREAM, END_HEADERS = 1, 4


def opening(version, channel=b""):
    return struct.pack(">I4sB", 5 + len(channel), b"CTMR", version) + channel


def read_opening(connection):
    with connection.makefile("rb", buffering=0) as stream:
        length = stream.read(4)
        return length + stream.read(int.from_bytes(length))


def frame(kind, flags, stream, payload):
    return len(payload).to_bytes(3) + struct.pack(">BBI", kind, flags, stream) + payload


def fetch(connection, partition):
    """The answer to ConsumerService.Fetch for the first record of a partition of "cars". Empty: it failed.

    Our clients would ask the leader, and so nothing would be forwarded.
    """
    headers = b"".join(bytes([0, len(name)]) + name + bytes([len(value)]) + value for name, value in (
        (b":method", b"POST"), (b":scheme", b"http"), (b":path", b"/catamaran.v1.ConsumerService/Fetch"),
        (b":authority", b"test"), (b"content-type", b"application/grpc"), (b"te", b"trailers")))
    request = b"\x0a\x04cars\x18" + bytes([partition]) + b"\x28\x01"
    answer = b""
    with contextlib.suppress(ConnectionError), connection, connection.makefile("rb") as stream:
        connection.sendall(PREFACE + frame(SETTINGS, 0, 0, b"") + frame(HEADERS, END_HEADERS, 1, headers) +
                           frame(DATA, END_STREAM, 1, struct.pack(">BI", 0, len(request)) + request))
        while head := stream.read(9):
            payload = stream.read(int.from_bytes(head[:3]))
            if head[3] == DATA:
                answer += payload
            if head[3] == HEADERS and head[4] & END_STREAM:
                break
    return answer


def counter(broker, name):
    return float(re.search(rf"^catamaran_{name} (\S+)", broker.get("/metrics")[1], re.MULTILINE)[1])


def await_line(broker, pattern):
    brokers.wait_for(lambda: f"{pattern}\n{broker.tail()}", lambda: re.search(pattern, broker.log()))


class WithCertificates(unittest.TestCase):

    def start(self, *flags):
        self.root = self.enterContext(brokers.Workspace()).directory
        self.authority = certificates.Authority(self.root)
        self.identity = self.authority.issue("broker", certificates.BROKER_NAMES)
        self.cluster = self.enterContext(brokers.Cluster(3, *self.identity.flags(), *flags))
        self.cluster.run("topic", "create", "cars", "--partitions", PARTITIONS, "--replication-factor", 3)
        for partition in range(PARTITIONS):
            self.cluster.run("produce", "cars", "--partition", partition, "--value", f"first of {partition}")

    def await_forwarding(self):
        for broker in self.cluster.brokers:
            for partition in range(PARTITIONS):
                brokers.wait_for(
                    f"partition {partition} through {broker.name}",
                    lambda b=broker, p=partition: f"first of {p}".encode() in fetch(b.connect("client"), p))


class Required(WithCertificates):

    def setUp(self):
        self.start("--tls.brokers=required")
        self.broker = self.cluster.brokers[0]

    def dial(self, port, identity, channel=b""):
        """Connects as a broker does, and returns the connection and the answer inside of TLS."""
        context = ssl.create_default_context(cafile=self.authority.certificate)
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        if identity is not None:
            context.load_cert_chain(identity.certificate, identity.key)
        plain = self.enterContext(self.broker.connect(port))
        plain.sendall(opening(2, channel))
        self.assertEqual(read_opening(plain), opening(2))
        secured = self.enterContext(context.wrap_socket(plain, server_hostname="broker.catamaran.internal"))
        with contextlib.suppress(OSError):  # the alert that says why is still there to be read
            secured.sendall(opening(2, channel))
        return secured, read_opening(secured)

    def test_only_brokers_get_in(self):
        self.await_forwarding()
        self.assertEqual(len(self.cluster.records("cars")), PARTITIONS)
        connection, answer = self.dial("replication", self.identity, b"calls")
        self.assertEqual(answer, opening(2))
        self.assertEqual(connection.cipher()[:2], ("TLS_AES_128_GCM_SHA256", "TLSv1.3"))

        client = self.authority.issue("ada", certificates.LOCAL_NAMES)
        expired = self.authority.issue("expired", certificates.BROKER_NAMES, days=-1)
        foreign = certificates.Authority(self.root, "other").issue("foreign", certificates.BROKER_NAMES)
        for port in PORTS:
            for identity in (client, None):
                self.assertIn(b"only certificates with the DNS name", self.dial(port, identity, b"calls")[1])
            for identity, alert in ((expired, "CERTIFICATE_EXPIRED"), (foreign, "UNKNOWN_CA")):
                with self.assertRaisesRegex(ssl.SSLError, alert):
                    self.dial(port, identity)
            with self.broker.connect(port) as plain:
                plain.sendall(opening(1))
                self.assertIn(b"it requires TLS", read_opening(plain))
            for partition in range(PARTITIONS):
                self.assertEqual(fetch(self.broker.connect(port), partition), b"")
        for why in ("CN=ada.* doesn't have the DNS name", "showed no certificate", "certificate has expired",
                    "unable to get local issuer", "it has no TLS"):
            await_line(self.broker, f"broker_tls_refused.*{why}")
        self.assertGreaterEqual(counter(self.broker, "tls_handshake_failures_total"), len(PORTS) * (5 + PARTITIONS))

    def test_a_connection_that_only_ends_is_no_refusal(self):
        for resets, why in ((0, "closed the connection"), (1, "reset by peer")):
            with self.broker.connect("peer") as plain:
                plain.sendall(opening(2))
                self.assertEqual(read_opening(plain), opening(2))
                plain.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", resets, 0))
            await_line(self.broker, f"broker_tls_.*{why}")
        self.assertNotIn("broker_tls_refused", self.broker.log())

    def test_certificates_are_replaced_while_running(self):
        def shown():
            return self.dial("peer", dialer)[0].getpeercert()["subject"][0][0][1]

        def install(identity):
            shutil.copy(identity.certificate, self.identity.certificate)
            shutil.copy(identity.key, self.identity.key)

        dialer = self.authority.issue("dialer", certificates.BROKER_NAMES)
        install(self.authority.issue("expired", certificates.BROKER_NAMES, days=-1))
        await_line(self.broker, "certificates_refused.*expired at")
        self.assertGreaterEqual(counter(self.broker, "tls_certificates_refused_total"), 1)
        self.assertEqual(shown(), "broker")
        self.await_forwarding()

        install(self.authority.issue("renewed", certificates.BROKER_NAMES))
        await_line(self.broker, "certificates_replaced")
        self.assertEqual(shown(), "renewed")
        self.cluster.run("produce", "cars", "--value", "after")


class SharedFiles(unittest.TestCase):

    def test_what_is_refused_for_brokers_is_refused_for_clients(self):
        root = self.enterContext(brokers.Workspace()).directory
        own = certificates.Authority(root).issue("broker", certificates.BROKER_NAMES)
        foreign = certificates.Authority(root, "foreign").issue("broker", certificates.BROKER_NAMES)
        broker = self.enterContext(brokers.Broker(*own.flags(), "--tls.brokers=required", "--tls.client=required"))
        shutil.copy(foreign.certificate, own.certificate)
        shutil.copy(foreign.key, own.key)
        await_line(broker, "certificates_refused.*for brokers")
        self.assertNotIn("certificates_replaced", broker.log())
        done = brokers.run(broker.client, "topic", "list", "--tls-ca", own.ca)
        self.assertEqual(done.returncode, 0, done.stderr)


class Migration(WithCertificates):

    def test_from_off_to_required_under_load(self):
        self.start()
        errors = self.root / "producer"
        producer = self.enterContext(subprocess.Popen(
            brokers.tied([brokers.CATAMARAN, "produce", "cars", f"--timeout={brokers.WAIT_SECONDS_MAX}s"]),
            stdin=subprocess.PIPE, stdout=self.enterContext(errors.open("w")), stderr=subprocess.STDOUT, bufsize=0,
            env=brokers.environment(self.cluster.addresses)))
        sent = []
        done = threading.Event()

        def feed():
            while not done.wait(0.005):
                sent.append(str(len(sent)))
                producer.stdin.write(f"{sent[-1]}\n".encode())

        feeder = threading.Thread(target=feed)
        feeder.start()
        try:
            for mode in ("optional", "required"):
                for broker in self.cluster.brokers:
                    self.assertEqual(broker.stop(), 0)
                    broker.start(f"--tls.brokers={mode}")
                    self.cluster.wait_until_healthy()
                    self.await_forwarding()
                if mode == "optional":  # only the last one has never met a broker without TLS
                    await_line(self.cluster.brokers[0], "broker_without_tls")
                    self.assertNotIn("broker_without_tls", self.cluster.brokers[-1].log())
        finally:
            done.set()
            feeder.join()
            producer.stdin.close()
        self.assertEqual(producer.wait(2 * brokers.WAIT_SECONDS_MAX), 0, errors.read_text())
        stored = [record["value"] for record in self.cluster.records("cars")]
        self.assertCountEqual([value for value in stored if value.isdigit()], sent)


if __name__ == "__main__":
    brokers.main()
