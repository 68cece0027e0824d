#!/usr/bin/env python3
"""Broken and greedy clients on the Kafka listener of a real broker: memory stays bounded, and others are served.

  bad_input_check.py PATH_OF_CATAMARAND PATH_OF_CATAMARAN
"""

import contextlib
import pathlib
import resource
import socket
import struct
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[3] / "harness"))
import brokers

MIB = 1 << 20
INFLIGHT_MIB = 64
TOPIC = struct.pack(">ih1s", 1, 1, b"t")  # a list of one topic
# One record, without a producer id.
BATCH = bytes.fromhex("000000000000000000000039ffffffff02156266bb0000000000000000000000000001"
                      "0000000000000001ffffffffffffffffffffffffffff000000010e00000001027800")


def request(key, version, body=b""):
    return struct.pack(">ihhih", 10 + len(body), key, version, 7, -1) + body


def fetch(bytes_max):
    partitions = struct.pack(">iiqi", 1, 0, 0, bytes_max)
    return request(1, 4, struct.pack(">iiiib", -1, 0, 0, bytes_max, 0) + TOPIC + partitions)


def answer(connection):
    """None: the broker has closed the connection."""
    with contextlib.suppress(ConnectionError), connection.makefile("rb") as stream:
        if length := stream.read(4):
            return stream.read(struct.unpack(">i", length)[0])
    return None


class BadInputTest(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(
            brokers.Cluster(1, "--threads.shards=2", f"--limits.inflight_bytes={INFLIGHT_MIB}MiB", kafka=True))
        self.broker = self.cluster.brokers[0]
        self.cluster.run("topic", "create", "t", "-p", "2", "-c", "durability=async")
        self.before = self.broker.resident_mib()

    def tearDown(self):
        served = self.ask(request(3, 1, TOPIC))
        self.assertEqual(self.broker.stop(), 0)  # with all connections still open
        self.assertIsNotNone(served)

    def send(self, data):
        connection = self.enterContext(self.broker.connect("kafka"))
        with contextlib.suppress(ConnectionError):
            connection.sendall(data)
        return connection

    def ask(self, data):
        with self.send(data) as connection:
            return answer(connection)

    def metric(self, name):
        return float(self.broker.get("/metrics")[1].split(f"\ncatamaran_{name} ")[1].split()[0])

    def await_metric(self, name, least, most=float("inf")):
        brokers.wait_for(name, lambda: least <= self.metric(name) <= most)

    def assert_grew_less(self, mib):
        grown = self.broker.resident_mib() - self.before
        print(f"{self.id()}: grew by {grown:.0f} MiB", file=sys.stderr)
        if not brokers.sanitized():
            self.assertLess(grown, mib)

    def test_what_is_no_request_closes_its_connection(self):
        for name, data in {
            "oversized": struct.pack(">i", 17 * MIB),
            "negative": struct.pack(">i", -1),
            "empty": struct.pack(">i", 0),
            "HTTP": b"GET / HTTP/1.1\r\n\r\n",
            "unknown API": request(999, 0),
            "unknown version": request(3, 99),
            "truncated": request(3, 1, TOPIC[:-1]),
            "huge list": request(3, 1, struct.pack(">i", 2**31 - 1)),
            "negative string": request(3, 1, struct.pack(">ih", 1, -5)),
            "millions of entries": request(3, 1, struct.pack(">i", 4 * MIB) + bytes(8 * MIB)),
        }.items():
            self.assertIsNone(self.ask(data), name)
        self.await_metric("kafka_disconnects_total", 10)
        self.assert_grew_less(40)

    def test_half_requests_and_silence(self):
        for _ in range(60):
            self.send(struct.pack(">i", 16 * MIB) + bytes(8 * MIB))
        self.await_metric("kafka_disconnects_total", 50)
        self.assert_grew_less(3 * INFLIGHT_MIB)

    def test_clients_that_never_read(self):
        line = "x" * 3999 + "\n"
        self.cluster.run("produce", "t", "-p", "0", stdin=line * 4000)
        silent = [self.send(fetch(15 * MIB) * 3) for _ in range(40)]
        self.await_metric("rpc_refused_overload_total", 30)
        self.assert_grew_less(INFLIGHT_MIB + 320)  # and the reads that were under way
        self.assertEqual(self.cluster.run("consume", "t", "-p", "0", "--offset", "0:1", "--timeout", "90s"), line)
        for connection in silent:
            connection.close()
        self.await_metric("kafka_connections", 0, 0)

    def test_ten_thousand_connections(self):
        limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
        for _ in range(min(10_000, limit * 3 // 4)):
            self.assertIsNotNone(answer(self.send(request(18, 0))))
        self.assert_grew_less(250)
        self.cluster.run("produce", "t", "--value", "x")

    def test_a_connection_loses_nothing_when_it_moves_between_shards(self):
        connection = self.send(b"")
        ends = [0, 0]
        for number in range(400):
            partition = number // 100 % 2
            connection.sendall(request(0, 3, struct.pack(">hhi", -1, -1, 9000) + TOPIC +
                                       struct.pack(">iii", 1, partition, len(BATCH)) + BATCH))
            self.assertEqual(struct.unpack_from(">ihq", answer(connection), 15), (partition, 0, ends[partition]))
            ends[partition] += 1
        connection.shutdown(socket.SHUT_WR)
        self.assertIsNone(answer(connection))


if __name__ == "__main__":
    brokers.use(*sys.argv[1:3])
    brokers.run_tests(sys.argv[3:])
