#!/usr/bin/python3
"""`catamaran produce --expect-offset` against a real broker, also behind a proxy that changes its answers.

expect_offset_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import concurrent.futures
import json
import pathlib
import signal
import subprocess
import sys
import unittest
from collections.abc import Callable
from typing import Any

import grpc

sys.path += [str(pathlib.Path(__file__).resolve().parents[2] / name) for name in ("harness", "broker/front/grpc")]
import brokers
import plain_client

Forward = Callable[[bytes], bytes]
Hook = Callable[[bytes, Forward, Any], bytes]


class Proxy:
    """Passes unary calls on to a broker. `hooks` replace that for the methods that they name."""

    def __init__(self, target: str, hooks: dict[str, Hook]) -> None:
        self.hooks = hooks
        self.channel = grpc.insecure_channel(target, [("grpc.enable_http_proxy", 0)])
        self.server = grpc.server(concurrent.futures.ThreadPoolExecutor(2), [self])
        self.address = f"127.0.0.1:{self.server.add_insecure_port('127.0.0.1:0')}"
        self.server.start()

    def service(self, call: Any) -> Any:
        hook = self.hooks.get(call.method.rpartition("/")[2], lambda request, forward, _: forward(request))
        forward = self.channel.unary_unary(call.method)
        return grpc.unary_unary_rpc_method_handler(lambda request, context: hook(request, forward, context))

    def close(self) -> None:
        self.server.stop(None).wait()
        self.channel.close()


class ExpectOffsetTest(unittest.TestCase):
    def setUp(self) -> None:
        self.broker = self.enterContext(brokers.Broker())
        self.address = self.broker.client
        self.run_line("topic create t -p 1 -c max.message.bytes=2000")

    def run_line(self, line: str, stdin: str = "", code: int = 0) -> subprocess.CompletedProcess[bytes]:
        done = brokers.run(self.address, *line.split(), stdin=stdin.encode())
        self.assertEqual(done.returncode, code, f"{line}: {done.stdout!r} {done.stderr!r}")
        return done

    def failure(self, flags: str, stdin: str, code: int) -> Any:
        done = self.run_line(f"produce {flags} -o json", stdin, code)
        self.assertEqual(done.stdout, b"")
        return brokers.error_of(done)

    def stored(self) -> list[str]:
        return brokers.run(self.broker.client, "consume", "t", "--offset", "start:end").stdout.decode().split()

    def use_proxy(self, **hooks: Hook) -> None:
        proxy = Proxy(self.broker.client, hooks)
        self.addCleanup(proxy.close)
        self.address = proxy.address

    def test_it_stores_at_the_offset_or_reports_the_conflict(self) -> None:
        self.assertIn(b"offsets 0 to 1", self.run_line("produce t --expect-offset 0", "a\nb\n").stdout)
        for offset in (0, 3):
            error = self.failure(f"t --expect-offset {offset}", "x\n", 4)
            self.assertEqual((error["reason"], error["metadata"]["log_end"]), ("VERSION_MISMATCH", "2"))
        receipts = self.run_line("produce t --expect-offset 2 --receipts --compression zstd", "c\nd\n").stdout
        self.assertEqual(receipts, b"1 0 2\n2 0 3\n")
        self.assertEqual(self.stored(), ["a", "b", "c", "d"])

    def test_records_keep_all_their_parts(self) -> None:
        self.run_line("topic create two -p 2")
        record = {"key": "", "value": None, "timestamp_ms": 1_700_000_000_000,
                  "headers": [{"key": "a", "value": None}, {"key": "b", "value": "1"}]}
        self.run_line("produce two --json --any-time -p 1 --expect-offset 0", json.dumps(record))
        read = json.loads(self.run_line("consume two -p 1 --offset start:end -o json").stdout)
        self.assertEqual({name: read[name] for name in record}, record)

    def test_wrong_usage_and_bad_input_store_nothing(self) -> None:
        self.run_line("topic create two -p 2")
        self.run_line("topic create keyed -p 1 -c cleanup.policy=compact")
        for flags, stdin, words in (("two", "a\n", "needs --partition"),
                                    ("t --acks none", "a\n", "--acks none"),
                                    ("t", "", "no records"),
                                    ("t --key-separator :", "k:a\nb\n", "line 2"),
                                    ("t --json", '{"value":"a"}\n{"value":"b","partition":1}\n', "partition 1"),
                                    ("keyed --json", '{"key":"k","value":"a"}\n{"value":"b"}\n', "line 2"),
                                    ("t", f"{'a' * 900}\n" * 3, "max.message.bytes"),
                                    ("t", f"{'a' * 2**20}\n" * 17, "limit of a request")):
            with self.subTest(flags=flags, words=words):
                self.assertIn(words, self.failure(f"{flags} --expect-offset 0", stdin, 2)["message"].lower())
        self.assertEqual(self.stored(), [])

    def test_an_interrupt_stores_nothing(self) -> None:
        with subprocess.Popen([brokers.CATAMARAN, "produce", "t", "--expect-offset", "0"], stdin=subprocess.PIPE,
                              stderr=subprocess.PIPE, env=brokers.environment(self.address)) as command:
            assert command.stdin is not None and command.stderr is not None
            command.stdin.write(b"a\n" + b"b" * 2**21)  # more than a pipe holds, so the command is reading
            command.stdin.flush()
            command.send_signal(signal.SIGINT)
            self.assertIn(b"Nothing was stored", command.stderr.read())
            self.assertEqual(command.wait(), 130)
        self.assertEqual(self.stored(), [])

    def test_a_cluster_of_a_lower_level_serves_only_its_upgrade(self) -> None:
        def lower(request: bytes, forward: Forward, _: Any) -> bytes:
            info = plain_client.message("catamaran.v1.GetClusterInfoResponse").FromString(forward(request))
            info.feature_level = 23
            return bytes(info.SerializeToString())

        self.use_proxy(GetClusterInfo=lower)
        for line in ("produce t --expect-offset 0", "topic delete t --yes", "topic list --deleted",
                     "mirror promote old --dry-run"):
            with self.subTest(line):
                error = brokers.error_of(self.run_line(f"{line} -o json", "a\n", 1))
                self.assertEqual(error["reason"], "NOT_SUPPORTED")
                self.assertIn("finalize-upgrade", error["message"])
        for line in ("cluster info", "cluster finalize-upgrade --dry-run", "broker list", "quorum status"):
            self.run_line(line)
        self.address = self.broker.client
        self.run_line("topic describe t")
        self.assertEqual(self.stored(), [])

    def lose_first_answer(self, *, forwards: bool) -> None:
        """Another writer stores "other" before the second attempt."""
        attempts = []

        def lose(request: bytes, forward: Forward, context: Any) -> bytes:
            attempts.append(request)
            if len(attempts) == 1:
                if forwards:
                    forward(request)
                brokers.run(self.broker.client, "produce", "t", "--value", "other")
                context.abort(grpc.StatusCode.UNAVAILABLE, "Socket closed")
            return forward(request)

        self.use_proxy(Produce=lose)

    def test_a_lost_answer_is_no_conflict(self) -> None:
        self.lose_first_answer(forwards=True)
        self.assertIn(b"offset 0.", self.run_line("produce t --expect-offset 0", "a\n").stdout)
        self.assertEqual(self.stored(), ["a", "other"])

    def test_a_conflict_after_a_lost_request_leaves_the_outcome_unknown(self) -> None:
        self.lose_first_answer(forwards=False)
        self.assertEqual(self.failure("t --expect-offset 0", "a\n", 7)["reason"], "OUTCOME_UNKNOWN")
        self.assertEqual(self.stored(), ["other"])


if __name__ == "__main__":
    brokers.main()
